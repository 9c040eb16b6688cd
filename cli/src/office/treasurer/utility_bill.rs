//! A utility bill that replaces a recorded one, or that arrives after its month has closed.

use std::io;

use tr::tr;
use wattle_formats::billing::UtilityBill;
use wattle_formats::event::Action;
use wattle_office::entry;
use wattle_office::plan::correction::CorrectionPlan;
use wattle_office::plan::pass_on;
use wattle_office::plan::utility_bill::{self, UtilityBillRequest};

use super::args::BillRecordArgs;
use super::transfer::Treasury;
use crate::shared::changes::replacement::{AvailableKeys, ReplaceArgs};
use crate::shared::changes::review::{self, Consent, Gate};
use crate::shared::client::records::with_records;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

pub(super) fn request(
    args: &BillRecordArgs,
    park: wattle_office::Park<'_>,
) -> Result<UtilityBillRequest, Failure> {
    let bill = UtilityBill {
        imported: args.imported,
        exported: args.exported,
        amount: args.amount.unwrap_or_default(),
        reference: args.reference.clone(),
    };
    let mut request = UtilityBillRequest::new(args.month, bill);
    request.items = [args.power_factor, args.overrun, args.exports];
    request.energy_charge = args.energy_charge;
    request.reason.clone_from(&args.reason);
    entry::utility_bill::fill(&mut request, &args.lines.fields(), park)?;
    if let Some(purchases) = args.purchases {
        request.set_purchases(purchases);
    }
    Ok(request)
}

/// Returns false if the bill is simply recorded, or rejected because nobody confirms a replacement.
pub(super) fn enter_again(
    mut request: UtilityBillRequest,
    replace: ReplaceArgs,
    consent: Consent,
    treasury: &Treasury<'_>,
    output: &mut Output<'_>,
) -> Result<bool, Failure> {
    let park = treasury.park;
    let registry = treasury.registry;
    let key = &treasury.key;
    let status = treasury.client.billing(None)?;
    let reason = request
        .reason
        .clone()
        .unwrap_or_else(utility_bill::late_reason);
    request.reason = Some(reason.clone());
    let (old, correction, planned) = with_records(park, registry, key, |records| {
        let plan = pass_on::enter(&request, &status, park.office(registry), records);
        (
            utility_bill::recorded(request.month, &status, records),
            request.correction(records),
            plan,
        )
    })?;
    let correction = correction.filter(|closed| {
        registry
            .billing
            .as_ref()
            .is_some_and(|rules| rules.from <= closed.from())
    });
    if !replace.is_allowed(consent, park) {
        let has_averages = registry
            .leases()
            .is_some_and(|it| !it.average_prices.is_empty());
        if old.is_none() && correction.is_some() && has_averages {
            review::warn(&tr!(
                "the month is closed, so its average prices stay as billed. To settle them, \
                 repeat this with --replace"
            ));
        }
        return Ok(false);
    }
    if old.is_none() && correction.is_none() {
        return Ok(false);
    }
    let mut plan = planned?.plan;
    let is_bill = |action: &Action| {
        matches!(
            action,
            Action::RecordUtilityBill { .. } | Action::ReverseUtilityBill { .. }
        )
    };
    let has_new_items = plan
        .actions
        .iter()
        .any(|it| matches!(it, Action::SetGridLines { .. }));
    if old.as_ref() == Some(&request.bill) && !has_new_items {
        plan.actions.retain(|it| !is_bill(it));
    }
    let calculate = || -> Result<Option<CorrectionPlan>, Failure> {
        let calculated = with_records(park, registry, key, |records| {
            records.correction(correction.as_ref()?, &reason)
        })?;
        Ok(calculated.transpose()?)
    };
    let count = plan.actions.len();
    plan.append(calculate()?.map(|it| it.plan).unwrap_or_default());
    let gate = Gate::with_key(park, registry, consent, key.clone())
        .with_question(tr!("Sign this change?"));
    let Some(actions) = gate.confirm(plan, output)?.filter(|it| !it.is_empty()) else {
        return review::print_unsigned(output).map(|()| true);
    };
    let last = treasury.sign_all(actions.into_iter().take(count).collect())?;
    if let Some(rejected) = last.as_ref().filter(|it| it.check().is_err()) {
        return review::print(rejected, park, registry, output).map(|()| true);
    }
    // The ledger has now refunded under the resale cap by itself, so the notes are the remainder.
    let keys = AvailableKeys::at_hand(park);
    let mut notes = Vec::new();
    if let Some(calculated) = calculate()? {
        let mut shown = Output::new(false, io::sink());
        shown.doubts.clone_from(&output.doubts);
        let actions = Gate::follow_up(park, registry, key.clone())
            .confirm(keys.signable(&calculated, consent)?, &mut shown)?;
        keys.sign(&calculated, actions.unwrap_or_default(), park, registry)?;
        notes = calculated.notes;
    }
    let value = serde_json::json!({ "bill": last.as_ref().map(|it| &it.outcome), "notes": notes });
    output.print(&value, |writer| {
        writeln!(
            writer,
            "{}",
            tr!(
                "The utility bill for {0} is recorded. Notes: {1}",
                request.month,
                notes.len()
            )
        )
    })?;
    Ok(true)
}
