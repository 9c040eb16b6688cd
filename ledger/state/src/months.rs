//! Month closes. Settlement accumulates each month's postings and energy, and the close turns these
//! totals into invoices.
//!
//! These tables are empty until the registrar activates month closes. Months follow the park's
//! local time. Invoices exclude the intervals before activation.

mod bill;
pub mod capacity;
mod close;
mod default;
pub mod grid;
mod legacy;
mod sound;

use crate::rows::in_force::InForce;
use crate::rows::parts;
use crate::rows::table::Table;
use crate::settlement::Holders;
use crate::{State, table_number};
use bincode::{Decode, Encode};
use capacity::Capacity;
use grid::GridCosts;
use wattle_formats::billing::{MonthCloseTerms, UtilityBill};
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::point::PointId;
use wattle_market::settlement::{Account, MeteredEnergy, Posting, PostingKind};
use wattle_market::units::{Money, WattHours};

/// A point's peak 15-minute import in a month so far.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct Demand {
    /// The point's net demand from any source (`n` in settlement step 1).
    pub need: WattHours,
    /// The first interval in which the peak occurred.
    pub at: DeliveryInterval,
}

/// A participant's running totals for a month, in 128 bits so that they cannot overflow.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode)]
pub struct MonthAccount {
    /// The total postings of each kind, in the order of `PostingKind::ALL`.
    pub postings: [i128; 6],
    /// The grid-only baseline: the net credit without park trading.
    pub grid_alone: i128,
}

/// The park's running totals for a month.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode)]
pub struct ParkMonth {
    /// Posted to the grid's account.
    pub grid: i128,
    /// The net export of all points (ΣN) in the last settlement, negative for a net import.
    pub net: i128,
    /// The number of point-intervals with estimated energy in the last settlement.
    pub substituted: u32,
    /// Intervals that the final run could not settle.
    pub held: u32,
}

/// A closed month.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct ClosedMonth {
    /// What was collected for the grid: the month's postings and the demand charges.
    pub collected: Money,
    /// To whom the residue belongs.
    pub residue_owner: ParticipantId,
    /// The utility's bill, once it is recorded.
    pub bill: Option<UtilityBill>,
}

/// The invoice totals kept for covering a default.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct Invoiced {
    /// The amount payable for the month, negative for a credit.
    pub gross: Money,
    /// The net credit from energy settlement.
    pub credit: Money,
    /// The grid-only baseline: the net credit without park trading.
    pub grid_alone: Money,
    /// The part of the savings taken to cover other participants' defaults.
    pub cut: Money,
}

/// How a participant's unpaid debt for a month was covered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct DefaultCover {
    /// The unpaid debt for the month.
    pub debt: Money,
    /// Taken from the balancing account.
    pub from_balancing: Money,
    /// Taken from other participants' savings.
    pub from_gains: Money,
}

/// Open and closed months.
#[derive(Debug, Clone)]
pub struct Months {
    terms: InForce<MonthCloseTerms>,
    from: Table<(), DeliveryInterval>,
    demands: Table<(LocalMonth, PointId), Demand>,
    accounts: Table<(LocalMonth, ParticipantId), MonthAccount>,
    park: Table<LocalMonth, ParkMonth>,
    closed: Table<LocalMonth, ClosedMonth>,
    invoices: Table<(LocalMonth, ParticipantId), Invoiced>,
    /// Participants in default, and since when.
    defaulters: Table<ParticipantId, Timestamp>,
    covers: Table<(LocalMonth, ParticipantId), DefaultCover>,
    capacity: Capacity,
    grid: GridCosts,
}

parts!(Months {
    terms,
    from,
    demands,
    accounts,
    park,
    closed,
    invoices,
    defaulters,
    covers,
    capacity,
    grid
});

impl Default for Months {
    fn default() -> Months {
        Months {
            terms: InForce::new(table_number::MONTH_TERMS),
            from: Table::new(table_number::MONTH_CLOSE),
            demands: Table::new(table_number::DEMANDS),
            accounts: Table::new(table_number::MONTH_ACCOUNTS),
            park: Table::new(table_number::PARK_MONTHS),
            closed: Table::new(table_number::CLOSED_MONTHS),
            invoices: Table::new(table_number::INVOICES),
            defaulters: Table::new(table_number::DEFAULTERS),
            covers: Table::new(table_number::DEFAULT_COVERS),
            capacity: Capacity::default(),
            grid: GridCosts::default(),
        }
    }
}

impl Months {
    /// The terms of the month whose first invoiced interval is `interval`.
    pub fn terms_at(&self, interval: DeliveryInterval) -> Option<&MonthCloseTerms> {
        self.terms.at(interval)
    }

    /// All versions of the month-close terms, by first interval.
    pub fn terms(&self) -> impl DoubleEndedIterator<Item = (&DeliveryInterval, &MonthCloseTerms)> {
        self.terms.iter()
    }

    /// Capacity prices and the points' contracted capacity.
    pub fn capacity(&self) -> &Capacity {
        &self.capacity
    }

    /// Grid charges other than the tariff and the demand charge.
    pub fn grid(&self) -> &GridCosts {
        &self.grid
    }

    /// The first interval that invoices count.
    pub fn from(&self) -> Option<DeliveryInterval> {
        self.from.get(&()).copied()
    }

    /// A point's greatest import so far in a month that is not closed.
    pub fn demand(&self, month: LocalMonth, point: PointId) -> Option<&Demand> {
        self.demands.get(&(month, point))
    }

    /// What was posted to each participant in months that are not closed.
    pub fn accounts(&self) -> impl Iterator<Item = (&(LocalMonth, ParticipantId), &MonthAccount)> {
        self.accounts.iter()
    }

    /// The park's sums of months that are not closed.
    pub fn park(&self) -> impl Iterator<Item = (&LocalMonth, &ParkMonth)> {
        self.park.iter()
    }

    /// Months that were closed at most a year before the latest.
    pub fn all_closed(&self) -> impl Iterator<Item = (&LocalMonth, &ClosedMonth)> {
        self.closed.iter()
    }

    /// The retained totals of a closed month's invoices.
    pub fn invoices_of(
        &self,
        month: LocalMonth,
    ) -> impl Iterator<Item = (ParticipantId, &Invoiced)> {
        of_month(&self.invoices, month, PARTICIPANTS)
    }

    /// A month that was closed at most a year before the latest.
    pub fn closed(&self, month: LocalMonth) -> Option<&ClosedMonth> {
        self.closed.get(&month)
    }

    /// An invoice's totals, retained as long as its closed month is.
    pub fn invoiced(&self, month: LocalMonth, participant: ParticipantId) -> Option<&Invoiced> {
        self.invoices.get(&(month, participant))
    }

    /// Since when a participant is in default.
    pub fn in_default_since(&self, participant: ParticipantId) -> Option<Timestamp> {
        self.defaulters.get(&participant).copied()
    }

    /// Participants in default, and since when.
    pub fn defaulters(&self) -> impl Iterator<Item = (&ParticipantId, &Timestamp)> {
        self.defaulters.iter()
    }

    /// How a participant's unpaid debt for a month was covered.
    pub fn cover(&self, month: LocalMonth, participant: ParticipantId) -> Option<&DefaultCover> {
        self.covers.get(&(month, participant))
    }

    pub(crate) fn raise_demand(&mut self, month: LocalMonth, point: PointId, demand: Demand) {
        if self
            .demand(month, point)
            .is_none_or(|row| demand.need > row.need)
        {
            self.demands.insert((month, point), demand);
        }
    }

    /// Counts a final grid purchase. A point that has left is still charged for replacement energy.
    pub(crate) fn count_purchase(
        &mut self,
        month: LocalMonth,
        at: DeliveryInterval,
        point: PointId,
        used: grid::GridUse,
    ) {
        let need = WattHours::ZERO;
        self.raise_demand(month, point, Demand { need, at });
        self.grid.add_use((month, point), used);
    }

    pub(crate) fn charged_points(&self, month: LocalMonth) -> impl Iterator<Item = PointId> {
        of_month(&self.demands, month, POINTS).map(|(point, _)| point)
    }

    /// The points' net export in the final intervals of an unclosed month.
    pub(crate) fn net(&self, month: LocalMonth) -> i128 {
        self.park.get(&month).map_or(0, |park| park.net)
    }

    fn covers_interval(&self, interval: DeliveryInterval) -> bool {
        self.from().is_some_and(|from| from <= interval)
    }
}

/// One month's rows in a table keyed by month and ID.
fn of_month<K: Ord + Copy + bincode::Encode, V: bincode::Encode>(
    table: &Table<(LocalMonth, K), V>,
    month: LocalMonth,
    (least, greatest): (K, K),
) -> impl Iterator<Item = (K, &V)> {
    let rows = table.range((month, least)..=(month, greatest));
    rows.map(|((_, key), value)| (*key, value))
}

/// The least and the greatest id of a point.
const POINTS: (PointId, PointId) = (PointId(0), PointId(u32::MAX));
/// The least and the greatest id of a participant.
const PARTICIPANTS: (ParticipantId, ParticipantId) = (ParticipantId(0), ParticipantId(u32::MAX));

impl State {
    /// Sets the closing terms of months whose first invoiced interval is at or after `from`.
    pub(crate) fn set_month_terms(
        &mut self,
        from: DeliveryInterval,
        terms: &MonthCloseTerms,
    ) -> Result<(), Rejection> {
        self.clock().check_gate(from)?;
        if !terms.prices.is_valid() {
            return Err(Rejection::MonthTermsInvalid);
        }
        let participants = self.registry.participants();
        if !participants.contains(&terms.residue_owner) {
            return Err(Rejection::UnknownParticipant);
        }
        self.months.terms.set(from, *terms);
        Ok(())
    }

    /// Activates month closes and invoices from an interval whose gate is still open.
    pub(crate) fn activate_month_close(&mut self, from: DeliveryInterval) -> Result<(), Rejection> {
        self.clock().check_activation(from, self.months.from())?;
        if !self.rules_at(from).has_final_run() {
            return Err(Rejection::FinalRunsMissing);
        }
        if self.months.terms_at(from).is_none() {
            return Err(Rejection::MonthTermsMissing);
        }
        self.months.from.insert((), from);
        Ok(())
    }

    /// Whether an interval is invoiced. That requires final settlement, whose start may have been
    /// postponed after month closes were activated.
    fn is_counted(&self, interval: DeliveryInterval) -> bool {
        self.months.covers_interval(interval) && self.rules_at(interval).has_final_run()
    }

    pub(crate) fn month_of(&self, interval: DeliveryInterval) -> LocalMonth {
        LocalMonth::of(interval, self.registry.utc_offset_minutes())
    }

    /// Adds a settlement's postings or adjustments to the month's totals, with the change in each
    /// point's grid-only baseline.
    pub(crate) fn count_postings(
        &mut self,
        interval: DeliveryInterval,
        holders: &Holders,
        postings: &[Posting],
        grid_alone: impl Iterator<Item = i128>,
    ) {
        if !self.is_counted(interval) {
            return;
        }

        let month = self.month_of(interval);
        if self.rules_at(interval).is_billing() {
            self.billing.count_income(month, postings);
        }

        let mut sums = vec![MonthAccount::default(); holders.points().len()];
        let mut grid = 0;
        let mut near = 0;
        for posting in postings {
            let amount = i128::from(posting.amount.0);
            match posting.account {
                Account::Point(point) => {
                    let place = holders.place(point, &mut near);
                    sums[place].postings[posting.kind.place()] += amount;
                }
                Account::Grid => grid += amount,
                Account::Clearing | Account::Balancing | Account::Network => {}
            }
        }
        for (sum, amount) in sums.iter_mut().zip(grid_alone) {
            sum.grid_alone = amount;
        }

        for (holder, sum) in holders.points().values().zip(sums) {
            let row = self.months.accounts.entry((month, *holder));
            for (total, amount) in row.postings.iter_mut().zip(sum.postings) {
                *total += amount;
            }
            row.grid_alone += sum.grid_alone;
        }
        self.months.park.entry(month).grid += grid;
    }

    /// Adds a true-up of estimates to the month's totals. A positive amount is a refund.
    pub(crate) fn count_repaid(
        &mut self,
        interval: DeliveryInterval,
        participant: ParticipantId,
        amount: Money,
    ) {
        if !self.is_counted(interval) {
            return;
        }
        let month = self.month_of(interval);
        let row = self.months.accounts.entry((month, participant));
        row.postings[PostingKind::Grid.place()] += i128::from(amount.0);
        self.months.park.entry(month).grid -= i128::from(amount.0);
    }

    /// Adds an interval's final energy to the month's totals.
    pub(crate) fn count_energy(
        &mut self,
        interval: DeliveryInterval,
        energies: &[(PointId, MeteredEnergy)],
        held: bool,
    ) {
        if !self.is_counted(interval) {
            return;
        }
        let month = self.month_of(interval);
        // The billing rules fix demand for the whole month at once.
        let raises_demand = !self.rules_at(interval).is_billing();
        let mut net = 0;
        let mut substituted = 0;
        for (point, energy) in energies {
            let given = energy.net();
            net += i128::from(given.0);
            substituted += u32::from(!energy.actual);
            let need = WattHours(-given.0).positive_part();
            if raises_demand {
                self.months
                    .raise_demand(month, *point, Demand { need, at: interval });
            }
            let key = (month, self.point(*point).participant);
            if !self.months.accounts.contains(&key) {
                self.months.accounts.insert(key, MonthAccount::default());
            }
        }
        let row = self.months.park.entry(month);
        row.net += net;
        row.substituted = row.substituted.saturating_add(substituted);
        row.held += u32::from(held);
    }
}
