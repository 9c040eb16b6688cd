//! Checks that each month's invoices match its settlements, using the leaves alone.
//!
//! The state machine keeps running totals. This module sums the settlement leaves independently,
//! and recomputes every derived value of an invoice.

mod bills;
mod continued;

use crate::certificates::ACTIVATION_BYTES;
use crate::claim::{Claim, Findings};
use crate::replay::Leaf;
use wattle_formats::billing::{MonthCloseTerms, UtilityBill};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::genesis::Genesis;
use wattle_formats::lease::Lease;
use wattle_formats::registration::{ParticipantId, RuleSet};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::settlement::{Account, PointSettlement, PostingKind};
use wattle_market::units::{Money, WattHours};
use wattle_ordered::Map;

/// A participant's sums of a month.
#[derive(Debug, Default)]
struct ParticipantSums {
    postings: Map<PostingKind, i128>,
    grid_alone: i128,
    /// The sum over the participant's charged points.
    demand: i128,
    fees: i128,
    invoiced: bool,
}

/// A month that is not closed yet.
#[derive(Debug, Default)]
struct OpenMonth {
    participants: Map<ParticipantId, ParticipantSums>,
    grid: i128,
    net: i128,
    substituted: i128,
    held: u32,
    demand: i128,
    fees: i128,
    /// Each point's peak net demand, demand charge and fee.
    charged: Vec<(PointId, WattHours, Money, Money)>,
    /// Occupied and calendar intervals, under the billing rules.
    prorated: Map<PointId, (u32, u32)>,
    leases: Map<PointId, Lease>,
    rates: Vec<(u64, u32)>,
    /// The capacity charge less its unlet part, if the charge is shared.
    capacity: Option<i128>,
    /// The other lines of the utility bill that are charged to points.
    lines: i128,
}

/// A closed month.
#[derive(Debug)]
struct ClosedMonth {
    collected: Money,
    bill: Option<(UtilityBill, Money)>,
    /// Each participant's savings, and the amount deducted from them for defaults.
    gains: Map<ParticipantId, (i128, i128)>,
}

/// The open months, and the closed months that later entries can still refer to.
#[derive(Debug)]
pub(crate) struct MonthBooks {
    utc_offset_minutes: i16,
    finals_from: Option<DeliveryInterval>,
    closes_from: Option<DeliveryInterval>,
    billing_from: Option<DeliveryInterval>,
    bills: bills::Bills,
    open: Map<LocalMonth, OpenMonth>,
    closed: Map<LocalMonth, ClosedMonth>,
    /// The last default's entry index, and the amount still to be deducted from savings.
    to_cut: (u64, i128),
    /// The last resale cap's entry index, and the amount still to be refunded to tenants.
    to_repay: (u64, i128),
}

/// The result of a check, with the reason for its first failure.
type CheckResult = Result<(), &'static str>;

fn ensure(holds: bool, fault: &'static str) -> CheckResult {
    if holds { Ok(()) } else { Err(fault) }
}

fn wide(amount: Money) -> i128 {
    i128::from(amount.0)
}

impl MonthBooks {
    /// The books right after leaf 0.
    pub(crate) fn found(genesis: &Genesis) -> MonthBooks {
        let body = genesis.body();
        let mut books = MonthBooks::empty(body.utc_offset_minutes);
        for rules in genesis.rules() {
            books.activate(*rules, body.first_interval);
        }
        books
    }

    fn empty(utc_offset_minutes: i16) -> MonthBooks {
        MonthBooks {
            utc_offset_minutes,
            finals_from: None,
            closes_from: None,
            billing_from: None,
            bills: bills::Bills::default(),
            open: Map::new(),
            closed: Map::new(),
            to_cut: (0, 0),
            to_repay: (0, 0),
        }
    }

    /// Applies and checks one complete batch.
    pub(crate) fn batch(&mut self, leaves: &[Leaf], findings: &mut Findings) {
        for leaf in leaves {
            match &leaf.entry {
                Entry::Event { signed, outcome } => self.event(signed, outcome),
                Entry::Derived {
                    participant, fact, ..
                } => {
                    if !matches!(fact, Fact::GainCut { .. } | Fact::ResaleRepaid { .. }) {
                        self.end_cuts(findings);
                    }
                    if let Err(fault) = self
                        .fact(*participant, leaf.index, fact)
                        .and(self.bills.fact(*participant, fact, self.utc_offset_minutes))
                    {
                        findings.fail(Claim::Journal, Some(leaf.index), fault);
                    }
                }
                _ => {}
            }
        }
        self.end_cuts(findings);
    }

    /// Checks that the deductions for a default, and the refunds under a resale cap, are complete.
    fn end_cuts(&mut self, findings: &mut Findings) {
        let (place, left) = std::mem::take(&mut self.to_cut);
        if left != 0 {
            let fault =
                "the deductions from savings do not sum to the amount required for the default";
            findings.fail(Claim::Journal, Some(place), fault);
        }
        let (place, left) = std::mem::take(&mut self.to_repay);
        if left != 0 {
            let fault = "tenant refunds do not match the resale cap";
            findings.fail(Claim::Journal, Some(place), fault);
        }
    }

    fn event(&mut self, signed: &[u8], outcome: &[u16]) {
        if signed.len() != ACTIVATION_BYTES {
            return;
        }
        let Ok(event) = SignedEvent::parse(signed) else {
            return;
        };
        if let (Action::ActivateRules { rules, from }, [0]) = (&event.body().action, outcome) {
            self.activate(*rules, *from);
        }
    }

    fn activate(&mut self, rules: RuleSet, from: DeliveryInterval) {
        match rules {
            RuleSet::FinalRuns => self.finals_from = Some(from),
            RuleSet::MonthClose => self.closes_from = Some(from),
            RuleSet::PriceIndex
            | RuleSet::Certificates
            | RuleSet::JointAuction
            | RuleSet::Fairness
            | RuleSet::Leases => {}
            RuleSet::Billing => self.billing_from = Some(from),
        }
    }

    /// The open month of an interval, or `None` if month closes do not apply to the interval.
    fn open(&mut self, interval: DeliveryInterval) -> Option<&mut OpenMonth> {
        let from = self.finals_from?.max(self.closes_from?);
        if interval < from {
            return None;
        }
        let month = LocalMonth::of(interval, self.utc_offset_minutes);
        Some(self.open.entry(month).or_default())
    }

    fn fact(&mut self, participant: Option<ParticipantId>, index: u64, fact: &Fact) -> CheckResult {
        match fact {
            Fact::PointSettled {
                interval,
                line,
                postings,
                ..
            } => self.line(*interval, participant, None, line, postings),
            Fact::PointAdjusted {
                interval,
                before,
                line,
                postings,
                ..
            } => self.line(*interval, participant, before.as_deref(), line, postings),
            Fact::IntervalSettled {
                interval, postings, ..
            }
            | Fact::IntervalAdjusted {
                interval, postings, ..
            } => {
                if let Some(open) = self.open(*interval) {
                    let grid = postings.iter().filter(|line| line.0 == Account::Grid);
                    open.grid += grid.map(|line| wide(line.2)).sum::<i128>();
                }
            }
            Fact::RunHeld { interval, .. } => {
                if let Some(open) = self.open(*interval) {
                    open.held += 1;
                }
            }
            Fact::EstimateRepaid { last, amount, .. } => {
                let participant = participant.ok_or("an estimate has no participant")?;
                if let Some(open) = self.open(*last) {
                    let own = open.participants.entry(participant).or_default();
                    *own.postings.entry(PostingKind::Grid).or_default() += wide(*amount);
                    open.grid -= wide(*amount);
                }
            }
            Fact::CapacityShared {
                month,
                prices,
                bill,
                unlet,
            } => {
                self.open.entry(*month).or_default().capacity = Some(wide(*bill) - wide(*unlet));
                return ensure(
                    prices.bill() == Some(*bill),
                    "the bill does not match the applicable prices",
                );
            }
            Fact::Billing(BillingFact::Prorated {
                month,
                point,
                occupied,
                intervals,
                ..
            }) => {
                self.open
                    .entry(*month)
                    .or_default()
                    .prorated
                    .insert(*point, (*occupied, *intervals));
            }
            Fact::Billing(BillingFact::Leased {
                month,
                point,
                lease,
            }) => {
                self.open
                    .entry(*month)
                    .or_default()
                    .leases
                    .insert(*point, *lease);
            }
            Fact::ResaleCapped {
                month,
                paid,
                allowed,
                excess,
                ..
            } => {
                // Under the billing rules, refunds are bill lines or notes.
                if self
                    .billing_from
                    .is_none_or(|from| *month < LocalMonth::of(from, self.utc_offset_minutes))
                {
                    self.to_repay = (index, wide(*excess));
                }
                let beyond = (wide(*paid) - wide(*allowed)).max(0);
                let fault = "the refund does not equal the amount above the resale cap";
                return ensure(wide(*excess) == beyond, fault);
            }
            // Negative amounts undo the refunds when a utility bill is reversed.
            Fact::ResaleRepaid { amount, .. } => self.to_repay.1 -= wide(*amount).max(0),
            Fact::PointCharged { .. } | Fact::GridCharged { .. } | Fact::MonthInvoiced { .. } => {
                let participant = participant.ok_or("an invoice has no participant")?;
                return self.invoice(participant, index, fact);
            }
            Fact::MonthBalanced { .. } => return self.balanced(fact),
            Fact::UtilityBilled { .. } | Fact::UtilityBillReversed { .. } => {
                return self.billed(fact);
            }
            Fact::DefaultCovered { .. } | Fact::GainCut { .. } => {
                return self.default(participant, index, fact);
            }
            _ => {}
        }

        Ok(())
    }

    fn line(
        &mut self,
        interval: DeliveryInterval,
        participant: Option<ParticipantId>,
        before: Option<&PointSettlement>,
        line: &PointSettlement,
        postings: &[(PostingKind, Money)],
    ) {
        let Some(open) = self.open(interval) else {
            return;
        };
        for (line, sign) in [(Some(line), 1), (before, -1)] {
            let Some(line) = line else {
                continue;
            };
            open.net += sign * i128::from(line.net.0);
            open.substituted += sign * i128::from(!line.actual);
            if let Some(participant) = participant {
                let own = open.participants.entry(participant).or_default();
                own.grid_alone += sign * wide(line.grid_alone);
            }
        }
        if let Some(participant) = participant {
            let own = open.participants.entry(participant).or_default();
            for (kind, amount) in postings {
                *own.postings.entry(*kind).or_default() += wide(*amount);
            }
        }
    }

    fn invoice(&mut self, participant: ParticipantId, index: u64, fact: &Fact) -> CheckResult {
        match fact {
            Fact::PointCharged {
                month,
                point,
                need,
                demand,
                fee,
                ..
            } => {
                let open = self.month(*month)?;
                open.charged.push((*point, *need, *demand, *fee));
                let own = open.participants.entry(participant).or_default();
                own.demand += wide(*demand);
                own.fees += wide(*fee);
                Ok(())
            }
            Fact::GridCharged {
                month,
                steps,
                power_factor,
                overrun,
                ..
            } => {
                let open = self.month(*month)?;
                let sum = wide(*steps) + wide(*power_factor) + wide(*overrun);
                open.lines += sum;
                open.participants.entry(participant).or_default().demand += sum;
                Ok(())
            }
            Fact::MonthInvoiced {
                month,
                postings,
                demand,
                fees,
                gross,
                vat_basis_points,
                vat,
                grid_alone,
            } => {
                let open = self.month(*month)?;
                open.rates.push((index, *vat_basis_points));
                open.demand += wide(*demand);
                open.fees += wide(*fees);

                let own = open.participants.entry(participant).or_default();
                ensure(!own.invoiced, "the month was invoiced twice")?;
                own.invoiced = true;

                own.postings.retain(|_, amount| *amount != 0);
                let posted = postings.iter().map(|(kind, amount)| (*kind, wide(*amount)));
                let posted: Vec<_> = posted.collect();
                let settled: Vec<_> = own.postings.clone().into_iter().collect();
                ensure(
                    posted == settled,
                    "the invoice does not match the settlements",
                )?;
                let charged = (wide(*demand), wide(*fees)) == (own.demand, own.fees);
                ensure(
                    charged,
                    "the invoice does not match the charges for its metering points",
                )?;

                let credit: i128 = posted.iter().map(|(_, amount)| amount).sum();
                let sum = own.demand + own.fees - credit;
                ensure(
                    wide(*gross) == sum,
                    "the invoice's items do not sum to its total",
                )?;
                let alone = wide(*grid_alone) == own.grid_alone;
                ensure(
                    alone,
                    "the grid-only baseline does not match the settlement lines",
                )?;
                ensure(
                    is_contained_vat(*vat, *gross, *vat_basis_points),
                    "the VAT does not match the invoice total",
                )
            }
            _ => Ok(()),
        }
    }

    fn month(&mut self, month: LocalMonth) -> Result<&mut OpenMonth, &'static str> {
        let open = self.open.get_mut(&month);
        open.ok_or("the month has no settled intervals")
    }

    fn balanced(&mut self, fact: &Fact) -> CheckResult {
        let Fact::MonthBalanced {
            month,
            terms,
            imported,
            exported,
            net,
            losses,
            substituted,
            held,
            invoices,
            demand,
            fees,
            collected,
            ..
        } = fact
        else {
            return Ok(());
        };

        let month = *month;
        // A month of an empty park has no settled interval.
        let open = self.open.remove(&month).unwrap_or_default();
        let closed = ClosedMonth {
            collected: *collected,
            bill: None,
            gains: open.gains(),
        };
        self.closed.insert(month, closed);
        let oldest = month.year_before();
        self.closed.retain(|month, _| *month >= oldest);

        open.check_prices(terms)?;
        let own = open.participants.values();
        let all = own.filter(|own| own.invoiced).count() == open.participants.len();
        let counted = u32::try_from(open.participants.len()) == Ok(*invoices);
        ensure(all && counted, "a participant's invoice is missing")?;

        let charged = (wide(*demand), wide(*fees)) == (open.demand, open.fees);
        ensure(
            charged,
            "the invoices do not sum to the park's monthly total",
        )?;
        let sum = open.grid + open.demand;
        ensure(
            wide(*collected) == sum,
            "the amount collected for the grid does not reconcile",
        )?;

        let metered = i128::from(net.0) == open.net
            && i128::from(*substituted) == open.substituted
            && *held == open.held;
        ensure(
            metered,
            "the metering points' energy does not match the settlement lines",
        )?;

        let known = *substituted == 0 && *held == 0;
        let expected = match (imported, exported) {
            (Some(imported), Some(exported)) if known => {
                Some(i128::from(imported.0) - i128::from(exported.0) + open.net)
            }
            _ => None,
        };
        let stated = losses.map(|losses| i128::from(losses.0));
        ensure(
            stated == expected,
            "the losses do not equal the difference between main meters and sub-meters",
        )
    }

    fn billed(&mut self, fact: &Fact) -> CheckResult {
        let (month, new) = match fact {
            Fact::UtilityBilled {
                month,
                bill,
                collected,
                residue,
                ..
            } => {
                let sum = wide(*collected) - wide(bill.amount);
                ensure(
                    wide(*residue) == sum,
                    "the residue does not equal collections minus the utility bill",
                )?;
                (*month, Some((bill, *collected, *residue)))
            }
            Fact::UtilityBillReversed { month, .. } => (*month, None),
            _ => return Ok(()),
        };

        let closed = self.closed.get_mut(&month);
        let closed = closed.ok_or("the month is not closed")?;
        match (new, fact) {
            (Some((bill, collected, residue)), _) => {
                ensure(closed.bill.is_none(), "the month has two utility bills")?;
                closed.bill = Some((bill.clone(), residue));
                let same = closed.collected == collected;
                ensure(
                    same,
                    "the collections recorded with the utility bill do not match the month",
                )
            }
            (
                None,
                Fact::UtilityBillReversed {
                    amount, residue, ..
                },
            ) => {
                let (bill, left) = closed
                    .bill
                    .take()
                    .ok_or("there is no utility bill to reverse")?;
                let same = (bill.amount, left) == (*amount, *residue);
                ensure(same, "the reversal does not offset the utility bill")
            }
            _ => Ok(()),
        }
    }

    fn default(
        &mut self,
        participant: Option<ParticipantId>,
        index: u64,
        fact: &Fact,
    ) -> CheckResult {
        match fact {
            Fact::DefaultCovered {
                debt,
                from_balancing,
                from_gains,
                uncovered,
                ..
            } => {
                self.to_cut = (index, wide(*from_gains));
                let parts = [from_balancing, from_gains, uncovered];
                let sum: i128 = parts.iter().map(|part| wide(**part)).sum();
                let sound = parts.iter().all(|part| part.0 >= 0) && sum == wide(*debt);
                ensure(sound, "the default's allocations do not sum to the debt")
            }
            Fact::GainCut {
                month,
                gain,
                cut,
                cut_in_all,
            } => {
                self.to_cut.1 -= wide(*cut);
                let closed = self.closed.get_mut(month);
                let closed = closed.ok_or("the month is not closed")?;
                let own = participant.and_then(|own| closed.gains.get_mut(&own));
                let (gained, taken) =
                    own.ok_or("savings were deducted from a participant with no invoice")?;
                *taken += wide(*cut);
                let sound = wide(*gain) == *gained && wide(*cut_in_all) == *taken && cut.0 > 0;
                ensure(
                    sound,
                    "the deduction is not based on the savings in the invoice",
                )?;
                ensure(
                    *taken <= *gained,
                    "the deduction leaves the participant worse off than the grid-only baseline",
                )
            }
            _ => Ok(()),
        }
    }
}

impl OpenMonth {
    fn gains(&self) -> Map<ParticipantId, (i128, i128)> {
        let gain = |own: &ParticipantSums| own.postings.values().sum::<i128>() - own.grid_alone;
        let own = self.participants.iter();
        own.map(|(id, own)| (*id, (gain(own), 0))).collect()
    }

    fn check_prices(&self, terms: &MonthCloseTerms) -> CheckResult {
        let priced = self.charged.iter().all(|(point, need, demand, fee)| {
            let lease = self.leases.get(point);
            let prices = lease.map_or(terms.prices, |lease| lease.prices(terms.prices));
            let (occupied, intervals) = self.prorated.get(point).copied().unwrap_or((1, 1));
            let prorate = |amount: i128| {
                amount
                    .checked_mul(occupied.min(intervals).into())?
                    .checked_div(intervals.into())
            };
            // Watts are four times the watt-hours of a quarter of an hour.
            let watts = 4 * i128::from(need.0);
            let charge = watts
                .checked_mul(i128::from(prices.demand))
                .and_then(prorate);
            (self.capacity.is_some() || charge == Some(wide(*demand)))
                && Some(wide(*fee)) == prorate(wide(prices.fee))
        });

        let shared = self
            .capacity
            .is_none_or(|all| all == self.demand - self.lines);
        ensure(
            shared,
            "the metering points' shares do not sum to the capacity charge",
        )?;
        ensure(
            priced,
            "a metering point's charges do not match the month close terms",
        )?;

        let rate = terms.prices.vat_basis_points;
        let taxed = self.rates.iter().all(|(_, own)| *own == rate);
        ensure(
            taxed,
            "an invoice's VAT rate does not match the month close terms",
        )
    }
}

/// Whether `vat` is the integer nearest to gross × rate / (10,000 + rate).
fn is_contained_vat(vat: Money, gross: Money, basis_points: u32) -> bool {
    let whole = 10_000 + i128::from(basis_points);
    let exact = wide(gross) * i128::from(basis_points);
    (2 * (wide(vat) * whole - exact)).abs() <= whole
}

#[cfg(test)]
mod tests;
