//! Arguments that describe a meter's setup.

use clap::{Args as ClapArgs, ValueEnum};
use tr::tr;
use wattle_defaults::days::quarter;
use wattle_formats::keys::PublicKey;
use wattle_formats::metering::{BANDS, BandWindow, LoadProfile};
use wattle_formats::registration::{MeterKind, Ratio};
use wattle_market::units::WattHours;
use wattle_words::amount;

use crate::client::review::ReviewArgs;
use crate::client::time_argument::Moment;
use crate::client::values::ratio;

const BAND_NAMES: [[&str; 2]; BANDS] = [
    ["sharp", "尖"],
    ["peak", "峰"],
    ["flat", "平"],
    ["valley", "谷"],
    ["deep-valley", "深谷"],
];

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
    /// Keep entered maximum demands, because they were not multiplied by the wrong ratio
    #[arg(long)]
    pub(crate) keep_demand: bool,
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

pub(crate) fn band(text: &str) -> Result<(usize, &str), String> {
    let (name, rest) = text.split_once('=').unwrap_or_default();
    let index = BAND_NAMES.iter().position(|names| names.contains(&name));
    Ok((
        index.ok_or_else(|| tr!("expected sharp=, peak=, flat=, valley= or deep-valley="))?,
        rest,
    ))
}

pub(crate) fn band_register(text: &str) -> Result<(usize, WattHours), String> {
    let (index, register) = band(text)?;
    Ok((index, amount::energy(register)?))
}

/// All time-of-use registers if any is given. The others are zero.
pub(crate) fn all_bands(given: &[(usize, WattHours)]) -> Option<[WattHours; BANDS]> {
    let mut all = [WattHours::ZERO; BANDS];
    given
        .iter()
        .for_each(|(band, register)| all[*band] = *register);
    (!given.is_empty()).then_some(all)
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

/// `wattle registrar meter`.
#[derive(Debug, ClapArgs)]
pub(crate) struct MeterArgs {
    /// Metering point that the meter belongs to
    #[arg(long)]
    pub(crate) point: u32,

    /// Energy flow that the meter measures
    #[arg(long, value_enum)]
    pub(crate) kind: MeterKindArg,

    /// Meter's public key, 64 hexadecimal digits
    #[arg(long = "meter-key", value_name = "KEY")]
    pub(crate) meter_key: PublicKey,

    /// Maximum measurable power, such as 100kW
    #[arg(long, value_name = "POWER", value_parser = amount::power)]
    pub(crate) rated: u32,

    /// Register reading at the start of the first interval
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy, default_value = "0Wh")]
    pub(crate) register: WattHours,

    /// First metered interval [default: the next open interval]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    /// ID to assign [default: the next available ID]
    #[arg(long)]
    pub(crate) id: Option<u32>,

    #[command(flatten)]
    pub(crate) setup: Box<SetupArgs>,

    #[command(flatten)]
    pub(crate) review: ReviewArgs,
}

/// What a meter counts.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum MeterKindArg {
    /// On-site generation
    Generation,
    /// Consumption
    Load,
    /// Battery charging
    Charge,
    /// Battery discharging
    Discharge,
    /// Import at the building connection
    Import,
    /// Export at the building connection
    Export,
}

impl From<MeterKindArg> for MeterKind {
    fn from(kind: MeterKindArg) -> MeterKind {
        match kind {
            MeterKindArg::Generation => MeterKind::Generation,
            MeterKindArg::Load => MeterKind::Load,
            MeterKindArg::Charge => MeterKind::Charge,
            MeterKindArg::Discharge => MeterKind::Discharge,
            MeterKindArg::Import => MeterKind::Import,
            MeterKindArg::Export => MeterKind::Export,
        }
    }
}

/// `wattle registrar meter-ratio`.
#[derive(Debug, ClapArgs)]
pub(crate) struct MeterRatioArgs {
    /// Meter ID
    #[arg(long)]
    pub(crate) meter: u32,

    /// Effective from this interval
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Moment,

    /// Register reading at the start of that interval
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy,
        required_unless_present = "reason")]
    pub(crate) register: Option<WattHours>,

    /// Correct a wrongly registered ratio for this reason, instead of recording a new transformer
    #[arg(long, conflicts_with = "register")]
    pub(crate) reason: Option<String>,

    /// New transformer ratio, such as 400/5
    #[arg(long, value_name = "N/M", value_parser = ratio)]
    pub(crate) ratio: Ratio,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ratios_are_two_numbers_or_one() {
        let of = |numerator, denominator| {
            Ok(Ratio {
                numerator,
                denominator,
            })
        };
        assert_eq!(ratio("400/5"), of(400, 5));
        assert_eq!(ratio("80"), of(80, 1));
        assert_eq!(ratio("400 / 5"), of(400, 5));
        for text in ["", "/", "400/", "4.5", "-1/1", "4/5/6"] {
            assert!(ratio(text).unwrap_err().contains("400/5"), "{text}");
        }
    }
}
