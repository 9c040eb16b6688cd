//! `wattle pool set` and `wattle pool schedule`.

use tr::tr;
use wattle_client::api::{RegisteredPoint, Registry};
use wattle_formats::event::Action;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::Price;
use wattle_office::plan::Plan;
use wattle_office::plan::pool::Participation;
use wattle_words::shown;

use super::args::{PoolScheduleArgs, PoolSetArgs};
use crate::shared::arguments::point::own_point;
use crate::shared::arguments::schedule;
use crate::shared::changes::review::{Consent, Gate};
use crate::shared::client::accounts;
use crate::shared::client::park::{Park, TENANT_KEY};
use crate::shared::client::records::if_available;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

struct Change {
    point: PointId,
    action: Action,
    consent: Consent,
    /// What applies afterward.
    result: String,
    /// What the tenant should know before signing.
    note: Option<String>,
}

pub(super) fn set(
    args: &PoolSetArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let point = own_point(args.point, settings)?;
    let park = Park::open(settings)?;
    let registry = park.registry()?;
    let known = registry.points.iter().find(|it| it.point.id == point);
    if !args.enroll && !args.leave && known.is_some_and(|it| !it.enrolled) {
        return Err(Failure::usage(
            tr!(
                "point {} is not in the surplus pool, so a limit would have no effect",
                point.0
            ),
            tr!("add --enroll to join it"),
        ));
    }

    let enrolled = !args.leave;
    let ask_limit = args.ask_limit.unwrap_or(Price::ZERO);
    let bid_limit = args.bid_limit;
    let result = if enrolled {
        let mut lines = vec![tr!("Point {} now trades in the surplus pool.", point.0)];
        lines.extend(bid_limit.map(|it| tr!("Buy up to {}", shown::unit_price(it))));
        lines.extend(
            (ask_limit > Price::ZERO).then(|| tr!("Sell from {}", shown::unit_price(ask_limit))),
        );
        lines.join("\n")
    } else {
        tr!("Point {} has left the surplus pool.", point.0)
    };

    let action = Action::SetStandingInstruction {
        point,
        enrolled,
        ask_limit,
        bid_limit,
    };
    Change {
        point,
        action,
        consent: args.consent,
        result,
        note: known
            .filter(|_| enrolled)
            .and_then(|it| removed_limits(it, args)),
    }
    .sign(&park, &registry, output)
}

/// An instruction replaces both limits. Says so if one is not repeated, and how to keep it.
fn removed_limits(old: &RegisteredPoint, args: &PoolSetArgs) -> Option<String> {
    let old_ask = Some(old.ask_limit).filter(|it| *it > Price::ZERO);
    let removed_ask = old_ask.filter(|_| args.ask_limit.is_none());
    let removed_bid = old.bid_limit.filter(|_| args.bid_limit.is_none());
    let removed = match (
        removed_ask.map(shown::unit_price),
        removed_bid.map(shown::unit_price),
    ) {
        (None, None) => return None,
        (Some(ask), None) => tr!("This removes your selling limit of {}.", ask),
        (None, Some(bid)) => tr!("This removes your buying limit of {}.", bid),
        (Some(ask), Some(bid)) => tr!(
            "This removes your selling limit of {0} and your buying limit of {1}.",
            ask,
            bid
        ),
    };

    let mut limits = Vec::new();
    for (flag, limit) in [
        ("--ask-limit", args.ask_limit.or(old_ask)),
        ("--bid-limit", args.bid_limit.or(old.bid_limit)),
    ] {
        limits.extend(limit.map(|price| format!("{flag} {}", shown::price(price))));
    }
    let command = format!(
        "wattle pool set --point {} {}",
        old.point.id.0,
        limits.join(" ")
    );
    Some(tr!(
        "{0} To keep what you had set, run: {1}",
        removed,
        command
    ))
}

pub(super) fn schedule(
    args: &PoolScheduleArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let entries = match &args.file {
        Some(path) => schedule::read(path)?,
        None => args.entries.clone(),
    };
    schedule::check(&entries)?;
    let point = own_point(args.point, settings)?;
    let result = if entries.is_empty() {
        tr!("Point {} now has no weekly schedule.", point.0)
    } else {
        tr!(
            "Point {} now follows this weekly schedule. To see it, run: wattle pool show",
            point.0
        )
    };
    let action = Action::SetSchedule { point, entries };

    let park = Park::open(settings)?;
    Change {
        point,
        action,
        consent: args.consent,
        result,
        note: None,
    }
    .sign(&park, &park.registry()?, output)
}

impl Change {
    fn sign(
        mut self,
        park: &Park<'_>,
        registry: &Registry,
        output: &mut Output<'_>,
    ) -> Result<(), Failure> {
        let office = park.office(registry);
        let mut gate = Gate::new(park, registry, self.consent, TENANT_KEY)?;
        let Some(point) = registry.points.iter().find(|it| it.point.id == self.point) else {
            return gate.run_saying(Plan::of([self.action]), &self.result, output);
        };
        let mut entries = Vec::new();
        let mut last_week = Vec::new();
        if let Ok(key) = park.key(TENANT_KEY) {
            let client = park.private_client(key);
            let owner = point.point.participant;
            if let Some(open) = if_available(client.orders(owner))? {
                let own = open
                    .schedules
                    .into_iter()
                    .filter(|it| it.point == self.point);
                entries.extend(own.flat_map(|it| it.entries));
                if Participation::new(point, &entries)
                    .is_limited_by(std::slice::from_ref(&self.action))
                {
                    let week = (office.now.minus(DeliveryInterval::PER_WEEK), office.now);
                    last_week = accounts::current_lines(&client, owner, week)?;
                }
            }
        }
        if !entries.is_empty() && matches!(self.action, Action::SetStandingInstruction { .. }) {
            self.result += "\n";
            self.result += &tr!(
                "Its weekly schedule still takes precedence. To delete that, run: wattle pool \
                 schedule --clear"
            );
        }
        let first = office.now.max(point.point.from);
        let pool =
            park.reader()?
                .outlook(first, first.plus(8 * DeliveryInterval::PER_DAY), None)?;
        let participation = Participation::new(point, &entries);
        let mut plan = participation.change(&[self.action], &last_week, &pool, office);
        plan.notes.extend(self.note);
        if !plan.preview.is_empty() {
            gate = gate.with_question(tr!("Sign this change?"));
        }
        gate.run_saying(plan, &self.result, output)
    }
}
