//! The continuous market of one delivery interval: a price-time order book.
//!
//! An incoming order trades at once against the opposite side in price-time priority, at each
//! resting order's price. Any remainder rests. A [`Book`] is a deterministic state machine: the
//! same calls give the same events, and every request is validated before anything changes.
//!
//! # Priority
//! An amendment that only lowers the quantity keeps the order's time priority, as does one that
//! changes nothing. Any other change of price or quantity is a cancellation and a new order under
//! the same ID, which may trade at once.
//!
//! # Example
//! ```
//! use wattle_market::book::{Book, Event, Lifetime, NewOrder, SelfTrade};
//! use wattle_market::order::Side;
//! use wattle_market::units::{Price, WattHours};
//!
//! let mut book = Book::new(SelfTrade::Refused);
//! let offer = NewOrder {
//!     id: 1,
//!     account: 7,
//!     side: Side::Sell,
//!     price: Price(480_000),
//!     quantity: WattHours(2_000),
//!     lifetime: Lifetime::Resting,
//!     minimum: WattHours::ZERO,
//! };
//! book.submit(&offer, &mut |_| {});
//!
//! let bid = NewOrder { id: 2, account: 8, side: Side::Buy, price: Price(500_000), ..offer };
//! let mut events = Vec::new();
//! book.submit(&bid, &mut |event| events.push(event));
//! let price = Price(480_000);
//! let quantity = WattHours(2_000);
//! let filled = Event::Filled { maker: 1, taker: 2, price, quantity };
//! assert_eq!(events, [Event::Accepted { id: 2 }, filled]);
//! assert!(book.is_empty());
//! ```

mod event;
mod ids;
mod keeper;
mod ladder;
mod orders;

pub use event::{Event, Lifetime, NewOrder, Refusal};

use crate::limits;
use crate::order::Side;
use crate::units::{Price, WattHours};
use ids::Ids;
use ladder::Ladder;
use orders::{NONE, Orders, Resting};

/// The maximum number of resting orders in one book: 2²². A full book rejects orders that could
/// rest with [`Refusal::BookFull`], but still accepts immediate orders and amendments.
///
/// This is four times the largest auction (`limits::AUCTION_ORDERS_MAX`), or 256 MiB at 64 bytes
/// per order.
pub const ORDERS_MAX: u32 = 1 << 22;

// Prices and quantities fit in 32 bits, and offers and bids do not share a rank.
const _: () = assert!(limits::PRICE_MAX < 1 << 31 && limits::ENERGY_MAX_WH < 1 << 31);
// No slab index can equal `NONE`, and the ID table has room to round up to a power of two.
const _: () = assert!((ORDERS_MAX as usize) < NONE as usize / 4);
// The energy on one side of a full book fits in u64.
const _: () = assert!((ORDERS_MAX as u128) * (limits::ENERGY_MAX_WH as u128) < 1 << 64);

/// What happens to an order that would trade with one of its own account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SelfTrade {
    /// The order is rejected, unless it fills completely before reaching its own account's order.
    Refused,
    /// The order trades. This exists for comparisons with matching engines that have no accounts.
    Allowed,
}

/// A resting order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OpenOrder {
    /// Its id.
    pub id: u32,
    /// Its account.
    pub account: u32,
    /// Its side.
    pub side: Side,
    /// Its limit.
    pub price: Price,
    /// The unfilled quantity.
    pub quantity: WattHours,
}

/// The order book of one delivery interval.
#[derive(Clone, Debug)]
pub struct Book {
    self_trade: SelfTrade,
    orders_max: u32,
    ids: Ids,
    orders: Orders,
    /// Bids, then offers.
    ladders: [Ladder; 2],
}

/// Encodes side and price as one number, greater for higher priority. Bids use the lower half of
/// the range and offers the upper half, so the top bit gives the side.
#[inline]
fn rank(side: Side, price: u32) -> u32 {
    match side {
        Side::Buy => price,
        Side::Sell => !price,
    }
}

/// The index in `ladders` of a rank's side.
#[inline]
fn ladder_of(rank: u32) -> usize {
    (rank >> 31) as usize
}

#[inline]
fn side_of(rank: u32) -> Side {
    if rank >> 31 == 0 {
        Side::Buy
    } else {
        Side::Sell
    }
}

#[inline]
fn price_of(rank: u32) -> Price {
    Price(i64::from(rank.min(!rank)))
}

#[inline]
fn price_in_range(price: Price) -> Result<u32, Refusal> {
    if (0..=limits::PRICE_MAX).contains(&price.0) {
        Ok(price.0 as u32)
    } else {
        Err(Refusal::PriceOutOfRange)
    }
}

#[inline]
fn quantity_in_range(quantity: WattHours) -> Result<u32, Refusal> {
    if (1..=limits::ENERGY_MAX_WH).contains(&quantity.0) {
        Ok(quantity.0 as u32)
    } else {
        Err(Refusal::QuantityOutOfRange)
    }
}

/// A validated incoming order.
#[derive(Clone, Copy)]
struct Taker {
    id: u32,
    account: u32,
    rank: u32,
    quantity: u32,
}

impl Book {
    /// An empty book for at most [`ORDERS_MAX`] orders.
    pub const fn new(self_trade: SelfTrade) -> Self {
        Book::with_orders_max(self_trade, ORDERS_MAX)
    }

    /// An empty book with a lower order limit.
    ///
    /// # Panics
    /// If `orders_max` is above [`ORDERS_MAX`].
    pub const fn with_orders_max(self_trade: SelfTrade, orders_max: u32) -> Self {
        assert!(
            orders_max <= ORDERS_MAX,
            "a book holds ORDERS_MAX orders at most"
        );
        Book {
            self_trade,
            orders_max,
            ids: Ids::new(),
            orders: Orders::new(),
            ladders: [Ladder::new(), Ladder::new()],
        }
    }

    /// Submits an order. `sink` receives either `Refused`, or `Accepted` followed by any fills and
    /// by `Cancelled` if there is a remainder that may not rest.
    pub fn submit(&mut self, order: &NewOrder, sink: &mut impl FnMut(Event)) {
        let id = order.id;
        let taker = match self.check(order) {
            Ok(taker) => taker,
            Err(refusal) => return sink(Event::Refused { id, refusal }),
        };

        // Nothing below can be refused.
        sink(Event::Accepted { id });
        let left = self.trade(taker, sink);
        if left == 0 {
            return;
        }
        if order.lifetime != Lifetime::Resting {
            let quantity = WattHours(i64::from(left));
            return sink(Event::Cancelled { id, quantity });
        }
        self.rest(Resting {
            id,
            account: order.account,
            rank: taker.rank,
            quantity: left,
            next: NONE,
            previous: NONE,
        });
    }

    /// Adds a resting order at the back of its price level.
    #[inline]
    fn rest(&mut self, order: Resting) {
        let slot = self.orders.add(order);
        self.ids.insert(order.id, slot, &self.orders);
        self.push(slot);
    }

    /// Validates an order. The checks run in the order of the variants of [`Refusal`].
    #[inline(always)]
    fn check(&self, order: &NewOrder) -> Result<Taker, Refusal> {
        let price = price_in_range(order.price)?;
        let quantity = quantity_in_range(order.quantity)?;
        if !(0..=order.quantity.0).contains(&order.minimum.0) {
            return Err(Refusal::MinimumOutOfRange);
        }
        if self.ids.contains(order.id, &self.orders) {
            return Err(Refusal::DuplicateId);
        }
        let is_full = self.orders.count() >= self.orders_max;
        if is_full && order.lifetime == Lifetime::Resting {
            return Err(Refusal::BookFull);
        }
        let taker = Taker {
            id: order.id,
            account: order.account,
            rank: rank(order.side, price),
            quantity,
        };
        let minimum = match order.lifetime {
            Lifetime::FillOrKill => quantity,
            // The cast is safe: the minimum was checked against the quantity above.
            _ => order.minimum.0 as u32,
        };
        self.check_trades(taker, minimum)?;
        Ok(taker)
    }

    /// Checks self-trade prevention and the minimum quantity, without trading.
    #[inline(always)]
    fn check_trades(&self, taker: Taker, minimum: u32) -> Result<(), Refusal> {
        // Most orders do not cross the spread, so the scan can usually be skipped.
        let reaches = self.ladders[ladder_of(!taker.rank)].may_reach(!taker.rank);
        let matters = minimum > 0 || reaches && self.self_trade == SelfTrade::Refused;
        if matters {
            self.scan_matches(taker, minimum)
        } else {
            Ok(())
        }
    }

    /// Scans the resting orders that `taker` would match, without trading.
    #[inline(never)]
    fn scan_matches(&self, taker: Taker, minimum: u32) -> Result<(), Refusal> {
        let reach = !taker.rank;
        let mut left = taker.quantity;
        let levels = self.ladders[ladder_of(reach)].levels();
        for (_, head) in levels.take_while(|(rank, _)| *rank >= reach) {
            for maker in self.orders.starting_at(head) {
                if maker.account == taker.account && self.self_trade == SelfTrade::Refused {
                    return Err(Refusal::SelfTrade);
                }
                left = left.saturating_sub(maker.quantity);
                if left == 0 {
                    return Ok(());
                }
            }
        }
        if taker.quantity - left >= minimum {
            Ok(())
        } else {
            Err(Refusal::MinimumNotMet)
        }
    }

    /// Matches against the opposite side up to the limit price, and returns the unfilled quantity.
    #[inline(always)]
    fn trade(&mut self, taker: Taker, sink: &mut impl FnMut(Event)) -> u32 {
        let reach = !taker.rank;
        let opposite = &mut self.ladders[ladder_of(reach)];
        let mut left = taker.quantity;

        while left > 0 && opposite.may_reach(reach) {
            let Some(place) = opposite.best() else {
                break;
            };
            let (rank, head) = opposite.level(place);
            if rank < reach {
                break;
            }

            let mut slot = head;
            while slot != NONE && left > 0 {
                let maker = self.orders.get_mut(slot);
                let quantity = left.min(maker.quantity);
                left -= quantity;
                maker.quantity -= quantity;
                let open = maker.quantity;
                let next = maker.next;
                sink(Event::Filled {
                    maker: maker.id,
                    taker: taker.id,
                    price: price_of(rank),
                    quantity: WattHours(i64::from(quantity)),
                });

                if open > 0 {
                    break;
                }
                self.orders.remove(slot);
                slot = next;
            }

            if slot != head {
                opposite.set_head(place, slot, &mut self.orders);
            }
        }

        left
    }

    /// Appends an order to its price level.
    #[inline]
    fn push(&mut self, slot: u32) {
        let ladder = ladder_of(self.orders.get(slot).rank);
        self.ladders[ladder].push(slot, &mut self.orders);
    }

    /// Removes an order from its price level without freeing its slot.
    #[inline]
    fn unlink(&mut self, slot: u32) {
        let ladder = ladder_of(self.orders.get(slot).rank);
        self.ladders[ladder].unlink(slot, &mut self.orders);
    }

    /// Cancels an open order. `sink` receives `Cancelled` or `Refused`.
    pub fn cancel(&mut self, id: u32, sink: &mut impl FnMut(Event)) {
        let Some(slot) = self.ids.get(id, &self.orders) else {
            let refusal = Refusal::UnknownOrder;
            return sink(Event::Refused { id, refusal });
        };
        let quantity = WattHours(i64::from(self.orders.get(slot).quantity));
        self.unlink(slot);
        self.orders.remove(slot);
        sink(Event::Cancelled { id, quantity });
    }

    /// Amends an order's price and open quantity; see the priority rule in [`self`]. `sink`
    /// receives either `Refused`, or `Changed` followed by any fills.
    pub fn change(
        &mut self,
        id: u32,
        price: Price,
        quantity: WattHours,
        sink: &mut impl FnMut(Event),
    ) {
        let (slot, taker) = match self.check_change(id, price, quantity) {
            Ok(change) => change,
            Err(refusal) => return sink(Event::Refused { id, refusal }),
        };

        // Nothing below can be refused.
        let order = self.orders.get_mut(slot);
        if taker.rank == order.rank && taker.quantity <= order.quantity {
            order.quantity = taker.quantity;
            let kept_priority = true;
            return sink(Event::Changed {
                id,
                price,
                quantity,
                kept_priority,
            });
        }
        self.reenter(slot, taker, sink);
    }

    /// Cancels and resubmits an order under the same ID: a [`change`](Self::change) that always
    /// loses time priority.
    pub fn replace(
        &mut self,
        id: u32,
        price: Price,
        quantity: WattHours,
        sink: &mut impl FnMut(Event),
    ) {
        match self.check_change(id, price, quantity) {
            Ok((slot, taker)) => self.reenter(slot, taker, sink),
            Err(refusal) => sink(Event::Refused { id, refusal }),
        }
    }

    /// Resubmits a resting order as `taker`, losing its time priority.
    #[inline]
    fn reenter(&mut self, slot: u32, taker: Taker, sink: &mut impl FnMut(Event)) {
        sink(Event::Changed {
            id: taker.id,
            price: price_of(taker.rank),
            quantity: WattHours(i64::from(taker.quantity)),
            kept_priority: false,
        });
        self.unlink(slot);
        let left = self.trade(taker, sink);
        if left == 0 {
            self.orders.remove(slot);
        } else {
            let order = self.orders.get_mut(slot);
            (order.rank, order.quantity) = (taker.rank, left);
            self.push(slot);
        }
    }

    #[inline(always)]
    fn check_change(
        &self,
        id: u32,
        price: Price,
        quantity: WattHours,
    ) -> Result<(u32, Taker), Refusal> {
        let price = price_in_range(price)?;
        let quantity = quantity_in_range(quantity)?;
        let slot = self
            .ids
            .get(id, &self.orders)
            .ok_or(Refusal::UnknownOrder)?;
        let order = self.orders.get(slot);
        let side = side_of(order.rank);
        let taker = Taker {
            id,
            account: order.account,
            rank: rank(side, price),
            quantity,
        };
        self.check_trades(taker, 0)?;
        Ok((slot, taker))
    }

    /// How many orders rest.
    pub fn len(&self) -> usize {
        self.orders.count() as usize
    }

    /// Whether no order rests.
    pub fn is_empty(&self) -> bool {
        self.orders.count() == 0
    }

    /// An open order by its id.
    pub fn order(&self, id: u32) -> Option<OpenOrder> {
        let slot = self.ids.get(id, &self.orders)?;
        Some(self.open_order(self.orders.get(slot)))
    }

    /// The open orders of a side, in price-time priority.
    pub fn orders(&self, side: Side) -> impl Iterator<Item = OpenOrder> {
        let ladder = &self.ladders[ladder_of(rank(side, 0))];
        let orders = ladder
            .levels()
            .flat_map(|(_, head)| self.orders.starting_at(head));
        orders.map(|order| self.open_order(order))
    }

    fn open_order(&self, order: &Resting) -> OpenOrder {
        let rank = order.rank;
        OpenOrder {
            id: order.id,
            account: order.account,
            side: side_of(rank),
            price: price_of(rank),
            quantity: WattHours(i64::from(order.quantity)),
        }
    }

    /// The best price of a side, if an order rests there.
    pub fn best(&self, side: Side) -> Option<Price> {
        self.orders(side).next().map(|order| order.price)
    }

    /// Bytes of memory held, in use or not.
    pub fn bytes(&self) -> usize {
        size_of::<Self>()
            + self.ids.bytes()
            + self.orders.bytes()
            + self.ladders.iter().map(Ladder::bytes).sum::<usize>()
    }
}
