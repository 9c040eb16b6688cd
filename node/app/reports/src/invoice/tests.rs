//! Bills under the rules before billing. testnet/tests/accounting.rs covers the billing rules.

use serde_json::{Value, from_value, json};
use wattle_formats::keys::PublicKey;

use super::*;

const MILLI: i64 = 1_000_000;

/// Lines of 16.404, 960.163 and 100.002. The tenant paid 500, and used 40 before invoicing began.
fn invoices() -> Value {
    json!({
        "participant": 2,
        "invoices": [{
            "leaf": 77, "month": "2026-07",
            "postings": [{ "kind": PostingKind::Grid, "amount": -16_404 * MILLI }],
            "points": [{
                "leaf": 75, "point": 2, "need": 6_001, "at": 1_980_928,
                "demand": 960_163 * MILLI, "fee": 100_002 * MILLI,
            }],
            "demand": 960_163 * MILLI, "fees": 100_002 * MILLI, "gross": 1_076_569 * MILLI,
            "vat_basis_points": 1_300, "vat": 0, "grid_alone": 0, "covers": [],
        }],
        "account": {
            "balance": -700_569 * MILLI, "open_months": -84_000 * MILLI,
            "payments": [{ "leaf": 9, "time_ms": 0, "amount": 500_000 * MILLI }],
            "notes": [], "adjustments": [], "details": [], "landlord_details": [],
        },
        "log": { "committed": 92, "sealed": 77 },
    })
}

fn bill(invoices: Value) -> Option<Bill> {
    let registry = json!({
        "park": "00".repeat(32), "participants": [{ "id": 2, "name": "<b>mill</b>" }],
        "points": [], "meters": [], "nodes": [], "tariffs": [],
        "terms": { "feed_in": 0, "export": 0, "wheeling": 0 },
        "factor": { "name": "f", "year": 2022, "milligrams_per_kwh": 0, "source": "s" },
        "boundary": [], "month_terms": [], "calendars": [], "fixed_terms": [], "halted": false,
        "log": { "committed": 0, "sealed": 0 },
    });
    let registry: Registry = from_value(registry).unwrap();
    let key = PublicKey([0; 32]);
    let park = GenesisBody {
        version: 0,
        name: "park".to_owned(),
        utc_offset_minutes: 480,
        first_interval: DeliveryInterval(0),
        registrar: key,
        treasurer: key,
        regulator: key,
        nodes: Vec::new(),
        terms: registry.terms,
        tariffs: Vec::new(),
        factor: registry.factor.clone(),
    };
    let customer = Customer::new(
        from_value(invoices).unwrap(),
        &registry,
        (Date::default(), 480),
    );
    let invoice = customer.invoices.invoices[0].clone();
    Bill::new(
        (&park, &registry),
        &customer,
        (invoice, None),
        Some(Vec::new()),
    )
}

#[test]
fn bill_csv_has_exact_amounts_and_rounded_amounts_that_add_up() {
    let mut csv = Vec::new();
    bill(invoices()).unwrap().write_csv(&mut csv).unwrap();
    let csv = String::from_utf8(csv).unwrap();
    let rows = csv
        .lines()
        .skip(1)
        .map(|line| line.split(',').collect::<Vec<_>>());
    let rows: Vec<_> = rows
        .map(|row| [row[3], row[6], row[7], row[row.len() - 2]])
        .collect();
    assert_eq!(
        rows,
        [
            ["grid", "16404000000", "committed", "16.41"],
            ["demand", "960163000000", "sealed", "960.16"],
            ["fee", "100002000000", "sealed", "100.00"],
        ]
    );
}

#[test]
fn html_bill_shows_the_amount_due_and_loads_no_external_resources() {
    let mut page = Vec::new();
    bill(invoices())
        .unwrap()
        .document()
        .write_html(&mut page)
        .unwrap();
    let page = String::from_utf8(page).unwrap();
    for part in [
        "1,076.57",
        "616.57",
        "700.57",
        "2026-08-08",
        "2026-08-23",
        "24.004 kW",
        "2026-07-01 00:00",
        "&lt;b&gt;mill",
    ] {
        assert!(page.contains(part), "no {part} in {page}");
    }
    for part in ["<b>mill", "<script", "http://", "https://", "src=", "href="] {
        assert!(!page.contains(part), "{part}");
    }
}

#[test]
fn bill_is_not_built_if_its_lines_do_not_add_up_to_the_total() {
    let mut wrong = invoices();
    wrong["invoices"][0]["gross"] = json!(1_076_569 * MILLI + 1);
    assert!(bill(wrong).is_none());
}

#[test]
fn payment_code_of_an_older_bill_asks_only_for_what_is_still_unpaid() {
    let printed = |paid: i64| {
        let mut all = invoices();
        let mut august = all["invoices"][0].clone();
        august["leaf"] = json!(90);
        august["month"] = json!("2026-08");
        all["invoices"].as_array_mut().unwrap().push(august);
        let payment = json!({ "leaf": 80, "time_ms": 0, "amount": paid * MILLI });
        all["account"]["payments"]
            .as_array_mut()
            .unwrap()
            .push(payment);
        all["account"]["balance"] = json!((paid - 700_569 - 1_076_569) * MILLI);

        let mut july = bill(all).unwrap();
        july.payment_options.code = "wxp://park".to_owned();
        let mut page = Vec::new();
        july.document().write_html(&mut page).unwrap();
        String::from_utf8(page).unwrap()
    };

    assert!(printed(300_000).contains("Scan to pay 316.57"));
    assert!(!printed(616_570).contains("Scan to pay"));
}
