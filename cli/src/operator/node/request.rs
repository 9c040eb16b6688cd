//! `wattle node request`: writes a certificate request, generating the API's key if necessary.

use std::path::PathBuf;

use serde::Serialize;
use tr::tr;
use wattle_formats::registration::NodeId;

use super::args::NodeRequestArgs;
use super::init::API_KEY;
use crate::shared::files::settings::Settings;
use crate::shared::files::{folder, secret};
use crate::shared::machines::authority::issued::IssuedCertificate;
use crate::shared::machines::authority::request::{Request, api_key, certificate_file};
use crate::shared::machines::node_config::{CONFIG_FILE, NodeConfig};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// The request file that was written.
#[derive(Debug, Serialize)]
struct WrittenRequest {
    node: NodeId,
    file: PathBuf,
}

pub(super) fn run(
    args: &NodeRequestArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let data_dir = settings.data_dir()?;
    let config = NodeConfig::read(data_dir)?;
    let file = settings.passphrase_file.clone();
    let file = file.or(config
        .passphrase_file
        .as_ref()
        .map(|file| data_dir.join(file)));
    let passphrase = file.as_deref().map(secret::from_file).transpose()?;
    let passphrase = passphrase.as_ref().map(|text| text.as_str());
    let key = api_key(&data_dir.join(API_KEY), passphrase)?;
    let node = NodeId(config.node);
    let certificate = certificate_file(node);
    let installed = config.certificate();
    let installed = IssuedCertificate::read(&data_dir.join(installed.unwrap_or(&certificate)));
    let kept = installed
        .filter(|_| !args.reset_names)
        .into_iter()
        .flat_map(|issued| issued.names);
    // Another CA may have issued a wildcard, which cannot be requested here.
    let kept = kept.filter(|name| !name.starts_with('*'));
    let names: Vec<String> = kept.chain(args.api_names.iter().cloned()).collect();
    let request = Request::make(node, config.api_listen, &names, &key)?;
    let file = data_dir.join(&certificate).with_extension("csr");
    folder::replace(&file, request.as_bytes())?;
    let asked = WrittenRequest { node, file };
    let path = asked.file.display();
    output.print(&asked, |writer| writeln!(writer, "{path}"))?;
    let folder = data_dir.display();
    inform!(
        "{}",
        tr!(
            "Send {path} to the registrar (wattle node certificate), and copy the returned \
             {certificate} into {folder}.",
            path,
            certificate,
            folder
        )
    );
    if config.tls.is_none() {
        inform!(
            "{}",
            tr!(
                "Then append these lines to {folder}/{CONFIG_FILE} and restart the \
                 node:\n\n[tls]\ncertificate = \"{certificate}\"\nkey = \"{API_KEY}\"",
                folder,
                CONFIG_FILE,
                certificate,
                API_KEY
            )
        );
    }
    Ok(())
}
