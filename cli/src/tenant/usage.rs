//! `wattle usage`: a participant's daily totals.

use clap::Args as ClapArgs;
use wattle_market::interval::DeliveryInterval;
use wattle_reports::daily::Daily;
use wattle_state::trading::delegation::day_of;

use crate::shared::arguments::time_argument::{Moment, Month};
use crate::shared::client::accounts;
use crate::shared::client::park::{Park, PeriodArgs, WhoArgs};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::{Output, ReportFormat};

/// `wattle usage`.
#[derive(Debug, ClapArgs)]
pub(crate) struct DaysArgs {
    #[command(flatten)]
    pub(crate) who: WhoArgs,

    /// First day [default: a week ago]
    #[arg(long, value_name = "TIME")]
    pub(crate) from: Option<Moment>,

    /// Last day [default: today]
    #[arg(long, value_name = "TIME")]
    pub(crate) to: Option<Moment>,

    /// Calendar month in park time, instead of --from and --to
    #[arg(long, value_name = "YYYY-MM", conflicts_with_all = ["from", "to"])]
    pub(crate) month: Option<Month>,

    /// Output format
    #[arg(long, value_enum, default_value_t = ReportFormat::Text)]
    pub(crate) format: ReportFormat,
}

pub(crate) fn run(
    args: &DaysArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(args.format != ReportFormat::Text)?;
    let park = Park::open(settings)?;
    output.show_times(park.offset());
    let period = match args.month {
        Some(month) => month.intervals(park.offset())?,
        None => week(args, &park)?,
    };
    let (client, participant) = park.private_of(&args.who)?;
    accounts::await_dated_draft(&client, participant, period.1, &park)?;
    let days = accounts::daily_totals(&client, participant, period)?;
    output.report(
        &Daily {
            days,
            utc_offset_minutes: park.offset(),
        },
        args.format,
    )
}

/// The requested period, by default a week. It starts at midnight, because the total of a partial
/// day would be mistaken for a whole day's.
fn week(args: &DaysArgs, park: &Park<'_>) -> Result<(DeliveryInterval, DeliveryInterval), Failure> {
    let (from, to) = match (args.from, args.to) {
        (None, Some(to)) => (None, to.last(park.clock())?),
        (from, to) => {
            let (first, last) = park.period(&PeriodArgs {
                from,
                to,
                month: None,
            })?;
            (from.map(|_| first), last)
        }
    };
    let first = from.unwrap_or_else(|| to.minus(6 * DeliveryInterval::PER_DAY));
    Ok((day_of(first, park.offset()), to))
}
