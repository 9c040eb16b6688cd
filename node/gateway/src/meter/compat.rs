//! Deprecated sampling, kept for programs written against earlier releases.

use super::{Meter, MeterError};
use crate::counter::Seen;

impl Meter {
    /// Takes what its device shows; how many registers follow from it.
    ///
    /// # Errors
    /// [`MeterError`]. Nothing is taken then, but for a doubt that ends by itself.
    #[deprecated(note = "skips confirmation and the clock check; run a `Gateway` instead")]
    pub fn take(&mut self, seen: &Seen, serial: &str) -> Result<usize, MeterError> {
        self.confirm_ms = 0;
        Ok(self.sample(seen, serial, 1_000)? + self.sample(seen, serial, 1_000)?)
    }
}
