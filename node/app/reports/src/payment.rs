//! Value dates and reversals, which the ledger keeps in a payment's reference text.

use std::fmt;
use std::str::FromStr;

use serde::{Serialize, Serializer};
use tr::tr;
use wattle_client::api::Funds;
use wattle_formats::billing::OPENING_BALANCE;
use wattle_formats::browser::REVERSAL;
use wattle_market::interval::{LocalMonth, Timestamp};
use wattle_market::units::Money;

const DATE_MARK: &str = " @";
/// Precedes the number that distinguishes separate transfers with one reference and date.
const REPEAT_MARK: &str = " #again";

/// A calendar day in park time.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Date(pub jiff::civil::Date);

impl Date {
    /// The day of a moment.
    pub fn of(time: Timestamp, utc_offset_minutes: i16) -> Date {
        let text = wattle_words::moment::time_text(time, utc_offset_minutes);
        text.get(..10)
            .and_then(|day| day.parse().ok())
            .unwrap_or_default()
    }

    /// The first day of a month.
    pub fn first_of(month: LocalMonth) -> Date {
        format!("{month}-01").parse().unwrap_or_default()
    }

    /// The month that contains the day.
    pub fn month(self) -> LocalMonth {
        LocalMonth(u32::from(self.0.year().unsigned_abs()) * 12 + self.0.month() as u32 - 1)
    }

    /// A later day.
    #[must_use]
    pub fn plus(self, days: u16) -> Date {
        Date(
            self.0
                .saturating_add(jiff::Span::new().days(i64::from(days))),
        )
    }

    /// The number of days after another day.
    pub fn since(self, other: Date) -> i64 {
        self.0.duration_since(other.0).as_secs() / 86_400
    }
}

impl FromStr for Date {
    type Err = String;

    fn from_str(text: &str) -> Result<Date, String> {
        wattle_words::moment::date(text).map(Date)
    }
}

impl fmt::Display for Date {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

impl Serialize for Date {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// A deposit, a payout, or the reversal of either.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Payment {
    /// The ledger entry index.
    pub leaf: u64,
    /// The value date, or else the day on which it was recorded.
    pub date: Date,
    /// Whether a value date was given.
    pub is_dated: bool,
    /// Positive for money received.
    pub amount: Money,
    /// The bank's reference, without the value date.
    pub reference: String,
    /// The entry of the payment that this one cancels.
    pub reverses: Option<u64>,
    /// Whether a later entry cancels it.
    pub reversed: bool,
}

/// The reference text to sign for a payment.
pub fn reference(bank_reference: &str, value_date: Option<Date>) -> String {
    match value_date {
        Some(date) => format!("{bank_reference}{DATE_MARK}{date}"),
        None => bank_reference.to_owned(),
    }
}

/// A bank's reference that the ledger accepts although `earlier` deposits have used it.
pub fn repeated(bank_reference: &str, earlier: usize) -> String {
    match earlier {
        0 => bank_reference.to_owned(),
        _ => format!("{bank_reference}{REPEAT_MARK}{earlier}"),
    }
}

/// Splits a signed reference text into the bank's reference and the value date.
pub fn split(text: &str) -> (&str, Option<Date>) {
    let (bare, date) = match text
        .rsplit_once(DATE_MARK)
        .map(|(bare, date)| (bare, date.parse()))
    {
        Some((bare, Ok(date))) => (bare, Some(date)),
        _ => (text, None),
    };
    let repeat = bare.rsplit_once(REPEAT_MARK);
    let repeat = repeat.filter(|(_, number)| number.parse::<usize>().is_ok());
    (repeat.map_or(bare, |(bare, _)| bare), date)
}

/// The reference text of the entry that cancels a payment.
pub fn reversal(leaf: u64, date: Date) -> String {
    reference(&format!("{REVERSAL}{leaf}"), Some(date))
}

impl Payment {
    /// Reads one participant's payments, and pairs them with their reversals.
    pub fn all(funds: &[Funds], utc_offset_minutes: i16) -> Vec<Payment> {
        let mut all: Vec<Payment> = Vec::new();
        for one in funds {
            let (reference, date) = split(one.reference.as_deref().unwrap_or_default());
            let named = reference
                .strip_prefix(REVERSAL)
                .and_then(|leaf| leaf.parse().ok());
            let original = all.iter_mut().find(|payment| {
                Some(payment.leaf) == named
                    && payment.is_effective()
                    && payment.amount.checked_neg() == Some(one.amount)
            });
            let reverses = original.map(|original| {
                original.reversed = true;
                original.leaf
            });
            all.push(Payment {
                leaf: one.leaf,
                date: date.unwrap_or_else(|| Date::of(one.time_ms, utc_offset_minutes)),
                is_dated: date.is_some(),
                amount: one.amount,
                reference: reference.to_owned(),
                reverses,
                reversed: false,
            });
        }
        all
    }

    /// Whether it is neither reversed nor a reversal.
    pub fn is_effective(&self) -> bool {
        !self.reversed && self.reverses.is_none()
    }

    /// Whether it enters or changes an opening balance, and is no bank transfer.
    pub fn is_opening(&self) -> bool {
        self.reference == OPENING_BALANCE
    }

    /// Its description on a bill or voucher.
    pub fn label(&self) -> String {
        match (self.reverses, self.amount.0) {
            (Some(leaf), _) => tr!(
                "Reversal of the payment of {0} (entry {1})",
                self.date,
                leaf
            ),
            _ if self.is_opening() => tr!("Opening balance on {}", self.date),
            (None, ..0) => tr!("Paid out {0}, {1}", self.date, self.reference),
            (None, _) => tr!("Payment received {0}, {1}", self.date, self.reference),
        }
    }
}
