//! Which figures a park's files can support. The others are unknown, and not zero.

use std::ops::Range;

use serde::Serialize;
use wattle_formats::registration::MeterKind;

use super::connection::connection_readings;
use super::notes::NoteKind;
use super::park::{COMMON, LANDLORD, Park};
use super::point::{Point, Reading};
use super::prices::Prices;

/// The local hours in which a plant covers most of the load.
const MIDDAY: Range<usize> = 9..15;

#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Coverage {
    /// The meters show solar power whose generation is in no file, so the true load is unknown.
    pub(super) has_unmetered_solar: bool,
    /// Whether the tenants' own peaks are known, which separate accounts would be billed for.
    pub(super) has_tenant_curves: bool,
    /// Whether the main meter's load is known at least hourly.
    pub(super) has_main_curve: bool,
}

impl Coverage {
    pub(super) fn of(park: &Park, prices: &Prices) -> Coverage {
        let used = |has_curve: bool| -> i64 {
            let points = park.points.iter().filter(|it| it.has_curve() == has_curve);
            points.map(|it| it.consumption(park.len())).sum()
        };
        let has_profile = |kind: &NoteKind| matches!(kind, NoteKind::Shaped { profile: Some(_) });
        Coverage {
            has_unmetered_solar: park.points.iter().any(|it| hides_a_plant(it, park.len()))
                || main_meter_hides_a_plant(park, prices),
            has_tenant_curves: 10 * used(false) <= used(true),
            has_main_curve: park.has_main_meter
                && !park.notes.iter().any(|it| has_profile(&it.kind)),
        }
    }
}

/// Whether a point exports without a generation meter. A plant that has only a standby load beside
/// it is measured well enough by its export.
fn hides_a_plant(point: &Point, count: usize) -> bool {
    let exported = || point.readings(count).map(|it| it.generation).sum::<i64>();
    let used = || point.consumption(count);
    point.has(MeterKind::Export)
        && !point.has(MeterKind::Generation)
        && 1_000 * exported() > used()
        && 20 * used() > exported()
}

/// Whether the park's total shows a supply that no generation meter explains.
fn main_meter_hides_a_plant(park: &Park, prices: &Prices) -> bool {
    let is_common =
        |it: &&Point| park.has_main_meter && it.party == LANDLORD && it.building == COMMON;
    let none = Point::default();
    let common = park.points.iter().find(is_common).unwrap_or(&none);
    let is_plant = |it: &&Point| it.has(MeterKind::Generation) || it.has(MeterKind::Export);
    let has_plant = park
        .points
        .iter()
        .filter(is_plant)
        .any(|it| !is_common(&it));
    let whole = connection_readings(&none, park);
    let hours = Vec::from_iter(park.intervals().map(|at| prices.days.quarter(at) / 4));
    let midday = |of: &dyn Fn(usize) -> i64| -> i64 {
        let indexes = (0..park.len()).filter(|index| MIDDAY.contains(&hours[*index]));
        indexes.map(of).sum()
    };
    let used = midday(&|index| whole[index].load);
    // The other meters add up to more than the main meter, which losses cannot cause.
    let unexplained =
        midday(&|index| park.excess.reading(index).load - common.reading(index).net());
    let exported = midday(&|index| common.reading(index).generation);
    // An import meter without an export meter stands still while the park has a surplus.
    let is_still = |it: &Reading| it.load == 0;
    let still = midday(&|index| is_still(&whole[index]).into());
    let stops_at_midday = 100 * still > midday(&|_| 1)
        && 2 * still > whole.iter().filter(|it| is_still(it)).count() as i64;
    50 * unexplained > used
        || has_plant && 10 * exported > midday(&|index| whole[index].generation)
        || !has_plant && (1_000 * exported > used || stops_at_midday)
}
