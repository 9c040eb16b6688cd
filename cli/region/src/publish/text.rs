//! The page's vocabulary. Sync's failure details are private, so a status has one fixed meaning.

use std::collections::BTreeMap;

use serde::Serialize;
use strum::VariantArray as _;
use tr::tr;

use super::indicators::Outcome;
use super::model::{Exclusion, UNCHECKED};
use crate::status::Status;
use wattle_formats::books::View;
use wattle_words::view;

#[derive(Serialize)]
pub(super) struct StatusText {
    pub(super) code: &'static str,
    pub(super) label: String,
    pub(super) tone: &'static str,
    pub(super) meaning: String,
}

/// Every published status, the most serious first.
pub(super) fn statuses() -> Vec<StatusText> {
    let describe = |&status: &Status| {
        let (tone, meaning) = match status {
            Status::Failed => return None,
            Status::SplitView => (
                "bad",
                tr!("The park signed two conflicting histories. Its figures are not published."),
            ),
            Status::Invalid => (
                "bad",
                tr!("The ledger failed verification. Its figures are not published."),
            ),
            Status::PolicyChange => (
                "warn",
                tr!("The regulator has not yet approved the park's new signing nodes."),
            ),
            Status::VerifierTooOld => (
                "unknown",
                tr!("The regulator needs newer software to verify the latest entries."),
            ),
            Status::LimitExceeded => (
                "unknown",
                tr!("Verification has not reached the latest entries yet."),
            ),
            Status::Unreachable => (
                "unknown",
                tr!("No current data was available. Figures end at the last verified entry."),
            ),
            Status::Stalled => ("warn", tr!("A settlement or month close is overdue.")),
            Status::Estimates => (
                "warn",
                tr!("The ledger is valid, but many readings are overdue."),
            ),
            Status::Recovered => ("info", tr!("The ledger was restored from a backup.")),
            Status::Lagging => (
                "info",
                tr!("The ledger is valid, and one copy of it is behind. This is not misconduct."),
            ),
            Status::Verified => (
                "good",
                tr!("Signatures and settlements were checked, and the ledger is current."),
            ),
        };
        Some(StatusText {
            code: status.code(),
            label: status.label(),
            tone,
            meaning,
        })
    };
    let mut all: Vec<_> = Status::VARIANTS.iter().filter_map(describe).collect();
    all.push(StatusText {
        code: UNCHECKED,
        label: tr!("not checked recently"),
        tone: "unknown",
        meaning: tr!("The park was not checked in the 48 hours before publication."),
    });
    all.sort_by_key(|finding| {
        ["bad", "warn", "unknown", "info", "good"]
            .iter()
            .position(|tone| *tone == finding.tone)
    });
    all
}

pub(super) fn exclusion(reason: Exclusion) -> String {
    match reason {
        Exclusion::Invalid => Status::Invalid.label(),
        Exclusion::SplitView => Status::SplitView.label(),
        Exclusion::DoubleClaim => tr!("double-claimed generation"),
        Exclusion::FewParticipants => tr!("fewer than three participants"),
        Exclusion::NotRestatable => tr!("corrected by notes that name no meter"),
        Exclusion::Contradicted => tr!("contradicted by the main meter"),
        Exclusion::Open => tr!("month not closed"),
        Exclusion::Duplicate => tr!("ledger listed twice"),
        Exclusion::NoData => tr!("no verified data"),
    }
}

pub(super) fn exclusions() -> BTreeMap<Exclusion, String> {
    let reasons = Exclusion::VARIANTS.iter();
    reasons.map(|&reason| (reason, exclusion(reason))).collect()
}

pub(super) fn outcomes() -> BTreeMap<Outcome, String> {
    BTreeMap::from([
        (Outcome::Met, tr!("Target met")),
        (Outcome::NotMet, tr!("Target not met")),
        (Outcome::MissingInput, tr!("Inputs missing")),
        (Outcome::DoubleClaim, tr!("Double claim")),
        (Outcome::Incomplete, tr!("Year incomplete")),
        (Outcome::Estimated, tr!("Mostly estimated")),
        (Outcome::BelowScale, tr!("Below 200,000 tce")),
        (Outcome::Undetermined, tr!("Depends on fuel mix")),
    ])
}

/// In the order of [`super::indicators::INPUTS`].
pub(super) fn inputs() -> [String; 5] {
    [
        tr!("Electricity use"),
        tr!("Fuels and heat"),
        tr!("Fuel, heat and process emissions"),
        tr!("Green power contracts"),
        tr!("National certificates"),
    ]
}

/// The script's labels. It fills in the placeholders.
pub(super) fn labels() -> BTreeMap<&'static str, String> {
    BTreeMap::from([
        ("park", tr!("Park")),
        ("district", tr!("District")),
        ("status", tr!("Status")),
        ("period", tr!("Reporting period")),
        ("generation", tr!("Energy generated")),
        ("share", tr!("Green share")),
        ("emissions", tr!("CO₂ emissions")),
        ("corrections", tr!("Corrections made")),
        ("estimated", tr!("Estimated share")),
        ("coverage", tr!("Parks counted")),
        ("root", tr!("Ledger root")),
        ("size", tr!("Verified entries")),
        ("until", tr!("Data through")),
        ("checkpoint", tr!("Download the signed checkpoint")),
        ("exported", tr!("{0} exported to the grid")),
        ("consumed", tr!("of {0} consumed")),
        ("imported", tr!("from a measured import of {0}")),
        ("importEstimated", tr!("from an estimated import of {0}")),
        ("notes", tr!("Credit and debit notes: {0}")),
        (
            "reversed",
            tr!("Notes reversed {0} of solar sales whose certificates have not been withdrawn."),
        ),
        ("restated", view::meaning(View::Restated)),
        (
            "withheld",
            tr!(
                "The generation, green share and exports leave out months with {0} of consumption, whose solar output is unknown."
            ),
        ),
        ("covered", tr!("{0} of {1} parks")),
        ("isEstimated", tr!("{0} estimated")),
        ("leftOut", tr!("Not counted: {0}")),
        ("partlyLeftOut", tr!("Some months not counted: {0}")),
        (
            "provisionalParks",
            tr!("Parks with provisional figures: {0}"),
        ),
        (
            "partialParks",
            tr!("Parks counted for part of the period: {0}"),
        ),
        ("final", tr!("Final figures")),
        ("provisional", tr!("Provisional figures")),
        ("unknown", tr!("Not available")),
        ("zeroCarbon", tr!("Zero-carbon park indicators")),
        ("ownSolar", tr!("Own solar")),
        ("boughtGreen", tr!("Bought green, declared")),
        ("otherPower", tr!("Other grid power")),
        ("intensity", tr!("Carbon per unit of energy")),
        ("clean", tr!("Clean energy share")),
        (
            "intensityTarget",
            tr!("Target: at most 0.2, or 0.3 from 1 million tce a year"),
        ),
        ("cleanTarget", tr!("Target: at least 90%")),
        ("electricityOnly", tr!("Electricity alone: {0}")),
        ("input", tr!("Number of parks")),
        ("metered", tr!("Metered input")),
        ("declared", tr!("Declared input")),
        ("missing", tr!("Missing input")),
        ("noMatch", tr!("No parks match these filters.")),
        (
            "noClaims",
            tr!("No double claims were found among the recorded identifiers."),
        ),
        ("range", tr!("{0}–{1} of {2}")),
        ("previous", tr!("Previous page")),
        ("next", tr!("Next page")),
    ])
}

/// Headings and paragraphs on the method.
pub(super) fn method() -> [(String, String); 6] {
    [
        (
            tr!("What is verified"),
            tr!(
                "The regulator replays each park's signed ledger. This proves that the figures follow from the recorded readings, but not that meters or declarations are accurate."
            ),
        ),
        (
            tr!("How totals are formed"),
            tr!(
                "Only closed months count, and ratios are computed from summed quantities. Invalid and conflicting ledgers are left out, as are months with double-claimed generation and months whose main meter contradicts their green energy. A dash means unknown or withheld, never zero."
            ),
        ),
        (
            tr!("Green share and emissions"),
            tr!(
                "Green energy is generated and consumed in the park, directly or through a battery. \
                 Emissions are the park's import from the grid multiplied by the regulator's \
                 factor, never by a park's own. The estimated share counts metering points and \
                 15-minute intervals."
            ),
        ),
        (
            tr!("Zero-carbon park indicators"),
            tr!(
                "Fossil power counts at 0.8325 kg CO₂/kWh, and all electricity at 0.2856 kgce/kWh. Fuels and heat count as not clean. A result needs every input and a complete, final year. Product energy use, solid waste, waste heat and water are not assessed, so this is not a certification."
            ),
        ),
        (
            tr!("Tenant privacy"),
            tr!(
                "No tenant names, meter numbers or keys are published. A month in which fewer than three participants consume or purchase electricity is withheld and left out of every total."
            ),
        ),
        (
            tr!("Check your own park"),
            tr!(
                "Select a park to see the ledger root behind its figures. Tenants can compare its signed checkpoint with their own, because the regulator cannot detect a history that was shown only to others."
            ),
        ),
    ]
}
