//! Next month's retail prices, for the hours that the tariff already has.

use std::collections::BTreeMap;

use crate::plan::Plan;
use crate::plan::prices::{Prices, review};
use tr::tr;
use wattle_client::api::RegisteredTariff;
use wattle_formats::registration::{Role, TariffId};
use wattle_market::calendar::DayKind;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::Price;
use wattle_reports::bands;
use wattle_words::{amount, shown};

use super::{Form, Input, InputKind, Review};
use crate::{Fields, Park, Records};

/// The start of next month, and the version of each tariff that would apply then.
pub fn upcoming(park: Park<'_>) -> (DeliveryInterval, BTreeMap<TariffId, &RegisteredTariff>) {
    let from = park.now.last_of_month(park.offset()).next();
    let mut all: Vec<_> = park
        .registry
        .tariffs
        .iter()
        .filter(|it| it.from <= from)
        .collect();
    all.sort_by_key(|it| it.from);
    (from, all.into_iter().map(|it| (it.id, it)).collect())
}

/// The form, with one input for each price that occurs in the month.
pub fn form(
    tariff: &RegisteredTariff,
    from: DeliveryInterval,
    fields: &Fields,
    park: Park<'_>,
    records: &mut dyn Records,
) -> Form {
    let month = LocalMonth::of(from, park.offset());
    let (hours, names) = (
        hours(tariff, month),
        bands::of(tariff, month).unwrap_or_default(),
    );
    let field = |price: &Price| format!("price{}", price.0);
    let label = |price: &Price| {
        names
            .get(price)
            .map_or_else(|| hours[price].clone(), |band| bands::name(*band))
    };
    let mut form = Form {
        title: tr!("Next month's prices"),
        subject: tr!(
            "Tariff {0}, in CNY/kWh from {1}",
            tariff.id,
            park.time(from)
        ),
        inputs: vec![Input::hidden("tariff", tariff.id)],
        note: Some(tr!(
            "If the hours change too, ask the registrar to set the tariff."
        )),
        ..Form::default()
    };
    for (price, times) in hours.iter().rev() {
        form.inputs.push(
            Input::new(&field(price), InputKind::Number, label(price))
                .value(Some(shown::price(*price)))
                .hint(names.get(price).map(|_| times.clone())),
        );
    }
    form.submit(fields, |form| {
        let (mut plan, mut prices) = (Plan::default(), BTreeMap::new());
        for old in hours.keys().rev() {
            let new = form.required(&field(old), amount::price)?;
            plan.show(
                label(old),
                format!("{} → {}", shown::price(*old), shown::price(new)),
            );
            prices.insert(*old, new);
        }
        if let Some(action) = repriced(tariff, &prices).map(|it| it.action(from)) {
            plan.doubts.extend(
                review(&action, park)
                    .into_iter()
                    .flat_map(|(_, doubts)| doubts),
            );
            plan.actions.push(action);
        }
        Review::of(plan, Role::Registrar, records)
    })
}

/// The times of each price, on the first kind of day that has it.
fn hours(tariff: &RegisteredTariff, month: LocalMonth) -> BTreeMap<Price, String> {
    let clock = |quarter: usize| format!("{:02}:{:02}", quarter / 4, quarter % 4 * 15);
    let mut all = BTreeMap::new();
    for kind in DayKind::ALL {
        let (mut ranges, mut start) = (BTreeMap::<_, Vec<_>>::new(), 0);
        for run in bands::day(tariff, month, kind)
            .unwrap_or_default()
            .chunk_by(|a, b| a == b)
        {
            ranges.entry(run[0]).or_default().push(format!(
                "{}–{}",
                clock(start),
                clock(start + run.len())
            ));
            start += run.len();
        }
        for (price, ranges) in ranges {
            all.entry(price)
                .or_insert_with(|| match kind == DayKind::ALL[0] {
                    true => ranges.join(", "),
                    false => tr!("Days off: {}", ranges.join(", ")),
                });
        }
    }
    all
}

fn repriced(old: &RegisteredTariff, new: &BTreeMap<Price, Price>) -> Option<Prices> {
    let replace = |price: &mut Price| *price = *new.get(price).unwrap_or(price);
    if let Some(mut prices) = old.by_calendar.clone() {
        prices
            .days
            .iter_mut()
            .flatten()
            .for_each(|it| replace(&mut it.price));
        return Some(Prices::CalendarTariff(old.id, prices));
    }
    let mut prices = old.prices.clone()?;
    prices
        .seasons
        .iter_mut()
        .flat_map(|it| &mut it.prices)
        .for_each(|it| replace(&mut it.price));
    Some(Prices::Tariff(old.id, prices))
}
