//! The registry that clients see, read from a ledger's state.

use std::collections::BTreeMap;

use wattle_client::api::{
    Extent, InstalledMeter, PriceBounds, RegisteredBilling, RegisteredCapacityPrices,
    RegisteredContract, RegisteredGridTerms, RegisteredMonthTerms, RegisteredNode, RegisteredPoint,
    RegisteredSettings, RegisteredSpot, RegisteredSpotTerms, RegisteredTariff, RegisteredTerms,
    Registry,
};
use wattle_formats::edition::READING_PERIODS;
use wattle_formats::lease::NO_END;
use wattle_formats::limits::ORDER_HORIZON_INTERVALS;
use wattle_formats::nodes::NodeRecord;
use wattle_formats::record::{DemandLine, Record, UtilityLines};
use wattle_formats::registration::{MeterId, Point, TariffId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::tariff::Tariff;
use wattle_state::State;
use wattle_state::ledger::Ledger;
use wattle_state::registry::StandingInstruction;

/// The registry of a ledger. `records` are the log's records that everyone may read, in order.
pub fn registry_of<'a>(
    ledger: &Ledger,
    records: impl Iterator<Item = &'a Record>,
    log: Extent,
) -> Registry {
    let state = ledger.state();
    let registry = &state.registry;
    let gate = state.clock().next_gate;
    let bounds = |interval| {
        let (floor, cap) = state.trading.bounds.at(interval);
        Some(PriceBounds { floor, cap })
    };

    let tariff = |id: TariffId, from: DeliveryInterval, prices: &Tariff| RegisteredTariff {
        id,
        from,
        lowest: prices.price_min(),
        prices: Some(prices.clone()),
        by_calendar: None,
        price: registry
            .retail_at(id, gate.max(from))
            .expect("a tariff is in force at its own first interval"),
    };
    let plain = registry.tariffs().iter();
    let plain = plain.map(|((id, from), prices)| tariff(*id, *from, prices));
    let dated = registry.calendars().tariffs().iter();
    let dated = dated.map(|((id, from), prices)| RegisteredTariff {
        id: *id,
        from: *from,
        lowest: prices.price_min(),
        prices: None,
        by_calendar: Some(prices.clone()),
        price: registry
            .retail_at(*id, gate.max(*from))
            .expect("a tariff is in force at its own first interval"),
    });

    let mut served = Registry {
        billing: billing(state),
        park: ledger.genesis().park(),
        display_name: None,
        neighborhood: None,
        participants: registry
            .participants()
            .iter()
            .map(|(_, row)| row.clone())
            .collect(),
        points: state
            .next_instructions()
            .map(|(point, instruction)| with_instruction(state, point, instruction))
            .collect(),
        meters: registry
            .meters()
            .iter()
            .map(|(_id, row): (&MeterId, _)| row.clone())
            .collect(),
        boundary: registry.boundary().iter().cloned().collect(),
        month_terms: state
            .months
            .terms()
            .map(|(from, terms)| RegisteredMonthTerms {
                from: *from,
                terms: *terms,
            })
            .collect(),
        month_close_from: state.months.from(),
        fair_from: state.fair_from(),
        nodes: nodes(ledger),
        tariffs: plain.chain(dated).collect(),
        calendars: registry
            .calendars()
            .years()
            .iter()
            .map(|(_, one)| one.clone())
            .collect(),
        terms: registry.terms_at(gate),
        fixed_terms: registry
            .terms()
            .map(|(&from, &terms)| RegisteredTerms { from, terms })
            .collect(),
        spot: spot(state),
        capacity: capacity(state),
        grid: state
            .months
            .grid()
            .terms()
            .map(|(from, terms)| RegisteredGridTerms {
                from: *from,
                terms: terms.clone(),
            })
            .collect(),
        factor: registry.factor_at(gate).clone(),
        rules: Some(ledger.activated().collect()),
        bounds: bounds(gate),
        bounds_later: bounds(DeliveryInterval(u64::MAX)),
        halted: state.trading.halts.is_halted(gate),
        log,
    };

    if let Some(from) = registry.leases().from() {
        let leases = served.start_leases(from);
        leases.versions = registry.leases().iter().collect();
        leases.inclusive_from = registry.leases().inclusive_from();
        leases.registers_from = registry.leases().registers_from();
        leases.solar_sharing_from = state.billing.solar.from();
        leases.feed_in_prices = state.billing.solar.feed_in_prices().collect();
        leases.reading_rules = (registry.members().edition() >= READING_PERIODS)
            .then(|| state.billing.reading_rules().collect());
    }
    if registry.factors().nth(1).is_some() {
        let factors = registry.factors();
        let factors = factors.map(|(from, it)| (*from, it.milligrams_per_kwh));
        served.capacity.get_or_insert_default().factors = factors.collect();
    }
    let mut demand_lines = BTreeMap::new();
    for record in records {
        served.add_record(record);
        demand_lines.extend(record.demand_line().map(|line| (line.month, line)));
    }
    for line in demand_lines.values() {
        add_demand_line(line, &mut served);
    }
    served
}

/// Lists a demand line as the lines of its bill, unless the month has those.
fn add_demand_line(line: &DemandLine, registry: &mut Registry) {
    let all = &mut registry.capacity.get_or_insert_default().utility_lines;
    let Err(place) = all.binary_search_by_key(&line.month, |lines| lines.month) else {
        return;
    };

    // The office's choices last until a later bill changes them.
    let mut lines = UtilityLines::of_demand_line(line);
    if let Some(earlier) = all[..place].last() {
        lines.surcharge = earlier.surcharge;
        lines.bills_remainder = earlier.bills_remainder;
    }
    all.insert(place, lines);
}

/// The spot terms, or `None` if none were ever signed.
fn spot(state: &State) -> Option<RegisteredSpot> {
    let spot = state.registry.spot();
    let terms = spot.terms().map(|(from, terms)| RegisteredSpotTerms {
        from: *from,
        terms: terms.clone(),
    });
    let terms: Vec<RegisteredSpotTerms> = terms.collect();
    let next = state.clock().next_gate;
    let estimate = |at| spot.expected(at).map(|(_, price)| price);
    let ahead = (0..=ORDER_HORIZON_INTERVALS).map(|later| estimate(next.plus(later)));
    let recent = (1..=2 * DeliveryInterval::PER_HOUR).map(|back| estimate(next.minus(back)));
    let listed = |mut prices: Vec<Option<_>>| {
        while prices.pop_if(|price| price.is_none()).is_some() {}
        prices.into_iter().map(Option::unwrap_or_default).collect()
    };
    (!terms.is_empty()).then(|| RegisteredSpot {
        terms,
        next,
        expected: listed(ahead.collect()),
        recent: listed(recent.collect()),
        missing_since: state.first_unpriced(),
    })
}

/// The capacity charge and the contracted capacities, or `None` if neither was ever signed.
pub fn capacity(state: &State) -> Option<RegisteredSettings> {
    let capacity = state.months.capacity();
    let prices = capacity
        .prices()
        .map(|(from, prices)| RegisteredCapacityPrices {
            from: *from,
            prices: *prices,
        });
    let contracts = capacity
        .contracts()
        .map(|((point, from), watts)| RegisteredContract {
            point: *point,
            from: *from,
            watts: *watts,
        });
    RegisteredSettings::new(prices.collect(), contracts.collect())
}

/// A point and how it takes part in the surplus pool at the next gate.
pub fn point_of(state: &State, point: &Point) -> RegisteredPoint {
    let at = state.clock().next_gate.max(point.from);
    with_instruction(state, point, state.instruction(point.id, at))
}

fn with_instruction(
    state: &State,
    point: &Point,
    instruction: StandingInstruction,
) -> RegisteredPoint {
    let registry = &state.registry;
    let gate = state.clock().next_gate;
    let schedules = &state.trading.schedules;
    let offset = registry.utc_offset_minutes();
    RegisteredPoint {
        point: point.clone(),
        enrolled: instruction.enrolled,
        ask_limit: instruction.ask_limit,
        bid_limit: instruction.bid_limit,
        retail: registry.point_terms(point, gate).map(|terms| terms.retail),
        scheduled: schedules.entry(point.id, gate, offset).cloned(),
        until: registry.tenancy().end(point.id).filter(|it| *it < NO_END),
    }
}

/// All nodes that the park ever had.
fn nodes(ledger: &Ledger) -> Vec<RegisteredNode> {
    let members = ledger.members();
    let membership = members.membership();
    let node = |record: &NodeRecord| RegisteredNode {
        standing: membership.standing(record.id),
        wanted: members.wanted(record.id),
        ..RegisteredNode::of(record)
    };
    members.records().map(node).collect()
}

fn billing(state: &State) -> Option<RegisteredBilling> {
    let from = state.billing.from()?;
    let own = state
        .registry
        .meters()
        .iter()
        .map(|(id, meter)| (*id, meter.rated_w));
    let main = state
        .registry
        .boundary()
        .iter()
        .map(|meter| (meter.id, meter.rated_w));

    let meters = own.chain(main).map(|(meter, rated_w)| {
        let breaks = state.readings.breaks().since(meter, DeliveryInterval(0));
        let setups = state.billing.setups(meter);
        let own = state.registry.meters().get(&meter).into_iter();
        InstalledMeter {
            points: own
                .flat_map(|own| state.registry.tenancy().points_of(own))
                .collect(),
            meter,
            rated_w,
            ratios: breaks.map(|(from, row)| (from, row.ratio)).collect(),
            setups: setups.map(|(from, setup)| (from, setup.clone())).collect(),
        }
    });

    Some(RegisteredBilling {
        from,
        overdue_approval: state.overdue_approval(),
        meters: meters.collect(),
        terms: state
            .registry
            .billing_terms()
            .map(|(from, terms)| (*from, *terms))
            .collect(),
    })
}
