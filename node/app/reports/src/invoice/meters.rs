//! A bill's meter readings, and its remarks on estimates and corrections.

use std::collections::BTreeMap;

use tr::tr;
use wattle_formats::bill::{BilledMeter, LineKind};
use wattle_formats::metering::{BillingRead, MeteringChange};
use wattle_formats::registration::{MeterId, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_words::language::translated;
use wattle_words::table::Table;
use wattle_words::{moment, shown};

use super::Bill;
use crate::bands;
use crate::labels::meter_name;

impl Bill {
    pub(super) fn meters(&self) -> impl Iterator<Item = &BilledMeter> {
        self.invoice
            .billing
            .iter()
            .flat_map(|details| &details.meters)
    }

    pub(super) fn meter_number(&self, id: MeterId) -> String {
        let asset = self
            .meters()
            .find(|meter| meter.meter == id)
            .and_then(|meter| meter.asset.clone());
        asset.unwrap_or_else(|| format!("#{id}"))
    }

    fn time(&self, at: DeliveryInterval) -> String {
        moment::plain_text(at, self.utc_offset_minutes)
    }

    /// The opening and closing readings. Bills from before the billing rules have none.
    pub fn readings(&self) -> Table {
        let mut table = Table::of([
            tr!("Meter number"),
            tr!(">Previous reading"),
            tr!(">Current reading"),
            tr!(">Ratio"),
            tr!(">kWh"),
        ]);
        let mut meters: Vec<_> = self.meters().collect();
        meters.sort_by_key(|meter| (meter.is_deducted, meter.point, meter.meter));
        meters
            .into_iter()
            .for_each(|meter| self.add_meter(&mut table, meter));
        for (band, energy) in self.deducted_bands().unwrap_or_default() {
            let cells = [
                String::new(),
                String::new(),
                String::new(),
                shown::kwh(-energy),
            ];
            table.labeled(format!("· {}", bands::name(band)), cells);
        }
        table
    }

    /// The sub-meters' energy in each band. Their registers are on their own bills, so this is what
    /// the tenant's registers show beyond its lines. `None` if those do not determine it.
    fn deducted_bands(&self) -> Option<Vec<(u8, i128)>> {
        let mut bands = BTreeMap::<u8, i128>::new();
        let mut deducted = 0;
        for meter in self.meters().filter(|it| !it.kind.is_credit()) {
            if meter.is_deducted {
                deducted += i128::from(meter.energy.0);
                continue;
            }
            let registers = meter.opening?.bands?.into_iter().zip(meter.closing?.bands?);
            for (band, (from, to)) in (0..).zip(registers) {
                *bands.entry(band).or_default() +=
                    meter.ratio.primary(to) - meter.ratio.primary(from);
            }
        }

        let items = self.items.iter();
        let grid = Vec::from_iter(items.filter(|it| it.kind == LineKind::GridEnergy));
        for (band, nearest) in bands::NEAREST {
            if grid.iter().all(|it| it.band != Some(band)) {
                let moved = bands.remove(&band).unwrap_or_default();
                *bands.entry(nearest).or_default() += moved;
            }
        }

        for item in grid {
            *bands.get_mut(&item.band?)? -= item.energy;
        }
        bands.retain(|_, energy| *energy != 0);
        let is_whole = bands.values().all(|it| *it > 0) && bands.values().sum::<i128>() == deducted;
        is_whole.then(|| bands.into_iter().collect())
    }

    fn add_meter(&self, table: &mut Table, meter: &BilledMeter) {
        let number = self.meter_number(meter.meter);
        let billed = i128::from(meter.energy.0);
        let only = |energy| {
            [
                String::new(),
                String::new(),
                String::new(),
                shown::kwh(energy),
            ]
        };
        match (meter.is_deducted, meter.kind.is_credit()) {
            (true, false) => return table.labeled(tr!("less sub-meter {}", number), only(-billed)),
            (true, true) => {
                return table.labeled(tr!("plus output of sub-meter {}", number), only(billed));
            }
            (false, _) => {}
        }
        let label = tr!("{name}, {0}", meter_name(meter.kind), name = number);
        let Some((opening, closing)) = meter
            .opening
            .zip(meter.closing)
            .filter(|(a, b)| a.interval < b.interval)
        else {
            // A meter that reports interval energy keeps its register from installation.
            let is_measured =
                u64::from(meter.estimated) * 2 <= meter.last.0.saturating_sub(meter.first.0);
            let [opening, closing] = match meter.opening.filter(|_| !is_measured) {
                Some(read) => [shown::kwh(read.register.0.into()), tr!("not read")],
                None => ["–".to_owned(), tr!("interval data")],
            };
            return table.labeled(
                label,
                [opening, closing, ratio(meter.ratio), shown::kwh(billed)],
            );
        };
        let advance =
            |from: WattHours, to: WattHours| meter.ratio.primary(to) - meter.ratio.primary(from);
        let cells = |from: WattHours, to: WattHours| {
            [
                shown::kwh(from.0.into()),
                shown::kwh(to.0.into()),
                ratio(meter.ratio),
                shown::kwh(advance(from, to)),
            ]
        };
        table.labeled(label, cells(opening.register, closing.register));
        if let Some((from, to)) = opening.bands.zip(closing.bands) {
            for band in (0..from.len()).filter(|band| to[*band].0 != 0) {
                table.labeled(
                    format!("· {}", bands::name(band as u8)),
                    cells(from[band], to[band]),
                );
            }
        }
        let is_aligned = (opening.interval.next(), closing.interval) == (meter.first, meter.last);
        let moved = |read: BillingRead| {
            let mut all = self.moved.iter();
            all.rfind(|it| (it.meter, it.interval) == (meter.meter, read.interval))?
                .read_at
        };
        let is_moved = moved(opening).or(moved(closing)).is_some();
        if !is_aligned || is_moved || (meter.first, meter.last) != self.period {
            let at = |read: BillingRead| self.time(moved(read).unwrap_or(read.interval).next());
            table.labeled(
                tr!("· read at"),
                [at(opening), at(closing), String::new(), String::new()],
            );
        }
        let difference = billed - advance(opening.register, closing.register);
        if difference != 0 {
            let label = if is_aligned {
                tr!("· meter or ratio change")
            } else {
                tr!("· adjustment to the period")
            };
            table.labeled(label, only(difference));
            table.labeled(tr!("· billed"), only(billed));
        }
    }

    /// What a parent's demand deducts for each sub-meter that lacks interval data.
    pub(super) fn demand_deductions(&self) -> Vec<String> {
        let is_deducted = |meter: &&BilledMeter| {
            let mut shares = self.invoice.billing.iter().flat_map(|it| &it.occupancy);
            let mut charges = self.invoice.points.iter();
            meter.is_deducted
                && meter.estimated > 0
                && !meter.kind.is_credit()
                && self
                    .formulas
                    .registers_from
                    .is_some_and(|it| it <= meter.first)
                && shares.all(|it| it.point != meter.point || it.entered_w.is_none())
                && charges.any(|charge| {
                    charge.point == meter.point
                        && charge.demand.0 != 0
                        && (meter.first < self.period.0
                            || (meter.first..=meter.last).contains(&charge.at))
                })
        };
        let sentence = |meter: &BilledMeter| {
            let number = self.meter_number(meter.meter);
            let length = meter.last.0 - meter.first.0 + 1;
            if u64::from(meter.estimated) < length {
                return tr!(
                    "Where sub-meter {} has no interval data, your demand deducts its usual load.",
                    number
                );
            }
            tr!(
                "Your demand deducts {0} kW, the average load of sub-meter {1}: {2} in {3} hours.",
                shown::kwh(i128::from(meter.energy.0) / i128::from(length) * 4),
                number,
                shown::energy(meter.energy),
                shown::decimal(
                    length.into(),
                    4,
                    if length.is_multiple_of(4) { 0 } else { 2 }
                )
            )
        };
        self.meters().filter(is_deducted).map(sentence).collect()
    }

    pub(super) fn estimated_meters(&self) -> impl Iterator<Item = &BilledMeter> {
        self.meters()
            .filter(|meter| meter.estimated > 0 && !meter.is_deducted)
    }

    /// How the energy and demand were determined.
    pub(super) fn metering_remarks(&self) -> Vec<String> {
        let mut remarks = Vec::from_iter(self.guessed_hours_remark());
        for meter in self.estimated_meters() {
            let number = self.meter_number(meter.meter);
            if meter.closing.is_none_or(|read| read.interval < meter.last) {
                remarks.push(tr!(
                    "Meter {} was not read at the end of the period. A later bill corrects \
                     the estimate.",
                    number
                ));
            }
        }
        let details = self.invoice.billing.as_ref();
        let has_monthly = super::changes::has(&self.invoice, |kind| {
            matches!(kind, LineKind::Demand | LineKind::Capacity | LineKind::Fee)
        });
        for point in &self.invoice.points {
            let share =
                details.and_then(|known| known.occupancy.iter().find(|it| it.point == point.point));
            let is_estimated = match details {
                Some(_) => self
                    .meters()
                    .any(|it| it.point == point.point && it.estimated > 0),
                None => self
                    .settled
                    .iter()
                    .any(|it| it.estimated_demand.contains(&point.point)),
            };
            let id = point.point.0;
            // A charge by kVA depends on the peak only if that exceeds them.
            let contracted = self.formulas.contracted_w.get(&point.point);
            let exceeds = |watts: &u32| 400 * point.need.0 > 105 * i64::from(*watts);
            let is_by_peak = self.capacity.is_none() || contracted.is_some_and(exceeds);
            if point.demand.0 != 0 && is_by_peak && share.is_none_or(|it| it.entered_w.is_none()) {
                let text = tr!("Maximum demand at point {0}: {1}", id, self.time(point.at));
                remarks.push(if is_estimated {
                    tr!("{} (estimated)", text)
                } else {
                    text
                });
            }
            if let Some(share) = share.filter(|it| has_monthly && it.occupied < it.intervals) {
                remarks.push(tr!(
                    "Monthly charges for point {0} are prorated: {1} of {2} days.",
                    id,
                    days(share.occupied),
                    days(share.intervals)
                ));
            }
        }
        for one in details.iter().flat_map(|it| &it.true_ups) {
            let number = self.meter_number(one.meter);
            let amount = shown::money(-i128::from(one.amount.0));
            remarks.push(tr!(
                "True-up of meter {0}, estimated from {1}: {2}.",
                number,
                self.time(one.since),
                amount
            ));
        }
        remarks
    }

    /// What the office changed before the month closed.
    pub(super) fn correction_remarks(&self) -> Vec<String> {
        let metering = self.corrections.iter().map(|correction| {
            let change = match correction.change {
                MeteringChange::Readings {
                    meter,
                    before: WattHours::ZERO,
                    after: WattHours::ZERO,
                    ..
                } => tr!("Reading of meter {} entered", self.meter_number(meter)),
                MeteringChange::Readings {
                    meter,
                    before,
                    after,
                    ..
                } => {
                    let before = shown::energy(before);
                    let after = shown::energy(after);
                    tr!(
                        "Readings of meter {0} corrected from {1} to {2}",
                        self.meter_number(meter),
                        before,
                        after
                    )
                }
                MeteringChange::Meter {
                    meter,
                    before,
                    after,
                } if before != after => {
                    tr!(
                        "Ratio of meter {0} corrected from {1} to {2}",
                        self.meter_number(meter),
                        ratio(before),
                        ratio(after)
                    )
                }
                MeteringChange::Demand { watts } => {
                    tr!("Maximum demand entered as {} kW", shown::kwh(watts.into()))
                }
                _ => tr!("Meter details changed from {}", self.time(correction.first)),
            };
            (change, &correction.reason, correction.event)
        });
        let backdated = self.backdated.iter().map(|backdated| {
            let change = match backdated.point {
                Some(point) => tr!(
                    "Point {0} changed retroactively from {1}",
                    point.0,
                    self.time(backdated.first)
                ),
                None => tr!(
                    "Prices or terms changed retroactively from {}",
                    self.time(backdated.first)
                ),
            };
            (change, &backdated.reason, backdated.event)
        });
        // Changes of one kind with one reason share a remark.
        let mut remarks: Vec<((String, &String), Vec<String>)> = Vec::new();
        for (change, reason, event) in metering
            .chain(backdated)
            .filter(|it| self.changes.contains(&it.2))
        {
            let key = (change, reason);
            match remarks.iter_mut().find(|(known, _)| *known == key) {
                Some((_, entries)) => entries.push(event.to_string()),
                None => remarks.push((key, vec![event.to_string()])),
            }
        }
        let text = |((change, reason), entries): ((String, &String), Vec<String>)| {
            let entries = entries.join(", ");
            if reason.is_empty() {
                format!("{change} {}", tr!("(entry {})", entries))
            } else {
                tr!("{0}: {1} (entry {2})", change, translated(reason), entries)
            }
        };
        remarks.into_iter().map(text).collect()
    }
}

pub(super) fn days(intervals: u32) -> String {
    shown::decimal(
        intervals.into(),
        96,
        if intervals.is_multiple_of(96) { 0 } else { 2 },
    )
}

/// A transformer ratio as printed on a bill.
pub fn ratio(
    Ratio {
        numerator,
        denominator,
    }: Ratio,
) -> String {
    match numerator.checked_rem(denominator) {
        Some(0) => (numerator / denominator).to_string(),
        _ => format!("{numerator}/{denominator}"),
    }
}
