//! Published tariffs and calendars, built in or from the user's file.

use std::path::Path;

use tr::tr;
use wattle_defaults::province::Province;
pub(crate) use wattle_defaults::published::calendars;
use wattle_defaults::published::{self, PublishedTariff};
use wattle_formats::registration::TariffId;
use wattle_market::calendar::{Calendar, DayKind};
use wattle_market::interval::{DeliveryInterval, LocalMonth, LocalQuarter};
use wattle_market::tariff::CalendarTariff;
use wattle_reports::checks::node::Problem;
use wattle_words::shown;

use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;
pub(crate) use wattle_office::province::recognize;
pub(crate) use wattle_reports::bands::current;

/// The value of `--province` that selects the State Council's calendar.
const NATIONAL: &str = "national";

/// Looks up a tariff by its name, such as `shanghai-2026-10/10kV`.
pub(crate) fn tariff(name: &str, file: Option<&Path>) -> Result<PublishedTariff, Failure> {
    let text = file.map(folder::read_text).transpose()?;
    published::tariff(name, text.as_deref()).map_err(|what| {
        let next = tr!("see the example tariff table in docs/guides/operator/tariffs.md");
        Failure::usage(
            tr!(
                "cannot load tariff {name}: {what}",
                name = format!("{name:?}"),
                what
            ),
            next,
        )
    })
}

/// The province of a table's name, unless it is the default one.
pub(crate) fn other_province(table: &str) -> Option<&'static Province> {
    let province = Province::named(table.split(['-', '/']).next()?).ok()?;
    (province.name != wattle_defaults::park::tariff().province()).then_some(province)
}

/// Looks up a year's calendar and its source.
pub(crate) fn calendar(
    year: u16,
    province: Option<&str>,
    file: Option<&Path>,
) -> Result<(Calendar, String), Failure> {
    let text = file.map(folder::read_text).transpose()?;
    let province = province.filter(|name| *name != NATIONAL);
    published::calendar(year, province, text.as_deref()).map_err(|what| {
        let next =
            tr!("specify a file with --file (see the example in docs/guides/operator/tariffs.md)");
        Failure::usage(what, next)
    })
}

/// Warns on standard error if a table is applied to a month other than its own.
pub(crate) fn warn_of_other_month(table: &PublishedTariff, tariff: TariffId, month: LocalMonth) {
    if let Some(warning) = table.month_warning(month) {
        let advice = update_advice(tariff, month);
        inform!("{}", tr!("warning: {0}; {1}", warning, advice));
    }
}

/// How to set a month's own table.
pub(crate) fn update_advice(tariff: TariffId, month: LocalMonth) -> String {
    tr!(
        "enter the grid company's prices for {month}: wattle registrar tariff set {0} --price \
         peak=PRICE,flat=PRICE,valley=PRICE",
        tariff.0,
        month
    )
}

/// The monthly charges that the utility bills in addition to a table's energy prices.
pub(crate) fn monthly_charges(table: &PublishedTariff) -> Option<String> {
    let [demand, capacity] = [table.demand, table.capacity].map(|price| price.map(shown::price));
    let charges = [
        demand.map(|price| tr!("{} CNY/kW of peak demand", price)),
        capacity.map(|price| tr!("{} CNY/kVA of capacity", price)),
    ];
    let charges: Vec<String> = charges.into_iter().flatten().collect();
    let charges = charges.join(&tr!(" or "));
    (!charges.is_empty()).then(|| tr!("the utility also bills {charges} per month", charges))
}

/// The built-in calendars that a tariff needs from `from` on, and that the park has not signed.
pub(crate) fn missing_calendars(
    prices: &CalendarTariff,
    signed: &[Calendar],
    from: DeliveryInterval,
    offset: i16,
) -> Vec<Calendar> {
    let year = LocalQuarter::of(from, offset).year;
    let mut needed = published::resembling(prices).map_or_else(calendars, |it| it.calendars());
    needed.retain(|calendar| {
        i64::from(calendar.year) >= year && signed.iter().all(|it| it.year != calendar.year)
    });
    needed
}

/// One warning for each signed calendar that misprices a published tariff on a day from `from` on.
pub(crate) fn calendar_conflicts(
    prices: &CalendarTariff,
    signed: &[Calendar],
    from: DeliveryInterval,
    offset: i16,
) -> Vec<Problem> {
    let conflict = |signed: &Calendar| {
        let table = published::resembling(prices)?;
        let year = signed.year;
        let expected = table.calendar(year)?;
        let year_of = |day: &DeliveryInterval| LocalQuarter::of(*day, offset).year;
        let wrong = (0..)
            .map(|day| from.plus(day * DeliveryInterval::PER_DAY))
            .skip_while(|day| year_of(day) < year.into())
            .take_while(|day| year_of(day) == i64::from(year))
            .filter(|day| {
                let month = usize::from(LocalQuarter::of(*day, offset).month - 1);
                let kind = |calendar| DayKind::of(*day, offset, Some(calendar)) as usize;
                prices.months[kind(signed)][month] != prices.months[kind(&expected)][month]
            })
            .count();
        let name = table.province();
        let province = table.holidays.unwrap_or(NATIONAL);
        let what = tr!(
            "the {year} calendar misprices the {name} tariff on {wrong} day(s)",
            year,
            name,
            wrong
        );
        let fix = format!("wattle registrar calendar {year} --province {province}");
        (wrong > 0).then(|| Problem::new(what, fix))
    };
    signed.iter().filter_map(conflict).collect()
}
