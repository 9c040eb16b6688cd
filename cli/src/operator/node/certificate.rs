//! `wattle node certificate`: the registrar signs certificates for the APIs of nodes.

use std::path::Path;

use tr::tr;
use wattle_client::Credentials;

use super::args::NodeCertificateArgs;
use crate::shared::client::park::REGISTRAR_KEY;
use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::files::settings::Settings;
use crate::shared::files::{folder, secret};
use crate::shared::machines::authority::renewal::{Renewal, issue, latest};
use crate::shared::machines::authority::request::{Request, certificate_file};
use crate::shared::machines::authority::{Authority, NewCertificate};
use crate::shared::machines::node_file::NodeFile;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

pub(super) fn run(
    args: &NodeCertificateArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let certified = if args.requests.is_empty() {
        renew(args, settings)?
    } else {
        let folder = settings.data_dir()?;
        let requests = args.requests.iter().map(|path| read(path, folder));
        let requests = requests.collect::<Result<Vec<Request>, _>>()?;
        let authority = authority(args, settings)?;
        requests
            .iter()
            .map(|it| issue(&authority, it, args.days, folder))
            .collect::<Result<_, _>>()?
    };
    output.print(&certified, |writer| {
        for certified in &certified {
            writeln!(writer, "{}: {}", certified.file.display(), certified.text())?;
        }
        Ok(())
    })?;
    if !args.requests.is_empty() {
        inform!(
            "{}",
            tr!(
                "Check the host names, then copy each file to the directory of its node's \
                 node.toml. Nodes that already use TLS load it within a minute."
            )
        );
    }
    Ok(())
}

fn authority(args: &NodeCertificateArgs, settings: &Settings) -> Result<Authority, Failure> {
    if args.new_ca {
        Authority::create(settings)
    } else {
        Authority::load_or_create(settings)
    }
}

/// Installs certificates on running nodes, and tells the others of new addresses.
fn renew(args: &NodeCertificateArgs, settings: &Settings) -> Result<Vec<NewCertificate>, Failure> {
    let mut renewal = Renewal::new(&args.address, args.all, settings)?;
    renewal.ignores_clock = args.ignore_clock;
    let registrar = Credentials {
        park: read_genesis(&settings.data_dir()?.join(GENESIS_FILE))?.park(),
        key: secret::read_key(settings, &settings.key_path(REGISTRAR_KEY)?)?,
    };
    renewal.install(&authority(args, settings)?, args.days, &registrar)
}

/// A request, or a `node.json`. The request in that file dates from `node init`, so the node's
/// latest certificate takes precedence.
fn read(path: &Path, data_dir: &Path) -> Result<Request, Failure> {
    let text = folder::read_text(path)?;
    if text.contains("-----BEGIN") && !text.trim_start().starts_with('{') {
        return Request::parse(&text);
    }
    let file = NodeFile::parse(path, &text)?;
    let request = file.request()?;
    let name = certificate_file(file.node.id);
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
