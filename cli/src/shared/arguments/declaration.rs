//! A park's declared yearly figures, such as its fuel use.

use clap::{Args as ClapArgs, ValueEnum};
use tr::tr;
use wattle_client::api::Declarations;
use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_formats::yearly::{Purchases, YearlyInput};
use wattle_words::{amount, shown};

use crate::shared::client::park::Park;
use crate::shared::client::records::if_available;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// A figure of a year that no meter of the park sees.
#[derive(Debug, ClapArgs)]
pub(crate) struct DeclareArgs {
    /// Calendar year
    #[arg(long, value_name = "YYYY")]
    pub(crate) year: u16,

    /// Type of value to declare
    #[arg(long, value_enum)]
    pub(crate) what: InputArg,

    /// The year's total, which replaces any earlier one: energy, such as 5000MWh, or tonnes, such
    /// as 12.5t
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
    /// An amount with the input's unit.
    fn text(&self, quantity: i64) -> String {
        let millions = shown::decimal(quantity.into(), 1_000_000, 3);
        match self.what {
            InputArg::OtherEnergy | InputArg::OtherEmissions => tr!("{} t", millions),
            InputArg::Curtailed | InputArg::GreenTrade | InputArg::Certificates => {
                format!("{millions} MWh")
            }
        }
    }

    /// What the new total replaces, and a warning if it may have been meant as an addition.
    fn change(&self, new: i64, earlier: Option<&Declarations>) -> (String, Option<String>) {
        let input = self.what.into();
        let Some(earlier) = earlier else {
            return (tr!("Total for {0}: {1}", self.year, self.text(new)), None);
        };

        let old = earlier.total(input);
        let shown = old.map_or_else(|| tr!("none"), |it| self.text(it));
        let change = format!("{shown} → {}", self.text(new));
        let lost = old.filter(|old| *old > new && new > 0 && Purchases::KINDS.contains(&input));
        let warning = lost.map(|old| {
            tr!(
                "a declaration replaces the year's total. If this is another purchase, declare \
                 their sum: --amount {}MWh",
                old.saturating_add(new) as f64 / 1e6
            )
        });
        (tr!("Total for {0}: {1}", self.year, change), warning)
    }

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

/// Signs a declaration, and prints its outcome with the old and the new total.
pub(crate) fn declare(
    args: &DeclareArgs,
    key: &SigningKey,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let quantity = args.quantity();
    let quantity = quantity.map_err(|what| Failure::usage(what, tr!("correct --amount")))?;
    let earlier = if_available(park.private_client(key.clone()).declarations(args.year))?;

    let action = Action::DeclareYearly {
        year: args.year,
        input: args.what.into(),
        quantity,
        source: args.reference.clone(),
    };
    let recorded = park.submit_plain(key, action)?;

    let (change, warning) = args.change(quantity, earlier.as_ref());
    recorded.print_with_message(&format!("{}\n{change}", recorded.staged_text()), output)?;
    if let Some(warning) = warning {
        inform!("{}", tr!("warning: {}", warning));
    }
    Ok(())
}
