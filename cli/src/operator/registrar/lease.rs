//! `wattle registrar lease`: the terms of single points.

use clap::{ArgGroup, Args as ClapArgs, Subcommand};
use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::LocalMonth;
use wattle_market::units::Money;
use wattle_office::plan::Plan;
use wattle_office::plan::lease::{LeaseChange, LeasePlanner, keep_reasons_private, price_month};
use wattle_words::amount;

use crate::shared::arguments::lease_terms::LeaseTerms;
use crate::shared::arguments::time_argument::Moment;
use crate::shared::changes::review::Consent;
use crate::shared::changes::review::Gate;
use crate::shared::changes::review::{self, ReviewArgs};
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

#[derive(Debug, Subcommand)]
pub(crate) enum LeaseCommand {
    /// Change some terms from the start of a month, and keep the others
    Set {
        #[command(flatten)]
        points: Points,
        #[command(flatten)]
        terms: LeaseTerms,
    },
    /// Return to the park's terms from the start of a month
    End(Points),
    /// Calculate a month's average prices again; recording its utility bill normally does this
    Price {
        /// Billing month [default: the oldest unclosed month]
        #[arg(long, value_parser = wattle_words::moment::month)]
        month: Option<LocalMonth>,
        /// The bill's charges for energy alone, for tenants who pay for demand separately
        #[arg(long, value_name = "CNY", value_parser = amount::money)]
        energy_charge: Option<Money>,
        #[command(flatten)]
        consent: Consent,
    },
    /// List all leases
    List,
}

#[derive(Debug, ClapArgs)]
#[command(group = ArgGroup::new("which").required(true))]
pub(crate) struct Points {
    /// Metering point ID (repeatable)
    #[arg(long, value_name = "ID", group = "which")]
    point: Vec<u32>,
    /// All points on this tariff
    #[arg(long, value_name = "ID", group = "which")]
    on_tariff: Option<u16>,
    /// Start of a month, or of the point [default: next month, or a new point's start]
    #[arg(long, value_name = "TIME")]
    from: Option<Moment>,
    #[command(flatten)]
    review: ReviewArgs,
}

pub(super) fn run(
    command: &LeaseCommand,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    match command {
        LeaseCommand::Set { points, terms } => {
            set(points, Some(&terms.change()), park, registry, output)
        }
        LeaseCommand::End(points) => set(points, None, park, registry, output),
        LeaseCommand::Price {
            month,
            energy_charge,
            consent,
        } => {
            let key = park.key(REGISTRAR_KEY)?;
            let client = park.private_client(key.clone());
            let status = client.billing(None)?;
            let mut unclosed = status.months.iter();
            let month = unclosed.find(|it| month.is_none_or(|month| it.month == month));
            let month = month.ok_or_else(|| {
                Failure::usage(
                    tr!("that month is closed, or has not begun"),
                    tr!("correct closed months with: wattle {}", "correct tariff"),
                )
            })?;
            let lines = status
                .bill_lines
                .iter()
                .find(|(own, _)| *own == month.month);
            let exports = lines.map_or(Money::ZERO, |(_, lines)| lines.exports);
            let plan = price_month(month, (exports, *energy_charge), park.office(registry))?;
            Gate::with_key(park, registry, *consent, key).run(plan, output)
        }
        LeaseCommand::List => output.print(&registry.leases(), |writer| {
            crate::shared::client::registry::note_own_part(registry);
            let table = wattle_reports::leases::table(registry, park.offset());
            table.write(writer, &tr!("All points have the park's terms."))
        }),
    }
}

fn set(
    args: &Points,
    change: Option<&LeaseChange>,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let mut planner = LeasePlanner::new(park.office(registry))?;
    let mut plan = Plan::default();
    let next = park.status.next_open();
    let stated = args.from.map(|from| from.first(park.clock())).transpose()?;
    let next_month = next.minus(1).last_of_month(park.offset()).next();
    let mut count = 0;
    for row in &registry.points {
        let default = if row.point.from >= next {
            next
        } else {
            next_month
        };
        let from = stated.unwrap_or(default).max(row.point.from);
        let is_on_tariff = Some(registry.lease(&row.point, from).tariff.0) == args.on_tariff
            && row.until.is_none_or(|end| end > from);
        if is_on_tariff || args.point.contains(&row.point.id.0) {
            planner.add((&row.point, from), change, &mut plan)?;
            count += 1;
        }
    }
    let exists = |id: &u32| registry.points.iter().any(|row| row.point.id.0 == *id);
    if count == 0 || !args.point.iter().all(exists) {
        return Err(Rejection::UnknownPoint.into());
    }
    if let Some(reason) = &args.review.reason {
        let dated = plan
            .actions
            .drain(..)
            .map(|it| review::backdate_if_past(it, reason, park));
        plan.actions = dated.collect();
        keep_reasons_private(&mut plan, park.office(registry));
    }
    Gate::new(park, registry, args.review.consent, REGISTRAR_KEY)?.run(plan, output)
}
