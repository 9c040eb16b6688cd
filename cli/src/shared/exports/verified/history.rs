//! The records of this computer's verifications, in `verified/PARK-ID` of the data directory.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_client::{durable, given};
use wattle_formats::export::Source;
use wattle_verdict::previous;
use wattle_verify::claim::Report;
use wattle_verify::previous::{RECORD_BYTES_MAX, RecordFile, Salt, VerifiedHistory, park_of};

use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};

const DIRECTORY: &str = "verified";

/// Where one park's records are.
pub(crate) struct Records<'a> {
    settings: &'a Settings,
    /// `None` if the export names no park, or the computer has no data directory.
    directory: Option<PathBuf>,
}

impl<'a> Records<'a> {
    /// Those of the park that an export or a view claims to be of.
    pub(crate) fn of(source: &dyn Source, settings: &'a Settings) -> Records<'a> {
        let place = settings.data_dir().ok().zip(park_of(source));
        Records {
            settings,
            directory: place.map(|(data, park)| data.join(DIRECTORY).join(park.to_string())),
        }
    }

    pub(crate) fn read(&self) -> Result<VerifiedHistory, Failure> {
        let Some(directory) = &self.directory else {
            return Ok(VerifiedHistory::default());
        };
        let mut salt = Salt::default();
        getrandom::fill(&mut salt)
            .map_err(|error| Failure::new(Exit::Failure, error.to_string(), tr!("try again")))?;

        let files = files(directory).map_err(|error| Failure::file("read", directory, &error))?;
        let name = directory.display().to_string();
        Ok(VerifiedHistory::new(name, files, Some(salt)))
    }

    /// Returns whether a verification that has passed is on record now.
    pub(crate) fn save(&self, report: &Report) -> bool {
        let Some(directory) = &self.directory else {
            return false;
        };
        let is_saved = report.records.iter().all(|record| {
            let saved = durable::create_folder(directory)
                .and_then(|()| durable::replace(&directory.join(&record.name), &record.bytes));
            saved.is_ok()
        });
        is_saved && self.settings.return_files_to_owner().is_ok()
    }

    /// For a command that prints no verdict.
    pub(crate) fn save_or_warn(&self, report: &Report) {
        if !self.save(report) {
            inform!("{}", tr!("warning: {}", previous::unsaved()));
        }
    }
}

/// A file that cannot be read counts as damaged.
fn files(directory: &Path) -> io::Result<Vec<RecordFile>> {
    let entries = match fs::read_dir(directory) {
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            return Ok(Vec::new());
        }
        entries => entries?,
    };
    let files = entries.map(|entry| {
        let entry = entry?;
        Ok(RecordFile {
            name: entry.file_name().to_string_lossy().into_owned(),
            bytes: given::read(&entry.path(), RECORD_BYTES_MAX as u64).unwrap_or_default(),
        })
    });
    files.collect()
}
