//! `wattle node init`: a node's keys, its public record and its configuration.

use std::fmt::Write as _;
use std::path::Path;

use tr::tr;
use wattle_client::api::RegisteredNode;
use wattle_formats::keys::PublicKey;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::NodeId;
use wattle_market::point::BuildingId;
use wattle_words::shown;

use super::args::NodeInitArgs;
use crate::shared::files::settings::Settings;
use crate::shared::files::{folder, secret};
use crate::shared::machines::authority::request::{Request, api_key, certificate_file};
use crate::shared::machines::node_config::CONFIG_FILE;
use crate::shared::machines::node_file::NodeFile;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// The node's public record, which `park init` reads.
pub(super) const RECORD_FILE: &str = "node.json";

/// The folder of the keys.
pub(super) const KEYS_FOLDER: &str = "keys";

/// The API's TLS key, which is separate from the five keys in the record.
pub(super) const API_KEY: &str = "keys/api.pem";

/// Generates a node's keys, and writes its public record.
pub(super) fn create(args: &NodeInitArgs, settings: &Settings) -> Result<NodeFile, Failure> {
    let data_dir = settings.data_dir()?;
    let passphrase = settings
        .passphrase_file
        .as_deref()
        .map(secret::from_file)
        .transpose()?;
    folder::create(data_dir)?;
    folder::must_be_new(data_dir, &[KEYS_FOLDER, RECORD_FILE, CONFIG_FILE])?;
    let keys = data_dir.join(KEYS_FOLDER);
    folder::create(&keys)?;
    let make = |name: &str| -> Result<PublicKey, Failure> {
        let passphrase = passphrase.as_ref().map(|text| text.as_str());
        Ok(secret::generate(&keys.join(format!("{name}.pem")), passphrase)?.public())
    };
    let node = RegisteredNode::of(&NodeRecord {
        id: NodeId(args.id),
        building: BuildingId(args.building),
        transport: make("transport")?,
        log: make("log")?,
        cosigner: make("cosigner")?,
        batch: make("batch")?,
        receipt: make("receipt")?,
    });
    let api = api_key(
        &data_dir.join(API_KEY),
        passphrase.as_ref().map(|text| text.as_str()),
    )?;
    let request = Request::make(node.id, args.api_listen, &args.api_names, &api)?;
    let record = NodeFile {
        node,
        certificate_request: Some(request),
    };
    let json = serde_json::to_string_pretty(&record).expect("a record is plain JSON");
    folder::write_new(
        &data_dir.join(RECORD_FILE),
        format!("{json}\n").as_bytes(),
        false,
    )?;
    Ok(record)
}

pub(super) fn run(
    args: &NodeInitArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let data_dir = settings.data_dir()?;
    let config = config(args, settings.passphrase_file.as_deref())?;
    let record = create(args, settings)?;
    folder::write_new(&data_dir.join(CONFIG_FILE), config.as_bytes(), true)?;
    let json = serde_json::to_string_pretty(&record).expect("a record is plain JSON");
    output.print(&record, |writer| writeln!(writer, "{json}"))?;
    let folder = shown::path(data_dir);
    if settings.passphrase_file.is_none() {
        inform!(
            "{}",
            tr!(
                "The node's keys are unencrypted so that it can start unattended. Restrict access \
                 to {folder}/keys.",
                folder
            )
        );
    }
    if args.api_listen.ip().is_unspecified() && args.api_names.is_empty() {
        inform!(
            "{}",
            tr!(
                "The API certificate will be valid for local connections only. For remote clients, \
                 add the node's address: wattle --data-dir {folder} node request --api-name \
                 ADDRESS",
                folder
            )
        );
    }
    let certificate = certificate_file(NodeId(args.id));
    let (whom, files) = if args.join {
        (
            tr!("registrar (wattle node register)"),
            "`registration`, `genesis`",
        )
    } else {
        (tr!("administrator (wattle park init)"), "`genesis`")
    };
    inform!(
        "{}",
        tr!(
            "Send {folder}/{RECORD_FILE} to the {whom}. Copy the files that they return ({files}, \
             `network.key` and `{certificate}`) into {folder}, check {folder}/{CONFIG_FILE}, and \
             start the node: wattled run --config {folder}/{CONFIG_FILE}",
            folder,
            RECORD_FILE,
            whom,
            files,
            certificate,
            CONFIG_FILE
        )
    );
    Ok(())
}

/// The configuration of `wattled`; paths in it are relative to its folder.
pub(super) fn config(
    args: &NodeInitArgs,
    passphrase_file: Option<&Path>,
) -> Result<String, Failure> {
    let mut document = toml::Table::new();
    let mut set = |key: &str, value: toml::Value| document.insert(key.to_owned(), value);
    let id = |id: u64| {
        i64::try_from(id).map(toml::Value::Integer).map_err(|_| {
            Failure::usage(
                tr!("node ID {id} is too large", id),
                tr!("number the nodes starting at 1"),
            )
        })
    };
    set("node", id(args.id)?);
    set("data_dir", ".".into());
    set("genesis", "genesis".into());
    if args.join {
        set("registration", "registration".into());
    }
    set("network_key", "network.key".into());
    set("api_listen", args.api_listen.to_string().into());
    set("p2p_listen", args.p2p_listen.to_string().into());
    if let Some(path) = passphrase_file {
        let absolute = std::path::absolute(path)
            .map_err(|error| Failure::file("find the passphrase file", path, &error))?;
        let text = absolute.into_os_string().into_string().map_err(|path| {
            let what = tr!("the path {} is not UTF-8", path.display());
            Failure::new(
                Exit::Failure,
                what,
                tr!("choose another path for the passphrase file"),
            )
        })?;
        set("passphrase_file", text.into());
    }
    let mut tls = toml::Table::new();
    tls.insert(
        "certificate".to_owned(),
        certificate_file(NodeId(args.id)).into(),
    );
    tls.insert("key".to_owned(), API_KEY.into());
    set("tls", tls.into());
    let mut peers = Vec::new();
    for (peer, address) in &args.peers {
        let mut entry = toml::Table::new();
        entry.insert("node".to_owned(), id(*peer)?);
        entry.insert("address".to_owned(), address.clone().into());
        peers.push(toml::Value::Table(entry));
    }
    if !peers.is_empty() {
        set("peers", peers.into());
    }
    let mut text =
        "# Configuration of wattled. Paths are relative to this file's directory.\n".to_owned();
    text.push_str(&document.to_string());
    if args.peers.is_empty() {
        let _ = write!(
            text,
            "\n# Add an entry for every other node in the park:\n# [[peers]]\n# node = {}\n# \
             address = \"10.0.0.2:9080\"\n",
            args.id + 1
        );
    }
    Ok(text)
}
