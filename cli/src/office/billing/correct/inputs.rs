//! The inputs of corrections. The ledger holds them once the park's edition allows records. Until
//! then they are files in the data directory, named after their hashes.

use tr::tr;
use wattle_client::Client;
use wattle_formats::hash::sha256;
use wattle_formats::keys::SigningKey;
use wattle_formats::record::{CORRECTION_BYTES_MAX, RECORD_EDITION, Record};
use wattle_office::plan::correction::sequence;

use crate::client::failure::Failure;
use crate::client::park::Park;
use crate::client::records::{CORRECTION_FILE_BYTES_MAX, corrections_directory};
use crate::client::{folder, review};

/// The extension of a file that has been recorded in the ledger.
const IMPORTED: &str = "imported";
fn takes_records(park: &Park<'_>) -> bool {
    park.status
        .edition
        .is_some_and(|it| it.park >= RECORD_EDITION)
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
        for part in Record::of_correction(inputs) {
            park.submit_plain(key, part)?.check()?;
        }
        return Ok(());
    }
    let path = corrections_directory(park)?.join(format!("{hash}.json"));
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
        folder::create(&corrections_directory(park)?)?;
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
    let directory = corrections_directory(park)?;
    if !directory.is_dir() || !takes_records(park) {
        return Ok(());
    }
    let (notes, mut count) = (super::note::Notes::fetch(client, None)?, 0);
    for hash in sequence(notes.standing()) {
        let path = directory.join(format!("{hash}.json"));
        let inputs = path
            .exists()
            .then(|| folder::read_at_most(&path, CORRECTION_FILE_BYTES_MAX));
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
