//! `wattle pool show`: standing instructions and weekly schedules.

use serde::Serialize;
use tr::tr;
use wattle_client::api::{Extent, RegisteredPoint};
use wattle_formats::event::ScheduleEntry;
use wattle_market::point::PointId;
use wattle_market::units::Price;
use wattle_reports::schedule::period_text;
use wattle_words::shown;
use wattle_words::table::Table;

use super::args::PoolShowArgs;
use crate::shared::client::park::Park;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

#[derive(Debug, Serialize)]
struct Instructions {
    points: Vec<Instruction>,
    /// Always true. Scripts may read this key.
    schedules_complete: bool,
    log: Extent,
}

#[derive(Debug, Serialize)]
struct Instruction {
    point: PointId,
    enrolled: bool,
    ask_limit: Price,
    bid_limit: Option<Price>,
    schedule: Vec<ScheduleEntry>,
}

pub(crate) fn run(
    args: &PoolShowArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    output.show_times(park.offset());
    let (client, participant) = park.private_of(&args.who)?;
    let open = client.orders(participant)?;
    let mut points = park.registry()?.points;
    points.retain(|known| {
        known.point.participant == participant && args.point.is_none_or(|id| id == known.point.id.0)
    });
    if let (Some(id), []) = (args.point, &points[..]) {
        return Err(Failure::usage(
            tr!("metering point {} does not belong to this account", id),
            tr!("omit --point to see all your points"),
        ));
    }
    let instruction = |known: &RegisteredPoint| Instruction {
        point: known.point.id,
        enrolled: known.enrolled,
        ask_limit: known.ask_limit,
        bid_limit: known.bid_limit,
        schedule: (open.schedules.iter())
            .find(|schedule| schedule.point == known.point.id)
            .map_or_else(Vec::new, |schedule| schedule.entries.clone()),
    };
    let all = Instructions {
        points: points.iter().map(instruction).collect(),
        schedules_complete: true,
        log: open.log,
    };
    output.print(&all, |writer| {
        table(&all).write(writer, &tr!("this account has no metering point"))
    })
}

fn table(all: &Instructions) -> Table {
    let mut table = Table::of([
        tr!("point"),
        tr!("applies"),
        tr!("surplus pool"),
        tr!(">min. sell, CNY/kWh"),
        tr!(">max. buy, CNY/kWh"),
    ]);
    for one in &all.points {
        let mut row = |when, enrolled: bool, ask: Price, bid: Option<Price>| {
            let price = |limit: Option<Price>| {
                if enrolled {
                    limit.map_or_else(|| tr!("grid parity"), shown::price)
                } else {
                    "-".to_owned()
                }
            };
            let state = if enrolled {
                tr!("enrolled")
            } else {
                tr!("not enrolled")
            };
            let ask = (ask > Price::ZERO).then_some(ask);
            table.row([one.point.0.to_string(), when, state, price(ask), price(bid)]);
        };
        for entry in &one.schedule {
            row(
                period_text(entry),
                entry.enrolled,
                entry.ask_limit,
                entry.bid_limit,
            );
        }
        let rest = if one.schedule.is_empty() {
            tr!("at all times")
        } else {
            tr!("outside the schedule")
        };
        row(rest, one.enrolled, one.ask_limit, one.bid_limit);
    }
    table
}
