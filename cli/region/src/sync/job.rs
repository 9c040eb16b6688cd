//! The sequence of one park's job.

use super::sources::Poll;
use super::stored::StoredSegments;
use super::summary::{ParkReport, Usage};
use super::tiles::Tiles;
use super::{Head, Options, Tip};
use crate::Error;
use crate::manifest::Manifest;
use crate::manifest::transaction::Transaction;
use crate::roster::Park;
use crate::status::Condition;
use crate::store::Store;
use std::time::{Duration, Instant};
use tr::tr;
use wattle_client::given;
use wattle_formats::export::Progress;
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::sha256;
use wattle_formats::hex;
use wattle_formats::keys::SigningKey;
use wattle_formats::log::Policy;
use wattle_formats::log::policy::MAX_POLICY_BYTES;
use wattle_state::ledger::Ledger;

pub(super) struct Job<'a> {
    pub(super) park: &'a Park,
    pub(super) options: &'a Options,
    pub(super) started: Instant,
    pub(super) policy: Policy,
    pub(super) transaction: Transaction<'a>,
    pub(super) tiles: Tiles<'a>,
    /// The manifest's state, once it is loaded.
    pub(super) ledger: Option<Ledger>,
    pub(super) found: Vec<Condition>,
    /// Entries that are verified and stored, but not committed yet.
    pub(super) uncommitted: u64,
    pub(super) usage: &'a mut Usage,
    pub(super) progress: &'a mut dyn FnMut(Progress, Usage),
}

/// Syncs one park in this process. A job that is overtaken continues from the other job's result.
pub fn run(
    store: &Store,
    park: &Park,
    key: Option<&SigningKey>,
    options: &Options,
    progress: &mut dyn FnMut(Progress, Usage),
) -> ParkReport {
    let started = Instant::now();
    let mut usage = Usage::default();
    let mut options = options.clone();
    let mut pause = Duration::from_millis(50);
    loop {
        let result = Transaction::begin(store, &park.id).and_then(|mut transaction| {
            let manifest = &mut transaction.manifest;
            let policy = active_policy(park, manifest)?;
            let poll = Poll {
                options: &options,
                key,
                policy: &policy,
                origin: &manifest.origin,
                genesis: stored_genesis(manifest),
            };
            let tiles = Tiles::new(poll.places(park)?, StoredSegments::new(store, manifest));
            let mut job = Job {
                park,
                options: &options,
                started,
                policy,
                transaction,
                tiles,
                ledger: None,
                found: Vec::new(),
                uncommitted: 0,
                usage: &mut usage,
                progress,
            };
            let result = job.work();
            job.account();
            match result {
                Ok(()) => Ok(job.transaction.manifest),
                Err(_) if job.transaction.is_overtaken() => Err(Error::Conflict),
                Err(error) => Err(error),
            }
        });
        if !matches!(result, Err(Error::Conflict))
            || started.elapsed() + 2 * pause > options.time_limit
        {
            return ParkReport::new(park, result.map_err(|error| error.to_string()), usage);
        }
        options.rebuild &= usage.new_entries == 0;
        std::thread::sleep(pause);
        pause *= 2;
    }
}

impl Job<'_> {
    fn work(&mut self) -> Result<(), Error> {
        let before = self.manifest().size;
        self.recognize_sources();
        if !self.manifest().conditions.contains(&Condition::Fork) && self.compare_heads()? {
            if self.options.checkpoints_only {
                return self.commit();
            }
            let blocked = self.advance()?;
            self.confirm_sources();
            if self.found.is_empty() {
                self.examine_unknown_signers()?;
            }
            self.assess(before, blocked);
        }
        let manifest = &mut self.transaction.manifest;
        manifest.checked_at = self.options.now;
        manifest.sources = self
            .tiles
            .places
            .iter()
            .map(|place| place.report())
            .collect();
        manifest.report(std::mem::take(&mut self.found));
        self.commit()
    }

    pub(super) fn manifest(&self) -> &Manifest {
        &self.transaction.manifest
    }

    /// The last signed checkpoint that was fully verified.
    pub(super) fn last_head(&self) -> Option<Head> {
        Head::parse(self.manifest().head.as_ref()?)
    }

    /// The largest tree that was ever verified. A rebuild does not forget it.
    pub(super) fn largest_verified_tip(&self) -> Option<Tip> {
        self.manifest()
            .segments
            .last()
            .map(|segment| (segment.to, segment.root))
    }

    /// Commits the finished steps before more work that could be killed.
    pub(super) fn save_progress(&mut self) -> Result<(), Error> {
        if self.uncommitted == 0 {
            return Ok(());
        }
        self.transaction.manifest.checked_at = self.options.now;
        self.transaction
            .manifest
            .report(vec![Condition::Unfinished]);
        self.commit()
    }

    fn commit(&mut self) -> Result<(), Error> {
        self.tiles.stored.error.take().map_or(Ok(()), Err)?;
        self.transaction.commit()?;
        self.usage.new_entries += std::mem::take(&mut self.uncommitted);
        Ok(())
    }

    pub(super) fn account(&mut self) {
        self.usage.bytes_fetched += std::mem::take(&mut self.tiles.fetched);
        self.usage.bytes_stored += std::mem::take(&mut self.transaction.written);
    }
}

pub(super) fn stored_genesis(manifest: &Manifest) -> Option<Genesis> {
    Genesis::parse(&hex::decode(manifest.genesis.as_ref()?).ok()?).ok()
}

/// The roster's policy, or the successor that was approved since that file last changed.
fn active_policy(park: &Park, manifest: &mut Manifest) -> Result<Policy, Error> {
    let path = &park.policy;
    let bytes =
        given::read(path, MAX_POLICY_BYTES as u64).map_err(|error| Error::access(path, error))?;
    let invalid = || {
        Error::Input(tr!(
            "{0} is not the trust policy of one park; use the output of: wattle log policy \
             --genesis FILE",
            path.display()
        ))
    };
    let pinned = Policy::from_file(&bytes).map_err(|_| invalid())?;
    let origin = pinned.logs().first().ok_or_else(invalid)?.key.name();
    if pinned.logs().iter().any(|log| log.key.name() != origin) {
        return Err(invalid());
    }
    if manifest.origin != origin {
        if manifest.genesis.is_some() || !manifest.evidence.is_empty() {
            return Err(Error::Input(tr!(
                "the store has ledger {0} under this ID, but the policy names another; correct the policy, or give the new ledger its own ID",
                manifest.origin
            )));
        }
        *manifest = Manifest {
            revision: manifest.revision,
            origin: origin.to_owned(),
            ..Manifest::unsynced()
        };
    }
    let text = pinned.to_string();
    let hash = sha256(&[text.as_bytes()]);
    if manifest.pinned.replace(hash) != Some(hash) {
        manifest.policies.push(text);
        manifest.pending.retain(|choice| choice.policy.is_none());
    }
    manifest
        .policies
        .last()
        .and_then(|text| Policy::parse(text).ok())
        .ok_or_else(invalid)
}
