//! `wattle`: the command of a park's tenants, operators and regulators.
//!
//! # Layout
//! - `command_line`: the top-level commands, their help and their dispatch.
//! - `tenant`, `office`, `operator`, `owner` and `regulator`: one module for each command group,
//!   with its arguments. No group imports another.
//! - `shared`: what the groups share, such as settings, keys, signing, confirmation and output.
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
        $crate::shared::terminal::messages::print(format!($($argument)+))
    };
}

mod command_line;
mod office;
mod operator;
mod owner;
mod regulator;
mod shared;
mod tenant;

use std::ffi::OsString;
use std::io::{IsTerminal as _, Write};
use std::process::ExitCode;
use std::sync::OnceLock;

use tr::tr;
use wattle_client::system;
use wattle_words::language::{self, Language};

use crate::command_line::{Args, Command, dispatch, expansion};
use crate::shared::files::folder::SETUP_FILE;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

static VERSION: OnceLock<&str> = OnceLock::new();

/// The version that `--version` prints.
fn version() -> &'static str {
    VERSION.get().copied().unwrap_or(env!("CARGO_PKG_VERSION"))
}

/// Runs this process's command line. `version` is what `--version` prints.
pub fn main(version: &'static str) -> ExitCode {
    VERSION.get_or_init(|| version);
    abort_on_panic();
    system::exit_on_signals_as_init();
    system::with_large_stack(|| parse_and_run(version))
}

/// A bug in any thread ends the command, which would otherwise continue without that thread.
fn abort_on_panic() {
    let print = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        print(panic);
        std::process::abort();
    }));
}

fn parse_and_run(version: &'static str) -> ExitCode {
    let typed = expansion::expand(std::env::args_os());
    let language = Language::chosen(&typed, system::variable);
    set_process_language(language);
    if typed.len() == 1 && system::has_own_console() {
        explain_start();
        return ExitCode::SUCCESS;
    }

    let args = match parse(version, typed, language) {
        Ok(args) => args,
        Err(code) => return code,
    };
    match run(&args) {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => failure.report(),
    }
}

fn parse(
    version: &'static str,
    mut typed: Vec<OsString>,
    language: Language,
) -> Result<Args, ExitCode> {
    let parse = |typed: Vec<OsString>| match language {
        Language::English => wattle_program::parse(version, typed),
        Language::Chinese => wattle_program::parse_in(version, typed, &language::translated),
    };

    let args: Args = parse(typed.clone())?;
    let Some(flag) = args.report_file.implied_flag() else {
        return Ok(args);
    };
    let end = typed.iter().position(|it| it == "--");
    typed.insert(end.unwrap_or(typed.len()), flag.into());
    parse(typed)
}

/// Answers a double click, whose window would otherwise close before anyone could read it.
fn explain_start() {
    let text = tr::tr!(
        "Wattle is used by typing commands. To start:\n\
         1. Extract the ZIP file, and open the new directory.\n\
         2. Click the window's address bar, type cmd and press Enter.\n\
         3. Type this, with the link from your invitation: wattle login LINK\n\
         README.txt has the steps to your first bill. Press Enter to close this window."
    );
    println!("{text}");
    let _ = std::io::stdin().read_line(&mut String::new());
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
    wattle_verifier::enable_translation();
    tr::set_translator!(language::CatalogTranslator);
    language::set_language(language);
}

fn run(args: &Args) -> Result<(), Failure> {
    let settings = Settings::resolve(&args.global, |name| std::env::var_os(name))?;
    let Some(path) = &args.report_file.path else {
        if std::io::stdout().is_terminal() {
            wattle_words::terminal::fit_tables();
        }
        return run_into(args, &settings, std::io::stdout().lock());
    };

    // A check that fails still has a report.
    args.report_file.check(path, &settings)?;
    let mut report = Vec::new();
    let result = run_into(args, &settings, &mut report);
    match &result {
        // An earlier verdict must not outlive a verification that failed before it printed one.
        Err(failure @ Failure::Described(it)) if report.is_empty() => {
            if it.exit != Exit::Verification || !path.exists() {
                return result;
            }
            report = format!("{failure}\n").into_bytes();
        }
        _ => {}
    }

    let saved = args.report_file.save(path, &report);
    if saved.is_err() {
        std::io::stdout().write_all(&report)?;
    }
    result.and(saved)
}

fn run_into(args: &Args, settings: &Settings, writer: impl Write) -> Result<(), Failure> {
    let mut output = Output::new(args.global.json, writer).verbose(args.global.verbose);
    let result = dispatch::run(args.command.as_ref(), settings, &mut output);
    let result = result.map_err(|failure| with_start_hint(failure, args, settings));
    if let Err(failure) = &result {
        // The failure matters more than a reader that has left.
        let _ = output.print_stop(failure);
    }
    shared::changes::review::derived::after_command(settings);
    let returned = settings.return_files_to_owner();
    result.and(returned)?;
    output.finish()
}

/// Setup's park stops with its window, and no node answers then.
fn with_start_hint(mut failure: Failure, args: &Args, settings: &Settings) -> Failure {
    let has_node = settings
        .data_dir()
        .is_ok_and(|folder| folder.join(SETUP_FILE).exists());
    let is_setup = matches!(args.command, Some(Command::Setup(_)));

    if let Failure::Described(told) = &mut failure
        && told.exit == Exit::Unreachable
        && has_node
        && !is_setup
    {
        told.next = tr!(
            "if the park of this computer is stopped, start it with `wattle setup`. Otherwise, {}",
            told.next
        );
    }
    failure
}
