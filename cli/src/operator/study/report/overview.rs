//! The landlord's first page.

use tr::tr;
use wattle_market::units::Money;
use wattle_words::document::{Block, Document};
use wattle_words::shown;
use wattle_words::table::Table;

use super::figures::{self, cost_cells, cost_headings, header, kilo, money};
use super::{assumptions, charts};
use crate::operator::study::accounts::Costs;
use crate::operator::study::park::LANDLORD;
use crate::operator::study::results::{Appraisal, Outcome, Study, WheelingCase};

pub(super) fn overview(study: &Study) -> Document {
    let mut document = Document::new(tr!("Feasibility study"));
    document.notes([tr!(
        "{0} · Tenants: {1} · Tariff: {2}",
        figures::period(study),
        study.tenants().len(),
        study.prices.tariff
    )]);
    let total: Costs = study.parties.iter().map(|party| party.costs).sum();
    let transfer = -study.parties[LANDLORD].gain.against_resale;
    let traded: i64 = study.parties.iter().map(|it| it.energy.from_park).sum();
    document.push(Block::Banner(verdict(transfer), false));
    document.push(Block::Figures(vec![
        (tr!("Utility bill"), money(total.wattle)),
        (tr!("Traded within the park"), tr!("{} kWh", kilo(traded))),
        (tr!("Transfer to tenants"), money(transfer)),
        (
            tr!("Real gain of sharing one connection"),
            money(study.real_gain.against_separate_accounts),
        ),
    ]));

    document.heading(tr!("Who gains in this period, in CNY"));
    let mut table = Table::of(header(tr!("Party"), cost_headings()));
    let tenants: Costs = study.tenants().iter().map(|party| party.costs).sum();
    table.labeled(tr!("All tenants"), cost_cells(tenants));
    table.labeled(tr!("Landlord"), cost_cells(study.parties[LANDLORD].costs));
    table.rule();
    table.labeled(tr!("Whole park"), cost_cells(total));
    document.table(table);
    document.notes([
        assumptions::baselines(),
        tr!(
            "Only the last row is a real gain, and the rest is transfers. It comes from the shared \
             connection, with or without Wattle. The landlord's cost is the utility bill less the \
             tenants' payments, so a negative cost is income."
        ),
    ]);
    document.push(charts::charts(study, &study.parties));

    if let Some(appraisal) = &study.investment {
        add_investment(&mut document, study, appraisal);
    }
    add_wheeling(&mut document, study);
    add_waste(&mut document, study);
    document
}

fn verdict(transfer: i128) -> String {
    match 2 * transfer / i128::from(Money::YUAN.0) {
        0 => tr!(
            "Wattle alone changes neither the utility bill nor the landlord's income from resale."
        ),
        1.. => tr!(
            "Wattle alone does not lower the utility bill. Compared with resale, it moves {} from \
             the landlord to the tenants.",
            money(transfer)
        ),
        _ => tr!(
            "Wattle alone does not lower the utility bill. Compared with resale, it moves {} from \
             the tenants to the landlord.",
            money(-transfer)
        ),
    }
}

fn add_investment(document: &mut Document, study: &Study, appraisal: &Appraisal) {
    let investment = &appraisal.investment;
    let owner = match investment.owner {
        LANDLORD => tr!("the landlord"),
        tenant => study.parties[tenant].name.clone(),
    };
    document.heading(tr!(
        "Investment by {0}: {1} for {2}",
        owner,
        figures::equipment(investment),
        money(investment.cost.0.into())
    ));
    let tonnes = shown::decimal(appraisal.annual_co2_avoided_kg, 1_000, 1);
    document.push(Block::Figures(vec![
        (tr!("Real gain per year"), money(appraisal.annual_gain)),
        (
            tr!("Payback for the whole park"),
            figures::payback(appraisal.payback_months),
        ),
        (
            tr!("Payback for the owner"),
            figures::payback(appraisal.owner_payback_months),
        ),
        (tr!("CO₂ avoided per year"), tr!("{} t", tonnes)),
    ]));
    let gain = |party: usize| study.parties[party].investment_gain.unwrap_or_default();
    let others = (LANDLORD + 1..study.parties.len()).filter(|it| *it != investment.owner);
    let (own, others) = (
        money(appraisal.owner_annual_gain),
        money(others.map(gain).sum()),
    );
    let shares = match investment.owner {
        LANDLORD => tr!(
            "Each year, the landlord gains {0} and the tenants {1}.",
            own,
            others
        ),
        _ => tr!(
            "Each year, the owner gains {0}, the other tenants {1} and the landlord {2}.",
            own,
            others,
            money(gain(LANDLORD))
        ),
    };
    let covers = |gain: i128| gain > appraisal.annual_cost;
    let worth = match (
        covers(appraisal.annual_gain),
        covers(appraisal.owner_annual_gain),
    ) {
        (true, true) => tr!("It pays for both the park and the owner."),
        (true, false) => tr!("It pays for the park, but not for the owner alone."),
        (false, true) => tr!("It pays for the owner, but only at the others' expense."),
        (false, false) => tr!("It pays for neither the park nor the owner."),
    };
    document.text(tr!(
        "{0} Spread over {1} years, it costs {2} a year. {3}",
        shares,
        investment.life_years,
        money(appraisal.annual_cost),
        worth
    ));
    document.notes(assumptions::short_period(study));
}

fn add_wheeling(document: &mut Document, study: &Study) {
    document.heading(tr!(
        "Wheeling charges at which the park gains and nobody loses"
    ));
    let separate = charges(&study.wheeling, |case| Some(case.against_separate_accounts));
    let mut rows = vec![
        (
            tr!("Against resale"),
            tr!("None: whatever one party gains, another loses."),
        ),
        (tr!("Against separate accounts"), separate),
    ];
    if study.investment.is_some() {
        let invested = charges(&study.wheeling, |case| case.with_investment);
        rows.push((tr!("With the investment, against resale"), invested));
    }
    document.push(Block::Fields(rows));
}

/// The compared charges that benefit all, as ranges.
fn charges(cases: &[WheelingCase], outcome: fn(&WheelingCase) -> Option<Outcome>) -> String {
    let is_good = |case: &WheelingCase| outcome(case).is_some_and(|it| it.benefits_all);
    let runs = cases.chunk_by(|a, b| is_good(a) == is_good(b));
    let range = |run: &[WheelingCase]| match run {
        [first, .., last] => {
            format!(
                "{}–{}",
                figures::price(first.wheeling),
                figures::price(last.wheeling)
            )
        }
        _ => figures::price(run[0].wheeling),
    };
    let ranges: Vec<String> = runs.filter(|run| is_good(&run[0])).map(range).collect();
    match ranges.is_empty() {
        true => tr!("None of the compared charges."),
        false => wattle_words::message!("unit.cny-per-kwh", ranges.join(", ")),
    }
}

fn add_waste(document: &mut Document, study: &Study) {
    document.heading(tr!("Waste and the 10% goal"));
    document.text(assumptions::waste(study.waste));
    let (examined, all) = (study.waste.examined_points, study.points.len());
    document.notes((1..all).contains(&examined).then(|| {
        tr!(
            "This covers {0} of {1} metering points. The others lack four weeks of hourly load \
             readings.",
            examined,
            all
        )
    }));
}
