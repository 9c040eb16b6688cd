//! The rules of edition 10, and the plants' own feed-in prices
//! (docs/reference/rules/solar-sharing.md).

use super::periods::RULE_AHEAD_MAX;
use super::{EARLIEST, LATEST, ensure};
use crate::rows::in_force::InForce;
use crate::rows::parts;
use crate::rows::table::Table;
use crate::{Facts, State, table_number};
use bincode::{Decode, Encode};
use wattle_formats::record::{FeedInPrice, Record};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::{OwnFeedIn, PointTerms, SolarRules};
use wattle_market::units::Price;

/// The tables of edition 10.
#[derive(Debug, Clone)]
pub struct SolarSharing {
    start: Table<(), Start>,
    /// Each plant's own prices by their first interval. `None` is the park's.
    feed_in: Table<(PointId, DeliveryInterval), Option<Price>>,
    /// The rules as they were at each gate closure. A row lasts until the next one.
    pinned: InForce<SolarRules>,
}

parts!(SolarSharing {
    start,
    feed_in,
    pinned
});

#[derive(Debug, Clone, Copy, Encode, Decode)]
struct Start {
    /// The first interval of the rules.
    rules: DeliveryInterval,
    /// The first one in which untraded solar energy is certified.
    certificates: DeliveryInterval,
}

impl Default for SolarSharing {
    fn default() -> SolarSharing {
        SolarSharing {
            start: Table::new(table_number::SOLAR_SHARING_FROM),
            feed_in: Table::new(table_number::FEED_IN_PRICES),
            pinned: InForce::new(table_number::SOLAR_PINS),
        }
    }
}

impl SolarSharing {
    /// The first interval of the rules, once edition 10 is recorded.
    pub fn from(&self) -> Option<DeliveryInterval> {
        self.start.get(&()).map(|start| start.rules)
    }

    /// All of the plants' own feed-in prices with their first intervals, by point.
    pub fn feed_in_prices(
        &self,
    ) -> impl Iterator<Item = (PointId, DeliveryInterval, Option<Price>)> {
        self.feed_in
            .iter()
            .map(|(&(point, from), price)| (point, from, *price))
    }

    /// A plant's own feed-in price, before it is limited to the park's prices.
    pub fn feed_in(&self, point: PointId, at: DeliveryInterval) -> Option<Price> {
        *self
            .feed_in
            .range((point, EARLIEST)..=(point, at))
            .next_back()?
            .1
    }

    /// The rules of an interval's initial settlement.
    pub(crate) fn pinned(&self, at: DeliveryInterval) -> SolarRules {
        self.pinned.at(at).cloned().unwrap_or_default()
    }

    pub(super) fn forget_pins_before(&mut self, next: DeliveryInterval) {
        self.pinned.forget_before(next);
    }
}

impl State {
    /// Starts the rules with the first month that is not locked. Sellers of a running park keep
    /// their certificates until the next month, so that they can still choose to leave the pool.
    pub(crate) fn start_solar_sharing(&mut self, first: DeliveryInterval) {
        let clock = self.clock();
        let is_new = self
            .billing
            .from()
            .is_none_or(|from| from == self.billing.open())
            && self.pins.is_empty(EARLIEST..clock.next_settlement);
        let next_month = self
            .current_interval()
            .last_of_month(self.registry.utc_offset_minutes())
            .next();

        let start = Start {
            rules: first,
            certificates: if is_new { first } else { next_month.max(first) },
        };
        self.billing.solar.start.insert((), start);
    }

    /// Whether edition 10 applies to an interval.
    pub fn shares_solar(&self, at: DeliveryInterval) -> bool {
        self.billing.solar.from().is_some_and(|from| from <= at) && self.pool_rule(at).is_metered()
    }

    pub(crate) fn set_feed_in_price(
        &mut self,
        record: &Record,
        event: u64,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let FeedInPrice {
            point,
            from,
            price,
            reason,
            ..
        } = record.feed_in_price().ok_or(Rejection::RecordInvalid)?;
        let row = self
            .registry
            .points()
            .get(&point)
            .ok_or(Rejection::UnknownPoint)?;
        let horizon = self
            .current_interval()
            .max(self.billing.open())
            .plus(RULE_AHEAD_MAX);
        ensure(self.shares_solar(from), Rejection::LeasesInactive)?;
        ensure(from <= horizon.max(row.from), Rejection::TooFarAhead)?;
        ensure(
            from == row.from || self.starts_billing_month(from),
            Rejection::BillingStart,
        )?;
        self.billing.check_unlocked(from)?;

        // A plant's first price, from its own start, changes nothing that its owner relied on.
        let own = (point, EARLIEST)..=(point, LATEST);
        let is_first = from == row.from
            && self.billing.solar.feed_in.range(own).next().is_none()
            && self.pins.point(from, point).is_none();
        let is_unchanged = self.billing.solar.feed_in(point, from) == price;

        self.billing.solar.feed_in.insert((point, from), price);
        if !is_first && !is_unchanged {
            self.report_backdated(FeedInPrice::NAME, from, Some(point), event, &reason, facts);
        }
        Ok(())
    }

    /// Pins the rules at a gate closure, where `excluded` are the hand-read points that stay out of
    /// the pool by default.
    pub(crate) fn pin_solar_rules(
        &mut self,
        at: DeliveryInterval,
        terms: &[(PointId, PointTerms)],
        excluded: impl Iterator<Item = PointId>,
    ) {
        if !self.shares_solar(at) {
            return;
        }

        let offset = self.registry.utc_offset_minutes();
        let has_left = |(point, terms): &&(PointId, PointTerms)| {
            let given = self.registry.instructions().get(point);
            let chosen = PointTerms {
                enrolled: given.is_none_or(|terms| terms.enrolled),
                ..*terms
            };
            !self
                .trading
                .schedules
                .apply(*point, at, offset, chosen)
                .enrolled
        };
        let mut rules = self.solar_rules(at, excluded);
        rules.withholders = terms
            .iter()
            .filter(has_left)
            .map(|(point, _)| *point)
            .collect();

        if self.billing.solar.pinned.at(at) != Some(&rules) {
            self.billing.solar.pinned.set(at, rules);
        }
    }

    /// The rules of an interval's final settlement. Only the choice to leave the pool stays pinned.
    pub(crate) fn final_solar_rules(&self, at: DeliveryInterval) -> SolarRules {
        if !self.shares_solar(at) {
            return SolarRules::default();
        }

        let mut rules = self.solar_rules(at, self.finally_excluded_points(at));
        let pinned = self.billing.solar.pinned.at(at);
        rules.withholders = pinned
            .map(|pinned| pinned.withholders.clone())
            .unwrap_or_default();
        rules
    }

    fn solar_rules(
        &self,
        at: DeliveryInterval,
        excluded: impl Iterator<Item = PointId>,
    ) -> SolarRules {
        let solar = &self.billing.solar;
        let landlord = self.months.terms_at(at).map(|terms| terms.residue_owner);
        let points = self.registry.points().iter();
        let own = points.filter(|(id, point)| {
            Some(point.participant) == landlord && self.is_landlords_plant(**id, at)
        });
        let own = Vec::from_iter(own.map(|(id, _)| *id));

        let mut rules = SolarRules {
            is_active: true,
            certifies_untraded: solar
                .start
                .get(&())
                .is_some_and(|start| start.certificates <= at),
            non_bidders: excluded.chain(own.iter().copied()).collect(),
            ..SolarRules::default()
        };
        rules.non_bidders.sort_unstable();
        rules.non_bidders.dedup();

        let mut priced = Vec::from_iter(solar.feed_in.iter().map(|((point, _), _)| *point));
        priced.dedup();
        let price = |point| {
            Some(OwnFeedIn::new(
                point,
                solar.feed_in(point, at)?,
                !own.contains(&point),
            ))
        };
        rules.feed_in = priced.into_iter().filter_map(price).collect();
        rules
    }
}
