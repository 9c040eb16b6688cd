//! The order book's inputs, events and rejection reasons.

use crate::order::Side;
use crate::units::{Price, WattHours};

/// An incoming order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NewOrder {
    /// The order's ID in this book. The caller chooses it, and may reuse it once the order is
    /// closed.
    pub id: u32,
    /// The owner, for self-trade prevention. Orders of one account never match unless the book
    /// allows self-trades. Affiliates, and participants with a common agent, should share one
    /// account.
    pub account: u32,
    /// Whether it buys or sells.
    pub side: Side,
    /// The worst price that its author accepts.
    pub price: Price,
    /// How much is wanted or offered.
    pub quantity: WattHours,
    /// How any unfilled remainder is handled.
    pub lifetime: Lifetime,
    /// The minimum quantity that must fill on arrival, or zero for none.
    pub minimum: WattHours,
}

/// Time in force: how an incoming order's unfilled remainder is handled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lifetime {
    /// It rests until it is cancelled; the caller cancels what is left at gate closure.
    Resting,
    /// It is cancelled.
    ImmediateOrCancel,
    /// The order is rejected unless it can fill completely.
    FillOrKill,
}

/// An order book event. Events are emitted in the order in which they occur.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Event {
    /// An order passed every check. Its fills follow.
    Accepted {
        /// Which order.
        id: u32,
    },
    /// An order was changed. Its fills follow.
    Changed {
        /// Which order.
        id: u32,
        /// Its price from now on.
        price: Price,
        /// Its open quantity from now on.
        quantity: WattHours,
        /// Whether the order kept its time priority.
        kept_priority: bool,
    },
    /// Two orders traded.
    Filled {
        /// The order that rested.
        maker: u32,
        /// The order that came in, or was changed.
        taker: u32,
        /// The resting order's price.
        price: Price,
        /// The traded quantity.
        quantity: WattHours,
    },
    /// An order's unfilled remainder was cancelled.
    Cancelled {
        /// Which order.
        id: u32,
        /// The cancelled quantity.
        quantity: WattHours,
    },
    /// The request was rejected and the book is unchanged.
    Refused {
        /// The ID in the rejected request.
        id: u32,
        /// The reason for the rejection.
        refusal: Refusal,
    },
}

/// Why the book rejected a request. Checks run in this order, before anything changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Refusal {
    /// A price below zero or above [`PRICE_MAX`](crate::limits::PRICE_MAX).
    PriceOutOfRange,
    /// A quantity not above zero, or above [`ENERGY_MAX_WH`](crate::limits::ENERGY_MAX_WH).
    QuantityOutOfRange,
    /// A minimum below zero or above the quantity.
    MinimumOutOfRange,
    /// An open order has this id.
    DuplicateId,
    /// No open order has this id: there never was one, or it is filled or cancelled.
    UnknownOrder,
    /// The book is at its order limit, and this order could rest.
    BookFull,
    /// The order would trade with one of its own account.
    SelfTrade,
    /// Less than the minimum, or less than all of a fill-or-kill order, would trade.
    MinimumNotMet,
}
