//! Arguments of `wattle metering`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand};
use wattle_client::api::GATEWAY_OFFER;
use wattle_market::interval::LocalMonth;
use wattle_market::units::WattHours;
use wattle_words::amount;

use crate::shared::arguments::time_argument::Moment;
use crate::shared::changes::adoption::AnswerArgs;
use crate::shared::changes::meter_setup::args::{AmendArgs, MeterArgs, band_register};
use crate::shared::changes::review::Consent;

#[derive(Debug, Subcommand)]
pub(crate) enum MeteringCommand {
    /// Register a meter with its transformer ratio, parent and reading mode
    Install(MeterArgs),
    /// Let a gateway report the listed meters that it reads
    ///
    /// Each meter gains the gateway's key, which ends any earlier gateway's, and keeps its ID and
    /// its readings. A hand-read meter becomes an interval meter. The command also records a
    /// replaced device or a restarted counter, and asks for the registers and ratios that it lacks.
    /// It is safe to repeat.
    Adopt {
        /// The gateway's adopt.json, which `wattle meter add` writes
        #[arg(default_value = GATEWAY_OFFER)]
        file: PathBuf,
        #[command(flatten)]
        answers: AnswerArgs,
        #[command(flatten)]
        consent: Consent,
    },
    /// Correct a meter's attributes in an open month
    Amend(AmendArgs),
    /// Submit total and time-of-use registers as displayed
    Read(ReadArgs),
    /// Enter the maximum demand of a point with estimated intervals
    Demand(DemandArgs),
    /// List meters with their attributes
    List {
        /// Instead, write a reading sheet for the meters that are read by hand, as XLSX or CSV
        #[arg(long, value_name = "FILE")]
        sheet: Option<PathBuf>,
    },
    /// Compare the main meter with all other meters
    Losses {
        /// Billing month, such as 2026-07
        #[arg(long, value_parser = wattle_words::moment::month)]
        month: LocalMonth,
    },
}

#[derive(Debug, ClapArgs)]
pub(crate) struct ReadArgs {
    /// Meter ID
    #[arg(long, value_name = "ID")]
    pub(crate) meter: u32,
    /// Time of the reading, on a 15-minute boundary [default: the latest]
    #[arg(long, value_name = "TIME")]
    pub(crate) at: Option<Moment>,
    /// The total register, such as 1234.5kWh
    #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
    pub(crate) register: WattHours,
    /// A time-of-use register, such as valley=812.4kWh (repeatable)
    #[arg(long, value_name = "BAND=ENERGY", value_parser = band_register)]
    pub(crate) band: Vec<(usize, WattHours)>,
    /// Record the value as an interval meter's own, and not as read by a person
    #[arg(long, conflicts_with = "band")]
    pub(crate) automatic: bool,
    #[command(flatten)]
    pub(crate) consent: Consent,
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
    #[command(flatten)]
    pub(crate) consent: Consent,
}
