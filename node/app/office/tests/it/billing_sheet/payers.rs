//! Rows that do not make clear who pays for them. Every kWh costs 1 CNY.

use super::super::bills::{Random, seeds};
use super::super::office::Office;
use super::workbook::workbook;
use super::{park, table};

const HEADER: &str = "2026年10月电费表\n房号,租户,表号,上月读数,本月读数,单价,金额";
const FOUNDRY: &str = "A101,铸件厂,K1,0,1000,1,1000";

/// The rows below the foundry's, an answer, and the bills that follow from it.
const CASES: [(&str, &str, &[&str]); 9] = [
    (
        "路灯,,K2,0,300,1,300",
        "row:K2=common",
        &["铸件厂 1,000.00"],
    ),
    (
        "A102,,K2,0,300,1,300",
        "row:K2=separate",
        &["铸件厂 1,000.00", "A102 K2 300.00"],
    ),
    (
        "A101,,K2,0,300,1,300",
        "row:K2=tenant",
        &["铸件厂 1,300.00"],
    ),
    (
        "A102,同上,K2,0,300,1,300",
        "row:K2=tenant",
        &["铸件厂 1,300.00"],
    ),
    (
        "C305,铸件厂,K2,0,300,1,300",
        "row:K2=separate",
        &["铸件厂 1,000.00", "铸件厂 C305 300.00"],
    ),
    (
        "A101,铸件厂,K1,0,1000,1,1000",
        "row:K1 (2)=omitted",
        &["铸件厂 1,000.00"],
    ),
    (
        "B1,迅安电梯,K2,0,300,1,300",
        "row:K2=tenant",
        &["铸件厂 1,000.00", "迅安电梯 300.00"],
    ),
    (
        "B1,迅安电梯,K2,0,300,1,300",
        "row:K2=with:K1",
        &["铸件厂 1,300.00"],
    ),
    (
        "以下商铺水费另行收取\nB1,面馆,K2,0,300,1,300",
        "row:K2=tenant",
        &["铸件厂 1,000.00", "面馆 300.00"],
    ),
];

fn sheet(rows: &str) -> String {
    format!("{HEADER}\n{FOUNDRY}\n{rows}\n")
}

/// Imports a sheet with the first answer that a command offers. Returns what the command had said.
fn with_likeliest_payer(office: &mut Office, file: &str) -> String {
    let said = office
        .clone()
        .upload_sheet(file, &[])
        .missing_facts
        .remove(0);
    let first = said.split("--as ").nth(1).unwrap();
    let answer = first.trim_end_matches(" or ").trim_matches(['\'', '"']);
    assert_eq!(office.upload_sheet(file, &[answer]).missing_facts, [""; 0]);
    said
}

/// October's bills, without those of the tenants who have lost their only meter.
fn bills(office: &Office) -> Vec<String> {
    let mut all = office.bills("2026-10");
    all.retain(|bill| !bill.ends_with(" 0.00"));
    all
}

fn november(office: &mut Office) {
    office.advance("2026-11-27");
    office.close("2026-10");
    office.advance("2026-12-02");
    office.use_browser();
}

#[test]
fn page_bills_nobody_for_an_unclear_row_until_it_is_answered() {
    for (rows, answer, expected) in CASES {
        let mut office = park();
        let asked = office.upload_sheet(&sheet(rows), &[]);
        assert!(
            asked.raised[0].ends_with("Who is billed for this row?"),
            "{asked:?}"
        );
        assert_eq!(bills(&office), ["铸件厂 1,000.00"], "{rows}");
        assert_eq!(office.compare(&asked).counts().1, 1, "{rows}");

        let answered = office.upload_sheet(&sheet(rows), &[answer]);
        assert_eq!(answered.raised, [""; 0], "{rows}");
        assert_eq!(bills(&office), expected, "{rows}");
        assert_eq!(office.compare(&answered).counts().1, 0, "{rows}");
    }
}

#[test]
fn command_offers_the_answers_and_a_second_one_corrects_the_recorded_bills() {
    for (rows, answer, expected) in CASES {
        let mut office = park();
        let said = with_likeliest_payer(&mut office, &sheet(rows));
        let is_offered = said.contains(&wattle_words::shown::option("as", answer));
        assert!(is_offered || answer.contains("with:"), "{said}");

        let answered = office.upload_sheet(&sheet(rows), &[answer]);
        assert_eq!(answered.missing_facts, [""; 0], "{rows}");
        assert_eq!(bills(&office), expected, "{rows}: {answered:?}");
        assert_eq!(office.compare(&answered).counts().1, 0, "{rows}");
    }
}

#[test]
fn registry_remembers_a_payer_and_a_later_answer_is_refused_aloud() {
    let rows = "C305,铸件厂,K2,0,300,1,300\n路灯,,K3,0,50,1,50\n城东燃气\nB1,面馆,K4,0,70,1,70";
    let mut office = park();
    office.upload_sheet(
        &sheet(rows),
        &["row:K2=separate", "row:K3=common", "row:K4=tenant"],
    );
    november(&mut office);

    let next = "2026年11月电费表\n房号,租户,表号,上月读数,本月读数,单价,金额\n\
        A101,铸件厂,K1,1000,2100,1,1100\nC305,铸件厂,K2,300,700,1,400\n路灯,,K3,50,110,1,60\n\
        城东燃气\nB1,面馆,K4,70,150,1,80\n";
    let uploaded = office.upload_sheet(next, &[]);
    assert_eq!(uploaded.raised, [""; 0]);
    let expected = ["铸件厂 1,100.00", "铸件厂 C305 400.00", "面馆 80.00"];
    assert_eq!(office.bills("2026-11"), expected);
    assert!(office.compare(&uploaded).notes()[0].contains("60.00 CNY"));

    let late = office.upload_sheet(next, &["row:K4=common", "row:K9=tenant", "row:K1=plant"]);
    assert!(late.raised[0].contains("stays with 面馆"), "{late:?}");
    assert!(late.notes[0].contains("kind cannot change"), "{late:?}");
    assert!(
        late.notes[1].contains("row:K9=tenant names no row"),
        "{late:?}"
    );
    assert_eq!(office.bills("2026-11"), expected);
}

#[test]
fn payer_can_be_changed_back_and_forth_in_the_first_month() {
    let file = sheet("A102,,K2,0,300,1,300");
    let mut office = park();
    for (answer, expected) in [
        ("tenant", &["铸件厂 1,300.00"][..]),
        ("separate", &["铸件厂 1,000.00", "A102 K2 300.00"]),
        ("common", &["铸件厂 1,000.00"]),
        ("tenant", &["铸件厂 1,300.00"]),
        ("separate", &["铸件厂 1,000.00", "A102 K2 300.00"]),
    ] {
        let uploaded = office.upload_sheet(&file, &[&format!("row:K2={answer}")]);
        assert_eq!(bills(&office), expected, "{answer}: {uploaded:?}");
    }
}

#[test]
fn partial_name_is_a_question() {
    let mut office = park();
    office.upload_sheet(&format!("{HEADER}\n1,王伟,K1,0,1000,1,1000\n"), &[]);
    november(&mut office);
    let file = format!(
        "{}\n1,王伟东,K1,1000,2100,1,1100\n",
        HEADER.replace("10月", "11月")
    );
    let raised = office.clone().upload_sheet(&file, &[]).raised;
    assert!(
        raised[0].contains("names 王伟东, but its meter is registered for 王伟"),
        "{raised:?}"
    );

    assert!(with_likeliest_payer(&mut office, &file).contains("--as row:K1=successor"));
    office.upload_sheet(&file, &["row:K1=successor"]);
    assert_eq!(office.bills("2026-11"), ["王伟 0.00", "王伟东 1,100.00"]);
}

#[test]
fn charged_row_without_a_previous_reading_waits_for_it() {
    let mut office = park();
    let asked = office.upload_sheet(&sheet("B1,印刷厂,K2,,420,1,120"), &[]);
    assert!(asked.raised[0].contains("no previous reading"), "{asked:?}");

    let stated = office.upload_sheet(&sheet("B1,印刷厂,K2,300,420,1,120"), &[]);
    assert_eq!(stated.raised, [""; 0]);
    assert_eq!(bills(&office), ["铸件厂 1,000.00", "印刷厂 120.00"]);
}

#[test]
fn building_is_not_taken_for_the_tenant_of_its_rooms() {
    let file =
        "2026年10月电费表\n楼栋,房号,上月读数,本月读数,单价\n1栋,101,0,900,1\n1栋,102,0,300,1\n";
    let mut office = park();
    assert_eq!(office.upload_sheet(file, &[]).raised.len(), 1);
    office.upload_sheet(file, &["row:1栋 (2)=separate"]);
    assert_eq!(bills(&office), ["1栋 900.00", "1栋 102 300.00"]);
}

#[test]
fn merged_name_needs_no_answer_and_a_hidden_row_does() {
    let rows = "A102,,K2,0,300,1,300\n!B1,旧租户,K3,0,700,1,700\n合计,,,,,,1300";
    let file = workbook(&[sheet(rows)], Some("B3:B4"));
    let asked = park().import_sheet(&file, &[]).raised;
    assert!(
        asked.len() == 1 && asked[0].contains("旧租户 is hidden"),
        "{asked:?}"
    );

    let mut office = park();
    let guessed = office.import_sheet(&file, &[]);
    let failures = office.compare(&guessed).failures().concat();
    assert!(
        failures.contains("2,000.00 CNY, but the total in line 6 is 1,300.00"),
        "{failures}"
    );

    let answered = office.import_sheet(&file, &["row:K3=omitted"]);
    assert_eq!(bills(&office), ["铸件厂 1,300.00"]);
    assert_eq!(office.compare(&answered).failures(), [""; 0]);
    assert_eq!(office.oldest_draft().1.energy.net_use.0, 1_300_000);
}

#[test]
fn total_register_joins_its_bands_in_any_position() {
    let bands = [
        "甲,K1,峰,16,416,1,400",
        "甲,K1,平,16,416,1,400",
        "甲,K1,谷,8,208,1,200",
    ];
    for at in [0, 3] {
        let mut rows = bands.to_vec();
        rows.insert(at, "甲,K1,总,40,1040,,1000");
        let file = format!(
            "2026年10月\n租户,表号,时段,上月读数,本月读数,单价,金额\n{}\n",
            rows.join("\n")
        );
        let mut office = park();
        let uploaded = office.upload_sheet(&file, &[]);
        assert_eq!(bills(&office), ["甲 1,000.00"], "{uploaded:?}");
        assert_eq!(office.compare(&uploaded).counts(), (1, 0));
    }
}

#[test]
fn odd_cells_give_the_right_bill_or_name_their_cause() {
    for (row, expected) in [
        (
            "2,面馆,#1,0,300,1,300\n3,花店,#2,0,50,1,50",
            &["面馆 300.00", "花店 50.00"][..],
        ),
        (
            "2,\"面馆\n（东区）\",K2,0,300,1,300",
            &["面馆（东区） 300.00"],
        ),
        ("2,门卫室老王,K2,0,300,0,0", &[]),
        ("2,面馆,K2,0,300,0,240", &["面馆 240.00"]),
    ] {
        let mut office = park();
        let uploaded = office.upload_sheet(&sheet(row), &[]);
        assert_eq!(uploaded.raised, [""; 0], "{row}");
        assert_eq!(bills(&office)[1..], *expected);
        assert_eq!(office.upload_sheet(&sheet(row), &[]).signatures, 0, "{row}");
    }

    let raised = park()
        .upload_sheet(&sheet("B1,面馆,K2,#REF!,#REF!,#REF!,#REF!"), &[])
        .raised;
    assert!(raised[0].contains("#REF!"), "{raised:?}");
    let semicolons =
        |price| format!("2026年10月\n租户;上月读数;本月读数;单价\n甲;45.120;645.120;{price}\n");
    let raised = park().upload_sheet(&semicolons("1"), &[]).raised;
    assert!(raised[0].contains("could be 45.12 or 45120"), "{raised:?}");
    assert_eq!(super::billed(&semicolons("0.5"), &[]), ["甲 300.00"]);
}

#[test]
fn unread_or_replaced_meter_does_not_stop_the_other_rows() {
    let month = |month, row: &str| {
        let foundry = format!("铸件厂,K1,{0}000,{1}000,1000,1,1000", month - 10, month - 9);
        format!("2026年{month}月\n租户,表号,上月读数,本月读数,用电量,单价,金额\n{foundry}\n{row}\n")
    };
    let mut office = park();
    office.upload_sheet(&month(10, "面馆,K2,6000,6450,450,1,450"), &[]);
    november(&mut office);

    let mut unread = office.clone();
    let uploaded = unread.upload_sheet(&month(11, "面馆,K2,6450,,-6450,1,-6450"), &[]);
    assert_eq!(uploaded.raised, [""; 0]);
    assert!(table(&unread.compare(&uploaded)).contains("The sheet has no amount"));
    assert_eq!(unread.bills("2026-11")[0], "铸件厂 1,000.00");

    let file = month(11, "面馆,K2,20,490,470,1,470");
    let uploaded = office.upload_sheet(&file, &[]);
    assert_eq!(uploaded.raised, [""; 0]);
    assert_eq!(office.bills("2026-11")[0], "铸件厂 1,000.00");
    office.enter(&uploaded.replacements[0].address("")[1..].replace("step=edit", ""));
    let again = office.upload_sheet(&file, &[]);
    assert_eq!((again.raised, again.replacements.len()), (vec![], 0));
    assert_eq!(office.bills("2026-11")[1], "面馆 470.00");
}

/// Unclear rows are adjacent, so that each answer changes the default payer of the row below.
#[test]
fn random_rows_reach_their_true_payers_or_a_question() {
    for seed in seeds(0..10) {
        let mut random = Random(seed);
        let mut truth = std::collections::BTreeMap::from([("铸件厂".to_owned(), 1000.0)]);
        let mut above = "铸件厂".to_owned();
        let mut rows = Vec::new();
        let mut answers = Vec::new();
        for row in 2..8 {
            let kwh = random.between(100, 900);
            let (name, payer, answer) = match random.between(0, 5) as u8 {
                0 => (format!("商户{row}"), format!("商户{row}"), ""),
                1 => (String::new(), above.clone(), "tenant"),
                2 => (String::new(), format!("R{row} K{row}"), "separate"),
                3 => ("铸件厂".to_owned(), format!("铸件厂 R{row}"), "separate"),
                4 => ("铸件厂".to_owned(), "铸件厂".to_owned(), "tenant"),
                _ => (format!("迅{row}电梯"), format!("迅{row}电梯"), "tenant"),
            };
            rows.push(format!("R{row},{name},K{row},0,{kwh},1,{kwh}"));
            answers.extend((!answer.is_empty()).then(|| format!("row:K{row}={answer}")));
            *truth.entry(payer.clone()).or_default() += kwh;
            above = payer;
        }

        let file = sheet(&rows.join("\n"));
        let answers = Vec::from_iter(answers.iter().map(String::as_str));
        let mut office = park();
        let first = office.import_sheet(file.as_bytes(), &[]);
        let asked = first.missing_facts.iter();
        assert!(asked.count() >= answers.len().min(1), "{file}");

        let second = office.import_sheet(file.as_bytes(), &answers);
        let billed = bills(&office).into_iter().map(|bill| {
            let (name, total) = bill.rsplit_once(' ').unwrap();
            (
                name.to_owned(),
                total.replace(',', "").parse::<f64>().unwrap(),
            )
        });
        let billed = std::collections::BTreeMap::from_iter(billed);
        assert_eq!(billed, truth, "seed {seed}\n{file}{answers:?}\n{second:?}");
    }
}

#[test]
fn row_without_an_amount_is_a_question_only_if_its_meter_advanced() {
    let asked = park().upload_sheet(&sheet("B1,保安室,K2,0,300,1,\nB2,空置,K3,7,7,1,"), &[]);
    assert_eq!(
        asked.raised,
        ["the sheet has no amount for 保安室. Who is billed for this row?"]
    );
}

#[test]
fn organizations_under_the_word_for_a_unit_are_the_tenants() {
    for (cell, billed) in [("金鹏机械", "金鹏机械 100.00"), ("千瓦时", "201 100.00")] {
        let mut office = park();
        let file = format!("2026年10月\n单位,表号,上月读数,本月读数,单价\n{cell},201,100,200,1\n");
        office.upload_sheet(&file, &[]);
        assert_eq!(bills(&office), [billed]);
    }
}

#[test]
fn new_meter_that_runs_backward_holds_only_its_own_row() {
    let mut office = park();
    let rows = "B1,丽华电子,K2,9900,150,1,250\nB2,面馆,K3,0,70,1,70";
    let uploaded = office.upload_sheet(&sheet(rows), &[]);
    assert!(uploaded.raised[0].contains("rolled over"), "{uploaded:?}");
    assert_eq!(bills(&office), ["铸件厂 1,000.00", "面馆 70.00"]);
}

#[test]
fn answer_gives_a_second_tenant_a_meter_with_the_same_number() {
    let mut office = park();
    let file = sheet("B1,面馆,K1,400,470,1,70");
    office.upload_sheet(&file, &["row:K1 (2)=tenant"]);
    assert_eq!(bills(&office), ["铸件厂 1,000.00", "面馆 70.00"]);
    assert_eq!(office.upload_sheet(&file, &[]).raised, [""; 0]);
}
