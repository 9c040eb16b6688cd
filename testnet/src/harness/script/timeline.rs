//! Generates a script's orders and readings one interval at a time.

use std::ops::{Range, RangeInclusive};

use wattle_formats::event::{Action, OrderItem, Reading};
use wattle_formats::limits::ITEMS_MAX;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::WattHours;

use super::{MINUTE_MS, Script, Step};
use crate::harness::keyring::Signer;
use crate::harness::profile::{PARK_UTC_OFFSET_MINUTES, PointProfile};
use crate::harness::strategy::{self, TenantOutlook};

/// Yields each interval with the steps that are signed a minute after its start.
pub(super) struct Timeline<'a> {
    script: &'a Script<'a>,
    points_by_tenant: Vec<Vec<&'a PointProfile>>,
    delivery: Range<u64>,
    remaining: RangeInclusive<u64>,
    /// The first interval whose readings have not been signed.
    unread: u64,
    registers: Vec<WattHours>,
}

impl<'a> Timeline<'a> {
    pub(super) fn new(script: &'a Script<'a>) -> Self {
        let first = script.profile.first_interval;
        let end = first.0 + script.profile.intervals;
        Self {
            script,
            points_by_tenant: script.points_by_tenant(),
            delivery: first.0..end,
            remaining: first.minus(script.items_per_event.orders).0..=end,
            unread: first.0,
            registers: vec![WattHours::ZERO; script.profile.meters.len()],
        }
    }

    fn orders(&self, now: u64) -> Vec<(Signer, Action)> {
        let Script {
            profile,
            prices,
            items_per_event: lists,
            ..
        } = self.script;
        let first = now + lists.orders;
        if !(first - self.delivery.start).is_multiple_of(lists.orders) {
            return Vec::new();
        }
        let order = |point: &PointProfile, interval: DeliveryInterval| {
            let days = lists.days_known_before();
            let public = prices.public(interval);
            let outlook = TenantOutlook::days_before(days, profile, point, interval, public);
            strategy::order(point, &outlook).map(|planned| OrderItem {
                point: point.point,
                interval,
                side: planned.side,
                quantity: planned.quantity,
                limit: planned.limit,
            })
        };
        let mut actions = Vec::new();
        for (tenant, points) in self.points_by_tenant.iter().enumerate() {
            let mut orders = Vec::new();
            for interval in first..self.delivery.end.min(first + lists.orders) {
                let interval = DeliveryInterval(interval);
                orders.extend(points.iter().filter_map(|point| order(point, interval)));
            }
            for list in orders.chunks(ITEMS_MAX) {
                actions.push((Signer::Tenant(tenant), Action::PlaceOrders(list.to_vec())));
            }
        }
        actions
    }

    /// The treasurer approves each month on the 4th of the next.
    fn approval(&self, now: DeliveryInterval) -> Option<(Signer, Action)> {
        let last = now.minus(3 * DeliveryInterval::PER_DAY + 1);
        let is_due = self.script.has_default_rules
            && self.delivery.contains(&last.0)
            && last == last.last_of_month(PARK_UTC_OFFSET_MINUTES);
        let month = LocalMonth::of(last, PARK_UTC_OFFSET_MINUTES);
        is_due.then_some((Signer::Treasurer, Action::ApproveMonth { month }))
    }

    fn readings(&mut self, now: u64) -> Vec<(Signer, Action)> {
        if now
            < self
                .delivery
                .end
                .min(self.unread + self.script.items_per_event.readings)
        {
            return Vec::new();
        }
        let ended = DeliveryInterval(self.unread)..DeliveryInterval(now);
        self.unread = now;
        let mut actions = Vec::new();
        for (place, meter) in self.script.profile.meters.iter().enumerate() {
            let register = &mut self.registers[place];
            let mut readings = Vec::new();
            for (&interval, energy) in meter.energy.range(ended.clone()) {
                register.0 += energy.0;
                readings.push(Reading {
                    interval,
                    register: *register,
                });
            }
            if !readings.is_empty() && Some(meter.building) != self.script.metered {
                actions.push((Signer::Meter(place), Action::SubmitReadings(readings)));
            }
        }
        actions
    }
}

impl Iterator for Timeline<'_> {
    type Item = (DeliveryInterval, Vec<Step>);

    fn next(&mut self) -> Option<Self::Item> {
        let now = DeliveryInterval(self.remaining.next()?);
        let at = now.start().plus_millis(MINUTE_MS);
        let actions = self
            .orders(now.0)
            .into_iter()
            .chain(self.readings(now.0))
            .chain(self.approval(now));
        let steps = actions.map(|(signer, action)| Step { at, signer, action });
        Some((now, steps.collect()))
    }
}
