//! A meter's stored data: load records, hourly and daily freezes, and monthly settlement values.

use wattle_market::units::WattHours;

use super::{FORWARD, FROZEN, Meter, STEP_WH, data};
use crate::error::DeviceError;
use crate::snapshot::{BillingRegisters, Direction};

/// Load records of class 4, the energy totals, from a given time.
const LOAD_RECORD: u32 = 0x0604_0001;
/// The hour and day of the monthly settlement.
const SETTLEMENT_DAY: u32 = 0x0400_0B01;
/// Turns the identifier of an energy into that of its maximum demand.
const DEMAND: u32 = 0x0100_0000;

/// The identifier of the latest freeze time, the period in seconds, and the number of freezes kept.
type Series = (u32, i64, i64);
const HOURLY: Series = (FROZEN[0], 3_600, 254);
const DAILY: Series = (FROZEN[1], 86_400, 62);

/// The number of a direction in data identifiers.
fn channel(direction: Direction) -> Option<u32> {
    match direction {
        Direction::Import => Some(1),
        Direction::Export => Some(2),
        _ => None,
    }
}

impl Meter {
    pub(crate) async fn stored_total(
        &mut self,
        direction: Direction,
        at: i64,
    ) -> Result<Option<WattHours>, DeviceError> {
        let Some(channel) = channel(direction) else {
            return Ok(None);
        };
        let time = &data::time_bytes(at, self.zone_s)[1..];
        let record = self.stored(LOAD_RECORD, &[&[1], time].concat()).await?;
        if let Some(total) = load_record(&record, time).get(channel as usize - 1) {
            return Ok(Some(WattHours(*total)));
        }
        for series in [HOURLY, DAILY] {
            if let Some(total) = self.freeze(series, channel, at).await?.first() {
                return Ok(Some(WattHours(*total)));
            }
        }
        Ok(None)
    }

    pub(crate) async fn billing(
        &mut self,
        direction: Direction,
        at: i64,
        is_month: bool,
        is_recent: bool,
    ) -> Result<BillingRegisters, DeviceError> {
        let Some(channel) = channel(direction) else {
            return Ok(BillingRegisters::default());
        };
        // Meters settle at 00:00 on the 1st unless they are programmed otherwise.
        let settlement = self.stored(SETTLEMENT_DAY, &[]).await?;
        let is_calendar = matches!(settlement[..], [] | [0, 0 | 1]);
        let is_settled = is_month && is_calendar;
        let item = (channel << 16) + u32::from(is_settled);
        let frozen = self.freeze(DAILY, channel, at).await?;
        let mut rates: Vec<i64> = frozen.into_iter().skip(1).collect();
        if !is_settled && !is_recent {
            return Ok(BillingRegisters::of(&rates, None));
        }
        if rates.is_empty() {
            for rate in 1..=5 {
                match energies(&self.stored(item + (rate << 8), &[]).await?).first() {
                    Some(energy) => rates.push(*energy),
                    None => break,
                }
            }
        }
        let demand = self.stored(DEMAND + item, &[]).await?;
        // The unit is 0.1 W, and the time of the maximum follows.
        let time = demand.get(3..).and_then(|time| self.minute(time));
        let demand = demand.get(..3).and_then(|bytes| data::digits(bytes).ok());
        // A meter with a slow clock still holds the month before.
        let month = month_start(at - 1, self.zone_s)..=at;
        let demand = demand.filter(|_| time.is_some_and(|time| month.contains(&time)));
        let demand = demand.filter(|demand| is_calendar && *demand > 0);
        Ok(BillingRegisters::of(
            &rates,
            demand.map(|demand| (demand + 5) / 10),
        ))
    }

    /// The total and any rates that were frozen at exactly this time.
    async fn freeze(
        &mut self,
        (latest, period_s, depth): Series,
        channel: u32,
        at: i64,
    ) -> Result<Vec<i64>, DeviceError> {
        if (at + self.zone_s) % period_s != 0 {
            return Ok(Vec::new());
        }
        // Freezes are numbered from the newest, and a meter skips those during a power cut. The
        // search therefore starts at the expected position and then bisects.
        let mut low = 0;
        let mut high = depth - 1;
        let mut index = 0;
        while low <= high {
            let item = latest + index as u32;
            match self.freeze_time(item).await? {
                Some(time) if time == at => {
                    let values = self.stored(item + (channel << 8), &[]).await?;
                    let is_same = self.freeze_time(item).await? == Some(at);
                    return Ok(if is_same {
                        energies(&values)
                    } else {
                        Vec::new()
                    });
                }
                Some(time) if time > at && index == 0 => {
                    (low, index) = (1, ((time - at) / period_s).clamp(1, high));
                    continue;
                }
                Some(time) if time > at => low = index + 1,
                _ => high = index - 1,
            }
            index = (low + high) / 2;
        }
        Ok(Vec::new())
    }

    async fn freeze_time(&mut self, item: u32) -> Result<Option<i64>, DeviceError> {
        let time = self.stored(item, &[]).await?;
        Ok(self.minute(&time))
    }

    fn minute(&self, bytes: &[u8]) -> Option<i64> {
        let [minute, hour, day, month, year] = *bytes.first_chunk()?;
        data::time([0, minute, hour, day, month, year], self.zone_s).ok()
    }

    /// A stored item, which is empty if the meter does not have it. A rejection may concern only
    /// the requested time, so only items that the meter ignores are remembered as missing.
    async fn stored(&mut self, item: u32, arguments: &[u8]) -> Result<Vec<u8>, DeviceError> {
        if self.missing.contains(&item) {
            return Ok(Vec::new());
        }
        match self.query(item, arguments, 0).await {
            Ok(value) => return Ok(value),
            Err(DeviceError::Refused { .. }) => {}
            Err(_) => {
                self.value(FORWARD, 4).await?;
                self.missing.push(item);
            }
        }
        Ok(Vec::new())
    }
}

/// The start of the device's month that contains a Unix time.
fn month_start(at: i64, zone_s: i64) -> i64 {
    let local = jiff::Timestamp::from_second(at + zone_s).unwrap_or_default();
    let day = jiff::tz::Offset::UTC.to_datetime(local).day();
    at - (at + zone_s).rem_euclid(86_400) - i64::from(day - 1) * 86_400
}

/// Consecutive energies in watt-hours, up to the first invalid one.
fn energies(bytes: &[u8]) -> Vec<i64> {
    let (values, _) = bytes.as_chunks::<4>();
    let values = values.iter().map_while(|value| data::digits(value).ok());
    values.map(|value| value * STEP_WH).collect()
}

/// The totals of a load record (appendix B of the standard), if it is for this time. They are the
/// fourth of the blocks that end with `AA`, or the only block.
fn load_record(record: &[u8], time: &[u8]) -> Vec<i64> {
    let [0xA0, 0xA0, _length, body @ .., 0xAA, _checksum, 0xE5] = record else {
        return Vec::new();
    };
    let body = body.strip_prefix(time).unwrap_or_default();
    match body.split(|byte| *byte == 0xAA).collect::<Vec<_>>()[..] {
        [totals] | [_, _, _, totals, ..] if totals.len() == 16 => energies(totals),
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_load_record_counts_only_if_it_is_valid_and_for_the_requested_time() {
        let time = [0x15, 0x10, 0x01, 0x07, 0x26];
        let totals = [0x78, 0x56, 0x34, 0x12, 0x99, 0, 0, 0];
        let parts: [&[u8]; 7] = [
            &[0xA0, 0xA0, 27],
            &time,
            &[0xAA; 3],
            &totals,
            &[0xFF; 8],
            &[0xAA; 3],
            &[0, 0xE5],
        ];
        let mut record = parts.concat();
        assert_eq!(load_record(&record, &time), [123_456_780, 990]);
        assert!(load_record(&record, &[0, 0x10, 0x01, 0x07, 0x26]).is_empty());
        for length in 0..record.len() {
            assert!(load_record(&record[..length], &time).is_empty());
        }
        record[..2].fill(0xE0);
        assert!(load_record(&record, &time).is_empty());
    }
}
