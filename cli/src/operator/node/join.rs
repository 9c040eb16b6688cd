//! `wattle node join`: makes this machine a node of the park that issued a token.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;
use std::process::Command;

use tr::tr;
use wattle_client::durable;
use wattle_formats::hex;
use wattle_formats::registration::NodeId;

use super::args::{NodeInitArgs, NodeJoinArgs};
use super::init::{self, API_KEY, RECORD_FILE};
use crate::client::authority::request::{Request, api_key, certificate_file};
use crate::client::enrollment::{Answer, Application, Channel};
use crate::client::failure::{Exit, Failure};
use crate::client::node_config::CONFIG_FILE;
use crate::client::node_file::NodeFile;
use crate::client::output::Output;
use crate::client::settings::Settings;
use crate::client::trust::GENESIS_FILE;
use crate::client::{folder, secret};

/// The directory of the packaged service.
const SERVICE_DIR: &str = "/var/lib/wattle";

pub(super) fn run(
    args: &NodeJoinArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let data = settings.data_dir()?;
    let (mut channel, own) = Channel::connect(&args.token)?;
    let listen = args.listen.unwrap_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED));
    let own = if listen.is_unspecified() { own } else { listen };
    let address = |port| match &args.host_name {
        Some(name) => format!("{name}:{port}"),
        None => SocketAddr::new(own, port).to_string(),
    };
    let mut node = NodeInitArgs {
        id: args.token.node,
        building: args
            .building
            .unwrap_or(u16::try_from(args.token.node).unwrap_or(u16::MAX)),
        api_listen: SocketAddr::new(listen, args.api_port),
        p2p_listen: SocketAddr::new(listen, args.p2p_port),
        api_names: args
            .host_name
            .iter()
            .cloned()
            .chain([own.to_string()])
            .collect(),
        join: false,
        peers: Vec::new(),
    };
    let application = Application {
        secret: args.token.secret.clone(),
        record: record(&node, settings)?,
        api: address(args.api_port),
        p2p: address(args.p2p_port),
    };
    let lost = |error| {
        let what = tr!("the office ended the connection ({})", error);
        Failure::new(
            Exit::Unreachable,
            what,
            tr!("check the office's screen, and ask for a new token"),
        )
    };
    channel.send(&application).map_err(lost)?;
    eprintln!(
        "{}",
        tr!(
            "Give the registrar this fingerprint: {}",
            application.fingerprint()
        )
    );
    let refused = |what| {
        Err(Failure::new(
            Exit::Refused,
            what,
            tr!("check the office's screen, and ask for a new token"),
        ))
    };
    let (files, peers) = match channel.receive().map_err(lost)? {
        Answer::UnknownToken => return refused(tr!("the office did not issue this token")),
        Answer::UsedToken => return refused(tr!("this token has already been used")),
        Answer::NotConfirmed => return refused(tr!("the registrar did not confirm this machine")),
        Answer::Admitted { files, peers } => (files, peers),
    };
    let id = application.record.node.id;
    let names = [
        "network.key",
        "display-name",
        "registration",
        &certificate_file(id),
        GENESIS_FILE,
    ];
    let files = names
        .into_iter()
        .filter_map(|name| Some((name, hex::decode(files.get(name)?).ok()?)));
    let files: Vec<(&str, Vec<u8>)> = files.collect();
    let is_foreign = |(name, bytes): &(&str, Vec<u8>)| {
        *name == GENESIS_FILE && std::fs::read(data.join(name)).is_ok_and(|own| own != *bytes)
    };
    if files.iter().any(is_foreign) {
        let what = tr!("{} belongs to another park", data.display());
        return Err(Failure::new(
            Exit::Failure,
            what,
            tr!("choose another --data-dir"),
        ));
    }
    for (name, bytes) in &files {
        write(&data.join(name), bytes)?;
    }
    // A member that joins again only gets a certificate for its new address.
    if !data.join(CONFIG_FILE).exists() {
        (node.id, node.peers, node.join) = (id.0, peers, data.join("registration").exists());
        write(
            &data.join(CONFIG_FILE),
            init::config(&node, settings.passphrase_file.as_deref())?.as_bytes(),
        )?;
    }
    settings.return_files_to_owner()?;
    let text = match start_service(data) {
        true => tr!(
            "Node {} has joined. It is running, and so is its backup.",
            id
        ),
        false => tr!(
            "Node {0} has joined. Start it: wattled run --config {1}",
            id,
            data.join(CONFIG_FILE).display()
        ),
    };
    output.print(&application.record, |writer| writeln!(writer, "{text}"))
}

/// The machine's record. Keys from an earlier attempt are kept, and a member keeps its ID too.
fn record(node: &NodeInitArgs, settings: &Settings) -> Result<NodeFile, Failure> {
    let data = settings.data_dir()?;
    let path = data.join(RECORD_FILE);
    if !path.exists() {
        return init::create(node, settings);
    }
    let mut record = NodeFile::read(&path)?;
    if !data.join(GENESIS_FILE).exists() {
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
    write(
        &path,
        &serde_json::to_vec_pretty(&record).expect("a record is plain JSON"),
    )?;
    Ok(record)
}

fn write(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    if !path.exists() {
        return folder::write_new(path, bytes, true);
    }
    if std::fs::read(path).is_ok_and(|own| own == bytes) {
        return Ok(());
    }
    durable::replace(path, bytes).map_err(|error| Failure::file("write", path, &error))
}

/// Starts the packaged service, which starts the backup too.
fn start_service(data: &Path) -> bool {
    let is_packaged = data == Path::new(SERVICE_DIR) && Path::new("/run/systemd/system").exists();
    let start = || {
        Command::new("systemctl")
            .args(["enable", "--now", "--no-ask-password", "wattled"])
            .status()
    };
    is_packaged && start().is_ok_and(|status| status.success())
}
