//! Arguments of `wattle correct`.

use std::path::PathBuf;

use clap::{ArgGroup, Args as ClapArgs, Subcommand};
use wattle_formats::registration::Ratio;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Price, WattHours};
use wattle_words::amount;

use crate::shared::arguments::lease_terms::LeaseTerms;
use crate::shared::arguments::time_argument::Moment;
use crate::shared::arguments::values::demand;
use crate::shared::changes::meter_setup::args::band_register;
use crate::shared::changes::review::Consent;
use crate::shared::exports::export::ExportArgs;
use crate::shared::files::tariff_file::TariffPrices;

#[derive(Debug, Subcommand)]
pub(crate) enum CorrectCommand {
    /// Correct a transformer ratio
    Ratio {
        /// Meter ID
        #[arg(long)]
        meter: u32,
        /// Transformer ratio, such as 400/5 or 80
        #[arg(long, value_parser = crate::shared::arguments::values::ratio)]
        ratio: Ratio,
        /// Start of the first corrected interval
        #[arg(long, value_name = "TIME")]
        from: Moment,
        /// Keep entered maximum demands, because they were not multiplied by the wrong ratio
        #[arg(long)]
        keep_demand: bool,
        #[command(flatten)]
        options: CorrectArgs,
    },
    /// Correct one reading
    Reading {
        /// Meter ID
        #[arg(long)]
        meter: u32,
        /// Time of the reading
        #[arg(long, value_name = "TIME")]
        at: Moment,
        /// The total register, such as 1234.5kWh
        #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
        register: WattHours,
        /// A time-of-use register, such as valley=812.4kWh (repeatable)
        #[arg(long, value_name = "BAND=ENERGY", value_parser = band_register)]
        band: Vec<(usize, WattHours)>,
        #[command(flatten)]
        options: CorrectArgs,
    },
    /// Correct some terms of a lease, up to their next change
    Lease {
        /// Metering point ID
        #[arg(long)]
        point: u32,
        /// First corrected month
        #[arg(long, value_parser = wattle_words::moment::month)]
        month: LocalMonth,
        #[command(flatten)]
        terms: LeaseTerms,
        #[command(flatten)]
        options: CorrectArgs,
    },
    /// Correct which meter a sub-meter is deducted from
    #[command(group = ArgGroup::new("link").required(true))]
    SubMeter {
        /// Meter ID
        #[arg(long)]
        meter: u32,
        /// The upstream meter from which this sub-meter is deducted
        #[arg(long, value_name = "ID", group = "link")]
        parent: Option<u32>,
        /// Stop treating the meter as a sub-meter
        #[arg(long, group = "link")]
        no_parent: bool,
        /// Start of the first corrected interval
        #[arg(long, value_name = "TIME")]
        from: Moment,
        #[command(flatten)]
        options: CorrectArgs,
    },
    /// Correct the date of a move-out, or record one in a closed month
    MoveOut {
        /// Metering point ID
        #[arg(long)]
        point: u32,
        /// The time at which the tenant moved out
        #[arg(long, value_name = "TIME", conflicts_with = "through")]
        at: Moment,
        /// The registered participant who has used the point's meters since then
        #[arg(long, value_name = "NAME|ID")]
        successor: Option<String>,
        #[command(flatten)]
        options: CorrectArgs,
    },
    /// Correct a tariff, up to its next version
    Tariff {
        #[command(flatten)]
        prices: TariffPrices,
        /// Start of the first corrected interval
        #[arg(long, value_name = "TIME")]
        from: Moment,
        #[command(flatten)]
        options: CorrectArgs,
    },
    /// Correct the demand price, up to its next change
    DemandPrice {
        /// Demand charge, in CNY per kW of each point's 15-minute peak import
        #[arg(long, value_name = "PRICE", value_parser = demand)]
        demand: Price,
        /// First corrected month
        #[arg(long, value_parser = wattle_words::moment::month)]
        month: LocalMonth,
        #[command(flatten)]
        options: CorrectArgs,
    },
    /// Correct one meter's readings from a file, or remove them
    ///
    /// With --from or --until, the file replaces every reading in that range, which must lie in
    /// open months. Without a file, the range is cleared.
    Readings(ReadingsArgs),
    /// Apply the average prices of a late utility bill, or the hours that a bill has set
    UtilityBill {
        /// Closed month, such as 2026-07; with --hours, the first one [default: the park's first]
        #[arg(long, value_parser = wattle_words::moment::month)]
        #[arg(required_unless_present = "hours")]
        month: Option<LocalMonth>,
        /// Find and correct the months in which meters kept other hours than their tariff's
        #[arg(long, conflicts_with = "through")]
        hours: bool,
        #[command(flatten)]
        options: CorrectArgs,
    },
    /// Repeat the calculation of all corrections in an export, and compare it with their notes
    ///
    /// Runs offline. Exits with 5 if the notes differ from the calculation.
    Check(ExportArgs),
}

#[derive(Debug, ClapArgs)]
pub(crate) struct ReadingsArgs {
    /// CSV file or workbook
    #[arg(required_unless_present_all = ["from", "until"])]
    pub(crate) file: Option<PathBuf>,
    /// Meter ID
    #[arg(long)]
    pub(crate) meter: u32,
    /// Replace readings after this time [default: from the file's first]
    #[arg(long, value_name = "TIME", conflicts_with = "through")]
    pub(crate) from: Option<Moment>,
    /// Replace readings up to this time [default: the file's last]
    #[arg(long, value_name = "TIME", conflicts_with = "through")]
    pub(crate) until: Option<Moment>,
    /// How to interpret the file, as for `reading import` (repeatable)
    #[arg(long = "as", value_name = "WORD")]
    pub(crate) words: Vec<String>,
    #[command(flatten)]
    pub(crate) options: CorrectArgs,
}

#[derive(Debug, ClapArgs)]
pub(crate) struct CorrectArgs {
    /// Last corrected month [default: as long as the wrong value applied]
    #[arg(long, value_name = "MONTH", value_parser = wattle_words::moment::month)]
    pub(crate) through: Option<LocalMonth>,
    /// The reason, which tenants and the regulator see
    #[arg(long)]
    pub(crate) reason: String,
    #[command(flatten)]
    pub(crate) consent: Consent,
}
