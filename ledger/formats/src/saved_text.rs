//! Text files as people save them. Notepad may add a byte order mark, and PowerShell's `>` writes
//! UTF-16.

use std::borrow::Cow;

/// The byte order mark.
pub const MARK: &str = "\u{feff}";
/// The number of bytes sampled to detect UTF-16 without a byte order mark.
const SAMPLE_BYTES: usize = 4_096;

/// The byte order of UTF-16.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ByteOrder {
    /// As Windows writes it.
    Little,
    /// The high byte first.
    Big,
}

/// A file's content in UTF-8, without a byte order mark. Other encodings stay as they are, so that
/// the caller can reject them or ignore them in comments.
pub fn to_utf8(bytes: &[u8]) -> Cow<'_, [u8]> {
    let (order, content) = match bytes {
        [0xff, 0xfe, rest @ ..] => (Some(ByteOrder::Little), rest),
        [0xfe, 0xff, rest @ ..] => (Some(ByteOrder::Big), rest),
        _ => (unmarked_utf16(bytes), bytes),
    };

    match order.and_then(|order| from_utf16(content, order)) {
        Some(text) => Cow::Owned(text.into_bytes()),
        None => Cow::Borrowed(bytes.strip_prefix(MARK.as_bytes()).unwrap_or(bytes)),
    }
}

/// A file's text, in which invalid bytes are replaced.
pub fn lossy(bytes: &[u8]) -> String {
    String::from_utf8_lossy(&to_utf8(bytes)).into_owned()
}

/// A file's text.
///
/// # Errors
/// `InvalidData` if it is neither UTF-8 nor UTF-16.
pub fn decode(bytes: impl AsRef<[u8]>) -> std::io::Result<String> {
    String::from_utf8(to_utf8(bytes.as_ref()).into_owned()).map_err(|_| {
        std::io::Error::new(
            std::io::ErrorKind::InvalidData,
            "the file is not UTF-8 text",
        )
    })
}

/// Recognizes UTF-16 by the zero in each of its ASCII characters.
pub fn unmarked_utf16(bytes: &[u8]) -> Option<ByteOrder> {
    let sample = &bytes[..bytes.len().min(SAMPLE_BYTES)];
    let zeros = |parity: usize| {
        let places = sample.iter().skip(parity).step_by(2);
        places.filter(|byte| **byte == 0).count()
    };
    let even = zeros(0);
    let odd = zeros(1);
    let many = sample.len() / 10;
    match () {
        () if sample.len() < 4 => None,
        () if odd > many && even * 20 < odd => Some(ByteOrder::Little),
        () if even > many && odd * 20 < even => Some(ByteOrder::Big),
        () => None,
    }
}

fn from_utf16(bytes: &[u8], order: ByteOrder) -> Option<String> {
    let (pairs, []) = bytes.as_chunks::<2>() else {
        return None;
    };
    let units = pairs.iter().map(|pair| match order {
        ByteOrder::Little => u16::from_le_bytes(*pair),
        ByteOrder::Big => u16::from_be_bytes(*pair),
    });
    char::decode_utf16(units).map(Result::ok).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_unicode_form_gives_the_same_text_and_a_cut_file_is_rejected() {
        let text = "name = \"临港 𠮷\"\r\n";
        for saved in [text.to_owned(), format!("{MARK}{text}")] {
            assert_eq!(decode(&saved).unwrap(), text);
            for unit in [u16::to_le_bytes, u16::to_be_bytes] {
                let bytes = Vec::from_iter(saved.encode_utf16().flat_map(unit));
                assert_eq!(decode(&bytes).unwrap(), text);
                assert!(decode(&bytes[..bytes.len() - 1]).is_err());
            }
        }
    }
}
