//! A meter whose time-of-use hours were those of its tariff follows that tariff's new hours.

use std::collections::{BTreeMap, BTreeSet};

use tr::tr;
use wattle_client::api::{InstalledMeter, RegisteredTariff, Registry};
use wattle_formats::metering::{Amendment, BandWindow, FLAT_BAND};
use wattle_formats::registration::{MeterId, TariffId};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_reports::bands::Bands;

use super::{Derived, amendment_actions};
use crate::plan::prices::registered;
use crate::{Park, directory};

/// The ledger takes no amendment further ahead than 62 days.
const HORIZON: u64 = 61 * DeliveryInterval::PER_DAY;

/// The band of every interval of every kind of day in every month.
type Hours = Vec<u8>;

/// The hours of some windows, in a form that does not depend on how they are written.
fn hours(windows: &[BandWindow]) -> Hours {
    let mut all = vec![FLAT_BAND; 12 * 4 * 96];
    for window in windows.iter().rev() {
        for (index, day) in all.chunks_mut(96).enumerate() {
            let range = usize::from(window.from_quarter)..usize::from(window.until_quarter);
            if window.months & (1 << (index / 4)) != 0
                && window.days & (1 << (index % 4)) != 0
                && let Some(quarters) = day.get_mut(range)
            {
                quarters.fill(window.band);
            }
        }
    }
    all
}

/// The version of a tariff that applies in an interval.
pub(crate) fn tariff_at(
    id: TariffId,
    at: DeliveryInterval,
    registry: &Registry,
) -> Option<&RegisteredTariff> {
    let begun = registry
        .tariffs
        .iter()
        .filter(|it| it.id == id && it.from <= at);
    begun.max_by_key(|it| it.from)
}

/// The windows of each tariff version that has several bands.
struct Programs(BTreeMap<(TariffId, DeliveryInterval), (Vec<BandWindow>, Hours)>);

impl Programs {
    fn of(registry: &Registry) -> Programs {
        let banded = registry.tariffs.iter().filter(|row| {
            row.prices
                .as_ref()
                .is_none_or(|it| it.price_min() != it.price_max())
        });
        let programs = banded.filter_map(|row| {
            let windows = Bands::of(row, registry)
                .windows()
                .filter(|it| !it.is_empty())?;
            let own = hours(&windows);
            Some(((row.id, row.from), (windows, own)))
        });
        Programs(programs.collect())
    }

    /// The program of a meter's tariff. A fixed or average price has none, and leaves the meter
    /// with that of the tariff on which its point was registered.
    fn of_meter(
        &self,
        meter: &InstalledMeter,
        at: DeliveryInterval,
        registry: &Registry,
    ) -> Option<&(Vec<BandWindow>, Hours)> {
        let row = registry
            .points
            .iter()
            .find(|it| Some(it.point.id) == meter.point(at));
        let tariffs = row.map_or([wattle_defaults::park::TARIFF; 2], |it| {
            [registry.lease(&it.point, at).tariff, it.point.tariff]
        });
        tariffs
            .into_iter()
            .find_map(|id| self.0.get(&(id, tariff_at(id, at, registry)?.from)))
    }

    fn contains(&self, hours: &Hours) -> bool {
        self.0.values().any(|(_, own)| own == hours)
    }
}

/// The meters that have time-of-use registers.
pub(super) fn with_windows(registry: &Registry) -> impl Iterator<Item = &InstalledMeter> {
    let meters = registry.billing.iter().flat_map(|it| &it.meters);
    meters.filter(|meter| meter.setups.iter().any(|(_, it)| !it.windows.is_empty()))
}

/// The meters that should have their tariff's hours at the end of a month but have others, each
/// with the right ones. Hours that no tariff ever had are the meter's own, unless the month is
/// billed at the prices of the utility's bands.
pub(crate) fn left_behind(
    last: DeliveryInterval,
    park: Park<'_>,
) -> BTreeMap<MeterId, Vec<BandWindow>> {
    let registry = park.registry;
    if with_windows(registry).next().is_none() {
        return BTreeMap::new();
    }

    let month = LocalMonth::of(last, park.offset());
    let of_month = |all: &Hours| all[month.0 as usize % 12 * 4 * 96..][..4 * 96].to_vec();
    let mut lines = registry.utility_lines().iter();
    let is_billed_by_band = lines.any(|it| it.month == month && it.surcharge.is_some());
    let programs = Programs::of(registry);
    let former = replaced_programs(park);

    let right_windows = |meter: &InstalledMeter| {
        let windows = meter.setup(last).windows;
        let own = hours(&windows);
        let (right, right_hours) = programs.of_meter(meter, last, registry)?;
        let follows = is_billed_by_band || programs.contains(&own) || former.contains(&own);
        (!windows.is_empty() && follows && of_month(&own) != of_month(right_hours))
            .then(|| (meter.meter, right.clone()))
    };
    with_windows(registry).filter_map(right_windows).collect()
}

/// The hours that the records and the genesis still show of the tariffs' replaced versions.
fn replaced_programs(park: Park<'_>) -> BTreeSet<Hours> {
    let first = park.genesis.body().first_interval;
    let founding = wattle_defaults::start::actions(park.genesis, first);
    let founding = founding.iter().filter_map(registered);
    let founding = founding.filter_map(|version| wattle_reports::bands::windows(&version));

    let named = park.registry.band_names().iter();
    let named = named.map(|names| names.windows.clone());
    founding.chain(named).map(|it| hours(&it)).collect()
}

/// The amendments from `start` on, by month.
pub(super) fn amendments(
    start: DeliveryInterval,
    park: Park<'_>,
    before: Option<&Registry>,
) -> Vec<Derived> {
    let meters = Vec::from_iter(with_windows(park.registry));
    if meters.is_empty() {
        return Vec::new();
    }
    let programs = Programs::of(park.registry);
    let before = before.map(|registry| (registry, Programs::of(registry)));
    let mut by_start = BTreeMap::<_, Vec<Amendment>>::new();
    for meter in meters {
        let own = follow(meter, start, park, &programs, before.as_ref());
        if let Some(first) = own.first() {
            by_start.entry(first.from).or_default().extend(own);
        }
    }
    by_start
        .into_iter()
        .map(|(from, all)| derived(from, all, park))
        .collect()
}

/// One meter's amendments. An amendment discards later setups, so these are entered again.
fn follow(
    meter: &InstalledMeter,
    start: DeliveryInterval,
    park: Park<'_>,
    programs: &Programs,
    before: Option<&(&Registry, Programs)>,
) -> Vec<Amendment> {
    let registry = park.registry;
    let setups: BTreeSet<_> = meter.setups.iter().map(|it| it.0).collect();
    let start = setups.first().map_or(start, |first| start.max(*first));
    let leases = park.lease_versions().iter().map(|it| it.1);
    let changes = registry.tariffs.iter().map(|it| it.from).chain(leases);
    let changes = changes
        .filter(|at| *at <= park.now.plus(HORIZON))
        .chain(setups.iter().copied());

    let mut all = Vec::<Amendment>::new();
    for from in BTreeSet::from_iter(changes.map(|at| at.max(start))) {
        let mut setup = meter.setup(from);
        let own = hours(&setup.windows);
        let is_stated = setups.contains(&from);
        let previous = all.last().map(|it| &it.setup.windows);

        let old = before.and_then(|(registry, old)| old.of_meter(meter, from, registry));
        // Hours that were stated for this very time are a decision, unless the tariff came later.
        let stated = setups.range(..=from).next_back().copied().unwrap_or(from);
        let follows = old.is_some_and(|(_, old)| *old == own)
            || programs.contains(&own)
                && programs
                    .of_meter(meter, stated, registry)
                    .is_some_and(|it| it.1 == own);
        if let Some((windows, _)) = programs.of_meter(meter, from, registry).filter(|_| follows) {
            setup.windows.clone_from(windows);
        } else if let Some(windows) = previous.filter(|_| !is_stated) {
            setup.windows.clone_from(windows);
        }

        let is_new = hours(&setup.windows) != previous.map_or(own, |it| hours(it));
        if is_new || is_stated && previous.is_some() {
            all.push(Amendment {
                setup,
                ..super::unchanged(meter, from, &tr!("the tariff's hours changed"))
            });
        }
    }

    all
}

fn derived(from: DeliveryInterval, all: Vec<Amendment>, park: Park<'_>) -> Derived {
    let meters = BTreeSet::from_iter(all.iter().map(|it| it.meter));
    let text = match Vec::from_iter(meters)[..] {
        [meter] => tr!(
            "{0} follows the tariff's new hours from {1}",
            directory::label(meter, from, park),
            park.time(from)
        ),
        ref all => tr!(
            "{0} meters follow the tariff's new hours from {1}",
            all.len(),
            park.time(from)
        ),
    };
    Derived {
        month: Some(LocalMonth::of(from, park.offset())),
        text,
        actions: amendment_actions(all, park),
    }
}
