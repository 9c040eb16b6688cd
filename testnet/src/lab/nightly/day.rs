//! A random day: the park, the signed actions, and how each reading arrives.

use wattle_defaults::park::genesis_body;
use wattle_defaults::start::{Choices, Setup};
use wattle_formats::event::{Action, OrderChange, OrderId, OrderItem, OrderWithMinimum, Reading};
use wattle_formats::genesis::{Genesis, GenesisBody};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{
    CarbonFactor, MarketMode, Meter, MeterId, MeterKind, Metering, Participant, ParticipantId,
    Point, Role, RuleSet, TariffId,
};
use wattle_formats::rejection::Rejection;
use wattle_fuzz::mutate::Mutator;
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::point::{BuildingId, PointId};
use wattle_market::settlement::ParkTerms;
use wattle_market::tariff::Tariff;
use wattle_market::units::{Money, Price, WattHours};

use super::outcome::{DayOutcome, FIRST};
use crate::harness::keyring::{Keyring, Signer};
use crate::harness::record::NODE;
use crate::harness::solo::SoloPark;

const INTERVALS: u64 = 4;
/// When the day's points end, so that neither this month nor the next has other intervals.
const END: DeliveryInterval = DeliveryInterval(FIRST.0 + INTERVALS);

/// When readings and corrections arrive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ReadingArrivals {
    /// Each arrives as planned, possibly late or wrong.
    BitByBit,
    /// All final readings arrive before anything is settled.
    AtOnce,
}

/// How a register reaches the ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Arrival {
    OnTime,
    /// On time with so much of the interval's energy missing in percent; corrected later.
    Wrong(i64),
    /// On time, and then another register of the same interval, which freezes the key.
    Contradicted,
    Late,
    Never,
}

/// One meter.
#[derive(Debug, Clone)]
struct MeterPlan {
    id: MeterId,
    point: PointId,
    kind: MeterKind,
    energies: Vec<i64>,
    ways: Vec<Arrival>,
    /// A register reset: its step, the percentage of that step's energy before it, and the new
    /// starting register.
    reset: Option<(usize, i64, i64)>,
}

/// What a tenant signs before the first gate.
#[derive(Debug, Clone, Copy)]
enum OrderAction {
    Order(OrderItem, i64),
    /// Changes the tenant's order at this index.
    Change(usize, i64, i64),
    Cancel(usize),
}

/// The day.
#[derive(Debug, Clone)]
pub(super) struct Day {
    terms: ParkTerms,
    retail: Vec<Price>,
    points: Vec<(bool, bool, Price, Option<Price>)>,
    meters: Vec<MeterPlan>,
    wishes: Vec<(u32, OrderAction)>,
    is_continuous: bool,
    has_certificates: bool,
    is_fair: bool,
    /// The rotation of the order in which late readings and corrections arrive.
    turn: usize,
}

/// An energy: often nothing, often tiny, sometimes large.
fn energy(rng: &mut Mutator) -> i64 {
    match rng.below(10) {
        0..3 => 0,
        3..6 => rng.below(9) as i64,
        _ => rng.below(9_000) as i64,
    }
}

/// A price on a coarse grid.
fn price(rng: &mut Mutator, steps: usize) -> Price {
    let step = rng.below(steps + 1) as i64;
    Price(step * 50_000 + step % 3)
}

impl MeterPlan {
    fn random(rng: &mut Mutator, id: u32, point: u32, kind: MeterKind) -> Self {
        let steps = 0..INTERVALS;
        let energies: Vec<i64> = steps.clone().map(|_| energy(rng)).collect();
        let mut ways: Vec<Arrival> = steps
            .map(|_| match rng.below(10) {
                0..5 => Arrival::OnTime,
                5 => Arrival::Wrong(rng.below(100) as i64),
                6 => Arrival::Contradicted,
                7 | 8 => Arrival::Late,
                _ => Arrival::Never,
            })
            .collect();
        let reset = (rng.below(6) == 0).then(|| {
            let step = rng.below(INTERVALS as usize);
            (step, rng.below(101) as i64, rng.below(50) as i64)
        });
        if let Some((step, ..)) = reset {
            // A segment's first reading must be correct, or it could fall outside the segment.
            ways[step] = Arrival::OnTime;
        }
        Self {
            id: MeterId(id),
            point: PointId(point),
            kind,
            energies,
            ways,
            reset,
        }
    }

    /// The cumulative energy at the end of a step.
    fn sum(&self, step: usize) -> i64 {
        self.energies[..=step].iter().sum()
    }

    /// The last register before the reset.
    fn last(&self) -> Option<i64> {
        let (step, percent, _) = self.reset?;
        Some(self.sum(step) - self.energies[step] + self.energies[step] * percent / 100)
    }

    /// What the display shows at the end of a step.
    fn register(&self, step: usize) -> i64 {
        match (self.reset, self.last()) {
            (Some((from, _, start)), Some(last)) if step >= from => self.sum(step) - last + start,
            _ => self.sum(step),
        }
    }
}

fn meters(rng: &mut Mutator, points: &[(bool, bool, Price, Option<Price>)]) -> Vec<MeterPlan> {
    let mut meters: Vec<MeterPlan> = Vec::new();
    for (point, (is_connection, ..)) in (1..).zip(points) {
        let mut kinds = if *is_connection {
            vec![MeterKind::Import, MeterKind::Export]
        } else {
            vec![MeterKind::Load]
        };
        if rng.below(3) > 0 {
            kinds.push(MeterKind::Generation);
        }
        if rng.below(3) == 0 {
            kinds.extend([MeterKind::Charge, MeterKind::Discharge]);
        }
        for kind in kinds {
            let id = u32::try_from(meters.len() + 1).expect("a park has few meters");
            meters.push(MeterPlan::random(rng, id, point, kind));
        }
    }
    meters
}

fn random_order_actions(rng: &mut Mutator, points: usize) -> Vec<(u32, OrderAction)> {
    let count = rng.below(24);
    let each = (0..count).map(|_| {
        let tenant = rng.below(points) as u32 + 1;
        let quantity = rng.below(9_000) as i64;
        let wish = match rng.below(8) {
            0 => OrderAction::Change(rng.below(4), quantity, price(rng, 16).0),
            1 => OrderAction::Cancel(rng.below(4)),
            _ => {
                let side = [Side::Buy, Side::Sell][rng.below(2)];
                let item = OrderItem {
                    point: PointId(tenant),
                    interval: FIRST.plus(rng.below(INTERVALS as usize) as u64),
                    side,
                    quantity: WattHours(quantity),
                    limit: price(rng, 16),
                };
                let minimum = [0, 0, 0, quantity / 2, quantity][rng.below(5)];
                OrderAction::Order(item, minimum)
            }
        };
        (tenant, wish)
    });
    each.collect()
}

impl Day {
    pub(super) fn random(rng: &mut Mutator) -> Self {
        let one = price(rng, 10);
        let other = price(rng, 10);
        let count = rng.below(5) + 2;
        let points: Vec<_> = (0..count)
            .map(|_| {
                let is_connection = rng.below(4) == 0;
                let is_enrolled = rng.below(5) > 0;
                let ask = if rng.below(4) == 0 {
                    price(rng, 16)
                } else {
                    Price::ZERO
                };
                let bid = (rng.below(4) == 0).then(|| price(rng, 16));
                (is_connection, is_enrolled, ask, bid)
            })
            .collect();
        Self {
            terms: ParkTerms {
                feed_in: one.max(other),
                export: one.min(other),
                wheeling: price(rng, 3),
            },
            retail: (0..2).map(|_| price(rng, 20)).collect(),
            meters: meters(rng, &points),
            wishes: random_order_actions(rng, points.len()),
            points,
            is_continuous: rng.below(3) == 0,
            has_certificates: rng.below(2) == 0,
            turn: rng.below(1_000),
            is_fair: rng.below(2) == 0,
        }
    }

    /// Simulates the day.
    ///
    /// # Errors
    /// A message if the ledger rejects an action that it must accept.
    pub(super) fn live(&self, arrivals: ReadingArrivals) -> Result<DayOutcome, String> {
        let mut people = DayPark::found(self)?;
        people.register(self)?;
        people.submit_order_actions(&self.wishes)?;
        let orders = &people.park.ledger().state().orders;
        let with_minimum = (0..INTERVALS).map(|step| FIRST.plus(step)).flat_map(|at| {
            let ids = orders.of_interval(at).map(|(id, _)| *id);
            ids.filter(move |id| orders.minimum(at, id) > WattHours::ZERO)
        });
        let with_minimum: Vec<OrderId> = with_minimum.collect();
        if arrivals == ReadingArrivals::AtOnce {
            people.park.advance_to(END.start());
        }
        for step in 0..INTERVALS as usize {
            people.park.advance_to(FIRST.plus(step as u64).end());
            self.read(&mut people, step, arrivals)?;
        }
        people.park.advance_to(END.minus(1).settlement_due());
        if arrivals == ReadingArrivals::BitByBit {
            self.catch_up(&mut people)?;
        }
        people
            .park
            .finalize(FIRST, &people.keyring.key(&Signer::Treasurer));
        DayOutcome::of(people.park, self.is_continuous, &with_minimum)
    }

    fn read(
        &self,
        people: &mut DayPark,
        step: usize,
        arrivals: ReadingArrivals,
    ) -> Result<(), String> {
        for meter in &self.meters {
            if let (Some((at, _, start)), Some(last)) = (meter.reset, meter.last())
                && at == step
            {
                let reset = Action::ResetRegister {
                    meter: meter.id,
                    interval: FIRST.plus(step as u64),
                    last: WattHours(last),
                    start: WattHours(start),
                };
                people.registrar(reset)?;
            }
            let right = meter.register(step);
            match (meter.ways[step], arrivals) {
                (Arrival::Never, _) | (Arrival::Late, ReadingArrivals::BitByBit) => {}
                (Arrival::Wrong(percent), ReadingArrivals::BitByBit) => {
                    let wrong = right - meter.energies[step] * percent / 100;
                    people.reads(meter, step, wrong)?;
                }
                (Arrival::Contradicted, ReadingArrivals::BitByBit) => {
                    people.reads(meter, step, right)?;
                    people.contradicts(meter, step, right + 1)?;
                }
                _ => people.reads(meter, step, right)?,
            }
        }
        Ok(())
    }

    /// Submits the late readings and corrections, in rotated order.
    fn catch_up(&self, people: &mut DayPark) -> Result<(), String> {
        let steps = 0..INTERVALS as usize;
        let each = self.meters.iter().flat_map(|meter| {
            let steps = steps.clone().map(move |step| (meter, step));
            steps.filter(|(meter, step)| {
                matches!(meter.ways[*step], Arrival::Late | Arrival::Wrong(_))
            })
        });
        let mut each: Vec<_> = each.collect();
        if !each.is_empty() {
            let turn = self.turn % each.len();
            each.rotate_left(turn);
        }
        for (meter, step) in each {
            let register = meter.register(step);
            if meter.ways[step] == Arrival::Late {
                people.reads(meter, step, register)?;
                continue;
            }
            people.registrar(Action::CorrectReading {
                meter: meter.id,
                interval: FIRST.plus(step as u64),
                register: WattHours(register),
                reason: "read by hand".to_owned(),
            })?;
        }
        Ok(())
    }
}

/// The park, and everyone's keys.
struct DayPark {
    keyring: Keyring,
    park: SoloPark,
}

impl DayPark {
    fn found(day: &Day) -> Result<Self, String> {
        let keyring = Keyring::from_seed([3; 32]);
        let registrar = keyring.key(&Signer::Registrar);
        let tariffs = (1..).map(TariffId).zip(&day.retail);
        let nodes = vec![keyring.node_record(NODE, BuildingId(1))];
        let body = GenesisBody {
            terms: day.terms,
            tariffs: tariffs
                .map(|(id, retail)| (id, Tariff::uniform(*retail)))
                .collect(),
            factor: CarbonFactor {
                name: "of a night".to_owned(),
                year: 2022,
                milligrams_per_kwh: 420_000,
                source: "nightly".to_owned(),
            },
            ..genesis_body("nightly", FIRST, keyring.offices(), nodes)
        };
        let genesis =
            Genesis::sign(&body, &[], None, &registrar).map_err(|error| error.to_string())?;
        let now = FIRST.start().minus_millis(3_600_000);
        let park = SoloPark::found(keyring.clone(), &genesis, now);
        Ok(Self { keyring, park })
    }

    /// Signs what must be accepted.
    fn submit_accepted(&mut self, key: &SigningKey, action: Action) -> Result<(), String> {
        let name = action.name();
        let submitted = self.park.submit(key, action);
        let (_, codes) = submitted.map_err(|refusal| format!("{name} is {}", refusal.name()))?;
        match codes.iter().find(|code| **code != 0) {
            Some(code) => Err(format!("{name} was rejected with code {code}")),
            None => Ok(()),
        }
    }

    fn registrar(&mut self, action: Action) -> Result<(), String> {
        let registrar = self.keyring.key(&Signer::Registrar);
        self.submit_accepted(&registrar, action)
    }

    fn tenant(&self, tenant: u32) -> SigningKey {
        self.keyring.key(&Signer::Tenant(tenant as usize))
    }

    fn meter(&self, meter: MeterId) -> SigningKey {
        self.keyring.key(&Signer::Meter(meter.0 as usize))
    }

    fn register(&mut self, day: &Day) -> Result<(), String> {
        let treasurer = self.keyring.key(&Signer::Treasurer);
        let mut rules = vec![RuleSet::FinalRuns];
        rules.extend(day.has_certificates.then_some(RuleSet::Certificates));
        for &rules in &rules {
            self.registrar(Action::ActivateRules { rules, from: FIRST })?;
        }
        if day.is_fair {
            // The default rule sets at random prices. Some days stay on the rules before billing.
            let setup = Setup {
                rules,
                ..Setup::default()
            };
            for action in setup.missing(&Choices::default(), FIRST) {
                let is_billing = matches!(
                    action,
                    Action::ActivateRules {
                        rules: RuleSet::Billing | RuleSet::Leases,
                        ..
                    }
                );
                if !is_billing || !day.turn.is_multiple_of(3) {
                    self.registrar(action)?;
                }
            }
        }
        if day.is_continuous {
            let mode = MarketMode::Continuous;
            self.registrar(Action::SetMarketMode { from: FIRST, mode })?;
        }
        for (id, (is_connection, enrolled, ask_limit, bid_limit)) in (1u32..).zip(&day.points) {
            let participant = ParticipantId(id);
            let name = format!("tenant-{id}");
            let registered = Participant {
                id: participant,
                name,
            };
            self.registrar(Action::RegisterParticipant(registered))?;
            let key = self.tenant(id);
            let add = Action::AddKey {
                key: key.public(),
                role: Role::Tenant(participant),
            };
            self.registrar(add)?;
            let retail = u16::try_from(day.retail.len()).expect("a park has few tariffs");
            let point = Point {
                id: PointId(id),
                participant,
                building: BuildingId(u16::try_from(id / 3).expect("a park has few points")),
                tariff: TariffId(u16::try_from(id).expect("few points") % retail + 1),
                generation_w: 60_000,
                connection_w: 60_000,
                metering: if *is_connection {
                    Metering::ConnectionMeter
                } else {
                    Metering::LoadMeter
                },
                from: FIRST,
            };
            self.registrar(Action::RegisterPoint(point))?;
            let deposit = Action::Deposit {
                participant,
                amount: Money(20 * Money::YUAN.0),
                reference: "opening".to_owned(),
            };
            self.submit_accepted(&treasurer, deposit)?;
            let instruction = Action::SetStandingInstruction {
                point: PointId(id),
                enrolled: *enrolled,
                ask_limit: *ask_limit,
                bid_limit: *bid_limit,
            };
            self.submit_accepted(&key, instruction)?;
        }
        for meter in &day.meters {
            let registered = Meter {
                id: meter.id,
                point: meter.point,
                kind: meter.kind,
                key: self.meter(meter.id).public(),
                from: FIRST,
                register: WattHours::ZERO,
                rated_w: 200_000,
            };
            self.registrar(Action::RegisterMeter(registered))?;
        }
        for (id, _) in (1u32..).zip(&day.points) {
            let point = PointId(id);
            self.registrar(Action::EndPoint { point, from: END })?;
        }
        Ok(())
    }

    /// Submits the tenants' order actions, which the ledger may accept or reject.
    fn submit_order_actions(&mut self, wishes: &[(u32, OrderAction)]) -> Result<(), String> {
        let mut placed: Vec<(u32, OrderId)> = Vec::new();
        for (tenant, wish) in wishes {
            let own = placed.iter().filter(|(of, _)| of == tenant);
            let own: Vec<OrderId> = own.map(|(_, order)| *order).collect();
            let key = self.tenant(*tenant);
            let action = match *wish {
                OrderAction::Order(order, minimum) => {
                    let minimum = WattHours(minimum);
                    Action::PlaceOrdersWith(vec![OrderWithMinimum { order, minimum }])
                }
                OrderAction::Change(place, quantity, limit) if place < own.len() => {
                    Action::ChangeOrders(vec![OrderChange {
                        order: own[place],
                        quantity: WattHours(quantity),
                        limit: Price(limit),
                    }])
                }
                OrderAction::Cancel(place) if place < own.len() => {
                    Action::CancelOrders(vec![own[place]])
                }
                OrderAction::Change(..) | OrderAction::Cancel(_) => continue,
            };
            let is_order = matches!(wish, OrderAction::Order(..));
            let submitted = self.park.submit(&key, action);
            let (order, codes) = submitted.map_err(|refusal| refusal.name().to_owned())?;
            if is_order && codes == [0] {
                placed.push((*tenant, order));
            }
        }
        Ok(())
    }

    fn reads(&mut self, meter: &MeterPlan, step: usize, register: i64) -> Result<(), String> {
        let key = self.meter(meter.id);
        self.submit_accepted(&key, reading(step, register))
    }

    /// Double-signs an interval's reading, checks that the key is frozen, and unfreezes it.
    fn contradicts(&mut self, meter: &MeterPlan, step: usize, register: i64) -> Result<(), String> {
        let key = self.meter(meter.id);
        let action = reading(step, register);
        let submitted = self.park.submit(&key, action);
        let (_, codes) = submitted.map_err(|refusal| refusal.name().to_owned())?;
        if codes != [Rejection::ReadingContradicts.code()] {
            return Err(format!("double-signing produced codes {codes:?}"));
        }
        if !self.park.ledger().state().readings.is_frozen(&key.public()) {
            return Err("a double-signing key was not frozen".to_owned());
        }
        let key = key.public();
        self.registrar(Action::LiftFreeze { key })
    }
}

fn reading(step: usize, register: i64) -> Action {
    let interval = FIRST.plus(step as u64);
    let register = WattHours(register);
    Action::SubmitReadings(vec![Reading { interval, register }])
}
