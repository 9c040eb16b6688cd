//! The values of a series that may differ from the recorded ones, in open and closed months.

use tr::tr;
use wattle_client::api::MeterRegisters;
use wattle_formats::metering::{MeteringChange, MeteringCorrection};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::WattHours;
use wattle_ordered::Map;
use wattle_words::shown;

use super::demand::DemandRegister;
use super::{Converted, Import, RegisterHistory, demand};
use crate::plan::correction::{Correction, Input};
use crate::plan::replacement::Difference;
use crate::{Records, directory};

impl Import<'_> {
    /// `known` covers [`Import::period`]. The ledger forgets a closed month's values, so those are
    /// included if they were read by hand, if the file has no others, or if `is_thorough`.
    pub fn differences(
        &self,
        known: &MeterRegisters,
        is_thorough: bool,
        records: &dyn Records,
    ) -> Vec<Difference> {
        let values = self.values(&RegisterHistory::new(known, &[], self.park.now));
        let Some(((start, _), file)) = self.billing.zip(values.ok().flatten()) else {
            return Vec::new();
        };
        let mut all =
            Vec::from_iter(self.differing_values(file, start, known, is_thorough, records));
        for register in DemandRegister::of_series(self.series) {
            all.extend(self.differing_demand(register, known, start, records));
        }
        all
    }

    fn subject(&self, at: DeliveryInterval) -> String {
        tr!(
            "meter {0} ({1})",
            self.meter,
            directory::owner(self.meter, at, self.park)
        )
    }

    fn corrections(&self, at: DeliveryInterval, records: &dyn Records) -> Vec<MeteringCorrection> {
        let customer =
            directory::tenant(self.meter, at, self.park).and_then(|id| records.customer(id));
        customer
            .map(|it| it.invoices.corrections)
            .unwrap_or_default()
    }

    fn differing_values(
        &self,
        mut file: Converted,
        start: DeliveryInterval,
        known: &MeterRegisters,
        is_thorough: bool,
        records: &dyn Records,
    ) -> Option<Difference> {
        let other = known.billing.clone().unwrap_or_default();
        let registers = known.registers.iter().chain([&known.latest]);
        let registers: Map<_, _> = registers.map(|it| (it.interval, it.register)).collect();
        let energies: Map<_, _> = other
            .energies
            .iter()
            .map(|it| (it.interval, it.energy))
            .collect();

        // A reading after the latest one is accepted as new, and settled by a true-up.
        let closed = start.minus(1)..known.open_from.min(known.latest.interval.next());
        let is_thorough = is_thorough || file.intervals().all(|at| at < known.open_from);
        let differs = |at, new, old: Option<&WattHours>, is_typed: bool| match old {
            Some(old) => *old != new,
            None => closed.contains(&at) && (is_typed || is_thorough),
        };

        file.registers
            .retain(|it| differs(it.interval, it.register, registers.get(&it.interval), false));
        file.energies
            .retain(|energy| match energies.get(&energy.interval) {
                Some(old) => *old != energy.energy,
                None => is_thorough && (start..known.open_from).contains(&energy.interval),
            });
        file.reads.retain(|read| {
            let bands = other
                .reads
                .iter()
                .find(|old| old.interval == read.interval)
                .and_then(|old| old.bands);
            bands.zip(read.bands).is_some_and(|(old, new)| old != new)
                || differs(
                    read.interval,
                    read.register,
                    registers.get(&read.interval),
                    true,
                )
        });

        let first = file.intervals().min()?;
        let count = file.intervals().count();
        let mut is_outdated = false;
        let subject = self.subject(first);
        let text = match file.totals().next().filter(|_| count == 1) {
            Some((at, new)) => {
                let old = registers.get(&at).copied();
                is_outdated = old.is_some_and(|old| self.undoes(at, old, new, records));
                let old = old
                    .map(|it| format!("{} → ", shown::energy(it)))
                    .unwrap_or_default();
                format!(
                    "{subject}, {}: {old}{}",
                    self.park.time(at.next()),
                    shown::energy(new)
                )
            }
            None => tr!(
                "{0}: {1} readings from {2}",
                subject,
                count,
                self.park.time(first.next())
            ),
        };

        let correction = Correction::new(first.max(start), None, Input::Readings(self.meter, file))
            .with_closed_month(self.park);
        Some(Difference {
            is_outdated,
            ..Difference::new(text, correction)
        })
    }

    /// Whether a new register takes back the energy that an earlier correction changed.
    fn undoes(
        &self,
        at: DeliveryInterval,
        old: WattHours,
        new: WattHours,
        records: &dyn Records,
    ) -> bool {
        let Some((_, meter)) = self.billing else {
            return false;
        };
        let change = meter.ratio(at).primary(new) - meter.ratio(at).primary(old);
        self.corrections(at, records)
            .iter()
            .any(|correction| match correction.change {
                MeteringChange::Readings {
                    meter,
                    before,
                    after,
                    removed,
                    ..
                } => {
                    (meter, removed) == (self.meter, 1)
                        && (correction.first..=correction.last)
                            .contains(&at.max(correction.first.min(at.next())))
                        && change != 0
                        && i128::from(before.0) - i128::from(after.0) == change
                }
                _ => false,
            })
    }

    fn differing_demand(
        &self,
        register: DemandRegister,
        known: &MeterRegisters,
        start: DeliveryInterval,
        records: &dyn Records,
    ) -> Option<Difference> {
        let at = register.at;
        let demand = demand::with_earlier([register], self.meter, self.park).pop()?;
        let (first, last) = demand.period;
        let month = demand.month;
        // A month takes the highest of its registers.
        let highest = demand::with_earlier(
            DemandRegister::of_series(self.series),
            self.meter,
            self.park,
        );
        highest
            .iter()
            .find(|it| (it.month, it.watts) == (month, demand.watts) && start <= last)?;

        let point = directory::point_at(self.meter, last.min(at), self.park)?
            .point
            .id;
        let entered = self
            .corrections(at, records)
            .into_iter()
            .filter_map(|correction| match correction.change {
                MeteringChange::Demand { watts }
                    if (
                        correction.point,
                        LocalMonth::of(correction.first, self.park.offset()),
                    ) == (Some(point), month) =>
                {
                    Some((correction.event, watts))
                }
                _ => None,
            });
        let entered = Vec::from_iter(entered);
        let old = records
            .demand(month, point)
            .or(entered.iter().max().map(|it| it.1));
        if old.map_or(known.open_from <= last, |it| it == demand.watts) {
            return None;
        }

        let is_outdated = entered.iter().any(|it| it.1 == demand.watts);
        let old = old
            .map(|it| format!("{} → ", shown::kwh(it.into())))
            .unwrap_or_default();
        let label = tr!("Maximum demand in {}, kW", month);
        let text = format!(
            "{}, {label}: {old}{}",
            self.subject(at),
            shown::kwh(demand.watts.into())
        );
        let correction = Correction::of_demand(first.max(start), month, self.meter, register);
        Some(Difference {
            is_outdated,
            ..Difference::new(text, correction)
        })
    }
}
