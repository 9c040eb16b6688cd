//! Divides a closed month's figures among the tenants, for the picture of the park.

use wattle_formats::bill::Bill;
use wattle_formats::books::{Observed, ParkFigures, Restatement, SolarAccount, SolarFlows, narrow};
use wattle_formats::registration::ParticipantId;
use wattle_market::units::WattHours;

use super::disclosure::publishable;
use super::flows::{Flows, ParkTotals};
use crate::trading::TradedEnergy;

/// A closed month's flows.
#[derive(Debug, Clone)]
pub struct MonthFlows {
    /// The totals for a reader who may see every meter.
    pub all: ParkTotals,
    /// Those that reveal no tenant's meter.
    pub public: ParkTotals,
    /// The flows of each bill's tenant. There are none if a plant's output is unknown.
    pub tenants: Vec<Flows>,
}

impl MonthFlows {
    /// A bill gives only what crossed its tenant's connection, and the `changes` restate that.
    /// The `landlord`'s own meters reveal no tenant.
    pub fn new(
        figures: &ParkFigures,
        account: &SolarAccount,
        bills: &[Bill],
        changes: &[Restatement],
        landlord: Option<ParticipantId>,
    ) -> MonthFlows {
        let mut tenants = Vec::new();
        let mut needs = Vec::new();
        let mut surpluses = Vec::new();
        for (place, bill) in bills.iter().enumerate() {
            let plants = account.plants.iter();
            let plants = plants.filter(|it| it.participant == bill.participant);
            let sum = |of: fn(&SolarFlows) -> Observed<WattHours>| -> i128 {
                let known = plants.clone().filter_map(|it| of(&it.energy).value());
                known.map(|it| i128::from(it.0)).sum()
            };
            let solar = sum(|it| it.generated);
            let surplus = solar - sum(|it| it.used_on_site);

            let own = changes
                .iter()
                .filter(|it| it.participant == bill.participant);
            let restated: i128 = own.map(|it| it.energy().net_import()).sum();
            let lines = bill.lines.iter();
            let billed = TradedEnergy::of(lines.map(|it| (it.kind, it.energy.0.into(), 0)));
            let net = billed.bought + billed.from_grid - billed.sold - billed.to_grid + restated;

            let energy = |it: i128| WattHours(narrow(it.max(0)));
            tenants.push(Flows::measured(
                energy(solar),
                WattHours::ZERO,
                energy(net + solar),
            ));
            needs.push((place, energy(net + surplus)));
            surpluses.push((place, energy(surplus)));
        }

        let energy = |figure: Observed<i128>| figure.value().map(|it| WattHours(narrow(it)));
        let on_site = account.total.used_on_site.map(|it| -i128::from(it.0));
        let shared = figures.generated + on_site + figures.exported.map(|it| -it);
        let shared = energy(shared.map(|it| it.max(0)));
        Flows::exchange(&mut tenants, &needs, &surpluses, shared.unwrap_or_default());
        let all = ParkTotals {
            solar: energy(figures.generated),
            battery: Some(WattHours::ZERO),
            grid: energy(figures.imported),
            used: energy(figures.used),
            shared,
            is_incomplete: shared.is_none(),
            is_estimated: !figures.generated.is_measured() || !figures.imported.is_measured(),
            ..ParkTotals::default()
        };

        // The landlord's row can hide a tenant's, and needs no hiding itself. What the landlord
        // supplies is the tenants' use.
        let rows = Vec::from_iter(
            tenants
                .iter()
                .map(|it| [it.used.0, it.solar.0, it.to_neighbors.0]),
        );
        let without_landlord = bills.iter().zip(&rows).map(|(bill, row)| {
            if Some(bill.participant) == landlord {
                [0, 0, row[2]]
            } else {
                *row
            }
        });
        let [used, solar, shared] = [Vec::from_iter(without_landlord), rows]
            .map(|rows| publishable(&rows))
            .into_iter()
            .max_by_key(|columns| columns.iter().filter(|is_public| **is_public).count())
            .unwrap_or_default();
        let public = ParkTotals {
            solar: all.solar.filter(|_| solar),
            grid: all.grid.filter(|_| used && solar),
            used: all.used.filter(|_| used),
            shared: all.shared.filter(|_| solar && shared),
            ..all
        };
        tenants.retain(|_| !all.is_incomplete);
        MonthFlows {
            all,
            public,
            tenants,
        }
    }
}
