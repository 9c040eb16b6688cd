//! The prices of a study: those of a default park, unless the arguments name others.

use serde::Serialize;
use tr::tr;
use wattle_defaults::park::{self, TERMS};
use wattle_formats::metering::{LoadProfile, MeterSetup};
use wattle_formats::record::BasicCharge;
use wattle_market::calendar::{Calendar, DayKind};
use wattle_market::days::Days;
use wattle_market::interval::DeliveryInterval;
use wattle_market::interval::LocalQuarter;
use wattle_market::invoice::DEMAND_PRICE_MAX;
use wattle_market::limits::PRICE_MAX;
use wattle_market::settlement::ParkTerms;
use wattle_market::tariff::{CalendarTariff, PriceRange};
use wattle_market::units::Price;
use wattle_office::plan::Doubt;
use wattle_office::plan::prices::{band_windows, implausible};
use wattle_reports::checks::price_change::PriceChange;
use wattle_words::shown;

use super::args::StudyArgs;
use super::locality::Locality;
use crate::shared::arguments::typed_tariff::refused;
use crate::shared::files::{published, tariff_file};
use crate::shared::terminal::failure::{Exit, Failure};
use wattle_defaults::hours::Hours;
use wattle_defaults::province::Province;

/// The wheeling charges that are compared are multiples of this price.
const WHEELING_STEP: i64 = 50_000;
/// The step grows until this many cover all charges at which solar energy is traded.
const WHEELING_STEPS_MAX: i64 = 10;

#[derive(Debug, Clone, Serialize)]
pub(super) struct Prices {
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
    pub(super) fn of(args: &StudyArgs, local: &Locality) -> Result<Prices, Failure> {
        let hours = args.hours()?;
        let NamedTariff {
            name: tariff,
            rates,
            calendars,
            demand,
            capacity,
            capacity_charge,
            is_billed,
        } = tariff(args, hours.as_ref())?;
        let named = args
            .days
            .as_deref()
            .map(tariff_file::read_bands)
            .transpose()?;
        let windows = band_windows(
            &rates,
            &named
                .or(hours.map(|it| it.named_days()))
                .unwrap_or_default(),
            None,
        );

        // A park that pays by capacity states a demand price of zero, but still has the choice.
        let per_kw = local.demand.filter(|it| it.0 > 0).or(demand);
        let per_kva = args.capacity_price.or(capacity).filter(|it| it.0 > 0);

        let feed_in = local.feed_in;
        let wheeling = args.wheeling.unwrap_or(TERMS.wheeling);
        let demand = local.demand.or(demand).unwrap_or_default();
        let tenant_demand = args.tenant_demand.unwrap_or(demand);
        for (flag, price, most) in [
            ("--uniform", args.uniform.unwrap_or_default(), PRICE_MAX),
            ("--feed-in", feed_in, PRICE_MAX),
            ("--wheeling", wheeling, PRICE_MAX),
            ("--demand", demand, DEMAND_PRICE_MAX),
            ("--tenant-demand", tenant_demand, DEMAND_PRICE_MAX),
        ] {
            if !(0..=most).contains(&price.0) {
                let what = tr!("invalid {0}: expected 0 to {1}", flag, most / 1_000_000);
                return Err(Failure::usage(what, tr!("correct the price")));
            }
        }
        Ok(Prices {
            tariff,
            terms: ParkTerms {
                feed_in,
                export: TERMS.export.min(feed_in),
                wheeling,
            },
            demand,
            tenant_demand,
            demand_choice: per_kw
                .zip(per_kva)
                .map(|(per_kw, per_kva)| DemandChoice { per_kw, per_kva }),
            capacity_charge: capacity_charge.filter(|_| demand == Price::ZERO),
            is_billed,
            rates,
            band_meter: windows.map(|windows| MeterSetup {
                windows,
                ..MeterSetup::default()
            }),
            calendar_years: calendars.iter().map(|it| it.year).collect(),
            days: Days::new(args.offset(), calendars)
                .map_err(|error| Failure::of(Exit::Usage, &error, tr!("correct the tariff")))?,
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
    pub(super) fn check_plausibility(&self, from: DeliveryInterval) -> Option<Doubt> {
        let usual = &park::tariff().prices;
        let usual = |at| usual.price(at, self.offset(), self.days.kind(at));
        implausible(&PriceChange::of_study(
            from,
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
pub(super) struct NamedTariff {
    pub(super) name: String,
    pub(super) rates: CalendarTariff,
    pub(super) calendars: Vec<Calendar>,
    pub(super) demand: Option<Price>,
    pub(super) capacity: Option<Price>,
    pub(super) capacity_charge: Option<BasicCharge>,
    pub(super) is_billed: bool,
}

fn tariff(args: &StudyArgs, hours: Option<&Hours>) -> Result<NamedTariff, Failure> {
    let typed = |name, rates| NamedTariff {
        name,
        rates,
        calendars: published::calendars(),
        demand: None,
        capacity: None,
        capacity_charge: None,
        is_billed: false,
    };

    if let Some(recorded) = args.recorded_tariff.clone() {
        return Ok(recorded);
    }
    if let Some(prices) = &args.typed.price {
        let hours = hours.ok_or_else(|| refused(tr!("the hours are missing")))?;
        let rates = hours.yearly_tariff(prices).map_err(refused)?;
        return Ok(typed(tr!("typed prices"), rates));
    }
    if let Some((province, rates)) = hours
        .and(args.province)
        .and_then(|it| Some((it, it.assumed_tariff()?)))
    {
        let name = tr!("the hours of {}, at assumed prices", province.name);
        return Ok(typed(name, rates));
    }
    if let Some(price) = args.uniform {
        let day = vec![PriceRange {
            until_quarter: DeliveryInterval::PER_DAY as u8,
            price,
        }];
        let rates = CalendarTariff {
            months: [[0; 12]; 4],
            days: vec![day],
        };
        return Ok(typed(shown::price(price), rates));
    }
    if let Some(path) = &args.days {
        let name = path.file_name().unwrap_or_default().display().to_string();
        let rates = tariff_file::read_days(path)?;
        return Ok(typed(name, rates));
    }
    let table = match &args.published {
        Some(name) => published::tariff(name, args.tables.as_deref())?,
        None => args
            .province
            .and_then(Province::table)
            .unwrap_or(park::tariff())
            .clone(),
    };
    Ok(NamedTariff {
        calendars: table.calendars(),
        name: table.name,
        rates: table.prices,
        demand: table.demand,
        capacity: table.capacity,
        capacity_charge: None,
        is_billed: false,
    })
}
