//! Turns a landlord's monthly billing sheet into tenant lists, readings and amounts to compare.
//!
//! The lists and the readings go through the planners of any other file, which skip what is
//! recorded. A page or a command therefore converts the sheet again after each signature.

mod amounts;
mod answers;
mod charges;
mod checks;
mod fees;
mod list;
mod matching;
mod payers;
mod period;
mod registers;
mod step;
mod sums;
mod values;

use tr::tr;
use wattle_files::sheet::{BillingSheet, RowKind, SheetRole, SheetRow};
use wattle_formats::registration::{MeterId, Point};
use wattle_market::interval::{DeliveryInterval, LocalMonth};

use crate::plan::{Doubt, Refusal};
use crate::{Fields, Park, Records};
pub use amounts::SheetAmounts;
use answers::Answers;
pub(crate) use answers::is_lasting_answer;
use payers::PayerQuestion;
use period::SheetPeriod;
pub use step::{ListCheck, SheetStep};
use values::RowValues;

/// What a sheet means for a park.
#[derive(Debug)]
pub struct Conversion<'a> {
    /// Its rows, in their order.
    pub rows: Vec<ConvertedRow<'a>>,
    /// The hand-read meters for which it has no row, with their points. Main meters have none.
    pub missing: Vec<(MeterId, Option<&'a Point>)>,
    /// What suggests that it is misread.
    doubts: Vec<Doubt>,
    /// Remarks that need no answer.
    pub notes: Vec<String>,
    sheet: &'a BillingSheet,
    period: SheetPeriod,
    park: Park<'a>,
}

/// What one row stands for.
#[derive(Debug)]
pub struct ConvertedRow<'a> {
    /// Its cells.
    pub source: &'a SheetRow,
    /// How it relates to the registry.
    pub status: RowStatus,
    /// What its meter measures.
    pub kind: RowKind,
    /// Its registered meter.
    pub meter: Option<MeterId>,
    /// The answers that a menu offers.
    pub choices: Vec<RowChoice>,
    /// Why it cannot be used yet.
    pub problem: Option<String>,
    /// Remarks.
    pub notes: Vec<String>,
    /// The watt-hours between its two readings, with the ratio.
    pub energy: Option<i128>,
    /// The form that records its meter's replacement, if its readings suggest one.
    pub replacement: Option<Fields>,
    /// What is unclear about its payer.
    question: Option<PayerQuestion>,
    /// Whether an answer gives its meter another payer, from the meter's first day.
    is_reassigned: bool,
    /// Whether its previous reading is the first of a meter that replaced another.
    is_new_device: bool,
    /// The registered name of its tenant, or the name that a new one gets.
    tenant: String,
    /// The number that a new meter gets.
    asset: String,
    /// The point at which its tenant has the meter.
    point: Option<&'a Point>,
    answers: Answers,
    values: RowValues,
}

/// How a row relates to the registry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RowStatus {
    /// Its meter is registered for its tenant.
    Known,
    /// Its meter is not registered yet.
    New,
    /// Its meter passes to its tenant.
    Successor,
    /// Its meter has passed to somebody else during the month.
    Former,
    /// Its meter is registered for another name, and the user must say why.
    Renamed,
    /// It is not imported.
    Omitted,
}

/// One answer about a row.
#[derive(Debug, Clone)]
pub struct RowChoice {
    /// The import option that gives it. It is empty for what holds without an answer.
    pub option: String,
    /// Its name in the user's language.
    pub label: String,
    /// Whether it applies.
    pub is_chosen: bool,
}

impl ConvertedRow<'_> {
    /// Whether the user still has to answer something, or to correct a cell.
    pub fn needs_decision(&self) -> bool {
        self.problem.is_some()
    }

    /// The tenant who is billed for it.
    pub fn payer(&self) -> Option<&str> {
        (self.kind == RowKind::Tenant).then_some(&self.tenant)
    }

    /// What is unclear about its payer. Its choices answer that.
    pub fn question(&self) -> Option<&str> {
        self.question.as_ref().map(|question| &*question.text)
    }

    /// A new plant's rating in watts, as far as it is known. `None` for any other row.
    pub fn plant_rating(&self) -> Option<Option<u32>> {
        let rating = self.answers.rating_w.or(self.values.capacity_w);
        (self.status == RowStatus::New && self.kind == RowKind::Plant).then_some(rating)
    }

    /// A new tenancy's first interval, if the user gave one. `None` for any other row.
    pub fn move_in(&self) -> Option<Option<DeliveryInterval>> {
        let is_new = matches!(self.status, RowStatus::New | RowStatus::Successor);
        (is_new && !self.is_reassigned && self.kind == RowKind::Tenant).then_some(self.answers.from)
    }

    /// The import option that gives it an answer.
    pub fn option(&self, answer: &str) -> String {
        answers::option(self.source, answer)
    }

    /// Whether it has a meter that is registered, or can be.
    fn is_usable(&self) -> bool {
        self.problem.is_none() && self.status != RowStatus::Omitted
    }

    /// Whether registering it needs the registrar's own key.
    fn is_landlords_supply(&self) -> bool {
        matches!(
            self.kind,
            RowKind::Plant | RowKind::MainMeter | RowKind::MainExport
        )
    }
}

impl<'a> Conversion<'a> {
    /// Converts a sheet whose questions about columns are answered. A row whose payer is unclear
    /// is left out, and is among the [`Conversion::missing_facts`].
    ///
    /// # Errors
    /// If the park has no monthly bills, or none for the time of the readings.
    pub fn of(
        sheet: &'a BillingSheet,
        park: Park<'a>,
        records: &dyn Records,
    ) -> Result<Conversion<'a>, Refusal> {
        if park.registry.leases().is_none() {
            return Err(Refusal::new(
                tr!("a billing sheet needs the billing and lease rules"),
                "wattle registrar start".to_owned(),
            ));
        }

        let directory = matching::Directory::new(park, records);
        let period = SheetPeriod::of(sheet, &directory, park, records)?;
        let (rows, missing) = directory.match_rows(sheet, &period, records);
        let mut conversion = Conversion {
            rows,
            missing,
            doubts: Vec::new(),
            notes: Vec::new(),
            sheet,
            period,
            park,
        };
        registers::complete(&mut conversion, records);
        checks::add(&mut conversion, records);
        conversion.rows.iter_mut().for_each(payers::await_answer);
        Ok(conversion)
    }

    /// The columns and the payers that are unclear, with the options that state them.
    pub fn missing_facts(&self) -> Vec<Doubt> {
        let rows = self.rows.iter().filter_map(payers::missing_payer);
        let columns = checks::unclear_columns(self.sheet);
        columns
            .chain(rows)
            .chain(self.missing_reading_day())
            .collect()
    }

    /// The answers to the question which day a first sheet of February 28 means, if it is one.
    pub fn reading_days(&self) -> Vec<RowChoice> {
        let choice = |day| {
            let option = format!("reading-day={day}");
            Some(RowChoice {
                label: crate::upload::options::label(&option)?,
                option,
                is_chosen: self.sheet.reading_day == Some(day),
            })
        };
        let asked = [1, 28].into_iter().filter(|_| self.period.is_ambiguous);
        asked.filter_map(choice).collect()
    }

    /// That question, unless it is answered.
    pub fn missing_reading_day(&self) -> Option<Doubt> {
        (self.period.is_ambiguous && self.sheet.reading_day.is_none()).then(|| {
            let text = tr!(
                "February 28 is also the month's end. State when the meters are read: with {0} for \
                 the end of each month, or with {1} for each 28th",
                "--as reading-day=1",
                "--as reading-day=28"
            );
            Doubt::missing(crate::plan::DoubtCode::ReadingDay, text)
        })
    }

    /// The prices of the rows that have one for each band, as the option `--price` takes them.
    pub fn band_prices(&self) -> Option<String> {
        let mut rows = self.rows.iter().map(|row| row.source);
        let row =
            rows.find(|row| row.band_prices.len() > 1 && row.get(SheetRole::Price).is_none())?;
        let price = |(band, price): &(u8, String)| {
            let price = price.trim_end_matches('0').trim_end_matches('.');
            format!("{}={price}", SheetRole::CurrentBand(*band).word())
        };
        Some(Vec::from_iter(row.band_prices.iter().map(price)).join(","))
    }

    /// The month that it bills.
    pub fn month(&self) -> LocalMonth {
        self.period.month
    }

    /// When the meters were read. The end of a month is named by its last day.
    pub fn read_at_text(&self) -> String {
        self.period.text(self.park)
    }

    /// Whether the hours of use of some new meter decide its bill.
    pub fn asks_read_mode(&self) -> bool {
        self.rows.iter().any(list::needs_profile)
    }

    /// What the sheet says that each tenant pays, unless it only opens the park's first month.
    pub fn amounts(&self) -> Option<SheetAmounts> {
        (!self.period.is_opening).then(|| SheetAmounts::of(self))
    }
}
