//! Who and what is registered, and the prices in force.

pub mod boundary;
mod calendar;
mod keys;
pub mod leases;
pub mod members;
mod prices;
pub mod recovery;
pub mod spot;
pub mod tenancy;
mod terms;
mod trace;

use crate::clock::Clock;
use crate::metering::{check_metering, check_register};
use crate::registry::boundary::BoundaryMeters;
use crate::registry::calendar::Calendars;
use crate::registry::members::Members;
use crate::registry::spot::Spot;
use crate::registry::tenancy::Tenancy;
use crate::rows::in_force::InForce;
use crate::rows::table::Table;
use crate::rows::{RowError, parts, require};
use crate::{State, clock, table_number};
use bincode::{Decode, Encode};
use prices::CollateralPriceCache;
use serde::Serialize;
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::{METERS_PER_POINT_MAX, REGISTRATIONS_MAX};
use wattle_formats::nodes::NodeRecord;
use wattle_formats::registration::{
    CarbonFactor, Meter, MeterId, Participant, ParticipantId, Point, Registration, Role, TariffId,
    check_terms,
};
use wattle_formats::rejection::Rejection;
use wattle_formats::trace::TraceTerms;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::resale::BillingTerms;
use wattle_market::settlement::ParkTerms;
use wattle_market::tariff::Tariff;
use wattle_market::units::Price;

/// An upper bound on a restored key's sequence number that leaves room to increment it.
const SEQUENCE_BOUND: u64 = 1 << 62;

/// A key's role, sequence number, validity and quota usage.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct KeyRecord {
    /// What it may sign.
    pub role: Role,
    /// The sequence number of the key's last recorded event, or 0 if there is none.
    pub sequence: u64,
    /// Index of the leaf that registered it.
    pub added: u64,
    /// Index of the leaf that revoked it, if any.
    pub revoked: Option<u64>,
    /// The hour of park time that `hour_events` counts, since the Unix epoch.
    pub hour: u64,
    /// Events recorded in that hour.
    pub hour_events: u32,
}

/// How a point takes part in the surplus pool.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode, Serialize)]
pub struct StandingInstruction {
    /// Whether the point is enrolled in the pool.
    pub enrolled: bool,
    /// The minimum price for selling surplus.
    pub ask_limit: Price,
    /// The maximum price for buying.
    pub bid_limit: Option<Price>,
}

/// The registry.
#[derive(Debug, Clone)]
pub struct Registry {
    participants: Table<ParticipantId, Participant>,
    points: Table<PointId, Point>,
    meters: Table<MeterId, Meter>,
    keys: Table<PublicKey, KeyRecord>,
    tariffs: Table<(TariffId, DeliveryInterval), Tariff>,
    calendars: Calendars,
    terms: InForce<ParkTerms>,
    billing_terms: InForce<BillingTerms>,
    leases: leases::Leases,
    spot: Spot,
    factors: InForce<CarbonFactor>,
    traces: InForce<TraceTerms>,
    instructions: Table<PointId, StandingInstruction>,
    tenancy: Tenancy,
    boundary: BoundaryMeters,
    /// The park's nodes. Their keys cannot be registered for any other role.
    members: Members,
    recovery: recovery::Recovery,
    utc_offset_minutes: i16,
    first_interval: DeliveryInterval,
    /// Cached collateral prices, derived from points, tenancy, tariffs and terms.
    prices: CollateralPriceCache,
}

parts!(Registry {
    participants, points, meters, keys, tariffs, calendars, terms, spot, factors, traces,
    instructions, tenancy, boundary, members, billing_terms, recovery, leases
} beside {
    utc_offset_minutes, first_interval, prices
});

impl Registry {
    pub(crate) fn found(genesis: &Genesis) -> Registry {
        let body = genesis.body();
        let first = body.first_interval;
        let mut registry = Registry {
            participants: Table::new(table_number::PARTICIPANTS),
            points: Table::new(table_number::POINTS),
            meters: Table::new(table_number::METERS),
            keys: Table::new(table_number::KEYS),
            tariffs: Table::new(table_number::TARIFFS),
            calendars: Calendars::default(),
            terms: InForce::new(table_number::TERMS),
            billing_terms: InForce::new(table_number::BILLING_TERMS),
            leases: leases::Leases::default(),
            spot: Spot::default(),
            factors: InForce::new(table_number::FACTORS),
            traces: InForce::new(table_number::TRACE_TERMS),
            instructions: Table::new(table_number::INSTRUCTIONS),
            tenancy: Tenancy::default(),
            boundary: BoundaryMeters::default(),
            members: Members::found(genesis),
            recovery: recovery::Recovery::found(genesis),
            utc_offset_minutes: body.utc_offset_minutes,
            first_interval: first,
            prices: CollateralPriceCache::new(),
        };

        registry.insert_key(body.registrar, Role::Registrar, 0);
        registry.insert_key(body.treasurer, Role::Treasurer, 0);
        registry.insert_key(body.regulator, Role::Regulator, 0);

        for (id, tariff) in &body.tariffs {
            registry.tariffs.insert((*id, first), tariff.clone());
        }
        registry.terms.set(first, body.terms);
        registry.factors.set(first, body.factor.clone());
        registry
    }

    /// Validates a restored registry, including the rows that the genesis always creates.
    pub(crate) fn check(&self) -> Result<(), RowError> {
        let first = self.first_interval;
        if self.terms.at(first).is_none() {
            return Err(RowError::Missing("prices for the first interval"));
        }
        if self.factors.at(first).is_none() {
            return Err(RowError::Missing(
                "an emission factor for the first interval",
            ));
        }
        self.check_prices()?;
        self.check_references()?;
        self.recovery.check()?;
        self.leases.check(self)?;
        self.members.check()
    }

    /// Checks that restored prices, emission factors and key sequence numbers are valid.
    fn check_prices(&self) -> Result<(), RowError> {
        for (_, tariff) in self.tariffs.iter() {
            let holds = tariff.check().is_ok();
            require(table_number::TARIFFS, holds, "is not a valid tariff")?;
        }
        self.calendars.check()?;
        self.spot.check()?;
        self.check_traces()?;
        for (_, terms) in self.terms.iter() {
            let holds = check_terms(terms).is_ok();
            require(table_number::TERMS, holds, "has invalid park prices")?;
        }
        for (_, factor) in self.factors.iter() {
            let holds = factor.check().is_ok();
            require(
                table_number::FACTORS,
                holds,
                "is not a valid emission factor",
            )?;
        }
        for (_, record) in self.keys.iter() {
            let holds = record.sequence <= SEQUENCE_BOUND;
            require(table_number::KEYS, holds, "has an event count out of range")?;
        }
        Ok(())
    }

    /// Checks that points refer to registered participants, and meters to registered points.
    fn check_references(&self) -> Result<(), RowError> {
        for (id, point) in self.points.iter() {
            let holds = point.id == *id && self.participants.contains(&point.participant);
            let what = "refers to an unregistered participant or the wrong point";
            require(table_number::POINTS, holds, what)?;
        }
        for (id, meter) in self.meters.iter() {
            let holds = meter.id == *id
                && self.points.contains(&meter.point)
                && check_register(meter.register).is_ok();
            let what = "refers to an unregistered point or has an invalid ID or reading";
            require(table_number::METERS, holds, what)?;
        }
        self.tenancy.check(&self.points)?;
        self.boundary.check()
    }

    /// Participants by id.
    pub fn participants(&self) -> &Table<ParticipantId, Participant> {
        &self.participants
    }

    /// Points by id.
    pub fn points(&self) -> &Table<PointId, Point> {
        &self.points
    }

    /// Meters by id.
    pub fn meters(&self) -> &Table<MeterId, Meter> {
        &self.meters
    }

    /// Meters at the park's connections to the utility.
    pub fn boundary(&self) -> &BoundaryMeters {
        &self.boundary
    }

    /// The park's nodes.
    pub fn members(&self) -> &Members {
        &self.members
    }

    pub(crate) fn members_mut(&mut self) -> &mut Members {
        &mut self.members
    }

    /// Registers a node whose keys have never been registered.
    pub(crate) fn register_node(
        &mut self,
        record: &NodeRecord,
        leaf: u64,
    ) -> Result<(), Rejection> {
        self.members.check_id(record.id)?;
        for (_, key) in record.keys() {
            self.check_new_key(&key)?;
        }
        self.members.register(record, leaf)
    }

    pub(crate) fn boundary_mut(&mut self) -> &mut BoundaryMeters {
        &mut self.boundary
    }

    /// Looks up a point's meter or a main meter, in the common form that reading rules use.
    pub fn device(&self, meter: MeterId) -> Option<Meter> {
        let at_a_point = self.meters.get(&meter).cloned();
        at_a_point.or_else(|| self.boundary.device(meter))
    }

    /// Keys that sign events.
    pub fn keys(&self) -> &Table<PublicKey, KeyRecord> {
        &self.keys
    }

    /// Ends of points and assignments of meters.
    pub fn tenancy(&self) -> &Tenancy {
        &self.tenancy
    }

    /// Mutable access to point ends and meter assignments. Clears the collateral price cache.
    pub(crate) fn tenancy_mut(&mut self) -> &mut Tenancy {
        self.prices.clear();
        &mut self.tenancy
    }

    /// Standing instructions by point.
    pub fn instructions(&self) -> &Table<PointId, StandingInstruction> {
        &self.instructions
    }

    /// Tariffs by id and first interval.
    pub fn tariffs(&self) -> &Table<(TariffId, DeliveryInterval), Tariff> {
        &self.tariffs
    }

    /// Calendars, and tariffs that follow them.
    pub fn calendars(&self) -> &Calendars {
        &self.calendars
    }

    /// The park's local clock, minutes ahead of UTC.
    pub fn utc_offset_minutes(&self) -> i16 {
        self.utc_offset_minutes
    }

    /// The first interval whose gate the park closes.
    pub fn first_interval(&self) -> DeliveryInterval {
        self.first_interval
    }

    /// The park's prices at an interval, or at its first interval if that is later. Under spot
    /// pricing they are estimates.
    pub fn terms_at(&self, interval: DeliveryInterval) -> ParkTerms {
        let interval = interval.max(self.first_interval);
        self.schedule().uncapped_terms(interval)
    }

    /// The emission factor in force at an interval.
    pub fn factor_at(&self, interval: DeliveryInterval) -> &CarbonFactor {
        let interval = interval.max(self.first_interval);
        self.factors
            .at(interval)
            .expect("the genesis sets a factor from the first interval on")
    }

    /// All emission factors with their first intervals, earliest first.
    pub fn factors(&self) -> impl Iterator<Item = (&DeliveryInterval, &CarbonFactor)> {
        self.factors.iter()
    }

    /// A tariff's price at an interval, if it is in force. Under spot pricing it is an estimate.
    pub fn retail_at(&self, tariff: TariffId, interval: DeliveryInterval) -> Option<Price> {
        self.schedule().retail(tariff, interval)
    }

    /// `h` of rules.md, section 8 at an interval: the greatest of feed-in and all retail prices.
    pub fn shortfall_price(&self, interval: DeliveryInterval) -> Price {
        self.schedule().shortfall(interval)
    }

    fn register_participant(&mut self, participant: &Participant) -> Result<(), Rejection> {
        if self.participants.contains(&participant.id) {
            return Err(Rejection::IdTaken);
        }
        if self
            .participants
            .iter()
            .any(|(_, other)| other.name == participant.name)
        {
            return Err(Rejection::NameTaken);
        }
        if self.participants.len() >= REGISTRATIONS_MAX {
            return Err(Rejection::RegistryFull);
        }
        self.participants
            .insert(participant.id, participant.clone());
        Ok(())
    }

    pub(crate) fn register_point(&mut self, clock: &Clock, point: &Point) -> Result<(), Rejection> {
        if self.points.contains(&point.id) {
            return Err(Rejection::IdTaken);
        }
        if !self.participants.contains(&point.participant) {
            return Err(Rejection::UnknownParticipant);
        }
        clock.check_gate(point.from)?;
        if self.retail_at(point.tariff, point.from).is_none() {
            return Err(Rejection::UnknownTariff);
        }
        if point.connection_w == 0 {
            return Err(Rejection::RatingInvalid);
        }
        if self.points.len() >= REGISTRATIONS_MAX {
            return Err(Rejection::RegistryFull);
        }
        self.prices.clear();
        self.points.insert(point.id, point.clone());
        Ok(())
    }

    fn register_meter(
        &mut self,
        clock: &Clock,
        meter: &Meter,
        is_summed: bool,
        leaf: u64,
    ) -> Result<(), Rejection> {
        if self.device(meter.id).is_some() {
            return Err(Rejection::IdTaken);
        }
        let point = self
            .points
            .get(&meter.point)
            .ok_or(Rejection::UnknownPoint)?;
        self.check_new_key(&meter.key)?;
        clock.check_gate(meter.from)?;
        check_register(meter.register)?;
        if meter.rated_w == 0 {
            return Err(Rejection::RatingInvalid);
        }
        check_metering(point.metering, meter.kind)?;
        if self.tenancy.has_ended(point.id, meter.from) {
            return Err(Rejection::PointEnded);
        }
        self.check_room(meter, meter.point, meter.from, is_summed)?;
        if self.meters.len() >= REGISTRATIONS_MAX {
            return Err(Rejection::RegistryFull);
        }
        // Nothing below can be refused.
        self.insert_key(meter.key, Role::Meter(meter.id), leaf);
        self.meters.insert(meter.id, meter.clone());
        Ok(())
    }

    /// A point has one meter of each kind, unless the billing rules sum them.
    fn check_room(
        &self,
        meter: &Meter,
        point: PointId,
        from: DeliveryInterval,
        is_summed: bool,
    ) -> Result<(), Rejection> {
        let others = self.meters.iter().filter(|(id, other)| {
            **id != meter.id
                && (is_summed || other.kind == meter.kind)
                && self.tenancy.measures_from(other, point, from)
        });
        match (is_summed, others.count()) {
            (true, METERS_PER_POINT_MAX..) => Err(Rejection::TooManyMeters),
            (false, 1..) => Err(Rejection::MeterKindTaken),
            _ => Ok(()),
        }
    }

    pub(crate) fn set_rating(&mut self, meter: MeterId, rated_w: u32) {
        match self.meters.get_mut(&meter) {
            Some(row) => row.rated_w = rated_w,
            None => self.boundary.set_rating(meter, rated_w),
        }
    }

    pub(crate) fn set_tariff(
        &mut self,
        clock: &Clock,
        tariff: TariffId,
        from: DeliveryInterval,
        prices: &Tariff,
    ) -> Result<(), Rejection> {
        clock.check_gate(from)?;
        prices.check().map_err(|_| Rejection::TariffInvalid)?;
        self.prices.clear();
        self.calendars.replace(tariff, from);
        self.tariffs.insert((tariff, from), prices.clone());
        Ok(())
    }

    pub(crate) fn set_terms(
        &mut self,
        clock: &Clock,
        from: DeliveryInterval,
        terms: &ParkTerms,
    ) -> Result<(), Rejection> {
        clock.check_gate(from)?;
        check_terms(terms).map_err(|_| Rejection::TermsInvalid)?;
        self.prices.clear();
        self.terms.set(from, *terms);
        Ok(())
    }

    pub(crate) fn set_factor(
        &mut self,
        clock: &Clock,
        from: DeliveryInterval,
        factor: &CarbonFactor,
    ) -> Result<(), Rejection> {
        clock.check_gate(from)?;
        factor.check().map_err(|_| Rejection::FactorInvalid)?;
        self.factors.set(from, factor.clone());
        Ok(())
    }

    /// Sets how a tenant's point takes part in the pool.
    pub(crate) fn set_instruction(
        &mut self,
        participant: ParticipantId,
        point: PointId,
        instruction: StandingInstruction,
    ) -> Result<(), Rejection> {
        let row = self.points.get(&point).ok_or(Rejection::UnknownPoint)?;
        if row.participant != participant {
            return Err(Rejection::NotYourPoint);
        }
        let limits = [Some(instruction.ask_limit), instruction.bid_limit];
        let in_bounds = |price: &Price| (0..=wattle_market::limits::PRICE_MAX).contains(&price.0);
        if !limits.iter().flatten().all(in_bounds) {
            return Err(Rejection::PriceOutOfBounds);
        }
        self.instructions.insert(point, instruction);
        Ok(())
    }
}

impl State {
    /// Registers a participant with an empty account.
    pub(crate) fn register_participant(
        &mut self,
        participant: &Participant,
    ) -> Result<(), Rejection> {
        self.fairness.check_text(&participant.name)?;
        self.registry.register_participant(participant)?;
        self.accounts.open(participant.id);
        Ok(())
    }

    /// Applies one item of a bulk registration, like the equivalent single action.
    pub(crate) fn register(&mut self, item: &Registration, leaf: u64) -> Result<(), Rejection> {
        let clock = clock::row(&self.clock);
        match item {
            Registration::Participant(participant) => self.register_participant(participant),
            Registration::Key { key, role } => self.registry.add_key(*key, *role, leaf),
            Registration::Point(point) => self.registry.register_point(clock, point),
            Registration::Meter(meter) => self.register_meter(meter, leaf),
        }
    }

    /// Registers a meter with its key and its first register.
    pub(crate) fn register_meter(&mut self, meter: &Meter, leaf: u64) -> Result<(), Rejection> {
        let clock = clock::row(&self.clock);
        let is_summed = self.rules_at(meter.from).is_billing();
        self.registry
            .register_meter(clock, meter, is_summed, leaf)?;
        self.readings.start(meter);
        Ok(())
    }
}
