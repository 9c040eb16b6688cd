//! Verification of a participant's view of a log.
//!
//! A view proves the checkpoint's signatures and quorum, that the hash tiles match the root, that
//! each of its leaves is in the log at its index, and that all its signatures are valid. It also
//! shows that the participant's own keys have no sequence gaps, and that their trades and
//! settlements are consistent. The replay, and everything else that depends on other participants'
//! leaves, is reported as not checked. Omitted trailing events cannot be detected, so each key's
//! last sequence number is reported for the participant to compare.
//!
//! A view has every change of the park's nodes, so it knows their keys. Like an export, it needs
//! their quorum as well as the policy's.

mod hashes;
mod own;
mod parts;

pub use parts::ViewEntries;

use crate::authors::Authors;
use crate::claim::{Claim, Findings, Report, Status};
use crate::parallel::{self, Checker};
use crate::previous::{Subject, VerifiedHistory};
use crate::reason::{Reason, reason};
use crate::recovery::Lineage;
use crate::replay::Leaf;
use crate::summary::Summary;
use crate::voters::{Obstacle, SealDoubt, SignedCheckpoint, pin, seal};
use crate::{is_covered, judge_signatures, judge_unknown_lines, read_checkpoint};
use hashes::Hashes;
use own::OwnChecks;
use parts::{Parts, ViewFormatError};
use wattle_formats::codec::CodecError;
use wattle_formats::edition::is_newer;
use wattle_formats::entry::Entry;
use wattle_formats::event::SignedEvent;
use wattle_formats::export::{Entries, EntriesError, IndexedEntry, Progress, Source};
use wattle_formats::genesis::Genesis;
use wattle_formats::holders::Holders;
use wattle_formats::keys::PublicKey;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::policy::Policy;
use wattle_formats::log::tiles::{TileKind, TilePath};
use wattle_formats::log::tree::leaf_hash;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_formats::view::{HEADER_PATH, Header, part_path};
use wattle_ordered::Map;

/// The checks that a view cannot complete.
const UNVERIFIABLE_CLAIMS: [Claim; 6] = [
    Claim::Replay,
    Claim::Trades,
    Claim::Settlement,
    Claim::Journal,
    Claim::EnergyBalance,
    Claim::Certificates,
];

/// A key that signs for the participant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OwnKey {
    /// The key.
    pub key: PublicKey,
    /// What it signs.
    pub role: Role,
    /// The sequence of its last event in the view.
    pub sequence: u64,
}

/// The results of verifying a view.
#[derive(Debug, Clone)]
pub struct ViewReport {
    /// Claims, checkpoint and sums over the view's leaves.
    pub report: Report,
    /// The view's header, or `None` if it cannot be read.
    pub header: Option<Header>,
    /// The participant's keys that signed events, in byte order.
    pub keys: Vec<OwnKey>,
    /// The number of trade legs.
    pub trades: u64,
}

impl ViewReport {
    /// Whether all checks that apply to a view passed.
    pub fn holds(&self) -> bool {
        let beyond = UNVERIFIABLE_CLAIMS.map(Claim::name);
        !self.report.claims.is_empty()
            && self
                .report
                .claims
                .iter()
                .all(|finding| match finding.status {
                    Status::Ok => true,
                    Status::Failed => false,
                    Status::NotChecked => beyond.contains(&finding.claim),
                })
    }

    /// Whether nothing failed, but the view was sealed by other voters than the policy names. It
    /// then proves nothing, and its reader needs the current policy.
    pub fn needs_other_policy(&self) -> bool {
        self.report.seal_doubt() == Some(SealDoubt::OtherVoters)
    }
}

/// Whether a source has a view header, even a malformed one.
pub fn is_view(source: &dyn Source) -> bool {
    !matches!(parts::header(source), Ok(None))
}

/// The entries of an export or a view, in order.
pub type AnyEntries<'a> = Box<dyn Iterator<Item = Result<IndexedEntry, EntriesError>> + 'a>;

/// Reads an export or a view, without verifying it.
///
/// # Errors
/// [`EntriesError`].
pub fn any_entries(source: &dyn Source) -> Result<AnyEntries<'_>, EntriesError> {
    Ok(match ViewEntries::open(source)? {
        Some(entries) => Box::new(entries),
        None => Box::new(Entries::open(source)?),
    })
}

/// Verifies a view against a policy that the caller trusts.
pub fn verify_view(
    source: &dyn Source,
    policy: &Policy,
    progress: &mut dyn FnMut(Progress),
) -> ViewReport {
    verify_view_after(&VerifiedHistory::default(), source, policy, progress)
}

/// Like [`verify_view`], and compares it with what this computer has verified of the park.
pub fn verify_view_after(
    history: &VerifiedHistory,
    source: &dyn Source,
    policy: &Policy,
    progress: &mut dyn FnMut(Progress),
) -> ViewReport {
    let mut findings = Findings::reading(history.seals_to_read());
    let mut has_trusted_line = false;
    let mut checked = None;
    findings.stop(
        &UNVERIFIABLE_CLAIMS,
        "a participant view excludes other participants' entries",
    );

    let header = match parts::header(source) {
        Ok(Some(header)) => Some(header),
        Ok(None) => {
            findings.fail(
                Claim::Form,
                None,
                reason!("file `{0}` is missing", HEADER_PATH),
            );
            None
        }
        Err(reason) => {
            findings.fail(Claim::Form, None, reason);
            None
        }
    };

    let mut view = ViewReport {
        report: Report::default(),
        header,
        keys: Vec::new(),
        trades: 0,
    };
    match (read_checkpoint(source, &mut findings), header) {
        (Some((note, checkpoint)), Some(header)) => {
            let lineage = read_leaves(
                (source, &checkpoint, header),
                progress,
                &mut findings,
                &mut view,
            );

            let verdict = policy.evaluate(&note);
            let founders = lineage.as_ref().map(|lineage| lineage.genesis().policy());
            let voters = lineage.as_ref().and_then(Lineage::policy);
            has_trusted_line = judge_signatures(&verdict, policy, &mut findings);
            if let Some(voters) = &voters {
                seal::judge(&note, voters, policy, &verdict, &mut findings);
            }

            if findings.newer.is_none() {
                let own = Vec::from_iter(founders.into_iter().chain(voters));
                judge_unknown_lines(&verdict, &own, &mut findings);
            }
            list_uncovered(source, checkpoint.size(), header, &mut findings);

            if lineage.is_some() && !findings.has_failed() {
                let signed = SignedCheckpoint {
                    source,
                    note: &note,
                    checkpoint: &checkpoint,
                    policy,
                    verdict: &verdict,
                };
                judge_history(history, &signed, &mut findings, &mut view.report);
            }
            checked = Some(note);
            view.report.origin = Some(checkpoint.origin().to_owned());
            view.report.size = checkpoint.size();
            view.report.root = Some(*checkpoint.root());
            view.report.cosigners = verdict.cosigned;
        }
        _ => findings.stop(&Claim::ALL, "the checkpoint or view header is missing"),
    }

    let seals = std::mem::take(&mut findings.seals);
    findings.conclude(has_trusted_line, &mut view.report);
    if let Some(note) = checked.filter(|_| view.holds()) {
        // A view replays none of its entries.
        let unchecked = view.report.size;
        view.report.records = history.files_after(&view.report, &note, unchecked, seals, None);
    }
    view
}

/// Holds the view against the policy's pin, and against earlier verifications.
fn judge_history(
    history: &VerifiedHistory,
    signed: &SignedCheckpoint<'_>,
    findings: &mut Findings,
    report: &mut Report,
) {
    let obstacle = pin::obstacle(signed, &report.summary.recovered);
    if let (Some(Obstacle::RolledBack(size)), None) = (obstacle, findings.doubt) {
        pin::fail(size, findings);
    }

    let subject = Subject {
        signed,
        recovery: &report.summary.recovery,
        first: 0,
    };
    let (previous, is_proven) = history.judge(&subject, findings);
    if let Some(Obstacle::Older(size)) = obstacle.filter(|_| !is_proven) {
        pin::leave_open(size, findings);
    }
    report.previous = previous;
}

type Input<'a> = (&'a dyn Source, &'a Checkpoint, Header);

fn read_leaves(
    (source, checkpoint, header): Input<'_>,
    progress: &mut dyn FnMut(Progress),
    findings: &mut Findings,
    view: &mut ViewReport,
) -> Option<Lineage> {
    let (lineage, holders) = match found((source, checkpoint, header)) {
        Ok(founded) => founded,
        Err(unread) => {
            match unread {
                ViewReadError::Newer(entry) => findings.stop_at_newer(entry),
                ViewReadError::Malformed(ViewFormatError { entry, reason }) => {
                    findings.fail(Claim::Form, entry, reason);
                }
            }
            findings.stop(&Claim::ON_LEAVES, "cannot read the view's entries");
            return None;
        }
    };

    if holders.name(header.participant).is_none() {
        let reason = reason!("participant {0} is not registered", header.participant);
        findings.fail(Claim::Form, None, reason);
    }

    let (readers, first_bad) = parallel::with_checker(|checker| {
        let mut pass = Pass {
            holders: &holders,
            checker,
            findings,
            authors: Authors::found(lineage.genesis()),
            own: OwnChecks::new(header.participant, lineage.genesis(), &holders),
            summary: Summary::found(lineage.genesis()),
            keys: Map::new(),
            participant: header.participant,
        };
        pass.read((source, checkpoint, header), progress);
        pass.own.finish(pass.findings);
        pass.summary.restate();
        pass.summary.name(pass.authors.holders());
        (pass.summary, pass.keys, pass.own.legs)
    });
    if let Some(entry) = first_bad {
        let reason = "the entry's signature is invalid";
        findings.fail(Claim::AuthorSignatures, Some(entry), reason);
    }

    let (summary, keys, legs) = readers;
    view.report.summary = summary;
    view.keys = keys.into_values().collect();
    view.trades = legs;
    Some(lineage)
}

/// Why the leaves of a view cannot be read.
enum ViewReadError {
    Malformed(ViewFormatError),
    /// This program is too old to read the entry at this index.
    Newer(u64),
}

impl From<ViewFormatError> for ViewReadError {
    fn from(error: ViewFormatError) -> ViewReadError {
        ViewReadError::Malformed(error)
    }
}

/// Reads the nodes and the key owners from the view. On success, every leaf is known to decode.
fn found((source, checkpoint, header): Input<'_>) -> Result<(Lineage, Holders), ViewReadError> {
    let mut founded: Option<(Lineage, Holders)> = None;
    for leaf in Parts::new(source, header) {
        let (index, bytes) = leaf?;
        let malformed = |reason: Reason| ViewFormatError {
            entry: Some(index),
            reason,
        };
        if index >= checkpoint.size() {
            return Err(malformed("the entry is not in the ledger".into()).into());
        }

        let entry = match Entry::decode(&bytes) {
            Ok(Entry::Event { signed, .. }) if is_newer(&signed) => {
                return Err(ViewReadError::Newer(index));
            }
            Ok(entry) => entry,
            Err(CodecError::Newer { .. }) => return Err(ViewReadError::Newer(index)),
            Err(error) => return Err(malformed(reason!("malformed entry: {0}", error)).into()),
        };

        match (&mut founded, &entry) {
            (Some(_), Entry::Genesis(_)) => {
                return Err(malformed("duplicate genesis record".into()).into());
            }
            (Some((lineage, holders)), entry) => {
                lineage.take(index, entry);
                holders.gather(entry);
            }
            (None, Entry::Genesis(signed)) if index == 0 => {
                let genesis = Genesis::parse(signed)
                    .map_err(|error| malformed(reason!("invalid genesis record: {0}", error)))?;
                if genesis.origin() != checkpoint.origin() {
                    let reason = "the genesis record and checkpoint belong to different ledgers";
                    return Err(malformed(reason.into()).into());
                }
                let holders = Holders::found(&genesis);
                founded = Some((Lineage::found(&genesis), holders));
            }
            (None, _) => {
                let reason = "the view does not start with the genesis record (entry 0)".into();
                return Err(malformed(reason).into());
            }
        }
    }

    let none = || ViewFormatError {
        entry: None,
        reason: "the view has no entries".into(),
    };
    founded.ok_or_else(|| none().into())
}

/// The pass through the hashes of all leaves and the leaves of the view.
struct Pass<'a, 'c> {
    holders: &'a Holders,
    checker: &'a mut Checker<'c>,
    findings: &'a mut Findings,
    authors: Authors,
    own: OwnChecks,
    summary: Summary,
    keys: Map<PublicKey, OwnKey>,
    participant: ParticipantId,
}

impl Pass<'_, '_> {
    fn read(
        &mut self,
        (source, checkpoint, header): Input<'_>,
        progress: &mut dyn FnMut(Progress),
    ) {
        let mut leaves = Parts::new(source, header).map_while(Result::ok).peekable();
        let mut hashes = Hashes::new(source, checkpoint.size());

        loop {
            let mut tree = hashes.tree().clone();
            let (first, tile) = match hashes.next(self.findings) {
                Ok(Some(tile)) => tile,
                Ok(None) => break,
                Err(reason) => {
                    let done = hashes.done();
                    self.findings.fail(Claim::Form, Some(done), reason);
                    let reason = reason!("hashes after entry {0} were not read", done);
                    self.findings.stop(&Claim::ON_LEAVES, reason);
                    return;
                }
            };

            let end = first + tile.len() as u64;
            while let Some((index, bytes)) = leaves.next_if(|(index, _)| *index < end) {
                let place = usize::try_from(index - first).expect("a place in a tile is below 256");
                if leaf_hash(&bytes) != tile[place] {
                    let reason = "the entry does not match its recorded hash";
                    self.findings.fail(Claim::BytesToRoot, Some(index), reason);
                }
                if self.leaf(index, bytes) {
                    self.findings.seals.push(index + 1, || {
                        let done = (tree.size() - first) as usize;
                        tile[done..=place].iter().for_each(|hash| tree.push(*hash));
                        tree.root()
                    });
                }
            }
            progress(Progress {
                done: hashes.done(),
                of: checkpoint.size(),
            });
        }

        self.summary.list_recovery(self.authors.recovery());
        let root = hashes.finish(self.findings);
        if root != *checkpoint.root() {
            let reason = reason!("the root computed from the hash tiles is {0}", root);
            self.findings.fail(Claim::BytesToRoot, None, reason);
        }
    }

    /// Returns whether a checkpoint can end with this leaf.
    fn leaf(&mut self, index: u64, bytes: Vec<u8>) -> bool {
        let entry = Entry::decode(&bytes).expect("every leaf was decoded before");
        let is_seal = matches!(entry, Entry::Genesis(_) | Entry::Seal { .. });
        if !self.holders.audience(&entry).permits(self.participant) {
            let reason = reason!(
                "the entry does not concern participant {0}",
                self.participant
            );
            self.findings.fail(Claim::Form, Some(index), reason);
        }
        match &entry {
            Entry::Event { signed, .. } => self.event(signed),
            Entry::Derived { fact, .. } => {
                self.own.fact(index, fact, self.findings);
            }
            Entry::Genesis(_)
            | Entry::Batch { .. }
            | Entry::Seal { .. }
            | Entry::Voters { .. }
            | Entry::Recovery(_) => {}
        }
        if let Some(job) = self.authors.leaf(index, &entry, self.findings) {
            self.checker.push(job);
        }
        self.summary.leaf(&Leaf::new(index, bytes, entry));
        is_seal
    }

    /// Tracks the participant's own keys. Other keys may have sequence gaps in a view.
    fn event(&mut self, signed: &[u8]) {
        let Ok(event) = SignedEvent::parse(signed) else {
            return;
        };
        let body = event.body();
        match self
            .holders
            .role(&body.author)
            .filter(|role| self.is_own(role))
        {
            Some(role) => {
                let key = body.author;
                let sequence = body.sequence;
                self.keys.insert(
                    key,
                    OwnKey {
                        key,
                        role,
                        sequence,
                    },
                );
            }
            None => self.authors.skip_to(&body.author, body.sequence),
        }
    }

    fn is_own(&self, role: &Role) -> bool {
        match role {
            Role::Tenant(participant) | Role::Delegate(participant) => {
                *participant == self.participant
            }
            Role::Meter(meter) => self.holders.is_sole_owner(*meter, self.participant),
            Role::Registrar | Role::Treasurer | Role::Regulator | Role::Clerk | Role::Node(_) => {
                false
            }
        }
    }
}

/// Lists, without reading them, the files that neither the log's size nor the header requires.
fn list_uncovered(source: &dyn Source, size: u64, header: Header, findings: &mut Findings) {
    let is_hashes = |path: &str| {
        let parsed = path.parse::<TilePath>();
        is_covered(path, size) && parsed.is_ok_and(|path| path.kind() != TileKind::Entries)
    };
    let is_part = |path: &str| {
        let number = path
            .strip_prefix("own/")
            .and_then(|number| number.parse::<u64>().ok());
        number.is_some_and(|number| number < header.parts && part_path(number) == path)
    };
    match source.list() {
        Ok(paths) => {
            let known = |path: &str| path == "checkpoint" || path == HEADER_PATH;
            let extra = paths
                .into_iter()
                .filter(|path| !known(path) && !is_hashes(path) && !is_part(path));
            findings.not_covered = extra.collect();
        }
        Err(error) => {
            let reason = reason!("cannot list the view's files: {0}", error);
            findings.fail(Claim::Form, None, reason);
        }
    }
}
