//! The progress of a long calculation, on standard error.

use std::io::{IsTerminal, stderr};

pub(super) struct Progress {
    /// `None` if the work is too short to report.
    label: Option<String>,
    total: usize,
    shown_percent: usize,
    /// A terminal has one line that is rewritten, and a log gets a line for each quarter.
    is_terminal: bool,
}

impl Progress {
    pub(super) fn new(label: Option<String>, total: usize) -> Progress {
        Progress {
            label,
            total,
            shown_percent: 0,
            is_terminal: stderr().is_terminal(),
        }
    }

    /// Reports that the step with this index is done.
    pub(super) fn done(&mut self, index: usize) {
        let percent = (index + 1) * 100 / self.total;
        let step = if self.is_terminal { 1 } else { 25 };
        let is_due = percent >= self.shown_percent + step;
        if let Some(label) = self.label.as_ref().filter(|_| is_due) {
            match (self.is_terminal, percent) {
                (true, ..100) => eprint!("{label} {percent}%\r"),
                // The finished line is erased, so that the answer comes first.
                (true, _) => crate::client::verified::erase_line(),
                (false, _) => inform!("{label} {percent}%"),
            }
            self.shown_percent = percent - percent % step;
        }
    }
}
