//! `wattle months`: closed months of the park, and what grid power cost it and its tenants.

use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_client::api::{ClosedMonth, MonthsReport};
use wattle_formats::books::{MonthTotals, Reconciliation, View};
use wattle_market::capacity::CapacityPrices;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, WattHours};
use wattle_reports::labels::extent_text;
use wattle_reports::markup::grid_text;
use wattle_reports::reconciliation::ReconciliationReport;
use wattle_reports::reconciliation::margin_text;
use wattle_words::document::Document;
use wattle_words::table::Table;
use wattle_words::terminal::paragraph;
use wattle_words::{shown, view};

use crate::shared::client::park::Park;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// `wattle months`.
#[derive(Debug, clap::Args)]
pub(crate) struct MonthsArgs {
    /// Month whose reconciliation the office sees [default: the latest closed month]
    #[arg(long, value_parser = wattle_words::moment::month)]
    month: Option<LocalMonth>,
}

#[derive(Serialize)]
struct ReconciledMonths<'a> {
    #[serde(flatten)]
    months: &'a MonthsReport,
    reconciliation: Option<&'a Reconciliation>,
}

pub(crate) fn run(
    args: &MonthsArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let client = park.private_client(park.reader_key()?);
    let unclosed = client.billing(None)?.months;
    let report = client.months_report()?;
    let months = &report.billed;
    let wanted = args.month.or(report.restated.last().map(|it| it.month));
    let reconciled = wanted
        .map(|month| client.reconciliation(month))
        .transpose()?
        .flatten();
    if let (Some(month), None) = (args.month, &reconciled) {
        let what = tr!(
            "{} has no reconciliation: it has no bills or draft, or is closing now",
            month
        );
        return Err(Failure::new(
            Exit::Failure,
            what,
            tr!("omit --month to list the closed months"),
        ));
    }
    let registry = client.registry()?;
    let if_none = match (registry.month_close_from, &registry.billing) {
        (None, _) => {
            tr!("month close is not active; the registrar can run: wattle registrar start")
        }
        _ if months.grid.is_none() => tr!("no closed month to show"),
        (_, Some(_)) => tr!("no month is closed yet; a month closes 72 hours after its approval"),
        _ => {
            tr!("no month is closed yet; month close follows final settlement, at 00:00 on the 8th")
        }
    };
    let names = registry.participants;
    let capacity = registry.capacity;
    let name = |id| {
        let known = names.iter().find(|known| known.id == id);
        known.map_or_else(|| id.to_string(), |known| known.name.clone())
    };
    let all = ReconciledMonths {
        months: &report,
        reconciliation: reconciled.as_ref(),
    };
    output.print(&all, |writer| {
        write(writer, &report, &if_none)?;
        for month in &months.months {
            let prices = capacity.as_ref().and_then(|known| known.at(month.first));
            let texts = [
                // The office gets the same prices, after refunds, from the reconciliation.
                grid_text(month).filter(|_| report.restated.is_empty()),
                resale_text(month),
                unlet_text(month, prices),
            ];
            for text in texts {
                text.map_or(Ok(()), |text| paragraph(writer, &text))?;
            }
        }
        if let Some(month) = &reconciled {
            let mut document = Document::new(String::new());
            ReconciliationReport::among(month, &names).add_to(&mut document);
            document.write_text(writer)?;
            writeln!(writer)?;
        }
        for month in &unclosed {
            paragraph(
                writer,
                &wattle_reports::checks::billing::stage(month, park.offset()),
            )?;
        }
        writeln!(writer, "{}", extent_text(&months.log))?;
        for one in &months.in_default {
            let since = wattle_words::moment::time_text(one.since_ms, park.offset());
            let name = name(one.participant);
            let text = tr!(
                "{1} has been in default since {0} and cannot place orders",
                since,
                name
            );
            paragraph(writer, &text)?;
        }
        Ok(())
    })
}

fn kwh_or_unknown(energy: Option<WattHours>) -> String {
    energy.map_or_else(
        || tr!("unknown"),
        |energy| shown::short_kwh(energy.0.into()),
    )
}

/// What is missing for the month's losses to be known.
fn missing_data_text(month: &ClosedMonth, restated: Option<&MonthTotals>) -> String {
    let mut lacking = Vec::new();
    if month.imported.is_none() || month.exported.is_none() {
        lacking.push(tr!("main meter readings"));
    }
    if restated.is_some_and(|it| it.imported.is_some() && it.exported.is_none()) {
        lacking.push(tr!("the export"));
    }
    // Hand-read meters have estimated intervals although they were read.
    if month.substituted > 0 && restated.is_none_or(|it| !it.is_read) {
        lacking.push(tr!("{} readings", month.substituted));
    }
    if month.held > 0 {
        lacking.push(tr!("{} intervals on hold", month.held));
    }
    lacking.join(", ")
}

/// The result of the resale cap.
fn resale_text(month: &ClosedMonth) -> Option<String> {
    let resale = month.resale?;
    let [paid, allowed, excess] = [resale.paid, resale.allowed, resale.excess].map(shown::amount);
    Some(tr!(
        "{0}: tenants paid {1} for {2} kWh of grid energy; the cap is {3}, and {4} was refunded",
        month.month,
        paid,
        shown::kwh(resale.sold.0.into()),
        allowed,
        excess
    ))
}

/// The part of the capacity charge that no tenant was billed for.
fn unlet_text(month: &ClosedMonth, prices: Option<CapacityPrices>) -> Option<String> {
    let bill = prices?.bill()?;
    Some(tr!(
        "{0}: the capacity charge was {1}, including {2} for capacity that no tenant contracted",
        month.month,
        shown::amount(bill),
        shown::money(i128::from(bill.0) - i128::from(month.demand.0))
    ))
}

fn energy_table(report: &MonthsReport) -> Table {
    let mut table = Table::new(&[
        &tr!("kWh"),
        &tr!(">imported"),
        &tr!(">exported"),
        &tr!(">points"),
        &tr!(">losses"),
        &tr!("column" => "missing"),
    ]);
    for month in &report.billed.months {
        let restated = report.restated.iter().find(|it| it.month == month.month);
        let net_use = restated.map_or(-i128::from(month.net.0), |it| it.net_use.0.into());
        table.row(vec![
            month.month.to_string(),
            kwh_or_unknown(restated.map_or(month.imported, |it| it.imported)),
            kwh_or_unknown(restated.map_or(month.exported, |it| it.exported)),
            shown::short_kwh(net_use),
            kwh_or_unknown(restated.map_or(month.losses, |it| it.losses)),
            missing_data_text(month, restated),
        ]);
    }
    table
}

fn yuan(money: Money) -> String {
    shown::yuan(money.0.into())
}

fn utility_bill_text(month: &ClosedMonth) -> String {
    match &month.bill {
        Some(bill) => yuan(bill.amount),
        None => tr!("utility bill" => "pending"),
    }
}

/// The landlord's result, for the office.
fn margin_table(months: &[ClosedMonth], restated: &[MonthTotals]) -> Table {
    let mut table = Table::new(&[
        &tr!("CNY"),
        &tr!(">bills"),
        &tr!(">notes"),
        &tr!(">utility bill"),
        &tr!(">margin"),
        &tr!(">own use"),
        &tr!(">failed checks"),
    ]);
    for (month, totals) in months.iter().zip(restated) {
        table.row(vec![
            month.month.to_string(),
            yuan(Money(totals.bills.0.saturating_sub(totals.own_use.0))),
            yuan(totals.notes),
            utility_bill_text(month),
            totals.kept.map_or_else(String::new, |it| {
                margin_text(totals.lacks_export_payment, yuan(it))
            }),
            yuan(totals.own_use),
            totals.failed_checks.to_string(),
        ]);
    }
    table
}

/// The grid charges alone, for tenants.
fn grid_table(months: &[ClosedMonth]) -> Table {
    let mut table = Table::new(&[
        &tr!("CNY"),
        &tr!(">grid charges"),
        &tr!(">utility bill"),
        &tr!(">difference"),
    ]);
    for month in months {
        table.row(vec![
            month.month.to_string(),
            yuan(month.collected),
            utility_bill_text(month),
            month.residue.map_or_else(String::new, yuan),
        ]);
    }
    table
}

fn write(writer: &mut dyn Write, report: &MonthsReport, if_none: &str) -> io::Result<()> {
    let months = &report.billed;
    energy_table(report).write(writer, if_none)?;
    if !report.restated.is_empty() {
        paragraph(writer, &view::meaning(View::Restated))?;
        writeln!(writer)?;
        margin_table(&months.months, &report.restated).write(writer, "")?;
        let legend = tr!(
            "The margin is what the landlord keeps: the bills less what sellers are owed, plus the \
             notes, less the utility bill. Its own use is neither income nor cost."
        );
        paragraph(writer, &legend)?;
    } else if !months.months.is_empty() {
        paragraph(
            writer,
            &tr!("The energy is as settled at each close, without true-ups and notes."),
        )?;
        writeln!(writer)?;
        grid_table(&months.months).write(writer, "")?;
    }
    if months.grid.is_none() {
        let text = tr!("A month is left out if its totals would reveal a neighbor's bill.");
        return paragraph(writer, &text);
    }

    writeln!(writer)?;
    let mut accounts = Table::new(&[&tr!("account"), &tr!(">balance, CNY")]);
    for (name, balance) in [
        (tr!("grid, not billed yet"), months.grid),
        (tr!("imbalance"), months.balancing),
        (tr!("fees"), months.fees),
        (tr!("billing difference"), months.residue),
    ] {
        accounts.row(vec![name, yuan(balance.unwrap_or_default())]);
    }
    accounts.write(writer, "")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn month(collected: i64, amount: i64, imported: i64) -> ClosedMonth {
        let month = json!({
            "leaf": 9, "month": "2026-07", "first": 1_980_928, "last": 1_983_903,
            "terms": { "prices": { "demand": 0, "fee": 0, "vat_basis_points": 0 }, "residue_owner": 1 },
            "imported": null, "exported": null, "net": -imported, "losses": null, "substituted": 0,
            "held": 0, "invoices": 1, "demand": 15_000_000_000i64, "fees": 0, "collected": collected,
            "bill": { "imported": imported, "exported": 0, "amount": amount, "reference": "7" },
            "residue": 0,
        });
        serde_json::from_value(month).unwrap()
    }

    #[test]
    fn month_summary_compares_grid_prices_paid_by_the_park_and_by_tenants() {
        let dearer = month(75_000_000_000, 60_000_000_000, 100_000);
        let text = "2026-07: for grid energy, the park paid 0.6000 CNY/kWh and tenants paid \
                    0.7500 CNY/kWh (+25.00 %)";
        assert_eq!(grid_text(&dearer).as_deref(), Some(text));
        let cheaper = month(59_990_000_000, 60_000_000_000, 100_000);
        assert!(grid_text(&cheaper).unwrap().ends_with("(-0.01 %)"));
        assert_eq!(grid_text(&month(1, 1, 0)), None);
        let mut with_losses = month(60_000_000_000, 60_000_000_000, 100_000);
        with_losses.net = WattHours(-80_000);
        assert_eq!(grid_text(&with_losses).as_deref(), Some(text));
        let mut exported = dearer;
        exported.bill.as_mut().unwrap().exported = WattHours(1);
        assert_eq!(grid_text(&exported), None);
    }

    #[test]
    fn uncontracted_capacity_charge_is_reported() {
        let month = month(0, 0, 0);
        assert_eq!(unlet_text(&month, None), None);
        let prices = CapacityPrices {
            connected_w: 1_000,
            capacity: 40_000_000,
            ..CapacityPrices::default()
        };
        let text = unlet_text(&month, Some(prices)).unwrap();
        assert!(
            text.contains("was 40.00 CNY, including 25.00 CNY"),
            "{text}"
        );
    }
}
