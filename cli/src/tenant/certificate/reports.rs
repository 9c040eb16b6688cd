//! `wattle certificate match` and `deliveries`: offline reports on an export.

use tr::tr;
use wattle_analysis::deliveries::Deliveries;
use wattle_analysis::green_use::GreenUse;
use wattle_formats::hash::sha256;
use wattle_market::point::PointId;
use wattle_reports::labels::point_name;
use wattle_verdict::reports::deliveries::List;
use wattle_verdict::reports::matched::Matched;
use wattle_words::moment::of_month;

use super::args::{DeliveriesArgs, MatchArgs};
use crate::shared::exports::export::{Export, factors};
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::{Output, PageFormat, ReportFormat};

pub(super) fn run_match_report(
    args: &MatchArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(args.format != PageFormat::Text)?;
    let clean = args.grid_clean.unwrap_or_default();
    if clean > 10_000 {
        return Err(Failure::usage(
            tr!("the share cannot exceed 100%"),
            tr!("correct --grid-clean"),
        ));
    }
    let set = factors(args.factors.as_deref())?;
    let export = Export::open(&args.export, settings)?;
    let (opening, period, basis) =
        export.open_with_draft(export.settled_period(None, args.month)?)?;
    let point = PointId(args.point);
    let uses = GreenUse::of(&opening, Some(point), period.0, period.1)?;
    let report = Matched::new(basis, (point, &uses), clean, set);
    let report = report.ok_or_else(|| {
        let what = tr!(
            "{point} has no settled interval in this period",
            point = point_name(point)
        );
        Failure::new(
            Exit::Failure,
            what,
            tr!("choose another --month or --point"),
        )
    })?;
    output.document(&report, &report.document(args.hourly), args.format)
}

pub(super) fn deliveries(
    args: &DeliveriesArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(args.format != ReportFormat::Text)?;
    let contract = args.contract.as_deref().map(folder::read).transpose()?;
    let export = Export::open(&args.export, settings)?;
    let range = of_month(args.month, export.offset()).ok_or_else(|| {
        Failure::usage(tr!("invalid month {}", args.month), tr!("correct --month"))
    })?;
    export.start(Some(range.0), export.complete_from.settlements)?;
    let found = Deliveries::read(&export.directory, args.month, range)?;
    let contract = contract.map(|bytes| sha256(&[&bytes]));
    let list = List::new(
        export.basis(range)?,
        (args.month, &found),
        &args.project,
        contract,
    );
    output.report(&list, args.format)
}
