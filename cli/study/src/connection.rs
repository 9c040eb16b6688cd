//! The meter behind which new equipment runs: a tenant's own, or the main meter for the landlord.

use serde::Serialize;
use wattle_agent::site::{ServedMeter, Supply};
use wattle_market::units::WattHours;

use super::park::{LANDLORD, Park};
use super::point::{Point, Reading};
use super::prices::Prices;

#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Connection {
    #[serde(skip)]
    pub(super) supply: Supply,
    /// Without it, a battery charges within today's peak, and solar is not curtailed.
    pub(super) stated_w: Option<u32>,
    pub(super) today: Peaks,
}

/// The highest power of any interval, in each direction.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub(super) struct Peaks {
    pub(super) import_w: i64,
    pub(super) export_w: i64,
}

impl Connection {
    /// The connection of a point in the measured park.
    pub(super) fn of(
        point: &Point,
        stated_w: Option<u32>,
        park: &Park,
        prices: &Prices,
    ) -> Connection {
        let today = Peaks::of(connection_readings(point, park).iter().map(Reading::net));
        let (meter, demand) = match point.party {
            LANDLORD => (ServedMeter::Main, prices.demand),
            _ => (ServedMeter::Point, prices.tenant_demand),
        };
        let mut supply = Supply::new(meter, WattHours(today.import_w / 4));
        supply.demand_price = Some(demand);
        Connection {
            supply,
            stated_w,
            today,
        }
    }

    pub(super) fn limit_w(&self) -> i64 {
        self.stated_w.map_or(self.today.import_w, i64::from)
    }

    /// The part of a new plant's output that is lost, given the interval's import with all of it.
    pub(super) fn curtailed(&self, import: i64, output: i64) -> i64 {
        self.stated_w
            .map_or(0, |watts| (-import - i64::from(watts) / 4).clamp(0, output))
    }
}

impl Peaks {
    /// From each interval's net import, in watt-hours.
    pub(super) fn of(imports: impl Iterator<Item = i64>) -> Peaks {
        imports.fold(Peaks::default(), |peaks, import| Peaks {
            import_w: peaks.import_w.max(4 * import),
            export_w: peaks.export_w.max(-4 * import),
        })
    }
}

/// The energy behind a point's connection.
pub(super) fn connection_readings(point: &Point, park: &Park) -> Vec<Reading> {
    let mut sums = Vec::from_iter(point.readings(park.len()));
    if point.party != LANDLORD {
        return sums;
    }
    let is_other = |it: &&Point| (it.party, &it.building) != (point.party, &point.building);
    for (index, sum) in sums.iter_mut().enumerate() {
        for reading in park
            .points
            .iter()
            .filter(is_other)
            .map(|it| it.reading(index))
        {
            sum.load += reading.load_and_charge();
            sum.generation += reading.generation_and_discharge();
        }
        sum.load = (sum.load - park.excess.reading(index).load).max(0);
    }
    sums
}
