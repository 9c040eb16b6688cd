//! `wattle`: the command of a park's tenants, operators and regulators.
//!
//! # Layout
//! - `command_line`: the top-level commands, their help and their dispatch.
//! - `tenant`, `office`, `operator` and `regulator`: one module for each command group, with its
//!   arguments. No group imports another.
//! - `client`: what the groups share, such as settings, keys, signing, confirmation and output.
//!
//! # Exit codes
//! 0 success, 1 failure, 2 invalid usage, 4 rejected by a ledger rule, 5 verification failed, 6 no
//! node reachable, 7 no quorum. Data goes to standard output, and messages to standard error.
//!
//! # What this program does not do
//! It does not run a node, which is `wattled`'s job, and it decides no rule: the ledger determines
//! what is rejected. It listens for connections only as a witness, or while machines join a park.
#![cfg_attr(test, allow(clippy::unwrap_used))]

/// Prints a line on standard error, wrapped between words if that is a terminal.
macro_rules! inform {
    ($($argument:tt)+) => {
        eprintln!("{}", $crate::client::failure::for_stderr(format!($($argument)+)))
    };
}

mod client;
mod command_line;
mod office;
mod operator;
mod regulator;
mod tenant;

use std::ffi::OsString;
use std::io::IsTerminal as _;
use std::process::ExitCode;
use std::sync::OnceLock;

use wattle_client::system;
use wattle_words::language::{self, Language};

use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::settings::Settings;
use crate::command_line::{Args, dispatch};

static VERSION: OnceLock<&str> = OnceLock::new();

/// The version that `--version` prints.
fn version() -> &'static str {
    VERSION.get().copied().unwrap_or(env!("CARGO_PKG_VERSION"))
}

/// Runs this process's command line. `version` is what `--version` prints.
pub fn main(version: &'static str) -> ExitCode {
    VERSION.get_or_init(|| version);
    system::with_large_stack(|| parse_and_run(version))
}

fn parse_and_run(version: &'static str) -> ExitCode {
    let typed: Vec<OsString> = std::env::args_os().collect();
    let language = Language::chosen(&typed, system::variable);
    set_process_language(language);
    if std::io::stdout().is_terminal() {
        wattle_words::terminal::fit_tables();
    }
    let parsed = match language {
        Language::English => wattle_program::parse(version, typed),
        Language::Chinese => wattle_program::parse_in(version, typed, &language::translated),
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

/// Sets the language of all of this process's messages.
fn set_process_language(language: Language) {
    wattle_agent::set_translator(language::CatalogTranslator);
    wattle_client::set_translator(language::CatalogTranslator);
    wattle_defaults::enable_translation();
    wattle_office::enable_translation();
    wattle_pages::enable_translation();
    wattle_region::enable_translation();
    wattle_reports::enable_translation();
    wattle_efficiency::enable_translation();
    wattle_checks::enable_translation();
    wattle_verifier::enable_translation();
    tr::set_translator!(language::CatalogTranslator);
    language::set_language(language);
}

fn run(args: &Args) -> Result<(), Failure> {
    let settings = Settings::resolve(&args.global, |name| std::env::var_os(name))?;
    let mut output =
        Output::new(args.global.json, std::io::stdout().lock()).verbose(args.global.verbose);
    let result = dispatch::run(args.command.as_ref(), &settings, &mut output);
    client::review::derived::after_command(&settings);
    let returned = settings.return_files_to_owner();
    result.and(returned)?;
    output.finish()
}
