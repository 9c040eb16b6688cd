//! The backup that a park is restored from, and the signed plan that continues it.

use std::path::{Path, PathBuf};

use tr::tr;
use wattle_client::clock::wall_ms;
use wattle_formats::hex;
use wattle_formats::keys::SigningKey;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::recovery::Request;
use wattle_market::interval::Timestamp;
use wattle_state::ledger::Ledger;

use super::{destination, full};
use crate::shared::client::restore::rejected;
use crate::shared::client::trust::{self, GENESIS_FILE};
use crate::shared::exports::verified;
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};

/// A verified backup, and the keys that approve its restore.
pub(crate) struct Source {
    pub(crate) backup: PathBuf,
    pub(crate) ledger: Ledger,
    sealed: u64,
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
        let ledger = full::verify(&from, genesis.as_ref(), policy).map_err(|failure| {
            if from == given {
                failure
            } else {
                failure.with_next(tr!("name another backup in {} instead", given.display()))
            }
        })?;
        let sealed = ledger.size();
        let ledger = full::with_unsealed(&from, ledger)?;

        let state = ledger.state();
        let time = wattle_words::moment::minute_text(
            state.clock().time,
            state.registry.utc_offset_minutes(),
        );
        inform!(
            "{}",
            tr!(
                "The backup ends at {}. Anything recorded later is discarded.",
                time
            )
        );
        if let Some(longer) = destination::newest_in(&from) {
            let what = tr!("the backup in {} has more entries", longer.display());
            return Err(Failure::usage(
                what,
                tr!("restore that one, or move it away"),
            ));
        }
        Ok(Source {
            backup: from,
            ledger,
            sealed,
            keys,
        })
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
        self.ledger
            .state()
            .registry
            .check_restore(restore)
            .map_err(rejected)?;
        Ok(plan)
    }

    pub(crate) fn prepare(&self, data_dir: &Path) -> Result<(), Failure> {
        trust::pin(&data_dir.join(GENESIS_FILE), self.ledger.genesis().clone())?;
        ensure_network_key(&data_dir.join("network.key"))
    }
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
