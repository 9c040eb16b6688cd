//! Checks a utility bill against the park's meters.

use tr::tr;
use wattle_checks::billing::{bill_mismatch, describe};
use wattle_client::api::{BillingStatus, ClosedMonth, FlagKind, MonthState};
use wattle_formats::billing::UtilityBill;
use wattle_formats::event::Action;
use wattle_market::grid_bill::GridLines;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, Price, WattHours};
use wattle_words::{moment::of_month, shown};

use crate::Park;

/// Other average prices, in micro-yuan per kWh, suggest a slipped decimal point.
const USUAL_PRICES: std::ops::RangeInclusive<i64> = 200_000..=3_000_000;

/// The result of the checks.
#[derive(Debug, Default)]
pub struct Checked {
    /// Probable mistakes, which need confirmation.
    pub doubts: Vec<String>,
    /// Consequences that the user may not expect.
    pub warnings: Vec<String>,
    /// A sentence with the average price, if that is plausible.
    pub average: Option<String>,
    /// Whether the park exported energy, but no export credit is entered.
    pub lacks_credit: bool,
    /// The action that records changed items, to be signed before the bill.
    pub items: Option<Action>,
}

/// Checks a bill. Omitted items keep their values. `None` if the ledger would reject the bill.
pub fn check(
    (month, bill): (LocalMonth, &UtilityBill),
    [power_factor, overrun, exports]: [Option<Money>; 3],
    (status, closed): (&BillingStatus, &[ClosedMonth]),
    park: Park<'_>,
) -> Option<Checked> {
    let open = status.months.iter().find(|own| {
        own.month == month && own.utility_bill.is_none() && own.state != MonthState::Locked
    });
    let closed = closed
        .iter()
        .find(|own| own.month == month && own.bill.is_none());
    let (first, last) = of_month(month, park.offset())?;
    let (main, consumed) = match (open, closed) {
        _ if bill.check().is_err() || last >= park.now => return None,
        (None, None) => return None,
        (Some(open), _) => ([open.imported, open.exported], None),
        (_, Some(closed)) => (
            [closed.imported, closed.exported],
            Some(WattHours(-closed.net.0)),
        ),
    };
    let mut checked = Checked::default();
    if let Some((billed, metered)) = bill_mismatch(bill, main, consumed) {
        checked.doubts.push(describe(
            FlagKind::UtilityBillMismatch { billed, metered },
            park.offset(),
        ));
    }
    let old = items(status, month);
    let lines = GridLines {
        power_factor: power_factor.unwrap_or(old.power_factor),
        overrun: overrun.unwrap_or(old.overrun),
        exports: exports.unwrap_or(old.exports),
    };
    checked.lacks_credit = bill.exported.0 > 0 && lines.exports == Money::ZERO;
    if let Some(price) = bill
        .amount
        .0
        .saturating_add(lines.exports.0)
        .checked_div(bill.imported.0)
    {
        let average = tr!(
            "the utility bill averages {} CNY/kWh",
            shown::average(Price(price))
        );
        let may_be_net = checked.lacks_credit
            && bill.exported.0 > bill.imported.0 / 4
            && price < *USUAL_PRICES.start();
        match USUAL_PRICES.contains(&price) || may_be_net {
            true => checked.average = Some(average),
            false => checked.doubts.push(average),
        }
    }
    if lines != old {
        checked.warnings.extend(unallocated(month, &lines, park));
        checked.items = Some(Action::SetGridLines {
            month,
            lines,
            source: bill.reference.clone(),
        });
    }
    let billing = park.registry.billing.as_ref();
    if closed.is_some()
        && billing.is_some_and(|it| it.terms_at(first.max(it.from).min(last)).average.is_some())
    {
        let command = format!("wattle billing correct utility-bill --month {month} --reason TEXT");
        checked.warnings.push(tr!(
            "the month closed without this bill; settle the difference with: {}",
            command
        ));
    }
    Some(checked)
}

/// The recorded items of a month's bill.
pub fn items(status: &BillingStatus, month: LocalMonth) -> GridLines {
    let found = status.bill_lines.iter().find(|(own, _)| *own == month);
    found.map(|(_, lines)| *lines).unwrap_or_default()
}

/// A warning if the park has no terms under which tenants bear these items.
pub fn unallocated(month: LocalMonth, lines: &GridLines, park: Park<'_>) -> Option<String> {
    let first = of_month(month, park.offset())?
        .0
        .max(park.registry.month_close_from.unwrap_or_default());
    let terms = park
        .registry
        .grid
        .iter()
        .rfind(|row| row.from <= first)
        .and_then(|row| row.terms.as_ref());
    (terms.is_none() && [lines.power_factor, lines.overrun] != [Money::ZERO; 2]).then(|| {
        tr!(
            "tenants are not charged these items, because {} began without `registrar grid` terms",
            month
        )
    })
}
