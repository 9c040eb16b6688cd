//! The faults that follow from a node's status and registry. A node runs this on its own state, and
//! `wattle doctor` on the status of a node that fails to list its faults.

use wattle_client::api::{Fault, FaultCode, Registry, Status};
use wattle_formats::registration::{MeterId, NodeId};
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_words::moment::{interval_text, minute_text};

use crate::bands;
use crate::checks::node::{CERTIFICATE_DAYS_MIN, FREE_BYTES_MIN, days_until, is_left_running};

/// The longest normal delay in real time. With enough voters, sealing takes under a second, as does
/// a reading in a testnet.
const DELAY_MAX_MS: u64 = 10_000;
/// Ledger time may be this far ahead without a fault, because the clock catches up before anyone
/// could act.
const AHEAD_MAX_MS: u64 = 60_000;
/// An exchange publishes its prices within a week.
const PRICE_INTERVALS_MAX: u64 = 8 * DeliveryInterval::PER_DAY;

/// The faults of the node itself, including the leader and the seals as it sees them. `now` is
/// real time.
pub fn of_node(status: &Status, now: Timestamp) -> Vec<Fault> {
    let fault = |code| Fault::new(code, Some(status.node));
    let when = |is_so: bool, code| is_so.then(|| fault(code));
    let evidence = &status.evidence;
    let all = [
        when(status.leader.is_none(), FaultCode::NoLeader),
        when(stalled_since(status).is_some(), FaultCode::SealingStalled),
        when(status.has_forgotten, FaultCode::DataLost),
        when(status.is_contradicted, FaultCode::LedgerContradicted),
        when(
            status.window_bytes > status.window_bytes_max / 2,
            FaultCode::RaftLogFull,
        ),
        when(
            evidence.kept > evidence.kept_and_recorded,
            FaultCode::EvidenceUnrecorded,
        ),
        status
            .catches_up_to
            .map(|size| fault(FaultCode::CatchingUp).about(format!("{}/{size}", status.tree_size))),
        clock_step(status),
        disk(status),
        off_grid(status),
        status
            .certificate_ends_ms
            .and_then(|ends| certificate(status, days_until(ends, now))),
    ];
    let failures = status.notices.first.iter().filter(|it| !it.is_off_grid());
    let notices = failures.map(|notice| {
        Fault::new(FaultCode::MeterFailed, None).about(format!("{}: {}", notice.meter, notice.text))
    });
    all.into_iter().flatten().chain(notices).collect()
}

/// The faults of the park. A node that is catching up knows only an outdated ledger, and has none.
pub fn of_ledger(status: &Status) -> Vec<Fault> {
    if status.catches_up_to.is_some() {
        return Vec::new();
    }
    let when = |is_so: bool, code| is_so.then(|| Fault::new(code, None));
    let all = [
        ledger_time(status),
        silent_meters(status),
        when(status.recovery.pending, FaultCode::RecoveryPending),
        when(status.recovery.key.is_none(), FaultCode::RecoveryKeyMissing),
        when(status.evidence.frozen_keys > 0, FaultCode::KeysFrozen),
    ];
    all.into_iter().flatten().collect()
}

/// The faults of the park's settings.
pub fn of_registry(status: &Status, registry: &Registry) -> Vec<Fault> {
    let all = [
        market(registry),
        calendar(status, registry),
        spot_prices(status, registry),
        approval(registry),
    ];
    all.into_iter().flatten().collect()
}

/// A member that does not answer.
pub fn unreachable(node: NodeId) -> Fault {
    Fault::new(FaultCode::NodeUnreachable, Some(node))
}

/// The time of the oldest seal that has waited too long for signatures.
pub(crate) fn stalled_since(status: &Status) -> Option<Timestamp> {
    // A node that has just joined has seen no seal yet.
    if status.sealed.is_none() && !status.voters.contains(&status.node) {
        return None;
    }
    let since = status.sealing.waiting_since_ms?;
    (real_ms_since(status, since) > DELAY_MAX_MS).then_some(since)
}

pub(crate) fn clock_step(status: &Status) -> Option<Fault> {
    let seconds = status.clock_step_ms? / 1_000;
    Some(Fault::new(FaultCode::ClockStepped, Some(status.node)).about(format!("{seconds:+} s")))
}

pub(crate) fn ledger_time(status: &Status) -> Option<Fault> {
    let is_ahead = status.log_time_ms > status.park_time_ms.plus_millis(AHEAD_MAX_MS);
    let (code, time) = match status.time_hold.as_ref().map(|hold| hold.until_ms) {
        Some(None) => (FaultCode::TimeHeld, status.log_time_ms),
        Some(Some(until)) => (FaultCode::CloseHeld, until),
        None if is_ahead && status.clock_speed == 1 => (FaultCode::LedgerAhead, status.log_time_ms),
        None => return None,
    };
    Some(Fault::new(code, None).about(minute_text(time, status.utc_offset_minutes)))
}

pub(crate) fn disk(status: &Status) -> Option<Fault> {
    let free = status.disk_free_bytes.filter(|it| *it < FREE_BYTES_MIN)?;
    let fault = Fault::new(FaultCode::DiskLow, Some(status.node));
    Some(fault.about(format!("{} MB", free / 1_000_000)))
}

/// A certificate that expires soon, with the days left as the subject, or one from a retired CA,
/// without a subject.
pub(crate) fn certificate(status: &Status, days: i64) -> Option<Fault> {
    let fault = Fault::new(FaultCode::CertificateExpiring, Some(status.node));
    if status.has_retired_authority {
        Some(fault)
    } else {
        (days < CERTIFICATE_DAYS_MIN).then(|| fault.about(days))
    }
}

pub(crate) fn market(registry: &Registry) -> Option<Fault> {
    (registry.halted).then(|| Fault::new(FaultCode::MarketHalted, None))
}

/// Prices follow the holidays of this year, and from December those of the next are needed too.
pub(crate) fn calendar(status: &Status, registry: &Registry) -> Option<Fault> {
    let now = DeliveryInterval::containing(status.log_time_ms);
    let current = LocalMonth::of(now, status.utc_offset_minutes).0;
    let last = (current + 1) / 12 * 12 + 11;
    let is_missing = |month: &u32| {
        let mut calendars = registry.calendars.iter();
        let mut tariffs = bands::current(&registry.tariffs, now);
        calendars.all(|calendar| u32::from(calendar.year) != month / 12)
            && tariffs.any(|tariff| bands::has_holiday_prices(tariff, LocalMonth(*month)))
    };
    let month = (current..=last).find(is_missing)?;
    Some(Fault::new(FaultCode::CalendarMissing, None).about(month / 12))
}

fn approval(registry: &Registry) -> Option<Fault> {
    let month = registry.billing.as_ref()?.overdue_approval?;
    Some(Fault::new(FaultCode::ApprovalOverdue, None).about(month))
}

pub(crate) fn spot_prices(status: &Status, registry: &Registry) -> Option<Fault> {
    let since = registry.spot.as_ref()?.missing_since?;
    let now = DeliveryInterval::containing(status.park_time_ms);
    (now.0.saturating_sub(since.0) > PRICE_INTERVALS_MAX).then(|| {
        let since = interval_text(since, status.utc_offset_minutes);
        Fault::new(FaultCode::SpotPricesMissing, None).about(since)
    })
}

/// The sites that have lost the grid, whose meters are listed in the subject.
fn off_grid(status: &Status) -> Option<Fault> {
    let notices = status.notices.first.iter().filter(|it| it.is_off_grid());
    let meters = Vec::from_iter(notices.map(|it| it.meter.to_string()));
    (!meters.is_empty()).then(|| Fault::new(FaultCode::OffGrid, None).about(meters.join(", ")))
}

/// Non-reporting meters, the first of which are listed in the subject. Meters with a gateway notice
/// are omitted, because the notice gives the cause.
pub(crate) fn silent_meters(status: &Status) -> Option<Fault> {
    let silent = &status.silent;
    let earliest = silent.first.iter().map(|it| it.since.start()).min()?;
    // On an accelerated testnet, a delay of one real second can make a reading hours late.
    let is_brief = status.speed() > 1 && real_ms_since(status, earliest) < DELAY_MAX_MS;
    if is_brief || is_left_running(status) {
        return None;
    }
    let has_notice = |meter: &MeterId| status.notices.first.iter().any(|it| it.meter == *meter);
    let meters = silent.first.iter().map(|it| it.meter);
    let mut names = Vec::from_iter(meters.filter(|it| !has_notice(it)).map(|it| it.to_string()));
    if silent.count > silent.first.len() as u64 {
        names.push("…".to_owned());
    }
    (!names.is_empty()).then(|| Fault::new(FaultCode::MetersSilent, None).about(names.join(", ")))
}

fn real_ms_since(status: &Status, time: Timestamp) -> u64 {
    status.park_time_ms.0.saturating_sub(time.0) / status.speed()
}
