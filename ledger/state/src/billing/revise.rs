//! Replaces a range of one meter's readings, completely or not at all.

use super::record::{check_energy, check_read};
use super::{EARLIEST, ReadDetail, RevisionFlags, ensure, keys, narrow, wide};
use crate::metering::check_register;
use crate::readings::registers::{Break, Breaks, Read};
use crate::{Facts, State};
use wattle_formats::event::Reading;
use wattle_formats::metering::{BillingRead, MeteringChange, Revision};
use wattle_formats::registration::{Meter, MeterId};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::units::WattHours;

impl State {
    pub(crate) fn revise_readings(
        &mut self,
        revision: &Revision,
        leaf: u64,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let Revision {
            meter: id,
            first,
            last,
            ..
        } = *revision;
        let meter = self.registry.device(id).ok_or(Rejection::UnknownMeter)?;
        self.billing.require(first.max(meter.from))?;
        self.fairness.check_text(&revision.reason)?;
        ensure(last < self.current_interval(), Rejection::ReadingFromFuture)?;
        self.billing.check_unfrozen(id, first)?;
        let new = new_registers(&meter, revision)?;
        let old: Vec<Read> = self
            .readings
            .since(id, first)
            .take_while(|(at, _)| *at <= last)
            .collect();
        let revised = IntervalRange::new(first, last);
        self.check_open(&meter, revision, [&old, &new])?;
        let breaks = self.moved_breaks(id, &old, &new)?;
        let obsolete = self.check_chain_with_neighbors(&meter, revised, &breaks, &new)?;

        let before = self.recorded_energy(id, revised);
        let energies = self
            .billing
            .energies(id, (first, last))
            .map(|item| item.interval);
        let energies: Vec<_> = energies.filter(|at| self.is_open(&meter, *at)).collect();
        for (at, _) in old.iter().chain(&obsolete) {
            self.remove_register(&meter, *at);
        }
        for at in &energies {
            self.billing.energies.remove(&(id, *at));
            self.mark_revised(id, *at, |revised| revised.energy = true);
        }
        self.readings.put_breaks(&breaks);
        for (at, register) in &new {
            self.readings.put(&meter, *at, Some(*register));
        }
        for (at, _) in old.iter().chain(&new) {
            self.mark_revised(id, *at, |revised| revised.register = true);
        }
        for read in &revision.reads {
            let detail = ReadDetail {
                bands: read.bands,
                is_manual: false,
            };
            self.billing.reads.insert((id, read.interval), detail);
        }
        for item in &revision.energies {
            self.billing
                .energies
                .insert((id, item.interval), item.energy);
            self.mark_revised(id, item.interval, |revised| revised.energy = true);
        }
        self.reset_rates(&meter);

        let change = MeteringChange::Readings {
            meter: id,
            removed: (old.len() + energies.len()) as u32,
            added: revision.intervals().count() as u32,
            before,
            after: self.recorded_energy(id, revised),
        };
        let range = if old.is_empty() && new.is_empty() {
            revised
        } else {
            self.enclosing_periods(&meter, revised)
        };
        let points = self.affected_points(&meter, range);
        facts.extend(self.corrections(points, range, change, leaf, &revision.reason));
        Ok(())
    }

    /// `CorrectReading` as a revision of one register.
    pub(crate) fn single_revision(
        &self,
        meter: MeterId,
        reading: Reading,
        reason: &str,
    ) -> Result<Revision, Rejection> {
        let Reading { interval, register } = reading;
        self.registry.device(meter).ok_or(Rejection::UnknownMeter)?;
        self.readings
            .register(meter, interval)
            .ok_or(Rejection::NothingToCorrect)?;
        let read = self.billing_reads(meter, (interval, interval)).next();
        let energies = self.billing.energies(meter, (interval, interval));
        Ok(Revision {
            meter,
            first: interval,
            last: interval,
            registers: Vec::from_iter(read.is_none().then_some(reading)),
            reads: Vec::from_iter(read.map(|read| BillingRead { register, ..read })),
            energies: if self.is_past_last_run(interval) {
                Vec::new()
            } else {
                energies.collect()
            },
            reason: reason.to_owned(),
        })
    }

    fn is_open(&self, meter: &Meter, at: DeliveryInterval) -> bool {
        at >= meter.from && !self.is_billed(meter.id, at)
    }

    /// Checks that a revision changes only open months, apart from restating the opening reading.
    fn check_open(
        &self,
        meter: &Meter,
        revision: &Revision,
        lists: [&[Read]; 2],
    ) -> Result<(), Rejection> {
        let first = revision.first;
        if self.is_open(meter, first) {
            return Ok(());
        }
        let restates = lists
            .iter()
            .all(|list| list.first().is_some_and(|(at, _)| *at == first));
        let next = self.readings.since(meter.id, first.next()).take(1);
        let others = next
            .chain(lists[1].iter().skip(1).copied())
            .map(|(at, _)| at);
        let mut others = others.chain(revision.energies.iter().map(|item| item.interval));
        let is_fixed = first < self.billing.first_unbilled(meter.id).max(meter.from);
        ensure(
            restates && is_fixed && others.all(|at| self.is_open(meter, at)),
            Rejection::AfterFinal,
        )
    }

    /// The meter's breaks, with each ratio change at a revised reading updated to the new value.
    fn moved_breaks(
        &self,
        meter: MeterId,
        old: &[Read],
        new: &[Read],
    ) -> Result<Breaks, Rejection> {
        let mut breaks = self.readings.breaks().copy_of(meter);
        for (from, row) in self.readings.breaks().since(meter, EARLIEST) {
            if row.last == row.start && old.binary_search(&(from.minus(1), row.last)).is_ok() {
                let restated = new.iter().find(|(at, _)| at.next() == from);
                let (_, register) = *restated.ok_or(Rejection::RevisionInvalid)?;
                breaks.set(
                    meter,
                    from,
                    Break {
                        last: register,
                        start: register,
                        ..row
                    },
                );
            }
        }
        Ok(breaks)
    }

    /// Checks the new registers against both neighbors. Returns the registers of closed months
    /// that a restated opening register makes obsolete.
    fn check_chain_with_neighbors(
        &self,
        meter: &Meter,
        range: IntervalRange,
        breaks: &Breaks,
        new: &[Read],
    ) -> Result<Vec<Read>, Rejection> {
        let after = self.readings.since(meter.id, range.last.next()).take(1);
        let mut chain: Vec<Read> = new.iter().copied().chain(after).collect();
        self.check_chain(breaks, meter, &chain)?;
        chain.splice(..0, self.readings.earlier(meter.id, range.first).take(1));
        let mut awaited = self
            .billing
            .billed
            .range(keys(meter.id, IntervalRange::new(EARLIEST, range.first)));
        match self.check_chain(breaks, meter, &chain) {
            Ok(()) => Ok(Vec::new()),
            Err(rejection) if self.is_open(meter, range.first) || awaited.next().is_some() => {
                Err(rejection)
            }
            Err(_) => Ok(self.readings.earlier(meter.id, range.first).collect()),
        }
    }

    fn mark_revised(&mut self, meter: MeterId, at: DeliveryInterval, mark: fn(&mut RevisionFlags)) {
        let mut revised = self
            .billing
            .revised
            .get(&(meter, at))
            .copied()
            .unwrap_or_default();
        mark(&mut revised);
        self.billing.revised.insert((meter, at), revised);
    }

    /// The reading periods around a range. Changing a reading changes the energy on both its sides.
    fn enclosing_periods(&self, meter: &Meter, range: IntervalRange) -> IntervalRange {
        let IntervalRange { first, last, .. } = range;
        let before = self.readings.earlier(meter.id, first).next();
        let after = self.readings.since(meter.id, last.next()).next();
        let first = before.map_or(first, |(at, _)| at).next();
        IntervalRange::new(first, after.map_or(last, |(at, _)| at).max(first))
    }

    /// The advance up to the range's last register, plus the interval energy after it.
    fn recorded_energy(&self, meter: MeterId, range: IntervalRange) -> WattHours {
        let readings = &self.readings;
        let low = readings
            .earlier(meter, range.first)
            .chain(readings.since(meter, range.first))
            .next();
        let Some((low, high)) = low.zip(readings.earlier(meter, range.last.next()).next()) else {
            return WattHours::ZERO;
        };
        let energies = self.billing.energies(meter, range.into());
        let rest = energies
            .filter(|item| item.interval > high.0)
            .map(|item| wide(item.energy));
        narrow(readings.breaks().of(meter).rise(low, high) + rest.sum::<i128>())
    }
}

/// Validates a revision's values and returns all its registers in order.
fn new_registers(meter: &Meter, revision: &Revision) -> Result<Vec<Read>, Rejection> {
    let registers = revision
        .registers
        .iter()
        .map(|item| (item.interval, item.register));
    let reads = revision
        .reads
        .iter()
        .map(|item| (item.interval, item.register));
    let mut new: Vec<Read> = registers.chain(reads).collect();
    new.sort_unstable();
    let range = revision.first..=revision.last;
    let is_valid = !range.is_empty()
        && revision.intervals().all(|at| range.contains(&at))
        && new.is_sorted_by(|a, b| a.0 < b.0)
        && revision
            .energies
            .is_sorted_by(|a, b| a.interval < b.interval);
    ensure(is_valid, Rejection::RevisionInvalid)?;
    new.iter()
        .try_for_each(|(_, register)| check_register(*register))?;
    revision.reads.iter().try_for_each(check_read)?;
    revision
        .energies
        .iter()
        .try_for_each(|item| check_energy(meter, item.energy))?;
    Ok(new)
}
