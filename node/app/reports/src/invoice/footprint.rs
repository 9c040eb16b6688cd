//! What a bill takes from its days: the gain of trading and, once it is issued, the green energy
//! and the CO₂.

use tr::tr;
use wattle_client::api::{Day, Days};
use wattle_formats::bill::BilledMeter;
use wattle_formats::books::{Energy, narrow};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_words::shown;

use super::Bill;
use crate::footprint::Footprint;
use crate::trading::{Purchases, TradedEnergy};

impl Bill {
    /// The bill's green energy and CO₂. A draft has none, and neither has a bill without purchases
    /// or consumption.
    pub fn footprint(&self) -> Option<Footprint> {
        self.footprint
            .filter(|it| it.green_share_bp.is_some() || it.purchased_wh > 0)
    }

    /// The period whose daily totals the bill still needs. See [`Bill::add_days`].
    pub fn missing_days(&self) -> Option<(DeliveryInterval, DeliveryInterval)> {
        let lacks_gain = !self.has_days && self.has_trades();
        (self.lacks_footprint() || lacks_gain).then_some(self.period)
    }

    fn lacks_footprint(&self) -> bool {
        self.draft.is_none() && self.footprint.is_none()
    }

    /// The energy on the bill's lines, by where it came from.
    pub(super) fn traded(&self) -> TradedEnergy {
        let billed = self.billed();
        self.purchases.map_or(billed, |it| billed.delivered(it))
    }

    fn billed(&self) -> TradedEnergy {
        TradedEnergy::of(self.items.iter().map(|it| (it.kind, it.energy, it.amount)))
    }

    /// Explains why the lines bought from neighbors can exceed the energy received from them.
    pub(super) fn replacement_note(&self) -> Option<String> {
        let replaced_wh = self.traded().from_grid - self.billed().from_grid;
        (replaced_wh > 0).then(|| {
            tr!(
                "The grid supplied {} kWh of your purchases in a seller's place, at the agreed \
                 price.",
                shown::short_kwh(replaced_wh)
            )
        })
    }

    /// Takes the gain, the footprint and the neighbors' deliveries from the daily totals of `wattle
    /// usage`, without the changes of later bills and notes.
    pub fn add_days(&mut self, days: &Days) {
        let total: Day = days.days.iter().sum();
        let changes = days.restatements.iter();
        let later: Energy = changes
            .filter_map(|it| Some(it.within(self.period)?.energy()))
            .sum();
        self.has_days = true;
        if self.draft.is_none() || days.is_drafted {
            self.purchases = Some(Purchases {
                received: total.received() - later.received,
                total: total.purchased() - later.purchased,
            });
            if let Some((own, mut effects)) = self.trading.zip(total.trading) {
                effects.omits_corrections = own.omits_corrections;
                self.trading = Some(effects);
            }
        }
        if !self.lacks_footprint() {
            return;
        }

        let true_ups = self.true_ups();

        let used = i128::from(total.used.0) - later.used + true_ups.used;
        let purchased = total.purchased() - later.purchased + true_ups.purchased;
        self.set_footprint(used, total.green, purchased);
    }

    /// Calculates the footprint, if the bill's items or its settled intervals determine it.
    pub(super) fn calculate_footprint(&mut self) {
        if self.draft.is_some() {
            return;
        }

        self.purchases = self.settled.as_ref().map(|settled| Purchases {
            received: settled.usage.received(),
            total: settled.usage.purchased(),
        });
        if self.is_hand_read() {
            let traded = self.traded();
            let purchased = traded.bought + traded.from_grid + self.true_ups().purchased;
            self.set_footprint(purchased, WattHours::ZERO, purchased);
        } else if let Some(usage) = self.settled.as_ref().map(|it| it.usage) {
            self.set_footprint(usage.used.0.into(), usage.green, usage.purchased());
        }
    }

    fn set_footprint(&mut self, used: i128, green: WattHours, purchased: i128) {
        let mut total = Day {
            used: WattHours(narrow(used)),
            green,
            grid: WattHours(narrow(purchased)),
            co2_ug: Some(narrow(purchased * self.factor)),
            ..Day::default()
        };
        // One hand-read meter, even a deducted one, makes each interval of its point an estimate.
        if self.meters().any(is_mostly_estimated) {
            total.unmeasured = total.used;
        }

        self.footprint = Some(Footprint::of(&total));
    }

    fn true_ups(&self) -> Energy {
        let details = self.invoice.billing.as_ref();
        details.map_or_else(Energy::default, |it| Energy::of_true_ups(&it.bill))
    }

    fn is_hand_read(&self) -> bool {
        let mut own = self.meters().filter(|it| !it.is_deducted).peekable();
        own.peek().is_some() && own.all(is_mostly_estimated)
    }
}

fn is_mostly_estimated(meter: &BilledMeter) -> bool {
    u64::from(meter.estimated) * 2 > meter.last.0.saturating_sub(meter.first.0)
}
