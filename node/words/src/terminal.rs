//! Text that fits a terminal.

use std::io::{self, Write};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

use unicode_width::UnicodeWidthStr;

use crate::shown::needs_no_quotes;
use crate::text::printable;

/// The display width of a text in terminal columns. Chinese characters take two.
pub fn width(text: &str) -> usize {
    text.width()
}

/// Appends spaces until the text takes at least `columns` columns of a terminal.
pub fn padded(text: &str, columns: usize) -> String {
    text.to_owned() + &" ".repeat(columns.saturating_sub(width(text)))
}

/// Truncates a text to at most `columns` terminal columns, with an ellipsis if it was cut.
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

/// The default terminal width.
pub(crate) const COLUMNS: usize = 80;

static FITS_TABLES: AtomicBool = AtomicBool::new(false);

/// Makes this process wrap the cells of tables that are too wide. Call it only if the output is a
/// terminal, because a script expects one line for each row.
pub fn fit_tables() {
    FITS_TABLES.store(true, Ordering::Relaxed);
}

pub(crate) fn fits_tables() -> bool {
    FITS_TABLES.load(Ordering::Relaxed)
}

/// Writes text wrapped to the terminal width. Continuation lines keep the text's indentation, and
/// Chinese can break between any two characters.
pub fn paragraph(writer: &mut dyn Write, text: &str) -> io::Result<()> {
    let text = printable(text);
    text.split('\n').try_for_each(|one| wrapped(writer, one))
}

fn wrapped(writer: &mut dyn Write, text: &str) -> io::Result<()> {
    let indent = " ".repeat(text.len() - text.trim_start().len());
    let lines = wrap(text.trim(), COLUMNS.saturating_sub(indent.len()));
    lines
        .iter()
        .try_for_each(|line| writeln!(writer, "{}", format!("{indent}{line}").trim_end()))
}

/// Breaks a text between words. A word that is wider than `columns` gets a line of its own.
pub(crate) fn wrap(text: &str, columns: usize) -> Vec<String> {
    let mut lines = Vec::new();
    let mut line = String::new();
    for piece in split_at_line_breaks(text) {
        if width(&line) + width(piece.trim_end()) > columns && !line.trim().is_empty() {
            lines.push(std::mem::take(&mut line).trim_end().to_owned());
        }
        line.push_str(piece);
    }
    lines.push(line.trim_end().to_owned());
    lines
}

/// Wraps each line of a message. Where two spaces separate a label from its value, the value keeps
/// its column. A command stays on one line, so that it can be copied.
pub fn fitted(message: &str) -> String {
    let fit = |line: &str| {
        let mut parts = line.splitn(2, [':', '：']).map(str::trim_start);
        let is_command = parts.any(|it| it.starts_with("wattle ") || it.starts_with("sudo "));
        if is_command || width(line) <= COLUMNS {
            return line.to_owned();
        }

        let text = line.trim_start();
        let value = text.split_once("  ").map(|(_, value)| value.trim_start());
        let value = value.filter(|it| width(line) - width(it) <= COLUMNS / 2);
        let head = &line[..line.len() - value.unwrap_or(text).len()];
        let indent = width(head) + if value.is_some() { 0 } else { 2 };
        let lines = wrap(&line[head.len()..], COLUMNS.saturating_sub(indent));
        head.to_owned() + &lines.join(&format!("\n{}", " ".repeat(indent)))
    };
    Vec::from_iter(message.split('\n').map(fit)).join("\n")
}

/// Writes a line without wrapping, so that names, hashes and paths can be copied. Control
/// characters are replaced.
pub fn line(writer: &mut dyn Write, text: &str) -> io::Result<()> {
    writeln!(writer, "{}", printable(text))
}

/// Where a text has the values of long flags, which a line break would change when they are pasted.
fn flag_values(text: &str) -> Vec<Range<usize>> {
    let value_after = |(flag, _)| {
        let name_length =
            text[flag..].find(|sign: char| !sign.is_ascii_lowercase() && sign != '-')?;
        let value = text[flag + name_length..].strip_prefix(' ')?;
        let start = text.len() - value.len();

        let mut is_quoted = false;
        let mut is_escaped = false;
        let is_end = |sign: char| {
            let was_escaped = std::mem::replace(&mut is_escaped, sign == '\\' && !is_quoted);
            is_quoted ^= sign == '\'' && !was_escaped;
            !is_quoted && !"'\\".contains(sign) && !needs_no_quotes(sign)
        };
        // Chinese after a flag is the sentence's next word.
        let is_value = value.starts_with(|sign: char| sign.is_ascii());
        is_value.then(|| start..start + value.find(is_end).unwrap_or(value.len()))
    };
    text.match_indices("--").filter_map(value_after).collect()
}

/// Splits text at the allowed line breaks. Each piece keeps its trailing spaces.
fn split_at_line_breaks(text: &str) -> Vec<&str> {
    let values = flag_values(text);
    let mut pieces = Vec::new();
    let mut begin = 0;
    let mut characters = text.char_indices().peekable();
    while let Some((place, character)) = characters.next() {
        let end = place + character.len_utf8();
        let Some((_, next)) = characters.peek() else {
            break;
        };
        let is_wide = |character: char| width(character.encode_utf8(&mut [0; 4])) == 2;
        // A line must not start with closing punctuation.
        let is_mark = matches!(
            next,
            '，' | '。' | '；' | '：' | '、' | '）' | '”' | ')' | '.' | ','
        );
        let breaks = character == ' ' && *next != ' '
            || (is_wide(character) || is_wide(*next))
                && !is_mark
                && character != '（'
                && *next != ' ';
        let is_in_value = values
            .iter()
            .any(|value| value.start < end && end < value.end);
        if !is_in_value && breaks {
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
    fn long_text_is_truncated_by_display_width() {
        assert_eq!(shortened("office", 6), "office");
        assert_eq!(shortened("offices", 6), "offic…");
        assert_eq!(shortened("轧钢轧钢", 6), "轧钢…");
    }

    #[test]
    fn a_long_value_keeps_its_column_and_its_words() {
        let message = format!("Lowest price   {}", "word ".repeat(20).trim());
        let expected = format!(
            "Lowest price   {}\n{:15}{}",
            "word ".repeat(13).trim(),
            "",
            "word ".repeat(7).trim()
        );
        assert_eq!(fitted(&message), expected);
    }

    #[test]
    fn value_of_a_flag_is_never_broken() {
        for value in [r"'sheet=mill'\''s own June'", "sheet=六月电费"] {
            let lines = wrap(&format!("choose with --as {value}, or --yes 接受缺口"), 4);
            assert!(lines.contains(&format!("{value},")), "{lines:?}");
            assert_eq!(lines.last().unwrap(), "缺口");
        }
    }

    #[test]
    fn paragraphs_wrap_at_80_columns_without_losing_text() {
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
