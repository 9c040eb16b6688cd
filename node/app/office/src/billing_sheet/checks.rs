//! What shows that a sheet is misread or incomplete, before anything is signed.

use tr::tr;
use wattle_files::sheet::{BillingSheet, RowKind, SheetRole};
use wattle_market::units::Price;
use wattle_reports::comparison::is_beyond_tolerance;
use wattle_words::shown;

use super::fees::{has_sheet_fee, has_sheet_price};
use super::period::SheetPeriod;
use super::{Conversion, ConvertedRow, RowStatus, registers};
use crate::plan::reading_rule::{has_import_meter, unmeasured_losses, wrong_day_text};
use crate::plan::tenancy::held_since;
use crate::plan::tenants::line_numbers;
use crate::plan::{Doubt, DoubtCode};
use crate::{Park, Records};

/// A sheet rounds its energy to whole kWh.
const ROUNDING_WH: i128 = 1_000;

pub(super) fn add(conversion: &mut Conversion<'_>, records: &dyn Records) {
    let (period, park) = (conversion.period, conversion.park);
    let mut doubts = Vec::from_iter(misused_total(conversion));

    doubts.extend(doubt_about_rows(conversion, |row| {
        let is_falling = row.energy? < 0 && row.status == RowStatus::New;
        is_falling.then(|| tr!("the current reading is below the previous one"))
    }));
    doubts.extend(doubt_about_rows(conversion, |row| {
        let (stated, energy) = (i128::from(row.values.energy?.0), row.energy?);
        is_beyond_tolerance(stated, energy, ROUNDING_WH).then(|| {
            let [stated, energy] = [stated, energy].map(shown::short_kwh);
            tr!(
                "the sheet states {0} kWh, but the readings and the ratio give {1} kWh",
                stated,
                energy
            )
        })
    }));
    doubts.extend(doubt_about_rows(conversion, |row| {
        let meter = row.meter.filter(|_| {
            row.status == RowStatus::Known
                && !row.is_new_device
                && !super::list::opens_meter(row, &period, park)
        })?;
        let (stated, recorded) = (
            row.values.previous?.total,
            registers::opening(meter, &period, park, records)?.register,
        );
        // An interval meter was not read at the same moment.
        let advance = i128::from(row.values.current?.total.0);
        let [by_sheet, by_ledger] = [stated, recorded].map(|it| advance - i128::from(it.0));
        is_beyond_tolerance(by_sheet, by_ledger, 0).then(|| {
            let [stated, recorded] = [stated, recorded].map(shown::energy);
            tr!(
                "the previous reading is {0}, but the month starts from the recorded {1}",
                stated,
                recorded
            )
        })
    }));

    conversion.doubts = doubts;
    conversion.notes = notes(conversion);

    let has_prices = conversion.sheet.has_price_column();
    for row in &mut conversion.rows {
        let unapplied = unapplied_answer(row, &period, park);
        row.notes.extend(unapplied);
        if has_prices && has_lost_price(row, &period, park, records) {
            row.values.has_lost_price = true;
            row.notes.push(tr!(
                "The price is blank, so the park's tariff applies again."
            ));
        }

        // A formula cannot calculate the fee of a row that was not read.
        let is_unknown = row.source.is_unread && conversion.sheet.has(SheetRole::Fee);
        row.values.has_lost_fee = row.values.fee.is_none()
            && !is_unknown
            && row
                .point
                .is_some_and(|point| has_sheet_fee(point, period.last, park, records));
    }
}

/// The columns of numbers whose role nobody has stated.
pub(super) fn unclear_columns(sheet: &BillingSheet) -> impl Iterator<Item = Doubt> {
    let guessed = (1..)
        .zip(&sheet.columns)
        .filter(|(_, column)| column.is_guessed);
    guessed.map(|(number, column)| {
        let text = tr!(
            "the column “{0}” has numbers, but its role is unclear. State it with {1}",
            column.header,
            shown::option("as", format!("column:#{number}=ROLE"))
        );
        Doubt::missing(DoubtCode::ColumnRole, text)
    })
}

/// Whether a row that was read has no price, although its point still has that of a sheet.
fn has_lost_price(
    row: &ConvertedRow<'_>,
    period: &SheetPeriod,
    park: Park<'_>,
    records: &dyn Records,
) -> bool {
    let is_blank = row.payer().is_some() && row.values.price.is_none() && row.energy.is_some();
    let point = row.point.filter(|_| is_blank);
    point.is_some_and(|point| has_sheet_price(point, period.last, park, records))
}

/// A rating or a first day that a registered meter does not have.
fn unapplied_answer(
    row: &ConvertedRow<'_>,
    period: &SheetPeriod,
    park: Park<'_>,
) -> Option<String> {
    let meter = row.meter.filter(|_| row.status == RowStatus::Known)?;
    let rating_w = park.registry.plant_rating(row.point?);
    let since = held_since(meter, period.last, park);

    if row.answers.rating_w.is_some_and(|watts| watts != rating_w) {
        return Some(tr!(
            "The answered rating is not applied to a registered meter. Correct a plant's rating \
             with {}.",
            "wattle registrar plant-set --point POINT --power POWER"
        ));
    }
    row.answers.from.filter(|from| *from != since).map(|_| {
        tr!(
            "The answered first day is not applied, because the meter has been billed since {}. \
             Correct that in the tenant list.",
            park.time(since)
        )
    })
}

/// One doubt about all rows that have a finding, which names the first of them.
fn doubt_about_rows(
    conversion: &Conversion<'_>,
    finding: impl Fn(&ConvertedRow<'_>) -> Option<String>,
) -> Option<Doubt> {
    let usable = conversion.rows.iter().filter(|it| it.is_usable());
    let found = Vec::from_iter(usable.filter_map(|row| Some((row.source, finding(row)?))));
    let ((first, text), others) = found.split_first()?;

    let mut text = tr!("{0} (line {1}): {2}.", first.name(), first.line, text);
    if !others.is_empty() {
        let lines = Vec::from_iter(others.iter().map(|it| it.0.line));
        text = tr!(
            "{0} Other lines like it: {1}. Check the columns.",
            text,
            line_numbers(&lines)
        );
    }
    Some(Doubt::mistake(DoubtCode::StatedEnergy, text))
}

/// A total in another role would change the bills and remove their check at once.
fn misused_total(conversion: &Conversion<'_>) -> Option<Doubt> {
    use SheetRole::{
        Amount, CapacityAmount, EnergyAmount, Ignore, MixedAmount, OtherCharge, SharedAmount,
    };
    let sheet = conversion.sheet;
    let (header, role) = sheet.columns.iter().find_map(|column| {
        let role = column
            .role
            .filter(|_| column.proposed == Some(Amount) && !sheet.has(Amount))?;
        let is_harmless = matches!(
            role,
            Ignore | MixedAmount | EnergyAmount | CapacityAmount | SharedAmount | OtherCharge
        );
        (!is_harmless).then_some((&column.header, role))
    })?;
    let text = tr!(
        "The column “{0}” seems to hold the totals, but it is read as “{1}”.",
        header,
        role.label()
    );
    Some(Doubt::mistake(DoubtCode::ImplausiblePrice, text))
}

/// What follows for the losses, if a sheet registers meters but no main meter.
fn missing_main_meter(conversion: &Conversion<'_>) -> Option<String> {
    let (period, park) = (&conversion.period, conversion.park);
    let rows = || conversion.rows.iter();
    let is_main =
        |row: &ConvertedRow<'_>| row.kind == RowKind::MainMeter && row.status != RowStatus::Omitted;
    let has_main = has_import_meter(park.registry) || rows().any(is_main);
    if has_main || rows().all(|row| row.status != RowStatus::New) {
        return None;
    }

    let recorded = park.registry.reading_rule(period.last).map(|rule| rule.day);
    let day = period.sets_reading_day(park).or(recorded);
    Some(unmeasured_losses(day, park.registry).unwrap_or_else(|| {
        tr!("No row is the main meter, so the losses are calculated from the utility's bill.")
    }))
}

fn notes(conversion: &Conversion<'_>) -> Vec<String> {
    let (period, park) = (&conversion.period, conversion.park);
    let rows = || {
        conversion
            .rows
            .iter()
            .filter(|it| it.status != RowStatus::Omitted)
    };
    let mut all = Vec::from_iter(period.is_opening.then(|| {
        tr!(
            "The park's bills start with {}, so these readings only open the meters.",
            period.month
        )
    }));

    all.extend(missing_main_meter(conversion));
    let skipped = conversion.rows.iter();
    let skipped =
        skipped.filter(|row| row.source.is_below_total && row.status == RowStatus::Omitted);
    let skipped = Vec::from_iter(skipped.map(|row| row.source.line));
    all.extend((!skipped.is_empty()).then(|| {
        tr!(
            "These lines are left out, because they are below the total and have no readings: {}.",
            line_numbers(&skipped)
        )
    }));
    let unused = conversion.sheet.unused_answers.iter();
    all.extend(unused.map(|answer| tr!("The answer {} names no row of this sheet.", answer)));
    let free = rows().filter(|row| row.values.price.is_some_and(|own| own.price == Price::ZERO));
    all.extend(free.map(|row| {
        tr!(
            "{} has a price of 0, so its energy is free. Leave the cell blank for the park's tariff.",
            row.source.name()
        )
    }));
    if let Some(charge) = rows().find_map(|it| it.values.surcharge) {
        all.push(tr!(
            "Some rows have a service charge of {} but no price. Add it to the utility's prices \
             when you enter its bill.",
            shown::unit_price(charge)
        ));
    }
    all.extend(match (period.sets_reading_day(park), period.other_day) {
        (Some(day), _) => Some(tr!(
            "The park's reading day becomes day {} of each month.",
            day
        )),
        (_, Some(day)) => Some(wrong_day_text(day)),
        _ => None,
    });
    all
}
