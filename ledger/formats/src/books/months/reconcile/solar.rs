//! Derives a month's solar account from its bills and the grid connection
//! (docs/reference/solar.md).

use super::super::account::BilledPeriod;
use super::super::supplement::BillDetails;
use super::ClosedMonth;
use super::plants::Plant;
use crate::books::{
    EnergyBalance, GridSource, Observed, ParkFigures, PlantAccount, SolarAccount, SolarFlows,
    average_price, narrow,
};
use crate::registration::{CarbonFactor, MeterKind, ParticipantId};
use std::ops::Add;
use wattle_market::interval::IntervalRange;
use wattle_market::units::{Money, Price, WattHours};

/// The sellers are underpaid if they lack more than this percentage of what is due to them.
const UNDERPAID_PERCENT: i128 = 2;

type Figure = Observed<i128>;

/// One plant's generation, and the part of it that left its point.
struct Output<'a> {
    plant: Plant<'a>,
    generated: Figure,
    surplus: Figure,
}

fn sum(figures: impl Iterator<Item = Figure>) -> Figure {
    figures.fold(Observed::Measured(0), Add::add)
}

fn difference(whole: Figure, part: Figure) -> Figure {
    (whole + part.map(|energy| -energy)).map(|energy| energy.max(0))
}

/// A figure that counts as measured only if a further condition holds.
fn provided(figure: Figure, is_measured: bool) -> Figure {
    Observed::new(figure.value(), figure.is_measured() && is_measured)
}

fn energy(figure: Figure) -> Observed<WattHours> {
    figure.map(|energy| WattHours(narrow(energy)))
}

fn flows(generated: Figure, surplus: Figure, exported: Figure) -> SolarFlows {
    SolarFlows {
        generated: energy(generated),
        used_on_site: energy(difference(generated, surplus)),
        used_elsewhere: energy(difference(surplus, exported)),
        exported: energy(exported),
    }
}

fn is_battery(row: &BilledPeriod) -> bool {
    matches!(row.kind, MeterKind::Charge | MeterKind::Discharge)
}

impl ClosedMonth<'_> {
    /// `None` before the billing rules, whose invoices name no meters.
    pub(super) fn solar_account(&self, balance: &EnergyBalance) -> Option<SolarAccount> {
        if !self.is_itemized() {
            return None;
        }

        let outputs = self.outputs();
        let lacks_plant = self.has_unbilled_plant();
        let total = |part: fn(&Output<'_>) -> Figure| match sum(outputs.iter().map(part)) {
            billed if lacks_plant => {
                Observed::new(billed.value().filter(|energy| *energy > 0), false)
            }
            all => all,
        };
        let generated = total(|output| output.generated);
        let surplus = total(|output| output.surplus);
        let from_grid = self.export_by_grid(&outputs);
        let has_all_sellers = !lacks_plant && self.unread_sellers().next().is_none();
        let by_points = self.export_of_points().filter(|_| has_all_sellers);
        // A restatement names no interval, so it never adds green energy.
        let by_points = by_points
            .map(|energy| (energy + self.restated_sum(|restated| restated.generated)).max(0));
        let exported = match surplus.value() {
            Some(0) => surplus,
            most => from_grid
                .unwrap_or(Observed::new(by_points, false))
                .map(|energy| energy.min(most.unwrap_or(energy))),
        };

        let mut figures = ParkFigures {
            generated,
            exported,
            used: self.consumption(generated),
            ..ParkFigures::default()
        };
        figures.derive_green(by_points);
        let exported = figures.exported;
        // Only a trace tells a battery's export from the plants'.
        let green = provided(figures.green, !self.has_battery() || by_points == Some(0));

        let tradable: i128 = outputs
            .iter()
            .map(|output| i128::from(output.plant.inputs.tradable.0))
            .sum();
        let unused = difference(generated, green).value().unwrap_or(0);
        let sold_twice = (tradable - unused).min(green.value().unwrap_or(0)).max(0);

        let feed_in = self.weighted_feed_in(outputs.iter(), |output| output.generated);
        let resold = balance.credited_exports.zip(exported.value());
        let resold = resold
            .filter(|_| !self.has_unknown_output())
            .map(|(credited, exported)| {
                let of_plants = i128::from(credited.0).min(surplus.value().unwrap_or(0));
                WattHours(narrow((of_plants - exported).max(0)))
            });

        Some(SolarAccount {
            total: flows(generated, surplus, exported),
            plants: outputs
                .iter()
                .map(|output| self.plant_account(output, surplus, exported))
                .collect(),
            is_export_from_grid: from_grid.is_some(),
            consumption: energy(figures.used),
            green: energy(green),
            resold,
            registered_for_sale: WattHours(narrow(sold_twice)),
            feed_in: feed_in.map(|price| Price(narrow(price))),
            underpaid: self
                .underpaid(&outputs, feed_in)
                .map(|amount| Money(narrow(amount))),
            lacks_load_curve: exported.value().is_none() && has_all_sellers,
        })
    }

    fn has_battery(&self) -> bool {
        let mut accounts = self.accounts.iter();
        accounts.any(|(_, it)| it.meters.iter().any(is_battery))
    }

    pub(super) fn bill_details(&self, participant: ParticipantId) -> Option<&BillDetails> {
        self.all
            .books
            .supplement
            .bills
            .get(&(participant, self.month))
    }

    /// Whether every interval of a meter was measured.
    fn has_intervals(&self, participant: ParticipantId, row: &BilledPeriod) -> bool {
        self.bill_details(participant)
            .is_some_and(|details| !details.estimated.contains(&row.meter))
    }

    /// Whether registers or intervals give a meter's total over a known period.
    pub(super) fn has_total(&self, participant: ParticipantId, row: &BilledPeriod) -> bool {
        row.is_read && row.period.length() > 0 || self.has_intervals(participant, row)
    }

    fn outputs(&self) -> Vec<Output<'_>> {
        let plants = self.plants();
        let metered = Vec::from_iter(plants.iter().map(|plant| self.metered_surplus(plant)));

        // A bill has one sum of sales, of which the plants without a meter for it made the rest.
        let surplus = |(plant, own): (&Plant<'_>, &Option<Figure>)| {
            let of_owner = plants.iter().zip(&metered);
            let of_owner = of_owner.filter(|(it, _)| it.participant == plant.participant);
            own.unwrap_or_else(|| {
                let others = sum(of_owner.clone().filter_map(|(_, it)| *it));
                let unmetered = of_owner.filter(|(_, it)| it.is_none());
                let whole = unmetered.filter_map(|(it, _)| it.billed).sum();
                self.billed_surplus(plant, others, whole)
            })
        };
        let surpluses = Vec::from_iter(plants.iter().zip(&metered).map(surplus));

        let outputs = plants.into_iter().zip(surpluses);
        outputs
            .map(|(plant, surplus)| self.restated_output(plant, surplus))
            .collect()
    }

    /// What left a point that only generates, or that has an export meter and nothing else to sell.
    fn metered_surplus(&self, plant: &Plant<'_>) -> Option<Figure> {
        if plant
            .rows
            .iter()
            .any(|row| row.is_deducted || is_battery(row))
        {
            return None;
        }

        let only_generates = plant
            .rows
            .iter()
            .all(|row| row.kind == MeterKind::Generation);
        let kind = if only_generates {
            MeterKind::Generation
        } else {
            MeterKind::Export
        };
        let period = plant
            .meters(kind)
            .map(|row| row.period)
            .reduce(IntervalRange::span)?;
        let is_read = plant
            .meters(kind)
            .all(|row| self.has_total(plant.participant, row));
        Some(Observed::new(
            plant.metered(kind),
            is_read && period == plant.period,
        ))
    }

    /// A plant's part of its owner's sales, less the surplus of its `others`, where `whole` is the
    /// generation that shares them.
    fn billed_surplus(&self, plant: &Plant<'_>, others: Figure, whole: i128) -> Figure {
        let Some(details) = self.bill_details(plant.participant) else {
            return Observed::Unknown;
        };

        let own = plant.billed.unwrap_or(0);
        let is_measured = own == whole
            && !details.has_orders
            && !plant.account.meters.iter().any(is_battery)
            && plant
                .rows
                .iter()
                .all(|row| !row.is_deducted && self.has_intervals(plant.participant, row));
        let sold = difference(Observed::new(Some(details.sold), is_measured), others);
        sold.map(|energy| {
            energy
                .saturating_mul(own)
                .checked_div(whole)
                .unwrap_or(energy)
        })
    }

    /// True-ups and notes change the generation and the surplus alike, and name no interval.
    fn restated_output<'a>(&self, plant: Plant<'a>, surplus: Figure) -> Output<'a> {
        let changes = self.all.restated(plant.participant, self.month);
        let is_as_billed = plant.restated == 0 && !changes.has_energy_notes;
        let is_read = plant
            .meters(MeterKind::Generation)
            .all(|row| self.has_total(plant.participant, row));

        let generated = plant
            .generated()
            .filter(|_| !self.has_unknown_generation(&plant));
        let most = generated.unwrap_or(i128::MAX);
        let left = surplus
            .value()
            .filter(|_| !self.has_unknown_surplus(&plant))
            .map(|energy| (energy + plant.restated).clamp(0, most));
        Output {
            generated: Observed::new(generated, is_read && is_as_billed),
            surplus: Observed::new(left, surplus.is_measured() && is_as_billed),
            plant,
        }
    }

    /// The main meter's export or the utility's, whichever covers the plants' days. If neither
    /// does, the nearer one is prorated.
    fn export_by_grid(&self, outputs: &[Output<'_>]) -> Option<Figure> {
        let periods = outputs
            .iter()
            .map(|output| self.with_lead(output.plant.period));
        let whole = periods.clone().reduce(IntervalRange::span)?;

        let candidates = self.stated_exports().map(|export| {
            let period = match export.source {
                GridSource::MainMeter => self.grid_period(),
                _ => self.period(),
            };
            let is_exact = export.source != GridSource::MainMeterProrated
                && periods.clone().all(|other| other == period);
            (is_exact, period, i128::from(export.energy.0))
        });
        let (is_exact, period, exported) =
            candidates.min_by_key(|(is_exact, period, _)| (!is_exact, period.distance(whole)))?;

        // A plant that started or ended during the month has all of its export.
        let is_partial = period.span(whole) == period
            && period.distance(whole) > 0
            && self.reading_period().is_none_or(|reading| reading.day == 1);
        let prorated = if is_partial {
            exported
        } else {
            exported.saturating_mul(whole.length()) / period.length().max(1)
        };
        Some(Observed::new(
            Some(prorated),
            is_exact && !self.has_battery(),
        ))
    }

    /// The plants share the export in proportion to their surplus.
    fn plant_account(
        &self,
        output: &Output<'_>,
        surplus: Figure,
        exported: Figure,
    ) -> PlantAccount {
        let plant = &output.plant;
        let own_export = match (output.surplus.value(), surplus.value()) {
            (Some(0), _) => output.surplus,
            (Some(own), Some(all)) => {
                let part = exported.map(|energy| energy.saturating_mul(own) / all.max(1));
                provided(
                    part,
                    own == all && surplus.is_measured() || exported.value() == Some(0),
                )
            }
            _ => Observed::Unknown,
        };

        let registered_w = plant.inputs.rated_w;
        let daily_yield = output.generated.value().and(self.daily_yield(plant).ok());
        PlantAccount {
            point: plant.point,
            participant: plant.participant,
            period: self.with_lead(plant.period),
            rated_w: plant.rated_w,
            registered_w: plant
                .rated_w
                .filter(|watts| *watts != registered_w)
                .and(Some(registered_w)),
            feed_in: plant.inputs.feed_in,
            linked_for_sale: plant.inputs.tradable,
            daily_yield: daily_yield.map(|energy| WattHours(narrow(energy))),
            energy: flows(output.generated, output.surplus, own_export),
        }
    }

    /// It is measured if all meters were read for the same days. Behind a two-way meter, it
    /// includes the generation.
    fn consumption(&self, generated: Figure) -> Figure {
        let billed = self.sum(|account| account.net_use() + account.metered(MeterKind::Generation));
        let used = billed + self.restated_sum(|restated| restated.used);
        let is_restated = self
            .restated_sum(|restated| (restated.has_true_ups || restated.has_energy_notes).into())
            > 0;
        let is_measured = !self.close.sums.has_estimates && !is_restated;
        Observed::new(generated.value().and(Some(used)), is_measured)
    }

    /// The mean feed-in price of some plants, in micro-yuan per kWh. `None` if they have no energy,
    /// or if the price of one follows the spot market.
    fn weighted_feed_in<'a>(
        &self,
        outputs: impl Iterator<Item = &'a Output<'a>>,
        weight: fn(&Output<'_>) -> Figure,
    ) -> Option<i128> {
        let is_fixed = self
            .solar_inputs()
            .is_some_and(|inputs| !inputs.has_spot_feed_in);
        let of_park = self
            .inputs
            .filter(|_| is_fixed)
            .map(|inputs| inputs.feed_in);
        let mut value = 0_i128;
        let mut energy = 0;

        for output in outputs {
            let own = weight(output).value().unwrap_or(0);
            let price = output.plant.inputs.feed_in.or(of_park)?;
            value = value.saturating_add(own.saturating_mul(price.0.into()));
            energy += own;
        }
        average_price(value, energy)
    }

    /// The utility pays one price for a mix of plants, so each seller is due its own feed-in price
    /// times the ratio of the utility's to the `weighted` one. Sellers may offset each other, but
    /// what they gained from their neighbors offsets nothing.
    fn underpaid(&self, outputs: &[Output<'_>], weighted: Option<i128>) -> Option<i128> {
        let paid = self.export_price();
        let mut due = 0_i128;
        let mut received = 0;
        let mut traded = 0;

        for (id, account) in self
            .accounts
            .iter()
            .filter(|entry| entry.0 != self.close.sums.landlord)
        {
            let own = outputs
                .iter()
                .filter(|output| output.plant.participant == *id);
            let Some(details) = self
                .bill_details(*id)
                .filter(|_| own.clone().next().is_some())
            else {
                continue;
            };

            let price = self.weighted_feed_in(own, |output| output.surplus);
            let price = match (paid, price.zip(weighted.filter(|weight| *weight > 0))) {
                (Some(paid), Some((price, weighted))) => {
                    Some(price.saturating_mul(paid) / weighted)
                }
                _ => paid.or(price),
            };
            due = due.saturating_add(price.map_or(details.feed_in_revenue, |paid_price| {
                paid_price.saturating_mul(details.fed_in)
            }));
            received += details.feed_in_revenue;
            traded += details.revenue - details.feed_in_revenue;

            // Other tenants' fees count toward the limit on resale prices.
            if account.is_producer() {
                received -= account.grid.fees;
            }
        }

        let lacking = due.saturating_sub(received);
        let tolerance =
            (due.saturating_add(traded) / 100 * UNDERPAID_PERCENT).max(Money::YUAN.0.into());
        if lacking > tolerance {
            Some(lacking)
        } else if due == 0 {
            Some(0)
        } else {
            paid.and(Some(0))
        }
    }

    /// The office's restated factor takes the place of the ledger's.
    pub(super) fn factor(&self) -> Option<&CarbonFactor> {
        let recorded = self.solar_inputs()?.factor.as_ref();
        self.all.books.restated_factor(self.month).or(recorded)
    }
}
