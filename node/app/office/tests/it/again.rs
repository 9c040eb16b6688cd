//! A tenant list, a sheet or a move-out that is entered again. Energy costs 0.80 CNY/kWh.

use wattle_office::plan::DoubtCode;

use super::office::{MILL, Office, SHOP, TENANTS};

const SHOP_ROW: &str =
    "participant,building,connection,meter,asset,register,from,until,fee,fixed price\n";

fn sheet(asset: &str, day: &str, register: u32) -> String {
    format!("表号,抄表时间,本期示数(kWh)\n{asset},{day} 00:00,{register}\n")
}

/// What a tenant is billed for October, which is closed, and for November.
fn billed(office: &Office, name: &str) -> [String; 2] {
    let desk = office.desk();
    assert_eq!(desk.unsettled(), []);
    assert_eq!(desk.assert_unchanged_by(&desk.download(), ""), [""; 0]);
    ["2026-10", "2026-11"].map(|month| desk.billed(desk.id(name), month))
}

fn refusal(office: &Office, file: &str, query: &str) -> String {
    office
        .desk()
        .list(file, query)
        .form
        .review
        .unwrap()
        .unwrap_err()
}

#[test]
fn fee_of_two_rooms_in_one_building_is_stated_once() {
    let list = |second: &str| {
        let header = "participant,building,connection,meter,asset,fee";
        format!("{header}\nbakery,1,20kW,load,N1,600\nbakery,1,20kW,load,N2,{second}\n")
    };
    let mut office = Office::new();
    assert!(refusal(&office, &list("600"), "").contains("also has a fee"));

    office.import_list(&list(""), "");
    let desk = office.desk();
    assert_eq!(desk.assert_unchanged_by(&desk.download(), ""), [""; 0]);
}

#[test]
fn new_transformer_ratio_applies_from_the_oldest_open_month_by_default() {
    let mut office = Office::new();
    let list = TENANTS.replace("1000kWh,10", "1000kWh,20");
    let reviewed = office.import_list(&list, "");
    assert!(
        reviewed
            .doubts()
            .iter()
            .any(|it| it.code == DoubtCode::ValuesDiffer)
    );
    assert!(
        reviewed.notes().iter().any(|it| it.contains("2026-10-01")),
        "{:?}",
        reviewed.notes()
    );
    assert_eq!(billed(&office, "mill"), ["24,800.00", "48,000.00"]);
    office.import_list(&list, "since=2026-10-01&replace=all");
    assert_eq!(billed(&office, "mill"), ["49,600.00", "48,000.00"]);
}

#[test]
fn reimporting_an_outdated_tenant_list_does_not_undo_corrections() {
    let mut office = Office::new();
    let list = |ratio, fee, debt, account| {
        format!(
            "participant,building,meter,asset,ratio,fee,opening debt,bank account\nmill,1,load,\
             MILL,{ratio},{fee},{debt},{account}\n"
        )
    };
    office.import_list(&list(10, 100, 3_000, 1_001), "reason=audit");
    let old = office.desk().download();
    office.import_list(&list(20, 200, 5_000, 1_002), "reason=audit");
    let remarks = office.desk().assert_unchanged_by(&old, "reason=audit");
    for column in ["ratio", "fee", "opening balance", "bank account"] {
        assert!(
            remarks
                .iter()
                .any(|it| it.contains(column) && it.contains("outdated")),
            "{column}: {remarks:?}"
        );
    }
    assert_eq!(billed(&office, "mill")[1], "48,200.00");
    office.import_list(&old, "replace=all&reason=audit");
    assert_eq!(billed(&office, "mill")[1], "24,100.00");
}

#[test]
fn tenant_import_with_replace_none_changes_nothing_and_lists_each_difference() {
    let list = TENANTS.replace("1000kWh,10", "1100kWh,20");
    let remarks = Office::new()
        .desk()
        .assert_unchanged_by(&list, "replace=none");
    assert_eq!(
        remarks.iter().filter(|it| it.contains("is kept")).count(),
        2,
        "{remarks:?}"
    );
}

#[test]
fn a_late_opening_balance_needs_a_reason_and_is_a_line_of_the_next_bill() {
    let mut office = Office::new();
    let list = "participant,opening debt\nshop,30000\n";
    assert!(refusal(&office, list, "").contains("needs a reason"));
    office.import_list(list, "reason=audit");
    office.enter_utility_bill("2026-11", "imported=33000&amount=25000");
    office.close("2026-11");
    let bill = serde_json::to_string(&office.desk().bill(SHOP, "2026-11")).unwrap();
    assert!(bill.contains("\"brought_forward\":2480000000000"), "{bill}");
    assert!(bill.contains("\"amount_due\":34880000000000"), "{bill}");
}

#[test]
fn postponing_or_cancelling_a_move_out_extends_the_lease_terms() {
    let mut office = Office::before_readings();
    office.enter("form=lease&point=2&month=2026-11&fixed-price=1&fee=300");
    office.replace_readings(&sheet("SHOP", "2026-11-11", 4_100));
    office.replace_readings(&sheet("SHOP", "2026-11-21", 5_100));
    office.replace_readings(&sheet("SHOP", "2026-12-01", 6_100));
    office.enter("form=move-out&point=2&from=2026-11-11&successor=1");
    assert_eq!(billed(&office, "shop")[1], "1,100.00");
    let mill = |office: &Office| {
        office
            .desk()
            .billed(MILL, "2026-11")
            .replace(',', "")
            .parse::<f64>()
            .unwrap()
    };
    let with_twenty_days = mill(&office);
    office.enter("form=move-out&point=2&from=2026-11-21");
    assert_eq!(billed(&office, "shop")[1], "2,200.00");
    assert_eq!((with_twenty_days - mill(&office)).round(), 800.0);
    office.enter("form=move-out&point=2&from=2027-01-15");
    assert_eq!(billed(&office, "shop")[1], "3,300.00");
    office.enter("form=move-out&point=2&cancel=on");
    assert_eq!((with_twenty_days - mill(&office)).round(), 1_600.0);
    assert!(!office.desk().download().contains("2027"));
    assert_eq!(office.desk().park().registry.points[1].until, None);
}

#[test]
fn next_tenant_pays_a_prorated_fee_and_energy_from_their_own_opening_reading() {
    let mut office = Office::before_readings();
    office.replace_readings(&sheet("SHOP", "2026-11-11", 4_100));
    let rows =
        "shop,2,,load,SHOP,,,2026-11-11,,\ncafe,2,100kW,load,SHOP,4580kWh,2026-11-21,,300,1\n";
    office.import_list(&format!("{SHOP_ROW}{rows}"), "");
    office.replace_readings(&sheet("SHOP", "2026-12-01", 5_580));
    assert_eq!(billed(&office, "shop")[1], "800.00");
    assert_eq!(billed(&office, "cafe")[1], "1,100.00");
    office
        .desk()
        .assert_unchanged_by(&format!("{SHOP_ROW}{rows}"), "");
}

#[test]
fn next_tenant_registered_before_the_move_out_gets_no_second_metering_point() {
    let mut office = Office::before_readings();
    office.import_list(
        &format!("{SHOP_ROW}cafe,2,100kW,,,,2026-11-05,,300,1\n"),
        "",
    );
    office.replace_readings(&sheet("SHOP", "2026-11-21", 5_100));
    office.enter("form=move-out&point=2&from=2026-11-21&successor=3");
    office.replace_readings(&sheet("SHOP", "2026-12-01", 6_100));
    assert_eq!(billed(&office, "cafe")[1], "1,100.00");
}

#[test]
fn a_corrected_move_in_date_moves_the_fee_and_the_opening_register() {
    let mut office = Office::before_readings();
    let list = |day| {
        format!(
            "participant,building,connection,meter,asset,register,mode,profile,from,fee\ncafe,A栋,\
             50kW,load,CAFE,100kWh,periodic,flat,{day},300\n"
        )
    };
    office.import_list(&list("2026-11-11"), "");
    office.replace_readings(&sheet("CAFE", "2026-12-01", 1_100));
    assert_eq!(billed(&office, "cafe")[1], "1,000.00");
    for (day, amount) in [("2026-11-21", "900.00"), ("2026-11-06", "1,050.00")] {
        office.import_list(&list(day), "");
        assert_eq!(billed(&office, "cafe")[1], amount);
        office.desk().assert_unchanged_by(&list(day), "");
    }
    assert!(office.desk().download().contains("cafe,A,2026-11-06"));
}

#[test]
fn change_of_tenant_in_a_closed_month_requires_a_reading_on_the_handover_date() {
    let mut office = Office::new();
    let rows = "cafe,2,100kW,load,SHOP,,2026-10-21,,,1\n";
    let list = format!("{SHOP_ROW}{rows}");
    assert!(refusal(&office, &list, "").contains("no reading at 2026-10-21"));
    office.replace_readings(&sheet("SHOP", "2026-10-21", 2_000));
    office.import_list(&list, "");
    assert_eq!(billed(&office, "shop"), ["1,600.00", "0.00"]);
    assert_eq!(billed(&office, "cafe"), ["1,100.00", "3,000.00"]);
}

#[test]
fn tenant_registered_two_months_late_is_billed_once_for_each_month() {
    let mut office = Office::new();
    office.enter_utility_bill("2026-11", "imported=33000&amount=25000");
    office.close("2026-11");
    let list = "participant,building,connection,meter,asset,register,mode,profile,from\nmast,3-201,\
             20kW,load,MAST,500kWh,periodic,flat,2026-10-01\n";
    office.import_list(list, "");
    office.replace_readings(&sheet("MAST", "2026-11-01", 1_500));
    office.replace_readings(&sheet("MAST", "2026-12-01", 3_500));
    assert_eq!(billed(&office, "mast"), ["800.00", "1,600.00"]);
    office.advance("2027-01-02");
    office.replace_readings(&sheet("MAST", "2027-01-01", 4_000));
    let desk = office.desk();
    assert_eq!(desk.billed(desk.id("mast"), "2026-12"), "400.00");
    desk.assert_unchanged_by(list, "");
}

#[test]
fn changed_short_name_is_rejected_but_a_new_legal_name_leaves_bills_unchanged() {
    let mut office = Office::new();
    assert!(
        refusal(&office, &TENANTS.replace("shop,", "shoppe,"), "")
            .contains("short name cannot change")
    );
    assert!(
        refusal(
            &office,
            &TENANTS.replace("load,SHOP", "generation,SHOP"),
            ""
        )
        .contains("kind cannot change")
    );
    office.import_list("participant,legal name\nshop,shoppe\n", "");
    assert_eq!(billed(&office, "shop"), ["2,480.00", "2,400.00"]);
}

#[test]
fn imports_accept_readings_by_tenant_name_and_balances_marked_debit_or_credit() {
    let mut office = Office::before_readings();
    office.replace_readings(
        "租户,抄表日期,本期示数(kWh)\nmill,2026-12-01 00:00,7100\nshop,2026-12-01 00:00,6100\n",
    );
    assert_eq!(billed(&office, "mill")[1], "24,000.00");
    let list = "租户,借贷方向,期初余额(元),固定电价(元/度),楼号,联系电话,备注\n\
        mill,借,30000,1.10,1,13800138000,2026年续租\nshop,\
             贷,500,,2,021-58881234,500\n";
    let reviewed = office.import_list(list, "reason=audit");
    let totals = "debts of 30,000.00 CNY, credits of 500.00 CNY";
    assert!(
        reviewed.preview().iter().any(|it| it.1 == totals),
        "{:?}",
        reviewed.preview()
    );
    assert_eq!(billed(&office, "mill")[1], "33,000.00");
}

#[test]
fn reimporting_an_outdated_tenant_list_does_not_restore_a_cancelled_move_out() {
    let mut office = Office::new();
    let list = |until: &str| format!("{SHOP_ROW}shop,2,100kW,load,SHOP,,,{until},,\n");
    office.import_list(&list("2026-11-10"), "");
    office.import_list(&list("none"), "");
    let warnings = office.desk().assert_unchanged_by(&list("2026-11-10"), "");
    assert!(
        warnings.iter().any(|it| it.contains("outdated")),
        "{warnings:?}"
    );
    assert_eq!(billed(&office, "shop"), ["2,480.00", "2,400.00"]);
}

#[test]
fn new_tenant_with_a_known_name_or_asset_number_is_told_who_has_it() {
    let mut office = Office::new();
    let form = |name: &str, asset: &str| {
        format!(
            "form=tenant&name={name}&from=2026-11-20&building=7&connection=20&meter=flat&\
             asset={asset}&register=5&ratio=1"
        )
    };
    let desk = office.desk();
    let refusal = desk
        .form(&form("bakery", "MILL"))
        .form
        .review
        .unwrap()
        .unwrap_err();
    assert!(refusal.contains("belongs to mill"), "{refusal}");
    let notes = desk.task(&form("mill", "NEW")).notes().join(" ");
    assert!(notes.contains("mill is a tenant already"), "{notes}");

    // The florist's meter starts only later.
    office.enter(&form("florist", "B200"));
    let review = office.desk().form(&form("grocer", "b200")).form.review;
    assert!(review.unwrap().unwrap_err().contains("belongs to florist"));
}

#[test]
fn billed_reading_is_chosen_among_the_recorded_ones() {
    let office = Office::new();
    let inputs = office.desk().form("form=reading&meter=1").form.inputs;
    let time = inputs.iter().find(|input| input.name == "at").unwrap();
    let wattle_office::entry::InputKind::Choice(choices) = &time.kind else {
        panic!("{time:?}");
    };
    assert_eq!(choices[0].0, "2026-11-01T00:00");
}
