//! Payment notices: the bills that a round of readings settles before their month ends.

use std::collections::BTreeMap;

use tr::tr;
use wattle_client::api::{Draft, DraftBill, DraftMonth, FlagKind, Registry};
use wattle_formats::bill::{BilledMeter, LineKind};
use wattle_formats::books::Reconciliation;
use wattle_formats::record::{HandReadPool, SharedEnergy};
use wattle_formats::registration::{ParticipantId, Point, Role};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_reports::account::Customer;
use wattle_reports::checks::{draft, reconciliation};
use wattle_reports::invoice::Bill;
use wattle_state::State;
use wattle_state::billing::{PeriodEnd, Rehearsal};
use wattle_state::ledger::Ledger;
use wattle_words::moment::of_month;

use super::{books_of, registry_after};
use crate::Park;
use crate::plan::shared_energy::{self, Awaited};
use crate::plan::{Refusal, derive};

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
    /// The month's shared energy, if the round has measured it.
    pub shared_energy: Option<SharedEnergy>,
    /// Whether its rate still depends on interval data, or on the utility bill.
    pub is_share_provisional: bool,
}

impl Notices {
    /// Runs a copy of a ledger to the end of its oldest open month.
    ///
    /// # Errors
    /// If that month has no reading rule.
    pub fn of(ledger: &Ledger, park: Park<'_>) -> Result<Notices, Refusal> {
        let month = ledger
            .state()
            .oldest_open_month()
            .ok_or_else(without_rule)?;
        let (_, last) = of_month(month, park.offset()).ok_or_else(without_rule)?;
        park.registry.reading_rule(last).ok_or_else(without_rule)?;

        let mut copy = Rehearsal::new(ledger.clone());
        copy.run_until(last.plus(DeliveryInterval::PER_DAY).start());
        let (mut draft, reconciled) = drafted(&copy, month, park).ok_or_else(without_rule)?;

        let awaited = Awaited::HandReadMeters;
        let sharing = shared_energy::sharing(&draft.months[0], &reconciled, awaited, park);
        let update = shared_energy::update(&draft.months[0], sharing.as_ref(), park);
        let actions = derive::plan(update.as_slice()).actions;
        for action in &actions {
            copy.apply(Role::Registrar, action.clone())?;
        }
        if !actions.is_empty() {
            (draft, _) = drafted(&copy, month, park).ok_or_else(without_rule)?;
        }

        let outlook = Outlook {
            state: copy.state(),
            month: &draft.months[0],
            registry: park.registry,
            is_share_measured: sharing.as_ref().is_some_and(|it| it.is_measured),
        };
        let withheld = outlook.withheld();
        let measured_share = sharing.as_ref().filter(|_| outlook.is_round_read());
        let waits = sharing.as_ref().and_then(|it| it.balance);
        let is_share_provisional = !outlook.meters().all(|it| outlook.is_read(it))
            || waits.is_some_and(|it| it.brought_forward.0 > 0 || it.carried_forward().0 > 0);

        draft.calculated_ms = ledger.state().clock().time;
        let registry = Registry {
            log: park.registry.log,
            display_name: park.registry.display_name.clone(),
            ..registry_after(copy.ledger(), &actions, park.registry)
        };
        Ok(Notices {
            month,
            draft,
            registry,
            withheld,
            shared_energy: measured_share.map(|it| it.shared),
            is_share_provisional,
        })
    }

    /// Whether a customer gets a notice.
    pub fn includes(&self, customer: &Customer) -> bool {
        !customer.is_landlord && !self.withheld.contains_key(&customer.id)
    }

    /// Turns one of the draft's bills into its notice.
    pub fn notice(&self, bill: Bill) -> Bill {
        let notice = bill.into_notice();
        if self.is_share_provisional {
            notice.with_forecast_share()
        } else {
            notice
        }
    }
}

fn without_rule() -> Refusal {
    Refusal::new(
        tr!("payment notices need an open month with a reading day"),
        "wattle registrar start --reading-day DAY".to_owned(),
    )
}

fn drafted(copy: &Rehearsal, month: LocalMonth, park: Park<'_>) -> Option<(Draft, Reconciliation)> {
    let drafted = copy.clone().draft_through(month);
    let books = books_of(park.registry);
    let reconciled = reconciliation::drafted(&books, copy.state(), &drafted.months).pop()?;
    let draft = draft::review(copy.state(), &drafted, park.registry.log);
    (!draft.months.is_empty()).then_some((draft, reconciled))
}

/// What a month's bills still depend on.
struct Outlook<'a> {
    state: &'a State,
    month: &'a DraftMonth,
    registry: &'a Registry,
    is_share_measured: bool,
}

impl Outlook<'_> {
    fn meters(&self) -> impl Iterator<Item = &BilledMeter> {
        self.month.bills.iter().flat_map(|it| &it.meters)
    }

    /// Whether the share is measured, and every hand-read meter has its closing reading.
    fn is_round_read(&self) -> bool {
        let is_periodic = |it: &&BilledMeter| self.state.billing.is_periodic(it.meter, it.last);
        self.is_share_measured && self.meters().filter(is_periodic).all(|it| self.is_read(it))
    }

    fn withheld(&self) -> BTreeMap<ParticipantId, String> {
        let rule = self.registry.sharing_rule(self.month.status.month);
        let is_share_open = rule.is_some() && !self.is_round_read();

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
            self.registry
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
            Some(tr!(
                "shared energy needs the closing readings of all meters"
            ))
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
        let tariff = self.registry.lease(point, last).tariff;
        let follows_utility = self.state.registry.billing_terms_at(last).average.is_some()
            || self
                .registry
                .leases()
                .is_some_and(|it| it.average(tariff).is_some())
            || self.state.months.grid().terms_at(last).is_some()
            || self
                .registry
                .capacity
                .as_ref()
                .is_some_and(|it| it.at(last).is_some());
        let awaits_bill = tariff == wattle_defaults::park::TARIFF
            && self.registry.awaits_utility_prices(self.month.status.month);
        let is_recorded = self.month.status.utility_bill.is_some();
        follows_utility && !is_recorded
            || awaits_bill
            || self.state.registry.spot().at(last).is_some()
    }

    fn depends_on_neighbors(&self, row: &BilledMeter) -> bool {
        let status = &self.month.status;
        let mut sellers = self.registry.meters.iter().filter(|it| it.kind.is_credit());
        let has_sellers = sellers.any(|it| self.state.instruction(it.point, row.last).enrolled);
        let bears_deduction = row.kind.is_credit()
            && self
                .registry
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
