//! `wattle status`, the default command: a tenant's month, account and next steps.

mod text;

use std::path::PathBuf;

use serde::Serialize;
use wattle_client::api::{
    ClearedInterval, OpenOrder, Outlook, PriceSource, RegisteredPoint, Registry, Trade,
};
use wattle_client::{Client, ClientError};
use wattle_formats::browser::BrowserKey;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::limits::ORDER_HORIZON_INTERVALS;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_formats::supply::SupplyContract;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::units::Price;
use wattle_office::price_basis;
use wattle_reports::checks::participant::ParticipantLabel;
use wattle_reports::checks::price::PoolForecast as _;
use wattle_reports::contracts::{self, awaited_buyers};
use wattle_reports::daily::Measure;
use wattle_reports::offers::{Buyer, Offer};
use wattle_reports::price_basis::PriceBasis;
use wattle_reports::trading::{self, TradedEnergy};
use wattle_reports::usage::{Period, Settled, Span, Totals};

use super::balance::AccountReport;
use crate::shared::client::accounts;
use crate::shared::client::park::{Park, REGISTRAR_KEY, REGULATOR_KEY, TENANT_KEY, TREASURER_KEY};
use crate::shared::files::secret;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::deliveries::{self, Delivery};
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use crate::shared::terminal::roles::first_steps;

/// The number of fills that the summary lists.
const FILLS_MAX: usize = 4;
/// A key can be renewed for this long before it expires, so that a monthly visit is warned.
const RENEWAL_MS: u64 = 35 * 86_400_000;

/// The summary.
#[derive(Debug, Serialize)]
struct Overview {
    park: String,
    park_display_name: Option<String>,
    park_time_ms: Timestamp,
    /// `None` if the data directory has no key.
    key: Option<PublicKey>,
    /// `None` if the key is not registered.
    role: Option<Role>,
    participant: Option<ParticipantLabel>,
    points: Vec<RegisteredPoint>,
    /// The next interval that takes orders.
    next_interval: DeliveryInterval,
    /// The last auction that had a clearing price.
    last_price: Option<ClearedInterval>,
    balance: Option<AccountReport>,
    open_orders: usize,
    /// The expected pool price of the next interval.
    expected_pool_price: Option<Price>,
    /// What that price is based on.
    expected_pool_price_source: Option<PriceSource>,
    /// Where this month's retail prices come from.
    prices: PriceBasis,
    /// The latest fills for delivery since yesterday.
    recent_fills: Vec<Trade>,
    /// The solar contracts that wait for this tenant's acceptance.
    waiting_offers: Vec<SupplyContract>,
    /// The neighbors' offer that would save the tenant the most.
    #[serde(skip_serializing_if = "Option::is_none")]
    best_offer: Option<Offer>,
    /// Signed events without outcome.
    waiting: usize,
    /// Whether anybody can sell to a tenant, or this tenant has traded.
    has_market: bool,
    /// When an invitation's key expires.
    key_expires_ms: Option<Timestamp>,
    /// `None` unless the key is a tenant's.
    month: Option<Month>,
    /// What it cost since yesterday that the meters did not follow the orders.
    shortfalls: Vec<Delivery>,
}

/// A tenant's trading in the current month.
#[derive(Debug, Serialize)]
struct Month {
    first: DeliveryInterval,
    #[serde(flatten)]
    traded: TradedEnergy,
    /// The gain over grid prices, in nano-yuan.
    gain: i128,
    /// What that leaves out.
    remark: Option<String>,
    has_estimates: bool,
    /// One sentence for each running solar contract.
    contracts: Vec<String>,
    /// The orders of the last 24 hours that closed without any fill.
    lapsed: usize,
    /// The source of the figures above, which has their labels.
    #[serde(skip)]
    total: Totals,
}

pub(crate) fn run(settings: &Settings, output: &mut Output<'_>) -> Result<(), Failure> {
    if let Err(failure) = settings.urls() {
        if output.is_json() {
            return Err(failure);
        }
        output.print(&(), |writer| write!(writer, "{}", first_steps()))?;
        // A saved login that cannot be read is an error, but a new computer is not.
        return Err(if failure.is_usage() {
            Failure::Explained(Exit::Usage)
        } else {
            failure
        });
    }
    let park = Park::open(settings)?;
    output.show_times(park.offset());
    let key = key(settings)?;
    let known = key
        .as_ref()
        .and_then(|key| park.client.key(&key.public()).ok());
    let role = known.as_ref().map(|it| it.role);
    let is_member =
        known.is_some_and(|it| it.revoked.is_none() && !matches!(it.role, Role::Meter(_)));
    let member = key
        .clone()
        .filter(|_| is_member)
        .map(|key| park.private_client(key));
    let registry = member
        .as_ref()
        .map_or_else(|| park.client.park(), Client::registry)?;
    let whose = match role {
        Some(Role::Tenant(participant) | Role::Delegate(participant)) => Some(participant),
        _ => None,
    };
    let mut overview = fetch_overview(
        &park,
        member.as_ref(),
        (&registry, key.clone(), role, whose),
    )?;
    if let Some((key, whose)) = key.zip(whose) {
        overview.key_expires_ms = expiry(&key, &park)?;
        let client = park.private_client(key);
        let month = month(&client, whose, &park, &registry)?;
        overview.has_market |= (month.traded.bought, month.traded.sold) != (0, 0);
        overview.month = Some(month);
        if !overview.recent_fills.is_empty() {
            overview.shortfalls = shortfalls(&client, whose, &park)?;
        }
    }

    let is_verbose = output.is_verbose();
    output.print(&overview, |writer| {
        text::write(writer, &overview, &registry, &park, is_verbose)
    })
}

fn month(
    client: &Client,
    tenant: ParticipantId,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<Month, Failure> {
    let now = DeliveryInterval::containing(park.status.park_time_ms);
    let period = Period::of(Span::Month, now, park.offset());
    let first = period.first.max(park.genesis.body().first_interval);
    let contracts = client.billing(Some(tenant))?.contracts;
    accounts::await_dated_draft(client, tenant, now, park)?;
    let total = accounts::totals(client, tenant, (first.min(now), now))?;
    Ok(Month {
        first: period.first,
        traded: TradedEnergy::of_totals(&total),
        gain: Measure::Savings.value(&total.day),
        remark: trading::remark(&total.day),
        has_estimates: total.estimated > 0,
        lapsed: client
            .lapsed_orders(
                tenant,
                now.minus(DeliveryInterval::PER_DAY),
                now.plus(ORDER_HORIZON_INTERVALS),
            )?
            .len(),
        contracts: contracts::stages(&contracts, tenant, now, registry, park.offset())
            .into_iter()
            .map(|stage| stage.text)
            .collect(),
        total,
    })
}

fn shortfalls(
    client: &Client,
    tenant: ParticipantId,
    park: &Park<'_>,
) -> Result<Vec<Delivery>, Failure> {
    let now = DeliveryInterval::containing(park.status.park_time_ms);
    let today = Period::of(Span::Day, now, park.offset()).first;
    let yesterday = today.minus(DeliveryInterval::PER_DAY);
    let first = yesterday.max(park.genesis.body().first_interval).min(now);

    let lines = accounts::current_lines(client, tenant, (first, now))?.into_iter();
    let settled = Vec::from_iter(lines.map(|line| Settled::new(line, Vec::new(), None)));
    let mut all = deliveries::by_day(&settled, &[], park.offset());
    all.retain(Delivery::is_imbalance);
    Ok(all)
}

/// When a key expires, if an invitation has authorized it.
pub(super) fn expiry(key: &SigningKey, park: &Park<'_>) -> Result<Option<Timestamp>, ClientError> {
    let all = park.private_client(key.clone()).browser_keys()?.keys;
    let own = all.iter().find(|known| known.key == key.public());
    Ok(own.map(BrowserKey::expires))
}

/// Whether it is time to ask for a new invitation.
pub(super) fn is_due_for_renewal(expires: Timestamp, park: &Park<'_>) -> bool {
    expires <= park.status.park_time_ms.plus_millis(RENEWAL_MS)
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

type Caller<'a> = (
    &'a Registry,
    Option<SigningKey>,
    Option<Role>,
    Option<ParticipantId>,
);

fn fetch_overview(
    park: &Park<'_>,
    member: Option<&Client>,
    (registry, key, role, whose): Caller<'_>,
) -> Result<Overview, Failure> {
    let next = park.next_open(None)?;
    let day = next.minus(DeliveryInterval::PER_DAY);
    let (cleared, pool) = match member {
        Some(client) => (
            client.prices(day, next)?.intervals,
            client.outlook(next, next, None)?,
        ),
        None => (Vec::new(), Outlook::default()),
    };
    let expected = pool.expected(next);
    let office = park.office(registry);
    let prices = match whose {
        Some(_) => price_basis::of_bills(whose, LocalMonth::of(office.now, park.offset()), office),
        None => price_basis::of_market(office.now, office),
    };
    let public = key.as_ref().map(SigningKey::public);
    let mut balance = None;
    let mut open_orders = 0;
    let mut recent_fills = Vec::new();
    let mut waiting_offers = Vec::new();
    let mut offer = None;
    if let (Some(key), Some(whose)) = (key, whose) {
        let client = park.private_client(key);
        balance = Some(AccountReport::fetch(park, registry, &client, whose)?);
        let orders = client.orders(whose)?.orders;
        open_orders = orders.len();
        offer = best_offer(&client, whose, &orders, park, registry)?;
        recent_fills = client
            .trades(whose, day, next.plus(ORDER_HORIZON_INTERVALS))?
            .trades;
        recent_fills.drain(..recent_fills.len().saturating_sub(FILLS_MAX));
        waiting_offers = client.billing(Some(whose))?.contracts;
    }
    let own = registry.points.iter();
    let own = own.filter(|known| Some(known.point.participant) == whose);
    waiting_offers.retain(|contract| {
        awaited_buyers(contract, next).any(|id| own.clone().any(|it| it.point.id == id))
    });
    Ok(Overview {
        expected_pool_price: expected.map(|it| it.price),
        expected_pool_price_source: expected.map(|it| it.source),
        prices,
        has_market: trading::has_sellers(registry, next)
            || open_orders + recent_fills.len() + waiting_offers.len() > 0,
        key_expires_ms: None,
        month: None,
        shortfalls: Vec::new(),
        recent_fills,
        waiting_offers,
        // What an offer would save is unknown without the retail prices.
        best_offer: offer.filter(|_| !prices.is_unstated()),
        park: park.genesis.body().name.clone(),
        park_display_name: registry.display_name.clone(),
        park_time_ms: park.status.park_time_ms,
        key: public,
        role,
        participant: whose.map(|whose| ParticipantLabel::of(registry, whose)),
        points: own.cloned().collect(),
        next_interval: next,
        last_price: cleared.into_iter().rev().find(|one| one.price.is_some()),
        balance,
        open_orders,
        waiting: park.outbox()?.waiting()?.len(),
    })
}

/// The offer in the books that would save one of a tenant's points the most.
fn best_offer(
    client: &Client,
    tenant: ParticipantId,
    orders: &[OpenOrder],
    park: &Park<'_>,
    registry: &Registry,
) -> Result<Option<Offer>, Failure> {
    let next = park.status.next_open();
    let books = client.order_books(next, next.plus(ORDER_HORIZON_INTERVALS))?;
    let periods = books.periods;
    let mut offered = periods.iter().filter(|it| !it.offers.is_empty());
    let Some(earliest) = offered.next() else {
        return Ok(None);
    };
    let latest = offered.next_back().unwrap_or(earliest);
    let pool = client.outlook(earliest.first, latest.last, None)?;

    let week = (next.minus(DeliveryInterval::PER_WEEK), next.minus(1));
    let recent = accounts::current_lines(client, tenant, week)?;
    let own = registry
        .points
        .iter()
        .filter(|it| it.point.participant == tenant);
    let offers = own.filter_map(|known| {
        Buyer::new(known, orders, &recent)
            .with_pool(&pool)
            .best_offer(&periods, (registry, &park.genesis))
    });
    Ok(offers.max_by_key(Offer::saving))
}
