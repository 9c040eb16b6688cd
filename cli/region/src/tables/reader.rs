//! The context that rows need from earlier entries: the registry and the current batch's time.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wattle_formats::batch::SignedHeader;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::export::IndexedEntry;
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{MeterId, MeterKind, ParticipantId, Role};
use wattle_formats::rejection::Rejection;
use wattle_formats::view::Registry;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::point::PointId;
use wattle_state::ledger::Ledger;
use wattle_words::moment;

use super::{Cell, number, words};

/// The state accumulated from the entries read so far.
pub struct Reader {
    /// The park's clock, minutes ahead of UTC.
    offset: i16,
    pub(super) registry: Registry,
    pub(super) kinds: BTreeMap<MeterId, MeterKind>,
    owners: BTreeMap<PointId, ParticipantId>,
    /// The point that each meter measures from an interval onward.
    places: BTreeMap<MeterId, BTreeMap<DeliveryInterval, PointId>>,
    /// The time of the batch that the leaf is in.
    time: Timestamp,
    /// The event of the leaf, with its outcome.
    event: Option<(SignedEvent, Vec<u16>)>,
}

/// What a [`Reader`] needs to know of earlier entries in order to start after a seal.
#[derive(Debug, Serialize, Deserialize)]
pub struct Registrations {
    utc_offset_minutes: i16,
    keys: Vec<(PublicKey, Role)>,
    names: Vec<(ParticipantId, String)>,
    kinds: BTreeMap<MeterId, MeterKind>,
    owners: BTreeMap<PointId, ParticipantId>,
    places: BTreeMap<MeterId, BTreeMap<DeliveryInterval, PointId>>,
}

impl Registrations {
    /// Extracts the registrations from a ledger's state.
    pub fn of(ledger: &Ledger) -> Registrations {
        let registry = &ledger.state().registry;
        let meters = || registry.meters().iter();
        let boundary = registry
            .boundary()
            .iter()
            .map(|meter| (meter.id, meter.kind));
        let places = |meter| registry.tenancy().points_of(meter).into_iter().collect();
        Registrations {
            utc_offset_minutes: registry.utc_offset_minutes(),
            keys: registry
                .keys()
                .iter()
                .map(|(key, row)| (*key, row.role))
                .collect(),
            names: registry
                .participants()
                .iter()
                .map(|(id, row)| (*id, row.name.clone()))
                .collect(),
            kinds: meters()
                .map(|(id, meter)| (*id, meter.kind))
                .chain(boundary)
                .collect(),
            owners: registry
                .points()
                .iter()
                .map(|(id, row)| (*id, row.participant))
                .collect(),
            places: meters().map(|(id, meter)| (*id, places(meter))).collect(),
        }
    }
}

impl From<Registrations> for Reader {
    fn from(known: Registrations) -> Reader {
        let mut registry = Registry::default();
        for (key, role) in known.keys {
            registry.hold_key(key, role);
        }
        for (participant, name) in known.names {
            registry.hold_name(participant, name);
        }
        Reader {
            offset: known.utc_offset_minutes,
            registry,
            kinds: known.kinds,
            owners: known.owners,
            places: known.places,
            time: Timestamp(0),
            event: None,
        }
    }
}

impl Reader {
    /// A reader positioned at the start of the log.
    pub fn new(genesis: &Genesis) -> Reader {
        Reader::after(&Ledger::found(genesis))
    }

    /// A reader positioned after a ledger's last entry.
    pub fn after(ledger: &Ledger) -> Reader {
        Registrations::of(ledger).into()
    }

    /// Applies the next entry. Call this before building that entry's rows.
    pub fn take(&mut self, entry: &IndexedEntry) {
        self.event = None;
        match &entry.entry {
            Entry::Batch { header, .. } => {
                if let Ok(header) = SignedHeader::parse(header) {
                    self.time = header.body().time;
                }
            }
            Entry::Event { signed, outcome } => {
                self.registry.gather(&entry.entry);
                if let Ok(event) = SignedEvent::parse(signed) {
                    for action in event.body().action.accepted(outcome) {
                        self.register(&action);
                    }
                    self.event = Some((event, outcome.clone()));
                }
            }
            Entry::Genesis(_)
            | Entry::Derived { .. }
            | Entry::Seal { .. }
            | Entry::Voters { .. }
            | Entry::Recovery(_) => {}
        }
    }

    fn register(&mut self, action: &Action) {
        match action {
            Action::RegisterPoint(point) => {
                self.owners.insert(point.id, point.participant);
            }
            Action::RegisterMeter(meter) => {
                self.kinds.insert(meter.id, meter.kind);
                self.places
                    .insert(meter.id, [(meter.from, meter.point)].into());
            }
            Action::RegisterBoundaryMeter(meter) => {
                self.kinds.insert(meter.id, meter.kind);
            }
            Action::AssignMeter { meter, point, from } => {
                self.places.entry(*meter).or_default().insert(*from, *point);
            }
            _ => {}
        }
    }

    /// The point that a meter measures in an interval.
    pub(super) fn point(&self, meter: MeterId, interval: DeliveryInterval) -> Option<PointId> {
        let (_, point) = self.places.get(&meter)?.range(..=interval).next_back()?;
        Some(*point)
    }

    /// The leaf's event, if it is one.
    pub(super) fn event(&self) -> Option<&SignedEvent> {
        self.event.as_ref().map(|(event, _)| event)
    }

    /// The outcome of an item of the current event: `done`, or the rejection's name.
    pub(super) fn outcome(&self, item: usize) -> Cell {
        let (_, outcome) = self.event.as_ref()?;
        // A list that was rejected as a whole has a single code.
        let code = outcome.get(item).or(outcome.first())?;
        words(match code {
            0 => "done",
            code => Rejection::from_code(*code).map_or("refused", Rejection::name),
        })
    }

    /// The participant on whose behalf the current event was signed.
    pub(super) fn author(&self) -> Option<ParticipantId> {
        let event = self.event()?;
        match self.registry.role(&event.body().author)? {
            Role::Tenant(participant) | Role::Delegate(participant) => Some(participant),
            Role::Registrar | Role::Treasurer | Role::Regulator | Role::Clerk => None,
            Role::Meter(_) | Role::Node(_) => None,
        }
    }

    /// The batch's time.
    pub(super) fn batch_time(&self) -> Cell {
        number(self.time.0)
    }

    /// An interval's number, and its start in the park's clock and in UTC.
    pub(super) fn interval(&self, interval: DeliveryInterval) -> [Cell; 3] {
        [
            number(interval.0),
            words(moment::time_text(interval.start(), self.offset)),
            number(interval.start().0),
        ]
    }

    /// An interval's number, and its end in the park's clock and in UTC.
    pub(super) fn interval_by_end(&self, interval: DeliveryInterval) -> [Cell; 3] {
        let end = interval.next().start();
        [
            number(interval.0),
            words(moment::time_text(end, self.offset)),
            number(end.0),
        ]
    }

    /// A participant's id and name.
    pub(super) fn participant(&self, participant: Option<ParticipantId>) -> [Cell; 2] {
        let name = participant.and_then(|id| self.registry.name(id));
        [
            participant.and_then(|id| number(id.0)),
            name.and_then(words),
        ]
    }

    /// The participant of a point.
    pub(super) fn of_point(&self, point: PointId) -> Option<ParticipantId> {
        self.owners.get(&point).copied()
    }
}
