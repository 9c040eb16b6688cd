//! Independent certificate accounting, computed from the leaves alone.
//!
//! A replay shows that the leaves follow from the events. This check does not use the state
//! machine: it sums releases, transfers, cancellations and retirements, and fails if a watt-hour is
//! counted twice or lost. It starts when the certificate rules are activated, so logs without them
//! skip the work.

mod continued;

use crate::claim::{Claim, Findings};
use crate::replay::Leaf;
use wattle_formats::certificate::{CancelPurpose, CertificateFact, CertificateId, RollUp};
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::{ParticipantId, RuleSet};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::PointSettlement;
use wattle_market::units::WattHours;
use wattle_ordered::{Map, Set};

/// A certificate's initial quantity, current holdings and quantity taken out of circulation.
#[derive(Debug, Default)]
struct Shares {
    held: i128,
    holders: Map<ParticipantId, i128>,
    gone: i128,
}

/// A point's consumption that certificates may still cover.
#[derive(Debug, Clone, Copy, Default)]
struct Uses {
    /// Consumption not covered by the point's own generation.
    own: i128,
    /// Net demand not covered by delivered certificates.
    taken: i128,
}

type IntervalPoint = (DeliveryInterval, PointId);

/// Running certificate balances.
#[derive(Debug, Default)]
pub(crate) struct Books {
    is_open: bool,
    /// The held and stored quantities, as issued or last adjusted.
    bundles: Map<IntervalPoint, (i128, i128)>,
    uses: Map<IntervalPoint, Uses>,
    shares: Map<CertificateId, Shares>,
    /// Green energy remaining in batteries, by charging interval and point.
    lots: Map<IntervalPoint, i128>,
    /// The quantity released since each point's last roll-up, and the remainder carried forward.
    months: Map<PointId, (i128, i128)>,
    /// Certificates that this batch touched.
    touched: Set<CertificateId>,
}

impl Books {
    /// The books right after leaf 0.
    pub(crate) fn found(genesis: &Genesis) -> Books {
        Books {
            is_open: genesis.rules().contains(&RuleSet::Certificates),
            ..Books::default()
        }
    }

    /// Applies and checks one complete batch.
    pub(crate) fn batch(&mut self, leaves: &[Leaf], findings: &mut Findings) {
        for leaf in leaves {
            match &leaf.entry {
                Entry::Event { signed, outcome } if !self.is_open && *outcome == [0] => {
                    self.is_open = activates(signed);
                }
                Entry::Derived {
                    participant, fact, ..
                } if self.is_open => {
                    let whom = participant.unwrap_or_default();
                    if let Err(reason) = self.fact(whom, fact) {
                        findings.fail(Claim::Certificates, Some(leaf.index), reason);
                    }
                }
                _ => {}
            }
        }
        let first = leaves.first().map(|leaf| leaf.index);
        for certificate in std::mem::take(&mut self.touched) {
            let shares = &self.shares[&certificate];
            let sum: i128 = shares.holders.values().sum();
            if sum + shares.gone != shares.held {
                let reason = format!("certificate {certificate} is not fully accounted for");
                findings.fail(Claim::Certificates, first, reason);
            }
        }
        self.forget();
    }

    /// Prunes records too old to be referenced: certificates are valid for 24 months.
    fn forget(&mut self) {
        let Some(((newest, _), _)) = self.uses.last_key_value() else {
            return;
        };
        let oldest = newest.minus(REMEMBERED_INTERVALS);
        while self
            .uses
            .first_key_value()
            .is_some_and(|row| row.0.0 < oldest)
        {
            self.uses.pop_first();
        }
        while self
            .bundles
            .first_key_value()
            .is_some_and(|row| row.0.0 < oldest)
        {
            self.bundles.pop_first();
        }
        let is_over = |(id, shares): (&CertificateId, &Shares)| {
            id.origin < oldest && shares.holders.is_empty()
        };
        while self.shares.first_key_value().is_some_and(is_over) {
            self.shares.pop_first();
        }
    }

    fn fact(&mut self, whom: ParticipantId, fact: &Fact) -> Result<(), String> {
        match fact {
            Fact::PointSettled {
                interval,
                point,
                line,
                ..
            }
            | Fact::PointAdjusted {
                interval,
                point,
                line,
                ..
            } => self.line((*interval, *point), line),
            Fact::CertificateIssued {
                interval,
                point,
                held,
                stored,
                ..
            } => self.bundle((*interval, *point), *held, *stored),
            Fact::CertificateAdjusted {
                interval,
                point,
                after,
                ..
            } => self.bundle((*interval, *point), after.held, after.stored),
            Fact::Certificate(what) => return self.apply_certificate_fact(whom, what),
            _ => {}
        }

        Ok(())
    }

    fn line(&mut self, interval_point: IntervalPoint, line: &PointSettlement) {
        let uses = Uses {
            own: i128::from(line.load.0) - i128::from(line.green.self_used.0),
            taken: i128::from(line.need.0) - i128::from(line.cancelled.0),
        };
        let uses = if line.actual { uses } else { Uses::default() };
        self.uses.insert(interval_point, uses);
    }

    fn bundle(&mut self, interval_point: IntervalPoint, held: WattHours, stored: WattHours) {
        let bundle = (i128::from(held.0), i128::from(stored.0));
        self.bundles.insert(interval_point, bundle);
    }

    fn apply_certificate_fact(
        &mut self,
        whom: ParticipantId,
        what: &CertificateFact,
    ) -> Result<(), String> {
        match what {
            CertificateFact::Released {
                certificate,
                quantity,
            } => self.released(*certificate, whom, quantity.0.into()),
            CertificateFact::Transferred {
                certificate,
                from,
                to,
                quantity,
            } => {
                // A transfer has two leaves: one debits the sender and the other credits the
                // recipient.
                let quantity = i128::from(quantity.0);
                let gained = if whom == *to { quantity } else { -quantity };
                if quantity <= 0 || from == to || (whom != *from && whom != *to) {
                    return Err(
                        "the transfer does not have a matching sender and recipient".to_owned()
                    );
                }
                self.hold(*certificate, whom, gained)
            }
            CertificateFact::Cancelled {
                certificate,
                quantity,
                purpose,
            } => {
                if let CancelPurpose::Use(point) = purpose {
                    let quantity = i128::from(quantity.0);
                    self.cover((certificate.interval, *point), quantity, quantity)?;
                }
                self.end(*certificate, whom, quantity.0.into())
            }
            CertificateFact::Withdrawn {
                certificate,
                quantity,
            }
            | CertificateFact::Expired {
                certificate,
                quantity,
            } => self.end(*certificate, whom, quantity.0.into()),
            CertificateFact::StorageCharged {
                interval,
                point,
                green,
                ..
            } => self.charged((*interval, *point), green.0.into()),
            CertificateFact::StorageDischarged {
                certificate,
                taken,
                lost,
                covered,
                held,
            } => {
                let place = (certificate.origin, certificate.point);
                self.draw(place, taken.0.into())?;
                let parts = [lost, covered, held].map(|part| i128::from(part.0));
                let is_sum = parts.iter().sum::<i128>() == i128::from(taken.0);
                if !is_sum || parts.iter().any(|part| *part < 0) || certificate.is_direct() {
                    return Err(
                        "the discharge's components do not sum to the energy drawn".to_owned()
                    );
                }
                let used = (certificate.interval, certificate.point);
                self.cover(used, covered.0.into(), 0)?;
                if held.0 > 0 {
                    self.add(*certificate, whom, held.0.into())?;
                }
                Ok(())
            }
            CertificateFact::StorageLost {
                origin,
                point,
                quantity,
            } => self.draw((*origin, *point), quantity.0.into()),
            CertificateFact::RolledUp {
                point,
                tradable,
                self_use,
                ..
            } => self.rolled_up(*point, tradable, self_use),
            CertificateFact::Linked {
                point,
                units,
                tradable: true,
                ..
            } => self.deduct_linked_units(*point, whom, i128::from(*units) * UNIT),
            CertificateFact::Linked { .. } => Ok(()),
        }
    }

    fn released(
        &mut self,
        certificate: CertificateId,
        whom: ParticipantId,
        quantity: i128,
    ) -> Result<(), String> {
        let place = (certificate.origin, certificate.point);
        let held = self.bundles.get(&place).map(|bundle| bundle.0);
        if held != Some(quantity) || !certificate.is_direct() {
            return Err(format!(
                "{quantity} Wh were released, but {held:?} were held"
            ));
        }
        self.months.entry(certificate.point).or_default().0 += quantity;
        self.add(certificate, whom, quantity)
    }

    /// Creates a certificate, rejecting duplicates.
    fn add(
        &mut self,
        certificate: CertificateId,
        whom: ParticipantId,
        quantity: i128,
    ) -> Result<(), String> {
        if self.shares.contains_key(&certificate) {
            return Err(format!("certificate {certificate} was already issued"));
        }
        self.shares.entry(certificate).or_default().held = quantity;
        self.hold(certificate, whom, quantity)
    }

    fn hold(
        &mut self,
        certificate: CertificateId,
        whom: ParticipantId,
        gained: i128,
    ) -> Result<(), String> {
        let shares = self.shares.get_mut(&certificate);
        let shares = shares.ok_or_else(|| format!("certificate {certificate} does not exist"))?;
        self.touched.insert(certificate);
        let holding = shares.holders.entry(whom).or_default();
        *holding += gained;
        match *holding {
            ..0 => Err(format!("certificate {certificate} is overdrawn")),
            0 => {
                shares.holders.remove(&whom);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn end(
        &mut self,
        certificate: CertificateId,
        whom: ParticipantId,
        quantity: i128,
    ) -> Result<(), String> {
        self.hold(certificate, whom, -quantity)?;
        self.shares.entry(certificate).or_default().gone += quantity;
        Ok(())
    }

    fn cover(
        &mut self,
        interval_point: IntervalPoint,
        own: i128,
        taken: i128,
    ) -> Result<(), String> {
        let uses = self.uses.entry(interval_point).or_default();
        uses.own -= own;
        uses.taken -= taken;
        if uses.own < 0 || uses.taken < 0 && taken > 0 {
            let (interval, point) = interval_point;
            return Err(format!(
                "certificates cover more than {point} used in {interval}"
            ));
        }
        Ok(())
    }

    fn charged(&mut self, interval_point: IntervalPoint, green: i128) -> Result<(), String> {
        let stored = self.bundles.get(&interval_point).map(|bundle| bundle.1);
        if stored != Some(green) || self.lots.insert(interval_point, green).is_some() {
            return Err(format!(
                "{green} Wh were credited to the battery, but {stored:?} were stored"
            ));
        }
        Ok(())
    }

    fn draw(&mut self, interval_point: IntervalPoint, quantity: i128) -> Result<(), String> {
        let lot = self.lots.entry(interval_point).or_default();
        *lot -= quantity;
        match *lot {
            ..0 => Err("the battery discharged more than it was charged".to_owned()),
            0 => {
                self.lots.remove(&interval_point);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn rolled_up(
        &mut self,
        point: PointId,
        tradable: &RollUp,
        self_use: &RollUp,
    ) -> Result<(), String> {
        let (released, left) = self.months.entry(point).or_default();
        let is_whole = i128::from(tradable.month.0) == *released
            && i128::from(tradable.carried.0) == *left
            && [tradable, self_use].iter().all(|row| is_sum(row));
        (*released, *left) = (0, i128::from(tradable.left.0));
        if !is_whole {
            return Err("the month's certificate units do not match the holdings".to_owned());
        }
        Ok(())
    }

    /// Deducts linked units from the producer's direct certificates for the point, oldest first.
    fn deduct_linked_units(
        &mut self,
        point: PointId,
        whom: ParticipantId,
        units: i128,
    ) -> Result<(), String> {
        let mut left = units;
        let own = |(id, shares): (&CertificateId, &Shares)| {
            let held = shares.holders.get(&whom).copied().unwrap_or(0);
            (id.point == point && id.is_direct() && held > 0).then_some((*id, held))
        };
        let own: Vec<(CertificateId, i128)> = self.shares.iter().filter_map(own).collect();
        for (certificate, held) in own {
            let part = held.min(left);
            if part > 0 {
                self.end(certificate, whom, part)?;
            }
            left -= part;
        }
        if left > 0 {
            return Err("more certificate units are linked than the producer held".to_owned());
        }
        Ok(())
    }
}

/// Exceeds a certificate's 24 months of validity by more than a month.
const REMEMBERED_INTERVALS: u64 = 800 * DeliveryInterval::PER_DAY;

/// The length of a signed `ActivateRules` event. For speed, only events of this length are parsed.
pub(super) const ACTIVATION_BYTES: usize = 1 + 32 + 8 + 8 + 4 + 4 + 8 + 64;

/// Watt-hours of one unit.
const UNIT: i128 = 1_000_000;

fn is_sum(row: &RollUp) -> bool {
    let units = i128::from(row.units) * UNIT;
    let sum = i128::from(row.carried.0) + i128::from(row.month.0);
    sum == units + i128::from(row.left.0) && (0..UNIT).contains(&row.left.0.into())
}

fn activates(signed: &[u8]) -> bool {
    signed.len() == ACTIVATION_BYTES
        && SignedEvent::parse(signed).is_ok_and(|event| match event.body().action {
            Action::ActivateRules { rules, .. } => rules == RuleSet::Certificates,
            _ => false,
        })
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_formats::event::EventBody;
    use wattle_formats::hash::Hash;
    use wattle_formats::keys::SigningKey;
    use wattle_market::interval::Timestamp;

    const NOON: DeliveryInterval = DeliveryInterval(1_980_976);
    const ROOF: PointId = PointId(1);
    const ALICE: ParticipantId = ParticipantId(1);
    const BOB: ParticipantId = ParticipantId(2);

    fn noon() -> CertificateId {
        CertificateId::direct(NOON, ROOF)
    }

    /// Books in which the roof has 5 kWh held, 4 kWh stored and 3 kWh of uncovered consumption.
    fn books() -> Books {
        let mut books = Books {
            is_open: true,
            ..Books::default()
        };
        books.bundle((NOON, ROOF), WattHours(5_000), WattHours(4_000));
        let uses = Uses {
            own: 3_000,
            taken: 3_000,
        };
        books.uses.insert((NOON, ROOF), uses);
        books.released(noon(), ALICE, 5_000).unwrap();
        books
    }

    fn transferred(quantity: i64) -> CertificateFact {
        CertificateFact::Transferred {
            certificate: noon(),
            from: ALICE,
            to: BOB,
            quantity: WattHours(quantity),
        }
    }

    fn used(quantity: i64) -> CertificateFact {
        CertificateFact::Cancelled {
            certificate: noon(),
            quantity: WattHours(quantity),
            purpose: CancelPurpose::Use(ROOF),
        }
    }

    #[track_caller]
    fn fails(result: Result<(), String>, reason: &str) {
        let error = result.unwrap_err();
        assert!(error.contains(reason), "{error}");
    }

    #[test]
    fn certificate_checks_start_only_when_the_certificate_rules_are_activated() {
        let key = SigningKey::from_seed(&[7; 32]);
        let signed = |rules| {
            let body = EventBody {
                version: 0,
                author: key.public(),
                sequence: 1,
                issued_at: Timestamp(0),
                action: Action::ActivateRules { rules, from: NOON },
            };
            SignedEvent::sign(&Hash::ZERO, &body, &key).bytes().to_vec()
        };
        assert!(activates(&signed(RuleSet::Certificates)));
        assert!(!activates(&signed(RuleSet::FinalRuns)));
    }

    #[test]
    fn old_records_are_pruned_unless_a_certificate_is_still_held() {
        let mut books = books();
        let later = (NOON.plus(REMEMBERED_INTERVALS + 1), ROOF);
        books.uses.insert(later, Uses::default());
        books.forget();
        assert_eq!((books.uses.len(), books.bundles.len()), (1, 0));
        assert_eq!(books.shares.len(), 1);
        books.end(noon(), ALICE, 5_000).unwrap();
        books.forget();
        assert_eq!(books.shares.len(), 0);
    }

    #[test]
    fn certificate_release_must_match_the_held_quantity_and_happen_only_once() {
        fails(books().released(noon(), ALICE, 5_000), "already issued");
        let other = CertificateId::direct(NOON.next(), ROOF);
        fails(books().released(other, ALICE, 5_000), "were held");
        let mut fresh = Books::default();
        fresh.bundle((NOON, ROOF), WattHours(4_999), WattHours::ZERO);
        fails(fresh.released(noon(), ALICE, 5_000), "were held");
    }

    #[test]
    fn transfer_cannot_exceed_the_holding() {
        fails(
            books().apply_certificate_fact(ALICE, &transferred(5_001)),
            "overdrawn",
        );
        let mut sound = books();
        sound
            .apply_certificate_fact(ALICE, &transferred(5_000))
            .unwrap();
        sound
            .apply_certificate_fact(BOB, &transferred(5_000))
            .unwrap();
        fails(
            sound.apply_certificate_fact(ALICE, &transferred(1)),
            "overdrawn",
        );
        fails(
            books().apply_certificate_fact(ParticipantId(3), &transferred(1)),
            "sender and recipient",
        );
    }

    #[test]
    fn transfer_with_only_one_leg_is_detected() {
        let mut books = books();
        books
            .apply_certificate_fact(ALICE, &transferred(1_000))
            .unwrap();
        let mut findings = Findings::default();
        books.batch(&[], &mut findings);
        let claims = findings.into_claims();
        let certificates = claims.iter().find(|claim| claim.claim == "certificates");
        assert!(
            certificates
                .unwrap()
                .reason
                .contains("not fully accounted for")
        );
    }

    #[test]
    fn certificates_cannot_cover_more_than_the_metered_consumption() {
        let mut books = books();
        books.apply_certificate_fact(ALICE, &used(2_000)).unwrap();
        fails(
            books.apply_certificate_fact(ALICE, &used(1_001)),
            "cover more than",
        );
    }

    #[test]
    fn battery_discharges_no_more_than_it_was_charged() {
        let mut books = books();
        fails(books.charged((NOON, ROOF), 4_001), "were stored");
        books.charged((NOON, ROOF), 4_000).unwrap();
        fails(books.charged((NOON, ROOF), 4_000), "were stored");
        let discharged = |taken: i64, lost: i64, held: i64| CertificateFact::StorageDischarged {
            certificate: CertificateId {
                interval: NOON.next(),
                ..noon()
            },
            taken: WattHours(taken),
            lost: WattHours(lost),
            covered: WattHours::ZERO,
            held: WattHours(held),
        };
        fails(
            books.apply_certificate_fact(ALICE, &discharged(100, 10, 91)),
            "components",
        );
        books
            .apply_certificate_fact(ALICE, &discharged(3_000, 300, 2_700))
            .unwrap();
        fails(
            books.apply_certificate_fact(ALICE, &discharged(1_000, 100, 900)),
            "than it was charged",
        );
    }

    #[test]
    fn certificate_roll_ups_and_links_must_match_the_holdings() {
        let row = |month: i64, units: u32, left: i64| RollUp {
            carried: WattHours::ZERO,
            month: WattHours(month),
            units,
            left: WattHours(left),
        };
        let none = RollUp::default();
        let sound = row(5_000, 0, 5_000);
        books().rolled_up(ROOF, &sound, &none).unwrap();
        for bad in [
            row(5_001, 0, 5_001),
            row(5_000, 1, -995_000),
            row(5_000, 0, 4_999),
        ] {
            fails(
                books().rolled_up(ROOF, &bad, &none),
                "do not match the holdings",
            );
        }
        books().deduct_linked_units(ROOF, ALICE, 5_000).unwrap();
        fails(
            books().deduct_linked_units(ROOF, ALICE, 5_001),
            "than the producer held",
        );
        fails(
            books().deduct_linked_units(ROOF, BOB, 1),
            "than the producer held",
        );
    }
}
