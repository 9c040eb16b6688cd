//! The reconciliation's check of tenants' use, in parks of 100 tenants drawn from measured sites.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::Path;

use anyhow::{Context as _, Result};
use wattle_defaults::park::MONTH_TERMS;
use wattle_formats::bill::BilledMeter;
use wattle_formats::books::{Books, CheckCode, ReconciliationInputs};
use wattle_formats::derived::{BillingFact, Fact, MonthSummary};
use wattle_formats::registration::{MeterId, MeterKind, ParticipantId, Ratio};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::resale::BillingTerms;
use wattle_market::units::{Money, WattHours};
use wattle_words::moment;

use super::data::{self, OFFSET, Sheet};
use super::{header, mean};
use crate::lab::random::Random;

const TENANTS: usize = 100;
/// Each fault multiplies one tenant's energy in one month.
const FAULTS: [(&str, f64); 4] = [
    ("tenfold reading", 10.0),
    ("meter dead all month", 0.0),
    ("meter dead for half the month", 0.5),
    ("80 used for a ratio of 120", 2.0 / 3.0),
];
/// The simple method warns of this change in daily use since the previous month.
const SIMPLE_CHANGE: f64 = 0.3;

/// A site's mean kWh per day in a month and in up to three months before it, latest first.
type History = Vec<f64>;

pub(super) fn run(directory: &Path, out: &mut dyn Write) -> Result<()> {
    let mut sites = Vec::new();
    for building in data::buildings(directory)? {
        sites.push(daily_use(&building.times, &building.kwh, 24));
    }
    for sheet in Sheet::all(&directory.join("steel"))? {
        sites.push(daily_use(&sheet.times()?, &sheet.numbers("load_kwh")?, 96));
    }
    let by_month = histories(&sites);
    if by_month.is_empty() {
        return Ok(());
    }
    // Every month of every site is once the first tenant, among neighbors of the same season.
    let mut random = Random::new(1);
    let mut trials = Vec::new();
    for (&month, all) in &by_month {
        for own in all {
            let mut park = vec![own.clone()];
            park.extend((1..TENANTS).map(|_| all[random.below(all.len() as u32) as usize].clone()));
            trials.push(trial(month, park)?);
        }
    }
    let columns = format!(
        "{} parks of 100 tenants | simple method | Wattle",
        trials.len()
    );
    header(out, &columns)?;
    let found = FAULTS.map(|(name, _)| format!("{name} found, %"));
    let labels = ["false warnings a month".to_owned()]
        .into_iter()
        .chain(found);
    for (row, label) in labels.enumerate() {
        let [simple, own] = [0, 1].map(|method| mean(trials.iter().map(|it| it[row][method])));
        writeln!(out, "| {label} | {simple:.1} | {own:.1} |")?;
    }
    Ok(())
}

/// The mean kWh per day of each month in which nine tenths of the readings exist.
fn daily_use(times: &[DeliveryInterval], kwh: &[f64], per_day: usize) -> BTreeMap<LocalMonth, f64> {
    let mut months: BTreeMap<LocalMonth, Vec<f64>> = BTreeMap::new();
    for (time, value) in times.iter().zip(kwh).filter(|it| it.1.is_finite()) {
        months
            .entry(LocalMonth::of(*time, OFFSET))
            .or_default()
            .push(*value);
    }
    months.retain(|_, values| values.len() >= 27 * per_day);
    let daily = |(month, values): (_, Vec<f64>)| (month, mean(values) * per_day as f64);
    months.into_iter().map(daily).collect()
}

/// The sites' histories by month of the year, as months of 2027.
fn histories(sites: &[BTreeMap<LocalMonth, f64>]) -> BTreeMap<LocalMonth, Vec<History>> {
    let mut by_month: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for site in sites {
        for month in site.keys() {
            let earlier = (0..4).map_while(|back| site.get(&LocalMonth(month.0 - back)).copied());
            let history: History = earlier.collect();
            if history.len() > 1 {
                by_month
                    .entry(LocalMonth(2027 * 12 + month.0 % 12))
                    .or_default()
                    .push(history);
            }
        }
    }
    by_month
}

/// For both methods, the number of false warnings, and then 100 for each fault that they find.
fn trial(month: LocalMonth, mut park: Vec<History>) -> Result<Vec<[f64; 2]>> {
    let mut results = vec![warnings(month, &park)?.map(|it| it.len() as f64)];
    let right = park[0][0];
    for (_, factor) in FAULTS {
        park[0][0] = right * factor;
        results.push(warnings(month, &park)?.map(|it| f64::from(it.contains(&1)) * 100.0));
    }
    Ok(results)
}

/// The tenants, counted from 1, that the simple method and the reconciliation warn about.
fn warnings(month: LocalMonth, park: &[History]) -> Result<[Vec<u32>; 2]> {
    let has_changed = |it: &History| (it[0] - it[1]).abs() > it[1] * SIMPLE_CHANGE;
    let simple = (1..)
        .zip(park)
        .filter(|it| has_changed(it.1))
        .map(|it| it.0);
    let mut books = Books::default();
    for back in (0..4).rev() {
        let uses = (1..)
            .zip(park)
            .filter_map(|(id, it)| Some((id, *it.get(back as usize)?)));
        close(&mut books, LocalMonth(month.0 - back), uses)?;
    }
    let mut inputs = ReconciliationInputs::default();
    inputs.utc_offset_minutes = OFFSET;
    let reconciled = books.reconcile(&inputs, &|_| None, |it| it == month);
    let failures = reconciled.iter().flat_map(|it| it.failures());
    let own = failures.filter(|it| it.code == CheckCode::TenantUse);
    Ok([
        simple.collect(),
        own.filter_map(|it| Some(it.participant?.0)).collect(),
    ])
}

/// Reads the facts of a month close that the check depends on.
fn close(
    books: &mut Books,
    month: LocalMonth,
    uses: impl Iterator<Item = (u32, f64)>,
) -> Result<()> {
    let (first, last) = moment::of_month(month, OFFSET).context("invalid month")?;
    let days = (last.next().0 - first.0) / DeliveryInterval::PER_DAY;
    for (id, kwh) in uses {
        let meter = BilledMeter {
            month,
            point: PointId(id),
            meter: MeterId(id),
            kind: MeterKind::Load,
            is_deducted: false,
            asset: None,
            profile: None,
            first,
            last,
            opening: None,
            closing: None,
            ratio: Ratio {
                numerator: 1,
                denominator: 1,
            },
            energy: WattHours((kwh * 1_000.0 * days as f64) as i64),
            estimated: 0,
        };
        books.read(
            Some(ParticipantId(id)),
            &BillingFact::MeterBilled(Box::new(meter)).into(),
        );
    }
    let balanced = Fact::MonthBalanced {
        month,
        first,
        last,
        terms: MONTH_TERMS,
        imported: None,
        exported: None,
        net: WattHours::ZERO,
        losses: None,
        substituted: 0,
        held: 0,
        invoices: 0,
        demand: Money::ZERO,
        fees: Money::ZERO,
        collected: Money::ZERO,
    };
    let summary = MonthSummary {
        month,
        is_approved: true,
        terms: BillingTerms::default(),
        average_price: None,
        wheeling: Money::ZERO,
        fees: Money::ZERO,
        balancing: Money::ZERO,
    };
    books.read(None, &balanced);
    books.read(None, &BillingFact::Closed(summary).into());
    Ok(())
}
