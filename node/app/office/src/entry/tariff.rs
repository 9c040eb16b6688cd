//! A month's retail prices, for the hours that the tariff already has.

use std::collections::{BTreeMap, BTreeSet};

use super::checked::Submission;
use crate::plan::Plan;
use crate::plan::prices::Prices;
use crate::plan::tenants::{move_in_reason, move_in_start};
use tr::tr;
use wattle_client::api::RegisteredTariff;
use wattle_defaults::hours::{BandPrices, NamedDays};
use wattle_formats::record::BandNames;
use wattle_formats::registration::TariffId;
use wattle_market::calendar::DayKind;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::tariff::CalendarTariff;
use wattle_market::units::Price;
use wattle_reports::bands::{self, Bands};
use wattle_reports::leases::fixed_price;
use wattle_words::{amount, shown};

use super::{CheckedForm, Form, Input, InputKind};
use crate::{Fields, Park, Records};

/// The start of next month, and the version of each of the park's tariffs that would apply then.
pub fn upcoming(park: Park<'_>) -> (DeliveryInterval, BTreeMap<TariffId, &RegisteredTariff>) {
    let from = park.now.last_of_month(park.offset()).next();
    (from, of_park(from, park))
}

/// The version of each tariff that applies in an interval.
pub fn in_force(from: DeliveryInterval, park: Park<'_>) -> BTreeMap<TariffId, &RegisteredTariff> {
    let mut all: Vec<_> = park
        .registry
        .tariffs
        .iter()
        .filter(|it| it.from <= from)
        .collect();
    all.sort_by_key(|it| it.from);
    all.into_iter().map(|it| (it.id, it)).collect()
}

/// The same without the tariffs that hold one lease's fixed price, or an average price.
pub(crate) fn of_park(
    at: DeliveryInterval,
    park: Park<'_>,
) -> BTreeMap<TariffId, &RegisteredTariff> {
    let registry = park.registry;
    let mut all = in_force(at, park);
    let points = || registry.points.iter().map(|it| &it.point);
    let mut holders = BTreeMap::<TariffId, BTreeSet<PointId>>::new();
    for (point, _, lease) in park.lease_versions() {
        if let Some(lease) = lease {
            holders.entry(lease.tariff).or_default().insert(*point);
        }
    }
    let replaced = registry.leases().map_or(&[][..], |it| &it.replaced);
    for (point, lease) in replaced {
        holders.entry(lease.tariff).or_default().insert(*point);
    }
    all.retain(|id, _| {
        let is_average = park.average(*id).is_some();
        let is_own = holders.get(id).is_some_and(|it| it.len() == 1)
            && fixed_price(*id, registry, at).is_some()
            && points().all(|it| it.tariff != *id);
        !is_average && !is_own
    });
    all
}

/// A band, if it is known, and its price.
type Rate = (Price, Option<u8>);

/// The form, with one input for each band and price that occurs in the month.
pub fn check(
    tariff: &RegisteredTariff,
    from: DeliveryInterval,
    fields: &Fields,
    park: Park<'_>,
    records: &mut dyn Records,
) -> CheckedForm {
    let month = LocalMonth::of(from, park.offset());
    let names = Bands::of(tariff, park.registry);
    let hours = hours(tariff, names, month);
    let field = |(price, band): &Rate| match hours.keys().filter(|it| it.0 == *price).count() {
        1 => format!("price{}", price.0),
        _ => format!("price{}-{}", price.0, band.unwrap_or_default()),
    };
    let label = |rate: &Rate| rate.1.map_or_else(|| hours[rate].clone(), bands::name);

    let mut form = Form {
        title: if from > park.now {
            tr!("Next month's prices")
        } else {
            tr!("Prices for {}", month)
        },
        subject: tr!(
            "Tariff {0}, in CNY/kWh from {1}",
            tariff.id,
            park.time(from)
        ),
        inputs: vec![
            Input::hidden("tariff", tariff.id),
            Input::hidden("month", month),
        ],
        note: Some(tr!(
            "If the utility's hours differ from these, enter them under Settings."
        )),
        ..Form::default()
    };
    for (rate, times) in hours.iter().rev() {
        form.inputs.push(
            Input::new(&field(rate), InputKind::Number, label(rate))
                .value(Some(shown::price(rate.0)))
                .hint(rate.1.map(|_| times.clone())),
        );
    }
    // A park that moves in enters its first prices, and corrects none.
    let status = records.billing().unwrap_or_default();
    let is_moving_in = from <= park.now && move_in_start(park.genesis, &status).is_some();
    form.inputs
        .extend((from <= park.now && !is_moving_in).then(Input::reason));

    form.submit(fields, (park, records), |form, _| {
        let mut plan = Plan::default();
        let mut prices = BTreeMap::new();
        // A field is named after the price that it replaces.
        let is_current = |name: &str| {
            form.inputs
                .iter()
                .any(|it| it.name == format!("price{name}"))
        };
        if !fields.prefixed("price").all(|(name, _)| is_current(name)) {
            return Err(tr!(
                "These prices have changed since the form was filled in. Enter them again."
            ));
        }

        for old in hours.keys().rev() {
            let new = form
                .optional(&field(old), amount::printed_price)?
                .unwrap_or(old.0);
            plan.show(
                label(old),
                format!("{} → {}", shown::price(old.0), shown::price(new)),
            );
            prices.insert(*old, new);
        }

        plan.notes.extend(kept_prices(tariff, names, month));
        if let Some(prices) = repriced(tariff, names, month, &prices) {
            // The names come first, so that the prices never apply without them.
            if let (Prices::CalendarTariff(id, new), Some(windows)) = (&prices, names.windows())
                && park.registry.leases().is_some()
            {
                plan.actions
                    .push(BandNames::new(*id, new, windows).action());
            }
            let action = prices.action(from);
            let reason = form.optional("reason", super::text)?;
            plan.actions
                .push(match reason.or(is_moving_in.then(move_in_reason)) {
                    Some(reason) => action.backdate(&reason),
                    None => action,
                });
        }
        Ok(Submission {
            is_edit: true,
            ..plan.into()
        })
    })
}

/// Names the following month's prices that the form does not have, and therefore keeps.
fn kept_prices(tariff: &RegisteredTariff, names: Bands<'_>, month: LocalMonth) -> Option<String> {
    let next = LocalMonth(month.0 + 1);
    let prices = |it| BTreeSet::from_iter(hours(tariff, names, it).into_keys().map(|rate| rate.0));
    let kept = Vec::from_iter(
        (&prices(next) - &prices(month))
            .into_iter()
            .map(shown::price),
    );

    (!kept.is_empty()).then(|| {
        tr!(
            "{0} also has the price {1}, which stays until you enter that month's prices.",
            next,
            kept.join(&tr!(", "))
        )
    })
}

/// The rate of each of a day's intervals.
fn rates(
    tariff: &RegisteredTariff,
    names: Bands<'_>,
    month: LocalMonth,
    kind: DayKind,
) -> Vec<Rate> {
    let prices = bands::day(tariff, month, kind);
    let bands = names.day(month, kind);
    let band = |quarter: usize| bands.as_ref()?.get(quarter).copied();
    let prices = prices.into_iter().flatten().enumerate();
    prices
        .map(|(quarter, price)| (price, band(quarter)))
        .collect()
}

/// The times of each rate, on the first kind of day that has it.
fn hours(tariff: &RegisteredTariff, names: Bands<'_>, month: LocalMonth) -> BTreeMap<Rate, String> {
    let clock = |quarter: usize| format!("{:02}:{:02}", quarter / 4, quarter % 4 * 15);
    let mut all = BTreeMap::new();
    for kind in DayKind::ALL {
        let mut ranges = BTreeMap::<_, Vec<_>>::new();
        let mut start = 0;
        for run in rates(tariff, names, month, kind).chunk_by(|a, b| a == b) {
            ranges.entry(run[0]).or_default().push(format!(
                "{}–{}",
                clock(start),
                clock(start + run.len())
            ));
            start += run.len();
        }
        for (rate, ranges) in ranges {
            all.entry(rate).or_insert_with(|| {
                if kind == DayKind::ALL[0] {
                    ranges.join(", ")
                } else {
                    tr!("Days off: {}", ranges.join(", "))
                }
            });
        }
    }
    all
}

/// The bands of each of a tariff's days. A day's schedule can serve several months, of which
/// `month` takes precedence.
fn named_days(prices: &CalendarTariff, names: Bands<'_>, month: LocalMonth) -> NamedDays {
    let mut named = vec![None; prices.days.len()];
    for month in (month.0..month.0 + 12).map(LocalMonth) {
        for kind in DayKind::ALL {
            let day = prices.months[kind as usize][month.0 as usize % 12];
            if let Some(bands @ None) = named.get_mut(usize::from(day)) {
                *bands = names.day(month, kind);
            }
        }
    }
    named
}

/// A tariff with a new price for each band of the month of `from`, as the form would set them, and
/// the bands of its days.
pub fn with_band_prices(
    id: TariffId,
    from: DeliveryInterval,
    given: &BandPrices,
    park: Park<'_>,
) -> Result<(Prices, NamedDays), String> {
    let unknown = || tr!("the hours of tariff {}'s bands are unknown", id);
    let tariff = *in_force(from, park).get(&id).ok_or_else(unknown)?;
    let month = LocalMonth::of(from, park.offset());
    let names = Bands::of(tariff, park.registry);

    let mut new = BTreeMap::new();
    for rate in hours(tariff, names, month).into_keys() {
        new.insert(rate, given.required(rate.1.ok_or_else(unknown)?)?);
    }
    // A price without hours means that the utility's hours are not the tariff's.
    let is_unused = |band: &u8| new.keys().all(|it| it.1 != Some(*band));
    if let Some(band) = given
        .bands()
        .find(is_unused)
        .filter(|it| !has_band(tariff, names, month, *it))
    {
        return Err(tr!(
            "tariff {0} has no hours in the band {1}",
            id,
            bands::name(band)
        ));
    }

    let prices = repriced(tariff, names, month, &new).ok_or_else(unknown)?;
    let named = tariff
        .by_calendar
        .as_ref()
        .map(|it| named_days(it, names, month));
    Ok((prices, named.unwrap_or_default()))
}

fn has_band(tariff: &RegisteredTariff, names: Bands<'_>, first: LocalMonth, band: u8) -> bool {
    (first.0..first.0 + 12).any(|month| {
        hours(tariff, names, LocalMonth(month))
            .keys()
            .any(|it| it.1 == Some(band))
    })
}

/// Replaces each rate's price. Other months follow wherever they have the same rate.
fn repriced(
    old: &RegisteredTariff,
    names: Bands<'_>,
    month: LocalMonth,
    new: &BTreeMap<Rate, Price>,
) -> Option<Prices> {
    let replace = |price: &mut Price, band: Option<u8>| {
        let mut same = new.iter().filter(|(rate, _)| rate.0 == *price);
        let exact = new.get(&(*price, band));
        *price = *exact.or(same.next().map(|(_, new)| new)).unwrap_or(price);
    };

    if let Some(mut prices) = old.by_calendar.clone() {
        let mut named = named_days(&prices, names, month).into_iter();
        for day in &mut prices.days {
            let bands = named.next().flatten().unwrap_or_default();
            for range in day {
                replace(
                    &mut range.price,
                    bands
                        .get(usize::from(range.until_quarter).saturating_sub(1))
                        .copied(),
                );
            }
        }
        return Some(Prices::CalendarTariff(old.id, prices));
    }

    let mut prices = old.prices.clone()?;
    for it in prices.seasons.iter_mut().flat_map(|it| &mut it.prices) {
        replace(&mut it.price, Some(bands::register_of(it.band)));
    }
    Some(Prices::Tariff(old.id, prices))
}
