//! Tables of a price by time, as exchanges publish them.

use std::collections::BTreeMap;

use tr::tr;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Price;

use crate::answer::Answer;
use crate::curve::{self, Curve, sole_match};
use crate::error::{FileError, Reason};
use crate::frame::Frame;
use crate::options::{ReadOptions, Stamps, Unit, Zone};
pub use crate::price_error::PriceError;
use crate::qualifier::{self, Notes, Qualifier};
use crate::words::{self, Role};

/// The user's options for a price table.
#[derive(Debug, Clone, Copy, Default)]
pub struct PriceOptions<'a> {
    /// Minutes by which times without an offset are ahead of UTC.
    pub utc_offset_minutes: i16,
    /// Whether timestamps mark interval ends. `None` infers it from the table.
    pub ends: Option<bool>,
    /// A part of the heading of the column with the prices, if there are several.
    pub column: Option<&'a str>,
}

/// Prices by quarters of an hour, and how they were read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PriceTable {
    /// In the order of time.
    pub prices: BTreeMap<DeliveryInterval, Price>,
    /// Minutes that each price of the table holds for.
    pub minutes: i64,
    /// Whether its times name the ends of intervals.
    pub ends: bool,
    /// Whether its prices are for a megawatt-hour.
    pub per_mwh: bool,
    /// How each sheet and column was used, and what was skipped.
    pub how: Vec<String>,
}

/// Reads a table with a price in each line, or with a line for each day.
///
/// ```
/// use wattle_files::{PriceOptions, prices};
///
/// let text = "时间,价格(元/MWh)\n2026-10-01 00:15,412.5\n2026-10-01 00:30,-20\n";
/// let options = PriceOptions { utc_offset_minutes: 480, ends: Some(true), ..Default::default() };
/// let table = prices(text.as_bytes(), options, &Default::default())?;
/// assert_eq!(table.prices.values().map(|price| price.0).collect::<Vec<_>>(), [412_500, -20_000]);
/// # Ok::<(), wattle_files::PriceError>(())
/// ```
///
/// # Errors
/// [`PriceError`], with the line.
pub fn prices(
    bytes: &[u8],
    price: PriceOptions<'_>,
    options: &ReadOptions,
) -> Result<PriceTable, PriceError> {
    let mut all = options.clone();
    all.default_zone = Some(Zone::fixed(price.utc_offset_minutes));
    all.stamps = price
        .ends
        .map(|ends| if ends { Stamps::End } else { Stamps::Start })
        .or(all.stamps);
    let choose = |frame: &Frame, columns: &[usize]| column(frame, columns, price.column);
    let curve = curve::read(bytes, all, "price", |_, _| {}, &choose)?;
    if curve.doubt.is_some() {
        let question = "the times could mark the start or the end of each interval";
        return Err(FileError::from(Reason::choice(
            question,
            tr!("--times start or --times end"),
        ))
        .into());
    }
    let divisor = divisor(&curve, options).map_err(FileError::from)?;
    let factor = factor(&curve).map_err(FileError::from)?;
    let rounded = |value: i64| Price((value as f64 * factor / divisor as f64).round() as i64);
    Ok(PriceTable {
        prices: curve
            .values
            .into_iter()
            .map(|(at, value)| (at, rounded(value)))
            .collect(),
        minutes: curve.minutes,
        ends: curve.stamps == Stamps::End,
        per_mwh: divisor == 1_000,
        how: curve.how,
    })
}

/// The column that the user named, the only one headed as a price, or the only numeric one.
fn column(frame: &Frame, columns: &[usize], name: Option<&str>) -> Option<usize> {
    let header = |at: usize| {
        frame
            .stacked(at)
            .iter()
            .map(|(_, cell)| words::plain(cell))
            .collect::<Vec<_>>()
            .join(" ")
    };
    let is_price = |at: usize| {
        ["价", "元", "price", "preis", "cny", "rmb"]
            .iter()
            .any(|word| header(at).contains(word))
    };
    let is_numeric = |at: usize| frame.has_numbers(at) && !frame.counts_rows(at);
    if let Some(name) = name.map(words::plain) {
        return sole_match(columns, |at| header(at) == name)
            .or_else(|| sole_match(columns, |at| header(at).contains(&name)))
            .or_else(|| sole_match(columns, |at| header(at).contains(&name) && is_price(at)));
    }
    let is_text = |at: usize| {
        !frame.has_numbers(at) && frame.sample()[0].cell(at).contains(char::is_alphabetic)
    };
    let is_volume = |at: usize| {
        ["电量", "负荷", "volume"]
            .iter()
            .any(|word| header(at).contains(word))
    };
    if columns.iter().any(|at| is_price(*at) && !is_text(*at)) {
        sole_match(columns, |at| is_price(at) && !is_text(at))
    } else {
        sole_match(columns, is_numeric)
            .or(sole_match(columns, |_| true))
            .filter(|at| !is_volume(*at))
    }
}

/// The factor that the user gave the prices. Those before VAT need one.
fn factor(curve: &Curve) -> Result<f64, Reason> {
    let frame = &curve.layout.frame;
    let at = curve.layout.values[0].column;
    let role = frame.assigned[at].as_deref().unwrap_or_default();
    if let (_, Some(factor)) = qualifier::split_factor(role) {
        return qualifier::parse_factor(factor);
    }

    let notes = Notes::of(frame.titles().iter().flat_map(|row| &row.cells));
    match Qualifier::before_tax(&frame.headers[at], &notes) {
        Some(qualifier) => Err(qualifier.question(&frame.headers, at, "price")),
        None => Ok(1.0),
    }
}

/// What the table's numbers are divided by to give CNY/kWh. The unit comes from the price column,
/// a unit column or a title, never from another column's header.
fn divisor(curve: &Curve, options: &ReadOptions) -> Result<i64, Reason> {
    const UNITS: [(&str, i64); 3] = [
        ("mwh|兆瓦时|千千瓦时|千度|厘", 1_000),
        ("分kwh|分千瓦时|分度|fenkwh", 100),
        ("kwh|千瓦时|元度", 1),
    ];
    /// No market price reaches 10 CNY/kWh.
    const PLAUSIBLE_MAX: u64 = 10_000_000;
    let ask = |question| {
        Err(Reason::choice(
            question,
            tr!("--as MWh for CNY/MWh, or --as kWh for CNY/kWh"),
        )
        .offering([Unit::MegawattHours, Unit::KilowattHours].map(Answer::Unit)))
    };
    match options.unit {
        Some(Unit::MegawattHours) => return Ok(1_000),
        Some(Unit::KilowattHours) => return Ok(1),
        Some(_) => return ask(tr!("prices cannot have this unit")),
        None => {}
    }
    let layout = &curve.layout;
    let frame = &curve.layout.frame;
    let unit = |text: &str| {
        let text = words::plain(text).replace(' ', "");
        UNITS
            .iter()
            .find(|(words, _)| words.split('|').any(|word| text.contains(word)))
            .map(|(_, divisor)| *divisor)
    };
    let own = frame
        .stacked(layout.values[0].column)
        .into_iter()
        .rev()
        .find_map(|(_, cell)| unit(cell));
    let rows = frame
        .sample()
        .iter()
        .filter(|row| frame.filter.keeps(|at| row.cell(at)));
    let cells = rows.flat_map(|row| layout.with(Role::Unit).map(|at| row.cell(at)));
    let corner = frame
        .headers
        .iter()
        .take(1)
        .filter(|_| frame.time_location.uses(0));
    let titles = frame
        .titles()
        .iter()
        .flat_map(|row| &row.cells)
        .chain(corner);
    let titles = titles.flat_map(|cell| cell.split(['，', '、', '；', ',', ';']));
    let titles =
        titles.filter(|part| !part.contains("电量") && !part.to_lowercase().contains("volume"));
    let mut others: Vec<i64> = cells.chain(titles).filter_map(unit).collect();
    others.dedup();
    match (own, &others[..]) {
        (Some(divisor), _) | (None, &[divisor]) => Ok(divisor),
        (None, [])
            if curve
                .values
                .values()
                .all(|value| value.unsigned_abs() < PLAUSIBLE_MAX) =>
        {
            Ok(1)
        }
        (None, []) => ask(tr!("the prices have no unit and are too high for CNY/kWh")),
        (None, _) => ask(tr!("the table states several units")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2026-07-01 00:00 in Shanghai.
    const JULY: u64 = 1_980_928;

    fn read(text: &str) -> Result<PriceTable, PriceError> {
        let utc_offset_minutes = 480;
        prices(
            text.as_bytes(),
            PriceOptions {
                utc_offset_minutes,
                ..PriceOptions::default()
            },
            &Default::default(),
        )
    }

    fn rows(table: &PriceTable) -> Vec<(u64, i64)> {
        let rows = table.prices.iter();
        rows.map(|(at, price)| (at.0 - JULY, price.0)).collect()
    }

    #[test]
    fn price_table_with_a_row_per_day_and_hour_ending_columns_is_read() {
        let times: Vec<String> = (1..=24).map(|hour| format!("{hour}:00")).collect();
        let values: Vec<String> = (1..=24).map(|hour| format!("{}.5", hour * 10)).collect();
        let text = format!(
            "日前出清价格(元/兆瓦时)\n日期,{}\n2026/7/1,{}\n",
            times.join(","),
            values.join(",")
        );
        let table = read(&text).unwrap();
        assert!(table.ends && table.per_mwh && table.minutes == 60);
        assert_eq!(table.prices.len(), 96);
        assert_eq!(
            rows(&table)[..5],
            [
                (0, 10_500),
                (1, 10_500),
                (2, 10_500),
                (3, 10_500),
                (4, 20_500)
            ]
        );
    }

    #[test]
    fn price_table_may_have_separate_date_and_time_columns() {
        let text =
            "date;time;price\n01.07.2026;00:00;0,41\n01.07.2026;00:15;-0,05\n13.07.2026;00:00;1\n";
        let table = read(text).unwrap();
        assert!(!table.ends && !table.per_mwh);
        assert_eq!(
            rows(&table),
            [(0, 410_000), (1, -50_000), (12 * 96, 1_000_000)]
        );
    }

    #[test]
    fn table_with_several_price_columns_needs_the_column_option() {
        let text = "time,day-ahead,real time\n2026-07-01 00:00,0.4,0.5\n";
        assert!(matches!(
            read(text),
            Err(PriceError::Columns { line: 2, .. })
        ));
        let named = PriceOptions {
            utc_offset_minutes: 480,
            column: Some("real"),
            ..PriceOptions::default()
        };
        assert_eq!(
            rows(&prices(text.as_bytes(), named, &Default::default()).unwrap()),
            [(0, 500_000)]
        );
    }

    #[test]
    fn invalid_price_tables_are_refused() {
        let refused = |text: &str| read(text).unwrap_err().to_string();
        assert!(refused("time,price\n").contains("no row"));
        assert!(refused("time,price\n2026-07-01 00:00,cheap\n").contains("\"cheap\""));
        let twice = "time,price\n2026-07-01 00:00,1\n2026-07-01 00:15,1\n2026-07-01 00:00,2\n";
        assert!(refused(twice).contains("line 4"));
        assert!(
            refused("time,price\n2026-07-01 00:00,1\n2026-07-01 00:05,1\n").contains("5 minutes")
        );
    }
}
