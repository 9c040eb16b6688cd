//! Finds tariffs that belong to another month or calendar. The ledger records prices but not
//! table names, so tables are recognized by their prices and time-of-use periods.

use tr::tr;
use wattle_checks::node::Problem;
use wattle_client::api::{RegisteredTariff, Registry, Status};
use wattle_defaults::province::has_assumed_prices;
use wattle_defaults::published;
use wattle_market::interval::LocalMonth;
use wattle_market::tariff::{Band, Tariff};

use crate::shared::files::published::{calendar_conflicts, current, formula_2023, update_advice};

/// One warning for each outdated tariff at the next open interval, and for each wrong calendar.
pub(super) fn outdated(status: &Status, registry: &Registry) -> Vec<Problem> {
    let now = status.next_open();
    let offset = status.utc_offset_minutes;
    let month = LocalMonth::of(now, offset);
    let mut conflicts: Vec<Problem> = current(&registry.tariffs, now)
        .filter_map(|row| Some((row.by_calendar.as_ref()?, row.from.max(now))))
        .flat_map(|(prices, from)| calendar_conflicts(prices, &registry.calendars, from, offset))
        .collect();
    conflicts.sort_by(|a, b| a.mend.cmp(&b.mend));
    conflicts.dedup_by(|a, b| a.mend == b.mend);
    current(&registry.tariffs, now)
        .filter(|row| row.from <= now)
        .filter_map(|row| {
            let reason = reason(row, LocalMonth::of(row.from, offset), month)?;
            let what = tr!("tariff {0}: {reason}", row.id.0, reason);
            Some(Problem::new(what, update_advice(row.id, month)))
        })
        .chain(conflicts)
        .chain(wattle_office::province::mismatch(registry, now, offset))
        .collect()
}

fn reason(row: &RegisteredTariff, since: LocalMonth, month: LocalMonth) -> Option<String> {
    if let Some(prices) = &row.prices {
        if is_2023_formula(prices) {
            return Some(tr!("its prices follow Shanghai's superseded 2023 formula"));
        }
        return published::by_workdays(prices)?.month_warning(month);
    }
    let prices = row.by_calendar.as_ref()?;
    if has_assumed_prices(prices) {
        return Some(tr!("its prices are still the assumed ones"));
    }
    if let Some(table) = published::resembling(prices).filter(|it| it.has_prices_of(prices)) {
        return table.month_warning(month);
    }
    (since < month).then(|| {
        tr!(
            "the monthly table that took effect in {since} is still applied to {month}",
            since,
            month
        )
    })
}

fn is_2023_formula(tariff: &Tariff) -> bool {
    let mut prices = tariff.seasons.iter().flat_map(|season| &season.prices);
    let flat = prices.find(|priced| priced.band == Band::Flat);
    flat.is_some_and(|flat| formula_2023(flat.price).as_ref() == Ok(tariff))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::client::registry_fixture::registry;
    use crate::shared::client::registry_fixture::status;
    use wattle_formats::registration::TariffId;
    use wattle_market::interval::DeliveryInterval;
    use wattle_market::tariff::CalendarTariff;
    use wattle_market::units::Price;

    /// Days are counted from 1 October 2026 in Shanghai.
    fn day(number: u64) -> DeliveryInterval {
        DeliveryInterval(1_980_928 + (92 + number) * 96)
    }

    fn row(
        from: u64,
        prices: Option<Tariff>,
        by_calendar: Option<CalendarTariff>,
    ) -> RegisteredTariff {
        RegisteredTariff {
            id: TariffId(1),
            from: day(from),
            price: Price(0),
            lowest: None,
            prices,
            by_calendar,
        }
    }

    fn warnings(rows: &[RegisteredTariff], today: u64) -> usize {
        let mut status = status(1);
        let mut registry = registry(&[]);
        (status.park_time_ms, status.next_gate) = (day(today).start(), day(today).next());
        registry.tariffs = rows.to_vec();
        outdated(&status, &registry).len()
    }

    #[test]
    fn the_national_calendar_is_reported_while_it_misprices_a_zhejiang_tariff() {
        let table = published::tariff("zhejiang-2026-10/10kV", None).unwrap();
        let mut status = status(1);
        let mut registry = registry(&[]);
        registry.tariffs = vec![row(0, None, Some(table.prices))];
        assert_eq!(
            crate::shared::files::published::province(&registry, day(0)),
            Some("zhejiang")
        );
        let fix = ["wattle registrar calendar 2026 --province zhejiang"];
        // 7 October is the last national holiday that has no deep valley in Zhejiang.
        for (province, today, expected) in [
            (None, 6, &fix[..]),
            (None, 7, &[]),
            (Some("zhejiang"), 0, &[]),
        ] {
            (status.park_time_ms, status.next_gate) = (day(today).start(), day(today).next());
            registry.calendars = vec![published::calendar(2026, province, None).unwrap().0];
            let found = outdated(&status, &registry).into_iter().map(|one| one.mend);
            assert_eq!(found.collect::<Vec<_>>(), expected);
        }
    }

    #[test]
    fn built_in_and_entered_tariff_tables_are_outdated_after_their_month() {
        let october = published::tariff("shanghai-2026-10/10kV", None).unwrap();
        let periods = published::Periods::of("shanghai", published::TWO_PART).unwrap();
        let november = periods.prices(Price(590_000), Price(60_000)).ok();
        let founded = [row(0, Some(october.workdays()), None)];
        let rows = [row(0, None, Some(october.prices)), row(31, None, november)];
        assert_eq!([30, 31].map(|today| warnings(&founded, today)), [0, 1]);
        assert_eq!([30, 31].map(|today| warnings(&rows[..1], today)), [0, 1]);
        assert_eq!(
            [30, 31, 60, 61].map(|today| warnings(&rows, today)),
            [0, 0, 0, 1]
        );
    }

    #[test]
    fn fixed_tariff_is_never_outdated_but_the_2023_formula_is() {
        let price = Price(650_000);
        assert_eq!(
            warnings(&[row(0, Some(Tariff::uniform(price)), None)], 400),
            0
        );
        assert_eq!(warnings(&[row(0, formula_2023(price).ok(), None)], 0), 1);
    }
}
