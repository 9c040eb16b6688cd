//! What a webhook has received. Records merge in any order with the same result.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wattle_market::interval::Timestamp;
use wattle_reports::alerts::Alert;

use super::limits::{QUIET_MS, REMEMBER_MS};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    /// The ledger size when the webhook was first configured. Earlier entries are not announced.
    from: Option<u64>,
    /// The ledger time and ID of each subject's latest delivery.
    sent: BTreeMap<String, (Timestamp, String)>,
}

impl Record {
    pub(super) fn starting_at(entries: u64) -> Record {
        Record {
            from: Some(entries),
            ..Record::default()
        }
    }

    pub(super) fn delivered(alerts: &[&Alert], time: Timestamp) -> Record {
        let sent = alerts
            .iter()
            .map(|it| (it.subject().to_owned(), (time, it.id.clone())));
        Record {
            from: None,
            sent: sent.collect(),
        }
    }

    pub(super) fn merge(&mut self, other: Record) {
        self.from = self.from.into_iter().chain(other.from).min();
        for (subject, delivery) in other.sent {
            if self
                .sent
                .get(&subject)
                .is_none_or(|known| *known < delivery)
            {
                self.sent.insert(subject, delivery);
            }
        }
        let latest = self.sent.values().map(|(time, _)| *time).max();
        self.sent
            .retain(|_, (time, _)| Some(time.plus_millis(REMEMBER_MS)) > latest);
    }

    /// Whether the last delivery concerned an earlier occurrence of a fault that began at `onset`.
    pub(super) fn was_sent_before(&self, alert: &Alert, onset: Timestamp) -> bool {
        let sent = self.sent.get(alert.subject());
        sent.is_some_and(|(time, _)| *time < onset)
    }

    pub(super) fn is_due(&self, alert: &Alert, now: Timestamp) -> bool {
        let is_new = alert
            .entry
            .is_none_or(|at| self.from.is_some_and(|from| at >= from));
        is_new
            && self.sent.get(alert.subject()).is_none_or(|(time, id)| {
                now >= time.plus_millis(if *id == alert.id {
                    REMEMBER_MS
                } else {
                    QUIET_MS
                })
            })
    }
}
