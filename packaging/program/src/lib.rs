//! Startup code shared by all binaries: `--version`, usage errors, and man pages and shell
//! completions generated from their arguments.
//!
//! ```
//! use clap::Parser;
//!
//! /// Says hello.
//! #[derive(Parser)]
//! #[command(name = "hello")]
//! struct Arguments {
//!     #[command(subcommand)]
//!     command: Command,
//! }
//!
//! #[derive(clap::Subcommand)]
//! enum Command {
//!     /// To everybody.
//!     All,
//! }
//!
//! let typed = ["hello".into(), "all".into()];
//! let arguments: Arguments = wattle_program::parse("1.0.0 (3f2a9c81d0be)", typed).unwrap();
//! assert!(matches!(arguments.command, Command::All));
//! ```
//!
//! **What this crate does not do.** It defines no command except `manual`, and reads no settings.
#![cfg_attr(test, allow(clippy::unwrap_used))]

mod manual;
mod words;

use clap::{Command, Parser, value_parser};
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

pub use words::{INSTALLED, WORDS};

/// The command that each program has besides its own.
const MANUAL: &str = "manual";

/// Parses the command line, whose first word is the program's name.
///
/// # Errors
/// The code to exit with: 0 after printing the version or help or writing the manual, 1 if the
/// manual cannot be written, and 2 after a usage error.
pub fn parse<P: Parser>(
    version: &'static str,
    arguments: impl IntoIterator<Item = OsString>,
) -> Result<P, ExitCode> {
    parse_command(
        command::<P>(version),
        version,
        arguments,
        INSTALLED,
        |error| {
            // Ignore write errors, because the reader may have closed the pipe.
            let _ = error.print();
        },
    )
}

/// Like `parse`, in another language. `translate` maps English text to its translation, and returns
/// unknown text unchanged. It is called for every help text and for [`WORDS`] and
/// [`INSTALLED`].
///
/// # Errors
/// As [`parse`].
pub fn parse_in<P: Parser>(
    version: &'static str,
    arguments: impl IntoIterator<Item = OsString>,
    translate: &dyn Fn(&str) -> String,
) -> Result<P, ExitCode> {
    let command = words::translated(command::<P>(version), translate);
    parse_command(
        command,
        version,
        arguments,
        &translate(INSTALLED),
        |error| {
            words::print(error, translate);
        },
    )
}

fn parse_command<P: Parser>(
    parser: Command,
    version: &'static str,
    arguments: impl IntoIterator<Item = OsString>,
    installed: &str,
    print: impl FnOnce(&clap::Error),
) -> Result<P, ExitCode> {
    let parsed = parser.try_get_matches_from(arguments).and_then(|typed| {
        let folder = typed.subcommand_matches(MANUAL);
        let folder = folder.and_then(|typed| typed.get_one::<PathBuf>("folder"));
        match folder {
            Some(folder) => Ok(Err(write_manual(command::<P>(version), folder, installed))),
            None => P::from_arg_matches(&typed).map(Ok),
        }
    });
    parsed.unwrap_or_else(|error| {
        print(&error);
        Err(ExitCode::from(u8::try_from(error.exit_code()).unwrap_or(2)))
    })
}

/// The full command tree of a program, including `manual`.
pub fn command<P: Parser>(version: &'static str) -> Command {
    let folder = clap::Arg::new("folder")
        .value_name("DIR")
        .required(true)
        .value_parser(value_parser!(PathBuf))
        .help("Target directory: ~/.local/share for you, /usr/local/share for all users");
    let manual = Command::new(MANUAL)
        .about("Install man pages and shell completions for bash, fish and zsh")
        .arg(folder);
    P::command().version(version).subcommand(manual)
}

fn write_manual(program: Command, folder: &std::path::Path, heading: &str) -> ExitCode {
    match manual::write(program, folder) {
        Ok(paths) => {
            eprintln!("{heading}");
            paths.iter().for_each(|it| eprintln!("  {}", it.display()));
            ExitCode::SUCCESS
        }
        Err((path, error)) => {
            let path = path.display();
            eprintln!("error: cannot write {path}: {error}\nnext: choose a writable directory");
            ExitCode::FAILURE
        }
    }
}
