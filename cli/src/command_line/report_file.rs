//! `--out` for the reports that have no such flag of their own.
//!
//! PowerShell 5.1 decodes redirected output in the console's code page, which garbles Chinese.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command, value_parser};
use tr::tr;
use wattle_client::system;
use wattle_formats::saved_text;

use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

const ID: &str = "report_file";
/// This much of an existing file is examined before it is replaced.
const SAMPLE_BYTES: u64 = 64 * 1024;
const REPORT_EXTENSIONS: [&str; 4] = ["csv", "html", "json", "txt"];
/// The copy of a replaced file gets this extension, followed by a number.
const COPY_EXTENSION: &str = "replaced-";
/// The reports that have no `--format`.
const PLAIN_REPORTS: [&str; 24] = [
    "agent backtest",
    "balance",
    "billing corrections",
    "billing payment list",
    "billing status",
    "book",
    "certificate list",
    "contract list",
    "correct check",
    "doctor",
    "log next-policy",
    "log policy",
    "metering list",
    "metering losses",
    "months",
    "orders",
    "park list",
    "price-index",
    "prices",
    "region status",
    "statement explain",
    "status",
    "trades",
    "verify",
];

/// The file that `--out` names, with what is needed to save a report in it.
#[derive(Debug, Default)]
pub(crate) struct ReportFile {
    pub(crate) path: Option<PathBuf>,
    /// The value of `--format`, if the command has that flag.
    format: Option<String>,
    is_format_typed: bool,
    /// All other arguments, any of which may name an input.
    inputs: Vec<PathBuf>,
}

/// Adds the flag to the command at `path`, if that is a report without one.
pub(super) fn add_flag(command: Command, path: &str) -> Command {
    let has = |flag| {
        command
            .get_arguments()
            .any(|it| it.get_long() == Some(flag))
    };
    if has("out") || !(has("format") || PLAIN_REPORTS.contains(&path)) {
        return command;
    }

    command.arg(
        Arg::new(ID)
            .long("out")
            .value_name("FILE")
            .value_parser(value_parser!(PathBuf))
            .help("Save the report in this file, whose extension sets the default format"),
    )
}

impl ReportFile {
    /// The flag that the file's extension stands for, unless a format was typed.
    pub(crate) fn implied_flag(&self) -> Option<String> {
        match self.extension().filter(|_| !self.is_format_typed)?.as_str() {
            "json" => Some("--json".to_owned()),
            format @ ("csv" | "html") if self.format.is_some() => {
                Some(format!("--format={format}"))
            }
            _ => None,
        }
    }

    /// Fails if the file's name promises another format, or if it is a key or an input.
    pub(crate) fn check(&self, path: &Path, settings: &Settings) -> Result<(), Failure> {
        let extension = self.extension().unwrap_or_default();
        let is_unavailable = match extension.as_str() {
            "csv" | "html" => self.format.is_none(),
            other => ["pdf", "xls", "xlsx"].contains(&other),
        };
        if is_unavailable {
            return Err(Failure::usage(
                tr!("this report cannot be saved as .{}", extension),
                if self.format.is_some() {
                    tr!("use .txt, .json or a format that --help lists")
                } else {
                    tr!("use .txt or .json")
                },
            ));
        }

        let Ok(existing) = path.canonicalize() else {
            return Ok(());
        };
        let configured = [
            settings.data_dir().ok(),
            settings.ca.as_deref(),
            settings.passphrase_file.as_deref(),
        ];
        let mut inputs = self
            .inputs
            .iter()
            .map(PathBuf::as_path)
            .chain(configured.into_iter().flatten());
        let is_input = inputs.any(|input| {
            input
                .canonicalize()
                .is_ok_and(|it| existing.starts_with(it))
        });
        let is_key = || {
            ["key", "pem"].contains(&extension.as_str()) || start_of(path).contains("-----BEGIN ")
        };
        if is_input || !existing.is_file() || extension.starts_with(COPY_EXTENSION) || is_key() {
            return Err(protected(path));
        }
        Ok(())
    }

    /// Saves a report. A CSV gets the byte order mark without which Excel garbles Chinese.
    pub(crate) fn save(&self, path: &Path, report: &[u8]) -> Result<(), Failure> {
        // A table with other columns is probably another command's input.
        let text = saved_text::lossy(report);
        let old = start_of(path);
        let is_table = self.extension().as_deref() == Some("csv");
        if is_table && !old.is_empty() && old.lines().next() != text.lines().next() {
            return Err(protected(path));
        }

        // A passphrase file has one line, and nothing tells it from a short report.
        let extension = self.extension().unwrap_or_default();
        let is_report = REPORT_EXTENSIONS.contains(&&*extension) && old.trim().lines().count() != 1;
        if path.exists() && !is_report {
            let copy = keep_copy(path).map_err(|error| Failure::file("write", path, &error))?;
            inform!("{}", tr!("The earlier file is kept as {}", copy.display()));
        }

        let is_csv = self.format.as_deref() == Some("csv");
        let mark = if is_csv { saved_text::MARK } else { "" };
        folder::replace(path, [mark, &text].concat().as_bytes())?;
        inform!("{}", tr!("Saved {}", path.display()));
        Ok(())
    }

    fn extension(&self) -> Option<String> {
        let extension = self.path.as_ref()?.extension()?.to_str()?.to_lowercase();
        Some(if extension == "htm" {
            "html".to_owned()
        } else {
            extension
        })
    }
}

/// Durably copies a file to the first free name beside it, for its owner alone.
fn keep_copy(path: &Path) -> io::Result<PathBuf> {
    let numbered = |number: u32| path.with_added_extension(format!("{COPY_EXTENSION}{number}"));
    let copy = (1..).map(numbered).find(|it| !it.exists());
    let copy = copy.expect("a directory has a free name");

    let mut original = File::open(path)?;
    let mut file = system::create_private(&copy)?;
    io::copy(&mut original, &mut file)?;
    file.sync_all()?;
    system::sync_parent(&copy).map(|()| copy)
}

fn start_of(path: &Path) -> String {
    let mut bytes = Vec::new();
    let _ = File::open(path).and_then(|it| it.take(SAMPLE_BYTES).read_to_end(&mut bytes));
    saved_text::lossy(&bytes)
}

fn protected(path: &Path) -> Failure {
    Failure::usage(
        tr!(
            "{} may be a key or an input, and will not be overwritten",
            path.display()
        ),
        tr!("choose another --out"),
    )
}

impl clap::FromArgMatches for ReportFile {
    fn from_arg_matches(root: &ArgMatches) -> Result<ReportFile, clap::Error> {
        let mut file = ReportFile::default();
        file.update_from_arg_matches(root)?;
        Ok(file)
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        for id in matches.ids().map(clap::Id::as_str) {
            let mut values = matches.get_raw(id).into_iter().flatten().map(PathBuf::from);
            let is_typed = matches.value_source(id) == Some(ValueSource::CommandLine);
            self.is_format_typed |= is_typed && ["format", "json"].contains(&id);
            match id {
                ID => self.path = values.next(),
                "format" => self.format = values.next().map(|it| it.display().to_string()),
                _ => self.inputs.extend(values),
            }
        }

        match matches.subcommand() {
            Some((_, below)) => self.update_from_arg_matches(below),
            None => Ok(()),
        }
    }
}

/// The flag belongs to the subcommands, which get it from [`add_flag`].
impl clap::Args for ReportFile {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}

#[cfg(test)]
mod tests {
    use super::super::help::{descendants, tree};
    use super::*;

    fn report_to(path: &Path) -> Result<(), Failure> {
        let file = ReportFile {
            path: Some(path.to_owned()),
            ..ReportFile::default()
        };
        let settings = Settings::resolve(&Default::default(), |_| None)?;
        file.check(path, &settings)?;
        file.save(path, b"a report\nof two lines\n")
    }

    #[test]
    fn a_file_that_may_not_be_a_report_is_copied_before_it_is_replaced() {
        let directory = tempfile::tempdir().unwrap();
        let files = [
            ("pass.txt", "Xk9,mP2#vL8q\n"),
            ("pass.txt", "Correct horse battery staple.\r\n\r\n"),
            ("pass.json", "[q8Zr!u2Wn"),
            ("口令", "钢铁园区的恢复口令。\n"),
            ("policy", "log a\nquorum b\n"),
            ("node.toml", "node = 1\ndata_dir = '.'\n"),
        ];
        for (name, text) in files {
            std::fs::write(directory.path().join(name), text).unwrap();
            report_to(&directory.path().join(name)).unwrap();
        }

        for (index, (name, text)) in files.iter().enumerate() {
            let number = files[..=index].iter().filter(|it| it.0 == *name).count();
            let copy = directory.path().join(format!("{name}.replaced-{number}"));
            assert!(report_to(&copy).is_err());
            assert_eq!(std::fs::read_to_string(&copy).unwrap(), *text);
            assert!(system::is_private(&copy));
        }
    }

    #[test]
    fn an_earlier_report_is_replaced_without_a_copy() {
        let directory = tempfile::tempdir().unwrap();
        for _ in 0..2 {
            report_to(&directory.path().join("draft.TXT")).unwrap();
        }
        assert_eq!(directory.path().read_dir().unwrap().count(), 1);
    }

    #[test]
    fn every_listed_report_has_the_flag() {
        let root = tree();
        let mut commands = descendants(&root);
        commands.retain(|(_, it)| it.get_arguments().any(|it| it.get_id() == ID));
        for report in PLAIN_REPORTS {
            assert!(commands.iter().any(|it| it.0 == report), "{report}");
        }
    }
}
