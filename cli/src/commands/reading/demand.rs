//! Enters the maximum-demand registers of a reading sheet.

use tr::tr;
use wattle_client::api::Registry;
use wattle_files::Series;
use wattle_formats::keys::SigningKey;
use wattle_formats::metering::MeteringChange;
use wattle_formats::registration::{MeterId, ParticipantId, Role};
use wattle_market::interval::LocalMonth;
use wattle_market::point::PointId;
use wattle_office::readings::demand::{Demand, Status, by_month, registers};

use crate::failure::Failure;
use crate::park::{Park, REGISTRAR_KEY};

pub(super) fn enter<'a>(
    all: impl Iterator<Item = (MeterId, &'a Series, &'a SigningKey)>,
    dry_run: bool,
    (park, registry): (&Park<'_>, &Registry),
) -> Result<Vec<Demand>, Failure> {
    let is_registrar =
        |key: &SigningKey| matches!(park.role_of(&key.public()), Ok(Role::Registrar));
    let registrar = std::cell::LazyCell::new(|| park.key(REGISTRAR_KEY).ok().filter(is_registrar));
    let mut demands = Vec::new();
    for (id, series, key) in all {
        for mut demand in by_month(registers(series), id, park.office(registry)) {
            let (first, last) = demand.period;
            let known = park
                .private_client(key.clone())?
                .registers(id, first, last)?;
            match (demand.locate(&known, park.office(registry)), &*registrar) {
                (None, _) => {}
                (_, None) => demand.status = Status::NoKey,
                (Some(point), Some(key)) => {
                    let known = entered(park, key, (point.participant, point.id), demand.month)?;
                    if let Some(action) = demand.enter(point.id, known).filter(|_| !dry_run) {
                        park.submit(key, action)?.check()?;
                    }
                }
            }
            let outcome = match demand.status.outcome() {
                _ if demand.status == Status::Entered && !dry_run => tr!("entered"),
                Ok(outcome) => outcome,
                Err(reason) => tr!(
                    "NOT entered: {}; the registrar can enter the correct value with wattle \
                     metering demand",
                    reason
                ),
            };
            eprintln!("{}", demand.describe(&outcome));
            demands.push(demand);
        }
    }
    Ok(demands)
}

fn entered(
    park: &Park<'_>,
    key: &SigningKey,
    (participant, point): (ParticipantId, PointId),
    month: LocalMonth,
) -> Result<Option<u32>, Failure> {
    let mut all = park
        .private_client(key.clone())?
        .invoices(participant)?
        .corrections;
    all.retain(|it| it.point == Some(point) && LocalMonth::of(it.first, park.offset()) == month);
    all.sort_by_key(|it| it.event);
    Ok(all.iter().rev().find_map(|it| match it.change {
        MeteringChange::Demand { watts } => Some(watts),
        _ => None,
    }))
}
