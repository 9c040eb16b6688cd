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
            all.price = inclusive.or(price(SheetRole::Price)?).map(|it| RowPrice {
                price: Price(it.0.saturating_add(service.unwrap_or(Price::ZERO).0)),
                is_inclusive: inclusive.is_some(),
            });
            all.surcharge = service.filter(|_| all.price.is_none());
            all.fee = cell(row, SheetRole::Fee, values::money_cell)?;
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
    let invalid = |text: &str| {
        tr!(
            "{0} is not valid as “{1}”",
            format!("{text:?}"),
            role.label()
        )
    };
    let value = row
        .get(role)
        .map(|text| parse(text).map_err(|_| invalid(text)));
    value.transpose()
}
