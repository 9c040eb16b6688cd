//! Lists of readings, signed by a meter's key or entered by the office.

use super::signer::{Outcome, by_item};
use crate::{Facts, State};
use wattle_formats::event::Reading;
use wattle_formats::keys::PublicKey;
use wattle_formats::metering::{BillingRead, IntervalEnergy, MeterValues};
use wattle_formats::registration::MeterId;
use wattle_formats::rejection::Rejection;

impl State {
    /// Records a list of readings. `key` is the signing meter key, which is frozen if it signs two
    /// different readings for one interval.
    pub(super) fn submit_registers(
        &mut self,
        meter: MeterId,
        key: Option<PublicKey>,
        readings: &[Reading],
        facts: &mut Facts,
    ) -> Outcome {
        if self.billing.from().is_none() {
            return self.with_recorder(meter, key, |mut recorder| {
                by_item(readings, |_, reading| recorder.record(reading, facts))
            });
        }
        let codes = by_item(readings, |_, item| {
            self.record_register(meter, key, item, facts)
        })?;
        if codes.contains(&0) {
            self.update_rates(meter);
        }
        Ok(codes)
    }

    pub(super) fn submit_reads(&mut self, meter: MeterId, reads: &[BillingRead]) -> Outcome {
        let codes = by_item(reads, |_, read| self.record_read(meter, read))?;
        if codes.contains(&0) {
            self.update_rates(meter);
        }
        Ok(codes)
    }

    pub(super) fn submit_energy(&mut self, meter: MeterId, items: &[IntervalEnergy]) -> Outcome {
        by_item(items, |_, item| self.record_energy(meter, item))
    }

    pub(super) fn enter_readings(
        &mut self,
        meter: MeterId,
        values: &MeterValues,
        facts: &mut Facts,
    ) -> Outcome {
        self.registry.device(meter).ok_or(Rejection::UnknownMeter)?;
        match values {
            MeterValues::Registers(items) => self.submit_registers(meter, None, items, facts),
            MeterValues::Reads(items) => self.submit_reads(meter, items),
            MeterValues::Energy(items) => self.submit_energy(meter, items),
        }
    }
}
