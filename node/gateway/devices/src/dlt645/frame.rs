//! Encodes and parses DL/T 645-2007 frames.
//!
//! `68 A0…A5 68 C L DATA CS 16`: the address has the last two digits first, each byte of the data
//! is sent with 0x33 added, and the check sum is the sum of all bytes before it.

use thiserror::Error;
use tr::tr;

/// A frame's length without its data.
const FRAME_OVERHEAD: usize = 12;
/// What is added to each byte of the data.
const SHIFT: u8 = 0x33;
const START: u8 = 0x68;
const END: u8 = 0x16;
/// Wakes a meter's receiver before a frame.
const WAKE: [u8; 4] = [0xFE; 4];
/// The wildcard address, to which every meter responds.
pub(crate) const ANY: [u8; 6] = [0xAA; 6];

/// The control code bit that marks a response.
pub(crate) const FROM_METER: u8 = 0x80;
/// The control code bit that marks an error response.
pub(crate) const REFUSED: u8 = 0x40;
/// The control code bit that announces a continuation frame.
pub(crate) const CONTINUATION_BIT: u8 = 0x20;

/// A frame without its delimiters and checksum.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Frame {
    /// The meter, the last two digits of its address first.
    pub meter: [u8; 6],
    /// The control code.
    pub control: u8,
    /// At most 255 bytes.
    pub data: Vec<u8>,
}

/// Why a frame cannot be parsed.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum FrameError {
    /// The frame is not complete; read on.
    #[error("{}", tr!("incomplete frame"))]
    Short,
    /// The bytes are not a valid frame.
    #[error("{0}")]
    Odd(String),
}

impl Frame {
    /// Parses the frame at the start of `bytes`, and returns it with its length.
    ///
    /// # Errors
    /// If the frame is incomplete or invalid.
    pub fn parse(bytes: &[u8]) -> Result<(Frame, usize), FrameError> {
        let odd = |reason: String| Err(FrameError::Odd(reason));
        if bytes.first().is_some_and(|byte| *byte != START) {
            return odd(tr!(
                "invalid start byte {}: expected 68",
                format!("{:02X}", bytes[0])
            ));
        }
        if bytes.get(7).is_some_and(|byte| *byte != START) {
            return odd(tr!(
                "invalid second start byte {}: expected 68",
                format!("{:02X}", bytes[7])
            ));
        }
        let Some(length) = bytes.get(9) else {
            return Err(FrameError::Short);
        };
        let size = FRAME_OVERHEAD + usize::from(*length);
        let Some(frame) = bytes.get(..size) else {
            return Err(FrameError::Short);
        };
        let sum = frame[size - 2];
        let end = frame[size - 1];
        let right = check_sum(&frame[..size - 2]);
        if end != END || sum != right {
            return odd(tr!(
                "invalid checksum {sum}: expected {right}",
                sum = format!("{sum:02X}"),
                right = format!("{right:02X}")
            ));
        }
        let mut meter = [0; 6];
        meter.copy_from_slice(&frame[1..7]);
        let data = frame[10..size - 2].iter();
        let frame = Frame {
            meter,
            control: frame[8],
            data: data.map(|byte| byte.wrapping_sub(SHIFT)).collect(),
        };
        Ok((frame, size))
    }

    /// Finds the first frame in `bytes`, skipping any noise, and returns it with its end offset.
    /// Otherwise the error says whether a frame has begun or why the bytes are invalid.
    pub fn find(bytes: &[u8]) -> Result<(Frame, usize), FrameError> {
        let mut has_begun = false;
        let mut oddity = None;
        for start in 0..bytes.len() {
            // Wake-up bytes precede each frame and are not an error.
            if bytes[start] == WAKE[0] {
                continue;
            }
            match Frame::parse(&bytes[start..]) {
                Ok((frame, size)) => return Ok((frame, start + size)),
                Err(FrameError::Short) => has_begun = true,
                Err(odd) => oddity = oddity.or(Some(odd)),
            }
        }
        Err(oddity.filter(|_| !has_begun).unwrap_or(FrameError::Short))
    }

    /// The frame as it is sent, with the bytes that wake the meter.
    #[must_use]
    pub fn bytes(&self) -> Vec<u8> {
        let data = &self.data[..self.data.len().min(255)];
        let mut frame = vec![START];
        frame.extend(self.meter);
        frame.extend([START, self.control, data.len() as u8]);
        frame.extend(data.iter().map(|byte| byte.wrapping_add(SHIFT)));
        frame.extend([check_sum(&frame), END]);
        [&WAKE[..], &frame].concat()
    }
}

fn check_sum(bytes: &[u8]) -> u8 {
    bytes.iter().fold(0, |sum, byte| sum.wrapping_add(*byte))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use wattle_testkit::properties;
    use wattle_testkit::property::occurs;

    #[test]
    fn request_frame_is_encoded_as_dlt645_specifies() {
        // Forward active energy of meter 123456789012.
        let frame = Frame {
            meter: [0x12, 0x90, 0x78, 0x56, 0x34, 0x12],
            control: 0x11,
            data: vec![0x00, 0x00, 0x01, 0x00],
        };
        let bytes = [
            0xFE, 0xFE, 0xFE, 0xFE, 0x68, 0x12, 0x90, 0x78, 0x56, 0x34, 0x12, 0x68, 0x11, 0x04,
            0x33, 0x33, 0x34, 0x33, 0x68, 0x16,
        ];
        assert_eq!(frame.bytes(), bytes);
        assert_eq!(Frame::parse(&bytes[4..]), Ok((frame, 16)));
    }

    #[test]
    fn frame_search_skips_noise_and_reports_incomplete_frames() {
        let meter = [1, 2, 3, 4, 5, 6];
        let control = 0x91;
        let frame = Frame {
            meter,
            control,
            data: vec![9; 8],
        };
        let bytes = [&[0x68, 0x00][..], &frame.bytes()].concat();
        assert_eq!(Frame::find(&bytes), Ok((frame, bytes.len())));
        assert_eq!(Frame::find(&bytes[6..20]), Err(FrameError::Short));
        assert_eq!(Frame::find(&[0xFE, 0xFE]), Err(FrameError::Short));
        let error = Frame::find(&[0x00, 0x11]).unwrap_err().to_string();
        assert!(error.contains("invalid start byte"), "{error}");
    }

    properties! {
        #[test]
        fn frames_round_trip(
            meter: [u8; 6],
            control: u8,
            data in proptest::collection::vec(any::<u8>(), 0..256),
        ) {
            let frame = Frame { meter, control, data };
            let bytes = frame.bytes();
            occurs("a frame with data", !frame.data.is_empty());
            prop_assert_eq!(Frame::find(&bytes), Ok((frame, bytes.len())));
        }

        #[test]
        fn frame_with_one_flipped_bit_is_rejected(place in 4_usize..24, bit in 0..8) {
            let meter = [1, 2, 3, 4, 5, 6];
            let control = 0x91;
            let mut bytes = Frame { meter, control, data: vec![9; 8] }.bytes();
            bytes[place] ^= 1_u8 << bit;
            occurs("a flipped bit in the data", (14..22).contains(&place));
            prop_assert!(Frame::find(&bytes).is_err());
        }

        #[test]
        fn arbitrary_bytes_cause_no_panic(
            noise in proptest::collection::vec(
                prop_oneof![Just(0x68), Just(0x16), any::<u8>()], 0..80,
            ),
            place in proptest::option::of(any::<prop::sample::Index>()),
        ) {
            let mut bytes = noise;
            if let Some(place) = place.map(|it| it.index(bytes.len() + 1)) {
                let frame = Frame { meter: [1; 6], control: 0x91, data: vec![9; 8] };
                bytes.splice(place..place, frame.bytes());
            }

            occurs("a frame in the noise", Frame::find(&bytes).is_ok());
            if let Ok((_, end)) = Frame::find(&bytes) {
                prop_assert!(end <= bytes.len());
            }
        }
    }
}
