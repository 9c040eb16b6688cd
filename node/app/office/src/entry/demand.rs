//! The maximum demand of a point whose intervals are estimated.

use tr::tr;
use wattle_formats::registration::Point;
use wattle_words::shown;

use super::{CheckedForm, Form, Input, InputKind, frozen, kw, text};
use crate::checklist::Month;
use crate::{Fields, Park, Records, plan};

/// The form.
pub fn check(
    point: &Point,
    stage: Month<'_>,
    fields: &Fields,
    park: Park<'_>,
    records: &mut dyn Records,
) -> CheckedForm {
    let month = stage.month;
    let form = Form {
        title: tr!("Maximum demand"),
        subject: format!(
            "{} · {month}",
            park.name(point.participant).unwrap_or_default()
        ),
        facts: vec![(
            tr!("Connection rating, kW"),
            shown::kwh(park.rating(point, month).into()),
        )],
        inputs: vec![
            Input::hidden("point", point.id.0),
            Input::hidden("month", month),
            Input::new("demand", InputKind::Number, tr!("Maximum demand, kW"))
                .hint(Some(tr!("Actual power, with the ratio applied."))),
            Input::reason().value(Some(tr!("maximum-demand register"))),
        ],
        ..Form::default()
    };
    form.submit(fields, (park, records), |form, _| {
        if stage.is_frozen() {
            return Err(frozen());
        }
        let watts = form.required("demand", kw)?;
        let reason = form.required("reason", text)?;
        Ok(plan::demand::plan(point.id, month, watts, &reason, park))
    })
}
