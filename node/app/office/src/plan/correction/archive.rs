//! Calculates a correction on top of the earlier ones that its months have.

use std::collections::BTreeMap;

use wattle_client::api::ClosedMonth;
use wattle_formats::bill::Note;
use wattle_formats::event::Action;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::record::Record;
use wattle_formats::registration::Role;
use wattle_market::grid_bill::GridLines;
use wattle_market::interval::LocalMonth;
use wattle_state::billing::Rehearsal;
use wattle_state::ledger::Ledger;

use super::request::Request;
use super::working_copy::Context;
use super::{
    Correction, CorrectionPlan, Input, LateBill, Pricing, RecordedActions, in_force, unconfirmed,
    undeducted,
};
use crate::plan::{Plan, Refusal, lease, note};
use crate::{Park, Records};

/// What a correction needs from the log. A lookup that fails returns `None`.
pub trait Archive {
    /// All posted notes in order, each with the entry of its event.
    fn posted_notes(&self) -> Option<Vec<(Option<u64>, Note)>>;
    /// The inputs of the correction that notes cite with this hash.
    fn inputs(&self, evidence: Hash) -> Option<Vec<u8>>;
    /// Hands each of [`Pricing::months`] to [`Pricing::add_month`], and returns the current ledger.
    fn recalculate(&self, pricing: &mut Pricing) -> Option<Result<Ledger, Refusal>>;
    /// The books of the closed months.
    fn books(&self) -> Option<crate::records::ParkBooks>;
    /// Where earlier versions kept the inputs of corrections.
    fn directory(&self) -> String {
        "corrections".to_owned()
    }

    /// As [`crate::Records::own_tariffs`].
    fn own_tariffs(&self) -> Option<Vec<wattle_client::api::RegisteredTariff>> {
        None
    }
}

/// Plans the notes for closed months and the actions for open ones. `None` if a lookup failed.
pub fn calculate(
    (new, reason): (&Correction, &str),
    park: Park<'_>,
    records: &dyn Records,
    archive: &dyn Archive,
) -> Option<Result<CorrectionPlan, Refusal>> {
    let mut months = records.closed_months();
    // In this order, a note that is countersigned in between is not missed.
    let mut status = records.billing()?;
    let posted = archive.posted_notes()?;
    status
        .pending_notes
        .retain(|own| posted.iter().all(|(event, _)| *event != Some(own.event)));

    let pending = || status.pending_notes.iter().map(|it| &it.note);
    let all = Vec::from_iter(posted.iter().map(|(_, note)| note).chain(pending()));
    let mut earlier = EarlierCorrections::underlying(new, &all, &months, park, archive);
    let repeated = earlier.take_repeated(new);

    let mut plan = match new.review_only_plan(reason, park) {
        Ok(plan) => plan,
        Err(refusal) => return Some(Err(refusal)),
    };
    let mut bill_lines = status.bill_lines.clone();
    if let Input::Bill(late) = &new.input {
        assume_recorded(late, &mut months, &mut bill_lines);
    }

    let request = Request::new(new, Context::of(park, &new.preceded_by));
    let mut pricing =
        Pricing::new(earlier.corrections.clone(), months, bill_lines).with_request(request);

    Some(archive.recalculate(&mut pricing)?.and_then(|ledger| {
        let request = pricing.request.take().expect("it was set above");
        let (evidence, hash) = request.evidence(repeated.as_ref());

        let recalculated = Vec::from_iter(pricing.recalculated());
        let mut standing = note::standing(all.iter().copied());
        standing.retain(|it| recalculated.contains(&it.month));
        let is_calculated =
            |it: &&Note| it.evidence == Hash::ZERO || earlier.evidence.contains(&it.evidence);
        let (calculated, manual): (Vec<&Note>, Vec<&Note>) =
            standing.into_iter().partition(is_calculated);

        let unsigned =
            pending().filter(|it| it.evidence != hash && earlier.evidence.contains(&it.evidence));
        plan.doubts.extend(undeducted(manual, &archive.directory()));
        plan.doubts
            .extend(unconfirmed(unsigned.count()).filter(|_| !recalculated.is_empty()));

        let notes = pricing.notes(ledger.state(), &calculated, (reason, hash));

        let changed = request.months.iter().rfind(|it| !it.actions.is_empty());
        let cites = |correction: &Note| {
            correction.evidence == hash && Some(correction.month) == changed.map(|it| it.month)
        };
        let is_cited = notes.iter().chain(calculated).any(cites)
            || park
                .registry
                .uncited_corrections()
                .iter()
                .any(|it| it.evidence == hash);
        let after = earlier.evidence.iter().rfind(|it| **it != hash).copied();
        let is_accepted = |record: &Action| {
            let mut rehearsal = Rehearsal::new(ledger.clone());
            rehearsal.apply(Role::Registrar, record.clone()).is_ok()
        };
        let marker = Some(Record::of_uncited_correction(hash, after))
            .filter(|it| changed.is_some() && !is_cited && is_accepted(it));

        plan.notes.append(&mut pricing.warnings);
        let open = request.finish(&ledger, reason, plan, &earlier.corrections, park)?;
        let mut whole = CorrectionPlan {
            notes,
            evidence,
            marker,
            ..open
        };

        if whole.needs_evidence() {
            let totals = pricing.main_meters.iter();
            let records = totals.map(|(month, totals)| Record::of_main_meter(*month, *totals));
            whole.plan.actions.extend(records.filter(is_accepted));
        }
        whole.plan.append(note::submit(&whole.notes)?);
        Ok(whole)
    }))
}

/// The same without the log. `None` if the correction reaches a closed month.
pub(crate) fn calculate_open(
    new: &Correction,
    reason: &str,
    park: Park<'_>,
    ledger: &Ledger,
) -> Option<Result<CorrectionPlan, Refusal>> {
    ledger
        .state()
        .runs
        .course()
        .filter(|it| it.month <= new.from)?;
    let request = Request::new(new, Context::of(park, &new.preceded_by));
    let stated = new.review_only_plan(reason, park);
    Some(stated.and_then(|plan| request.finish(ledger, reason, plan, &[], park)))
}

/// Lets the notes be previewed before a closed month's new utility bill is signed.
fn assume_recorded(
    late: &LateBill,
    months: &mut [ClosedMonth],
    lines: &mut Vec<(LocalMonth, GridLines)>,
) {
    for month in months.iter_mut().filter(|it| it.month == late.month) {
        month.bill = Some(late.bill.clone());
    }
    if let Some(exports) = late.items[2] {
        lines.retain(|it| it.0 != late.month);
        lines.push((
            late.month,
            GridLines {
                exports,
                ..GridLines::default()
            },
        ));
    }
}

/// The latest correction, if a new one repeats its request.
struct RepeatedCorrection {
    hash: Hash,
    recorded: Option<RecordedActions>,
}

impl Request {
    /// The record of what was done to the closed months, and its hash.
    fn evidence(&self, repeated: Option<&RepeatedCorrection>) -> (Vec<u8>, Hash) {
        let old = repeated.and_then(|it| it.recorded.as_ref());
        let mut replaces = old.map(|it| it.replaces.clone()).unwrap_or_default();
        let is_same = old.is_some_and(|it| it.months == self.months);
        replaces.extend(repeated.filter(|_| !is_same).map(|it| it.hash));
        let recorded = RecordedActions {
            request: Box::new(self.whole.clone()),
            replaces,
            months: self.months.clone(),
        };
        let whole = Correction::new(self.whole.from, None, Input::Actions(recorded));
        let bytes = serde_json::to_vec(&whole).expect("a correction has no map keys");
        let hash = sha256(&[&bytes]);
        (bytes, hash)
    }

    /// Adds the open months to a plan.
    fn finish(
        mut self,
        ledger: &Ledger,
        reason: &str,
        mut plan: Plan,
        earlier: &[Correction],
        park: Park<'_>,
    ) -> Result<CorrectionPlan, Refusal> {
        let (open_from, mut open) = self.correct_open(ledger, reason, earlier)?;
        if self
            .parts
            .iter()
            .all(|it| matches!(it.input, Input::Lease(..)))
        {
            lease::keep_reasons_private(&mut open, park);
        }
        plan.append(self.preview);
        plan.append(open);
        Ok(CorrectionPlan {
            plan,
            notes: Vec::new(),
            open_from,
            evidence: Vec::new(),
            marker: None,
            effective: self.effective,
        })
    }
}

/// The corrections behind some notes, oldest first.
#[derive(Debug, Default)]
pub struct EarlierCorrections {
    /// The corrections, without those that a later one replaces.
    pub corrections: Vec<Correction>,
    /// The hashes of all of them.
    pub evidence: Vec<Hash>,
}

impl EarlierCorrections {
    /// Those with these hashes. Manual notes have hashes without inputs.
    pub fn of(
        hashes: Vec<Hash>,
        lookup: &mut dyn FnMut(Hash) -> Option<Vec<u8>>,
    ) -> EarlierCorrections {
        let mut evidence = Vec::new();
        let mut corrections = Vec::<(Hash, Correction)>::new();
        for hash in hashes {
            let inputs = lookup(hash).filter(|bytes| sha256(&[bytes]) == hash);
            let Some(correction) =
                inputs.and_then(|it| serde_json::from_slice::<Correction>(&it).ok())
            else {
                continue;
            };
            if let Input::Actions(recorded) = &correction.input {
                corrections.retain(|it| it.0 != hash && !recorded.replaces.contains(&it.0));
            }
            corrections.push((hash, correction));
            evidence.push(hash);
        }
        let corrections = corrections.into_iter().map(|it| it.1).collect();
        EarlierCorrections {
            corrections,
            evidence,
        }
    }

    /// Those that a new correction builds on: the ones with notes in its months, and so on for
    /// theirs. `notes` includes the reversed ones.
    fn underlying(
        new: &Correction,
        notes: &[&Note],
        months: &[ClosedMonth],
        park: Park<'_>,
        archive: &dyn Archive,
    ) -> EarlierCorrections {
        let mut start = new.from();
        let mut cache = BTreeMap::new();
        loop {
            let Some(first) = months.iter().find(|it| start <= it.last).map(|it| it.month) else {
                return EarlierCorrections::default();
            };
            let mut later = note::standing(notes.iter().copied());
            later.retain(|it| first <= it.month);
            let hashes = in_force(&later, notes, park.registry.uncited_corrections());
            let earlier = EarlierCorrections::of(hashes, &mut |hash| {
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

    /// Leaves out the latest correction if a new one repeats it, so that it is planned again.
    fn take_repeated(&mut self, new: &Correction) -> Option<RepeatedCorrection> {
        let text = |it: &Correction| serde_json::to_vec(it).ok();
        let last = self
            .corrections
            .pop_if(|it| text(it.requested()) == text(new))?;
        let recorded = match last.input {
            Input::Actions(recorded) => Some(recorded),
            _ => None,
        };
        Some(RepeatedCorrection {
            hash: *self.evidence.last()?,
            recorded,
        })
    }
}
