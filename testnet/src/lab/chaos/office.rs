//! A client that signs as the CLI does: through an outbox, with a new connection for each event,
//! and trusting whichever single node it reaches, however stale that is.

use std::sync::atomic::Ordering;
use std::time::Duration;

use anyhow::ensure;
use wattle_client::{Client, Outbox, Sender};
use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_ordered::Map;

use super::traffic::Traffic;

const REQUEST_TIMEOUT: Duration = Duration::from_millis(700);

/// Signs until the faults end, and returns the number of sequence numbers that it used.
///
/// # Errors
/// If it signed a sequence number that it had seen recorded.
pub(super) fn sign_through_faults(
    traffic: &Traffic<'_>,
    key: &SigningKey,
) -> anyhow::Result<usize> {
    let park = traffic.park;
    let mut recorded = Map::new();
    let outbox = Outbox::open(&park.folder().join("office-outbox"))?;
    for round in (0..).take_while(|_| !traffic.over.load(Ordering::Relaxed)) {
        let urls = traffic.addresses.get();
        let client =
            Client::new(&[urls[round % urls.len()].clone()])?.with_timeout(REQUEST_TIMEOUT);
        let sender =
            Sender::new(&client, &outbox, park.genesis().park()).with_patience(REQUEST_TIMEOUT);
        // Each event differs by its date, and cancels nothing.
        let sent = sender.submit(
            key,
            Action::CancelOrders(Vec::new()),
            park.now().plus_millis(round as u64),
        );
        let mut signed = outbox.waiting()?;
        signed.extend(sent.as_ref().ok().map(|sent| sent.event.clone()));
        for event in signed {
            let earlier = recorded.get(&event.body().sequence);
            ensure!(
                earlier.is_none_or(|it| *it == event.hash()),
                "signed twice: {:?}",
                event.body()
            );
        }
        recorded.extend(
            sent.ok()
                .map(|sent| (sent.event.body().sequence, sent.event.hash())),
        );
        std::thread::sleep(Duration::from_millis(200));
    }
    Ok(recorded.len())
}
