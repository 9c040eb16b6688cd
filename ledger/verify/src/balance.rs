//! Checks that money, energy and certificates balance in each interval by summing the leaves.
//!
//! A replay already shows that the leaves follow from the events. These checks are independent of
//! the state machine: were its arithmetic wrong, they would show it.

use crate::claim::{Claim, Findings};
use crate::joint;
use crate::replay::Leaf;
use wattle_formats::certificate::PointCertificates;
use wattle_formats::derived::{Fact, FactScope, Topic};
use wattle_formats::entry::Entry;
use wattle_formats::event::{OrderId, OrderItem};
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::settlement::{PointSettlement, PostingKind};
use wattle_market::units::{Money, Price, WattHours};
use wattle_ordered::{Map, Set};

/// Sums over one interval's leaves of one batch.
#[derive(Debug, Default)]
struct Sums {
    first: u64,
    sold: i128,
    bought: i128,
    volume: Option<i128>,
    /// Orders excluded from the auction because their minimum quantity was not met.
    missed: Set<OrderId>,
    postings: i128,
    imbalance: i128,
    settled: bool,
    /// Twice the quantity each point sent (or, below, cancelled), minus its delivery leaves. Each
    /// delivery has two leaves, so the result must be zero.
    sent: Map<PointId, i128>,
    cancelled: Map<PointId, i128>,
    /// The entry index and issued quantity for each point.
    issued: Map<PointId, (u64, i128)>,
    certified: Map<PointId, i128>,
}

/// Checks one complete batch.
pub(crate) fn check_batch(leaves: &[Leaf], findings: &mut Findings) {
    let mut intervals: Map<DeliveryInterval, Sums> = Map::new();
    for leaf in leaves {
        let Entry::Derived { fact, .. } = &leaf.entry else {
            continue;
        };
        if !is_index_sound(fact) {
            let reason = "the price index is outside the range of its component prices";
            findings.fail(Claim::Trades, Some(leaf.index), reason);
        }
        let FactScope { topic, interval } = fact.place();
        let Some(interval) = interval else {
            continue;
        };
        let sums = intervals.entry(interval).or_insert_with(|| Sums {
            first: leaf.index,
            ..Sums::default()
        });
        match topic {
            Topic::Trades => sums.trade(leaf.index, fact, findings),
            Topic::Settlement => sums.settlement(leaf.index, fact, findings),
            Topic::Certificates => sums.certificate(leaf.index, fact, findings),
            // These topics have no per-interval sums.
            Topic::Money | Topic::Readings | Topic::Contradictions => {}
        }
    }
    for sums in intervals.values() {
        check_sums(sums, findings);
    }
    joint::check_batch(leaves, findings);
}

/// Whether a daily price index's volumes add up, and its combined price lies between the auction
/// and pool prices.
fn is_index_sound(fact: &Fact) -> bool {
    let Fact::DayPriced {
        auction,
        pool,
        together,
        ..
    } = fact
    else {
        return true;
    };
    let parts = [auction.price, pool.price];
    let prices = || parts.iter().flatten();
    wide(together.volume) == wide(auction.volume) + wide(pool.volume)
        && prices().min() <= together.price.as_ref()
        && together.price.as_ref() <= prices().max()
        && [auction, pool, together]
            .iter()
            .all(|average| (average.volume.0 > 0) == average.price.is_some())
}

/// An order's result at gate closure.
struct OrderAtGate<'a> {
    order: &'a OrderId,
    item: &'a OrderItem,
    filled: WattHours,
    price: Option<Price>,
}

impl OrderAtGate<'_> {
    /// Whether it is filled within its quantity, and at a price within its limit.
    fn is_within_limits(&self) -> bool {
        let is_price_within = match (self.item.side, self.price) {
            (_, None) => self.filled.0 == 0,
            (Side::Sell, Some(price)) => price >= self.item.limit,
            (Side::Buy, Some(price)) => price <= self.item.limit,
        };
        is_price_within && self.filled.0 >= 0 && self.filled <= self.item.quantity
    }
}

/// A point's result and postings from one settlement run.
struct PointRunResult<'a> {
    point: PointId,
    /// The previous run's result. Only the difference is posted and summed.
    before: Option<&'a PointSettlement>,
    line: &'a PointSettlement,
    postings: &'a [(PostingKind, Money)],
}

impl PointRunResult<'_> {
    fn posted(&self) -> i128 {
        let amounts = self.postings.iter().map(|(_, amount)| amount.0);
        amounts.map(i128::from).sum()
    }

    fn check(&self, index: u64, findings: &mut Findings) {
        let line = self.line;
        let posted_before = self.before.map_or(0, |before| i128::from(before.credit.0));
        if self.posted() != i128::from(line.credit.0) - posted_before {
            let reason = "the postings do not sum to the point's credit";
            findings.fail(Claim::Journal, Some(index), reason);
        }
        let is_balanced = wide(line.net) == wide(line.surplus) - wide(line.need)
            && line.surplus.0 >= 0
            && line.need.0 >= 0
            && (line.surplus.0 == 0 || line.need.0 == 0)
            && wide(line.delta) == wide(line.net) - wide(line.contracted)
            && wide(line.delta) == wide(line.physical) + wide(line.deviation);
        if !is_balanced {
            let reason = "the point's net, contracted and deviation energy do not reconcile";
            findings.fail(Claim::EnergyBalance, Some(index), reason);
        }
    }
}

impl Sums {
    fn trade(&mut self, index: u64, fact: &Fact, findings: &mut Findings) {
        match fact {
            Fact::IntervalCleared { volume, .. } => self.volume = Some(wide(*volume)),
            // Without an auction nothing is sold or bought.
            Fact::AuctionHalted { .. } | Fact::ContinuousClosed { .. } => self.volume = Some(0),
            Fact::MinimumMissed { order, .. } => {
                self.missed.insert(*order);
            }
            Fact::OrderClosed {
                order,
                item,
                filled,
                price,
            } => {
                let at_gate = OrderAtGate {
                    order,
                    item,
                    filled: *filled,
                    price: *price,
                };
                self.closed(index, &at_gate, findings);
            }
            _ => {}
        }
    }

    fn closed(&mut self, index: u64, at_gate: &OrderAtGate<'_>, findings: &mut Findings) {
        if !at_gate.is_within_limits() {
            let reason = "the fill exceeds the order's quantity or limit price";
            findings.fail(Claim::Trades, Some(index), reason);
        }
        if at_gate.filled.0 > 0 && self.missed.contains(at_gate.order) {
            let reason = "the order was filled despite being excluded from the auction";
            findings.fail(Claim::Trades, Some(index), reason);
        }
        match at_gate.item.side {
            Side::Sell => self.sold += wide(at_gate.filled),
            Side::Buy => self.bought += wide(at_gate.filled),
        }
    }

    fn settlement(&mut self, index: u64, fact: &Fact, findings: &mut Findings) {
        let settled = match fact {
            Fact::PointSettled {
                point,
                line,
                postings,
                ..
            } => PointRunResult {
                point: *point,
                before: None,
                line,
                postings,
            },
            Fact::PointAdjusted {
                point,
                before,
                line,
                postings,
                ..
            } => PointRunResult {
                point: *point,
                before: before.as_deref(),
                line,
                postings,
            },
            Fact::IntervalSettled { postings, .. } | Fact::IntervalAdjusted { postings, .. } => {
                let amounts = postings.iter().map(|(_, _, amount)| i128::from(amount.0));
                self.postings += amounts.sum::<i128>();
                return;
            }
            // An interval on hold has no sums.
            _ => return,
        };

        settled.check(index, findings);
        self.settled = true;
        self.postings += settled.posted();
        self.line(settled.point, settled.line, 1);
        if let Some(before) = settled.before {
            self.line(settled.point, before, -1);
        }
    }

    /// Adds a point's settlement line to the sums. `sign` is -1 to reverse a superseded line.
    fn line(&mut self, point: PointId, line: &PointSettlement, sign: i128) {
        self.imbalance += sign * (wide(line.net) - unmatched(line));
        let green = line.certified();
        let parts = [green.self_used, green.stored, green.surplus, green.lost];
        let certified: i128 = parts.into_iter().map(wide).sum();
        *self.certified.entry(point).or_default() += sign * certified;
        for (sums, quantity) in [
            (&mut self.sent, line.sent),
            (&mut self.cancelled, line.cancelled),
        ] {
            if quantity.0 != 0 {
                *sums.entry(point).or_default() += 2 * sign * wide(quantity);
            }
        }
    }

    fn certificate(&mut self, index: u64, fact: &Fact, findings: &mut Findings) {
        match fact {
            Fact::CertificateIssued {
                point,
                quantity,
                self_used,
                stored,
                lost,
                sent,
                held,
                ..
            } => {
                let bundle = PointCertificates {
                    issued: *quantity,
                    self_used: *self_used,
                    stored: *stored,
                    lost: *lost,
                    sent: *sent,
                    held: *held,
                };
                check_bundle(index, &bundle, findings);
                self.issued.insert(*point, (index, wide(*quantity)));
            }
            Fact::CertificateAdjusted {
                point,
                before,
                after,
                ..
            } => {
                check_bundle(index, before, findings);
                check_bundle(index, after, findings);
                let issued = wide(after.issued) - wide(before.issued);
                self.issued.insert(*point, (index, issued));
            }
            Fact::CertificateDelivered {
                from, to, quantity, ..
            } => self.record_delivery(*from, *to, wide(*quantity)),
            Fact::DeliveryAdjusted {
                from,
                to,
                before,
                after,
                ..
            } => self.record_delivery(*from, *to, wide(*after) - wide(*before)),
            _ => {}
        }
    }

    /// Counts one of a delivery's two identical leaves, which belong to the sender and the
    /// receiver.
    fn record_delivery(&mut self, from: PointId, to: PointId, quantity: i128) {
        *self.sent.entry(from).or_default() -= quantity;
        *self.cancelled.entry(to).or_default() -= quantity;
    }
}

/// Widens to 128 bits, so that summing untrusted values cannot overflow.
fn wide(energy: WattHours) -> i128 {
    i128::from(energy.0)
}

fn check_bundle(index: u64, bundle: &PointCertificates, findings: &mut Findings) {
    if !bundle.is_conserved() {
        let reason = "the parts of the certificate do not sum to its quantity";
        findings.fail(Claim::Certificates, Some(index), reason);
    }
}

fn unmatched(line: &PointSettlement) -> i128 {
    let left = &line.unmatched;
    wide(left.green) + wide(left.other) + wide(left.long) - wide(left.need) - wide(left.short)
}

fn check_sums(sums: &Sums, findings: &mut Findings) {
    let entry = Some(sums.first);
    if sums.sold != sums.bought || sums.volume.is_some_and(|volume| volume != sums.sold) {
        let reason = format!("{} Wh were sold and {} Wh bought", sums.sold, sums.bought);
        findings.fail(Claim::Trades, entry, reason);
    }
    if sums.postings != 0 {
        let reason = format!("the interval's postings sum to {} nCNY", sums.postings);
        findings.fail(Claim::Journal, entry, reason);
    }
    if sums.imbalance != 0 {
        let reason = format!("{} Wh of the interval are unaccounted for", sums.imbalance);
        findings.fail(Claim::EnergyBalance, entry, reason);
    }

    if !sums.settled {
        return;
    }
    for (point, metered) in &sums.certified {
        let (index, issued) = sums.issued.get(point).copied().unwrap_or((sums.first, 0));
        if issued != *metered {
            let reason =
                format!("certificates were issued for {issued} Wh, but {metered} Wh were metered");
            findings.fail(Claim::Certificates, Some(index), reason);
        }
    }

    if sums
        .sent
        .values()
        .chain(sums.cancelled.values())
        .any(|left| *left != 0)
    {
        let reason = "the quantities of certificates sent, delivered and retired do not match";
        findings.fail(Claim::Certificates, entry, reason);
    }
}
