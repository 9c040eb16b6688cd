//! A replaced device's key, which is kept until the readings in its queue are delivered.

use std::fs;
use std::io;
use std::path::PathBuf;

use wattle_client::{durable, keyfile};
use wattle_formats::registration::MeterId;

use super::{Meter, MeterState};
use crate::config::Config;

/// The directory for those keys and their states.
fn folder(config: &Config) -> PathBuf {
    config.data_dir.join("replaced")
}

fn key_file(meter: MeterId, config: &Config) -> PathBuf {
    folder(config).join(format!("meter-{meter}.pem"))
}

/// Sets a meter's key aside. Its state follows in [`open`], because a running gateway writes it.
pub(crate) fn keep_key(meter: MeterId, config: &Config) -> io::Result<()> {
    durable::create_folder(&folder(config))?;
    fs::rename(config.key_file(meter), key_file(meter, config))
}

/// The meter's earlier device, if it has readings to deliver. Call this before the meter is opened
/// under its new key, which discards that state.
pub(crate) fn open(
    meter: MeterId,
    config: &Config,
    passphrase: Option<&str>,
) -> anyhow::Result<Option<Meter>> {
    let file = key_file(meter, config);
    if !file.exists() {
        return Ok(None);
    }
    let key = keyfile::read(&file, passphrase)?;

    let kept = MeterState::stored(&config.data_dir, meter)?;
    if kept.is_some_and(|kept| kept.key == key.public()) {
        let state = MeterState::file(&config.data_dir, meter);
        fs::rename(state, folder(config).join(format!("{meter}.json")))?;
    }

    let earlier = Meter::open(&folder(config), (meter, ""), key)?;
    Ok(Some(earlier).filter(|earlier| !earlier.due().is_empty()))
}
