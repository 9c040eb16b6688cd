//! Logs each gate closure, settlement and month close from the ledger's facts, and collects market
//! figures.
//!
//! Final settlement processes a whole month at once, so it gets a single log line.

use wattle_client::api::ClearedInterval;
use wattle_formats::batch::SignedHeader;
use wattle_formats::derived::{Fact, Run};
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::units::{Price, WattHours};
use wattle_state::State;
use wattle_words::moment;

/// The market figures in `/metrics`. Counters start at zero with the process.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Figures {
    /// The last gate that had orders.
    pub gate: Option<DeliveryInterval>,
    /// The last surplus pool.
    pub pool: Option<DeliveryInterval>,
    /// Intervals settled.
    pub settled: u64,
    /// Intervals on hold in initial or final settlement.
    pub held: u64,
    /// Readings estimated in initial settlement.
    pub substituted: u64,
}

/// The state accumulated from market facts.
#[derive(Debug, Default)]
pub(super) struct Market {
    utc_offset_minutes: i16,
    pub(super) figures: Figures,
    /// Whether the current batch is recent enough to log.
    is_news: bool,
    /// A gate whose orders follow.
    gate: Option<Gate>,
    /// The current settlement's number of points and of estimated readings.
    points: (u64, u64),
    /// The last interval that a final run held.
    held: Option<DeliveryInterval>,
    /// The next settlement interval at the last check.
    looked: DeliveryInterval,
}

#[derive(Debug)]
struct Gate {
    interval: DeliveryInterval,
    volume: WattHours,
    price: Option<Price>,
    orders: u32,
    filled: u64,
}

/// How long ago a batch was made; below zero where its leader's clock is ahead of `now`.
pub(super) fn age_ms(header: &[u8], now: Timestamp) -> i64 {
    let header = SignedHeader::parse(header).expect("a recorded header decodes");
    // Both are far below the range of an i64: `TIME_MAX` bounds them.
    now.0.cast_signed() - header.body().time.0.cast_signed()
}

impl Market {
    pub(super) fn new(utc_offset_minutes: i16) -> Market {
        Market {
            utc_offset_minutes,
            ..Market::default()
        }
    }

    /// Initializes the figures from results before startup.
    pub(super) fn remember(&mut self, earlier: &[ClearedInterval]) {
        let traded = |cleared: &&ClearedInterval| cleared.volume.0 > 0 || cleared.bids > 0;
        self.figures.gate = earlier
            .iter()
            .rev()
            .find(traded)
            .map(|cleared| cleared.interval);
        let mut settled = earlier.iter().rev().filter(|cleared| cleared.settled);
        self.figures.pool = settled.next().map(|cleared| cleared.interval);
    }

    /// Recounts the intervals on hold whenever settlement has advanced.
    pub(super) fn recount_held(&mut self, state: &State) {
        let next = state.clock().next_settlement;
        if next > self.looked {
            self.looked = next;
            self.figures.held = state.held_intervals() as u64;
        }
    }

    pub(super) fn begin_batch(&mut self, is_news: bool) {
        self.is_news = is_news;
    }

    /// Logs the pending gate, all of whose orders have been seen.
    pub(super) fn end_batch(&mut self) {
        let Some(gate) = self.gate.take().filter(|_| self.is_news) else {
            return;
        };
        tracing::info!(
            interval = self.start(gate.interval),
            orders = gate.orders,
            filled = gate.filled,
            energy_kwh = kwh(gate.volume),
            price_cny_per_kwh = gate.price.map(yuan_per_kwh),
            "gate closed"
        );
    }

    pub(super) fn observe_fact(&mut self, fact: &Fact) {
        match fact {
            Fact::OrderClosed { filled, .. } => {
                if let Some(gate) = &mut self.gate {
                    gate.filled += u64::from(filled.0 > 0);
                }
            }
            Fact::IntervalCleared { .. }
            | Fact::ContinuousClosed { .. }
            | Fact::JointCleared { .. }
            | Fact::AuctionHalted { .. } => {
                self.end_batch();
                self.observe_auction(fact);
            }
            Fact::PointSettled { substituted, .. } => {
                self.points.0 += 1;
                self.points.1 += substituted.len() as u64;
            }
            Fact::IntervalSettled { .. } | Fact::SettlementHeld { .. } => {
                self.observe_settlement(fact);
            }
            Fact::RunHeld { .. }
            | Fact::MonthClosed { .. }
            | Fact::MonthBalanced { .. }
            | Fact::MonthHeld { .. } => {
                // Final settlement changes which intervals are on hold.
                self.looked = DeliveryInterval(0);
                self.observe_month(fact);
            }
            _ => {}
        }
    }

    fn observe_auction(&mut self, fact: &Fact) {
        match fact {
            Fact::IntervalCleared {
                interval,
                price,
                volume,
                bids,
                offers,
            } => {
                self.figures.gate = Some(*interval);
                // Its orders follow, and `end_batch` logs the totals.
                self.gate = Some(Gate {
                    interval: *interval,
                    volume: *volume,
                    price: *price,
                    orders: bids + offers,
                    filled: 0,
                });
            }
            Fact::ContinuousClosed {
                interval,
                trades,
                traded,
                ..
            } => {
                self.figures.gate = Some(*interval);
                if self.is_news {
                    tracing::info!(
                        interval = self.start(*interval),
                        trades,
                        energy_kwh = kwh(traded.volume),
                        average_price_cny_per_kwh = traded.price.map(yuan_per_kwh),
                        "continuous trading closed"
                    );
                }
            }
            Fact::JointCleared {
                day,
                intervals,
                bids,
                offers,
                accepted,
                rejected,
                ..
            } if self.is_news => {
                let volume = intervals.iter().map(|interval| interval.volume.0).sum();
                let prices = || intervals.iter().map(|interval| interval.price);
                tracing::info!(
                    day = self.start(*day),
                    orders = bids + offers,
                    bundles_accepted = accepted,
                    bundles_rejected = rejected,
                    energy_kwh = kwh(WattHours(volume)),
                    lowest_price_cny_per_kwh = prices().min().map(yuan_per_kwh),
                    highest_price_cny_per_kwh = prices().max().map(yuan_per_kwh),
                    "day-ahead auction cleared"
                );
            }
            Fact::AuctionHalted {
                interval,
                bids,
                offers,
            } if self.is_news => tracing::info!(
                interval = self.start(*interval),
                orders = bids + offers,
                "gate closed without an auction: trading is halted"
            ),
            _ => {}
        }
    }

    fn observe_settlement(&mut self, fact: &Fact) {
        let (points, substituted) = std::mem::take(&mut self.points);
        match fact {
            Fact::IntervalSettled {
                interval,
                run: Run::Initial,
                pool_price,
                pool_volume,
                ..
            } => {
                self.figures.pool = Some(*interval);
                self.figures.settled += 1;
                self.figures.substituted += substituted;
                if self.is_news {
                    tracing::info!(
                        interval = self.start(*interval),
                        points,
                        substituted,
                        pool_kwh = kwh(*pool_volume),
                        pool_price_cny_per_kwh = pool_price.map(yuan_per_kwh),
                        "interval settled"
                    );
                }
            }
            Fact::SettlementHeld { interval, reason } if self.is_news => tracing::warn!(
                interval = self.start(*interval),
                reason,
                "an interval could not be settled and is on hold; notify the registrar"
            ),
            _ => {}
        }
    }

    fn observe_month(&mut self, fact: &Fact) {
        match fact {
            Fact::RunHeld {
                interval, reason, ..
            } => {
                // Log only the first of consecutive held intervals.
                let before = self.held.replace(*interval).map(DeliveryInterval::next);
                if self.is_news && before != Some(*interval) {
                    tracing::warn!(
                        interval = self.start(*interval),
                        reason,
                        "a final settlement could not be completed, and later ones may be \
                         affected; notify the registrar"
                    );
                }
            }
            Fact::MonthClosed {
                last,
                intervals,
                adjusted,
                ..
            } if self.is_news => tracing::info!(
                month = %LocalMonth::of(*last, self.utc_offset_minutes),
                intervals,
                adjusted,
                "final settlement of the month completed"
            ),
            Fact::MonthBalanced {
                month,
                invoices,
                substituted,
                held,
                ..
            } if self.is_news => {
                tracing::info!(%month, invoices, substituted, held, "month closed");
            }
            Fact::MonthHeld { month, reason } if self.is_news => tracing::warn!(
                %month,
                reason,
                "a month could not be closed and is on hold; notify the registrar"
            ),
            _ => {}
        }
    }

    fn start(&self, interval: DeliveryInterval) -> String {
        moment::time_text(interval.start(), self.utc_offset_minutes)
    }
}

fn kwh(energy: WattHours) -> f64 {
    energy.0 as f64 / 1e3
}

fn yuan_per_kwh(price: Price) -> f64 {
    price.0 as f64 / 1e6
}
