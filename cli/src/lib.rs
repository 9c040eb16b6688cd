//! `wattle`: the command of a park's tenants, operators and regulators.
//!
//! # Layout
//! - `args`: what was typed; `settings`: what it means, with the environment and defaults
//! - `moment` and `order_name`: intervals and orders as people write them; `schedule`: entries of a
//!   pool schedule
//! - `park`: the park behind `--url`, pinned in the data folder; signing and submitting
//! - `trust`: whom it takes for a node over TLS; `authority`: signs nodes' certificates
//! - `meter_file`: files of readings; `node_file`: what a node's machine hands to the registrar
//! - `participant`: whom a name or an id means; `question`: what only a person can say
//! - `review`: previews, confirms and backdates the registrar's changes
//! - `point`: the default for `--point`
//! - `export`: a copied log that is verified before it is used
//! - `export_price`: prices that would pay for nothing; `published`: those that grid companies
//!   name
//! - `secret`: key files and passphrases; `folder`: other files that are made
//! - `stage`: committed and sealed, in words
//! - `output`: tables and JSON on standard output; `failure`: errors, next steps, exit codes
//! - `language`: English or Chinese (`wattle-words` has the texts, amounts and times)
//! - `commands`: one file per command
//!
//! # Exit codes
//! 0 done, 1 failed, 2 wrong usage, 4 refused by a rule of the ledger, 5 verification failed,
//! 6 no node reachable, 7 the park has no quorum. Data goes to standard output, messages to
//! standard error.
//!
//! # What this program does not do
//! It runs no node (that is `wattled`), opens no network socket but to the HTTP API of a node or
//! witness, listens only as a witness, and takes a decision on no rule: what a node refuses is the
//! ledger's to say.
#![cfg_attr(test, allow(clippy::unwrap_used))]

use std::ffi::OsString;
use std::process::ExitCode;
use std::sync::OnceLock;

mod accounts;
mod args;
mod authority;
mod commands;
mod destination;
mod export;
mod export_price;
mod failure;
mod folder;
mod formula;
mod increment;
mod language;
mod leaves;
mod leg;
mod meter_file;
mod moment;
mod movable;
mod node_file;
mod order_name;
mod output;
mod park;
mod participant;
mod point;
mod promises;
mod published;
mod question;
mod records;
#[cfg(test)]
mod registered;
mod review;
mod schedule;
mod secret;
mod settings;
mod stage;
mod tariff_file;
mod trust;
mod verified;

use args::Args;
use failure::Failure;
use language::Language;
use output::Output;
use settings::Settings;
pub(crate) use wattle_words::{amount, shown};

static VERSION: OnceLock<&str> = OnceLock::new();

/// What `--version` tells.
fn version() -> &'static str {
    VERSION.get().copied().unwrap_or(env!("CARGO_PKG_VERSION"))
}

/// Runs the command line of this process. `version` is what `--version` tells.
pub fn main(version: &'static str) -> ExitCode {
    VERSION.get_or_init(|| version);
    let typed: Vec<OsString> = std::env::args_os().collect();
    let language = language::chosen(&typed, |name| std::env::var_os(name));
    speak(language);
    let parsed = match language {
        Language::En => wattle_program::parse(version, typed),
        Language::Zh => wattle_program::parse_in(version, typed, &language::translated),
    };
    let args: Args = match parsed {
        Ok(args) => args,
        Err(code) => return code,
    };
    match run(&args) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => failure.report(),
    }
}

/// All texts of this process are in one language from now on.
fn speak(language: Language) {
    wattle_agent::set_translator(language::Spoken);
    wattle_client::set_translator(language::Spoken);
    wattle_office::speaks_here();
    wattle_region::speaks_here();
    wattle_reports::speaks_here();
    wattle_efficiency::speaks_here();
    wattle_checks::speaks_here();
    wattle_verifier::speak();
    tr::set_translator!(language::Spoken);
    language::speak(language.into());
}

fn run(args: &Args) -> Result<(), Failure> {
    let settings = Settings::resolve(&args.global, |name| std::env::var_os(name))?;
    let mut output = Output::new(args.global.json, std::io::stdout().lock());
    commands::run(args.command.as_ref(), &settings, &mut output)?;
    output.finish()
}
