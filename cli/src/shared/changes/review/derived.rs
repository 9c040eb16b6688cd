//! Signs the actions that follow from a command's own, such as an average price after a utility
//! bill. Without the registrar's key they wait for `wattle sign`.

use std::io;

use tr::tr;
use wattle_client::api::{MonthState, Registry};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::Role;
use wattle_office::plan::approval;
use wattle_office::plan::derive::{self, Derived};
use wattle_words::text::printable;

use super::{Gate, warn};
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::client::records::with_records;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::question;

/// Runs after every command. The command's own work is recorded, so a failure is only a warning.
pub(crate) fn after_command(settings: &Settings) {
    let Some(key) = settings.signer.get() else {
        return;
    };
    let completed = Park::open(settings).and_then(|park| complete(&park, key));
    match completed {
        Ok(waiting) => {
            for it in waiting {
                warn(&tr!("this still waits for wattle sign: {}", it.text));
            }
        }
        Err(failure) => {
            eprint!("{failure}");
            warn(&tr!(
                "what follows from this change is not signed yet. Run: wattle sign"
            ));
        }
    }
}

/// What is missing, as far as `key` or the registrar's key may read it.
pub(crate) fn missing(
    park: &Park<'_>,
    registry: &Registry,
    key: &SigningKey,
) -> Result<Vec<Derived>, Failure> {
    with_records(park, registry, key, |records| {
        derive::due(park.office(registry), records)
    })
}

/// The same, with what an approval would sign first. That takes a draft.
pub(crate) fn before_approval(
    park: &Park<'_>,
    registry: &Registry,
    key: &SigningKey,
) -> Result<Vec<Derived>, Failure> {
    let client = park.private_client(key.clone());
    let Some(draft) = client.draft(None)? else {
        return missing(park, registry, key);
    };
    let open = draft.months.first().map(|it| &it.status);
    let open = open.filter(|it| it.state == MonthState::Open);
    let reconciled = open
        .map(|it| client.reconciliation(it.month))
        .transpose()?
        .flatten();
    with_records(park, registry, key, |records| {
        approval::due(&draft, reconciled.as_ref(), park.office(registry), records)
    })
}

/// Signs what is missing if the registrar's key is at hand, and returns what is left.
pub(crate) fn complete(park: &Park<'_>, key: &SigningKey) -> Result<Vec<Derived>, Failure> {
    let registrar = registrar_unasked(park, key)?;
    // An amendment repeats the meter's asset number, which the public registry may hide.
    let reader = registrar.as_ref().unwrap_or(key);
    let registry = park.private_client(reader.clone()).registry()?;
    let derived = missing(park, &registry, reader)?;
    match registrar_for(&derived, park, key)? {
        Some(registrar) => sign(derived, registrar, park, &registry),
        None => Ok(derived),
    }
}

fn registrar_unasked(park: &Park<'_>, key: &SigningKey) -> Result<Option<SigningKey>, Failure> {
    let path = park.settings.data_dir()?.join(REGISTRAR_KEY);
    let is_registrar =
        |key: &SigningKey| matches!(park.role_of(&key.public()), Ok(Role::Registrar));
    Ok(if is_registrar(key) {
        Some(key.clone())
    } else {
        park.key_unasked(&path).ok().flatten().filter(is_registrar)
    })
}

/// The registrar's key, if it is at hand and there is anything to sign. A terminal is asked for
/// its passphrase.
pub(crate) fn registrar_for(
    derived: &[Derived],
    park: &Park<'_>,
    key: &SigningKey,
) -> Result<Option<SigningKey>, Failure> {
    if derived.is_empty() {
        return Ok(None);
    }
    let path = park.settings.data_dir()?.join(REGISTRAR_KEY);
    let may_ask = path.is_file() && question::is_possible(park.settings);
    Ok(registrar_unasked(park, key)?
        .or_else(|| may_ask.then(|| park.own_key(REGISTRAR_KEY).ok())?))
}

/// Signs derived actions with the registrar's key, and returns those that the ledger rejects.
pub(crate) fn sign(
    derived: Vec<Derived>,
    key: SigningKey,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<Vec<Derived>, Failure> {
    let gate = Gate::follow_up(park, registry, key);
    let mut waiting = Vec::new();
    for one in derived {
        let plan = derive::plan(std::slice::from_ref(&one));
        let last = gate.sign(plan, &mut Output::new(false, io::sink()))?;
        // One that the ledger rejects must hold up neither the others nor an approval.
        match last.map_or(Ok(()), |it| it.check()) {
            Ok(()) => inform!("{}", tr!("note: {}", printable(&one.text))),
            Err(failure) => {
                eprint!("{failure}");
                waiting.push(one);
            }
        }
    }
    Ok(waiting)
}
