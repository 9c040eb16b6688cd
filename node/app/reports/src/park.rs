//! The park's totals for a day and its ratios for a year, as far as each audience may see them.

pub mod disclosure;
pub mod flows;
pub mod month;

use wattle_client::api::{ClearedInterval, GreenPark};
use wattle_formats::books::{Booking, Energy, narrow};
use wattle_formats::derived::Fact;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_market::settlement::PointSettlement;
use wattle_ordered::Map;
use wattle_words::shown::share;

use disclosure::publishable;

/// Who reads the totals.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Audience {
    /// Visitors and tenants. Every total needs three contributors.
    #[default]
    Public,
    /// Administrative roles, who can read every meter.
    Office,
}

/// The totals of one settled interval. Energy is in Wh, and a withheld value is `None`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Totals {
    /// Consumption, excluding battery charging.
    pub load: Option<i64>,
    /// Solar generation.
    pub solar: Option<i64>,
    /// Grid import less export.
    pub grid: Option<i64>,
    /// Solar energy consumed in the park, which avoids emissions (rules.md, section 10).
    green: Option<i64>,
    /// Whether its exact difference from another total would reveal a meter, such as a battery's.
    is_green_sensitive: bool,
    /// The energy that neighbors delivered, through orders, the surplus pool and solar contracts.
    pub traded: Option<i64>,
    /// The participants' trading savings in nano-yuan.
    pub savings: Option<i64>,
    /// The emission factor recorded at settlement.
    pub milligrams_per_kwh: u32,
    /// Whether some readings were estimated.
    pub is_estimate: bool,
    /// Withheld generation that the day's rounded total includes.
    published_solar: Option<i64>,
}

/// One participant's part of the totals.
#[derive(Default)]
struct Part {
    /// The columns of the live flow, followed by green energy, since readers can combine them.
    energy: [i64; 7],
    savings: i64,
    sold: i64,
    bought: i64,
    received: i64,
}

impl Part {
    fn add(&mut self, line: &PointSettlement) {
        let energy = Energy::of(line);
        let net = i128::from(line.net.0);
        let battery = energy.discharged;
        let values = [
            energy.used,
            energy.generated,
            -net,
            battery.max(0),
            battery.min(0),
            net.max(0),
            energy.solar_used(),
        ];
        for (sum, value) in self.energy.iter_mut().zip(values) {
            *sum += narrow(value);
        }
        self.savings = self.savings.saturating_add(narrow(energy.savings()));
        self.sold += narrow(energy.sold - energy.exported).max(line.contracted.0);
        self.bought += narrow(energy.received).max(-line.contracted.0);
        self.received += narrow(energy.received);
    }
}

impl Totals {
    /// Sums an interval's settlement for each [`Audience`], in order. Other facts are ignored.
    pub fn of(
        cleared: &ClearedInterval,
        facts: &[(u64, Fact)],
        holders: &Map<PointId, ParticipantId>,
    ) -> [Totals; 2] {
        let mut office = Totals::default();
        let mut parts: Map<_, Part> = Map::new();
        for (_, fact) in facts
            .iter()
            .filter(|(_, it)| it.place().interval == Some(cleared.interval))
        {
            match Booking::of(fact) {
                Booking::Point(run) if !run.is_adjustment => {
                    parts
                        .entry(holders.get(&run.point))
                        .or_default()
                        .add(run.line);
                    office.is_estimate |= !run.line.actual;
                }
                Booking::Interval(run) => office.milligrams_per_kwh = run.factor.milligrams_per_kwh,
                _ => {}
            }
        }
        office.disclose(&parts.into_values().collect::<Vec<_>>())
    }

    fn disclose(mut self, parts: &[Part]) -> [Totals; 2] {
        let sum =
            |of: &dyn Fn(&Part) -> i64| Some(parts.iter().map(of).fold(0, i64::saturating_add));
        [self.load, self.solar, self.grid, _, _, _, self.green] =
            std::array::from_fn(|column| sum(&|it| it.energy[column]));
        self.savings = sum(&|it| it.savings);
        self.traded = sum(&|part| part.received);

        let is_safe =
            |of: fn(&Part) -> i64| publishable(&Vec::from_iter(parts.iter().map(|it| [of(it)])))[0];
        let energy = Vec::from_iter(parts.iter().map(|it| it.energy));
        let [load, solar, grid, .., green] = publishable(&energy);
        // Savings are the traded energy times a price.
        let has_many_traders = is_safe(|it| it.sold) && is_safe(|it| it.bought);
        let public = Totals {
            load: self.load.filter(|_| load),
            solar: self.solar.filter(|_| solar),
            grid: self.grid.filter(|_| grid),
            green: self
                .green
                .filter(|energy| *energy == 0 || solar && is_safe(|it| it.energy[6])),
            is_green_sensitive: !green,
            traded: self
                .traded
                .filter(|_| has_many_traders && is_safe(|part| part.received)),
            savings: self
                .savings
                .filter(|_| has_many_traders && is_safe(|it| it.savings)),
            ..self
        };
        [public, self]
    }

    /// Keeps the load and generation that were published before all meters had reported, because
    /// the difference would be a late meter's reading.
    pub fn keep_published(&mut self, load: i64, solar: i64) {
        let published = |now: Option<i64>, then| (then != 0 || now == Some(0)).then_some(then);
        self.is_green_sensitive |=
            self.green != Some(0) && (self.load, self.solar) != (Some(load), Some(solar));
        (self.load, self.solar, self.grid) = (
            published(self.load, load),
            published(self.solar, solar),
            None,
        );
    }

    /// Lets the day's rounded totals include the generation that these public totals withhold.
    pub fn publish(&mut self, office: &Totals) {
        self.published_solar = office.solar.filter(|_| self.solar.is_none());
        if self.green.is_none() && self.load.is_some() {
            self.green = office.green;
            self.is_green_sensitive = true;
        }
    }

    /// Battery discharge less charging.
    pub fn battery(&self) -> Option<i64> {
        Some(self.load? - self.solar? - self.grid?)
    }
}

/// A day's total of the values that may be shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sum {
    /// `None` if all that contributes to it is withheld.
    pub value: Option<i128>,
    /// Whether some values are withheld.
    pub is_partial: bool,
    /// Whether it is rounded to one significant digit, because the exact value is withheld.
    pub is_rounded: bool,
}

/// Rounds to one significant digit.
fn one_digit(value: i128) -> i128 {
    let step = 10_i128.pow(value.abs().checked_ilog10().unwrap_or(0));
    (value + value.signum() * step / 2) / step * step
}

impl Sum {
    fn rounded(self) -> Sum {
        Sum {
            value: self.value.map(one_digit),
            is_rounded: true,
            ..self
        }
    }

    fn of<T: Into<i128>>(values: impl Iterator<Item = Option<T>> + Clone) -> Sum {
        let is_partial = values.clone().any(|value| value.is_none());
        let total = values.flatten().map(Into::into).sum();
        Sum {
            value: (total != 0 || !is_partial).then_some(total),
            is_partial,
            is_rounded: false,
        }
    }
}

/// The latest day that has settled intervals.
#[derive(Debug, Clone, Default)]
pub struct ParkDay {
    /// Whom it is for.
    pub audience: Audience,
    /// The day's first interval.
    pub first: DeliveryInterval,
    /// Its settled intervals.
    pub intervals: Map<DeliveryInterval, Totals>,
}

impl ParkDay {
    /// Solar generation in Wh.
    pub fn solar(&self) -> Sum {
        let exact = Sum::of(
            self.intervals
                .values()
                .map(|it| it.solar.or(it.published_solar)),
        );
        if self
            .intervals
            .values()
            .any(|it| it.published_solar.is_some())
        {
            exact.rounded()
        } else {
            exact
        }
    }

    /// Energy traded within the park in Wh.
    pub fn traded(&self) -> Sum {
        Sum::of(self.intervals.values().map(|it| it.traded))
    }

    /// Trading savings in nano-yuan.
    pub fn savings(&self) -> Sum {
        Sum::of(self.intervals.values().map(|it| it.savings))
    }

    /// Avoided emissions in micrograms of CO2.
    pub fn avoided_ug(&self) -> Sum {
        let avoided = |it: &Totals| Some(i128::from(it.green?) * i128::from(it.milligrams_per_kwh));
        let exact = Sum::of(self.intervals.values().map(avoided));
        if !self
            .intervals
            .values()
            .any(|it| it.is_green_sensitive && it.green.is_some())
        {
            return exact;
        }
        exact.rounded()
    }
}

/// An annual indicator of the green energy report, in basis points.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Ratio {
    /// The year to date. Curtailment is not in the ledger and is left out.
    pub value: i128,
    /// The regulatory threshold.
    pub target: i128,
    /// Whether the threshold is a maximum.
    pub is_ceiling: bool,
}

impl Ratio {
    /// The self-consumption, self-sufficiency and export rates. `None` without generation or load.
    pub fn of_year(year: u32, months: &[GreenPark]) -> Option<[Ratio; 3]> {
        let sum = |of: fn(&GreenPark) -> i64| months.iter().map(|it| i128::from(of(it))).sum();
        let green = sum(|it| it.green.0);
        let generated = sum(|it| it.generated.0);
        let ratio = |part, whole, target, is_ceiling| {
            Some(Ratio {
                value: share(part, whole)?,
                target,
                is_ceiling,
            })
        };
        Some([
            ratio(green, generated, 6_000, false)?,
            ratio(
                green,
                sum(|it| it.used.0),
                if year < 2030 { 3_000 } else { 3_500 },
                false,
            )?,
            ratio(sum(|it| it.exported.0), generated, 2_000, true)?,
        ])
    }

    /// Whether the year to date meets the threshold.
    pub fn is_met(&self) -> bool {
        if self.is_ceiling {
            self.value <= self.target
        } else {
            self.value >= self.target
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn avoided_emissions_are_rounded_if_they_would_reveal_the_only_battery() {
        let part = |stored: i64| Part {
            energy: [500 - stored, 300, 200, 0, -stored, 0, 300 - stored],
            ..Part::default()
        };
        let totals = Totals {
            milligrams_per_kwh: 1,
            ..Totals::default()
        };
        let avoided = totals
            .disclose(&[part(0), part(0), part(77)])
            .map(|totals| {
                let intervals = Map::from_iter([(DeliveryInterval(0), totals)]);
                ParkDay {
                    intervals,
                    ..ParkDay::default()
                }
                .avoided_ug()
                .value
            });
        assert_eq!(avoided, [800, 823].map(Some));
    }

    #[test]
    fn trades_and_their_savings_reveal_no_single_plant_or_buyer() {
        let visible = |sellers: i64, buyers: i64| {
            let part = |sold, bought| Part {
                sold,
                bought,
                received: bought,
                savings: 1,
                ..Part::default()
            };
            let sales = (0..sellers).map(|_| part(60 / sellers, 0));
            let parts: Vec<_> = sales
                .chain((0..buyers).map(|_| part(0, 60 / buyers)))
                .collect();
            let totals = Totals::default().disclose(&parts);
            totals.map(|it| (it.traded, it.savings))
        };
        let none = (None, None);
        let all = |savings| (Some(60), Some(savings));
        assert_eq!(visible(3, 3), [all(6); 2]);
        assert_eq!(visible(1, 3), [none, all(4)]);
        assert_eq!(visible(3, 2), [none, all(5)]);
    }
}
