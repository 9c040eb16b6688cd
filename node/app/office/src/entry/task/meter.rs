//! A meter's handover and replacement, and the correction of its ratio or of a billed value.

use tr::tr;
use wattle_files::ratio_text;
use wattle_formats::browser::unowned_key;
use wattle_formats::event::{Action, Reading};
use wattle_formats::keys::PublicKey;
use wattle_formats::metering::{Amendment, BANDS, FLAT_BAND};
use wattle_formats::registration::MeterId;
use wattle_formats::rejection::Rejection;
use wattle_market::units::WattHours;
use wattle_reports::bands;
use wattle_words::{moment, shown};

use super::{FormOrChooser, Task, reason_input, refusal_message};
use crate::directory;
use crate::entry::{Input, InputKind, kw, kwh, rejected, text};
use crate::plan::correction::{self, Correction};
use crate::plan::derive::unchanged;
use crate::plan::history::History;
use crate::plan::meter_change::{self, MeterChange};
use crate::plan::reading::{self, ReadingRequest, stated_bands};
use crate::plan::{Plan, demand, tenancy};
use crate::values;

pub(super) fn handover(task: Task<'_>) -> FormOrChooser {
    let (mut form, meter) = task.about_meter(tr!("Hand over a meter"))?;
    let park = task.park;
    let points = park.registry.points.iter().filter(|it| it.until.is_none());
    let choices = points.clone().map(|record| {
        (
            record.point.id.0.to_string(),
            directory::point_label(&record.point, park),
        )
    });

    form.note = Some(tr!(
        "If the previous tenant leaves, record the move-out first."
    ));
    let inputs = [
        Input::new(
            "point",
            InputKind::Choice(choices.collect()),
            tr!("Passes to"),
        ),
        Input::new("from", InputKind::Date, tr!("First day")),
        reason_input(),
    ];

    task.finish(form, inputs, |form, task| {
        let row = form.required("point", |id| {
            let mut all = points.clone();
            all.find(|it| it.point.id.0.to_string() == id)
                .ok_or_else(|| tr!("Choose…"))
        })?;
        let from = form.required("from", |it| park.interval(it))?;
        let mut plan = Plan::default();
        tenancy::hand_over(meter, &row.point, from, park, &mut plan);
        plan.show(tr!("First day"), park.time(from));
        task.backdate_if_past(plan, form)
    })
}

pub(super) fn replacement(task: Task<'_>) -> FormOrChooser {
    let (form, meter) = task.about_meter(tr!("Replace a meter"))?;
    let park = task.park;

    let displayed = || Some(tr!("As displayed, without the ratio."));
    let mut inputs = vec![
        Input::new("at", InputKind::Time, tr!("Time of the replacement")),
        Input::new(
            "last",
            InputKind::Number,
            tr!("Last reading of the old meter, kWh"),
        )
        .hint(displayed()),
    ];
    inputs.extend(band_inputs("last", meter, &task));
    inputs.push(
        Input::new(
            "start",
            InputKind::Number,
            tr!("First reading of the new meter, kWh"),
        )
        .value(Some(0)),
    );
    inputs.extend(band_inputs("start", meter, &task));
    inputs.extend([
        Input::new(
            "ratio",
            InputKind::Text,
            tr!("Transformer ratio of the new meter"),
        )
        .hint(Some(tr!(
            "The old meter's is {}.",
            ratio_text(park.ratio(meter, park.now))
        ))),
        key_input(),
    ]);

    task.finish(form, inputs, |form, task| {
        let at = form.required("at", |it| park.interval(it))?;
        let registers =
            |name| Ok::<_, String>((form.required(name, kwh)?, stated_bands(form.bands(name)?)));
        let key = form.optional("key", |text| {
            text.parse::<PublicKey>()
                .map_err(|_| tr!("expected 64 hexadecimal digits"))
        })?;
        let mut change = MeterChange::new(
            (meter, at),
            (registers("last")?, registers("start")?),
            key.unwrap_or_else(|| unowned_key(meter, Some(at))),
        );
        change.ratio = Some(form.required("ratio", values::ratio)?);

        let mut plan =
            meter_change::replace(&change, park, task.records).map_err(refusal_message)?;
        plan.show(tr!("Time of the replacement"), park.time(at));

        if let Some(correction) = change.correction(park, task.records) {
            plan.actions.clear();
            return task.correction(plan, correction, meter_change::repeat_reason());
        }

        plan.preview
            .extend(key.map(|key| (tr!("Key"), key.to_string())));
        if key.is_none() && !park.setup(meter, at).periodic {
            plan.notes.push(tr!(
                "Without a key, no gateway can report for this meter, and the office must upload \
                 its readings."
            ));
        }
        task.backdate_if_past(plan, form)
    })
}

/// A replacement as the options of its command.
pub(super) fn demand(task: Task<'_>) -> FormOrChooser {
    let (form, point) = task.about_point(tr!("Correct a billed demand"))?;
    let closed = task.records.closed_months();
    let months = closed
        .iter()
        .rev()
        .map(|it| (it.month.to_string(), it.month.to_string()));

    let inputs = [
        Input::new(
            "month",
            InputKind::Choice(months.collect()),
            tr!("Closed month"),
        )
        .value(closed.last().map(|it| it.month)),
        Input::new("demand", InputKind::Number, tr!("Maximum demand, kW"))
            .hint(Some(tr!("Actual power, with the ratio applied."))),
        Input::reason(),
    ];

    task.finish(form, inputs, |form, task| {
        let month = form.required("month", moment::month)?;
        let watts = form.required("demand", kw)?;
        let correction = demand::correction(point.id, month, watts, task.records);
        let correction = correction.ok_or_else(|| rejected(Rejection::MonthNotClosed))?;
        let mut preview = demand::plan(point.id, month, watts, "", task.park);
        preview.actions.clear();
        let reason = form.required("reason", text)?;
        task.correction(preview, correction, reason)
    })
}

pub(super) fn ratio(task: Task<'_>) -> FormOrChooser {
    let (mut form, meter) = task.about_meter(tr!("Correct a transformer ratio"))?;
    let park = task.park;
    form.facts.push((
        tr!("Transformer ratio"),
        ratio_text(park.ratio(meter, park.now)),
    ));

    let inputs = [
        Input::new("ratio", InputKind::Text, tr!("Right ratio"))
            .hint(Some(tr!("Such as 400/5 or 80."))),
        Input::new("from", InputKind::Date, tr!("Wrong since")),
        Input::reason(),
    ];

    task.finish(form, inputs, |form, task| {
        let ratio = form.required("ratio", values::ratio)?;
        let from = form.required("from", |it| park.interval(it))?;
        let installed = park
            .installed(meter)
            .ok_or_else(|| tr!("this park does not use the billing rules"))?;
        let start = park.registry.meters.iter().find(|it| it.id == meter);
        let from = start.map_or(from, |it| it.from.max(from));

        let mut plan = Plan::default();
        plan.show(tr!("Meter"), directory::label(meter, from, park));
        plan.show(
            tr!("Transformer ratio"),
            format!(
                "{} → {}",
                ratio_text(installed.ratio(from)),
                ratio_text(ratio)
            ),
        );
        plan.show(tr!("Wrong since"), park.time(from));

        // A single amendment would discard the later setups.
        if task.is_closed(from) || installed.setups.iter().any(|it| it.0 > from) {
            let input = correction::Input::Ratio { meter, ratio };
            return task.correction(
                plan,
                Correction::new(from, None, input),
                form.required("reason", text)?,
            );
        }

        let amendment = Amendment {
            ratio,
            ..unchanged(installed, from, &form.required("reason", text)?)
        };
        let demands = demand::after_amendment(&amendment, park, task.records);
        plan.actions.extend(
            (ratio != installed.ratio(from)).then(|| Action::AmendMeter(Box::new(amendment))),
        );
        plan.append(demands);
        task.backdate_if_past(plan, form)
    })
}

pub(super) fn reading(task: Task<'_>) -> FormOrChooser {
    let (mut form, meter) = task.about_meter(tr!("Correct a billed reading"))?;
    let park = task.park;
    form.note = Some(tr!("Readings of open months are corrected under Meters."));

    let mut inputs = vec![
        Input::new("at", billed_times(meter, &task), tr!("Time of the reading"))
            .value(task.fields.get("at")),
        Input::new("register", InputKind::Number, tr!("Total register, kWh"))
            .hint(Some(tr!("As displayed, without the ratio."))),
    ];
    inputs.extend(band_inputs("band", meter, &task).chain([Input::reason()]));

    task.finish(form, inputs, |form, task| {
        let at = form.required("at", |it| park.interval(it))?;
        let register = form.required("register", kwh)?;
        let mut request = ReadingRequest::new(meter, at, Some(register));
        request.bands = form.bands("band")?;

        let correction = Correction::of_reading(meter, request.read(register), park);
        task.correction(
            reading::preview(&request, park),
            correction,
            form.required("reason", text)?,
        )
    })
}

/// A hand-read meter's billed readings, newest first. Any other meter has one in each interval.
fn billed_times(meter: MeterId, task: &Task<'_>) -> InputKind {
    let park = task.park;
    let is_hand_read = park.setup(meter, park.now).periodic;
    let period = (park.genesis.body().first_interval.minus(1), park.now);
    let known = is_hand_read.then(|| task.records.registers(meter, period));
    let Some(known) = known.flatten() else {
        return InputKind::Time;
    };

    let billed = known
        .registers
        .iter()
        .rev()
        .filter(|read| read.interval < known.open_from);
    let choice = |read: &Reading| {
        let time = park.time(read.interval.next());
        (
            time.replace(' ', "T"),
            format!("{time} · {}", shown::energy(read.register)),
        )
    };
    InputKind::Choice(billed.map(choice).collect())
}

/// The input for the key of a meter that a gateway reads.
pub(super) fn key_input() -> Input {
    let hint = tr!("Only for a meter that a gateway reads. The installer provides it.");
    Input::new("key", InputKind::Text, tr!("Meter's public key"))
        .optional()
        .hint(Some(hint))
}

/// One input for each time-of-use register that a hand-read meter has. A register keeps its value
/// when its band no longer has hours.
pub(super) fn band_inputs(
    prefix: &str,
    meter: MeterId,
    task: &Task<'_>,
) -> impl Iterator<Item = Input> + use<> {
    let park = task.park;
    let prefix = prefix.to_owned();
    let setup = Some(park.setup(meter, park.now)).filter(|setup| setup.periodic);
    let windows = setup.unwrap_or_default().windows;

    let history = History::load_registers(meter, (park.now, park.now), task.records);
    let reads = history.and_then(|it| it.known.billing).map(|it| it.reads);
    let latest = reads.into_iter().flatten().rev().find_map(|it| it.bands);

    let has_band = move |band: &u8| {
        let has_value = latest.is_some_and(|it| it[usize::from(*band)] > WattHours::ZERO);
        windows
            .iter()
            .any(|it| it.band == *band || *band == FLAT_BAND || has_value)
    };
    (0..BANDS as u8).filter(has_band).map(move |band| {
        Input::new(
            &format!("{prefix}{band}"),
            InputKind::Number,
            bands::name(band),
        )
        .optional()
    })
}
