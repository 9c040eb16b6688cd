//! Enters the maximum-demand registers of a reading sheet.

use tr::tr;
use wattle_client::api::Registry;
use wattle_files::Series;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{MeterId, Role};
use wattle_office::plan::demand::{DemandEntry, of_registers};
use wattle_office::readings::demand::{Demand, Status, registers};

use crate::client::failure::Failure;
use crate::client::park::{Park, REGISTRAR_KEY};
use crate::client::records::with_records;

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
        let values: Vec<_> = registers(series).collect();
        if values.is_empty() {
            continue;
        }
        let entries = with_records(
            (park, registry),
            registrar.as_ref().unwrap_or(key),
            |records| of_registers(values, id, park.office(registry), records),
        )?;
        for DemandEntry {
            mut demand,
            point,
            action,
            ..
        } in entries
        {
            match (point, &*registrar) {
                (Some(_), None) => demand.status = Status::NoKey,
                (_, Some(key)) => {
                    if let Some(action) = action.filter(|_| !dry_run) {
                        park.submit(key, action)?.check()?;
                    }
                }
                (None, None) => {}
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
