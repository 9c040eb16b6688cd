//! A park's declared yearly figures, such as its fuel use.

use clap::{Args as ClapArgs, ValueEnum};
use tr::tr;
use wattle_formats::event::Action;
use wattle_formats::yearly::YearlyInput;
use wattle_words::amount;

use crate::client::failure::Failure;

/// A figure of a year that no meter of the park sees.
#[derive(Debug, ClapArgs)]
pub(crate) struct DeclareArgs {
    /// Calendar year
    #[arg(long, value_name = "YYYY")]
    pub(crate) year: u16,

    /// Type of value to declare
    #[arg(long, value_enum)]
    pub(crate) what: InputArg,

    /// Energy, such as 5000MWh, or tonnes, such as 12.5t
    #[arg(long, value_name = "AMOUNT")]
    pub(crate) amount: String,

    /// Supporting document, such as a bill number; 1 to 64 bytes, visible to all ledger readers
    #[arg(long)]
    pub(crate) reference: String,
}

/// What can be declared.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum InputArg {
    /// Curtailed generation
    Curtailed,
    /// Non-fossil power bought under contract through the public grid
    GreenTrade,
    /// External certificates retired for the year
    Certificates,
    /// Fuel, heat and other non-electric energy, in tonnes of coal equivalent
    OtherEnergy,
    /// Emissions from non-electric energy and industrial processes, in tonnes of CO2
    OtherEmissions,
}

impl From<InputArg> for YearlyInput {
    fn from(input: InputArg) -> YearlyInput {
        match input {
            InputArg::Curtailed => YearlyInput::Curtailed,
            InputArg::GreenTrade => YearlyInput::GreenTrade,
            InputArg::Certificates => YearlyInput::Certificates,
            InputArg::OtherEnergy => YearlyInput::OtherEnergy,
            InputArg::OtherEmissions => YearlyInput::OtherEmissions,
        }
    }
}

impl DeclareArgs {
    /// The amount in the input's unit.
    pub(crate) fn quantity(&self) -> Result<i64, String> {
        match self.what {
            InputArg::OtherEnergy | InputArg::OtherEmissions => amount::mass(&self.amount),
            InputArg::Curtailed | InputArg::GreenTrade | InputArg::Certificates => {
                amount::energy(&self.amount).map(|energy| energy.0)
            }
        }
    }
}

/// The action that declares a yearly figure, to be signed by the party responsible for it.
pub(crate) fn declaration_action(args: &DeclareArgs) -> Result<Action, Failure> {
    let quantity = args.quantity();
    let quantity = quantity.map_err(|what| Failure::usage(what, tr!("correct --amount")))?;
    Ok(Action::DeclareYearly {
        year: args.year,
        input: args.what.into(),
        quantity,
        source: args.reference.clone(),
    })
}
