//! What a webhook has received. Records merge in any order with the same result.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wattle_market::interval::Timestamp;
use wattle_reports::alerts::Alert;

use super::limits::{QUIET_MS, REMEMBER_MS};

/// How often a fault that keeps returning is sent in a day.
const DAILY_DELIVERIES_MAX: usize = 3;
const DAY_MS: u64 = 86_400_000;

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
        // Each delivery of a fault is also kept by itself, so that merged records count it.
        let faults = alerts
            .iter()
            .filter(|it| it.kind() == wattle_reports::alerts::Kind::BackupOverdue);
        let counted = faults.map(|fault| {
            (
                format!("{}#{}", fault.subject(), time.0),
                (time, String::new()),
            )
        });
        Record {
            from: None,
            sent: sent.chain(counted).collect(),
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

    /// Whether the last delivery concerned an earlier occurrence of a fault that began at `onset`,
    /// and the fault has not used up its deliveries of the day before that.
    pub(super) fn was_sent_before(&self, alert: &Alert, onset: Timestamp) -> bool {
        let sent = self.sent.get(alert.subject());
        let prefix = format!("{}#", alert.subject());
        let recent = self.sent.iter().filter(|(key, (time, _))| {
            key.starts_with(&prefix) && time.plus_millis(DAY_MS) > onset
        });
        sent.is_some_and(|(time, _)| *time < onset) && recent.count() < DAILY_DELIVERIES_MAX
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

#[cfg(test)]
mod tests {
    use wattle_reports::alerts::Recipient;

    use super::*;

    #[test]
    fn a_fault_that_returns_every_ten_minutes_is_sent_three_times_a_day() {
        let office = Recipient {
            participant: None,
            utc_offset_minutes: 0,
        };
        let alert = office.backup_overdue(Default::default());
        let mut record = Record::default();
        let mut deliveries = 0;
        for onset in (0..2 * DAY_MS).step_by(600_000).map(Timestamp) {
            if record.is_due(&alert, onset) || record.was_sent_before(&alert, onset) {
                record.merge(Record::delivered(&[&alert], onset));
                deliveries += 1;
            }
        }
        assert_eq!(deliveries, 6);
    }
}
