//! `wattle statement explain`: traces one amount back to the signed readings and orders.

mod adjusted;
mod answer;
mod meters;
mod online;

use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_analysis::explain::{
    Amount, Basis, Explanation, MeterUsed, OrderOutcome, OrderUsed, explain_from,
};
use wattle_client::api::{Posting, RunLine, SettledLine};
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::MeterId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::order::Side;
use wattle_market::settlement::PostingKind;
use wattle_market::units::{Money, Price, WattHours};
use wattle_reports::labels::kind_name;
use wattle_verdict::reports::not_verified;
use wattle_words::language::translated;
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::terminal::paragraph;
use wattle_words::text::printable;

use self::answer::MeterRegisters;
use super::args::ExplainArgs;
use crate::shared::arguments::point::own_point;
use crate::shared::exports::export::Export;
use crate::shared::exports::verified::shortcut;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::{Output, details_hint};

/// The explanation, and how far it can be relied on.
#[derive(Debug, Serialize)]
struct ExplanationReport<'a> {
    /// Whether the export passed verification.
    verified: bool,
    /// Meters whose energy is an estimate.
    estimated: Vec<MeterId>,
    /// In a cut, the entry that is cited for everything that precedes it.
    #[serde(skip_serializing_if = "Option::is_none")]
    opening_seal: Option<u64>,
    #[serde(flatten)]
    explanation: &'a Explanation,
}

pub(super) fn run(
    args: &ExplainArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let Some(source) = args.source() else {
        return online::run(args, settings, output);
    };
    let export = Export::open(&source, settings)?;
    output.show_times(export.offset());
    let interval = args.interval.interval(export.offset())?;
    let point = own_point(args.point, settings)?;
    let resume = source.resume.as_deref();
    let mut state = resume.and_then(shortcut::read);
    let explanation = explain_from(&export.directory, point, interval, &mut state)
        .map_err(|error| Failure::of(Exit::Failure, &error, tr!("choose another interval")))?;
    if let Some((path, state)) = resume.zip(state) {
        shortcut::write(path, state);
    }
    let shown = ExplanationReport {
        opening_seal: export.opening_seal,
        verified: export.is_verified,
        estimated: estimated_meters(&explanation),
        explanation: &explanation,
    };
    let is_verbose = output.is_verbose();
    output.print(&shown, |writer| {
        let meters = Vec::from_iter(explanation.meters.iter().map(metered));
        answer::write(
            writer,
            &settled(&explanation),
            &meters,
            explanation.utc_offset_minutes,
        )?;
        if let Some(seal) = shown.opening_seal.filter(|_| is_verbose) {
            paragraph(
                writer,
                &tr!(
                    "Entry {} is the opening seal of this extract, and is cited for all earlier \
                     registrations and terms.",
                    seal
                ),
            )?;
        }
        Page {
            writer,
            of: &explanation,
        }
        .write(export.is_verified, is_verbose)
    })?;
    if explanation.differences.is_empty() {
        return Ok(());
    }
    let what = tr!(
        "the recalculated values differ from the ledger: {}",
        explanation.differences.join(", ")
    );
    let next = tr!("verify the export with: wattle verify EXPORT --policy FILE");
    Err(Failure::new(Exit::Verification, what, next))
}

/// The recalculated settlement, as a node would report it.
fn settled(explanation: &Explanation) -> SettledLine {
    let estimated = explanation
        .meters
        .iter()
        .filter(|it| it.basis.is_estimate());
    let postings = explanation.amounts.iter().map(|posting| Posting {
        kind: posting.kind,
        amount: posting.amount,
    });
    SettledLine {
        interval: explanation.interval,
        point: explanation.point,
        retail: explanation.terms.point.retail,
        feed_in: Some(explanation.terms.feed_in_of(&explanation.line)),
        standing: wattle_client::api::Standing::Provisional,
        is_price_estimated: false,
        initial: Some(RunLine {
            leaf: explanation.entry,
            substituted: estimated.map(|it| it.kind).collect(),
            line: explanation.line,
            postings: postings.collect(),
        }),
        adjusted: None,
    }
}

fn metered(meter: &MeterUsed) -> MeterRegisters {
    let (before, after) = match &meter.basis {
        Basis::Readings { before, after } if meter.restarts.is_empty() => {
            (Some(before.register), Some(after.register))
        }
        _ => (None, None),
    };
    MeterRegisters {
        meter: meter.meter,
        kind: meter.kind,
        before,
        after,
        ratio: before.and(Some(meter.ratio)),
        energy: Some(meter.energy),
    }
}

/// The meters whose register was missing.
fn estimated_meters(explanation: &Explanation) -> Vec<MeterId> {
    let meters = explanation.meters.iter();
    let estimated = meters.filter(|meter| meter.basis.is_estimate());
    estimated.map(|meter| meter.meter).collect()
}

/// Writes an explanation as text.
struct Page<'a, 'w> {
    writer: &'w mut dyn Write,
    of: &'a Explanation,
}

/// An amount of one interval, in nano-yuan, with its unit.
fn money(nano: impl Into<i128>) -> String {
    shown::detailed(nano.into())
}

/// What an amount is for: its kind, and which way the energy went.
fn purpose(amount: &Amount) -> String {
    let kind = kind_name(amount.kind);
    match (amount.kind, amount.quantity.0) {
        (PostingKind::Wheeling, _) => kind,
        (_, ..0) => tr!("{}, bought", kind),
        _ => tr!("{}, sold", kind),
    }
}

/// A prefix that is long enough to identify a key. `--json` prints the whole key.
fn short(key: &PublicKey) -> String {
    let text = key.to_string();
    format!("{}…", &text[..16.min(text.len())])
}

impl Page<'_, '_> {
    fn write(mut self, is_verified: bool, has_steps: bool) -> io::Result<()> {
        if !is_verified {
            paragraph(self.writer, &not_verified())?;
        }
        self.write_settlement_status()?;
        if !has_steps {
            self.verdict()?;
            return paragraph(self.writer, &details_hint());
        }
        self.source(is_verified)?;
        self.adjustment()?;
        self.step_1()?;
        self.step_2()?;
        self.steps_3_to_6()?;
        self.step_7()?;
        self.step_8()?;
        self.verdict()
    }

    /// The time of day at which an interval starts, or date and time where it is another day.
    fn at(&self, interval: DeliveryInterval) -> String {
        let offset = self.of.utc_offset_minutes;
        let (day, time) = wattle_words::moment::day_and_time(interval, offset);
        let (today, _) = wattle_words::moment::day_and_time(self.of.interval, offset);
        if day == today {
            time
        } else {
            format!("{day} {time}")
        }
    }

    fn source(&mut self, is_verified: bool) -> io::Result<()> {
        let of = self.of;
        paragraph(
            self.writer,
            &tr!(
                "\n{0} (participant {1}), interval {2}, ledger entry {3}",
                printable(&of.name),
                of.participant,
                of.interval,
                of.entry
            ),
        )?;
        if !is_verified {
            return Ok(());
        }
        paragraph(
            self.writer,
            &tr!(
                "Verified: ledger {0}, {1} entries, all sealed, root {2}",
                printable(&of.origin),
                of.size,
                of.root
            ),
        )
    }

    fn step_1(&mut self) -> io::Result<()> {
        let of = self.of;
        let line = &of.line;
        paragraph(self.writer, &tr!("\nStep 1. Meter readings"))?;
        if of.meters.is_empty() {
            paragraph(
                self.writer,
                &tr!("  The point had no meter in this interval."),
            )?;
        }
        for meter in &of.meters {
            self.meter(meter)?;
        }
        let direction = match line.net.0 {
            ..0 => tr!("draws"),
            _ => tr!("feeds"),
        };
        paragraph(
            self.writer,
            &tr!(
                "  Consumption: {0}. Net, the point {direction} {1}.",
                line.load,
                WattHours(line.net.0.saturating_abs()),
                direction
            ),
        )?;
        let green = &line.green;
        if green.total() != 0 {
            paragraph(
                self.writer,
                &tr!(
                    "  On-site generation: {0} self-consumed, {1} stored, {2} surplus, {3} lost.",
                    green.self_used,
                    green.stored,
                    green.surplus,
                    green.lost
                ),
            )?;
        }
        Ok(())
    }

    fn step_2(&mut self) -> io::Result<()> {
        let of = self.of;
        let line = &of.line;
        paragraph(self.writer, &tr!("\nStep 2. Forward trades"))?;
        if let Some(auction) = &of.auction {
            let price = match auction.price {
                Some(price) => tr!("{0} at {price}", auction.volume, price),
                None if auction.is_halted => tr!("the market was halted"),
                None => tr!("nothing matched"),
            };
            paragraph(
                self.writer,
                &tr!(
                    "  Park auction with {0} bids and {1} offers: {price} (entry {2}).",
                    auction.bids,
                    auction.offers,
                    auction.entry,
                    price
                ),
            )?;
        }
        if let Some(continuous) = &of.continuous {
            let average = match continuous.average {
                Some(price) => tr!(", average price {price}", price),
                None => String::new(),
            };
            paragraph(
                self.writer,
                &tr!(
                    "  Continuous trading in the park: {0} in {1} trades{average} (entry {2}).",
                    continuous.volume,
                    continuous.trades,
                    continuous.entry,
                    average
                ),
            )?;
        }
        if of.orders.is_empty() {
            paragraph(
                self.writer,
                &tr!("  The point had no order for this interval."),
            )?;
        }
        for order in &of.orders {
            self.order(order)?;
        }
        paragraph(
            self.writer,
            &tr!(
                "  Contracted: sold {0} − bought {1} = {2}. Metered: {3} (negative means import).",
                of.position.sold,
                of.position.bought,
                line.contracted,
                line.net
            ),
        )?;
        paragraph(
            self.writer,
            &tr!(
                "  Metered − contracted = {0}, of which {1} is uncontracted surplus or demand \
                 and {2} is imbalance.",
                line.delta,
                line.physical,
                line.deviation
            ),
        )
    }

    fn order(&mut self, order: &OrderUsed) -> io::Result<()> {
        let (verb, done) = match order.side {
            Side::Buy => (tr!("buy"), tr!("bought")),
            Side::Sell => (tr!("sell"), tr!("sold")),
        };
        let fate = match order.fate {
            OrderOutcome::Refused { code } => {
                let known = Rejection::ALL.iter().find(|known| known.code() == code);
                let name = known.map_or("unknown code", |known| known.name());
                tr!("rejected, {name} ({code})", name, code)
            }
            OrderOutcome::Cancelled { by_entry } => tr!("cancelled (entry {by_entry})", by_entry),
            OrderOutcome::Traded { by_entry } => tr!("fully filled (entry {by_entry})", by_entry),
            OrderOutcome::Closed {
                by_entry,
                filled,
                price: Some(price),
            } => tr!(
                "{done} {filled} at {price} (entry {by_entry})",
                done,
                filled,
                price,
                by_entry
            ),
            OrderOutcome::Closed { by_entry, .. } => tr!("not filled (entry {by_entry})", by_entry),
            OrderOutcome::Unknown => tr!("no outcome is recorded"),
        };
        let (key, place) = order.order.split_once('-').unwrap_or((&order.order, ""));
        let mut said = String::new();
        if let Some(minimum) = order.minimum {
            said.push_str(&tr!(", minimum fill {minimum}", minimum));
        }
        for entry in &order.changed_by {
            said.push_str(&tr!(", amended in entry {entry}", entry));
        }
        for fill in &order.fills {
            let by = match fill.role {
                Some(role) => tr!("as {}", translated(role.name())),
                None => tr!("in the day-ahead auction"),
            };
            said.push_str(&tr!(
                "; {done} {0} at {1} {by} (entry {2})",
                fill.filled,
                fill.price,
                fill.entry,
                done,
                by
            ));
        }
        if let Some(entry) = order.missed {
            said.push_str(&tr!("; minimum fill not reached (entry {entry})", entry));
        }
        let limit = match order.bundle {
            Some(least) => tr!(
                "in a block order with net proceeds of at least {least}",
                least = money(least.0)
            ),
            None => tr!("at {} or better", order.limit),
        };
        paragraph(
            self.writer,
            &tr!(
                "  Order {0}…-{place} (entry {1}): {verb} {2} {limit}{said}; {fate}",
                &key[..16.min(key.len())],
                order.entry,
                order.quantity,
                place,
                verb,
                limit,
                said,
                fate
            ),
        )
    }

    fn steps_3_to_6(&mut self) -> io::Result<()> {
        let of = self.of;
        let line = &of.line;
        let terms = &of.terms;
        let h = terms.shortfall_price;
        paragraph(
            self.writer,
            &tr!("\nSteps 3 to 6. Surplus pool, grid, imbalance and wheeling"),
        )?;
        let mut table = Table::new(&[
            &tr!("  energy"),
            &tr!(">total"),
            &tr!(">pool"),
            &tr!(">unmatched"),
            &tr!(">unmatched price"),
        ]);
        let all = &line.tranches;
        let pool = &line.pool;
        let rest = &line.unmatched;
        let rows: [(&str, WattHours, WattHours, WattHours, Price); 5] = [
            (
                "solar surplus",
                all.green,
                pool.green,
                rest.green,
                terms.feed_in_of(line),
            ),
            (
                "other surplus",
                all.other,
                pool.other,
                rest.other,
                terms.park.export,
            ),
            (
                "bought, not used",
                all.long,
                pool.long,
                rest.long,
                terms.excess_price,
            ),
            (
                "net demand",
                all.need,
                pool.need,
                rest.need,
                terms.point.retail,
            ),
            ("sold, not delivered", all.short, pool.short, rest.short, h),
        ];
        for (name, all, pool, rest, price) in rows {
            if all.0 != 0 {
                table.row(vec![
                    format!("  {}", translated(name)),
                    all.to_string(),
                    pool.to_string(),
                    rest.to_string(),
                    price.to_string(),
                ]);
            }
        }
        table.write(
            self.writer,
            &tr!("  Metered energy equals contracted energy."),
        )?;
        let entry = terms.schedule_entry.or(terms.instruction_entry);
        let enrolled = match entry {
            Some(entry) if terms.point.enrolled => tr!("enrolled (entry {entry})", entry),
            Some(entry) => tr!("opted out (entry {entry})", entry),
            None if terms.point.enrolled => tr!("enrolled by default"),
            None => tr!("not enrolled"),
        };
        let pool_price = match of.pool_price {
            Some(price) => tr!(
                "{0} was matched across the park at {price}",
                of.pool_volume,
                price
            ),
            None => tr!("no energy was matched"),
        };
        paragraph(
            self.writer,
            &tr!(
                "  Surplus pool: the point is {enrolled}; {pool_price}.",
                enrolled,
                pool_price
            ),
        )?;
        paragraph(
            self.writer,
            &tr!(
                "  Prices fixed at gate closure: retail {0} (tariff {1}, entry {2}); feed-in \
                 {3}, export {4}, wheeling {5} (entry {6}).",
                terms.point.retail,
                terms.tariff,
                terms.tariff_entry,
                terms.park.feed_in,
                terms.park.export,
                terms.park.wheeling,
                terms.park_entry
            ),
        )?;
        if let Some(market) = terms.market {
            let basis = match (market.is_estimate, market.entry) {
                (true, None) => tr!("as estimated at gate closure"),
                (true, Some(entry)) => tr!("as forecast in entry {entry}", entry),
                (false, entry) => tr!("as recorded in entry {}", entry.unwrap_or_default()),
            };
            paragraph(
                self.writer,
                &tr!(
                    "  Prices are indexed to the spot price of {0}, {1}. The retail price is {2} \
                     (entry {3}).",
                    market.price,
                    basis,
                    market.retail,
                    market.formulas_entry
                ),
            )?;
        }
        if terms.park != terms.park_set {
            paragraph(
                self.writer,
                &tr!(
                    "  That entry sets a feed-in price of {0} and an export price of {1}. Both \
                     are capped at the lowest retail price to prevent arbitrage (rules.md, \
                     section 23).",
                    terms.park_set.feed_in,
                    terms.park_set.export
                ),
            )?;
        }
        paragraph(
            self.writer,
            &tr!("  Supplied from within the park: {}.", line.received),
        )
    }

    fn products(&mut self, amounts: &[Amount], sum: Money) -> io::Result<()> {
        let mut table = Table::new(&[&tr!("  item"), &tr!(">kWh"), &tr!(">CNY/kWh"), &tr!(">CNY")]);
        for amount in amounts {
            table.row(vec![
                format!("  {}", purpose(amount)),
                shown::kwh(amount.quantity.0.abs().into()),
                shown::price(amount.price),
                shown::detailed_yuan(-i128::from(amount.amount.0)),
            ]);
        }
        let empty = String::new;
        let sum = shown::detailed_yuan(-i128::from(sum.0));
        table.row(vec![tr!("  total"), empty(), empty(), sum]);
        table.write(self.writer, "")
    }

    fn step_7(&mut self) -> io::Result<()> {
        let of = self.of;
        paragraph(
            self.writer,
            &tr!("\nStep 7. Quantity × price = amount (positive means you pay)"),
        )?;
        self.products(&of.amounts, of.credit)?;
        paragraph(
            self.writer,
            &tr!("\nGrid-only baseline for the same readings"),
        )?;
        self.products(&of.grid_alone_amounts, of.grid_alone)?;
        match of.credit.checked_sub(of.grid_alone) {
            Some(gain) if gain.0 < 0 => paragraph(
                self.writer,
                &tr!(
                    "  This is {} worse than grid prices. Forward trades are binding even \
                     if actual consumption or generation differs.",
                    money(-gain.0)
                ),
            ),
            Some(gain) => paragraph(
                self.writer,
                &tr!("  Gain over grid prices: {gain}.", gain = money(gain.0)),
            ),
            None => Ok(()),
        }
    }

    fn step_8(&mut self) -> io::Result<()> {
        let of = self.of;
        paragraph(self.writer, &tr!("\nStep 8. Park certificates"))?;
        if !of.line.actual {
            paragraph(
                self.writer,
                &tr!(
                    "  A reading is missing, so the point neither delivers nor receives \
                     certificates."
                ),
            )?;
        }
        if let Some(issued) = &of.issued {
            paragraph(
                self.writer,
                &tr!(
                    "  Issued for {0}: {1} self-consumed, {2} stored, {3} lost, {4} delivered, \
                     {5} retained (entry {6}).",
                    issued.quantity,
                    issued.self_used,
                    issued.stored,
                    issued.lost,
                    issued.sent,
                    issued.held,
                    issued.entry
                ),
            )?;
        }
        for delivery in &of.deliveries {
            let text = if delivery.from == of.point {
                tr!(
                    "Delivered {0} to {1}",
                    delivery.quantity,
                    tr!("point {}", delivery.to.0)
                )
            } else {
                tr!(
                    "Received {0} from {1}",
                    delivery.quantity,
                    tr!("point {}", delivery.from.0)
                )
            };
            paragraph(
                self.writer,
                &tr!("  {text} (entry {0}).", delivery.entry, text),
            )?;
        }
        if of.issued.is_none() && of.deliveries.is_empty() {
            paragraph(
                self.writer,
                &tr!("  No certificates were issued, delivered or received."),
            )?;
        }
        Ok(())
    }

    fn verdict(&mut self) -> io::Result<()> {
        let of = self.of;
        if of.differences.is_empty() {
            return paragraph(
                self.writer,
                &tr!(
                    "\nRecalculated from the signed readings and orders: every value matches the \
                     ledger exactly."
                ),
            );
        }
        paragraph(
            self.writer,
            &tr!("\nTHE RECALCULATION DIFFERS FROM THE LEDGER:"),
        )?;
        for difference in &of.differences {
            writeln!(self.writer, "  {}", printable(difference))?;
        }
        Ok(())
    }
}
