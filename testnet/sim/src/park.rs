//! A small real park: genesis, keys and the people and meters in it.

use crate::random::Stream;
use wattle_defaults::park::{AdministrativeKeys, TARIFF, genesis_body};
use wattle_formats::event::Action;
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::SigningKey;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::{
    MarketMode, Meter, MeterId, MeterKind, Metering, NodeId, Participant, ParticipantId, Point,
    Role, RuleSet,
};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::point::{BuildingId, PointId};
use wattle_market::units::WattHours;
use wattle_replica::config::NodeKeys;

/// The first interval of [`Park::found`], in January 2027. Runs draw their own in that year.
pub(crate) const FIRST_INTERVAL: DeliveryInterval = DeliveryInterval(2_000_000);
/// Participants, each with a point.
pub(crate) const PARTICIPANTS: u32 = 3;
/// Nodes that may be registered after the founding.
const SPARE_NODES: u64 = 2;
pub(crate) const RATED_W: u32 = 400_000;
pub(crate) const START_REGISTER: WattHours = WattHours(1_000);
/// How long before the first interval a run begins.
const LEAD_MS: u64 = 45 * 60 * 1_000;

/// A park with all of its private keys.
#[derive(Debug, Clone)]
pub struct Park {
    /// Leaf 0.
    pub genesis: Genesis,
    /// Keys of the nodes, in the order of their ids from 1 on; those of [`Self::spares`] come last.
    pub nodes: Vec<NodeKeys>,
    /// Nodes that the genesis does not name and that may be registered.
    pub spares: Vec<NodeRecord>,
    /// Signs the registry.
    pub registrar: SigningKey,
    /// A second registrar key, for rule sets and prices. Nodes admit newer kinds of action only
    /// when they have heard from every peer, so such an event of the first key would block the
    /// removal of a dead node.
    pub pricing: SigningKey,
    /// Signs deposits.
    pub treasurer: SigningKey,
    /// Sign orders, by participant from 1 on.
    pub tenants: Vec<SigningKey>,
    /// Meters with their keys.
    pub meters: Vec<(Meter, SigningKey)>,
}

impl Park {
    /// Founds a park with the default genesis and the given rule sets.
    ///
    /// # Panics
    /// If a genesis cannot have these rule sets or this many nodes.
    pub fn found(seed: u64, nodes: u64, first: DeliveryInterval, rules: &[RuleSet]) -> Park {
        let mut stream = Stream::new(seed, "keys");
        let mut key = || SigningKey::from_seed(&stream.bytes());
        let registrar = key();
        let treasurer = key();
        let regulator = key();
        let mut records = Vec::new();
        let mut node_keys = Vec::new();
        for id in 1..=nodes {
            let (record, keys) = node(id, &mut key);
            records.push(record);
            node_keys.push(keys);
        }
        let administrative_keys = AdministrativeKeys {
            registrar: registrar.public(),
            treasurer: treasurer.public(),
            regulator: regulator.public(),
        };
        let body = genesis_body("simulated", first, administrative_keys, records);
        let genesis = Genesis::sign(&body, rules, None, &registrar)
            .expect("the body and its rule sets are valid");
        let tenants = (0..PARTICIPANTS).map(|_| key()).collect();
        let meters = meters().map(|meter| {
            let key = key();
            (
                Meter {
                    key: key.public(),
                    from: first,
                    ..meter
                },
                key,
            )
        });
        let meters = meters.collect();
        let mut stream = Stream::new(seed, "spare nodes");
        let mut key = || SigningKey::from_seed(&stream.bytes());
        let mut spares = Vec::new();
        for id in nodes + 1..=nodes + SPARE_NODES {
            let (record, keys) = node(id, &mut key);
            spares.push(record);
            node_keys.push(keys);
        }
        Park {
            genesis,
            spares,
            nodes: node_keys,
            registrar,
            pricing: key(),
            treasurer,
            tenants,
            meters,
        }
    }

    /// When a run begins, in park time: early enough to register before the first gate closes.
    pub fn start(&self) -> Timestamp {
        self.genesis
            .body()
            .first_interval
            .start()
            .minus_millis(LEAD_MS)
    }

    /// What the registrar signs, in order, to fill the registry.
    pub fn registrations(&self) -> Vec<Action> {
        let from = self.genesis.body().first_interval;
        let mut actions = Vec::new();
        for (id, tenant) in (1..).zip(&self.tenants) {
            let participant = Participant {
                id: ParticipantId(id),
                name: format!("participant {id}"),
            };
            actions.push(Action::RegisterParticipant(participant));
            actions.push(Action::RegisterPoint(point(id, from)));
            let role = Role::Tenant(ParticipantId(id));
            actions.push(Action::AddKey {
                key: tenant.public(),
                role,
            });
        }
        let meters = self
            .meters
            .iter()
            .map(|(meter, _)| Action::RegisterMeter(meter.clone()));
        actions.extend(meters);
        // A stretch of continuous matching between call auctions; their intervals come later.
        for mode in [MarketMode::Continuous, MarketMode::CallAuction] {
            actions.push(Action::SetMarketMode { from, mode });
        }
        actions
    }
}

fn node(id: u64, key: &mut impl FnMut() -> SigningKey) -> (NodeRecord, NodeKeys) {
    let keys = NodeKeys {
        batch: key(),
        log: key(),
        cosigner: key(),
        receipt: key(),
    };
    let record = NodeRecord {
        id: NodeId(id),
        building: BuildingId(1),
        transport: key().public(),
        log: keys.log.public(),
        cosigner: keys.cosigner.public(),
        batch: keys.batch.public(),
        receipt: keys.receipt.public(),
    };
    (record, keys)
}

fn point(id: u32, from: DeliveryInterval) -> Point {
    Point {
        id: PointId(id),
        participant: ParticipantId(id),
        building: BuildingId(u16::try_from(id).expect("a handful of buildings")),
        tariff: TARIFF,
        generation_w: RATED_W,
        connection_w: RATED_W,
        metering: Metering::LoadMeter,
        from,
    }
}

/// A load meter for each point, and generation on all roofs but one; keys come later.
fn meters() -> impl Iterator<Item = Meter> {
    let nobody = SigningKey::from_seed(&[0; 32]).public();
    let loads = (1..=PARTICIPANTS).map(|point| (point, MeterKind::Load));
    let roofs = (2..=PARTICIPANTS).map(|point| (point, MeterKind::Generation));
    (1..)
        .zip(loads.chain(roofs))
        .map(move |(id, (point, kind))| Meter {
            id: MeterId(id),
            point: PointId(point),
            kind,
            key: nobody,
            from: FIRST_INTERVAL,
            register: START_REGISTER,
            rated_w: RATED_W,
        })
}
