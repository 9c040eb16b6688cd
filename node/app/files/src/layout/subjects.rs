//! Keeps the columns of water, gas and net energy from becoming loads.

use tr::tr;
use wattle_formats::registration::MeterKind;

use super::{Layout, ValueColumn};
use crate::answer::Answer;
use crate::error::Reason;
use crate::options::ReadOptions;
use crate::raw::Part;
use crate::row_subject::{self, Description};
use crate::words::{self, Role, Subject};

impl Layout {
    /// The columns that can say what a row's meter measures. A registered meter has a kind, so its
    /// tenant's name and the remarks do not count.
    pub(super) fn descriptions(&self, options: &ReadOptions) -> Vec<(usize, Description)> {
        let frame = &self.frame;
        let describe = |at: usize| {
            let cells = || frame.sample().iter().map(move |row| row.cell(at));
            let role = frame.roles[at];
            let description = Description::of(&frame.headers[at], role, cells());
            let has_subject =
                || cells().any(|cell| words::subject(cell).is_some_and(|it| it.is_whole));
            let is_used = match description {
                Description::Type | Description::Meter => frame.assigned[at].is_none(),
                _ if options.has_registry => false,
                _ if matches!(role, Some(Role::Participant | Role::Building | Role::Asset)) => true,
                Description::Name | Description::Remark => {
                    matches!(role, None | Some(Role::Kind | Role::Other))
                        && frame.assigned[at].is_none()
                        && has_subject()
                }
            };
            is_used.then_some((at, description))
        };
        (0..frame.roles.len()).filter_map(describe).collect()
    }

    /// Leaves out the columns that are no electricity meters, and asks about those that may not be.
    pub(super) fn check_subjects(&mut self, options: &ReadOptions) -> Result<(), Reason> {
        for value in std::mem::take(&mut self.values) {
            match self.subject(&value) {
                Some(Subject::Fuel) => self.ignored.push((value.column, "water, gas or heat")),
                _ => self.values.push(value),
            }
        }

        let all = std::mem::take(&mut self.values);
        for value in &all {
            let subject = self.subject(value);
            let beside = |kinds: &[Option<MeterKind>]| {
                all.iter().any(|other| {
                    self.is_net_of(value, other) && kinds.contains(&other.measure.kind)
                })
            };
            let is_net = subject == Some(Subject::Net);
            let is_signed = options.import_sign.is_some();
            let has_plant = beside(&[Some(MeterKind::Generation)]);

            if beside(&[None, Some(MeterKind::Load), Some(MeterKind::Import)]) {
                self.ignored.push((value.column, "net of other values"));
                continue;
            }
            if is_net && !is_signed {
                let warning = self.ask_about_net(value.column, has_plant, options)?;
                self.warnings.push(warning);
            } else if matches!(subject, Some(Subject::Water | Subject::PossibleMedium)) {
                let question = row_subject::question(&self.frame.name(value.column));
                let answers = ["load", "ignore"].map(|it| self.frame.option(value.column, it));
                let warning = options.ask_or_assume(question, &answers, &answers[0])?;
                self.warnings.push(warning);
            }

            // Signed values are the two directions of the site's own connection.
            let mut value = value.clone();
            if is_net && is_signed && has_plant {
                value.measure.kind = None;
                value.participant = None;
            }
            self.values.push(value);
        }
        Ok(())
    }

    /// What a column's header names, unless the user has said what it is.
    fn subject(&self, value: &ValueColumn) -> Option<Subject> {
        if value.assigned.is_some() || value.minute.is_some() {
            return None;
        }
        let name = words::split_unit(&self.frame.headers[value.column]).0;
        words::subject(&name).map(|it| it.subject)
    }

    /// Whether a column is net energy, and the other is one of the same meter's flows.
    fn is_net_of(&self, value: &ValueColumn, other: &ValueColumn) -> bool {
        let is_flow = value.column != other.column
            && value.assigned.is_none()
            && other.measure.part.is_none_or(|it| it == Part::Whole);
        let rest = match (&value.participant, &other.participant) {
            // "Bakery net" is a column next to "Bakery load".
            (Some(own), Some(name)) => own.strip_prefix(name.as_str()),
            (_, None) => return is_flow && self.is_net(value) && !self.is_net(other),
            (None, Some(_)) => None,
        };
        is_flow
            && rest
                .and_then(words::subject)
                .is_some_and(|it| it.subject == Subject::Net)
    }

    fn is_net(&self, value: &ValueColumn) -> bool {
        self.subject(value) == Some(Subject::Net)
    }

    /// As a load beside a plant, net energy would have the generation subtracted twice.
    fn ask_about_net(
        &self,
        column: usize,
        has_plant: bool,
        options: &ReadOptions,
    ) -> Result<String, Reason> {
        let question = tr!(
            "column {} holds net energy, which is not the consumption of a site that generates",
            format!("{:?}", self.frame.name(column))
        );
        let answers = [
            Answer::Signed,
            Answer::SignedExport,
            self.frame.option(column, "load"),
            self.frame.option(column, "ignore"),
        ];
        if has_plant && !options.has_registry {
            Err(Reason::question(question, answers))
        } else {
            options.ask_or_assume(question, &answers, &answers[2])
        }
    }
}
