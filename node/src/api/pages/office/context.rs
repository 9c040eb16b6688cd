//! An authorized office request with a copy of the ledger, so that it works off the event loop.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::extract::{FromRequestParts, RawQuery, State};
use axum::http::request::Parts;
use tokio::runtime::Handle;
use wattle_client::api::{
    BillingStatus, ClosedMonth, Declarations, MonthState, RegisteredTariff, Registry,
};
use wattle_formats::bill::Note;
use wattle_formats::books::Reconciliation;
use wattle_formats::browser::BrowserKey;
use wattle_formats::event::Action;
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::ITEMS_MAX;
use wattle_market::interval::DeliveryInterval;
use wattle_office::checklist::Month;
use wattle_office::entry::{CheckedForm, task};
use wattle_office::plan::Refusal;
use wattle_office::plan::correction::{Archive, Pricing};
use wattle_office::records::{
    Drafting, LedgerRecords, LogInputs, Notices, ParkBooks, ProposedMonths,
};
use wattle_office::{Fields, Park};
use wattle_pages::frame::{Content, Part};
use wattle_pages::office::draft::Drafted;
use wattle_reports::account::Customer;
use wattle_state::ledger::Ledger;
use wattle_words::language::within;

use super::Page;
use crate::api::access::{AuthenticatedReader, Reader};
use crate::api::draft::Need;
use crate::api::failure::{Deadline, Failure, calculate};
use crate::api::pages::{asked::PageContext, render_page};
use crate::api::{
    Api, billing, books, changes, corrections, declarations, draft, months, reconciliation,
    registry,
};

/// What a meter reader's phone may open. The first page leads it to the second.
const ROUND_PATHS: [&str; 5] = [
    "/office",
    "/office/meters",
    "/office/meters/preview",
    "/office/meters/read",
    "/office/meters/demand",
];

pub(super) struct OfficeContext {
    /// Whether a meter reader asks, who must see no amount.
    pub(super) is_round: bool,
    pub(super) api: Api,
    pub(super) asked: PageContext,
    pub(super) key: PublicKey,
    pub(super) fields: Fields,
    pub(super) ledger: Ledger,
    pub(super) status: BillingStatus,
    pub(super) closed: Vec<ClosedMonth>,
    registry: Registry,
    /// Empty unless [`OfficeContext::with_accounts`] has loaded them.
    pub(super) accounts: Vec<Customer>,
    /// The node's draft of exactly this ledger, if it had one when the work began.
    drafted: Option<Arc<ProposedMonths>>,
    report_progress: Box<dyn Fn(u8) + Send + Sync>,
    /// It blocks, as the lookups of the archive do.
    find_declarations: Box<dyn Fn(u16) -> Option<Declarations> + Send + Sync>,
    deadline: Deadline,
}

impl FromRequestParts<Api> for OfficeContext {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<OfficeContext, Failure> {
        let AuthenticatedReader(key, reader) =
            AuthenticatedReader::from_request_parts(parts, api).await?;
        let is_round = reader == Reader::Round;
        if !(is_round && ROUND_PATHS.contains(&parts.uri.path())) {
            reader.check_office()?;
        }

        let Ok(asked) = PageContext::from_request_parts(parts, api).await;
        let shared = api.clone();
        let (ledger, registry) = api
            .ask(move |view| (view.ledger().clone(), registry::registry_of(&shared, view)))
            .await?;
        let status = billing::status(State(api.clone()), Reader::Office, RawQuery(None))
            .await?
            .0;
        let closed = months::closed_months(api, reader).await?.months;
        let fields = Fields::decode(parts.uri.query().unwrap_or_default().as_bytes());
        let drafts = Arc::clone(&api.drafts);
        let node = api.clone();
        let find_declarations = move |year| {
            let found = declarations::of_year(&node, year, None);
            Handle::current().block_on(found).ok()
        };
        Ok(OfficeContext {
            is_round,
            api: api.clone(),
            asked,
            key,
            fields,
            ledger,
            status,
            closed,
            registry,
            accounts: Vec::new(),
            drafted: None,
            report_progress: Box::new(move |it| drafts.review_percent.store(it, Ordering::Relaxed)),
            find_declarations: Box::new(find_declarations),
            deadline: parts.extensions.get().cloned().unwrap_or_default(),
        })
    }
}

impl OfficeContext {
    pub(super) fn park(&self) -> Park<'_> {
        Park {
            genesis: &self.api.genesis,
            registry: &self.registry,
            now: DeliveryInterval::containing(self.ledger.state().clock().time),
        }
    }

    pub(super) fn month(&self) -> Month<'_> {
        Month::select(
            self.fields.parse("month"),
            &self.status,
            &self.closed,
            self.park(),
        )
    }

    /// The effect on the bills is calculated for a form's review, and not again when it is signed.
    pub(super) fn records(&self) -> LedgerRecords<'_> {
        let step = self.fields.get("step");
        let has_archive = matches!(step, Some("review" | "sign")) && !self.is_round;
        let log = LogInputs {
            closed: &self.closed,
            customers: &self.accounts,
            // Drafts and statements take seconds, so only the forms that need them add them.
            drafts: &[],
            statement: None,
            archive: has_archive.then_some(self),
            omits_effect: step == Some("sign"),
            drafting: Drafting {
                books: None,
                unchanged: self.drafted.as_deref(),
                progress: Some(&*self.report_progress),
            },
            declarations: Some(&*self.find_declarations),
        };
        LedgerRecords::new(&self.ledger, self.park(), log)
    }

    /// The same for a file's preview, which has no steps.
    pub(super) fn records_with_effect(&self) -> LedgerRecords<'_> {
        let mut records = self.records();
        if !self.is_round {
            records.log.archive = Some(self);
            records.log.omits_effect = false;
        }
        records
    }

    pub(super) async fn customers(&self) -> Result<Vec<Customer>, Failure> {
        let ids = self.registry.participants.iter().map(|it| it.id).collect();
        let date = (self.park().today(), self.park().offset());
        let all = months::accounts(&self.api, ids).await?;
        Ok(all
            .into_iter()
            .map(|it| Customer::new(it, &self.registry, date))
            .collect())
    }

    /// The accounts with the bills of approved months, whose notices ask for payment.
    pub(super) async fn debtors(&self) -> Result<Vec<Customer>, Failure> {
        let mut customers = self.customers().await?;
        if self.month().unclosed.is_some_and(|month| month.approved)
            && let Drafted::Ready(draft) = self.month_draft(20).await?
        {
            for customer in &mut customers {
                customer.add_approved(&draft, self.park().today());
            }
        }
        Ok(customers)
    }

    /// Lets planners look up accounts.
    pub(super) async fn with_accounts(mut self) -> Result<OfficeContext, Failure> {
        self.accounts = self.customers().await?;
        Ok(self)
    }

    /// A task's form. What this browser may not sign goes on the waiting list.
    pub(super) fn task(
        &self,
        fields: &Fields,
        mut records: LedgerRecords<'_>,
    ) -> Option<CheckedForm> {
        let mut form = task::check(fields, self.park(), &mut records)?;
        let actions = form.reviewed().map_or(&[][..], |it| it.actions());
        let notes = actions.iter().filter_map(|action| match action {
            Action::IssueNote(note) => Some(note),
            _ => None,
        });
        // A browser issues only the notes that it can also countersign, all in one event.
        let state = self.ledger.state();
        let may_post = notes.clone().count() <= ITEMS_MAX
            && self
                .browser()
                .is_some_and(|it| state.permits_notes(it, notes));
        form.delegate(&|it| self.permits(it) && (may_post || !matches!(it, Action::IssueNote(_))));
        Some(form)
    }

    /// The payment notices. It blocks, as the lookups of the archive do.
    pub(super) fn notices(&self) -> Result<Result<Arc<Notices>, Refusal>, Failure> {
        draft::notices(&self.api, &self.ledger, self.park())
    }

    /// The key's grants. A full key that has signed in has none.
    pub(super) fn browser(&self) -> Option<&BrowserKey> {
        self.ledger.state().browsers.get(&self.key)
    }

    pub(super) fn permits(&self, action: &Action) -> bool {
        self.browser()
            .is_none_or(|it| self.ledger.state().permits(it, action))
    }

    /// Each attempt waits for under a second. A page that reloads itself passes on `entries`,
    /// because a busy park's draft never includes the very latest entry.
    pub(super) async fn draft(&self, attempts: u32) -> Result<Drafted, Failure> {
        self.draft_for(attempts, Need::Exact).await
    }

    /// The same for a page that shows only the selected month.
    pub(super) async fn month_draft(&self, attempts: u32) -> Result<Drafted, Failure> {
        let need = match self.month().unclosed.map(|month| month.state) {
            Some(MonthState::Running) => Need::Exact,
            _ => Need::EndedMonths,
        };
        self.draft_for(attempts, need).await
    }

    async fn draft_for(&self, attempts: u32, need: Need) -> Result<Drafted, Failure> {
        if self.month().unclosed.is_none() {
            return Ok(Drafted::Unavailable);
        }
        let entries = self
            .fields
            .parse("entries")
            .unwrap_or(self.status.log.committed);
        for _ in 0..attempts {
            let response = draft::response(&self.api, None, Some(entries), need).await?;
            if !response.pending {
                return Ok(response.draft.map_or(Drafted::Unavailable, Drafted::Ready));
            }
        }
        Ok(Drafted::Pending(entries))
    }

    /// The reconciliation of the selected month, from the same draft as the rest of the page.
    pub(super) async fn reconciliation(
        &self,
        drafted: &Drafted,
    ) -> Result<Option<Reconciliation>, Failure> {
        let entries = match drafted {
            Drafted::Ready(draft) => Some(draft.log.committed),
            Drafted::Unavailable if self.month().closed.is_some() => None,
            Drafted::Pending(_) | Drafted::Unavailable => return Ok(None),
        };
        Ok(
            reconciliation::response(&self.api, self.month().month, entries)
                .await?
                .reconciliation,
        )
    }

    /// Works on a blocking thread, in the user's language. A timeout would not stop that thread, so
    /// there is none.
    pub(super) async fn work(
        mut self,
        work: impl FnOnce(&OfficeContext) -> Page + Send + 'static,
    ) -> Page {
        self.deadline.lift();
        self.drafted = draft::months_at(&self.api, self.ledger.size());

        calculate(move || within(self.asked.language, || work(&self))).await?
    }

    /// Renders a page, unless its subject does not exist.
    pub(super) async fn page(
        self,
        content: impl FnOnce(&OfficeContext) -> Option<Content> + Send + 'static,
    ) -> Page {
        self.work(|context| {
            let content = content(context).ok_or_else(not_found)?;
            Ok(render_page(
                &context.api,
                &context.asked,
                Part::Mine,
                || content,
            ))
        })
        .await
    }
}

pub(super) fn not_found() -> Failure {
    Failure::not_found("the item was not found; choose it from the office's lists")
}

/// The lookups block, so they belong in [`OfficeContext::work`].
impl Archive for OfficeContext {
    fn posted_notes(&self) -> Option<Vec<(Option<u64>, Note)>> {
        let all = billing::corrections(State(self.api.clone()), Reader::Office, RawQuery(None));
        let notes = Handle::current().block_on(all).ok()?.0.notes;
        Some(notes.into_iter().map(|it| (it.event, it.note)).collect())
    }

    fn inputs(&self, evidence: Hash) -> Option<Vec<u8>> {
        Handle::current()
            .block_on(corrections::inputs_of(&self.api, evidence))
            .ok()
    }

    /// A page does not replay the log for a state that the node has not kept.
    fn recalculate(&self, pricing: &mut Pricing) -> Option<Result<Ledger, Refusal>> {
        for month in pricing.months() {
            let locked = Handle::current().block_on(corrections::locked_ledger(&self.api, month));
            if let Err(refusal) = pricing.add_month(month, *locked.ok()??) {
                return Some(Err(refusal));
            }
        }
        Some(Ok(self.ledger.clone()))
    }

    fn books(&self) -> Option<ParkBooks> {
        Handle::current()
            .block_on(books::park_books(&self.api))
            .ok()
    }

    fn own_tariffs(&self) -> Option<Vec<RegisteredTariff>> {
        Handle::current()
            .block_on(changes::own_tariffs(&self.api))
            .ok()
    }
}
