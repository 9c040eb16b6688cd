//! Activation of the fairness rules (rules.md, sections 23 and 24).
//!
//! They change clearing and settlement results, but not those of earlier intervals. Their effects
//! on the administrative roles are in `offices.rs`.

use crate::registry::StandingInstruction;
use crate::rows::parts;
use crate::rows::table::Table;
use crate::rules::Rules;
use crate::{State, table_number};
use wattle_formats::books::EarlierMarket;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::registration::{ParticipantId, Point};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::{ParkTerms, PoolRule};
use wattle_market::units::Price;
use wattle_ordered::Set;

/// The first interval under the fairness rules, once they are activated.
#[derive(Debug, Clone)]
pub struct Fairness {
    from: Table<(), DeliveryInterval>,
}

parts!(Fairness { from });

impl Default for Fairness {
    fn default() -> Fairness {
        Fairness {
            from: Table::new(table_number::FAIRNESS),
        }
    }
}

impl Fairness {
    /// The activation interval. The rules apply only to intervals that also have a final
    /// settlement.
    pub fn from(&self) -> Option<DeliveryInterval> {
        self.from.get(&()).copied()
    }
}

/// The draw that breaks ties between equal orders. Affiliates share the draw of their group's
/// smallest ID. Nobody can choose it, and it differs in each interval.
pub fn lot(interval: DeliveryInterval, participant: ParticipantId) -> Hash {
    let participant = u64::from(participant.0);
    sha256(&[&interval.0.to_be_bytes(), &participant.to_be_bytes()])
}

impl State {
    /// The pricing rule of an interval's surplus pool.
    pub fn pool_rule(&self, interval: DeliveryInterval) -> PoolRule {
        match self.rules_at(interval) {
            Rules::Leases => PoolRule::Metered {
                has_one_connection: self.registry.boundary().has_one_connection(interval),
            },
            Rules::Fairness | Rules::Billing => PoolRule::Values,
            Rules::SingleRun | Rules::FinalRuns => PoolRule::Limits,
        }
    }

    /// What reports need to know about a range's intervals under the earlier market rules.
    pub fn earlier_market(&self, first: DeliveryInterval, last: DeliveryInterval) -> EarlierMarket {
        let registry = &self.registry;
        let settled = self.clock().next_settlement;
        let end = registry
            .leases()
            .from()
            .map_or(settled, |from| from.min(settled));
        let intervals = (first.0..end.0.min(last.0.saturating_add(1))).map(DeliveryInterval);
        EarlierMarket::new(intervals.map(|at| {
            let is_capped = self.enrolls_all(at) && registry.spot().at(at).is_none();
            (at, is_capped.then(|| registry.terms_at(at).feed_in))
        }))
    }

    /// Whether a point without a standing instruction is enrolled in an interval's surplus pool,
    /// unless it is read by hand.
    pub(crate) fn is_enrolled_by_default(&self, point: PointId, at: DeliveryInterval) -> bool {
        self.enrolls_all(at) && !self.is_landlords_plant(point, at)
    }

    /// Whether points are enrolled in the surplus pool by default in an interval.
    pub(crate) fn enrolls_all(&self, interval: DeliveryInterval) -> bool {
        self.is_fair(interval) && self.registry.boundary().has_one_connection(interval)
    }

    /// A point's standing instruction for the surplus pool, which a schedule can override.
    ///
    /// This searches all meters, so use [`State::next_instructions`] for a whole park.
    pub fn instruction(&self, point: PointId, interval: DeliveryInterval) -> StandingInstruction {
        let mut meters = self.registry.meters().iter();
        let is_excluded = meters.any(|(_, meter)| self.is_excluded_by(meter, point, interval));
        self.instruction_or_default(point, interval, is_excluded)
    }

    /// Each point with its standing instruction at the next gate, or at its start if that is later.
    pub fn next_instructions(&self) -> impl Iterator<Item = (&Point, StandingInstruction)> {
        let gate = self.clock().next_gate;
        let points = self.registry.points();

        let mut excluded = Set::new();
        for (_, meter) in self.registry.meters().iter() {
            for (_, id) in self.registry.tenancy().points_of(meter) {
                if let Some(point) = points.get(&id)
                    && self.is_excluded_by(meter, id, gate.max(point.from))
                {
                    excluded.insert(id);
                }
            }
        }

        points.iter().map(move |(id, point)| {
            let at = gate.max(point.from);
            (
                point,
                self.instruction_or_default(*id, at, excluded.contains(id)),
            )
        })
    }

    /// A point's instruction, given whether the reading rule keeps it out of the pool by default.
    pub(crate) fn instruction_or_default(
        &self,
        point: PointId,
        interval: DeliveryInterval,
        is_excluded: bool,
    ) -> StandingInstruction {
        let given = self.registry.instructions().get(&point);
        given.copied().unwrap_or_else(|| StandingInstruction {
            enrolled: !is_excluded && self.is_enrolled_by_default(point, interval),
            ..StandingInstruction::default()
        })
    }

    /// The park's prices as pinned at gate closure: the configured prices in `set`, after the
    /// limits that depend on the points' retail prices.
    pub fn pinned_prices(
        &self,
        interval: DeliveryInterval,
        set: ParkTerms,
        retail: impl IntoIterator<Item = Price>,
    ) -> ParkTerms {
        self.price_schedule().capped(interval, set, retail)
    }

    /// A participant's [lot](lot()) in an interval.
    pub(crate) fn lot(&self, interval: DeliveryInterval, participant: ParticipantId) -> Hash {
        let affiliates = self.trading.affiliates.of(participant);
        lot(
            interval,
            affiliates.into_iter().fold(participant, ParticipantId::min),
        )
    }

    /// Activates the fairness rules from an interval on. They require final settlement, which
    /// reconciles an estimate once the reading is known.
    pub(crate) fn activate_fairness(&mut self, from: DeliveryInterval) -> Result<(), Rejection> {
        self.clock().check_activation(from, self.fairness.from())?;
        if !self.rules_at(from).has_final_run() {
            return Err(Rejection::FinalRunsMissing);
        }
        self.check_spot(from)?;
        self.fairness.from.insert((), from);
        Ok(())
    }
}
