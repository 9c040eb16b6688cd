//! Rate-limits repeated log messages.

use std::time::{Duration, Instant};
use wattle_ordered::Map;

/// When each key was last logged.
#[derive(Debug)]
pub(super) struct RateLimiter<K> {
    pause: Duration,
    told: Map<K, Instant>,
}

impl<K: Ord> RateLimiter<K> {
    /// Allows each key once per `pause`.
    pub(super) fn new(pause: Duration) -> RateLimiter<K> {
        RateLimiter {
            pause,
            told: Map::new(),
        }
    }

    /// Whether the key may be logged now. If so, starts its next pause.
    pub(super) fn is_due(&mut self, thing: K, now: Instant) -> bool {
        let pause = self.pause;
        self.told
            .retain(|_, told| now.duration_since(*told) < pause);
        let is_due = !self.told.contains_key(&thing);
        if is_due {
            self.told.insert(thing, now);
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rate_limiter_allows_each_key_once_per_period() {
        let start = Instant::now();
        let mut pace = RateLimiter::new(Duration::from_secs(60));
        let mut told = |thing, second| pace.is_due(thing, start + Duration::from_secs(second));
        assert!(told(1, 0));
        assert!(!told(1, 59));
        assert!(told(2, 59));
        assert!(told(1, 60));
        assert!(!told(2, 60));
    }
}
