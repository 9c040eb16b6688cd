//! Automatic trading: a point's standing instruction and weekly schedule for the surplus pool.

use maud::{Html, html};
use tr::tr;
use wattle_client::api::RegisteredPoint;
use wattle_formats::event::{Action, ScheduleEntry};
use wattle_market::point::PointId;
use wattle_market::units::Price;
use wattle_office::plan::Plan;
use wattle_office::plan::pool::Participation;
use wattle_reports::checks::price::PoolHistory;
use wattle_reports::schedule::{day_names, period_text};
use wattle_words::shown;

use super::fields::{self, Fields};
use super::{Account, confirmation, price_warnings, review_page};
use crate::frame::Content;
use crate::sign::Sign;

/// The lowest selling price and the highest buying price.
type Limits = (Price, Option<Price>);

pub(super) fn card(account: &Account, point: &RegisteredPoint, pool: &PoolHistory) -> Html {
    let id = point.point.id;
    let limits = (point.ask_limit, point.bid_limit);
    let entries = schedule(account, id);
    let here = account.address(id, "");
    let limit_lines = limits_text(limits).replace(" · ", "\n");
    let off = account.points.iter().filter(|it| !is_on(account, it));
    let all_on: Vec<_> = off.map(|it| instruction(it, true)).collect();
    html! { section id="automatic" {
        (switch(account, point, pool).form())
        p { @match (point.enrolled, is_on(account, point)) {
            (true, _) if super::is_paused(point) => {
                (tr!("Automatic trading is paused by your schedule."))
            },
            (true, _) => (tr!("On. You buy from and sell to your neighbors whenever that beats the \
                 grid's prices.")),
            (false, true) => (tr!("On during the scheduled hours only.")),
            (false, false) => (tr!("Off. Turn it on to trade with your neighbors whenever that \
                 beats the grid's prices.")),
        } }
        @if account.points.len() > 1 && !all_on.is_empty() {
            (sign(account, all_on, tr!("Turn on for all points"), &here).class("plain").form())
        }
        details.setting id="limits" {
            summary { (tr!("Price limits")) span.soft { (limit_lines) } }
            (account.form("limits", id, tr!("Save"), limit_inputs(point)))
        }
        details.setting id="schedule" {
            summary { (tr!("Weekly schedule")) span.soft {
                @if entries.is_empty() { (tr!("Same all week")) } @else { (tr!("Custom hours")) }
            } }
            (account.form("schedule", id, tr!("Add a period"), schedule_inputs(point)))
        }
        ul.rows.signing id="periods" { @for entry in entries { li {
            div { b { (period_text(entry)) } span.soft { (mode_text(entry)) } }
            @let entries = entries.iter().filter(|it| *it != entry).copied().collect();
            (sign(account, [Action::SetSchedule { point: id, entries }], tr!("Remove"), &here)
                .class("secondary small")
                .form())
        } } }
    } }
}

pub(super) fn review_limits(account: &Account, fields: &Fields) -> Result<Content, String> {
    let known = account.point(fields)?;
    let limits = limits_of(fields)?;
    let point = known.point.id;
    let (ask_limit, bid_limit) = limits;
    let action = Action::SetStandingInstruction {
        point,
        enrolled: known.enrolled,
        ask_limit,
        bid_limit,
    };
    Ok(review(
        account,
        known,
        &account.pool,
        action,
        &limits_text(limits),
    ))
}

pub(super) fn review_schedule(account: &Account, fields: &Fields) -> Result<Content, String> {
    let known = account.point(fields)?;
    let point = known.point.id;
    let is_chosen = |day: &u8| fields.all("weekday").any(|it| it.parse() == Ok(*day));
    let weekdays: u8 = (0..7).filter(is_chosen).map(|day| 1 << day).sum();
    if weekdays == 0 {
        return Err(tr!("Select at least one day."));
    }
    let (from_quarter, until_quarter) = fields.hours()?;
    let enrolled = fields.text("mode") == "trade";
    let (ask_limit, bid_limit) = if enrolled {
        limits_of(fields)?
    } else {
        (Price::ZERO, None)
    };
    let entry = ScheduleEntry {
        weekdays,
        from_quarter,
        until_quarter,
        enrolled,
        ask_limit,
        bid_limit,
    };
    let mut entries = vec![entry];
    if until_quarter < from_quarter {
        let next_days = (weekdays << 1 | weekdays >> 6) & 0x7f;
        entries[0].until_quarter = 96;
        entries.push(ScheduleEntry {
            weekdays: next_days,
            from_quarter: 0,
            ..entry
        });
    }
    // The first matching entry applies, so the new period overrides older ones.
    entries.extend(schedule(account, point));
    let summary = format!("{} · {}", period_text(&entry), mode_text(&entry));
    Ok(review(
        account,
        known,
        &account.pool,
        Action::SetSchedule { point, entries },
        &summary,
    ))
}

/// Signs at once, unless a limit is in doubt or forgoes trades.
fn review(
    account: &Account,
    known: &RegisteredPoint,
    pool: &PoolHistory,
    action: Action,
    summary: &str,
) -> Content {
    let point = known.point.id;
    let plan = plan(account, known, pool, &[action]);
    let losses = losses(&plan);
    let back = account.address(point, "");
    let reviewed = account.review(plan);
    let mut save = confirmation(&reviewed, tr!("Save"), &back);
    if !super::is_doubtful(&reviewed) && !losses.is_empty() {
        save = save.confirm(format!("{}\n{}", losses.join("\n"), tr!("Continue?")));
    }
    review_page(
        tr!("Automatic trading"),
        &back,
        html! {
            p { (account.place(point)) " · " (summary) }
            (price_warnings(&reviewed))
            @for loss in &losses { p { (loss) } }
            (save.direct().form())
        },
    )
}

fn plan(
    account: &Account,
    known: &RegisteredPoint,
    pool: &PoolHistory,
    actions: &[Action],
) -> Plan {
    Participation::new(known, schedule(account, known.point.id)).change(
        actions,
        &[],
        pool,
        account.park(),
    )
}

/// One line for each kind of trade that a plan forgoes.
fn losses(plan: &Plan) -> Vec<String> {
    plan.preview
        .iter()
        .map(|(label, text)| tr!("{0}: {1}", label, text))
        .collect()
}

fn sign(
    account: &Account,
    actions: impl IntoIterator<Item = Action>,
    label: String,
    then: &str,
) -> Sign {
    Sign::of(&account.review(Plan::of(actions)), label, then)
}

/// A schedule overrides the standing instruction, so turning off also removes trading periods.
fn switch(account: &Account, known: &RegisteredPoint, pool: &PoolHistory) -> Sign {
    let point = known.point.id;
    let is_on = is_on(account, known);
    let (trading, entries): (Vec<_>, _) = schedule(account, point)
        .iter()
        .copied()
        .partition(|it| it.enrolled);
    let mut actions = vec![instruction(known, !is_on)];
    actions.extend((!trading.is_empty()).then_some(Action::SetSchedule { point, entries }));
    let mut question = losses(&plan(account, known, pool, &actions));
    let switch = sign(
        account,
        actions,
        tr!("Automatic trading"),
        &account.address(point, ""),
    )
    .switch(is_on);
    question.push(if !trading.is_empty() {
        tr!("This also removes the trading periods of your weekly schedule. Turn off?")
    } else if question.is_empty() {
        return switch;
    } else {
        tr!("Continue?")
    });
    switch.confirm(question.join("\n"))
}

fn is_on(account: &Account, point: &RegisteredPoint) -> bool {
    point.enrolled
        || schedule(account, point.point.id)
            .iter()
            .any(|it| it.enrolled)
}

fn instruction(known: &RegisteredPoint, enrolled: bool) -> Action {
    Action::SetStandingInstruction {
        point: known.point.id,
        enrolled,
        ask_limit: known.ask_limit,
        bid_limit: known.bid_limit,
    }
}

fn schedule(account: &Account, point: PointId) -> &[ScheduleEntry] {
    account
        .schedules
        .iter()
        .find(|it| it.point == point)
        .map_or(&[], |it| &it.entries)
}

fn limits_of(fields: &Fields) -> Result<Limits, String> {
    Ok((
        fields.optional_price("ask")?.unwrap_or(Price::ZERO),
        fields.optional_price("bid")?,
    ))
}

fn limit_inputs(point: &RegisteredPoint) -> Html {
    let ask = Some(point.ask_limit).filter(|ask| *ask > Price::ZERO);
    let input = |name, price: Option<Price>| {
        html! {
            input name=(name) value=[price.map(shown::price)] inputmode="decimal" autocomplete="off";
        }
    };
    html! { div.limits {
        div.pair {
            label { (tr!("Highest buying price")) (input("bid", point.bid_limit)) }
            @if point.point.generation_w > 0 || ask.is_some() {
                label { (tr!("Lowest selling price")) (input("ask", ask)) }
            }
        }
        p.soft { (tr!("In CNY/kWh. The buying price includes wheeling. Leave empty to accept any \
             price that beats the grid.")) }
    } }
}

fn schedule_inputs(point: &RegisteredPoint) -> Html {
    let modes = [
        ("pause", tr!("Pause trading")),
        ("trade", tr!("Keep trading")),
    ];
    html! {
        fieldset.weekdays {
            legend.hidden { (tr!("Weekly schedule")) }
            @for (day, name) in day_names().iter().enumerate() {
                label { input type="checkbox" name="weekday" value=(day) checked[day < 5]; (name) }
            }
        }
        (fields::hours(32, 72))
        (fields::choice("mode", &tr!("Automatic trading"), modes, "trade"))
        (limit_inputs(point))
    }
}

fn limits_text((ask, bid): Limits) -> String {
    let buy = bid.map(|bid| tr!("Buy up to {}", shown::price(bid)));
    let sell = (ask > Price::ZERO).then(|| tr!("Sell from {}", shown::price(ask)));
    let both = buy
        .into_iter()
        .chain(sell)
        .reduce(|buy, sell| format!("{buy} · {sell}"));
    both.unwrap_or_else(|| tr!("Better than the grid"))
}

fn mode_text(entry: &ScheduleEntry) -> String {
    if entry.enrolled {
        limits_text((entry.ask_limit, entry.bid_limit))
    } else {
        tr!("Pause trading")
    }
}
