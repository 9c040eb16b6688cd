//! The demand line and band totals of a utility bill, which decide what a lease may excuse
//! (docs/reference/overcharge.md).

use tr::tr;
use wattle_client::api::BillingStatus;
use wattle_formats::record::{BasicCharge, DemandLine};

use super::{Plan, Refusal, utility_bill, utility_lines};
use crate::{Park, Records};

/// Plans a line for the month's recorded bill. The bill's other lines stay as they are.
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

    let mut lines = utility_lines::recorded(line.month, park);
    lines.basic = Some(BasicCharge::demand(line.watts, line.price));
    if line.bands.is_some() {
        lines.energies = line.bands;
        lines.windows.clone_from(&line.windows);
    }
    utility_lines::check(&lines, &bill)?;

    let has_lines =
        utility_lines::latest(line.month, park).is_some_and(|it| it.month == line.month);
    let mut plan = match lines.demand_line().filter(|_| has_lines) {
        Some(line) => Plan::of([lines.action(), line.action()]),
        None => Plan::of([line.action()]),
    };
    utility_lines::describe(&lines, &mut plan);
    plan.doubts
        .extend(utility_lines::doubts(&lines, &bill, park));
    Ok(plan)
}
