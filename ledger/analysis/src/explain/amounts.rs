//! Assembles the explanation, recomputes the settlement and compares it with the ledger.

use crate::explain::gather::{ExplanationInputs, MeterData};
use crate::explain::signed::PinnedTerms;
use crate::explain::{
    Amount, ExplainError, Explanation, MarketUsed, MeterUsed, OrderOutcome, OrderUsed, TermsUsed,
};
use crate::intervals::{SettledInterval, SettledPoint, sums};
use wattle_formats::derived::Run;
use wattle_formats::log::checkpoint::Checkpoint;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::SupplyDelivery;
use wattle_market::settlement::{
    ForwardPosition, ParkTerms, PointInput, PointSettlement, PointTerms, PostingKind,
};
use wattle_market::units::{Money, Price, WattHours};
use wattle_ordered::Map;

/// Builds the explanation from the gathered inputs.
pub(super) fn explanation(
    checkpoint: &Checkpoint,
    mut inputs: ExplanationInputs,
) -> Result<Explanation, ExplainError> {
    let of = inputs.of;
    let interval = inputs.interval;
    let mut differences = Vec::new();
    let runs = runs(&mut inputs, &mut differences);
    let registry = &inputs.state().registry;
    let point = registry.points().get(&of);
    let point = point.ok_or(ExplainError::UnknownPoint(of))?;
    let found = runs.and_then(|(settled, earlier)| {
        let leaf = settled.points.get(&of).cloned()?;
        Some((settled, earlier, leaf))
    });
    let (settled, earlier, leaf) = found.ok_or_else(|| inputs.unsettled_error(point.from))?;
    let terms = terms_used(&inputs, &settled, &leaf, &mut differences)?;
    let orders: Vec<OrderUsed> = inputs.orders.values().cloned().collect();
    let (position, forward) = forward(&orders).ok_or(ExplainError::OutOfRange(of))?;
    let told = SharedInputs {
        inputs: &inputs,
        terms: &terms,
        position,
        forward: &forward,
    };
    let seen = inputs.last.as_ref().or(inputs.initial.as_ref());
    let meters = seen.map(|(_, meters)| meters.clone()).unwrap_or_default();
    let amounts = told.amounts(&settled, &terms, seen, &mut differences)?;
    let grid_alone_amounts = grid_alone(&leaf.line, &terms).ok_or(ExplainError::OutOfRange(of))?;
    compare_sums(&leaf, &amounts, &grid_alone_amounts, &mut differences);
    compare_certificates(&leaf, &inputs, &mut differences);
    let adjustment = told.adjustment(earlier.as_ref(), &mut differences)?;

    let participant = leaf.participant.unwrap_or(point.participant);
    let name = registry.participants().get(&participant);
    let name = name.map(|known| known.name.clone()).unwrap_or_default();
    let standing = inputs.state().standing(interval);
    let genesis = inputs.ledger.genesis().body();
    Ok(Explanation {
        origin: checkpoint.origin().to_owned(),
        size: checkpoint.size(),
        root: *checkpoint.root(),
        park: genesis.name.clone(),
        utc_offset_minutes: genesis.utc_offset_minutes,
        interval,
        point: of,
        participant,
        name,
        entry: leaf.entry,
        interval_entry: settled.entry,
        run: leaf.run,
        standing,
        adjustment,
        terms,
        meters,
        auction: inputs.auction,
        continuous: inputs.continuous,
        orders,
        position,
        line: leaf.line,
        pool_price: settled.pool_price,
        pool_volume: settled.pool_volume,
        amounts,
        credit: leaf.line.credit,
        grid_alone_amounts,
        grid_alone: leaf.line.grid_alone,
        postings: leaf.postings,
        issued: inputs.issued,
        deliveries: inputs.deliveries.into_values().collect(),
        differences,
    })
}

/// The interval after all settlements and, if it was adjusted, after the initial settlement.
fn runs(
    inputs: &mut ExplanationInputs,
    differences: &mut Vec<String>,
) -> Option<(SettledInterval, Option<SettledInterval>)> {
    let settled = inputs.settled.take();
    let Some(adjusted) = &inputs.adjusted else {
        return settled.map(|settled| (settled, None));
    };
    match adjusted.on(settled.as_ref()) {
        Ok(whole) => Some((whole, settled)),
        Err(reason) => {
            differences.push(reason);
            settled.map(|settled| (settled, None))
        }
    }
}

/// The inputs that the initial and final settlements share.
pub(super) struct SharedInputs<'a> {
    pub(super) inputs: &'a ExplanationInputs,
    pub(super) terms: &'a TermsUsed,
    position: ForwardPosition,
    forward: &'a [Amount],
}

impl SharedInputs<'_> {
    /// Recomputes one settlement from its meter data, and returns its line items.
    pub(super) fn amounts(
        &self,
        settled: &SettledInterval,
        terms: &TermsUsed,
        seen: Option<&MeterData>,
        differences: &mut Vec<String>,
    ) -> Result<Vec<Amount>, ExplainError> {
        let of = self.inputs.of;
        let Some(leaf) = settled.points.get(&of) else {
            return Ok(Vec::new());
        };

        let mut valley_deduction = None;
        if let Some((energy, meters)) = seen {
            // Final settlement records no leaf for an unchanged line, even if a reading has
            // replaced an estimate of the same energy.
            let initial = self.inputs.initial.as_ref();
            let by = match (leaf.run, initial) {
                (Run::Initial, Some((_, initial))) => initial,
                _ => meters,
            };
            compare_substitutes(leaf, by, differences);
            let signed = PointInput {
                terms: leaf.terms,
                position: self.position,
                energy: *energy,
            };
            valley_deduction = settle_again(settled, signed, self.inputs, differences);
        }

        let mut line = leaf.line;
        let supplied = supply_amounts(
            of,
            settled.supplied.get(&of).map_or(&[], Vec::as_slice),
            &mut line,
        )
        .ok_or(ExplainError::OutOfRange(of))?;
        let rest = of_line(&line, terms, settled.pool_price);
        let rest = rest.ok_or(ExplainError::OutOfRange(of))?;

        Ok(self
            .forward
            .iter()
            .cloned()
            .chain(supplied)
            .chain(rest)
            .chain(valley_deduction)
            .collect())
    }
}

impl TermsUsed {
    /// The feed-in price of a settlement, which is the plant's own if it has one.
    pub fn feed_in_of(&self, line: &PointSettlement) -> Price {
        line.terms(self.point.retail, &self.park).feed_in
    }

    /// These terms with the prices of another settlement.
    pub(super) fn of_run(&self, settled: &SettledInterval, leaf: &SettledPoint) -> TermsUsed {
        let retails = || settled.points.values().map(|one| one.terms.retail);
        TermsUsed {
            point: leaf.terms,
            park: settled.terms,
            shortfall_price: settled.terms.shortfall_price(retails()),
            excess_price: settled.terms.excess_price(retails()),
            ..self.clone()
        }
    }
}

/// The expected prices of the last settlement, and the spot price that they derive from.
fn expected_prices(
    inputs: &ExplanationInputs,
    pinned: &PinnedTerms,
) -> (Price, ParkTerms, Option<MarketUsed>) {
    let spot = inputs.state().registry.spot();
    let (Some(terms), Some((estimate, entries))) = (spot.at(inputs.interval), pinned.market) else {
        return (pinned.point.retail, pinned.park, None);
    };
    let retail = terms.retail_of(pinned.tariff);
    let signed = spot.price(inputs.interval);
    let signed = signed.filter(|_| inputs.adjusted.is_some());
    let (price, entries) = match signed {
        Some(price) => (price, inputs.signed.final_market_entries()),
        None => (estimate, entries),
    };
    let market = MarketUsed {
        price,
        is_estimate: signed.is_none(),
        entry: entries.price,
        retail,
        formulas_entry: entries.formulas,
    };
    if inputs.state().rules_at(inputs.interval).is_billing() {
        return (pinned.point.retail, pinned.park, Some(market));
    }
    let park = terms.park(price, pinned.park.wheeling);
    (retail.price(price), park, Some(market))
}

/// The terms recorded in the leaves, checked against the state at gate closure.
fn terms_used(
    inputs: &ExplanationInputs,
    settled: &SettledInterval,
    leaf: &SettledPoint,
    differences: &mut Vec<String>,
) -> Result<TermsUsed, ExplainError> {
    let entry = leaf.entry;
    let pinned = inputs.pinned.ok_or(ExplainError::Malformed(entry))?;
    let tariff = pinned.tariff;
    let tariff_entry = pinned.tariff_entry;
    let park_entry = pinned.park_entry;

    let (retail, park_set, market) = expected_prices(inputs, &pinned);
    if retail != leaf.terms.retail {
        differences.push(format!(
            "the retail price in entry {entry} does not match tariff {tariff} in entry \
             {tariff_entry}"
        ));
    }

    let retails = || settled.points.values().map(|one| one.terms.retail);
    let state = inputs.state();
    if state.pinned_prices(inputs.interval, park_set, retails()) != settled.terms {
        let entry = settled.entry;
        differences.push(format!(
            "the park prices in entry {entry} do not match those set in entry {park_entry}"
        ));
    }

    let instructed = |terms: &PointTerms| (terms.enrolled, terms.ask_limit, terms.bid_limit);
    if instructed(&pinned.point) != instructed(&leaf.terms) {
        differences.push(format!(
            "the standing instruction in entry {entry} differs from the one active at gate closure"
        ));
    }

    Ok(TermsUsed {
        point: leaf.terms,
        park: settled.terms,
        park_set,
        tariff,
        tariff_entry,
        park_entry,
        instruction_entry: pinned.instruction_entry,
        schedule_entry: pinned.schedule_entry,
        shortfall_price: settled.terms.shortfall_price(retails()),
        excess_price: settled.terms.excess_price(retails()),
        market,
    })
}

fn compare_substitutes(leaf: &SettledPoint, meters: &[MeterUsed], differences: &mut Vec<String>) {
    let substitutes = meters.iter().filter(|meter| meter.basis.is_estimate());
    if !substitutes
        .map(|meter| meter.kind)
        .eq(leaf.substituted.iter().copied())
    {
        let entry = leaf.entry;
        differences.push(format!("entry {entry} lists different estimated meters"));
    }
}

/// Settles the interval again, with this point's energy and position from its signed readings and
/// orders, and compares the result with the leaves. Returns the point's valley deduction, which is
/// a share of a sum and so has no price.
fn settle_again(
    settled: &SettledInterval,
    signed: PointInput,
    inputs: &ExplanationInputs,
    differences: &mut Vec<String>,
) -> Option<Amount> {
    let Some(mut run) = inputs.replayed(settled).cloned() else {
        let entry = settled.entry;
        differences.push(format!("the replay has no settlement like entry {entry}"));
        return None;
    };
    run.points.insert(inputs.of, signed);

    let again = run.settle(&run.deliveries());
    let again = again.map_err(|error| differences.push(error.to_string()));
    let again = again.ok()?;
    differences.extend(settled.differences(&again));

    let mut parts = run.points.keys().zip(run.valley_deductions(&again)?);
    let (_, part) = parts.find(|(point, part)| **point == inputs.of && part.0 > 0)?;
    Some(Amount {
        kind: PostingKind::Grid,
        what: "valley deduction",
        quantity: WattHours::ZERO,
        price: Price::ZERO,
        amount: Money(-part.0),
    })
}

fn product(kind: PostingKind, what: &'static str, quantity: i64, price: Price) -> Option<Amount> {
    let quantity = WattHours(quantity);
    let amount = quantity.cost(price)?;
    Some(Amount {
        kind,
        what,
        quantity,
        price,
        amount,
    })
}

/// The forward position (sold, bought and cash) of the filled orders, and a line item per fill.
fn forward(orders: &[OrderUsed]) -> Option<(ForwardPosition, Vec<Amount>)> {
    let mut position = ForwardPosition::default();
    let mut amounts = Vec::new();
    for order in orders {
        let before = order.fills.iter().map(|fill| (fill.filled, fill.price));
        let at_gate = match order.fate {
            OrderOutcome::Closed {
                filled,
                price: Some(price),
                ..
            } => Some((filled, price)),
            _ => None,
        };
        for (filled, price) in before.chain(at_gate) {
            let amount = match order.side {
                Side::Sell => {
                    position.sold = position.sold.checked_add(filled)?;
                    product(PostingKind::Forward, "sold forward", filled.0, price)?
                }
                Side::Buy => {
                    position.bought = position.bought.checked_add(filled)?;
                    let paid = filled.0.checked_neg()?;
                    product(PostingKind::Forward, "bought forward", paid, price)?
                }
            };
            position.cash = position.cash.checked_add(amount.amount)?;
            amounts.push(amount);
        }
    }
    Some((position, amounts))
}

/// The line items of contract deliveries. These have their own wheeling price, so they are deducted
/// from the line's net demand.
fn supply_amounts(
    of: PointId,
    deliveries: &[SupplyDelivery],
    line: &mut PointSettlement,
) -> Option<Vec<Amount>> {
    use PostingKind::{Forward, Wheeling};
    let mut amounts = Vec::new();
    for one in deliveries {
        if one.plant == of {
            amounts.push(product(
                Forward,
                "sold under a solar contract",
                one.energy.0,
                one.price,
            )?);
            continue;
        }
        let paid = one.energy.0.checked_neg()?;
        line.need = line.need.checked_sub(one.energy)?;
        amounts.push(product(
            Forward,
            "bought under a solar contract",
            paid,
            one.price,
        )?);
        amounts.push(product(
            Wheeling,
            "wheeling under a solar contract",
            paid,
            one.wheeling,
        )?);
    }
    Some(amounts)
}

/// The line items of settlement steps 3 to 5, omitting zero quantities.
fn of_line(
    line: &PointSettlement,
    terms: &TermsUsed,
    pool_price: Option<Price>,
) -> Option<Vec<Amount>> {
    use PostingKind::{Balancing, Grid, Pool, Wheeling};
    let pool = &line.pool;
    let left = &line.unmatched;
    let park = &terms.park;
    let pooled = pool_price.unwrap_or_default();

    let rows = [
        (Pool, "own solar sold in the pool", pool.green.0, pooled),
        (Pool, "other surplus sold in the pool", pool.other.0, pooled),
        (
            Pool,
            "bought forward, unused, sold in the pool",
            pool.long.0,
            pooled,
        ),
        (
            Pool,
            "need bought in the pool",
            pool.need.0.checked_neg()?,
            pooled,
        ),
        (
            Pool,
            "sold forward, not delivered, bought in the pool",
            pool.short.0.checked_neg()?,
            pooled,
        ),
        (
            Grid,
            "own solar fed into the grid",
            left.green.0,
            terms.feed_in_of(line),
        ),
        (
            Grid,
            "other surplus fed into the grid",
            left.other.0,
            park.export,
        ),
        (
            Grid,
            "need taken from the grid",
            left.need.0.checked_neg()?,
            terms.point.retail,
        ),
        (
            Balancing,
            "bought forward, unused, sold to balancing",
            left.long.0,
            terms.excess_price,
        ),
        (
            Balancing,
            "sold forward, not delivered, bought from balancing",
            left.short.0.checked_neg()?,
            terms.shortfall_price,
        ),
        (
            Wheeling,
            "carried to the point within the park",
            line.wheeled().0.checked_neg()?,
            park.wheeling,
        ),
    ];

    rows.into_iter()
        .filter(|(_, _, quantity, _)| *quantity != 0)
        .map(|(kind, what, quantity, price)| product(kind, what, quantity, price))
        .collect()
}

/// The line items of the grid-only baseline: f·g + f0·(s−g) − r·n.
pub(super) fn grid_alone(line: &PointSettlement, terms: &TermsUsed) -> Option<Vec<Amount>> {
    let green = line.green.surplus;
    let other = line.surplus.checked_sub(green)?;
    let need = line.need.0.checked_neg()?;
    let rows = [
        (
            "own solar fed into the grid",
            green.0,
            terms.feed_in_of(line),
        ),
        (
            "other surplus fed into the grid",
            other.0,
            terms.park.export,
        ),
        ("need taken from the grid", need, terms.point.retail),
    ];
    rows.into_iter()
        .filter(|(_, quantity, _)| *quantity != 0)
        .map(|(what, quantity, price)| product(PostingKind::Grid, what, quantity, price))
        .collect()
}

pub(super) fn compare_sums(
    leaf: &SettledPoint,
    amounts: &[Amount],
    grid_alone: &[Amount],
    differences: &mut Vec<String>,
) {
    let by_kind = sums(amounts.iter().map(|amount| (amount.kind, amount.amount)));

    let posted: Map<PostingKind, i128> = leaf
        .postings
        .iter()
        .map(|(kind, amount)| (*kind, i128::from(amount.0)))
        .collect();
    let entry = leaf.entry;
    if by_kind != posted {
        differences.push(format!(
            "the line items do not sum to the postings in entry {entry}"
        ));
    }

    let sum = |amounts: &[Amount]| -> i128 {
        let each = amounts.iter().map(|one| i128::from(one.amount.0));
        each.sum()
    };
    let is_other = |amounts: &[Amount], ledgers: Money| sum(amounts) != i128::from(ledgers.0);
    if is_other(amounts, leaf.line.credit) {
        differences.push(format!(
            "the line items do not sum to the credit in entry {entry}"
        ));
    }
    if is_other(grid_alone, leaf.line.grid_alone) {
        differences.push(format!(
            "the grid-only line items do not sum to the baseline in entry {entry}"
        ));
    }
}

fn compare_certificates(
    leaf: &SettledPoint,
    inputs: &ExplanationInputs,
    differences: &mut Vec<String>,
) {
    let line = &leaf.line;
    let green = line.certified();
    let parts = |issued: &crate::explain::Issued| {
        [
            issued.self_used,
            issued.stored,
            issued.lost,
            issued.sent,
            issued.held,
        ]
    };
    let expected = [
        green.self_used,
        green.stored,
        green.lost,
        line.sent,
        line.kept,
    ];

    let found = inputs.issued.as_ref().map(parts).unwrap_or_default();
    let moved = |is_sender: bool| -> i128 {
        let deliveries = inputs.deliveries.values();
        deliveries
            .filter(|one| is_sender == (one.from == inputs.of))
            .map(|one| i128::from(one.quantity.0))
            .sum()
    };

    if found != expected
        || moved(true) != i128::from(line.sent.0)
        || moved(false) != i128::from(line.cancelled.0)
    {
        let entry = leaf.entry;
        differences.push(format!(
            "the certificates in the ledger do not match entry {entry}"
        ));
    }
}
