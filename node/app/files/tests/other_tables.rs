//! Prices, weather and lists, which go through the same reader as meter readings.

use wattle_files::{Field, PriceError, PriceOptions, ReadOptions, WeatherError, records, weather};

/// 2026-07-01 00:00 in Shanghai.
const JULY: u64 = 1_980_928;

pub(crate) fn options(words: &[&str]) -> ReadOptions {
    let mut options = ReadOptions::default();
    words.iter().for_each(|word| options.add(word).unwrap());
    options
}

fn prices(text: &str, words: &[&str]) -> Result<Vec<(u64, i64)>, PriceError> {
    let price = PriceOptions {
        utc_offset_minutes: 480,
        ..PriceOptions::default()
    };
    let table = wattle_files::prices(text.as_bytes(), price, &options(words))?;
    Ok(table
        .prices
        .iter()
        .map(|(at, price)| (at.0 - JULY, price.0))
        .collect())
}

#[test]
fn price_tables_in_every_layout_give_the_same_hourly_prices() {
    let expected: Vec<_> = (0..96)
        .map(|at| (at, 301_000 + at as i64 / 4 * 1_000))
        .collect();
    let hours = |row: &str| {
        (1..=24)
            .map(|hour| row.replace('H', &format!("{hour:02}")))
            .collect::<String>()
    };
    for (header, row) in [
        (
            "日期,时刻,电量(MWh),价格(元/kWh)\n",
            "2026-07-01,H:00,900,0.3H\n",
        ),
        ("序号,价格(元/MWh),日期,时段,\n", "H,3H,2026/7/1,H,\n"),
        ("结束时间,价格\n,元/兆瓦时\n", "01-Jul-2026 H:00,3H\n"),
        ("", "2026-07-01 H:00,0.3H\n"),
    ] {
        assert_eq!(
            prices(&(header.to_owned() + &hours(row)), &[]).unwrap(),
            expected,
            "{header}"
        );
    }
    let text = format!("日期{}\n2026-07-01{}\n", hours(",H时"), hours(",3H"));
    assert!(
        prices(&text, &[])
            .unwrap_err()
            .to_string()
            .contains("--as MWh")
    );
    assert_eq!(prices(&text, &["MWh"]).unwrap(), expected);
    let text = format!(
        "时间,市场,价格\n{}",
        hours("2026-07-01 H:00,日前,1\n2026-07-01 H:00,实时,0.3H\n")
    );
    assert!(
        prices(&text, &[])
            .unwrap_err()
            .to_string()
            .contains("only:市场=实时")
    );
    let blanks = text.replace("0.301", "-").replace("0.324", "");
    assert_eq!(
        prices(&blanks, &["only:市场=实时"]).unwrap(),
        expected[4..92]
    );
}

#[test]
fn weather_needs_an_irradiance_column() {
    let text = "TEMP,SHORTWAVE_RADIATION,TIME\n°C,W/m²,\n31,700,2026-07-01 12:00\n";
    let values: Vec<_> = weather(text.as_bytes(), 480)
        .unwrap()
        .into_iter()
        .map(|(at, value)| (at.0, value))
        .collect();
    assert_eq!(values, [(JULY + 48, 700.0)]);
    let error = weather(b"time,temperature\n2026-07-01 12:00,31\n", 480).unwrap_err();
    assert!(matches!(error, WeatherError::Columns { .. }));
}

#[test]
fn tenant_list_is_read_despite_titles_unit_rows_totals_and_extra_columns() {
    let fields = [
        Field {
            name: "participant",
            aliases: "租户",
            is_numeric: false,
        },
        Field {
            name: "connection",
            aliases: "接入功率",
            is_numeric: true,
        },
    ];
    let read = |text: &str, words: &[&str]| {
        let rows = records(text.as_bytes(), &fields, &options(words)).map(|table| table.rows);
        rows.map(|rows| {
            rows.into_iter()
                .flat_map(|row| row.cells)
                .collect::<Vec<_>>()
        })
    };
    for text in [
        "sep=;\nTenants\nExported;2026-07-01\nParticipant;Connection;Owner\nTotal Tools;30kW;Li\n",
        "序号,租户,接入功率(kW)\n1,Total Tools,３０\n,合计,30\n",
        "Who,Power\nparticipant,connection\n,kW\nTotal Tools,30\n",
    ] {
        assert_eq!(read(text, &[]).unwrap(), ["Total Tools", "30kW"], "{text}");
    }
    let text = "participant,supply\nmill,30kW\n";
    assert!(
        read(text, &[])
            .unwrap_err()
            .to_string()
            .contains("column:supply=ignore")
    );
    assert_eq!(
        read(text, &["column:supply=connection"]).unwrap(),
        ["mill", "30kW"]
    );
}
