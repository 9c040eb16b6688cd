//! Which histories a policy can follow. The rollbacks are built as a custom program would build
//! them: with the registrar's key, the office's node and a new machine, but with no Raft majority.

use crate::it::cut::Files;
use crate::it::park::{Park, REGISTRAR, TREASURER, node, node_record};
use crate::it::recovery::restore;
use wattle_formats::event::Action;
use wattle_formats::log::{Note, Policy};
use wattle_formats::nodes::NodeStanding;
use wattle_formats::registration::{NodeId, ParticipantId};
use wattle_market::units::Money;
use wattle_verify::claim::{Report, Status};
use wattle_verify::resume::Resumed;
use wattle_verify::voters::{Obstacle, PinnedEntries, SealDoubt};
use wattle_verify::{Options, verify, verify_with};

/// The honest park's life. Nodes 1 to 3 vote after `GROWN` steps, and its policy is pinned after
/// `PINNED`.
const LIFE: [fn(&mut Park); 7] = [
    |park| pay(park, "P1"),
    |park| add_voter(park, 2),
    |park| add_voter(park, 3),
    |park| pay(park, "P2"),
    |park| pay(park, "P3"),
    |park| pay(park, "P4"),
    |park| pay(park, "P5"),
];
pub(crate) const GROWN: usize = 3;
pub(crate) const PINNED: usize = 5;

pub(crate) fn after(steps: usize) -> Park {
    let mut park = Park::with_default_tenants();
    for step in &LIFE[..steps] {
        step(&mut park);
        seal(&mut park);
    }
    park
}

pub(crate) fn seal(park: &mut Park) {
    if park
        .seals
        .last()
        .is_none_or(|last| last.size < park.ledger.size())
    {
        let later = park.now.plus_millis(60_000);
        park.advance_to(later);
    }
}

pub(crate) fn pay(park: &mut Park, reference: &str) {
    let deposit = Action::Deposit {
        participant: ParticipantId(1),
        amount: Money(1_000_000_000),
        reference: reference.to_owned(),
    };
    assert_eq!(park.submit(TREASURER, deposit), [0]);
}

fn set(park: &mut Park, node: u64, standing: NodeStanding) {
    let node = NodeId(node);
    let action = Action::SetNodeStanding { node, standing };
    assert_eq!(park.submit(REGISTRAR, action), [0]);
    while let Some(change) = park.ledger.members().steps().first() {
        assert_eq!(park.step(1, *change).refused, None);
    }
}

fn add_voter(park: &mut Park, node: u64) {
    let register = Action::RegisterNode(node_record(node));
    assert_eq!(park.submit(REGISTRAR, register), [0]);
    set(park, node, NodeStanding::Voter);
}

/// Gives all votes to node 9, after enough payments that the ledger is longer than the honest one.
fn take_over(park: &mut Park) {
    (0..20).for_each(|number| pay(park, &format!("Q{number}")));
    let voters = park.ledger.members().membership().voters;
    add_voter(park, 9);
    for node in voters.iter().rev() {
        set(park, node.0, NodeStanding::Removed);
    }
    park.node = node(9);
    seal(park);
}

pub(crate) fn export(park: &Park, signers: &[u64]) -> Files {
    let genesis = park.ledger.genesis();
    let head = (park.ledger.size(), park.ledger.root());
    let mut files = node(signers[0]).export(genesis, &park.leaves, 1);
    let mut note = Note::parse(&files["checkpoint"]).unwrap();
    for signer in &signers[1..] {
        for line in node(*signer).checkpoint(genesis, head, 1).signatures() {
            note.add(line.clone()).unwrap();
        }
    }

    files.insert("checkpoint".to_owned(), note.to_string().into_bytes());
    Files(files)
}

fn report(park: &Park, signers: &[u64], policy: &Policy) -> Report {
    verify(&export(park, signers), policy, &mut |_| {})
}

/// The policy of three voters, as its file is read again.
pub(crate) fn pinned_policy() -> Policy {
    let park = after(PINNED);
    let report = report(&park, &[1, 2, 3], &park.ledger.genesis().policy());
    let next = report.succession().unwrap().policy(None).unwrap();
    assert_eq!(next.pin(), Some((park.ledger.size(), park.ledger.root())));
    Policy::parse(&next.to_string()).unwrap()
}

#[test]
fn pinned_policy_refuses_every_rollback_to_before_its_pin() {
    let policy = pinned_policy();
    let (pinned, _) = policy.pin().unwrap();
    for steps in 0..=LIFE.len() {
        let mut park = after(steps);
        take_over(&mut park);
        let report = report(&park, &[9], &policy);

        assert!(!report.is_ok(), "verification never follows by itself");
        let expected = (steps < PINNED).then_some(Obstacle::RolledBack(pinned));
        assert_eq!(report.succession().err(), expected, "after {steps} steps");
        let has_failed = report.claims.iter().any(|row| row.status == Status::Failed);
        assert_eq!(has_failed, steps < PINNED, "after {steps} steps");
    }
}

#[test]
fn rollback_fails_even_if_the_policys_own_quorum_signs_it() {
    let mut park = after(GROWN);
    (0..20).for_each(|number| pay(&mut park, &format!("Q{number}")));
    seal(&mut park);
    let forked = report(&park, &[1, 2, 3], &pinned_policy());
    assert!(forked.claims.iter().any(|row| row.status == Status::Failed));

    let older = report(&after(GROWN), &[1, 2, 3], &pinned_policy());
    assert!(!older.is_ok() && !older.is_altered());
    assert!(matches!(older.succession(), Err(Obstacle::Older(_))));
}

#[test]
fn increment_from_before_the_pin_must_contain_it() {
    let policy = pinned_policy();
    for (steps, is_followed) in [(GROWN, false), (PINNED, true)] {
        let mut park = after(steps);
        take_over(&mut park);
        let resumed = Resumed {
            ledger: Box::new(after(GROWN).ledger.clone()),
            unchecked: 0,
        };
        let options = Options {
            resumed: Some(resumed),
            ..Options::default()
        };

        let report = verify_with(&export(&park, &[9]), &policy, options, &mut |_| {}).report;
        assert_eq!(report.succession().is_ok(), is_followed);
    }
}

#[test]
fn policy_without_a_pin_needs_its_nodes_to_have_voted_together() {
    let text = pinned_policy().to_string();
    let policy = Policy::parse(text.split_once('#').unwrap().0).unwrap();
    for steps in 0..=LIFE.len() {
        let mut park = after(steps);
        take_over(&mut park);

        let expected = (steps < GROWN).then_some(Obstacle::NeverVoted);
        assert_eq!(report(&park, &[9], &policy).succession().err(), expected);
    }

    // Nodes 1, 2 and 3 have all voted, but one after the other.
    let mut park = after(GROWN - 1);
    set(&mut park, 2, NodeStanding::Learner);
    add_voter(&mut park, 3);
    seal(&mut park);
    let found = report(&park, &[1, 3], &policy).succession().err();
    assert_eq!(found, Some(Obstacle::NeverVoted));
}

#[test]
fn restore_needs_consent_that_says_whether_pinned_entries_are_lost() {
    let policy = pinned_policy();
    let (pinned, _) = policy.pin().unwrap();
    for steps in 0..=LIFE.len() {
        let mut park = after(steps);
        let on_new_node = |restore: &mut wattle_formats::recovery::Restore| {
            restore.voters = vec![node_record(9)];
        };
        assert_eq!(restore(&mut park, &[REGISTRAR, TREASURER], on_new_node), 0);
        let report = report(&park, &[9], &policy);

        let offer = report.succession().unwrap();
        let expected = match steps {
            ..PINNED => PinnedEntries::Lost(pinned),
            _ => PinnedEntries::Kept(pinned),
        };
        assert_eq!(offer.pinned, expected);
        let id = offer.policy(None).unwrap_err().id;
        assert!(offer.policy(Some(park.ledger.root())).is_err());
        assert_eq!(offer.policy(Some(id)).unwrap().restores(), [id]);
    }
}

#[test]
fn checkpoint_needs_the_quorum_of_the_ledger_as_well_as_the_policy() {
    let park = after(PINNED);
    let first = park.ledger.genesis().policy();
    let sealed = report(&park, &[1, 2, 3], &first);
    assert!(sealed.is_ok(), "{:?}", sealed.claims);

    for signers in [&[1][..], &[1, 2], &[1, 3]] {
        let report = report(&park, signers, &first);
        assert!(!report.is_ok());
        assert_eq!(report.seal_doubt(), Some(SealDoubt::TooFewVoters));
        assert_eq!(report.succession().err(), Some(Obstacle::Unsealed));
    }
}
