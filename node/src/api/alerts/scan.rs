//! Keeps the webhooks supplied with the park's current alerts.

use std::sync::Arc;
use std::time::{Duration, Instant};

use wattle_client::api::MeterNotice;
use wattle_ordered::{Map, Set};
use wattle_reports::alerts::{Alert, Kind};
use wattle_words::date::Date;

use super::{collect, outages, recipient};
use crate::api::failure::Failure;
use crate::api::faults::{PersistentFault, worth_an_alert};
use crate::api::{Api, draft};
use crate::panics::contain_future;
use crate::webhooks::Scan;
use crate::webhooks::limits::{BACKFILL_TIME, DRAFT_AGE_MS, SCAN_PERIOD, SCAN_PERIOD_MIN};

/// What, besides the ledger, decides the alerts: whether meters have had time to report, the
/// faults, and the grid's outages.
type Conditions = (bool, Vec<PersistentFault>, Vec<MeterNotice>);

/// What one round leaves for the next.
struct ScanProgress {
    online_since: Instant,
    /// The number of entries and the conditions of the last complete scan.
    scanned: Option<(u64, Conditions)>,
    /// The IDs of its alerts.
    known: Set<String>,
}

impl Api {
    /// Scans the ledger whenever it has grown, for as long as the node runs.
    pub(crate) async fn scan_alerts(self) {
        let period = SCAN_PERIOD / self.clock_speed.max(1);
        let mut progress = ScanProgress {
            online_since: Instant::now(),
            scanned: None,
            known: Set::new(),
        };
        loop {
            let start = Instant::now();
            let is_current = contain_future(self.scan_round(&mut progress)).await;
            let pause = match is_current {
                Ok(Ok(false)) => Duration::ZERO,
                _ => period,
            };
            tokio::time::sleep(pause.max(SCAN_PERIOD_MIN).max(start.elapsed())).await;
        }
    }

    /// Publishes the alerts if they may have changed. Returns whether this node is current.
    async fn scan_round(&self, progress: &mut ScanProgress) -> Result<bool, Failure> {
        let position = self.ask(|view| view.replica.is_current().then(|| view.ledger().size()));
        let position = position.await?;
        let faults = worth_an_alert(self).await.unwrap_or_default();
        let of_faults = self.scan_faults(&faults).await;
        let Some(entries) = position else {
            progress.online_since = Instant::now();
            progress.scanned = None;
            self.webhooks.publish(of_faults.map(Arc::new));
            return Ok(false);
        };

        let has_meters = progress.online_since.elapsed() >= BACKFILL_TIME / self.clock_speed.max(1);
        let scanned = Some((entries, (has_meters, faults, outages(self))));
        if progress.scanned == scanned {
            return Ok(true);
        }
        if progress.scanned.is_none() {
            self.webhooks.begin_at(entries).await;
        }

        // A failure is logged where it occurs, and the next round tries again.
        if let Ok(Ok(mut scan)) = contain_future(self.scan(entries, &progress.known)).await {
            scan.alerts.retain(|alert| {
                has_meters || alert.is_off_grid() || alert.kind() != Kind::MeterOffline
            });
            // Pages list the newest first, but a chat reads from the oldest.
            scan.alerts.sort_by_key(|alert| (alert.kind(), alert.entry));
            scan.onsets = of_faults.map(|faults| faults.onsets).unwrap_or_default();
            progress.known = scan.alerts.iter().map(|alert| alert.id.clone()).collect();
            progress.scanned = scanned;
            self.webhooks.publish(Some(Arc::new(scan)));
        } else if let Some(scan) = of_faults {
            self.webhooks.publish(Some(Arc::new(scan)));
        }
        Ok(true)
    }

    /// The alerts of faults alone, which need neither a majority nor a readable history. A node
    /// that is catching up leaves them to the others, because its ledger time is far behind.
    async fn scan_faults(&self, faults: &[PersistentFault]) -> Option<Scan> {
        let urgent = faults.iter().filter(|it| !it.fault.code.is_precaution());
        let faults = Some(Vec::from_iter(urgent.cloned())).filter(|it| !it.is_empty())?;
        let own = self.node;
        let asked = self.ask(move |view| {
            let state = view.ledger().state();
            let office = recipient(state, None);
            let time = state.clock().time;
            let today = Date::of(time, office.utc_offset_minutes);
            let alerts = Vec::from_iter(faults.iter().map(|it| office.fault(&it.fault, today)));
            let subjects = alerts.iter().map(|it| it.subject().to_owned());
            let scan = Scan {
                time,
                voters: vec![own],
                participants: None,
                onsets: subjects.zip(faults.iter().map(|it| it.onset)).collect(),
                alerts,
            };
            view.replica.catches_up_to().is_none().then_some(scan)
        });
        asked.await.ok()?
    }

    async fn scan(&self, entries: u64, known: &Set<String>) -> Result<Scan, Failure> {
        let shared = self.clone();
        let asked = self.ask(move |view| {
            let state = view.ledger().state();
            let participants = state.registry.participants().iter();
            let scan = Scan {
                time: state.clock().time,
                voters: view.ledger().members().membership().voters,
                participants: Some(participants.map(|(_, it)| it.clone()).collect()),
                onsets: Map::new(),
                alerts: Vec::new(),
            };
            (scan, draft::unbilled(&shared, view).map(|(time, _)| time))
        });
        let (mut scan, drafted) = asked.await?;
        if drafted.is_some_and(|time| scan.time < time.plus_millis(DRAFT_AGE_MS)) {
            scan.alerts = collect(self, None).await?;
            // Drafts are expensive, but nobody is asked to pay on the strength of an old one.
            let is_new = |it: &Alert| it.kind() != Kind::MeterOffline && !known.contains(&it.id);
            if !scan.alerts.iter().any(is_new) {
                return Ok(scan);
            }
        }
        while draft::request(self, Some(entries)).await? {}
        scan.alerts = collect(self, None).await?;
        Ok(scan)
    }
}
