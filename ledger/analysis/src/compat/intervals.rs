//! Released functions that read a settlement's inputs back from its leaves. The leaves do not show
//! all of them, so readers now take them from [`wattle_state::ledger::Ledger::replay_settlements`].

use crate::intervals::{IntervalLeaves, SettledInterval, SettledIntervals, SettledPoint};
use wattle_formats::export::{Entries, EntriesError, Source};
use wattle_market::point::PointId;
use wattle_market::points::Points;
use wattle_market::settlement::{ConnectionEnergy, ForwardPosition, MeteredEnergy, PointInput};
use wattle_market::units::{Money, WattHours};

/// Reads an interval's initial settlement, starting at its first leaf. Returns `None` if the log
/// ends before the settlement is complete.
///
/// # Errors
/// [`EntriesError`].
pub fn settled_interval(
    source: &dyn Source,
    first_entry: u64,
) -> Result<Option<SettledInterval>, EntriesError> {
    let mut intervals = SettledIntervals::default();
    for entry in Entries::open(source)?.starting_at(first_entry) {
        if let Some(IntervalLeaves::Settled(settled)) = intervals.entry(&entry?) {
            return Ok(Some(settled));
        }
    }
    Ok(None)
}

impl SettledPoint {
    /// Reconstructs inputs that settle to this line, or `None` if the line is inconsistent. A line
    /// does not store every meter's energy: if a battery both charged and discharged in the
    /// interval, both values may be too small by the same amount, which does not affect the line.
    pub fn restored_input(&self) -> Option<PointInput> {
        let line = &self.line;
        let green = &line.green;
        let generation = WattHours(green.total().try_into().ok()?);
        let taken = generation.checked_sub(line.net)?.checked_sub(line.load)?;

        let is_all_stored = green.self_used.checked_add(green.stored)? == generation;
        let charge = if is_all_stored {
            green.stored.max(taken)
        } else {
            green.stored
        };
        let discharge = if line.load == WattHours::ZERO {
            WattHours::ZERO
        } else {
            charge.checked_sub(taken)?
        };

        let contracted = line.contracted;
        Some(PointInput {
            terms: self.terms,
            position: ForwardPosition {
                sold: contracted.positive_part(),
                bought: WattHours::ZERO.checked_sub(contracted)?.positive_part(),
                cash: self.forward_cash(),
            },
            energy: MeteredEnergy {
                generation,
                load: line.load,
                charge,
                discharge,
                connection: Some(ConnectionEnergy {
                    import: line.need,
                    export: line.surplus,
                }),
                actual: line.actual,
            },
        })
    }
}

impl SettledInterval {
    /// Inputs that settle to these leaves with the [deliveries](Self::deliveries);
    /// none where a line contradicts itself.
    pub fn restored_inputs(&self) -> Option<Points<PointInput>> {
        let restored = |(point, settled): (&PointId, &SettledPoint)| {
            let mut input = settled.restored_input()?;
            for delivery in self.supplied.get(point).into_iter().flatten() {
                let (energy, cash) = delivery.sold_by(*point);
                let position = &mut input.position;
                let opposite = if energy > 0 {
                    &mut position.bought
                } else {
                    &mut position.sold
                };
                *opposite = opposite.checked_add(delivery.energy)?;
                position.cash = position.cash.checked_sub(Money(cash.try_into().ok()?))?;
            }
            Some((*point, input))
        };
        self.points.iter().map(restored).collect()
    }
}
