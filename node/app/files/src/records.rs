//! Tables with named fields and no time axis, such as tenant lists.

pub(crate) mod amounts;
mod kinds;
mod notation;
mod units;
mod vocabulary;

use tr::tr;

use crate::answer::Answer;
use crate::error::{FileError, Reason, truncate_value};
use crate::frame::counts_from;
use crate::layout::role_name;
use crate::list::{self, ListRow};
use crate::margin::{self, Margin};
use crate::options::{DateOrder, DecimalSign, ReadOptions, Unit, column_option};
use crate::qualifier::{self, Notes, Qualifier};
use crate::table::Table;
use crate::{cell, intake, number, words};
use amounts::Basis;
use kinds::Kinds;
use vocabulary::Assignment;

/// The header is among this many first rows.
const HEADER_ROWS_MAX: usize = 30;

/// A column that the caller understands.
#[derive(Debug, Clone, Copy)]
pub struct Field {
    /// Its role, which is also a header for it.
    pub name: &'static str,
    /// Other headers, separated by `|`. Those that reading sheets know need not be listed.
    pub aliases: &'static str,
    /// Whether it holds numbers. Their digits are normalized, and they get their header's unit.
    pub is_numeric: bool,
}

impl Field {
    /// Whether it holds an amount, an energy or a power, unlike a name, a ratio or a price.
    fn is_quantity(&self) -> bool {
        let is_amount = Basis::of_field(self.name) == Some(Basis::Whole);
        is_amount || notation::is_power(self).is_some() || self.name == "energy"
    }
}

/// The data rows of a table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Records {
    /// Rows with one cell for each field, in the order of the fields.
    pub rows: Vec<ListRow>,
    /// How each sheet and column was used, and which rows were skipped.
    pub how: Vec<String>,
}

/// Reads the given fields, of which the first is required. Titles, units and totals are skipped.
///
/// # Errors
/// [`FileError`], also for an unknown column that contains amounts or looks misspelled, and for a
/// qualifier such as 万元. The role `NAME*FACTOR` answers that.
pub fn records(
    bytes: &[u8],
    fields: &[Field],
    options: &ReadOptions,
) -> Result<Records, FileError> {
    with_body(bytes, fields, options, |body| read(body, fields, options))
}

/// Rewrites an unambiguous date cell such as `2027/1/5` as `2027-01-05T00:00`.
#[must_use]
pub fn local_time(cell: &str) -> Option<String> {
    minute_text(crate::stamp::local_minute(cell, None)?)
}

pub(crate) fn minute_text(minute: i64) -> Option<String> {
    let time = jiff::Timestamp::from_second(minute * 60).ok()?;
    Some(time.strftime("%Y-%m-%dT%H:%M").to_string())
}

/// Whether a cell marks an amount as a credit (贷) or as a debit (借).
#[must_use]
pub fn is_credit_mark(cell: &str) -> Option<bool> {
    crate::bank::marks::is_incoming(cell)
}

/// A field's column, and how its cells are read.
#[derive(Clone, Copy)]
struct Column {
    at: usize,
    factor: Option<f64>,
    /// The unit of bare numbers, if the header has none or the user overrules it.
    unit: Option<Unit>,
    dates: Option<DateOrder>,
}

/// A table without its titles and footers.
pub(crate) struct Body<'a> {
    pub(crate) header_line: u64,
    pub(crate) headers: Vec<String>,
    pub(crate) data: Vec<&'a ListRow>,
    pub(crate) how: Vec<String>,
    /// The decimal separator that the delimiter implies.
    pub(crate) usual_sign: Option<DecimalSign>,
    pub(crate) notes: Notes,
    /// The units of energy and power in the titles.
    title_units: Vec<Unit>,
}

impl Body<'_> {
    /// The field of each column, before any question about it.
    pub(crate) fn proposed_fields(
        &self,
        fields: &[Field],
        options: &ReadOptions,
    ) -> Result<Vec<Option<usize>>, Reason> {
        let is_unknown = |at: usize| known_field(&self.headers[at], fields).is_none();
        let assigned = options.assigned(&self.headers, is_unknown)?;
        Ok(vocabulary::propose(self, &assigned, fields))
    }

    /// The decimal separator of the cells that are stored as text. Both lists hold columns.
    pub(crate) fn decimal_sign(
        &self,
        options: &ReadOptions,
        quantities: &[usize],
        prices: &[usize],
    ) -> Result<DecimalSign, FileError> {
        let texts = |columns: &[usize]| {
            let cells = self
                .data
                .iter()
                .flat_map(|row| columns.iter().map(move |at| (row, *at)));
            let untyped = cells.filter(|(row, at)| !row.mark(*at).is_typed);
            Vec::from_iter(untyped.map(|(row, at)| cell(row, at)))
        };
        let shown = || number::decimal_sign(&texts(quantities), &texts(prices), self.usual_sign);
        options.decimals.map_or_else(shown, Ok).map_err(|text| {
            let has_it = |row: &&&ListRow| row.cells.iter().any(|cell| cell.contains(text));
            let row = self.data.iter().find(has_it);
            intake::decimal_question(text).at(row.map_or(self.header_line, |row| row.line))
        })
    }

    /// Removes the columns that stand beside the table, and the rows that have nothing else.
    fn drop_margin(
        &mut self,
        rows: &[ListRow],
        is_workbook: bool,
        fields: &[Field],
        options: &ReadOptions,
    ) {
        // A line that is longer than the header's was shifted by a separator.
        let head = rows.iter().find(|it| it.line == self.header_line);
        if !is_workbook && head.is_none_or(|it| it.cells.len() < self.headers.len()) {
            return;
        }
        let data = Vec::from_iter(self.data.iter().map(|it| it.cells.as_slice()));
        let is_known = |at: usize| known_field(&self.headers[at], fields).is_some();
        let width = margin::table_width(&self.headers, &data, is_workbook, is_known);
        let width = width.max(options.named_width(&self.headers));

        let mut margin = Margin::default();
        for row in head.into_iter().chain(self.data.iter().copied()) {
            margin.add(row.line, row.cells.iter().map(String::as_str), width);
        }
        self.how.extend(margin.describe());
        self.headers.truncate(width);
        self.data
            .retain(|row| row.cells.iter().take(width).any(|it| !it.is_empty()));
    }
}

/// Finds the sheet and the header that name the fields.
pub(crate) fn with_body<T>(
    bytes: &[u8],
    fields: &[Field],
    options: &ReadOptions,
    read: impl FnOnce(Body<'_>) -> Result<T, FileError>,
) -> Result<T, FileError> {
    list::open(bytes, options)?.read(
        options,
        &mut |table| {
            let rows = list::rows(table)?;
            Ok(header(&rows, fields, options).is_some_and(|at| {
                rows[at]
                    .cells
                    .iter()
                    .any(|cell| known_field(cell, fields) == Some(0))
            }))
        },
        |table, how| {
            let rows = list::rows(table)?;
            let mut body = body(&rows, fields, options, how)?;
            body.usual_sign = table.usual_sign();
            body.notes.add_formats(table.number_formats()?);
            body.drop_margin(&rows, matches!(table, Table::Sheet(_)), fields, options);
            read(body)
        },
    )
}

fn body<'a>(
    rows: &'a [ListRow],
    fields: &[Field],
    options: &ReadOptions,
    mut how: Vec<String>,
) -> Result<Body<'a>, FileError> {
    let at = header(rows, fields, options).ok_or(Reason::NoRows)?;
    let head = &rows[at];
    let mut data = &rows[at + 1..];
    let mut headers = head.cells.clone();
    headers.resize(
        rows[at..]
            .iter()
            .map(|row| row.cells.len())
            .max()
            .unwrap_or(0),
        String::new(),
    );
    // A header of two rows leaves some of its cells in the upper one.
    let above = rows[..at].last().into_iter().flat_map(|row| &row.cells);
    for (header, upper) in headers
        .iter_mut()
        .zip(above)
        .filter(|(header, _)| header.is_empty())
    {
        header.clone_from(upper);
    }
    while let [next, rest @ ..] = data
        && extend_header(&mut headers, next, fields)
    {
        data = rest;
    }
    let outside = rows[..at]
        .iter()
        .chain(data)
        .filter(|row| row.cells != head.cells);
    let notes = Notes::of(outside.flat_map(|row| &row.cells));
    let filter = options.filter(&headers)?;
    let (data, skipped): (Vec<&ListRow>, Vec<&ListRow>) = data.iter().partition(|row| {
        let first = row.cells.iter().find(|cell| !cell.is_empty());
        filter.keeps(|at| cell(row, at))
            && row.cells != head.cells
            && !first.is_some_and(|cell| words::is_footer(cell))
    });
    how.extend(skipped.iter().map(|row| tr!("line {0}: ignored", row.line)));
    Ok(Body {
        header_line: head.line,
        headers,
        data,
        how,
        usual_sign: None,
        title_units: notation::title_units(&rows[..at]),
        notes,
    })
}

fn read(body: Body<'_>, fields: &[Field], options: &ReadOptions) -> Result<Records, FileError> {
    let mut how = body.how.clone();
    let columns =
        columns(&body, fields, options, &mut how).map_err(|it| it.at(body.header_line))?;
    let kinds = Kinds::of(&body, fields, &columns, options);
    let used = fields.iter().zip(&columns);
    let used = Vec::from_iter(used.filter_map(|(field, column)| Some((field, (*column)?))));
    let places = |is_wanted: fn(&Field) -> bool| {
        let wanted = used.iter().filter(|(field, _)| is_wanted(field));
        Vec::from_iter(wanted.map(|(_, column)| column.at))
    };
    let prices = places(|field| Basis::of_field(field.name) == Some(Basis::Energy));
    let sign = body.decimal_sign(options, &places(Field::is_quantity), &prices)?;

    let mut rows: Vec<ListRow> = Vec::new();
    for row in &body.data {
        let value = |(field, column): (&Field, &Option<Column>)| {
            let Some(column) = *column else {
                return Ok(String::new());
            };
            let text = cell(row, column.at);
            let header = &body.headers[column.at];
            let mark = row.mark(column.at);
            cell::check(header, text).map_err(|reason| reason.at(row.line))?;

            Ok(
                if cell::is_blank(text) || mark.is_merged && field.is_quantity() {
                    String::new()
                } else if field.is_numeric {
                    let sign = if mark.is_typed {
                        DecimalSign::Point
                    } else {
                        sign
                    };
                    number(
                        &notation::with_decimal_point(text, sign, body.usual_sign),
                        header,
                        column,
                        field,
                    )
                } else {
                    notation::text(text, column.dates)
                },
            )
        };
        let cells = fields.iter().zip(&columns).map(value);
        let mut cells = cells.collect::<Result<Vec<String>, FileError>>()?;
        notation::fill_ratio(&mut cells, fields, options);
        let is_other_tenant = rows.last().is_some_and(|above| {
            !cells[0].is_empty() && !above.cells[0].is_empty() && above.cells[0] != cells[0]
        });
        if cells.iter().all(String::is_empty)
            || words::is_only_total(&cells[0])
            || repeats_meter(row, &used, &body.headers, is_other_tenant)?
        {
            how.push(tr!("line {0}: ignored", row.line));
            continue;
        }
        let fill = |it: &Kinds| it.fill(&mut cells, row, options, &mut how);
        let is_kept = kinds.as_ref().map_or(Ok(true), fill);
        if is_kept.map_err(|it| it.at(row.line))? {
            notation::fill_building(&mut cells, fields, options).map_err(|it| it.at(row.line))?;
            rows.push(ListRow::new(row.line, cells));
        }
    }
    Ok(Records { rows, how })
}

/// Whether a row only names another room of the meter above, whose registers are merged with it.
///
/// # Errors
/// If a merged quantity cannot be counted once.
fn repeats_meter(
    row: &ListRow,
    used: &[(&Field, Column)],
    headers: &[String],
    is_other_tenant: bool,
) -> Result<bool, FileError> {
    let filled = used
        .iter()
        .filter(|(field, column)| field.is_quantity() && !cell::is_blank(cell(row, column.at)));
    let (merged, own): (Vec<_>, Vec<_>) =
        filled.partition(|(_, column)| row.mark(column.at).is_merged);
    let is_same_meter = merged
        .iter()
        .any(|(field, _)| notation::is_power(field) == Some(false));

    match merged.first() {
        Some((_, column)) if is_other_tenant || is_same_meter && !own.is_empty() => {
            Err(cell::merged_quantity(&headers[column.at], cell(row, column.at)).at(row.line))
        }
        _ => Ok(is_same_meter),
    }
}

pub(crate) fn cell(row: &ListRow, column: usize) -> &str {
    row.cells.get(column).map_or("", String::as_str)
}

pub(crate) fn compact(header: &str) -> String {
    words::plain(&words::split_unit(&words::split_brackets(header).0).0).replace(' ', "")
}

fn field(header: &str, fields: &[Field]) -> Option<usize> {
    ranked_field(header, fields).map(|(field, _)| field)
}

/// The field that a header names by itself, or by the vocabulary of reading sheets.
fn known_field(header: &str, fields: &[Field]) -> Option<usize> {
    field(header, fields).or_else(|| vocabulary::shared(header, fields))
}

/// The field that a header names, and the position of that name among its aliases.
pub(crate) fn ranked_field(header: &str, fields: &[Field]) -> Option<(usize, usize)> {
    if !(1..200).contains(&header.len()) {
        return None;
    }
    // Brackets usually hold a unit, but can be part of the name: 收(付)方名称.
    let forms = [words::plain(header).replace(' ', ""), compact(header)];
    forms
        .iter()
        .filter(|form| !form.is_empty())
        .find_map(|form| {
            fields.iter().enumerate().find_map(|(index, field)| {
                let mut names = field.aliases.split('|').chain([field.name]);
                Some((
                    index,
                    names.position(|name| name.replace(' ', "") == *form)?,
                ))
            })
        })
}

/// The first row that names the most fields.
fn header(rows: &[ListRow], fields: &[Field], options: &ReadOptions) -> Option<usize> {
    if let Some(line) = options.header {
        return rows.iter().position(|row| row.line == line);
    }
    let is_known = |cell: &&String| {
        known_field(cell, fields).is_some() || options.columns.iter().any(|(name, _)| name == *cell)
    };
    (0..rows.len().min(HEADER_ROWS_MAX))
        .rev()
        .max_by_key(|at| rows[*at].cells.iter().filter(is_known).count())
}

/// Merges a row into the header if it holds only units and further headers.
fn extend_header(headers: &mut [String], row: &ListRow, fields: &[Field]) -> bool {
    let bare = |cell: &str| {
        cell.trim_matches(['(', ')', '[', ']', '（', '）', '-', '/'])
            .to_owned()
    };
    let is_unit =
        |cell: &str| words::unit(cell).is_some() || bare(cell).eq_ignore_ascii_case("kva");
    let is_header = |(cell, header): (&String, &String)| {
        bare(cell).is_empty()
            || cell == header
            || is_unit(cell)
            || known_field(cell, fields).is_some()
            || cell.starts_with(['(', '[']) && cell.ends_with([')', ']'])
    };
    if !row.cells.iter().zip(&*headers).all(is_header) {
        return false;
    }
    for (cell, header) in row.cells.iter().zip(headers) {
        if is_unit(cell) || cell.starts_with(['(', '[', '（']) {
            *header = format!("{header} ({})", bare(cell));
        } else if known_field(cell, fields)
            .is_some_and(|own| known_field(header, fields) != Some(own))
        {
            header.clone_from(cell);
        }
    }
    true
}

/// The column of each field.
fn columns(
    body: &Body<'_>,
    fields: &[Field],
    options: &ReadOptions,
    how: &mut Vec<String>,
) -> Result<Vec<Option<Column>>, Reason> {
    let roles = fields
        .iter()
        .map(|field| field.name)
        .collect::<Vec<_>>()
        .join(", ");
    let headers = &body.headers[..];
    let data = &body.data[..];
    let assigned = options.assigned(headers, |at| known_field(&headers[at], fields).is_none())?;
    let mut columns = vec![None; fields.len()];
    let mut proposed = vocabulary::propose(body, &assigned, fields);
    how.extend(vocabulary::settle_price(
        &mut proposed,
        body,
        &assigned,
        fields,
        options,
    )?);
    let has_ratios = options.multiplier.is_some()
        || proposed
            .iter()
            .flatten()
            .any(|it| fields[*it].name == "ratio");
    for (at, header) in headers.iter().enumerate() {
        let cells = data.iter().map(|row| cell(row, at));
        let name = truncate_value(header);
        let ask = |question: String| {
            let ignore = column_option(headers, at, "ignore");
            Reason::choice(
                question,
                tr!("{0}, or assign one of these roles: {1}", ignore, roles),
            )
            .offering([ignore])
        };
        let role = assigned[at].map(Assignment::of);
        let factor = role.and_then(|role| role.factor);
        let factor = factor.map(qualifier::parse_factor).transpose()?;
        let found = proposed[at];
        let own = units::ListColumn {
            headers,
            at,
            cells: cells.clone().collect(),
        };
        match found {
            Some(field) if factor.is_none() => own.check_unit(&fields[field], fields)?,
            None if role.is_none() => {
                how.extend(own.check_unassigned(fields, has_ratios, options)?)
            }
            _ => {}
        }
        match role.map(|it| it.name) {
            _ if found.is_some() => {}
            Some("ignore") => {}
            Some(role) => return Err(ask(tr!("unknown column role {0}", format!("{role:?}")))),
            None if is_unexplained(header, cells.clone(), fields) => {
                return Err(ask(tr!(
                    "column {0} has no known role",
                    format!("{name:?}")
                )));
            }
            None => {}
        }
        if let Some(field) = found
            .map(|it| &fields[it])
            .filter(|it| it.is_numeric && factor.is_none())
        {
            let notes = Basis::of_field(field.name).map(|_| &body.notes);
            if let Some(qualifier) = Qualifier::of(header, notes)
                && cells.clone().any(|cell| cell.contains(char::is_numeric))
            {
                return Err(qualifier.question(headers, at, field.name));
            }
        }
        let column = Column {
            at,
            factor,
            unit: role.and_then(|it| it.unit),
            dates: None,
        };
        if let Some(found) = found
            && columns[found].replace(column).is_some()
        {
            return Err(ask(tr!(
                "column {0} is a second {1} column",
                format!("{name:?}"),
                fields[found].name
            )));
        }
        if found.is_some() || !header.is_empty() {
            let has_kinds = role.is_none() && kinds::is_type_column(header, cells, fields);
            let used = found
                .map(|it| fields[it].name)
                .or(has_kinds.then_some("kind"));
            how.push(tr!(
                "column {0}: {1}",
                format!("{name:?}"),
                used.map_or_else(|| tr!("ignored"), role_name)
            ));
        }
    }
    match fields.first() {
        Some(Field { name, .. }) if columns[0].is_none() => Err(Reason::question(
            tr!(
                "there is no {0} column in {1}",
                name,
                format!("{:?}", truncate_value(&headers.join(",")))
            ),
            [Answer::any_column(name)],
        )),
        _ => notation::complete(&mut columns, body, fields, options).map(|()| columns),
    }
}

/// Whether a text contains a current transformer's ratio, whose secondary is 5 A or 1 A.
pub(crate) fn has_ratio(text: &str) -> bool {
    text.split_once('/').is_some_and(|(primary, secondary)| {
        primary.trim_end_matches([' ', 'A']).ends_with(['0', '5'])
            && matches!(secondary.trim_matches([' ', 'A']), "5" | "1")
    })
}

/// Whether ignoring an unknown column could lose data that was meant to be imported.
fn is_unexplained<'a>(
    header: &str,
    cells: impl Iterator<Item = &'a str> + Clone,
    fields: &[Field],
) -> bool {
    let name = compact(header);
    let is_misspelled = fields.iter().any(|field| {
        let wanted = field.name.replace(' ', "");
        let start = name
            .bytes()
            .zip(wanted.bytes())
            .take_while(|(a, b)| a == b)
            .count();
        let end = name
            .bytes()
            .rev()
            .zip(wanted.bytes().rev())
            .take_while(|(a, b)| a == b)
            .count();
        start + end >= name.len().max(wanted.len()).saturating_sub(2).max(3)
    });
    let is_data = |cell: &str| {
        let is_key = cell.len() >= 32 && cell.bytes().all(|byte| byte.is_ascii_hexdigit());
        let is_date = || {
            crate::stamp::parse(cell, None).is_ok()
                && cell.len() > 7
                && cell.parse::<f64>().is_err()
        };
        is_key
            || amounts::is_qualifier(cell)
            || (has_ratio(cell) || amounts::is_amount(cell)) && !is_date()
    };
    let is_counter = (name.is_empty() || cells.clone().count() > 2)
        && (counts_from(0, cells.clone()) || counts_from(1, cells.clone()));
    is_misspelled || !words::is_annotation(header) && !is_counter && cells.clone().any(is_data)
}

/// A numeric cell times its factor, and with its header's unit if it has none.
fn number(cell: &str, header: &str, column: Column, field: &Field) -> String {
    let factor = column.factor;
    let mut cell = cell.to_owned();
    if cell.contains(['e', 'E'])
        && let Ok(number) = cell.parse::<f64>()
    {
        cell = number.to_string();
    }
    if let Some(factor) = factor {
        cell = amounts::scaled(&cell, factor, Basis::of_field(field.name));
    }
    // The unit of a price is no unit of energy or power.
    if cell.ends_with(|sign: char| sign.is_ascii_digit()) && !amounts::names_currency(header) {
        let bracket = words::split_brackets(header).1;
        match words::split_unit(header).1 {
            _ if column.unit.is_some() => cell.extend(column.unit.map(Unit::name)),
            Some(unit) if factor.is_some() || words::unit_shift(header) == 0 => cell += unit.name(),
            _ if bracket.eq_ignore_ascii_case("kva") => cell += "kVA",
            // A workbook stores 4% as 0.04, whatever the header says.
            _ if bracket == "%" && cell.parse::<f64>().is_ok_and(|it| it >= 0.2) => cell += "%",
            _ => {}
        }
    }
    cell
}
