//! The messages on standard error, which a command that runs others can suppress.

use std::cell::Cell;
use std::io::{self, Write as _};

use crate::shared::terminal::failure::for_stderr;

thread_local!(static IS_SUPPRESSED: Cell<bool> = const { Cell::new(false) });

/// Prints a line, unless messages are suppressed. Use `inform!` for this.
pub(crate) fn print(text: String) {
    if !IS_SUPPRESSED.get() {
        // A reader that has gone, such as `head`, must not stop the command halfway.
        let _ = writeln!(io::stderr(), "{}", for_stderr(text));
    }
}

/// Whether [`suppressed`] is at work.
pub(crate) fn are_suppressed() -> bool {
    IS_SUPPRESSED.get()
}

/// Does some work without its messages and questions. It still asks for passphrases, and shows its
/// failures.
pub(crate) fn suppressed<T>(work: impl FnOnce() -> T) -> T {
    with_suppression(true, work)
}

/// Does some work with its messages and questions, also within [`suppressed`].
pub(crate) fn shown<T>(work: impl FnOnce() -> T) -> T {
    with_suppression(false, work)
}

fn with_suppression<T>(is_suppressed: bool, work: impl FnOnce() -> T) -> T {
    let before = IS_SUPPRESSED.replace(is_suppressed);
    let result = work();
    IS_SUPPRESSED.set(before);
    result
}
