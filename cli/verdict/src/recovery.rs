//! Restores and uses of the recovery key, as tenants and the regulator read them.

use tr::tr;
use wattle_formats::recovery::{Operation, Record};
use wattle_formats::registration::Role;
use wattle_verify::claim::Report;
use wattle_verify::recovery::{Discarded, Recovered};
use wattle_words::{message, moment};

/// Describes what an operation does.
pub fn operation(operation: &Operation) -> String {
    match operation {
        Operation::SetKey { key: Some(key) } => message!("recovery.key-set", key),
        Operation::SetKey { key: None } => message!("recovery.key-revoked"),
        Operation::ReplaceOffice {
            role: Role::Registrar,
            key,
        } => message!("recovery.registrar", key),
        Operation::ReplaceOffice { key, .. } => message!("recovery.treasurer", key),
        Operation::Restore(restore) => {
            let voters = Vec::from_iter(restore.voters.iter().map(|node| node.id));
            message!(
                "recovery.restore",
                restore.size,
                restore.root,
                crate::succession::nodes_text(&voters)
            )
        }
        Operation::Finish => message!("recovery.finish"),
    }
}

/// Describes an accepted request in one line.
pub fn describe(record: &Record, offset: i16) -> String {
    let time = moment::minute_text(record.time, offset);
    let what = operation(&record.operation);
    // The ledger's clock stays at the end of the backup until the restored nodes advance it.
    let time = match record.operation {
        Operation::Restore(_) => tr!("some time after {}", time),
        _ => time,
    };
    if record.by_recovery_key {
        message!("recovery.by-key", record.entry, time, what)
    } else {
        message!("recovery.by-offices", record.entry, time, what)
    }
}

/// Tells the holder of a later checkpoint what a restore discarded.
pub fn discarded(discarded: &Discarded) -> String {
    let size = discarded.restore.size;
    let seen = discarded.seen;
    message!("recovery.discarded", size, seen, seen - size)
}

/// The newest restore, if an export has no verdict only because the policy predates it.
pub(crate) fn awaits_acceptance(report: &Report) -> Option<&Recovered> {
    crate::succession::offer(report)?.restores.last()
}
