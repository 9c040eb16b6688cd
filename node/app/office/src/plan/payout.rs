//! Money that leaves the park.

use tr::tr;
use wattle_client::api::{ChargeKind, ClosedMonth, Invoice, Position};
use wattle_formats::books::narrow;
use wattle_formats::browser::UnconfirmedDeposit;
use wattle_formats::event::Action;
use wattle_formats::registration::{Meter, MeterKind, ParticipantId};
use wattle_market::units::Money;
use wattle_reports::account::Customer;
use wattle_reports::payment;
use wattle_reports::receivables::Receivables;
use wattle_words::shown;

use super::payment::PaymentRequest;
use super::{Plan, Refusal};
use crate::{Park, directory};

/// Plans a payout to a participant.
pub fn pay(request: &PaymentRequest, park: Park<'_>) -> Result<Plan, Refusal> {
    let mut plan = request.preview(park)?;
    let reference = payment::reference(&request.reference, request.date);
    plan.actions
        .push(action(request.participant, request.amount, reference));
    Ok(plan)
}

/// A payout with its complete reference.
pub fn action(participant: ParticipantId, amount: Money, reference: String) -> Action {
    Action::Withdraw {
        participant,
        amount,
        reference,
    }
}

/// Pays the billing surplus to its owner.
pub fn surplus(amount: Money, reference: &str) -> Action {
    Action::MoveResidue {
        amount,
        reference: reference.to_owned(),
    }
}

/// Collects a billing deficit from its owner.
pub fn deficit(amount: Money, reference: &str) -> Action {
    surplus(Money(amount.0.saturating_neg()), reference)
}

/// The arrears that other tenants bore after a default under the old rules.
pub fn covered_by_others<'a>(invoices: impl IntoIterator<Item = &'a Invoice>) -> i128 {
    let covers = invoices.into_iter().flat_map(|invoice| &invoice.covers);
    covers
        .filter(|it| it.kind == ChargeKind::Covered)
        .map(|it| i128::from(it.amount.0))
        .sum()
}

/// The sum of some unconfirmed deposits.
pub fn total<'a>(deposits: impl IntoIterator<Item = &'a UnconfirmedDeposit>) -> Money {
    Money(
        deposits
            .into_iter()
            .fold(0, |sum, it| sum.saturating_add(it.amount.0)),
    )
}

/// The part of a payee's balance that unconfirmed deposits keep from being paid out.
pub fn withheld(deposits: &[UnconfirmedDeposit], payee: ParticipantId) -> Money {
    total(
        deposits
            .iter()
            .filter(|it| it.traded || it.participant == payee),
    )
}

/// What a seller's issued bills owe it, which the ledger pays whatever the open months hold. `None`
/// for an account without a generation or export meter, and before edition 8.
pub fn proceeds(customer: &Customer, park: Park<'_>) -> Option<Money> {
    park.registry.leases()?.registers_from?;
    let sells = |meter: &Meter| {
        let point = directory::point_at(meter.id, park.now, park);
        matches!(meter.kind, MeterKind::Generation | MeterKind::Export)
            && point.is_some_and(|it| it.point.participant == customer.id)
    };
    let is_seller = park.registry.meters.iter().any(sells);
    is_seller.then(|| Money(narrow(customer.proceeds())))
}

/// Refuses a payout to a seller that exceeds its proceeds, and that unbilled charges would turn
/// into a debt. The ledger itself would accept all that the seller has paid in advance.
pub fn check_seller(
    amount: Money,
    proceeds: Money,
    position: Position,
    withheld: Money,
) -> Result<(), Refusal> {
    let it = position.withholding(withheld);
    if amount <= proceeds.max(it.position) || amount <= position.balance && amount > it.balance {
        return Ok(());
    }
    Err(Refusal::new(
        tr!(
            "only {0} is payable now, because its issued bills owe this seller {1}",
            shown::amount(proceeds.max(it.refundable())),
            shown::amount(proceeds)
        ),
        tr!("refund at most that amount, or add --allow-unbilled"),
    ))
}

/// Refuses a refund that unbilled charges would turn into a debt. The ledger itself rejects an
/// amount above the balance.
pub fn check_unbilled(amount: Money, position: Position, withheld: Money) -> Result<(), Refusal> {
    let it = position.withholding(withheld);
    if it.position < amount && amount <= it.balance {
        return Err(Refusal::new(
            tr!(
                "only {0} is refundable, because charges of {1} are not yet posted",
                shown::amount(it.refundable()),
                shown::amount(it.unbilled)
            ),
            tr!("refund at most that amount, or add --allow-unbilled"),
        ));
    }
    Ok(())
}

/// A warning if the cash left after a payout would not cover what is owed to other tenants.
pub fn prepayment_warning(
    (payee, amount): (ParticipantId, Money),
    customers: &[Customer],
    closed: &[ClosedMonth],
    park: Park<'_>,
) -> Option<String> {
    let payments = customers.iter().flat_map(|customer| customer.payments());
    let received: i128 = payments.map(|payment| i128::from(payment.amount.0)).sum();
    let utility = closed.iter().map(|month| {
        month
            .bill
            .as_ref()
            .map_or(month.collected, |bill| bill.amount)
    });
    let spent: i128 = utility.chain([amount]).map(|paid| i128::from(paid.0)).sum();
    let others = Receivables::of(customers, park.today())
        .accounts
        .into_iter();
    let prepaid: i128 = others
        .filter(|it| it.participant != payee)
        .map(|it| it.prepaid)
        .sum();
    let used = (prepaid - (received - spent))
        .min(prepaid)
        .min(amount.0.into());
    (used > 0).then(|| {
        tr!(
            "warning: paying this out uses {} of other tenants' prepayments; see \
             wattle billing receivables",
            shown::money(used)
        )
    })
}
