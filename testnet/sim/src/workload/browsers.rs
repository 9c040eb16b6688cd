//! Browser keys: a phone for the first tenant, and one office browser.

use super::context::{Context, Generator, reference};
use wattle_defaults::browser;
use wattle_formats::browser::{
    BrowserGrant, BrowserTerms, PriceRange, REVERSAL, browser_key_message,
};
use wattle_formats::event::Action;
use wattle_formats::event::Reading;
use wattle_formats::keys::SigningKey;
use wattle_formats::metering::MeterValues;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_market::interval::Timestamp;
use wattle_market::units::Price;

const TENANT: ParticipantId = ParticipantId(1);

pub(super) const REGISTRAR: &[Generator] = &[
    (4, |cx| grant(cx, Role::Registrar, browser::registrar)),
    (2, phone),
    (1, enter),
];
pub(super) const TREASURER: &[Generator] = &[
    (8, |cx| grant(cx, Role::Treasurer, browser::treasurer)),
    (12, confirm),
];
pub(super) const CLERK: &[Generator] = &[
    (6, super::treasury::deposit),
    (2, reverse),
    (2, enter),
    (3, phone),
];

pub(super) fn key(holder: Option<ParticipantId>) -> SigningKey {
    SigningKey::from_seed(&[0xb0 + u8::from(holder.is_some()); 32])
}

fn phone(cx: &mut Context) -> Option<Action> {
    grant(cx, Role::Tenant(TENANT), browser::tenant)
}

fn grant(
    cx: &mut Context,
    role: Role,
    terms: fn(PriceRange, Timestamp) -> BrowserTerms,
) -> Option<Action> {
    let participant = (role == Role::Tenant(TENANT)).then_some(TENANT);
    let secret = key(participant);
    let now = cx.state.clock().time;
    let key = secret.public();
    if cx
        .state
        .browsers
        .get(&key)
        .is_some_and(|row| row.current(now).any(|it| it.role == role))
    {
        return None;
    }
    // Narrow enough that some of the phone's orders are rejected.
    let prices = PriceRange {
        lowest: Price(450_000),
        highest: Price(450_000),
    };
    Some(Action::GrantBrowserKey(Box::new(BrowserGrant {
        key,
        participant,
        label: reference(),
        terms: terms(prices, now),
        proof: secret.sign(&browser_key_message(&cx.park, &key, participant)),
    })))
}

fn confirm(cx: &mut Context) -> Option<Action> {
    let deposit = cx.choose(cx.state.browsers.deposits())?;
    Some(Action::ConfirmDeposits(vec![deposit.id()]))
}

fn reverse(cx: &mut Context) -> Option<Action> {
    let deposit = cx.choose(cx.state.browsers.deposits())?;
    Some(Action::ReversePayment {
        participant: deposit.participant,
        amount: deposit.amount,
        reference: format!("{REVERSAL}{}", deposit.entry),
    })
}

/// Enters the register before a meter's latest, which fills a gap or contradicts the meter.
fn enter(cx: &mut Context) -> Option<Action> {
    let meter = cx.choose(cx.idle_meters.clone())?;
    let (latest, register) = cx.state.readings.latest(meter)?;
    let readings = [latest.minus(1), latest].map(|interval| Reading { interval, register });
    Some(Action::EnterReadings {
        meter,
        values: MeterValues::Registers(readings.into()),
    })
}
