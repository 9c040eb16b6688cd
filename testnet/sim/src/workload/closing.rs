//! Approval, backdating, notes and solar contracts under the billing rules.

use super::context::{Context, Generator, next_month, reference};
use crate::park::PARTICIPANTS;
use wattle_defaults::park::{TARIFF, UTC_OFFSET_MINUTES};
use wattle_formats::bill::{LineKind, Note, NoteLine};
use wattle_formats::event::Action;
use wattle_formats::hash::Hash;
use wattle_formats::lease::Lease;
use wattle_formats::supply::SupplyOffer;
use wattle_market::point::PointId;
use wattle_market::resale::{AveragePricing, BillingTerms};
use wattle_market::settlement::supply::{Sharing, SupplyPrice};
use wattle_market::tariff::Tariff;
use wattle_market::units::{Money, Price};
use wattle_state::billing::MonthStatus;

pub(super) const REGISTRAR: &[Generator] = &[
    (3, terms),
    (3, backdate),
    (5, lease),
    (6, endorse),
    (60, countersign),
];
pub(super) const TREASURER: &[Generator] = &[(40, approve), (40, reopen), (25, note), (8, cancel)];
pub(super) const TENANT: &[Generator] = &[(4, offer), (12, accept), (1, end)];

/// The treasurer approves on the 8th at the latest.
pub(super) fn overdue_approval(cx: &mut Context) -> Option<Action> {
    let due = cx
        .state
        .runs
        .course()?
        .next
        .final_run_due(UTC_OFFSET_MINUTES);
    approve(cx).filter(|_| due <= cx.now.start())
}

fn approve(cx: &mut Context) -> Option<Action> {
    let month = cx.state.oldest_open_month()?;
    matches!(
        cx.state.month_status(month)?,
        MonthStatus::Open {
            can_approve: true,
            ..
        }
    )
    .then_some(Action::ApproveMonth { month })
}

fn reopen(cx: &mut Context) -> Option<Action> {
    let month = cx.state.oldest_open_month()?;
    matches!(
        cx.state.month_status(month)?,
        MonthStatus::Locked {
            can_withdraw: true,
            ..
        }
    )
    .then_some(Action::WithdrawApproval { month })
}

fn terms(cx: &mut Context) -> Option<Action> {
    let average = AveragePricing {
        provisional: cx.price(500_000, 900_000),
        uplift_bp: 400,
        ceiling: Price(1_200_000),
    };
    let terms = BillingTerms {
        loss_bp: cx.stream.below(800) as u32,
        fee_vat_bp: Some(600),
        average: cx.stream.chance(300).then_some(average),
    };
    Some(if cx.stream.chance(500) {
        Action::SetBillingTerms {
            from: cx.state.billing.first_unlocked(),
            terms,
        }
        .backdate(&reference())
    } else {
        Action::SetBillingTerms {
            from: next_month(cx.upcoming_interval()),
            terms,
        }
    })
}

fn backdate(cx: &mut Context) -> Option<Action> {
    let from = cx
        .now
        .minus(cx.stream.below(8))
        .max(cx.state.billing.first_unlocked());
    let action = if cx.stream.chance(200) {
        Action::EndPoint {
            point: PointId(cx.participant.0),
            from,
        }
    } else {
        Action::SetTariff {
            tariff: TARIFF,
            from,
            prices: Tariff::uniform(cx.price(350_000, 1_100_000)),
        }
    };
    Some(action.backdate(&reference()))
}

fn lease(cx: &mut Context) -> Option<Action> {
    let start = cx.state.registry.leases().from()?;
    let point = cx.state.registry.points().get(&PointId(cx.participant.0))?;
    let mut lease = Lease::of(point);
    lease.demand_price = cx.stream.chance(500).then_some(20_000_000);
    lease.fee = cx.stream.chance(500).then_some(Money::YUAN);
    lease.loss_bp = cx.stream.chance(500).then_some(300);
    let point = point.id;
    let lease = cx.stream.chance(800).then_some(lease);
    Some(if cx.stream.chance(700) {
        let from = cx.state.billing.first_unlocked().max(start);
        Action::SetLease { point, from, lease }.backdate(&reference())
    } else {
        let from = next_month(cx.upcoming_interval());
        Action::SetLease { point, from, lease }
    })
}

/// The registrar's acceptance of a contract that starts in the past.
fn endorse(cx: &mut Context) -> Option<Action> {
    let pending = cx.state.billing.contracts().filter(|it| it.from.is_none());
    let contract = cx.choose(pending)?.id;
    Some(Action::AcceptSupply { contract })
}

fn note(cx: &mut Context) -> Option<Action> {
    cx.state.billing.from()?;
    let (&month, _) = cx.choose(cx.state.months.all_closed())?;
    let line = NoteLine {
        kind: LineKind::GridEnergy,
        energy: cx.energy(0, 90_000),
        amount: Money(cx.money(100).0 - cx.money(100).0),
        vat_bp: 1_300,
    };
    Some(Action::IssueNote(Note {
        participant: cx.participant,
        month,
        lines: vec![line],
        reason: reference(),
        evidence: Hash::ZERO,
    }))
}

fn countersign(cx: &mut Context) -> Option<Action> {
    let (event, _) = cx.choose(cx.state.billing.pending_notes())?;
    Some(Action::CountersignNotes(vec![event]))
}

fn cancel(cx: &mut Context) -> Option<Action> {
    let (event, _) = cx.choose(cx.state.billing.pending_notes())?;
    Some(Action::CancelNote { event })
}

fn offer(cx: &mut Context) -> Option<Action> {
    let billing = &cx.state.billing;
    let plant = PointId(cx.participant.0);
    let revises = cx.state.registry.leases().covers(cx.now.minus(3)) && cx.stream.chance(500);
    let from = if revises {
        cx.now.minus(3)
    } else {
        cx.upcoming_interval()
    };
    let own = billing.contracts().filter(|it| it.offer.plant == plant);
    if !billing.covers(from) || own.count() > usize::from(revises) {
        return None;
    }
    let buyers = (1..=PARTICIPANTS)
        .filter(|id| *id != plant.0)
        .map(|id| (PointId(id), id))
        .collect();
    let sharing = *cx.stream.pick(&[Sharing::Static, Sharing::ByUse]);
    let price = SupplyPrice::Fixed(cx.price(200_000, 900_000));
    Some(Action::OfferSupply(SupplyOffer {
        plant,
        buyers,
        from,
        until: from.plus(9_999),
        notice_days: 0,
        sharing,
        price,
        wheeling: None,
    }))
}

fn accept(cx: &mut Context) -> Option<Action> {
    let own = PointId(cx.participant.0);
    let offered = cx.state.billing.contracts().filter(|contract| {
        contract
            .offer
            .buyers
            .iter()
            .zip(&contract.shares)
            .any(|((point, _), share)| *point == own && share.from.is_none())
    });
    Some(Action::AcceptSupply {
        contract: cx.choose(offered)?.id,
    })
}

fn end(cx: &mut Context) -> Option<Action> {
    let contract = cx.choose(cx.state.billing.contracts())?.id;
    Some(Action::EndSupply {
        contract,
        point: PointId(cx.participant.0),
    })
}
