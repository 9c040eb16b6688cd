//! Sums each interval's final settlement into the unrounded lines of the month's bills.

use super::{Billing, wide};
use crate::State;
use crate::months::grid::GridUse;
use wattle_formats::bill::{LineKind, Section};
use wattle_formats::limits::PRICE_LINES_MAX;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::points::Points;
use wattle_market::resale::grid_purchases;
use wattle_market::settlement::supply::SupplyDelivery;
use wattle_market::settlement::{Account, EstimateLimits, valley_prices};
use wattle_market::settlement::{ParkTerms, PointInput, PointSettlement, Posting, Settlement};
use wattle_market::share::proportion;
use wattle_market::units::{Money, Price, WattHours};

pub(super) type LineKey = (ParticipantId, LineKind, Option<Price>);

/// A kind of line with its energy and the amount payable.
type Item = (LineKind, i128, i128);

impl Billing {
    pub(super) fn add_line(&mut self, mut key: LineKey, energy: i128, amount: i128) {
        if (energy, amount) == (0, 0) {
            return;
        }
        if let Some(row) = self.lines.get_mut(&key) {
            row.energy += energy;
            row.paid += amount;
            return;
        }

        if key.2.is_some() {
            let [low, high] = [i64::MIN, i64::MAX].map(|price| (key.0, key.1, Some(Price(price))));
            if self.lines.range(low..=high).count() >= PRICE_LINES_MAX {
                key.2 = None;
            }
        }
        let row = self.lines.entry(key);
        row.energy += energy;
        row.paid += amount;
    }

    /// Tracks the income of an open month, which the close of an earlier month must not sweep.
    pub(crate) fn count_income(&mut self, month: LocalMonth, postings: &[Posting]) {
        for (sum, account) in self
            .income
            .entry(month)
            .iter_mut()
            .zip([Account::Network, Account::Balancing])
        {
            *sum += postings
                .iter()
                .filter(|posting| posting.account == account)
                .map(|posting| i128::from(posting.amount.0))
                .sum::<i128>();
        }
    }
}

impl State {
    pub(crate) fn count_lines(
        &mut self,
        at: DeliveryInterval,
        park: &ParkTerms,
        inputs: &Points<PointInput>,
        settled: &Settlement,
        deliveries: &[SupplyDelivery],
        limits: &EstimateLimits,
    ) {
        let month = self.month_of(at);
        let is_spot = self.registry.spot().at(at).is_some();
        let rule = self.pool_rule(at);
        let deductions = limits.valley_deductions(rule, park, inputs, settled);
        let mut deductions = deductions.into_iter().flatten();
        let retail = inputs.values().map(|input| input.terms.retail);
        let replaced = if limits.solar.is_active && !is_spot {
            valley_prices(park, retail.zip(settled.points.values()))
        } else {
            Vec::new()
        };

        for ((point, input), line) in inputs.iter().zip(settled.points.values()) {
            let participant = self.point(*point).participant;
            let own = limits.solar.terms_of(*point, park);
            let deduction = deductions.next().unwrap_or_default();
            for (price, amount) in deduction_lines(deduction, own.feed_in, &replaced) {
                let key = (participant, LineKind::ValleyDeduction, price);
                self.billing.add_line(key, 0, amount.0.into());
            }

            // Tiers follow a point's physical grid import, regardless of who paid for it.
            let energy = wide(line.need) - wide(line.received);
            if rule.is_metered() && energy > 0 {
                self.months
                    .count_purchase(month, at, *point, GridUse { energy, paid: 0 });
            }

            for (kind, energy, amount) in items(&own, input, line, settled) {
                let price =
                    (kind == LineKind::GridEnergy && !is_spot).then_some(input.terms.retail);
                self.billing
                    .add_line((participant, kind, price), energy, amount);
            }
        }

        for delivery in deliveries {
            for (point, kind) in [
                (delivery.plant, LineKind::SupplySold),
                (delivery.buyer, LineKind::SupplyBought),
            ] {
                let price = (rule.is_metered() && !is_spot).then_some(delivery.price);
                let key = (self.point(point).participant, kind, price);
                self.billing
                    .add_line(key, wide(delivery.energy), -delivery.sold_by(point).1);
            }
        }

        for purchase in grid_purchases(inputs, settled) {
            let used = GridUse {
                energy: wide(purchase.energy) * i128::from(!rule.is_metered()),
                paid: wide(purchase.energy) * i128::from(purchase.price.0),
            };
            self.months.count_purchase(month, at, purchase.point, used);
            let participant = self.point(purchase.point).participant;
            let resold = self.billing.resold.entry(participant);
            resold.energy += wide(purchase.imported);
            resold.paid += wide(purchase.imported) * i128::from(purchase.price.0);
        }
    }
}

/// Divides a seller's deduction by the amount per kWh, so that its bill shows the energy behind it.
/// `replaced` has the retail prices of that energy, unless the bill has one line without a price.
fn deduction_lines(
    deduction: Money,
    feed_in: Price,
    replaced: &[(Price, i128)],
) -> Vec<(Option<Price>, Money)> {
    if deduction == Money::ZERO {
        return Vec::new();
    }
    if replaced.is_empty() {
        return vec![(None, deduction)];
    }

    let weight = |&(retail, energy): &(Price, i128)| {
        let gap = (feed_in.0 - retail.0).max(0);
        (retail, super::narrow(energy * i128::from(gap)))
    };
    let parts = proportion(
        WattHours(deduction.0),
        &Vec::from_iter(replaced.iter().map(weight)),
    );
    let line =
        |(retail, part): (Price, WattHours)| (Some(Price(feed_in.0 - retail.0)), Money(part.0));
    parts
        .into_iter()
        .filter(|(_, part)| part.0 > 0)
        .map(line)
        .collect()
}

/// A point's bill items for one interval, excluding supply contract payments. Purchases and sales
/// are listed separately.
fn items(
    park: &ParkTerms,
    input: &PointInput,
    line: &PointSettlement,
    settled: &Settlement,
) -> [Item; 9] {
    let priced = |kind: LineKind, energy: i64, price: Price| {
        let sign = if kind.section() == Section::Sales {
            -1
        } else {
            1
        };
        (
            kind,
            energy.into(),
            sign * i128::from(energy) * i128::from(price.0),
        )
    };

    let pool = &line.pool;
    let rest = &line.unmatched;
    let pool_price = settled.pool_price.unwrap_or_default();

    let sold = wide(input.position.sold) - wide(input.position.bought);
    let cash = i128::from(input.position.cash.0);
    let forward = if (sold, cash) > (0, 0) {
        LineKind::ForwardSold
    } else {
        LineKind::ForwardBought
    };

    [
        priced(LineKind::GridEnergy, rest.need.0, input.terms.retail),
        priced(LineKind::PoolBought, pool.need.0 + pool.short.0, pool_price),
        priced(
            LineKind::Shortfall,
            rest.short.0,
            settled.totals.shortfall_price,
        ),
        priced(LineKind::FeedIn, rest.green.0, park.feed_in),
        priced(LineKind::Export, rest.other.0, park.export),
        priced(
            LineKind::PoolSold,
            pool.green.0 + pool.other.0 + pool.long.0,
            pool_price,
        ),
        priced(LineKind::Excess, rest.long.0, settled.totals.excess_price),
        (
            LineKind::Wheeling,
            wide(line.wheeled()),
            line.wheeling.0.into(),
        ),
        (forward, sold.abs(), -cash),
    ]
}
