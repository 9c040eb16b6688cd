//! A sort-merge join of all parks' assets, in two passes.
//!
//! The first pass sorts eight bytes per identifier to find those that several parks use. The
//! second loads only these assets and sweeps their periods or serial ranges.

use std::ops::Range;

use wattle_formats::hash::sha256;
use wattle_market::interval::DeliveryInterval;
use wattle_ordered::{Map, Set};

use super::{Asset, Finding, Kind, Party, identifier};

/// The low bits of a mark hold the park. A collision in the other bits only adds a candidate.
const PARK_BITS: u32 = 20;

/// An asset on the axis along which its claims conflict: serial numbers or time.
pub(crate) struct Candidate {
    key: (Kind, String),
    span: Range<u128>,
    party: Party,
}

fn spans(asset: &Asset) -> Vec<(String, Range<u128>)> {
    let period = asset.period.start.0.into()..asset.period.end.0.into();
    match asset.kind {
        Kind::Certificate => identifier::serials(&asset.identifier),
        Kind::Meter
        | Kind::Plant
        | Kind::RetractedMeter
        | Kind::RetractedPlant
        | Kind::RepeatedPlant => {
            Vec::from_iter(identifier::normalized(&asset.identifier).map(|key| (key, period)))
        }
        Kind::MeterKey | Kind::GenerationCurve => vec![(asset.identifier.clone(), period)],
    }
}

fn mark(kind: Kind, key: &str, park: usize) -> u64 {
    assert!(
        park >> PARK_BITS == 0,
        "a roster has fewer than a million parks"
    );
    let hash = sha256(&[&[kind as u8], key.as_bytes()]);
    u64::from_le_bytes(std::array::from_fn(|at| hash.0[at])) << PARK_BITS | park as u64
}

/// The park that a mark belongs to.
pub(crate) fn park_of(mark: u64) -> usize {
    (mark % (1 << PARK_BITS)) as usize
}

/// A park's input to the first pass.
pub(crate) fn marks(park: usize, assets: &[Asset]) -> Vec<u64> {
    let of = |asset: &Asset| {
        let kind = asset.kind.original();
        spans(asset)
            .into_iter()
            .map(move |(key, _)| mark(kind, &key, park))
    };
    assets.iter().flat_map(of).collect()
}

/// A park's own finding: the plant codes that several of its meters have at the same time.
pub(crate) fn repeated_plants(park: usize, assets: &[Asset]) -> Option<Finding> {
    let mut by_code: Map<String, Vec<Candidate>> = Map::new();
    for asset in assets.iter().filter(|it| it.kind == Kind::Plant) {
        for (key, span) in spans(asset) {
            // Each meter takes the place of a park in the sweep.
            let party = Party {
                park: asset.local_id as usize,
                asset: asset.clone(),
            };
            let own = by_code.entry(key.clone()).or_default();
            own.push(Candidate {
                key: (Kind::Plant, key),
                span,
                party,
            });
        }
    }
    let overlaps = by_code
        .values()
        .flat_map(|group| conflicts(&Vec::from_iter(group)))
        .flatten();
    let parties: Vec<Party> = overlaps.map(|party| Party { park, ..party }).collect();
    (!parties.is_empty()).then(|| Finding {
        number: 0,
        kind: Kind::RepeatedPlant,
        parks: vec![park],
        parties,
    })
}

/// The marks of identifiers that appear in several parks, sorted.
pub(crate) fn duplicate_marks(mut marks: Vec<u64>) -> Vec<u64> {
    marks.sort_unstable();
    marks.dedup();
    let groups = marks.chunk_by(|a, b| a >> PARK_BITS == b >> PARK_BITS);
    groups
        .filter(|group| group.len() > 1)
        .flatten()
        .copied()
        .collect()
}

/// A park's input to the second pass.
pub(crate) fn candidates(park: usize, assets: &[Asset], shared: &[u64]) -> Vec<Candidate> {
    let mut found = Vec::new();
    for asset in assets {
        for (key, span) in spans(asset) {
            if !span.is_empty()
                && shared
                    .binary_search(&mark(asset.kind.original(), &key, park))
                    .is_ok()
            {
                found.push(Candidate {
                    key: (asset.kind.original(), key),
                    span,
                    party: Party {
                        park,
                        asset: asset.clone(),
                    },
                });
            }
        }
    }
    found
}

/// One finding for each kind of asset and set of parks.
pub(crate) fn findings(mut candidates: Vec<Candidate>) -> Vec<Finding> {
    candidates.sort_unstable_by(|a, b| a.key.cmp(&b.key));
    let mut merged: Map<(Kind, Vec<usize>), Vec<Party>> = Map::new();
    for group in candidates.chunk_by(|a, b| a.key == b.key) {
        let retracted = |party: &Party| Some(party.asset.kind).filter(|it| *it != it.original());
        let current = group.iter().filter(|it| retracted(&it.party).is_none());
        let claims = conflicts(&Vec::from_iter(current))
            .into_iter()
            .map(|it| (group[0].key.0, it));
        let leads = conflicts(&Vec::from_iter(group)).into_iter();
        let leads = leads.filter_map(|it| Some((it.iter().find_map(retracted)?, it)));
        for (kind, parties) in claims.chain(leads) {
            let parks: Set<usize> = parties.iter().map(|party| party.park).collect();
            merged
                .entry((kind, parks.iter().copied().collect()))
                .or_default()
                .extend(parties);
        }
    }
    let finding = |(((kind, parks), mut parties), number): ((_, Vec<Party>), usize)| {
        parties.sort_unstable_by(|a, b| order(a).cmp(&order(b)));
        parties.dedup();
        Finding {
            number,
            kind,
            parks,
            parties,
        }
    };
    merged.into_iter().zip(1..).map(finding).collect()
}

fn order(Party { park, asset }: &Party) -> (usize, u32, u64, u64, &str) {
    (
        *park,
        asset.local_id,
        asset.period.start.0,
        asset.period.end.0,
        &asset.identifier,
    )
}

/// The parties to each stretch of one identifier's axis that several parks claim.
fn conflicts(group: &[&Candidate]) -> Vec<Vec<Party>> {
    let edges = |claim: &&Candidate| {
        [
            (claim.span.start, true, claim.party.park),
            (claim.span.end, false, claim.party.park),
        ]
    };
    let mut edges: Vec<_> = group.iter().flat_map(edges).collect();
    // Ends sort before starts, so a handover at one instant is no overlap.
    edges.sort_unstable();
    let mut active: Map<usize, usize> = Map::new();
    let mut contested = Vec::new();
    let mut since = None;
    for (at, is_start, park) in edges {
        let count = active.entry(park).or_default();
        *count = if is_start { *count + 1 } else { *count - 1 };
        if *count == 0 {
            active.remove(&park);
        }
        if active.len() > 1 {
            since.get_or_insert(at);
        } else if let Some(start) = since.take() {
            contested.push((start..at, Vec::new()));
        }
    }
    for Candidate { span, party, .. } in group {
        let first = contested.partition_point(|(stretch, _)| stretch.end <= span.start);
        for (stretch, parties) in contested[first..]
            .iter_mut()
            .take_while(|(stretch, _)| stretch.start < span.end)
        {
            let mut party = party.clone();
            if party.asset.kind != Kind::Certificate {
                let [start, end] = [span.start.max(stretch.start), span.end.min(stretch.end)];
                party.asset.period = DeliveryInterval(start as u64)..DeliveryInterval(end as u64);
            }
            parties.push(party);
        }
    }
    contested.into_iter().map(|(_, parties)| parties).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use wattle_testkit::properties;
    use wattle_testkit::property::occurs;

    fn asset(kind: Kind, identifier: &str, period: Range<u64>) -> Asset {
        Asset {
            kind,
            identifier: identifier.to_owned(),
            local_id: 1,
            period: DeliveryInterval(period.start)..DeliveryInterval(period.end),
            is_generation: false,
        }
    }

    fn join(parks: &[Vec<Asset>]) -> Vec<Finding> {
        let each = || parks.iter().enumerate();
        let shared = duplicate_marks(
            each()
                .flat_map(|(park, assets)| marks(park, assets))
                .collect(),
        );
        findings(
            each()
                .flat_map(|(park, assets)| candidates(park, assets, &shared))
                .collect(),
        )
    }

    #[test]
    fn double_claim_detection_normalizes_identifiers_and_ignores_placeholders() {
        for (kind, one, other, expected) in [
            (Kind::Meter, "sh-0042 a", "ＳＨ００４２Ａ", 1),
            (Kind::Meter, "000310042", "310042", 1),
            (Kind::Meter, "310042", "3100420", 0),
            (Kind::Plant, "沪PV\u{200b}1", "沪 pv 1", 1),
            (Kind::Plant, "沪PV1", "苏PV1", 0),
            (Kind::Plant, "n/a", "n/a", 0),
            (Kind::Plant, "待补", "待补", 0),
            (Kind::Plant, "未备案", "未备案", 0),
            (Kind::Meter, "0000", "0000", 0),
            (Kind::Certificate, "G0101..0105", "g-0105..0109", 1),
            (Kind::Certificate, "G0101..0105", "G0106..0109", 0),
            (Kind::Certificate, "G0101..0105", "H0103", 0),
            (Kind::Certificate, "G-26-001..009", "G-26-004", 1),
            (Kind::Certificate, "G-26-001..009", "G-26-4", 1),
            (Kind::Certificate, "G-26-001..009", "Ｇ２６００４", 1),
            (Kind::Certificate, "G-26-98..102", "G-27-01", 0),
            (Kind::Certificate, "77-ab", "77AB", 1),
        ] {
            let parks = [one, other].map(|text| vec![asset(kind, text, 0..9)]);
            assert_eq!(join(&parks).len(), expected, "{one} and {other}");
        }
    }

    #[test]
    fn same_certificate_in_two_parks_is_a_double_claim_even_in_different_months() {
        let parks = [0..9, 20..29].map(|month| vec![asset(Kind::Certificate, "G1", month)]);
        assert_eq!(join(&parks)[0].parks, [0, 1]);
    }

    properties! {
        #[test]
        fn double_claim_detection_matches_a_brute_force_comparison_of_all_pairs(
            drawn in prop::collection::vec((0..4_usize, 1..4_u32, 0..20_u64, 1..8_u64), 0..14)
        ) {
            let mut parks = vec![vec![]; 4];
            let mut expected = Set::new();
            let mut found = Set::new();
            for &(park, id, from, length) in &drawn {
                parks[park].push(asset(Kind::Meter, &id.to_string(), from..from + length));
                for other in drawn.iter().filter(|other| other.0 != park && other.1 == id) {
                    let both = from.max(other.2)..(from + length).min(other.2 + other.3);
                    expected.extend(both.map(|at| (park, id.to_string(), at)));
                }
            }
            for Party { park, asset } in join(&parks).into_iter().flat_map(|it| it.parties) {
                let period = asset.period.start.0..asset.period.end.0;
                found.extend(period.map(|at| (park, asset.identifier.clone(), at)));
            }
            occurs("a double claim", !expected.is_empty());
            prop_assert_eq!(found, expected);
        }
    }
}
