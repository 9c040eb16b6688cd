//! Which TLS certificates the CLI trusts, and the pinning of a data directory to a park.

use std::io::ErrorKind;
use std::path::Path;

use tr::tr;
use wattle_client::trust::TrustError;
use wattle_client::{Client, Trust, durable};
use wattle_formats::genesis::Genesis;

use crate::shared::files::folder::{self, SETUP_FILE};
use crate::shared::terminal::failure::{Exit, Failure};

/// The genesis of the park that a data directory is pinned to.
pub(crate) const GENESIS_FILE: &str = "genesis";

/// Trusts the park of a data directory. On first contact, pins the park that `client` reaches.
pub(crate) fn of_park(data_dir: &Path, client: &Client) -> Result<Trust, Failure> {
    let path = data_dir.join(GENESIS_FILE);
    let genesis = if path.exists() {
        read_genesis(&path)?
    } else {
        match client.discover() {
            Ok(genesis) => pin(&path, genesis)?,
            // The caller's own request will report the outage.
            Err(error) if error.is_outage() => return Ok(Trust::default()),
            Err(error) => return Err(error.into()),
        }
    };
    Ok(Trust::of_park(&genesis).stored_in(data_dir))
}

/// The trust roots for a server that is not one of the pinned park's nodes.
pub(crate) fn of_external_server(ca: Option<&Path>) -> Result<Trust, Failure> {
    let named = ca.map(Trust::only);
    Ok(named.transpose()?.unwrap_or_default())
}

/// Pins the park's genesis. If another process pinned one first, returns that instead.
pub(crate) fn pin(path: &Path, genesis: Genesis) -> Result<Genesis, Failure> {
    folder::create(path.parent().unwrap_or(Path::new(".")))?;
    match durable::create(path, genesis.signed()) {
        Ok(()) => {
            let name = wattle_words::shown::park(&genesis.body().name);
            let park = genesis.park();
            inform!(
                "{}",
                tr!(
                    "{0} is now linked to {name}, ID {park}",
                    path.display(),
                    name,
                    park
                )
            );
            Ok(genesis)
        }
        Err(error) if error.kind() == ErrorKind::AlreadyExists => read_genesis(path),
        Err(error) => Err(Failure::file("write", path, &error)),
    }
}

/// Reads and checks a genesis file.
pub(crate) fn read_genesis(path: &Path) -> Result<Genesis, Failure> {
    let bytes = folder::read(path)?;
    Genesis::parse(&bytes).map_err(|error| {
        let next = if path.with_file_name(SETUP_FILE).exists() {
            tr!("check the disk, and repair it with: wattle setup")
        } else {
            tr!("get a new copy of the `genesis` file from the park's administrator")
        };
        let what = tr!("invalid genesis file {}", path.display());
        Failure::of(Exit::Failure, &error, next).with_context(what)
    })
}

impl From<TrustError> for Failure {
    fn from(error: TrustError) -> Failure {
        Failure::of(
            Exit::Usage,
            &error,
            tr!("specify a valid CA certificate with --ca"),
        )
    }
}
