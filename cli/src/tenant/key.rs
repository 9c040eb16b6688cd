//! `wattle key …`: creates, shows and rotates the user's key.

use std::path::{Path, PathBuf};

use clap::Subcommand;
use serde::Serialize;
use tr::tr;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::registration::{MeterId, Role};
use wattle_formats::rejection::Rejection;

use crate::shared::client::park::{Park, TENANT_KEY, meter_key};
use crate::shared::files::folder;
use crate::shared::files::secret::{self, make, set_aside};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// `wattle key …`.
#[derive(Debug, Subcommand)]
pub(crate) enum KeyCommand {
    /// Create a key and print the public key to give to the registrar
    New {
        /// Create a key for this meter, saved as meter-ID.pem in the data directory
        #[arg(long, value_name = "ID")]
        meter: Option<u32>,
        /// Store the key unencrypted, for unattended use
        #[arg(long)]
        no_passphrase: bool,
    },
    /// Print your public key
    Show,
    /// Replace your key with a new one
    ///
    /// Both keys sign the change, and the old key is revoked. Its file is kept next to the new one.
    /// If the rotation is interrupted, run the command again to resume.
    Rotate {
        /// Store the new key unencrypted
        #[arg(long)]
        no_passphrase: bool,
    },
}

/// A public key, and the path of its private key file.
#[derive(Debug, Serialize)]
struct KeyInfo {
    key: PublicKey,
    file: PathBuf,
}

pub(crate) fn run(
    command: &KeyCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let path = settings.key_path(TENANT_KEY)?;
    match command {
        KeyCommand::New {
            meter,
            no_passphrase,
        } => {
            let (path, added_with) = match meter {
                Some(id) => (
                    settings.key_path(&meter_key(MeterId(*id)))?,
                    "wattle metering install --meter-key KEY …",
                ),
                None => (path, "wattle registrar key add KEY --tenant NAME"),
            };
            let key = make(settings, &path, *no_passphrase)?;
            show(&key, path, output)?;
            inform!(
                "{}",
                tr!(
                    "Send the public key above to the park's registrar, who registers it with: \
                     {added_with}",
                    added_with
                )
            );
            if meter.is_none() {
                let regulator = tr!(
                    "A regulator's key is registered with: {}",
                    "wattle registrar key add KEY --role regulator"
                );
                inform!("{regulator}");
                inform!(
                    "{}",
                    tr!("Do not copy the key file. Create a separate key on each computer.")
                );
            }
            Ok(())
        }
        KeyCommand::Show => show(&secret::read_key(settings, &path)?, path, output),
        KeyCommand::Rotate { no_passphrase } => rotate(settings, &path, *no_passphrase, output),
    }
}

fn show(key: &SigningKey, file: PathBuf, output: &mut Output<'_>) -> Result<(), Failure> {
    let shown = KeyInfo {
        key: key.public(),
        file,
    };
    output.print(&shown, |writer| writeln!(writer, "{}", shown.key))
}

/// The new key is saved as `FILE.new` before anything is sent, and replaces `FILE` once the park
/// has recorded it. After an interruption both keys exist, and repeating the command finishes the
/// job.
fn rotate(
    settings: &Settings,
    path: &Path,
    no_passphrase: bool,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let old = secret::read_key(settings, path)?;
    if matches!(park.role_of(&old.public()), Ok(Role::Delegate(_))) {
        return Err(Failure::from(Rejection::NotAllowed).with_next(tr!(
            "ask the park office to revoke this key and to send a new invitation, and run: wattle \
             login LINK"
        )));
    }

    let new_path = path.with_added_extension("new");
    let new = if new_path.exists() {
        inform!("{}", tr!("resuming key rotation to {}", new_path.display()));
        secret::read_key(settings, &new_path)?
    } else {
        make(settings, &new_path, no_passphrase)?
    };
    if park.client.key(&new.public()).is_err() {
        park.submit_plain(&old, park.rotation(&old, &new))?
            .check()?;
        inform!("{}", tr!("The park now accepts only the new key."));
    }
    set_aside(path, Some(&old))?;
    folder::rename(&new_path, path)?;
    if park
        .client
        .key(&new.public())
        .is_ok_and(|key| key.role == Role::Registrar)
    {
        inform!(
            "{}",
            tr!(
                "Installed TLS certificates remain valid. If authority.pem may have been copied, \
                 replace them: wattle node certificate --new-ca"
            )
        );
    }
    show(&new, path.to_owned(), output)
}
