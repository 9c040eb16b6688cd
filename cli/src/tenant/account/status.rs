//! `wattle status`, the default command: an account summary and the next steps.

use std::path::PathBuf;

use serde::Serialize;
use tr::tr;
use wattle_checks::participant::Whose;
use wattle_checks::price::{self, grid_price};
use wattle_client::api::{ClearedInterval, RegisteredPoint, Registry, Trade};
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::limits::ORDER_HORIZON_INTERVALS;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_formats::supply::SupplyContract;
use wattle_market::exposure::energy_per_interval;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::units::Price;
use wattle_reports::contracts::awaited_buyers;
use wattle_reports::labels::role_name;
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::text::printable;

use super::balance::AccountReport;
use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::park::{
    Park, REGISTRAR_KEY, REGULATOR_KEY, TENANT_KEY, TREASURER_KEY, open_outbox,
};
use crate::client::secret;
use crate::client::settings::Settings;
use crate::client::trade_table;

/// The number of fills that the summary lists.
const FILLS_MAX: usize = 4;

/// The summary.
#[derive(Debug, Serialize)]
struct Overview {
    park: String,
    park_display_name: Option<String>,
    park_time_ms: Timestamp,
    /// None: there is no key in the data folder.
    key: Option<PublicKey>,
    /// None: the park does not know the key.
    role: Option<Role>,
    participant: Option<Whose>,
    points: Vec<RegisteredPoint>,
    /// The next interval that takes orders.
    next_interval: DeliveryInterval,
    /// What the last auction with a price cleared at.
    last_price: Option<ClearedInterval>,
    balance: Option<AccountReport>,
    open_orders: usize,
    /// The expected pool price of the next interval.
    expected_pool_price: Option<Price>,
    /// The latest fills for delivery since yesterday.
    recent_fills: Vec<Trade>,
    /// The solar contracts that wait for this tenant's acceptance.
    waiting_offers: Vec<SupplyContract>,
    /// Signed events without outcome.
    waiting: usize,
}

pub(crate) fn run(settings: &Settings, output: &mut Output<'_>) -> Result<(), Failure> {
    if let Err(failure) = settings.urls() {
        if !output.is_json() {
            output.print(&(), |writer| writeln!(writer, "{}", beginning()))?;
        }
        return Err(failure);
    }
    let park = Park::open(settings)?;
    let registry = park.registry()?;
    let key = key(settings)?;
    let role = match &key {
        Some(key) => park.client.key(&key.public()).ok().map(|known| known.role),
        None => None,
    };
    let whose = match role {
        Some(Role::Tenant(participant) | Role::Delegate(participant)) => Some(participant),
        _ => None,
    };
    let overview = gathered(&park, settings, (&registry, key, role, whose))?;
    output.print(&overview, |writer| {
        writeln!(writer, "{}", text(&overview, &registry, &park))
    })
}

/// The first steps, shown when no node is named.
fn beginning() -> String {
    [
        tr!("Energy trading and billing for zero-carbon industrial parks"),
        String::new(),
        tr!("Tenant       wattle login URL (ask your park's operator for the address)"),
        tr!("Regulator    wattle verify DIR --policy FILE"),
        tr!("Operator     wattle park init --help"),
        tr!("Local demo   wattle-testnet run"),
        tr!("Help         wattle --help"),
        String::new(),
    ]
    .join("\n")
}

/// The user's key, whatever its role.
pub(super) fn key(settings: &Settings) -> Result<Option<SigningKey>, Failure> {
    key_file(settings)?
        .map(|path| secret::read_key(settings, &path))
        .transpose()
}

/// The file named by `--key`, or the first key in the data directory.
pub(super) fn key_file(settings: &Settings) -> Result<Option<PathBuf>, Failure> {
    for name in [TENANT_KEY, REGISTRAR_KEY, TREASURER_KEY, REGULATOR_KEY] {
        let path = settings.key_path(name)?;
        if settings.key.is_some() || path.is_file() {
            return Ok(Some(path));
        }
    }
    Ok(None)
}

type Known<'a> = (
    &'a Registry,
    Option<SigningKey>,
    Option<Role>,
    Option<ParticipantId>,
);

fn gathered(
    park: &Park<'_>,
    settings: &Settings,
    (registry, key, role, whose): Known<'_>,
) -> Result<Overview, Failure> {
    let next = park.next_open(None)?;
    let day = next.minus(DeliveryInterval::PER_DAY);
    let cleared = park.client.prices(day, next)?.intervals;
    let public = key.as_ref().map(SigningKey::public);
    let (mut balance, mut open_orders) = (None, 0);
    let (mut recent_fills, mut waiting_offers) = (Vec::new(), Vec::new());
    if let (Some(key), Some(whose)) = (key, whose) {
        let client = park.private_client(key)?;
        balance = Some(AccountReport::fetch(park, registry, &client, whose)?);
        open_orders = client.orders(whose)?.orders.len();
        recent_fills = client
            .trades(whose, day, next.plus(ORDER_HORIZON_INTERVALS))?
            .trades;
        recent_fills.drain(..recent_fills.len().saturating_sub(FILLS_MAX));
        waiting_offers = client.billing(Some(whose))?.unwrap_or_default().contracts;
    }
    let own = registry.points.iter();
    let own = own.filter(|known| Some(known.point.participant) == whose);
    waiting_offers.retain(|contract| {
        awaited_buyers(contract, next).any(|id| own.clone().any(|it| it.point.id == id))
    });
    Ok(Overview {
        expected_pool_price: price::pool_forecast(next, registry, &park.genesis),
        recent_fills,
        waiting_offers,
        park: park.genesis.body().name.clone(),
        park_display_name: registry.display_name.clone(),
        park_time_ms: park.status.park_time_ms,
        key: public,
        role,
        participant: whose.map(|whose| Whose::of(registry, whose)),
        points: own.cloned().collect(),
        next_interval: next,
        last_price: cleared.into_iter().rev().find(|one| one.price.is_some()),
        balance,
        open_orders,
        waiting: open_outbox(settings)?.waiting()?.len(),
    })
}

fn text(overview: &Overview, registry: &Registry, park: &Park<'_>) -> String {
    let now = wattle_words::moment::minute_text(overview.park_time_ms, park.offset());
    let name = printable(
        overview
            .park_display_name
            .as_ref()
            .unwrap_or(&overview.park),
    );
    let who = match (&overview.participant, &overview.role, &overview.key) {
        (Some(whose), ..) => printable(&whose.to_string()),
        (None, Some(role), _) => tr!("Role: {}", role_name(*role)),
        (None, None, Some(_)) => tr!("Key not registered yet"),
        (None, None, None) => tr!("No key created yet"),
    };
    let mut lines = vec![
        tr!("{1} · {0} · park time {2}", who, name, now),
        String::new(),
    ];
    if !overview.points.is_empty() {
        lines.push(points(overview, registry, park));
    }
    lines.extend(market(overview, registry, park));
    if overview.open_orders > 0 {
        lines.push(tr!("Orders       1 open: wattle orders"
            | "Orders       {n} open: wattle orders" % overview.open_orders));
    }
    for contract in &overview.waiting_offers {
        let plant = registry
            .points
            .iter()
            .find(|it| it.point.id == contract.offer.plant);
        let seller = plant.and_then(|it| park.office(registry).name(it.point.participant));
        lines.push(tr!(
            "Solar offer  from {0}: wattle billing contract accept {1}",
            printable(seller.unwrap_or_default()),
            contract.id
        ));
    }
    if overview.waiting > 0 {
        lines.push(tr!(
            "Pending      1 unconfirmed submission: wattle outbox resend"
                | "Pending      {n} unconfirmed submissions: wattle outbox resend"
                    % overview.waiting
        ));
    }
    lines.push(String::new());
    if !overview.recent_fills.is_empty() {
        lines.push(tr!("Recent fills (all of them: wattle trades)"));
        lines.push(rendered(&trade_table::table(park, &overview.recent_fills)));
    }
    if let Some(balance) = &overview.balance {
        let mut bytes = Vec::new();
        // Writing to memory does not fail.
        let _ = balance.write(&mut bytes);
        lines.push(String::from_utf8_lossy(&bytes).into_owned());
    }
    lines.extend(next_steps(overview));
    lines.join("\n")
}

fn points(overview: &Overview, registry: &Registry, park: &Park<'_>) -> String {
    let mut table = Table::new(&[
        &tr!("point"),
        &tr!(">max. buy, kWh"),
        &tr!(">max. sell, kWh"),
        &tr!(">retail price"),
        &tr!("surplus pool"),
    ]);
    for known in &overview.points {
        let most = |watts| shown::kwh(energy_per_interval(watts).0.into());
        let grid = grid_price(
            known.point.id,
            overview.next_interval,
            (registry, &park.genesis),
        );
        table.row(vec![
            known.point.id.0.to_string(),
            most(
                registry
                    .lease(&known.point, overview.next_interval)
                    .connection_w,
            ),
            most(known.point.generation_w),
            grid.map_or_else(|| "-".to_owned(), shown::price),
            match (&known.scheduled, known.enrolled) {
                (Some(_), _) => tr!("scheduled"),
                (None, true) => tr!("enrolled"),
                (None, false) => tr!("not enrolled"),
            },
        ]);
    }
    rendered(&table)
}

fn rendered(table: &Table) -> String {
    let mut bytes = Vec::new();
    // Writing to memory does not fail.
    let _ = table.write(&mut bytes, "");
    String::from_utf8_lossy(&bytes).into_owned()
}

fn market(overview: &Overview, registry: &Registry, park: &Park<'_>) -> Vec<String> {
    let next = overview.next_interval;
    let closes = wattle_words::moment::minute_text(next.gate_closure(), park.offset());
    let mut lines = vec![tr!(
        "Trading      {0} interval, gate closure at {1}",
        park.interval_text(next),
        closes
    )];
    lines.extend(
        overview
            .expected_pool_price
            .map(|it| tr!("Pool price   {} expected", shown::unit_price(it))),
    );
    if price::spot_at(registry, next).is_some() {
        lines.push(tr!(
            "Note         Grid prices are estimates until the spot price is published \
             after delivery"
        ));
    }
    if let Some((cleared, price)) = last_price(overview) {
        lines.push(tr!(
            "Last price   {0}, for {1}",
            shown::unit_price(price),
            park.interval_text(cleared.interval)
        ));
    }
    lines
}

fn last_price(overview: &Overview) -> Option<(&ClearedInterval, Price)> {
    let cleared = overview.last_price.as_ref()?;
    Some((cleared, cleared.price?))
}

/// What to type next, by who one is.
fn next_steps(overview: &Overview) -> Vec<String> {
    match (&overview.role, &overview.key) {
        (_, None) => vec![tr!("next: wattle key new")],
        (None, Some(key)) => vec![tr!(
            "next: send this public key to your park's registrar: {}",
            key
        )],
        (Some(Role::Tenant(_) | Role::Delegate(_)), _) => vec![match overview.points.is_empty() {
            true => tr!("next: ask your park's registrar to register a metering point for you"),
            false => tr!("See also     wattle usage, wattle bill, wattle pool show, wattle book"),
        }],
        (Some(Role::Registrar), _) => vec![tr!("next: wattle park list, wattle doctor")],
        (Some(Role::Treasurer), _) => vec![tr!("next: wattle treasurer --help")],
        (Some(Role::Regulator), _) => vec![tr!("next: wattle log export --out DIR")],
        (Some(_), _) => vec![tr!("next: wattle --help")],
    }
}
