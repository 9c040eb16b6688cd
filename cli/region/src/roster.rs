//! The regulator's list of parks, with their pinned policies and sources.

use crate::Error;
use crate::limits::ROSTER_BYTES_MAX;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::str::FromStr;
use tr::tr;
use wattle_client::{Client, given};
use wattle_defaults::province::Province;
use wattle_formats::books::ResaleLimit;
use wattle_formats::hash::sha256;
use wattle_verdict::reports::factors::FactorSet;
use wattle_words::terminal::shortened;
use wattle_words::text::is_invisible;

const DEFAULT_FACTORS: &str = "shanghai-2023";

/// The parks that a regulator monitors.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Roster {
    stall_hours: Option<u32>,
    estimated_percent: Option<u8>,
    /// The name of the emission factors that the regulator publishes with.
    factors: Option<String>,
    /// The allowed markup on the utility's average price, in basis points.
    markup_limit_bp: Option<u32>,
    /// Whether that limit is weighted by each tenant's time of use and demand.
    weighted: Option<bool>,
    /// The province of each park, by its ID.
    #[serde(default)]
    provinces: BTreeMap<String, String>,
    /// In the order of the file.
    #[serde(default, rename = "park")]
    pub parks: Vec<Park>,
}

/// One entry of the roster. The files that it names are read only by its own job.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Park {
    /// Its name in the store and in published tables.
    pub id: String,
    /// The public name, by default the ID.
    #[serde(default)]
    pub name: String,
    /// The district whose totals include it.
    pub district: String,
    /// The pinned trust policy.
    pub policy: PathBuf,
    /// Node addresses, read with the regulator's key.
    #[serde(default)]
    pub nodes: Vec<String>,
    /// File servers that serve an export.
    #[serde(default)]
    pub mirrors: Vec<String>,
    /// Witness addresses.
    #[serde(default)]
    pub witnesses: Vec<String>,
    /// Delivered exports, or directories of them.
    #[serde(default)]
    pub exports: Vec<PathBuf>,
    /// The only CAs to trust for this park's addresses.
    pub ca: Option<PathBuf>,
    /// How long a settlement or month close may be overdue.
    pub stall_hours: Option<u32>,
    /// The estimated share from which the park is reported.
    pub estimated_percent: Option<u8>,
}

/// One of several disjoint parts of a roster. Editing the roster moves no park to another shard.
#[derive(Debug, Clone, Copy)]
pub struct Shard {
    index: u64,
    count: u64,
}

impl Roster {
    /// Reads the parks whose IDs are in `only`, or all parks if it is empty.
    ///
    /// # Errors
    /// If the file is unreadable or invalid, or an ID is not in it.
    pub fn read(path: &Path, only: &[String]) -> Result<Roster, Error> {
        let text =
            given::read_text(path, ROSTER_BYTES_MAX).map_err(|error| Error::access(path, error))?;
        let base = path.parent().unwrap_or(Path::new(""));
        let quick = excerpt(&text, only).and_then(|text| Roster::parse(&text, base, only).ok());
        quick
            .map_or_else(|| Roster::parse(&text, base, only), Ok)
            .map_err(|reason| {
                Error::Input(tr!(
                    "cannot use roster {0}: {1}; see docs/reference/region-store.md",
                    path.display(),
                    shortened(&reason, 300)
                ))
            })
    }

    /// The limit on resale prices that the regulator has set.
    pub fn resale_limit(&self) -> ResaleLimit {
        let usual = ResaleLimit::default();
        ResaleLimit::new(
            self.markup_limit_bp.unwrap_or(usual.markup_bp),
            self.weighted.unwrap_or(usual.is_weighted),
        )
    }

    pub(crate) fn province(&self, id: &str) -> Option<&'static Province> {
        Province::named(self.provinces.get(id)?).ok()
    }

    pub(crate) fn factors(&self) -> Result<FactorSet, Error> {
        let name = self.factors.as_deref().unwrap_or(DEFAULT_FACTORS);
        FactorSet::named(name).map_err(|known| {
            let name = format!("{name:?}");
            let known = known.join(", ");
            Error::Input(tr!(
                "invalid factors {0} in the roster: expected one of {1}",
                name,
                known
            ))
        })
    }

    fn parse(text: &str, base: &Path, only: &[String]) -> Result<Roster, String> {
        let mut roster: Roster = toml::from_str(text).map_err(|error| {
            let before = text.bytes().take(error.span().map_or(0, |span| span.start));
            tr!(
                "line {0}: {1}",
                before.filter(|byte| *byte == b'\n').count() + 1,
                error.message()
            )
        })?;
        roster
            .parks
            .retain(|park| only.is_empty() || only.contains(&park.id));
        let mut ids = BTreeSet::new();
        for park in &mut roster.parks {
            if !ids.insert(park.id.clone()) {
                return Err(tr!("park {0} is listed twice", park.id));
            }
            if park.name.is_empty() {
                park.name.clone_from(&park.id);
            }
            park.stall_hours = park.stall_hours.or(roster.stall_hours);
            park.estimated_percent = park.estimated_percent.or(roster.estimated_percent);
            for path in park
                .exports
                .iter_mut()
                .chain(&mut park.ca)
                .chain([&mut park.policy])
            {
                *path = base.join(&*path);
            }
            park.check()
                .map_err(|reason| format!("{:?}: {reason}", park.id))?;
        }
        for (id, name) in &roster.provinces {
            Province::named(name)
                .map_err(|reason| tr!("invalid province {0}: {1}", format!("{name:?}"), reason))?;
            if only.is_empty() && !ids.contains(id) {
                return Err(tr!("[provinces] names {}, which is not a listed park", id));
            }
        }
        match only.iter().find(|id| !ids.contains(*id)) {
            Some(id) => Err(tr!("park {0} is not listed", id)),
            None if ids.is_empty() => Err(tr!("it has no [[park]] entry")),
            None => Ok(roster),
        }
    }
}

/// The defaults and the entries that mention one of `ids`, so that 15,000 separate jobs do not
/// each parse 15,000 entries. A multi-line string could hide a table header.
fn excerpt(text: &str, ids: &[String]) -> Option<String> {
    const HEADER: &str = "\n[[park]]";
    if ids.is_empty() || text.contains("\"\"\"") || text.contains(&"'".repeat(3)) {
        return None;
    }
    let mut blocks = text.split(HEADER);
    let mut kept = vec![blocks.next()?];
    kept.extend(blocks.filter(|block| ids.iter().any(|id| block.contains(id))));
    Some(kept.join(HEADER))
}

impl Park {
    fn check(&self) -> Result<(), String> {
        let is_allowed = |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_');
        if !(1..=64).contains(&self.id.len())
            || !self.id.bytes().all(is_allowed)
            || self.id.starts_with('-')
        {
            return Err(tr!(
                "id must be 1 to 64 characters of a-z, 0-9, '_' and '-', not starting with '-'"
            ));
        }
        for (field, text) in [("name", &self.name), ("district", &self.district)] {
            if text.trim().is_empty()
                || text.chars().count() > 80
                || text.chars().any(|it| it.is_control() || is_invisible(it))
            {
                return Err(tr!("{0} must be 1 to 80 printable characters", field));
            }
        }
        if self
            .estimated_percent
            .is_some_and(|percent| !(1..=100).contains(&percent))
        {
            return Err(tr!("estimated_percent must be 1 to 100"));
        }
        let mut urls = self
            .nodes
            .iter()
            .chain(&self.mirrors)
            .chain(&self.witnesses);
        match urls.find(|url| Client::new(std::slice::from_ref(url)).is_err()) {
            Some(url) => Err(tr!("{0} is not an http:// or https:// address", url)),
            None => Ok(()),
        }
    }
}

impl Shard {
    /// Whether the park with this ID belongs to the shard.
    pub fn contains(self, id: &str) -> bool {
        let hash = sha256(&[id.as_bytes()]).0;
        u64::from_be_bytes(*hash.first_chunk().expect("a hash has 32 bytes")) % self.count
            == self.index
    }
}

impl FromStr for Shard {
    type Err = String;

    fn from_str(text: &str) -> Result<Shard, String> {
        let parse = |(index, count): (&str, &str)| {
            Some(Shard {
                index: index.parse().ok()?,
                count: count.parse().ok()?,
            })
        };
        let shard = text
            .split_once('/')
            .and_then(parse)
            .filter(|shard| shard.index < shard.count);
        shard.ok_or_else(|| tr!("expected I/N with I from 0 to N-1, such as 0/4"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(id: &str) -> String {
        format!("[[park]]\nid = '{id}'\ndistrict = '浦东'\npolicy = 'policy'\n")
    }

    #[test]
    fn roster_excerpt_contains_only_the_selected_park_and_the_defaults() {
        let entries: String = (0..15_000)
            .map(|number| entry(&format!("p{number:05}")))
            .collect();
        let only = ["p07000".to_owned()];
        let text = excerpt(&format!("stall_hours = 7\n{entries}"), &only).unwrap();
        assert!(text.len() < 100);
        let park = &Roster::parse(&text, Path::new("/etc"), &only)
            .unwrap()
            .parks[0];
        assert_eq!((&*park.name, park.stall_hours), ("p07000", Some(7)));
        assert_eq!(park.policy, Path::new("/etc/policy"));
    }

    #[test]
    fn invalid_roster_entries_are_rejected() {
        let with = |line| entry("a") + line;
        assert!(Roster::parse(&with(""), Path::new(""), &[]).is_ok());
        for text in [
            String::new(),
            entry("../a"),
            entry(""),
            entry("a").repeat(2),
            with("node = []"),
            with("nodes = ['a:1']"),
            with("estimated_percent = 101"),
            with("[provinces]\na = 'atlantis'"),
            with("[provinces]\nb = '山东'"),
            with("name = \"a\\nb\""),
        ] {
            assert!(Roster::parse(&text, Path::new(""), &[]).is_err(), "{text}");
        }
    }
}
