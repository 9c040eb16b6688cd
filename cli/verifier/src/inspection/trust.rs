//! The link to an earlier export, and the offer of the next policy.

use maud::{Html, html};
use tr::tr;
use wattle_formats::export::{Progress, Source};
use wattle_formats::log::policy::Policy;
use wattle_verdict::dropped::DroppedEntry;
use wattle_verdict::earlier::{Continuity, EarlierCopy};
use wattle_verdict::{previous, succession};
use wattle_verify::claim::Report;
use wattle_verify::previous::{Relation, VerifiedHistory};
use wattle_verify::{Context, Options, Verified, verify_in};
use wattle_words::language::translated;

use super::Inspection;

/// Verifies a full export as `wattle verify --earlier` does, and fills in what was `dropped`.
pub(super) fn verify_after(
    source: &dyn Source,
    policy: &Policy,
    earlier: Option<&EarlierCopy>,
    history: VerifiedHistory,
    dropped: &mut Vec<DroppedEntry>,
    progress: &mut dyn FnMut(Progress),
) -> Result<Verified, String> {
    let continuity = earlier.map(|copy| copy.continuity(source, policy));
    let continuity: Continuity = continuity
        .transpose()
        .map_err(|reason| unusable_earlier(&reason))?
        .unwrap_or_default();
    let options = Options {
        earlier: continuity.checkpoint.as_ref(),
        ..Options::default()
    };
    let context = Context {
        history,
        ..Context::default()
    };
    let mut verified = verify_in(context, source, policy, options, progress);

    if let Some((copy, discarded)) = earlier.zip(continuity.discarded) {
        verified.report.discard(discarded);
        let listed = copy.dropped(source, policy, &discarded, progress);
        let listed = listed.map_err(|error| unusable_earlier(&error.to_string()))?;
        *dropped = listed.unwrap_or_default();
    }
    Ok(verified)
}

pub(crate) fn unusable_earlier(reason: &str) -> String {
    tr!(
        "No verdict: the earlier export cannot be used: {}. Choose one that you verified.",
        translated(reason)
    )
}

impl Inspection {
    /// The text of the next policy, if one is on offer. A restore needs its ID as it was `typed`.
    pub fn next_policy(&self, typed: &str) -> Option<String> {
        let offer = succession::offer(self.result().ok()?)?;
        let typed: String = typed.split_whitespace().collect();
        let policy = offer.policy(typed.to_lowercase().parse().ok()).ok()?;
        Some(policy.to_string())
    }

    /// The changes of voters, with the button that accepts them.
    pub(super) fn policy_offer(&self, report: &Report) -> Option<Html> {
        if report.discarded.is_some() {
            return Some(html! { p {
                (tr!("Keep both exports. To accept the restore, verify without the earlier one."))
            } });
        }

        let relation = report.previous.as_ref().map(|previous| previous.relation);
        if matches!(relation, Some(Relation::Damaged | Relation::Untrusted)) {
            return Some(html! { p {
                (tr!("Clear this page's stored data in your browser, and verify your newest kept export first."))
            } });
        }

        let offer = succession::offer(report)?;
        let name = succession::next_name(&self.names[1], report);
        Some(html! { form.card id="succession" data-name=(name) {
            h2 { (tr!("Update your policy")) }
            ul { @for change in succession::changes(offer) { li { (change) } } }
            @if let Some(restore) = offer.restores.last() {
                p { b { (succession::loss(offer)) } }
                @if let Some(loss) = previous::loss(report) { p { b { (loss) } } }
                p { (tr!("To list what it discarded, add your earlier export above, and verify again.")) }
                p { (tr!("Confirm this ID with the operator:")) " " code { (restore.id) } }
                label for="restore" { (tr!("To accept the restore, type its ID")) }
                input id="restore" type="text" required autocomplete="off" spellcheck="false"
                    data-wrong=(tr!("This is not the restore's ID."));
            }
            p { (tr!("The new policy pins these {} entries.", report.size)) }
            button { (tr!("Save the new policy and verify again")) }
        } })
    }
}
