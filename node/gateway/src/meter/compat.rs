//! Deprecated sampling, kept for programs written against earlier releases.

use super::{Meter, MeterError};
use crate::counter::RegisterSample;

impl Meter {
    /// Takes a sample, and returns the number of readings that it yields.
    ///
    /// # Errors
    /// [`MeterError`]. The sample is then not used, although a persistent new level can become the
    /// baseline.
    #[deprecated(note = "skips confirmation and the clock check; run a `Gateway` instead")]
    pub fn take(&mut self, seen: &RegisterSample, serial: &str) -> Result<usize, MeterError> {
        self.confirm_ms = 0;
        Ok(self.sample(seen, serial, 1_000)? + self.sample(seen, serial, 1_000)?)
    }
}
