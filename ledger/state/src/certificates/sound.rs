//! Checks the invariants of restored certificate tables.

use super::Certificates;
use super::life::LifecycleTotals;
use super::storage::Storage;
use crate::registry::Registry;
use crate::rows::{RowError, require};
use crate::sound::{ENERGY_BOUND, Within as _};
use crate::table_number;
use wattle_formats::certificate::CertificatePolicy;
use wattle_formats::limits::CERTIFICATE_LIFE_INTERVALS_MAX;
use wattle_market::storage::YIELD_WHOLE;

const NO_POINT: &str = "refers to an unregistered point";
const TOO_MUCH: &str = "has an energy value out of range";

impl Certificates {
    /// Checks that certificate energy is conserved, and that storage yields, lots and monthly
    /// roll-ups are in range.
    pub(crate) fn check(&self, registry: &Registry) -> Result<(), RowError> {
        let table = table_number::CERTIFICATES;
        for (_, bundle) in self.bundles.scan() {
            let holds = bundle.is_conserved() && bundle.issued.is_within(ENERGY_BOUND);
            require(table, holds, "has parts that do not sum to its total")?;
        }
        self.check_holdings()?;
        check_storage(&self.storage, registry)?;
        self.check_months(registry)
    }

    fn check_holdings(&self) -> Result<(), RowError> {
        let holdings = &self.holdings;
        let course = holdings.course().copied();
        let is_near = course.is_none_or(|course| {
            course.next.0.saturating_sub(course.next_expiry.0) <= CERTIFICATE_LIFE_INTERVALS_MAX
        });
        let what = "expires later than the certificate lifetime allows";
        require(table_number::CERTIFICATE_COURSE, is_near, what)?;
        for (certificate, life) in holdings.lives() {
            let rows = holdings.of(*certificate);
            let held: i128 = rows.map(|(_, quantity)| i128::from(quantity.0)).sum();
            let is_grouped = certificate.is_direct()
                && holdings
                    .unmoved
                    .contains(&(certificate.origin, certificate.point));
            let holds =
                !is_grouped && is_lifecycle_in_range(life) && held == i128::from(life.active().0);
            let what = "has holdings and retirements that do not sum to the issued quantity";
            require(table_number::CERTIFICATE_LIVES, holds, what)?;
        }
        for ((certificate, _), quantity) in holdings.rows().iter() {
            let holds = quantity.0 > 0 && holdings.life(certificate).is_some();
            let what = "is empty or does not refer to a final certificate";
            require(table_number::CERTIFICATE_HOLDINGS, holds, what)?;
        }
        let mut uses = holdings.all_uncovered();
        let holds = uses.all(|(_, open)| open.0 > 0 && open.is_within(ENERGY_BOUND));
        require(table_number::UNCLAIMED_USE, holds, TOO_MUCH)
    }

    fn check_months(&self, registry: &Registry) -> Result<(), RowError> {
        let points = registry.points();
        for (point, open) in self.months.open() {
            let table = table_number::OPEN_MONTHS;
            require(table, points.contains(point), NO_POINT)?;
            let (carried, added) = open.tradable;
            let (carried_use, added_use) = open.self_use;
            // Less than 2^32 units, with room for a month more.
            let bound = ENERGY_BOUND >> 2;
            let all = [carried, added, carried_use, added_use];
            let holds = all.iter().all(|one| (0..=bound).contains(&one.0));
            require(table, holds, TOO_MUCH)?;
        }
        for ((point, _), closed) in self.months.closed().iter() {
            let table = table_number::ROLLED_UP_MONTHS;
            require(table, points.contains(point), NO_POINT)?;
            let holds = closed.linked_tradable <= closed.tradable.units
                && closed.linked_self_use <= closed.self_use.units;
            require(table, holds, "links more units than exist")?;
        }
        Ok(())
    }
}

fn is_lifecycle_in_range(life: &LifecycleTotals) -> bool {
    let parts = [life.cancelled, life.expired, life.withdrawn, life.linked];
    let bounds = 0..=ENERGY_BOUND;
    bounds.contains(&life.held.0) && parts.iter().all(|part| bounds.contains(&part.0))
}

fn check_storage(storage: &Storage, registry: &Registry) -> Result<(), RowError> {
    let table = table_number::CERTIFICATE_POLICIES;
    let is_policy = |policy: &CertificatePolicy| match policy {
        CertificatePolicy::Cn => true,
        CertificatePolicy::EnergyTag { yield_bp } => (1..=YIELD_WHOLE).contains(yield_bp),
    };
    let holds = storage.all_policies().all(|(_, policy)| is_policy(policy));
    require(table, holds, "is not a valid policy")?;
    let table = table_number::STORAGE_LOTS;
    for ((point, _), lot) in storage.all_lots() {
        require(table, registry.points().contains(point), NO_POINT)?;
        let holds = lot.green.is_within(ENERGY_BOUND) && lot.grey.is_within(ENERGY_BOUND);
        require(table, holds, TOO_MUCH)?;
    }
    Ok(())
}
