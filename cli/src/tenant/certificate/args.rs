//! Arguments of `wattle certificate`.

use std::path::PathBuf;

use clap::{Args as ClapArgs, Subcommand};
use tr::tr;
use wattle_formats::certificate::CertificateId;
use wattle_market::interval::LocalMonth;
use wattle_market::units::WattHours;
use wattle_words::amount::{self, percent};

use crate::shared::arguments::time_argument::Month;
use crate::shared::client::park::{PeriodArgs, WhoArgs};
use crate::shared::exports::export::ExportArgs;
use crate::shared::terminal::output::{PageFormat, ReportFormat};

/// `wattle certificate …`.
#[derive(Debug, Subcommand)]
pub(crate) enum CertificateCommand {
    /// List your certificates, eligible consumption and monthly 1,000 kWh units
    List(CertificateListArgs),
    /// Show a certificate's history
    Show {
        /// Certificate ID (POINT-INTERVAL) from `wattle certificate list`
        #[arg(value_name = "CERTIFICATE")]
        certificate: CertificateId,
        #[command(flatten)]
        who: WhoArgs,
    },
    /// Transfer all or part of a certificate to another participant
    Transfer {
        /// Certificate ID (POINT-INTERVAL) from `wattle certificate list`
        #[arg(value_name = "CERTIFICATE")]
        certificate: CertificateId,
        /// Recipient's name or ID
        #[arg(long, value_name = "NAME|ID")]
        to: String,
        /// Quantity, such as 12.5kWh or 12500Wh
        #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
        quantity: WattHours,
    },
    /// Retire a certificate against consumption in its interval, or for a named beneficiary
    #[command(group = clap::ArgGroup::new("purpose").required(true))]
    Cancel {
        /// Certificate ID (POINT-INTERVAL) from `wattle certificate list`
        #[arg(value_name = "CERTIFICATE")]
        certificate: CertificateId,
        /// Quantity, such as 12.5kWh or 12500Wh
        #[arg(long, value_name = "ENERGY", value_parser = amount::energy)]
        quantity: WattHours,
        /// Cover the consumption of this metering point of yours
        #[arg(long, group = "purpose")]
        point: Option<u32>,
        /// Cover the consumption of your only metering point
        #[arg(long, group = "purpose")]
        own_use: bool,
        /// Beneficiary, 1 to 64 bytes; the park does not verify their consumption
        #[arg(long, group = "purpose")]
        beneficiary: Option<String>,
    },
    /// Report a point's hourly matched consumption, offline from an export
    ///
    /// Matched energy is the sum of on-site generation, origin-tracked battery discharge,
    /// deliveries within the park and certificate claims. It is capped at consumption in each
    /// 15-minute interval.
    Match(MatchArgs),
    /// Report a month's certified deliveries to other participants, for filing with contracts
    ///
    /// Lists one row per plant and consuming company, with the bill as proof of payment.
    Deliveries(DeliveriesArgs),
}

/// `wattle certificate deliveries`.
#[derive(Debug, ClapArgs)]
pub(crate) struct DeliveriesArgs {
    #[command(flatten)]
    pub(crate) export: ExportArgs,

    /// Calendar month, in park time
    #[arg(long, value_name = "YYYY-MM", value_parser = wattle_words::moment::month)]
    pub(crate) month: LocalMonth,

    /// Plant's national registry code, such as 3=A1234; repeat for each point
    #[arg(long, value_name = "POINT=CODE", value_parser = project)]
    pub(crate) project: Vec<(u32, String)>,

    /// Contract between generators and consumers; each row includes its SHA-256
    #[arg(long, value_name = "FILE")]
    pub(crate) contract: Option<PathBuf>,

    /// Output format; CSV has one row per delivery
    #[arg(long, value_enum, default_value_t = ReportFormat::Text)]
    pub(crate) format: ReportFormat,
}

/// Parses a point and its plant code, such as `3=A1234`.
fn project(text: &str) -> Result<(u32, String), String> {
    let (point, code) = text.split_once('=').unwrap_or((text, ""));
    let point = point
        .trim()
        .parse()
        .ok()
        .filter(|_| !code.trim().is_empty());
    let point = point.ok_or_else(|| {
        tr!(
            "invalid plant code {}; use a format such as 3=A1234",
            format!("{text:?}")
        )
    })?;
    Ok((point, code.trim().to_owned()))
}

/// `wattle certificate list`.
#[derive(Debug, ClapArgs)]
pub(crate) struct CertificateListArgs {
    #[command(flatten)]
    pub(crate) who: WhoArgs,
    #[command(flatten)]
    pub(crate) period: PeriodArgs,
}

/// `wattle certificate match`.
#[derive(Debug, ClapArgs)]
pub(crate) struct MatchArgs {
    #[command(flatten)]
    pub(crate) export: ExportArgs,

    /// Metering point ID
    #[arg(long)]
    pub(crate) point: u32,

    /// Calendar month, in park time [default: all settled intervals]
    #[arg(long, value_name = "YYYY-MM")]
    pub(crate) month: Option<Month>,

    /// Show hourly rows instead of daily rows
    #[arg(long)]
    pub(crate) hourly: bool,

    /// Non-fossil share of grid power, such as 35%; applied to unmatched consumption
    #[arg(long, value_name = "PERCENT", value_parser = percent)]
    pub(crate) grid_clean: Option<u32>,

    /// Published emission factors to apply to consumption, such as shanghai-2023
    #[arg(long, value_name = "NAME")]
    pub(crate) factors: Option<String>,

    /// Output format
    #[arg(long, value_enum, default_value_t = PageFormat::Text)]
    pub(crate) format: PageFormat,
}
