//! The canonical text encodings of numbers and bytes in the C2SP formats.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::hash::Hash;

/// Reads an ASCII decimal without sign or leading zeros.
pub(crate) fn parse_decimal(text: &str) -> Option<u64> {
    let canonical = text == "0" || !text.starts_with('0');
    let digits = text.bytes().all(|byte| byte.is_ascii_digit());
    // `parse` refuses the empty text and what does not fit; alone, it would take "+1" and "01".
    (canonical && digits).then(|| text.parse().ok()).flatten()
}

/// Writes standard base64 with padding (RFC 4648, section 4).
pub(super) fn encode_base64(bytes: &[u8]) -> String {
    STANDARD.encode(bytes)
}

/// Reads standard base64. Missing padding and stray bits after the last byte are refused.
pub(super) fn decode_base64(text: &str) -> Option<Vec<u8>> {
    STANDARD.decode(text).ok()
}

/// Reads a hash from its 44 characters of base64.
pub(super) fn decode_hash(text: &str) -> Option<Hash> {
    decode_base64(text)?.try_into().ok().map(Hash)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use wattle_testkit::properties;
    use wattle_testkit::property::occurs;

    #[test]
    fn non_canonical_decimal_numbers_are_rejected() {
        for text in [
            "",
            "01",
            "00",
            "+1",
            "-0",
            " 1",
            "1 ",
            "1_0",
            "٣",
            "18446744073709551616",
        ] {
            assert_eq!(parse_decimal(text), None, "{text:?}");
        }
        assert_eq!(parse_decimal("0"), Some(0));
        assert_eq!(parse_decimal("18446744073709551615"), Some(u64::MAX));
    }

    #[test]
    fn non_canonical_base64_is_rejected() {
        for text in ["QQ", "QQ=", "QR==", "QQ==\n", " QQ==", "Q-==", "QQ==QQ=="] {
            assert_eq!(decode_base64(text), None, "{text:?}");
        }
        assert_eq!(decode_base64("QQ=="), Some(b"A".to_vec()));
    }

    properties! {
        #[test]
        fn parsing_then_formatting_reproduces_the_input_text(
            text in "[0-9A-Za-z+/=]{0,12}|[0-9]{1,21}",
        ) {
            occurs("a number", parse_decimal(&text).is_some());
            if let Some(number) = parse_decimal(&text) {
                prop_assert_eq!(number.to_string(), &*text);
            }
            occurs("Base64", decode_base64(&text).is_some_and(|bytes| !bytes.is_empty()));
            if let Some(bytes) = decode_base64(&text) {
                prop_assert_eq!(encode_base64(&bytes), text);
            }
        }
    }
}
