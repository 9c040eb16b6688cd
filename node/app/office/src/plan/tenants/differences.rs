//! Compares the rows of a tenant list with the registry.

mod lease;
mod meter;

use std::collections::BTreeMap;

use tr::tr;
use wattle_client::api::RegisteredPoint;
use wattle_formats::registration::Point;
use wattle_market::interval::DeliveryInterval;

use super::columns::{Line, heading};
use super::registrations::{Row, Work};
use super::{ListPlan, Sources, Start};
use crate::plan::Refusal;
use crate::plan::correction::{Correction, Input, Tenancy};
use crate::plan::replacement::Difference;
use crate::plan::tenancy::{self, LATEST, held_since};
use crate::{Park, directory};

/// Stands for a value that is not set.
const ABSENT: &str = "–";

struct Finder<'a> {
    lines: &'a [Line],
    start: &'a Start,
    park: Park<'a>,
    sources: &'a mut dyn Sources,
    plan: &'a mut ListPlan,
    /// The first interval under the billing rules.
    billed_from: DeliveryInterval,
}

/// One cell's old and new value.
pub(super) fn changed(line: u64, column: &str, subject: &str, (old, new): (&str, &str)) -> String {
    format!(
        "{}, {subject}, {column}: {old} → {new}",
        tr!("line {}", line)
    )
}

/// Adds the differences: tenancies and leases, then who has which meter, then the meters' own
/// values.
pub(super) fn find(
    work: &mut Work,
    lines: &[Line],
    start: &Start,
    park: Park<'_>,
    sources: &mut dyn Sources,
) -> Result<(), Refusal> {
    let billed_from = park.billed_from().unwrap_or(LATEST);
    let plan = &mut work.plan;
    let mut finder = Finder {
        lines,
        start,
        park,
        sources,
        plan,
        billed_from,
    };

    let mut points = BTreeMap::<_, Vec<&Row>>::new();
    for (row, point) in work
        .rows
        .iter()
        .filter_map(|it| Some((it, it.point.as_ref()?)))
    {
        points
            .entry((row.is_new_point, point.id))
            .or_default()
            .push(row);
    }

    let mut starts = BTreeMap::new();
    for ((_, id), rows) in &points {
        let line = &lines[rows[0].index];
        let point = rows[0].point.as_ref().expect("it has a point");
        let wanted = finder
            .tenancy(point, rows)
            .map_err(|it| it.on_line(line.line))?;
        finder.compare_tenancy(wanted.clone(), point, rows);
        if rows[0].is_new_point && wanted.point.from < point.from {
            finder.late_lease(line, &wanted.point);
        } else if !rows[0].is_new_point && !work.leases.contains_key(id) {
            finder.lease(line, point, &wanted);
        }
        starts.insert(*id, wanted);
    }

    for row in &work.rows {
        let wanted = row.point.as_ref().and_then(|it| starts.get(&it.id));
        finder.meter(row, wanted);
    }
    Ok(())
}

impl Finder<'_> {
    fn add(&mut self, text: String, from: DeliveryInterval, input: Input) -> &mut Difference {
        let all = &mut self.plan.differences;
        all.push(Difference::new(text, Correction::new(from, None, input)));
        all.last_mut().expect("one was just added")
    }

    /// From when a ratio or lease is replaced whose current value has applied since `since`.
    fn changes_from(&self, since: DeliveryInterval) -> DeliveryInterval {
        let from = self
            .start
            .changes_from
            .unwrap_or(self.start.unlocked.max(since));
        from.max(self.billed_from)
    }

    /// Remembers that closed months keep a value which is replaced only in the open ones.
    fn keeps_closed(&mut self, since: DeliveryInterval) {
        let since = Some(since.max(self.billed_from))
            .filter(|it| self.start.changes_from.is_none() && *it < self.start.unclosed);
        self.plan.kept_since = self.plan.kept_since.into_iter().chain(since).min();
    }

    /// When a tenancy began. A move-out that was cancelled after its month had closed leaves a
    /// second point, which starts with a month and continues the first.
    fn moved_in(&self, point: &Point) -> DeliveryInterval {
        let starts_month =
            point.from.minus(1) == point.from.minus(1).last_of_month(self.park.offset());
        let earlier = self.park.registry.points.iter().filter(|record| {
            (record.point.participant, record.point.building) == (point.participant, point.building)
                && record
                    .until
                    .is_some_and(|end| record.point.from < end && end < point.from)
        });
        match earlier.max_by_key(|it| it.until).filter(|_| starts_month) {
            Some(earlier) => self.moved_in(&earlier.point),
            None => point.from,
        }
    }

    /// The tenancy that a point's rows describe.
    fn tenancy(&self, point: &Point, rows: &[&Row]) -> Result<Tenancy, Refusal> {
        let line = &self.lines[rows[0].index];
        let registered = self.park.point(point.id);
        let new = || Tenancy {
            point: Point {
                from: rows[0].from.min(point.from),
                ..point.clone()
            },
            until: None,
            meters: Vec::new(),
        };

        let mut wanted = registered.map_or_else(new, |it| tenancy::recorded(it, self.park));
        wanted.until = line.until.unwrap_or(wanted.until);
        let is_vacant = wanted.meters.is_empty();

        // The date in the row of a later meter is that meter's own.
        let is_first = |row: &&&Row| {
            row.meter.is_none_or(|id| {
                wanted.meters.contains(&(id, point.from)) || is_vacant && !row.is_new_meter
            })
        };
        let stated = rows
            .iter()
            .filter(is_first)
            .filter_map(|it| self.lines[it.index].from)
            .min();
        if let Some(from) =
            stated.filter(|it| registered.is_some() && self.billed_from <= point.from.min(*it))
        {
            wanted.point.from = from;
            wanted
                .meters
                .iter_mut()
                .filter(|it| it.1 == point.from)
                .for_each(|it| it.1 = from);
        }
        if wanted.until.is_some_and(|it| it < wanted.point.from) {
            return Err(Refusal::new(
                tr!("the move-out is before the move-in"),
                tr!("correct the cell"),
            ));
        }

        for (row, meter) in rows.iter().filter_map(|it| Some((it, it.meter?))) {
            if row.is_new_meter {
                wanted.meters.push((meter, row.from.max(wanted.point.from)));
            } else if is_vacant {
                self.check_name(row, point)?;
                wanted.meters.push((meter, wanted.point.from));
            }
        }
        Ok(wanted)
    }

    /// A new name beside the meter of a tenant who is still there is probably a respelled one.
    fn check_name(&self, row: &Row, point: &Point) -> Result<(), Refusal> {
        let holder = row
            .meter
            .and_then(|it| directory::point_at(it, LATEST, self.park));
        let name = holder
            .filter(|it| it.until.is_none())
            .and_then(|it| self.park.name(it.point.participant));
        let is_new =
            self.park.name(point.participant).is_none() && self.lines[row.index].from.is_none();
        match name.filter(|name| is_new && self.lines.iter().all(|it| it.participant != *name)) {
            Some(name) => Err(Refusal::new(
                tr!(
                    "this meter belongs to {}, and a short name cannot change",
                    name
                ),
                tr!(
                    "keep that name, and put the right one in the legal name column, which bills \
                     print. For a successor, fill in from"
                ),
            )),
            None => Ok(()),
        }
    }

    /// Whether a tenancy had this end before that was postponed or cancelled.
    fn has_ended_at(&mut self, point: &Point, end: DeliveryInterval) -> bool {
        let is_earlier_part = |record: &RegisteredPoint| {
            (
                record.point.participant,
                record.point.building,
                record.until,
            ) == (point.participant, point.building, Some(end))
        };
        let account = self.sources.account(point.participant);
        let mut changes = account.into_iter().flat_map(|it| it.invoices.backdated);
        self.park.registry.points.iter().any(is_earlier_part)
            || changes
                .any(|it| it.action == "end_point" && (it.point, it.first) == (Some(point.id), end))
    }

    fn compare_tenancy(&mut self, wanted: Tenancy, point: &Point, rows: &[&Row]) {
        let line = &self.lines[rows[0].index];
        let park = self.park;
        let old = park.point(point.id).map(|it| tenancy::recorded(it, park));
        let time = |at: Option<DeliveryInterval>| at.map_or(ABSENT.to_owned(), |it| park.time(it));

        let mut texts = Vec::new();
        let mut times = Vec::new();
        let mut overwrites = false;
        let mut is_outdated = false;
        let mut cell = |name, old: Option<DeliveryInterval>, new| {
            texts.push(changed(
                line.line,
                heading(name),
                &line.participant,
                (&time(old), &time(new)),
            ));
            times.extend(old.into_iter().chain(new));
        };

        if let Some(old) = &old {
            let earlier = park.registry.points.iter().find(|record| {
                (
                    record.point.participant,
                    record.point.building,
                    record.point.from,
                ) == (point.participant, point.building, wanted.point.from)
            });
            // The start of a tenancy that a later point continues is no difference.
            if earlier.is_none_or(|it| it.until == Some(it.point.from)) {
                cell("from", Some(point.from), Some(wanted.point.from));
                (overwrites, is_outdated) = (true, earlier.is_some());
            }
            if old.until != wanted.until {
                cell("until", old.until, wanted.until);
                overwrites = true;
                is_outdated |= wanted.until.is_some_and(|it| self.has_ended_at(point, it));
            }
        }

        for &(meter, since) in &wanted.meters {
            let is_late = rows
                .iter()
                .any(|it| it.meter == Some(meter) && it.is_new_meter)
                && since < self.start.unclosed;
            let is_taken = rows
                .iter()
                .any(|it| it.meter == Some(meter) && !it.is_new_meter)
                && old.as_ref().is_none_or(|it| it.meters.is_empty());
            if is_late || is_taken {
                let holder =
                    directory::point_at(meter, since.max(held_since(meter, LATEST, park)), park);
                overwrites |=
                    is_taken && holder.is_some_and(|it| it.until.is_none_or(|end| end > since));
                let text = tr!(
                    "{0} has meter {1} from {2}",
                    line.participant,
                    meter,
                    park.time(since)
                );
                texts.push(format!("{}, {text}", tr!("line {}", line.line)));
                times.push(since);
            }
        }

        if old.is_none() && wanted.point.from < point.from && texts.is_empty() {
            texts.push(changed(
                line.line,
                heading("from"),
                &line.participant,
                (ABSENT, &time(Some(wanted.point.from))),
            ));
            times.push(wanted.point.from);
        }

        if let Some(from) = times.into_iter().min().filter(|it| self.billed_from <= *it) {
            let difference = self.add(texts.join(&tr!("; ")), from, Input::Tenancy(wanted));
            (difference.overwrites, difference.is_outdated) = (overwrites, is_outdated);
        }
    }
}

/// Whether a stated value differs and, if so, whether the file may be outdated. `start` is the
/// value at the start of the change, and `history` has those that were recorded at some time.
fn compare_stated<T: PartialEq>(
    stated: &T,
    start: &T,
    current: &T,
    history: impl FnOnce() -> Vec<T>,
) -> Option<bool> {
    (stated != start).then(|| stated == current || history().contains(stated))
}
