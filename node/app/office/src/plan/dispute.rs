//! A tenant's dispute of a bill, and the office's answer.

use tr::tr;
use wattle_client::api::DisputeThread;
use wattle_formats::event::Action;
use wattle_formats::record::Record;
use wattle_formats::registration::is_text;
use wattle_market::interval::LocalMonth;

use super::{Plan, Refusal};

/// Plans a dispute of a month's bill, or of one of its notes.
///
/// # Errors
/// If the reason is empty or too long.
pub fn file(month: LocalMonth, note: Option<u64>, reason: &str) -> Result<Plan, Refusal> {
    let mut plan = Plan::default();
    let reason = line(reason)?;
    plan.show(tr!("Your objection"), &reason);
    plan.actions.push(Action::Dispute {
        month,
        note,
        reason,
    });
    Ok(plan)
}

/// Plans the answer to the dispute that was filed in an entry.
///
/// # Errors
/// If there is no such dispute, or the text is empty or too long.
pub fn answer(all: &[DisputeThread], entry: u64, text: &str) -> Result<Plan, Refusal> {
    let dispute = all
        .iter()
        .map(|it| &it.dispute)
        .find(|it| it.event == entry);
    let dispute = dispute.ok_or_else(|| {
        Refusal::new(
            tr!("there is no dispute number {}", entry),
            tr!("list them: wattle billing corrections"),
        )
    })?;
    let mut plan = Plan::default();
    let text = line(text)?;
    plan.show(tr!("Objection"), &dispute.reason);
    plan.show(tr!("Answer"), &text);
    plan.actions
        .push(Record::of_answer(dispute.participant, entry, text));
    Ok(plan)
}

/// The ledger stores one line, so the line breaks of a text field become spaces.
fn line(text: &str) -> Result<String, Refusal> {
    let lines: Vec<&str> = text
        .lines()
        .map(str::trim)
        .filter(|it| !it.is_empty())
        .collect();
    Some(lines.join(" "))
        .filter(|it| is_text(it))
        .ok_or_else(|| {
            tr!("Enter plain text of at most 256 letters, or 85 Chinese characters.").into()
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dispute_text_is_joined_into_one_line_and_rejected_if_blank_or_too_long() {
        assert_eq!(line(" 读数有误\r\n\r\n请复核 ").unwrap(), "读数有误 请复核");
        let lengths = [("a", 256), ("a", 257), ("电", 85), ("电", 86), (" ", 3)];
        let accepted = lengths.map(|(text, count)| line(&text.repeat(count)).is_ok());
        assert_eq!(accepted, [true, false, true, false, false]);
    }
}
