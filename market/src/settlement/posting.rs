//! Step 7: the journal postings of a settlement.

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

use super::{
    EstimateLimits, ParkTerms, ParkTotals, PointInput, PointSettlement, PoolRule, Settlement,
    SettlementError,
};

use crate::point::PointId;
use crate::points::Points;
use crate::units::{Money, Price, WattHours};

/// The account that a posting belongs to.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
pub enum Account {
    /// A metering point's account.
    Point(PointId),
    /// The central counterparty of forward trades. Its balance is zero after every settlement.
    Clearing,
    /// The utility's account.
    Grid,
    /// The counterparty for imbalances, on which it never makes a loss.
    Balancing,
    /// Receives wheeling charges.
    Network,
}

/// The category of a settlement posting.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
pub enum PostingKind {
    /// Payments for forward trades, through the clearing account.
    Forward,
    /// Step 3: the surplus pool, from point to point.
    Pool,
    /// Step 4: grid imports and exports at grid prices.
    Grid,
    /// Step 4: deviations not matched in the pool.
    Balancing,
    /// Step 5: the wheeling charge.
    Wheeling,
    /// Step 6: settlement between the balancing account and the grid.
    Replacement,
}

impl PostingKind {
    /// All kinds in their order.
    pub const ALL: [PostingKind; 6] = [
        PostingKind::Forward,
        PostingKind::Pool,
        PostingKind::Grid,
        PostingKind::Balancing,
        PostingKind::Wheeling,
        PostingKind::Replacement,
    ];

    /// The kind's index in [`PostingKind::ALL`].
    pub const fn place(self) -> usize {
        self as usize
    }
}

/// One line of a journal. The lines of each kind sum to zero.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Posting {
    /// Whose account.
    pub account: Account,
    /// Positive is a credit to the account. Never zero.
    pub amount: Money,
    /// The posting's category.
    pub kind: PostingKind,
}

/// The adjustments that turn the postings `earlier` into `later` (rules.md, section 9). There is
/// one line per changed kind and account, sorted in that order. Returns `None` on overflow, which
/// [`crate::limits`] rules out for a park of ordinary size.
pub fn differences(earlier: &[Posting], later: &[Posting]) -> Option<Vec<Posting>> {
    let row = |posting: &Posting, sign: i128| {
        (
            (posting.kind, posting.account),
            sign * i128::from(posting.amount.0),
        )
    };
    let mut rows = Vec::from_iter(later.iter().map(|posting| row(posting, 1)));
    rows.extend(earlier.iter().map(|posting| row(posting, -1)));
    // The postings come in long ascending runs, which a stable sort merges.
    rows.sort_by_key(|(key, _)| *key);

    rows.chunk_by(|a, b| a.0 == b.0)
        .map(|same| (same[0].0, same.iter().map(|row| row.1).sum::<i128>()))
        .filter(|(_, amount)| *amount != 0)
        .map(|((kind, account), amount)| {
            let amount = Money(i64::try_from(amount).ok()?);
            Some(Posting {
                account,
                amount,
                kind,
            })
        })
        .collect()
}

/// A journal under construction. Sums are accumulated in `i128`.
struct Journal {
    postings: Vec<Posting>,
    /// The total posted to each point, by point index.
    credits: Vec<i128>,
}

impl Journal {
    /// An empty journal, preallocated for a typical settlement of `points` points.
    fn of(points: usize) -> Journal {
        Journal {
            postings: Vec::with_capacity(4 * points + 8),
            credits: vec![0; points],
        }
    }

    /// Adds a line, unless its amount is zero.
    fn post(
        &mut self,
        account: Account,
        amount: i128,
        kind: PostingKind,
    ) -> Result<(), SettlementError> {
        let Ok(amount) = i64::try_from(amount) else {
            return Err(SettlementError::AmountOutOfRange { account });
        };
        if amount != 0 {
            self.postings.push(Posting {
                account,
                amount: Money(amount),
                kind,
            });
        }
        Ok(())
    }

    /// Posts `amount` for each point and returns the total.
    fn post_points(
        &mut self,
        points: &Points<PointInput>,
        settlement: &Settlement,
        kind: PostingKind,
        mut amount: impl FnMut(PointId, &PointInput, &PointSettlement) -> i128,
    ) -> Result<i128, SettlementError> {
        let mut sum = 0;
        let lines = points.iter().zip(settlement.points.values());
        for (place, ((point, input), settled)) in lines.enumerate() {
            let amount = amount(*point, input, settled);
            sum += amount;
            self.credits[place] += amount;
            self.post(Account::Point(*point), amount, kind)?;
        }
        Ok(sum)
    }

    /// Posts each point's forward trade cash against the clearing account.
    fn post_forward(&mut self, points: &Points<PointInput>) -> Result<(), SettlementError> {
        for (place, (point, input)) in points.iter().enumerate() {
            let cash = i128::from(input.position.cash.0);
            self.credits[place] += cash;
            self.post(Account::Point(*point), cash, PostingKind::Forward)?;
            self.post(Account::Clearing, -cash, PostingKind::Forward)?;
        }
        Ok(())
    }

    /// Step 5: receivers pay wheeling. The network account earns it on energy delivered within the
    /// park, and the balancing account on energy that the grid replaced.
    fn post_wheeling(
        &mut self,
        stamp: Price,
        points: &Points<PointInput>,
        settlement: &Settlement,
    ) -> Result<(), SettlementError> {
        let kind = PostingKind::Wheeling;
        self.post_points(points, settlement, kind, |_, _, settled| {
            -i128::from(settled.wheeling.0)
        })?;
        let totals = &settlement.totals;
        let carried = totals.received.min(totals.delivered);
        let surcharge = WattHours(totals.received.0 - carried.0);
        self.post(Account::Network, product(carried, stamp), kind)?;
        self.post(Account::Balancing, product(surcharge, stamp), kind)
    }

    /// Step 6: the balancing account settles the park's net imbalance with the grid.
    fn post_replacement(&mut self, totals: &ParkTotals) -> Result<(), SettlementError> {
        let replaced = WattHours(totals.short.0 - totals.long.0);
        let price = if replaced.0 > 0 {
            totals.shortfall_price
        } else {
            totals.excess_price
        };
        self.post(
            Account::Balancing,
            -product(replaced, price),
            PostingKind::Replacement,
        )?;
        self.post(
            Account::Grid,
            product(replaced, price),
            PostingKind::Replacement,
        )?;
        Ok(())
    }
}

/// Energy times price, in `i128` so that it cannot overflow.
fn product(energy: WattHours, price: Price) -> i128 {
    i128::from(energy.0) * i128::from(price.0)
}

/// Step 7: the postings of steps 3 to 6 and of the forward trades.
fn journal(
    rule: PoolRule,
    park: &ParkTerms,
    points: &Points<PointInput>,
    limits: &EstimateLimits,
    settlement: &Settlement,
) -> Result<Journal, SettlementError> {
    let totals = &settlement.totals;
    let mut journal = Journal::of(points.len());
    journal.post_forward(points)?;

    if let Some(price) = settlement.pool_price {
        journal.post_points(points, settlement, PostingKind::Pool, |_, _, settled| {
            let pool = &settled.pool;
            let sold = pool.green.0 + pool.other.0 + pool.long.0;
            product(WattHours(sold - pool.need.0 - pool.short.0), price)
        })?;
    }

    let deductions = limits.valley_deductions(rule, park, points, settlement);
    let account = Account::Grid;
    let deductions = deductions.ok_or(SettlementError::AmountOutOfRange { account })?;
    let mut deductions = deductions.into_iter();
    let to_points = journal.post_points(
        points,
        settlement,
        PostingKind::Grid,
        |point, input, settled| {
            let unmatched = &settled.unmatched;
            let feed_in = limits.solar.terms_of(point, park).feed_in;
            product(unmatched.green, feed_in) + product(unmatched.other, park.export)
                - product(unmatched.need, input.terms.retail)
                - i128::from(deductions.next().unwrap_or_default().0)
        },
    )?;
    journal.post(Account::Grid, -to_points, PostingKind::Grid)?;

    let to_points = journal.post_points(
        points,
        settlement,
        PostingKind::Balancing,
        |_, _, settled| {
            product(settled.unmatched.long, totals.excess_price)
                - product(settled.unmatched.short, totals.shortfall_price)
        },
    )?;
    journal.post(Account::Balancing, -to_points, PostingKind::Balancing)?;

    journal.post_wheeling(park.wheeling, points, settlement)?;
    journal.post_replacement(totals)?;
    Ok(journal)
}

/// Step 7: stores the postings, and each point's total credit and grid-only baseline.
pub(super) fn post(
    rule: PoolRule,
    park: &ParkTerms,
    points: &Points<PointInput>,
    limits: &EstimateLimits,
    settlement: &mut Settlement,
) -> Result<(), SettlementError> {
    let Journal { postings, credits } = journal(rule, park, points, limits, settlement)?;
    settlement.postings = postings;
    let lines = settlement.points.iter_mut().zip(points.values());
    for (((point, settled), input), credit) in lines.zip(credits) {
        let money = |amount: i128| match i64::try_from(amount) {
            Ok(amount) => Ok(Money(amount)),
            Err(_) => Err(SettlementError::AmountOutOfRange {
                account: Account::Point(*point),
            }),
        };
        settled.credit = money(credit)?;
        settled.grid_alone = money(grid_alone(
            &limits.solar.terms_of(*point, park),
            input.terms.retail,
            settled,
        ))?;
    }
    Ok(())
}

/// The grid-only baseline: f·g + f0·(s−g) − r·n.
pub(super) fn grid_alone(park: &ParkTerms, retail: Price, settled: &PointSettlement) -> i128 {
    let green = settled.green.surplus;
    product(green, park.feed_in) + product(WattHours(settled.surplus.0 - green.0), park.export)
        - product(settled.need, retail)
}
