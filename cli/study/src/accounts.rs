//! Settles the park as a default park with a main meter and no orders, and sums each party's costs.
//!
//! The pool, the grid-only baseline and the demand charge are `wattle_market`'s.

use std::cmp::Reverse;
use std::iter::Sum;
use std::ops::{AddAssign, Range};

use serde::Serialize;
use wattle_formats::books::average_price;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::settlement::{
    ForwardPosition, MeteredEnergy, ParkTerms, PointInput, PointSettlement, PointTerms,
};
use wattle_market::units::{Money, Price, WattHours};
use wattle_market::{BuildingId, PointId, Points, PoolRule, Settlement};

use super::investment::Equipment;
use super::park::{LANDLORD, Park};
use super::point::{Point, Reading};
use super::prices::Prices;
use super::utility::{self, Exchange, UtilityMonth, demand_charge};
use crate::StudyError;
use crate::progress::Progress;

/// A smaller gain or loss does not show on a bill.
pub(super) const MIN_VISIBLE_AMOUNT: i128 = Money::FEN.0 as i128;
/// The pool of a default park with a main meter, in which all but the landlord's new battery take
/// part.
const POOL: PoolRule = PoolRule::Metered {
    has_one_connection: true,
};

#[derive(Debug)]
pub(super) struct Accounts {
    /// In the order of [`Park::parties`].
    pub(super) parties: Vec<Account>,
    pub(super) utility: Vec<UtilityMonth>,
    /// Each interval at the main meter.
    pub(super) exchanges: Vec<Exchange>,
    /// The party and building of each point, in the order of settlement.
    pub(super) points: Vec<(usize, String)>,
}

#[derive(Debug, Clone)]
pub(super) struct Account {
    pub(super) months: Vec<Month>,
    /// The energy of all days, by hour of the day.
    pub(super) hours: [Energy; 24],
    /// The cost with Wattle at each of [`Prices::wheeling_charges`].
    pub(super) by_wheeling: Vec<i128>,
}

#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Month {
    pub(super) month: LocalMonth,
    pub(super) energy: Energy,
    pub(super) costs: Costs,
}

/// Watt-hours, as billed. Purchases include the charging of batteries.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub(super) struct Energy {
    pub(super) used: i64,
    pub(super) generated: i64,
    pub(super) on_site: i64,
    pub(super) from_park: i64,
    pub(super) from_grid: i64,
    pub(super) sold_park: i64,
    pub(super) sold_grid: i64,
}

/// What a party pays, net of its sales, in nano-yuan. With Wattle and with resale, the landlord
/// pays the utility's bill less the tenants' payments.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub(super) struct Costs {
    pub(super) wattle: i128,
    pub(super) resale: i128,
    pub(super) separate_accounts: i128,
}

/// The part of a point's settlement that depends on its neighbors.
#[derive(Debug, Clone, Copy)]
struct PoolShare {
    credit: i128,
    received: i64,
    sold: i64,
}

/// What stays the same from month to month.
struct Settler<'a> {
    park: &'a Park,
    prices: &'a Prices,
    charges: Vec<Price>,
    points: Vec<&'a Point>,
    /// The one of them that stays outside the pool.
    outside: Option<&'a Point>,
    /// Runs of points that have the same readings throughout.
    twins: Vec<Range<usize>>,
}

impl Accounts {
    /// Settles the park. A `changed` point replaces its owner's point in the same building.
    pub(super) fn settle(
        park: &Park,
        changed: Option<&Equipment>,
        prices: &Prices,
        progress: &Progress<'_>,
    ) -> Result<Accounts, StudyError> {
        let settler = Settler::new(park, changed, prices);
        let account = Account {
            months: Vec::new(),
            hours: Default::default(),
            by_wheeling: vec![0; settler.charges.len()],
        };
        let points = settler.points.iter();
        let mut accounts = Accounts {
            parties: vec![account; park.parties.len()],
            utility: Vec::new(),
            exchanges: Vec::new(),
            points: points.map(|it| (it.party, it.building.clone())).collect(),
        };
        let intervals: Vec<DeliveryInterval> = park.intervals().collect();
        for month in intervals.chunk_by(|a, b| prices.days.month(*a) == prices.days.month(*b)) {
            settler.settle_month(month, &mut accounts, progress)?;
        }
        Ok(accounts)
    }

    pub(super) fn utility_bill(&self) -> i128 {
        self.utility.iter().map(|month| month.bill).sum()
    }

    /// The part of the utility's bill that is a payment for exports.
    pub(super) fn export_revenue(&self) -> i128 {
        self.utility.iter().map(|month| month.export_revenue).sum()
    }

    /// What the utility charges per kWh of import, demand charge included, in micro-yuan.
    pub(super) fn average_price(&self) -> Option<Price> {
        let charges = self.utility_bill() + self.export_revenue();
        let price = average_price(charges, self.imported().into())?;
        i64::try_from(price).ok().map(Price)
    }

    pub(super) fn energy(&self) -> Energy {
        self.parties.iter().flat_map(|it| it.hours).sum()
    }

    pub(super) fn imported(&self) -> i64 {
        self.utility.iter().map(|month| month.imported).sum()
    }
}

impl Account {
    pub(super) fn costs(&self) -> Costs {
        self.months.iter().map(|month| month.costs).sum()
    }

    fn current(&mut self) -> &mut Month {
        self.months.last_mut().expect("a month was opened")
    }
}

impl<'a> Settler<'a> {
    fn new(park: &'a Park, equipment: Option<&'a Equipment>, prices: &'a Prices) -> Settler<'a> {
        let changed = equipment.map(|it| &it.point);
        let outside = equipment.and_then(|it| it.main_battery.as_ref());
        let is_kept = |point: &&Point| {
            changed.is_none_or(|new| (new.party, &new.building) != (point.party, &point.building))
        };
        let points = park
            .points
            .iter()
            .filter(is_kept)
            .chain(changed)
            .chain(outside);
        let mut points = Vec::from_iter(points.map(|it| (Reverse(it.consumption(park.len())), it)));
        // The order decides who gets an odd watt-hour, so it must not depend on names.
        let order = |a: &(Reverse<i64>, &Point), b: &(Reverse<i64>, &Point)| {
            a.0.cmp(&b.0)
                .then_with(|| a.1.readings(park.len()).cmp(b.1.readings(park.len())))
        };
        points.sort_by(order);
        let mut end = 0;
        let runs = points.chunk_by(|a, b| order(a, b).is_eq()).map(|run| {
            end += run.len();
            end - run.len()..end
        });
        Settler {
            park,
            prices,
            outside,
            charges: prices.wheeling_charges(),
            twins: runs.filter(|run| run.len() > 1).collect(),
            points: points.iter().map(|it| it.1).collect(),
        }
    }

    fn settle_month(
        &self,
        intervals: &[DeliveryInterval],
        accounts: &mut Accounts,
        progress: &Progress<'_>,
    ) -> Result<(), StudyError> {
        let prices = self.prices;
        let parties = &mut accounts.parties;
        let month = prices.days.month(intervals[0]);
        let (energy, costs) = Default::default();
        for account in parties.iter_mut() {
            account.months.push(Month {
                month,
                energy,
                costs,
            });
        }
        let first = accounts.exchanges.len();
        let mut peaks = vec![0; self.points.len()];
        for at in intervals {
            let index = (at.0 - self.park.period.start.0) as usize;
            let retail = prices.retail(*at);
            let terms = prices.terms.with_export_price_cap([retail], false);
            let readings = self
                .points
                .iter()
                .map(|it| input(it.reading(index), retail, self.is_enrolled(it)));
            let inputs: Points<PointInput> = (1..).map(PointId).zip(readings).collect();
            let settled = settle(&terms, &inputs)?;
            let shares = self.shares(&settled);
            let hour = prices.days.quarter(*at) / 4;
            let mut net = 0;
            let mut solar = 0;
            for (place, line) in settled.points.values().enumerate() {
                let account = &mut parties[self.points[place].party];
                let energy = Energy::of(line, shares[place]);
                account.hours[hour] += energy;
                account.current().energy += energy;
                let alone = -i128::from(line.grid_alone.0);
                account.current().costs += Costs {
                    wattle: -shares[place].credit,
                    resale: alone,
                    separate_accounts: alone,
                };
                let margin = self.points[place].peak_margin(index);
                peaks[place] = peaks[place].max(line.need.0 + margin);
                (net, solar) = (net + line.net.0, solar + line.green.surplus.0);
            }
            let import = -net - self.park.excess.reading(index).load;
            accounts.exchanges.push(Exchange {
                import,
                solar,
                peak_margin: self.park.excess.peak_margin(index),
            });
            let lines = || settled.points.values();
            if lines().any(|it| it.surplus.0 > 0) && lines().any(|it| it.need.0 > 0) {
                self.compare_wheeling(&terms, &inputs, &settled, parties)?;
            }
            progress.advance(1);
        }

        let charge = |price, peak| demand_charge(price, peak, intervals, prices.offset());
        for (point, peak) in self.points.iter().zip(peaks) {
            let billed = charge(prices.tenant_demand, peak);
            parties[point.party].current().costs += Costs {
                wattle: billed,
                resale: billed,
                separate_accounts: charge(prices.demand, peak),
            };
        }
        let utility = utility::month(intervals, &accounts.exchanges[first..], prices);
        close_month(parties, utility.bill);
        accounts.utility.push(utility);
        Ok(())
    }

    fn is_enrolled(&self, point: &Point) -> bool {
        self.outside.is_none_or(|it| !std::ptr::eq(it, point))
    }

    /// Adds how each other wheeling charge would change the interval's costs.
    fn compare_wheeling(
        &self,
        terms: &ParkTerms,
        inputs: &Points<PointInput>,
        settled: &Settlement,
        parties: &mut [Account],
    ) -> Result<(), StudyError> {
        let chosen = self.shares(settled);
        let mut shares = Vec::new();
        let mut is_trading = true;
        for (index, &wheeling) in self.charges.iter().enumerate() {
            if wheeling == terms.wheeling {
                continue;
            }
            // Once a charge stops all trade, the higher ones have the same result.
            if is_trading {
                let other = settle(&ParkTerms { wheeling, ..*terms }, inputs)?;
                (shares, is_trading) = (self.shares(&other), other.pool_volume.0 > 0);
            }
            for (place, point) in self.points.iter().enumerate() {
                let more = chosen[place].credit - shares[place].credit;
                parties[point.party].by_wheeling[index] += more;
                parties[LANDLORD].by_wheeling[index] -= more;
            }
        }
        Ok(())
    }

    /// Points with the same readings have no order of their own, so they get equal shares.
    fn shares(&self, settled: &Settlement) -> Vec<PoolShare> {
        let share = |line: &PointSettlement| PoolShare {
            credit: line.credit.0.into(),
            received: line.received.0,
            sold: line.pool.green.0 + line.pool.other.0,
        };
        let mut shares: Vec<PoolShare> = settled.points.values().map(share).collect();
        for run in &self.twins {
            let twins = &mut shares[run.clone()];
            let count = run.len() as i64;
            twins.fill(PoolShare {
                credit: twins.iter().map(|it| it.credit).sum::<i128>() / i128::from(count),
                received: twins.iter().map(|it| it.received).sum::<i64>() / count,
                sold: twins.iter().map(|it| it.sold).sum::<i64>() / count,
            });
        }
        shares
    }
}

/// The landlord pays the utility, and collects all bills, including those of their own points.
fn close_month(parties: &mut [Account], utility_bill: i128) {
    let collected: Costs = parties.iter_mut().map(|it| it.current().costs).sum();
    let landlord = &mut parties[LANDLORD].current().costs;
    landlord.wattle += utility_bill - collected.wattle;
    landlord.resale += utility_bill - collected.resale;
    for account in parties {
        let cost = account.current().costs.wattle;
        account.by_wheeling.iter_mut().for_each(|sum| *sum += cost);
    }
}

fn settle(terms: &ParkTerms, inputs: &Points<PointInput>) -> Result<Settlement, StudyError> {
    Ok(wattle_market::settle(POOL, terms, inputs)?)
}

fn input(reading: Reading, retail: Price, enrolled: bool) -> PointInput {
    PointInput {
        terms: PointTerms {
            // Buildings only affect the pairing of certificates.
            building: BuildingId(1),
            retail,
            enrolled,
            ask_limit: Price::ZERO,
            bid_limit: None,
        },
        position: ForwardPosition::default(),
        energy: MeteredEnergy {
            generation: WattHours(reading.generation),
            load: WattHours(reading.load),
            charge: WattHours(reading.charge),
            discharge: WattHours(reading.discharge),
            connection: None,
            // A study needs no certificates, and estimates move none. Money is not affected.
            actual: false,
        },
    }
}

impl Energy {
    fn of(line: &PointSettlement, share: PoolShare) -> Energy {
        Energy {
            used: line.load.0,
            generated: line.green.total() as i64,
            on_site: (line.load.0 - line.need.0).max(0),
            from_park: share.received,
            from_grid: line.need.0 - share.received,
            sold_park: share.sold,
            sold_grid: line.surplus.0 - share.sold,
        }
    }
}

/// Adds and sums a struct field by field.
macro_rules! summable {
    ($name:ident: $($field:ident),*) => {
        impl AddAssign for $name {
            fn add_assign(&mut self, other: $name) {
                $(self.$field += other.$field;)*
            }
        }

        impl Sum for $name {
            fn sum<I: Iterator<Item = $name>>(parts: I) -> $name {
                let mut sum = $name::default();
                parts.for_each(|part| sum += part);
                sum
            }
        }
    };
}

summable!(Energy: used, generated, on_site, from_park, from_grid, sold_park, sold_grid);
summable!(Costs: wattle, resale, separate_accounts);
