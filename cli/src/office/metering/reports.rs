//! Meter list, corrections and losses.

use serde::Serialize;
use tr::tr;
use wattle_client::api::{RegisteredBilling, Registry};
use wattle_formats::registration::{MeterId, MeterKind, Metering};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_reports::checks::energy_balance::USUAL_LOSSES_BP;
use wattle_verdict::corrections::ratio_text;
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::terminal::paragraph;
use wattle_words::text::printable;

use crate::shared::client::park::Park;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// A month's energy balance, in Wh.
#[derive(Default, Serialize)]
struct Losses {
    /// Import less export at the main meters.
    supplied: i128,
    /// Net consumption of all top-level meters.
    consumed: i128,
    losses: Option<i128>,
    /// As a share of the import.
    basis_points: Option<i128>,
    abnormal: bool,
    prorated: Vec<MeterId>,
    unread: Vec<MeterId>,
}

pub(super) fn list(billing: &RegisteredBilling, output: &mut Output<'_>) -> Result<(), Failure> {
    let mut table = Table::new(&[
        &tr!("meter"),
        &tr!("asset"),
        &tr!(">ratio"),
        ">kW",
        &tr!("parent"),
        &tr!("mode"),
        &tr!("profile"),
    ]);
    let latest = DeliveryInterval(u64::MAX);
    for meter in &billing.meters {
        let setup = meter.setup(latest);
        table.row([
            meter.meter.to_string(),
            printable(&setup.asset.unwrap_or_default()),
            ratio_text(meter.ratio(latest)),
            shown::kwh(meter.rated_w.into()),
            setup.parent.map(|id| id.to_string()).unwrap_or_default(),
            if setup.periodic {
                tr!("periodic")
            } else {
                tr!("15-minute")
            },
            setup
                .profile
                .map(|profile| {
                    let name = profile.name.as_str();
                    printable(&tr!("load profile" => name))
                })
                .unwrap_or_default(),
        ]);
    }
    output.print(billing, |writer| table.write(writer, &tr!("no meters")))
}

pub(super) fn losses(
    month: LocalMonth,
    registry: &Registry,
    billing: &RegisteredBilling,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let (first, last) = crate::shared::changes::billing_rules::period(month, park)?;
    if registry.boundary.is_empty() {
        return Err(Failure::usage(
            tr!("the park has no main meter"),
            "wattle registrar boundary add --kind import --rated POWER --meter-key KEY",
        ));
    }
    let mut meters: Vec<_> = registry
        .boundary
        .iter()
        .map(|main| (main.id, main.kind, true))
        .collect();
    for meter in &registry.meters {
        let is_behind = !matches!(meter.kind, MeterKind::Import | MeterKind::Export)
            && registry.points.iter().any(|known| {
                known.point.id == meter.point && known.point.metering == Metering::ConnectionMeter
            });
        if !is_behind
            && crate::shared::changes::billing_rules::installed_meter(billing, meter.id.0)?
                .setup(last)
                .parent
                .is_none()
        {
            meters.push((meter.id, meter.kind, false));
        }
    }
    let client = park.private_client(park.reader_key()?);
    let mut report = Losses::default();
    let mut imported = 0;
    for (id, kind, is_main) in meters {
        let readings = client
            .registers(id, first, last)?
            .billing
            .unwrap_or_default();
        let Some(total) = readings.total else {
            report.unread.push(id);
            continue;
        };
        report.prorated.extend(readings.prorated.then_some(id));
        let net = i128::from(total.0) * if kind.is_credit() { -1 } else { 1 };
        if is_main {
            report.supplied += net;
            imported += net.max(0);
        } else {
            report.consumed += net;
        }
    }
    report.losses = report
        .unread
        .is_empty()
        .then_some(report.supplied - report.consumed);
    report.basis_points = report
        .losses
        .and_then(|losses| shown::share(losses, imported));
    report.abnormal = report
        .basis_points
        .is_some_and(|share| !USUAL_LOSSES_BP.contains(&share));
    output.print(&report, |writer| {
        report
            .lines()
            .iter()
            .try_for_each(|line| paragraph(writer, line))
    })
}

impl Losses {
    fn lines(&self) -> Vec<String> {
        let mut lines = Vec::from_iter(self.losses.map(|losses| {
            let [supplied, consumed, losses] =
                [self.supplied, self.consumed, losses].map(shown::kwh);
            tr!(
                "main meter {0} kWh, other meters {1} kWh, losses {2} kWh ({3})",
                supplied,
                consumed,
                losses,
                shown::percent(self.basis_points)
            )
        }));
        lines.extend(
            self.prorated
                .iter()
                .map(|id| tr!("meter {}: no month-end register, prorated by time", id)),
        );
        lines.extend(
            self.unread
                .iter()
                .map(|id| tr!("meter {}: readings are missing, so losses are unknown", id)),
        );
        lines.extend(
            self.abnormal
                .then(|| tr!("warning: abnormal losses; check ratios and sub-meters")),
        );
        lines
    }
}
