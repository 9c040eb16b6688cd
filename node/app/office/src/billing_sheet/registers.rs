//! The registers that a sheet's rows open and close the month with.

use tr::tr;
use wattle_files::sheet::{RowKind, SheetRole};
use wattle_files::{ReadOptions, Series, Zone, ratio_text};
use wattle_formats::metering::BillingRead;
use wattle_formats::registration::{MeterId, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_words::{amount, shown};

use super::period::{self, SheetPeriod};
use super::values::Registers;
use super::{Conversion, ConvertedRow, RowStatus};
use crate::plan::history::History;
use crate::plan::tenancy::held_since;
use crate::upload::{Parsed, readings};
use crate::values::BAND_NAMES;
use crate::{Fields, Park, Records, directory};

/// Fills in the register that a row leaves out but implies, and each row's energy.
pub(super) fn complete(conversion: &mut Conversion<'_>, records: &dyn Records) {
    let (period, park) = (conversion.period, conversion.park);
    let has_registers = conversion.rows.iter().any(|it| it.values.current.is_some());

    for row in conversion
        .rows
        .iter_mut()
        .filter(|it| it.status != RowStatus::Omitted)
    {
        if period.is_opening {
            (row.values.previous, row.values.energy) = (None, None);
        }
        let ratio = ratio(row, &period, park);
        let stated = row.values.energy.map(|it| secondary(it, ratio));
        let single = |total: i64| Registers {
            total: WattHours(total),
            bands: None,
        };

        if let Some(used) = stated.filter(|_| !has_registers) {
            // Without registers, the meter counts the stated energy from wherever it stands.
            let start = match row.meter {
                Some(meter) => opening(meter, &period, park, records).map(|it| it.register.0),
                None => Some(0),
            };
            row.values.previous = start.map(single);
            row.values.current = start.map(|it| single(it.saturating_add(used)));
            if start.is_none() {
                row.problem
                    .get_or_insert(tr!("the month before has no reading, so import that first"));
            }
        } else if row.values.previous.is_none() && row.status == RowStatus::New {
            let implied = row
                .values
                .current
                .zip(stated)
                .map(|(it, used)| it.total.0 - used);
            row.values.previous = implied.filter(|it| *it >= 0).map(single);
        }

        let recorded = || opening(row.meter?, &period, park, records).map(|it| it.register);
        let previous = row.values.previous.map(|it| it.total).or_else(recorded);
        let advance = row
            .values
            .current
            .zip(previous)
            .map(|(now, then)| WattHours(now.total.0 - then.0));
        row.energy = advance.map(|it| ratio.primary(it));
        if row.is_usable() && (!period.is_opening || row.values.current.is_none()) {
            note_gaps(row);
            offer_replacement(row, &period, park, records);
        }
    }
}

/// Offers to record a replacement if a row's readings are below the recorded one. A closing reading
/// below it is left out, so that the other rows can be recorded.
fn offer_replacement(
    row: &mut ConvertedRow<'_>,
    period: &SheetPeriod,
    park: Park<'_>,
    records: &dyn Records,
) -> Option<()> {
    let meter = row.meter?;
    if row.status != RowStatus::Known || super::list::opens_meter(row, period, park) {
        return None;
    }
    let current = row.values.current?.total;
    let previous = row.values.previous.map(|registers| registers.total);
    let recorded = opening(meter, period, park, records)?;
    let start = previous.filter(|previous| previous.0 < recorded.register.0 / 2);
    if start.is_none() && recorded.register <= current {
        return None;
    }

    let segments = records
        .registers(meter, (recorded.interval, period.read_at))?
        .segments;
    let mut changes = segments
        .iter()
        .filter(|segment| recorded.interval < segment.from);
    if let Some(change) = changes.rfind(|segment| segment.last != segment.start) {
        row.is_new_device = previous == Some(change.start);
        return None;
    }

    // A row that starts with the new meter suggests that the old one counted nothing more.
    let kwh = |register: WattHours| shown::fixed(register.0, 3);
    let at = recorded.interval.next().max(period.first).next();
    let mut form = Fields::default()
        .with("form", "replacement")
        .with("step", "edit")
        .with("meter", meter)
        .with("start", kwh(start.unwrap_or_default()))
        .with("ratio", ratio_text(ratio(row, period, park)));
    if start.is_some() {
        let at = park.time(at).replace(' ', "T");
        form = form.with("at", at).with("last", kwh(recorded.register));
    }
    row.replacement = Some(form);

    let below = shown::energy(recorded.register);
    row.notes.push(if current < recorded.register {
        row.values.current = None;
        tr!(
            "The reading is below the recorded {}, so it is left out. If the meter was replaced, \
             record that, and import the sheet again.",
            below
        )
    } else {
        tr!(
            "The previous reading is far below the recorded {}. If the meter was replaced, record \
             that first.",
            below
        )
    });
    Some(())
}

/// Whether a row states energy, or a total above its fee.
fn is_charged(row: &ConvertedRow<'_>) -> bool {
    let total = row
        .source
        .get(SheetRole::Amount)
        .and_then(|text| amount::money(text).ok());
    row.values.energy > Some(WattHours::ZERO) || total > Some(row.values.fee.unwrap_or_default())
}

fn note_gaps(row: &mut ConvertedRow<'_>) {
    let is_new = row.status == RowStatus::New;
    match (row.values.previous, row.values.current) {
        (None, None) if is_new => row.problem = Some(tr!("a new meter needs a reading")),
        (_, None) => row
            .notes
            .push(tr!("The meter was not read, so its energy is estimated.")),
        (Some(previous), Some(current)) if is_new && current.total < previous.total => {
            row.problem = Some(tr!(
                "the reading is below the previous one. If the meter rolled over or was replaced, \
                 import the row without its current reading, and record a replacement first"
            ));
        }
        (None, _) if is_new && is_charged(row) => {
            row.problem = Some(tr!(
                "the row is charged for energy, but has no previous reading. Enter it, or 0 for a \
                 new meter"
            ));
        }
        (None, _) if is_new => row.notes.push(tr!(
            "There is no previous reading, so billing starts with this one."
        )),
        _ => {}
    }
}

pub(super) fn ratio(row: &ConvertedRow<'_>, period: &SheetPeriod, park: Park<'_>) -> Ratio {
    let registered = || Some(park.installed(row.meter?)?.ratio(period.last));
    row.values.ratio.or_else(registered).unwrap_or(Ratio::ONE)
}

fn secondary(energy: WattHours, ratio: Ratio) -> i64 {
    let scaled = i128::from(energy.0) * i128::from(ratio.denominator);
    let advance = scaled.checked_div(ratio.numerator.into());
    advance.and_then(|it| it.try_into().ok()).unwrap_or(0)
}

/// The recorded reading with which a meter's month begins: that of a move-in, or of the round
/// before.
pub(super) fn opening(
    meter: MeterId,
    period: &SheetPeriod,
    park: Park<'_>,
    records: &dyn Records,
) -> Option<BillingRead> {
    const ROUND: u64 = 11 * DeliveryInterval::PER_DAY;
    let since = held_since(meter, period.last, park);
    let month = period.last.0 + 1 - period.first.0;
    let wanted = if since >= period.first {
        since
    } else {
        // The ledger opens a hand-read month with the reading that is nearest to the reading day.
        let is_hand_read = park.setup(meter, period.last).periodic;
        let round = period.previous_round(park).filter(|_| is_hand_read);
        round.unwrap_or(period.read_at.minus(month))
    };

    let history =
        History::load_covering(meter, (wanted.minus(ROUND), wanted.plus(ROUND)), records)?;
    let near = history.known.registers.iter().map(|it| it.interval);
    let near =
        near.filter(|it| it.next() < period.read_at && it.next().0.abs_diff(wanted.0) <= ROUND);
    history.recorded(near.min_by_key(|it| it.next().0.abs_diff(wanted.0))?)
}

/// When a row's meter was read. A tenant who has left was read on leaving.
pub(super) fn closing_time(
    row: &ConvertedRow<'_>,
    period: &SheetPeriod,
    park: Park<'_>,
) -> DeliveryInterval {
    let point = row
        .meter
        .and_then(|it| directory::point_at(it, period.last, park));
    let left = point
        .and_then(|it| it.until)
        .filter(|it| period.first < *it && *it < period.read_at);
    period::row_time(row.source, park)
        .filter(|at| !period.is_ambiguous || *at != period.last.next())
        .or(left)
        .unwrap_or(period.read_at)
}

/// Plans the rows' readings as those of any file.
pub(super) fn plan(
    conversion: &Conversion<'_>,
    fields: &Fields,
    records: &mut dyn Records,
) -> Vec<(u64, readings::Row)> {
    let (period, park) = (&conversion.period, conversion.park);
    let mut file = Parsed::default();
    let mut answers = Fields::default();
    let mut sources = std::collections::BTreeMap::new();

    let known = conversion
        .rows
        .iter()
        .filter(|it| it.is_usable() && it.status == RowStatus::Known);
    for row in known {
        let Some((meter, series)) = row.meter.zip(series(row, period, park)) else {
            continue;
        };
        let title = series.title();
        answers = answers.with(&format!("meter:{title}"), meter);
        if row.values.previous.is_some() {
            answers = answers.with(&format!("opened:{title}"), 1);
        }
        for name in ["keep", "reason", "checked"].map(|it| format!("{it}:{title}")) {
            answers = answers.with(&name, fields.get(&name).unwrap_or_default());
        }
        sources.insert(title, row.source);
        file.series.push(series);
    }

    let planned = readings::preview(&mut file, &answers, park, records).into_iter();
    let named = planned.filter_map(|mut row| {
        let source = sources.get(&row.title)?;
        source.name().clone_into(&mut row.name);
        Some((source.line, row))
    });
    named.collect()
}

/// A row's closing registers as a series, which only the file reader constructs.
fn series(row: &ConvertedRow<'_>, period: &SheetPeriod, park: Park<'_>) -> Option<Series> {
    let (meter, current) = row.meter.zip(row.values.current)?;
    let at = closing_time(row, period, park);
    let kwh = |it: WattHours| shown::fixed(it.0, 3);
    let mut cells = vec![
        ("meter", format!("#{meter}")),
        ("time", park.time(at)),
        ("register", kwh(current.total)),
    ];

    let has_windows = !park.setup(meter, at.minus(1)).windows.is_empty();
    let bands = current.bands.filter(|_| has_windows).into_iter().flatten();
    cells.extend(
        BAND_NAMES
            .iter()
            .zip(bands)
            .map(|(name, it)| (name[0], kwh(it))),
    );
    let demand = row.values.demand_w.filter(|_| row.kind == RowKind::Tenant);
    cells.extend(demand.map(|it| ("demand", shown::fixed(it, 3))));

    let mut options = ReadOptions::default();
    options.default_zone = Some(Zone::fixed(park.offset()));
    options.has_registry = true;
    let roles = cells
        .iter()
        .zip(1..)
        .map(|((role, _), at)| format!("column:#{at}={role}"));
    for option in roles.chain(["kWh", "decimal-point", "header=1"].map(str::to_owned)) {
        options.add(&option).ok()?;
    }
    let (header, values): (Vec<_>, Vec<_>) = cells.into_iter().unzip();
    let text = format!("{}\n{}\n", header.join(","), values.join(","));
    wattle_files::read(text.as_bytes(), &options)
        .ok()?
        .series
        .pop()
}
