//! Process metrics, under the standard Prometheus names.

use super::page::Page;
use rustix::process::{Resource, getrlimit};
use rustix::time::{ClockId, clock_gettime};
use std::fs;

pub(super) fn write(page: &mut Page, version: &str, started_ms: u64) {
    // `0.1.0 (3f2a9c81d0be)`, or words in place of a commit that is not known.
    let (version, commit) = version.split_once(' ').unwrap_or((version, ""));
    let commit = commit.trim_matches(['(', ')']);
    let commit = if commit.chars().all(|c| c.is_ascii_hexdigit()) {
        commit
    } else {
        "unknown"
    };
    let name = "wattle_build_info";
    let help = "Always 1; the labels identify the version and commit.";
    let info = page.labeled(name, help, &["version", "commit"]);
    info.with_label_values(&[version, commit]).set(1.0);
    page.float(
        "process_start_time_seconds",
        "Process start time, in seconds since 1970.",
        started_ms as f64 / 1e3,
    );
    let used = clock_gettime(ClockId::ProcessCPUTime);
    page.counter(
        "process_cpu_seconds_total",
        "CPU time used, in seconds.",
        used.tv_sec as f64 + used.tv_nsec as f64 / 1e9,
    );
    if let Some(resident) = resident_bytes() {
        page.gauge(
            "process_resident_memory_bytes",
            "Resident memory, in bytes.",
            resident,
        );
    }
    if let Ok(open) = fs::read_dir("/proc/self/fd") {
        // One descriptor belongs to this directory listing.
        page.gauge(
            "process_open_fds",
            "Open file descriptors.",
            open.count().saturating_sub(1),
        );
    }
    if let Some(most) = getrlimit(Resource::Nofile).current {
        page.gauge("process_max_fds", "Maximum open file descriptors.", most);
    }
}

/// Linux: the line `VmRSS:  N kB`.
fn resident_bytes() -> Option<u64> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let line = status
        .lines()
        .find_map(|line| line.strip_prefix("VmRSS:"))?;
    let kilobytes: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    Some(kilobytes * 1024)
}
