//! A participant's settled intervals, including every settlement run so far.

use super::{Charge, Extent};
use serde::{Deserialize, Serialize};
use wattle_formats::books::{Booking, PointRun};
use wattle_formats::derived::Fact;
pub use wattle_formats::derived::Standing;
use wattle_formats::registration::{MeterKind, ParticipantId};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::point::PointId;
use wattle_market::settlement::{PointSettlement, PostingKind};
use wattle_market::units::{Money, Price};

/// `GET /v1/statement?participant=N&from=N&to=N`: private.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Statement {
    /// The participant ID.
    pub participant: ParticipantId,
    /// The first requested interval.
    pub from: DeliveryInterval,
    /// The last requested interval.
    pub to: DeliveryInterval,
    /// Settled intervals, one line for each point, by interval, then point.
    pub lines: Vec<SettledLine>,
    /// Deposits and withdrawals recorded in the period.
    pub funds: Vec<Funds>,
    /// Monthly charges and credits for closed months that end in the period.
    pub charges: Vec<Charge>,
    /// The sum of the lines' current credits.
    pub credit: Money,
    /// Net revenue under the grid-only baseline.
    pub grid_alone: Money,
    /// The ledger position of this response.
    pub log: Extent,
}

/// `GET /v1/closing-balance?participant=N&interval=N`: private.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClosingBalance {
    /// The current balance, less everything on the statements of later intervals.
    pub balance: Money,
    /// The ledger position of this response.
    pub log: Extent,
}

/// All settlements so far for one point and interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SettledLine {
    /// The delivery interval.
    pub interval: DeliveryInterval,
    /// The metering point.
    pub point: PointId,
    /// The retail price in the latest settlement with a result.
    pub retail: Price,
    /// The feed-in price recorded at the latest settlement.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub feed_in: Option<Price>,
    /// The settlement status.
    pub standing: Standing,
    /// Whether prices are estimated pending the actual spot price.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_price_estimated: bool,
    /// The initial settlement; null if it was put on hold.
    pub initial: Option<RunLine>,
    /// The final settlement, if different. Its postings are the adjustments.
    pub adjusted: Option<RunLine>,
}

/// One settlement result for a point.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunLine {
    /// The ledger entry index.
    pub leaf: u64,
    /// Meters with estimated readings.
    pub substituted: Vec<MeterKind>,
    /// Quantities and sums, step by step (rules.md, section 8).
    pub line: PointSettlement,
    /// Postings to the account, by kind.
    pub postings: Vec<Posting>,
}

impl SettledLine {
    /// Corrects the baseline and received energy, if the earlier market rules settled it.
    pub fn correct(&mut self, market: &wattle_formats::books::EarlierMarket) {
        if let Some(run) = self.adjusted.as_mut().or(self.initial.as_mut()) {
            market.correct(self.interval, &mut run.line);
        }
    }

    /// The figures in force: the adjusted ones, or else the initial ones. Never `None` in a node's
    /// response.
    pub fn last(&self) -> Option<&RunLine> {
        self.adjusted.as_ref().or(self.initial.as_ref())
    }

    /// Both runs' postings, which sum to the credit in force.
    pub fn postings(&self) -> impl Iterator<Item = &Posting> {
        let runs = self.initial.iter().chain(&self.adjusted);
        runs.flat_map(|run| &run.postings)
    }
}

/// A credit or debit to an account.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Posting {
    /// The category.
    pub kind: PostingKind,
    /// The amount; positive for a credit.
    pub amount: Money,
}

/// Positive for a deposit, negative for a withdrawal.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Funds {
    /// The ledger entry index.
    pub leaf: u64,
    /// When it was recorded.
    pub time_ms: Timestamp,
    /// The amount.
    pub amount: Money,
    /// The bank reference.
    pub reference: Option<String>,
}

impl Statement {
    /// A statement without lines and funds.
    pub fn empty(
        participant: ParticipantId,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Statement {
        Statement {
            participant,
            from,
            to,
            ..Statement::default()
        }
    }

    /// Applies one of the participant's leaves, in log order, ignoring any that is not a
    /// settlement. Final settlement updates the line of the initial settlement. The park's
    /// settlement leaf adds the feed-in price to the lines of its interval.
    pub fn take(&mut self, leaf: u64, fact: Fact, standing: impl Fn(DeliveryInterval) -> Standing) {
        let found = match Booking::of(&fact) {
            Booking::Point(run) => run,
            Booking::Interval(run) => {
                let first = self
                    .lines
                    .partition_point(|line| line.interval < run.interval);
                let lines = self.lines[first..].iter_mut();
                for line in lines.take_while(|line| line.interval == run.interval) {
                    let own = line.last().map(|it| it.line.terms(line.retail, run.terms));
                    line.feed_in = Some(own.unwrap_or(*run.terms).feed_in);
                }
                return;
            }
            _ => return,
        };
        let PointRun {
            interval,
            point,
            terms,
            is_adjustment,
            ..
        } = found;
        let posting = |&(kind, amount)| Posting { kind, amount };
        let run = Some(RunLine {
            leaf,
            substituted: found.substituted.to_vec(),
            line: *found.line,
            postings: found.postings.iter().map(posting).collect(),
        });
        let key = (interval, point);
        let found = self
            .lines
            .binary_search_by_key(&key, |line| (line.interval, line.point));
        let place = found.unwrap_or_else(|place| {
            let line = SettledLine {
                interval,
                point,
                retail: terms.retail,
                feed_in: None,
                standing: standing(interval),
                is_price_estimated: false,
                initial: None,
                adjusted: None,
            };
            self.lines.insert(place, line);
            place
        });
        let line = &mut self.lines[place];
        if is_adjustment {
            line.retail = terms.retail;
            line.adjusted = run;
        } else {
            line.initial = run;
        }
    }
}
