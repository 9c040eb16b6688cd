//! Flags the sub-meters that were not read when their parent changed hands.
//!
//! The leaving tenant's bill is final. It would deduct an estimate of such a meter, and the
//! successor would pay for the error.

use wattle_client::api::{Flag, FlagKind};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_state::State;
use wattle_state::billing::MonthDraft;

/// Adds those flags. They replace a request for a closing reading that is recorded already.
pub(super) fn flag(state: &State, draft: &MonthDraft, flags: &mut Vec<Flag>) {
    let tenancy = state.registry.tenancy();
    let tenant = |point| state.registry.points().get(&point).map(|it| it.participant);
    for (_, fact) in &draft.facts {
        let Fact::Billing(BillingFact::MeterBilled(row)) = fact else {
            continue;
        };
        let meter = row.meter;
        let due = row.last.next();
        let own = state.registry.meters().get(&meter);
        let parent_at = |at| state.parent_meter(own?, at);
        let parent = parent_at(due).or(parent_at(row.last));
        let changes_hands = parent.is_some_and(|parent| {
            let next = tenancy.point_of(parent, due);
            tenant(next) != tenant(row.point) || tenancy.has_ended(next, due)
        });
        if !(row.is_deducted && changes_hands && state.billing.is_periodic(meter, row.last))
            || state.readings.register(meter, row.last).is_some()
        {
            continue;
        }

        let latest = state.readings.latest(meter).map(|(at, _)| at.next());
        flags.retain(|flag| {
            !matches!(flag.kind, FlagKind::MissingRead { meter: other, due }
                if other == meter && latest >= Some(due))
        });
        let register = prorated(state, meter, row.last);
        flags.push(Flag {
            participant: tenant(row.point),
            kind: FlagKind::HandoverUnread {
                meter,
                due,
                register,
            },
        });
    }
}

/// A meter's register at the end of an interval, at the rate between its nearest two readings.
fn prorated(state: &State, meter: MeterId, at: DeliveryInterval) -> Option<WattHours> {
    let mut earlier = state.readings.earlier(meter, at);
    let (read_at, register) = earlier.next()?;
    let later = state.readings.since(meter, at).next();
    let (other_at, other) = later.or_else(|| earlier.next())?;

    let mut breaks = state
        .readings
        .breaks()
        .since(meter, read_at.min(other_at).next());
    if breaks.any(|(from, it)| from <= at.max(other_at) && it.last != it.start) {
        return None;
    }
    let rise = i128::from(other.0.abs_diff(register.0)) * i128::from(at.0 - read_at.0)
        / i128::from(other_at.0.abs_diff(read_at.0));
    register.checked_add(WattHours(rise.try_into().ok()?))
}
