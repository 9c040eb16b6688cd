//! Renews certificates as a side effect of a command that the office runs every quarter anyway.

use time::{Duration, OffsetDateTime};
use tr::tr;
use wattle_client::Credentials;

use super::renewal::Renewal;
use super::{Authority, CERTIFICATE_FILE, KEY_FILE, NODE_DAYS, issued};
use crate::shared::changes::review;
use crate::shared::client::park::REGISTRAR_KEY;
use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::files::settings::Settings;
use crate::shared::files::{folder, secret};
use crate::shared::terminal::failure::Failure;

/// A certificate with less time left is renewed, which leaves four quarterly chances.
const NOTICE: Duration = Duration::days(365);

/// Renews the certificates that this computer's CA issued and that expire within a year. It does
/// nothing without the CA's key, and a failure is only a warning.
pub(crate) fn renew(settings: &Settings) {
    if let Err(Failure::Described(failure)) = try_renew(settings) {
        review::warn(&tr!(
            "a node's TLS certificate expires within a year and could not be renewed ({}); run: \
             wattle node certificate --all",
            failure.chain.join(": ")
        ));
    }
}

fn try_renew(settings: &Settings) -> Result<(), Failure> {
    let Some(data) = settings
        .data_dir()
        .ok()
        .filter(|it| it.join(KEY_FILE).exists())
    else {
        return Ok(());
    };
    let own = folder::read_text(&data.join(CERTIFICATE_FILE)).unwrap_or_default();
    let Some((name, _)) = issued::authority(&own) else {
        return Ok(());
    };
    let limit_s = (OffsetDateTime::now_utc() + NOTICE).unix_timestamp();
    let is_due =
        |it: &issued::IssuedCertificate| it.until_s < limit_s && it.issuer.as_ref() == Some(&name);
    let Some(renewal) = Renewal::of_served(is_due, settings) else {
        return Ok(());
    };
    let registrar = Credentials {
        park: read_genesis(&data.join(GENESIS_FILE))?.park(),
        key: secret::read_key(settings, &settings.key_path(REGISTRAR_KEY)?)?,
    };
    for certified in
        renewal.install(&Authority::load_or_create(settings)?, NODE_DAYS, &registrar)?
    {
        inform!(
            "{}",
            tr!("Renewed the TLS certificate of {}.", certified.text())
        );
    }
    Ok(())
}
