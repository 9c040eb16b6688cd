//! Explains the changes that final settlement made for the point.

use crate::explain::amounts::{SharedInputs, compare_sums, grid_alone};
use crate::explain::gather::{ExplanationInputs, MeterData};
use crate::explain::{Adjustment, ExplainError, InitialSettlement, MeterChange, MeterUsed};
use crate::intervals::{SettledInterval, SettledPoint};
use wattle_market::settlement::PointSettlement;

impl SharedInputs<'_> {
    /// The point's adjustment, or `None` if final settlement changed nothing.
    pub(super) fn adjustment(
        &self,
        earlier: Option<&SettledInterval>,
        differences: &mut Vec<String>,
    ) -> Result<Option<Adjustment>, ExplainError> {
        let ExplanationInputs { of, adjusted, .. } = self.inputs;
        let points = adjusted.as_ref().map(|adjusted| &adjusted.points);
        let Some((points, adjusted)) = points.and_then(|points| Some((points, points.get(of)?)))
        else {
            return Ok(None);
        };
        let initial = self.inputs.initial.as_ref();
        let earlier = earlier.and_then(|earlier| Some((earlier, earlier.points.get(of)?)));
        let before = match earlier {
            Some((earlier, leaf)) => Some(self.before(earlier, leaf, differences)?),
            None => None,
        };
        let others = points.iter().filter(|(point, other)| {
            *point != of
                && other
                    .before
                    .as_ref()
                    .is_some_and(|before| own_energy_changed(before, &other.line))
        });
        Ok(Some(Adjustment {
            entry: adjusted.entry,
            before,
            postings: adjusted.postings.clone(),
            meters: changes(initial, self.inputs.last.as_ref()),
            others: others.map(|(point, other)| (*point, other.entry)).collect(),
        }))
    }

    /// Recomputes and explains the initial settlement.
    fn before(
        &self,
        earlier: &SettledInterval,
        leaf: &SettledPoint,
        differences: &mut Vec<String>,
    ) -> Result<InitialSettlement, ExplainError> {
        let out_of_range = ExplainError::OutOfRange(self.inputs.of);
        let terms = self.terms.of_run(earlier, leaf);
        let seen = self.inputs.initial.as_ref();
        let amounts = self.amounts(earlier, &terms, seen, differences)?;
        let grid_alone = grid_alone(&leaf.line, &terms).ok_or(out_of_range)?;
        compare_sums(leaf, &amounts, &grid_alone, differences);
        Ok(InitialSettlement {
            entry: leaf.entry,
            line: leaf.line,
            pool_price: earlier.pool_price,
            amounts,
            grid_alone: leaf.line.grid_alone,
            credit: leaf.line.credit,
        })
    }
}

/// Whether the point's own metered energy changed, regardless of other points.
fn own_energy_changed(before: &PointSettlement, after: &PointSettlement) -> bool {
    let own = |line: &PointSettlement| (line.net, line.load, line.green, line.actual);
    own(before) != own(after)
}

/// The meters whose data differs between the two settlements.
fn changes(initial: Option<&MeterData>, last: Option<&MeterData>) -> Vec<MeterChange> {
    let earlier = |meter: &MeterUsed| {
        let (_, meters) = initial?;
        meters.iter().find(|one| one.meter == meter.meter)
    };
    let meters = last.iter().flat_map(|(_, meters)| meters);
    let changed = meters.filter(|meter| earlier(meter) != Some(*meter));
    changed
        .map(|meter| MeterChange {
            before: earlier(meter).cloned(),
            after: meter.clone(),
        })
        .collect()
}
