//! `wattle region publish` and `wattle region claims`.

use tr::tr;
use wattle_region::Error;
use wattle_region::claims::Report;
use wattle_region::publish::{Options, publish};
use wattle_region::store::Store;
use wattle_words::terminal::line;

use super::args::{PublishArgs, RegionArgs};
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

pub(super) fn run(args: &PublishArgs, output: &mut Output<'_>) -> Result<(), Failure> {
    let (roster, store) = super::open(&args.region, &[])?;
    let options = Options {
        now: args.clock.now(),
        title: args.title.clone().filter(|title| !title.trim().is_empty()),
        protects_producers: args.protect_producers,
    };
    let published = publish(&roster, &store, &Store::open(&args.out)?, &options)?;
    let page = format!("{}/{}", args.out.trim_end_matches('/'), published.page());
    output.print(&published, |writer| {
        published
            .lines()
            .iter()
            .try_for_each(|text| writeln!(writer, "{text}"))?;
        line(writer, &tr!("Public page: {0}", page))
    })?;
    check_intact(published.damaged)
}

pub(super) fn claims(args: &RegionArgs, output: &mut Output<'_>) -> Result<(), Failure> {
    let (roster, store) = super::open(args, &[])?;
    let report = Report::read(&roster, &store)?;
    output.print(&report, |writer| report.document().write_text(writer))?;
    let claims = report.claims();
    check_intact(report.damaged)?;
    if claims == 0 {
        return Ok(());
    }
    Err(Failure::new(
        Exit::Verification,
        tr!("double claims found: {0}", claims),
        tr!("ask the parks to substantiate or correct their records"),
    ))
}

/// A damaged park does not hold up the others, but the command still fails.
fn check_intact(damaged: Vec<Error>) -> Result<(), Failure> {
    damaged
        .into_iter()
        .next()
        .map_or(Ok(()), |error| Err(error.into()))
}
