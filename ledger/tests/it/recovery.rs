//! The recovery key, restores and editions.

use crate::it::park::{
    ALICE, FIRST, METERS, Park, REGISTRAR, REGULATOR, TREASURER, key, node_record,
};
use crate::it::runs::{self, LAST_HOUR};
use wattle_formats::edition::EDITIONS;
use wattle_formats::event::{Action, Reading, rotation_message};
use wattle_formats::hash::Hash;
use wattle_formats::recovery::{Operation, Request, Restore};
use wattle_formats::registration::{NodeId, ParticipantId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::Timestamp;
use wattle_market::units::{Money, WattHours};
use wattle_state::ledger::{Applied, BatchRefusal, Ledger, SignatureCheck, begins_batch};

const RECOVERY_KEY: u8 = 70;
const ACCOMPLICE: u8 = 71;
const NEW: u8 = 72;
const OFFICES: [u8; 2] = [REGISTRAR, TREASURER];

fn request(park: &Park, operation: Operation, signers: &[u8]) -> Request {
    let previous = park.ledger.state().registry.recovery().previous();
    let mut request = Request::new(park.ledger.genesis().park(), previous, operation);
    signers.iter().for_each(|seed| request.approve(&key(*seed)));
    request
}

fn batch(park: &mut Park, leader: u64, events: Vec<Vec<u8>>) -> Applied {
    let batch = crate::it::park::node(leader).batch(park.ledger.genesis().park(), park.now, events);
    park.apply(&batch.encode())
}

/// Submits through the current voter, with the ledger's next sequence.
fn submit(park: &mut Park, seed: u8, action: Action) -> u16 {
    let sequence = park.ledger.next_sequence(&key(seed).public()).unwrap();
    let event = park.event_with_sequence(seed, sequence, action);
    let leader = park.ledger.members().membership().voters[0];
    let outcome = batch(park, leader.0, vec![event]).outcomes.remove(0);
    outcome
        .result
        .map_or_else(Rejection::code, |recorded| recorded.outcome[0])
}

pub(crate) fn propose(park: &mut Park, operation: Operation, signers: &[u8]) -> u16 {
    let request = request(park, operation, signers);
    submit(park, signers[0], Action::Recovery(Box::new(request)))
}

pub(crate) fn set_key(seed: u8) -> Operation {
    Operation::SetKey {
        key: Some(key(seed).public()),
    }
}

fn add(seed: u8, role: Role) -> Action {
    Action::AddKey {
        key: key(seed).public(),
        role,
    }
}

fn revoke(seed: u8) -> Action {
    Action::RevokeKey {
        key: key(seed).public(),
    }
}

pub(crate) fn rotate(park: &mut Park, old: u8, seed: u8) -> u16 {
    let new = key(seed).public();
    let proof = key(seed).sign(&rotation_message(
        &park.ledger.genesis().park(),
        &key(old).public(),
        &new,
    ));
    submit(park, old, Action::RotateKey { new, proof })
}

pub(crate) fn restore(park: &mut Park, signers: &[u8], change: fn(&mut Restore)) -> u16 {
    let size = park.ledger.size();
    let root = park.ledger.root();
    let mut restore = Restore {
        size,
        root,
        sealed: 0,
        sequence: 5_000,
        voters: vec![node_record(2)],
    };
    change(&mut restore);
    let plan = request(park, Operation::Restore(restore), signers);
    match park.ledger.recover(&plan) {
        Ok(applied) => {
            park.leaves.extend(applied.leaves);
            0
        }
        Err(rejection) => rejection.code(),
    }
}

#[test]
fn stolen_registrar_key_cannot_change_the_recovery_key_or_authorize_a_restore() {
    let park = &mut Park::with_default_tenants();
    assert_eq!(
        propose(park, set_key(RECOVERY_KEY), &[REGISTRAR, RECOVERY_KEY]),
        600
    );
    assert_eq!(
        propose(
            park,
            set_key(RECOVERY_KEY),
            &[TREASURER, REGULATOR, RECOVERY_KEY]
        ),
        600
    );
    assert_eq!(propose(park, set_key(RECOVERY_KEY), &OFFICES), 600);
    assert_eq!(
        propose(
            park,
            set_key(RECOVERY_KEY),
            &[REGISTRAR, TREASURER, RECOVERY_KEY]
        ),
        0
    );

    for action in [
        add(73, Role::Treasurer),
        add(74, Role::Regulator),
        add(75, Role::Registrar),
        revoke(TREASURER),
        revoke(REGULATOR),
    ] {
        assert_eq!(submit(park, REGISTRAR, action), 0);
    }
    assert_eq!(rotate(park, 73, ACCOMPLICE), 0);
    let thief = [REGISTRAR, ACCOMPLICE, 74, NEW];
    let replace = |role| Operation::ReplaceOffice {
        role,
        key: key(NEW).public(),
    };
    assert_eq!(propose(park, set_key(NEW), &thief), 605);
    assert_eq!(propose(park, Operation::SetKey { key: None }, &thief), 605);
    assert_eq!(propose(park, replace(Role::Treasurer), &thief), 606);
    assert_eq!(restore(park, &thief, |_| {}), 605);
    assert_eq!(submit(park, REGISTRAR, revoke(RECOVERY_KEY)), 603);
    assert_eq!(rotate(park, RECOVERY_KEY, NEW), 603);
    let mut forged = request(park, replace(Role::Treasurer), &[NEW]);
    forged
        .approvals
        .push((key(RECOVERY_KEY).public(), forged.approvals[0].1));
    assert_eq!(
        submit(park, REGISTRAR, Action::Recovery(Box::new(forged))),
        600
    );

    assert_eq!(
        propose(park, replace(Role::Regulator), &[RECOVERY_KEY, NEW]),
        602
    );
    assert_eq!(
        propose(park, replace(Role::Registrar), &[RECOVERY_KEY, NEW]),
        0
    );
    for (seed, code) in [(REGISTRAR, 5), (75, 5), (NEW, 0)] {
        assert_eq!(submit(park, seed, revoke(ACCOMPLICE)), code);
    }
}

#[test]
fn recovery_needs_the_regulator_if_the_registrar_appointed_the_treasurer_key() {
    let park = &mut Park::with_default_tenants();
    assert_eq!((rotate(park, TREASURER, 73), rotate(park, 73, 74)), (0, 0));
    assert_eq!(
        propose(
            park,
            set_key(RECOVERY_KEY),
            &[REGISTRAR, TREASURER, RECOVERY_KEY]
        ),
        600
    );
    assert_eq!(
        propose(park, set_key(RECOVERY_KEY), &[REGISTRAR, 74, RECOVERY_KEY]),
        0
    );
    let once = Action::Recovery(Box::new(request(
        park,
        Operation::SetKey { key: None },
        &[REGISTRAR, 74],
    )));
    assert_eq!(submit(park, REGISTRAR, once.clone()), 0);
    assert_eq!(submit(park, REGISTRAR, add(75, Role::Treasurer)), 0);
    assert_eq!(
        propose(park, set_key(NEW), &[REGISTRAR, 75, RECOVERY_KEY, NEW]),
        605
    );
    assert_eq!(
        propose(park, set_key(NEW), &[REGISTRAR, 75, REGULATOR, NEW]),
        0
    );
    assert_eq!(submit(park, REGISTRAR, once), 601);
}

#[test]
fn an_invalid_restore_changes_nothing() {
    let park = &mut Park::with_default_tenants();
    let before = park.ledger.snapshot().to_bytes();
    assert_eq!(restore(park, &OFFICES, |it| it.size -= 1), 601);
    assert_eq!(restore(park, &OFFICES, |it| it.root = Hash::ZERO), 601);
    assert_eq!(restore(park, &OFFICES, |it| it.voters.clear()), 602);
    assert_eq!(restore(park, &OFFICES, |it| it.sequence = 1), 602);
    assert_eq!(restore(park, &OFFICES, |it| it.sequence = u64::MAX), 602);
    assert_eq!(
        restore(park, &OFFICES, |it| it.voters[0].id = NodeId(1)),
        171
    );
    assert_eq!(
        restore(park, &OFFICES, |it| it.voters[0].log = node_record(1).log),
        112
    );
    assert_eq!(park.ledger.snapshot().to_bytes(), before);
    let plan = park.ledger.plan_restore(vec![node_record(2)], 0, park.now);
    assert_eq!(propose(park, plan.operation, &OFFICES), 602);
}

#[test]
fn a_restore_retires_the_old_voters_and_sequence_numbers() {
    let park = &mut Park::with_default_tenants();
    let action = Action::CancelAll {
        point: None,
        interval: None,
    };
    let discarded = park.event(ALICE, action.clone());
    assert_eq!(restore(park, &OFFICES, |_| {}), 0);
    assert_eq!(
        batch(park, 1, Vec::new()).refused,
        Some(BatchRefusal::NotAVoter(NodeId(1)))
    );
    assert_eq!(park.ledger.judge(&discarded), Err(Rejection::WrongSequence));
    assert_eq!(
        submit(park, REGISTRAR, add(NEW, Role::Tenant(ParticipantId(1)))),
        0
    );
    for seed in [ALICE, NEW] {
        assert_eq!(park.ledger.next_sequence(&key(seed).public()), Some(5_001));
        assert_eq!(submit(park, seed, action.clone()), 0);
    }
    let mut replayed = Ledger::found(park.ledger.genesis());
    for leaves in park.leaves[1..].chunk_by(|_, next| !begins_batch(next)) {
        replayed.apply_leaves(leaves).unwrap();
    }
    assert_eq!(replayed.root(), park.ledger.root());
}

#[test]
fn payouts_and_final_settlement_wait_until_recovery_is_finished() {
    let park = &mut runs::park();
    assert_eq!(restore(park, &OFFICES, |_| {}), 0);
    park.ledger =
        Ledger::restore(&park.ledger.snapshot().to_bytes(), SignatureCheck::Verify).unwrap();
    let payout = Action::Withdraw {
        participant: ParticipantId(1),
        amount: Money::FEN,
        reference: "paid".to_owned(),
    };
    park.now = Timestamp(0);
    let reentry = park.event_with_sequence(TREASURER, 5_001, payout.clone());
    park.now = runs::due().plus_millis(1);
    assert_eq!(
        batch(park, 2, vec![reentry])
            .outcomes
            .remove(0)
            .result
            .unwrap()
            .outcome,
        [0]
    );
    assert_eq!(submit(park, TREASURER, payout.clone()), 604);
    let next_final = |park: &mut Park| {
        while park.ledger.next_due() <= park.now {
            batch(park, 2, Vec::new());
        }
        park.ledger.state().runs.course().unwrap().next
    };
    assert_eq!(next_final(park), LAST_HOUR);
    let late = |interval| {
        Action::SubmitReadings(vec![Reading {
            interval,
            register: WattHours(900),
        }])
    };
    assert_eq!(submit(park, METERS[0], late(LAST_HOUR)), 0);

    assert_eq!(propose(park, Operation::Finish, &OFFICES), 0);
    assert_eq!(next_final(park), LAST_HOUR.plus(4));
    assert_eq!(submit(park, METERS[0], late(LAST_HOUR.next())), 306);
    // The hold is over, but settlement has used up the balance.
    assert_eq!(submit(park, TREASURER, payout), 401);
    assert_eq!(propose(park, Operation::Finish, &OFFICES), 602);
}

#[test]
fn ledger_edition_can_only_increase() {
    let park = &mut Park::founded_with(FIRST, &[]);
    assert_eq!(park.ledger.edition(EDITIONS), 0);
    for (edition, code) in [(4, 607), (5, 0), (5, 607), (0, 607)] {
        assert_eq!(submit(park, REGISTRAR, Action::SetEdition(edition)), code);
    }
    assert_eq!(park.ledger.edition(EDITIONS), 5);
}
