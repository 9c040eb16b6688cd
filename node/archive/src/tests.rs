use std::io::{Cursor, ErrorKind, Write as _};

use wattle_formats::export::Source as _;
use zip::write::SimpleFileOptions;

use super::*;

const CONTENT: [u8; 500] = [7; 500];

fn packed(names: &[&str]) -> Vec<u8> {
    let mut writer = Writer::new(Vec::new());
    for name in names {
        writer.file(name, &CONTENT).unwrap();
    }
    writer.finish().unwrap()
}

fn open(bytes: &[u8]) -> Result<Archive<Cursor<&[u8]>>, ArchiveError> {
    Archive::new(Cursor::new(bytes))
}

/// An archive with other bytes at an offset of its central header.
fn patched(offset: usize, value: &[u8]) -> Vec<u8> {
    let mut bytes = packed(&["checkpoint"]);
    let header = bytes.windows(4).position(|it| it == b"PK\x01\x02").unwrap();
    bytes[header + offset..][..value.len()].copy_from_slice(value);
    bytes
}

#[test]
fn the_export_is_found_in_the_layouts_of_common_archivers() {
    for names in [
        ["checkpoint", "tile/0/000", "__MACOSX/._checkpoint"],
        ["./checkpoint", "./tile/0/000", "./tile/"],
        [
            "园区/checkpoint",
            "园区/tile/0/000",
            "__MACOSX/园区/._checkpoint",
        ],
        ["park\\checkpoint", "park\\tile\\0\\000", "park\\tile\\"],
        [
            "../a/b/checkpoint",
            "../a/b/tile/0/000",
            "../a/old-checkpoint",
        ],
    ] {
        let bytes = packed(&names);
        let archive = open(&bytes).unwrap();
        assert_eq!(archive.list().unwrap(), ["checkpoint", "tile/0/000"]);
        assert_eq!(archive.read("tile/0/000", 500).unwrap().unwrap(), CONTENT);
        assert_eq!(archive.read("tile/0/001", 500).unwrap(), None);
    }
}

#[test]
fn zip64_holds_more_than_65535_files() {
    let mut writer = zip::ZipWriter::new(Cursor::new(Vec::new()));
    let stored = SimpleFileOptions::DEFAULT.compression_method(zip::CompressionMethod::Stored);
    for number in 0..65_536 {
        writer.start_file(number.to_string(), stored).unwrap();
    }
    writer
        .start_file("checkpoint", stored.large_file(true))
        .unwrap();
    writer.write_all(&CONTENT).unwrap();
    let bytes = writer.finish().unwrap().into_inner();
    let archive = open(&bytes).unwrap();
    assert_eq!(archive.list().unwrap().len(), 65_537);
    assert_eq!(archive.read("checkpoint", 500).unwrap().unwrap(), CONTENT);
}

#[test]
fn invalid_zip_files_are_rejected_with_a_specific_error() {
    for (bytes, cause) in [
        (b"log example".to_vec(), "NotZip"),
        (packed(&["tile/0/000"]), "NoExport"),
        (
            packed(&["a/checkpoint", "b/c/checkpoint"]),
            "SeveralExports",
        ),
        (
            packed(&["checkpoint", "tile/0/000", "./tile\\0/000"]),
            "Duplicate",
        ),
        (patched(8, &[1]), "Encrypted"),
        (patched(10, &[14]), "Method"),
        (patched(20, &[0, 0, 1]), "Damaged"),
        (patched(24, &[0, 0, 0, 64]), "Bomb"),
    ] {
        let found = format!("{:?}", open(&bytes).unwrap_err());
        assert!(found.starts_with(cause), "{found} instead of {cause}");
    }
}

#[test]
fn a_file_cannot_exceed_its_declared_size_or_the_limit() {
    for (bytes, limit) in [(patched(24, &[10, 0]), 500), (packed(&["checkpoint"]), 499)] {
        let error = open(&bytes).unwrap().read("checkpoint", limit).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::InvalidData);
    }
}

#[test]
fn truncated_or_corrupted_zip_never_yields_wrong_content() {
    let bytes = packed(&["tile/0/000", "checkpoint"]);
    for at in 0..bytes.len() {
        assert!(
            matches!(open(&bytes[..at]), Err(ArchiveError::Truncated)),
            "{at}"
        );
        for bit in 0..8 {
            let mut changed = bytes.clone();
            changed[at] ^= 1 << bit;
            let content = open(&changed)
                .ok()
                .and_then(|it| it.read("checkpoint", 999).ok()?);
            assert!(content.is_none_or(|content| content == CONTENT), "{at}");
        }
    }
}
