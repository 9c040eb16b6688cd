//! `wattle node certificate`: the registrar signs certificates for the APIs of nodes.

use std::path::Path;

use tr::tr;

use super::args::NodeCertificateArgs;
use crate::client::authority::issued::Issued;
use crate::client::authority::request::{Request, certificate_file};
use crate::client::authority::{Authority, Certified};
use crate::client::failure::Failure;
use crate::client::folder;
use crate::client::node_file::NodeFile;
use crate::client::output::Output;
use crate::client::settings::Settings;

/// Copies of the latest certificates, because the originals may be moved to their nodes.
const ISSUED_FOLDER: &str = "issued";

pub(super) fn run(
    args: &NodeCertificateArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let folder = settings.data_dir()?;
    let requests = args.requests.iter().map(|path| read(path, folder));
    let requests = requests.collect::<Result<Vec<Request>, _>>()?;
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
    output.print(&certified, |writer| {
        for certified in &certified {
            writeln!(writer, "{}: {}", certified.file.display(), certified.text())?;
        }
        Ok(())
    })?;
    eprintln!(
        "Check the host names, then copy each file to the directory of its node's node.toml. \
         Nodes that already use TLS load it within a minute."
    );
    Ok(())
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
    let places = [
        path.with_file_name(&name),
        data_dir.join(ISSUED_FOLDER).join(&name),
        data_dir.join(&name),
    ];
    let issued = places.iter().filter_map(|path| Issued::read(path));
    if let Some(latest) = issued.max_by_key(|issued| issued.from_s) {
        return Request::renewing(file.node.id, latest);
    }
    request.ok_or_else(|| {
        Failure::usage(
            tr!("{} contains no certificate request", path.display()),
            tr!("create a request on the node's host: wattle --data-dir DATA node request"),
        )
    })
}
