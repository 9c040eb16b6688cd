//! Signs the actions that follow from a command's own, such as an average price after a utility
//! bill. Without the registrar's key they wait for `wattle sign`.

use std::io;

use tr::tr;
use wattle_client::Client;
use wattle_client::api::{DraftMonth, MonthState, Registry};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::Role;
use wattle_office::plan::derive::{self, Derived};
use wattle_office::plan::gap_profile::GapProfiles;
use wattle_office::plan::shared_energy;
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

/// The profiles that the oldest open month's long gaps lack. Like its shared energy, they take a
/// draft, so only the approval and `wattle sign` look for them.
pub(crate) fn gap_profiles(
    park: &Park<'_>,
    registry: &Registry,
    key: &SigningKey,
) -> Result<Vec<Derived>, Failure> {
    if registry.billing.is_none() {
        return Ok(Vec::new());
    }
    let Some(draft) = oldest_open(&park.private_client(key.clone()))? else {
        return Ok(Vec::new());
    };
    with_records(park, registry, key, |records| {
        GapProfiles::of(&draft, park.office(registry), records).due
    })
}

fn oldest_open(client: &Client) -> Result<Option<DraftMonth>, Failure> {
    let mut months = client
        .draft(None)?
        .into_iter()
        .flat_map(|draft| draft.months);
    Ok(months.find(|month| month.status.state == MonthState::Open))
}

/// What that month lacks of its shared energy.
pub(crate) fn shared_energy(
    park: &Park<'_>,
    registry: &Registry,
    key: &SigningKey,
) -> Result<Vec<Derived>, Failure> {
    let rules = registry.capacity.as_ref();
    if rules.is_none_or(|it| it.sharing_rules.is_empty()) {
        return Ok(Vec::new());
    }
    let client = park.private_client(key.clone());
    let Some(draft) = oldest_open(&client)? else {
        return Ok(Vec::new());
    };
    let reconciled = client.reconciliation(draft.status.month)?;
    let outdated = |it| shared_energy::outdated(&draft, &it, park.office(registry));
    Ok(Vec::from_iter(reconciled.and_then(outdated)))
}

/// Signs what is missing if the registrar's key is at hand, and returns what is left.
pub(crate) fn complete(park: &Park<'_>, key: &SigningKey) -> Result<Vec<Derived>, Failure> {
    sign(park, key, &|registry, reader| {
        missing(park, registry, reader)
    })
}

/// The same before an approval, which also needs the gaps' profiles and the shared energy.
pub(crate) fn complete_month(park: &Park<'_>, key: &SigningKey) -> Result<Vec<Derived>, Failure> {
    let waiting = complete(park, key)?;
    if waiting.is_empty() {
        let unsigned = sign(park, key, &|registry, reader| {
            gap_profiles(park, registry, reader)
        })?;
        for profile in unsigned {
            warn(&tr!("this still waits for wattle sign: {}", profile.text));
        }

        // The approval's problems name it if it stays unsigned.
        sign(park, key, &|registry, reader| {
            shared_energy(park, registry, reader)
        })?;
    }
    Ok(waiting)
}

/// Finds derived actions in a registry, with a key that may read the park's records.
type Finder<'a> = &'a dyn Fn(&Registry, &SigningKey) -> Result<Vec<Derived>, Failure>;

fn sign(park: &Park<'_>, key: &SigningKey, find: Finder<'_>) -> Result<Vec<Derived>, Failure> {
    let path = park.settings.data_dir()?.join(REGISTRAR_KEY);
    let is_registrar =
        |key: &SigningKey| matches!(park.role_of(&key.public()), Ok(Role::Registrar));
    let registrar = if is_registrar(key) {
        Some(key.clone())
    } else {
        park.key_unasked(&path).ok().flatten().filter(is_registrar)
    };
    // An amendment repeats the meter's asset number, which the public registry may hide.
    let reader = registrar.as_ref().unwrap_or(key);
    let registry = park.private_client(reader.clone()).registry()?;
    let derived = find(&registry, reader)?;
    let may_ask = !derived.is_empty() && path.is_file() && question::is_possible(park.settings);
    let registrar = registrar.or_else(|| may_ask.then(|| park.own_key(REGISTRAR_KEY).ok())?);
    let Some(key) = registrar else {
        return Ok(derived);
    };
    let gate = Gate::follow_up(park, &registry, key);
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
