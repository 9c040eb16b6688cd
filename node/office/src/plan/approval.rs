//! The treasurer's approval of a month, with a reason for each warning that it overrides.

use tr::tr;
use wattle_checks::billing::describe;
use wattle_client::api::{DraftMonth, Flag, FlagKind};
use wattle_formats::books::Reconciliation;
use wattle_formats::event::Action;
use wattle_formats::limits::TEXT_BYTES_MAX;
use wattle_formats::record::{Override, RECORD_EDITION, Record};
use wattle_formats::registration::is_text;
use wattle_market::interval::LocalMonth;
use wattle_reports::comparison::real_bills_notice;
use wattle_reports::draft::is_reconciled;
use wattle_reports::reconciliation::ReconciliationReport;

use super::{Doubt, DoubtCode, Plan, Refusal};
use crate::Park;

/// What an approval considers besides the draft.
#[derive(Debug, Clone, Copy)]
pub struct Review<'a> {
    /// The draft's reconciliation. An older node has none.
    pub reconciliation: Option<&'a Reconciliation>,
    /// The edition that the ledger has recorded.
    pub edition: u32,
}

/// A failed check, or all flags of one kind, for which the office gives one reason.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Warning {
    /// The code, such as `money.margin` or `draft.gap`.
    pub code: String,
    /// A name that also identifies the subject and value.
    pub key: String,
    /// What is wrong, in the user's language.
    pub text: String,
    /// The reason. Without one, the regulator sees the warning as unexplained.
    pub reason: String,
    overrides: Vec<Override>,
}

/// Everything that an approval would override, with any reason that still applies.
pub fn warnings(draft: &DraftMonth, review: Review<'_>, park: Park<'_>) -> Vec<Warning> {
    let Some(reconciliation) = review.reconciliation else {
        return Vec::new();
    };
    let (month, mut all) = (draft.status.month, Vec::<Warning>::new());
    let report = ReconciliationReport::among(reconciliation, &park.registry.participants);
    for check in reconciliation.failures() {
        let one = check.to_override(month);
        let (participant, meter) = (
            one.participant.unwrap_or_default(),
            one.meter.unwrap_or_default(),
        );
        all.push(Warning {
            code: one.code.clone(),
            key: format!(
                "{}.{participant}.{meter}.{}",
                one.code,
                one.value.unwrap_or(0)
            ),
            text: report.failure(check),
            reason: check.reason.clone().unwrap_or_default(),
            overrides: vec![one],
        });
    }
    let flags = draft
        .flags
        .iter()
        .filter(|it| it.is_warning() && !is_reconciled(it, review.reconciliation));
    for flag in flags {
        let one = flag_override(month, flag);
        match all.iter_mut().find(|it| it.code == one.code) {
            Some(same) if same.overrides.contains(&one) => {}
            Some(same) => same.overrides.push(one),
            None => all.push(Warning {
                code: one.code.clone(),
                key: one.code.clone(),
                text: describe(flag.kind, park.offset()),
                reason: String::new(),
                overrides: vec![one],
            }),
        }
    }
    for group in all.iter_mut().filter(|it| it.overrides.len() > 1) {
        group.text = tr!(
            "{0}, and {1} more like it",
            group.text,
            group.overrides.len() - 1
        );
    }
    all
}

fn flag_override(month: LocalMonth, flag: &Flag) -> Override {
    let (name, meter) = match flag.kind {
        FlagKind::Gap { meter, .. } => ("gap", Some(meter)),
        FlagKind::OtherGaps { meter, .. } => ("other_gaps", Some(meter)),
        FlagKind::MissingRead { meter, .. } => ("missing_read", Some(meter)),
        FlagKind::NightGeneration { meter, .. } => ("night_generation", Some(meter)),
        FlagKind::DemandEstimated { .. } => ("demand_estimated", None),
        FlagKind::Losses { .. } => ("losses", None),
        FlagKind::PriceJump { .. } => ("price_jump", None),
        FlagKind::UtilityBillMissing => ("utility_bill_missing", None),
        FlagKind::UtilityBillMismatch { .. } => ("utility_bill_mismatch", None),
        FlagKind::SpotPricesMissing { .. } => ("spot_prices_missing", None),
        FlagKind::NoMainMeter => ("no_main_meter", None),
        FlagKind::Held { .. } => ("held", None),
    };
    Override::new(
        month,
        &format!("draft.{name}"),
        (flag.participant, meter),
        None,
    )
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
    plan.doubts
        .extend(super::lease::unpriced(&draft.status, park));
    let count = draft.flags.iter().filter(|flag| flag.is_warning()).count();
    if count > 0 {
        let text = tr!("unresolved warnings in the draft: {}", count);
        plan.doubts
            .push(Doubt::probable(DoubtCode::DraftWarnings, text));
    }
    // An honest park fails a few checks each month, so they do not stop a script.
    let failed = review.reconciliation.map_or(0, |it| it.failures().count());
    if failed > 0 {
        let text = tr!("failures in the reconciliation: {}", failed);
        plan.doubts
            .push(Doubt::question(DoubtCode::FailedChecks, text));
    }
    let mut overrides = Vec::new();
    for warning in warnings {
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
                reason.clone_into(&mut one.reason);
                one
            }));
        }
    }
    plan.actions = Record::of_overrides(overrides);
    plan.actions.push(Action::ApproveMonth {
        month: draft.status.month,
    });
    Ok(plan)
}

/// Reopens an approved month.
pub fn withdraw(month: LocalMonth) -> Action {
    Action::WithdrawApproval { month }
}
