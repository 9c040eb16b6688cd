//! Reports each meter's problems to the nodes, which show them to the park's operator.

use crate::board::ProblemBoard;
use crate::meter::{Meter, lock};
use crate::nodes::Nodes;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use wattle_client::api::NOTICE_BYTES_MAX;
use wattle_client::{ClientError, Credentials};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::MeterId;
use wattle_market::interval::Timestamp;

/// Notices are repeated this often, because nodes expire them.
const REPEAT_PERIOD_MS: u64 = 3_600_000;
/// A short timeout, because notices are best-effort.
const NOTICE_TIMEOUT: Duration = Duration::from_secs(3);

/// The notice last sent for each meter, and when.
#[derive(Debug, Default)]
pub(crate) struct Notices(BTreeMap<MeterId, (String, Timestamp)>);

impl Notices {
    /// Sends the notices that changed or are due again. A node that does not respond gets the next
    /// repetition.
    pub(crate) fn publish(
        &mut self,
        nodes: &Nodes,
        meters: &[Arc<Mutex<Meter>>],
        board: &ProblemBoard,
        now: Timestamp,
    ) {
        let mut answering = Vec::from_iter(&nodes.urls);
        for meter in meters {
            let (id, key, device) = {
                let meter = lock(meter);
                (meter.id(), meter.key().clone(), meter.device.clone())
            };
            let text = notice(&board.about(id, &device));
            let is_told = match self.0.get(&id) {
                Some((told, _)) if text.is_empty() => told.is_empty(),
                Some((told, at)) => *told == text && now.0.saturating_sub(at.0) < REPEAT_PERIOD_MS,
                // The nodes may still show what was reported before this start.
                None => false,
            };
            if is_told {
                continue;
            }

            let mut results: Vec<Result<(), ClientError>> = Vec::new();
            answering.retain(|url| {
                let result = send_notice(nodes, url, &key, id, &text);
                let is_silent = result.as_ref().is_err_and(ClientError::is_outage);
                results.push(result);
                !is_silent
            });
            if results.iter().any(Result::is_ok) {
                drop(self.0.insert(id, (text, now)))
            } else {
                tracing::debug!(meter = %id, ?results, "cannot deliver the meter notice \
                     to any node")
            }
        }
    }
}

fn send_notice(
    nodes: &Nodes,
    url: &String,
    key: &SigningKey,
    meter: MeterId,
    text: &str,
) -> Result<(), ClientError> {
    let park = nodes.park;
    let key = key.clone();
    let client = nodes
        .client(std::slice::from_ref(url))?
        .with_timeout(NOTICE_TIMEOUT);
    let client = client.with_credentials(Credentials { park, key });
    client.report_meter_fault(meter, text)
}

/// Joins problems into one line without control characters, truncated to the nodes' limit.
fn notice(troubles: &[String]) -> String {
    let text = troubles.join("; ").replace(char::is_control, " ");
    text[..text.floor_char_boundary(NOTICE_BYTES_MAX)].to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notice_is_one_line_within_the_size_limit() {
        assert_eq!(notice(&["a\nb".to_owned(), "c".to_owned()]), "a b; c");
        let long = notice(&["电".repeat(400)]);
        assert_eq!(long.len(), 498);
    }
}
