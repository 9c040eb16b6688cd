//! `wattle billing sheet`: registers a billing sheet's new rows, records its readings, and compares
//! its amounts with the draft.

use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_client::api::Registry;
use wattle_files::limits::LIST_BYTES_MAX;
use wattle_files::sheet::{self, BillingSheet, SheetRole};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::MeterId;
use wattle_market::interval::LocalMonth;
use wattle_office::billing_sheet::{Conversion, ConvertedRow, RowStatus, SheetAmounts, SheetStep};
use wattle_office::entry::task;
use wattle_office::layout::Attempt;
use wattle_office::review::Confirmed;
use wattle_office::{Fields, directory};
use wattle_reports::comparison::Comparison;
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::terminal::paragraph;
use wattle_words::text::printable;

use super::args::SheetArgs;
use crate::shared::changes::replacement::sign_as_offices;
use crate::shared::changes::review::Gate;
use crate::shared::client::accounts;
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::client::records::with_records;
use crate::shared::files::settings::Settings;
use crate::shared::files::{layout, meter_file};
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use crate::shared::terminal::question;

#[derive(Debug, Serialize)]
struct Report {
    month: LocalMonth,
    dry_run: bool,
    /// The rows as they were before anything was signed.
    rows: Vec<ReportedRow>,
    /// The hand-read meters that have no row.
    missing: Vec<MeterId>,
    /// The number of actions that were signed, or would be next.
    actions: usize,
    /// Null without a draft, or while a dry run has something to sign.
    comparison: Option<Comparison>,
    /// The command that gives the park's tariff the prices in the rows of a meter's bands.
    #[serde(skip)]
    tariff_command: Option<String>,
}

#[derive(Debug, Serialize)]
struct ReportedRow {
    line: u64,
    name: String,
    kind: &'static str,
    /// The tenant who is billed for it.
    payer: Option<String>,
    is_new: bool,
    meter: Option<MeterId>,
    energy_wh: Option<i128>,
}

/// The command's input, with the key that signs for it.
struct Import<'a> {
    args: &'a SheetArgs,
    sheet: BillingSheet,
    park: Park<'a>,
    key: SigningKey,
}

pub(super) fn run(
    args: &SheetArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let (sheet, words) = read(args, &args.words, settings)?;
    let mut import = Import {
        args,
        sheet,
        key: park.key(REGISTRAR_KEY)?,
        park,
    };

    let registry = import.park.registry()?;
    let answers = import.ask(&registry)?;
    if !answers.is_empty() {
        import.sheet = read(args, &[words, answers].concat(), settings)?.0;
    }
    let conversion = import.convert(&registry)?;
    import.show(&conversion, &registry)?;

    let mut report = Report::of(&conversion, args);
    let mut step = import.sign_next(&conversion, &registry, output)?;
    report.actions = step.plan.actions.len();
    // A corrected payer comes first, then the rows' terms, and then the readings.
    for _ in 0..2 {
        if step.registers && !args.consent.dry_run {
            let registry = import.park.registry()?;
            step = import.sign_next(&import.convert(&registry)?, &registry, output)?;
            report.actions += step.plan.actions.len();
        }
    }
    if let Some(amounts) = conversion.amounts()
        && (!args.consent.dry_run || report.actions == 0)
    {
        report.comparison = import.compare(&amounts)?;
    }

    output.print(&report, |writer| report.write(writer))?;
    check_readings(&step, &conversion)
}

/// Returns the sheet, and all options with which it was read.
fn read(
    args: &SheetArgs,
    words: &[String],
    settings: &Settings,
) -> Result<(BillingSheet, Vec<String>), Failure> {
    let bytes = meter_file::bytes(&args.file, LIST_BYTES_MAX)?;
    layout::read(
        &bytes,
        words,
        layout::BILLING_SHEET,
        &[],
        settings,
        |options| {
            let sheet = sheet::read(&bytes, options)?;
            let columns = sheet
                .columns
                .iter()
                .filter(|it| it.role != Some(SheetRole::Ignore));
            let roles = columns.filter_map(|column| {
                let factor = column.factor.as_ref().map(|factor| format!(" × {factor}"));
                let label = column.role?.label() + &factor.unwrap_or_default();
                Some(format!("{:?}: {label}", column.header))
            });
            let mut attempt = Attempt::new(sheet.how.iter().cloned().chain(roles).collect(), sheet);
            attempt.unresolved = attempt.content.questions();
            Ok(attempt)
        },
    )
}

impl Import<'_> {
    fn convert<'a>(&'a self, registry: &'a Registry) -> Result<Conversion<'a>, Failure> {
        let office = self.park.office(registry);
        let converted = with_records(&self.park, registry, &self.key, |it| {
            Conversion::of(&self.sheet, office, it)
        });
        Ok(converted??)
    }

    /// Asks a terminal about the reading day and each unclear payer, and returns the answers as
    /// options.
    fn ask(&self, registry: &Registry) -> Result<Vec<String>, Failure> {
        let settings = self.park.settings;
        if self.args.consent.yes.is_given() || !question::is_possible(settings) {
            return Ok(Vec::new());
        }

        let conversion = self.convert(registry)?;
        let unclear = conversion
            .rows
            .iter()
            .filter(|row| row.question().is_some());
        let ask = |row: &ConvertedRow<'_>| {
            let choices = row.choices.iter();
            let choices = Vec::from_iter(choices.map(|choice| (printable(&choice.label), choice)));
            let text = printable(&on_line(row, row.problem.as_deref().unwrap_or_default()));
            let chosen = question::choose(settings, &text, &choices);
            let unanswered = || Failure::usage(tr!("the file was not used"), remedy(row));
            Ok(chosen.ok_or_else(unanswered)?.option.clone())
        };
        let day = conversion.missing_reading_day().and_then(|_| {
            let days = conversion.reading_days();
            let choices = Vec::from_iter(days.iter().map(|day| (day.label.clone(), day)));
            let chosen = question::choose(settings, &tr!("When are the meters read?"), &choices);
            Some(Ok(chosen?.option.clone()))
        });
        day.into_iter().chain(unclear.map(ask)).collect()
    }

    /// Shows what each row is, and stops if one needs an answer.
    fn show(&self, conversion: &Conversion<'_>, registry: &Registry) -> Result<(), Failure> {
        inform!(
            "{}",
            tr!(
                "Sheet for {0}, read at {1}",
                conversion.month(),
                conversion.read_at_text()
            )
        );
        let mut table = Table::of([
            tr!(">Line"),
            tr!("Name"),
            tr!("This row is"),
            ">kWh".to_owned(),
        ]);
        for row in &conversion.rows {
            let kind = match row.payer() {
                Some(payer) if payer != row.source.name() => tr!("Billed to {}", payer),
                _ => row.kind.label(),
            };
            let kind = match row.status {
                RowStatus::New | RowStatus::Successor => tr!("{}, new", kind),
                _ => kind,
            };
            let energy = row.energy.map(shown::short_kwh).unwrap_or_default();
            table.row([
                row.source.line.to_string(),
                row.source.name().to_owned(),
                kind,
                energy,
            ]);
        }
        table.write(&mut io::stderr(), "")?;

        let office = self.park.office(registry);
        let of_rows = conversion
            .rows
            .iter()
            .flat_map(|row| row.notes.iter().map(move |it| on_line(row, it)));
        let missing = conversion.missing.iter().map(|absent| {
            tr!(
                "{} has no row, so its energy is estimated.",
                directory::label(absent.0, office.now, office)
            )
        });
        for note in conversion
            .notes
            .iter()
            .cloned()
            .chain(of_rows)
            .chain(missing)
        {
            inform!("{}", tr!("note: {}", note));
        }

        let rows = conversion
            .rows
            .iter()
            .filter(|row| row.question().is_none());
        let open = rows.filter_map(|row| Some((on_line(row, row.problem.as_ref()?), remedy(row))));
        stop_at(open.collect(), Exit::Usage)?;
        self.args.consent.yes.check(&conversion.missing_facts())
    }

    /// Plans the next step, and signs it once its doubts are answered.
    fn sign_next(
        &self,
        conversion: &Conversion<'_>,
        registry: &Registry,
        output: &mut Output<'_>,
    ) -> Result<SheetStep, Failure> {
        let consent = self.args.consent;
        let mut fields = Fields::default().with("read", self.args.read.name());
        let mut step = self.plan(conversion, &fields, registry)?;

        let open = Vec::from_iter(
            step.readings
                .iter()
                .map(|it| &it.1)
                .filter(|it| it.needs_decision()),
        );
        if !open.is_empty() {
            let doubts = Vec::from_iter(open.iter().flat_map(|it| it.doubts.clone()));
            consent.confirm(&doubts, self.park.settings)?;
            output.doubts.extend(doubts);
            for row in open {
                let reason = self.args.replace.as_deref().unwrap_or_default();
                fields = fields.with(
                    &format!("checked:{}", row.title),
                    Confirmed::of(&row.doubts),
                );
                fields = fields.with(&format!("reason:{}", row.title), reason);
            }
            step = self.plan(conversion, &fields, registry)?;
        }
        if let Some(problem) = &step.problem {
            return Err(Failure::usage(
                problem,
                tr!("correct the sheet, or describe it with --as"),
            ));
        }

        let mut gate = Gate::with_key(&self.park, registry, consent, self.key.clone());
        if conversion.rows.iter().any(|it| it.status == RowStatus::New) {
            gate = gate.with_question(tr!(
                "A meter's kind cannot be changed later. Register these meters?"
            ));
        }
        let confirmed = gate.confirm(step.plan.clone(), output)?;
        sign_as_offices(&confirmed.unwrap_or_default(), &self.park, registry)?;
        Ok(step)
    }

    fn plan(
        &self,
        conversion: &Conversion<'_>,
        fields: &Fields,
        registry: &Registry,
    ) -> Result<SheetStep, Failure> {
        let office = self.park.office(registry);
        let waiting = self
            .park
            .private_client(self.key.clone())
            .requests()?
            .requests;
        let waiting = Vec::from_iter(waiting.iter().map(|it| &it.request));

        with_records(&self.park, registry, &self.key, |of_lists| {
            let check = &mut |list: &Fields| task::check(list, office, of_lists);
            with_records(&self.park, registry, &self.key, |records| {
                conversion.next_step(fields, &waiting, check, records)
            })
        })?
    }

    fn compare(&self, amounts: &SheetAmounts) -> Result<Option<Comparison>, Failure> {
        let registry = self.park.registry()?;
        let office = self.park.office(&registry);
        let client = self.park.private_client(self.key.clone());
        let Some(draft) = client.draft(None)? else {
            return Ok(None);
        };

        let customers = accounts::customers(&client, office)?;
        Ok(Some(amounts.compare(&draft, &customers, office)))
    }
}

fn on_line(row: &ConvertedRow<'_>, text: &str) -> String {
    format!("{}: {text}", tr!("line {}", row.source.line))
}

/// The options that answer a row's problem.
fn remedy(row: &ConvertedRow<'_>) -> String {
    let flag = |answer: &str| shown::option("as", row.option(answer));
    match (row.status, row.meter) {
        _ if row.plant_rating() == Some(None) => {
            tr!(
                "add {0}, with the plant's own rating, or {1} if the row is a tenant's",
                flag("500kW"),
                flag("tenant")
            )
        }
        (RowStatus::Renamed, Some(meter)) => {
            tr!(
                "add {0} for a new tenant, or {1} for the same one",
                flag("successor"),
                flag(&format!("#{meter}"))
            )
        }
        _ => tr!(
            "correct the cell, or leave the row out with {}",
            flag("omitted")
        ),
    }
}

/// The command that records a replacement, from the fields of its form.
fn replacement_command(form: &Fields) -> String {
    let field = |name| shown::value(form.get(name).unwrap_or_default());
    format!(
        "wattle registrar meter-replace --meter {} --interval {} --last {}kWh --start {}kWh --ratio {}",
        field("meter"),
        shown::value(form.get("at").unwrap_or("TIME")),
        shown::value(form.get("last").unwrap_or("N")),
        field("start"),
        field("ratio")
    )
}

/// Fails if a reading was left out.
fn check_readings(step: &SheetStep, conversion: &Conversion<'_>) -> Result<(), Failure> {
    let is_unrecorded = |row: &&ConvertedRow<'_>| {
        step.readings
            .iter()
            .all(|(line, _)| *line != row.source.line)
    };
    let replaced = conversion.rows.iter().filter(is_unrecorded).filter_map(|row| {
        let command = replacement_command(row.replacement.as_ref()?);
        let what = tr!("the reading of {} is below the recorded one", row.source.name());
        let next = tr!(
            "correct the cell. If the meter was replaced, check the old meter's last reading, run \
             this, and import the sheet again: {}",
            command
        );
        Some((on_line(row, &what), next))
    });
    let stopped = step.readings.iter().filter_map(|(line, row)| {
        let what = format!(
            "{}, {}: {}",
            tr!("line {}", line),
            row.name,
            row.stop.as_ref()?.text
        );
        Some(match row.can_replace {
            true => (what, tr!("if the sheet is right, add --replace REASON")),
            false => (what, tr!("correct the cell")),
        })
    });
    stop_at(stopped.chain(replaced).collect(), Exit::Failure)
}

/// Prints all problems with their remedies but the last, which is the failure.
fn stop_at(mut problems: Vec<(String, String)>, exit: Exit) -> Result<(), Failure> {
    let Some((what, next)) = problems.pop() else {
        return Ok(());
    };
    for (what, next) in problems {
        inform!("{what}\n{}{next}", tr!("  next: "));
    }
    Err(Failure::new(exit, what, next))
}

impl Report {
    fn of(conversion: &Conversion<'_>, args: &SheetArgs) -> Report {
        let row = |row: &ConvertedRow<'_>| ReportedRow {
            line: row.source.line,
            name: row.source.name().to_owned(),
            kind: row.kind.word(),
            payer: row.payer().map(str::to_owned),
            is_new: row.status == RowStatus::New,
            meter: row.meter,
            energy_wh: row.energy,
        };
        Report {
            month: conversion.month(),
            dry_run: args.consent.dry_run,
            rows: conversion.rows.iter().map(row).collect(),
            missing: conversion.missing.iter().map(|it| it.0).collect(),
            actions: 0,
            comparison: None,
            tariff_command: conversion.band_prices().map(|prices| {
                let month = conversion.month();
                format!("wattle registrar tariff set 1 --price {prices} --from {month}-01 --reason {month}")
            }),
        }
    }

    fn write(&self, writer: &mut dyn Write) -> io::Result<()> {
        let outcome = match (self.actions, self.dry_run) {
            (0, _) => tr!("There is nothing new to record."),
            (_, true) => tr!("Nothing was signed, because this is a dry run."),
            _ => tr!("The sheet for {} is recorded.", self.month),
        };
        paragraph(writer, &outcome)?;

        let Some(comparison) = &self.comparison else {
            return Ok(());
        };
        paragraph(writer, &comparison.verdict())?;
        comparison.table().write(writer, "")?;
        for text in comparison.failures().iter().chain(comparison.notes()) {
            paragraph(writer, text)?;
        }
        if let Some(offer) = comparison.fee_offer() {
            let flags = offer
                .options
                .iter()
                .map(|option| shown::option("as", option));
            paragraph(writer, &offer.text)?;
            writeln!(
                writer,
                "{}",
                tr!("To do that, repeat this command with these options:")
            )?;
            writeln!(writer, "  {}", Vec::from_iter(flags).join(" "))?;
        } else if comparison.counts().1 > 0 {
            paragraph(
                writer,
                &tr!(
                    "The utility's bill can change the prices and shared costs. Repeat this command \
                 after wattle treasurer bill record."
                ),
            )?;
            if let Some(command) = &self.tariff_command {
                let text = tr!(
                    "Rows with a price for each band pay the park's tariff. To give it the sheet's \
                     prices instead, run:"
                );
                paragraph(writer, &text)?;
                writeln!(writer, "  {command}")?;
            }
        }
        Ok(())
    }
}
