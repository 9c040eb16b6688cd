//! What trading gained, and whether that is the difference between the bills with and without it.

use serde::Serialize;
use tr::tr;
use wattle_client::api::{Day, Invoice, RegisteredPoint, Registry, TradingEffects};
use wattle_formats::bill::{Bill, LineKind};
use wattle_formats::books::{LineAmount, narrow};
use wattle_formats::registration::{Meter, MeterKind, ParticipantId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price};
use wattle_words::shown;

use crate::daily::Measure;
use crate::usage::{Charge, Period, Span, Totals};

/// The sums of the lines of a bill, of a draft or of a part of either, in Wh. Every screen takes
/// its trading figures from here.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct TradedEnergy {
    /// Bought from neighbors, without what was ordered and not used.
    pub bought: i128,
    /// Sold to neighbors, without what was ordered and not delivered.
    pub sold: i128,
    /// Bought from the grid.
    pub from_grid: i128,
    /// Sold to the grid.
    pub to_grid: i128,
    /// The nano-yuan that the trades brought in, after buy-backs and before wheeling.
    pub income: i128,
}

impl TradedEnergy {
    /// Sums some lines.
    pub fn of(lines: impl IntoIterator<Item = LineAmount>) -> TradedEnergy {
        use LineKind::*;
        let mut sum = TradedEnergy::default();
        for (kind, energy, amount) in lines {
            let energy = energy.abs();
            match kind {
                SupplyBought | ForwardBought | PoolBought => sum.bought += energy,
                SupplySold | ForwardSold | PoolSold => sum.sold += energy,
                Excess => sum.bought -= energy,
                Shortfall => sum.sold -= energy,
                GridEnergy => sum.from_grid += energy,
                FeedIn | Export => sum.to_grid += energy,
                _ => continue,
            }
            if !matches!(kind, GridEnergy | FeedIn | Export) {
                sum.income -= amount;
            }
        }
        sum
    }

    /// Sums the lines of some settled intervals.
    pub fn of_charges(charges: &[Charge]) -> TradedEnergy {
        TradedEnergy::of(charges.iter().map(|it| (it.kind, it.energy, it.amount)))
    }

    /// The sums of some settled intervals, with only the energy that was delivered.
    pub fn of_totals(total: &Totals) -> TradedEnergy {
        let purchased = total.day.purchased() - i128::from(total.day.restated.0);
        TradedEnergy::of_charges(&total.charges).delivered(Purchases {
            received: total.received.into(),
            total: purchased,
        })
    }

    /// Leaves out the purchases that never reached the meter, which no line of a bill shows. Either
    /// the grid supplied them in a seller's place, or they were passed on: an unused order that the
    /// pool resold, or a shortfall that it replaced.
    pub(crate) fn delivered(self, metered: Purchases) -> TradedEnergy {
        let missing = (self.bought - metered.received).max(0);
        let replaced = (metered.total - metered.received - self.from_grid).clamp(0, missing);
        let passed_on = missing - replaced;
        TradedEnergy {
            bought: self.bought - missing,
            sold: self.sold - passed_on.min(self.sold.max(0)),
            from_grid: self.from_grid + replaced,
            ..self
        }
    }

    /// The sales and purchases, as labeled values.
    pub fn figures(&self) -> Vec<(String, String)> {
        let kwh = |energy| tr!("{} kWh", shown::short_kwh(energy));
        let sold = (self.sold != 0).then(|| (tr!("Sold to neighbors"), kwh(self.sold)));
        let bought = (self.bought != 0 || self.sold == 0)
            .then(|| (tr!("Bought from neighbors"), kwh(self.bought)));
        sold.into_iter().chain(bought).collect()
    }
}

/// What a tenant's meters took in, in Wh.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Purchases {
    /// From neighbors.
    pub(crate) received: i128,
    /// From neighbors and the grid.
    pub(crate) total: i128,
}

/// The terms of one tenant and month that trading affects, besides the energy prices.
pub(crate) struct MonthTerms {
    /// The loss uplift in basis points, unless it differs between the tenant's points.
    loss_bp: Option<u32>,
    has_cap: bool,
    has_surcharges: bool,
    has_valley_deduction: bool,
}

/// Adds the effects on the rest of the bill, and the CO₂, to totals of days or intervals, which are
/// in order. `invoices` are the participant's bills and drafts.
pub fn assess(
    totals: &mut [Totals],
    participant: ParticipantId,
    invoices: &[Invoice],
    registry: &Registry,
    utc_offset_minutes: i16,
) {
    let month = |it: &Totals| Period::of(Span::Month, it.day.first, utc_offset_minutes);
    for parts in totals.chunk_by_mut(|one, next| month(one).contains(next.day.first)) {
        let month = month(&parts[0]);
        let invoice = invoices.iter().find(|it| it.month == month.month());
        let terms = MonthTerms::new(participant, month.last, invoice, registry);
        for part in parts {
            let amounts = part.charges.iter().map(|it| (it.kind, it.amount));
            part.day.trading = Some(terms.effects(&part.day, amounts));
            crate::footprint::assess(part, registry);
        }
    }
}

/// Whether anybody can sell to a tenant. The landlord's hand-read plants cannot, until they join
/// the surplus pool.
pub fn has_sellers(registry: &Registry, at: DeliveryInterval) -> bool {
    if let Some(neighborhood) = &registry.neighborhood {
        return neighborhood.has_sellers;
    }

    let landlord = registry
        .month_terms
        .last()
        .map(|row| row.terms.residue_owner);
    let sells = |meter: &Meter| {
        let mut installed = registry.billing.iter().flat_map(|billing| &billing.meters);
        let installed = installed.find(|installed| installed.meter == meter.id);
        let id = installed
            .and_then(|own| own.point(at))
            .unwrap_or(meter.point);
        let is_hand_read = installed.is_some_and(|own| own.setup(at.max(meter.from)).periodic);
        registry.points.iter().any(|row| {
            let is_outside = is_hand_read && !row.enrolled && row.scheduled.is_none();
            row.point.id == id && !(Some(row.point.participant) == landlord && is_outside)
        })
    };

    // A tenant's plant can be registered before its meter.
    let is_tenants_plant = |row: &RegisteredPoint| {
        row.point.generation_w > 0 && Some(row.point.participant) != landlord
    };
    let mut plants = registry
        .meters
        .iter()
        .filter(|meter| can_deliver(meter.kind));
    registry.points.iter().any(is_tenants_plant) || plants.any(sells)
}

fn can_deliver(kind: MeterKind) -> bool {
    matches!(
        kind,
        MeterKind::Generation | MeterKind::Export | MeterKind::Discharge
    )
}

/// Whether the surplus pool has a neighbor with whom a point could trade, because one of the two
/// can sell.
pub fn has_counterparty(own: &RegisteredPoint, at: DeliveryInterval, registry: &Registry) -> bool {
    let (has_member, has_seller) = pool_neighbors(own.point.participant, at, registry);
    has_seller || has_member && selling_points(at, registry).contains(&own.point.id)
}

/// Whether a participant has a neighbor in the surplus pool, and one there who can sell.
pub fn pool_neighbors(
    own: ParticipantId,
    at: DeliveryInterval,
    registry: &Registry,
) -> (bool, bool) {
    if let Some(neighborhood) = &registry.neighborhood {
        return (neighborhood.has_pool_member, neighborhood.has_pool_seller);
    }

    let sellers = selling_points(at, registry);
    let members = registry.points.iter().filter(|other| {
        other.point.participant != own
            && other.until.is_none_or(|end| at < end)
            && (other.enrolled || other.scheduled.is_some())
    });
    let has_seller = members.clone().any(|it| sellers.contains(&it.point.id));
    (members.count() > 0, has_seller)
}

fn selling_points(at: DeliveryInterval, registry: &Registry) -> Vec<PointId> {
    let plants = registry
        .meters
        .iter()
        .filter(|meter| can_deliver(meter.kind));
    let installed = || registry.billing.iter().flat_map(|it| &it.meters);
    let points = plants.map(|plant| {
        let current = installed().find(|it| it.meter == plant.id);
        current.and_then(|it| it.point(at)).unwrap_or(plant.point)
    });
    points.collect()
}

/// A retail price with the participant's loss uplift, if that is the same for all its points.
pub fn with_uplift(
    retail: Price,
    participant: ParticipantId,
    at: DeliveryInterval,
    registry: &Registry,
) -> Price {
    let rate = MonthTerms::new(participant, at, None, registry)
        .loss_bp
        .unwrap_or(0);
    Price(retail.0 + retail.0 * i64::from(rate) / 10_000)
}

/// Whether a bill's lines leave the avoided loss uplift unknown, because its grid-only baseline is
/// the net of purchases and sales.
pub fn needs_intervals(bill: &Bill) -> bool {
    has_line(bill, &[LineKind::Losses]) && has_line(bill, &[LineKind::Wheeling]) && has_sales(bill)
}

/// The name of [`Measure::Savings`], which is called a saving only if it leaves nothing out.
pub fn label(total: &Day) -> String {
    if omissions(total).is_empty() {
        tr!("Trading savings")
    } else {
        Measure::Savings.label()
    }
}

/// What a tenant traded with its neighbors in a period and what that gained, as labeled values.
pub fn figures(total: &Totals) -> Vec<(String, String)> {
    let mut rows = TradedEnergy::of_totals(total).figures();
    rows.push(gain(&total.day));
    rows
}

/// [`Measure::Savings`] with its [`label`].
pub(crate) fn gain(total: &Day) -> (String, String) {
    (label(total), shown::money(Measure::Savings.value(total)))
}

/// Says what the gain leaves out, if anything.
pub fn remark(total: &Day) -> Option<String> {
    let omitted = omissions(total);
    (!omitted.is_empty()).then(|| {
        tr!(
            "The gain over grid prices leaves out how trading changes: {}. Your bill without \
         trading could differ by more or less.",
            omitted.join(&tr!(", "))
        )
    })
}

fn omissions(total: &Day) -> Vec<String> {
    let Some(effects) = total.trading else {
        let is_settled = total.credit.0 != 0 || total.grid_alone.0 != 0;
        return Vec::from_iter(is_settled.then(|| tr!("the monthly charges and refunds")));
    };
    let all = [
        effects
            .omits_cap_refund
            .then(|| tr!("your refund under the resale cap")),
        effects
            .omits_surcharges
            .then(|| tr!("tier and power factor charges")),
        effects
            .omits_valley_deduction
            .then(|| tr!("the valley deduction")),
        effects
            .omits_uplift
            .then(|| tr!("a part of the loss uplift")),
        effects.omits_corrections.then(|| tr!("later corrections")),
    ];
    all.into_iter().flatten().collect()
}

impl MonthTerms {
    /// The terms of the month that ends with `last`.
    pub(crate) fn new(
        participant: ParticipantId,
        last: DeliveryInterval,
        invoice: Option<&Invoice>,
        registry: &Registry,
    ) -> MonthTerms {
        let billing = registry.billing.as_ref().filter(|it| it.from <= last);
        let terms = billing.map(|it| it.terms_at(last)).unwrap_or_default();
        let points = registry.points.iter().map(|row| &row.point);
        let mut rates = points
            .filter(|it| it.participant == participant && it.from <= last)
            .map(|it| registry.lease(it, last).loss_bp.unwrap_or(terms.loss_bp));
        let rate = rates.next().unwrap_or(0);
        // A month at the average price has neither an uplift nor grid terms.
        let grid = registry
            .grid
            .iter()
            .rfind(|row| row.from <= last && terms.average.is_none());
        let grid = grid.and_then(|row| row.terms.as_ref());
        let feed_in = registry
            .fixed_terms
            .iter()
            .rfind(|row| row.from <= last)
            .map_or(registry.terms, |row| row.terms)
            .feed_in;
        let mut tariffs = registry.tariffs.iter().filter(|row| row.from <= last);
        let has_valley =
            registry.spot.is_some() || tariffs.any(|row| row.lowest.unwrap_or(row.price) < feed_in);
        let bill = invoice.and_then(|it| it.billing.as_ref());
        MonthTerms {
            loss_bp: match terms.average {
                Some(_) => Some(0),
                None => rates.all(|it| it == rate).then_some(rate),
            },
            has_cap: grid.is_some_and(|it| it.resale_cap_bp.is_some()),
            has_surcharges: grid.is_some_and(|it| !it.steps.is_empty())
                || bill.is_some_and(|it| has_line(&it.bill, &[LineKind::PowerFactor])),
            has_valley_deduction: has_valley
                && registry.leases().is_some_and(|it| it.from <= last)
                && registry.has_main_meter(last),
        }
    }

    /// The effects for the sum of settled intervals, which were charged these amounts.
    fn effects(
        &self,
        day: &Day,
        amounts: impl Iterator<Item = (LineKind, i128)>,
    ) -> TradingEffects {
        let mut effects = TradingEffects::default();
        let deductions = amounts.filter(|(kind, _)| *kind == LineKind::ValleyDeduction);
        effects.valley_deduction = Money(narrow(deductions.map(|(_, amount)| amount).sum()));

        let rate = i128::from(self.loss_bp.unwrap_or(0));
        effects.avoided_uplift = Money(narrow(i128::from(day.displaced.0) * rate / 10_000));
        // The uplift on a shortfall depends on how much of it the neighbors' excess replaced.
        effects.omits_uplift = self.loss_bp.is_none() || rate > 0 && day.shortfall.0 > 0;
        effects.omits_cap_refund = self.has_cap;
        effects.omits_surcharges = self.has_surcharges;
        effects.omits_valley_deduction = self.has_valley_deduction && day.given_in_valley.0 > 0;
        effects.omits_corrections = day.restated.0 != 0;
        effects
    }

    /// The effects for an invoice. Without the sum of its `settled` intervals, they go only as far
    /// as its lines show them.
    pub(crate) fn billed_effects(
        &self,
        invoice: &Invoice,
        settled: Option<&Day>,
    ) -> Option<TradingEffects> {
        let lines = invoice.billing.iter().flat_map(|it| &it.bill.lines);
        let amounts = lines.map(|it| (it.kind, it.amount.0.into()));
        if let Some(day) = settled {
            return Some(self.effects(day, amounts));
        }

        let bill = &invoice.billing.as_ref()?.bill;
        let mut day = Day::default();
        let has_purchases = has_line(bill, &[LineKind::Wheeling]);
        if has_purchases && !has_sales(bill) {
            let grid = bill
                .lines
                .iter()
                .filter(|it| it.kind == LineKind::GridEnergy);
            let paid: i128 = grid.map(|it| i128::from(it.amount.0)).sum();
            day.displaced = Money(narrow(-i128::from(invoice.grid_alone.0) - paid));
        }
        let mut effects = self.effects(&day, amounts);
        let is_unknown = has_purchases && has_sales(bill) || has_line(bill, &[LineKind::Shortfall]);
        effects.omits_uplift |= is_unknown && self.loss_bp != Some(0);
        effects.omits_valley_deduction = has_line(bill, &[LineKind::ValleyDeduction]);
        effects.omits_corrections = has_line(bill, &[LineKind::TrueUp]);
        Some(effects)
    }
}

fn has_sales(bill: &Bill) -> bool {
    use LineKind::{Export, FeedIn, ForwardSold, PoolSold, SupplySold};
    has_line(bill, &[FeedIn, Export, PoolSold, ForwardSold, SupplySold])
}

fn has_line(bill: &Bill, kinds: &[LineKind]) -> bool {
    bill.lines.iter().any(|it| kinds.contains(&it.kind))
}
