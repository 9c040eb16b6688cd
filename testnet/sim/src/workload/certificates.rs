//! Transfer, cancellation, withdrawal and external registration of certificates.

use super::context::{Context, Generator, reference};
use wattle_formats::certificate::{
    CancelItem, CancelPurpose, CertificateId, CertificatePolicy, ExternalLink, TransferItem,
    Withdrawal,
};
use wattle_formats::event::Action;
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

pub(super) const TENANT: &[Generator] = &[(20, transfer), (20, cancel)];
pub(super) const REGISTRAR: &[Generator] = &[(2, policy), (20, withdraw), (60, link)];

/// A part of one of the participant's holdings.
fn holding(cx: &mut Context) -> Option<(CertificateId, WattHours)> {
    let rows = cx
        .state
        .certificates
        .holdings
        .held_between(cx.state.registry.first_interval(), cx.upcoming_interval());
    let owner = cx.participant;
    let ((certificate, _), held) = cx.choose(rows.filter(|((_, holder), _)| *holder == owner))?;
    Some((certificate, cx.energy(1, held.0.unsigned_abs())))
}

fn transfer(cx: &mut Context) -> Option<Action> {
    let (certificate, quantity) = holding(cx)?;
    let item = TransferItem {
        certificate,
        to: cx.other_participant(),
        quantity,
    };
    Some(Action::TransferCertificates(vec![item]))
}

fn cancel(cx: &mut Context) -> Option<Action> {
    let (certificate, quantity) = holding(cx)?;
    let holdings = &cx.state.certificates.holdings;
    let point = PointId(cx.participant.0);
    let purpose = if holdings.unclaimed(certificate.interval, point) >= quantity {
        CancelPurpose::Use(point)
    } else {
        CancelPurpose::Declared(reference())
    };
    let item = CancelItem {
        certificate,
        quantity,
        purpose,
    };
    Some(Action::CancelCertificates(vec![item]))
}

fn withdraw(cx: &mut Context) -> Option<Action> {
    let (certificate, quantity) = holding(cx)?;
    Some(Action::WithdrawCertificate(Withdrawal {
        certificate,
        holder: cx.participant,
        quantity,
        reason: reference(),
    }))
}

fn link(cx: &mut Context) -> Option<Action> {
    let (&(point, month), row) = cx.choose(cx.state.certificates.months.closed().iter())?;
    let tradable = row.tradable.units > row.linked_tradable;
    let has_units = tradable || row.self_use.units > row.linked_self_use;
    let number = format!("GEC-{}", cx.stream.bits());
    let link = ExternalLink {
        point,
        month,
        units: 1,
        tradable,
        number,
    };
    has_units.then_some(Action::LinkCertificates(link))
}

fn policy(cx: &mut Context) -> Option<Action> {
    let from = cx.upcoming_interval();
    let yield_bp = cx.stream.between(7_000, 10_000) as u16;
    let policy = *cx.stream.pick(&[
        CertificatePolicy::Cn,
        CertificatePolicy::EnergyTag { yield_bp },
    ]);
    let is_active = cx.state.certificates.holdings.covers(from);
    is_active.then_some(Action::SetCertificatePolicy { from, policy })
}
