//! The backup that a park is restored from, and the signed plan that continues it.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_client::clock::wall_ms;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::hex;
use wattle_formats::keys::SigningKey;
use wattle_formats::log::Policy;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::recovery::{Operation, Request};
use wattle_market::interval::Timestamp;
use wattle_state::ledger::Ledger;
use wattle_words::moment::minute_text;

use super::generations::{self, Generation};
use super::{destination, full};
use crate::shared::changes::review::warn;
use crate::shared::client::trust::{self, GENESIS_FILE};
use crate::shared::exports::ledger_copy::LedgerCopy;
use crate::shared::exports::verified;
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};

/// Holds the last complete round of a backup whose files are of different rounds.
const REPAIRED: &str = "repaired-backup";

/// A verified backup, and the keys that approve its restore.
pub(crate) struct Source {
    pub(crate) backup: PathBuf,
    pub(crate) ledger: Ledger,
    sealed: u64,
    /// Whether only the part before some damage is left, so that any number of entries may be lost.
    pub(crate) is_cut_short: bool,
    pub(crate) keys: Vec<SigningKey>,
}

impl Source {
    pub(crate) fn verify(
        given: &Path,
        policy: Option<&PathBuf>,
        keys: Vec<SigningKey>,
        settings: &Settings,
    ) -> Result<Source, Failure> {
        let data = settings.data_dir()?;
        let pin = data.join(GENESIS_FILE);
        let genesis = pin
            .exists()
            .then(|| trust::read_genesis(&pin))
            .transpose()?;
        let from = destination::select(given, data)?;
        verified::open(&from, policy)?;
        let policy = policy.map(|it| verified::read_policy(it)).transpose()?;
        let scratch = data.join(REPAIRED);
        let read = Source::read_or_repair(&from, &scratch, genesis.as_ref(), policy.as_ref());
        let source = read.map_err(|failure| {
            if from == given {
                failure
            } else {
                failure.with_next(tr!("name another backup in {} instead", given.display()))
            }
        })?;
        if source.backup != from {
            let text = tr!("Using the backup in {}.", source.backup.display());
            inform!("{text}");
        }

        source.announce_end();
        if let Some(longer) = destination::newest_in(&from) {
            let what = tr!("the backup in {} has more entries", longer.display());
            return Err(Failure::usage(
                what,
                tr!("restore that one, or move it away"),
            ));
        }
        Ok(Source { keys, ..source })
    }

    /// Verifies a backup of any park. If it needs repair, the result is in `scratch`.
    pub(crate) fn read(from: &Path, scratch: &Path) -> Result<Source, Failure> {
        Source::read_or_repair(from, scratch, None, None).or_else(|failure| {
            // An older backup has no generations, but may lack only its unsealed entries.
            let salvaged = generations::salvage(from, from, scratch);
            let source = salvaged.and_then(|()| Source::as_it_is(scratch, None, None));
            Ok(Source {
                is_cut_short: true,
                ..source.or(Err(failure))?
            })
        })
    }

    /// Verifies a stopped node's history, with the unsealed entries that are saved in `node`.
    pub(crate) fn of_node(history: &Path, node: &Path, scratch: &Path) -> Result<Source, Failure> {
        generations::salvage(history, node, scratch)?;
        Source::as_it_is(scratch, None, None)
    }

    /// Takes the longest of the backup itself and its generations that passes verification.
    fn read_or_repair(
        from: &Path,
        scratch: &Path,
        genesis: Option<&Genesis>,
        policy: Option<&Policy>,
    ) -> Result<Source, Failure> {
        let whole = Source::as_it_is(from, genesis, policy);
        let size = whole.as_ref().map_or(0, |whole| whole.ledger.size());

        for generation in Generation::all(from) {
            if generation.entries() > size
                && generation.unpack(scratch).is_ok()
                && let Ok(repaired) = Source::as_it_is(scratch, genesis, policy)
            {
                repaired.warn_of_repair(from);
                return Ok(repaired);
            }
        }
        whole
    }

    fn as_it_is(
        from: &Path,
        genesis: Option<&Genesis>,
        policy: Option<&Policy>,
    ) -> Result<Source, Failure> {
        let ledger = full::verify(from, genesis, policy.cloned())?;
        Ok(Source {
            backup: from.to_owned(),
            sealed: ledger.size(),
            is_cut_short: false,
            ledger: full::with_unsealed(from, ledger)?,
            keys: Vec::new(),
        })
    }

    fn warn_of_repair(&self, from: &Path) {
        warn(&tr!(
            "{0} is damaged, or is still being synchronized, so its last complete \
             round is used, which ends at {1}",
            from.display(),
            self.end_text()
        ));
    }

    /// The local time of its last entry.
    pub(crate) fn end_text(&self) -> String {
        let state = self.ledger.state();
        minute_text(state.clock().time, state.registry.utc_offset_minutes())
    }

    pub(crate) fn announce_end(&self) {
        let text = tr!(
            "The backup ends at {}. Anything recorded later is discarded.",
            self.end_text()
        );
        inform!("{text}");
    }

    /// Whether it has every event that somebody signed in another copy. Everything else in a ledger
    /// is calculated again.
    pub(crate) fn has_events_of(&self, other: &Source) -> Result<bool, Failure> {
        let own_copy = LedgerCopy::Backup(verified::open(&self.backup, [])?);
        let other_copy = LedgerCopy::Backup(verified::open(&other.backup, [])?);
        let mut own = events(&own_copy)?;

        // Two copies of one history have the same events in the same order.
        let mut skipped = BTreeSet::new();
        for wanted in events(&other_copy)? {
            let wanted = wanted?;
            while !skipped.remove(&wanted) {
                match own.next() {
                    Some(event) => skipped.insert(event?),
                    None => return Ok(false),
                };
            }
        }
        Ok(true)
    }

    pub(crate) fn signed(&self, voters: Vec<NodeRecord>) -> Request {
        let mut plan = self
            .ledger
            .plan_restore(voters, self.sealed, Timestamp(wall_ms()));
        self.keys.iter().for_each(|key| plan.approve(key));
        plan
    }

    pub(crate) fn plan(&self, voters: Vec<NodeRecord>) -> Result<Request, Failure> {
        let plan = self.signed(voters);
        let restore = plan.operation.restore().expect("a plan is a restore");
        self.ledger.state().registry.check_restore(restore)?;
        Ok(plan)
    }

    pub(crate) fn prepare(&self, data_dir: &Path) -> Result<(), Failure> {
        trust::pin(&data_dir.join(GENESIS_FILE), self.ledger.genesis().clone())?;
        ensure_network_key(&data_dir.join("network.key"))
    }
}

/// The hashes of a copy's signed events, apart from those that only finish a restore.
fn events(copy: &LedgerCopy) -> Result<impl Iterator<Item = Result<Hash, Failure>>, Failure> {
    Ok(copy.entries(0)?.filter_map(|entry| match entry {
        Ok(Entry::Event { signed, .. }) if !is_finish(&signed) => Some(Ok(sha256(&[&signed]))),
        Ok(_) => None,
        Err(failure) => Some(Err(failure)),
    }))
}

fn is_finish(signed: &[u8]) -> bool {
    SignedEvent::parse(signed).is_ok_and(|event| match &event.body().action {
        Action::Recovery(request) => request.operation == Operation::Finish,
        _ => false,
    })
}

/// Replaces a network key that was lost with the office's computer.
fn ensure_network_key(path: &Path) -> Result<(), Failure> {
    if path.exists() {
        return Ok(());
    }
    let mut key = zeroize::Zeroizing::new([0; 32]);
    getrandom::fill(&mut *key)
        .map_err(|error| Failure::new(Exit::Failure, error.to_string(), tr!("try again")))?;
    folder::write_new(path, format!("{}\n", hex::encode(&*key)).as_bytes(), true)
}
