//! Solar contracts: viewing, proposing, accepting and ending them.

use maud::{Html, html};
use tr::tr;
use wattle_client::api::{ContractEstimate, RegisteredPoint};
use wattle_formats::limits::BROWSER_NOTICE_DAYS_MAX;
use wattle_formats::supply::{SupplyContract, SupplyOffer, SupplyShare};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::SupplyPrice;
use wattle_office::plan::{self, contract::OfferRequest};
use wattle_reports::checks::participant::ParticipantLabel;
use wattle_reports::checks::price::PoolHistory;
use wattle_reports::contracts;
use wattle_reports::contracts::awaited_buyers;
use wattle_reports::contracts::comparison::Comparison;
use wattle_reports::labels::shown_name;
use wattle_words::amount;
use wattle_words::document::Block;
use wattle_words::moment::{day_and_time, plain_text};

use super::fields::{self, Fields};
use super::{Account, review_page};
use super::{confirmation, price_warnings};
use crate::frame::Content;
use crate::sign::Sign;
use crate::ui::{Tone, badge, notice};

const DAY: u64 = DeliveryInterval::PER_DAY;

pub(super) fn card(
    account: &Account,
    point: &RegisteredPoint,
    estimates: &[ContractEstimate],
    pool: &PoolHistory,
) -> Html {
    let id = point.point.id;
    let estimate = |contract| {
        estimates
            .iter()
            .find(|it| (it.contract, it.buyer) == (contract, id))
    };
    let own: Vec<_> = account
        .contracts
        .iter()
        .filter_map(|it| contract(account, it, id, estimate(it.id), pool))
        .collect();
    html! { @if account.registry.billing.is_some() { section id="contracts" {
        h2 { (tr!("Solar contracts")) }
        @if own.is_empty() {
            p.soft { (tr!("A contract sells a solar plant's output to neighbors at an agreed price. \
                 Proposals appear here.")) }
        }
        @for contract in own { (contract) }
        @if point.point.generation_w > 0 { details.setting id="propose" {
            summary { (tr!("Propose a contract")) }
            (account.form("contract", id, tr!("Review contract"), inputs(account, id)))
        } }
    } } }
}

/// Links to the proposals that await the tenant, which are far down the page or at another point.
pub(super) fn proposals(account: &Account) -> Html {
    html! { @for contract in &account.contracts {
        @for buyer in awaited_buyers(contract, account.now.next_open) {
            @if account.points.iter().any(|it| it.point.id == buyer) {
                (notice(Tone::Neutral, html! { a href=(account.address(buyer, "#contracts")) {
                    (tr!("Solar contract proposed by {}", owner(account, contract.offer.plant)))
                } }))
            }
        }
    } }
}

pub(super) fn review(account: &Account, fields: &Fields) -> Result<Content, String> {
    let plant = account.point(fields)?.point.id;
    let offset = account.offset();
    let buyers = buyers(fields)?;
    let price = match fields.text("pricing") {
        "fixed" => SupplyPrice::Fixed(fields.price("price")?),
        _ => SupplyPrice::TariffShare(
            amount::percent(fields.text("percent"))
                .ok()
                .filter(|it| *it <= 10_000)
                .ok_or_else(|| tr!("Enter a percentage from 0 to 100."))?,
        ),
    };
    let from = fields.day("first", offset)?.max(earliest(account));
    let until = fields.day("last", offset)?.plus(DAY);
    if until <= from {
        return Err(fields::ends_too_early());
    }
    let mut request = OfferRequest::new(plant, (from, until), price);
    (request.buyers, request.notice_days) = (buyers, fields.number("notice")?);
    let (offer, plan) = plan::contract::propose(&request).map_err(|it| it.what)?;
    let terms = contracts::offer(&offer, &account.registry, offset);
    let back = account.address(plant, "#contracts");
    let reviewed = account.review(plan);
    Ok(review_page(
        tr!("Review contract"),
        &back,
        html! {
            (terms.body())
            (comparison(account, &offer, None, None, &account.pool))
            (price_warnings(&reviewed))
            (confirmation(&reviewed, tr!("Send proposal"), &back).form())
        },
    ))
}

/// A contract as the owner of `point` sees it, if that point is a party.
fn contract(
    account: &Account,
    contract: &SupplyContract,
    point: PointId,
    estimate: Option<&ContractEstimate>,
    pool: &PoolHistory,
) -> Option<Html> {
    let offer = &contract.offer;
    let now = account.now.next_open;
    let is_seller = offer.plant == point;
    let shares = offer.buyers.iter().zip(&contract.shares);
    let shares = shares.filter(|((buyer, _), _)| is_seller || *buyer == point);
    let mut shares: Vec<&SupplyShare> = shares.map(|(_, share)| share).collect();
    let until = shares.iter().map(|it| it.until).max()?;
    shares.retain(|it| it.until > now.max(offer.from));
    let is_accepted = shares.iter().any(|it| it.from.is_some());
    let is_binding = is_accepted && contract.from.is_some();
    let can_accept = !is_seller && !is_accepted && !shares.is_empty();
    let notice_ends = now.plus(u64::from(offer.notice_days) * DAY);
    let status = if shares.is_empty() {
        badge(Tone::Neutral, &tr!("Ended"))
    } else if !is_binding {
        badge(Tone::Warn, &tr!("Awaiting acceptance"))
    } else if until < offer.until {
        badge(
            Tone::Warn,
            &tr!("Ends {}", day_and_time(until, account.offset()).0),
        )
    } else {
        badge(Tone::Good, &tr!("Signed"))
    };
    let (label, question) = match (is_binding, can_accept) {
        (true, _) => (
            tr!("Give notice"),
            tr!(
                "Supply will end at {}. Give notice?",
                plain_text(notice_ends, account.offset())
            ),
        ),
        (false, true) => (tr!("Decline"), tr!("Decline this proposal?")),
        (false, false) => (tr!("Withdraw proposal"), tr!("Withdraw this proposal?")),
    };
    let here = account.address(point, "#contracts");
    let end = Sign::plain(plan::contract::end(contract.id, point), label, &here);
    let acceptance = account.review(plan::contract::plan_acceptance(contract.id, account.park()));
    let accept = Sign::of(&acceptance, tr!("Accept contract"), &here);
    let terms = Block::Fields(contracts::fields(
        contract,
        &account.registry,
        account.offset(),
    ));
    Some(
        html! { details.setting data-contract=(contract.id) open[can_accept] {
            summary {
                @if is_seller { (tr!("Contract {}", contract.id)) }
                @else { bdi { (tr!("Solar from {}", owner(account, offer.plant))) } }
                (status)
            }
            (terms.html())
            p.soft { (contracts::price_rule()) }
            @if !shares.is_empty() {
                (comparison(account, offer, (!is_seller).then_some(point), estimate, pool))
            }
            @if can_accept { (price_warnings(&acceptance)) }
            div.actions {
                @if can_accept { (accept.confirm(tr!("Sign this contract?")).form()) }
                @if !shares.is_empty() && (!is_binding || notice_ends < until) {
                    (end.class("secondary").confirm(question).form())
                }
            }
        } },
    )
}

fn comparison(
    account: &Account,
    offer: &SupplyOffer,
    buyer: Option<PointId>,
    estimate: Option<&ContractEstimate>,
    pool: &PoolHistory,
) -> Html {
    let comparison = Comparison::new(
        offer,
        &account.registry,
        &account.genesis,
        account.park().now,
        pool,
    );
    let document = comparison.document(buyer, estimate);
    html! { div.comparison { p { b { (document.title) } } (document.body()) } }
}

fn inputs(account: &Account, plant: PointId) -> Html {
    let first = earliest(account);
    let date = |days| day_and_time(first.plus(days * DAY), account.offset()).0;
    let buyers = account.registry.holders(first).into_iter();
    let buyers = buyers
        .filter(|it| it.id != plant && it.until.is_none_or(|until| first < until))
        .map(|it| it.id);
    let pricing = [
        ("share", tr!("Share of grid price")),
        ("fixed", tr!("Fixed price")),
    ];
    html! {
        fieldset.buyers {
            legend { (tr!("Buyers")) }
            @for buyer in buyers { div {
                label.check {
                    input type="checkbox" name="buyer" value=(buyer.0);
                    bdi { (owner(account, buyer)) } span.soft { (account.place(buyer)) }
                }
                input name={ "weight-" (buyer.0) } inputmode="numeric" placeholder=(tr!("Weight"))
                    aria-label=(tr!("Weight"));
            } }
        }
        p.soft { (tr!("Without weights, buyers share the output in proportion to their use.")) }
        (fields::choice("pricing", &tr!("Contract price"), pricing, "share"))
        label.if-share {
            (tr!("Percent of the buyer's retail price"))
            input name="percent" inputmode="decimal";
        }
        label.if-fixed { (tr!("CNY/kWh")) input name="price" inputmode="decimal"; }
        div.pair {
            label { (tr!("First day")) input type="date" name="first" required value=(date(1)); }
            label { (tr!("Last day")) input type="date" name="last" required value=(date(365)); }
        }
        label {
            (tr!("Notice period, days"))
            input type="number" name="notice" required min="0" max=(BROWSER_NOTICE_DAYS_MAX)
                value="30";
        }
    }
}

fn buyers(fields: &Fields) -> Result<Vec<(PointId, Option<u32>)>, String> {
    let buyer = |id: &str| {
        let weight = Some(fields.text(&format!("weight-{id}"))).filter(|it| !it.is_empty());
        Ok((
            PointId(fields::number(id)?),
            weight.map(fields::number).transpose()?,
        ))
    };
    fields.all("buyer").map(buyer).collect()
}

/// The first start that leaves time to read the review.
fn earliest(account: &Account) -> DeliveryInterval {
    let soon = account.now.next_open.next();
    account
        .registry
        .billing
        .as_ref()
        .map_or(soon, |rules| soon.max(rules.from))
}

fn owner(account: &Account, point: PointId) -> String {
    let known = account.registry.holder(point);
    let name = known.and_then(|(holder, _)| ParticipantLabel::of(&account.registry, holder).name);
    shown_name(&name.unwrap_or_default())
}
