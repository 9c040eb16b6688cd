//! The preview of a file of readings. A meter is imported only if the ledger takes all its values.

use crate::plan::demand::DemandEntry;
use crate::plan::{self, Doubt, DoubtCode, Plan, Usage};
use crate::readings::meters::{inverter_note, prepare};
use tr::tr;
use wattle_client::api::MeterRegisters;
use wattle_files::{ReadOptions, Series, Values};
use wattle_formats::codec;
use wattle_formats::event::Action;
use wattle_formats::limits::EVENT_BYTES_MAX;
use wattle_formats::registration::{MeterId, Role};
use wattle_words::shown;

use super::question::Question;
use super::{Parsed, SKIP, options};
use crate::entry::rejected;
use crate::entry::task::sheet_request;
use crate::plan::replacement::{self, Difference, Replacement};
use crate::readings::meters::{Claims, Mapping, check_identity, find};
use crate::readings::{self, Cause, Counts, Import, Problem, demand};
use crate::review::{Confirmed, unconfirmed};
use crate::{Fields, Park, Period, Records, review};

/// Room for an event's header and signature.
const ENVELOPE_BYTES: usize = 200;

/// One series of the file. Its fields are `meter:TITLE`, `keep:TITLE` and `reason:TITLE`.
#[derive(Debug, Default)]
pub struct Row {
    /// Identifies the series.
    pub title: String,
    /// The names and numbers that the file gives it.
    pub name: String,
    /// The matched meter.
    pub meter: Option<MeterId>,
    /// Whether the user left it out.
    pub is_skipped: bool,
    /// The times at which its values start and end.
    pub period: Option<Period>,
    /// Primary energy. Registers count from the previous recorded one.
    pub energy: Option<i128>,
    /// The energy of the month or reading period before it.
    pub previous: Option<Usage>,
    /// Its doubts. The field `checked:TITLE` has the codes that the user has confirmed.
    pub doubts: Vec<Doubt>,
    /// How its values compare with the ledger.
    pub counts: Counts,
    /// Whether the user can keep the recorded values that differ.
    pub can_keep: bool,
    /// Whether the user can replace them.
    pub can_replace: bool,
    /// Why it cannot be imported yet.
    pub stop: Option<Question>,
    /// Remarks.
    pub notes: Vec<String>,
    /// What to check, although it does not stop the import.
    pub warnings: Vec<Question>,
    /// What to sign.
    pub actions: Vec<Action>,
}

impl Row {
    /// Whether the user still has to answer something.
    pub fn needs_decision(&self) -> bool {
        !self.is_skipped && (self.meter.is_none() || self.stop.is_some())
    }
}

/// Plans every series, with open decisions first.
pub fn preview(
    file: &mut Parsed,
    fields: &Fields,
    park: Park<'_>,
    records: &mut dyn Records,
) -> Vec<Row> {
    let saved = fields
        .prefixed("meter:")
        .filter_map(|(title, id)| Some((title.to_owned(), id.parse().ok()?)));
    let mapping = Mapping {
        saved: saved.collect(),
        ..Mapping::default()
    };
    let prepared = prepare(&mut file.series, &file.zeros, &mapping, park.registry);
    file.warnings
        .extend(prepared.zeros.iter().map(Question::from));
    file.how.extend(prepared.notes);
    let options = &options::parse(fields).unwrap_or_default();
    let mut planner = Planner {
        fields,
        options,
        park,
        records,
        mapping: &mapping,
        claims: Claims::new(park.registry),
    };
    let answer = |name: &str, title: &str| fields.get(&format!("{name}:{title}"));
    let mut rows = Vec::new();
    for (series, meter) in file
        .series
        .iter()
        .zip(find(&file.series, &mapping, park.registry))
    {
        let title = series.title();
        let readings = series.values.readings();
        let first = readings
            .first()
            .map(|at| at.plus(matches!(series.values, Values::Register(_)).into()));
        let mut row = Row {
            is_skipped: answer("meter", &title) == Some(SKIP),
            title,
            name: name(series),
            meter,
            period: first.zip(readings.last().map(|at| at.next())),
            ..Row::default()
        };
        if let Some(meter) = meter.filter(|_| !row.is_skipped)
            && let Err(stop) = planner.plan(&mut row, meter, series)
        {
            (row.stop, row.actions) = (Some(stop), Vec::new());
        }
        rows.push(row);
    }
    rows.extend(prepared.inverters.iter().map(|(series, meter)| Row {
        title: series.title(),
        name: name(series),
        meter: Some(*meter),
        notes: vec![inverter_note(series, *meter)],
        ..Row::default()
    }));

    // An answered row keeps its place.
    rows.sort_by_cached_key(|row| {
        let is_routine =
            !(row.needs_decision() || row.can_keep || answer("meter", &row.title).is_some());
        let meter = row.meter.filter(|_| is_routine);
        (is_routine, row.warnings.is_empty(), meter)
    });
    rows
}

fn name(series: &Series) -> String {
    let kind = series.kind.map(crate::directory::kind_name);
    let parts = [
        &series.meter,
        &series.label,
        &series.participant,
        &series.building,
        &kind,
    ];
    let parts: Vec<_> = parts.into_iter().flatten().cloned().collect();
    if parts.is_empty() {
        tr!("Meter values")
    } else {
        parts.join(" · ")
    }
}

struct Planner<'a> {
    fields: &'a Fields,
    options: &'a ReadOptions,
    park: Park<'a>,
    records: &'a mut dyn Records,
    mapping: &'a Mapping,
    claims: Claims,
}

impl Planner<'_> {
    fn registers(&self, meter: MeterId, period: Period) -> Result<MeterRegisters, Question> {
        self.records
            .registers(meter, period)
            .ok_or_else(|| Question::of(&tr!("meter {0} is not registered", meter)))
    }

    fn plan(&mut self, row: &mut Row, meter: MeterId, series: &Series) -> Result<(), Question> {
        check_identity(series, meter, self.mapping, self.park)?;
        self.claims.add(meter, series)?;

        let import = Import::new(meter, series, self.options, self.park)?;
        let now = self.park.now;
        let period = import.period(|| self.registers(meter, (now, now)).map(|it| it.open_from))?;
        let known = self.registers(meter, period)?;

        let preview = plan::import::review(
            &import,
            self.options,
            (&known, &[]),
            self.park,
            self.records,
        )?;
        let planned = import.plan(&known, &[])?;
        (row.counts, row.notes) = (planned.counts, planned.notes);
        (row.energy, row.previous) = (preview.usage.map(|it| it.energy_wh), preview.previous);

        let is_compared = self.replace(row, &import.differences(&known, false, self.records))?;
        for problem in planned.problems {
            match problem.cause {
                Cause::Differing(_) | Cause::OutsideOpenMonths if is_compared => {}
                Cause::DifferingRegister(..) | Cause::DifferingRange => {
                    row.can_keep = true;
                    match self.fields.get(&format!("keep:{}", row.title)) {
                        Some(_) => row.notes.push(problem.what),
                        None => return Err(problem.into()),
                    }
                }
                // The options that fill a curve's gaps do not apply to totals.
                Cause::Unconnected(..) if series.totals.is_some() => match planned.counts.new {
                    0 => return Err(Question::of(&problem.what)),
                    _ => row.warnings.push(Question::of(&problem.what)),
                },
                Cause::Unconnected(..) if planned.counts.new > 0 => {
                    row.warnings.push(problem.into())
                }
                _ => return Err(problem.into()),
            }
        }

        for (action, intervals) in planned.events {
            self.rehearse(
                row,
                action.entered_for(meter),
                (intervals[0], intervals[intervals.len() - 1]),
            )?;
        }
        self.add_demand(row, meter, series)?;

        row.doubts = preview.contradictions;
        row.doubts
            .extend(review::doubts(&row.actions, self.park, self.records));
        let states_opening = self.fields.get(&format!("opened:{}", row.title)).is_some();
        if series.totals.is_some() || states_opening {
            row.doubts.retain(|it| it.code != DoubtCode::OpeningAtZero);
        }
        let confirmed = Confirmed::in_field(self.fields.get(&format!("checked:{}", row.title)));
        match unconfirmed(&row.doubts, confirmed).first() {
            Some(doubt) => Err(Question::of(&doubt.text)),
            None => Ok(()),
        }
    }

    fn rehearse(
        &mut self,
        row: &mut Row,
        action: Action,
        (first, last): Period,
    ) -> Result<(), Question> {
        if let Err(rejection) = self.records.rehearse(Role::Registrar, &action) {
            let mut times = vec![self.park.time(first.next()), self.park.time(last.next())];
            times.dedup();
            return Err(Question::of(&format!(
                "{}: {}",
                times.join(" – "),
                rejected(rejection)
            )));
        }
        row.actions.push(action);
        Ok(())
    }

    /// Asks about the values that differ, and plans them once they have a reason. Returns whether
    /// there was anything to compare.
    fn replace(&mut self, row: &mut Row, differences: &[Difference]) -> Result<bool, Question> {
        let answer = |name: &str| self.fields.get(&format!("{name}:{}", row.title));
        let is_kept = answer("keep").is_some();
        let reason = answer("reason");
        let why = reason.map_or_else(readings::correction_reason, str::to_owned);
        let Some(calculated) =
            replacement::calculate(differences, (&[], &why), self.records).transpose()
        else {
            return Ok(!differences.is_empty());
        };

        (row.can_keep, row.can_replace) = (true, true);
        if is_kept {
            row.notes
                .extend(differences.iter().map(|it| replacement::kept(&it.text)));
            return Ok(true);
        }

        let Replacement {
            correction,
            overwritten,
        } = calculated.map_err(|it| Question::of(&it.page_text()))?;
        row.warnings
            .extend(overwritten.iter().map(|it| Question::of(it)));
        if differences.iter().any(|it| it.is_outdated) {
            row.warnings.push(Question::of(&tr!(
                "This value was corrected before, so the file may be outdated."
            )));
        }
        for note in &correction.notes {
            let name = self.park.name(note.participant).unwrap_or_default();
            row.notes.push(tr!(
                "Note to {0} for {1}: {2}",
                name,
                note.month,
                shown::amount(note.total())
            ));
        }

        if let Some(obstacle) = correction.plan.obstacle {
            let text = obstacle.rule.map_or_else(|| obstacle.page_text(), rejected);
            return Err(Question::of(&text));
        }
        if reason.is_none() {
            return Err(Question::of(&tr!(
                "The file differs from the recorded values."
            )));
        }

        let too_large = || Question::of(&tr!("Replace one month at a time."));
        let mut actions = correction.plan.actions;
        if !correction.notes.is_empty() || correction.marker.is_some() {
            actions = vec![sheet_request(differences, &why, self.park).ok_or_else(too_large)?];
            row.notes
                .push(tr!("The month is closed, so this waits for a signature."));
        }
        for action in actions {
            if codec::encode(&action).len() + ENVELOPE_BYTES > EVENT_BYTES_MAX {
                return Err(too_large());
            }
            let (first, last) = row.period.unwrap_or_default();
            self.rehearse(row, action, (first.minus(1), last.minus(1)))?;
        }
        Ok(true)
    }

    fn add_demand(
        &mut self,
        row: &mut Row,
        meter: MeterId,
        series: &Series,
    ) -> Result<(), Question> {
        let entries = plan::demand::of_registers(
            demand::DemandRegister::of_series(series),
            meter,
            self.park,
            self.records,
        );
        let is_answered = row.can_keep;
        for DemandEntry { demand, action, .. } in entries
            .into_iter()
            .filter(|it| it.action.is_some() || !is_answered)
        {
            if let Some(action) = action {
                self.rehearse(row, action, demand.period)?;
            }
            match demand.status.outcome() {
                Ok(outcome) => row.notes.push(demand.describe(&outcome)),
                Err(reason) => row.warnings.push(Question::of(
                    &demand.describe(&tr!("not entered: {}", reason)),
                )),
            }
        }
        Ok(())
    }
}

impl From<Problem> for Question {
    fn from(Problem { what, cause }: Problem) -> Question {
        let options: &[&str] = match cause {
            Cause::Direction => &["load"],
            Cause::Ratio { .. } => &["ignore-ratio"],
            Cause::Register => &["register", "energy"],
            Cause::Side => &["primary", "secondary"],
            Cause::NoWindows => &["ignore-bands"],
            Cause::Unconnected(..) => &["nights=zero", "gaps=interpolate"],
            _ => &[],
        };

        let advice = match cause {
            Cause::Ratio { .. } => Some(tr!(
                "if the file is right, ask the registrar to correct the ratio first"
            )),
            Cause::Previous => Some(tr!(
                "check the meter, and import any missing period first, or leave out that column"
            )),
            Cause::BandSum => Some(tr!("check the roles of the columns")),
            Cause::Identity(_) => Some(tr!("choose the right meter from the list")),
            Cause::Interpolated(start) => Some(tr!("split the file at {}", start)),
            Cause::OutsideOpenMonths | Cause::OutsideWindow => {
                Some(tr!("check the dates and that the month is still open"))
            }
            _ => None,
        };

        let text = match advice {
            Some(advice) => tr!("{0}; {1}", what, advice),
            None => what,
        };
        Question {
            text,
            options: options.iter().map(|it| (*it).to_owned()).collect(),
        }
    }
}

/// The plan of the rows that are ready. Their doubts were answered one row at a time.
pub fn plan_of(rows: &[Row]) -> Plan {
    let mut plan = Plan::of(rows.iter().flat_map(|row| row.actions.clone()));
    plan.answered
        .extend(rows.iter().flat_map(|row| &row.doubts).map(|it| it.code));
    // Each row was asked, unless its file states energy, which does not depend on the opening.
    plan.answered.push(DoubtCode::OpeningAtZero);
    plan
}
