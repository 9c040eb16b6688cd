//! The verdicts of a computer that remembers what it has verified.

use std::collections::BTreeMap;

use wattle_formats::log::Policy;
use wattle_formats::recovery::Restore;
use wattle_verify::claim::Report;
use wattle_verify::previous::{RecordFile, Relation, VerifiedHistory};
use wattle_verify::{Context, Options, verify, verify_in};

use crate::it::cut::{Files, part};
use crate::it::park::{Park, REGISTRAR, TREASURER, node_record};
use crate::it::recovery::restore;
use crate::it::succession::{GROWN, PINNED, after, export, pay, pinned_policy, seal};

const VOTERS: [u64; 3] = [1, 2, 3];
const LAST: usize = 7;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Intact {
    Yes,
    CannotTell,
    No,
}

#[derive(Default, Clone)]
struct Computer {
    records: BTreeMap<String, Vec<u8>>,
}

impl Computer {
    fn report(&mut self, files: &Files, policy: &Policy) -> Report {
        let records = self.records.clone().into_iter();
        let records = records.map(|(name, bytes)| RecordFile { name, bytes });
        let context = Context {
            history: VerifiedHistory::new("verified".to_owned(), records, Some([7; 16])),
            ..Context::default()
        };
        let report = verify_in(context, files, policy, Options::default(), &mut |_| {}).report;

        assert!(report.is_ok() || report.records.is_empty());
        let saved = report.records.iter().cloned();
        self.records
            .extend(saved.map(|record| (record.name, record.bytes)));
        report
    }

    fn verify(&mut self, files: &Files, policy: &Policy) -> (Intact, Option<Relation>) {
        let report = self.report(files, policy);
        let intact = match (report.is_ok(), report.is_altered()) {
            (true, _) => Intact::Yes,
            (false, false) => Intact::CannotTell,
            (false, true) => Intact::No,
        };
        (intact, report.previous.map(|previous| previous.relation))
    }
}

fn honest(steps: usize) -> Files {
    export(&after(steps), &VOTERS)
}

/// The park continues from an old copy, with other payments.
fn rolled_back(steps: usize, payments: usize) -> Park {
    let mut park = after(steps);
    for number in 0..payments {
        pay(&mut park, &format!("Q{number}"));
        seal(&mut park);
    }
    park
}

/// The three voters' policy, without its pin.
fn policy() -> Policy {
    let text = pinned_policy().to_string();
    Policy::parse(text.split_once('#').unwrap().0).unwrap()
}

fn cut_after(steps: usize) -> Files {
    part(&honest(LAST), &policy(), after(steps).ledger.size()).1
}

#[test]
fn no_order_of_honest_exports_and_cuts_is_called_forged() {
    let policy = policy();
    let copies = [honest(GROWN), honest(PINNED), honest(LAST), cut_after(6)];
    for first in 0..4 {
        let mut computer = Computer::default();
        assert_eq!(
            computer.verify(&copies[first], &policy),
            (Intact::Yes, None)
        );
        for second in 0..4 {
            let mut computer = computer.clone();
            let (intact, _) = computer.verify(&copies[second], &policy);
            // Nothing links the cut to the exports that end before its start.
            let is_unlinked = first.min(second) < 2 && first.max(second) == 3;
            let expected = [Intact::Yes, Intact::CannotTell][usize::from(is_unlinked)];
            assert_eq!(intact, expected, "{first}, then {second}");

            // The full export settles every doubt.
            for copy in [2, 0, 1, 3] {
                let (intact, _) = computer.verify(&copies[copy], &policy);
                assert_eq!(intact, Intact::Yes, "{first}, {second}, then {copy}");
            }
        }
    }
}

#[test]
fn verdict_names_the_relation_to_the_latest_record() {
    let policy = policy();
    let mut computer = Computer::default();
    computer.verify(&honest(4), &policy);
    for (files, intact, relation) in [
        (cut_after(6), Intact::CannotTell, Relation::Gap),
        (honest(6), Intact::Yes, Relation::Extends),
        (honest(6), Intact::Yes, Relation::Same),
        (honest(PINNED), Intact::Yes, Relation::Older),
        (cut_after(6), Intact::Yes, Relation::Extends),
    ] {
        assert_eq!(computer.verify(&files, &policy), (intact, Some(relation)));
    }

    let mut computer = Computer::default();
    computer.verify(&cut_after(6), &policy);
    let expected = (Intact::CannotTell, Some(Relation::Unknown));
    assert_eq!(computer.verify(&honest(4), &policy), expected);
}

#[test]
fn rolled_back_ledger_of_any_length_is_altered_under_any_policy() {
    let mut computer = Computer::default();
    computer.verify(&honest(LAST), &policy());
    let before = computer.records.clone();

    let first_policy = after(0).ledger.genesis().policy();
    for steps in GROWN..LAST {
        for payments in [1, LAST - steps, 6] {
            let files = export(&rolled_back(steps, payments), &VOTERS);
            assert!(verify(&files, &policy(), &mut |_| {}).is_ok());
            for policy in [&policy(), &first_policy] {
                let expected = (Intact::No, Some(Relation::Contradicts));
                assert_eq!(computer.verify(&files, policy), expected);
            }
        }
    }
    assert_eq!(computer.records, before);
}

#[test]
fn export_below_the_pin_passes_only_if_the_records_prove_it() {
    let pinned = pinned_policy();
    let mut computer = Computer::default();
    assert_eq!(computer.verify(&honest(4), &pinned).0, Intact::CannotTell);
    assert_eq!(computer.verify(&honest(LAST), &pinned).0, Intact::Yes);
    assert_eq!(computer.verify(&honest(4), &pinned).0, Intact::Yes);
}

#[test]
fn damaged_record_gives_no_verdict_and_is_named() {
    let policy = policy();
    let mut computer = Computer::default();
    computer.verify(&honest(PINNED), &policy);
    let (name, good) = computer.records.pop_first().unwrap();
    let files = honest(LAST);

    for place in (0..good.len()).step_by(53) {
        let mut bytes = good.clone();
        bytes[place] ^= 1;
        computer.records.insert(name.clone(), bytes);
        let report = computer.report(&files, &policy);
        assert!(!report.is_ok() && !report.is_altered());
        let previous = report.previous.unwrap();
        assert_eq!(previous.relation, Relation::Damaged);
        assert_eq!(previous.file, format!("verified/{name}"));
    }
}

#[test]
fn accepted_restore_replaces_the_remembered_history() {
    let policy = policy();
    let mut computer = Computer::default();
    computer.verify(&honest(LAST), &policy);

    let mut park = after(PINNED);
    let on_new_node = |restore: &mut Restore| restore.voters = vec![node_record(9)];
    assert_eq!(restore(&mut park, &[REGISTRAR, TREASURER], on_new_node), 0);
    let restored = export(&park, &[9]);
    let report = computer.report(&restored, &policy);
    assert!(!report.is_ok() && !report.is_altered());

    let offer = report.succession().unwrap();
    let id = offer.policy(None).unwrap_err().id;
    let accepted = offer.policy(Some(id)).unwrap();
    let expected = (Intact::Yes, Some(Relation::Restored));
    assert_eq!(computer.verify(&restored, accepted), expected);
    let expected = (Intact::Yes, Some(Relation::Same));
    assert_eq!(computer.verify(&restored, accepted), expected);
    assert_eq!(
        computer.verify(&honest(LAST), &policy).0,
        Intact::CannotTell
    );
}

#[test]
fn missing_file_or_byte_order_mark_accuses_nobody() {
    let policy = policy();
    let mut remembering = Computer::default();
    remembering.verify(&honest(PINNED), &policy);

    let whole = honest(LAST);
    let mut marked = whole.clone();
    let checkpoint = marked.0.get_mut("checkpoint").unwrap();
    checkpoint.splice(0..0, *b"\xef\xbb\xbf");
    let incomplete = whole.0.keys().map(|name| {
        let mut files = whole.clone();
        files.0.remove(name);
        files
    });
    for files in incomplete.chain([marked]) {
        for mut computer in [Computer::default(), remembering.clone()] {
            assert_eq!(computer.verify(&files, &policy).0, Intact::CannotTell);
        }
    }
}
