//! The faults of a park: how they are detected, which follow from others, and the description and
//! remedy of each, for `wattle doctor`, the checklist, the alerts and the log.

mod causes;
pub mod detect;
#[cfg(test)]
pub(crate) mod tests;

pub use causes::reduce;

use tr::tr;
use wattle_client::api::{Fault, FaultCode, Registry, Status};
use wattle_market::interval::Timestamp;
use wattle_words::shown;

use crate::checks::problem::Problem;

/// Everything that can be detected in one node's answers, before it is [reduced](reduce). `now` is
/// real time.
pub fn of_answers(status: &Status, registry: Option<&Registry>, now: Timestamp) -> Vec<Fault> {
    let mut faults = [detect::of_node(status, now), detect::of_ledger(status)].concat();
    faults.extend(
        registry
            .into_iter()
            .flat_map(|it| detect::of_registry(status, it)),
    );
    faults.extend(
        status
            .unreached
            .iter()
            .map(|it| detect::unreachable(it.node)),
    );
    faults
}

/// Describes a fault and its consequences in one sentence.
pub fn describe(fault: &Fault) -> Problem {
    let mut problem = describe_cause(fault);
    for consequence in consequences(fault) {
        problem.what = tr!("{0}; {1}", problem.what, consequence);
    }
    problem
}

/// Describes a fault without its consequences, with as many details as it has.
pub fn describe_cause(fault: &Fault) -> Problem {
    let what = headline(fault);
    let remedy = remedy(fault);
    match &fault.error {
        Some((error, next)) => Problem::new(tr!("{0}: {1}", what, error), next),
        None => Problem::new(what, remedy),
    }
}

/// Describes each consequence of a fault.
pub fn consequences(fault: &Fault) -> impl Iterator<Item = String> {
    fault.consequences.iter().map(|code| {
        let is_of_machine = matches!(code, FaultCode::BackupFailed | FaultCode::BackupStopped);
        summary(&Fault::new(*code, fault.node.filter(|_| is_of_machine)))
    })
}

fn machine(fault: &Fault) -> String {
    let node = fault.node;
    node.map_or_else(|| tr!("another computer"), |id| tr!("node {}", id))
}

/// The summary, with the subject where it reads best.
fn headline(fault: &Fault) -> String {
    let Some(subject) = &fault.subject else {
        return summary(fault);
    };
    let machine = machine(fault);
    let node = fault.node.map_or(0, |id| id.0);
    match fault.code {
        FaultCode::NodeUnreachable => tr!("{0} ({1}) does not answer", machine, subject),
        FaultCode::LinkDown => tr!("nodes {0} and {1} cannot reach each other", node, subject),
        FaultCode::LedgerForked => tr!(
            "nodes {0} and {1} have conflicting ledgers: their root hashes differ",
            node,
            subject
        ),
        FaultCode::NodeCloned => {
            let (continuing, stopping) = subject.split_once(',').unwrap_or((subject, "?"));
            tr!(
                "two machines have run as node {0}: the one at {1} continues, and the one at {2} \
                 stops itself",
                node,
                continuing,
                stopping
            )
        }
        FaultCode::CertificateExpiring => match subject.parse::<i64>() {
            Ok(..0) => tr!("the TLS certificate of {} has expired", machine),
            Ok(days) => tr!(
                "the TLS certificate of node {0} expires in {1} days",
                node,
                days
            ),
            Err(_) => format!("{} ({subject})", summary(fault)),
        },
        FaultCode::TimeHeld => tr!(
            "ledger time is on hold at {} because the clock is more than 3 days later, so trading, \
             settlement and month close are paused",
            subject
        ),
        FaultCode::CloseHeld => tr!(
            "trading is paused until {}, so that no month closes within a day of an outage",
            subject
        ),
        FaultCode::CalendarMissing => tr!(
            "the tariff depends on holidays, but the {} holiday calendar is missing",
            subject
        ),
        FaultCode::ApprovalOverdue => tr!(
            "{} is not approved, so tenants get no bills, and their unbilled charges use up the \
             credit that their orders need",
            subject
        ),
        FaultCode::SpotPricesMissing => tr!(
            "spot prices have been missing since {}, which delays billing",
            subject
        ),
        FaultCode::MetersSilent => tr!(
            "these meters are not reporting, so billing uses estimates: {}",
            subject
        ),
        FaultCode::MeterFailed => {
            let (meter, text) = subject.split_once(": ").unwrap_or((subject, ""));
            tr!("the gateway of meter {meter} reports: {text}", meter, text)
        }
        FaultCode::OffGrid => tr!("the site of these meters is off the grid: {}", subject),
        _ => format!("{} ({subject})", summary(fault)),
    }
}

fn summary(fault: &Fault) -> String {
    let machine = machine(fault);
    let is_of_park = fault.node.is_none();
    match fault.code {
        FaultCode::NodeUnreachable => tr!("{} does not answer", machine),
        FaultCode::LinkDown => tr!("{} and another node cannot reach each other", machine),
        FaultCode::NoLeader if is_of_park => {
            tr!("the park has no leader, so nothing can be recorded")
        }
        FaultCode::NoLeader => tr!("{} follows no leader, so it accepts nothing", machine),
        FaultCode::SealingStalled if is_of_park => {
            tr!("sealing has stalled, so exports lack the newest entries")
        }
        FaultCode::SealingStalled => tr!("{} lacks the signatures of the newest seal", machine),
        FaultCode::CatchingUp => tr!("{} is fetching the entries that it missed", machine),
        FaultCode::DataLost => tr!(
            "{} runs on an outdated copy of its data, which lacks what it has signed",
            machine
        ),
        FaultCode::LedgerContradicted => tr!(
            "the leader contradicts entries that node {} has committed",
            fault.node.map_or(0, |id| id.0)
        ),
        FaultCode::LedgerForked => tr!("{} and another node have conflicting ledgers", machine),
        FaultCode::NodeCloned => tr!("two machines have run as {}", machine),
        FaultCode::RaftLogFull => tr!(
            "{} cannot compact its Raft log, and refuses submissions when that is full",
            machine
        ),
        FaultCode::DiskLow => tr!("the disk of {} is almost full", machine),
        FaultCode::HistoryDamaged => tr!(
            "some bills, exports and backups from {} fail until a damaged file is repaired",
            machine
        ),
        FaultCode::IndexDamaged => tr!("the index of {} is damaged", machine),
        FaultCode::TimeHeld => {
            tr!("trading, settlement and month close wait for the time to be confirmed")
        }
        FaultCode::CloseHeld => {
            tr!("trading is paused, so that no month closes within a day of an outage")
        }
        FaultCode::LedgerAhead => {
            tr!("trading is paused, because ledger time is ahead of the clock")
        }
        FaultCode::ClockStepped => tr!("{} is ignoring a jump of its system clock", machine),
        FaultCode::ClockSkew if is_of_park => tr!("the nodes' clocks differ"),
        FaultCode::ClockSkew => tr!("the clock of {} differs from the others", machine),
        FaultCode::RecoveryPending => {
            tr!("payouts, month close and private reads are suspended after a restore")
        }
        FaultCode::MarketHalted => tr!("the market is halted for the next interval"),
        FaultCode::CalendarMissing => tr!("a holiday calendar that the tariff needs is missing"),
        FaultCode::SpotPricesMissing => tr!("spot prices are missing, which delays billing"),
        FaultCode::ApprovalOverdue => tr!(
            "a month is not approved, so tenants get no bills, and their unbilled charges use up \
             the credit that their orders need"
        ),
        FaultCode::SettlementHeld => tr!("an interval or a month could not be settled"),
        FaultCode::MetersSilent => tr!("meters are not reporting, so billing uses estimates"),
        FaultCode::MeterFailed => tr!("a gateway reports a fault of a meter"),
        FaultCode::OffGrid => tr!("a site is off the grid"),
        FaultCode::EvidenceUnrecorded => tr!(
            "{} has evidence of double-signing that is not yet in the ledger",
            machine
        ),
        FaultCode::KeysFrozen => tr!("meter keys are frozen for double-signing"),
        FaultCode::BackupFailed => tr!("the backup on {} is failing", machine),
        FaultCode::BackupStopped => tr!("the backup on {} has stopped", machine),
        FaultCode::BackupMissing => tr!("the ledger has no current backup"),
        FaultCode::BackupOnOwnDisk => tr!(
            "the backup on {} is on its own disk, and would be lost with it",
            machine
        ),
        FaultCode::CertificateExpiring => tr!("the TLS certificate of {} must be renewed", machine),
        FaultCode::PublicCertificateExpiring => tr!(
            "the certificate for browsers on {} has not been renewed",
            machine
        ),
        FaultCode::AddressChanged => tr!(
            "{} has a new address that its certificate does not cover",
            machine
        ),
        FaultCode::KeyExpiring => tr!("the access of an office browser expires soon"),
        FaultCode::RecoveryKeyMissing => {
            tr!("the park has no recovery key to replace a lost or stolen registrar key")
        }
        FaultCode::WebhookFailing => tr!("{} cannot deliver alerts to a webhook", machine),
        FaultCode::ConnectionsFull => tr!("the API of {} is near its connection limit", machine),
        FaultCode::InternalError => tr!(
            "a bug in Wattle has stopped a request or a calculation on {}",
            machine
        ),
        _ => tr!("a newer node reports a fault that this version does not know"),
    }
}

fn remedy(fault: &Fault) -> String {
    let node = fault.node.map_or(0, |id| id.0);
    // A subject can come from another node, and must stay one argument when it is pasted.
    let subject = fault.subject.as_deref();
    let subject_or = |placeholder| shown::value(subject.unwrap_or(placeholder));
    match fault.code {
        // Without a majority, the ledger cannot record a removal.
        FaultCode::NodeUnreachable if fault.consequences.contains(&FaultCode::NoLeader) => tr!(
            "check its power and network cable, and run there `wattle setup` if that made the \
             node, or else: systemctl status wattled; if it is permanently lost, restore the park \
             with `wattle setup --restore DIR`, or follow \
             docs/guides/operator/backup-and-recovery.md"
        ),
        FaultCode::NodeUnreachable => tr!(
            "check its power and network cable, and run there `wattle setup` if that made the \
             node, or else: systemctl status wattled; if it is permanently lost, run `wattle node \
             remove {}` and then add a new node",
            node
        ),
        FaultCode::LinkDown => tr!("check the network and the firewalls between those machines"),
        FaultCode::NoLeader | FaultCode::SealingStalled | FaultCode::CatchingUp => tr!(
            "watch `wattle node status`; if a node makes no progress, run there: sudo systemctl \
             restart wattled"
        ),
        FaultCode::DataLost => tr!(
            "run `wattle node remove {0}`, then add the node with a new ID",
            node
        ),
        FaultCode::LedgerContradicted | FaultCode::LedgerForked => {
            crate::checks::node::divergence(String::new()).mend
        }
        FaultCode::NodeCloned => tr!(
            "add the stopped machine as a new node with `wattle node register --listen ADDRESS`, \
             or erase its data; to keep it instead, see docs/guides/operator/cluster.md"
        ),
        FaultCode::IndexDamaged => {
            tr!("wait for the node to rebuild it from its history, and check that machine's disk")
        }
        FaultCode::RaftLogFull => {
            tr!("check that machine's disk, and run there: sudo systemctl restart wattled")
        }
        FaultCode::DiskLow => tr!(
            "set WATTLE_HISTORY=gzip in /etc/wattle/wattled.env and restart wattled, free up disk \
             space, or move the data directory to a larger disk"
        ),
        FaultCode::HistoryDamaged => tr!(
            "start a node that has the file, or copy it from a backup, where its name may end in \
             .gz, to the same place below history/ with: sudo install -o wattle -m 600 FILE \
             DIRECTORY"
        ),
        FaultCode::TimeHeld => tr!(
            "correct the clocks, or if they are correct, run: wattle node confirm-time TIME (add \
             --hold-month-close to import missing readings first)"
        ),
        FaultCode::CloseHeld => {
            tr!("import any missing readings, then wait or run: wattle node confirm-time TIME")
        }
        FaultCode::LedgerAhead => tr!(
            "if the clock is correct, wait for it to catch up, or restore a backup from before the \
             jump (docs/guides/operator/clocks.md)"
        ),
        FaultCode::ClockStepped => {
            tr!("correct that clock, or if it is now correct, run: wattle node confirm-time TIME")
        }
        FaultCode::ClockSkew => {
            tr!("on each node's machine, run: sudo timedatectl set-ntp true")
        }
        FaultCode::RecoveryPending => {
            tr!("re-enter later payments and revocations, then run: wattle recovery finish")
        }
        FaultCode::ApprovalOverdue => {
            tr!("review and approve its draft on the office's page, or run: wattle billing approve")
        }
        FaultCode::MarketHalted => "wattle registrar market resume".to_owned(),
        FaultCode::CalendarMissing => tr!(
            "run `wattle registrar calendar {}`, with --file FILE if that year is not built in",
            subject_or("YEAR")
        ),
        FaultCode::SpotPricesMissing => {
            "wattle registrar spot prices FILE --source TEXT".to_owned()
        }
        FaultCode::SettlementHeld => {
            tr!("to see the reason, run on a node: journalctl -u wattled --grep \"could not be\"")
        }
        FaultCode::MetersSilent => tr!(
            "start its gateway, or enter a reading manually: wattle metering read --meter {} \
             --register ENERGY",
            shown::value(subject.and_then(|it| it.split(',').next()).unwrap_or("ID"))
        ),
        FaultCode::MeterFailed => {
            tr!("on the gateway's host, run: wattle meter check --config gateway.toml")
        }
        FaultCode::OffGrid => tr!(
            "check the site's supply; to see the battery's charge, run on the gateway's host: \
             wattle meter battery --config gateway.toml"
        ),
        FaultCode::EvidenceUnrecorded => tr!(
            "with that node's --url, run: wattle evidence list (docs/guides/auditor/evidence.md)"
        ),
        FaultCode::KeysFrozen => tr!(
            "find them with `wattle park list keys`, then run: wattle registrar key lift-freeze KEY"
        ),
        FaultCode::BackupFailed => tr!("to see the error, run wattle doctor with an office key"),
        FaultCode::BackupStopped if fault.node.is_none() => {
            tr!("start it again, or retire it by running it once without --follow")
        }
        FaultCode::BackupStopped => tr!(
            "on that machine, run `wattle setup` if that made the node, or else: sudo systemctl \
             restart wattle-backup"
        ),
        FaultCode::BackupMissing => tr!(
            "if setup made the park, run `wattle setup --backup DIR`; otherwise run on a node: \
             sudo systemctl enable --now wattle-backup"
        ),
        FaultCode::BackupOnOwnDisk => tr!(
            "if setup made the node, run `wattle setup --backup DIR` with a directory on another \
             disk; otherwise set WATTLE_BACKUP_DIR in /etc/wattle/wattled.env to a mounted share, \
             and run: sudo systemctl restart wattle-backup"
        ),
        FaultCode::CertificateExpiring => "wattle node certificate --all".to_owned(),
        FaultCode::PublicCertificateExpiring => {
            tr!("check its automatic renewal (docs/guides/operator/tls.md)")
        }
        FaultCode::AddressChanged => format!(
            "wattle node certificate --address {node}={}",
            subject_or("HOST:PORT")
        ),
        FaultCode::KeyExpiring => {
            tr!("invite it again under the same device name: wattle invite --office")
        }
        FaultCode::RecoveryKeyMissing => "wattle recovery key --new FILE".to_owned(),
        FaultCode::WebhookFailing => tr!(
            "to see the error, run on that machine: sudo -u wattle wattled test-webhook --config \
             /var/lib/wattle/node.toml {}",
            subject_or("NAME")
        ),
        FaultCode::ConnectionsFull => {
            tr!("to find the client that holds them, run on that machine: ss -tn")
        }
        FaultCode::InternalError => tr!(
            "the ledger is unharmed; report the lines with \"panicked\" in that node's log to \
             Wattle's maintainers. The fault clears after a day without another one"
        ),
        _ => tr!("run wattle doctor on that node"),
    }
}
