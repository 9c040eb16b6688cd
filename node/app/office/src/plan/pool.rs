//! What a tenant forgoes by leaving the surplus pool or limiting its price.
//!
//! Limits cannot move the pool price, so they can only remove trades.

use tr::tr;
use wattle_client::api::{RegisteredPoint, SettledLine};
use wattle_formats::event::{Action, ScheduleEntry};
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::PostingKind;
use wattle_market::units::Price;
use wattle_reports::checks::price::{PoolForecast, grid_price, source_text};
use wattle_reports::trading::with_uplift;
use wattle_words::shown;

use super::Plan;
use super::order::grid_alternative;
use crate::Park;

/// The local hours in which solar energy is expected in the pool.
const DAYTIME: std::ops::Range<u8> = 8..16;

/// A point's standing instruction and its weekly schedule, which takes precedence.
#[derive(Debug, Clone)]
pub struct Participation {
    point: RegisteredPoint,
    schedule: Vec<ScheduleEntry>,
}

impl Participation {
    /// The settings that apply now.
    pub fn new(point: &RegisteredPoint, schedule: &[ScheduleEntry]) -> Participation {
        Participation {
            point: point.clone(),
            schedule: schedule.to_vec(),
        }
    }

    /// Whether the settings after these actions exclude any trade.
    pub fn is_limited_by(&self, actions: &[Action]) -> bool {
        let Participation {
            point, schedule, ..
        } = self.after(actions);
        !point.enrolled
            || point.ask_limit > Price::ZERO
            || point.bid_limit.is_some()
            || !schedule.is_empty()
    }

    /// Plans new settings. The preview has the trades that they exclude in the coming week, and
    /// those of `last_week` that they would have excluded.
    pub fn change(
        &self,
        actions: &[Action],
        last_week: &[SettledLine],
        pool: &dyn PoolForecast,
        park: Park<'_>,
    ) -> Plan {
        let new = self.after(actions);
        let mut plan = Plan::of(actions.iter().cloned());
        let can_sell = self.point.point.generation_w > 0;
        let mut points = park.registry.points.iter().map(|row| &row.point);
        let can_buy = points.any(|it| it.id != self.point.point.id && it.generation_w > 0)
            || park
                .registry
                .neighborhood
                .as_ref()
                .is_some_and(|it| it.has_plant);
        for (side, is_possible, label) in [
            (Side::Buy, can_buy, tr!("Purchases forgone")),
            (Side::Sell, can_sell, tr!("Sales forgone")),
        ] {
            if is_possible && let Some(text) = self.expected_loss(&new, side, pool, park) {
                plan.show(label, text);
            }
        }
        let own = last_week
            .iter()
            .filter(|it| it.point == self.point.point.id);
        let (energy, gain) = own
            .filter_map(|line| self.past_loss(&new, line, park))
            .fold((0, 0), |sum, part| (sum.0 + part.0, sum.1 + part.1));
        if energy > 0 {
            let text = tr!(
                "you would have missed {0} kWh of trades, which gained {1} over grid prices",
                shown::short_kwh(energy),
                shown::money(gain)
            );
            plan.show(tr!("In the last 7 days"), text);
        }
        plan
    }

    fn after(&self, actions: &[Action]) -> Participation {
        let mut new = self.clone();
        for action in actions {
            match action {
                Action::SetStandingInstruction {
                    enrolled,
                    ask_limit,
                    bid_limit,
                    ..
                } => {
                    new.point.enrolled = *enrolled;
                    new.point.ask_limit = *ask_limit;
                    new.point.bid_limit = *bid_limit;
                }
                Action::SetSchedule { entries, .. } => new.schedule.clone_from(entries),
                _ => {}
            }
        }
        new
    }

    /// Whether the point trades at a pool price. A buyer's limit includes wheeling.
    fn accepts(&self, at: DeliveryInterval, side: Side, price: Price, park: Park<'_>) -> bool {
        let standing = (
            self.point.enrolled,
            self.point.ask_limit,
            self.point.bid_limit,
        );
        let entry = self.schedule.iter().find(|it| it.fits(at, park.offset()));
        let (is_enrolled, ask, bid) =
            entry.map_or(standing, |it| (it.enrolled, it.ask_limit, it.bid_limit));
        is_enrolled
            && match side {
                Side::Buy => bid.is_none_or(|bid| price.0 + wheeling(at, park).0 <= bid.0),
                Side::Sell => ask == Price::ZERO || ask <= price,
            }
    }

    fn expected_loss(
        &self,
        new: &Participation,
        side: Side,
        pool: &dyn PoolForecast,
        park: Park<'_>,
    ) -> Option<String> {
        let first = park.next_open().max(self.point.point.from);
        let hours = (0..7 * 24).map(|hour| first.plus(hour * DeliveryInterval::PER_HOUR));
        let is_daytime = |at: &DeliveryInterval| {
            DAYTIME.contains(&(LocalQuarter::of(*at, park.offset()).quarter_of_day / 4))
        };

        let lost_margin = |at| {
            let expected = pool.expected(at)?;
            let price = expected.price;
            let grid = grid_alternative(self.point.point.id, at, side, park)?;
            let margin = match side {
                Side::Buy => grid.0 - price.0,
                Side::Sell => price.0 - grid.0,
            };
            (margin > 0
                && self.accepts(at, side, price, park)
                && !new.accepts(at, side, price, park))
            .then(|| match side {
                Side::Buy => {
                    margin
                        + grid_price(self.point.point.id, at, (park.registry, park.genesis))
                            .map_or(0, |retail| self.uplift(retail, at, park))
                }
                Side::Sell => margin,
            })
            .map(|margin| (margin, expected.source))
        };

        let (margins, sources): (Vec<i64>, Vec<_>) =
            hours.filter(is_daytime).filter_map(lost_margin).unzip();
        let mean = margins
            .iter()
            .sum::<i64>()
            .checked_div(margins.len() as i64)?;
        let loss = tr!(
            "about {0} CNY on each kWh that you would trade, in {1} of next week's {2} daytime \
             hours",
            shown::average(Price(mean)),
            margins.len(),
            7 * DAYTIME.len()
        );
        Some(tr!("{0} ({1})", loss, source_text(sources)?))
    }

    /// The loss uplift that a purchase within the park avoids.
    fn uplift(&self, retail: Price, at: DeliveryInterval, park: Park<'_>) -> i64 {
        with_uplift(retail, self.point.point.participant, at, park.registry).0 - retail.0
    }

    /// The energy and gain of a past pool trade that only the new settings exclude.
    fn past_loss(
        &self,
        new: &Participation,
        settled: &SettledLine,
        park: Park<'_>,
    ) -> Option<(i128, i128)> {
        let at = settled.interval;
        let pool = &settled.last()?.line.pool;
        let postings = settled.postings().filter(|it| it.kind == PostingKind::Pool);
        let sold = pool.green.0 + pool.other.0 + pool.long.0 - pool.need.0 - pool.short.0;
        let price = Price(
            postings
                .map(|it| it.amount.0)
                .sum::<i64>()
                .checked_div(sold)?,
        );
        let side = if sold > 0 { Side::Sell } else { Side::Buy };

        if !self.accepts(at, side, price, park) || new.accepts(at, side, price, park) {
            return None;
        }

        let terms = park.registry.terms_of(settled.point, at, park.genesis);
        let parts = [
            (
                pool.green,
                price.0 - settled.feed_in.unwrap_or(terms.feed_in).0,
            ),
            (pool.other, price.0 - terms.export.0),
            (
                pool.need,
                settled.retail.0 + self.uplift(settled.retail, at, park)
                    - terms.wheeling.0
                    - price.0,
            ),
        ]
        .map(|(energy, margin)| (i128::from(energy.0), i128::from(margin)));
        Some((
            parts.iter().map(|it| it.0).sum(),
            parts.iter().map(|it| it.0 * it.1).sum(),
        ))
    }
}

/// What the landlord should know about a battery of their own whose point is in the pool.
pub fn landlords_battery_warning(point: PointId) -> String {
    tr!(
        "the landlord's battery at point {0} is in the surplus pool, so tenants get part of its \
         saving; to keep all of it, run with the landlord's key: wattle pool set --point {0} \
         --leave",
        point.0
    )
}

fn wheeling(at: DeliveryInterval, park: Park<'_>) -> Price {
    park.registry
        .price_schedule(park.genesis)
        .uncapped_terms(at)
        .wheeling
}
