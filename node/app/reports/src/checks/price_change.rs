//! Compares new prices with those they replace, and finds likely typing errors.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use serde::Serialize;
use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::event::Action;
use wattle_formats::genesis::{Genesis, GenesisBody};
use wattle_formats::registration::TariffId;
use wattle_formats::spot::SpotTerms;
use wattle_market::grid_bill::GridTerms;
use wattle_market::interval::DeliveryInterval;
use wattle_market::limits::PRICE_MAX;
use wattle_market::settlement::ParkTerms;
use wattle_market::tariff::Tariff;
use wattle_market::units::Price;
use wattle_words::{moment, shown};

/// The prices that one action sets.
#[derive(Debug, Clone, Default, Serialize)]
pub struct PriceChange {
    /// The first interval that is billed at the new prices.
    pub effective: DeliveryInterval,
    /// The start of a later version, which the change does not replace.
    pub until: Option<DeliveryInterval>,
    /// Whether the terms apply only to whole months.
    pub monthly: bool,
    /// Old and new values.
    pub prices: Vec<ChangedPrice>,
}

/// One price, in millionths of the unit in its label.
#[derive(Debug, Clone, Serialize)]
pub struct ChangedPrice {
    /// The name and unit.
    pub label: String,
    /// The value that it replaces.
    pub old: Option<i64>,
    /// The new value, or `None` if the charge ends.
    pub new: Option<i64>,
    /// Whether the new value is probably a typing error.
    pub implausible: bool,
}

/// The usual range and the highest plausible value, in hundredths of the unit.
pub(crate) struct Bounds(RangeInclusive<i64>, i64);

pub(crate) const AVERAGE: Bounds = Bounds(35..=130, 200);
const RETAIL: Bounds = Bounds(0..=300, 300);
pub(crate) const FEED_IN: Bounds = Bounds(10..=60, 150);
pub(crate) const SURCHARGE: Bounds = Bounds(1..=30, 100);
const SPOT_LIMIT: Bounds = Bounds(-100..=500, 1_000);
pub(crate) const DEMAND: Bounds = Bounds(1_000..=10_000, 15_000);
const FEE: Bounds = Bounds(0..=50_000, 1_000_000);
const PERCENT: Bounds = Bounds(100..=2_000, 3_000);

impl Bounds {
    /// Whether a new value is probably a typing error. A jump back into the usual range is a
    /// correction, so it passes.
    pub(crate) fn is_implausible(&self, old: Option<i64>, new: i64) -> bool {
        let jumps = new != 0 && old.is_some_and(|old| differs_by(2, old, new));
        let is_extreme = new.saturating_abs() > self.1 * 10_000;
        old != Some(new) && (is_extreme || jumps && !self.0.contains(&(new / 10_000)))
    }
}

fn differs_by(factor: i64, old: i64, new: i64) -> bool {
    old > 0 && old.max(new) / factor >= old.min(new)
}

/// Basis points as millionths of a percent.
fn percent(basis_points: u32) -> i64 {
    i64::from(basis_points) * 10_000
}

/// The versions of one price, by their first interval.
type Versions<T> = BTreeMap<DeliveryInterval, T>;

impl PriceChange {
    /// Describes an action. Returns `None` if it sets no prices, or ones that the ledger rejects.
    pub fn of(action: &Action, registry: &Registry, genesis: &Genesis) -> Option<PriceChange> {
        let offset = genesis.body().utc_offset_minutes;
        let park = (registry, genesis);
        let mut change = PriceChange::default();
        match action {
            Action::SetTariff {
                tariff,
                from,
                prices,
            } => {
                prices.check().ok()?;
                change.tariff(
                    *tariff,
                    *from,
                    &|at| prices.price(at, offset),
                    prices.price_max(),
                    park,
                );
            }
            Action::SetCalendarTariff {
                tariff,
                from,
                prices,
            } => {
                prices.check().ok()?;
                let price = |at| prices.price(at, offset, registry.kind_of_day(at, offset));
                change.tariff(*tariff, *from, &price, prices.price_max(), park);
            }
            Action::SetTerms { from, terms }
                if terms.feed_in.max(terms.wheeling).0 <= PRICE_MAX
                    && terms.export <= terms.feed_in =>
            {
                let rows = registry.fixed_terms.iter().map(|row| (row.from, row.terms));
                let old = change
                    .replaces(*from, rows.collect())
                    .or(Some(registry.terms));
                change.terms([old, Some(*terms)]);
            }
            Action::SetSpotTerms { from, terms } => {
                let rows = registry.spot.iter().flat_map(|spot| &spot.terms);
                let rows = rows.map(|row| (row.from, row.terms.as_ref()));
                let old = change.replaces(*from, rows.collect()).flatten();
                change.spot([old, terms.as_ref()]);
            }
            _ => change.monthly_terms(action, registry, offset)?,
        }
        Some(change)
    }

    /// Compares a new park's prices with the default terms and tariff.
    pub fn of_new_park(park: &GenesisBody, terms: &ParkTerms, tariff: &Tariff) -> PriceChange {
        let mut change = PriceChange {
            effective: park.first_interval,
            ..PriceChange::default()
        };
        change.terms([Some(*terms), Some(park.terms)]);
        for (_, prices) in park
            .tariffs
            .iter()
            .filter(|(_, prices)| prices.check().is_ok())
        {
            let offset = park.utc_offset_minutes;
            change.average(
                |at| Some(tariff.price(at, offset).0),
                |at| prices.price(at, offset),
            );
        }
        change
    }

    /// Compares a study's terms and retail prices with the default ones, which come first.
    pub fn of_study(
        from: DeliveryInterval,
        [usual, terms]: [ParkTerms; 2],
        [usual_retail, retail]: [&dyn Fn(DeliveryInterval) -> Price; 2],
        demand: [Price; 2],
    ) -> PriceChange {
        let mut change = PriceChange {
            effective: from,
            ..PriceChange::default()
        };
        // A study explores wheeling charges far from the default one.
        let usual = ParkTerms {
            wheeling: Price::ZERO,
            ..usual
        };
        change.terms([Some(usual), Some(terms)]);
        change.average(|at| Some(usual_retail(at).0), retail);
        for Price(price) in demand {
            change.add(tr!("demand charge, CNY/kW"), [None, Some(price)], &DEMAND);
        }
        change
    }

    /// A sentence about the first implausible value.
    pub fn doubt(&self) -> Option<String> {
        let row = self.prices.iter().find(|row| row.implausible)?;
        Some(tr!(
            "{0} looks like a typing error ({1})",
            value_text(row.new),
            row.label
        ))
    }

    fn average(
        &mut self,
        old: impl Fn(DeliveryInterval) -> Option<i64>,
        new: impl Fn(DeliveryInterval) -> Price,
    ) {
        let count = 4 * DeliveryInterval::PER_WEEK;
        let mean = |price: &dyn Fn(DeliveryInterval) -> Option<i64>| {
            let prices = (0..count).map(|step| price(self.effective.plus(step)).map(i128::from));
            i64::try_from(prices.sum::<Option<i128>>()? / i128::from(count)).ok()
        };
        let means = [mean(&old), mean(&|at| Some(new(at).0))];
        self.add(tr!("four-week average, CNY/kWh"), means, &AVERAGE);
    }

    fn terms(&mut self, pair: [Option<ParkTerms>; 2]) {
        self.add(
            tr!("feed-in price, CNY/kWh"),
            pair.map(|it| Some(it?.feed_in.0)),
            &FEED_IN,
        );
        self.add(
            tr!("export price, CNY/kWh"),
            pair.map(|it| Some(it?.export.0)),
            &FEED_IN,
        );
        self.add(
            tr!("wheeling charge, CNY/kWh"),
            pair.map(|it| Some(it?.wheeling.0)),
            &SURCHARGE,
        );
    }

    fn monthly_terms(&mut self, action: &Action, registry: &Registry, offset: i16) -> Option<()> {
        match action {
            Action::SetMonthClose { from, terms } if terms.prices.is_valid() => {
                let rows = registry
                    .month_terms
                    .iter()
                    .map(|row| (row.from, row.terms.prices));
                let pair = [self.replaces(*from, rows.collect()), Some(terms.prices)];
                self.add(
                    tr!("demand charge, CNY/kW"),
                    pair.map(|it| Some(it?.demand)),
                    &DEMAND,
                );
                self.add(
                    tr!("fixed fee, CNY"),
                    pair.map(|it| Some(it?.fee.0 / 1_000)),
                    &FEE,
                );
                self.add(
                    tr!("VAT, %"),
                    pair.map(|it| Some(percent(it?.vat_basis_points))),
                    &PERCENT,
                );
            }
            Action::SetCapacity { from, prices } => {
                let rows = registry.capacity.iter().flat_map(|known| &known.prices);
                let rows = rows.map(|row| (row.from, row.prices));
                let pair = [self.replaces(*from, rows.collect()).flatten(), *prices];
                self.add(
                    tr!("capacity charge, CNY/kW"),
                    pair.map(|it| Some(it?.capacity)),
                    &DEMAND,
                );
                self.add(
                    tr!("grid fee, CNY/kWh"),
                    pair.map(|it| Some(it?.grid_fee.0)),
                    &SURCHARGE,
                );
            }
            Action::SetGridTerms { from, terms } => {
                let rows = registry
                    .grid
                    .iter()
                    .map(|row| (row.from, row.terms.as_ref()));
                let old = self.replaces(*from, rows.collect()).flatten();
                self.tiers([old, terms.as_ref()]);
            }
            Action::SetBillingTerms { from, terms } if terms.is_valid() => {
                let rows = registry.billing.as_ref()?.terms.iter().copied();
                let pair = [self.replaces(*from, rows.collect()), Some(*terms)];
                self.add(
                    tr!("loss uplift, %"),
                    pair.map(|it| Some(percent(it?.loss_bp))),
                    &PERCENT,
                );
                self.add(
                    tr!("VAT on fees, %"),
                    pair.map(|it| it?.fee_vat_bp.map(percent)),
                    &PERCENT,
                );
                let pair = pair.map(|it| it?.average);
                self.add(
                    tr!("average-price uplift, %"),
                    pair.map(|it| Some(percent(it?.uplift_bp))),
                    &PERCENT,
                );
                self.add(
                    tr!("provisional price, CNY/kWh"),
                    pair.map(|it| Some(it?.provisional.0)),
                    &AVERAGE,
                );
                self.add(
                    tr!("price ceiling, CNY/kWh"),
                    pair.map(|it| Some(it?.ceiling.0)),
                    &RETAIL,
                );
            }
            _ => return None,
        }
        self.monthly = true;
        self.effective = match registry.month_close_from {
            _ if registry
                .billing
                .as_ref()
                .is_some_and(|it| it.from == self.effective) =>
            {
                self.effective
            }
            Some(first) if first < self.effective => {
                self.effective.minus(1).last_of_month(offset).next()
            }
            first => first.unwrap_or(self.effective),
        };
        Some(())
    }

    /// Records the period of a new version, and returns the version that applied at its start.
    fn replaces<T: Copy>(&mut self, from: DeliveryInterval, versions: Versions<T>) -> Option<T> {
        self.effective = from;
        self.until = versions.range(from.next()..).next().map(|(at, _)| *at);
        versions.range(..=from).next_back().map(|(_, old)| *old)
    }

    fn add(&mut self, label: String, [old, new]: [Option<i64>; 2], bounds: &Bounds) {
        let implausible = new.is_some_and(|new| bounds.is_implausible(old, new));
        if old.or(new).is_some() {
            self.prices.push(ChangedPrice {
                label,
                old,
                new,
                implausible,
            });
        }
    }

    /// Compares the first four weeks. Each new price is paired with the one it most often replaces.
    fn tariff(
        &mut self,
        id: TariffId,
        from: DeliveryInterval,
        price: &dyn Fn(DeliveryInterval) -> Price,
        highest: Option<Price>,
        (registry, genesis): (&Registry, &Genesis),
    ) {
        let versions = registry.tariffs.iter().filter(|row| row.id == id);
        let old = self.replaces(from, versions.map(|row| (row.from, row)).collect());
        let offset = genesis.body().utc_offset_minutes;
        let old_price = |at| {
            Some(match (&old?.by_calendar, &old?.prices) {
                (Some(prices), _) => prices.price(at, offset, registry.kind_of_day(at, offset)).0,
                (_, Some(prices)) => prices.price(at, offset).0,
                _ => old?.price.0,
            })
        };
        let period = || (0..4 * DeliveryInterval::PER_WEEK).map(|step| from.plus(step));
        let mut bands: BTreeMap<Price, BTreeMap<Option<i64>, Vec<_>>> = BTreeMap::new();
        for at in period() {
            bands
                .entry(price(at))
                .or_default()
                .entry(old_price(at))
                .or_default()
                .push(at);
        }
        let olds = || period().filter_map(old_price);
        let familiar = olds().min().unwrap_or(0) / 2..=olds().max().unwrap_or(0) * 5 / 4;
        for (Price(new), replaced) in &bands {
            let Some((&old, times)) = replaced.iter().max_by_key(|(_, times)| times.len()) else {
                continue;
            };
            let time = moment::plain_text(times[0], offset);
            let has_slipped = old.is_some_and(|old| differs_by(6, old, *new))
                && !familiar.contains(new)
                && !(150_000..=1_500_000).contains(new);
            self.prices.push(ChangedPrice {
                label: tr!("retail price at {}, CNY/kWh", time),
                old,
                new: Some(*new),
                implausible: has_slipped || RETAIL.is_implausible(old, *new),
            });
        }
        self.average(old_price, price);
        let later = highest.filter(|price| !bands.contains_key(price));
        self.add(
            tr!("highest price of the year, CNY/kWh"),
            [None, later.map(|price| price.0)],
            &RETAIL,
        );
    }

    fn spot(&mut self, pair: [Option<&SpotTerms>; 2]) {
        let sample = Price(400_000);
        self.add(
            tr!("spot price floor, CNY/kWh"),
            pair.map(|it| Some(it?.floor.0)),
            &SPOT_LIMIT,
        );
        self.add(
            tr!("spot price cap, CNY/kWh"),
            pair.map(|it| Some(it?.cap.0)),
            &SPOT_LIMIT,
        );
        let retail = pair.map(|it| Some(it?.retail.price(sample).0));
        self.add(
            tr!("retail price at a spot price of 0.40"),
            retail,
            &AVERAGE,
        );
        for (id, _) in pair[1].iter().flat_map(|terms| &terms.tariffs) {
            let retail = pair.map(|it| Some(it?.retail_of(*id).price(sample).0));
            self.add(
                tr!("tariff {} at a spot price of 0.40", id.0),
                retail,
                &AVERAGE,
            );
        }
        let feed_in = pair.map(|it| Some(it?.feed_in.price(sample).0));
        self.add(
            tr!("feed-in price at a spot price of 0.40"),
            feed_in,
            &FEED_IN,
        );
        let export = pair.map(|it| Some(it?.export.price(sample).0));
        self.add(
            tr!("export price at a spot price of 0.40"),
            export,
            &FEED_IN,
        );
    }

    fn tiers(&mut self, pair: [Option<&GridTerms>; 2]) {
        let mut tiers: BTreeMap<_, [Option<i64>; 2]> = BTreeMap::new();
        for (side, terms) in pair.iter().enumerate() {
            for step in terms.iter().flat_map(|terms| &terms.steps) {
                tiers.entry(step.above).or_default()[side] = Some(step.more.0);
            }
        }
        for (above, prices) in tiers {
            self.add(
                tr!("surcharge above {}, CNY/kWh", shown::energy(above)),
                prices,
                &SURCHARGE,
            );
        }
        self.add(
            tr!("resale cap, %"),
            pair.map(|it| it?.resale_cap_bp.map(percent)),
            &PERCENT,
        );
    }
}

fn value_text(value: Option<i64>) -> String {
    value.map_or_else(|| "–".to_owned(), |value| shown::price(Price(value)))
}
