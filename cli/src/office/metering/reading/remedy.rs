//! The flag or command that resolves each problem of an import.

use tr::tr;
use wattle_client::api::MeterRegisters;
use wattle_market::interval::DeliveryInterval;
use wattle_office::readings::{Cause, Problem};
use wattle_reports::checks::billing::time_argument;
use wattle_words::moment::plain_text;

use crate::shared::terminal::failure::Failure;

impl From<Problem> for Failure {
    fn from(problem: Problem) -> Failure {
        Failure::usage(problem.what, remedy(problem.cause))
    }
}

pub(super) fn remedy(cause: Cause) -> String {
    match cause {
        Cause::Unregistered => {
            tr!(
                "check the ID, or register the meter with: wattle metering install --point POINT \
                 --kind KIND --rated POWER --meter-key KEY"
            )
        }
        Cause::MappedTwice => {
            tr!("map each full name to its own ID with --map, or omit one with --as skip=NAME")
        }
        Cause::Direction => {
            tr!("check the meter ID, or use --as load or --as column:NAME=load")
        }
        Cause::Ratio {
            meter,
            stated,
            can_amend,
        } => {
            let (command, flag) = if can_amend {
                ("metering amend", "--reason TEXT")
            } else {
                ("registrar meter-ratio", "--register READING")
            };
            tr!(
                "if the file is correct, run wattle {0} --meter {1} --ratio {2}/{3} \
                 --from TIME {4}, otherwise use --as ignore-ratio",
                command,
                meter,
                stated.numerator,
                stated.denominator,
                flag
            )
        }
        Cause::Side => tr!(
            "use --as primary if they are actual quantities, or --as secondary to \
             multiply them"
        ),
        Cause::Previous => tr!(
            "check the meter ID and import any missing period, or drop the previous readings with \
             --as column:NAME=ignore"
        ),
        Cause::Identity(title) => tr!(
            "correct the row, or choose its meter with {}; wattle metering list shows \
             the IDs",
            super::meters::map_option(&title)
        ),
        Cause::Register => tr!("use --as register, or --as energy if they are interval values"),
        Cause::NoWindows => tr!(
            "add missing hours with wattle metering amend --window, and opening registers with \
             wattle metering read --band. To bill a file by profile, use --as ignore-bands"
        ),
        Cause::BandSum => tr!("correct them, or use wattle metering read --yes=band_mismatch"),
        Cause::Interpolated(start) => tr!("split the file at {}", start),
        Cause::Differing(_) => tr!("if the file is right, add --replace"),
        Cause::DifferingRegister(meter, interval, register) => tr!(
            "if the file is right, ask the registrar: wattle correct reading --meter \
             {meter} --at {interval} --register {0}Wh --reason …",
            register.0,
            meter,
            interval = wattle_words::shown::value(interval)
        ),
        Cause::DifferingRange => tr!(
            "isolated readings can be fixed with wattle correct reading. A whole \
             range needs a note after the close, under the billing rules"
        ),
        Cause::Unconnected(meter, at) => tr!(
            "import the missing period, fill it with --as nights=zero (solar) or --as \
             gaps=interpolate (up to an hour), or submit the reading and repeat the import: wattle \
             metering read --meter {meter} --at {at} --register …",
            meter,
            at = wattle_words::shown::value(at)
        ),
        Cause::OutsideOpenMonths => {
            tr!("check the dates, or add --replace to correct a closed month")
        }
        Cause::OutsideWindow => tr!(
            "use readings from the last 40 days and after the meter's start date, \
             shown by: wattle park list meters"
        ),
    }
}

/// What to do about a reading at the end of `at` that is below the meter's latest, if its register
/// has rolled over.
pub(super) fn rollover(
    registers: &MeterRegisters,
    at: DeliveryInterval,
    offset: i16,
) -> Option<String> {
    let latest = Some(registers.latest).filter(|it| it.interval < at)?;
    if let Some(reset) = registers.segments.iter().find(|it| it.from > at) {
        return Some(tr!(
            "the meter's reset is recorded for a later time than this reading; if the register \
             had rolled over, change the reading's time to {}",
            plain_text(reset.from.next(), offset)
        ));
    }

    // Nobody knows when it happened. A reset in the round itself would look like a replacement.
    let middle = DeliveryInterval(latest.interval.0.midpoint(at.0)).next();
    let digits = (latest.register.0 / 1_000).checked_ilog10()? + 1;
    let command = format!(
        "wattle registrar meter-reset --meter {} --interval {} --last {}kWh --start 0kWh",
        registers.meter,
        time_argument(middle.max(registers.open_from).min(at), offset),
        10_u64.pow(digits)
    );
    Some(tr!(
        "check the reading; if the register has rolled over, run this and repeat the import: {}",
        command
    ))
}
