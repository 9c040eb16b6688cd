//! The Home page: what is owed, how the last bill changed and when power is cheapest. Interval
//! meters add the month so far and the latest energy flow.

use std::collections::BTreeSet;

use maud::{Html, html};
use tr::tr;
use wattle_client::api::{Day, DisputeThread, Invoice, MeasuredInterval, RegisteredPoint};
use wattle_formats::record::PaymentOptions;
use wattle_market::units::{Money, Price, WattHours};
use wattle_reports::account::Customer;
use wattle_reports::alerts::{Alert, Credit, Kind};
use wattle_reports::balance::AccountSummary;
use wattle_reports::contracts::ContractStage;
use wattle_reports::daily::Measure;
use wattle_reports::footprint::Footprint;
use wattle_reports::invoice::{Bill, BillChange};
use wattle_reports::overview::{Dues, MonthCost};
use wattle_reports::trading::{self, TradedEnergy};
use wattle_reports::usage::{Period, Span, Usage, month_name};
use wattle_words::shown;
use wattle_words::text::one_line;

use super::measured::HandReadings;
use super::{Links, Stage, amount, bills, card_head, content, payment, pending};
use crate::flow::{self, Flows};
use crate::frame::Content;
use crate::market::cheapest_hours;
use crate::trade::{is_paused, shortfall_text};
use crate::ui::{Icon, Tone, badge, empty, heading, icon};

/// The content of the page.
#[derive(Debug)]
pub struct Home<'a> {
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
    /// The tenant's points that can trade with somebody.
    pub traders: Vec<RegisteredPoint>,
    /// These replace the estimated figures of hand-read meters.
    pub readings: Option<&'a HandReadings>,
    /// The disputes that the office has recently answered.
    pub answered: &'a [DisputeThread],
    /// The solar contracts that have not ended.
    pub contracts: &'a [ContractStage],
    /// The merchant code and the office's phone number.
    pub payment_options: PaymentOptions,
    /// The retail price in each of today's intervals.
    pub prices: &'a [Option<Price>],
}

/// Renders the whole page.
pub fn render(page: &Home<'_>) -> Content {
    let customer = &page.customer;
    let links = Links(page.customer.id);
    let legal_name = Some(&*customer.party.legal_name).filter(|name| *name != customer.name);
    let mode = trading_mode(&page.traders);
    let subtitle = Vec::from_iter(legal_name.into_iter().chain(mode.as_deref())).join(" · ");
    // The account's card already says what these would.
    let repeated = [Kind::Arrears, Kind::Bill, Kind::LowBalance];
    let alerts = page
        .alerts
        .iter()
        .filter(|it| !repeated.contains(&it.kind()));

    let body = html! {
        (heading(&customer.name, &subtitle, html! {}))
        @if page.is_pending { (pending()) }
        div.cards.home {
            (account(page, links))
            (last_bill(page, links))
            @if page.readings.is_none() {
                (month(page, links))
                (latest(page))
            }
        }
        @for one in page.answered.iter().rev() { section data-dispute=(one.dispute.event) {
            details {
                summary { (tr!("Your objection to {} is answered", month_name(one.dispute.month))) }
                (crate::dispute::thread(one))
                p { a href=(links.bill(one.dispute.month)) { (tr!("View bill")) } }
            }
        } }
        (crate::alerts::tenant(&alerts.cloned().collect::<Vec<_>>()))
        @if page.traders.iter().any(is_off) { section.prompt id="enroll" {
            (icon(Icon::Trade))
            div { h2 { (tr!("Automatic trading is off")) } }
            a.button href=(links.page("trade")) { (tr!("Set up")) }
        } }
    };
    content(tr!("Home"), &body)
}

fn facts(rows: &[(String, String)]) -> Html {
    html! { dl.facts { @for (label, value) in rows { dt { (label) } dd { (value) } } } }
}

/// What was traded, if anything was. Contracts are unfolded while one is about to change.
fn traded(
    figures: &[(String, String)],
    total: &Day,
    undelivered: WattHours,
    contracts: &[ContractStage],
) -> Html {
    let remark = trading::remark(total).filter(|_| !figures.is_empty());
    let from_pool = WattHours(undelivered.0 - total.shortfall.0);
    let texts = contracts.iter().map(|stage| &stage.text).chain(&remark);
    let is_changing = contracts.iter().any(|stage| !stage.is_steady);

    html! { @if !figures.is_empty() || !contracts.is_empty() { div.savings id="trading" {
        (facts(figures))
        @if undelivered.0 > 0 { p data-shortfall {
            (shortfall_text(undelivered))
            @if from_pool.0 > 0 {
                " " (tr!("The pool replaced {} of it.", shown::energy(from_pool)))
            }
        } }
        @if remark.is_some() || !contracts.is_empty() { details open[is_changing] {
            summary { @if contracts.is_empty() { (tr!("Details")) }
                @else { (tr!("Solar contracts")) } }
            @for text in texts { p.soft { (one_line(text)) } }
        } }
    } } }
}

/// A tenant who does not trade automatically everywhere is prompted to instead.
fn trading_mode(points: &[RegisteredPoint]) -> Option<String> {
    if points.iter().any(is_paused) {
        return Some(tr!("Automatic trading is paused by your schedule."));
    }
    let is_on = !points.is_empty() && !points.iter().any(is_off);
    is_on.then(|| tr!("Automatic trading is on."))
}

fn is_off(point: &RegisteredPoint) -> bool {
    !point.enrolled && point.scheduled.is_none()
}

/// How the last bill changed, and what the tenant can do about the next. Hand-read meters have not
/// measured this month yet, so their tenant sees that bill's trades.
fn last_bill(page: &Home<'_>, links: Links) -> Html {
    let customer = &page.customer;
    let last = customer
        .invoices
        .invoices
        .last()
        .filter(|_| !customer.is_landlord);
    let hand_read = page.readings.map(|readings| readings.bill.as_ref());
    let hours = cheapest_hours(page.prices);
    let is_untimed = hours.len() > 1 && hand_read.flatten().is_some_and(Bill::has_estimated_hours);

    // The last bill is often exactly what is due, or the cost of a former tenant's last month.
    let due = page.summary.figures()[0].1.abs();
    let title = |invoice: &Invoice| match i128::from(invoice.total().0) {
        total if total.abs() == due || total == page.cost.total && hand_read.is_none() => {
            month_name(invoice.month)
        }
        total => tr!("{0}: {1}", invoice.month, shown::money(total)),
    };

    html! { section id="last-bill" {
        @if let Some(invoice) = last {
            (card_head(&title(invoice), &links.bill(invoice.month), &tr!("Details")))
            @if let Some(change) = BillChange::of(invoice, customer) {
                (bills::change(&change, false))
            }
        }
        div id="hours" {
            @if last.is_some() && !hours.is_empty() { h3 { (tr!("Today's prices")) } }
            (facts(&hours))
        }
        @if is_untimed { p.soft { (tr!("Your meter does not record the hours.")) } }
        @match hand_read {
            Some(Some(bill)) => {
                @let usage = bill.usage();
                (traded(&bill.trading_figures(), &usage, usage.shortfall, page.contracts))
            }
            Some(None) => (traded(&[], &Day::default(), WattHours::ZERO, page.contracts)),
            None => {}
        }
    } }
}

fn account(page: &Home<'_>, links: Links) -> Html {
    let is_hand_read = page.readings.is_some();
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
    let remittance = payment::Remittance {
        customer: &page.customer,
        options: &page.payment_options,
        amount: page.dues.outstanding,
        reference: &page.dues.reference,
    };

    // The unbilled charges are often this month's cost, and the balance is often what is due.
    let mut stated = BTreeSet::from([summary.figures()[0].1.abs()]);
    stated.extend((!is_hand_read).then_some(page.cost.total.abs()));
    // A postpaid tenant owes nothing for an estimate, which the Bills page has.
    let is_brief = is_hand_read && summary.is_postpaid();
    let head = |label: &str| card_head(label, &links.page("bills"), &tr!("Bills"));
    html! { section id="account" {
        (payment::headline(summary, head))
        @if !is_brief { (payment::figures(summary, |amount| stated.insert(amount.abs()))) }
        @if is_hand_read {
            @if !is_brief {
                p.soft { (tr!("The balance includes an estimate since the last reading.")) }
            }
        } @else if matches!(page.stage, Stage::Initial) && !page.has_bill {
            p.soft { (tr!("The balance excludes this month's demand charge and fees.")) }
        } @else if !summary.is_postpaid() {
            p.soft { (tr!("The balance includes usage that is not billed yet.")) }
        }
        @if let Some(days) = days {
            p id="days-left" { (badge(if is_low { Tone::Warn } else { Tone::Good }, &days)) }
        }
        (remittance.instructions(false))
    } }
}

fn latest(page: &Home<'_>) -> Html {
    let watts = |energy: i64| Some(energy.saturating_mul(4));
    let flows = |load, solar, battery, grid| Flows {
        load_w: watts(load),
        solar_w: watts(solar).filter(|_| page.has_solar || solar != 0),
        battery_w: watts(battery).filter(|_| page.has_battery || battery != 0),
        grid_w: watts(grid),
        park_w: None,
    };
    let measured = page.measured.map(|latest| {
        let flows = flows(
            latest.load.0,
            latest.generation.0,
            -latest.stored.0,
            latest.net_import().0,
        );
        let period = Period::of(
            Span::Interval,
            latest.interval,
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

fn month(page: &Home<'_>, links: Links) -> Html {
    let cost = &page.cost;
    let period = page.month.period;
    let title = tr!("Cost in {}", period.name());
    let address = if page.has_bill {
        links.bill(period.month())
    } else {
        links.energy(period)
    };
    let total = &page.month.total;
    let energy = TradedEnergy::of_totals(total);
    let has_traded = (energy.bought, energy.sold, energy.income) != (0, 0, 0);
    let trades = if has_traded {
        trading::figures(total)
    } else {
        Vec::new()
    };
    // A difference of a few fen comes from rounding the lines of the bill.
    let noise = 5 * i128::from(Money::FEN.0);
    let is_part = |amount: i128| amount.abs() > noise && (amount - cost.total).abs() > noise;

    // The green energy is usually what was bought from neighbors.
    let footprint = (total.day.used.0 > 0).then(|| Footprint::of(&total.day));
    let mut carbon = footprint.map(|it| it.figures()).unwrap_or_default();
    carbon.retain(|(_, value)| trades.iter().all(|it| it.1 != *value));

    let charges = [
        (Measure::Charges.label(), cost.energy),
        (tr!("Demand charge"), cost.demand.unwrap_or(0)),
        (tr!("Fees and adjustments"), cost.other),
    ];
    let charges = charges.into_iter().filter(|(_, amount)| is_part(*amount));
    let charges = charges.map(|(label, amount)| (label, shown::money(amount)));
    let parts = Vec::from_iter(charges.chain(carbon));

    html! { section id="cost" {
        (card_head(&title, &address, &tr!("Details")))
        (amount(cost.total))
        p.soft {
            @if cost.total < 0 { (tr!("Your sales exceed your charges")) }
            @else { (tr!("So far, including VAT")) }
        }
        @if cost.demand.is_none() { (facts(&[(tr!("Demand charge"), tr!("Not yet known"))])) }
        @if !parts.is_empty() { details {
            summary { (tr!("Charges, green share and CO₂")) }
            (facts(&parts))
            @if let Some(text) = footprint.and_then(|it| it.purposes()) { p.soft { (text) } }
        } }
        (traded(&trades, &total.day, WattHours(total.undelivered), page.contracts))
        @if let Some(battery) = page.month.battery { dl.facts.savings {
            dt { (tr!("Battery savings")) } dd { (shown::amount(battery.money)) }
        } }
    } }
}
