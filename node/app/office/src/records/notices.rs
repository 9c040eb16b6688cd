//! Payment notices: the bills that a round of readings settles before their month ends.

use std::collections::BTreeMap;

use tr::tr;
use wattle_client::api::{Draft, DraftBill, DraftMonth, FlagKind, Registry, WaitingRequest};
use wattle_formats::bill::{BilledMeter, LineKind};
use wattle_formats::record::HandReadPool;
use wattle_formats::registration::{ParticipantId, Point};
use wattle_market::interval::LocalMonth;
use wattle_reports::account::Customer;
use wattle_reports::checks::draft;
use wattle_state::State;
use wattle_state::billing::PeriodEnd;
use wattle_state::ledger::Ledger;

use super::{ParkBooks, Proposal, Rehearsed};
use crate::Park;
use crate::plan::{Doubt, Refusal, approval};
use crate::review::check_facts;

/// The oldest open month, as it will be when it has ended.
#[derive(Debug)]
pub struct Notices {
    /// The month.
    pub month: LocalMonth,
    /// Its bills, with their shared energy.
    pub draft: Draft,
    /// The registry that belongs to them.
    pub registry: Registry,
    /// Why each of these bills can still change.
    pub withheld: BTreeMap<ParticipantId, String>,
    /// What the approval would doubt about the others. Probable mistakes need a confirmation.
    pub doubts: Vec<Doubt>,
}

impl Notices {
    /// Runs a copy of a ledger to the end of its oldest open month. `requests` are the forms on
    /// the waiting list.
    ///
    /// # Errors
    /// If that month has no reading rule, or lacks a fact that its approval needs.
    pub fn of(
        ledger: &Ledger,
        books: &ParkBooks,
        requests: &[WaitingRequest],
        park: Park<'_>,
    ) -> Result<Notices, Refusal> {
        let status = draft::unclosed_months(ledger.state()).into_iter().next();
        let status = status.filter(|it| park.registry.reading_rule(it.last).is_some());
        let status = status.ok_or_else(without_rule)?;

        let mut copy = Rehearsed::new(ledger, park, Some(books));
        let proposal = Proposal::at_end(&mut copy, &status);
        let month = proposal.draft.months.first().ok_or_else(without_rule)?;
        let park = copy.park();
        let outlook = Outlook {
            state: copy.state(),
            month,
            park,
            is_share_measured: proposal.is_share_measured || status.approved,
        };
        let withheld = outlook.withheld();

        let mut doubts = Vec::new();
        if !status.approved {
            approval::check_stated(month, None, park)?;
            let reconciled = copy.reconcile(&proposal.months.drafts).pop();
            let is_asked = |id| !withheld.contains_key(&id);
            doubts = approval::notice_doubts(month.clone(), reconciled, &is_asked, requests, park);
            check_facts(&doubts)?;
        }
        Ok(Notices {
            month: status.month,
            registry: park.registry.clone(),
            draft: proposal.draft,
            withheld,
            doubts,
        })
    }

    /// Whether a customer gets a notice.
    pub fn includes(&self, customer: &Customer) -> bool {
        !customer.is_landlord && !self.withheld.contains_key(&customer.id)
    }
}

fn without_rule() -> Refusal {
    Refusal::new(
        tr!("payment notices need an open month with a reading day"),
        "wattle registrar start --reading-day DAY".to_owned(),
    )
}

/// What a month's bills still depend on.
struct Outlook<'a> {
    state: &'a State,
    month: &'a DraftMonth,
    park: Park<'a>,
    is_share_measured: bool,
}

impl Outlook<'_> {
    fn meters(&self) -> impl Iterator<Item = &BilledMeter> {
        self.month.bills.iter().flat_map(|it| &it.meters)
    }

    /// Whether every hand-read meter has its closing reading.
    fn is_round_read(&self) -> bool {
        let is_periodic = |it: &&BilledMeter| self.state.billing.is_periodic(it.meter, it.last);
        self.meters().filter(is_periodic).all(|it| self.is_read(it))
    }

    fn withheld(&self) -> BTreeMap<ParticipantId, String> {
        let rule = self.park.registry.sharing_rule(self.month.status.month);
        let is_share_open =
            rule.is_some_and(|it| it.is_on()) && !(self.is_share_measured && self.is_round_read());

        let bills = self.month.bills.iter();
        bills
            .filter_map(|it| Some((it.bill.participant, self.obstacle(it, is_share_open)?)))
            .collect()
    }

    fn obstacle(&self, bill: &DraftBill, is_share_open: bool) -> Option<String> {
        let points = || {
            bill.meters
                .iter()
                .filter_map(|it| self.state.registry.points().get(&it.point))
        };
        let lacks_demand = |point: &Point| {
            self.month
                .flags
                .iter()
                .any(|it| it.kind == FlagKind::DemandEstimated { point: point.id })
        };
        let is_pooled = bill
            .bill
            .lines
            .iter()
            .any(|it| matches!(it.kind, LineKind::PoolBought | LineKind::PoolSold));
        let bears_share = |point| {
            self.park
                .registry
                .lease(point, self.month.status.last)
                .loss_bp
                .is_none()
        };

        if !bill.meters.iter().all(|it| self.is_read(it)) {
            Some(tr!("a meter has no closing reading yet"))
        } else if points().any(lacks_demand) {
            Some(tr!("the maximum demand is not entered yet"))
        } else if points().any(|it| self.awaits_prices(it)) {
            Some(tr!(
                "the amount depends on the utility bill or on spot prices"
            ))
        } else if is_pooled || bill.meters.iter().any(|it| self.depends_on_neighbors(it)) {
            Some(tr!("the amount depends on the pool or on a contract"))
        } else if is_share_open && points().any(bears_share) {
            Some(if self.is_round_read() {
                tr!("the shared energy cannot be measured; wattle billing draft says why")
            } else {
                tr!("shared energy needs the closing readings of all meters")
            })
        } else {
            None
        }
    }

    fn is_read(&self, row: &BilledMeter) -> bool {
        let status = &self.month.status;
        let meter = self.state.registry.meters().get(&row.meter);
        let period = meter.and_then(|it| self.state.meter_period(it, (status.first, status.last)));
        let has_left = self
            .state
            .registry
            .tenancy()
            .has_ended(row.point, row.last.next());

        row.estimated == 0
            || has_left && row.is_read_at_ends()
            || period.is_some_and(|it| it.end == PeriodEnd::Reading)
    }

    fn awaits_prices(&self, point: &Point) -> bool {
        let last = self.month.status.last;
        let registry = self.park.registry;
        let tariff = registry.lease(point, last).tariff;
        let follows_utility = self.state.registry.billing_terms_at(last).average.is_some()
            || self.park.average(tariff).is_some()
            || self.state.months.grid().terms_at(last).is_some()
            || self.park.capacity_prices(last).is_some();
        let awaits_bill = tariff == wattle_defaults::park::TARIFF
            && registry.awaits_utility_prices(self.month.status.month);
        let is_recorded = self.month.status.utility_bill.is_some();
        follows_utility && !is_recorded
            || awaits_bill
            || self.state.registry.spot().at(last).is_some()
    }

    fn depends_on_neighbors(&self, row: &BilledMeter) -> bool {
        let status = &self.month.status;
        let registry = self.park.registry;
        let mut sellers = registry.meters.iter().filter(|it| it.kind.is_credit());
        let has_sellers = sellers.any(|it| self.state.instruction(it.point, row.last).enrolled);
        let bears_deduction = row.kind.is_credit()
            && registry
                .reading_rule(status.last)
                .is_some_and(|it| it.pool == HandReadPool::Unbounded);
        let mut offers = self
            .state
            .billing
            .contracts()
            .map(|it| &it.offer)
            .filter(|it| it.from <= status.last && status.first < it.until);

        has_sellers && self.state.instruction(row.point, row.last).enrolled
            || bears_deduction
            || offers.any(|it| {
                it.plant == row.point || it.buyers.iter().any(|buyer| buyer.0 == row.point)
            })
    }
}
