//! Daily and monthly totals, and the periods that they cover.

use jiff::civil::Date;
use jiff::{Span, ToSpan as _};
use std::collections::BTreeMap;
use tr::tr;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use super::{Repairs, Rules, deduplicate, negative, to_utc};
use crate::answer::Answer;
use crate::clock::DAY;
use crate::options::TotalPeriod;
use crate::parts::bands::add_up_to;
use crate::raw::{Point, Quantity};
use crate::step::QUARTER;
use crate::{FileError, Reason, Series, Stamps, Total, Totals};

const EPOCH: Date = Date::constant(1970, 1, 1);

/// `points` are sorted, at local midnights.
pub(super) fn series(
    mut series: Series,
    points: Vec<Point>,
    bands: &BTreeMap<u32, [Option<i64>; 5]>,
    demands: &BTreeMap<u32, i64>,
    rules: &Rules<'_>,
) -> Result<(Series, Repairs), FileError> {
    let mut repairs = Repairs::default();
    let options = rules.options;
    let totals = deduplicate(points, options.repeated, &mut repairs);
    let length = length(&totals, &series, rules)?;
    let is_monthly = length.get_months() > 0;
    let date = |point: &Point| EPOCH + (i64::from(point.minute) / DAY).days();
    // Dates within a month are reading days, which end their periods.
    let is_start = options.stamps.or(options.total_stamps).map_or_else(
        || !is_monthly || !options.has_reading_days && totals.iter().all(|it| date(it).day() == 1),
        |it| it == Stamps::Start,
    );
    let mut bounds: Vec<Point> = Vec::new();
    for total in &totals {
        if total.value < 0 {
            return Err(negative(total, &series, Quantity::Energy));
        }
        let [from, until] = match date(total) {
            date if is_start => [date, date + length],
            date if date == date.last_of_month() && is_monthly => {
                [date.first_of_month(), date + 1.day()]
            }
            // A header's last day is included in its period.
            date if options.stamps.is_none() && length.get_days() == 1 => [date, date + length],
            date => [date - length, date],
        }
        .map(|it| it.duration_since(EPOCH).as_mins() as u32);
        // Reading days vary a little, which leaves no gap.
        let previous = bounds.last().map(|it| it.minute);
        let from = previous
            .filter(|it| from <= it + (until - from) / 2)
            .unwrap_or(from);
        bounds.extend([from, until.max(from)].map(|minute| Point { minute, ..*total }));
    }
    for bound in bounds.chunks_mut(1) {
        rules.wall.map_or(Ok(()), |it| to_utc(bound, it, None))?;
    }
    let interval = |it: &Point| DeliveryInterval(u64::from(it.minute) / QUARTER as u64);
    let rounded = |value: i64| WattHours(value.saturating_add(500) / 1_000);

    let mut periods = Vec::new();
    for (ends, total) in bounds
        .chunks(2)
        .zip(&totals)
        .filter(|(it, _)| it[0].minute < it[1].minute)
    {
        let energy = rounded(total.value);
        let bands = bands
            .get(&total.minute)
            .map(|all| all.map(|it| rounded(it.unwrap_or(0))));
        if bands.is_some_and(|it| !add_up_to(&it, energy)) {
            let question = tr!(
                "{0}: the time-of-use values do not add up to {1}",
                series.shown_title(),
                energy
            );
            return Err(
                Reason::choice(question, tr!("--as ignore-bands, or correct the row"))
                    .offering([Answer::IgnoreBands])
                    .at(total.line),
            );
        }
        periods.push(Total {
            first: interval(&ends[0]),
            last: interval(&ends[1]).minus(1),
            energy,
            bands,
            demand_w: demands.get(&total.minute).map(|it| rounded(*it).0),
        });
    }

    series.set_totals(Totals {
        periods,
        multiplier: series.multiplier,
    });
    Ok((series, repairs))
}

/// The time that each total covers, by the distance between its meter's dates or else any meter's.
fn length(totals: &[Point], series: &Series, rules: &Rules<'_>) -> Result<Span, Reason> {
    let shortest = shortest_gap(totals).or(rules.shortest_gap);
    let period = rules.options.column_period.or(rules.options.total_period);
    match (period, shortest.map(|it| it / DAY)) {
        (Some(TotalPeriod::Day), _) => Ok(1.day()),
        (_, Some(days @ ..20)) => Ok(days.days()),
        (Some(TotalPeriod::Month), _) | (_, Some(_)) => Ok(1.month()),
        (None, None) if rules.options.assumes_months => Ok(1.month()),
        (None, None) => Err(Reason::question(
            tr!(
                "{} has a single date, so its value could be a register reading or the energy of \
                 a month or a day",
                series.shown_title()
            ),
            [Answer::Register, Answer::PerMonth, Answer::PerDay],
        )),
    }
}

/// The fewest minutes between two different times.
pub(crate) fn shortest_gap(points: &[Point]) -> Option<i64> {
    let mut minutes = Vec::from_iter(points.iter().map(|it| i64::from(it.minute)));
    minutes.sort_unstable();
    minutes.dedup();
    minutes.windows(2).map(|pair| pair[1] - pair[0]).min()
}
