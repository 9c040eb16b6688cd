//! Joins the files of the same meters by period.

use tr::tr;
use wattle_formats::registration::MeterKind::{Export, Generation, Import, Load};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;

use crate::answer::Answer;
use crate::series::stated_bands;
use crate::{
    BillingRead, Clock, DuplicatePolicy, FileError, MeterFile, ReadOptions, Readings, Reason,
    Series, Total, Totals, Values, findings, multiplier,
};

/// Power is rounded to watt-hours with a carry, so two files can round one interval differently.
const ROUNDING_WH: u64 = 1;

/// How the values of two series compare where both have one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Overlap {
    /// The number of values that are equal, other than zeros.
    pub equal: usize,
    /// The number of values that differ.
    pub differing: usize,
}

impl MeterFile {
    /// Adds the readings of a file that was given after this one. Each of its series continues the
    /// series of the same meter, if there is one.
    ///
    /// # Errors
    /// A question if the files have different values for one time, unless `options` choose the
    /// first or the last, or if a meter has a curve in one file and totals in the other.
    pub fn join(&mut self, later: &MeterFile, options: &ReadOptions) -> Result<(), FileError> {
        self.clock.extend(&later.clock);
        let continued = Vec::from_iter(later.series.iter().map(|it| self.continued_by(it, later)));
        let mut places = Vec::new();
        for (series, place) in later.series.iter().zip(continued) {
            places.push(place.unwrap_or(self.series.len()));
            match place {
                Some(place) => self.series[place].join(series, options, &self.clock)?,
                None => self.series.push(series.clone()),
            }
        }
        for mut flag in later.flags.iter().cloned() {
            flag.series = flag.series.and_then(|it| places.get(it).copied());
            if !self.flags.contains(&flag) {
                self.flags.push(flag);
            }
        }
        Ok(())
    }

    /// Moves some series, with their flags, to a file of their own.
    pub fn split_off(&mut self, is_moved: impl Fn(&Series) -> bool) -> MeterFile {
        let mut moved = MeterFile {
            clock: self.clock.clone(),
            ..MeterFile::default()
        };
        let mut places = Vec::new();
        for series in std::mem::take(&mut self.series) {
            let is_moved = is_moved(&series);
            let file = if is_moved { &mut moved } else { &mut *self };
            places.push((is_moved, file.series.len()));
            file.series.push(series);
        }
        for mut flag in std::mem::take(&mut self.flags) {
            let place = flag.series.and_then(|it| places.get(it).copied());
            flag.series = place.map(|it| it.1);
            match place {
                Some((true, _)) => moved.flags.push(flag),
                _ => self.flags.push(flag),
            }
        }
        moved
    }

    /// Compares the series that [`MeterFile::join`] would join.
    #[must_use]
    pub fn overlap(&self, other: &MeterFile) -> Overlap {
        let mut overlap = Overlap::default();
        for series in &other.series {
            let Some(own) = self.continued_by(series, other).map(|it| &self.series[it]) else {
                continue;
            };
            if !own.overlaps(series) {
                continue;
            }
            let mut count = |first: WattHours, second: WattHours| {
                if is_equal(first, second) {
                    overlap.equal += usize::from(first.0 > 0);
                } else {
                    overlap.differing += 1;
                }
            };
            match (&own.totals, &series.totals) {
                (Some(own), Some(other)) => {
                    for total in &other.periods {
                        overlapping(&own.periods, total)
                            .for_each(|it| count(it.energy, total.energy));
                    }
                }
                (None, None) if own.has_registers() == series.has_registers() => {
                    for (at, value) in series.values.readings().iter() {
                        let known = own.values.readings().get(at);
                        known.into_iter().for_each(|it| count(it, value));
                    }
                }
                _ => overlap.differing += series.values.readings().len(),
            }
        }
        overlap
    }

    /// The place of the series that one of another file continues. A meter's consumption is read
    /// as its import only in a file that has some export.
    fn continued_by(&self, series: &Series, file: &MeterFile) -> Option<usize> {
        let is_consumption =
            |it: &Series| it.is_same_meter(series) && matches!(it.kind, None | Some(Load | Import));
        let is_only =
            |file: &MeterFile| file.series.iter().filter(|it| is_consumption(it)).count() == 1;
        let all = || self.series.iter();
        all()
            .position(|it| it.is_same_meter(series) && it.kind == series.kind)
            .or_else(|| {
                let place = all().position(is_consumption)?;
                let kinds = [series.kind, self.series[place].kind];
                let has_export = all()
                    .chain(&file.series)
                    .any(|it| it.is_same_meter(series) && it.kind == Some(Export));
                let is_alike = kinds.contains(&None) || has_export;
                (is_consumption(series) && is_alike && is_only(self) && is_only(file))
                    .then_some(place)
            })
    }
}

impl Series {
    fn has_registers(&self) -> bool {
        matches!(self.values, Values::Register(_))
    }

    fn overlaps(&self, other: &Series) -> bool {
        let own = self.values.readings();
        let other = other.values.readings();
        own.first() <= other.last() && other.first() <= own.last()
    }

    fn join(
        &mut self,
        later: &Series,
        options: &ReadOptions,
        clock: &Clock,
    ) -> Result<(), FileError> {
        let title = self.shown_title();
        let keeps_later = |at: DeliveryInterval| {
            if options.resolves_conflicts {
                Ok(options.repeated == DuplicatePolicy::Last)
            } else {
                Err(Reason::question(
                    tr!(
                        "two files have different values for {0} at {1}",
                        title,
                        findings::at(clock, at)
                    ),
                    [Answer::First, Answer::Last],
                ))
            }
        };
        let is_curve = |it: &Series| it.values.usual_step() <= DeliveryInterval::PER_HOUR;
        let is_register = |it: &Series| it.has_registers() && it.totals.is_none();
        if is_register(self) && is_register(later) && self.multiplier == later.multiplier {
            let joined = union(self.values.readings(), later.values.readings(), |at, _| {
                keeps_later(at)
            })?;
            let mut fractions = later.demand_milliwatts.clone();
            for read in &self.reads {
                fractions.remove(&read.interval);
            }
            self.demand_milliwatts.append(&mut fractions);
            self.reads.extend(&later.reads);
            self.reads
                .retain(|it| joined.get(it.interval) == Some(it.register));
            self.reads.sort_by_key(|it| it.interval);
            self.reads.dedup_by_key(|it| it.interval);
            self.values = Values::Register(joined);
        } else if is_curve(self) && is_curve(later) {
            // The night that was added to a part of a day yields to what another file measured.
            let has_nights = options.zero_nights && matches!(self.kind, Some(Generation | Export));
            let joined = union(&*self.energies()?, &*later.energies()?, |at, values| {
                if has_nights && values.contains(&WattHours::ZERO) {
                    Ok(values[0] == WattHours::ZERO)
                } else {
                    keeps_later(at)
                }
            })?;
            (self.values, self.reads) = (Values::Energy(joined), Vec::new());
        } else if !is_curve(self) && !is_curve(later) {
            let mut periods = self.periods();
            for total in later.periods() {
                let is_known = |other: &Total| {
                    (other.first, other.last) == (total.first, total.last)
                        && is_equal(other.energy, total.energy)
                        && total.bands.is_none_or(|bands| other.bands == Some(bands))
                };
                let known = Vec::from_iter(overlapping(&periods, &total).copied());
                if known.is_empty() || !known.iter().all(is_known) && keeps_later(total.first)? {
                    periods.retain(|it| !known.contains(it));
                    periods.insert(periods.partition_point(|it| it.first < total.first), total);
                }
            }
            let multiplier = self.stated_multiplier();
            self.reads.clear();
            self.set_totals(Totals {
                periods,
                multiplier,
            });
        } else {
            return Err(Reason::Step(tr!(
                "{} has a curve in one file and totals in another; leave one kind of file out",
                title
            ))
            .into());
        }
        self.kind = match later.kind {
            Some(Import) => later.kind,
            _ => self.kind.or(later.kind),
        };
        self.interpolated.extend(&later.interpolated);
        self.interpolated.sort_unstable();
        self.interpolated.dedup();
        for alias in &later.aliases {
            if !self.aliases.contains(alias) {
                self.aliases.push(alias.clone());
            }
        }
        Ok(())
    }

    /// The sum of two series where both have a value, as of the inverters behind one meter. `None`
    /// unless both are curves of energy, or both are totals.
    #[must_use]
    pub fn plus(&self, other: &Series) -> Option<Series> {
        if self.stated_multiplier() != other.stated_multiplier() {
            return None;
        }
        let mut sum = self.clone();

        if let Some((own, more)) = self.totals.as_ref().zip(other.totals.as_ref()) {
            let periods = own.periods.iter().filter_map(|total| {
                let same = overlapping(&more.periods, total)
                    .find(|it| (it.first, it.last) == (total.first, total.last))?;
                Some(add_totals(*total, *same))
            });
            sum.set_totals(Totals {
                periods: periods.collect(),
                multiplier: own.multiplier,
            });
        } else if let (Values::Energy(own), Values::Energy(more)) = (&self.values, &other.values) {
            let mut energies = Readings::with_capacity(own.len());
            for (at, energy) in own
                .iter()
                .filter_map(|(at, it)| Some((at, add(it, more.get(at)?))))
            {
                energies.push_at(at, energy.0);
            }
            sum.values = Values::Energy(energies);
            sum.interpolated.extend(&other.interpolated);
            sum.interpolated.sort_unstable();
        } else {
            return None;
        }

        Some(sum).filter(|it| !it.values.readings().is_empty())
    }

    /// Sums each run of totals in which one has energy in a band without hours, as a weekend's 谷
    /// has where the tariff calls those hours 深谷. Such a run is then billed as its monthly reading
    /// would be. `continues` says whether a total may join the one before it.
    ///
    /// Returns `None` if nothing needs to be summed.
    pub fn summed_for_bands(
        &self,
        band_at: impl Fn(DeliveryInterval) -> u8,
        continues: impl Fn(&Total) -> bool,
    ) -> Option<Series> {
        let totals = self.totals.as_ref()?;
        let lacks_hours = |total: &Total| {
            let has_hours = |band| {
                (total.first.0..=total.last.0).any(|at| band_at(DeliveryInterval(at)) == band)
            };
            (0..)
                .zip(total.bands.unwrap_or_default())
                .any(|(band, energy)| energy.0 > 0 && !has_hours(band))
        };
        let is_run = |a: &Total, b: &Total| {
            a.bands.and(b.bands).is_some() && a.last.next() == b.first && continues(b)
        };

        let mut periods = Vec::new();
        for run in totals.periods.chunk_by(is_run) {
            if run.iter().any(lacks_hours) {
                periods.extend(run.iter().copied().reduce(add_totals));
            } else {
                periods.extend(run);
            }
        }

        (periods.len() < totals.periods.len()).then(|| {
            let mut summed = self.clone();
            summed.set_totals(Totals {
                periods,
                multiplier: totals.multiplier,
            });
            summed
        })
    }

    fn read_at(&self, at: DeliveryInterval) -> Option<&BillingRead> {
        let place = self.reads.binary_search_by_key(&at, |it| it.interval);
        self.reads.get(place.ok()?)
    }

    /// The maximum demand that was read with a register, times the multiplier.
    fn demand_w(&self, at: DeliveryInterval) -> Option<i64> {
        let fraction = self.demand_milliwatts.get(&at).copied().unwrap_or(0);
        let milliwatts = self.read_at(at)?.demand_w?.saturating_mul(1_000);
        let milliwatts = milliwatts.saturating_add(fraction.into());
        Some(multiplier::apply(milliwatts, self.multiplier) / 1_000)
    }

    /// Each band's energy between two consecutive registers.
    fn band_advances(
        &self,
        before: DeliveryInterval,
        after: DeliveryInterval,
    ) -> Option<[WattHours; 5]> {
        let read = self.read_at(after)?;
        let opening = self
            .read_at(before)
            .and_then(|it| stated_bands(it.bands))
            .or(read.previous_bands);

        let advances = opening.zip(stated_bands(read.bands)).map(|(old, new)| {
            std::array::from_fn(|band| {
                WattHours(multiplier::apply(
                    new[band].0 - old[band].0,
                    self.multiplier,
                ))
            })
        });
        advances
            .or(read.band_energy)
            .filter(|all| all.iter().all(|it| it.0 >= 0))
    }

    /// The totals, or the advances between registers, each with its bands if the file has those.
    #[must_use]
    pub fn periods(&self) -> Vec<Total> {
        if let Some(totals) = &self.totals {
            return totals.periods.clone();
        }
        let registers = self.values.readings();
        let pairs = registers.iter().zip(registers.iter().skip(1));
        pairs
            .filter(|(before, after)| before.1 <= after.1)
            .map(|(before, after)| Total {
                first: before.0.next(),
                last: after.0,
                bands: self.band_advances(before.0, after.0),
                demand_w: self.demand_w(after.0),
                energy: WattHours(multiplier::apply(after.1.0 - before.1.0, self.multiplier)),
            })
            .collect()
    }
}

fn add(own: WattHours, more: WattHours) -> WattHours {
    WattHours(own.0.saturating_add(more.0))
}

/// The sum of two totals, from the start of the first to the end of the second.
fn add_totals(own: Total, more: Total) -> Total {
    let bands = own.bands.zip(more.bands);
    Total {
        first: own.first,
        last: more.last,
        energy: add(own.energy, more.energy),
        bands: bands.map(|(own, more)| std::array::from_fn(|band| add(own[band], more[band]))),
        demand_w: own.demand_w.max(more.demand_w),
    }
}

fn is_equal(first: WattHours, second: WattHours) -> bool {
    first.0.abs_diff(second.0) <= ROUNDING_WH
}

/// The sorted periods that share an interval with a total.
fn overlapping<'a>(
    periods: &'a [Total],
    total: &Total,
) -> impl Iterator<Item = &'a Total> + use<'a> {
    let start = periods.partition_point(|it| it.last < total.first);
    let end = periods.partition_point(|it| it.first <= total.last);
    periods[start..end].iter()
}

/// The values of both. `keeps_later` decides between two that differ.
fn union(
    earlier: &Readings,
    later: &Readings,
    keeps_later: impl Fn(DeliveryInterval, [WattHours; 2]) -> Result<bool, Reason>,
) -> Result<Readings, Reason> {
    let mut joined = Readings::with_capacity(earlier.len() + later.len());
    let mut rest = later.iter().peekable();
    for (at, mut value) in earlier.iter() {
        while let Some((before, other)) = rest.next_if(|it| it.0 < at) {
            joined.push_at(before, other.0);
        }
        if let Some((_, other)) = rest.next_if(|it| it.0 == at)
            && !is_equal(value, other)
            && keeps_later(at, [value, other])?
        {
            value = other;
        }
        joined.push_at(at, value.0);
    }
    rest.for_each(|(at, value)| joined.push_at(at, value.0));
    Ok(joined)
}
