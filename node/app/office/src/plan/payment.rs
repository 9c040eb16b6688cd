//! A payment from a tenant, and the correction or reversal of any payment.

use tr::tr;
use wattle_formats::billing::OPENING_BALANCE;
use wattle_formats::event::Action;
use wattle_formats::limits::TREASURY_AMOUNT_MAX;
use wattle_formats::registration::ParticipantId;
use wattle_market::units::Money;
use wattle_reports::account::Customer;
use wattle_reports::payment::{self};
use wattle_words::date::Date;

use wattle_words::shown;

use super::{Doubt, DoubtCode, Plan, Refusal};
use crate::Park;

/// How long after its value date a payment may have been entered by hand.
pub(crate) const TYPING_DELAY_DAYS: i64 = 14;

/// A transfer between a participant and the park.
#[derive(Debug, Clone)]
pub struct PaymentRequest {
    /// Whose account it is.
    pub participant: ParticipantId,
    /// The amount, which is positive.
    pub amount: Money,
    /// The transaction or receipt number.
    pub reference: String,
    /// The value date; by default today.
    pub date: Option<Date>,
    /// Descriptions of the transfers in the same direction that have this number.
    pub earlier_uses: Vec<String>,
    /// Whether the user has stated that it is a separate transfer.
    pub is_separate: bool,
}

impl PaymentRequest {
    /// A transfer of today with a new number.
    pub fn new(participant: ParticipantId, amount: Money, reference: &str) -> Self {
        let reference = reference.to_owned();
        PaymentRequest {
            participant,
            amount,
            reference,
            date: None,
            earlier_uses: Vec::new(),
            is_separate: false,
        }
    }

    pub(crate) fn deposit(&self) -> Action {
        let earlier = if self.is_separate {
            self.earlier_uses.len()
        } else {
            0
        };
        let (number, dated) = payment::split(&self.reference);
        let reference = match earlier {
            0 => payment::reference(&self.reference, self.date),
            _ => payment::reference(&payment::repeated(number, earlier), self.date.or(dated)),
        };
        Action::Deposit {
            participant: self.participant,
            amount: self.amount,
            reference,
        }
    }

    /// The preview that deposits and payouts share. Only the request knows the uses of its number.
    pub(super) fn preview(&self, park: Park<'_>) -> Result<Plan, Refusal> {
        check_date(self.date, park)?;
        let date = self.date.unwrap_or(park.today());
        let mut plan = Plan::default();
        plan.show(
            tr!("Tenant"),
            park.name(self.participant).unwrap_or_default(),
        );
        plan.show(tr!("Amount"), shown::amount(self.amount));
        plan.show(tr!("Date"), date);
        plan.show(tr!("Transaction or receipt number"), &self.reference);
        if !self.earlier_uses.is_empty() && !self.is_separate {
            plan.doubts.push(Doubt::missing(
                DoubtCode::RepeatedReference,
                self.repetition(),
            ));
        }
        if self.is_separate {
            plan.answered.push(DoubtCode::SimilarPayment);
        }
        Ok(plan)
    }

    fn repetition(&self) -> String {
        tr!(
            "reference {reference} has already been used: {found}",
            reference = format!("{:?}", self.reference),
            found = self.earlier_uses.join("; ")
        )
    }
}

/// Describes the deposits with a number, for [`PaymentRequest::earlier_uses`].
pub(crate) fn deposits_numbered(reference: &str, customers: &[Customer]) -> Vec<String> {
    let all = customers
        .iter()
        .flat_map(|customer| customer.payments().map(move |it| (customer, it)));
    let same =
        all.filter(|(_, it)| it.is_effective() && it.amount.0 > 0 && it.reference == reference);
    same.map(|(customer, it)| {
        format!(
            "{}, {}, {}",
            shown::amount(it.amount),
            customer.name,
            it.date
        )
    })
    .collect()
}

/// Plans a deposit.
pub fn receive(request: &PaymentRequest, park: Park<'_>) -> Result<Plan, Refusal> {
    let mut plan = request.preview(park)?;
    plan.actions.push(request.deposit());
    Ok(plan)
}

fn check_date(date: Option<Date>, park: Park<'_>) -> Result<(), Refusal> {
    match date.filter(|date| *date > park.today()) {
        Some(date) => Err(Refusal::new(
            tr!("the value date {} is in the future", date),
            tr!("correct --date"),
        )),
        None => Ok(()),
    }
}

/// The transaction number in a deposit or a payout, and whether it is a deposit.
pub fn number_of(action: &Action) -> Option<(&str, bool)> {
    match action {
        Action::Deposit { reference, .. } => Some((payment::split(reference).0, true)),
        Action::Withdraw { reference, .. } => Some((payment::split(reference).0, false)),
        _ => None,
    }
}

/// Reverses the deposit in a ledger entry.
pub fn reversal(participant: ParticipantId, amount: Money, entry: u64, date: Date) -> Action {
    Action::ReversePayment {
        participant,
        amount,
        reference: payment::reversal(entry, date),
    }
}

/// The values that replace those of a payment.
#[derive(Debug, Clone, Copy, Default)]
pub struct Replacement {
    /// The right account.
    pub participant: Option<ParticipantId>,
    /// The right amount, which is positive.
    pub amount: Option<Money>,
    /// The right value date.
    pub date: Option<Date>,
}

/// Reverses the deposit or payout in a ledger entry, and records any replacement. The preview has
/// one row for each action.
pub fn correction(
    entry: u64,
    replacement: Option<Replacement>,
    customers: &[Customer],
    park: Park<'_>,
) -> Result<Plan, Refusal> {
    let all = || {
        customers
            .iter()
            .flat_map(|customer| customer.payments().map(|it| (customer.id, it)))
    };
    let unusable = |what| {
        Refusal::new(
            what,
            tr!("find the payment with: wattle billing payment list"),
        )
    };

    // `treasurer deposit` prints the entry of its event, which directly precedes the payment's.
    let found = all().filter(|(_, it)| [it.leaf, it.leaf.saturating_sub(1)].contains(&entry));
    let (owner, old) = found
        .min_by_key(|(_, it)| it.leaf)
        .filter(|(_, it)| it.reverses.is_none())
        .ok_or_else(|| unusable(tr!("entry {} is not a payment", entry)))?;
    if old.is_opening() {
        return Err(Refusal::new(
            tr!("entry {} is an opening balance", entry),
            tr!("correct it in the tenant list, and repeat wattle registrar import"),
        ));
    }

    // Repeating an interrupted correction records only the missing replacement.
    let is_replaced = all().any(|(_, it)| it.is_effective() && it.reference == old.reference);
    if old.reversed && (is_replaced || replacement.is_none()) {
        return Err(unusable(tr!("entry {} is already reversed", entry)));
    }

    let mut plan = Plan::default();
    let mut add = |participant, signed: i64, reference: String| {
        let whose =
            wattle_reports::checks::participant::ParticipantLabel::of(park.registry, participant);
        plan.show(
            whose.to_string(),
            format!("{}, {reference}", shown::money(signed.into())),
        );
        plan.actions
            .push(signed_payment(participant, signed, reference));
    };
    if !old.reversed {
        add(owner, -old.amount.0, payment::reversal(old.leaf, old.date));
    }

    if let Some(new) = replacement {
        check_date(new.date, park)?;
        let size = new.amount.map_or(old.amount.0.abs(), |amount| amount.0);
        if !(1..=TREASURY_AMOUNT_MAX).contains(&size) {
            return Err(Refusal::new(
                tr!("the amount is out of range"),
                tr!("give a positive amount, or use wattle billing payment reverse"),
            ));
        }

        // A separate transfer may have the same number, and then the same amount and date too.
        let same = all().filter(|(_, it)| it.reference == old.reference && it.amount.0 > 0);
        let (count, is_shared) = same.fold((0, false), |(count, is_shared), (_, it)| {
            (
                count + 1,
                is_shared || (it.is_effective() && it.leaf != old.leaf),
            )
        });
        let number = payment::repeated(&old.reference, if is_shared { count } else { 0 });
        let reference = payment::reference(&number, new.date.or(Some(old.date)));
        add(
            new.participant.unwrap_or(owner),
            size * old.amount.0.signum(),
            reference,
        );
    }
    Ok(plan)
}

/// The treasurer's action that brings an account's opening balance to `balance`, unless it is there
/// already. A debt is negative.
pub(crate) fn opening_balance(
    (participant, balance): (ParticipantId, Money),
    account: Option<&Customer>,
    park: Park<'_>,
) -> Option<Action> {
    let payments = account.into_iter().flat_map(Customer::payments);
    let entered: Vec<i64> = payments
        .filter(|it| it.is_opening())
        .map(|it| it.amount.0)
        .collect();
    let change = entered
        .iter()
        .fold(balance.0, |rest, it| rest.saturating_sub(*it));
    let date = Date::of(park.genesis.body().first_interval.start(), park.offset());
    let number = payment::repeated(OPENING_BALANCE, entered.len());
    let reference = payment::reference(&number, Some(date.min(park.today())));
    (change != 0).then(|| signed_payment(participant, change, reference))
}

/// A deposit, or for a negative amount its opposite.
fn signed_payment(participant: ParticipantId, signed: i64, reference: String) -> Action {
    let amount = Money(signed.saturating_abs());
    match signed {
        ..0 => Action::ReversePayment {
            participant,
            amount,
            reference,
        },
        _ => Action::Deposit {
            participant,
            amount,
            reference,
        },
    }
}
