//! What a meter's registers cost on a tariff: the advance times the ratio and the band's price.

use std::collections::{BTreeMap, BTreeSet};

use wattle_formats::books::{MovedBand, narrow};
use wattle_formats::metering::{BANDS, band_with_hours};
use wattle_formats::registration::{MeterId, TariffId};
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::point::PointId;
use wattle_market::settlement::ParkTerms;
use wattle_market::units::{Price, WattHours};
use wattle_reports::bands::Bands;
use wattle_state::State;
use wattle_state::billing::MonthDraft;

use crate::plan::derive::{left_behind, tariff_at};
use crate::plan::lease::formula_price;
use crate::{Park, Period};

/// Energy in watt-hours, and its cost in nano-yuan.
#[derive(Debug, Clone, Copy)]
pub(super) struct Cost {
    pub(super) energy: i128,
    /// The lowest and the highest cost, unless spot prices apply. They differ if the registers do
    /// not show at which of several prices the energy was used.
    pub(super) range: Option<(i128, i128)>,
    /// The largest advance that is priced in another band.
    pub(super) moved: Option<MovedBand>,
}

impl Cost {
    pub(super) const ZERO: Cost = Cost {
        energy: 0,
        range: Some((0, 0)),
        moved: None,
    };

    pub(super) fn plus(self, other: Cost, is_added: bool) -> Cost {
        let (energy, range) = if is_added {
            (other.energy, other.range)
        } else {
            (-other.energy, other.range.map(|(low, high)| (-high, -low)))
        };
        Cost {
            energy: self.energy + energy,
            range: self.range.zip(range).map(|(a, b)| (a.0 + b.0, a.1 + b.1)),
            moved: (self.moved.into_iter().chain(other.moved)).max_by_key(|it| it.energy),
        }
    }

    /// The same energy at an unknown price.
    pub(super) fn unpriced(self) -> Cost {
        Cost {
            range: None,
            ..self
        }
    }

    pub(super) fn within(energy: i128, prices: impl Iterator<Item = Price> + Clone) -> Cost {
        let at = |price: Price| energy * i128::from(price.0);
        Cost {
            energy,
            range: prices
                .clone()
                .min()
                .zip(prices.max())
                .map(|(a, b)| (at(a), at(b))),
            moved: None,
        }
    }
}

/// Selects the feed-in or the export price.
pub(super) type SalesPrice = fn(&ParkTerms) -> Price;

/// A tariff in one interval.
#[derive(Clone, Copy)]
struct Rate {
    at: DeliveryInterval,
    price: Price,
    /// The tariff's own name for the interval.
    band: Option<u8>,
}

/// Prices meters for one month.
pub(super) struct Pricer<'a> {
    state: &'a State,
    park: Park<'a>,
    draft: &'a MonthDraft,
    rates: BTreeMap<TariffId, Option<Vec<Rate>>>,
    /// The meters whose hours should be their tariff's, but are not.
    left_behind: BTreeSet<MeterId>,
    /// The distinct feed-in and export prices of the month, once a seller has needed them.
    terms: Option<Vec<ParkTerms>>,
    /// Whether costs are compared with a baseline, where a band without hours joins the nearest.
    pub(super) is_baseline: bool,
}

impl<'a> Pricer<'a> {
    pub(super) fn new(state: &'a State, park: Park<'a>, draft: &'a MonthDraft) -> Self {
        Pricer {
            state,
            park,
            draft,
            rates: BTreeMap::new(),
            left_behind: left_behind(draft.last, park).into_keys().collect(),
            terms: None,
            is_baseline: false,
        }
    }

    /// `None` if the price is provisional, or the meter has neither a complete load curve nor
    /// registers at both ends.
    pub(super) fn cost(
        &mut self,
        meter: MeterId,
        period: Period,
        priced: Period,
        tariff: TariffId,
    ) -> Option<Cost> {
        let rates = self.rates_in(priced, tariff)?;
        let cost = self.metered(meter, period, tariff, &rates)?;
        Some(self.unless_spot(cost, &rates))
    }

    /// What the positive values of a curve cost. It starts with the month.
    pub(super) fn cost_of_curve(&mut self, curve: &[i128], tariff: TariffId) -> Option<Cost> {
        let first = self.draft.first;
        let rates = self.rates_in((first, self.draft.last), tariff)?;
        let cost = rates.iter().fold(Cost::ZERO, |sum, rate| {
            let energy = curve[(rate.at.0 - first.0) as usize].max(0);
            sum.plus(Cost::within(energy, [rate.price].into_iter()), true)
        });
        Some(self.unless_spot(cost, &rates))
    }

    /// What some energy earns from the grid, at any of the prices that `prices` selects.
    pub(super) fn revenue(&mut self, point: PointId, energy: i128, prices: &[SalesPrice]) -> Cost {
        if energy == 0 {
            return Cost::ZERO;
        }
        let registry = &self.state.registry;
        let draft = self.draft;
        let terms = self.terms.get_or_insert_with(|| {
            let all =
                (draft.first.0..=draft.last.0).map(|at| registry.terms_at(DeliveryInterval(at)));
            let mut all = Vec::from_iter(all);
            all.dedup();
            all
        });
        let own = self.state.billing.solar.feed_in(point, draft.last);
        let terms = terms.iter().map(|park_terms| ParkTerms {
            feed_in: park_terms.feed_in_of(own),
            ..*park_terms
        });
        let all = terms.flat_map(|it| prices.iter().map(move |price| price(&it)));
        let revenue = Cost::within(energy, all);
        // Final settlement derives these prices again, from spot prices or the average price.
        let is_final = registry.billing_terms_at(draft.first).average.is_none()
            && (draft.first.0..=draft.last.0)
                .all(|at| registry.spot().at(DeliveryInterval(at)).is_none());
        if is_final {
            revenue
        } else {
            revenue.unpriced()
        }
    }

    fn rates_in(&mut self, period: Period, tariff: TariffId) -> Option<Vec<Rate>> {
        if !self.rates.contains_key(&tariff) {
            self.rates.insert(tariff, self.rates_of(tariff));
        }
        let all = self.rates[&tariff].as_ref()?;
        let all = &all[all.partition_point(|it| it.at < period.0)..];
        Some(all[..all.partition_point(|it| it.at <= period.1)].to_vec())
    }

    fn unless_spot(&self, cost: Cost, rates: &[Rate]) -> Cost {
        let spot = self.state.registry.spot();
        if rates.iter().any(|it| spot.at(it.at).is_some()) {
            cost.unpriced()
        } else {
            cost
        }
    }

    fn metered(
        &self,
        meter: MeterId,
        period: Period,
        tariff: TariffId,
        rates: &[Rate],
    ) -> Option<Cost> {
        let total = self.state.readings.total(meter, period);
        let curve = rates.iter().try_fold(Cost::ZERO, |sum, rate| {
            let energy = self.state.measured(meter, rate.at)?.0.into();
            Some(sum.plus(Cost::within(energy, [rate.price].into_iter()), true))
        });
        match (total, curve) {
            (Some(total), Some(curve)) if curve.energy == total => Some(curve),
            (Some(total), _) => {
                let others = self.other_months_prices(meter, period, tariff, rates);
                let all = rates
                    .iter()
                    .map(|it| it.price)
                    .chain(others.iter().flatten().copied());
                self.by_band(meter, period, total, rates, &others)
                    .or(Some(Cost::within(total, all)))
            }
            // The registers around a load curve can scale it.
            (None, curve) => {
                let is_read_later = self.state.readings.since(meter, period.0).next().is_some();
                curve.filter(|_| !is_read_later)
            }
        }
    }

    /// The prices of each band that has hours in a reading period, but none among `rates`.
    fn other_months_prices(
        &self,
        meter: MeterId,
        period: Period,
        tariff: TariffId,
        rates: &[Rate],
    ) -> [Vec<Price>; BANDS] {
        let mut prices: [Vec<Price>; BANDS] = Default::default();
        let is_priced = |at| rates.binary_search_by_key(&at, |it| it.at);
        if let (Ok(first), Ok(last)) = (is_priced(period.0), is_priced(period.1))
            && (last - first) as u64 == period.1.0 - period.0.0
        {
            return prices;
        }

        let offset = self.park.offset();
        let band = |at, version| {
            let day = self.park.registry.kind_of_day(at, offset);
            Some(
                self.state
                    .billing
                    .setup(meter, version)?
                    .band(LocalQuarter::of(at, offset), day),
            )
        };
        let with_hours = BTreeSet::from_iter(rates.iter().filter_map(|it| band(it.at, it.at)));

        let all = (period.0.0..=period.1.0).map(DeliveryInterval);
        for at in all.filter(|at| is_priced(*at).is_err()) {
            if let Some(own) = band(at, at).filter(|it| !with_hours.contains(it)) {
                let is_kept = band(at, self.draft.last) == Some(own);
                let version = if is_kept {
                    self.draft.last
                } else {
                    at.min(self.draft.last)
                };
                let price = self
                    .state
                    .average_price(self.draft.first)
                    .or_else(|| self.state.registry.retail_as_of(tariff, version, at));
                prices[usize::from(own)].extend(price);
            }
        }
        prices
    }

    /// The advances of the time-of-use registers, scaled to that of the total.
    fn by_band(
        &self,
        meter: MeterId,
        period: Period,
        total: i128,
        rates: &[Rate],
        others: &[Vec<Price>; BANDS],
    ) -> Option<Cost> {
        let registers = |at| self.state.billing_reads(meter, (at, at)).next()?.bands;
        let opening = registers(period.0.minus(1))?;
        let closing = registers(period.1)?;
        let breaks = self.state.readings.breaks().of(meter);
        let advances = [0, 1, 2, 3, 4].map(|band| i128::from(closing[band].0 - opening[band].0));
        let sum: i128 = advances.iter().sum();
        if breaks.at(period.0) != breaks.at(period.1)
            || sum == 0
            || advances.iter().any(|it| *it < 0)
        {
            return None;
        }

        let prices = self.band_prices(meter, rates);
        let has_hours = prices.each_ref().map(|it| !it.is_empty());
        let is_uniform = rates.windows(2).all(|it| it[0].price == it[1].price);
        let is_moved = !is_uniform && self.park.registry.keeps_registers(period.0);

        let mut cost = Cost::ZERO;
        for (band, advance) in advances.into_iter().enumerate().filter(|it| it.1 > 0) {
            let priced = band_with_hours(band, has_hours);
            let energy = advance * total / sum;
            let is_repriced = !self.is_baseline && !others[band].is_empty();
            let own = if is_repriced {
                &others[band]
            } else {
                &prices[priced]
            };
            let mut part = Cost::within(energy, own.iter().copied());
            part.moved = (is_moved && priced != band && others[band].is_empty())
                .then(|| MovedBand::new(band as u8, priced as u8, WattHours(narrow(energy))));
            cost = cost.plus(part, true);
        }
        cost.range?;
        Some(Cost {
            energy: total,
            ..cost
        })
    }

    /// The prices of each band. A meter whose hours were left behind is priced by its tariff's own
    /// bands, so that its bill fails the check.
    fn band_prices(&self, meter: MeterId, rates: &[Rate]) -> [Vec<Price>; BANDS] {
        let registry = self.park.registry;
        let offset = self.park.offset();
        let has_own_hours = !self.left_behind.contains(&meter);
        let mut counted: [Vec<Price>; BANDS] = Default::default();
        let mut named: [Vec<Price>; BANDS] = Default::default();

        for rate in rates {
            let setup = self.state.billing.setup(meter, rate.at);
            let own = setup.filter(|_| has_own_hours).map(|setup| {
                let day = registry.kind_of_day(rate.at, offset);
                setup.band(LocalQuarter::of(rate.at, offset), day)
            });
            for (all, band) in [(&mut counted, own.or(rate.band)), (&mut named, rate.band)] {
                if let Some(prices) = band.and_then(|it| all.get_mut(usize::from(it))) {
                    prices.push(rate.price);
                }
            }
        }

        for (counted, named) in counted
            .iter_mut()
            .zip(named)
            .filter(|(it, _)| it.is_empty())
        {
            *counted = named;
        }
        counted
    }

    /// An average price comes from the utility bill, and not from the tariff that stores it. It is
    /// unknown until that bill is recorded.
    fn rates_of(&self, tariff: TariffId) -> Option<Vec<Rate>> {
        let state = self.state;
        let MonthDraft {
            month, first, last, ..
        } = self.draft;
        let registry = self.park.registry;
        let offset = self.park.offset();

        let lines = state.months.grid().lines().find(|(of, _)| *of == month);
        let exports = lines.map(|(_, it)| it.exports).unwrap_or_default();
        let bill = state
            .billing
            .utility_bill(*month)
            .map(|bill| (*month, bill, exports));
        let average = state
            .average_price(*first)
            .or_else(|| formula_price(tariff, bill?, self.park));
        if average.is_none() && self.park.average(tariff).is_some() {
            return None;
        }

        let mut days = BTreeMap::new();
        let rate = |at: DeliveryInterval| {
            let row = tariff_at(tariff, at, registry)?;
            let kind = registry.kind_of_day(at, offset);
            let bands = days
                .entry((row.from, kind as u8))
                .or_insert_with(|| Bands::of(row, registry).day(*month, kind));
            let quarter = usize::from(LocalQuarter::of(at, offset).quarter_of_day);
            let by_day = row
                .by_calendar
                .as_ref()
                .map(|it| it.price(at, offset, kind));
            let price = average
                .or(by_day)
                .or_else(|| Some(row.prices.as_ref()?.price(at, offset)))?;
            Some(Rate {
                at,
                price,
                band: bands.as_ref().and_then(|it| it.get(quarter).copied()),
            })
        };

        Some(
            (first.0..=last.0)
                .map(DeliveryInterval)
                .filter_map(rate)
                .collect(),
        )
    }
}
