//! A mill uses 720 kWh a day. September costs 0.80 CNY/kWh, and October 0.70.

use wattle_defaults::park::{MONTH_TERMS, TARIFF};
use wattle_formats::bill::LineKind;
use wattle_formats::books::{CheckCode, Observed, OverchargeAnswer};
use wattle_formats::edition::{READING_PERIODS, REGISTER_RULES};
use wattle_formats::event::Action;
use wattle_formats::record::{HandReadPool, ReadingRule, Record};
use wattle_market::point::PointId;
use wattle_market::units::WattHours;
use wattle_office::plan::DoubtKind;
use wattle_office::plan::prices::Prices;
use wattle_office::plan::{DoubtCode, demand};
use wattle_words::document::Report as _;

use super::super::office::{MILL, Office, SHOP, at, month, uniform, yuan};
use super::{START, approve, banded, form, list, new_park, read, sheet, upload};

const COLUMNS: &str = "participant,building,connection,meter,asset,register (kWh),mode,profile,parent,fixed price,loss uplift";
const THE_MILL: &str = "mill,1,40kW,load,MILL,0,periodic,flat,,,";

fn with_tenants(mut office: Office, rows: &[&str]) -> Office {
    office.submit(uniform("0.80").action(at(START)));
    office.submit(uniform("0.70").action(at("2026-10-01")));
    list(
        &mut office,
        &format!("{COLUMNS}\n{}\n", rows.join("\n")),
        START,
    );
    office
}

fn with_demand_charge(mut office: Office) -> Office {
    let mut terms = MONTH_TERMS;
    terms.prices.demand = 40_000_000;
    office.submit(Prices::Monthly(terms).action(at(START)));
    office
}

fn close_september(mut office: Office, rows: &str) -> Office {
    office.advance("2026-10-02");
    assert_eq!(read(&mut office, rows), []);
    approve(&mut office, "2026-09");
    office.advance("2026-10-09");
    office
}

/// The park on 9 October. Its opening register was read on 20 August.
fn mill() -> Office {
    close_september(
        with_tenants(new_park(20), &[THE_MILL]),
        "MILL,2026-09-20,22320",
    )
}

/// Enters October's readings, and returns the mill's bill.
fn october(office: &mut Office, rows: &str) -> String {
    office.advance("2026-11-04");
    assert_eq!(read(office, rows), []);
    assert_eq!(office.oldest_draft().1.failed_bills().count(), 0);
    office.desk().billed(MILL, "2026-10")
}

#[test]
fn a_reading_period_is_billed_at_its_months_price_with_its_true_dates() {
    let mut office = mill();
    assert_eq!(october(&mut office, "MILL,2026-10-20,43920"), "15,120.00");

    office.close("2026-10");
    let table = office.desk().bill(MILL, "2026-10").readings().to_string();
    assert!(
        table.contains("2026-09-20") && table.contains("2026-10-20"),
        "{table}"
    );
}

#[test]
fn a_late_round_is_billed_as_read() {
    assert_eq!(october(&mut mill(), "MILL,2026-10-23,46080"), "16,632.00");

    let mut office = close_september(
        with_tenants(new_park(1), &[THE_MILL]),
        "MILL,2026-10-01,21600",
    );
    assert_eq!(october(&mut office, "MILL,2026-11-03,45360"), "16,632.00");
}

#[test]
fn a_replacement_changes_no_amount() {
    let mut office = mill();
    assert_eq!(
        form(
            &mut office,
            "form=replacement&meter=1&at=2026-10-08T00:00&ratio=1&last=35280&start=0"
        ),
        []
    );
    assert_eq!(october(&mut office, "MILL,2026-10-20,8640"), "15,120.00");
}

#[test]
fn a_new_devices_first_reading_is_compared_with_the_old_devices() {
    let mut office = with_tenants(new_park(20), &[&THE_MILL.replace("40kW", "500kW")]);
    office.advance("2026-10-21");
    read(&mut office, "MILL,2026-09-20,14000");
    form(
        &mut office,
        "form=replacement&meter=1&at=2026-10-08T00:00&ratio=1&last=27000&start=0",
    );

    let typo = read(&mut office, "MILL,2026-10-20,86400");
    assert_eq!(typo[0].code, DoubtCode::UseJump);
}

#[test]
fn an_early_leaver_pays_the_whole_period_and_its_true_mean_demand() {
    let office = with_tenants(with_demand_charge(new_park(20)), &[THE_MILL]);
    let mut office = close_september(office, "MILL,2026-09-20,22320");
    form(&mut office, "form=move-out&point=1&from=2026-10-03");
    // 6,552 for energy, and 30 kW × 40 × 2/31.
    assert_eq!(october(&mut office, "MILL,2026-10-03,31680"), "6,629.42");
}

#[test]
fn a_handover_after_the_round_ends_the_leavers_bill() {
    let mut office = with_tenants(new_park(20), &[THE_MILL]);
    office.advance("2026-09-26");
    read(&mut office, "MILL,2026-09-20,22320");
    form(&mut office, "form=move-out&point=1&from=2026-09-25");
    list(
        &mut office,
        "participant,building,connection,meter,asset\nshop,1,40kW,load,MILL\n",
        "2026-09-25",
    );
    let mut office = close_september(office, "MILL,2026-09-25,25920");

    assert_eq!(october(&mut office, "MILL,2026-10-20,43920"), "0.00");
    let desk = office.desk();
    assert_eq!(desk.billed(MILL, "2026-09"), "20,736.00");
    assert_eq!(
        ["2026-09", "2026-10"].map(|it| desk.billed(SHOP, it)),
        ["0.00", "12,600.00"]
    );
}

#[test]
fn a_sub_meter_is_deducted_as_read() {
    let office = with_tenants(
        new_park(20),
        &[
            THE_MILL,
            "shop,2,20kW,load,SHOP,0,periodic,day-shift,MILL,,",
        ],
    );
    let mut office = close_september(office, "MILL,2026-09-20,22320\nSHOP,2026-09-20,3000");
    assert_eq!(
        october(&mut office, "MILL,2026-10-20,43920\nSHOP,2026-10-22,6000"),
        "13,020.00"
    );

    let desk = office.desk();
    let demand = desk.review(demand::plan(
        PointId(1),
        month("2026-10"),
        35_000,
        "register",
        desk.park(),
    ));
    let named = (
        "Mean load of sub-meter 2 (shop), kW".to_owned(),
        "3.906".to_owned(),
    );
    assert!(demand.preview().contains(&named), "{:?}", demand.preview());
}

#[test]
fn a_band_that_the_tariff_has_dropped_keeps_its_last_price() {
    let mut office = new_park(20);
    office.submit(banded([1.2, 1.0, 0.7, 0.3]).action(at(START)));
    let autumn = "[[days]]\nprices={\"0:00\"=\"0.3\",\"8:00\"=\"0.9\",\"18:00\"=\"0.7\"}";
    office.submit(
        Prices::CalendarTariff(TARIFF, wattle_defaults::days::parse(autumn).unwrap())
            .action(at("2026-10-01")),
    );
    let file = format!(
        "{COLUMNS},windows,sharp (kWh),peak (kWh),flat (kWh),valley (kWh)\n{THE_MILL},tariff,0,0,0,0\n"
    );
    list(&mut office, &file, START);

    let mut office = close_september(office, "MILL,2026-09-20,3000,500,2500,0,0");
    // 1,000 kWh at 1.20, and 2,000 kWh at 0.90.
    assert_eq!(
        october(&mut office, "MILL,2026-10-20,6000,1500,4500,0,0"),
        "3,000.00"
    );
}

#[test]
fn a_closing_reading_that_is_corrected_after_the_close_is_credited_once() {
    let misread = close_september(
        with_tenants(new_park(20), &[THE_MILL]),
        "MILL,2026-09-20,22620",
    );
    for (replaced, register) in [
        (None, 43_920),
        (Some(("2026-09-25", 25_920)), 18_000),
        (Some(("2026-10-08", 35_280)), 8_640),
    ] {
        let mut office = misread.clone();
        if let Some((day, last)) = replaced {
            form(
                &mut office,
                &format!("form=replacement&meter=1&at={day}T00:00&ratio=1&last={last}&start=0"),
            );
        }
        office.replace_readings(&sheet("MILL,2026-09-20,22320"));

        assert_eq!(
            october(&mut office, &format!("MILL,2026-10-20,{register}")),
            "15,120.00"
        );
        let notes = Vec::from_iter(office.desk().notes().map(|it| it.total()));
        assert_eq!(notes, [yuan("-240")]);
    }
}

#[test]
fn a_reading_that_was_moved_opens_the_first_period_after_the_upgrade() {
    let mut office = Office::empty(at(START), REGISTER_RULES);
    office.submit(Record::of_reading_day(20));
    let mut office = close_september(with_tenants(office, &[THE_MILL]), "MILL,2026-10-01,22320");
    office.advance("2026-10-21");

    let upgrade = office.desk().action(Action::SetEdition(READING_PERIODS));
    assert!(upgrade.effect().is_drafted);
    office.sign(&upgrade);
    let rules = Vec::from_iter(office.state().billing.reading_rules());
    assert_eq!(
        rules,
        [ReadingRule::new(
            at("2026-10-01"),
            20,
            HandReadPool::Unbounded
        )]
    );

    assert_eq!(october(&mut office, "MILL,2026-10-20,43920"), "15,120.00");
    assert_eq!(office.desk().billed(MILL, "2026-09"), "17,856.00");
}

#[test]
fn daily_energy_from_after_the_reading_day_is_billed_although_its_month_has_closed() {
    let mut office = mill();
    office.advance("2026-11-02");
    let days = jiff::civil::date(2026, 9, 20)
        .series(jiff::Span::new().days(1))
        .take(40);
    let rows = String::from_iter(days.map(|day| format!("MILL,{day},720\n")));
    assert_eq!(
        upload(&mut office, &format!("表号,日期,日用电量(kWh)\n{rows}")),
        []
    );
    assert_eq!(office.desk().billed(MILL, "2026-10"), "15,120.00");
}

#[test]
fn demand_keeps_its_digits_and_is_doubted_below_the_mean_power() {
    let mut office = with_demand_charge(new_park(1));
    list(
        &mut office,
        &format!("{COLUMNS},ratio\n{THE_MILL},100\n"),
        START,
    );
    office.advance("2026-10-02");

    let mut mistyped = office.clone();
    let doubts = read(&mut mistyped, "MILL,2026-10-01,216,,,,,0.0357");
    assert_eq!(doubts[0].code, DoubtCode::DemandBelowMean);
    assert!(
        mistyped
            .approval_stops()
            .contains(&"draft.demand_below_mean".to_owned())
    );

    assert_eq!(read(&mut office, "MILL,2026-10-01,216,,,,,0.3579"), []);
    assert_eq!(
        office.state().billing.demand(month("2026-09"), PointId(1)),
        Some(35_790)
    );
}

#[test]
fn a_notice_after_a_late_round_has_the_share_and_total_of_the_final_bill() {
    let rows = [
        "mill,1,500kW,load,MILL,0,periodic,flat,,0.80,shared",
        "shop,2,100kW,load,SHOP,0,periodic,flat,,0.85,",
        "park-operator,3,30kW,load,LAMPS,0,periodic,flat,,,",
        "park-operator,,1MW,main-import,MAIN,0,periodic,flat,,,",
    ];
    let mut office = with_tenants(new_park(20), &rows);
    form(
        &mut office,
        "form=sharing&month=2026-09&common3=on&losses=on",
    );
    office.advance("2026-09-22");
    let notices = |office: &Office| office.desk().notices().unwrap();

    read(
        &mut office,
        "MILL,2026-09-20,90000\nLAMPS,2026-09-20,2000\nMAIN,2026-09-20,105000",
    );
    assert_eq!(
        Vec::from_iter(notices(&office).withheld.into_keys()),
        [MILL, SHOP]
    );

    read(&mut office, "SHOP,2026-09-21,10000");
    let early = notices(&office);
    assert!(early.withheld.is_empty(), "{:?}", early.withheld);
    let totals = Vec::from_iter(early.draft.months[0].bills.iter().map(|it| it.bill.total));
    assert_eq!(totals[1..], [yuan("75600"), yuan("8500")]);
    assert_eq!(office.desk().billed(MILL, "2026-09"), "75,600.00");

    office.advance("2026-10-02");
    assert_eq!(office.share(), [""; 0]);
    let desk = office.desk();
    assert_eq!(
        [MILL, SHOP].map(|it| desk.billed(it, "2026-09")),
        ["75,600.00", "8,500.00"]
    );
    desk.assert_unchanged_by(&desk.download(), "");
}

#[test]
fn the_pool_takes_hand_read_energy_only_on_request_and_within_the_main_export() {
    let mut office = new_park(1);
    office.submit(uniform("0.80").action(at(START)));
    let file = "participant,building,connection,generation,meter,asset,register (kWh),mode,profile\n\
        mill,1,2MW,,load,MILL,0,periodic,flat\n\
        shop,2,1MW,1MW,generation,ROOF,0,periodic,daylight\n\
        park-operator,,3MW,,main-import,MAIN,0,periodic,flat\n\
        park-operator,,3MW,,main-export,OUT,0,periodic,daylight\n";
    list(&mut office, file, START);
    office.advance("2026-10-02");
    read(&mut office, "MILL,2026-10-01,400000\nROOF,2026-10-01,58600");
    let pooled_kwh = |office: &mut Office, pool| {
        office.submit(ReadingRule::new(at(START), 1, pool).action());
        let (draft, _) = office.oldest_draft();
        let lines = draft.bills[&MILL]
            .lines
            .iter()
            .filter(|it| it.kind == LineKind::PoolBought);
        lines.map(|it| it.energy.0).sum::<i64>() / 1_000
    };

    assert_eq!(pooled_kwh(&mut office, HandReadPool::Bounded), 0);
    read(&mut office, "OUT,2026-10-01,8400");
    assert_eq!(pooled_kwh(&mut office, HandReadPool::Excluded), 0);
    assert!((50_198..=50_200).contains(&pooled_kwh(&mut office, HandReadPool::Bounded)));

    // Energy below the feed-in price would cause a valley deduction.
    office.submit(uniform("0.20").action(at(START)).backdate("valley"));
    assert_eq!(office.desk().billed(SHOP, "2026-09"), "-24,348.30");
}

#[test]
fn the_registry_shows_present_and_future_hand_read_tenants_outside_the_pool() {
    let mut office = new_park(1);
    office.submit(uniform("0.80").action(at(START)));
    let file = "participant,building,connection,meter,asset,register (kWh),mode,profile,from\n\
        mill,1,2MW,load,MILL,0,periodic,flat,\n\
        shop,2,1MW,load,SHOP,0,,,\n\
        cafe,3,1MW,load,CAFE,0,periodic,flat,2026-09-05\n\
        kiosk,4,1MW,load,KIOSK,0,,,2026-09-05\n\
        park-operator,,3MW,main-import,MAIN,0,periodic,flat,\n\
        park-operator,,3MW,main-export,OUT,0,periodic,daylight,\n";
    list(&mut office, file, START);

    let enrolled = office
        .at_counter(|park, _| Vec::from_iter(park.registry.points.iter().map(|it| it.enrolled)));
    assert_eq!(enrolled, [false, true, false, true]);
}

/// A mill, a shop, lamps and a main meter. The lamps and the losses are shared.
fn sharing_park() -> Office {
    let rows = [
        "mill,1,500kW,load,MILL,0,periodic,flat,,,",
        "shop,2,100kW,load,SHOP,0,periodic,flat,,,",
        "park-operator,3,30kW,load,LAMPS,0,periodic,flat,,,",
        "park-operator,,1MW,main-import,MAIN,0,periodic,flat,,,",
    ];
    let mut office = with_tenants(new_park(20), &rows);
    form(
        &mut office,
        "form=sharing&month=2026-09&common3=on&losses=on",
    );
    office
}

#[test]
fn a_closing_statement_after_the_round_has_the_share_of_the_final_bill() {
    let mut office = sharing_park();
    office.advance("2026-09-22");
    read(
        &mut office,
        "MILL,2026-09-20,70000\nSHOP,2026-09-20,30000\nLAMPS,2026-09-20,2000\nMAIN,2026-09-20,105000",
    );
    form(&mut office, "form=move-out&point=2&from=2026-09-20");

    let (statement, bills) = office.desk().closing_statement("shop");
    assert_eq!(
        super::super::two_papers::printed::recalculate(&bills[0].document()),
        Ok(())
    );
    let text = statement.body().into_string();
    // The energy's cost appears only as the base of the share, and never as what is owed.
    assert!(text.contains("Your share: 30,000.000 kWh"), "{text}");
    assert_eq!(text.matches("24,000.00 CNY<").count(), 1, "{text}");
    assert!(text.contains("25,200.00 CNY<"), "{text}");
    assert_eq!(bills[0].total, i128::from(yuan("25200").0));

    office.advance("2026-10-02");
    office.share();
    assert_eq!(office.desk().billed(SHOP, "2026-09"), "25,200.00");
}

#[test]
fn a_closing_statement_itemizes_every_open_month_in_a_terminal() {
    let mut office = with_tenants(new_park(20), &[THE_MILL]);
    office.advance("2026-09-22");
    read(&mut office, "MILL,2026-09-20,1000");
    office.advance("2026-10-06");
    read(&mut office, "MILL,2026-10-05,1500");
    form(&mut office, "form=move-out&point=1&from=2026-10-05");

    let mut text = Vec::new();
    let (statement, _) = office.desk().closing_statement("mill");
    statement.write_text(&mut text).unwrap();
    let text = String::from_utf8(text).unwrap();
    let amounts = |label| {
        let lines = text.lines().filter_map(|it| it.strip_prefix(label));
        Vec::from_iter(lines.map(|it| yuan(&it.replace(',', "").replace(" CNY", "")).0))
    };

    let totals = amounts("Bill total: ");
    assert_eq!(totals.len(), 2, "{text}");
    assert_eq!(amounts("Amount to pay: "), [totals[0] + totals[1]]);
}

#[test]
fn a_notice_after_a_missed_reading_catches_up_like_the_final_bill() {
    let mut office = sharing_park();
    let months = [
        (
            "2026-09",
            "2026-10-02",
            "MILL,2026-09-20,70000\nSHOP,2026-09-20,30000\nLAMPS,2026-09-20,2000\nMAIN,2026-09-20,105000",
            "imported=105000&amount=84000",
        ),
        (
            "2026-10",
            "2026-11-02",
            "MILL,2026-10-20,140000\nLAMPS,2026-10-20,4000\nMAIN,2026-10-20,212000",
            "imported=107000&amount=74900",
        ),
    ];
    for (name, now, readings, bill) in months {
        office.advance(now);
        read(&mut office, readings);
        office.enter_utility_bill(name, bill);
        office.share();
        office.close(name);
    }

    office.advance("2026-11-22");
    read(
        &mut office,
        "MILL,2026-11-20,210000\nSHOP,2026-11-20,90000\nLAMPS,2026-11-20,6000\nMAIN,2026-11-20,317000",
    );
    let notices = office.desk().notices().unwrap();
    assert!(notices.draft.months[0].share.unwrap().is_provisional);

    office.advance("2026-12-02");
    office.enter_utility_bill("2026-11", "imported=105000&amount=73500");
    office.share();
    let noticed = notices.draft.months[0]
        .bills
        .iter()
        .find(|it| it.bill.participant == MILL);
    let billed = office.oldest_draft().0.bills[&MILL].total;
    assert_eq!(noticed.unwrap().bill.total, billed);
    // November's own lamps and losses are 5% of 49,000.00.
    assert!(billed > yuan("52000"), "{billed:?}");
}

#[test]
fn a_main_meter_that_is_read_apart_from_the_round_shares_no_losses() {
    let mut office = sharing_park();
    office.advance("2026-10-02");
    read(
        &mut office,
        "MILL,2026-09-20,70000\nSHOP,2026-09-20,30000\nLAMPS,2026-09-20,2000\nMAIN,2026-09-26,125000",
    );

    let remarks = office.share();
    assert!(
        remarks[0].contains("Read it with each round") && remarks[0].contains("--loss-uplift"),
        "{remarks:?}"
    );
    // Only the lamps' 2% are shared.
    assert_eq!(office.desk().billed(SHOP, "2026-09"), "24,480.00");
}

#[test]
fn a_holiday_after_the_round_fails_no_check_and_leaves_the_co2_of_the_calendar_month() {
    let rows = [
        "mill,1,500kW,load,MILL,0,periodic,flat,,,",
        "park-operator,,1MW,main-import,MAIN,0,periodic,flat,,,",
    ];
    let mut office = with_tenants(new_park(20), &rows);
    // The park imports 3,000 kWh a day, and nothing from 23 to 30 September.
    let months = [
        (
            "2026-09",
            "2026-10-02",
            "MILL,2026-09-20,91500\nMAIN,2026-09-20,93000",
            "imported=66000&amount=52800",
        ),
        (
            "2026-10",
            "2026-11-02",
            "MILL,2026-10-20,156400\nMAIN,2026-10-20,159000",
            "imported=93000&amount=65100",
        ),
        (
            "2026-11",
            "2026-12-02",
            "MILL,2026-11-20,247900\nMAIN,2026-11-20,252000",
            "imported=90000&amount=63000",
        ),
    ];

    for (name, now, readings, bill) in months {
        office.advance(now);
        read(&mut office, readings);
        office.enter_utility_bill(name, bill);
        let (_, draft) = office.oldest_draft();
        assert_eq!(draft.failure(CheckCode::UtilityEnergy), None, "{name}");
        office.close(name);
    }

    let closed = office.closed_months();
    assert_eq!(
        closed[0].grid_import,
        Observed::Measured(WattHours(66_000_000))
    );
    let answers = Vec::from_iter(
        closed
            .iter()
            .map(|it| it.overcharge.as_ref().unwrap().answer),
    );
    assert!(!answers.contains(&OverchargeAnswer::Excess), "{answers:?}");
    assert_eq!(answers[1..], [OverchargeAnswer::NoneFound; 2]);
}

#[test]
fn a_feed_in_price_above_the_utilitys_names_the_landlords_loss() {
    // Only the 8,000 kWh that left the park earned 0.25 instead of 0.4155.
    let approval = super::approval_with_exports("2000");
    let mut doubts = approval.doubts().iter();
    let doubt = doubts.find(|it| it.code == DoubtCode::FeedInPrice).unwrap();

    assert!(
        doubt.text.contains("the landlord loses 1,324.00 CNY")
            && doubt.text.contains("--feed-in 0.25"),
        "{doubt:?}"
    );
    // Nobody has replaced the feed-in price that setup assumed.
    assert_eq!(doubt.kind, DoubtKind::Mistake);
}
