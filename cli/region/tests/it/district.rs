//! A store as `region sync` leaves it, and readers of the published files.

use std::collections::BTreeMap;
use std::path::PathBuf;

use parquet::file::reader::SerializedFileReader;
use parquet::record::Field;
use serde_json::{Value, json};
use wattle_formats::entry::Entry;
use wattle_formats::hash::sha256;
use wattle_region::Error;
use wattle_region::collect::Collector;
use wattle_region::manifest::{Manifest, Object};
use wattle_region::publish::{Options, Published, publish};
use wattle_region::roster::{self, Roster};
use wattle_region::store::Store;
use wattle_state::ledger::Ledger;

use super::park::{Park, START};

pub(super) struct District {
    pub(super) roster: Roster,
    pub(super) store: Store,
    pub(super) out: Store,
    pub(super) options: Options,
    scratch: tempfile::TempDir,
}

impl District {
    /// The parks get the IDs `p0`, `p1` and so on, in the district `east`.
    pub(super) fn of(parks: &[&Park]) -> District {
        let scratch = tempfile::tempdir().unwrap();
        let [store, out] = ["store", "out"]
            .map(|name| Store::open(scratch.path().join(name).to_str().unwrap()).unwrap());
        let options = Options {
            now: START.plus(96).start(),
            title: None,
            protects_producers: false,
        };
        let mut district = District {
            roster: toml::from_str("").unwrap(),
            store,
            out,
            options,
            scratch,
        };
        for park in parks {
            let id = district.list();
            district.sync(&id, park, &park.driver.ledger);
        }
        district
    }

    /// Adds a park to the roster only.
    pub(super) fn list(&mut self) -> String {
        let id = format!("p{}", self.roster.parks.len());
        self.roster.parks.push(roster::Park {
            id: id.clone(),
            name: id.clone(),
            district: "east".into(),
            ..Default::default()
        });
        id
    }

    pub(super) fn edit(&self, id: &str, change: impl FnOnce(&mut Manifest)) {
        let mut manifest = Manifest::load(&self.store, id).unwrap().unwrap_or_default();
        (manifest.format, manifest.checked_at) = (1, self.options.now);
        change(&mut manifest);
        self.store
            .put(
                &format!("parks/{id}/manifest.json"),
                &serde_json::to_vec(&manifest).unwrap(),
            )
            .unwrap();
    }

    /// Collects the entries after the last call, up to `ledger`.
    pub(super) fn sync(&self, id: &str, park: &Park, ledger: &Ledger) {
        let put = |name: &str, bytes: &[u8]| {
            let key = format!("parks/{id}/{name}");
            self.store.put(&key, bytes).unwrap();
            Object {
                key,
                bytes: bytes.len() as u64,
                sha256: sha256(&[bytes]),
            }
        };
        self.edit(id, |manifest| {
            let carry = manifest
                .collector
                .as_ref()
                .map(|it| it.read(&self.store).unwrap());
            let mut collector =
                carry.map_or_else(Collector::new, |it| Collector::resume(&it).unwrap());
            for index in manifest.size..ledger.size() {
                let leaf = &park.driver.leaves[index as usize];
                collector.entry(index, leaf, &Entry::decode(leaf).unwrap());
            }
            let increment = collector.finish(ledger).unwrap();
            (manifest.size, manifest.root) = (ledger.size(), Some(ledger.root()));
            manifest.head = Some(ledger.checkpoint().text());
            manifest.collector = Some(put("carry", &increment.carry));
            for (name, bytes) in increment.parts {
                manifest.parts.insert(name.clone(), put(&name, &bytes));
            }
        });
    }

    pub(super) fn publish(&self) -> Result<Published, Error> {
        publish(&self.roster, &self.store, &self.out, &self.options)
    }

    /// Publishes, and reads `summary.json`.
    pub(super) fn summary(&self) -> Value {
        self.publish().unwrap();
        serde_json::from_slice(&self.out.get("summary.json").unwrap().unwrap()).unwrap()
    }

    pub(super) fn path(&self, key: &str) -> PathBuf {
        self.scratch.path().join("out").join(key)
    }

    pub(super) fn files(&self) -> BTreeMap<String, Vec<u8>> {
        let keys = self.out.list("").unwrap().into_iter();
        keys.map(|key| (key.clone(), self.out.get(&key).unwrap().unwrap()))
            .collect()
    }

    /// The rows of all Parquet files below a prefix.
    pub(super) fn rows(&self, prefix: &str) -> Vec<Value> {
        let value = |(name, field): (String, Field)| match field {
            Field::Decimal(it) => (
                name,
                json!(i128::from_be_bytes(it.data().try_into().unwrap())),
            ),
            other => (
                name,
                serde_json::from_str(&other.to_string()).unwrap_or(json!(other.to_string())),
            ),
        };
        let keys = self
            .out
            .list(prefix)
            .unwrap()
            .into_iter()
            .filter(|key| key.ends_with(".parquet"));
        keys.flat_map(|key| SerializedFileReader::try_from(self.path(&key).as_path()).unwrap())
            .map(|row| row.unwrap().into_columns().into_iter().map(value).collect())
            .collect()
    }
}

/// Compares only the keys of `expected`.
#[track_caller]
pub(super) fn assert_has(found: &Value, expected: Value) {
    for (key, value) in expected.as_object().unwrap() {
        assert_eq!(found.get(key), Some(value), "{key} in {found}");
    }
}
