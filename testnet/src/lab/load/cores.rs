//! The throughput limit that signatures alone impose on this machine.

use std::thread;
use std::time::{Duration, Instant};

use crate::harness::drive::in_parallel;
use wattle_formats::keys::SigningKey;

/// How long signing and checking are measured each.
const TIME: Duration = Duration::from_millis(700);
/// Bytes of what is signed: about an order's.
const MESSAGE: [u8; 200] = [7; 200];

/// Events a second that all cores together could take if each cost one receipt, and one strict
/// check at each node.
pub(super) fn events_per_second(nodes: u64) -> u64 {
    let key = SigningKey::from_seed(&[7; 32]);
    let public = key.public();
    let signature = key.sign(&MESSAGE);
    let sign = per_second(&|| {
        std::hint::black_box(key.sign(std::hint::black_box(&MESSAGE)));
    });
    let check = per_second(&|| {
        public
            .verify(std::hint::black_box(&MESSAGE), &signature)
            .expect("a key's own signature holds");
    });
    // Seconds of all cores for one event.
    let cost = 1.0 / sign as f64 + nodes as f64 / check as f64;
    (1.0 / cost) as u64
}

/// How often all cores together do something in a second.
fn per_second(work: &(dyn Fn() + Sync)) -> u64 {
    let cores = thread::available_parallelism().map_or(1, usize::from);
    let done = in_parallel(0..cores, |_| {
        let started = Instant::now();
        let mut done = 0;
        while started.elapsed() < TIME {
            for _ in 0..16 {
                work();
            }
            done += 16;
        }
        done
    });
    done.iter().sum::<u64>() * 1_000 / u64::try_from(TIME.as_millis()).unwrap_or(1)
}
