//! Follows the market as it changes.

use std::time::Duration;

use wattle_client::ClientError;

/// The pause between the requests of a command that follows the park.
pub(crate) const POLL_PAUSE: Duration = Duration::from_secs(1);

/// Repeats a request until an outage is over. The user is told once, with the text of `waiting`.
pub(crate) fn outlast_outage<T>(
    waiting: impl Fn() -> String,
    mut request: impl FnMut() -> Result<T, ClientError>,
) -> Result<T, ClientError> {
    let mut has_warned = false;
    loop {
        match request() {
            Err(error) if error.is_outage() => {
                if !std::mem::replace(&mut has_warned, true) {
                    inform!("{}", waiting());
                }
                std::thread::sleep(POLL_PAUSE);
            }
            result => return result,
        }
    }
}
