//! Who and what is registered in a park, and the prices in force.

use super::Extent;
use serde::{Deserialize, Serialize};
use wattle_formats::billing::MonthCloseTerms;
use wattle_formats::event::ScheduleEntry;
use wattle_formats::hash::Hash;
use wattle_formats::identifier::Binding;
use wattle_formats::keys::PublicKey;
use wattle_formats::nodes::{NodeRecord, NodeStanding};
use wattle_formats::registration::{
    BoundaryMeter, CarbonFactor, Meter, NodeId, Participant, Point, Role, RuleSet, TariffId,
};
use wattle_formats::spot::SpotTerms;
use wattle_market::calendar::{Calendar, DayKind};
use wattle_market::capacity::CapacityPrices;
use wattle_market::grid_bill::GridTerms;
use wattle_market::interval::DeliveryInterval;
use wattle_market::limits::PRICE_MAX;
use wattle_market::point::{BuildingId, PointId};
use wattle_market::settlement::ParkTerms;
use wattle_market::tariff::{CalendarTariff, Tariff};
use wattle_market::units::Price;

/// `GET /v1/registry`, as far as its key may read it, or `GET /v1/park`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Registry {
    /// The park id.
    pub park: Hash,
    /// The park's display name, if this node has one configured. It is not signed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub display_name: Option<String>,
    /// All account holders.
    pub participants: Vec<Participant>,
    /// Points with their standing instructions.
    pub points: Vec<RegisteredPoint>,
    /// Meters.
    pub meters: Vec<Meter>,
    /// Main meters at the park's utility connections.
    pub boundary: Vec<BoundaryMeter>,
    /// Month close terms, by effective interval.
    pub month_terms: Vec<RegisteredMonthTerms>,
    /// The first invoiced interval, if month close is activated.
    pub month_close_from: Option<DeliveryInterval>,
    /// The first interval under the fairness rules, if activated.
    pub fair_from: Option<DeliveryInterval>,
    /// Nodes.
    pub nodes: Vec<RegisteredNode>,
    /// Tariffs, by effective interval.
    pub tariffs: Vec<RegisteredTariff>,
    /// Holidays and working weekend days, by year.
    pub calendars: Vec<Calendar>,
    /// The park's prices at the next gate closure. Estimated under spot pricing.
    pub terms: ParkTerms,
    /// All versions of the fixed prices, earliest first.
    pub fixed_terms: Vec<RegisteredTerms>,
    /// Spot pricing, if ever configured.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spot: Option<RegisteredSpot>,
    /// Capacity prices and contracts, if ever configured.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub capacity: Option<RegisteredSettings>,
    /// Grid surcharges, if ever configured.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub grid: Vec<RegisteredGridTerms>,
    /// The emission factor at the next gate.
    pub factor: CarbonFactor,
    /// Active and scheduled rule sets.
    pub rules: Option<Vec<RuleSet>>,
    /// The order price floor and cap at the next gate closure.
    pub bounds: Option<PriceBounds>,
    /// The floor and cap after all scheduled changes take effect.
    pub bounds_later: Option<PriceBounds>,
    /// Whether the market is halted for the interval of the next gate.
    pub halted: bool,
    /// Meter attributes, once the billing rules are activated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub billing: Option<super::RegisteredBilling>,
    /// The rest of the park, if the registry has only one tenant's points, meters and tariffs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub neighborhood: Option<super::Neighborhood>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// Fixed feed-in, export and wheeling prices.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredTerms {
    /// The first interval in which they apply.
    pub from: DeliveryInterval,
    /// The prices as signed, before spot formulas and the fairness cap.
    pub terms: ParkTerms,
}

/// Prices linked to the spot price, which is published after delivery.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredSpot {
    /// Formulas, by effective interval.
    pub terms: Vec<RegisteredSpotTerms>,
    /// The interval of the next gate.
    pub next: DeliveryInterval,
    /// Estimated spot prices from `next` to the end of the order horizon. Intervals without spot
    /// pricing are 0, or omitted at the end.
    pub expected: Vec<Price>,
    /// The estimates for the two hours before `next`, latest first.
    #[serde(default)]
    pub recent: Vec<Price>,
    /// The earliest past interval with no recorded spot price.
    pub missing_since: Option<DeliveryInterval>,
}

/// Spot formulas and their effective interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredSpotTerms {
    /// The interval.
    pub from: DeliveryInterval,
    /// The formulas; null restores fixed tariffs and prices.
    pub terms: Option<SpotTerms>,
}

impl RegisteredSpot {
    /// An interval's spot terms and expected spot price, or `None` without spot pricing.
    pub fn at(&self, interval: DeliveryInterval) -> Option<(&SpotTerms, Price)> {
        let begun = self.terms.iter().filter(|row| row.from <= interval);
        let terms = begun.max_by_key(|row| row.from)?.terms.as_ref()?;
        let (prices, place) = match interval.0.checked_sub(self.next.0) {
            Some(later) => (&self.expected, later),
            None => (&self.recent, self.next.0 - interval.0 - 1),
        };
        let known = usize::try_from(place).ok().and_then(|at| prices.get(at));
        Some((terms, known.copied().unwrap_or_else(|| terms.middle())))
    }
}

/// The park's further settings: capacity prices and contracts, leases, and its public records.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "RegisteredCapacity"))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredSettings {
    /// Prices, by effective interval.
    pub prices: Vec<RegisteredCapacityPrices>,
    /// Contracted capacities, by effective interval.
    pub contracts: Vec<RegisteredContract>,
    /// The leases, once their rules are activated. `rules` does not list that rule set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leases: Option<super::RegisteredLeases>,
    /// The stored names of tariff bands, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub band_names: Vec<wattle_formats::record::BandNames>,
    /// The day of the month on which the park reads its meters by hand, if one is recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reading_day: Option<u8>,
    /// The moved readings, and the time-of-use hours that followed a tariff, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub derived_entries: Vec<wattle_formats::record::DerivedEntry>,
    /// The corrections that no note of their last month cites, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub uncited_corrections: Vec<wattle_formats::record::UncitedCorrection>,
    /// The rules for sharing common areas and losses, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sharing_rules: Vec<wattle_formats::record::SharingRule>,
    /// The latest calculation of each month's shared energy.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub shared_energy: Vec<wattle_formats::record::SharedEnergy>,
    /// The account of shared losses that goes with each of those calculations.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub loss_balances: Vec<wattle_formats::record::LossBalance>,
    /// The latest lines of each month's utility bill, oldest month first. Only administrative
    /// roles get more than their prices and hours.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub utility_lines: Vec<wattle_formats::record::UtilityLines>,
    /// All emission factors in mg/kWh with their first intervals, if the factor was ever changed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub factors: Vec<(DeliveryInterval, u32)>,
    /// The corrected ratings of plants in watts, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub plant_ratings: Vec<(PointId, u32)>,
    /// The SHA-256 of the seller's latest published details.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seller: Option<Hash>,
    /// The landlord's merchant code and the office's phone number, once the registrar has set them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment_options: Option<wattle_formats::record::PaymentOptions>,
}

/// Grid surcharges for billing months starting at or after an interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredGridTerms {
    /// The interval.
    pub from: DeliveryInterval,
    /// The surcharges; null if only the tariff applies.
    pub terms: Option<GridTerms>,
}

/// Capacity prices for billing months starting at or after an interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredCapacityPrices {
    /// The interval.
    pub from: DeliveryInterval,
    /// The prices; null restores per-point demand charges.
    pub prices: Option<CapacityPrices>,
}

/// A point's contracted capacity and its effective interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredContract {
    /// The metering point.
    pub point: PointId,
    /// The interval.
    pub from: DeliveryInterval,
    /// Watts.
    pub watts: u32,
}

impl RegisteredSettings {
    /// Combines the recorded prices and contracts. Returns `None` if both are empty.
    pub fn new(
        prices: Vec<RegisteredCapacityPrices>,
        contracts: Vec<RegisteredContract>,
    ) -> Option<RegisteredSettings> {
        let is_signed = !(prices.is_empty() && contracts.is_empty());
        is_signed.then_some(RegisteredSettings {
            prices,
            contracts,
            ..RegisteredSettings::default()
        })
    }

    /// The capacity prices of a month whose accounting starts at `interval`, or `None` if no
    /// capacity charge is shared.
    pub fn at(&self, interval: DeliveryInterval) -> Option<CapacityPrices> {
        let begun = self.prices.iter().filter(|row| row.from <= interval);
        begun.max_by_key(|row| row.from)?.prices
    }

    /// A point's contracted power in an interval. With `None`, its connection rating applies.
    pub fn contract(&self, point: PointId, interval: DeliveryInterval) -> Option<u32> {
        let own = self.contracts.iter().filter(|row| row.point == point);
        let begun = own.filter(|row| row.from <= interval);
        begun.max_by_key(|row| row.from).map(|row| row.watts)
    }
}

/// A metering point and its surplus pool settings.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredPoint {
    /// The metering point.
    #[serde(flatten)]
    pub point: Point,
    /// Whether it participates in the pool at the next gate closure, unless its schedule overrides
    /// this.
    pub enrolled: bool,
    /// The minimum selling price.
    pub ask_limit: Price,
    /// The maximum buying price; null accepts any price that saves money.
    pub bid_limit: Option<Price>,
    /// The retail price at the next gate closure; null before the point is active.
    pub retail: Option<Price>,
    /// The schedule entry that overrides the standing instruction at the next gate closure.
    pub scheduled: Option<ScheduleEntry>,
    /// The first interval in which the point is closed.
    pub until: Option<DeliveryInterval>,
}

/// The allowed range of order prices, inclusive.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PriceBounds {
    /// The minimum price.
    pub floor: Price,
    /// The maximum price.
    pub cap: Price,
}

impl PriceBounds {
    /// Whether the bounds are narrower than the full range of valid prices.
    pub fn is_set(&self) -> bool {
        self.floor > Price::ZERO || self.cap.0 < PRICE_MAX
    }
}

/// `GET /v1/identifiers`: the externally issued identifiers of meters and plants.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredIdentifiers {
    /// Current and past identifiers. Those of one meter and kind are in order.
    pub identifiers: Vec<Binding>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// `GET /v1/keys`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredKeys {
    /// Keys, in ascending order.
    pub keys: Vec<RegisteredKey>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// A current or former signing key.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredKey {
    /// The key.
    pub key: PublicKey,
    /// The key's role.
    pub role: Role,
    /// The index of the entry that registered the key.
    pub added: u64,
    /// The index of the entry that revoked or replaced the key.
    pub revoked: Option<u64>,
    /// Whether it is a meter key frozen for double-signing.
    pub frozen: bool,
    /// Whether its access has ended without a revocation: the delegation is past its end, or the
    /// key's node was removed.
    pub expired: bool,
    /// The interval at whose start a delegated key expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<DeliveryInterval>,
}

/// A node and its keys.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredNode {
    /// The Raft id.
    pub id: NodeId,
    /// The building that hosts the node.
    pub building: BuildingId,
    /// Identifies the node on the peer network.
    pub transport: PublicKey,
    /// Signs checkpoints as the log.
    pub log: PublicKey,
    /// Cosigns checkpoints.
    pub cosigner: PublicKey,
    /// Signs batch headers.
    pub batch: PublicKey,
    /// Signs receipts and the node's own requests.
    pub receipt: PublicKey,
    /// The current membership status; null if the node is not a member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub standing: Option<NodeStanding>,
    /// The membership status requested by the registrar.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wanted: Option<NodeStanding>,
}

impl RegisteredNode {
    /// Converts a node's record, leaving its current and target membership status unset.
    pub fn of(record: &NodeRecord) -> RegisteredNode {
        RegisteredNode {
            id: record.id,
            building: record.building,
            transport: record.transport,
            log: record.log,
            cosigner: record.cosigner,
            batch: record.batch,
            receipt: record.receipt,
            standing: None,
            wanted: None,
        }
    }

    /// The record as it is signed.
    pub fn record(&self) -> NodeRecord {
        NodeRecord {
            id: self.id,
            building: self.building,
            transport: self.transport,
            log: self.log,
            cosigner: self.cosigner,
            batch: self.batch,
            receipt: self.receipt,
        }
    }
}

/// An active or scheduled tariff.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredTariff {
    /// The tariff ID.
    pub id: TariffId,
    /// The effective interval.
    pub from: DeliveryInterval,
    /// Its price at the next gate, or at its first interval if that is later.
    pub price: Price,
    /// The tariff's lowest price.
    pub lowest: Option<Price>,
    /// The full price schedule. Omitted for calendar tariffs.
    pub prices: Option<Tariff>,
    /// The full price schedule of a tariff that varies by day type.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by_calendar: Option<CalendarTariff>,
}

/// Month close terms for billing months starting at or after an interval.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredMonthTerms {
    /// The interval.
    pub from: DeliveryInterval,
    /// Prices, and the residue's owner.
    pub terms: MonthCloseTerms,
}

impl Registry {
    /// The mean emission factor of a period, in mg/kWh.
    pub fn factor_over(&self, (first, last): (DeliveryInterval, DeliveryInterval)) -> i128 {
        let versions = self.capacity.as_ref().map_or(&[][..], |it| &it.factors);
        let at = |interval: u64| {
            let begun = versions.iter().rfind(|(from, _)| from.0 <= interval);
            let version = begun.or(versions.first());
            i128::from(version.map_or(self.factor.milligrams_per_kwh, |it| it.1))
        };

        let period = first.0..=last.0.max(first.0);
        let count = i128::from(period.end() - period.start()) + 1;
        period.map(at).sum::<i128>() / count
    }

    /// The kind of an interval's local day; the weekday decides in a year without a calendar.
    pub fn kind_of_day(&self, interval: DeliveryInterval, utc_offset_minutes: i16) -> DayKind {
        DayKind::among(interval, utc_offset_minutes, &self.calendars)
    }
}
