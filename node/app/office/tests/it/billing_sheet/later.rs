//! The sheets of later months, and a sheet that is uploaded again.

use super::super::office::Office;
use super::park;

const HEADER: &str = "租户,表号,上月读数,本月读数,单价";

fn sheet(month: u8, rows: &[&str]) -> String {
    format!("2026年{month}月电费表\n{HEADER}\n{}\n", rows.join("\n"))
}

/// October's sheet is recorded, and November has ended.
fn december() -> Office {
    let mut office = park();
    let october = sheet(10, &["铸件厂,K1,100,1100,0.9", "包装厂,K2,0,500,0.9"]);
    assert_eq!(office.upload_sheet(&october, &[]).raised, [""; 0]);
    office.advance("2026-11-27");
    office.close("2026-10");
    office.advance("2026-12-02");
    office.use_browser();
    office
}

const OCTOBER: [&str; 2] = ["铸件厂 900.00", "包装厂 450.00"];

#[test]
fn each_month_has_its_own_prices_and_leaves_the_one_before_alone() {
    for (prices, expected) in [
        (["0.9", "0.9"], ["铸件厂 1,080.00", "包装厂 540.00"]),
        (["1.0", "1.0"], ["铸件厂 1,200.00", "包装厂 600.00"]),
        (["0.9", "1.0"], ["铸件厂 1,080.00", "包装厂 600.00"]),
    ] {
        let mut office = december();
        let rows = [
            format!("铸件厂,K1,1100,2300,{}", prices[0]),
            format!("包装厂,K2,500,1100,{}", prices[1]),
        ];
        let uploaded = office.upload_sheet(&sheet(11, &[&rows[0], &rows[1]]), &[]);
        assert_eq!((&uploaded.raised[..], uploaded.requests), (&[][..], 0));
        assert_eq!(office.bills("2026-11"), expected);
        assert_eq!(office.bills("2026-10"), OCTOBER);
    }
}

#[test]
fn previous_reading_never_changes_an_opening_register() {
    let mut office = park();
    office.upload_sheet(&sheet(10, &["铸件厂,K1,100,1100,0.9"]), &[]);
    office.advance("2026-11-27");
    office.close("2026-10");
    office.advance("2026-12-02");

    let raised = office
        .upload_sheet(&sheet(11, &["铸件厂,K1,1300,2300,0.9"]), &[])
        .raised;
    assert!(
        raised[0].contains("is 1,300.000 kWh, but the month starts from the recorded 1,100"),
        "{raised:?}"
    );
    assert_eq!(office.bills("2026-10"), ["铸件厂 900.00"]);
    assert_eq!(office.bills("2026-11"), ["铸件厂 1,080.00"]);
}

#[test]
fn new_row_starts_with_the_month_or_on_its_date_and_a_missing_one_is_estimated() {
    let mut office = december();
    let rows = [
        "铸件厂,K1,1100,2100,0.9",
        "面馆,K3,40,140,0.9",
        "花店,K4,0,50,1.1",
    ];
    let uploaded = office.upload_sheet(&sheet(11, &rows), &["row:K4=2026-11-16"]);
    assert_eq!(
        (uploaded.raised, uploaded.missing, uploaded.requests),
        (vec![], 1, 0)
    );

    let bills = office.bills("2026-11");
    assert_eq!(
        [&bills[0], &bills[2], &bills[3]],
        ["铸件厂 900.00", "面馆 90.00", "花店 55.00"]
    );
    assert_ne!(bills[1], "包装厂 0.00", "nobody is assumed to have left");
    let desk = office.desk();
    let start = desk.park().registry.points.last().unwrap().point.from;
    assert_eq!(desk.park().time(start), "2026-11-16 00:00");
}

#[test]
fn known_meter_under_another_name_is_a_question() {
    let file = sheet(11, &["铸件厂,K1,1100,2100,0.9", "面馆,K2,500,1100,0.9"]);
    let raised = december().upload_sheet(&file, &[]).raised;
    assert_eq!(
        raised,
        ["this meter is registered for 包装厂. Is this a new tenant?"]
    );

    let mut office = december();
    office.upload_sheet(&file, &["row:K2=#2"]);
    assert_eq!(office.bills("2026-11"), ["铸件厂 900.00", "包装厂 540.00"]);

    let mut office = december();
    office.upload_sheet(&file, &["row:K2=successor"]);
    assert_eq!(
        office.bills("2026-11"),
        ["铸件厂 900.00", "包装厂 0.00", "面馆 540.00"]
    );
}

#[test]
fn two_rows_of_one_meter_divide_the_month_at_the_handover() {
    let mut office = december();
    let rows = [
        "铸件厂,K1,1100,2100,0.9",
        "包装厂,K2,500,700,0.9",
        "面馆,K2,700,1100,1.0",
    ];
    office.upload_sheet(&sheet(11, &rows), &["row:面馆=successor,2026-11-11"]);
    assert_eq!(
        office.bills("2026-11"),
        ["铸件厂 900.00", "包装厂 180.00", "面馆 400.00"]
    );
}

#[test]
fn successor_starts_on_the_date_of_the_leavers_row() {
    let mut office = december();
    let october = office.bills("2026-10");
    let file = "租户,表号,上月读数,本月读数,单价,抄表日期\n铸件厂,K1,1100,2100,0.9,2026-11-30\n\
        包装厂,K2,500,700,0.9,2026-11-11\n面馆,K2,700,1100,1.0,2026-11-30\n";
    office.upload_sheet(file, &["row:面馆=successor"]);
    assert_eq!(office.bills("2026-10")[..2], october);
    assert_eq!(
        office.bills("2026-11"),
        ["铸件厂 900.00", "包装厂 180.00", "面馆 400.00"]
    );
}

#[test]
fn corrected_sheet_replaces_a_ratio_an_opening_register_and_a_price() {
    let mut office = park();
    let file =
        |row: &str| format!("2026年10月电费表\n租户,表号,倍率,上月读数,本月读数,单价\n{row}\n");
    office.upload_sheet(&file("铸件厂,K1,1,10,350,0.8"), &[]);

    let raised = office
        .upload_sheet(&file("铸件厂,K1,40,100,350,0.95"), &[])
        .raised;
    assert!(
        raised
            .iter()
            .any(|it| it == "Recorded values that the file replaces: 3"),
        "{raised:?}"
    );
    assert_eq!(office.bills("2026-10"), ["铸件厂 9,500.00"]);
}
