//! A client that sends writes to a park whose members change.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use anyhow::bail;
use wattle_client::Client;
use wattle_client::client::Outcome;
use wattle_formats::event::SignedEvent;

use super::HEALED_MAX;

/// A write without an outcome is sent again after this time.
const SUBMIT_MAX: Duration = Duration::from_secs(5);
/// The timeout after which a node counts as unavailable.
const ANSWER_MAX: Duration = Duration::from_secs(2);

/// The addresses that clients know.
#[derive(Debug)]
pub(super) struct Addresses(Mutex<Arc<[String]>>);

impl Addresses {
    pub(super) fn new(urls: Vec<String>) -> Addresses {
        Addresses(Mutex::new(urls.into()))
    }

    pub(super) fn set(&self, urls: Vec<String>) {
        *self.0.lock().expect("nobody panics with the addresses") = urls.into();
    }

    pub(super) fn get(&self) -> Arc<[String]> {
        let urls = self.0.lock().expect("nobody panics with the addresses");
        Arc::clone(&urls)
    }
}

/// A client that prefers one node and follows address changes.
pub(super) struct Caller<'a> {
    addresses: &'a Addresses,
    place: usize,
    urls: Arc<[String]>,
    client: Client,
}

impl<'a> Caller<'a> {
    pub(super) fn new(addresses: &'a Addresses, place: usize) -> anyhow::Result<Caller<'a>> {
        let urls = addresses.get();
        Ok(Caller {
            addresses,
            place,
            client: client(&urls, place)?,
            urls,
        })
    }

    pub(super) fn client(&mut self) -> anyhow::Result<&Client> {
        let urls = self.addresses.get();
        if !Arc::ptr_eq(&urls, &self.urls) {
            self.client = client(&urls, self.place)?;
            self.urls = urls;
        }
        Ok(&self.client)
    }

    /// Resends the same bytes until they have an outcome, and returns the leaf index.
    pub(super) fn submit(&mut self, event: &SignedEvent) -> anyhow::Result<u64> {
        let start = Instant::now();
        loop {
            match self.client()?.submit(event, SUBMIT_MAX) {
                Ok(Outcome::Committed(outcome)) => {
                    if let Some((_, item)) = outcome.first_refusal() {
                        bail!("{}: {}", item.name, item.sentence);
                    }
                    return Ok(outcome.leaf);
                }
                Ok(Outcome::Pending(_)) => {}
                Err(error)
                    if error.is_outage() || error.is_node_specific() || error.may_be_behind() =>
                {
                    std::thread::sleep(Duration::from_millis(50));
                }
                Err(error) => return Err(error.into()),
            }
            if start.elapsed() > HEALED_MAX {
                bail!("a write has no outcome after {HEALED_MAX:?}");
            }
        }
    }
}

fn client(urls: &[String], place: usize) -> anyhow::Result<Client> {
    let mut urls = urls.to_vec();
    let first = place % urls.len().max(1);
    urls.rotate_left(first);
    Ok(Client::new(&urls)?.with_timeout(ANSWER_MAX))
}
