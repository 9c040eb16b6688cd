//! `wattle billing correct`: prices a correction of closed months and issues its notes.

mod replay;

use std::path::Path;

use tr::tr;
use wattle_formats::bill::Note;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::registration::MeterId;
use wattle_formats::rejection::Rejection;
use wattle_office::plan::correction::{Correction, Input, Pricing, undeducted};
use wattle_office::plan::prices::Prices;
use wattle_ordered::Set;

use super::Context;
use super::args::{CorrectArgs, CorrectCommand};
use super::note::{self, Office};
use crate::client::billing_rules::{self, installed, period, rules};
use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::tariff_file::tariff_prices;
use crate::client::{folder, review};

/// Holds each correction's inputs, in a file named after the evidence hash of its notes.
const DIRECTORY: &str = "corrections";

/// Enough for years of one meter's readings.
const FILE_BYTES_MAX: u64 = 64 << 20;

pub(super) fn run(
    command: &CorrectCommand,
    context @ (park, _): Context<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let office = Office::open(context)?;
    let (new, args) = correction(command, &office, context, output)?;
    let evidence = serde_json::to_vec_pretty(&new).expect("a correction has no map keys");
    let (hash, yes) = (sha256(&[&evidence]), args.yes || args.dry_run);
    let mut months = office.client.months()?.months;
    months.retain(|month| new.concerns(month.month, month.last));
    if months.is_empty() {
        return Err(Failure::usage(
            tr!("the correction affects no closed month"),
            tr!("correct open months at the source, as in docs/guides/operator/month-close.md"),
        ));
    }

    let directory = park.settings.data_dir()?.join(DIRECTORY);
    let mut notes = office.notes.standing();
    notes.retain(|note| months.iter().any(|month| month.month == note.month));
    let (mut corrections, unknown) = earlier(&notes, hash, &directory)?;
    let manual = notes
        .iter()
        .copied()
        .filter(|note| unknown.contains(&note.evidence));
    let doubts = Vec::from_iter(undeducted(manual, &directory.display().to_string()));
    review::doubts(&doubts, park.settings, yes)?;
    output.doubts.extend(doubts);
    notes.retain(|note| !unknown.contains(&note.evidence));
    corrections.push(new);

    let lines = office.client.billing(None)?.unwrap_or_default().bill_lines;
    let mut pricing = Pricing::new(corrections, months, lines);
    let ledger = replay::run(&office.client, &park.genesis, &mut |month, locked| {
        Ok(pricing.add_month(month, locked)?)
    })?;
    let notes = pricing.notes(ledger.state(), &notes, (&args.reason, hash));
    let (from, open) = pricing.open_months(ledger.state(), &args.reason)?;
    open.notes.iter().for_each(|note| review::warn(note));
    if let Some(from) = from {
        let from = park.interval_text(from);
        review::warn(&match office.registrar {
            Some(_) => tr!(
                "the error continues in the open months, which are corrected from {}",
                from
            ),
            None => tr!(
                "the registrar must also correct the open months, from {}",
                from
            ),
        });
    }
    let plan = office.review(&notes, yes, output)?;
    if args.dry_run {
        return note::print(&notes, None, &tr!("nothing was signed"), output);
    }
    let path = directory.join(format!("{hash}.json"));
    if !path.exists() {
        folder::create(&directory)?;
        folder::write_new(&path, &evidence, true)?;
    }
    if let Some(key) = &office.registrar {
        for action in open.actions {
            park.submit(key, action)?.check()?;
        }
    }
    office.issue(&notes, plan, Some(hash), output)
}

fn correction<'a>(
    command: &'a CorrectCommand,
    office: &Office<'_>,
    (park, registry): Context<'_>,
    output: &mut Output<'_>,
) -> Result<(Correction, &'a CorrectArgs), Failure> {
    let billing = rules(registry)?;
    let start = |month| period(month, park).map(|(first, last)| first.max(billing.from.min(last)));
    let mut show = |prices: Prices, from, args: &CorrectArgs| {
        review::prices(
            &prices.action(from),
            park,
            registry,
            args.yes || args.dry_run,
            output,
        )
    };
    let (from, input, args) = match command {
        CorrectCommand::Ratio {
            meter,
            ratio,
            from,
            options,
        } => {
            let meter = installed(billing, *meter)?.meter;
            (
                from.first(park.clock())?,
                Input::Ratio {
                    meter,
                    ratio: *ratio,
                    wrong: None,
                },
                options,
            )
        }
        CorrectCommand::Tariff {
            prices,
            from,
            options,
        } => {
            let from = from.first(park.clock())?;
            let (_, prices) = tariff_prices(prices, from, park, registry)?;
            show(prices.clone(), from, options)?;
            let input = match prices {
                Prices::Tariff(tariff, prices) => Input::Tariff(tariff, prices),
                Prices::CalendarTariff(tariff, prices) => Input::CalendarTariff(tariff, prices),
                _ => unreachable!("a tariff has one of these forms"),
            };
            (from, input, options)
        }
        CorrectCommand::DemandPrice {
            demand,
            month,
            options,
        } => {
            let from = start(*month)?;
            let row = registry.month_terms.iter().rfind(|row| row.from <= from);
            let mut terms = row.ok_or(Rejection::MonthNotClosed)?.terms;
            terms.prices.demand = demand.0;
            show(Prices::Monthly(terms), from, options)?;
            (
                from,
                Input::DemandPrice {
                    price: demand.0,
                    wrong: None,
                },
                options,
            )
        }
        CorrectCommand::Readings {
            file,
            meter,
            words,
            options,
        } => {
            let values = billing_rules::load(
                &office.client,
                (file, words),
                installed(billing, *meter)?,
                park,
            )?;
            let first = values.intervals().min().ok_or(Rejection::ListEmpty)?;
            // The opening register belongs to the interval before the billing rules.
            let from = if first.next() == billing.from {
                billing.from
            } else {
                first
            };
            (from, Input::Readings(MeterId(*meter), values), options)
        }
        CorrectCommand::UtilityBill { month, options } => {
            (start(*month)?, Input::UtilityBill(*month), options)
        }
    };
    Ok((Correction::new(from, args.through, input), args))
}

/// The inputs of the other corrections behind these notes, and the evidence that has none.
fn earlier(
    notes: &[&Note],
    own: Hash,
    directory: &Path,
) -> Result<(Vec<Correction>, Set<Hash>), Failure> {
    let (mut seen, mut known, mut unknown) =
        (Set::from_iter([own, Hash::ZERO]), Vec::new(), Set::new());
    for hash in notes
        .iter()
        .rev()
        .map(|note| note.evidence)
        .filter(|hash| seen.insert(*hash))
    {
        let path = directory.join(format!("{hash}.json"));
        let bytes = path
            .exists()
            .then(|| folder::read_at_most(&path, FILE_BYTES_MAX))
            .transpose()?;
        let bytes = bytes.filter(|bytes| sha256(&[bytes]) == hash);
        match bytes.and_then(|bytes| serde_json::from_slice(&bytes).ok()) {
            Some(correction) => known.insert(0, correction),
            None => _ = unknown.insert(hash),
        }
    }
    Ok((known, unknown))
}
