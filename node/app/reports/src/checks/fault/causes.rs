//! Reduces the conditions that the nodes have detected to their causes.

use wattle_client::api::{Fault, FaultCode, Status};

use crate::checks::membership::{has_majority, reaches_leader};

/// Sorts the faults, and moves each that follows from another into that one's consequences.
/// `status` is that of the node whose list this is.
pub fn reduce(mut faults: Vec<Fault>, status: &Status) -> Vec<Fault> {
    // A learner never stops naming its last leader.
    if !reaches_leader(status) && !has_majority(status) {
        faults.push(Fault::new(FaultCode::NoLeader, Some(status.node)));
    }
    faults.sort();
    faults.dedup();
    let is_voter = |fault: &Fault| fault.node.is_some_and(|id| status.voters.contains(&id));
    let is_offline = |it: &Fault| it.code == FaultCode::NodeUnreachable && is_voter(it);
    let offline = faults.iter().filter(|it| is_offline(it)).count();
    // An idle park would notice only at its next seal.
    if status.voters.len().saturating_sub(offline) < status.sealing.needed {
        faults.push(Fault::new(FaultCode::SealingStalled, Some(status.node)));
    }
    for code in [FaultCode::NoLeader, FaultCode::SealingStalled] {
        let is_own = |it: &Fault| it.code == code && it.node == Some(status.node);
        // A node that is catching up knows too little to speak for the park.
        if status.catches_up_to.is_none() && faults.iter().any(is_own) {
            faults.retain(|it| it.code != code);
            faults.push(Fault::new(code, None));
        }
    }
    // When the leader's clock is wrong, every other node differs from it.
    let is_skew = |it: &Fault| it.code == FaultCode::ClockSkew;
    if faults.iter().filter(|it| is_skew(it)).count() > 1 {
        faults.retain(|it| !is_skew(it));
        faults.push(Fault::new(FaultCode::ClockSkew, None));
    }
    // The order matters: a fault must collect its own consequences before it is merged into its
    // cause.
    for code in [
        FaultCode::BackupFailed,
        FaultCode::BackupStopped,
        FaultCode::MetersSilent,
        FaultCode::SealingStalled,
        FaultCode::NoLeader,
    ] {
        let (effects, others): (Vec<_>, _) = faults.into_iter().partition(|it| it.code == code);
        faults = others;
        for effect in effects {
            // As a consequence, one node's missing leader or seal would read as the park's.
            let is_local = effect.node.is_some()
                && matches!(code, FaultCode::NoLeader | FaultCode::SealingStalled);
            let mut is_explained = false;
            for cause in &mut faults {
                let is_cause = explains(cause, &effect, is_voter(cause));
                is_explained |= is_cause;
                if is_cause && !is_local {
                    cause.consequences.push(effect.code);
                    cause.consequences.extend(&effect.consequences);
                    cause.consequences.sort();
                    cause.consequences.dedup();
                }
            }
            faults.extend((!is_explained).then_some(effect));
        }
    }
    faults.sort();
    faults
}

fn explains(cause: &Fault, effect: &Fault, is_of_voter: bool) -> bool {
    use FaultCode::{
        CatchingUp, CloseHeld, DataLost, LedgerContradicted, LinkDown, MetersSilent, NoLeader,
        NodeUnreachable, SealingStalled, TimeHeld,
    };
    let is_same_node = cause.node.is_some() && cause.node == effect.node;
    let has_expired = cause
        .subject
        .as_ref()
        .is_some_and(|days| days.starts_with('-'));
    match (cause.code, effect.code) {
        (code, FaultCode::BackupFailed | FaultCode::BackupStopped) => {
            is_same_node
                && (matches!(code, CatchingUp | FaultCode::HistoryDamaged)
                    || code == FaultCode::CertificateExpiring && has_expired)
        }
        (
            NodeUnreachable | LinkDown | CatchingUp | DataLost | LedgerContradicted,
            NoLeader | SealingStalled,
        ) => is_of_voter || is_same_node,
        (NoLeader, SealingStalled) => cause.node.is_none() || is_same_node,
        (TimeHeld | CloseHeld | NoLeader, MetersSilent) => cause.node.is_none(),
        _ => false,
    }
}
