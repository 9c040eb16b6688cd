//! What a reconciliation takes from the ledger's state, because no month close records it.

use super::reading_period::{HandReadMeters, ReadingPeriod, ReadingPeriods};
use crate::keys::PublicKey;
use crate::record::DemandLine;
use crate::registration::{MeterId, ParticipantId};
use bincode::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::tariff::{CalendarTariff, Tariff};
use wattle_market::units::{Money, Price, WattHours};

/// The state after the last entry that the books have read. `State::observe` fills it.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[non_exhaustive]
pub struct ReconciliationInputs {
    /// The park's offset from UTC.
    pub utc_offset_minutes: i16,
    /// The inputs of single months.
    pub months: BTreeMap<LocalMonth, MonthInputs>,
    /// The rating of each generation meter, in watts.
    pub ratings: BTreeMap<MeterId, u32>,
    /// When each former tenant's last point ended.
    pub departures: BTreeMap<ParticipantId, DeliveryInterval>,
    /// Each debt according to the ledger's balance, without the charges of open months.
    pub debts: BTreeMap<ParticipantId, i128>,
    /// Whether the balances may include energy from before the first invoice.
    pub has_uninvoiced_charges: bool,
    /// The month whose close also swept the income of earlier rules.
    pub switch_month: Option<LocalMonth>,
    /// Whether every active point is in the surplus pool without a price limit.
    pub is_pooled: bool,
    /// Every key that an office browser has had.
    pub office_browsers: BTreeSet<PublicKey>,
    /// The owner of each metering point.
    pub owners: BTreeMap<PointId, ParticipantId>,
    /// The meter of every key that a meter has had.
    pub meter_keys: BTreeMap<PublicKey, MeterId>,
    pub(crate) reading_periods: ReadingPeriods,
}

impl ReconciliationInputs {
    /// States what a month's hand readings cover.
    pub fn set_reading_period(&mut self, month: LocalMonth, period: ReadingPeriod) {
        self.reading_periods.periods.insert(month, period);
    }

    /// States which meters are read by hand in a month.
    pub fn set_hand_read_meters(&mut self, month: LocalMonth, meters: HandReadMeters) {
        self.reading_periods.meters.insert(month, meters);
    }
}

/// What the state holds about one month.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[non_exhaustive]
pub struct MonthInputs {
    /// The main meters, for as long as the state keeps their readings.
    pub main_meter: Option<MainMeterTotals>,
    /// The utility's payment for exports, which the state keeps for a year.
    pub export_credit: Option<Money>,
    /// The tariffs of the month's points at its last interval.
    pub tariffs: Vec<TariffInForce>,
    /// The feed-in price at its last interval.
    pub feed_in: Price,
    /// The park's import under its tenants' leases, if its load curve is known.
    pub import: Option<PricedImport>,
}

/// The points' net import in a month, and what it would cost under each of their leases.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[non_exhaustive]
pub struct PricedImport {
    /// The sum over the intervals in which the park imported, in Wh.
    pub energy: i128,
    /// The largest import in one interval, in Wh.
    pub peak: i128,
    /// The number of intervals in the month.
    pub intervals: i128,
    /// The number of intervals in the calendar month, which a park's first month may not fill.
    pub calendar_intervals: i128,
    /// The demand line to whose band totals the curve was scaled, if it has any.
    pub line: Option<DemandLine>,
    /// The prices of each point that was occupied.
    pub leases: BTreeMap<PointId, LeasePrices>,
}

/// A lease applied to the whole park. Amounts are nano-yuan, and prices micro-yuan.
#[derive(Debug, Clone, Copy, Default, Encode, Decode)]
#[non_exhaustive]
pub struct LeasePrices {
    /// The import at its tariff.
    pub energy_cost: i128,
    /// The sum of its tariff's prices over all intervals.
    pub price_sum: i128,
    /// Its price per kW of demand.
    pub demand_price: i128,
    /// The park's whole capacity charge, if it shares that.
    pub capacity_charge: i128,
}

/// The main meters' import and export in a month.
pub type MainMeterTotals = (WattHours, WattHours);

/// A tariff's prices.
#[derive(Debug, Clone, Encode, Decode)]
pub enum TariffInForce {
    /// The same on all days.
    Plain(Tariff),
    /// By kind of day, with the month in which they took effect.
    ByCalendar(CalendarTariff, LocalMonth),
}

/// Tells which month's published table a tariff is, if it recognizes the prices.
pub type TableMonth<'a> = &'a dyn Fn(&TariffInForce) -> Option<LocalMonth>;
