//! The progress of a long calculation, on standard error.

use std::io::{IsTerminal, stderr};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// Work that ends sooner is not worth a line.
const SLOW: Duration = Duration::from_secs(1);

/// One line of progress, which several threads can advance.
pub(crate) struct Progress {
    /// `None` if the work is too short to report.
    label: Option<String>,
    total: usize,
    shown_percent: AtomicUsize,
    /// A terminal has one line that is rewritten, and a log gets a line for each quarter.
    is_terminal: bool,
    silent_until: Instant,
}

impl Progress {
    pub(crate) fn new(label: Option<String>, total: usize) -> Progress {
        Progress {
            label,
            total: total.max(1),
            shown_percent: AtomicUsize::new(0),
            is_terminal: stderr().is_terminal(),
            silent_until: Instant::now(),
        }
    }

    /// A line that only a terminal shows, and only after a second.
    pub(crate) fn when_slow(label: String, total: usize) -> Progress {
        Progress {
            silent_until: Instant::now() + SLOW,
            ..Progress::new(stderr().is_terminal().then_some(label), total)
        }
    }

    /// Reports that this many steps are done in all.
    pub(crate) fn reach(&self, done: usize) {
        let Some(label) = &self.label else { return };
        let step = if self.is_terminal { 1 } else { 25 };
        let percent = (done * 100 / self.total).min(100) / step * step;
        let shown = self.shown_percent.fetch_max(percent, Ordering::Relaxed);
        if percent <= shown || Instant::now() < self.silent_until {
            return;
        }

        match (self.is_terminal, percent) {
            (true, ..100) => eprint!("{label} {percent}%\r"),
            // The finished line is erased, so that the answer comes first.
            (true, _) => crate::shared::exports::verified::erase_line(),
            (false, _) => inform!("{label} {percent}%"),
        }
    }
}
