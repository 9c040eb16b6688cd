//! Splits a message template at its placeholders.

mod compat;

#[allow(deprecated)]
pub use compat::translated;

#[doc(hidden)]
pub use crate::compat::language_pattern::taken_apart;

/// A template's placeholder names and the literal parts around them. There is one more literal than
/// there are placeholders.
pub fn split_template(text: &str) -> (Vec<String>, Vec<&str>) {
    let mut parts = text.split('{');
    let mut literals = vec![parts.next().unwrap_or_default()];
    let mut names = Vec::new();
    for part in parts {
        let (name, behind) = part.split_once('}').unwrap_or(("", part));
        let name = name.split(':').next().unwrap_or_default();
        names.push(match name {
            "" => names.len().to_string(),
            name => name.to_owned(),
        });
        literals.push(behind);
    }
    (names, literals)
}
