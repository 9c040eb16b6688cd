//! The user's own cells, with a menu of roles above each column.

use maud::{Html, html};
use tr::tr;
use wattle_files::GridColumn;
use wattle_office::Fields;
use wattle_office::upload::options::{chosen, fill, role_name};
use wattle_office::upload::question::Question;
use wattle_office::upload::{Kind, Parsed, Upload};
use wattle_words::text::one_line;

use crate::office::sentence;

/// What follows a question that the grid answers.
pub(super) fn advice() -> String {
    tr!("Choose the role from the menu above the column.")
}

/// Puts a file's grid before its preview. The grid takes over the questions and answers about its
/// columns, so `preview` leaves those out.
pub fn with_grid(
    kind: Kind,
    upload: Upload,
    fields: &Fields,
    preview: impl FnOnce(Parsed, &Fields) -> Html,
) -> Html {
    let Upload { mut file, grid, .. } = upload;
    if grid.columns.is_empty() {
        return preview(file, fields);
    }

    let is_shown = |option: &str| {
        let name = column_of(option).map(|it| it.0);
        name.is_some_and(|name| grid.columns.iter().any(|it| it.name == name))
    };
    let asked = take_column_options(&mut file, |it| is_shown(it) || is_open_column(it));
    let answers = chosen(fields);
    let rows = grid
        .columns
        .iter()
        .map(|it| it.cells.len())
        .max()
        .unwrap_or(0);

    html! {
        details.card data-grid open {
            summary { (tr!("Check what each column is")) }
            div.wide tabindex="0" { table.grid {
                thead {
                    tr { @for (index, it) in grid.columns.iter().enumerate() {
                        td { (menu(kind, index, it, &answers, &asked)) }
                    } }
                    tr { @for it in &grid.columns { th { (one_line(&it.header)) } } }
                }
                tbody { @for row in 0..rows { tr { @for it in &grid.columns {
                    td { (one_line(it.cells.get(row).map_or("", String::as_str))) }
                } } } }
            } }
        }
        (preview(file, &hiding(fields, is_shown)))
    }
}

/// Marks the options that menus show, so that the list of answers does not repeat them.
pub(super) fn hiding(fields: &Fields, is_shown: impl Fn(&str) -> bool) -> Fields {
    let shown = chosen(fields).into_iter().filter(|it| is_shown(it));
    shown.fold(fields.clone(), |all, it| {
        all.with(&format!("shown:{it}"), 1)
    })
}

/// The name and the role in an option `column:NAME=ROLE`.
pub(super) fn column_of(option: &str) -> Option<(&str, &str)> {
    option.strip_prefix("column:")?.rsplit_once('=')
}

/// Whether an option asks for a column's heading.
pub(super) fn is_open_column(option: &str) -> bool {
    column_of(option).is_some() && fill(option, "").is_some()
}

/// Removes the options that a grid offers instead from a file's questions, and returns them.
pub(super) fn take_column_options(
    file: &mut Parsed,
    is_offered: impl Fn(&str) -> bool,
) -> Vec<String> {
    let mut all = Vec::new();
    let mut take = |question: &mut Question| {
        let before = all.len();
        all.extend(question.options.extract_if(.., |it| is_offered(it)));
        if all.len() > before {
            let text = question.text.trim_end_matches(['.', '。']);
            question.text = tr!("{0}. {1}", text, advice());
        }
    };
    let questions = file.stop.iter_mut().chain(&mut file.questions);
    questions.chain(&mut file.warnings).for_each(&mut take);
    all
}

/// The first choice leaves the role to the reader.
fn menu(
    kind: Kind,
    index: usize,
    column: &GridColumn,
    answers: &[String],
    asked: &[String],
) -> Html {
    let own = |option: &'_ String| {
        column_of(option)
            .filter(|it| it.0 == column.name)
            .map(|it| it.1.to_owned())
    };
    let answer = answers.iter().rev().find_map(own);
    let offered = Vec::from_iter(asked.iter().filter_map(own));
    let is_open = answer.is_none() && (column.role.is_none() || !offered.is_empty());

    let mut roles = Vec::from_iter(offered.into_iter().chain(answer.clone()));
    roles.retain(|it| kind.roles().all(|role| role != it));
    roles.dedup();
    roles.extend(kind.roles().map(str::to_owned));

    let first = match &column.role {
        Some(role) if answer.is_none() && !is_open => sentence(role),
        _ => tr!("Choose…"),
    };
    html! { select.open[is_open] form="answers" name=(format!("as:column{index:03}")) data-instant
        aria-label=(one_line(&column.header)) {
        option value="" { (first) }
        @for role in &roles {
            option value={ "column:" (column.name) "=" (role) } data-lasting
                selected[answer.as_ref() == Some(role)] { (sentence(&role_name(role))) }
        }
    } }
}
