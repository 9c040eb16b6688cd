//! The text of `wattle status`. Lines about orders appear only when there are orders.

use std::io::{self, Write};

use tr::tr;
use wattle_client::api::{ClearedInterval, Registry};
use wattle_formats::registration::Role;
use wattle_market::exposure::energy_per_interval;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::units::Price;
use wattle_reports::checks::price::{self, grid_price};
use wattle_reports::labels::role_name;
use wattle_reports::offers::{Offer, period_text};
use wattle_reports::trading;
use wattle_reports::usage::{Period, Span};
use wattle_words::document::Block;
use wattle_words::shown;
use wattle_words::table::Table;
use wattle_words::terminal::{line, paragraph};
use wattle_words::text::printable;

use super::{Month, Overview, is_due_for_renewal};
use crate::shared::client::park::Park;
use crate::shared::terminal::deliveries;
use crate::shared::terminal::trade_table;

pub(super) fn write(
    writer: &mut dyn Write,
    overview: &Overview,
    registry: &Registry,
    park: &Park<'_>,
    is_verbose: bool,
) -> io::Result<()> {
    writeln!(writer, "{}\n", title(overview, park))?;
    let expires = overview.key_expires_ms;
    if let Some(expires) = expires.filter(|expires| is_due_for_renewal(*expires, park)) {
        let text = tr!(
            "Your key expires at {}. Ask the park office for a new invitation, and run: wattle \
             login LINK",
            wattle_words::moment::minute_text(expires, park.offset())
        );
        paragraph(writer, &text)?;
        writeln!(writer)?;
    }
    let month = LocalMonth::of(
        DeliveryInterval::containing(overview.park_time_ms),
        park.offset(),
    );
    if let Some(text) = overview.prices.sentence(month) {
        paragraph(writer, &text)?;
        writeln!(writer)?;
    }
    if let Some(month) = overview
        .month
        .as_ref()
        .filter(|_| overview.has_market && !overview.points.is_empty())
    {
        write_month(writer, month, park.offset())?;
    }
    if let Some(balance) = &overview.balance {
        balance.write(writer)?;
        let has_estimates = overview
            .month
            .as_ref()
            .is_some_and(|month| month.has_estimates);
        if has_estimates && !overview.has_market {
            paragraph(writer, &tr!("The balance includes estimated readings."))?;
        }
        if is_verbose || overview.open_orders > 0 {
            paragraph(writer, &balance.account.order_funds())?;
        }
        writeln!(writer)?;
    }
    write_lines(writer, &open_items(overview, registry, park))?;
    if let Some(offer) = &overview.best_offer {
        write_offer(writer, offer, overview.points.len() > 1, park.offset())?;
    }
    if !overview.recent_fills.is_empty() {
        writeln!(
            writer,
            "{}",
            tr!("Recent fills (all of them: wattle trades)")
        )?;
        trade_table::table(park, &overview.recent_fills).write(writer, "")?;
        writeln!(writer)?;
    }
    if !overview.shortfalls.is_empty() {
        writeln!(writer, "{}", tr!("Ordered, but not delivered or used"))?;
        deliveries::table(&overview.shortfalls).write(writer, "")?;
        writeln!(writer)?;
    }
    if is_verbose && !overview.points.is_empty() {
        points(overview, registry, park).write(writer, "")?;
        writeln!(writer)?;
    }
    if is_verbose || overview.has_market && overview.participant.is_none() {
        write_lines(writer, &market(overview, registry, park))?;
    }
    line(writer, &next_step(overview))
}

/// Writes a group of lines, followed by an empty one.
fn write_lines(writer: &mut dyn Write, lines: &[String]) -> io::Result<()> {
    if lines.is_empty() {
        Ok(())
    } else {
        writeln!(writer, "{}\n", lines.join("\n"))
    }
}

fn title(overview: &Overview, park: &Park<'_>) -> String {
    let now = wattle_words::moment::minute_text(overview.park_time_ms, park.offset());
    let name = printable(
        overview
            .park_display_name
            .as_ref()
            .unwrap_or(&overview.park),
    );
    let who = match (&overview.participant, &overview.role, &overview.key) {
        (Some(whose), ..) => printable(&whose.to_string()),
        (None, Some(role), _) => tr!("Role: {}", role_name(*role)),
        (None, None, Some(_)) => tr!("Key not registered yet"),
        (None, None, None) => tr!("No key created yet"),
    };
    tr!("{1} · {0} · park time {2}", who, name, now)
}

fn write_month(writer: &mut dyn Write, month: &Month, offset: i16) -> io::Result<()> {
    let name = Period::of(Span::Month, month.first, offset).name();
    let title = if month.has_estimates {
        tr!("{} so far, including estimates", name)
    } else {
        tr!("{} so far", name)
    };
    writeln!(writer, "{title}")?;
    Block::Figures(trading::figures(&month.total)).write_text(writer)?;
    for text in month.remark.iter().chain(&month.contracts) {
        paragraph(writer, text)?;
    }
    writeln!(writer)
}

/// Mentions a neighbor's offer, with the command that takes it.
fn write_offer(
    writer: &mut dyn Write,
    offer: &Offer,
    names_point: bool,
    offset: i16,
) -> io::Result<()> {
    paragraph(writer, &offer.sentence(offset))?;
    paragraph(
        writer,
        &tr!("An order is binding, so buy only what you will use:"),
    )?;

    let point = names_point.then(|| format!(" --point {}", offer.point.0));
    writeln!(
        writer,
        "  wattle buy {}kWh --price {} --at {}{}\n",
        offer.total().0 / 1_000,
        shown::price(offer.price),
        period_text(offer.first, offer.last, offset)
            .replace(' ', "T")
            .replace('–', "-"),
        point.unwrap_or_default()
    )
}

/// What waits for the tenant or for the park.
fn open_items(overview: &Overview, registry: &Registry, park: &Park<'_>) -> Vec<String> {
    let outside = overview
        .points
        .iter()
        .filter(|it| overview.has_market && !it.enrolled && it.scheduled.is_none());
    let mut lines = Vec::from_iter(outside.map(|point| {
        tr!(
            "Pool         point {0} does not trade: wattle pool set --enroll --point {0}",
            point.point.id.0
        )
    }));
    if overview.open_orders > 0 {
        lines.push(tr!("Orders       1 open: wattle orders"
            | "Orders       {n} open: wattle orders" % overview.open_orders));
    }
    if let Some(month) = overview.month.as_ref().filter(|it| it.lapsed > 0) {
        lines.push(tr!("Orders       1 lapsed without a fill: wattle trades"
            | "Orders       {n} lapsed without a fill: wattle trades"
                % month.lapsed));
    }
    for contract in &overview.waiting_offers {
        let plant = registry.holder(contract.offer.plant);
        let seller = plant.and_then(|(holder, _)| park.office(registry).name(holder));
        lines.push(tr!(
            "Solar offer  from {0}: wattle contract accept {1}",
            printable(seller.unwrap_or_default()),
            contract.id
        ));
    }
    if overview.waiting > 0 {
        lines.push(tr!(
            "Pending      1 unconfirmed submission: wattle outbox resend"
                | "Pending      {n} unconfirmed submissions: wattle outbox resend"
                    % overview.waiting
        ));
    }
    lines
}

fn points(overview: &Overview, registry: &Registry, park: &Park<'_>) -> Table {
    let mut table = Table::new(&[
        &tr!("point"),
        &tr!(">max. buy, kWh"),
        &tr!(">max. sell, kWh"),
        &tr!(">retail price"),
        &tr!("surplus pool"),
    ]);
    for known in &overview.points {
        let most = |watts| shown::kwh(energy_per_interval(watts).0.into());
        let grid = grid_price(
            known.point.id,
            overview.next_interval,
            (registry, &park.genesis),
        );
        table.row(vec![
            known.point.id.0.to_string(),
            most(
                registry
                    .lease(&known.point, overview.next_interval)
                    .connection_w,
            ),
            most(known.point.generation_w),
            grid.map_or_else(|| "-".to_owned(), shown::price),
            match (&known.scheduled, known.enrolled) {
                (Some(_), _) => tr!("scheduled"),
                (None, true) => tr!("enrolled"),
                (None, false) => tr!("not enrolled"),
            },
        ]);
    }
    table
}

fn market(overview: &Overview, registry: &Registry, park: &Park<'_>) -> Vec<String> {
    let next = overview.next_interval;
    let closes = wattle_words::moment::minute_text(next.gate_closure(), park.offset());
    let mut lines = vec![tr!(
        "Trading      {0} interval, gate closure at {1}",
        park.interval_text(next),
        closes
    )];
    if let Some((price, source)) = overview
        .expected_pool_price
        .zip(overview.expected_pool_price_source)
    {
        let price = shown::unit_price(price);
        lines.push(tr!(
            "Pool price   {0} expected ({1})",
            price,
            wattle_reports::checks::price::source_text([source]).unwrap_or_default()
        ));
    }
    if price::spot_at(registry, next).is_some() {
        lines.push(tr!(
            "Note         Grid prices are estimates until the spot price is published \
             after delivery"
        ));
    }
    if let Some((cleared, price)) = last_price(overview) {
        lines.push(tr!(
            "Last price   {0}, for {1}",
            shown::unit_price(price),
            park.interval_text(cleared.interval)
        ));
    }
    lines
}

fn last_price(overview: &Overview) -> Option<(&ClearedInterval, Price)> {
    let cleared = overview.last_price.as_ref()?;
    Some((cleared, cleared.price?))
}

/// The suggested next commands for the user's role.
fn next_step(overview: &Overview) -> String {
    match (&overview.role, &overview.key) {
        (_, None) => tr!("next: ask the park office for an invitation, and run: wattle login LINK"),
        (None, Some(key)) => tr!(
            "next: send this public key to your park's registrar: {}",
            key
        ),
        (Some(Role::Tenant(_) | Role::Delegate(_)), _) => {
            if overview.points.is_empty() {
                tr!("next: ask your park's registrar to register a metering point for you")
            } else if !overview.has_market {
                tr!("See also: wattle usage, wattle bill")
            } else {
                tr!("See also: wattle trades, wattle usage, wattle bill, wattle status --verbose")
            }
        }
        (Some(Role::Registrar), _) => {
            tr!("next: wattle billing sheet FILE, wattle trades --participant NAME, wattle doctor")
        }
        (Some(Role::Treasurer), _) => tr!("next: wattle treasurer --help"),
        (Some(Role::Regulator), _) => tr!("next: wattle export --out DIR"),
        (Some(_), _) => tr!("next: wattle --help"),
    }
}
