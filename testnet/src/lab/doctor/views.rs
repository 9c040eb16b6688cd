//! Tampers with a participant's view, with or without the nodes' keys.
//!
//! Each class of forgery names the check that must fail. Omissions that a view cannot reveal are
//! out of scope: a key's last event, the latest settlement, or a park entry that nothing else in
//! the view depends on.

use wattle_ordered::Set;

use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::event::SignedEvent;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_formats::view::{Header, PartWriter, Record, gather, make, parse_part, part_path};
use wattle_fuzz::mutate::Mutator;
use wattle_verify::claim::{Claim, Status};
use wattle_verify::view::{ViewReport, verify_view};

use super::{Files, ForgedExport, Forger, is_failed_or_newer};

/// A tampered view, and the check that must fail (any check if `None`).
#[derive(Debug)]
pub(crate) struct ForgedView {
    /// What was done, and the result.
    pub doctored: ForgedExport,
    /// What must fail.
    pub claim: Option<Claim>,
}

/// Leaves of a view with their indices.
type Leaves = Vec<(u64, Vec<u8>)>;

impl Forger {
    /// One participant's view of the honest export.
    ///
    /// # Panics
    /// If there is no such participant, or the export cannot be read.
    #[must_use]
    pub(crate) fn view(&self, participant: ParticipantId) -> Files {
        self.view_of(&self.files, participant)
    }

    fn view_of(&self, files: &Files, participant: ParticipantId) -> Files {
        let mut view = Files(Default::default());
        make(files, participant, &mut |_| {}, &mut |path, bytes| {
            view.0.insert(path.to_owned(), bytes.to_vec());
            Ok(())
        })
        .expect("the honest export has a view of each participant");
        view
    }

    /// The verifier's report on a view.
    #[must_use]
    pub(crate) fn judge_view(&self, view: &Files) -> ViewReport {
        verify_view(view, &self.policy, &mut |_| {})
    }

    /// Whether a tampered view fails the expected check.
    #[must_use]
    pub(crate) fn is_view_found(&self, view: &ForgedView) -> bool {
        let report = self.judge_view(&view.doctored.files);
        let failed: Vec<&str> = report
            .report
            .claims
            .iter()
            .filter(|finding| finding.status == Status::Failed)
            .map(|finding| finding.claim)
            .collect();
        match view.claim {
            Some(claim) => failed.contains(&claim.name()),
            None => report.report.claims.iter().any(is_failed_or_newer),
        }
    }

    /// The tampered view for a seed. `None` if the mutation did not apply, or gave a true view.
    #[must_use]
    pub(crate) fn forge_view(&self, seed: u64) -> Option<ForgedView> {
        let mut rng = Mutator::new(seed);
        let count = self.participants().len();
        let participant = self.participants()[rng.below(count)];
        let honest = self.view(participant);
        let forged = match rng.below(3) {
            0 => change_file(honest.clone(), &mut rng),
            1 => self.changed_leaves(participant, &honest, &mut rng)?,
            _ => self.forge_signed_log(participant, &mut rng)?,
        };

        // Participants without entries of their own have views that differ only in the ID.
        let is_true_view = |participant| self.view(participant) == forged.doctored.files;
        (!self.participants().into_iter().any(is_true_view)).then_some(forged)
    }

    fn participants(&self) -> Vec<ParticipantId> {
        let registry = gather(&self.files).expect("the honest export can be read");
        registry.participants().map(|(id, _)| id).collect()
    }

    /// The maker of a view holds no key of a node, but chooses what is in it.
    fn changed_leaves(
        &self,
        participant: ParticipantId,
        honest: &Files,
        rng: &mut Mutator,
    ) -> Option<ForgedView> {
        let mut leaves = leaves_of(honest);
        let at = 1 + rng.below(leaves.len() - 1);
        let index = leaves[at].0;
        let (what, claim) = match rng.below(6) {
            0 => {
                let byte = rng.below(leaves[at].1.len());
                leaves[at].1[byte] ^= 1;
                (format!("leaf {index} changed"), None)
            }
            1 => {
                let all: Set<u64> = leaves.iter().map(|(index, _)| *index).collect();
                let next = index + 1;
                let is_free = next < self.leaves() as u64 && !all.contains(&next);
                is_free.then(|| leaves[at].0 = next)?;
                (
                    format!("leaf {index} at the next place"),
                    Some(Claim::BytesToRoot),
                )
            }
            2 => {
                // A view that was saved earlier can have the narrowed leaves.
                let holders = gather(&self.files).expect("the honest export can be read");
                let is_foreign = |leaf: &[u8]| {
                    Entry::decode(leaf).is_ok_and(|it| !holders.audience(&it).permits(participant))
                };
                let others = (0..).zip(self.recording.leaves());
                let others = Vec::from_iter(others.filter(|it| is_foreign(it.1)).map(|it| it.0));
                let other: u64 = others[rng.below(others.len())];
                let place = leaves.partition_point(|(own, _)| *own < other);
                let leaf = self.recording.leaves()[usize::try_from(other).ok()?].clone();
                leaves.insert(place, (other, leaf));
                (
                    format!("another participant's leaf {other} inserted"),
                    Some(Claim::Form),
                )
            }
            3 => {
                let settled = |fact: &Fact| match fact {
                    Fact::PointSettled { interval, .. } => Some(*interval),
                    _ => None,
                };
                let latest =
                    leaves
                        .iter()
                        .rev()
                        .find_map(|(_, leaf)| match Entry::decode(leaf) {
                            Ok(Entry::Derived { fact, .. }) => settled(&fact),
                            _ => None,
                        })?;
                let place = pick(&leaves, rng, |fact| {
                    settled(fact).is_some_and(|at| at < latest)
                })?;
                let (index, _) = leaves.remove(place);
                (
                    format!("settlement {index} left out"),
                    Some(Claim::Settlement),
                )
            }
            4 => {
                let place = pick(
                    &leaves,
                    rng,
                    |fact| matches!(fact, Fact::OrderClosed { filled, .. } if filled.0 > 0),
                )?;
                let (index, _) = leaves.remove(place);
                (format!("trade {index} left out"), Some(Claim::Trades))
            }
            _ => {
                let place = self.event_between(participant, &leaves, rng)?;
                let (index, _) = leaves.remove(place);
                (
                    format!("own event {index} left out"),
                    Some(Claim::Sequences),
                )
            }
        };
        let files = with_leaves(honest, participant, &leaves);
        Some(ForgedView {
            doctored: ForgedExport { what, files },
            claim,
        })
    }

    /// A forger with the node's keys signs a log with an altered figure, and makes a view of it.
    fn forge_signed_log(
        &self,
        participant: ParticipantId,
        rng: &mut Mutator,
    ) -> Option<ForgedView> {
        let mut leaves = self.recording.leaves().to_vec();
        let own: Vec<usize> = (0..leaves.len())
            .filter(|place| settles(&leaves[*place], participant))
            .collect();
        let place = own[rng.below(own.len().max(1)).min(own.len().checked_sub(1)?)];
        let mut entry = Entry::decode(&leaves[place]).expect("an honest leaf is an entry");
        let Entry::Derived {
            fact: Fact::PointSettled { line, postings, .. },
            ..
        } = &mut entry
        else {
            return None;
        };
        let (what, claim) = match rng.below(2) {
            0 => {
                postings.first_mut()?.1.0 += 1;
                (format!("a posting of leaf {place} raised"), Claim::Journal)
            }
            _ => {
                line.contracted.0 += 1;
                (
                    format!("the contract of leaf {place} raised"),
                    Claim::Trades,
                )
            }
        };
        leaves[place] = entry.encode();
        let export = Files(self.recording.resigned(&leaves));
        let files = self.view_of(&export, participant);
        Some(ForgedView {
            doctored: ForgedExport {
                what: format!("{what}, re-signed"),
                files,
            },
            claim: Some(claim),
        })
    }

    /// An event of one of the participant's own keys that another of the same key follows.
    fn event_between(
        &self,
        participant: ParticipantId,
        leaves: &Leaves,
        rng: &mut Mutator,
    ) -> Option<usize> {
        let registry = gather(&self.files).expect("the honest export can be read");
        let events: Vec<(usize, _)> = leaves
            .iter()
            .enumerate()
            .filter_map(|(place, (_, leaf))| match Entry::decode(leaf) {
                Ok(Entry::Event { signed, .. }) => {
                    let event = SignedEvent::parse(&signed).expect("an honest event parses");
                    Some((place, event.body().author))
                }
                _ => None,
            })
            .collect();
        let is_own = |role: Option<Role>| match role {
            Some(Role::Tenant(other) | Role::Delegate(other)) => other == participant,
            Some(Role::Meter(_)) => true,
            _ => false,
        };
        let between: Vec<usize> = events
            .iter()
            .filter(|(place, author)| {
                is_own(registry.role(author))
                    && events
                        .iter()
                        .any(|(later, other)| later > place && other == author)
            })
            .map(|(place, _)| *place)
            .collect();
        (!between.is_empty()).then(|| between[rng.below(between.len())])
    }
}

fn settles(leaf: &[u8], of: ParticipantId) -> bool {
    matches!(
        Entry::decode(leaf),
        Ok(Entry::Derived { participant: Some(participant), fact: Fact::PointSettled { .. }, .. })
            if participant == of
    )
}

/// The place of one of the leaves with a fact of a kind.
fn pick(leaves: &Leaves, rng: &mut Mutator, is: impl Fn(&Fact) -> bool) -> Option<usize> {
    let places: Vec<usize> = leaves
        .iter()
        .enumerate()
        .filter(|(_, (_, leaf))| match Entry::decode(leaf) {
            Ok(Entry::Derived { fact, .. }) => is(&fact),
            _ => false,
        })
        .map(|(place, _)| place)
        .collect();
    (!places.is_empty()).then(|| places[rng.below(places.len())])
}

fn leaves_of(view: &Files) -> Leaves {
    let parts = (0..).map_while(|number| view.0.get(&part_path(number)));
    let mut leaves = Vec::new();
    for part in parts {
        let records = parse_part(part).expect("an honest view has parts");
        leaves.extend(records.iter().map(|it| (it.index, it.leaf.to_vec())));
    }
    leaves
}

/// The view with other leaves, divided and counted as they should be.
fn with_leaves(view: &Files, participant: ParticipantId, leaves: &Leaves) -> Files {
    let mut files = view.clone();
    files.0.retain(|path, _| !path.starts_with("own/"));
    let mut writer = PartWriter::default();
    let mut parts = Vec::new();
    for (index, leaf) in leaves {
        parts.extend(writer.push(Record {
            index: *index,
            leaf,
        }));
    }
    parts.extend(writer.finish());
    let header = Header {
        participant,
        leaves: leaves.len() as u64,
        parts: parts.len() as u64,
    };
    for (number, part) in (0..).zip(parts) {
        files.0.insert(part_path(number), part);
    }
    files
        .0
        .insert("view".to_owned(), header.to_string().into_bytes());
    files
}

/// Changes, cuts, lengthens or removes one file.
fn change_file(mut files: Files, rng: &mut Mutator) -> ForgedView {
    let paths: Vec<String> = files.0.keys().cloned().collect();
    let path = paths[rng.below(paths.len())].clone();
    let bytes = files
        .0
        .get_mut(&path)
        .expect("the path is one of the view's");
    let at = rng.below(bytes.len());
    let what = match rng.below(4) {
        0 => {
            bytes[at] ^= 1 << rng.below(8);
            format!("{path}: a bit of byte {at} flipped")
        }
        1 => {
            bytes.truncate(at);
            format!("{path}: cut to {at} bytes")
        }
        2 => {
            bytes.insert(at, 7);
            format!("{path}: a byte inserted at {at}")
        }
        _ => {
            files.0.remove(&path);
            format!("{path}: removed")
        }
    };
    ForgedView {
        doctored: ForgedExport { what, files },
        claim: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    #[test]
    fn view_under_another_id_fails_unless_it_is_the_true_view_of_that_participant() {
        let forger = Forger::prepare().unwrap();
        let participants = forger.participants();
        for owner in &participants {
            let honest = forger.view(*owner);
            for other in (0..10).map(ParticipantId) {
                let relabeled = with_leaves(&honest, other, &leaves_of(&honest));
                let is_true = participants.contains(&other) && forger.view(other) == relabeled;
                let holds = forger.judge_view(&relabeled).holds();
                assert_eq!(holds, is_true, "the view of {owner} as that of {other}");
            }
        }
    }

    #[test]
    fn honest_views_verify_and_tampered_views_fail() {
        let forger = Forger::prepare().unwrap();
        for participant in forger.participants() {
            let view = forger.view(participant);
            let report = forger.judge_view(&view);
            assert!(report.holds(), "{:#?}", report.report.claims);
            for (index, leaf) in leaves_of(&view) {
                let place = usize::try_from(index).unwrap();
                assert_eq!(leaf, forger.recording.leaves()[place]);
            }
        }
        let mut found: BTreeMap<Option<&str>, u32> = BTreeMap::new();
        for seed in 0..400 {
            let Some(view) = forger.forge_view(seed) else {
                continue;
            };
            assert!(
                forger.is_view_found(&view),
                "seed {seed}: {}, by {:?}: {:#?}",
                view.doctored.what,
                view.claim,
                forger.judge_view(&view.doctored.files).report.claims
            );
            *found.entry(view.claim.map(Claim::name)).or_default() += 1;
        }
        // Every class came up.
        let claims: Vec<Option<&str>> = found.keys().copied().collect();
        let expected = [
            "bytes to root",
            "form",
            "journal",
            "sequences",
            "settlement",
            "trades",
        ];
        assert_eq!(claims[1..], expected.map(Some), "{found:?}");
        assert!(found[&None] > 100, "{found:?}");
    }
}
