//! Lookups for the commands that need the billing rules.

use tr::tr;
use wattle_client::Client;
use wattle_client::api::{InstalledMeter, RegisteredBilling, Registry};
use wattle_files::{Series, Zone};
use wattle_formats::limits::READING_AGE_INTERVALS_MAX;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_office::plan::tenants;
use wattle_office::readings::{self, Converted, RegisterHistory};
use wattle_reports::checks::billing::inactive;
use wattle_reports::checks::energy_balance::Period;

use crate::shared::arguments::participant;
use crate::shared::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY, WhoArgs};
use crate::shared::files::meter_file;
use crate::shared::terminal::failure::Failure;

/// The billing part of the registry, or how to activate the rules.
pub(crate) fn rules(registry: &Registry) -> Result<&RegisteredBilling, Failure> {
    registry.billing.as_ref().ok_or_else(|| {
        let command = inactive(registry)
            .map(|problem| problem.mend)
            .unwrap_or_default();
        Failure::usage(
            tr!("this park does not use the billing rules"),
            tr!("the registrar can activate them: {}", command),
        )
    })
}

/// A client for private data, and the participant if one was named.
pub(crate) fn reader(
    who: &WhoArgs,
    park: &Park<'_>,
) -> Result<(Client, Option<ParticipantId>), Failure> {
    let named = who
        .participant
        .as_ref()
        .map(|name| participant::find(&park.registry()?, name));
    Ok((park.private_client(park.reader_key()?), named.transpose()?))
}

pub(crate) fn period(month: LocalMonth, park: &Park<'_>) -> Result<Period, Failure> {
    let period = wattle_words::moment::of_month(month, park.offset());
    period.ok_or_else(|| {
        Failure::usage(
            tr!("invalid month {}", month),
            tr!("choose another --month"),
        )
    })
}

pub(crate) fn installed_meter(
    billing: &RegisteredBilling,
    id: u32,
) -> Result<&InstalledMeter, Failure> {
    let found = billing.meters.iter().find(|meter| meter.meter.0 == id);
    found.ok_or_else(|| Rejection::UnknownMeter.into())
}

pub(crate) fn load(
    client: &Client,
    path: &std::path::Path,
    words: &[String],
    meter: &InstalledMeter,
    park: &Park<'_>,
) -> Result<(Converted, Series), Failure> {
    let mut options = meter_file::options(words)?;
    options.default_zone = Some(Zone::fixed(park.offset()));
    let file = meter_file::read(path, &options)?;
    let [series] = &file.series[..] else {
        let what = tr!("the file has {} meters", file.series.len());
        return Err(Failure::usage(
            what,
            tr!("give a file with one meter, or run: wattle reading import FILE --replace"),
        ));
    };
    let now = DeliveryInterval::containing(park.status.park_time_ms);
    let recorded = client.registers(meter.meter, now.minus(READING_AGE_INTERVALS_MAX), now)?;
    readings::check(
        meter.meter,
        series,
        &RegisterHistory::new(&recorded, &[], now),
        &options,
        true,
    )?;
    let values = readings::convert(series, meter, readings::is_primary(series, &options))?;
    Ok((values, series.clone()))
}

/// The first interval of a park that was founded in the past, while its first month is open.
pub(crate) fn move_in_start(park: &Park<'_>) -> Result<Option<DeliveryInterval>, Failure> {
    let first = park.genesis.body().first_interval;
    if !park.genesis.is_move_in() || park.status.next_open() <= first {
        return Ok(None);
    }
    let key = park.first_key(&[REGISTRAR_KEY, TREASURER_KEY, REGISTRAR_KEY])?;
    let status = park.private_client(key).billing(None)?;
    Ok(tenants::move_in_start(&park.genesis, &status))
}
