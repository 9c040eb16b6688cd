//! Turns the command line into a correction, and describes it.

use wattle_client::Client;
use wattle_client::api::Registry;
use wattle_formats::metering::BillingRead;
use wattle_formats::registration::MeterId;
use wattle_formats::rejection::Rejection;
use wattle_market::point::PointId;
use wattle_office::plan::Plan;
use wattle_office::plan::correction::{Correction, Input};
use wattle_office::plan::hours;
use wattle_office::plan::prices::Prices;
use wattle_office::plan::reading::{self, ReadingRequest};
use wattle_office::plan::tenancy;
use wattle_office::readings::demand;

use super::args::{CorrectArgs, CorrectCommand, ReadingsArgs};
use crate::shared::changes::billing_rules::{self, installed_meter, period, rules};
use crate::shared::changes::meter_setup::args::all_bands;
use crate::shared::client::park::Park;
use crate::shared::terminal::failure::Failure;

use crate::shared::arguments::participant;
use crate::shared::files::tariff_file::tariff_prices;

pub(super) fn parse<'a>(
    command: &'a CorrectCommand,
    client: &Client,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<(Correction, Plan, &'a CorrectArgs), Failure> {
    let billing = rules(registry)?;
    let start = |month| period(month, park).map(|(first, last)| first.max(billing.from.min(last)));
    let point = |id: u32| {
        let mut points = registry.points.iter().map(|row| &row.point);
        points
            .find(|it| it.id == PointId(id))
            .ok_or(Rejection::UnknownPoint)
    };
    let mut plan = Plan::default();
    let (from, input, args) = match command {
        CorrectCommand::Check(_) => unreachable!("a check corrects nothing"),
        CorrectCommand::Reading {
            meter,
            at,
            register,
            band,
            options,
        } => {
            let meter = installed_meter(billing, *meter)?.meter;
            let time = at.interval(park.clock())?;
            let mut request = ReadingRequest::new(meter, time, Some(*register));
            band.iter()
                .for_each(|(band, register)| request.bands[*band] = Some(*register));
            plan = reading::preview(&request, park.office(registry));
            let read = BillingRead {
                interval: time.minus(1),
                register: *register,
                bands: all_bands(band),
            };
            let correction = Correction::of_reading(meter, read, park.office(registry));
            return Ok((correction.through(options.through), plan, options));
        }
        CorrectCommand::Lease {
            point: id,
            month,
            terms,
            options,
        } => {
            let point = point(*id)?;
            let change = terms.change();
            let from = start(*month)?.max(point.from);
            (from, Input::Lease(point.id, change), options)
        }
        CorrectCommand::SubMeter {
            meter,
            parent,
            from,
            options,
            ..
        } => {
            let parent = parent.map(|id| installed_meter(billing, id)).transpose()?;
            let input = Input::Parent(
                installed_meter(billing, *meter)?.meter,
                parent.map(|it| it.meter),
            );
            (from.first(park.clock())?, input, options)
        }
        CorrectCommand::MoveOut {
            point: id,
            at,
            successor,
            options,
        } => {
            let row = registry.points.iter().find(|it| it.point.id.0 == *id);
            let end = at.first(park.clock())?;
            if let Some(row) =
                row.filter(|it| successor.is_none() && it.until.is_some_and(|old| old < end))
            {
                return Ok((
                    tenancy::change_end(row, Some(end), park.office(registry)),
                    plan,
                    options,
                ));
            }
            let next = successor
                .as_ref()
                .map(|name| participant::find(registry, name))
                .transpose()?;
            let next = registry.participants.iter().find(|it| Some(it.id) == next);
            (end, Input::MoveOut(point(*id)?.id, next.cloned()), options)
        }
        CorrectCommand::Ratio {
            meter,
            ratio,
            from,
            options,
            ..
        } => {
            let meter = installed_meter(billing, *meter)?.meter;
            (
                from.first(park.clock())?,
                Input::Ratio {
                    meter,
                    ratio: *ratio,
                },
                options,
            )
        }
        CorrectCommand::Tariff {
            prices,
            from,
            options,
        } => {
            let from = from.first(park.clock())?;
            let prices = tariff_prices(prices, from, park, registry)?.prices;

            let input = match prices {
                Prices::Tariff(tariff, prices) => Input::Tariff(tariff, prices),
                Prices::CalendarTariff(tariff, prices) => Input::CalendarTariff(tariff, prices),
                _ => unreachable!("a tariff has one of these forms"),
            };
            (from, input, options)
        }
        CorrectCommand::DemandPrice {
            demand,
            month,
            options,
        } => {
            let from = start(*month)?;
            (from, Input::DemandPrice { price: demand.0 }, options)
        }
        CorrectCommand::Readings(ReadingsArgs {
            file,
            meter,
            words,
            options,
            ..
        }) => {
            let file = file.as_ref().expect("only a range can do without a file");
            let (values, series) =
                billing_rules::load(client, file, words, installed_meter(billing, *meter)?, park)?;
            let first = values.intervals().min().ok_or(Rejection::ListEmpty)?;
            // The opening register belongs to the interval before the billing rules.
            let from = if first.next() == billing.from {
                billing.from
            } else {
                first
            };
            let readings = Correction::new(
                from,
                options.through,
                Input::Readings(MeterId(*meter), values),
            );
            return Ok((
                readings
                    .with_closed_month(park.office(registry))
                    .with_demands(
                        demand::DemandRegister::of_series(&series),
                        park.office(registry),
                    ),
                plan,
                options,
            ));
        }
        CorrectCommand::UtilityBill {
            month: Some(month),
            hours: false,
            options,
        } => (start(*month)?, Input::UtilityBill(*month), options),
        CorrectCommand::UtilityBill { month, options, .. } => {
            let (correction, preview) = hours::correction(*month, park.office(registry));
            return Ok((correction, preview, options));
        }
    };

    let mut correction = Correction::new(from, args.through, input);
    correction.keeps_demand = matches!(
        command,
        CorrectCommand::Ratio {
            keep_demand: true,
            ..
        }
    );
    Ok((correction, plan, args))
}
