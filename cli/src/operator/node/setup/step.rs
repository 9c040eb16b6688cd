//! What setup asks of the other commands.

use std::path::PathBuf;

use wattle_defaults::province::Province;
use wattle_formats::keys::PublicKey;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Price;

use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// Takes a step, and prints what its command does.
pub(super) type Runner = fn(Step, &Settings, &mut Output<'_>) -> Result<(), Failure>;

pub(crate) enum Step {
    /// Makes the keys and the genesis of a park with one node, which bills from its first interval.
    Found {
        /// The node's public record.
        node: PathBuf,
        signed_name: Option<String>,
        display_name: String,
        province: Option<&'static Province>,
        first: DeliveryInterval,
        feed_in: Option<Price>,
        is_practice: bool,
    },
    /// Saves these addresses of the park.
    Login(Vec<String>),
    /// Records a new park's default settings.
    Start { reading_day: Option<u8> },
    /// Registers the tenants of a practice park's list.
    Import(PathBuf),
    /// Gives every tenant credit.
    GrantCredit,
    /// Authorizes the office's browser that shows this code.
    ConfirmBrowser(String),
    /// Asks about these waiting items.
    Sign(Vec<u64>),
    /// Registers the recovery key in this file, which is made without a passphrase.
    AddRecoveryKey(PathBuf),
    /// Replaces the office's keys, apart from the `kept` ones.
    ReplaceKeys {
        recovery_key: PathBuf,
        kept: Vec<PublicKey>,
    },
    /// Lifts the hold of a restore.
    FinishRestore,
}
