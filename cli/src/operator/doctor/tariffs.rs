//! Finds tariffs that nobody stated, or that belong to another month or calendar.

use tr::tr;
use wattle_client::api::{
    BillingStatus, MonthState, RegisteredTariff, Registry, Status, UnclosedMonth,
};
use wattle_defaults::park::TARIFF;
use wattle_formats::registration::TariffId;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::tariff::{Band, Tariff};
use wattle_office::{Park, price_basis};
use wattle_reports::checks::billing::time_argument;
use wattle_reports::checks::node::Problem;
use wattle_reports::price_basis::PriceBasis;
use wattle_words::moment::of_month;

use crate::shared::files::published::{calendar_conflicts, current, update_advice};

/// One warning for each outdated tariff at the next open interval, and for each wrong calendar.
pub(super) fn outdated(status: &Status, registry: &Registry) -> Vec<Problem> {
    let now = status.next_open();
    let offset = status.utc_offset_minutes;
    let mut conflicts: Vec<Problem> = current(&registry.tariffs, now)
        .filter_map(|row| Some((row.by_calendar.as_ref()?, row.from.max(now))))
        .flat_map(|(prices, from)| calendar_conflicts(prices, &registry.calendars, from, offset))
        .collect();
    conflicts.sort_by(|a, b| a.mend.cmp(&b.mend));
    conflicts.dedup_by(|a, b| a.mend == b.mend);
    current(&registry.tariffs, now)
        .filter(|row| row.from <= now)
        .filter_map(|row| problem(row, now, registry, offset))
        .chain(conflicts)
        .chain(wattle_office::province::mismatch(registry, now, offset))
        .collect()
}

/// The prices of a park that waits for its utility bill, which needs no remedy.
pub(super) fn note(status: &Status, registry: &Registry) -> Option<String> {
    let now = status.next_open();
    let month = LocalMonth::of(now, status.utc_offset_minutes);
    let basis = price_basis::of_tariff(TARIFF, now, registry, status.utc_offset_minutes);
    basis
        .sentence(month)
        .filter(|_| awaits_bill(basis, month, registry))
}

/// Early in a month, even the bill for the one before has not arrived.
fn awaits_bill(basis: PriceBasis, month: LocalMonth, registry: &Registry) -> bool {
    let is_recent = |stated: LocalMonth| stated.0 + 2 >= month.0;
    registry.awaits_utility_prices(month)
        && matches!(basis, PriceBasis::Earlier { month: stated } if stated.is_none_or(is_recent))
}

fn problem(
    row: &RegisteredTariff,
    now: DeliveryInterval,
    registry: &Registry,
    offset: i16,
) -> Option<Problem> {
    let month = LocalMonth::of(now, offset);
    let basis = price_basis::of_tariff(row.id, now, registry, offset);
    if row.id == TARIFF && awaits_bill(basis, month, registry) {
        return None;
    }

    let reason = if row.prices.as_ref().is_some_and(is_2023_formula) {
        tr!("its prices follow Shanghai's superseded 2023 formula")
    } else {
        basis.sentence(month)?
    };
    let remedy = if basis.is_unstated() && registry.billing.is_some() {
        state_prices(row.id, of_month(month, offset)?.0.max(row.from), offset)
    } else {
        update_advice(row.id, month)
    };
    Some(Problem::new(
        tr!("tariff {0}: {reason}", row.id.0, reason),
        remedy,
    ))
}

/// One warning for each ended month that is not approved, and whose prices nobody has stated.
pub(super) fn unstated_in_ended_months(billing: &BillingStatus, park: Park<'_>) -> Vec<Problem> {
    let current = LocalMonth::of(park.now, park.offset());
    let problem = |open: &UnclosedMonth| {
        let basis = price_basis::of_tariff(TARIFF, open.first, park.registry, park.offset());
        let is_billed = price_basis::of_bills(None, open.month, park).is_unstated();
        let sentence = basis
            .sentence(open.month)
            .filter(|_| basis.is_unstated() && is_billed)?;
        Some(Problem::new(
            sentence,
            state_prices(TARIFF, open.first, park.offset()),
        ))
    };

    let months = billing.months.iter();
    let ended = months.filter(|open| open.month < current && open.state != MonthState::Locked);
    ended.filter_map(problem).collect()
}

fn state_prices(tariff: TariffId, from: DeliveryInterval, offset: i16) -> String {
    format!(
        "wattle registrar tariff set {} --hours HOURS --price PRICES --from {} --reason TEXT",
        tariff.0,
        time_argument(from, offset)
    )
}

/// The formula has Shanghai's seasons, and scales the whole flat price, whereas a published table
/// scales only a part of it.
fn is_2023_formula(tariff: &Tariff) -> bool {
    const SEASON_OF_MONTH: [u8; 12] = [3, 2, 2, 2, 2, 2, 0, 0, 1, 2, 2, 3];
    const SUMMER_PERCENT: [(Band, i64); 3] = [
        (Band::Valley, 40),
        (Band::Peak, 180),
        (Band::SuperPeak, 225),
    ];

    let summer_price = |band| {
        let mut prices = tariff.seasons.first()?.prices.iter();
        Some(prices.find(|priced| priced.band == band)?.price.0)
    };
    let Some(flat) = summer_price(Band::Flat) else {
        return false;
    };

    let is_scaled = |(band, percent)| summer_price(band) == Some(flat * percent / 100);
    tariff.months == SEASON_OF_MONTH && SUMMER_PERCENT.into_iter().all(is_scaled)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::client::registry_fixture::registry;
    use crate::shared::client::registry_fixture::status;
    use wattle_defaults::published;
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
            wattle_office::province::of_holidays(&registry, day(0)),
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
        let formula = wattle_testkit::shanghai::two_part(price);
        assert_eq!(warnings(&[row(0, Some(formula), None)], 0), 1);
        assert!(!is_2023_formula(
            &wattle_defaults::park::tariff().workdays()
        ));
    }
}
