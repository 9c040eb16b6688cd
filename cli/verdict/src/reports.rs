//! Typed reports on an export, each stating what it is based on.

pub mod carbon;
pub mod deliveries;
pub mod factors;
pub mod green;
pub mod matched;
mod observed;
pub mod surveillance;
mod usage;

use serde::Serialize;
use tr::tr;
use wattle_analysis::opening::Opening;
use wattle_formats::export::{EntriesError, Source};
use wattle_formats::hash::Hash;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_reports::checks::reconciliation::Accounts;
use wattle_state::ledger::Ledger;
use wattle_verify::Verified;
use wattle_verify::coverage::Coverage;
use wattle_words::document::{Block, Document};
use wattle_words::message;
use wattle_words::{csv, moment, shown};

use crate::coverage;

/// The end of a period for which no end was requested.
pub const OPEN_END: DeliveryInterval = DeliveryInterval(u64::MAX);

/// The warning on everything that was read with `--trust`.
pub fn not_verified() -> String {
    tr!("NOT VERIFIED: --trust skips verification, so these figures may be fabricated.")
}

/// The accounts of the months in a period. Without a verified `ledger`, only closed months have
/// one, and only main meters that were read at a month's ends count.
fn accounts(
    opening: &Opening<'_>,
    ledger: Option<&Ledger>,
    period: [DeliveryInterval; 2],
) -> Result<Accounts, EntriesError> {
    let offset = opening.ledger.genesis().body().utc_offset_minutes;
    let [first, last] = period.map(|at| LocalMonth::of(at, offset));
    let state = ledger.unwrap_or(&opening.ledger).state();
    let books = opening.books()?;
    let mut accounts = Accounts::new(&books, state, opening.drafted_months(), first..=last);

    // A cut can start within a month, of which a report then covers only a part.
    let start = opening.complete_from().settlements;
    let mut cut = books.closes().filter(|it| it.period.0 < start);
    if let Some(cut) = cut.next().filter(|_| opening.ledger.size() > 1) {
        accounts.months.retain(|it| it.month != cut.month);
    }
    Ok(accounts)
}

/// The identity of an export.
#[derive(Debug, Clone, Serialize)]
pub struct ExportIdentity {
    /// The park's name.
    pub park: String,
    /// The log's origin.
    pub log: String,
    /// The number of entries.
    pub size: u64,
    /// The root hash.
    pub root: Hash,
    /// SHA-256 of the policy that verified it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub policy: Option<Hash>,
    /// The number of initial entries that were never replayed.
    pub unchecked: u64,
}

/// What a report is based on.
#[derive(Debug, Clone, Serialize)]
pub struct Basis {
    /// Whether the export passed verification.
    pub verified: bool,
    /// The export.
    pub about: ExportIdentity,
    /// The data of the reported period.
    pub coverage: Coverage,
    /// The park's offset from UTC, in minutes.
    #[serde(skip)]
    pub offset: i16,
}

impl Basis {
    /// The basis of a report on an inclusive period. `verified` has the hash of the policy and the
    /// result, if the export was verified.
    ///
    /// # Errors
    /// If the export cannot be read.
    pub fn read(
        source: &dyn Source,
        period: (DeliveryInterval, DeliveryInterval),
        verified: Option<(Hash, &Verified)>,
    ) -> Result<Basis, EntriesError> {
        Basis::of(&Opening::read(source)?, period, verified)
    }

    /// Like `read`, for an open export, including any draft.
    ///
    /// # Errors
    /// If the export cannot be read.
    pub fn of(
        opening: &Opening<'_>,
        (from, to): (DeliveryInterval, DeliveryInterval),
        verified: Option<(Hash, &Verified)>,
    ) -> Result<Basis, EntriesError> {
        let checkpoint = opening.checkpoint()?;
        let mut coverage = opening.coverage((from, to))?;
        let (policy, result) = verified.unzip();
        if let Some(state) = result.and_then(|result| Some(result.ledger.as_ref()?.state())) {
            let is_over = to == OPEN_END || to < state.clock().next_settlement;
            coverage.conclude(
                state,
                is_over && opening.missing_readings().is_none_or(|it| it.from <= to),
            );
        }
        let park = opening.ledger.genesis().body();
        let identity = ExportIdentity {
            park: park.name.clone(),
            log: checkpoint.origin().to_owned(),
            size: checkpoint.size(),
            root: *checkpoint.root(),
            policy,
            unchecked: result.map_or(checkpoint.size(), |result| result.report.unchecked),
        };
        Ok(Basis {
            verified: result.is_some_and(|result| result.report.is_ok()),
            about: identity,
            coverage,
            offset: park.utc_offset_minutes,
        })
    }

    /// Creates a document in which this basis precedes the content, and its limits follow.
    pub fn document(&self, title: String, content: impl FnOnce(&mut Document)) -> Document {
        let mut document = Document::new(title);
        let about = &self.about;
        let status = if self.verified {
            tr!("The export passed verification.")
        } else {
            not_verified()
        };
        document.push(Block::Banner(status.clone(), self.verified));
        let mut rows = vec![
            (message!("about.park"), about.park.clone()),
            (message!("about.ledger"), about.log.clone()),
            (
                message!("about.size"),
                message!("about.size-value", about.size),
            ),
            (message!("about.root"), about.root.to_string()),
        ];
        rows.extend(
            about
                .policy
                .map(|hash| (message!("about.policy"), hash.to_string())),
        );
        rows.extend(coverage::rows(&self.coverage, about.unchecked, self.offset));
        document.push(Block::Fields(rows));
        content(&mut document);
        coverage::add_limits(&mut document);
        document.signature(&message!("report.signed", about.root, status));
        document
    }

    /// The columns that end every CSV row, so that a detached file still states its basis.
    const COLUMNS: [&str; 4] = ["verified", "settlement", "complete_up_to", "estimated_bp"];

    fn fields(&self) -> [String; 4] {
        let coverage = &self.coverage;
        let time = coverage
            .complete_up_to
            .map(|time| moment::time_text(time, self.offset));
        [
            self.verified.to_string(),
            format!("{:?}", coverage.stage).to_lowercase(),
            time.unwrap_or_default(),
            csv::optional(shown::share(coverage.estimated_lines, coverage.lines)),
        ]
    }
}
