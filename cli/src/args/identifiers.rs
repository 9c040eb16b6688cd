//! Arguments of `wattle registrar identifier`.

use clap::{ArgGroup, Args, Subcommand};

use crate::moment::Moment;

/// `wattle registrar identifier …`.
#[derive(Debug, Subcommand)]
pub(crate) enum IdentifierCommand {
    /// List asset numbers and plant codes with their periods of validity
    List,
    /// Record or correct a meter's asset number or plant code
    ///
    /// Without --from, this corrects the latest identifier for its whole period, closed months
    /// included. A meter's first identifier applies from its registration.
    Set(SetArgs),
    /// End a meter's asset number when the device is removed or relocated
    End {
        /// Meter ID
        #[arg(long, value_name = "ID")]
        meter: u32,
        /// End the plant code instead
        #[arg(long)]
        plant: bool,
        /// First interval without the identifier; may be in the past
        #[arg(long, value_name = "TIME")]
        from: Moment,
        /// Reason shown to the regulator
        #[arg(long)]
        reason: String,
    },
}

/// `wattle registrar identifier set`.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("identifier").required(true)))]
pub(crate) struct SetArgs {
    /// Meter ID
    #[arg(long, value_name = "ID")]
    pub(crate) meter: u32,
    /// Asset number on the nameplate
    #[arg(long, value_name = "NUMBER", group = "identifier")]
    pub(crate) asset: Option<String>,
    /// The plant's code in the national registry
    #[arg(long, value_name = "CODE", group = "identifier")]
    pub(crate) plant: Option<String>,
    /// First interval with this identifier; may be in the past
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,
    /// End of the period; later identifiers are kept
    #[arg(long, value_name = "TIME", requires = "from")]
    pub(crate) until: Option<Moment>,
    /// Reason shown to the regulator
    #[arg(long)]
    pub(crate) reason: String,
}
