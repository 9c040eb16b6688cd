//! Recognizes the flows of one site, which would otherwise pass for tenants: the columns of a
//! portal's energy balance, and the grid connection beside its plant.

use std::collections::BTreeMap;

use tr::tr;
use wattle_files::{Answer, FileError, MeterFile, Placement, ReadOptions, Reason, Series};
use wattle_formats::registration::MeterKind::{
    self, Charge, Discharge, Export, Generation, Import, Load,
};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_words::shown;

use super::input::question;
use super::meters::{is_curve, kind_of};

/// A file with more named columns than this lists tenants.
const COLUMNS_MAX: usize = 8;
/// Portals round their figures, and their balances hold within this share.
const TOLERANCE: f64 = 0.02;
/// Conversion losses and the accuracy of separate meters explain an imbalance up to this share.
const IMBALANCE_MAX: f64 = 0.05;

/// Watt-hours by day.
type Daily = BTreeMap<u64, i64>;

/// The series of each point, by whether it is a main meter, its participant and its building.
pub(super) type Groups<'a> = BTreeMap<(bool, (&'a str, &'a str)), Vec<&'a Series>>;

/// Gives the named columns beside a site's generation their roles, as far as the user or their
/// values tell them. Returns a question for each of the others.
pub(super) fn resolve_columns(file: &mut MeterFile, options: &ReadOptions) -> Vec<FileError> {
    drop_unmeasured_loads(file);
    if site(file, Generation).is_none() {
        return Vec::new();
    }
    let placement = |series: &Series| options.placement(series);
    for place in columns(file) {
        let kind = match (placement(&file.series[place]), file.series[place].kind) {
            (Some(Placement::Import), _) => Import,
            // No tenant only exports.
            (Some(Placement::Export), _) | (None, Some(Export)) => Export,
            _ => continue,
        };
        adopt(file, place, kind);
    }
    let open = |file: &MeterFile| {
        let mut open = columns(file);
        open.retain(|it| placement(&file.series[*it]).is_none());
        open
    };
    let is_balance = [Load, Import, Export]
        .iter()
        .any(|it| site(file, *it).is_some());
    if !is_balance || columns(file).len() > COLUMNS_MAX {
        return Vec::new();
    }
    for place in open(file) {
        if let Some(kind @ (Import | Charge | Discharge)) = file.series[place].kind {
            adopt(file, place, kind);
        }
    }
    for (place, kind) in grid_flows(file, &open(file)) {
        adopt(file, place, kind);
    }
    let parts = open(file)
        .into_iter()
        .filter(|it| is_self_consumption(file, *it));
    let parts = Vec::from_iter(parts.map(|it| file.series[it].title()));
    for series in file.split_off(|it| parts.contains(&it.title())).series {
        let name = series.point().0;
        file.how.push(tr!(
            "{}: ignored (the generation that the site used itself)",
            name
        ));
    }
    let asked = open(file)
        .into_iter()
        .map(|it| column_question(&file.series[it]));
    asked.collect()
}

/// A portal without a load meter fills that column with zeros.
fn drop_unmeasured_loads(file: &mut MeterFile) {
    let imports = |load: &Series| {
        let mut own = file.series.iter().filter(|it| it.point() == load.point());
        own.any(|it| it.kind == Some(Import) && it.total().0 > 0)
    };
    let empty = file.series.iter();
    let empty = empty.filter(|it| it.kind == Some(Load) && it.total().0 == 0 && imports(it));
    let titles = Vec::from_iter(empty.map(Series::title));
    for series in file.split_off(|it| titles.contains(&it.title())).series {
        file.how.push(tr!(
            "{}: ignored (always 0, although energy is imported)",
            series.shown_title()
        ));
    }
}

/// A meter's sign in the energy balance of its point, whose terms add up to nothing.
pub(super) fn sign(kind: MeterKind) -> i64 {
    match kind {
        Load | Charge | Export => 1,
        Generation | Discharge | Import => -1,
    }
}

/// Stops at a point whose meters contradict each other in some month.
pub(super) fn check_balance(meters: &[&Series]) -> Result<(), FileError> {
    let has = |kind| meters.iter().any(|it| kind_of(it) == kind);
    if !has(Generation) || !has(Import) && !has(Export) {
        return Ok(());
    }
    let all = Vec::from_iter(meters.iter().map(|it| (*it, daily(it))));
    // The gaps in a curve of consumption are estimated, and so are no contradiction.
    let is_covered = |day: &u64| {
        all.iter().all(|(series, days)| {
            !matches!(kind_of(series), Load | Import) || !is_curve(series) || days.contains_key(day)
        })
    };
    let mut months = BTreeMap::<LocalMonth, Vec<(MeterKind, i64)>>::new();
    for (series, days) in &all {
        for (day, energy) in days.iter().filter(|it| is_covered(it.0)) {
            let month = LocalMonth::of(DeliveryInterval(day * DeliveryInterval::PER_DAY), 0);
            months
                .entry(month)
                .or_default()
                .push((kind_of(series), *energy));
        }
    }
    let size = |terms: &[(MeterKind, i64)]| terms.iter().map(|it| it.1).sum::<i64>() as f64 / 2.0;
    // The few hours at either end of the period are too short to judge by themselves.
    let mean = months.values().map(|it| size(it)).sum::<f64>() / months.len() as f64;
    for (month, terms) in &months {
        let total = |kind| -> i64 { terms.iter().filter(|it| it.0 == kind).map(|it| it.1).sum() };
        let rest: i64 = terms.iter().map(|(kind, it)| sign(*kind) * it).sum();
        let supplied = total(Generation) + total(Discharge);
        // A flow without a meter can be anything that the others leave room for.
        let imbalance = match (has(Load), has(Import), has(Export)) {
            (true, true, true) => rest.abs(),
            (true, true, false) => rest.max(-rest - supplied),
            (true, false, _) => -rest,
            (false, ..) => 0,
        };
        let imbalance = imbalance.max(total(Export) - supplied);
        if imbalance as f64 > IMBALANCE_MAX * size(terms).max(mean) {
            let titles = Vec::from_iter(meters.iter().map(|it| it.shown_title()));
            let what = tr!(
                "in {0}, the energy balance of {1} is off by about {2} kWh: which meter is wrong or \
                 incomplete?",
                month,
                titles.join(&tr!(", ")),
                shown::grouped((imbalance / 1_000) as u128)
            );
            let options = meters.iter().map(|it| Answer::Skip(it.title()));
            return Err(question(what, &Vec::from_iter(options)));
        }
    }
    Ok(())
}

/// A plant's portal measures the export at the grid connection, so what the plant does not export
/// is used by the park's other consumers. Moves that export to the main meter, unless that has its
/// own. Without a main meter, returns a plant about which the user must be asked.
pub(super) fn place_plant_exports<'a>(
    groups: &mut Groups<'a>,
    is_placed: impl Fn(&Series) -> bool,
) -> Option<&'a Series> {
    let is_export = |it: &&Series| it.kind == Some(Export);
    if groups.values().all(|it| own_use(it).is_some()) {
        return None;
    }
    let plants = groups
        .iter()
        .filter(|(key, it)| !key.0 && own_use(it).is_some());
    let mut plants = Vec::from_iter(plants.map(|it| it.0).copied());
    let Some(main) = groups.keys().copied().find(|it| it.0) else {
        plants.retain(|it| !is_placed(groups[it][0]));
        return plants.first().map(|it| groups[it][0]);
    };
    let mut exports = Vec::new();
    for (_, series) in groups.iter_mut().filter(|it| plants.contains(it.0)) {
        exports.extend(series.extract_if(.., |it| is_export(it)));
    }
    let mut mains = groups.iter().filter(|it| it.0.0).flat_map(|it| it.1);
    if !mains.any(is_export) {
        groups.entry(main).or_default().extend(exports);
    }
    None
}

pub(super) fn plant_question(series: &Series) -> FileError {
    let name = series.point().0;
    let what = tr!(
        "{} exports only part of its generation: is that the whole park's export, or does it \
         supply a building whose load is in no file?",
        name
    );
    question(
        what,
        &["main", "tenant", "landlord"].map(|it| Answer::setting(it, name)),
    )
}

/// What a plant's site uses of its generation, if that is not negligible and these series have no
/// consumption.
fn own_use(meters: &[&Series]) -> Option<i64> {
    let of = |kind| meters.iter().filter(move |it| kind_of(it) == kind);
    let total = |kind| -> i64 { of(kind).map(|it| it.total().0).sum() };
    let used = total(Generation) - total(Export);
    let is_plant = of(Load).chain(of(Import)).next().is_none() && of(Export).next().is_some();
    (is_plant && used as f64 > TOLERANCE * total(Generation) as f64).then_some(used)
}

/// Stops at the report of a plant that supplies a site, if no file has the rest of that site's
/// consumption. All of its energy would seem green.
pub(super) fn check_purchases(all: &[Series]) -> Result<(), Reason> {
    let Some(used) = own_use(&Vec::from_iter(all)) else {
        return Ok(());
    };
    Err(Reason::Header(tr!(
        "the site uses {} kWh of its own generation, but no file has its load or its imports; add \
         the utility meter's file, or use --yes if it buys nothing",
        shown::short_kwh(used.into())
    )))
}

/// The two-way meters that have no plant of their own, although the park has one without a load.
/// Each comes with whether its values show that it is the main meter.
pub(super) fn connections<'a>(all: &'a [Series]) -> Vec<(&'a Series, bool)> {
    let at = |point: &'a Series| all.iter().filter(move |it| it.point() == point.point());
    let consumes = |it: &Series| matches!(it.kind, None | Some(Load | Import));
    let plants = all
        .iter()
        .filter(|it| it.kind == Some(Generation) && !at(it).any(consumes));
    let plants = Vec::from_iter(plants);
    let exports = all.iter().filter(|meter| {
        !plants.is_empty()
            && meter.kind == Some(Export)
            && at(meter).any(consumes)
            && at(meter).all(|own| own.kind != Some(Generation))
    });
    let is_main = |export: &Series| {
        let generated = sum(plants.iter().map(|it| (*it, 1)));
        let exported = daily(export);
        let excess = exported
            .iter()
            .map(|(day, it)| (it - generated.get(day).unwrap_or(&0)).max(0));
        all.iter()
            .all(|it| !consumes(it) || it.point() == export.point())
            && excess.sum::<i64>() as f64 <= TOLERANCE * exported.values().sum::<i64>() as f64
    };
    exports.map(|it| (it, is_main(it))).collect()
}

pub(super) fn connection_question(series: &Series) -> FileError {
    let name = series.point().0;
    let what = tr!(
        "{} measures both directions, and the plant has a meter of its own: is it the main meter, \
         or a tenant with another plant?",
        name
    );
    question(
        what,
        &["main", "tenant", "landlord"].map(|it| Answer::setting(it, name)),
    )
}

fn column_question(series: &Series) -> FileError {
    let name = series.point().0;
    let what = tr!(
        "{} is beside a site's energy balance: is it a part of that balance, or a tenant?",
        name
    );
    let options = [
        Answer::Skip(series.title()),
        Answer::setting("import", name),
        Answer::setting("export", name),
        Answer::setting("tenant", name),
    ];
    question(what, &options)
}

/// The site's own series of a kind.
fn site(file: &MeterFile, kind: MeterKind) -> Option<&Series> {
    let mut all = file.series.iter();
    all.find(|it| it.is_unnamed() && it.kind == Some(kind))
}

/// The places of the series whose name is all that is left of a header that is not known.
fn columns(file: &MeterFile) -> Vec<usize> {
    let all = &file.series;
    let is_column = |series: &Series| {
        series.participant.is_some()
            && series.meter.is_none()
            && series.kind != Some(Generation)
            && all
                .iter()
                .filter(|it| it.participant == series.participant)
                .count()
                == 1
    };
    (0..all.len()).filter(|it| is_column(&all[*it])).collect()
}

/// Makes a column the site's own, unless the site has that kind already.
fn adopt(file: &mut MeterFile, place: usize, kind: MeterKind) {
    if site(file, kind).is_some() {
        return;
    }
    let series = &mut file.series[place];
    let name = series.participant.take().unwrap_or_default();
    (series.building, series.kind) = (None, Some(kind));
    file.how
        .push(tr!("{0}: the site's {1}", name, series.shown_title()));
    // The user's answer still refers to it.
    series.aliases.push(name);
}

/// The columns that complete the balance: the load less the generation is the import less the
/// export. There are none if several choices would.
fn grid_flows(file: &MeterFile, open: &[usize]) -> Vec<(usize, MeterKind)> {
    if site(file, Load).is_none() {
        return Vec::new();
    }
    let known = [Load, Charge, Export, Generation, Discharge, Import]
        .into_iter()
        .filter_map(|kind| Some((site(file, kind)?, sign(kind))));
    let choices = |kind| {
        let columns = open.iter().map(move |it| Some((*it, kind)));
        columns
            .filter(move |_| site(file, kind).is_none())
            .chain([None])
    };
    let pairs = choices(Import).flat_map(|import| choices(Export).map(move |it| [import, it]));
    let mut fitting = Vec::from_iter(pairs.map(|it| Vec::from_iter(it.into_iter().flatten())));
    fitting.retain(|chosen| {
        let added = chosen
            .iter()
            .map(|(place, kind)| (&file.series[*place], sign(*kind)));
        !matches!(chosen[..], [(first, _), (second, _)] if first == second)
            && cancels(known.clone().chain(added))
    });
    // A site that exports nothing balances with and without that column.
    let most = fitting.iter().map(Vec::len).max();
    fitting.retain(|it| Some(it.len()) == most);
    fitting
        .pop()
        .filter(|_| fitting.is_empty())
        .unwrap_or_default()
}

/// Whether a column is the generation less the export, or the load less the import.
fn is_self_consumption(file: &MeterFile, place: usize) -> bool {
    [(Generation, Export), (Load, Import)]
        .into_iter()
        .any(|(whole, rest)| {
            site(file, whole)
                .zip(site(file, rest))
                .is_some_and(|(whole, rest)| {
                    cancels([(whole, 1), (rest, -1), (&file.series[place], -1)].into_iter())
                })
        })
}

/// Whether some series, each with its sign, add up to nothing on each day.
fn cancels<'a>(terms: impl Iterator<Item = (&'a Series, i64)> + Clone) -> bool {
    let largest = terms.clone().map(|(series, _)| series.total().0).max();
    let error: i64 = sum(terms).values().map(|it| it.abs()).sum();
    error as f64 <= TOLERANCE * largest.unwrap_or(0) as f64
}

fn sum<'a>(terms: impl Iterator<Item = (&'a Series, i64)>) -> Daily {
    let mut sums = Daily::new();
    for (series, sign) in terms {
        for (day, energy) in daily(series) {
            *sums.entry(day).or_default() += sign * energy;
        }
    }
    sums
}

/// Longer totals are divided evenly among their days.
fn daily(series: &Series) -> Daily {
    let mut days = Daily::new();
    let mut add = |at: u64, energy: i64| {
        *days.entry(at / DeliveryInterval::PER_DAY).or_default() += energy;
    };
    match (&series.totals, series.energies()) {
        (Some(totals), _) => {
            for total in &totals.periods {
                let share = total.energy.0 / total.intervals() as i64;
                (total.first.0..=total.last.0).for_each(|at| add(at, share));
            }
        }
        (None, Ok(energies)) => energies.iter().for_each(|(at, it)| add(at.0, it.0)),
        (None, Err(_)) => {}
    }
    days
}
