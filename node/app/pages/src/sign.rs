//! Forms that have the browser key sign and submit actions. `assets/page.js` runs them.

use maud::{Html, html};
use tr::tr;
use wattle_formats::event::Action;
use wattle_formats::rejection::Rejection;
use wattle_formats::{codec, hex};
use wattle_office::review::Confirmed;
use wattle_office::review::{self, Reviewed};
use wattle_words::language::translated;
use wattle_words::text::one_line;

use crate::ui::{Tone, notice};

/// A button that submits one event per reviewed action, in order, and stops at the first rejection.
#[derive(Debug, Clone, Default)]
#[must_use]
pub struct Sign {
    actions: Vec<String>,
    /// The countersignature of the notes among the actions, as [`countersignature`] describes it.
    countersignature: Option<String>,
    label: String,
    then: String,
    then_if_closed: Option<String>,
    class: Option<String>,
    question: Option<String>,
    names: Option<String>,
    is_on: Option<bool>,
    is_direct: bool,
    /// The probable mistakes that the page has not asked about.
    doubts: Vec<String>,
    /// Why the ledger would reject the actions.
    obstacle: Option<String>,
}

impl Sign {
    /// The browser asks about any probable mistakes, and opens the address `then` once every
    /// action is accepted.
    pub fn of(reviewed: &Reviewed, label: String, then: &str) -> Sign {
        Sign {
            doubts: review::unconfirmed(reviewed.doubts(), Confirmed::default())
                .into_iter()
                .map(|it| it.text)
                .collect(),
            obstacle: reviewed.obstacle().map(|it| it.page_text()),
            ..Sign::encoding(reviewed.actions(), label, then)
        }
    }

    /// The same for an action that states no value, such as a cancellation.
    pub(crate) fn plain(action: Action, label: String, then: &str) -> Sign {
        Sign::of(&review::plain([action]), label, then)
    }

    fn encoding(actions: &[Action], label: String, then: &str) -> Sign {
        let encoded = |action| hex::encode(&codec::encode(action));
        Sign {
            actions: actions.iter().map(encoded).collect(),
            countersignature: countersignature(actions),
            label,
            then: then.to_owned(),
            ..Sign::default()
        }
    }

    /// Sets the label, and the address that follows.
    pub(crate) fn labeled(mut self, label: String, then: &str) -> Sign {
        (self.label, self.then) = (label, then.to_owned());
        self
    }

    /// Opens this address instead, if the only rejections are of orders that had already closed.
    pub(crate) fn or_if_closed(mut self, then: String) -> Sign {
        self.then_if_closed = Some(then);
        self
    }

    /// States that the user has confirmed the doubts in a form of the page.
    pub(crate) fn with_doubts_confirmed(mut self) -> Sign {
        self.doubts.clear();
        self
    }

    /// Sets the button's CSS classes.
    pub fn class(mut self, class: &str) -> Sign {
        self.class = Some(class.to_owned());
        self
    }

    /// Shows the button as a switch in its current state.
    pub(crate) fn switch(mut self, is_on: bool) -> Sign {
        self.is_on = Some(is_on);
        self.class("switch")
    }

    /// Asks for confirmation before signing.
    pub fn confirm(mut self, question: String) -> Sign {
        self.question = Some(question);
        self
    }

    /// Names each action, so that a rejection can say which one failed.
    pub fn names(mut self, names: Vec<String>) -> Sign {
        let lines: Vec<_> = names.into_iter().map(|name| one_line(&name)).collect();
        self.names = Some(lines.join("\n"));
        self
    }

    /// Lets a `data-direct` form that leads to this page sign without showing it. Opening the page
    /// through a link still signs nothing.
    pub fn direct(mut self) -> Sign {
        self.is_direct = true;
        self
    }

    /// Renders the form.
    pub fn form(self) -> Html {
        if let Some(obstacle) = &self.obstacle {
            return problem(obstacle);
        }
        let is_ready = self.is_direct && self.doubts.is_empty();
        let question = if self.doubts.is_empty() {
            self.question
        } else {
            let question = self.question.unwrap_or_else(|| tr!("Continue?"));
            Some(format!("{}\n{question}", self.doubts.join("\n")))
        };
        let progress = tr!("{0} of {1} submitted.", "{0}", "{1}");
        let partial = tr!("Only {0} of {1} items were accepted.", "{0}", "{1}");
        html! {
            form data-sign=(self.actions.join(" ")) data-then=(self.then) data-names=[self.names]
                data-countersign=[self.countersignature] data-question=[question]
                data-ready[is_ready] data-closed=[self.then_if_closed]
                data-progress=(progress) data-partial=(partial) {
                button class=[self.class] role=[self.is_on.map(|_| "switch")]
                    aria-checked=[self.is_on] { (self.label) }
                @if self.actions.len() > 1 {
                    progress hidden max=(self.actions.len()) aria-label=(self.label) {}
                }
                (status())
                noscript { (tr!("Enable JavaScript to submit.")) }
            }
        }
    }
}

/// A countersignature names the entries of its notes, which exist only once those are recorded.
/// This gives its encoding with the position of each note in braces, where the browser puts
/// the entry.
fn countersignature(actions: &[Action]) -> Option<String> {
    let is_note = |index: &usize| matches!(actions[*index], Action::IssueNote(_));
    let notes = Vec::from_iter((0..actions.len()).filter(is_note));
    let encoded = codec::encode(&Action::CountersignNotes(vec![0; notes.len()]));
    let start = hex::encode(&encoded[..encoded.len() - size_of::<u64>() * notes.len()]);
    let entries = notes.iter().map(|index| format!("{{{index}}}"));
    (!notes.is_empty()).then(|| start + &String::from_iter(entries))
}

/// The place where a form reports a failure.
pub fn status() -> Html {
    html! { output data-offline=(unconfirmed()) {} }
}

/// An input error. A `data-direct` form shows its text without leaving the page.
pub fn problem(text: &str) -> Html {
    notice(Tone::Bad, html! { p data-problem { (text) } })
}

/// Explains a rejection code, or a problem by its name, to the user of a browser.
pub fn reason(name: &str, code: u16) -> Option<String> {
    Some(match name {
        "no_key" => tr!("This browser can only view. Ask the park office for an invitation."),
        "key_unconfirmed" => tr!(
            "The park office has not confirmed this device yet. Open your invitation again to see \
             the code."
        ),
        "key_ended" | "key_revoked" | "key_expired" => tr!(
            "This device's access has expired or was revoked. Ask the park office for a new \
             invitation."
        ),
        "proxy_limit" => tr!(
            "The proxy in front of this node refused the file as too large. Ask the operator to \
             raise its limit (client_max_body_size in nginx)."
        ),
        "id_taken" => wattle_office::entry::already_entered(),
        "nothing_ready" => tr!("Nothing was saved. Type, correct or confirm a reading first."),
        "invalid_label" => tr!("Enter a short device name without special characters."),
        "too_many_invitations" => tr!("Too many invitations are open. Use or cancel one first."),
        "invitation_unavailable" => {
            tr!("This invitation is already confirmed, cancelled or expired.")
        }
        "unconfirmed" | "busy" | "stopping" | "too_slow" => unconfirmed(),
        "no_leader" | "full" | "time_held" => {
            tr!("The park is not accepting submissions at the moment. Try again later.")
        }
        _ => translated(Rejection::from_code(code)?.sentence()),
    })
}

fn unconfirmed() -> String {
    tr!(
        "No confirmation was received. Check your connection and try again; nothing is submitted \
         twice."
    )
}
