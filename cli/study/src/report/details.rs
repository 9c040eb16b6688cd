//! The landlord's second part: every party, every wheeling charge, and the assumptions.

use tr::tr;
use wattle_reports::daily::Measure;
use wattle_words::document::Document;
use wattle_words::table::Table;

use super::assumptions;
use super::figures::{self, cost_cells, cost_headings, header, kilo, signed};
use crate::park::LANDLORD;
use crate::results::{Outcome, Party, Study};

pub(super) fn details(study: &Study) -> Document {
    let mut document = Document::new(tr!("Details for the landlord"));
    document.notes([tr!(
        "From {}. This part shows every tenant's data; do not hand it out.",
        study.file
    )]);
    document.heading(tr!("Each party, in CNY and kWh"));
    document.table(parties(study));
    if study.parties.iter().any(|it| it.waste.examined_points > 0) {
        document.heading(tr!("Closed hours per year, in CNY and kWh"));
        document.table(closed_hours(study));
    }
    if study.has_trades
        || study
            .investment
            .as_ref()
            .is_some_and(|it| it.returns.is_some())
    {
        document.heading(tr!("Other wheeling charges, in CNY"));
        document.table(wheeling(study));
        document.notes(study.investment.as_ref().map(|_| {
            tr!(
                "The last two columns compare Wattle and the investment with resale, per year and \
                 after the cost divided by the life, without interest or upkeep."
            )
        }));
    }
    document.heading(tr!("Assumptions"));
    document.notes(assumptions::of_park(study));
    document.notes(assumptions::of_landlord(study));
    assumptions::add_gaps(&mut document, study, None);
    document
}

fn parties(study: &Study) -> Table {
    let has_investment = study
        .investment
        .as_ref()
        .is_some_and(|it| it.returns.is_some());
    let headings = [Measure::Used.label()]
        .into_iter()
        .chain(cost_headings(study))
        .chain(has_investment.then(|| tr!("Annual gain from the investment")));
    let mut table = Table::of(header(tr!("Party"), headings));
    let cells = |parties: &[Party]| {
        let sum = |of: fn(&Party) -> i128| parties.iter().map(of).sum::<i128>();
        let invested = sum(|it| it.investment_gain.unwrap_or_default());
        [kilo(sum(|it| it.energy.used.into()))]
            .into_iter()
            .chain(cost_cells(study, parties.iter().map(|it| it.costs).sum()))
            .chain(has_investment.then(|| signed(invested)))
    };
    for tenant in study.tenants().chunks(1) {
        table.labeled(tenant[0].name.clone(), cells(tenant));
    }
    table.labeled(tr!("Landlord"), cells(&study.parties[..=LANDLORD]));
    table.rule();
    table.labeled(tr!("Whole park"), cells(&study.parties));
    table
}

fn wheeling(study: &Study) -> Table {
    let separate = (study.coverage.has_tenant_curves)
        .then(|| tr!("Landlord's gain against separate accounts"));
    let invested = study.investment.as_ref();
    let invested = invested.map(|_| tr!("Landlord's gain with the investment"));
    let headings = [tr!("Landlord's gain against resale")]
        .into_iter()
        .chain(separate)
        .chain(invested);
    let headings = headings.flat_map(|gain| [gain, tr!("Parties that lose")]);
    let mut table = Table::of(header(tr!("Charge per kWh"), headings));
    for case in &study.wheeling {
        let mut label = figures::price(case.wheeling);
        if case.wheeling == study.prices.terms.wheeling {
            label = tr!("{} (assumed)", label);
        }
        let outcomes = [
            Some(case.against_resale),
            case.against_separate_accounts,
            case.with_investment,
        ];
        let outcomes = outcomes.into_iter().flatten();
        let cells = |it: Outcome| [signed(it.landlord_gain), it.losers.to_string()];
        table.labeled(label, outcomes.flat_map(cells));
    }
    table
}

fn closed_hours(study: &Study) -> Table {
    let has_waste = study
        .parties
        .iter()
        .any(|it| it.waste.identified_wh_per_year > 0);
    let headings = [
        Measure::Used.label(),
        tr!("Cost"),
        tr!("Share to cut for the 10% goal"),
    ];
    let headings = headings
        .into_iter()
        .chain(has_waste.then(|| tr!("Identified waste per year")));
    let mut table = Table::of(header(tr!("Party"), headings));
    for Party { name, waste, .. } in study
        .parties
        .iter()
        .filter(|it| it.waste.examined_points > 0)
    {
        let share = assumptions::share_to_cut(*waste).unwrap_or_else(|| "–".to_owned());
        let cells = [
            kilo(waste.closed_wh_per_year),
            figures::yuan(waste.closed_cost_per_year),
            share,
        ];
        table.labeled(
            name.clone(),
            cells
                .into_iter()
                .chain(has_waste.then(|| kilo(waste.identified_wh_per_year))),
        );
    }
    table
}
