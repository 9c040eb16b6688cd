//! A tariff whose hours and prices are typed as the utility prints them.

use clap::Args;
use tr::tr;
use wattle_defaults::hours::{BandPrices, Hours, SeasonHours};
use wattle_defaults::province::Province;

use crate::shared::terminal::failure::Failure;

/// The hours and the prices.
#[derive(Debug, Clone, Args)]
pub(crate) struct TypedTariff {
    /// Each band's price, such as peak=1.05566875,flat=0.67876875,valley=0.30196875; the other
    /// bands are sharp and deep-valley
    #[arg(long, value_name = "PRICES", group = "prices")]
    pub(crate) price: Option<BandPrices>,

    /// One season's hours, such as "7-9: valley 0:00-8:00, peak 10:00-12:00 14:00-19:00", in
    /// English or Chinese; other hours are flat; may end with "holidays: deep-valley 11:00-15:00";
    /// repeatable
    #[arg(long, value_name = "HOURS", requires = "price")]
    hours: Vec<SeasonHours>,
}

impl TypedTariff {
    /// The typed hours, or else those of a province.
    pub(crate) fn hours(&self, province: Option<&Province>) -> Result<Option<Hours>, Failure> {
        if !self.hours.is_empty() {
            return Hours::of(&self.hours).map(Some).map_err(refused);
        }

        let Some(province) = province else {
            return Ok(None);
        };
        let hours = province.hours.clone().ok_or_else(|| {
            let remedy = match province.table() {
                Some(table) => tr!("use --published {}, or type them with --hours", table.name),
                None => tr!("type them with --hours"),
            };
            Failure::usage(
                tr!("the hours of {} are not built in", province.name),
                remedy,
            )
        })?;
        describe_hours(province);
        Ok(Some(hours))
    }
}

/// Names the source of a province's hours on standard error, with what they leave out.
pub(crate) fn describe_hours(province: &Province) {
    if let Some(source) = &province.hours_source {
        inform!(
            "{}",
            tr!(
                "The hours are those of {}. Compare them with the utility's table.",
                source
            )
        );
    }
    if let Some(note) = &province.hours_note {
        inform!("{}", wattle_words::language::translated(note));
    }
}

/// The failure for hours and prices that do not fit together.
pub(crate) fn refused(what: String) -> Failure {
    Failure::usage(
        what,
        tr!("correct --price, or give the hours with --hours or --province"),
    )
}
