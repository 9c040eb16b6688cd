//! The form that adds a purchase of green power to the park's declared total of a year.

use tr::tr;
use wattle_client::api::Declarations;
use wattle_formats::event::Action;
use wattle_formats::yearly::{Purchases, YearlyInput, check_declared};
use wattle_words::{amount, shown};

use super::{FormOrChooser, Task};
use crate::entry::{Form, Input, InputKind, rejected, text};
use crate::plan::Plan;

/// Each kind of purchase, with its value in the form.
const KINDS: [(&str, YearlyInput); 2] = [
    ("certificates", YearlyInput::Certificates),
    ("green-trade", YearlyInput::GreenTrade),
];

pub(super) fn form(task: Task<'_>) -> Option<FormOrChooser> {
    let year: u16 = task.fields.parse("year")?;
    let declared = task.records.declarations(year);
    let totals = declared.iter().flat_map(|declared| {
        KINDS.map(|(_, kind)| (total_name(kind), mwh(declared.total(kind).unwrap_or(0))))
    });
    let form = Form {
        title: tr!("Add a purchase of green power"),
        subject: year.to_string(),
        facts: totals.collect(),
        note: Some(tr!(
            "A purchase is declared, not measured, so keep its proof. Count the tenants' purchases \
             here too: the greater of the park's total and their sum counts."
        )),
        inputs: vec![Input::hidden("year", year)],
        ..Form::default()
    };
    let kinds = KINDS.map(|(value, kind)| (value.to_owned(), kind_name(kind)));
    let inputs = [
        Input::new(
            "kind",
            InputKind::Choice(kinds.into()),
            tr!("Kind of purchase"),
        ),
        Input::new("energy", InputKind::Number, tr!("Energy bought, MWh"))
            .hint(Some(tr!("One national certificate (GEC) is 1 MWh."))),
        Input::new(
            "reference",
            InputKind::Text,
            tr!("Order or contract number"),
        ),
    ];

    Some(task.finish(form, inputs, |form, _| {
        let declared = declared
            .as_ref()
            .ok_or_else(|| tr!("The node did not give this year's total. Try again."))?;
        let kind = form.required("kind", kind)?;
        let energy = form.required("energy", purchased_wh)?;
        let reference = form.required("reference", text)?;
        Ok(plan(year, kind, energy, reference, declared)?.into())
    }))
}

fn plan(
    year: u16,
    input: YearlyInput,
    energy_wh: i64,
    reference: String,
    declared: &Declarations,
) -> Result<Plan, String> {
    let mut earlier = declared.declarations.iter();
    if earlier.any(|it| Purchases::KINDS.contains(&it.input) && it.reference == reference) {
        return Err(tr!(
            "A purchase with this number is already declared. For another part of the same order, \
             add to its number, such as “-2”."
        ));
    }

    let old = declared.total(input).unwrap_or(0);
    let quantity = old.saturating_add(energy_wh);
    check_declared(year, quantity, &reference).map_err(rejected)?;

    let mut plan = Plan::of([Action::DeclareYearly {
        year,
        input,
        quantity,
        source: reference,
    }]);
    let change = format!("{} → {}", mwh(old), mwh(quantity));
    plan.preview.push((total_name(input), change));
    Ok(plan)
}

fn kind(value: &str) -> Result<YearlyInput, String> {
    let found = KINDS.into_iter().find(|(name, _)| *name == value);
    found
        .map(|(_, kind)| kind)
        .ok_or_else(|| tr!("Choose the kind of purchase."))
}

/// A plain number is in MWh.
fn purchased_wh(typed: &str) -> Result<i64, String> {
    let energy = if typed.trim().to_lowercase().ends_with("wh") {
        amount::energy(typed)?
    } else {
        amount::energy(&format!("{}MWh", typed.trim()))?
    };
    (energy.0 > 0)
        .then_some(energy.0)
        .ok_or_else(|| tr!("The energy must be more than zero."))
}

fn mwh(energy_wh: i64) -> String {
    format!("{} MWh", shown::decimal(energy_wh.into(), 1_000_000, 3))
}

fn kind_name(kind: YearlyInput) -> String {
    match kind {
        YearlyInput::GreenTrade => tr!("Green power under a contract"),
        _ => tr!("Green certificates"),
    }
}

fn total_name(kind: YearlyInput) -> String {
    tr!("{}, the year's total", kind_name(kind))
}
