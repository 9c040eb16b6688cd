//! A participant's daily energy and money totals.

use super::{Extent, SettledLine};
use serde::{Deserialize, Serialize};
use wattle_formats::books::{Energy, Restatement, View, Withheld, narrow};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::{Money, Price, WattHours};

/// `GET /v1/days?participant=N&from=N&to=N`: private.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Days {
    /// The participant ID.
    pub participant: ParticipantId,
    /// Local days with settled intervals, in order.
    pub days: Vec<Day>,
    /// The view that the days show.
    pub view: View,
    /// The true-ups and notes that the days include.
    pub restatements: Vec<Restatement>,
    /// Whether open months include all readings so far, as the draft bill does. Otherwise they omit
    /// readings that arrived after initial settlement.
    pub is_drafted: bool,
    /// The `from` of the next request, if the range has more than 32 settled days.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<DeliveryInterval>,
    /// The ledger position of this response.
    pub log: Extent,
}

/// Totals for one local day across the participant's points, from the latest settlements.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Day {
    /// The first interval of the day.
    pub first: DeliveryInterval,
    /// Total usage.
    pub used: WattHours,
    /// Usage supplied by on-site solar and batteries.
    pub own: WattHours,
    /// Usage supplied by other participants.
    pub park: WattHours,
    /// Usage supplied by the grid.
    pub grid: WattHours,
    /// Usage matched in the same interval by certified solar energy, generated on site or delivered
    /// with a purchase. Estimates earn no certificates.
    #[serde(default)]
    pub green: WattHours,
    /// Energy sold within the park and to the grid.
    pub given: WattHours,
    /// Energy purchased to charge batteries, in addition to usage.
    #[serde(default)]
    pub stored: WattHours,
    /// The part of `stored` that other participants supplied. It is omitted if it is zero.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub stored_from_park: WattHours,
    /// Net revenue; negative for a cost.
    pub credit: Money,
    /// Net revenue under the grid-only baseline.
    pub grid_alone: Money,
    /// The number of settlement lines with estimated readings.
    pub estimated: u32,
    /// Battery savings, if a battery was active.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage: Option<StorageGain>,
    /// What orders gained against trading the same energy at the pool price, if any were filled.
    /// Negative for a loss.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order_gain: Option<Money>,
    /// The part of the usage that true-ups and notes added.
    #[serde(default)]
    pub restated: WattHours,
    /// The figures that notes have made unknown. Their values here omit those notes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub withheld: Option<Withheld>,
    /// The retail value of the energy that was bought within the park.
    #[serde(default)]
    pub displaced: Money,
    /// Energy that was sold but not delivered, and that the pool did not replace.
    #[serde(default)]
    pub shortfall: WattHours,
    /// The part of `given` in hours whose retail price was below the feed-in price.
    #[serde(default)]
    pub given_in_valley: WattHours,
    /// How trading changes the rest of the bill.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trading: Option<TradingEffects>,
    /// The part of the usage in intervals without readings, such as all usage of a hand-read meter.
    #[serde(default)]
    pub unmeasured: WattHours,
    /// The location-based CO₂ of all purchases, in micrograms.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub co2_ug: Option<i64>,
}

/// How trading changes a bill beyond the energy cost. If no flag is set, the bill without trading
/// would be higher by `credit` − `grid_alone` + `avoided_uplift` + `valley_deduction`.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TradingEffects {
    /// The loss uplift that purchases within the park avoided.
    pub avoided_uplift: Money,
    /// The valley deduction, which a seller also bears without trading.
    #[serde(default)]
    pub valley_deduction: Money,
    /// Whether a part of the change in the loss uplift is unknown.
    pub omits_uplift: bool,
    /// Whether a resale cap applies, whose refunds depend on the neighbors' trades.
    pub omits_cap_refund: bool,
    /// Whether tiers or a power factor adjustment apply, which depend on the month's grid energy.
    pub omits_surcharges: bool,
    /// Whether exports may bear a valley deduction, which depends on the neighbors' trades.
    pub omits_valley_deduction: bool,
    /// Whether true-ups or notes have changed the energy since it was traded.
    pub omits_corrections: bool,
}

impl TradingEffects {
    fn add(&mut self, other: TradingEffects) {
        self.avoided_uplift.0 = self.avoided_uplift.0.saturating_add(other.avoided_uplift.0);
        self.valley_deduction.0 = self
            .valley_deduction
            .0
            .saturating_add(other.valley_deduction.0);
        self.omits_uplift |= other.omits_uplift;
        self.omits_cap_refund |= other.omits_cap_refund;
        self.omits_surcharges |= other.omits_surcharges;
        self.omits_valley_deduction |= other.omits_valley_deduction;
        self.omits_corrections |= other.omits_corrections;
    }
}

/// Daily battery savings against the same load and generation without a battery, at grid prices.
/// Excludes degradation cost.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StorageGain {
    /// Money saved; negative for a loss.
    pub money: Money,
    /// The reduction in purchased energy; negative for an increase.
    pub energy: WattHours,
}

impl Days {
    /// Creates a response with these days.
    pub fn new(participant: ParticipantId, days: Vec<Day>, log: Extent) -> Days {
        Days {
            participant,
            days,
            log,
            ..Days::default()
        }
    }
}

fn is_zero(energy: &WattHours) -> bool {
    *energy == WattHours::ZERO
}

impl Day {
    /// Sums some lines of a statement.
    pub fn of_lines(first: DeliveryInterval, lines: &[SettledLine]) -> Day {
        let runs = || lines.iter().filter_map(SettledLine::last);
        let displaced = lines.iter().filter_map(|it| {
            Some(i128::from(it.last()?.line.wheeled().0) * i128::from(it.retail.0))
        });
        let valley = lines.iter().filter(|it| Some(it.retail) < it.feed_in);
        let valley = valley.filter_map(|it| Some(i128::from(it.last()?.line.surplus.0)));
        let shortfall = runs().map(|run| i128::from(run.line.unmatched.short.0));
        Day {
            displaced: Money(narrow(displaced.sum())),
            given_in_valley: WattHours(narrow(valley.sum())),
            shortfall: WattHours(narrow(shortfall.sum())),
            estimated: runs().filter(|run| !run.substituted.is_empty()).count() as u32,
            ..Day::of_energy(first, &runs().map(|run| Energy::of(&run.line)).sum())
        }
    }

    /// A day with the given settlement totals.
    pub(crate) fn of_energy(first: DeliveryInterval, energy: &Energy) -> Day {
        let [used, own, park, grid, green, given, stored] = [
            energy.used,
            energy.used_on_site,
            energy.used_from_park,
            energy.used_from_grid,
            energy.matched,
            energy.sold,
            energy.stored(),
        ]
        .map(|value| WattHours(narrow(value)));
        let [credit, grid_alone] =
            [energy.credit, energy.grid_alone].map(|value| Money(narrow(value)));
        Day {
            first,
            used,
            own,
            park,
            grid,
            green,
            given,
            stored,
            stored_from_park: WattHours(narrow(energy.received - energy.used_from_park)),
            credit,
            grid_alone,
            ..Day::default()
        }
    }

    /// All energy taken from neighbors and the grid in Wh, including what charged batteries.
    pub fn purchased(&self) -> i128 {
        let parts = [self.park, self.grid, self.stored];
        parts.iter().map(|it| i128::from(it.0)).sum()
    }

    /// The part of [`Day::purchased`] that neighbors delivered.
    pub fn received(&self) -> i128 {
        i128::from(self.park.0) + i128::from(self.stored_from_park.0)
    }

    /// Adds the energy of true-ups or notes.
    pub fn restate(&mut self, change: &Energy, withheld: Option<Withheld>) {
        let added = Day::of_energy(self.first, change);
        let added = Day {
            restated: added.used,
            withheld,
            ..added
        };
        *self = Day {
            first: self.first,
            storage: self.storage,
            ..[*self, added].iter().sum()
        };
    }

    /// Adds the gain from battery storage, compared with having none. `feed_in` gives each
    /// interval's feed-in price.
    #[must_use]
    pub fn with_storage(
        mut self,
        lines: &[SettledLine],
        feed_in: impl Fn(DeliveryInterval) -> Price,
    ) -> Day {
        let mut gain = StorageGain::default();
        let mut was_used = false;
        for settled in lines {
            // An estimated interval does not show how much the battery charged or discharged.
            let run = settled.last().filter(|run| run.substituted.is_empty());
            let Some(line) = run.map(|run| &run.line) else {
                continue;
            };
            let generated = narrow(line.green.total());
            let left = generated.saturating_sub(line.load.0);
            was_used |= left != line.net.0;
            let need = (-left).max(0);
            let surplus = left.max(0);
            let without = i128::from(surplus) * i128::from(feed_in(settled.interval).0)
                - i128::from(need) * i128::from(settled.retail.0);
            let more = i128::from(line.grid_alone.0) - without;
            let more = i64::try_from(more).unwrap_or(i64::MAX);
            gain.money = Money(gain.money.0.saturating_add(more));
            let less = need.saturating_sub(line.need.0);
            gain.energy = WattHours(gain.energy.0.saturating_add(less));
        }
        self.storage = was_used.then_some(gain);
        self
    }
}

impl<'a> std::iter::Sum<&'a Day> for Day {
    /// Adds everything except `first` and `storage`.
    fn sum<I: Iterator<Item = &'a Day>>(days: I) -> Day {
        days.fold(Day::default(), |mut sum, day| {
            let pairs = [
                (&mut sum.used, day.used),
                (&mut sum.own, day.own),
                (&mut sum.park, day.park),
                (&mut sum.grid, day.grid),
                (&mut sum.green, day.green),
                (&mut sum.given, day.given),
                (&mut sum.given_in_valley, day.given_in_valley),
                (&mut sum.stored, day.stored),
                (&mut sum.stored_from_park, day.stored_from_park),
                (&mut sum.restated, day.restated),
                (&mut sum.shortfall, day.shortfall),
                (&mut sum.unmeasured, day.unmeasured),
            ];
            for (sum, part) in pairs {
                sum.0 = sum.0.saturating_add(part.0);
            }
            sum.credit = Money(sum.credit.0.saturating_add(day.credit.0));
            sum.grid_alone = Money(sum.grid_alone.0.saturating_add(day.grid_alone.0));
            sum.estimated = sum.estimated.saturating_add(day.estimated);
            if let Some(gain) = day.order_gain {
                let sum = sum.order_gain.get_or_insert_default();
                sum.0 = sum.0.saturating_add(gain.0);
            }
            sum.displaced.0 = sum.displaced.0.saturating_add(day.displaced.0);
            if let Some(effects) = day.trading {
                sum.trading.get_or_insert_default().add(effects);
            }
            if let Some(co2) = day.co2_ug {
                sum.co2_ug = Some(sum.co2_ug.unwrap_or(0).saturating_add(co2));
            }
            sum.withheld = sum.withheld.max(day.withheld);
            sum
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::{RunLine, Standing};
    use super::*;
    use wattle_formats::registration::MeterKind;
    use wattle_market::point::PointId;
    use wattle_market::settlement::{GreenSplit, PointSettlement, Tranches};

    const RETAIL: i64 = 900_000;
    const FEED_IN: i64 = 400_000;

    /// A settled line in which the battery charged by `taken`, or discharged if that is negative.
    fn line(load: i64, generated: i64, taken: i64) -> SettledLine {
        let net = generated - load - taken;
        let surplus = WattHours(net.max(0));
        let need = WattHours((-net).max(0));
        let zero = WattHours(0);
        let none = Tranches::default();
        let line = PointSettlement {
            net: WattHours(net),
            load: WattHours(load),
            surplus,
            need,
            green: GreenSplit {
                self_used: WattHours(generated.min(load)),
                stored: WattHours((generated - load).clamp(0, taken.max(0))),
                surplus,
                lost: zero,
            },
            contracted: zero,
            delta: WattHours(net),
            physical: WattHours(net),
            deviation: zero,
            tranches: none,
            pool: none,
            unmatched: none,
            received: zero,
            wheeling: Money(0),
            forward_intake: zero,
            pool_intake: zero,
            actual: true,
            delivered_green: zero,
            sent: zero,
            kept: zero,
            cancelled: zero,
            credit: Money(0),
            grid_alone: Money(surplus.0 * FEED_IN - need.0 * RETAIL),
        };
        SettledLine {
            feed_in: None,
            interval: DeliveryInterval(0),
            point: PointId(1),
            retail: Price(RETAIL),
            standing: Standing::Only,
            is_price_estimated: false,
            initial: Some(RunLine {
                leaf: 0,
                substituted: Vec::new(),
                line,
                postings: Vec::new(),
            }),
            adjusted: None,
        }
    }

    fn storage(lines: &[SettledLine]) -> Option<StorageGain> {
        let day = Day::of_lines(DeliveryInterval(0), lines);
        day.with_storage(lines, |_| Price(FEED_IN)).storage
    }

    #[test]
    fn battery_gain_is_the_avoided_retail_cost_less_the_lost_feed_in_revenue() {
        // 10 kWh of solar energy is stored instead of exported, and 9 kWh is discharged later.
        let lines = [line(2_000, 12_000, 10_000), line(9_500, 0, -9_000)];
        let gain = storage(&lines).unwrap();
        assert_eq!(gain.money, Money(9_000 * RETAIL - 10_000 * FEED_IN));
        assert_eq!(gain.energy, WattHours(9_000));
    }

    #[test]
    fn battery_charged_from_the_grid_at_a_flat_price_shows_its_losses() {
        let lines = [line(1_000, 0, 10_000), line(9_500, 0, -9_000)];
        let gain = storage(&lines).unwrap();
        assert_eq!(gain.money, Money(-1_000 * RETAIL));
        assert_eq!(gain.energy, WattHours(-1_000));
    }

    #[test]
    fn battery_charging_from_the_grid_is_not_counted_as_consumption() {
        let lines = [line(1_000, 0, 10_000), line(9_500, 0, -9_000)];
        let day = Day::of_lines(DeliveryInterval(0), &lines);
        let [used, own, grid, stored] = [day.used, day.own, day.grid, day.stored];
        assert_eq!(
            [used.0, own.0, grid.0, stored.0],
            [10_500, 9_000, 1_500, 10_000]
        );
    }

    #[test]
    fn estimated_intervals_yield_no_battery_gain() {
        let mut estimated = line(1_000, 0, 10_000);
        let run = estimated.initial.as_mut().unwrap();
        run.substituted = vec![MeterKind::Charge];
        assert_eq!(storage(&[estimated]), None);
    }

    #[test]
    fn point_without_a_battery_reports_no_battery_gain() {
        assert_eq!(storage(&[line(5_000, 0, 0), line(1_000, 4_000, 0)]), None);
    }
}
