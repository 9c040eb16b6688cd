//! What a reconciliation takes from the ledger's state, because no month close records it.

use super::reading_period::{HandReadMeters, ReadingPeriod};
use crate::books::MeasuredOutput;
use crate::keys::PublicKey;
use crate::metering::{BANDS, BandWindow};
use crate::record::DemandLine;
use crate::registration::{CarbonFactor, MeterId, ParticipantId, TariffId};
use bincode::de::Decoder;
use bincode::enc::Encoder;
use bincode::error::{DecodeError, EncodeError};
use bincode::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::tariff::{CalendarTariff, Tariff};
use wattle_market::units::{Money, Price, WattHours};

/// The state after the last entry that the books have read. `State::observe` fills it.
#[derive(Debug, Clone, Default, Encode, Decode)]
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
    pub(crate) restored: Restored,
}

impl ReconciliationInputs {
    /// States what a month's hand readings cover.
    pub fn set_reading_period(&mut self, month: LocalMonth, period: ReadingPeriod) {
        self.restored.periods.insert(month, period);
    }

    /// States which meters are read by hand in a month.
    pub fn set_hand_read_meters(&mut self, month: LocalMonth, meters: HandReadMeters) {
        self.restored.meters.insert(month, meters);
    }

    /// States what a month's solar account needs.
    pub fn set_solar(&mut self, month: LocalMonth, solar: SolarInputs) {
        self.restored.solar.insert(month, solar);
    }

    /// The hours of a month's leases, for each set of the utility's hours that it has had.
    pub fn lease_hours(&mut self, month: LocalMonth) -> &mut Vec<LeaseHours> {
        self.restored.hours.entry(month).or_default()
    }
}

/// The inputs that take no bytes when they are stored, because that format is older than they are.
/// The state never prunes them, so observing it restores them all.
#[derive(Debug, Clone, Default)]
pub(crate) struct Restored {
    pub(crate) periods: BTreeMap<LocalMonth, ReadingPeriod>,
    pub(crate) meters: BTreeMap<LocalMonth, HandReadMeters>,
    pub(crate) solar: BTreeMap<LocalMonth, SolarInputs>,
    pub(crate) hours: BTreeMap<LocalMonth, Vec<LeaseHours>>,
}

impl Encode for Restored {
    fn encode<E: Encoder>(&self, _: &mut E) -> Result<(), EncodeError> {
        Ok(())
    }
}

impl<Context> Decode<Context> for Restored {
    fn decode<D: Decoder<Context = Context>>(_: &mut D) -> Result<Self, DecodeError> {
        Ok(Restored::default())
    }
}

bincode::impl_borrow_decode!(Restored);

/// What the state holds about one month's solar energy.
#[derive(Debug, Clone, Default)]
pub struct SolarInputs {
    /// Whether a main meter counts the park's export.
    pub has_export_meter: bool,
    /// Whether no main meter counts its import, so that the ledger's sum of zero means nothing.
    pub lacks_import_meter: bool,
    /// Whether the feed-in price follows the spot market.
    pub has_spot_feed_in: bool,
    /// The points that are registered with a plant.
    pub plants: BTreeMap<PointId, PlantInputs>,
    /// The emission factor, with the mean of its values in the month.
    pub factor: Option<CarbonFactor>,
    /// A draft's measured output. The books have that of a closed month.
    pub drafted_output: Option<MeasuredOutput>,
    /// A draft's net import in each interval.
    pub drafted_curve: Option<Vec<WattHours>>,
    /// Whether a draft's interval meters rule out any export.
    pub drafted_without_export: Option<bool>,
}

/// One plant in one month.
#[derive(Debug, Clone, Copy, Default)]
pub struct PlantInputs {
    /// The rating that its point was registered with, in watts. Zero means none.
    pub rated_w: u32,
    /// Its own feed-in price, if it has one.
    pub feed_in: Option<Price>,
    /// Its output that is registered elsewhere as tradable certificates.
    pub tradable: WattHours,
}

/// What the state holds about one month.
#[derive(Debug, Clone, Default, Encode, Decode)]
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

/// In which of the utility's bands each price of a month's leases applies.
#[derive(Debug, Clone, Default)]
pub struct LeaseHours {
    /// The utility's hours.
    pub windows: Vec<BandWindow>,
    /// The number of intervals in each band.
    pub bands: [u32; BANDS],
    /// How many of them have each price of each tariff.
    pub prices: BTreeMap<(TariffId, Price), [u32; BANDS]>,
    /// The tariff of each point that was occupied.
    pub points: BTreeMap<PointId, TariffId>,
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
