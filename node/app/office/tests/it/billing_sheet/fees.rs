//! The amounts that a sheet calculates itself, and those that are not for electricity.

use super::super::office::Office;
use super::park;

/// The foundry and the shop share a basic fee of 1,000 and a discount of 70 CNY by their kWh.
fn shared_by_kwh(month: u32, basic: [f64; 2]) -> String {
    let before = f64::from(month - 10);
    let row = |name: &str, kwh: f64, basic: f64, discount: f64| {
        let total = kwh + basic + discount;
        format!(
            "{name},{},{},1,{kwh},{basic},{discount},{total}",
            kwh * before,
            kwh * (before + 1.0)
        )
    };
    format!(
        "2026年{month}月电费表\n租户,上月读数,本月读数,单价,电度电费,基本电费,力调电费,应付电费\n{}\n{}\n",
        row("铸件厂", 5_000.0, basic[0], -50.0),
        row("面馆", 2_000.0, basic[1], -20.0)
    )
}

fn notes(office: &mut Office, file: &str, answers: &[&str]) -> String {
    let uploaded = office.upload_sheet(file, answers);
    assert_eq!(uploaded.raised, [""; 0]);
    office.compare(&uploaded).notes().join(" ")
}

#[test]
fn columns_that_explain_the_difference_are_offered_as_the_fee_and_bill_each_month() {
    let file = shared_by_kwh(10, [714.29, 285.71]);
    let mut office = park();
    assert_eq!(
        office.upload_sheet(&file, &[]).raised,
        ["column \"力调电费\" has no known role"]
    );
    let uploaded = office.upload_sheet(&file, &["column:力调电费=ignore"]);
    assert_eq!(
        office.bills("2026-10"),
        ["铸件厂 5,000.00", "面馆 2,000.00"]
    );

    let compared = office.compare(&uploaded);
    let offer = compared.fee_offer().unwrap();
    assert!(offer.text.contains("基本电费, 力调电费") && offer.text.contains("tenant's fee"));
    let options = Vec::from_iter(offer.options.iter().map(String::as_str));
    let uploaded = office.upload_sheet(&file, &options);
    assert_eq!(
        office.bills("2026-10"),
        ["铸件厂 5,664.29", "面馆 2,265.71"]
    );
    assert!(office.compare(&uploaded).fee_offer().is_none());

    // December returns to October's fees, which is no sign of an outdated file.
    for (month, basic, expected) in [
        (11, [600.0, 240.0], ["铸件厂 5,550.00", "面馆 2,220.00"]),
        (12, [714.29, 285.71], ["铸件厂 5,664.29", "面馆 2,265.71"]),
    ] {
        office.close(&format!("2026-{}", month - 1));
        office.advance(if month == 11 {
            "2026-12-02"
        } else {
            "2027-01-02"
        });
        office.use_browser();
        assert_eq!(
            office
                .upload_sheet(&shared_by_kwh(month, basic), &options)
                .raised,
            [""; 0]
        );
        assert_eq!(office.bills(&format!("2026-{month}")), expected);
    }
}

#[test]
fn negative_fee_names_the_box_for_the_power_factor() {
    let file = shared_by_kwh(10, [714.29, 285.71]);
    let raised = park().upload_sheet(&file, &["column:力调电费=fee"]).raised;
    assert!(raised[0].contains("power factor"), "{raised:?}");
}

#[test]
fn fixed_amount_per_kwh_is_a_surcharge_on_the_tariff_and_a_fee_beside_own_prices() {
    let ignore = ["column:电力管理费=ignore"];
    let file = "2026年10月电费表\n租户,上月读数,本月读数,电力管理费,电费\n\
        铸件厂,0,5003,800.48,4802.88\n面馆,0,2000,320,1920\n";
    let advice = notes(&mut park(), file, &ignore);
    assert!(
        advice.contains("which is 0.16") && advice.contains("Plus a surcharge"),
        "{advice}"
    );

    let file = "2026年10月电费表\n租户,上月读数,本月读数,单价,电费,电力管理费,应收合计\n\
        铸件厂,0,5003,1,5003,800.48,5803.48\n面馆,0,2000,1,2000,320,2320\n";
    let mut office = park();
    assert!(office.upload_sheet(file, &[]).raised[0].contains("电力管理费"));
    let uploaded = office.upload_sheet(file, &ignore);
    let compared = office.compare(&uploaded);
    let options = &compared.fee_offer().unwrap().options;
    office.upload_sheet(file, &Vec::from_iter(options.iter().map(String::as_str)));
    assert_eq!(
        office.bills("2026-10"),
        ["铸件厂 5,803.48", "面馆 2,320.00"]
    );

    let unexplained = file.replace("5803.48", "6500").replace("2320", "2900");
    let notes = notes(&mut park(), &unexplained, &ignore);
    assert!(
        notes.contains("lines 3–4") && notes.contains("not imported: 电力管理费"),
        "{notes}"
    );
}

#[test]
fn rent_is_subtracted_only_from_a_total_that_includes_it() {
    for (header, row, is_included) in [
        ("租金,金额", "3000,3900", true),
        ("租金,金额", "3000,900", false),
        ("金额,租金", "3900,3000", true),
        ("租金,应收电费", "3000,900", false),
    ] {
        let file =
            format!("2026年10月\n租户,上月读数,本月读数,单价,{header}\n甲,0,1000,0.9,{row}\n");
        let mut office = park();
        let uploaded = office.upload_sheet(&file, &[]);
        let compared = office.compare(&uploaded);
        assert_eq!(compared.counts(), (1, 0), "{file}");
        assert_eq!(
            compared.notes().concat().contains("租金"),
            is_included,
            "{file}"
        );
    }
}

#[test]
fn group_heading_does_not_hide_the_ratio_or_choose_the_total() {
    let file = "2026年10月\n租户,电费,,,,,水费,,,卫生费\n租户,上月读数,本月读数,倍率,单价,金额,上月读数,本月读数,金额,\n\
        甲,100,349,40,1.1,10956,7,19,66,100\n";
    let mut office = park();
    assert_eq!(
        office.upload_sheet(file, &[]).raised,
        ["column \"卫生费\" has no known role"]
    );
    assert_eq!(
        notes(&mut office, file, &["column:卫生费=other-charge"]),
        ""
    );
    assert_eq!(office.bills("2026-10"), ["甲 10,956.00"]);
}

#[test]
fn blank_price_returns_to_the_parks_tariff() {
    let month = |month, row| format!("2026年{month}月\n租户,上月读数,本月读数,单价\n{row}\n");
    let mut office = park();
    office.upload_sheet(&month(10, "甲,0,1000,0.95\n乙,0,10,0.9"), &[]);
    office.close("2026-10");
    office.advance("2026-12-02");
    office.upload_sheet(&month(11, "甲,1000,2000,\n乙,10,20,0.9"), &[]);
    assert_eq!(office.bills("2026-11"), ["甲 800.00", "乙 9.00"]);
}

#[test]
fn each_month_has_its_sheets_price_or_for_a_blank_price_the_parks_tariff() {
    // Each month has 1,000 kWh, and a fee that differs from the last.
    for prices in [
        ["0.95", "", ""],
        ["", "0.95", ""],
        ["0.95", "0.90", ""],
        ["0.95", "", "0.95"],
        ["0.95", "0.90", "0.95"],
    ] {
        let mut office = park();
        for (month, price) in (10..).zip(prices) {
            let sheet = with_column(month, ",单价,电损费", &format!(",{price},{month}"));
            office.upload_sheet(&sheet, &["column:电损费=fee"]);

            let name = format!("2026-{month}");
            let total = price.parse().unwrap_or(0.80) * 1_000.0 + f64::from(month);
            assert_eq!(
                office.bills(&name),
                [format!("mill {total:.2}")],
                "{prices:?}"
            );
            office.close(&name);
            office.advance(["2026-12-02", "2027-01-02", "2027-02-02"][month as usize - 10]);
        }
    }
}

#[test]
fn blank_price_of_a_second_upload_corrects_the_first() {
    for prices in [["", "0.95", ""], ["0.90", "0.95", ""]] {
        let mut office = park();
        for price in prices {
            let sheet = with_column(10, ",单价,电损费", &format!(",{price},10"));
            office.upload_sheet(&sheet, &["column:电损费=fee"]);
        }
        assert_eq!(office.bills("2026-10"), ["mill 810.00"], "{prices:?}");
    }
}

#[test]
fn blank_price_keeps_the_price_of_a_tenant_list() {
    let mut office = park();
    let list = "participant,building,connection,meter,asset,mode,profile,register (kWh),energy price\n\
        mill,1,100kW,load,K1,periodic,flat,0,0.95\n";
    office.import_list(list, "from=2026-10-01");

    for _ in 0..2 {
        office.upload_sheet(
            &with_column(10, ",单价,电损费", ",,10"),
            &["column:电损费=fee"],
        );
        assert_eq!(office.bills("2026-10"), ["mill 960.00"]);
    }
}

#[test]
fn tenant_list_takes_bands_without_hours_and_a_common_area_under_the_roof() {
    let mut office = park();
    let [table, _] = super::super::bills::two_band_prices([1.10, 0.30], 0.0);
    office.submit(table.action(super::at("2026-10-01")).backdate("the table"));
    let list = "participant,building,generation,connection,meter,asset,mode,profile,register (kWh),\
        peak (kWh),valley (kWh)\n\
        mill,1,,100kW,load,K1,periodic,flat,200,100,100\n\
        park-operator,1,50kW,50kW,generation,K2,periodic,daylight,5,,\n\
        park-operator,1,,20kW,load,K3,periodic,flat,5,,\n";
    office.import_list(list, "from=2026-10-01");

    let file = "2026年10月\n表号,本月读数,本月峰,本月谷\nK1,1200,700,500\nK2,105,,\nK3,55,,\n";
    assert_eq!(office.upload_sheet(file, &[]).raised, [""; 0]);
    assert_eq!(office.bills("2026-10"), ["mill 780.00"]);
    assert_eq!(office.desk().park().registry.points.len(), 3);
}

/// A month's sheet for the mill's 1,000 kWh, with the heading and the cell of any further column.
fn with_column(month: u32, heading: &str, cell: &str) -> String {
    let [previous, current] = [month - 10, month - 9].map(|count| count * 1_000);
    format!(
        "2026年{month}月电费表\n租户,表号,上月读数,本月读数{heading}\nmill,K1,{previous},{current}{cell}\n"
    )
}

fn in_december(mut office: Office) -> Office {
    office.close("2026-10");
    office.advance("2026-12-02");
    office
}

#[test]
fn fee_that_a_sheet_set_ends_with_the_next_sheet() {
    let october = with_column(10, ",电损费", ",24");
    let mut office = park();
    office.upload_sheet(&october, &["column:电损费=fee"]);
    assert_eq!(office.bills("2026-10"), ["mill 824.00"]);

    let mut again = office.clone();
    again.upload_sheet(&october, &["column:电损费=ignore"]);
    assert_eq!(again.bills("2026-10"), ["mill 800.00"]);

    let office = in_december(office);
    for (heading, cell, answers, bill) in [
        ("", "", &[][..], "mill 800.00"),
        (",电损费", ",", &["column:电损费=fee"], "mill 800.00"),
        (",电损费", ",30", &["column:电损费=ignore"], "mill 800.00"),
        (",电损费", ",30", &["column:电损费=fee"], "mill 830.00"),
    ] {
        let mut office = office.clone();
        let uploaded = office.upload_sheet(&with_column(11, heading, cell), answers);
        assert_eq!(uploaded.raised, [""; 0]);
        assert_eq!(office.bills("2026-11"), [bill], "{heading}{cell}");
    }
}

#[test]
fn fee_of_a_tenant_list_outlasts_the_sheets() {
    let list = "participant,building,connection,meter,asset,mode,profile,register (kWh),fee\n\
        mill,1,100kW,load,K1,periodic,flat,0,50\n";
    let mut office = park();
    office.import_list(list, "from=2026-10-01");
    office.upload_sheet(&with_column(10, ",容量(kVA)", ",120"), &[]);
    assert_eq!(office.bills("2026-10"), ["mill 850.00"]);

    let mut office = in_december(office);
    office.upload_sheet(&with_column(11, "", ""), &[]);
    assert_eq!(office.bills("2026-11"), ["mill 850.00"]);
}

#[test]
fn first_fee_starts_with_its_sheet_although_the_month_before_is_open() {
    let mut office = park();
    office.upload_sheet(&with_column(10, "", ""), &[]);
    office.advance("2026-12-02");
    let november = with_column(11, ",电损费", ",30");
    assert_eq!(
        office
            .upload_sheet(&november, &["column:电损费=fee"])
            .raised,
        [""; 0]
    );

    assert_eq!(office.bills("2026-10"), ["mill 800.00"]);
    assert_eq!(office.bills("2026-11"), ["mill 830.00"]);
}
