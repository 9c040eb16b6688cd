//! The central directory of a ZIP or ZIP64 file (PKWARE APPNOTE, sections 4.3 and 4.5.3).

use std::collections::BTreeMap;
use std::io::{self, BufReader, Read, Seek, SeekFrom};

use crate::ArchiveError;
use crate::limits::{FILES_MAX, INDEX_BYTES_MAX, RATIO_MAX, SMALL_BYTES};

pub(crate) const LOCAL_HEADER: &[u8] = b"PK\x03\x04";
const CENTRAL_HEADER: &[u8] = b"PK\x01\x02";
const END: &[u8] = b"PK\x05\x06";
const END_BYTES: usize = 22;
const END_64: &[u8] = b"PK\x06\x06";
const LOCATOR_64: &[u8] = b"PK\x06\x07";
const LOCATOR_BYTES: usize = 20;

/// The files by their normalized names. Names stay bytes, because Windows uses local code pages.
pub(crate) type Index = BTreeMap<Vec<u8>, Member>;

/// A file in the archive.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Member {
    /// The position of its local header.
    pub(crate) offset: u64,
    pub(crate) packed: u64,
    pub(crate) unpacked: u64,
    pub(crate) crc: u64,
    pub(crate) is_deflated: bool,
}

pub(crate) fn read(file: &mut (impl Read + Seek)) -> Result<Index, ArchiveError> {
    let length = file.seek(SeekFrom::End(0))?;
    let [count, size, offset] = locate(file, length)?;
    if offset.saturating_add(size) > length {
        return Err(ArchiveError::Damaged);
    }
    if count > FILES_MAX || size > INDEX_BYTES_MAX {
        return Err(ArchiveError::TooManyFiles);
    }
    file.seek(SeekFrom::Start(offset))?;
    let mut directory = BufReader::with_capacity(1 << 16, file).take(size);
    let mut index = Index::new();
    let mut seen = 0;
    let mut packed = 0u64;
    let mut unpacked = 0u64;
    while directory.limit() > 0 {
        let (name, member) = member(&mut directory)?;
        seen += 1;
        if seen > FILES_MAX {
            return Err(ArchiveError::TooManyFiles);
        }
        packed = packed.saturating_add(member.packed);
        unpacked = unpacked.saturating_add(member.unpacked);
        if !name.last().is_none_or(is_separator)
            && index.insert(normalized(&name), member).is_some()
        {
            let name = String::from_utf8_lossy(&name).chars().take(200).collect();
            return Err(ArchiveError::Duplicate { name });
        }
    }
    if unpacked > length.saturating_mul(RATIO_MAX).max(SMALL_BYTES) {
        return Err(ArchiveError::Bomb {
            packed: length,
            unpacked,
        });
    }
    // Some archivers let the 16-bit count wrap around instead of switching to ZIP64.
    if packed > offset || (seen != count && seen % 65_536 != count) {
        return Err(ArchiveError::Damaged);
    }
    Ok(index)
}

/// The central directory's number of records, size and position.
fn locate(file: &mut (impl Read + Seek), length: u64) -> Result<[u64; 3], ArchiveError> {
    let tail = length.min((LOCATOR_BYTES + END_BYTES + usize::from(u16::MAX)) as u64);
    file.seek(SeekFrom::Start(length - tail))?;
    let tail = bytes(file, tail)?;
    let Some(at) = tail
        .windows(END_BYTES)
        .rposition(|end| end.starts_with(END))
    else {
        file.rewind()?;
        return Err(if LOCAL_HEADER.starts_with(&bytes(file, length.min(4))?) {
            ArchiveError::Truncated
        } else {
            ArchiveError::NotZip
        });
    };
    let (before, end) = tail.split_at(at);
    let locator = before.last_chunk::<LOCATOR_BYTES>();
    let Some(locator) = locator.filter(|locator| locator.starts_with(LOCATOR_64)) else {
        return Ok([&end[10..12], &end[12..16], &end[16..20]].map(number));
    };
    file.seek(SeekFrom::Start(number(&locator[8..16]).min(length)))?;
    let end = bytes(file, 56)?;
    if end.starts_with(END_64) {
        Ok([&end[32..40], &end[40..48], &end[48..56]].map(number))
    } else {
        Err(ArchiveError::Damaged)
    }
}

fn member(directory: &mut impl Read) -> Result<(Vec<u8>, Member), ArchiveError> {
    let header = bytes(directory, 46)?;
    if !header.starts_with(CENTRAL_HEADER) {
        return Err(ArchiveError::Damaged);
    }
    if header[8] & 1 == 1 {
        return Err(ArchiveError::Encrypted);
    }
    let is_deflated = match number(&header[10..12]) {
        0 => false,
        8 => true,
        method => return Err(ArchiveError::Method { method }),
    };
    let name = bytes(directory, number(&header[28..30]))?;
    let extra = bytes(directory, number(&header[30..32]))?;
    let _comment = bytes(directory, number(&header[32..34]))?;
    let (wide, _) = zip64_field(&extra).unwrap_or_default().as_chunks::<8>();
    let mut wide = wide.iter().map(|bytes| number(bytes));
    let mut value = |field| match number(field) {
        0xffff_ffff => wide.next().ok_or(ArchiveError::Damaged),
        narrow => Ok(narrow),
    };
    let member = Member {
        unpacked: value(&header[24..28])?,
        packed: value(&header[20..24])?,
        offset: value(&header[42..46])?,
        crc: number(&header[16..20]),
        is_deflated,
    };
    Ok((name, member))
}

fn zip64_field(mut extra: &[u8]) -> Option<&[u8]> {
    loop {
        let (head, rest) = extra.split_at_checked(4)?;
        let (data, rest) = rest.split_at_checked(number(&head[2..]).try_into().ok()?)?;
        if number(&head[..2]) == 1 {
            return Some(data);
        }
        extra = rest;
    }
}

/// Windows PowerShell writes backslashes.
fn is_separator(byte: &u8) -> bool {
    b"/\\".contains(byte)
}

/// Normalizes a path, so that each component is preceded by exactly one slash.
pub(crate) fn normalized(name: &[u8]) -> Vec<u8> {
    let parts = name
        .split(is_separator)
        .filter(|part| !matches!(*part, b"" | b"."));
    parts
        .flat_map(|part| b"/".iter().chain(part))
        .copied()
        .collect()
}

/// A little-endian field.
pub(crate) fn number(field: &[u8]) -> u64 {
    field
        .iter()
        .rfold(0, |value, byte| value << 8 | u64::from(*byte))
}

/// The next bytes of a header.
pub(crate) fn bytes(file: &mut impl Read, count: u64) -> Result<Vec<u8>, ArchiveError> {
    let mut bytes = vec![0; count.try_into().map_err(|_| ArchiveError::Damaged)?];
    match file.read_exact(&mut bytes) {
        Ok(()) => Ok(bytes),
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Err(ArchiveError::Damaged),
        Err(error) => Err(error.into()),
    }
}
