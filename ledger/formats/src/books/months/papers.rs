//! Recognizes what a month's billing sheet and utility bill first state. Both arrive after the
//! month, so their entries are backdated, although they correct nothing.

use std::collections::{BTreeMap, BTreeSet};

use bincode::{Decode, Encode};
use wattle_market::calendar::DayKind;
use wattle_market::capacity::CapacityPrices;
use wattle_market::interval::{DeliveryInterval, IntervalRange, LocalMonth, LocalQuarter};
use wattle_market::point::PointId;
use wattle_market::tariff::TariffId;
use wattle_market::units::{Money, Price};

use super::Books;
use super::derivation::{EASTERNMOST_OFFSET, Effect, Prices};
use crate::event::Action;
use crate::lease::Lease;
use crate::metering::MeterSetup;
use crate::record::UtilityLines;
use crate::registration::MeterId;

/// A reading this long after a month's start can still be the one that closes the month before.
const ROUND_DELAY: u64 = 14 * DeliveryInterval::PER_DAY;

/// Something that a utility bill sets once a month.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
enum BillItem {
    Prices,
    BasicCharge,
    Adjustments,
}

#[derive(Debug, Clone, Default, Encode, Decode)]
pub(super) struct Papers {
    stated: BTreeSet<(LocalMonth, BillItem)>,
    /// Each tariff's latest prices that no utility bill has set.
    own_prices: BTreeMap<TariffId, Prices>,
    /// Each point's latest lease.
    leases: BTreeMap<PointId, Lease>,
    /// The tariffs with which points were registered. The first is the park's. One that is not
    /// among them, or a later one with a single price, holds the price of a lease.
    park_tariffs: BTreeSet<TariffId>,
    /// The main meter that the latest action registered.
    new_main_meter: Option<MeterId>,
    /// The points that have had a contracted capacity.
    contracted: BTreeSet<PointId>,
}

impl Papers {
    fn is_first_tariff(&self, tariff: TariffId) -> bool {
        self.park_tariffs
            .first()
            .is_none_or(|first| *first == tariff)
    }
}

fn month_of(from: DeliveryInterval) -> LocalMonth {
    LocalMonth::of(from, EASTERNMOST_OFFSET)
}

impl Books {
    /// The effect of an accepted action, if it is such a first statement. Keeps what later ones are
    /// judged by.
    pub(super) fn read_papers(&mut self, action: &Action) -> Option<Effect> {
        let backdated = action.backdated();
        let action = backdated.as_ref().unwrap_or(action);

        match action {
            Action::RegisterBoundaryMeter(meter) => self.papers.new_main_meter = Some(meter.id),
            Action::AmendMeter(it) if self.papers.new_main_meter.take() == Some(it.meter) => {
                return Some(Effect::MainMeterSetup);
            }
            _ => self.papers.new_main_meter = None,
        }
        self.read_statement(action).then_some(Effect::Explained)
    }

    fn read_statement(&mut self, action: &Action) -> bool {
        let derivation = &self.history.derivation;
        match action {
            Action::Register(items) => {
                for item in items {
                    self.read_statement(&item.clone().into());
                }
                false
            }
            Action::RegisterPoint(point) => {
                self.papers.leases.insert(point.id, Lease::of(point));
                self.papers.park_tariffs.insert(point.tariff);
                false
            }
            Action::SetTariff {
                tariff,
                from,
                prices,
            } => self.read_prices(*tariff, *from, Prices::Seasonal(prices.clone())),
            Action::SetCalendarTariff {
                tariff,
                from,
                prices,
            } => self.read_prices(*tariff, *from, Prices::ByCalendar(prices.clone())),
            Action::SetCapacity { from, prices } => {
                let lines = self.utility_lines(month_of(*from));
                prices
                    .is_none_or(|stated| lines.is_some_and(|lines| is_basic_charge(stated, lines)))
                    && self.state_once(month_of(*from), BillItem::BasicCharge)
            }
            Action::SetContract { point, from, .. } => {
                let item = (month_of(*from), BillItem::BasicCharge);
                self.papers.contracted.insert(*point) && self.papers.stated.contains(&item)
            }
            Action::SetGridTerms { from, terms } => {
                let mut terms = terms.iter();
                terms.all(|lease| lease.steps.is_empty() && lease.resale_cap_bp.is_none())
                    && self.state_once(month_of(*from), BillItem::Adjustments)
            }
            Action::SetLease {
                point,
                from,
                lease: Some(lease),
            } => self.read_lease(*point, *from, *lease),
            Action::AssignMeter { meter, from, .. } => derivation.lacks_reading(*meter, *from),
            Action::ReviseReadings(it) => derivation.lacks_reading(it.meter, it.first),
            Action::AmendMeter(amendment) => {
                let lines = self.utility_lines(month_of(amendment.from));
                lines.is_some_and(|stated| {
                    stated.surcharge.is_some() && stated.windows == amendment.setup.windows
                }) && derivation.changes_only_hours(amendment)
            }
            _ => false,
        }
    }

    /// Whether a month has its utility bill, and has never been approved.
    fn is_being_billed(&self, month: LocalMonth) -> bool {
        self.history.derivation.purchases(month).is_some()
            && !self.history.closing_times.contains_key(&month)
    }

    fn state_once(&mut self, month: LocalMonth, item: BillItem) -> bool {
        self.is_being_billed(month) && self.papers.stated.insert((month, item))
    }

    fn read_prices(&mut self, tariff: TariffId, from: DeliveryInterval, prices: Prices) -> bool {
        let month = month_of(from);
        let lines = self.utility_lines(month);
        if lines.is_some_and(|stated| self.has_prices_of(&prices, stated)) {
            return self.state_once(month, BillItem::Prices);
        }

        // A sheet states a tenant's own price before the readings that it applies to.
        let park_tariffs = &self.papers.park_tariffs;
        let is_new = !park_tariffs.is_empty() && !park_tariffs.contains(&tariff);
        if is_new || prices.is_single(from) && !self.papers.is_first_tariff(tariff) {
            let derivation = &self.history.derivation;
            let lacks_readings =
                |point| derivation.lacks_readings_of(point, from.plus(ROUND_DELAY));
            return derivation.users_of(tariff).all(lacks_readings);
        }

        // A park that stops billing at the utility's prices returns to its own.
        let is_own = self.papers.own_prices.get(&tariff) == Some(&prices);
        self.papers.own_prices.insert(tariff, prices);
        is_own && self.state_once(month, BillItem::Prices)
    }

    /// Whether all of a month's prices are those of its bill, with what the office adds to them.
    fn has_prices_of(&self, prices: &Prices, lines: &UtilityLines) -> bool {
        let bill = self.history.derivation.purchases(lines.month);
        let Some((surcharge, (purchases, imported))) = lines.surcharge.zip(bill) else {
            return false;
        };

        let hours = MeterSetup {
            windows: lines.windows.clone(),
            ..MeterSetup::default()
        };
        let first = IntervalRange::of_month(lines.month, 0).first;
        let is_billed_with = |remainder: Price| {
            let added = surcharge.0.saturating_add(remainder.0);
            let has_price = |at, day| {
                let stated = lines.nearest_price(hours.band(LocalQuarter::of(at, 0), day));
                prices.at(at, day) == stated.map(|price| Price(price.0.saturating_add(added)))
            };
            let mut intervals = (0..DeliveryInterval::PER_DAY).map(|quarter| first.plus(quarter));
            intervals.all(|at| DayKind::ALL.into_iter().all(|day| has_price(at, day)))
        };

        [false, true]
            .into_iter()
            .filter_map(|shares_losses| lines.billed_remainder(purchases, imported, shares_losses))
            .any(is_billed_with)
    }

    /// A sheet states a lease before the readings that it prices. The utility bill's form only
    /// exempts a point from a share.
    fn read_lease(&mut self, point: PointId, from: DeliveryInterval, lease: Lease) -> bool {
        let exemptions = self.papers.leases.insert(point, lease).map(|old| {
            let from_losses = Lease {
                loss_bp: Some(0),
                ..old
            };
            let from_basic_charge = Lease {
                demand_price: Some(0),
                ..old
            };
            [from_losses, from_basic_charge]
        });

        let derivation = &self.history.derivation;
        derivation.lacks_readings_of(point, from.plus(ROUND_DELAY))
            || self.is_being_billed(month_of(from))
                && exemptions.is_some_and(|exempt| exempt.contains(&lease))
    }
}

/// A capacity charge keeps its price, and a demand charge its amount.
fn is_basic_charge(prices: CapacityPrices, lines: &UtilityLines) -> bool {
    lines.basic.is_some_and(|basic| {
        let amount = i128::from(prices.connected_w) * i128::from(prices.capacity);
        let is_same = if basic.is_capacity {
            prices.capacity == basic.price.0
        } else {
            amount <= basic.amount() + i128::from(Money::YUAN.0)
        };
        is_same && prices.grid_fee == Price::ZERO
    })
}
