//! Which doubts stop a plan. Terminals, scripts and pages all ask [`unconfirmed`].

use std::fmt;
use std::str::FromStr;

use strum::VariantArray as _;
use tr::tr;

use crate::plan::{Doubt, DoubtCode, DoubtKind, Refusal};

const _: () = assert!(DoubtCode::VARIANTS.len() <= u128::BITS as usize);

/// The codes of the probable mistakes that a user has confirmed. Its text is the codes' names,
/// separated by commas, as `--yes=` and a page's checkbox carry them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Confirmed(u128);

impl Confirmed {
    /// Every probable mistake.
    pub const ALL: Confirmed = Confirmed(u128::MAX);

    /// What confirms all probable mistakes among some doubts.
    pub fn of(doubts: &[Doubt]) -> Confirmed {
        let mistakes = doubts
            .iter()
            .filter(|doubt| doubt.kind == DoubtKind::Mistake);
        mistakes.map(|doubt| doubt.code).collect()
    }

    /// What a page's checkbox confirms. Any other value confirms nothing.
    pub fn in_field(value: Option<&str>) -> Confirmed {
        value.and_then(|text| text.parse().ok()).unwrap_or_default()
    }

    /// These codes and another confirmation's.
    #[must_use]
    pub fn with(self, other: Confirmed) -> Confirmed {
        Confirmed(self.0 | other.0)
    }

    /// Whether it confirms nothing.
    pub fn is_empty(self) -> bool {
        self.0 == 0
    }

    fn contains(self, code: DoubtCode) -> bool {
        self.0 & (1 << code as u32) != 0
    }
}

impl FromIterator<DoubtCode> for Confirmed {
    fn from_iter<I: IntoIterator<Item = DoubtCode>>(codes: I) -> Confirmed {
        let bits = codes.into_iter().map(|code| 1 << code as u32);
        Confirmed(bits.fold(0, |all, bit| all | bit))
    }
}

impl FromStr for Confirmed {
    type Err = String;

    fn from_str(text: &str) -> Result<Confirmed, String> {
        let code =
            |name: &str| {
                let mut codes = DoubtCode::VARIANTS.iter().copied();
                codes.find(|code| code.name() == name.trim()).ok_or_else(|| {
                tr!(
                    "invalid code {}: expected one that a warning prints in brackets, such as \
                     use_jump",
                    format!("{name:?}")
                )
            })
            };
        text.split(',').map(code).collect()
    }
}

impl fmt::Display for Confirmed {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let codes = DoubtCode::VARIANTS
            .iter()
            .filter(|code| self.contains(**code));
        formatter.write_str(&Vec::from_iter(codes.map(|code| code.name())).join(","))
    }
}

/// The doubts that stop a plan: every missing fact, and each probable mistake that is not
/// confirmed.
pub fn unconfirmed(doubts: &[Doubt], confirmed: Confirmed) -> Vec<Doubt> {
    let stops = |doubt: &&Doubt| match doubt.kind {
        DoubtKind::Note => false,
        DoubtKind::Mistake => !confirmed.contains(doubt.code),
        DoubtKind::Missing => true,
    };
    doubts.iter().filter(stops).cloned().collect()
}

/// Refuses all missing facts at once, since no confirmation can pass them.
pub(crate) fn check_facts(doubts: &[Doubt]) -> Result<(), Refusal> {
    let missing = unconfirmed(doubts, Confirmed::ALL);
    if missing.is_empty() {
        return Ok(());
    }

    let texts = Vec::from_iter(missing.iter().map(|doubt| doubt.text.as_str()));
    let refusal = Refusal::from(texts.join(" "));
    Err(Refusal { missing, ..refusal })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn confirmation_passes_only_the_mistakes_that_it_names() {
        let doubt = |kind, code| Doubt::new(kind, code, String::new());
        let doubts = [
            doubt(DoubtKind::Note, DoubtCode::UseDrop),
            doubt(DoubtKind::Mistake, DoubtCode::UseJump),
            doubt(DoubtKind::Mistake, DoubtCode::UtilityAmount),
            doubt(DoubtKind::Missing, DoubtCode::RatioMissing),
        ];
        let stops = |confirmed| unconfirmed(&doubts, confirmed);

        assert_eq!(stops(Confirmed::default()), doubts[1..]);
        assert_eq!(stops("use_jump,old_payment".parse().unwrap()), doubts[2..]);
        assert_eq!(stops("ratio_missing".parse().unwrap()), doubts[1..]);
        assert_eq!(stops(Confirmed::ALL), doubts[3..]);
        assert_eq!(stops(Confirmed::in_field(Some("on"))), doubts[1..]);
        assert_eq!(
            Confirmed::of(&doubts).to_string(),
            "use_jump,utility_amount"
        );
        assert!("use_jump,typo".parse::<Confirmed>().is_err());
    }
}
