//! `summary.json`: the publication for programs that do not read Parquet.

use std::collections::BTreeMap;

use serde::{Serialize, Serializer};
use wattle_formats::hash::Hash;
use wattle_verdict::reports::factors::FactorSet;
use wattle_words::language::{Language, within};
use wattle_words::moment;

use super::model::{Exclusion, Figures, Period, Region, Total};
use crate::claims::{Inventory, Kind, blind_spots, days};

#[derive(Serialize)]
struct Summary<'a> {
    now: String,
    statuses: BTreeMap<&'static str, usize>,
    claims: Vec<Finding>,
    leads: Vec<Finding>,
    assets: Inventory,
    factors: &'a FactorSet,
    cannot_detect: [String; 5],
    totals: BTreeMap<Period, Total>,
    #[serde(serialize_with = "districts")]
    districts: &'a Region<'a>,
    detailed_periods: Vec<Period>,
    #[serde(serialize_with = "parks")]
    parks: &'a Region<'a>,
}

#[derive(Serialize)]
struct Finding {
    finding: usize,
    kind: Kind,
    parks: Vec<String>,
    first_day: String,
    last_day: String,
}

#[derive(Serialize)]
struct Park<'a> {
    park: &'a str,
    name: &'a str,
    district: &'a str,
    /// The province whose emission factor applies, if the roster states one.
    province: Option<&'a str>,
    status: &'static str,
    excluded: Option<Exclusion>,
    tree_size: Option<u64>,
    root: Option<Hash>,
    data_until: Option<String>,
    months: BTreeMap<Period, Figures>,
    years: BTreeMap<Period, Figures>,
}

pub(super) fn json(region: &Region<'_>) -> Vec<u8> {
    let findings = |is_lead| {
        let listed = region
            .survey
            .findings
            .iter()
            .filter(|it| it.kind.is_lead() == is_lead);
        listed
            .map(|overlap| {
                let [first_day, last_day] = days(&overlap.parties, region.offset);
                Finding {
                    finding: overlap.number,
                    kind: overlap.kind,
                    parks: region.survey.ids(overlap),
                    first_day,
                    last_day,
                }
            })
            .collect()
    };
    let summary = Summary {
        now: moment::time_text(region.options.now, region.offset),
        statuses: region.statuses(),
        claims: findings(false),
        leads: findings(true),
        assets: region.survey.inventory(),
        factors: &region.survey.factors,
        cannot_detect: within(Language::English, blind_spots),
        totals: totals(region, None),
        districts: region,
        detailed_periods: region.detailed_periods(),
        parks: region,
    };
    serde_json::to_vec(&summary).expect("all keys serialize as strings")
}

fn totals(region: &Region<'_>, district: Option<&str>) -> BTreeMap<Period, Total> {
    region
        .periods
        .iter()
        .map(|period| (*period, region.total(district, *period)))
        .collect()
}

fn districts<S: Serializer>(region: &Region<'_>, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_map(
        region
            .districts
            .keys()
            .map(|name| (name, totals(region, Some(name)))),
    )
}

fn parks<S: Serializer>(region: &Region<'_>, serializer: S) -> Result<S::Ok, S::Error> {
    let periods = region.detailed_periods();
    serializer.collect_seq(region.parks.iter().map(|park| {
        let figures = periods
            .iter()
            .filter_map(|period| Some((*period, park.figures(*period)?)));
        let (years, months) = figures.partition(|(period, _)| period.is_year());
        let stored = park.stored;
        Park {
            park: &stored.id,
            name: &stored.name,
            district: &stored.district,
            province: stored.province.map(|it| it.name.as_str()),
            status: park.status,
            excluded: park.excluded,
            tree_size: stored.head.map(|head| head.tree_size),
            root: stored.head.map(|head| head.root),
            data_until: park
                .data_until()
                .map(|at| moment::time_text(at.start(), stored.offset())),
            months,
            years,
        }
    }))
}
