//! Keeps this computer's addresses of the nodes in step with the nodes' own list.

use std::time::Duration;

use wattle_client::api::NodeAddress;
use wattle_client::roster::Roster;
use wattle_client::{Client, Credentials, Trust};

use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

/// How long a node may take to answer, where its address may be outdated.
pub(crate) const PROBE_TIMEOUT: Duration = Duration::from_secs(3);

/// Saves the list of the node that answers. Addresses from a flag or variable are used as given.
pub(crate) fn learn(client: &Client, settings: &Settings) {
    if settings.uses_login()
        && let Ok(directory) = settings.data_dir()
        && let Some(new) = Roster::read(directory).updated(client)
    {
        // With a read-only directory, the saved addresses keep working.
        let _ = save(&new, settings);
    }
}

/// The settings with the nodes' current addresses, for commands that ask every node.
pub(crate) fn current(settings: &Settings) -> Result<Settings, Failure> {
    if !settings.uses_login() {
        return Ok(settings.clone());
    }
    learn(&settings.client()?, settings);
    settings.with_saved_login()
}

/// All members whose address can be found. A node without TLS lists no API, so each URL is
/// asked too.
pub(crate) fn roster(settings: &Settings) -> Result<Roster, Failure> {
    let mut roster = Roster::read(settings.data_dir()?);
    for url in settings.urls().unwrap_or_default() {
        let api = url
            .split_once("://")
            .map(|(_, api)| api.trim_end_matches('/'));
        if roster.apis().all(|(_, known)| Some(known) != api)
            && let client = settings.client_of(std::slice::from_ref(url))?
            && let Ok(status) = client.status()
            && roster.apis().all(|(id, _)| id != status.node)
        {
            // A node without TLS lists no API, but knows its port for the other nodes.
            let mut listed = client.addresses().unwrap_or_default().nodes.into_iter();
            let p2p = listed
                .find(|own| own.node == status.node)
                .and_then(|own| own.p2p);
            roster.insert(&NodeAddress::new(status.node, api.map(str::to_owned), p2p));
        }
    }
    let listed = settings
        .client()
        .ok()
        .and_then(|it| roster.updated(&it.with_timeout(PROBE_TIMEOUT)));
    Ok(listed.unwrap_or(roster))
}

/// Makes a list this computer's default.
pub(crate) fn save(roster: &Roster, settings: &Settings) -> Result<(), Failure> {
    let directory = settings.data_dir()?;
    let saved = settings.with_saved_login()?;
    let urls = roster.replace_in(saved.urls().unwrap_or_default(), &Roster::read(directory));
    saved.with_urls(&urls).save_login()?;
    roster
        .write(directory)
        .map_err(|error| Failure::file("write", directory, &error))
}

/// Tells every node that answers where these members are. The others learn it from those.
pub(crate) fn announce(
    moved: &[NodeAddress],
    registrar: &Credentials,
    settings: &Settings,
) -> Result<(), Failure> {
    for (_, api) in Roster::read(settings.data_dir()?).apis() {
        let client = client_of(api, settings)?.with_credentials(registrar.clone());
        let _ = moved.iter().try_for_each(|it| client.announce_address(it));
    }
    Ok(())
}

/// A client of the one node at `HOST:PORT`.
pub(crate) fn client_of(api: &str, settings: &Settings) -> Result<Client, Failure> {
    Ok(settings
        .client_of(&[format!("https://{api}")])?
        .with_timeout(PROBE_TIMEOUT))
}

/// A client that accepts any certificate. Use it only where a forged response exposes no secret.
pub(crate) fn probe(api: &str, settings: &Settings) -> Option<Client> {
    let client = settings.connect(&[format!("https://{api}")]).ok()?;
    Some(
        client
            .with_trust(Trust::unverified())
            .with_timeout(PROBE_TIMEOUT),
    )
}
