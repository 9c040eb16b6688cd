//! A corrected input.

use serde::{Deserialize, Serialize};
use wattle_formats::event::Action;
use wattle_formats::metering::{Amendment, BillingRead, Revision};
use wattle_formats::registration::{MeterId, Participant, Ratio, TariffId};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::tariff::{CalendarTariff, Tariff};

use crate::Park;
use crate::plan::derive::recorded_at;
use crate::plan::lease::{LeaseChange, LeasePlanner};
use crate::plan::prices::Prices;
use crate::plan::{DoubtCode, Plan, Refusal};
use crate::readings::Converted;

/// A corrected input. Its JSON is recorded in the ledger, and its notes cite the hash of that.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Correction {
    pub(super) from: DeliveryInterval,
    pub(super) through: Option<LocalMonth>,
    pub(super) input: Input,
    /// Whether entered demands stay as they are when a ratio changes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_demand: bool,
    /// Whether a corrected total keeps its bands, and a lease gains and loses what its price
    /// includes. Earlier versions did neither, and their corrections must still recalculate.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) derives_terms: bool,
    #[serde(skip)]
    #[cfg_attr(not(feature = "correction"), allow(dead_code))]
    pub(super) error: Error,
}

/// What the months so far have shown about the wrong value.
#[derive(Debug, Clone, Default)]
#[cfg_attr(not(feature = "correction"), allow(dead_code))]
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
#[non_exhaustive]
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
}

impl Input {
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
            derives_terms: match &input {
                Input::Readings(_, values) => values.reads.iter().any(|it| it.bands.is_none()),
                Input::Lease(_, change) => change.pricing.is_some(),
                _ => false,
            },
            input,
            keeps_demand: false,
            error: Error::NotReached,
        }
    }

    /// The correction of one reading. An opening register belongs to the interval before the
    /// billing rules.
    pub fn of_reading(meter: MeterId, read: BillingRead, park: Park<'_>) -> Self {
        let interval = recorded_at(meter, read.interval, park);
        let read = BillingRead { interval, ..read };
        let start = park.registry.billing.as_ref().map(|it| it.from);
        let from = read.interval.max(start.unwrap_or(read.interval));
        Correction::new(from, None, Input::reading(meter, read))
    }

    /// Limits it to the months up to and including one.
    #[must_use]
    pub fn through(self, through: Option<LocalMonth>) -> Self {
        Correction { through, ..self }
    }

    /// A plan without actions, through which the review examines the corrected input as it would
    /// examine a first entry.
    pub(crate) fn stated(&self, reason: &str, park: Park<'_>) -> Result<Plan, Refusal> {
        let (from, reason, mut plan) = (self.from, reason.to_owned(), Plan::default());
        let amendment = |meter| {
            let installed = park.installed(meter).ok_or(Rejection::UnknownMeter)?;
            let from = from.max(installed.setups.first().map_or(from, |it| it.0));
            Ok::<_, Refusal>(Box::new(Amendment {
                meter,
                from,
                ratio: installed.ratio(from),
                rated_w: installed.rated_w,
                setup: installed.setup(from),
                reason: reason.clone(),
            }))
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
                let row = park
                    .registry
                    .month_terms
                    .iter()
                    .rfind(|row| row.from <= from);
                let mut terms = row.ok_or(Rejection::MonthNotClosed)?.terms;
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
                let mut points = park.registry.points.iter().map(|row| &row.point);
                let point = points
                    .find(|it| it.id == id)
                    .ok_or(Rejection::UnknownPoint)?;
                LeasePlanner::new(park)?.add((point, from), Some(&change), &mut plan)?;
                plan.notes.clear();
                plan.corrected_inputs = std::mem::take(&mut plan.actions);
                return Ok(plan);
            }
            Input::MoveOut(point, _) => Action::EndPoint { point, from },
            Input::UtilityBill(_) => return Ok(plan),
        };
        plan.corrected_inputs.push(action);
        Ok(plan)
    }

    /// Whether a month, which ends with `last`, is in the requested period.
    pub fn concerns(&self, month: LocalMonth, last: DeliveryInterval) -> bool {
        let through = match self.input {
            Input::UtilityBill(only) => self.through.or(Some(only)),
            _ => self.through,
        };
        self.from <= last && through.is_none_or(|through| month <= through)
    }

    /// Its first interval.
    pub fn from(&self) -> DeliveryInterval {
        self.from
    }
}
