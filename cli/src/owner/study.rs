//! `wattle study`: who would gain from Wattle, more solar or a battery, judging by a meter file.
//!
//! `park` reads the file and `prices` the tariff, unless `recorded` finds both in an export.
//! `accounts` settles each interval with the ledger's own settlement, once as measured and once
//! with the `investment`. `results` compares those accounts, and `appraisal` and `pathway` judge
//! new equipment over whole years. For a goal, `sizing` chooses that equipment, and `plan` compares
//! its quotes. `report` lays the results out.

mod accounts;
mod appraisal;
pub(crate) mod args;
mod battery;
mod connection;
mod coverage;
mod demand_billing;
mod finance;
mod investment;
mod locality;
mod notes;
mod park;
mod pathway;
mod plan;
mod point;
mod prices;
mod recorded;
mod report;
mod results;
mod sizing;
mod sky;
mod solar;
mod utility;
mod waste;

use std::fs;
use std::io::Read;
use std::path::Path;

use tr::tr;
use wattle_words::terminal::paragraph;
use wattle_words::text::one_line;

use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::progress::Progress;
use accounts::Accounts;
use appraisal::InvestmentScenario;
use args::StudyArgs;
use battery::PLANNING_WEIGHT;
use coverage::Coverage;
use investment::Proposal;
use locality::Locality;
use pathway::{Baseline, Pathway, Sizes};
use plan::Plan;
use prices::Prices;
use recorded::Recorded;
use results::Study;

/// Up to this many intervals of all points together are settled without showing progress.
const QUIET_READINGS_MAX: usize = 100_000;

pub(crate) fn run(
    args: &StudyArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    check_out(&args.out)?;
    let recorded = Recorded::read(&args.files)?;
    let completed = recorded.as_ref().map(|it| it.complete(args));
    let args = completed.as_ref().unwrap_or(args);
    let local = Locality::of(args, settings);
    let prices = Prices::of(args, &local)?;
    let park = match recorded {
        Some(recorded) => park::of_export(recorded, args, &prices),
        None => park::read(args, &prices, settings)?,
    };

    if let Some(name) = args
        .landlord
        .as_ref()
        .filter(|it| park.party(it) != Some(park::LANDLORD))
    {
        return Err(park::unknown(name, &park.parties[park::LANDLORD + 1..]));
    }
    let reader = args.tenant.as_deref().map(|name| park.tenant(name));
    let reader = reader.transpose()?;
    let doubts = [
        prices
            .check_plausibility(park.period.start)
            .filter(|_| args.recorded_tariff.is_none()),
        investment::check_cost(&args.investment),
    ];
    output.doubts.extend(doubts.into_iter().flatten());
    args.yes.confirm(&output.doubts, Some(settings))?;
    if let Some(warning) = local.warning() {
        inform!("{}", tr!("warning: {}", warning));
    }
    let study = calculate(args, &park, &prices, &local)?;

    let page = match reader {
        Some(party) => report::html(&report::tenant(&study, party)),
        None => report::html(&report::full_report(&study)),
    };
    folder::write_document(&args.out, page?.as_ref())?;
    let text = if output.is_verbose() {
        report::summary(&study)
    } else {
        report::answer(&study)
    };
    output.print(&study, |writer| {
        text.write_text(writer)?;
        writeln!(writer)?;
        let path = one_line(&args.out.display().to_string());
        paragraph(writer, &tr!("Open {} to read and print the report.", path))
    })
}

fn calculate(
    args: &StudyArgs,
    park: &park::Park,
    prices: &Prices,
    local: &Locality,
) -> Result<Study, Failure> {
    let modeled = park.whole_years(prices);
    let year = modeled.as_ref().unwrap_or(park);
    let proposal = Proposal::of(&args.investment, local, park, year, prices)?;
    let progress = progress(args, park, modeled.as_ref());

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

    let sizes = Sizes::new(args, proposal.as_ref(), &base);
    let mut simulations = sizes.simulations(proposal.as_ref(), &base)?;
    let compared = simulations.len();
    if let Some(proposal) = &proposal {
        simulations.extend(proposal.simulation(year, prices)?);
    }
    let mut dispatches = battery::dispatch_all(&simulations, prices, &progress)?;
    let own = dispatches.split_off(compared).pop();
    let pathway = Pathway::new(args, proposal.as_ref(), &sizes, dispatches, &base);

    let settle = |it| InvestmentScenario::settle(it, own, &args.investment, &base, &progress);
    let invested = proposal.map(settle).transpose()?;

    let mut study = Study::new(args, &measured, &base, invested.as_ref(), pathway);
    if let Some(goal_bp) = args.investment.goal {
        study.plan = Some(Plan::new(goal_bp, args, &base, &progress)?);
    }
    progress.finish();
    Ok(study)
}

/// One line for all the work, in steps of one settled interval.
fn progress(args: &StudyArgs, park: &park::Park, modeled: Option<&park::Park>) -> Progress {
    let investment = &args.investment;
    let year = modeled.unwrap_or(park);
    let plans = match (investment.battery, investment.goal) {
        _ if !park.has_curve => 0,
        (Some(_), _) => 4,
        (_, Some(_)) => 2,
        _ => 0,
    };
    let quotes =
        usize::from(investment.cost.is_some()) + 2 * usize::from(investment.goal.is_some());
    let settled = usize::from(modeled.is_some()) + quotes;

    let is_long = plans > 0 || year.len() * park.points.len() > QUIET_READINGS_MAX;
    let total = park.len() + year.len() * (settled + plans * PLANNING_WEIGHT);
    Progress::new(is_long.then(|| tr!("Calculating:")), total)
}

/// An earlier report is replaced, but never another file, such as the readings.
fn check_out(path: &Path) -> Result<(), Failure> {
    if !path.is_file() {
        return Ok(());
    }
    let mut start = Vec::new();
    let doctype = b"<!doctype html>";
    fs::File::open(path)
        .and_then(|file| file.take(doctype.len() as u64).read_to_end(&mut start))
        .map_err(|error| Failure::file("read", path, &error))?;
    if doctype.starts_with(&start) {
        Ok(())
    } else {
        Err(Failure::usage(
            tr!(
                "{} already exists and will not be overwritten",
                path.display()
            ),
            tr!("choose another --out"),
        ))
    }
}
