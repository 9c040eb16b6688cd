//! The maximum demand that bills and reading sheets state.
//!
//! A load profile is smoother than a real load. A stated peak therefore becomes a margin above the
//! profile's peak of that month, which new equipment does not change.

use std::collections::BTreeMap;
use std::ops::Range;

use wattle_files::Series;
use wattle_formats::registration::MeterKind::{Import, Load};
use wattle_market::interval::{DeliveryInterval, LocalMonth};

use super::Park;
use super::meters::{is_curve, kind_of};
use crate::notes::{Note, NoteKind};
use crate::point::{DAY, net_sum};
use crate::prices::Prices;

/// The watt-hours of each month's highest interval.
pub(super) type StatedPeaks = BTreeMap<LocalMonth, i64>;

/// The peaks of the months for which all of a connection's meters of consumption state one. An
/// import meter makes its load meters irrelevant.
pub(super) fn stated_peaks(meters: &[&Series], prices: &Prices) -> StatedPeaks {
    let of = |kind| Vec::from_iter(meters.iter().filter(|it| kind_of(it) == kind));
    let peaks_of = |kind| sum(of(kind).into_iter().map(|it| monthly_peaks(it, prices)));
    let imported = peaks_of(Import);
    if imported.is_empty() {
        peaks_of(Load)
    } else {
        imported
    }
}

/// The sums in the months that all of them have.
pub(super) fn sum(all: impl Iterator<Item = StatedPeaks>) -> StatedPeaks {
    let add = |sums: StatedPeaks, more: StatedPeaks| {
        let both = sums.into_iter();
        both.filter_map(|(month, sum)| Some((month, sum + more.get(&month)?)))
            .collect()
    };
    all.reduce(add).unwrap_or_default()
}

/// A period belongs to the month in which its middle lies. A curve shows its peaks itself.
fn monthly_peaks(series: &Series, prices: &Prices) -> StatedPeaks {
    let mut peaks = StatedPeaks::new();
    if is_curve(series) {
        return peaks;
    }
    for period in series.periods() {
        if let Some(watts) = period.demand_w.filter(|it| *it > 0) {
            let month = prices.days.month(period.first.plus(period.intervals() / 2));
            let peak = peaks.entry(month).or_default();
            *peak = (watts.min(1 << 40) / DeliveryInterval::PER_HOUR as i64).max(*peak);
        }
    }
    peaks
}

impl Park {
    /// Gives the points and the utility's meter the margins that lead to the stated peaks. `own`
    /// has those of the first points, in their order.
    pub(super) fn state_demand(
        &mut self,
        own: &[StatedPeaks],
        main: &StatedPeaks,
        prices: &Prices,
    ) {
        if main.is_empty() && own.iter().all(StatedPeaks::is_empty) {
            return;
        }
        let count = self.len();
        let mut imports = net_sum(&self.points, count);
        for (import, excess) in imports.iter_mut().zip(self.excess.readings(count)) {
            *import -= excess.load;
        }

        let months = self.months(prices);
        let mut margins = vec![Vec::new(); self.points.len()];
        let mut main_margins = Vec::new();
        let mut stated_months = 0;
        let mut has_summed_peaks = false;
        for (month, span) in &months {
            let peaks = self.points.iter().map(|point| {
                let imports = span.clone().map(|it| point.reading(it).net());
                imports.fold(0, i64::max)
            });
            let peaks = Vec::from_iter(peaks);
            let stated =
                Vec::from_iter((0..peaks.len()).map(|at| own.get(at)?.get(month).copied()));

            // A measured peak has no margin, and without a stated one, the points' peaks coincide.
            let profile_peak = imports[span.clone()].iter().copied().fold(0, i64::max);
            let stated_margin = main.get(month).map(|it| it - profile_peak);
            let own_margins = divide(&peaks, &stated, stated_margin);
            let summed = (!self.has_main_curve).then(|| own_margins.iter().sum());
            let main_margin = stated_margin.or(summed).unwrap_or(0);

            let is_stated = stated.iter().any(Option::is_some);
            stated_months += usize::from(is_stated || stated_margin.is_some());
            has_summed_peaks |= is_stated
                && stated_margin.is_none()
                && !self.has_main_curve
                && peaks.iter().filter(|it| **it > 0).count() > 1;

            let days = span.end.div_ceil(DAY);
            main_margins.resize(days, main_margin);
            for (all, margin) in margins.iter_mut().zip(own_margins) {
                all.resize(days, margin);
            }
        }

        self.excess.peak_margins = main_margins.into();
        for (point, margins) in self.points.iter_mut().zip(margins) {
            point.peak_margins = margins.into();
        }
        self.notes.push(Note::general(NoteKind::StatedDemand {
            stated_months,
            months: months.len(),
        }));
        self.notes
            .extend(has_summed_peaks.then(|| Note::general(NoteKind::SummedDemand)));
    }

    /// Each month, with the indexes of its intervals.
    fn months(&self, prices: &Prices) -> Vec<(LocalMonth, Range<usize>)> {
        let months = Vec::from_iter(self.intervals().map(|it| prices.days.month(it)));
        let mut end = 0;
        let spans = months.chunk_by(LocalMonth::eq).map(|run| {
            end += run.len();
            (run[0], end - run.len()..end)
        });
        spans.collect()
    }
}

/// Each point's margin. Those that state no peak share what is left of the main meter's margin, or
/// else the shared connection would seem to cost what the profile has smoothed away.
fn divide(peaks: &[i64], stated: &[Option<i64>], main_margin: Option<i64>) -> Vec<i64> {
    let points = || peaks.iter().zip(stated);
    let explained: i64 = points().filter_map(|(peak, it)| Some((*it)? - peak)).sum();
    let others: i64 = points().filter(|it| it.1.is_none()).map(|it| it.0).sum();
    let least = if explained == 0 { i64::MIN } else { 0 };
    let rest = main_margin.map_or(0, |it| (it - explained).max(least));

    let margin = |(peak, stated): (&i64, &Option<i64>)| {
        let share = i128::from(rest) * i128::from(*peak) / i128::from(others.max(1));
        stated.map_or(share as i64, |it| it - peak)
    };
    points().map(margin).collect()
}
