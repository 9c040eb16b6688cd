//! `wattle delegate …`: keys that may trade for a tenant within limits.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand};
use serde::Serialize;
use tr::tr;
use wattle_client::api::EventOutcome;
use wattle_formats::event::{Action, delegation_message};
use wattle_formats::keys::{PublicKey, Signature};
use wattle_formats::registration::{DelegationLimits, Role};
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};
use wattle_words::amount;
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::terminal::line;

use crate::shared::arguments::point::own_point;
use crate::shared::arguments::time_argument::Moment;
use crate::shared::client::park::{Park, TENANT_KEY};
use crate::shared::files::secret;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// `wattle delegate …`.
#[derive(Debug, Subcommand)]
pub(crate) enum DelegateCommand {
    /// Authorize another key to trade on your behalf, within limits
    ///
    /// You sign the authorization, and the delegate key signs to prove possession. Create that key
    /// first with `wattle key new --key FILE`.
    Add(DelegateAddArgs),
    /// List your delegate keys
    List,
    /// Revoke a delegate key; its open orders remain until cancelled
    Revoke {
        /// Public key, 64 hexadecimal digits
        public: PublicKey,
    },
}

/// `wattle delegate add`.
#[derive(Debug, ClapArgs)]
pub(crate) struct DelegateAddArgs {
    /// Delegate's private key (PKCS#8 PEM); must not be registered in the park yet
    #[arg(long, value_name = "FILE", required_unless_present = "public")]
    pub(crate) key_file: Option<PathBuf>,

    /// Delegate's public key, if the private key is stored elsewhere, such as in a browser
    #[arg(
        long,
        value_name = "KEY",
        requires = "proof",
        conflicts_with = "key_file"
    )]
    pub(crate) public: Option<PublicKey>,

    /// Delegate's proof-of-possession signature, shown on the web page
    #[arg(long, value_name = "SIGNATURE", requires = "public")]
    pub(crate) proof: Option<Signature>,

    /// Metering point that the delegate may trade for; repeat for up to 64 [default: your only
    /// point]
    #[arg(long = "point", value_name = "POINT")]
    pub(crate) points: Vec<u32>,

    /// Maximum energy per order, such as 12.5kWh
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    pub(crate) order_energy: WattHours,

    /// Maximum total energy ordered per local delivery day
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    pub(crate) day_energy: WattHours,

    /// Maximum total order value per delivery day at limit prices, in CNY
    #[arg(long, value_name = "CNY", value_parser = amount::money)]
    pub(crate) day_money: Money,

    /// First authorized delivery interval [default: the next open interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    /// First delivery interval that is no longer authorized
    #[arg(long, value_name = "TIME")]
    pub(crate) until: Moment,
}

/// The outcome, and the key that it is about.
#[derive(Debug, Serialize)]
struct DelegationOutcome<'a> {
    #[serde(flatten)]
    outcome: &'a EventOutcome,
    key: PublicKey,
}

pub(crate) fn run(
    command: &DelegateCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    match command {
        DelegateCommand::Add(args) => add(args, &park, output),
        DelegateCommand::List => list(&park, output),
        DelegateCommand::Revoke { public } => {
            let action = Action::RevokeDelegate { key: *public };
            park.submit_plain(&park.key(TENANT_KEY)?, action)?
                .print_with_message(&tr!("Key {} can no longer trade for you.", public), output)
        }
    }
}

/// Lists the participant's delegate keys, including revoked and expired ones.
fn list(park: &Park<'_>, output: &mut Output<'_>) -> Result<(), Failure> {
    let tenant = park.key(TENANT_KEY)?;
    let own = park.holder(&tenant.public())?;
    let client = park.private_client(tenant);
    let mut keys = client.keys()?;
    keys.keys.retain(|key| key.role == Role::Delegate(own));
    // Browser keys share the role, and `wattle browser-key list` shows their terms.
    let browsers = client
        .browser_keys()
        .map(|found| found.keys)
        .unwrap_or_default();
    keys.keys
        .retain(|key| browsers.iter().all(|browser| browser.key != key.key));
    let mut table = Table::new(&[&tr!("key"), &tr!("state")]);
    for key in &keys.keys {
        let until = key.until.map(|until| park.interval_text(until));
        let state = match (key.revoked, until) {
            (Some(entry), _) => tr!("revoked in entry {}", entry),
            (None, Some(until)) if key.expired => tr!("expired at {}", until),
            (None, Some(until)) => tr!("authorized until {}", until),
            (None, None) if key.expired => tr!("expired"),
            (None, None) => tr!("not revoked; this node does not report expiry"),
        };
        table.row(vec![key.key.to_string(), state]);
    }
    output.print(&keys, |writer| {
        table.write(writer, &tr!("you have no delegate keys"))
    })
}

fn add(args: &DelegateAddArgs, park: &Park<'_>, output: &mut Output<'_>) -> Result<(), Failure> {
    let tenant = park.key(TENANT_KEY)?;
    let park_id = park.genesis.park();
    let (key, proof) = match (args.public, args.proof, &args.key_file) {
        (Some(key), Some(proof), _) => {
            let message = delegation_message(&park_id, &tenant.public(), &key);
            key.verify(&message, &proof).map_err(|_| {
                Failure::usage(
                    tr!("the proof is not valid for this delegate key, your key and this park"),
                    tr!("copy the whole command from the browser that has the key"),
                )
            })?;
            (key, proof)
        }
        (_, _, Some(file)) => {
            let delegated = secret::read_key(park.settings, file)?;
            let key = delegated.public();
            let message = delegation_message(&park_id, &tenant.public(), &key);
            (key, delegated.sign(&message))
        }
        _ => {
            return Err(Failure::usage(
                tr!("no delegate key was specified"),
                tr!("specify --key-file, or --public with --proof"),
            ));
        }
    };
    // The ledger requires ascending order.
    let mut points: Vec<PointId> = args.points.iter().copied().map(PointId).collect();
    if points.is_empty() {
        points.push(own_point(None, park.settings)?);
    }
    points.sort_unstable();
    let limits = DelegationLimits {
        points,
        order_energy: args.order_energy,
        day_energy: args.day_energy,
        day_money: args.day_money,
        from: park.next_open(args.from)?,
        until: args.until.interval(park.clock())?,
    };
    let action = Action::Delegate { key, limits, proof };
    let recorded = park.submit_plain(&tenant, action)?;
    let outcome = &recorded.outcome;
    if let Some(file) = args.key_file.as_ref().filter(|_| recorded.check().is_ok()) {
        let file = shown::path(file);
        inform!(
            "{}",
            tr!(
                "the delegate key can now place orders: wattle --key {file} buy …",
                file
            )
        );
    }
    output.print(
        &DelegationOutcome { outcome, key },
        |writer| match recorded.check() {
            Ok(()) => line(writer, &tr!("Key {} can now trade for you.", key)),
            Err(_) => Ok(()),
        },
    )?;

    let is_invited = || matches!(park.role_of(&tenant.public()), Ok(Role::Delegate(_)));
    match recorded.check() {
        Err(failure) if is_invited() => Err(failure.with_next(tr!(
            "ask the park office for another invitation, and run on that computer: wattle login \
             LINK"
        ))),
        checked => checked,
    }
}
