//! `wattle park list`: who and what is registered, and the prices and rules in force.

mod tables;

use std::path::Path;

use serde_json::json;
use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::registration::ParticipantId;
use wattle_market::grid_bill::{GridTerms, PriceStep};
use wattle_market::interval::DeliveryInterval;
use wattle_office::plan::tenants;
use wattle_reports::labels::extent_text;
use wattle_words::language::translated;
use wattle_words::shown;
use wattle_words::terminal::padded;

use super::args::{ParkListArgs, RegistrySection};
use crate::shared::arguments::rule_sets::RulesArg;
use crate::shared::arguments::values::bounds_text;
use crate::shared::arguments::{formula, participant};
use crate::shared::client::accounts;
use crate::shared::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY};
use crate::shared::client::records::with_records;
use crate::shared::client::registry::note_own_part;
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

pub(crate) fn run(
    args: &ParkListArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let mut registry = park.registry()?;
    note_own_part(&registry);
    if let Some(path) = &args.sheet {
        return write_list(path, &park, &registry, output);
    }
    let whose = args.participant.as_deref();
    let whose = whose
        .map(|text| participant::find(&registry, text))
        .transpose()?;
    let Some(what) = args.what else {
        return summary(&registry, output);
    };
    if what == RegistrySection::Keys {
        let mut keys = park.reader()?.keys()?;
        if let Some(whose) = whose {
            tables::keep_keys(&mut keys.keys, &registry, whose);
        }
        let table = tables::keys(&keys.keys, &registry);
        return output.listing(&keys, &table, &tr!("none registered"), &keys.log);
    }
    if let Some(whose) = whose {
        keep(&mut registry, whose);
    }
    let log = registry.log;
    let offset = park.offset();
    let gate = park.status.next_gate;
    let (value, table) = match what {
        RegistrySection::Participants => (
            json!({ "participants": registry.participants, "log": log }),
            tables::participants(&registry),
        ),
        RegistrySection::Points => (
            json!({ "points": registry.points, "log": log }),
            tables::points(&registry, gate, offset),
        ),
        RegistrySection::Meters => (
            json!({ "meters": registry.meters, "boundary": registry.boundary, "log": log }),
            tables::meters(&registry, gate, offset),
        ),
        RegistrySection::Pool => (
            json!({ "points": registry.points, "log": log }),
            tables::pool(&registry),
        ),
        RegistrySection::Tariffs | RegistrySection::Keys => (
            json!({ "tariffs": registry.tariffs, "log": log }),
            tables::tariffs(&registry, gate, offset),
        ),
    };
    output.listing(&value, &table, &tr!("none registered"), &log)
}

/// Writes the tenant list that `wattle registrar import` reads.
fn write_list(
    path: &Path,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let key = park.first_key(&[REGISTRAR_KEY, TREASURER_KEY, REGISTRAR_KEY])?;
    let office = park.office(registry);
    let customers = accounts::customers(&park.private_client(key.clone()), office)?;
    let sheet = with_records(park, registry, &key, |records| {
        tenants::current(office, records, &customers)
    })?;
    folder::write_sheet(path, &sheet)?;
    let rows = sheet.rows.len();
    output.print(&json!({ "file": path, "rows": rows }), |writer| {
        writeln!(
            writer,
            "{}",
            tr!("Wrote {0} with {1} row(s).", path.display(), rows)
        )
    })
}

/// Removes everything from the registry that does not concern one participant.
fn keep(registry: &mut Registry, whose: ParticipantId) {
    let tariffs: Vec<_> = {
        let points = &mut registry.points;
        points.retain(|known| known.point.participant == whose);
        points.iter().map(|known| known.point.tariff).collect()
    };
    let points: Vec<_> = registry.points.iter().map(|known| known.point.id).collect();
    let versions = registry.leases().into_iter().flat_map(|it| &it.versions);
    let leased = versions
        .filter(|it| points.contains(&it.0))
        .filter_map(|it| it.2);
    let tariffs: Vec<_> = leased.map(|lease| lease.tariff).chain(tariffs).collect();
    registry.participants.retain(|known| known.id == whose);
    registry
        .meters
        .retain(|meter| points.contains(&meter.point));
    registry.boundary.clear();
    registry
        .tariffs
        .retain(|tariff| tariffs.contains(&tariff.id));
}

fn summary(registry: &Registry, output: &mut Output<'_>) -> Result<(), Failure> {
    let mut rows = vec![
        (tr!("participants"), registry.participants.len().to_string()),
        (tr!("points"), registry.points.len().to_string()),
        (tr!("meters"), registry.meters.len().to_string()),
        (tr!("main meters"), registry.boundary.len().to_string()),
        (tr!("nodes"), registry.nodes.len().to_string()),
        (
            tr!("price" => "feed-in"),
            registry.terms.feed_in.to_string(),
        ),
        (tr!("price" => "export"), registry.terms.export.to_string()),
        (tr!("wheeling"), registry.terms.wheeling.to_string()),
        (
            tr!("emissions" => "factor"),
            translated(&registry.factor.name),
        ),
    ];
    if let Some((terms, expected)) = registry.spot.as_ref().and_then(|spot| spot.at(spot.next)) {
        let [retail, feed_in, export] =
            [terms.retail, terms.feed_in, terms.export].map(formula::text);
        let text = tr!(
            "retail {retail}, feed-in {feed_in}, export {export}; next m {expected}",
            retail,
            feed_in,
            export,
            expected
        );
        rows.push((tr!("spot price m"), text));
    }
    let ever = DeliveryInterval(u64::MAX);
    if let Some(prices) = registry.capacity.as_ref().and_then(|known| known.at(ever)) {
        let power = shown::kwh(prices.connected_w.into());
        rows.push((
            tr!("connection"),
            tr!("{power} kW, allocated by contracted capacity", power),
        ));
    }
    let grid = registry.grid.iter().max_by_key(|row| row.from);
    if let Some(terms) = grid.and_then(|row| row.terms.as_ref()) {
        rows.push((tr!("grid energy"), grid_text(terms)));
    }
    if let Some(rules) = registry.activated() {
        let names: Vec<String> = rules.iter().map(|rules| RulesArg::name(*rules)).collect();
        rows.push((tr!("rules"), names.join(", ")));
    }
    if let Some(bounds) = registry.bounds {
        rows.push((tr!("price bounds"), bounds_text(bounds)));
    }
    if let Some(later) = registry
        .bounds_later
        .filter(|_| registry.bounds != registry.bounds_later)
    {
        rows.push((tr!("next price bounds"), bounds_text(later)));
    }
    if let Some(name) = &registry.display_name {
        rows.insert(0, (tr!("display name"), name.clone()));
    }
    if registry.halted {
        rows.push((tr!("market"), tr!("halted")));
    }
    output.print(registry, |writer| {
        for (name, text) in rows {
            writeln!(
                writer,
                "{}  {}",
                padded(&name, 18),
                wattle_words::text::printable(&text)
            )?;
        }
        writeln!(writer, "{}", extent_text(&registry.log))
    })
}

/// Describes the price tiers and the resale cap in one line.
fn grid_text(terms: &GridTerms) -> String {
    let step = |step: &PriceStep| {
        let energy = shown::kwh(step.above.0.into());
        let more = shown::unit_price(step.more);
        tr!(
            "surcharge of {more} above {energy} kWh a month",
            more,
            energy
        )
    };
    let mut texts: Vec<String> = terms.steps.iter().map(step).collect();
    if let Some(cap) = terms.resale_cap_bp {
        let cap = shown::percent(i128::from(cap));
        texts.push(tr!("resale markup capped at {cap}", cap));
    }
    if texts.is_empty() {
        texts.push(tr!("utility bill items are passed through"));
    }
    texts.join("; ")
}
