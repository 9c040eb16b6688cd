//! Leases (per-point tariffs and charges), and the activation of the lease rules (rules.md, section
//! 34).

use super::Registry;
use crate::rows::table::Table;
use crate::rows::{RowError, parts, require};
use crate::{State, ensure, table_number};
use wattle_formats::edition::{INCLUSIVE_LEASES, NOTE_LIMITS, REGISTER_RULES, SOLAR_SHARING};
use wattle_formats::lease::Lease;
use wattle_formats::registration::{MeterKind, Point};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::PoolRule;

const LATEST: DeliveryInterval = DeliveryInterval(u64::MAX);

/// All tables are empty until the lease rules are activated or edition 7 is recorded.
#[derive(Debug, Clone)]
pub struct Leases {
    from: Table<(), DeliveryInterval>,
    terms: Table<(PointId, DeliveryInterval), Option<Lease>>,
    /// The history of backdated main meters, which determines the valley deduction. Each key is the
    /// next interval to settle when one was registered, and its value is the first interval that
    /// had a main meter before that registration.
    late_connections: Table<DeliveryInterval, Option<DeliveryInterval>>,
    /// The first interval under the amendments of edition 7.
    inclusive_from: Table<(), DeliveryInterval>,
    /// The first interval under the amendments of edition 8.
    registers_from: Table<(), DeliveryInterval>,
}

parts!(Leases {
    from,
    terms,
    late_connections,
    inclusive_from,
    registers_from
});

impl Default for Leases {
    fn default() -> Leases {
        Leases {
            from: Table::new(table_number::LEASE_RULES),
            terms: Table::new(table_number::LEASES),
            late_connections: Table::new(table_number::LATE_CONNECTIONS),
            inclusive_from: Table::new(table_number::INCLUSIVE_FROM),
            registers_from: Table::new(table_number::REGISTERS_FROM),
        }
    }
}

impl Leases {
    /// The first interval under the lease rules.
    pub fn from(&self) -> Option<DeliveryInterval> {
        self.from.get(&()).copied()
    }

    /// Whether an interval is under the lease rules.
    pub fn covers(&self, at: DeliveryInterval) -> bool {
        self.from().is_some_and(|from| from <= at)
    }

    /// The first interval under the amendments of edition 7.
    pub fn inclusive_from(&self) -> Option<DeliveryInterval> {
        self.inclusive_from.get(&()).copied()
    }

    /// Whether an interval is under the lease rules as edition 7 amends them.
    pub(crate) fn is_amended(&self, at: DeliveryInterval) -> bool {
        self.covers(at) && self.inclusive_from().is_some_and(|from| from <= at)
    }

    /// The first interval under the amendments of edition 8.
    pub fn registers_from(&self) -> Option<DeliveryInterval> {
        self.registers_from.get(&()).copied()
    }

    /// Whether an interval is under the lease rules as edition 8 amends them.
    pub(crate) fn keeps_registers(&self, at: DeliveryInterval) -> bool {
        self.covers(at) && self.registers_from().is_some_and(|from| from <= at)
    }

    /// Whether a lease from an interval has a demand price that a capacity charge would override.
    pub(crate) fn excludes_capacity(&self, lease: &Lease, from: DeliveryInterval) -> bool {
        lease
            .demand_price
            .is_some_and(|price| price > 0 || !self.is_amended(from))
    }

    /// All versions, by point and first interval. `None` ends a lease.
    pub fn iter(&self) -> impl Iterator<Item = (PointId, DeliveryInterval, Option<Lease>)> {
        let rows = self.terms.iter();
        rows.map(|((point, from), lease)| (*point, *from, *lease))
    }

    /// A point's lease in an interval, if it has one.
    pub fn at(&self, point: PointId, at: DeliveryInterval) -> Option<Lease> {
        *self.terms.in_force(point, at)?
    }

    /// A point's versions that start after an interval.
    pub(crate) fn changes_after(
        &self,
        point: PointId,
        at: DeliveryInterval,
    ) -> impl Iterator<Item = DeliveryInterval> {
        let rows = self.terms.range((point, at)..=(point, LATEST));
        rows.map(|((_, from), _)| *from)
            .filter(move |from| *from > at)
    }

    pub(super) fn check(&self, registry: &Registry) -> Result<(), RowError> {
        let holds = self.iter().all(|(point, _, lease)| {
            registry.points.contains(&point) && lease.is_none_or(|lease| lease.is_valid())
        });
        let what = "refers to an unregistered point or has a value out of range";
        require(table_number::LEASES, holds, what)
    }
}

impl Registry {
    /// The leases.
    pub fn leases(&self) -> &Leases {
        &self.leases
    }

    /// A point's tariff, rating and own prices in an interval.
    pub fn lease_of(&self, point: &Point, at: DeliveryInterval) -> Lease {
        self.leases.at(point.id, at).unwrap_or(Lease::of(point))
    }
}

impl State {
    pub(crate) fn activate_leases(&mut self, from: DeliveryInterval) -> Result<(), Rejection> {
        ensure(
            self.registry.leases.from().is_none(),
            Rejection::RulesActive,
        )?;
        self.clock().check_gate(from)?;
        self.billing.require(from)?;
        ensure(self.starts_billing_month(from), Rejection::BillingStart)?;
        self.registry.leases.from.insert((), from);
        Ok(())
    }

    /// Records an edition. Its amendments leave closed and locked months as they are.
    pub(crate) fn set_edition(&mut self, edition: u32) -> Result<(), Rejection> {
        let previous = self.registry.members().edition();
        self.registry.members_mut().set_edition(edition)?;
        if previous < NOTE_LIMITS && edition >= NOTE_LIMITS {
            self.start_note_limits();
        }
        let first = self.billing.from().map(|_| self.billing.first_unlocked());
        if previous < SOLAR_SHARING && edition >= SOLAR_SHARING {
            self.start_solar_sharing(first.unwrap_or(DeliveryInterval(0)));
        }

        let leases = &mut self.registry.leases;
        for (amending, start) in [
            (INCLUSIVE_LEASES, &mut leases.inclusive_from),
            (REGISTER_RULES, &mut leases.registers_from),
        ] {
            if edition >= amending && !start.contains(&()) {
                start.insert((), first.unwrap_or(DeliveryInterval(0)));
            }
        }
        Ok(())
    }

    /// Whether the landlord bears a point's shares of the capacity charge, the power factor
    /// adjustment and the excess demand charge, in the month that ends with `last`. This includes
    /// the landlord's own plant, whose shares would otherwise count as resale under the cap.
    pub(crate) fn is_inclusive(&self, point: PointId, last: DeliveryInterval) -> bool {
        let leases = &self.registry.leases;
        leases.is_amended(last)
            && leases
                .at(point, last)
                .is_some_and(|lease| lease.demand_price == Some(0))
            || self.is_landlords_plant(point, last)
    }

    /// Whether a point is the landlord's generator or battery. Such points are not enrolled in the
    /// surplus pool by default.
    pub fn is_landlords_plant(&self, id: PointId, at: DeliveryInterval) -> bool {
        let registry = &self.registry;
        let is_source = |kind| match kind {
            MeterKind::Discharge => registry.leases.keeps_registers(at),
            kind => kind == MeterKind::Generation,
        };
        let is_plant = |point: &Point| {
            let mut meters = registry.meters.iter().map(|(_, meter)| meter);
            point.generation_w > 0 || meters.any(|meter| meter.point == id && is_source(meter.kind))
        };
        let landlord = self.months.terms_at(at).map(|terms| terms.residue_owner);
        registry.leases.is_amended(at)
            && registry
                .points
                .get(&id)
                .is_some_and(|point| Some(point.participant) == landlord && is_plant(point))
    }

    /// The pool rule that an interval's initial settlement used, ignoring main meters backdated
    /// since.
    pub(crate) fn initial_pool_rule(&self, at: DeliveryInterval) -> PoolRule {
        let rule = self.pool_rule(at);
        let mut later = self.registry.leases.late_connections.range(at.next()..);
        match later.next() {
            Some((_, first)) if rule.is_metered() => PoolRule::Metered {
                has_one_connection: first.is_some_and(|first| first <= at),
            },
            _ => rule,
        }
    }

    /// Before a backdated main meter is registered, saves the connection status that earlier
    /// settlements used.
    pub(super) fn keep_connection(&mut self, from: DeliveryInterval) {
        let next = self.clock().next_settlement;
        let registry = &mut self.registry;
        let leases = &mut registry.leases;
        if from < next && leases.covers(next.minus(1)) && !leases.late_connections.contains(&next) {
            let first = registry.boundary.iter().map(|meter| meter.from).min();
            leases.late_connections.insert(next, first);
        }
    }

    pub(crate) fn set_lease(
        &mut self,
        id: PointId,
        from: DeliveryInterval,
        lease: Option<Lease>,
    ) -> Result<(), Rejection> {
        let registry = &self.registry;
        ensure(registry.leases.covers(from), Rejection::LeasesInactive)?;
        let point = registry.points.get(&id).ok_or(Rejection::UnknownPoint)?;
        self.clock().check_gate(from)?;
        let is_aligned =
            from == point.from || (from > point.from && self.starts_billing_month(from));
        ensure(
            is_aligned && lease.is_none_or(|lease| lease.is_valid()),
            Rejection::LeaseInvalid,
        )?;
        ensure(!registry.tenancy.has_ended(id, from), Rejection::PointEnded)?;
        if let Some(lease) = lease {
            ensure(
                registry.retail_at(lease.tariff, from).is_some(),
                Rejection::UnknownTariff,
            )?;
            let period = (from, self.lease_end(id, from));
            let average = registry.billing_terms();
            let average = average.map(|(at, terms)| (*at, terms.average.is_some()));
            let capacity = self.months.capacity().prices();
            let capacity = capacity.map(|(at, prices)| (*at, prices.is_some()));
            let conflicts = applies_within(average, period)
                || (registry.leases.excludes_capacity(&lease, from)
                    && applies_within(capacity, period));
            ensure(!conflicts, Rejection::LeaseConflict)?;
        }
        self.registry.prices.clear();
        self.registry.leases.terms.insert((id, from), lease);
        Ok(())
    }

    /// Rejects park-wide terms that would overlap a lease for which `conflicts` holds at the start
    /// of the overlap. They last from `from` until the first later interval in `changes`.
    pub(crate) fn check_no_lease(
        &self,
        from: DeliveryInterval,
        mut changes: impl Iterator<Item = DeliveryInterval>,
        conflicts: impl Fn(&Lease, DeliveryInterval) -> bool,
    ) -> Result<(), Rejection> {
        let until = changes.find(|at| *at > from).unwrap_or(LATEST);
        let overlaps = self.registry.leases.iter().any(|(point, start, lease)| {
            lease.is_some_and(|lease| conflicts(&lease, start.max(from)))
                && start.max(from) < self.lease_end(point, start).min(until)
        });
        ensure(!overlaps, Rejection::LeaseConflict)
    }

    /// The point's next version after `from`, or its end if that is earlier.
    fn lease_end(&self, point: PointId, from: DeliveryInterval) -> DeliveryInterval {
        let next = self.registry.leases.changes_after(point, from).next();
        let ends = next.into_iter().chain(self.registry.tenancy.end(point));
        ends.min().unwrap_or(LATEST)
    }
}

/// Whether a mode, given by its changes in order, applies from `from` to just before `until`.
pub(crate) fn applies_within(
    changes: impl Iterator<Item = (DeliveryInterval, bool)>,
    (from, until): (DeliveryInterval, DeliveryInterval),
) -> bool {
    let mut applies = false;
    for (at, is_on) in changes.take_while(|(at, _)| *at < until) {
        applies = is_on || (applies && at > from);
    }
    applies
}
