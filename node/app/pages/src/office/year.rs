//! The owner's page: the year's money, solar energy and CO₂.

use std::ops::RangeInclusive;

use maud::{Html, html};
use tr::tr;
use wattle_formats::books::{Observed, narrow};
use wattle_market::interval::LocalMonth;
use wattle_market::units::Money;
use wattle_reports::reconciliation::margin_text;
use wattle_reports::solar::unknown_months_text;
use wattle_reports::usage::month_name;
use wattle_reports::year::{Year, YearMonth};
use wattle_words::shown;

use super::{counter, segments};
use crate::frame::Content;
use crate::observed::{co2_stat, text, whole_kwh};
use crate::plot::{Plot, Series, Slot, Unit};
use crate::ui::{self, Icon, Tone};
use crate::zero_carbon;

const HERE: &str = "/office/year";
const NANO: i128 = Money::YUAN.0 as i128;

/// What needs the owner's attention today, whichever year is shown.
#[derive(Debug, Default)]
pub struct Today {
    /// Each tenant's unpaid bills and notes, in nano-yuan.
    pub debts: Vec<i128>,
    /// The number of meters that have stopped reporting.
    pub offline_meters: usize,
}

/// The page while the year's green energy is being calculated.
pub fn pending() -> Content {
    let text = tr!("The year is still being calculated. Reload the page in a moment.");
    let body = ui::notice(Tone::Neutral, html! { p id="pending" { (text) } });
    super::page(tr!("Year"), body)
}

/// The page of one of the park's `years`.
pub fn page(year: &Year, years: RangeInclusive<u32>, today: &Today) -> Content {
    let title = tr!("The year {}", year.year);
    let choices = years.map(|it| (format!("{HERE}?year={it}"), it.to_string(), it == year.year));
    let choices = Vec::from_iter(choices);
    let choices = html! { @if choices.len() > 1 { (segments(&tr!("Year"), &choices)) } };
    let attention = [
        (
            "/office/tenants?show=unpaid",
            Icon::User,
            tr!("Tenants who owe money, and since when"),
            today.debts.len(),
        ),
        (
            "/office/meters/offline",
            Icon::Meter,
            tr!("Meters that have stopped reporting"),
            today.offline_meters,
        ),
    ];

    let body = html! {
        (ui::heading(&title, &periods(year), choices))
        (zero_carbon::card(year, next_steps(year.year)))
        div.stats.year { (money(year, today)) (energy(year)) }
        @if let Some(text) = unknown_months_text(&year.unknown_months()) { p.soft { (text) } }
        section { ul.rows { @for one in &attention { (counter(one)) } } }
        @if year.months.is_empty() {
            section { (ui::empty(Icon::Chart, &tr!("Nothing is settled in this period."))) }
        } @else {
            (months(year))
            div.cards { (money_chart(year)) (energy_chart(year)) }
        }
    };
    super::page(title, body)
}

fn next_steps(year: u32) -> Html {
    html! {
        div.actions {
            a.button.secondary href={ (HERE) "/purchase?year=" (year) } { (tr!("Add a purchase")) }
        }
        details {
            summary { (tr!("Find the cheapest way to the goal")) }
            p.soft { (tr!(
                "Run these on the office's computer, with the solar power that your free roofs \
                 can take. The study recommends solar, a battery and purchases."
            )) }
            pre { code {
                "wattle export --out ledger --wait\n"
                "wattle study ledger --goal 90 --roof 2MW"
            } }
        }
    }
}

/// The months that the figures cover. Money needs a closed month, and energy only its readings.
fn periods(year: &Year) -> String {
    match (year.closed_period(), year.read_period()) {
        (Some(closed), Some(read)) if closed != read => {
            tr!("Money: {0}. Energy: {1}.", closed, read)
        }
        (closed, read) => closed.or(read).unwrap_or_default(),
    }
}

fn money(year: &Year, today: &Today) -> Html {
    let period = year.closed_period();
    let figure = |icon, color, label: String, of| {
        let (value, note) = match (year.money(of), &period) {
            (Some(it), Some(_)) => (shown::yuan(it), String::new()),
            (_, Some(_)) => ("–".to_owned(), tr!("A utility bill is missing")),
            (_, None) => ("–".to_owned(), tr!("No month is closed yet")),
        };
        ui::stat(icon, color, &label, &value, &tr!("CNY"), &note)
    };
    let owed = shown::yuan(today.debts.iter().sum());
    let margin = if year.months.iter().any(|it| it.lacks_export_payment) {
        tr!("Margin, without unrecorded payments for exports")
    } else {
        tr!("Margin")
    };

    html! {
        (figure(Icon::Bill, "grid", tr!("Billed"), |it| it.billed))
        @if year.months.iter().any(|it| it.sellers > Some(0)) {
            (figure(Icon::Sun, "sun", tr!("Owed to sellers"), |it| it.sellers))
        }
        (figure(Icon::Grid, "grid", tr!("Utility bills"), |it| it.utility))
        (figure(Icon::Wallet, "park", margin, |it| it.margin))
        @if year.months.iter().any(|month| month.roof.is_some_and(|earned| earned != 0)) {
            @let earned = year.money(|month| month.roof).map(|sum| shown::decimal(sum, NANO, 0));
            @let note = tr!("Saved purchases from the utility, and exports");
            (ui::stat(Icon::Sun, "sun", &tr!("The roof earned"),
                &earned.map_or_else(|| tr!("Unknown"), |amount| format!("≈ {amount}")), &tr!("CNY"), &note))
        }
        (ui::stat(Icon::Alert, "storage", &tr!("Still owed"), &owed, &tr!("CNY"),
            &tr!("Today, on all bills")))
    }
}

fn energy(year: &Year) -> Html {
    let note = match year.read_period() {
        Some(_) => String::new(),
        None => tr!("No month has its readings yet"),
    };
    let figure = |icon, color, label: String, of| {
        let value = text(year.energy(of), whole_kwh);
        ui::stat(icon, color, &label, &value, "kWh", &note)
    };

    html! {
        (figure(Icon::Bolt, "grid", tr!("Consumption"), YearMonth::used))
        (figure(Icon::Sun, "sun", tr!("Solar generation"), YearMonth::generated))
        (figure(Icon::Park, "park", tr!("Solar used in the park"), YearMonth::solar_used))
        (figure(Icon::Grid, "grid", tr!("Import from the grid"), |it| it.figures.imported))
        (co2_stat(year.energy(|it| it.co2_ug), &note))
    }
}

fn address(month: LocalMonth) -> String {
    format!("/office?month={month}")
}

fn months(year: &Year) -> Html {
    let yuan = |it: Option<i128>| it.map_or("–".to_owned(), shown::yuan);
    let tonnes = |it| shown::decimal(it, 1_000_000_000_000, 1);
    let receivables = format!("/office/tenants?date={}-12-31", year.year);
    let has_sellers = year.months.iter().any(|it| it.sellers > Some(0));
    let is_over = year.months.last().is_some_and(|it| it.month.0 % 12 == 11);

    html! { section #months {
        div.card-head {
            h2 { (tr!("Months")) }
            div.actions { @for (extension, label) in [("xlsx", "Excel"), ("csv", "CSV")] {
                a.button.secondary.small href={ (HERE) "?year=" (year.year) "&file=" (extension) } {
                    (ui::icon(Icon::Download)) (label)
                }
            } }
        }
        div.wide tabindex="0" { table {
            thead { tr {
                th { (tr!("Month")) }
                th.number.desktop { (tr!("Billed")) }
                @if has_sellers { th.number.desktop { (tr!("Owed to sellers")) } }
                th.number.desktop { (tr!("Utility bills")) }
                th.number { (tr!("Margin")) }
                th.number { (tr!("Solar, kWh")) }
                th.number.desktop { (tr!("Of which used")) }
                th.number { (tr!("CO₂, t")) }
            } }
            tbody { @for it in &year.months { tr data-month=(it.month) {
                td { a href=(address(it.month)) { (it.month) } }
                td.number.desktop { (yuan(it.billed)) }
                @if has_sellers { td.number.desktop { (yuan(it.sellers)) } }
                td.number.desktop { (yuan(it.utility)) }
                td.number {
                    @if it.billed.is_some() {
                        b { (margin_text(it.lacks_export_payment, yuan(it.margin))) }
                    } @else { span.soft { (tr!("Not closed")) } }
                }
                td.number { (text(it.generated(), whole_kwh)) }
                td.number.desktop { (text(it.solar_used(), whole_kwh)) }
                td.number { (text(it.co2_ug, tonnes)) }
            } } }
        } }
        p.soft {
            (tr!(
                "Amounts are in CNY and include VAT and notes. The margin is what the landlord \
                 keeps, so its own points are neither income nor cost. The CO₂ is that of grid \
                 electricity alone. The import includes what the park's lines lose, and the \
                 consumption what its batteries lose. ≈ marks an estimate, and – what is not known \
                 yet."
            ))
            @if is_over { " " a href=(receivables) { (tr!("Receivables at the year's end")) } }
        }
    } }
}

fn slots(year: &Year) -> Vec<Slot> {
    let slot = |month: &YearMonth| Slot {
        title: month_name(month.month),
        tick: Some((month.month.0 % 12 + 1).to_string()),
        link: Some(address(month.month)),
        ..Slot::default()
    };
    year.months.iter().map(slot).collect()
}

fn money_chart(year: &Year) -> Html {
    let title = tr!("Margin by month");
    let margins = year.months.iter().map(|it| it.margin.map(narrow));
    let plot = Plot::new(title.clone(), Unit::Money, slots(year));
    let plot = plot.with(Series::bars("park", tr!("Margin"), margins));

    html! { @if year.months.iter().any(|it| it.margin.is_some()) {
        section { h2 { (title) } (plot.draw()) }
    } }
}

fn energy_chart(year: &Year) -> Html {
    let title = tr!("Consumption by source");
    let values = |of: fn(&YearMonth) -> Observed<i128>| {
        Vec::from_iter(year.months.iter().map(|it| of(it).value().map(narrow)))
    };
    let grid = values(|it| it.figures.imported);
    let plot = Plot::new(title.clone(), Unit::Energy, slots(year))
        .with(Series::bars(
            "sun",
            tr!("Solar"),
            values(YearMonth::solar_used),
        ))
        .with(Series::bars("grid", tr!("From grid"), grid));

    html! { @if year.read_period().is_some() { section { h2 { (title) } (plot.draw()) } } }
}
