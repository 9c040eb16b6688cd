//! Keeps the webhooks supplied with the park's current alerts.

use std::sync::Arc;
use std::time::{Duration, Instant};

use wattle_ordered::{Map, Set};
use wattle_reports::alerts::{Alert, Kind};
use wattle_reports::payment::Date;

use super::{collect, outages, recipient};
use crate::api::failure::Failure;
use crate::api::faults::{PersistentFault, worth_an_alert};
use crate::api::{Api, draft};
use crate::webhooks::Scan;
use crate::webhooks::limits::{BACKFILL_TIME, DRAFT_AGE_MS, SCAN_PERIOD, SCAN_PERIOD_MIN};

impl Api {
    /// Scans the ledger whenever it has grown, for as long as the node runs.
    pub(crate) async fn scan_alerts(self) {
        let speed = self.clock_speed.max(1);
        let mut online_since = Instant::now();
        let mut scanned = None;
        let mut known = Set::new();
        let position = || self.ask(|view| view.replica.is_current().then(|| view.ledger().size()));
        while let Ok(position) = position().await {
            let start = Instant::now();
            let mut pause = SCAN_PERIOD / speed;
            let has_meters = online_since.elapsed() >= BACKFILL_TIME / speed;
            let faults = worth_an_alert(&self).await.unwrap_or_default();
            let of_faults = self.scan_faults(&faults).await;
            let conditions = (has_meters, faults, outages(&self));
            match position {
                None => {
                    (online_since, scanned, pause) = (start, None, Duration::ZERO);
                    self.webhooks.publish(of_faults.map(Arc::new));
                }
                Some(entries) if scanned != Some((entries, conditions.clone())) => {
                    if scanned.is_none() {
                        self.webhooks.begin_at(entries).await;
                    }
                    // A failure is logged where it occurs, and the next round tries again.
                    if let Ok(mut scan) = self.scan(entries, &known).await {
                        scan.alerts.retain(|it| {
                            has_meters || it.is_off_grid() || it.kind() != Kind::MeterOffline
                        });
                        // Pages list the newest first, but a chat reads from the oldest.
                        scan.alerts.sort_by_key(|alert| (alert.kind(), alert.entry));
                        known = scan.alerts.iter().map(|alert| alert.id.clone()).collect();
                        scan.onsets = of_faults.map(|it| it.onsets).unwrap_or_default();
                        scanned = Some((entries, conditions));
                        self.webhooks.publish(Some(Arc::new(scan)));
                    } else if let Some(scan) = of_faults {
                        self.webhooks.publish(Some(Arc::new(scan)));
                    }
                }
                Some(_) => {}
            }
            tokio::time::sleep(pause.max(SCAN_PERIOD_MIN).max(start.elapsed())).await;
        }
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
