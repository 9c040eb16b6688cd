//! What an office browser may sign if the registrar's grant has a note limit: notes up to that
//! amount, and leases and loss uplifts within bounds.

use crate::{State, ensure};
use wattle_formats::bill::Note;
use wattle_formats::browser::{Authority, BrowserKey, BrowserLimits, Permission};
use wattle_formats::edition::NOTE_LIMITS;
use wattle_formats::event::Action;
use wattle_formats::lease::Lease;
use wattle_formats::limits::{BROWSER_DEMAND_PRICE_MAX, BROWSER_LOSS_BP_MAX};
use wattle_formats::registration::Role;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::resale::BillingTerms;
use wattle_market::units::Money;

impl State {
    /// Records when edition 8 starts, so that existing grants gain no new permissions.
    pub(crate) fn start_note_limits(&mut self) {
        let now = self.clock().time;
        if self
            .browsers
            .active(now)
            .any(|browser| browser.participant.is_none())
        {
            self.browsers.note_limits_from.insert((), now);
        }
    }

    /// Whether a grant was made after edition 8 was recorded.
    pub fn knows_note_limits(&self, grant: &Authority) -> bool {
        let from = self.browsers.note_limits_from.get(&());
        self.registry.members().edition() >= NOTE_LIMITS
            && from.is_none_or(|from| grant.granted > *from)
    }

    /// The limits of the registrar's current grant, if they include a note limit.
    pub(crate) fn note_limits<'a>(&self, browser: &'a BrowserKey) -> Option<&'a BrowserLimits> {
        let mut grants = browser.current(self.clock().time);
        let grant =
            grants.find(|grant| grant.role == Role::Registrar && self.knows_note_limits(grant))?;
        Some(&grant.terms.limits).filter(|limits| limits.event_amount > Money::ZERO)
    }

    /// Whether a browser could countersign all of these notes in one event today.
    pub fn permits_notes<'a>(
        &self,
        browser: &BrowserKey,
        notes: impl IntoIterator<Item = &'a Note>,
    ) -> bool {
        let value = notes.into_iter().map(size).sum();
        self.note_limits(browser).is_some_and(|limits| {
            limits.permissions.contains(&Permission::Tenancies)
                && self.check_note_value(limits, value).is_ok()
        })
    }

    /// Checks the amounts in an action, and returns what each item adds to the day's notes.
    pub(super) fn check_note_limit(
        &self,
        limits: &BrowserLimits,
        action: &Action,
    ) -> Result<Vec<i128>, Rejection> {
        match action.backdated().as_ref().unwrap_or(action) {
            Action::CountersignNotes(events) => {
                let pending = |event| self.billing.pending_note(event).map_or(0, size);
                let values = Vec::from_iter(events.iter().copied().map(pending));
                self.check_note_value(limits, values.iter().sum())?;
                return Ok(values);
            }
            Action::IssueNote(note) => ensure(
                size(note) <= limits.event_amount.0.into(),
                Rejection::BrowserEventLimit,
            )?,
            Action::SetLease {
                point,
                from,
                lease: Some(lease),
            } => self.check_lease_bounds(limits, *point, *from, lease)?,
            Action::SetBillingTerms { from, terms } => self.check_loss_uplift(*from, terms)?,
            _ => {}
        }
        Ok(Vec::new())
    }

    pub(super) fn count_notes(&mut self, value: Money) {
        let total = Money(self.todays_notes().0.saturating_add(value.0));
        let day = self.local_day();
        self.browsers.note_total.insert((), (day, total));
    }

    fn todays_notes(&self) -> Money {
        let total = self.browsers.note_total.get(&());
        let today = total.filter(|(day, _)| *day == self.local_day());
        today.map_or(Money::ZERO, |(_, amount)| *amount)
    }

    fn check_note_value(&self, limits: &BrowserLimits, value: i128) -> Result<(), Rejection> {
        ensure(
            value <= limits.event_amount.0.into(),
            Rejection::BrowserEventLimit,
        )?;
        ensure(
            value == 0 || value + i128::from(self.todays_notes().0) <= limits.day_amount.0.into(),
            Rejection::BrowserDayLimit,
        )
    }

    /// Checks a lease against the browser's limits. An existing term above a limit may be kept, so
    /// that a large tenant's price can still be changed.
    fn check_lease_bounds(
        &self,
        limits: &BrowserLimits,
        point: PointId,
        from: DeliveryInterval,
        new: &Lease,
    ) -> Result<(), Rejection> {
        let Some(point) = self.registry.points().get(&point) else {
            return Ok(());
        };
        let old = self.registry.lease_of(point, from);
        ensure(
            new.fee <= old.fee.max(Some(limits.event_amount)),
            Rejection::BrowserEventLimit,
        )?;
        ensure(
            new.demand_price <= old.demand_price.max(Some(BROWSER_DEMAND_PRICE_MAX))
                && new.loss_bp <= old.loss_bp.max(Some(BROWSER_LOSS_BP_MAX)),
            Rejection::BrowserPriceLimit,
        )
    }

    /// Of the billing terms, only the loss uplift may change.
    fn check_loss_uplift(
        &self,
        from: DeliveryInterval,
        new: &BillingTerms,
    ) -> Result<(), Rejection> {
        let old = self.registry.billing_terms_at(from);
        let loss_bp = new.loss_bp;
        ensure(
            *new == BillingTerms { loss_bp, ..old },
            Rejection::NotAllowed,
        )?;
        ensure(
            loss_bp <= old.loss_bp.max(BROWSER_LOSS_BP_MAX),
            Rejection::BrowserPriceLimit,
        )
    }
}

/// A note's absolute total, so that debits and credits count alike. The note may not have been
/// validated yet.
fn size(note: &Note) -> i128 {
    let amounts = note.lines.iter().map(|line| i128::from(line.amount.0));
    amounts.sum::<i128>().abs()
}
