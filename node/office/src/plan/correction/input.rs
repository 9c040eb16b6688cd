//! A corrected input, and the action that would have fixed it while a month was open.

use crate::readings::Converted;
use serde::{Deserialize, Serialize};
use tr::tr;
use wattle_checks::energy_balance::Period;
use wattle_formats::event::Action;
use wattle_formats::metering::{Amendment, Revision};
use wattle_formats::registration::{MeterId, ParticipantId, Ratio, TariffId};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::tariff::{CalendarTariff, Tariff};
use wattle_ordered::Set;
use wattle_state::State;

use crate::plan::Refusal;

/// A corrected input of closed months. Its JSON is the content of an evidence file.
#[derive(Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Correction {
    pub(super) from: DeliveryInterval,
    pub(super) through: Option<LocalMonth>,
    pub(super) input: Input,
}

/// The right value. A correction lasts as long as the wrong value did.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Input {
    /// A transformer ratio.
    Ratio {
        /// The meter.
        meter: MeterId,
        /// The right ratio.
        ratio: Ratio,
        /// The ratio that was billed at first, which the replay finds.
        #[serde(skip)]
        wrong: Option<Ratio>,
    },
    /// A tariff that is the same on every day.
    Tariff(TariffId, Tariff),
    /// A tariff by kind of day.
    CalendarTariff(TariffId, CalendarTariff),
    /// The demand price.
    DemandPrice {
        /// The right price, in micro-yuan per kW.
        price: i64,
        /// The price that was billed at first, which the replay finds.
        #[serde(skip)]
        wrong: Option<i64>,
    },
    /// A meter's values.
    Readings(MeterId, Converted),
    /// Every recalculation uses the current utility bill, so this changes no other input.
    UtilityBill(LocalMonth),
}

impl Correction {
    /// A correction from an interval, up to a month or for as long as the error lasted.
    pub fn new(from: DeliveryInterval, through: Option<LocalMonth>, input: Input) -> Self {
        Correction {
            from,
            through,
            input,
        }
    }

    /// Whether a month, which ends with `last`, is in the requested period.
    pub fn concerns(&self, month: LocalMonth, last: DeliveryInterval) -> bool {
        let through = match self.input {
            Input::UtilityBill(only) => self.through.or(Some(only)),
            _ => self.through,
        };
        self.from <= last && through.is_none_or(|through| month <= through)
    }

    /// Whether it corrects this meter only up to the end of this month.
    pub(super) fn ends_with(&self, id: MeterId, month: LocalMonth) -> bool {
        self.through == Some(month)
            && matches!(self.input, Input::Ratio { meter, .. } | Input::Readings(meter, _)
                if meter == id)
    }

    /// Remembers the wrong value, given each month's state in order.
    pub(super) fn observe(&mut self, state: &State, last: DeliveryInterval) {
        match &mut self.input {
            _ if self.from > last => {}
            Input::Ratio {
                meter,
                wrong: wrong @ None,
                ..
            } => *wrong = ratio_at(state, *meter, self.from),
            Input::DemandPrice {
                wrong: wrong @ None,
                ..
            } => *wrong = demand_at(state, self.from),
            _ => {}
        }
    }

    /// Whether the month that starts with `first` has the error in the uncorrected `state`.
    pub(super) fn applies(
        &self,
        state: &State,
        month: LocalMonth,
        first: DeliveryInterval,
    ) -> bool {
        let (registry, start) = (&state.registry, first.max(self.from));
        let persists = match &self.input {
            Input::Ratio { meter, wrong, .. } => {
                wrong.is_some() && *wrong == ratio_at(state, *meter, start)
            }
            Input::DemandPrice { wrong, .. } => *wrong == demand_at(state, start),
            Input::Tariff(id, _) | Input::CalendarTariff(id, _) => {
                let plain = registry.tariffs().iter().map(|(key, _)| key);
                let mut versions =
                    plain.chain(registry.calendars().tariffs().iter().map(|(key, _)| key));
                !versions.any(|(tariff, from)| tariff == id && self.from < *from && *from <= start)
            }
            Input::Readings(..) | Input::UtilityBill(_) => true,
        };
        persists && self.concerns(month, first.last_of_month(registry.utc_offset_minutes()))
    }

    /// The registrar's actions for the month that starts with `first`.
    pub(super) fn actions(
        &self,
        state: &State,
        first: DeliveryInterval,
        reason: &str,
    ) -> Result<Vec<Action>, Refusal> {
        let from = first.max(self.from);
        let action = match &self.input {
            Input::Ratio { meter, ratio, .. } => {
                return amendment(state, (*meter, *ratio), from, reason);
            }
            _ if !state.rules_at(from).is_billing() => return Err(under_old_rules()),
            Input::Readings(meter, values) => {
                return Ok(Vec::from_iter(revision(
                    state,
                    (*meter, values),
                    first,
                    reason,
                )));
            }
            Input::UtilityBill(_) => None,
            Input::Tariff(tariff, prices) => Some(Action::SetTariff {
                tariff: *tariff,
                from,
                prices: prices.clone(),
            }),
            Input::CalendarTariff(tariff, prices) => Some(Action::SetCalendarTariff {
                tariff: *tariff,
                from,
                prices: prices.clone(),
            }),
            Input::DemandPrice { price, .. } => {
                let terms = state
                    .months
                    .terms_at(from)
                    .copied()
                    .filter(|terms| terms.prices.demand != *price);
                terms.map(|mut terms| {
                    terms.prices.demand = *price;
                    Action::SetMonthClose { from, terms }
                })
            }
        };
        Ok(action
            .iter()
            .map(|action| action.backdate(reason))
            .collect())
    }

    /// A register that the month closed without is settled by a true-up. A note would repeat it.
    pub(super) fn check_closing_read(
        &self,
        state: &State,
        last: DeliveryInterval,
    ) -> Result<(), Refusal> {
        if let Input::Readings(meter, values) = &self.input
            && let Some((latest, _)) = state.readings.latest(*meter)
            && latest < last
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
    /// was billed at the wrong price.
    pub(super) fn liable(&self, state: &State, (first, last): Period) -> Set<ParticipantId> {
        let registry = &state.registry;
        let mut metered = Set::new();
        if let Input::Ratio { meter, .. } | Input::Readings(meter, _) = &self.input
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
                Input::Ratio { .. } | Input::Readings(..) => metered.contains(*id),
                Input::Tariff(tariff, _) | Input::CalendarTariff(tariff, _) => {
                    point.tariff == *tariff
                }
                Input::DemandPrice { .. } => true,
                Input::UtilityBill(_) => false,
            });
        points.map(|(_, point)| point.participant).collect()
    }
}

pub(super) fn under_old_rules() -> Refusal {
    Refusal::new(
        tr!("this correction cannot be calculated for a month before the billing rules"),
        tr!("start it later, and settle that month with wattle billing note issue"),
    )
}

fn ratio_at(state: &State, meter: MeterId, at: DeliveryInterval) -> Option<Ratio> {
    let start = state.registry.device(meter)?.from;
    Some(state.readings.breaks().of(meter).at(at.max(start)).ratio)
}

fn demand_at(state: &State, at: DeliveryInterval) -> Option<i64> {
    Some(state.months.terms_at(at)?.prices.demand)
}

fn amendment(
    state: &State,
    (meter, ratio): (MeterId, Ratio),
    from: DeliveryInterval,
    reason: &str,
) -> Result<Vec<Action>, Refusal> {
    let old = ratio_at(state, meter, from);
    let Some(device) = state.registry.device(meter).filter(|_| old != Some(ratio)) else {
        return Ok(Vec::new());
    };
    let from = from.max(device.from);
    if !state.rules_at(from).is_billing() {
        let register = state
            .readings
            .register(meter, from.minus(1))
            .ok_or_else(under_old_rules)?;
        return Ok(vec![Action::SetRatio {
            meter,
            from,
            register,
            ratio,
        }]);
    }
    // An amendment discards later setups, so each is entered again.
    let later = state
        .billing
        .setups(meter)
        .map(|(at, _)| at)
        .filter(|at| *at > from);
    let amendments = [from].into_iter().chain(later).map(|from| Amendment {
        meter,
        from,
        ratio: ratio_at(state, meter, from)
            .filter(|other| Some(*other) != old)
            .unwrap_or(ratio),
        rated_w: device.rated_w,
        setup: state
            .billing
            .setup(meter, from)
            .cloned()
            .unwrap_or_default(),
        reason: reason.to_owned(),
    });
    Ok(amendments.map(Box::new).map(Action::AmendMeter).collect())
}

/// Replaces the values from the month's opening register on, as far as they were in the past.
fn revision(
    state: &State,
    (meter, values): (MeterId, &Converted),
    start: DeliveryInterval,
    reason: &str,
) -> Option<Action> {
    let open = start..DeliveryInterval::containing(state.clock().time);
    let opening = state
        .readings
        .earlier(meter, start)
        .next()
        .map(|(at, _)| at);
    let mut values = values.clone();
    values
        .registers
        .retain(|item| open.contains(&item.interval) || Some(item.interval) == opening);
    values
        .reads
        .retain(|item| open.contains(&item.interval) || Some(item.interval) == opening);
    values.energies.retain(|item| open.contains(&item.interval));
    let range @ (first, last) = (values.intervals().min()?, values.intervals().max()?);
    let reads: Vec<_> = state.billing_reads(meter, range).collect();
    let energies: Vec<_> = state
        .billing
        .energies(meter, range)
        .filter(|item| item.interval >= start)
        .collect();
    let is_recorded = values
        .totals()
        .all(|(at, total)| state.readings.register(meter, at) == Some(total))
        && values
            .reads
            .iter()
            .all(|read| read.bands.is_none() || reads.contains(read))
        && (values.energies.is_empty() || values.energies == energies);
    // As in `metering revise`, a load curve and the billing reads around it are independent.
    let (reads, energies) = match values.energies.is_empty() {
        true => (values.reads, energies),
        false => (reads, values.energies),
    };
    let (registers, reason) = (values.registers, reason.to_owned());
    (!is_recorded).then_some(Action::ReviseReadings(Revision {
        meter,
        first,
        last,
        registers,
        reads,
        energies,
        reason,
    }))
}
