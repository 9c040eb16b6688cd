//! Prices computed from the API's responses equal those that the ledger applies.

use crate::market::{BUYER, SELLER, meter_key, register, submit_reading, tenant};
use crate::park::{FIRST, Node, Park, submit, wait_for};
use wattle_client::Client;
use wattle_defaults::published;
use wattle_formats::event::{Action, OrderItem, Reading};
use wattle_formats::hash::sha256;
use wattle_formats::registration::{
    BoundaryMeter, Meter, MeterId, MeterKind, ParticipantId, Point, RuleSet, TariffId,
};
use wattle_market::calendar::{Calendar, CalendarDay};
use wattle_market::collateral::bundle_collateral;
use wattle_market::joint::Leg;
use wattle_market::settlement::ParkTerms;
use wattle_market::spot::{SpotFormula, SpotTerms};
use wattle_market::{DeliveryInterval, Money, PointId, Price, Side, Tariff, WattHours};
use wattle_reports::checks::advice::Warning;
use wattle_reports::checks::price::worst_case;

/// 2027-01-17 00:00 in Shanghai, the first day whose day-ahead auction is still open.
const DAY: DeliveryInterval = DeliveryInterval(FIRST.0 + 32 + 96);

struct Market {
    node: Node,
    client: Client,
    park: Park,
}

impl Market {
    fn start(first: DeliveryInterval) -> Market {
        let park = Park::stepped(first);
        let node = park.start(1);
        let client = park.client(&[&node]);
        register(&park, &client, first);
        let market = Market { node, client, park };
        for rules in [RuleSet::FinalRuns, RuleSet::Fairness] {
            market.set(Action::ActivateRules { rules, from: first });
        }
        market
    }

    #[track_caller]
    fn set(&self, action: Action) {
        let mut registrar = self.park.author(&self.client, &self.park.registrar);
        submit(&self.client, &mut registrar, action);
    }

    fn private(&self, who: ParticipantId) -> Client {
        self.node
            .client()
            .with_credentials(self.park.credentials(&tenant(who)))
    }

    /// The collateral that the ledger reserves for an action.
    fn reserve(&self, who: ParticipantId, action: Action) -> Money {
        let private = self.private(who);
        let before = private.balance(who).unwrap().reserved;
        submit(
            &self.client,
            &mut self.park.author(&self.client, &tenant(who)),
            action,
        );
        Money(private.balance(who).unwrap().reserved.0 - before.0)
    }
}

fn terms(from: DeliveryInterval, feed_in: i64, wheeling: i64) -> Action {
    let terms = ParkTerms {
        feed_in: Price(feed_in),
        export: Price::ZERO,
        wheeling: Price(wheeling),
    };
    Action::SetTerms { from, terms }
}

fn uniform(id: u16, from: DeliveryInterval, price: i64) -> Action {
    Action::SetTariff {
        tariff: TariffId(id),
        from,
        prices: Tariff::uniform(Price(price)),
    }
}

/// Feed-in at the spot price; retail 0.20 above it, or 0.40 for tariff 2.
fn spot(from: DeliveryInterval, floor: i64, cap: i64) -> Action {
    let plus = |add| SpotFormula {
        factor: 1_000_000,
        add: Price(add),
    };
    let terms = Some(SpotTerms {
        floor: Price(floor),
        cap: Price(cap),
        feed_in: plus(0),
        export: plus(0),
        retail: plus(200_000),
        tariffs: vec![(TariffId(2), plus(400_000))],
    });
    Action::SetSpotTerms { from, terms }
}

fn spot_price(first: DeliveryInterval, price: i64, is_estimate: bool) -> Action {
    Action::SetSpotPrices {
        first,
        prices: vec![Price(price)],
        is_estimate,
        source: "exchange".to_owned(),
    }
}

fn boundary(from: DeliveryInterval) -> Action {
    Action::RegisterBoundaryMeter(BoundaryMeter {
        id: MeterId(9),
        kind: MeterKind::Import,
        key: meter_key(9).public(),
        from,
        register: WattHours(0),
        rated_w: 100_000,
    })
}

fn order(side: Side, interval: DeliveryInterval, quantity: i64, limit: i64) -> OrderItem {
    let who = if side == Side::Buy { BUYER } else { SELLER };
    OrderItem {
        point: PointId(who.0),
        interval,
        side,
        quantity: WattHours(quantity),
        limit: Price(limit),
    }
}

/// A seed and a counter.
struct Random(u64, u64);

impl Random {
    fn below(&mut self, end: u32) -> i64 {
        self.1 += 1;
        let hash = sha256(&[&self.0.to_le_bytes(), &self.1.to_le_bytes()]);
        (u32::from_le_bytes(*hash.0.first_chunk().unwrap()) % end).into()
    }

    /// Only 24 intervals, so that orders often fall on the first interval of a change.
    fn interval(&mut self) -> DeliveryInterval {
        DAY.plus(4 * self.below(24) as u64)
    }
}

fn change_prices(market: &Market, random: &mut Random, round: u32) {
    let from = random.interval();
    let id = 1 + random.below(3) as u16;
    let until = from.plus(4 + 4 * random.below(8) as u64);
    match round % 6 {
        0 => market.set(terms(from, random.below(900_000), random.below(200_000))),
        1 => market.set(uniform(id, from, random.below(1_500_000))),
        2 => {
            let tables = published::tariffs();
            let prices = tables[random.below(tables.len() as u32) as usize]
                .prices
                .clone();
            market.set(Action::SetCalendarTariff {
                tariff: TariffId(id),
                from,
                prices,
            });
        }
        3 => {
            let model = market.client.registry().unwrap().points.remove(0).point;
            let point = PointId(10 + round);
            market.set(Action::RegisterPoint(Point {
                id: point,
                tariff: TariffId(id),
                from,
                ..model
            }));
            market.set(Action::EndPoint { point, from: until });
        }
        4 => {
            let day = 17 + random.below(2) as u8;
            market.set(Action::SetCalendar(Calendar {
                year: 2027,
                holidays: vec![CalendarDay { month: 1, day }],
                worked: Vec::new(),
            }));
        }
        _ => {
            market.set(spot(from, -random.below(300_000), random.below(1_500_000)));
            market.set(Action::SetSpotTerms {
                from: until,
                terms: None,
            });
        }
    }
}

#[test]
fn quoted_collateral_equals_reserved_collateral() {
    let base: u64 = std::env::var("PROPTEST_RNG_SEED").map_or(1, |seed| seed.parse().unwrap());
    for seed in [0, 1, 2].map(|run| base.wrapping_add(run)) {
        let market = Market::start(FIRST);
        let mut random = Random(seed, 0);
        let genesis = &market.park.genesis;
        market.set(Action::ActivateRules {
            rules: RuleSet::JointAuction,
            from: DAY,
        });
        market.set(uniform(2, FIRST, 1_400_000));
        market.set(uniform(3, FIRST, 100_000));
        market.set(boundary(random.interval()));
        for round in 0..18 {
            change_prices(&market, &mut random, round);
            let registry = market.client.registry().unwrap();
            for (who, side) in [(SELLER, Side::Sell), (BUYER, Side::Buy)] {
                let mut draw = || {
                    order(
                        side,
                        random.interval(),
                        1 + random.below(200),
                        random.below(600_000),
                    )
                };
                let orders: Vec<OrderItem> = (0..8).map(|_| draw()).collect();
                let quotes = orders.iter().map(|one| worst_case(one, &registry, genesis));
                let quoted = Money(quotes.map(|quote| quote.unwrap().0).sum());
                let reserved = market.reserve(who, Action::PlaceOrders(orders));
                assert_eq!(quoted, reserved, "seed {seed}, round {round}, {side:?}");
            }
            if round % 3 == 2 {
                let first = random.interval();
                let leg = |(later, side)| Leg {
                    interval: first.plus(later),
                    side,
                    quantity: WattHours(500),
                };
                let legs = [(1, Side::Buy), (2, Side::Sell)].map(leg).to_vec();
                let point = PointId(SELLER.0);
                let limit = Money(random.below(100_000_000));
                let schedule = registry.price_schedule(genesis);
                let quoted = bundle_collateral(&legs, limit, |at| schedule.collateral(at));
                let reserved = market.reserve(SELLER, Action::PlaceBundle { point, legs, limit });
                assert_eq!(quoted, Some(reserved), "seed {seed}, round {round}");
            }
        }
    }
}

#[test]
fn quotes_and_advice_use_the_prices_of_the_delivery_interval() {
    let market = Market::start(FIRST);
    let genesis = &market.park.genesis;
    let later = DAY.plus(96);
    market.set(uniform(1, FIRST, 260_000));
    market.set(uniform(1, DAY, 800_000));
    market.set(terms(FIRST, 415_500, 250_000));
    market.set(terms(DAY, 415_500, 50_000));
    market.set(spot(later, 0, 1_000_000));
    market.set(spot_price(later, 120_000, true));
    let registry = market.client.registry().unwrap();
    let p = Price;
    for (side, at, limit, expected) in [
        (
            Side::Buy,
            FIRST,
            234_000,
            Some(Warning::AboveRetail(p(484_000), p(260_000))),
        ),
        (Side::Buy, DAY, 750_000, None),
        (
            Side::Buy,
            DAY,
            750_001,
            Some(Warning::AboveRetail(p(800_001), p(800_000))),
        ),
        (
            Side::Sell,
            DAY,
            55_000,
            Some(Warning::BelowFeedIn(p(55_000), p(415_500))),
        ),
        (Side::Sell, DAY, 415_500, None),
        (
            Side::Sell,
            DAY,
            760_000,
            Some(Warning::NoBuyer(p(810_000), p(800_000))),
        ),
        (
            Side::Sell,
            later,
            110_000,
            Some(Warning::BelowFeedIn(p(110_000), p(120_000))),
        ),
    ] {
        let found = Warning::of(&[order(side, at, 1_000, limit)], &registry, genesis);
        assert_eq!(found, expected);
        assert_eq!(found.is_some_and(Warning::is_likely_typo), limit == 55_000);
    }
    // 1 kWh at 0.80 and 3 kWh at 0.32 average 0.44.
    let legs =
        [(DAY, 1_000), (later, 3_000)].map(|(at, energy)| order(Side::Buy, at, energy, 400_000));
    assert_eq!(
        Warning::of(&legs, &registry, genesis),
        Some(Warning::AboveRetail(p(450_000), p(440_000)))
    );

    // 10 kWh at 0.50 plus 0.05 wheeling. A later change does not alter the reservation.
    let buy = order(Side::Buy, DAY, 10_000, 500_000);
    let expected = Money(5_500_000_000);
    assert_eq!(worst_case(&buy, &registry, genesis), Some(expected));
    assert_eq!(
        market.reserve(BUYER, Action::PlaceOrders(vec![buy])),
        expected
    );
    market.set(terms(DAY, 415_500, 0));
    let open = market.private(BUYER).orders(BUYER).unwrap().orders;
    assert_eq!(open[0].reserved, Some(expected));
}

/// A battery stores all 10 kWh of generation in each of two intervals, forgoing the feed-in price.
#[test]
fn battery_savings_use_the_feed_in_prices_recorded_at_settlement() {
    let first = FIRST.last_of_month(480).minus(1);
    let market = Market::start(first);
    let second = first.next();
    let park = &market.park;
    let client = &market.client;
    let model = client.registry().unwrap().meters.remove(0);
    market.set(Action::RegisterMeter(Meter {
        id: MeterId(4),
        kind: MeterKind::Charge,
        key: meter_key(4).public(),
        ..model
    }));
    // The retail price caps the first feed-in price of 0.4155. The second follows the spot price.
    market.set(uniform(1, first, 260_000));
    market.set(boundary(first));
    market.set(spot(second, 0, 1_000_000));
    market.set(spot_price(second, 100_000, true));
    for point in [1, 2].map(PointId) {
        market.set(Action::EndPoint {
            point,
            from: second.next(),
        });
    }
    park.advance_to(second.end());
    for (id, energy) in [(1, 10_000), (2, 0), (3, 0), (4, 10_000)] {
        let mut meter = park.author(client, &meter_key(id));
        for (interval, total) in [(first, energy), (second, 2 * energy)] {
            submit_reading(
                client,
                &mut meter,
                Reading {
                    interval,
                    register: WattHours(total),
                },
            );
        }
    }
    let registry = client.registry().unwrap();
    let schedule = registry.price_schedule(&park.genesis);
    assert_eq!(
        [first, second].map(|at| schedule.terms(at).feed_in.0),
        [260_000, 100_000]
    );

    let expect = |is_final: bool, spot: i64, gain: i64| {
        let seller = market.private(SELLER);
        let lines = wait_for("the settlement", || {
            let lines = seller.statement(SELLER, first, second).unwrap().lines;
            (lines.get(1)?.adjusted.is_some() == is_final).then_some(lines)
        });
        assert_eq!(
            [0, 1].map(|at| lines[at].feed_in.unwrap().0),
            [260_000, spot]
        );
        let days = seller.days(SELLER, first, second).unwrap().days;
        assert_eq!(days[0].storage.unwrap().money, Money(gain));
    };
    park.advance_to(second.settlement_due());
    expect(false, 100_000, -3_600_000_000);
    market.set(spot_price(second, 700_000, false));
    park.advance_to(second.final_run_due(480));
    expect(true, 700_000, -9_600_000_000);
}
