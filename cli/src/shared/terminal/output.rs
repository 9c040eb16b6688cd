//! What a command prints on standard output: tables for people, JSON for programs.

mod times;

use std::io::{self, Write};

use serde::Serialize;
use serde_json::json;
use tr::tr;
use wattle_client::api::Extent;
use wattle_formats::keys::PublicKey;
use wattle_office::plan::Doubt;
use wattle_office::review::Effect;
use wattle_reports::labels::extent_text;
use wattle_words::document::{Document, Report};
use wattle_words::table::Table;

use crate::shared::terminal::failure::Failure;

/// How many digits of a key are shown, and are enough to name it.
pub(crate) const SHORT_DIGITS: usize = 8;

/// The digits by which lists show a key.
pub(crate) fn short(key: &PublicKey) -> String {
    key.to_string()[..SHORT_DIGITS].to_owned()
}

/// The last line of a report that has left out its details.
pub(crate) fn details_hint() -> String {
    tr!("For the details, add --verbose.")
}

/// The output format of a report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum ReportFormat {
    /// Tables and text
    Text,
    /// Exact values for a spreadsheet
    Csv,
    /// A printable page without scripts
    Html,
}

/// The output format of a report that has no CSV form.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum PageFormat {
    /// Tables and text
    Text,
    /// A printable page without scripts
    Html,
}

/// Standard output, as a table and sentences or as one JSON document.
pub(crate) struct Output<'a> {
    json: bool,
    is_verbose: bool,
    has_printed: bool,
    /// The park's UTC offset, if JSON shows times beside interval numbers.
    times_offset: Option<i16>,
    writer: Box<dyn Write + 'a>,
    /// The doubts that did not stop the command.
    pub(crate) doubts: Vec<Doubt>,
    /// The effect of the reviewed change on the bills, if it was calculated.
    pub(crate) effect: Option<Effect>,
}

impl<'a> Output<'a> {
    /// Writes to `writer`.
    pub(crate) fn new(json: bool, writer: impl Write + 'a) -> Output<'a> {
        let writer = Box::new(writer);
        Output {
            json,
            is_verbose: false,
            has_printed: false,
            times_offset: None,
            writer,
            doubts: Vec::new(),
            effect: None,
        }
    }

    /// Makes reports print their details too.
    pub(crate) fn verbose(self, is_verbose: bool) -> Output<'a> {
        Output { is_verbose, ..self }
    }

    /// Makes JSON show the park time beside each interval number.
    pub(crate) fn show_times(&mut self, utc_offset_minutes: i16) {
        self.times_offset = Some(utc_offset_minutes);
    }

    /// Whether `--verbose` was given.
    pub(crate) fn is_verbose(&self) -> bool {
        self.is_verbose
    }

    /// Whether `--json` was given.
    pub(crate) fn is_json(&self) -> bool {
        self.json
    }

    /// Refuses `--json` beside another format that was asked for.
    pub(crate) fn check_format(&self, is_other: bool) -> Result<(), Failure> {
        if self.json && is_other {
            Err(Failure::usage(
                tr!("--json cannot be combined with --format"),
                tr!("use only one of them"),
            ))
        } else {
            Ok(())
        }
    }

    /// Prints `value` with `--json`, and otherwise the text. A JSON object includes any doubts
    /// and the effect on the bills.
    pub(crate) fn print<T: Serialize + ?Sized>(
        &mut self,
        value: &T,
        text: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> Result<(), Failure> {
        self.has_printed = true;
        let has_additions =
            !self.doubts.is_empty() || self.effect.is_some() || self.times_offset.is_some();
        if self.json && has_additions {
            let mut value = self.with_times(value)?;
            let doubts = Some(std::mem::take(&mut self.doubts)).filter(|it| !it.is_empty());
            if let Some(object) = value.as_object_mut() {
                object.extend(doubts.map(|it| ("doubts".to_owned(), json!(it))));
                object.extend(
                    self.effect
                        .take()
                        .map(|it| ("effect".to_owned(), json!(it))),
                );
            }
            writeln!(self.writer, "{value:#}")?;
        } else if self.json {
            serde_json::to_writer_pretty(&mut self.writer, value).map_err(io::Error::from)?;
            writeln!(self.writer)?;
        } else {
            text(&mut self.writer)?;
        }
        Ok(())
    }

    /// Prints a report as JSON or in `format`.
    pub(crate) fn report(
        &mut self,
        report: &(impl Report + Serialize),
        format: ReportFormat,
    ) -> Result<(), Failure> {
        self.print(report, |writer| match format {
            ReportFormat::Text => report.document().write_text(writer),
            ReportFormat::Csv => report.write_csv(writer),
            ReportFormat::Html => report.document().write_html(writer),
        })
    }

    /// Prints `value` as JSON, or its document in `format`.
    pub(crate) fn document(
        &mut self,
        value: &impl Serialize,
        document: &Document,
        format: PageFormat,
    ) -> Result<(), Failure> {
        self.print(value, |writer| match format {
            PageFormat::Text => document.write_text(writer),
            PageFormat::Html => document.write_html(writer),
        })
    }

    /// Prints `value` as JSON, or a table above the extent of the ledger that it reflects.
    pub(crate) fn listing(
        &mut self,
        value: &impl Serialize,
        table: &Table,
        if_empty: &str,
        log: &Extent,
    ) -> Result<(), Failure> {
        self.print(value, |writer| {
            table.write(writer, if_empty)?;
            writeln!(writer, "{}", extent_text(log))
        })
    }

    /// Prints one line of a stream: compact JSON with `--json`, and otherwise the text.
    pub(crate) fn line(&mut self, value: &impl Serialize, text: &str) -> Result<(), Failure> {
        if self.json {
            let value = self.with_times(value)?;
            writeln!(self.writer, "{value}")?;
        } else {
            wattle_words::terminal::line(&mut self.writer, text)?;
        }
        Ok(self.writer.flush()?)
    }

    /// Prints one state of something that is followed: a line of JSON, or else the text.
    pub(crate) fn update(
        &mut self,
        value: &impl Serialize,
        text: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> Result<(), Failure> {
        if self.json {
            return self.line(value, "");
        }
        text(&mut self.writer)?;
        Ok(self.writer.flush()?)
    }

    fn with_times<T: Serialize + ?Sized>(&self, value: &T) -> io::Result<serde_json::Value> {
        let mut value = serde_json::to_value(value)?;
        if let Some(offset) = self.times_offset {
            times::add(&mut value, offset);
        }
        Ok(value)
    }

    /// Gives a script the doubts that stopped its command, unless it has got a result.
    pub(crate) fn print_stop(&mut self, failure: &Failure) -> Result<(), Failure> {
        if let Failure::Described(told) = failure
            && !told.doubts.is_empty()
            && !self.has_printed
        {
            self.doubts.retain(|doubt| !told.doubts.contains(doubt));
            self.doubts.extend_from_slice(&told.doubts);
            self.print(&json!({}), |_| Ok(()))?;
        }
        Ok(self.writer.flush()?)
    }

    /// Flushes the output.
    pub(crate) fn finish(mut self) -> Result<(), Failure> {
        Ok(self.writer.flush()?)
    }
}
