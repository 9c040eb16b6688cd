//! A statement for a spreadsheet: one line for each point and interval
//! (docs/reference/statement-csv.md has the columns).

use std::io::{self, Write};

use wattle_client::api::{Day, Posting, RunLine, SettledLine, Standing};
use wattle_market::settlement::PostingKind;
use wattle_market::units::WattHours;
use wattle_words::{csv, moment};

use super::{Account, is_unposted};
use crate::daily::{SPREADSHEET_COLUMNS, spreadsheet_cells};

/// Names of the columns, in order.
const COLUMNS: &str = "\
    entry,interval,start,participant,point,substituted,used_wh,generated_wh,surplus_wh,\
    need_wh,contracted_wh,deviation_wh,pool_sold_wh,pool_bought_wh,received_wh,from_grid_wh,\
    to_grid_wh,retail_ucny_per_kwh,forward_ncny,pool_ncny,grid_ncny,balancing_ncny,\
    wheeling_ncny,replacement_ncny,credit_ncny,grid_alone_ncny,certificates_issued_wh,\
    certificates_self_used_wh,certificates_sent_wh,certificates_kept_wh,\
    certificates_cancelled_wh,run,adjusted_entry,initial_credit_ncny,adjusted_forward_ncny,\
    adjusted_pool_ncny,adjusted_grid_ncny,adjusted_balancing_ncny,adjusted_wheeling_ncny,\
    adjusted_replacement_ncny,adjusted_credit_ncny,stage";

pub(super) fn write(writer: &mut dyn Write, account: &Account) -> io::Result<()> {
    let mut csv = csv::Writer::lf(writer);
    csv.row(
        COLUMNS
            .split(',')
            .chain(["date", "time"])
            .chain(SPREADSHEET_COLUMNS)
            .chain(["posted"]),
    )?;
    let posted = &account.statement.lines;
    for current in account.current_lines() {
        let key = |line: &SettledLine| (line.interval, line.point);
        let index = posted.binary_search_by_key(&key(current), key).ok();
        let row = index.and_then(|it| Some(fields(account, &posted[it], posted[it].last()?)));
        let mut row = row.unwrap_or_else(|| unposted_fields(account, current));
        let (date, time) = moment::day_and_time(current.interval, account.utc_offset_minutes);
        row.extend([date, time]);
        row.extend(spreadsheet_cells(&Day::of_lines(
            current.interval,
            std::slice::from_ref(current),
        )));
        row.push((!is_unposted(current)).to_string());
        csv.row(row)?;
    }
    csv.finish().map(drop)
}

/// Placeholder values of the posted columns, for a line that exists only in the draft.
fn unposted_fields(account: &Account, line: &SettledLine) -> Vec<String> {
    let field = |name| match name {
        "interval" => line.interval.0.to_string(),
        "start" => moment::interval_text(line.interval, account.utc_offset_minutes),
        "participant" => account.statement.participant.to_string(),
        "point" => line.point.0.to_string(),
        "run" => variant_name(line.standing),
        "substituted" | "adjusted_entry" | "stage" => String::new(),
        _ => "0".to_owned(),
    };
    COLUMNS.split(',').map(field).collect()
}

fn sum(parts: &[WattHours]) -> i128 {
    parts.iter().map(|part| i128::from(part.0)).sum()
}

fn sum_postings<'a>(postings: impl Iterator<Item = &'a Posting>, kind: PostingKind) -> i128 {
    let of_kind = postings.filter(|posting| posting.kind == kind);
    of_kind.map(|posting| i128::from(posting.amount.0)).sum()
}

/// A variant's name in lower case, which is never translated.
fn variant_name(kind: impl std::fmt::Debug) -> String {
    format!("{kind:?}").to_lowercase()
}

fn fields(account: &Account, settled: &SettledLine, run: &RunLine) -> Vec<String> {
    let line = &run.line;
    let pool = &line.pool;
    let rest = &line.unmatched;
    let kinds = run.substituted.iter();
    let kinds: Vec<String> = kinds.map(|kind| variant_name(*kind)).collect();
    let first = settled.initial.as_ref().unwrap_or(run);
    let mut fields = vec![
        first.leaf.to_string(),
        settled.interval.0.to_string(),
        moment::interval_text(settled.interval, account.utc_offset_minutes),
        account.statement.participant.to_string(),
        settled.point.0.to_string(),
        kinds.join("+"),
    ];
    let mut numbers = vec![
        sum(&[line.load]),
        line.green.total(),
        sum(&[line.surplus]),
        sum(&[line.need]),
        sum(&[line.contracted]),
        sum(&[line.deviation]),
        sum(&[pool.green, pool.other, pool.long]),
        sum(&[pool.need, pool.short]),
        sum(&[line.received]),
        sum(&[line.need]) - sum(&[line.received]),
        sum(&[rest.green, rest.other]),
        i128::from(settled.retail.0),
    ];
    numbers.extend(PostingKind::ALL.map(|kind| sum_postings(settled.postings(), kind)));
    numbers.extend([
        i128::from(line.credit.0),
        i128::from(line.grid_alone.0),
        line.certified().total(),
        sum(&[line.certified().self_used]),
        sum(&[line.sent]),
        sum(&[line.kept]),
        sum(&[line.cancelled]),
    ]);
    fields.extend(numbers.iter().map(ToString::to_string));
    fields.extend(runs(settled));
    // The last settlement has the later leaf, so the initial one is sealed whenever that is.
    fields.push(account.statement.log.stage(run.leaf).name().to_owned());
    fields
}

/// What each run posted.
fn runs(settled: &SettledLine) -> Vec<String> {
    let adjusted = || settled.adjusted.iter();
    let of_initial = settled.initial.as_ref();
    let initial = of_initial.map_or(0, |run| i128::from(run.line.credit.0));
    let differences =
        PostingKind::ALL.map(|kind| sum_postings(adjusted().flat_map(|run| &run.postings), kind));
    let entry = adjusted().map(|run| run.leaf.to_string()).next();
    let mut fields = vec![
        match settled.standing {
            Standing::Only => "initial".to_owned(),
            standing => variant_name(standing),
        },
        entry.unwrap_or_default(),
        initial.to_string(),
    ];
    fields.extend(differences.iter().map(ToString::to_string));
    fields.push(differences.iter().sum::<i128>().to_string());
    fields
}
