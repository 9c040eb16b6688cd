//! Checks a utility bill against the park's meters.

use tr::tr;
use wattle_client::api::BillingStatus;
use wattle_market::grid_bill::GridLines;
use wattle_market::interval::LocalMonth;
use wattle_words::moment::of_month;
use wattle_words::shown;

use crate::Park;

/// The recorded items of a month's bill.
pub fn items(status: &BillingStatus, month: LocalMonth) -> GridLines {
    let found = status.bill_lines.iter().find(|(own, _)| *own == month);
    found.map(|(_, lines)| *lines).unwrap_or_default()
}

/// A warning if the park has no terms under which tenants bear these items.
pub(crate) fn unallocated(month: LocalMonth, lines: &GridLines, park: Park<'_>) -> Option<String> {
    let first = of_month(month, park.offset())?
        .0
        .max(park.registry.month_close_from.unwrap_or_default());
    let terms = park.grid_terms(first);
    let amount = i128::from(lines.power_factor.0) + i128::from(lines.overrun.0);
    let text = if amount < 0 {
        tr!(
            "the landlord keeps the power factor credit of {}, because it is not passed on \
             (--pass-on power-factor)",
            shown::money(-amount)
        )
    } else {
        tr!(
            "the landlord bears {} for the power factor and excess demand, because they are not \
             passed on (--pass-on power-factor)",
            shown::money(amount)
        )
    };
    (terms.is_none() && amount != 0).then_some(text)
}
