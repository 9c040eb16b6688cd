//! Compares the continuous matching engine with the minimal and naive order books on a workload.

use std::time::Instant;

use serde::Serialize;
use wattle_market::book::{
    Book, Event, Lifetime, NewOrder, ORDERS_MAX, OpenOrder, Refusal, SelfTrade,
};
use wattle_market::units::{Price, WattHours};
use wattle_testkit::reference::book::Reference;

use super::floor::Floor;
use super::workload::{Kind, Operation, Workload};
pub use crate::lab::bench::traded::Traded;
use crate::lab::measure::{median, quantiles, rounded, timed};

/// An engine that was measured.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Engine {
    /// The market's own, with its checks and events.
    Book,
    /// The minimal order book, a lower bound on time.
    Floor,
    /// The naive book.
    Naive,
}

/// The figures of the market's engine, by the names under which they are compared.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Figures {
    /// How many fills.
    pub trades: u64,
    /// The quantity of all fills.
    pub quantity: u64,
    /// Processor time of the thread for one operation, the median of the passes.
    pub ns_per_operation: f64,
    /// Median wall-clock latency of an operation, including one read of the clock.
    pub p50_ns: u64,
    /// The 99th percentile.
    pub p99_ns: u64,
    /// The 99.9th percentile.
    pub p999_ns: u64,
    /// All memory of the book when most orders rested in it, divided by their number.
    pub bytes_per_resting_order: f64,
}

/// Counts of operations that the engine rejected.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Refusals {
    /// Cancels and moves of orders that were not open.
    pub unknown: u64,
    /// Anything else: an id in use, a price or a quantity out of the market's bounds.
    pub others: u64,
}

/// The market's engine, as comparisons need it: without accounts.
pub(super) fn book() -> Book {
    Book::new(SelfTrade::Allowed)
}

/// Performs one operation.
#[inline]
pub(super) fn perform(book: &mut Book, operation: &Operation, sink: &mut impl FnMut(Event)) {
    let order = new_order(operation);
    match operation.kind {
        Kind::Add | Kind::AddImmediateOrCancel => book.submit(&order, sink),
        Kind::Cancel => book.cancel(order.id, sink),
        Kind::Move => {
            let quantity = moved_quantity(&order, || book.order(order.id));
            book.replace(order.id, order.price, quantity, sink);
        }
    }
}

fn perform_naively(book: &mut Reference, operation: &Operation, events: &mut Vec<Event>) {
    let order = new_order(operation);
    match operation.kind {
        Kind::Add | Kind::AddImmediateOrCancel => book.submit(&order, events),
        Kind::Cancel => book.cancel(order.id, events),
        Kind::Move => {
            let quantity = moved_quantity(&order, || book.order(order.id));
            book.change(order.id, order.price, quantity, false, events);
        }
    }
}

#[inline]
fn new_order(operation: &Operation) -> NewOrder {
    NewOrder {
        id: operation.id,
        account: u32::from(operation.user),
        side: operation.side,
        price: Price(i64::from(operation.price)),
        quantity: WattHours(i64::from(operation.quantity)),
        lifetime: match operation.kind {
            Kind::AddImmediateOrCancel => Lifetime::ImmediateOrCancel,
            _ => Lifetime::Resting,
        },
        minimum: WattHours::ZERO,
    }
}

/// A move without a quantity keeps the open one.
#[inline]
fn moved_quantity(moved: &NewOrder, open: impl FnOnce() -> Option<OpenOrder>) -> WattHours {
    match moved.quantity {
        WattHours::ZERO => open().map_or(WattHours::ZERO, |order| order.quantity),
        quantity => quantity,
    }
}

/// Consumes the engine's events through a buffer.
#[derive(Default)]
struct Reader {
    events: Vec<Event>,
    traded: Traded,
}

impl Reader {
    #[inline]
    fn perform(&mut self, book: &mut Book, operation: &Operation) {
        perform(book, operation, &mut |event| self.events.push(event));
        self.count_fills();
    }

    #[inline]
    fn count_fills(&mut self) {
        for event in &self.events {
            if let Event::Filled { quantity, .. } = event {
                self.traded.add(quantity.0 as u64);
            }
        }
        self.events.clear();
    }
}

/// One timed pass. Returns the trade totals and the CPU nanoseconds per operation.
///
/// # Errors
/// If the workload's prices or IDs exceed the minimal book's capacity.
pub fn pass(engine: Engine, workload: &Workload) -> Result<(Traded, f64), super::FloorError> {
    Ok(match engine {
        Engine::Book => {
            let mut book = book();
            let mut reader = Reader::default();
            let ns = drive(workload, |operation| reader.perform(&mut book, operation));
            (reader.traded, ns)
        }
        Engine::Floor => {
            let mut floor = Floor::new(workload)?;
            let ns = drive(workload, |operation| floor.perform(operation));
            (floor.traded, ns)
        }
        Engine::Naive => {
            let mut book = Reference::new(SelfTrade::Allowed, ORDERS_MAX as usize);
            let mut reader = Reader::default();
            let ns = drive(workload, |operation| {
                perform_naively(&mut book, operation, &mut reader.events);
                reader.count_fills();
            });
            (reader.traded, ns)
        }
    })
}

/// Performs a workload and returns the nanoseconds per operation after the prefill.
fn drive(workload: &Workload, mut perform: impl FnMut(&Operation)) -> f64 {
    let (prefill, operations) = workload.operations.split_at(workload.prefill);
    prefill.iter().for_each(&mut perform);
    timed(|| operations.iter().for_each(perform)).1 / operations.len() as f64
}

/// Interleaves the engines' runs, so that machine load affects them equally. Returns each engine's
/// trade totals and median time.
///
/// # Errors
/// If the workload's prices or IDs exceed the minimal book's capacity.
///
/// # Panics
/// If an engine trades differently in two passes.
pub fn compare(
    engines: &[Engine],
    workload: &Workload,
    passes: usize,
) -> Result<Vec<(Traded, f64)>, super::FloorError> {
    let mut measured: Vec<(Traded, Vec<f64>)> = Vec::new();
    for _ in 0..passes.max(1) {
        for (index, engine) in engines.iter().enumerate() {
            let (traded, ns) = pass(*engine, workload)?;
            if measured.len() == index {
                measured.push((traded, Vec::new()));
            }
            assert_eq!(measured[index].0, traded, "two passes trade the same");
            measured[index].1.push(ns);
        }
    }
    Ok(measured
        .into_iter()
        .map(|(traded, ns)| (traded, median(ns)))
        .collect())
}

/// Wall-clock nanoseconds of each operation after the prefill, including one read of the clock.
fn latencies(workload: &Workload) -> Vec<u32> {
    let mut book = book();
    let mut reader = Reader::default();
    let (prefill, operations) = workload.operations.split_at(workload.prefill);
    prefill
        .iter()
        .for_each(|operation| reader.perform(&mut book, operation));
    let mut latencies = vec![0; operations.len()];
    let mut last = Instant::now();
    for (operation, latency) in operations.iter().zip(&mut latencies) {
        reader.perform(&mut book, operation);
        let now = Instant::now();
        *latency = u32::try_from((now - last).as_nanos()).unwrap_or(u32::MAX);
        last = now;
    }
    latencies
}

/// Bytes per resting order at the book's peak, and the rejection counts.
fn memory(workload: &Workload) -> (f64, Refusals) {
    let mut book = book();
    let mut count = 0;
    let mut bytes = 0;
    let mut refusals = Refusals::default();
    for operation in &workload.operations {
        perform(&mut book, operation, &mut |event| match event {
            Event::Refused {
                refusal: Refusal::UnknownOrder,
                ..
            } => refusals.unknown += 1,
            Event::Refused { .. } => refusals.others += 1,
            _ => {}
        });
        if book.len() > count {
            (count, bytes) = (book.len(), book.bytes());
        }
    }
    (bytes as f64 / count.max(1) as f64, refusals)
}

/// All figures of the market's engine, given those of its timed passes.
pub fn figures(workload: &Workload, traded: Traded, ns: f64) -> (Figures, Refusals) {
    let [p50_ns, p99_ns, p999_ns] = quantiles(latencies(workload), [500, 990, 999]).map(u64::from);
    let (bytes, refusals) = memory(workload);
    let figures = Figures {
        trades: traded.trades,
        quantity: traded.quantity,
        ns_per_operation: rounded(ns, 2),
        p50_ns,
        p99_ns,
        p999_ns,
        bytes_per_resting_order: rounded(bytes, 2),
    };
    (figures, refusals)
}
