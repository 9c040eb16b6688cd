//! The Home page: the account, the latest energy flow and the month so far.

use maud::{Markup, html};
use tr::tr;
use wattle_client::api::{DisputeThread, MeasuredInterval};
use wattle_reports::account::Customer;
use wattle_reports::alerts::{Alert, Credit, Kind};
use wattle_reports::balance::AccountSummary;
use wattle_reports::daily::Measure;
use wattle_reports::overview::{Dues, MonthCost};
use wattle_reports::trading;
use wattle_reports::usage::{Period, Span, Usage, month_name};
use wattle_words::shown;
use wattle_words::text::one_line;

use super::measured::HandReadings;
use super::{Links, Stage, amount, card_head, charts, content, payment, pending};
use crate::flow::{self, Flows};
use crate::frame::Content;
use crate::ui::{Icon, Tone, badge, empty, heading, icon};

/// The content of the page.
#[derive(Debug)]
pub struct Home {
    /// The tenant's account.
    pub customer: Customer,
    /// Its balance and what is due.
    pub summary: AccountSummary,
    /// What the tenant has to pay.
    pub dues: Dues,
    /// The account position, and how long it will last.
    pub credit: Credit,
    /// Whether unbilled charges are still being calculated.
    pub is_pending: bool,
    /// How final the month's figures are.
    pub stage: Stage,
    /// The tenant's alerts.
    pub alerts: Vec<Alert>,
    /// The latest day with data.
    pub day: Usage,
    /// The month of that day.
    pub month: Usage,
    /// The month's cost so far.
    pub cost: MonthCost,
    /// Whether the month has a bill or draft.
    pub has_bill: bool,
    /// The meters' latest interval over all points, if it is not settled yet.
    pub measured: Option<MeasuredInterval>,
    /// Whether the tenant has a generation meter.
    pub has_solar: bool,
    /// Whether the tenant has a battery meter.
    pub has_battery: bool,
    /// Whether automatic trading is off at one of the tenant's points.
    pub can_enroll: bool,
}

/// Renders the page of a tenant with interval meters and no answered dispute.
pub fn home(page: &Home) -> Content {
    render(page, None, &[])
}

/// Renders the page with the office's recent answers. `readings` replace the estimated figures.
pub fn render(page: &Home, readings: Option<&HandReadings>, answered: &[DisputeThread]) -> Content {
    with_contracts(page, readings, answered, &[])
}

/// The same, with one sentence for each running solar contract.
pub fn with_contracts(
    page: &Home,
    readings: Option<&HandReadings>,
    answered: &[DisputeThread],
    contracts: &[String],
) -> Content {
    let customer = &page.customer;
    let links = Links(page.customer.id);
    let legal_name = Some(&*customer.party.legal_name).filter(|name| *name != customer.name);
    let alerts = page.alerts.iter().filter(|it| it.kind() != Kind::Arrears);
    let body = html! {
        (heading(&customer.name, legal_name.unwrap_or_default(), html! {}))
        @if page.is_pending { (pending()) }
        @if page.can_enroll { section.prompt id="enroll" {
            (icon(Icon::Trade))
            div {
                h2 { (tr!("Save with automatic trading")) }
                p { (tr!("Trade with your neighbors whenever their price beats the grid's.")) }
            }
            a.button href=(links.page("trade")) { (tr!("Set up")) }
        } }
        @for one in answered.iter().rev() { section data-dispute=(one.dispute.event) {
            @let title = tr!("Your objection to {} is answered", month_name(one.dispute.month));
            (card_head(&title, &links.bill(one.dispute.month), &tr!("View bill")))
            (crate::dispute::thread(one))
        } }
        (trading(page, readings, contracts, links))
        div.cards.home {
            (account(page, links, readings.is_some()))
            @match readings {
                Some(readings) => (readings.cards(links)),
                None => { (latest(page)) (cost(page, links)) }
            }
        }
        (crate::alerts::tenant(&alerts.cloned().collect::<Vec<_>>()))
        @if let Some(readings) = readings { (readings.billed_readings()) }
        @else if page.day.total.intervals > 0 {
            section.main-chart {
                (card_head(&page.day.period.name(), &links.energy(page.day.period), &tr!("Energy")))
                (charts::energy(&page.day, links))
            }
            h2 { (page.month.period.name()) }
            (charts::stats(&page.month))
            (page.stage.remark())
        }
    };
    content(tr!("Home"), &body)
}

/// The month's trading. Hand-read meters have not measured this month yet, so their tenant sees the
/// last bill's.
fn trading(
    page: &Home,
    readings: Option<&HandReadings>,
    contracts: &[String],
    links: Links,
) -> Markup {
    let (title, figures, day) = match readings.map(|it| it.bill.as_ref()) {
        None => {
            let title = tr!("{} so far", page.month.period.name());
            (
                title,
                trading::figures(&page.month.total),
                page.month.total.day,
            )
        }
        Some(Some(bill)) => (
            month_name(bill.month()),
            bill.trading_figures(),
            bill.usage(),
        ),
        Some(None) if contracts.is_empty() => return html! {},
        Some(None) => (tr!("Solar contracts"), Vec::new(), Default::default()),
    };
    html! { section id="trading" {
        (card_head(&title, &links.page("trade"), &tr!("Trade")))
        div.traded { @for (label, value) in &figures { p { b { (value) } span.soft { (label) } } } }
        @for contract in contracts { p { (one_line(contract)) } }
        @if let Some(remark) = trading::remark(&day) { p.soft { (remark) } }
    } }
}

fn account(page: &Home, links: Links, is_hand_read: bool) -> Markup {
    let credit = &page.credit;
    let summary = &page.summary;
    let has_credit = summary.is_prepaid && !page.customer.is_landlord && summary.shortfall() == 0;
    let is_low = page.alerts.iter().any(|it| it.kind() == Kind::LowBalance);
    let days = credit
        .days_left()
        .filter(|_| has_credit && !page.is_pending);
    let days = days.map(|days| match days {
        0 => tr!("Less than a day of credit left"),
        1 => tr!("About 1 day of credit left"),
        2..=365 => tr!("About {} days of credit left", days),
        _ => tr!("More than a year of credit left"),
    });
    html! { section id="account" {
        (payment::account(summary, |label| card_head(label, &links.page("bills"), &tr!("Bills"))))
        p.soft { @match page.stage {
            _ if is_hand_read => (tr!("The balance includes an estimate since the last reading.")),
            Stage::Initial if !page.has_bill => {
                (tr!("The balance excludes this month's demand charge and fees."))
            }
            _ => (tr!("The balance includes usage that is not billed yet.")),
        } }
        @if let Some(days) = days {
            p id="days-left" { (badge(if is_low { Tone::Warn } else { Tone::Good }, &days)) }
        }
        @if credit.daily_cost.0 > 0 && !is_hand_read && !page.is_pending { dl.facts {
            dt { (tr!("Average daily cost")) } dd { (shown::amount(credit.daily_cost)) }
        } }
        (payment::instructions(&page.customer, &page.dues, false))
    } }
}

fn latest(page: &Home) -> Markup {
    let watts = |energy: i64| Some(energy.saturating_mul(4));
    let flows = |load, solar, battery, grid| Flows {
        load_w: watts(load),
        solar_w: watts(solar).filter(|_| page.has_solar || solar != 0),
        battery_w: watts(battery).filter(|_| page.has_battery || battery != 0),
        grid_w: watts(grid),
        park_w: None,
    };
    let measured = page.measured.map(|it| {
        let flows = flows(it.load.0, it.generation.0, -it.stored.0, it.net_import().0);
        let period = Period::of(
            Span::Interval,
            it.interval,
            page.day.period.utc_offset_minutes,
        );
        (period, flow::unsettled(&flows), false)
    });
    let settled = || {
        let (period, it) = page.day.settled().next_back()?;
        let flows = Flows {
            park_w: watts(it.net_park()),
            ..flows(it.day.used.0, it.generated, it.discharged, it.net_grid())
        };
        Some((period, flow::diagram(&flows), it.estimated > 0))
    };
    let latest = measured.or_else(settled);
    html! { section id="flow" {
        div.card-head {
            h2 { (tr!("Energy flow")) }
            @if let Some((.., true)) = latest { (badge(Tone::Warn, &tr!("Estimated"))) }
        }
        @if let Some((period, diagram, _)) = latest {
            (diagram)
            p.soft {
                (tr!("Average power, {0} {1}", period.within(Span::Day).short_name(), period.name()))
            }
        } @else {
            (empty(Icon::Meter, &tr!("Your energy appears here after the first meter readings.")))
        }
    } }
}

fn cost(page: &Home, links: Links) -> Markup {
    let cost = &page.cost;
    let period = page.month.period;
    let title = tr!("Cost in {}", period.name());
    let address = if page.has_bill {
        links.bill(period.month())
    } else {
        links.energy(period)
    };
    html! { section id="cost" {
        (card_head(&title, &address, &tr!("Details")))
        (amount(cost.total))
        p.soft {
            @if cost.total < 0 { (tr!("Your sales exceed your charges")) }
            @else { (tr!("So far, including VAT")) }
        }
        dl.facts {
            dt { (Measure::Charges.label()) } dd { (shown::money(cost.energy)) }
            @if cost.demand != Some(0) {
                dt { (tr!("Demand charge")) }
                dd { (cost.demand.map_or_else(|| tr!("Not yet known"), shown::money)) }
            }
            @if cost.other != 0 {
                dt { (tr!("Fees and adjustments")) } dd { (shown::money(cost.other)) }
            }
        }
        @if let Some(battery) = page.month.battery { dl.facts.savings {
            dt { (tr!("Battery savings")) } dd { (shown::amount(battery.money)) }
        } }
    } }
}
