//! How a bill differs from the one before it, in parts that add up.

use serde::Serialize;
use tr::tr;
use wattle_client::api::Invoice;
use wattle_formats::bill::{LineKind, NoteLine, Section};
use wattle_formats::books::{average_price, narrow};
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, Price, WattHours};
use wattle_words::shown;
use wattle_words::table::Table;

use super::meters::days;
use crate::account::{Customer, EntryKind, fen};

/// A bill against that of the month before. Amounts are nano-yuan in whole fen.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct BillChange {
    /// The month before.
    pub previous_month: LocalMonth,
    /// Its total, with the notes that corrected it before this bill was issued.
    pub previous_total: i128,
    /// This bill's total less that one. It is the sum of the four parts below.
    pub total: i128,
    /// The change in the energy bought, at the previous average price.
    pub from_energy: i128,
    /// The change in the average price, for this month's energy.
    pub from_prices: i128,
    /// The change in the charges that do not depend on kWh.
    pub from_other_charges: i128,
    /// The change in what was sold.
    pub from_sales: i128,
    /// The change in the energy bought, in watt-hours.
    pub energy: i128,
    /// The previous and the current average price of that energy; null without any.
    pub prices: [Option<Price>; 2],
    /// The 15-minute intervals that the previous and the current bill cover; null if both cover
    /// their whole month.
    pub intervals: Option<[u32; 2]>,
    /// Whether there are such notes.
    pub is_previous_corrected: bool,
}

/// The sums of one bill.
#[derive(Default)]
struct Sums {
    energy: i128,
    energy_charges: i128,
    other_charges: i128,
    sales: i128,
    /// The intervals of the point that was active longest, and whether that is less than the month.
    occupancy: Option<(u32, bool)>,
}

impl BillChange {
    /// `None` unless the month before has an itemized bill too.
    pub fn of(invoice: &Invoice, customer: &Customer) -> Option<BillChange> {
        let previous_month = LocalMonth(invoice.month.0.checked_sub(1)?);
        let mut issued = customer.invoices.invoices.iter();
        let mut before = Sums::of(issued.find(|earlier| earlier.month == previous_month)?)?;
        let now = Sums::of(invoice)?;

        let corrections = corrections(previous_month, invoice, customer);
        for line in &corrections {
            before.add(line.kind, line.energy, line.amount);
        }

        let prices = [before.price(), now.price()];
        let energy = now.energy - before.energy;
        let from_energy = fen(energy * prices[0].or(prices[1]).map_or(0, |price| price.0.into()));
        let lengths = before.occupancy.zip(now.occupancy);
        let partial = lengths.filter(|(before, now)| before.1 || now.1);
        Some(BillChange {
            intervals: partial.map(|(before, now)| [before.0, now.0]),
            is_previous_corrected: !corrections.is_empty(),
            previous_month,
            previous_total: before.total(),
            total: now.total() - before.total(),
            from_energy,
            from_prices: now.energy_charges - before.energy_charges - from_energy,
            from_other_charges: now.other_charges - before.other_charges,
            from_sales: now.sales - before.sales,
            energy,
            prices,
        })
    }

    /// The difference between the totals, in words.
    pub fn headline(&self) -> String {
        let amount = shown::money(self.total.abs());
        let month = self.previous_month;
        let is_earner = self.previous_total < 0 && self.previous_total + self.total < 0;
        let difference = match self.total {
            0 => tr!("The same as in {}", month),
            ..0 if is_earner => tr!("You earned {0} more than in {1}", amount, month),
            1.. if is_earner => tr!("You earned {0} less than in {1}", amount, month),
            ..0 => tr!("{0} less than in {1}", amount, month),
            1.. => tr!("{0} more than in {1}", amount, month),
        };
        match self.intervals.map(|both| both.map(days)) {
            Some([before, now]) => tr!("{0} ({1} days against {2})", difference, now, before),
            None => difference,
        }
    }

    /// The parts that changed, each with its amount. `has_prices` adds the prices to the labels.
    pub fn parts(&self, has_prices: bool) -> Vec<(String, String)> {
        let kwh = shown::kwh(self.energy.abs());
        let kwh = kwh.trim_end_matches('0').trim_end_matches('.');
        let mut energy = match self.energy {
            ..0 => tr!("{} kWh less", kwh),
            _ => tr!("{} kWh more", kwh),
        };
        let mut prices = tr!("Prices and hours");
        if has_prices && let Some(before) = self.prices[0].or(self.prices[1]) {
            let now = self.prices[1].unwrap_or(before);
            energy = format!("{energy} × {}", shown::price(before));
            prices = tr!(
                "{0}: {1} → {2}",
                prices,
                shown::price(before),
                shown::unit_price(now)
            );
        }

        // The amount is the effect on the bill, so its sign is the opposite of the income's.
        let sales = match self.from_sales {
            ..0 => tr!("More income from sales"),
            _ => tr!("Less income from sales"),
        };

        let parts = [
            (energy, self.from_energy),
            (prices, self.from_prices),
            (
                tr!("Capacity, fees and other charges"),
                self.from_other_charges,
            ),
            (sales, self.from_sales),
        ];
        let changed = parts.into_iter().filter(|(_, amount)| *amount != 0);
        changed
            .map(|(label, amount)| (label, signed(amount)))
            .collect()
    }

    /// The way from the previous total to this one.
    pub(super) fn table(&self) -> Table {
        let mut table = Table::of([self.headline(), tr!(">CNY")]);
        let label = if self.is_previous_corrected {
            tr!("Previous bill, as corrected")
        } else {
            tr!("Previous bill")
        };
        table.row([label, shown::yuan(self.previous_total)]);
        self.parts(true)
            .into_iter()
            .for_each(|(label, amount)| table.row([label, amount]));
        table
    }
}

impl Sums {
    fn of(invoice: &Invoice) -> Option<Sums> {
        let details = invoice.billing.as_ref()?;
        let longest = details.occupancy.iter().max_by_key(|point| point.occupied);
        let mut sums = Sums {
            occupancy: longest.map(|point| (point.occupied, point.occupied < point.intervals)),
            ..Sums::default()
        };

        for line in &details.bill.lines {
            sums.add(line.kind, line.energy, line.amount);
        }
        Some(sums)
    }

    fn add(&mut self, kind: LineKind, energy: WattHours, amount: Money) {
        let amount = i128::from(amount.0);
        match kind {
            LineKind::Wheeling | LineKind::Losses => self.energy_charges += amount,
            kind if kind <= LineKind::TrueUp => {
                self.energy += i128::from(energy.0);
                self.energy_charges += amount;
            }
            kind if kind.section() == Section::Sales => self.sales += amount,
            _ => self.other_charges += amount,
        }
    }

    fn total(&self) -> i128 {
        self.energy_charges + self.other_charges + self.sales
    }

    fn price(&self) -> Option<Price> {
        average_price(self.energy_charges, self.energy).map(|price| Price(narrow(price)))
    }
}

/// The lines of the notes that corrected a month before a later bill was issued.
fn corrections<'a>(month: LocalMonth, bill: &Invoice, customer: &'a Customer) -> Vec<&'a NoteLine> {
    let issued = &customer.invoices.invoices;
    let is_draft = issued.iter().all(|closed| closed.month != bill.month);
    let entries = customer.entries.iter();
    let earlier = entries.filter(|entry| is_draft || entry.leaf < bill.leaf);
    let lines = earlier.flat_map(|entry| match &entry.kind {
        EntryKind::Note(issued) if issued.note.month == month => &issued.note.lines[..],
        _ => &[],
    });
    let is_about_debt = |kind| matches!(kind, LineKind::LateFee | LineKind::WriteOff);
    lines.filter(|line| !is_about_debt(line.kind)).collect()
}

fn signed(amount: i128) -> String {
    let sign = if amount > 0 { "+" } else { "" };
    format!("{sign}{}", shown::yuan(amount))
}
