//! The role of every column of a table.

use tr::tr;
use wattle_formats::registration::Ratio;
use wattle_words::language::translated;

use crate::answer::Answer;
use crate::error::Reason;
use crate::frame::{Frame, ROLES};
use crate::multiplier;
use crate::options::ReadOptions;
use crate::raw::{Part, Quantity};
use crate::row_subject::Description;
use crate::series::kind_name;
use crate::words::{self, BANDS, Measure, Role};

mod choice;
mod columns;
mod quantities;
mod subjects;

/// The role of every column of a table.
pub(crate) struct Layout {
    pub(crate) frame: Frame,
    pub(crate) participant: Option<usize>,
    pub(crate) building: Option<usize>,
    pub(crate) meter: Option<usize>,
    /// What the meter measures. This can be the column that is called *meter*.
    pub(crate) kind: Option<usize>,
    /// Further columns that distinguish series.
    pub(crate) labels: Vec<usize>,
    /// Columns that can say what a row's meter measures.
    pub(crate) descriptions: Vec<(usize, Description)>,
    /// Columns whose product is the multiplier.
    pub(crate) multipliers: Vec<usize>,
    /// The multiplier of the whole table.
    pub(crate) multiplier: Option<Ratio>,
    pub(crate) values: Vec<ValueColumn>,
    /// Columns without a known role. A number in one of them needs an explanation.
    pub(crate) unknown: Vec<usize>,
    /// Measured columns that are not used, with the reason.
    ignored: Vec<(usize, &'static str)>,
    /// What was assumed about the columns.
    pub(crate) warnings: Vec<String>,
    /// What the values are if they are not meter readings. They are then kept in millionths.
    pub(crate) plain: Option<&'static str>,
    /// Whether a ledger has the previous readings.
    has_registry: bool,
}

/// A column of values, and what its header says about them.
#[derive(Debug, Clone, Default)]
pub(crate) struct ValueColumn {
    pub(crate) column: usize,
    pub(crate) participant: Option<String>,
    pub(crate) building: Option<String>,
    pub(crate) label: Option<String>,
    pub(crate) measure: Measure,
    /// The quantity, if a word of the header decides it.
    pub(crate) stated: Option<Quantity>,
    /// What the user assigned. It overrides the header, the rows and the other options.
    pub(crate) assigned: Option<Measure>,
    /// The minutes that the column adds to its row's time.
    pub(crate) minute: Option<i64>,
}

impl Layout {
    /// The layout of a table of prices or weather data in these columns.
    pub(crate) fn plain(frame: Frame, columns: &[usize], plain: Option<&'static str>) -> Layout {
        let value = |column: &usize| ValueColumn {
            column: *column,
            minute: frame.minutes[*column],
            ..ValueColumn::default()
        };
        Layout {
            values: columns.iter().map(value).collect(),
            frame,
            participant: None,
            building: None,
            meter: None,
            kind: None,
            labels: Vec::new(),
            descriptions: Vec::new(),
            multipliers: Vec::new(),
            multiplier: None,
            unknown: Vec::new(),
            ignored: Vec::new(),
            warnings: Vec::new(),
            plain,
            has_registry: false,
        }
    }

    /// The layout of a table of meter readings.
    pub(crate) fn readings(frame: Frame, options: &ReadOptions) -> Result<Layout, Reason> {
        let mut layout = Layout::plain(frame, &[], None);
        layout.has_registry = options.has_registry;
        layout.participant = layout.named(Role::Participant);
        layout.building = layout.named(Role::Building);
        layout.kind = layout.kind_column();
        let identifiers = layout.identifiers();
        let assigned = identifiers
            .iter()
            .find(|at| layout.frame.assigned[**at].as_deref() == Some("meter"));
        layout.meter = assigned.or(identifiers.first()).copied();
        layout.labels = layout
            .with(Role::Label)
            .chain(layout.with(Role::Phase))
            .collect();
        layout.descriptions = layout.descriptions(options);
        layout.multiplier = options.multiplier;
        if layout.multiplier.is_none() {
            layout.find_multiplier()?;
        }
        layout.find_values(options)?;
        Ok(layout)
    }

    /// The columns with a role.
    pub(crate) fn with(&self, role: Role) -> impl Iterator<Item = usize> + Clone {
        (0..self.frame.roles.len()).filter(move |at| self.frame.roles[*at] == Some(role))
    }

    /// The columns that identify a meter, the most specific first.
    pub(crate) fn identifiers(&self) -> Vec<usize> {
        let all = [Role::Meter, Role::Asset, Role::Account]
            .into_iter()
            .flat_map(|role| self.with(role));
        all.filter(|at| Some(*at) != self.kind).collect()
    }

    /// The columns whose cells determine a row's series and how its numbers are read.
    pub(crate) fn keys(&self) -> Vec<usize> {
        let named = [self.participant, self.building, self.meter, self.kind]
            .into_iter()
            .flatten();
        let listed = self
            .labels
            .iter()
            .chain(self.descriptions.iter().map(|(at, _)| at))
            .chain(&self.multipliers)
            .copied();
        named
            .chain(listed)
            .chain(self.with(Role::Unit))
            .chain(self.with(Role::Kind))
            .collect()
    }

    /// Prefers an assigned column, then a name to a number.
    fn named(&self, role: Role) -> Option<usize> {
        let has_text = |at: usize| {
            self.frame
                .sample()
                .iter()
                .any(|row| row.cell(at).contains(char::is_alphabetic))
        };
        self.with(role)
            .min_by_key(|at| (self.frame.assigned[*at].is_none(), !has_text(*at)))
    }

    /// The column that mostly holds words such as `load` or 正向有功, whatever its header.
    fn kind_column(&self) -> Option<usize> {
        let frame = &self.frame;
        let has_kinds = |at: &usize| {
            let is_kind = |cell: &str| {
                let (measure, name) = Measure::of(cell);
                let has_direction = measure.is_forward || measure.kind.is_some();
                words::is_kind(cell)
                    || has_direction
                        && (name.is_empty() || frame.roles[*at] == Some(Role::Register))
            };
            let cells = frame.sample().iter().map(|row| row.cell(*at));
            let cells = cells.filter(|cell| !cell.is_empty() && !words::is_other_quantity(cell));
            let (kinds, names): (Vec<&str>, Vec<&str>) = cells.partition(|cell| is_kind(cell));
            kinds.len() > names.len()
        };
        let free = (0..frame.roles.len()).filter(|at| {
            matches!(frame.roles[*at], None | Some(Role::Register)) && !frame.has_numbers(*at)
        });
        let guessed = self
            .with(Role::Meter)
            .take(1)
            .chain(free)
            .filter(|at| frame.assigned[*at].is_none());
        self.with(Role::Kind).chain(guessed).find(has_kinds)
    }

    fn find_multiplier(&mut self) -> Result<(), Reason> {
        self.multipliers = self.with(Role::Multiplier).collect();
        if let Some(combined) = self
            .multipliers
            .iter()
            .find(|at| self.frame.headers[**at].contains("综合"))
        {
            self.multipliers = vec![*combined];
        }
        match self.multipliers[..] {
            [] => self.multipliers = self.with(Role::Transformer).collect(),
            [_] => {}
            [first, second, ..] => {
                let answers = [first, second].map(|at| self.frame.option(at, "ignore"));
                return Err(Reason::question(
                    "several columns contain a multiplier",
                    answers,
                ));
            }
        }
        if let Some(at) = self
            .multipliers
            .first()
            .filter(|at| self.frame.assigned[**at].is_none())
        {
            let titles = self.frame.titles().iter().flat_map(|row| &row.cells);
            let answers = ["ignore", "multiplier"].map(|role| self.frame.option(*at, role));
            crate::qualifier::check_ratio(titles.chain(&self.frame.headers), answers)?;
        }
        // Metadata such as "倍率：80" above the table.
        for row in self
            .frame
            .titles()
            .iter()
            .filter(|_| self.multipliers.is_empty())
        {
            let parts = row
                .cells
                .iter()
                .flat_map(|cell| cell.split([':', '：', '=', ' ', '，']));
            let parts = parts.filter(|part| !part.is_empty());
            let after = parts.skip_while(|part| words::role(part) != Some(Role::Multiplier));
            for ratio in after.skip(1).map_while(multiplier::parse) {
                if *self.multiplier.get_or_insert(ratio) != ratio {
                    return Err(Reason::choice(
                        tr!("the rows above the header state different multipliers"),
                        tr!("--as multiplier=RATIO and import one column at a time"),
                    )
                    .offering([Answer::multiplier()]));
                }
            }
        }
        Ok(())
    }

    /// One line for each column, or for each run of time columns, with its role.
    pub(crate) fn describe(&self) -> Vec<String> {
        let frame = &self.frame;
        let roles: Vec<(usize, String)> = (0..frame.headers.len())
            .map(|at| (at, self.role(at)))
            .collect();
        let is_part = |at: usize| frame.minutes[at].is_some() || frame.headers[at].is_empty();
        let runs = roles.chunk_by(|a, b| a.1 == b.1 && is_part(a.0) && is_part(b.0));
        runs.map(|run| {
            let first = frame.name(run[0].0);
            let role = &run[0].1;
            match run {
                [_, .., (last, _)] => {
                    tr!(
                        "columns {0} to {1}: {2}",
                        format!("{first:?}"),
                        format!("{:?}", frame.name(*last)),
                        role
                    )
                }
                _ => tr!("column {0}: {1}", format!("{first:?}"), role),
            }
        })
        .collect()
    }

    pub(crate) fn role(&self, column: usize) -> String {
        if let Ok(at) = self
            .values
            .binary_search_by_key(&column, |value| value.column)
        {
            let has_previous = || {
                self.has_registry
                    || self
                        .values
                        .iter()
                        .any(|it| it.measure.part == Some(Part::Previous))
            };
            if self.values[at].measure.part == Some(Part::Stated) && !has_previous() {
                return tr!(
                    "ignored ({0})",
                    translated("the same meter is read from another column")
                );
            }
            return self.plain.map_or_else(|| self.values[at].role(), role_name);
        }
        if let Some((_, reason)) = self.ignored.iter().find(|(at, _)| *at == column) {
            return tr!("ignored ({0})", translated(reason));
        }
        let role = self.frame.roles[column];
        let is_used = match role {
            _ if self.frame.time_location.uses(column) => return role_name("time"),
            _ if self.kind == Some(column) => return role_name("kind"),
            _ if self.labels.contains(&column) => return role_name("label"),
            None | Some(Role::Other) => false,
            Some(Role::Meter | Role::Asset | Role::Account | Role::PreviousTime) => {
                self.plain.is_none()
            }
            Some(Role::Participant) => self.participant == Some(column),
            Some(Role::Building) => self.building == Some(column),
            Some(_) => self.keys().contains(&column),
        };
        let name = ROLES.iter().find(|(_, own)| is_used && Some(*own) == role);
        name.map_or_else(|| tr!("ignored"), |(name, _)| role_name(name))
    }
}

/// Translates a word of `--as column:NAME=ROLE` for a description of the file.
pub(crate) fn role_name(word: &str) -> String {
    tr!("column role" => word)
}

impl ValueColumn {
    fn role(&self) -> String {
        let what = match self.measure.part {
            Some(Part::Previous | Part::PreviousBand(_)) => "previous register",
            Some(Part::Stated) => "consumption, checked against the registers",
            Some(Part::Demand) => "maximum demand",
            Some(Part::Band(band) | Part::BandEnergy(band)) => &role_name(BANDS[band]),
            _ if self.measure.unit.is_none() && self.measure.quantity.is_none() => "value",
            _ => self.measure.resolved().name(),
        };
        let what = translated(what);
        let parts = [
            self.measure.kind.map(|kind| role_name(kind_name(kind))),
            Some(what),
            self.participant.clone(),
        ];
        parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
    }
}
