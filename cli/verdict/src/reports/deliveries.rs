//! A month's certificate deliveries from producers to consumers.

use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_analysis::deliveries::Deliveries;
use wattle_formats::hash::Hash;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::LocalMonth;
use wattle_market::point::PointId;
use wattle_market::units::Money;
use wattle_words::document::{Document, Report};
use wattle_words::table::Table;
use wattle_words::{csv, shown};

use super::Basis;

/// The list.
#[derive(Debug, Serialize)]
pub struct List {
    #[serde(flatten)]
    basis: Basis,
    month: LocalMonth,
    /// Whether final settlement is complete, so that the list cannot change.
    is_final: bool,
    /// SHA-256 of the contract, if one was given.
    contract: Option<Hash>,
    deliveries: Vec<Delivery>,
}

/// The energy that one plant delivered to one company.
#[derive(Debug, Serialize)]
struct Delivery {
    /// The plant's code in the national register, if one was given.
    project: Option<String>,
    point: PointId,
    producer: ParticipantId,
    producer_name: String,
    user: ParticipantId,
    user_name: String,
    /// Watt-hours.
    energy: i128,
    /// The entry and amount of the consumer's invoice for the month.
    invoice_entry: Option<u64>,
    invoice: Option<Money>,
}

impl List {
    /// Lists a month's deliveries. `projects` maps points to their national registry codes.
    pub fn new(
        basis: Basis,
        (month, found): (LocalMonth, &Deliveries),
        projects: &[(u32, String)],
        contract: Option<Hash>,
    ) -> List {
        List {
            basis,
            month,
            is_final: found.is_final,
            contract,
            deliveries: rows(found, projects),
        }
    }
}

/// Builds the rows, omitting the energy that a company used from its own plant.
fn rows(found: &Deliveries, projects: &[(u32, String)]) -> Vec<Delivery> {
    let name = |id: &ParticipantId| found.names.get(id).cloned().unwrap_or_default();
    let row = |((point, user), energy): (&(PointId, ParticipantId), &i128)| {
        let producer = found.owners.get(point).copied().unwrap_or_default();
        let invoice = found.invoices.get(user);
        let project = projects.iter().find(|(id, _)| *id == point.0);
        Delivery {
            project: project.map(|(_, code)| code.clone()),
            point: *point,
            producer,
            producer_name: name(&producer),
            user: *user,
            user_name: name(user),
            energy: *energy,
            invoice_entry: invoice.map(|invoice| invoice.entry),
            invoice: invoice.map(|invoice| invoice.gross),
        }
    };
    let rows = found.rows.iter().map(row);
    rows.filter(|row| row.producer != row.user).collect()
}

impl Report for List {
    fn document(&self) -> Document {
        let mut table = Table::of([
            tr!("plant"),
            tr!("producer"),
            tr!("user"),
            tr!(">kWh"),
            tr!(">invoice"),
        ]);
        table.limit(1, 20);
        table.limit(2, 20);
        for row in &self.deliveries {
            let plant = row.project.clone();
            table.row([
                plant.unwrap_or_else(|| tr!("point {}", row.point.0)),
                row.producer_name.clone(),
                row.user_name.clone(),
                shown::kwh(row.energy),
                csv::optional(row.invoice_entry),
            ]);
        }
        let title = tr!("Park certificate deliveries, {}", self.month);
        self.basis.document(title, |document| {
            document.table(table);
            if !self.is_final {
                document.text(tr!(
                    "Do not submit this list before the month's final settlement."
                ));
            }
        })
    }

    fn write_csv(&self, writer: &mut dyn Write) -> io::Result<()> {
        let mut csv = csv::Writer::crlf(writer);
        let header = "month,project,point,producer,producer_name,user,user_name,energy_wh,\
            invoice_entry,invoice_ncny,contract_sha256,log,root,is_final";
        csv.row(header.split(',').chain(Basis::COLUMNS))?;
        for row in &self.deliveries {
            let fields = [
                self.month.to_string(),
                csv::text(row.project.as_deref().unwrap_or_default()),
                row.point.0.to_string(),
                row.producer.to_string(),
                csv::text(&row.producer_name),
                row.user.to_string(),
                csv::text(&row.user_name),
                row.energy.to_string(),
                csv::optional(row.invoice_entry),
                csv::optional(row.invoice.map(|sum| sum.0)),
                csv::optional(self.contract),
                csv::text(&self.basis.about.log),
                self.basis.about.root.to_string(),
                self.is_final.to_string(),
            ];
            csv.row(fields.into_iter().chain(self.basis.fields()))?;
        }
        csv.finish().map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deliveries_exclude_self_consumption_and_carry_the_plant_code() {
        let plant = PointId(3);
        let maker = ParticipantId(1);
        let user = ParticipantId(2);
        let mut found = Deliveries::default();
        found.owners.insert(plant, maker);
        found.rows.insert((plant, maker), 5);
        found.rows.insert((plant, user), 7);
        let rows = rows(&found, &[(3, "A1234".to_owned())]);
        assert_eq!(rows.len(), 1);
        assert_eq!((rows[0].user, rows[0].energy), (user, 7));
        assert_eq!(rows[0].project.as_deref(), Some("A1234"));
    }
}
