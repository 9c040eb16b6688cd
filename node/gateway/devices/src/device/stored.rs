//! Values for past boundaries: stored totals, time-of-use registers and maximum demand.

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::Offset;
use wattle_market::units::WattHours;

use super::{Device, Driver, Registers};
use crate::error::DeviceError;
use crate::layout::join;
use crate::modbus::Bus;
use crate::point::Point;
use crate::profile::Profile;
use crate::snapshot::{BillingRegisters, Direction};

const DAY_S: i64 = 86_400;

impl Device {
    /// Whether the device's protocol can return past totals.
    #[must_use]
    pub fn has_history(&self) -> bool {
        matches!(self.driver, Driver::Dlt645(_))
    }

    /// The total that the device stored at a Unix time on its own clock, if any.
    ///
    /// # Errors
    /// As [`Device::read`].
    pub async fn stored_total(
        &mut self,
        direction: Direction,
        at: i64,
    ) -> Result<Option<WattHours>, DeviceError> {
        let Driver::Dlt645(meter) = &mut self.driver else {
            return Ok(None);
        };
        let _turn = self.turns.lock().await;
        let total = meter.stored_total(direction, at).await;
        meter.release();
        total
    }

    /// The starts of the device's current day and month, in Unix seconds.
    #[must_use]
    pub fn billing_times(&self, now: i64) -> [i64; 2] {
        let day = now - (now + self.zone_s).rem_euclid(DAY_S);
        [day, day - i64::from(self.date(day).day() - 1) * DAY_S]
    }

    /// The billing registers at one of the [`Device::billing_times`]. If that time `is_recent`,
    /// current values substitute for stored ones.
    ///
    /// # Errors
    /// As [`Device::read`].
    pub async fn billing_registers(
        &mut self,
        direction: Direction,
        at: i64,
        is_recent: bool,
    ) -> Result<BillingRegisters, DeviceError> {
        let date = self.date(at);
        let is_month = date.day() == 1;
        let _turn = self.turns.lock().await;
        let read = match &mut self.driver {
            Driver::Dlt645(meter) => meter.billing(direction, at, is_month, is_recent).await,
            Driver::Modbus {
                bus,
                registers: Registers::Profile { unit, profile },
            } if direction == Direction::Import => {
                from_profile(bus, *unit, profile, is_month, is_recent).await
            }
            _ => Ok(BillingRegisters::default()),
        };
        self.driver.release();
        Ok(BillingRegisters {
            date: date.to_string(),
            ..read?
        })
    }

    fn date(&self, at: i64) -> Date {
        let local = Timestamp::from_second(at + self.zone_s).unwrap_or_default();
        Offset::UTC.to_datetime(local).date()
    }
}

async fn from_profile(
    bus: &mut Bus,
    unit: u8,
    profile: &Profile,
    is_month: bool,
    is_recent: bool,
) -> Result<BillingRegisters, DeviceError> {
    let billing = &profile.layout.billing;
    let needed = billing
        .points()
        .flat_map(Point::needs)
        .map(|(at, words)| (true, at, words));
    let spans = join(needed.collect(), 0, profile.head.gap);
    let image = bus.image(unit, profile.head.table, &spans).await?;
    let value = |point: &Point| {
        point
            .value(&image, 0)
            .ok()
            .flatten()
            .filter(|value| *value >= 0)
    };
    let rates: Option<Vec<i64>> = billing.bands.iter().map(value).collect();
    let demand = if is_month {
        billing.last_demand.as_ref()
    } else {
        billing.demand.as_ref().filter(|_| is_recent)
    };
    let rates = rates.filter(|_| is_recent).unwrap_or_default();
    Ok(BillingRegisters::of(&rates, demand.and_then(value)))
}

impl BillingRegisters {
    /// Pads the rates to five bands. All zeros mean that the meter has no time-of-use program.
    pub(crate) fn of(rates_wh: &[i64], demand_w: Option<i64>) -> BillingRegisters {
        let band = |index| WattHours(rates_wh.get(index).copied().unwrap_or(0));
        let is_used = rates_wh.iter().any(|rate| *rate > 0);
        BillingRegisters {
            date: String::new(),
            bands: is_used.then(|| std::array::from_fn(band)),
            demand_w,
        }
    }
}
