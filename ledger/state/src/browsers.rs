//! Browser keys (docs/reference/rules/browser-keys.md).
//!
//! A browser key signs ordinary actions on behalf of a role. `limits` authorizes each action,
//! `note_limit` adds the permissions of edition 8, `grants` registers and revokes keys, and
//! `deposits` withholds browser-entered credits from payouts until the treasurer confirms them.

mod deposits;
mod grants;
mod limits;
mod note_limit;

use crate::registry::Registry;
use crate::rows::table::Table;
use crate::rows::{RowError, parts, require};
use crate::trading::delegation::day_of;
use crate::{State, table_number};
use bincode::{Decode, Encode};
use wattle_formats::browser::{BrowserKey, UnconfirmedDeposit};
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::units::Money;

/// Browser keys, their daily totals, and the deposits and credit notes that they have signed.
#[derive(Debug, Clone)]
pub struct Browsers {
    keys: Table<PublicKey, BrowserKey>,
    /// Daily totals by tenant, or `None` for the office, so that extra devices do not raise a
    /// limit.
    totals: Table<Option<ParticipantId>, DayTotal>,
    deposits: Table<(ParticipantId, u64), UnconfirmedDeposit>,
    notes: Table<(ParticipantId, u64), UnconfirmedDeposit>,
    /// The last day on which browsers countersigned notes, and the total of that day.
    note_total: Table<(), (DeliveryInterval, Money)>,
    /// When edition 8 was recorded, if the office had a browser then.
    note_limits_from: Table<(), Timestamp>,
}

parts!(Browsers {
    keys,
    totals,
    deposits,
    notes,
    note_total,
    note_limits_from
});

/// A tenant's or the office's totals for the most recent day with any activity.
#[derive(Debug, Clone, Copy, Default, Encode, Decode)]
struct DayTotal {
    day: DeliveryInterval,
    amount: Money,
    /// New keys that office browsers have granted.
    invited: u16,
}

impl Default for Browsers {
    fn default() -> Browsers {
        Browsers {
            keys: Table::new(table_number::BROWSER_KEYS),
            totals: Table::new(table_number::BROWSER_TOTALS),
            deposits: Table::new(table_number::UNCONFIRMED_DEPOSITS),
            notes: Table::new(table_number::UNCONFIRMED_NOTES),
            note_total: Table::new(table_number::BROWSER_NOTE_TOTAL),
            note_limits_from: Table::new(table_number::NOTE_LIMITS_FROM),
        }
    }
}

impl Browsers {
    /// A browser key that has not been revoked. An expired one stays until the next gate closure.
    pub fn get(&self, key: &PublicKey) -> Option<&BrowserKey> {
        self.keys.get(key)
    }

    /// The keys that are neither revoked nor expired.
    pub fn active(&self, now: Timestamp) -> impl Iterator<Item = &BrowserKey> {
        self.keys
            .iter()
            .map(|(_, row)| row)
            .filter(move |row| now < row.expires())
    }

    pub(crate) fn forget_expired(&mut self, now: Timestamp) {
        for key in self.select(|row| row.expires() <= now) {
            self.keys.remove(&key);
        }
    }

    fn select(&self, is_meant: impl Fn(&BrowserKey) -> bool) -> Vec<PublicKey> {
        self.keys
            .iter()
            .filter(|(_, row)| is_meant(row))
            .map(|(key, _)| *key)
            .collect()
    }

    pub(crate) fn check(&self, registry: &Registry) -> Result<(), RowError> {
        for (key, row) in self.keys.iter() {
            let role = row.participant.map_or(Role::Clerk, Role::Delegate);
            let holds = row.key == *key
                && registry
                    .keys()
                    .get(key)
                    .is_some_and(|record| record.role == role && record.revoked.is_none())
                && row
                    .authorities
                    .iter()
                    .all(|authority| authority.terms.limits.is_valid());
            require(
                table_number::BROWSER_KEYS,
                holds,
                "refers to a key that is not an active delegate",
            )?;
        }
        Ok(())
    }
}

impl State {
    /// Whether a registered key that has not been revoked is an expired browser key.
    pub fn has_expired(&self, key: &PublicKey, role: Role, now: Timestamp) -> bool {
        matches!(role, Role::Clerk | Role::Delegate(_))
            && !self.trading.delegations.is_delegated(key)
            && self
                .browsers
                .get(key)
                .is_none_or(|row| row.expires() <= now)
    }

    fn local_day(&self) -> DeliveryInterval {
        day_of(
            DeliveryInterval::containing(self.clock().time),
            self.registry.utc_offset_minutes(),
        )
    }

    fn browser_total(&self, holder: Option<ParticipantId>) -> DayTotal {
        let day = self.local_day();
        let total = self
            .browsers
            .totals
            .get(&holder)
            .filter(|total| total.day == day);
        total.copied().unwrap_or(DayTotal {
            day,
            ..DayTotal::default()
        })
    }
}
