//! The valley deduction, and the exclusion of grid replacement energy from the energy received
//! within the park (rules.md, section 33).

use wattle_ordered::Map;

use super::{ParkTerms, PointSettlement, PoolRule, Settlement};
use crate::share::{proportion, share};
use crate::units::{Money, Price, WattHours};

/// The solar energy that stayed in the park without a trade: A in step 4.
pub(super) fn untraded_solar<'a>(lines: impl Iterator<Item = &'a PointSettlement> + Clone) -> i128 {
    let net: i128 = lines.clone().map(|line| i128::from(line.net.0)).sum();
    let solar = lines.map(|line| i128::from(line.unmatched.green.positive_part().0));
    (solar.sum::<i128>() - net.max(0)).max(0)
}

/// The retail prices below the park's feed-in price, lowest first, each with the watt-hours of
/// solar energy that replaced grid energy at that price.
pub fn valley_prices<'a>(
    park: &ParkTerms,
    lines: impl Iterator<Item = (Price, &'a PointSettlement)> + Clone,
) -> Vec<(Price, i128)> {
    let mut needs = Map::<Price, i128>::new();
    for (retail, line) in lines.clone() {
        if retail < park.feed_in && line.unmatched.need.0 > 0 {
            *needs.entry(retail).or_default() += i128::from(line.unmatched.need.0);
        }
    }
    if needs.is_empty() {
        return Vec::new();
    }

    let mut stays = untraded_solar(lines.map(|(_, line)| line));
    let assign = |(retail, need): (&Price, &i128)| {
        let assigned = stays.min(*need);
        stays -= assigned;
        (*retail, assigned)
    };
    needs.iter().map(assign).collect()
}

/// Each seller bears its share of the energy at its own `feed_in` price. If `is_capped`, a negative
/// retail price takes no more than that price.
pub(super) fn deductions<'a>(
    rule: PoolRule,
    park: &ParkTerms,
    lines: impl Iterator<Item = (Price, &'a PointSettlement)> + Clone,
    feed_in: impl Iterator<Item = Price>,
    is_capped: bool,
) -> Option<Vec<Money>> {
    if !rule.has_valley_deduction() {
        return Some(Vec::new());
    }
    let replaced = valley_prices(park, lines.clone());
    if replaced.is_empty() {
        return Some(Vec::new());
    }

    let solar = lines.map(|(_, line)| line.unmatched.green.positive_part());
    let solar: Vec<(usize, WattHours)> = solar.enumerate().collect();
    let shares_at = |price: Price| {
        let mut total = 0_i128;
        for (retail, energy) in &replaced {
            let floor = if is_capped { retail.0.max(0) } else { retail.0 };
            let gap = (i128::from(price.0) - i128::from(floor)).max(0);
            total = total.checked_add(energy.checked_mul(gap)?)?;
        }
        Some(proportion(WattHours(total.try_into().ok()?), &solar))
    };

    let mut by_price = Map::new();
    let mut parts = Vec::with_capacity(solar.len());
    for (place, price) in feed_in.enumerate() {
        if !by_price.contains_key(&price) {
            by_price.insert(price, shares_at(price)?);
        }
        parts.push(Money(by_price[&price][place].1.0));
    }
    Some(parts)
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
