//! The utility's bills, and the tenants' bills as a clerk would calculate them.

use std::collections::BTreeMap;
use std::ops::Range;

use super::truth::{
    Bands, Basic, CAFE, COLD_STORE, DINER, EXPORT, IMPORT, LIGHTS, MAIN, MILL, NEVER, OWN_PRICES,
    SHOP, Truth,
};

pub(super) const SUCCESSOR: &str = "好味面馆";
/// The feed-in price that the office has stated.
pub(super) const FEED_IN: f64 = 0.21;

/// A month's bill from the utility.
#[derive(Debug)]
pub(super) struct UtilityBill {
    pub(super) kwh: Bands<f64>,
    pub(super) added_losses: f64,
    pub(super) imported: f64,
    /// The kVA or kW of the basic charge, and its price.
    pub(super) basic: (f64, f64),
    /// The charge for the added losses, unless the bands have it.
    pub(super) unlisted_losses: f64,
    pub(super) levy: f64,
    pub(super) power_factor: f64,
    pub(super) total: f64,
}

/// Somebody's stay at a meter.
#[derive(Debug, Clone)]
pub(super) struct Stay {
    pub(super) name: &'static str,
    pub(super) meter: usize,
    pub(super) days: Range<i32>,
}

fn sum(bands: Bands<f64>) -> f64 {
    bands.iter().sum()
}

fn cost(kwh: Bands<f64>, prices: Bands<f64>) -> f64 {
    kwh.iter().zip(prices).map(|(kwh, price)| kwh * price).sum()
}

fn in_fen(yuan: f64) -> f64 {
    (yuan * 100.0).round() / 100.0
}

impl Truth {
    pub(super) fn utility_bill(&self, month: usize) -> UtilityBill {
        let story = &self.story;
        let terms = story.terms[month];
        let metered = self.kwh(MAIN, story.start(month)..story.start(month + 1));
        let added = metered.map(|kwh| (kwh * story.added_losses).round());
        let added_losses = sum(added);
        let imported = sum(metered) + added_losses;

        let mut kwh = metered;
        let mut unlisted_losses = added_losses * cost(metered, terms.prices) / sum(metered);
        if story.bands_include_losses {
            kwh = std::array::from_fn(|band| metered[band] + added[band]);
            unlisted_losses = 0.0;
        }

        let basic = match terms.basic {
            Basic::None => (0.0, 0.0),
            Basic::Capacity => (800.0, 3.3),
            Basic::Demand => (130.0, 21.0),
        };
        let levy = terms.levy * imported;
        let charges = cost(kwh, terms.prices) + unlisted_losses + levy + basic.0 * basic.1;
        let power_factor = in_fen(charges * terms.power_factor);

        UtilityBill {
            kwh,
            added_losses,
            imported,
            basic,
            unlisted_losses,
            levy,
            power_factor,
            total: in_fen(charges + power_factor),
        }
    }

    /// Everybody who buys energy, including the landlord for its lights.
    pub(super) fn stays(&self) -> Vec<Stay> {
        let story = &self.story;
        let vacancy = story.vacancy.clone().unwrap_or(NEVER..NEVER);
        let stay = |meter: usize, days| Stay {
            name: self.meters[meter].name,
            meter,
            days,
        };

        let mut meters = vec![MILL, COLD_STORE, SHOP, LIGHTS];
        meters.extend(story.has_cafe.then_some(CAFE));
        meters.extend(story.has_roof.then_some(IMPORT));
        let mut all = Vec::from_iter(meters.into_iter().map(|it| stay(it, -NEVER..NEVER)));

        all.push(stay(DINER, -NEVER..vacancy.start));
        all.extend((vacancy.end < NEVER).then(|| Stay {
            name: SUCCESSOR,
            ..stay(DINER, vacancy.end..NEVER)
        }));
        all
    }

    /// The days between the two readings on a month's bill.
    pub(super) fn period(&self, stay: &Stay, month: usize) -> Range<i32> {
        let rounds = self.meters[stay.meter].rounds;
        let opening = month.checked_sub(1);
        let opening = opening.map_or(self.story.opening(), |it| rounds[it]);
        let [start, end] =
            [opening, rounds[month]].map(|it| it.clamp(stay.days.start, stay.days.end));
        start..end
    }

    /// The kWh that a tenant buys, without those of a meter behind its own.
    fn bought(&self, stay: &Stay, month: usize) -> Bands<f64> {
        let period = self.period(stay, month);
        let own = self.kwh(stay.meter, period.clone());
        if stay.meter != MILL {
            return own;
        }

        let behind = self.kwh(CAFE, period);
        std::array::from_fn(|band| own[band] - behind[band])
    }

    /// What tenants pay per kWh in the bands that a month has.
    fn stated_prices(&self, month: usize) -> Bands<Option<f64>> {
        let choices = self.story.choices[month];
        if !choices.prices {
            return OWN_PRICES.map(Some);
        }

        // Shared losses are billed as further kWh, which bear the remainder too.
        let bill = self.utility_bill(month);
        let remainder = if !choices.remainder {
            0.0
        } else if choices.losses {
            bill.levy / bill.imported
        } else {
            (bill.levy + bill.unlisted_losses) / sum(bill.kwh)
        };
        let prices = self.story.terms[month].prices;
        std::array::from_fn(|band| {
            (bill.kwh[band] > 0.0).then_some(prices[band] + remainder + choices.surcharge)
        })
    }

    /// A reading period can reach into a month with another band. The previous month's costs what
    /// it did then, and the next month's what the nearest band does.
    fn prices(&self, month: usize) -> Bands<f64> {
        let own = self.stated_prices(month);
        let before = month
            .checked_sub(1)
            .filter(|_| self.story.reading_day >= 15);
        let before = before.map(|earlier| {
            let has_band = self.utility_bill(earlier).kwh.map(|kwh| kwh > 0.0);
            let prices = self.stated_prices(earlier);
            std::array::from_fn(|band| prices[band].filter(|_| has_band[band]))
        });
        let before: Bands<Option<f64>> = before.unwrap_or_default();

        std::array::from_fn(|band| {
            let nearest = own[band.clamp(1, 3)].or(own[2]);
            own[band].or(before[band]).or(nearest).unwrap()
        })
    }

    /// Whether the main meter or the utility's gives the import between two rounds.
    pub(super) fn measures_losses(&self) -> bool {
        self.habits.has_main_meter || self.story.reading_day == 1
    }

    /// The rate at which the tenants' energy bears the lights and the losses.
    fn sharing_rate(&self, month: usize) -> f64 {
        let choices = self.story.choices[month];
        let stays = self.stays();
        let lights = stays.iter().find(|it| it.meter == LIGHTS).unwrap();
        let round = self.period(lights, month);

        let common = sum(self.bought(lights, month));
        let bought: f64 = stays.iter().map(|it| sum(self.bought(it, month))).sum();
        let supplied = sum(self.kwh(MAIN, round.clone())) + sum(self.kwh(EXPORT, round.clone()));
        let losses = supplied + self.confirmed_added_losses(month, round) - bought;

        let shares_losses = choices.losses && self.measures_losses();
        let shared = common * f64::from(choices.common_area) + losses * f64::from(shares_losses);
        let basis = bought - common * f64::from(choices.common_area);
        (shared / basis * 1e4).floor() / 1e4
    }

    /// Tenants share the transformer losses only as far as the bill exceeds the main meter, whose
    /// days are scaled to the month. The park's first day is the latest at which it can be opened.
    fn confirmed_added_losses(&self, month: usize, round: Range<i32>) -> f64 {
        let bill = self.utility_bill(month);
        let start = if month == 0 {
            round.start.min(0)
        } else {
            round.start
        };
        let month_days = self.story.start(month + 1) - self.story.start(month);
        let scale = f64::from(month_days) / f64::from(round.end - start);
        (bill.imported - sum(self.kwh(MAIN, round)) * scale).clamp(0.0, bill.added_losses)
    }

    /// A tenant's kVA, as a mean over a calendar month.
    fn mean_kva(&self, stay: &Stay, month: usize) -> f64 {
        let [start, end] = [month, month + 1].map(|it| self.story.start(it));
        let days = (stay.days.end.min(end) - stay.days.start.max(start)).max(0);
        self.meters[stay.meter].kva * f64::from(days) / f64::from(end - start)
    }

    /// Each tenant's bill for a month, in CNY.
    pub(super) fn bills(&self, month: usize) -> BTreeMap<&'static str, f64> {
        let story = &self.story;
        let choices = story.choices[month];
        let utility = self.utility_bill(month);
        let stays = self.stays();

        let all_kwh: f64 = stays.iter().map(|it| sum(self.bought(it, month))).sum();
        let all_kva: f64 = stays.iter().map(|it| self.mean_kva(it, month)).sum();
        let per_kva = match story.terms[month].basic {
            _ if !choices.basic => 0.0,
            Basic::Demand => utility.basic.0 * utility.basic.1 / all_kva,
            _ => utility.basic.1,
        };
        let per_kwh = utility.power_factor / all_kwh * f64::from(choices.power_factor);

        let bill = |stay: &Stay| {
            let kwh = self.bought(stay, month);
            let energy = if stay.meter == SHOP {
                sum(kwh) * story.shop_prices[month]
            } else {
                cost(kwh, self.prices(month))
            };
            let energy = energy * (1.0 + self.sharing_rate(month));
            let sold = sum(self.kwh(EXPORT, self.period(stay, month)));
            let revenue = sold * FEED_IN * f64::from(stay.meter == IMPORT);
            let fee = self.habits.fee(month).filter(|_| stay.meter == MILL);
            let charges = self.mean_kva(stay, month) * per_kva + sum(kwh) * per_kwh;
            energy + charges + fee.unwrap_or(0.0) - revenue
        };
        let tenants = stays.iter().filter(|it| it.meter != LIGHTS);
        tenants.map(|it| (it.name, bill(it))).collect()
    }
}
