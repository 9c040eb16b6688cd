//! Value dates and reversals, which the ledger keeps in a payment's reference text.

use serde::Serialize;
use tr::tr;
use wattle_client::api::Funds;
use wattle_formats::billing::OPENING_BALANCE;
use wattle_formats::browser::REVERSAL;
use wattle_market::units::Money;
use wattle_words::date::Date;

const DATE_MARK: &str = " @";
/// Precedes the number that distinguishes separate transfers with one reference and date.
const REPEAT_MARK: &str = " #again";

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
