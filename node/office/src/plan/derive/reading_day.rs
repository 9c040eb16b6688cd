//! In a park with a reading day, the hand reading of that day closes the month.

use tr::tr;
use wattle_client::api::{BillingStatus, InstalledMeter, MonthState};
use wattle_formats::event::Action;
use wattle_formats::metering::{BillingRead, Revision};
use wattle_formats::record::{DerivedEntry, Record};
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;

use super::Derived;
use crate::{Park, Period, Records};

const DAY: u64 = DeliveryInterval::PER_DAY;

/// A round of readings may be this many days early or late.
const TOLERANCE_DAYS: u64 = 3;

/// An earlier reading day closes the previous month.
const MID_MONTH: u8 = 15;

/// The start of the reading day that closes the month which ends with `last`.
fn closing_day(last: DeliveryInterval, park: Park<'_>) -> Option<DeliveryInterval> {
    let day = park.registry.reading_day()?;
    let previous = last.minus(45 * DAY).last_of_month(park.offset());
    let first = if day < MID_MONTH { last } else { previous }.next();
    Some(first.plus(u64::from(day - 1) * DAY))
}

/// The intervals at whose end a reading counts as one of a day.
fn reading_window(day: DeliveryInterval) -> Period {
    (
        day.minus(TOLERANCE_DAYS * DAY + 1),
        day.plus((TOLERANCE_DAYS + 1) * DAY).minus(2),
    )
}

/// The interval under which the ledger keeps a reading that was taken at the end of `at`. It is
/// another one if the reading was moved, or if it opens a meter that starts with a month.
pub(crate) fn recorded_at(
    meter: MeterId,
    at: DeliveryInterval,
    park: Park<'_>,
) -> DeliveryInterval {
    let mut moved = park.registry.derived_entries().iter();
    let moved = moved.rfind(|it| (it.meter, it.read_at) == (meter, Some(at)));
    let opening = || {
        park.registry.reading_day()?;
        let (from, setup) = park.installed(meter)?.setups.first()?;
        let last = from.minus(1);
        let (early, late) = reading_window(closing_day(last, park)?);
        let starts_month = last == last.last_of_month(park.offset());
        (setup.periodic && starts_month && (early..=late.min(last)).contains(&at)).then_some(last)
    };
    moved.map(|it| it.interval).or_else(opening).unwrap_or(at)
}

/// The moves of each month that has ended and is not locked.
pub(super) fn moves(status: &BillingStatus, park: Park<'_>, records: &dyn Records) -> Vec<Derived> {
    let has_ended = |state| matches!(state, MonthState::Open | MonthState::Waiting);
    let months = status.months.iter().filter(|it| has_ended(it.state));
    let derived = months.filter_map(|month| {
        let day = closing_day(month.last, park)?;
        let meters = park.registry.billing.iter().flat_map(|it| &it.meters);
        let (mut entries, mut revisions) = (Vec::new(), Vec::new());
        for meter in meters.filter(|it| it.setup(month.last).periodic) {
            if let Some(read) = closing_read(meter, (day, month.last), park, records) {
                let end = (month.last, park.offset());
                entries.push(DerivedEntry::new(meter.meter, end, Some(read.interval)));
                revisions.push(revision(meter.meter, read, month.last));
            } else if let Some((read, taken)) = displaced_read(meter, month.last, park, records) {
                entries.push(DerivedEntry::new(meter.meter, (taken, park.offset()), Some(taken)));
                revisions.push(revision(meter.meter, read, taken));
            }
        }
        (!entries.is_empty()).then(|| Derived {
            month: Some(month.month),
            text: match entries.iter().all(|it| it.interval == month.last) {
                true => tr!("readings of the reading day close {0}: {1}", month.month, entries.len()),
                false => tr!("readings of the reading day close {}, or return to their dates after a change of tenant", month.month),
            },
            actions: [Record::of_derived_entries(&entries), revisions].concat(),
        })
    });
    derived.collect()
}

/// The reading nearest the day, unless the meter was read again, replaced or handed over between
/// then and the end of the month.
fn closing_read(
    meter: &InstalledMeter,
    (day, last): Period,
    park: Park<'_>,
    records: &dyn Records,
) -> Option<BillingRead> {
    let (early, late) = reading_window(day);
    let known = records.registers(meter.meter, (early.min(last), late.max(last)))?;
    let start = meter.setups.first()?.0.max(early);
    let reads = known.billing.iter().flat_map(|it| &it.reads);
    let read = *reads
        .filter(|it| (start..=late).contains(&it.interval))
        .min_by_key(|it| it.interval.next().0.abs_diff(day.0 + DAY / 2))?;
    let (low, high) = (read.interval.min(last), read.interval.max(last));
    let is_between = |at: DeliveryInterval| low < at && at <= high;
    let others = known
        .registers
        .iter()
        .filter(|it| (low..=high).contains(&it.interval));
    let is_continuous = others.count() == 1
        && !known.segments.iter().skip(1).any(|it| is_between(it.from))
        && !changes_hands(meter, (low, high), park);
    (is_continuous && read.interval != last).then_some(read)
}

/// A moved reading whose tenant turns out to have left before the month's end, with its true time.
/// It has to make room for the final reading.
fn displaced_read(
    meter: &InstalledMeter,
    last: DeliveryInterval,
    park: Park<'_>,
    records: &dyn Records,
) -> Option<(BillingRead, DeliveryInterval)> {
    let mut moved = park.registry.derived_entries().iter();
    let taken = moved
        .rfind(|it| (it.meter, it.interval) == (meter.meter, last))?
        .read_at?;
    let period =
        Some((taken.min(last), taken.max(last))).filter(|it| changes_hands(meter, *it, park))?;
    match records.registers(meter.meter, period)?.billing?.reads[..] {
        [read] if read.interval == last => Some((read, taken)),
        _ => None,
    }
}

/// Whether the meter's tenancy ends or passes on between the ends of two intervals.
fn changes_hands(meter: &InstalledMeter, (low, high): Period, park: Park<'_>) -> bool {
    let point = park
        .registry
        .points
        .iter()
        .find(|it| Some(it.point.id) == meter.point(low));
    let mut changes = meter
        .points
        .iter()
        .map(|it| it.0)
        .chain(point.and_then(|it| it.until));
    changes.any(|at| low < at && at <= high)
}

fn revision(meter: MeterId, read: BillingRead, end: DeliveryInterval) -> Action {
    Action::ReviseReadings(Revision {
        meter,
        first: read.interval.min(end),
        last: read.interval.max(end),
        registers: Vec::new(),
        reads: vec![BillingRead {
            interval: end,
            ..read
        }],
        energies: Vec::new(),
        reason: tr!("the reading day closes the month"),
    })
}
