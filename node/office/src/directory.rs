//! The park's meters as the office identifies them.

use std::collections::BTreeMap;

use tr::tr;
use wattle_formats::event::Reading;
use wattle_formats::metering::MeterSetup;
use wattle_formats::registration::{MeterId, MeterKind};
use wattle_market::interval::DeliveryInterval;
use wattle_words::moment::of_month;

use crate::{Park, Records};

/// One meter.
#[derive(Debug, Clone)]
pub struct Listed {
    /// Its ID.
    pub id: MeterId,
    /// Its tenant, or "Main meter".
    pub owner: String,
    /// Its asset number, ID and direction.
    pub details: String,
    /// Its latest register.
    pub latest: Reading,
    /// Whether it is a periodic or main meter.
    pub is_manual: bool,
    /// Whether such a meter still needs its month-end reading.
    pub is_due: bool,
}

impl Listed {
    /// The owner and the details.
    pub fn label(&self) -> String {
        format!("{} · {}", self.owner, self.details)
    }
}

/// All meters by ID.
pub fn meters(park: Park<'_>, records: &dyn Records) -> BTreeMap<MeterId, Listed> {
    let registry = park.registry;
    let points: BTreeMap<_, _> = registry
        .points
        .iter()
        .map(|row| (row.point.id, row))
        .collect();
    // Month-end readings can be taken from a week before the month's end.
    let month = of_month(park.today().plus(7).month(), park.offset());
    let due = month
        .map_or(park.now, |(first, _)| first)
        .minus(DeliveryInterval::PER_WEEK);
    let own = registry
        .meters
        .iter()
        .map(|it| (it.id, it.kind, Some(it.point)));
    let main = registry.boundary.iter().map(|it| (it.id, it.kind, None));
    let all = own.chain(main).filter_map(|(id, kind, point)| {
        let (installed, latest) = (park.installed(id), records.latest(id)?);
        let MeterSetup {
            asset, periodic, ..
        } = installed.map(|it| it.setup(park.now)).unwrap_or_default();
        let row = installed
            .and_then(|it| it.point(park.now))
            .or(point)
            .and_then(|id| points.get(&id));
        let owner = row.and_then(|row| park.name(row.point.participant));
        let details: Vec<_> = asset
            .into_iter()
            .chain([format!("#{id}"), kind_name(kind)])
            .collect();
        let is_manual = periodic || point.is_none();
        let due = row
            .and_then(|row| row.until)
            .filter(|until| *until <= park.now)
            .unwrap_or(due);
        let listed = Listed {
            id,
            owner: owner.map_or_else(|| tr!("Main meter"), str::to_owned),
            details: details.join(" · "),
            latest,
            is_manual,
            is_due: is_manual && latest.interval.next() < due,
        };
        Some((id, listed))
    });
    all.collect()
}

pub(crate) fn kind_name(kind: MeterKind) -> String {
    match kind {
        MeterKind::Load => tr!("Consumption"),
        MeterKind::Generation => tr!("Generation"),
        MeterKind::Charge => tr!("Battery charging"),
        MeterKind::Discharge => tr!("Battery discharging"),
        MeterKind::Import => tr!("Import register"),
        MeterKind::Export => tr!("Export register"),
    }
}
