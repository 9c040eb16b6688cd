//! Alerts for tenants and the office, as pages and webhooks show them.
//!
//! An alert's ID follows from the ledger, so it is the same on every node. A balance alert keeps
//! its ID until the account's next bill, note or payment, however the balance moves in between.

mod text;

pub use text::test_message;

use serde::{Deserialize, Serialize};
use wattle_client::api::ComparedMonth;
use wattle_client::api::Registry;
use wattle_client::api::{Fault, FaultCode};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::metering::MeteringChange;
use wattle_formats::registration::{MeterId, Participant, ParticipantId};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::Money;

use crate::account::{Customer, EntryKind, bill_number, fen};
use crate::changes::ChangeDetails;
use crate::receivables::Receivable;
use wattle_words::date::Date;

/// A balance is low if it lasts fewer days.
pub(crate) const LOW_DAYS: u64 = 7;
/// Bills and corrections are announced for this many days.
pub const RECENT_DAYS: i64 = 15;
/// A meter is offline after two hours without a reading, which allows for a gateway restart.
pub const OFFLINE_INTERVALS: u64 = 8;

/// Something that a tenant or the office should know.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Alert {
    /// Identifies this occurrence, as in `bill/202701-0007`.
    pub id: String,
    /// The affected participant. Main meters and price corrections have none.
    pub participant: Option<ParticipantId>,
    /// The participant's registered name.
    pub tenant: Option<String>,
    /// The ledger entry of a bill or correction. An ongoing condition has none.
    pub entry: Option<u64>,
    /// What happened.
    #[serde(flatten)]
    pub event: Event,
    /// The park's offset from UTC.
    #[serde(skip)]
    pub utc_offset_minutes: i16,
}

/// The kinds of alerts, most urgent first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// A bill is overdue, or a prepaid tenant's credit is used up.
    Arrears,
    /// A prepaid tenant's credit lasts fewer than `LOW_DAYS`.
    LowBalance,
    /// A meter has stopped reporting.
    MeterOffline,
    /// A bill was issued.
    Bill,
    /// A bill, reading, price or lease was corrected.
    Correction,
    /// The ledger has not been backed up for an hour.
    BackupOverdue,
}

/// What an alert reports. Amounts are nano-yuan in whole fen. Its JSON is tagged with its [`Kind`],
/// and has the fields that the guide lists for that kind.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Event {
    /// See [`Kind::Arrears`].
    Arrears {
        /// The debt, including charges that are not billed yet.
        owed: Money,
        /// Billed and unpaid after the due date.
        overdue: Money,
    },
    /// See [`Kind::LowBalance`].
    LowBalance {
        /// The account position plus the credit limit.
        available: Money,
        /// The whole days that it lasts.
        days_left: u64,
    },
    /// See [`Kind::MeterOffline`].
    MeterOffline(OfflineMeter),
    /// See [`Kind::Bill`].
    Bill {
        /// The billing month.
        month: LocalMonth,
        /// Its charges; negative for a credit.
        total: Money,
    },
    /// See [`Kind::Correction`].
    Correction(Correction),
    /// See [`Kind::BackupOverdue`].
    BackupOverdue,
    /// A meter's site has lost the grid.
    #[serde(rename = "meter_offline")]
    OffGrid(OfflineMeter),
    /// Actions that follow from a month's inputs are not signed.
    #[serde(rename = "correction")]
    Unsigned(AffectedMonth),
    /// Browsers have changed a month's bills.
    #[serde(rename = "correction")]
    Changed(AffectedMonth),
    /// Visitors see the park's totals, which is a change of terms.
    #[serde(rename = "correction")]
    Publication(Correction),
    /// The next step or the result of a switch-off test. Only Home shows it.
    #[serde(rename = "correction")]
    SwitchOff {
        /// The tested point.
        point: PointId,
        /// The message, in the reader's language.
        text: String,
    },
    /// A fault of the machines.
    #[serde(rename = "backup_overdue")]
    Fault {
        /// Its only details are the addresses of a clone.
        #[serde(skip)]
        fault: Fault,
    },
}

/// A month that the office must look at.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "corrected", rename = "terms")]
pub struct AffectedMonth {
    /// Its first interval.
    pub from: DeliveryInterval,
    /// The month.
    #[serde(rename = "reason")]
    pub month: LocalMonth,
}

/// A meter whose readings are overdue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct OfflineMeter {
    /// The meter.
    pub meter: MeterId,
    /// The asset number on its nameplate.
    pub serial: Option<String>,
    /// The first interval after its last reading.
    pub since: DeliveryInterval,
    /// Whether it is read monthly, and has missed a read.
    pub is_hand_read: bool,
    /// Whether its gateway withholds the readings until the office decides.
    pub is_held: bool,
}

/// What was corrected.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "corrected", rename_all = "snake_case")]
pub enum Correction {
    /// A closed month, by a debit or credit note.
    Bill {
        /// The billing month.
        month: LocalMonth,
        /// The additional charge; negative for a credit.
        amount: Money,
        /// The office's reason.
        reason: String,
    },
    /// A meter's readings or transformer ratio.
    Meter {
        /// The meter.
        meter: MeterId,
        /// The first affected interval.
        from: DeliveryInterval,
        /// The office's reason.
        reason: String,
    },
    /// Prices or lease terms, retroactively.
    Terms {
        /// The first affected interval.
        from: DeliveryInterval,
        /// The office's reason.
        reason: String,
    },
}

/// How long an account's funds will last.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Credit {
    /// The balance less unbilled charges.
    pub position: Money,
    /// The credit limit.
    pub limit: Money,
    /// The average net cost of a day.
    pub daily_cost: Money,
}

impl Credit {
    /// Averages a cost over its intervals. Less than a day gives no forecast.
    pub fn new(position: Money, limit: Money, cost: i128, intervals: u64) -> Credit {
        let day = DeliveryInterval::PER_DAY;
        let daily = (intervals >= day).then(|| cost * i128::from(day) / i128::from(intervals));
        Credit {
            position,
            limit,
            daily_cost: money(daily.unwrap_or(0)),
        }
    }

    /// The whole days until the credit is used up. `None` without a net cost.
    pub fn days_left(&self) -> Option<u64> {
        let cost = u64::try_from(self.daily_cost.0).ok()?;
        self.available().0.max(0).unsigned_abs().checked_div(cost)
    }

    fn available(&self) -> Money {
        money(i128::from(self.position.0) + i128::from(self.limit.0))
    }

    /// The alert that is due, with the start of its ID.
    fn event(&self, overdue: Money) -> Option<(&'static str, Event)> {
        let available = self.available();
        let owed = money(-i128::from(self.position.0.min(0)));
        if overdue.0 > 0 || available.0 < 0 {
            let name = if overdue.0 > 0 { "overdue" } else { "arrears" };
            return Some((name, Event::Arrears { owed, overdue }));
        }
        let days_left = self.days_left().filter(|days| *days < LOW_DAYS)?;
        Some((
            "low-balance",
            Event::LowBalance {
                available,
                days_left,
            },
        ))
    }
}

/// Builds the alerts of one participant, or of the park itself.
#[derive(Debug, Clone)]
pub struct Recipient {
    /// The participant's ID and name.
    pub participant: Option<(ParticipantId, String)>,
    /// The park's offset from UTC.
    pub utc_offset_minutes: i16,
}

impl Recipient {
    /// Arrears or a low balance. A postpaid tenant is in arrears only with an overdue bill, and the
    /// landlord's own account never is.
    pub fn balance(&self, customer: &Customer, credit: &Credit, today: Date) -> Option<Alert> {
        let overdue = money(Receivable::of(customer, today).overdue);
        let (name, event) = credit
            .event(overdue)
            .filter(|_| customer.is_prepaid || overdue.0 > 0)?;
        let latest = customer.entries.last().map_or(0, |entry| entry.leaf);
        let id = format!("{name}/{}@{latest}", customer.id.0);
        (!customer.is_landlord).then(|| self.alert(id, None, event))
    }

    /// Recent bills and notes.
    pub fn documents(&self, customer: &Customer, today: Date) -> Vec<Alert> {
        let recent = customer
            .entries
            .iter()
            .filter(|it| today.since(it.date) < RECENT_DAYS);
        let alerts = recent.filter_map(|entry| {
            let month = entry.month?;
            let amount = money(entry.amount);
            let (id, event) = match &entry.kind {
                EntryKind::Bill => (
                    format!("bill/{}", bill_number(month, customer.id)),
                    Event::Bill {
                        month,
                        total: amount,
                    },
                ),
                EntryKind::Note(issued) if !entry.is_side_effect() => {
                    let reason = issued.note.reason.clone();
                    let correction = Correction::Bill {
                        month,
                        amount,
                        reason,
                    };
                    (
                        format!("note/{}", issued.number),
                        Event::Correction(correction),
                    )
                }
                _ => return None,
            };
            Some(self.alert(id, Some(entry.leaf), event))
        });
        alerts.collect()
    }

    /// The alerts of one fact. A tariff that only some tenants have is reported to each of them.
    /// The caller leaves out the facts that correct nothing (`Books::first_entry`).
    pub fn corrections(
        &self,
        (entry, mut fact): (u64, Fact),
        details: &ChangeDetails,
        registry: &Registry,
    ) -> Vec<Alert> {
        match (&mut fact, &self.participant) {
            (Fact::MeteringCorrected(it), Some((id, _))) => {
                if let MeteringChange::Meter { meter, .. } = it.change {
                    let correction = Correction::Meter {
                        meter,
                        from: it.first,
                        reason: it.reason.clone(),
                    };
                    let id = format!("correction/{}-{}", it.event, id.0);
                    return vec![self.alert(id, Some(entry), Event::Correction(correction))];
                }
            }
            (Fact::Billing(BillingFact::Backdated(it)), Some((id, _))) => details.explain(it, *id),
            (Fact::Billing(BillingFact::Backdated(it)), None) if it.is_of_tariff() => {
                let has_point = |id| {
                    registry
                        .points
                        .iter()
                        .any(|row| row.point.participant == id)
                };
                let tenants = registry
                    .participants
                    .iter()
                    .filter(|tenant| has_point(tenant.id));
                let (own, others): (Vec<_>, Vec<_>) =
                    tenants.partition(|tenant| details.applies_to(it, tenant.id, registry));
                if !others.is_empty() {
                    let alert = |tenant: &Participant| {
                        let participant = Some((tenant.id, tenant.name.clone()));
                        Recipient {
                            participant,
                            ..*self
                        }
                        .correction(entry, fact.clone())
                    };
                    return own.into_iter().filter_map(alert).collect();
                }
            }
            _ => {}
        }
        Vec::from_iter(self.correction(entry, fact))
    }

    /// The correction of an open month that a fact records. Routine entries, such as a meter
    /// replacement, an asset number or a calendar, are not corrections.
    pub fn correction(&self, entry: u64, fact: Fact) -> Option<Alert> {
        let (event, correction) = match fact {
            Fact::MeteringCorrected(own) if own.states_opening() => return None,
            Fact::MeteringCorrected(it) => match it.change {
                MeteringChange::Meter { before, after, .. } if before == after => return None,
                MeteringChange::Readings { meter, .. } | MeteringChange::Meter { meter, .. } => (
                    it.event,
                    Correction::Meter {
                        meter,
                        from: it.first,
                        reason: it.reason,
                    },
                ),
                MeteringChange::Demand { .. } | MeteringChange::Restart { .. } => return None,
            },
            Fact::Billing(BillingFact::Backdated(it)) if !it.reason.is_empty() => (
                it.event,
                Correction::Terms {
                    from: it.first,
                    reason: it.reason,
                },
            ),
            _ => return None,
        };
        let id = match &self.participant {
            Some((participant, _)) => format!("correction/{event}-{}", participant.0),
            None => format!("correction/{event}"),
        };
        Some(self.alert(id, Some(entry), Event::Correction(correction)))
    }

    /// A non-reporting meter, once it has been silent for long enough.
    pub fn offline(&self, meter: OfflineMeter, now: DeliveryInterval) -> Option<Alert> {
        let id = format!("meter-offline/{}@{}", meter.meter.0, meter.since.0);
        let is_offline = meter.is_held || meter.since.plus(OFFLINE_INTERVALS) <= now;
        is_offline.then(|| self.alert(id, None, Event::MeterOffline(meter)))
    }

    /// A meter's site has lost the grid.
    pub fn off_grid(&self, meter: OfflineMeter) -> Alert {
        let id = format!("off-grid/{}@{}", meter.meter.0, meter.since.0);
        self.alert(id, None, Event::OffGrid(meter))
    }

    /// The next step or the result of the switch-off test that starts at `from`.
    pub fn switch_off(&self, point: PointId, from: DeliveryInterval, text: String) -> Alert {
        let id = format!("switch-off/{}@{}", point.0, from.0);
        self.alert(id, None, Event::SwitchOff { point, text })
    }

    /// The park has no recent backup. The alert recurs on each day on which that is so.
    pub fn backup_overdue(&self, today: Date) -> Alert {
        self.alert(
            format!("backup-overdue@{today}"),
            None,
            Event::BackupOverdue,
        )
    }

    /// Warns that actions derived from a month's inputs are unsigned, so the month would close with
    /// wrong bills.
    pub fn unsigned(&self, (month, from): (LocalMonth, DeliveryInterval), today: Date) -> Alert {
        let event = Event::Unsigned(AffectedMonth { from, month });
        self.alert(format!("unsigned/{month}@{today}"), None, event)
    }

    /// Asks the treasurer to look at what browsers changed in a month. It recurs if a browser then
    /// approves the month.
    pub fn changed(&self, month: &ComparedMonth) -> Alert {
        let (from, _) = wattle_words::moment::of_month(month.month, self.utc_offset_minutes)
            .unwrap_or_default();
        let approval = month.approval.as_ref().map_or(0, |it| it.entry);
        let month = month.month;
        let event = Event::Changed(AffectedMonth { from, month });
        self.alert(format!("browser-changes/{month}@{approval}"), None, event)
    }

    /// Tells a plant's owner that visitors now see the park's totals, which is a change of terms.
    pub fn publication(&self, entry: u64, from: DeliveryInterval) -> Alert {
        let owner = self.participant.as_ref().map_or(0, |(id, _)| id.0);
        let event = Event::Publication(Correction::Terms {
            from,
            reason: String::new(),
        });
        self.alert(format!("public-totals/{entry}-{owner}"), Some(entry), event)
    }

    /// Tells the office of a fault: daily, or monthly if it is a missing precaution.
    pub fn fault(&self, fault: &Fault, today: Date) -> Alert {
        if fault.code == FaultCode::BackupMissing {
            return self.backup_overdue(today);
        }
        let mut period = today.to_string();
        if fault.code.is_precaution() {
            period.truncate("2027-01".len());
        }
        let node = fault.node.map_or(0, |id| id.0);
        let is_clone = fault.code == FaultCode::NodeCloned;
        let addresses = fault.subject.clone().filter(|_| is_clone);
        let mut fault = Fault::new(fault.code, fault.node);
        if let Some(addresses) = addresses {
            period = format!("{period}/{addresses}");
            fault.subject = Some(addresses);
        }
        let id = format!("fault/{}/{node}@{period}", fault.code.name());
        self.alert(id, None, Event::Fault { fault })
    }

    fn alert(&self, id: String, entry: Option<u64>, event: Event) -> Alert {
        let (participant, tenant) = self.participant.clone().unzip();
        Alert {
            id,
            participant,
            tenant,
            entry,
            event,
            utc_offset_minutes: self.utc_offset_minutes,
        }
    }
}

impl Alert {
    /// Its kind.
    pub fn kind(&self) -> Kind {
        match self.event {
            Event::Arrears { .. } => Kind::Arrears,
            Event::LowBalance { .. } => Kind::LowBalance,
            Event::MeterOffline(_) | Event::OffGrid(_) => Kind::MeterOffline,
            Event::Bill { .. } => Kind::Bill,
            Event::Correction(_)
            | Event::Unsigned(_)
            | Event::Changed(_)
            | Event::Publication(_)
            | Event::SwitchOff { .. } => Kind::Correction,
            Event::BackupOverdue | Event::Fault { .. } => Kind::BackupOverdue,
        }
    }

    /// The start of the ID, which all occurrences of the same condition share.
    pub fn subject(&self) -> &str {
        self.id
            .split_once('@')
            .map_or(&self.id, |(subject, _)| subject)
    }

    /// Whether it reports an outage of the grid, rather than a fault of a meter.
    pub fn is_off_grid(&self) -> bool {
        matches!(self.event, Event::OffGrid(_))
    }

    /// Whether it concerns every tenant, and contains no tenant's data.
    pub fn is_for_everyone(&self) -> bool {
        self.participant.is_none()
            && matches!(self.event, Event::Correction(Correction::Terms { .. }))
    }

    /// The page with the details.
    pub fn path(&self) -> String {
        let Some(ParticipantId(id)) = self.participant else {
            return match &self.event {
                _ if self.is_for_everyone() => "/",
                Event::Unsigned(_) => "/office/draft",
                Event::Fault { .. }
                | Event::OffGrid(_)
                | Event::Changed(_)
                | Event::BackupOverdue => "/office",
                _ => "/office/meters/offline",
            }
            .to_owned();
        };

        match &self.event {
            Event::SwitchOff { point, .. } => {
                format!("/participants/{id}/efficiency?point={}", point.0)
            }
            Event::Publication(_) => "/".to_owned(),
            Event::Bill { month, .. } => format!("/participants/{id}/bills/{month}"),
            Event::OffGrid(_)
            | Event::MeterOffline(_)
            | Event::Correction(Correction::Meter { .. }) => {
                format!("/participants/{id}/energy")
            }
            _ => format!("/participants/{id}/bills"),
        }
    }
}

fn money(nano: i128) -> Money {
    Money(fen(nano).clamp(i64::MIN.into(), i64::MAX.into()) as i64)
}

#[cfg(test)]
mod tests {
    use wattle_formats::registration::NodeId;

    use super::*;

    fn yuan(amount: i64) -> Money {
        Money(amount * Money::YUAN.0)
    }

    #[test]
    fn alert_of_a_clone_names_both_addresses_and_the_remedy() {
        let office = Recipient {
            participant: None,
            utc_offset_minutes: 480,
        };
        let fault = Fault::new(FaultCode::NodeCloned, Some(NodeId(3))).about("a:9080,b:9080");
        let alert = office.fault(&fault, Date::of(DeliveryInterval(2_000_000).start(), 480));

        assert_eq!(alert.subject(), "fault/node_cloned/3");
        for part in ["a:9080 continues", "b:9080 stops", "node register"] {
            assert!(alert.text().contains(part), "{}", alert.text());
        }
    }

    #[test]
    fn balance_alerts_follow_the_days_left_the_credit_limit_and_due_dates() {
        let low = |left, days_left| {
            Some(Event::LowBalance {
                available: yuan(left),
                days_left,
            })
        };
        let owes = |owed, late| {
            Some(Event::Arrears {
                owed: yuan(owed),
                overdue: yuan(late),
            })
        };
        // The cost is that of three days.
        for (position, limit, cost, overdue, expected) in [
            (700, 0, 300, 0, None),
            (699, 0, 300, 0, low(699, 6)),
            (0, 0, 300, 0, low(0, 0)),
            (0, 0, 0, 0, None),
            (1, 0, -300, 0, None),
            (-1, 0, 0, 0, owes(1, 0)),
            (-300, 1_000, 300, 0, None),
            (-750, 1_000, 300, 0, low(250, 2)),
            (-300, 1_000, 300, 200, owes(300, 200)),
        ] {
            let credit = Credit::new(yuan(position), yuan(limit), yuan(cost).0.into(), 3 * 96);
            assert_eq!(
                credit.event(yuan(overdue)).map(|(_, it)| it),
                expected,
                "{credit:?}"
            );
        }
    }

    #[test]
    fn debt_below_one_fen_with_less_than_a_day_of_usage_raises_no_alert() {
        let credit = Credit::new(Money(-4_000_000), Money::ZERO, yuan(50).0.into(), 95);
        assert_eq!(credit.event(Money::ZERO), None);
    }
}
