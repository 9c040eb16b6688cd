//! Settles the difference between a closed month's estimates and a later register.

use super::month::MeterMonth;
use super::series::Slot;
use super::setup::direction;
use super::{RevisableEnergy, narrow, wide};
use crate::journal::{AccountId, JournalEntry};
use crate::{Facts, State};
use wattle_formats::bill::LineKind;
use wattle_formats::derived::Fact;
use wattle_formats::registration::{Meter, MeterKind};
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price};
use wattle_ordered::{Map, Set};

/// The energy and value that closed months overbilled to one point.
struct TrueUp {
    since: DeliveryInterval,
    energy: i128,
    value: i128,
}

impl State {
    /// The rows for a later true-up. Measured intervals are merged by band and payers, so that a
    /// meter that never reports a register adds only a few rows a month.
    pub(super) fn carried_rows(
        &self,
        result: &MeterMonth,
        range: IntervalRange,
    ) -> Vec<(DeliveryInterval, RevisableEnergy)> {
        if result.carried.is_empty() {
            return Vec::new();
        }

        let tariffs = self.tariff_periods(range);
        let is_export = result.meter.kind == MeterKind::Export;
        let exported = if is_export { &result.carried[..] } else { &[] };
        let points = exported
            .iter()
            .filter_map(|slot| self.occupant(&result.meter, slot.priced_at));
        let siblings: Map<_, _> = Set::from_iter(points)
            .into_iter()
            .map(|point| (point, self.meters_from(point, range.first)))
            .collect();

        let mut rows = Vec::new();
        let mut measured: Map<_, Vec<_>> = Map::new();
        for slot in &result.carried {
            let at = slot.at;
            let energy = narrow(slot.energy);
            if let Some(billed) = slot.billed {
                rows.push((at, RevisableEnergy { energy, ..billed }));
                continue;
            }

            let priced_at = slot.priced_at;
            let meters = [
                Some(&result.meter),
                self.parent_meter(&result.meter, priced_at),
            ];
            let payers = meters.map(|meter| {
                let point = self.occupant(meter?, priced_at)?;
                let siblings = siblings.get(&point).map_or(&[][..], Vec::as_slice);
                // The export comes from a sub-meter, so it only reduces the point's own use.
                let is_netted = meter?.kind == MeterKind::Export
                    && self.fixed_sums(siblings, point, IntervalRange::new(priced_at, priced_at))
                        [0]
                    .is_clipped();
                let kind = if is_netted {
                    MeterKind::Load
                } else {
                    self.priced_kind(meter?.kind, siblings)
                };
                Some((
                    point,
                    self.final_grid_price(kind, point, priced_at, &tariffs),
                ))
            });
            let row = (
                at,
                RevisableEnergy {
                    energy,
                    known: narrow(slot.known),
                    peak: slot.peak,
                    payers,
                },
            );

            let key = (slot.band, payers.map(|payer| payer.map(|(point, _)| point)));
            match slot.peak {
                Some(_) => measured.entry(key).or_default().push(row),
                None => rows.push(row),
            }
        }

        rows.extend(measured.values().filter_map(|rows| merge(rows)));
        rows
    }

    /// The kind of energy at whose price a meter is trued up, given its point's meters. Under a
    /// reading rule, the export of a solar plant earns the feed-in price, as it does on a bill.
    pub(super) fn priced_kind(&self, kind: MeterKind, siblings: &[&Meter]) -> MeterKind {
        let is_solar = siblings
            .iter()
            .any(|sibling| sibling.kind == MeterKind::Generation);
        if kind == MeterKind::Export && is_solar && self.closes_by_periods() {
            MeterKind::Generation
        } else {
            kind
        }
    }

    pub(super) fn post_true_ups(
        &mut self,
        result: &MeterMonth,
        last: DeliveryInterval,
        facts: &mut Facts,
    ) {
        let meter = &result.meter;
        for (
            (is_parent, point),
            TrueUp {
                since,
                energy,
                value,
            },
        ) in true_ups(&result.closed)
        {
            let sign = if is_parent {
                -direction(meter)
            } else {
                self.import_sign(meter, point)
            };
            let (energy, value) = self.less_deficit(point, sign, energy, value);
            let Ok(amount) = i64::try_from(sign * value).map(Money) else {
                continue;
            };

            let participant = self.point(point).participant;
            let entry = JournalEntry::transfer(
                AccountId::Grid,
                AccountId::Participant(participant),
                amount,
            );
            if sign == 0 || (energy, value) == (0, 0) || self.accounts.post(&entry).is_err() {
                continue;
            }

            self.count_repaid(last, participant, amount);
            if is_parent || sign > 0 {
                let resold = self.billing.resold.entry(participant);
                resold.energy -= sign * energy;
                resold.paid -= sign * value;
                self.billing.add_line(
                    (participant, LineKind::TrueUp, None),
                    -sign * energy,
                    -sign * value,
                );
            } else {
                self.billing
                    .add_line((participant, LineKind::SalesTrueUp, None), -energy, value);
            }

            let price = Price(narrow(value.checked_div(energy).unwrap_or(0)).0);
            let meter = meter.id;
            let energy = narrow(energy);
            facts.push((
                Some(participant),
                Fact::EstimateRepaid {
                    meter,
                    since,
                    last,
                    energy,
                    price,
                    amount,
                },
            ));
        }
    }

    /// Offsets a true-up that adds consumption against the point's deficit.
    fn less_deficit(
        &mut self,
        point: PointId,
        sign: i128,
        energy: i128,
        value: i128,
    ) -> (i128, i128) {
        let added = -sign * energy;
        if added <= 0 {
            return (energy, value);
        }
        let Some(deficit) = self.billing.deficits.get_mut(&point) else {
            return (energy, value);
        };
        let offset = added.min(wide(*deficit));
        *deficit = narrow(wide(*deficit) - offset);
        (
            energy + sign * offset,
            value.saturating_mul(added - offset).div_euclid(added),
        )
    }
}

/// The differences by point, with those of the parent meter's points last.
fn true_ups(closed: &[Slot]) -> Map<(bool, PointId), TrueUp> {
    let mut sums = Map::new();
    for (slot, billed) in closed.iter().filter_map(|slot| Some((slot, slot.billed?))) {
        let excess = wide(billed.energy) - slot.energy;
        for (is_parent, payer) in [false, true].into_iter().zip(billed.payers) {
            if let Some((point, price)) = payer {
                let sum = sums.entry((is_parent, point)).or_insert_with(|| TrueUp {
                    since: slot.at,
                    energy: 0,
                    value: 0,
                });
                sum.energy += excess;
                sum.value += excess * i128::from(price.0);
            }
        }
    }
    sums
}

/// Merges rows into one at the last interval, with energy-weighted prices.
fn merge(
    rows: &[(DeliveryInterval, RevisableEnergy)],
) -> Option<(DeliveryInterval, RevisableEnergy)> {
    let (at, mut merged) = *rows.last()?;
    let rows = || rows.iter().map(|(_, row)| row);
    merged.energy = narrow(rows().map(|row| wide(row.energy)).sum());
    merged.known = narrow(rows().map(|row| wide(row.known)).sum());
    merged.peak = rows().filter_map(|row| row.peak).max();
    let weight = |row: &RevisableEnergy| wide(row.known) + i128::from(merged.known.0 == 0);
    for (index, payer) in merged.payers.iter_mut().enumerate() {
        if let Some((_, price)) = payer {
            let values =
                rows().filter_map(|row| Some(weight(row) * i128::from(row.payers[index]?.1.0)));
            price.0 = values.sum::<i128>().div_euclid(rows().map(weight).sum()) as i64;
        }
    }
    Some((at, merged))
}
