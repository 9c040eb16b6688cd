//! The Trade page and its review pages. They only read; the browser signs and submits.

use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use wattle_client::api::{EventState, SettledLine};
use wattle_formats::browser::Permission;
use wattle_formats::entry::Entry;
use wattle_formats::event::{OrderId, OrderItem, SignedEvent};
use wattle_formats::limits::ORDER_HORIZON_INTERVALS;
use wattle_formats::receipt::orders;
use wattle_formats::registration::{MarketMode, ParticipantId};
use wattle_formats::supply::SupplyContract;
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::order::Side;
use wattle_office::plan::order::output_period;
use wattle_pages::frame::Part;
use wattle_pages::ticket::{self, Outcome};
use wattle_pages::trade::Market;
use wattle_pages::trade::{self, Account, Fields};
use wattle_reports::checks::order::CheckTime;
use wattle_reports::offers::{Buyer, Offer};
use wattle_words::language::translated;

use super::tenant::account::Account as TenantAccount;
use super::tenant::{participant, points, points_and_prices};
use super::{PageContext, render_page};
use crate::api::access::{AuthenticatedReader, Reader};
use crate::api::event::{event_named, state_of};
use crate::api::failure::Failure;
use crate::api::history::indexed;
use crate::api::market::order_books_of;
use crate::api::park::status_of;
use crate::api::private::{balance_of, lapsed_of, orders_of, trades_of};
use crate::api::profile::measured;
use crate::api::{Api, outlook, registry};
use crate::event_loop::View;

type Pairs = Query<Vec<(String, String)>>;

/// `GET /participants/{participant}/trade`.
pub(super) async fn page(
    State(api): State<Api>,
    who: AuthenticatedReader,
    asked: PageContext,
    Path(id): Path<String>,
    Query(pairs): Pairs,
) -> Result<Response, Failure> {
    let account = account(&api, who, &id).await?;
    let participant = account.participant;
    let next = account.now.next_open;
    let period = (
        next.minus(DeliveryInterval::PER_WEEK),
        next.plus(ORDER_HORIZON_INTERVALS),
    );
    let mut market = Market {
        fills: trades_of(&api, participant, period.into()).await?.trades,
        ..Market::default()
    };
    market
        .fills
        .extend(lapsed_of(&api, participant, period.into()).await?.trades);
    market.placed = placed_ranges(&api, &account, period.into()).await?;
    let sales = market.fills.iter().filter(|fill| fill.side == Side::Sell);
    if let Some(first) = sales
        .map(|fill| fill.interval)
        .min()
        .filter(|first| *first < next)
    {
        market.settled =
            settled_lines(&api, participant, IntervalRange::new(first, next.minus(1))).await?;
    }
    market.ahead = points_and_prices(&api, participant, next).await?.1;
    market.auctions = api.ask(super::live::auctions).await?;
    market.surplus = crate::api::surplus::recent(&api).await?;
    market.estimates = outlook::estimates(&api, participant).await?.estimates;
    market.offer = best_offer(&api, &account).await?;
    Ok(render_page(&api, &asked, Part::Mine, || {
        trade::render(&account, &Fields(pairs), market)
    }))
}

/// The accepted items of the tenant's ranges of orders, because a cancelled item leaves no fact.
async fn placed_ranges(
    api: &Api,
    account: &Account,
    range: IntervalRange,
) -> Result<Vec<(OrderId, OrderItem)>, Failure> {
    let points = Vec::from_iter(account.points.iter().map(|known| known.point.id));
    let find = move |view: &View| {
        let cursor = |point| view.index.ranges(point, range.first, range.last);
        Vec::from_iter(points.into_iter().map(cursor))
    };
    api.read(find, |cursors, log| {
        let mut placed = Vec::new();
        for cursor in cursors {
            let mut leaves = indexed(cursor.leaves())?;
            leaves.sort_unstable();
            for entry in log.entries(&leaves)? {
                if let Entry::Event { signed, outcome } = entry
                    && let Ok(body) = SignedEvent::parse_body(&signed)
                {
                    let ids = (0..).map(|item| OrderId {
                        key: body.author,
                        sequence: body.sequence,
                        item,
                    });
                    let items = ids.zip(orders(&body.action)).zip(outcome);
                    placed.extend(items.filter_map(|(item, code)| (code == 0).then_some(item)));
                }
            }
        }
        Ok(placed)
    })
    .await
}

/// The neighbors' offer that would save one of the tenant's points the most.
async fn best_offer(api: &Api, account: &Account) -> Result<Option<Offer>, Failure> {
    let next = account.now.next_open;
    let open = IntervalRange::new(next, next.plus(ORDER_HORIZON_INTERVALS));
    let periods = api
        .ask(move |view| order_books_of(view, open))
        .await?
        .periods;
    if periods.iter().all(|it| it.offers.is_empty()) {
        return Ok(None);
    }

    let week = IntervalRange::new(next.minus(DeliveryInterval::PER_WEEK), next.minus(1));
    let recent = settled_lines(api, account.participant, week).await?;
    let offers = account.points.iter().filter_map(|known| {
        let buyer = Buyer::new(known, &account.orders, &recent).with_pool(&account.pool);
        buyer.best_offer(&periods, (&account.registry, &account.genesis))
    });
    Ok(offers.max_by_key(Offer::saving))
}

/// A tenant's lines, with any late readings.
pub(in crate::api) async fn settled_lines(
    api: &Api,
    tenant: ParticipantId,
    period: IntervalRange,
) -> Result<Vec<SettledLine>, Failure> {
    TenantAccount::load(api, tenant, None)
        .await?
        .lines(period)
        .await
}

/// `GET /participants/{participant}/trade/{form}`: the review of a form's input.
pub(super) async fn review(
    State(api): State<Api>,
    who: AuthenticatedReader,
    asked: PageContext,
    Path((id, form)): Path<(String, String)>,
    Query(pairs): Pairs,
) -> Result<Response, Failure> {
    let mut account = account(&api, who, &id).await?;
    let review = trade::form_review(&form)
        .ok_or_else(|| Failure::not_found(format!("{form:?} was not found")))?;
    let fields = Fields(pairs);
    if let Some(seller) = account.seller(&fields) {
        let measured = measured(&api, seller, output_period(&account.now)).await?;
        account.output = Some(measured.into_iter().map(|(energy, _)| energy).collect());
    }

    let mut status = StatusCode::OK;
    let mut page = render_page(&api, &asked, Part::Mine, || {
        review(&account, &fields).unwrap_or_else(|problem| {
            status = StatusCode::UNPROCESSABLE_ENTITY;
            trade::invalid(&account, &problem)
        })
    });
    *page.status_mut() = status;
    Ok(page)
}

/// `GET /participants/{participant}/order`: the review of a new order.
pub(super) async fn order(
    api: State<Api>,
    who: AuthenticatedReader,
    asked: PageContext,
    Path(id): Path<String>,
    pairs: Pairs,
) -> Result<Response, Failure> {
    review(api, who, asked, Path((id, "order".to_owned())), pairs).await
}

/// `GET /participants/{participant}/events/{event}`: what became of a signed order.
pub(super) async fn outcome(
    State(api): State<Api>,
    reader: Reader,
    asked: PageContext,
    Path((id, event)): Path<(String, String)>,
) -> Result<Response, Failure> {
    let (participant, _) = participant(&api, reader, &id).await?;
    let state = state_of(&api, event_named(&event)?).await?;
    let content = || {
        let items = match &state {
            EventState::Pending(_) => None,
            EventState::Committed(outcome) => {
                let told = outcome.items.iter();
                let told =
                    told.map(|item| (!item.is_accepted()).then(|| translated(&item.sentence)));
                Some(told.collect())
            }
        };
        ticket::outcome(&Outcome { participant, items })
    };
    Ok(render_page(&api, &asked, Part::Mine, content))
}

async fn account(
    api: &Api,
    AuthenticatedReader(key, reader): AuthenticatedReader,
    id: &str,
) -> Result<Account, Failure> {
    let (participant, name) = participant(api, reader, id).await?;
    let open = orders_of(api, participant).await?;
    let available = balance_of(api, participant).await?.available;
    let summary = TenantAccount::load(api, participant, None)
        .await?
        .summary()
        .await?;
    let pool = outlook::pool_history(api).await?;
    let registry = registry::of_tenant(api, participant).await?;
    let shared = api.clone();
    api.ask(move |view| {
        let state = view.ledger().state();
        let genesis = shared.genesis.clone();
        let points = points(view, participant);
        let is_own = |id| points.iter().any(|it| it.point.id == id);
        let is_party = |it: &&SupplyContract| {
            is_own(it.offer.plant) || it.offer.buyers.iter().any(|(id, _)| is_own(*id))
        };
        let is_firm = |at: &DeliveryInterval| {
            at.firm_from() <= view.now && state.trading.modes.at(*at) == MarketMode::CallAuction
        };
        let grant = state
            .browsers
            .get(&key)
            .and_then(|it| it.authority(Permission::Orders, view.now));
        Account {
            participant,
            name,
            is_office: reader == Reader::Office,
            limits: grant.map(|it| it.terms.limits.clone()),
            available,
            summary,
            pool,
            output: None,
            contracts: state
                .billing
                .contracts()
                .filter(is_party)
                .cloned()
                .collect(),
            firm: open
                .orders
                .iter()
                .map(|it| it.interval)
                .filter(is_firm)
                .collect(),
            orders: open.orders,
            schedules: open.schedules,
            points,
            now: CheckTime {
                first: genesis.body().first_interval,
                time: view.now,
                next_open: status_of(&shared, view).next_open(),
                utc_offset_minutes: genesis.body().utc_offset_minutes,
            },
            registry,
            genesis,
        }
    })
    .await
}
