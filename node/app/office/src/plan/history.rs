//! A meter's recent readings, and the one comparison of new energy with them.

use serde::Serialize;
use tr::tr;
use wattle_client::api::{MeterRegisters, RegisterSegment};
use wattle_formats::event::Reading;
use wattle_formats::metering::BillingRead;
use wattle_formats::registration::{MeterId, MeterKind, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_ordered::Map;
use wattle_words::shown;

use super::{Doubt, DoubtCode, DoubtKind};
use crate::{Park, Period, Records, directory};

const DAY: u64 = DeliveryInterval::PER_DAY;
/// How far back the readings of a hand-read meter are compared.
pub(crate) const HISTORY: u64 = 120 * DAY;
/// The longest previous period, unless the readings are further apart.
const MONTH: u64 = 31 * DAY;
/// The shortest previous period.
const PERIOD_MIN: u64 = 3 * DAY;
/// Daily use that changes by this factor suggests a mistyped digit.
pub(crate) const DOUBTFUL_FACTOR: i128 = 3;
/// Below this daily energy a unit was probably vacant, or a park had hardly any surplus to export.
const STANDSTILL_DAILY_WH: i128 = 2_000;
/// Values that a device logged have no typing errors, but they can have the wrong unit or ratio.
const LOGGED_WRONG_FACTOR: i128 = 50;
/// A sunny month can export this many times as much as the one before.
const EXPORT_WRONG_FACTOR: i128 = 5;

/// The rise that is probably a mistake. More than one value a day shows that a device logged them.
pub(crate) fn wrong_factor(count: usize, (first, last): Period) -> i128 {
    if count as u64 > 2 + (last.0 - first.0) / DAY {
        LOGGED_WRONG_FACTOR
    } else {
        DOUBTFUL_FACTOR
    }
}

/// A read without its time-of-use registers.
pub(crate) fn total(read: &BillingRead) -> Reading {
    Reading {
        interval: read.interval,
        register: read.register,
    }
}

/// The watt-hours of each measured interval: the rise between adjacent registers, or else the
/// reported interval energy.
pub fn interval_energies(reported: &MeterRegisters) -> Map<DeliveryInterval, i64> {
    spread_energies(reported, 1)
}

/// The same, where a rise over up to `span_max` intervals is divided evenly between them.
pub(super) fn spread_energies(
    reported: &MeterRegisters,
    span_max: u64,
) -> Map<DeliveryInterval, i64> {
    let stated = reported.billing.iter().flat_map(|it| &it.energies);
    let mut energies: Map<_, _> = stated.map(|it| (it.interval, it.energy.0)).collect();
    for (before, after) in reported
        .registers
        .iter()
        .zip(reported.registers.iter().skip(1))
    {
        let first = before.interval.next();
        let last = after.interval;
        let span = last.0.saturating_sub(before.interval.0);
        let segment = reported.segments.iter().rfind(|it| it.from <= last);
        if !(1..=span_max).contains(&span) || segment.is_some_and(|own| own.from > first) {
            continue;
        }

        let ratio = segment.map_or(Ratio::ONE, segment_ratio);
        // A reset or a new meter starts with a register of its own.
        let restarted = segment.filter(|it| it.from == first);
        let opening = restarted.map_or(before.register, |it| it.start);
        let rise = i64::try_from(ratio.primary(after.register) - ratio.primary(opening));
        if let Ok(rise @ 0..) = rise {
            let share = rise / span as i64;
            energies.extend((0..span).map(|later| (first.plus(later), share)));
        }
    }
    energies
}

/// Primary energy over a period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Usage {
    /// Watt-hours.
    pub energy_wh: i128,
    /// The length of the period.
    pub intervals: u64,
}

impl Usage {
    fn daily(self) -> i128 {
        self.energy_wh * i128::from(DAY) / i128::from(self.intervals.max(1))
    }

    /// The same energy in a period that began some intervals earlier.
    pub(crate) fn with_lead(self, lead: u64) -> Usage {
        Usage {
            intervals: self.intervals + lead,
            ..self
        }
    }

    /// The mean power, in watts.
    pub(crate) fn mean_w(self) -> i128 {
        self.daily() / 24
    }

    /// The energy and the length, such as `1,200.000 kWh in 31.0 days`.
    pub fn text(self) -> String {
        let days = shown::decimal(self.intervals.into(), DAY.into(), 1);
        tr!("{0} kWh in {1} days", shown::kwh(self.energy_wh), days)
    }

    /// Compares daily use. Less than a day cannot be compared with an average of whole days.
    pub(crate) fn daily_use_doubt(self, previous: Usage, wrong_factor: i128) -> Option<Doubt> {
        let daily = self.daily();
        let usual = previous.daily();
        let differs = daily.max(usual) > daily.min(usual) * DOUBTFUL_FACTOR;
        (differs && daily >= 0 && self.intervals >= DAY).then(|| Doubt {
            code: if daily > usual {
                DoubtCode::UseJump
            } else {
                DoubtCode::UseDrop
            },
            text: tr!(
                "That is {0} kWh a day, compared with {1} in the previous period.",
                shown::short_kwh(daily),
                shown::short_kwh(usual)
            ),
            kind: DoubtKind::mistake_if(
                usual >= STANDSTILL_DAILY_WH && daily > usual * wrong_factor,
            ),
            meter: None,
        })
    }
}

/// The doubt about a meter's daily energy. An export is what remains of a plant's output, so it
/// swings with the weather, and only a rise that the seasons do not explain is worth a word.
pub(crate) fn meter_doubt(
    meter: MeterId,
    (usage, previous): (Usage, Usage),
    wrong_factor: i128,
    park: Park<'_>,
) -> Option<Doubt> {
    let doubt = usage.daily_use_doubt(previous, wrong_factor)?;
    if !directory::devices(park).any(|it| (it.0, it.1) == (meter, MeterKind::Export)) {
        return Some(doubt);
    }

    let doubt = usage.daily_use_doubt(previous, wrong_factor.max(EXPORT_WRONG_FACTOR))?;
    (doubt.kind == DoubtKind::Mistake).then_some(doubt)
}

/// A meter's readings up to an interval.
#[derive(Debug, Clone)]
pub(crate) struct History {
    pub(crate) known: MeterRegisters,
}

impl History {
    /// Loads a month of an interval meter, or the last four months of any other.
    pub(crate) fn load(
        meter: MeterId,
        until: DeliveryInterval,
        records: &dyn Records,
    ) -> Option<History> {
        History::load_covering(meter, (until, until), records)
    }

    /// Loads the same before a period, and the period itself.
    pub(crate) fn load_covering(
        meter: MeterId,
        (first, last): Period,
        records: &dyn Records,
    ) -> Option<History> {
        let known = records.registers(meter, (first.minus(MONTH), last))?;
        if known.registers.partition_point(|it| it.interval <= first) as u64 > PERIOD_MIN {
            Some(History { known })
        } else {
            History::load_registers(meter, (first, last), records)
        }
    }

    pub(crate) fn load_registers(
        meter: MeterId,
        (first, last): Period,
        records: &dyn Records,
    ) -> Option<History> {
        let mut known = records.registers(meter, (first.minus(HISTORY), last))?;
        if known.registers.is_empty() && known.latest.interval <= first {
            known.registers.push(known.latest);
        }
        Some(History { known })
    }

    /// Enters new reads, which are in order, and removes the values that they replace.
    pub(crate) fn replace(
        &mut self,
        reads: &[BillingRead],
        is_replaced: impl Fn(DeliveryInterval) -> bool,
    ) {
        let is_kept =
            |at| !is_replaced(at) && reads.binary_search_by_key(&at, |it| it.interval).is_err();
        let registers = &mut self.known.registers;
        registers.retain(|it| is_kept(it.interval));
        registers.extend(reads.iter().map(total));
        registers.sort_by_key(|it| it.interval);
        if let Some(billing) = &mut self.known.billing {
            billing.reads.retain(|it| is_kept(it.interval));
            billing
                .reads
                .extend(reads.iter().filter(|it| it.bands.is_some()));
        }
    }

    /// The restarts and ratio changes between two readings.
    fn breaks(&self, from: Reading, to: Reading) -> impl Iterator<Item = &RegisterSegment> {
        let later = self.known.segments.iter().skip(1);
        later.filter(move |it| from.interval < it.from && it.from <= to.interval)
    }

    /// Whether two readings show the same register at the same ratio.
    pub(crate) fn is_continuous(&self, from: Reading, to: Reading) -> bool {
        self.breaks(from, to)
            .all(|it| (it.last, it.start) == (from.register, from.register))
    }

    /// The energy between two readings, also across replacements.
    pub(crate) fn usage(&self, from: Reading, to: Reading) -> Option<Usage> {
        let primary = |at, register| self.ratio(at).primary(register);
        let restarts: i128 = self
            .breaks(from, to)
            .map(|it| primary(it.from.minus(1), it.last) - primary(it.from, it.start))
            .sum();

        (from.interval < to.interval).then(|| Usage {
            energy_wh: primary(to.interval, to.register) - primary(from.interval, from.register)
                + restarts,
            intervals: to.interval.0 - from.interval.0,
        })
    }

    /// The month or the reading period that ends at or before an interval.
    pub(crate) fn previous(&self, until: DeliveryInterval) -> Option<Usage> {
        let registers = &self.known.registers;
        let by_registers = registers
            .iter()
            .rfind(|it| it.interval <= until)
            .and_then(|end| {
                let earlier = || {
                    registers
                        .iter()
                        .filter(|it| it.interval.plus(PERIOD_MIN) <= end.interval)
                };
                let start = earlier().find(|it| end.interval <= it.interval.plus(MONTH));
                self.usage(*start.or(earlier().next_back())?, *end)
            });
        by_registers.or_else(|| {
            let energies = self.known.billing.iter().flat_map(|it| &it.energies);
            let energies =
                energies.filter(|it| it.interval <= until && until < it.interval.plus(MONTH));
            let usage = Usage {
                // Interval energy is recorded with the ratio already applied.
                energy_wh: energies.clone().map(|it| i128::from(it.energy.0)).sum(),
                intervals: energies.count() as u64,
            };
            (usage.intervals >= PERIOD_MIN).then_some(usage)
        })
    }

    /// Forgets what an earlier tenant used, or a vacant unit, because that says nothing about the
    /// occupant at `at`.
    pub(crate) fn keep_tenancy(&mut self, at: DeliveryInterval, park: Park<'_>) {
        let handovers = park
            .installed(self.known.meter)
            .into_iter()
            .flat_map(|it| &it.points);
        let handover = handovers.map(|it| it.0).filter(|it| *it <= at).max();
        let point = directory::point_at(self.known.meter, at, park);
        let changes = point
            .into_iter()
            .flat_map(|it| [Some(it.point.from), it.until]);
        let changes = changes.chain([handover]).flatten();
        if let Some(start) = changes.filter(|it| *it <= at).max() {
            self.known
                .registers
                .retain(|it| start <= it.interval.next());
            if let Some(billing) = &mut self.known.billing {
                billing.energies.retain(|it| start <= it.interval);
            }
        }
    }

    pub(crate) fn ratio(&self, at: DeliveryInterval) -> Ratio {
        let segments = &self.known.segments;
        let segment = segments
            .iter()
            .rfind(|it| it.from <= at)
            .or(segments.first());
        segment.map_or(Ratio::ONE, segment_ratio)
    }

    pub(crate) fn before(&self, at: DeliveryInterval) -> Option<BillingRead> {
        let Reading { interval, register } =
            *self.known.registers.iter().rfind(|it| it.interval < at)?;
        let mut reads = self.known.billing.iter().flat_map(|it| &it.reads);
        let bands = reads
            .find(|it| it.interval == interval)
            .and_then(|it| it.bands);
        Some(BillingRead {
            interval,
            register,
            bands,
        })
    }

    pub(crate) fn recorded(&self, at: DeliveryInterval) -> Option<BillingRead> {
        self.before(at.next()).filter(|it| it.interval == at)
    }
}

/// A register as a read without time-of-use bands.
pub(crate) fn without_bands(interval: DeliveryInterval, register: WattHours) -> BillingRead {
    BillingRead {
        interval,
        register,
        bands: None,
    }
}

/// The transformer ratio with which a segment counts.
pub(crate) fn segment_ratio(segment: &RegisterSegment) -> Ratio {
    Ratio {
        numerator: segment.numerator,
        denominator: segment.denominator,
    }
}

/// Two numbers whose quotient is that of the ratios.
pub(crate) fn cross_products(a: Ratio, b: Ratio) -> (i128, i128) {
    (
        i128::from(a.numerator) * i128::from(b.denominator),
        i128::from(b.numerator) * i128::from(a.denominator),
    )
}

/// Whether two ratios have the same value, as 400/5 and 80 do.
pub(crate) fn is_same_ratio(a: Ratio, b: Ratio) -> bool {
    let (first, second) = cross_products(a, b);
    first == second
}
