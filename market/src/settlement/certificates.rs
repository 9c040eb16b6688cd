//! Step 8: certificates follow the green energy that stayed within the park.
//!
//! A point with an estimated reading neither sends nor receives certificates, because both green
//! generation and green consumption must be metered. Its energy and money are still settled.
//! Certificates without matching metered demand stay with their producers, and a later run with
//! actual readings can transfer them.

use super::{
    CertificateTransfer, PointInput, PointSettlement, PoolRule, Settlement, SolarRules, metered,
};
use crate::point::{BuildingId, PointId};
use crate::points::Points;
use crate::share::share;
use crate::units::WattHours;

/// Assigns certificates and their pairing to a settlement that steps 1 to 5 have filled in.
pub(super) fn assign(
    rule: PoolRule,
    points: &Points<PointInput>,
    solar: &SolarRules,
    settlement: &mut Settlement,
) {
    let lines = &mut settlement.points;
    for settled in lines.values_mut().filter(|settled| settled.actual) {
        settled.delivered_green = WattHours(settled.green.surplus.0 - settled.unmatched.green.0);
    }
    let delivered = quantities(lines, |settled| settled.delivered_green);
    // Before the metered rules, forward purchases were served first.
    let forward = if rule.is_metered() {
        Vec::new()
    } else {
        quantities(lines, |settled| settled.forward_intake)
    };
    let pool = quantities(lines, |settled| {
        if rule.is_metered() {
            settled.received
        } else {
            settled.pool_intake
        }
    });
    let moving = sum(&delivered).min(sum(&forward) + sum(&pool));
    let moving_forward = moving.min(sum(&forward));

    for (place, sent) in share(WattHours(moving), &delivered) {
        lines.at_mut(place).sent = sent;
    }
    let parts = [(moving_forward, forward), (moving - moving_forward, pool)];
    for (total, intake) in parts {
        for (place, cancelled) in share(WattHours(total), &intake) {
            lines.at_mut(place).cancelled.0 += cancelled.0;
        }
    }

    let untraded = if solar.certifies_untraded && rule.has_valley_deduction() {
        assign_untraded(solar, lines)
    } else {
        0
    };

    for settled in lines.values_mut().filter(|settled| settled.actual) {
        settled.kept = WattHours(settled.green.surplus.0 - settled.sent.0);
    }
    settlement.totals.certificates = WattHours(moving + untraded);
    settlement.transfers = pair(points, &settlement.points);
}

/// Certifies the solar energy that stayed in the park without a trade, and returns its quantity.
/// It is first divided among all points, so that the part of one that has no certificates goes to
/// nobody.
fn assign_untraded(solar: &SolarRules, lines: &mut Points<PointSettlement>) -> i64 {
    let all =
        |of: fn(&PointSettlement) -> WattHours| Vec::from_iter(lines.values().map(of).enumerate());
    let needs = all(|line| line.unmatched.need);
    let stayed = metered::untraded_solar(lines.values()).min(sum(&needs).into());
    if stayed == 0 {
        return 0;
    }

    // It is at most the sum of the needs.
    let stayed = WattHours(stayed as i64);
    let mut offered = share(stayed, &all(|line| line.unmatched.green));
    let mut used = share(stayed, &needs);
    for ((point, line), ((_, offered), (_, used))) in
        lines.iter().zip(offered.iter_mut().zip(&mut used))
    {
        if !line.actual || solar.withholders.binary_search(point).is_ok() {
            *offered = WattHours::ZERO;
        }
        if !line.actual {
            *used = WattHours::ZERO;
        }
    }

    let moving = WattHours(sum(&offered).min(sum(&used)));
    for (place, sent) in share(moving, &offered) {
        let line = lines.at_mut(place);
        line.sent.0 += sent.0;
        line.delivered_green.0 += sent.0;
    }
    for (place, cancelled) in share(moving, &used) {
        lines.at_mut(place).cancelled.0 += cancelled.0;
    }
    moving.0
}

/// The positive values of `quantity` for points with actual readings, keyed by point index.
fn quantities(
    lines: &Points<PointSettlement>,
    quantity: impl Fn(&PointSettlement) -> WattHours,
) -> Vec<(usize, WattHours)> {
    let certified = lines.values().enumerate().filter(|(_, line)| line.actual);
    certified
        .map(|(place, settled)| (place, quantity(settled)))
        .filter(|(_, quantity)| quantity.0 > 0)
        .collect()
}

fn sum(quantities: &[(usize, WattHours)]) -> i64 {
    quantities.iter().map(|(_, quantity)| quantity.0).sum()
}

/// A sender or receiver, with its unpaired quantity of certificates.
struct Party {
    building: BuildingId,
    point: PointId,
    left: i64,
}

/// The senders or receivers with a positive quantity, sorted by building and point.
fn ends(
    points: &Points<PointInput>,
    lines: &Points<PointSettlement>,
    quantity: impl Fn(&PointSettlement) -> WattHours,
) -> Vec<Party> {
    let lines = points.iter().zip(lines.values());
    let end = |((point, input), line): ((&PointId, &PointInput), &PointSettlement)| Party {
        building: input.terms.building,
        point: *point,
        left: quantity(line).0,
    };
    let mut ends: Vec<Party> = lines.map(end).filter(|end| end.left > 0).collect();
    ends.sort_unstable_by_key(|end| (end.building, end.point));
    ends
}

/// The parties that still have an unpaired quantity, sorted by point.
fn rest(mut ends: Vec<Party>) -> Vec<Party> {
    ends.retain(|end| end.left > 0);
    ends.sort_unstable_by_key(|end| end.point);
    ends
}

/// Transfers the smaller of the two remaining quantities.
fn transfer_between(from: &mut Party, to: &mut Party) -> CertificateTransfer {
    let quantity = from.left.min(to.left);
    from.left -= quantity;
    to.left -= quantity;
    CertificateTransfer {
        from: from.point,
        to: to.point,
        quantity: WattHours(quantity),
    }
}

/// Greedily pairs senders with receivers in list order, optionally only within each building.
fn pair_in_order(
    senders: &mut [Party],
    receivers: &mut [Party],
    within_buildings: bool,
    transfers: &mut Vec<CertificateTransfer>,
) {
    let mut senders = senders.iter_mut();
    let mut receivers = receivers.iter_mut();
    let mut sender = senders.next();
    let mut receiver = receivers.next();
    while let (Some(from), Some(to)) = (&mut sender, &mut receiver) {
        let buildings = (from.building, to.building);
        if within_buildings && buildings.0 != buildings.1 {
            // The party in the lower-numbered building has no counterparty left there.
            if buildings.0 < buildings.1 {
                sender = senders.next();
            } else {
                receiver = receivers.next();
            }
            continue;
        }
        transfers.push(transfer_between(from, to));
        let is_used_up = (from.left == 0, to.left == 0);
        if is_used_up.0 {
            sender = senders.next();
        }
        if is_used_up.1 {
            receiver = receivers.next();
        }
    }
}

/// Pairs senders with receivers: within each building first, then what is left of all buildings.
/// A pair cannot come up twice, since one side of its building is used up by the first pass.
fn pair(points: &Points<PointInput>, lines: &Points<PointSettlement>) -> Vec<CertificateTransfer> {
    let mut senders = ends(points, lines, |line| line.sent);
    let mut receivers = ends(points, lines, |line| line.cancelled);
    let mut transfers = Vec::with_capacity(senders.len() + receivers.len());
    pair_in_order(&mut senders, &mut receivers, true, &mut transfers);
    let mut senders = rest(senders);
    let mut receivers = rest(receivers);
    pair_in_order(&mut senders, &mut receivers, false, &mut transfers);
    let mut ends = senders.iter().chain(&receivers);
    assert!(ends.all(|end| end.left == 0), "both ends sum to the same");
    transfers.sort_unstable_by_key(|transfer| (transfer.from, transfer.to));
    transfers
}
