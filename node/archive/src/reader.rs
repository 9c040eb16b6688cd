//! An untrusted ZIP file as the source of an export.

use std::io::{self, BufReader, Read, Seek, SeekFrom};
use std::sync::{Mutex, PoisonError};

use flate2::Crc;
use flate2::bufread::DeflateDecoder;
use wattle_formats::export::Source;
use wattle_words::message;

use crate::ArchiveError;
use crate::index::{self, Index, LOCAL_HEADER, Member, bytes, normalized, number};

/// An export in a ZIP file. Only the index and the file being read are in memory.
#[derive(Debug)]
pub struct Archive<R> {
    file: Mutex<R>,
    index: Index,
    /// The directory that contains `checkpoint`, with a final slash. Other files are ignored.
    root: Vec<u8>,
}

impl<R: Read + Seek> Archive<R> {
    /// Reads the index and finds the export, which may be in a subdirectory.
    ///
    /// # Errors
    /// [`ArchiveError`].
    pub fn new(mut file: R) -> Result<Archive<R>, ArchiveError> {
        let index = index::read(&mut file)?;
        let roots = index
            .keys()
            .filter_map(|name| name.strip_suffix(b"checkpoint"));
        let mut roots = roots.filter(|root| root.ends_with(b"/"));
        let root = roots.clone().min_by_key(|root| root.len());
        let root = root.ok_or(ArchiveError::NoExport)?.to_vec();
        if roots.any(|other| !other.starts_with(&root)) {
            return Err(ArchiveError::SeveralExports);
        }
        Ok(Archive {
            file: Mutex::new(file),
            index,
            root,
        })
    }

    /// Reads the index of a file whose paths start at the top, and that may have no `checkpoint`.
    ///
    /// # Errors
    /// [`ArchiveError`].
    pub fn at_top(mut file: R) -> Result<Archive<R>, ArchiveError> {
        Ok(Archive {
            index: index::read(&mut file)?,
            file: Mutex::new(file),
            root: b"/".to_vec(),
        })
    }

    fn unpack(&self, name: &[u8], member: &Member) -> Result<Vec<u8>, ArchiveError> {
        let mut file = self.file.lock().unwrap_or_else(PoisonError::into_inner);
        file.seek(SeekFrom::Start(member.offset))?;
        // Reads are expensive in a browser, so one should cover the header and the data.
        let capacity = member.packed.min(1 << 20) as usize + 512;
        let mut file = BufReader::with_capacity(capacity, &mut *file);
        let header = bytes(&mut file, 30)?;
        let local_name = bytes(&mut file, number(&header[26..28]))?;
        let _extra = bytes(&mut file, number(&header[28..30]))?;
        if !header.starts_with(LOCAL_HEADER) || normalized(&local_name) != name {
            return Err(ArchiveError::Damaged);
        }
        let packed = file.take(member.packed);
        let limit = member.unpacked.saturating_add(1);
        let mut content = Vec::new();
        if member.is_deflated {
            DeflateDecoder::new(packed)
                .take(limit)
                .read_to_end(&mut content)?;
        } else {
            packed.take(limit).read_to_end(&mut content)?;
        };
        let mut crc = Crc::new();
        crc.update(&content);
        if (content.len() as u64, u64::from(crc.sum())) == (member.unpacked, member.crc) {
            Ok(content)
        } else {
            Err(ArchiveError::Damaged)
        }
    }
}

impl<R: Read + Seek> Source for Archive<R> {
    fn read(&self, path: &str, bytes_max: usize) -> io::Result<Option<Vec<u8>>> {
        let name = [&self.root, path.as_bytes()].concat();
        let Some(member) = self.index.get(&name) else {
            return Ok(None);
        };
        let invalid = |reason: String| Err(io::Error::new(io::ErrorKind::InvalidData, reason));
        if member.unpacked > bytes_max as u64 {
            return invalid(message!("archive.too-large", member.unpacked, bytes_max));
        }
        match self.unpack(&name, member) {
            Ok(content) => Ok(Some(content)),
            Err(ArchiveError::Io(error)) if error.raw_os_error().is_some() => Err(error),
            Err(_) => invalid(message!("archive.corrupt")),
        }
    }

    fn list(&self) -> io::Result<Vec<String>> {
        let paths = self
            .index
            .keys()
            .filter_map(|name| name.strip_prefix(&self.root[..]));
        let paths = paths.filter(|path| !path.starts_with(b"__MACOSX/"));
        Ok(paths
            .map(|path| String::from_utf8_lossy(path).into_owned())
            .collect())
    }
}
