//! What a new park enters: its settings, its tenant list, and a gateway for the listed meters.

use wattle_client::api::GatewayMeter;
use wattle_formats::event::{Action, Reading};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{MeterId, MeterKind, ParticipantId, Ratio};
use wattle_market::calendar::DayKind;
use wattle_market::units::WattHours;
use wattle_office::plan::DoubtKind;
use wattle_office::plan::adoption::{self, Opening};
use wattle_office::plan::tenants::{self, ReadMode};
use wattle_office::plan::{Doubt, DoubtCode, Plan, Refusal};

use super::derived_entries::corrections;
use super::office::{MILL, MILL_METER, Office, SHOP, SHOP_METER, accepted, at, price, uniform};

const GATEWAY: u8 = 30;
const FROM_ZERO: &str = "draft.opening_at_zero";

/// The adoption of a meter whose device shows `kwh` on 2 December.
pub(crate) fn adopt(
    office: &Office,
    meter: MeterId,
    kind: MeterKind,
    kwh: i64,
) -> Result<Plan, Refusal> {
    let key = SigningKey::from_seed(&[GATEWAY; 32]).public();
    let offered = GatewayMeter::new(
        meter,
        kind,
        key,
        WattHours(kwh * 1_000),
        at("2026-12-02").start(),
    );
    office.at_counter(|park, records| {
        let mut answers = adoption::Answers::default();
        let listed = park
            .installed(meter)
            .map(|installed| installed.ratio(park.now));
        answers.ratios.extend(listed.map(|ratio| (meter, ratio)));
        adoption::plan(&[offered], &answers, park, records)
    })
}

fn fen(office: &Office, tenant: ParticipantId, month: &str) -> i64 {
    let billed = office.desk().billed(tenant, month);
    billed.replace([',', '.'], "").parse().unwrap()
}

#[test]
fn adopted_meter_bills_each_kwh_once() {
    // The shop uses 100 kWh a day. It was last read by hand on 1 November, or on 1 December.
    for mut office in [Office::before_readings(), Office::new()] {
        let plan = adopt(&office, SHOP_METER, MeterKind::Load, 6_200).unwrap();
        let reviewed = office.desk().review(plan);
        assert_eq!(reviewed.doubts(), []);
        office.sign(&reviewed);
        assert_eq!(
            adopt(&office, SHOP_METER, MeterKind::Load, 6_200)
                .unwrap()
                .actions,
            []
        );

        office.advance("2026-12-04");
        let readings = (1..=96).map(|quarter: i64| Reading {
            interval: at("2026-12-02").plus(quarter as u64 - 1),
            register: WattHours(6_200_000 + 100_000 * quarter / 96),
        });
        office.submit_with(GATEWAY, Action::SubmitReadings(readings.collect()));
        office.advance("2027-01-02");
        let last = Reading {
            interval: at("2027-01-01").minus(1),
            register: WattHours(9_200_000),
        };
        office.submit_with(GATEWAY, Action::SubmitReadings(vec![last]));

        // 6,100 kWh since 1 November, at 0.80.
        let billed = fen(&office, SHOP, "2026-11") + fen(&office, SHOP, "2026-12");
        assert!((billed - 488_000).abs() <= 1, "{billed}");
        let desk = office.desk();
        assert!(
            !desk
                .park()
                .installed(SHOP_METER)
                .unwrap()
                .setup(at("2026-12-03"))
                .periodic
        );
    }
}

#[test]
fn adoption_refuses_another_kind_and_skips_an_unlisted_meter() {
    let office = Office::new();
    let refusal = adopt(&office, MILL_METER, MeterKind::Generation, 7_200).unwrap_err();
    assert!(refusal.what.contains("the gateway reads"), "{refusal:?}");

    let plan = adopt(&office, MeterId(9), MeterKind::Load, 1).unwrap();
    assert_eq!((plan.actions.len(), plan.notes.len()), (0, 1));
}

/// A warehouse whose interval meter is listed from 1 December without a register. On the 11th, it
/// shows 45,000 kWh.
fn warehouse() -> (Office, [GatewayMeter; 1]) {
    let mut office = Office::empty(at("2026-12-01"), 10);
    office.submit(uniform("0.80").action(at("2026-12-01")));
    let list = "participant,building,connection,meter,mode\nwarehouse,2,200kW,load,interval\n";
    office.import_list(list, "from=2026-12-01T00:00");
    office.advance("2026-12-11T00:30");

    let key = SigningKey::from_seed(&[GATEWAY; 32]).public();
    let read = at("2026-12-11").start();
    let register = WattHours(45_000_000);
    let offered = GatewayMeter::new(MeterId(1), MeterKind::Load, key, register, read);
    (office, [offered])
}

/// The warehouse draws 5 kW, and its gateway reports from the 11th until the month's end.
fn report_december(office: &mut Office) {
    office.advance("2027-01-02");
    let readings = (0..=21 * 96).map(|quarter: i64| Reading {
        interval: at("2026-12-11").minus(1).plus(quarter as u64),
        register: WattHours(45_000_000 + 1_250 * quarter),
    });
    for day in Vec::from_iter(readings).chunks(96) {
        office.submit_with(GATEWAY, Action::SubmitReadings(day.to_vec()));
    }
}

fn open_at(office: &Office, meters: &[GatewayMeter], opening: Opening) -> Result<Plan, Refusal> {
    let mut answers = adoption::Answers::default();
    answers.openings.insert(MeterId(1), opening);
    answers.ratios.insert(MeterId(1), Ratio::ONE);
    office.at_counter(|park, records| adoption::plan(meters, &answers, park, records))
}

#[test]
fn adopted_meter_is_billed_from_the_stated_opening_register() {
    // 31 days at 5 kW, or only the 21 that the gateway has read.
    let stated = Opening::Stated(WattHours(43_800_000));
    for (opening, kwh) in [(stated, 3_720), (Opening::Unknown, 2_520)] {
        let (mut office, meters) = warehouse();
        let asked = office.at_counter(|park, records| {
            adoption::questions(&meters, &Default::default(), park, records)
        });
        let is_opening =
            |question: &&adoption::Question| matches!(question.subject, adoption::Subject::Opening);
        assert_eq!(asked.iter().filter(is_opening).count(), 1);

        let reviewed = office
            .desk()
            .review(open_at(&office, &meters, opening).unwrap());
        assert_eq!(reviewed.doubts(), []);
        office.sign(&reviewed);
        assert_eq!(open_at(&office, &meters, opening).unwrap().actions, []);

        report_december(&mut office);
        let tenant = office.desk().id("warehouse");
        assert_eq!(fen(&office, tenant, "2026-12"), kwh * 80);
        assert!(!office.approval_stops().contains(&FROM_ZERO.to_owned()));
        assert_eq!(corrections(&office), [""; 0]);
    }
}

#[test]
fn blank_opening_register_stops_the_adoption_and_then_the_approval_until_it_is_stated() {
    let (mut office, meters) = warehouse();
    let plan = office
        .at_counter(|park, records| adoption::plan(&meters, &Default::default(), park, records));
    let plan = plan.unwrap();
    let doubts = office.desk().doubts(plan.clone());
    let [_ratio, doubt] = &doubts[..] else {
        panic!("{doubts:?}");
    };
    assert!(doubt.kind == DoubtKind::Missing && doubt.code == DoubtCode::OpeningAtZero);

    // Earlier versions signed this once it was confirmed.
    plan.actions
        .into_iter()
        .for_each(|action| _ = office.submit(action));
    report_december(&mut office);
    assert!(office.approval_stops().contains(&FROM_ZERO.to_owned()));
    let doubts = office.approval_doubts();
    let stops =
        |doubt: &Doubt| doubt.code == DoubtCode::OpeningAtZero && doubt.kind == DoubtKind::Mistake;
    assert!(doubts.iter().any(stops), "{doubts:?}");

    // Both remedies work.
    let mut listed = office.clone();
    let list = "participant,building,meter,register\nwarehouse,2,load,43800kWh\n";
    listed.import_list(list, "reason=opening");
    let stated = open_at(&office, &meters, Opening::Stated(WattHours(43_800_000)));
    office.sign(&office.desk().review(stated.unwrap()));

    for mut office in [office, listed] {
        assert!(!office.approval_stops().contains(&FROM_ZERO.to_owned()));
        let tenant = office.desk().id("warehouse");
        assert_eq!(fen(&office, tenant, "2026-12"), 3_720 * 80);
        // The meter's energy was recorded already, so this is a correction.
        assert_eq!(corrections(&office).len(), 1);
    }
}

#[test]
fn opening_register_above_the_display_is_refused() {
    let (office, meters) = warehouse();
    let refusal = open_at(&office, &meters, Opening::Stated(WattHours(438_000_000)));
    assert!(refusal.unwrap_err().what.contains("less than its opening"));
}

const LIST: &str = "\
participant,building,connection,generation,meter,asset,register,from
cafe,3,50kW,,load,CAFE,10kWh,2019-03-01
farm,4,50kW,50kW,generation,FARM,0kWh,
";

#[test]
fn list_without_modes_asks_and_applies_the_answer() {
    let office = Office::new();
    let asked = office.desk().list(LIST, "read=ask").form.review.unwrap();
    assert_eq!(asked.unwrap_err(), ReadMode::question());

    for (answer, expected) in [
        ("night-shift", [Some("night-shift"), Some("daylight")]),
        ("interval", [None, None]),
    ] {
        let mut office = office.clone();
        let reviewed = office.import_list(LIST, &format!("read={answer}"));
        let is_moved = |it: &String| it.contains("line 2") && it.contains("2026-12-02");
        assert!(
            reviewed.notes().iter().any(is_moved),
            "{:?}",
            reviewed.notes()
        );

        let desk = office.desk();
        for (meter, profile) in [4, 5].into_iter().zip(expected) {
            let setup = desk
                .park()
                .installed(MeterId(meter))
                .unwrap()
                .setup(at("2026-12-09"));
            assert_eq!(setup.periodic, profile.is_some());
            assert_eq!(setup.profile.map(|it| it.name).as_deref(), profile);
        }
        desk.assert_unchanged_by(LIST, "read=ask");
    }
}

#[test]
fn template_imports_unedited() {
    let mut office = Office::empty(at("2026-10-01"), 10);
    let mut file = Vec::new();
    tenants::example().write_csv(&mut file).unwrap();
    let file = String::from_utf8(file).unwrap();
    office.import_list(file.trim_start_matches('\u{feff}'), "read=day-shift");

    let desk = office.desk();
    let registry = desk.park().registry;
    assert_eq!((registry.boundary.len(), registry.meters.len()), (2, 3));
}

#[test]
fn settings_change_the_open_month_and_the_payee() {
    let mut office = Office::new();
    assert!(office.desk().customers[1].payee_warning().is_some());
    office.enter("form=payee&legal+name=Park+Ltd&bank=ICBC&bank+account=6222");
    assert_eq!(office.desk().customers[1].payee_warning(), None);

    // The mill uses 30,000 kWh around the clock: a third at 0.30, a sixth at 1.20, half at 0.70.
    office.enter(
        "form=hours&tariff=1&month=2026-11&season1=valley+0:00-8:00,peak+17:00-21:00\
         &peak=1.2&flat=0.7&valley=0.3",
    );
    // Each interval gets whole watt-hours.
    assert!((fen(&office, MILL, "2026-11") - 1_950_000).abs() <= 2);

    // Its mean power of 41.667 kW stands in for its demand.
    office.enter("form=park-prices&month=2026-11&demand=36&feed-in=0.25&wheeling=0.04");
    let desk = office.desk();
    assert!((fen(&office, MILL, "2026-11") - 2_100_000).abs() <= 10);
    let terms = desk
        .park()
        .registry
        .price_schedule(desk.park().genesis)
        .uncapped_terms(at("2026-11-01"));
    assert_eq!(
        [terms.feed_in, terms.export, terms.wheeling],
        ["0.25", "0.25", "0.04"].map(price)
    );

    let holidays = accepted(desk.form("form=holidays&year=2026&holidays=12-24..12-25，12-31"));
    office.sign(&holidays);
    let kind = |day| office.desk().park().registry.kind_of_day(at(day), 480);
    assert_eq!(
        ["2026-12-25", "2026-12-28"].map(kind),
        [DayKind::Holiday, DayKind::Workday]
    );
}
