//! Battery savings after four weeks of training, against the timer and the monthly optimum.

use std::io::Write;
use std::path::Path;

use anyhow::{Context as _, Result};
use wattle_agent::prelude::*;
use wattle_defaults::park;

use super::data::{self, OFFSET, Sheet};
use super::{header, mean};

pub(super) fn demand(directory: &Path, sites: usize, out: &mut dyn Write) -> Result<()> {
    header(
        out,
        "site | kWh/kW | solar, kW | days | timer, CNY | optimizer | optimum | of timer | of \
         optimum",
    )?;
    let plants = Sheet::all(&directory.join("pvod"))?;
    let mut rows = Vec::new();
    // Each site runs without solar, and with the next plant at four times the battery's power.
    let mut add = |name: &str, load: &Series, kw: u32| -> Result<()> {
        let mut site = site(2 * kw, kw);
        site.demand_charge = park::tariff().demand.map(|price| Money(price.0 * 1_000));
        let plant = plants.iter().cycle().nth(rows.len() / 2);
        let sun = plant
            .map(|it| in_year_of(load, &generation(it, 4 * kw)?))
            .transpose()?;
        for sun in [None].into_iter().chain(sun.as_ref().map(Some)) {
            let strategies = [Strategy::Clock, Strategy::Agent, Strategy::Foresight];
            let solar = sun.map_or(0, |_| 4 * kw);
            let days = (load.end().0 - load.first().0) / 96 - 28;
            let saved = savings(&site, load, sun, None, 0..12, strategies)?;
            rows.push((
                format!("{name} | {}/{kw} | {solar} | {days}", 2 * kw),
                saved,
            ));
        }
        Ok(())
    };
    let buildings = data::buildings(directory)?;
    let step = 4 * (buildings.len() / 4 / sites.max(1)).max(1);
    let (first, step) = if sites >= buildings.len() {
        (0, 1)
    } else {
        (3, step)
    };
    for building in buildings.iter().skip(first).step_by(step).take(sites) {
        // A two-hour battery with half of the mean load as its power.
        let kw =
            (mean(building.kwh.iter().copied().filter(|kwh| kwh.is_finite())) / 2.0).ceil() as u32;
        add(
            &building.name,
            &series(&building.times, &building.kwh, 4, 250.0)?,
            kw,
        )?;
    }
    for sheet in Sheet::all(&directory.join("steel"))? {
        add(&sheet.name(), &load(&sheet)?, 200)?;
    }
    let total = [0, 1, 2].map(|at| rows.iter().map(|(_, saved)| saved[at]).sum());
    // The worst site against the timer comes first.
    rows.sort_by(|(_, a), (_, b)| (a[1] / a[0]).total_cmp(&(b[1] / b[0])));
    rows.push(("all together | | |".to_owned(), total));
    for (site, [timer, agent, best]) in rows {
        let of_timer = 100.0 * agent / timer;
        let of_best = 100.0 * agent / best;
        writeln!(
            out,
            "| {site} | {timer:.0} | {agent:.0} | {best:.0} | {of_timer:.1}% | {of_best:.1}% |"
        )?;
    }
    Ok(())
}

/// A plant's output, scaled to this peak power.
fn generation(plant: &Sheet, peak_kw: u32) -> Result<Series> {
    let kw = plant.numbers("pv_kw")?;
    let scale = 250.0 * f64::from(peak_kw) / kw.iter().copied().fold(0.0, f64::max);
    series(&plant.times()?, &kw, 1, scale)
}

/// Moves a plant's output to the dates of a load. A date that the plant lacks takes the output of
/// a multiple of four weeks earlier.
fn in_year_of(load: &Series, sun: &Series) -> Result<Series> {
    const YEAR: i64 = 365 * 96;
    let energy = |at: u64| {
        let mut distances = (0..13).map(|back| at as i64 - sun.first().0 as i64 - back * 28 * 96);
        distances.find_map(|it| sun.get(sun.first().plus(it.rem_euclid(YEAR) as u64)))
    };
    Ok(Series::new(
        load.first(),
        (load.first().0..load.end().0).map(energy).collect(),
    )?)
}

/// The first industrial load with each plant scaled to 700 kW, without a demand charge.
pub(super) fn weather(directory: &Path, out: &mut dyn Write) -> Result<()> {
    let Some(load) = Sheet::all(&directory.join("steel"))?
        .first()
        .map(load)
        .transpose()?
    else {
        return Ok(());
    };
    header(
        out,
        "plant | day-ahead error | with forecast | timer, CNY | optimizer | with forecast \
         | optimum",
    )?;
    for plant in Sheet::all(&directory.join("pvod"))? {
        let times = plant.times()?;
        let sun = generation(&plant, 700)?;
        let weather = Weather::new(
            &times
                .into_iter()
                .zip(plant.numbers("forecast_ghi")?)
                .collect::<Vec<_>>(),
        )?;
        let site = site(800, 300);
        let [timer, agent, best] = savings(
            &site,
            &load,
            Some(&sun),
            None,
            6..10,
            [Strategy::Clock, Strategy::Agent, Strategy::Foresight],
        )?;
        let [informed] = savings(
            &site,
            &load,
            Some(&sun),
            Some(&weather),
            6..10,
            [Strategy::Agent],
        )?;
        let name = plant.name();
        let without = error(&sun, None)?;
        let with = error(&sun, Some(&weather))?;
        writeln!(
            out,
            "| {name} | {without:.0}% | {with:.0}% | {timer:.0} | {agent:.0} | \
             {informed:.0} | {best:.0} |"
        )?;
    }
    Ok(())
}

/// The mean absolute error of daily forecasts, in percent of the mean output.
fn error(sun: &Series, weather: Option<&Weather>) -> Result<f64> {
    let mut error = 0.0;
    let mut output = 0.0;
    for day in (sun.first().0..sun.end().0)
        .step_by(96)
        .skip(28)
        .map(DeliveryInterval)
    {
        for (later, quarter) in (0..96).zip(Forecast::sun(sun, weather, day)?.quarters()) {
            if let Some(WattHours(measured)) = sun.get(day.plus(later)) {
                error += (quarter.middle - measured as f64).abs();
                output += measured as f64;
            }
        }
    }
    Ok(100.0 * error / output)
}

fn savings<const N: usize>(
    site: &Site,
    load: &Series,
    sun: Option<&Series>,
    weather: Option<&Weather>,
    months: std::ops::Range<u32>,
    strategies: [Strategy; N],
) -> Result<[f64; N]> {
    let days = Days::new(OFFSET, Vec::new())?;
    let tariff = &park::tariff().prices;
    let prices = Prices::by(load.first(), load.end().plus(192), |at| {
        Some(Rate {
            buy: tariff.price(at, OFFSET, days.kind(at)),
            sell: park::TERMS.feed_in,
        })
    })?;
    let trained = sun.unwrap_or(load).first().max(load.first()).plus(28 * 96);
    let is_judged = |at: &DeliveryInterval| months.contains(&(days.month(*at).0 % 12));
    let mut intervals = (trained.0..load.end().0).map(DeliveryInterval);
    let from = intervals
        .find(is_judged)
        .context("the readings do not cover the judged months")?;
    let until = intervals.find(|at| !is_judged(at)).unwrap_or(load.end());
    let mut test = Backtest::new(site, load, &prices, &days, from..until);
    (test.sun, test.weather) = (sun, weather);
    let cost = |strategy| -> Result<f64> {
        Ok(test
            .run(strategy)?
            .iter()
            .map(|month| month.cost().0 as f64 / 1e9)
            .sum())
    };
    let mut savings = [cost(Strategy::Nothing)?; N];
    for (saving, strategy) in savings.iter_mut().zip(strategies) {
        *saving -= cost(strategy)?;
    }
    Ok(savings)
}

fn site(kwh: u32, kw: u32) -> Site {
    Site::new(Battery {
        capacity: WattHours(i64::from(kwh) * 1_000),
        power_watts: kw * 1_000,
        charge_efficiency: 0.9_f64.sqrt(),
        discharge_efficiency: 0.9_f64.sqrt(),
        wear: Price::ZERO,
    })
}

fn load(sheet: &Sheet) -> Result<Series> {
    series(&sheet.times()?, &sheet.numbers("load_kwh")?, 1, 1_000.0)
}

/// Repeats each value for some intervals, scaled to Wh.
fn series(
    times: &[DeliveryInterval],
    values: &[f64],
    intervals: u64,
    scale: f64,
) -> Result<Series> {
    let rows = times
        .iter()
        .zip(values)
        .filter(|(_, value)| value.is_finite());
    let readings = rows.flat_map(|(at, value)| {
        (0..intervals).map(move |later| (at.plus(later), WattHours((value * scale).round() as i64)))
    });
    Ok(Series::of_readings(&readings.collect::<Vec<_>>())?)
}
