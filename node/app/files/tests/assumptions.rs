//! What a person is asked, and what a script gets instead.

use wattle_files::{Answer, FileError, FlagKind, MeterFile, ReadOptions, bank_statement};
use wattle_formats::registration::MeterKind::{self, Export, Generation, Import, Load};
use wattle_market::interval::DeliveryInterval;

use crate::other_tables::options;
use crate::workbooks::workbook;

fn study(words: &[&str]) -> ReadOptions {
    let mut options = options(words);
    options.accepts_totals = true;
    options.assumes_months = true;
    options
}

fn import(words: &[&str]) -> ReadOptions {
    let mut options = options(words);
    options.accepts_totals = true;
    options.has_registry = true;
    options
}

fn read(text: &str, options: &ReadOptions) -> Result<MeterFile, FileError> {
    let file = wattle_files::read(text.as_bytes(), options)?;
    file.check().map(|()| file)
}

/// What happens to a file.
#[derive(Debug, PartialEq, Eq)]
enum Outcome {
    /// It has these kWh, and nobody is asked.
    Read(i64),
    /// A person is asked, and a script gets these kWh with a warning.
    Assumed(i64),
    /// A script stops too.
    Stopped,
}
use Outcome::{Assumed, Read, Stopped};

#[track_caller]
fn outcome(text: &str, mut options: ReadOptions) -> Outcome {
    let unattended = read(text, &options);
    options.can_ask = true;
    let is_asked = read(text, &options).is_err();

    let Ok(file) = unattended else {
        assert!(is_asked, "{text}");
        return Stopped;
    };
    let has_warning = file.flags.iter().any(|it| it.kind == FlagKind::Assumed);
    assert_eq!(has_warning, is_asked, "{text}");
    let kwh = file.series.iter().map(|it| it.total().0 / 1_000).sum();
    if is_asked { Assumed(kwh) } else { Read(kwh) }
}

fn monthly(header: &str, values: &[i64]) -> String {
    let rows = values.iter().zip(1..);
    let rows = rows.map(|(value, month)| format!("2026-{month:02}-01,{value}\n"));
    format!("日期,{header}(kWh)\n{}", String::from_iter(rows))
}

fn kinds(file: &MeterFile) -> Vec<(Option<MeterKind>, i64)> {
    Vec::from_iter(file.series.iter().map(|it| (it.kind, it.total().0 / 1_000)))
}

#[test]
fn header_decides_the_quantity_only_with_a_clear_word_and_agreeing_values() {
    let cases: [(&str, &[i64], Outcome); 14] = [
        ("用电量", &[100, 110, 120], Read(330)),
        ("用电量", &[100, 110, 120, 130, 140], Assumed(600)),
        ("用电量", &[100, 110, 120, 130, 140, 150, 160], Stopped),
        ("电量", &[100, 110], Assumed(210)),
        ("电量", &[100, 90, 120], Read(310)),
        ("电量", &[100, 110, 120, 10], Assumed(340)),
        ("电量", &[100, 110, 120, 130, 140], Stopped),
        ("总用电量", &[100, 110], Assumed(210)),
        ("总电量", &[100, 110, 130], Assumed(30)),
        ("总电量", &[100, 90], Stopped),
        ("总电量", &[81, 78, 85, 96, 118, 125, 130, 131], Stopped),
        ("读数", &[100, 110, 130], Read(30)),
        ("读数", &[100, 110, 5, 25], Assumed(30)),
        ("读数", &[100, 90, 120, 110], Stopped),
    ];
    for (header, values, expected) in cases {
        let text = monthly(header, values);
        assert_eq!(outcome(&text, study(&[])), expected, "{text}");
    }

    let quarters = [5, 3, 6, 4, 7, 4, 6].iter().zip(0..);
    let quarters =
        quarters.map(|(kwh, at)| format!("2026-11-02 {}:{:02},{kwh}\n", 8 + at / 4, at % 4 * 15));
    let curve = format!("时间,总电量(kWh)\n{}", String::from_iter(quarters));
    assert_eq!(outcome(&curve, study(&[])), Stopped);
    assert_eq!(outcome(&curve, study(&["energy"])), Read(35));
}

#[test]
fn question_shows_the_energy_that_each_answer_gives() {
    let text = monthly("总电量", &[100, 90, 130]);
    let question = read(&text, &study(&[])).unwrap_err().to_string();
    for (answer, shown, kwh) in [
        ("energy", "totals give 320", 320),
        ("register", "registers give 30", 30),
    ] {
        assert!(question.contains(shown), "{question}");
        assert_eq!(outcome(&text, study(&[answer])), Read(kwh));
    }
}

#[test]
fn answer_applies_to_the_open_column_and_not_to_its_neighbor() {
    let sheet = "抄表日期,正向有功总电量(kWh),用电量(kWh)\n2026-10-01,500,70\n2026-11-01,560,60";
    assert_eq!(outcome(sheet, study(&["register"])), Read(60));

    let bills = "月份,总电量(kWh),发电量(kWh)\n2026-10,500,70\n2026-11,400,60";
    let file = read(bills, &study(&["energy"])).unwrap();
    assert_eq!(kinds(&file), [(None, 900), (Some(Generation), 130)]);
}

#[test]
fn single_bill_is_its_months_energy_unless_the_user_says_otherwise() {
    let bill = "月份,表号,总电量(kWh),峰电量,谷电量\n2026-11,K1,900,500,400";
    let dated = "date=2026-12-01";
    assert_eq!(outcome(bill, import(&[])), Assumed(900));
    assert_eq!(outcome(bill, import(&[dated])), Assumed(900));
    assert_eq!(outcome(bill, import(&["per-month"])), Read(900));

    let mut confirmed = import(&[dated]);
    confirmed.is_confirmed = true;
    for options in [confirmed, import(&[dated, "register"])] {
        let series = &read(bill, &options).unwrap().series[0];
        assert_eq!(
            (&series.totals, series.reads[0].register.0),
            (&None, 900_000)
        );
    }

    let read_on = bill
        .replace("月份", "抄表日期")
        .replace("2026-11", "2026-12-01");
    assert_eq!(outcome(&read_on, import(&[])), Assumed(0));
    assert_eq!(outcome(&read_on, import(&["per-month"])), Read(900));

    let two_days = "抄表日期,表号,用电量(kWh),总电量\n2026-12-01,A,70,72\n2026-12-02,B,30,31";
    assert_eq!(outcome(two_days, import(&["per-month"])), Read(103));
}

#[test]
fn registers_under_months_need_the_day_on_which_they_were_read() {
    let book = "月份,上月读数(kWh),本月读数\n2026-10,100,150\n2026-11,150,230";
    let across = "户名,9月读数(kWh),10月读数(kWh),11月读数(kWh)\n甲,100,150,230";
    for text in [book, across] {
        assert_eq!(outcome(text, import(&["year=2026"])), Stopped);
        assert_eq!(outcome(text, study(&["year=2026"])), Assumed(130));

        let file = read(text, &import(&["year=2026", "month-end"])).unwrap();
        let periods = file.series[0].periods();
        let days = periods.iter().map(|it| (it.intervals() / 96, it.energy.0));
        assert_eq!(Vec::from_iter(days), [(31, 50_000), (30, 80_000)], "{text}");
    }
}

#[test]
fn no_month_is_inferred_to_lie_in_the_future() {
    let text = "2026年用电量\n月份,用电量(kWh)\n11月,90\n12月,70\n1月,80\n2月,60";
    let on = |day: &str, words: &[&str]| {
        let now: jiff::Timestamp = format!("{day}T00:00Z").parse().unwrap();
        let mut options = study(words);
        options.now = Some(DeliveryInterval(now.as_second() as u64 / 900));
        let file = read(text, &options)?;
        Ok::<_, FileError>(file.clock.time(file.period().end))
    };

    let question = on("2027-01-04", &[]).unwrap_err();
    assert_eq!(*question.answers, [Answer::setting("year", "YYYY")]);
    assert_eq!(
        on("2027-01-04", &["year=2025"]).unwrap(),
        "2026-03-01 00:00"
    );
    assert_eq!(on("2027-03-04", &[]).unwrap(), "2027-03-01 00:00");

    // The months that a template leaves empty may follow its print date.
    let template = "制表日期：2026年11月5日\n月份,用电量(kWh)\n9月,90\n10月,70\n11月,\n12月,";
    let file = read(template, &study(&[])).unwrap();
    assert_eq!(file.clock.time(file.period().end), "2026-11-01 00:00");

    let compared = "月份,2025年用电量(kWh),2026年用电量(kWh)\n1月,90,95\n2月,70,60";
    assert_eq!(
        read(compared, &study(&[])).unwrap_err().answers,
        question.answers
    );
}

#[test]
fn workbook_with_several_sheets_of_months_is_not_read_from_its_first() {
    let header: &[&str] = &["月份", "用电量(kWh)"];
    let bytes = workbook(&[
        ("2025", &[header, &["2025-11", "90"], &["2025-12", "70"]]),
        ("2026", &[header, &["2026-01", "80"], &["2026-02", "60"]]),
    ]);
    let question = wattle_files::read(&bytes, &study(&[])).unwrap_err();
    assert_eq!(
        *question.answers,
        ["2025", "2026"].map(|it| Answer::Sheet(it.to_owned()))
    );

    let file = wattle_files::read(&bytes, &study(&["sheet=2026"])).unwrap();
    assert_eq!(file.series[0].total().0, 140_000);
}

#[test]
fn net_and_other_media_never_become_a_load_unasked() {
    let table = |headers: &str, cells: &str| {
        let headers = headers.replace(',', " (kWh),");
        format!("时间,{headers} (kWh)\n2026-11-02 10:00,{cells}\n2026-11-02 10:15,{cells}")
    };
    for (headers, cells, expected) in [
        ("Consumption,Generation,Net", "9,4,5", Read(26)),
        ("用电量,发电量,净用电量", "9,4,5", Read(26)),
        ("mill load,mill pv,mill net", "9,4,5", Read(26)),
        ("Import,Export,Net energy", "9,4,5", Read(26)),
        ("Generation,Net", "4,5", Stopped),
        ("Net", "5", Assumed(10)),
        ("mill,Gas", "9,4", Read(18)),
        ("mill,Hot water", "9,4", Assumed(26)),
        ("mill,mill gas", "9,4", Assumed(26)),
        ("mill,Water pump,Fish net", "9,4,5", Read(36)),
    ] {
        assert_eq!(
            outcome(&table(headers, cells), study(&[])),
            expected,
            "{headers}"
        );
    }

    for headers in [
        "Generation,Net",
        "Generation,Net consumption",
        "发电量,净电量",
    ] {
        let file = read(&table(headers, "4,5"), &study(&["signed"])).unwrap();
        let flows = [(Some(Generation), 8), (Some(Import), 10), (Some(Export), 0)];
        assert!(
            flows.iter().all(|it| kinds(&file).contains(it)),
            "{headers}"
        );
        assert!(file.series.len() == 3 && file.series.iter().all(|it| it.is_unnamed()));
    }
}

#[test]
fn cell_that_only_suggests_a_plant_or_water_is_a_question() {
    let table = |name: &str, remark: &str| {
        format!("月份,户名,用电量(kWh),备注\n2026-10,甲,70,\n2026-10,{name},30,{remark}")
    };
    for (name, remark, expected) in [
        ("华阳光伏有限公司", "", Read(100)),
        ("华阳光伏", "", Assumed(100)),
        ("乙", "光伏", Assumed(100)),
        ("燃气", "", Assumed(100)),
        ("乙", "水表", Read(70)),
    ] {
        assert_eq!(
            outcome(&table(name, remark), study(&[])),
            expected,
            "{name}"
        );
        assert_eq!(outcome(&table(name, ""), import(&[])), Read(100), "{name}");
    }

    for (name, answer, kind) in [
        ("华阳光伏", "kind:华阳光伏=pv", Generation),
        ("屋顶光伏", "kind:屋顶光伏=load", Load),
    ] {
        let file = read(&table(name, ""), &study(&[answer])).unwrap();
        assert!(kinds(&file).contains(&(Some(kind), 30)), "{name}");
    }
    assert_eq!(
        outcome(&table("燃气", ""), study(&["kind:燃气=ignore"])),
        Read(70)
    );

    // A profile may know the plant by the title that it had without a kind.
    let typed =
        "表类型,表号,抄表日期,读数(kWh)\n电表,D1,2026-12-01,70\n光伏发电表,G1,2026-12-01,30";
    let plant = &read(typed, &import(&[])).unwrap().series[1];
    assert!(plant.kind == Some(Generation) && plant.is_named("meter G1"));
}

#[test]
fn billing_cycle_ends_in_the_month_that_names_it() {
    let days = Vec::from_iter((26..=31).chain(1..=25).map(|it| format!("{it}日"))).join(",");
    let row =
        |month: &str, last: &str| format!("{month},甲,{}{last}{}", "7,".repeat(5), ",7".repeat(25));
    let text = format!(
        "月份,户名,{days}\n{}\n{}",
        row("2026-11", "7"),
        row("2026-12", "")
    );

    let file = read(&text, &study(&["kWh", "energy"])).unwrap();
    assert_eq!(file.series[0].total().0, 61 * 7_000);
    let period = "2026-10-26 00:00";
    assert!(
        file.how.iter().any(|it| it.starts_with(period)),
        "{:?}",
        file.how
    );

    let wrong = text.replace(",,", ",7,");
    let refusal = read(&wrong, &study(&["kWh"])).unwrap_err().to_string();
    assert!(refusal.contains("after 2026-11-30"), "{refusal}");
}

#[test]
fn chosen_end_date_on_the_first_belongs_to_the_month_before() {
    let text = "自,截至日期止,用电量(kWh)\n2026-06-01,2026-07-01,80\n2026-07-01,2026-08-01,70";
    let periods = |answer| read(text, &study(&[answer])).unwrap().series[0].periods();
    assert_eq!(periods("column:截至日期止=time"), periods("column:自=time"));
}

#[test]
fn cells_beside_a_statement_are_named_but_a_shifted_line_is_refused() {
    let rows: &[&[&str]] = &[
        &["交易日期", "对方户名", "贷方金额", "", "合计", "125.5"],
        &["2027-01-05", "食堂", "125.5", "", "已核对"],
        &["", "", "", "", "", "99"],
    ];
    let saved = Vec::from_iter(rows.iter().map(|it| it.join(","))).join("\n");
    for bytes in [workbook(&[("Sheet1", rows)]), saved.into_bytes()] {
        let statement = bank_statement(&bytes, &options(&[])).unwrap();
        let amounts = statement.transactions.iter().map(|it| it.amount.0);
        assert_eq!(Vec::from_iter(amounts), [125_500_000_000]);
        assert!(
            statement.how.concat().contains("E2 \"已核对\""),
            "{:?}",
            statement.how
        );
    }

    let shifted = "交易日期,对方户名,贷方金额\n2027-01-05,食堂,1,250";
    assert!(bank_statement(shifted.as_bytes(), &options(&[])).is_err());
    let shifted = "表号,抄表日期,读数(kWh)\nD1,2026-12-01,1,250";
    assert_eq!(outcome(shifted, import(&[])), Stopped);
}
