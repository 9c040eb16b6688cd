//! The daily events of the sizing benchmark, and the connections that send them.

use std::time::Instant;

use anyhow::{Context, ensure};
use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinSet;
use wattle_client::Author;
use wattle_formats::event::{Action, OrderItem, Reading, SignedEvent};
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::point::BuildingId;
use wattle_market::units::{Price, WattHours};
use wattle_ordered::Map;

use crate::harness::drive::STEP_TIMEOUT;
use crate::harness::keyring::{Keyring, Signer};
use crate::harness::park::{Park, client};
use crate::harness::profile::ParkProfile;
use crate::lab::load::connection::Connection;

const CONNECTIONS: usize = 64;
/// The intervals of a day that each tenant places orders for.
const DAYLIGHT: std::ops::Range<u64> = 24..72;

pub(super) struct Traffic<'a> {
    park: &'a Park,
    /// Its days repeat.
    profile: &'a ParkProfile,
    keyring: &'a Keyring,
    authors: Map<Signer, Author>,
    registers: Vec<WattHours>,
    runtime: Runtime,
}

impl<'a> Traffic<'a> {
    pub(super) fn new(
        park: &'a Park,
        profile: &'a ParkProfile,
        keyring: &'a Keyring,
    ) -> anyhow::Result<Self> {
        Ok(Self {
            park,
            profile,
            keyring,
            authors: Map::new(),
            registers: vec![WattHours::ZERO; profile.meters.len()],
            runtime: Builder::new_current_thread().enable_all().build()?,
        })
    }

    /// Uploads every meter's readings for the day that starts with `day`.
    pub(super) fn read_meters(&mut self, day: DeliveryInterval) -> anyhow::Result<()> {
        let first = self.profile.first_interval;
        let period = self.profile.intervals;
        let mut actions = Vec::new();
        for (place, meter) in self.profile.meters.iter().enumerate() {
            let register = &mut self.registers[place];
            let readings = (0..DeliveryInterval::PER_DAY).map(|quarter| {
                let interval = day.plus(quarter);
                register.0 += meter.energy[&first.plus((interval.0 - first.0) % period)].0;
                Reading {
                    interval,
                    register: *register,
                }
            });
            actions.push((
                Signer::Meter(place),
                Action::SubmitReadings(readings.collect()),
            ));
        }
        self.send(actions)
    }

    /// Places a day's orders: half of the tenants with solar power sell, and the others buy.
    pub(super) fn place_orders(&mut self, day: DeliveryInterval) -> anyhow::Result<()> {
        let tenants = self
            .profile
            .points
            .chunk_by(|a, b| a.participant == b.participant);
        let actions = tenants.enumerate().map(|(place, points)| {
            let sells = points[0].rated.pv_watts > 0 && place % 2 == 0;
            let orders = DAYLIGHT.map(|quarter| {
                let spread = ((day.0 + quarter + 7_919 * place as u64) % 130).cast_signed();
                OrderItem {
                    point: points[0].point,
                    interval: day.plus(quarter),
                    side: if sells { Side::Sell } else { Side::Buy },
                    quantity: WattHours(500 + 10 * spread),
                    limit: Price(430_000 + 1_000 * spread),
                }
            });
            (Signer::Tenant(place), Action::PlaceOrders(orders.collect()))
        });
        self.send(actions.collect())
    }

    /// Sends at most one action per signer, and fails if any item is rejected.
    pub(super) fn send(&mut self, actions: Vec<(Signer, Action)>) -> anyhow::Result<()> {
        let urls = self.park.urls_from(BuildingId(1));
        let now = self.park.now();
        let client = client(&urls)?;
        let mut lanes = vec![Vec::new(); CONNECTIONS.min(actions.len())];
        for (number, (signer, action)) in actions.into_iter().enumerate() {
            let mut author = match self.authors.remove(&signer) {
                Some(author) => author,
                None => Author::fetch(
                    &client,
                    self.park.genesis().park(),
                    self.keyring.key(&signer),
                )?,
            };
            lanes[number % CONNECTIONS].push(author.sign(action, now));
            self.authors.insert(signer, author);
        }
        self.runtime.block_on(async {
            let lanes = lanes.into_iter().zip(urls.iter().cycle());
            let tasks: JoinSet<_> = lanes
                .map(|(events, url)| deliver(url.clone(), events))
                .collect();
            tasks.join_all().await.into_iter().collect()
        })
    }

    /// The highest value of a metric among the nodes.
    pub(super) fn metric(&self, name: &str) -> anyhow::Result<f64> {
        self.runtime.block_on(async {
            let mut highest: f64 = 0.0;
            for node in self.park.nodes() {
                let mut connection = Connection::open(node.url()).await?;
                let page = std::str::from_utf8(connection.ask("GET /metrics", &[]).await?.1)?;
                let value = page.lines().find_map(|line| line.strip_prefix(name));
                highest = highest.max(
                    value
                        .with_context(|| format!("no metric {name}"))?
                        .trim()
                        .parse()?,
                );
            }
            Ok(highest)
        })
    }
}

async fn deliver(url: String, events: Vec<SignedEvent>) -> anyhow::Result<()> {
    let mut connection = Connection::open(&url).await?;
    for event in events {
        let began = Instant::now();
        loop {
            let (status, body) = connection.submit(event.bytes()).await?;
            if matches!(status, 202 | 429 | 503) && began.elapsed() < STEP_TIMEOUT {
                tokio::time::sleep(std::time::Duration::from_millis(20)).await;
                continue;
            }
            let body = std::str::from_utf8(body)?;
            let rejected = body
                .split("\"code\":")
                .skip(1)
                .find(|item| !item.starts_with('0'));
            ensure!(
                status == 200 && rejected.is_none(),
                "{} failed: {}",
                event.body().action.name(),
                rejected.unwrap_or(body)
            );
            break;
        }
    }
    Ok(())
}
