//! The inputs of corrections. The ledger holds them once the park's edition allows records. Until
//! then they are files in the data directory, named after their hashes.

use tr::tr;
use wattle_client::Client;
use wattle_formats::hash::sha256;
use wattle_formats::keys::SigningKey;
use wattle_formats::record::CORRECTION_BYTES_MAX;
use wattle_office::plan::correction::sequence;

use crate::shared::changes::replacement::{store, takes_records};
use crate::shared::client::park::Park;
use crate::shared::client::records::{CORRECTION_FILE_BYTES_MAX, corrections_directory};
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

/// The extension of a file that has been recorded in the ledger.
const IMPORTED: &str = "imported";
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
    let notes = super::note::Notes::fetch(client, None)?;
    let mut count = 0;
    for hash in sequence(notes.unreversed_notes()) {
        let path = directory.join(format!("{hash}.json"));
        let inputs = path
            .exists()
            .then(|| folder::read_at_most(&path, CORRECTION_FILE_BYTES_MAX));
        let is_valid = |it: &Vec<u8>| it.len() <= CORRECTION_BYTES_MAX && sha256(&[it]) == hash;
        if let Some(inputs) = inputs.transpose()?.filter(is_valid) {
            store(&inputs, client, key, park)?;
            folder::rename(&path, &path.with_extension(IMPORTED))?;
            count += 1;
        }
    }
    if count > 0 {
        inform!(
            "{}",
            tr!(
                "Earlier corrections that are now recorded in the ledger: {}",
                count
            )
        );
    }
    Ok(())
}
