//! `wattle node certificate`: the registrar signs certificates for the APIs of nodes.

use std::path::Path;

use tr::tr;
use wattle_client::Credentials;
use wattle_client::trust::Trust;
use wattle_formats::registration::NodeId;

use super::args::NodeCertificateArgs;
use crate::client::authority::issued::Issued;
use crate::client::authority::request::{Request, certificate_file};
use crate::client::authority::{Authority, Certified};
use crate::client::enrollment::office;
use crate::client::failure::Failure;
use crate::client::node_file::NodeFile;
use crate::client::output::Output;
use crate::client::park::REGISTRAR_KEY;
use crate::client::settings::Settings;
use crate::client::trust::{GENESIS_FILE, read_genesis};
use crate::client::{folder, secret};

/// Copies of the latest certificates, because the originals may be moved to their nodes.
const ISSUED_FOLDER: &str = "issued";

pub(super) fn run(
    args: &NodeCertificateArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let folder = settings.data_dir()?;
    let requests = args.requests.iter().map(|path| read(path, folder));
    let moved = args.address.iter().map(|it| for_address(it, folder));
    let requests = requests.chain(moved).collect::<Result<Vec<Request>, _>>()?;
    let authority = match args.new_ca {
        true => Authority::create(settings)?,
        false => Authority::of_desk(settings)?,
    };
    let certified = requests
        .iter()
        .map(|request| authority.certify(request, args.days, folder));
    let certified = certified.collect::<Result<Vec<Certified>, _>>()?;
    folder::create(&folder.join(ISSUED_FOLDER))?;
    for one in &certified {
        let copy = folder.join(ISSUED_FOLDER).join(certificate_file(one.node));
        std::fs::copy(&one.file, &copy).map_err(|error| Failure::file("write", &copy, &error))?;
    }
    if let Some((_, address)) = &args.address {
        install(&certified[0], address, settings)?;
    }
    output.print(&certified, |writer| {
        for certified in &certified {
            writeln!(writer, "{}: {}", certified.file.display(), certified.text())?;
        }
        Ok(())
    })?;
    if args.address.is_none() {
        eprintln!(
            "{}",
            tr!(
                "Check the host names, then copy each file to the directory of its node's \
                 node.toml. Nodes that already use TLS load it within a minute."
            )
        );
    }
    Ok(())
}

/// The node's latest certificate, with the address's host among its names.
fn for_address((id, address): &(u64, String), data_dir: &Path) -> Result<Request, Failure> {
    let name = certificate_file(NodeId(*id));
    let mut latest = latest(&name, data_dir, data_dir).ok_or_else(|| {
        Failure::usage(
            tr!(
                "{} has no earlier certificate of this node",
                data_dir.display()
            ),
            tr!("create a request on the node's host: wattle --data-dir DATA node request"),
        )
    })?;
    let host = office::host(address).trim_matches(['[', ']']).to_owned();
    if !latest.names.contains(&host) {
        latest.names.push(host);
    }
    Request::renewing(NodeId(*id), latest)
}

/// The latest certificate of this name beside a request or in the data directory.
fn latest(name: &str, beside: &Path, data_dir: &Path) -> Option<Issued> {
    let places = [beside, &data_dir.join(ISSUED_FOLDER), data_dir];
    let issued = places.iter().filter_map(|it| Issued::read(&it.join(name)));
    issued.max_by_key(|issued| issued.from_s)
}

/// Sends a certificate to its node, and saves the address once the node proves that it has the key.
fn install(certified: &Certified, address: &str, settings: &Settings) -> Result<(), Failure> {
    let urls = [format!("https://{address}")];
    let credentials = Credentials {
        park: read_genesis(&settings.data_dir()?.join(GENESIS_FILE))?.park(),
        key: secret::read_key(settings, &settings.key_path(REGISTRAR_KEY)?)?,
    };
    // The old certificate may not name this address. The new one is public, and the request's
    // signature covers its hash, so an impostor gains nothing.
    let client = settings.connect(&urls)?.with_trust(Trust::anyone());
    let pem = folder::read(&certified.file)?;
    client
        .with_credentials(credentials)
        .install_certificate(&pem)?;
    settings.client_of(&urls)?.status()?;
    office::save_address(certified.node, address, settings)
}

/// A request, or a `node.json`. The request in that file dates from `node init`, so the node's
/// latest certificate takes precedence.
fn read(path: &Path, data_dir: &Path) -> Result<Request, Failure> {
    let text = folder::read_text(path)?;
    if text.contains("-----BEGIN") && !text.trim_start().starts_with('{') {
        return Request::parse(&text);
    }
    let file = NodeFile::parse(path, &text)?;
    let (request, name) = (file.request()?, certificate_file(file.node.id));
    if let Some(latest) = latest(&name, path.parent().unwrap_or(path), data_dir) {
        return Request::renewing(file.node.id, latest);
    }
    request.ok_or_else(|| {
        Failure::usage(
            tr!("{} contains no certificate request", path.display()),
            tr!("create a request on the node's host: wattle --data-dir DATA node request"),
        )
    })
}
