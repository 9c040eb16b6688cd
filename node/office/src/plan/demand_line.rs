//! The demand line and band totals of a utility bill, which decide what a lease may excuse
//! (docs/reference/overcharge.md).

use tr::tr;
use wattle_client::api::BillingStatus;
use wattle_formats::billing::UtilityBill;
use wattle_formats::record::DemandLine;
use wattle_reports::bands;
use wattle_words::{moment, shown};

use super::{Doubt, DoubtCode, Plan, Refusal, utility_bill};
use crate::{Park, Records};

/// The highest plausible demand price, in micro-yuan per kW.
const PRICE_MAX: i64 = 150_000_000;
/// A maximum demand above this multiple of the average load suggests a slipped digit.
const PEAK_PER_AVERAGE_MAX: i128 = 20;

/// Plans a line for the month's recorded bill.
pub fn plan(
    line: &DemandLine,
    status: &BillingStatus,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<Plan, Refusal> {
    let bill = utility_bill::recorded(line.month, status, records).ok_or_else(|| {
        Refusal::new(
            tr!("{} has no utility bill yet", line.month),
            tr!("record that bill first"),
        )
    })?;
    if !line.is_valid() {
        return Err(Refusal::new(
            tr!("the demand must be positive, and no value may be negative"),
            tr!("copy the values from the utility bill"),
        ));
    }

    let mut plan = Plan::of([line.action()]);
    plan.show(
        tr!("Maximum demand, kW"),
        shown::short_kwh(line.watts.into()),
    );
    plan.show(
        tr!("The utility's demand price, CNY/kW"),
        shown::price(line.price),
    );
    for (band, energy) in (0..)
        .zip(line.bands.into_iter().flatten())
        .filter(|it| it.1.0 != 0)
    {
        if band != wattle_formats::metering::FLAT_BAND
            && line.windows.iter().all(|it| it.band != band)
        {
            return Err(Refusal::new(
                tr!("the {} has a total but no hours", bands::name(band)),
                tr!(
                    "give the utility's hours, such as {}",
                    "--window peak=08:00-11:00"
                ),
            ));
        }
        plan.show(bands::name(band), shown::energy(energy));
    }

    plan.doubts.extend(doubts(line, &bill, park));
    Ok(plan)
}

fn doubts(line: &DemandLine, bill: &UtilityBill, park: Park<'_>) -> impl Iterator<Item = Doubt> {
    let (first, last) = moment::of_month(line.month, park.offset()).unwrap_or_default();
    let imported = i128::from(bill.imported.0);
    let watts = i128::from(line.watts);

    let average = 4 * imported / i128::from(last.next().0 - first.0);
    let demand = (!(average..=PEAK_PER_AVERAGE_MAX * average).contains(&watts)).then(|| {
        let text = tr!(
            "a maximum demand of {0} kW does not fit the bill's average load of {1} kW",
            shown::short_kwh(watts),
            shown::short_kwh(average)
        );
        Doubt::blocking_doubt(DoubtCode::UtilityEnergy, text)
    });

    let total = line
        .bands
        .map(|all| all.iter().map(|it| i128::from(it.0)).sum::<i128>());
    let bands = total
        .filter(|it| (it - imported).abs() * 100 > imported)
        .map(|total| {
            let text = tr!(
                "the bands add up to {0} kWh, but the bill has {1} kWh",
                shown::short_kwh(total),
                shown::short_kwh(imported)
            );
            Doubt::blocking_doubt(DoubtCode::UtilityEnergy, text)
        });

    let price = (line.price.0 > PRICE_MAX).then(|| {
        let text = tr!(
            "a demand price of {} CNY/kW is implausibly high",
            shown::price(line.price)
        );
        Doubt::blocking_doubt(DoubtCode::UtilityPrice, text)
    });

    [demand, bands, price].into_iter().flatten()
}
