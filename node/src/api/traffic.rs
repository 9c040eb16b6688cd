//! Connections and requests, counted for `/metrics`.

use prometheus::{HistogramOpts, HistogramVec, IntCounterVec, Opts};
use std::sync::Arc;
use std::time::Duration;

/// Histogram buckets in seconds, for requests that are served from memory, read the disk, commit an
/// entry or wait for an election.
const BUCKETS: [f64; 4] = [0.01, 0.1, 1.0, 10.0];

/// What was served since the start.
#[derive(Debug)]
pub struct Traffic {
    /// Has one further reference for each open connection.
    open: Arc<()>,
    pub(super) requests: IntCounterVec,
    pub(super) durations: HistogramVec,
}

impl Default for Traffic {
    fn default() -> Traffic {
        let help = "HTTP requests, by route and status class.";
        let requests = Opts::new("wattle_http_requests_total", help);
        let help = "HTTP request duration, in seconds, by route.";
        let durations = HistogramOpts::new("wattle_http_request_duration_seconds", help);
        let durations = durations.buckets(BUCKETS.into());
        Traffic {
            open: Arc::default(),
            requests: IntCounterVec::new(requests, &["route", "status"]).expect("names are valid"),
            durations: HistogramVec::new(durations, &["route"]).expect("names are valid"),
        }
    }
}

/// An open connection; it counts until it is dropped.
pub(super) type ConnectionGuard = Arc<()>;

impl Traffic {
    pub(super) fn connect(&self) -> ConnectionGuard {
        Arc::clone(&self.open)
    }

    /// Connections that are open.
    pub(super) fn open(&self) -> u64 {
        Arc::strong_count(&self.open) as u64 - 1
    }

    /// Counts a request under its route, like `/v1/keys/{key}`, since a path can hold anything.
    pub(super) fn record(&self, route: &str, status: u16, time: Duration) {
        let class = format!("{}xx", status / 100);
        let seconds = time.as_secs_f64();
        self.requests.with_label_values(&[route, &class]).inc();
        self.durations.with_label_values(&[route]).observe(seconds);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_counted_by_status_class_and_duration() {
        use prometheus::core::Collector as _;
        let traffic = Traffic::default();
        for (status, ms) in [(200, 10), (204, 11), (404, 900), (503, 30_000)] {
            traffic.record("/", status, Duration::from_millis(ms));
        }
        let count = |class| traffic.requests.with_label_values(&["/", class]).get();
        assert_eq!(
            ["1xx", "2xx", "3xx", "4xx", "5xx"].map(count),
            [0, 2, 0, 1, 1]
        );
        let text = prometheus::TextEncoder
            .encode_to_string(&traffic.durations.collect())
            .unwrap();
        for (bound, count) in [("0.01", 1), ("0.1", 2), ("1", 3), ("10", 3), ("+Inf", 4)] {
            assert!(
                text.contains(&format!("le=\"{bound}\"}} {count}\n")),
                "{text}"
            );
        }
        let sum = traffic.durations.with_label_values(&["/"]).get_sample_sum();
        assert!((sum - 30.921).abs() < 1e-9);
    }

    #[test]
    fn open_connection_count_falls_when_a_connection_closes() {
        let traffic = Traffic::default();
        let one = traffic.connect();
        let two = traffic.connect();
        assert_eq!(traffic.open(), 2);
        drop(one);
        assert_eq!(traffic.open(), 1);
        drop(two);
    }
}
