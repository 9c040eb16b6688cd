//! `wattle billing payment`: lists payments and corrects them with further entries.

use serde::Serialize;
use tr::tr;
use wattle_formats::registration::ParticipantId;
use wattle_office::plan::payment::{Replacement, correction};
use wattle_reports::payment::Payment;
use wattle_words::shown;
use wattle_words::table::Table;

use super::Books;
use super::args::{PaymentChange, PaymentCommand};
use crate::shared::arguments::participant;
use crate::shared::changes::review::{Consent, Gate};
use crate::shared::client::park::{Park, TREASURER_KEY};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

#[derive(Serialize)]
struct PaymentRow<'a> {
    participant: ParticipantId,
    name: &'a str,
    #[serde(flatten)]
    payment: &'a Payment,
}

pub(super) fn run(
    command: &PaymentCommand,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        PaymentCommand::List { participant } => list(participant.as_deref(), park, output),
        PaymentCommand::Correct {
            entry,
            change,
            consent,
        } => correct(*entry, *consent, Some(change), park, output),
        PaymentCommand::Reverse { entry, consent } => correct(*entry, *consent, None, park, output),
    }
}

fn all<'a>(books: &'a Books<'_>) -> Vec<PaymentRow<'a>> {
    let all = books.customers.iter().flat_map(|customer| {
        customer.payments().map(|payment| PaymentRow {
            participant: customer.id,
            name: &customer.name,
            payment,
        })
    });
    let mut all: Vec<_> = all.collect();
    all.sort_by_key(|one| one.payment.leaf);
    all
}

fn list(name: Option<&str>, park: &Park<'_>, output: &mut Output<'_>) -> Result<(), Failure> {
    let books = Books::fetch(park, park.reader_key()?)?;
    let wanted = name
        .map(|name| participant::find(&books.registry, name))
        .transpose()?;
    let mut all = all(&books);
    all.retain(|one| wanted.is_none_or(|id| id == one.participant));
    let mut table = Table::of([
        tr!(">Entry"),
        tr!("Customer"),
        tr!(">CNY"),
        tr!("Description"),
        tr!("Remark"),
    ]);
    for PaymentRow { name, payment, .. } in &all {
        let remark = if payment.reversed {
            tr!("reversed")
        } else {
            String::new()
        };
        table.row([
            payment.leaf.to_string(),
            (*name).to_owned(),
            shown::yuan(payment.amount.0.into()),
            payment.label(),
            remark,
        ]);
    }
    let if_empty = tr!("No payments are recorded.");
    output.listing(&all, &table, &if_empty, &books.registry.log)
}

fn correct(
    entry: u64,
    consent: Consent,
    change: Option<&PaymentChange>,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = park.key(TREASURER_KEY)?;
    if !consent.dry_run {
        park.send_waiting(&key)?;
    }
    let books = Books::fetch(park, key.clone())?;
    let replacement = change.map(|change| {
        let mut new = Replacement::default();
        let named = change
            .participant
            .as_ref()
            .map(|name| participant::find(&books.registry, name));
        (new.participant, new.amount, new.date) = (named.transpose()?, change.amount, change.date);
        Ok::<_, Failure>(new)
    });
    let plan = correction(
        entry,
        replacement.transpose()?,
        &books.customers,
        park.office(&books.registry),
    )?;
    let steps = plan.preview.iter();
    let texts = Vec::from_iter(steps.map(|(account, change)| format!("{account}, {change}")));
    Gate::with_key(park, &books.registry, consent, key).run_itemized(plan, texts, output)
}
