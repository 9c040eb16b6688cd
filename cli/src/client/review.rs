//! Previews, confirms and backdates changes, and names the remedy if one comes too late.

use std::io;

use clap::Args as ClapArgs;
use tr::tr;
use wattle_checks::billing::time_argument;
use wattle_checks::price_change::PriceChange;
use wattle_client::api::Registry;
use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_formats::metering::Amendment;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::LocalMonth;
use wattle_office::plan::{Doubt, DoubtCode, Plan, prices};
use wattle_words::moment::of_month;
use wattle_words::terminal;
use wattle_words::text::printable;

use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::park::{Park, REGISTRAR_KEY, Recorded};
use crate::client::question;
use crate::client::settings::Settings;

/// No text that the ledger accepts is wider than this.
const PREVIEW_COLUMNS_MAX: usize = 400;

/// Options of every change that can be backdated.
#[derive(Debug, Default, ClapArgs)]
pub(crate) struct ReviewArgs {
    /// Backdate the change within the open months; tenants and the regulator see this reason
    #[arg(long)]
    pub(crate) reason: Option<String>,
    /// Proceed despite warnings
    #[arg(long)]
    pub(crate) yes: bool,
    /// Show the change without signing it
    #[arg(long)]
    pub(crate) dry_run: bool,
}

/// Shows a plan and settles its doubts. A rejection that it foresees stops the command, except
/// that a program gets the ledger's own outcome.
pub(crate) fn plan(
    plan: &Plan,
    park: &Park<'_>,
    yes: bool,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match &plan.obstacle {
        Some(refusal) if refusal.rule.is_some() && !output.is_json() => {
            return Err(refusal.clone().into());
        }
        _ => show(plan),
    }
    doubts(&plan.doubts, park.settings, yes)?;
    output.doubts.extend(plan.doubts.iter().cloned());
    Ok(())
}

/// Like [`plan`], and a terminal is asked `question` even if nothing is in doubt.
pub(crate) fn binding_plan(
    planned: &Plan,
    park: &Park<'_>,
    (yes, question): (bool, &str),
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    plan(planned, park, yes, output)?;
    agree(park, yes || !planned.doubts.is_empty(), question)
}

fn show(plan: &Plan) {
    let width = plan
        .preview
        .iter()
        .map(|(label, _)| terminal::width(label))
        .max();
    for (label, value) in &plan.preview {
        let padding = " ".repeat(width.unwrap_or(0) - terminal::width(label));
        let value = terminal::shortened(&printable(value), PREVIEW_COLUMNS_MAX);
        eprintln!("{}{padding}  {value}", printable(label));
    }
    for note in &plan.notes {
        eprintln!("{}", tr!("note: {}", printable(note)));
    }
    if let Some(refusal) = plan.obstacle.as_ref().filter(|it| it.rule.is_none()) {
        warn(&refusal.what);
    }
}

/// Asks a terminal about any doubt. A script stops only if its input is probably wrong.
pub(crate) fn doubts(doubts: &[Doubt], settings: &Settings, yes: bool) -> Result<(), Failure> {
    let text = |doubt: &Doubt| format!("{} [{}]", doubt.text, doubt.code.name());
    let can_ask = !yes && question::is_possible(settings);
    let stop = doubts
        .iter()
        .find(|it| it.is_probably_wrong && !yes && !can_ask);
    doubts
        .iter()
        .filter(|it| Some(*it) != stop)
        .for_each(|it| warn(&text(it)));
    let declined = || {
        doubts
            .first()
            .filter(|_| can_ask && question::confirmed(settings, &tr!("Continue?")) != Some(true))
    };
    let Some(doubt) = stop.or_else(declined) else {
        return Ok(());
    };
    let remedy = match doubt.code {
        DoubtCode::RepeatedReference => {
            tr!("check the bank statement, and add --again if this is a separate transfer")
        }
        DoubtCode::BidTooHigh | DoubtCode::OfferTooLow => tr!(
            "enter the price in CNY/kWh, such as 0.55 for 55 fen, or confirm this price \
             with --yes"
        ),
        _ => tr!("check this, and add --yes if it is correct"),
    };
    Err(Failure::usage(text(doubt), remedy))
}

/// Lets the user at a terminal decline what was just shown. Scripts proceed.
pub(crate) fn agree(park: &Park<'_>, yes: bool, question: &str) -> Result<(), Failure> {
    match !yes && question::confirmed(park.settings, question) == Some(false) {
        true => Err(Failure::usage(
            tr!("nothing was signed"),
            tr!("run the command again when you are ready"),
        )),
        false => Ok(()),
    }
}

pub(crate) fn warn(what: &str) {
    eprintln!("{}", tr!("warning: {}", printable(what)));
}

/// Shows the old and new prices of an action, and confirms implausible ones.
pub(crate) fn prices(
    action: &Action,
    park: &Park<'_>,
    registry: &Registry,
    yes: bool,
    output: &mut Output<'_>,
) -> Result<Option<PriceChange>, Failure> {
    let reviewed = prices::review(action, park.office(registry));
    let show = |it| show_prices(it, action, (park, registry), yes, output);
    reviewed.map(show).transpose()
}

/// Prints a reviewed price change, and applies its doubts.
pub(crate) fn show_prices(
    (change, doubted): (PriceChange, Vec<Doubt>),
    action: &Action,
    (park, registry): (&Park<'_>, &Registry),
    yes: bool,
    output: &mut Output<'_>,
) -> Result<PriceChange, Failure> {
    change
        .document(park.offset())
        .write_text(&mut io::stderr())?;
    if let Some(from) = action
        .effective_from()
        .filter(|from| *from < change.effective)
        && registry.month_close_from.is_some_and(|first| first < from)
    {
        let month = LocalMonth::of(from, park.offset());
        warn(&tr!(
            "{} keeps its current terms; the new terms apply from the next month",
            month
        ));
        let billing = registry
            .billing
            .as_ref()
            .filter(|billing| billing.from <= from);
        if let Some((billing, (first, _))) = billing.zip(of_month(month, park.offset())) {
            let first = time_argument(first.max(billing.from), park.offset());
            eprintln!(
                "{}",
                tr!(
                    "To change {0} too, use --from {1} --reason TEXT.",
                    month,
                    first
                )
            );
        }
    }
    doubts(&doubted, park.settings, yes)?;
    output.doubts.extend(doubted);
    Ok(change)
}

/// Reviews an action, signs it as the registrar and prints the outcome.
pub(crate) fn submit(
    action: Action,
    args: &ReviewArgs,
    (park, registry): (&Park<'_>, &Registry),
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let change = prices(&action, park, registry, args.yes || args.dry_run, output)?;
    if args.dry_run {
        return output.print(&change, |writer| {
            writeln!(writer, "{}", tr!("nothing was signed"))
        });
    }
    let action = match &args.reason {
        Some(reason) => backdated(action, reason, park, registry),
        None => action,
    };
    let recorded = park.submit(&park.key(REGISTRAR_KEY)?, action)?;
    print(&recorded, (park, registry), output)
}

/// Adds the reason to an action whose start has passed, if the park's rules allow that.
pub(crate) fn backdated(
    action: Action,
    reason: &str,
    park: &Park<'_>,
    registry: &Registry,
) -> Action {
    let is_past = action
        .effective_from()
        .is_none_or(|from| from < park.status.next_open());
    match is_past && park.office(registry).allows_backdating() {
        true => action.backdate(reason),
        false => action,
    }
}

/// Prints an outcome. A rejection gets the remedy that exists under this park's rules.
pub(crate) fn print(
    recorded: &Recorded,
    (park, registry): (&Park<'_>, &Registry),
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    recorded
        .print(output)
        .map_err(|failure| match remedy(recorded, park, registry) {
            Some(next) => failure.with_next(next),
            None => failure,
        })
}

fn remedy(recorded: &Recorded, park: &Park<'_>, registry: &Registry) -> Option<String> {
    let action = &recorded.event.body().action;
    let action = &action.backdated().unwrap_or_else(|| action.clone());
    let rejection = Rejection::from_code(recorded.outcome.first_refusal()?.1.code)?;
    let billing = registry.billing.as_ref().map(|billing| billing.from);
    let is_covered = |from| billing.is_some_and(|first| first <= from);
    let for_closed = || {
        let command = match action {
            Action::AmendMeter(it) if changes_parent(it, park, registry) => "correct sub-meter",
            Action::SetRatio { .. } | Action::AmendMeter(_) => "correct ratio",
            Action::SetTariff { from, .. } | Action::SetCalendarTariff { from, .. }
                if is_covered(*from) =>
            {
                "correct tariff"
            }
            Action::SetMonthClose { from, .. } if is_covered(*from) => "correct demand-price",
            Action::CorrectReading { interval, .. } if is_covered(*interval) => "correct reading",
            Action::ReviseReadings(revision) if is_covered(revision.first) => "correct readings",
            Action::SetLease { .. } => "correct lease",
            Action::EndPoint { from, .. } | Action::AssignMeter { from, .. }
                if is_covered(*from) =>
            {
                "correct move-out"
            }
            _ => "billing note issue",
        };
        match billing {
            Some(_) => tr!("correct closed months with: wattle {}", command),
            None => tr!(
                "closed months are corrected with notes, which need the billing rules \
                 (see wattle doctor)"
            ),
        }
    };
    Some(match (rejection, action) {
        (Rejection::GateClosed, Action::SetCalendar(_)) => return None,
        (Rejection::GateClosed, _) if action.effective_from().is_some_and(is_covered) => {
            tr!(
                "add --reason TEXT to backdate it in an open month, or {}",
                for_closed()
            )
        }
        (Rejection::GateClosed, _) => {
            tr!(
                "omit --from, or specify {} or later",
                park.interval_text(park.status.next_open())
            )
        }
        (Rejection::BillingInactive, _) => {
            let first = park.interval_text(billing?);
            tr!("specify {0} or later, and {1}", first, for_closed())
        }
        (Rejection::AfterFinal, _) | (Rejection::ReadingTooOld, Action::SetRatio { .. }) => {
            for_closed()
        }
        _ => return None,
    })
}

/// Backdates an action if it starts in the past.
pub(crate) fn dated(action: Action, reason: &str, park: &Park<'_>) -> Action {
    wattle_office::plan::tenants::dated(action, reason, park.status.next_open())
}

/// Signs actions in order, up to the first that is rejected. Returns the last outcome.
pub(crate) fn sign_all(
    actions: impl IntoIterator<Item = Action>,
    key: &SigningKey,
    park: &Park<'_>,
) -> Result<Option<Recorded>, Failure> {
    let mut last = None;
    for action in actions {
        if last.insert(park.submit(key, action)?).check().is_err() {
            break;
        }
    }
    Ok(last)
}

fn changes_parent(amendment: &Amendment, park: &Park<'_>, registry: &Registry) -> bool {
    let meter = park.office(registry).installed(amendment.meter);
    meter.is_some_and(|it| it.setup(amendment.from).parent != amendment.setup.parent)
}
