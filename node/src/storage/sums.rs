//! A cache of frequently requested totals, stored in sled.
//!
//! Everything in it can be recomputed from the log, and callers wait only briefly. sled may panic,
//! including in its own threads, and may fail to open after a crash. It therefore runs on a
//! separate thread, a marker file detects unclean shutdowns, and totals are computed on each
//! request if the cache is unavailable.

use std::fs;
use std::panic;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, Receiver, Sender, SyncSender};
use std::thread;
use std::time::Duration;

/// sled's page cache.
const CACHE_BYTES: u64 = 4 * 1024 * 1024;
/// The lookup timeout. Recomputing a day takes only milliseconds.
const LOOKUP_TIMEOUT: Duration = Duration::from_millis(200);
/// How long sled may take to flush at shutdown.
const CLOSING: Duration = Duration::from_secs(2);
/// The name prefix of threads whose panics must not end the node.
const THREADS: &str = "sled";

/// What a cleanly closed cache says of itself. A cache that says anything else is discarded.
const CLOSED: &str = "closed 1\n";

/// A handle to the totals cache; cheap to clone.
#[derive(Debug, Clone)]
pub struct Sums(Sender<Request>);

#[derive(Debug)]
enum Request {
    Get(Vec<Vec<u8>>, SyncSender<Vec<Option<Vec<u8>>>>),
    Put(Vec<(Vec<u8>, Vec<u8>)>),
    Close(SyncSender<()>),
}

impl Sums {
    /// Opens the cache in a directory, and recreates it after an unclean shutdown.
    pub fn open(folder: &Path) -> Sums {
        let (sender, requests) = mpsc::channel();
        let folder = folder.to_owned();
        // If the thread cannot start, every lookup is a miss.
        let _ = thread::Builder::new()
            .name(format!("{THREADS}-sums"))
            .spawn(move || {
                if let Err(error) = serve(&folder, &requests) {
                    tracing::warn!(
                        error,
                        "totals cache unavailable; computing totals on each \
                         request"
                    );
                }
            });
        Sums(sender)
    }

    /// The values of some keys, as far as they are known.
    pub fn get(&self, keys: Vec<Vec<u8>>) -> Vec<Option<Vec<u8>>> {
        let unknown = vec![None; keys.len()];
        let (sender, answer) = mpsc::sync_channel(1);
        match self.0.send(Request::Get(keys, sender)) {
            Ok(()) => answer.recv_timeout(LOOKUP_TIMEOUT).unwrap_or(unknown),
            Err(_) => unknown,
        }
    }

    /// Keeps values.
    pub fn put(&self, values: Vec<(Vec<u8>, Vec<u8>)>) {
        let _ = self.0.send(Request::Put(values));
    }

    /// Flushes and closes the cache. Call it at shutdown.
    pub fn close(&self) {
        let (sender, closed) = mpsc::sync_channel(1);
        if self.0.send(Request::Close(sender)).is_ok() {
            let _ = closed.recv_timeout(CLOSING);
        }
    }
}

fn serve(folder: &Path, requests: &Receiver<Request>) -> Result<(), String> {
    let mark = mark(folder);
    if folder.exists() && fs::read_to_string(&mark).ok().as_deref() != Some(CLOSED) {
        fs::remove_dir_all(folder).map_err(|error| error.to_string())?;
    }
    fs::create_dir_all(folder)
        .and_then(|()| fs::write(&mark, "open\n"))
        .map_err(|error| error.to_string())?;
    let settings = sled::Config::new()
        .path(folder.join("sled"))
        // A crash discards the cache anyway, and the flusher thread is outside the panic guard.
        .flush_every_ms(None)
        .cache_capacity(CACHE_BYTES);
    let database = settings.open().map_err(|error| error.to_string())?;
    for request in requests {
        match request {
            Request::Get(keys, reply) => {
                let value = |key: &Vec<u8>| Some(database.get(key).ok()??.to_vec());
                // The caller may have timed out.
                let _ = reply.try_send(keys.iter().map(value).collect());
            }
            Request::Put(values) => {
                for (key, value) in values {
                    database
                        .insert(key, value)
                        .map_err(|error| error.to_string())?;
                }
            }
            Request::Close(closed) => {
                database.flush().map_err(|error| error.to_string())?;
                drop(database);
                let _ = fs::write(&mark, CLOSED);
                let _ = closed.try_send(());
                return Ok(());
            }
        }
    }
    Ok(())
}

/// The file that says whether sled was closed.
fn mark(folder: &Path) -> PathBuf {
    folder.join("state")
}

/// Keeps a panic in a sled thread from ending the node. The hook parks that thread forever, so
/// that neither sled's destructors nor an abort follow.
pub(crate) fn contain_sled_panics() {
    let usual = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        usual(panic);
        let thread = thread::current();
        if thread.name().is_some_and(|name| name.starts_with(THREADS)) {
            tracing::warn!(
                "totals cache (sled) failed; computing totals on each request until \
                 restart"
            );
            loop {
                thread::park();
            }
        }
    }));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(name: &str) -> Vec<Vec<u8>> {
        vec![name.as_bytes().to_vec(), b"unknown".to_vec()]
    }

    fn wait_for(sums: &Sums, name: &str) -> Option<Vec<u8>> {
        // It may still be opening.
        (0..50).find_map(|_| sums.get(key(name)).swap_remove(0))
    }

    /// Closes the cache as the end of its process would. `close` waits only briefly, and sled's
    /// threads can hold the lock on its file for longer, so the file is replaced by a copy.
    fn shut_down(sums: &Sums, folder: &Path) {
        sums.close();
        while sums.0.send(Request::Put(Vec::new())).is_ok() {
            thread::sleep(LOOKUP_TIMEOUT);
        }

        let file = folder.join("sled/db");
        let copy = folder.join("copy");
        fs::copy(&file, &copy).unwrap();
        fs::rename(copy, file).unwrap();
    }

    #[test]
    fn cache_survives_a_clean_close_and_is_recreated_after_a_crash() {
        let folder = tempfile::tempdir().unwrap();
        let sums = Sums::open(folder.path());
        sums.put(vec![(b"day".to_vec(), b"7".to_vec())]);
        assert_eq!(wait_for(&sums, "day"), Some(b"7".to_vec()));
        assert_eq!(sums.get(key("day"))[1], None);
        shut_down(&sums, folder.path());
        assert_eq!(sums.get(key("day")), [None, None], "nobody answers");

        let again = Sums::open(folder.path());
        assert_eq!(wait_for(&again, "day"), Some(b"7".to_vec()));
        shut_down(&again, folder.path());
        // A crash leaves the mark, and here what sled cannot read.
        fs::write(mark(folder.path()), "open\n").unwrap();
        fs::write(folder.path().join("sled/db"), b"half").unwrap();
        let after = Sums::open(folder.path());
        after.put(vec![(b"day".to_vec(), b"8".to_vec())]);
        assert_eq!(wait_for(&after, "day"), Some(b"8".to_vec()));
        after.close();
    }
}
