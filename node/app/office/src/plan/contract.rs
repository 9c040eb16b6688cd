//! Pay-as-produced solar contracts.

use tr::tr;

use wattle_formats::event::Action;
use wattle_formats::supply::SupplyOffer;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::{Sharing, SupplyPrice};
use wattle_market::units::Price;

use super::DoubtKind;
use super::{Plan, Refusal};
use crate::{Park, Period};

/// A plant owner's proposal.
#[derive(Debug, Clone)]
pub struct OfferRequest {
    /// The plant's point.
    pub plant: PointId,
    /// The buyers' points. Either all have a weight, or they share by use.
    pub buyers: Vec<(PointId, Option<u32>)>,
    /// The first interval of supply, and the first after it.
    pub term: Period,
    /// The price.
    pub price: SupplyPrice,
    /// The notice period.
    pub notice_days: u16,
    /// A wheeling charge other than the park's.
    pub wheeling: Option<Price>,
}

impl OfferRequest {
    /// A proposal without buyers or a notice period.
    pub fn new(plant: PointId, term: Period, price: SupplyPrice) -> Self {
        OfferRequest {
            plant,
            buyers: Vec::new(),
            term,
            price,
            notice_days: 0,
            wheeling: None,
        }
    }
}

/// Plans a proposal, and returns its terms for the preview.
pub fn propose(request: &OfferRequest) -> Result<(SupplyOffer, Plan), Refusal> {
    let weights = || request.buyers.iter().filter_map(|(_, weight)| *weight);
    let sharing = match weights().count() {
        _ if request.buyers.is_empty() => return Err(tr!("Select at least one buyer.").into()),
        0 => Sharing::ByUse,
        count if count == request.buyers.len() && weights().all(|it| it > 0) => Sharing::Static,
        _ => {
            return Err(
                tr!("Give every buyer a weight above zero, or leave all weights empty.").into(),
            );
        }
    };
    let mut buyers: Vec<_> = request
        .buyers
        .iter()
        .map(|(point, weight)| (*point, weight.unwrap_or(1)))
        .collect();
    buyers.sort_unstable();
    let offer = SupplyOffer {
        plant: request.plant,
        buyers,
        from: request.term.0,
        until: request.term.1,
        notice_days: request.notice_days,
        sharing,
        price: request.price,
        wheeling: request.wheeling,
    };
    let plan = Plan::of([Action::OfferSupply(offer.clone())]);
    Ok((offer, plan))
}

/// Plans the acceptance of a proposal.
pub fn plan_acceptance(contract: u64, park: Park<'_>) -> Plan {
    let mut plan = Plan::of([accept(contract)]);
    plan.check_price_basis(park.next_open(), DoubtKind::Note, park);
    plan
}

/// Accepts a proposal as a buyer or as the registrar.
pub fn accept(contract: u64) -> Action {
    Action::AcceptSupply { contract }
}

/// Declines or withdraws a proposal, or gives notice.
pub fn end(contract: u64, point: PointId) -> Action {
    Action::EndSupply { contract, point }
}
