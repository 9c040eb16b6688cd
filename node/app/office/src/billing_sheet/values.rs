//! The numbers in a row.

use tr::tr;
use wattle_files::sheet::{SheetRole, SheetRow};
use wattle_formats::metering::BANDS;
use wattle_formats::registration::Ratio;
use wattle_market::units::{Money, Price, WattHours};
use wattle_words::amount;

use crate::values;

/// A display without decimals drops up to 1 kWh from each register.
const BANDS_TOLERANCE_WH: u64 = 5_000;

/// What a meter showed at one time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Registers {
    pub(super) total: WattHours,
    pub(super) bands: Option<[WattHours; BANDS]>,
}

/// A price per kWh, with its service charge.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RowPrice {
    pub(super) price: Price,
    pub(super) is_inclusive: bool,
}

#[derive(Debug, Clone, Default)]
pub(super) struct RowValues {
    pub(super) ratio: Option<Ratio>,
    pub(super) previous: Option<Registers>,
    pub(super) current: Option<Registers>,
    /// The energy that the sheet states.
    pub(super) energy: Option<WattHours>,
    pub(super) demand_w: Option<u32>,
    pub(super) capacity_w: Option<u32>,
    pub(super) price: Option<RowPrice>,
    /// A service charge that has no price beside it.
    pub(super) surcharge: Option<Price>,
    pub(super) fee: Option<Money>,
    /// Whether its price is blank, although an earlier sheet gave it one.
    pub(super) has_lost_price: bool,
    /// Whether it has no fee, although an earlier sheet gave its point one.
    pub(super) has_lost_fee: bool,
}

impl RowValues {
    /// Reads the values that decide a bill. Only a tenant who has no price of its own needs bands.
    pub(super) fn of(row: &SheetRow, is_tenant: bool) -> Result<RowValues, String> {
        let price =
            |role| Ok::<_, String>(cell(row, role, amount::price)?.filter(|it| *it != Price::ZERO));
        let mut all = RowValues {
            ratio: cell(row, SheetRole::Ratio, values::ratio)?,
            energy: cell(row, SheetRole::Energy, amount::energy)?,
            demand_w: cell(row, SheetRole::Demand, amount::power)?,
            capacity_w: cell(row, SheetRole::Capacity, amount::power)?.filter(|it| *it > 0),
            ..RowValues::default()
        };

        if is_tenant {
            let service = price(SheetRole::ServiceCharge)?;
            let inclusive = price(SheetRole::FixedPrice)?;
            let stated = inclusive.or(price(SheetRole::Price)?);
            let free = (service.is_none() && is_free(row)).then_some(Price::ZERO);
            all.price = stated.or(free).map(|base| RowPrice {
                price: Price(base.0.saturating_add(service.unwrap_or(Price::ZERO).0)),
                is_inclusive: inclusive.is_some(),
            });
            all.surcharge = service.filter(|_| all.price.is_none());
            all.fee = fee(row)?;
        }

        let keeps_bands = is_tenant && all.price.is_none();
        all.previous = registers(
            row,
            SheetRole::Previous,
            SheetRole::PreviousBand,
            keeps_bands,
        )?;
        all.current = registers(
            row,
            SheetRole::Register,
            SheetRole::CurrentBand,
            keeps_bands,
        )?;
        Ok(all)
    }
}

/// A price of 0 means that, unless the row charges for its energy all the same.
fn is_free(row: &SheetRow) -> bool {
    use SheetRole::{Amount, CurrentBand, EnergyAmount, Price};
    let is_zero = |cell: &str| cell.parse::<f64>() == Ok(0.0);
    let has_bands = (0..5).any(|band| row.get(CurrentBand(band)).is_some_and(|cell| cell != "0Wh"));
    let charge = row.get(EnergyAmount).or(row.get(Amount));
    row.get(Price).is_some_and(is_zero) && charge.map_or(!has_bands, is_zero)
}

/// The sum of a row's fees.
fn fee(row: &SheetRow) -> Result<Option<Money>, String> {
    let mut sum = None;
    for text in row.all(SheetRole::Fee) {
        let fee = values::money_cell(text).map_err(|_| invalid(text, SheetRole::Fee))?;
        sum = Some(fee.0.saturating_add(sum.unwrap_or(0)));
    }

    match sum {
        Some(..0) => Err(tr!(
            "the fee is negative. Do not import a discount for the power factor, but pass it on \
             with its box on the utility bill's form"
        )),
        _ => Ok(sum.map(Money)),
    }
}

/// The total is the sum of the bands, unless the row has its own.
fn registers(
    row: &SheetRow,
    total: SheetRole,
    band: fn(u8) -> SheetRole,
    keeps_bands: bool,
) -> Result<Option<Registers>, String> {
    let mut bands = [WattHours::ZERO; BANDS];
    let mut has_bands = false;
    for (index, value) in (0..).zip(&mut bands) {
        let stated = cell(row, band(index), amount::energy)?;
        has_bands |= stated.is_some();
        *value = stated.unwrap_or_default();
    }

    let sum = bands
        .iter()
        .fold(0, |sum: i64, it| sum.saturating_add(it.0));
    let Some(total) = cell(row, total, amount::energy)?.or(has_bands.then_some(WattHours(sum)))
    else {
        return Ok(None);
    };
    // A single register often has zeros in the bands' columns.
    let is_split = keeps_bands && has_bands && (sum != 0 || total.0 == 0);
    if is_split && sum.abs_diff(total.0) > BANDS_TOLERANCE_WH {
        return Err(tr!("the time-of-use registers do not add up to the total"));
    }
    Ok(Some(Registers {
        total,
        bands: is_split.then_some(bands),
    }))
}

fn cell<T>(
    row: &SheetRow,
    role: SheetRole,
    parse: fn(&str) -> Result<T, String>,
) -> Result<Option<T>, String> {
    let value = row
        .get(role)
        .map(|text| parse(text).map_err(|_| invalid(text, role)));
    value.transpose()
}

fn invalid(text: &str, role: SheetRole) -> String {
    let text = tr!(
        "{0} is not valid as “{1}”",
        format!("{text:?}"),
        role.label()
    );
    match role {
        SheetRole::Register | SheetRole::CurrentBand(_) => {
            tr!("{}. Leave the cell blank if the meter was not read", text)
        }
        _ => text,
    }
}
