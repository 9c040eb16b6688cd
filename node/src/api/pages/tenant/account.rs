//! The data that a tenant's Home, Energy and Bills pages share.

use wattle_client::api::{Draft, Invoice, Position, RegisteredPoint, Registry, SettledLine};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::units::Money;
use wattle_office::plan::documents::{self, Detail};
use wattle_office::{Park, price_basis};
use wattle_pages::frame::Content;
use wattle_pages::tenant::{Stage, with_draft_time, with_price_basis};
use wattle_reports::account::Customer;
use wattle_reports::balance::AccountSummary;
use wattle_reports::invoice::Bill;
use wattle_reports::trading;
use wattle_reports::usage::{Period, Span, Usage};
use wattle_words::date::Date;

use crate::api::Api;
use crate::api::bill_usage::LoggedUsage;
use crate::api::draft::with_drafts;
use crate::api::draft::{OwnDraft, is_latest, own_draft};
use crate::api::failure::Failure;
use crate::api::months::invoices_of;
use crate::api::private::balance_of;
use crate::api::registry;
use crate::api::usage::Source;

pub(in crate::api::pages) struct Account {
    pub(super) source: Source,
    pub(super) registry: Registry,
    pub(super) customer: Customer,
    pub(super) draft: Option<Draft>,
    /// Whether the draft is still being calculated.
    pub(super) is_pending: bool,
    pub(super) today: Date,
    now: DeliveryInterval,
    /// The last settled interval.
    pub(super) settled: DeliveryInterval,
    /// The first interval that awaits final settlement.
    open: Option<DeliveryInterval>,
}

impl Account {
    /// Loads the account. A page about a closed `period` needs no draft.
    pub(in crate::api::pages) async fn load(
        api: &Api,
        id: ParticipantId,
        period: Option<Period>,
    ) -> Result<Account, Failure> {
        let registry = registry::of_tenant(api, id).await?;
        let offset = api.genesis.body().utc_offset_minutes;
        let asked = api.ask(move |view| {
            let state = view.ledger().state();
            let open = state.runs.course().map(|course| course.month);
            (state.clock().time, state.clock().next_settlement, open)
        });
        let (time, unsettled, open) = asked.await?;
        let own = if period.is_none_or(|period| open <= Some(period.last)) {
            own_draft(api, id).await?
        } else {
            OwnDraft::default()
        };
        let today = Date::of(time, offset);
        Ok(Account {
            source: Source {
                api: api.clone(),
                participant: id,
                draft: own.intervals,
            },
            customer: Customer::new(invoices_of(api, id).await?, &registry, (today, offset)),
            registry,
            draft: own.draft,
            is_pending: own.is_pending,
            today,
            now: DeliveryInterval::containing(time),
            settled: unsettled.minus(1),
            open,
        })
    }

    /// The settled lines of a period, with the draft's changes.
    pub(in crate::api::pages) async fn lines(
        &self,
        range: IntervalRange,
    ) -> Result<Vec<SettledLine>, Failure> {
        let IntervalRange {
            mut first, last, ..
        } = range;
        let offset = self.source.api.genesis.body().utc_offset_minutes;
        let mut lines = Vec::new();
        while first <= last.min(self.settled) {
            let end = Period::of(Span::Day, first, offset).last.min(last);
            let day = self.source.settled(IntervalRange::new(first, end)).await?;
            lines.extend(day.into_iter().map(|it| it.line));
            first = end.next();
        }
        Ok(lines)
    }

    /// The balance and what is due. It needs an account that was loaded with its draft.
    pub(in crate::api::pages) async fn summary(&self) -> Result<AccountSummary, Failure> {
        let mut posted = balance_of(&self.source.api, self.customer.id).await?;
        let position = self.position(posted.balance).await?;
        Ok(documents::balance(
            &self.customer,
            position,
            &mut posted,
            self.park(),
        ))
    }

    /// The draft's position at a later balance, unless final settlement has overtaken the draft.
    pub(in crate::api::pages) async fn position(
        &self,
        balance: Money,
    ) -> Result<Option<Position>, Failure> {
        let Some(draft) = &self.draft else {
            return Ok(None);
        };
        let position = draft.position(self.customer.id);
        if is_latest(&self.source.api, draft).await? {
            return Ok(position.map(|position| position.with_balance(balance)));
        }
        Ok(position)
    }

    /// Counts the bills of approved months as due, as the office's lists do.
    pub(in crate::api::pages) fn add_approved(&mut self) {
        if let Some(draft) = &self.draft {
            self.customer.add_approved(draft, self.today);
        }
    }

    /// The tenant's past, present and future points.
    pub(super) fn points(&self) -> impl Iterator<Item = &RegisteredPoint> {
        self.registry
            .points
            .iter()
            .filter(|it| it.point.participant == self.customer.id)
    }

    /// The settled part of the tenancy. It ends before it starts if there is none.
    pub(super) fn tenancy(&self) -> IntervalRange {
        let first = self.points().map(|it| it.point.from).min();
        let ends = self
            .points()
            .map(|it| it.until.map_or(self.settled, |until| until.minus(1)));
        IntervalRange::new(
            first.unwrap_or(self.settled.next()),
            ends.max().unwrap_or(self.settled).min(self.settled),
        )
    }

    /// The latest period that can have data.
    pub(super) fn latest(&self, span: Span) -> Period {
        self.source.period(span, self.tenancy().last)
    }

    pub(super) fn stage(&self, period: Period) -> Stage {
        match (self.open, &self.source.draft) {
            (Some(open), Some(_)) if open <= period.last => Stage::Draft,
            (Some(open), None) if open <= period.last => Stage::Initial,
            _ => Stage::Final,
        }
    }

    /// Whether an interval is on an itemized bill, which can also be disputed.
    pub(super) fn is_itemized(&self, at: DeliveryInterval) -> bool {
        self.registry
            .billing
            .as_ref()
            .is_some_and(|it| it.from <= at)
    }

    /// Adds what is provisional about a page: the prices of its period, and the draft's time.
    pub(super) fn provisional_remarks(
        &self,
        period: Period,
    ) -> impl FnOnce(Content) -> Content + use<> {
        let time = self.draft.as_ref().map(|draft| draft.calculated_ms);
        let park = self.park();
        let offset = park.offset();

        let month = period.month();
        let is_closed = self
            .customer
            .invoices
            .invoices
            .iter()
            .any(|invoice| invoice.month >= month);
        let basis =
            (!is_closed).then(|| price_basis::of_bills(Some(self.customer.id), month, park));
        move |content| {
            let content = with_price_basis(content, basis.unwrap_or_default(), month);
            with_draft_time(content, time, offset)
        }
    }

    fn park(&self) -> Park<'_> {
        Park {
            genesis: &self.source.api.genesis,
            registry: &self.registry,
            now: self.now,
        }
    }

    /// All invoices, followed by the drafts.
    pub(super) fn invoices(&self) -> Vec<Invoice> {
        with_drafts(&self.customer.invoices.invoices, self.draft.as_ref())
    }

    /// A period compared with the one before it. `None` if its totals are not ready.
    pub(super) async fn usage(&self, period: Period) -> Result<Option<Usage>, Failure> {
        let range = IntervalRange::new(
            period.previous().first.max(self.tenancy().first),
            period.last.min(self.settled),
        );
        Ok(self
            .source
            .restated(period.span, range)
            .await?
            .map(|(mut totals, _)| {
                // A backdated move-out leaves empty settlements behind.
                let end = self.tenancy().last;
                totals.retain(|it| it.day.first <= end || !it.charges.is_empty());
                let offset = self.source.api.genesis.body().utc_offset_minutes;
                trading::assess(
                    &mut totals,
                    self.customer.id,
                    &self.invoices(),
                    &self.registry,
                    offset,
                );
                Usage::new(period, &totals)
                    .with_bands(&self.registry, self.customer.id)
                    .with_billed_demand(&self.invoices())
            }))
    }

    /// A month's bill, or else its draft.
    pub(super) async fn bill(&self, month: Period) -> Result<Option<Bill>, Failure> {
        let park = Park {
            genesis: &self.source.api.genesis,
            registry: &self.registry,
            now: month.first,
        };
        let usage = LoggedUsage(&self.source.api);
        let own = std::slice::from_ref(&self.customer);
        let draft = self.draft.as_ref();
        Ok(
            documents::bills(own, month.month(), draft, Detail::Days, &usage, park)
                .await?
                .pop(),
        )
    }
}
