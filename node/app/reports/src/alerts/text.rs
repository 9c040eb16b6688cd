//! The wording of alerts.

use crate::checks::fault::describe;
use tr::tr;
use wattle_client::api::{Fault, FaultCode};
use wattle_market::units::Money;
use wattle_words::moment;
use wattle_words::shown::{self, amount};
use wattle_words::text::one_line;

use super::{AffectedMonth, Alert, Correction, Event, OfflineMeter};

impl Alert {
    /// A heading in the current language.
    pub fn title(&self) -> String {
        match &self.event {
            Event::Unsigned(_) => tr!("Signature needed"),
            Event::Changed(_) => tr!("Changes to check"),
            Event::Publication(_) => tr!("Public park totals"),
            Event::OffGrid(_) => tr!("Off the grid"),
            Event::SwitchOff { .. } => tr!("Switch-off test"),
            Event::Fault { .. } => tr!("System fault"),
            Event::Arrears {
                overdue: Money::ZERO,
                ..
            } => tr!("Account in arrears"),
            Event::Arrears { .. } => tr!("Payment overdue"),
            Event::LowBalance { .. } => tr!("Low balance"),
            Event::MeterOffline(meter) if meter.is_hand_read => tr!("Meter reading overdue"),
            Event::MeterOffline(meter) if meter.is_held => tr!("Meter held"),
            Event::MeterOffline(_) => tr!("Meter offline"),
            Event::BackupOverdue => tr!("Backup overdue"),
            Event::Bill { .. } => tr!("New bill"),
            Event::Correction(_) => tr!("Billing correction"),
        }
    }

    /// The details on one line, in the current language.
    pub fn text(&self) -> String {
        one_line(&self.details())
    }

    fn details(&self) -> String {
        match &self.event {
            Event::Unsigned(AffectedMonth { month, .. }) => tr!(
                "Prices, hours or readings of {} wait for the registrar's signature. Run wattle \
                 sign before the month closes, or its bills will be wrong.",
                month
            ),
            Event::Changed(AffectedMonth { month, .. }) => tr!(
                "Bills or checks of {} are unusual after changes in a browser. The treasurer \
                 should run wattle sign to see them.",
                month
            ),
            Event::Publication(_) => tr!(
                "Visitors now see the park's rounded totals, which include your plant's \
                 generation. Your consumption stays private."
            ),
            Event::SwitchOff { text, .. } => text.clone(),
            Event::Fault { fault } => fault_text(fault),
            Event::Arrears {
                owed,
                overdue: Money::ZERO,
            } => {
                tr!(
                    "{} is owed, including unbilled charges. Please top up.",
                    amount(*owed)
                )
            }
            Event::Arrears { overdue, .. } => {
                tr!("{} is past its due date. Please pay now.", amount(*overdue))
            }
            Event::LowBalance {
                available,
                days_left: 0 | 1,
            } => {
                tr!(
                    "{} is left, enough for less than two days. Please top up.",
                    amount(*available)
                )
            }
            Event::LowBalance {
                available,
                days_left,
            } => {
                tr!(
                    "{0} is left, enough for about {1} days. Please top up.",
                    amount(*available),
                    days_left
                )
            }
            Event::MeterOffline(meter) | Event::OffGrid(meter) => self.offline(meter),
            Event::BackupOverdue => tr!(
                "The ledger has not been backed up for over an hour. Ask the operator to run \
                 wattle doctor."
            ),
            Event::Bill { month, total } if total.0 < 0 => {
                tr!(
                    "The bill for {0} is a credit of {1}.",
                    month,
                    unsigned(*total)
                )
            }
            Event::Bill { month, total } => tr!("The bill for {0} is {1}.", month, amount(*total)),
            Event::Correction(correction) => self.correction(correction),
        }
    }

    fn offline(&self, meter: &OfflineMeter) -> String {
        let name = meter
            .serial
            .clone()
            .unwrap_or_else(|| meter.meter.to_string());
        let since = moment::plain_text(meter.since, self.utc_offset_minutes);
        match self.participant {
            _ if self.is_off_grid() => tr!(
                "The site of meter {0} has been off the grid since about {1}. Its inverter \
                 controls the battery until the grid is back.",
                name,
                since
            ),
            _ if meter.is_held => tr!(
                "The counter of meter {0} has restarted, jumped or changed direction. Its energy is \
                 estimated from {1}, until the office records a reset or enters a reading.",
                name,
                since
            ),
            Some(_) if meter.serial.is_none() && self.tenant.is_some() => tr!(
                "A meter of {0} has had no readings since {1}, so its energy is estimated.",
                crate::labels::shown_name(self.tenant.as_deref().unwrap_or_default()),
                since
            ),
            Some(_) => tr!(
                "Meter {0} has had no readings since {1}, so its energy is estimated.",
                name,
                since
            ),
            None => tr!("Main meter {0} has had no readings since {1}.", name, since),
        }
    }

    fn correction(&self, correction: &Correction) -> String {
        let time = |from| moment::plain_text(from, self.utc_offset_minutes);
        match correction {
            Correction::Bill {
                month,
                amount,
                reason,
            } if amount.0 < 0 => {
                tr!(
                    "{0} was credited for {1}. Reason: {2}",
                    unsigned(*amount),
                    month,
                    reason
                )
            }
            Correction::Bill {
                month,
                amount,
                reason,
            } => {
                tr!(
                    "An additional {0} was charged for {1}. Reason: {2}",
                    unsigned(*amount),
                    month,
                    reason
                )
            }
            Correction::Meter {
                meter,
                from,
                reason,
            } => {
                tr!(
                    "The data of meter {0} was corrected from {1}. Reason: {2}",
                    meter,
                    time(*from),
                    reason
                )
            }
            Correction::Terms { from, reason } => {
                tr!(
                    "Prices or lease terms were corrected from {0}. Reason: {1}",
                    time(*from),
                    reason
                )
            }
        }
    }
}

fn fault_text(fault: &Fault) -> String {
    let problem = describe(fault);
    let text = tr!(
        "Ask the operator to run wattle doctor, because {}.",
        problem.what
    );
    match fault.code {
        FaultCode::NodeCloned => tr!("{0} Remedy: {1}.", text, problem.mend),
        _ => text,
    }
}

fn unsigned(amount: Money) -> String {
    shown::money(i128::from(amount.0).abs())
}

/// The text of a test message.
pub fn test_message(webhook: &str, node: u64) -> String {
    tr!(
        "This is a test of webhook {0} from node {1}. No action is needed.",
        webhook,
        node
    )
}
