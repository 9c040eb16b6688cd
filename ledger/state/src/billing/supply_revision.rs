//! Offers that replace a plant's contract or start in the past (rules.md, section 34).
//!
//! Final settlement recalculates the initial settlement in order to post the difference. A change
//! to past intervals therefore retains the contracts that the initial settlement used.

use super::supply::parties;
use super::{Billing, ensure};
use crate::{Facts, State};
use bincode::{Decode, Encode};
use wattle_formats::limits::SUPPLIES_PER_POINT_MAX;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_formats::supply::{SupplyContract, SupplyOffer};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::Supply;
use wattle_ordered::Set;

/// Who has accepted a revision so far.
#[derive(Debug, Clone, Encode, Decode)]
pub(super) struct Acceptances {
    /// Whether the start had passed when it was offered.
    pub(super) is_backdated: bool,
    pub(super) registrar: bool,
    pub(super) buyers: Vec<PointId>,
}

impl Billing {
    /// The contracts that the initial settlement of an interval used.
    pub(crate) fn initial_supplies(&self, at: DeliveryInterval) -> Vec<Supply> {
        let mut supplies = self.supplies(at);
        let mut plants = Set::new();
        for ((plant, until), contracts) in self.superseded.iter() {
            if at < *until && plants.insert(*plant) {
                supplies.retain(|supply| supply.plant != *plant);
                supplies.extend(contracts.iter().filter_map(|contract| contract.at(at)));
            }
        }
        supplies.sort_by_key(|supply| supply.contract);
        supplies
    }

    /// The plant's other contracts that an offer overlaps, except for pending revisions.
    fn replaced_by(&self, offer: &SupplyOffer) -> impl Iterator<Item = &SupplyContract> {
        self.contracts().filter(|other| {
            other.offer.plant == offer.plant
                && other.overlaps(offer)
                && !self.revisions.contains(&other.id)
        })
    }
}

impl State {
    /// The buyers who must accept an offer: its own, and those whose supply it would end.
    pub(crate) fn supply_buyers(&self, offer: &SupplyOffer) -> Set<PointId> {
        let replaced = self.billing.replaced_by(offer);
        let shares = replaced.flat_map(|other| other.offer.buyers.iter().zip(&other.shares));
        let supplied = shares
            .filter(|(_, share)| share.from.is_some() && offer.from < share.until)
            .map(|((point, _), _)| *point)
            .filter(|point| !self.registry.tenancy().has_ended(*point, offer.from));
        supplied.chain(parties(offer).skip(1)).collect()
    }

    /// The buyers that have yet to accept a pending revision, and whether the registrar has to.
    pub fn awaited_by_revision(&self, id: u64) -> Option<(Set<PointId>, bool)> {
        let accepted = self.billing.revisions.get(&id)?;
        Some(self.missing_consent(&self.billing.contracts.get(&id)?.offer, accepted))
    }

    fn missing_consent(&self, offer: &SupplyOffer, accepted: &Acceptances) -> (Set<PointId>, bool) {
        let buyers = self.supply_buyers(offer).into_iter();
        let buyers = buyers.filter(|point| !accepted.buyers.contains(point));
        let needs_registrar = accepted.is_backdated || offer.wheeling.is_some();
        (buyers.collect(), needs_registrar && !accepted.registrar)
    }

    /// Records a buyer's or the registrar's acceptance. The last one puts the revision into force.
    pub(super) fn accept_revision(
        &mut self,
        buyer: Option<ParticipantId>,
        mut contract: SupplyContract,
        mut accepted: Acceptances,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let offer = contract.offer.clone();
        let (awaited, awaits_registrar) = self.missing_consent(&offer, &accepted);
        let own = awaited.into_iter();
        let own: Vec<PointId> = own
            .filter(|point| Some(self.point(*point).participant) == buyer)
            .collect();

        let from = if accepted.is_backdated {
            offer.from
        } else {
            self.first_open_gate().max(offer.from)
        };
        let is_awaited = buyer.map_or(awaits_registrar, |_| !own.is_empty());
        ensure(is_awaited && from < offer.until, Rejection::UnknownSupply)?;
        self.billing.check_unlocked(from)?;

        for ((point, _), share) in offer.buyers.iter().zip(&mut contract.shares) {
            if own.contains(point) {
                let others = self.supplier_count(*point, from, offer.until, Some(offer.plant));
                ensure(others < SUPPLIES_PER_POINT_MAX, Rejection::TooManySupplies)?;
                share.from = Some(from);
            }
        }
        accepted.buyers.extend(own);
        accepted.registrar |= buyer.is_none();

        let notified = Vec::from_iter(self.supply_buyers(&offer));
        match self.missing_consent(&offer, &accepted) {
            (buyers, false) if buyers.is_empty() => {
                self.end_replaced(&offer, from, facts);
                self.billing.revisions.remove(&contract.id);
                contract.from = Some(from);
            }
            _ => self.billing.revisions.insert(contract.id, accepted),
        }
        self.store_contract(contract, notified, facts);
        Ok(())
    }

    fn end_replaced(&mut self, offer: &SupplyOffer, from: DeliveryInterval, facts: &mut Facts) {
        let key = (offer.plant, self.clock().next_settlement);
        if from < key.1 && !self.billing.superseded.contains(&key) {
            let contracts = self.billing.contracts();
            let own = contracts
                .filter(|contract| contract.offer.plant == offer.plant && contract.from.is_some());
            let own = own.cloned().collect();
            self.billing.superseded.insert(key, own);
        }
        let replaced: Vec<_> = self.billing.replaced_by(offer).cloned().collect();
        for mut contract in replaced {
            for share in &mut contract.shares {
                share.until = share.until.min(from);
            }
            let buyers = parties(&contract.offer).collect();
            self.store_contract(contract, buyers, facts);
        }
    }
}
