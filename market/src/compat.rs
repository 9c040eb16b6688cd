//! Released names of items that have been renamed.

use crate::days::{DayClass, Days};
use crate::green::{GreenSums, Rule, Settled};
use crate::interval::DeliveryInterval;
use crate::points::Points;
use crate::settlement::ParkTerms;
use crate::trace::Stock;
use crate::units::Price;

pub(crate) mod days {
    pub use crate::days::DayClass as Habit;
}

pub(crate) mod storage {
    pub use crate::storage::LotDischarge as Drawn;
}

impl Days {
    #[doc(hidden)]
    pub fn habit(&self, interval: DeliveryInterval) -> (DayClass, u8) {
        self.day_class(interval)
    }
}

impl GreenSums {
    #[doc(hidden)]
    pub fn go_on<'a>(
        &mut self,
        settled: &Settled,
        stocks: &mut Points<Stock>,
        (rule, utc_offset_minutes): (&dyn Fn(DeliveryInterval) -> Rule<'a>, i16),
        from: DeliveryInterval,
    ) {
        self.add_intervals(settled, stocks, rule, utc_offset_minutes, from)
    }
}

impl ParkTerms {
    #[doc(hidden)]
    pub fn without_pump(
        self,
        retail: impl IntoIterator<Item = Price>,
        has_one_connection: bool,
    ) -> ParkTerms {
        self.with_export_price_cap(retail, has_one_connection)
    }
}
