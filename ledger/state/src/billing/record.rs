//! Records the data that meters submit: register readings, billing reads and interval energy.

use super::{LATEST, ReadDetail, ensure, keys};
use crate::metering::check_register;
use crate::readings::ConflictingReadings;
use crate::readings::registers::Read;
use crate::{Facts, State};
use wattle_formats::derived::Fact;
use wattle_formats::event::Reading;
use wattle_formats::keys::PublicKey;
use wattle_formats::metering::{BillingRead, IntervalEnergy};
use wattle_formats::registration::{Meter, MeterId};
use wattle_formats::rejection::Rejection;
use wattle_market::exposure::energy_per_interval;
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::units::WattHours;

impl State {
    /// Records an interval register, displacing billing reads that contradict it.
    pub(crate) fn record_register(
        &mut self,
        id: MeterId,
        key: Option<PublicKey>,
        reading: &Reading,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let Reading { interval, register } = *reading;
        if !self.rules_at(interval).is_billing() {
            let is_known = self.readings.register(id, interval) == Some(register);
            ensure(
                is_known || !self.runs.is_final(interval),
                Rejection::AfterFinal,
            )?;
            return self.with_recorder(id, key, |mut recorder| recorder.record(reading, facts));
        }

        ensure(
            key.is_none_or(|key| !self.is_frozen(&key)),
            Rejection::KeyFrozen,
        )?;
        let meter = self.registry.device(id).ok_or(Rejection::UnknownMeter)?;
        check_register(register)?;

        let recorded = self.readings.register(id, interval);
        if recorded != Some(register) {
            self.check_register_time(&meter, interval)?;
            if let Some(recorded) = recorded
                && !self.is_displaceable(id, interval)
            {
                if let Some(key) = key
                    && !self.is_manual(id, interval)
                {
                    let meter = id;
                    let claimed = register;
                    self.readings.freeze(
                        key,
                        ConflictingReadings {
                            meter,
                            interval,
                            recorded,
                            claimed,
                        },
                    );
                    facts.push((
                        None,
                        Fact::KeyFrozen {
                            meter,
                            key,
                            interval,
                            recorded,
                            claimed,
                        },
                    ));
                }
                return Err(Rejection::ReadingContradicts);
            }

            for at in self.displaced_reads(&meter, (interval, register))? {
                self.remove_register(&meter, at);
            }
            self.readings.put(&meter, interval, Some(register));
        }

        if let Some(detail) = self.billing.reads.get_mut(&(id, interval)) {
            detail.is_manual = false;
        }
        Ok(())
    }

    /// The billing reads that must be removed for a new reading to be consistent with its
    /// neighbors.
    fn displaced_reads(
        &self,
        meter: &Meter,
        new: Read,
    ) -> Result<Vec<DeliveryInterval>, Rejection> {
        let mut displaced = Vec::new();
        let mut earlier = self.readings.earlier(meter.id, new.0);
        let mut later = self.readings.since(meter.id, new.0.next());
        let sides: [&mut dyn Iterator<Item = Read>; 2] = [&mut earlier, &mut later];
        for side in sides {
            for other in side {
                let pair = [other.min(new), other.max(new)];
                match self.check_chain(self.readings.breaks(), meter, &pair) {
                    Ok(()) => break,
                    Err(_) if self.is_displaceable(meter.id, other.0) => displaced.push(other.0),
                    Err(rejection) => return Err(rejection),
                }
            }
        }
        Ok(displaced)
    }

    fn is_manual(&self, meter: MeterId, at: DeliveryInterval) -> bool {
        self.billing
            .reads
            .get(&(meter, at))
            .is_some_and(|detail| detail.is_manual)
    }

    fn is_displaceable(&self, meter: MeterId, at: DeliveryInterval) -> bool {
        self.is_manual(meter, at)
            && !self.is_billed(meter, at)
            && self.billing.check_after_closing(meter, at).is_ok()
            && self
                .readings
                .breaks()
                .since(meter, at.next())
                .all(|(from, _)| from != at.next())
    }

    pub(super) fn remove_register(&mut self, meter: &Meter, at: DeliveryInterval) {
        self.readings.put(meter, at, None);
        self.billing.reads.remove(&(meter.id, at));
    }

    /// Records a billing read. Where a register exists, it adds only the time-of-use registers.
    pub(crate) fn record_read(&mut self, id: MeterId, read: &BillingRead) -> Result<(), Rejection> {
        let BillingRead {
            interval,
            register,
            bands,
        } = *read;

        self.billing.require(LATEST)?;
        let meter = self.registry.device(id).ok_or(Rejection::UnknownMeter)?;
        check_read(read)?;

        let mut is_manual = self.is_manual(id, interval);
        if let Some(recorded) = self.readings.register(id, interval) {
            let known = self
                .billing
                .reads
                .get(&(id, interval))
                .and_then(|detail| detail.bands);
            let is_entered = is_manual || interval < meter.from || self.is_revised(id, interval);
            ensure(
                recorded == register || !is_entered,
                Rejection::ReadingContradicts,
            )?;
            if known.is_some() {
                return ensure(
                    bands.is_none() || bands == known,
                    Rejection::ReadingContradicts,
                );
            }
            if bands.is_some() {
                self.billing.check_after_closing(id, interval)?;
            }
        } else {
            self.check_register_time(&meter, interval)?;
            let before = self.readings.earlier(id, interval).take(1);
            let after = self.readings.since(id, interval).take(1);
            let chain: Vec<_> = before.chain([(interval, register)]).chain(after).collect();
            self.check_chain(self.readings.breaks(), &meter, &chain)?;
            self.readings.put(&meter, interval, Some(register));
            is_manual = self.rules_at(interval).is_billing();
        }

        self.billing
            .reads
            .insert((id, interval), ReadDetail { bands, is_manual });
        Ok(())
    }

    pub(crate) fn record_energy(
        &mut self,
        id: MeterId,
        item: &IntervalEnergy,
    ) -> Result<(), Rejection> {
        let key = (id, item.interval);
        self.billing.require(item.interval)?;
        let meter = self.registry.device(id).ok_or(Rejection::UnknownMeter)?;
        let recorded = self.billing.energies.get(&key);
        if recorded == Some(&item.energy) {
            return Ok(());
        }
        self.check_ended(&meter, item.interval)?;
        self.billing.check_unlocked(item.interval)?;
        self.billing.check_unfrozen(id, item.interval)?;
        let is_revised = self
            .billing
            .revised
            .get(&key)
            .is_some_and(|revised| revised.energy);
        ensure(!is_revised, Rejection::ReadingRevised)?;
        ensure(recorded.is_none(), Rejection::ReadingContradicts)?;
        check_energy(&meter, item.energy)?;
        self.billing.energies.insert(key, item.energy);
        Ok(())
    }

    fn check_ended(&self, meter: &Meter, at: DeliveryInterval) -> Result<(), Rejection> {
        ensure(at < self.current_interval(), Rejection::ReadingFromFuture)?;
        ensure(at >= meter.from, Rejection::ReadingTooOld)
    }

    /// Checks a reading's interval. In a locked or closed month, the reading must be the meter's
    /// latest, and is then used for the true-up.
    fn check_register_time(&self, meter: &Meter, at: DeliveryInterval) -> Result<(), Rejection> {
        self.check_ended(meter, at)?;
        if at >= self.billing.open() {
            self.billing.check_after_closing(meter.id, at)?;
        }
        if self.is_billed(meter.id, at) {
            let is_latest = self.readings.since(meter.id, at).next().is_none();
            // Measured intervals of closed months are merged, so no register can split them.
            let mut later = self
                .billing
                .billed
                .range(keys(meter.id, IntervalRange::new(at.next(), LATEST)));
            let unlocked = self.billing.first_unlocked();
            let locked = (at.next().max(self.billing.open()), unlocked);
            let is_usable = is_latest
                && self
                    .billing
                    .energies(meter.id, locked)
                    .all(|item| item.interval >= unlocked)
                && later.all(|(_, row)| row.peak.is_none());
            ensure(
                self.rules_at(at).is_billing() && is_usable,
                Rejection::AfterFinal,
            )?;
        }
        ensure(!self.is_revised(meter.id, at), Rejection::ReadingRevised)
    }

    fn is_revised(&self, meter: MeterId, at: DeliveryInterval) -> bool {
        self.billing
            .revised
            .get(&(meter, at))
            .is_some_and(|revised| revised.register)
    }
}

pub(super) fn check_read(read: &BillingRead) -> Result<(), Rejection> {
    check_register(read.register)?;
    read.bands
        .into_iter()
        .flatten()
        .try_for_each(check_register)
}

/// Interval energy has the same 5% margin over the rating as a register's advance.
pub(super) fn check_energy(meter: &Meter, energy: WattHours) -> Result<(), Rejection> {
    check_register(energy)?;
    let most = energy_per_interval(meter.rated_w).0.max(1) * 105 / 100 + 1;
    ensure(energy.0 <= most, Rejection::RegisterJumps)
}
