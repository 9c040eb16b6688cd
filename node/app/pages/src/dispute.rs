//! Disputes: the section of a tenant's bill, and the parts that the office's list shares.

use maud::{Html, html};
use tr::tr;
use wattle_client::api::DisputeThread;
use wattle_market::interval::LocalMonth;
use wattle_office::plan::{Plan, Refusal, dispute};
use wattle_office::review;
use wattle_words::text::one_line;

use crate::frame::Content;
use crate::sign::{self, Sign};
use crate::ui::{Tone, badge};

/// Adds a month's disputes to its bill at `here`, and the form that files one. `typed` is the
/// reason that this form has sent.
pub fn with_disputes(
    Content { title, body }: Content,
    (month, here): (LocalMonth, &str),
    all: &[DisputeThread],
    typed: Option<&str>,
) -> Content {
    let own: Vec<_> = all.iter().filter(|it| it.dispute.month == month).collect();
    let label = tr!("Send to the park office");
    let body = html! {
        (body)
        section.no-print id="disputes" {
            h2 { (tr!("Is something wrong with this bill?")) }
            @if !own.is_empty() { ul.rows { @for one in own {
                li { div { (thread(one)) } (status(one)) }
            } } }
            @if let Some(reason) = typed {
                (review(dispute::file(month, None, reason), &label, &format!("{here}#disputes")))
            } @else { details {
                summary { (tr!("Dispute this bill")) }
                form.form data-direct action=(here) {
                    label { (tr!("Your objection")) input name="dispute" required maxlength="256"; }
                    p.soft { (tr!(
                        "The park office and the regulator can read it, and it cannot be deleted. \
                         The bill remains due."
                    )) }
                    button { (label) }
                    (sign::status())
                }
            } }
        }
    };
    Content { title, body }
}

/// The tenant's reason, followed by the answers.
pub(crate) fn thread(one: &DisputeThread) -> Html {
    html! {
        p { bdi { (one_line(&one.dispute.reason)) } }
        @for answer in &one.answers {
            p data-answer { b { (tr!("The office's answer:")) } " " bdi { (one_line(answer)) } }
        }
    }
}

pub(crate) fn status(one: &DisputeThread) -> Html {
    if one.answers.is_empty() {
        badge(Tone::Warn, &tr!("Not answered"))
    } else {
        badge(Tone::Good, &tr!("Answered"))
    }
}

/// What a `data-direct` form signs, or why it cannot. A link to it shows the text before signing.
pub(crate) fn review(plan: Result<Plan, Refusal>, label: &str, then: &str) -> Html {
    match plan {
        Ok(plan) => html! {
            dl.facts { @for (name, text) in &plan.preview { dt { (name) } dd { bdi { (text) } } } }
            (Sign::of(&review::plain(plan.actions), label.to_owned(), then).direct().form())
        },
        Err(refusal) => sign::problem(&refusal.what),
    }
}
