//! Gives a long gap the shape of its meter's own measured days (docs/reference/adoption.md).
//!
//! The ledger shapes a gap by the days before it. Where those are missing, and between two months,
//! it uses the meter's load profile. This derives that profile, and so needs no rule of its own.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use tr::tr;
use wattle_client::api::{DraftMonth, FlagKind, InstalledMeter, MonthState};
use wattle_formats::event::Action;
use wattle_formats::metering::LoadProfile;
use wattle_formats::registration::MeterId;
use wattle_market::calendar::DayKind;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalQuarter};
use wattle_market::units::WattHours;
use wattle_ordered::Map;
use wattle_words::shown;

use super::derive::{self, Derived};
use super::history::spread_energies;
use crate::{Park, Records, directory};

/// The name of a derived profile. Any other was typed, and stays.
const NAME: &str = "measured";

const DAY: u64 = DeliveryInterval::PER_DAY;
/// The most days that are averaged, which are those nearest to the gap.
const DAYS_MAX: u64 = 28;
/// A day counts as measured with this many intervals, because a gateway is off now and then.
const INTERVALS_MIN: usize = 72;
/// The fewest working days and rest days that give a shape.
const DAYS_MIN: [usize; 2] = [3, 1];
/// The mean weight of the ledger's default profiles. A gap that spans two months is divided by the
/// weights of both, so every profile must have this scale.
const MEAN_WEIGHT: i128 = 20;

/// What follows from a draft's long gaps.
#[derive(Debug, Clone, Default)]
pub struct GapProfiles {
    /// The profiles that are not signed yet.
    pub due: Vec<Derived>,
    /// One sentence for each gap whose meter has too few measured days.
    pub guesses: Vec<String>,
}

/// A meter's longest gap in a month.
#[derive(Clone, Copy)]
struct Gap {
    range: IntervalRange,
    energy: WattHours,
}

/// The measured energies in each hour of a day.
struct MeasuredDay {
    start: DeliveryInterval,
    is_rest_day: bool,
    hours: [Vec<i64>; 24],
}

impl GapProfiles {
    /// Examines the gaps of unlocked months that lie between two registers. The profiles are to be
    /// signed after the `earlier` actions.
    pub fn of(
        drafts: &[DraftMonth],
        earlier: &[Derived],
        park: Park<'_>,
        records: &dyn Records,
    ) -> GapProfiles {
        let mut all = GapProfiles::default();
        for draft in drafts
            .iter()
            .filter(|it| it.status.state != MonthState::Locked)
        {
            for (meter, gap) in longest_gaps(draft) {
                let installed = amended(meter, earlier.iter().chain(&all.due), park);
                let Some(installed) = installed.filter(|own| !is_typed(own, gap.range.first))
                else {
                    continue;
                };
                let Some(days) = neighboring_days(&installed, gap, draft, park, records) else {
                    continue;
                };
                match profile(&days) {
                    Some(profile) => all
                        .due
                        .extend(amendment(&installed, &profile, gap, draft, park)),
                    None => all.guesses.extend(guess(meter, gap, draft, park)),
                }
            }
        }
        all
    }
}

/// A meter with the setups that some unsigned actions give it.
fn amended<'a>(
    meter: MeterId,
    unsigned: impl Iterator<Item = &'a Derived>,
    park: Park<'_>,
) -> Option<InstalledMeter> {
    let mut installed = park.installed(meter)?.clone();
    for action in unsigned.flat_map(|it| &it.actions) {
        if let Action::AmendMeter(new) = action
            && new.meter == meter
        {
            installed.setups.retain(|(from, _)| *from < new.from);
            installed.setups.push((new.from, new.setup.clone()));
        }
    }
    Some(installed)
}

fn longest_gaps(draft: &DraftMonth) -> BTreeMap<MeterId, Gap> {
    let mut gaps = Vec::new();
    for flag in draft
        .flags
        .iter()
        .filter(|flag| draft.has_registers_around(flag))
    {
        if let FlagKind::Gap {
            meter,
            first,
            last,
            energy,
            ..
        } = flag.kind
        {
            let range = IntervalRange::new(first, last);
            gaps.push((meter, Gap { range, energy }));
        }
    }

    // At a month's edge, the rest of a gap lies in another draft.
    gaps.retain(|(_, gap)| {
        gap.energy.0 > 0 && (gap.range.length() >= DAY.into() || is_at_edge(*gap, draft))
    });
    gaps.sort_by_key(|(_, gap)| gap.range.length());
    gaps.into_iter().collect()
}

fn is_at_edge(gap: Gap, draft: &DraftMonth) -> bool {
    gap.range.first <= draft.status.first || gap.range.last >= draft.status.last
}

/// Whether the office has chosen a profile for an interval or a later one.
fn is_typed(meter: &InstalledMeter, from: DeliveryInterval) -> bool {
    let later = meter.setups.iter().filter(|(start, _)| *start > from);
    let mut profiles = later
        .map(|(_, setup)| setup.profile.clone())
        .chain([meter.setup(from).profile]);
    profiles.any(|profile| profile.is_some_and(|profile| profile.name != NAME))
}

/// The occupant's measured days that are nearest to a gap. `None` if the gap needs no profile,
/// because it is shorter than a day or the ledger has a week to shape it with.
fn neighboring_days(
    meter: &InstalledMeter,
    gap: Gap,
    draft: &DraftMonth,
    park: Park<'_>,
    records: &dyn Records,
) -> Option<Vec<MeasuredDay>> {
    let month = IntervalRange::new(draft.status.first, draft.status.last);
    let first = month.first.minus(DAYS_MAX * DAY);
    // Only whole days count, so that a profile does not change between a draft and its approval.
    let today = LocalQuarter::of(park.now, park.offset()).quarter_of_day;
    let last = (month.last.plus(DAYS_MAX * DAY)).min(park.now.minus(u64::from(today) + 1));
    // A profile has a weight for each hour, so hourly registers are enough.
    let registers = records.registers(meter.meter, (first.minus(1), last))?;
    let energies = spread_energies(&registers, DeliveryInterval::PER_HOUR);

    let before = energies.range(..gap.range.first).next_back();
    let after = energies.range(gap.range.last..).next();
    let length = before
        .zip(after)
        .map(|((before, _), (after, _))| after.0 - before.0 - 1);
    if length.is_some_and(|length| length < DAY) {
        return None;
    }

    let occupant = meter.point(gap.range.first);
    let starts = IntervalRange::new(first, last)
        .intervals()
        .step_by(DAY as usize);
    let own = starts.filter(|start| meter.point(*start) == occupant);
    let mut days = Vec::from_iter(own.filter_map(|start| measured_day(start, &energies, park)));
    let earlier = days
        .iter()
        .filter(|day| day.start < gap.range.first)
        .count();
    if earlier >= 7 && !is_at_edge(gap, draft) {
        return None;
    }

    let distance = |day: &MeasuredDay| {
        let ahead = gap.range.first.0.saturating_sub(day.start.0);
        ahead.max(day.start.0.saturating_sub(gap.range.last.0))
    };
    days.sort_by_key(|day| (distance(day), Reverse(day.start)));
    days.truncate(DAYS_MAX as usize);
    Some(days)
}

fn measured_day(
    start: DeliveryInterval,
    energies: &Map<DeliveryInterval, i64>,
    park: Park<'_>,
) -> Option<MeasuredDay> {
    let mut hours = [const { Vec::new() }; 24];
    for (at, energy) in energies.range(start..start.plus(DAY)) {
        hours[(at.0 - start.0) as usize / 4].push(*energy);
    }

    let count: usize = hours.iter().map(Vec::len).sum();
    let kind = park.registry.kind_of_day(start, park.offset());
    (count >= INTERVALS_MIN).then_some(MeasuredDay {
        start,
        is_rest_day: matches!(kind, DayKind::Weekend | DayKind::Holiday),
        hours,
    })
}

/// The mean working day and the mean rest day, if there are enough of both and they used anything.
fn profile(days: &[MeasuredDay]) -> Option<LoadProfile> {
    let mean = |is_rest_day: bool| {
        let own = Vec::from_iter(days.iter().filter(|day| day.is_rest_day == is_rest_day));
        let mut means = [0; 24];
        for (hour, mean) in means.iter_mut().enumerate() {
            let energies = own.iter().flat_map(|day| &day.hours[hour]);
            let sum: i128 = energies.clone().map(|energy| i128::from(*energy)).sum();
            *mean = (sum * 1_000).checked_div(energies.count() as i128)?;
        }
        (own.len() >= DAYS_MIN[usize::from(is_rest_day)]).then_some(means)
    };
    let [workday, rest_day]: [[i128; 24]; 2] = [mean(false)?, mean(true)?];

    let week = 5 * workday.iter().sum::<i128>() + 2 * rest_day.iter().sum::<i128>();
    let peak = workday.into_iter().chain(rest_day).max()?;
    let unit = (week / (7 * 24 * MEAN_WEIGHT)).max(peak / i128::from(u8::MAX - 1));
    (unit > 0).then(|| LoadProfile {
        name: NAME.to_owned(),
        workday: weights(workday, unit),
        rest_day: weights(rest_day, unit),
    })
}

/// Rounds the running sum, so that the errors of a band's hours do not add up.
fn weights(hours: [i128; 24], unit: i128) -> [u8; 24] {
    let mut rest = unit / 2;
    hours.map(|energy| {
        let weight = (rest + energy) / unit;
        rest += energy - weight * unit;
        u8::try_from(weight).unwrap_or(u8::MAX)
    })
}

/// The actions that set a profile from the start of the month or of the tenancy, unless it is set.
fn amendment(
    meter: &InstalledMeter,
    profile: &LoadProfile,
    gap: Gap,
    draft: &DraftMonth,
    park: Park<'_>,
) -> Option<Derived> {
    let setups = meter.setups.iter().map(|(start, _)| *start);
    let starts = setups.chain(meter.points.iter().map(|(start, _)| *start));
    let from = starts
        .filter(|start| *start <= gap.range.first)
        .fold(draft.status.first, Ord::max);
    if meter.setup(from).profile.as_ref() == Some(profile) {
        return None;
    }

    let reason = tr!("days without readings take the shape of the meter's measured days");
    let all = derive::restated(meter, from, &reason, |own| {
        own.setup.profile = Some(profile.clone())
    });

    Some(Derived {
        month: Some(draft.status.month),
        text: tr!(
            "the days on which {} has no readings take the shape of its measured days",
            directory::label(meter.meter, gap.range.first, park)
        ),
        actions: derive::amendment_actions(all, park),
    })
}

fn guess(meter: MeterId, gap: Gap, draft: &DraftMonth, park: Park<'_>) -> Option<String> {
    let rows = draft.bills.iter().flat_map(|bill| &bill.meters);
    let own = rows.filter(|row| row.meter == meter && !row.is_deducted);
    let billed_wh: i128 = own.map(|row| i128::from(row.energy.0)).sum();
    let share_bp = (i128::from(gap.energy.0) * 10_000).checked_div(billed_wh)?;

    Some(tr!(
        "the hours of {0} of the energy of {1} are a guess, and so are its time-of-use prices. \
         That improves once the meter has measured three working days and a rest day",
        shown::percent(share_bp.min(10_000)),
        directory::label(meter, gap.range.first, park)
    ))
}
