//! Compares a month's draft bills with the office's own spreadsheet.

use std::io::{self, Write};

use serde::{Deserialize, Serialize};
use strum::VariantArray;
use tr::tr;
use wattle_formats::bill::LineKind;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::LocalMonth;
use wattle_words::document::{Document, Report};
use wattle_words::shown;
use wattle_words::table::Table;

use crate::invoice::{Bill, Item};
use crate::sheet::{Cell, Sheet};

/// A difference of one yuan, or of one kWh, is rounding.
const AMOUNT_TOLERANCE: i128 = 1_000_000_000;
const ENERGY_TOLERANCE_WH: i128 = 1_000;

/// Whether two figures differ by more than both 0.5% of the first, and `least`.
pub fn is_beyond_tolerance(stated: i128, calculated: i128, least: i128) -> bool {
    let difference = stated.abs_diff(calculated);
    difference > least.unsigned_abs() && difference > stated.unsigned_abs() / 200
}

/// One tenant's figures for a month, in nano-yuan and watt-hours.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ComparedFigures {
    /// The bill's total, including VAT.
    pub amount: Option<i128>,
    /// The energy bought.
    pub energy: Option<i128>,
    /// The demand or capacity charge.
    pub demand: Option<i128>,
    /// The fixed fees.
    pub fee: Option<i128>,
    /// The charge for the energy bought.
    pub energy_charge: Option<i128>,
    /// The charge for common areas and losses.
    pub shared: Option<i128>,
    /// Whether one of the spreadsheet's rows states no price.
    #[serde(default)]
    pub has_no_price: bool,
    /// Whether one of its rows covers only a part of the month.
    #[serde(default)]
    pub is_prorated: bool,
}

/// A figure other than the total, in the order in which one explains the next.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, VariantArray)]
#[serde(rename_all = "snake_case")]
enum Part {
    Energy,
    EnergyCharge,
    Demand,
    Shared,
    Fee,
}

impl Part {
    fn label(self) -> String {
        match self {
            Part::Energy => tr!("kWh bought"),
            Part::EnergyCharge => tr!("Energy charge"),
            Part::Demand => tr!("Capacity or demand charge"),
            Part::Shared => tr!("Shared energy"),
            Part::Fee => tr!("Fixed fee"),
        }
    }

    fn of(self, figures: &ComparedFigures) -> Option<i128> {
        match self {
            Part::Energy => figures.energy,
            Part::EnergyCharge => figures.energy_charge,
            Part::Demand => figures.demand,
            Part::Shared => figures.shared,
            Part::Fee => figures.fee,
        }
    }

    fn tolerance(self) -> i128 {
        if self == Part::Energy {
            ENERGY_TOLERANCE_WH
        } else {
            AMOUNT_TOLERANCE
        }
    }
}

/// The draft and the spreadsheet, by tenant.
#[derive(Debug, Serialize)]
pub struct Comparison {
    month: LocalMonth,
    tenants: Vec<ComparedTenant>,
    /// The spreadsheet's own sums that do not add up.
    failures: Vec<String>,
    /// What is left out, and what may explain a difference.
    notes: Vec<String>,
    fee_offer: Option<FeeOffer>,
}

/// The offer to bill some of the spreadsheet's columns as each tenant's fee.
#[derive(Debug, Serialize)]
pub struct FeeOffer {
    /// Which columns they are, and who could read the fees.
    pub text: String,
    /// The import options that accept it.
    pub options: Vec<String>,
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
    /// Whether the totals differ by more than both 0.5% and 1 CNY. Without the spreadsheet's total,
    /// its parts decide.
    is_beyond_tolerance: bool,
    /// The part that differs then, if one can be named.
    part: Option<Part>,
    items: Vec<Item>,
    #[serde(skip)]
    readings: Option<Table>,
}

impl ComparedFigures {
    /// Adds another of the tenant's rows.
    pub fn add_row(&mut self, row: ComparedFigures) {
        let pairs = [
            (&mut self.amount, row.amount),
            (&mut self.energy, row.energy),
            (&mut self.demand, row.demand),
            (&mut self.fee, row.fee),
            (&mut self.energy_charge, row.energy_charge),
            (&mut self.shared, row.shared),
        ];
        for (sum, part) in pairs {
            *sum = sum.iter().copied().chain(part).reduce(i128::saturating_add);
        }
        self.has_no_price |= row.has_no_price;
        self.is_prorated |= row.is_prorated;
    }

    fn of(bill: &Bill) -> ComparedFigures {
        let sum = |kinds: &[LineKind]| {
            let items = bill.items.iter().filter(|it| kinds.contains(&it.kind));
            Some(items.map(|it| it.amount).sum())
        };
        let purchases = bill.items.iter().filter(|it| !it.is_sale);
        ComparedFigures {
            amount: Some(bill.total),
            energy: Some(purchases.clone().map(Item::delivered).sum()),
            demand: sum(&[LineKind::Demand, LineKind::Capacity]),
            fee: sum(&[LineKind::Fee]),
            energy_charge: Some(
                purchases
                    .filter(|it| it.kind <= LineKind::TrueUp)
                    .map(|it| it.amount)
                    .sum(),
            ),
            shared: sum(&[LineKind::Losses]),
            ..ComparedFigures::default()
        }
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
            ComparedTenant::new(
                Some(participant),
                name.to_owned(),
                row.unwrap_or_default(),
                bill,
            )
        });
        let mut comparison = Comparison {
            month,
            tenants: compared.collect(),
            failures: Vec::new(),
            notes: Vec::new(),
            fee_offer: None,
        };
        comparison.judge();
        comparison
    }

    /// Adds the rows of a name that is not registered, such as a forgotten tenant.
    pub fn add_unregistered(&mut self, name: String, spreadsheet: ComparedFigures) {
        let tenant = ComparedTenant::new(None, name, spreadsheet, None);
        self.tenants.push(tenant);
        self.judge();
    }

    /// Adds a sum of the spreadsheet that does not add up.
    pub fn add_failure(&mut self, text: String) {
        self.failures.push(text);
    }

    /// Adds a remark that needs no answer.
    pub fn add_note(&mut self, text: String) {
        self.notes.push(text);
    }

    /// Offers to bill some columns as the fee, which `options` do.
    pub fn offer_fee(&mut self, text: String, options: Vec<String>) {
        self.fee_offer = Some(FeeOffer { text, options });
    }

    /// The spreadsheet's own sums that do not add up.
    pub fn failures(&self) -> &[String] {
        &self.failures
    }

    /// What is left out, and what may explain a difference.
    pub fn notes(&self) -> &[String] {
        &self.notes
    }

    /// The offer to bill the columns that explain the differences.
    pub fn fee_offer(&self) -> Option<&FeeOffer> {
        self.fee_offer.as_ref()
    }

    /// The spreadsheet's total for each registered tenant that has one.
    pub fn stated_amounts(&self) -> impl Iterator<Item = (ParticipantId, i128)> {
        let tenants = self.tenants.iter();
        tenants.filter_map(|tenant| tenant.participant.zip(tenant.spreadsheet.amount))
    }

    /// The name of each tenant whose bill differs, with the difference and its cause.
    pub fn differences(&self) -> impl Iterator<Item = (&str, String)> {
        let differing = self
            .tenants
            .iter()
            .filter(|tenant| tenant.is_beyond_tolerance);
        differing.map(|tenant| {
            let amount = shown::money(tenant.difference.abs());
            let text = match (tenant.spreadsheet.amount, tenant.difference) {
                (None, _) => tenant.cause(),
                (_, ..0) => tr!("{0} below the sheet. {1}", amount, tenant.cause()),
                _ => tr!("{0} above the sheet. {1}", amount, tenant.cause()),
            };
            (&*tenant.name, text)
        })
    }

    /// Each tenant's name, figures in the spreadsheet, and figures in the draft.
    pub fn figures(&self) -> impl Iterator<Item = (&str, ComparedFigures, ComparedFigures)> {
        let tenants = self.tenants.iter();
        tenants.map(|tenant| (&*tenant.name, tenant.spreadsheet, tenant.draft))
    }

    /// Whether the spreadsheet has totals. Otherwise only its other figures are compared.
    pub fn has_amounts(&self) -> bool {
        self.tenants
            .iter()
            .any(|it| it.spreadsheet.amount.is_some())
    }

    /// The number of tenants, and of those whose difference is beyond the tolerance.
    pub fn counts(&self) -> (usize, usize) {
        let differing = self.tenants.iter().filter(|it| it.is_beyond_tolerance);
        (self.tenants.len(), differing.count())
    }

    /// What the comparison found, in one or two sentences.
    pub fn verdict(&self) -> String {
        let (all, differing) = self.counts();
        let has_parts = |tenant: &ComparedTenant| {
            Part::VARIANTS[1..]
                .iter()
                .any(|part| part.of(&tenant.spreadsheet).is_some())
        };
        if self.has_amounts() {
            tr!(
                "Bills within 0.5% or 1 CNY of the sheet: {0} of {1}.",
                all - differing,
                all
            )
        } else if self.tenants.iter().any(has_parts) {
            tr!(
                "The sheet has no totals for electricity, so only its parts were compared. They \
                 agree for {0} of {1} tenants.",
                all - differing,
                all
            )
        } else if self.figures().all(|(_, sheet, _)| sheet.energy.is_none()) {
            tr!("The sheet has neither amounts nor kWh, so nothing was compared.")
        } else {
            tr!(
                "The sheet has no amounts, so the money was not compared. The kWh agree for {0} of \
                 {1} tenants.",
                all - differing,
                all
            )
        }
    }

    /// Each tenant's totals, or else kWh, with what differs beyond the tolerance.
    pub fn table(&self) -> Table {
        let has_amounts = self.has_amounts();
        let header = if has_amounts {
            [tr!(">Spreadsheet"), tr!(">Wattle")]
        } else {
            [tr!(">Sheet, kWh"), tr!(">Wattle, kWh")]
        };
        let [theirs, ours] = header;
        let mut table = Table::of([
            tr!("Tenant"),
            theirs,
            ours,
            tr!(">Difference"),
            tr!("What differs"),
        ]);

        let mut tenants = Vec::from_iter(&self.tenants);
        tenants.sort_by_key(|it| !it.is_beyond_tolerance);
        for tenant in tenants {
            let pair = [tenant.spreadsheet, tenant.draft]
                .map(|it| if has_amounts { it.amount } else { it.energy });
            let difference = pair[1].unwrap_or(0) - pair[0].unwrap_or(0);
            let show = if has_amounts {
                shown::yuan
            } else {
                shown::short_kwh
            };
            let figures = [pair[0], pair[1], Some(difference)]
                .map(|it| it.map_or_else(|| "–".to_owned(), show));
            table.labeled(
                tenant.name.clone(),
                figures.into_iter().chain([tenant.cause()]),
            );
        }
        table
    }

    fn judge(&mut self) {
        let has_amounts = self.has_amounts();
        self.tenants.iter_mut().for_each(|it| it.judge(has_amounts));
    }

    fn sheet(&self) -> Sheet {
        let amount = |value: Option<i128>| value.map_or(Cell::text(""), Cell::yuan);
        let row = |tenant: &ComparedTenant| {
            vec![
                Cell::text(&tenant.name),
                amount(tenant.spreadsheet.amount),
                amount(tenant.draft.amount),
                Cell::yuan(tenant.difference),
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
    fn new(
        participant: Option<ParticipantId>,
        name: String,
        mut spreadsheet: ComparedFigures,
        bill: Option<Bill>,
    ) -> ComparedTenant {
        spreadsheet.amount = spreadsheet.amount.map(crate::account::fen);
        let draft = bill.as_ref().map(ComparedFigures::of).unwrap_or_default();
        ComparedTenant {
            participant,
            name,
            spreadsheet,
            draft,
            difference: draft.amount.unwrap_or(0) - spreadsheet.amount.unwrap_or(0),
            is_beyond_tolerance: false,
            part: None,
            readings: bill.as_ref().map(Bill::readings),
            items: bill.map(|bill| bill.items).unwrap_or_default(),
        }
    }

    fn judge(&mut self, has_amounts: bool) {
        let (theirs, ours) = (self.spreadsheet, self.draft);
        let differs = |part: &Part| {
            let stated = part.of(&theirs);
            let own = part.of(&ours).unwrap_or(0);
            // A sheet without a column for shared energy may include it in the energy charge.
            let with_share = own + ours.shared.unwrap_or(0);
            if *part == Part::EnergyCharge
                && theirs.shared.is_none()
                && stated.is_some_and(|it| !is_beyond_tolerance(it, with_share, AMOUNT_TOLERANCE))
            {
                return false;
            }
            // A part that differs in the other direction does not explain the total.
            let explains = |it: i128| !has_amounts || (own > it) == (self.difference > 0);
            stated.is_some_and(|it| is_beyond_tolerance(it, own, part.tolerance()) && explains(it))
        };
        let stated = Part::VARIANTS.iter().copied().find(differs);
        let total = theirs.amount.unwrap_or(0);
        let is_total_off = |without: i128| {
            is_beyond_tolerance(total, total + self.difference - without, AMOUNT_TOLERANCE)
        };
        self.is_beyond_tolerance = if has_amounts {
            is_total_off(0)
        } else {
            stated.is_some()
        };

        // A spreadsheet without parts differs by one that it does not charge.
        let unstated = || {
            let mut parts = Part::VARIANTS[2..]
                .iter()
                .copied()
                .filter(|it| it.of(&theirs).is_none());
            parts.find(|it| !is_total_off(it.of(&ours).unwrap_or(0)))
        };
        self.part = stated
            .or_else(unstated)
            .filter(|_| self.is_beyond_tolerance);
    }

    /// What differs beyond the tolerance, if anything does.
    fn cause(&self) -> String {
        let Some(part) = self.part.filter(|_| self.draft.amount.is_some()) else {
            return match (
                self.is_beyond_tolerance,
                self.spreadsheet.amount,
                self.draft.amount,
            ) {
                (false, ..) => String::new(),
                (_, _, None) => tr!("Wattle has no bill for this name"),
                (_, None, _) => tr!("The sheet has no amount"),
                _ if self.spreadsheet.energy_charge.is_some() => {
                    tr!("A charge that only one side has")
                }
                _ => tr!("The price, or a charge that only one side has"),
            };
        };
        let show = if part == Part::Energy {
            shown::short_kwh
        } else {
            shown::yuan
        };
        let ours = show(part.of(&self.draft).unwrap_or(0));
        match part.of(&self.spreadsheet) {
            Some(theirs) if part == Part::EnergyCharge && self.spreadsheet.has_no_price => tr!(
                "Energy charge: {0} in the sheet, {1} at the park's tariff, because the row states \
                 no price",
                show(theirs),
                ours
            ),
            Some(theirs) if part == Part::Fee && self.spreadsheet.is_prorated => tr!(
                "Fee: {0} in the sheet, {1} in Wattle, which prorates it by the days of the tenancy",
                show(theirs),
                ours
            ),
            Some(theirs) => tr!(
                "{0}: {1} in the sheet, {2} in Wattle",
                part.label(),
                show(theirs),
                ours
            ),
            None => tr!(
                "{0}: {1}, which the sheet seems not to charge",
                part.label(),
                ours
            ),
        }
    }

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
        let mut parts = Table::of([
            tr!("Figure"),
            tr!(">Spreadsheet"),
            tr!(">Wattle"),
            tr!(">Difference"),
        ]);
        for &part in Part::VARIANTS {
            if let Some((theirs, ours)) = part.of(&self.spreadsheet).zip(part.of(&self.draft)) {
                let show = if part == Part::Energy {
                    shown::kwh
                } else {
                    shown::yuan
                };
                parts.labeled(part.label(), [theirs, ours, ours - theirs].map(show));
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
        let mut document = Document::new(self.sheet().title);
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
        document.text(self.verdict());
        document.table(self.table());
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
