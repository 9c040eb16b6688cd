//! How long a wrong value lasted in a ledger's state, and whom it concerned.

use tr::tr;
use wattle_formats::registration::{MeterId, ParticipantId, Ratio, TariffId};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_ordered::Set;
use wattle_state::State;

use super::input::{Correction, Error, Input, Restart};
use crate::Period;
use crate::plan::Refusal;
use crate::plan::lease::{LeaseChange, LeasePricing};

/// Gives an input the value that it has in an interval.
type Lookup<'a> = &'a dyn Fn(&Input, DeliveryInterval) -> Option<Input>;

impl Input {
    /// The same input with the value that a state has, if it is one that lasts until it is changed.
    pub(super) fn current(&self, state: &State, at: DeliveryInterval) -> Option<Input> {
        let registry = &state.registry;
        Some(match *self {
            Input::Ratio { meter, .. } => Input::Ratio {
                meter,
                ratio: ratio_at(state, meter, at)?,
            },
            Input::Tariff(id, _) | Input::CalendarTariff(id, _) => {
                let earlier = tariff_versions(state, id).filter(|(from, _)| *from <= at);
                earlier.max_by_key(|(from, _)| *from)?.1
            }
            Input::DemandPrice { .. } => Input::DemandPrice {
                price: state.months.terms_at(at)?.prices.demand,
            },
            Input::Parent(meter, _) => {
                let at = at.max(registry.device(meter)?.from);
                Input::Parent(
                    meter,
                    state.billing.setup(meter, at).and_then(|it| it.parent),
                )
            }
            Input::Lease(id, change) => {
                let point = registry.points().get(&id)?;
                let lease = registry.lease_of(point, at.max(point.from));
                let prices = lease.prices(state.months.terms_at(at)?.prices);
                let loss_bp = lease
                    .loss_bp
                    .unwrap_or(registry.billing_terms_at(at).loss_bp);
                let pricing = match fixed_price(state, lease.tariff, at) {
                    Some(price) if lease.tariff != point.tariff => LeasePricing::Fixed(price),
                    _ => LeasePricing::Tariff(lease.tariff),
                };

                let bears_share = change.bears_share && lease.loss_bp.is_none();
                let terms = LeaseChange {
                    bears_share,
                    pricing: change.pricing.and(Some(pricing)),
                    connection_w: change.connection_w.and(Some(lease.connection_w)),
                    demand_price: (change.demand_price.is_some() || change.cleared.demand_price)
                        .then_some(prices.demand),
                    fee: (change.fee.is_some() || change.cleared.fee).then_some(prices.fee),
                    loss_bp: (change.loss_bp.is_some()
                        || change.cleared.loss_bp
                        || change.bears_share && !bears_share)
                        .then_some(loss_bp),
                    ..LeaseChange::default()
                };
                Input::Lease(id, terms)
            }
            _ => return None,
        })
    }
}

impl Correction {
    /// The meters that it corrects only up to the end of this month.
    pub(super) fn meters_ending_in(&self, month: LocalMonth) -> Vec<MeterId> {
        match &self.input {
            Input::Actions(all) => all
                .of(month)
                .map(|it| it.ending.clone())
                .unwrap_or_default(),
            Input::Ratio { meter, .. } | Input::Readings(meter, _)
                if self.through == Some(month) =>
            {
                vec![*meter]
            }
            _ => Vec::new(),
        }
    }

    /// Whether the month that starts with `first` has the error. It must be given the months in
    /// order, each with the `earlier` corrections applied. `current` gives an input's value there.
    pub(super) fn affects_month(
        &mut self,
        state: &State,
        current: Lookup<'_>,
        first: DeliveryInterval,
        earlier: &[Correction],
    ) -> bool {
        let offset = state.registry.utc_offset_minutes();
        if !self.concerns(LocalMonth::of(first, offset), first.last_of_month(offset)) {
            return false;
        }

        let start = first.max(self.from);
        let value = current(&self.input, start).map(Box::new);
        if let Input::Tariff(id, _) | Input::CalendarTariff(id, _) = self.input {
            // A correction that went on into a later month has left a version of its own there.
            let is_correction = |prices: &Input| {
                self.input == *prices
                    || earlier
                        .iter()
                        .any(|other| other.requested().input == *prices)
            };
            let mut later =
                tariff_versions(state, id).filter(|it| self.from < it.0 && it.0 <= start);
            if later.any(|(_, prices)| !is_correction(&prices)) {
                self.error = Error::Ended;
            }
        }

        match &self.error {
            Error::Ended => false,
            // The meter or point may start later than the correction.
            Error::NotReached | Error::Lasting(None) => {
                self.error = Error::Lasting(value);
                true
            }
            Error::Lasting(wrong) if *wrong == value => true,
            Error::Lasting(_) => {
                if value.as_deref() != Some(&self.input) {
                    self.error = Error::Ended;
                }
                false
            }
        }
    }

    /// What the office asked for, if this is the record of its actions.
    pub(super) fn requested(&self) -> &Correction {
        match &self.input {
            Input::Actions(recorded) => &recorded.request,
            _ => self,
        }
    }

    /// Whether a value that was entered later has ended the error.
    pub(super) fn is_superseded(&self) -> bool {
        matches!(self.error, Error::Ended)
    }

    /// Whether all its registers lie after what a locked month, which ends with `last`, has billed.
    pub(super) fn follows_period(&self, locked: &State, last: DeliveryInterval) -> bool {
        self.input
            .first_register()
            .is_some_and(|(meter, at)| at > billed_until(locked, meter, last))
    }

    /// A register that the month closed without is settled by a true-up. A note would repeat it.
    pub(super) fn check_closing_read(
        &self,
        state: &State,
        last: DeliveryInterval,
    ) -> Result<(), Refusal> {
        if let Input::Readings(meter, values) = &self.input
            && let Some((latest, _)) = state.readings.latest(*meter)
            && latest < billed_until(state, *meter, last)
            && values
                .totals()
                .any(|(at, _)| latest < at && at < DeliveryInterval::containing(state.clock().time))
        {
            return Err(Refusal::new(
                tr!(
                    "the file has readings after the last one billed, which the next bill \
                     settles by itself"
                ),
                tr!("submit those with wattle reading import, and leave them out of this file"),
            ));
        }
        Ok(())
    }

    /// Who pays the full difference: the occupants of the meter and its parent, or everyone who
    /// was billed on the wrong terms.
    pub(super) fn liable(&self, state: &State, (first, last): Period) -> Set<ParticipantId> {
        let registry = &state.registry;
        let mut metered = Set::new();
        if let Input::Ratio { meter, .. }
        | Input::Readings(meter, _)
        | Input::Parent(meter, _)
        | Input::Setup(meter, _)
        | Input::Handover(meter, _)
        | Input::Restart(Restart { meter, .. })
        | Input::Demand(meter, ..) = &self.input
            && let Some(meter) = registry.meters().get(meter)
        {
            // The month's true-up can belong to an earlier occupant.
            for at in (first.min(self.from).max(meter.from).0..=last.0).map(DeliveryInterval) {
                let meters = [meter].into_iter().chain(state.parent_meter(meter, at));
                metered.extend(meters.map(|meter| registry.tenancy().point_of(meter, at)));
            }
        }

        let points = registry
            .points()
            .iter()
            .filter(|(id, point)| match &self.input {
                Input::Ratio { .. }
                | Input::Readings(..)
                | Input::Parent(..)
                | Input::Setup(..)
                | Input::Handover(..)
                | Input::Restart(_)
                | Input::Demand(..) => metered.contains(*id),
                Input::Tariff(tariff, _) | Input::CalendarTariff(tariff, _) => {
                    registry.lease_of(point, last).tariff == *tariff
                }
                Input::DemandPrice { .. } => registry.lease_of(point, last).demand_price.is_none(),
                Input::UtilityBill(_) | Input::Bill(_) | Input::Several(_) | Input::Actions(_) => {
                    false
                }
                Input::Tenancy(tenancy) => tenancy.point.participant == point.participant,
                Input::Lease(own, _) | Input::PointDemand(own, _) => own == *id,
                Input::MoveOut(own, next) => {
                    own == *id || next.as_ref().is_some_and(|it| it.id == point.participant)
                }
            });
        points.map(|(_, point)| point.participant).collect()
    }
}

fn billed_until(locked: &State, meter: MeterId, last: DeliveryInterval) -> DeliveryInterval {
    locked
        .billing
        .after_closing_reading(meter)
        .map_or(last, |it| it.minus(1))
}

/// Where a meter's open values begin, for the month that starts with `first`.
pub(super) fn period_start(
    state: &State,
    meter: MeterId,
    first: DeliveryInterval,
) -> DeliveryInterval {
    let is_oldest = first <= state.billing.first_unlocked();
    state
        .billing
        .after_closing_reading(meter)
        .filter(|_| is_oldest)
        .unwrap_or(first)
}

pub(super) fn ratio_at(state: &State, meter: MeterId, at: DeliveryInterval) -> Option<Ratio> {
    let start = state.registry.device(meter)?.from;
    Some(state.readings.breaks().of(meter).at(at.max(start)).ratio)
}

pub(super) fn tariff_versions(
    state: &State,
    id: TariffId,
) -> impl Iterator<Item = (DeliveryInterval, Input)> {
    let plain = state
        .registry
        .tariffs()
        .iter()
        .filter(move |(key, _)| key.0 == id);
    let by_day = state
        .registry
        .calendars()
        .tariffs()
        .iter()
        .filter(move |(key, _)| key.0 == id);
    plain
        .map(move |(key, prices)| (key.1, Input::Tariff(id, prices.clone())))
        .chain(by_day.map(move |(key, prices)| (key.1, Input::CalendarTariff(id, prices.clone()))))
}

pub(super) fn fixed_price(
    state: &State,
    id: TariffId,
    at: DeliveryInterval,
) -> Option<wattle_market::units::Price> {
    let earlier = tariff_versions(state, id).filter(|(from, _)| *from <= at);
    match earlier.max_by_key(|(from, _)| *from)?.1 {
        Input::Tariff(_, prices) => prices
            .price_min()
            .filter(|it| Some(*it) == prices.price_max()),
        _ => None,
    }
}
