//! Reads retail tariffs from options and files. Times and prices use the command-line syntax.

use std::path::{Path, PathBuf};

use clap::Args as ClapArgs;
use serde::Deserialize;
use tr::tr;
use wattle_client::api::Registry;
use wattle_defaults::days::{self, quarter};
use wattle_defaults::hours::NamedDays;
use wattle_defaults::province::Province;
use wattle_formats::registration::TariffId;
use wattle_market::interval::{DeliveryInterval, LocalMonth, LocalQuarter};
use wattle_market::tariff::{Band, BandPrice, BandRange, CalendarTariff, Season, Tariff};
use wattle_market::units::Price;
use wattle_office::entry::tariff::with_band_prices;
use wattle_office::plan::prices::Prices;
use wattle_ordered::Map;
use wattle_words::amount;
use wattle_words::language::translated;

use crate::shared::arguments::typed_tariff::{TypedTariff, refused};
use crate::shared::client::park::Park;
use crate::shared::files::{folder, published};
use crate::shared::terminal::failure::{Exit, Failure};

/// A tariff and the source of its prices.
#[derive(Debug, ClapArgs)]
#[command(group = clap::ArgGroup::new("prices").required(true))]
pub(crate) struct TariffPrices {
    /// Retail tariff ID
    pub(crate) tariff: u16,

    #[command(flatten)]
    typed: TypedTariff,

    /// Use this province's built-in hours, such as shandong [default: the tariff's present hours]
    #[arg(long, value_parser = Province::named, requires = "price", conflicts_with = "hours")]
    province: Option<&'static Province>,

    /// Single price for all hours
    #[arg(long, value_name = "PRICE", value_parser = amount::printed_price, group = "prices")]
    pub(crate) uniform: Option<Price>,

    /// JSON file of months, seasons, time ranges and prices in micro-yuan per kWh
    #[arg(long, value_name = "FILE", group = "prices")]
    pub(crate) file: Option<PathBuf>,

    /// TOML file of prices by month, day type and time of day
    #[arg(long, value_name = "FILE", group = "prices")]
    pub(crate) days: Option<PathBuf>,

    /// Published tariff including weekends and holidays, such as shanghai-2026-10/10kV
    #[arg(long, value_name = "NAME", group = "prices")]
    pub(crate) published: Option<String>,

    /// TOML file of newer tariff tables; a table without `class` is treated as two-part
    #[arg(long, value_name = "FILE", requires = "published")]
    pub(crate) tables: Option<PathBuf>,
}

impl TariffPrices {
    /// Whether the prices differ between kinds of days.
    pub(crate) fn has_calendar(&self) -> bool {
        self.published.is_some() || self.days.is_some()
    }
}

/// A new version of a tariff.
pub(crate) struct NewTariff {
    pub(crate) lowest: Option<Price>,
    pub(crate) prices: Prices,
    /// The bands of its days, if the user gave its hours.
    pub(crate) bands: Option<NamedDays>,
}

/// The tariff that the arguments describe.
pub(crate) fn tariff_prices(
    args: &TariffPrices,
    from: DeliveryInterval,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<NewTariff, Failure> {
    let tariff = TariffId(args.tariff);
    let (prices, bands) = if let Some(given) = &args.typed.price {
        let (prices, bands) = match args.typed.hours(args.province)? {
            Some(hours) => {
                let month = LocalQuarter::of(from, park.offset()).month;
                let prices = hours.tariff(given, month).map_err(refused)?;
                (Prices::CalendarTariff(tariff, prices), hours.named_days())
            }
            None => {
                with_band_prices(tariff, from, given, park.office(registry)).map_err(refused)?
            }
        };
        (prices, Some(bands))
    } else if args.has_calendar() {
        let prices = calendar_tariff(args, LocalMonth::of(from, park.offset()))?;
        for wrong in
            published::calendar_conflicts(&prices, &registry.calendars, from, park.offset())
        {
            inform!("{}", tr!("warning: {0}; run {1}", wrong.what, wrong.mend));
        }
        (
            Prices::CalendarTariff(tariff, prices),
            args.days.as_deref().map(read_bands).transpose()?,
        )
    } else {
        (Prices::Tariff(tariff, plain_tariff(args)?), None)
    };

    let lowest = match &prices {
        Prices::CalendarTariff(_, prices) => prices.price_min(),
        Prices::Tariff(_, prices) => prices.price_min(),
        _ => None,
    };
    Ok(NewTariff {
        lowest,
        prices,
        bands,
    })
}

fn plain_tariff(args: &TariffPrices) -> Result<Tariff, Failure> {
    let tariff = if let Some(price) = args.uniform {
        Tariff::uniform(price)
    } else {
        let path = args.file.as_deref().unwrap_or("".as_ref());
        return read(path);
    };
    tariff
        .check()
        .map_err(|error| Failure::of(Exit::Usage, &error, tr!("correct the tariff")))?;
    Ok(tariff)
}

/// A tariff that differs between kinds of days.
fn calendar_tariff(args: &TariffPrices, month: LocalMonth) -> Result<CalendarTariff, Failure> {
    if let Some(path) = &args.days {
        return read_days(path);
    }
    let name = args.published.as_deref().unwrap_or_default();
    let table = published::tariff(name, args.tables.as_deref())?;
    let class = translated(&table.class);
    inform!("{}", tr!("{0} prices of {1}", class, table.source));
    if table.is_class_assumed {
        inform!(
            "{}",
            tr!("warning: the table has no class; for 单一制 add class = \"single-part\"")
        );
    }
    if let Some(charges) = published::monthly_charges(&table) {
        inform!("{}", tr!("note: {}", charges));
    }
    published::warn_of_other_month(&table, TariffId(args.tariff), month);
    Ok(table.prices)
}

/// A TOML tariff file.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct TariffFile {
    /// The zero-based season index of each month from January to December. Defaults to all 0.
    #[serde(default)]
    months: Option<[u8; 12]>,
    seasons: Vec<SeasonTable>,
}

/// The daily time ranges and prices of one season.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct SeasonTable {
    ranges: Vec<RangeTable>,
    prices: Map<Band, String>,
}

/// A time range within a day, and its band.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct RangeTable {
    from: String,
    until: String,
    band: Band,
}

/// Reads a tariff and checks it. Programs may give it as JSON.
pub(crate) fn read(path: &Path) -> Result<Tariff, Failure> {
    let example = tr!("correct the file, following the example in docs/guides/auditor/what-if.md");
    read_and_validate(path, &example, parse, Tariff::check)
}

/// Reads and checks a tariff that distinguishes workdays, weekends and holidays.
pub(crate) fn read_days(path: &Path) -> Result<CalendarTariff, Failure> {
    let example = tr!("correct the file, following the example in docs/guides/operator/tariffs.md");
    read_and_validate(path, &example, days::parse, CalendarTariff::check)
}

/// The bands named in a `--days` file.
pub(crate) fn read_bands(path: &Path) -> Result<Vec<Option<Vec<u8>>>, Failure> {
    let example = tr!("correct the file, following the example in docs/guides/operator/tariffs.md");
    let parse = |text: &str| days::bands(text, wattle_office::values::band_name);
    read_and_validate(path, &example, parse, |_| {
        Ok::<_, std::convert::Infallible>(())
    })
}

/// Reads a tariff file with `parse`, and validates it with `check`.
fn read_and_validate<T, E: std::error::Error>(
    path: &Path,
    next: &str,
    parse: impl Fn(&str) -> Result<T, String>,
    check: impl Fn(&T) -> Result<(), E>,
) -> Result<T, Failure> {
    let text = folder::read_text(path)?;
    let tariff = parse(&text).map_err(|what| {
        Failure::usage(
            tr!("invalid tariff file {0}: {what}", path.display(), what),
            next,
        )
    })?;
    check(&tariff).map_err(|error| Failure::of(Exit::Usage, &error, next))?;
    Ok(tariff)
}

fn parse(text: &str) -> Result<Tariff, String> {
    if text.trim_start().starts_with('{') {
        return serde_json::from_str(text).map_err(|error| error.to_string());
    }
    let file: TariffFile = toml::from_str(text).map_err(|error| error.to_string())?;
    let seasons: Result<Vec<Season>, String> = file.seasons.iter().map(season).collect();
    Ok(Tariff {
        months: file.months.unwrap_or([0; 12]),
        seasons: seasons?,
    })
}

fn season(table: &SeasonTable) -> Result<Season, String> {
    let range = |row: &RangeTable| {
        Ok(BandRange {
            from_quarter: quarter(&row.from)?,
            until_quarter: quarter(&row.until)?,
            band: row.band,
        })
    };
    let price = |(band, text): (&Band, &String)| {
        let band = *band;
        let price = amount::printed_price(text)?;
        Ok(BandPrice { band, price })
    };
    Ok(Season {
        ranges: table
            .ranges
            .iter()
            .map(range)
            .collect::<Result<_, String>>()?,
        prices: table
            .prices
            .iter()
            .map(price)
            .collect::<Result<_, String>>()?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_market::units::Price;

    const DAY_AND_NIGHT: &str = r#"
        [[seasons]]
        ranges = [
          { from = "00:00", until = "06:00", band = "valley" },
          { from = "06:00", until = "24:00", band = "super_peak" },
        ]
        prices = { valley = "0.3", super_peak = "1.25" }
    "#;

    #[test]
    fn tariff_file_times_and_prices_are_parsed_exactly() {
        let tariff = parse(DAY_AND_NIGHT).unwrap();
        tariff.check().unwrap();
        let season = &tariff.seasons[0];
        assert_eq!(
            (
                season.ranges[1].from_quarter,
                season.ranges[1].until_quarter
            ),
            (24, 96)
        );
        assert_eq!(season.prices[0].price, Price(300_000));
        assert_eq!(season.prices[1].band, Band::SuperPeak);
    }

    #[test]
    fn invalid_tariff_files_are_rejected() {
        for (from, to) in [
            ("06:00", "06:10"),
            ("24:00", "24:15"),
            ("\"0.3\"", "0.3"),
            ("valley = ", "night = "),
            ("until", "til"),
            ("0.3", "0.300000001"),
        ] {
            let text = DAY_AND_NIGHT.replacen(from, to, 1);
            assert_ne!(text, DAY_AND_NIGHT);
            assert!(parse(&text).is_err(), "{text}");
        }
        let gap = DAY_AND_NIGHT.replacen("until = \"06:00\"", "until = \"05:00\"", 1);
        assert!(parse(&gap).unwrap().check().is_err());
    }
}
