//! Publishes a region: Parquet tables, verified checkpoints, a summary and a page.
//!
//! `model` decides what is public and what counts. The other modules only format its values.

mod indicators;
mod model;
mod output;
mod page;
mod privacy;
mod rows;
mod summary;
mod text;
mod totals;

use std::collections::BTreeMap;

use serde::Serialize;
use tr::tr;
use wattle_formats::hash::sha256;
use wattle_market::interval::Timestamp;
use wattle_words::language::{Language, current_language, within};
use wattle_words::shown;

use crate::Error;
use crate::roster::Roster;
use crate::store::Store;
use crate::survey::Survey;
use model::{Exclusion, Region};
use output::File;

/// The settings of a publication.
#[derive(Debug, Clone)]
pub struct Options {
    /// The publication time, which also decides whether a status is out of date.
    pub now: Timestamp,
    /// The heading of both pages.
    pub title: Option<String>,
    /// Whether to withhold months in which only one or two participants generate.
    pub protects_producers: bool,
}

/// What was published.
#[derive(Debug, Serialize)]
pub struct Published {
    parks: usize,
    statuses: BTreeMap<&'static str, usize>,
    claims: usize,
    leads: usize,
    /// Parks with at least one month that is left out of the totals, or with no month.
    excluded: BTreeMap<Exclusion, usize>,
    /// The parks that apply another emission factor than the published one, with both in mg/kWh.
    other_factors: BTreeMap<String, [i128; 2]>,
    #[serde(flatten)]
    files: output::Changes,
    /// Damaged files in the store, whose parks were published without figures.
    #[serde(skip)]
    pub damaged: Vec<Error>,
}

/// Replaces the publication in `out` with the store's current results.
///
/// # Errors
/// If `store` or `out` is inaccessible, or `out` holds something other than a publication.
pub fn publish(
    roster: &Roster,
    store: &Store,
    out: &Store,
    options: &Options,
) -> Result<Published, Error> {
    let survey = Survey::read(roster, store)?;
    let region = &Region::new(&survey, options);
    let mut files = rows::files(region, store);
    for park in &survey.parks {
        if let Some(note) = &park.checkpoint {
            let file = File::new(format!("heads/{}.checkpoint", park.id), || {
                Ok(note.clone().into_bytes())
            });
            files.push(file.made_from(sha256(&[note.as_bytes()])));
        }
    }
    let mut entry_points = vec![File::new("summary.json".into(), || {
        Ok(summary::json(region))
    })];
    for language in [Language::English, Language::Chinese] {
        let render = move || Ok(within(language, || page::render(region)).into_bytes());
        entry_points.push(File::new(page::name(language).into(), render));
    }
    let files = output::write(out, options.now, files, entry_points)?;
    let mut excluded = BTreeMap::new();
    for reason in region.parks.iter().filter_map(model::Park::first_exclusion) {
        *excluded.entry(reason).or_default() += 1;
    }
    let other_factors = survey.parks.iter().filter_map(|park| {
        let published = park.factors(&survey.factors).location_mg.into();
        let own = park.own_factor_mg.filter(|it| *it != published)?;
        Some((park.id.clone(), [own, published]))
    });
    let (claims, leads) = region.finding_counts();
    Ok(Published {
        parks: region.parks.len(),
        statuses: region.statuses(),
        claims,
        leads,
        excluded,
        other_factors: other_factors.collect(),
        files,
        damaged: survey.damaged,
    })
}

impl Published {
    /// The file name of the page in the current language.
    pub fn page(&self) -> &'static str {
        page::name(current_language())
    }

    /// A few translated lines.
    pub fn lines(&self) -> Vec<String> {
        let mut lines = vec![tr!("Parks published: {0}", self.parks)];
        for status in text::statuses() {
            lines.extend(
                self.statuses
                    .get(status.code)
                    .map(|count| format!("{count:>7}  {}", status.label)),
            );
        }
        if !self.excluded.is_empty() {
            lines.push(tr!("Left out of some or all totals:"));
        }
        lines.extend(
            self.excluded
                .iter()
                .map(|(reason, count)| format!("{count:>7}  {}", text::exclusion(*reason))),
        );
        if let Some((park, [own, published])) = self.other_factors.first_key_value() {
            lines.push(tr!(
                "Parks that use another emission factor: {0}. For example, {1} uses {2}, and is \
                 published at {3}. Check the table [provinces] in the roster.",
                self.other_factors.len(),
                park,
                shown::emission_factor(*own),
                shown::emission_factor(*published)
            ));
        }
        lines.push(tr!(
            "Double claims: {0}. Leads: {1}. Details: wattle region claims --roster FILE --store \
             LOCATION",
            self.claims,
            self.leads
        ));
        let output::Changes {
            written,
            unchanged,
            removed,
        } = self.files;
        lines.push(tr!(
            "Files: {0} written, {1} unchanged, {2} removed",
            written,
            unchanged,
            removed
        ));
        lines
    }
}
