//! A corrected input.

use serde::{Deserialize, Serialize};
use wattle_formats::billing::UtilityBill;
use wattle_formats::event::Action;
use wattle_formats::metering::{BandWindow, BillingRead, LoadProfile, Revision};
use wattle_formats::registration::{MeterId, Participant, Point, Ratio, TariffId};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::tariff::{CalendarTariff, Tariff};
use wattle_market::units::Money;

use super::RecordedActions;
use crate::Park;
use crate::plan::derive::unchanged;
use crate::plan::lease::{LeaseChange, LeasePlanner};
use crate::plan::prices::Prices;
use crate::plan::reading_rule::{closable_month, recorded_at};
use crate::plan::{DoubtCode, Plan, Refusal};
use crate::readings::Converted;
use crate::readings::demand::{DemandRegister, with_earlier};

/// A corrected input. Its JSON is recorded in the ledger, and its notes cite the hash of that.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Correction {
    pub(super) from: DeliveryInterval,
    pub(super) through: Option<LocalMonth>,
    pub(super) input: Input,
    /// Whether entered demands stay as they are when a ratio changes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_demand: bool,
    /// The fraction of a watt that [`Input::Demand`] has no room for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) demand_milliwatts: Option<u16>,
    /// Registrations that are signed just before it, and that it may refer to.
    #[serde(skip)]
    pub(crate) preceded_by: Vec<Action>,
    #[serde(skip)]
    pub(super) error: Error,
}

/// What the months so far have shown about the wrong value.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) enum Error {
    #[default]
    NotReached,
    /// The value at the start, after all earlier corrections.
    Lasting(Option<Box<Input>>),
    Ended,
}

/// The right value. A correction lasts as long as the wrong value did.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Input {
    /// A transformer ratio.
    Ratio {
        /// The meter.
        meter: MeterId,
        /// The right ratio.
        ratio: Ratio,
    },
    /// A tariff that is the same on every day.
    Tariff(TariffId, Tariff),
    /// A tariff by kind of day.
    CalendarTariff(TariffId, CalendarTariff),
    /// The park's demand price.
    DemandPrice {
        /// The right price, in micro-yuan per kW.
        price: i64,
    },
    /// A meter's values.
    Readings(MeterId, Converted),
    /// Every recalculation uses the current utility bill, so this changes no other input.
    UtilityBill(LocalMonth),
    /// Some terms of a point's lease.
    Lease(PointId, LeaseChange),
    /// The meter that a meter is deducted from, if any.
    Parent(MeterId, Option<MeterId>),
    /// The end of a point's tenancy, and the tenant who took over its meters.
    MoveOut(PointId, Option<Participant>),
    /// The period in which a tenant occupies a unit.
    Tenancy(Tenancy),
    /// The point that a meter measures.
    Handover(MeterId, PointId),
    /// Some attributes of a meter.
    Setup(MeterId, SetupChange),
    /// A maximum-demand register in watts as displayed, read at the end of an interval.
    Demand(MeterId, DeliveryInterval, i64),
    /// A point's maximum demand in watts, in the month in which the correction starts.
    PointDemand(PointId, u32),
    /// The registers of a meter's replacement.
    Restart(Restart),
    /// The utility bill of a closed month.
    Bill(LateBill),
    /// The differences in one file. They change no value that the file lacks.
    Several(Vec<Correction>),
    /// What a request came to in the closed months. This is the form that is recorded.
    Actions(RecordedActions),
}

/// A tenant's stay in a unit.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Tenancy {
    /// The point, with the true start.
    pub(crate) point: Point,
    pub(crate) until: Option<DeliveryInterval>,
    /// Its meters, each with the interval from which the tenant has it.
    pub(crate) meters: Vec<(MeterId, DeliveryInterval)>,
}

/// What the old and the new device showed when a meter was replaced.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Restart {
    pub(crate) meter: MeterId,
    /// The old device's registers, at the end of the interval before the replacement.
    pub(crate) last: BillingRead,
    /// The new device's, at the end of the interval of the replacement.
    pub(crate) start: BillingRead,
}

/// The attributes to change. The others keep their values.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct SetupChange {
    pub(crate) asset: Option<String>,
    pub(crate) periodic: Option<bool>,
    pub(crate) profile: Option<LoadProfile>,
    pub(crate) windows: Option<Vec<BandWindow>>,
    pub(crate) rated_w: Option<u32>,
}

/// A closed month's utility bill, with the items that the ledger no longer takes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LateBill {
    pub(crate) month: LocalMonth,
    pub(crate) bill: UtilityBill,
    /// The power factor adjustment, the excess demand charge and the feed-in revenue.
    pub(crate) items: [Option<Money>; 3],
    pub(crate) energy_charge: Option<Money>,
}

impl Input {
    /// The meter and the interval of the first value that it states, if it states registers.
    pub(super) fn first_register(&self) -> Option<(MeterId, DeliveryInterval)> {
        match self {
            Input::Readings(meter, values) => Some((*meter, values.intervals().min()?)),
            Input::Restart(it) => Some((it.meter, it.last.interval)),
            _ => None,
        }
    }
    /// One reading of a meter.
    pub fn reading(meter: MeterId, read: BillingRead) -> Input {
        let reads = vec![read];
        Input::Readings(
            meter,
            Converted {
                reads,
                ..Converted::default()
            },
        )
    }
}

impl Correction {
    /// A correction from an interval, up to a month or for as long as the error lasted.
    pub fn new(from: DeliveryInterval, through: Option<LocalMonth>, input: Input) -> Self {
        Correction {
            from,
            through,
            preceded_by: Vec::new(),
            input,
            keeps_demand: false,
            demand_milliwatts: None,
            error: Error::NotReached,
        }
    }

    /// The correction of one reading. An opening register belongs to the interval before the
    /// billing rules.
    pub fn of_reading(meter: MeterId, read: BillingRead, park: Park<'_>) -> Self {
        let interval = recorded_at(meter, read.interval, park);
        let read = BillingRead { interval, ..read };
        let start = park.billed_from();
        let from = read.interval.max(start.unwrap_or(read.interval));
        Correction::new(from, None, Input::reading(meter, read)).with_closed_month(park)
    }

    /// Extends a correction of registers to the previous month, if they may have closed it.
    #[must_use]
    pub fn with_closed_month(self, park: Park<'_>) -> Self {
        let earlier = self
            .input
            .first_register()
            .and_then(|(meter, at)| closable_month(meter, at, park));
        Correction {
            from: earlier.unwrap_or(self.from),
            ..self
        }
    }

    /// The correction of a month's maximum-demand register.
    pub(crate) fn of_demand(
        from: DeliveryInterval,
        month: LocalMonth,
        meter: MeterId,
        register: DemandRegister,
    ) -> Self {
        Correction {
            demand_milliwatts: Some(register.milliwatts).filter(|it| *it > 0),
            ..Correction::new(
                from,
                Some(month),
                Input::Demand(meter, register.at, register.watts),
            )
        }
    }

    /// The differences in one file.
    pub(crate) fn of_several(parts: Vec<Correction>) -> Option<Self> {
        let from = parts.iter().map(Correction::from).min()?;
        Some(Correction::new(from, None, Input::Several(parts)))
    }

    /// Adds a sheet's maximum-demand registers to the correction of its readings.
    #[must_use]
    pub fn with_demands(
        self,
        registers: impl Iterator<Item = impl Into<DemandRegister>>,
        park: Park<'_>,
    ) -> Self {
        let Input::Readings(meter, _) = self.input else {
            return self;
        };
        let demands = registers
            .map(Into::into)
            .filter_map(|register: DemandRegister| {
                let demand = with_earlier([register], meter, park).pop()?;
                let from = demand.period.0.max(park.registry.billing.as_ref()?.from);
                Some(Correction::of_demand(from, demand.month, meter, register))
            });
        let parts = Vec::from_iter([self.clone()].into_iter().chain(demands));
        Correction::of_several(parts)
            .filter(|it| matches!(&it.input, Input::Several(all) if all.len() > 1))
            .unwrap_or(self)
    }

    /// Limits it to the months up to and including one.
    #[must_use]
    pub fn through(self, through: Option<LocalMonth>) -> Self {
        Correction { through, ..self }
    }

    /// A plan without actions, through which the review examines the corrected input as it would
    /// examine a first entry.
    pub(crate) fn review_only_plan(&self, reason: &str, park: Park<'_>) -> Result<Plan, Refusal> {
        let from = self.from;
        let reason = reason.to_owned();
        let mut plan = Plan::default();

        let amendment = |meter| {
            let installed = park.installed(meter).ok_or(Rejection::UnknownMeter)?;
            let from = from.max(installed.setups.first().map_or(from, |it| it.0));
            Ok::<_, Refusal>(Box::new(unchanged(installed, from, &reason)))
        };

        let action = match self.input.clone() {
            Input::Ratio { meter, ratio } => {
                let mut amendment = amendment(meter)?;
                amendment.ratio = ratio;
                Action::AmendMeter(amendment)
            }
            Input::Parent(meter, parent) => {
                let mut amendment = amendment(meter)?;
                amendment.setup.parent = parent;
                Action::AmendMeter(amendment)
            }
            Input::Tariff(id, prices) => Prices::Tariff(id, prices).action(from),
            Input::CalendarTariff(id, prices) => Prices::CalendarTariff(id, prices).action(from),
            Input::DemandPrice { price } => {
                let mut terms = park.month_terms(from).ok_or(Rejection::MonthNotClosed)?;
                terms.prices.demand = price;
                Prices::Monthly(terms).action(from)
            }
            Input::Readings(meter, values) => {
                if values.reads.iter().all(|it| it.bands.is_none()) {
                    plan.answered = vec![DoubtCode::BandMismatch, DoubtCode::BandsMissing];
                }
                let ends = values.intervals().min().zip(values.intervals().max());
                let (first, last) = ends.ok_or(Rejection::ListEmpty)?;
                let Converted {
                    registers,
                    reads,
                    energies,
                } = values;
                Action::ReviseReadings(Revision {
                    meter,
                    first,
                    last,
                    registers,
                    reads,
                    energies,
                    reason,
                })
            }
            Input::Lease(id, change) => {
                let point = &park.point(id).ok_or(Rejection::UnknownPoint)?.point;
                LeasePlanner::new(park)?.add((point, from), Some(&change), &mut plan)?;
                plan.notes.clear();
                plan.corrected_inputs = std::mem::take(&mut plan.actions);
                return Ok(plan);
            }
            Input::MoveOut(point, _) => Action::EndPoint { point, from },
            // These are reviewed on each month's copy, where their old values are.
            Input::UtilityBill(_)
            | Input::Tenancy(_)
            | Input::Handover(..)
            | Input::Setup(..)
            | Input::Demand(..)
            | Input::PointDemand(..)
            | Input::Restart(_)
            | Input::Bill(_)
            | Input::Several(_)
            | Input::Actions(_) => return Ok(plan),
        };

        plan.corrected_inputs.push(action);
        Ok(plan)
    }

    /// Whether a month, which ends with `last`, is in the requested period.
    pub fn concerns(&self, month: LocalMonth, last: DeliveryInterval) -> bool {
        let through = match &self.input {
            Input::UtilityBill(only) | Input::Bill(LateBill { month: only, .. }) => {
                self.through.or(Some(*only))
            }
            Input::Several(parts) => return parts.iter().any(|it| it.concerns(month, last)),
            Input::Actions(recorded) => return recorded.of(month).is_some(),
            _ => self.through,
        };
        self.from <= last && through.is_none_or(|through| month <= through)
    }

    pub(crate) fn input(&self) -> &Input {
        &self.input
    }

    /// Its first interval.
    pub fn from(&self) -> DeliveryInterval {
        self.from
    }
}
