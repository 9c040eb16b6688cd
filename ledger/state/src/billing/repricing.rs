//! Bills the register of a band that has no hours in the bill's month, such as September's sharp
//! peak on October's bill.
//!
//! Settlement takes that energy in the nearest band. The bill then moves it to a line with its own
//! price, and the difference goes to the residue, as the loss uplift does.

use super::lines::LineKey;
use super::periods::Payers;
use super::series::Slot;
use super::{clear, narrow, wide};
use crate::State;
use crate::months::grid::GridUse;
use wattle_formats::bill::LineKind;
use wattle_formats::registration::Meter;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_ordered::Map;

impl State {
    /// Notes the right price of a slot that is settled at the price of `target`.
    pub(super) fn reprice(
        &mut self,
        meter: &Meter,
        payers: Payers,
        slot: &Slot,
        target: DeliveryInterval,
    ) {
        if meter.kind.is_credit() || self.average_price(target).is_some() {
            return;
        }

        // A tariff that has dropped the band has no price for it, so the earlier one applies.
        let local = LocalQuarter::of(slot.at, self.registry.utc_offset_minutes());
        let setup = self.billing.setup(meter.id, target);
        let has_band = setup.is_some_and(|setup| {
            usize::from(setup.band(local, self.day_kind(slot.at))) == slot.band
        });
        let version = if has_band {
            target
        } else {
            slot.at.min(target)
        };

        let own = payers
            .occupant
            .map(|point| (point, self.import_sign(meter, point)));
        for (point, sign) in own
            .into_iter()
            .chain(payers.parent.map(|(_, point)| (point, -1)))
        {
            let settled = self.tariff_price(point, target);
            let billed =
                self.registry
                    .retail_as_of(self.tariff_of(point, target), version, slot.at);
            if let Some((settled, billed)) =
                settled.zip(billed).filter(|prices| prices.0 != prices.1)
            {
                let energy = self.billing.repriced.entry((point, settled, billed));
                *energy = narrow(wide(*energy) + sign * slot.energy);
            }
        }
    }

    /// Counts the price differences as grid purchases, and returns the changes to the bills' lines.
    pub(super) fn take_repriced_lines(&mut self, first: DeliveryInterval) -> Map<LineKey, GridUse> {
        let rows = Vec::from_iter(
            self.billing
                .repriced
                .iter()
                .map(|(key, prices)| (*key, *prices)),
        );
        clear(&mut self.billing.repriced);

        let mut changes: Map<LineKey, GridUse> = Map::new();
        for ((point, settled, billed), energy) in rows {
            let participant = self.point(point).participant;
            let key = |price| (participant, LineKind::GridEnergy, Some(price));
            let parts = [
                self.billing.lines.get(&key(settled)),
                changes.get(&key(settled)),
            ];
            let moved = wide(energy).min(parts.into_iter().flatten().map(|part| part.energy).sum());
            if moved <= 0 {
                continue;
            }

            for (price, energy) in [(settled, -moved), (billed, moved)] {
                let change = changes.entry(key(price)).or_default();
                change.energy += energy;
                change.paid += energy * i128::from(price.0);
            }

            let paid = moved * i128::from(billed.0 - settled.0);
            let month = self.month_of(first);
            self.months
                .count_purchase(month, first, point, GridUse { energy: 0, paid });
            self.billing.resold.entry(participant).paid += paid;
        }
        changes
    }
}
