//! The form for a tenant's new solar plant.

use tr::tr;
use wattle_formats::keys::PublicKey;

use super::meter::key_input;
use super::{FormOrChooser, Task, closing, reason_input, refusal_message};
use crate::entry::{Form, Input, InputKind, kw, kwh, text};
use crate::plan::plant::{self, NewMeter, PlantRequest, Wiring};
use crate::{directory, values};

pub(super) fn plant(task: Task<'_>) -> FormOrChooser {
    let (mut form, point) = task.about_point(tr!("Add a solar plant"))?;
    let park = task.park;
    form.note = Some(tr!(
        "The tenant keeps its account, lease and sub-meters, and gets one bill for the month."
    ));
    let mut meters = directory::meters_of(point.id, park.now, park);
    meters.retain(|id| park.setup(*id, park.now).periodic);

    let wirings = [
        ("behind", tr!("Behind the tenant's two-way meter")),
        ("before", tr!("On the park's side of the tenant's meter")),
    ];
    let wirings = Vec::from(wirings.map(|(value, label)| (value.to_owned(), label)));
    let mut inputs = vec![
        Input::new("from", InputKind::Date, tr!("First day")),
        Input::new("power", InputKind::Number, tr!("Rated power, kW")),
        Input::new("wiring", InputKind::Choice(wirings), tr!("Wiring")),
    ];
    inputs.extend(meters.iter().flat_map(|id| closing::inputs(*id, &task)));
    inputs.extend(meter_inputs(meters.is_empty()));
    inputs.push(reason_input());

    task.finish(form, inputs, |form, task| {
        let from = form.required("from", |it| park.interval(it))?;
        let wiring = form.required("wiring", |text| match text {
            "behind" => Ok(Wiring::BehindMeter),
            "before" => Ok(Wiring::BeforeMeter),
            _ => Err(tr!("Choose…")),
        })?;

        let mut request = PlantRequest::new(point.id, from, form.required("power", kw)?, wiring);
        request.readings = closing::requests(&meters, from, form, park)?;
        request.generation = typed_meter("generation", form)?;
        request.import = typed_meter("import", form)?;
        request.export = typed_meter("export", form)?;

        let plan = plant::plan(&request, park, task.records).map_err(refusal_message)?;
        task.backdate_if_past(plan, form)
    })
}

/// The inputs for the plant's meter and for a two-way meter.
fn meter_inputs(has_gateway: bool) -> Vec<Input> {
    use InputKind::{Number, Signed, Text};
    let only_behind = || {
        Some(tr!(
            "Only if the plant is behind a meter that was one-way so far."
        ))
    };
    let if_replaced = || Some(tr!("Leave it empty if the present meter stays."));

    let mut inputs = vec![
        Input::new("generation-asset", Text, tr!("Plant's meter: asset number")).optional(),
        Input::new(
            "generation",
            Number,
            tr!("Plant's meter: first reading, kWh"),
        ),
        Input::new(
            "generation-ratio",
            Signed,
            tr!("Plant's meter: transformer ratio"),
        ),
        Input::new(
            "import",
            Number,
            tr!("Two-way meter: first import reading, kWh"),
        )
        .optional()
        .hint(only_behind()),
        Input::new(
            "export",
            Number,
            tr!("Two-way meter: first export reading, kWh"),
        )
        .optional()
        .hint(only_behind()),
        Input::new("import-asset", Text, tr!("Two-way meter: asset number"))
            .optional()
            .hint(if_replaced()),
        Input::new(
            "import-ratio",
            Signed,
            tr!("Two-way meter: transformer ratio"),
        )
        .optional()
        .hint(if_replaced()),
    ];

    let keys = [
        ("generation-key", tr!("Plant's meter: public key")),
        (
            "import-key",
            tr!("Two-way meter: public key for the import"),
        ),
        (
            "export-key",
            tr!("Two-way meter: public key for the export"),
        ),
    ];
    let keys = keys.map(|(name, label)| Input {
        name: name.to_owned(),
        label,
        ..key_input()
    });
    inputs.extend(keys.into_iter().filter(|_| has_gateway));
    inputs
}

fn typed_meter(name: &str, form: &Form) -> Result<NewMeter, String> {
    let key = |it: &str| it.parse::<PublicKey>().map_err(|error| error.to_string());
    Ok(NewMeter {
        asset: form.optional(&format!("{name}-asset"), text)?,
        register: form.optional(name, kwh)?,
        ratio: form.optional(&format!("{name}-ratio"), values::ratio)?,
        key: form.optional(&format!("{name}-key"), key)?,
    })
}
