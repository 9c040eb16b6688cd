//! Replaces recorded values by those of a file that is imported again.

use tr::tr;
use wattle_formats::event::Action;

use super::correction::{Correction, CorrectionPlan};
use super::{Doubt, DoubtCode, Plan, Refusal};
use crate::Records;

/// A value in a file that may differ from the recorded one. For a closed month, only the
/// calculation shows whether an earlier correction has already replaced it.
#[derive(Debug, Clone)]
pub struct Difference {
    /// Which value it is, with the old and the new one if they are known.
    pub text: String,
    /// Whether it overwrites something. Otherwise it only adds, as a successor does.
    pub overwrites: bool,
    /// Whether the ledger has had this value before, so that the file may be outdated.
    pub is_outdated: bool,
    pub(crate) correction: Correction,
}

/// Which of a file's differences are applied.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Replace {
    /// Only those that overwrite nothing.
    #[default]
    Nothing,
    /// Also values that the ledger has never had.
    New,
    /// Also values that were corrected before.
    All,
}

/// The differences that change something, calculated.
#[derive(Debug)]
pub struct Replacement {
    /// The notes for closed months and the actions for open ones.
    pub correction: CorrectionPlan,
    /// The descriptions of the values that are overwritten.
    pub overwritten: Vec<String>,
}

impl Difference {
    pub(crate) fn new(text: String, correction: Correction) -> Difference {
        Difference {
            text,
            overwrites: true,
            is_outdated: false,
            correction,
        }
    }

    /// Whether it is applied under a choice.
    pub fn is_applied(&self, choice: Replace) -> bool {
        if self.is_outdated {
            choice == Replace::All
        } else {
            !self.overwrites || choice > Replace::Nothing
        }
    }
}

/// The warning about a value that is left out, because the file may be outdated.
pub fn outdated(what: &str) -> String {
    tr!(
        "{} is left out, because the ledger has had both values and the file may be outdated",
        what
    )
}

/// The warning about a value that is left out, because nobody confirmed it.
pub fn kept(what: &str) -> String {
    tr!("{} is not applied, and the recorded value is kept", what)
}

/// Calculates some differences, after the `pending` registrations. `None` if they change nothing.
pub fn calculate<'a>(
    differences: impl IntoIterator<Item = &'a Difference>,
    (pending, reason): (&[Action], &str),
    records: &dyn Records,
) -> Result<Option<Replacement>, Refusal> {
    let differences = Vec::from_iter(differences);
    let parts = differences.iter().map(|it| it.correction.clone()).collect();
    let Some(mut whole) = Correction::of_several(parts) else {
        return Ok(None);
    };
    whole.preceded_by = pending.to_vec();

    let mut correction = records.correction(&whole, reason).ok_or_else(|| {
        Refusal::new(
            tr!("recorded values can be replaced only with an office key"),
            tr!(
                "run the command on the computer that has {}",
                "registrar.pem"
            ),
        )
    })??;

    let effective = differences
        .iter()
        .zip(&correction.effective)
        .filter(|it| *it.1);
    let mut overwritten = Vec::new();
    for (difference, _) in effective {
        if difference.overwrites {
            overwritten.push(difference.text.clone());
        } else {
            correction
                .plan
                .preview
                .push((tr!("To be recorded"), difference.text.clone()));
        }
    }
    overwritten.dedup();

    let is_needed = !correction.plan.actions.is_empty() || correction.marker.is_some();
    Ok(is_needed.then_some(Replacement {
        correction,
        overwritten,
    }))
}

impl Replacement {
    /// The whole of it as one plan, for a page or `wattle sign`.
    pub(crate) fn into_plan(self) -> Plan {
        let mut plan = self.correction.into_plan();
        if !self.overwritten.is_empty() {
            let text = tr!(
                "Recorded values that the file replaces: {}",
                self.overwritten.len()
            );
            plan.doubts
                .push(Doubt::mistake(DoubtCode::ValuesDiffer, text));
        }
        plan.preview.splice(
            ..0,
            self.overwritten.into_iter().map(|it| (tr!("Differs"), it)),
        );
        plan
    }
}
