//! The events sent during faults: the demo's trading day, and clients that place and cancel orders
//! as fast as they can without affecting any bill.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use wattle_client::author::Author;
use wattle_formats::event::{Action, OrderId, OrderItem, SignedEvent};
use wattle_formats::limits::{EVENTS_PER_KEY_AND_HOUR_MAX, ORDER_HORIZON_INTERVALS};
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::units::{Price, WattHours};
use wattle_ordered::Map;

use super::HEALED_MAX;
use super::caller::{Addresses, Caller};
use super::history::Write;
use crate::harness::crowd::crowd;
use crate::harness::datasets;
use crate::harness::drive::in_parallel;
use crate::harness::keyring::{Keyring, Signer};
use crate::harness::park::Park;
use crate::harness::profile::ParkProfile;
use crate::harness::script::{Script, Step};

/// Park time runs at most this many times as fast as real time.
pub(super) const SPEED: u32 = 1_800;
const INTERVAL_TIME_MIN: Duration =
    Duration::from_millis(DeliveryInterval::LENGTH_MS / SPEED as u64);
/// Trading starts at 09:00, so that even a short run has solar energy to trade.
const MORNING_INTERVALS: u64 = 36;
/// Even the shortest run continues until several intervals have been settled.
const INTERVALS_MIN: u64 = 12;
/// Keeps a client within its key's hourly quota while park time stands still.
const ORDERS_PER_INTERVAL_MAX: u32 = EVENTS_PER_KEY_AND_HOUR_MAX / 10;

/// The bundled park, with enough days for the faults and the recovery after them.
pub(super) fn profile(duration: Duration) -> anyhow::Result<ParkProfile> {
    let base = datasets::bundled(datasets::DEFAULT_FIRST_DAY, 7)?;
    let longest = 2 * (duration + 2 * HEALED_MAX);
    let intervals = u64::try_from(longest.as_millis() / INTERVAL_TIME_MIN.as_millis())?;
    let days = (MORNING_INTERVALS + intervals).div_ceil(DeliveryInterval::PER_DAY);
    Ok(ParkProfile {
        first_interval: base.first_interval.plus(MORNING_INTERVALS),
        intervals,
        ..crowd(&base, base.participants.len(), days)
    })
}

/// State shared by all senders.
pub(super) struct Traffic<'a> {
    pub(super) park: &'a Park,
    pub(super) addresses: &'a Addresses,
    pub(super) start: Instant,
    pub(super) over: AtomicBool,
}

impl Traffic<'_> {
    /// Sends the script's orders and readings, advancing park time as they are committed.
    pub(super) fn trade(
        &self,
        script: &Script<'_>,
        keyring: &Keyring,
    ) -> anyhow::Result<Vec<Write>> {
        let genesis = self.park.genesis();
        let setup = script.registrations();
        let earliest_end = genesis.body().first_interval.plus(INTERVALS_MIN);
        let mut senders = Map::new();
        let mut writes = Vec::new();
        for (interval, steps) in script.timeline() {
            let began = Instant::now();
            self.park
                .advance_to(steps.first().map_or(interval.start(), |step| step.at))?;
            for Step { signer, .. } in &steps {
                if !senders.contains_key(signer) {
                    let signed = setup.iter().filter(|(other, _)| other == signer).count() as u64;
                    let author = Author::new(genesis.park(), keyring.key(signer), signed + 1);
                    let caller = Caller::new(self.addresses, senders.len())?;
                    senders.insert(signer.clone(), (author, caller));
                }
            }
            writes.extend(self.send_steps(&mut senders, &steps)?);
            if !self.is_over() {
                std::thread::sleep(INTERVAL_TIME_MIN.saturating_sub(began.elapsed()));
            } else if interval >= earliest_end {
                break;
            }
        }
        Ok(writes)
    }

    /// Sends the steps of all signers in parallel.
    fn send_steps(
        &self,
        senders: &mut Map<Signer, (Author, Caller<'_>)>,
        steps: &[Step],
    ) -> anyhow::Result<Vec<Write>> {
        let sent = in_parallel(senders.iter_mut(), |(signer, (author, caller))| {
            let own = steps.iter().filter(|step| step.signer == *signer);
            let send = |step: &Step| self.send(caller, &author.sign(step.action.clone(), step.at));
            own.map(send).collect::<Vec<_>>()
        });
        sent.into_iter().flatten().collect()
    }

    /// Places and cancels bids that are too far ahead to trade, in a closed loop.
    pub(super) fn churn(
        &self,
        place: usize,
        point: PointId,
        mut author: Author,
    ) -> anyhow::Result<Vec<Write>> {
        let mut caller = Caller::new(self.addresses, place)?;
        let mut writes = Vec::new();
        let mut current = DeliveryInterval(0);
        let mut orders = 0;
        while !self.is_over() {
            let now = self.park.now();
            if DeliveryInterval::containing(now) > current {
                (current, orders) = (DeliveryInterval::containing(now), 0);
            }
            if orders == ORDERS_PER_INTERVAL_MAX {
                std::thread::sleep(Duration::from_millis(20));
                continue;
            }
            orders += 1;
            let bid = OrderItem {
                point,
                interval: current.plus(ORDER_HORIZON_INTERVALS / 2),
                side: Side::Buy,
                quantity: WattHours(100),
                limit: Price(400_000),
            };
            let placed = author.sign(Action::PlaceOrders(vec![bid]), now);
            writes.push(self.send(&mut caller, &placed)?);
            let order = OrderId {
                key: placed.body().author,
                sequence: placed.body().sequence,
                item: 0,
            };
            let cancelled = author.sign(Action::CancelOrders(vec![order]), now);
            writes.push(self.send(&mut caller, &cancelled)?);
        }
        Ok(writes)
    }

    fn is_over(&self) -> bool {
        self.over.load(Ordering::Relaxed)
    }

    fn send(&self, caller: &mut Caller<'_>, event: &SignedEvent) -> anyhow::Result<Write> {
        let elapsed_us = || u64::try_from(self.start.elapsed().as_micros()).unwrap_or(u64::MAX);
        let begun = elapsed_us();
        let leaf = caller.submit(event)?;
        Ok(Write {
            event: event.hash(),
            begun,
            answered: elapsed_us(),
            leaf,
        })
    }
}
