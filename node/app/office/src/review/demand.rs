//! The guards on a month's maximum demand.

use tr::tr;
use wattle_formats::registration::{MeterId, MeterKind};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_reports::labels::point_name;
use wattle_words::{moment, shown};

use super::statement::Statement;
use super::{Examiner, Impact};
use crate::plan::demand::below_mean;
use crate::plan::reading_rule::lead;
use crate::{Period, directory};

/// A reading period lies at most this far outside its month.
const PERIOD_REACH: u64 = 25 * DeliveryInterval::PER_DAY;

impl Examiner<'_> {
    pub(super) fn demand(&mut self, point: PointId, month: LocalMonth, watts: u32) {
        let Some(period) = moment::of_month(month, self.park.offset()) else {
            return;
        };

        // The history lacks a new ratio or device of the same plan.
        let changes_meter =
            |it: &Statement| matches!(it, Statement::Setup(_) | Statement::Restart(_));
        if !self.statements.iter().any(changes_meter) {
            self.compare_with_mean(point, period, watts);
        }

        let Some(old) = self.records.demand(month, point) else {
            return self.affects(period.0, Impact::Addition);
        };
        self.affects(period.0, Impact::Replacement);
        let label = tr!("Maximum demand of {0} in {1}, kW", point_name(point), month);
        self.change(label, shown::kwh(old.into()), shown::kwh(watts.into()));
    }

    fn compare_with_mean(&mut self, point: PointId, month: Period, watts: u32) {
        let park = self.park;
        let row = park.point(point);
        let last = row
            .and_then(|it| it.until)
            .map_or(month.1, |it| it.minus(1).min(month.1));
        let of_kind = |kind| {
            let all = park
                .registry
                .meters
                .iter()
                .filter(move |it| it.kind == kind);
            all.filter_map(move |it| park.installed(it.id))
        };
        let own = |kind| {
            Vec::from_iter(
                of_kind(kind)
                    .filter(|it| it.point(last) == Some(point))
                    .map(|it| it.meter),
            )
        };

        // A load meter beside a plant does not show what the point imports.
        let mut meters = own(MeterKind::Import);
        if meters.is_empty() && own(MeterKind::Generation).is_empty() {
            meters = own(MeterKind::Load);
        }
        let mut mean_w: i128 = meters
            .iter()
            .filter_map(|it| self.mean_power(*it, (month.0, last)))
            .sum();

        let consumers = of_kind(MeterKind::Load).chain(of_kind(MeterKind::Import));
        for child in
            consumers.filter(|it| it.setup(last).parent.is_some_and(|id| meters.contains(&id)))
        {
            let child_w = self.mean_power(child.meter, (month.0, last));
            mean_w -= child_w.unwrap_or(0);
            let label = tr!(
                "Mean load of sub-meter {0} ({1}), kW",
                child.meter,
                directory::owner(child.meter, last, park)
            );
            self.show(label, child_w.map_or_else(|| tr!("not read"), shown::kwh));
            self.note(tr!("This demand is billed as entered. Deduct the sub-meters' load first, if the lease says so."));
        }

        let doubt = below_mean(point, watts, mean_w, park);
        self.raise(
            doubt
                .zip(meters.first())
                .map(|(it, meter)| it.of_meter(*meter)),
        );
    }

    /// A meter's mean power in watts, between the readings nearest to a month's reading days.
    fn mean_power(&self, meter: MeterId, (first, last): Period) -> Option<i128> {
        let park = self.park;
        let mut history = self.planned_history(
            meter,
            (first, last.plus(PERIOD_REACH).min(park.now).max(first)),
        )?;
        history.keep_tenancy(last, park);

        let is_periodic = park.installed(meter)?.setup(last).periodic;
        let rule = park.registry.reading_rule(last).filter(|_| is_periodic);
        let nearest = |end: DeliveryInterval| {
            let rule = rule.filter(|_| end == end.last_of_month(park.offset()));
            let day = rule.map_or(end, |it| it.closing_day(end, park.offset()));
            history
                .known
                .registers
                .iter()
                .copied()
                .min_by_key(|it| it.interval.0.abs_diff(day.0))
        };

        let opening = nearest(first.minus(1))?;
        let usage = history.usage(opening, nearest(last)?)?;
        Some(
            usage
                .with_lead(lead(meter, opening.interval, park))
                .mean_w(),
        )
    }
}
