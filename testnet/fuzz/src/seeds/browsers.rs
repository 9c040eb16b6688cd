//! Browser keys at work, as minutes to wait, author and action.

use super::actions::{at, order};
use crate::park::{genesis, key};
use wattle_formats::browser::{
    BrowserGrant, BrowserLimits, BrowserTerms, Ceiling, DepositId, Permission, browser_key_message,
};
use wattle_formats::event::{Action, Reading};
use wattle_formats::identifier::{IdentifierKind, IdentifierPeriod, Identifiers};
use wattle_formats::record::{Override, Record};
use wattle_formats::registration::{MeterId, ParticipantId};
use wattle_market::interval::LocalMonth;
use wattle_market::order::Side;
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};

/// The author that the park does not register.
const BROWSER: u8 = 30;

/// The browser as the office's, and as a tenant's.
pub(super) fn action_scripts() -> [Vec<(u64, u8, Action)>; 2] {
    let participant = ParticipantId(1);
    let amount = Money::YUAN;
    let meter = MeterId(1);
    let reading = Reading {
        interval: at(0),
        register: WattHours(900),
    };
    let identifiers = Identifiers {
        meter,
        kind: IdentifierKind::Meter,
        periods: vec![IdentifierPeriod {
            identifier: "3130001".into(),
            from: at(0),
            until: Some(at(9)),
        }],
        reason: "survey".into(),
    };
    let subject = (Some(participant), None);
    let warning = Override::new(LocalMonth(24_318), "tenant.use", subject, Some(1));
    let office = vec![
        (0, 1, grant(BROWSER, None, Permission::REGISTRAR)),
        (0, 2, grant(BROWSER, None, Permission::TREASURER)),
        (0, BROWSER, grant(31, Some(participant), Permission::TENANT)),
        (
            0,
            BROWSER,
            Action::Deposit {
                participant,
                amount,
                reference: "bank".into(),
            },
        ),
        (
            0,
            2,
            Action::ConfirmDeposits(vec![DepositId {
                entry: 40,
                participant,
                amount,
            }]),
        ),
        (0, 1, Action::SetIdentifiers(Box::new(identifiers))),
        (0, 2, Record::of_overrides(vec![warning]).remove(0)),
        (
            60,
            BROWSER,
            Action::SubmitReadings(vec![reading]).entered_for(meter),
        ),
    ];
    let tenant = vec![
        (0, 10, grant(BROWSER, Some(participant), Permission::TENANT)),
        (
            0,
            BROWSER,
            Action::PlaceOrders(vec![order(1, 2, Side::Sell, 500_000)]),
        ),
        (
            0,
            BROWSER,
            Action::SetStandingInstruction {
                point: PointId(1),
                enrolled: true,
                ask_limit: Price::ZERO,
                bid_limit: None,
            },
        ),
    ];
    [office, tenant]
}

fn grant(seed: u8, participant: Option<ParticipantId>, permissions: &[Permission]) -> Action {
    let limits = |permissions: &[Permission]| BrowserLimits {
        permissions: permissions.to_vec(),
        event_amount: Money(100 * Money::YUAN.0),
        day_amount: Money(200 * Money::YUAN.0),
        min_price: Price(200_000),
        max_price: Price(1_600_000),
    };
    let ceiling = (permissions == Permission::REGISTRAR).then(|| Ceiling {
        limits: limits(Permission::TENANT),
        days: 30,
    });
    let public = key(seed).public();
    Action::GrantBrowserKey(Box::new(BrowserGrant {
        key: public,
        participant,
        label: "phone".into(),
        terms: BrowserTerms {
            expires: at(96).start(),
            limits: limits(permissions),
            ceiling,
        },
        proof: key(seed).sign(&browser_key_message(
            &genesis().park(),
            &public,
            participant,
        )),
    }))
}
