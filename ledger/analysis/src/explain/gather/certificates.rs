//! Collects the interval's certificates that were issued to, sent by or received by the point.

use crate::explain::gather::ExplanationInputs;
use crate::explain::{Delivery, Issued};
use wattle_formats::derived::Fact;
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

impl ExplanationInputs {
    /// Records a fact if it concerns the point's certificates.
    pub(super) fn certificates(&mut self, entry: u64, fact: &Fact) {
        let own = (self.interval, self.of);

        match fact {
            Fact::CertificateIssued {
                interval,
                point,
                quantity,
                self_used,
                stored,
                lost,
                sent,
                held,
            } if (*interval, *point) == own => {
                self.issued = Some(Issued {
                    entry,
                    quantity: *quantity,
                    self_used: *self_used,
                    stored: *stored,
                    lost: *lost,
                    sent: *sent,
                    held: *held,
                });
            }
            Fact::CertificateAdjusted {
                interval,
                point,
                after,
                ..
            } if (*interval, *point) == own => {
                // An adjustment to zero removes the bundle.
                let is_some = after.issued != WattHours::ZERO;
                self.issued = is_some.then_some(Issued {
                    entry,
                    quantity: after.issued,
                    self_used: after.self_used,
                    stored: after.stored,
                    lost: after.lost,
                    sent: after.sent,
                    held: after.held,
                });
            }
            // The sender and receiver each have a leaf. Cite the first.
            Fact::CertificateDelivered {
                interval,
                from,
                to,
                quantity,
            } if *interval == self.interval && !self.deliveries.contains_key(&(*from, *to)) => {
                self.delivered(entry, *from, *to, *quantity);
            }
            Fact::DeliveryAdjusted {
                interval,
                from,
                to,
                after,
                ..
            } if *interval == self.interval => self.delivered(entry, *from, *to, *after),
            _ => {}
        }
    }

    fn delivered(&mut self, entry: u64, from: PointId, to: PointId, quantity: WattHours) {
        if from != self.of && to != self.of {
            return;
        }
        if quantity == WattHours::ZERO {
            self.deliveries.remove(&(from, to));
            return;
        }
        let delivery = Delivery {
            entry,
            from,
            to,
            quantity,
        };
        self.deliveries.insert((from, to), delivery);
    }
}
