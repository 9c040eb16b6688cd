//! Arguments of `wattle billing`.

use std::path::PathBuf;

use clap::{ArgGroup, Args as ClapArgs, Subcommand, ValueEnum};
use tr::tr;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, Price, WattHours};
use wattle_office::plan::tenants::ReadMode;
use wattle_words::amount::{self, percent};

use crate::shared::arguments::time_argument::Moment;
use crate::shared::changes::review::Consent;
use crate::shared::changes::review::ReviewArgs;
use crate::shared::client::park::WhoArgs;
use crate::shared::terminal::doubts::Yes;
use crate::shared::terminal::output::{PageFormat, ReportFormat};

#[derive(Debug, Subcommand)]
pub(crate) enum BillingCommand {
    /// Show the stage of each unclosed month and what awaits a signature
    Status,
    /// Import your own monthly billing sheet, and compare its amounts with the bills
    ///
    /// New rows are registered, and then the readings are recorded. Repeating it is safe.
    Sheet(SheetArgs),
    /// Calculate draft bills on current readings and check them
    Draft(DraftArgs),
    /// Review the draft and approve it; the month closes 72 hours later
    Approve {
        /// Billing month [default: the oldest unclosed month]
        #[arg(long, value_parser = wattle_words::moment::month)]
        month: Option<LocalMonth>,
        /// Reason to record for all warnings, or CODE=TEXT for those with one code; repeatable
        #[arg(long = "reason", value_name = "TEXT")]
        reasons: Vec<String>,
        #[command(flatten)]
        consent: Consent,
    },
    /// Withdraw an approval to correct the month before it closes
    Withdraw {
        /// Billing month [default: the oldest unclosed month]
        #[arg(long, value_parser = wattle_words::moment::month)]
        month: Option<LocalMonth>,
    },
    #[command(flatten)]
    Documents(super::documents::args::DocumentCommand),
    /// Show a departing tenant's closing statement and refundable balance
    Closing {
        #[command(flatten)]
        who: WhoArgs,
        /// Output format
        #[arg(long, value_enum, default_value_t = PageFormat::Text)]
        format: PageFormat,
        #[command(flatten)]
        yes: Yes,
    },
    /// Issue, list and reverse debit and credit notes
    #[command(subcommand)]
    Note(NoteCommand),
    /// List the corrections, notes and disputes that affect your bills
    Corrections(WhoArgs),
    /// Record an objection to a bill or note, for the office and the regulator, or answer one
    Dispute {
        /// Billing month, such as 2026-07
        #[arg(long, value_parser = wattle_words::moment::month)]
        #[arg(required_unless_present = "answer")]
        month: Option<LocalMonth>,
        /// Note number
        #[arg(long, value_name = "NUMBER")]
        note: Option<u64>,
        /// Answer the dispute with this number, as the treasurer
        #[arg(long, value_name = "NUMBER", conflicts_with_all = ["month", "note"])]
        answer: Option<u64>,
        /// What you object to, or the answer
        #[arg(long)]
        reason: String,
    },
    /// Show or set the loss uplift, average-price resale and the VAT rate of fees
    Terms(TermsArgs),
    /// Show or set the payment code and phone number on bills
    PaymentCode(super::payment_code::PaymentCodeArgs),
    /// Show or choose the common areas and losses that the tenants share
    ///
    /// Each month's approval then divides their measured energy among the tenants, in proportion to
    /// their use. Some regions forbid this.
    Share(ShareArgs),
    /// Print a closed month's one-page notice, which names no tenant
    Notice {
        /// Billing month [default: the latest closed month]
        #[arg(long, value_parser = wattle_words::moment::month)]
        month: Option<LocalMonth>,
        /// Output format
        #[arg(long, value_enum, default_value_t = PageFormat::Text)]
        format: PageFormat,
    },
}

#[derive(Debug, ClapArgs)]
pub(crate) struct SheetArgs {
    /// CSV, XLS or XLSX file with one row for each meter
    pub(crate) file: PathBuf,
    /// Answer about the file, such as column:NAME=ROLE, row:NAME=KIND or date=DATE; repeatable
    #[arg(long = "as", value_name = "WORD")]
    pub(crate) words: Vec<String>,
    /// Hours of new tenants who have one register and no price: day-shift, night-shift, flat or
    /// interval
    #[arg(long, value_name = "MODE", default_value = "day-shift")]
    pub(crate) read: ReadMode,
    /// Replace recorded readings that differ; tenants and the regulator see this reason
    #[arg(long, value_name = "REASON")]
    pub(crate) replace: Option<String>,
    #[command(flatten)]
    pub(crate) consent: Consent,
}

#[derive(Debug, ClapArgs)]
pub(crate) struct DraftArgs {
    /// Billing month [default: the oldest unclosed month]
    #[arg(long, value_parser = wattle_words::moment::month)]
    pub(crate) month: Option<LocalMonth>,
    #[command(flatten)]
    pub(crate) who: WhoArgs,
    /// Output format
    #[arg(long, value_enum, default_value_t = ReportFormat::Text)]
    pub(crate) format: ReportFormat,
    /// Compare with your own spreadsheet, which has the columns participant and amount, and
    /// optionally energy, demand charge and fee
    #[arg(long, value_name = "FILE", conflicts_with_all = ["export", "participant"])]
    pub(crate) compare: Option<PathBuf>,
    /// File format hint, such as encoding=gb18030 or sheet=NAME; repeatable
    #[arg(long = "as", value_name = "WORD", requires = "compare")]
    pub(crate) words: Vec<String>,
    /// Calculate offline from this export
    #[arg(long, value_name = "DIR", requires = "policy")]
    pub(crate) export: Option<PathBuf>,
    /// Trust policy (C2SP tlog-policy) pinned when the park was initialized
    #[arg(long, value_name = "FILE", requires = "export")]
    pub(crate) policy: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum NoteCommand {
    /// Issue a note for an agreed amount, a late fee or a write-off
    ///
    /// The treasurer signs it. If registrar.pem is in the data directory, it is countersigned and
    /// posted at once.
    Issue(NoteArgs),
    /// Cancel a posted note with an opposite one
    Reverse {
        /// Note number
        number: u64,
        /// The reason, which tenants and the regulator see
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        consent: Consent,
    },
    /// Discard a pending note
    Cancel {
        /// Entry of the pending note
        entry: u64,
    },
    /// List posted and pending notes with their lines
    List {
        #[command(flatten)]
        who: WhoArgs,
        /// Output format
        #[arg(long, value_enum, default_value_t = PageFormat::Text)]
        format: PageFormat,
    },
}

#[derive(Debug, ClapArgs)]
#[command(group = ArgGroup::new("amount").required(true))]
pub(crate) struct NoteArgs {
    /// Participant's name or ID
    #[arg(long, value_name = "NAME|ID")]
    pub(crate) participant: String,
    /// Closed month, such as 2026-07
    #[arg(long, value_parser = wattle_words::moment::month)]
    pub(crate) month: LocalMonth,
    /// Amount to charge, including VAT
    #[arg(long, value_name = "CNY", value_parser = amount::money, group = "amount")]
    pub(crate) debit: Option<Money>,
    /// Amount to refund, including VAT
    #[arg(long, value_name = "CNY", value_parser = amount::money, group = "amount")]
    pub(crate) credit: Option<Money>,
    /// What the note is for
    #[arg(long, value_enum, default_value_t = NoteKind::Adjustment)]
    pub(crate) kind: NoteKind,
    /// Energy charged or refunded
    #[arg(long, value_parser = amount::energy, default_value = "0Wh")]
    pub(crate) energy: WattHours,
    /// VAT rate included [default: the month's rate, or 0 for a write-off]
    #[arg(long, value_name = "PERCENT", value_parser = percent)]
    pub(crate) vat: Option<u32>,
    /// The reason, which tenants and the regulator see
    #[arg(long)]
    pub(crate) reason: String,
    /// Supporting document, whose SHA-256 hash is recorded
    #[arg(long, value_name = "FILE")]
    pub(crate) evidence: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) consent: Consent,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum NoteKind {
    Adjustment,
    Fee,
    LateFee,
    WriteOff,
}

#[derive(Debug, ClapArgs)]
pub(crate) struct TermsArgs {
    /// Uplift on grid energy for distribution losses, such as 4%
    #[arg(long, value_name = "PERCENT", value_parser = percent, conflicts_with = "average_uplift")]
    pub(crate) loss_uplift: Option<u32>,
    /// Resell at the utility bill's average price plus this uplift
    #[arg(long, value_name = "PERCENT", value_parser = percent, requires = "ceiling")]
    pub(crate) average_uplift: Option<u32>,
    /// Highest resale price, in CNY/kWh
    #[arg(long, value_name = "PRICE", value_parser = amount::price, requires = "average_uplift")]
    pub(crate) ceiling: Option<Price>,
    /// Price until the utility bill is recorded [default: the current average retail price]
    #[arg(long, value_name = "PRICE", value_parser = amount::price, requires = "average_uplift")]
    pub(crate) provisional: Option<Price>,
    /// End average-price resale and return to the tariffs
    #[arg(long, conflicts_with = "average_uplift")]
    pub(crate) by_tariff: bool,
    /// VAT rate included in fixed fees, such as 6%
    #[arg(long, value_name = "PERCENT", value_parser = percent)]
    pub(crate) fee_vat: Option<u32>,
    /// Highest uplift allowed locally. The default follows a secondary source on Shanghai's 2021
    /// resale price rules; confirm the current rule
    #[arg(long, value_name = "PERCENT", value_parser = percent, default_value = "10%")]
    pub(crate) limit: u32,
    /// Start of a month [default: the next billing month]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,
    #[command(flatten)]
    pub(crate) review: ReviewArgs,
}

#[derive(Debug, ClapArgs)]
#[command(group(ArgGroup::new("rule").multiple(true)))]
pub(crate) struct ShareArgs {
    /// The landlord's metering point that supplies a common area; repeatable
    #[arg(long = "point", value_name = "POINT", group = "rule")]
    pub(crate) points: Vec<u32>,
    /// Also share the losses between the main meter and all other meters
    #[arg(long, group = "rule")]
    pub(crate) losses: bool,
    /// End the sharing
    #[arg(long, group = "rule", conflicts_with_all = ["points", "losses"])]
    pub(crate) off: bool,
    /// First month [default: the oldest month that is not approved]
    #[arg(long, value_parser = wattle_words::moment::month, requires = "rule")]
    pub(crate) month: Option<LocalMonth>,
    #[command(flatten)]
    pub(crate) consent: Consent,
}

#[derive(Debug, Subcommand)]
pub(crate) enum ContractCommand {
    /// Offer your plant's output to other tenants, or correct its contract
    ///
    /// The offer replaces the plant's current contract once all old and new buyers accept it. The
    /// registrar must also accept a start in the past.
    Offer(OfferArgs),
    /// Accept an offer as a buyer, or its past start or wheeling charge as the registrar
    Accept {
        /// Contract ID
        id: u64,
        #[command(flatten)]
        consent: Consent,
    },
    /// Give notice, or withdraw or decline an offer
    End {
        /// Contract ID
        id: u64,
        /// The buyer whose supply ends, or the plant for all buyers [default: your point]
        #[arg(long)]
        point: Option<u32>,
    },
    /// List contracts and offers
    List(WhoArgs),
}

#[derive(Debug, ClapArgs)]
#[command(group = ArgGroup::new("pricing").required(true))]
pub(crate) struct OfferArgs {
    /// The plant's metering point [default: your point]
    #[arg(long, value_name = "POINT")]
    pub(crate) plant: Option<u32>,
    /// A buyer's name or point ID; repeatable. Weights, as in bakery=60, fix the shares; otherwise
    /// they follow use
    #[arg(long, value_name = "NAME|POINT[=WEIGHT]", value_parser = buyer, required = true)]
    pub(crate) buyer: Vec<(String, Option<u32>)>,
    /// Fixed price, in CNY/kWh
    #[arg(long, value_parser = amount::price, group = "pricing")]
    pub(crate) price: Option<Price>,
    /// Price as a share of the buyer's retail price, in percent
    #[arg(long, value_name = "PERCENT", value_parser = percent, group = "pricing")]
    pub(crate) tariff_share: Option<u32>,
    /// Reduced wheeling charge, which the registrar must accept
    #[arg(long, value_name = "PRICE", value_parser = amount::price)]
    pub(crate) wheeling: Option<Price>,
    /// Start of supply, which can be in an open month [default: the next open interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,
    /// End of the term [default: after 20 years]
    #[arg(long, value_name = "TIME")]
    pub(crate) until: Option<Moment>,
    /// Notice period, days
    #[arg(long, value_name = "DAYS", default_value_t = 30)]
    pub(crate) notice_days: u16,
    #[command(flatten)]
    pub(crate) consent: Consent,
}

fn buyer(text: &str) -> Result<(String, Option<u32>), String> {
    let parsed = || match text.rsplit_once('=') {
        Some((buyer, weight)) => Some((buyer.to_owned(), Some(weight.parse().ok()?))),
        None => Some((text.to_owned(), None)),
    };
    parsed().ok_or_else(|| {
        tr!("expected a name or point ID with an optional weight, such as bakery=60")
    })
}
