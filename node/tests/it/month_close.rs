use crate::described::ask_everything;
use crate::market::{BUYER, SELLER, meter_key, register, submit_reading, tenant};
use crate::park::{Node, Park, submit, wait_for};
use wattle_client::Client;
use wattle_client::api::{ChargeKind, Invoice, SettledLine};
use wattle_formats::billing::{MonthCloseTerms, UtilityBill};
use wattle_formats::event::{Action, Reading};
use wattle_formats::hash::Hash;
use wattle_formats::registration::{BoundaryMeter, MeterId, MeterKind, RuleSet};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::invoice::MonthPrices;
use wattle_market::point::PointId;
use wattle_market::units::{Money, WattHours};

/// 2026-07-31 23:45 in Shanghai: the last interval of its month, and the only one that counts.
const LAST: DeliveryInterval = DeliveryInterval(1_980_928 + 31 * 96 - 1);
const JULY: LocalMonth = LocalMonth(2026 * 12 + 6);
const YUAN: i64 = Money::YUAN.0;

fn rules(park: &Park, client: &Client) {
    let mut registrar = park.author(client, &park.registrar);
    let terms = MonthCloseTerms {
        prices: MonthPrices {
            demand: 40_000_000,
            fee: Money(10 * YUAN),
            vat_basis_points: 1_300,
        },
        residue_owner: SELLER,
    };
    let boundary = BoundaryMeter {
        id: MeterId(9),
        kind: MeterKind::Import,
        key: meter_key(9).public(),
        from: LAST,
        register: WattHours(500),
        rated_w: 400_000,
    };
    let from = LAST;
    for action in [
        Action::SetMonthClose { from, terms },
        Action::ActivateRules {
            rules: RuleSet::MonthClose,
            from,
        },
        Action::RegisterBoundaryMeter(boundary),
    ] {
        submit(client, &mut registrar, action);
    }
    for point in [SELLER, BUYER].map(|id| PointId(id.0)) {
        let from = LAST.next();
        submit(client, &mut registrar, Action::EndPoint { point, from });
    }
}

fn read(park: &Park, client: &Client) {
    park.advance_to(LAST.end());
    for (meter, register) in [(1, 15_000), (2, 3_000), (3, 14_000), (9, 2_520)] {
        let mut author = park.author(client, &meter_key(meter));
        let reading = Reading {
            interval: LAST,
            register: WattHours(register),
        };
        submit_reading(client, &mut author, reading);
    }
}

/// Checks that the buyer's statement adds up to the balance.
fn statement_is_the_balance(client: &Client) {
    let from = LAST.minus(96);
    let to = LAST.plus(10 * 96);
    let statement = client.statement(BUYER, from, to).unwrap();
    let lines = statement.lines.iter().flat_map(SettledLine::postings);
    let lines: i64 = lines.map(|posting| posting.amount.0).sum();
    let funds: i64 = statement.funds.iter().map(|funds| funds.amount.0).sum();
    let charges: i64 = statement.charges.iter().map(|charge| charge.amount.0).sum();
    let balance = client.balance(BUYER).unwrap().balance.0;
    assert_eq!(lines + funds + charges, balance);
    assert_eq!(funds, 100 * YUAN);
    let closing = |last| client.closing_balance(BUYER, last).unwrap().balance.0;
    assert_eq!([from, to].map(closing), [0, balance]);
    let kinds: Vec<ChargeKind> = statement.charges.iter().map(|one| one.kind).collect();
    let expected = [ChargeKind::Demand, ChargeKind::Fees, ChargeKind::Covered];
    assert_eq!(kinds, expected[..kinds.len()]);
    // The daily totals agree with it, both when computed and when cached.
    for _ in 0..2 {
        let days = client.days(BUYER, from, to).unwrap().days;
        let credit: i64 = days.iter().map(|day| day.credit.0).sum();
        assert_eq!(credit, statement.credit.0);
        let used: i64 = days.iter().map(|day| day.used.0).sum();
        let parts = days.iter().map(|day| day.own.0 + day.park.0 + day.grid.0);
        assert_eq!(parts.sum::<i64>(), used);
        assert!(used > 0 && days.len() <= 2, "{days:?}");
    }
}

/// Checks that orders, trades, invoices and a default match the API description.
fn answers_are_described(park: &Park, node: &Node) {
    let values = [
        ("participant", BUYER.to_string()),
        ("meter", "1".to_owned()),
        ("interval", LAST.0.to_string()),
        ("from", LAST.0.to_string()),
        ("to", LAST.next().0.to_string()),
        ("key", tenant(BUYER).public().to_string()),
        ("id", format!("{}-{}", SELLER, LAST.0)),
        ("hash", Hash::ZERO.to_string()),
        ("size", node.status().tree_size.to_string()),
        ("level", "0".to_owned()),
        ("index", "000".to_owned()),
        ("width", "1".to_owned()),
    ];
    let answered = ask_everything(park, node, &values);
    for path in [
        "/v1/months",
        "/v1/invoices",
        "/v1/statement",
        "/v1/days",
        "/v1/readings",
    ] {
        assert!(answered.contains(path), "{path}: {answered:?}");
    }
}

#[test]
fn api_reports_a_closed_months_invoices_losses_utility_bill_and_payment_default() {
    let park = Park::stepped(LAST.minus(1));
    let node = park.start(1);
    let client = park.client(&[&node]);
    let mut registrar = park.author(&client, &park.registrar);
    let finals = Action::ActivateRules {
        rules: RuleSet::FinalRuns,
        from: LAST,
    };
    submit(&client, &mut registrar, finals);
    register(&park, &client, LAST);
    rules(&park, &client);
    read(&park, &client);
    let settled = LAST.settlement_due().plus_millis(60_000);
    park.advance_to(settled);
    wait_for("the settlement", || {
        (client.status().unwrap().log_time_ms >= settled).then_some(())
    });
    assert!(node.terminate().success());

    park.advance_to(LAST.final_run_due(480));
    let node = park.start(1);
    let buyer = park
        .client(&[&node])
        .with_credentials(park.credentials(&tenant(BUYER)));
    let invoice: Invoice = wait_for("the invoice", || {
        buyer.invoices(BUYER).unwrap().invoices.pop()
    });
    assert_eq!(invoice.month, JULY);
    assert_eq!(invoice.points.len(), 1);
    let point = invoice.points[0];
    assert_eq!((point.need, point.at), (WattHours(14_000), LAST));
    assert_eq!(point.demand, Money(56 * 40 * YUAN));
    let energy: i64 = invoice.postings.iter().map(|one| one.amount.0).sum();
    assert_eq!(invoice.gross.0, 2_250 * YUAN - energy);
    statement_is_the_balance(&buyer);
    let seen = buyer.months().unwrap();
    assert_eq!(
        (seen.months, seen.grid),
        (Vec::new(), None),
        "the totals are the only neighbor's"
    );

    let treasurer_of = |client: &Client| park.author(client, &park.treasurer);
    let office = park
        .client(&[&node])
        .with_credentials(park.credentials(&park.treasurer));
    let bill = UtilityBill {
        imported: WattHours(2_020),
        exported: WattHours(0),
        amount: Money(2_000 * YUAN),
        reference: "2026-07".to_owned(),
    };
    let month = JULY;
    let record = Action::RecordUtilityBill { month, bill };
    submit(&office, &mut treasurer_of(&office), record);
    let participant = BUYER;
    let declare = Action::DeclareDefault { participant, month };
    submit(&office, &mut treasurer_of(&office), declare);
    let months = office.months().unwrap();
    let closed = &months.months[0];
    assert_eq!(months.months.len(), 1);
    // 2,020 Wh came in, and the points took 14,000 less 12,000.
    assert_eq!(closed.imported, Some(WattHours(2_020)));
    assert_eq!(closed.losses, Some(WattHours(20)));
    let residue = closed.collected.0 - 2_000 * YUAN;
    assert_eq!(closed.residue, Some(Money(residue)));
    assert_eq!(
        (months.grid, months.residue),
        (Some(Money(0)), Some(Money(residue)))
    );
    assert_eq!(months.in_default[0].participant, BUYER);
    assert_eq!(buyer.months().unwrap().in_default, months.in_default);
    let covers = buyer.invoices(BUYER).unwrap().invoices.remove(0).covers;
    assert!(covers.iter().all(|one| one.kind == ChargeKind::Covered));
    let seller = park
        .client(&[&node])
        .with_credentials(park.credentials(&tenant(SELLER)));
    let seen = seller.months().unwrap();
    // The landlord's key is a tenant's too, and gets no more than one.
    assert_eq!((seen.months, seen.in_default), (Vec::new(), Vec::new()));
    let cuts = seller.invoices(SELLER).unwrap().invoices.remove(0).covers;
    let sum = |charges: &[wattle_client::api::Charge]| -> i64 {
        charges.iter().map(|charge| charge.amount.0).sum()
    };
    assert_eq!(sum(&covers), -sum(&cuts), "nothing was in the fund");
    statement_is_the_balance(&buyer);
    answers_are_described(&park, &node);
    assert!(node.terminate().success());
}
