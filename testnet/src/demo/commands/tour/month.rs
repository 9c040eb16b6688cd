//! `demo close`: does the billing office's work for one month, with its real commands.

use anyhow::Context;
use tr::tr;
use wattle_client::api::{MonthState, UnclosedMonth};
use wattle_defaults::park::TARIFF;
use wattle_formats::event::Action;
use wattle_market::interval::DeliveryInterval;
use wattle_words::shown;

use super::park::DemoPark;
use crate::harness::drive::STEP_TIMEOUT;
use crate::harness::park::wait_for;
use crate::harness::profile::{PARK_UTC_OFFSET_MINUTES, park_time};

/// The office starts work this long after the month's end.
const OFFICE_OPENS: u64 = 9 * DeliveryInterval::PER_HOUR;
/// An approved month stays locked for 72 hours, and closes in the next interval.
const UNTIL_CLOSED: u64 = 72 * DeliveryInterval::PER_HOUR + 1;

/// An assumed tariff for the second month, which is 1% higher than the first.
pub(super) fn next_tariff(demo: &DemoPark) -> Action {
    let mut prices = demo.prices.tariff.clone();
    for band in prices.seasons.iter_mut().flat_map(|it| &mut it.prices) {
        band.price.0 += band.price.0 / 100;
    }
    let from = demo
        .profile
        .first_interval
        .last_of_month(PARK_UTC_OFFSET_MINUTES)
        .next();
    Action::SetTariff {
        tariff: TARIFF,
        from,
        prices,
    }
}

/// Closes the park's first month, and leaves out the steps that the user has taken already.
pub(super) fn close(demo: &DemoPark) -> anyhow::Result<String> {
    let first = demo.profile.first_interval;
    let unclosed = || -> anyhow::Result<Option<UnclosedMonth>> {
        let months = demo.treasurer()?.billing(None)?.months;
        Ok(months.into_iter().find(|it| it.first <= first))
    };
    let month = unclosed()?.with_context(|| tr!("the first month is closed; run: wattle bill"))?;

    let end = first.last_of_month(PARK_UTC_OFFSET_MINUTES).next();
    demo.advance(end.plus(OFFICE_OPENS))?;
    if month.state != MonthState::Locked {
        if month.utility_bill.is_none() {
            demo.succeed(&format!(
                "treasurer bill record --month {} {}",
                month.month,
                utility_bill(demo, end)?
            ))?;
        }
        demo.succeed(&format!("billing approve --month {}", month.month))?;
    }

    let closed = DeliveryInterval::containing(demo.park.now()).plus(UNTIL_CLOSED);
    demo.advance(closed)?;
    wait_for("the month's close", STEP_TIMEOUT, || {
        Ok(unclosed()?.is_none().then_some(()))
    })?;
    // An export that ends at the close would count as a cut.
    demo.advance(closed.next())?;
    demo.seal()?;
    demo.succeed("backup --out ../backup")?;

    Ok([
        tr!(
            "The office entered the utility's bill and approved {}.",
            month.month
        ),
        tr!(
            "It closed 72 hours later, and it is now {}. Try: wattle bill",
            park_time(closed.next())
        ),
    ]
    .join("\n"))
}

/// The options that record what the utility charges for the main meter's energy before `end`.
fn utility_bill(demo: &DemoPark, end: DeliveryInterval) -> anyhow::Result<String> {
    let registry = demo.treasurer()?.registry()?;
    let point = registry
        .points
        .first()
        .context("the park has no point")?
        .point
        .id;
    let curve = |register: usize| {
        let day = demo
            .meters
            .day(demo.profile.meters.len() + register)
            .iter()
            .cycle();
        (demo.profile.first_interval.0..end.0).zip(day.map(|it| i128::from(it.0)))
    };

    let mut charges = 0;
    for (at, energy) in curve(0) {
        let price = wattle_reports::checks::price::grid_price(
            point,
            DeliveryInterval(at),
            (&registry, demo.park.genesis()),
        );
        charges += energy * i128::from(price.context("an interval has no price")?.0);
    }

    let [imported, exported] = [0, 1].map(|it| curve(it).map(|(_, energy)| energy).sum::<i128>());
    let revenue = exported * i128::from(demo.prices.terms.feed_in.0);
    let [charges, revenue] = [charges, revenue].map(|it| shown::fixed(it / 10_000_000, 2));
    Ok(format!(
        "--imported {imported}Wh --exported {exported}Wh --purchases {charges} \
         --exports {revenue} --reference DEMO-1"
    ))
}
