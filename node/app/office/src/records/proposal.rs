//! The one draft that everybody sees: what the approval would bill.
//!
//! An approval first signs what follows from the month's inputs, the profiles of its gaps and its
//! shared energy. The proposal performs all of that on a copy of the park.

use std::borrow::Cow;

use wattle_client::api::{Draft, DraftMonth, DraftShare, MonthState, UnclosedMonth};
use wattle_formats::books::{Books, ResaleLimit};
use wattle_formats::event::Action;
use wattle_formats::record::SharedEnergy;
use wattle_reports::checks::{draft, reconciliation};
use wattle_state::State;
use wattle_state::billing::{self, MonthDraft, PeriodEnd};
use wattle_state::ledger::Ledger;

use super::Rehearsed;
use crate::plan::derive::{self, Derived};
use crate::plan::gap_profile::GapProfiles;
use crate::plan::shared_energy::{self, Awaited, Sharing};
use crate::{Park, Records};

/// The drafts of the unclosed months.
#[derive(Debug)]
pub struct Proposal {
    /// The bills, their flags, and the accounts after them.
    pub draft: Draft,
    /// The facts behind them.
    pub months: ProposedMonths,
    /// Whether every part of the oldest month's shared energy was measured.
    pub(super) is_share_measured: bool,
}

/// The facts of a proposal, with the unsigned actions that they presuppose.
#[derive(Debug, Default)]
pub struct ProposedMonths {
    /// The months, oldest first.
    pub drafts: Vec<MonthDraft>,
    pub(super) assumed: Vec<Action>,
}

/// Drafts a state. A caller can observe that work, or shorten it.
pub type Drafter<'a> = &'a mut dyn FnMut(&State) -> billing::Draft;

impl ProposedMonths {
    /// The park to which these facts belong, from a ledger and its books at the same entry.
    pub fn park<'a>(
        &self,
        ledger: &Ledger,
        park: Park<'a>,
        books: &'a Books,
        limit: ResaleLimit,
    ) -> Rehearsed<'a> {
        let mut copy = Rehearsed::on(ledger, park, Cow::Borrowed(books), limit);
        copy.perform(&self.assumed);
        copy
    }
}

impl Proposal {
    /// Drafts a park, and leaves the copy as the approval would. A second and a third draft are
    /// needed only for new profiles and for a new measurement of the shared energy.
    pub fn of(copy: &mut Rehearsed<'_>, drafter: Drafter<'_>) -> Proposal {
        let forecast = forecast_share(copy);
        Proposal::measuring(copy, derive::due, forecast, Awaited::AllMeters, drafter)
    }

    /// The oldest open month, as it will be when it has ended.
    pub(super) fn at_end(copy: &mut Rehearsed<'_>, status: &UnclosedMonth) -> Proposal {
        let awaited = match status.state {
            MonthState::Running => Awaited::HandReadMeters,
            _ => Awaited::AllMeters,
        };
        let time = copy.state().clock().time;
        copy.run_past(status.last.last_of_month(copy.park().offset()));

        let drafter: Drafter<'_> = &mut |state| state.clone().into_draft_through(status.month);
        let mut proposal = Proposal::measuring(copy, derive::due, None, awaited, drafter);
        proposal.draft.calculated_ms = time;
        proposal
    }

    pub(super) fn measuring(
        copy: &mut Rehearsed<'_>,
        derived: fn(Park<'_>, &dyn Records) -> Vec<Derived>,
        forecast: Option<DraftShare>,
        awaited: Awaited,
        drafter: Drafter<'_>,
    ) -> Proposal {
        let known = copy.actions.len();
        let mut calculate = |copy: &Rehearsed<'_>| {
            let drafted = drafter(copy.state());
            let log = copy.park().registry.log;
            (draft::review(copy.state(), &drafted, log), drafted.months)
        };

        let due = derived(copy.park(), &copy.records());
        copy.perform(due.iter().flat_map(|it| &it.actions));
        let latest = forecast.map(|it| it.shared).or(latest_share(copy.park()));
        assume_rate(copy, latest, &|it| it.state == MonthState::Running);
        let (mut draft, mut drafts) = calculate(copy);

        let profiles = GapProfiles::of(&draft.months, &[], copy.park(), &copy.records()).due;
        if copy.perform(profiles.iter().flat_map(|it| &it.actions)) {
            (draft, drafts) = calculate(copy);
        }

        // A measurement does not depend on any rate, so one draft serves all months.
        let before = copy.actions.len();
        let mut shares = Vec::from_iter(forecast);
        let mut is_share_measured = false;
        for month in &draft.months {
            let is_open = month.status.state == MonthState::Open;
            if !is_open && month.status.state != MonthState::Waiting {
                continue;
            }

            let sharing = measure(copy, month, &drafts, awaited);
            let is_measured = sharing.as_ref().is_some_and(|it| it.is_measured);
            if !is_open && !is_measured {
                break;
            }
            is_share_measured |= is_open && is_measured;
            let share = sharing.as_ref();
            shares.extend(share.map(|it| it.of_draft(month, awaited, copy.park())));
            let update = shared_energy::update(month, share, copy.park());
            copy.perform(update.iter().flat_map(|it| &it.actions));
        }

        let own = |month| shares.iter().find(|it| it.shared.month == month).copied();
        let latest = forecast.map(|it| it.shared).or(latest_share(copy.park()));
        assume_rate(copy, latest, &|it| own(it.month).is_none());
        if copy.actions.len() > before {
            (draft, drafts) = calculate(copy);
        }

        for month in &mut draft.months {
            let status = &month.status;
            month.share = own(status.month).or_else(|| share_of(status, latest, copy.park()));
        }
        let assumed = copy.actions[known..].to_vec();
        Proposal {
            draft,
            months: ProposedMonths { drafts, assumed },
            is_share_measured,
        }
    }
}

fn measure(
    copy: &Rehearsed<'_>,
    month: &DraftMonth,
    drafts: &[MonthDraft],
    awaited: Awaited,
) -> Option<Sharing> {
    copy.park().registry.sharing_rule(month.status.month)?;
    let through = &drafts[..drafts.partition_point(|it| it.month <= month.status.month)];
    let mut reconciled = reconciliation::drafted(copy.books(), copy.state(), through).pop()?;
    reconciled.apply_limit(copy.limit());
    shared_energy::sharing(month, &reconciled, awaited, copy.park())
}

/// The share of a running month whose round of readings is complete, as its notices have it.
fn forecast_share(copy: &Rehearsed<'_>) -> Option<DraftShare> {
    let state = copy.state();
    let park = copy.park();
    let status = draft::unclosed_months(state).into_iter().next()?;
    let month = (status.first, status.last.last_of_month(park.offset()));
    let meters = state.registry.meters().iter();
    let periods = meters.filter_map(|(_, meter)| state.meter_period(meter, month));
    let ends = Vec::from_iter(periods.map(|period| period.end));
    let is_read = ends.contains(&PeriodEnd::Reading) && !ends.contains(&PeriodEnd::Substitute);
    if status.state != MonthState::Running || !is_read || !shared_energy::shares(&status, park) {
        return None;
    }

    let ended = Proposal::at_end(&mut copy.clone(), &status);
    ended
        .draft
        .months
        .first()?
        .share
        .filter(|_| ended.is_share_measured)
}

fn latest_share(park: Park<'_>) -> Option<SharedEnergy> {
    let recorded = park.registry.shared_energy().iter().copied();
    recorded
        .filter(|it| !it.is_withdrawal())
        .max_by_key(|it| it.month)
}

/// Whether a month shares energy, but cannot be approved yet.
fn awaits_measurement(status: &UnclosedMonth, park: Park<'_>) -> bool {
    matches!(status.state, MonthState::Running | MonthState::Waiting)
        && shared_energy::shares(status, park)
}

/// Gives some of those months the latest rate.
fn assume_rate(
    copy: &mut Rehearsed<'_>,
    latest: Option<SharedEnergy>,
    is_meant: &dyn Fn(&UnclosedMonth) -> bool,
) {
    let Some(latest) = latest else { return };
    for status in draft::unclosed_months(copy.state()) {
        if is_meant(&status) && awaits_measurement(&status, copy.park()) {
            let actions = shared_energy::set_rate(&status, latest.rate_bp(), copy.park());
            copy.perform(&actions);
        }
    }
}

/// The share of a month that this proposal has not measured.
fn share_of(
    status: &UnclosedMonth,
    latest: Option<SharedEnergy>,
    park: Park<'_>,
) -> Option<DraftShare> {
    let is_provisional = awaits_measurement(status, park);
    let recorded = || shared_energy::applied_in(status, park);
    Some(DraftShare {
        shared: if is_provisional { latest } else { recorded() }?,
        balance: park.registry.loss_balance_of(status.month),
        is_provisional,
    })
}
