//! The setup steps for meters that are read by hand.

use std::collections::BTreeMap;

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::edition::READING_PERIODS;
use wattle_formats::event::Action;
use wattle_formats::record::{HandReadPool, RECORD_EDITION, Record};
use wattle_formats::rejection::Rejection;
use wattle_office::plan::reading_rule::{self, RuleChange};
use wattle_office::review::Impact;

use super::super::args::{StartArgs, Switch};
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::client::records::NodeRecords;
use crate::shared::terminal::failure::Failure;

#[derive(Default)]
pub(super) struct HandReadings {
    /// Each step's description, and its action unless it is already set.
    pub(super) steps: Vec<(String, Option<Action>)>,
    /// What a change of the pool would do to each tenant's bill.
    pub(super) preview: Vec<(String, String)>,
}

impl HandReadings {
    /// Whether the park depends on the edition that has reading periods.
    pub(super) fn need_edition(args: &StartArgs, registry: &Registry) -> bool {
        args.reading_day.or(registry.reading_day()).is_some() || args.hand_read_pool.is_some()
    }

    /// `edition` is the one that the park will have recorded before these steps.
    pub(super) fn plan(
        args: &StartArgs,
        edition: u32,
        park: &Park<'_>,
        registry: &Registry,
    ) -> Result<HandReadings, Failure> {
        let mut planned = HandReadings::default();
        let is_asked = args.reading_day.is_some() || args.hand_read_pool.is_some();
        if edition < READING_PERIODS {
            // Under an earlier edition, the ledger would accept the records and ignore them.
            return if is_asked {
                Err(Rejection::NodesTooOld.into())
            } else {
                Ok(planned)
            };
        }

        // Released programs read the day from this record.
        planned.steps.extend(args.reading_day.map(|day| {
            let is_set = registry.reading_day().unwrap_or(1) == day;
            (
                tr!("reading day {}", day),
                (!is_set).then(|| Record::of_reading_day(day)),
            )
        }));

        let latest = registry.reading_rules().and_then(<[_]>::last);
        let has_added = (is_asked || latest.is_none())
            && registry.leases().is_some()
            && planned.add_rules(change(args, park), park, registry)?;
        planned.steps.extend(
            latest
                .filter(|_| !has_added)
                .map(|it| (reading_rule::describe(*it), None)),
        );
        Ok(planned)
    }

    /// Returns whether there are any.
    fn add_rules(
        &mut self,
        change: RuleChange,
        park: &Park<'_>,
        registry: &Registry,
    ) -> Result<bool, Failure> {
        let office = park.office(registry);
        let key = park.key(REGISTRAR_KEY).ok();
        let records = NodeRecords::of_keys(park, registry, key.as_ref(), BTreeMap::new());

        records
            .with_trial_from(Some(Impact::Replacement))
            .run(|records| {
                let rules = change.rules(&records.billing().unwrap_or_default(), office)?;
                if let Some(last) = rules.last().filter(|_| change.pool.is_some()) {
                    self.preview = reading_rule::preview(*last, office, records);
                }
                self.steps.extend(
                    rules
                        .iter()
                        .map(|it| (reading_rule::describe(*it), Some(it.action()))),
                );
                Ok(!rules.is_empty())
            })?
    }
}

fn change(args: &StartArgs, park: &Park<'_>) -> RuleChange {
    RuleChange {
        day: args.reading_day,
        pool: args.hand_read_pool.map(|switch| match switch {
            Switch::On => HandReadPool::Bounded,
            Switch::Off => HandReadPool::Excluded,
        }),
        is_new_park: park.genesis.billing().is_some() && park.status.edition.park < RECORD_EDITION,
    }
}
