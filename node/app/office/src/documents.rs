//! The inputs of a month's accounting documents.

use crate::Park;
use std::collections::BTreeSet;
use tr::tr;
use wattle_client::api::{ClosedMonth, RegisteredTariff, Registry};
use wattle_formats::books::Reconciliation;
use wattle_market::calendar::DayKind;
use wattle_market::interval::LocalMonth;
use wattle_reports::accounting::{self, Period, Settings};
use wattle_reports::bands::{self, Bands};
use wattle_reports::reconciliation::{NoticeDetails, issued_notice};
use wattle_words::document::Document;
use wattle_words::{moment, shown};

/// The default accounting settings, overridden by those in a TOML text.
pub fn settings(text: &str) -> Result<Settings, toml::de::Error> {
    let mut all: toml::Table = accounting::DEFAULTS.parse()?;
    for (key, value) in text.parse::<toml::Table>()? {
        match (all.get_mut(&key), value) {
            (Some(toml::Value::Table(old)), toml::Value::Table(new)) => old.extend(new),
            (_, value) => drop(all.insert(key, value)),
        }
    }
    all.try_into()
}

/// The accounting period of a month.
pub fn period(
    month: LocalMonth,
    closed: &[ClosedMonth],
    registry: &Registry,
    offset: i16,
) -> Period {
    Period {
        month,
        first: registry
            .month_close_from
            .map(|from| LocalMonth::of(from, offset)),
        closed: closed.iter().map(|it| (it.leaf, it.month)).collect(),
    }
}

/// A closed month's public notice. It shows the park's tariffs, but no tenant's own price.
pub fn notice(month: &Reconciliation, issuer: &str, park: Park<'_>) -> Document {
    let registry = park.registry;
    let details = NoticeDetails {
        issuer: issuer.to_owned(),
        date: park.today(),
        prices: month_prices(month.month, park),
    };

    let name = registry
        .display_name
        .as_ref()
        .unwrap_or(&park.genesis.body().name);
    issued_notice(month, name, details)
}

/// Each version of the park's tariffs in a month, with the prices of its bands.
pub fn month_prices(month: LocalMonth, park: Park<'_>) -> Vec<(String, String)> {
    let registry = park.registry;
    let (first, last) = moment::of_month(month, park.offset()).unwrap_or_default();
    let mut prices = Vec::new();

    for id in crate::entry::tariff::of_park(last, park).into_keys() {
        let mut versions = Vec::from_iter(
            registry
                .tariffs
                .iter()
                .filter(|it| it.id == id && it.from <= last),
        );
        versions.sort_by_key(|it| it.from);
        let start = versions
            .iter()
            .rposition(|it| it.from <= first)
            .unwrap_or(0);
        for version in &versions[start..] {
            let (day, _) = moment::day_and_time(version.from.max(first), park.offset());
            prices.push((
                tr!("Tariff {0} from {1}, CNY/kWh", id, day),
                band_prices(version, month, registry),
            ));
        }
    }
    prices
}

fn band_prices(tariff: &RegisteredTariff, month: LocalMonth, registry: &Registry) -> String {
    let names = Bands::of(tariff, registry)
        .by_price(month)
        .unwrap_or_default();
    let days = DayKind::ALL
        .into_iter()
        .filter_map(|kind| bands::day(tariff, month, kind));
    let prices = BTreeSet::from_iter(days.flatten());
    let texts =
        prices.iter().rev().map(
            |price| match names.get(price).filter(|_| prices.len() > 1) {
                Some(band) => format!("{} {}", bands::name(*band), shown::price(*price)),
                None => shown::price(*price),
            },
        );
    Vec::from_iter(texts).join(&tr!(", "))
}
