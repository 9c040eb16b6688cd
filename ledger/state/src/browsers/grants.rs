//! Granting, renewing and revoking browser keys.

use super::Browsers;
use crate::{State, ensure};
use wattle_formats::browser::{
    Authority, BrowserGrant, BrowserKey, BrowserTerms, Permission, browser_key_message, days_after,
};
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::{
    BROWSER_KEYS_MAX, KEYS_WITH_BROWSERS_MAX, OFFICE_BROWSER_DAYS_MAX, TENANT_BROWSER_DAYS_MAX,
};
use wattle_formats::registration::{Role, is_name, is_text};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::Timestamp;

impl State {
    /// Grants or renews a browser key. `signer` is the role on whose behalf `author` signs.
    pub(crate) fn grant_browser_key(
        &mut self,
        park: &Hash,
        signer: Role,
        author: PublicKey,
        grant: &BrowserGrant,
        leaf: u64,
    ) -> Result<(), Rejection> {
        let key = grant.key;
        let participant = grant.participant;
        let authority = self.authority_for(signer, author, grant)?;

        ensure(
            is_name(&grant.label) && is_text(&grant.label),
            Rejection::BadName,
        )?;
        key.check().map_err(|_| Rejection::KeyRefused)?;
        key.verify(&browser_key_message(park, &key, participant), &grant.proof)
            .map_err(|_| Rejection::BadDelegationProof)?;

        let active = self
            .browsers
            .get(&key)
            .filter(|row| row.participant == participant && self.clock().time < row.expires());
        let mut authorities = match active {
            Some(row) => row.authorities.clone(),
            None => {
                self.register_browser_key(grant, authority.via.is_some(), leaf)?;
                Vec::new()
            }
        };
        authorities.retain(|old| old.role != authority.role);
        authorities.push(authority);

        let label = grant.label.clone();
        self.browsers.keys.insert(
            key,
            BrowserKey {
                key,
                participant,
                label,
                authorities,
            },
        );
        Ok(())
    }

    /// Checks that the signer may grant these terms.
    fn authority_for(
        &self,
        signer: Role,
        author: PublicKey,
        grant: &BrowserGrant,
    ) -> Result<Authority, Rejection> {
        let now = self.clock().time;
        let terms = &grant.terms;
        let (role, allowed, days) = match (signer, grant.participant) {
            (Role::Registrar, None) => (signer, Permission::REGISTRAR, OFFICE_BROWSER_DAYS_MAX),
            (Role::Treasurer, None) => (signer, Permission::TREASURER, OFFICE_BROWSER_DAYS_MAX),
            (_, Some(tenant)) if [Role::Registrar, Role::Tenant(tenant)].contains(&signer) => {
                self.check_participant(tenant)?;
                (
                    Role::Tenant(tenant),
                    Permission::TENANT,
                    TENANT_BROWSER_DAYS_MAX,
                )
            }
            _ => return Err(Rejection::NotAllowed),
        };

        ensure(are_valid(terms, now, days), Rejection::BrowserGrantInvalid)?;
        ensure(
            terms.limits.permits_only(allowed),
            Rejection::BrowserGrantTooWide,
        )?;

        let mut authority = Authority {
            role,
            by: author,
            via: None,
            granted: now,
            terms: terms.clone(),
        };
        if let Some(clerk) = self.browsers.get(&author) {
            let own = clerk
                .authority(Permission::Invitations, now)
                .ok_or(Rejection::NotAllowed)?;
            let fits = own.terms.ceiling.as_ref().is_some_and(|ceiling| {
                terms.limits.is_within(&ceiling.limits)
                    && terms.expires <= days_after(now, ceiling.days)
            });
            ensure(
                fits && grant.participant.is_some(),
                Rejection::BrowserGrantTooWide,
            )?;
            (authority.by, authority.via) = (own.by, Some(author));
        }
        Ok(authority)
    }

    fn register_browser_key(
        &mut self,
        grant: &BrowserGrant,
        is_by_browser: bool,
        leaf: u64,
    ) -> Result<(), Rejection> {
        let holder = grant.participant;
        self.registry.check_new_key(&grant.key)?;
        let active = self
            .browsers
            .active(self.clock().time)
            .filter(|row| row.participant == holder);
        let mut total = self.browser_total(holder);
        let is_exhausted = is_by_browser && usize::from(total.invited) >= BROWSER_KEYS_MAX;
        ensure(
            active.count() < BROWSER_KEYS_MAX && !is_exhausted,
            Rejection::TooManyBrowserKeys,
        )?;
        ensure(
            self.registry.keys().len() < KEYS_WITH_BROWSERS_MAX,
            Rejection::RegistryFull,
        )?;
        match holder {
            Some(tenant) => self.registry.add_delegated_key(grant.key, tenant, leaf)?,
            None => self.registry.insert_key(grant.key, Role::Clerk, leaf),
        }
        if is_by_browser {
            total.invited += 1;
            self.browsers.totals.insert(holder, total);
        }
        Ok(())
    }

    pub(crate) fn revoke_browser_key(
        &mut self,
        signer: Role,
        key: &PublicKey,
        leaf: u64,
    ) -> Result<(), Rejection> {
        let row = self.browsers.get(key).ok_or(Rejection::KeyUnknown)?;
        let owner = row.participant.map_or(Role::Treasurer, Role::Tenant);
        ensure(
            signer == Role::Registrar || signer == owner,
            Rejection::NotAllowed,
        )?;
        self.registry.revoke_key(*key, leaf)?;
        self.browsers.keys.remove(key);
        Ok(())
    }

    /// Ends the browser keys that are revoked or have a grant from a revoked key.
    pub(crate) fn revoke_orphaned_browsers(&mut self, leaf: u64) {
        let is_revoked = |key: &PublicKey| {
            self.registry
                .keys()
                .get(key)
                .is_some_and(|record| record.revoked.is_some())
        };
        let orphans = self.browsers.select(|row| {
            is_revoked(&row.key)
                || row
                    .authorities
                    .iter()
                    .any(|authority| is_revoked(&authority.by))
        });
        for key in orphans {
            self.browsers.keys.remove(&key);
            if let Some(record) = self.registry.key_mut(&key) {
                record.revoked.get_or_insert(leaf);
            }
        }
    }
}

impl Browsers {
    /// Makes the successor of a rotated key responsible for its grants.
    pub(crate) fn hand_over(&mut self, old: &PublicKey, new: PublicKey) {
        for key in self.select(|row| row.authorities.iter().any(|authority| authority.by == *old)) {
            let row = self.keys.get_mut(&key).expect("the key was just selected");
            for authority in row
                .authorities
                .iter_mut()
                .filter(|authority| authority.by == *old)
            {
                authority.by = new;
            }
        }
    }
}

fn are_valid(terms: &BrowserTerms, now: Timestamp, days_max: u16) -> bool {
    now < terms.expires
        && terms.expires <= days_after(now, days_max)
        && terms.limits.is_valid()
        && terms.ceiling.is_some() == terms.limits.permissions.contains(&Permission::Invitations)
        && terms.ceiling.as_ref().is_none_or(|ceiling| {
            ceiling.limits.is_valid()
                && ceiling.limits.permits_only(Permission::TENANT)
                && (1..=TENANT_BROWSER_DAYS_MAX).contains(&ceiling.days)
        })
}
