//! Rejects a deposit that repeats a recent one (rules.md, section 34).

use super::{ensure, remove_where};
use crate::{Facts, State};
use bincode::{Decode, Encode};
use std::ops::RangeInclusive;
use wattle_formats::browser::reversed_entry;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::limits::DEPOSIT_MEMORY_DAYS;
use wattle_formats::registration::ParticipantId;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::units::Money;

/// An account, an amount and a reference.
type Transfer<'a> = (ParticipantId, Money, &'a str);

/// A deposit that has not been reversed.
#[derive(Debug, Clone, Copy, Encode, Decode)]
pub(super) struct RecentDeposit {
    amount: Money,
    /// The hash of its reference and date.
    digest: Hash,
    recorded: DeliveryInterval,
}

impl RecentDeposit {
    fn has_expired(&self, now: DeliveryInterval) -> bool {
        self.recorded <= now.minus(DEPOSIT_MEMORY_DAYS * super::DAY)
    }
}

impl State {
    /// Posts the deposit of the event in entry `leaf`.
    pub(crate) fn deposit_once(
        &mut self,
        (participant, amount, reference): Transfer<'_>,
        leaf: u64,
        facts: &mut Facts,
    ) -> Result<(), Rejection> {
        let now = self.current_interval();
        if self.registry.leases().from().is_none() || reference.is_empty() {
            return self.deposit(participant, amount, facts);
        }
        let digest = self.digest(reference);
        let is_repeated = self
            .billing
            .deposits
            .range(keys(participant))
            .any(|(_, deposit)| {
                (deposit.amount, deposit.digest) == (amount, digest) && !deposit.has_expired(now)
            });
        ensure(!is_repeated, Rejection::DepositRepeated)?;
        self.deposit(participant, amount, facts)?;
        let row = RecentDeposit {
            amount,
            digest,
            recorded: now,
        };
        // A reversal names the entry of the deposit's fact, which follows its event.
        self.billing.deposits.insert((participant, leaf + 1), row);
        Ok(())
    }

    /// Lets a reversed deposit be entered again.
    pub(crate) fn forget_deposit(&mut self, (participant, amount, reference): Transfer<'_>) {
        let entry = reversed_entry(reference);
        let digest = self.digest(reference);
        let rows = self.billing.deposits.range(keys(participant));
        let reversed = rows
            .filter(|((_, own), deposit)| {
                deposit.amount == amount && (Some(*own) == entry || deposit.digest == digest)
            })
            .map(|(key, _)| *key)
            .next_back();
        if let Some(key) = reversed {
            self.billing.deposits.remove(&key);
        }
    }

    pub(super) fn forget_expired_deposits(&mut self) {
        let now = self.current_interval();
        remove_where(&mut self.billing.deposits, |_, deposit| {
            deposit.has_expired(now)
        });
    }

    /// A reference that does not end in a value date is dated today.
    fn digest(&self, reference: &str) -> Hash {
        let is_dated = reference.as_bytes().last_chunk::<12>().is_some_and(|end| {
            let shape = end.map(|byte| if byte.is_ascii_digit() { b'0' } else { byte });
            &shape == b" @0000-00-00"
        });
        let today = LocalQuarter::of(self.current_interval(), self.registry.utc_offset_minutes());
        let date = if is_dated {
            String::new()
        } else {
            format!(" @{:04}-{:02}-{:02}", today.year, today.month, today.day)
        };
        sha256(&[reference.as_bytes(), date.as_bytes()])
    }
}

fn keys(participant: ParticipantId) -> RangeInclusive<(ParticipantId, u64)> {
    (participant, 0)..=(participant, u64::MAX)
}
