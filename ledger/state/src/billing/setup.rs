//! Meter attributes and the hierarchy of sub-meters.

use super::{DAY, LATEST, ensure, keys};
use crate::readings::registers::{Break, Breaks};
use crate::{Facts, State};
use wattle_formats::limits::SUB_METER_DEPTH_MAX;
use wattle_formats::metering::{Amendment, MeterSetup, MeteringChange};
use wattle_formats::registration::{Meter, MeterId, MeterKind, Metering, Ratio};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::point::PointId;
use wattle_ordered::Map;

/// A sub-meter, its parent, and the first interval of that wiring.
type Link = (MeterId, MeterId, DeliveryInterval);

impl State {
    pub(crate) fn install_meter(
        &mut self,
        meter: &Meter,
        ratio: Ratio,
        setup: &MeterSetup,
        leaf: u64,
    ) -> Result<(), Rejection> {
        self.billing.require(meter.from)?;
        ensure(ratio.is_valid(), Rejection::RatioInvalid)?;
        self.check_setup(meter, meter.from, setup)?;
        self.register_meter(meter, leaf)?;
        if ratio != Ratio::ONE {
            let last = meter.register;
            let start = meter.register;
            let mut breaks = Breaks::default();
            breaks.set(meter.id, meter.from, Break { last, start, ratio });
            self.readings.put_breaks(&breaks);
        }
        self.billing
            .setups
            .insert((meter.id, meter.from), setup.clone());
        Ok(())
    }

    pub(crate) fn amend_meter(
        &mut self,
        amendment: &Amendment,
        leaf: u64,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let Amendment {
            meter: id,
            from,
            ratio,
            rated_w,
            ..
        } = *amendment;
        self.billing.require(from)?;
        let meter = self.registry.device(id).ok_or(Rejection::UnknownMeter)?;
        let meter = Meter { rated_w, ..meter };
        let now = self.current_interval();
        self.fairness.check_text(&amendment.reason)?;
        ensure(from >= meter.from, Rejection::ReadingTooOld)?;
        ensure(from <= now.plus(62 * DAY), Rejection::TooFarAhead)?;
        self.billing.check_unlocked(from)?;
        ensure(rated_w > 0, Rejection::RatingInvalid)?;
        ensure(ratio.is_valid(), Rejection::RatioInvalid)?;
        self.check_setup(&meter, from, &amendment.setup)?;
        let (breaks, first) = self.with_ratio(&meter, from, ratio)?;

        self.billing.check_unfrozen(id, first)?;
        let range = IntervalRange::new(first, now.max(from));
        let mut points = self.affected_points(&meter, range);
        let before = self.readings.breaks().of(id).at(from).ratio;
        self.readings.put_breaks(&breaks);
        self.registry.set_rating(id, rated_w);
        self.amend_identifiers(amendment);
        let later = self
            .billing
            .setups
            .range(keys(id, IntervalRange::new(from, LATEST)));
        for key in later.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.billing.setups.remove(&key);
        }
        self.billing
            .setups
            .insert((id, from), amendment.setup.clone());
        self.reset_rates(&meter);
        points.extend(self.affected_points(&meter, range));
        let change = MeteringChange::Meter {
            meter: id,
            before,
            after: ratio,
        };
        facts.extend(self.corrections(points, range, change, leaf, &amendment.reason));
        Ok(())
    }

    /// The meter's breaks with a corrected ratio, and the first interval that this changes.
    fn with_ratio(
        &self,
        meter: &Meter,
        from: DeliveryInterval,
        ratio: Ratio,
    ) -> Result<(Breaks, DeliveryInterval), Rejection> {
        let id = meter.id;
        let old = self.readings.breaks();

        // An amendment of the oldest open month covers all of its reading period.
        let is_oldest = from == self.billing.open();
        let start = if is_oldest {
            self.billing.first_unbilled(id).min(from)
        } else {
            from
        };
        let low = self.readings.earlier(id, start).next();
        let (read_at, register) = low.ok_or(Rejection::ReadingTooOld)?;

        let mut breaks = old.copy_of(id);
        let mut first = from;
        let wrong = old.of(id).at(from).ratio;
        if ratio != wrong {
            let restart = old
                .since(id, read_at.next())
                .take_while(|(at, _)| *at <= from)
                .last();
            first = restart.map_or(read_at.next(), |(at, _)| at);
            self.billing.require(first)?;
            breaks.set(
                id,
                first,
                Break {
                    last: register,
                    start: register,
                    ratio,
                },
            );

            // Later resets and replacements inherited the wrong ratio.
            for (at, row) in old
                .since(id, first)
                .take_while(|(_, row)| row.ratio == wrong)
            {
                breaks.set(id, at, Break { ratio, ..row });
            }
        }

        let chain: Vec<_> = self.readings.since(id, read_at).collect();
        self.check_chain(&breaks, meter, &chain)?;
        Ok((breaks, first))
    }

    fn check_setup(
        &self,
        meter: &Meter,
        from: DeliveryInterval,
        setup: &MeterSetup,
    ) -> Result<(), Rejection> {
        ensure(setup.is_valid(), Rejection::MeterSetupInvalid)?;
        let Some(parent) = setup.parent else {
            return Ok(());
        };
        let fits = self.registry.meters().get(&parent).is_some_and(|parent| {
            // A one-way meter does not see what a plant behind it exports.
            let is_load = parent.kind == MeterKind::Load && !meter.kind.is_credit();
            parent.from <= from && (is_load || parent.kind == MeterKind::Import)
        });
        let point = self.registry.tenancy().point_of(meter, from);
        let is_main = self.registry.boundary().get(meter.id).is_some();
        let mut links = self.links();
        let is_replaced = |since: DeliveryInterval| since.max(self.billing.open()) >= from;
        links.retain(|(child, _, since)| *child != meter.id || !is_replaced(*since));
        links.push((meter.id, parent, from));
        let is_shallow = depths(&links)
            .values()
            .all(|depth| *depth <= SUB_METER_DEPTH_MAX);
        ensure(
            fits && !is_main && self.import_sign(meter, point) != 0 && is_shallow,
            Rejection::ParentInvalid,
        )
    }

    /// All links from a sub-meter to its parent that apply in some unclosed interval.
    pub(super) fn links(&self) -> Vec<Link> {
        let setups = &self.billing.setups;
        let open = self.billing.open();
        let links = setups.iter().filter_map(|(&(meter, from), setup)| {
            let parent = setup.parent?;
            let next = setups
                .range(keys(meter, IntervalRange::new(from, LATEST)))
                .nth(1);
            next.is_none_or(|((_, until), _)| *until > open)
                .then_some((meter, parent, from))
        });
        links.collect()
    }

    /// The sign of a meter's energy in its point's net import: 1, −1, or 0 if it is behind a
    /// connection meter.
    pub(super) fn import_sign(&self, meter: &Meter, point: PointId) -> i128 {
        let point = self.registry.points().get(&point);
        let is_behind = point.is_some_and(|point| point.metering == Metering::ConnectionMeter)
            && !matches!(meter.kind, MeterKind::Import | MeterKind::Export);
        if is_behind { 0 } else { direction(meter) }
    }

    /// The meter from which a sub-meter is deducted in an interval.
    pub fn parent_meter(&self, meter: &Meter, at: DeliveryInterval) -> Option<&Meter> {
        let parent = self.billing.setup(meter.id, at)?.parent?;
        let point = self.registry.tenancy().point_of(meter, at);
        let parent = self.registry.meters().get(&parent);
        if self.import_sign(meter, point) != 0 {
            parent
        } else {
            None
        }
    }

    /// The point that pays for a meter's interval, or `None` while the unit is vacant.
    pub(super) fn occupant(&self, meter: &Meter, at: DeliveryInterval) -> Option<PointId> {
        let tenancy = self.registry.tenancy();
        let point = self.registry.points().get(&tenancy.point_of(meter, at))?;
        (point.from <= at && !tenancy.has_ended(point.id, at)).then_some(point.id)
    }
}

/// 1 for consumption, −1 for generation, discharge and export.
pub(super) fn direction(meter: &Meter) -> i128 {
    if meter.kind.is_credit() { -1 } else { 1 }
}

/// The number of meters above each sub-meter. A cycle exceeds the limit.
pub(super) fn depths(links: &[Link]) -> Map<MeterId, usize> {
    let mut depths: Map<MeterId, usize> = Map::new();
    for _ in 0..=SUB_METER_DEPTH_MAX {
        for (child, parent, _) in links {
            let below = depths.get(parent).map_or(1, |depth| depth + 1);
            let depth = depths.entry(*child).or_default();
            *depth = below.max(*depth);
        }
    }
    depths
}
