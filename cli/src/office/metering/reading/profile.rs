//! Import profiles: the `--as` options and meter IDs that a source's files need.

use std::fs;
use std::path::Path;

use tr::tr;
use wattle_files::{ReadOptions, Series};
use wattle_formats::registration::MeterId;

use super::args::ImportArgs;
use crate::shared::files::{folder, meter_file};
use crate::shared::terminal::failure::Failure;

const HEADING: &str = "# Wattle import profile: one --as option or map:NAME=ID per line";

/// A saved profile combined with the command line, which takes precedence.
pub(super) struct Profile {
    pub(super) words: Vec<String>,
    pub(super) options: ReadOptions,
    /// Saved meter IDs. Unlike those of `--map`, they need not occur in every file.
    pub(super) map: Vec<(String, u32)>,
}

impl Profile {
    pub(super) fn load(args: &ImportArgs) -> Result<Profile, Failure> {
        let saved = args
            .profile
            .iter()
            .map(|path| format!("profile={}", path.display()));
        let all = meter_file::expand(&saved.chain(args.words.clone()).collect::<Vec<_>>())?;
        let (lines, words): (Vec<_>, Vec<_>) =
            all.into_iter().partition(|word| word.starts_with("map:"));
        let entry = |line: &String| {
            let parts = line["map:".len()..].rsplit_once('=');
            let entry = parts
                .and_then(|(name, id)| Some((name.trim().to_owned(), id.trim().parse().ok()?)));
            entry.ok_or_else(|| {
                Failure::usage(
                    tr!("invalid profile line {line}", line = format!("{line:?}")),
                    tr!("write it like map:Hall 3=17"),
                )
            })
        };
        let map = lines.iter().map(entry).collect::<Result<_, _>>()?;
        Ok(Profile {
            options: meter_file::options(&words)?,
            words,
            map,
        })
    }

    /// Writes the profile with the meters that were just resolved.
    pub(super) fn save<'a>(
        &self,
        path: &Path,
        meters: impl Iterator<Item = (&'a Series, MeterId)>,
    ) -> Result<(), Failure> {
        if path.exists() && !folder::read_lossy(path)?.contains(HEADING) {
            let what = tr!("{} exists and is not an import profile", path.display());
            return Err(Failure::usage(
                what,
                tr!("choose another file for --save-profile"),
            ));
        }
        let mut map = self.map.clone();
        for (series, meter) in meters {
            let title = series.title();
            map.retain(|(name, _)| *name != title);
            map.push((title, meter.0));
        }
        // These dates describe one file, not its layout.
        let words = self
            .words
            .iter()
            .filter(|word| !word.starts_with("date=") && !word.starts_with("since="));
        let lines = words
            .cloned()
            .chain(map.iter().map(|(name, id)| format!("map:{name}={id}")));
        let text = lines.fold(format!("{HEADING}\n"), |text, line| text + &line + "\n");
        fs::write(path, text).map_err(|error| Failure::file("write", path, &error))
    }
}
