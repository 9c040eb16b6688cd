//! Decides which of a closed month's park totals a tenant may read.

use std::collections::{BTreeMap, BTreeSet};

use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::registration::{MeterKind, ParticipantId};
use wattle_market::interval::LocalMonth;
use wattle_reports::park::disclosure::CONTRIBUTORS_MIN;
use wattle_state::State;

use super::Api;
use super::books::with_park_history;
use super::failure::Failure;

/// A kind of total that a tenant could subtract its own part from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Total {
    Energy,
    DemandCharges,
    Fees,
    Generation,
    Storage,
}

impl Total {
    /// Those that follow from a month's close. Its net energy and the overview's consumption give
    /// the generation.
    pub(super) const OF_CLOSE: &[Total] = &[
        Total::Energy,
        Total::DemandCharges,
        Total::Fees,
        Total::Generation,
        Total::Storage,
    ];
    /// Those in the park's green energy.
    pub(super) const OF_GREEN: &[Total] = &[Total::Energy, Total::Generation, Total::Storage];

    fn of_meter(kind: MeterKind) -> Option<Total> {
        match kind {
            MeterKind::Generation | MeterKind::Export => Some(Total::Generation),
            MeterKind::Charge | MeterKind::Discharge => Some(Total::Storage),
            MeterKind::Load | MeterKind::Import => None,
        }
    }
}

/// Who has a part in each total of each closed month.
#[derive(Debug, Default)]
pub(super) struct Contributors {
    parts: BTreeMap<LocalMonth, BTreeSet<(Total, ParticipantId)>>,
    /// The months whose bills list their meters.
    itemized: BTreeSet<LocalMonth>,
}

impl Contributors {
    pub(super) fn read(&mut self, participant: ParticipantId, fact: &Fact) {
        match fact {
            Fact::MonthInvoiced {
                month,
                demand,
                fees,
                gross,
                ..
            } => {
                let energy = i128::from(gross.0) - i128::from(demand.0) - i128::from(fees.0);
                let amounts = [
                    (Total::Energy, energy),
                    (Total::DemandCharges, demand.0.into()),
                    (Total::Fees, fees.0.into()),
                ];
                let own = amounts.into_iter().filter(|it| it.1 != 0);
                let parts = self.parts.entry(*month).or_default();
                parts.extend(own.map(|(total, _)| (total, participant)));
            }
            Fact::Billing(BillingFact::MeterBilled(meter)) => {
                self.itemized.insert(meter.month);
                let own = Total::of_meter(meter.kind).filter(|_| meter.energy.0 != 0);
                let parts = self.parts.entry(meter.month).or_default();
                parts.extend(own.map(|total| (total, participant)));
            }
            _ => {}
        }
    }

    /// The closed months in which each of some totals has no tenant's part, or enough of them. The
    /// landlord's part needs no hiding, and hides nobody.
    fn public_months(&self, totals: &[Total], state: &State) -> BTreeSet<LocalMonth> {
        let registry = &state.registry;
        let landlord = state
            .months
            .terms()
            .next_back()
            .map(|it| it.1.residue_owner);
        let registered = BTreeSet::from_iter(registry.meters().iter().filter_map(|(_, meter)| {
            let holder = registry.points().get(&meter.point)?.participant;
            Some((Total::of_meter(meter.kind)?, holder))
        }));

        let public = self.parts.iter().filter(|(month, parts)| {
            let assumed = registered.iter().filter(|_| !self.itemized.contains(month));
            let tenants = parts
                .iter()
                .chain(assumed)
                .filter(|it| Some(it.1) != landlord);
            totals.iter().all(|total| {
                let own = tenants.clone().filter(|it| it.0 == *total);
                !(1..CONTRIBUTORS_MIN).contains(&own.count())
            })
        });
        public.map(|(month, _)| *month).collect()
    }
}

/// The months of which a tenant may read some totals.
pub(super) async fn public_months(
    api: &Api,
    totals: &'static [Total],
) -> Result<BTreeSet<LocalMonth>, Failure> {
    with_park_history(api, |history, ledger| {
        history.contributors.public_months(totals, ledger.state())
    })
    .await
}
