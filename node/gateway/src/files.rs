//! Copies the files that a configuration names into the data directory, where the sandboxed
//! service can read them.

use crate::config::{map_files, profile_file};
use anyhow::Context as _;
use std::fs;
use std::path::{Path, PathBuf};
use tr::tr;
use wattle_client::durable;

/// The `files` directory of a gateway.
pub(crate) struct Store {
    /// The directory to which source paths are relative.
    source: PathBuf,
    /// The directory of the configuration that will name the copies.
    home: PathBuf,
    folder: PathBuf,
}

impl Store {
    pub(crate) fn new(source: &Path, config: &Path, data_dir: &Path) -> Store {
        Store {
            source: source.to_owned(),
            home: config.parent().unwrap_or(Path::new("")).to_owned(),
            folder: data_dir.join("files"),
        }
    }

    /// Copies a file without replacing a different one, and returns its path for the configuration.
    pub(crate) fn file(&self, file: &str) -> anyhow::Result<String> {
        let source = self.source.join(file);
        let bytes = fs::read(&source).with_context(|| tr!("cannot read {}", source.display()))?;
        let name = source.file_name().unwrap_or_default().to_string_lossy();
        let mut copy = self.folder.join(&*name);
        let mut number = 1;
        while fs::read(&copy).is_ok_and(|other| other != bytes) {
            number += 1;
            copy = self.folder.join(format!("{number}-{name}"));
        }
        durable::create_folder(&self.folder)
            .and_then(|()| durable::replace(&copy, &bytes))
            .with_context(|| tr!("cannot write {}", copy.display()))?;
        Ok(copy
            .strip_prefix(&self.home)
            .unwrap_or(&copy)
            .display()
            .to_string())
    }

    pub(crate) fn profile(&self, profile: &str) -> anyhow::Result<String> {
        match profile_file(profile) {
            Some(file) => Ok(self.file(file)? + &profile[file.len()..]),
            None => Ok(profile.to_owned()),
        }
    }

    pub(crate) fn address(&self, at: &str) -> anyhow::Result<String> {
        map_files(at, |file| self.file(file))
    }
}
