//! Editions: which releases support which events. All nodes of a park must support an event before
//! it is recorded. A node that does not know an action omits it from the log that it computes, and
//! the log forks.
//!
//! Nodes announce their edition to each other. Nodes of the first release announce none, which
//! counts as edition 0.

use crate::bill::LineKind;
use crate::browser::{BrowserTerms, Permission};
use crate::codec::{self, CodecError};
use crate::event::{Action, EVENT_DOMAIN, EVENT_VERSION, EventBody, SignedEvent};
use crate::hash::Hash;
use crate::keys::{PublicKey, Signature};
use crate::registration::{Registration, Role, RuleSet};

/// The number of variants that an edition supports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Edition {
    /// The number of [`Action`] variants.
    pub actions: u32,
    /// The number of [`RuleSet`] variants.
    pub rules: u32,
}

/// A list of editions, each a superset of the one before.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Editions(pub &'static [Edition]);

/// Every edition up to this program's. A release that adds an action or a rule set adds a row.
/// So does one that amends a rule from the time at which the edition is recorded.
pub const EDITIONS: Editions = Editions(&[
    Edition {
        actions: 55,
        rules: 5,
    },
    Edition {
        actions: 57,
        rules: 6,
    },
    Edition {
        actions: 59,
        rules: 6,
    },
    Edition {
        actions: 64,
        rules: 6,
    },
    Edition {
        actions: 67,
        rules: 6,
    },
    Edition {
        actions: 92,
        rules: 7,
    },
    Edition {
        actions: 94,
        rules: 8,
    },
    Edition {
        actions: 94,
        rules: 8,
    },
    Edition {
        actions: 94,
        rules: 8,
    },
    Edition {
        actions: 94,
        rules: 8,
    },
    Edition {
        actions: 94,
        rules: 8,
    },
    Edition {
        actions: 94,
        rules: 8,
    },
]);

/// The edition whose recording makes a demand price of zero inclusive, and takes the landlord's
/// plants out of the surplus pool's default (docs/reference/rules/leases.md).
pub const INCLUSIVE_LEASES: u32 = 7;

/// The edition whose recording keeps estimates from changing what a register shows, and lets a
/// seller be paid its issued bills (docs/reference/rules/registers.md).
pub const REGISTER_RULES: u32 = 8;

/// The edition after whose recording a grant with a note limit lets an office browser sign notes,
/// new prices and leases in open months (docs/reference/rules/browser-keys.md).
pub const NOTE_LIMITS: u32 = 8;

/// The edition after whose recording the ledger interprets a reading rule, under which hand-read
/// meters are billed from reading to reading (docs/reference/rules/reading-periods.md).
pub const READING_PERIODS: u32 = 9;

/// The edition after whose recording certificates follow all solar energy that stays in the park,
/// and a plant can have a feed-in price of its own (docs/reference/rules/solar-sharing.md).
pub const SOLAR_SHARING: u32 = 10;

/// The edition after whose recording a month waits 180 days for its approval, and an approving
/// browser may record guessed hours (docs/reference/rules/billing-close.md).
pub const LONG_WAIT: u32 = 11;

/// The first edition that knows [`Action::SetEdition`] and stops at a ledger too new for it.
pub const FIRST_RECORDED: u32 = 5;

/// The first edition that knows [`Role::Clerk`].
const FIRST_WITH_CLERKS: u32 = 5;

/// The offset of the action's variant number, after version, author, sequence and time.
const ACTION_OFFSET: usize = 1 + 32 + 8 + 8;

impl Editions {
    /// The number of the newest edition.
    pub fn newest(self) -> u32 {
        u32::try_from(self.0.len()).expect("releases are few") - 1
    }

    /// The first edition that knows an event.
    pub fn of_event(self, event: &SignedEvent) -> u32 {
        let number = event.bytes()[ACTION_OFFSET..].first_chunk();
        let number = u32::from_le_bytes(*number.expect("an event that was read has an action"));
        let by_action = self.first(|edition| edition.actions > number);
        match event.body().action {
            Action::ActivateRules { rules, .. } => by_action.max(self.of_rules(rules)),
            Action::SetEdition(edition) => by_action.max(edition),
            Action::IssueNote(ref note)
                if note
                    .lines
                    .iter()
                    .any(|line| line.kind == LineKind::ValleyDeduction) =>
            {
                self.of_rules(RuleSet::Leases)
            }
            Action::GrantBrowserKey(ref grant) if names_tenancies(&grant.terms) => {
                self.of_rules(RuleSet::Leases)
            }
            // The ledger rejects these, but older nodes cannot even decode the role.
            Action::AddKey {
                role: Role::Clerk, ..
            } => FIRST_WITH_CLERKS,
            Action::Register(ref items) if items.iter().any(names_clerk) => FIRST_WITH_CLERKS,
            _ => by_action,
        }
    }

    /// The first edition that knows a rule set.
    pub fn of_rules(self, rules: RuleSet) -> u32 {
        self.first(|edition| edition.rules > rules as u32)
    }

    fn first(self, knows: impl Fn(&Edition) -> bool) -> u32 {
        let first = self.0.iter().position(knows);
        let first = first.expect("the newest edition knows all that this program does");
        u32::try_from(first).expect("releases are few")
    }
}

fn names_tenancies(terms: &BrowserTerms) -> bool {
    let ceiling = terms.ceiling.iter().map(|grant| &grant.limits);
    let mut all = ceiling.chain([&terms.limits]);
    all.any(|limits| limits.permissions.contains(&Permission::Tenancies))
}

fn names_clerk(item: &Registration) -> bool {
    matches!(item, Registration::Key { role, .. } if *role == Role::Clerk)
}

/// Whether the bytes look like an event of a newer release: a later version or an unknown variant.
pub fn is_newer(bytes: &[u8]) -> bool {
    let Some((body, _)) = bytes.split_last_chunk::<64>() else {
        return false;
    };
    match codec::decode::<EventBody>(body) {
        Ok(body) => body.version > EVENT_VERSION,
        Err(error) => matches!(error, CodecError::Newer { .. }),
    }
}

/// The author and sequence of an event from a newer edition, if its signature is valid.
pub fn newer_author(bytes: &[u8], park: &Hash) -> Option<(PublicKey, u64)> {
    let (body, signature) = bytes.split_last_chunk::<64>().filter(|_| is_newer(bytes))?;
    let head = codec::decode::<(u8, PublicKey, u64, u64)>(body.get(..ACTION_OFFSET)?);
    let (_, author, sequence, _) = head.ok()?;
    author
        .verify(
            &[EVENT_DOMAIN, &park.0, body].concat(),
            &Signature(*signature),
        )
        .ok()?;
    Some((author, sequence))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::keys::SigningKey;
    use wattle_market::interval::{DeliveryInterval, Timestamp};

    fn signed(action: Action) -> SignedEvent {
        let key = SigningKey::from_seed(&[1; 32]);
        let body = EventBody {
            version: EVENT_VERSION,
            author: key.public(),
            sequence: 1,
            issued_at: Timestamp(3),
            action,
        };
        SignedEvent::sign(&Hash([2; 32]), &body, &key)
    }

    fn activation(rules: RuleSet) -> Action {
        Action::ActivateRules {
            rules,
            from: DeliveryInterval(0),
        }
    }

    /// An encoded event whose action variant is overwritten with `number`.
    fn with_action(number: u32) -> Vec<u8> {
        let mut bytes = signed(Action::SubmitReadings(Vec::new())).bytes().to_vec();
        bytes[ACTION_OFFSET..][..4].copy_from_slice(&number.to_le_bytes());
        bytes
    }

    #[test]
    fn newest_edition_covers_every_action_and_rule_set() {
        let newest = EDITIONS.0.last().unwrap();
        assert!(is_newer(&with_action(newest.actions)), "add an edition");
        assert!(!is_newer(&with_action(newest.actions - 1)));
        let next = codec::decode::<RuleSet>(&newest.rules.to_le_bytes());
        assert!(next.is_err(), "add an edition");
        let numbers: Vec<u32> = RuleSet::ALL.iter().map(|rules| *rules as u32).collect();
        assert_eq!(numbers, Vec::from_iter(0..newest.rules));
    }

    #[test]
    fn event_requires_the_first_edition_that_supports_its_action_and_rules() {
        let editions = Editions(&[
            Edition {
                actions: 13,
                rules: 2,
            },
            Edition {
                actions: 14,
                rules: 2,
            },
            Edition {
                actions: 55,
                rules: 5,
            },
        ]);
        assert_eq!(editions.newest(), 2);
        let of = |action| editions.of_event(&signed(action));
        assert_eq!(of(Action::SubmitReadings(Vec::new())), 0);
        assert_eq!(of(Action::PlaceOrders(Vec::new())), 1);
        assert_eq!(of(Action::CancelOrders(Vec::new())), 2);
        assert_eq!(editions.of_rules(RuleSet::PriceIndex), 0);
        assert_eq!(of(activation(RuleSet::Certificates)), 2);
    }

    #[test]
    fn corrupt_event_is_not_mistaken_for_one_from_a_newer_release() {
        assert!(is_newer(&with_action(999)));
        assert!(!is_newer(&with_action(u32::MAX)));
        assert!(!is_newer(&[0; 30]));
        let mut versioned = with_action(12);
        versioned[0] = 1;
        assert!(is_newer(&versioned));
    }
}
