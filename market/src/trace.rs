//! Allocates green energy by consumption, regardless of trades (rules.md, section 26).
//!
//! The park's generation in a period is shared in proportion to consumption in that period. Stored
//! energy keeps its green fraction and is allocated on discharge, less losses, so it counts once.

use crate::point::PointId;
use crate::points::Points;
use crate::share::share;
use crate::units::WattHours;

/// A point's metered energy in one period.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Traced {
    /// Generation.
    pub generation: WattHours,
    /// Consumption, excluding battery charging.
    pub load: WattHours,
    /// Battery charging.
    pub charge: WattHours,
    /// Battery discharge.
    pub discharge: WattHours,
    /// Whether the point has first claim on its own generation, so that only the rest is shared.
    pub is_own: bool,
}

/// The energy held in a battery.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    serde::Serialize,
    serde::Deserialize,
    bincode::Encode,
    bincode::Decode,
)]
pub struct Stock {
    /// The total charged energy that remains, before losses.
    pub charged: WattHours,
    /// The green part of `charged`.
    pub green: WattHours,
}

/// The allocation of a period's green energy. Generation plus `returned` equals the sum of `used`,
/// `stored`, `exported` and `lost`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trace {
    /// Green energy that each point used, its own and its share.
    pub used: Points<WattHours>,
    /// Green energy discharged from batteries.
    pub returned: WattHours,
    /// Green energy charged into batteries.
    pub stored: WattHours,
    /// Green energy that left the park. Exports draw on shared green energy first.
    pub exported: WattHours,
    /// Green energy that is unaccounted for.
    pub lost: WattHours,
}

fn nonnegative_min(one: i64, other: i64) -> i64 {
    one.min(other).max(0)
}

/// Deducts a discharge from a battery's stock, and returns the green energy delivered.
fn release(stock: &mut Stock, discharge: i64, yield_bp: u32) -> i64 {
    let yield_bp = i128::from(yield_bp.max(1));
    // A discharge of D consumes D ÷ efficiency of stored energy, rounded up.
    let taken = (i128::from(discharge) * 10_000 + yield_bp - 1) / yield_bp;
    let taken = taken.min(i128::from(stock.charged.0));
    if taken <= 0 {
        return 0;
    }
    let green = taken * i128::from(stock.green.0) / i128::from(stock.charged.0);
    // Both are at most what the stock holds.
    stock.charged.0 -= taken as i64;
    stock.green.0 -= green as i64;
    (green * yield_bp / 10_000).min(i128::from(discharge)) as i64
}

/// Allocates a period's green energy and updates the batteries' `stocks`. `export` is the park's
/// export to the grid.
pub fn trace(
    points: &Points<Traced>,
    stocks: &mut Points<Stock>,
    yield_bp: u32,
    export: WattHours,
) -> Trace {
    let mut trace = Trace::default();
    let mut pot = 0;
    let mut needs = Vec::new();
    let mut stores = Vec::new();

    for (point, of) in points {
        let mut given = of.generation.0;
        if of.discharge.0 > 0
            && let Some(stock) = stocks.get_mut(point)
        {
            let returned = release(stock, of.discharge.0, yield_bp);
            trace.returned.0 += returned;
            given += returned;
        }

        let own = if of.is_own {
            nonnegative_min(given, of.load.0)
        } else {
            0
        };
        let kept = if of.is_own {
            nonnegative_min(given - own, of.charge.0)
        } else {
            0
        };
        pot += given - own - kept;
        trace.stored.0 += kept;

        trace.used.insert(*point, WattHours(own));
        needs.push((*point, WattHours(of.load.0 - own)));
        stores.push((*point, WattHours(of.charge.0 - kept)));
        if of.charge.0 > 0 {
            let mut stock = stocks.get(point).copied().unwrap_or_default();
            stock.charged.0 += of.charge.0;
            stock.green.0 += kept;
            stocks.insert(*point, stock);
        }
    }

    let sum = |parts: &[(PointId, WattHours)]| parts.iter().map(|(_, part)| part.0).sum::<i64>();
    trace.exported = WattHours(nonnegative_min(export.0, pot));
    pot -= trace.exported.0;
    let shared = WattHours(nonnegative_min(pot, sum(&needs)));
    pot -= shared.0;
    let stored = WattHours(nonnegative_min(pot, sum(&stores)));
    trace.lost = WattHours(pot - stored.0);
    trace.stored.0 += stored.0;

    for (point, part) in share(shared, &needs) {
        if let Some(used) = trace.used.get_mut(&point) {
            used.0 += part.0;
        }
    }
    for (point, part) in share(stored, &stores) {
        if let Some(stock) = stocks.get_mut(&point)
            && part.0 > 0
        {
            stock.green.0 += part.0;
        }
    }
    trace
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const MILL: PointId = PointId(1);
    const BAKERY: PointId = PointId(2);
    const DATA: PointId = PointId(3);
    const FARM: PointId = PointId(4);
    const BATTERY: PointId = PointId(5);

    fn of(generation: i64, load: i64, charge: i64, discharge: i64) -> Traced {
        Traced {
            generation: WattHours(generation),
            load: WattHours(load),
            charge: WattHours(charge),
            discharge: WattHours(discharge),
            is_own: false,
        }
    }

    /// The allocations at noon, at night and in the evening for a park with a mill with rooftop
    /// solar, a bakery, a data center, a solar farm with a battery, and a standalone battery.
    fn day(is_own: bool) -> (Trace, Trace, Trace) {
        let mut stocks = Points::new();
        let mut period = |rows: [(PointId, Traced); 5], export| {
            let mut points: Points<Traced> = rows.into_iter().collect();
            points.get_mut(&MILL).unwrap().is_own = is_own;
            trace(&points, &mut stocks, 9_000, WattHours(export))
        };
        let noon = [
            (MILL, of(40_000, 30_000, 0, 0)),
            (BAKERY, of(0, 20_000, 0, 0)),
            (DATA, of(0, 17_000, 0, 0)),
            (FARM, of(70_001, 0, 25_000, 0)),
            (BATTERY, of(0, 0, 5_000, 0)),
        ];
        let night = [
            (MILL, of(0, 10_000, 0, 0)),
            (BAKERY, of(0, 5_000, 0, 0)),
            (DATA, of(0, 17_000, 0, 0)),
            (FARM, of(0, 0, 0, 0)),
            (BATTERY, of(0, 0, 10_000, 0)),
        ];
        let evening = [
            (MILL, of(6_000, 30_000, 0, 0)),
            (BAKERY, of(0, 8_000, 0, 0)),
            (DATA, of(0, 17_000, 0, 0)),
            (FARM, of(3_001, 0, 0, 18_000)),
            (BATTERY, of(0, 0, 0, 9_000)),
        ];
        (period(noon, 13_001), period(night, 0), period(evening, 0))
    }

    fn users(trace: &Trace) -> [i64; 3] {
        [MILL, BAKERY, DATA].map(|point| trace.used[&point].0)
    }

    #[test]
    fn green_energy_allocation_with_batteries_matches_a_worked_example() {
        let (noon, night, evening) = day(false);
        assert_eq!(users(&noon), [30_000, 20_000, 17_000]);
        assert_eq!(
            (noon.exported.0, noon.stored.0, noon.lost.0),
            (13_001, 30_000, 0)
        );
        assert_eq!(users(&night), [0, 0, 0]);
        assert_eq!(evening.returned.0, 18_000 + 2_999);
        assert_eq!(users(&evening), [16_364, 4_363, 9_273]);
        let (noon, _, evening) = day(true);
        assert_eq!(users(&noon), [30_000, 20_000, 17_000]);
        assert_eq!(users(&evening), [17_755, 3_918, 8_327]);
    }

    fn traced() -> impl Strategy<Value = Traced> {
        let energy = || prop_oneof![2 => Just(0), 3 => 0i64..8, 2 => 0i64..30_000];
        (energy(), energy(), energy(), energy(), any::<bool>()).prop_map(
            |(generation, load, charge, discharge, is_own)| Traced {
                is_own,
                ..of(generation, load, charge, discharge)
            },
        )
    }

    proptest! {
        /// Green energy is conserved. No point is allocated more than it consumed, and cumulative
        /// use never exceeds generation.
        #[test]
        fn green_energy_allocation_conserves_energy(
            periods in prop::collection::vec(prop::collection::vec(traced(), 6), 1..12),
            yield_bp in 1u32..=10_000,
            export in 0i64..40_000,
        ) {
            let mut stocks = Points::new();
            let mut generated = 0;
            let mut used = 0;
            for rows in periods {
                let points: Points<Traced> = (1..).map(PointId).zip(rows).collect();
                let found = trace(&points, &mut stocks, yield_bp, WattHours(export));
                let given: i64 = points.values().map(|of| of.generation.0).sum();
                let green: i64 = found.used.values().map(|part| part.0).sum();
                let all = green + found.stored.0 + found.exported.0 + found.lost.0;
                prop_assert_eq!(all, given + found.returned.0);
                for (point, of) in &points {
                    prop_assert!((0..=of.load.0).contains(&found.used[point].0));
                }
                for stock in stocks.values() {
                    prop_assert!((0..=stock.charged.0).contains(&stock.green.0));
                }
                (generated, used) = (generated + given, used + green);
                prop_assert!(used <= generated);
            }
        }
    }
}
