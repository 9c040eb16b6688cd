//! Recognizes a main meter, and makes the other points add up to it.

use std::cmp::Reverse;

use wattle_formats::registration::MeterKind;

use crate::point::{Curve, DAY, Point, Reading, Shape, net_sum};

/// With solar in the park, its largest tenants can import more than a main meter does.
const CANDIDATES_MAX: usize = 5;

/// The points that look as if they, with `mains`, measure all the others. Counting them as tenants
/// would count the park twice. The user has placed those for which `is_open` is false.
pub(super) fn suspects(
    points: &[Point],
    mains: &[Point],
    is_open: &[bool],
    count: usize,
) -> Vec<usize> {
    let mut largest = Vec::from_iter((0..points.len()).filter(|it| is_open[*it]));
    largest.sort_by_cached_key(|it| Reverse(points[*it].consumption(count)));
    largest.truncate(CANDIDATES_MAX);
    let all = net_sum(points, count);
    let known = net_sum(mains, count);
    let nets = Vec::from_iter(largest.iter().map(|it| net_sum([&points[*it]], count)));
    largest.truncate(nets.iter().take_while(|it| imported(it) > 0.0).count());
    let exports = |it: &Point| it.has(MeterKind::Export);
    // A plant that is in no file explains why the main meter has less than the others.
    let hides_plant =
        mains.iter().any(exports) && !points.iter().any(|it| it.has(MeterKind::Generation));
    if !mains.is_empty() && (hides_plant || imported(&known) > 0.95 * imported(&all)) {
        return Vec::new();
    }
    // Totals cannot show that one meter follows the others, and a plant blurs their sum.
    let used: i64 = points.iter().map(|it| it.consumption(count)).sum();
    let is_large_connection = |index: &&usize| {
        let own = points[**index].consumption(count);
        points[**index].has_two_way_totals() && own < used && 3 * own > used
    };
    if let Some(place) = largest
        .iter()
        .find(is_large_connection)
        .filter(|_| mains.is_empty())
    {
        return vec![*place];
    }
    let mut subsets = Vec::from_iter(1..1_u32 << largest.len());
    subsets.sort_by_key(|it| it.count_ones());
    let is_sum = |subset: u32| {
        let mut chosen = Vec::new();
        let mut upstream = known.clone();
        let mut rest = all.clone();
        for place in (0..largest.len()).filter(|it| subset >> it & 1 == 1) {
            chosen.push(largest[place]);
            for index in 0..count {
                upstream[index] += nets[place][index];
                rest[index] -= nets[place][index];
            }
        }
        let ratio = imported(&upstream) / imported(&rest);
        let others = || {
            (0..points.len())
                .filter(|it| !chosen.contains(it))
                .map(|it| &points[it])
        };
        let is_one = chosen.len() == 1 && others().count() > 1;
        let has_curve = chosen.iter().all(|it| points[*it].has_curve());
        let fits = ratio >= 0.9
            && imported(&known) < 0.95 * imported(&rest)
            && match (has_curve, others().all(Point::has_curve)) {
                (true, true) => {
                    others().count() > 1
                        && ratio < 3.0
                        && (is_one && deviation(&upstream, &rest, 1.0, 1) < 0.1
                            || is_one
                                && ratio < 1.3
                                && deviation(&upstream, &rest, ratio, 1) < 0.01
                            || shares_fluctuations(&upstream, &rest))
                }
                // The only curves beside a list of monthly figures are usually the utility's.
                (true, false) if !others().any(|it| it.has_load(0)) => true,
                _ => {
                    (is_one && ratio < 1.5 && deviation(&upstream, &rest, ratio, 30 * DAY) < 0.1)
                        || (others().count() > 1
                            && count > 150 * DAY
                            && ratio < 1.2
                            && deviation(&upstream, &rest, ratio, 30 * DAY) < 0.005)
                }
            };
        fits.then_some(chosen)
    };
    subsets.into_iter().find_map(is_sum).unwrap_or_default()
}

pub(super) fn imported(nets: &[i64]) -> f64 {
    nets.iter().map(|it| *it.max(&0)).sum::<i64>() as f64
}

/// How far the imports differ after scaling, in sums of `step` intervals, as a share of the total.
fn deviation(upstream: &[i64], rest: &[i64], scale: f64, step: usize) -> f64 {
    let pairs = upstream.chunks(step).zip(rest.chunks(step));
    pairs
        .map(|(own, rest)| (imported(own) - scale * imported(rest)).abs())
        .sum::<f64>()
        / imported(upstream)
}

/// Neighbors share working hours and weather, but only a sum repeats their chance fluctuations.
fn shares_fluctuations(upstream: &[i64], rest: &[i64]) -> bool {
    let turn =
        |it: &[i64], at: usize| (it[at] - it[at - 1] - it[at - DAY] + it[at - DAY - 1]).signum();
    let signs = (DAY + 1..rest.len()).map(|at| turn(upstream, at) * turn(rest, at));
    let (agreement, count) = signs.fold((0, 0), |(sum, count), it| (sum + it, count + it.abs()));
    8 * count > rest.len() as i64 && 2 * agreement > count
}

/// What the main meter has beyond the sum of the other points.
pub(super) struct Remainder {
    /// Common load, losses and unmetered generation.
    pub(super) common: Point,
    /// Its load is what the other points have in excess, as when their clocks differ.
    pub(super) excess: Point,
}

/// Completes a main meter that comes from a plant's portal, and so may lack the import. Returns the
/// plant, unless another point has it.
pub(super) fn complete(
    mains: &mut [Point],
    points: &[Point],
    load: &Shape,
    count: usize,
) -> Option<Point> {
    let [main] = mains else {
        return None;
    };
    let generation = main.curve(MeterKind::Generation)?.clone();
    if let Some(export) = main.curve(MeterKind::Export).filter(|_| !main.consumes()) {
        let others = Curve::derived(net_sum(points, count).into_iter());
        let import = generation.derive_alike(load, |span| {
            others.sum(span.clone()) + export.sum(span.clone()) - generation.sum(span)
        });
        main.meters.push((MeterKind::Import, import));
    }
    let is_metered = points.iter().any(|it| it.has(MeterKind::Generation));
    (!is_metered).then(|| Point {
        building: main.building.clone(),
        meters: vec![(MeterKind::Generation, generation)],
        ..Point::default()
    })
}

/// Whichever side has a curve lends its shape to the other side's totals. `profile` is the shape of
/// a load that no other point measures.
pub(super) fn reconcile(
    points: &mut [Point],
    mains: &mut [Point],
    profile: &Shape,
    count: usize,
) -> Remainder {
    let rest = net_sum(&*points, count);
    let sum = |part: fn(&Reading) -> i64| {
        let all = &*points;
        (0..count).map(move |index| all.iter().map(|it| part(&it.reading(index))).sum::<i64>())
    };
    let has_plant = points.iter().any(|it| it.has(MeterKind::Generation));
    let follows_plants = has_plant && mains.len() == 1 && mains[0].has_two_way_totals();
    if follows_plants {
        let load = if points.iter().any(Point::consumes) {
            Shape::new(sum(Reading::load_and_charge))
        } else {
            profile.clone()
        };
        mains[0].reshape(
            &load,
            Some(&Curve::derived(sum(Reading::generation_and_discharge))),
        );
    } else if !points.is_empty() {
        let shape = Shape::new(rest.iter().copied());
        mains.iter_mut().for_each(|it| it.reshape(&shape, None));
    }
    let main = net_sum(&*mains, count);
    let has_export = mains.iter().any(|it| it.has(MeterKind::Export));
    let shaped = |index| points.iter().map(|it| it.shaped_load(index)).sum::<i64>();
    // While an import meter stands still, it says nothing about the park's surplus.
    let difference = |index: usize, rest: i64| {
        if main[index] == 0 && !has_export {
            -rest.max(0)
        } else {
            main[index] - rest
        }
    };
    if follows_plants || mains.iter().all(Point::has_curve) {
        let shape = Shape::new((0..count).map(|it| shaped(it) + difference(it, rest[it])));
        points.iter_mut().for_each(|it| it.reshape(&shape, None));
    }
    let rest = net_sum(&*points, count);
    let missing = |index: usize| difference(index, rest[index]);
    let exported = |index: usize| (-missing(index)).min(-main[index]).max(0);
    let curve = |energy: &dyn Fn(usize) -> i64| Curve::derived((0..count).map(energy));
    let point = |meters| Point {
        meters,
        ..Point::default()
    };
    Remainder {
        common: point(vec![
            (MeterKind::Load, curve(&|it| missing(it).max(0))),
            (MeterKind::Generation, curve(&exported)),
        ]),
        excess: point(vec![(
            MeterKind::Load,
            curve(&|it| (-missing(it)).max(0) - exported(it)),
        )]),
    }
}
