//! Compares a solar contract with the surplus pool, which applies without a contract.

use crate::checks::participant::ParticipantLabel;
use crate::checks::price::{ExpectedPrice, PoolHistory, PriceSource, grid_price};
use tr::tr;
use wattle_client::api::{ClearedInterval, Registry, SettledLine};
use wattle_formats::books::narrow;
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::MeterKind;
use wattle_formats::supply::SupplyOffer;
use wattle_market::calendar::DayKind;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::point::PointId;
use wattle_market::settlement::PostingKind;
use wattle_market::units::{Money, Price, WattHours};
use wattle_words::document::Document;
use wattle_words::table::Table;
use wattle_words::{moment, shown};

use crate::trading::with_uplift;
use crate::usage::{Period, Span};

/// The quarters of the day that are compared: 06:00 to 18:00.
const DAYLIGHT: std::ops::Range<u64> = 24..72;

/// Compares a contract offer with the pool at the park's current prices.
#[derive(Debug, Clone, Copy)]
pub struct Comparison<'a> {
    offer: &'a SupplyOffer,
    registry: &'a Registry,
    genesis: &'a Genesis,
    now: DeliveryInterval,
    pool: Option<&'a PoolHistory>,
}

/// What a contract would have changed for a buyer in a past period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Estimate {
    /// The first and last interval with the buyer's data.
    pub period: (DeliveryInterval, DeliveryInterval),
    /// The energy that it would have delivered.
    pub delivered: WattHours,
    /// The cost with the contract less the cost without it.
    pub extra_cost: Money,
    /// Its least and greatest value, if it is unknown how much of the pool this plant supplied.
    pub extra_cost_range: Option<(Money, Money)>,
    /// The buyer's green share without and with the contract, in basis points. `None` unless its
    /// meters measured every interval.
    pub green_share_bp: Option<(i128, i128)>,
}

/// A buyer's fraction of the pool's supply: the plant's rating among all plants in the pool, times
/// the buyer's weight among the contract's buyers.
#[derive(Clone, Copy)]
struct SupplyShare {
    rating: i128,
    all_ratings: i128,
    weight: i128,
    all_weights: i128,
}

/// The contract's and the pool's price in one interval, if each delivers.
type Prices = (Option<Price>, Option<ExpectedPrice>);

impl<'a> Comparison<'a> {
    /// `now` is the current interval.
    pub fn new(
        offer: &'a SupplyOffer,
        registry: &'a Registry,
        genesis: &'a Genesis,
        now: DeliveryInterval,
    ) -> Self {
        Comparison {
            offer,
            registry,
            genesis,
            now,
            pool: None,
        }
    }

    /// Adds the pool's recent prices. Without them, its prices are estimated from ratings.
    #[must_use]
    pub fn with_pool(self, pool: &'a PoolHistory) -> Self {
        Comparison {
            pool: Some(pool),
            ..self
        }
    }

    fn offset(&self) -> i16 {
        self.genesis.body().utc_offset_minutes
    }

    /// The contract's price and wheeling charge for a buyer at this retail price.
    fn terms(&self, retail: Price, at: DeliveryInterval) -> Option<(Price, Price)> {
        let park = self.registry.terms_of(self.offer.plant, at, self.genesis);
        let wheeling = self
            .offer
            .wheeling
            .map_or(park.wheeling, |it| it.min(park.wheeling));
        Some((
            self.offer.price.bounded(retail, park.feed_in, wheeling)?,
            wheeling,
        ))
    }

    /// A buyer's daylight prices on each kind of day in the contract's next week. Kinds of days
    /// with equal prices share an entry.
    fn days(&self, buyer: PointId) -> Vec<(Vec<DayKind>, Vec<Prices>)> {
        let start = self.now.max(self.offer.from);
        let midnight = start.minus(LocalQuarter::of(start, self.offset()).quarter_of_day.into());
        let unknown = PoolHistory::default();
        let pool = self.pool.unwrap_or(&unknown);

        let mut all: Vec<(Vec<DayKind>, Vec<Prices>)> = Vec::new();
        for day in (1..=7).map(|later| midnight.plus(later * DeliveryInterval::PER_DAY)) {
            let kind = self.registry.kind_of_day(day, self.offset());
            if all.iter().any(|(kinds, _)| kinds.contains(&kind)) {
                continue;
            }
            let prices = Vec::from_iter(DAYLIGHT.map(|quarter| {
                let at = day.plus(quarter);
                let retail = grid_price(buyer, at, (self.registry, self.genesis));
                let own = retail.and_then(|retail| self.terms(retail, at));
                (
                    own.map(|(price, _)| price),
                    pool.expected(at, self.registry, self.genesis),
                )
            }));
            match all.iter_mut().find(|(_, other)| *other == prices) {
                Some((kinds, _)) => kinds.push(kind),
                None => all.push((vec![kind], prices)),
            }
        }
        all.sort_by_key(|(kinds, _)| !kinds.contains(&DayKind::Workday));
        all
    }

    /// The prices per kWh for each buyer, or for this one alone, and that buyer's estimate.
    pub fn document(&self, reader: Option<PointId>, estimate: Option<Estimate>) -> Document {
        let mut document = Document::new(tr!("Compared with the pool, which needs no contract"));
        if let Some(estimate) = estimate {
            document.text(estimate.sentence(self.offset()));
            if let Some(range) = estimate.range_sentence() {
                document.text(range);
            }
            if let Some(green) = estimate.green_sentence() {
                document.text(green);
            }
        }
        if self.has_hand_read_party() {
            document.text(tr!("A party's meter is read by hand, so the deliveries would be estimates from load profiles. Interval meters would measure them."));
        }
        let mut groups: Vec<(Vec<PointId>, _)> = Vec::new();
        let buyers = self.offer.buyers.iter().map(|(buyer, _)| *buyer);
        for buyer in buyers.filter(|it| reader.is_none_or(|own| own == *it)) {
            let days = self.days(buyer);
            match groups.iter_mut().find(|(_, other)| *other == days) {
                Some((buyers, _)) => buyers.push(buyer),
                None => groups.push((vec![buyer], days)),
            }
        }
        for (buyers, days) in &groups {
            if groups.len() > 1 {
                let names = buyers.iter().filter_map(|id| self.owner(*id));
                document.heading(Vec::from_iter(names).join(", "));
            }
            document.table(table(days));
        }
        document.notes([tr!(
            "Prices are in CNY/kWh, without wheeling. A positive difference favors the seller, and \
             a negative one the buyer. A contract is served before the pool, so the buyer may also \
             get more solar power."
        )]);
        let days = groups.iter().flat_map(|(_, days)| days);
        let mut pools = days
            .flat_map(|(_, prices)| prices)
            .filter_map(|(_, pool)| *pool);
        if pools.any(|it| it.source == PriceSource::Ratings) {
            document.notes([tr!(
                "A pool price with * is estimated from ratings, because the pool has not traded \
                 lately at that time and those grid prices. Any other is last week's."
            )]);
        } else {
            document.notes([tr!("Pool prices are last week's.")]);
        }
        document
    }

    fn has_hand_read_party(&self) -> bool {
        let at = self.offer.from.max(self.now);
        let is_party = |id| id == self.offer.plant || self.offer.buyers.iter().any(|it| it.0 == id);
        let mut meters = self.registry.billing.iter().flat_map(|it| &it.meters);
        meters.any(|it| it.point(at).is_some_and(is_party) && it.setup(at).periodic)
    }

    fn owner(&self, point: PointId) -> Option<String> {
        let row = self
            .registry
            .points
            .iter()
            .find(|it| it.point.id == point)?;
        Some(ParticipantLabel::of(self.registry, row.point.participant).to_string())
    }

    /// The period for [`Self::estimate`]: last month, or this one in a park that is younger.
    pub fn past_period(&self) -> (DeliveryInterval, DeliveryInterval) {
        let month = Period::of(Span::Month, self.now, self.offset());
        let first = self.genesis.body().first_interval.min(self.now);
        if first < month.first {
            (month.previous().first.max(first), month.previous().last)
        } else {
            (first, self.now)
        }
    }

    /// Recalculates a buyer's past intervals with the contract, using only data that the buyer may
    /// read: its own lines, the pool's volume and the public ratings. `None` if the pool never
    /// traded, because nothing is then known of the plant's output.
    pub fn estimate(
        &self,
        buyer: PointId,
        lines: &[SettledLine],
        market: &[ClearedInterval],
    ) -> Option<Estimate> {
        let share = self.share_of_supply(buyer)?;
        let with = |share| self.estimate_with(share, buyer, lines, market);
        let mut estimate = with(share)?;

        // Ratings say nothing of what a plant's owner uses itself, so any plant may have supplied
        // as little as half of its share.
        if share.rating < share.all_ratings {
            let ratings = [share.rating / 2, share.all_ratings.midpoint(share.rating)];
            let mut costs = Vec::from_iter(
                ratings
                    .into_iter()
                    .filter_map(|rating| Some(with(SupplyShare { rating, ..share })?.extra_cost)),
            );
            costs.push(estimate.extra_cost);
            estimate.extra_cost_range =
                costs.iter().copied().min().zip(costs.iter().copied().max());
        }
        Some(estimate)
    }

    fn estimate_with(
        &self,
        share: SupplyShare,
        buyer: PointId,
        lines: &[SettledLine],
        market: &[ClearedInterval],
    ) -> Option<Estimate> {
        let owner = self
            .registry
            .points
            .iter()
            .find(|it| it.point.id == buyer)?
            .point
            .participant;
        let own = Vec::from_iter(lines.iter().filter(|it| it.point == buyer));
        let part = share.rating * share.weight;
        let whole = share.all_ratings * share.all_weights;
        let mut delivered = 0;
        let mut extra_cost = 0;
        let mut gained = 0;
        let mut has_traded = false;
        for settled in &own {
            let (at, Some(run)) = (settled.interval, settled.last()) else {
                continue;
            };
            let need = run.line.tranches.need.0;
            let pooled = run.line.pool.need.0;
            let found = market.binary_search_by_key(&at, |it| it.interval);
            let volume = found
                .map_or(0, |index| market[index].pool_volume.0)
                .max(pooled);
            has_traded |= volume > 0;
            let Some((price, wheeling)) = self.terms(settled.retail, at) else {
                continue;
            };
            let [need, pooled, volume] = [need, pooled, volume].map(i128::from);
            let supplied = need.min(volume * part / whole);
            // The pool serves equal buyers in proportion, so this buyer's share gives the pool's
            // total demand.
            let still_pooled = match (need * volume).checked_div(pooled) {
                Some(demand) if demand > supplied => {
                    (need - supplied) * (volume - supplied) / (demand - supplied)
                }
                _ => 0,
            };
            let paid = settled.postings().filter(|it| it.kind == PostingKind::Pool);
            let paid: i128 = paid.map(|it| -i128::from(it.amount.0)).sum();
            let park = self.registry.terms_of(self.offer.plant, at, self.genesis);
            let pool_price = paid.checked_div(pooled).unwrap_or(0) + i128::from(park.wheeling.0);
            let retail = i128::from(with_uplift(settled.retail, owner, at, self.registry).0);
            delivered += supplied;
            gained += supplied + still_pooled - pooled;
            extra_cost += supplied * (i128::from(price.0 + wheeling.0) - retail)
                + (still_pooled - pooled) * (pool_price - retail);
        }
        has_traded.then_some(Estimate {
            period: (own.first()?.interval, own.last()?.interval),
            delivered: WattHours(narrow(delivered)),
            extra_cost: Money(narrow(extra_cost)),
            extra_cost_range: None,
            green_share_bp: green_shares(&own, gained),
        })
    }

    fn share_of_supply(&self, buyer: PointId) -> Option<SupplyShare> {
        let is_plant = |point: PointId| {
            let mut meters = self.registry.meters.iter();
            meters.any(|it| {
                it.point == point && matches!(it.kind, MeterKind::Generation | MeterKind::Export)
            })
        };
        let rating = |only: Option<PointId>| -> i128 {
            let plants = self.registry.points.iter().filter(|row| {
                let is_pooled = row.enrolled || row.scheduled.is_some();
                is_pooled && is_plant(row.point.id) && only.is_none_or(|it| it == row.point.id)
            });
            plants.map(|row| i128::from(row.point.generation_w)).sum()
        };
        let weight = |only: Option<PointId>| -> i128 {
            let buyers = self.offer.buyers.iter();
            let buyers = buyers.filter(|(id, _)| only.is_none_or(|it| it == *id));
            buyers.map(|(_, weight)| i128::from(*weight).max(1)).sum()
        };
        let share = SupplyShare {
            rating: rating(Some(self.offer.plant)),
            all_ratings: rating(None),
            weight: weight(Some(buyer)),
            all_weights: weight(None),
        };
        (share.rating * share.weight > 0).then_some(share)
    }
}

/// A buyer's green share as it was, and with `gained` more watt-hours of solar power.
fn green_shares(own: &[&SettledLine], gained: i128) -> Option<(i128, i128)> {
    let mut used = 0;
    let mut green = 0;
    for run in own.iter().filter_map(|it| it.last()) {
        if !run.line.actual {
            return None;
        }
        used += i128::from(run.line.load.0);
        green += i128::from(run.line.green.self_used.0 + run.line.cancelled.0);
    }

    let share = |energy: i128| shown::share(energy.clamp(0, used.max(0)), used);
    share(green).zip(share(green + gained))
}

impl Estimate {
    fn green_sentence(&self) -> Option<String> {
        let (without, with) = self.green_share_bp?;
        let [without, with] = [without, with].map(|it| shown::decimal(it, 100, 0));
        Some(if with == without {
            tr!("Your green share would have stayed at about {}%.", with)
        } else {
            tr!(
                "Your green share would have been about {0}% instead of {1}%.",
                with,
                without
            )
        })
    }

    fn range_sentence(&self) -> Option<String> {
        let [least, most] = <[Money; 2]>::from(self.extra_cost_range?).map(|cost| {
            let amount = shown::decimal(i128::from(cost.0).abs(), Money::YUAN.0.into(), 0);
            if cost > Money::ZERO {
                tr!("{} CNY more", amount)
            } else {
                tr!("{} CNY less", amount)
            }
        });
        Some(tr!(
            "This plant's part of the pool is private, so expect between {0} and {1}.",
            least,
            most
        ))
    }

    fn sentence(&self, offset: i16) -> String {
        let [first, last] =
            [self.period.0, self.period.1].map(|at| moment::day_and_time(at, offset).0);
        let energy = shown::decimal(self.delivered.0.into(), 1_000, 0);
        let amount = shown::decimal(i128::from(self.extra_cost.0).abs(), Money::YUAN.0.into(), 0);
        if self.extra_cost > Money::ZERO {
            tr!(
                "Estimate: from {0} to {1}, this contract would have cost you about {2} CNY more \
                 than doing nothing, for {3} kWh.",
                first,
                last,
                amount,
                energy
            )
        } else {
            tr!(
                "Estimate: from {0} to {1}, this contract would have cost you about {2} CNY less \
                 than doing nothing, for {3} kWh.",
                first,
                last,
                amount,
                energy
            )
        }
    }
}

fn table(days: &[(Vec<DayKind>, Vec<Prices>)]) -> Table {
    let mut table = Table::of([
        tr!("Daylight hours"),
        tr!(">Contract"),
        tr!(">Pool"),
        tr!(">Difference"),
    ]);
    let clock = |quarter: u64| format!("{:02}:{:02}", quarter / 4, quarter % 4 * 15);
    let cell = |price: Option<Price>| price.map_or_else(|| tr!("no delivery"), shown::average);
    for (kinds, prices) in days {
        let day = match kinds[..] {
            _ if days.len() == 1 => String::new(),
            [DayKind::Workday] => tr!("Workdays") + " ",
            _ if kinds.contains(&DayKind::Workday) => tr!("Most days") + " ",
            [DayKind::Holiday] => tr!("Holidays") + " ",
            _ => tr!("Days off") + " ",
        };
        let mut start = DAYLIGHT.start;
        for run in prices.chunk_by(|one, next| one == next) {
            let end = start + run.len() as u64;
            let (own, expected) = run[0];
            let pool = expected.map(|it| it.price);
            let is_rated = expected.is_some_and(|it| it.source == PriceSource::Ratings);
            let mark = if is_rated { "*" } else { "" };
            let difference = own.zip(pool).map(|(own, pool)| {
                let sign = if own > pool { "+" } else { "" };
                format!("{sign}{}", shown::average(Price(own.0 - pool.0)))
            });
            table.labeled(
                format!("{day}{}–{}", clock(start), clock(end)),
                [
                    cell(own),
                    mark.to_owned() + &cell(pool),
                    difference.unwrap_or_default(),
                ],
            );
            start = end;
        }
    }
    table
}
