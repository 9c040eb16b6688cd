//! The terms and status of pay-as-produced solar contracts.

pub mod comparison;
pub mod estimate;

use crate::checks::participant::ParticipantLabel;
use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::registration::ParticipantId;
use wattle_formats::supply::{SupplyContract, SupplyOffer, SupplyShare};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::{Sharing, SupplyPrice};
use wattle_words::document::{Block, Document};
use wattle_words::moment::plain_text;
use wattle_words::shown;

/// Lays out an offer with the price rule, which both parties must see before signing.
pub fn offer(offer: &SupplyOffer, registry: &Registry, offset: i16) -> Document {
    let mut document = Document::new(tr!("Solar contract"));
    document.push(Block::Fields(terms(offer, registry, offset)));
    document.notes([price_rule()]);
    document
}

/// Lays out contracts with each buyer's status.
pub fn list(contracts: &[SupplyContract], registry: &Registry, offset: i16) -> Document {
    let mut document = Document::new(tr!("Solar contracts: {}", contracts.len()));
    for contract in contracts {
        document.heading(tr!("Contract {}", contract.id));
        document.push(Block::Fields(fields(contract, registry, offset)));
    }
    document.notes(contracts.first().map(|_| price_rule()));
    document
}

/// A contract's terms, followed by each buyer's status.
pub fn fields(
    contract: &SupplyContract,
    registry: &Registry,
    offset: i16,
) -> Vec<(String, String)> {
    let mut fields = terms(&contract.offer, registry, offset);
    for ((point, _), share) in contract.offer.buyers.iter().zip(&contract.shares) {
        let parties = [*point, contract.offer.plant];
        let ends = parties.into_iter().filter_map(|id| registry.holder(id)?.1);
        let until = ends.fold(share.until, Ord::min);
        let status = match (share.from, contract.from) {
            (Some(own), Some(all)) if own.max(all) < until => {
                tr!(
                    "{0} to {1}",
                    plain_text(own.max(all), offset),
                    plain_text(until, offset)
                )
            }
            _ if until < contract.offer.until => tr!("withdrawn or declined"),
            (None, _) => tr!("awaiting the buyer's acceptance"),
            _ => tr!("awaiting acceptance by the registrar or another buyer"),
        };
        fields.push((tr!("Supply to point {}", point.0), status));
    }
    fields
}

/// A contract's delivery to one buyer.
#[derive(Debug)]
pub struct ContractStage {
    /// Its terms and its next date.
    pub text: String,
    /// Whether it runs, and for more than five further weeks.
    pub is_steady: bool,
}

/// Each of a participant's deliveries that has not ended.
pub fn stages(
    contracts: &[SupplyContract],
    participant: ParticipantId,
    now: DeliveryInterval,
    registry: &Registry,
    offset: i16,
) -> Vec<ContractStage> {
    let sentence = |contract: &SupplyContract, buyer: PointId, share: &SupplyShare| {
        let (seller, plant_until) = registry.holder(contract.offer.plant)?;
        let (buyer, buyer_until) = registry.holder(buyer)?;
        let until = [plant_until, buyer_until].into_iter().flatten();
        let until = until.fold(share.until, Ord::min);
        let start = share.from.zip(contract.from).map(|(own, all)| own.max(all));
        let stage = match start {
            _ if until <= now.max(start.unwrap_or(contract.offer.from)) => return None,
            Some(start) if now < start => tr!("It starts at {}.", plain_text(start, offset)),
            Some(_) => tr!("It ends at {}.", plain_text(until, offset)),
            None if share.from.is_none() => tr!("It awaits the buyer's acceptance."),
            None => tr!("It awaits acceptance by the registrar or another buyer."),
        };

        let name = |id| ParticipantLabel::of(registry, id).name.unwrap_or_default();
        let id = contract.id;
        let price = price_text(contract.offer.price);
        let terms = if participant == seller {
            tr!(
                "Contract {0}: you sell to {1} at {2}",
                id,
                name(buyer),
                price
            )
        } else {
            tr!(
                "Contract {0}: you buy from {1} at {2}",
                id,
                name(seller),
                price
            )
        };
        [seller, buyer]
            .contains(&participant)
            .then(|| ContractStage {
                text: tr!("{0}. {1}", terms, stage),
                is_steady: start.is_some_and(|start| start <= now)
                    && now.plus(5 * DeliveryInterval::PER_WEEK) < until,
            })
    };
    let all = contracts.iter().flat_map(|contract| {
        let shares = contract.offer.buyers.iter().zip(&contract.shares);
        shares.filter_map(|((buyer, _), share)| sentence(contract, *buyer, share))
    });
    all.collect()
}

fn price_text(price: SupplyPrice) -> String {
    match price {
        SupplyPrice::Fixed(price) => shown::unit_price(price),
        SupplyPrice::TariffShare(share) => tr!(
            "{} of the buyer's retail price",
            shown::percent(i128::from(share))
        ),
    }
}

/// The buyers' points that have not accepted an offer, and still can.
pub fn awaited_buyers(
    contract: &SupplyContract,
    next_open: DeliveryInterval,
) -> impl Iterator<Item = PointId> {
    let start = next_open.max(contract.offer.from);
    let buyers = contract.offer.buyers.iter().zip(&contract.shares);
    buyers.filter_map(move |((point, _), share)| {
        (share.from.is_none() && start < share.until).then_some(*point)
    })
}

fn terms(offer: &SupplyOffer, registry: &Registry, offset: i16) -> Vec<(String, String)> {
    let party = |id: PointId| match registry.holder(id) {
        Some((holder, _)) => tr!(
            "point {0} of {1}",
            id.0,
            ParticipantLabel::of(registry, holder)
        ),
        None => id.0.to_string(),
    };
    let wheeling = offer
        .wheeling
        .map_or_else(|| tr!("the park's standard rate"), shown::unit_price);
    let mut fields = vec![
        (tr!("Plant"), party(offer.plant)),
        (tr!("Contract price"), price_text(offer.price)),
        (tr!("Wheeling charge"), wheeling),
        (
            tr!("Term"),
            tr!(
                "{0} to {1}",
                plain_text(offer.from, offset),
                plain_text(offer.until, offset)
            ),
        ),
        (tr!("Notice period, days"), offer.notice_days.to_string()),
    ];
    let keys = offer.buyers.iter().map(|(_, key)| i128::from(*key)).sum();
    fields.extend(offer.buyers.iter().map(|(point, key)| {
        let share = match offer.sharing {
            Sharing::Static => shown::percent(shown::share((*key).into(), keys)),
            Sharing::ByUse => tr!("shared by use"),
        };
        (tr!("Buyer"), format!("{}, {share}", party(*point)))
    }));
    fields
}

/// How the grid's prices bound the contract price.
pub fn price_rule() -> String {
    tr!(
        "In each interval, the price is at least the feed-in price and at most the buyer's retail \
         price less wheeling. If no such price exists, the contract delivers nothing."
    )
}
