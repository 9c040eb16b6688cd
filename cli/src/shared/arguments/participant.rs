//! Looks up participants by name or ID. The result directs payments, so it must be unambiguous.

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::registration::{Participant, ParticipantId};
pub(crate) use wattle_office::plan::tenants::check_new;
pub(crate) use wattle_reports::checks::participant::ParticipantLabel;

use crate::shared::terminal::failure::{Exit, Failure};

/// The most names that an error message suggests.
const SUGGESTED_MAX: usize = 8;

/// Resolves `NAME|ID`. `#17` is always an ID. A number that is one participant's name and another's
/// ID is rejected.
pub(crate) fn find(registry: &Registry, text: &str) -> Result<ParticipantId, Failure> {
    resolve_in(&registry.participants, text)
}

/// The same in a list of participants.
pub(crate) fn resolve_in(all: &[Participant], text: &str) -> Result<ParticipantId, Failure> {
    let of_id = |digits: &str| {
        let id = ParticipantId(digits.parse().ok()?);
        all.iter().find(|known| known.id == id)
    };
    let marked = text.strip_prefix('#').and_then(|id| id.parse::<u32>().ok());
    let found = match marked {
        Some(id) => of_id(&id.to_string()),
        None => match (all.iter().find(|known| known.name == text), of_id(text)) {
            (Some(named), Some(numbered)) if named.id != numbered.id => {
                return Err(ambiguous(text, named, numbered));
            }
            (named, numbered) => named.or(numbered),
        },
    };
    found
        .map(|known| known.id)
        .ok_or_else(|| unknown(all, text))
}

fn ambiguous(text: &str, named: &Participant, numbered: &Participant) -> Failure {
    let whose = |known: &Participant| ParticipantLabel {
        id: known.id,
        name: Some(known.name.clone()),
    };
    let by_name = whose(named);
    let by_id = whose(numbered);
    Failure::usage(
        tr!(
            "{text} is ambiguous: it is the name of {by_name} and the ID of {by_id}",
            text,
            by_name,
            by_id
        ), // A shell takes a bare # for a comment.
        tr!(
            "use the ID in quotes: \"#{0}\" or \"#{1}\"",
            named.id,
            numbered.id
        ),
    )
}

fn unknown(all: &[Participant], text: &str) -> Failure {
    let what = tr!(
        "no participant has the name or ID {text}",
        text = format!("{text:?}")
    );
    if all.is_empty() {
        return Failure::usage(
            what,
            tr!("register one first: wattle registrar participant NAME"),
        );
    }
    let is_hidden = |it: &Participant| it.name == format!("#{}", it.id);
    if text.trim_start_matches('#').parse::<u32>().is_err() && all.iter().all(is_hidden) {
        return Failure::new(
            Exit::Refused,
            tr!(
                "cannot look up {}, because the park shows its tenants' names only to valid keys",
                format!("{text:?}")
            ),
            tr!("use a key that is registered and not revoked, or an ID such as \"#1\""),
        );
    }
    let mut names: Vec<&str> = all.iter().map(|known| known.name.as_str()).collect();
    if names.len() <= SUGGESTED_MAX {
        return Failure::usage(what, tr!("choose one of: {}", names.join(", ")));
    }
    names.sort_by_key(|name| std::cmp::Reverse(name_similarity(name, text)));
    names.truncate(SUGGESTED_MAX);
    let next = tr!(
        "use a name such as {}, or list them all: wattle park list participants",
        names.join(", ")
    );
    Failure::usage(what, next)
}

/// The length of the common prefix, ignoring case. A name that contains `text` ranks highest.
fn name_similarity(name: &str, text: &str) -> usize {
    let name = name.to_lowercase();
    let text = text.to_lowercase();
    if !text.is_empty() && name.contains(&text) {
        return usize::MAX;
    }
    let pairs = name.chars().zip(text.chars());
    pairs.take_while(|(one, other)| one == other).count()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::client::registry_fixture::registry;

    fn error_text(result: Result<ParticipantId, Failure>) -> String {
        match result {
            Err(Failure::Described(told)) => format!("{}; {}", told.chain.join(" "), told.next),
            other => panic!("{other:?} is no failure"),
        }
    }

    #[test]
    fn ambiguous_number_is_rejected_and_names_both_participants() {
        let park = registry(&[(17, "18"), (18, "17"), (3, "3"), (4, "mill"), (5, "900")]);
        for text in ["17", "18"] {
            let message = error_text(find(&park, text));
            assert!(
                message.contains("#17") && message.contains("#18"),
                "{message}"
            );
        }
        for (text, id) in [
            ("#17", 17),
            ("#18", 18),
            ("3", 3),
            ("4", 4),
            ("mill", 4),
            ("900", 5),
        ] {
            assert_eq!(find(&park, text).unwrap(), ParticipantId(id), "{text}");
        }
        assert!(error_text(find(&park, "#900")).contains("no participant"));
        let label = ParticipantLabel::of(&park, ParticipantId(17));
        assert_eq!(label.to_string(), "participant 18 (#17)");
    }

    #[test]
    fn unknown_name_in_a_large_park_suggests_the_closest_names() {
        let names: Vec<String> = (1..=900).map(|id| format!("hall-{id}")).collect();
        let mut rows: Vec<(u32, &str)> = (1..).zip(names.iter().map(String::as_str)).collect();
        rows.push((901, "Rolling-Mill"));
        let message = error_text(find(&registry(&rows), "rolling"));
        assert!(message.contains("such as Rolling-Mill"), "{message}");
        assert!(message.len() < 300, "{message}");
    }
}
