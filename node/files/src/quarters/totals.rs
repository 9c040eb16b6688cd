//! Daily and monthly totals, which become a register that starts at zero.

use jiff::ToSpan as _;
use jiff::civil::Date;
use tr::tr;

use super::{Mended, Rules, negative, registers, single, to_utc};
use crate::clock::DAY;
use crate::raw::{Point, Quantity};
use crate::{FileError, ReadOptions, Reason, Series, Stamps, Values};

const EPOCH: Date = Date::constant(1970, 1, 1);

/// Asks if sorted values contradict their header: totals that only rise, or a register that falls.
pub(super) fn check_quantity(
    points: &[Point],
    quantity: Quantity,
    series: &Series,
    options: &ReadOptions,
) -> Result<(), Reason> {
    let steps = || points.windows(2).map(|pair| pair[1].value - pair[0].value);
    let is_contradicted = match quantity {
        Quantity::Energy => points.len() > 7 && steps().all(|it| it > 0),
        Quantity::Register => steps().filter(|it| *it < 0).count() > (points.len() / 5).max(1),
        _ => false,
    };
    match is_contradicted && options.values.is_none() {
        true => Err(Reason::choice(
            tr!(
                "{} could hold totals or register readings",
                series.shown_title()
            ),
            ["--as energy", "--as register"].join(&tr!(" or ")),
        )),
        false => Ok(()),
    }
}

/// `points` are sorted, at local midnights. A period without a total has no energy.
pub(super) fn series(
    mut series: Series,
    points: Vec<Point>,
    rules: &Rules<'_>,
) -> Result<(Series, Mended), FileError> {
    let mut repairs = Mended::default();
    let totals = single(points, rules.options.repeated, &mut repairs);
    let gaps = totals
        .windows(2)
        .map(|pair| i64::from(pair[1].minute - pair[0].minute) / DAY);
    let length = match gaps.min() {
        Some(days @ ..20) => days.days(),
        _ => 1.month(),
    };
    let date = |point: &Point| EPOCH + (i64::from(point.minute) / DAY).days();
    // Dates within a month are reading days, which end their periods.
    let is_start = rules.options.stamps.map_or_else(
        || length.get_months() == 0 || totals.iter().all(|it| date(it).day() == 1),
        |it| it == Stamps::Start,
    );
    let mut sums: Vec<Point> = Vec::new();
    for total in &totals {
        if total.value < 0 {
            return Err(negative(total, &series, Quantity::Energy));
        }
        let [from, until] = match date(total) {
            date if is_start => [date, date + length],
            date if date == date.last_of_month() && length.get_months() > 0 => {
                [date.first_of_month(), date + 1.day()]
            }
            date => [date - length, date],
        }
        .map(|it| it.duration_since(EPOCH).as_mins() as u32);
        let value = sums.last().map_or(0, |it| it.value);
        if sums
            .last()
            .is_none_or(|it| it.minute + (until - from) / 2 < from)
        {
            sums.push(Point {
                minute: from,
                value,
                ..*total
            });
        }
        sums.push(Point {
            minute: until,
            value: value.saturating_add(total.value),
            ..*total
        });
    }
    rules
        .wall
        .map_or(Ok(()), |zone| to_utc(&mut sums, zone, None))?;
    let readings = registers(&sums, Stamps::End, &Default::default(), &mut Vec::new())?;
    (series.values, series.multiplier) = (Values::Register(readings), None);
    Ok((series, repairs))
}
