//! Reconciles months from the books and the ledger's state.

mod balance;
mod cash;
mod energy;
mod estimate;
mod export;
mod history;
mod legacy;
mod long_periods;
mod losses;
mod money;
mod overcharge;
mod periods;
mod plants;
mod registers;
mod sharing;
mod solar;
mod utility_inputs;
mod weighting;

use super::account::AccountMonth;
use super::{Books, Close};
use crate::books::{
    BillCheck, Cause, Change, Check, CheckCode, CheckOutcome, CheckPart, Emissions, GridSource,
    LIMITS, ListedChange, MissingInput, MonthInputs, Observed, Overcharge, Reconciliation,
    ReconciliationInputs, Restatement, TableMonth, Withheld, narrow,
};
use crate::derived::Fact;
use crate::record::{Override, SharedEnergy, UtilityLines};
use crate::registration::{MeterId, ParticipantId};
use std::collections::BTreeMap;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

/// The codes of a draft's flags begin with this.
const DRAFT_PREFIX: &str = "draft.";

/// What true-ups and notes change in one account's month of use.
#[derive(Debug, Clone, Copy, Default)]
struct RestatementDelta {
    net_use: i128,
    used: i128,
    generated: i128,
    exported: i128,
    true_up_cost: i128,
    /// The energy and cost of the true-ups of purchases.
    true_up_purchases: (i128, i128),
    has_true_ups: bool,
    has_energy_notes: bool,
    /// The part of `net_use` that notes changed.
    noted_net_use: i128,
    /// Whether `used` and `generated` are only attributed.
    is_withheld: bool,
}

/// The books with everything that several months share.
struct Reconciler<'a> {
    books: &'a Books,
    inputs: &'a ReconciliationInputs,
    table_month: TableMonth<'a>,
    accounts: BTreeMap<LocalMonth, Vec<(ParticipantId, &'a AccountMonth)>>,
    restated: BTreeMap<(ParticipantId, LocalMonth), RestatementDelta>,
    /// The days that each meter's true-ups correct, and the net use that they add.
    true_ups: BTreeMap<MeterId, Vec<(IntervalRange, i128)>>,
    /// The result of comparing the books' debts with the ledger's balances.
    balances: Check,
}

/// The month being reconciled.
#[derive(Clone, Copy)]
struct ClosedMonth<'a> {
    all: &'a Reconciler<'a>,
    month: LocalMonth,
    is_draft: bool,
    close: &'a Close,
    accounts: &'a [(ParticipantId, &'a AccountMonth)],
    inputs: Option<&'a MonthInputs>,
}

impl Books {
    /// Reconciles the closed months that `is_wanted` selects, oldest first. The books must be
    /// those of the whole park.
    pub fn reconcile(
        &self,
        inputs: &ReconciliationInputs,
        table_month: TableMonth<'_>,
        is_wanted: impl Fn(LocalMonth) -> bool,
    ) -> Vec<Reconciliation> {
        let all = Reconciler::new(self, inputs, table_month, self.check_balances(inputs));
        let wanted = self.closes.keys().filter(|month| is_wanted(**month));
        wanted
            .filter_map(|month| all.reconcile(*month, false))
            .collect()
    }

    /// Reconciles unclosed months from the facts of their drafts, which are in calendar order.
    /// Each result is what the month's close would give.
    pub fn reconcile_drafts<'a>(
        &self,
        drafts: impl IntoIterator<Item = (LocalMonth, &'a [(Option<ParticipantId>, Fact)])>,
        inputs: &ReconciliationInputs,
        table_month: TableMonth<'_>,
    ) -> Vec<Reconciliation> {
        let mut books = self.clone();
        let balances = self.check_balances(inputs);
        let reconcile = |(month, facts): (LocalMonth, &[(Option<ParticipantId>, Fact)])| {
            for (participant, fact) in facts {
                books.read(*participant, fact);
            }
            Reconciler::new(&books, inputs, table_month, balances.clone()).reconcile(month, true)
        };
        let unclosed = drafts
            .into_iter()
            .filter(|(month, _)| !self.closes.contains_key(month));
        unclosed.filter_map(reconcile).collect()
    }

    fn check_balances(&self, inputs: &ReconciliationInputs) -> Check {
        let difference = |(participant, debt): (&ParticipantId, &i128)| {
            (debt - self.receivables.debts.get(participant).unwrap_or(&0)).abs()
        };
        let check = identity(
            CheckPart::Balances,
            inputs.debts.iter().map(difference).sum(),
        );
        match check.outcome {
            CheckOutcome::Failed if inputs.has_uninvoiced_charges => {
                check.without(MissingInput::BillingRules)
            }
            _ => check,
        }
    }
}

fn identity(part: CheckPart, difference: i128) -> Check {
    Check::compare(CheckCode::Identity, difference, 0..=0).of_part(part)
}

impl RestatementDelta {
    fn add(&mut self, change: &Restatement) {
        let energy = change.energy();
        self.net_use += energy.net_import();
        self.used += change.attributed_energy().used;
        self.generated += change.attributed_energy().generated;
        self.exported += energy.exported;
        self.is_withheld |= change.withheld == Some(Withheld::Consumption);
        match change.cause {
            Cause::TrueUp => {
                let cost = i128::from(change.cost.0);
                (self.true_up_cost, self.has_true_ups) = (self.true_up_cost + cost, true);
                if change.imported.0 != 0 {
                    self.true_up_purchases.0 += i128::from(change.imported.0);
                    self.true_up_purchases.1 += cost;
                }
            }
            Cause::Notes => {
                self.has_energy_notes |= change.is_remetered();
                self.noted_net_use += energy.net_import();
            }
        }
    }
}

impl<'a> Reconciler<'a> {
    fn new(
        books: &'a Books,
        inputs: &'a ReconciliationInputs,
        table_month: TableMonth<'a>,
        balances: Check,
    ) -> Reconciler<'a> {
        let offset = inputs.utc_offset_minutes;
        let ever = (DeliveryInterval(0), DeliveryInterval(u64::MAX));
        let mut accounts = BTreeMap::<_, Vec<_>>::new();
        let mut restated = BTreeMap::new();
        for (&(participant, month), account) in &books.accounts {
            accounts
                .entry(month)
                .or_default()
                .push((participant, account));
        }
        for change in books.restatements(ever, offset) {
            let key = (change.participant, LocalMonth::of(change.first, offset));
            RestatementDelta::add(restated.entry(key).or_default(), &change);
        }

        let mut true_ups = BTreeMap::<_, Vec<_>>::new();
        for ((_, it), change) in books.true_ups.iter().zip(books.whole_true_ups(offset)) {
            let days = IntervalRange::new(it.since, change.last);
            let own = true_ups.entry(it.meter).or_default();
            own.push((days, change.energy().net_import()));
        }

        Reconciler {
            books,
            inputs,
            table_month,
            accounts,
            restated,
            true_ups,
            balances,
        }
    }

    fn month(&'a self, month: LocalMonth) -> Option<ClosedMonth<'a>> {
        Some(ClosedMonth {
            all: self,
            month,
            is_draft: false,
            close: self.books.closes.get(&month)?,
            accounts: self.accounts.get(&month).map_or(&[], Vec::as_slice),
            inputs: self.inputs.months.get(&month),
        })
    }

    fn restated(&self, participant: ParticipantId, month: LocalMonth) -> RestatementDelta {
        self.restated
            .get(&(participant, month))
            .copied()
            .unwrap_or_default()
    }

    fn reconcile(&'a self, month: LocalMonth, is_draft: bool) -> Option<Reconciliation> {
        let own = ClosedMonth {
            is_draft,
            ..self.month(month)?
        };
        let mut energy = own.energy();
        let judged = own.judge_energy();
        let money = own.money(&energy);
        let payouts = own.payouts();
        let solar = own.solar_account(&energy);

        let mut checks = [
            own.identities(),
            own.energy_checks(&energy, &judged),
            own.money_checks(&money, &energy, solar.as_ref()),
            own.cash_checks(&payouts),
            own.ratio_checks(),
            own.plant_checks(),
            own.use_checks(),
        ]
        .concat();
        if !own.skip_checks_of_unequal_periods(&energy, &mut checks) {
            // The difference between two periods is no measurement of losses.
            energy.losses = None;
            energy.losses_bp = None;
        }

        let overrides = self
            .books
            .overrides
            .get(&month)
            .map_or(&[][..], Vec::as_slice);
        let (listed_changes, listed_signers) = own.signed_changes();
        let is_corrected = listed_changes.iter().any(|change| {
            matches!(
                change,
                ListedChange::Note { .. }
                    | ListedChange::UtilityBill { .. }
                    | ListedChange::MainMeter { .. }
            )
        });
        let has_later_readings = own.restated_sum(|restated| restated.has_true_ups.into()) > 0
            || energy.source == Some(GridSource::MainMeterProrated);
        let has_moving_window = judged
            .balance
            .as_ref()
            .is_some_and(|balance| balance.is_provisional());
        for check in checks
            .iter_mut()
            .filter(|check| check.outcome == CheckOutcome::Failed)
        {
            let has_window = matches!(check.code, CheckCode::Losses | CheckCode::UtilityEnergy);
            let can_move = has_later_readings || has_window && has_moving_window;
            check.explain(month, overrides, can_move && !is_corrected && !is_draft);
        }

        let offset = self.inputs.utc_offset_minutes;
        let mut grid_import = self.books.grid_import(own.close.sums.period, offset);
        if !grid_import.is_measured() {
            grid_import = Observed::new(energy.imported.or(grid_import.value()), false);
        }
        let mut result = Reconciliation {
            month,
            utc_offset_minutes: self.inputs.utc_offset_minutes,
            is_draft,
            utility_bill: own.close.utility_bill.clone(),
            utility_lines: own.utility_lines().cloned(),
            grid_import,
            emissions: None,
            energy,
            shared_energy: own.shared_energy(),
            loss_balance: if is_draft {
                Some(own.drafted_loss_balance())
            } else {
                own.recorded_loss_balance()
            },
            money,
            prices: own.prices(),
            receivables: own.receivables(),
            payouts,
            open_disputes: own.open_disputes(),
            browser_changes: own.browser_changes(),
            overcharge: Some(own.overcharge(&checks, &judged, solar.as_ref())),
            listed_changes,
            listed_signers,
            is_read_at_ends: own
                .accounts
                .iter()
                .flat_map(|entry| &entry.1.meters)
                .any(|row| row.is_read),
            has_unread_meter: own.has_unread_meter(),
            has_assumed_opening: is_draft && own.has_assumed_opening(),
            checks,
            solar,
            reading_period: own.reading_period(),
            bills: Vec::new(),
            misplaced_energy: None,
            earlier_demands: if is_draft {
                own.earlier_demands()
            } else {
                Vec::new()
            },
            overridden_warnings: draft_overrides(overrides),
            limits: LIMITS.version,
        };
        result.withdraw_contradicted_figures();

        let figures = result.figures();
        result.grid_import = figures.imported.map(|energy| WattHours(narrow(energy)));
        result.emissions = own.factor().map(|factor| {
            let figures = figures.at_factor(Some(factor.milligrams_per_kwh.into()));
            Emissions {
                factor: factor.clone(),
                co2_g: figures
                    .co2_ug
                    .map(|micrograms| narrow(micrograms / 1_000_000)),
            }
        });
        Some(result)
    }
}

/// The latest override of each flag. A month can be approved more than once.
fn draft_overrides(all: &[Override]) -> Vec<Override> {
    let flags = all.iter().filter(|flag| {
        flag.code.starts_with(DRAFT_PREFIX)
            || [BillCheck::CODE, Overcharge::CODE].contains(&flag.code.as_str())
    });
    let latest: BTreeMap<_, _> = flags
        .map(|flag| ((&flag.code, flag.participant, flag.meter), flag))
        .collect();
    latest.into_values().cloned().collect()
}

impl ClosedMonth<'_> {
    /// The billed intervals.
    fn period(&self) -> IntervalRange {
        self.close.sums.range()
    }

    /// Only the billing rules itemize meters and bill lines.
    fn is_itemized(&self) -> bool {
        self.close.swept.is_some()
    }

    fn sum(&self, of: impl Fn(&AccountMonth) -> i128) -> i128 {
        self.accounts.iter().map(|(_, account)| of(account)).sum()
    }

    fn restated_sum(&self, of: impl Fn(&RestatementDelta) -> i128) -> i128 {
        let own = self
            .accounts
            .iter()
            .map(|(id, _)| self.all.restated(*id, self.month));
        own.map(|account| of(&account)).sum()
    }

    fn shared_energy(&self) -> Option<SharedEnergy> {
        let shared = self.all.books.history.sharing.calculations.get(&self.month);
        shared.copied().filter(|rate| !rate.is_withdrawal())
    }

    /// The latest lines of the utility bill. They count only while that bill is recorded.
    fn utility_lines(&self) -> Option<&UtilityLines> {
        let lines = self.all.books.utility_lines(self.month);
        lines.filter(|_| self.close.utility_bill.is_some())
    }

    /// The month `months` before this one, if it is closed.
    fn earlier(&self, months: u32) -> Option<ClosedMonth<'_>> {
        self.all
            .month(LocalMonth(self.month.0.checked_sub(months)?))
    }

    /// The next month, if it is closed.
    fn later(&self) -> Option<ClosedMonth<'_>> {
        self.all.month(LocalMonth(self.month.0.checked_add(1)?))
    }

    fn earlier_demands(&self) -> Vec<(PointId, u32)> {
        let demands = self.all.books.supplement.demands.iter();
        let earlier = demands.filter(|(_, (at, _))| *at < self.period().first);
        earlier
            .map(|(point, (_, watts))| (*point, *watts))
            .collect()
    }

    fn browser_changes(&self) -> Vec<Change> {
        let books = self.all.books;
        let inputs = self.all.inputs;
        let earlier_closes = books.closes.range(..self.month).count();
        let starts_here = |from| LocalMonth::of(from, inputs.utc_offset_minutes) == self.month;
        let listed = books.changes.iter().filter(|(closes, change)| {
            inputs.office_browsers.contains(&change.key)
                && (*closes == earlier_closes || change.from.is_some_and(starts_here))
        });
        let with_owner = |&(_, change): &(usize, Change)| {
            let owner = change.point.and_then(|point| inputs.owners.get(&point));
            Change {
                participant: change.participant.or(owner.copied()),
                ..change
            }
        };
        listed.map(with_owner).collect()
    }

    fn identities(&self) -> Vec<Check> {
        let sums = &self.close.sums;
        let balances = self.all.balances.clone();
        let invoices = self.sum(|account| account.billed.is_some().into());

        let Some(swept) = self.close.swept else {
            return vec![
                Check::missing_input(CheckCode::Identity, MissingInput::BillingRules),
                balances,
            ];
        };
        if sums.is_held || invoices != sums.invoices.into() {
            return vec![
                Check::missing_input(CheckCode::Identity, MissingInput::WholeMonth),
                balances,
            ];
        }

        let net_export = i128::from(sums.net.0);
        // The utility bill and the notes are on both sides of this identity.
        let margin = self.sum(|account| account.billed.unwrap_or(0)) - i128::from(sums.collected.0);
        let mut residue = identity(
            CheckPart::Residue,
            margin - self.sum(|account| account.to_residue) - swept,
        );
        if residue.outcome == CheckOutcome::Failed
            && self.all.inputs.switch_month == Some(self.month)
        {
            residue = residue.without(MissingInput::BillingRules);
        }

        vec![
            identity(
                CheckPart::MeteredEnergy,
                self.sum(AccountMonth::net_use) + net_export,
            ),
            identity(
                CheckPart::BilledEnergy,
                self.sum(|account| account.net_purchases) + net_export,
            ),
            residue,
            balances,
        ]
    }
}
