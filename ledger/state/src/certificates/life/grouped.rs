//! Compact rows for intervals under the billing rules, and accessors that cover both layouts.
//!
//! Most certificates stay with their producer until they expire. These are stored in groups, and
//! get rows of their own only when a part is transferred or retired.

use super::{Holdings, LifecycleTotals};
use wattle_formats::certificate::CertificateId;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

type IntervalPoint = (DeliveryInterval, PointId);
type Holding = ((CertificateId, ParticipantId), WattHours);

fn places(from: DeliveryInterval, to: DeliveryInterval) -> std::ops::RangeInclusive<IntervalPoint> {
    (from, PointId(0))..=(to, PointId(u32::MAX))
}

impl Holdings {
    /// The holder and quantity of a certificate that is still wholly with its producer.
    pub(super) fn untransferred_holding(
        &self,
        id: CertificateId,
    ) -> Option<(ParticipantId, WattHours)> {
        if !id.is_direct() {
            return None;
        }
        let (holder, quantity) = *self.unmoved.get(&(id.origin, id.point))?;
        Some((holder, WattHours(quantity.into())))
    }

    /// How much of a final certificate a participant holds.
    pub fn holding(&self, id: CertificateId, holder: ParticipantId) -> Option<WattHours> {
        self.of(id)
            .find(|(other, _)| *other == holder)
            .map(|(_, quantity)| quantity)
    }

    /// The lifecycle totals of a final certificate, in either layout.
    pub fn account(&self, id: CertificateId) -> Option<LifecycleTotals> {
        let unmoved = || {
            self.untransferred_holding(id)
                .map(|(_, held)| LifecycleTotals {
                    held,
                    ..LifecycleTotals::default()
                })
        };
        self.lives.get(&id).copied().or_else(unmoved)
    }

    /// All holdings of energy generated from one interval to another (inclusive), in order.
    pub fn held_between(
        &self,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> impl Iterator<Item = Holding> {
        let mut moved = self
            .generated_between(from, to)
            .map(|(key, held)| (*key, *held))
            .peekable();
        let mut unmoved = self
            .unmoved
            .range(places(from, to))
            .map(|((at, point), &(holder, held))| {
                (
                    (CertificateId::direct(at, point), holder),
                    WattHours(held.into()),
                )
            })
            .peekable();
        std::iter::from_fn(move || {
            moved
                .next_if(|row| unmoved.peek().is_none_or(|other| row < other))
                .or_else(|| unmoved.next())
        })
    }

    /// All use from one interval to another (inclusive) that certificates can still cover.
    pub fn claimable_between(
        &self,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> impl Iterator<Item = (IntervalPoint, WattHours)> {
        let earlier = self
            .uncovered_between(from, to)
            .map(|(key, used)| (*key, *used));
        earlier.chain(
            self.claimable
                .range(places(from, to))
                .map(|(key, used)| (key, WattHours((*used).into()))),
        )
    }

    /// Gives a certificate its own rows before it changes.
    pub(super) fn ungroup(&mut self, id: CertificateId) {
        if let Some((holder, quantity)) = self.untransferred_holding(id) {
            self.unmoved.remove(&(id.origin, id.point));
            self.release(id, holder, quantity);
        }
    }

    /// Sets the remaining consumption that certificates can be cancelled against.
    pub(super) fn set_unclaimed(&mut self, key: IntervalPoint, left: i64) {
        if self.unclaimed.remove(&key).is_some() {
            self.open_use(key.0, key.1, WattHours(left));
        } else if left > 0 {
            self.claimable.insert(key, left as u32);
        } else {
            self.claimable.remove(&key);
        }
    }

    /// Drops all that remains of an interval after its certificates have expired.
    pub(super) fn forget_expired(&mut self, at: DeliveryInterval) {
        self.claimable.remove_groups((at, 0)..=(at, u64::MAX));
        let ids = self
            .lives
            .range(CertificateId::direct(at, PointId(0))..)
            .map(|(id, _)| *id);
        for id in ids.take_while(|id| id.origin == at).collect::<Vec<_>>() {
            self.lives.remove(&id);
        }
    }
}
