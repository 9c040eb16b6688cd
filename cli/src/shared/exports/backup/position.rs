//! What a full round of a backup hands to the quick rounds after it.

use std::path::Path;

use serde::{Deserialize, Serialize};
use wattle_formats::genesis::policy;
use wattle_formats::hash::Hash;
use wattle_state::ledger::Ledger;

use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

/// Where a full round ended.
#[derive(Serialize, Deserialize)]
pub(super) struct Position {
    pub(super) sealed: u64,
    pub(super) size: u64,
    pub(super) edge: Vec<Hash>,
    /// The voters that the replay arrived at.
    pub(super) policy: String,
}

impl Position {
    pub(super) fn of(ledger: &Ledger, sealed: u64) -> Position {
        let members = ledger.members();
        let voters = ledger.members().membership().voters;
        let voters = Vec::from_iter(
            members
                .records()
                .filter(|it| voters.contains(&it.id))
                .cloned(),
        );
        Position {
            sealed,
            size: ledger.size(),
            edge: ledger.tree().edge().to_vec(),
            policy: policy(ledger.genesis(), &voters).to_string(),
        }
    }

    pub(super) fn write(&self, state: &Path) -> Result<(), Failure> {
        folder::write_json(&state.with_extension("position"), self)
    }
}
