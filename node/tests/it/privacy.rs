//! One tenant has values that nobody else has. No route may show them to another reader.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Cursor;
use std::sync::Mutex;

use wattle_archive::Archive;
use wattle_client::Client;
use wattle_formats::billing::{MonthCloseTerms, UtilityBill};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, Reading, SignedEvent};
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::keys::SigningKey;
use wattle_formats::lease::Lease;
use wattle_formats::metering::MeterSetup;
use wattle_formats::registration::{
    Meter, MeterKind, ParticipantId, Point, Ratio, Role, RuleSet, TariffId,
};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::invoice::MonthPrices;
use wattle_market::point::PointId;
use wattle_market::tariff::Tariff;
use wattle_market::units::{Money, Price, WattHours};
use wattle_verify::view::{any_entries, verify_view};

use crate::access_matrix::{Fixture, target};
use crate::market::{meter, meter_key, point, submit_reading, tenant};
use crate::park::{Park, participant, wait_for};

/// 2026-07-31 23:45 in Shanghai, the only interval of its month that counts.
const LAST: DeliveryInterval = DeliveryInterval(1_980_928 + 31 * 96 - 1);
const JULY: LocalMonth = LocalMonth(2026 * 12 + 6);

/// The tenant with the only roof.
const ROOF: ParticipantId = ParticipantId(2);
const NEIGHBOR: ParticipantId = ParticipantId(1);
const LANDLORD: ParticipantId = ParticipantId(9);

/// The neighbors' price is higher, and the export price lower, so this one sets no other price.
const PRICE: i64 = 673_917;
const NEIGHBORS_PRICE: i64 = 2_900_000;
const FEE_FEN: i64 = 123_702;
const CONNECTION_W: u32 = 387_413;
const PLANT_W: u32 = 271_829;
const ASK: i64 = 412_373;
const OPENING_WH: i64 = 48_271_913;
const ASSET: &str = "ASSET-7731";
const MOVE_OUT: DeliveryInterval = DeliveryInterval(LAST.0 + 9_137);
const GENERATED_WH: i64 = 61_873;
const USED_WH: i64 = 9_139;
const NEIGHBOR_WH: i64 = 20_000;

fn tenants(count: u32) -> impl Iterator<Item = ParticipantId> + Clone {
    (1..=count).map(ParticipantId)
}

/// The roof's values, and the totals from which a neighbor could subtract its own.
fn secrets(count: u32) -> Vec<String> {
    let mut numbers = vec![
        PRICE,
        FEE_FEN,
        CONNECTION_W.into(),
        PLANT_W.into(),
        ASK,
        OPENING_WH,
        i64::try_from(MOVE_OUT.0).unwrap(),
        GENERATED_WH,
        USED_WH,
    ];
    match count {
        2 => numbers.extend([USED_WH + NEIGHBOR_WH, GENERATED_WH - USED_WH - NEIGHBOR_WH]),
        // The neighbors buy the whole surplus.
        _ => numbers.push(GENERATED_WH - USED_WH),
    }
    let keys = [tenant(ROOF), meter_key(ROOF.0), meter_key(20)].map(|it| it.public().to_string());
    let numbers = numbers.iter().map(i64::to_string);
    numbers.chain(keys).chain([ASSET.to_owned()]).collect()
}

/// The words and numbers of a text. A number is the same in every unit.
fn tokens(text: &str) -> BTreeSet<String> {
    let words = text.split(|it: char| !it.is_ascii_alphanumeric() && !".-".contains(it));
    let grouped = text.split(|it: char| !it.is_ascii_digit() && !".,".contains(it));
    let plain = |word: &str| word.replace(['.', ','], "");
    let numbers = words.clone().chain(grouped).map(plain);
    let numbers = numbers.map(|it| it.trim_matches(['0', '-']).to_owned());
    words.map(str::to_owned).chain(numbers).collect()
}

fn found_in(text: &str, count: u32) -> BTreeSet<String> {
    // The largest answers, such as the verifier's page, are the same for every reader.
    static KNOWN: Mutex<BTreeMap<Hash, BTreeSet<String>>> = Mutex::new(BTreeMap::new());
    let mut known = KNOWN.lock().unwrap();
    let all = known
        .entry(sha256(&[text.as_bytes()]))
        .or_insert_with(|| tokens(text));
    secrets(count)
        .into_iter()
        .filter(|it| all.contains(it))
        .collect()
}

fn found_park(count: u32, landlord: ParticipantId) -> Fixture {
    let fixture = Fixture::of(Park::stepped(LAST.minus(1)));
    let register = |action| fixture.submit(&fixture.park.registrar, action);
    let from = LAST;
    let terms = MonthCloseTerms {
        prices: MonthPrices::default(),
        residue_owner: landlord,
    };
    let activate = |rules| Action::ActivateRules { rules, from };
    register(activate(RuleSet::FinalRuns));
    register(activate(RuleSet::Fairness));
    register(activate(RuleSet::PriceIndex));
    for id in tenants(count).chain([LANDLORD]) {
        register(participant(id.0));
    }
    register(Action::SetMonthClose { from, terms });
    for rules in [RuleSet::MonthClose, RuleSet::Billing, RuleSet::Leases] {
        register(activate(rules));
    }
    for (tariff, price) in [(7, PRICE), (8, NEIGHBORS_PRICE)] {
        register(Action::SetTariff {
            tariff: TariffId(tariff),
            from,
            prices: Tariff::uniform(Price(price)),
        });
    }

    for id in tenants(count) {
        register(Action::AddKey {
            key: tenant(id).public(),
            role: Role::Tenant(id),
        });
        register(Action::RegisterPoint(Point {
            tariff: TariffId(if id == ROOF { 7 } else { 8 }),
            generation_w: if id == ROOF { PLANT_W } else { 0 },
            ..point(id, from)
        }));
        register(Action::RegisterMeter(meter(
            id.0,
            id,
            MeterKind::Load,
            from,
        )));
    }
    register(Action::InstallMeter {
        meter: Meter {
            register: WattHours(OPENING_WH),
            rated_w: PLANT_W,
            ..meter(20, ROOF, MeterKind::Generation, from)
        },
        ratio: Ratio::ONE,
        setup: Box::new(MeterSetup {
            asset: Some(ASSET.to_owned()),
            ..MeterSetup::default()
        }),
    });

    let point = PointId(ROOF.0);
    let lease = Some(Lease {
        tariff: TariffId(7),
        connection_w: CONNECTION_W,
        demand_price: None,
        fee: Some(Money(FEE_FEN * Money::YUAN.0 / 100)),
        loss_bp: None,
    });
    register(Action::SetLease { point, from, lease });
    register(Action::EndPoint {
        point,
        from: MOVE_OUT,
    });
    let limit = Action::SetStandingInstruction {
        point,
        enrolled: true,
        ask_limit: Price(ASK),
        bid_limit: None,
    };
    fixture.submit(&tenant(ROOF), limit);
    fixture
}

fn advance(fixture: &Fixture, time: wattle_market::interval::Timestamp) {
    fixture.advance_to(time);
    wait_for("the seal", || {
        let status = fixture.node.status();
        status.sealed.filter(|_| status.log_time_ms >= time)
    });
}

fn settle(fixture: &Fixture, count: u32) {
    fixture.advance_to(LAST.end());
    let client = fixture.node.client();
    let loads = tenants(count).map(|id| (id.0, if id == ROOF { USED_WH } else { NEIGHBOR_WH }));
    for (meter, register) in loads.chain([(20, OPENING_WH + GENERATED_WH)]) {
        let reading = Reading {
            interval: LAST,
            register: WattHours(register),
        };
        submit_reading(
            &client,
            &mut fixture.park.author(&client, &meter_key(meter)),
            reading,
        );
    }
    advance(fixture, LAST.settlement_due().plus_millis(60_000));

    let net = NEIGHBOR_WH * i64::from(count - 1) + USED_WH - GENERATED_WH;
    let bill = UtilityBill {
        imported: WattHours(net.max(0)),
        exported: WattHours((-net).max(0)),
        amount: Money(20 * Money::YUAN.0),
        reference: "2026-07".to_owned(),
    };
    let record = Action::RecordUtilityBill { month: JULY, bill };
    fixture.submit(&fixture.park.treasurer, record);
}

fn close(fixture: &Fixture) {
    fixture.submit(
        &fixture.park.treasurer,
        Action::ApproveMonth { month: JULY },
    );
    advance(fixture, LAST.plus(4 * DeliveryInterval::PER_DAY).start());
    let client = signed(fixture, &tenant(NEIGHBOR));
    wait_for("the bill", || {
        client.invoices(NEIGHBOR).unwrap().invoices.pop()
    });
}

fn signed(fixture: &Fixture, key: &SigningKey) -> Client {
    let client = fixture.node.client();
    client.with_credentials(fixture.park.credentials(key))
}

/// A view's entries as text.
fn view_text(fixture: &Fixture, zip: Vec<u8>) -> String {
    let view = Archive::new(Cursor::new(zip)).unwrap();
    let report = verify_view(&view, &fixture.park.genesis.policy(), &mut |_| {});
    assert!(report.holds(), "{:#?}", report.report.claims);

    let entries = any_entries(&view)
        .unwrap()
        .map(|it| match it.unwrap().entry {
            Entry::Event { signed, .. } => {
                format!("{:?}", SignedEvent::parse(&signed).unwrap().body())
            }
            Entry::Derived { fact, .. } => format!("{fact:?}"),
            _ => String::new(),
        });
    Vec::from_iter(entries).join("\n")
}

/// The secrets in each answer that a reader gets about the park and about the neighbor.
fn read_everything(
    fixture: &Fixture,
    key: Option<&SigningKey>,
    count: u32,
) -> Vec<(String, BTreeSet<String>)> {
    let description = wattle_node::api::description();
    let routes = wattle_node::api::routes().into_iter();
    // The stream repeats the overview without end.
    let routes = routes.filter(|(method, path)| *method == "get" && path != "/live");
    let targets = routes.map(|(_, path)| target(&path, &description["paths"][&path]["get"], LAST));
    let more = [
        "/v1/log?from=0&participant=1".to_owned(),
        "/v1/billing".to_owned(),
        format!("/v1/prices?from={0}&to={0}&draft=true", LAST.0),
        format!("/v1/price-index?from={}&to={}", LAST.0 - 96, LAST.0),
        format!("/v1/outlook?from={0}&to={0}&battery=1", LAST.0 + 96),
    ];

    let now = fixture.node.status().park_time_ms;
    let answers = targets.chain(more).map(|target| {
        let signature = key.map(|key| fixture.park.credentials(key).sign("GET", &target, now));
        let headers = Vec::from_iter(signature.iter().flat_map(|it| it.headers()));
        let response = fixture.call("GET", &target, &headers);
        let is_view = response.status() == 200 && target.ends_with("/view.zip");
        let body = response.into_body().read_to_vec().unwrap();
        let text = if is_view {
            view_text(fixture, body)
        } else {
            String::from_utf8_lossy(&body).into_owned()
        };
        (target, found_in(&text, count))
    });
    answers.filter(|(_, found)| !found.is_empty()).collect()
}

fn check_that_nothing_leaks(count: u32) {
    let fixture = found_park(count, LANDLORD);
    settle(&fixture, count);
    let readers = [
        ("visitor", None),
        ("neighbor", Some(tenant(NEIGHBOR))),
        ("meter", Some(meter_key(NEIGHBOR.0))),
        (
            "meter reader",
            Some(fixture.reader(45, None, LAST.plus(960))),
        ),
    ];
    let check = |stage| {
        for (name, key) in &readers {
            let leaks = read_everything(&fixture, key.as_ref(), count);
            assert_eq!(leaks, [], "{name}, {stage}");
        }
    };
    check("before the close");
    close(&fixture);
    check("after the close");

    // The same search finds every value in what the office reads.
    let office = read_everything(&fixture, Some(&fixture.park.treasurer), count);
    let found = BTreeSet::from_iter(office.into_iter().flat_map(|(_, found)| found));
    assert_eq!(found, BTreeSet::from_iter(secrets(count)));

    let own = signed(&fixture, &tenant(ROOF)).registry().unwrap();
    let own = found_in(&serde_json::to_string(&own).unwrap(), count);
    for value in [PRICE, FEE_FEN, OPENING_WH, ASK] {
        assert!(own.contains(&value.to_string()), "{value}");
    }
}

#[test]
fn nothing_shows_a_tenants_values_to_its_only_neighbor_a_meter_or_a_visitor() {
    check_that_nothing_leaks(2);
}

#[test]
fn nothing_shows_the_only_roofs_values_in_a_park_of_five() {
    check_that_nothing_leaks(5);
}

#[test]
fn tenant_calculates_the_same_prices_and_collateral_from_its_part_of_the_registry() {
    let fixture = found_park(2, LANDLORD);
    let genesis = &fixture.park.genesis;
    let whole = signed(&fixture, &fixture.park.treasurer)
        .registry()
        .unwrap();
    let own = signed(&fixture, &tenant(ROOF)).registry().unwrap();
    assert!(
        own.tariffs
            .iter()
            .all(|it| it.price != Price(NEIGHBORS_PRICE))
    );

    let [whole, own] = [&whole, &own].map(|it| it.price_schedule(genesis));
    assert_eq!(own.collateral(LAST).shortfall, Price(NEIGHBORS_PRICE));
    for at in (0..8 * DeliveryInterval::PER_DAY).map(|later| LAST.plus(later)) {
        assert_eq!(own.terms(at), whole.terms(at));
        assert_eq!(own.shortfall(at), whole.shortfall(at));
        assert_eq!(own.collateral(at), whole.collateral(at));
    }
}

#[test]
fn tenant_gets_a_closed_months_totals_only_if_the_only_roof_is_the_landlords() {
    for landlord in [LANDLORD, ROOF] {
        let fixture = found_park(5, landlord);
        let without_fee = Action::SetLease {
            point: PointId(ROOF.0),
            from: LAST,
            lease: None,
        };
        fixture.submit(&fixture.park.registrar, without_fee);
        settle(&fixture, 5);
        close(&fixture);

        let neighbor = signed(&fixture, &tenant(NEIGHBOR));
        let green = wait_for("the green energy", || {
            let month = neighbor.green(NEIGHBOR, LAST).ok();
            month.filter(|it| it.reached == JULY)
        });
        assert_eq!(green.points[0].used.0, NEIGHBOR_WH);
        let net = neighbor.months().unwrap().months.pop().map(|it| it.net.0);
        let totals = [GENERATED_WH, GENERATED_WH - USED_WH - 4 * NEIGHBOR_WH];
        assert_eq!(
            [green.park.map(|it| it.generated.0), net],
            totals.map(|it| (landlord == ROOF).then_some(it))
        );
    }
}

#[test]
fn expected_pool_price_does_not_show_when_a_neighbor_leaves() {
    let fixture = found_park(2, LANDLORD);
    let roof = signed(&fixture, &tenant(ROOF));
    let outlook = || {
        roof.outlook(LAST, LAST.plus(20 * 96), None)
            .unwrap()
            .intervals
    };
    let before = outlook();
    assert!(before.iter().all(|it| it.expected.is_some()));

    let end = Action::EndPoint {
        point: PointId(NEIGHBOR.0),
        from: LAST.plus(3 * 96),
    };
    fixture.submit(&fixture.park.registrar, end);
    assert_eq!(outlook(), before);
}
