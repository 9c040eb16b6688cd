//! The files of a machine that joins.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use tr::tr;
use wattle_formats::hex;
use wattle_formats::registration::NodeId;

use crate::operator::node::args::NodeInitArgs;
use crate::operator::node::init::{self, API_KEY, KEYS_FOLDER, RECORD_FILE};
use crate::shared::client::park::REGISTRAR_KEY;
use crate::shared::client::trust::GENESIS_FILE;
use crate::shared::files::settings::Settings;
use crate::shared::files::{folder, secret};
use crate::shared::machines::authority::request::{Request, api_key, certificate_file};
use crate::shared::machines::node_config::{CONFIG_FILE, NodeConfig};
use crate::shared::machines::node_file::NodeFile;
use crate::shared::terminal::failure::{Exit, Failure};

/// Collects an old node's files, and then becomes `retired-N`.
const RETIRING: &str = "retiring";

/// The machine's record. Keys from an earlier attempt are kept, and a member keeps its ID too.
pub(in crate::operator) fn record(
    node: &NodeInitArgs,
    settings: &Settings,
) -> Result<NodeFile, Failure> {
    let data = settings.data_dir()?;
    let path = data.join(RECORD_FILE);
    let marker = data.join("keys.incomplete");
    if marker.exists() {
        folder::remove(&data.join(KEYS_FOLDER)).and(folder::remove(&path))?;
    }
    if !path.exists() {
        folder::create(data)?;
        folder::must_be_new(data, &[KEYS_FOLDER, CONFIG_FILE])?;
        folder::replace(&marker, b"")?;
        let record = init::create(node, settings)?;
        return folder::remove(&marker).map(|()| record);
    }
    let mut record = NodeFile::read(&path)?;
    if !data.join(CONFIG_FILE).exists() {
        record.node.id = NodeId(node.id);
    }
    let passphrase = settings
        .passphrase_file
        .as_deref()
        .map(secret::from_file)
        .transpose()?;
    let key = api_key(
        &data.join(API_KEY),
        passphrase.as_ref().map(|text| text.as_str()),
    )?;
    record.certificate_request = Some(Request::make(
        record.node.id,
        node.api_listen,
        &node.api_names,
        &key,
    )?);
    folder::write_json(&path, &record).map(|()| record)
}

/// Stores the park's files, and then the configuration.
pub(in crate::operator) fn install(
    files: &BTreeMap<String, String>,
    mut node: NodeInitArgs,
    settings: &Settings,
) -> Result<(), Failure> {
    let data = settings.data_dir()?;
    let file = |name: &str| hex::decode(files.get(name)?).ok();
    if fs::read(data.join(GENESIS_FILE)).is_ok_and(|own| Some(own) != file(GENESIS_FILE)) {
        let what = tr!("{} belongs to another park", data.display());
        return Err(Failure::new(
            Exit::Failure,
            what,
            tr!("choose another --data-dir"),
        ));
    }
    for name in [
        "network.key",
        "display-name",
        "registration",
        &certificate_file(NodeId(node.id)),
        GENESIS_FILE,
    ] {
        file(name).map_or(Ok(()), |bytes| folder::replace(&data.join(name), &bytes))?;
    }
    node.join = data.join("registration").exists();
    let config = if data.join(CONFIG_FILE).exists() {
        with_addresses(data, &node)?
    } else {
        init::config(&node, settings.passphrase_file.as_deref())?
    };
    folder::replace(&data.join(CONFIG_FILE), config.as_bytes())
}

/// A member's configuration, listening where its application says. The rest stays as it is.
fn with_addresses(data: &Path, node: &NodeInitArgs) -> Result<String, Failure> {
    let line = |line: &str| match line.split_once('=').map(|(key, _)| key.trim()) {
        Some("api_listen") => format!("api_listen = \"{}\"\n", node.api_listen),
        Some("p2p_listen") => format!("p2p_listen = \"{}\"\n", node.p2p_listen),
        _ => format!("{line}\n"),
    };
    Ok(folder::read_lossy(&data.join(CONFIG_FILE))?
        .lines()
        .map(line)
        .collect())
}

/// Moves everything of the old node into a subdirectory.
pub(in crate::operator) fn retire(settings: &Settings) -> Result<(), Failure> {
    let data = settings.data_dir()?;
    if data.join(REGISTRAR_KEY).exists() {
        let what = tr!("{} also holds the office's keys", data.display());
        return Err(Failure::usage(what, tr!("choose another --data-dir")));
    }
    folder::create(&data.join(RETIRING))?;
    finish_retiring(settings)
}

pub(super) fn finish_retiring(settings: &Settings) -> Result<(), Failure> {
    let data = settings.data_dir()?;
    let staging = data.join(RETIRING);
    if !staging.exists() {
        return Ok(());
    }
    let passphrase = settings
        .passphrase_file
        .as_ref()
        .and_then(|it| it.canonicalize().ok());
    for entry in fs::read_dir(data)? {
        let (path, name) = entry.map(|it| (it.path(), it.file_name()))?;
        let is_passphrase = passphrase.is_some() && path.canonicalize().ok() == passphrase;
        if !name.to_string_lossy().starts_with("retir") && name != "lost+found" && !is_passphrase {
            folder::rename(&path, &staging.join(name))?;
        }
    }
    let id = NodeConfig::read(&staging).map_or(0, |it| it.node);
    let kept = (id..)
        .map(|it| data.join(format!("retired-{it}")))
        .find(|it| !it.exists());
    let kept = kept.expect("a directory has a free name");
    folder::rename(&staging, &kept)?;
    let text = tr!(
        "The old node's data is now in {}. Copy any settings that you added to its node.toml.",
        kept.display()
    );
    inform!("{text}");
    Ok(())
}
