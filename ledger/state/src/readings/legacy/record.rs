//! Records a list of one meter's readings.

use crate::readings::registers::MeterBreaks;
use crate::readings::{
    ConflictingReadings, Gap, Readings, RegisterKey, check_interval_of, check_neighbors,
    check_register,
};
use crate::rows::groups::OwnerRows;
use crate::rows::table::Table;
use crate::runs::Runs;
use crate::{Facts, State};
use wattle_formats::derived::Fact;
use wattle_formats::event::Reading;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{Meter, MeterId};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::units::WattHours;
use wattle_ordered::{Map, Set};

/// Records one meter's readings, sharing lookups between the items of a list.
pub(crate) struct Recorder<'a> {
    /// `None` if the meter is not registered.
    meter: Option<Meter>,
    /// The meter's key, or `None` if the office enters the readings.
    key: Option<PublicKey>,
    is_frozen: bool,
    now: Timestamp,
    deadline_time: Timestamp,
    utc_offset_minutes: i16,
    runs: &'a Runs,
    registers: OwnerRows<'a, RegisterKey, WattHours>,
    breaks: MeterBreaks<'a>,
    corrected: &'a Table<(DeliveryInterval, MeterId), WattHours>,
    gaps: &'a mut Map<MeterId, Gap>,
    unread: &'a mut Set<MeterId>,
    frozen: &'a mut Table<PublicKey, ConflictingReadings>,
}

impl State {
    /// Runs `act` with a `Recorder` for the meter.
    pub(crate) fn with_recorder<T>(
        &mut self,
        meter: MeterId,
        key: Option<PublicKey>,
        act: impl FnOnce(Recorder<'_>) -> T,
    ) -> T {
        let now = self.clock().time;
        let is_frozen = key.is_some_and(|key| self.is_frozen(&key));
        let deadline_time = self.deadline_time();

        let State {
            registry,
            runs,
            readings,
            ..
        } = self;
        let Readings {
            registers,
            breaks,
            corrected,
            gaps,
            unread,
            frozen,
            ..
        } = readings;

        registers.with_owner(meter, |registers| {
            act(Recorder {
                meter: registry.device(meter),
                key,
                is_frozen,
                now,
                deadline_time,
                utc_offset_minutes: registry.utc_offset_minutes(),
                runs,
                registers,
                breaks: breaks.of(meter),
                corrected,
                gaps,
                unread,
                frozen,
            })
        })
    }
}

impl Recorder<'_> {
    /// Records one register.
    pub(crate) fn record(&mut self, reading: &Reading, facts: &mut Facts) -> Result<(), Rejection> {
        if self.is_frozen {
            return Err(Rejection::KeyFrozen);
        }

        let meter = self.meter.as_ref().ok_or(Rejection::UnknownMeter)?;
        let interval = reading.interval;
        let register = reading.register;
        check_interval_of(meter, interval, self.now)?;
        let has_final_run = self.runs.covers(interval);
        if has_final_run && self.deadline_time >= interval.final_run_due(self.utc_offset_minutes) {
            return Err(Rejection::AfterFinal);
        }
        check_register(register)?;

        let id = meter.id;
        let place = self.registers.place((id, interval));
        // Compare with the value that the meter signed, even if the registrar corrected it.
        let corrected = self.corrected.get(&(interval, id)).copied();
        if let Some(signed) = corrected.or(place.at().copied()) {
            if signed == register {
                return Ok(());
            }
            if has_final_run {
                self.freeze(id, reading, signed, facts);
            }
            return Err(Rejection::ReadingContradicts);
        }
        check_neighbors(self.breaks, meter, &place, register)?;

        // Nothing below can be refused.
        self.registers.insert((id, interval), register);
        // The new reading invalidates the cached gap allocation.
        self.gaps.remove(&id);
        self.unread.remove(&id);
        Ok(())
    }

    /// Freezes a key that signed two different readings for one interval. Only the registrar can
    /// determine which one is false.
    fn freeze(
        &mut self,
        meter: MeterId,
        reading: &Reading,
        recorded: WattHours,
        facts: &mut Facts,
    ) {
        let Some(key) = self.key else {
            return;
        };
        let interval = reading.interval;
        let claimed = reading.register;
        let conflict = ConflictingReadings {
            meter,
            interval,
            recorded,
            claimed,
        };
        self.frozen.insert(key, conflict);
        self.is_frozen = true;
        let fact = Fact::KeyFrozen {
            meter,
            key,
            interval,
            recorded,
            claimed,
        };
        facts.push((None, fact));
    }
}
