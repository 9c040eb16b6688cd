//! Single faults as problems, for a reader that has only a node's status and registry.

use tr::tr;
use wattle_client::api::{Fault, FaultCode, Registry, Sealing, Status};
use wattle_market::interval::Timestamp;
use wattle_words::moment::{self, interval_text};

use crate::checks::fault::{describe, detect, reduce};
use crate::checks::participant::ParticipantLabel;
pub use crate::checks::problem::Problem;

/// Less free disk space than this is reported as a fault. A node stops when its disk is full.
pub const FREE_BYTES_MIN: u64 = 1024 * 1024 * 1024;
/// A certificate that expires in fewer days should be renewed.
pub(crate) const CERTIFICATE_DAYS_MIN: i64 = 60;
const DAY_MS: i64 = 24 * 3_600_000;

/// The faults that one node's answers show, without missing precautions; `now` is real time.
/// Visitors see them, so they name no tenant.
pub fn all(status: &Status, registry: &Registry, now: Timestamp) -> Vec<Problem> {
    let faults = crate::checks::fault::of_answers(status, Some(registry), now);
    let shown = reduce(faults, status).into_iter();
    let problems = shown.flat_map(|fault| match fault.code {
        FaultCode::MetersSilent => meters(status, None),
        code if code.is_precaution() => Vec::new(),
        _ => vec![describe(&fault)],
    });
    problems.collect()
}

/// The days until a time, rounded down. Negative once it has passed.
pub(crate) fn days_until(ends: Timestamp, now: Timestamp) -> i64 {
    let [ends, now] = [ends, now].map(|time| i64::try_from(time.0).unwrap_or(i64::MAX));
    ends.saturating_sub(now).div_euclid(DAY_MS)
}

/// The leader contradicts entries that the node has committed.
pub fn contradiction(status: &Status) -> Option<Problem> {
    detected(status, FaultCode::LedgerContradicted)
}

/// Nodes have different ledgers, as `what` describes.
pub(crate) fn divergence(what: String) -> Problem {
    Problem::new(
        what,
        tr!(
            "stop payouts, keep every node's data directory, and follow \
             docs/guides/operator/backup-and-recovery.md"
        ),
    )
}

/// The node knows of no leader.
pub fn leader(status: &Status) -> Option<Problem> {
    detected(status, FaultCode::NoLeader)
}

/// Sealing has stalled.
pub fn sealing(status: &Status) -> Option<Problem> {
    detected(status, FaultCode::SealingStalled)
}

/// One of the node's own faults that does not depend on real time.
fn detected(status: &Status, code: FaultCode) -> Option<Problem> {
    let mut faults = detect::of_node(status, status.park_time_ms);
    faults.retain(|it| it.code == code);
    let faults = reduce(faults, status);
    faults.iter().find(|it| it.code == code).map(describe)
}

/// Whether this is a testnet whose accelerated phase has ended, so that its meters are not read.
pub fn is_left_running(status: &Status) -> bool {
    status.clock_speed > 1 && status.clock_speed_now == 1
}

/// Problems for non-reporting meters, with their owners' names if the registry is given.
pub fn meters(status: &Status, registry: Option<&Registry>) -> Vec<Problem> {
    let silent = &status.silent;
    let mut problems: Vec<Problem> = Vec::new();
    if detect::silent_meters(status).is_none() {
        return problems;
    }
    for one in &silent.first {
        let since = interval_text(one.since, status.utc_offset_minutes);
        let whose = registry.and_then(|registry| {
            let meter = registry.meters.iter().find(|known| known.id == one.meter)?;
            let mut points = registry.points.iter().map(|known| &known.point);
            let point = points.find(|point| point.id == meter.point)?;
            Some(ParticipantLabel::of(registry, point.participant))
        });
        let what = match whose {
            Some(whose) => tr!(
                "meter {0} of {1} has not reported since {2}, so billing uses estimates",
                one.meter,
                whose,
                since
            ),
            None => tr!(
                "meter {0} has not reported since {1}, so billing uses estimates",
                one.meter,
                since
            ),
        };
        let fault = Fault::new(FaultCode::MetersSilent, None).about(one.meter);
        problems.push(Problem::new(what, describe(&fault).mend));
    }
    let more = silent.count.saturating_sub(silent.first.len() as u64);
    if more > 0 {
        problems.push(Problem::new(
            tr!("{} more meters are not reporting", more),
            tr!("fix the meters above first"),
        ));
    }
    problems
}

/// Describes stalled sealing: when it began, how many voters cosigned, and how many entries are
/// unsealed. `None` if sealing has not stalled.
pub fn stalled_sealing(status: &Status) -> Option<String> {
    let since = detect::stalled_since(status)?;
    Some(stalled_sealing_text(
        &status.sealing,
        since,
        status.utc_offset_minutes,
    ))
}

fn stalled_sealing_text(sealing: &Sealing, since: Timestamp, offset: i16) -> String {
    tr!(
        "sealing has stalled since {0}: {1} of {2} voters cosigned the last seal, {3} are \
         needed; {4} entries are committed but not sealed. Start the offline voting nodes",
        moment::time_text(since, offset),
        sealing.cosigners.len(),
        sealing.voters,
        sealing.needed,
        sealing.unsealed
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_formats::registration::NodeId;

    #[test]
    fn stalled_sealing_message_counts_cosigners_and_unsealed_entries() {
        let sealing = Sealing {
            needed: 3,
            voters: 3,
            cosigners: vec![NodeId(1), NodeId(2)],
            unsealed: 40,
            waiting_since_ms: None,
        };
        let text = stalled_sealing_text(&sealing, Timestamp(1_800_000_000_000), 480);
        assert!(
            text.contains(": 2 of 3 voters cosigned the last seal, 3 are needed; 40"),
            "{text}"
        );
    }

    #[test]
    fn days_until_expiry_round_down_and_are_negative_afterwards() {
        let at = |days: u64, ms: u64| Timestamp(days * DAY_MS as u64 + ms);
        assert_eq!(days_until(at(9, 5), at(7, 0)), 2);
        assert_eq!(days_until(at(7, 0), at(7, 1)), -1);
    }
}
