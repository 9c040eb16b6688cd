//! Typed values that are entered again, and correct ones that must raise no question.

use wattle_defaults::days;
use wattle_defaults::park::{MONTH_TERMS, TARIFF};
use wattle_formats::edition::{EDITIONS, REGISTER_RULES};
use wattle_formats::event::Action;
use wattle_formats::metering::{IntervalEnergy, MeterValues};
use wattle_formats::record::Record;
use wattle_formats::registration::MeterId;
use wattle_market::point::PointId;
use wattle_market::units::WattHours;
use wattle_office::plan::prices::{Prices, name_bands};
use wattle_office::plan::{DoubtCode, demand};
use wattle_office::review::Reviewed;
use wattle_office::values::band_name;
use wattle_words::document::Report as _;

use super::office::{MILL, Office, SHOP, at, month, uploaded};

const THREE_BANDS: &str = r#"[[days]]
prices = { "00:00" = "0.38", "08:00" = "0.68", "16:00" = "1.08", "22:00" = "0.68" }"#;
const LIST: &str =
    "participant,building,connection,meter,asset,register (kWh),mode,profile,parent,\
    windows,peak (kWh),flat (kWh),valley (kWh)
mill,1,500kW,load,MILL,0,periodic,flat,,tariff,0,0,0
";

/// A mill with a hand-read time-of-use meter and a demand price of 40, on December 2.
fn park(edition: u32, more_rows: &str) -> Office {
    let from = at("2026-11-01");
    let mut monthly = MONTH_TERMS;
    let mut office = Office::empty(from, edition);
    monthly.prices.demand = 40_000_000;
    office.submit(Prices::Monthly(monthly).action(from));
    office.submit(Prices::CalendarTariff(TARIFF, days::parse(THREE_BANDS).unwrap()).action(from));
    office.import_list(&format!("{LIST}{more_rows}"), "from=2026-11-01");
    office.advance("2026-12-02");
    office
}

fn read(office: &mut Office, file: &str) -> Reviewed {
    let desk = office.desk();
    let reviewed = desk.review(uploaded(file, desk.park(), &mut desk.records()));
    office.sign(&reviewed);
    reviewed
}

/// The mill's peak, flat, valley and deep-valley registers.
fn bands(day: &str, [peak, flat, valley, deep]: [u32; 4]) -> String {
    let total = peak + flat + valley + deep;
    format!(
        "资产编号,抄表时间,总示数(kWh),峰(kWh),平(kWh),谷(kWh),深谷(kWh)\n\
         MILL,{day} 00:00,{total},{peak},{flat},{valley},{deep}\n"
    )
}

fn enter_demand(office: &mut Office, kw: u32) {
    office.submit(Action::SetDemand {
        point: PointId(1),
        month: month("2026-11"),
        watts: kw * 1_000,
        reason: "register".to_owned(),
    });
}

/// The old meter showed 1,000 kWh at the peak and flat prices, and the new one starts at `start`.
fn replace(office: &mut Office, valley: u32, start: u32) -> Reviewed {
    let reviewed = office.desk().task(&format!(
        "form=replacement&meter=1&at=2026-11-15T10:00&ratio=1&last={}&last1=1000&last2=1000\
         &last3={valley}&start={start}&start1=0&start2=0&start3={start}",
        2_000 + valley
    ));
    office.sign(&reviewed);
    reviewed
}

#[test]
fn meter_replacement_raises_no_extra_warning_and_can_be_corrected_by_reentry() {
    for is_closed in [false, true] {
        let mut office = park(EDITIONS.newest(), "");
        // The old meter's last reading is also its first, and that counts from zero.
        let reviewed = replace(&mut office, 3_400, 500);
        let codes = Vec::from_iter(reviewed.doubts().iter().map(|it| it.code));
        assert_eq!(codes, [DoubtCode::OpeningAtZero]);
        let sheet = bands("2026-12-01", [1_000, 1_000, 3_000, 0]);
        assert_eq!(read(&mut office, &sheet).doubts(), []);
        enter_demand(&mut office, 50);
        // 2,000 × (1.08 + 0.68), the valley's kWh at 0.38, and 2,000 for demand.
        assert_eq!(office.desk().billed(MILL, "2026-11"), "7,762.00");
        if is_closed {
            office.close("2026-11");
        }
        assert_eq!(replace(&mut office, 2_500, 100).doubts(), []);
        assert_eq!(office.desk().billed(MILL, "2026-11"), "7,572.00");
    }
}

#[test]
fn peak_demand_of_a_closed_month_can_be_corrected() {
    let mut office = park(EDITIONS.newest(), "");
    read(&mut office, &bands("2026-12-01", [0, 10_000, 0, 0]));
    enter_demand(&mut office, 61);
    office.close("2026-11");
    let form = office
        .desk()
        .task("form=demand&point=1&month=2026-11&demand=91&reason=typo");
    let desk = office.desk();
    let correction = demand::correction(PointId(1), month("2026-11"), 91_000, &desk.records());
    let reviewed = office.correct(&correction.unwrap());
    assert_eq!(form.effect(), reviewed.effect());
    let desk = office.desk();
    assert_eq!(desk.billed(MILL, "2026-11"), "10,440.00");
    assert_eq!(desk.unsettled(), []);
}

#[test]
fn move_in_date_of_a_fixed_price_tenant_can_be_corrected_to_an_earlier_day() {
    let list = |day: &str| {
        format!(
            "participant,building,connection,meter,asset,from,fixed price\n\
             new,2,100kW,load,SHOP,{day},0.85\n"
        )
    };
    let sheet = |day: &str, register: u32| {
        format!("表号,抄表时间,本期示数(kWh)\nSHOP,{day} 00:00,{register}\n")
    };
    for is_closed in [false, true] {
        let mut office = Office::before_readings();
        office.enter("form=move-out&point=2&from=2026-11-11");
        for (day, register) in [
            ("2026-11-11", 4_100),
            ("2026-11-18", 4_100),
            ("2026-11-20", 6_100),
        ] {
            office.replace_readings(&sheet(day, register));
        }
        office.import_list(&list("2026-11-20"), "reason=new");
        // The new tenant uses ten times as much as the old one.
        assert_eq!(read(&mut office, &sheet("2026-12-01", 17_100)).doubts(), []);
        if is_closed {
            office.close("2026-11");
        }
        office.import_list(
            &list("2026-11-18"),
            "reason=typo&replace=all&since=2026-11-01",
        );
        let desk = office.desk();
        assert_eq!(desk.billed(desk.id("new"), "2026-11"), "11,050.00");
        assert_eq!(desk.billed(SHOP, "2026-11"), "800.00");
    }
}

#[test]
fn consumption_jump_check_counts_from_the_reading_day() {
    let mut office = Office::before_october(EDITIONS.newest());
    office.submit(Record::of_reading_day(20));
    office.advance("2026-11-04");
    office.sign(&office.desk().sheet("2026-10-20", [209, 2_900, 1_900]));
    // Two weeks of ordinary use would be too much for the two days since the month's end.
    let form = "form=replacement&meter=3&at=2026-11-03T00:00&ratio=1&last=3300&start=0";
    assert_eq!(office.desk().task(form).doubts(), []);
}

/// Plans a tariff with a fourth price at midday, with the lines that name its bands.
fn with_midday_price(office: &Office, names: &str) -> Reviewed {
    let file = THREE_BANDS.replace(
        r#""16:00""#,
        r#""11:00" = "0.18", "14:00" = "0.68", "16:00""#,
    );
    let file = format!("{file}\n{names}");
    let from = at("2026-11-01");
    let desk = office.desk();
    let prices = days::parse(&file).unwrap();
    let named = days::bands(&file, band_name).unwrap();
    let mut plan = name_bands(TARIFF, &prices, &named, from, desk.park());
    plan.actions.push(
        Prices::CalendarTariff(TARIFF, prices)
            .action(from)
            .backdate("new"),
    );
    desk.review(plan)
}

#[test]
fn new_tariff_period_takes_its_band_from_the_file_or_the_earlier_prices() {
    let named =
        r#"bands = { "00:00" = "flat", "08:00" = "峰", "11:00" = "valley", "14:00" = "peak" }"#;
    // The named peak has two prices, so only the other registers advance.
    for (names, registers, total) in [
        ("", [10_000; 4], "25,200.00"),
        (named, [0, 10_000, 10_000, 0], "7,600.00"),
    ] {
        let mut office = park(EDITIONS.newest(), "");
        let reviewed = with_midday_price(&office, names);
        assert_eq!(reviewed.doubts(), []);
        office.sign(&reviewed);
        assert_eq!(
            read(&mut office, &bands("2026-12-01", registers)).doubts(),
            []
        );
        enter_demand(&mut office, 50);
        assert_eq!(office.desk().billed(MILL, "2026-11"), total);
    }
}

#[test]
fn tariff_whose_bands_cannot_be_inferred_raises_a_warning() {
    let mut office = park(EDITIONS.newest(), "");
    office.submit(
        super::office::uniform("0.80")
            .action(at("2026-11-01"))
            .backdate("typo"),
    );
    let codes = Vec::from_iter(
        with_midday_price(&office, "")
            .doubts()
            .iter()
            .map(|it| it.code),
    );
    assert_eq!(codes, [DoubtCode::BandWithoutHours]);
}

#[test]
fn rules_upgrade_previews_changed_bills_and_bill_shows_the_sub_meter_deduction() {
    let cafe = "cafe,2,100kW,load,CAFE,0,periodic,flat,MILL,,,,\n";
    let mut office = park(REGISTER_RULES - 1, cafe);
    read(&mut office, &bands("2026-12-01", [10_000; 4]));
    read(
        &mut office,
        "表号,抄表时间,本期示数(kWh)\nCAFE,2026-12-01 00:00,7200\n",
    );
    let upgrade = office.desk().action(Action::SetEdition(REGISTER_RULES));
    assert_eq!(upgrade.doubts()[0].code, DoubtCode::UpgradeChangesBills);
    assert_eq!(upgrade.effect().bills[0].participant, MILL);
    office.sign(&upgrade);
    let moved = office.oldest_draft().1.bills[0].moved_band.unwrap();
    assert_eq!((moved.from, moved.to, moved.energy.0), (4, 3, 10_000_000));
    office.close("2026-11");
    let mut text = Vec::new();
    office
        .desk()
        .bill(MILL, "2026-11")
        .document()
        .write_html(&mut text)
        .unwrap();
    let text = String::from_utf8(text).unwrap();
    assert!(
        text.contains("deducts 10.000 kW, the average load of sub-meter CAFE"),
        "{text}"
    );
}

#[test]
fn a_utility_bill_is_entered_with_its_purchases_and_its_export_payment() {
    let query = "imported=33000&exported=14000&purchases=26400&exports=5600";
    let reviewed = Office::new().desk().utility_bill("2026-11", query);
    let amount = reviewed.actions().iter().find_map(|action| match action {
        Action::RecordUtilityBill { bill, .. } => Some(bill.amount),
        _ => None,
    });
    assert_eq!(amount, Some(super::office::yuan("20800")));
    let average = |it: &String| it.contains("averages 0.8000");
    assert!(
        reviewed.notes().iter().any(average),
        "{:?}",
        reviewed.notes()
    );
}

#[test]
fn sub_meter_energy_is_deducted_from_the_same_time_of_use_band_of_its_parent() {
    let from = at("2026-11-01");
    let mut office = Office::empty(from, EDITIONS.newest());
    office.submit(Prices::CalendarTariff(TARIFF, days::parse(THREE_BANDS).unwrap()).action(from));
    let cafe = "cafe,2,100kW,load,CAFE,0,periodic,day-shift,MILL,tariff,0,0,0\n";
    office.import_list(
        &format!(
            "{}{cafe}",
            LIST.replace("periodic,flat", "interval,")
                .replace("tariff,0,0,0", ",,,")
        ),
        "from=2026-11-01",
    );
    office.advance("2026-12-02");
    // The mill's meter counts 10 kWh in every second interval, and the cafe's profile is smooth.
    let value = |offset: u64| IntervalEnergy {
        interval: from.plus(offset),
        energy: WattHours(10_000 * (offset % 2) as i64),
    };
    for day in Vec::from_iter((0..30 * 96).map(value)).chunks(96) {
        let meter = MeterId(1);
        let values = MeterValues::Energy(day.to_vec());
        office.submit(Action::EnterReadings { meter, values });
    }
    read(
        &mut office,
        &bands("2026-12-01", [1_800, 600, 100, 0]).replace("MILL", "CAFE"),
    );
    // (3,600 − 1,800) × 1.08 + (6,000 − 600) × 0.68 + (4,800 − 100) × 0.38
    assert_eq!(office.desk().billed(MILL, "2026-11"), "7,402.00");
}
