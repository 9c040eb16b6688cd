//! Printing notices approves their amounts, so they pass the approval's checks.

use std::collections::BTreeMap;

use wattle_client::api::{DraftMonth, FlagKind, WaitingRequest};
use wattle_formats::books::Reconciliation;
use wattle_formats::registration::ParticipantId;

use super::{Review, Unsigned, problems};
use crate::Park;
use crate::plan::{Doubt, DoubtCode, DoubtKind};

/// The problems of a month's draft, except the inputs that are not due yet and whatever concerns
/// only a tenant whose notice is `withheld`.
pub(crate) fn notice_doubts(
    mut draft: DraftMonth,
    mut reconciliation: Option<Reconciliation>,
    withheld: &BTreeMap<ParticipantId, String>,
    requests: &[WaitingRequest],
    park: Park<'_>,
) -> Vec<Doubt> {
    let is_printed = |id: Option<ParticipantId>| id.is_none_or(|id| !withheld.contains_key(&id));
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
    // The bills that wait for the utility's prices or for a common area's reading are withheld.
    all.retain(|it| {
        it.code != "draft.common_area_unread"
            && it.doubt != DoubtCode::AverageNotPriced
            && (it.doubt, it.kind) != (DoubtCode::OldPrices, DoubtKind::Missing)
    });
    Vec::from_iter(
        all.into_iter()
            .map(|it| Doubt::new(it.kind, it.doubt, it.text)),
    )
}
