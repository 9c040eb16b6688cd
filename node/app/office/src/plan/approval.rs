//! The treasurer's approval of a month, with a reason for each warning that it overrides.

mod notices;
mod prices;
mod problems;

pub use notices::closing_doubts;
pub(crate) use notices::notice_doubts;
pub use prices::{check_stated, price_remarks};
pub use problems::{Unsigned, problems};

use tr::tr;
use wattle_client::api::{Draft, DraftMonth, MonthState};
use wattle_formats::books::{Overcharge, Reconciliation};
use wattle_formats::edition::LONG_WAIT;
use wattle_formats::event::Action;
use wattle_formats::limits::TEXT_BYTES_MAX;
use wattle_formats::record::{Override, RECORD_EDITION, Record};
use wattle_formats::registration::is_text;
use wattle_market::interval::LocalMonth;
use wattle_reports::comparison::real_bills_notice;

use super::derive::{self, Derived};
use super::gap_profile::GapProfiles;
use super::{Doubt, DoubtCode, DoubtKind, Plan, Refusal, shared_energy};
use crate::{Park, Records};

/// What an approval considers besides the draft.
#[derive(Debug, Clone, Copy)]
pub struct Review<'a> {
    /// The draft's reconciliation, if the key may read it.
    pub reconciliation: Option<&'a Reconciliation>,
    /// The edition that the ledger has recorded.
    pub edition: u32,
}

/// A problem of a draft, or several of one kind, for which the office gives one reason.
#[derive(Debug, Clone)]
pub struct Warning {
    /// The code, such as `money.margin` or `draft.gap`.
    pub code: String,
    /// A name that also identifies the subject and value.
    pub key: String,
    /// What is wrong, in the user's language.
    pub text: String,
    /// The reason. Without one, the regulator sees the warning as unexplained.
    pub reason: String,
    /// What it demands of the approver.
    pub kind: DoubtKind,
    /// The doubt that asks about it.
    doubt: DoubtCode,
    overrides: Vec<Override>,
}

impl Warning {
    /// Whether a reason makes any difference. None excuses an overcharge.
    pub fn takes_reason(&self) -> bool {
        self.code != Overcharge::CODE
    }

    /// Whether it is an unsigned change or a price, which no flag or check of the draft reports.
    pub fn is_about_inputs(&self) -> bool {
        !matches!(
            self.doubt,
            DoubtCode::DraftWarnings | DoubtCode::FailedChecks
        )
    }
}

/// What the registrar's key has yet to sign, in order. The draft includes all of it. Profiles and
/// shared energy are due only while a month can be approved, and `reconciliation` is that month's.
pub fn due(
    draft: &Draft,
    reconciliation: Option<&Reconciliation>,
    park: Park<'_>,
    records: &dyn Records,
) -> Vec<Derived> {
    let mut all = derive::due(park, records);
    let open = draft.months.first();
    let Some(open) = open.filter(|it| it.status.state == MonthState::Open) else {
        return all;
    };

    // A gap across the month's end is divided by the next month's profile too.
    let profiles = GapProfiles::of(&draft.months, &all, park, records).due;
    all.extend(profiles.into_iter().map(|profile| Derived {
        month: Some(open.status.month),
        ..profile
    }));
    let own = reconciliation.filter(|it| it.month == open.status.month);
    all.extend(own.and_then(|own| shared_energy::outdated(open, own, park)));
    all
}

/// What a draft says besides its flags and checks: the remarks on its prices, and the other
/// `problems` of its inputs.
pub fn input_remarks(
    draft: &DraftMonth,
    reconciliation: Option<&Reconciliation>,
    problems: &[Warning],
    park: Park<'_>,
) -> Vec<String> {
    let mut remarks = price_remarks(draft, reconciliation, None, park);
    for problem in problems.iter().filter(|problem| problem.is_about_inputs()) {
        if !remarks.contains(&problem.text) {
            remarks.push(problem.text.clone());
        }
    }

    let measured = draft.share.map(|it| it.shared.month);
    let earlier = measured.filter(|month| *month != draft.status.month);
    remarks.extend(earlier.map(|month| {
        tr!(
            "The shared energy is provisional, at the rate measured for {}. The bill settles any \
             difference.",
            month
        )
    }));
    remarks
}

/// One doubt for each code, of the most demanding kind among its problems.
fn doubts(problems: &[Warning]) -> Vec<Doubt> {
    use DoubtCode::{DraftWarnings, FailedChecks};
    let mut codes = Vec::new();
    for problem in problems {
        if !codes.contains(&problem.doubt) {
            codes.push(problem.doubt);
        }
    }
    // The doubts that only count their problems come last.
    codes.sort_by_key(|code| (*code == FailedChecks, *code == DraftWarnings));

    let doubt = |code| {
        let own = Vec::from_iter(problems.iter().filter(|problem| problem.doubt == code));
        let worst = own.iter().rev().max_by_key(|problem| problem.kind)?;
        let mut text = match code {
            DraftWarnings => tr!("unresolved warnings in the draft: {}", own.len()),
            FailedChecks => tr!(
                "failures in the reconciliation: {}",
                own.iter()
                    .map(|problem| problem.overrides.len())
                    .sum::<usize>()
            ),
            _ => worst.text.clone(),
        };
        if code == FailedChecks && worst.kind != DoubtKind::Note {
            text = tr!("{0}; {1}", text, worst.text);
        }
        Some(Doubt::new(worst.kind, code, text))
    };
    codes.into_iter().filter_map(doubt).collect()
}

/// Plans the approval of a draft, which is itself the preview. The approval is the last action.
///
/// # Errors
/// If a reason is not a valid text.
pub fn approve(
    draft: &DraftMonth,
    review: Review<'_>,
    warnings: &[Warning],
    park: Park<'_>,
) -> Result<Plan, Refusal> {
    let mut plan = Plan::default();
    if park.genesis.is_move_in() && draft.status.first == park.genesis.body().first_interval {
        plan.notes.push(real_bills_notice(draft.status.month));
    }
    plan.doubts = doubts(warnings);

    let mut overrides = Vec::new();
    // A node that reconciles no months knows no records either.
    for warning in warnings.iter().filter(|_| review.reconciliation.is_some()) {
        let reason = warning.reason.trim();
        if !reason.is_empty() && !is_text(reason) {
            return Err(Refusal::from(tr!(
                "invalid reason for {0}: expected one line of at most {1} bytes",
                warning.code,
                TEXT_BYTES_MAX
            )));
        }
        // Before the edition is recorded, a record needs every node online and ends the rollback.
        if !reason.is_empty() || review.edition >= RECORD_EDITION {
            overrides.extend(warning.overrides.iter().cloned().map(|mut one| {
                // Without a new reason, the members of a group keep their different ones.
                if !reason.is_empty() || warning.overrides.len() == 1 {
                    reason.clone_into(&mut one.reason);
                }
                one
            }));
        }
    }

    plan.actions = Record::of_overrides(overrides);
    let bills = draft
        .bills
        .iter()
        .filter_map(|it| it.invoice.as_ref()?.billing.as_ref());
    for own in bills.filter(|it| !it.guessed.is_empty() && review.edition >= LONG_WAIT) {
        let record = Record::of_guessed_hours(own.bill.participant, own.bill.month, &own.guessed);
        plan.actions.push(record);
    }
    plan.actions.push(Action::ApproveMonth {
        month: draft.status.month,
    });
    Ok(plan)
}

/// Reopens an approved month.
pub fn withdraw(month: LocalMonth) -> Action {
    Action::WithdrawApproval { month }
}
