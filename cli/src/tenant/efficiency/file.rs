//! Turns a meter file and a tariff into a site for efficiency analysis.

use std::collections::BTreeMap;
use std::path::Path;

use tr::tr;
use wattle_defaults::published::PublishedTariff;
use wattle_efficiency::day::{self, Day, Sample};
use wattle_efficiency::demand::{DemandBasis, DemandTerms};
use wattle_efficiency::evidence::SiteReport;
use wattle_efficiency::report::Site;
use wattle_efficiency::switch_off::{SwitchOffTest, TestRequest};
use wattle_files::limits::FILE_BYTES_MAX;
use wattle_files::{DailyColumn, DailyTable, MeterFile, ReadOptions, Series, ValueKind, Zone};
use wattle_formats::registration::MeterKind;
use wattle_market::calendar::{Calendar, DayKind};
use wattle_market::interval::DeliveryInterval;
use wattle_words::date::Date;
use wattle_words::shown;

use super::args::EfficiencyReportArgs;
use super::conditions;
use crate::shared::files::{meter_file, published};
use crate::shared::terminal::failure::Failure;

/// Published tariffs use China Standard Time. They are applied to the file's own wall clock.
const OFFSET: i16 = 480;

struct Analysis<'a> {
    args: &'a EfficiencyReportArgs,
    tariff: PublishedTariff,
    calendars: Vec<Calendar>,
}

/// Returns the report and a sentence on the prices used.
pub(super) fn analyze(
    path: &Path,
    args: &EfficiencyReportArgs,
) -> Result<(SiteReport, String), Failure> {
    let mut tests = Vec::new();
    for request in &args.test {
        let test = draw(request, args.site.as_deref().unwrap_or_default())?;
        test.add_to(&mut tests).map_err(conditions::invalid)?;
    }

    let tariff = match &args.published {
        Some(name) => published::tariff(name, None)?,
        None => wattle_defaults::park::tariff().clone(),
    };
    let analysis = Analysis {
        args,
        calendars: tariff.calendars(),
        tariff,
    };
    let options = analysis.options([])?;
    let table =
        match wattle_files::daily(&meter_file::bytes(path, FILE_BYTES_MAX)?, &options, OFFSET) {
            Err(error) if error.place.is_some() => return Err(meter_file::failure(error)),
            // The meter reader supports more formats, and explains those that it rejects.
            table => table.unwrap_or_default(),
        };
    let mut inputs = conditions::read(
        conditions::of(&table),
        &args.conditions,
        &args.measure,
        OFFSET,
    )?;
    inputs.opening_hours = args.opening_hours;
    let mut site = match &table.consumption[..] {
        [column] if options.values != Some(ValueKind::Register) => analysis.of_days(column)?,
        _ => analysis.of_intervals(path, &table)?,
    };
    if site.days.is_empty() && site.generation.is_empty() {
        return Err(Failure::usage(
            tr!("the file has no fully measured day"),
            tr!("provide 15-minute, hourly or daily readings, and check --meter"),
        ));
    }
    // A holiday column replaces the national calendar on the dates that it covers.
    for day in site
        .days
        .iter_mut()
        .filter(|day| !inputs.holidays.contains_key(&day.date))
    {
        day.is_workday = matches!(
            analysis.kind(day.date),
            DayKind::Workday | DayKind::WorkedWeekend
        );
    }
    for path in &args.neighbors {
        let file = meter_file::read(path, &analysis.options(["pv".to_owned()])?)?;
        for plant in file
            .series
            .iter()
            .filter(|series| series.kind == Some(MeterKind::Generation))
        {
            site.neighbors
                .push(day::totals(&analysis.sum(&file, &[(plant, 1.0)])?));
        }
    }
    site.demand = analysis.demand_terms();
    let prices = args.price.map_or(analysis.tariff.name, shown::unit_price);
    Ok((
        SiteReport::new(site, &inputs, &tests),
        tr!("Energy is valued at {}.", prices),
    ))
}

/// The nights of a test without a node. They depend on neither the file nor its tariff.
pub(super) fn draw(request: &TestRequest, site: &str) -> Result<SwitchOffTest, Failure> {
    request
        .draw(site, &published::calendars())
        .map_err(conditions::invalid)
}

impl Analysis<'_> {
    fn options(&self, more: impl IntoIterator<Item = String>) -> Result<ReadOptions, Failure> {
        let mut words = ["spread", "nights=zero"].map(str::to_owned).to_vec();
        words.extend(self.args.words.iter().cloned().chain(more));
        let mut options = meter_file::options(&words)?;
        options.default_zone = Some(Zone::fixed(OFFSET));
        Ok(options)
    }

    fn kind(&self, date: Date) -> DayKind {
        DayKind::among(date.first(OFFSET), OFFSET, &self.calendars)
    }

    fn price(&self, date: Date, quarter: u64) -> f64 {
        let scheduled = || {
            self.tariff
                .prices
                .price(date.first(OFFSET).plus(quarter), OFFSET, self.kind(date))
        };
        self.args.price.unwrap_or_else(scheduled).0 as f64 / 1e6
    }

    /// A day of which only the total is known, at the day's mean price.
    fn whole_day(&self, (date, kwh): (Date, f64)) -> Day {
        let prices = vec![
            (0..96)
                .map(|quarter| self.price(date, quarter) / 96.0)
                .sum(),
        ];
        Day {
            prices,
            ..Day::new(date, vec![kwh])
        }
    }

    fn of_days(&self, column: &DailyColumn) -> Result<Site, Failure> {
        let totals = conditions::values(column);
        if totals.len() > 14 && totals.values().is_sorted_by(|a, b| a < b) {
            return Err(Failure::usage(
                tr!("the daily values rise like register readings"),
                tr!("specify --as register"),
            ));
        }
        Ok(Site {
            days: totals.into_iter().map(|day| self.whole_day(day)).collect(),
            ..Site::default()
        })
    }

    fn of_intervals(&self, path: &Path, table: &DailyTable) -> Result<Site, Failure> {
        use MeterKind::{Charge, Discharge, Export, Generation, Import, Load};
        let others = table
            .temperature
            .iter()
            .chain(&table.production)
            .chain(&table.holiday);
        let options =
            self.options(others.map(|column| format!("column:{}=ignore", column.header)))?;
        let mut file = meter_file::read(path, &options)?;
        meter_file::show(&file.how);
        meter_file::show(&file.warnings());
        let plain = |name: &str| name.to_lowercase().replace('_', " ");
        file.series.retain(|series| {
            self.args
                .meter
                .iter()
                .all(|name| plain(&series.title()).contains(&plain(name)))
        });
        let step = file
            .series
            .iter()
            .map(|series| series.values.usual_step())
            .max()
            .unwrap_or(1);
        let sum = |added: &[MeterKind], subtracted: &[MeterKind]| {
            let terms = file.series.iter().map(|series| {
                let kind = series.kind.unwrap_or(Load);
                (
                    series,
                    f64::from(added.contains(&kind)) - f64::from(subtracted.contains(&kind)),
                )
            });
            self.sum(
                &file,
                &terms.filter(|(_, sign)| *sign != 0.0).collect::<Vec<_>>(),
            )
        };
        let has = |kind| {
            file.series
                .iter()
                .any(|series| series.kind.unwrap_or(Load) == kind)
        };
        let (load, import) = if has(Import) && !has(Load) {
            (
                sum(&[Import, Generation, Discharge], &[Export, Charge])?,
                sum(&[Import], &[Export])?,
            )
        } else {
            (
                sum(&[Load], &[])?,
                sum(&[Load, Charge], &[Generation, Discharge])?,
            )
        };
        let mut site = Site {
            generation: day::totals(&sum(&[Generation], &[])?),
            // The feed-in price is the least that generation is worth.
            generation_price: self
                .args
                .price
                .unwrap_or(wattle_defaults::park::TERMS.feed_in)
                .0 as f64
                / 1e6,
            ..Site::default()
        };
        // Energy that was spread over a longer period is an estimate.
        match step {
            ..=4 => (site.days, site.peaks) = (Day::complete(&load), day::peaks(&import)),
            5..=96 => {
                site.days = day::totals(&load)
                    .into_iter()
                    .map(|day| self.whole_day(day))
                    .collect()
            }
            _ => site.generation.clear(),
        }
        Ok(site)
    }

    /// The signed sum of meters, in the intervals that all of them measured.
    fn sum(&self, file: &MeterFile, terms: &[(&Series, f64)]) -> Result<Vec<Sample>, Failure> {
        let mut sums: BTreeMap<DeliveryInterval, (f64, usize)> = BTreeMap::new();
        for (series, sign) in terms {
            for (at, energy) in series.energies().map_err(meter_file::failure)?.iter() {
                let sum = sums.entry(at).or_default();
                *sum = (sum.0 + sign * energy.0 as f64 / 1e3, sum.1 + 1);
            }
        }
        let complete = sums
            .into_iter()
            .filter(|(_, (_, count))| *count == terms.len());
        let samples = complete.map(|(at, (kwh, _))| {
            let midnight = file.clock.day_start(at);
            // Local midnight is between 13 hours before and 10 hours after midnight in UTC.
            let date = Date::of(midnight.start(), 13 * 60);
            let quarter = at.0 - midnight.0;
            Sample {
                date,
                hour: quarter as usize / 4,
                kwh,
                price: self.price(date, quarter),
            }
        });
        Ok(samples.collect())
    }

    fn demand_terms(&self) -> Option<DemandTerms> {
        let capacity = self.tariff.capacity.zip(self.args.transformer);
        let capacity_charge = capacity.map(|(price, kva)| price.0 as f64 / 1e6 * f64::from(kva));
        let current = match self.args.contract {
            Some(watts) => DemandBasis::Contract {
                kw: f64::from(watts) / 1e3,
            },
            None if self.args.billed_by_capacity => capacity.map(|_| DemandBasis::Capacity)?,
            None => DemandBasis::Actual,
        };
        Some(DemandTerms {
            current,
            price: self.tariff.demand?.0 as f64 / 1e6,
            excess_factor: 2.0,
            offers_actual: true,
            capacity_charge,
        })
    }
}
