//! `wattle billing bank`: records the payments in a bank statement, each exactly once.

use tr::tr;
use wattle_files::limits::LIST_BYTES_MAX;
use wattle_formats::keys::SigningKey;
use wattle_formats::rejection::Rejection;
use wattle_office::bank::{self, Assigned, Row, Status};
use wattle_office::layout::Attempt;
use wattle_office::plan::payment::reversal;
use wattle_reports::payment;
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::text::printable;

use super::Books;
use super::args::BankArgs;
use crate::shared::arguments::participant;
use crate::shared::changes::review::{ConfirmedAction, Consent, Gate};
use crate::shared::client::park::{Park, TREASURER_KEY};
use crate::shared::files::{layout, meter_file};
use crate::shared::terminal::doubts::Yes;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

pub(super) fn run(
    args: &BankArgs,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let bytes = meter_file::bytes(&args.file, LIST_BYTES_MAX)?;
    let (file, _) = layout::read(&bytes, &args.words, "bank", &[], park.settings, |options| {
        let file = wattle_files::bank_statement(&bytes, options)?;
        Ok(Attempt::new(file.how, file.transactions))
    })?;
    let key = park.key(TREASURER_KEY)?;
    if !args.dry_run {
        park.send_waiting(&key)?;
    }
    let mut books = Books::fetch(park, key.clone())?;
    if books.registry.billing.is_some()
        && let Some(draft) = books.client.draft(None)?
    {
        bank::add_drafts(&mut books.customers, &draft.months);
    }
    let mut assigned = Assigned::new();
    for (line, name) in &args.assign {
        if !file.iter().any(|one| one.line == *line && one.amount.0 > 0) {
            return Err(Failure::usage(
                tr!("line {} is not an incoming payment", line),
                tr!("check the line numbers with --dry-run"),
            ));
        }
        let id = (name != "ignore").then(|| participant::find(&books.registry, name));
        assigned.insert(*line, id.transpose()?);
    }
    let mut rows = bank::rows(&file, &books.customers, &assigned, park.today());
    for (line, part) in &args.part {
        let row = rows.iter_mut().find(|row| row.line == *line);
        let row = row.ok_or_else(|| tr!("line {} is not an incoming payment", line));
        row.and_then(|row| bank::split(row, *part))
            .map_err(|what| Failure::usage(what, tr!("check the line numbers with --dry-run")))?;
    }
    let payments = books
        .customers
        .iter()
        .flat_map(|customer| customer.payments());
    let mut known: Vec<u64> = payments.map(|payment| payment.leaf).collect();
    let mut last = tr!("nothing was sent");
    let is_new = |row: &Row| row.status == Status::New;
    let labels = rows
        .iter()
        .filter(|it| is_new(it))
        .map(|it| tr!("line {}", it.line));
    let gate = Gate::with_key(
        park,
        &books.registry,
        Consent::new(Yes::default(), args.dry_run),
        key.clone(),
    );
    let confirmed = gate
        .for_items(labels.collect())
        .confirm(bank::plan(&rows), output)?;
    let mut new = rows
        .iter_mut()
        .filter(|it| is_new(it))
        .zip(confirmed.into_iter().flatten());
    let sent =
        new.try_for_each(|step| record(step, &books, &key, &mut known).map(|text| last = text));
    let missing = Vec::from_iter(rows.iter().filter_map(Row::missing_fact));
    output.doubts.extend_from_slice(&missing);
    print(&rows, &books, &last, output)?;
    sent?;
    Yes::default().check(&missing)?;
    let open: Vec<&Row> = rows.iter().filter(|row| row.needs_decision()).collect();
    let next = match open.first() {
        None => return Ok(()),
        Some(first) if first.amount.0 < 0 => tr!(
            "follow the remark on line {0}, or keep the payment with --assign {0}=ignore",
            first.line
        ),
        Some(first) => tr!(
            "repeat the command with --assign {0}=TENANT, --assign {0}=ignore or \
             --part {0}=CNY, and likewise for other lines",
            first.line
        ),
    };
    let what = tr!("{n} payment needs a decision" | "{n} payments need a decision" % open.len());
    Err(Failure::new(Exit::Failure, what, next))
}

fn record(
    (row, deposit): (&mut Row, ConfirmedAction),
    books: &Books<'_>,
    key: &SigningKey,
    known: &mut Vec<u64>,
) -> Result<String, Failure> {
    let participant = row.participant.expect("a new row is matched");
    let amount = row.amount;
    let reference = payment::reference(&row.reference, Some(row.date));
    let recorded = deposit.sign(key, books.park)?;
    let refusal = recorded.outcome.first_refusal().map(|(_, item)| item.code);
    if refusal == Some(Rejection::DepositRepeated.code()) {
        row.status = Status::Duplicate;
        return Ok(recorded.staged_text());
    }
    recorded.check()?;
    let leaf = recorded.outcome.leaf + 1;
    (row.status, row.entry) = (Status::Recorded, Some(leaf));
    known.push(leaf);
    // Another computer may be importing the same statement. The later deposit yields.
    let same = books.client.references(&reference)?.moved;
    if let Some(first) = same
        .iter()
        .find(|it| it.leaf < leaf && it.amount == amount && !known.contains(&it.leaf))
    {
        books
            .park
            .submit_follow_up(key, reversal(participant, amount, leaf, row.date))?
            .check()?;
        (row.status, row.entry) = (Status::Duplicate, Some(first.leaf));
    }
    Ok(recorded.staged_text())
}

fn print(
    rows: &[Row],
    books: &Books<'_>,
    last: &str,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let mut table = Table::of([
        tr!(">Line"),
        tr!("Date"),
        tr!(">CNY"),
        tr!("Payer"),
        tr!("Customer"),
        tr!("Result"),
        tr!(">Entry"),
    ]);
    table.limit(3, 30);
    for row in rows {
        let customer = books
            .customers
            .iter()
            .find(|it| Some(it.id) == row.participant);
        let status = match row.status {
            Status::New => tr!("to record"),
            Status::Recorded => tr!("recorded now"),
            Status::Duplicate => tr!("recorded earlier"),
            Status::Outgoing => tr!("outgoing"),
            Status::Ignored => tr!("ignored"),
            Status::Unmatched => tr!("UNMATCHED"),
            Status::Conflict if row.held => tr!("HELD"),
            Status::Conflict => tr!("CHECK"),
        };
        table.row([
            row.line.to_string(),
            row.date.to_string(),
            shown::yuan(row.amount.0.into()),
            row.payer.clone(),
            customer.map(|it| it.name.clone()).unwrap_or_default(),
            status,
            wattle_words::csv::optional(row.entry),
        ]);
    }
    let new = rows
        .iter()
        .filter(|row| matches!(row.status, Status::New | Status::Recorded));
    let total = shown::money(bank::total(rows));
    output.print(&serde_json::json!({ "rows": rows }), |writer| {
        table.write(writer, &tr!("The statement has no transactions."))?;
        for (line, remark) in rows
            .iter()
            .filter_map(|row| Some((row.line, row.remark.as_ref()?)))
        {
            writeln!(writer, "{}: {}", tr!("line {}", line), printable(remark))?;
        }
        writeln!(
            writer,
            "{}\n{last}",
            tr!("New payments: {0}, totaling {1}", new.count(), total)
        )
    })
}
