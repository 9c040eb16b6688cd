//! Replaces or removes all of a meter's readings in a range of the open months.

use tr::tr;
use wattle_client::api::Registry;
use wattle_market::interval::DeliveryInterval;
use wattle_office::plan::Plan;
use wattle_office::plan::import::revision;
use wattle_office::readings::Converted;

use super::args::ReadingsArgs;
use crate::shared::changes::billing_rules::{installed_meter, load, rules};
use crate::shared::changes::review::{self, Gate};
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

pub(super) fn replace(
    args: &ReadingsArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let meter = installed_meter(rules(registry)?, args.meter)?;
    let key = park.key(REGISTRAR_KEY)?;
    let client = park.private_client(key.clone());
    let mut file = match &args.file {
        Some(path) => load(&client, path, &args.words, meter, park)?.0,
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
            tr!("the file has no readings in this range"),
            tr!("check --from and --until"),
        ));
    }

    let old = client.registers(meter.meter, first, last)?;
    let (action, added, removed) = revision(file, (first, last), old, &args.options.reason);
    let from = park.interval_text(first);
    let until = park.interval_text(last.next());
    inform!(
        "{}",
        tr!(
            "meter {0}, {from} to {until}: {added} values replace {removed}",
            meter.meter,
            from,
            until,
            added,
            removed
        )
    );

    let gate = Gate::with_key(park, registry, args.options.consent, key);
    let preview =
        serde_json::json!({ "first": first, "last": last, "removed": removed, "added": added });
    match gate.sign(Plan::of([action]), output)? {
        Some(recorded) => review::print(&recorded, park, registry, output),
        None => review::print_preview(&preview, output),
    }
}
