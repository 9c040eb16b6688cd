//! `wattle registrar identifier …`: externally issued identifiers of meters and plants.

use clap::{ArgGroup, Args, Subcommand};
use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::event::Action;
use wattle_formats::identifier::{
    IdentifierKind, IdentifierPeriod, Identifiers, continue_with, serial_range,
};
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;
use wattle_words::table::Table;

use crate::shared::arguments::time_argument::Moment;
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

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

pub(super) fn run(
    command: &IdentifierCommand,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let new = match command {
        IdentifierCommand::List => return list(park, output),
        IdentifierCommand::Set(args) => set(args, park, registry)?,
        IdentifierCommand::End {
            meter,
            plant,
            from,
            reason,
        } => {
            let mut new = history(park, *meter, *plant, reason)?;
            let before = new.periods.clone();
            continue_with(&mut new.periods, from.interval(park.clock())?, None);
            if new.periods == before {
                return Err(Failure::usage(
                    tr!(
                        "meter {} has no such identifier at or after that time",
                        meter
                    ),
                    "wattle registrar identifier list",
                ));
            }
            new
        }
    };
    park.submit_plain(
        &park.key(REGISTRAR_KEY)?,
        Action::SetIdentifiers(Box::new(new)),
    )?
    .print(output)
}

/// A certificate number or serial range as it is recorded. A range has one serial per unit.
pub(super) fn certificate_number(
    first: &str,
    last: Option<&str>,
    units: u32,
) -> Result<String, Failure> {
    let Some(last) = last else {
        return Ok(first.to_owned());
    };
    match serial_range(&format!("{first}..{last}")) {
        Some((prefix, serials)) if serials.end() - serials.start() + 1 == units.into() => Ok(
            format!("{first}..{}", last.strip_prefix(prefix).unwrap_or(last)),
        ),
        _ => Err(Failure::usage(
            tr!(
                "{0} to {1} is not a range of {2} serial numbers",
                first,
                last,
                units
            ),
            tr!("check --number, --last-number and --units"),
        )),
    }
}

fn history(
    park: &Park<'_>,
    meter: u32,
    is_plant: bool,
    reason: &str,
) -> Result<Identifiers, Failure> {
    let kind = if is_plant {
        IdentifierKind::Plant
    } else {
        IdentifierKind::Meter
    };
    let all = park.reader()?.identifiers()?.identifiers.into_iter();
    let periods = all
        .filter(|it| it.meter.0 == meter && it.kind == kind)
        .map(|period| IdentifierPeriod {
            identifier: period.identifier,
            from: period.from,
            until: period.until,
        });
    Ok(Identifiers {
        meter: MeterId(meter),
        kind,
        periods: periods.collect(),
        reason: reason.to_owned(),
    })
}

fn set(args: &SetArgs, park: &Park<'_>, registry: &Registry) -> Result<Identifiers, Failure> {
    let mut new = history(park, args.meter, args.plant.is_some(), &args.reason)?;
    let identifier = args
        .plant
        .as_ref()
        .or(args.asset.as_ref())
        .expect("clap requires one");
    let (from, until) = match (args.from, new.periods.last()) {
        (Some(from), _) => (
            from.interval(park.clock())?,
            args.until
                .map(|until| until.interval(park.clock()))
                .transpose()?,
        ),
        (None, Some(latest)) => (latest.from, latest.until),
        (None, None) => {
            let main = registry.boundary.iter().map(|meter| (meter.id, meter.from));
            let mut starts = registry
                .meters
                .iter()
                .map(|meter| (meter.id, meter.from))
                .chain(main);
            // The ledger rejects an unknown meter.
            (
                starts
                    .find(|(id, _)| *id == new.meter)
                    .unwrap_or_default()
                    .1,
                None,
            )
        }
    };
    overwrite(
        &mut new.periods,
        IdentifierPeriod {
            identifier: identifier.trim().to_owned(),
            from,
            until,
        },
    );
    Ok(new)
}

/// Inserts a period, keeping what lies before and after it.
fn overwrite(periods: &mut Vec<IdentifierPeriod>, new: IdentifierPeriod) {
    let rest = |period: &IdentifierPeriod, from: DeliveryInterval| {
        period
            .until
            .is_none_or(|until| until > from)
            .then(|| IdentifierPeriod {
                from: period.from.max(from),
                ..period.clone()
            })
    };
    let later: Vec<_> = periods
        .iter()
        .filter_map(|period| rest(period, new.until?))
        .collect();
    continue_with(periods, new.from, None);
    periods.push(new);
    periods.extend(later);
}

fn list(park: &Park<'_>, output: &mut Output<'_>) -> Result<(), Failure> {
    let all = park.reader()?.identifiers()?;
    let mut table = Table::of([
        tr!("Meter"),
        tr!("Asset number"),
        tr!("Plant code"),
        tr!("Valid from"),
        tr!("Valid until"),
    ]);
    for it in &all.identifiers {
        let of = |kind| {
            if it.kind == kind {
                it.identifier.clone()
            } else {
                String::new()
            }
        };
        table.row([
            it.meter.to_string(),
            of(IdentifierKind::Meter),
            of(IdentifierKind::Plant),
            park.interval_text(it.from),
            it.until
                .map(|until| park.interval_text(until))
                .unwrap_or_default(),
        ]);
    }
    let if_empty = tr!("No identifiers are recorded.");
    output.listing(&all, &table, &if_empty, &all.log)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificate_serial_range_must_have_one_number_per_unit() {
        let number = |last, units| certificate_number("GEC-0098", last, units).ok();
        assert_eq!(number(None, 5).unwrap(), "GEC-0098");
        assert_eq!(number(Some("GEC-0102"), 5).unwrap(), "GEC-0098..0102");
        for wrong in ["GEC-0103", "GEC-0094", "REC-0102", "GEC"] {
            assert_eq!(number(Some(wrong), 5), None);
        }
    }

    #[test]
    fn correcting_an_identifier_period_trims_the_adjacent_periods() {
        let period = |name: &str, from, until: Option<u64>| IdentifierPeriod {
            identifier: name.into(),
            from: DeliveryInterval(from),
            until: until.map(DeliveryInterval),
        };
        let mut periods = vec![period("A", 0, Some(10)), period("B", 10, None)];
        overwrite(&mut periods, period("C", 5, Some(12)));
        assert_eq!(
            periods,
            [
                period("A", 0, Some(5)),
                period("C", 5, Some(12)),
                period("B", 12, None)
            ]
        );
    }
}
