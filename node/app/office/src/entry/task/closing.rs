//! The final readings that a form takes when a point ends.

use tr::tr;
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;

use super::meter::band_inputs;
use super::{Task, refusal_message};
use crate::entry::{Form, Input, InputKind, kwh};
use crate::plan::reading::{self, ReadingRequest};
use crate::plan::{Plan, demand, tenancy};
use crate::{Park, directory};

/// The inputs for one meter's registers.
pub(super) fn inputs(meter: MeterId, task: &Task<'_>) -> Vec<Input> {
    let park = task.park;
    let label = tr!(
        "Final reading of {}, kWh",
        directory::details(meter, park.now, park)
    );
    let total = Input::new(&format!("register{meter}"), InputKind::Number, label)
        .optional()
        .hint(Some(tr!(
            "As displayed, without the ratio. Leave it empty for a future day."
        )));
    let peak = demand::is_billed(meter, park.now, park).then(|| {
        let name = format!("demand{meter}");
        Input::new(&name, InputKind::Number, tr!("Maximum demand, kW")).optional()
    });
    let bands = band_inputs(&format!("band{meter}-"), meter, task).collect();
    [vec![total], bands, Vec::from_iter(peak)].concat()
}

/// The readings that were typed.
pub(super) fn requests(
    meters: &[MeterId],
    at: DeliveryInterval,
    form: &Form,
    park: Park<'_>,
) -> Result<Vec<ReadingRequest>, String> {
    let mut all = Vec::new();
    for meter in meters {
        let Some(register) = form.optional(&format!("register{meter}"), kwh)? else {
            continue;
        };
        if at > park.now {
            return Err(tr!("{} is in the future", park.time(at)));
        }
        let mut request = ReadingRequest::new(*meter, at, Some(register));
        request.bands = form.bands(&format!("band{meter}-"))?;
        request
            .set_demand(form.optional(&format!("demand{meter}"), crate::values::demand_register)?);
        all.push(request);
    }
    Ok(all)
}

/// Puts the typed readings before a move-out's actions.
pub(super) fn add(
    meters: &[MeterId],
    at: DeliveryInterval,
    form: &Form,
    task: &Task<'_>,
    plan: &mut Plan,
) -> Result<(), String> {
    let typed = requests(meters, at, form, task.park)?;
    let mut readings = Plan::default();
    for request in &typed {
        readings.append(reading::enter(request, task.park, task.records).map_err(refusal_message)?);
    }

    if typed.len() == meters.len() && !typed.is_empty() {
        let reminder = tenancy::reading_reminder(at, task.park);
        plan.notes.retain(|it| *it != reminder);
    }
    plan.actions.splice(..0, readings.actions.drain(..));
    plan.append(readings);
    Ok(())
}
