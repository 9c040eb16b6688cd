//! What true-ups and notes change in the months of use.

use super::{Energy, narrow};
use crate::registration::ParticipantId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use wattle_market::green::ParkUse;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};
use wattle_market::view::Withheld;

/// The kind of document behind a restatement.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    /// A true-up on a later bill.
    TrueUp,
    /// All the debit and credit notes for the month.
    Notes,
}

/// A change in a participant's energy and its cost, within one closed month.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restatement {
    /// The participant ID.
    pub participant: ParticipantId,
    /// The metering point, if the ledger identifies it.
    pub point: Option<PointId>,
    /// What caused it.
    pub cause: Cause,
    /// The first affected interval.
    pub first: DeliveryInterval,
    /// The last affected interval.
    pub last: DeliveryInterval,
    /// The change in consumption.
    pub used: WattHours,
    /// The change in generation.
    pub generated: WattHours,
    /// The change in purchases from the grid.
    pub imported: WattHours,
    /// The change in purchases from other participants.
    pub received: WattHours,
    /// The change in sales to the grid.
    pub exported: WattHours,
    /// The change in sales to other participants.
    pub delivered: WattHours,
    /// The change in energy cost; positive if the participant pays more.
    pub cost: Money,
    /// The figures that it makes unknown.
    pub withheld: Option<Withheld>,
}

impl Restatement {
    /// The change in the participant's totals. The grid-only baseline moves with the cost, so the
    /// trading savings stay as billed.
    pub fn energy(&self) -> Energy {
        let [used, generated, imported, received, exported, delivered] = [
            self.used,
            self.generated,
            self.imported,
            self.received,
            self.exported,
            self.delivered,
        ]
        .map(|energy| i128::from(energy.0));
        let credit = -i128::from(self.cost.0);
        Energy {
            used,
            used_from_park: received,
            used_from_grid: match self.withheld {
                Some(Withheld::Consumption) => imported,
                _ => used - received,
            },
            generated,
            purchased: imported + received,
            received,
            imported,
            sold: exported + delivered,
            exported,
            credit,
            grid_alone: credit,
            estimated_used: if self.cause == Cause::TrueUp { used } else { 0 },
            ..Energy::default()
        }
    }

    /// The part within an inclusive period, divided by time.
    pub fn within(&self, (from, to): (DeliveryInterval, DeliveryInterval)) -> Option<Restatement> {
        let first = self.first.max(from);
        let last = self.last.min(to);
        let elapsed = |at: DeliveryInterval| at.0.saturating_sub(self.first.0);
        let [before, through, whole] = [first, last.next(), self.last.next()].map(elapsed);
        (first <= last).then(|| self.portion((first, last), [before, through, whole]))
    }

    /// Divides it among periods in proportion to their weights. The parts add up exactly.
    pub fn divide(
        &self,
        periods: &[((DeliveryInterval, DeliveryInterval), u64)],
    ) -> Vec<Restatement> {
        let whole = periods
            .iter()
            .fold(0, |sum: u64, (_, weight)| sum.saturating_add(*weight));
        let mut through: u64 = 0;
        let parts = periods.iter().map(|&(period, weight)| {
            let before = through;
            through = through.saturating_add(weight);
            self.portion(period, [before, through, whole])
        });
        parts.collect()
    }

    /// The same change, attributed to one of the participant's points, given the owner of each
    /// point. If it could belong to several, each of them gets no energy and is withheld.
    pub fn at_points(
        &self,
        owners: &BTreeMap<PointId, ParticipantId>,
    ) -> Vec<(PointId, Restatement)> {
        if let Some(point) = self.point {
            return vec![(point, *self)];
        }
        let own = owners
            .iter()
            .filter(|(_, owner)| **owner == self.participant);
        let mut each = *self;
        if own.clone().count() > 1 {
            each = self.portion((self.first, self.last), [0, 0, 1]);
            each.withheld = self.is_remetered().then_some(Withheld::Consumption);
        }
        own.map(|(point, _)| (*point, each)).collect()
    }

    /// Whether it changes the participant's consumption or generation.
    pub(crate) fn is_remetered(&self) -> bool {
        (self.used.0, self.generated.0) != (0, 0) || self.withheld.is_some()
    }

    fn portion(
        &self,
        (first, last): (DeliveryInterval, DeliveryInterval),
        weights: [u64; 3],
    ) -> Restatement {
        let [before, through, whole] = weights.map(i128::from);
        let share = |value: i64| {
            let until = |weight: i128| i128::from(value).saturating_mul(weight) / whole.max(1);
            narrow(until(through) - until(before))
        };
        let energy = |energy: WattHours| WattHours(share(energy.0));
        Restatement {
            first,
            last,
            used: energy(self.used),
            generated: energy(self.generated),
            imported: energy(self.imported),
            received: energy(self.received),
            exported: energy(self.exported),
            delivered: energy(self.delivered),
            cost: Money(share(self.cost.0)),
            ..*self
        }
    }

    /// Its energy. If a note does not say which meter was wrong, its purchases count as consumption
    /// and its sales as generation.
    pub(super) fn attributed_energy(&self) -> Energy {
        let mut energy = self.energy();
        if self.withheld == Some(Withheld::Consumption) {
            (energy.used, energy.generated) = (energy.purchased, energy.sold);
        }
        energy
    }
}

/// The figures that become unknown in totals that include these restatements. Without any solar
/// energy in those totals, green energy is known to be zero.
pub fn withheld_by<'a>(
    changes: impl IntoIterator<Item = &'a Restatement>,
    has_solar: bool,
) -> Option<Withheld> {
    let worst = changes
        .into_iter()
        .filter_map(|change| change.withheld)
        .max();
    worst.filter(|worst| has_solar || *worst == Withheld::Consumption)
}

/// Restates a park's green energy totals. Each changes by at most the restated energy, so none
/// becomes unknown, and the result is always `None`.
///
/// A restatement never adds green energy. More generation counts as exported, and less is taken
/// from the exports first.
pub fn restate_park(park: &mut ParkUse, changes: &[Restatement]) -> Option<Withheld> {
    let change: Energy = changes.iter().map(Restatement::attributed_energy).sum();
    if (change.used, change.generated) != (0, 0) {
        let exported = park.exported + change.generated;
        park.used += change.used;
        park.generated += change.generated;
        park.exported = exported.max(0);
        park.green = (park.green + exported.min(0)).min(park.used).max(0);
    }
    None
}
