//! What a draft changes in each interval, packed by participant and day.
//!
//! Readings that arrive after initial settlement reach the ledger's results only when the month
//! closes. Until then, pages apply these facts on top of the ledger's.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use bincode::Decode;
use wattle_formats::books::{AwaitedReadings, Booking};
use wattle_formats::codec;
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::registration::ParticipantId;
use wattle_market::green::Cell;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_reports::usage::{Period, Span};
use wattle_state::State;
use wattle_state::billing::Draft;

use crate::api::failure::Failure;

/// Intervals are kept for this many participants, recent visitors first. Any other visit starts
/// a new draft.
pub(super) const PARTICIPANTS_MAX: usize = 250;

/// The facts of a participant, or under `None` those of the park.
type Owner = Option<ParticipantId>;

pub(in crate::api) struct Intervals {
    participants: BTreeSet<ParticipantId>,
    days: BTreeMap<(Owner, DeliveryInterval), Box<[u8]>>,
    /// The energy that the draft changes, of every point, by day.
    energy: BTreeMap<DeliveryInterval, Box<[u8]>>,
    /// The readings that the draft lacked.
    pub(in crate::api) awaited: Option<AwaitedReadings>,
}

/// A point's energy in one interval.
type PointEnergy = (DeliveryInterval, PointId, Cell);

impl Intervals {
    /// Drafts the unclosed months.
    pub(super) fn draft(state: &State, visitors: &[ParticipantId]) -> (Draft, Intervals) {
        let others = state.registry.participants().iter().map(|(id, _)| id);
        let ids = visitors
            .iter()
            .chain(others.filter(|id| !visitors.contains(id)));
        let mut all = Intervals {
            participants: ids.copied().take(PARTICIPANTS_MAX).collect(),
            days: BTreeMap::new(),
            energy: BTreeMap::new(),
            awaited: state.missing_readings(),
        };
        let day_of = |at| Period::of(Span::Day, at, state.registry.utc_offset_minutes());
        let mut day = day_of(state.clock().next_settlement);
        // Encoding facts at once keeps a day's small allocations from fragmenting the heap.
        let mut open = BTreeMap::<Owner, Vec<u8>>::new();
        let mut changed = Vec::new();
        let draft = state.clone().into_draft_with(&mut |at, facts| {
            if !day.contains(at) {
                all.pack(day.first, &mut open, &mut changed);
                day = day_of(at);
            }
            for (owner, fact) in facts {
                if let Booking::Point(run) = Booking::of(fact) {
                    let energy: PointEnergy = (run.interval, run.point, Cell::of(run.line));
                    codec::pack_onto(&energy, &mut changed);
                }
                if owner.is_none_or(|id| all.participants.contains(&id))
                    && let Some(fact) = trim_fact(fact)
                {
                    codec::pack_onto(&*fact, open.entry(*owner).or_default());
                }
            }
        });
        all.pack(day.first, &mut open, &mut changed);
        (draft, all)
    }

    fn pack(
        &mut self,
        day: DeliveryInterval,
        open: &mut BTreeMap<Owner, Vec<u8>>,
        changed: &mut Vec<u8>,
    ) {
        let mut compressor = zstd::bulk::Compressor::new(1).expect("1 is a compression level");
        let mut take = |bytes: &mut Vec<u8>| -> Box<[u8]> {
            let packed = compressor.compress(bytes);
            bytes.clear();
            packed.expect("compression in memory cannot fail")[..].into()
        };

        if !changed.is_empty() {
            self.energy.insert(day, take(changed));
        }
        for (&owner, facts) in open.iter_mut().filter(|(_, facts)| !facts.is_empty()) {
            self.days.insert((owner, day), take(facts));
        }
    }

    pub(super) fn covers(&self, id: ParticipantId) -> bool {
        self.participants.contains(&id)
    }

    /// The participant's and the park's packed facts for the day that starts with an interval.
    pub(in crate::api) fn packed(&self, id: ParticipantId, day: DeliveryInterval) -> Vec<&[u8]> {
        let owners = [Some(id), None].into_iter();
        owners
            .filter_map(|owner| Some(&**self.days.get(&(owner, day))?))
            .collect()
    }

    /// One owner's facts for a range of intervals.
    pub(in crate::api) fn facts(
        &self,
        owner: Owner,
        (first, last): (DeliveryInterval, DeliveryInterval),
    ) -> Result<Vec<Fact>, Failure> {
        let days = (owner, first.minus(DeliveryInterval::PER_DAY - 1))..=(owner, last);
        let is_in_range = |fact: &Fact| match fact {
            Fact::PointAdjusted { interval, .. } | Fact::IntervalAdjusted { interval, .. } => {
                (first..=last).contains(interval)
            }
            _ => false,
        };
        let mut all = Vec::new();
        for (_, packed) in self.days.range(days) {
            all.extend(Intervals::unpack(packed)?.into_iter().filter(is_in_range));
        }
        Ok(all)
    }

    /// Identifies the energy that the draft changes.
    pub(in crate::api) fn energy_digest(&self) -> Hash {
        sha256(&Vec::from_iter(self.energy.values().map(|it| &**it)))
    }

    /// The energy that the draft changes in a range within one day.
    pub(in crate::api) fn energy(
        &self,
        first: DeliveryInterval,
        last: DeliveryInterval,
    ) -> Result<Vec<PointEnergy>, Failure> {
        let day = self.energy.range(..=first).next_back();
        let mut all: Vec<PointEnergy> = day.map_or(Ok(Vec::new()), |it| decode(it.1))?;
        all.retain(|it| (first..=last).contains(&it.0));
        Ok(all)
    }

    pub(in crate::api) fn unpack(packed: &[u8]) -> Result<Vec<Fact>, Failure> {
        decode(packed)
    }
}

fn decode<T: Decode<()>>(packed: &[u8]) -> Result<Vec<T>, Failure> {
    let bytes =
        zstd::decode_all(packed).map_err(|error| Failure::internal("unpack a draft", &error))?;
    codec::unpack_all(&bytes).map_err(|error| Failure::internal("decode a draft", &error))
}

/// The part of a fact that pages need, if any.
fn trim_fact(fact: &Fact) -> Option<Cow<'_, Fact>> {
    let mut fact = match fact {
        Fact::PointAdjusted { .. }
        | Fact::IntervalAdjusted { .. }
        | Fact::Billing(BillingFact::Supplied { .. }) => Cow::Borrowed(fact),
        _ => return None,
    };
    if matches!(
        *fact,
        Fact::PointAdjusted {
            before: Some(_),
            ..
        }
    ) && let Fact::PointAdjusted { before, .. } = fact.to_mut()
    {
        *before = None;
    }
    Some(fact)
}
