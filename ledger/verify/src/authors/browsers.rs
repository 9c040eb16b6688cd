//! The expiry, allow-list and grantors of browser keys, read from the entries alone. The replay
//! checks their amount and price limits.

use crate::reason::{Reason, reason};
use wattle_formats::browser::{BrowserGrant, BrowserTerms, Permission};
use wattle_formats::edition::{LONG_WAIT, NOTE_LIMITS};
use wattle_formats::event::{Action, EventBody};
use wattle_formats::keys::PublicKey;
use wattle_formats::record::Record;
use wattle_formats::registration::Role;
use wattle_market::interval::Timestamp;
use wattle_ordered::Map;
use wattle_state::State;

#[derive(Debug)]
struct Grant {
    is_treasurers: bool,
    by: PublicKey,
    terms: BrowserTerms,
    /// Whether it was made under edition 8.
    knows_note_limits: bool,
}

#[derive(Debug, Default)]
pub(super) struct Browsers {
    grants: Map<PublicKey, Vec<Grant>>,
    /// The last edition that was recorded.
    pub(super) edition: u32,
}

impl Browsers {
    pub(super) fn from_state(state: &State) -> Browsers {
        let mut browsers = Browsers::default();
        let now = state.clock().time;
        browsers.edition = state.registry.members().edition();
        for (key, record) in state.registry.keys().iter() {
            if record.revoked.is_none() && state.has_expired(key, record.role, now) {
                browsers.grants.insert(*key, Vec::new());
            }
        }
        for row in state.browsers.active(now) {
            let grants = row.authorities.iter().map(|authority| Grant {
                is_treasurers: authority.role == Role::Treasurer,
                by: authority.by,
                terms: authority.terms.clone(),
                knows_note_limits: state.knows_note_limits(authority),
            });
            browsers.grants.insert(row.key, grants.collect());
        }
        browsers
    }

    pub(super) fn grant(&mut self, signer: PublicKey, role: Option<Role>, grant: &BrowserGrant) {
        let inherited = self
            .grants
            .get(&signer)
            .into_iter()
            .flatten()
            .find(|grant| !grant.is_treasurers);
        let by = inherited.map_or(signer, |grant| grant.by);
        let is_treasurers = role == Some(Role::Treasurer);
        let grants = self.grants.entry(grant.key).or_default();
        grants.retain(|earlier| earlier.is_treasurers != is_treasurers);
        grants.push(Grant {
            is_treasurers,
            by,
            terms: grant.terms.clone(),
            knows_note_limits: self.edition >= NOTE_LIMITS,
        });
    }

    pub(super) fn rotate(&mut self, old: PublicKey, new: PublicKey) {
        for grant in self
            .grants
            .values_mut()
            .flatten()
            .filter(|grant| grant.by == old)
        {
            grant.by = new;
        }
    }

    pub(super) fn granted_by(&self, keys: &[PublicKey]) -> Vec<PublicKey> {
        let granted = self
            .grants
            .iter()
            .filter(|(_, grants)| grants.iter().any(|grant| keys.contains(&grant.by)));
        granted.map(|(key, _)| *key).collect()
    }

    /// Why a recorded event exceeds its browser key, if it does.
    pub(super) fn violation(
        &self,
        body: &EventBody,
        outcome: &[u16],
        now: Timestamp,
    ) -> Option<Reason> {
        let mut current = self
            .grants
            .get(&body.author)?
            .iter()
            .filter(|grant| now < grant.terms.expires)
            .peekable();
        if current.peek().is_none() {
            return Some(reason!("browser key {0} had expired", body.author));
        }

        let name = body.action.name();
        let recent = current.clone().filter(|grant| grant.knows_note_limits);
        let has_note_limit =
            |grant: &Grant| !grant.is_treasurers && grant.terms.limits.event_amount.0 > 0;
        let is_within_note_limit = recent.clone().any(has_note_limit)
            && recent
                .flat_map(|grant| &grant.terms.limits.permissions)
                .any(|permission| needs_note_limit(*permission, &body.action));

        let is_allowed = current.any(|own| match &body.action {
            Action::RevokeDelegate { key } if *key == body.author => true,
            Action::GrantBrowserKey(new) => own.terms.ceiling.as_ref().is_some_and(|ceiling| {
                new.participant.is_some() && new.terms.limits.is_within(&ceiling.limits)
            }),
            Action::Record(record) => {
                let has = |permission| own.terms.limits.permissions.contains(&permission);
                ([Record::OVERRIDES, Record::ANSWER].contains(&record.kind)
                    && has(Permission::Approval))
                    || (record.kind == Record::GUESSED_HOURS
                        && has(Permission::Approval)
                        && self.edition >= LONG_WAIT)
                    || (record.kind == Record::BAND_NAMES && has(Permission::Tariffs))
                    || ([Record::REQUEST, Record::DECISION].contains(&record.kind)
                        && (has(Permission::Tenancies) || has(Permission::Approval)))
            }
            Action::Backdate { .. } => {
                let inner = body.action.backdated().map_or("", |inner| inner.name());
                own.terms
                    .limits
                    .permissions
                    .contains(&Permission::Tenancies)
                    && inner != "set_lease"
                    && actions(Permission::Tenancies).contains(&inner)
            }
            _ => own
                .terms
                .limits
                .permissions
                .iter()
                .any(|permission| actions(*permission).contains(&name)),
        });

        (outcome.contains(&0) && !is_allowed && !is_within_note_limit).then(|| {
            reason!(
                "browser key {0} was not allowed to sign {1}",
                body.author,
                name
            )
        })
    }
}

/// Deliberately separate from the state machine's allow-list.
fn actions(permission: Permission) -> &'static [&'static str] {
    match permission {
        Permission::Orders => &[
            "place_orders",
            "place_orders_with",
            "place_immediate",
            "change_orders",
            "cancel_orders",
            "cancel_all",
            "place_bundle",
            "cancel_bundle",
        ],
        Permission::Pool => &["set_standing_instruction", "set_schedule"],
        Permission::Contracts => &["offer_supply", "accept_supply", "end_supply"],
        Permission::Disputes => &["dispute"],
        Permission::Devices | Permission::Invitations => &["revoke_delegate"],
        Permission::Readings => &[
            "enter_readings",
            "revise_readings",
            "correct_reading",
            "set_demand",
        ],
        Permission::Tariffs => &["set_tariff", "set_calendar_tariff"],
        Permission::Deposits => &["deposit", "reverse_payment"],
        Permission::UtilityBills => &[
            "record_utility_bill",
            "reverse_utility_bill",
            "set_grid_lines",
        ],
        Permission::Approval => &["approve_month", "withdraw_approval"],
        Permission::Tenancies => &[
            "register_participant",
            "register_point",
            "register_meter",
            "install_meter",
            "end_point",
            "assign_meter",
            "replace_meter",
            "amend_meter",
            "set_lease",
        ],
    }
}

/// Whether a permission allows an action to a key that has a note limit.
fn needs_note_limit(permission: Permission, action: &Action) -> bool {
    let (names, backdated, kinds): (&[&str], &[&str], &[u16]) = match permission {
        Permission::Tariffs => (
            &["set_billing_terms"],
            &["set_tariff", "set_calendar_tariff", "set_billing_terms"],
            &[2, 17, 18],
        ),
        Permission::UtilityBills => (&[], &[], &[14]),
        Permission::Approval => (&["issue_note", "cancel_note"], &[], &[]),
        Permission::Tenancies => (
            &["countersign_notes"],
            &["set_lease"],
            &[3, 8, 9, 11, 12, 16],
        ),
        _ => return false,
    };
    match (action, action.backdated()) {
        (Action::Record(record), _) => kinds.contains(&record.kind),
        (_, Some(inner)) => backdated.contains(&inner.name()),
        _ => names.contains(&action.name()),
    }
}
