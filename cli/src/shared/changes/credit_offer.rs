//! Offers a credit limit to tenants who have none, because even a seller's order needs funds.

use std::io;

use tr::tr;
use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::ParticipantId;
use wattle_market::units::Money;
use wattle_office::plan::credit;
use wattle_words::shown;
use wattle_words::text::one_line;

use crate::shared::changes::review::{Consent, Gate};
use crate::shared::client::park::{Park, TREASURER_KEY};
use crate::shared::client::records::with_records;
use crate::shared::terminal::doubts::Yes;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::question;

/// The question names this many tenants.
const NAMED_MAX: usize = 10;

/// Asks about those of `tenants` who have no limit, if the treasurer's key is at hand. Otherwise it
/// names the command. `reader` is one of the office's keys.
pub(crate) fn offer(
    tenants: &[ParticipantId],
    may_ask: bool,
    reader: &SigningKey,
    park: &Park<'_>,
) -> Result<(), Failure> {
    let has_key = park.settings.data_dir()?.join(TREASURER_KEY).is_file();
    let registry = park.registry()?;
    if tenants.is_empty() || registry.billing.is_none() {
        return Ok(());
    }
    if !(may_ask && has_key && question::is_possible(park.settings)) {
        name_command();
        return Ok(());
    }

    let plan = with_records(park, &registry, reader, |records| {
        let mut plan = credit::grant_all(None, park.office(&registry), records);
        plan.actions.retain(|action| {
            limit_of(action).is_some_and(|(tenant, _)| {
                tenants.contains(&tenant) && records.credit_limit(tenant) == Some(Money::ZERO)
            })
        });
        plan
    })?;
    if plan.actions.is_empty() {
        return Ok(());
    }

    let reason =
        tr!("An order to buy or to sell needs a deposit, or credit for one billing cycle:");
    inform!("{reason}");
    for (tenant, limit) in plan.actions.iter().filter_map(limit_of).take(NAMED_MAX) {
        let mut all = registry.participants.iter();
        let name = all.find(|participant| participant.id == tenant);
        let name = name.map(|participant| one_line(&participant.name));
        inform!("  {}  {}", name.unwrap_or_default(), shown::amount(limit));
    }
    if plan.actions.len() > NAMED_MAX {
        inform!("{}", tr!("  and {} more", plan.actions.len() - NAMED_MAX));
    }
    if question::ask_to_proceed(park.settings, &tr!("Grant this credit?")) != Some(true) {
        name_command();
        return Ok(());
    }

    let done = tr!("Credit limits changed: {}", plan.actions.len());
    let treasurer = park.own_key(TREASURER_KEY)?;
    Gate::with_key(park, &registry, Consent::new(Yes::ALL, false), treasurer).run_saying(
        plan,
        &done,
        &mut Output::new(false, io::stderr()),
    )
}

fn limit_of(action: &Action) -> Option<(ParticipantId, Money)> {
    match action {
        Action::SetCreditLimit { participant, limit } => Some((*participant, *limit)),
        _ => None,
    }
}

fn name_command() {
    let text = tr!(
        "To let tenants place orders without a deposit, give each a credit limit for one billing \
         cycle: wattle treasurer credit --all"
    );
    inform!("{}", tr!("note: {}", text));
}
