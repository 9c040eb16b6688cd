//! `wattle treasurer bill|residue|default …`: utility bills, the residue and defaults.

use tr::tr;
use wattle_client::Client;
use wattle_formats::event::Action;
use wattle_formats::registration::ParticipantId;
use wattle_market::grid_bill::GridLines;
use wattle_market::interval::LocalMonth;
use wattle_office::plan::Plan;
use wattle_office::plan::pass_on;
use wattle_office::plan::payout;
use wattle_office::plan::utility_bill;
use wattle_words::shown;

use super::Posting;
use super::args::{BillCommand, DefaultCommand, ResidueCommand, TreasurerMonthCommand};
use super::transfer::Treasury;
use crate::shared::arguments::participant;
use crate::shared::changes::review::Consent;
use crate::shared::client::records::with_records;
use crate::shared::terminal::failure::Failure;

/// Describes a default: the arrears that others cover, and the remaining balance.
pub(super) fn describe_default(
    client: &Client,
    participant: ParticipantId,
    month: LocalMonth,
) -> Result<String, Failure> {
    let invoices = client.invoices(participant)?.invoices;
    let sum = payout::covered_by_others(invoices.iter().filter(|invoice| invoice.month == month));
    let balance = shown::amount(client.balance(participant)?.balance);
    Ok(tr!(
        "{month}: arrears of {0} covered by others; the balance is now {balance}",
        shown::money(sum),
        month,
        balance
    ))
}

pub(super) fn posting(
    command: &TreasurerMonthCommand,
    treasury: &Treasury<'_>,
) -> Result<Posting, Failure> {
    let find = |name: &str| participant::find(treasury.registry, name);
    let (action, description, participant) = match command {
        TreasurerMonthCommand::Bill(command) => {
            let (plan, consent, description) = bill(command, treasury)?;
            return Ok(Posting {
                plan,
                consent,
                description,
                participant: None,
            });
        }
        TreasurerMonthCommand::Residue(command) => {
            let now = treasury.park.office(treasury.registry).now;
            let terms = treasury
                .registry
                .month_terms
                .iter()
                .filter(|row| row.from <= now);
            let owner = terms
                .max_by_key(|row| row.from)
                .map(|row| row.terms.residue_owner);
            let (action, description) = match command {
                ResidueCommand::Pay(args) => {
                    owner
                        .into_iter()
                        .for_each(|owner| treasury.warn_of_prepayments(owner, args.amount));
                    (
                        payout::surplus(args.amount, &args.reference),
                        tr!("billing surplus of {} paid out", shown::amount(args.amount)),
                    )
                }
                ResidueCommand::Collect(args) => (
                    payout::deficit(args.amount, &args.reference),
                    tr!("billing deficit of {} covered", shown::amount(args.amount)),
                ),
            };
            (action, description, owner)
        }
        TreasurerMonthCommand::Default(DefaultCommand::Declare { participant, month }) => {
            let participant = find(participant)?;
            let month = *month;
            (
                Action::DeclareDefault { participant, month },
                tr!("default for {}", month),
                Some(participant),
            )
        }
        TreasurerMonthCommand::Default(DefaultCommand::Clear { participant }) => {
            let participant = find(participant)?;
            (
                Action::ClearDefault { participant },
                tr!("default cleared, trading restored"),
                Some(participant),
            )
        }
    };
    Ok(Posting {
        plan: Plan::of([action]),
        consent: Consent::default(),
        description,
        participant,
    })
}

fn bill(
    command: &BillCommand,
    treasury: &Treasury<'_>,
) -> Result<(Plan, Consent, String), Failure> {
    let Treasury { park, registry, .. } = *treasury;
    match command {
        BillCommand::Record(args) => {
            let request = super::utility_bill::request(args, park.office(registry))?;
            let status = treasury.client.billing(None)?;
            let plan = with_records(park, registry, &treasury.key, |records| {
                pass_on::enter(&request, &status, park.office(registry), records)
            })??
            .plan;

            Ok((
                plan,
                args.consent,
                tr!(
                    "utility bill of {0} for {1}",
                    shown::amount(request.bill.amount),
                    args.month
                ),
            ))
        }
        BillCommand::Lines(args) => {
            let lines = GridLines {
                power_factor: args.power_factor,
                overrun: args.overrun,
                exports: args.exports,
            };
            let plan =
                utility_bill::set_items(args.month, lines, &args.reference, park.office(registry));

            Ok((
                plan,
                args.consent,
                tr!("items of the utility bill for {}", args.month),
            ))
        }
        BillCommand::Reverse {
            month,
            reason,
            consent,
        } => Ok((
            Plan::of([utility_bill::reversal(*month, reason)]),
            *consent,
            tr!("utility bill for {} reversed", month),
        )),
    }
}
