//! Writes a battery setpoint: the revert timer first, only changes, and each one read back.

use std::time::Duration;

use super::{BatteryAt, BatteryOrder, SetpointValue, Value, Write};
use crate::error::DeviceError;
use crate::layout::{REQUEST_REGISTERS_MAX, join};
use crate::modbus::Bus;
use crate::number::Number;
use crate::profile::RegisterTable;

/// Some devices apply a write shortly after acknowledging it.
const READ_BACK_DELAYS_MS: [u64; 3] = [0, 200, 800];

/// Options for [`Device::control`](crate::Device::control).
#[derive(Debug, Clone, Copy, Default)]
pub struct Control {
    /// Accept a device that would keep the setpoint indefinitely.
    pub allow_no_revert_timer: bool,
    /// Leave the revert timer running if the device already has this setpoint.
    pub keep_timer: bool,
}

/// A write with its absolute address and value.
struct PlannedWrite<'a> {
    write: &'a Write,
    unit: u8,
    at: u16,
    words: Vec<u16>,
}

impl BatteryAt {
    /// Applies a setpoint or releases the battery. Returns whether the command was written.
    pub(crate) async fn control(
        &self,
        bus: &mut Bus,
        unit: u8,
        base: u16,
        order: Option<BatteryOrder>,
        options: Control,
    ) -> Result<bool, DeviceError> {
        let at = bus.place().at.clone();
        let odd = |reason| DeviceError::Odd {
            at: at.clone(),
            reason,
        };
        let writes = self.writes(order);
        let needed = self.needs(writes).map(|(at, words)| (false, at, words));
        let spans = join(needed.collect(), base, REQUEST_REGISTERS_MAX);
        let image = bus.image(unit, RegisterTable::Holding, &spans).await?;
        let full = image.value(self.full.as_ref(), base).map_err(odd)?;
        let mut plan = Vec::new();
        for write in writes {
            let words = write.words(order, full, &image, base).map_err(odd)?;
            plan.push(PlannedWrite {
                write,
                unit,
                at: base.wrapping_add(write.at),
                words,
            });
        }
        let mut is_changed = !options.keep_timer;
        if order.is_some() {
            match set_timer(bus, &plan).await? {
                Some(is_written) => is_changed |= is_written,
                None if options.allow_no_revert_timer => {
                    plan.retain(|step| !step.is_timer() || step.write.write_only);
                }
                None => return Err(DeviceError::NoRevertTimer { at }),
            }
        }
        let requests: Vec<_> = plan.chunk_by(|_, next| next.write.joined).collect();
        for (index, request) in requests.iter().enumerate() {
            // The last write starts the command and its timer. A release is never skipped.
            let is_forced = order.is_none() || is_changed && index + 1 == requests.len();
            if is_forced || !is_current(bus, request).await? {
                apply(bus, request).await?;
                is_changed = true;
            }
        }
        Ok(is_changed)
    }
}

/// Whether the timer had to be written, or `None` if it cannot be confirmed.
async fn set_timer(bus: &mut Bus, plan: &[PlannedWrite<'_>]) -> Result<Option<bool>, DeviceError> {
    let Some(timer) = plan
        .iter()
        .find(|step| step.is_timer() && !step.write.write_only)
    else {
        return Ok(None);
    };
    let request = std::slice::from_ref(timer);
    let result = match is_current(bus, request).await {
        Ok(true) => return Ok(Some(false)),
        Ok(false) => apply(bus, request).await,
        Err(error) => Err(error),
    };
    match result {
        Ok(()) => Ok(Some(true)),
        Err(DeviceError::NotApplied { .. }) => Ok(None),
        Err(DeviceError::Refused { .. }) => {
            // A device that also rejects the other registers has a different problem.
            if let Some(other) = plan.iter().find(|step| !step.is_timer()) {
                is_current(bus, std::slice::from_ref(other)).await?;
            }
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

async fn is_current(bus: &mut Bus, request: &[PlannedWrite<'_>]) -> Result<bool, DeviceError> {
    for step in request {
        if step.write.write_only || step.read(bus).await? != step.words {
            return Ok(false);
        }
    }
    Ok(true)
}

async fn apply(bus: &mut Bus, request: &[PlannedWrite<'_>]) -> Result<(), DeviceError> {
    let words: Vec<u16> = request.iter().flat_map(|step| step.words.clone()).collect();
    bus.write(request[0].unit, request[0].at, &words).await?;
    for step in request {
        if !step.write.write_only {
            step.confirm(bus).await?;
        }
    }
    Ok(())
}

impl PlannedWrite<'_> {
    fn is_timer(&self) -> bool {
        matches!(
            self.write.value,
            Value::Asked(SetpointValue::Seconds | SetpointValue::Minutes)
        )
    }

    async fn read(&self, bus: &mut Bus) -> Result<Vec<u16>, DeviceError> {
        bus.words(
            self.unit,
            RegisterTable::Holding,
            self.at,
            self.write.kind.words(),
        )
        .await
    }

    async fn confirm(&self, bus: &mut Bus) -> Result<(), DeviceError> {
        for delay in READ_BACK_DELAYS_MS {
            tokio::time::sleep(Duration::from_millis(delay)).await;
            if self.accepts(&self.read(bus).await?) {
                return Ok(());
            }
        }
        Err(DeviceError::NotApplied {
            at: bus.place().at.clone(),
            register: self.at,
        })
    }

    /// A timer may already be counting down, and a device may round power by up to 1%.
    fn accepts(&self, words: &[u16]) -> bool {
        let Write {
            kind, order, value, ..
        } = *self.write;
        let number = |words| kind.number(kind.bits(order, words));
        let (Some(Number::Whole(wanted)), Some(Number::Whole(found))) =
            (number(&self.words), number(words))
        else {
            return false;
        };
        match value {
            Value::Fixed(_) => found == wanted,
            Value::Asked(SetpointValue::Seconds) => ((wanted - 5).max(1)..=wanted).contains(&found),
            Value::Asked(SetpointValue::Minutes) => ((wanted - 1).max(1)..=wanted).contains(&found),
            Value::Asked(_) => (found - wanted).abs() <= wanted.abs() / 100,
        }
    }
}
