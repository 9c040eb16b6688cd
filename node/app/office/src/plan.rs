//! The planners: one for each task that ends in a signature.
//!
//! A planner takes a typed request and returns a [`Plan`]: the request as it was understood, and
//! the actions to sign. It raises only the doubts that need the request itself. Those about the
//! values in the actions belong in [`crate::review`], which every plan passes before it is signed.

pub mod adoption;
pub mod approval;
pub(crate) mod band_check;
pub mod contract;
pub mod correction;
pub mod credit;
pub mod demand;
pub mod demand_line;
pub mod derive;
pub mod dispute;
pub mod documents;
pub mod factor;
mod feed_in;
pub mod gap_profile;
pub(crate) mod history;
pub mod hours;
pub mod import;
pub mod lease;
pub mod meter_change;
pub mod note;
pub mod order;
pub mod pass_on;
pub mod payment;
pub mod payment_options;
pub mod payout;
pub mod plant;
pub mod plant_terms;
pub mod pool;
pub mod prices;
pub mod reading;
pub mod reading_rule;
pub mod replacement;
pub mod shared_energy;
pub mod tenancy;
pub mod tenants;
pub mod utility_bill;
pub mod utility_lines;

pub use history::{Usage, interval_energies};

use serde::Serialize;
use wattle_formats::event::Action;
use wattle_formats::registration::MeterId;
use wattle_formats::rejection::Rejection;
use wattle_words::language::translated;

/// What a request would do.
#[derive(Debug, Clone, Default)]
pub struct Plan {
    /// The request as it was understood and its consequence, as labeled values.
    pub preview: Vec<(String, String)>,
    /// Missing facts, probable mistakes and notes.
    pub doubts: Vec<Doubt>,
    /// Remarks that need no answer.
    pub notes: Vec<String>,
    /// Why the ledger is expected to reject the actions.
    pub obstacle: Option<Refusal>,
    /// The actions to sign, in order.
    pub actions: Vec<Action>,
    /// The doubts that the request has already answered, such as by `--again`.
    pub answered: Vec<DoubtCode>,
    /// The highest uplift that is allowed locally, in basis points, unless it is the usual one.
    pub uplift_limit_bp: Option<u32>,
    /// The inputs from which a correction's notes follow. They are reviewed, but never signed.
    pub(crate) corrected_inputs: Vec<Action>,
    /// The actions that were added because they follow from the others.
    pub(crate) derived: Vec<derive::Derived>,
    /// The note that a trade is compared with another month's prices.
    pub(crate) price_note: Option<String>,
}

/// Something about a request that its signer must state, confirm or know.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Doubt {
    /// Its stable name.
    pub code: DoubtCode,
    /// What looks wrong, in the user's language.
    pub text: String,
    /// What it demands of the signer.
    pub kind: DoubtKind,
    /// The meter whose values it concerns, if any.
    #[serde(skip)]
    pub meter: Option<MeterId>,
}

/// What a doubt demands, from the least to the most. It is the same in a terminal, a script and a
/// page.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum DoubtKind {
    /// It is shown, and never asked about.
    Note,
    /// A probable mistake, which stops the request until it is confirmed.
    Mistake,
    /// A fact is missing. The request is refused until that is stated.
    Missing,
}

impl DoubtKind {
    /// The name in snake case.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// A probable mistake under some condition, and otherwise a note.
    pub(crate) fn mistake_if(is_probable: bool) -> DoubtKind {
        if is_probable {
            DoubtKind::Mistake
        } else {
            DoubtKind::Note
        }
    }
}

/// What doubts are about. Their names never change (docs/reference/doubts.md).
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, Serialize, strum::IntoStaticStr, strum::VariantArray,
)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum DoubtCode {
    /// Daily use is several times that of the previous period.
    UseJump,
    /// Daily use is a fraction of that of the previous period.
    UseDrop,
    /// Time-of-use registers do not fit the meter or its total.
    BandMismatch,
    /// Time-of-use registers are missing.
    BandsMissing,
    /// A time-of-use register is below its previous reading.
    BandDecrease,
    /// A maximum demand cannot be entered.
    DemandNotEntered,
    /// The tenant recently paid the same amount.
    SimilarPayment,
    /// Another payment has the same reference.
    RepeatedReference,
    /// A payment is far above the debt.
    PaymentAboveDebt,
    /// A payment is dated more than a year ago.
    OldPayment,
    /// A utility bill's energy differs from the park's meters.
    UtilityEnergy,
    /// A utility bill's average price is implausible.
    UtilityPrice,
    /// A utility bill differs from the main meter's energy at tariff prices.
    UtilityAmount,
    /// A price looks mistyped.
    ImplausiblePrice,
    /// New prices change the order of a tariff's periods.
    PriceOrder,
    /// An uplift on the utility's price exceeds the legal limit.
    UpliftAboveLimit,
    /// A bid is many times the grid price.
    BidTooHigh,
    /// An offer is a fraction of the feed-in price.
    OfferTooLow,
    /// An identical note exists.
    RepeatedNote,
    /// A write-off exceeds the debt.
    WriteOffAboveDebt,
    /// An earlier note may already compensate for the error.
    NoteNotDeducted,
    /// The draft has unresolved warnings.
    DraftWarnings,
    /// A check of the month's reconciliation failed.
    FailedChecks,
    /// A lease's average price has not been calculated from the month's utility bill.
    AverageNotPriced,
    /// A correction builds on one whose notes are not countersigned.
    PendingCorrection,
    /// Both a fixed or average price and a demand price recover the utility's demand charge.
    DemandPaidTwice,
    /// A transformer ratio changes several times over.
    RatioJump,
    /// A limit for the surplus pool is many times the grid price.
    PoolLimitTooHigh,
    /// A tenant's details return to a bank account that was replaced.
    EarlierBankAccount,
    /// A time-of-use register advanced, although the meter has no hours in that band.
    BandWithoutHours,
    /// A change to the month that is being approved still waits for its signature.
    UnsignedChange,
    /// A month is billed at a table of prices that was set for an earlier one.
    OldPrices,
    /// The utility paid another price for exports than the park's feed-in price.
    FeedInPrice,
    /// Recording a new edition changes draft bills.
    UpgradeChangesBills,
    /// A file replaces recorded values.
    ValuesDiffer,
    /// A hand-read meter is read after its tenant left, but not at the move-out.
    MoveOutUnread,
    /// A meter starts at zero, so its whole display is billed.
    OpeningAtZero,
    /// A maximum demand is below the mean power of its period.
    DemandBelowMean,
    /// A browser changed a payee's bill, and its amount is probably wrong.
    PayoutAfterChange,
    /// More certificates would be registered for sale than the plant exported.
    UnitsAboveExport,
    /// A plant's rating is far above its connection's.
    RatingAboveConnection,
    /// A restated emission factor is implausible, or belongs to a year without energy.
    ImplausibleFactor,
    /// A sheet states other energy than its readings would bill.
    StatedEnergy,
    /// A new meter's point has a meter of the same kind, which may be the same device.
    SecondMeter,
    /// The register that a gateway reads does not continue a listed meter's readings.
    OtherDevice,
    /// An offer exceeds the energy that its point is likely to have.
    OfferAboveSurplus,
    /// A capacity charge would be divided by ratings that nobody stated.
    AssumedCapacity,
    /// The park's prices would override a plant's own feed-in price.
    OwnFeedInOverridden,
    /// A billing sheet's row does not make clear who pays for it.
    RowPayer,
    /// A guess leaves a billing sheet's column of numbers unbilled.
    ColumnRole,
    /// A first billing sheet of February 28 does not show on which day the park reads.
    ReadingDay,
    /// A hand-read sub-meter was not read when its parent changed hands.
    HandoverUnread,
    /// An order or a contract would trade while nobody has stated the retail prices.
    UnstatedPrices,
    /// The energy in a utility bill's bands does not fit their hours.
    MisplacedEnergy,
    /// Losses are to be shared, although nothing can measure them.
    UnmeasuredLosses,
    /// A gateway's meter is too large to be wired directly, but has no transformer ratio.
    RatioMissing,
    /// A gateway's meter was replaced or has restarted its count.
    MeterRestart,
    /// A meter's key is revoked although the meter has just reported.
    GatewayActive,
    /// The billing of a point's meters would begin at different times.
    PartialOpening,
    /// An earlier order for the same interval seemed to fail, but counts.
    UnconfirmedOrder,
}

impl DoubtCode {
    /// The name in snake case.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl Doubt {
    pub(crate) fn new(kind: DoubtKind, code: DoubtCode, text: String) -> Doubt {
        Doubt {
            code,
            text,
            kind,
            meter: None,
        }
    }

    /// A missing fact. The text names the flag or the field that states it.
    pub(crate) fn missing(code: DoubtCode, text: String) -> Doubt {
        Doubt::new(DoubtKind::Missing, code, text)
    }

    pub(crate) fn mistake(code: DoubtCode, text: String) -> Doubt {
        Doubt::new(DoubtKind::Mistake, code, text)
    }

    pub(crate) fn of_meter(self, meter: MeterId) -> Doubt {
        let meter = Some(meter);
        Doubt { meter, ..self }
    }
}

/// Why a request cannot be carried out.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// What is wrong.
    pub what: String,
    /// What to do on the command line, unless `what` says it.
    pub remedy: Option<String>,
    /// The ledger rule that it breaks, if any.
    pub rule: Option<Rejection>,
    /// The missing facts that `what` lists, if that is why it is refused.
    pub missing: Vec<Doubt>,
}

impl Refusal {
    pub(crate) fn new(what: String, remedy: String) -> Refusal {
        Refusal::from(what).with_remedy(remedy)
    }

    /// What is wrong and what to do, for a page. A page has no flags, so it leaves out a remedy
    /// that only adds one to the user's command.
    pub fn page_text(&self) -> String {
        let what = self.what.trim_end_matches(['.', '。']);
        match &self.remedy {
            Some(command) if command.starts_with("wattle ") => {
                tr::tr!("{0}; in a terminal, run: {1}", what, command)
            }
            Some(remedy) if !remedy.contains("--") => tr::tr!("{0}; {1}", what, remedy),
            _ => self.what.clone(),
        }
    }

    /// Prefixes it with a file's line.
    pub(crate) fn on_line(self, line: u64) -> Refusal {
        let what = format!("{}: {}", tr::tr!("line {}", line), self.what);
        Refusal { what, ..self }
    }

    pub(crate) fn with_remedy(self, remedy: String) -> Refusal {
        Refusal {
            remedy: Some(remedy),
            ..self
        }
    }
}

impl From<String> for Refusal {
    fn from(what: String) -> Refusal {
        Refusal {
            what,
            remedy: None,
            rule: None,
            missing: Vec::new(),
        }
    }
}

impl From<Rejection> for Refusal {
    fn from(rule: Rejection) -> Refusal {
        Refusal {
            rule: Some(rule),
            ..Refusal::from(translated(rule.sentence()))
        }
    }
}

impl Plan {
    /// A plan that only signs some actions.
    pub fn of(actions: impl IntoIterator<Item = Action>) -> Plan {
        Plan {
            actions: actions.into_iter().collect(),
            ..Plan::default()
        }
    }

    /// Appends the rows, doubts and actions of another plan.
    pub fn append(&mut self, other: Plan) {
        self.preview.extend(other.preview);
        self.doubts.extend(other.doubts);
        self.notes.extend(other.notes);
        self.obstacle = self.obstacle.take().or(other.obstacle);
        self.actions.extend(other.actions);
        self.answered.extend(other.answered);
        self.derived.extend(other.derived);
        self.corrected_inputs.extend(other.corrected_inputs);
    }

    /// Adds the doubts that are neither answered nor known. A tenant list raises its leases' doubts
    /// itself, in order to prefix them with their lines.
    pub(crate) fn raise(&mut self, doubts: impl IntoIterator<Item = Doubt>) {
        for doubt in doubts {
            let is_same =
                |known: &Doubt| known.code == doubt.code && known.text.ends_with(&doubt.text);
            if !self.answered.contains(&doubt.code) && !self.doubts.iter().any(is_same) {
                self.doubts.push(doubt);
            }
        }
    }

    pub(crate) fn note(&mut self, text: String) {
        if !self.notes.contains(&text) {
            self.notes.push(text);
        }
    }

    pub(crate) fn show(&mut self, label: String, value: impl ToString) {
        self.preview.push((label, value.to_string()));
    }
}

#[cfg(test)]
mod tests {
    use strum::VariantArray as _;

    #[test]
    fn reference_page_lists_every_review_warning_code() {
        let page = include_str!("../../../../docs/reference/doubts.md");
        let rows = page
            .lines()
            .filter_map(|line| line.strip_prefix("| `")?.split('`').next());
        let codes = super::DoubtCode::VARIANTS.iter().map(|code| code.name());
        assert_eq!(rows.collect::<Vec<_>>(), codes.collect::<Vec<_>>());
    }
}
