//! The certificate lifecycle: holdings, transfers, cancellation, withdrawal and expiry.
//!
//! These tables are empty until the certificate rules are activated. Only final certificates are
//! tracked, so a later settlement cannot revoke one that was transferred.

mod grouped;

use crate::rows::groups::Groups;
use crate::rows::parts;
use crate::rows::table::Table;
use crate::{Facts, State, table_number};
use bincode::{Decode, Encode};
use serde::Serialize;
use wattle_formats::certificate::{
    CancelItem, CancelPurpose, CertificateFact, CertificateId, TransferItem, Withdrawal,
};
use wattle_formats::derived::Fact;
use wattle_formats::limits::HOLDERS_PER_CERTIFICATE_MAX;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

/// The progress of certificate release and expiry: a single row, created at activation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct CertificateProgress {
    /// The first interval under the certificate rules.
    pub from: DeliveryInterval,
    /// The next interval to become final.
    pub next: DeliveryInterval,
    /// The next interval whose certificates expire.
    pub next_expiry: DeliveryInterval,
}

/// A certificate's lifecycle totals. `held` equals the active holdings plus the other four fields.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct LifecycleTotals {
    /// The quantity released when the certificate became final.
    pub held: WattHours,
    /// Cancelled for a consumption claim.
    pub cancelled: WattHours,
    /// Expired unused.
    pub expired: WattHours,
    /// Withdrawn by the registrar.
    pub withdrawn: WattHours,
    /// Linked to an external registry.
    pub linked: WattHours,
}

impl LifecycleTotals {
    /// The energy that participants still hold.
    pub fn active(&self) -> WattHours {
        let gone = self.cancelled.0 + self.expired.0 + self.withdrawn.0 + self.linked.0;
        WattHours(self.held.0 - gone)
    }
}

/// Certificates by holder.
#[derive(Debug, Clone)]
pub struct Holdings {
    pub(super) course: Table<(), CertificateProgress>,
    lives: Table<CertificateId, LifecycleTotals>,
    rows: Table<(CertificateId, ParticipantId), WattHours>,
    /// Metered use that no certificate covers yet.
    unclaimed: Table<(DeliveryInterval, PointId), WattHours>,
    /// Under the billing rules: the producer and Wh of certificates that have never changed.
    pub(super) unmoved: Groups<(DeliveryInterval, PointId), (ParticipantId, u32)>,
    /// Under the billing rules: uncovered Wh, only in intervals with a certificate to claim.
    pub(super) claimable: Groups<(DeliveryInterval, PointId), u32>,
}

parts!(Holdings {
    course,
    lives,
    rows,
    unclaimed,
    unmoved,
    claimable
});

impl Default for Holdings {
    fn default() -> Holdings {
        Holdings {
            course: Table::new(table_number::CERTIFICATE_COURSE),
            lives: Table::new(table_number::CERTIFICATE_LIVES),
            rows: Table::new(table_number::CERTIFICATE_HOLDINGS),
            unclaimed: Table::new(table_number::UNCLAIMED_USE),
            unmoved: Groups::new(table_number::UNMOVED_CERTIFICATES),
            claimable: Groups::new(table_number::CLAIMABLE_USE),
        }
    }
}

/// The ways in which a holding is retired.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum End {
    Cancelled,
    Expired,
    Withdrawn,
    Linked,
}

impl Holdings {
    /// The progress of release and expiry, or `None` before activation.
    pub fn course(&self) -> Option<&CertificateProgress> {
        self.course.get(&())
    }

    /// Whether an interval is under the certificate rules.
    pub fn covers(&self, interval: DeliveryInterval) -> bool {
        self.course().is_some_and(|course| interval >= course.from)
    }

    /// A final certificate's lifecycle totals.
    /// Omits the grouped rows of the billing rules; see [`Holdings::account`].
    pub fn life(&self, certificate: &CertificateId) -> Option<&LifecycleTotals> {
        self.lives.get(certificate)
    }

    /// The lifecycle totals of all final certificates.
    /// Omits the grouped rows of the billing rules; see [`Holdings::held_between`].
    pub fn lives(&self) -> impl Iterator<Item = (&CertificateId, &LifecycleTotals)> {
        self.lives.iter()
    }

    /// All holdings in order.
    /// Omits the grouped rows of the billing rules; see [`Holdings::held_between`].
    pub fn rows(&self) -> &Table<(CertificateId, ParticipantId), WattHours> {
        &self.rows
    }

    /// Who holds how much of a certificate.
    pub fn of(
        &self,
        certificate: CertificateId,
    ) -> impl Iterator<Item = (ParticipantId, WattHours)> {
        let all = (certificate, ParticipantId(0))..=(certificate, ParticipantId(u32::MAX));
        let rows = self.rows.range(all);
        rows.map(|((_, holder), quantity)| (*holder, *quantity))
            .chain(self.untransferred_holding(certificate))
    }

    /// Holdings of energy generated in `from..=to`.
    /// Omits the grouped rows of the billing rules; see [`Holdings::held_between`].
    pub(crate) fn generated_between(
        &self,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> impl Iterator<Item = (&(CertificateId, ParticipantId), &WattHours)> {
        let id = |origin, point, interval| CertificateId {
            origin,
            point: PointId(point),
            interval: DeliveryInterval(interval),
        };
        let first = (id(from, 0, 0), ParticipantId(0));
        let last = (id(to, u32::MAX, u64::MAX), ParticipantId(u32::MAX));
        self.rows.range(first..=last)
    }

    /// Metered use from one interval to another that no certificate covers yet.
    /// Omits the grouped rows of the billing rules; see [`Holdings::claimable_between`].
    pub fn uncovered_between(
        &self,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> impl Iterator<Item = (&(DeliveryInterval, PointId), &WattHours)> {
        let places = (from, PointId(0))..=(to, PointId(u32::MAX));
        self.unclaimed.range(places)
    }

    /// All metered use that no certificate covers yet.
    pub(super) fn all_uncovered(
        &self,
    ) -> impl Iterator<Item = (&(DeliveryInterval, PointId), &WattHours)> {
        self.unclaimed.iter()
    }

    /// A point's metered use in an interval that no certificate covers yet.
    pub fn unclaimed(&self, interval: DeliveryInterval, point: PointId) -> WattHours {
        let row = self.unclaimed.get(&(interval, point));
        let grouped = || {
            self.claimable
                .get(&(interval, point))
                .map_or(0, |used| i64::from(*used))
        };
        row.copied().unwrap_or_else(|| WattHours(grouped()))
    }

    /// Whether a certificate's holdings and retirements sum to its released quantity.
    fn is_conserved(&self, certificate: CertificateId) -> bool {
        let held: i64 = self.of(certificate).map(|(_, quantity)| quantity.0).sum();
        self.life(&certificate).is_some_and(|life| {
            let ends = [life.cancelled, life.expired, life.withdrawn, life.linked];
            life.active().0 == held && ends.iter().all(|end| end.0 >= 0)
        })
    }

    fn assert_conserved(&self, certificate: CertificateId) {
        assert!(
            self.is_conserved(certificate),
            "a certificate's holders and ends must sum to what was held"
        );
    }

    /// Credits a certificate that has become final to its producer.
    pub(super) fn release(
        &mut self,
        certificate: CertificateId,
        holder: ParticipantId,
        quantity: WattHours,
    ) {
        self.ungroup(certificate);
        self.lives.entry(certificate).held.0 += quantity.0;
        self.rows.entry((certificate, holder)).0 += quantity.0;
        self.assert_conserved(certificate);
    }

    /// Records consumption that certificates can be cancelled against.
    pub(super) fn open_use(
        &mut self,
        interval: DeliveryInterval,
        point: PointId,
        quantity: WattHours,
    ) {
        if quantity.0 > 0 {
            self.unclaimed.insert((interval, point), quantity);
        }
    }

    fn take(&mut self, certificate: CertificateId, holder: ParticipantId, quantity: WattHours) {
        self.ungroup(certificate);
        let row = self
            .rows
            .get_mut(&(certificate, holder))
            .expect("a holding was looked up before it is changed");
        row.0 -= quantity.0;
        if row.0 == 0 {
            self.rows.remove(&(certificate, holder));
        }
    }

    /// Retires all or part of a holding.
    pub(super) fn end(
        &mut self,
        certificate: CertificateId,
        holder: ParticipantId,
        quantity: WattHours,
        end: End,
    ) {
        self.take(certificate, holder, quantity);
        let life = self.lives.entry(certificate);
        let ended = match end {
            End::Cancelled => &mut life.cancelled,
            End::Expired => &mut life.expired,
            End::Withdrawn => &mut life.withdrawn,
            End::Linked => &mut life.linked,
        };
        ended.0 += quantity.0;
        self.assert_conserved(certificate);
    }

    /// Checks that the certificate is final and that the holder has at least `quantity` of it.
    fn check(
        &self,
        certificate: CertificateId,
        holder: ParticipantId,
        quantity: WattHours,
    ) -> Result<(), Rejection> {
        let course = self
            .course()
            .filter(|course| certificate.origin >= course.from)
            .ok_or(Rejection::CertificatesInactive)?;
        if quantity.0 <= 0 {
            return Err(Rejection::CertificateQuantityInvalid);
        }
        if certificate.interval >= course.next {
            return Err(Rejection::CertificateProvisional);
        }
        match self.holding(certificate, holder) {
            None => Err(Rejection::CertificateUnknown),
            Some(held) if held < quantity => Err(Rejection::CertificateShort),
            Some(_) => Ok(()),
        }
    }
}

fn fact(fact: CertificateFact) -> Fact {
    Fact::Certificate(fact)
}

impl State {
    /// Activates the certificate rules from an interval whose gate is still open.
    pub(crate) fn activate_certificates(
        &mut self,
        from: DeliveryInterval,
    ) -> Result<(), Rejection> {
        let course = self.certificates.holdings.course();
        let given = course.map(|course| course.from);
        self.clock().check_activation(from, given)?;
        let course = CertificateProgress {
            from,
            next: from,
            next_expiry: from,
        };
        self.certificates.holdings.course.insert((), course);
        Ok(())
    }

    /// Transfers all or part of a holding to another participant.
    pub(crate) fn transfer_certificate(
        &mut self,
        participant: ParticipantId,
        item: &TransferItem,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let TransferItem {
            certificate,
            to,
            quantity,
        } = *item;

        let holdings = &mut self.certificates.holdings;
        holdings.check(certificate, participant, quantity)?;
        if !self.registry.participants().contains(&to) {
            return Err(Rejection::UnknownParticipant);
        }
        if to == participant {
            return Err(Rejection::TransferToSelf);
        }
        let is_new = !holdings.rows.contains(&(certificate, to));
        if is_new && holdings.of(certificate).count() >= HOLDERS_PER_CERTIFICATE_MAX {
            return Err(Rejection::TooManyHolders);
        }

        holdings.take(certificate, participant, quantity);
        holdings.rows.entry((certificate, to)).0 += quantity.0;
        holdings.assert_conserved(certificate);

        for whom in [participant, to] {
            let transferred = CertificateFact::Transferred {
                certificate,
                from: participant,
                to,
                quantity,
            };
            facts.push((Some(whom), fact(transferred)));
        }
        Ok(())
    }

    /// Cancels a certificate against a point's consumption in the same interval, or for a named
    /// beneficiary.
    pub(crate) fn cancel_certificate(
        &mut self,
        participant: ParticipantId,
        item: &CancelItem,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let certificate = item.certificate;
        let quantity = item.quantity;

        let holdings = &mut self.certificates.holdings;
        holdings.check(certificate, participant, quantity)?;
        match &item.purpose {
            CancelPurpose::Use(point) => {
                let known = self.registry.points().get(point);
                let known = known.ok_or(Rejection::UnknownPoint)?;
                if known.participant != participant {
                    return Err(Rejection::NotYourPoint);
                }
                let key = (certificate.interval, *point);
                let left = holdings.unclaimed(key.0, key.1).0 - quantity.0;
                if left < 0 {
                    return Err(Rejection::UseExceeded);
                }
                holdings.set_unclaimed(key, left);
            }
            CancelPurpose::Declared(beneficiary) => {
                self.fairness.check_text(beneficiary)?;
            }
        }

        holdings.end(certificate, participant, quantity, End::Cancelled);
        let cancelled = CertificateFact::Cancelled {
            certificate,
            quantity,
            purpose: item.purpose.clone(),
        };
        facts.push((Some(participant), fact(cancelled)));
        Ok(())
    }

    /// Withdraws all or part of a holding on the registrar's request.
    pub(crate) fn withdraw_certificate(
        &mut self,
        withdrawal: &Withdrawal,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let Withdrawal {
            certificate,
            holder,
            quantity,
            ..
        } = *withdrawal;
        let holdings = &mut self.certificates.holdings;
        self.fairness.check_text(&withdrawal.reason)?;
        holdings.check(certificate, holder, quantity)?;
        holdings.end(certificate, holder, quantity, End::Withdrawn);
        let withdrawn = CertificateFact::Withdrawn {
            certificate,
            quantity,
        };
        facts.push((Some(holder), fact(withdrawn)));
        Ok(())
    }

    /// Expires the certificates generated in an interval, and drops its unclaimed consumption.
    pub(crate) fn expire_certificates(&mut self, interval: DeliveryInterval, facts: &mut Facts) {
        let is_billing = self.rules_at(interval).is_billing();
        let holdings = &mut self.certificates.holdings;
        let rows: Vec<_> = holdings.held_between(interval, interval).collect();
        for ((certificate, holder), quantity) in rows {
            holdings.end(certificate, holder, quantity, End::Expired);
            let expired = CertificateFact::Expired {
                certificate,
                quantity,
            };
            facts.push((Some(holder), fact(expired)));
        }
        let uses: Vec<_> = holdings
            .uncovered_between(interval, interval)
            .map(|(key, _)| *key)
            .collect();
        for key in uses {
            holdings.unclaimed.remove(&key);
        }
        if is_billing {
            holdings.forget_expired(interval);
        }
        let course = holdings.course.get_mut(&());
        let course = course.expect("certificates expire only after their activation");
        course.next_expiry = interval.next();
        self.expire_lots(interval, facts);
    }
}
