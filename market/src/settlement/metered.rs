//! The valley deduction, and the exclusion of grid replacement energy from the energy received
//! within the park (rules.md, section 33).

use super::{ParkTerms, PointSettlement, PoolRule, Settlement};
use crate::share::{proportion, share};
use crate::units::{Money, Price, WattHours};

/// What each point pays back because its solar energy stayed in the park, where it replaced grid
/// energy that costs less than the feed-in price.
///
/// `lines` has each point's retail price and settlement, in order. The result has the same order,
/// or is empty if nobody pays. It is `None` if the total does not fit 64 bits.
pub fn valley_deductions<'a>(
    rule: PoolRule,
    park: &ParkTerms,
    lines: impl Iterator<Item = (Price, &'a PointSettlement)> + Clone,
) -> Option<Vec<Money>> {
    if !rule.has_valley_deduction() {
        return Some(Vec::new());
    }
    let needs = lines
        .clone()
        .map(|(retail, line)| (retail, line.unmatched.need.0));
    let mut needs: Vec<_> = needs
        .filter(|(retail, need)| *retail < park.feed_in && *need > 0)
        .collect();
    if needs.is_empty() {
        return Some(Vec::new());
    }
    needs.sort_unstable();
    let net: i128 = lines.clone().map(|(_, line)| i128::from(line.net.0)).sum();
    let solar = lines.map(|(_, line)| line.unmatched.green.positive_part());
    let solar: Vec<(usize, WattHours)> = solar.enumerate().collect();
    let unmatched: i128 = solar.iter().map(|(_, energy)| i128::from(energy.0)).sum();
    let mut stays = (unmatched - net.max(0)).max(0);
    let mut total = 0i128;
    for (retail, need) in needs {
        let assigned = stays.min(need.into());
        stays -= assigned;
        let gap = i128::from(park.feed_in.0) - i128::from(retail.0);
        total = total.checked_add(assigned.checked_mul(gap)?)?;
    }
    let parts = proportion(WattHours(total.try_into().ok()?), &solar);
    Some(parts.into_iter().map(|(_, part)| Money(part.0)).collect())
}

/// Subtracts from `received` the energy that the grid supplied in place of undelivered sales. It is
/// taken first from pool purchases, up to the amount that came from unused forward purchases.
pub(super) fn remove_unmetered(settlement: &mut Settlement) {
    let missing = settlement.totals.short.0 - settlement.totals.long.0;
    if missing <= 0 {
        return;
    }
    let lines = &mut settlement.points;
    let unbacked =
        |line: &PointSettlement| line.pool_intake.0 - line.pool.green.0 - line.pool.other.0;
    let from_pool = lines.values().map(unbacked).sum::<i64>().clamp(0, missing);
    let pool = lines.values().map(|line| line.pool_intake).enumerate();
    let pool = share(WattHours(from_pool), &pool.collect::<Vec<_>>());
    let forward = lines.values().map(|line| line.forward_intake).enumerate();
    let forward = share(WattHours(missing - from_pool), &forward.collect::<Vec<_>>());
    for (line, ((_, pool), (_, forward))) in lines.values_mut().zip(pool.into_iter().zip(forward)) {
        line.pool_intake.0 -= pool.0;
        line.forward_intake.0 -= forward.0;
        line.received.0 -= pool.0 + forward.0;
    }
    settlement.totals.received.0 -= missing;
}
