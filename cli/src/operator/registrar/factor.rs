//! `wattle registrar factor …`.

use clap::{Args, Subcommand};
use wattle_client::api::Registry;
use wattle_defaults::province::Province;
use wattle_formats::event::Action;
use wattle_formats::registration::CarbonFactor;
use wattle_office::plan::Plan;
use wattle_office::plan::factor::restate;
use wattle_words::amount;

use crate::shared::arguments::time_argument::Moment;
use crate::shared::changes::review::{self, Consent, ReviewArgs};
use crate::shared::client::park::Park;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// `wattle registrar factor …`.
#[derive(Debug, Subcommand)]
pub(crate) enum FactorCommand {
    /// Set the emission factor and its effective time
    Set {
        #[command(flatten)]
        factor: FactorArgs,
        /// Effective from this interval [default: the next open interval]
        #[arg(long, value_name = "TIME")]
        from: Option<Moment>,
    },
    /// Restate a whole year's emissions with another factor; issued bills keep theirs
    Restate {
        /// The year in which the park used the energy
        #[arg(value_name = "PARK_YEAR", value_parser = clap::value_parser!(u16).range(2000..=9999))]
        park_year: u16,
        #[command(flatten)]
        factor: FactorArgs,
        #[command(flatten)]
        consent: Consent,
    },
}

/// An emission factor with its source.
#[derive(Debug, Args)]
pub(crate) struct FactorArgs {
    /// Use this province's built-in official factor, such as shandong
    #[arg(long, value_parser = Province::named, conflicts_with_all = ["name", "year", "kg_per_kwh", "source"])]
    province: Option<&'static Province>,
    /// Name of the emission factor
    #[arg(long, required_unless_present = "province")]
    name: Option<String>,
    /// Reference year
    #[arg(long, required_unless_present = "province")]
    year: Option<u16>,
    /// Emission factor, in kg of CO2 per kWh
    #[arg(long, value_name = "KG", value_parser = amount::carbon, required_unless_present = "province")]
    kg_per_kwh: Option<u32>,
    /// Source document
    #[arg(long, required_unless_present = "province")]
    source: Option<String>,
}

impl FactorArgs {
    fn factor(&self) -> CarbonFactor {
        let typed = || CarbonFactor {
            name: self.name.clone().unwrap_or_default(),
            year: self.year.unwrap_or_default(),
            milligrams_per_kwh: self.kg_per_kwh.unwrap_or_default(),
            source: self.source.clone().unwrap_or_default(),
        };
        self.province.map_or_else(typed, Province::factor)
    }
}

pub(super) fn run(
    command: &FactorCommand,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let (plan, consent) = match command {
        FactorCommand::Set { factor, from } => {
            let from = park.next_open(*from)?;
            let factor = factor.factor();
            (
                Plan::of([Action::SetFactor { from, factor }]),
                Consent::default(),
            )
        }
        FactorCommand::Restate {
            park_year,
            factor,
            consent,
        } => (
            restate(*park_year, &factor.factor(), park.office(registry))?,
            *consent,
        ),
    };

    review::submit_plan(plan, &ReviewArgs::from(consent), park, registry, output)
}
