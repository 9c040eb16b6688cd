//! Routes that require a participant's, meter's or administrative key.

use super::super::operation::{Content, Operation};
use super::super::{
    billing, browser_keys, bundles, certificate, corrections, days, declarations, draft, green,
    months, notice, pages, private, readings, references, statement,
};
use super::{Route, route};
use crate::api::reconciliation;
use axum::routing::{get, post};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use std::borrow::Cow;
use wattle_client::api::ReconciliationResponse;
use wattle_client::api::{
    Balance, BillingStatus, BrowserKeys, Bundles, CertificateRecord, Certificates, Corrections,
    Days, Declarations, DraftResponse, Entries, GreenMonth, Invoices, MeterReading, MeterRegisters,
    MonthsReport, OpenOrders, References, SessionTicket, Statement, Trades, UnconfirmedDeposits,
};
use wattle_formats::certificate::CertificateId;
use wattle_formats::hash::Hash;
use wattle_formats::registration::{MeterId, ParticipantId};
use wattle_market::interval::DeliveryInterval;

/// Routes for one participant's data.
pub(super) fn participants() -> Vec<Route> {
    let own = |summary, text| Operation::get(summary, text).private();
    vec![
        route(
            "/v1/balance",
            get(private::balance),
            own(
                "Money",
                "The account balance and the funds available for new orders.",
            )
            .json::<Balance>()
            .refuses(404, "The participant was not found."),
        ),
        route(
            "/v1/orders",
            get(private::orders),
            own("Open orders", "Orders that have not reached gate closure.").json::<OpenOrders>(),
        ),
        route(
            "/v1/trades",
            get(private::trades),
            own("List trades", "Filled orders for delivery in the period.")
                .period()
                .optional_query::<bool>(
                    "lapsed",
                    "Whether to list the orders that closed without any fill instead.",
                )
                .json::<Trades>(),
        ),
        route(
            "/v1/bundles",
            get(bundles::bundles),
            own(
                "List block orders",
                "All open block orders, and those auctioned for the period.",
            )
            .period()
            .json::<Bundles>(),
        ),
        route(
            "/v1/statement",
            get(statement::statement),
            own(
                "Get a statement",
                "Settled intervals with their amounts, and other account transactions.",
            )
            .period()
            .optional_query::<bool>(
                "draft",
                "Whether open months include the draft's adjustments, whose `leaf` is 0.",
            )
            .json::<Statement>(),
        ),
        route(
            "/v1/closing-balance",
            get(crate::api::closing_balance::closing_balance),
            own(
                "Get a statement's closing balance",
                "The current balance, less everything on the statements of later intervals.",
            )
            .query::<DeliveryInterval>("interval", "The statement's last interval.")
            .json::<wattle_client::api::ClosingBalance>(),
        ),
        route(
            "/v1/days",
            get(days::days),
            own(
                "List daily totals",
                "Energy by source and net amount for each local day with settled intervals. \
                 Closed months are restated, and open months use the latest draft.",
            )
            .query::<DeliveryInterval>("from", "The first interval.")
            .query::<DeliveryInterval>("to", "The last interval. After 32 days, `next` continues.")
            .json::<Days>(),
        ),
        route(
            "/v1/green",
            get(green::green),
            own(
                "Get monthly green energy",
                "Green energy allocated to the participant's points in proportion to usage, and \
                 park totals.",
            )
            .query::<DeliveryInterval>("interval", "Any interval of the local month.")
            .json::<GreenMonth>(),
        ),
        route(
            "/v1/invoices",
            get(months::invoices),
            own("Invoices", "One for each closed month.").json::<Invoices>(),
        ),
        route(
            "/v1/certificates",
            get(certificate::certificates),
            own(
                "List park certificates",
                "The participant's holdings of certificates generated in the period.",
            )
            .period()
            .json::<Certificates>(),
        ),
        route(
            "/v1/certificates/{id}",
            get(certificate::certificate),
            one_certificate(),
        ),
    ]
}

fn one_certificate() -> Operation {
    Operation::get(
        "Get a park certificate",
        "Available to its producer, its holders and administrative roles.",
    )
    .private()
    .path::<CertificateId>("id", "The certificate ID.")
    .json::<CertificateRecord>()
    .refuses(404, "The participant has no such certificate.")
}

/// What meters have reported.
pub(super) fn meters() -> Vec<Route> {
    let readings = Operation::get(
        "Get meter readings",
        "Use `interval` for one reading, or `from` and `to` for a range. The meter's key and \
         administrative roles can use both forms. The meter's tenant can only use `interval`.",
    )
    .signed("The key cannot access this meter.")
    .query::<MeterId>("meter", "The meter ID.")
    .optional_query::<DeliveryInterval>(
        "interval",
        "The interval whose closing reading is requested.",
    )
    .optional_query::<DeliveryInterval>("from", "The first interval of the range.")
    .optional_query::<DeliveryInterval>(
        "to",
        "The last interval of the range, at most 3,840 after the first.",
    )
    .answers(
        200,
        Content::Json(|types| {
            let one = types.subschema_for::<MeterReading>();
            let many = types.subschema_for::<MeterRegisters>();
            json_schema!({ "anyOf": [one, many] })
        }),
        "One reading for `interval`, or a list for `from` and `to`.",
    )
    .refuses(404, "The meter was not found.");
    let notice = Operation::post(
        "Report a meter fault",
        "The node shows the notice to the operator until it is replaced. An empty body clears it.",
    )
    .signed("The key does not belong to this meter.")
    .path::<MeterId>("meter", "The meter ID.")
    .query::<Hash>(
        "sha256",
        "SHA-256 of the text, so that the signature covers it.",
    )
    .body(
        Content::Text,
        "At most 500 bytes without control characters.",
    )
    .done("The notice was accepted.")
    .refuses(413, "The text is too long.");
    vec![
        route("/v1/readings", get(readings::reading), readings),
        route("/v1/meters/{meter}/notice", post(notice::notice), notice),
    ]
}

/// Routes for browser sign-in.
pub(super) fn sessions() -> Vec<Route> {
    let ticket = Operation::post(
        "Create a browser sign-in ticket",
        "The ticket is single-use and valid for one minute on this node. Opening \
         `/open?ticket=…` starts a one-hour, read-only session with the key's permissions.",
    )
    .signed("The key has no read access.")
    .json::<SessionTicket>();
    vec![route("/v1/sessions", post(pages::ticket), ticket)]
}

/// Routes for park-wide data.
pub(super) fn offices() -> Vec<Route> {
    let scoped = |summary, text| {
        Operation::get(summary, text)
            .signed("The key cannot access this participant's data.")
            .optional_query::<ParticipantId>(
                "participant",
                "Default: everyone whom the key can access.",
            )
    };
    vec![
        route(
            "/v1/billing",
            get(billing::status),
            scoped(
                "Get the billing status",
                "Unclosed months, pending notes and solar contracts.",
            )
            .json::<BillingStatus>(),
        ),
        route(
            "/v1/declarations",
            get(declarations::declarations),
            scoped(
                "List yearly declarations",
                "A participant's declared figures, such as its purchases of green power. An \
                 administrative key that names no participant gets the park's.",
            )
            .query::<u16>("year", "The calendar year.")
            .json::<Declarations>(),
        ),
        route(
            "/v1/corrections",
            get(billing::corrections),
            scoped(
                "List corrections",
                "Metering corrections, backdated changes, notes and disputes.",
            )
            .json::<Corrections>(),
        ),
        route(
            "/v1/disputes",
            get(crate::api::disputes::disputes),
            scoped("List disputes", "Each with the office's answers.")
                .json::<wattle_client::api::Disputes>(),
        ),
        route(
            "/v1/requests",
            get(crate::api::requests::requests),
            Operation::get(
                "List waiting requests",
                "Forms that office browsers prepared for `wattle sign`.",
            )
            .signed("The key does not have an administrative role.")
            .json::<wattle_client::api::Requests>(),
        ),
        route(
            "/v1/changes",
            get(crate::api::changes::changes),
            Operation::get(
                "List what browsers changed",
                "The months that the treasurer should see, with each bill beside its usual amount.",
            )
            .signed("The key does not have an administrative role.")
            .optional_query::<u32>(
                "participant",
                "Return this payee's statement since its last payout instead.",
            )
            .optional_query::<u64>("min_entries", "As for `/v1/draft`.")
            .optional_query::<bool>(
                "own_tariffs",
                "Return only the versions of the park's tariff that no utility bill has set.",
            )
            .json::<wattle_client::api::ChangeReport>(),
        ),
        route(
            "/v1/draft",
            get(draft::draft),
            scoped(
                "Get draft bills",
                "Unclosed months on current data. A tenant's draft may lack the routine readings of \
                 the last hour, and `calculated_ms` is its time.",
            )
            .optional_query::<u64>(
                "min_entries",
                "Accept a draft of at least this ledger size (default: the current size). \
                 Keep it constant while polling.",
            )
            .json::<DraftResponse>(),
        ),
        route(
            "/v1/months",
            get(months::months),
            Operation::get(
                "List closed months",
                "Includes the park's own accounts. Administrative roles also see participants in \
                 default.",
            )
            .signed("The key does not belong to a participant or an administrative role.")
            .json::<MonthsReport>(),
        ),
        route(
            "/v1/reconciliation",
            get(reconciliation::month),
            Operation::get(
                "Reconcile a month",
                "The energy balance, margin, receivables and checks of a closed month or a draft.",
            )
            .signed("The key does not have an administrative role.")
            .query::<RequestedMonth>("month", "The billing month.")
            .optional_query::<u64>("min_entries", "As for `/v1/draft`.")
            .json::<ReconciliationResponse>(),
        ),
        route(
            "/v1/corrections/{hash}",
            get(corrections::inputs),
            Operation::get(
                "Get the inputs of a correction",
                "The JSON document that its records hold.",
            )
            .signed("The key does not have an administrative role.")
            .path::<Hash>("hash", "The evidence hash that its notes cite.")
            .answers(200, Content::Bytes, "The inputs.")
            .refuses(404, "The ledger has no complete correction with this hash."),
        ),
        route(
            "/v1/state",
            get(corrections::state),
            Operation::get(
                "Get a snapshot of the ledger's state",
                "The current state, or that in which one of the last 13 months was locked.",
            )
            .signed("The key does not have an administrative role.")
            .optional_query::<RequestedMonth>("month", "The locked or closed month.")
            .answers(200, Content::Bytes, "The snapshot.")
            .refuses(404, "This node has not kept that month's state."),
        ),
        route(
            "/v1/books",
            get(corrections::books),
            Operation::get(
                "Get the books of the closed months",
                "With the state, they let `wattle` draft and check a month as the node does. Their \
                 encoding is internal.",
            )
            .signed("The key does not have an administrative role.")
            .answers(200, Content::Bytes, "The books."),
        ),
        route(
            "/v1/browser-keys",
            get(browser_keys::keys),
            Operation::get(
                "List browser keys",
                "Active keys with their limits. A tenant sees only their own.",
            )
            .signed("The key does not belong to a participant or an administrative role.")
            .json::<BrowserKeys>(),
        ),
        route(
            "/v1/unconfirmed-deposits",
            get(browser_keys::deposits),
            Operation::get(
                "List unconfirmed deposits",
                "Deposits entered in a browser. A tenant sees only their own.",
            )
            .signed("The key does not belong to a participant or an administrative role.")
            .json::<UnconfirmedDeposits>(),
        ),
        route(
            "/v1/unconfirmed-notes",
            get(browser_keys::notes),
            Operation::get(
                "List unconfirmed credit notes",
                "Credit notes signed in a browser. A tenant sees only their own.",
            )
            .signed("The key does not belong to a participant or an administrative role.")
            .json::<UnconfirmedDeposits>(),
        ),
        route(
            "/v1/references/{hash}",
            get(references::references),
            Operation::get(
                "Find deposits and withdrawals by reference",
                "Check before recording a payment to avoid duplicates.",
            )
            .admin_only()
            .path::<Hash>("hash", "SHA-256 of the bank's reference.")
            .json::<References>(),
        ),
        route(
            "/v1/log",
            get(crate::api::follow::log),
            Operation::get(
                "Follow the ledger",
                "Up to 1,000 entries in plain words. To follow, repeat it with `next` and \
                 `restores` from the previous page. Beyond 32 waiting requests, a node answers \
                 429, and after a restore 409.",
            )
            .signed("The key has no administrative role, and is not that of `participant`.")
            .query::<u64>("from", "Index of the first entry.")
            .optional_query::<u32>(
                "participant",
                "Only the entries of this participant's view. Such a request does not wait.",
            )
            .optional_query::<u64>("wait_ms", "Wait for that entry, at most 5,000 ms.")
            .optional_query::<u64>("restores", "The value from the previous page.")
            .optional_query::<String>("lang", "`en` or `zh`.")
            .json::<wattle_client::api::LogPage>()
            .refuses(409, "The park was restored since the previous page."),
        ),
        route(
            "/v1/surplus",
            get(crate::api::surplus::surplus),
            Operation::get(
                "Get the unsold solar energy",
                "By hour of the day, with late readings.",
            )
            .signed("The key does not belong to a participant or an administrative role.")
            .json::<wattle_client::api::Surplus>(),
        ),
        route(
            "/v1/entries",
            get(private::entries),
            Operation::get(
                "List ledger entries as JSON",
                "`docs/reference/formats.md` defines `value` for each entry type. \
                 To verify the ledger, \
                 use its tiles.",
            )
            .admin_only()
            .query::<u64>("from", "Index of the first entry.")
            .optional_query::<u64>("count", "Number of entries, capped at 1,000.")
            .json::<Entries>(),
        ),
    ]
}

/// A month in a query. An answer can also hold the far later month of an extreme interval.
struct RequestedMonth;

impl JsonSchema for RequestedMonth {
    fn schema_name() -> Cow<'static, str> {
        "RequestedMonth".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "description": "A month, such as `2026-07`.",
            "type": "string",
            "pattern": "^[0-9]{4}-(0[1-9]|1[0-2])$",
        })
    }
}
