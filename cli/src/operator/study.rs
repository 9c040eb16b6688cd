//! `wattle study`: who would gain from Wattle, more solar or a battery, judging by a meter file.
//!
//! `park` reads the file and `prices` the tariff. `accounts` settles each interval with the
//! ledger's own settlement, once as measured and once with the `investment`. `results` compares
//! those accounts, `appraisal` and `pathway` judge new equipment over whole years, and `report`
//! lays the results out.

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
mod point;
mod prices;
mod progress;
mod report;
mod results;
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

use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::review;
use crate::client::settings::Settings;
use accounts::Accounts;
use appraisal::InvestmentScenario;
use args::StudyArgs;
use coverage::Coverage;
use investment::Investment;
use locality::Locality;
use pathway::{Baseline, Pathway};
use prices::Prices;
use results::Study;

pub(crate) fn run(
    args: &StudyArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    check_out(&args.out)?;
    let local = Locality::of(args, settings);
    let prices = Prices::of(args, &local)?;
    let park = park::read(args, &prices, settings)?;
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
        prices.check_plausibility(park.period.start),
        investment::check_cost(&args.investment),
    ];
    output.doubts.extend(doubts.into_iter().flatten());
    review::confirm_doubts(&output.doubts, settings, args.yes)?;
    if let Some(warning) = local.warning() {
        inform!("{}", tr!("warning: {}", warning));
    }
    let study = calculate(args, &park, &prices, &local)?;

    let page = match reader {
        Some(party) => report::html(&report::tenant(&study, party)),
        None => report::html(&report::full_report(&study)),
    };
    fs::write(&args.out, page?).map_err(|error| Failure::file("write", &args.out, &error))?;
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
    let investment = Investment::of(&args.investment, local, park, year, prices)?;
    let measured = Accounts::settle(park, None, prices)?;
    let annual = modeled
        .as_ref()
        .map(|it| Accounts::settle(it, None, prices))
        .transpose()?;
    let base = Baseline {
        park: year,
        measured: park,
        coverage: Coverage::of(park, prices),
        accounts: annual.as_ref().unwrap_or(&measured),
        prices,
        local,
    };
    let invested = match investment {
        Some((investment, equipment)) => Some(InvestmentScenario {
            accounts: Accounts::settle(year, Some(&equipment), prices)?,
            investment,
            equipment,
        }),
        None => None,
    };
    let pathway = Pathway::new(args, invested.as_ref().map(|it| &it.investment), &base)?;
    Ok(Study::new(
        args,
        &measured,
        &base,
        invested.as_ref(),
        pathway,
    ))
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
