//! Offers, acceptances and notices of pay-as-produced contracts.
//!
//! These changes apply only to intervals whose gate is open. `supply_revision` handles replacements
//! and retroactive offers.

use super::supply_revision::Acceptances;
use super::{Billing, DAY, ensure};
use crate::{Facts, State};
use wattle_formats::derived::BillingFact;
use wattle_formats::limits::SUPPLIES_PER_POINT_MAX;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_formats::supply::{SupplyContract, SupplyOffer, SupplyShare};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::{Supply, SupplyDelivery};
use wattle_ordered::{Map, Set};

impl Billing {
    /// Offers and contracts that have not ended before the oldest open month, oldest first.
    pub fn contracts(&self) -> impl Iterator<Item = &SupplyContract> {
        self.contracts.iter().map(|(_, contract)| contract)
    }

    /// The contracts that apply in an unclosed interval.
    pub fn supplies(&self, at: DeliveryInterval) -> Vec<Supply> {
        self.contracts()
            .filter_map(|contract| contract.at(at))
            .collect()
    }
}

impl State {
    /// The first open gate, even while the ledger is catching up after an outage.
    pub(super) fn first_open_gate(&self) -> DeliveryInterval {
        let mut at = self.clock().next_gate.max(self.current_interval());
        while at.gate_closure() <= self.clock().time {
            at = at.next();
        }
        at
    }

    pub(crate) fn offer_supply(
        &mut self,
        seller: ParticipantId,
        offer: &SupplyOffer,
        id: u64,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        self.billing.require(offer.from)?;
        let may_revise = self.registry.leases().covers(offer.from);
        let is_backdated = !self.clock().is_gate_open(offer.from);
        ensure(may_revise || !is_backdated, Rejection::GateClosed)?;
        if is_backdated {
            self.billing.check_unlocked(offer.from)?;
        }

        ensure(offer.is_valid(), Rejection::SupplyInvalid)?;
        for point in parties(offer) {
            ensure(
                self.registry.points().contains(&point),
                Rejection::UnknownPoint,
            )?;
            ensure(
                !self.registry.tenancy().has_ended(point, offer.from),
                Rejection::PointEnded,
            )?;
        }
        ensure(
            self.point(offer.plant).participant == seller,
            Rejection::NotYourPoint,
        )?;

        let others: Vec<_> = self
            .billing
            .contracts()
            .filter(|other| other.offer.plant == offer.plant)
            .collect();
        let overlaps = others.iter().any(|other| other.overlaps(offer));
        ensure(
            (may_revise || !overlaps) && others.len() < SUPPLIES_PER_POINT_MAX,
            Rejection::TooManySupplies,
        )?;

        let is_revision = overlaps || is_backdated;
        let notified = Vec::from_iter(self.supply_buyers(offer));
        if is_revision {
            let nobody = Acceptances {
                is_backdated,
                registrar: false,
                buyers: Vec::new(),
            };
            self.billing.revisions.insert(id, nobody);
        }

        let contract = SupplyContract {
            id,
            offer: offer.clone(),
            from: (offer.wheeling.is_none() && !is_revision).then_some(offer.from),
            shares: vec![
                SupplyShare {
                    from: None,
                    until: offer.until
                };
                offer.buyers.len()
            ],
        };
        self.store_contract(contract, notified, facts);
        Ok(())
    }

    /// Accepts a buyer's pending shares. If `buyer` is `None`, the registrar accepts the reduced
    /// wheeling charge.
    pub(crate) fn accept_supply(
        &mut self,
        buyer: Option<ParticipantId>,
        id: u64,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let mut contract = self
            .billing
            .contracts
            .get(&id)
            .ok_or(Rejection::UnknownSupply)?
            .clone();
        if let Some(accepted) = self.billing.revisions.get(&id).cloned() {
            return self.accept_revision(buyer, contract, accepted, facts);
        }

        let from = self.first_open_gate().max(contract.offer.from);
        let mut affected = Vec::new();
        if buyer.is_none() && contract.from.is_none() && from < contract.until() {
            contract.from = Some(from);
            affected.extend(parties(&contract.offer));
        }
        for ((point, _), share) in contract.offer.buyers.iter().zip(&mut contract.shares) {
            if Some(self.point(*point).participant) == buyer
                && share.from.is_none()
                && from < share.until
            {
                ensure(
                    self.supplier_count(*point, from, share.until, None) < SUPPLIES_PER_POINT_MAX,
                    Rejection::TooManySupplies,
                )?;
                share.from = Some(from);
                affected.push(*point);
            }
        }

        ensure(!affected.is_empty(), Rejection::UnknownSupply)?;
        self.store_contract(contract, affected, facts);
        Ok(())
    }

    /// Counts a buyer's accepted shares that overlap `from..until`, except a `replaced` plant's.
    pub(super) fn supplier_count(
        &self,
        buyer: PointId,
        from: DeliveryInterval,
        until: DeliveryInterval,
        replaced: Option<PointId>,
    ) -> usize {
        let contracts = self.billing.contracts().filter(|contract| {
            let plant = contract.offer.plant;
            Some(plant) != replaced && !self.registry.tenancy().has_ended(plant, from)
        });
        let shares =
            contracts.flat_map(|contract| contract.offer.buyers.iter().zip(&contract.shares));
        shares
            .filter(|((point, _), share)| {
                *point == buyer
                    && share
                        .from
                        .is_some_and(|since| since.max(from) < share.until.min(until))
            })
            .count()
    }

    pub(crate) fn end_supply(
        &mut self,
        party: ParticipantId,
        id: u64,
        point: PointId,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let mut contract = self
            .billing
            .contracts
            .get(&id)
            .ok_or(Rejection::UnknownSupply)?
            .clone();
        let offer = &contract.offer;
        ensure(
            parties(offer).any(|named| named == point),
            Rejection::UnknownSupply,
        )?;
        ensure(
            [point, offer.plant]
                .iter()
                .any(|own| self.point(*own).participant == party),
            Rejection::NotYourPoint,
        )?;

        let after_notice = self
            .first_open_gate()
            .plus(u64::from(offer.notice_days) * DAY);
        let mut affected = Vec::new();
        // A revision needs every party's consent, so any party can withdraw it.
        let is_revision = self.billing.revisions.remove(&id).is_some();
        for ((buyer, _), share) in offer.buyers.iter().zip(&mut contract.shares) {
            if is_revision || point == offer.plant || point == *buyer {
                let is_binding = share.from.and(contract.from).is_some();
                share.until = share
                    .until
                    .min(if is_binding { after_notice } else { offer.from });
                affected.push(*buyer);
            }
        }

        self.store_contract(contract, affected, facts);
        Ok(())
    }

    /// Notifies the seller and the affected buyers. A contract that never starts is dropped.
    pub(super) fn store_contract(
        &mut self,
        contract: SupplyContract,
        affected: Vec<PointId>,
        facts: &mut Facts,
    ) {
        let points = affected.into_iter().chain([contract.offer.plant]);
        for participant in Set::from_iter(points.map(|point| self.point(point).participant)) {
            facts.push((
                Some(participant),
                BillingFact::SupplyChanged(Box::new(contract.clone())).into(),
            ));
        }
        if contract.until() <= contract.offer.from {
            self.billing.contracts.remove(&contract.id);
        } else {
            self.billing.contracts.insert(contract.id, contract);
        }
    }

    /// Derives an entry for each point whose deliveries differ from the previous settlement's.
    pub(crate) fn supplied_facts(
        &self,
        interval: DeliveryInterval,
        runs: [&[SupplyDelivery]; 2],
        facts: &mut Facts,
    ) {
        let mut points: Map<PointId, [Vec<SupplyDelivery>; 2]> = Map::new();
        for (run, deliveries) in runs.into_iter().enumerate() {
            for delivery in deliveries {
                for point in [delivery.plant, delivery.buyer] {
                    points.entry(point).or_default()[run].push(*delivery);
                }
            }
        }
        for (point, [before, deliveries]) in points {
            if before != deliveries {
                facts.push((
                    Some(self.point(point).participant),
                    BillingFact::Supplied {
                        interval,
                        point,
                        deliveries,
                    }
                    .into(),
                ));
            }
        }
    }
}

pub(super) fn parties(offer: &SupplyOffer) -> impl Iterator<Item = PointId> {
    [offer.plant]
        .into_iter()
        .chain(offer.buyers.iter().map(|(point, _)| *point))
}
