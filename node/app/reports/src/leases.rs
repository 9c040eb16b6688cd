//! Descriptions of leases and tariffs.

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::lease::Lease;
use wattle_formats::record::AveragePrice;
use wattle_formats::registration::TariffId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Price;
use wattle_words::table::Table;
use wattle_words::{moment, shown};

/// The price of a tariff that has only one.
pub fn fixed_price(tariff: TariffId, registry: &Registry, at: DeliveryInterval) -> Option<Price> {
    let versions = registry
        .tariffs
        .iter()
        .filter(|it| it.id == tariff && it.from <= at);
    let version = versions.max_by_key(|it| it.from)?;
    let prices = version
        .prices
        .as_ref()
        .filter(|_| version.by_calendar.is_none())?;
    prices
        .price_min()
        .filter(|lowest| Some(*lowest) == prices.price_max())
}

/// The name of an average price with an uplift in basis points.
pub fn average(uplift_bp: u32) -> String {
    tr!(
        "the utility's average price plus {}",
        shown::percent(i128::from(uplift_bp))
    )
}

/// The calculation of one month's average price.
pub fn average_formula(applied: &AveragePrice) -> Option<String> {
    let (inputs, price) = applied.inputs.zip(applied.price())?;
    let factor = shown::fixed(10_000 + i128::from(applied.uplift_bp), 4);
    Some(format!(
        "{} ÷ {} × {} = {}",
        shown::amount(inputs.charges),
        shown::energy(inputs.imported),
        factor.trim_end_matches('0').trim_end_matches('.'),
        shown::unit_price(price)
    ))
}

/// Names a tariff by its price or formula, or by its number if it has several prices.
pub fn tariff_name(tariff: TariffId, registry: &Registry, at: DeliveryInterval) -> String {
    let formula = registry.leases().and_then(|it| it.average(tariff));
    formula
        .map(|it| average(it.uplift_bp))
        .or_else(|| fixed_price(tariff, registry, at).map(shown::unit_price))
        .unwrap_or_else(|| tr!("tariff {}", tariff))
}

/// A lease's own terms. `price` describes a tariff that is not registered yet.
pub fn describe(
    lease: &Lease,
    price: Option<String>,
    (registry, at): (&Registry, DeliveryInterval),
) -> String {
    let price = price.unwrap_or_else(|| tariff_name(lease.tariff, registry, at));
    let terms = [
        Some(price),
        Some(format!("{} kW", shown::kwh(lease.connection_w.into()))),
        lease.demand_price.map(|price| match price {
            0 => tr!("no demand charge"),
            _ => tr!("demand at {} CNY/kW", shown::price(Price(price))),
        }),
        lease.fee.map(|fee| tr!("a fee of {}", shown::amount(fee))),
        lease.loss_bp.map(|loss| match loss {
            0 => tr!("no loss uplift"),
            _ => tr!("a loss uplift of {}", shown::percent(i128::from(loss))),
        }),
    ];
    Vec::from_iter(terms.into_iter().flatten()).join(", ")
}

/// Every version of the leases of the registry's points.
pub fn table(registry: &Registry, offset: i16) -> Table {
    let mut table = Table::of([tr!(">point"), tr!("participant"), tr!("from"), tr!("terms")]);
    for (point, from, lease) in registry.leases().iter().flat_map(|it| &it.versions) {
        let Some(row) = registry.points.iter().find(|row| row.point.id == *point) else {
            continue;
        };
        let mut holders = registry.participants.iter();
        let holder = holders.find(|it| it.id == row.point.participant);
        table.row([
            point.0.to_string(),
            holder.map(|it| it.name.clone()).unwrap_or_default(),
            moment::day_and_time(*from, offset).0,
            match lease {
                Some(lease) => describe(lease, None, (registry, *from)),
                None => tr!("the park's terms"),
            },
        ]);
    }
    table
}
