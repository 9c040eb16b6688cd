//! Arguments of `wattle metering`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand, ValueEnum};
use tr::tr;
use wattle_defaults::days::quarter;
use wattle_formats::metering::{BANDS, BandWindow, LoadProfile};
use wattle_formats::registration::Ratio;
use wattle_market::interval::LocalMonth;
use wattle_market::units::WattHours;

pub(crate) use super::rules::ratio;
use super::{MeterArgs, WhoArgs};
use crate::amount;
use crate::moment::Moment;

const BAND_NAMES: [[&str; 2]; BANDS] = [
    ["sharp", "尖"],
    ["peak", "峰"],
    ["flat", "平"],
    ["valley", "谷"],
    ["deep-valley", "深谷"],
];

#[derive(Debug, Subcommand)]
pub(crate) enum MeteringCommand {
    /// Register a meter with its transformer ratio, parent and reading mode
    Install(MeterArgs),
    /// Correct a meter's attributes in an open month
    Amend(AmendArgs),
    /// Submit total and time-of-use registers as displayed
    Read(ReadArgs),
    /// Replace a range of one meter's readings from a file, atomically
    Revise(ReviseArgs),
    /// Enter the maximum demand of a point with estimated intervals
    Demand(DemandArgs),
    /// List meters with their attributes
    List,
    /// List the corrections that affect a tenant's bills
    Corrections(WhoArgs),
    /// Compare the main meter with all other meters
    Losses {
        /// Billing month, such as 2026-07
        #[arg(long, value_parser = wattle_words::moment::month)]
        month: LocalMonth,
    },
}

#[derive(Debug, Default, PartialEq, ClapArgs)]
pub(crate) struct SetupArgs {
    /// Transformer ratio, such as 400/5 or 80
    #[arg(long, value_parser = ratio)]
    pub(crate) ratio: Option<Ratio>,
    /// Asset number on the nameplate
    #[arg(long)]
    pub(crate) asset: Option<String>,
    /// The plant's code in an external certificate registry
    #[arg(long, value_name = "CODE")]
    pub(crate) plant: Option<String>,
    /// The upstream meter from which this sub-meter is deducted
    #[arg(long, value_name = "ID")]
    pub(crate) parent: Option<u32>,
    /// How often the meter is read
    #[arg(long, value_enum)]
    pub(crate) mode: Option<ReadingMode>,
    /// Load profile: flat, day-shift, night-shift, daylight, or 48 hourly weights (workday first)
    #[arg(long, value_parser = profile)]
    pub(crate) profile: Option<LoadProfile>,
    /// Time-of-use window, such as peak=08:00-11:00 or sharp=19:00-21:00@1,12,workday (repeatable)
    #[arg(long, value_parser = window)]
    pub(crate) window: Vec<BandWindow>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum ReadingMode {
    Interval,
    Periodic,
}

#[derive(Debug, ClapArgs)]
pub(crate) struct AmendArgs {
    /// Meter ID
    #[arg(long, value_name = "ID")]
    pub(crate) meter: u32,
    /// Start of the first corrected interval
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Moment,
    /// Primary rating, such as 250kW
    #[arg(long, value_name = "POWER", value_parser = amount::power)]
    pub(crate) rated: Option<u32>,
    #[command(flatten)]
    pub(crate) setup: SetupArgs,
    /// Stop treating the meter as a sub-meter
    #[arg(long, conflicts_with = "parent")]
    pub(crate) no_parent: bool,
    /// The reason, which tenants and the regulator see
    #[arg(long)]
    pub(crate) reason: String,
}

#[derive(Debug, ClapArgs)]
pub(crate) struct ReadArgs {
    /// Meter ID
    #[arg(long, value_name = "ID")]
    pub(crate) meter: u32,
    /// When the meter was read
    #[arg(long, value_name = "TIME")]
    pub(crate) at: Moment,
    /// The total register, such as 1234.5kWh
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    pub(crate) register: WattHours,
    /// A time-of-use register, such as valley=812.4kWh (repeatable)
    #[arg(long, value_name = "BAND=ENERGY", value_parser = band_register)]
    pub(crate) band: Vec<(usize, WattHours)>,
    /// Accept time-of-use registers that do not add up to the total
    #[arg(long)]
    pub(crate) allow_mismatch: bool,
    /// Proceed despite warnings
    #[arg(long)]
    pub(crate) yes: bool,
}

#[derive(Debug, ClapArgs)]
pub(crate) struct ReviseArgs {
    /// The correct readings of one meter. Without a file, the range is only cleared
    #[arg(required_unless_present_all = ["from", "until"])]
    pub(crate) file: Option<PathBuf>,
    /// Meter ID
    #[arg(long, value_name = "ID")]
    pub(crate) meter: u32,
    /// Replace readings after this time [default: from the file's first]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,
    /// Replace readings up to this time [default: the file's last]
    #[arg(long, value_name = "TIME")]
    pub(crate) until: Option<Moment>,
    /// How to interpret the file, as for `reading import` (repeatable)
    #[arg(long = "as", value_name = "WORD")]
    pub(crate) words: Vec<String>,
    /// The reason, which tenants and the regulator see
    #[arg(long)]
    pub(crate) reason: String,
    /// Show the change without signing it
    #[arg(long)]
    pub(crate) dry_run: bool,
}

#[derive(Debug, ClapArgs)]
pub(crate) struct DemandArgs {
    /// Metering point ID
    #[arg(long, value_name = "ID")]
    pub(crate) point: u32,
    /// Billing month, such as 2026-07
    #[arg(long, value_parser = wattle_words::moment::month)]
    pub(crate) month: LocalMonth,
    /// Primary power: the maximum-demand register times the ratio, such as 77kW
    #[arg(long, value_parser = amount::power)]
    pub(crate) power: u32,
    /// The reason, which tenants and the regulator see
    #[arg(long)]
    pub(crate) reason: String,
}

/// Presets average about 20, so that occupants with different profiles share a period fairly.
pub(crate) fn profile(text: &str) -> Result<LoadProfile, String> {
    let hours = |weight: fn(usize) -> u8| (0..48).map(weight).collect::<Vec<_>>();
    let (name, weights) = match text {
        "flat" => (text, hours(|_| 20)),
        "day-shift" => (
            text,
            hours(|hour| if (8..18).contains(&hour) { 44 } else { 11 }),
        ),
        "night-shift" => (
            text,
            hours(|hour| {
                if (6..22).contains(&(hour % 24)) {
                    10
                } else {
                    40
                }
            }),
        ),
        "daylight" => (
            text,
            [
                &[0; 7][..],
                &[11, 33, 55, 66, 77, 77, 66, 55, 33, 11],
                &[0; 7],
            ]
            .concat()
            .repeat(2),
        ),
        _ => {
            let weights: Result<Vec<u8>, _> = text.split(',').map(str::parse).collect();
            ("custom", weights.unwrap_or_default())
        }
    };
    match weights.as_chunks() {
        (&[workday, rest_day], []) => Ok(LoadProfile {
            name: name.to_owned(),
            workday,
            rest_day,
        }),
        _ => Err(tr!(
            "expected flat, day-shift, night-shift, daylight or 48 weights of 0-255"
        )),
    }
}

fn band(text: &str) -> Result<(usize, &str), String> {
    let (name, rest) = text.split_once('=').unwrap_or_default();
    let index = BAND_NAMES.iter().position(|names| names.contains(&name));
    Ok((
        index.ok_or_else(|| tr!("expected sharp=, peak=, flat=, valley= or deep-valley="))?,
        rest,
    ))
}

fn band_register(text: &str) -> Result<(usize, WattHours), String> {
    let (index, register) = band(text)?;
    Ok((index, amount::energy(register)?))
}

pub(crate) fn window(text: &str) -> Result<BandWindow, String> {
    let (index, rest) = band(text)?;
    let (times, filters) = rest.split_once('@').unwrap_or((rest, ""));
    let (from, until) = times
        .split_once('-')
        .ok_or_else(|| tr!("expected times such as 08:00-11:00"))?;
    let (from_quarter, until_quarter) = (quarter(from)?, quarter(until)?);
    if from_quarter >= until_quarter {
        return Err(tr!("expected a window within one day; split it at 24:00"));
    }
    let (mut months, mut days) = (0, 0);
    let kinds = ["workday", "weekend", "holiday", "worked-weekend"];
    for filter in filters.split_terminator(',') {
        match (
            filter.parse::<u8>(),
            kinds.iter().position(|kind| *kind == filter),
        ) {
            (Ok(month @ 1..=12), _) => months |= 1 << (month - 1),
            (_, Some(kind)) => days |= 1 << kind,
            _ => return Err(tr!("expected a month or one of {}", kinds.join(", "))),
        }
    }
    Ok(BandWindow {
        band: index as u8,
        months: if months == 0 { 0xfff } else { months },
        days: if days == 0 { 0xf } else { days },
        from_quarter,
        until_quarter,
    })
}
