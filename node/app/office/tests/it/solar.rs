//! A park with an investor's hand-read roof: its rating, its own feed-in price and its exports.

use wattle_client::api::OpenOrder;
use wattle_formats::bill::LineKind;
use wattle_formats::books::{CheckCode, CheckOutcome, ImpossibleOutput, Observed, Reconciliation};
use wattle_formats::certificate::ExternalLink;
use wattle_formats::edition::{EDITIONS, SOLAR_SHARING};
use wattle_formats::event::Action;
use wattle_formats::event::OrderItem;
use wattle_formats::record::{FeedInPrice, HandReadPool, ReadingRule, RestatedFactor};
use wattle_formats::registration::ParticipantId;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::ParkTerms;
use wattle_market::units::WattHours;
use wattle_office::plan::order::{self, Execution, FailedOrder, Limit, OrderRequest, Trader};
use wattle_office::plan::plant_terms;
use wattle_office::review::Reviewed;
use wattle_reports::checks::order::CheckTime;
use wattle_reports::invoice::Bill;
use wattle_words::document::Report as _;

use super::office::{Office, at, month, price, uniform};

const ROOF: ParticipantId = ParticipantId(3);
const PLANT: PointId = PointId(3);

/// October is read. The roof generated 9,000 kWh, of which 3,000 left the park, and the lines lost
/// 1,000 kWh. The main meter counts only the import.
fn park(edition: u32, rating: &str, feed_in: &str) -> Office {
    let mut office = Office::before_october(edition);
    office.submit(ReadingRule::new(at("2026-10-01"), 1, HandReadPool::Excluded).action());
    let list = format!(
        "participant,building,connection,generation,meter,asset,register,mode,profile,feed-in price\n\
         roof,3,200kW,{rating},generation,PV,0kWh,periodic,daylight,{feed_in}\n"
    );
    office.import_list(&list, "from=2026-10-01");
    office.advance("2026-11-02");

    let rows = [
        ("MAIN", 280),
        ("MILL", 4_000),
        ("SHOP", 3_000),
        ("PV", 9_000),
    ];
    let rows = rows.map(|(asset, kwh)| format!("{asset},2026-11-01 00:00,{kwh}\n"));
    office.replace_readings(&format!("表号,抄表时间,本期示数(kWh)\n{}", rows.concat()));
    office
}

/// The same park with shared losses, whose roof is the landlord's and has not been read.
fn park_with_an_unread_roof() -> Office {
    let mut office = Office::before_october(EDITIONS.newest());
    let list = "participant,building,connection,generation,meter,asset,register,mode,profile\n\
        park-operator,3,200kW,100kW,generation,R-01,0kWh,periodic,daylight\n";
    office.import_list(list, "from=2026-10-01");
    office.advance("2026-11-02");
    office.enter("form=sharing&month=2026-10&losses=on");

    let rows = ["MAIN,280", "MILL,4000", "SHOP,3000"].map(|it| format!("{it},2026-11-01 00:00\n"));
    office.replace_readings(&format!("表号,本期示数(kWh),抄表时间\n{}", rows.concat()));
    enter_exports(&mut office);
    office
}

fn read_the_roof(office: &mut Office) {
    office.replace_readings("表号,本期示数(kWh),抄表时间\nR-01,9000,2026-11-01 00:00\n");
}

fn enter_exports(office: &mut Office) {
    office.enter_utility_bill(
        "2026-10",
        "imported=28000&exported=3000&purchases=22400&exports=1246.50",
    );
}

fn yield_check(month: &Reconciliation) -> (CheckOutcome, Option<ImpossibleOutput>) {
    let check = month
        .checks
        .iter()
        .find(|it| it.code == CheckCode::PlantYield)
        .unwrap();
    (check.outcome, check.impossible_output)
}

fn feed_in_payment(office: &mut Office) -> i64 {
    let (draft, _) = office.oldest_draft();
    let bill = &draft.bills[&ROOF];
    let line = bill
        .lines
        .iter()
        .find(|it| it.kind == LineKind::FeedIn)
        .unwrap();
    -line.amount.0 / 1_000_000_000
}

fn printed(bill: &Bill) -> String {
    let mut text = Vec::new();
    bill.document().write_text(&mut text).unwrap();
    String::from_utf8(text).unwrap()
}

/// A roof that was registered with 10 kW, and the review of another rating.
pub(crate) fn rate(watts: u32) -> (Office, Reviewed) {
    let office = park(EDITIONS.newest(), "10kW", "");
    let plan = office.at_counter(|park, _| {
        plant_terms::rating(&park.registry.points[2].point, watts, "nameplate", park).unwrap()
    });
    let reviewed = office.desk().review(plan);
    (office, reviewed)
}

/// The review of the roof's offer for an interval. Its hand-read meter shows no intervals.
pub(crate) fn offer(time: &str) -> Reviewed {
    offer_beside(time, &[])
}

/// An offer for noon, after one for this time has ended in an error.
pub(crate) fn offer_after_failure(time: &str) -> Reviewed {
    let failed = OpenOrder {
        order: "1-0".to_owned(),
        point: PLANT,
        interval: at(time),
        side: Side::Sell,
        quantity: WattHours(5_000),
        limit: price("0.6"),
        reserved: None,
    };
    offer_beside(
        "2026-11-03 12:00",
        &[FailedOrder {
            typed: failed,
            is_open: true,
        }],
    )
}

fn offer_beside(time: &str, unconfirmed: &[FailedOrder]) -> Reviewed {
    let office = park(EDITIONS.newest(), "100kW", "");
    let now = CheckTime {
        first: at("2026-10-01"),
        time: at("2026-11-02").start(),
        next_open: at("2026-11-02").next(),
        utc_offset_minutes: 480,
    };
    let request = OrderRequest {
        point: PLANT,
        side: Side::Sell,
        first: at(time),
        has_time: true,
        quantities: vec![WattHours(5_000)],
        limit: Limit::Fixed(price("0.5")),
        execution: Execution::default(),
    };
    let trader = Trader {
        now: &now,
        participant: Some(ROOF),
        funds: None,
        account: &|| None,
        output: Some((&[], &[])),
        unconfirmed,
    };

    let desk = office.desk();
    let pool = wattle_client::api::Outlook::default();
    desk.review(
        order::submit(&request, &pool, trader, desk.park())
            .unwrap()
            .1,
    )
}

#[test]
fn order_without_a_time_repeats_one_for_an_earlier_gate() {
    let earlier = OrderItem {
        point: PLANT,
        interval: at("2026-11-03 10:45"),
        side: Side::Sell,
        quantity: WattHours(20_000),
        limit: price("0.5"),
    };
    let action = order::placement(&[earlier], Execution::default());
    let repeats = |has_time, kwh: i64| {
        let request = OrderRequest {
            point: PLANT,
            side: Side::Sell,
            first: at("2026-11-03 11:00"),
            has_time,
            quantities: vec![WattHours(kwh * 1_000)],
            limit: Limit::Fixed(price("0.5")),
            execution: Execution::default(),
        };
        request.repeats(&action, &[earlier])
    };

    assert!(repeats(false, 20));
    assert!(!repeats(true, 20) && !repeats(false, 21));
}

pub(crate) fn link_for_sale(units: u32) -> Reviewed {
    let mut office = park(EDITIONS.newest(), "100kW", "");
    enter_exports(&mut office);
    let link = ExternalLink {
        point: PLANT,
        month: month("2026-10"),
        units,
        tradable: true,
        number: "GEC-1".to_owned(),
    };

    let (_, reconciled) = office.oldest_draft();
    office
        .desk()
        .review(plant_terms::link(link, Some(&reconciled)))
}

#[test]
fn an_export_that_nothing_measured_is_unknown_until_the_utility_states_it() {
    let mut office = park(EDITIONS.newest(), "100kW", "");
    let (_, unknown) = office.oldest_draft();
    assert_eq!(
        (unknown.energy.exported, unknown.energy.losses),
        (None, None)
    );
    assert!(!unknown.solar.unwrap().total.exported.is_measured());

    enter_exports(&mut office);
    let (_, known) = office.oldest_draft();
    let account = known.solar.unwrap().total;
    assert_eq!(known.energy.losses, Some(WattHours(1_000_000)));
    assert_eq!(
        account.used_elsewhere,
        Observed::Measured(WattHours(6_000_000))
    );
}

#[test]
fn losses_that_await_the_roofs_reading_name_it() {
    let mut office = park_with_an_unread_roof();
    let remarks = office.share().concat();
    assert!(
        remarks.contains("a plant's meter was not read"),
        "{remarks}"
    );

    read_the_roof(&mut office);
    assert_eq!(office.share(), [""; 0]);
    let losses = office.oldest_draft().1.energy.losses;
    assert_eq!(losses, Some(WattHours(1_000_000)));
}

#[test]
fn the_price_of_the_landlords_own_roof_does_not_change_its_result() {
    let mut office = park_with_an_unread_roof();
    read_the_roof(&mut office);
    office.share();

    let from = at("2026-10-01");
    let cut = FeedInPrice::new(PLANT, from, Some(price("0.20")), "auction".to_owned());
    let mut plan = office.at_counter(|park, _| plant_terms::feed_in(&[cut], park).unwrap());
    for action in &mut plan.actions {
        if matches!(action, Action::SetTerms { .. }) {
            *action = action.clone().backdate("auction");
        }
    }

    let reviewed = office.desk().review(plan);
    let changed = reviewed.effect().bills.iter().map(|it| it.participant);
    assert_eq!(Vec::from_iter(changed), [ParticipantId(0); 2]);
    assert_eq!(reviewed.effect().landlord, []);
}

#[test]
fn a_mistyped_rating_fails_the_yield_until_it_is_corrected() {
    let (mut office, reviewed) = rate(100_000);
    let impossible = (CheckOutcome::Failed, Some(ImpossibleOutput::Yield));
    assert_eq!(yield_check(&office.oldest_draft().1), impossible);

    office.sign(&reviewed);
    assert_eq!(
        yield_check(&office.oldest_draft().1),
        (CheckOutcome::Passed, None)
    );
}

/// Reviews a new export price in a park whose plant has its own price of 0.225.
pub(super) fn set_export_price(export: &str) -> Reviewed {
    let office = park(EDITIONS.newest(), "100kW", "0.225");
    let desk = office.desk();
    let terms = ParkTerms {
        export: price(export),
        ..desk.park().registry.terms
    };
    let from = at("2027-02-01");
    desk.action(Action::SetTerms { from, terms })
}

#[test]
fn a_plant_earns_the_price_of_the_tenant_list_and_then_a_backdated_one() {
    let mut office = park(EDITIONS.newest(), "100kW", "0.225");
    assert_eq!(feed_in_payment(&mut office), 2_025);

    let cut = FeedInPrice::new(
        PLANT,
        at("2026-10-01"),
        Some(price("0.20")),
        "auction".to_owned(),
    );
    let plan = office.at_counter(|park, _| plant_terms::feed_in(&[cut], park).unwrap());
    for action in plan.actions {
        let is_terms = matches!(action, Action::SetTerms { .. });
        office.submit(if is_terms {
            action.backdate("auction")
        } else {
            action
        });
    }
    assert_eq!(feed_in_payment(&mut office), 1_800);

    office.approve(month("2026-10"));
    office.advance("2026-11-06");
    let bill = printed(&office.desk().bill(ROOF, "2026-10"));
    assert!(bill.contains("auction"), "{bill}");
}

#[test]
fn a_plants_own_price_needs_edition_10_and_stays_within_the_parks() {
    for (edition, own) in [(SOLAR_SHARING - 1, "0.225"), (SOLAR_SHARING, "0.50")] {
        let own = FeedInPrice::new(
            PLANT,
            at("2026-10-01"),
            Some(price(own)),
            "typed".to_owned(),
        );
        let office = park(edition, "100kW", "");
        assert!(
            office
                .at_counter(|park, _| plant_terms::feed_in(&[own], park))
                .is_err()
        );
    }
}

#[test]
fn a_restated_factor_changes_the_months_emissions() {
    let mut office = park(EDITIONS.newest(), "100kW", "");
    let grams = |office: &mut Office| office.oldest_draft().1.emissions.unwrap().co2_g.value();
    assert_eq!(grams(&mut office), Some(28_000 * 420));

    let shandong = wattle_defaults::province::Province::named("shandong").unwrap();
    office.submit(RestatedFactor::new(2026, shandong.factor()).action());
    assert_eq!(grams(&mut office), Some(17_334_800));
}

#[test]
fn a_sellers_bill_shows_the_kwh_of_its_valley_deduction_and_no_loss_from_trading() {
    let mut office = park(EDITIONS.newest(), "100kW", "");
    let first = at("2026-10-01");
    let rule = ReadingRule::new(first, 1, HandReadPool::Unbounded);
    office.submit(rule.action());
    office.submit(uniform("0.3155").action(first).backdate("valley"));
    office.approve(month("2026-10"));
    office.advance("2026-11-06");

    let desk = office.desk();
    let bill = desk.bill(ROOF, "2026-10");
    let deduction = bill
        .items
        .iter()
        .find(|it| it.kind == LineKind::ValleyDeduction)
        .unwrap();
    let kwh = wattle_words::shown::short_kwh(deduction.amount / 100_000);
    let text = printed(&bill);
    assert!(
        text.lines()
            .any(|it| it.contains("Valley deduction") && it.contains(&kwh)),
        "{text}"
    );
    assert!(
        wattle_reports::daily::Measure::Savings
            .value(&bill.usage())
            .abs()
            < 20_000_000,
        "{text}"
    );
}
