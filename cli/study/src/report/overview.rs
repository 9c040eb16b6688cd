//! What trading changes in the park as it is.

use tr::tr;
use wattle_market::units::Money;
use wattle_words::document::{Block, Document};
use wattle_words::table::Table;

use super::figures::{self, cost_cells, cost_headings, header, kilo, money};
use super::{assumptions, charts};
use crate::accounts::Costs;
use crate::park::LANDLORD;
use crate::results::{Outcome, Study, WheelingCase};

pub(super) fn overview(study: &Study) -> Document {
    let mut document = Document::new(tr!("The park today, with trading"));
    document.notes([figures::period(study)]);
    add_answer(&mut document, study);

    let total: Costs = study.parties.iter().map(|party| party.costs).sum();
    document.heading(tr!("Who gains in this period, in CNY"));
    let mut table = Table::of(header(tr!("Party"), cost_headings(study)));
    let tenants: Costs = study.tenants().iter().map(|party| party.costs).sum();
    table.labeled(tr!("All tenants"), cost_cells(study, tenants));
    table.labeled(
        tr!("Landlord"),
        cost_cells(study, study.parties[LANDLORD].costs),
    );
    table.rule();
    table.labeled(tr!("Whole park"), cost_cells(study, total));
    document.table(table);
    let real_gain = if study.coverage.has_tenant_curves {
        tr!(
            "Only the last row is a real gain, and the rest is transfers. It comes from the shared \
             connection, with or without Wattle. The landlord's cost is the utility bill less the \
             tenants' payments, so a negative cost is income."
        )
    } else {
        tr!(
            "The gain against separate accounts is unknown, because it depends on each tenant's \
             load curve. The landlord's cost is the utility bill less the tenants' payments, so a \
             negative cost is income."
        )
    };
    document.notes([assumptions::baselines(), real_gain]);
    document.push(charts::charts(study, &study.parties));

    if study.coverage.has_tenant_curves && study.parties.iter().any(|it| it.energy.from_park > 0) {
        add_wheeling(&mut document, study);
    }
    add_demand_billing(&mut document, study);
    add_waste(&mut document, study);
    document
}

pub(super) fn add_answer(document: &mut Document, study: &Study) {
    let total: Costs = study.parties.iter().map(|party| party.costs).sum();
    let transfer = -study.parties[LANDLORD].gain.against_resale;
    let traded: i64 = study.parties.iter().map(|it| it.energy.from_park).sum();
    document.push(Block::Banner(verdict(transfer), false));
    let shared = study.real_gain.against_separate_accounts;
    let figures = [
        Some((tr!("Utility bill"), money(total.wattle))),
        (traded > 0).then(|| (tr!("Traded within the park"), tr!("{} kWh", kilo(traded)))),
        (traded > 0).then(|| (tr!("Transfer to tenants"), money(transfer))),
        shared
            .filter(|it| *it != 0)
            .map(|it| (tr!("Real gain of sharing one connection"), money(it))),
    ];
    document.push(Block::Figures(figures.into_iter().flatten().collect()));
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

fn add_wheeling(document: &mut Document, study: &Study) {
    document.heading(tr!(
        "Wheeling charges at which the park gains and nobody loses"
    ));
    let separate = charges(&study.wheeling, |case| case.against_separate_accounts);
    document.push(Block::Fields(vec![
        (
            tr!("Against resale"),
            tr!("None: whatever one party gains, another loses."),
        ),
        (tr!("Against separate accounts"), separate),
    ]));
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
    if ranges.is_empty() {
        tr!("None of the compared charges.")
    } else {
        wattle_words::message!("unit.cny-per-kwh", ranges.join(", "))
    }
}

pub(super) fn add_demand_billing(document: &mut Document, study: &Study) {
    let Some(billing) = study.demand_billing else {
        return document.notes(study.transformer_kva.map(|_| {
            tr!(
                "Comparing demand and capacity billing needs a month's load curve, and a two-part \
                 tariff or --demand and --capacity-price."
            )
        }));
    };

    document.heading(tr!("Demand or capacity billing"));
    let Some(by_capacity) = billing.by_capacity else {
        return document.text(tr!(
            "Billing by maximum demand costs {0} a year. Billing by capacity is cheaper only with \
             a transformer below {1} kVA; compare yours with --transformer.",
            money(billing.by_demand),
            billing.break_even_kva
        ));
    };

    let charges = tr!(
        "A year costs {0} by maximum demand, and {1} by transformer capacity.",
        money(billing.by_demand),
        money(by_capacity)
    );
    let advice = match billing.saving {
        _ if study.transformer_kva < Some(billing.peak_kw) => tr!(
            "The peak of {} kW exceeds that transformer, so check its capacity.",
            billing.peak_kw
        ),
        Some(saving) if by_capacity < billing.by_demand => tr!(
            "Capacity billing saves {}, unless your peaks fall.",
            money(saving)
        ),
        Some(saving) => tr!(
            "Demand billing saves {}, unless your peaks rise.",
            money(saving)
        ),
        None => tr!("Advice needs three months of readings and a difference of 2%."),
    };
    document.text(format!("{charges} {advice}"));
}

fn add_waste(document: &mut Document, study: &Study) {
    document.heading(tr!("Waste and the 10% goal"));
    if study.waste.examined_points == 0 && study.coverage.has_unmetered_solar {
        document.text(tr!(
            "Waste was not examined, because solar power that is not in the files hides the load."
        ));
        return;
    }
    document.text(assumptions::waste(study.waste));
    if study.is_waste_of_main_meter {
        document.notes([tr!(
            "This covers the whole park, from the main meter's curve."
        )]);
        return;
    }
    if let Some(waste) = study.main_meter_waste {
        document.text(tr!("At the main meter: {}", assumptions::waste(waste)));
    }
    let examined = study.waste.examined_points;
    let all = study.points.len();
    document.notes((1..all).contains(&examined).then(|| {
        tr!(
            "This covers {0} of {1} metering points. The others lack four weeks of hourly load \
             readings.",
            examined,
            all
        )
    }));
}
