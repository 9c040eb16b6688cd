//! Ends the process when a file operation or a round of the event loop hangs, on any thread.
//!
//! It also feeds systemd's watchdog, which covers a process that cannot even exit.

use crate::panics::lock;
use std::ffi::OsStr;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::panic::Location;
use std::sync::Mutex;
use std::time::Duration;
use std::{env, io, process, thread};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);

static OPERATIONS: Mutex<Operations> = Mutex::new(Operations(Vec::new()));

/// An operation that is watched until this is dropped.
#[must_use]
pub(crate) struct WatchGuard(usize);

/// Watches the caller for as long as it holds the result.
#[track_caller]
pub(crate) fn watch() -> WatchGuard {
    WatchGuard(lock(&OPERATIONS).begin(Location::caller()))
}

impl Drop for WatchGuard {
    fn drop(&mut self) {
        lock(&OPERATIONS).end(self.0);
    }
}

/// Starts the thread that exits with code 1 once an operation has taken `timeout_s`.
pub(crate) fn start(timeout_s: u32) -> io::Result<()> {
    let systemd = env::var_os("WATCHDOG_USEC").and(env::var_os("NOTIFY_SOCKET"));
    let run = move || {
        let at = loop {
            if let Some(socket) = &systemd {
                // systemd reports missing notifications itself.
                let _ = notify(socket);
            }
            thread::sleep(CHECK_INTERVAL);
            if let Some(at) = lock(&OPERATIONS).check(timeout_s) {
                break at;
            }
        };
        // The log may be on the same disk.
        let _ = thread::Builder::new().spawn(move || {
            tracing::error!(
                seconds = timeout_s, %at,
                "exiting because an operation is hanging; check the disk and restart"
            );
        });
        thread::sleep(CHECK_INTERVAL);
        process::exit(1);
    };
    thread::Builder::new()
        .name("watchdog".to_owned())
        .spawn(run)
        .map(drop)
}

/// See sd_notify(3).
fn notify(name: &OsStr) -> io::Result<usize> {
    let address = match name.as_encoded_bytes() {
        #[cfg(target_os = "linux")]
        [b'@', name @ ..] => {
            use std::os::linux::net::SocketAddrExt as _;
            SocketAddr::from_abstract_name(name)?
        }
        _ => SocketAddr::from_pathname(name)?,
    };
    let socket = UnixDatagram::unbound()?;
    socket.set_nonblocking(true)?;
    socket.send_to_addr(b"WATCHDOG=1", &address)
}

type Caller = &'static Location<'static>;

/// Running operations with their age. It is counted in checks, because a process may be paused.
struct Operations(Vec<Option<(Caller, u32)>>);

impl Operations {
    fn begin(&mut self, caller: Caller) -> usize {
        let slot = self.0.iter().position(Option::is_none).unwrap_or_else(|| {
            self.0.push(None);
            self.0.len() - 1
        });
        self.0[slot] = Some((caller, 0));
        slot
    }

    fn end(&mut self, slot: usize) {
        self.0[slot] = None;
    }

    fn check(&mut self, checks_max: u32) -> Option<Caller> {
        self.0
            .iter_mut()
            .rev()
            .flatten()
            .find_map(|(caller, checks)| {
                *checks += 1;
                (*checks > checks_max).then_some(*caller)
            })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn watchdog_reports_a_stall_only_for_a_single_long_running_operation() {
        let mut operations = Operations(Vec::new());
        let busy = |operations: &mut Operations| {
            let slot = operations.begin(Location::caller());
            let stalled = operations.check(120);
            operations.end(slot);
            stalled.is_some()
        };
        assert!(!(0..1_200).any(|_| busy(&mut operations)));
        assert!(!(0..240).any(|_| operations.check(120).is_some()));
        operations.begin(Location::caller());
        assert_eq!((1..999).find(|_| busy(&mut operations)), Some(121));
    }
}
