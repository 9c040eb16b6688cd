//! The energy and energy cost of any number of settlements.

use crate::bill::{Bill, LineKind};
use std::iter::Sum;
use std::ops::{Add, AddAssign, Sub};
use wattle_market::settlement::PointSettlement;

macro_rules! energy {
    ($($(#[$doc:meta])+ $field:ident,)+) => {
        /// Additive totals, in watt-hours and nano-yuan.
        #[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
        pub struct Energy {
            $($(#[$doc])+ pub $field: i128,)+
        }

        impl Add for Energy {
            type Output = Energy;

            fn add(self, other: Energy) -> Energy {
                Energy { $($field: self.$field + other.$field,)+ }
            }
        }

        impl Sub for Energy {
            type Output = Energy;

            #[inline]
            fn sub(self, other: Energy) -> Energy {
                Energy { $($field: self.$field - other.$field,)+ }
            }
        }
    };
}

energy! {
    /// Consumption, excluding battery charging. It is the sum of the next three fields.
    used,
    /// Consumption supplied by on-site solar and batteries.
    used_on_site,
    /// Consumption supplied by other participants.
    used_from_park,
    /// Consumption supplied by the grid.
    used_from_grid,
    /// Solar generation.
    generated,
    /// Generation consumed at the same point in the same interval.
    self_used,
    /// Battery discharge less charging.
    discharged,
    /// All energy taken from outside the point, including battery charging.
    purchased,
    /// The part of `purchased` that other participants supplied.
    received,
    /// The part of `purchased` that was billed as grid energy.
    imported,
    /// All energy delivered by the point.
    sold,
    /// The part of `sold` that was sold to the grid.
    exported,
    /// Purchases in the surplus pool.
    pool_bought,
    /// Sales in the surplus pool.
    pool_sold,
    /// The part of `self_used` that has certificates. Estimates earn none.
    certified_on_site,
    /// Certificates that came with purchases.
    certificates_received,
    /// Certificates that left with sales.
    certificates_sent,
    /// Consumption covered by those certificates in the same interval.
    matched,
    /// Net revenue; negative for a cost.
    credit,
    /// Net revenue under the grid-only baseline.
    grid_alone,
    /// The number of point-intervals.
    lines,
    /// The number of point-intervals with an estimated reading.
    estimated_lines,
    /// The consumption in point-intervals with an estimated reading.
    estimated_used,
}

impl Energy {
    /// One point in one interval.
    #[inline(always)]
    pub fn of(line: &PointSettlement) -> Energy {
        let sum = |parts: &[i64]| parts.iter().copied().map(i128::from).sum::<i128>();
        let pool = &line.pool;
        let rest = &line.unmatched;
        let generated = line.green.total();
        let [
            used,
            purchased,
            received,
            certified_on_site,
            certificates_received,
        ] = [
            line.load,
            line.need,
            line.received,
            line.certified().self_used,
            line.cancelled,
        ]
        .map(|energy| i128::from(energy.0));

        // Purchases serve the load before they charge a battery.
        let outside = purchased.min(used);
        let used_from_park = received.min(outside);
        let estimated_lines = i128::from(!line.actual);

        Energy {
            used,
            used_on_site: used - outside,
            used_from_park,
            used_from_grid: outside - used_from_park,
            generated,
            self_used: line.green.self_used.0.into(),
            discharged: i128::from(line.net.0) + used - generated,
            purchased,
            received,
            imported: rest.need.0.into(),
            sold: line.surplus.0.into(),
            exported: sum(&[rest.green.0, rest.other.0]),
            pool_bought: sum(&[pool.need.0, pool.short.0]),
            pool_sold: sum(&[pool.green.0, pool.other.0, pool.long.0]),
            certified_on_site,
            certificates_received,
            certificates_sent: line.sent.0.into(),
            matched: used.min(certified_on_site + certificates_received),
            credit: line.credit.0.into(),
            grid_alone: line.grid_alone.0.into(),
            lines: 1,
            estimated_lines,
            estimated_used: used * estimated_lines,
        }
    }

    /// The energy of the true-ups on a bill, which belongs to its month as billed. Their cost is a
    /// line of its own, and no part of the month's energy cost.
    pub fn of_true_ups(bill: &Bill) -> Energy {
        let total = |kind| {
            let lines = bill.lines.iter().filter(|line| line.kind == kind);
            lines.map(|line| i128::from(line.energy.0)).sum()
        };
        let used = total(LineKind::TrueUp);
        let generated = total(LineKind::SalesTrueUp);
        Energy {
            used,
            used_from_grid: used,
            purchased: used,
            imported: used,
            generated,
            sold: generated,
            exported: generated,
            ..Energy::default()
        }
    }

    /// Purchases that charged a battery.
    pub fn stored(&self) -> i128 {
        self.purchased - self.used_from_park - self.used_from_grid
    }

    /// Purchases less sales.
    pub fn net_import(&self) -> i128 {
        self.purchased - self.sold
    }

    /// Certified solar energy consumed in the park, on site or by a neighbor. It avoids emissions.
    pub fn solar_used(&self) -> i128 {
        self.certified_on_site + self.certificates_sent
    }

    /// The trading savings against the grid-only baseline.
    pub fn savings(&self) -> i128 {
        self.credit - self.grid_alone
    }
}

impl AddAssign for Energy {
    fn add_assign(&mut self, other: Energy) {
        *self = *self + other;
    }
}

impl Sum for Energy {
    fn sum<I: Iterator<Item = Energy>>(parts: I) -> Energy {
        parts.fold(Energy::default(), Add::add)
    }
}
