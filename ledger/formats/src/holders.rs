//! Who holds which key, point, meter and name, read from the leaves alone.
//!
//! This serves readers that do not run the state machine. It applies the registrations that the log
//! marks as accepted, without checking them further. A revoked key keeps its role, so that its
//! earlier events can be attributed. Whether a key may still sign is not tracked here.

use crate::derived::{BillingFact, Fact};
use crate::entry::Entry;
use crate::event::{Action, SignedEvent};
use crate::export::{Entries, EntriesError, Source, genesis};
use crate::genesis::Genesis;
use crate::hash::Hash;
use crate::keys::PublicKey;
use crate::registration::{MeterId, ParticipantId, Role, TariffId};
use std::collections::{BTreeMap, BTreeSet};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_ordered::Map;

/// A point's owner and active period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HeldPoint {
    /// The participant, who never changes.
    pub participant: ParticipantId,
    /// The first interval with the point.
    pub from: DeliveryInterval,
    /// The first interval without it, once its tenant has moved out.
    pub end: Option<DeliveryInterval>,
}

impl HeldPoint {
    /// Whether the point takes part in an interval.
    pub fn takes_part(&self, interval: DeliveryInterval) -> bool {
        self.from <= interval && self.end.is_none_or(|end| interval < end)
    }
}

/// The ownership of keys, points and meters, according to the leaves read so far.
#[derive(Debug, Clone, Default)]
pub struct Holders {
    /// None if the genesis was not read.
    pub(crate) park: Option<Hash>,
    keys: Map<PublicKey, Role>,
    participants: Map<ParticipantId, String>,
    points: Map<PointId, HeldPoint>,
    /// The points that a meter measures, each from an interval on, in the order in which the log
    /// says so. A boundary meter measures none.
    meters: Map<MeterId, Vec<(DeliveryInterval, PointId)>>,
    /// Everybody who ever owned the residue.
    landlords: BTreeSet<ParticipantId>,
    /// The tariffs of the genesis, which are the park's own.
    park_tariffs: BTreeSet<TariffId>,
    /// The points that ever had each tariff.
    leased: Map<TariffId, BTreeSet<PointId>>,
    /// The tariff that each backdating event changed, by the event's entry.
    backdated: Map<u64, TariffId>,
    /// The tariff of the latest change, which precedes the fact that reports it.
    last_changed: Option<TariffId>,
}

/// Who holds what in a whole export.
///
/// # Errors
/// [`EntriesError`].
pub fn gather(source: &dyn Source) -> Result<Holders, EntriesError> {
    let mut holders = Holders::found(&genesis(source)?);
    for entry in Entries::open(source)? {
        holders.gather(&entry?.entry);
    }
    Ok(holders)
}

/// The key that an accepted action registers, and what it may sign. None if the action registers
/// no key, or if its author has no such role to give.
pub(crate) fn registered_key(action: &Action, author: Option<Role>) -> Option<(PublicKey, Role)> {
    match action {
        Action::Backdate { .. } => registered_key(&action.backdated()?, author),
        Action::AddKey { key, role } => Some((*key, *role)),
        Action::RegisterMeter(meter) | Action::InstallMeter { meter, .. } => {
            Some((meter.key, Role::Meter(meter.id)))
        }
        Action::RegisterBoundaryMeter(meter) => Some((meter.key, Role::Meter(meter.id))),
        Action::ReplaceMeter { meter, key, .. } => Some((*key, Role::Meter(*meter))),
        Action::Recovery(request) => request.operation.new_key(),
        Action::GrantBrowserKey(grant) => Some((grant.key, grant.role())),
        Action::RotateKey { new, .. } => Some((*new, author?)),
        Action::Delegate { key, .. } => match author? {
            Role::Tenant(participant) => Some((*key, Role::Delegate(participant))),
            _ => None,
        },
        _ => None,
    }
}

impl Holders {
    /// A new park has only the offices' keys, and possibly the landlord's account.
    pub fn found(genesis: &Genesis) -> Holders {
        let body = genesis.body();
        let keys = [
            (body.registrar, Role::Registrar),
            (body.treasurer, Role::Treasurer),
            (body.regulator, Role::Regulator),
        ];
        let landlord = genesis.billing().map(|billing| billing.landlord.clone());
        Holders {
            park: Some(genesis.park()),
            keys: keys.into(),
            landlords: landlord.iter().map(|it| it.id).collect(),
            park_tariffs: body.tariffs.iter().map(|(id, _)| *id).collect(),
            participants: landlord
                .into_iter()
                .map(|participant| (participant.id, participant.name))
                .collect(),
            ..Holders::default()
        }
    }

    /// Applies the next leaf of the log.
    pub fn gather(&mut self, entry: &Entry) {
        if let Entry::Genesis(signed) = entry
            && let Ok(genesis) = Genesis::parse(signed)
            && let Some(billing) = genesis.billing()
        {
            self.hold_name(billing.landlord.id, billing.landlord.name.clone());
        }
        if let Entry::Event { signed, outcome } = entry
            && outcome.contains(&0)
            && let Ok(event) = SignedEvent::parse(signed)
        {
            let body = event.body();
            for action in body.action.accepted(outcome) {
                self.accept(body.author, &action);
            }
        }
        if let Entry::Derived {
            fact: Fact::Billing(BillingFact::Backdated(change)),
            ..
        } = entry
            && let Some(tariff) = self.last_changed.filter(|_| change.is_of_tariff())
        {
            self.backdated.insert(change.event, tariff);
        }
    }

    /// Applies an accepted action, and returns the key that it registers, if any.
    pub fn accept(&mut self, author: PublicKey, action: &Action) -> Option<PublicKey> {
        match action {
            Action::RegisterParticipant(participant) => {
                self.hold_name(participant.id, participant.name.clone());
            }
            Action::RegisterPoint(point) => {
                let held = HeldPoint {
                    participant: point.participant,
                    from: point.from,
                    end: None,
                };
                self.points.insert(point.id, held);
                self.leased
                    .entry(point.tariff)
                    .or_default()
                    .insert(point.id);
            }
            Action::SetLease {
                point,
                lease: Some(lease),
                ..
            } => _ = self.leased.entry(lease.tariff).or_default().insert(*point),
            Action::SetTariff { tariff, .. } | Action::SetCalendarTariff { tariff, .. } => {
                self.last_changed = Some(*tariff);
            }
            Action::SetMonthClose { terms, .. } => _ = self.landlords.insert(terms.residue_owner),
            Action::EndPoint { point, from } => {
                if let Some(held) = self.points.get_mut(point) {
                    held.end = Some(*from);
                }
            }
            Action::RegisterMeter(meter) => {
                self.meters
                    .insert(meter.id, vec![(meter.from, meter.point)]);
            }
            Action::AssignMeter { meter, point, from } => {
                let places = self.meters.entry(*meter).or_default();
                // An assignment replaces an earlier one from the same interval on.
                places.retain(|(begun, _)| begun != from);
                places.push((*from, *point));
            }
            _ => {}
        }

        let (key, role) = registered_key(action, self.role(&author))?;
        self.hold_key(key, role);
        Some(key)
    }

    /// Sets a key's role directly, without reading its registration.
    pub fn hold_key(&mut self, key: PublicKey, role: Role) {
        self.keys.insert(key, role);
    }

    /// Sets a participant's name directly, without reading their registration.
    pub fn hold_name(&mut self, participant: ParticipantId, name: String) {
        self.participants.insert(participant, name);
    }

    /// Adds a point that was registered before the first entry that is read.
    pub fn hold_point(&mut self, point: PointId, held: HeldPoint) {
        self.points.insert(point, held);
    }

    /// A key's registered role, even if the key was revoked.
    pub fn role(&self, key: &PublicKey) -> Option<Role> {
        self.keys.get(key).copied()
    }

    /// All keys that were ever registered for a role.
    pub fn keys_of(&self, role: Role) -> impl Iterator<Item = &PublicKey> {
        let keys = self.keys.iter();
        keys.filter(move |(_, held)| **held == role)
            .map(|(key, _)| key)
    }

    /// A participant's name.
    pub fn name(&self, participant: ParticipantId) -> Option<&str> {
        self.participants.get(&participant).map(String::as_str)
    }

    /// The participants with their names, ids ascending.
    pub fn participants(&self) -> impl Iterator<Item = (ParticipantId, &str)> {
        let participants = self.participants.iter();
        participants.map(|(id, name)| (*id, name.as_str()))
    }

    /// An owned copy of the participants' names, for reports.
    pub fn names(&self) -> BTreeMap<ParticipantId, String> {
        let participants = self.participants.iter();
        participants.map(|(id, name)| (*id, name.clone())).collect()
    }

    /// All points, ids ascending.
    pub fn points(&self) -> impl Iterator<Item = (PointId, &HeldPoint)> {
        self.points.iter().map(|(id, point)| (*id, point))
    }

    /// Whose point it is.
    pub fn participant_of(&self, point: PointId) -> Option<ParticipantId> {
        Some(self.points.get(&point)?.participant)
    }

    /// The point that a meter measures in an interval.
    pub fn point(&self, meter: MeterId, interval: DeliveryInterval) -> Option<PointId> {
        let places = self.meters.get(&meter)?;
        let place = places.iter().rfind(|(from, _)| *from <= interval)?;
        Some(place.1)
    }

    /// The participant whose point a meter measures in an interval.
    pub fn owner(&self, meter: MeterId, interval: DeliveryInterval) -> Option<ParticipantId> {
        self.participant_of(self.point(meter, interval)?)
    }

    /// Everybody whose points a meter measures at any time.
    pub fn owners(&self, meter: MeterId) -> BTreeSet<ParticipantId> {
        let places = self.meters.get(&meter).into_iter().flatten();
        places
            .filter_map(|(_, point)| self.participant_of(*point))
            .collect()
    }

    /// Whether a meter only ever measures one participant's points. A view lacks the others'.
    pub fn is_sole_owner(&self, meter: MeterId, participant: ParticipantId) -> bool {
        let is_own = |(_, point): &(_, PointId)| self.participant_of(*point) == Some(participant);
        self.meters
            .get(&meter)
            .is_some_and(|it| it.iter().all(is_own))
    }

    pub(crate) fn is_landlord(&self, participant: ParticipantId) -> bool {
        self.landlords.contains(&participant)
    }

    /// Everybody who ever had a tariff, or `None` if it is one of the park's own.
    pub(crate) fn payers(&self, tariff: TariffId) -> Option<BTreeSet<ParticipantId>> {
        let points = self.leased.get(&tariff).into_iter().flatten();
        (!self.park_tariffs.contains(&tariff))
            .then(|| points.filter_map(|it| self.participant_of(*it)).collect())
    }

    /// The tariff that an event changed with a past date.
    pub(crate) fn backdated_tariff(&self, event: u64) -> Option<TariffId> {
        self.backdated.get(&event).copied()
    }
}

#[cfg(test)]
mod tests;
