//! One meter's corrected values from a reading sheet. They reach a closed month, so they wait for a
//! signature as this form.

use tr::tr;
use wattle_formats::event::Action;
use wattle_formats::record::{RECORD_BYTES_MAX, Record};

use super::{Task, refusal_message};
use crate::Park;
use crate::entry::{CheckedForm, Form, Input, text};
use crate::plan::correction::{self, Correction};
use crate::plan::replacement::{self, Difference};

/// The action that puts some differences on the waiting list, unless they are too many.
pub(crate) fn sheet_request(
    differences: &[Difference],
    reason: &str,
    park: Park<'_>,
) -> Option<Action> {
    let parts = Vec::from_iter(differences.iter().map(|it| &it.correction));
    let fields = [
        ("from", park.time(parts.iter().map(|it| it.from()).min()?)),
        ("values", serde_json::to_string(&parts).ok()?),
        ("reason", reason.to_owned()),
    ];
    let fields = fields.map(|(name, value)| (name.to_owned(), value));
    Some(Record::of_request("sheet", fields.into())).filter(
        |it| matches!(it, Action::Record(record) if record.content.len() <= RECORD_BYTES_MAX),
    )
}

pub(super) fn sheet(task: Task<'_>) -> CheckedForm {
    let hidden = |name| Input::hidden(name, task.fields.get(name).unwrap_or_default());
    let form = Form {
        title: tr!("Corrected readings"),
        inputs: ["from", "values", "reason"].map(hidden).into(),
        ..Form::default()
    };

    task.submit(form, |form, task| {
        let incomplete = || tr!("This form is incomplete, or from a newer version.");
        let parts: Vec<Correction> = form.required("values", |it| {
            serde_json::from_str(it).map_err(|_| incomplete())
        })?;

        // The page's own description is not trusted, so the review states the values.
        let difference = |part: Correction| match *part.input() {
            correction::Input::Readings(meter, _) | correction::Input::Demand(meter, ..) => {
                Ok(Difference::new(tr!("meter {}", meter), part))
            }
            _ => Err(incomplete()),
        };
        let differences: Vec<Difference> = parts
            .into_iter()
            .map(difference)
            .collect::<Result<_, _>>()?;

        let reason = form.required("reason", text)?;
        let calculated = replacement::calculate(&differences, (&[], &reason), task.records)
            .map_err(refusal_message)?;
        Ok(calculated
            .ok_or_else(|| tr!("There is nothing new to record."))?
            .into_plan()
            .into())
    })
}
