//! A park's display name. It is unsigned node configuration, so verification reports never use it.

use crate::text::is_invisible;

/// The optional file, next to the genesis, that contains the name.
pub const FILE: &str = "display-name";
/// The maximum length, in characters.
pub const CHARS_MAX: usize = 64;

/// The name without surrounding whitespace or a byte order mark. Returns `None` unless it is one
/// line of 1 to [`CHARS_MAX`] printable characters.
pub fn parse(text: &str) -> Option<&str> {
    let name = text.trim_start_matches('\u{feff}').trim();
    let fits = (1..=CHARS_MAX).contains(&name.chars().count());
    (fits && !name.contains(is_invisible)).then_some(name)
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn display_name_must_be_one_printable_line_of_at_most_64_characters() {
        assert_eq!(parse("\u{feff}临港园区\r\n"), Some("临港园区"));
        assert!(parse(&"园".repeat(64)).is_some());
        for text in [" \n", "a\nb", "a\u{1b}[2J", "a\u{202e}b", &"园".repeat(65)] {
            assert_eq!(parse(text), None, "{text:?}");
        }
    }
}
