//! The Trade page: automatic trading, orders, fills and solar contracts.
//!
//! Each form leads to a [review](form_review), which checks it and embeds the actions to sign.

mod automatic;
mod closed;
mod contracts;
mod fields;
mod open;
pub(crate) mod order;

pub use fields::Fields;

use maud::{Html, html};
use tr::tr;
use wattle_client::api::{
    MeasuredInterval, OpenOrder, PoolSchedule, RegisteredPoint, Registry, SettledLine, Trade,
};
use wattle_formats::browser::BrowserLimits;
use wattle_formats::event::{OrderId, OrderItem};
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::{ParticipantId, Point};
use wattle_formats::supply::SupplyContract;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};
use wattle_office::plan::DoubtCode::{OfferAboveSurplus, UnstatedPrices};
use wattle_office::plan::Plan;
use wattle_office::plan::order::Trader;
use wattle_office::review::{Confirmed, Reviewed};
use wattle_office::{Park, directory, price_basis};
use wattle_reports::balance::AccountSummary;
use wattle_reports::checks::order::CheckTime;
use wattle_reports::checks::price::{PoolHistory, grid_price};
use wattle_reports::labels::building_name;
use wattle_reports::trading::has_sellers;
use wattle_words::shown;

use crate::assets::FORMS;
use crate::frame::Content;
use crate::market::{Auction, NextDayPrices};
use crate::sign::Sign;
use crate::tenant::price_remark;
use crate::ui::{Icon, Tone, empty, heading, notice};
use crate::{doubts, market, sign};

/// A tenant's trading position.
#[derive(Debug)]
pub struct Account {
    /// The tenant.
    pub participant: ParticipantId,
    /// The tenant's name.
    pub name: String,
    /// Whether the viewer has an administrative role, and so cannot trade.
    pub is_office: bool,
    /// The limits of the session's key, if it is a browser key.
    pub limits: Option<BrowserLimits>,
    /// The funds available as collateral.
    pub available: Money,
    /// The account after all usage so far.
    pub summary: AccountSummary,
    /// The pool's recent prices.
    pub pool: PoolHistory,
    /// The recent output of the point whose offer is reviewed.
    pub output: Option<Vec<MeasuredInterval>>,
    /// The tenant's current and future points.
    pub points: Vec<RegisteredPoint>,
    /// Their weekly schedules.
    pub schedules: Vec<PoolSchedule>,
    /// Their open orders.
    pub orders: Vec<OpenOrder>,
    /// The intervals whose orders can no longer be cancelled.
    pub firm: Vec<DeliveryInterval>,
    /// Their solar contracts.
    pub contracts: Vec<SupplyContract>,
    /// Park time.
    pub now: CheckTime,
    /// The registry, as far as the tenant may read it.
    pub registry: Registry,
    /// The park's genesis.
    pub genesis: Genesis,
}

/// Turns a form's input into a page that signs it, or says why the input is invalid.
pub type FormReview = fn(&Account, &Fields) -> Result<Content, String>;

/// What the page shows of the park's market.
#[derive(Debug, Default)]
pub struct Market {
    /// The prices of the next day.
    pub ahead: NextDayPrices,
    /// The auctions whose gates close next.
    pub auctions: Vec<Auction>,
    /// The tenant's recent fills. An order that lapsed is a fill of zero energy.
    pub fills: Vec<Trade>,
    /// The items of its recent ranges of orders, including the cancelled ones.
    pub placed: Vec<(OrderId, OrderItem)>,
    /// The settlements of the intervals in which it has sold by order.
    pub settled: Vec<SettledLine>,
    /// What each proposed contract would have changed.
    pub estimates: Vec<wattle_client::api::ContractEstimate>,
    /// The solar energy that found no buyer in recent days.
    pub surplus: wattle_client::api::Surplus,
    /// The neighbors' offer that would save the tenant the most.
    pub offer: Option<wattle_reports::offers::Offer>,
}

/// The page. `fields` select the point and fill in the order form.
pub fn render(account: &Account, fields: &Fields, market: Market) -> Content {
    let Market {
        mut ahead,
        auctions,
        fills,
        placed,
        settled,
        estimates,
        surplus,
        offer,
    } = market;
    let pool = &account.pool;
    let title = tr!("Trade");
    let Some(point) = account.point(fields).ok().or(account.points.first()) else {
        let text = tr!("You have no metering point now. Ask the park's registrar to register one.");
        let body =
            html! { (heading(&title, "", html! {})) section { (empty(Icon::Meter, &text)) } };
        return Content { title, body };
    };
    let id = point.point.id;
    for (later, price) in (0..).zip(&mut ahead.grid) {
        *price = account.retail(id, ahead.first.plus(later));
    }
    let now = DeliveryInterval::containing(account.now.time);
    let has_business = !account.contracts.is_empty() || !account.orders.is_empty();
    if !has_business && !has_sellers(&account.registry, now) {
        let text = tr!("Nobody in this park sells power, so there is nothing to trade.");
        let body = html! {
            (heading(&title, "", html! {}))
            section #no-market { (empty(Icon::Trade, &text)) }
        };
        return Content { title, body };
    }

    let funds = account.summary.order_funds();
    let spare = wattle_reports::surplus::spare_hours(
        &surplus,
        pool,
        id,
        now,
        &account.registry,
        &account.genesis,
    );
    // Without the retail prices, nobody knows what a trade would save.
    let basis = price_basis::of_market(account.now.next_open, account.park());
    let offer = offer.filter(|_| !basis.is_unstated());
    let spare = spare.filter(|_| !basis.is_unstated());
    let month = LocalMonth::of(account.now.next_open, account.offset());

    let halted = html! { p { (tr!("The park office has suspended orders.")) } };
    let read_only = html! { p { (tr!("Only {} can trade for this account.", account.name)) } };
    let body = html! {
        link rel="stylesheet" href=(FORMS.address());
        (heading(&title, &funds, html! {}))
        @if account.is_office { (notice(Tone::Neutral, read_only)) }
        @if account.registry.halted { (notice(Tone::Warn, halted)) }
        (price_remark(basis, month))
        (contracts::proposals(account))
        @if let Some(offer) = &offer { (order::offer_notice(account, offer)) }
        @if account.points.len() > 1 {
            nav.segments.points aria-label=(tr!("point")) { @for other in &account.points {
                @let current = (other.point.id == id).then_some("true");
                a href={ "?point=" (other.point.id.0) } aria-current=[current] {
                    (account.place(other.point.id))
                }
            } }
        }
        fieldset.trade disabled[account.is_office] {
            (automatic::card(account, point, pool))
            @if let Some(spare) = spare { section #surplus { h2 { (spare.title) } (spare.body()) } }
            div.cards {
                (order::card(account, point, fields, pool, basis))
                div.stack {
                    (open::orders(account, id, fields.text("done")))
                    (closed::card(account, id, &fills, &placed, &settled))
                }
            }
            (market::outlook(&ahead, account.offset()))
            (contracts::card(account, point, &estimates, pool))
        }
        @if !auctions.is_empty() { (market::auctions(&auctions, account.offset())) }
    };
    Content { title, body }
}

/// Whether a point's schedule keeps it out of the next interval's pool.
pub(crate) fn is_paused(point: &RegisteredPoint) -> bool {
    point.scheduled.is_some_and(|entry| !entry.enrolled)
}

pub(crate) fn shortfall_text(energy: WattHours) -> String {
    tr!(
        "You sold {} that you did not deliver, and paid for its replacement.",
        shown::energy(energy)
    )
}

/// The review for the form of this name.
pub fn form_review(form: &str) -> Option<FormReview> {
    Some(match form {
        "limits" => automatic::review_limits,
        "schedule" => automatic::review_schedule,
        "order" => order::review,
        "amend" => open::review,
        "contract" => contracts::review,
        _ => return None,
    })
}

/// The page for input that cannot be signed.
pub fn invalid(account: &Account, problem: &str) -> Content {
    // The checks are shared with the CLI, whose messages start in lower case.
    let mut problem = problem.to_owned();
    if let Some(first) = problem.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    review_page(
        tr!("Check your input"),
        &account.path(""),
        sign::problem(&problem),
    )
}

impl Account {
    /// The point from which a form offers energy.
    pub fn seller(&self, fields: &Fields) -> Option<&Point> {
        let known = self.point(fields).ok()?;
        (fields.text("side") == "sell").then_some(&known.point)
    }

    fn offset(&self) -> i16 {
        self.now.utc_offset_minutes
    }

    fn park(&self) -> Park<'_> {
        Park {
            genesis: &self.genesis,
            registry: &self.registry,
            now: DeliveryInterval::containing(self.now.time),
        }
    }

    /// A point's building. Its number follows only if its holder has another point there.
    fn place(&self, id: PointId) -> String {
        let points = self.registry.points.iter().map(|it| &it.point);
        let Some(point) = points.clone().find(|it| it.id == id) else {
            return tr!("Point {}", id.0);
        };

        let alike = points
            .filter(|it| it.participant == point.participant && it.building == point.building);
        if alike.count() > 1 {
            directory::place(point)
        } else {
            tr!("Building {}", building_name(point.building))
        }
    }

    /// Runs a planner of orders. A browser keeps no failed orders: it sends the same event again.
    fn with_trader<T>(&self, plan: impl FnOnce(Trader<'_>) -> T) -> T {
        plan(Trader {
            now: &self.now,
            participant: Some(self.participant),
            funds: Some((&self.orders, self.available)),
            account: &|| Some(self.summary.clone()),
            output: self.output.as_deref().map(|it| (it, &self.contracts[..])),
            unconfirmed: &[],
        })
    }

    fn review(&self, plan: Plan) -> Reviewed {
        wattle_office::review::trade(plan, self.park())
            .expect("only an order at the pool's price can lack a fact, and no form places one")
    }

    fn path(&self, rest: &str) -> String {
        format!("/participants/{}/trade{rest}", self.participant)
    }

    /// The Trade page of a point, followed by more parameters or a fragment.
    fn address(&self, point: PointId, rest: &str) -> String {
        self.path(&format!("?point={}{rest}", point.0))
    }

    fn point(&self, fields: &Fields) -> Result<&RegisteredPoint, String> {
        let id = fields.text("point");
        let found = self
            .points
            .iter()
            .find(|it| id.parse() == Ok(it.point.id.0));
        found.ok_or_else(|| tr!("metering point {} does not belong to this account", id))
    }

    fn retail(&self, point: PointId, at: DeliveryInterval) -> Option<Price> {
        grid_price(point, at, (&self.registry, &self.genesis))
    }

    /// A form that leads to the [review](form_review) of this name.
    fn form(&self, name: &str, point: PointId, button: String, inputs: Html) -> Html {
        html! { form.form data-direct action=(self.path(&format!("/{name}"))) {
            input type="hidden" name="point" value=(point.0);
            (inputs)
            button { (button) }
            (sign::status())
        } }
    }
}

fn review_page(title: String, back: &str, content: Html) -> Content {
    let body = html! {
        link rel="stylesheet" href=(FORMS.address());
        div.narrow.review {
            (heading(&title, "", html! {}))
            section { (content) a.button.secondary.block href=(back) { (tr!("Back")) } }
        }
    };
    Content { title, body }
}

/// The doubts about an order or some prices, or else the first remark.
fn price_warnings(reviewed: &Reviewed) -> Html {
    let warning = |tone: Tone, text: &str, may_be_typo: bool| {
        notice(
            tone,
            html! {
                p data-warning { (text) }
                @if may_be_typo { p { (tr!("Prices are in CNY/kWh: enter 0.55 for 55 fen.")) } }
            },
        )
    };
    let remark = reviewed.notes().first().filter(|_| !is_doubtful(reviewed));

    html! {
        @for doubt in reviewed.doubts() {
            @let is_price = !matches!(doubt.code, UnstatedPrices | OfferAboveSurplus);
            (doubts::marked(doubt, &warning(doubts::tone(doubt), &doubt.text, is_price)))
        }
        @if let Some(remark) = remark { div { (warning(Tone::Warn, remark, true)) } }
        @if let Some(note) = reviewed.price_note() { p.soft #price-basis { (note) } }
    }
}

fn is_doubtful(reviewed: &Reviewed) -> bool {
    !Confirmed::of(reviewed.doubts()).is_empty()
}

/// The button of a review page. A probable mistake must be confirmed.
fn confirmation(reviewed: &Reviewed, label: String, then: &str) -> Sign {
    let sign = Sign::of(reviewed, label, then);
    if is_doubtful(reviewed) {
        sign.class("block danger").confirm(tr!("Is this correct?"))
    } else {
        sign.class("block")
    }
}
