//! The framing of write-ahead log records, which distinguishes torn writes from corruption.
//!
//! A record starts at a 512-byte sector boundary and fills whole sectors. The last byte of each
//! sector is a nonzero mark, and files are zero-filled in advance. A sector without its mark was
//! therefore never written: the record is torn, which can happen only to an unacknowledged write. A
//! record with all its marks and a wrong checksum is corrupt.
//!
//! `MAGIC (8) ‖ number (u64) ‖ length (u32) ‖ check of these (4) ‖ checksum (16) ‖ payload`, all
//! little-endian, cut into pieces of 511 bytes with a mark behind each.

use wattle_formats::hash::sha256;

/// The unit that a disk writes atomically.
pub(super) const SECTOR: usize = 512;
const PIECE: usize = SECTOR - 1;
/// Four bits are set, so that a single bit flip cannot make it zero.
const MARK: u8 = 0xa5;
/// The last two digits are the format's version; 0 was the store of sled.
const MAGIC: [u8; 8] = *b"wattle01";
const HEAD: usize = 40;

/// The result of reading a record.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum ReadOutcome {
    /// A whole record.
    Record(Record),
    /// A torn write.
    CutOff,
    /// A completely written record that is corrupt.
    Changed,
    /// A record of another format's version.
    OtherFormat(u32),
}

/// A whole record.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Record {
    /// Records are numbered without a gap, over all files.
    pub(super) number: u64,
    pub(super) payload: Vec<u8>,
    /// Where the next one begins.
    pub(super) end: usize,
}

/// The bytes of a record.
pub(super) fn encode(number: u64, payload: &[u8]) -> Vec<u8> {
    let length = u32::try_from(payload.len()).expect("a round's writes are far below 4 GiB");
    let mut head = [0; HEAD];
    head[..8].copy_from_slice(&MAGIC);
    head[8..16].copy_from_slice(&number.to_le_bytes());
    head[16..20].copy_from_slice(&length.to_le_bytes());
    let check = head_check(&head);
    head[20..24].copy_from_slice(&check);
    head[24..].copy_from_slice(&checksum(number, payload));

    let sectors = (HEAD + payload.len()).div_ceil(PIECE);
    let mut bytes = Vec::with_capacity(sectors * SECTOR);
    let (first, mut rest) = payload.split_at(payload.len().min(PIECE - HEAD));
    bytes.extend(head);
    bytes.extend(first);
    loop {
        bytes.resize(bytes.len().next_multiple_of(SECTOR) - 1, 0);
        bytes.push(MARK);
        if rest.is_empty() {
            return bytes;
        }
        let (piece, after) = rest.split_at(rest.len().min(PIECE));
        bytes.extend(piece);
        rest = after;
    }
}

/// Reads the record at a sector offset.
pub(super) fn read(file: &[u8], place: usize) -> ReadOutcome {
    let Some(first) = sector(file, place).filter(|sector| is_marked(sector)) else {
        return ReadOutcome::CutOff;
    };
    let magic = &first[..8];
    let number = &first[8..16];
    let length = &first[16..20];
    if magic[..6] != MAGIC[..6] || first[20..24] != head_check(first) {
        return ReadOutcome::Changed;
    }
    if magic != MAGIC {
        let digits = std::str::from_utf8(&magic[6..]).unwrap_or_default();
        return digits
            .parse()
            .map_or(ReadOutcome::Changed, ReadOutcome::OtherFormat);
    }
    let number = u64::from_le_bytes(number.try_into().expect("eight bytes"));
    let length = u32::from_le_bytes(length.try_into().expect("four bytes"));
    let length = usize::try_from(length).expect("a length of 32 bits");
    let sectors = (HEAD + length).div_ceil(PIECE);
    let mut content = Vec::with_capacity(sectors.min(file.len() / SECTOR) * PIECE);
    let mut is_changed = false;
    for place in (place..).step_by(SECTOR).take(sectors) {
        let Some(sector) = sector(file, place).filter(|sector| is_marked(sector)) else {
            return ReadOutcome::CutOff;
        };
        is_changed |= sector[PIECE] != MARK;
        content.extend(&sector[..PIECE]);
    }
    content.truncate(HEAD + length);
    let payload = content.split_off(HEAD);
    if is_changed || content[24..] != checksum(number, &payload) {
        return ReadOutcome::Changed;
    }
    ReadOutcome::Record(Record {
        number,
        payload,
        end: place + sectors * SECTOR,
    })
}

/// Whether an intact record follows the invalid one at this offset.
pub(super) fn is_followed(file: &[u8], place: usize) -> bool {
    let behind = (place..file.len()).step_by(SECTOR).skip(1);
    behind
        .filter(|place| file[*place..].starts_with(&MAGIC))
        .any(|place| matches!(read(file, place), ReadOutcome::Record(_)))
}

/// Whether the file is all zeros from this offset on.
pub(super) fn is_unwritten(file: &[u8], place: usize) -> bool {
    let rest = file.get(place..).unwrap_or_default();
    rest.iter().all(|byte| *byte == 0)
}

fn sector(file: &[u8], place: usize) -> Option<&[u8]> {
    file.get(place..place + SECTOR)
}

fn is_marked(sector: &[u8]) -> bool {
    sector[PIECE] != 0
}

fn head_check(head: &[u8]) -> [u8; 4] {
    let hash = sha256(&[&head[..20]]);
    [hash.0[0], hash.0[1], hash.0[2], hash.0[3]]
}

fn checksum(number: u64, payload: &[u8]) -> [u8; 16] {
    let hash = sha256(&[&number.to_le_bytes(), payload]);
    *hash.0.first_chunk().expect("a hash has 32 bytes")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn payload(length: usize) -> Vec<u8> {
        // Runs of zeros as long as sectors, which must not look like what was never written.
        (0..length).map(|at| (at / 700 % 2 * 7) as u8).collect()
    }

    fn intact_record(number: u64, length: usize) -> ReadOutcome {
        ReadOutcome::Record(Record {
            number,
            payload: payload(length),
            end: (HEAD + length).div_ceil(PIECE) * SECTOR,
        })
    }

    #[test]
    fn wal_records_of_every_length_round_trip() {
        for length in [0, 1, 470, 471, 472, 981, 982, 983, 100_000] {
            let mut file = encode(7, &payload(length));
            assert_eq!(read(&file, 0), intact_record(7, length), "{length}");
            file.extend([0; SECTOR]);
            assert_eq!(read(&file, 0), intact_record(7, length));
            assert_eq!(read(&file, file.len() - SECTOR), ReadOutcome::CutOff);
            assert!(is_unwritten(&file, file.len() - SECTOR));
        }
    }

    #[test]
    fn wal_record_with_missing_sectors_is_detected_as_a_torn_write() {
        let whole = encode(3, &payload(5_000));
        let sectors = whole.len() / SECTOR;
        for missing in 1..1 << sectors.min(10) {
            let mut file = whole.clone();
            for sector in (0..sectors).filter(|sector| missing >> sector & 1 == 1) {
                file[sector * SECTOR..][..SECTOR].fill(0);
            }
            assert_eq!(read(&file, 0), ReadOutcome::CutOff, "{missing:b}");
        }
        // A write that ended in the middle of a sector, and a file that did not grow in time.
        for end in 0..whole.len() {
            let mut file = whole.clone();
            file[end..].fill(0);
            assert_eq!(read(&file, 0), ReadOutcome::CutOff, "{end}");
            assert_eq!(read(&whole[..end], 0), ReadOutcome::CutOff, "{end}");
        }
    }

    #[test]
    fn corruption_is_never_mistaken_for_a_torn_write() {
        let whole = encode(3, &payload(2_000));
        let used = HEAD + 2_000 + (HEAD + 2_000) / PIECE;
        for place in (0..used).chain([whole.len() - 1]) {
            for flip in [1, 0x80, 0xff] {
                let mut file = whole.clone();
                file[place] ^= flip;
                let found = read(&file, 0);
                let is_version = (6..8).contains(&place);
                assert!(
                    found == ReadOutcome::Changed || is_version,
                    "{place}: {found:?}"
                );
            }
        }
    }

    #[test]
    fn intact_wal_record_after_a_corrupt_one_is_detected() {
        let mut file = encode(3, &payload(2_000));
        let second = file.len();
        file.extend(encode(4, &payload(10)));
        file.resize(file.len() + 10 * SECTOR, 0);
        assert!(is_followed(&file, 0));
        assert!(!is_followed(&file, second));
        file[second + 45] ^= 1;
        assert!(!is_followed(&file, 0));
    }

    #[test]
    fn newer_format_version_is_reported() {
        let mut file = encode(3, &payload(10));
        file[7] = b'2';
        let check = head_check(&file);
        file[20..24].copy_from_slice(&check);
        assert_eq!(read(&file, 0), ReadOutcome::OtherFormat(2));
    }
}
