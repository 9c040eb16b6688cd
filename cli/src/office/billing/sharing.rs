//! `wattle billing share`: the common areas and losses that the tenants share.

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::record::SharingRule;
use wattle_market::point::PointId;
use wattle_office::directory;
use wattle_office::plan::shared_energy;
use wattle_words::document::Document;
use wattle_words::table::Table;

use super::args::ShareArgs;
use crate::shared::changes::review;
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::{Output, PageFormat};

pub(super) fn run(
    args: &ShareArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    if args.points.is_empty() && !args.losses && !args.off {
        return list(park, registry, output);
    }
    let office = park.office(registry);
    let key = park.key(REGISTRAR_KEY)?;
    let status = park.private_client(key).billing(None)?;
    let mut points = Vec::from_iter(args.points.iter().copied().map(PointId));
    points.sort_unstable();
    points.dedup();
    let first = shared_energy::first_unlocked(&status, office);
    let rule = SharingRule::new(args.month.unwrap_or(first), points, args.losses);
    let plan = shared_energy::set_rule(&rule, &status, office)?;
    review::submit_plan(plan, &args.consent.into(), park, registry, output)
}

fn list(park: &Park<'_>, registry: &Registry, output: &mut Output<'_>) -> Result<(), Failure> {
    let office = park.office(registry);
    let rules = office.registry.capacity.iter();
    let rules = Vec::from_iter(rules.flat_map(|it| &it.sharing_rules));
    let mut document = Document::new(tr!("Shared energy"));
    let mut table = Table::of([tr!("First month"), tr!("Shared among the tenants")]);
    for rule in &rules {
        table.row([
            rule.from.to_string(),
            shared_energy::describe(Some(rule), office),
        ]);
    }
    if rules.is_empty() {
        document.text(tr!("The tenants share no common areas and no losses."));
    } else {
        document.table(table);
    }
    let mut table = Table::of([tr!(">point"), tr!("Possible common areas")]);
    for point in shared_energy::candidates(office.today().month(), office) {
        let meters = directory::asset_numbers(point.id, office);
        let label = [vec![directory::place(point)], meters].concat();
        table.row([point.id.0.to_string(), label.join(" · ")]);
    }
    if !table.is_empty() {
        document.table(table);
    }
    output.document(&rules, &document, PageFormat::Text)
}
