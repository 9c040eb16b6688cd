//! A settlement's postings, divided into the lines of a bill.

use super::Energy;
use crate::bill::LineKind;
use wattle_market::point::PointId;
use wattle_market::settlement::supply::SupplyDelivery;
use wattle_market::settlement::{PointSettlement, PostingKind};
use wattle_market::units::Price;

/// A kind of line with its watt-hours and the nano-yuan that the participant pays.
pub type LineAmount = (LineKind, i128, i128);

/// The watt-hours bought and sold under one kind of posting.
pub fn traded_energy(kind: PostingKind, line: &PointSettlement) -> (i128, i128) {
    let energy = Energy::of(line);
    let contracted = i128::from(line.contracted.0);
    match kind {
        PostingKind::Forward => ((-contracted).max(0), contracted.max(0)),
        PostingKind::Pool => (energy.pool_bought, energy.pool_sold),
        PostingKind::Grid => (energy.imported, energy.exported),
        PostingKind::Balancing => (line.unmatched.short.0.into(), line.unmatched.long.0.into()),
        PostingKind::Wheeling => (line.wheeled().0.into(), 0),
        PostingKind::Replacement => (0, 0),
    }
}

/// The nonzero lines of a point's latest settlement, in the order of a bill. `paid` gives the
/// amount that all its settlements have charged under a kind of posting.
pub fn bill_lines(
    (point, line): (PointId, &PointSettlement),
    (retail, feed_in, export): (Price, Price, Option<Price>),
    deliveries: &[SupplyDelivery],
    paid: impl Fn(PostingKind) -> i128,
) -> Vec<LineAmount> {
    use LineKind as Kind;
    let net = |kind| {
        let (bought, sold) = traded_energy(kind, line);
        (bought - sold, paid(kind))
    };
    let directed = |bought, sold, (energy, amount): (i128, i128)| {
        let kind = if (energy, amount) < (0, 0) {
            sold
        } else {
            bought
        };
        (kind, energy.abs(), amount)
    };

    let mut forward = net(PostingKind::Forward);
    let mut all = Vec::new();
    for delivery in deliveries {
        let (energy, amount) = delivery.sold_by(point);
        forward = (forward.0 + energy, forward.1 + amount);
        all.push(directed(
            Kind::SupplyBought,
            Kind::SupplySold,
            (-energy, -amount),
        ));
    }

    let rest = &line.unmatched;
    let [imported, solar, other] =
        [rest.need, rest.green, rest.other].map(|energy| i128::from(energy.0));
    let value = |energy: i128, price: Price| energy * i128::from(price.0);
    let cost = value(imported, retail);
    let revenue = value(solar, feed_in);
    let remainder = paid(PostingKind::Grid) - cost + revenue;

    // The valley deduction is posted with grid energy, and only where solar energy is unmatched.
    let irrelevant = (other == 0 && feed_in.0 > 0).then_some(Price::ZERO);
    let export = export.or(irrelevant).filter(|_| solar > 0);
    let deduction = export.map_or(0, |price| remainder + value(other, price));

    all.extend([
        (Kind::GridEnergy, imported, cost),
        (Kind::FeedIn, solar, -revenue),
        (Kind::Export, other, remainder - deduction),
        (Kind::ValleyDeduction, 0, deduction),
        directed(Kind::ForwardBought, Kind::ForwardSold, forward),
        directed(Kind::PoolBought, Kind::PoolSold, net(PostingKind::Pool)),
        directed(Kind::Shortfall, Kind::Excess, net(PostingKind::Balancing)),
        (
            Kind::Wheeling,
            line.wheeled().0.into(),
            paid(PostingKind::Wheeling),
        ),
        (Kind::Other, 0, paid(PostingKind::Replacement)),
    ]);

    all.retain(|(_, energy, amount)| (*energy, *amount) != (0, 0));
    all.sort_unstable();
    all
}
