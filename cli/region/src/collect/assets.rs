//! The meters, plants, certificates and generation curves that a park claims, and when.

use std::collections::BTreeMap;
use std::ops::Range;

use bincode::{Decode, Encode};
use wattle_formats::certificate::CertificateFact;
use wattle_formats::codec;
use wattle_formats::derived::Fact;
use wattle_formats::event::{Action, EventBody};
use wattle_formats::hash::sha256;
use wattle_formats::identifier::{IdentifierKind, Retraction};
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{MeterId, MeterKind, Role};
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_ordered::{Map, Set};
use wattle_state::State;
use wattle_words::moment;

use super::month::OpenMonth;
use crate::claims::{Asset, Inventory, Kind, identifier};
use crate::limits::CURVE_DAYS;

const DAY: u64 = DeliveryInterval::PER_DAY;
/// Flat or very short curves can be equal by chance.
const CURVE_LEVELS_MIN: usize = 4;

type Period = Range<DeliveryInterval>;

/// What the ledger's state does not retain.
#[derive(Debug, Clone, Default, Encode, Decode)]
pub(super) struct Assets {
    /// When each meter key reported. Registration would not show that a meter has been removed.
    reporting: BTreeMap<PublicKey, Vec<Period>>,
    certificates: Vec<Asset>,
    curves: Vec<Asset>,
}

impl Assets {
    pub(super) fn event(&mut self, event: &EventBody, outcome: &[u16]) {
        let (intervals, gap): (Vec<_>, _) = match &event.action {
            Action::SubmitReadings(items) => (items.iter().map(|it| it.interval).collect(), DAY),
            Action::SubmitEnergy(items) => (items.iter().map(|it| it.interval).collect(), DAY),
            Action::SubmitBillingReads(items) => {
                (items.iter().map(|it| it.interval).collect(), 35 * DAY)
            }
            _ => return,
        };
        let periods = self.reporting.entry(event.author).or_default();
        for (interval, _) in intervals
            .into_iter()
            .zip(outcome)
            .filter(|(_, code)| **code == 0)
        {
            let mut joined = interval..interval.next();
            periods.retain(|period| {
                let is_near = (period.start.minus(gap)..period.end.plus(gap)).contains(&interval);
                if is_near {
                    joined = joined.start.min(period.start)..joined.end.max(period.end);
                }
                !is_near
            });
            periods.push(joined);
        }
    }

    pub(super) fn fact(&mut self, fact: &Fact, offset: i16) {
        if let Fact::Certificate(CertificateFact::Linked {
            point,
            month,
            number,
            ..
        }) = fact
            && let Some((first, last)) = moment::of_month(*month, offset)
        {
            self.certificates.push(Asset {
                kind: Kind::Certificate,
                identifier: number.clone(),
                local_id: point.0,
                period: first..last.next(),
                is_generation: false,
            });
        }
    }

    /// Adds a digest of each point's metered generation on each day, and drops the oldest.
    pub(super) fn add_curves(&mut self, month: &OpenMonth, offset: i16) {
        let mut days: Map<_, Vec<_>> = Map::new();
        for (interval, lines) in &month.lines {
            let day = interval.minus(LocalQuarter::of(*interval, offset).quarter_of_day.into());
            for (point, line) in lines {
                if line.energy.actual && line.energy.generation > 0 {
                    days.entry((day, *point))
                        .or_default()
                        .push((*interval, line.energy.generation));
                }
            }
        }
        for ((day, point), curve) in days {
            let levels: Set<i64> = curve.iter().map(|(_, energy)| *energy).collect();
            if levels.len() >= CURVE_LEVELS_MIN {
                self.curves.push(Asset {
                    kind: Kind::GenerationCurve,
                    identifier: sha256(&[&codec::encode(&curve)]).to_string()[..16].to_owned(),
                    local_id: point.0,
                    period: day..day.plus(DAY),
                    is_generation: false,
                });
            }
        }
        if let Some((last, _)) = month.lines.last_key_value() {
            self.curves
                .retain(|curve| curve.period.start.plus(CURVE_DAYS * DAY) > *last);
        }
    }

    /// All claims, and how many of the assets in service have no identifier.
    pub(super) fn list(self, state: &State, retracted: &[Retraction]) -> (Vec<Asset>, Inventory) {
        let registry = &state.registry;
        let now = DeliveryInterval::containing(state.clock().time);
        let is_generation = |id| {
            registry
                .device(id)
                .is_some_and(|it| it.kind == MeterKind::Generation)
        };
        let mut assets = self.curves;
        let mut claim = |kind, identifier: &str, meter: MeterId, claimed: Period| {
            for service in in_service(state, meter, now) {
                let period = claimed.start.max(service.start)..claimed.end.min(service.end);
                if !period.is_empty() {
                    assets.push(Asset {
                        kind,
                        identifier: identifier.to_owned(),
                        local_id: meter.0,
                        period,
                        is_generation: kind == Kind::Plant || is_generation(meter),
                    });
                }
            }
        };
        let mut identified = Set::new();
        for binding in state.identifiers() {
            let kind = match binding.kind {
                IdentifierKind::Meter => Kind::Meter,
                IdentifierKind::Plant => Kind::Plant,
            };
            let period = binding.from..binding.until.unwrap_or(now.next());
            if period.contains(&now) && identifier::normalized(&binding.identifier).is_some() {
                identified.insert((kind, binding.meter));
            }
            claim(kind, &binding.identifier, binding.meter, period);
        }
        for old in retracted {
            let kind = match old.kind {
                IdentifierKind::Meter => Kind::RetractedMeter,
                IdentifierKind::Plant => Kind::RetractedPlant,
            };
            claim(kind, &old.identifier, old.meter, old.from..old.until);
        }
        for (key, periods) in self.reporting {
            if let Some(Role::Meter(meter)) = registry.keys().get(&key).map(|key| key.role) {
                for period in periods {
                    claim(Kind::MeterKey, &key.to_string(), meter, period);
                }
            }
        }
        let mut inventory = Inventory::default();
        let meters = registry.meters().iter().map(|(id, _)| *id);
        for meter in meters.chain(registry.boundary().iter().map(|meter| meter.id)) {
            if in_service(state, meter, now)
                .iter()
                .any(|period| period.contains(&now))
            {
                inventory
                    .meter
                    .count(identified.contains(&(Kind::Meter, meter)));
                if is_generation(meter) {
                    inventory
                        .plant
                        .count(identified.contains(&(Kind::Plant, meter)));
                }
            }
        }
        for link in self.certificates {
            inventory
                .certificate
                .count(identifier::normalized(&link.identifier).is_some());
            assets.push(link);
        }
        (assets, inventory)
    }
}

/// When a meter measured an active point or the grid connection. No period extends beyond `now`,
/// because entries that have not been verified yet may end it.
fn in_service(state: &State, meter: MeterId, now: DeliveryInterval) -> Vec<Period> {
    let registry = &state.registry;
    let mut end = now.next();
    let Some(meter) = registry.meters().get(&meter) else {
        return Vec::from_iter(registry.boundary().get(meter).map(|main| main.from..end));
    };
    let mut periods = Vec::new();
    for (from, point) in registry.tenancy().points_of(meter).into_iter().rev() {
        periods.push(
            from..registry
                .tenancy()
                .end(point)
                .map_or(end, |ended| ended.min(end)),
        );
        end = end.min(from);
    }
    periods
}
