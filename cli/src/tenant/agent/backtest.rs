//! `wattle agent backtest`: estimates a battery's savings from a file of readings.

use serde::Serialize;
use tr::tr;
use wattle_agent::limits::HORIZON;
use wattle_agent::prelude::*;
use wattle_agent::site::{ServedMeter, Supply};
use wattle_defaults::park::OPERATOR_NAMES;
use wattle_files::{MeterFile, Placement, ReadOptions, Series as MeterSeries};
use wattle_formats::registration::MeterKind;
use wattle_market::calendar::{Calendar, DayKind};
use wattle_market::tariff::CalendarTariff;
use wattle_words::terminal::paragraph;

use super::args::BacktestArgs;
use super::months::{self, StrategyResult};
use super::site;
use crate::shared::files::{meter_file, published, tariff_file};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// The UTC offset of China's single time zone, which its tariffs use.
const CHINA_MINUTES: i16 = 480;

/// The results of a backtest.
#[derive(Debug, Serialize)]
struct Report {
    /// How the file was read.
    how: Vec<String>,
    /// The first evaluated interval. `until` is the first interval after the period.
    from: DeliveryInterval,
    until: DeliveryInterval,
    site: Site,
    ways: Vec<StrategyResult>,
}

pub(super) fn run(args: &BacktestArgs, output: &mut Output<'_>) -> Result<(), Failure> {
    let options = site::options(&args.battery)?;
    let (tariff, holidays, demand) = tariff(args)?;
    // Inverters report nothing at night, which must not remove the night's load.
    let words = [&["nights=zero".to_owned()], &args.words[..]].concat();
    let reading = meter_file::options(&words)?;
    let file = meter_file::read(&args.file, &reading)?;
    let meters = Meters::of(&file, &reading)?;
    let (load, sun) = meters.series(&file)?;
    let mut supply = Supply::new(meters.served, site::peak(&load, sun.as_ref()));
    supply.demand_price = demand;
    let site = site::at(&options, &supply)?;
    let period = file.period();
    let from = period
        .start
        .plus(u64::from(args.learn) * DeliveryInterval::PER_DAY);
    if from >= period.end {
        let days = (period.end.0 - period.start.0) / DeliveryInterval::PER_DAY;
        return Err(Failure::usage(
            tr!(
                "the file covers {0} days, but the first {1} are reserved for training the \
                 forecast",
                days,
                args.learn
            ),
            tr!("provide more days of readings, or reduce --learn"),
        ));
    }
    let days = days()?;
    let prices = Prices::by(period.start, period.end.plus(HORIZON as u64), |interval| {
        let kind = DayKind::among(interval, CHINA_MINUTES, &holidays);
        let buy = tariff.price(interval, CHINA_MINUTES, kind);
        let sell = args.feed_in;
        Some(Rate { buy, sell })
    });
    let prices = prices.map_err(|error| super::agent_failure(&error))?;
    let mut bare = site.clone();
    bare.reserve = None;
    let mut test = Backtest::new(&bare, &load, &prices, &days, from..period.end);
    test.sun = sun.as_ref();
    let weather = super::weather::read_during(&args.weather, from..period.end, CHINA_MINUTES)?;
    test.weather = weather.as_ref();
    test.critical = site.reserve;
    let ways = [
        ("nothing", tr!("no battery"), Strategy::Nothing),
        ("greedy", tr!("self-use"), Strategy::Greedy),
        ("clock", tr!("timer"), Strategy::Clock),
        ("agent", tr!("optimizer"), Strategy::Agent),
        ("foresight", tr!("foresight"), Strategy::Foresight),
    ];
    let run = |test: &Backtest<'_>, (way, title, strategy)| {
        let months = test
            .run(strategy)
            .map_err(|error| super::agent_failure(&error))?;
        Ok(StrategyResult { way, title, months })
    };
    let ways = ways.into_iter().map(|way| run(&test, way));
    let mut ways = ways.collect::<Result<Vec<StrategyResult>, Failure>>()?;
    if site.reserve.is_some() {
        test.site = &site;
        let reserve = ("reserve", tr!("with reserve"), Strategy::Agent);
        ways.push(run(&test, reserve)?);
    }
    meter_file::show(&file.how);
    meter_file::show(&file.warnings());
    meters.warning().iter().for_each(|text| site::warn(text));
    let report = Report {
        how: file.how.clone(),
        from,
        until: period.end,
        ways,
        site: site.clone(),
    };
    output.print(&report, |writer| {
        months::table(&report.ways).write(writer, "")?;
        writeln!(writer)?;
        months::peaks(&report.ways).write(writer, "")?;
        writeln!(writer)?;
        let mut sentences = months::sums(&report.ways, "agent");
        sentences.push(site::text(&site));
        sentences.push(months::demand_text(&site));
        sentences.extend(months::partial_text(&site, &days, [from, period.end]));
        for sentence in sentences {
            paragraph(writer, &sentence)?;
        }
        let rules = tr!(
            "The two baseline strategies are self-use, which stores surplus solar for later \
             consumption, and timer, which charges off-peak and discharges at peak prices. \
             Trading within the park is excluded."
        );
        paragraph(writer, &rules)
    })
}

/// The energy prices, their holidays and the demand price. Forecasts use the national holidays.
fn tariff(args: &BacktestArgs) -> Result<(CalendarTariff, Vec<Calendar>, Option<Price>), Failure> {
    match (&args.published, &args.days) {
        (Some(name), _) => {
            let table = published::tariff(name, None)?;
            Ok((table.prices.clone(), table.calendars(), table.demand))
        }
        (None, Some(path)) => Ok((tariff_file::read_days(path)?, published::calendars(), None)),
        (None, None) => Err(Failure::usage(
            tr!("no tariff was specified"),
            tr!("specify --published or --days"),
        )),
    }
}

/// The calendar in China's time zone, with the built-in holidays.
fn days() -> Result<Days, Failure> {
    let known = published::calendars();
    Days::new(CHINA_MINUTES, known).map_err(|error| super::agent_failure(&error))
}

/// The meters of a file that make up the battery's site.
struct Meters<'a> {
    served: ServedMeter,
    used: Vec<&'a MeterSeries>,
    given: Vec<&'a MeterSeries>,
}

impl<'a> Meters<'a> {
    /// Selects the main meters if any are named, or else all meters. Without a load meter, the
    /// connection's import and export stand in for load and generation, which is enough for a
    /// battery.
    fn of(file: &'a MeterFile, options: &ReadOptions) -> Result<Meters<'a>, Failure> {
        let is_named =
            |series: &MeterSeries, name: &str| series.point().0 == name || series.is_named(name);
        let placement = |series: &MeterSeries| {
            let is_own = OPERATOR_NAMES.contains(&series.point().0);
            options
                .placement(series)
                .or(is_own.then_some(Placement::Landlord))
        };
        let mut names = options.placements.iter().map(|(name, _)| name);
        if let Some(name) = names.find(|name| !file.series.iter().any(|it| is_named(it, name))) {
            return Err(Failure::usage(
                tr!("the file has no meter {}", format!("{name:?}")),
                tr!("correct the name after --as"),
            ));
        }
        let of = |place: Option<Placement>, kinds: &[MeterKind]| {
            let placed = file
                .series
                .iter()
                .filter(|it| place.is_none() || placement(it) == place);
            Vec::from_iter(placed.filter(|it| kinds.contains(&it.kind.unwrap_or(MeterKind::Load))))
        };
        let main = Some(Placement::Main);
        let landlord = Some(Placement::Landlord);
        let imports = of(main, &[MeterKind::Load, MeterKind::Import]);
        if !imports.is_empty() {
            // The main meter includes the flows of a battery that the landlord already has.
            return Ok(Meters {
                served: ServedMeter::Main,
                used: [imports, of(landlord, &[MeterKind::Discharge])].concat(),
                given: [
                    of(main, &[MeterKind::Export]),
                    of(landlord, &[MeterKind::Charge]),
                ]
                .concat(),
            });
        }
        let has = |kind| file.series.iter().any(|series| series.kind == Some(kind));
        let (used, given) = if has(MeterKind::Import) && !has(MeterKind::Load) {
            (MeterKind::Import, MeterKind::Export)
        } else {
            (MeterKind::Load, MeterKind::Generation)
        };
        Ok(Meters {
            served: ServedMeter::Point,
            used: of(None, &[used]),
            given: of(None, &[given]),
        })
    }

    /// The load and the generation.
    fn series(&self, file: &MeterFile) -> Result<(Series, Option<Series>), Failure> {
        let load = sum(file, self.used.iter().copied())?.ok_or_else(|| {
            Failure::usage(
                tr!("the file has no load meter"),
                tr!("specify what the meter measures with --as"),
            )
        })?;
        let given = sum(file, self.given.iter().copied())?;
        let (ServedMeter::Main, Some(given)) = (self.served, &given) else {
            return Ok((load, given));
        };
        // Only the net flow is meaningful, because `given` includes charging, which is not
        // generation.
        let side = |sign: i64| {
            let net = |at| {
                Some(WattHours(
                    (sign * (load.get(at)?.0 - given.get(at)?.0)).max(0),
                ))
            };
            let all = (load.first().0..load.end().0).map(DeliveryInterval);
            Series::new(load.first(), all.map(net).collect())
                .map_err(|error| super::agent_failure(&error))
        };
        Ok((side(1)?, Some(side(-1)?)))
    }

    /// A main meter beside the tenants' meters would count the park twice.
    fn warning(&self) -> Option<String> {
        (self.served == ServedMeter::Point && self.used.len() > 1).then(|| {
            tr!(
                "the battery serves the sum of {} meters; if one is the main meter, name it with \
                 --as main=NAME",
                self.used.len()
            )
        })
    }
}

/// Sums meters. An interval that any of them lacks is a gap.
fn sum<'a>(
    file: &MeterFile,
    meters: impl Iterator<Item = &'a MeterSeries>,
) -> Result<Option<Series>, Failure> {
    let period = file.period();
    let mut all: Option<Vec<Option<WattHours>>> = None;
    for meter in meters {
        let energies = meter.energies().map_err(meter_file::failure)?;
        let energies = (period.start.0..period.end.0).map(|at| energies.get(DeliveryInterval(at)));
        let energies: Vec<Option<WattHours>> = energies.collect();
        all = Some(match all {
            None => energies,
            Some(sums) => {
                let pairs = sums.into_iter().zip(energies);
                let add = |(sum, more): (Option<WattHours>, Option<WattHours>)| {
                    Some(WattHours(sum?.0.saturating_add(more?.0)))
                };
                pairs.map(add).collect()
            }
        });
    }
    let series = all.map(|energies| Series::new(period.start, energies));
    series
        .transpose()
        .map_err(|error| super::agent_failure(&error))
}
