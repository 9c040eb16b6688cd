//! Receipts on disk: for each event that a node took, the event and what was promised for it.

use std::fs;
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_client::Receipts;
use wattle_formats::receipt::Promise;

use crate::client::failure::{Exit, Failure};
use crate::client::folder;
use crate::client::settings::Settings;

/// Promises of the data folder.
const FOLDER: &str = "receipts";

/// The receipts of a data folder.
pub(crate) fn receipts(settings: &Settings) -> Result<Receipts, Failure> {
    Ok(Receipts::new(&settings.data_dir()?.join(FOLDER)))
}

/// The file that was typed, or that of the event with the number that was typed.
pub(crate) fn named(typed: &Path, settings: &Settings) -> Result<PathBuf, Failure> {
    let number = typed.to_str().and_then(|text| text.parse::<u64>().ok());
    let Some(number) = number.filter(|_| !typed.exists()) else {
        return Ok(typed.to_owned());
    };
    let of_number = |(_, promise): &(PathBuf, Promise)| promise.event.body().sequence == number;
    let mut found = all(settings)?.into_iter().filter(of_number);
    match (found.next(), found.next()) {
        (Some((path, _)), None) => Ok(path),
        (Some(_), Some(_)) => Err(Failure::usage(
            tr!(
                "several keys in this directory have a receipt with sequence number {}",
                number
            ),
            tr!("specify the receipt's file, as listed by: wattle receipt list --json"),
        )),
        (None, _) => Err(Failure::usage(
            tr!("no receipt has sequence number {}", number),
            tr!("list your receipts: wattle receipt list"),
        )),
    }
}

/// Reads a promise.
pub(crate) fn read(path: &Path) -> Result<Promise, Failure> {
    parse(path, &folder::read(path)?)
}

/// Reads a promise's bytes, which came from a file.
pub(crate) fn parse(path: &Path, bytes: &[u8]) -> Result<Promise, Failure> {
    Promise::parse(bytes).map_err(|error| {
        let next = tr!("specify a file in receipts/, or a proof created by: wattle receipt prove");
        let mut failure = Failure::of(Exit::Failure, &error, &next);
        if let Failure::Told(told) = &mut failure {
            let what = tr!("{} is not a receipt or an inclusion proof", path.display());
            told.chain.insert(0, what);
        }
        failure
    })
}

/// Puts a promise with more receipts in the place of a file.
pub(crate) fn replace(path: &Path, promise: &Promise) -> Result<(), Failure> {
    let new = path.with_extension("new");
    // What an interrupted run left is worth nothing.
    if new.exists() {
        fs::remove_file(&new).map_err(|error| Failure::file("remove", &new, &error))?;
    }
    folder::write_new(&new, &promise.encode(), true)?;
    fs::rename(&new, path).map_err(|error| Failure::file("replace", path, &error))
}

/// All promises of the data folder, by file name.
pub(crate) fn all(settings: &Settings) -> Result<Vec<(PathBuf, Promise)>, Failure> {
    let receipts = receipts(settings)?;
    let failed = |error| Failure::file("list", receipts.folder(), &error);
    let read = |path: PathBuf| read(&path).map(|promise| (path, promise));
    let paths = receipts.files().map_err(failed)?;
    paths.into_iter().map(read).collect()
}
