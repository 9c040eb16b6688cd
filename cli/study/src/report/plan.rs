//! The recommended plan, in one terminal screen and one chart.

use maud::{Html, html};
use tr::tr;
use wattle_market::units::Money;
use wattle_reports::zero_carbon::{CLEAN_PERCENT_MIN, ZeroCarbonGap};
use wattle_words::document::{Block, Document};
use wattle_words::shown;
use wattle_words::table::Table;

use super::assumptions::{of_terms, short_period};
use super::figures::{header, kilo, money, payback, price, rate, signed, yuan};
use super::{connection, decision};
use crate::plan::{Measure, NoBattery, Plan, PlanStep};
use crate::results::{BATTERY_DAYS_MIN, Study};

/// The plan, the warnings that apply to it, and its main assumptions.
pub(super) fn add_answer(document: &mut Document, study: &Study, plan: &Plan) {
    document.heading(tr!(
        "The cheapest plan for {} clean energy",
        rate(plan.goal_bp)
    ));
    let sentences = [
        uncertain_size(plan),
        investment(plan),
        Some(outcome(study, plan)),
    ];
    document.text(Vec::from_iter(sentences.into_iter().flatten()).join(" "));
    if !plan.steps.is_empty() {
        document.table(steps(plan));
    }
    document.push(Block::Html(chart(plan)));

    let limits = [
        solar_limit(plan),
        plan.no_battery.map(no_battery),
        plan.battery
            .map(|_| tr!("Wattle's battery control is experimental.")),
        carbon_of_battery(plan),
        exports(study, plan),
        short_period(study),
        super::zero_carbon::unmetered_solar(study),
    ];
    let connection = plan.quote.iter().flat_map(connection::warnings);
    let limits = limits.into_iter().flatten().chain(connection);
    let sentences = limits.chain(prices(study, plan)).chain([assumed(plan)]);
    document.notes([Vec::from_iter(sentences).join(" ")]);
}

/// The same with what a terminal has no room for.
pub(super) fn add(document: &mut Document, study: &Study, plan: &Plan) {
    add_answer(document, study, plan);
    document.notes([also_assumed(study, plan)]);
    if let Some(quote) = &plan.quote {
        document.notes(connection::assumed_limit(quote));
        document.notes(quote.division.and_then(decision::passed_on));
        document.notes([decision::backup(plan.backup)]);
    }

    let pathway = &study.zero_carbon;
    document.notes([
        tr!(
            "The gain is the fall in the utility's bill in the first year, after upkeep. A \
             negative cost per tonne means that the step pays. The battery's gain is what \
             Wattle's agent achieves from forecasts. Green power lowers the market-based CO₂, but \
             not the location-based CO₂."
        ),
        tr!("The green power includes any that you already buy."),
        tr!(
            "The total's payback divides the investment by the first year's gain. After the \
             equipment's yearly cost, the plan costs {} a year less than buying green power alone.",
            money(plan.saving)
        ),
        tr!("Solar: {}", of_terms(pathway.solar_terms)),
        tr!("Battery: {}", of_terms(pathway.battery_terms)),
    ]);
    let is_guiding = i128::from(plan.goal_bp) <= 100 * CLEAN_PERCENT_MIN;
    document.notes(is_guiding.then(ZeroCarbonGap::core_limit_text));
}

fn outcome(study: &Study, plan: &Plan) -> String {
    let Some((today, last)) = plan.stages.first().zip(plan.stages.last()) else {
        return tr!("The park uses no energy.");
    };
    let own = |it: &ZeroCarbonGap| shown::decimal(100 * it.own_wh, it.used_wh, 0);
    let supply = if study.coverage.has_unmetered_solar {
        tr!("Today's own supply is unknown, so the purchase is an upper bound.")
    } else if plan.steps.iter().all(|it| it.kind == Measure::GreenPower) {
        tr!("The park's own supply stays at {}%.", own(today))
    } else {
        tr!(
            "The park's own supply rises from {0}% to {1}%.",
            own(today),
            own(last)
        )
    };

    if plan.steps.is_empty() {
        format!("{supply} {}", tr!("That already meets the goal."))
    } else if today.clean_bp >= plan.goal_bp.into() {
        format!("{supply} {}", tr!("The goal is already met."))
    } else {
        supply
    }
}

/// Monthly readings do not show the hours of the load, on which the best size depends.
fn uncertain_size(plan: &Plan) -> Option<String> {
    let [low, high] = plan.solar_range_w.filter(|[low, high]| low != high)?;
    Some(tr!(
        "The best plant has {0} to {1} kW, depending on the hours of the load. Measure those before \
         you build. The figures below assume them.",
        kilo(low),
        kilo(high)
    ))
}

/// The sums of the steps as they are printed, and the months that the gain takes to repay the cost.
fn totals(plan: &Plan) -> (i128, i128, Option<i128>) {
    let yuan = i128::from(Money::YUAN.0);
    let whole = |amount: i128| (amount + amount.signum() * yuan / 2) / yuan * yuan;
    let cost = plan.steps.iter().map(|step| whole(step.investment)).sum();
    let gain = plan.steps.iter().map(|step| whole(step.annual_gain)).sum();

    let months = match &plan.steps[..] {
        [only] => only.payback_months,
        _ => (gain > 0 && cost > 0).then(|| (12 * cost + gain / 2) / gain),
    };
    (cost, gain, months)
}

fn investment(plan: &Plan) -> Option<String> {
    let (cost, gain, months) = totals(plan);
    let text = match (cost, months) {
        (0, _) => tr!(
            "Invest nothing, and pay {} a year for green power.",
            money(-gain)
        ),
        (_, Some(_)) => tr!(
            "Invest {0} to gain {1} a year, which pays back in {2}.",
            money(cost),
            money(gain),
            payback(months)
        ),
        (_, None) => tr!(
            "Invest {0} for a result of {1} a year, which does not pay back.",
            money(cost),
            money(gain)
        ),
    };
    (!plan.steps.is_empty()).then_some(text)
}

fn name(kind: Measure, plan: &Plan) -> String {
    match kind {
        Measure::Solar => tr!("Solar, {} kW", kilo(plan.solar_w)),
        Measure::Battery => tr!(
            "Battery, {} kWh",
            kilo(plan.battery.map_or(0, |it| it.capacity.0))
        ),
        Measure::GreenPower => {
            tr!(
                "Buy {} MWh green",
                shown::grouped((plan.green_power as u128).div_ceil(1_000_000))
            )
        }
    }
}

fn steps(plan: &Plan) -> Table {
    let headings = [
        tr!("Cost, CNY"),
        tr!("Gain a year"),
        tr!("Payback"),
        tr!("t CO₂ a year"),
        tr!("CNY/t"),
    ];
    let mut table = Table::of(header(tr!("Step"), headings));
    for step in &plan.steps {
        table.labeled(name(step.kind, plan), cells(step));
    }

    if plan.steps.len() > 1 {
        let (cost, gain, months) = totals(plan);
        let years = months.map_or("–".to_owned(), |_| payback(months));
        let avoided = kilo(plan.steps.iter().map(|step| step.avoided_kg).sum::<i128>());
        table.labeled(
            tr!("Total"),
            [yuan(cost), signed(gain), years, avoided, String::new()],
        );
    }
    table
}

fn cells(step: &PlanStep) -> [String; 5] {
    let dash = || "–".to_owned();
    let years = |months| tr!("{} years", shown::decimal(months, 12, 1));
    [
        yuan(step.investment),
        signed(step.annual_gain),
        step.payback_months.map_or_else(dash, years),
        kilo(step.avoided_kg),
        // A tonne's cost means nothing for a battery that pays whether or not it avoids any.
        step.cost_per_tonne
            .filter(|it| step.kind != Measure::Battery || *it > 0)
            .map_or_else(dash, yuan),
    ]
}

fn solar_limit(plan: &Plan) -> Option<String> {
    if uncertain_size(plan).is_some() {
        return None;
    }
    match plan.roof_w {
        Some(0) => None,
        _ if plan.solar_w == 0 => Some(tr!(
            "More solar would pay only through its exports, if at all."
        )),
        Some(roof) if roof == plan.solar_w => Some(tr!("The plant fills the roof.")),
        _ => None,
    }
}

fn no_battery(reason: NoBattery) -> String {
    match reason {
        NoBattery::NoCurve => tr!("A battery cannot be judged without a load curve."),
        NoBattery::TooFewDays => tr!(
            "A battery cannot be judged on fewer than {} days.",
            BATTERY_DAYS_MIN
        ),
        NoBattery::DoesNotPay => tr!("A battery does not pay."),
    }
}

fn carbon_of_battery(plan: &Plan) -> Option<String> {
    let battery = plan.steps.iter().find(|it| it.kind == Measure::Battery)?;
    (battery.avoided_kg <= 0).then(|| tr!("The battery saves money but no carbon."))
}

fn exports(study: &Study, plan: &Plan) -> Option<String> {
    (plan.export_revenue > 0).then(|| {
        tr!(
            "New exports count as unpaid; at {0} CNY/kWh, they would add {1} a year.",
            price(study.prices.terms.feed_in),
            money(plan.export_revenue)
        )
    })
}

/// What the equipment's gain rests on. The title names the tariff.
fn prices(study: &Study, plan: &Plan) -> Vec<String> {
    let built = plan
        .steps
        .iter()
        .filter(|it| it.kind != Measure::GreenPower);
    let built = Vec::from_iter(built);
    if built.is_empty() {
        return Vec::new();
    }

    let gain: i128 = built.iter().map(|it| it.annual_gain).sum();
    let spread: i128 = built.iter().map(|it| it.spread_gain).sum();
    let paybacks = built
        .iter()
        .map(|it| payback(it.narrow_spread_payback_months));
    let paybacks = Vec::from_iter(paybacks).join(&tr!(" and "));
    let dependence = match 100 * spread / gain.max(1) {
        0 => None,
        share @ 1.. => Some(tr!(
            "Its daily spread gives {0}% of the gain; at two thirds of it, payback takes {1}.",
            share,
            paybacks
        )),
        share => Some(tr!(
            "Its daily spread costs {0}% of the gain; at two thirds of it, payback takes {1}.",
            -share,
            paybacks
        )),
    };

    let mut sentences = vec![tr!("The tariff above is held constant.")];
    sentences.extend(dependence);
    if !study.prices.is_billed {
        sentences.push(tr!(
            "A market buyer should give its own bills' prices with --price."
        ));
    }
    sentences
}

fn assumed(plan: &Plan) -> String {
    tr!(
        "Assumed: --solar-price {0} CNY/kW, --battery-price {1} and --green-premium {2} CNY/kWh.",
        plan.solar_price,
        plan.battery_price,
        price(plan.green_premium)
    )
}

fn also_assumed(study: &Study, plan: &Plan) -> String {
    let roof = plan
        .roof_w
        .map_or_else(|| tr!("no limit"), |it| format!("{} kW", kilo(it)));
    let text = tr!(
        "Also assumed: --roof {0}, --solar-yield {1} kWh/kW, --feed-in {2} CNY/kWh, --demand {3} \
         CNY/kW, --discount-rate {4}, --carbon-factor {5} kg/kWh.",
        roof,
        study.locality.yield_kwh_per_kw,
        price(study.prices.terms.feed_in),
        price(study.prices.demand),
        rate(study.zero_carbon.solar_terms.discount_bp),
        f64::from(study.locality.carbon_mg_per_kwh) / 1e6
    );
    match plan.battery {
        Some(battery) => format!(
            "{text} {}",
            tr!("The battery has {} kW.", kilo(battery.power_w))
        ),
        None => text,
    }
}

/// One bar for today and one after each step, with the goal across them.
fn chart(plan: &Plan) -> Html {
    let names = plan
        .steps
        .iter()
        .map(|it| format!("+ {}", name(it.kind, plan)));
    let names = [tr!("Today")].into_iter().chain(names);
    let colors = ["sun", "park", "grid"];
    let goal = rate(plan.goal_bp);

    html! {
        table.steps.stages {
            @for (name, stage) in names.zip(&plan.stages) {
                @let share = |energy| shown::decimal(100 * energy, stage.used_wh, 2);
                @let percent = |energy| format!("{}%", share(energy));
                @let parts = colors.iter().zip(stage.parts());
                @let starts = [0, stage.own_wh, stage.own_wh + stage.bought_wh];
                tr {
                    td { (name) }
                    td { svg aria-hidden="true" {
                        @for ((color, (_, energy)), start) in parts.zip(starts) {
                            rect.(color) x=(percent(start)) width=(percent(energy)) height="100%" {}
                        }
                        line x1=(goal) x2=(goal) y2="100%" {}
                    } }
                    td { (tr!("{}% clean", shown::decimal(stage.clean_bp, 100, 0))) }
                }
            }
        }
        @if let Some(today) = plan.stages.first() {
            p.key {
                @for (color, (name, _)) in colors.iter().zip(today.parts()) {
                    span.(color) { (name) }
                }
                span { (tr!("The line is the goal.")) }
            }
        }
    }
}
