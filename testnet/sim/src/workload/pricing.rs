//! Tariffs, spot prices and monthly charges.

use super::context::{Context, Generator, next_month, reference};
use wattle_defaults::park::{MONTH_TERMS, TARIFF};
use wattle_formats::billing::MonthCloseTerms;
use wattle_formats::event::Action;
use wattle_formats::spot::{SPOT_PRICES_MAX, SpotTerms};
use wattle_market::capacity::CapacityPrices;
use wattle_market::grid_bill::{GridTerms, PriceStep};
use wattle_market::interval::DeliveryInterval;
use wattle_market::invoice::MonthPrices;
use wattle_market::point::PointId;
use wattle_market::settlement::ParkTerms;
use wattle_market::spot::{FACTOR_ONE, SpotFormula};
use wattle_market::tariff::Tariff;
use wattle_market::units::Price;

const SPOT_FLOOR: Price = Price(-100_000);
const SPOT_CAP: Price = Price(1_000_000);

pub(super) const REGISTRAR: &[Generator] = &[
    (1, tariff),
    (1, terms),
    (2, spot_terms),
    (4, spot_estimates),
    (4, spot_results),
    (1, contract),
];

pub(super) fn month_terms(cx: &mut Context) -> Action {
    let prices = MonthPrices {
        demand: cx.stream.below(40_000_000) as i64,
        fee: cx.money(100),
        ..MONTH_TERMS.prices
    };
    let terms = MonthCloseTerms {
        prices,
        residue_owner: cx.participant,
    };
    Action::SetMonthClose {
        from: cx.upcoming_interval(),
        terms,
    }
}

pub(super) fn capacity(cx: &mut Context) -> Action {
    let prices = CapacityPrices {
        connected_w: cx.stream.between(800_000, 1_600_000) as u32,
        capacity: cx.stream.below(3_000_000) as i64,
        grid_fee: cx.price(0, 10_000),
        load_factor_bp: cx.stream.below(6_000) as u32,
    };
    Action::SetCapacity {
        from: cx.upcoming_interval(),
        prices: Some(prices),
    }
}

pub(super) fn grid_terms(cx: &mut Context) -> Action {
    let step = PriceStep {
        above: cx.energy(0, 500_000),
        more: cx.price(1, 200_000),
    };
    let terms = GridTerms {
        steps: vec![step],
        resale_cap_bp: cx.stream.chance(700).then_some(1_000),
    };
    Action::SetGridTerms {
        from: cx.upcoming_interval(),
        terms: Some(terms),
    }
}

/// The spot prices that an overdue final settlement is waiting for.
pub(super) fn overdue_spot_results(cx: &mut Context) -> Option<Action> {
    let offset = cx.state.registry.utc_offset_minutes();
    let is_overdue = |at: DeliveryInterval| at.final_run_due(offset) <= cx.now.start();
    if is_overdue(cx.state.runs.course()?.next) && is_overdue(cx.state.first_unpriced()?) {
        return spot_results(cx);
    }
    None
}

fn tariff(cx: &mut Context) -> Option<Action> {
    Some(Action::SetTariff {
        tariff: TARIFF,
        from: cx.upcoming_interval(),
        prices: Tariff::uniform(cx.price(350_000, 1_100_000)),
    })
}

fn terms(cx: &mut Context) -> Option<Action> {
    let terms = ParkTerms {
        feed_in: cx.price(350_000, 450_000),
        export: cx.price(0, 350_000),
        wheeling: cx.price(0, 100_000),
    };
    Some(Action::SetTerms {
        from: cx.upcoming_interval(),
        terms,
    })
}

/// Switches spot pricing on, or off if it is on.
fn spot_terms(cx: &mut Context) -> Option<Action> {
    let from = cx.upcoming_interval();
    let formula = |add| SpotFormula {
        factor: FACTOR_ONE,
        add,
    };
    let terms = cx
        .state
        .registry
        .spot()
        .at(from)
        .is_none()
        .then(|| SpotTerms {
            floor: SPOT_FLOOR,
            cap: SPOT_CAP,
            feed_in: formula(Price::ZERO),
            export: formula(Price(-20_000)),
            retail: formula(cx.price(150_000, 350_000)),
            tariffs: Vec::new(),
        });
    cx.state
        .is_fair(from)
        .then_some(Action::SetSpotTerms { from, terms })
}

fn spot_estimates(cx: &mut Context) -> Option<Action> {
    spot_prices(cx, cx.upcoming_interval(), cx.upcoming_interval().plus(8))
}

fn spot_results(cx: &mut Context) -> Option<Action> {
    spot_prices(cx, cx.state.first_unpriced()?, cx.now)
}

/// Prices from `first` up to `end`, or up to where spot pricing ends.
fn spot_prices(cx: &mut Context, first: DeliveryInterval, end: DeliveryInterval) -> Option<Action> {
    let spot = cx.state.registry.spot();
    let prices: Vec<Price> = (first.0..end.0)
        .take(SPOT_PRICES_MAX)
        .take_while(|at| spot.at(DeliveryInterval(*at)).is_some())
        .map(|_| Price(SPOT_FLOOR.0 + cx.price(0, SPOT_CAP.0.abs_diff(SPOT_FLOOR.0)).0))
        .collect();
    (!prices.is_empty()).then(|| Action::SetSpotPrices {
        first,
        prices,
        is_estimate: first > cx.now,
        source: reference(),
    })
}

/// A contract starts with its point or with a month.
fn contract(cx: &mut Context) -> Option<Action> {
    let point = PointId(cx.participant.0);
    let first = cx.state.registry.points().get(&point)?.from;
    Some(Action::SetContract {
        point,
        from: if first > cx.now.next() {
            first
        } else {
            next_month(cx.now)
        },
        watts: cx.stream.between(50_000, 400_000) as u32,
    })
}
