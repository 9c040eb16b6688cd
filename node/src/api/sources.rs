//! Divides the API's connections among computers, so that none can take them all.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, Weak};

/// The most concurrent connections. Further ones wait to be accepted.
pub(super) const CONNECTIONS_MAX: usize = 512;
/// The most from all other computers together. The rest is kept for `doctor` and a local proxy.
pub(super) const REMOTE_MAX: usize = CONNECTIONS_MAX - 64;
/// The most from one other computer.
const SOURCE_MAX: usize = 128;

/// Counts a connection for its source, until it is dropped.
pub(super) type Share = Arc<()>;

/// The other computers that have open connections.
#[derive(Default)]
pub(super) struct Sources(BTreeMap<IpAddr, Weak<()>>);

impl Sources {
    /// `None` if a connection from this address would exceed a limit.
    pub(super) fn admit(&mut self, address: IpAddr) -> Option<Share> {
        let source = match address.to_canonical() {
            local if local.is_loopback() => return Some(Share::default()),
            // One computer can choose any address in its /64.
            IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
            address => address,
        };

        self.0.retain(|_, shares| shares.strong_count() > 0);
        let all: usize = self.0.values().map(Weak::strong_count).sum();
        let own = self.0.entry(source).or_default();
        if all >= REMOTE_MAX || own.strong_count() >= SOURCE_MAX {
            return None;
        }

        let share = own.upgrade().unwrap_or_default();
        *own = Arc::downgrade(&share);
        Some(share)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn open(sources: &mut Sources, address: &str, count: usize) -> Vec<Share> {
        let address = address.parse().unwrap();
        Vec::from_iter((0..count).filter_map(|_| sources.admit(address)))
    }

    #[test]
    fn one_computer_gets_128_connections_under_any_of_its_addresses() {
        for [first, alias, neighbor] in [
            ["10.0.0.5", "::ffff:10.0.0.5", "10.0.0.6"],
            ["fd00:0:0:1::5", "fd00:0:0:1:9::", "fd00:0:0:2::5"],
        ] {
            let sources = &mut Sources::default();
            let mut held = open(sources, first, 520);
            assert_eq!(held.len(), 128);
            assert!(open(sources, alias, 1).is_empty());
            assert_eq!(open(sources, neighbor, 1).len(), 1);

            held.pop();
            assert_eq!(open(sources, alias, 2).len(), 1);
        }
    }

    #[test]
    fn other_computers_together_leave_room_for_the_nodes_own() {
        let sources = &mut Sources::default();
        let held = [1, 2, 3, 4, 5].map(|host| open(sources, &format!("10.0.0.{host}"), 128));
        assert_eq!(held.each_ref().map(Vec::len), [128, 128, 128, 64, 0]);
        for local in ["127.0.0.1", "::1", "::ffff:127.0.0.1"] {
            assert_eq!(open(sources, local, 200).len(), 200);
        }
    }
}
