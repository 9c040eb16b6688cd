//! A month's draft for review, and the account position.

use std::collections::BTreeMap;
use std::io::{self, Write};

use crate::checks::billing::{describe, remedy, stage};
use crate::checks::node::Problem;
use serde::Serialize;
use tr::tr;
use wattle_client::api::{Draft, DraftMonth, Extent, Flag, FlagKind, MonthState, Position};
use wattle_formats::bill::{Bill, LineKind};
use wattle_formats::books::{CheckCode, Reconciliation};
use wattle_formats::registration::{Participant, ParticipantId};
use wattle_market::interval::Timestamp;
use wattle_words::document::{Block, Document, Report};
use wattle_words::table::Table;
use wattle_words::{csv, moment, shown};

use crate::labels::{extent_text, line_name};
use crate::overcharge::PeriodExcess;
use crate::reconciliation::{self, ReconciliationReport, remedy_in, title};

/// One month of a draft.
#[derive(Debug, Serialize)]
pub struct DraftReport<'a> {
    #[serde(flatten)]
    month: &'a DraftMonth,
    /// One for each flag.
    findings: Vec<Problem>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reconciliation: Option<&'a Reconciliation>,
    /// Unsigned changes and prices that are provisional or old.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    remarks: Vec<String>,
    positions: &'a [Position],
    names: BTreeMap<ParticipantId, &'a str>,
    calculated_ms: Timestamp,
    log: Extent,
    #[serde(skip)]
    offset: i16,
}

impl<'a> DraftReport<'a> {
    /// `month` is one of the draft's months.
    pub fn new(
        draft: &'a Draft,
        month: &'a DraftMonth,
        names: &'a [Participant],
        offset: i16,
    ) -> Self {
        let findings = month.flags.iter().map(|flag| {
            Problem::new(
                describe(flag.kind, offset),
                remedy(flag.kind, &month.status, offset),
            )
        });
        let names = names
            .iter()
            .filter(|known| draft.position(known.id).is_some());
        DraftReport {
            month,
            findings: findings.collect(),
            reconciliation: None,
            remarks: Vec::new(),
            positions: &draft.positions,
            names: names.map(|known| (known.id, known.name.as_str())).collect(),
            calculated_ms: draft.calculated_ms,
            log: draft.log,
            offset,
        }
    }

    /// Adds the month's reconciliation, which only the office sees.
    #[must_use]
    pub fn reconciled(mut self, reconciliation: Option<&'a Reconciliation>) -> Self {
        for (flag, finding) in self.month.flags.iter().zip(&mut self.findings) {
            let check = reconciliation.zip(check_of(flag));
            if let Some(command) = check.and_then(|(month, code)| remedy_in(month, code).1) {
                command.clone_into(&mut finding.mend);
            }
        }
        DraftReport {
            reconciliation,
            ..self
        }
    }

    /// Adds the warnings that neither the draft nor its reconciliation has.
    #[must_use]
    pub fn with_remarks(self, remarks: Vec<String>) -> Self {
        DraftReport { remarks, ..self }
    }

    fn name(&self, id: ParticipantId) -> String {
        self.names
            .get(&id)
            .map_or_else(|| id.to_string(), ToString::to_string)
    }

    fn totals(&self) -> Table {
        let mut table = Table::new(&[
            &tr!("CNY"),
            &tr!(">purchases"),
            &tr!(">fees"),
            &tr!(">sales"),
            &tr!(">total"),
        ]);
        let mut sums = [0; 4];
        for bill in self.month.bills.iter().map(|draft| &draft.bill) {
            let amounts = amounts(bill);
            sums = std::array::from_fn(|column| sums[column] + amounts[column]);
            table.labeled(self.name(bill.participant), amounts.map(shown::yuan));
        }
        table.rule();
        table.labeled(tr!("total"), sums.map(shown::yuan));
        table
    }

    /// The park's energy balance and utility bill, for a node that reconciles no months.
    pub(crate) fn park_figures(&self) -> Vec<(String, String)> {
        let month = self.month;
        let status = &self.month.status;
        let rows = [
            (tr!("Main meter import"), status.imported.map(shown::energy)),
            (
                tr!("Net consumption of all points"),
                month.consumed.map(shown::energy),
            ),
            (tr!("Losses"), month.losses.map(shown::energy)),
            (
                tr!("Utility bill"),
                status
                    .utility_bill
                    .as_ref()
                    .map(|bill| shown::amount(bill.amount)),
            ),
            (
                tr!("Average resale price"),
                month.average_price.map(shown::unit_price),
            ),
        ];
        rows.into_iter()
            .filter_map(|(name, value)| Some((name, value?)))
            .collect()
    }

    /// The bills and whatever is wrong with them, without the reconciliation's balances.
    pub fn summary(&self) -> Document {
        let mut document = self.bills();
        if let Some(month) = self.reconciliation {
            let report = ReconciliationReport::new(month, self.names.clone());
            document.text(report.verdict());
            document.notes(report.bill_remarks());
            if let Some(shared) = &month.shared_energy {
                document.table(crate::shared_energy::table(shared));
            }
            let problems = report.problems(false);
            if !problems.is_empty() {
                document.push(Block::Fields(problems));
            }
            let excess = PeriodExcess::of(std::slice::from_ref(month));
            // Before the utility's bill is recorded, nobody expects an answer.
            let mut obstacles = month.overcharge.iter().flat_map(|it| &it.obstacles);
            let is_unclear = month.utility_bill.is_some() && obstacles.next().is_some();
            if let Some(excess) = excess.filter(|it| is_unclear || !it.tenants.is_empty()) {
                document.text(excess.sentence());
                if !excess.tenants.is_empty() {
                    document.table(excess.table(&|id| self.name(id)));
                    document.notes(excess.limits());
                }
                document.notes(excess.doubts().into_iter().filter(|_| is_unclear));
            }
        }
        self.checks(&mut document, false);
        document.notes([
            calculated(self.calculated_ms, self.offset),
            extent_text(&self.log),
        ]);
        document
    }

    fn bills(&self) -> Document {
        let status = &self.month.status;
        let mut document = Document::new(tr!("Draft bills for {}", status.month));
        document.text(stage(status, self.offset));
        if let [position] = self.positions {
            for own in &self.month.bills {
                document.heading(self.name(own.bill.participant));
                document.table(lines(&own.bill, self.month.share.is_some()));
            }
            document.push(Block::Figures(position_figures(position)));
        } else {
            document.table(self.totals());
            let mut lines = self.month.bills.iter().flat_map(|own| &own.bill.lines);
            if lines.any(|line| line.kind == LineKind::Fee) {
                document.text(tr!("Fees recur until a sheet or a lease changes them."));
            }
        }
        document
    }

    /// Without `has_notes`, the flags that are not warnings are only counted.
    fn checks(&self, document: &mut Document, has_notes: bool) {
        let has_commands =
            self.positions.len() > 1 && self.month.status.state != MonthState::Locked;
        document.heading(tr!("Items to check"));
        let all = self.month.flags.iter().zip(&self.findings);
        let (listed, omitted): (Vec<_>, Vec<_>) = all
            .filter(|(flag, _)| !is_reconciled(flag, self.reconciliation))
            .partition(|(flag, _)| has_notes || flag.is_warning() || self.positions.len() == 1);
        let failures = self.reconciliation.iter().flat_map(|it| it.failures());
        let mut failed: Vec<_> = failures.map(|it| it.code).collect();
        failed.dedup();
        let has_wrong_bill = self
            .reconciliation
            .is_some_and(|it| it.failed_bills().next().is_some());
        if has_wrong_bill {
            document.text(tr!(
                "warning: {0}: {1}",
                tr!("bill against its lease"),
                reconciliation::bill_remedy()
            ));
        }
        let has_excess = self
            .reconciliation
            .and_then(|it| it.overcharge.as_ref()?.overcharged().next())
            .is_some();
        if has_excess {
            document.text(tr!(
                "warning: {}",
                tr!("some tenants are charged above the limit, as listed above")
            ));
        }
        for text in &self.remarks {
            document.text(tr!("warning: {}", text));
        }
        if listed.is_empty()
            && omitted.is_empty()
            && failed.is_empty()
            && self.remarks.is_empty()
            && !has_wrong_bill
            && !has_excess
        {
            // Only the reconciliation compares the prices with the utility's bill.
            document.text(match self.reconciliation {
                Some(_) => tr!("No reading or price is missing or doubtful."),
                None => tr!("No reading is missing or doubtful."),
            });
        }
        for (code, month) in failed
            .into_iter()
            .zip(self.reconciliation.into_iter().cycle())
        {
            let (text, own_command) = remedy_in(month, code);
            document.text(tr!("warning: {0}: {1}", title(code), text));

            let flags = self.month.flags.iter().zip(&self.findings);
            let flags = flags.filter(|(flag, _)| check_of(flag) == Some(code));
            let mut commands = Vec::from_iter(flags.map(|(_, finding)| finding.mend.as_str()));
            commands.extend(own_command.filter(|_| commands.is_empty()));
            for command in commands.into_iter().filter(|_| has_commands) {
                document.push(Block::Command(format!("  {command}")));
            }
        }
        for (flag, finding) in listed {
            let what = match flag.participant {
                Some(id) => format!("[{}] {}", self.name(id), finding.what),
                None => finding.what.clone(),
            };
            document.text(if flag.is_warning() {
                tr!("warning: {}", what)
            } else {
                tr!("note: {}", what)
            });
            if has_commands && !self.month.is_shaped_gap(flag) {
                document.push(Block::Command(format!("  {}", finding.mend)));
            }
        }
        if !omitted.is_empty() {
            document.text(tr!(
                "Remarks on estimates and other details: {}",
                omitted.len()
            ));
        }
    }
}

impl Report for DraftReport<'_> {
    fn document(&self) -> Document {
        let mut document = self.bills();
        if let Some(month) = self.reconciliation {
            let average = self.month.average_price.map(shown::unit_price);
            document.notes(average.map(|price| tr!("Average resale price: {}", price)));
            ReconciliationReport::new(month, self.names.clone()).add_to(&mut document);
        } else if self.positions.len() != 1 {
            document.push(Block::Fields(self.park_figures()));
        }
        self.checks(&mut document, true);
        document.notes([
            calculated(self.calculated_ms, self.offset),
            extent_text(&self.log),
        ]);
        document
    }

    fn write_csv(&self, writer: &mut dyn Write) -> io::Result<()> {
        let mut file = csv::Writer::crlf(writer);
        file.row([
            "bill",
            "participant",
            "name",
            "purchases_cny",
            "fees_cny",
            "sales_cny",
            "total_cny",
        ])?;
        for bill in self.month.bills.iter().map(|draft| &draft.bill) {
            let id = bill.participant;
            let names = [bill.number(), id.to_string(), csv::text(&self.name(id))];
            file.row(
                names
                    .into_iter()
                    .chain(amounts(bill).map(|nano| shown::fixed(nano / 10_000_000, 2))),
            )?;
        }
        file.finish().map(drop)
    }
}

/// The check that a released flag repeats.
pub fn check_of(flag: &Flag) -> Option<CheckCode> {
    match flag.kind {
        FlagKind::Losses { .. } => Some(CheckCode::Losses),
        FlagKind::NightGeneration { .. } => Some(CheckCode::PlantYield),
        FlagKind::UtilityBillMismatch { .. } => Some(CheckCode::UtilityEnergy),
        _ => None,
    }
}

/// Whether a reconciliation already reports what a flag says.
pub fn is_reconciled(flag: &Flag, reconciliation: Option<&Reconciliation>) -> bool {
    reconciliation.is_some() && check_of(flag).is_some()
}

/// The account position and its parts, labeled the same everywhere.
pub(crate) fn position_figures(position: &Position) -> Vec<(String, String)> {
    vec![
        (
            tr!("Charges not posted yet"),
            shown::amount(position.unbilled),
        ),
        (
            tr!("Balance after unbilled charges"),
            shown::amount(position.position),
        ),
    ]
}

/// States when a draft or position was calculated.
pub fn calculated(time: Timestamp, offset: i16) -> String {
    tr!(
        "Unbilled charges are provisional, based on data up to {}.",
        moment::minute_text(time, offset)
    )
}

/// The lines and total of one bill, whose loss uplift `is_shared` energy or else a fixed rate.
pub fn lines(bill: &Bill, is_shared: bool) -> Table {
    let mut table = Table::new(&[
        &bill.month.to_string(),
        &tr!(">kWh"),
        &tr!(">price"),
        &tr!(">CNY"),
    ]);
    for line in &bill.lines {
        let energy = (line.energy.0 != 0).then(|| shown::kwh(line.energy.0.into()));
        let cells = [
            energy,
            line.price.map(shown::price),
            Some(shown::yuan(line.amount.0.into())),
        ];
        let name = match line.kind {
            LineKind::Losses if is_shared => tr!("Shared energy"),
            kind => line_name(kind),
        };
        table.labeled(name, cells.map(Option::unwrap_or_default));
    }
    table.rule();
    table.row([
        tr!("total"),
        String::new(),
        String::new(),
        shown::yuan(bill.total.0.into()),
    ]);
    table
}

fn amounts(bill: &Bill) -> [i128; 4] {
    [
        bill.purchases.gross,
        bill.fees.gross,
        bill.sales.gross,
        bill.total,
    ]
    .map(|sum| sum.0.into())
}
