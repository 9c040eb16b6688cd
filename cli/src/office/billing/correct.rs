//! `wattle correct`: issues the notes for closed months, and corrects the open ones.

pub(crate) mod args;
mod check;
pub(super) mod inputs;

mod request;

use tr::tr;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::registration::Role;
use wattle_office::plan::correction::{Pricing, unconfirmed, undeducted};

use super::Context;
use super::note::{self, Office};
use crate::client::billing_rules::rules;
use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY};
use crate::client::replay;
use crate::client::review;
use crate::client::settings::Settings;
use args::CorrectCommand;
use inputs::Earlier;

pub(crate) fn run(
    command: &CorrectCommand,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    if let CorrectCommand::Check(args) = command {
        return check::run(args, output);
    }
    let park = Park::open(settings)?;
    let registry = park.registry()?;
    rules(&registry)?;
    correct(command, (&park, &registry), output)
}

fn correct(
    command: &CorrectCommand,
    context @ (park, _): Context<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = park.first_key(&[TREASURER_KEY, REGISTRAR_KEY, TREASURER_KEY])?;
    let is_registrar = park.role_of(&key.public())? == Role::Registrar;
    let mut office = Office::with_key(key.clone(), context)?;
    office.registrar = office.registrar.or(is_registrar.then_some(key));
    let (new, args) = request::parse(command, &office.client, context, output)?;
    let evidence = serde_json::to_vec_pretty(&new).expect("a correction has no map keys");
    let (hash, yes) = (sha256(&[&evidence]), args.yes || args.dry_run);
    let months = office.client.months()?.months;
    let is_closed = |month| {
        months
            .iter()
            .any(|it| it.month == month && new.concerns(month, it.last))
    };
    let has_closed = months.iter().any(|it| is_closed(it.month));
    check_keys(command, has_closed, (is_registrar, &office), args.dry_run)?;

    let mut notes = office.notes.standing();
    let earlier = Earlier::load((&new, hash), (&notes, &months), &mut |hash| {
        inputs::fetch(hash, &office.client, park)
    })?;
    notes.retain(|note| is_closed(note.month));
    let is_known = |evidence| evidence == Hash::ZERO || earlier.evidence.contains(&evidence);
    let manual = notes
        .iter()
        .copied()
        .filter(|it| !is_known(it.evidence) && it.evidence != hash);
    let pending = office.notes.pending.iter().map(|it| &it.note);
    let pending =
        pending.filter(|it| it.evidence != hash && earlier.evidence.contains(&it.evidence));
    let directory = inputs::directory(park)?.display().to_string();
    let doubts = undeducted(manual, &directory)
        .into_iter()
        .chain(unconfirmed(pending.count()));
    let doubts = Vec::from_iter(doubts);
    review::doubts(&doubts, park.settings, yes)?;
    output.doubts.extend(doubts);
    notes.retain(|note| is_known(note.evidence) || note.evidence == hash);

    let lines = office.client.billing(None)?.unwrap_or_default().bill_lines;
    let corrections = earlier
        .corrections
        .iter()
        .cloned()
        .chain([new.clone()])
        .collect();
    let mut pricing = Pricing::new(corrections, months.clone(), lines);
    let ledger = replay::online(&office.client, &park.genesis, &mut pricing)?;
    let notes = pricing.notes(ledger.state(), &notes, (&args.reason, hash));
    let (from, open) = pricing.open_months(&ledger, &args.reason)?;
    open.notes.iter().for_each(|note| review::warn(note));
    if let Some(obstacle) = open.obstacle.filter(|_| office.registrar.is_some()) {
        match args.dry_run && has_closed {
            true => review::warn(&obstacle.what),
            false => return Err(obstacle.into()),
        }
    }
    let from = from.map(|from| park.interval_text(from));
    if !has_closed {
        let outcome = match from {
            None => tr!("the ledger already has these values"),
            Some(_) if args.dry_run => tr!("nothing was signed"),
            Some(from) => {
                review::agree(park, yes, &tr!("Correct the open months from {}?", from))?;
                sign_open(open.actions, &office, park)?;
                tr!("The open months are corrected from {}.", from)
            }
        };
        return note::print(&[], (!args.dry_run).then_some(&[]), &outcome, output);
    }
    if let Some(from) = from {
        review::warn(&match office.registrar {
            Some(_) => tr!(
                "the error continues in the open months, which are corrected from {}",
                from
            ),
            None => tr!(
                "the registrar must also correct the open months, from {}",
                from
            ),
        });
    }
    let plan = office.review(&notes, yes, output)?;
    if args.dry_run {
        return note::print(&notes, None, &tr!("nothing was signed"), output);
    }
    inputs::import_directory(&office.client, &office.treasurer, park)?;
    if !notes.is_empty() {
        inputs::store(&evidence, &office.client, &office.treasurer, park)?;
    }
    sign_open(open.actions, &office, park)?;
    office.issue(&notes, plan, Some(hash), output)
}

fn check_keys(
    command: &CorrectCommand,
    has_closed: bool,
    (is_registrar, office): (bool, &Office<'_>),
    dry_run: bool,
) -> Result<(), Failure> {
    let (what, key) = match has_closed {
        false if matches!(command, CorrectCommand::UtilityBill { .. }) => {
            return Err(Failure::usage(
                tr!("the correction affects no closed month"),
                tr!("correct open months at the source, as in docs/guides/operator/month-close.md"),
            ));
        }
        _ if dry_run => return Ok(()),
        true if is_registrar => (
            tr!("notes for closed months need the treasurer's key"),
            TREASURER_KEY,
        ),
        false if office.registrar.is_none() => {
            (tr!("open months need the registrar's key"), REGISTRAR_KEY)
        }
        _ => return Ok(()),
    };
    Err(Failure::usage(
        what,
        tr!("run the command on the computer that has {}", key),
    ))
}

fn sign_open(
    actions: Vec<wattle_formats::event::Action>,
    office: &Office<'_>,
    park: &Park<'_>,
) -> Result<(), Failure> {
    match &office.registrar {
        Some(key) => review::sign_all(actions, key, park)?.map_or(Ok(()), |last| last.check()),
        None => Ok(()),
    }
}
