//! Stored receipts. Each file holds a promise: an event and the nodes' receipts for it.

use std::path::{Path, PathBuf};

use tr::tr;
use wattle_client::Client;
use wattle_client::Receipts;
use wattle_client::api::RegisteredNode;
use wattle_client::retrying;
use wattle_formats::genesis::Genesis;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::receipt::Promise;

use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};

/// The subdirectory of the data directory that holds the promises.
const FOLDER: &str = "receipts";

/// The park's nodes as one of them last reported them.
const NODES_FILE: &str = "node-keys.json";

/// The founding nodes and those registered since. The latter are taken on trust from the responding
/// node, since only an export can prove them. They are saved for [`saved_nodes`].
pub(crate) fn nodes(
    client: &Client,
    genesis: &Genesis,
    settings: &Settings,
) -> Result<Vec<NodeRecord>, Failure> {
    let reported = client.park()?.nodes;
    // With a read-only directory, the next check asks again.
    let _ = folder::write_json(&settings.data_dir()?.join(NODES_FILE), &reported);
    Ok(with_founders(&reported, genesis))
}

/// The last result of [`nodes`], or else the founding nodes.
pub(crate) fn saved_nodes(
    genesis: &Genesis,
    settings: &Settings,
) -> Result<Vec<NodeRecord>, Failure> {
    let saved: Option<Vec<RegisteredNode>> =
        folder::read_json(&settings.data_dir()?.join(NODES_FILE))?;
    Ok(with_founders(&saved.unwrap_or_default(), genesis))
}

fn with_founders(reported: &[RegisteredNode], genesis: &Genesis) -> Vec<NodeRecord> {
    let founders = &genesis.body().nodes;
    let is_later = |node: &&RegisteredNode| founders.iter().all(|known| known.id != node.id);
    let later = reported.iter().filter(is_later).map(RegisteredNode::record);
    founders.iter().cloned().chain(later).collect()
}

/// The data directory's receipt store.
pub(crate) fn receipts(settings: &Settings) -> Result<Receipts, Failure> {
    Ok(Receipts::new(&settings.data_dir()?.join(FOLDER)))
}

/// Resolves an argument that is either a file's path or an event's sequence number.
pub(crate) fn resolve_receipt_path(typed: &Path, settings: &Settings) -> Result<PathBuf, Failure> {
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

/// Parses a promise. The path is used only in the error message.
pub(crate) fn parse(path: &Path, bytes: &[u8]) -> Result<Promise, Failure> {
    Promise::parse(bytes).map_err(|error| {
        let next = tr!(
            "specify a file in receipts/, or a proof created by: wattle receipt prove RECEIPT \
             --out FILE"
        );
        let what = tr!("{} is not a receipt or an inclusion proof", path.display());
        Failure::of(Exit::Failure, &error, next).with_context(what)
    })
}

/// Atomically replaces a promise's file, after receipts were added.
pub(crate) fn replace(path: &Path, promise: &Promise) -> Result<(), Failure> {
    let new = path.with_extension("new");
    // Remove any temporary file left by an interrupted run.
    if new.exists() {
        retrying::remove_file(&new).map_err(|error| Failure::file("remove", &new, &error))?;
    }
    folder::write_new(&new, &promise.encode(), true)?;
    retrying::rename(&new, path).map_err(|error| Failure::file("replace", path, &error))
}

/// All promises in the data directory, sorted by file name.
pub(crate) fn all(settings: &Settings) -> Result<Vec<(PathBuf, Promise)>, Failure> {
    let receipts = receipts(settings)?;
    let failed = |error| Failure::file("list", receipts.folder(), &error);
    let read = |path: PathBuf| read(&path).map(|promise| (path, promise));
    let paths = receipts.files().map_err(failed)?;
    paths.into_iter().map(read).collect()
}
