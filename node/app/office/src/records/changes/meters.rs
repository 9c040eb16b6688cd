//! Changes to readings and meters.

use wattle_client::api::ChangedField as Field;
use wattle_formats::event::{Action, Reading};
use wattle_formats::metering::{MeterValues, MeteringChange, MeteringCorrection, Revision};
use wattle_formats::registration::{Meter, MeterId, Ratio, Role};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_state::ledger::Ledger;
use wattle_words::shown;

use super::{ChangeLog, Subject};
use crate::plan::history::total;

fn kwh(energy: WattHours) -> Option<String> {
    Some(shown::short_kwh(energy.0.into()))
}

fn ratio_text(ratio: Ratio) -> Option<String> {
    Some(wattle_files::ratio_text(ratio))
}

fn accepted<'a, T>(items: &'a [T], outcome: &'a [u16]) -> impl Iterator<Item = &'a T> {
    items
        .iter()
        .zip(outcome.iter().cycle())
        .filter(|(_, code)| **code == 0)
        .map(|(item, _)| item)
}

impl ChangeLog {
    pub(super) fn read_metering(&mut self, action: &Action, outcome: &[u16], ledger: &Ledger) {
        match action {
            Action::EnterReadings { meter, values } => self.enter(*meter, values, outcome),
            Action::SubmitBillingReads(reads) => {
                if let Some(Role::Meter(meter)) = self.event.map(|it| it.role) {
                    self.enter(meter, &MeterValues::Reads(reads.clone()), outcome);
                }
            }
            Action::ReviseReadings(revision) => self.revise(revision),
            &Action::CorrectReading {
                meter,
                interval,
                register,
                ..
            } => {
                self.correct(meter, Reading { interval, register });
            }
            Action::RegisterMeter(meter) => self.install(meter),
            Action::InstallMeter {
                meter,
                ratio,
                setup,
            } => {
                let subject = Subject::Meter(meter.id);
                self.store(subject, Field::Ratio, meter.from, ratio_text(*ratio));
                self.install(meter);
                self.set_parent(meter.id, meter.from, setup.parent);
                if let Some(entry) = self.event.map(|it| it.entry) {
                    self.changes_of(entry)
                        .for_each(|it| it.change.is_replacement = false);
                }
            }
            &Action::ReplaceMeter {
                meter,
                interval,
                last,
                start,
                ratio,
                ..
            } => {
                let subject = Subject::Meter(meter);
                let old = self.register(meter, interval).and_then(kwh);
                if let Some(logged) =
                    self.list(subject, Field::Replacement, interval, old, kwh(last))
                {
                    logged.first = interval.minus(1);
                    logged.change.is_replacement = true;
                }
                self.store_register(meter, interval, start);
                self.list(subject, Field::NewMeter, interval, None, kwh(start));
                self.set_ratio(meter, interval, ratio);
            }
            Action::AmendMeter(amendment) => {
                let listed = self.changes.len();
                self.set_ratio(amendment.meter, amendment.from, amendment.ratio);
                self.set_parent(amendment.meter, amendment.from, amendment.setup.parent);
                if self.changes.len() == listed {
                    self.list(
                        Subject::Meter(amendment.meter),
                        Field::MeterSetup,
                        amendment.from,
                        None,
                        None,
                    );
                }
            }
            &Action::AssignMeter { meter, point, from } => {
                let subject = Subject::Meter(meter);
                let registry = &ledger.state().registry;
                let first = registry
                    .meters()
                    .get(&meter)
                    .map(|it| it.point.0.to_string());
                let old = self.value(subject, Field::Handover, from).or(first);
                let new = Some(point.0.to_string());
                self.store(subject, Field::Handover, from, new.clone());

                // The previous holder's bill may no longer have this meter.
                let previous = old
                    .as_ref()
                    .and_then(|it| it.parse().ok())
                    .map(wattle_market::point::PointId);
                for holder in previous.into_iter().chain([point]) {
                    let holder = Subject::Point(holder);
                    let stays = self.value(holder, Field::MoveOut, from).is_none();
                    if let Some(logged) =
                        self.list(holder, Field::Handover, from, old.clone(), new.clone())
                    {
                        logged.change.meter = Some(meter);
                        logged.change.is_replacement = stays && holder != Subject::Point(point);
                    }
                }
            }
            _ => {}
        }
    }

    /// Completes the current event's changes with what the ledger replaced.
    pub(super) fn read_correction(&mut self, correction: &MeteringCorrection) {
        for logged in self.changes_of(correction.event) {
            logged.first = logged.first.min(correction.first);
            logged.last = logged.last.max(correction.last);

            let change = &mut logged.change;
            match (change.field, correction.change) {
                (Field::Energy, MeteringChange::Readings { before, after, .. }) => {
                    change.old = kwh(before);
                    change.new = kwh(after);
                }
                (Field::Ratio, MeteringChange::Meter { before, after, .. }) => {
                    change.old = ratio_text(before);
                    change.is_replacement = before != after;
                }
                _ => {}
            }
        }
    }

    /// The latest register up to the end of an interval.
    fn register(&self, meter: MeterId, at: DeliveryInterval) -> Option<WattHours> {
        Some(*self.registers.get(&meter)?.range(..=at).next_back()?.1)
    }

    fn store_register(
        &mut self,
        meter: MeterId,
        at: DeliveryInterval,
        register: WattHours,
    ) -> Option<WattHours> {
        self.registers
            .entry(meter)
            .or_default()
            .insert(at, register)
    }

    fn install(&mut self, meter: &Meter) {
        let subject = Subject::Meter(meter.id);
        self.store_register(meter.id, meter.from.minus(1), meter.register);
        self.list(
            subject,
            Field::NewMeter,
            meter.from,
            None,
            kwh(meter.register),
        );
    }

    fn set_ratio(&mut self, meter: MeterId, from: DeliveryInterval, ratio: Ratio) {
        let subject = Subject::Meter(meter);
        let old = self
            .value(subject, Field::Ratio, from)
            .or_else(|| Some("1".to_owned()));
        self.store(subject, Field::Ratio, from, ratio_text(ratio));
        self.list_replacement(subject, Field::Ratio, from, old, ratio_text(ratio));
    }

    fn set_parent(&mut self, meter: MeterId, from: DeliveryInterval, parent: Option<MeterId>) {
        let subject = Subject::Meter(meter);
        let old = self.value(subject, Field::Parent, from);
        let new = parent.map(|it| format!("#{it}"));
        self.store(subject, Field::Parent, from, new.clone());
        self.list_replacement(subject, Field::Parent, from, old, new);
    }

    /// Many values are listed as one change, which shows the last register or the energy.
    fn enter(&mut self, meter: MeterId, values: &MeterValues, outcome: &[u16]) {
        let subject = Subject::Meter(meter);
        let intervals = values.intervals();
        let Some((&first, &last)) = accepted(&intervals, outcome)
            .min()
            .zip(accepted(&intervals, outcome).max())
        else {
            return;
        };
        self.new_points.clear();

        let old = self.register(meter, first.minus(1)).and_then(kwh);
        let readings = match values {
            MeterValues::Reads(all) => Vec::from_iter(accepted(all, outcome).map(total)),
            MeterValues::Registers(all) => {
                Vec::from_iter(accepted(all, outcome).max_by_key(|it| it.interval).copied())
            }
            MeterValues::Energy(_) => Vec::new(),
        };
        for reading in readings {
            self.store_register(meter, reading.interval, reading.register);
        }

        let logged = if let MeterValues::Energy(all) = values {
            let energy = accepted(all, outcome)
                .map(|it| i128::from(it.energy.0))
                .sum();
            self.list(
                subject,
                Field::Energy,
                first,
                None,
                Some(shown::short_kwh(energy)),
            )
        } else {
            let new = self.register(meter, last).and_then(kwh);
            self.list(subject, Field::Reading, last.next(), old, new)
        };
        if let Some(logged) = logged {
            logged.first = first;
            logged.last = last;
        }
    }

    fn correct(&mut self, meter: MeterId, reading: Reading) {
        let subject = Subject::Meter(meter);
        let old = self.store_register(meter, reading.interval, reading.register);

        // A slip in the last digits is routine.
        let previous = self.register(meter, reading.interval.minus(1));
        let is_slip = old.zip(previous).is_some_and(|(old, previous)| {
            10 * old.0.abs_diff(reading.register.0) < old.0.abs_diff(previous.0)
        });

        if let Some(logged) = self.list(
            subject,
            Field::CorrectedReading,
            reading.interval.next(),
            old.and_then(kwh),
            kwh(reading.register),
        ) {
            logged.first = reading.interval;
            logged.change.is_replacement = !is_slip;
        }
    }

    fn revise(&mut self, revision: &Revision) {
        let subject = Subject::Meter(revision.meter);
        let reads = revision.reads.iter().map(total);
        let readings = Vec::from_iter(reads.chain(revision.registers.iter().copied()));
        if let [reading] = readings[..]
            && revision.first == revision.last
        {
            return self.correct(revision.meter, reading);
        }

        let registers = self.registers.entry(revision.meter).or_default();
        registers.retain(|at, _| !(revision.first..=revision.last).contains(at));
        registers.extend(revision.reads.iter().map(|it| (it.interval, it.register)));

        if let Some(logged) = self.list(subject, Field::Energy, revision.first, None, None) {
            logged.last = revision.last;
            logged.change.is_replacement = true;
        }
    }
}
