//! JSON objects whose every value matters. Their last field is a checksum of the text before it.

use std::io;

use serde::Serialize;
use serde::de::DeserializeOwned;
use wattle_formats::hash::sha256;

const FIELD: &str = ",\"checksum\":";

/// The text of a struct or a map.
///
/// # Errors
/// If it does not serialize.
pub fn to_json(value: &impl Serialize) -> io::Result<Vec<u8>> {
    let text = serde_json::to_string(value)?;
    let fields = text.strip_suffix('}').expect("it is an object");
    if fields == "{" {
        return Ok(text.into_bytes());
    }
    Ok(format!("{fields}{FIELD}{}", ending(fields)).into_bytes())
}

/// Reads what [`to_json`] wrote. The files of earlier versions have no checksum.
///
/// # Errors
/// If the text is damaged.
pub fn from_json<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    let text = std::str::from_utf8(bytes).map_err(io::Error::other)?;
    match text.rsplit_once(FIELD) {
        None => Ok(serde_json::from_str(text)?),
        Some((fields, rest)) if rest == ending(fields) => {
            Ok(serde_json::from_str(&format!("{fields}}}"))?)
        }
        Some(_) => Err(io::Error::other("it does not match its checksum")),
    }
}

fn ending(fields: &str) -> String {
    format!("\"{}\"}}", sha256(&[fields.as_bytes()]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, PartialEq, Serialize, serde::Deserialize)]
    struct Reading {
        register: u64,
        name: String,
    }

    #[test]
    fn no_flipped_bit_gives_another_value() {
        let reading = Reading {
            register: 5_000,
            name: FIELD.to_owned(),
        };
        let good = to_json(&reading).unwrap();
        assert_eq!(from_json::<Reading>(&good).unwrap(), reading);
        let unchecked = serde_json::to_vec(&reading).unwrap();
        assert_eq!(from_json::<Reading>(&unchecked).unwrap(), reading);

        for bit in 0..good.len() * 8 {
            let mut bytes = good.clone();
            bytes[bit / 8] ^= 1 << (bit % 8);
            assert!(
                from_json::<Reading>(&bytes)
                    .ok()
                    .is_none_or(|read| read == reading)
            );
        }
    }
}
