//! Numbers in registers of 16 bits.

use serde::Deserialize;

/// The data type of a value in registers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Kind {
    U16,
    I16,
    U32,
    I32,
    U64,
    I64,
    F32,
    F64,
}

/// The order of the bytes of a number, the most significant called A.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub(crate) enum Order {
    /// Big-endian, the Modbus standard.
    #[default]
    Abcd,
    /// The least significant register first.
    Cdab,
    /// Bytes exchanged in each register.
    Badc,
    /// The least significant byte first.
    Dcba,
}

/// A raw value, before its unit and scale are applied.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Number {
    Whole(i128),
    Real {
        value: f64,
        /// The distance to the next number that the device could send.
        step: f64,
    },
}

impl Kind {
    /// How many registers it takes.
    pub(crate) fn words(self) -> u16 {
        match self {
            Kind::U16 | Kind::I16 => 1,
            Kind::U32 | Kind::I32 | Kind::F32 => 2,
            Kind::U64 | Kind::I64 | Kind::F64 => 4,
        }
    }

    /// The modulus at which an unsigned counter of this type wraps.
    pub(crate) fn values(self) -> Option<i128> {
        match self {
            Kind::U16 | Kind::U32 | Kind::U64 => Some(1 << (16 * u32::from(self.words()))),
            Kind::I16 | Kind::I32 | Kind::I64 | Kind::F32 | Kind::F64 => None,
        }
    }

    /// The bits of a number whose registers are `words`, the most significant bit first.
    pub(crate) fn bits(self, order: Order, words: &[u16]) -> u64 {
        let ordered = order.arrange(words);
        ordered
            .iter()
            .fold(0, |bits, word| bits << 16 | u64::from(*word))
    }

    /// The registers of a number with these bits.
    pub(crate) fn words_of(self, order: Order, bits: u64) -> Vec<u16> {
        let word = |place: u16| (bits >> (16 * u32::from(place))) as u16;
        let words: Vec<u16> = (0..self.words()).rev().map(word).collect();
        order.arrange(&words)
    }

    /// Encodes an integer, or returns `None` if the type cannot hold it.
    pub(crate) fn written(self, order: Order, number: i128) -> Option<Vec<u16>> {
        let bits = 16 * u32::from(self.words());
        let range = match self {
            Kind::U16 | Kind::U32 | Kind::U64 => 0..1_i128 << bits,
            Kind::I16 | Kind::I32 | Kind::I64 => -1_i128 << (bits - 1)..1_i128 << (bits - 1),
            Kind::F32 | Kind::F64 => return None,
        };
        range
            .contains(&number)
            .then(|| self.words_of(order, number as u64))
    }

    /// Decodes raw bits, or returns `None` for NaN and infinity.
    pub(crate) fn number(self, bits: u64) -> Option<Number> {
        let whole = match self {
            Kind::U16 | Kind::U32 | Kind::U64 => i128::from(bits),
            // The narrowing casts keep exactly the bits of the kind.
            Kind::I16 => i128::from(bits as u16 as i16),
            Kind::I32 => i128::from(bits as u32 as i32),
            Kind::I64 => i128::from(bits as i64),
            Kind::F32 => {
                let value = f32::from_bits(bits as u32);
                let step = f64::from(value.abs().next_up()) - f64::from(value.abs());
                return value.is_finite().then_some(Number::Real {
                    value: f64::from(value),
                    step,
                });
            }
            Kind::F64 => {
                let value = f64::from_bits(bits);
                let step = value.abs().next_up() - value.abs();
                return value.is_finite().then_some(Number::Real { value, step });
            }
        };
        Some(Number::Whole(whole))
    }

    /// Whether `bits` equals `pattern` within this type's width. The pattern may be written as a
    /// negative number.
    pub(crate) fn is_pattern(self, bits: u64, pattern: i64) -> bool {
        let unused = 64 - 16 * u32::from(self.words());
        (bits ^ pattern as u64) << unused == 0
    }
}

impl Order {
    /// Converts registers between this order and big-endian, in either direction.
    pub(crate) fn arrange(self, words: &[u16]) -> Vec<u16> {
        let mut words = words.to_vec();
        if matches!(self, Order::Cdab | Order::Dcba) {
            words.reverse();
        }
        if matches!(self, Order::Badc | Order::Dcba) {
            words.iter_mut().for_each(|word| *word = word.swap_bytes());
        }
        words
    }
}

/// Text in registers, two characters each, up to the first zero.
pub(crate) fn text(words: &[u16]) -> String {
    let bytes: Vec<u8> = words.iter().flat_map(|word| word.to_be_bytes()).collect();
    let end = bytes.iter().position(|byte| *byte == 0);
    readable(&bytes[..end.unwrap_or(bytes.len())])
}

/// Removes unprintable characters from a device's text, so that it cannot inject control sequences
/// into a terminal or log.
pub(crate) fn readable(bytes: &[u8]) -> String {
    let text = String::from_utf8_lossy(bytes);
    let is_readable = |c: &char| c.is_alphanumeric() || c.is_ascii_graphic() || *c == ' ';
    let text: String = text.chars().filter(is_readable).collect();
    text.trim().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_byte_order_decodes_to_the_same_number() {
        let orders = [
            (Order::Abcd, [0x1234, 0x5678]),
            (Order::Cdab, [0x5678, 0x1234]),
            (Order::Badc, [0x3412, 0x7856]),
            (Order::Dcba, [0x7856, 0x3412]),
        ];
        for (order, words) in orders {
            assert_eq!(Kind::U32.bits(order, &words), 0x1234_5678, "{order:?}");
        }
    }

    #[test]
    fn signed_numbers_keep_their_sign() {
        let number = |kind: Kind, bits| kind.number(bits);
        assert_eq!(number(Kind::I16, 0xFFFE), Some(Number::Whole(-2)));
        assert_eq!(number(Kind::I32, 0xFFFF_FFFE), Some(Number::Whole(-2)));
        assert_eq!(
            number(Kind::U32, 0xFFFF_FFFE),
            Some(Number::Whole(4_294_967_294))
        );
        assert_eq!(number(Kind::I64, u64::MAX), Some(Number::Whole(-1)));
    }

    #[test]
    fn integers_round_trip_if_in_range() {
        let written = |kind: Kind, number| kind.written(Order::Cdab, number);
        let words = written(Kind::I32, -70_000).unwrap();
        let bits = Kind::I32.bits(Order::Cdab, &words);
        assert_eq!(Kind::I32.number(bits), Some(Number::Whole(-70_000)));
        assert_eq!(written(Kind::I16, -10_000), Some(vec![0xD8F0]));
        assert_eq!(written(Kind::U16, 65_536), None);
        assert_eq!(written(Kind::U32, -1), None);
        assert_eq!(written(Kind::F32, 1), None);
    }

    #[test]
    fn nan_and_infinity_decode_to_none() {
        assert_eq!(Kind::F32.number(0x7FC0_0000), None);
        assert_eq!(Kind::F64.number(f64::INFINITY.to_bits()), None);
    }

    #[test]
    fn sentinel_bit_pattern_is_matched_at_each_register_width() {
        assert!(Kind::U16.is_pattern(0xFFFF, -1));
        assert!(Kind::U64.is_pattern(u64::MAX, -1));
        assert!(Kind::I32.is_pattern(0x7FFF_FFFF, 0x7FFF_FFFF));
        assert!(!Kind::U32.is_pattern(0xFFFF, -1));
    }

    #[test]
    fn text_ends_at_nul_and_omits_control_characters() {
        assert_eq!(text(&[0x4142, 0x1B43, 0x2000, 0x4444]), "ABC");
        assert_eq!(text(&[0xFFFF; 4]), "");
    }
}
