//! The page on the way to zero carbon.

use maud::{Html, html};
use tr::tr;
use wattle_words::document::{Block, Document};
use wattle_words::shown;
use wattle_words::table::Table;

use super::assumptions::of_terms;
use super::figures::{header, kilo, money, price, signed};
use crate::pathway::{Scenario, Step, StepKind};
use crate::results::Study;

pub(super) fn add(document: &mut Document, study: &Study) {
    let pathway = &study.zero_carbon;
    let today = &study.zero_carbon.scenarios[0];
    add_today(document, study);
    document.notes([tr!(
        "For the cheapest plan to 90% clean energy, add --goal 90."
    )]);
    document.heading(tr!("What each step removes, and its present value in CNY"));
    document.push(Block::Html(chart(study)));
    let mut steps = Table::of(header(tr!("Step"), step_headings()));
    pathway
        .steps
        .iter()
        .map(|it| cells(it, study))
        .for_each(|it| steps.row(it));
    document.push(Block::Terminal(Box::new(Block::Table(steps))));
    let battery = if pathway.scenarios.iter().any(|it| it.has_battery) {
        tr!(
            "The battery costs {0}, and serves the main meter. {1}",
            money(pathway.battery_cost),
            of_terms(pathway.battery_terms)
        )
    } else {
        tr!("With a load curve, --battery adds a battery to each size.")
    };
    document.notes([tr!(
        "A step with a positive present value pays for itself. The last column applies if exports \
         are not paid or not allowed. Green power costs {0} CNY/kWh extra, and solar {1} per kW. \
         {2} {3}",
        price(pathway.green_premium),
        money(pathway.solar_cost_per_kw),
        of_terms(pathway.solar_terms),
        battery
    )]);
    document.heading(tr!("Against the zero-carbon indicators"));
    document.table(scenarios(study));
    document.notes(unmetered_solar(study));
    let limits = today
        .indicators
        .iter()
        .map(|it| tr!("{0}: {1}", it.title(), it.requirement()));
    document.notes([tr!(
        "✓ meets the threshold ({}). The first is for zero-carbon factories, and the others are \
         for direct green power connections. Exports offset no emissions. Fuel, heat, roof area \
         and existing green contracts are not considered.",
        Vec::from_iter(limits).join("; ")
    )]);
}

/// Asks for the file without which the green shares are unknown.
pub(super) fn unmetered_solar(study: &Study) -> Option<String> {
    study.coverage.has_unmetered_solar.then(|| {
        tr!(
            "The meters show solar power whose generation is not in the files. Green shares are \
             therefore unknown, and the gain of more solar may be too high. Add the inverter's or \
             the generation meter's file."
        )
    })
}

pub(super) fn add_today(document: &mut Document, study: &Study) {
    let today = &study.zero_carbon.scenarios[0];
    document.push(Block::Figures(vec![
        (
            tr!("Annual CO₂ from electricity today"),
            tr!("{} t", kilo(today.co2_kg)),
        ),
        (
            tr!("Green share today"),
            unless_unknown(shown::percent(today.green_share_bp), study),
        ),
        (
            tr!("Annual grid import today"),
            tr!("{} kWh", kilo(today.imported)),
        ),
    ]));
}

fn unless_unknown(share: String, study: &Study) -> String {
    if study.coverage.has_unmetered_solar {
        tr!("unknown")
    } else {
        share
    }
}

fn step_headings() -> [String; 3] {
    [
        tr!("t of CO₂ a year"),
        tr!("Present value"),
        tr!("No export revenue"),
    ]
}

fn cells(step: &Step, study: &Study) -> [String; 4] {
    let name = match step.kind {
        StepKind::Solar { total_w } => tr!("New solar up to {} kW", kilo(total_w)),
        StepKind::Battery => tr!("Then the battery"),
        StepKind::GreenPower => tr!("Green power for the rest"),
    };
    let is_unknown = matches!(step.kind, StepKind::Battery) && study.is_too_short_for_battery();
    let value = |amount| {
        if is_unknown {
            tr!("unknown")
        } else {
            signed(amount)
        }
    };
    [
        name,
        kilo(step.removed_kg),
        value(step.net_present_value),
        value(step.net_present_value_without_exports),
    ]
}

/// A waterfall from today's emissions to zero. A battery's losses can make its step go back.
fn chart(study: &Study) -> Html {
    let steps = &study.zero_carbon.steps;
    let total = steps.iter().map(|it| it.removed_kg).sum::<i128>().max(1);
    let percent = |kg: i128| format!("{}%", shown::decimal(100 * kg.clamp(0, total), total, 2));
    let starts = steps.iter().scan(0, |done, it| {
        *done += it.removed_kg;
        Some(*done - it.removed_kg.max(0))
    });
    let color = |kind| match kind {
        StepKind::Solar { .. } => "sun",
        StepKind::Battery => "park",
        StepKind::GreenPower => "grid",
    };
    html! {
        table.steps {
            thead { tr {
                th { (tr!("Step")) } th { (tr!("From today's emissions to zero")) }
                @for heading in step_headings() { th { (heading) } }
            } }
            @for (step, start) in steps.iter().zip(starts) {
                @let [name, figures @ ..] = cells(step, study);
                tr {
                    td { (name) }
                    td { svg aria-hidden="true" {
                        rect.(color(step.kind)) x=(percent(start)) height="100%"
                            width=(percent(step.removed_kg.abs())) {}
                    } }
                    @for figure in figures { td { (figure) } }
                }
            }
        }
    }
}

fn scenarios(study: &Study) -> Table {
    let pathway = &study.zero_carbon;
    let titles = pathway.scenarios[0].indicators.iter().map(|it| it.title());
    let headings = [tr!("t of CO₂ a year"), tr!("Green power to buy, kWh")]
        .into_iter()
        .chain(titles);
    let mut table = Table::of(header(tr!("New solar"), headings));
    for Scenario {
        new_solar_w,
        has_battery,
        co2_kg,
        imported,
        indicators,
        ..
    } in &pathway.scenarios
    {
        let name = match (*new_solar_w, has_battery) {
            (0, _) => tr!("None (today)"),
            (watts, false) => format!("{} kW", kilo(watts)),
            (watts, true) => tr!("{} kW and battery", kilo(watts)),
        };
        let mark = |is_met| if is_met { " ✓" } else { " ✗" };
        let marked = indicators
            .iter()
            .map(|it| unless_unknown(it.text(), study) + it.is_met.map_or("", mark));
        table.labeled(
            name,
            [kilo(*co2_kg), kilo(*imported)].into_iter().chain(marked),
        );
    }
    table
}
