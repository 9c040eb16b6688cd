//! Sheets whose headings differ. In each, the foundry uses 10,000 kWh and the shop 450.

use super::super::bills::two_band_prices;
use super::super::office::at;
use super::billed;

const BILLS: [&str; 2] = ["铸件厂 8,000.00", "面馆 360.00"];

/// Fills a row's pattern for both meters, between some lines.
fn sheet(above: &str, row: &str, below: &str) -> String {
    let meters = [
        ["铸件厂", "K1", "750", "1000", "40", "10000"],
        ["面馆", "K2", "50", "500", "1", "450"],
    ];
    let rows = meters.map(|cells| {
        let names = ["NAME", "METER", "OLD", "NEW", "RATIO", "KWH"]
            .into_iter()
            .zip(cells);
        names.fold(row.to_owned(), |text, (name, cell)| {
            text.replace(name, cell)
        })
    });
    format!("{above}\n{}\n{below}", rows.join("\n"))
}

#[test]
fn usual_layouts_need_no_answer() {
    for (above, row, below) in [
        (
            "Tenant,Meter,Previous reading,Current reading,Multiplier",
            "NAME,METER,OLD,NEW,RATIO",
            "",
        ),
        (
            "户名,抄表时间,倍率,上期示数,本期示数",
            "NAME,2026/10/31,RATIO,OLD,NEW",
            "",
        ),
        (
            "户名,倍率,上期示数,本期示数",
            "NAME,RATIO,OLD,NEW",
            "抄表人：王,,抄表日期：2026年10月31日",
        ),
        // Only the arithmetic shows what these columns are.
        (
            "单位,倍率,甲,乙,丙",
            "NAME,RATIO,OLD,NEW,KWH",
            "合计,,,,10450",
        ),
        ("2026年10月\n租户,本月用电量(度)", "NAME,KWH", ""),
        ("租户,倍率,本月读数,用电量", "NAME,RATIO,NEW,KWH", ""),
        (
            ",,水,,电,\n租户,倍率,上月读数,本月读数,上月读数,本月读数",
            "NAME,RATIO,7,19,OLD,NEW",
            "",
        ),
        (
            "租户,倍率,上月读数,本月读数",
            "NAME,RATIO,OLD,NEW",
            "水费\n铸件厂,1,400,460",
        ),
        (
            "租户,倍率,上月读数,本月读数",
            "NAME,RATIO,OLD,NEW",
            "1号楼小计,,800,1500",
        ),
    ] {
        assert_eq!(billed(&sheet(above, row, below), &[]), BILLS, "{above}");
    }
}

#[test]
fn menus_alone_read_unknown_headings() {
    let file = sheet("谁,甲,乙,丙,丁", "NAME,NEW,RATIO,OLD,99.5", "");
    let raised = super::park().upload_sheet(&file, &[]).raised;
    assert_eq!(raised, ["column \"甲\" has no known role"]);

    let roles = [
        "column:#2=register",
        "column:#3=multiplier",
        "column:#4=previous",
        "column:#5=ignore",
    ];
    assert_eq!(billed(&file, &roles), BILLS);
}

#[test]
fn a_meters_bands_can_have_a_row_each() {
    let file = "\
2026年10月电费表
租户,表号,倍率,时段,上月读数,本月读数,用电量,电价,金额
铸件厂,K1,40,峰,100,200,4000,1.10,4400
,,,谷,500,650,6000,0.30,1800
冷库,K3,1,峰,0,700,700,1.10,770
冷库,K3,1,谷,0,300,300,0.30,90
面馆,K2,1,平,50,500,450,0.90,405
";
    let mut office = super::park();
    let [table, _] = two_band_prices([1.10, 0.30], 0.0);
    office.submit(table.action(at("2026-10-01")).backdate("the table"));

    let uploaded = office.upload_sheet(file, &[]);
    assert_eq!(uploaded.raised, [""; 0]);
    let bills = ["铸件厂 6,200.00", "冷库 860.00", "面馆 405.00"];
    assert_eq!(office.bills("2026-10"), bills);
    assert_eq!(office.compare(&uploaded).counts(), (3, 0));
}

#[test]
fn a_reading_without_a_name_is_a_question() {
    let file = sheet(
        "租户,倍率,上月读数,本月读数",
        "NAME,RATIO,OLD,NEW",
        ",1,20,90",
    );
    let raised = super::park().upload_sheet(&file, &[]).raised;
    assert!(raised[0].contains("no name or meter number"), "{raised:?}");
    assert_eq!(billed(&file, &["row:line-4=omitted"]), BILLS);
}
