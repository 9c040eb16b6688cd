//! A tenant's page. It has the park's prices and that tenant's own figures, and no totals.

use tr::tr;
use wattle_reports::daily::Measure;
use wattle_words::document::{Block, Document};
use wattle_words::table::Table;

use super::figures::{self, cost_cells, cost_headings, header, kilo, money};
use super::{assumptions, charts};
use crate::accounts::{Costs, Energy};
use crate::results::{Party, Study};

/// The page of the party with an index.
pub fn tenant(study: &Study, index: usize) -> Document {
    let party = &study.parties[index];
    let mut document = Document::new(tr!("Feasibility study for {}", party.name));
    document.notes([figures::period(study)]);
    let gains = [
        party.costs.wattle,
        party.gain.against_resale,
        party.gain.against_separate_accounts.unwrap_or_default(),
    ];
    let labeled = cost_headings(study)
        .into_iter()
        .zip(figures::relevant(study, gains.map(money)));
    document.push(Block::Figures(labeled.collect()));
    document.notes([
        assumptions::baselines(),
        tr!(
            "Costs are net of sales, so a negative cost is income. Your gain against resale is a \
             transfer within the park; it does not lower the utility bill."
        ),
    ]);
    document.push(charts::charts(study, std::slice::from_ref(party)));
    document.heading(tr!("Your months, in CNY and kWh"));
    document.table(months(study, party));
    add_investment(&mut document, study, index);
    document.heading(tr!("Waste and the 10% goal"));
    document.text(assumptions::waste(party.waste));
    document.heading(tr!("Assumptions"));
    document.notes(assumptions::of_park(study));
    assumptions::add_gaps(&mut document, study, Some(&party.name));
    document
}

fn months(study: &Study, party: &Party) -> Table {
    let energies = [
        Measure::Used.label(),
        Measure::Park.label(),
        tr!("Sold in the park"),
    ];
    let headings = energies
        .into_iter()
        .take(if study.has_trades { 3 } else { 1 })
        .chain(cost_headings(study));
    let mut table = Table::of(header(tr!("Month"), headings));
    let cells = |energy: Energy, costs: Costs| {
        let energies = [energy.used, energy.from_park, energy.sold_park].map(kilo);
        energies
            .into_iter()
            .take(if study.has_trades { 3 } else { 1 })
            .chain(cost_cells(study, costs))
    };
    for month in &party.months {
        table.labeled(month.month.to_string(), cells(month.energy, month.costs));
    }
    table.rule();
    table.labeled(tr!("Total"), cells(party.energy, party.costs));
    table
}

/// Only the owner learns whose investment it is, and its size and cost.
fn add_investment(document: &mut Document, study: &Study, index: usize) {
    let Some((appraisal, gain)) = study
        .investment
        .as_ref()
        .zip(study.parties[index].investment_gain)
    else {
        return;
    };
    let Some(returns) = appraisal
        .returns
        .filter(|_| !study.is_too_short_for_battery())
    else {
        return;
    };
    let investment = &appraisal.investment;
    let own = returns.owner_with_trading;
    document.heading(tr!("Investment"));
    document.text(match (investment.owner == index, gain >= 0) {
        (true, _) => tr!(
            "If you install {0} for {1}, you gain {2} in the first year after upkeep. Payback: \
             {3}. Net present value: {4}. {5}",
            figures::equipment(investment),
            money(investment.cost.0.into()),
            money(own.first_year_gain),
            figures::payback(own.payback_months),
            money(own.net_present_value),
            assumptions::of_terms(investment.terms)
        ),
        (false, true) => tr!(
            "If the investment under study is made elsewhere in the park, you gain a further {} a \
             year.",
            money(gain)
        ),
        (false, false) => tr!(
            "If the investment under study is made elsewhere in the park, you lose {} a year.",
            money(-gain)
        ),
    });
    document.notes(assumptions::short_period(study));
}
