//! Delegate keys, which let a device or an agent trade for a tenant within limits.

use crate::orders::Candidate;
use crate::registry::Registry;
use crate::rows::table::Table;
use crate::rows::{RowError, parts, require};
use crate::sound::{WIDE_BOUND, Within as _};
use crate::table_number;
use bincode::{Decode, Encode};
use wattle_formats::event::{OrderId, OrderItem};
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::DELEGATED_POINTS_MAX;
use wattle_formats::registration::{DelegationLimits, ParticipantId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::units::WattHours;

/// A delegated key that is in force.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Delegation {
    /// The tenant for whom the key trades.
    pub participant: ParticipantId,
    /// The tenant key that granted it, or that key's successor after a rotation.
    pub by: PublicKey,
    /// The limits on the key's orders.
    pub limits: DelegationLimits,
}

/// A delegate's usage of its limits for one delivery day. Open orders count in full, and closed
/// ones by their filled quantity.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode)]
pub struct DayUse {
    /// Watt-hours.
    pub energy: i128,
    /// The sum of quantity times limit price, in nano-yuan.
    pub money: i128,
}

impl DayUse {
    fn of(item: &OrderItem, quantity: WattHours) -> DayUse {
        DayUse {
            energy: i128::from(quantity.0),
            money: i128::from(quantity.0) * i128::from(item.limit.0),
        }
    }

    fn change(self, old: DayUse, new: DayUse) -> DayUse {
        DayUse {
            energy: self.energy - old.energy + new.energy,
            money: self.money - old.money + new.money,
        }
    }
}

/// Delegate keys and their daily usage.
#[derive(Debug, Clone)]
pub struct Delegations {
    rows: Table<PublicKey, Delegation>,
    /// By the first interval of the local day.
    uses: Table<(DeliveryInterval, PublicKey), DayUse>,
}

parts!(Delegations { rows, uses });

impl Default for Delegations {
    fn default() -> Delegations {
        Delegations {
            rows: Table::new(table_number::DELEGATIONS),
            uses: Table::new(table_number::DELEGATION_USES),
        }
    }
}

/// The first interval of the local day that an interval lies in.
pub fn day_of(interval: DeliveryInterval, utc_offset_minutes: i16) -> DeliveryInterval {
    let quarter = LocalQuarter::of(interval, utc_offset_minutes).quarter_of_day;
    interval.minus(u64::from(quarter))
}

impl Delegations {
    /// Delegated keys in force.
    pub fn rows(&self) -> &Table<PublicKey, Delegation> {
        &self.rows
    }

    /// Checks that each delegation has an active delegate key, and that usage totals cannot
    /// overflow.
    pub(crate) fn check_keys(&self, registry: &Registry) -> Result<(), RowError> {
        for (key, row) in self.rows.iter() {
            let role = Role::Delegate(row.participant);
            let record = registry.keys().get(key);
            let holds =
                record.is_some_and(|record| record.role == role && record.revoked.is_none());
            let what = "refers to a key that is not an active delegate";
            require(table_number::DELEGATIONS, holds, what)?;
        }
        for (_, used) in self.uses.iter() {
            let holds = used.energy.is_within(WIDE_BOUND) && used.money.is_within(WIDE_BOUND);
            require(
                table_number::DELEGATION_USES,
                holds,
                "has a count out of range",
            )?;
        }
        Ok(())
    }

    /// A key's usage for the local day that begins with `day`.
    pub fn used(&self, day: DeliveryInterval, key: PublicKey) -> DayUse {
        self.uses.get(&(day, key)).copied().unwrap_or_default()
    }

    /// Whether a key is a delegate key.
    pub(crate) fn is_delegated(&self, key: &PublicKey) -> bool {
        self.rows.contains(key)
    }

    /// Stores a delegation. The key must already be registered with the delegate role.
    pub(crate) fn insert(&mut self, key: PublicKey, delegation: Delegation) {
        self.rows.insert(key, delegation);
    }

    /// Removes a delegation, and returns whether it existed.
    pub(crate) fn remove(&mut self, key: &PublicKey) -> bool {
        self.rows.remove(key).is_some()
    }

    /// The delegate keys that a tenant key granted or inherited by rotation.
    pub(crate) fn granted_by(&self, key: &PublicKey) -> Vec<PublicKey> {
        let rows = self.rows.iter();
        rows.filter(|(_, row)| row.by == *key)
            .map(|(delegated, _)| *delegated)
            .collect()
    }

    /// Moves a rotated key's delegations to its successor.
    pub(crate) fn hand_over(&mut self, old: &PublicKey, new: PublicKey) {
        for key in self.granted_by(old) {
            let row = self.rows.get_mut(&key).expect("the key was just found");
            row.by = new;
        }
    }

    /// Checks an order against its author's delegation limits. A tenant's own key has none.
    pub(crate) fn check(
        &self,
        candidate: &Candidate,
        replaced: Option<&OrderItem>,
        utc_offset_minutes: i16,
    ) -> Result<(), Rejection> {
        let Some(row) = self.rows.get(&candidate.author) else {
            return Ok(());
        };
        let item = &candidate.item;
        let limits = &row.limits;
        let is_valid = (limits.from..limits.until).contains(&item.interval);
        if !is_valid || limits.points.binary_search(&item.point).is_err() {
            return Err(Rejection::OutsideDelegation);
        }
        if item.quantity > limits.order_energy {
            return Err(Rejection::DelegateOrderLimit);
        }
        let day = day_of(item.interval, utc_offset_minutes);
        let freed = replaced.map_or(DayUse::default(), |old| DayUse::of(old, old.quantity));
        let used = self.used(day, candidate.author);
        let used = used.change(freed, DayUse::of(item, item.quantity));
        let within = used.energy <= i128::from(limits.day_energy.0)
            && used.money <= i128::from(limits.day_money.0);
        if !within {
            return Err(Rejection::DelegateDayLimit);
        }
        Ok(())
    }

    /// Replaces an order's `old` contribution to its delegate's daily usage with `new`. The order
    /// counts until its delivery day ends, even if the key is revoked.
    pub(crate) fn count(
        &mut self,
        order: &OrderId,
        old: Option<&OrderItem>,
        new: Option<(&OrderItem, WattHours)>,
        utc_offset_minutes: i16,
    ) {
        if self.rows.is_empty() && self.uses.is_empty() {
            return;
        }
        let Some(item) = old.or(new.map(|(item, _)| item)) else {
            return;
        };
        let key = (day_of(item.interval, utc_offset_minutes), order.key);
        if !self.uses.contains(&key) && !self.rows.contains(&order.key) {
            return;
        }
        let old = old.map_or(DayUse::default(), |old| DayUse::of(old, old.quantity));
        let new = new.map_or(DayUse::default(), |(item, quantity)| {
            DayUse::of(item, quantity)
        });
        let row = self.uses.entry(key);
        *row = row.change(old, new);
    }

    /// Prunes the usage of days that end before `next`.
    pub(crate) fn forget_before(&mut self, next: DeliveryInterval, utc_offset_minutes: i16) {
        let day = day_of(next, utc_offset_minutes);
        let least = PublicKey([0; 32]);
        let over: Vec<_> = self
            .uses
            .range(..(day, least))
            .map(|(key, _)| *key)
            .collect();
        for key in over {
            self.uses.remove(&key);
        }
    }
}

/// Checks that the limits are valid and name only the participant's own points.
pub(crate) fn check_limits(
    registry: &Registry,
    participant: ParticipantId,
    limits: &DelegationLimits,
) -> Result<(), Rejection> {
    let points = &limits.points;
    for id in points {
        let point = registry.points().get(id).ok_or(Rejection::UnknownPoint)?;
        if point.participant != participant {
            return Err(Rejection::NotYourPoint);
        }
    }
    let ascending = points.windows(2).all(|pair| pair[0] < pair[1]);
    if points.is_empty()
        || points.len() > DELEGATED_POINTS_MAX
        || !ascending
        || limits.order_energy.0 <= 0
        || limits.day_energy.0 <= 0
        || limits.day_money.0 < 0
        || limits.from >= limits.until
    {
        return Err(Rejection::DelegationInvalid);
    }
    Ok(())
}
