//! A notice or a closing statement asks for money, so it passes the approval's checks.

use wattle_client::api::{DraftMonth, FlagKind, MonthState, WaitingRequest};
use wattle_formats::books::Reconciliation;
use wattle_formats::registration::ParticipantId;

use super::{Review, Unsigned, problems};
use crate::Park;
use crate::plan::{Doubt, DoubtCode, DoubtKind};

/// What an approval would doubt about one month of a tenant's closing statement. A running month
/// cannot be checked as a whole, but the tenant's readings can.
pub fn closing_doubts(
    draft: &DraftMonth,
    reconciliation: Option<Reconciliation>,
    tenant: ParticipantId,
    park: Park<'_>,
) -> Vec<Doubt> {
    let state = draft.status.state;
    let is_billed = draft.bills.iter().any(|it| it.bill.participant == tenant);
    if state == MonthState::Locked || !is_billed {
        return Vec::new();
    }

    // A leaver need not wait until the main meter is read.
    let is_running = state == MonthState::Running;
    let mut own = draft.clone();
    own.flags.retain(|flag| {
        let is_unread = matches!(
            flag.kind,
            FlagKind::MissingRead { .. } | FlagKind::Gap { .. }
        );
        flag.participant.is_some() || !(is_unread || is_running)
    });

    let mut all = demand_doubts(own, reconciliation, &|id| id == tenant, &[], park);
    let of_readings = [DoubtCode::HandoverUnread, DoubtCode::DraftWarnings];
    all.retain(|doubt| !is_running || of_readings.contains(&doubt.code));
    // Nor need it wait for the utility's bill, if the office confirms the earlier prices.
    for doubt in all.iter_mut().filter(|doubt| awaits_prices(doubt)) {
        doubt.kind = DoubtKind::Mistake;
    }
    all
}

/// What an approval would doubt about the notices. Those that await prices are withheld.
pub(crate) fn notice_doubts(
    draft: DraftMonth,
    reconciliation: Option<Reconciliation>,
    is_asked: &dyn Fn(ParticipantId) -> bool,
    requests: &[WaitingRequest],
    park: Park<'_>,
) -> Vec<Doubt> {
    let mut all = demand_doubts(draft, reconciliation, is_asked, requests, park);
    all.retain(|doubt| !awaits_prices(doubt));
    all
}

fn awaits_prices(doubt: &Doubt) -> bool {
    doubt.code == DoubtCode::AverageNotPriced
        || (doubt.code, doubt.kind) == (DoubtCode::OldPrices, DoubtKind::Missing)
}

/// The problems of a month's draft, except the inputs that are not due yet and whatever concerns
/// only a tenant who is not asked to pay.
fn demand_doubts(
    mut draft: DraftMonth,
    mut reconciliation: Option<Reconciliation>,
    is_asked: &dyn Fn(ParticipantId) -> bool,
    requests: &[WaitingRequest],
    park: Park<'_>,
) -> Vec<Doubt> {
    let is_printed = |id: Option<ParticipantId>| id.is_none_or(is_asked);
    draft.flags.retain(|flag| {
        is_printed(flag.participant)
            && match flag.kind {
                FlagKind::UtilityBillMissing | FlagKind::SpotPricesMissing { .. } => false,
                FlagKind::Gap { last, .. } => last < park.now,
                FlagKind::MissingRead { due, .. } => due <= park.now,
                _ => true,
            }
    });
    if let Some(month) = &mut reconciliation {
        month.checks.retain(|check| is_printed(check.participant));
        month
            .bills
            .retain(|bill| is_printed(Some(bill.participant)));
    }

    let review = Review {
        reconciliation: reconciliation.as_ref(),
        edition: 0,
    };
    let unsigned = Unsigned {
        requests,
        ..Unsigned::default()
    };
    let mut all = problems(&draft, review, unsigned, park);
    // A share that awaits a common area's reading is withheld, or marked as provisional.
    all.retain(|it| it.code != "draft.common_area_unread");
    Vec::from_iter(
        all.into_iter()
            .map(|it| Doubt::new(it.kind, it.doubt, it.text)),
    )
}
