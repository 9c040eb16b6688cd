//! The description and remedy of each fault, for `wattle doctor`, the checklist and the alerts.

use tr::tr;
use wattle_client::api::{Fault, FaultCode};

use crate::problem::Problem;

pub(crate) const RENEW_CERTIFICATES: &str = "wattle node certificate --all";

/// Describes a fault, with as many details as it has.
pub fn describe(fault: &Fault) -> Problem {
    let (mut what, mut remedy) = (summary(fault), remedy(fault));
    if let Some(subject) = &fault.subject {
        what = format!("{what} ({subject})");
    }
    if let Some((error, next)) = &fault.error {
        (what, remedy) = (tr!("{0}: {1}", what, error), next.clone());
    }
    Problem::new(what, remedy)
}

fn summary(fault: &Fault) -> String {
    let machine = fault
        .node
        .map_or_else(|| tr!("another computer"), |id| tr!("node {}", id));
    match fault.code {
        FaultCode::NodeUnreachable => tr!("{} cannot be reached", machine),
        FaultCode::DiskLow => tr!("the disk of {} is almost full", machine),
        FaultCode::BackupFailed => tr!("the backup on {} is failing", machine),
        FaultCode::BackupStopped => tr!("the backup on {} has stopped", machine),
        FaultCode::BackupMissing => tr!("the ledger has no current backup"),
        FaultCode::BackupOnOwnDisk => tr!(
            "the backup on {} is on its own disk, and would be lost with it",
            machine
        ),
        FaultCode::CertificateExpiring => tr!("the TLS certificate of {} must be renewed", machine),
        FaultCode::AddressChanged => tr!(
            "{} has a new address that its certificate does not cover",
            machine
        ),
        FaultCode::KeyExpiring => tr!("the access of an office browser expires soon"),
        FaultCode::RecoveryKeyMissing => {
            tr!("the park has no recovery key to replace a lost or stolen registrar key")
        }
        _ => tr!("a newer node reports a fault that this version does not know"),
    }
}

fn remedy(fault: &Fault) -> String {
    let node = fault.node.map_or(0, |id| id.0);
    match fault.code {
        FaultCode::NodeUnreachable => tr!(
            "start that machine; if it is permanently lost, run: wattle node remove {}",
            node
        ),
        FaultCode::DiskLow => {
            tr!("free up disk space, or stop the node and move its data directory to a larger disk")
        }
        FaultCode::BackupFailed => tr!("to see the error, run wattle doctor with an office key"),
        FaultCode::BackupStopped if fault.node.is_none() => {
            tr!("start it again, or retire it by running it once without --follow")
        }
        FaultCode::BackupStopped => {
            tr!("on that machine, run: sudo systemctl restart wattle-backup")
        }
        FaultCode::BackupMissing => {
            tr!("on a node, run: sudo systemctl enable --now wattle-backup")
        }
        FaultCode::BackupOnOwnDisk => tr!(
            "set WATTLE_BACKUP_DIR in /etc/wattle/wattled.env to a mounted share, and run: sudo \
             systemctl restart wattle-backup"
        ),
        FaultCode::CertificateExpiring => RENEW_CERTIFICATES.to_owned(),
        FaultCode::AddressChanged => format!(
            "wattle node certificate --address {node}={}",
            fault.subject.as_deref().unwrap_or("HOST:PORT")
        ),
        FaultCode::KeyExpiring => {
            tr!("invite it again under the same device name: wattle invite --office")
        }
        FaultCode::RecoveryKeyMissing => "wattle recovery key --new FILE".to_owned(),
        _ => tr!("run wattle doctor on that node"),
    }
}
