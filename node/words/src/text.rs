//! Sanitizes untrusted text for display.

/// Whether a character is a control character, is invisible, or changes the text direction.
pub fn is_invisible(character: char) -> bool {
    let is_format = matches!(character, '\u{200b}' | '\u{feff}' | '\u{2028}'..='\u{202e}'
        | '\u{2060}'..='\u{206f}');
    character.is_control() || is_format
}

/// Replaces control, invisible and bidirectional characters with U+FFFD, except for line feeds.
pub fn printable(text: &str) -> String {
    let clean = |character: char| match character {
        '\n' => '\n',
        character if is_invisible(character) => '\u{fffd}',
        character => character,
    };
    text.chars().map(clean).collect()
}

/// Like `printable`, but also replaces line feeds.
pub fn one_line(text: &str) -> String {
    printable(text).replace('\n', "\u{fffd}")
}

/// Splits a message at its first semicolon, in either language.
pub fn cause_and_remedy(message: &str) -> Option<(&str, &str)> {
    message
        .split_once("; ")
        .or_else(|| message.split_once('；'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_never_reach_a_terminal() {
        assert_eq!(printable("a\u{1b}[2Jb"), "a\u{fffd}[2Jb");
    }
}
