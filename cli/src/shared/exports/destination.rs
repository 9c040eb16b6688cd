//! A new export, as a directory or a ZIP file, which appears complete or not at all.

use std::fs::{self, File};
use std::io::{self, BufWriter, Write as _};
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_archive::Writer;
use wattle_client::retrying;

use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

/// Whether an output path asks for a ZIP file.
pub(crate) fn is_zip(path: &Path) -> bool {
    !path.is_dir()
        && path
            .extension()
            .is_some_and(|end| end.eq_ignore_ascii_case("zip"))
}

/// An output that has a temporary name until it is finished, and is removed otherwise.
pub(crate) struct Destination {
    place: PathBuf,
    partial: PathBuf,
    zip: Option<Writer<BufWriter<File>>>,
    files: u64,
    bytes: u64,
}

impl Destination {
    pub(crate) fn create(place: &Path) -> Result<Destination, Failure> {
        let name = place.file_name().ok_or_else(|| {
            Failure::usage(
                tr!("invalid directory name {}", place.display()),
                tr!("specify a new directory with --out"),
            )
        })?;
        folder::must_be_absent(place, tr!("choose another --out"))?;
        let mut name = name.to_owned();
        name.push(format!(".partial-{}", std::process::id()));
        let partial = place.with_file_name(name);
        let zip = if is_zip(place) {
            let file = folder::create_private(&partial);
            let file = file.map_err(|error| Failure::file("write", place, &error))?;
            Some(Writer::new(BufWriter::new(file)))
        } else {
            folder::create(&partial)?;
            None
        };
        Ok(Destination {
            place: place.to_owned(),
            partial,
            zip,
            files: 0,
            bytes: 0,
        })
    }

    pub(crate) fn path(&self) -> &Path {
        &self.place
    }

    pub(crate) fn file(&mut self, path: &str, bytes: &[u8]) -> io::Result<()> {
        self.files += 1;
        self.bytes += bytes.len() as u64;
        if let Some(zip) = &mut self.zip {
            return zip.file(path, bytes);
        }
        let mut file = folder::create_private(&self.partial.join(path))?;
        file.write_all(bytes)?;
        file.sync_all()
    }

    /// Returns the number of files, and the bytes that they take on disk.
    pub(crate) fn finish(mut self) -> Result<(u64, u64), Failure> {
        let mut finish = || {
            if let Some(zip) = self.zip.take() {
                let file = zip.finish()?.into_inner()?;
                file.sync_all()?;
                self.bytes = file.metadata()?.len();
            }
            retrying::rename(&self.partial, &self.place)
        };
        finish().map_err(|error| Failure::file("write", &self.place, &error))?;
        Ok((self.files, self.bytes))
    }
}

impl Drop for Destination {
    fn drop(&mut self) {
        let _ = retrying::remove_file(&self.partial).or_else(|_| fs::remove_dir_all(&self.partial));
    }
}
