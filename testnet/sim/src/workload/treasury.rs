//! Payments, utility bills and defaults.

use super::context::{Context, Generator, reference};
use wattle_defaults::park::UTC_OFFSET_MINUTES;
use wattle_formats::billing::UtilityBill;
use wattle_formats::event::Action;
use wattle_market::grid_bill::GridLines;
use wattle_market::interval::LocalMonth;
use wattle_market::units::Money;
use wattle_state::journal::AccountId;

/// Actions on a closed month have high weights because few runs reach one, and only briefly.
pub(super) const TREASURER: &[Generator] = &[
    (2, deposit),
    (2, withdraw),
    (1, reverse_payment),
    (1, credit_limit),
    (2, grid_lines),
    (30, record_bill),
    (10, reverse_bill),
    (25, move_residue),
    (20, declare_default),
    (15, clear_default),
];

pub(super) fn deposit(cx: &mut Context) -> Option<Action> {
    Some(Action::Deposit {
        participant: cx.participant,
        amount: cx.money(5_000),
        reference: reference(),
    })
}

fn withdraw(cx: &mut Context) -> Option<Action> {
    Some(Action::Withdraw {
        participant: cx.participant,
        amount: cx.money(1_000),
        reference: reference(),
    })
}

fn reverse_payment(cx: &mut Context) -> Option<Action> {
    Some(Action::ReversePayment {
        participant: cx.participant,
        amount: cx.money(1_000),
        reference: reference(),
    })
}

fn credit_limit(cx: &mut Context) -> Option<Action> {
    Some(Action::SetCreditLimit {
        participant: cx.participant,
        limit: cx.money(1_000),
    })
}

fn grid_lines(cx: &mut Context) -> Option<Action> {
    let month = LocalMonth::of(cx.state.months.from()?, UTC_OFFSET_MINUTES);
    let lines = GridLines {
        power_factor: Money(cx.money(100).0 - cx.money(100).0),
        overrun: cx.money(100),
        exports: cx.money(100),
    };
    Some(Action::SetGridLines {
        month,
        lines,
        source: reference(),
    })
}

/// The bill is 60% to 110% of what the park collected, so the residue can have either sign.
fn record_bill(cx: &mut Context) -> Option<Action> {
    let (&month, closed) = cx.choose(cx.state.months.all_closed())?;
    let bill = UtilityBill {
        imported: cx.energy(1_000_000, 9_000_000),
        exported: cx.energy(0, 1_000_000),
        amount: Money(closed.collected.0 / 100 * cx.stream.between(60, 110) as i64),
        reference: reference(),
    };
    closed
        .bill
        .is_none()
        .then_some(Action::RecordUtilityBill { month, bill })
}

fn reverse_bill(cx: &mut Context) -> Option<Action> {
    let (&month, closed) = cx.choose(cx.state.months.all_closed())?;
    closed.bill.is_some().then(|| Action::ReverseUtilityBill {
        month,
        reason: reference(),
    })
}

/// Pays out or recovers half of the residue. An owner who cannot cover a deficit deposits first.
fn move_residue(cx: &mut Context) -> Option<Action> {
    let accounts = &cx.state.accounts;
    let amount = Money(accounts.get(AccountId::Residue).balance.0 / 2);
    let participant = cx.state.months.terms_at(cx.now)?.residue_owner;
    let owner = accounts.get(AccountId::Participant(participant));
    let shortfall = Money(owner.reserved.0 - owner.balance.0 - amount.0);
    let reference = reference();
    match amount.0 {
        0 => None,
        ..0 if shortfall.0 > 0 => Some(Action::Deposit {
            participant,
            amount: shortfall,
            reference,
        }),
        _ => Some(Action::MoveResidue { amount, reference }),
    }
}

fn declare_default(cx: &mut Context) -> Option<Action> {
    let months = &cx.state.months;
    let accounts = &cx.state.accounts;
    let (&month, _) = cx.choose(months.all_closed())?;
    let debtors = months.invoices_of(month).filter(|(id, invoice)| {
        let balance = accounts.get(AccountId::Participant(*id)).balance;
        balance.0 < 0 && invoice.gross.0 > 0 && months.cover(month, *id).is_none()
    });
    let (participant, _) = cx.choose(debtors)?;
    Some(Action::DeclareDefault { participant, month })
}

fn clear_default(cx: &mut Context) -> Option<Action> {
    let (&participant, _) = cx.choose(cx.state.months.defaulters())?;
    Some(Action::ClearDefault { participant })
}
