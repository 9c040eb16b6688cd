//! The prices of a study: those of a default park, unless the arguments name others.

use tr::tr;
use wattle_defaults::hours::Hours;
use wattle_defaults::park::{self, TERMS};
use wattle_defaults::province::Province;
use wattle_market::interval::DeliveryInterval;
use wattle_market::invoice::DEMAND_PRICE_MAX;
use wattle_market::limits::PRICE_MAX;
use wattle_market::tariff::{CalendarTariff, PriceRange};
use wattle_study::{Locality, NamedTariff, PriceChoices, Prices};
use wattle_words::shown;

use super::args::StudyArgs;
use crate::shared::arguments::typed_tariff::refused;
use crate::shared::files::{published, tariff_file};
use crate::shared::terminal::failure::Failure;

pub(super) fn of(args: &StudyArgs, local: &Locality) -> Result<Prices, Failure> {
    let hours = args.hours()?;
    let tariff = tariff(args, hours.as_ref())?;
    let named = args.days.as_deref().map(tariff_file::read_bands);
    let choices = PriceChoices {
        bands: named
            .transpose()?
            .or(hours.map(|hours| hours.named_days()))
            .unwrap_or_default(),
        wheeling: args.wheeling.unwrap_or(TERMS.wheeling),
        tenant_demand: args.tenant_demand,
        capacity: args.capacity_price,
        utc_offset_minutes: args.offset(),
    };

    for (flag, price, most) in [
        ("--uniform", args.uniform, PRICE_MAX),
        ("--feed-in", Some(local.feed_in), PRICE_MAX),
        ("--wheeling", args.wheeling, PRICE_MAX),
        ("--demand", local.demand.or(tariff.demand), DEMAND_PRICE_MAX),
        ("--tenant-demand", args.tenant_demand, DEMAND_PRICE_MAX),
    ] {
        if price.is_some_and(|price| !(0..=most).contains(&price.0)) {
            let what = tr!("invalid {0}: expected 0 to {1}", flag, most / 1_000_000);
            return Err(Failure::usage(what, tr!("correct the price")));
        }
    }
    Ok(Prices::new(tariff, &choices, local)?)
}

fn tariff(args: &StudyArgs, hours: Option<&Hours>) -> Result<NamedTariff, Failure> {
    let typed = |name, rates| NamedTariff {
        name,
        rates,
        calendars: published::calendars(),
        demand: None,
        capacity: None,
        capacity_charge: None,
        is_billed: false,
    };

    if let Some(recorded) = args.recorded_tariff.clone() {
        return Ok(recorded);
    }
    if let Some(prices) = &args.typed.price {
        let hours = hours.ok_or_else(|| refused(tr!("the hours are missing")))?;
        let rates = hours.yearly_tariff(prices).map_err(refused)?;
        return Ok(typed(tr!("typed prices"), rates));
    }
    if let Some((province, rates)) = hours
        .and(args.province)
        .and_then(|it| Some((it, it.assumed_tariff()?)))
    {
        let name = tr!("the hours of {}, at assumed prices", province.name);
        return Ok(typed(name, rates));
    }
    if let Some(price) = args.uniform {
        let day = vec![PriceRange {
            until_quarter: DeliveryInterval::PER_DAY as u8,
            price,
        }];
        let rates = CalendarTariff {
            months: [[0; 12]; 4],
            days: vec![day],
        };
        return Ok(typed(shown::price(price), rates));
    }
    if let Some(path) = &args.days {
        let name = path.file_name().unwrap_or_default().display().to_string();
        let rates = tariff_file::read_days(path)?;
        return Ok(typed(name, rates));
    }
    let table = match &args.published {
        Some(name) => published::tariff(name, args.tables.as_deref())?,
        None => args
            .province
            .and_then(Province::table)
            .unwrap_or(park::tariff())
            .clone(),
    };
    Ok(NamedTariff {
        calendars: table.calendars(),
        name: table.name,
        rates: table.prices,
        demand: table.demand,
        capacity: table.capacity,
        capacity_charge: None,
        is_billed: false,
    })
}
