//! Turns a month's invoices into bills in whole fen, and sweeps the park's income.

use super::month::RETENTION;
use super::{LATEST, clear, narrow, remove_where};
use crate::journal::{AccountId, JournalEntry};
use crate::{Facts, State};
use wattle_formats::bill::{Bill, BillLine, LineKind, Section, Subtotal};
use wattle_formats::derived::{BillingFact, Fact, MonthSummary};
use wattle_formats::registration::{ParticipantId, Point};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth, LocalQuarter};
use wattle_market::invoice::{round_to_fen, vat_in_fen};
use wattle_market::point::PointId;
use wattle_market::resale::WHOLE_BP;
use wattle_market::units::Money;
use wattle_ordered::Map;

impl State {
    /// Closes the locked month after the final settlement of its last interval.
    pub(crate) fn close_billing_month(&mut self, range: IntervalRange, facts: &mut Facts) {
        let month = self.month_of(range.first);
        for point in self.months.charged_points(month) {
            let (occupied, intervals) = self.proration(point, range);
            let entered_w = self.billing.demand(month, point);
            if let Some(lease) = self.registry.leases().at(point, range.last) {
                let fact = BillingFact::Leased {
                    month,
                    point,
                    lease,
                };
                facts.push((Some(self.point(point).participant), fact.into()));
            }
            facts.push((
                Some(self.point(point).participant),
                BillingFact::Prorated {
                    month,
                    point,
                    occupied,
                    intervals,
                    entered_w,
                }
                .into(),
            ));
        }

        let repriced = self.take_repriced_lines(range.first);
        let losses = self.loss_uplifts(range);
        for (participant, amount) in &losses {
            self.billing.resold.entry(*participant).paid += amount;
        }

        let start = facts.len();
        self.close_month(month, range.into(), facts);
        self.billing.income.remove(&month);

        if self.months.closed(month).is_some() {
            self.add_charges(&facts[start..], range.first);
            for (key, change) in repriced {
                self.billing.add_line(key, change.energy, change.paid);
            }
            for (participant, amount) in losses {
                self.billing
                    .add_line((participant, LineKind::Losses, None), 0, amount);
            }
            if self.issue_bills(range.first, facts).is_none() {
                let reason = Rejection::AccountOverflow.sentence().to_owned();
                facts.push((None, Fact::MonthHeld { month, reason }));
            }
        }

        self.forget_month(month, range.last);
    }

    /// The intervals in which a point was active, and those of the calendar month.
    pub(crate) fn proration(&self, point: PointId, range: IntervalRange) -> (u32, u32) {
        let occupied = self
            .occupancy(self.point(point), range)
            .map_or(0, IntervalRange::length);
        (occupied as u32, self.calendar_intervals(range.first))
    }

    pub(crate) fn calendar_intervals(&self, at: DeliveryInterval) -> u32 {
        let offset = self.registry.utc_offset_minutes();
        u32::from(LocalQuarter::of(at.last_of_month(offset), offset).day) * super::DAY as u32
    }

    /// Each participant's loss uplift on grid purchases and true-ups. A true-up may belong to any
    /// of the tenant's points that had started, so it uses the lowest of their rates.
    fn loss_uplifts(&self, range: IntervalRange) -> Map<ParticipantId, i128> {
        let terms = self.registry.billing_terms_at(range.first);
        let mut uplifts: Map<ParticipantId, i128> = Map::new();
        if terms.average.is_some() {
            return uplifts;
        }

        let rate = |point: &Point| {
            let own = self.registry.lease_of(point, range.last).loss_bp;
            own.unwrap_or(terms.loss_bp)
        };
        let mut add = |participant, paid: i128, rate: u32| {
            if rate > 0 {
                let sum = uplifts.entry(participant).or_default();
                *sum = sum.saturating_add(paid.saturating_mul(rate.into()));
            }
        };

        for (point, used) in self.months.grid().uses(self.month_of(range.first)) {
            let point = self.point(point);
            add(point.participant, used.paid, rate(point));
        }

        let lines = self.billing.lines.iter();
        for ((participant, ..), row) in lines.filter(|(key, _)| key.1 == LineKind::TrueUp) {
            let points = self.registry.points().iter().map(|(_, point)| point);
            let own = points
                .filter(|point| point.participant == *participant && point.from <= range.last);
            add(
                *participant,
                row.paid,
                own.map(rate).min().unwrap_or(terms.loss_bp),
            );
        }

        for amount in uplifts.values_mut() {
            *amount = amount.div_euclid(WHOLE_BP.into());
        }
        uplifts
    }

    /// Adds bill lines for the monthly charges, and an `Other` line for any rest of the invoice.
    fn add_charges(&mut self, invoiced: &[(Option<ParticipantId>, Fact)], first: DeliveryInterval) {
        let demand_kind = self
            .months
            .capacity()
            .prices_at(first)
            .map_or(LineKind::Demand, |_| LineKind::Capacity);

        for (participant, fact) in invoiced {
            let Some(participant) = *participant else {
                continue;
            };
            let charges: &[(LineKind, i128)] = match fact {
                Fact::PointCharged { demand, fee, .. } => &[
                    (demand_kind, demand.0.into()),
                    (LineKind::Fee, fee.0.into()),
                ],
                Fact::GridCharged {
                    steps,
                    power_factor,
                    overrun,
                    ..
                } => &[
                    (LineKind::Steps, steps.0.into()),
                    (LineKind::PowerFactor, power_factor.0.into()),
                    (LineKind::Overrun, overrun.0.into()),
                ],
                Fact::MonthInvoiced { gross, .. } => {
                    let listed: i128 = self
                        .billing
                        .lines
                        .range(line_keys(participant))
                        .map(|(_, row)| row.paid)
                        .sum();
                    &[(LineKind::Other, i128::from(gross.0) - listed)]
                }
                _ => &[],
            };

            for (kind, amount) in charges {
                self.billing
                    .add_line((participant, *kind, None), 0, *amount);
            }
        }
    }

    /// Posts the utility bill, the bills and the sweep. `None` if an amount overflows.
    fn issue_bills(&mut self, first: DeliveryInterval, facts: &mut Facts) -> Option<()> {
        let month = self.month_of(first);
        let terms = self.registry.billing_terms_at(first);

        self.post_recorded_utility_bill(month, facts);

        let vat_bp = self.months.terms_at(first)?.prices.vat_basis_points;
        let bills = self
            .months
            .invoices_of(month)
            .map(|(participant, invoiced)| {
                self.bill(
                    month,
                    participant,
                    invoiced.gross,
                    vat_bp,
                    terms.fee_vat_bp.unwrap_or(vat_bp),
                )
            });
        let bills: Vec<Bill> = bills.collect::<Option<_>>()?;

        let earned = |account, index: usize| {
            let open: i128 = self
                .billing
                .income
                .iter()
                .map(|(_, income)| income[index])
                .sum();
            i64::try_from(i128::from(self.accounts.get(account).balance.0) - open)
                .ok()
                .map(Money)
        };
        let summary = MonthSummary {
            month,
            is_approved: self.billing.lock.get(&())?.is_approved,
            terms,
            average_price: self.average_price(first),
            wheeling: earned(AccountId::Network, 0)?,
            fees: self.accounts.get(AccountId::Fees).balance,
            balancing: earned(AccountId::Balancing, 1)?,
        };

        let swept = [
            (AccountId::Network, summary.wheeling),
            (AccountId::Fees, summary.fees),
            (AccountId::Balancing, summary.balancing),
        ];
        let payers = bills
            .iter()
            .map(|bill| (AccountId::Participant(bill.participant), bill.to_residue))
            .chain(swept);
        let postings = payers.flat_map(|(payer, amount)| {
            [
                (payer, -i128::from(amount.0)),
                (AccountId::Residue, amount.0.into()),
            ]
        });
        self.accounts.post(&JournalEntry::of_sums(postings)?).ok()?;

        for bill in bills {
            facts.push((
                Some(bill.participant),
                BillingFact::Billed(Box::new(bill)).into(),
            ));
        }
        facts.push((None, BillingFact::Closed(summary).into()));
        Some(())
    }

    /// Posts the month's utility bill, and adds its refunds to the tenants' bills. A utility bill
    /// that cannot be posted is dropped, and can be recorded again.
    fn post_recorded_utility_bill(&mut self, month: LocalMonth, facts: &mut Facts) {
        let Some(bill) = self.billing.utility_bill(month).cloned() else {
            return;
        };

        let refunds = self.post_utility_bill(month, &bill, false, facts);
        for (participant, refund) in refunds.unwrap_or_default() {
            let key = (participant, LineKind::CapRefund, None);
            self.billing.add_line(key, 0, -i128::from(refund.0));
        }
    }

    fn bill(
        &self,
        month: LocalMonth,
        participant: ParticipantId,
        invoiced: Money,
        vat_bp: u32,
        fee_vat_bp: u32,
    ) -> Option<Bill> {
        let lines =
            self.billing
                .lines
                .range(line_keys(participant))
                .map(|(&(_, kind, price), row)| {
                    Some(BillLine {
                        kind,
                        price,
                        energy: narrow(row.energy),
                        amount: round_to_fen(row.paid)?,
                    })
                });
        let lines: Vec<BillLine> = lines.collect::<Option<_>>()?;

        let subtotal = |section, vat_bp| {
            let mut lines = lines.iter().filter(|line| line.kind.section() == section);
            let gross = lines.try_fold(Money::ZERO, |sum, line| sum.checked_add(line.amount))?;
            Some(Subtotal {
                gross,
                vat_bp,
                vat: vat_in_fen(gross, vat_bp),
            })
        };
        let purchases = subtotal(Section::Purchases, vat_bp)?;
        let fees = subtotal(Section::Fees, fee_vat_bp)?;
        let sales = subtotal(Section::Sales, vat_bp)?;
        let total = purchases
            .gross
            .checked_add(fees.gross)?
            .checked_add(sales.gross)?;

        Some(Bill {
            month,
            participant,
            lines,
            purchases,
            fees,
            sales,
            total,
            to_residue: total.checked_sub(invoiced)?,
        })
    }

    fn forget_month(&mut self, month: LocalMonth, last: DeliveryInterval) {
        let main_meters = self
            .registry
            .boundary()
            .iter()
            .filter_map(|meter| self.registry.device(meter.id));
        for meter in main_meters.collect::<Vec<_>>() {
            self.forget_readings(&meter, last.minus(RETENTION), LATEST);
        }
        self.forget_expired_deposits();

        let billing = &mut self.billing;
        let tenancy = self.registry.tenancy();
        remove_where(&mut billing.deficits, |point, deficit| {
            deficit.0 == 0 || !billing.true_up_payers.contains(point)
        });
        remove_where(&mut billing.demands, |(of, _), _| *of == month);
        remove_where(&mut billing.contracts, |_, contract| {
            contract.until() <= last.next() || tenancy.has_ended(contract.offer.plant, last)
        });
        remove_where(&mut billing.revisions, |id, _| {
            !billing.contracts.contains(id)
        });
        remove_where(&mut billing.superseded, |(_, until), _| {
            *until <= last.next()
        });

        clear(&mut billing.true_up_payers);
        clear(&mut billing.lines);
        clear(&mut billing.resold);
        billing.finals.remove_groups(..);
        billing.downstream.remove_groups(..);
        billing.own_use.remove_groups(..);
        billing.deadlines.remove(&month);
        billing.utility_bills.remove(&month);

        billing.advance_periods(last);
        billing.solar.forget_pins_before(last.next());
        billing.unlock();
        if let Some(progress) = billing.progress.get_mut(&()) {
            progress.open = last.next();
        }
    }
}

fn line_keys(participant: ParticipantId) -> std::ops::RangeInclusive<super::lines::LineKey> {
    let highest = Some(wattle_market::units::Price(i64::MAX));
    (participant, LineKind::GridEnergy, None)..=(participant, LineKind::ValleyDeduction, highest)
}
