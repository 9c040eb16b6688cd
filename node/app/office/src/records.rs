//! What planners look up, read from a ledger. The node serves these same values over HTTP.

mod bill_check;
mod changes;
mod notices;
mod proposal;
mod registers;
mod registry;
mod rehearsed;
mod status;
mod trial;
mod unapproved;

pub use bill_check::reconcile_drafts;
pub use changes::{ChangeInputs, ChangeLog, WEIGHTED_MONTHS};
pub use notices::Notices;
pub use proposal::{Drafter, Proposal, ProposedMonths};
pub use registers::registers_of;
pub use registry::{capacity, point_of, registry_of};
pub use rehearsed::{ParkBooks, Rehearsed};
pub(crate) use rehearsed::{books_of, registry_after};
pub use status::status_of;
pub use trial::{Drafting, trial};
pub use unapproved::reconcile_unapproved;

use std::sync::Mutex;

use wattle_client::api::{BillingStatus, ClosedMonth, DraftMonth, Extent, MeterRegisters};
use wattle_client::api::{ChangeReport, Declarations, RegisteredTariff};
use wattle_formats::browser::UnconfirmedDeposit;
use wattle_formats::event::{Action, Reading};
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{MeterId, ParticipantId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::LocalMonth;
use wattle_market::point::PointId;
use wattle_market::units::Money;
use wattle_reports::account::Customer;
use wattle_state::billing::Rehearsal;
use wattle_state::journal::AccountId;
use wattle_state::ledger::Ledger;

use crate::plan::Refusal;
use crate::plan::correction::{self, Archive, Correction, CorrectionPlan};
use crate::review::{Impact, Trial};
use crate::{Park, Period, Records};

/// The name of the thread on which a review drafts a copy of the state. Its panic resumes in the
/// thread that started it.
pub const TRIAL_THREAD: &str = "trial";

/// Calculations take turns, which bounds a node's memory and CPU use.
static CALCULATION_LOCK: Mutex<()> = Mutex::new(());

/// Answers the planners from a ledger, and from what only its log has.
pub struct LedgerRecords<'a> {
    /// Queries go to this unchanged ledger, because a rehearsal reopens a locked month.
    ledger: &'a Ledger,
    park: Park<'a>,
    rehearsal: Rehearsal,
    /// What the ledger's state does not have.
    pub log: LogInputs<'a>,
}

/// What a node knows beyond its ledger's state.
#[derive(Default)]
pub struct LogInputs<'a> {
    /// The closed months.
    pub closed: &'a [ClosedMonth],
    /// The accounts that were loaded.
    pub customers: &'a [Customer],
    /// The drafts that were calculated.
    pub drafts: &'a [DraftMonth],
    /// The log, if the effect of plans on the bills is to be calculated. That takes seconds.
    pub archive: Option<&'a dyn Archive>,
    /// Whether the archive serves only corrections, because the effect was already shown.
    pub omits_effect: bool,
    /// The payee's statement, if a payout is reviewed.
    pub statement: Option<&'a ChangeReport>,
    /// The ledger's own draft, and where to report the progress of a trial.
    pub drafting: Drafting<'a>,
    /// Looks up the registrar's declarations for a year.
    pub declarations: Option<&'a (dyn Fn(u16) -> Option<Declarations> + Sync)>,
}

impl<'a> LedgerRecords<'a> {
    /// The records of a ledger.
    pub fn new(ledger: &'a Ledger, park: Park<'a>, log: LogInputs<'a>) -> Self {
        LedgerRecords {
            ledger,
            park,
            rehearsal: Rehearsal::new(ledger.clone()),
            log,
        }
    }
}

impl LogInputs<'_> {
    /// For work that reads only the state, such as finding derived actions. No review that a person
    /// sees may do without the log.
    pub fn none() -> Self {
        LogInputs::default()
    }
}

impl Records for LedgerRecords<'_> {
    fn registers(&self, meter: MeterId, period: Period) -> Option<MeterRegisters> {
        registers_of((self.ledger.state(), Extent::default()), meter, period)
    }

    fn latest(&self, meter: MeterId) -> Option<Reading> {
        let (interval, register) = self.ledger.state().readings.latest(meter)?;
        Some(Reading { interval, register })
    }

    fn demand(&self, month: LocalMonth, point: PointId) -> Option<u32> {
        self.ledger.state().billing.demand(month, point)
    }

    fn closed_months(&self) -> Vec<ClosedMonth> {
        self.log.closed.to_vec()
    }

    fn draft(&self, month: LocalMonth) -> Option<DraftMonth> {
        self.log
            .drafts
            .iter()
            .find(|it| it.status.month == month)
            .cloned()
    }

    fn customer(&self, id: ParticipantId) -> Option<Customer> {
        self.log.customers.iter().find(|it| it.id == id).cloned()
    }

    fn keys(&self) -> Vec<(PublicKey, Role)> {
        let all = self.ledger.state().registry.keys().iter();
        all.map(|(key, record)| (*key, record.role)).collect()
    }

    fn meter_keys(&self) -> Vec<crate::MeterKey> {
        let all = self.ledger.state().registry.keys().iter();
        crate::MeterKey::among(
            all.map(|(key, own)| (own.added, *key, own.role, own.revoked.is_some())),
        )
    }

    fn billing(&self) -> Option<BillingStatus> {
        Some(status_of(self.ledger.state(), None, Extent::default()))
    }

    fn credit_limit(&self, id: ParticipantId) -> Option<Money> {
        let accounts = &self.ledger.state().accounts;
        Some(accounts.get(AccountId::Participant(id)).credit_limit)
    }

    fn unconfirmed_deposits(&self) -> Vec<UnconfirmedDeposit> {
        self.ledger.state().browsers.deposits().cloned().collect()
    }

    fn payee_statement(&self, _: ParticipantId) -> Option<ChangeReport> {
        self.log.statement.cloned()
    }

    fn declarations(&self, year: u16) -> Option<Declarations> {
        self.log.declarations?(year)
    }

    fn own_tariffs(&self) -> Option<Vec<RegisteredTariff>> {
        self.log.archive?.own_tariffs()
    }

    fn unconfirmed_notes(&self) -> Vec<UnconfirmedDeposit> {
        self.ledger.state().browsers.notes().cloned().collect()
    }

    fn correction(
        &self,
        new: &Correction,
        reason: &str,
    ) -> Option<Result<CorrectionPlan, Refusal>> {
        let Some(archive) = self.log.archive else {
            return correction::calculate_open(new, reason, self.park, self.ledger);
        };
        let _turn = CALCULATION_LOCK.lock();
        correction::calculate((new, reason), self.park, self, archive)
    }

    fn trial(&self, steps: &[(Role, &Action)], impact: Impact) -> Option<Trial> {
        let archive = self.log.archive.filter(|_| !self.log.omits_effect);
        let impact = archive.map_or(Impact::Routine, |_| impact);
        let needs_books = impact > Impact::Routine && ParkBooks::are_needed(self.park.registry);
        let books = archive.filter(|_| needs_books).and_then(Archive::books);
        let _turn = (impact > Impact::Routine).then(|| CALCULATION_LOCK.lock());
        Some(trial(
            self.ledger,
            self.park,
            self.ledger.state().clock().time,
            steps,
            impact,
            Drafting {
                books: books.as_ref(),
                ..self.log.drafting
            },
        ))
    }

    fn rehearse(&mut self, role: Role, action: &Action) -> Result<(), Rejection> {
        self.rehearsal.apply(role, action.clone())
    }
}
