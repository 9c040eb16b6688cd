//! Compares a month's draft bills with the office's own spreadsheet.

use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_formats::bill::LineKind;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::LocalMonth;
use wattle_words::document::{Document, Report};
use wattle_words::shown;
use wattle_words::table::Table;

use crate::invoice::{Bill, Item};
use crate::sheet::{Cell, Sheet};

/// One tenant's figures for a month, in nano-yuan and watt-hours.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct ComparedFigures {
    /// The bill's total, including VAT.
    pub amount: Option<i128>,
    /// The energy bought.
    pub energy: Option<i128>,
    /// The demand or capacity charge.
    pub demand: Option<i128>,
    /// The fixed fees.
    pub fee: Option<i128>,
}

/// The draft and the spreadsheet, by tenant.
#[derive(Debug, Serialize)]
pub struct Comparison {
    month: LocalMonth,
    tenants: Vec<ComparedTenant>,
}

#[derive(Debug, Serialize)]
struct ComparedTenant {
    /// Null for a name that is only in the spreadsheet.
    participant: Option<ParticipantId>,
    name: String,
    spreadsheet: ComparedFigures,
    draft: ComparedFigures,
    /// The draft's total less the spreadsheet's. A missing bill or row counts as zero.
    difference: i128,
    items: Vec<Item>,
    #[serde(skip)]
    readings: Option<Table>,
}

impl ComparedFigures {
    /// Adds another of the tenant's rows.
    pub fn add_row(&mut self, row: ComparedFigures) {
        let sums = [
            &mut self.amount,
            &mut self.energy,
            &mut self.demand,
            &mut self.fee,
        ];
        for (sum, part) in sums.into_iter().zip(row.values()) {
            *sum = sum.iter().copied().chain(part).reduce(|a, b| a + b);
        }
    }

    fn of(bill: &Bill) -> ComparedFigures {
        let sum = |kinds: &[LineKind]| {
            let items = bill.items.iter().filter(|it| kinds.contains(&it.kind));
            Some(items.map(|it| it.amount).sum())
        };
        let purchases = bill.items.iter().filter(|it| !it.is_sale);
        ComparedFigures {
            amount: Some(bill.total),
            energy: Some(purchases.map(Item::delivered).sum()),
            demand: sum(&[LineKind::Demand, LineKind::Capacity]),
            fee: sum(&[LineKind::Fee]),
        }
    }

    fn values(self) -> [Option<i128>; 4] {
        [self.amount, self.energy, self.demand, self.fee]
    }
}

impl Comparison {
    /// Compares each tenant's row and bill, either of which may be missing.
    pub fn new<'a>(
        month: LocalMonth,
        tenants: impl IntoIterator<
            Item = (
                ParticipantId,
                &'a str,
                Option<ComparedFigures>,
                Option<Bill>,
            ),
        >,
    ) -> Comparison {
        let compared = tenants
            .into_iter()
            .filter(|it| it.2.is_some() || it.3.is_some());
        let compared = compared.map(|(participant, name, row, bill)| {
            let mut spreadsheet = row.unwrap_or_default();
            spreadsheet.amount = spreadsheet.amount.map(crate::account::fen);
            let draft = bill.as_ref().map(ComparedFigures::of).unwrap_or_default();
            ComparedTenant {
                participant: Some(participant),
                name: name.to_owned(),
                spreadsheet,
                draft,
                difference: draft.amount.unwrap_or(0) - spreadsheet.amount.unwrap_or(0),
                readings: bill.as_ref().map(Bill::readings),
                items: bill.map(|it| it.items).unwrap_or_default(),
            }
        });
        Comparison {
            month,
            tenants: compared.collect(),
        }
    }

    /// Adds the rows of a name that is not registered, such as a forgotten tenant.
    pub fn add_unregistered(&mut self, name: String, mut spreadsheet: ComparedFigures) {
        spreadsheet.amount = spreadsheet.amount.map(crate::account::fen);
        self.tenants.push(ComparedTenant {
            participant: None,
            name,
            spreadsheet,
            draft: ComparedFigures::default(),
            difference: -spreadsheet.amount.unwrap_or(0),
            items: Vec::new(),
            readings: None,
        });
    }

    fn sheet(&self) -> Sheet {
        let amount = |value: Option<i128>| value.map_or(Cell::text(""), Cell::yuan);
        let row = |it: &ComparedTenant| {
            vec![
                Cell::text(&it.name),
                amount(it.spreadsheet.amount),
                amount(it.draft.amount),
                Cell::yuan(it.difference),
            ]
        };
        Sheet {
            title: tr!("Comparison with your spreadsheet, {}", self.month),
            header: vec![
                tr!("Tenant"),
                tr!(">Spreadsheet"),
                tr!(">Wattle"),
                tr!(">Difference"),
            ],
            rows: self.tenants.iter().map(row).collect(),
        }
    }
}

impl ComparedTenant {
    fn explain(&self, document: &mut Document) {
        document.heading(tr!(
            "{0}: a difference of {1}",
            self.name,
            shown::money(self.difference)
        ));
        if self.spreadsheet.amount.is_none() {
            document.text(tr!("The spreadsheet has no amount for this tenant."));
        }
        let Some(readings) = &self.readings else {
            document.text(match self.participant {
                Some(_) => tr!("This tenant has no bill. Check the date on which they moved in."),
                None => tr!(
                    "No tenant has this name. Correct it, or add the tenant to the tenant \
                         list and import that again."
                ),
            });
            return;
        };
        let labels = [
            tr!("Bill total"),
            tr!("kWh bought"),
            tr!("Demand charge"),
            tr!("Fixed fee"),
        ];
        let mut parts = Table::of([
            tr!("Figure"),
            tr!(">Spreadsheet"),
            tr!(">Wattle"),
            tr!(">Difference"),
        ]);
        let pairs = self
            .spreadsheet
            .values()
            .into_iter()
            .zip(self.draft.values());
        for (index, (label, (theirs, ours))) in labels.into_iter().zip(pairs).enumerate().skip(1) {
            if let Some((theirs, ours)) = theirs.zip(ours) {
                let show = if index == 1 { shown::kwh } else { shown::yuan };
                parts.labeled(label, [theirs, ours, ours - theirs].map(show));
            }
        }
        for table in [parts, readings.clone()] {
            if !table.is_empty() {
                document.table(table);
            }
        }
        document.table(crate::invoice::charges(&self.items, tr!("Bill total")));
    }
}

impl Report for Comparison {
    fn document(&self) -> Document {
        let sheet = self.sheet();
        let mut document = Document::new(sheet.title.clone());
        let differing = || {
            self.tenants
                .iter()
                .filter(|it| it.difference != 0 || it.participant.is_none())
        };
        document.text(tr!(
            "Bills that agree to the fen: {0} of {1}.",
            self.tenants.len() - differing().count(),
            self.tenants.len()
        ));
        document.table(sheet.table());
        differing().for_each(|tenant| tenant.explain(&mut document));
        document.notes([real_bills_notice(self.month)]);
        document
    }

    fn write_csv(&self, writer: &mut dyn Write) -> io::Result<()> {
        self.sheet().write_csv(writer)
    }
}

/// The warning that a month cannot be entered only for comparison.
pub fn real_bills_notice(month: LocalMonth) -> String {
    tr!(
        "The bills for {} become real bills when that month closes, even if you entered it only to \
         compare. Enter opening balances as of the park's first day, and record all payments since \
         then, so that nothing is owed twice.",
        month
    )
}
