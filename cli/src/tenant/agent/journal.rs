//! The agent's journal: one line per interval with its inputs, forecast and setpoint, so that each
//! decision can be examined later.

use std::fs::OpenOptions;
use std::io;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use wattle_agent::forecast::Quantiles;
use wattle_agent::order::Order;
use wattle_agent::plan::FallbackReason;
use wattle_agent::prelude::*;
use wattle_agent::setpoint::Setpoint;
use wattle_client::retrying;

use super::history::{REPLAY_INTERVALS, SiteHistory};
use super::shifting::BidEnergy;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

/// The journal entry for one interval.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Note {
    pub(super) at: DeliveryInterval,
    /// The usable charge at its beginning.
    pub(super) held: WattHours,
    pub(super) setpoint: Setpoint,
    pub(super) reason: Reason,
    pub(super) load: Quantiles,
    pub(super) sun: Option<Quantiles>,
    pub(super) buy: Price,
    pub(super) sell: Price,
    /// Why the fallback rule was used, if it was. Stored journals can name further reasons.
    #[serde(skip_deserializing)]
    pub(super) trouble: Option<FallbackReason>,
    /// What it ordered, if it may trade.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) order: Option<Order>,
    /// The day-ahead bid for flexible loads, if one was made.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) asked: Option<BidEnergy>,
    pub(super) site: Site,
    /// The end of the time in which the battery was to be kept full.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) full_until: Option<DeliveryInterval>,
}

/// A point's journal file, with one note per line.
pub(super) struct Notes {
    path: PathBuf,
    notes: Vec<Note>,
}

impl Notes {
    pub(super) fn open(point: u32, settings: &Settings) -> Result<Notes, Failure> {
        let path = settings.data_dir()?.join(format!("agent-{point}.jsonl"));
        let text = match retrying::read_to_string(&path) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
            Err(error) => return Err(Failure::file("read", &path, &error)),
        };
        // Skip any partial line left by a power loss.
        let notes = text
            .lines()
            .filter_map(|line| serde_json::from_str(line).ok());
        let mut notes: Vec<Note> = notes.collect();
        notes.sort_by_key(|note| note.at);
        Ok(Notes { path, notes })
    }

    pub(super) fn add(&mut self, note: Note) -> Result<(), Failure> {
        let write = |path: &Path| {
            let mut file = OpenOptions::new().create(true).append(true).open(path)?;
            let line = serde_json::to_string(&note).map_err(io::Error::other)?;
            // Start with a newline, in case the previous line is incomplete.
            file.write_all(format!("\n{line}\n").as_bytes())
        };
        write(&self.path).map_err(|error| Failure::file("write", &self.path, &error))?;
        self.notes.push(note);
        Ok(())
    }

    pub(super) fn at(&self, interval: DeliveryInterval) -> Option<&Note> {
        let place = self.notes.binary_search_by_key(&interval, |note| note.at);
        place.ok().map(|place| &self.notes[place])
    }

    /// Simulates the battery's current charge from the recorded setpoints and the measured load and
    /// generation, or their forecasts where readings are missing. Also returns the month's peak
    /// with that battery.
    pub(super) fn simulate(&self, history: &SiteHistory, site: &Site) -> (WattHours, WattHours) {
        let half = WattHours(site.battery.capacity.0 / 2);
        let since = history.now.minus(REPLAY_INTERVALS);
        // Ignore notes that were made for a different battery.
        let known = self.notes.iter().filter(|note| {
            (since..history.now).contains(&note.at) && note.site.battery == site.battery
        });
        let mut held = None;
        let mut drawn = wattle_ordered::Map::new();
        for note in known {
            let expected = |of: Quantiles| WattHours(of.middle as i64);
            let load = history.load.get(note.at);
            let sun = history.sun.as_ref().and_then(|sun| sun.get(note.at));
            let energies = (
                load.unwrap_or_else(|| expected(note.load)),
                sun.unwrap_or_else(|| note.sun.map_or(WattHours::ZERO, expected)),
            );
            let before = held.unwrap_or(note.held);
            let after = *held.insert(note.site.held_after(&note.setpoint, before, energies));
            let energy = match (after.0 - before.0) as f64 {
                gain @ 0.0.. => gain / site.battery.charge_efficiency,
                loss => loss * site.battery.discharge_efficiency,
            };
            drawn.insert(note.at, WattHours(energy as i64));
        }
        let battery = |at| {
            drawn
                .get(&at)
                .copied()
                .or_else(|| history.stored.as_ref()?.get(at))
        };
        (held.unwrap_or(half), history.peak_with(battery))
    }

    /// All notes, in order of time.
    pub(super) fn all(&self) -> &[Note] {
        &self.notes
    }
}
