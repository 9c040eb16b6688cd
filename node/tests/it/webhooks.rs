//! Alerts from real nodes to local mocks of the receiving services.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use serde_json::{Value, json};
use wattle_client::api::{FaultCode, OFF_GRID_NOTICE};
use wattle_client::{Client, ClientError, Outcome};
use wattle_defaults::park::{MONTH_TERMS, founding_rules};
use wattle_formats::bill::{LineKind, Note, NoteLine};
use wattle_formats::billing::Party;
use wattle_formats::event::{Action, Reading};
use wattle_formats::hash::Hash;
use wattle_formats::keys::SigningKey;
use wattle_formats::metering::{Amendment, MeterSetup, Revision};
use wattle_formats::registration::Ratio;
use wattle_formats::registration::{MeterId, MeterKind, ParticipantId, RuleSet, TariffId};
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::tariff::Tariff;
use wattle_market::units::{Money, Price, WattHours};
use wattle_reports::alerts::OFFLINE_INTERVALS;

use crate::market::{meter, meter_key, point};
use crate::park::{Node, PATIENCE, Park, participant, wait_for, wattled};
use crate::watching::metrics;
use crate::webhook_services::{Fault, KEYWORD, SECRET, Service, TOKEN};

/// 2026-07-31 00:00 in Shanghai, so that the first month has one day.
pub const DAY: DeliveryInterval = DeliveryInterval(1_980_928 + 30 * 96);
const JULY: LocalMonth = LocalMonth(2026 * 12 + 6);
const YUAN: i64 = Money::YUAN.0;
const ALL: &str = "tenants = 'all'";

/// A park under the billing rules, with a flat tariff of 1 CNY/kWh.
pub struct Site {
    pub park: Park,
    pub nodes: Vec<Node>,
}

impl Site {
    pub fn start(nodes: u64, webhooks: &[String]) -> Site {
        let mut park = Park::stepped_cluster(nodes, DAY, &founding_rules());
        configure(&mut park, &webhooks.concat());
        let site = Site {
            nodes: (1..=nodes).map(|node| park.start(node)).collect(),
            park,
        };
        let from = DAY;
        let prices = Tariff::uniform(Price(1_000_000));
        site.registrar(participant(0));
        site.registrar(Action::SetTariff {
            tariff: TariffId(1),
            from,
            prices,
        });
        site.registrar(Action::SetMonthClose {
            from,
            terms: MONTH_TERMS,
        });
        for rules in [RuleSet::MonthClose, RuleSet::Billing] {
            site.registrar(Action::ActivateRules { rules, from });
        }
        site
    }

    fn client(&self) -> Client {
        self.park.client(&Vec::from_iter(&self.nodes))
    }

    pub fn sign(&self, key: &SigningKey, action: Action) -> u64 {
        let client = self.client();
        let event = self.park.author(&client, key).sign(action, Timestamp(0));
        let outcome = wait_for("a new node's version to be known", || {
            match client.submit(&event, PATIENCE) {
                Ok(Outcome::Committed(outcome)) => Some(outcome),
                Err(ClientError::Refused(it)) if it.name == "nodes_too_old" => None,
                other => panic!("{other:?}"),
            }
        });
        assert_eq!(outcome.first_refusal(), None);
        outcome.leaf
    }

    pub fn registrar(&self, action: Action) -> u64 {
        self.sign(&self.park.registrar, action)
    }

    /// Registers a tenant whose point and meter have the same number.
    pub fn tenant(&self, number: u32, kind: MeterKind, deposit_yuan: i64) {
        let id = ParticipantId(number);
        self.registrar(participant(number));
        self.registrar(Action::RegisterPoint(point(id, DAY)));
        self.registrar(Action::RegisterMeter(meter(number, id, kind, DAY)));
        let amount = Money(deposit_yuan * YUAN);
        let reference = format!("BANK-{number}");
        self.sign(
            &self.park.treasurer,
            Action::Deposit {
                participant: id,
                amount,
                reference,
            },
        );
    }

    pub fn advance_to(&self, time: Timestamp) {
        self.park.advance_to(time);
        let has_settled = |node: &Node| node.status().next_settlement.settlement_due() > time;
        wait_for("settlement", || {
            self.nodes.iter().all(has_settled).then_some(())
        });
        wait_for("the clock", || {
            (self.nodes[0].status().log_time_ms >= time).then_some(())
        });
    }

    pub fn read(&self, meter: u32, interval: DeliveryInterval, kwh: i64) {
        let reading = Reading {
            interval,
            register: WattHours(kwh * 1_000),
        };
        self.sign(&meter_key(meter), Action::SubmitReadings(vec![reading]));
    }

    /// Corrects the first reading of meter 1, and returns the ID of the resulting alert.
    fn correct(&self, watt_hours: i64) -> String {
        let event = self.registrar(Action::ReviseReadings(Revision {
            meter: MeterId(1),
            first: DAY,
            last: DAY,
            registers: vec![Reading {
                interval: DAY,
                register: WattHours(watt_hours),
            }],
            reads: Vec::new(),
            energies: Vec::new(),
            reason: "misread".to_owned(),
        }));
        format!("correction/{event}-1")
    }

    #[track_caller]
    fn wait_until_pending(&self, webhook: &str, alerts: usize) {
        let line = format!("wattle_webhook_pending_alerts{{webhook=\"{webhook}\"}} {alerts}\n");
        wait_for(&line, || {
            self.nodes
                .iter()
                .all(|node| metrics(node).contains(&line))
                .then_some(())
        });
    }
}

fn configure(park: &mut Park, webhooks: &str) {
    fs::write(park.path("webhooks.toml"), webhooks).unwrap();
    fs::set_permissions(park.path("webhooks.toml"), Permissions::from_mode(0o600)).unwrap();
    for config in &mut park.configs {
        config.webhooks = Some("webhooks.toml".into());
        config.public_url = Some(format!("https://node-{}.test/", config.node));
    }
    park.configs
        .iter()
        .for_each(|config| park.write_config(config));
}

/// Waits for the first alert whose ID starts with `id`.
#[track_caller]
fn received(service: &Service, id: &str) -> Value {
    let matches = |alert: &&Value| alert["id"].as_str().unwrap().starts_with(id);
    wait_for(id, || service.inbox().alerts.iter().find(matches).cloned())
}

fn ids(service: &Service) -> Vec<String> {
    service
        .inbox()
        .alerts
        .iter()
        .map(|it| it["id"].as_str().unwrap().to_owned())
        .collect()
}

#[test]
fn site_without_the_grid_is_reported_as_that_and_not_as_a_failed_meter() {
    let office = Service::start("json");
    let site = Site::start(1, &[office.config("office", ALL)]);
    for tenant in [1, 2] {
        site.tenant(tenant, MeterKind::Load, 9_000);
    }
    let last = DAY.plus(OFFLINE_INTERVALS + 8);
    site.advance_to(DAY.settlement_due());
    let gateway = site
        .client()
        .with_credentials(site.park.credentials(&meter_key(1)));
    let report = |text| gateway.report_meter_fault(MeterId(1), text).unwrap();

    report(OFF_GRID_NOTICE);
    assert_eq!(received(&office, "off-grid/1@")["participant"], 1);
    let faults = site.client().faults().unwrap().faults;
    let has = |code| faults.iter().any(|it| it.code == code);
    assert!(has(FaultCode::OffGrid) && !has(FaultCode::MeterFailed));

    // Both meters stay without readings, and a gateway repeats its notice every hour.
    for later in [8, 12] {
        site.advance_to(DAY.plus(later).end());
        report(OFF_GRID_NOTICE);
    }
    site.advance_to(last.end());
    received(&office, "meter-offline/2@");
    assert!(
        !ids(&office)
            .iter()
            .any(|id| id.starts_with("meter-offline/1@"))
    );

    report("");
    received(&office, "meter-offline/1@");
}

#[test]
fn each_alert_kind_reaches_only_the_webhooks_allowed_to_see_it() {
    let [office, late, wecom, dingtalk] = ["json", "json", "wecom", "dingtalk"].map(Service::start);
    let mut site = Site::start(1, &[]);
    for (tenant, deposit) in [(1, 400), (2, 50), (3, 9_000)] {
        site.tenant(tenant, MeterKind::Load, deposit);
        // Only prepaid tenants are told about their balance.
        let party = Party {
            payment_days: Some(0),
            ..Party::default()
        };
        site.registrar(Action::RecordParty {
            participant: ParticipantId(tenant),
            party: Box::new(party),
        });
    }
    site.registrar(Action::AmendMeter(Box::new(Amendment {
        meter: MeterId(3),
        from: DAY,
        ratio: Ratio::ONE,
        rated_w: 100_000,
        setup: MeterSetup {
            periodic: true,
            ..MeterSetup::default()
        },
        reason: "read by hand".to_owned(),
    })));
    let last = DAY.plus(95);
    site.advance_to(last.settlement_due());
    (1..=3).for_each(|meter| site.read(meter, last, 96));
    let mut webhooks = String::new();
    let mut add = |site: &mut Site, more: &[String]| {
        assert!(site.nodes.remove(0).terminate().success());
        webhooks += &more.concat();
        configure(&mut site.park, &webhooks);
        site.nodes.push(site.park.start(1));
    };
    add(
        &mut site,
        &[
            office.config("office", ALL),
            wecom.config(
                "one",
                "tenants = ['Tenant 1']\nkinds = ['bill', 'correction']",
            ),
            dingtalk.config("two", "tenants = [2]\nkinds = ['bill']\nlanguage = 'en'"),
        ],
    );
    // The day cost each tenant 96 CNY, none of which is posted yet.
    let low = received(&office, "low-balance/1@");
    assert_eq!(
        json!([low["available"], low["days_left"]]),
        json!([304 * YUAN, 3])
    );
    assert_eq!(received(&office, "arrears/2@")["owed"], 46 * YUAN);
    assert_eq!(ids(&office).len(), 2);

    site.advance_to(last.plus(2 * 96).end());
    assert_eq!(received(&office, "meter-offline/1@")["since"], last.0 + 1);
    site.sign(&site.park.treasurer, Action::ApproveMonth { month: JULY });
    site.advance_to(last.plus(6 * 96).end());
    let bill = received(&office, "bill/202607-0001");
    assert_eq!(bill["total"], 96 * YUAN);
    assert_eq!(
        bill["url"],
        "https://node-1.test/participants/1/bills/2026-07"
    );

    add(
        &mut site,
        &[late.config("late", "tenants = 'all'\nkinds = ['bill', 'correction']")],
    );
    site.wait_until_pending("late", 0);
    let line = NoteLine {
        kind: LineKind::GridEnergy,
        energy: WattHours(0),
        amount: Money(-7 * YUAN),
        vat_bp: 1_300,
    };
    let note = Note {
        participant: ParticipantId(1),
        month: JULY,
        lines: vec![line],
        reason: "goodwill".to_owned(),
        evidence: Hash([1; 32]),
    };
    let note = site.sign(&site.park.treasurer, Action::IssueNote(note));
    site.registrar(Action::CountersignNotes(vec![note]));
    assert_eq!(received(&late, "note/1")["amount"], -7 * YUAN);
    assert_eq!(ids(&late), ["note/1"], "earlier bills are history");

    for (service, last, tenant, count) in [
        (&wecom, "7.00", "Tenant 1", 2),
        (&dingtalk, "96.00", "Tenant 2", 1),
    ] {
        let text = wait_for(last, || {
            Some(service.inbox().text.clone()).filter(|it| it.contains(last))
        });
        assert_eq!(
            [tenant, "Tenant"].map(|it| text.matches(it).count()),
            [count; 2],
            "{text}"
        );
    }
    assert!(wecom.inbox().text.contains('元') && dingtalk.inbox().text.contains("CNY"));
    received(&office, "note/1");
    let mut all = ids(&office);
    all.sort();
    assert!(all.windows(2).all(|pair| pair[0] != pair[1]), "{all:?}");
    assert!(
        !all.iter()
            .any(|id| id.contains("/3@") || id.starts_with("correction")),
        "{all:?}"
    );
}

fn with_reading(nodes: u64, webhooks: &[String]) -> Site {
    let site = Site::start(nodes, webhooks);
    site.tenant(1, MeterKind::Load, 1_000);
    site.advance_to(DAY.end());
    site.read(1, DAY, 1);
    site.wait_until_pending("office", 0);
    site
}

#[test]
fn three_nodes_deliver_each_webhook_alert_once_despite_failovers_and_restarts() {
    let office = Service::start("json");
    let mut site = with_reading(3, &[office.config("office", ALL)]);
    let mut expected = Vec::new();
    // Each node fails in turn, so the leader does, with a delivery outstanding.
    for node in 1..=3 {
        office.inbox().fault = Some(Fault::Busy);
        let id = site.correct(100 + node);
        site.wait_until_pending("office", 1);
        site.nodes.remove(0).kill();
        office.inbox().fault = None;
        received(&office, &id);
        site.wait_until_pending("office", 0);
        expected.push(id);
        // A lost or outdated record is restored from the other nodes.
        if node == 2 {
            fs::write(site.park.path("node-2/webhooks/office.json"), "damaged").unwrap();
        }
        site.nodes.push(site.park.start(node as u64));
        site.wait_until_pending("office", 0);
    }

    // The sender dies in the middle of its request, and so does everyone else.
    office.inbox().fault = Some(Fault::Hang);
    let before = office.inbox().requests.len();
    expected.push(site.correct(200));
    wait_for("the request", || {
        (office.inbox().requests.len() > before).then_some(())
    });
    site.nodes.clear();
    office.inbox().fault = None;
    site.nodes = vec![site.park.start(2), site.park.start(3)];
    site.wait_until_pending("office", 0);
    assert_eq!(ids(&office), expected);
}

#[test]
fn failing_webhook_endpoints_do_not_block_others_or_leak_credentials() {
    let [office, dead, moved, elsewhere] = ["json"; 4].map(Service::start);
    let busy = Service::start("dingtalk");
    dead.inbox().fault = Some(Fault::Hang);
    moved.inbox().fault = Some(Fault::Redirect(elsewhere.url.clone()));
    busy.inbox().fault = Some(Fault::Busy);
    let services = [
        ("dead", &dead),
        ("moved", &moved),
        ("busy", &busy),
        ("office", &office),
    ];
    let mut site = with_reading(
        1,
        &services.map(|(name, service)| service.config(name, ALL)),
    );
    site.nodes.clear();
    let mut verbose = wattled(&site.park.config_path(1));
    verbose.env("WATTLE_LOG", "trace");
    site.nodes
        .push(Node::start(verbose, &site.park.path("node-1")));
    // Waiting for the dead endpoint would cost it one request for each of these.
    for register in 1..=4 {
        received(&office, &site.correct(register));
    }
    assert!((1..4).contains(&dead.inbox().requests.len()));
    site.wait_until_pending("busy", 4);
    busy.inbox().fault = None;
    site.wait_until_pending("busy", 0);
    assert_eq!(busy.inbox().text.matches("misread").count(), 4);
    site.wait_until_pending("moved", 4);
    assert!(elsewhere.inbox().requests.is_empty());
    let output =
        fs::read_to_string(site.park.path("node-1/stderr.log")).unwrap() + &metrics(&site.nodes[0]);
    assert!(output.contains("errcode -1") && output.contains("HTTP 303"));
    assert!(!output.contains(TOKEN) && !output.contains(SECRET));
}

#[test]
fn test_webhook_command_reports_whether_the_service_accepted_the_message() {
    let mut park = Park::new(1);
    for (format, mistyped, error) in [
        ("json", SECRET, "401"),
        ("wecom", TOKEN, "93000"),
        ("dingtalk", SECRET, "310000"),
        ("dingtalk", KEYWORD, "310000"),
    ] {
        let service = Service::start(format);
        let right = service.config("group", ALL);
        let [wrong, right] = [right.replace(mistyped, &"A".repeat(32)), right].map(|config| {
            configure(&mut park, &config);
            let mut command = Command::new(env!("CARGO_BIN_EXE_wattled"));
            command
                .args(["test-webhook", "group", "--config"])
                .arg(park.config_path(1));
            command.output().unwrap()
        });
        assert_eq!(
            (wrong.status.code(), right.status.code()),
            (Some(1), Some(0)),
            "{right:?}"
        );
        assert!(String::from_utf8(wrong.stderr).unwrap().contains(error));
    }
    fs::set_permissions(park.path("webhooks.toml"), Permissions::from_mode(0o644)).unwrap();
    assert_eq!(park.start_failing(1).0, Some(3));
}
