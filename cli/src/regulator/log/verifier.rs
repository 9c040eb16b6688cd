//! `wattle log verifier`: the verifier as one page, for a browser.

use std::path::{Path, PathBuf};

use serde::Serialize;
use tr::tr;
use wattle_formats::hash::{Hash, sha256};
use wattle_words::terminal::line;

use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// The file that was written.
#[derive(Debug, Serialize)]
struct VerifierFile {
    file: PathBuf,
    sha256: Hash,
}

pub(crate) fn run(out: &Path, output: &mut Output<'_>) -> Result<(), Failure> {
    let page = wattle_verifier::file();
    folder::write_new(out, page.as_bytes(), false)?;
    let verifier_file = VerifierFile {
        file: out.to_owned(),
        sha256: sha256(&[page.as_bytes()]),
    };
    output.print(&verifier_file, |writer| {
        let file = verifier_file.file.display();
        line(writer, &tr!("{0}, SHA-256 {1}", file, verifier_file.sha256))
    })?;
    inform!(
        "{}",
        tr!("Open this file in a browser, then select an export and your policy.")
    );
    Ok(())
}
