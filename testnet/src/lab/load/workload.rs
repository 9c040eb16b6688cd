//! The events of the load test: each client alternates between an order and a meter reading, or
//! sends batches of readings.
//!
//! A meter can only report intervals that have ended, so the park first settles a backlog of
//! unread intervals. Each client places one order for each interval of the next day and then amends
//! those orders, which keeps the order book bounded in a soak test.

use std::time::Duration;

use jiff::civil::date;
use wattle_client::author::Author;
use wattle_formats::event::{Action, OrderChange, OrderId, OrderItem, Reading};
use wattle_formats::limits::EVENTS_PER_KEY_AND_HOUR_MAX;
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::point::BuildingId;
use wattle_market::units::{Price, WattHours};

use super::{LoadSettings, commit, register_clients};
use crate::harness::crowd::crowd;
use crate::harness::datasets;
use crate::harness::keyring::{Keyring, Signer};
use crate::harness::park::{Park, client};
use crate::harness::profile::{MeterKind, MeterProfile, ParkProfile};

/// No park on one machine commits as many.
const EVENTS_PER_SECOND_MAX: u64 = 8_000;
/// Orders are for intervals whose gates stay open throughout the longest run.
const ORDER_LEAD_INTERVALS: u64 = 8;
/// The intervals that batches have to spend.
const BACKLOG_MAX: u64 = 30 * DeliveryInterval::PER_DAY;
const BACKLOG_TIMEOUT: Duration = Duration::from_secs(900);

/// A park with a meter for each client and an interval for each reading that a client can send.
pub(super) fn profile(settings: &LoadSettings) -> anyhow::Result<ParkProfile> {
    let by_rate = settings.duration.as_secs() * EVENTS_PER_SECOND_MAX / settings.clients as u64;
    let by_pause = settings
        .duration
        .as_millis()
        .checked_div(settings.pause.as_millis());
    let events = by_pause.map_or(Ok(by_rate), u64::try_from)?;
    let intervals = events.clamp(10, EVENTS_PER_KEY_AND_HOUR_MAX.into()) / 2 + 2;
    let intervals = (intervals * settings.items).min(BACKLOG_MAX);
    let base = datasets::bundled(date(2016, 7, 2), 13)?;
    let tenants = settings.clients.div_ceil(base.meters.len()) * base.participants.len();
    let days = intervals.div_ceil(DeliveryInterval::PER_DAY);
    Ok(ParkProfile {
        intervals,
        ..crowd(&base, tenants, days)
    })
}

/// Lets the profile's intervals pass and returns each client's signed events in sending order.
pub(super) fn prepare(
    park: &Park,
    profile: &ParkProfile,
    keyring: &Keyring,
    settings: &LoadSettings,
) -> anyhow::Result<Vec<Vec<Vec<u8>>>> {
    let meters = &profile.meters[..settings.clients];
    let traders = register_clients(park, keyring, meters.iter().map(|meter| meter.point))?;
    // The ledger rejects orders for a point that has a meter without any reading.
    park.advance_to(profile.first_interval.end())?;
    let client = client(&park.urls_from(BuildingId(1)))?;
    let mut readers = Vec::new();
    for (place, meter) in profile.meters.iter().enumerate() {
        let mut author = Author::new(park.genesis().park(), keyring.key(&Signer::Meter(place)), 1);
        let first = Action::SubmitReadings(readings(profile, meter)[..1].to_vec());
        commit(&client, &author.sign(first, park.now()))?;
        readers.push(author);
    }
    let end = profile.first_interval.plus(profile.intervals);
    let now = end.settlement_due();
    park.advance_to(now)?;
    park.wait_until_sealed(end.next(), BACKLOG_TIMEOUT)?;
    let first = DeliveryInterval::containing(now).plus(ORDER_LEAD_INTERVALS);
    let mut signed = Vec::new();
    for ((meter, mut reader), mut trader) in meters.iter().zip(readers).zip(traders) {
        let mut events = Vec::new();
        let mut placed = Vec::new();
        let readings = readings(profile, meter);
        for (number, batch) in (0..).zip(readings[1..].chunks_exact(settings.items as usize)) {
            let reading = reader.sign(Action::SubmitReadings(batch.to_vec()), now);
            if settings.items > 1 {
                events.push(reading.bytes().to_vec());
                continue;
            }
            let slot = number % DeliveryInterval::PER_DAY;
            let item = order(meter, first.plus(slot), number);
            let action = match placed.get(slot as usize) {
                Some(&order) => Action::ChangeOrders(vec![OrderChange {
                    order,
                    quantity: item.quantity,
                    limit: item.limit,
                }]),
                None => Action::PlaceOrders(vec![item]),
            };
            let event = trader.sign(action, now);
            placed.push(OrderId {
                key: event.body().author,
                sequence: event.body().sequence,
                item: 0,
            });
            events.push(event.bytes().to_vec());
            events.push(reading.bytes().to_vec());
        }
        signed.push(events);
    }
    Ok(signed)
}

/// Solar plants offer and all other clients bid. Bids stay below offers, because a tenant's orders
/// must not cross each other.
fn order(meter: &MeterProfile, interval: DeliveryInterval, number: u64) -> OrderItem {
    let (side, base) = match meter.meter {
        MeterKind::Pv => (Side::Sell, 550_000),
        _ => (Side::Buy, 450_000),
    };
    OrderItem {
        point: meter.point,
        interval,
        side,
        quantity: WattHours(1_000),
        limit: Price(base + number.cast_signed()),
    }
}

fn readings(profile: &ParkProfile, meter: &MeterProfile) -> Vec<Reading> {
    let mut register = WattHours::ZERO;
    let reading = |interval| {
        register.0 += meter.energy[&interval].0;
        Reading { interval, register }
    };
    profile.settled_intervals().map(reading).collect()
}
