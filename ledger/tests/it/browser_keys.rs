//! Granting, renewing and ending browser keys.

use crate::it::billed::fen;
use crate::it::park::{ALICE, BOB, Park, REGISTRAR, TREASURER, key, order, write_export};
use crate::it::recovery::{propose, rotate, set_key};
use crate::it::trading::{open_of, place, verifies};
use wattle_formats::browser::{
    BrowserGrant, BrowserLimits, BrowserTerms, Ceiling, Permission, browser_key_message,
};
use wattle_formats::edition::EDITIONS;
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, SignedEvent};
use wattle_formats::recovery::Operation;
use wattle_formats::registration::{ParticipantId, Registration, Role};
use wattle_formats::rejection::Rejection::{self, *};
use wattle_market::order::Side;
use wattle_market::units::Price;
use wattle_verify::claim::{Claim, Status};
use wattle_verify::directory::Directory;

pub(crate) const CLERK: u8 = 80;
pub(crate) const PHONE: u8 = 81;
pub(crate) const OTHER: u8 = 82;
pub(crate) const ALICES: Option<ParticipantId> = Some(ParticipantId(1));
pub(crate) const BOBS: Option<ParticipantId> = Some(ParticipantId(2));
const DAY_MS: u64 = 86_400_000;
const CANCEL: Action = Action::CancelAll {
    point: None,
    interval: None,
};

/// Ten days, 20 CNY per event and 30 CNY per day, and prices from 0.30 to 1.00.
pub(crate) fn terms(park: &Park, permissions: &[Permission]) -> BrowserTerms {
    BrowserTerms {
        expires: park.now.plus_millis(10 * DAY_MS),
        limits: BrowserLimits {
            permissions: permissions.to_vec(),
            event_amount: fen(2_000),
            day_amount: fen(3_000),
            min_price: Price(300_000),
            max_price: Price(1_000_000),
        },
        ceiling: permissions
            .contains(&Permission::Invitations)
            .then(|| Ceiling {
                limits: terms(park, Permission::TENANT).limits,
                days: 10,
            }),
    }
}

fn revoke(seed: u8) -> Action {
    Action::RevokeDelegate {
        key: key(seed).public(),
    }
}

impl Park {
    pub(crate) fn grant(
        &self,
        seed: u8,
        participant: Option<ParticipantId>,
        terms: BrowserTerms,
    ) -> Action {
        let public = key(seed).public();
        let proof = key(seed).sign(&browser_key_message(
            &self.ledger.genesis().park(),
            &public,
            participant,
        ));
        Action::GrantBrowserKey(Box::new(BrowserGrant {
            key: public,
            participant,
            label: "phone".into(),
            terms,
            proof,
        }))
    }

    pub(crate) fn invite(&self, seed: u8, tenant: Option<ParticipantId>) -> Action {
        self.grant(seed, tenant, terms(self, Permission::TENANT))
    }

    /// Adds an office browser, which invites Alice's phone.
    pub(crate) fn with_browsers(mut self) -> Park {
        for (office, permissions) in [
            (REGISTRAR, Permission::REGISTRAR),
            (TREASURER, Permission::TREASURER),
        ] {
            self.accept(office, self.grant(CLERK, None, terms(&self, permissions)));
        }
        self.accept(CLERK, self.invite(PHONE, ALICES));
        self
    }

    #[track_caller]
    pub(crate) fn rejects(&mut self, seed: u8, action: Action, rejection: Rejection) {
        assert_eq!(self.submit(seed, action), [rejection.code()]);
    }

    /// Why a key's next event would not be recorded.
    fn admission_rejection(&self, seed: u8) -> Option<Rejection> {
        let sequence = self.ledger.next_sequence(&key(seed).public()).unwrap();
        self.ledger
            .judge(&self.event_with_sequence(seed, sequence, CANCEL))
            .err()
    }
}

#[test]
fn browser_key_grant_beyond_the_signers_authority_is_rejected() {
    let mut park = Park::with_default_tenants().with_browsers();
    for (signer, holder, permissions, rejection) in [
        (REGISTRAR, None, Permission::TREASURER, BrowserGrantTooWide),
        (TREASURER, None, Permission::REGISTRAR, BrowserGrantTooWide),
        (REGISTRAR, None, Permission::TENANT, BrowserGrantTooWide),
        (ALICE, ALICES, Permission::TREASURER, BrowserGrantTooWide),
        (CLERK, None, Permission::REGISTRAR, BrowserGrantTooWide),
        (CLERK, None, &[], BrowserGrantTooWide),
        (TREASURER, ALICES, Permission::TENANT, NotAllowed),
        (BOB, ALICES, Permission::TENANT, NotAllowed),
        (BOB, None, &[], NotAllowed),
        (PHONE, ALICES, Permission::TENANT, NotAllowed),
    ] {
        park.rejects(
            signer,
            park.grant(OTHER, holder, terms(&park, permissions)),
            rejection,
        );
    }
    for taken in [ALICE, CLERK, PHONE] {
        park.rejects(CLERK, park.invite(taken, BOBS), KeyTaken);
    }
    let Action::GrantBrowserKey(mut stolen) = park.invite(OTHER, ALICES) else {
        unreachable!()
    };
    stolen.participant = BOBS;
    park.rejects(BOB, Action::GrantBrowserKey(stolen), BadDelegationProof);
    verifies(&mut park);
}

#[test]
fn clerk_role_cannot_be_registered_directly_and_requires_a_newer_edition() {
    let mut park = Park::with_default_tenants();
    let item = Registration::Key {
        key: key(CLERK).public(),
        role: Role::Clerk,
    };
    for action in [item.clone().into(), Action::Register(vec![item])] {
        let event = park.event_with_sequence(REGISTRAR, 1, action.clone());
        assert_eq!(EDITIONS.of_event(&SignedEvent::parse(&event).unwrap()), 5);
        park.rejects(REGISTRAR, action, NotAllowed);
    }
}

#[test]
fn office_browser_key_cannot_grant_terms_above_its_ceiling() {
    let mut park = Park::with_default_tenants().with_browsers();
    let widenings: [fn(&mut BrowserTerms); 5] = [
        |it| it.expires.0 += 1,
        |it| it.limits.event_amount.0 += 1,
        |it| it.limits.day_amount.0 += 1,
        |it| it.limits.min_price.0 -= 1,
        |it| it.limits.max_price.0 += 1,
    ];
    for widen in widenings {
        let mut wider = terms(&park, Permission::TENANT);
        widen(&mut wider);
        let grant = park.grant(PHONE, ALICES, wider);
        park.rejects(CLERK, grant.clone(), BrowserGrantTooWide);
        park.accept(REGISTRAR, grant);
    }
    let mut narrow = terms(&park, Permission::REGISTRAR);
    narrow.ceiling.as_mut().unwrap().limits.permissions.pop();
    park.accept(REGISTRAR, park.grant(CLERK, None, narrow));
    park.rejects(CLERK, park.invite(OTHER, BOBS), BrowserGrantTooWide);
}

#[test]
fn browser_key_lifetime_and_count_are_limited() {
    let mut park = Park::with_default_tenants().with_browsers();
    for (seed, holder, days) in [(83, ALICES, 400), (84, None, 92)] {
        for (millis, code) in [(0, 700), (days * DAY_MS + 1, 700), (days * DAY_MS, 0)] {
            let terms = BrowserTerms {
                expires: park.now.plus_millis(millis),
                ..terms(&park, &[])
            };
            assert_eq!(
                park.submit(REGISTRAR, park.grant(seed, holder, terms)),
                [code]
            );
        }
    }
    for seed in 100..116 {
        park.accept(CLERK, park.invite(seed, BOBS));
    }
    park.rejects(BOB, park.invite(116, BOBS), TooManyBrowserKeys);
    park.accept(CLERK, revoke(100));
    park.rejects(CLERK, park.invite(116, BOBS), TooManyBrowserKeys);
    park.accept(BOB, park.invite(116, BOBS));
}

#[test]
fn browser_key_grant_expires_by_ledger_time_and_the_key_cannot_be_reused() {
    let mut park = Park::with_default_tenants().with_browsers();
    let expires = park.now.plus_millis(1_000);
    for (seed, holder, permissions) in [
        (PHONE, ALICES, Permission::TENANT),
        (CLERK, None, Permission::REGISTRAR),
    ] {
        park.accept(
            REGISTRAR,
            park.grant(
                seed,
                holder,
                BrowserTerms {
                    expires,
                    ..terms(&park, permissions)
                },
            ),
        );
    }
    park.advance_to(expires.minus_millis(1));
    park.accept(PHONE, CANCEL);
    // A node whose clock is ahead must not declare the key expired.
    let next = park.event_with_sequence(PHONE, 2, CANCEL);
    assert!(park.ledger.judge_at(&next, expires).is_ok());
    for (time, is_stored) in [(expires, true), (expires.plus_millis(900_000), false)] {
        park.advance_to(time);
        assert_eq!(
            park.ledger
                .state()
                .browsers
                .get(&key(PHONE).public())
                .is_some(),
            is_stored
        );
        assert_eq!(park.admission_rejection(PHONE), Some(KeyExpired));
        park.rejects(REGISTRAR, park.invite(PHONE, ALICES), KeyTaken);
        park.rejects(CLERK, park.invite(OTHER, ALICES), NotAllowed);
    }
    verifies(&mut park);
}

#[test]
fn only_the_holder_or_office_revokes_a_browser_key_and_its_orders_stay_open() {
    for revoker in [PHONE, OTHER, ALICE, CLERK, REGISTRAR] {
        let mut park = Park::with_default_tenants().with_browsers();
        park.accept(ALICE, park.invite(OTHER, ALICES));
        park.accept(CLERK, park.invite(83, BOBS));
        park.accept(PHONE, place(order(1, Side::Buy, 1_000, 500_000)));
        for (signer, target) in [
            (BOB, PHONE),
            (83, PHONE),
            (TREASURER, PHONE),
            (PHONE, CLERK),
        ] {
            park.rejects(signer, revoke(target), NotAllowed);
        }
        park.rejects(CLERK, revoke(ALICE), KeyUnknown);
        park.accept(revoker, revoke(PHONE));
        park.accept(TREASURER, revoke(CLERK));
        assert_eq!(
            [PHONE, CLERK, 83].map(|seed| park.admission_rejection(seed)),
            [Some(KeyRevoked), Some(KeyRevoked), None]
        );
        assert_eq!(open_of(&park, 1).len(), 1);
        verifies(&mut park);
    }
}

#[test]
fn browser_keys_survive_rotation_but_not_replacement_of_the_granting_office_key() {
    for (role, phone) in [(Role::Registrar, Some(KeyRevoked)), (Role::Treasurer, None)] {
        let mut park = Park::with_default_tenants().with_browsers();
        assert_eq!(
            propose(&mut park, set_key(70), &[REGISTRAR, TREASURER, 70]),
            0
        );
        assert_eq!(rotate(&mut park, REGISTRAR, 71), 0);
        assert_eq!(
            [CLERK, PHONE].map(|seed| park.admission_rejection(seed)),
            [None; 2]
        );
        let replace = Operation::ReplaceOffice {
            role,
            key: key(72).public(),
        };
        assert_eq!(propose(&mut park, replace, &[70, 72]), 0);
        assert_eq!(
            [CLERK, PHONE].map(|seed| park.admission_rejection(seed)),
            [Some(KeyRevoked), phone]
        );
    }
}

#[test]
fn tenant_can_trade_with_browser_keys_after_the_tenant_key_is_revoked() {
    let mut park = Park::with_default_tenants().with_browsers();
    park.accept(ALICE, park.invite(OTHER, ALICES));
    park.accept(
        REGISTRAR,
        Action::RevokeKey {
            key: key(ALICE).public(),
        },
    );
    assert_eq!(park.admission_rejection(OTHER), Some(KeyRevoked));
    park.accept(CLERK, park.invite(83, ALICES));
    park.accept(83, place(order(1, Side::Buy, 1_000, 500_000)));
    park.accept(PHONE, CANCEL);
    assert_eq!(open_of(&park, 1), []);
    verifies(&mut park);
}

#[test]
fn key_validity_check_detects_an_expired_or_unauthorized_browser_key() {
    let payout = Action::Withdraw {
        participant: ParticipantId(1),
        amount: fen(1),
        reference: "x".into(),
    };
    for (seed, action, days, fails) in [
        (PHONE, CANCEL, 9, false),
        (PHONE, CANCEL, 10, true),
        (CLERK, payout, 0, true),
    ] {
        let mut park = Park::with_default_tenants().with_browsers();
        park.advance_to(park.now.plus_millis(days * DAY_MS));
        let signed = park.event(seed, action);
        park.leaves.push(
            Entry::Event {
                signed,
                outcome: vec![0],
            }
            .encode(),
        );
        let folder = tempfile::tempdir().unwrap();
        let genesis = park.ledger.genesis();
        write_export(&park.leaves, genesis, folder.path());
        let report = wattle_verify::verify(
            &Directory::new(folder.path()),
            &genesis.policy(),
            &mut |_| {},
        );
        let finding = report
            .claims
            .iter()
            .find(|it| it.claim == Claim::KeyValidity.name())
            .unwrap();
        assert_eq!(finding.status != Status::Ok, fails, "{finding:?}");
    }
}
