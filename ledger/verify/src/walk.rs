//! One pass through all leaves of an export.

use crate::authors::Authors;
use crate::balance;
use crate::certificates::Books;
use crate::claim::{Claim, Findings};
use crate::collector::MonthCollector;
use crate::content::builder_at;
use crate::matching::Matching;
use crate::months::MonthBooks;
use crate::parallel::{self, Checker, Job, Lane};
use crate::reason::{Reason, reason};
use crate::replay::{Leaf, Replay};
use crate::start::Start;
use crate::summary::Summary;
use crate::voters::{Steps, VoterHistory};
use std::sync::Arc;
use wattle_formats::codec::CodecError;
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::export::{Progress, Source, tile_bytes};
use wattle_formats::genesis::Genesis;
use wattle_formats::genesis::policy;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_formats::log::policy::Policy;
use wattle_formats::log::tiles::{
    TILE_WIDTH, TileBuilder, TileFile, TileKind, TilePath, parse_bundle,
};
use wattle_formats::log::tree::Tree;
use wattle_market::interval::LocalMonth;
use wattle_state::ledger::Ledger;

/// The results of a pass, other than its findings.
pub(crate) struct PassResult {
    /// The policies of the founding nodes and of the last voters.
    pub(crate) own_policies: Vec<Policy>,
    /// Steps of the membership in what was read.
    pub(crate) steps: Steps,
    pub(crate) summary: Summary,
    /// The ledger after the last replayed batch, or `None` if the entries could not be interpreted.
    pub(crate) ledger: Option<Ledger>,
}

/// A log size, and a callback that takes a snapshot at that size. It does not affect the findings.
pub(crate) type Stop<'a> = (u64, &'a mut dyn FnMut(&mut Ledger));

/// Where a pass starts, and what it does besides checking.
pub(crate) struct PassOptions<'a> {
    pub(crate) start: Start,
    pub(crate) stop: Option<Stop<'a>>,
    /// The month to which the totals are limited.
    pub(crate) month: Option<LocalMonth>,
    /// The months that are already collected, and the log size at which they were.
    pub(crate) collected: Option<(MonthCollector, u64)>,
}

/// The checks and totals that consume the leaves after the genesis.
struct Readers {
    authors: Authors,
    replay: Lane<Replay, Arc<Vec<Leaf>>>,
    /// The batch that is being read, and the number of entries before it.
    batch: Vec<Leaf>,
    completed: u64,
    /// The findings of the checks of whole batches, which rank after those of the replay.
    findings: Findings,
    certificates: Books,
    matching: Matching,
    months: MonthBooks,
    summary: Summary,
    steps: Steps,
}

/// Reads every leaf that the checkpoint covers, checking signatures in parallel. If a month is
/// given, the totals are limited to it.
pub(crate) fn walk(
    source: &dyn Source,
    checkpoint: &Checkpoint,
    options: PassOptions<'_>,
    progress: &mut dyn FnMut(Progress),
    findings: &mut Findings,
) -> PassResult {
    let PassOptions {
        start,
        stop,
        month,
        collected,
    } = options;
    let Some(begun) = begin(source, checkpoint, start, findings) else {
        let reason = "the opening state is missing";
        findings.stop(&Claim::ON_LEAVES, reason);
        return PassResult {
            own_policies: Vec::new(),
            steps: Steps::default(),
            summary: Summary::default(),
            ledger: None,
        };
    };

    let mut begun = PassStart {
        readers: begun.readers.map(|readers| readers.of_month(month)),
        ..begun
    };
    if let Some((readers, (months, size))) = begun.readers.as_mut().zip(collected)
        && readers.completed == size
    {
        readers.summary.months = months;
    }

    let (readers, first_bad) = parallel::with_checker(|checker| {
        let mut pass = Pass {
            source,
            checkpoint,
            checker,
            findings,
            builder: begun.builder,
            history: begun.history,
            readers: begun.readers,
            stop,
            month,
        };
        pass.read(progress);
        pass.readers
    });
    if let Some(entry) = first_bad {
        let reason = "the entry's signature is invalid";
        findings.fail(Claim::AuthorSignatures, Some(entry), reason);
    }

    match readers {
        Some(mut readers) => {
            readers.report(findings);
            let ledger = readers.replay.finish().into_ledger();
            readers.summary.restate();
            readers.summary.months.observe(ledger.state());
            let overdue = readers.summary.months.overdue(ledger.state());
            readers.summary.overdue_ledger = overdue.map(|_| ledger.clone());
            for event in readers
                .summary
                .months
                .unexplained_entries(ledger.state())
                .keys()
            {
                readers.summary.coverage.first_entries.remove(event);
            }
            readers.summary.name(readers.authors.holders());
            readers.summary.list_recovery(readers.authors.recovery());

            let present = policy(ledger.genesis(), &ledger.members().voters());
            PassResult {
                own_policies: vec![ledger.genesis().policy(), present],
                steps: readers.steps,
                summary: readers.summary,
                ledger: Some(ledger),
            }
        }
        None => PassResult {
            own_policies: Vec::new(),
            steps: Steps::default(),
            summary: Summary::default(),
            ledger: None,
        },
    }
}

/// The initial state of a pass.
#[derive(Default)]
struct PassStart {
    builder: TileBuilder,
    history: Option<Tree>,
    readers: Option<Readers>,
}

/// Positions the tile builder at the first bundle to read, and initializes the readers.
fn begin(
    source: &dyn Source,
    checkpoint: &Checkpoint,
    start: Start,
    findings: &mut Findings,
) -> Option<PassStart> {
    let ledger = match start {
        Start::Genesis => return Some(PassStart::default()),
        Start::After(ledger) => ledger,
        Start::Unbound => return None,
    };
    match builder_at(source, checkpoint, ledger.size()) {
        Ok(builder) => Some(PassStart {
            builder,
            history: Some(ledger.tree().clone()),
            readers: Some(Readers::from_ledger(*ledger)),
        }),
        Err(reason) => {
            findings.fail(Claim::Form, None, reason);
            None
        }
    }
}

/// A pass in progress.
struct Pass<'a, 'c, 's> {
    source: &'a dyn Source,
    checkpoint: &'a Checkpoint,
    checker: &'a mut Checker<'c>,
    findings: &'a mut Findings,
    builder: TileBuilder,
    /// The tree before the first leaf to verify. `None` once the builder has reached its size.
    history: Option<Tree>,
    /// None before the genesis.
    readers: Option<Readers>,
    stop: Option<Stop<'s>>,
    month: Option<LocalMonth>,
}

impl Pass<'_, '_, '_> {
    fn read(&mut self, progress: &mut dyn FnMut(Progress)) {
        let size = self.checkpoint.size();
        if size == 0 {
            let reason = "the ledger is empty: the genesis record is missing";
            self.findings.fail(Claim::Form, None, reason);
            let reason = "there are no entries";
            self.findings.stop(&Claim::ON_LEAVES, reason);
        }

        let width = u64::from(TILE_WIDTH);
        if self.end_history().is_none() {
            return;
        }
        for index in self.builder.size() / width..size.div_ceil(width) {
            let wanted = u16::try_from((size - index * width).min(width))
                .expect("a bundle is at most 256 leaves wide");
            if self.read_bundle(index, wanted).is_none() {
                self.report();
                let done = self.builder.size();
                let reason = reason!("entries after {0} were not read", done);
                self.findings.stop(&Claim::ON_LEAVES, reason);
                break;
            }
            let full = self.builder.take_full();
            self.compare_tiles(&full);
            progress(Progress {
                done: self.builder.size(),
                of: size,
            });
        }

        if self.builder.size() == size {
            self.finish();
        }
    }

    /// After hashing the first bundle's leaves that precede the starting point, checks that they
    /// reproduce the authenticated tree. Returns `None` if they do not.
    fn end_history(&mut self) -> Option<()> {
        let tree = self.history.as_ref();
        let Some(tree) = tree.filter(|tree| tree.size() == self.builder.size()) else {
            return Some(());
        };
        let is_bound = self.builder.tree() == *tree;
        self.history = None;
        if is_bound {
            return Some(());
        }
        let reason = "the hash tiles do not match the starting point of the verification";
        self.findings.fail(Claim::BytesToRoot, None, reason);
        self.findings.stop(&Claim::ON_LEAVES, reason);
        None
    }

    /// Calls the snapshot callback if the ledger has reached the requested size.
    fn offer_snapshot(&mut self) {
        let Some(readers) = &mut self.readers else {
            return;
        };
        if let Some((wanted, take)) = self.stop.take_if(|(at, _)| *at == readers.completed) {
            let ledger = readers.replay.wait().ledger_mut();
            if ledger.size() == wanted {
                take(ledger);
            }
        }
    }

    fn report(&mut self) {
        if let Some(readers) = &mut self.readers {
            readers.report(self.findings);
        }
    }

    /// Runs the checks that follow the last leaf.
    fn finish(&mut self) {
        let partials = self.builder.partials();
        self.compare_tiles(&partials);
        let root = self.builder.root();
        if root != *self.checkpoint.root() {
            let reason = reason!("the root computed from the entries is {0}", root);
            self.findings.fail(Claim::BytesToRoot, None, reason);
        }
        if let Some(readers) = &mut self.readers {
            readers.complete();
            readers.replay.wait().finish();
        }
        self.offer_snapshot();
    }

    /// Passes a bundle's leaves to the readers. Returns `None` if any is missing or malformed.
    fn read_bundle(&mut self, index: u64, width: u16) -> Option<()> {
        let first = index * u64::from(TILE_WIDTH);
        let read = TilePath::new(TileKind::Entries, index, width)
            .map_err(|error| error.to_string())
            .and_then(|path| tile_bytes(self.source, path));
        let bundle = read.map_err(Reason::from).and_then(|(path, bytes)| {
            let leaves = parse_bundle(&bytes, path.width());
            let leaves = leaves.map_err(|error| reason!("{0}: {1}", path, error))?;
            let leaves = leaves.into_iter().take(usize::from(width));
            Ok(leaves.map(<[u8]>::to_vec).collect::<Vec<_>>())
        });
        match bundle {
            Ok(leaves) => leaves.into_iter().try_for_each(|leaf| self.take(leaf)),
            Err(reason) => {
                self.findings.fail(Claim::Form, Some(first), reason);
                None
            }
        }
    }

    fn take(&mut self, bytes: Vec<u8>) -> Option<()> {
        let index = self.builder.size();
        if self.history.is_some() {
            self.builder.push(&bytes);
            return self.end_history();
        }
        if self.findings.newer.is_some() {
            self.builder.push(&bytes);
            return Some(());
        }

        let entry = match Entry::decode(&bytes) {
            Ok(entry) => entry,
            Err(CodecError::Newer { .. }) => {
                self.builder.push(&bytes);
                self.stop_reading(index);
                return Some(());
            }
            Err(error) => {
                let reason = reason!("malformed entry: {0}", error);
                self.findings.fail(Claim::Form, Some(index), reason);
                return None;
            }
        };

        let leaf = Leaf::new(index, bytes, entry);
        self.builder.push_hashed(&leaf.raw);
        if matches!(leaf.entry, Entry::Genesis(_) | Entry::Seal { .. }) {
            self.findings.seals.push(index + 1, || self.builder.root());
        }
        match &mut self.readers {
            None => match found(&leaf, self.checkpoint) {
                Ok(founded) => self.readers = Some(founded.of_month(self.month)),
                Err(reason) => {
                    self.findings.fail(Claim::Form, Some(index), reason);
                    return None;
                }
            },
            Some(readers) => {
                if let Some(job) = readers.leaf(leaf, self.findings) {
                    self.checker.push(job);
                }
                if self.findings.newer.is_some() {
                    self.stop_reading(index);
                }
            }
        }

        self.offer_snapshot();
        Some(())
    }

    /// Stops interpreting entries. Hashing continues, to check the bytes against the checkpoint.
    fn stop_reading(&mut self, newer: u64) {
        self.report();
        self.readers = None;
        self.findings.stop_at_newer(newer);
    }

    fn compare_tiles(&mut self, files: &[TileFile]) {
        for file in files {
            let TileKind::Hashes(_) = file.path.kind() else {
                continue;
            };
            let first = Some(file.path.leaves().start);
            match tile_bytes(self.source, file.path) {
                Ok((_, bytes)) if bytes.starts_with(&file.bytes) => {}
                Ok((path, _)) => {
                    let reason = reason!("{0} does not match the hashes of its entries", path);
                    self.findings.fail(Claim::Tiles, first, reason);
                }
                Err(reason) => self.findings.fail(Claim::Form, first, reason),
            }
        }
    }
}

fn found(leaf: &Leaf, checkpoint: &Checkpoint) -> Result<Readers, Reason> {
    let Entry::Genesis(signed) = &leaf.entry else {
        return Err("entry 0 is not a genesis record".into());
    };
    let genesis =
        Genesis::parse(signed).map_err(|error| reason!("invalid genesis record: {0}", error))?;
    if genesis.origin() != checkpoint.origin() {
        let origin = genesis.origin();
        return Err(reason!(
            "the genesis record belongs to {0}, which is not the checkpoint's ledger",
            origin
        ));
    }
    let mut summary = Summary::found(&genesis);
    summary.leaf(leaf);
    let mut steps = Steps::default();
    steps.history = VoterHistory::found(&genesis);
    Ok(Readers {
        authors: Authors::found(&genesis),
        replay: lane(Replay::found(&genesis)),
        batch: Vec::new(),
        completed: 1,
        findings: Findings::default(),
        certificates: Books::found(&genesis),
        matching: Matching::default(),
        months: MonthBooks::found(&genesis),
        summary,
        steps,
    })
}

fn lane(replay: Replay) -> Lane<Replay, Arc<Vec<Leaf>>> {
    Lane::new(replay, |replay, batch| replay.batch(&batch))
}

impl Readers {
    /// Initializes the readers from a ledger's state, to continue after its last leaf.
    fn from_ledger(ledger: Ledger) -> Readers {
        let genesis = ledger.genesis();
        let state = ledger.state();
        let mut summary = Summary::found(genesis);
        summary.continue_from(state);
        let mut steps = Steps::default();
        steps.history.skip_to(&ledger);
        Readers {
            authors: Authors::from_state(genesis, state),
            certificates: Books::from_state(state),
            matching: Matching::from_state(state),
            months: MonthBooks::from_state(state),
            summary,
            batch: Vec::new(),
            completed: ledger.size(),
            findings: Findings::default(),
            replay: lane(Replay::from_ledger(ledger)),
            steps,
        }
    }

    fn of_month(mut self, month: Option<LocalMonth>) -> Readers {
        self.summary.month = month;
        self
    }

    fn leaf(&mut self, leaf: Leaf, findings: &mut Findings) -> Option<Job> {
        if matches!(leaf.entry, Entry::Genesis(_)) {
            findings.fail(Claim::Form, Some(leaf.index), "duplicate genesis record");
        }
        if let Entry::Voters { change, .. } = &leaf.entry {
            self.steps.push(leaf.index, *change);
        }
        if matches!(leaf.entry, Entry::Recovery(_)) {
            self.steps.count += 1;
        }
        self.steps.history.take(leaf.index, &leaf.entry);
        self.summary.leaf(&leaf);
        self.matching.leaf(&leaf, findings);
        let job = self.authors.leaf(leaf.index, &leaf.entry, findings);
        if leaf.entry.begins_batch() {
            self.complete();
        }
        self.batch.push(leaf);
        job
    }

    /// Waits for the replay, and adds what it and the checks of batches have found.
    fn report(&mut self, findings: &mut Findings) {
        findings.absorb(&mut self.replay.wait().findings);
        findings.absorb(&mut self.findings);
    }

    fn complete(&mut self) {
        let batch = Arc::new(std::mem::take(&mut self.batch));
        self.completed += batch.len() as u64;
        self.replay.push(Arc::clone(&batch), batch.len());
        balance::check_batch(&batch, &mut self.findings);
        self.certificates.batch(&batch, &mut self.findings);
        self.months.batch(&batch, &mut self.findings);
        self.summary.count_carbon(&batch);
        let is_close = |leaf: &Leaf| {
            matches!(
                leaf.entry,
                Entry::Derived {
                    fact: Fact::MonthBalanced { .. },
                    ..
                }
            )
        };
        if batch.iter().any(is_close) {
            self.summary
                .months
                .observe(self.replay.wait().ledger().state());
        }
    }
}
