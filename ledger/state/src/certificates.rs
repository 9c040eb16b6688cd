//! Certificates of origin: each generated watt-hour is in exactly one state.
//!
//! Settlement issues one bundle of certificates for each generating point and interval, from
//! metered generation only and never from estimates. The submodules handle a bundle's lifecycle
//! once it is final, provided that the registrar has activated the certificate rules.

pub mod life;
pub mod month;
mod release;
mod sound;
pub mod storage;

use crate::rows::groups::Groups;
use crate::rows::parts;
use crate::table_number;
use life::Holdings;
use month::Months;
use wattle_formats::certificate::PointCertificates;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;

pub(crate) use release::LastRun;

/// All bundles.
#[derive(Debug, Clone)]
pub struct Certificates {
    bundles: Groups<(DeliveryInterval, PointId), PointCertificates>,
    /// The holders and lifecycle totals of final certificates.
    pub holdings: Holdings,
    /// Storage policies and the energy remaining in batteries.
    pub storage: storage::Storage,
    /// Monthly roll-ups in units of 1,000 kWh.
    pub months: Months,
}

parts!(Certificates {
    bundles,
    holdings,
    storage,
    months
});

impl Default for Certificates {
    fn default() -> Certificates {
        Certificates {
            bundles: Groups::new(table_number::CERTIFICATES),
            holdings: Holdings::default(),
            storage: storage::Storage::default(),
            months: Months::default(),
        }
    }
}

impl Certificates {
    /// A point's bundle of an interval.
    pub fn get(&self, interval: DeliveryInterval, point: PointId) -> Option<&PointCertificates> {
        self.bundles.get(&(interval, point))
    }

    /// The bundles in `from..=to`, which may be an empty range.
    pub fn between(
        &self,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> impl Iterator<Item = ((DeliveryInterval, PointId), &PointCertificates)> {
        let until = (to.next().max(from), PointId(0));
        self.bundles.range((from, PointId(0))..until)
    }

    /// Issues a bundle.
    ///
    /// # Panics
    /// If its parts do not sum to what was issued: the settlement's invariants would be broken.
    pub(crate) fn issue(
        &mut self,
        interval: DeliveryInterval,
        point: PointId,
        bundle: PointCertificates,
    ) {
        assert!(
            bundle.is_conserved(),
            "a certificate's parts must sum to its generation"
        );
        self.bundles.insert((interval, point), bundle);
    }

    /// Issues the bundles of an interval, in the order of their points.
    ///
    /// # Panics
    /// If a bundle's parts do not sum to what was issued.
    pub(crate) fn issue_all(
        &mut self,
        interval: DeliveryInterval,
        bundles: &[(PointId, PointCertificates)],
    ) {
        assert!(
            bundles.iter().all(|(_, bundle)| bundle.is_conserved()),
            "a certificate's parts must sum to its generation"
        );
        let rows = bundles.iter();
        let rows = rows.map(|(point, bundle)| ((interval, *point), *bundle));
        self.bundles.insert_all(rows);
    }

    /// Drops the bundles of all intervals before `interval`.
    pub(crate) fn forget_before(&mut self, interval: DeliveryInterval) {
        self.bundles.remove_groups(..(interval, 0));
    }

    /// Replaces a bundle after final settlement, or removes it if the new one is empty.
    ///
    /// # Panics
    /// If its parts do not sum to what was issued.
    pub(crate) fn replace(
        &mut self,
        interval: DeliveryInterval,
        point: PointId,
        bundle: PointCertificates,
    ) {
        if bundle == PointCertificates::default() {
            self.bundles.remove(&(interval, point));
        } else {
            self.issue(interval, point, bundle);
        }
    }
}
