//! Alerts for a seven-day loss of 20%, on simulated neighboring roofs and on the supplied plants.

use std::f64::consts::TAU;
use std::io::Write;
use std::path::Path;

use anyhow::Result;
use wattle_efficiency::day::Daily;
use wattle_efficiency::solar;
use wattle_words::date::Date;

use super::data::{OFFSET, Sheet};
use super::{header, mean, verdict};
use crate::lab::random::Random;

const ROOFS: usize = 6;

pub(super) fn run(directory: &Path, out: &mut dyn Write) -> Result<()> {
    let mut plants = Vec::new();
    for sheet in Sheet::all(&directory.join("pvod"))? {
        let dates = sheet
            .times()?
            .into_iter()
            .map(|at| Date::of(at.start(), OFFSET));
        let rows: Vec<_> = dates
            .zip(sheet.numbers("pv_kw")?)
            .filter(|row| row.1.is_finite())
            .collect();
        let days = rows
            .chunk_by(|a, b| a.0 == b.0)
            .filter(|day| day.len() > 92);
        plants.push(
            days.map(|day| (day[0].0, day.iter().map(|row| row.1 / 4.0).sum()))
                .collect::<Daily>(),
        );
    }
    if plants.is_empty() {
        return Ok(());
    }
    let mut random = Random::new(1);
    let parks: Vec<Vec<Daily>> = plants
        .iter()
        .map(|plant| (0..ROOFS).map(|_| roof(plant, &mut random)).collect())
        .collect();
    header(
        out,
        "plants | compared with | found (target 95%) | false alerts a year (target 1)",
    )?;
    for (name, parks) in [
        ("simulated roofs", parks),
        ("supplied plants", vec![plants]),
    ] {
        for (reference, has_neighbors) in [("own history", false), ("neighbors", true)] {
            let (found, alerts) = score(&parks, has_neighbors);
            writeln!(
                out,
                "| {name} | {reference} | {found:.1}%, {} | {alerts:.1}, {} |",
                verdict(found >= 95.0),
                verdict(alerts <= 1.0)
            )?;
        }
    }
    Ok(())
}

/// A roof in a plant's measured weather. Its tilt adds up to ±10% by season and ±5% by cloudiness,
/// dirt takes up to 0.15% a day until it rains, and daily noise has a deviation of 3%.
fn roof(plant: &Daily, random: &mut Random) -> Daily {
    let mut draw = || f64::from(random.below(2_001)) / 1_000.0 - 1.0;
    let tilt = draw();
    let soiling = 0.0015 * draw().abs();
    let mut clean = 1.0;
    let usual = mean(plant.values().copied());
    let days = plant.iter().map(|(date, kwh)| {
        clean = if *kwh < 0.4 * usual {
            1.0
        } else {
            clean - soiling
        };
        let season = (TAU * f64::from(date.number() + 10) / 365.25).cos();
        let orientation = 1.0 + tilt * (0.1 * season + 0.05 * (kwh / usual - 1.0));
        (
            *date,
            kwh * clean * orientation * (1.0 + 0.03 * (draw() + draw() + draw())),
        )
    });
    days.collect()
}

fn score(parks: &[Vec<Daily>], has_neighbors: bool) -> (f64, f64) {
    let mut found = Vec::new();
    let mut rates = Vec::new();
    for (park, place) in parks
        .iter()
        .flat_map(|park| (0..park.len()).map(move |place| (park, place)))
    {
        let mut others = park.clone();
        let own = others.remove(place);
        if !has_neighbors {
            others = vec![own.keys().map(|date| (*date, 1.0)).collect(); solar::NEIGHBORS_MIN];
        }
        let losses = |own: &Daily| solar::losses(own, &others).unwrap_or_default();
        rates.push(losses(&own).len() as f64 * 365.0 / (own.len() as f64 - 14.0));
        for from in own
            .keys()
            .take(own.len().saturating_sub(7))
            .skip(60)
            .step_by(17)
        {
            let faulty = own
                .range(..from.plus(7))
                .map(|(date, kwh)| (*date, if date >= from { 0.8 * kwh } else { *kwh }));
            found.push(
                100.0
                    * f64::from(
                        losses(&faulty.collect())
                            .iter()
                            .any(|loss| loss.alert.from >= from.plus(-2)),
                    ),
            );
        }
    }
    (mean(found), mean(rates))
}
