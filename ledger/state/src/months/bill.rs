//! The utility's bill for a closed month, and the residue.
//!
//! The points' payments for grid energy never equal the utility bill, because cables lose energy,
//! points peak at different times, and prices differ. The difference goes to the residue account,
//! whose owner is named in the month's terms. A wrong bill is reversed by an event and recorded
//! again, so postings are never edited.

use super::grid::repaid_facts;
use crate::accounts::check_amount;
use crate::journal::{AccountId, JournalEntry};
use crate::{Facts, State};
use wattle_formats::billing::UtilityBill;
use wattle_formats::derived::Fact;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::Money;

impl State {
    /// Records the utility bill. For a closed month, pays it from the grid account and moves the
    /// rest of the month's collections to the residue. An open month's bill is kept until its
    /// close.
    pub(crate) fn record_bill(
        &mut self,
        month: LocalMonth,
        bill: &UtilityBill,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        if self.check_month_open(month)? {
            return self.keep_utility_bill(month, bill);
        }
        let refunds = self.post_utility_bill(month, bill, true, facts)?;
        self.report_refunds(month, &bill.reference, &refunds, 1, facts);
        Ok(())
    }

    fn report_refunds(
        &mut self,
        month: LocalMonth,
        reason: &str,
        refunds: &[(ParticipantId, Money)],
        sign: i64,
        facts: &mut Facts,
    ) {
        match self.month_status(month) {
            Some(_) => self.refund_notes(month, reason, refunds, sign, facts),
            None => repaid_facts(month, refunds, sign, facts),
        }
    }

    /// Posts a closed month's utility bill and returns the resale cap refunds. If `pays_refunds` is
    /// false, the refunds are left for the tenants' bills to post.
    pub(crate) fn post_utility_bill(
        &mut self,
        month: LocalMonth,
        bill: &UtilityBill,
        pays_refunds: bool,
        facts: &mut Facts,
    ) -> Result<Vec<(ParticipantId, Money)>, Rejection> {
        let row = self.months.closed(month).ok_or(Rejection::MonthNotClosed)?;
        if row.bill.is_some() {
            return Err(Rejection::MonthBilled);
        }
        bill.check()?;

        let collected = row.collected;
        let residue_owner = row.residue_owner;
        let excess = self.resale_excess(month, bill)?;
        let parts = match &excess {
            Some(excess) if pays_refunds => &excess.parts[..],
            _ => &[],
        };
        let residue = self.post_bill(collected, bill.amount, parts, 1)?;

        // Nothing below can be refused.
        if let Some(row) = self.months.closed.get_mut(&month) {
            row.bill = Some(bill.clone());
        }
        let fact = Fact::UtilityBilled {
            month,
            bill: bill.clone(),
            collected,
            residue,
            residue_owner,
        };
        facts.push((None, fact));

        if let Some(excess) = excess {
            self.months.grid.note_repaid(month, &excess.parts, false);
            facts.push((None, excess.fact));
            return Ok(excess.parts);
        }
        Ok(Vec::new())
    }

    /// Reverses a utility bill's postings, or discards the bill if its month is open.
    pub(crate) fn reverse_bill(
        &mut self,
        month: LocalMonth,
        reason: &str,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        self.fairness.check_text(reason)?;
        if self.check_month_open(month)? {
            return self.discard_utility_bill(month);
        }
        let row = self.months.closed(month).ok_or(Rejection::MonthNotClosed)?;
        let bill = row.bill.as_ref().ok_or(Rejection::MonthNotBilled)?;
        let collected = row.collected;
        let amount = bill.amount;
        let parts = self.months.grid.repaid(month);
        let residue = self.post_bill(collected, amount, &parts, -1)?;
        // Nothing below can be refused.
        if let Some(row) = self.months.closed.get_mut(&month) {
            row.bill = None;
        }
        let fact = Fact::UtilityBillReversed {
            month,
            amount,
            residue,
        };
        facts.push((None, fact));
        self.months.grid.note_repaid(month, &parts, true);
        self.report_refunds(month, reason, &parts, -1, facts);
        Ok(())
    }

    /// Posts a utility bill and the tenants' refunds, or their reversal with sign −1. Returns the
    /// residue before refunds.
    fn post_bill(
        &mut self,
        collected: Money,
        amount: Money,
        repaid: &[(ParticipantId, Money)],
        sign: i64,
    ) -> Result<Money, Rejection> {
        let residue = collected.checked_sub(amount);
        let residue = residue.ok_or(Rejection::AccountOverflow)?;
        let signed = |amount: Money| {
            let amount = amount.0.checked_mul(sign).map(Money);
            amount.ok_or(Rejection::AccountOverflow)
        };
        let paid = signed(amount)?;
        let left = signed(residue)?;
        let opposite = |amount: Money| amount.checked_neg().ok_or(Rejection::AccountOverflow);
        let mut postings = vec![
            (AccountId::Grid, opposite(paid)?),
            (AccountId::Cash, paid),
            (AccountId::Grid, opposite(left)?),
            (AccountId::Residue, left),
        ];
        for (participant, part) in repaid {
            let part = signed(*part)?;
            postings.push((AccountId::Participant(*participant), part));
            postings.push((AccountId::Residue, opposite(part)?));
        }
        let entry = JournalEntry::new(postings);
        let entry = entry.expect("all pairs sum to zero");
        self.accounts.post(&entry)?;
        Ok(residue)
    }

    /// Pays residue to its owner (positive), or charges the owner for a deficit (negative).
    pub(crate) fn move_residue(
        &mut self,
        amount: Money,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let now = DeliveryInterval::containing(self.clock().time);
        let terms = self.months.terms_at(now);
        let owner = terms.ok_or(Rejection::MonthNotClosed)?.residue_owner;
        check_amount(amount)?;
        let size = i128::from(amount.0).abs();
        let own = AccountId::Participant(owner);
        let payer = if amount.0 > 0 {
            AccountId::Residue
        } else {
            own
        };
        let account = self.accounts.get(payer);
        if i128::from(account.balance.0) - i128::from(account.reserved.0) < size {
            return Err(Rejection::InsufficientFunds);
        }
        let entry = JournalEntry::transfer(AccountId::Residue, own, amount);
        self.accounts.post(&entry)?;
        facts.push((Some(owner), Fact::ResidueMoved { amount }));
        Ok(())
    }

    /// Rejects a payout that is not a whole number of fen, once month closes are in force.
    pub(crate) fn check_payout(&self, amount: Money) -> Result<(), Rejection> {
        let from = self.months.from();
        let in_force = from.is_some_and(|from| !self.clock().is_gate_open(from));
        if in_force && amount.0 % Money::FEN.0 != 0 {
            return Err(Rejection::NotWholeFen);
        }
        Ok(())
    }
}
