//! What the office's checks know about a park.

use wattle_client::api::{InstalledMeter, Registry};
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;
use wattle_words::moment;

/// A first and a last interval.
pub type Period = (DeliveryInterval, DeliveryInterval);

/// A park's public data.
#[derive(Debug, Clone, Copy)]
pub struct Park<'a> {
    /// Its genesis.
    pub genesis: &'a Genesis,
    /// Its registry.
    pub registry: &'a Registry,
    /// The current interval.
    pub now: DeliveryInterval,
}

impl<'a> Park<'a> {
    /// Minutes ahead of UTC.
    pub fn offset(self) -> i16 {
        self.genesis.body().utc_offset_minutes
    }

    /// The start of an interval in park time.
    pub fn time(self, at: DeliveryInterval) -> String {
        moment::plain_text(at, self.offset())
    }

    /// A meter's attributes under the billing rules.
    pub fn installed(self, meter: MeterId) -> Option<&'a InstalledMeter> {
        self.registry
            .billing
            .as_ref()?
            .meters
            .iter()
            .find(|known| known.meter == meter)
    }
}
