//! Ports for test nodes. They are below the ephemeral range, so that an outgoing connection cannot
//! take the port of a node that starts later.

use std::collections::VecDeque;
use std::net::{Ipv4Addr, TcpListener, UdpSocket};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU16, Ordering};

/// Above the ports that `wattle-testnet devices` always uses.
const FIRST: u16 = 16_000;
const COUNT: u16 = 16_000;
/// The distance between the first ports of consecutive process IDs, which exceeds one park's needs.
const PER_PROCESS: u32 = 64;
/// How many of its most recent ports a process keeps reserved.
const RESERVED_MAX: usize = 256;

/// A free TCP port. The UDP port with the same number stays bound, so that concurrent test runs do
/// not choose it while its node is stopped.
pub fn free_port() -> Option<u16> {
    static NEXT: AtomicU16 = AtomicU16::new(0);
    static RESERVED: Mutex<VecDeque<UdpSocket>> = Mutex::new(VecDeque::new());
    let begin = (std::process::id().wrapping_mul(PER_PROCESS) % u32::from(COUNT)) as u16;
    (0..COUNT).find_map(|_| {
        let next = NEXT.fetch_add(1, Ordering::Relaxed);
        let port = FIRST + (begin + next % COUNT) % COUNT;
        let reservation = UdpSocket::bind((Ipv4Addr::LOCALHOST, port)).ok()?;
        TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok()?;
        let mut reserved = RESERVED.lock().ok()?;
        reserved.push_front(reservation);
        reserved.truncate(RESERVED_MAX);
        Some(port)
    })
}
