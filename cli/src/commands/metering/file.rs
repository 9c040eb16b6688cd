//! `wattle metering revise`: replaces a range of readings with those of a file.

use wattle_client::Client;
use wattle_client::api::{InstalledMeter, Registry};
use wattle_files::Zone;
use wattle_formats::limits::READING_AGE_INTERVALS_MAX;
use wattle_market::interval::DeliveryInterval;
use wattle_office::plan::import::revision;
use wattle_office::readings::{self, Converted, Known};

use crate::args::metering::ReviseArgs;
use crate::failure::Failure;
use crate::meter_file;
use crate::output::Output;
use crate::park::{Park, REGISTRAR_KEY};

pub(super) fn revise(
    args: &ReviseArgs,
    (park, registry): (&Park<'_>, &Registry),
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let meter = super::installed(super::rules(registry)?, args.meter)?;
    let key = park.key(REGISTRAR_KEY)?;
    let client = park.private_client(key.clone())?;
    let mut file = match &args.file {
        Some(path) => load(&client, (path, &args.words), meter, park)?,
        None => Converted::default(),
    };
    let first = match args.from {
        Some(from) => from.interval(park.clock())?,
        None => file.intervals().min().unwrap_or(DeliveryInterval(0)),
    };
    let last = match args.until {
        Some(until) => until.interval(park.clock())?.minus(1),
        None => file.intervals().max().unwrap_or(DeliveryInterval(0)),
    };
    file.restrict((first, last));
    if args.file.is_some() && file.intervals().next().is_none() {
        return Err(Failure::usage(
            "the file has no readings in this range",
            "check --from and --until",
        ));
    }

    let old = client.registers(meter.meter, first, last)?;
    let (action, added, removed) = revision(file, (first, last), old, &args.reason);
    let (from, until) = (park.interval_text(first), park.interval_text(last.next()));
    eprintln!(
        "meter {}, {from} to {until}: {added} values replace {removed}",
        meter.meter
    );
    if args.dry_run {
        let plan =
            serde_json::json!({ "first": first, "last": last, "removed": removed, "added": added });
        return output.print(&plan, |writer| writeln!(writer, "nothing was signed"));
    }
    let recorded = park.submit(&key, action)?;
    crate::review::print(&recorded, (park, registry), output)
}

pub(crate) fn load(
    client: &Client,
    (path, words): (&std::path::Path, &[String]),
    meter: &InstalledMeter,
    park: &Park<'_>,
) -> Result<Converted, Failure> {
    let mut options = meter_file::options(words)?;
    options.default_zone = Some(Zone::fixed(park.offset()));
    let file = meter_file::read(path, &options)?;
    let [series] = &file.series[..] else {
        let what = format!("the file has {} meters", file.series.len());
        return Err(Failure::usage(what, "give a file with one meter"));
    };
    let now = DeliveryInterval::containing(park.status.park_time_ms);
    let recorded = client.registers(meter.meter, now.minus(READING_AGE_INTERVALS_MAX), now)?;
    readings::check(
        meter.meter,
        series,
        &Known::new(&recorded, &[], now),
        &options,
        true,
    )?;
    Ok(readings::convert(
        series,
        meter,
        readings::is_primary(series, &options),
    )?)
}
