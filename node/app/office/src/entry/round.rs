//! A reading round: the readings of all hand-read meters, taken at one time.
//!
//! Each row passes through the form of a single reading, so it gets the same checks. The field
//! `7.register` is that form's `register` for meter 7.

use tr::tr;
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;
use wattle_reports::labels::building_name;

use super::read::{MeterRead, already_recorded, reading_time};
use super::{Input, Review};
use crate::directory::{self, ListedMeter};
use crate::plan::Plan;
use crate::review::{Confirmed, unconfirmed};
use crate::{Fields, Park, Records};

/// The meters of one building, or the main meters.
#[derive(Debug)]
pub struct Building {
    /// Its heading.
    pub name: String,
    /// Each meter with the inputs for its registers, starting with the total.
    pub meters: Vec<(ListedMeter, Vec<Input>)>,
}

/// The typed rows of a round, by what happens to them.
#[derive(Debug, Default)]
pub struct CheckedRound {
    /// The rows that raise no doubt, or whose doubts are confirmed.
    pub ready: Vec<(ListedMeter, Review)>,
    /// The rows that wait for a confirmation.
    pub doubtful: Vec<(ListedMeter, Review)>,
    /// The rows that cannot be saved, with the reason.
    pub refused: Vec<(ListedMeter, String)>,
    /// The meters whose typed values are in the ledger already.
    pub recorded: Vec<MeterId>,
    /// The meters that are due, and have no value.
    pub unread: Vec<ListedMeter>,
}

/// The hand-read meters by building, after the main meters.
pub fn buildings(park: Park<'_>, records: &dyn Records) -> Vec<Building> {
    let building = |meter: &ListedMeter| {
        directory::point_at(meter.id, park.now, park).map(|it| it.point.building)
    };
    let mut meters = directory::hand_read(park, records);
    meters.sort_by_cached_key(building);
    let row = |meter: &ListedMeter| {
        let read = MeterRead::at(meter, meter.latest.interval, park, records)?;
        Some((meter.clone(), read.next_registers()))
    };
    let group = |own: &[ListedMeter]| Building {
        name: building(&own[0]).map_or_else(
            || tr!("Main meter"),
            |it| tr!("Building {}", building_name(it)),
        ),
        meters: own.iter().filter_map(row).collect(),
    };
    meters
        .chunk_by(|a, b| building(a) == building(b))
        .map(group)
        .collect()
}

/// The time that a new round proposes: the reading day while its readings are missing.
pub fn usual_time(buildings: &[Building], park: Park<'_>) -> DeliveryInterval {
    let reading_day = directory::nearest_reading_day(park).min(park.now);
    let mut meters = buildings.iter().flat_map(|it| &it.meters);
    if meters.any(|(meter, _)| meter.is_due) {
        reading_day
    } else {
        park.now
    }
}

/// Checks each typed row. The field `at` has the time, and `7.checked` confirms a row's doubts.
///
/// # Errors
/// If the time is missing, too old or in the future.
pub fn check(
    fields: &Fields,
    park: Park<'_>,
    records: &mut dyn Records,
) -> Result<CheckedRound, String> {
    let time = fields.get("at").unwrap_or_default();
    let at = reading_time(time, park)?.minus(1);
    let mut round = CheckedRound::default();
    for meter in directory::hand_read(park, records) {
        let prefix = format!("{}.", meter.id);
        let own = fields
            .prefixed(&prefix)
            .fold(Fields::default(), |all, (name, value)| {
                all.with(name, value)
            });
        if own.prefixed("").next().is_none() {
            round
                .unread
                .extend((meter.is_due && meter.latest.interval < at).then_some(meter));
            continue;
        }
        let own = own.with("at", time).with("step", "sign");
        let confirmed = Confirmed::in_field(own.get("checked"));
        let read = MeterRead::at(&meter, at, park, records);
        match read.and_then(|it| it.check(&own, records).form.review) {
            Some(Ok(review)) if unconfirmed(&review.doubts, confirmed).is_empty() => {
                round.ready.push((meter, review))
            }
            Some(Ok(review)) => round.doubtful.push((meter, review)),
            Some(Err(problem)) if problem == already_recorded() => round.recorded.push(meter.id),
            Some(Err(problem)) => round.refused.push((meter, problem)),
            None => round.unread.push(meter),
        }
    }
    Ok(round)
}

impl CheckedRound {
    /// The actions of the rows that are ready.
    pub fn plan(&self) -> Plan {
        Plan::of(
            self.ready
                .iter()
                .flat_map(|(_, review)| review.actions.iter().cloned()),
        )
    }
}
