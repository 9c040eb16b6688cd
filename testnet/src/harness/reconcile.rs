//! Compares what the ledger settled with the input data, for every point and interval.

use std::path::Path;

use anyhow::{Context, ensure};
use thiserror::Error;
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::PointSettlement;
use wattle_market::units::Money;
use wattle_ordered::Map;

use crate::harness::audit::Audit;
use crate::harness::export::Export;
use crate::harness::profile::{MeterKind, ParkProfile, park_time};
use crate::harness::report::Report;

/// A difference between the ledger and its input.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("settled energy differs from the input: {0}")]
pub struct Mismatch(String);

/// Checks settlement entries in log order.
pub(crate) struct Reconciliation<'a> {
    profile: &'a ParkProfile,
    settled: u64,
}

impl<'a> Reconciliation<'a> {
    pub(crate) fn new(profile: &'a ParkProfile) -> Self {
        Self {
            profile,
            settled: 0,
        }
    }

    pub(crate) fn check(&mut self, fact: &Fact) -> Result<(), Mismatch> {
        let (Fact::PointSettled {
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
        }) = fact
        else {
            return Ok(());
        };
        self.settled += u64::from(matches!(fact, Fact::PointSettled { .. }));
        self.compare(*point, *interval, line).map_err(|what| {
            let owner = self.profile.points.iter().find(|one| one.point == *point);
            let owner = owner.map_or("unknown tenant", |one| &one.participant);
            Mismatch(format!(
                "{owner}, {point}, {}: {what}",
                park_time(*interval)
            ))
        })
    }

    fn compare(
        &self,
        point: PointId,
        interval: DeliveryInterval,
        line: &PointSettlement,
    ) -> Result<(), String> {
        let profile = self.profile;
        // An interval's energy is the difference of two registers, so a gap affects the next one.
        let needed = [interval.minus(1).max(profile.first_interval), interval];
        let mut meters = profile.meters_of(point).iter();
        let has_gap = meters.any(|meter| needed.iter().any(|at| !meter.energy.contains_key(at)));
        match (has_gap, line.actual) {
            (true, false) => return Ok(()),
            (true, true) => return Err("a gap in the input was settled as measured".to_owned()),
            (false, false) => return Err("estimated although the input has no gap".to_owned()),
            (false, true) => {}
        }
        let input = |kind| {
            profile
                .meter(point, kind)
                .map_or(0, |meter| meter.energy[&interval].0)
        };
        let green = line.green;
        let generated = green.self_used.0 + green.stored.0 + green.surplus.0 + green.lost.0;
        let battery = input(MeterKind::Discharge) - input(MeterKind::Charge);
        for (what, settled, expected) in [
            ("consumption", line.load.0, input(MeterKind::Load)),
            ("generation", generated, input(MeterKind::Pv)),
            (
                "battery output",
                line.net.0 + line.load.0 - generated,
                battery,
            ),
        ] {
            if settled != expected {
                return Err(format!("{what} is {settled} Wh, expected {expected} Wh"));
            }
        }
        Ok(())
    }

    /// Checks that nothing was left unsettled.
    pub(crate) fn finish(self) -> Result<(), Mismatch> {
        let settled = self.settled;
        let expected = self.profile.intervals * self.profile.points.len() as u64;
        if settled == expected {
            Ok(())
        } else {
            Err(Mismatch(format!(
                "{settled} point-intervals were settled, expected {expected}"
            )))
        }
    }
}

/// Checks that an export settles exactly the profile's energy, with estimates only at its gaps.
///
/// # Errors
/// The first [`Mismatch`], or the reason why the export cannot be read.
pub fn energy(profile: &ParkProfile, export: &Path) -> anyhow::Result<()> {
    let mut reconciliation = Reconciliation::new(profile);
    Export::open(export)?.entries(|entry| {
        if let Entry::Derived { fact, .. } = entry {
            reconciliation.check(&fact)?;
        }
        Ok(())
    })?;
    Ok(reconciliation.finish()?)
}

/// Checks that each tenant paid exactly the amount of a replay without a network or faults. This
/// detects lost and late orders, which do not change any energy.
///
/// # Errors
/// The first tenant whose amount differs.
pub fn bills(profile: &ParkProfile, audit: &Audit, replayed: &Report) -> anyhow::Result<()> {
    let mut expected: Map<&str, Money> = Map::new();
    for point in &profile.points {
        expected.entry(&point.participant).or_default().0 += replayed.points[&point.point].paid.0;
    }
    for (name, expected) in expected {
        let tenant = audit.tenants.iter().find(|tenant| tenant.name == name);
        let paid = tenant
            .with_context(|| format!("{name} is missing from the export"))?
            .paid_ncny;
        ensure!(
            paid == expected,
            "{name} paid {paid}, but a replay of the input gives {expected}"
        );
    }
    Ok(())
}
