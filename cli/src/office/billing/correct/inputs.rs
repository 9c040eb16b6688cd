//! The inputs of corrections. The ledger holds them once the park's edition allows records. Until
//! then they are files in the data directory, named after their hashes.

use std::collections::BTreeMap;
use std::path::PathBuf;

use tr::tr;
use wattle_client::Client;
use wattle_client::api::ClosedMonth;
use wattle_formats::bill::Note;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::keys::SigningKey;
use wattle_formats::record::{CORRECTION_BYTES_MAX, RECORD_EDITION, Record};
use wattle_office::plan::correction::{Correction, sequence};

use crate::client::failure::Failure;
use crate::client::park::Park;
use crate::client::{folder, review};

const DIRECTORY: &str = "corrections";
/// The extension of a file that has been recorded in the ledger.
const IMPORTED: &str = "imported";
/// The limit of earlier versions.
const FILE_BYTES_MAX: u64 = 64 << 20;

/// Looks up the inputs with a hash.
type Lookup<'a> = &'a mut dyn FnMut(Hash) -> Result<Option<Vec<u8>>, Failure>;

/// The corrections behind some notes, oldest first.
#[derive(Default)]
pub(super) struct Earlier {
    pub(super) corrections: Vec<Correction>,
    pub(super) evidence: Vec<Hash>,
}

impl Earlier {
    /// Those that a new correction builds on: the ones with notes in its months, and so on for
    /// theirs. If it repeats the latest, that one is left out.
    pub(super) fn load(
        (new, own): (&Correction, Hash),
        (notes, months): (&[&Note], &[ClosedMonth]),
        lookup: Lookup<'_>,
    ) -> Result<Earlier, Failure> {
        let (mut start, mut cache) = (new.from(), BTreeMap::new());
        loop {
            let first = months.iter().find(|it| start <= it.last).map(|it| it.month);
            let later = notes
                .iter()
                .filter(|it| first.is_some_and(|first| first <= it.month));
            let mut hashes = sequence(later.copied());
            hashes.pop_if(|last| *last == own);
            let earlier = Earlier::of(hashes, &mut |hash| match cache.get(&hash) {
                Some(inputs) => Ok(Option::clone(inputs)),
                None => Ok(cache.entry(hash).or_insert(lookup(hash)?).clone()),
            })?;
            match earlier.corrections.iter().map(Correction::from).min() {
                Some(from) if from < start => start = from,
                _ => return Ok(earlier),
            }
        }
    }

    /// Those with these hashes. Manual notes have hashes without inputs.
    pub(super) fn of(hashes: Vec<Hash>, lookup: Lookup<'_>) -> Result<Earlier, Failure> {
        let mut earlier = Earlier::default();
        for hash in hashes {
            let inputs = lookup(hash)?.filter(|bytes| sha256(&[bytes]) == hash);
            if let Some(correction) = inputs.and_then(|it| serde_json::from_slice(&it).ok()) {
                earlier.corrections.push(correction);
                earlier.evidence.push(hash);
            }
        }
        Ok(earlier)
    }
}

pub(super) fn directory(park: &Park<'_>) -> Result<PathBuf, Failure> {
    Ok(park.settings.data_dir()?.join(DIRECTORY))
}

fn takes_records(park: &Park<'_>) -> bool {
    park.status
        .edition
        .is_some_and(|it| it.park >= RECORD_EDITION)
}

pub(super) fn fetch(
    hash: Hash,
    client: &Client,
    park: &Park<'_>,
) -> Result<Option<Vec<u8>>, Failure> {
    let path = directory(park)?.join(format!("{hash}.json"));
    match client.correction_inputs(hash)? {
        None if path.exists() => folder::read_at_most(&path, FILE_BYTES_MAX).map(Some),
        recorded => Ok(recorded),
    }
}

pub(super) fn store(
    inputs: &[u8],
    client: &Client,
    key: &SigningKey,
    park: &Park<'_>,
) -> Result<(), Failure> {
    let hash = sha256(&[inputs]);
    if takes_records(park) && inputs.len() <= CORRECTION_BYTES_MAX {
        if client.correction_inputs(hash)?.is_some() {
            return Ok(());
        }
        let last = review::sign_all(Record::of_correction(inputs), key, park)?;
        return last.map_or(Ok(()), |last| last.check());
    }
    let path = directory(park)?.join(format!("{hash}.json"));
    review::warn(&match takes_records(park) {
        true => tr!(
            "the inputs are too large for the ledger, so back up {}",
            path.display()
        ),
        false => tr!(
            "the ledger takes the inputs only after wattle node finish-upgrade, so back up {}",
            path.display()
        ),
    });
    if !path.exists() {
        folder::create(&directory(park)?)?;
        folder::write_new(&path, inputs, true)?;
    }
    Ok(())
}

/// Records the files that some note cites, and marks them as imported.
pub(in super::super) fn import_directory(
    client: &Client,
    key: &SigningKey,
    park: &Park<'_>,
) -> Result<(), Failure> {
    let directory = directory(park)?;
    if !directory.is_dir() || !takes_records(park) {
        return Ok(());
    }
    let (notes, mut count) = (super::note::Notes::fetch(client, None)?, 0);
    for hash in sequence(notes.standing()) {
        let path = directory.join(format!("{hash}.json"));
        let inputs = path
            .exists()
            .then(|| folder::read_at_most(&path, FILE_BYTES_MAX));
        let is_valid = |it: &Vec<u8>| it.len() <= CORRECTION_BYTES_MAX && sha256(&[it]) == hash;
        if let Some(inputs) = inputs.transpose()?.filter(is_valid) {
            store(&inputs, client, key, park)?;
            std::fs::rename(&path, path.with_extension(IMPORTED))
                .map_err(|error| Failure::file("rename", &path, &error))?;
            count += 1;
        }
    }
    if count > 0 {
        eprintln!(
            "{}",
            tr!(
                "Earlier corrections that are now recorded in the ledger: {}",
                count
            )
        );
    }
    Ok(())
}
