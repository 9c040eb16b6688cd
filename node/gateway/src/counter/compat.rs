//! Deprecated sampling, kept for programs written against earlier releases.

use super::{Counter, Doubt, Limits, RegisterSample};
use wattle_formats::event::Reading;

impl Counter {
    /// Like [`Counter::validate`], but the sample counts as its own confirmation.
    ///
    /// # Errors
    /// [`Doubt`] if the sample is implausible.
    #[deprecated(note = "use `validate`, which waits for a confirming sample")]
    pub fn take(
        &mut self,
        seen: &RegisterSample,
        rated_w: Option<u32>,
    ) -> Result<Vec<Reading>, Doubt> {
        let limits = Limits {
            rated_w,
            resolution_wh: 1_000,
            confirm_ms: 0,
        };
        Ok([self.sample(seen, limits)?, self.sample(seen, limits)?].concat())
    }
}
