//! The driver for DL/T 645-2007, the protocol of most Chinese meters.

mod data;
mod frame;
mod history;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, timeout_at};
use wattle_market::units::WattHours;

use crate::address::{METER_DIGITS, ParsedAddress};
use crate::error::DeviceError;
use crate::line::{self, DiscardingStream, RequestTiming};
use crate::snapshot::{Direction, Frozen, Identity, Register, Snapshot};
use frame::{ANY, CONTINUATION_BIT, FROM_METER, REFUSED};
pub use frame::{Frame, FrameError};
use tr::tr;

#[cfg(any(test, feature = "simulated"))]
pub(crate) use data::{bytes, time_bytes};

/// Control codes.
const READ: u8 = 0x11;
const READ_CONTINUATION: u8 = 0x12;
const READ_ADDRESS: u8 = 0x13;

/// Data identifiers.
pub(crate) const FORWARD: u32 = 0x0001_0000;
pub(crate) const REVERSE: u32 = 0x0002_0000;
pub(crate) const POWER: u32 = 0x0203_0000;
pub(crate) const DATE: u32 = 0x0400_0101;
pub(crate) const TIME: u32 = 0x0400_0102;
pub(crate) const MODEL: u32 = 0x0400_040B;
/// The identifiers of the latest hourly and daily freeze times, followed by the offsets from those
/// to the frozen values. Hourly freezes are more recent, but not every meter has them.
pub(crate) const FROZEN: [u32; 2] = [0x0504_0001, 0x0506_0001];
pub(crate) const FROZEN_FORWARD: u32 = 0x0100;
pub(crate) const FROZEN_REVERSE: u32 = 0x0200;

/// Energy values have the format XXXXXX.XX kWh.
const STEP_WH: i64 = 10;
const WRAPS_AT_WH: i64 = 1_000_000_000;
/// Missing data items are retried after this many reads, which is one day of 15-minute intervals.
const READINGS_REMEMBERED: u32 = 96;
/// The most continuation frames in one response.
const FRAMES_MAX: u8 = 20;
/// The most bytes received without finding a frame.
const NOISE_BYTES_MAX: usize = 4096;

/// The connection to one meter.
pub(crate) struct Meter {
    place: ParsedAddress,
    pub(crate) manners: RequestTiming,
    zone_s: i64,
    stream: Option<DiscardingStream>,
    /// The meter's address in wire format.
    number: [u8; 6],
    /// Data items that the meter does not support.
    missing: Vec<u32>,
    /// The number of full reads so far.
    readings: u32,
}

impl Meter {
    /// Creates the driver without contacting the meter.
    pub(crate) fn new(place: ParsedAddress, zone_s: i64) -> Meter {
        let manners = RequestTiming::new(&place, 50, 0);
        let named = place.meter.as_deref().map(number_bytes);
        Meter {
            place,
            manners,
            zone_s,
            stream: None,
            number: named.unwrap_or(ANY),
            missing: Vec::new(),
            readings: 0,
        }
    }

    /// If no meter address is configured, queries the only meter on the line for it. This is
    /// repeated for each read, because the meter may have been replaced.
    async fn find(&mut self) -> Result<(), DeviceError> {
        if self.place.meter.is_some() {
            return Ok(());
        }
        let before = std::mem::replace(&mut self.number, ANY);
        self.number = self.ask(READ_ADDRESS, &[]).await?.meter;
        if number_text(&self.number).is_none() {
            return Err(self
                .place
                .unexpected(tr!("the meter address is not numeric")));
        }
        if self.number != before {
            self.missing.clear();
        }
        Ok(())
    }

    /// Ends the connection.
    pub(crate) fn release(&mut self) {
        self.stream = None;
    }

    /// Reads only these totals, with one request each.
    pub(crate) async fn read_totals(
        &mut self,
        wanted: &[Direction],
    ) -> Result<Snapshot, DeviceError> {
        self.find().await?;
        let mut snapshot = Snapshot::default();
        snapshot.identity.serial = number_text(&self.number).unwrap_or_default();
        for (direction, item) in [(Direction::Import, FORWARD), (Direction::Export, REVERSE)] {
            if !wanted.contains(&direction) {
                continue;
            }
            match self.value(item, 4).await {
                Ok(total) => snapshot.registers.push(self.register(direction, &total)?),
                Err(DeviceError::Refused { .. }) if !snapshot.registers.is_empty() => continue,
                Err(error) => return Err(error),
            }
            self.missing.retain(|missing| *missing != item);
        }
        Ok(snapshot)
    }

    fn register(&self, direction: Direction, total: &[u8]) -> Result<Register, DeviceError> {
        let mut register = Register::new(direction, self.energy(total)?);
        register.resolution_wh = STEP_WH;
        register.wraps_at = Some(WRAPS_AT_WH);
        Ok(register)
    }

    /// Reads all of the meter's current values.
    pub(crate) async fn read(&mut self) -> Result<Snapshot, DeviceError> {
        self.find().await?;
        if self.readings.is_multiple_of(READINGS_REMEMBERED) {
            self.missing.clear();
        }
        self.readings = self.readings.wrapping_add(1);
        let mut snapshot = Snapshot {
            identity: Identity {
                serial: number_text(&self.number).unwrap_or_default(),
                ..Identity::default()
            },
            ..Snapshot::default()
        };
        let forward = self.value(FORWARD, 4).await?;
        let reverse = self.optional(REVERSE, 4).await?;
        let totals = [
            (Direction::Import, Some(forward), FROZEN_FORWARD),
            (Direction::Export, reverse, FROZEN_REVERSE),
        ];
        let frozen = self.frozen_at().await?;
        for (direction, total, behind) in totals {
            let Some(total) = total else {
                continue;
            };
            let mut register = self.register(direction, &total)?;
            if let Some((time_item, at)) = frozen
                && let Some(total) = self.optional(time_item + behind, 4).await?
            {
                register.frozen = Some(Frozen::new(at, self.energy(&total)?));
            }
            snapshot.registers.push(register);
        }
        // If a new freeze happened during the read, the time and totals may not match.
        if frozen.is_some() && self.frozen_at().await? != frozen {
            let registers = snapshot.registers.iter_mut();
            registers.for_each(|register| register.frozen = None);
        }
        if let Some(power) = self.optional(POWER, 3).await? {
            // Ten-thousandths of a kilowatt.
            let power =
                data::signed_digits(&power[..3]).map_err(|reason| self.place.unexpected(reason))?;
            snapshot.power_w = Some(power / 10);
        }
        snapshot.clock = self.clock().await?;
        if let Some(model) = self.optional(MODEL, 1).await? {
            // Text is sent in reverse order, and some meters pad it with spaces.
            let letters: Vec<u8> = model.into_iter().rev().filter(|byte| *byte != 0).collect();
            snapshot.identity.model = crate::number::readable(&letters);
        }
        Ok(snapshot)
    }

    /// The meter's own clock.
    async fn clock(&mut self) -> Result<Option<i64>, DeviceError> {
        // Midnight may fall between the two answers.
        for _ in 0..2 {
            let date = self.optional(DATE, 4).await?;
            let time = self.optional(TIME, 3).await?;
            let (Some(date), Some(time)) = (date, time) else {
                return Ok(None);
            };
            if self.optional(DATE, 4).await?.as_ref() != Some(&date) {
                continue;
            }
            let parts = [time[0], time[1], time[2], date[1], date[2], date[3]];
            return match data::time(parts, self.zone_s) {
                Ok(clock) => Ok(Some(clock)),
                // A clock with a dead battery may be invalid, but the totals are still correct.
                Err(_) => Ok(None),
            };
        }
        Ok(None)
    }

    /// The data identifier and Unix time of the latest freeze.
    async fn frozen_at(&mut self) -> Result<Option<(u32, i64)>, DeviceError> {
        for item in FROZEN {
            let Some(time) = self.optional(item, 5).await? else {
                continue;
            };
            let parts = [0, time[0], time[1], time[2], time[3], time[4]];
            // A meter that has frozen nothing yet has zeros here.
            if let Ok(at) = data::time(parts, self.zone_s) {
                return Ok(Some((item, at)));
            }
        }
        Ok(None)
    }

    fn energy(&self, total: &[u8]) -> Result<WattHours, DeviceError> {
        let hundredths =
            data::digits(&total[..4]).map_err(|reason| self.place.unexpected(reason))?;
        Ok(WattHours(hundredths * STEP_WH))
    }

    /// Reads a data item that the meter may lack. Some meters reject such a request and others
    /// ignore it. Missing items are skipped for a while.
    async fn optional(&mut self, item: u32, least: usize) -> Result<Option<Vec<u8>>, DeviceError> {
        if self.missing.contains(&item) {
            return Ok(None);
        }
        let value = match self.value(item, least).await {
            Ok(value) => Some(value),
            Err(DeviceError::Refused { .. }) => None,
            Err(DeviceError::Silent { .. }) => {
                // Read a mandatory item to distinguish a missing item from an offline meter.
                self.value(FORWARD, 4).await?;
                None
            }
            Err(error) => return Err(error),
        };
        if value.is_none() {
            self.missing.push(item);
        }
        Ok(value)
    }

    /// Reads a data item of at least `least` bytes.
    async fn value(&mut self, item: u32, least: usize) -> Result<Vec<u8>, DeviceError> {
        self.query(item, &[], least).await
    }

    /// Reads a data item that takes arguments.
    async fn query(
        &mut self,
        item: u32,
        arguments: &[u8],
        least: usize,
    ) -> Result<Vec<u8>, DeviceError> {
        let name = item.to_le_bytes();
        let mut answer = self.ask(READ, &[&name, arguments].concat()).await?;
        let mut value = answer.data.split_off(name.len());
        let mut frames = 0;
        while answer.control & CONTINUATION_BIT != 0 {
            frames += 1;
            if frames > FRAMES_MAX {
                return Err(self.place.unexpected(tr!(
                    "data item {item} has too many continuation frames",
                    item = format!("{item:08X}")
                )));
            }
            answer = self
                .ask(READ_CONTINUATION, &[&name[..], &[frames]].concat())
                .await?;
            // The last byte is the frame's sequence number.
            let end = answer.data.len().saturating_sub(1).max(name.len());
            value.extend(&answer.data[name.len()..end]);
        }
        if value.len() >= least {
            Ok(value)
        } else {
            Err(self.place.unexpected(tr!(
                "data item {item} has an unexpected length of {} bytes",
                value.len(),
                item = format!("{item:08X}")
            )))
        }
    }

    /// Sends a request with retries. A read response's data starts with the data identifier.
    async fn ask(&mut self, control: u8, data: &[u8]) -> Result<Frame, DeviceError> {
        let mut tried = 0;
        loop {
            tried += 1;
            let error = match self.exchange(control, data).await {
                Ok(answer) if answer.control & REFUSED != 0 => {
                    let reason = answer.data.first().copied().unwrap_or_default();
                    return Err(DeviceError::Refused {
                        at: self.place.at.clone(),
                        what: tr!("the request"),
                        reason: refusal(reason),
                    });
                }
                Ok(answer) => return Ok(answer),
                Err(error) => error,
            };
            if !matches!(error, DeviceError::Silent { .. } | DeviceError::Odd { .. }) {
                self.stream = None;
            }
            if self.manners.is_exhausted(tried, tried) {
                self.stream = None;
                return Err(error);
            }
            tokio::time::sleep(self.manners.pause * tried).await;
        }
    }

    async fn exchange(&mut self, control: u8, data: &[u8]) -> Result<Frame, DeviceError> {
        let at = self.place.at.clone();
        let stream = match &mut self.stream {
            Some(stream) => stream,
            none => none.insert(line::open(&self.place, self.manners.settle).await?),
        };
        let request = Frame {
            meter: self.number,
            control,
            data: data.to_vec(),
        };
        let end = Instant::now() + self.manners.deadline();
        let bytes = request.bytes();
        if !matches!(timeout_at(end, stream.write_all(&bytes)).await, Ok(Ok(()))) {
            return Err(DeviceError::Closed { at });
        }
        let mut received = Vec::new();
        let mut oddity = None;
        let mut bytes = [0; 256];
        loop {
            let Ok(read) = timeout_at(end, stream.read(&mut bytes)).await else {
                return Err(match oddity {
                    Some(reason) => DeviceError::Odd { at, reason },
                    None if received.is_empty() => DeviceError::Silent { at },
                    None => {
                        let reason = tr!("truncated response");
                        DeviceError::Odd { at, reason }
                    }
                });
            };
            match read {
                Ok(0) | Err(_) => return Err(DeviceError::Closed { at }),
                Ok(count) => received.extend(&bytes[..count]),
            }
            loop {
                match Frame::find(&received) {
                    Ok((frame, _)) if request.is_answered_by(&frame) => return Ok(frame),
                    // An echo of the request, or a response to another request.
                    Ok((_, end)) => drop(received.drain(..end)),
                    Err(FrameError::Short) => break,
                    Err(FrameError::Odd(reason)) => {
                        oddity = Some(reason);
                        break;
                    }
                }
            }
            if received.len() > NOISE_BYTES_MAX {
                let reason = tr!("garbled data, possibly from several meters responding at once");
                return Err(DeviceError::Odd { at, reason });
            }
        }
    }
}

impl Frame {
    /// Whether `other` answers this request.
    fn is_answered_by(&self, other: &Frame) -> bool {
        let function = !(FROM_METER | REFUSED | CONTINUATION_BIT);
        let is_answer = other.control & FROM_METER != 0 && other.control & function == self.control;
        let is_from = self.meter == ANY || self.meter == other.meter;
        // Error and address responses carry no data identifier.
        let is_named = match self.control {
            _ if other.control & REFUSED != 0 => true,
            READ => other.data.get(..4) == self.data.get(..4),
            // Continuation frames end with their sequence number.
            READ_CONTINUATION => {
                other.data.get(..4) == self.data.get(..4) && other.data.last() == self.data.last()
            }
            _ => true,
        };
        is_answer && is_from && is_named
    }
}

/// Describes the error byte of an error response.
fn refusal(reason: u8) -> String {
    match reason {
        _ if reason & 0x02 != 0 => tr!("data item not supported"),
        _ if reason & 0x04 != 0 => tr!("password required"),
        _ => tr!("error {reason}", reason = format!("{reason:02X}")),
    }
}

/// Encodes a twelve-digit meter address in wire format.
pub(crate) fn number_bytes(digits: &str) -> [u8; 6] {
    let mut bytes = [0; 6];
    let pairs = digits.as_bytes().chunks(2).rev();
    for (byte, pair) in bytes.iter_mut().zip(pairs) {
        *byte = pair.iter().fold(0, |byte, digit| byte << 4 | digit & 0x0F);
    }
    bytes
}

/// The twelve digits of an address.
fn number_text(bytes: &[u8; 6]) -> Option<String> {
    let number = data::digits(bytes).ok()?;
    Some(format!("{number:0METER_DIGITS$}"))
}
