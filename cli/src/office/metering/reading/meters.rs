//! Checks `--meter` and `--map` against a file.

use tr::tr;
use wattle_client::api::Registry;
use wattle_files::{MeterFile, Series};
use wattle_formats::registration::MeterId;
use wattle_office::readings::meters::{Claims, Mapping, find};

use crate::shared::terminal::failure::Failure;

/// The most series that a message lists.
const NAMED_MAX: usize = 8;

/// The meter of each series, in the order of the file.
pub(super) fn meters(
    file: &MeterFile,
    mapping: &Mapping,
    registry: &Registry,
) -> Result<Vec<MeterId>, Failure> {
    if mapping.meter.is_some() && file.series.len() != 1 {
        let what = tr!(
            "--meter requires a single series, but the file contains {0}",
            file.series.len()
        );
        let all = file.series.iter().map(Series::title).collect();
        return Err(Failure::usage(what, map_them(all)));
    }
    let found = find(&file.series, mapping, registry);
    let open = found
        .iter()
        .zip(&file.series)
        .filter(|(meter, _)| meter.is_none());
    let open: Vec<_> = open.map(|(_, series)| series.title()).collect();
    if !open.is_empty() {
        let what = tr!(
            "{0} of the file's {1} series could not be matched to a registered meter",
            open.len(),
            file.series.len()
        );
        return Err(Failure::usage(what, map_them(open)));
    }
    let found: Vec<_> = found.into_iter().flatten().collect();
    let mut claims = Claims::new(registry);
    for (meter, series) in found.iter().zip(&file.series) {
        claims.add(*meter, series)?;
    }
    let is_there = |name: &String| {
        let mut all = file.series.iter();
        all.any(|series| series.is_named(name))
    };
    match mapping.map.iter().find(|(name, _)| !is_there(name)) {
        Some((name, _)) => {
            let titles = file.series.iter().take(NAMED_MAX).map(Series::title);
            let titles: Vec<String> = titles.collect();
            let next = tr!("use one of these names: {0}", titles.join(", "));
            Err(Failure::usage(
                tr!("the file has no meter {0}", format!("{name:?}")),
                next,
            ))
        }
        None => Ok(found),
    }
}

/// The option that maps a file's series to a meter, whose ID the user fills in.
pub(super) fn map_option(title: &str) -> String {
    wattle_words::shown::option("map", format!("{title}=ID"))
}

fn map_them(titles: Vec<String>) -> String {
    let named = titles.iter().take(NAMED_MAX);
    let named: Vec<String> = named.map(|title| map_option(title)).collect();
    let more = match titles.len().saturating_sub(NAMED_MAX) {
        0 => String::new(),
        more => tr!(" and {more} more", more),
    };
    tr!(
        "map each with {0}{1}, or omit one with --as skip=NAME",
        named.join(" "),
        more
    )
}
