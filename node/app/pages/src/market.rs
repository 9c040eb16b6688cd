//! Upcoming auctions and clearing prices.

use maud::{Html, html};
use tr::tr;
use wattle_client::api::{Book, ClearedInterval, Level};
use wattle_market::auction::Quote;
use wattle_market::interval::DeliveryInterval;
use wattle_market::minimum::{MinimumQuote, clear_with_minimums};
use wattle_market::units::{Price, WattHours};
use wattle_words::{moment, shown};

use crate::plot::scale::Scale;
use crate::plot::{Plot, Series, Slot, Unit};

/// Prices of the next day.
#[derive(Debug, Clone, Default)]
pub struct NextDayPrices {
    /// The next interval that takes orders.
    pub first: DeliveryInterval,
    /// The retail price at the tenant's first point, by interval.
    pub grid: Vec<Option<Price>>,
    /// The park's market price a day earlier, by interval.
    pub before: Vec<Option<Price>>,
}

/// Prices over a local day, a value for each of its intervals.
#[derive(Debug, Clone, Default)]
pub struct DayPrices {
    /// The retail price that most points pay.
    pub grid: Vec<Option<Price>>,
    /// What cleared, by interval.
    pub cleared: Vec<ClearedInterval>,
    /// The day's first interval.
    pub first: DeliveryInterval,
    /// How many intervals of it have begun.
    pub begun: usize,
    /// Whether the retail prices are estimates, because the spot price is published after delivery.
    pub is_estimate: bool,
}

/// An auction whose gate is open.
#[derive(Debug, Clone)]
pub struct Auction {
    /// Its orders by price.
    pub book: Book,
    /// The retail price that most points pay.
    pub grid: Option<Price>,
}

/// The indicative price and volume if the auction closed now.
fn expected(book: &Book) -> (Option<Price>, WattHours) {
    let quotes = |levels: &[Level]| {
        let quote = |(key, level): (usize, &Level)| MinimumQuote {
            quote: Quote {
                key,
                quantity: level.quantity,
                limit: level.price,
            },
            minimum: WattHours::ZERO,
        };
        Vec::from_iter(levels.iter().enumerate().map(quote))
    };
    let (offers, bids) = (quotes(&book.offers), quotes(&book.bids));
    let mut auction = clear_with_minimums(&offers, &bids);
    auction.clamp_price(&offers, &bids);
    (auction.clearing.price, auction.clearing.volume)
}

/// Rounds a price to the four decimals that tariffs have.
fn rounded(price: Price) -> Price {
    Price(
        price
            .0
            .saturating_add(50)
            .div_euclid(100)
            .saturating_mul(100),
    )
}

fn sum(levels: &[Level]) -> i64 {
    let quantities = levels.iter().map(|level| level.quantity.0);
    quantities.fold(0, i64::saturating_add)
}

/// The next auctions, and the curve of the first that has orders.
pub fn auctions(all: &[Auction], utc_offset_minutes: i16) -> Html {
    let has_orders = |auction: &&Auction| sum(&auction.book.bids) + sum(&auction.book.offers) > 0;
    let shown = all.iter().find(has_orders);
    html! {
        section {
            h2 { (tr!("Upcoming auctions")) }
            @if let Some(auction) = shown { (curve(auction, utc_offset_minutes)) }
            div.wide tabindex="0" role="region" aria-label=(tr!("Upcoming auctions")) {
                table {
                    thead { tr {
                        th { (tr!("interval start")) }
                        th.number { (tr!("bids, kWh")) }
                        th.number { (tr!("offers, kWh")) }
                        th.number { (tr!("indicative price")) }
                        th.number { (tr!("retail price")) }
                        th { (tr!("gate closure")) }
                    } }
                    tbody {
                        @for auction in all { (row(auction, utc_offset_minutes)) }
                    }
                }
            }
        }
    }
}

fn row(auction: &Auction, offset: i16) -> Html {
    let book = &auction.book;
    let price = |price: Option<Price>| price.map_or_else(|| "–".to_owned(), shown::price);
    let closes = moment::minute_text(book.interval.gate_closure(), offset);
    let closes = closes.split(' ').next_back().unwrap_or_default().to_owned();
    let (_, begins) = moment::day_and_time(book.interval, offset);
    html! {
        tr {
            td { (begins) }
            td.number { (shown::short_kwh(sum(&book.bids).into())) }
            td.number { (shown::short_kwh(sum(&book.offers).into())) }
            td.number { (price(expected(book).0.map(rounded))) }
            td.number { (price(auction.grid)) }
            td { (closes) }
        }
    }
}

/// Slots between two ticks on the quantity axis.
const SLOTS_PER_TICK: i128 = 40;

/// The supply and demand curves.
fn curve(auction: &Auction, offset: i16) -> Html {
    let book = &auction.book;
    let scale = Scale::covering(
        [sum(&book.bids), sum(&book.offers)]
            .map(i128::from)
            .into_iter(),
        1_000,
    );
    let indexes = 0..scale.high / scale.step * SLOTS_PER_TICK;
    let quantity = |index: i128| index * scale.step / SLOTS_PER_TICK;
    let slots = indexes.clone().map(|index| Slot {
        title: tr!("{} kWh", shown::kwh(quantity(index))),
        tick: (index % SLOTS_PER_TICK == 0).then(|| match index {
            0 => tr!("{} kWh", 0),
            _ => scale.label(quantity(index), 1_000),
        }),
        ..Slot::default()
    });
    let limits = |levels: &[Level]| {
        let limit = |index| {
            let mut total = 0;
            levels.iter().find_map(|level| {
                total += i128::from(level.quantity.0);
                (total > quantity(index)).then_some(level.price.0)
            })
        };
        indexes.clone().map(limit).collect::<Vec<_>>()
    };
    let (price, volume) = expected(book);
    let time = moment::plain_text(book.interval, offset);
    let told = match price {
        Some(price) => tr!(
            "Indicative result for {0}: {1} at {2}, based on current orders.",
            time,
            shown::energy(volume),
            shown::unit_price(rounded(price))
        ),
        None => tr!("No bids and offers match yet for {}.", time),
    };
    let retail = indexes.clone().map(|_| auction.grid.map(|price| price.0));
    let plot = Plot::new(told.clone(), Unit::Price, slots.collect())
        .with(Series::steps("price", tr!("bids"), limits(&book.bids)))
        .with(Series::steps("park", tr!("offers"), limits(&book.offers)))
        .with(Series::dashed("grid", tr!("retail price"), retail));
    html! { p { (told) } (plot.draw()) }
}

fn price_series(color: &'static str, name: String, prices: &[Option<Price>]) -> Series {
    Series::steps(color, name, prices.iter().map(|price| price.map(|it| it.0)))
}

/// The runs of intervals that have a given price.
fn spans(prices: &[Option<Price>], wanted: Option<Price>) -> Vec<(usize, usize)> {
    let mut spans: Vec<(usize, usize)> = Vec::new();
    for (place, price) in prices.iter().enumerate() {
        if *price != wanted {
            continue;
        }
        match spans.last_mut() {
            Some((_, end)) if *end == place => *end += 1,
            _ => spans.push((place, place + 1)),
        }
    }
    spans
}

/// When a day's retail prices are lowest and highest, as labeled values. A day with one price has
/// only that.
pub(crate) fn cheapest_hours(day: &[Option<Price>]) -> Vec<(String, String)> {
    let known = || day.iter().flatten().copied();
    let Some((low, high)) = known().min().zip(known().max()) else {
        return Vec::new();
    };
    if low == high {
        return vec![(tr!("Your price all day"), shown::unit_price(low))];
    }

    let time = |quarter: usize| format!("{:02}:{:02}", quarter / 4, quarter % 4 * 15);
    let hours = |price| {
        let spans = spans(day, Some(price)).into_iter();
        let texts = spans.map(|(begin, end)| format!("{}–{}", time(begin), time(end)));
        Vec::from_iter(texts).join(&tr!(", "))
    };
    vec![
        (
            tr!("Cheapest today: {}", hours(low)),
            shown::unit_price(low),
        ),
        (
            tr!("Most expensive: {}", hours(high)),
            shown::unit_price(high),
        ),
    ]
}

/// The prices of the next 24 hours.
pub fn outlook(next_day: &NextDayPrices, utc_offset_minutes: i16) -> Html {
    let time = |place: usize| {
        moment::day_and_time(next_day.first.plus(place as u64), utc_offset_minutes).1
    };
    let label = tr!("Retail prices for the next 24 hours and the previous day's park prices");
    let slots = Slot::intervals(next_day.first, next_day.grid.len(), utc_offset_minutes);
    let plot = Plot::new(label, Unit::Price, slots)
        .with(price_series("grid", tr!("retail price"), &next_day.grid))
        .with(price_series(
            "park",
            tr!("previous day's park price"),
            &next_day.before,
        ));
    let known = || next_day.grid.iter().flatten().copied();
    let times = |price| {
        let spans = spans(&next_day.grid, Some(price)).into_iter();
        let texts = spans.map(|(begin, end)| tr!("{0} to {1}", time(begin), time(end)));
        texts.collect::<Vec<_>>().join(", ")
    };
    html! { @if let Some((low, high)) = known().min().zip(known().max()) { section {
        h2 { (tr!("Next 24 hours")) }
        (plot.draw())
        @if low == high {
            p.soft { (tr!("The retail price is {} all day.", shown::unit_price(low))) }
        } @else {
            p.soft { (tr!("Cheapest time to use electricity: {0}, at a retail price of {1}.",
                times(low), shown::unit_price(low))) }
            p.soft { (tr!("Best time to reduce usage: {0}, at a retail price of {1}.",
                times(high), shown::unit_price(high))) }
        }
    } } }
}

/// Today's auction and pool prices, charted with the retail price.
pub fn prices(day: &DayPrices) -> Html {
    if day.cleared.is_empty() {
        return retail_prices(day);
    }

    let of = |price: fn(&ClearedInterval) -> Option<Price>| {
        let mut values = vec![None; day.grid.len()];
        for one in &day.cleared {
            let place = one.interval.0.checked_sub(day.first.0);
            let place = place.and_then(|place| usize::try_from(place).ok());
            if let Some(value) = place.and_then(|place| values.get_mut(place)) {
                *value = price(one).map(|price| price.0);
            }
        }
        values
    };
    let chart = retail_chart(tr!("Today's retail, auction and surplus pool prices"), day)
        .with(Series::steps(
            "storage",
            tr!("surplus pool"),
            of(|one| one.pool_price),
        ))
        .with(Series::steps(
            "park",
            tr!("auction price"),
            of(|one| one.price),
        ));
    todays_card(chart, day)
}

/// Today's retail price alone, if the park has one that is public.
pub(crate) fn retail_prices(day: &DayPrices) -> Html {
    if day.grid.iter().all(Option::is_none) {
        return html! {};
    }

    todays_card(retail_chart(tr!("Today's prices"), day), day)
}

fn retail_chart(label: String, day: &DayPrices) -> Plot {
    // Every local day has the same times as the first day in UTC.
    let slots = Slot::intervals(DeliveryInterval(0), day.grid.len(), 0);
    Plot::new(label, Unit::Price, slots).with(price_series("grid", tr!("retail price"), &day.grid))
}

fn todays_card(chart: Plot, day: &DayPrices) -> Html {
    html! {
        section {
            h2 { (tr!("Today's prices")) }
            (chart.now(day.begun).draw())
            @if day.is_estimate {
                p.soft { (tr!("Grid prices are estimates because they follow the spot price, \
                     which is published after delivery.")) }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_client::api::Extent;

    fn level(price: i64, quantity: i64) -> Level {
        Level {
            price: Price(price),
            quantity: WattHours(quantity),
            orders: 1,
        }
    }

    #[test]
    fn consecutive_equal_prices_form_one_span() {
        let prices = [1, 1, 2, 1, 2, 2].map(|price| Some(Price(price)));
        assert_eq!(spans(&prices, Some(Price(1))), [(0, 2), (3, 4)]);
        assert_eq!(spans(&prices, Some(Price(2))), [(2, 3), (4, 6)]);
    }

    #[test]
    fn indicative_price_and_volume_follow_the_auction_rule() {
        let mut book = Book {
            interval: DeliveryInterval(2_000_000),
            open: true,
            mode: Default::default(),
            traded: None,
            bids: vec![level(600_000, 5_000), level(400_000, 5_000)],
            offers: vec![level(300_000, 4_000), level(500_000, 4_000)],
            log: Extent::default(),
        };
        let (price, volume) = expected(&book);
        assert_eq!(volume, WattHours(5_000));
        // The second offer is only partly filled, so its limit is the price.
        assert_eq!(price, Some(Price(500_000)));
        let auction = Auction {
            book: book.clone(),
            grid: Some(Price(900_000)),
        };
        let page = auctions(&[auction], 480).into_string();
        assert!(page.contains("5.000 kWh at 0.5000 CNY/kWh"), "{page}");
        book.bids.clear();
        assert_eq!(expected(&book), (None, WattHours::ZERO));
    }
}
