//! Schedules: a standing instruction that changes with the weekday and the time of day.

use crate::registry::Registry;
use crate::rows::parts;
use crate::rows::table::Table;
use crate::table_number;
use wattle_formats::event::ScheduleEntry;
use wattle_formats::limits::SCHEDULE_ENTRIES_MAX;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::limits::PRICE_MAX;
use wattle_market::point::PointId;
use wattle_market::settlement::PointTerms;

/// Schedules by point.
#[derive(Debug, Clone)]
pub struct Schedules {
    rows: Table<PointId, Vec<ScheduleEntry>>,
}

parts!(Schedules { rows });

impl Default for Schedules {
    fn default() -> Schedules {
        Schedules {
            rows: Table::new(table_number::SCHEDULES),
        }
    }
}

impl Schedules {
    /// The first entry in a point's schedule that matches an interval.
    pub fn entry(
        &self,
        point: PointId,
        interval: DeliveryInterval,
        utc_offset_minutes: i16,
    ) -> Option<&ScheduleEntry> {
        let entries = self.rows.get(&point)?;
        entries
            .iter()
            .find(|entry| entry.fits(interval, utc_offset_minutes))
    }

    pub(crate) fn has_any(&self, point: PointId) -> bool {
        self.rows.contains(&point)
    }

    /// Overrides a point's pool terms with the matching schedule entry, if any.
    pub(crate) fn apply(
        &self,
        point: PointId,
        interval: DeliveryInterval,
        utc_offset_minutes: i16,
        terms: PointTerms,
    ) -> PointTerms {
        match self.entry(point, interval, utc_offset_minutes) {
            Some(entry) => PointTerms {
                enrolled: entry.enrolled,
                ask_limit: entry.ask_limit,
                bid_limit: entry.bid_limit,
                ..terms
            },
            None => terms,
        }
    }

    /// Sets the schedule of a tenant's point. An empty list removes it.
    pub(crate) fn set(
        &mut self,
        registry: &Registry,
        participant: ParticipantId,
        point: PointId,
        entries: &[ScheduleEntry],
    ) -> Result<(), Rejection> {
        let row = registry.points().get(&point);
        if row.ok_or(Rejection::UnknownPoint)?.participant != participant {
            return Err(Rejection::NotYourPoint);
        }
        let has_time = |entry: &ScheduleEntry| {
            (1..1 << 7).contains(&entry.weekdays)
                && entry.from_quarter < entry.until_quarter
                && u64::from(entry.until_quarter) <= DeliveryInterval::PER_DAY
        };
        if entries.len() > SCHEDULE_ENTRIES_MAX || !entries.iter().all(has_time) {
            return Err(Rejection::ScheduleInvalid);
        }
        let limits = |entry: &ScheduleEntry| [Some(entry.ask_limit), entry.bid_limit];
        let mut limits = entries.iter().flat_map(limits).flatten();
        if !limits.all(|limit| (0..=PRICE_MAX).contains(&limit.0)) {
            return Err(Rejection::PriceOutOfBounds);
        }
        // Nothing below can be refused.
        if entries.is_empty() {
            self.rows.remove(&point);
        } else {
            self.rows.insert(point, entries.to_vec());
        }
        Ok(())
    }
}
