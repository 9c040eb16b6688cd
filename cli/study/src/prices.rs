//! The prices of a study.

use serde::Serialize;
use wattle_defaults::hours::NamedDays;
use wattle_defaults::park::{self, TERMS};
use wattle_formats::metering::{LoadProfile, MeterSetup};
use wattle_formats::record::BasicCharge;
use wattle_market::calendar::{Calendar, DayKind};
use wattle_market::days::Days;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::settlement::ParkTerms;
use wattle_market::tariff::CalendarTariff;
use wattle_market::units::Price;
use wattle_office::plan::Doubt;
use wattle_office::plan::prices::{band_windows, implausible};
use wattle_reports::checks::price_change::PriceChange;

use crate::{Locality, Park, StudyError};

/// The wheeling charges that are compared are multiples of this price.
const WHEELING_STEP: i64 = 50_000;
/// The step grows until this many cover all charges at which solar energy is traded.
const WHEELING_STEPS_MAX: i64 = 10;

/// All prices of a study.
#[derive(Debug, Clone, Serialize)]
pub struct Prices {
    /// The name of the published table or of the file, or the single price.
    pub(super) tariff: String,
    #[serde(flatten)]
    pub(super) terms: ParkTerms,
    /// The utility's price per kW of a month's peak.
    pub(super) demand: Price,
    /// What tenants pay the landlord per kW of their own peaks.
    pub(super) tenant_demand: Price,
    #[serde(skip)]
    pub(super) demand_choice: Option<DemandChoice>,
    /// The charge per kVA on the park's recorded bills, which no equipment changes.
    #[serde(skip)]
    pub(super) capacity_charge: Option<BasicCharge>,
    /// Whether the energy prices are those of the park's recorded bills.
    #[serde(skip)]
    pub(super) is_billed: bool,
    #[serde(skip)]
    rates: CalendarTariff,
    /// A meter that counts the tariff's bands, if they are known.
    #[serde(skip)]
    band_meter: Option<MeterSetup>,
    #[serde(skip)]
    pub(super) days: Days,
    /// The years whose holidays are known.
    #[serde(skip)]
    pub(super) calendar_years: Vec<u16>,
}

/// The monthly prices between which a customer of a two-part tariff can choose.
#[derive(Debug, Clone, Copy)]
pub(super) struct DemandChoice {
    pub(super) per_kw: Price,
    pub(super) per_kva: Price,
}

impl Prices {
    /// Combines a tariff with the other prices.
    ///
    /// # Errors
    /// If the tariff's holidays are invalid.
    pub fn new(
        tariff: NamedTariff,
        choices: &PriceChoices,
        local: &Locality,
    ) -> Result<Prices, StudyError> {
        let windows = band_windows(&tariff.rates, &choices.bands, None);
        // A park that pays by capacity states a demand price of zero, but still has the choice.
        let per_kw = local.demand.filter(|it| it.0 > 0).or(tariff.demand);
        let per_kva = choices.capacity.or(tariff.capacity).filter(|it| it.0 > 0);
        let demand = local.demand.or(tariff.demand).unwrap_or_default();
        Ok(Prices {
            tariff: tariff.name,
            terms: ParkTerms {
                feed_in: local.feed_in,
                export: TERMS.export.min(local.feed_in),
                wheeling: choices.wheeling,
            },
            demand,
            tenant_demand: choices.tenant_demand.unwrap_or(demand),
            demand_choice: per_kw
                .zip(per_kva)
                .map(|(per_kw, per_kva)| DemandChoice { per_kw, per_kva }),
            capacity_charge: tariff.capacity_charge.filter(|_| demand == Price::ZERO),
            is_billed: tariff.is_billed,
            rates: tariff.rates,
            band_meter: windows.map(|windows| MeterSetup {
                windows,
                ..MeterSetup::default()
            }),
            calendar_years: tariff.calendars.iter().map(|it| it.year).collect(),
            days: Days::new(choices.utc_offset_minutes, tariff.calendars)?,
        })
    }

    pub(super) fn offset(&self) -> i16 {
        self.days.utc_offset_minutes()
    }

    pub(super) fn retail(&self, at: DeliveryInterval) -> Price {
        self.rates.price(at, self.offset(), self.days.kind(at))
    }

    pub(super) fn has_bands(&self) -> bool {
        self.band_meter.iter().any(|it| !it.windows.is_empty())
    }

    /// The time-of-use register that counts in an interval.
    pub(super) fn band(&self, at: DeliveryInterval) -> Option<u8> {
        Some(
            self.band_meter
                .as_ref()?
                .band(LocalQuarter::of(at, self.offset()), self.days.kind(at)),
        )
    }

    pub(super) fn is_workday(&self, at: DeliveryInterval) -> bool {
        matches!(
            self.days.kind(at),
            DayKind::Workday | DayKind::WorkedWeekend
        )
    }

    /// An interval's weight in a load profile.
    pub(super) fn weight(&self, profile: &LoadProfile, at: DeliveryInterval) -> i64 {
        let day = if self.is_workday(at) {
            &profile.workday
        } else {
            &profile.rest_day
        };
        1_000 * i64::from(day[self.days.quarter(at) / 4])
    }

    /// Checks for typing errors, as `wattle park init` does.
    pub fn check_plausibility(&self, park: &Park) -> Option<Doubt> {
        let usual = &park::tariff().prices;
        let usual = |at| usual.price(at, self.offset(), self.days.kind(at));
        implausible(&PriceChange::of_study(
            park.period.start,
            [TERMS, self.terms],
            [&usual, &|at| self.retail(at)],
            [self.demand, self.tenant_demand],
        ))
    }

    /// The wheeling charges to compare, in rising order. They include the chosen one.
    pub(super) fn wheeling_charges(&self) -> Vec<Price> {
        let highest = self.rates.price_max().unwrap_or_default();
        let spread = (highest.0 - self.terms.feed_in.0).max(0);
        let step = WHEELING_STEP * (spread / (WHEELING_STEP * WHEELING_STEPS_MAX) + 1);
        let steps = (0..=spread / step).map(|index| Price(index * step));
        let mut charges: Vec<Price> = steps.chain([self.terms.wheeling]).collect();
        charges.sort_unstable();
        charges.dedup();
        charges
    }
}

/// A tariff with its holidays, and with its prices per kW and per kVA if it has any.
#[derive(Debug, Clone)]
pub struct NamedTariff {
    /// Its name in the report.
    pub name: String,
    /// Its energy prices.
    pub rates: CalendarTariff,
    /// Its holidays.
    pub calendars: Vec<Calendar>,
    /// Its price per kW.
    pub demand: Option<Price>,
    /// Its price per kVA.
    pub capacity: Option<Price>,
    /// The charge per kVA on the park's recorded bills.
    pub capacity_charge: Option<BasicCharge>,
    /// Whether the energy prices are those of the park's recorded bills.
    pub is_billed: bool,
}

/// What a tariff and a locality leave open.
#[derive(Debug, Clone)]
pub struct PriceChoices {
    /// The bands of the tariff's days, if they were named.
    pub bands: NamedDays,
    /// The wheeling charge.
    pub wheeling: Price,
    /// What tenants pay per kW, unless that is the utility's price.
    pub tenant_demand: Option<Price>,
    /// The utility's price per kVA, instead of the tariff's.
    pub capacity: Option<Price>,
    /// The park's time zone.
    pub utc_offset_minutes: i16,
}
