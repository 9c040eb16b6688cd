//! `wattle browser-key …`: lists and revokes the keys of phones and office browsers.

use crate::shared::terminal::output::SHORT_DIGITS;
use clap::{ArgGroup, Args, Subcommand};
use tr::tr;
use wattle_client::api::{BrowserKeys, Registry};
use wattle_formats::browser::{Authority, BrowserKey};
use wattle_formats::event::Action;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::Role;
use wattle_market::units::Money;
use wattle_reports::checks::participant::ParticipantLabel;
use wattle_words::table::Table;
use wattle_words::text::printable;
use wattle_words::{moment, shown};

use crate::shared::arguments::participant;
use crate::shared::client::park::{Park, REGISTRAR_KEY, TENANT_KEY, TREASURER_KEY};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::{Output, short};

/// `wattle browser-key …`.
#[derive(Debug, Subcommand)]
pub(crate) enum BrowserKeyCommand {
    /// List active browser keys with their expiry and limits
    List {
        /// Only this tenant's keys
        #[arg(long, value_name = "NAME|ID")]
        participant: Option<String>,
    },
    /// Revoke browser keys; orders and automatic trading remain in place
    Revoke(RevokeArgs),
}

/// `wattle browser-key revoke`.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("which").required(true)))]
pub(crate) struct RevokeArgs {
    /// The key, or at least its first 8 digits
    #[arg(value_name = "KEY", group = "which")]
    pub(crate) public: Option<String>,
    /// All browser keys of this tenant
    #[arg(long, value_name = "NAME|ID", group = "which")]
    pub(crate) participant: Option<String>,
    /// Also revoke the tenant keys that this office browser has granted
    #[arg(long, conflicts_with = "participant")]
    pub(crate) with_invited: bool,
}

pub(crate) fn run(
    command: &BrowserKeyCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let registry = park.registry()?;
    let (signer, name) = match command {
        BrowserKeyCommand::List { participant } => (park.reader_key()?, participant),
        BrowserKeyCommand::Revoke(args) => (
            park.first_key(&[REGISTRAR_KEY, TREASURER_KEY, TENANT_KEY])?,
            &args.participant,
        ),
    };
    let mut found = park.private_client(signer.clone()).browser_keys()?;
    if let Some(name) = name {
        let tenant = participant::find(&registry, name)?;
        found.keys.retain(|key| key.participant == Some(tenant));
    }
    let BrowserKeyCommand::Revoke(args) = command else {
        return list(&found, &park, &registry, output);
    };
    let mut outcomes = Vec::new();
    let mut lines = Vec::new();
    for key in select(args, &found.keys)? {
        let recorded = park.submit_plain(&signer, Action::RevokeDelegate { key: key.key })?;
        recorded.check()?;
        lines.push(printable(&tr!(
            "{0}: revoked {1} ({2}) of {3}",
            recorded.staged_text(),
            short(&key.key),
            key.label,
            holder(key, &registry)
        )));
        outcomes.push(recorded.outcome);
    }
    output.print(&outcomes, |writer| writeln!(writer, "{}", lines.join("\n")))
}

/// An office browser comes first, so that it cannot replace the keys that follow.
fn select<'a>(args: &RevokeArgs, keys: &'a [BrowserKey]) -> Result<Vec<&'a BrowserKey>, Failure> {
    let is_named = |key: PublicKey| {
        args.public.as_ref().is_none_or(|digits| {
            digits.len() >= SHORT_DIGITS && key.to_string().starts_with(&digits.to_lowercase())
        })
    };
    let mut found: Vec<_> = keys.iter().filter(|it| is_named(it.key)).collect();
    if args.public.is_some() && found.len() > 1 {
        return Err(Failure::usage(
            tr!("several browser keys start with these digits"),
            "wattle browser-key list --json",
        ));
    }
    if args.with_invited {
        found.extend(keys.iter().filter(|key| {
            key.authorities
                .iter()
                .any(|it| it.via.is_some_and(is_named))
        }));
    }
    if found.is_empty() {
        return Err(Failure::usage(
            tr!("no active browser key matches"),
            "wattle browser-key list",
        ));
    }
    Ok(found)
}

fn holder(key: &BrowserKey, registry: &Registry) -> String {
    key.participant.map_or_else(
        || tr!("the office"),
        |id| ParticipantLabel::of(registry, id).to_string(),
    )
}

fn list(
    found: &BrowserKeys,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let mut table = Table::of([
        tr!("Key"),
        tr!("Holder"),
        tr!("Device"),
        tr!("Valid until"),
        tr!("Granted by"),
        tr!(">CNY per submission"),
        tr!(">CNY per day"),
        tr!("Price range"),
        tr!("Permissions"),
    ]);
    for key in &found.keys {
        for Authority {
            role,
            by,
            via,
            terms,
            ..
        } in &key.authorities
        {
            let limits = &terms.limits;
            // The registrar's amounts are the note limits, which older grants lack.
            let amount = |amount: Money| {
                if *role == Role::Registrar && amount.0 == 0 {
                    String::new()
                } else {
                    shown::yuan(amount.0.into())
                }
            };
            table.row([
                short(&key.key),
                holder(key, registry),
                key.label.clone(),
                moment::time_text(terms.expires, park.offset())
                    .chars()
                    .take(10)
                    .collect(),
                short(&via.unwrap_or(*by)),
                amount(limits.event_amount),
                amount(limits.day_amount),
                match role {
                    Role::Treasurer => String::new(),
                    _ => format!("{} – {}", limits.min_price, limits.max_price),
                },
                Vec::from_iter(limits.permissions.iter().map(|it| it.name())).join(","),
            ]);
        }
    }
    let if_empty = tr!("There are no active browser keys.");
    output.listing(found, &table, &if_empty, &found.log)
}
