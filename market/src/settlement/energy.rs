//! Steps 1 and 2: a point's metered energy and its difference from the contracted position.
//!
//! Plain `i64` arithmetic: the inputs are within bounds, and [`crate::limits`] proves from these
//! that every quantity here is below 2³⁴.

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

use super::{MeteredEnergy, PointInput, PointSettlement, Tranches};
use crate::units::{Money, WattHours};

/// Allocation of a point's own generation (step 1). The parts sum to total generation.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct GreenSplit {
    /// g1: consumed on site.
    pub self_used: WattHours,
    /// g2: stored in the point's battery.
    pub stored: WattHours,
    /// g: exported from the point.
    pub surplus: WattHours,
    /// Unaccounted generation. Always zero under both metering methods; included for
    /// reconciliation.
    pub lost: WattHours,
}

impl GreenSplit {
    /// The total generation, in watt-hours.
    pub fn total(&self) -> i128 {
        let parts = [self.self_used, self.stored, self.surplus, self.lost];
        parts.iter().map(|part| i128::from(part.0)).sum()
    }
}

/// `max(value, 0)`.
fn pos(value: i64) -> i64 {
    value.max(0)
}

/// N and L of step 1.
fn net_and_load(energy: &MeteredEnergy) -> (i64, i64) {
    let behind = energy.generation.0 + energy.discharge.0 - energy.charge.0;
    match energy.connection {
        Some(connection) => {
            let net = connection.export.0 - connection.import.0;
            (net, pos(behind - net))
        }
        None => (behind - energy.load.0, energy.load.0),
    }
}

impl MeteredEnergy {
    /// N of step 1: net energy, positive for a net export.
    pub fn net(&self) -> WattHours {
        WattHours(net_and_load(self).0)
    }
}

/// The green split of step 1: own load first, then own storage, then the surplus.
fn green_split(generation: i64, load: i64, charge: i64, surplus: i64) -> GreenSplit {
    let self_used = generation.min(load);
    let stored = (generation - self_used).min(charge);
    let left = generation - self_used - stored;
    let green = left.min(surplus);
    GreenSplit {
        self_used: WattHours(self_used),
        stored: WattHours(stored),
        surplus: WattHours(green),
        lost: WattHours(left - green),
    }
}

/// Steps 1 and 2 for one point. Later steps fill in the pool, money and certificate fields.
pub(super) fn measure(input: &PointInput) -> PointSettlement {
    let (net, load) = net_and_load(&input.energy);
    let surplus = pos(net);
    let need = pos(-net);
    let green = green_split(
        input.energy.generation.0,
        load,
        input.energy.charge.0,
        surplus,
    );

    let contracted = input.position.sold.0 - input.position.bought.0;
    let delta = net - contracted;
    let physical = delta.clamp(-need, surplus);
    let deviation = delta - physical;
    let tranche_green = pos(green.surplus.0 - pos(contracted));
    assert!(
        tranche_green <= pos(physical),
        "green surplus is part of the surplus"
    );
    let tranches = Tranches {
        green: WattHours(tranche_green),
        other: WattHours(pos(physical) - tranche_green),
        long: WattHours(pos(deviation)),
        need: WattHours(pos(-physical)),
        short: WattHours(pos(-deviation)),
    };
    PointSettlement {
        net: WattHours(net),
        load: WattHours(load),
        surplus: WattHours(surplus),
        need: WattHours(need),
        green,
        contracted: WattHours(contracted),
        delta: WattHours(delta),
        physical: WattHours(physical),
        deviation: WattHours(deviation),
        tranches,
        pool: Tranches::default(),
        unmatched: tranches,
        received: WattHours::ZERO,
        wheeling: Money::ZERO,
        forward_intake: WattHours(need.min(pos(-contracted))),
        pool_intake: WattHours::ZERO,
        actual: input.energy.actual,
        delivered_green: WattHours::ZERO,
        sent: WattHours::ZERO,
        kept: WattHours::ZERO,
        cancelled: WattHours::ZERO,
        credit: Money::ZERO,
        grid_alone: Money::ZERO,
    }
}
