//! A park's days as a list of signed actions in park time.
//!
//! * Before the first gate, the registrar sets up the default park and registers everyone, the
//!   treasurer records the opening deposits, and the tenants enroll in the surplus pool.
//! * An hour before each hour of delivery, every tenant places that hour's orders, based on its
//!   strategy and the previous day's readings ([`crate::strategy`]).
//! * After each half hour, every meter signs its two readings. A register starts at zero. Where the
//!   profile has no value, it does not advance and is not signed, so no energy is invented. The
//!   ledger spreads the next reading's increase over the gap.
//!
//! More [`ItemsPerEvent`] need fewer signatures, but orders are then placed earlier, from older
//! data.

mod timeline;

use wattle_ordered::Map;

use wattle_defaults::park::{self as defaults, TARIFF};
use wattle_defaults::start::{Choices, Setup};
use wattle_formats::event::Action;
use wattle_formats::genesis::{Genesis, GenesisBody, GenesisError};
use wattle_formats::limits::{EVENTS_PER_KEY_AND_HOUR_MAX, TREASURY_AMOUNT_MAX};
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::{
    Meter, MeterId, Metering, NodeId, Participant, ParticipantId, Point, Role,
};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::point::BuildingId;
use wattle_market::units::{Money, Price, WattHours};

use crate::harness::keyring::{Keyring, Signer};
use crate::harness::profile::{MeterKind, MeterProfile, ParkProfile, PointProfile};
use crate::harness::replay::ParkPrices;
use timeline::Timeline;

/// Each tenant's opening deposit per two weeks of simulation: an assumed 200,000 yuan.
pub(crate) const OPENING_DEPOSIT: Money = Money(200_000 * Money::YUAN.0);
/// The days that one opening deposit covers.
const DEPOSIT_DAYS: u64 = 14;
/// The delay between an interval's end and its readings, in park time.
const MINUTE_MS: u64 = 60_000;
/// Setup events in one hour of park time: half a key's quota, which leaves room for tests.
const SETUP_EVENTS_PER_HOUR: usize = EVENTS_PER_KEY_AND_HOUR_MAX as usize / 2;
/// The most that one tenant deposits, in units of the largest single deposit.
const DEPOSITS_MAX: i64 = 100;

/// How many items each signed event contains.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ItemsPerEvent {
    /// Intervals whose orders are placed together. The same number is the lead time before the
    /// first of them.
    pub orders: u64,
    /// Intervals whose readings are signed together.
    pub readings: u64,
}

impl Default for ItemsPerEvent {
    /// An hour's orders and half an hour's readings.
    fn default() -> Self {
        Self {
            orders: DeliveryInterval::PER_HOUR,
            readings: 2,
        }
    }
}

impl ItemsPerEvent {
    /// How many days before an interval to look for readings that exist when its order is placed.
    fn days_known_before(self) -> u64 {
        // The lead time is one list length for the first order, and two for the last.
        (2 * self.orders).div_ceil(DeliveryInterval::PER_DAY).max(1)
    }
}

/// One signed action.
#[derive(Debug, Clone)]
pub struct Step {
    /// When it is signed and sent, in park time.
    pub at: Timestamp,
    /// Who signs.
    pub signer: Signer,
    /// What is signed.
    pub action: Action,
}

/// Generates the signed actions that simulate a profile.
pub struct Script<'a> {
    profile: &'a ParkProfile,
    prices: &'a ParkPrices,
    keyring: &'a Keyring,
    items_per_event: ItemsPerEvent,
    /// A building whose readings come from a gateway instead of the script.
    metered: Option<BuildingId>,
    has_default_rules: bool,
}

impl<'a> Script<'a> {
    /// The script of a profile.
    #[must_use]
    pub fn new(profile: &'a ParkProfile, prices: &'a ParkPrices, keyring: &'a Keyring) -> Self {
        Self {
            profile,
            prices,
            keyring,
            items_per_event: ItemsPerEvent::default(),
            metered: None,
            has_default_rules: true,
        }
    }

    /// A park without rule sets on which `registrar start` has not been run, for upgrade tests.
    #[must_use]
    pub fn without_rules(self) -> Self {
        Self {
            has_default_rules: false,
            ..self
        }
    }

    /// Omits the readings of a building whose meters are read by a gateway.
    #[must_use]
    pub(crate) fn without_meters_of(self, building: BuildingId) -> Self {
        Self {
            metered: Some(building),
            ..self
        }
    }

    /// For each meter of a building, its index and its register at the end of each interval.
    pub fn registers_in(
        &self,
        building: BuildingId,
    ) -> impl Iterator<Item = (usize, Map<DeliveryInterval, WattHours>)> {
        let intervals: Vec<DeliveryInterval> = self.profile.settled_intervals().collect();
        let meters = self.profile.meters.iter().enumerate();
        let own = meters.filter(move |(_, meter)| meter.building == building);
        own.map(move |(place, meter)| (place, registers(meter, &intervals)))
    }

    /// Sets how many items each event contains.
    #[must_use]
    pub(crate) fn with_lists(self, items_per_event: ItemsPerEvent) -> Self {
        Self {
            items_per_event,
            ..self
        }
    }

    /// The park's genesis with these nodes.
    ///
    /// # Errors
    /// If the genesis is invalid, for example because prices are out of bounds.
    pub fn genesis(&self, nodes: Vec<NodeRecord>) -> Result<Genesis, GenesisError> {
        let registrar = self.keyring.key(&Signer::Registrar);
        let offices = self.keyring.offices();
        let body = GenesisBody {
            terms: self.prices.terms,
            tariffs: vec![(TARIFF, self.prices.tariff.clone())],
            ..defaults::genesis_body("testnet", self.profile.first_interval, offices, nodes)
        };
        if self.has_default_rules {
            Genesis::sign(&body, &defaults::founding_rules(), None, &registrar)
        } else {
            Genesis::sign(&body, &[], None, &registrar)
        }
    }

    /// The `Self::registrations` with their times. They end an hour before the first order, and
    /// a large park takes several hours to stay within the hourly quota of its keys.
    #[must_use]
    pub fn setup(&self) -> Vec<Step> {
        let registrations = self.registrations();
        let hours = registrations.len().div_ceil(SETUP_EVENTS_PER_HOUR);
        let trading = self
            .profile
            .first_interval
            .minus(self.items_per_event.orders);
        let step = |(place, (signer, action)): (usize, (Signer, Action))| {
            let hours_left = (hours - place / SETUP_EVENTS_PER_HOUR) as u64;
            let at = trading
                .minus(hours_left * DeliveryInterval::PER_HOUR)
                .start();
            Step { at, signer, action }
        };
        registrations.into_iter().enumerate().map(step).collect()
    }

    /// What `wattle registrar start` signs. It does not depend on the nodes. An invalid genesis
    /// is reported by [`Self::genesis`].
    fn start_actions(&self) -> Vec<Action> {
        match self.genesis(vec![self.keyring.node_record(NodeId(1), BuildingId(1))]) {
            Ok(genesis) if self.has_default_rules => {
                let setup = Setup {
                    participants: self.participants().collect(),
                    ..Setup::of(&genesis)
                };
                setup.missing(&Choices::default(), self.profile.first_interval)
            }
            _ => Vec::new(),
        }
    }

    fn participants(&self) -> impl Iterator<Item = Participant> {
        let tenants = self.profile.participants.iter().enumerate();
        tenants.map(|(place, tenant)| Participant {
            id: participant_id(place),
            name: tenant.name.clone(),
        })
    }

    /// What is entered before the first gate closes, in order.
    #[must_use]
    pub(crate) fn registrations(&self) -> Vec<(Signer, Action)> {
        let start = self.start_actions().into_iter();
        let mut steps: Vec<(Signer, Action)> =
            start.map(|action| (Signer::Registrar, action)).collect();
        for (place, participant) in self.participants().enumerate() {
            let id = participant.id;
            steps.push((Signer::Registrar, Action::RegisterParticipant(participant)));
            let key = self.keyring.key(&Signer::Tenant(place)).public();
            let role = Role::Tenant(id);
            steps.push((Signer::Registrar, Action::AddKey { key, role }));
        }
        let points = self.profile.points.iter();
        steps.extend(points.map(|point| {
            let entry = Action::RegisterPoint(self.point(point));
            (Signer::Registrar, entry)
        }));
        for (place, meter) in self.profile.meters.iter().enumerate() {
            let entry = Action::RegisterMeter(self.meter(place, meter));
            steps.push((Signer::Registrar, entry));
        }
        for (place, points) in self.points_by_tenant().iter().enumerate() {
            let deposit = |amount| Action::Deposit {
                participant: participant_id(place),
                amount,
                reference: "opening deposit".to_owned(),
            };
            let amounts = self.deposits(points).into_iter();
            steps.extend(amounts.map(|amount| (Signer::Treasurer, deposit(amount))));
        }
        for point in &self.profile.points {
            let enrol = Action::SetStandingInstruction {
                point: point.point,
                enrolled: true,
                ask_limit: Price::ZERO,
                bid_limit: None,
            };
            steps.push((Signer::Tenant(self.tenant_of(point)), enrol));
        }
        steps
    }

    /// The same steps one interval at a time, including intervals in which nothing is signed.
    pub fn timeline(&self) -> impl Iterator<Item = (DeliveryInterval, Vec<Step>)> {
        Timeline::new(self)
    }

    /// When everything is settled: an hour after the last interval, and a minute.
    #[must_use]
    pub fn end(&self) -> Timestamp {
        let last = self.profile.first_interval.plus(self.profile.intervals - 1);
        last.settlement_due().plus_millis(MINUTE_MS)
    }

    /// A tenant's opening deposits. They cover all consumption at the highest price, so that a
    /// large consumer's orders are not rejected for lack of collateral.
    fn deposits(&self, points: &[&PointProfile]) -> Vec<Money> {
        let meters = points
            .iter()
            .flat_map(|point| self.profile.meters_of(point.point));
        let consumed: i128 = meters
            .filter(|meter| matches!(meter.meter, MeterKind::Load | MeterKind::Charge))
            .flat_map(|meter| meter.energy.range(self.profile.first_interval..))
            .map(|(_, energy)| i128::from(energy.0))
            .sum();
        let cost = consumed * i128::from(self.prices.tariff.price_max().unwrap_or_default().0);
        let by_cost = i64::try_from(cost / i128::from(OPENING_DEPOSIT.0) + 1);
        let by_days = i64::try_from(self.profile.days().div_ceil(DEPOSIT_DAYS));
        let units = by_cost.unwrap_or(i64::MAX).max(by_days.unwrap_or(i64::MAX));
        let total = OPENING_DEPOSIT.0.saturating_mul(units);
        (0..DEPOSITS_MAX)
            .map(|paid| Money((total - paid * TREASURY_AMOUNT_MAX).min(TREASURY_AMOUNT_MAX)))
            .take_while(|amount| *amount > Money::ZERO)
            .collect()
    }

    fn points_by_tenant(&self) -> Vec<Vec<&'a PointProfile>> {
        let mut by_tenant = vec![Vec::new(); self.profile.participants.len()];
        for point in &self.profile.points {
            by_tenant[self.tenant_of(point)].push(point);
        }
        by_tenant
    }

    /// The place of a point's tenant in the list of participants.
    fn tenant_of(&self, point: &PointProfile) -> usize {
        let named = |name: &str| {
            self.profile
                .participants
                .iter()
                .position(|p| p.name == name)
        };
        named(&point.participant).expect("a point's participant is listed")
    }

    fn point(&self, point: &PointProfile) -> Point {
        let rated = &point.rated;
        Point {
            id: point.point,
            participant: participant_id(self.tenant_of(point)),
            building: point.building,
            tariff: TARIFF,
            generation_w: rated.pv_watts.saturating_add(rated.discharge_watts),
            connection_w: rated.load_watts.saturating_add(rated.charge_watts).max(1),
            metering: Metering::LoadMeter,
            from: self.profile.first_interval,
        }
    }

    fn meter(&self, place: usize, meter: &MeterProfile) -> Meter {
        let points = &self.profile.points;
        let point = points.iter().find(|point| point.point == meter.point);
        let rated = point
            .expect("a meter's point is listed")
            .rated
            .of(meter.meter);
        Meter {
            id: meter_id(place),
            point: meter.point,
            kind: meter.meter.register(),
            key: self.keyring.key(&Signer::Meter(place)).public(),
            from: self.profile.first_interval,
            register: WattHours::ZERO,
            rated_w: rated.max(1),
        }
    }
}

/// Whether a run continues after the ledger rejects items of this action. A strategy sees only one
/// point, so its order can cross an order for another point of the same tenant.
pub(crate) fn may_be_rejected(action: &Action) -> bool {
    matches!(action, Action::PlaceOrders(_))
}

/// The id of the participant at a place in the list.
#[must_use]
pub(crate) fn participant_id(place: usize) -> ParticipantId {
    ParticipantId(u32::try_from(place + 1).expect("a profile has at most a few hundred tenants"))
}

/// The id of the meter at a place in the list.
#[must_use]
pub(crate) fn meter_id(place: usize) -> MeterId {
    MeterId(u32::try_from(place + 1).expect("a profile has at most a few hundred meters"))
}

/// The cumulative register at the end of each interval that has a value.
fn registers(
    meter: &MeterProfile,
    intervals: &[DeliveryInterval],
) -> Map<DeliveryInterval, WattHours> {
    let mut register = WattHours::ZERO;
    let mut registers = Map::new();
    for interval in intervals {
        if let Some(energy) = meter.energy.get(interval) {
            register = register
                .checked_add(*energy)
                .expect("registers stay below 2^53 Wh");
            registers.insert(*interval, register);
        }
    }
    registers
}
