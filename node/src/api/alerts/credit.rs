//! Each account's position and its average cost over the unclosed months.

use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::units::Money;
use wattle_ordered::{Map, Set};
use wattle_reports::alerts::Credit;
use wattle_reports::checks::draft::is_available;
use wattle_reports::daily::Measure;
use wattle_state::State;
use wattle_state::journal::AccountId;
use wattle_words::moment;

use crate::api::days::days_of;
use crate::api::failure::Failure;
use crate::api::{Api, draft};

pub(super) struct Accounts {
    pub(super) credits: Map<ParticipantId, Credit>,
    /// False while the draft is pending, so that unbilled charges are missing.
    pub(super) is_known: bool,
    /// The size of the ledger.
    pub(super) entries: u64,
}

/// How long a participant's funds will last.
pub(in crate::api) async fn credit_of(api: &Api, id: ParticipantId) -> Result<Credit, Failure> {
    draft::request(api, None).await?;
    Ok(accounts(api, Some(id))
        .await?
        .credits
        .remove(&id)
        .unwrap_or_default())
}

pub(super) async fn accounts(api: &Api, only: Option<ParticipantId>) -> Result<Accounts, Failure> {
    let shared = api.clone();
    let asked = api.ask(move |view| {
        let state = view.ledger().state();
        let ids = state.registry.participants().iter().map(|(id, _)| *id);
        let ids = ids.filter(|id| only.is_none_or(|only| only == *id));
        let accounts = ids.map(|id| (id, state.accounts.get(AccountId::Participant(id))));
        let accounts: Vec<_> = accounts
            .map(|(id, it)| (id, it.balance, it.credit_limit))
            .collect();
        let unbilled = if is_available(state) {
            draft::unbilled(&shared, view).map(|(_, unbilled)| unbilled)
        } else {
            Some(Map::new())
        };
        let extent = (state.clock().next_settlement, view.ledger().size());
        (
            accounts,
            unbilled,
            unclosed_costs(state),
            tenancies(state),
            extent,
        )
    });
    let (accounts, unbilled, posted, tenancies, (end, entries)) = asked.await?;
    let mut credits = Map::new();
    for (id, balance, limit) in accounts {
        let unbilled = unbilled
            .as_ref()
            .and_then(|all| all.get(&id))
            .map_or(0, |it| it.0);
        let (from, cost) = match (tenancies.get(&id), posted.get(&id)) {
            (None, _) => (end, 0),
            (Some(&start), Some(&(from, cost))) => (start.max(from), cost + i128::from(unbilled)),
            // A park that issues no bills keeps no monthly totals.
            (Some(&start), None) => {
                let from = start.max(end.minus(DeliveryInterval::PER_WEEK));
                let days = days_of(api, id, IntervalRange::new(from, end)).await?.days;
                (from, Measure::Charges.value(&days.iter().sum()))
            }
        };
        let position = Money(balance.0.saturating_sub(unbilled));
        credits.insert(
            id,
            Credit::new(position, limit, cost, end.0.saturating_sub(from.0)),
        );
    }
    Ok(Accounts {
        credits,
        is_known: unbilled.is_some(),
        entries,
    })
}

/// The start of each participant's unclosed months, and the cost posted since then.
fn unclosed_costs(state: &State) -> Map<ParticipantId, (DeliveryInterval, i128)> {
    let mut all = Map::new();
    for ((month, id), account) in state.months.accounts() {
        let first = moment::of_month(*month, state.registry.utc_offset_minutes());
        let first = first
            .map(|(first, _)| first)
            .max(state.months.from())
            .unwrap_or_default();
        all.entry(*id).or_insert((first, 0)).1 -= account.postings.iter().sum::<i128>();
    }
    all
}

/// The move-in of each participant who has not moved out.
fn tenancies(state: &State) -> Map<ParticipantId, DeliveryInterval> {
    let now = state.clock().next_settlement;
    let mut starts = Map::new();
    let mut active = Set::new();
    for (id, point) in state.registry.points().iter() {
        let start = starts.entry(point.participant).or_insert(point.from);
        *start = point.from.min(*start);
        if point.from < now && !state.registry.tenancy().has_ended(*id, now) {
            active.insert(point.participant);
        }
    }
    starts.retain(|id, _| active.contains(id));
    starts
}
