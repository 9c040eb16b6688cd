//! What action generators draw from.

use crate::park::PARTICIPANTS;
use crate::random::Stream;
use wattle_defaults::park::UTC_OFFSET_MINUTES;
use wattle_formats::event::Action;
use wattle_formats::hash::Hash;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::registration::{MeterId, ParticipantId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::{Money, Price, WattHours};
use wattle_state::State;

/// A relative weight, and a function that returns an action if the state allows for one.
pub(super) type Generator = (u64, fn(&mut Context) -> Option<Action>);

/// The inputs for one action.
pub(super) struct Context<'a> {
    pub(super) stream: &'a mut Stream,
    /// A node's state. It may be stale, in which case the ledger may reject the action.
    pub(super) state: &'a State,
    pub(super) park: Hash,
    pub(super) now: DeliveryInterval,
    /// The tenant who signs, or a random one if an administrator does.
    pub(super) participant: ParticipantId,
    /// Meters without an event in flight.
    pub(super) idle_meters: Vec<MeterId>,
    /// Private keys of all meters, including those that are not registered yet.
    pub(super) meter_keys: &'a mut Vec<SigningKey>,
}

impl Context<'_> {
    /// Draws generators by weight until one returns an action.
    pub(super) fn generate(&mut self, tables: &[&[Generator]]) -> Option<Action> {
        let mut left = tables.concat();
        while !left.is_empty() {
            let index = self.stream.weighted(left.iter().map(|(weight, _)| *weight));
            let (_, generator) = left.swap_remove(index);
            if let Some(action) = generator(self) {
                return Some(action);
            }
        }
        None
    }

    /// An interval whose gate stays open long enough for most events to commit.
    pub(super) fn upcoming_interval(&self) -> DeliveryInterval {
        self.now.plus(3).max(self.state.registry.first_interval())
    }

    pub(super) fn choose<T>(&mut self, items: impl IntoIterator<Item = T>) -> Option<T> {
        let mut items: Vec<T> = items.into_iter().collect();
        let count = items.len() as u64;
        (count > 0).then(|| items.swap_remove(self.stream.below(count) as usize))
    }

    pub(super) fn other_participant(&self) -> ParticipantId {
        ParticipantId(self.participant.0 % PARTICIPANTS + 1)
    }

    pub(super) fn energy(&mut self, least_wh: u64, most_wh: u64) -> WattHours {
        WattHours(self.stream.between(least_wh, most_wh) as i64)
    }

    /// Bounds are in micro-yuan per kWh.
    pub(super) fn price(&mut self, least: u64, most: u64) -> Price {
        Price(self.stream.between(least, most) as i64)
    }

    /// A positive amount in whole fen.
    pub(super) fn money(&mut self, most_yuan: u64) -> Money {
        Money(self.stream.between(1, most_yuan * 100) as i64 * Money::FEN.0)
    }

    pub(super) fn new_meter_key(&mut self) -> PublicKey {
        let key = SigningKey::from_seed(&self.stream.bytes());
        let public = key.public();
        self.meter_keys.push(key);
        public
    }
}

/// The text of every reason, source and reference.
pub(super) fn reference() -> String {
    "simulated".to_owned()
}

/// The first interval of the month after that of `interval`.
pub(super) fn next_month(interval: DeliveryInterval) -> DeliveryInterval {
    interval.last_of_month(UTC_OFFSET_MINUTES).next()
}
