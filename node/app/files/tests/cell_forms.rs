//! Each thing that a cell or a heading can say, tried on every reader.

use wattle_files::sheet::{self, SheetRole};
use wattle_files::{Answer, Field, FileError, PriceOptions, ReadOptions};

use crate::other_tables::options;
use crate::workbooks::{edited, workbook};

/// What a reader makes of a cell. A text is left for the planner to reject.
#[derive(Debug, Clone, PartialEq)]
enum Outcome {
    Number(f64),
    Blank,
    Rejected,
}

/// A table whose last column has a quantity, and the function that reads its last row's.
struct Reader {
    header: [&'static str; 3],
    dates: [&'static str; 2],
    read: fn(&[u8], &ReadOptions) -> Result<Outcome, FileError>,
}

const FIELDS: [Field; 4] = [
    field("participant", "租户", false),
    field("register", "表底", true),
    field("fee", "固定费用", true),
    field("fixed price", "固定电价", true),
];

const fn field(name: &'static str, aliases: &'static str, is_numeric: bool) -> Field {
    Field {
        name,
        aliases,
        is_numeric,
    }
}

fn outcome(text: &str, unit: &str, scale: f64) -> Outcome {
    match text.trim_end_matches(unit).parse::<f64>() {
        Ok(number) => Outcome::Number(number / scale),
        Err(_) if text.is_empty() => Outcome::Blank,
        Err(_) => Outcome::Rejected,
    }
}

fn second(values: impl IntoIterator<Item = f64>) -> Outcome {
    values
        .into_iter()
        .nth(1)
        .map_or(Outcome::Blank, Outcome::Number)
}

fn billing_sheet(bytes: &[u8], options: &ReadOptions) -> Result<sheet::BillingSheet, FileError> {
    let sheet = sheet::read(bytes, options)?;
    sheet.questions().into_iter().next().map_or(Ok(sheet), Err)
}

const DAYS: [&str; 2] = ["2026-12-01", "2026-12-02"];
const READERS: [Reader; 5] = [
    Reader {
        header: ["租户", "表号", "用电量"],
        dates: ["1", "2"],
        read: |bytes, options| {
            let sheet = billing_sheet(bytes, options)?;
            let energy = sheet.rows[1].get(SheetRole::Energy);
            Ok(outcome(energy.unwrap_or_default(), "Wh", 1e3))
        },
    },
    Reader {
        header: ["租户", "备注", "表底(kWh)"],
        dates: ["a", "b"],
        read: |bytes, options| {
            let list = wattle_files::records(bytes, &FIELDS, options)?;
            Ok(outcome(&list.rows[1].cells[1], "kWh", 1.0))
        },
    },
    Reader {
        header: ["对方户名", "交易日期", "贷方发生额"],
        dates: DAYS,
        read: |bytes, options| {
            let all = wattle_files::bank_statement(bytes, options)?.transactions;
            Ok(second(all.iter().map(|one| one.amount.0 as f64 / 1e9)))
        },
    },
    Reader {
        header: ["租户", "开始时间", "用电量(kWh)"],
        dates: ["2026-12-01 08:00", "2026-12-01 08:15"],
        read: |bytes, options| {
            let file = wattle_files::read(bytes, options)?;
            let all = file
                .series
                .iter()
                .flat_map(|series| series.values.readings().iter());
            let mut all = Vec::from_iter(all);
            all.sort();
            Ok(second(all.iter().map(|(_, energy)| energy.0 as f64 / 1e3)))
        },
    },
    Reader {
        header: ["备注", "日期", "产量"],
        dates: DAYS,
        read: |bytes, options| {
            let table = wattle_files::daily(bytes, options, 480)?;
            Ok(second(table.production[0].values.values().copied()))
        },
    },
];

impl Reader {
    fn rows<'a>(&self, names: [&'a str; 2], cells: [&'a str; 2]) -> [[&'a str; 3]; 3] {
        let row = |at: usize| [names[at], self.dates[at], cells[at]];
        [self.header, row(0), row(1)]
    }
}

fn csv<'a>(rows: &[impl AsRef<[&'a str]>], separator: &str) -> Vec<u8> {
    let quoted = |cell: &&str| format!("\"{}\"", cell.replace('"', "\"\""));
    let lines = rows
        .iter()
        .map(|row| Vec::from_iter(row.as_ref().iter().map(quoted)).join(separator));
    Vec::from_iter(lines).join("\r\n").into_bytes()
}

/// A workbook that stores every cell as text.
fn xlsx<'a>(rows: &[impl AsRef<[&'a str]>], merged: &[&str]) -> Vec<u8> {
    let text = |cell: &&str| format!("<c t=\"inlineStr\"><is><t>{cell}</t></is></c>");
    let cells = Vec::from_iter(
        rows.iter()
            .map(|row| String::from_iter(row.as_ref().iter().map(text))),
    );
    let rows = Vec::from_iter(cells.iter().map(|cells| [cells.as_str()]));
    let book = workbook(&[("a", &Vec::from_iter(rows.iter().map(|row| &row[..])))]);

    let ranges = String::from_iter(
        merged
            .iter()
            .map(|range| format!("<mergeCell ref=\"{range}\"/>")),
    );
    edited(
        &book,
        "</sheetData>",
        &format!("</sheetData><mergeCells>{ranges}</mergeCells>"),
    )
}

#[test]
fn every_reader_gives_a_cell_the_same_meaning() {
    let forms = [
        (
            Outcome::Number(1200.0),
            "1200| 1200 |=\"1200\"|'1200|`1200|１２００|1,200.00",
        ),
        (Outcome::Number(900.0), "〃|同上|\"|″"),
        (Outcome::Blank, "|-|--|—|－|/|无|¥ -"),
        (Outcome::Rejected, "?|*|12 apples"),
    ];
    for reader in &READERS {
        for (expected, cells) in &forms {
            for cell in cells.split('|') {
                let rows = reader.rows(["甲厂"; 2], ["900", cell]);
                let files = [",", ";", "\t", ", "].map(|separator| csv(&rows, separator));
                for bytes in files.into_iter().chain([xlsx(&rows, &[])]) {
                    let read = (reader.read)(&bytes, &options(&[]));
                    let outcome = read.clone().unwrap_or(Outcome::Rejected);
                    assert_eq!(outcome, *expected, "{rows:?}: {read:?}");
                }
            }
        }
    }
}

#[test]
fn no_reader_guesses_whether_a_point_in_a_text_separates_thousands() {
    for reader in &READERS {
        let rows = reader.rows(["甲厂"; 2], ["9.000", "12.000"]);
        let bytes = xlsx(&rows, &[]);
        let error = (reader.read)(&bytes, &options(&[])).unwrap_err();
        assert!(
            error.answers.contains(&Answer::DecimalComma),
            "{rows:?}: {error}"
        );
        for (option, number) in [("decimal-comma", 12_000.0), ("decimal-point", 12.0)] {
            let read = (reader.read)(&bytes, &options(&[option]));
            assert_eq!(read, Ok(Outcome::Number(number)), "{rows:?}");
        }

        for (above, number) in [("9,50", 12_000.0), ("9.50", 12.0)] {
            let bytes = xlsx(&reader.rows(["甲厂"; 2], [above, "12.000"]), &[]);
            let read = (reader.read)(&bytes, &options(&[]));
            assert_eq!(read, Ok(Outcome::Number(number)), "{rows:?}");
        }
    }
}

#[test]
fn no_reader_gives_a_merged_quantity_to_two_tenants_or_repeats_a_missing_value() {
    for reader in &READERS {
        let rows = reader.rows(["甲厂", "乙厂"], ["900", ""]);
        let error = (reader.read)(&xlsx(&rows, &["C2:C3"]), &options(&[])).unwrap_err();
        assert!(
            error.to_string().contains("is merged across rows"),
            "{rows:?}: {error}"
        );

        let rows = reader.rows(["甲厂"; 2], ["", "〃"]);
        assert!(
            (reader.read)(&csv(&rows, ","), &options(&[])).is_err(),
            "{rows:?}"
        );
    }
}

#[test]
fn merged_quantity_of_one_tenant_counts_once_and_its_price_repeats() {
    let rows = [
        ["租户", "备注", "固定费用", "固定电价"],
        ["甲厂", "a", "200", "0.9"],
        ["", "b", "", ""],
    ];
    let bytes = xlsx(&rows, &["A2:A3", "C2:C3", "D2:D3"]);
    let list = wattle_files::records(&bytes, &FIELDS, &options(&[])).unwrap();
    assert_eq!(list.rows[0].cells, ["甲厂", "", "200", "0.9"]);
    assert_eq!(list.rows[1].cells, ["甲厂", "", "", "0.9"]);

    let rows = [
        ["租户", "房号", "上期读数", "本期读数", "单价", "固定费用"],
        ["甲厂", "101", "100", "1100", "1.2", "30"],
        ["", "102", "", "", "", "20"],
    ];
    let bytes = xlsx(&rows, &["A2:A3", "C2:C3", "D2:D3", "E2:E3"]);
    let sheet = billing_sheet(&bytes, &options(&[])).unwrap();
    let [row] = &sheet.rows[..] else {
        panic!("{:?}", sheet.rows);
    };
    assert_eq!(row.get(SheetRole::Register), Some("1100000Wh"));
    assert_eq!(
        Vec::from_iter(row.all(SheetRole::Fee)),
        ["30.000000", "20.000000"]
    );
}

/// Reads a file, with the first answer to its question if it has one.
fn answered<T>(read: impl Fn(&ReadOptions) -> Result<T, FileError>) -> (bool, T) {
    match read(&options(&[])) {
        Ok(content) => (false, content),
        Err(error) => (true, read(&options(&[&error.answers[0].option()])).unwrap()),
    }
}

#[test]
fn sheets_and_lists_ask_about_the_same_qualifiers_and_apply_the_first_answer() {
    let cases = [
        ("", "(元)", 2400.0),
        ("", "（含税）", 2400.0),
        ("", "(元/月)", 2400.0),
        ("单位：元", "", 2400.0),
        ("2026年度", "(12月)", 2400.0),
        ("注：电价不含税", "(含税)", 2400.0),
        ("", "（不含税）", 2712.0),
        ("", "(excl. VAT)", 2712.0),
        ("单位：元（不含税）", "", 2712.0),
        ("以上价格均为未税价", "", 2712.0),
        ("电价不含税，固定费用含税", "", 2400.0),
        ("以上含增值税，不含水费", "", 2400.0),
        ("2026年12月服务费", "", 2400.0),
        ("开票请提供税号", "", 2400.0),
        ("另加13%增值税", "", 2712.0),
        ("固定费用未含增值税", "", 2712.0),
        ("说明：开票另收13%税点", "", 2712.0),
        ("Prices are subject to 13% VAT", "", 2712.0),
        ("注：固定费用按年收取", "", 200.0),
        ("固定费用，全年金额", "", 200.0),
        ("Fees are per year", "", 200.0),
        ("固定费用按季度收取", "", 800.0),
        ("", "(元/年)", 200.0),
        ("", "(per year)", 200.0),
        ("单位：元/年", "", 200.0),
        ("", "(元/季)", 800.0),
        ("", "(元/年，不含税)", 226.0),
        ("", "(万元)", 24e6),
        ("单位：万元", "", 24e6),
    ];
    for (title, qualifier, fee) in cases {
        let text = format!("{title}\n租户,表底(kWh),固定费用{qualifier}\n甲厂,5,2400\n");
        let expected = (fee != 2400.0, Outcome::Number(fee));

        let (was_asked, sheet) = answered(|options| billing_sheet(text.as_bytes(), options));
        let stated = sheet.rows[0].get(SheetRole::Fee).unwrap();
        assert_eq!((was_asked, outcome(stated, "", 1.0)), expected, "{text}");

        let (was_asked, list) =
            answered(|options| wattle_files::records(text.as_bytes(), &FIELDS, options));
        assert_eq!(
            (was_asked, outcome(&list.rows[0].cells[2], "", 1.0)),
            expected,
            "{text}"
        );
    }
}

#[test]
fn price_before_vat_needs_a_factor_with_or_without_brackets() {
    for heading in [
        "单价（不含税）",
        "未税单价",
        "不含税电价",
        "price before VAT",
    ] {
        let text = format!("租户,表底,{heading}\n甲厂,5,0.8\n");
        let (was_asked, sheet) = answered(|options| billing_sheet(text.as_bytes(), options));
        assert_eq!(
            (was_asked, sheet.rows[0].get(SheetRole::Price)),
            (true, Some("0.904000"))
        );

        let text = format!("开始时间,{heading}\n2026-12-01 00:00,0.8\n2026-12-01 00:15,0.8\n");
        let (was_asked, table) = answered(|options| {
            let read = wattle_files::prices(text.as_bytes(), PriceOptions::default(), options);
            read.map_err(|error| match error {
                wattle_files::PriceError::File(error) => error,
                other => panic!("{other}"),
            })
        });
        assert!(
            was_asked && table.prices.values().all(|price| price.0 == 904_000),
            "{table:?}"
        );
    }
}

#[test]
fn remembered_factor_does_not_outlast_the_note_that_asked_for_it() {
    let key = |note: &str| {
        let text = format!("租户,表底,单价\n甲厂,5,0.8\n{note}");
        sheet::layout_key(text.as_bytes(), &options(&[])).unwrap()
    };
    assert_eq!(key(""), key("注：请于15日前缴费"));
    assert_ne!(key(""), key("注：单价不含税"));
}

#[test]
fn numbered_room_is_not_proposed_as_the_tenant() {
    for [room, tenant] in [["厂房号", "承租单位"], ["所在", "哪家"]] {
        let text =
            format!("{room},{tenant},上月底数,本月底数\n1号厂房,甲厂,1,2\n2号厂房,乙厂,1,2\n");
        let sheet = billing_sheet(text.as_bytes(), &options(&[])).unwrap();
        assert_eq!(
            Vec::from_iter(sheet.rows.iter().map(|row| row.name())),
            ["甲厂", "乙厂"]
        );
    }
}

#[test]
fn readings_that_include_their_ratio_are_not_multiplied_again() {
    for (note, bracket, is_applied) in [
        ("注：读数已乘倍率", "", true),
        ("", "(已乘倍率)", true),
        ("", "（含倍率）", true),
        ("注：读数不含倍率", "", false),
        ("注：读数由电工抄录，电量已乘倍率", "", false),
        ("注：电量为读数之差乘以倍率", "", false),
    ] {
        let text = format!(
            "电费表\n{note}\n租户,表号,倍率,上月读数{bracket},本月读数{bracket}\n\
             甲厂,K1,40,4000,6000\n乙厂,K2,1,200,500\n"
        );
        let (is_asked, sheet) = answered(|options| billing_sheet(text.as_bytes(), options));
        let ratio = sheet.rows[0].get(SheetRole::Ratio);
        assert_eq!(
            (is_asked, ratio.is_none()),
            (is_applied, is_applied),
            "{text}"
        );
        assert_eq!(sheet.rows[0].get(SheetRole::Register), Some("6000000Wh"));

        let dates = options(&["date=2027-01-01", "since=2026-12-01", "kWh"]);
        let error = wattle_files::read(text.as_bytes(), &dates).err();
        let is_asked = error.is_some_and(|error| error.to_string().contains("include their ratio"));
        assert_eq!(is_asked, is_applied, "{text}");
    }
}

#[test]
fn note_about_fees_leaves_the_price_as_it_is() {
    for note in ["注：固定费用单位为元/年", "单价含税，租金不含税"] {
        let text = format!("{note}\n租户,用电量,单价\n甲厂,5,0.8\n");
        let sheet = billing_sheet(text.as_bytes(), &options(&[])).unwrap();
        assert_eq!(
            sheet.rows[0].get(SheetRole::Price),
            Some("0.800000"),
            "{note}"
        );
    }
}

#[test]
fn unit_that_only_a_number_format_shows_is_a_qualifier() {
    for (format, fee) in [
        ("0&quot;元/年&quot;", 200.0),
        ("yyyy&quot;年&quot;m&quot;月&quot;", 2400.0),
    ] {
        let plain = xlsx(
            &[["租户", "表底(kWh)", "固定费用"], ["甲厂", "5", "2400"]],
            &[],
        );
        let tag = format!("<numFmt numFmtId=\"176\" formatCode=\"{format}\"/>");
        let bytes = edited(
            &plain,
            "</styleSheet>",
            &format!("<numFmts>{tag}</numFmts></styleSheet>"),
        );

        let (_, sheet) = answered(|options| billing_sheet(&bytes, options));
        let stated = sheet.rows[0].get(SheetRole::Fee).unwrap();
        let (_, list) = answered(|options| wattle_files::records(&bytes, &FIELDS, options));
        for text in [stated, &list.rows[0].cells[2]] {
            assert_eq!(outcome(text, "", 1.0), Outcome::Number(fee), "{format}");
        }
    }
}
