//! Who would gain from Wattle, more solar or a battery, judging by meter files or an export.
//!
//! `park` joins the files, unless `recorded` finds the readings and the prices in an export.
//! `accounts` settles each interval with the ledger's own settlement, once as measured and once
//! with the `investment`. `results` compares those accounts, and `appraisal` and `pathway` judge
//! new equipment over whole years. For a goal, `sizing` chooses that equipment, and `plan` compares
//! its quotes. `report` lays the results out.
//!
//! # What this package does not do
//! It parses no arguments and prints nothing, which `wattle study` does. Its results are estimates,
//! and never affect the ledger or a bill.
#![cfg_attr(test, allow(clippy::unwrap_used))]

mod accounts;
mod appraisal;
mod battery;
mod connection;
mod coverage;
mod demand_billing;
mod error;
mod finance;
mod investment;
mod locality;
mod notes;
mod park;
mod pathway;
mod plan;
mod point;
mod prices;
mod progress;
mod recorded;
pub mod report;
mod request;
mod results;
mod sizing;
mod sky;
mod solar;
mod utility;
mod waste;

pub use error::StudyError;
pub use investment::check_cost;
pub use locality::Locality;
pub use park::input::{BYTES_MAX, Joined, READINGS_MAX, choice, has_own_columns, too_large};
pub use park::{Park, Source, of_export};
pub use prices::{NamedTariff, PriceChoices, Prices};
pub use recorded::{Recorded, RecordedTerms};
pub use request::{InvestmentRequest, Request};
pub use results::Study;

use accounts::Accounts;
use appraisal::InvestmentScenario;
use coverage::Coverage;
use investment::Proposal;
use pathway::{Baseline, Pathway, Sizes};
use plan::Plan;
use progress::Progress;

/// Studies a park. If that takes long, `report` receives the percentage that is done.
///
/// # Errors
/// If the readings cannot be settled, or the equipment cannot be placed or run.
pub fn calculate(
    request: &Request,
    park: &Park,
    prices: &Prices,
    local: &Locality,
    report: &(dyn Fn(usize) + Sync),
) -> Result<Study, StudyError> {
    let modeled = park.whole_years(prices);
    let year = modeled.as_ref().unwrap_or(park);
    let proposal = Proposal::of(&request.investment, local, park, year, prices)?;
    let progress = Progress::new(request, park, modeled.as_ref(), report);

    let measured = Accounts::settle(park, None, prices, &progress)?;
    let annual = modeled
        .as_ref()
        .map(|it| Accounts::settle(it, None, prices, &progress))
        .transpose()?;
    let base = Baseline {
        park: year,
        measured: park,
        coverage: Coverage::of(park, prices),
        accounts: annual.as_ref().unwrap_or(&measured),
        prices,
        local,
    };

    let sizes = Sizes::new(request, proposal.as_ref(), &base);
    let mut simulations = sizes.simulations(proposal.as_ref(), &base)?;
    let compared = simulations.len();
    if let Some(proposal) = &proposal {
        simulations.extend(proposal.simulation(year, prices)?);
    }
    let mut dispatches = battery::dispatch_all(&simulations, prices, &progress)?;
    let own = dispatches.split_off(compared).pop();
    let pathway = Pathway::new(request, proposal.as_ref(), &sizes, dispatches, &base);

    let settle = |it| InvestmentScenario::settle(it, own, &request.investment, &base, &progress);
    let invested = proposal.map(settle).transpose()?;

    let mut study = Study::new(request, &measured, &base, invested.as_ref(), pathway);
    if let Some(goal_bp) = request.investment.goal {
        study.plan = Some(Plan::new(goal_bp, request, &base, &progress)?);
    }
    progress.finish();
    Ok(study)
}
