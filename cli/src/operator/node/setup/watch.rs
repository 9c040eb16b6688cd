//! Reports a failing backup or a stopped node in setup's window, also while that waits at a
//! question.

use std::collections::BTreeSet;
use std::time::Duration;

use tr::tr;
use wattle_client::Client;
use wattle_client::api::FaultCode;
use wattle_reports::checks::fault;

use super::Setup;
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::terminal::failure::Failure;

const PAUSE: Duration = Duration::from_secs(3);
/// The faults that put the park's data at risk. The office's page has the others.
const REPORTED: [FaultCode; 4] = [
    FaultCode::BackupFailed,
    FaultCode::BackupStopped,
    FaultCode::DiskLow,
    FaultCode::NodeUnreachable,
];

impl Setup<'_> {
    /// Watches until this command ends.
    pub(super) fn watch(&self) -> Result<(), Failure> {
        let settings = self.settings();
        let park = Park::open(&settings)?;
        let credentials = park.credentials(park.key(REGISTRAR_KEY)?);

        let client = settings.client_of(settings.urls()?)?;
        let client = client.with_credentials(credentials);
        std::thread::spawn(move || report_changes(&client));
        Ok(())
    }
}

fn report_changes(client: &Client) {
    let mut reported = BTreeSet::new();
    loop {
        std::thread::sleep(PAUSE);
        let Some(current) = problems(client) else {
            continue;
        };

        for (what, next) in &current {
            if !reported.contains(next) {
                inform!("\n{}", tr!("warning: {}", tr!("{0}; {1}", what, next)));
            }
        }
        if current.is_empty() && !reported.is_empty() {
            inform!("\n{}", tr!("That fault has ended."));
        }
        // A description may have a duration, so the remedy identifies a fault.
        reported = current.into_iter().map(|(_, next)| next).collect();
    }
}

/// Each fault with its remedy, or `None` if the node gave no usable answer.
fn problems(client: &Client) -> Option<Vec<(String, String)>> {
    match client.fault_details() {
        Ok(all) => {
            let serious = all.faults.iter().filter(|it| REPORTED.contains(&it.code));
            let described = serious.map(fault::describe);
            Some(described.map(|it| (it.what, it.mend)).collect())
        }
        Err(error) if error.is_outage() && client.status().is_err() => Some(vec![(
            tr!("the park's node has stopped"),
            tr!("press Ctrl-C, and run wattle setup again"),
        )]),
        Err(_) => None,
    }
}
