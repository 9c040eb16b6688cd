//! Arguments that describe a meter's setup.

use clap::{Args as ClapArgs, ValueEnum};
use wattle_formats::keys::PublicKey;
use wattle_formats::metering::{BandWindow, LoadProfile};
use wattle_formats::registration::{MeterKind, Ratio};
use wattle_market::units::WattHours;
use wattle_office::values::window;
pub(crate) use wattle_office::values::{all_bands, band_register, profile};
use wattle_words::amount;

use crate::shared::arguments::time_argument::Moment;
use crate::shared::arguments::values::ratio;
use crate::shared::changes::review::Consent;
use crate::shared::changes::review::ReviewArgs;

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
    /// Start of the first corrected interval [default with --ratio: the meter's latest replacement
    /// or reset in the unlocked months, or else their start]
    #[arg(long, value_name = "TIME", required_unless_present = "ratio")]
    pub(crate) from: Option<Moment>,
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
    #[command(flatten)]
    pub(crate) consent: Consent,
}

/// `wattle metering install`.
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

    /// Register reading at the start of the first interval; required with --mode periodic
    /// [default: 0Wh]
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy,
        required_if_eq("mode", "periodic"))]
    pub(crate) register: Option<WattHours>,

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
    #[command(flatten)]
    pub(crate) consent: Consent,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn transformer_ratio_parses_as_a_fraction_or_an_integer() {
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
