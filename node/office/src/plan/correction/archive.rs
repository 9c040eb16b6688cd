//! Calculates a correction on top of the earlier ones that its months have.

use std::collections::BTreeMap;

use wattle_client::api::ClosedMonth;
use wattle_formats::bill::Note;
use wattle_formats::hash::{Hash, sha256};
use wattle_state::ledger::Ledger;

use super::{Correction, CorrectionPlan, Input, Pricing, sequence, unconfirmed, undeducted};
use crate::plan::{Refusal, lease, note};
use crate::{Park, Records};

/// What a correction needs from the log. A lookup that fails returns `None`.
pub trait Archive {
    /// All posted notes in order, each with the entry of its event.
    fn posted_notes(&self) -> Option<Vec<(Option<u64>, Note)>>;
    /// The inputs of the correction that notes cite with this hash.
    fn inputs(&self, evidence: Hash) -> Option<Vec<u8>>;
    /// Hands each of [`Pricing::months`] to [`Pricing::add_month`], and returns the current ledger.
    fn recalculate(&self, pricing: &mut Pricing) -> Option<Result<Ledger, Refusal>>;
    /// Where earlier versions kept the inputs of corrections.
    fn directory(&self) -> String {
        "corrections".to_owned()
    }
}

/// Plans the notes for closed months and the actions for open ones. `None` if a lookup failed.
pub fn calculate(
    (new, reason): (&Correction, &str),
    park: Park<'_>,
    records: &dyn Records,
    archive: &dyn Archive,
) -> Option<Result<CorrectionPlan, Refusal>> {
    let evidence = serde_json::to_vec_pretty(new).expect("a correction has no map keys");
    let (hash, months) = (sha256(&[&evidence]), records.closed_months());
    // In this order, a note that is countersigned in between is not missed.
    let (mut status, posted) = (records.billing()?, archive.posted_notes()?);
    status
        .pending_notes
        .retain(|own| posted.iter().all(|(event, _)| *event != Some(own.event)));
    let pending = || status.pending_notes.iter().map(|it| &it.note);
    let mut notes = note::standing(posted.iter().map(|(_, note)| note).chain(pending()));
    let earlier = Earlier::underlying((new, hash), (&notes, &months), archive);

    let mut plan = match new.stated(reason, park) {
        Ok(plan) => plan,
        Err(refusal) => return Some(Err(refusal)),
    };
    notes.retain(|note| {
        months
            .iter()
            .any(|it| it.month == note.month && new.concerns(it.month, it.last))
    });
    let is_calculated = |note: &&Note| {
        [Hash::ZERO, hash].contains(&note.evidence) || earlier.evidence.contains(&note.evidence)
    };
    let (notes, manual): (Vec<&Note>, Vec<&Note>) = notes.into_iter().partition(is_calculated);
    let unsigned =
        pending().filter(|it| it.evidence != hash && earlier.evidence.contains(&it.evidence));
    plan.doubts.extend(undeducted(manual, &archive.directory()));
    plan.doubts.extend(unconfirmed(unsigned.count()));

    let corrections = earlier
        .corrections
        .into_iter()
        .chain([new.clone()])
        .collect();
    let mut pricing = Pricing::new(corrections, months, status.bill_lines.clone());
    Some(archive.recalculate(&mut pricing)?.and_then(|ledger| {
        let notes = pricing.notes(ledger.state(), &notes, (reason, hash));
        let (open_from, mut open) = pricing.open_months(&ledger, reason)?;
        if matches!(new.input, Input::Lease(..)) {
            lease::keep_reasons_private(&mut open, park);
        }
        plan.append(open);
        plan.append(note::submit(&notes)?);
        Ok(CorrectionPlan {
            plan,
            notes,
            open_from,
            evidence,
        })
    }))
}

/// The corrections behind some notes, oldest first.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Earlier {
    /// The corrections.
    pub corrections: Vec<Correction>,
    /// Their hashes.
    pub evidence: Vec<Hash>,
}

impl Earlier {
    /// Those with these hashes. Manual notes have hashes without inputs.
    pub fn of(hashes: Vec<Hash>, lookup: &mut dyn FnMut(Hash) -> Option<Vec<u8>>) -> Earlier {
        let mut earlier = Earlier::default();
        for hash in hashes {
            let inputs = lookup(hash).filter(|bytes| sha256(&[bytes]) == hash);
            if let Some(correction) = inputs.and_then(|it| serde_json::from_slice(&it).ok()) {
                earlier.corrections.push(correction);
                earlier.evidence.push(hash);
            }
        }
        earlier
    }

    /// Those that a new correction builds on: the ones with notes in its months, and so on for
    /// theirs. If it repeats the latest, that one is left out.
    fn underlying(
        (new, own): (&Correction, Hash),
        (notes, months): (&[&Note], &[ClosedMonth]),
        archive: &dyn Archive,
    ) -> Earlier {
        let (mut start, mut cache) = (new.from(), BTreeMap::new());
        loop {
            let first = months.iter().find(|it| start <= it.last).map(|it| it.month);
            let later = notes
                .iter()
                .filter(|it| first.is_some_and(|first| first <= it.month));
            let mut hashes = sequence(later.copied());
            hashes.pop_if(|last| *last == own);
            let earlier = Earlier::of(hashes, &mut |hash| {
                cache
                    .entry(hash)
                    .or_insert_with(|| archive.inputs(hash))
                    .clone()
            });
            match earlier.corrections.iter().map(Correction::from).min() {
                Some(from) if from < start => start = from,
                _ => return earlier,
            }
        }
    }
}
