//! Layouts of utilities, inverters and property managers. All values are invented.

use wattle_files::{FlagKind, MeterFile, Reason};
use wattle_market::units::WattHours;

use crate::tables::{read_as, reading_lines, refused};

pub(crate) fn time(quarter: i64) -> String {
    format!("{:02}:{:02}", quarter / 4, quarter % 4 * 15)
}

/// A table with a row every 15 minutes from midnight.
fn table(header: &str, rows: &[impl AsRef<str>]) -> String {
    let rows = rows.iter().zip(0..).map(|(row, at)| {
        format!(
            "2026-03-{:02} {},{}\n",
            9 + at / 96,
            time(at % 96),
            row.as_ref()
        )
    });
    format!("时间,{header}\n{}", rows.collect::<String>())
}

/// A 96-point table. Each row has its descriptive cells and a constant value.
fn points(header: &str, rows: &[(&str, i64)]) -> String {
    let times: String = (1..=96).map(|at| format!(",{}", time(at))).collect();
    let rows = rows
        .iter()
        .map(|(cells, value)| format!("{cells},2026-03-09{}\n", format!(",{value}").repeat(96)));
    format!("{header},数据日期{times}\n{}", rows.collect::<String>())
}

/// Checks that a file can be signed, and each series' title and total in kWh.
#[track_caller]
fn totals(text: &str, words: &[&str], expected: &[(&str, i64)]) -> MeterFile {
    let file = read_as(text, words).unwrap();
    file.check().unwrap();
    let found: Vec<_> = file
        .series
        .iter()
        .map(|own| (own.title(), own.total().0))
        .collect();
    let expected: Vec<_> = expected
        .iter()
        .map(|(name, kwh)| (name.to_string(), kwh * 1_000))
        .collect();
    assert_eq!(found, expected, "{:#?}", file.how);
    file
}

#[track_caller]
fn blocked(text: &str, words: &[&str], kind: FlagKind) {
    let error = read_as(text, words)
        .and_then(|file| file.check())
        .unwrap_err();
    crate::tables::assert_offers_its_flags(&error);
    assert!(
        matches!(error.reason, Reason::Unresolved(own, _) if own == kind),
        "{error}"
    );
}

#[test]
fn transformer_ratio_scales_registers_but_energy_needs_primary_or_secondary_option() {
    for text in [
        table("正向有功总(kWh),倍率", &["10,60", "10.5,60.0"]),
        table("示数(kWh),CT变比,PT变比", &["10,30/5,10", "10.5,30/5,10"]),
        format!("综合倍率：60\n{}", table("示数(kWh)", &["10", "10.5"])),
    ] {
        let file = totals(&text, &[], &[("meter", 30)]);
        assert_eq!(
            file.series[0].values.readings().greatest(),
            Some(WattHours(10_500))
        );
        assert_eq!(
            file.series[0].energies().unwrap().greatest(),
            Some(WattHours(30_000))
        );
    }
    let text = table("用电量(kWh),综合倍率", &["1,60", "2,60"]);
    refused(&text, &[], &["--as secondary", "--as primary"]);
    totals(&text, &["secondary"], &[("load", 180)]);
    totals(&text, &["primary"], &[("load", 3)]);
    refused(
        &text.replace("2,60", "2,40"),
        &["primary"],
        &["line 3", "--as multiplier="],
    );
}

#[test]
fn rows_that_differ_in_a_descriptive_column_are_different_series() {
    for header in ["表号,数据类型", "表号,项目"] {
        let text = points(
            header,
            &[("7,反向有功", 1), ("7,正向无功", 9), ("7,正向有功", 2)],
        );
        totals(&text, &["kWh"], &[("import 7", 192), ("export 7", 96)]);
        totals(&text, &["kWh", "skip=export 7"], &[("import 7", 192)]);
    }
    let text = points("户号,资产编号", &[("5,A1", 1), ("5,A2", 2)]);
    let file = totals(&text, &["kWh"], &[("meter A1", 96), ("meter A2", 192)]);
    assert_eq!(file.series[1].asset.as_deref(), Some("A2"));
    assert!(file.series[0].is_named("meter 5"));
    let text = points("表号,回路", &[("7,东", 1), ("7,西", 1)]);
    totals(&text, &["kWh"], &[("meter 7 东", 96), ("meter 7 西", 96)]);
    totals(&text, &["kWh", "only:回路=西"], &[("meter 7", 96)]);
    totals(
        &table("电量(kWh),费率", &["1,谷", "2,峰"]),
        &[],
        &[("meter", 3)],
    );
    refused(
        &points("表号", &[("3.13E+21", 1)]),
        &["kWh"],
        &["column:表号=ignore"],
    );
}

#[test]
fn phases_and_totals_are_not_counted_twice() {
    let rows = [
        ("7,A相", 1),
        ("7,B", 1),
        ("7,C相", 2),
        ("7,总", 4),
        ("合计,", 4),
    ];
    totals(&points("表号,相序", &rows), &["kW"], &[("meter 7", 96)]);
    blocked(
        &points("表号,相序", &rows[..1]),
        &["kW"],
        FlagKind::Unexplained,
    );
    totals(
        &table("A相有功功率(kW),总有功功率(kW)", &["4,12"; 2]),
        &[],
        &[("meter", 6)],
    );
    let text = table(
        "华峰用电量(kWh),东方光伏用电量(kWh),总用电量(kWh)",
        &["1,2,3"; 2],
    );
    totals(&text, &[], &[("load of 东方光伏", 4), ("load of 华峰", 2)]);
}

#[test]
fn conflicting_readings_and_unknown_numeric_columns_block_import_until_resolved() {
    let text = points("表号", &[("7", 1), ("7", 2)]);
    blocked(&text, &["kWh"], FlagKind::Corrected);
    totals(&text, &["kWh", "first"], &[("meter 7", 96)]);
    totals(&text, &["kWh", "last"], &[("meter 7", 192)]);
    let mut rows = vec!["1,"; 95];
    rows.push("1,40");
    blocked(
        &table("用电量(kWh),系数", &rows),
        &[],
        FlagKind::Unexplained,
    );
    let text = table("用电量(kWh),系数", &["1,40"; 2]);
    blocked(&text, &[], FlagKind::Unexplained);
    totals(&text, &["column:系数=ignore"], &[("load", 2)]);
    totals(
        &text,
        &["column:#3=multiplier", "secondary"],
        &[("load", 80)],
    );
    totals(
        &text,
        &["column:*=ignore", "column:系数=pv,kW"],
        &[("pv of 系数", 20)],
    );
    refused(&text, &["column:missing=ignore"], &["\"missing\""]);
    refused(&text, &["column:系数=nonsense"], &["\"nonsense\""]);
    refused(
        &table("load_before_pv (kW)", &["4"; 2]),
        &[],
        &["=load'", "=pv'"],
    );
}

#[test]
fn inverter_reports_yield_only_metered_energy() {
    let header = "PV Yield (kWh),Total yield (kWh),峰值功率(kW),CO2 Avoided (t),PV1 Power(W)";
    totals(&table(header, &["5,900,20,1,7"; 2]), &[], &[("pv", 10)]);
    let header = "Global Irradiation (kWh/㎡),Theoretical Yield (kWh),PV Yield \
        (kWh),Inverter Yield (kWh),Loss Due to Export Limitation (kWh),Revenue \
        (¥)";
    totals(&table(header, &["1,9,7,6,1,3"; 2]), &[], &[("pv", 14)]);
    let header = "Energy Produced (kWh),Energy Consumed (kWh),Exported to Grid \
        (kWh),Imported from Grid (kWh)";
    totals(
        &table(header, &["5,4,3,2"; 2]),
        &[],
        &[("load", 8), ("pv", 10), ("import", 4), ("export", 6)],
    );
    let text = table(
        "有功功率(kW),当日发电量(kWh),总发电量(kWh)",
        &["9,0,700", "9,3,703"],
    );
    totals(&text, &[], &[("pv", 3)]);
    totals(
        &table("用电量(万kWh)", &["0.01"; 2]),
        &["kWh"],
        &[("load", 200)],
    );
}

#[test]
fn energy_is_derived_from_daily_reset_counters_and_registers_with_glitches() {
    let rows: Vec<_> = (0..192_i64)
        .map(|at| (at % 96 - 30).clamp(0, 40).pow(2).to_string())
        .collect();
    totals(&table("当日发电量(kWh)", &rows), &[], &[("pv", 3_200)]);
    refused(&table("发电量(kWh)", &rows), &[], &["--as daily"]);
    totals(&table("发电量(kWh)", &rows), &["daily"], &[("pv", 3_200)]);
    for wrong in ["0", "99999"] {
        let text = table("示数(kWh)", &["500", "502", wrong, "506", "509"]);
        totals(
            &text
                .replace("00:15", "00:15:08")
                .replace("01:00", "00:59:51"),
            &[],
            &[("meter", 9)],
        );
    }
}

#[test]
fn signed_power_splits_into_import_and_export_and_gaps_are_filled_only_on_request() {
    let text = table("功率(kW)", &["8", "-4", "12"]);
    totals(&text, &[], &[("import", 5), ("export", 1)]);
    totals(&text, &["signed-export"], &[("import", 1), ("export", 5)]);
    refused(&text.replace(",8", ",-8"), &[], &["-8 kW", "--as signed"]);
    let text = table("用电量(kWh)", &["2", "", "6", "1", "1"]);
    totals(&text, &[], &[("load", 10)]);
    totals(&text, &["gaps=interpolate"], &[("load", 14)]);
    let rows: Vec<_> = (0..70)
        .map(|at| if at < 26 || at == 50 { "" } else { "1" })
        .collect();
    let file = totals(
        &table("发电量(kWh)", &rows),
        &["nights=zero"],
        &[("pv", 43)],
    );
    assert_eq!(reading_lines(&file).len(), 95);
}

#[test]
fn monthly_reading_sheets_yield_registers_by_band_and_peak_demand() {
    let columns = "表号,抄表日期,上期读数,本期读数,峰示数,谷示数,最大需量(kW),倍率,用电量(度)\n\
        7,2026-04-01,200,230,140,90,1.5,20,600\n";
    let rows = "表号,抄表日期,示数类型,上期示数,本期示数,倍率,电量(度)\n\
        7,2026-04-01,正向有功(总),200,230,20,600\n\
        7,2026-04-01,正向有功(峰),120,140,20,400\n\
        7,2026-04-01,正向有功(谷),80,90,20,200\n\
        7,2026-04-01,最大需量,0,1.5,20,30\n";
    let stacked = "表号,抄表日期,上期,,,本期,,,最大需量,倍率,电量(度)\n\
        ,,总,峰,谷,总,峰,谷,,,\n\
        7,2026-04-01,200,120,80,230,140,90,1.5,20,600\n";
    for text in [columns, rows, stacked] {
        let file = totals(text, &[], &[("meter 7", 600)]);
        let read = file.series[0].reads[0];
        assert_eq!(file.clock.time(read.interval.next()), "2026-04-01 00:00");
        assert_eq!(
            read.bands.map(|band| band.map(|wh| wh.0)),
            [None, Some(140_000), None, Some(90_000), None]
        );
        assert_eq!(
            (read.previous, read.demand_w),
            (Some(WattHours(200_000)), Some(1_500))
        );
        assert!(file.series[0].energies().is_err());
        blocked(&text.replace("600", "30"), &[], FlagKind::Consumption);
    }
    let text = "三月抄表\n表号,起码,止码\n7,45000.5,45030.5\n合计,,\n";
    refused(text, &["kWh"], &["--as date="]);
    let file = totals(
        text,
        &["kWh", "date=2026-04-01", "since=2026-03-01"],
        &[("meter 7", 30)],
    );
    assert_eq!(file.series[0].energies().unwrap().len(), 31 * 96);
    refused(
        "表号,日期,用电量(度)\n7,2026-04-01,600\n",
        &[],
        &["--as register"],
    );
}

#[test]
fn every_time_label_format_gives_the_same_interval_readings() {
    let value = |at: i64| 1 + at % 7;
    let expected: Vec<_> = (0..96)
        .map(|at| format!("meter 2026-03-09 {}+08:00 {}000", time(at), value(at)))
        .collect();
    let labels: [fn(i64) -> String; 5] = [
        |at| format!("{}-{}", time(at), time(at + 1)),
        |at| format!("{}~{}", time(at), time((at + 1) % 96)),
        |at| time(at + 1),
        |at| time((at + 1) % 96),
        |at| format!("时段{}电量", at + 1),
    ];
    for (form, label) in labels.iter().enumerate() {
        let all = |cell: &dyn Fn(i64) -> String| (0..96).map(cell).collect::<String>();
        let rows = |before: &str| all(&|at| format!("{before}{},{}\n", label(at), value(at)));
        let headers = all(&|at| format!(",{}", label(at)));
        let values = all(&|at| format!(",{}", value(at)));
        let texts = [
            format!("日期{headers},日电量合计\n2026-03-09{values},379\n"),
            format!("日期,时段,电量\n{}", rows("2026-03-09,")),
            format!("时间,电量\n{}", rows("2026-03-09 ")),
            format!("时间,2026-03-09\n{}", rows("")),
        ];
        for text in &texts[..if form == 4 { 2 } else { 4 }] {
            assert_eq!(
                reading_lines(&totals(text, &["kWh"], &[("meter", 379)])),
                expected,
                "{text}"
            );
        }
    }
    let rows: String = (0..96)
        .map(|at| format!("2026-03-09 {}-05:00,1\n", time(at)))
        .collect();
    totals(&format!("time,kWh\n{rows}"), &[], &[("meter", 96)]);
}
