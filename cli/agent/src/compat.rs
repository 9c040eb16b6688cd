//! Released items that have been renamed or superseded.

use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use crate::backtest::{Backtest, BacktestError, Month, SetpointLookup};
use crate::forecast::{Forecast, Weather};
use crate::series::Series;
use crate::setpoint::Setpoint;

pub(crate) mod backtest {
    pub use crate::backtest::SetpointLookup as Told;
}

pub(crate) mod plan {
    pub use crate::plan::{FallbackReason as Trouble, FlexibleLoad as Movable};
}

pub(crate) mod prices {
    pub use crate::prices::PeriodTooLong as TooLong;
}

pub(crate) mod savings {
    pub use crate::savings::ConsumptionChange as Unused;
}

impl<'a> Backtest<'a> {
    #[doc(hidden)]
    pub fn run_told(&self, told: SetpointLookup<'_>) -> Result<Vec<Month>, BacktestError> {
        self.run_recorded(told)
    }

    /// Like [`Backtest::run_settled`], with every interval valued at the prices.
    ///
    /// # Errors
    /// [`BacktestError`].
    pub fn run_measured(&self, taken: &Series) -> Result<Vec<Month>, BacktestError> {
        self.run_settled(taken, &|_| None)
    }
}

impl Forecast {
    #[doc(hidden)]
    pub fn certain(series: &Series, now: DeliveryInterval) -> Forecast {
        Self::perfect(series, now)
    }
}

impl Weather {
    #[doc(hidden)]
    pub fn teaches(&self, now: DeliveryInterval) -> bool {
        self.can_calibrate(now)
    }
}

impl Setpoint {
    #[doc(hidden)]
    pub fn keeping(self, reserve: WattHours) -> Setpoint {
        self.with_reserve(reserve)
    }
}
