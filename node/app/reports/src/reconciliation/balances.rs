//! The tables of a reconciliation.

use tr::tr;
use wattle_formats::books::{
    CheckCode, CheckOutcome, EnergyBalance, GridSource, Receivable, Reconciliation,
};
use wattle_market::units::{Money, WattHours};
use wattle_words::shown;
use wattle_words::table::Table;

use super::{ReconciliationReport, margin_text};

pub(super) fn main_meter(energy: &EnergyBalance) -> String {
    let is_metered = |source| source != Some(GridSource::UtilityBill);
    let Some(imported) = energy.imported.filter(|_| is_metered(energy.source)) else {
        return tr!("not read");
    };

    let imported = shown::energy(imported);
    let text = match energy.exported.filter(|_| is_metered(energy.export_source)) {
        Some(exported) => tr!(
            "{0} imported and {1} exported",
            imported,
            shown::energy(exported)
        ),
        None => tr!("{} imported; it does not count the export", imported),
    };
    match energy.source {
        Some(GridSource::MainMeterProrated) => tr!("{}, prorated between readings", text),
        _ => text,
    }
}

pub(super) fn energy(energy: &EnergyBalance) -> Table {
    let mut table = Table::of([tr!("Energy balance"), tr!(">kWh")]);
    let kwh = |value: Option<WattHours>| {
        value.map_or_else(|| tr!("unknown"), |it| shown::kwh(it.0.into()))
    };
    let less = |value: Option<WattHours>| kwh(value.map(|it| WattHours(it.0.saturating_neg())));
    let import = match energy.source {
        Some(GridSource::UtilityBill) => tr!("Import on the utility bill"),
        _ => tr!("Main meter import"),
    };
    table.row([import, kwh(energy.imported)]);
    let export = match energy.export_source {
        Some(GridSource::UtilityBill) if energy.source != energy.export_source => {
            tr!("Less export on the utility bill")
        }
        _ => tr!("Less export"),
    };
    table.row([export, less(energy.exported)]);
    table.row([
        tr!("Less net consumption of all points"),
        less(Some(energy.net_use)),
    ]);
    table.rule();
    table.row([tr!("Losses"), kwh(energy.losses)]);
    for (label, value) in [
        (tr!("· generation"), energy.generated),
        (
            tr!("· surplus that the plants fed in"),
            energy.credited_exports,
        ),
    ] {
        if value.is_some_and(|it| it.0 != 0) {
            table.row([label, kwh(value)]);
        }
    }
    table
}

pub(super) fn money(month: &Reconciliation) -> Table {
    let money = &month.money;
    let mut table = Table::of([tr!("Landlord's margin"), tr!(">CNY")]);
    let yuan =
        |value: Option<Money>| value.map_or_else(|| tr!("unknown"), |it| shown::yuan(it.0.into()));
    let utility = month
        .utility_bill
        .as_ref()
        .map(|it| Money(it.amount.0.saturating_neg()));
    let sellers = money.owed_to_sellers.map(|it| Money(it.0.saturating_neg()));
    table.row([tr!("Tenants' bills and notes"), yuan(money.owed_by_tenants)]);
    if sellers != Some(Money::ZERO) {
        table.row([tr!("Less what sellers are owed"), yuan(sellers)]);
    }
    table.row([tr!("Less the utility bill"), yuan(utility)]);
    if money.lacks_export_payment {
        table.row([tr!("Plus the payment for exports"), yuan(None)]);
    }
    table.rule();
    table.row([
        tr!("Margin"),
        margin_text(money.lacks_export_payment, yuan(money.kept())),
    ]);
    for (label, value) in [
        (tr!("· including notes of"), money.notes),
        (tr!("· without the landlord's own bill of"), money.own_use),
        (tr!("· after cap refunds of"), money.cap_refunds),
        (tr!("· moved by true-ups in other months"), money.true_ups),
    ] {
        if value != Money::ZERO {
            table.row([label, yuan(Some(value))]);
        }
    }
    table
}

pub(super) fn receivables(report: &ReconciliationReport<'_>) -> Table {
    let mut table = Table::of([
        tr!("Receivables, CNY"),
        tr!(">Opening debt"),
        tr!(">Bills"),
        tr!(">Notes"),
        tr!(">Payouts"),
        tr!(">Receipts"),
        tr!(">Closing debt"),
    ]);
    let amounts = |balance: &Receivable| {
        [
            balance.opening,
            balance.bills,
            balance.notes,
            balance.payouts,
            balance.receipts,
            balance.closing,
        ]
        .map(|it| i128::from(it.0))
    };
    let mut sums = [0; 6];
    for row in &report.month.receivables {
        sums = std::array::from_fn(|column| sums[column] + amounts(row)[column]);
        table.labeled(report.name(row.participant), amounts(row).map(shown::yuan));
    }
    table.rule();
    table.labeled(tr!("total"), sums.map(shown::yuan));
    table
}

/// The tenants who have earlier months to be compared with.
pub(super) fn tenants(report: &ReconciliationReport<'_>) -> Table {
    let mut table = Table::of([
        tr!("Daily use, kWh"),
        tr!(">This month"),
        tr!(">Usual minimum"),
        tr!(">Usual maximum"),
        tr!("Remark"),
    ]);
    let checks = report.month.checks.iter();
    for check in checks.filter(|it| it.code == CheckCode::TenantUse && it.meter.is_none()) {
        if let (Some(id), Some(value), Some((low, high))) =
            (check.participant, check.value, check.limits)
        {
            let remark = match check.outcome {
                CheckOutcome::Failed => tr!("unusual"),
                _ => String::new(),
            };
            let cells = [value, low, high].map(|it| shown::short_kwh(it.into()));
            table.labeled(report.name(id), cells.into_iter().chain([remark]));
        }
    }
    table
}
