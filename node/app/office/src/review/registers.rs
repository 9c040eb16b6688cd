//! The guards on registers and ratios.

use std::collections::BTreeMap;

use tr::tr;
use wattle_defaults::park::TARIFF;
use wattle_files::ratio_text;
use wattle_formats::metering::{Amendment, BillingRead, MeterSetup};
use wattle_formats::registration::{MeterId, Ratio};
use wattle_market::interval::{DeliveryInterval, LocalMonth, LocalQuarter};
use wattle_market::units::WattHours;
use wattle_reports::bands;
use wattle_words::shown;

use super::statement::{Readings, Restart, Statement};
use super::{ABSENT, Examiner, Impact};
use crate::plan::history::{
    DOUBTFUL_FACTOR, History, cross_products, meter_doubt, total, without_bands, wrong_factor,
};
use crate::plan::reading::opening_doubt;
use crate::plan::reading_rule::{has_periodic_meters, lead, since_reading_day};
use crate::plan::{Doubt, DoubtCode, Usage};
use crate::price_basis::{self, FOREIGN_HOURS};
use crate::readings::check_bands;
use crate::{Period, directory};

/// Readings this far apart are monthly ones, and each is compared with the period before it.
/// Closer ones vary with the day of the week, so only their sum is compared.
const MONTHLY_GAP_MIN: u64 = 20 * DeliveryInterval::PER_DAY;
/// The preview lists this many replaced registers of one meter.
const CHANGES_SHOWN_MAX: usize = 6;
/// A ratio that changes by this factor suggests a slipped digit, or 400/5 typed as 400.
const RATIO_FACTOR: i128 = 5;
/// The average power of a meter in use, in thousandths of its rating.
const USUAL_LOAD: std::ops::Range<i128> = 10..700;
/// Below this share of the rating, in thousandths, a meter is nearly idle.
const IDLE_LOAD: i128 = 3;

/// Everything that a plan states about one meter's values.
#[derive(Default)]
struct MeterValues {
    reads: BTreeMap<DeliveryInterval, BillingRead>,
    energies: BTreeMap<DeliveryInterval, WattHours>,
    replaced: Vec<Period>,
}

impl MeterValues {
    fn of(all: &[&Readings]) -> MeterValues {
        let mut merged = MeterValues::default();
        for Readings {
            values, replaces, ..
        } in all
        {
            let registers = values
                .registers
                .iter()
                .map(|it| without_bands(it.interval, it.register));
            let reads = registers.chain(values.reads.iter().copied());
            merged.reads.extend(reads.map(|it| (it.interval, it)));
            merged
                .energies
                .extend(values.energies.iter().map(|it| (it.interval, it.energy)));
            merged.replaced.extend(replaces);
        }
        merged
    }

    fn period(&self) -> Option<Period> {
        let ends = self.replaced.iter().flat_map(|(first, last)| [first, last]);
        let all = self.reads.keys().chain(self.energies.keys()).chain(ends);
        Some((*all.clone().min()?, *all.max()?))
    }

    fn replaces(&self, at: DeliveryInterval) -> bool {
        let mut periods = self.replaced.iter();
        periods.any(|(first, last)| (*first..=*last).contains(&at))
    }
}

impl Examiner<'_> {
    /// Examines each meter's values together, because a file spans several events.
    pub(super) fn registers(&mut self) {
        let mut meters = BTreeMap::<MeterId, Vec<&Readings>>::new();
        let mut count = 0;
        for statement in self.statements {
            if let Statement::Readings(readings) = statement {
                count += readings.values.intervals().count();
                meters.entry(readings.meter).or_default().push(readings);
            }
        }

        for (meter, own) in &meters {
            let values = &MeterValues::of(own);
            let Some(period @ (first, _)) = values.period() else {
                continue;
            };
            match (values.replaced.is_empty(), count) {
                (false, _) => self.affects(first, Impact::Replacement),
                (true, 2..) => self.affects(first, Impact::Addition),
                (true, _) => {}
            }

            let installed = self.park.installed(*meter);
            if period.0 == period.1 && installed.is_some_and(|it| it.setup(first).periodic) {
                self.note_last_day(first.next());
            }
            let mut reads = values.reads.values();
            let mismatch = reads.find_map(|read| check_bands(installed?, read).err());
            let mismatch = mismatch.map(|it| Doubt::mistake(DoubtCode::BandMismatch, it.what));
            self.raise(mismatch.map(|it| it.of_meter(*meter)));

            // The ledger explains an unknown meter, or a key that may not read it.
            if let Some(history) = History::load_covering(*meter, period, self.records) {
                self.replaced_values(values, &history);
                self.energies(values, &history);
                self.reads(
                    values,
                    history,
                    meters.len() == 1 && values.reads.len() == 1,
                );
            }
        }
    }

    /// A bare date stands for its start, which leaves a month's last day outside the period.
    fn note_last_day(&mut self, at: DeliveryInterval) {
        let offset = self.park.offset();
        let end = at.plus(DeliveryInterval::PER_DAY);
        let note = tr!(
            "Readings dated {0} count at the start of that day. If they close the month, {0} 24:00 \
             is probably meant.",
            wattle_words::date::Date::of(at.start(), offset)
        );
        let rule = self.park.registry.reading_rule(at);
        let is_reading_day = rule.is_some_and(|rule| rule.closing_day(at, offset) == at);
        if end == at.last_of_month(offset).next() && !is_reading_day {
            self.note(note);
        }
    }

    pub(super) fn restart(&mut self, Restart { meter, last, ratio }: &Restart) {
        let at = last.interval.next();
        self.affects(at, Impact::Replacement);
        let Some(history) = History::load(*meter, last.interval, self.records) else {
            return;
        };
        let read = without_bands(last.interval, last.register);
        let is_recorded =
            history.recorded(last.interval).map(|it| it.register) == Some(last.register);
        if let Some(previous) = history.before(last.interval).filter(|_| !is_recorded) {
            self.compare(previous, read, &history, DOUBTFUL_FACTOR, true);
        }
        if let Some(ratio) = *ratio {
            self.ratio(*meter, at, history.ratio(last.interval), ratio, None);
        }
    }

    pub(super) fn setup(&mut self, new: &Amendment) {
        let meter = new.meter;
        let from = new.from;
        self.affects(from, Impact::Replacement);
        let Some(installed) = self.park.installed(meter) else {
            return;
        };

        let old = installed.setup(from);
        let old_ratio = installed.ratio(from);
        if old_ratio != new.ratio {
            let load = self.load(new, old_ratio);
            self.ratio(meter, from, old_ratio, new.ratio, load);

            let is_restart = |at: DeliveryInterval| {
                let known = self.records.registers(meter, (at.minus(1), at));
                known.is_some_and(|it| it.segments.iter().skip(1).any(|it| it.last != it.start))
            };
            let mut ratios = installed.ratios.iter();
            let restart = ratios.rfind(|(at, _)| *at > from && is_restart(*at));
            let doubt = restart.map(|(at, _)| {
                let text = tr!(
                    "It was replaced or reset at {}, and this changes the time before that. For \
                     the present device alone, omit --from.",
                    self.park.time(*at)
                );
                Doubt::mistake(DoubtCode::RatioJump, text)
            });
            self.raise_about(meter, from, doubt);
        }

        let kw = |watts: u32| shown::kwh(watts.into());
        self.change(
            tr!("Rating of meter {}, kW", meter),
            kw(installed.rated_w),
            kw(new.rated_w),
        );
        for ((label, old), (_, new)) in attributes(meter, &old)
            .into_iter()
            .zip(attributes(meter, &new.setup))
        {
            self.change(label, old, new);
        }

        // A correction enters the later setups again.
        let is_correction = !self.plan.corrected_inputs.is_empty();
        for (at, _) in installed
            .setups
            .iter()
            .filter(|it| it.0 > from && !is_correction)
        {
            self.note(tr!("this replaces the setup of {}", self.park.time(*at)));
        }
        self.new_meter(from, &new.setup);
    }

    pub(super) fn new_meter(&mut self, from: DeliveryInterval, setup: &MeterSetup) {
        self.affects(from, Impact::Addition);
        if setup.periodic && setup.parent.is_some() {
            self.note(tr!(
                "the parent of a periodic sub-meter gets no park certificates"
            ));
        }
    }

    pub(super) fn reading_rule(&mut self, from: DeliveryInterval) {
        if has_periodic_meters(self.park.registry) {
            self.affects(from, Impact::Replacement);
        }
    }

    /// A meter's history as it will be once the plan is signed.
    pub(super) fn planned_history(&self, meter: MeterId, period: Period) -> Option<History> {
        let own = self
            .statements
            .iter()
            .filter_map(|statement| match statement {
                Statement::Readings(readings) if readings.meter == meter => Some(readings),
                _ => None,
            });
        let values = MeterValues::of(&Vec::from_iter(own));

        let mut history = History::load_covering(meter, period, self.records)?;
        history.replace(&Vec::from_iter(values.reads.values().copied()), |at| {
            values.replaces(at)
        });
        Some(history)
    }

    /// Lists the recorded registers that change or disappear, and the sum of replaced energy.
    fn replaced_values(&mut self, values: &MeterValues, history: &History) {
        let meter = history.known.meter;
        let recorded = history
            .known
            .registers
            .iter()
            .filter(|it| values.replaces(it.interval));
        let changed: Vec<_> = recorded
            .map(|old| (old, values.reads.get(&old.interval)))
            .filter(|(old, new)| {
                new.is_none_or(|it| it.register != old.register || it.bands.is_some())
            })
            .collect();

        for (old, new) in changed.iter().take(CHANGES_SHOWN_MAX) {
            let owner = directory::owner(meter, old.interval, self.park);
            let time = self.park.time(old.interval.next());
            let label = tr!("Reading of meter {0} ({1}) at {2}", meter, owner, time);
            let register = new.map_or(ABSENT.to_owned(), |it| shown::energy(it.register));
            self.change(label.clone(), shown::energy(old.register), register);
            let old_bands = history.recorded(old.interval).and_then(|it| it.bands);
            let pairs = old_bands.zip(new.and_then(|it| it.bands)).into_iter();
            for (band, (old, new)) in
                (0..).zip(pairs.flat_map(|(old, new)| old.into_iter().zip(new)))
            {
                let label = format!("{label} · {}", bands::name(band));
                self.change(label, shown::energy(old), shown::energy(new));
            }
        }
        if changed.len() > CHANGES_SHOWN_MAX {
            let label = tr!("Other replaced readings of meter {}", meter);
            self.show(label, changed.len() - CHANGES_SHOWN_MAX);
        }

        let recorded = history.known.billing.iter().flat_map(|it| &it.energies);
        let old: Vec<_> = recorded.filter(|it| values.replaces(it.interval)).collect();
        if !old.is_empty() {
            let old: i128 = old.iter().map(|it| i128::from(it.energy.0)).sum();
            let new: i128 = values.energies.values().map(|it| i128::from(it.0)).sum();
            let label = tr!("Load curve of meter {}, kWh", meter);
            self.change(label, shown::kwh(old), shown::kwh(new));
        }
    }

    fn energies(&mut self, values: &MeterValues, history: &History) {
        let recorded = history.known.billing.iter().flat_map(|it| &it.energies);
        let unchanged = recorded.filter(|it| values.energies.get(&it.interval) == Some(&it.energy));
        let mut intervals = values.energies.keys().copied();
        let Some(first) = intervals
            .next()
            .filter(|_| unchanged.count() < values.energies.len())
        else {
            return;
        };
        let usage = Usage {
            energy_wh: values.energies.values().map(|it| i128::from(it.0)).sum(),
            intervals: values.energies.len() as u64,
        };
        let factor = wrong_factor(
            values.energies.len(),
            (first, intervals.next_back().unwrap_or(first)),
        );
        let mut history = history.clone();
        history.keep_tenancy(first, self.park);
        let doubt = history
            .previous(first.minus(1))
            .and_then(|it| meter_doubt(history.known.meter, (usage, it), factor, self.park));
        self.raise_about(history.known.meter, first, doubt);
    }

    /// Compares new registers with the earlier ones, as they will be once the plan is signed.
    fn reads(&mut self, values: &MeterValues, mut history: History, is_single: bool) {
        // The history lacks a replacement of the same plan, and so the new device's start.
        let replaced = self
            .statements
            .iter()
            .find_map(|statement| match statement {
                Statement::Restart(statement) if statement.meter == history.known.meter => {
                    Some(statement.last.interval)
                }
                _ => None,
            });
        let reads = values.reads.values().copied();
        let reads =
            Vec::from_iter(reads.filter(|it| replaced.is_none_or(|last| it.interval <= last)));
        let Some((first, last)) = reads.first().zip(reads.last()) else {
            return;
        };

        let is_new = |read: &BillingRead| {
            let old = history.recorded(read.interval);
            old.is_none_or(|it| it.register != read.register || read.bands.is_some() && it != *read)
        };
        let is_monthly = reads
            .windows(2)
            .all(|it| it[0].interval.plus(MONTHLY_GAP_MIN) <= it[1].interval);
        let (compared, factor) = if is_monthly {
            (
                reads.iter().copied().filter(is_new).collect(),
                DOUBTFUL_FACTOR,
            )
        } else {
            (
                Vec::from_iter((is_new(first) || is_new(last)).then_some(*last)),
                wrong_factor(reads.len(), (first.interval, last.interval)),
            )
        };

        history.replace(&reads, |at| values.replaces(at));
        for read in compared {
            let start = if is_monthly {
                history.before(read.interval)
            } else {
                history.before(first.interval).or(Some(*first))
            };
            if let Some(start) = start {
                self.compare(start, read, &history, factor, is_single);
                if start.interval < read.interval
                    && history.is_continuous(total(&start), total(&read))
                {
                    self.compare_bands(history.known.meter, start, read);
                }
                self.move_out_between(history.known.meter, (start.interval, read.interval));
                let doubt = opening_doubt(start, read, &history, self.park).filter(|_| is_monthly);
                self.raise_about(history.known.meter, read.interval, doubt);
            }
        }
    }

    /// Doubts energy that does not fit the period before it. A single reading is shown in detail.
    fn compare(
        &mut self,
        previous: BillingRead,
        read: BillingRead,
        history: &History,
        factor: i128,
        is_single: bool,
    ) {
        let Some(usage) = history.usage(total(&previous), total(&read)) else {
            return;
        };

        let mut own = history.clone();
        own.keep_tenancy(read.interval, self.park);
        let usual = own
            .previous(previous.interval)
            .map(|it| since_reading_day(it, history.known.meter, previous.interval, self.park));
        let longest = usage.with_lead(lead(history.known.meter, previous.interval, self.park));
        let doubt = usual
            .filter(|it| usage.daily_use_doubt(*it, factor).is_some())
            .and_then(|it| meter_doubt(history.known.meter, (longest, it), factor, self.park));
        self.raise_about(history.known.meter, read.interval, doubt);

        if !is_single {
            return;
        }
        self.show(tr!("Previous reading"), shown::energy(previous.register));
        if usage.energy_wh < 0 {
            let text = tr!(
                "This is below the previous reading of {}. Check both readings. If the meter \
                 was replaced, ask the registrar to record that first.",
                shown::energy(previous.register)
            );
            self.plan.obstacle.get_or_insert(text.into());
            return;
        }

        self.show(
            tr!("Transformer ratio"),
            ratio_text(history.ratio(read.interval)),
        );
        self.show(tr!("Energy since then, kWh"), shown::kwh(usage.energy_wh));
        if let Some(usual) = usual {
            self.show(tr!("Previous period"), usual.text());
        }
    }

    fn move_out_between(&mut self, meter: MeterId, (start, end): Period) {
        let day = DeliveryInterval::PER_DAY;
        let is_hand_read = self.park.setup(meter, end).periodic;
        let left = directory::point_at(meter, start.next(), self.park).and_then(|it| it.until);
        let left =
            left.filter(|it| is_hand_read && start.next().plus(day) < *it && it.plus(day) <= end);
        let text = left.map(|day| {
            tr!(
                "The tenant left on {}, and the meter was not read then. Enter that reading first, \
                 or the tenant may pay for later use.",
                self.park.time(day)
            )
        });
        self.raise_about(
            meter,
            start.next(),
            text.map(|it| Doubt::mistake(DoubtCode::MoveOutUnread, it)),
        );
    }

    fn compare_bands(&mut self, meter: MeterId, previous: BillingRead, read: BillingRead) {
        let is_hand_read = self.park.setup(meter, read.interval).periodic;

        let doubt = match (previous.bands, read.bands) {
            (Some(_), None) if is_hand_read => Doubt::mistake(
                DoubtCode::BandsMissing,
                tr!("Without time-of-use registers, the split between prices is estimated."),
            ),
            (Some(old), Some(new)) if old.iter().zip(new).any(|(old, new)| new < *old) => {
                Doubt::mistake(
                    DoubtCode::BandDecrease,
                    tr!("A time-of-use register is below its previous reading."),
                )
            }
            (Some(old), Some(new)) => {
                let period = (previous.interval.next(), read.interval);
                let mut advanced = (0..)
                    .zip(old.into_iter().zip(new))
                    .filter(|(_, it)| it.1 > it.0);
                let Some((band, _)) =
                    advanced.find(|(band, _)| self.lacks_hours(meter, *band, period))
                else {
                    return;
                };
                let text = tr!(
                    "The register of the {} advanced, but the meter has no such hours in this \
                     period, so that energy is billed at another price. Check the tariff and \
                     the meter's hours.",
                    bands::name(band)
                );
                Doubt::mistake(DoubtCode::BandWithoutHours, text)
            }
            _ => return,
        };

        self.raise_about(meter, read.interval, Some(doubt));
    }

    /// Nothing is lacking while the utility's bill has yet to state the hours.
    fn lacks_hours(&self, meter: MeterId, band: u8, (first, last): Period) -> bool {
        let registry = self.park.registry;
        let month = LocalMonth::of(last, self.park.offset());
        let basis = price_basis::of_tariff(TARIFF, last, registry, self.park.offset());
        if basis == FOREIGN_HOURS || registry.awaits_utility_prices(month) {
            return false;
        }

        let setups = self.park.installed(meter).map(|it| &it.setups);
        let offset = self.park.offset();
        let counts = |at: DeliveryInterval| {
            let setup = setups.and_then(|all| all.iter().rfind(|it| it.0 <= at).or(all.first()));
            let day = self.park.registry.kind_of_day(at, offset);
            setup.is_none_or(|(_, it)| {
                it.windows.is_empty() || it.band(LocalQuarter::of(at, offset), day) == band
            })
        };
        !(first.0..=last.0).map(DeliveryInterval).any(counts)
    }

    /// The recent average power at the old and the new ratio, in thousandths of the rating.
    fn load(&self, new: &Amendment, old: Ratio) -> Option<(i128, i128)> {
        let history = History::load(new.meter, self.park.now, self.records)?;
        let usage = history.previous(self.park.now)?;
        let limit = i128::from(new.rated_w) * i128::from(usage.intervals) / 4;
        let load = (usage.energy_wh * 1_000).checked_div(limit)?;
        let (over, under) = cross_products(new.ratio, old);
        let corrected = (usage.energy_wh * 1_000 * over).checked_div(limit * under)?;
        (history.ratio(self.park.now) == old).then_some((load, corrected))
    }

    /// A wrong ratio and its correction differ by the same factor, so only the resulting load can
    /// show which of them is being entered.
    fn ratio(
        &mut self,
        meter: MeterId,
        from: DeliveryInterval,
        old: Ratio,
        new: Ratio,
        load: Option<(i128, i128)>,
    ) {
        let old_text = ratio_text(old);
        let new_text = ratio_text(new);
        self.change(
            tr!("Transformer ratio of meter {}", meter),
            &old_text,
            &new_text,
        );
        let (over, under) = cross_products(new, old);
        let leaves_usual_load = load.is_some_and(|(old, new)| {
            USUAL_LOAD.contains(&old) && !(IDLE_LOAD..USUAL_LOAD.end).contains(&new)
        });
        // A ratio that was left out is registered as 1.
        let was_omitted = old.numerator == old.denominator && !leaves_usual_load;
        if over.max(under) >= over.min(under) * RATIO_FACTOR && !was_omitted {
            let text = tr!(
                "The ratio changes from {0} to {1}, and the billed energy changes with it. Check \
                 the transformer's nameplate.",
                old_text,
                new_text
            );
            let doubt = Doubt::mistake(DoubtCode::RatioJump, text);
            self.raise_about(meter, from, Some(doubt));
        }
    }

    fn raise_about(&mut self, meter: MeterId, at: DeliveryInterval, doubt: Option<Doubt>) {
        let owner = || directory::owner(meter, at, self.park);
        let named = doubt.map(|mut doubt| {
            doubt.text = tr!("meter {0} ({1}): {2}", meter, owner(), doubt.text);
            doubt.of_meter(meter)
        });
        self.raise(named);
    }
}

/// A setup as labeled values.
fn attributes(meter: MeterId, setup: &MeterSetup) -> [(String, String); 6] {
    let text = |value: Option<String>| value.unwrap_or_else(|| ABSENT.to_owned());
    let clock = |quarter: u8| format!("{:02}:{:02}", quarter / 4, quarter % 4 * 15);
    let windows = setup.windows.iter().map(|window| {
        format!(
            "{} {}–{}",
            bands::name(window.band),
            clock(window.from_quarter),
            clock(window.until_quarter)
        )
    });
    let mode = if setup.periodic {
        tr!("read by hand")
    } else {
        tr!("15-minute readings")
    };

    [
        (
            tr!("Asset number of meter {}", meter),
            text(setup.asset.clone()),
        ),
        (
            tr!("Plant code of meter {}", meter),
            text(setup.plant.clone()),
        ),
        (
            tr!("Parent of meter {}", meter),
            text(setup.parent.map(|it| it.to_string())),
        ),
        (tr!("Reading mode of meter {}", meter), mode),
        (
            tr!("Load profile of meter {}", meter),
            text(setup.profile.as_ref().map(|it| it.name.clone())),
        ),
        (
            tr!("Time-of-use hours of meter {}", meter),
            text(windows.reduce(|a, b| format!("{a}, {b}"))),
        ),
    ]
}
