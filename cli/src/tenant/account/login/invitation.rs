//! Accepts an invitation as a phone does. Whoever relays the request could match its six digits, so
//! the link names the park, and the key that results has a phone's limits.

use std::path::Path;

use tr::tr;
use wattle_client::ClientError;
use wattle_client::api::JoinRequest;
use wattle_client::keyfile::{self, KeyFileError};
use wattle_formats::browser::browser_key_message;
use wattle_formats::hash::Hash;
use wattle_formats::hex;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::Role;
use wattle_words::text::one_line;

use crate::shared::changes::review::warn;
use crate::shared::client::market::{POLL_PAUSE, outlast_outage};
use crate::shared::client::park::{Park, TENANT_KEY};
use crate::shared::client::registry::is_denial;
use crate::shared::client::trust::{self, GENESIS_FILE};
use crate::shared::files::settings::Settings;
use crate::shared::files::{folder, secret};
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::question;
use crate::tenant::account::status;

/// A link is a node's address, this path, the invitation's ID, `#` and the park's ID.
const PATH: &str = "/join/";

pub(super) struct Link {
    id: String,
    park: Hash,
}

/// The node's address in a link, or an address itself.
pub(super) fn node_of(text: &str) -> String {
    text.split_once(PATH)
        .map_or(text, |(node, _)| node)
        .to_owned()
}

impl Link {
    /// `None` if the text is only an address.
    pub(super) fn parse(text: &str) -> Option<Result<Link, Failure>> {
        let (_, rest) = text.trim().split_once(PATH)?;
        let (id, park) = rest.split_once('#').unwrap_or((rest, ""));
        let is_id = id
            .chars()
            .all(|sign| sign.is_ascii_hexdigit() || sign == '-');

        Some(match hex::decode_array(park).map(Hash) {
            Ok(park) if is_id => Ok(Link {
                id: id.to_owned(),
                park,
            }),
            _ => Err(Failure::usage(
                tr!("the invitation's link is incomplete"),
                tr!("copy all of it again"),
            )),
        })
    }

    /// Pins the park only if it is the one that the link names.
    pub(super) fn check_park(&self, settings: &Settings) -> Result<(), Failure> {
        let path = settings.data_dir()?.join(GENESIS_FILE);
        if path.exists() {
            if trust::read_genesis(&path)?.park() == self.park {
                return Ok(());
            }
            return Err(Failure::new(
                Exit::Failure,
                tr!(
                    "this invitation is for another park than {}",
                    path.display()
                ),
                tr!("choose another --data-dir"),
            ));
        }

        let trusted = trust::of_external_server(settings.ca.as_deref())?;
        let client = settings.connect(settings.urls()?)?.with_trust(trusted);
        let genesis = client.discover()?;
        if genesis.park() != self.park {
            return Err(Failure::new(
                Exit::Verification,
                tr!("another park answers at this address than the one that issued the invitation"),
                tr!("connect to the park's own network, and tell the park office if this persists"),
            ));
        }
        trust::pin(&path, genesis).map(drop)
    }

    /// Gets a key authorized, unless this computer has a valid one. Returns what to tell the user.
    pub(super) fn accept(&self, no_passphrase: bool, park: &Park<'_>) -> Result<String, Failure> {
        let settings = park.settings;
        if !question::is_possible(settings) {
            return Ok(tr!(
                "To accept the invitation, repeat this command in a terminal."
            ));
        }

        let path = settings.key_path(TENANT_KEY)?;
        if status::key_file(settings)?.is_some_and(|file| file.is_file() && file != path) {
            return Ok(unused());
        }
        match standing(&path, park)? {
            Standing::Valid => Ok(unused()),
            present @ (Standing::Missing | Standing::Unregistered(_)) => {
                self.join(&path, present, no_passphrase, park)
            }
            present => self.renew(&path, &present, no_passphrase, park),
        }
    }

    /// The present key stays in use until the office has confirmed its successor.
    fn renew(
        &self,
        path: &Path,
        present: &Standing,
        no_passphrase: bool,
        park: &Park<'_>,
    ) -> Result<String, Failure> {
        let next = path.with_added_extension("invited");
        let joined = match standing(&next, park)? {
            Standing::Valid => tr!("next: wattle status"),
            earlier => self.join(&next, earlier, no_passphrase, park)?,
        };

        secret::set_aside(path, None)?;
        folder::rename(&next, path)?;
        if matches!(present, Standing::Locked) {
            warn(&tr!(
                "the old key may still be valid, so ask the park office to revoke it"
            ));
        }
        Ok(joined)
    }

    /// Gets the key in a file authorized, or a new one in its place.
    fn join(
        &self,
        path: &Path,
        present: Standing,
        no_passphrase: bool,
        park: &Park<'_>,
    ) -> Result<String, Failure> {
        let Some(tenant) = park.client.invited_tenant(&self.id).map_err(unavailable)? else {
            return Err(Failure::usage(
                tr!("this invitation is for the park's staff"),
                tr!("open it in a browser"),
            ));
        };
        let key = match present {
            // An interrupted login continues with its key.
            Standing::Unregistered(key) => *key,
            Standing::Missing => secret::make(park.settings, path, no_passphrase)?,
            _ => {
                secret::set_aside(path, None)?;
                secret::make(park.settings, path, no_passphrase)?
            }
        };

        let message = browser_key_message(&park.genesis.park(), &key.public(), Some(tenant));
        self.await_confirmation(
            &JoinRequest {
                key: key.public(),
                proof: key.sign(&message),
                label: tr!("Command line"),
            },
            park,
        )?;

        let tenants = park.private_client(key).registry()?.participants;
        let own = tenants.iter().find(|participant| participant.id == tenant);
        Ok(tr!(
            "You have joined as {}, with a phone's limits. Next: wattle status",
            own.map_or_else(|| format!("#{tenant}"), |own| one_line(&own.name))
        ))
    }

    fn await_confirmation(&self, request: &JoinRequest, park: &Park<'_>) -> Result<(), Failure> {
        let send = || {
            outlast_outage(
                || tr!("No node answers. Waiting to continue."),
                || park.client.accept_invitation(&self.id, request),
            )
            .map_err(unavailable)
        };
        send()?;

        // The node's own digits would prove nothing about this key.
        let code = request.code(&self.id);
        let text = tr!(
            "Give the park office this code, in person or by phone: {0} {1}",
            &code[..3],
            &code[3..]
        );
        inform!("{text}");
        inform!(
            "{}",
            tr!(
                "Waiting for the office. You can also press Ctrl-C, and repeat this command later."
            )
        );
        while !send()?.confirmed {
            std::thread::sleep(POLL_PAUSE);
        }
        Ok(())
    }
}

/// What the park makes of a key file.
enum Standing {
    Missing,
    /// It cannot be opened, and its owner wants another.
    Locked,
    Unregistered(Box<SigningKey>),
    Valid,
    /// It is revoked, has expired, or will soon.
    Ending,
}

fn standing(path: &Path, park: &Park<'_>) -> Result<Standing, Failure> {
    if !path.is_file() {
        return Ok(Standing::Missing);
    }
    let key = match secret::read_key(park.settings, path) {
        Ok(key) => key,
        Err(_) if is_given_up(path, park.settings) => return Ok(Standing::Locked),
        Err(failure) => return Err(failure),
    };

    let registered = match park.client.key(&key.public()) {
        Err(ClientError::Problem(problem)) if problem.status == 404 => {
            return Ok(Standing::Unregistered(Box::new(key)));
        }
        registered => registered?,
    };
    if registered.revoked.is_some() {
        return Ok(Standing::Ending);
    }
    if !matches!(registered.role, Role::Tenant(_) | Role::Delegate(_)) {
        return Ok(Standing::Valid);
    }

    match status::expiry(&key, park) {
        Err(error) if is_denial(&error) => Ok(Standing::Ending),
        Ok(Some(expires)) if status::is_due_for_renewal(expires, park) => Ok(Standing::Ending),
        expiry => Ok(expiry.map(|_| Standing::Valid)?),
    }
}

/// Asks about a key whose passphrase is unknown or whose file is damaged.
fn is_given_up(path: &Path, settings: &Settings) -> bool {
    let is_closed = matches!(
        keyfile::read(path, None),
        Err(KeyFileError::PassphraseNeeded { .. } | KeyFileError::NotAKey { .. })
    );
    let question = tr!(
        "{} cannot be opened. Keep it under another name, and join with a new key?",
        path.display()
    );
    is_closed && question::ask_yes_no(settings, &question) == Some(true)
}

fn unused() -> String {
    tr!("This computer already has a valid key, and keeps it. Next: wattle status")
}

fn unavailable(error: ClientError) -> Failure {
    if error.is_outage() {
        return error.into();
    }
    Failure::new(
        Exit::Failure,
        tr!("this invitation is used, has expired, or was cancelled"),
        tr!("ask the park office for a new one"),
    )
}
