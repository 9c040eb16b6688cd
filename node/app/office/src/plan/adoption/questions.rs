//! What only the office can know about a gateway's meters.

use std::collections::{BTreeMap, BTreeSet};

use tr::tr;
use wattle_client::api::GatewayMeter;
use wattle_formats::registration::{MeterId, Ratio};
use wattle_market::units::WattHours;

use super::case::{Case, Offer};
use super::{Opening, OpeningSource, restart, setup};
use crate::plan::Refusal;
use crate::{Park, Records};

/// What a meter showed when it was replaced or restarted its count.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LastRegister {
    /// The register that the office has stated.
    Stated(WattHours),
    /// Nobody knows. The energy after the meter's latest reading is not billed.
    Unknown,
}

/// The office's answers, by meter.
#[derive(Debug, Clone, Default)]
pub struct Answers {
    /// To [`Subject::Opening`].
    pub openings: BTreeMap<MeterId, Opening>,
    /// To [`Subject::Last`].
    pub last: BTreeMap<MeterId, LastRegister>,
    /// To [`Subject::Start`].
    pub start: BTreeMap<MeterId, WattHours>,
    /// To [`Subject::Ratio`].
    pub ratios: BTreeMap<MeterId, Ratio>,
    /// The meters for which [`Subject::Takeover`] is confirmed.
    pub takeovers: BTreeSet<MeterId>,
    /// The meters for which the office has no key file, so that their first key can be a gateway's.
    pub without_office_key: BTreeSet<MeterId>,
}

/// A fact about one meter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Subject {
    /// Its register when its billing began.
    Opening,
    /// Its last register before it was replaced or restarted.
    Last,
    /// The new device's register when it was installed.
    Start,
    /// Its transformer ratio, with the one to propose.
    Ratio(Option<Ratio>),
    /// Whether this gateway replaces one that has just reported.
    Takeover,
}

/// Something that a person should be asked before the adoption.
#[derive(Debug, Clone)]
pub struct Question {
    /// The meter.
    pub meter: MeterId,
    /// What is missing.
    pub subject: Subject,
    /// What was found, unless an earlier question has said that.
    pub text: Option<String>,
    /// Where the answer to [`Subject::Opening`] can be found.
    pub source: Option<OpeningSource>,
}

impl Answers {
    /// Refuses an answer about a meter that is not offered.
    pub(super) fn check_meters(&self, meters: &[GatewayMeter]) -> Result<(), Refusal> {
        let named: [(&str, Vec<&MeterId>); 5] = [
            ("--opening", self.openings.keys().collect()),
            ("--last", self.last.keys().collect()),
            ("--start", self.start.keys().collect()),
            ("--ratio", self.ratios.keys().collect()),
            ("--take-over", self.takeovers.iter().collect()),
        ];
        for (option, ids) in named {
            let is_offered = |id: &MeterId| meters.iter().any(|offered| offered.meter == *id);
            if let Some(id) = ids.into_iter().find(|id| !is_offered(id)) {
                let what = tr!("the gateway does not read meter {}", id);
                return Err(Refusal::new(what, tr!("correct {}", option)));
            }
        }
        Ok(())
    }

    fn has(&self, meter: MeterId, subject: Subject) -> bool {
        match subject {
            Subject::Opening => self.openings.contains_key(&meter),
            Subject::Last => self.last.contains_key(&meter),
            Subject::Start => self.start.contains_key(&meter),
            Subject::Ratio(_) => self.ratios.contains_key(&meter),
            Subject::Takeover => self.takeovers.contains(&meter),
        }
    }
}

/// What some answers leave open. An answer can lead to further questions.
pub fn questions(
    meters: &[GatewayMeter],
    answers: &Answers,
    park: Park<'_>,
    records: &dyn Records,
) -> Vec<Question> {
    let mut all = Vec::new();
    for offer in Offer::all(meters, answers, park, records) {
        let meter = offer.id();
        let open = subjects(&offer, park).into_iter();
        all.extend(
            open.filter(|(subject, _)| !answers.has(meter, *subject))
                .map(|(subject, text)| Question {
                    meter,
                    subject,
                    text,
                    source: OpeningSource::of(&offer.meter, park),
                }),
        );
    }
    all
}

fn subjects(offer: &Offer, park: Park<'_>) -> Vec<(Subject, Option<String>)> {
    let mut all = Vec::new();
    let missing = offer.missing_opening.as_ref();
    match offer.case {
        Case::Revoked | Case::Outdated => {}
        Case::Reset | Case::Replaced => {
            all.push((Subject::Last, Some(restart::finding(offer, park))));
            let has_counted = offer.read.register != WattHours::ZERO;
            all.extend(has_counted.then_some((Subject::Start, None)));
            let old = Some(offer.ratio(park)).filter(|old| *old != Ratio::ONE);
            let proposed = setup::offered_ratio(offer).or(old);
            let is_open = proposed.is_some() || setup::missing_ratio(offer, park).is_some();
            all.extend(is_open.then_some((Subject::Ratio(proposed), None)));
        }
        Case::First if missing.is_none() && restart::is_possible(offer, park) => {
            all.push((Subject::Last, Some(restart::finding(offer, park))));
        }
        Case::Unchanged | Case::First | Case::NewGateway => {
            all.extend(missing.map(|missing| (Subject::Opening, Some(missing.text.clone()))));
            let lacks_ratio =
                setup::missing_ratio(offer, park).filter(|_| offer.case == Case::First);
            let proposed = Subject::Ratio(setup::offered_ratio(offer));
            all.extend(lacks_ratio.map(|text| (proposed, Some(text))));
            if offer.case == Case::NewGateway && offer.has_just_reported(park) {
                all.push((Subject::Takeover, Some(activity_text(offer, park))));
            }
        }
    }
    all
}

pub(super) fn activity_text(offer: &Offer, park: Park<'_>) -> String {
    tr!(
        "{} has reported within the last hour, through a gateway that would be cut off.",
        offer.label(park)
    )
}
