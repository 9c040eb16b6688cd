//! What a clerk opens before an approval: the checklist, the draft with its bills, and the planner.

use futures::FutureExt as _;
use wattle_client::api::DraftMonth;
use wattle_client::api::{BackupStatus, Draft, Extent};
use wattle_client::api::{Days, SettledLine};
use wattle_formats::edition::EDITIONS;
use wattle_formats::event::Action;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::LocalMonth;
use wattle_office::Fields;
use wattle_office::checklist::Month;
use wattle_office::plan::Doubt;
use wattle_office::plan::approval;
use wattle_office::plan::documents::{self, Detail, UnbalancedBill, Usage};
use wattle_office::plan::gap_profile::GapProfiles;
use wattle_office::records::status_of;
use wattle_office::{Park, Period};
use wattle_pages::office::checklist::Checklist;
use wattle_pages::office::draft::{Drafted, render};
use wattle_reports::account::Customer;
use wattle_reports::checks::draft;
use wattle_reports::invoice::Bill;

use super::Office;

/// A draft's amounts depend on no usage besides its own.
struct NoUsage;

impl Usage for NoUsage {
    type Error = UnbalancedBill;

    async fn lines(&self, _: ParticipantId, _: Period) -> Result<Vec<SettledLine>, UnbalancedBill> {
        unreachable!("a draft has its quantities")
    }

    async fn days(&self, _: ParticipantId, _: Period) -> Result<Days, UnbalancedBill> {
        unreachable!("only the totals are asked for")
    }
}

/// The customers' draft bills.
pub(super) fn drafts(
    customers: &[Customer],
    month: LocalMonth,
    draft: &Draft,
    park: Park<'_>,
) -> Vec<Bill> {
    let bills = documents::bills(
        customers,
        month,
        Some(draft),
        Detail::Totals,
        &NoUsage,
        park,
    );
    bills.now_or_never().unwrap().unwrap()
}

impl Office {
    /// Opens the pages of every open month, and plans its approval, none of which may panic.
    /// Returns the draft and each month's approving action.
    pub(crate) fn open_month_end(&self) -> (Draft, Vec<Action>) {
        let desk = self.desk();
        let park = desk.park();
        let state = self.state();
        let (draft, reconciled) = desk.proposal();
        let drafted = Drafted::Ready(draft.clone());

        let status = status_of(state, None, Extent::default());
        let derived = approval::due(&draft, reconciled.first(), park, &desk.records());
        let unsigned = approval::Unsigned {
            requests: &[],
            derived: &derived,
            is_signable: true,
        };
        let fields = Fields::default();
        let mut approvals = Vec::new();
        for open in &draft.months {
            let month = open.status.month;
            let review = approval::Review {
                reconciliation: reconciled.iter().find(|own| own.month == month),
                edition: self.ledger().edition(EDITIONS),
            };
            let checklist = Checklist {
                month: Month::select(Some(month), &status, &desk.closed, park),
                draft: &drafted,
                alerts: &[],
                unconfirmed: 0,
                waiting: 0,
                key_expires: None,
                backup: BackupStatus::default(),
                park,
            };
            checklist.render(None, review.reconciliation, &[], &fields);

            let customers = &desk.customers;
            render(
                (month, &drafted),
                (review, unsigned),
                customers,
                &fields,
                &desk.records(),
                park,
            );
            for bill in drafts(customers, month, &draft, park) {
                let _ = (bill.readings(), bill.remarks(), bill.details());
            }

            let warnings = approval::problems(open, review, unsigned, park);
            let mut plan = approval::approve(open, review, &warnings, park).unwrap();
            approvals.extend(plan.actions.pop());
        }
        (draft, approvals)
    }

    fn oldest_reviewed(&self) -> DraftMonth {
        let months = self.state().clone().into_draft();
        draft::review(self.state(), &months, Extent::default())
            .months
            .remove(0)
    }

    /// The doubts that a script meets when it approves the oldest open month.
    pub(crate) fn approval_doubts(&self) -> Vec<Doubt> {
        let review = approval::Review {
            reconciliation: None,
            edition: self.ledger().edition(EDITIONS),
        };
        let open = self.oldest_reviewed();
        let plan = self.at_counter(|park, _| {
            let warnings = approval::problems(&open, review, Default::default(), park);
            approval::approve(&open, review, &warnings, park)
        });
        plan.unwrap().doubts
    }

    /// What follows from that month's long gaps.
    pub(crate) fn gap_profiles(&self) -> GapProfiles {
        let desk = self.desk();
        GapProfiles::of(&[self.oldest_reviewed()], &[], desk.park(), &desk.records())
    }

    /// The action that approves a month, as its planner gives it after the month's pages.
    pub(crate) fn planned_approval(&self, month: LocalMonth) -> Action {
        let (draft, approvals) = self.open_month_end();
        let mut months = draft.months.iter().zip(approvals);
        let found = months.find(|(open, _)| open.status.month == month);
        found.expect("the month is open").1
    }

    /// Approves a month without giving reasons for its warnings.
    pub(crate) fn approve(&mut self, month: LocalMonth) {
        self.sign_share();
        self.submit(self.planned_approval(month));
    }
}
