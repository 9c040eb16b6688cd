//! Mistakes that one node can tell of itself and of its park, each with the command that mends it.

use tr::tr;
use wattle_client::api::{Registry, Sealing, Status};
use wattle_market::interval::{DeliveryInterval, LocalQuarter, Timestamp};
use wattle_words::language::translated;
use wattle_words::moment::{self, interval_text};
use wattle_words::text::cause_and_remedy;

use crate::fault::RENEW_CERTIFICATES;
use crate::participant::Whose;
pub use crate::problem::Problem;
use crate::time;

/// Below this much free space an operator should act. A node stops at none.
pub const FREE_BYTES_MIN: u64 = 1024 * 1024 * 1024;
/// A certificate that ends sooner needs a successor.
pub const CERTIFICATE_DAYS_MIN: i64 = 60;
/// A seal that waits longer than this in real time is worth a word: it takes no second where
/// enough voters live.
const WAIT_MS: u64 = 10_000;
const DAY_MS: i64 = 24 * 3_600_000;
/// An exchange publishes its prices within a week.
const PRICE_INTERVALS_MAX: u64 = 8 * DeliveryInterval::PER_DAY;

/// All that one node tells; `now` is real time.
pub fn all(status: &Status, registry: &Registry, now: Timestamp) -> Vec<Problem> {
    let ends = status.certificate_ends_ms;
    let one = [
        leader(status),
        sealing(status),
        memory(status),
        contradiction(status),
        time::step(status),
        time::ledger(status),
        disk(status),
        ends.and_then(|ends| certificate(status, days_until(ends, now))),
        market(registry),
        calendar(status, registry),
        market_prices(status, registry),
    ];
    let mut problems: Vec<Problem> = one.into_iter().flatten().collect();
    problems.extend(connections(status));
    problems.extend(meters(status, Some(registry)));
    problems
}

/// Whole days until a time; below zero where it is over.
pub fn days_until(ends: Timestamp, now: Timestamp) -> i64 {
    let [ends, now] = [ends, now].map(|time| i64::try_from(time.0).unwrap_or(i64::MAX));
    ends.saturating_sub(now).div_euclid(DAY_MS)
}

/// It runs on an old copy of its own votes and signatures.
pub fn memory(status: &Status) -> Option<Problem> {
    status.has_forgotten.then(|| {
        Problem::new(
            tr!(
                "node {0} has lost its signing history: its wal/ directory is an outdated copy",
                status.node
            ),
            tr!(
                "run `wattle node remove {0}`, then add the node with a new ID",
                status.node
            ),
        )
    })
}

/// The leader contradicts entries that the node has committed.
pub fn contradiction(status: &Status) -> Option<Problem> {
    let what = tr!(
        "the leader contradicts entries that node {} has committed",
        status.node
    );
    status.is_contradicted.then(|| divergence(what))
}

/// Nodes have different ledgers, as `what` describes.
pub fn divergence(what: String) -> Problem {
    Problem::new(
        what,
        tr!(
            "stop payouts, keep every node's data directory, and follow \
             docs/guides/operator/backup-and-recovery.md"
        ),
    )
}

/// The disk is nearly full.
pub fn disk(status: &Status) -> Option<Problem> {
    let free = status.disk_free_bytes?;
    (free < FREE_BYTES_MIN).then(|| {
        Problem::new(
            tr!(
                "node {0} has {1} MB of disk space left",
                status.node,
                free / 1_000_000
            ),
            tr!(
                "free up disk space, or stop the node and move its data directory to a larger disk"
            ),
        )
    })
}

/// The API's certificate ends soon.
pub fn certificate(status: &Status, days: i64) -> Option<Problem> {
    let node = status.node;
    let what = match status.has_retired_authority {
        true => tr!("a retired registrar key signed the TLS CA of node {}", node),
        false => tr!(
            "the TLS certificate of node {0} expires in {1} days",
            node,
            days
        ),
    };
    (days < CERTIFICATE_DAYS_MIN || status.has_retired_authority)
        .then(|| Problem::new(what, RENEW_CERTIFICATES))
}

/// Nodes that it does not reach.
pub fn connections(status: &Status) -> impl Iterator<Item = Problem> {
    status.unreached.iter().map(|missing| {
        let (from, to) = (status.node, missing.node);
        let cause = missing.cause.as_deref().map(translated);
        let cause = cause.unwrap_or_else(|| tr!("still connecting; check again shortly"));
        let check_logs = tr!("check the node's logs");
        let (cause, next) = cause_and_remedy(&cause).unwrap_or((&cause, &check_logs));
        Problem::new(
            tr!("node {0} cannot reach node {1}: {2}", from, to, cause),
            match status.leader {
                Some(_) => tr!(
                    "{0}; if node {1} is permanently lost, run: wattle node remove {1}",
                    next,
                    to
                ),
                None => tr!(
                    "{0}; if most voting nodes are permanently lost, follow \
                     docs/guides/operator/backup-and-recovery.md",
                    next
                ),
            },
        )
    })
}

/// It knows no leader.
pub fn leader(status: &Status) -> Option<Problem> {
    let voters = status.voters.len();
    status.leader.is_none().then(|| {
        Problem::new(
            tr!(
                "the cluster of {} voting nodes has no leader, so nothing can be recorded",
                voters
            ),
            tr!(
                "bring at least {} voting nodes online: wattled run --config node.toml",
                voters / 2 + 1
            ),
        )
    })
}

/// Nothing seals.
pub fn sealing(status: &Status) -> Option<Problem> {
    let sentence = nothing_seals(status)?;
    let (what, _) = sentence.split_once(['.', '。']).unwrap_or((&sentence, ""));
    Some(Problem::new(
        what,
        tr!(
            "start the offline voting nodes: wattled run --config node.toml; if one is \
             permanently lost, run: wattle node remove ID"
        ),
    ))
}

/// The market is halted.
pub fn market(registry: &Registry) -> Option<Problem> {
    registry.halted.then(|| {
        Problem::new(
            tr!("the market is halted for the next interval"),
            "wattle registrar market resume",
        )
    })
}

/// Whether all silence is shorter than anybody could notice: where a park lives through a day in
/// minutes, a reading that takes a second is late by hours.
fn is_blink(status: &Status) -> bool {
    let since = status
        .silent
        .first
        .iter()
        .map(|silent| silent.since.start().0);
    let earliest = since.min().unwrap_or(0);
    let waited = status.park_time_ms.0.saturating_sub(earliest) / status.speed();
    status.speed() > 1 && waited < WAIT_MS
}

/// Holidays of this year or, from December on, of the next are not known, and prices follow them.
pub fn calendar(status: &Status, registry: &Registry) -> Option<Problem> {
    registry
        .tariffs
        .iter()
        .find(|known| known.by_calendar.is_some())?;
    let now = DeliveryInterval::containing(status.park_time_ms);
    let today = LocalQuarter::of(now, status.utc_offset_minutes);
    let next = today.month == 12;
    let wanted = [Some(today.year), next.then_some(today.year + 1)];
    let known = |year: &i64| {
        let mut calendars = registry.calendars.iter();
        calendars.any(|calendar| i64::from(calendar.year) == *year)
    };
    let year = wanted.into_iter().flatten().find(|year| !known(year))?;
    Some(Problem::new(
        tr!(
            "the tariff depends on holidays, but the {} holiday calendar is missing",
            year
        ),
        tr!(
            "run `wattle registrar calendar {}`, with --file FILE if that year is not built in",
            year
        ),
    ))
}

/// The market's price of days long over is not signed, and bills wait for it.
pub fn market_prices(status: &Status, registry: &Registry) -> Option<Problem> {
    let since = registry.spot.as_ref()?.missing_since?;
    let now = DeliveryInterval::containing(status.park_time_ms);
    (now.0.saturating_sub(since.0) > PRICE_INTERVALS_MAX).then(|| {
        let since = interval_text(since, status.utc_offset_minutes);
        Problem::new(
            tr!(
                "spot prices have been missing since {}, which delays billing",
                since
            ),
            "wattle registrar spot prices FILE --source TEXT".to_owned(),
        )
    })
}

/// Whether it is a testnet that was left running after its day: nobody reads its meters any more.
pub fn is_left_running(status: &Status) -> bool {
    status.clock_speed > 1 && status.clock_speed_now == Some(1)
}

/// Meters that are silent. Names are told where the registry is there.
pub fn meters(status: &Status, registry: Option<&Registry>) -> Vec<Problem> {
    let silent = &status.silent;
    let mut problems: Vec<Problem> = Vec::new();
    if is_left_running(status) || is_blink(status) {
        return problems;
    }
    for one in &silent.first {
        let since = interval_text(one.since, status.utc_offset_minutes);
        let whose = registry.and_then(|registry| {
            let meter = registry.meters.iter().find(|known| known.id == one.meter)?;
            let mut points = registry.points.iter().map(|known| &known.point);
            let point = points.find(|point| point.id == meter.point)?;
            Some(Whose::of(registry, point.participant))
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
        let mend = tr!(
            "start its gateway, or enter a reading manually: wattle metering read --meter {} \
             --register ENERGY",
            one.meter
        );
        problems.push(Problem::new(what, mend));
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

/// That nothing seals, where that is so: how many of how many cosign, since when, and how much
/// waits.
pub fn nothing_seals(status: &Status) -> Option<String> {
    // A node that has just joined has seen no seal yet.
    if status.sealed.is_none() && !status.voters.contains(&status.node) {
        return None;
    }
    let sealing = &status.sealing;
    let since = sealing.waiting_since_ms?;
    let waited = status.park_time_ms.0.saturating_sub(since.0) / status.speed();
    (waited > WAIT_MS).then(|| told(sealing, since, status.utc_offset_minutes))
}

fn told(sealing: &Sealing, since: Timestamp, offset: i16) -> String {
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
    fn what_does_not_seal_is_counted() {
        let sealing = Sealing {
            needed: 3,
            voters: 3,
            cosigners: vec![NodeId(1), NodeId(2)],
            unsealed: 40,
            waiting_since_ms: None,
        };
        let text = told(&sealing, Timestamp(1_800_000_000_000), 480);
        assert!(
            text.contains(": 2 of 3 voters cosigned the last seal, 3 are needed; 40"),
            "{text}"
        );
    }

    #[test]
    fn days_are_whole_and_go_below_zero() {
        let at = |days: u64, ms: u64| Timestamp(days * DAY_MS as u64 + ms);
        assert_eq!(days_until(at(9, 5), at(7, 0)), 2);
        assert_eq!(days_until(at(7, 0), at(7, 1)), -1);
    }
}
