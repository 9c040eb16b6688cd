//! Renders an audit as text.

use std::fmt::Write as _;

use wattle_market::interval::DeliveryInterval;
use wattle_market::units::{Price, WattHours};
use wattle_words::shown;
use wattle_words::table::Table;

use super::{Audit, Tenant};
use crate::harness::profile::park_time;
use crate::harness::report::render::{
    Column, format_volume, kwh, kwh_table, savings, savings_table,
};
use crate::table::{decimal, kilowatt_hours, per_cent};

impl Audit {
    /// Energy, money, totals and the verdict, claim by claim.
    #[must_use]
    pub fn render(&self) -> String {
        format!(
            "Energy, kWh\n{}\nMoney, CNY\n{}\n{}\n{}",
            self.energy_table(),
            self.money_table(),
            self.totals(),
            self.verdict()
        )
    }

    fn energy_table(&self) -> Table {
        let columns: &[Column<Tenant>] = &[
            ("Generated", |tenant| tenant.generated_wh.0),
            ("Used", |tenant| tenant.used_wh.0),
            ("Self-used", |tenant| tenant.self_used_wh.0),
            ("Sold fwd", |tenant| tenant.sold_forward_wh.0),
            ("Bought fwd", |tenant| tenant.bought_forward_wh.0),
            ("Sold pool", |tenant| tenant.sold_pool_wh.0),
            ("Bought pool", |tenant| tenant.bought_pool_wh.0),
            ("Grid in", |tenant| tenant.imported_wh.0),
            ("Grid out", |tenant| tenant.exported_wh.0),
        ];
        kwh_table(columns, self.rows())
    }

    fn money_table(&self) -> Table {
        let columns: &[Column<Tenant>] = &[
            ("Paid", |tenant| tenant.paid_ncny.0),
            ("Grid alone", |tenant| tenant.grid_alone_ncny.0),
            ("Saved", |tenant| {
                tenant.grid_alone_ncny.0 - tenant.paid_ncny.0
            }),
        ];
        savings_table(["Tenant"], columns, self.rows())
    }

    fn rows(&self) -> impl Iterator<Item = ([String; 1], &Tenant)> {
        self.tenants.iter().map(|row| ([row.name.clone()], row))
    }

    fn totals(&self) -> String {
        let mut lines: Vec<(&str, String)> = Vec::new();
        let used = self.total(|tenant| tenant.used_wh);
        let received = self.total(|tenant| tenant.received_wh);
        let exported = self.total(|tenant| tenant.exported_wh);
        if let Some(first) = self.first_interval.map(DeliveryInterval) {
            let settled = format!("{} intervals from {}", self.intervals, park_time(first));
            lines.push(("Settled", settled));
        }
        let generated = self.total(|tenant| tenant.generated_wh);
        lines.push(("Generated", kwh(generated)));
        lines.push(("Used", kwh(used)));
        let share = per_cent(received.0, used.0);
        let delivered = format!("{} within the park ({share} of use)", kwh(received));
        lines.push(("Traded and delivered", delivered));
        let prices = [self.price_min, self.price_max, self.price_mean].map(|it| it.map(Price));
        let sold = format_volume(WattHours(self.auction_volume_wh), self.auctions, prices);
        lines.push(("Sold at gate closure", sold));
        if self.continuous > 0 {
            let volume = kilowatt_hours(WattHours(self.continuous_volume_wh));
            let sold = format!("{volume} kWh in {} intervals", self.continuous);
            lines.push(("Sold continuously", sold));
        }
        let pool = kwh(WattHours(self.pool_volume_wh));
        lines.push(("Sold in surplus pool", pool));
        lines.push(("Exported to the grid", kwh(exported)));
        let paid = self.total_money(|tenant| tenant.paid_ncny);
        let alone = self.total_money(|tenant| tenant.grid_alone_ncny);
        lines.push(("Tenants paid", savings(paid, alone)));
        let carbon = decimal(i128::from(self.carbon_avoided_g), 1_000, 1);
        lines.push((
            "Carbon avoided",
            format!("{carbon} kg CO2 ({})", self.carbon_factor),
        ));
        let substituted: u64 = self.tenants.iter().map(|tenant| tenant.substituted).sum();
        if substituted > 0 || self.held > 0 {
            let flagged = format!(
                "{substituted} point-intervals estimated, {} intervals on hold",
                self.held
            );
            lines.push(("Flagged", flagged));
        }
        lines.push(("Ledger", self.ledger_line()));
        let mut text = String::new();
        for (name, value) in lines {
            writeln!(text, "{name:<22}{value}").expect("writing to a String cannot fail");
        }
        text
    }

    fn ledger_line(&self) -> String {
        let mean = self.leaf_bytes.checked_div(self.entries).unwrap_or(0);
        let grouped = |value: u64| shown::grouped(value.into());
        format!(
            "{} entries, {} bytes ({mean} per entry), {} signatures, {} seals, {} cosigners",
            grouped(self.entries),
            grouped(self.leaf_bytes),
            grouped(self.signatures),
            grouped(self.seals),
            self.cosigners,
        )
    }

    /// The verifier's findings, a line each.
    #[must_use]
    pub(crate) fn verdict(&self) -> String {
        let mut text = String::from("Offline verification\n");
        for claim in &self.claims {
            let entry = claim
                .entry
                .map(|entry| format!(" (entry {entry})"))
                .unwrap_or_default();
            let reason = if claim.reason.is_empty() { "" } else { ": " };
            let line = format!(
                "  {:<20}{}{entry}{reason}{}",
                claim.claim, claim.status, claim.reason
            );
            text.push_str(line.trim_end());
            text.push('\n');
        }
        text
    }
}
