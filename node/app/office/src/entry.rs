//! Values that the office types in. Each form lists its inputs, and asks a planner about them.

mod checked;
pub mod demand;
pub mod payment;
pub mod read;
pub mod round;
pub mod tariff;
pub mod task;
pub mod utility_bill;

pub use checked::CheckedForm;

use crate::plan::Doubt;
use crate::plan::correction::Correction;
use crate::plan::note::NoteRequest;
use crate::plan::payment::PaymentRequest;
use crate::plan::utility_bill::UtilityBillRequest;
use tr::tr;
use wattle_formats::event::Action;
use wattle_formats::metering::BANDS;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, WattHours};
use wattle_words::amount::{kw, kwh};
use wattle_words::language::translated;
use wattle_words::{amount, shown};

/// A form with its current values.
#[derive(Debug, Default)]
pub struct Form {
    /// What is entered.
    pub title: String,
    /// The meter or month that it concerns.
    pub subject: String,
    /// Labeled values that help to fill it in.
    pub facts: Vec<(String, String)>,
    /// Its inputs. There are none if nothing can be entered.
    pub inputs: Vec<Input>,
    /// An explanation.
    pub note: Option<String>,
    /// The result of the checks, once it is submitted.
    pub review: Option<Result<Review, String>>,
    /// The missing facts, if they are why the checks failed.
    pub missing: Vec<Doubt>,
}

/// One input.
#[derive(Debug, Clone)]
pub struct Input {
    /// The field name.
    pub name: String,
    /// The label, with the unit.
    pub label: String,
    /// What it accepts.
    pub kind: InputKind,
    /// The current text.
    pub value: String,
    /// Help below the input.
    pub hint: String,
    /// Whether it must be filled in.
    pub is_required: bool,
}

/// The kinds of inputs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum InputKind {
    /// A value that the user does not edit.
    Hidden,
    /// Free text.
    Text,
    /// A number that is never negative.
    Number,
    /// A number that can be negative, which a phone's numeric keypad cannot type.
    Signed,
    /// A day.
    Date,
    /// A day and a time.
    Time,
    /// A checkbox.
    Check,
    /// One of several values, each with its label.
    Choice(Vec<(String, String)>),
}

/// Work that needs the office's own keys, and that is calculated again where they are.
#[derive(Debug, Clone)]
pub enum TerminalWork {
    /// A corrected input, with its reason.
    Correction(Box<Correction>, String),
    /// A payout.
    Payout(PaymentRequest),
    /// A note for a closed month.
    Note(LocalMonth, NoteRequest),
    /// A utility bill that changes a closed month.
    UtilityBill(Box<UtilityBillRequest>),
}

/// What would be signed.
#[derive(Debug, Default)]
pub struct Review {
    /// The values as they were understood, with labels.
    pub facts: Vec<(String, String)>,
    /// The probable mistakes and the notes.
    pub doubts: Vec<Doubt>,
    /// Remarks.
    pub notes: Vec<String>,
    /// The actions, in order.
    pub actions: Vec<Action>,
    /// What a terminal does instead of signing actions.
    pub terminal_work: Option<TerminalWork>,
    /// Whether the last action only puts the form on the waiting list.
    pub is_waiting: bool,
}

impl Form {
    fn optional<T>(
        &self,
        name: &str,
        parse: impl Fn(&str) -> Result<T, String>,
    ) -> Result<Option<T>, String> {
        let input = self
            .inputs
            .iter()
            .find(|it| it.name == name && !it.value.is_empty());
        input
            .map(|it| parse(&it.value).map_err(|error| format!("{}: {error}", it.label)))
            .transpose()
    }

    /// Whether a checkbox is ticked. `None` if the form does not have it.
    fn is_ticked(&self, name: &str) -> Option<bool> {
        let input = self.inputs.iter().find(|it| it.name == name)?;
        Some(!input.value.is_empty())
    }

    /// The time-of-use registers in the fields whose names start with `prefix`.
    fn bands(&self, prefix: &str) -> Result<[Option<WattHours>; BANDS], String> {
        let mut registers = [None; BANDS];
        for (band, register) in registers.iter_mut().enumerate() {
            *register = self.optional(&format!("{prefix}{band}"), kwh)?;
        }
        Ok(registers)
    }

    fn required<T>(
        &self,
        name: &str,
        parse: impl Fn(&str) -> Result<T, String>,
    ) -> Result<T, String> {
        let label = self
            .inputs
            .iter()
            .find(|it| it.name == name)
            .map_or(name, |it| &it.label);
        self.optional(name, parse)?
            .ok_or_else(|| tr!("Fill in “{}”.", label))
    }
}

impl Input {
    fn new(name: &str, kind: InputKind, label: String) -> Input {
        Input {
            name: name.to_owned(),
            label,
            kind,
            value: String::new(),
            hint: String::new(),
            is_required: true,
        }
    }

    fn hidden(name: &str, value: impl ToString) -> Input {
        Input::new(name, InputKind::Hidden, String::new()).value(Some(value))
    }

    /// A heading between inputs. It is hidden input without a name.
    fn heading(label: String) -> Input {
        Input::new("", InputKind::Hidden, label)
    }

    /// An optional checkbox.
    fn check(name: &str, label: String, is_ticked: bool) -> Input {
        let input = Input::new(name, InputKind::Check, label).optional();
        input.value(is_ticked.then_some("on"))
    }

    fn reason() -> Input {
        Input::new("reason", InputKind::Text, tr!("Reason for the correction"))
            .hint(Some(tr!("It is recorded permanently in the ledger.")))
    }

    fn value(self, value: Option<impl ToString>) -> Input {
        Input {
            value: value.map(|it| it.to_string()).unwrap_or_default(),
            ..self
        }
    }

    fn hint(self, hint: Option<String>) -> Input {
        Input {
            hint: hint.unwrap_or_default(),
            ..self
        }
    }

    fn optional(self) -> Input {
        Input {
            is_required: false,
            ..self
        }
    }
}

/// Explains a rejection to someone who typed or uploaded the value.
pub(crate) fn rejected(rejection: Rejection) -> String {
    match rejection {
        Rejection::RegisterJumps => tr!(
            "This is more energy than the meter's rating allows. Check the decimal point, and \
             use the displayed value without the ratio."
        ),
        Rejection::AfterFinal | Rejection::MonthLocked => frozen(),
        Rejection::IdTaken => already_entered(),
        other => translated(other.sentence()),
    }
}

/// What a taken ID means on a page, which chooses IDs itself.
pub fn already_entered() -> String {
    tr!("This may have been entered already. Reload the page and check before you repeat it.")
}

pub(crate) fn frozen() -> String {
    tr!(
        "This month is locked. Withdraw its approval first or, if it has closed, ask the \
         treasurer for a correction."
    )
}

fn text(text: &str) -> Result<String, String> {
    Ok(text.to_owned())
}

fn yuan(text: &str) -> Result<Money, String> {
    Some(amount::money(text)?)
        .filter(|it| it.0 % Money::FEN.0 == 0)
        .ok_or_else(|| tr!("enter at most two decimals"))
}

/// A value as it would be typed.
fn input_text(value: i64, decimals: u32) -> String {
    shown::fixed(value, decimals)
        .trim_end_matches('0')
        .trim_end_matches('.')
        .to_owned()
}
