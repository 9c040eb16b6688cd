//! SunSpec devices: they list their own models, whose layouts are known.

mod storage;

use serde::Deserialize;
use toml::{Table, Value};

use crate::battery::BatteryAt;
use crate::connection::GridState;
use crate::error::DeviceError;
use crate::layout::{Layout, REQUEST_REGISTERS_MAX};
use crate::modbus::Bus;
use crate::profile::{RegisterTable, split_layout};
use crate::snapshot::Snapshot;
use tr::tr;

/// Where a device may keep its list of models.
const BASES: [u16; 4] = [40_000, 0, 50_000, ACCUENERGY_BASE];
/// Not in the standard, but used by AcuRev meters.
const ACCUENERGY_BASE: u16 = 4_096;
/// `SunS`, with which the list begins.
const MARK: [u16; 2] = [0x5375, 0x6E53];
/// The model that ends the list.
const END: u16 = 0xFFFF;
/// The most models scanned. No real device has half as many.
const MODELS_MAX: usize = 100;

/// The models that a SunSpec device has, and where.
#[derive(Debug, Clone)]
pub(crate) struct SunSpec {
    unit: u8,
    /// The device's supported models, the most informative first.
    models: Vec<LocatedModel>,
    /// The ID, address and length of the models that describe a hybrid's DC side.
    storage: Vec<(u16, u16, u16)>,
    /// Whether generation is read at the DC inputs.
    pub(crate) reads_pv_input: bool,
}

/// A model of a device.
#[derive(Debug, Clone)]
struct LocatedModel {
    id: u16,
    /// The address of its first register.
    at: u16,
    layout: Layout,
}

/// A layout, and the IDs of the models that share it.
struct ModelLayout {
    ids: Vec<u16>,
    layout: Layout,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Ids {
    ids: Vec<u16>,
}

/// The layouts of all models that are read.
fn known_models() -> Result<Vec<ModelLayout>, String> {
    let text = include_str!("../profiles/sunspec.toml");
    let mut table: Table = text.parse().map_err(|error| format!("{error}"))?;
    let Some(Value::Array(models)) = table.remove("model") else {
        return Err(tr!("no SunSpec models found"));
    };
    let mut known = Vec::new();
    for model in models {
        let mut model: Table = model.try_into().map_err(|error| format!("{error}"))?;
        let layout = split_layout(&mut model)?;
        let Ids { ids } = model.try_into().map_err(|error| format!("{error}"))?;
        known.push(ModelLayout { ids, layout });
    }
    Ok(known)
}

/// The layout of one model.
#[cfg(any(test, feature = "simulated"))]
pub(crate) fn layout(id: u16) -> Option<Layout> {
    let known = known_models().ok()?;
    let mut models = known.into_iter();
    models
        .find(|model| model.ids.contains(&id))
        .map(|model| model.layout)
}

/// What follows in the list of models after a header.
#[derive(Debug, PartialEq, Eq)]
enum NextModel {
    Model(u16),
    End,
}

/// The position of the header after the one at `at`. Fails if the model's length overflows.
fn next(at: u16, id: u16, length: u16) -> Result<NextModel, String> {
    if id == END {
        return Ok(NextModel::End);
    }
    let next = at.checked_add(2).and_then(|at| at.checked_add(length));
    next.map(NextModel::Model).ok_or_else(|| {
        tr!(
            "SunSpec model {id} at {at} reports an invalid length of {length} registers",
            id,
            at,
            length
        )
    })
}

impl SunSpec {
    /// Reads a device's model list, or returns `None` if it has none.
    pub(crate) async fn discover(bus: &mut Bus, unit: u8) -> Result<Option<SunSpec>, DeviceError> {
        for base in BASES {
            match bus.words(unit, RegisterTable::Holding, base, 2).await {
                Ok(words) if words == MARK => {
                    return SunSpec::list(bus, unit, base + 2).await.map(Some);
                }
                Ok(_) | Err(DeviceError::Refused { .. }) => {}
                Err(DeviceError::Silent { .. }) if base == ACCUENERGY_BASE => {}
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }

    async fn list(bus: &mut Bus, unit: u8, first: u16) -> Result<SunSpec, DeviceError> {
        let known = known_models().map_err(|reason| DeviceError::profile("sunspec", reason))?;
        let mut found = Vec::new();
        let mut storage = Vec::new();
        let mut at = first;
        for _ in 0..MODELS_MAX {
            let header = match bus.words(unit, RegisterTable::Holding, at, 2).await {
                Ok(header) => header,
                // Some devices omit the end marker.
                Err(DeviceError::Refused { .. }) if !found.is_empty() => break,
                Err(error) => return Err(error),
            };
            let id = header[0];
            let length = header[1];
            let step = next(at, id, length).map_err(|reason| bus.place().unexpected(reason))?;
            if let Some(rank) = known.iter().position(|model| model.ids.contains(&id)) {
                found.push((rank, at, id));
            }
            if [storage::MPPT, storage::BATTERY].contains(&id) {
                storage.push((id, at, length));
            }
            match step {
                NextModel::Model(next) => at = next,
                NextModel::End => break,
            }
        }
        found.sort_unstable();
        let place = |(rank, at, id): (usize, u16, u16)| LocatedModel {
            id,
            at,
            layout: known[rank].layout.clone(),
        };
        let models = found.into_iter().map(place).collect();
        Ok(SunSpec {
            unit,
            models,
            storage,
            reads_pv_input: false,
        })
    }

    /// Whether any of its models counts energy or controls a battery.
    pub(crate) fn counts(&self) -> bool {
        let counts = |model: &LocatedModel| !model.layout.register.is_empty();
        self.models
            .iter()
            .any(|model| counts(model) || model.layout.battery.is_some())
    }

    /// The address and layout of the battery model, if any.
    pub(crate) async fn battery(
        &self,
        bus: &mut Bus,
    ) -> Result<Option<(u16, &BatteryAt)>, DeviceError> {
        let mut models = self.models.iter();
        let found = models.find_map(|model| Some((model, model.layout.battery.as_ref()?)));
        let Some((LocatedModel { id, at, .. }, battery)) = found else {
            return Ok(None);
        };
        // The device may have been replaced since its models were listed.
        let header = bus.words(self.unit, RegisterTable::Holding, *at, 1).await?;
        if header == [*id] {
            Ok(Some((*at, battery)))
        } else {
            let reason = tr!("the SunSpec battery model's address has changed");
            Err(bus.place().unexpected(reason))
        }
    }

    /// Reads all current values, or returns `None` if the models have moved.
    pub(crate) async fn read(&self, bus: &mut Bus) -> Result<Option<Snapshot>, DeviceError> {
        let mut snapshot = Snapshot::default();
        for LocatedModel { id, at, layout } in &self.models {
            let mut spans = layout.spans(*at, REQUEST_REGISTERS_MAX);
            // Also read the model's ID, to detect a replaced device.
            if let Some(first) = spans.first_mut() {
                first.words += first.first - at;
                first.first = *at;
            }
            let image = match bus.image(self.unit, RegisterTable::Holding, &spans).await {
                Err(DeviceError::Refused { .. }) => return Ok(None),
                image => image?,
            };
            if image.words(*at, 1) != Some(&[*id]) {
                return Ok(None);
            }
            let part = layout.snapshot(&image, *at);
            let mut part = part.map_err(|reason| bus.place().unexpected(reason))?;
            if (201..=214).contains(id) {
                // SolarEdge reports export as positive power, with any make of meter.
                if snapshot
                    .identity
                    .manufacturer
                    .to_lowercase()
                    .starts_with("solaredge")
                {
                    part.power_w = part.power_w.map(i64::saturating_neg);
                }
                part.grid_w = snapshot.power_w.and(part.power_w);
            }
            snapshot.complete(part);
        }
        if snapshot.grid_state == Some(GridState::Disconnected) && is_delivering(&snapshot) {
            snapshot.grid_state = Some(GridState::OffGrid);
        }
        self.read_storage(bus, &mut snapshot).await?;
        Ok(Some(snapshot))
    }
}

/// Whether the inverter is running. If it is also disconnected, it supplies an island.
fn is_delivering(snapshot: &Snapshot) -> bool {
    let state = snapshot.state.as_deref().unwrap_or_default();
    state.starts_with("feeding in") || snapshot.power_w.is_some_and(|watts| watts < 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_model_layout_parses() {
        let known = known_models().unwrap();
        let ids: Vec<u16> = known.iter().flat_map(|model| model.ids.clone()).collect();
        for id in [1, 101, 102, 103, 111, 112, 113, 201, 204, 211, 214, 701] {
            assert!(ids.contains(&id), "{id}");
        }
    }

    #[test]
    fn sunspec_model_list_past_the_last_register_is_rejected() {
        assert_eq!(next(40_002, 1, 66), Ok(NextModel::Model(40_070)));
        assert_eq!(next(65_534, END, 0), Ok(NextModel::End));
        assert!(next(65_000, 1, 600).is_err());
        assert!(next(65_535, 1, 0).is_err());
    }
}
