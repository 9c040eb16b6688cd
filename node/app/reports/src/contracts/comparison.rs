//! Compares a solar contract with the surplus pool, which applies without a contract.

use crate::checks::participant::ParticipantLabel;
use crate::checks::price::{PoolForecast, grid_price};
use tr::tr;
use wattle_client::api::{ContractEstimate, ExpectedPrice, PriceSource, Registry};
use wattle_formats::genesis::Genesis;
use wattle_formats::supply::SupplyOffer;
use wattle_market::calendar::DayKind;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price};
use wattle_words::document::Document;
use wattle_words::table::Table;
use wattle_words::{moment, shown};

/// The quarters of the day that are compared: 06:00 to 18:00.
const DAYLIGHT: std::ops::Range<u64> = 24..72;

/// Compares a contract offer with the pool at the park's current prices.
#[derive(Debug, Clone, Copy)]
pub struct Comparison<'a> {
    offer: &'a SupplyOffer,
    registry: &'a Registry,
    genesis: &'a Genesis,
    now: DeliveryInterval,
    pool: &'a dyn PoolForecast,
}

/// The contract's and the pool's price in one interval, if each delivers.
type Prices = (Option<Price>, Option<ExpectedPrice>);

impl<'a> Comparison<'a> {
    /// `now` is the current interval. The forecast must cover [`Comparison::period`].
    pub fn new(
        offer: &'a SupplyOffer,
        registry: &'a Registry,
        genesis: &'a Genesis,
        now: DeliveryInterval,
        pool: &'a dyn PoolForecast,
    ) -> Self {
        Comparison {
            offer,
            registry,
            genesis,
            now,
            pool,
        }
    }

    /// The first and the last interval that an offer is compared in.
    pub fn period(
        offer: &SupplyOffer,
        now: DeliveryInterval,
    ) -> (DeliveryInterval, DeliveryInterval) {
        let start = now.max(offer.from);
        (start, start.plus(8 * DeliveryInterval::PER_DAY))
    }

    fn offset(&self) -> i16 {
        self.genesis.body().utc_offset_minutes
    }

    fn is_listed(&self, point: PointId) -> bool {
        self.registry.points.iter().any(|it| it.point.id == point)
    }

    /// A buyer's retail price. A neighbor's tariff is private, so the park's is assumed.
    fn retail(&self, buyer: PointId, at: DeliveryInterval) -> Option<Price> {
        if self.is_listed(buyer) {
            return grid_price(buyer, at, (self.registry, self.genesis));
        }
        let paid = self.registry.neighborhood.as_ref()?.park_tariffs.first();
        let tariff = paid.or(self.genesis.body().tariffs.first().map(|it| &it.0))?;
        self.registry
            .price_schedule(self.genesis)
            .retail(*tariff, at)
    }

    /// A buyer's daylight prices on each kind of day in the contract's next week. Kinds of days
    /// with equal prices share an entry.
    fn days(&self, buyer: PointId) -> Vec<(Vec<DayKind>, Vec<Prices>)> {
        let start = self.now.max(self.offer.from);
        let midnight = start.minus(LocalQuarter::of(start, self.offset()).quarter_of_day.into());

        let mut all: Vec<(Vec<DayKind>, Vec<Prices>)> = Vec::new();
        for day in (1..=7).map(|later| midnight.plus(later * DeliveryInterval::PER_DAY)) {
            let kind = self.registry.kind_of_day(day, self.offset());
            if all.iter().any(|(kinds, _)| kinds.contains(&kind)) {
                continue;
            }
            let prices = Vec::from_iter(DAYLIGHT.map(|quarter| {
                let at = day.plus(quarter);
                let retail = self.retail(buyer, at);
                let own = retail.and_then(|retail| {
                    delivery_terms(self.offer, retail, at, self.registry, self.genesis)
                });
                (own.map(|(price, _)| price), self.pool.expected(at))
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
    pub fn document(
        &self,
        reader: Option<PointId>,
        estimate: Option<&ContractEstimate>,
    ) -> Document {
        let mut document = Document::new(tr!("Compared with the pool, which needs no contract"));
        if let Some(estimate) = estimate {
            document.text(cost_sentence(estimate, self.offset()));
            if let Some(range) = range_sentence(estimate) {
                document.text(range);
            }
            if let Some(green) = green_sentence(estimate) {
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
        if groups
            .iter()
            .flat_map(|it| &it.0)
            .any(|it| !self.is_listed(*it))
        {
            document.notes([tr!(
                "The contract's prices assume the park's tariff, because a buyer's own is private."
            )]);
        }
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
        let mut holders = self.registry.holders(at).into_iter();
        holders.any(|it| is_party(it.id) && it.is_hand_read)
    }

    fn owner(&self, point: PointId) -> Option<String> {
        let (holder, _) = self.registry.holder(point)?;
        Some(ParticipantLabel::of(self.registry, holder).to_string())
    }
}

/// An offer's price and wheeling charge for a buyer at this retail price.
pub(super) fn delivery_terms(
    offer: &SupplyOffer,
    retail: Price,
    at: DeliveryInterval,
    registry: &Registry,
    genesis: &Genesis,
) -> Option<(Price, Price)> {
    let park = registry.terms_of(offer.plant, at, genesis);
    let wheeling = offer
        .wheeling
        .map_or(park.wheeling, |it| it.min(park.wheeling));
    Some((
        offer.price.bounded(retail, park.feed_in, wheeling)?,
        wheeling,
    ))
}

fn green_sentence(estimate: &ContractEstimate) -> Option<String> {
    let (without, with) = estimate.green_share_bp?;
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

fn range_sentence(estimate: &ContractEstimate) -> Option<String> {
    let [least, most] = <[Money; 2]>::from(estimate.extra_cost_range?).map(|cost| {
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

fn cost_sentence(estimate: &ContractEstimate, offset: i16) -> String {
    let [first, last] =
        [estimate.period.0, estimate.period.1].map(|at| moment::day_and_time(at, offset).0);
    let energy = shown::decimal(estimate.delivered.0.into(), 1_000, 0);
    let amount = shown::decimal(
        i128::from(estimate.extra_cost.0).abs(),
        Money::YUAN.0.into(),
        0,
    );
    if estimate.extra_cost > Money::ZERO {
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
