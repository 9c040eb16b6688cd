//! The sentences that say what a study assumes, and what its data lacks.

use tr::tr;
use wattle_words::document::Document;
use wattle_words::shown;

use super::figures::{kilo, money, price, rate};
use crate::finance::{BATTERY_YEARS, Terms};
use crate::notes::NoteKind;
use crate::park::year::DAYS_MIN;
use crate::results::Study;
use crate::waste::Waste;

pub(super) fn baselines() -> String {
    tr!(
        "With resale, the landlord bills energy at the tariff and buys any surplus at the grid's \
         prices. With separate accounts, the utility does so for each metering point."
    )
}

pub(super) fn short_period(study: &Study) -> Option<String> {
    if (DAYS_MIN as u64..365).contains(&study.days) {
        return Some(tr!(
            "Annual figures repeat the load of these {} days under the whole year's sun and \
             tariff. Heating and cooling in other seasons are unknown.",
            study.days
        ));
    }
    (study.days < DAYS_MIN as u64).then(|| {
        tr!(
            "Annual figures are scaled up from {} day, and other seasons may differ widely."
                | "Annual figures are scaled up from {} days, and other seasons may differ widely."
                    % study.days,
            study.days
        )
    })
}

pub(super) fn waste(waste: Waste) -> String {
    if waste.examined_points == 0 {
        return tr!(
            "Waste was not examined, because that needs four weeks of hourly load readings."
        );
    }
    let identified = waste.identified_wh_per_year;
    let goal = waste.goal_wh_per_year;
    let closed = tr!(
        "Closed hours, as inferred from the load, take {0} kWh and cost {1} a year.",
        kilo(waste.closed_wh_per_year),
        money(waste.closed_cost_per_year)
    );
    let needed = match share_to_cut(waste) {
        Some(share) => tr!(
            "Cutting {0} of that would meet the 10% goal ({1} kWh a year), but readings cannot \
             show how much is avoidable.",
            share,
            kilo(goal)
        ),
        None => tr!(
            "That alone cannot meet the 10% goal ({} kWh a year).",
            kilo(goal)
        ),
    };
    if identified == 0 && waste.identified_value_per_year == 0 {
        return format!("{closed} {needed}");
    }
    let identified = tr!(
        "Identified waste is {0} kWh a year, worth {1}. That is {2}% of consumption, against a \
         goal of 10% ({3} kWh). It is a potential: nothing is saved until a measure is taken and \
         verified.",
        kilo(identified),
        money(waste.identified_value_per_year),
        shown::decimal(10 * i128::from(identified), goal.max(1).into(), 1),
        kilo(goal)
    );
    format!("{closed} {needed} {identified}")
}

/// The share of the closed hours' consumption that equals the goal, if they have that much.
pub(super) fn share_to_cut(waste: Waste) -> Option<String> {
    let share = shown::share(
        waste.goal_wh_per_year.into(),
        waste.closed_wh_per_year.into(),
    )?;
    (share <= 10_000).then(|| format!("{}%", shown::decimal(share, 100, 0)))
}

pub(super) fn of_terms(terms: Terms) -> String {
    let text = tr!(
        "The life is {0} years. Per year, the discount rate is {1}, upkeep {2} of the cost, and \
         aging {3} of the gain.",
        terms.life_years,
        rate(terms.discount_bp),
        rate(terms.upkeep_bp),
        rate(terms.aging_bp)
    );
    match terms.renewal_bp {
        0 => text,
        share => format!(
            "{text} {}",
            tr!(
                "After {0} years, a new battery takes {1} of the cost again.",
                BATTERY_YEARS,
                rate(share)
            )
        ),
    }
}

/// What limits the first page's figures, and every value that they assume.
pub(super) fn add_basis(document: &mut Document, study: &Study) {
    document.heading(tr!("Assumptions"));
    let shaped = study
        .notes
        .iter()
        .filter(|it| matches!(it.kind, NoteKind::Shaped { .. }));
    for warning in shaped
        .map(|it| it.text())
        .chain(short_period(study))
        .chain(study.locality.warning())
    {
        document.text(warning);
    }
    let [prices, demand, _] = of_park(study);
    let local = tr!(
        "New solar yields {0} kWh per kW a year, and grid power emits {1} kg of CO₂ per kWh. \
         Prices stay constant and include VAT. Income tax, loans and subsidies are left out.",
        shown::grouped(study.locality.yield_kwh_per_kw.into()),
        f64::from(study.locality.carbon_mg_per_kwh) / 1e6
    );
    let investment = study.investment.as_ref().map(|it| &it.investment);
    let efficiency = investment.and_then(|it| it.battery).map(|battery| {
        tr!(
            "The battery's round-trip efficiency is {0}, and {1} kWh of it are usable (--usable).",
            rate(battery.efficiency_bp.into()),
            kilo(battery.usable_energy().0)
        )
    });
    let sentences = investment
        .map(|it| of_terms(it.terms))
        .into_iter()
        .chain(efficiency)
        .chain([local, prices, demand]);
    document.notes([Vec::from_iter(sentences).join(" ")]);
}

/// What every party may read.
pub(super) fn of_park(study: &Study) -> [String; 3] {
    let prices = &study.prices;
    let terms = study.prices.terms;
    [
        tr!(
            "Tariff {0} applies to everyone in all months. In CNY/kWh, the feed-in price is {1}, \
             the price of other exports at most {2}, and the wheeling charge {3}.",
            prices.tariff,
            price(terms.feed_in),
            price(terms.export),
            price(terms.wheeling)
        ),
        tr!(
            "Per kW of a month's peak, the utility charges {0} CNY and the landlord {1} CNY. A \
             part of a month is charged pro rata.",
            price(prices.demand),
            price(prices.tenant_demand)
        ),
        tr!(
            "Everyone trades in the surplus pool, places no orders and uses energy as before. \
             Amounts include VAT, and exclude network losses, fees, special leases and the cost \
             of running Wattle."
        ),
    ]
}

/// What concerns only the landlord, or the investment.
pub(super) fn of_landlord(study: &Study) -> Vec<String> {
    let mut sentences = vec![if study.has_main_meter {
        tr!(
            "The utility bill is calculated from the main meter. What it has beyond the other \
             meters is the landlord's common load."
        )
    } else {
        tr!(
            "The park has one utility connection, whose bill is calculated from the sum of \
             all meters."
        )
    }];
    let Some((investment, months)) = study
        .investment
        .as_ref()
        .map(|it| (&it.investment, it.months.len()))
    else {
        return sentences;
    };
    if let Some(plant) = investment.solar {
        sentences.push(tr!(
            "The new plant yields {0} kWh per kW a year, with Shanghai's seasons. It follows the \
             park's own plants in {1} months, and modeled weather in {2}.",
            shown::grouped(plant.yield_kwh_per_kw.into()),
            months - plant.modeled_months,
            plant.modeled_months
        ));
    }
    if let Some(battery) = investment.battery {
        sentences.push(tr!(
            "The battery has a round-trip efficiency of {}%. Wattle's agent runs it on \
             forecasts, for its owner's meter or, if the landlord owns it, for the main meter.",
            shown::decimal(battery.efficiency_bp.into(), 100, 0)
        ));
    }
    sentences
}

/// Appends the gaps that a tenant may read, or all of them.
pub(super) fn add_gaps(document: &mut Document, study: &Study, tenant: Option<&str>) {
    let notes = study.notes.iter().filter(|note| {
        let pair = note.meter.as_ref().zip(tenant);
        pair.is_none_or(|(meter, tenant)| meter.participant == tenant)
    });
    // A warning about the whole file can name any meter.
    let warnings = study.warnings.iter();
    let warnings = warnings.filter(|(owner, _)| tenant.is_none() || owner.as_deref() == tenant);
    let warnings = warnings.map(|(_, text)| text.clone());
    let mut gaps: Vec<String> = notes.map(|note| note.text()).chain(warnings).collect();
    if gaps.is_empty() {
        gaps.push(tr!("No readings are missing."));
    }
    document.heading(tr!("Gaps in the data"));
    document.notes(gaps);
}
