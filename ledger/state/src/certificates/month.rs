//! Monthly roll-ups of certificates in units of 1,000 kWh, and their links to external registries.

use crate::certificates::life::End;
use crate::rows::parts;
use crate::rows::table::Table;
use crate::{Facts, State, table_number};
use bincode::{Decode, Encode};
use serde::Serialize;
use wattle_formats::certificate::{
    CertificateFact, CertificateId, ExternalLink, LocalMonth, PointCertificates, RollUp,
};
use wattle_formats::derived::Fact;
use wattle_formats::registration::{ParticipantId, is_name};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

/// Watt-hours of one unit.
pub const UNIT_WH: i64 = 1_000_000;

/// A point's certified energy that awaits the month's roll-up.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode)]
pub struct OpenMonth {
    /// Energy retained by the producer, as (carried forward, added this month).
    pub tradable: (WattHours, WattHours),
    /// Energy consumed at the point itself, as (carried forward, added this month).
    pub self_use: (WattHours, WattHours),
}

/// A point's roll-up for one month.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct ClosedMonth {
    /// Energy retained by the producer.
    pub tradable: RollUp,
    /// Energy consumed at the point itself.
    pub self_use: RollUp,
    /// Tradable units that are registered elsewhere.
    pub linked_tradable: u32,
    /// Self-use units that are registered elsewhere.
    pub linked_self_use: u32,
}

/// Monthly roll-ups, and external links by registry number.
#[derive(Debug, Clone)]
pub struct Months {
    open: Table<PointId, OpenMonth>,
    closed: Table<(PointId, LocalMonth), ClosedMonth>,
    numbers: Table<String, (PointId, LocalMonth, u32, bool)>,
}

parts!(Months {
    open,
    closed,
    numbers
});

impl Default for Months {
    fn default() -> Months {
        Months {
            open: Table::new(table_number::OPEN_MONTHS),
            closed: Table::new(table_number::ROLLED_UP_MONTHS),
            numbers: Table::new(table_number::EXTERNAL_CERTIFICATES),
        }
    }
}

fn roll_up((carried, month): (WattHours, WattHours)) -> RollUp {
    let sum = carried.0 + month.0;
    RollUp {
        carried,
        month,
        // A point generates at most 2^30 Wh an interval, 2^42 a month.
        units: u32::try_from(sum / UNIT_WH).expect("a month has fewer than 2^32 units"),
        left: WattHours(sum % UNIT_WH),
    }
}

impl Months {
    /// Each point's energy that awaits roll-up.
    pub fn open(&self) -> impl Iterator<Item = (&PointId, &OpenMonth)> {
        self.open.iter()
    }

    /// Completed roll-ups by point and month.
    pub fn closed(&self) -> &Table<(PointId, LocalMonth), ClosedMonth> {
        &self.closed
    }

    /// What an external number stands for: point, month, units, and whether they are tradable.
    pub fn numbers(&self) -> &Table<String, (PointId, LocalMonth, u32, bool)> {
        &self.numbers
    }

    /// A point's energy of one month that is registered elsewhere as tradable units.
    pub(crate) fn linked_for_sale(&self, point: PointId, month: LocalMonth) -> WattHours {
        let units = self
            .closed
            .get(&(point, month))
            .map_or(0, |closed| closed.linked_tradable);
        WattHours(i64::from(units) * UNIT_WH)
    }

    /// Counts a final bundle into its month.
    pub(super) fn count(&mut self, point: PointId, bundle: &PointCertificates) {
        if bundle.held.0 == 0 && bundle.self_used.0 == 0 {
            return;
        }
        let open = self.open.entry(point);
        open.tradable.1.0 += bundle.held.0;
        open.self_use.1.0 += bundle.self_used.0;
    }

    /// Rolls up a month for every point that has new certified energy in it.
    fn close(&mut self, month: LocalMonth) -> Vec<(PointId, ClosedMonth)> {
        let added = |open: &OpenMonth| open.tradable.1.0 > 0 || open.self_use.1.0 > 0;
        let rows = self.open.iter().filter(|(_, open)| added(open));
        let rows: Vec<(PointId, OpenMonth)> = rows.map(|(point, open)| (*point, *open)).collect();
        let mut closed = Vec::new();
        for (point, open) in rows {
            let row = ClosedMonth {
                tradable: roll_up(open.tradable),
                self_use: roll_up(open.self_use),
                linked_tradable: 0,
                linked_self_use: 0,
            };
            let next = OpenMonth {
                tradable: (row.tradable.left, WattHours::ZERO),
                self_use: (row.self_use.left, WattHours::ZERO),
            };
            if next == OpenMonth::default() {
                self.open.remove(&point);
            } else {
                self.open.insert(point, next);
            }
            self.closed.insert((point, month), row);
            closed.push((point, row));
        }
        closed
    }
}

impl State {
    /// Rolls up the month that ends with an interval.
    pub(super) fn roll_up_months(&mut self, interval: DeliveryInterval, facts: &mut Facts) {
        let offset = self.registry.utc_offset_minutes();
        let month = LocalMonth::of(interval, offset);
        if LocalMonth::of(interval.next(), offset) == month {
            return;
        }
        for (point, row) in self.certificates.months.close(month) {
            let rolled_up = CertificateFact::RolledUp {
                point,
                month,
                tradable: row.tradable,
                self_use: row.self_use,
            };
            let holder = self.point(point).participant;
            facts.push((Some(holder), Fact::Certificate(rolled_up)));
        }
    }

    /// Links a month's units to an external registry. Tradable units leave the producer's holdings.
    pub(crate) fn link_certificates(
        &mut self,
        link: &ExternalLink,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let ExternalLink {
            point,
            month,
            units,
            tradable,
            ..
        } = *link;

        if self.certificates.holdings.course().is_none() {
            return Err(Rejection::CertificatesInactive);
        }
        if !is_name(&link.number) {
            return Err(Rejection::BadName);
        }
        let months = &self.certificates.months;
        if months.numbers.contains(&link.number) {
            return Err(Rejection::ExternalNumberTaken);
        }

        let row = months.closed.get(&(point, month));
        let row = *row.ok_or(Rejection::MonthNotRolledUp)?;
        let left = if tradable {
            row.tradable.units - row.linked_tradable
        } else {
            row.self_use.units - row.linked_self_use
        };
        if units == 0 || units > left {
            return Err(Rejection::UnitsExceeded);
        }

        let holder = self.point(point).participant;
        if tradable {
            let parts = self.backing(point, month, i64::from(units) * UNIT_WH);
            for (certificate, quantity) in parts.ok_or(Rejection::UnitsExceeded)? {
                let holdings = &mut self.certificates.holdings;
                holdings.end(certificate, holder, quantity, End::Linked);
            }
        }

        let months = &mut self.certificates.months;
        let row = months.closed.get_mut(&(point, month));
        let row = row.expect("the month was looked up before it is changed");
        if tradable {
            row.linked_tradable += units;
        } else {
            row.linked_self_use += units;
        }
        let value = (point, month, units, tradable);
        months.numbers.insert(link.number.clone(), value);

        let linked = CertificateFact::Linked {
            point,
            month,
            units,
            tradable,
            number: link.number.clone(),
        };
        facts.push((Some(holder), Fact::Certificate(linked)));
        Ok(())
    }

    /// Selects `quantity` Wh of the producer's own certificates for a point, oldest first, up to
    /// the end of `month`. Returns `None` if there are too few. The search covers at most 24
    /// months.
    fn backing(
        &self,
        point: PointId,
        month: LocalMonth,
        quantity: i64,
    ) -> Option<Vec<(CertificateId, WattHours)>> {
        let holdings = &self.certificates.holdings;
        let course = holdings.course()?;
        let offset = self.registry.utc_offset_minutes();
        let holder: ParticipantId = self.point(point).participant;
        let mut missing = quantity;
        let mut parts = Vec::new();
        let mut origin = course.next_expiry;
        while missing > 0 {
            if origin >= course.next || LocalMonth::of(origin, offset) > month {
                return None;
            }
            let certificate = CertificateId::direct(origin, point);
            if let Some(held) = holdings.holding(certificate, holder) {
                let part = held.0.min(missing);
                missing -= part;
                parts.push((certificate, WattHours(part)));
            }
            origin = origin.next();
        }
        Some(parts)
    }
}
