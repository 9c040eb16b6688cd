//! Decides from a row's cells what its meter measures, in lists and in readings alike.

use tr::tr;
use wattle_formats::registration::MeterKind;

use crate::answer::Answer;
use crate::error::Reason;
use crate::options::ReadOptions;
use crate::words::{self, Naming, Role, Subject};

/// A longer cell is prose.
const CELL_CHARS_MAX: usize = 40;

/// How much a column's cells say about their meters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Description {
    /// They are types, such as 电表 and 水表.
    Type,
    /// They are the meters' names or numbers.
    Meter,
    /// They are the names of tenants, or types that may be their trades.
    Name,
    /// They are places or any other text.
    Remark,
}

/// What a row's meter measures, unless that is consumption.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RowSubject<'a> {
    /// This cell shows the kind.
    Kind(MeterKind, &'a str),
    /// The row is not about an electricity meter, for this reason.
    LeftOut(&'static str),
    /// This name is probably a plant's, as 屋顶光伏 is, but it may be a workshop's.
    NamedPlant(&'a str),
    /// This cell suggests a subject without proving it.
    Unclear(Naming, &'a str),
}

impl Description {
    pub(crate) fn of<'a>(
        header: &str,
        role: Option<Role>,
        cells: impl Iterator<Item = &'a str>,
    ) -> Description {
        let may_have_types = matches!(role, None | Some(Role::Kind | Role::Meter));
        match role {
            Some(Role::Kind) if words::names_meter(header) => Description::Type,
            None if words::is_medium_header(header) => Description::Type,
            _ if may_have_types && are_types(cells) => Description::Type,
            Some(Role::Meter) => Description::Meter,
            Some(Role::Participant | Role::Asset | Role::Kind) => Description::Name,
            _ => Description::Remark,
        }
    }
}

/// Whether most cells are types of meters. 光伏, 电力 and 燃气 are trades too, so one cell must be
/// something that no tenant is, such as 电表 or 用电.
fn are_types<'a>(cells: impl Iterator<Item = &'a str>) -> bool {
    let filled = Vec::from_iter(cells.filter(|it| it.contains(char::is_alphanumeric)));
    let subject = |cell: &str| Some(words::subject(cell).filter(|it| it.is_whole)?.subject);
    let types = Vec::from_iter(filled.iter().filter_map(|it| Some((*it, subject(it)?))));

    let is_no_trade = |(cell, subject): &(&str, Subject)| {
        words::names_meter(cell)
            || matches!(
                subject,
                Subject::Water | Subject::Kind(MeterKind::Load | MeterKind::Import)
            )
    };
    2 * types.len() > filled.len() && types.iter().any(is_no_trade)
}

impl<'a> RowSubject<'a> {
    /// The user's answer comes first, then a cell that proves the subject, and then one that
    /// suggests it.
    pub(crate) fn of(cells: &[(Description, &'a str)], options: &ReadOptions) -> Option<Self> {
        let answered = cells.iter().find_map(|(_, cell)| {
            Some(match options.stated_kind(cell)? {
                Some(kind) => RowSubject::Kind(kind, cell),
                None => RowSubject::LeftOut("not selected"),
            })
        });
        if answered.is_some() {
            return answered;
        }

        let mut unclear = None;
        let mut is_load = false;
        for &(description, cell) in cells {
            let Some(naming) = words::subject(cell) else {
                continue;
            };
            if let Some(proven) = proven(description, naming, cell) {
                return Some(proven);
            }
            is_load |= description == Description::Type
                && naming.subject == Subject::Kind(MeterKind::Load);
            let is_name = matches!(description, Description::Meter | Description::Name);
            if is_name && naming.is_whole && naming.subject == Subject::Solar {
                unclear = Some(RowSubject::NamedPlant(cell));
            } else if is_suggested(description, naming) && cell.chars().count() <= CELL_CHARS_MAX {
                unclear.get_or_insert(RowSubject::Unclear(naming, cell));
            }
        }
        unclear.filter(|_| !is_load)
    }
}

fn proven(description: Description, naming: Naming, cell: &str) -> Option<RowSubject<'_>> {
    use Description::{Meter, Type};
    use MeterKind::{Discharge, Export, Generation};

    let is_meter = naming.is_whole && words::names_meter(cell);
    match naming.subject {
        Subject::Water | Subject::Fuel if matches!(description, Type | Meter) || is_meter => {
            Some(RowSubject::LeftOut("water, gas or heat"))
        }
        _ if !naming.is_whole => None,
        Subject::Net if description == Type => Some(RowSubject::LeftOut("net of other values")),
        Subject::Solar if description == Type || is_meter => {
            Some(RowSubject::Kind(Generation, cell))
        }
        Subject::Kind(kind @ (Generation | Export | Discharge)) if description == Type => {
            Some(RowSubject::Kind(kind, cell))
        }
        _ => None,
    }
}

fn is_suggested(description: Description, naming: Naming) -> bool {
    match naming.subject {
        Subject::Solar
        | Subject::Water
        | Subject::Fuel
        | Subject::PossibleMedium
        | Subject::Net => true,
        Subject::Kind(MeterKind::Charge) => description == Description::Type,
        Subject::Kind(_) | Subject::Electricity => false,
    }
}

/// Asks what a cell's meter measures, or returns the warning that it counts as consumption.
pub(crate) fn ask(naming: Naming, cell: &str, options: &ReadOptions) -> Result<String, Reason> {
    let other = match naming.subject {
        Subject::Solar => "pv",
        Subject::Kind(MeterKind::Charge) => "charge",
        _ => "ignore",
    };
    let answers = ["load", other].map(|it| kind_answer(cell, it));
    options.ask_or_assume(question(cell), &answers, &answers[0])
}

/// The answers to the question whether a name is a plant's. The second says that it is.
pub(crate) fn plant_answers(cell: &str) -> [Answer; 2] {
    ["load", "pv"].map(|it| kind_answer(cell, it))
}

/// The answer that gives the rows with a cell their kind.
pub(crate) fn kind_answer(cell: &str, kind: &'static str) -> Answer {
    Answer::Kind(words::plain(cell), kind)
}

pub(crate) fn question(name: &str) -> String {
    tr!(
        "the meter of {} may measure something other than consumed electricity",
        format!("{name:?}")
    )
}
