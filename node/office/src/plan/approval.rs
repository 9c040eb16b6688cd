//! The treasurer's approval of a month.

use tr::tr;
use wattle_client::api::DraftMonth;
use wattle_formats::event::Action;
use wattle_market::interval::LocalMonth;

use super::{Doubt, DoubtCode, Plan};

/// Plans the approval of a draft, which is itself the preview.
pub fn approve(draft: &DraftMonth) -> Plan {
    let mut plan = Plan::default();
    let count = draft.flags.iter().filter(|flag| flag.is_warning()).count();
    if count > 0 {
        let text = tr!("unresolved warnings in the draft: {}", count);
        plan.doubts
            .push(Doubt::probable(DoubtCode::DraftWarnings, text));
    }
    plan.actions.push(Action::ApproveMonth {
        month: draft.status.month,
    });
    plan
}

/// Reopens an approved month.
pub fn withdraw(month: LocalMonth) -> Action {
    Action::WithdrawApproval { month }
}
