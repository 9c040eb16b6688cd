//! The blank reading sheet of `wattle metering list`.

use std::path::Path;

use wattle_client::api::Registry;
use wattle_office::readings::sheet;

use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::client::records::with_records;
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// Writes a reading sheet.
pub(super) fn write_sheet(
    path: &Path,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let sheet = with_records(park, registry, &park.key(REGISTRAR_KEY)?, |records| {
        sheet::blank(park.office(registry), records)
    })?;
    folder::write_sheet(path, &sheet)?;
    let meters = sheet.rows.len();
    output.print(
        &serde_json::json!({ "file": path, "meters": meters }),
        |writer| {
            let text = tr::tr!("Wrote {0} with {1} meter(s).", path.display(), meters);
            writeln!(writer, "{text}")
        },
    )
}
