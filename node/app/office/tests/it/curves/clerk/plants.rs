//! Registers and reads the meters of solar plants.

use super::super::{DAY, Owner, Plant, energy};
use super::{Clerk, watt_hours};

impl Clerk<'_> {
    /// The rows of the tenant list. Plant `n` has the meter `PVn`, and a two-way meter's export is
    /// `BACK`.
    pub(super) fn solar_rows(&self) -> String {
        let truth = self.truth;
        let mut rows = String::new();
        if truth.has_export_meter {
            rows += "park-operator,,5MW,main-export,OUT,periodic,daylight,,,,,,,\n";
        }

        for (index, plant) in truth.plants.iter().enumerate() {
            let mode = if plant.has_interval_meter {
                "interval,"
            } else {
                "periodic,daylight"
            };
            let point = match plant.owner {
                Owner::Landlord => "park-operator,2,2MW".to_owned(),
                Owner::Investor => "investor,3,2MW".to_owned(),
                Owner::Tenant => format!("t{},1,900kW", truth.tenants.len() - 1),
            };

            rows += &format!("{point},generation,PV{index},{mode},,,,,,{}kW,\n", plant.kw);
            if plant.owner == Owner::Tenant {
                rows += &format!("{point},export,BACK,{mode},,,,,,,\n");
            }
        }
        rows
    }

    /// Enters the plants' intervals up to `now`, or their readings in a round.
    pub(super) fn enter_plants(&mut self, place: usize, now: usize) {
        let truth = self.truth;
        for (index, plant) in truth.plants.iter().enumerate() {
            let reported = if index == 0 {
                self.terms.reported_output
            } else {
                |_, kwh, _| kwh
            };
            let output = |at| reported(at % DAY, truth.generation(plant, at), plant.kw);

            self.enter_solar_meter(&format!("PV{index}"), plant, (place, now), &output);
            if plant.owner == Owner::Tenant {
                self.enter_solar_meter("BACK", plant, (place, now), &|at| truth.surplus(plant, at));
            }
        }
    }

    fn enter_solar_meter(
        &mut self,
        asset: &str,
        plant: &Plant,
        (place, now): (usize, usize),
        kwh: &dyn Fn(usize) -> f64,
    ) {
        let truth = self.truth;
        let curve = |from, until| Vec::from_iter((from..until).map(|at| (at, kwh(at))));

        if plant.has_interval_meter {
            self.enter_intervals(asset, curve(self.entered, now));
        } else if let Some(time) = truth.plant_reading(plant, place) {
            self.submit_read(
                asset,
                time,
                watt_hours(energy(&curve(truth.rounds[0], time))),
                None,
            );
        }
    }
}
