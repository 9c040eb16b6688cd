//! The month close: posts demand charges and fees, and issues each participant's invoice.
//!
//! It runs after the final settlement of the month's last interval, as a single task in that batch.
//! As with settling an interval, its cost grows with the number of points, not of intervals.

use super::grid::{GridCharge, Resale, ResaleWithPayments, clamp_to_watt_hours};
use super::{ClosedMonth, Invoiced, MonthAccount, PARTICIPANTS, POINTS, of_month};
use crate::journal::{AccountId, JournalEntry};
use crate::{Facts, State};
use wattle_formats::billing::MonthCloseTerms;
use wattle_formats::derived::Fact;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::settlement::PostingKind;
use wattle_market::units::{Money, WattHours};
use wattle_ordered::Map;

/// A participant's charges for a month, in nano-yuan.
#[derive(Debug, Clone, Copy, Default)]
struct Charges {
    /// The demand charge, plus the share of the utility bill's other line items.
    demand: i128,
    fees: i128,
    /// The cost of grid energy at the tariff.
    bought: i128,
}

/// The park's sums over all invoices.
struct Totals {
    invoices: u32,
    demand: Money,
    fees: Money,
    collected: Money,
}

/// The points' shares of the capacity charge and other grid charges, if these apply.
#[derive(Clone, Copy)]
struct SharedCharges<'a> {
    capacity: Option<&'a Map<PointId, Money>>,
    grid: Option<&'a Map<PointId, GridCharge>>,
}

/// A computed month close that is ready to post.
struct Close {
    facts: Facts,
    entry: JournalEntry,
    invoices: Map<ParticipantId, Invoiced>,
    closed: ClosedMonth,
    /// The resale totals to compare with the utility bill, if resale is capped.
    resale: Option<ResaleWithPayments>,
}

impl State {
    /// Closes a month once all its intervals, `first..=last`, are final.
    pub(crate) fn close_month(
        &mut self,
        month: LocalMonth,
        (first, last): (DeliveryInterval, DeliveryInterval),
        facts: &mut Facts,
    ) {
        let Some(from) = self.months.from().filter(|from| *from <= last) else {
            return;
        };
        let first = first.max(from);
        let posted = self.prepare_close(month, (first, last)).and_then(|close| {
            let posted = self.accounts.post(&close.entry);
            posted.map_err(|refusal| refusal.sentence().to_owned())?;
            Ok(close)
        });
        match posted {
            Ok(close) => {
                facts.extend(close.facts);
                self.store_close(month, close.invoices, close.closed);
                if close.resale.is_some() && self.registry.leases().covers(first) {
                    for (participant, resold) in self.billing.resold.iter() {
                        self.months
                            .grid
                            .keep_resold((month, *participant), resold.energy);
                    }
                }
                self.months.grid.store_close(month, close.resale);
            }
            // Hold the month: post nothing and keep its running totals.
            Err(reason) => {
                let held = Fact::MonthHeld { month, reason };
                facts.push((None, held));
            }
        }
    }

    fn prepare_close(
        &self,
        month: LocalMonth,
        range: (DeliveryInterval, DeliveryInterval),
    ) -> Result<Close, String> {
        let terms = self.months.terms_at(range.0);
        let mut terms = *terms.expect("month closes are put in force after their terms");

        let mut facts = Facts::new();
        // An average price already includes all of the utility's charges.
        let (capacity, grid) = if self.average_price(range.0).is_some() {
            (terms.prices.demand, terms.prices.fee) = (0, Money::ZERO);
            (None, None)
        } else {
            (
                self.share_capacity(month, range, &mut facts),
                self.charge_grid(month, range),
            )
        };
        let charges = SharedCharges {
            capacity: capacity.as_ref(),
            grid: grid.as_ref(),
        };
        let charges = self.charge_points(month, range.1, &terms, charges, &mut facts)?;
        let resale = self.resale(range.0, grid.as_ref(), &charges)?;

        let mut postings = Vec::new();
        let mut invoices = Map::new();
        let mut demand = 0;
        let mut fees = 0;
        for (participant, account) in of_month(&self.months.accounts, month, PARTICIPANTS) {
            let charged = charges.get(&participant).copied().unwrap_or_default();
            let invoiced = invoice(month, participant, account, charged, &terms, &mut facts)?;
            let due = money(-charged.demand - charged.fees, participant)?;
            postings.push((AccountId::Participant(participant), due));
            invoices.insert(participant, invoiced);
            demand += charged.demand;
            fees += charged.fees;
        }

        let demand = park_money(demand)?;
        let fees = park_money(fees)?;
        postings.push((AccountId::Grid, demand));
        postings.push((AccountId::Fees, fees));
        // Every charged point's owner has a month account, so the postings balance. If they do not,
        // hold the month instead of panicking on every node.
        let entry = JournalEntry::new(postings)
            .ok_or_else(|| "the postings do not sum to zero".to_owned())?;

        let sums = self.months.park.get(&month).copied().unwrap_or_default();
        let totals = Totals {
            invoices: u32::try_from(invoices.len()).expect("a park has 10,000 participants"),
            demand,
            fees,
            collected: park_money(sums.grid + i128::from(demand.0))?,
        };
        facts.push((None, self.month_balanced(month, range, &terms, &totals)?));

        let closed = ClosedMonth {
            collected: totals.collected,
            residue_owner: terms.residue_owner,
            bill: None,
        };
        Ok(Close {
            facts,
            entry,
            invoices,
            closed,
            resale,
        })
    }

    /// The grid energy resold and each participant's payment for it, or `None` without a resale
    /// cap.
    fn resale(
        &self,
        first: DeliveryInterval,
        grid: Option<&Map<PointId, GridCharge>>,
        charges: &Map<ParticipantId, Charges>,
    ) -> Result<Option<ResaleWithPayments>, String> {
        let terms = self.months.grid.terms_at(first);
        let cap_bp = terms.and_then(|terms| terms.resale_cap_bp);
        let Some((cap_bp, grid)) = cap_bp.zip(grid) else {
            return Ok(None);
        };
        // The billing rules count only energy that the park imported, and keep their own sums.
        let counted = i128::from(!self.rules_at(first).is_billing());
        let mut sold: i128 = grid
            .values()
            .map(|charge| counted * charge.used.energy)
            .sum();
        let paid = charges.iter().map(|(participant, charged)| {
            (*participant, counted * charged.bought + charged.demand)
        });
        let mut paid: Map<ParticipantId, i128> = paid.collect();
        for (participant, resold) in self.billing.resold.iter() {
            sold += resold.energy;
            *paid.entry(*participant).or_default() += resold.paid;
        }
        if !self.billing.resold.is_empty() {
            sold = sold.max(0);
        }
        let paid = paid
            .iter()
            .map(|(participant, paid)| Ok((*participant, money(*paid, *participant)?)));
        let paid = paid.collect::<Result<_, String>>()?;
        Ok(Some((Resale { cap_bp, sold }, paid)))
    }

    /// Derives each active point's charges as facts, and returns their sums by participant.
    fn charge_points(
        &self,
        month: LocalMonth,
        last: DeliveryInterval,
        terms: &MonthCloseTerms,
        charged: SharedCharges<'_>,
        facts: &mut Facts,
    ) -> Result<Map<ParticipantId, Charges>, String> {
        let mut charges: Map<ParticipantId, Charges> = Map::new();
        for (point, demand) in of_month(&self.months.demands, month, POINTS) {
            let participant = self.point(point).participant;
            let (occupied, intervals) = self
                .billing
                .locked_range()
                .map_or((1, 1), |range| self.proration(point, range));
            let prorated = |amount: i128| {
                money(
                    amount * i128::from(occupied) / i128::from(intervals),
                    participant,
                )
            };

            let prices = self
                .registry
                .lease_of(self.point(point), last)
                .prices(terms.prices);
            let fee = prorated(prices.fee.0.into())?;
            let charge = match charged.capacity {
                Some(parts) => parts.get(&point).copied().unwrap_or_default(),
                None => prorated(prices.demand_charge(demand.need))?,
            };

            let sum = charges.entry(participant).or_default();
            sum.demand += i128::from(charge.0);
            sum.fees += i128::from(fee.0);
            let fact = Fact::PointCharged {
                month,
                point,
                need: demand.need,
                at: demand.at,
                demand: charge,
                fee,
            };
            facts.push((Some(participant), fact));

            let Some(grid) = charged.grid.and_then(|grid| grid.get(&point)) else {
                continue;
            };
            sum.demand += grid.sum();
            sum.bought += grid.used.paid;
            let fact = Fact::GridCharged {
                month,
                point,
                energy: clamp_to_watt_hours(grid.used.energy),
                steps: money(grid.steps, participant)?,
                power_factor: grid.power_factor,
                overrun: grid.overrun,
            };
            facts.push((Some(participant), fact));
        }

        Ok(charges)
    }

    /// Builds the fact with the park's totals for a closed month.
    fn month_balanced(
        &self,
        month: LocalMonth,
        (first, last): (DeliveryInterval, DeliveryInterval),
        terms: &MonthCloseTerms,
        totals: &Totals,
    ) -> Result<Fact, String> {
        let sums = self.months.park.get(&month).copied().unwrap_or_default();
        let crossed = self.main_meter_totals((first, last));
        let net = i64::try_from(sums.net).map_err(|_| "the points' energy does not fit 64 bits")?;

        let known = sums.substituted == 0 && sums.held == 0;
        let losses = match (crossed.imported, crossed.exported) {
            (Some(imported), Some(exported)) if known => {
                let taken = i128::from(imported.0) - i128::from(exported.0);
                let losses = i64::try_from(taken + sums.net);
                Some(WattHours(
                    losses.map_err(|_| "the losses do not fit 64 bits")?,
                ))
            }
            _ => None,
        };

        Ok(Fact::MonthBalanced {
            month,
            first,
            last,
            terms: *terms,
            imported: crossed.imported,
            exported: crossed.exported,
            net: WattHours(net),
            losses,
            substituted: sums.substituted,
            held: sums.held,
            invoices: totals.invoices,
            demand: totals.demand,
            fees: totals.fees,
            collected: totals.collected,
        })
    }

    /// Stores the totals needed for defaults and the utility bill. Drops the month's running
    /// totals, and closed months older than a year.
    fn store_close(
        &mut self,
        month: LocalMonth,
        invoices: Map<ParticipantId, Invoiced>,
        closed: ClosedMonth,
    ) {
        let months = &mut self.months;
        let points = of_month(&months.demands, month, POINTS);
        let points: Vec<_> = points.map(|(point, _)| (month, point)).collect();
        for key in points {
            months.demands.remove(&key);
        }
        for (participant, invoiced) in invoices {
            months.accounts.remove(&(month, participant));
            months.invoices.insert((month, participant), invoiced);
        }
        months.park.remove(&month);
        months.closed.insert(month, closed);
        let oldest = (month.year_before(), ParticipantId(0));
        let rows = months.invoices.range(..oldest).map(|(key, _)| *key);
        for key in rows.collect::<Vec<_>>() {
            months.invoices.remove(&key);
            months.covers.remove(&key);
        }
        let rows = months.closed.range(..oldest.0).map(|(month, _)| *month);
        for key in rows.collect::<Vec<_>>() {
            months.closed.remove(&key);
        }
    }
}

/// A participant's invoice.
fn invoice(
    month: LocalMonth,
    participant: ParticipantId,
    account: &MonthAccount,
    charged: Charges,
    terms: &MonthCloseTerms,
    facts: &mut Facts,
) -> Result<Invoiced, String> {
    let mut postings = Vec::new();
    for (kind, amount) in PostingKind::ALL.into_iter().zip(account.postings) {
        if amount != 0 {
            postings.push((kind, money(amount, participant)?));
        }
    }
    let credit: i128 = account.postings.iter().sum();
    let gross = money(charged.demand + charged.fees - credit, participant)?;
    let vat_basis_points = terms.prices.vat_basis_points;
    let grid_alone = money(account.grid_alone, participant)?;
    let fact = Fact::MonthInvoiced {
        month,
        postings,
        demand: money(charged.demand, participant)?,
        fees: money(charged.fees, participant)?,
        gross,
        vat_basis_points,
        vat: terms.prices.contained_vat(gross),
        grid_alone,
    };
    facts.push((Some(participant), fact));
    Ok(Invoiced {
        gross,
        credit: money(credit, participant)?,
        grid_alone,
        cut: Money::ZERO,
    })
}

fn money(amount: i128, participant: ParticipantId) -> Result<Money, String> {
    let amount = i64::try_from(amount).map(Money);
    amount.map_err(|_| format!("an amount of participant {participant} does not fit 64 bits"))
}

fn park_money(amount: i128) -> Result<Money, String> {
    let amount = i64::try_from(amount).map(Money);
    amount.map_err(|_| "an amount of the park does not fit 64 bits".to_owned())
}
