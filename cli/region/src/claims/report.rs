//! The regulator's private report on double claims, with the identifiers needed to follow up.

use serde::Serialize;
use tr::tr;
use wattle_formats::hash::Hash;
use wattle_words::document::Document;
use wattle_words::language::{Language, within};
use wattle_words::moment;
use wattle_words::table::Table;

use super::{Finding, Inventory, Kind, Party, blind_spots};
use crate::Error;
use crate::roster::Roster;
use crate::store::Store;
use crate::survey::Survey;

/// The assets that several parks claim.
#[derive(Debug, Serialize)]
pub struct Report {
    compared: usize,
    not_compared: Vec<String>,
    claims: Vec<FindingRow>,
    leads: Vec<FindingRow>,
    assets: Inventory,
    cannot_detect: [String; 5],
    /// Damaged files in the store, whose parks were not compared.
    #[serde(skip)]
    pub damaged: Vec<Error>,
}

#[derive(Debug, Serialize)]
struct FindingRow {
    finding: usize,
    kind: Kind,
    parks: Vec<String>,
    assets: Vec<Side>,
}

#[derive(Debug, Serialize)]
struct Side {
    park: String,
    identifier: String,
    meter: Option<u32>,
    point: Option<u32>,
    from: String,
    until: String,
    tree_size: u64,
    root: Option<Hash>,
    /// The registrar's reason, if the identifier was withdrawn.
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
}

impl Report {
    /// Compares the verified entries of all parks.
    ///
    /// # Errors
    /// If the store is inaccessible or has none of the parks.
    pub fn read(roster: &Roster, store: &Store) -> Result<Report, Error> {
        let survey = Survey::read(roster, store)?;
        let list = |is_lead| {
            let findings = survey
                .findings
                .iter()
                .filter(|it| it.kind.is_lead() == is_lead);
            findings
                .map(|finding| FindingRow::new(finding, &survey))
                .collect()
        };
        let missing = survey.parks.iter().filter(|park| park.summary.is_none());
        Ok(Report {
            compared: survey.summaries().count(),
            not_compared: missing.map(|park| park.id.clone()).collect(),
            claims: list(false),
            leads: list(true),
            assets: survey.inventory(),
            cannot_detect: within(Language::English, blind_spots),
            damaged: survey.damaged,
        })
    }

    /// The number of double claims, excluding leads.
    pub fn claims(&self) -> usize {
        self.claims.len()
    }

    /// Lays out the report in the current language.
    pub fn document(&self) -> Document {
        let mut document = Document::new(tr!("Double claims"));
        document.text(tr!(
            "Compared {0} of {1} parks. Double claims: {2}. Leads: {3}.",
            self.compared,
            self.compared + self.not_compared.len(),
            self.claims.len(),
            self.leads.len()
        ));
        if !self.not_compared.is_empty() {
            document.text(tr!("Not compared: {0}", self.not_compared.join(", ")));
        }
        for listed in self.claims.iter().chain(&self.leads) {
            document.heading(format!("{}. {}", listed.finding, listed.kind.label()));
            let local = match listed.assets[0].meter {
                Some(_) => tr!(">meter"),
                None => tr!(">point"),
            };
            let mut table = Table::of([
                tr!("park"),
                local,
                tr!("identifier"),
                tr!("overlap starts"),
                tr!("overlap ends"),
            ]);
            for side in &listed.assets {
                let [from, until] = [&side.from, &side.until]
                    .map(|time| time.replace('T', " ").chars().take(16).collect());
                let local = side.meter.or(side.point).unwrap_or_default().to_string();
                table.row([
                    side.park.clone(),
                    local,
                    side.identifier.clone(),
                    from,
                    until,
                ]);
            }
            document.table(table);
            document.notes(listed.assets.iter().filter_map(|side| {
                let reason = side.reason.as_ref()?;
                Some(tr!(
                    "{0} withdrew {1} (reason: {2})",
                    side.park,
                    side.identifier,
                    reason
                ))
            }));
        }
        document.heading(tr!("What this check cannot detect"));
        document.table(self.assets.table());
        document.notes(blind_spots());
        document
    }
}

impl FindingRow {
    fn new(finding: &Finding, survey: &Survey) -> FindingRow {
        let is_point = matches!(finding.kind, Kind::Certificate | Kind::GenerationCurve);
        let side = |Party { park, asset }: &Party| {
            let park = &survey.parks[*park];
            let mut retractions = park.checks.iter().flat_map(|it| &it.retractions);
            let retraction = retractions
                .rfind(|it| (it.meter.0, &it.identifier) == (asset.local_id, &asset.identifier));
            Side {
                reason: retraction
                    .filter(|_| asset.kind != asset.kind.original())
                    .map(|it| it.reason.clone()),
                park: park.id.clone(),
                identifier: asset.identifier.clone(),
                meter: (!is_point).then_some(asset.local_id),
                point: is_point.then_some(asset.local_id),
                from: moment::interval_text(asset.period.start, park.offset()),
                until: moment::interval_text(asset.period.end, park.offset()),
                tree_size: park.head.map_or(0, |head| head.tree_size),
                root: park.head.map(|head| head.root),
            }
        };
        FindingRow {
            finding: finding.number,
            kind: finding.kind,
            parks: survey.ids(finding),
            assets: finding.parties.iter().map(side).collect(),
        }
    }
}
