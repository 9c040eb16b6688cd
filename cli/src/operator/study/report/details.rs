//! The landlord's second part: every party, every wheeling charge, and the assumptions.

use tr::tr;
use wattle_reports::daily::Measure;
use wattle_words::document::Document;
use wattle_words::table::Table;

use super::assumptions;
use super::figures::{self, cost_cells, cost_headings, header, kilo, signed};
use crate::operator::study::park::LANDLORD;
use crate::operator::study::results::{Outcome, Party, Study};

pub(super) fn details(study: &Study) -> Document {
    let mut document = Document::new(tr!("Details for the landlord"));
    document.notes([tr!(
        "From {}. This part shows every tenant's data; do not hand it out.",
        study.file
    )]);
    document.heading(tr!("Each party, in CNY and kWh"));
    document.table(parties(study));
    document.heading(tr!("Other wheeling charges, in CNY"));
    document.table(wheeling(study));
    document.notes(study.investment.as_ref().map(|_| {
        tr!(
            "The last two columns compare Wattle and the investment with resale, per year and \
             after the owner has paid its annual cost."
        )
    }));
    document.heading(tr!("Assumptions"));
    document.notes(assumptions::of_park(study));
    document.notes(assumptions::of_landlord(study));
    assumptions::add_gaps(&mut document, study, None);
    document
}

fn parties(study: &Study) -> Table {
    let has_investment = study.investment.is_some();
    let headings = [Measure::Used.label(), tr!("Identified waste per year")]
        .into_iter()
        .chain(cost_headings())
        .chain(has_investment.then(|| tr!("Annual gain from the investment")));
    let mut table = Table::of(header(tr!("Party"), headings));
    let cells = |parties: &[Party]| {
        let sum = |of: fn(&Party) -> i128| parties.iter().map(of).sum::<i128>();
        let waste = match sum(|it| it.waste.examined_points as i128) {
            0 => "–".to_owned(),
            _ => kilo(sum(|it| it.waste.identified_wh_per_year.into())),
        };
        let invested = sum(|it| it.investment_gain.unwrap_or_default());
        [kilo(sum(|it| it.energy.used.into())), waste]
            .into_iter()
            .chain(cost_cells(parties.iter().map(|it| it.costs).sum()))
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
    let gains = [
        tr!("Landlord's gain against resale"),
        tr!("Landlord's gain against separate accounts"),
    ];
    let invested = study.investment.as_ref();
    let invested = invested.map(|_| tr!("Landlord's gain with the investment"));
    let headings = gains.into_iter().chain(invested);
    let headings = headings.flat_map(|gain| [gain, tr!("Parties that lose")]);
    let mut table = Table::of(header(tr!("Charge per kWh"), headings));
    for case in &study.wheeling {
        let mut label = figures::price(case.wheeling);
        if case.wheeling == study.prices.terms.wheeling {
            label = tr!("{} (assumed)", label);
        }
        let outcomes = [case.against_resale, case.against_separate_accounts];
        let outcomes = outcomes.into_iter().chain(case.with_investment);
        let cells = |it: Outcome| [signed(it.landlord_gain), it.losers.to_string()];
        table.labeled(label, outcomes.flat_map(cells));
    }
    table
}
