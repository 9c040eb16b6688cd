//! CPU time, memory and statistics for benchmarks.

use std::path::Path;

use rustix::time::{ClockId, clock_gettime};

/// The result of `work` and this thread's CPU time in nanoseconds, which excludes other load.
pub(crate) fn timed<T>(work: impl FnOnce() -> T) -> (T, f64) {
    timed_by(ClockId::ThreadCPUTime, work)
}

/// The result of `work` and the nanoseconds that passed on `clock`.
pub(crate) fn timed_by<T>(clock: ClockId, work: impl FnOnce() -> T) -> (T, f64) {
    let start = clock_gettime(clock);
    let result = work();
    let elapsed = clock_gettime(clock) - start;
    (result, elapsed.tv_sec as f64 * 1e9 + elapsed.tv_nsec as f64)
}

/// Nearest-rank quantiles, given in thousandths; zeros if there are no samples.
pub(crate) fn quantiles<T: Copy + Default + PartialOrd, const N: usize>(
    mut samples: Vec<T>,
    per_mille: [usize; N],
) -> [T; N] {
    samples.sort_unstable_by(|a, b| a.partial_cmp(b).expect("no measurement is NaN"));
    per_mille.map(|rank| {
        let place = (samples.len() * rank).div_ceil(1_000).saturating_sub(1);
        samples.get(place).copied().unwrap_or_default()
    })
}

pub(crate) fn median<T: Copy + Default + PartialOrd>(samples: Vec<T>) -> T {
    quantiles(samples, [500])[0]
}

pub(crate) fn rounded(value: f64, decimals: i32) -> f64 {
    (value * 10_f64.powi(decimals)).round() / 10_f64.powi(decimals)
}

/// This process's peak memory, or 0 if the system does not report it.
pub(crate) fn peak_memory_kb() -> u64 {
    crate::harness::park::status_kb(std::process::id(), "VmHWM:").unwrap_or(0)
}

/// The size of a file, or of all files below a directory.
pub(crate) fn bytes_in(path: &Path) -> std::io::Result<u64> {
    if path.is_dir() {
        path.read_dir()?.map(|entry| bytes_in(&entry?.path())).sum()
    } else {
        Ok(path.metadata()?.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantiles_are_computed_from_unsorted_samples() {
        let samples = (1..=1_000).rev().collect();
        assert_eq!(quantiles(samples, [500, 999, 1_000]), [500, 999, 1_000]);
        assert_eq!(median(vec![7]), 7);
        assert_eq!(median(Vec::<u64>::new()), 0);
    }
}
