//! Reads every park's manifest and summary from the store, and joins their assets.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use bincode::Decode;
use serde::de::DeserializeOwned;
use tr::tr;
use wattle_defaults::province::Province;
use wattle_formats::books::{Observed, ParkFigures};
use wattle_market::interval::{LocalMonth, Timestamp};
use wattle_ordered::Set;
use wattle_verdict::reports::factors::FactorSet;

use crate::Error;
use crate::claims::{Asset, Finding, Inventory, join};
use crate::collect::checks::{CHECKS, ParkChecks, READ_MONTHS};
use crate::collect::figures::{
    ACCOUNTS, Accounts, Head, IMPORTS, Imports, SUMMARY, Summary, WITHHELD, WithheldMonths, unpack,
};
use crate::limits::TRANSFERS_MAX;
use crate::manifest::{Manifest, Object};
use crate::roster::{self, Roster};
use crate::status::Status;
use crate::store::Store;

pub(crate) struct Survey {
    /// Sorted by ID, so that the roster's order does not affect the output.
    pub(crate) parks: Vec<Park>,
    pub(crate) findings: Vec<Finding>,
    pub(crate) damaged: Vec<Error>,
    pub(crate) factors: FactorSet,
}

#[derive(Default)]
pub(crate) struct Park {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) district: String,
    pub(crate) province: Option<&'static Province>,
    /// The emission factor that the park itself applies, in mg/kWh.
    pub(crate) own_factor_mg: Option<i128>,
    /// The result and time of the last sync.
    pub(crate) checked: Option<(Status, Timestamp)>,
    pub(crate) head: Option<Head>,
    pub(crate) checkpoint: Option<String>,
    /// Without its assets.
    pub(crate) summary: Option<Summary>,
    summary_part: Option<Object>,
    pub(crate) withheld: WithheldMonths,
    /// Each month's import in Wh, and its CO₂ in micrograms.
    pub(crate) imports: BTreeMap<LocalMonth, [Observed<i128>; 2]>,
    /// Missing until a store of version 0.2 is synced again.
    pub(crate) checks: Option<ParkChecks>,
    /// The months whose energy is given by registers at their ends.
    pub(crate) read_months: Vec<LocalMonth>,
    /// The intervals of each month of the summary.
    pub(crate) month_parts: Vec<Object>,
    /// Whether another roster entry represents the same ledger.
    pub(crate) is_duplicate: bool,
    /// Its assets that another park also claims.
    pub(crate) contested: Vec<Asset>,
    repeated_plants: Option<Finding>,
    pub(crate) claims: usize,
    pub(crate) leads: usize,
}

impl Survey {
    pub(crate) fn read(roster: &Roster, store: &Store) -> Result<Survey, Error> {
        let mut listed: Vec<_> = roster.parks.iter().collect();
        listed.sort_by_key(|park| &park.id);
        let marks = Mutex::new(Vec::new());
        let factors = roster.factors()?;
        let read = concurrently(&listed, |index, listed| {
            let mut park = Park::listed(listed);
            park.province = roster.province(&park.id);
            match park.load(store, &park.factors(&factors)) {
                Ok(assets) => {
                    let own = join::marks(index, &assets);
                    marks.lock().expect("no reader panics").extend(own);
                    park.repeated_plants = join::repeated_plants(index, &assets);
                    Ok((park, None))
                }
                Err(error @ (Error::Damaged(_) | Error::Manifest(_))) => Ok((park, Some(error))),
                Err(error) => Err(error),
            }
        })?;
        let (mut parks, damaged): (Vec<Park>, Vec<_>) = read.into_iter().unzip();
        let mut damaged: Vec<Error> = damaged.into_iter().flatten().collect();
        if parks.iter().all(|park| park.checked.is_none()) {
            return Err(damaged.pop().unwrap_or(Error::Input(tr!(
                "the store has none of the roster's parks; check --store, or run: wattle region \
                 sync --roster FILE --store LOCATION"
            ))));
        }
        mark_duplicates(&mut parks);
        let mut marks = marks.into_inner().expect("no reader panics");
        marks.retain(|mark| !parks[join::park_of(*mark)].is_duplicate);
        let shared = join::duplicate_marks(marks);
        let involved: Set<usize> = shared.iter().copied().map(join::park_of).collect();
        let candidates = concurrently(&parks, |index, park| match &park.summary_part {
            Some(part) if involved.contains(&index) => Ok(join::candidates(
                index,
                &read_part::<Summary>(part, store)?.assets,
                &shared,
            )),
            _ => Ok(Vec::new()),
        })?;
        let mut findings = join::findings(candidates.into_iter().flatten().collect());
        for park in parks.iter_mut().filter(|park| !park.is_duplicate) {
            let number = findings.len() + 1;
            findings.extend(
                park.repeated_plants
                    .take()
                    .map(|own| Finding { number, ..own }),
            );
        }
        for finding in &findings {
            let is_lead = finding.kind.is_lead();
            for &park in &finding.parks {
                parks[park].leads += usize::from(is_lead);
                parks[park].claims += usize::from(!is_lead);
            }
            for party in finding.parties.iter().filter(|_| !is_lead) {
                parks[party.park].contested.push(party.asset.clone());
            }
        }
        Ok(Survey {
            parks,
            findings,
            damaged,
            factors,
        })
    }

    pub(crate) fn summaries(&self) -> impl Iterator<Item = &Summary> {
        self.parks.iter().filter_map(|park| park.summary.as_ref())
    }

    pub(crate) fn inventory(&self) -> Inventory {
        let mut total = Inventory::default();
        self.summaries()
            .for_each(|summary| total += summary.inventory);
        total
    }

    pub(crate) fn ids(&self, finding: &Finding) -> Vec<String> {
        finding
            .parks
            .iter()
            .map(|park| self.parks[*park].id.clone())
            .collect()
    }
}

impl Park {
    fn listed(park: &roster::Park) -> Park {
        Park {
            id: park.id.clone(),
            name: park.name.clone(),
            district: park.district.clone(),
            ..Park::default()
        }
    }

    fn load(&mut self, store: &Store, factors: &FactorSet) -> Result<Vec<Asset>, Error> {
        let Some(mut manifest) = Manifest::load(store, &self.id)? else {
            return Ok(Vec::new());
        };
        self.checked = Some((manifest.status(), manifest.checked_at));
        self.head = manifest.root.map(|root| Head {
            tree_size: manifest.size,
            root,
        });
        self.checkpoint = manifest.head;
        let Some(part) = manifest.parts.remove(SUMMARY) else {
            return Ok(Vec::new());
        };
        let mut summary: Summary = read_part(&part, store)?;
        let months = summary
            .months
            .iter()
            .map(|month| manifest.parts.remove(&month.name.to_string()));
        let months = months
            .collect::<Option<_>>()
            .filter(|_| Some(summary.head) == self.head);
        self.month_parts = months.ok_or_else(|| Error::Damaged(part.key.clone()))?;
        if let Some(imports) = manifest.parts.get(IMPORTS) {
            for (month, import) in read_part::<Imports>(imports, store)? {
                let figures = ParkFigures::of_import(import, factors.location_mg.into());
                self.imports
                    .insert(month, [figures.imported, figures.co2_ug]);
            }
        } else if let Some(withheld) = manifest.parts.get(WITHHELD) {
            self.withheld = read_part(withheld, store)?;
        }
        if let Some(accounts) = manifest.parts.get(ACCOUNTS) {
            let accounts: Accounts = read_part(accounts, store)?;
            (self.withheld, self.own_factor_mg) = (accounts.withheld, accounts.factor_mg);
        }
        if let Some(read) = manifest.parts.get(READ_MONTHS) {
            self.read_months = read_part(read, store)?;
        }
        self.checks = manifest
            .parts
            .get(CHECKS)
            .map(|part| read_part(part, store))
            .transpose()?;
        summary
            .months
            .iter_mut()
            .for_each(|month| month.sums.weigh(factors));
        let assets = std::mem::take(&mut summary.assets);
        (self.summary, self.summary_part) = (Some(summary), Some(part));
        Ok(assets)
    }

    /// The roster's `common` factors, with the location-based one of the park's province.
    pub(crate) fn factors(&self, common: &FactorSet) -> FactorSet {
        let mut own = common.clone();
        let stated = self.province.map(|it| it.factor().milligrams_per_kwh);
        own.location_mg = stated.unwrap_or(common.location_mg);
        own
    }

    pub(crate) fn offset(&self) -> i16 {
        self.summary.as_ref().map_or(0, |summary| summary.offset)
    }
}

/// A ledger that is listed twice counts once. A failed verification wins, and then the longer log.
fn mark_duplicates(parks: &mut [Park]) {
    let mut ranked: Vec<&mut Park> = parks.iter_mut().collect();
    ranked.sort_by_key(|park| {
        let has_failed = matches!(park.checked, Some((Status::Invalid | Status::SplitView, _)));
        std::cmp::Reverse((has_failed, park.head.map(|head| head.tree_size)))
    });
    let mut ledgers = Set::new();
    for park in ranked {
        park.is_duplicate = park
            .summary
            .take_if(|summary| !ledgers.insert(summary.ledger))
            .is_some();
    }
}

pub(crate) fn read_part<T: Decode<()>>(part: &Object, store: &Store) -> Result<T, Error> {
    unpack(&part.read(store)?).map_err(|_| Error::Damaged(part.key.clone()))
}

pub(crate) fn read_json_part<T: DeserializeOwned>(
    part: &Object,
    store: &Store,
) -> Result<T, Error> {
    let json: Vec<u8> = read_part(part, store)?;
    serde_json::from_slice(&json).map_err(|_| Error::Damaged(part.key.clone()))
}

/// Overlaps storage latency. Results keep the order of `items`, and an error stops further work.
pub(crate) fn concurrently<T: Sync, R: Send>(
    items: &[T],
    work: impl Fn(usize, &T) -> Result<R, Error> + Sync,
) -> Result<Vec<R>, Error> {
    let next = AtomicUsize::new(0);
    let worker = || {
        let mut done = Vec::new();
        loop {
            let index = next.fetch_add(1, Ordering::Relaxed);
            let Some(item) = items.get(index) else {
                return done;
            };
            let result =
                work(index, item).inspect_err(|_| next.store(items.len(), Ordering::Relaxed));
            done.push((index, result));
        }
    };
    let mut done: Vec<_> = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..TRANSFERS_MAX.min(items.len()))
            .map(|_| scope.spawn(worker))
            .collect();
        workers
            .into_iter()
            .flat_map(|it| it.join().expect("no worker panics"))
            .collect()
    });
    done.sort_unstable_by_key(|(index, _)| *index);
    done.into_iter().map(|(_, result)| result).collect()
}
