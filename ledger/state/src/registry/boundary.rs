//! Main meters, which measure the park's connections to the utility.
//!
//! They measure the energy that the utility bills. Their totals are compared with the sum of all
//! points at month close, and are never added to a point. Signing, corrections, resets and
//! replacements follow the same rules as for other meters.

use crate::metering::check_register;
use crate::rows::table::Table;
use crate::rows::{RowError, parts, require};
use crate::{State, table_number};
use wattle_formats::keys::PublicKey;
use wattle_formats::limits::BOUNDARY_METERS_MAX;
use wattle_formats::registration::{BoundaryMeter, Meter, MeterId, MeterKind};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::units::WattHours;

/// Meters at the boundary, by id.
#[derive(Debug, Clone)]
pub struct BoundaryMeters {
    rows: Table<MeterId, BoundaryMeter>,
}

parts!(BoundaryMeters { rows });

impl Default for BoundaryMeters {
    fn default() -> BoundaryMeters {
        BoundaryMeters {
            rows: Table::new(table_number::BOUNDARY_METERS),
        }
    }
}

impl BoundaryMeters {
    /// Checks each main meter's ID and opening register.
    pub(crate) fn check(&self) -> Result<(), RowError> {
        let table = table_number::BOUNDARY_METERS;
        for (id, meter) in self.rows.iter() {
            let holds = meter.id == *id && check_register(meter.register).is_ok();
            require(table, holds, "has an invalid ID or reading")?;
        }
        Ok(())
    }

    /// The main meter with this ID.
    pub fn get(&self, meter: MeterId) -> Option<&BoundaryMeter> {
        self.rows.get(&meter)
    }

    /// All main meters, sorted by ID.
    pub fn iter(&self) -> impl Iterator<Item = &BoundaryMeter> {
        self.rows.iter().map(|(_, meter)| meter)
    }

    /// Whether the park's points trade behind a single utility connection in an interval. This is
    /// assumed if the park has a main meter.
    pub fn has_one_connection(&self, interval: DeliveryInterval) -> bool {
        self.iter().any(|meter| meter.from <= interval)
    }

    /// A main meter as a `Meter`, for the reading rules. Its point is a placeholder that they
    /// ignore.
    pub(crate) fn device(&self, meter: MeterId) -> Option<Meter> {
        self.rows.get(&meter).map(|row| Meter {
            id: row.id,
            point: PointId(0),
            kind: row.kind,
            key: row.key,
            from: row.from,
            register: row.register,
            rated_w: row.rated_w,
        })
    }

    pub(super) fn set_rating(&mut self, meter: MeterId, rated_w: u32) {
        if let Some(row) = self.rows.get_mut(&meter) {
            row.rated_w = rated_w;
        }
    }

    /// Sets the key of a replaced meter.
    pub(crate) fn set_key(&mut self, meter: MeterId, key: PublicKey) {
        if let Some(row) = self.rows.get_mut(&meter) {
            row.key = key;
        }
    }
}

/// The main meters' totals. Each is `None` unless all its meters were read at both ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct MainMeterTotals {
    /// Energy imported from the grid.
    pub(crate) imported: Option<WattHours>,
    /// Energy exported to the grid.
    pub(crate) exported: Option<WattHours>,
}

impl State {
    /// Registers a main meter.
    pub(crate) fn register_boundary_meter(
        &mut self,
        meter: &BoundaryMeter,
        leaf: u64,
    ) -> Result<(), Rejection> {
        if self.registry.device(meter.id).is_some() {
            return Err(Rejection::IdTaken);
        }
        self.registry.check_new_key(&meter.key)?;
        self.clock().check_gate(meter.from)?;
        check_register(meter.register)?;
        if meter.rated_w == 0 {
            return Err(Rejection::RatingInvalid);
        }
        if !matches!(meter.kind, MeterKind::Import | MeterKind::Export) {
            return Err(Rejection::BoundaryKind);
        }
        if self.registry.boundary().rows.len() >= BOUNDARY_METERS_MAX {
            return Err(Rejection::TooManyBoundaryMeters);
        }
        // Nothing below can be refused.
        self.keep_connection(meter.from);
        let role = wattle_formats::registration::Role::Meter(meter.id);
        self.registry.insert_key(meter.key, role, leaf);
        let rows = &mut self.registry.boundary_mut().rows;
        rows.insert(meter.id, meter.clone());
        let device = self.registry.device(meter.id);
        self.readings
            .start(&device.expect("the meter was just registered"));
        Ok(())
    }

    /// The park's import and export over an inclusive range, without estimates. A total is `None`
    /// if one of its meters lacks a reading at either end, and both are if there is no main meter.
    pub(crate) fn main_meter_totals(
        &self,
        range: (DeliveryInterval, DeliveryInterval),
    ) -> MainMeterTotals {
        MainMeterTotals {
            imported: self.main_total(MeterKind::Import, range),
            exported: self.main_total(MeterKind::Export, range),
        }
    }
}
