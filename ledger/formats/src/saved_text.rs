//! Turns the bytes of a file that somebody saved into text. Notepad may add a byte order mark,
//! PowerShell's `>` writes UTF-16, and Excel saves a table in the system's legacy encoding.

use std::borrow::Cow;
use std::io;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8};

/// The byte order mark.
pub const MARK: &str = "\u{feff}";
/// The detector sees this many bytes from the first that is not ASCII, because it is slow.
const SAMPLE_BYTES: usize = 1 << 15;

/// A file's text.
#[derive(Debug)]
pub struct SavedText<'a> {
    /// The text without a byte order mark. Invalid bytes have become U+FFFD.
    pub text: Cow<'a, str>,
    /// The encoding in which it was read.
    pub encoding: &'static Encoding,
    /// Whether some bytes were invalid.
    pub is_malformed: bool,
}

impl<'a> SavedText<'a> {
    /// Decodes bytes as their byte order mark says, or else in the likeliest encoding. Only text
    /// that its reader will see may be left to that guess. If the user reads Chinese, the file
    /// has probably been saved on a Chinese system, which decides where the bytes do not.
    #[must_use]
    pub fn guessed(bytes: &'a [u8], is_for_chinese: bool) -> SavedText<'a> {
        let end = Encoding::ascii_valid_up_to(bytes) + SAMPLE_BYTES;
        let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
        detector.feed(&bytes[..end.min(bytes.len())], end >= bytes.len());
        let country = is_for_chinese.then_some(&b"cn"[..]);
        SavedText::new(bytes, detector.guess(country, Utf8Detection::Allow))
    }

    /// Decodes bytes as their byte order mark says, or else in this encoding.
    #[must_use]
    pub fn new(bytes: &'a [u8], encoding: &'static Encoding) -> SavedText<'a> {
        let (text, encoding, is_malformed) = encoding.decode(bytes);
        SavedText {
            text,
            encoding,
            is_malformed,
        }
    }
}

/// Like [`decode`], but invalid bytes are replaced, so that they do no harm in a comment.
pub fn lossy(bytes: &[u8]) -> String {
    SavedText::new(bytes, UTF_8).text.into_owned()
}

/// The text of a key, a passphrase or a setting, whose encoding is never guessed.
///
/// # Errors
/// `InvalidData` unless it is UTF-8, or UTF-16 with a byte order mark.
pub fn decode(bytes: impl AsRef<[u8]>) -> io::Result<String> {
    let saved = SavedText::new(bytes.as_ref(), UTF_8);
    if saved.is_malformed {
        let reason = "the file is not UTF-8 text";
        return Err(io::Error::new(io::ErrorKind::InvalidData, reason));
    }
    Ok(saved.text.into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "name = \"临港园区 𠮷\"\r\n";

    #[test]
    fn every_marked_unicode_form_gives_the_same_text_and_a_cut_file_is_rejected() {
        let marked = format!("{MARK}{TEXT}");
        assert_eq!(decode(TEXT).unwrap(), TEXT);
        assert_eq!(decode(&marked).unwrap(), TEXT);
        for unit in [u16::to_le_bytes, u16::to_be_bytes] {
            let bytes = Vec::from_iter(marked.encode_utf16().flat_map(unit));
            assert_eq!(decode(&bytes).unwrap(), TEXT);
            assert!(decode(&bytes[..bytes.len() - 1]).is_err());
        }
    }

    #[test]
    fn legacy_encoding_is_guessed_only_on_request_and_also_far_into_a_file() {
        let text = format!(
            "{}{}",
            "0,1\n".repeat(SAMPLE_BYTES),
            TEXT.repeat(SAMPLE_BYTES)
        );
        let bytes = encoding_rs::GB18030.encode(&text).0;
        assert!(decode(&bytes).is_err());
        for bytes in [&bytes, text.as_bytes()] {
            assert!(SavedText::guessed(bytes, false).text == text);
        }
    }
}
