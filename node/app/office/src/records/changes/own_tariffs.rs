//! The prices that the office set itself. A utility bill's prices replace them in the ledger's
//! state, so only the log has what a park returns to when it withdraws that choice.

use std::collections::{BTreeMap, BTreeSet};

use wattle_client::api::RegisteredTariff;
use wattle_defaults::park::TARIFF;
use wattle_formats::event::Action;
use wattle_market::interval::{DeliveryInterval, LocalMonth};

use super::ChangeLog;
use crate::plan::prices::registered;

#[derive(Debug, Clone, Default)]
pub(super) struct OwnTariffs {
    versions: BTreeMap<DeliveryInterval, RegisteredTariff>,
    /// The months whose prices their utility bill sets.
    priced_by_bill: BTreeSet<LocalMonth>,
}

impl OwnTariffs {
    pub(super) fn read(&mut self, action: &Action, utc_offset_minutes: i16) {
        if let Action::Record(record) = action
            && let Some(lines) = record.utility_lines()
        {
            if lines.surcharge.is_some() && lines.has_prices() {
                self.priced_by_bill.insert(lines.month);
            } else {
                self.priced_by_bill.remove(&lines.month);
            }
        }

        if let Some(version) = registered(action).filter(|it| it.id == TARIFF) {
            let month = LocalMonth::of(version.from, utc_offset_minutes);
            if !self.priced_by_bill.contains(&month) {
                self.versions.insert(version.from, version);
            }
        }
    }
}

impl ChangeLog {
    /// The versions of the park's tariff that no utility bill has set, in the order of their start.
    pub fn own_tariffs(&self) -> Vec<RegisteredTariff> {
        self.own_tariffs.versions.values().cloned().collect()
    }
}
