//! Each participant's view, on scenarios that cover all kinds of rules.

use std::fs;
use std::path::Path;
use wattle_ordered::Map;

use wattle_formats::edition::EDITIONS;
use wattle_formats::entry::Entry;
use wattle_formats::log::Policy;
use wattle_formats::view::{
    HEADER_PATH, Header, PartWriter, Record, Registry, gather, make, parse_part, part_path,
};
use wattle_testnet::doctor::Files;
use wattle_testnet::scenario::play;
use wattle_verify::claim::Status;
use wattle_verify::view::{ViewEntries, verify_view};

use crate::wording;

fn registry(files: &Files) -> Registry {
    gather(files).unwrap()
}

/// The view as version 0.11.0 made it, with the whole registry and the park's totals.
fn with_narrowed_leaves(view: &Files, leaves: &[Vec<u8>], all: &Registry, own: Header) -> Files {
    let is_permitted = |leaf: &[u8]| {
        all.audience(&Entry::decode(leaf).unwrap())
            .permits(own.participant)
    };
    let permitted = Vec::from_iter((0..).zip(leaves).filter(|(_, leaf)| is_permitted(leaf)));
    let mut writer = PartWriter::default();
    let records = permitted
        .iter()
        .map(|&(index, leaf)| Record { index, leaf });
    let mut parts = Vec::from_iter(records.filter_map(|record| writer.push(record)));
    parts.extend(writer.finish());

    let header = Header {
        leaves: permitted.len() as u64,
        parts: parts.len() as u64,
        ..own
    };
    let mut wider = view.clone();
    wider
        .0
        .insert(HEADER_PATH.to_owned(), header.to_string().into_bytes());
    wider.0.extend((0..).map(part_path).zip(parts));
    wider
}

/// Checks that each participant's view of a scenario verifies, and contains exactly the entries
/// that concern that participant. Returns the number of views.
fn check_views(path: &Path) -> usize {
    let text = fs::read_to_string(path).unwrap();
    let (_, mut park) = play(&text).unwrap();
    let recording = park.recording();
    let policy = Policy::parse(&recording.genesis().policy().to_string()).unwrap();
    let files = Files(recording.files());
    let registry = registry(&files);
    let mut views = 0;
    for (participant, _) in registry.participants() {
        let mut view = Files(Map::new());
        let made = make(&files, participant, &mut |_| {}, &mut |path, bytes| {
            view.0.insert(path.to_owned(), bytes.to_vec());
            Ok(())
        });
        let made = made.unwrap();
        let report = verify_view(&view, &policy, &mut |_| {});
        assert!(
            report.holds(),
            "{}: {:#?}",
            path.display(),
            report.report.claims
        );
        assert!(
            !report.report.is_ok(),
            "a view does not pass for a whole export"
        );
        let unchecked = report.report.claims.iter();
        let unchecked = unchecked
            .filter(|finding| finding.status == Status::NotChecked)
            .count();
        assert_eq!(unchecked, 6);
        assert_eq!(report.report.not_covered, Vec::<String>::new());
        let entries: Vec<_> = ViewEntries::open(&view)
            .unwrap()
            .unwrap()
            .map(Result::unwrap)
            .collect();
        assert_eq!(entries.len() as u64, made.header.leaves);
        let expected = recording.leaves().iter().enumerate().filter(|(_, leaf)| {
            registry
                .audience(&Entry::decode(leaf).unwrap())
                .includes(participant)
        });
        for ((index, leaf), entry) in expected.zip(&entries) {
            assert_eq!((index as u64, leaf), (entry.index, &entry.entry.encode()));
            if let Entry::Derived {
                participant: Some(of),
                ..
            } = &entry.entry
            {
                assert_eq!(*of, participant);
            }
        }
        let wider = with_narrowed_leaves(&view, recording.leaves(), &registry, made.header);
        let report = verify_view(&wider, &policy, &mut |_| {});
        assert!(report.holds(), "{:#?}", report.report.claims);
        views += 1;
    }
    views
}

#[test]
fn every_view_verifies_in_every_scenario() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/scenarios");
    let mut views = 0;
    for entry in fs::read_dir(folder).unwrap() {
        views += check_views(&entry.unwrap().path());
    }
    assert!(views > 30, "{views}");
}

#[test]
fn view_with_an_unknown_newer_action_is_reported_as_unchecked_not_failed() {
    let text = include_str!("../scenarios/pool.txt");
    let (_, mut park) = play(text).unwrap();
    let recording = park.recording();
    let policy = Policy::parse(&recording.genesis().policy().to_string()).unwrap();
    let mut view = Files(Map::new());
    let files = Files(recording.files());
    let (participant, _) = registry(&files).participants().next().unwrap();
    make(&files, participant, &mut |_| {}, &mut |path, bytes| {
        view.0.insert(path.to_owned(), bytes.to_vec());
        Ok(())
    })
    .unwrap();

    let mut writer = PartWriter::default();
    let mut newer = None;
    for record in parse_part(&view.0[&part_path(0)]).unwrap() {
        let mut leaf = record.leaf.to_vec();
        if let Ok(Entry::Event {
            mut signed,
            outcome,
        }) = Entry::decode(&leaf)
            && newer.is_none()
        {
            newer = Some(record.index);
            signed[49..53].copy_from_slice(&EDITIONS.0.last().unwrap().actions.to_le_bytes());
            leaf = Entry::Event { signed, outcome }.encode();
        }
        let index = record.index;
        assert!(writer.push(Record { index, leaf: &leaf }).is_none());
    }
    view.0.insert(part_path(0), writer.finish().unwrap());

    let report = verify_view(&view, &policy, &mut |_| {});
    assert!(!report.holds());
    let claims = &report.report.claims;
    assert!(
        claims.iter().all(|claim| claim.status != Status::Failed),
        "{claims:#?}"
    );
    let sequences = claims
        .iter()
        .find(|claim| claim.claim == "sequences")
        .unwrap();
    assert_eq!(sequences.status, Status::NotChecked);
    wording::assert_values(&sequences.reason, &newer.unwrap().to_string());
    wording::check(&sequences.reason);
}
