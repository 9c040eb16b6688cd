//! Maps the series of a file to the park's meters.

use tr::tr;
use wattle_client::api::Registry;
use wattle_files::Series;
use wattle_files::{Flag, Zeros};
use wattle_formats::registration::{MeterId, MeterKind, ParticipantId};
use wattle_ordered::Map;

use super::{Cause, Problem};
use crate::directory::superseded_at;
use crate::{Park, directory};

/// The meters that the user has named.
#[derive(Debug, Default)]
pub struct Mapping {
    /// The meter of every series.
    pub meter: Option<u32>,
    /// Meter IDs by any name of a series.
    pub map: Vec<(String, u32)>,
    /// Meter IDs by exact title or meter number.
    pub saved: Vec<(String, u32)>,
}

/// The meter of each series, if one is named or its number matches.
pub fn find(all: &[Series], mapping: &Mapping, registry: &Registry) -> Vec<Option<MeterId>> {
    let kinds = kinds(registry);
    let find = |series| {
        named(series, mapping)
            .or_else(|| saved(series, mapping))
            .or_else(|| by_asset(series, registry, &kinds))
            .or_else(|| numbered(series, &kinds))
            .or_else(|| by_tenant(series, registry, &kinds))
    };
    all.iter().map(find).collect()
}

/// What the registry shows about a file's series.
#[derive(Debug)]
pub struct Prepared {
    /// The zeros that may be missing data.
    pub zeros: Vec<Flag>,
    /// A note on each series that was dropped.
    pub notes: Vec<String>,
    /// The inverters' series that were summed, each with its plant's meter.
    pub inverters: Vec<(Series, MeterId)>,
}

/// Leaves one series for each meter that a file is about. Commands and pages start with this.
pub fn prepare(
    all: &mut Vec<Series>,
    zeros: &Zeros,
    mapping: &Mapping,
    registry: &Registry,
) -> Prepared {
    let kinds = kinds(registry);
    let meters = find(all, mapping, registry).into_iter();
    let registered = Vec::from_iter(meters.map(|meter| kinds.get(&meter?).copied()));
    let zeros = zeros.flags(all, &registered);

    let mut notes = drop_idle_exports(all, mapping);
    notes.extend(keep_generation(all, mapping, registry));
    let inverters = sum_inverters(all, mapping, registry);
    Prepared {
        zeros,
        notes,
        inverters,
    }
}

/// If the file is a portal's energy balance and `--meter` is a generation meter, keeps only the
/// generation series. Returns a note on each series that it drops.
fn keep_generation(all: &mut Vec<Series>, mapping: &Mapping, registry: &Registry) -> Vec<String> {
    let mut meters = registry.meters.iter();
    let Some(meter) = meters.find(|it| Some(it.id.0) == mapping.meter) else {
        return Vec::new();
    };
    let is_plant = |it: &Series| it.kind == Some(MeterKind::Generation);
    let plants = Vec::from_iter(all.iter().filter(|it| is_plant(it)));
    if meter.kind != MeterKind::Generation || plants.len() != 1 {
        return Vec::new();
    }
    let others = all.extract_if(.., |it| !is_plant(it));
    others
        .map(|other| {
            tr!(
                "{0}: ignored (meter {1} measures generation)",
                other.shown_title(),
                meter.id
            )
        })
        .collect()
}

/// Adds up the inverters that the user mapped to one generation meter. The first series becomes the
/// sum, and the others are returned with their meter.
fn sum_inverters(
    all: &mut Vec<Series>,
    mapping: &Mapping,
    registry: &Registry,
) -> Vec<(Series, MeterId)> {
    let kinds = kinds(registry);
    let plant_of = |series: &Series| {
        let meter = named(series, mapping).or_else(|| saved(series, mapping))?;
        let generates = series.kind.is_none_or(|it| it == MeterKind::Generation);
        (mapping.meter.is_none() && generates && kinds.get(&meter) == Some(&MeterKind::Generation))
            .then_some(meter)
    };

    let mut firsts = Map::<MeterId, usize>::new();
    let mut added = Vec::new();
    for series in std::mem::take(all) {
        if let Some(meter) = plant_of(&series) {
            if let Some(first) = firsts.get(&meter).map(|at| &mut all[*at])
                && let Some(sum) = first.plus(&series)
            {
                *first = sum;
                added.push((series, meter));
                continue;
            }
            firsts.insert(meter, all.len());
        }
        all.push(series);
    }
    added
}

/// Says what became of a series that `sum_inverters` returned.
pub fn inverter_note(series: &Series, meter: MeterId) -> String {
    tr!(
        "{0}: added to meter {1}, for the times at which all its inverters have a value",
        series.shown_title(),
        meter
    )
}

/// Stops a series whose row names another tenant or asset number than its meter has. A meter that
/// the user chose for this very series is not questioned.
pub fn check_identity(
    series: &Series,
    meter: MeterId,
    mapping: &Mapping,
    park: Park<'_>,
) -> Result<(), Problem> {
    let title = series.title();
    if named(series, mapping).is_some() || mapping.saved.iter().any(|(name, _)| *name == title) {
        return Ok(());
    }

    let readings = series.values.readings();
    // A read at a handover concerns the tenants on both sides of it.
    let ends = [readings.first(), readings.last()].into_iter().flatten();
    let times: Vec<_> = ends.flat_map(|at| [at, at.next()]).collect();
    let owners: Vec<_> = times
        .iter()
        .filter_map(|at| directory::tenant(meter, *at, park))
        .collect();
    let stated = series
        .participant
        .as_deref()
        .map_or(Vec::new(), |text| tenants_in(text, park));
    let is_foreign =
        !owners.is_empty() && !stated.is_empty() && !stated.iter().any(|id| owners.contains(id));

    let setups = park.installed(meter).into_iter().flat_map(|it| &it.setups);
    let assets: Vec<_> = setups
        .filter_map(|(_, setup)| setup.asset.as_ref())
        .collect();
    let has_other_asset = series
        .asset
        .as_ref()
        .is_some_and(|it| !assets.is_empty() && !assets.contains(&it));
    if !is_foreign && !has_other_asset {
        return Ok(());
    }

    let label = directory::label(meter, readings.last().unwrap_or(park.now), park);
    let title = series.shown_title();
    let what = match (&series.asset, has_other_asset) {
        (Some(asset), true) => tr!(
            "“{0}” has asset number {1}, but its meter number is that of {2}",
            title,
            asset,
            label
        ),
        _ => tr!(
            "“{0}” names another tenant than its meter, which is {1}",
            title,
            label
        ),
    };
    Err(Problem::new(what, Cause::Identity(title)))
}

/// The tenants whom a cell names. It may hold a legal name that contains the registered one.
fn tenants_in(text: &str, park: Park<'_>) -> Vec<ParticipantId> {
    let padded = |text: &str| {
        let words = text.split(|sign: char| !sign.is_alphanumeric());
        let words: Vec<_> = words.filter(|word| !word.is_empty()).collect();
        format!(" {} ", words.join(" ").to_lowercase())
    };
    let text = padded(text);
    let matching = |test: &dyn Fn(&str) -> bool| -> Vec<ParticipantId> {
        let all = park.registry.participants.iter();
        all.filter(|it| test(&padded(&it.name)))
            .map(|it| it.id)
            .collect()
    };
    let exact = matching(&|name| name == text);
    if !exact.is_empty() {
        return exact;
    }
    matching(&|name| {
        if name.is_ascii() {
            name.len() > 4 && text.contains(name)
        } else {
            name.trim().chars().count() > 1 && text.contains(name.trim())
        }
    })
}

/// Checks that each meter is registered, occurs once and measures the direction of its series.
#[derive(Debug)]
pub struct Claims {
    kinds: Map<MeterId, MeterKind>,
    taken: Map<MeterId, String>,
}

impl Claims {
    /// Starts a file.
    pub fn new(registry: &Registry) -> Claims {
        Claims {
            kinds: kinds(registry),
            taken: Map::new(),
        }
    }

    /// Gives a meter to a series.
    pub fn add(&mut self, meter: MeterId, series: &Series) -> Result<(), Problem> {
        let Some(kind) = self.kinds.get(&meter) else {
            return Err(Problem::new(
                tr!("meter {0} is not registered", meter),
                Cause::Unregistered,
            ));
        };
        if let Some(other) = self.taken.insert(meter, series.shown_title()) {
            let what = tr!(
                "\"{0}\" and \"{1}\" are both mapped to meter {2}",
                other,
                series.shown_title(),
                meter
            );
            return Err(Problem::new(what, Cause::MappedTwice));
        }
        if series.kind.is_some_and(|kind| !is_use(kind))
            && matches!(kind, MeterKind::Load | MeterKind::Import)
        {
            let what = tr!(
                "\"{0}\" is outgoing energy, but meter {1} measures consumption",
                series.shown_title(),
                meter
            );
            return Err(Problem::new(what, Cause::Direction));
        }
        Ok(())
    }
}

/// The kind of every meter, including the main meters.
pub fn kinds(registry: &Registry) -> Map<MeterId, MeterKind> {
    let kinds = registry.meters.iter().map(|meter| (meter.id, meter.kind));
    kinds
        .chain(registry.boundary.iter().map(|meter| (meter.id, meter.kind)))
        .collect()
}

/// Drops the reverse series of two-way meters that exported nothing, unless they are mapped.
/// Returns a note on each.
fn drop_idle_exports(all: &mut Vec<Series>, mapping: &Mapping) -> Vec<String> {
    let is_idle = |series: &Series| {
        let is_forward = |other: &Series| other.kind != series.kind && other.is_same_meter(series);
        let readings = series.values.readings();
        series.kind == Some(MeterKind::Export)
            && series.total().0 == 0
            && (readings.len() > 1 || readings.iter().all(|(_, value)| value.0 == 0))
            && all.iter().any(is_forward)
            && mapping
                .map
                .iter()
                .chain(&mapping.saved)
                .all(|(name, _)| !name.starts_with("export") || !series.is_named(name))
    };
    let idle: Vec<String> = all
        .iter()
        .filter(|series| is_idle(series))
        .map(Series::title)
        .collect();
    all.retain(|series| !idle.contains(&series.title()));
    idle.iter()
        .map(|title| tr!("{}: ignored (no energy and no meter ID)", title))
        .collect()
}

/// Profiles run unattended, so only an exact title or meter number matches.
fn saved(series: &Series, mapping: &Mapping) -> Option<MeterId> {
    let find = |wanted: &String| mapping.saved.iter().find(|(name, _)| name == wanted);
    let entry = find(&series.title()).or_else(|| series.aliases.iter().find_map(find));
    entry.map(|(_, id)| MeterId(*id))
}

/// The meter that the user named, which overrides the file.
fn named(series: &Series, mapping: &Mapping) -> Option<MeterId> {
    let title = series.title();
    let matching = mapping.map.iter().filter(|(name, _)| series.is_named(name));
    let mapped = matching
        .min_by_key(|(name, _)| *name != title)
        .map(|(_, id)| *id);
    mapping.meter.or(mapped).map(MeterId)
}

/// The meter with the series' asset number. The two directions of a meter can share one.
fn by_asset(
    series: &Series,
    registry: &Registry,
    kinds: &Map<MeterId, MeterKind>,
) -> Option<MeterId> {
    let meters = &registry.billing.as_ref()?.meters;
    let at = series.values.readings().last()?.next();
    let mut names = [&series.asset, &series.meter, &series.participant]
        .into_iter()
        .flatten();
    names.find_map(|name| {
        let named = meters.iter().filter(|meter| {
            // A forgotten tenant's meter has readings from before its registration.
            let setup = meter
                .setups
                .iter()
                .rfind(|(from, _)| *from <= at)
                .or(meter.setups.first());
            setup.is_some_and(|(_, setup)| setup.asset.as_ref() == Some(name))
        });
        let mut named: Vec<MeterId> = named.map(|meter| meter.meter).collect();
        if named.len() > 1 {
            let ends = named
                .iter()
                .filter_map(|id| Some((*id, superseded_at(*id, registry)?)));
            match ends.max() {
                Some((old, end)) if at <= end => return Some(old),
                Some((old, _)) => named.retain(|id| *id != old),
                None => {}
            }
        }
        if named.len() > 1 {
            named.retain(|id| kinds.get(id).copied().map(is_use) == series.kind.map(is_use));
        }
        named.pop().filter(|_| named.is_empty())
    })
}

/// The only meter of the tenant whom a series names, if it names no meter.
fn by_tenant(
    series: &Series,
    registry: &Registry,
    kinds: &Map<MeterId, MeterKind>,
) -> Option<MeterId> {
    let name = series
        .participant
        .as_deref()
        .filter(|_| series.meter.is_none() && series.asset.is_none())?;
    let tenant = registry
        .participants
        .iter()
        .find(|it| it.name.to_lowercase() == name.trim().to_lowercase())?;
    let own = Vec::from_iter(
        registry
            .points
            .iter()
            .filter(|it| it.point.participant == tenant.id)
            .map(|it| it.point.id),
    );
    let at = series.values.readings().last()?;
    let mut meters = registry
        .billing
        .as_ref()?
        .meters
        .iter()
        .filter(|installed| {
            // A reading at a handover concerns the tenants on both sides of it.
            [at, at.next()]
                .iter()
                .any(|at| installed.point(*at).is_some_and(|id| own.contains(&id)))
                && kinds.get(&installed.meter).copied().map(is_use)
                    == Some(series.kind.is_none_or(is_use))
        });
    meters
        .next()
        .map(|it| it.meter)
        .filter(|_| meters.next().is_none())
}

/// A name that is a meter's id, as `12` or `meter 12`, unless the meter measures the other
/// direction. A number alone may also be a tenant's, where nothing says that it is a meter's.
fn numbered(series: &Series, kinds: &Map<MeterId, MeterKind>) -> Option<MeterId> {
    let name = series.meter.as_ref().or(series.participant.as_ref())?;
    let name = name.trim().to_lowercase();
    let words = ["meter", "电表", "#"];
    let number = words.iter().find_map(|word| name.strip_prefix(word));
    let alone = series.meter.is_some().then_some(name.as_str());
    let meter = MeterId(number.or(alone)?.trim().parse().ok()?);
    let kind = kinds.get(&meter)?;
    let is_same = series.kind.is_none_or(|told| is_use(told) == is_use(*kind));
    is_same.then_some(meter)
}

fn is_use(kind: MeterKind) -> bool {
    match kind {
        MeterKind::Load | MeterKind::Charge | MeterKind::Import => true,
        MeterKind::Generation | MeterKind::Discharge | MeterKind::Export => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn imported_series_is_matched_to_a_meter_by_explicit_mapping_or_meter_id() {
        let mut kinds = Map::new();
        kinds.insert(MeterId(3), MeterKind::Load);
        let mut mapping = Mapping {
            map: vec![("Hall 3".to_owned(), 17), ("pv 3".to_owned(), 4)],
            ..Mapping::default()
        };
        let series = |name: &str, kind| Series {
            meter: Some(name.to_owned()),
            kind,
            ..Series::default()
        };
        let load = Some(MeterKind::Load);
        assert_eq!(named(&series("Hall 3", load), &mapping), Some(MeterId(17)));
        let pv = series("3", Some(MeterKind::Generation));
        assert_eq!(named(&pv, &mapping), Some(MeterId(4)));
        assert_eq!(numbered(&pv, &kinds), None, "meter 3 measures what is used");
        assert_eq!(numbered(&series("3", load), &kinds), Some(MeterId(3)));
        assert_eq!(numbered(&series(" 3", None), &kinds), Some(MeterId(3)));
        assert_eq!(
            numbered(&series("4", load), &kinds),
            None,
            "nobody registered it"
        );
        let mut column = Series::default();
        for name in ["#3", "Meter 3", "电表3"] {
            column.participant = Some(name.to_owned());
            assert_eq!(numbered(&column, &kinds), Some(MeterId(3)), "{name}");
        }
        for name in ["3", "Hall 3"] {
            column.participant = Some(name.to_owned());
            assert_eq!(numbered(&column, &kinds), None, "{name} may be a tenant");
        }
        mapping.meter = Some(9);
        assert_eq!(named(&series("x", None), &mapping), Some(MeterId(9)));
    }
}
