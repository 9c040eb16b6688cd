//! CSV output (RFC 4180) for spreadsheets and databases.

use std::io::{self, Write};

use wattle_market::interval::Timestamp;
use wattle_words::csv::{Writer, text};
use wattle_words::{moment, shown};

use super::{Cell, Column, Form, Row, Value};

/// A file with one header line. Lines end as RFC 4180 says, with CR LF.
pub struct CsvWriter<W: Write> {
    columns: Vec<Column>,
    file: Writer<W>,
}

impl<W: Write> CsvWriter<W> {
    /// Writes the header.
    pub fn new(columns: &[Column], file: W) -> io::Result<CsvWriter<W>> {
        let mut file = Writer::crlf(file);
        file.row(columns.iter().map(|column| column.name))?;
        Ok(CsvWriter {
            columns: columns.to_vec(),
            file,
        })
    }

    /// Writes a row, which has a cell for each column.
    pub fn row(&mut self, row: Row) -> io::Result<()> {
        assert_eq!(row.len(), self.columns.len(), "one cell for each column");
        let cells = self.columns.iter().zip(&row);
        self.file
            .row(cells.map(|(column, cell)| field(column.form, cell)))
    }

    /// Flushes and returns the output.
    pub fn finish(self) -> io::Result<W> {
        self.file.finish()
    }
}

fn field(form: Form, cell: &Cell) -> String {
    match (form, cell) {
        (_, None) => String::new(),
        (Form::Decimal(decimals) | Form::Wide(decimals), Some(Value::Wide(number))) => {
            shown::fixed(*number, decimals.into())
        }
        (_, Some(Value::Wide(number))) => number.to_string(),
        (_, Some(Value::Flag(flag))) => flag.to_string(),
        (Form::Decimal(decimals) | Form::Wide(decimals), Some(Value::Number(number))) => {
            shown::fixed(*number, decimals.into())
        }
        (Form::Utc, Some(Value::Number(number))) => utc(*number),
        (_, Some(Value::Number(number))) => number.to_string(),
        (Form::Text, Some(Value::Words(words))) => text(words),
        (_, Some(Value::Words(words))) => words.clone(),
    }
}

/// ISO 8601, with milliseconds only if they are not zero.
fn utc(milliseconds: i64) -> String {
    let Ok(milliseconds) = u64::try_from(milliseconds) else {
        return milliseconds.to_string();
    };
    let text = moment::time_text(Timestamp(milliseconds), 0);
    match (text.strip_suffix("+00:00"), milliseconds % 1_000) {
        (Some(text), 0) => format!("{text}Z"),
        (Some(text), rest) => format!("{text}.{rest:03}Z"),
        (None, _) => text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn csv_amounts_are_written_with_all_their_decimals() {
        for (number, decimals, text) in [
            (12_500, 3, "12.500"),
            (-1, 9, "-0.000000001"),
            (0, 6, "0.000000"),
            (i64::MIN, 9, "-9223372036.854775808"),
        ] {
            assert_eq!(shown::fixed(number, decimals), text);
        }
    }

    #[test]
    fn csv_timestamps_are_written_in_iso_8601() {
        assert_eq!(utc(1_782_835_200_000), "2026-06-30T16:00:00Z");
        assert_eq!(utc(1_782_835_200_040), "2026-06-30T16:00:00.040Z");
    }

    #[test]
    fn user_text_in_csv_is_quoted_and_escaped_against_formula_injection() {
        let field = |form, words: &str| {
            let mut writer = Writer::lf(Vec::new());
            writer
                .row([field(form, &Some(Value::Words(words.to_owned())))])
                .unwrap();
            String::from_utf8(writer.finish().unwrap())
                .unwrap()
                .trim_end()
                .to_owned()
        };
        for (words, text) in [
            ("mill", "mill"),
            ("a, b", "\"a, b\""),
            ("the \"mill\"", "\"the \"\"mill\"\"\""),
            ("two\nlines", "\"two\nlines\""),
            ("=1+1", "'=1+1"),
            ("+86", "'+86"),
            ("-x", "'-x"),
            ("@SUM(A1)", "'@SUM(A1)"),
            ("＝SUM(A1)", "'＝SUM(A1)"),
            ("\u{1b}[31mred", "\u{fffd}[31mred"),
            ("'quoted", "''quoted"),
            (
                "=HYPERLINK(\"x\",\"y\")",
                "\"'=HYPERLINK(\"\"x\"\",\"\"y\"\")\"",
            ),
            ("轧钢", "轧钢"),
        ] {
            assert_eq!(field(Form::Text, words), text);
        }
        assert_eq!(field(Form::Label, "-"), "-");
        assert_eq!(super::field(Form::Text, &None), "");
    }
}
