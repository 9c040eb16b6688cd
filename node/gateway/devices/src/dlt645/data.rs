//! Numbers and times in DL/T 645 frames, which use packed BCD with the least significant byte
//! first.

use jiff::civil::DateTime;
use jiff::tz::Offset;
use tr::tr;

/// Decodes a BCD number. The error names the invalid byte.
pub(crate) fn digits(bytes: &[u8]) -> Result<i64, String> {
    let mut number = 0_i64;
    for byte in bytes.iter().rev() {
        let high = byte >> 4;
        let low = byte & 0x0F;
        if high > 9 || low > 9 {
            return Err(tr!("invalid BCD byte {byte}", byte = format!("{byte:02X}")));
        }
        number = number
            .checked_mul(100)
            .and_then(|number| number.checked_add(i64::from(high * 10 + low)))
            .ok_or_else(|| tr!("the number is too long"))?;
    }
    Ok(number)
}

/// Decodes a BCD number whose most significant bit is the sign.
pub(crate) fn signed_digits(bytes: &[u8]) -> Result<i64, String> {
    let mut bytes = bytes.to_vec();
    let Some(first) = bytes.last_mut() else {
        return Ok(0);
    };
    let is_negative = *first & 0x80 != 0;
    *first &= 0x7F;
    let number = digits(&bytes)?;
    Ok(if is_negative { -number } else { number })
}

/// Converts BCD `second, minute, hour, day, month, year` at UTC offset `zone_s` to Unix seconds.
pub(crate) fn time(parts: [u8; 6], zone_s: i64) -> Result<i64, String> {
    let mut numbers = [0_i8; 6];
    for (number, byte) in numbers.iter_mut().zip(parts) {
        // Two digits always fit.
        *number = i8::try_from(digits(&[byte])?).map_err(|error| error.to_string())?;
    }
    let [second, minute, hour, day, month, year] = numbers;
    let local = DateTime::new(2000 + i16::from(year), month, day, hour, minute, second, 0)
        .and_then(|local| Offset::UTC.to_timestamp(local))
        .map_err(|error| tr!("invalid clock value: {error}", error))?;
    Ok(local.as_second() - zone_s)
}

/// Encodes a number's absolute value as `count` BCD bytes.
pub(crate) fn bytes(number: i64, count: usize) -> Vec<u8> {
    let mut rest = number.unsigned_abs();
    let pair = |_| {
        let pair = (rest % 100) as u8;
        rest /= 100;
        pair / 10 * 16 + pair % 10
    };
    (0..count).map(pair).collect()
}

/// Encodes a Unix time as BCD `second, minute, hour, day, month, year` at UTC offset `zone_s`.
pub(crate) fn time_bytes(at: i64, zone_s: i64) -> [u8; 6] {
    let local = jiff::Timestamp::from_second(at + zone_s).unwrap_or_default();
    let local = Offset::UTC.to_datetime(local);
    let byte = |number: i8| bytes(i64::from(number), 1)[0];
    [
        byte(local.second()),
        byte(local.minute()),
        byte(local.hour()),
        byte(local.day()),
        byte(local.month()),
        byte((local.year() % 100) as i8),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bcd_has_the_least_significant_byte_first() {
        assert_eq!(digits(&[0x78, 0x56, 0x34, 0x12]), Ok(12_345_678));
        assert_eq!(bytes(12_345_678, 4), [0x78, 0x56, 0x34, 0x12]);
        assert!(digits(&[0x0A]).is_err());
        assert!(digits(&[0x99; 12]).is_err());
        assert_eq!(signed_digits(&[0x30, 0x52, 0x81]), Ok(-15_230));
        assert_eq!(signed_digits(&[]), Ok(0));
    }

    #[test]
    fn times_use_the_meters_time_zone() {
        // 2026-07-01 12:30:15 in China.
        let parts = [0x15, 0x30, 0x12, 0x01, 0x07, 0x26];
        assert_eq!(time(parts, 8 * 3600), Ok(1_782_880_215));
        assert_eq!(time_bytes(1_782_880_215, 8 * 3600), parts);
        assert!(time([0, 0, 0, 0x31, 0x02, 0x26], 0).is_err());
    }
}
