//! The throughput limit that signatures alone impose on this machine.

use std::hint::black_box;
use std::thread;
use std::time::{Duration, Instant};

use wattle_formats::keys::together::{Check, verify_batch};
use wattle_formats::keys::{KeyCache, SigningKey};

use super::LoadSettings;
use crate::harness::drive::in_parallel;

/// How long they are measured.
const TIME: Duration = Duration::from_millis(700);
/// Bytes of what is signed: about an order's.
const MESSAGE: [u8; 200] = [7; 200];
/// The signatures that a busy node checks together.
const GROUP: usize = 32;

/// Events a second that all cores together could take if each cost only its receipt, and each
/// node's check of its signature.
pub(super) fn events_per_second(settings: &LoadSettings) -> u64 {
    let key = SigningKey::from_seed(&[7; 32]);
    let signature = key.sign(&MESSAGE);
    let mut cache = KeyCache::default();
    // The cache prepares a key for repeated checks at its second use.
    cache.get(&key.public());
    let check = Check {
        key: &cache.get(&key.public()),
        message: &MESSAGE,
        signature: &signature,
    };
    let groups = per_second(&|| {
        for _ in 0..settings.nodes {
            black_box(verify_batch(black_box([check; GROUP])));
        }
        for _ in (0..GROUP).filter(|_| settings.with_receipts) {
            black_box(key.sign(black_box(&MESSAGE)));
        }
    });
    groups * GROUP as u64
}

/// How often all cores together do something in a second.
fn per_second(work: &(dyn Fn() + Sync)) -> u64 {
    let cores = thread::available_parallelism().map_or(1, usize::from);
    let done = in_parallel(0..cores, |_| {
        let started = Instant::now();
        let mut done = 0;
        while started.elapsed() < TIME {
            work();
            done += 1;
        }
        done
    });
    done.iter().sum::<u64>() * 1_000 / u64::try_from(TIME.as_millis()).unwrap_or(1)
}
