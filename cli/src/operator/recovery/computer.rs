//! `wattle recovery replace computer`: revokes all access that the office's lost computer had.
//!
//! Each step checks the ledger first, so the command can be repeated at any point.

mod keys;

use std::collections::BTreeSet;

use serde::Serialize;
use tr::tr;
use wattle_client::Client;
use wattle_client::api::{Invitation, RegisteredKey, Registry};
use wattle_formats::browser::{BrowserKey, is_unowned_key};
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::registration::Role;
use wattle_reports::labels::role_name;
use wattle_words::terminal::line;
use wattle_words::text::printable;

use super::args::{ComputerArgs, SignerArgs};
use super::signers;
use crate::shared::changes::review::print_unsigned;
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::files::settings::Settings;
use crate::shared::machines::authority::renewal::Renewal;
use crate::shared::machines::authority::{Authority, NODE_DAYS};
use crate::shared::machines::exposed_keys::Exposure;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::{Output, SHORT_DIGITS, short};
use crate::shared::terminal::qr::write_qr;
use crate::shared::terminal::question;
use keys::Replacer;

/// Printed invitations last as long as a node allows.
const INVITATION_HOURS: u16 = 720;

pub(super) struct Procedure<'a> {
    pub(super) args: &'a ComputerArgs,
    pub(super) signers: &'a SignerArgs,
    pub(super) no_passphrase: bool,
    pub(super) settings: &'a Settings,
}

#[derive(Serialize)]
struct Outcome {
    /// The meter and tenant keys that may be exposed, and are still active.
    exposed: Vec<RegisteredKey>,
    invitations: Vec<Invitation>,
}

impl Procedure<'_> {
    pub(super) fn run(&self, output: &mut Output<'_>) -> Result<(), Failure> {
        let park = Park::open(self.settings)?;
        let saved = Exposure::read(self.settings)?;
        let is_replaced = saved.as_ref().is_some_and(|it| it.has_new_authority);
        let reader = if is_replaced {
            park.own_key(REGISTRAR_KEY)?
        } else {
            self.recovery_key(&park)?
        };
        let client = park.private_client(reader.clone());
        let registry = client.registry()?;
        let browsers = client.browser_keys()?.keys;
        let mut exposure = saved.map_or_else(|| survey(&park, &client, &browsers), Ok)?;
        self.apply_choices(&mut exposure, &client)?;
        let replacer = Replacer::new(&park, &exposure.keys, self.no_passphrase);
        if !is_replaced {
            let copy = replacer.copy_of_registrar()?.map(|it| it.public());
            preview(&active(&exposure, &client)?, &browsers, copy, &registry);
        }
        if self.args.dry_run {
            return print_unsigned(output);
        }
        if !is_replaced
            && !self.args.yes
            && question::ask_yes_no(self.settings, &tr!("Continue?")) != Some(true)
        {
            return Err(Failure::usage(
                tr!("nothing was signed"),
                tr!("check the keys above, and add --yes to replace them"),
            ));
        }
        exposure.write(self.settings)?;
        if !is_replaced {
            replacer.replace_office(&reader)?;
        }
        // A node that is down must not hold up the rest.
        let renewed = self.renew_certificates(&mut exposure, &park);
        let park = Park::open(self.settings)?;
        let client = park.private_client(park.own_key(REGISTRAR_KEY)?);
        for key in active(&exposure, &client)? {
            let is_chosen = self
                .args
                .replace
                .iter()
                .any(|it| it == "all" || names(it, &key.key));
            if is_chosen
                || replacer.has_started(&key)?
                || self.ask(&key, &registry, &mut exposure)?
            {
                replacer.replace_held(&key, &registry)?;
            }
        }
        let outcome = Outcome {
            exposed: active(&exposure, &client)?,
            invitations: invite(&exposure, &park)?,
        };
        outcome.print(&park, &registry, output)?;
        renewed?;
        if outcome.exposed.is_empty() {
            Exposure::close(self.settings)
        } else {
            Ok(())
        }
    }

    fn recovery_key(&self, park: &Park<'_>) -> Result<SigningKey, Failure> {
        let public = park.status.recovery.key;
        let key = signers(self.signers, self.settings)?
            .into_iter()
            .find(|it| Some(it.public()) == public);
        key.filter(|_| self.settings.key.is_none()).ok_or_else(|| {
            Failure::usage(
                tr!("this needs the park's recovery key"),
                tr!("specify it with --with FILE, and omit --key"),
            )
        })
    }

    fn apply_choices(&self, exposure: &mut Exposure, client: &Client) -> Result<(), Failure> {
        let all = client.keys()?.keys;
        for name in self
            .args
            .keep
            .iter()
            .chain(self.args.replace.iter().filter(|it| *it != "all"))
        {
            let can_stay = |it: &RegisteredKey| {
                !matches!(it.role, Role::Registrar | Role::Treasurer | Role::Clerk)
            };
            if !all.iter().any(|it| names(name, &it.key) && can_stay(it)) {
                let what = tr!(
                    "{} is not a key of a regulator, meter or tenant",
                    printable(name)
                );
                return Err(Failure::usage(what, tr!("list the keys with --dry-run")));
            }
        }
        exposure
            .keys
            .retain(|key| !self.args.keep.iter().any(|it| names(it, key)));
        Ok(())
    }

    fn renew_certificates(&self, exposure: &mut Exposure, park: &Park<'_>) -> Result<(), Failure> {
        let settings = self.settings;
        let has_tls = park.client.url().starts_with("https:");
        let is_first = !std::mem::replace(&mut exposure.has_new_authority, true);
        if has_tls && !exposure.has_new_certificates {
            let authority = if is_first {
                Authority::create(settings)?
            } else {
                Authority::load_or_create(settings)?
            };
            exposure.write(settings)?;
            let registrar = park.credentials(park.own_key(REGISTRAR_KEY)?);
            Renewal::new(&[], true, settings)?.install(&authority, NODE_DAYS, &registrar)?;
        }
        exposure.has_new_certificates = true;
        exposure.write(settings)
    }

    /// Whether the user at a terminal wants a key replaced. One that is kept leaves the list.
    fn ask(
        &self,
        key: &RegisteredKey,
        registry: &Registry,
        exposure: &mut Exposure,
    ) -> Result<bool, Failure> {
        let text = tr!(
            "{}: replace it (y), keep it (k), or decide later (Enter)?",
            describe(key, registry)
        );
        let answer = (!self.args.yes)
            .then(|| question::answer(self.settings, &text))
            .flatten()
            .unwrap_or_default();
        if answer == "k" {
            exposure.keys.retain(|it| *it != key.key);
            exposure.write(self.settings)?;
        }
        Ok(answer == "y")
    }
}

/// The ledger does not say where a key was made, so every key that the office can make is listed.
fn survey(park: &Park<'_>, client: &Client, browsers: &[BrowserKey]) -> Result<Exposure, Failure> {
    let recovery = park.status.recovery.key;
    let mut keys = client.keys()?.keys;
    keys.retain(|key| {
        key.revoked.is_none()
            && !key.expired
            && match key.role {
                Role::Node(_) | Role::Delegate(_) => false,
                Role::Meter(meter) => !is_unowned_key(&key.key, meter, None),
                _ => Some(key.key) != recovery,
            }
    });
    Ok(Exposure {
        keys: keys.iter().map(|it| it.key).collect(),
        tenants: BTreeSet::from_iter(browsers.iter().filter_map(|it| it.participant))
            .into_iter()
            .collect(),
        ..Exposure::default()
    })
}

fn active(exposure: &Exposure, client: &Client) -> Result<Vec<RegisteredKey>, Failure> {
    let mut keys = client.keys()?.keys;
    keys.retain(|it| it.revoked.is_none() && exposure.keys.contains(&it.key));
    Ok(keys)
}

/// `copy` is the registrar key that this computer has, whose grants a rotation keeps.
fn preview(
    keys: &[RegisteredKey],
    browsers: &[BrowserKey],
    copy: Option<PublicKey>,
    registry: &Registry,
) {
    let (held, office): (Vec<_>, Vec<_>) = keys
        .iter()
        .partition(|it| matches!(it.role, Role::Meter(_) | Role::Tenant(_)));
    let is_ended = |by: PublicKey| Some(by) != copy && office.iter().any(|it| it.key == by);
    let phones = || browsers.iter().filter(|it| it.participant.is_some());
    let lost = phones()
        .filter(|it| it.authorities.iter().any(|grant| is_ended(grant.by)))
        .count();
    let sections = [
        (
            tr!("These keys end now. If the regulator made its own, add --keep KEY:"),
            &office,
        ),
        (
            tr!("These keys may be exposed, and are replaced only if you confirm:"),
            &held,
        ),
    ];
    for (heading, keys) in sections.iter().filter(|(_, keys)| !keys.is_empty()) {
        inform!("{heading}");
        keys.iter()
            .for_each(|key| inform!("  {}", describe(key, registry)));
    }
    inform!(
        "{}",
        tr!("The nodes get certificates of a new CA, which browsers must accept again.")
    );
    inform!(
        "{}",
        tr!(
            "Tenants' phones that keep their access: {0}. Phones that need new invitations: {1}.",
            phones().count() - lost,
            lost
        )
    );
    if lost > 0 && copy.is_none() {
        inform!(
            "{}",
            tr!("To keep them, first put a copy of the old registrar.pem in the data directory.")
        );
    }
}

/// One open invitation for each tenant who had a phone and now has none.
fn invite(exposure: &Exposure, park: &Park<'_>) -> Result<Vec<Invitation>, Failure> {
    let client = park.private_client(park.own_key(REGISTRAR_KEY)?);
    let browsers = client.browser_keys()?.keys;
    let open = client.invitations()?.invitations;
    let tenants = exposure.tenants.iter().map(|id| Some(*id));
    let invitation = |tenant| {
        let issued = open
            .iter()
            .find(|it| it.participant == tenant && it.request.is_none());
        Ok(issued
            .cloned()
            .map_or_else(|| client.invite(tenant, Some(INVITATION_HOURS)), Ok)?)
    };
    tenants
        .filter(|id| browsers.iter().all(|it| it.participant != *id))
        .map(invitation)
        .collect()
}

impl Outcome {
    fn print(
        &self,
        park: &Park<'_>,
        registry: &Registry,
        output: &mut Output<'_>,
    ) -> Result<(), Failure> {
        output.print(self, |writer| {
            for invitation in &self.invitations {
                let name = invitation
                    .participant
                    .and_then(|id| park.office(registry).name(id));
                line(
                    writer,
                    &tr!(
                        "New invitation for {0}: {1}",
                        printable(name.unwrap_or_default()),
                        invitation.url
                    ),
                )?;
                write_qr(writer, &invitation.url)?;
            }
            let text = tr!(
                "The office has new keys. Back up its data directory, and invite its browsers \
                 again."
            );
            line(writer, &text)?;
            if !self.exposed.is_empty() {
                let text = tr!(
                    "These keys may still be exposed. Repeat this with --replace KEY or --keep KEY:"
                );
                line(writer, &text)?;
            }
            self.exposed
                .iter()
                .try_for_each(|key| writeln!(writer, "  {}", describe(key, registry)))
        })
    }
}

fn describe(key: &RegisteredKey, registry: &Registry) -> String {
    let tenant = registry
        .participants
        .iter()
        .find(|it| key.role == Role::Tenant(it.id));
    let name = tenant.map(|it| format!(" ({})", printable(&it.name)));
    format!(
        "{}  {}{}",
        short(&key.key),
        role_name(key.role),
        name.unwrap_or_default()
    )
}

/// Whether some typed digits name a key.
fn names(typed: &str, key: &PublicKey) -> bool {
    typed.len() >= SHORT_DIGITS && key.to_string().starts_with(typed)
}
