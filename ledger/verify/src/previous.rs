//! What a computer has verified of one park, and how another export relates to that.
//!
//! A ledger that was rolled back passes every other check, because the park has signed it. Each
//! passing verification therefore leaves a record. An export must extend the latest record, or be
//! a part of its history. Only a later restore that the policy accepts releases it from that.

mod record;

pub use record::{RECORD_BYTES_MAX, Salt};

use serde::Serialize;
use wattle_formats::export::{self, Source};
use wattle_formats::hash::Hash;
use wattle_formats::log::{Checkpoint, Note};
use wattle_formats::recovery::Record;

use crate::claim::{Claim, Findings, Report, Unlinked};
use crate::reason::reason;
use crate::recovery::{self, Lineage};
use crate::start::{self, Prefix};
use crate::voters::{SealDoubt, SignedCheckpoint};
use record::{Fingerprint, LastRestore, Seals, VerifiedCheckpoint, fingerprint, parse_name};

/// The records of one park. The default has none, and keeps no fingerprints.
#[derive(Debug, Default)]
pub struct VerifiedHistory {
    /// Where the records are, for messages.
    directory: String,
    /// Those of the current generation, in order of size.
    records: Vec<VerifiedCheckpoint>,
    /// The size and the root in the name of a damaged file.
    damaged: Option<(u64, Hash)>,
    salt: Option<Salt>,
}

/// An export's relation to the latest record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Previous {
    /// The record's number of entries.
    pub size: u64,
    /// Their root hash.
    pub root: Hash,
    /// How the export relates to them.
    pub relation: Relation,
    /// The record's file.
    #[serde(skip)]
    pub file: String,
}

/// How an export relates to what was verified before.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Relation {
    /// It has the same checkpoint.
    Same,
    /// It has all of those entries, and more.
    Extends,
    /// It is an earlier part of that history.
    Older,
    /// It has a later restore, which has replaced that history.
    Restored,
    /// It is older, and no record reaches back to it.
    Unknown,
    /// It starts after those entries.
    Gap,
    /// It belongs to a history that an accepted restore has replaced.
    Replaced,
    /// The park has signed both, and neither contains the other.
    Contradicts,
    /// It contradicts a record whose signers the policy does not trust.
    Untrusted,
    /// A record is damaged.
    Damaged,
}

/// A record to save, under a name that is unique within its park.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordFile {
    /// `SIZE-ROOT`.
    pub name: String,
    /// Its content.
    pub bytes: Vec<u8>,
}

/// The seals that a verification has read.
#[derive(Debug, Default)]
pub(crate) struct SealsRead {
    salt: Option<Salt>,
    fingerprints: Vec<(u64, Fingerprint)>,
    last: u64,
}

/// An export or a view whose entries have been read.
pub(crate) struct Subject<'a> {
    pub(crate) signed: &'a SignedCheckpoint<'a>,
    pub(crate) recovery: &'a [Record],
    /// Its first entry, which is 0 unless it is a cut.
    pub(crate) first: u64,
}

/// The ID of the park that an export or a view claims to be of.
pub fn park_of(source: &dyn Source) -> Option<Hash> {
    let (_, checkpoint) = export::checkpoint(source).ok()?;
    checkpoint.origin().rsplit_once('/')?.1.parse().ok()
}

impl SealsRead {
    pub(crate) fn push(&mut self, size: u64, root: impl FnOnce() -> Hash) {
        self.last = size;
        if let Some(salt) = &self.salt {
            let fingerprint = fingerprint(salt, size, &root());
            self.fingerprints.push((size, fingerprint));
        }
    }
}

impl VerifiedHistory {
    /// Reads the files in a park's `directory`, and ignores those with other names. With a `salt`,
    /// a new record can later decide every older export.
    pub fn new(
        directory: String,
        files: impl IntoIterator<Item = RecordFile>,
        salt: Option<Salt>,
    ) -> VerifiedHistory {
        let mut records = Vec::new();
        let mut damaged = None;
        for RecordFile { name, bytes } in files {
            match VerifiedCheckpoint::decode(&bytes) {
                Some(record) if record.name() == name => records.push(record),
                _ => damaged = damaged.or(parse_name(&name)),
            }
        }

        let generation = records.iter().map(|record| record.generation).max();
        records.retain(|record| Some(record.generation) == generation);
        records.sort_by_key(|record| record.size);
        VerifiedHistory {
            directory,
            records,
            damaged,
            salt,
        }
    }

    pub(crate) fn seals_to_read(&self) -> SealsRead {
        SealsRead {
            salt: self.salt,
            ..SealsRead::default()
        }
    }

    /// Compares an export that has passed every other check, whichever of the park's voters have
    /// sealed it. Also returns whether the records prove it to precede the policy's pin.
    pub(crate) fn judge(
        &self,
        subject: &Subject<'_>,
        findings: &mut Findings,
    ) -> (Option<Previous>, bool) {
        let is_open =
            findings.unlinked.is_some() || findings.doubt == Some(SealDoubt::TooFewVoters);
        let previous =
            (!findings.has_failed() && !is_open).then(|| self.compare(subject, findings));
        let Some(previous) = previous.flatten() else {
            return (None, false);
        };

        let size = previous.size;
        let mut is_proven = false;
        match previous.relation {
            Relation::Restored => {}
            Relation::Extends => self.lower_unchecked(findings),
            Relation::Same | Relation::Older => {
                self.lower_unchecked(findings);
                let policy = subject.signed.policy;
                let has_pin = |(size, root)| self.contains(size, &root, false) == Some(true);
                is_proven = policy.pin().is_none_or(has_pin);
                let note = self.records.last().and_then(note_of);
                if is_proven && note.is_some_and(|note| policy.evaluate(&note).satisfied) {
                    findings.accept_signers();
                }
            }
            Relation::Contradicts => {
                let reason = reason!(
                    "the export contradicts the {0} entries that this computer has verified",
                    size
                );
                findings.fail(Claim::History, None, reason);
            }
            Relation::Unknown => findings.unlink_from(size, Unlinked::Older),
            Relation::Gap => findings.unlink_from(size, Unlinked::Gap),
            Relation::Replaced => findings.unlink_from(size, Unlinked::Replaced),
            Relation::Untrusted | Relation::Damaged => {
                findings.unlink_from(size, Unlinked::UnusableRecord);
            }
        }
        (Some(previous), is_proven)
    }

    fn compare(&self, subject: &Subject<'_>, findings: &Findings) -> Option<Previous> {
        let previous = |size, root, relation| Previous {
            size,
            root,
            relation,
            file: format!("{}/{size}-{root}", self.directory),
        };
        if let Some((size, root)) = self.damaged {
            return Some(previous(size, root, Relation::Damaged));
        }

        let latest = self.records.last()?;
        let is_at_seal = findings.seals.last == subject.signed.checkpoint.size();
        let relation = match self.relate(latest, subject, is_at_seal) {
            Relation::Contradicts if !is_trusted(latest, subject.signed) => Relation::Untrusted,
            relation => relation,
        };
        Some(previous(latest.size, latest.root, relation))
    }

    fn relate(
        &self,
        latest: &VerifiedCheckpoint,
        subject: &Subject<'_>,
        is_at_seal: bool,
    ) -> Relation {
        let signed = subject.signed;
        let checkpoint = signed.checkpoint;
        let (agreed, otherwise) = if checkpoint.size() <= latest.size {
            let agreed = self.contains(checkpoint.size(), checkpoint.root(), is_at_seal);
            (agreed, Relation::Unknown)
        } else if latest.size < subject.first {
            (None, Relation::Gap)
        } else {
            let agreed = match start::prefix(signed.source, latest.size, &latest.root, checkpoint) {
                Prefix::Proven => Some(true),
                Prefix::Contradicted(_) => Some(false),
                Prefix::Unproven(_) => None,
            };
            (agreed, Relation::Gap)
        };

        let own = last_restore(subject.recovery);
        let sequence = |restore: Option<LastRestore>| restore.map(|restore| restore.sequence);
        // The voters of a restore have new keys, so it excuses nothing that the former ones sign.
        let has_new_signers =
            || note_of(latest).is_none_or(|note| !recovery::shares_signer(signed.note, &note));
        match agreed {
            Some(true) if checkpoint.size() == latest.size => Relation::Same,
            Some(true) if checkpoint.size() < latest.size => Relation::Older,
            Some(true) => Relation::Extends,
            Some(false) if sequence(own) < sequence(latest.restore) => Relation::Replaced,
            _ if sequence(own) < sequence(latest.restore) => otherwise,
            _ if own != latest.restore && has_new_signers() => Relation::Restored,
            Some(false) => Relation::Contradicts,
            None => otherwise,
        }
    }

    fn contains(&self, size: u64, root: &Hash, is_at_seal: bool) -> Option<bool> {
        let records = self.records.iter();
        let answers = records.filter_map(|record| record.contains(size, root, is_at_seal));
        answers.max()
    }

    /// The entries before a cut have been verified, as far as overlapping records reach back.
    fn lower_unchecked(&self, findings: &mut Findings) {
        let mut unchecked = findings.unchecked;
        for record in self.records.iter().rev() {
            if record.size >= unchecked {
                unchecked = unchecked.min(record.unchecked);
            }
        }

        if findings.unchecked > 0 && unchecked == 0 {
            let from = findings.from;
            let reason = reason!("entries before {0} were verified previously", from);
            findings.vouch(from, reason);
        }
        findings.unchecked = unchecked;
    }

    /// The files to save after a verification has passed. `proven` is an earlier checkpoint that
    /// it has shown to be a part of the same history.
    pub(crate) fn files_after(
        &self,
        report: &Report,
        note: &Note,
        unchecked: u64,
        seals: SealsRead,
        proven: Option<&Checkpoint>,
    ) -> Vec<RecordFile> {
        let relation = report.previous.as_ref().map(|previous| previous.relation);
        let generation = self.records.last().map_or(0, |latest| latest.generation);
        let (known, generation) = match relation {
            Some(Relation::Restored) => (&[][..], generation + 1),
            _ => (&self.records[..], generation),
        };
        let existing = |size| known.iter().find(|record| record.size == size);

        let kept = existing(report.size);
        let new_seals = seals.beyond(known, report.from, report.size);
        let own = VerifiedCheckpoint {
            size: report.size,
            root: report.root.expect("a verified export has a root"),
            note: note.to_string().into_bytes(),
            unchecked: kept.map_or(unchecked, |kept| kept.unchecked.min(unchecked)),
            restore: last_restore(&report.summary.recovery),
            generation,
            seals: new_seals.or_else(|| kept?.seals.clone()),
        };
        let proven = proven.filter(|earlier| earlier.size() < own.size);
        let proven = proven.filter(|earlier| existing(earlier.size()).is_none());
        let proven = proven.map(|earlier| VerifiedCheckpoint {
            size: earlier.size(),
            root: *earlier.root(),
            note: Vec::new(),
            unchecked: earlier.size(),
            seals: None,
            ..own
        });

        // Other signatures of the same checkpoint add nothing.
        let is_new = kept.is_none_or(|kept| {
            kept.note.is_empty() || kept.unchecked != own.unchecked || kept.seals != own.seals
        });
        let records = is_new.then_some(own).into_iter().chain(proven);
        let files = records.map(|record| RecordFile {
            name: record.name(),
            bytes: record.encode(),
        });
        files.collect()
    }
}

impl SealsRead {
    /// The fingerprints of the entries from `from` to `size`, less those that are `known`.
    fn beyond(self, known: &[VerifiedCheckpoint], from: u64, size: u64) -> Option<Seals> {
        let mut after = from;
        for record in known {
            if record
                .seals
                .as_ref()
                .is_some_and(|seals| seals.after <= after)
            {
                after = after.max(record.size);
            }
        }

        let new = self.fingerprints.iter().filter(|(size, _)| *size > after);
        Some(Seals {
            after,
            salt: self.salt.filter(|_| after < size)?,
            fingerprints: new.map(|(_, fingerprint)| *fingerprint).collect(),
        })
    }
}

fn note_of(record: &VerifiedCheckpoint) -> Option<Note> {
    Note::parse(&record.note).ok()
}

fn last_restore(recovery: &[Record]) -> Option<LastRestore> {
    recovery.iter().rev().find_map(|record| {
        Some(LastRestore {
            id: record.id,
            sequence: record.operation.restore()?.sequence,
        })
    })
}

/// A record that was saved under a false policy must not accuse the park.
fn is_trusted(record: &VerifiedCheckpoint, signed: &SignedCheckpoint<'_>) -> bool {
    note_of(record).is_some_and(|note| {
        signed.policy.evaluate(&note).satisfied
            || Lineage::read(signed.source).is_ok_and(|lineage| lineage.has_sealed(&note))
    })
}
