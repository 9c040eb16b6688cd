//! All routes with their handlers and documentation. Both the router and the OpenAPI description
//! are built from this list.

mod efficiency;
mod invitations;
mod machines;
mod own;
mod signed;

use super::operation::{Content, Operation};
use super::{Api, clock, event, health, market, metrics, openapi, outlook, park, registry, trust};
use axum::routing::{MethodRouter, get, post};
use serde_json::{Map, Value};
use wattle_client::api::{
    Book, ContractEstimates, EventOutcome, EventPending, EventReceipts, EventState, KeyStatus,
    OrderBooks, Outlook, PriceIndex, Prices, RegisteredIdentifiers, RegisteredKeys, Registry,
    Status, TrustUpdate,
};
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;

/// A path of the router, with its operations as they are described.
pub(super) struct Route {
    /// The path pattern in the router.
    pub(super) at: &'static str,
    /// The handler.
    pub(super) handler: MethodRouter<Api>,
    /// Each operation with its OpenAPI path.
    pub(super) operations: Vec<(&'static str, Operation)>,
}

/// Paths of one purpose.
pub(super) struct Group {
    /// Its name.
    pub(super) name: &'static str,
    /// What it is for.
    pub(super) text: &'static str,
    /// Its paths.
    pub(super) routes: Vec<Route>,
}

fn route(at: &'static str, handler: MethodRouter<Api>, operation: Operation) -> Route {
    Route {
        at,
        handler,
        operations: vec![(at, operation)],
    }
}

/// All groups, in the order in which they are described.
pub(super) fn groups() -> Vec<Group> {
    let group = |name, text, routes| Group { name, text, routes };
    vec![
        group(
            "Events",
            "Submit signed events and check their results.",
            events(),
        ),
        group(
            "Park",
            "Registered participants, equipment and keys.",
            registry(),
        ),
        group(
            "Market",
            "Market data, available to tenants and administrative roles.",
            market(),
        ),
        group(
            "Participants",
            "Account data, available to the participant and administrative roles.",
            own::participants(),
        ),
        group("Meters", "Meter readings and faults.", own::meters()),
        group(
            "Efficiency",
            "Analysis of measured consumption.",
            efficiency::routes(),
        ),
        group("Browsers", "Browser sign-in.", own::sessions()),
        group(
            "Invitations",
            "Enrollment of browser keys.",
            invitations::routes(),
        ),
        group("Offices", "Data for administrative roles.", own::offices()),
        group(
            "Log",
            "The signed ledger in C2SP format, and its witnesses.",
            signed::log(),
        ),
        group(
            "Evidence",
            "Evidence of double-signing.",
            signed::evidence(),
        ),
        group(
            "Node",
            "Node status, health and metrics.",
            node().into_iter().chain(machines::routes()).collect(),
        ),
    ]
}

fn events() -> Vec<Route> {
    let lookup = Operation::get(
        "Get an event's status",
        "`state` is `committed` or `pending`.",
    )
    .path::<Hash>("hash", "SHA-256 of the event's bytes.")
    .json::<EventState>()
    .refuses(
        404,
        "The event was not found. It is safe to resend the same bytes.",
    );
    let receipts = Operation::get(
        "Get receipts for an unsealed event",
        "A receipt lets you prove later that the park omitted an event.",
    )
    .path::<Hash>("hash", "SHA-256 of the event's bytes.")
    .json::<EventReceipts>()
    .refuses(
        404,
        "The event is already sealed, or this node never accepted it.",
    );
    vec![
        route("/v1/events", post(event::submit), submit()),
        route("/v1/events/{hash}", get(event::lookup), lookup),
        route("/v1/events/{hash}/receipts", get(event::receipts), receipts),
    ]
}

fn submit() -> Operation {
    Operation::post(
        "Submit a signed event",
        "The event is signed, so the request needs no signature. Submission is idempotent: \
         resending the same bytes to any node applies the event once and returns the same \
         result. With the header `Prefer: return=minimal`, the node signs no receipt.",
    )
    .optional_query::<u64>(
        "wait_ms",
        "Time to wait for the result, in milliseconds, capped at 15,000. If omitted, the node \
         responds as soon as the event is on disk.",
    )
    .body(
        Content::Bytes,
        "The event's bytes, at most 60,000 (`docs/reference/formats.md`, section 5).",
    )
    .answers(
        200,
        Content::of::<EventOutcome>(),
        "The event is recorded. Check each of `items` for a rejection.",
    )
    .answers(
        202,
        Content::of::<EventPending>(),
        "The event is stored and being forwarded to the leader. Poll for its result.",
    )
    .refuses(
        409,
        "The sequence number is out of order (`wrong_sequence`) or already used \
         (`sequence_used`), or a node does not support the event (`nodes_too_old`).",
    )
    .refuses(
        410,
        "The event was recorded, but its result is no longer cached.",
    )
    .refuses(413, "The event is too large.")
    .refuses(
        422,
        "The signature is invalid, or the key is unregistered or unauthorized.",
    )
    .refuses(
        429,
        "The key or node has too many pending events. Resend the same bytes later.",
    )
    .refuses(
        503,
        "The node has no leader or is shutting down. Send the same bytes to another node.",
    )
    .refuses(
        507,
        "Submissions are suspended until a lagging node recovers.",
    )
}

fn registry() -> Vec<Route> {
    let key = Operation::get(
        "Get a signing key's status",
        "Use `next_sequence` as the sequence number of the key's next event.",
    )
    .path::<PublicKey>("key", "The public key.")
    .json::<KeyStatus>()
    .refuses(404, "The key is not registered.");
    vec![
        route(
            "/v1/registry",
            get(registry::registry),
            Operation::get(
                "List participants, metering points, meters, nodes and prices",
                "Prices and terms apply to the interval with the next gate closure. A tenant gets \
                 the park's terms, the participants' names, its own points, meters, leases and \
                 tariffs, and `neighborhood`. A meter gets the park's terms, itself, its \
                 tenant's name and its point's connection. A meter reader gets that for each meter \
                 of its round.",
            )
            .signed("The key is not active.")
            .json::<Registry>(),
        ),
        route(
            "/v1/park",
            get(registry::park),
            Operation::get(
                "List the park's nodes, rules and terms",
                "This is the public part of the registry. It has no participant, point or meter.",
            )
            .json::<Registry>(),
        ),
        route(
            "/v1/identifiers",
            get(registry::identifiers),
            Operation::get(
                "List external identifiers",
                "Asset numbers of meters and codes of plants, with their periods of validity. A \
                 tenant or a meter gets only its own.",
            )
            .signed("The key is not active.")
            .json::<RegisteredIdentifiers>(),
        ),
        route(
            "/v1/keys",
            get(registry::keys),
            Operation::get(
                "List current and former signing keys",
                "Ordered by key. The offices' and the nodes' keys are public. A signed request also \
                 gets its holder's keys, or all of them with an administrative key. Office browsers \
                 are listed only in `/v1/browser-keys`.",
            )
            .json::<RegisteredKeys>(),
        ),
        route("/v1/keys/{key}", get(registry::key), key),
        route(
            "/v1/genesis",
            get(park::genesis),
            Operation::get(
                "Get the park's genesis record",
                "The SHA-256 of these bytes is the park id (`docs/reference/formats.md`, section 4).",
            )
            .answers(200, Content::Bytes, "The signed genesis record."),
        ),
    ]
}

fn market() -> Vec<Route> {
    const FORBIDDEN: &str = "The key belongs neither to a tenant nor to an administrative role.";
    vec![
        route(
            "/v1/book",
            get(market::book),
            Operation::get(
                "Get an interval's order book",
                "Orders are anonymous and aggregated by price.",
            )
            .query::<DeliveryInterval>("interval", "The delivery interval.")
            .signed(FORBIDDEN)
            .json::<Book>(),
        ),
        route(
            "/v1/order-books",
            get(market::order_books),
            Operation::get(
                "List a period's order books",
                "Intervals without orders are left out, and equal neighbors are merged.",
            )
            .period()
            .signed(FORBIDDEN)
            .json::<OrderBooks>(),
        ),
        route(
            "/v1/prices",
            get(market::prices),
            Operation::get(
                "List clearing results",
                "Prices and volumes of each interval. Only administrative roles get the pool's volume.",
            )
            .period()
            .optional_query::<bool>(
                "draft",
                "Whether the pool of open months includes late readings, as the draft does.",
            )
            .signed(FORBIDDEN)
            .json::<Prices>(),
        ),
        route(
            "/v1/price-index",
            get(market::price_index),
            Operation::get(
                "Get the price index",
                "One entry for each local day of the period.",
            )
            .period()
            .signed(FORBIDDEN)
            .json::<PriceIndex>(),
        ),
        route(
            "/v1/outlook",
            get(outlook::outlook),
            Operation::get(
                "Get the pool's expected prices",
                "They follow from last week's results, or else from the registered ratings.",
            )
            .period()
            .optional_query::<PointId>("battery", "A point of the key's holder that has a battery.")
            .signed(FORBIDDEN)
            .json::<Outlook>()
            .refuses(404, "The battery's point is not registered."),
        ),
        route(
            "/v1/outlook/contracts",
            get(outlook::contracts),
            Operation::get(
                "Estimate the contracts that are offered to a participant",
                "Each is applied to the participant's last month.",
            )
            .query::<ParticipantId>("participant", "The buyer.")
            .signed("The key cannot read this participant's data.")
            .json::<ContractEstimates>(),
        ),
    ]
}

fn node() -> Vec<Route> {
    let ready = Operation::get("Check readiness", "For load balancers.")
        .optional_query::<String>("verbose", "If present, with any value, lists every check.")
        .answers(200, Content::Text, "The node is ready.")
        .answers(
            503,
            Content::Text,
            "The node is not ready. The body lists the failed checks.",
        )
        .answers(503, Content::Problem, "");
    vec![
        route(
            "/v1/status",
            get(park::status),
            Operation::get(
                "Get node and park status",
                "The data shown by `wattle node status`.",
            )
            .json::<Status>(),
        ),
        route(
            "/livez",
            get(health::livez),
            Operation::get("Check liveness", "For process supervisors.").answers(
                200,
                Content::Text,
                "The node is running.",
            ),
        ),
        route("/v1/time", post(clock::confirm), confirm_time()),
        route(
            "/v1/tls-certificate",
            post(trust::install),
            Operation::post(
                "Install a TLS certificate",
                "It must be for the node's existing key, and is served at once.",
            )
            .query::<wattle_formats::hash::Hash>("sha256", "The hash of the body.")
            .optional_query::<bool>(
                "ignore_clock",
                "Whether to accept a certificate that is not yet valid.",
            )
            .body(Content::Bytes, "The certificate and its chain, in PEM.")
            .signed("The key is not a registrar's.")
            .done("The certificate was installed.")
            .refuses(404, "The node does not use TLS."),
        ),
        route(
            "/v1/trust",
            get(trust::trust),
            Operation::get(
                "Get changes to the TLS trust roots",
                "Signed events that lead from the genesis to the active registrar keys.",
            )
            .json::<TrustUpdate>()
            .refuses(404, "The node does not use TLS."),
        ),
        route("/readyz", get(health::readyz), ready),
        route(
            "/metrics",
            get(metrics::metrics),
            Operation::get("Get Prometheus metrics", "Metric names are stable.").answers(
                200,
                Content::Text,
                "Prometheus text format.",
            ),
        ),
        route(
            "/openapi.json",
            get(openapi::openapi),
            Operation::get("Get this OpenAPI description", "OpenAPI 3.1.")
                .json::<Map<String, Value>>(),
        ),
    ]
}

fn confirm_time() -> Operation {
    Operation::post(
        "Confirm the current time",
        "Ends a hold on ledger time after an outage. The node informs its peers.",
    )
    .query::<u64>("time_ms", "The current time, in milliseconds since 1970.")
    .optional_query::<bool>("hold_month_close", "Keep months open for another day.")
    .signed("The key is not a registrar or treasurer key.")
    .done("The time is confirmed.")
    .refuses(409, "The node's clock differs by more than 5 minutes.")
}
