//! Deposits that are entered in a browser. Alice (1) and Bob (2) start with 1,000 CNY each.

use crate::it::billed::fen;
use crate::it::browser_keys::{CLERK, PHONE};
use crate::it::park::{BOB, FIRST, Park, TREASURER, order};
use crate::it::trading::{place, verifies};
use wattle_formats::browser::DepositId;
use wattle_formats::event::Action;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection::*;
use wattle_market::order::Side;

fn deposit(amount: i64) -> Action {
    Action::Deposit {
        participant: ParticipantId(1),
        amount: fen(amount),
        reference: "bank".into(),
    }
}

fn payout(participant: u32, amount: i64) -> Action {
    Action::Withdraw {
        participant: ParticipantId(participant),
        amount: fen(amount),
        reference: "refund".into(),
    }
}

fn reverse(entry: u64, amount: i64) -> Action {
    Action::ReversePayment {
        participant: ParticipantId(1),
        amount: fen(amount),
        reference: format!("reversal of entry {entry} @2026-06-30"),
    }
}

fn confirm(entry: u64, amount: i64) -> Action {
    Action::ConfirmDeposits(vec![DepositId {
        entry,
        participant: ParticipantId(1),
        amount: fen(amount),
    }])
}

#[test]
fn browser_entered_deposit_is_not_paid_out_until_the_treasurer_confirms_it() {
    let mut park = Park::with_default_tenants().with_browsers();
    park.rejects(CLERK, deposit(2_001), BrowserEventLimit);
    let entry = park.accept(CLERK, deposit(2_000)) + 1;
    park.rejects(CLERK, deposit(1_001), BrowserDayLimit);
    park.rejects(TREASURER, payout(1, 102_001), InsufficientFunds);
    park.rejects(TREASURER, payout(1, 100_001), DepositUnconfirmed);
    park.accept(TREASURER, payout(1, 100_000));
    park.accept(TREASURER, payout(2, 100_000));
    park.rejects(CLERK, confirm(entry, 2_000), NotAllowed);
    park.rejects(TREASURER, confirm(entry, 200), UnknownDeposit);
    park.accept(TREASURER, confirm(entry, 2_000));
    park.rejects(CLERK, reverse(entry, 2_000), UnknownDeposit);
    park.accept(TREASURER, payout(1, 2_000));
    verifies(&mut park);
}

#[test]
fn a_reversal_removes_exactly_the_named_deposit() {
    for signer in [CLERK, TREASURER] {
        let mut park = Park::with_default_tenants().with_browsers();
        let cheque = Action::Deposit {
            participant: ParticipantId(1),
            amount: fen(500),
            reference: "cheque".into(),
        };
        let bounced = park.accept(TREASURER, cheque) + 1;
        let entry = park.accept(CLERK, deposit(500)) + 1;
        park.rejects(CLERK, reverse(bounced, 500), UnknownDeposit);
        park.accept(TREASURER, reverse(bounced, 500));
        park.rejects(TREASURER, payout(1, 100_001), DepositUnconfirmed);
        park.rejects(CLERK, reverse(entry, 1), UnknownDeposit);
        park.accept(signer, reverse(entry, 500));
        park.rejects(CLERK, reverse(entry, 500), UnknownDeposit);
        park.accept(TREASURER, payout(1, 100_000));
        park.rejects(TREASURER, payout(1, 1), InsufficientFunds);
    }
}

#[test]
fn unconfirmed_deposit_cannot_be_paid_out_through_a_trade_with_an_accomplice() {
    let mut park = Park::with_default_tenants().with_browsers();
    park.accept(TREASURER, payout(1, 100_000));
    let entry = park.accept(CLERK, deposit(2_000)) + 1;
    let unused = park.accept(CLERK, deposit(500)) + 1;
    // Alice buys 10 kWh from Bob at 1.00.
    park.accept(PHONE, place(order(1, Side::Buy, 10_000, 1_000_000)));
    park.accept(BOB, place(order(2, Side::Sell, 10_000, 1_000_000)));
    park.read_all(FIRST, [10_000, 0, 0, 10_000]);
    park.advance_to(FIRST.settlement_due());
    park.rejects(CLERK, reverse(entry, 2_000), DepositTraded);
    park.accept(CLERK, reverse(unused, 500));
    park.rejects(TREASURER, payout(2, 99_001), DepositUnconfirmed);
    park.accept(TREASURER, payout(2, 99_000));
    park.accept(TREASURER, confirm(entry, 2_000));
    park.accept(TREASURER, payout(2, 2_000));
    verifies(&mut park);
}
