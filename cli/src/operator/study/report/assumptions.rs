//! The sentences that say what a study assumes, and what its data lacks.

use tr::tr;
use wattle_words::document::Document;
use wattle_words::shown;

use super::figures::{kilo, money, price};
use crate::operator::study::results::Study;
use crate::operator::study::waste::Waste;

/// A shorter period misses a part of the seasons.
const YEAR_DAYS_MIN: u64 = 350;

pub(super) fn baselines() -> String {
    tr!(
        "With resale, the landlord bills energy at the tariff and buys any surplus at the grid's \
         prices. With separate accounts, the utility does so for each metering point."
    )
}

pub(super) fn short_period(study: &Study) -> Option<String> {
    (study.days < YEAR_DAYS_MIN).then(|| {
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
    let (identified, goal) = (waste.identified_wh_per_year, waste.goal_wh_per_year);
    if identified == 0 && waste.identified_value_per_year == 0 {
        return tr!(
            "No waste stands out from ordinary variation, against a goal of 10% ({} kWh a year). \
             The opening hours were inferred; stating them in an efficiency report can reveal \
             more.",
            kilo(goal)
        );
    }
    tr!(
        "Identified waste is {0} kWh a year, worth {1}. That is {2}% of consumption, against a \
         goal of 10% ({3} kWh). It is a potential: nothing is saved until a measure is taken and \
         verified.",
        kilo(identified),
        money(waste.identified_value_per_year),
        shown::decimal(10 * i128::from(identified), goal.max(1).into(), 1),
        kilo(goal)
    )
}

/// What every party may read.
pub(super) fn of_park(study: &Study) -> [String; 3] {
    let (prices, terms) = (&study.prices, study.prices.terms);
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
    let mut sentences = vec![tr!(
        "The park has one utility connection, whose bill is calculated from the sum of all meters."
    )];
    let Some(investment) = study.investment.as_ref().map(|it| &it.investment) else {
        return sentences;
    };
    if let Some(plant) = investment.solar {
        sentences.push(tr!(
            "The new plant yields {0} kWh per kW a year, with Shanghai's seasons. It follows the \
             park's own plants in {1} months, and modeled weather in {2}.",
            shown::grouped(plant.yield_kwh_per_kw.into()),
            study.utility.len() - plant.modeled_months,
            plant.modeled_months
        ));
    }
    if let Some(battery) = investment.battery {
        sentences.push(tr!(
            "The battery has a round-trip efficiency of {}%. From the second day, Wattle's agent \
             runs it on forecasts, for its owner's meter or, if the landlord owns it, for the \
             main meter.",
            shown::decimal(battery.efficiency_bp.into(), 100, 0)
        ));
    }
    let factor = wattle_defaults::park::carbon_factor();
    sentences.push(tr!(
        "The investment is compared with Wattle alone, without interest, maintenance, aging or \
         subsidies. Avoided CO₂ counts only lower grid imports, at {0} kg/kWh ({1}).",
        shown::decimal(factor.milligrams_per_kwh.into(), 1_000_000, 2),
        factor.source
    ));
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
