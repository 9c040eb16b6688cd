//! What an office browser may sign under edition 8. Its note limit is 20 CNY, or 30 CNY a day, and
//! its prices range from 0.30 to 1.00.

use crate::it::billed::{DAY, JULY, START, fen};
use crate::it::browser_keys::{CLERK, terms};
use crate::it::park::{Park, REGISTRAR, TREASURER, key, point};
use crate::it::trading::verifies;
use wattle_formats::bill::{LineKind, Note, NoteLine};
use wattle_formats::billing::Party;
use wattle_formats::browser::{DepositId, Permission};
use wattle_formats::edition::NOTE_LIMITS;
use wattle_formats::event::Action;
use wattle_formats::hash::Hash;
use wattle_formats::lease::Lease;
use wattle_formats::record::{Contact, Record, SharingRule};
use wattle_formats::registration::{ParticipantId, Role, TariffId};
use wattle_formats::rejection::Rejection::*;
use wattle_market::point::PointId;
use wattle_market::resale::BillingTerms;
use wattle_market::tariff::Tariff;
use wattle_market::units::{Money, Price, WattHours};
use wattle_state::journal::AccountId;

const ALICE: ParticipantId = ParticipantId(1);

fn note(amount: i64) -> Action {
    Action::IssueNote(Note {
        participant: ALICE,
        month: JULY,
        lines: vec![NoteLine {
            kind: LineKind::Other,
            energy: WattHours::ZERO,
            amount: fen(amount),
            vat_bp: 1_300,
        }],
        reason: "agreed".into(),
        evidence: Hash::ZERO,
    })
}

fn countersign(entries: &[u64]) -> Action {
    Action::CountersignNotes(entries.to_vec())
}

fn payout(amount: Money) -> Action {
    Action::Withdraw {
        participant: ALICE,
        amount,
        reference: "refund".into(),
    }
}

fn new_price(price: i64) -> Action {
    let action = Action::SetTariff {
        tariff: TariffId(50),
        from: START,
        prices: Tariff::uniform(Price(price)),
    };
    action.backdate("signed late")
}

fn lease(change: impl FnOnce(&mut Lease)) -> Action {
    let mut lease = Lease::of(&point(1));
    change(&mut lease);
    let action = Action::SetLease {
        point: PointId(1),
        from: START,
        lease: Some(lease),
    };
    action.backdate("signed late")
}

fn upgraded() -> Park {
    let mut park = Park::leased();
    park.accept(REGISTRAR, Action::SetEdition(NOTE_LIMITS));
    park.elapse(8);
    park.with_browsers()
}

fn after_close() -> Park {
    let mut park = upgraded();
    park.close_july();
    park
}

fn balance(park: &Park) -> Money {
    let accounts = &park.ledger.state().accounts;
    accounts.get(AccountId::Participant(ALICE)).balance
}

#[test]
fn debit_and_credit_notes_both_count_toward_browser_event_and_daily_limits() {
    let mut park = after_close();
    let before = balance(&park);
    for amount in [2_001, -2_001] {
        park.rejects(CLERK, note(amount), BrowserEventLimit);
    }
    let entries = [2_000, -1_001, -1_000, 1].map(|it| park.accept(CLERK, note(it)));
    let [debit, too_much, credit, last] = entries;
    park.rejects(CLERK, countersign(&[debit, last]), BrowserEventLimit);
    park.accept(CLERK, countersign(&[debit]));
    park.rejects(CLERK, countersign(&[too_much]), BrowserDayLimit);
    park.accept(CLERK, countersign(&[credit]));
    park.rejects(CLERK, countersign(&[last]), BrowserDayLimit);
    assert_eq!(balance(&park).0, before.0 - fen(1_000).0);

    // Deposits have a daily total of their own, and the next day starts at zero.
    let deposit = Action::Deposit {
        participant: ALICE,
        amount: fen(2_000),
        reference: "bank".into(),
    };
    park.accept(CLERK, deposit);
    park.elapse(6 * DAY);
    park.accept(CLERK, countersign(&[too_much, last]));
    let large = park.accept(TREASURER, note(2_001));
    park.rejects(CLERK, countersign(&[large]), BrowserEventLimit);
    verifies(&mut park);
}

#[test]
fn browser_signed_credit_note_is_not_paid_out_until_the_treasurer_confirms_it() {
    for [issuer, countersigner] in [[CLERK, CLERK], [CLERK, REGISTRAR], [TREASURER, CLERK]] {
        let mut park = after_close();
        let entry = park.accept(issuer, note(-1_500));
        park.accept(countersigner, countersign(&[entry]));
        let own = Money(balance(&park).0 / Money::FEN.0 * Money::FEN.0 - fen(1_500).0);
        park.rejects(
            TREASURER,
            payout(Money(own.0 + fen(1).0)),
            DepositUnconfirmed,
        );
        park.accept(TREASURER, payout(own));
        let reversal = Action::ReversePayment {
            participant: ALICE,
            amount: fen(1_500),
            reference: format!("reversal of entry {entry}"),
        };
        park.rejects(CLERK, reversal, UnknownDeposit);
        let confirm = Action::ConfirmDeposits(vec![DepositId {
            entry,
            participant: ALICE,
            amount: fen(1_500),
        }]);
        park.rejects(CLERK, confirm.clone(), NotAllowed);
        park.accept(TREASURER, confirm);
        park.accept(TREASURER, payout(fen(1_500)));
        verifies(&mut park);
    }
}

#[test]
fn debit_notes_and_cancelled_credit_notes_withhold_no_funds() {
    let mut park = after_close();
    let [debit, event] = [500, -500].map(|it| park.accept(CLERK, note(it)));
    park.accept(CLERK, countersign(&[debit]));
    park.accept(CLERK, Action::CancelNote { event });
    assert_eq!(park.ledger.state().browsers.withheld(ALICE), Money::ZERO);
}

#[test]
fn browser_key_sets_prices_and_leases_only_within_its_limits_and_in_open_months() {
    let mut park = upgraded();
    for price in [299_999, 1_000_001] {
        park.rejects(CLERK, new_price(price), BrowserPriceLimit);
    }
    for price in [300_000, 1_000_000] {
        park.accept(CLERK, new_price(price));
    }
    park.rejects(
        CLERK,
        lease(|it| it.fee = Some(fen(2_001))),
        BrowserEventLimit,
    );
    park.rejects(
        CLERK,
        lease(|it| it.demand_price = Some(100_000_001)),
        BrowserPriceLimit,
    );
    park.rejects(
        CLERK,
        lease(|it| it.loss_bp = Some(2_001)),
        BrowserPriceLimit,
    );
    let highest = lease(|it| {
        (it.fee, it.demand_price, it.loss_bp) = (Some(fen(2_000)), Some(100_000_000), Some(2_000));
    });
    park.accept(CLERK, highest);
    park.accept(REGISTRAR, lease(|it| it.fee = Some(fen(9_000))));
    park.accept(
        CLERK,
        lease(|it| (it.fee, it.tariff) = (Some(fen(9_000)), TariffId(50))),
    );
    park.close_july();
    park.rejects(CLERK, lease(|_| {}), AfterFinal);
    verifies(&mut park);
}

#[test]
fn browser_key_can_change_no_billing_term_except_the_loss_uplift() {
    let mut park = upgraded();
    let set = |loss_bp, fee_vat_bp| {
        let terms = BillingTerms {
            loss_bp,
            fee_vat_bp,
            average: None,
        };
        Action::SetBillingTerms { from: START, terms }.backdate("shared energy")
    };
    park.rejects(CLERK, set(2_001, None), BrowserPriceLimit);
    park.rejects(CLERK, set(100, Some(600)), NotAllowed);
    park.accept(CLERK, set(2_000, None));
    park.accept(CLERK, SharingRule::new(JULY, Vec::new(), true).action());
    verifies(&mut park);
}

#[test]
fn browser_key_cannot_sign_payouts_or_change_accounts_keys_or_main_meter_data() {
    let mut park = after_close();
    let party = Party {
        legal_name: "Alice Ltd".into(),
        ..Party::default()
    };
    let contact = Contact::of_change(&Party::default(), &party).unwrap();
    park.accept(CLERK, contact.action(ALICE));
    for action in [
        payout(fen(1)),
        Action::SetCreditLimit {
            participant: ALICE,
            limit: fen(1),
        },
        Record::of_seller(&party),
        Action::RecordParty {
            participant: ALICE,
            party: Box::new(party),
        },
        Action::AddKey {
            key: key(70).public(),
            role: Role::Tenant(ALICE),
        },
        Record::of_main_meter(JULY, (WattHours(1), WattHours::ZERO)),
    ] {
        park.rejects(CLERK, action, NotAllowed);
    }
    verifies(&mut park);
}

#[test]
fn browser_key_gains_a_new_editions_permissions_only_when_granted_again() {
    let mut park = Park::leased().with_browsers();
    park.rejects(CLERK, new_price(500_000), NotAllowed);
    park.accept(REGISTRAR, Action::SetEdition(NOTE_LIMITS));
    park.elapse(8);
    park.rejects(CLERK, new_price(500_000), NotAllowed);

    let mut without_limit = terms(&park, Permission::REGISTRAR);
    without_limit.limits.event_amount = Money::ZERO;
    park.accept(REGISTRAR, park.grant(CLERK, None, without_limit));
    park.rejects(CLERK, new_price(500_000), NotAllowed);
    let renewal = park.grant(CLERK, None, terms(&park, Permission::REGISTRAR));
    park.accept(REGISTRAR, renewal);
    park.accept(CLERK, new_price(500_000));

    park.close_july();
    park.rejects(CLERK, note(100), NotAllowed);
    let renewal = park.grant(CLERK, None, terms(&park, Permission::TREASURER));
    park.accept(TREASURER, renewal);
    park.accept(CLERK, note(100));
    verifies(&mut park);
}
