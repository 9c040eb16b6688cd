//! Enters the maximum-demand registers of a reading sheet.

use tr::tr;
use wattle_client::api::Registry;
use wattle_files::Series;
use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::MeterId;
use wattle_office::plan::demand::{DemandEntry, of_registers};
use wattle_office::readings::demand::{Demand, DemandRegister, Status, registers};

use crate::shared::changes::review::ConfirmedAction;
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::client::records::with_records;
use crate::shared::terminal::failure::Failure;

/// The registers of a sheet, and the registrar's key if it is at hand.
pub(super) struct Demands {
    entries: Vec<(MeterId, DemandEntry)>,
    pub(super) registrar: Option<SigningKey>,
}

impl Demands {
    pub(super) fn plan<'a>(
        all: impl Iterator<Item = (MeterId, &'a Series, &'a SigningKey)>,
        park: &Park<'_>,
        registry: &Registry,
    ) -> Result<Demands, Failure> {
        let all: Vec<_> = all
            .filter(|(_, series, _)| registers(series).next().is_some())
            .collect();
        let may_enter = |key: &SigningKey| park.enters_readings(&key.public());
        let registrar = all
            .first()
            .and_then(|_| park.key(REGISTRAR_KEY).ok().filter(may_enter));
        let mut entries = Vec::new();
        for (id, series, key) in all {
            let own = with_records(
                park,
                registry,
                registrar.as_ref().unwrap_or(key),
                |records| {
                    of_registers(
                        DemandRegister::of_series(series),
                        id,
                        park.office(registry),
                        records,
                    )
                },
            )?;
            for mut entry in own {
                if entry.point.is_some() && registrar.is_none() {
                    (entry.demand.status, entry.action) = (Status::NoKey, None);
                }
                entries.push((id, entry));
            }
        }
        Ok(Demands { entries, registrar })
    }

    /// The actions to sign, with their meters.
    pub(super) fn actions(&self) -> impl Iterator<Item = (MeterId, Action)> {
        self.entries
            .iter()
            .filter_map(|(id, it)| Some((*id, it.action.clone()?)))
    }

    /// Signs the confirmed [`Demands::actions`], except those of meters with rejected readings.
    pub(super) fn enter(
        self,
        confirmed: &mut dyn Iterator<Item = ConfirmedAction>,
        is_rejected: impl Fn(MeterId) -> bool,
        park: &Park<'_>,
    ) -> Result<Vec<Demand>, Failure> {
        let mut demands = Vec::new();
        for (id, DemandEntry { demand, action, .. }) in self.entries {
            let signable = action
                .and_then(|_| confirmed.next())
                .zip(self.registrar.as_ref());
            if is_rejected(id) {
                continue;
            }
            let outcome = match (signable, demand.status.outcome()) {
                (Some((action, key)), _) => {
                    action.sign(key, park)?.check()?;
                    tr!("entered")
                }
                (None, Ok(outcome)) => outcome,
                (None, Err(reason)) if demand.status == Status::Differs => tr!(
                    "NOT entered: {}; if the file is right, add --replace",
                    reason
                ),
                (None, Err(reason)) => tr!(
                    "NOT entered: {}; the registrar can enter the correct value with wattle \
                     metering demand",
                    reason
                ),
            };
            inform!("{}", demand.describe(&outcome));
            demands.push(demand);
        }
        Ok(demands)
    }
}
