//! Text that fits a terminal.

use std::io::{self, Write};

use unicode_width::UnicodeWidthStr;

use crate::text::printable;

/// Columns of a terminal that a text takes: Chinese characters take two.
pub fn width(text: &str) -> usize {
    text.width()
}

/// Appends spaces until the text takes at least `columns` columns of a terminal.
pub fn padded(text: &str, columns: usize) -> String {
    text.to_owned() + &" ".repeat(columns.saturating_sub(width(text)))
}

/// A text in so many columns of a terminal at most; what is cut off leaves a mark.
pub fn shortened(text: &str, columns: usize) -> String {
    if width(text) <= columns {
        return text.to_owned();
    }
    let mut short = String::new();
    for character in text.chars() {
        let longer = format!("{short}{character}");
        if width(&longer) >= columns {
            break;
        }
        short = longer;
    }
    short.push('…');
    short
}

/// Columns of a terminal that nobody made wider.
const COLUMNS: usize = 80;

/// Writes a sentence or more in lines that fit a terminal. A line begins with as many blanks as the
/// text does, and Chinese breaks between any two characters.
pub fn paragraph(writer: &mut dyn Write, text: &str) -> io::Result<()> {
    let text = printable(text);
    text.split('\n').try_for_each(|one| wrapped(writer, one))
}

fn wrapped(writer: &mut dyn Write, text: &str) -> io::Result<()> {
    let indent = " ".repeat(text.len() - text.trim_start().len());
    let mut line = indent.clone();
    for piece in pieces(text.trim()) {
        let is_full = width(&line) + width(piece.trim_end()) > COLUMNS;
        if is_full && line.len() > indent.len() {
            writeln!(writer, "{}", line.trim_end())?;
            line.clone_from(&indent);
        }
        line.push_str(piece);
    }
    writeln!(writer, "{}", line.trim_end())
}

/// Writes a text as it is but for what would command a terminal: people copy names, hashes and
/// paths, which must not be broken.
pub fn line(writer: &mut dyn Write, text: &str) -> io::Result<()> {
    writeln!(writer, "{}", printable(text))
}

/// What may stand alone on a line, with the blanks behind it.
fn pieces(text: &str) -> Vec<&str> {
    let (mut pieces, mut begin) = (Vec::new(), 0);
    let mut characters = text.char_indices().peekable();
    while let Some((place, character)) = characters.next() {
        let end = place + character.len_utf8();
        let Some((_, next)) = characters.peek() else {
            break;
        };
        let is_wide = |character: char| width(character.encode_utf8(&mut [0; 4])) == 2;
        // Nothing that ends a sentence begins a line.
        let is_mark = matches!(
            next,
            '，' | '。' | '；' | '：' | '、' | '）' | '”' | ')' | '.' | ','
        );
        let breaks = character == ' ' && *next != ' '
            || (is_wide(character) || is_wide(*next))
                && !is_mark
                && character != '（'
                && *next != ' ';
        if breaks {
            pieces.push(&text[begin..end]);
            begin = end;
        }
    }
    pieces.push(&text[begin..]);
    pieces
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_text_is_cut_by_its_columns() {
        assert_eq!(shortened("office", 6), "office");
        assert_eq!(shortened("offices", 6), "offic…");
        assert_eq!(shortened("轧钢轧钢", 6), "轧钢…");
    }

    #[test]
    fn paragraphs_fit_a_terminal_and_lose_nothing() {
        let wrapped = |text: &str| {
            let mut bytes = Vec::new();
            paragraph(&mut bytes, text).unwrap();
            String::from_utf8(bytes).unwrap()
        };
        let english = "  One two three. ".repeat(12);
        let text = wrapped(&english);
        assert!(text.lines().count() > 2);
        assert!(text.lines().all(|line| width(line) <= 80 && line.starts_with("  O")
            || line.starts_with("  t")), "{text}");
        let chinese = "结算后，电量以表计为准。".repeat(9);
        let text = wrapped(&chinese);
        assert_eq!(text.replace('\n', ""), chinese);
        for line in text.lines() {
            assert!(
                width(line) <= 82 && !line.starts_with(['，', '。']),
                "{line}"
            );
        }
        assert_eq!(wrapped("short"), "short\n");
    }
}
