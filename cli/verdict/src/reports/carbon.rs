//! The Scope 2 emissions of each participant and of the park.

use std::io::{self, Write};
use tr::tr;
use wattle_formats::books::{AwaitedReadings, Observed, ParkFigures, View, Withheld};
use wattle_ordered::{Map, Set};

use serde::Serialize;
use wattle_analysis::green_use::{GreenUse, OtherCertificates, Use};
use wattle_analysis::opening::Opening;
use wattle_formats::export::EntriesError;
use wattle_formats::registration::{CarbonFactor, ParticipantId};
use wattle_market::interval::DeliveryInterval;
use wattle_reports::checks::reconciliation::Accounts;
use wattle_state::ledger::Ledger;
use wattle_words::document::{Block, Document, Report};
use wattle_words::language::translated;
use wattle_words::table::Table;
use wattle_words::{csv, moment, shown, view};

use super::factors::{FactorSet, Weight};
use super::usage::RestatedUse;
use super::{Basis, accounts, observed};
use crate::figures;

/// The scope statement, included in every output.
pub const SCOPE: &str = "\
Scope 2 emissions are each point's purchased electricity multiplied by the emission factor for \
the interval. Purchases exclude on-site solar and battery discharge, and include charging energy \
and its losses. `Uncovered` is purchased energy without a park certificate for the same \
15-minute interval, either received with a purchase or claimed. Certificates that were \
delivered, sold, declared or registered elsewhere are excluded to prevent double counting.";

/// The limits of the figures, included in every output.
pub const LIMITS: &str = "\
The Shanghai ETS does not treat electricity bought within a park as zero-emission. That \
requires settled interprovincial purchases through the Beijing Power Exchange Center, supported \
by contracts, settlement records, certificates and bills. For ETS reporting, use `purchased`, \
not `uncovered`. Park certificates are not national GECs.";

/// The report.
#[derive(Debug, Serialize)]
pub struct Carbon<'a> {
    #[serde(flatten)]
    basis: Basis,
    /// First and last settled interval that is counted.
    first_interval: DeliveryInterval,
    last_interval: DeliveryInterval,
    /// The number of settled intervals, and the number of intervals in the period.
    settled_intervals: u64,
    intervals: u64,
    scope: &'static str,
    limits: &'static str,
    factors: Vec<FactorSince<'a>>,
    /// Published factors that were asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    factor_set: Option<FactorSet>,
    /// The park's import in Wh, and its CO₂ in micrograms.
    grid_import_wh: Observed<i128>,
    grid_co2_ug: Observed<i128>,
    #[serde(skip_serializing_if = "Option::is_none")]
    awaited: Option<&'a AwaitedReadings>,
    participants: Vec<Row>,
    /// The sum of the participants' purchases, including those within the park.
    park: RestatedUse,
    view: View,
    #[serde(skip_serializing_if = "Option::is_none")]
    withheld: Option<Withheld>,
    #[serde(skip_serializing_if = "Option::is_none")]
    park_weight: Option<Weight>,
    #[serde(skip)]
    uses: &'a GreenUse,
}

/// A factor and the first interval of its use.
#[derive(Debug, Serialize)]
struct FactorSince<'a> {
    from: DeliveryInterval,
    #[serde(flatten)]
    factor: &'a CarbonFactor,
}

/// One participant.
#[derive(Debug, Serialize)]
struct Row {
    participant: ParticipantId,
    name: String,
    #[serde(rename = "use")]
    sums: RestatedUse,
    /// The emissions under the requested published factors.
    #[serde(skip_serializing_if = "Option::is_none")]
    weight: Option<Weight>,
    /// The participant's certificates that do not cover their own consumption.
    elsewhere: OtherCertificates,
}

impl<'a> Carbon<'a> {
    /// Totals `uses` by participant. `intervals` is the length of the period, if one was requested.
    /// `None` if nothing is settled.
    pub fn new(
        basis: Basis,
        uses: &'a GreenUse,
        intervals: Option<u64>,
        set: Option<FactorSet>,
    ) -> Option<Carbon<'a>> {
        let mut sums = Map::<ParticipantId, RestatedUse>::new();
        let mut counted = Set::new();
        for (point, interval, of) in uses.rows() {
            let owner = uses.owners.get(&point).copied().unwrap_or_default();
            sums.entry(owner).or_default().sums += of;
            counted.insert(interval);
        }
        for (point, own) in uses.uncertified_own_use().filter(|it| it.1 > 0) {
            let owner = uses.owners.get(&point).copied().unwrap_or_default();
            sums.entry(owner).or_default().sums.own += own;
        }
        for (change, added) in uses.restatements() {
            sums.entry(change.participant)
                .or_default()
                .restate(change, added);
        }
        let mut park = RestatedUse::default();
        for own in sums.values_mut() {
            own.cap_coverage();
            park.sums += own.sums;
            park.restated += own.restated;
            park.withheld = park.withheld.max(own.withheld);
        }
        let first = *counted.iter().next()?;
        let last = *counted.iter().last()?;
        let row = |(id, sums): (ParticipantId, RestatedUse)| Row {
            participant: id,
            name: uses.names.get(&id).cloned().unwrap_or_default(),
            sums,
            weight: set.as_ref().map(|set| set.weigh(&sums.sums)),
            elsewhere: uses.elsewhere.get(&id).copied().unwrap_or_default(),
        };
        let since = |(from, factor)| FactorSince { from, factor };
        let mut report = Carbon {
            basis,
            grid_import_wh: Observed::Unknown,
            grid_co2_ug: Observed::Unknown,
            uses,
            awaited: uses.missing_readings.as_ref(),
            first_interval: first,
            last_interval: last,
            settled_intervals: counted.len() as u64,
            intervals: intervals.unwrap_or(last.0 - first.0 + 1),
            scope: SCOPE,
            limits: LIMITS,
            factors: uses.factors().into_iter().map(since).collect(),
            participants: sums.into_iter().map(row).collect(),
            park,
            view: View::Restated,
            withheld: park.withheld,
            park_weight: set.as_ref().map(|set| set.weigh(&park.sums)),
            factor_set: set,
        };
        report.sum_months(&Accounts::default());
        Some(report)
    }

    /// Takes each whole month's import from its account.
    ///
    /// # Errors
    /// If the export cannot be read.
    pub fn add_accounts(
        &mut self,
        opening: &Opening<'_>,
        ledger: Option<&Ledger>,
    ) -> Result<(), EntriesError> {
        let period = [self.first_interval, self.last_interval];
        self.sum_months(&accounts(opening, ledger, period)?);
        Ok(())
    }

    fn sum_months(&mut self, accounts: &Accounts) {
        let months = self.uses.imports.iter().map(|&(month, import, factor)| {
            if accounts.is_whole(month) {
                accounts.figures(month, Observed::Unknown, Some(factor))
            } else {
                ParkFigures::of_import(import, factor)
            }
        });
        let mut sum: ParkFigures = months.sum();
        if let Some(set) = &self.factor_set {
            sum = sum.at_factor(Some(set.location_mg.into()));
        }
        (self.grid_import_wh, self.grid_co2_ug) = (sum.imported, sum.co2_ug);
    }

    fn add_park(&self, document: &mut Document) {
        let tonnes = |it| format!("{} t", shown::tonnes(it));
        let kwh = |it| format!("{} kWh", shown::short_kwh(it));
        document.heading(tr!("The park's emissions"));
        let totals = self.grid_co2_ug.value().zip(self.grid_import_wh.value());
        let factor = totals.and_then(|(co2, import)| co2.checked_div(import));
        let mut rows = vec![
            (
                tr!("CO₂ emissions"),
                observed::text(self.grid_co2_ug, tonnes),
            ),
            (
                tr!("Import from the grid"),
                observed::text(self.grid_import_wh, kwh),
            ),
        ];
        rows.extend(factor.map(|it| (tr!("Emission factor"), shown::emission_factor(it))));
        document.push(Block::Fields(rows));
        document.notes(
            self.awaited
                .map(|it| observed::awaited_text(it, self.basis.offset)),
        );
        document.notes([tr!(
            "The park's CO₂ is its import times the location-based factor. The participants' \
             purchases add up to more if they include a neighbor's solar power."
        )]);
    }

    fn table<const N: usize>(
        &self,
        heads: [String; N],
        cells: impl Fn(&RestatedUse) -> [String; N],
    ) -> Table {
        let mut table = Table::of([tr!("participant")].into_iter().chain(heads));
        table.limit(0, 14);
        for row in &self.participants {
            table.labeled(row.name.clone(), cells(&row.sums));
        }
        table.rule();
        table.labeled(tr!("total"), cells(&self.park));
        table
    }
}

fn energies(of: &RestatedUse) -> [Option<i128>; 6] {
    let Use {
        used,
        own,
        stored,
        taken,
        received,
        claimed,
        rest,
        ..
    } = of.sums;
    [
        of.unless_withheld(used),
        of.unless_withheld(own + stored),
        Some(taken),
        Some(received),
        Some(claimed),
        Some(rest),
    ]
}

impl Report for Carbon<'_> {
    fn document(&self) -> Document {
        self.basis.document(tr!("Carbon report"), |document| {
            self.add_park(document);
            if self.grid_import_wh == Observed::Unknown && self.awaited.is_some() {
                return;
            }
            document.heading(tr!("Electricity, kWh"));
            let heads = [
                tr!(">used"),
                tr!(">own solar"),
                tr!(">purchased"),
                tr!(">received"),
                tr!(">claimed"),
                tr!(">uncovered"),
            ];
            let cell =
                |energy: Option<i128>| energy.map_or(view::WITHHELD.into(), shown::short_kwh);
            document.table(self.table(heads, |of| energies(of).map(cell)));
            // This report prints no green share.
            let withheld = self.withheld.filter(|it| *it == Withheld::Consumption);
            document.notes([view::explanation(self.view, withheld)]);
            document.heading(tr!("Emissions of each participant's purchases, kg CO2"));
            let heads = [tr!(">purchased"), tr!(">uncovered"), tr!(">est. intervals")];
            document.table(self.table(heads, |RestatedUse { sums: of, .. }| {
                let [taken, rest] = [of.taken_ug, of.rest_ug].map(shown::kilograms);
                [taken, rest, of.substituted.to_string()]
            }));
            document.notes(self.factors.iter().map(|since| {
                let from = moment::plain_text(since.from, self.basis.offset);
                tr!("From {0}: {1}", from, figures::factor(since.factor))
            }));
            if let Some(set) = &self.factor_set {
                document.table(
                    self.table([tr!(">location-based"), tr!(">market-based")], |of| {
                        let weight = set.weigh(&of.sums);
                        [weight.location_ug, weight.market_ug].map(shown::kilograms)
                    }),
                );
                document.notes([set.text()]);
            }
            document.notes([SCOPE, LIMITS].map(translated));
        })
    }

    fn write_csv(&self, writer: &mut dyn Write) -> io::Result<()> {
        let mut csv = csv::Writer::crlf(writer);
        let header = "participant,name,used_wh,own_solar_wh,taken_wh,received_wh,claimed_wh,\
            uncovered_wh,taken_ug,uncovered_ug,location_ug,market_ug";
        csv.row(header.split(',').chain(Basis::COLUMNS).chain(view::COLUMNS))?;
        for row in &self.participants {
            let mut fields = vec![row.participant.to_string(), csv::text(&row.name)];
            let values = energies(&row.sums)
                .into_iter()
                .chain([row.sums.sums.taken_ug, row.sums.sums.rest_ug].map(Some));
            fields.extend(values.map(csv::optional));
            fields.push(csv::optional(row.weight.map(|weight| weight.location_ug)));
            fields.push(csv::optional(row.weight.map(|weight| weight.market_ug)));
            fields.extend(self.basis.fields());
            csv.row(
                fields
                    .into_iter()
                    .chain(view::codes(self.view, row.sums.withheld)),
            )?;
        }
        csv.finish().map(drop)
    }
}
