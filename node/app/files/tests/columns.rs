//! No column of numbers is dropped without a word.

use wattle_files::{FileError, MeterFile};

use crate::other_tables::options;

/// One November of 600 kWh, of which 100 are peak, 200 flat and 300 valley.
const BANDED: [(&str, &[&str]); 9] = [
    (
        "日期,总用电量(kWh),峰电量,平电量,谷电量\n2026-11-01,600,100,200,300",
        &["per-month"],
    ),
    ("月份,峰电量(kWh),平电量,谷电量\n2026-11,100,200,300", &[]),
    (
        "月份,倍率,峰(kWh),平,谷\n2026-11,10,10,20,30",
        &["secondary"],
    ),
    (
        "日期,总(kWh),峰,平,谷\n2026-11-01,60,10,20,30\n2026-12-01,660,110,220,330",
        &["register"],
    ),
    (
        "日期,总电量(kWh),峰电量,平电量,谷电量\n2026-11-01,60,10,20,30\n2026-12-01,660,110,220,330",
        &[],
    ),
    (
        "日期,峰示数(kWh),平示数,谷示数\n2026-11-01,10,20,30\n2026-12-01,110,220,330",
        &[],
    ),
    (
        "抄表日期,上期读数(kWh),本期读数,峰电量,平电量,谷电量\n2026-12-01,900,1500,100,200,300",
        &["since=2026-11-01"],
    ),
    (
        "抄表日期,上期峰(kWh),上期平,上期谷,本期峰,本期平,本期谷\n2026-12-01,1,2,3,101,202,303",
        &["since=2026-11-01"],
    ),
    (
        "日期,费率,电量(kWh)\n2026-11-01,峰,100\n2026-11-01,平,200\n2026-11-01,谷,300",
        &["per-month"],
    ),
];

const OTHERS: [(&str, &[&str]); 4] = [
    (
        "序号,表号,抄表日期,上期读数,本期读数,最大需量(kW),倍率,用电量(度),电费\n\
         1,7,2026-04-01,200,230,1.5,20,600,480",
        &[],
    ),
    (
        "表号,抄表日期,本期读数(kWh),用电量,水表读数\n7,2026-04-01,230,30,12",
        &[],
    ),
    (
        "时间,电量(kWh),峰电量,功率(kW),电压\n2026-11-01 08:00,5,5,20,380\n\
         2026-11-01 08:15,6,6,24,381",
        &[],
    ),
    (
        "企业名称,月份,1日,2日,3日,合计\n宏远,2026-11,5,7,6,18",
        &["kWh"],
    ),
];

fn read(text: &str, words: &[&str]) -> Result<MeterFile, FileError> {
    let mut options = options(words);
    options.accepts_totals = true;
    let file = wattle_files::read(text.as_bytes(), &options)?;
    file.check().map(|()| file)
}

#[track_caller]
fn asks(text: &str, words: &[&str], option: &str) {
    let question = read(text, words).unwrap_err().to_string();
    assert!(question.contains(option), "{question}");
}

#[test]
fn period_has_its_total_and_bands_from_registers_and_from_energy() {
    for (text, words) in BANDED {
        let [period] = read(text, words).expect(text).series[0].periods()[..] else {
            panic!("{text}");
        };
        assert_eq!(
            (period.energy.0, period.intervals()),
            (600_000, 30 * 96),
            "{text}"
        );
        assert_eq!(
            period.bands.expect(text).map(|it| it.0 / 1_000),
            [0, 100, 200, 300, 0],
            "{text}"
        );
    }

    let wrong = BANDED[0].0.replace("300", "30");
    asks(&wrong, &["per-month"], "ignore-bands");
    assert_eq!(
        read(&wrong, &["per-month", "ignore-bands"]).unwrap().series[0].periods()[0].bands,
        None
    );
    asks(
        "月份,用电量(kWh),最大需量(kW)\n2026-11,600,9",
        &[],
        "=ignore",
    );
}

#[test]
fn every_number_changes_the_result_unless_its_column_is_named_as_left_out() {
    for (text, words) in BANDED.into_iter().chain(OTHERS) {
        let original = read(text, words).expect(text);
        let rows = Vec::from_iter(
            text.lines()
                .map(|it| Vec::from_iter(it.split(',').map(str::to_owned))),
        );
        let cells = (1..rows.len()).flat_map(|row| (0..rows[0].len()).map(move |it| (row, it)));

        for (row, column) in cells {
            let Ok(number) = rows[row][column].parse::<f64>() else {
                continue;
            };
            let mut changed = rows.clone();
            changed[row][column] = (number + 2.0).to_string();
            let changed = Vec::from_iter(changed.iter().map(|it| it.join(","))).join("\n");

            let left_out = format!("column {:?}: ignored", rows[0][column]);
            let is_named = original.how.iter().any(|it| it.starts_with(&left_out));
            assert_eq!(
                read(&changed, words).as_ref() == Ok(&original),
                is_named,
                "{changed}"
            );
        }
    }
}

#[test]
fn water_is_no_tenant_and_a_due_date_dates_no_reading() {
    for (header, water) in [
        ("表计类型", "水表"),
        ("费用项目", "燃气费"),
        ("type", "Water"),
    ] {
        let text = format!(
            "到期日,{header},表号,上月读数(kWh),本月读数\n\
             2026-12-10,{water},W1,10,13\n2026-12-10,电表,D1,10,70"
        );
        asks(&text, &[], "--as date=");
        let file = read(&text, &["date=2026-12-01", "since=2026-11-01"]).unwrap();
        assert_eq!(
            (file.series.len(), file.series[0].periods()[0].intervals()),
            (1, 30 * 96)
        );
    }

    let rivals = "表号,本次读表时间,更新时间,读数(kWh)\nD1,2026-12-01,2026-12-04 09:00,70";
    asks(rivals, &[], "本次读表时间=time");
    let alone = read("表号,更新时间,读数(kWh)\nD1,2026-12-04 09:00,70", &[]).unwrap();
    assert!(alone.warnings().concat().contains("更新时间"));
}

#[test]
fn days_across_the_columns_take_their_month_from_a_title_or_the_user() {
    let days = Vec::from_iter((1..=31).map(|it| format!("{it}日"))).join(",");
    let text = format!("企业名称,{days}\n宏远,{}", "7,".repeat(30));
    asks(&text, &["kWh"], "--as date=");
    asks(&text, &["kWh", "date=2026-02-01"], "2026-02-28");

    let titled = read(&format!("2026年11月日用电量(kWh)\n{text}"), &[]).unwrap();
    assert_eq!(titled.series[0].total().0, 210_000);
    assert_eq!(
        titled.series,
        read(&text, &["kWh", "date=2026-11-09"]).unwrap().series
    );
}

#[test]
fn inverters_are_summed_only_on_the_days_that_both_have() {
    let text = "日期,逆变器,发电量(kWh)\n2026-11-01,A,5\n2026-11-01,B,7\n2026-11-02,A,6";
    let all = read(text, &[]).unwrap().series;
    assert_eq!(all[0].plus(&all[1]).unwrap().total().0, 12_000);
}

#[test]
fn bands_beside_a_roof_are_those_of_the_consumption() {
    for (other, value) in [("上网电量", 30), ("用电量", 600)] {
        let text = format!(
            "月份,光伏发电量,{other},峰电量,平电量,谷电量\n2026-04,120,{value},100,200,300"
        );
        let all = read(&text, &["kWh"]).expect(&text).series;
        let banded = all.iter().filter(|it| it.periods()[0].bands.is_some());
        assert_eq!(Vec::from_iter(banded.map(|it| it.total().0)), [600_000]);
    }
}
