//! Identifiers that a park signed for some time and later took back.

use super::{IdentifierKind, IdentifierPeriod, continue_with};
use crate::event::Action;
use crate::metering::MeterSetup;
use crate::registration::MeterId;
use bincode::{Decode, Encode};
use serde::Serialize;
use std::collections::BTreeMap;
use wattle_market::interval::DeliveryInterval;

/// Follows the identifiers through the log. The state keeps only their latest version.
#[derive(Debug, Clone, Default, Encode, Decode)]
pub struct IdentifierHistory {
    current: BTreeMap<(MeterId, IdentifierKind), Vec<IdentifierPeriod>>,
    setups: BTreeMap<(MeterId, IdentifierKind), Option<String>>,
    retractions: Vec<Retraction>,
}

/// A past period for which the registrar replaced or removed an identifier.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct Retraction {
    /// The entry of the registrar's event.
    pub entry: u64,
    /// The meter.
    pub meter: MeterId,
    /// What the identifier named.
    pub kind: IdentifierKind,
    /// The identifier that was taken back.
    pub identifier: String,
    /// The first interval.
    pub from: DeliveryInterval,
    /// The first interval after the period.
    pub until: DeliveryInterval,
    /// The registrar's reason.
    pub reason: String,
}

impl IdentifierHistory {
    /// Reads an accepted action, which was recorded during the interval `now`.
    pub fn read(&mut self, (entry, now): (u64, DeliveryInterval), action: &Action) {
        match action {
            Action::Backdate { .. } => action
                .backdated()
                .iter()
                .for_each(|inner| self.read((entry, now), inner)),
            Action::InstallMeter { meter, setup, .. } => {
                self.set_up((entry, now), meter.id, meter.from, setup, "");
            }
            Action::AmendMeter(it) => {
                self.set_up((entry, now), it.meter, it.from, &it.setup, &it.reason)
            }
            Action::SetIdentifiers(it) => {
                self.replace(
                    (entry, now),
                    it.meter,
                    it.kind,
                    it.periods.clone(),
                    &it.reason,
                );
            }
            _ => {}
        }
    }

    /// All retractions, in ledger order.
    pub fn retractions(&self) -> &[Retraction] {
        &self.retractions
    }

    fn set_up(
        &mut self,
        recorded: (u64, DeliveryInterval),
        meter: MeterId,
        from: DeliveryInterval,
        setup: &MeterSetup,
        reason: &str,
    ) {
        for (kind, name) in [
            (IdentifierKind::Meter, &setup.asset),
            (IdentifierKind::Plant, &setup.plant),
        ] {
            // Amending another attribute repeats the setup's name, and changes no identifier.
            let previous = self.setups.insert((meter, kind), name.clone()).flatten();
            if previous != *name {
                let mut periods = self
                    .current
                    .get(&(meter, kind))
                    .cloned()
                    .unwrap_or_default();
                continue_with(&mut periods, from, name.as_deref());
                self.replace(recorded, meter, kind, periods, reason);
            }
        }
    }

    fn replace(
        &mut self,
        (entry, now): (u64, DeliveryInterval),
        meter: MeterId,
        kind: IdentifierKind,
        new: Vec<IdentifierPeriod>,
        reason: &str,
    ) {
        let end = |period: &IdentifierPeriod| period.until.map_or(now, |until| until.min(now));
        for old in self.current.remove(&(meter, kind)).unwrap_or_default() {
            let kept = new
                .iter()
                .filter(|period| period.identifier == old.identifier);
            let mut from = old.from;
            for (start, stop) in kept
                .map(|period| (period.from, end(period)))
                .chain([(now, now)])
            {
                let until = start.min(end(&old));
                if from < until {
                    self.retractions.push(Retraction {
                        entry,
                        meter,
                        kind,
                        identifier: old.identifier.clone(),
                        from,
                        until,
                        reason: reason.to_owned(),
                    });
                }
                from = from.max(stop);
            }
        }
        self.current.insert((meter, kind), new);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::identifier::Identifiers;

    fn retracted(versions: &[&[(&str, u64, Option<u64>)]]) -> Vec<(String, u64, u64)> {
        let mut history = IdentifierHistory::default();
        for periods in versions {
            let period = |&(identifier, from, until): &(&str, u64, Option<u64>)| IdentifierPeriod {
                identifier: identifier.to_owned(),
                from: DeliveryInterval(from),
                until: until.map(DeliveryInterval),
            };
            let action = Action::SetIdentifiers(Box::new(Identifiers {
                meter: MeterId(1),
                kind: IdentifierKind::Plant,
                periods: periods.iter().map(period).collect(),
                reason: "survey".to_owned(),
            }));
            history.read((7, DeliveryInterval(100)), &action);
        }
        let all = history.retractions().iter();
        all.map(|period| (period.identifier.clone(), period.from.0, period.until.0))
            .collect()
    }

    #[test]
    fn identifier_change_retracts_only_the_past_periods_that_it_removes() {
        let first = &[("A1", 10, None)][..];
        let old = |from, until| ("A1".to_owned(), from, until);
        assert_eq!(retracted(&[first, first]), []);
        assert_eq!(
            retracted(&[first, &[("A1", 10, Some(100)), ("B2", 100, None)]]),
            []
        );
        assert_eq!(retracted(&[first, &[("B2", 10, None)]]), [old(10, 100)]);
        assert_eq!(
            retracted(&[first, &[("A1", 40, Some(60))]]),
            [old(10, 40), old(60, 100)]
        );
    }
}
