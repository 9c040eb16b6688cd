//! Compares export verification with only checking the same signatures.
//!
//! Strict Ed25519 verification costs more than everything else together, so a bare loop over the
//! signatures is the baseline. The rest is replay, settlement, hashing and reading. Machine speed
//! varies, so the two alternate and the median is reported.

use crate::harness::audit::read_policy;
use crate::harness::export::Export;
use crate::lab::measure::{median, peak_memory_kb, timed_by};
use std::path::Path;

use anyhow::{Context, bail};
use rustix::time::ClockId;
use serde::Serialize;
use wattle_formats::batch::SignedHeader;
use wattle_formats::entry::Entry;
use wattle_formats::event::SignedEvent;
use wattle_formats::genesis::Genesis;
use wattle_formats::keys::{PublicKey, Signature};
use wattle_formats::log::Policy;
use wattle_verify::directory::Directory;
use wattle_verify::verify;

/// The results. Each timing is the median over the passes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct VerifyFigures {
    /// The number of passes.
    pub passes: usize,
    /// Leaves.
    pub entries: u64,
    /// Signatures of authors and leaders in them.
    pub signatures: u64,
    /// Leaves a second of wall time, everything included.
    pub entries_per_second: u64,
    /// Wall time of the verification, in microseconds.
    pub verify_wall_us: u64,
    /// Its processor time over all threads.
    pub verify_cpu_us: u64,
    /// Wall time of the bare loop on one thread.
    pub plain_wall_us: u64,
    /// Its processor time.
    pub plain_cpu_us: u64,
    /// Bare loop over verification in processor time, in thousandths: 1,000 means that all but the
    /// signatures is free.
    pub ratio_cpu_per_mille: u64,
    /// The same in wall time: up to 2,000 on two free cores.
    pub ratio_wall_per_mille: u64,
    /// This process's peak memory, in kilobytes.
    pub peak_memory_kb: u64,
}

/// One signature with what it signs.
struct SignedMessage {
    key: PublicKey,
    message: Vec<u8>,
    signature: Signature,
}

/// Verifies an export and then only its signatures, `passes` times.
///
/// # Errors
/// If the export cannot be read or does not verify.
///
/// # Panics
/// If `passes` is 0.
pub(crate) fn measure(
    export: &Path,
    policy: &Path,
    passes: usize,
) -> anyhow::Result<VerifyFigures> {
    let policy = read_policy(policy)?;
    let source = Directory::new(export);
    let size = verified(&source, &policy)?;
    // Sample before collecting the baseline's messages, which verification does not need.
    let peak_memory_kb = peak_memory_kb();
    let signatures = collect(&Export::open(export)?)?;
    let passes: Vec<Pass> = (0..passes)
        .map(|_| Pass::run(&source, &policy, &signatures))
        .collect::<anyhow::Result<_>>()?;
    let median = |figure: fn(&Pass) -> u64| median(passes.iter().map(figure).collect());
    let verify_wall_us = median(|pass| pass.verify.wall_us);
    Ok(VerifyFigures {
        passes: passes.len(),
        entries: size,
        signatures: signatures.len() as u64,
        entries_per_second: size * 1_000_000 / verify_wall_us,
        verify_wall_us,
        verify_cpu_us: median(|pass| pass.verify.cpu_us),
        plain_wall_us: median(|pass| pass.plain.wall_us),
        plain_cpu_us: median(|pass| pass.plain.cpu_us),
        ratio_cpu_per_mille: median(|pass| pass.plain.cpu_us * 1_000 / pass.verify.cpu_us),
        ratio_wall_per_mille: median(|pass| pass.plain.wall_us * 1_000 / pass.verify.wall_us),
        peak_memory_kb,
    })
}

/// Verifies the export and returns its number of leaves.
fn verified(source: &Directory, policy: &Policy) -> anyhow::Result<u64> {
    let report = verify(source, policy, &mut |_| {});
    if !report.is_ok() {
        bail!(
            "the export failed verification; for details, run: wattle verify EXPORT --policy FILE"
        );
    }
    Ok(report.size)
}

/// One verification, and the bare loop right after it.
struct Pass {
    verify: Times,
    plain: Times,
}

impl Pass {
    fn run(
        source: &Directory,
        policy: &Policy,
        signatures: &[SignedMessage],
    ) -> anyhow::Result<Pass> {
        let (size, verify) = timed(|| verified(source, policy));
        size?;
        let holds = |signed: &SignedMessage| {
            let checked = signed.key.verify(&signed.message, &signed.signature);
            checked.is_ok()
        };
        let (all_hold, plain) = timed(|| signatures.iter().all(holds));
        if !all_hold {
            bail!("internal error: a verified export contains an invalid signature");
        }
        Ok(Pass { verify, plain })
    }
}

/// Wall time and the process's processor time, in microseconds, at least one.
struct Times {
    wall_us: u64,
    cpu_us: u64,
}

/// A result, with what it took.
fn timed<T>(work: impl FnOnce() -> T) -> (T, Times) {
    let with_cpu = || timed_by(ClockId::ProcessCPUTime, work);
    let ((result, cpu), wall) = timed_by(ClockId::Monotonic, with_cpu);
    let [wall_us, cpu_us] = [wall, cpu].map(|ns| (ns as u64 / 1_000).max(1));
    (result, Times { wall_us, cpu_us })
}

/// Every author's and leader's signature of an export that was verified.
fn collect(export: &Export) -> anyhow::Result<Vec<SignedMessage>> {
    let mut signatures = Vec::new();
    export.entries(|entry| {
        signatures.extend(signed(&entry, export.genesis())?);
        Ok(())
    })?;
    Ok(signatures)
}

fn signed(entry: &Entry, genesis: &Genesis) -> anyhow::Result<Option<SignedMessage>> {
    Ok(match entry {
        Entry::Batch { header, .. } => {
            let header = SignedHeader::parse(header)?;
            let leader = header.body().node;
            let node = genesis.body().nodes.iter().find(|node| node.id == leader);
            Some(SignedMessage {
                key: node.context("the leader is a node of the park")?.batch,
                message: header.message(),
                signature: *header.signature(),
            })
        }
        Entry::Event { signed, .. } => {
            let event = SignedEvent::parse(signed)
                .map_err(|rejection| anyhow::anyhow!("{}", rejection.sentence()))?;
            Some(SignedMessage {
                key: event.body().author,
                message: event.message(&genesis.park()),
                signature: *event.signature(),
            })
        }
        Entry::Genesis(_)
        | Entry::Derived { .. }
        | Entry::Seal { .. }
        | Entry::Voters { .. }
        | Entry::Recovery(_) => None,
    })
}
