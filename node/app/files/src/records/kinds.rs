//! Gives the meters of a list the kinds that their rows' other cells name.

use tr::tr;

use super::{Body, Column, Field, cell};
use crate::answer::Answer;
use crate::error::Reason;
use crate::list::ListRow;
use crate::options::{Placement, ReadOptions};
use crate::row_subject::{self, Description, RowSubject};
use crate::series::kind_name;
use crate::words::{self, Subject};

/// The fields and columns of a list that concern its meters' kinds.
pub(super) struct Kinds {
    /// The places of the fields for a meter's kind, number and register.
    kind: usize,
    evidence: [usize; 2],
    descriptions: Vec<(usize, Description)>,
}

/// Whether a column without a field holds the types of a list's meters.
pub(super) fn is_type_column<'a>(
    header: &str,
    cells: impl Iterator<Item = &'a str>,
    fields: &[Field],
) -> bool {
    Kinds::places(fields).is_some()
        && Description::of(header, words::role(header), cells) == Description::Type
}

impl Kinds {
    fn places(fields: &[Field]) -> Option<[usize; 3]> {
        let place = |name: &str| fields.iter().position(|it| it.name == name);
        Some([place("meter")?, place("asset")?, place("register")?])
    }

    /// `None` unless the list registers meters.
    pub(super) fn of(
        body: &Body<'_>,
        fields: &[Field],
        columns: &[Option<Column>],
        options: &ReadOptions,
    ) -> Option<Kinds> {
        let [kind, asset, register] = Kinds::places(fields)?;
        let assigned = options.assigned(&body.headers, |_| false).ok()?;

        let describe = |(at, header): (usize, &String)| {
            let field = columns
                .iter()
                .position(|column| column.is_some_and(|it| it.at == at));
            let cells = body.data.iter().map(|row| cell(row, at));
            let description = match field.map(|it| fields[it].name) {
                Some("participant") => Description::Name,
                Some("asset") => Description::Meter,
                None if assigned[at].is_none() => {
                    Description::of(header, words::role(header), cells)
                }
                _ => return None,
            };
            Some((at, description))
        };
        Some(Kinds {
            kind,
            evidence: [asset, register],
            descriptions: body
                .headers
                .iter()
                .enumerate()
                .filter_map(describe)
                .collect(),
        })
    }

    /// Fills in a meter's kind, and adds to `how` what the user should know. Returns whether the
    /// row is kept.
    pub(super) fn fill(
        &self,
        cells: &mut [String],
        row: &ListRow,
        options: &ReadOptions,
        how: &mut Vec<String>,
    ) -> Result<bool, Reason> {
        // 电表 says only that the row has no water meter.
        let stated = words::subject(&cells[self.kind]).map(|it| it.subject);
        if stated == Some(Subject::Electricity) {
            cells[self.kind].clear();
        }

        let own = cells[self.kind].clone();
        let is_filled = |text: &str| text.contains(char::is_alphanumeric);
        let described = if is_filled(&own) {
            vec![(Description::Type, own.as_str())]
        } else if self.evidence.iter().any(|at| is_filled(&cells[*at])) {
            let all = self.descriptions.iter();
            all.map(|(at, it)| (*it, cell(row, *at))).collect()
        } else {
            Vec::new()
        };

        let subject = RowSubject::of(&described, options);
        if !is_filled(&own) && !described.is_empty() && subject.is_none() {
            self.check_whole_park(cells, options)?;
        }
        match subject {
            Some(RowSubject::LeftOut(reason)) => {
                let reason = wattle_words::language::translated(reason);
                how.push(tr!("line {0}: ignored ({1})", row.line, reason));
                return Ok(false);
            }
            Some(RowSubject::Kind(kind, _)) if words::meter_kind(&own) != Some(kind) => {
                kind_name(kind).clone_into(&mut cells[self.kind]);
            }
            // A registered kind cannot be changed, so a script gets no likely answer.
            Some(RowSubject::NamedPlant(text)) if !is_filled(&own) => {
                let answers = row_subject::plant_answers(text);
                return Err(Reason::question(row_subject::question(text), answers));
            }
            Some(RowSubject::Unclear(naming, text)) if !is_filled(&own) => {
                let warning = row_subject::ask(naming, text, options)?;
                how.push(warning);
            }
            _ => {}
        }
        Ok(true)
    }

    /// A row that stands for the whole park, or for a sum of other rows, must not become a tenant.
    fn check_whole_park(&self, cells: &mut [String], options: &ReadOptions) -> Result<(), Reason> {
        let name = cells[0].clone();
        let mut placements = options.placements.iter();
        if placements.any(|it| it.0 == name && it.1 == Placement::Main) {
            "main-import".clone_into(&mut cells[self.kind]);
            return Ok(());
        }

        let main = words::names_main_meter(&name).then(|| Answer::setting("main", &name));
        if main.is_none() && !words::names_subtotal(&name) {
            return Ok(());
        }
        let others = ["ignore", "load"].map(|kind| row_subject::kind_answer(&name, kind));
        let text = tr!(
            "the row {} seems to be the main meter or a sum of other rows, and not a tenant",
            format!("{:?}", crate::error::truncate_value(&name))
        );
        Err(Reason::question(
            text,
            Vec::from_iter(main.into_iter().chain(others)),
        ))
    }
}
