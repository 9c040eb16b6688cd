//! A manual meter read, or its correction.

use tr::tr;
use wattle_files::ratio_text;
use wattle_formats::event::Reading;
use wattle_formats::metering::{BANDS, BillingRead, FLAT_BAND};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_reports::bands;
use wattle_words::shown;

use super::{CheckedForm, Form, Input, InputKind, input_text, kwh, rejected, text};
use crate::directory::{self, ListedMeter};
use crate::plan::history::{HISTORY, History};
use crate::plan::reading::{self, ReadingRequest};
use crate::plan::{Plan, demand};
use crate::{Fields, Park, Records};

/// A meter with its recent readings.
#[derive(Debug)]
pub struct MeterRead<'a> {
    meter: &'a ListedMeter,
    history: History,
    park: Park<'a>,
}

impl<'a> MeterRead<'a> {
    /// Looks up the readings.
    pub fn new(meter: &'a ListedMeter, park: Park<'a>, records: &dyn Records) -> Option<Self> {
        let history = History::load_registers(meter.id, (park.now, park.now), records)?;
        Some(MeterRead {
            meter,
            history,
            park,
        })
    }

    /// Looks up only the reading at the end of one interval, which is enough for a round's row.
    pub(super) fn at(
        meter: &'a ListedMeter,
        at: DeliveryInterval,
        park: Park<'a>,
        records: &dyn Records,
    ) -> Option<Self> {
        let history = History {
            known: records.registers(meter.id, (at, at))?,
        };
        Some(MeterRead {
            meter,
            history,
            park,
        })
    }

    /// The inputs for the registers of the next reading.
    pub(super) fn next_registers(&self) -> Vec<Input> {
        let mut inputs = self.inputs(
            self.park.now,
            self.history.recorded(self.meter.latest.interval),
            None,
        );
        // A round at the start of a month closes the month before.
        let times = [self.meter.latest.interval.next(), self.park.now];
        let is_billed = |at: &DeliveryInterval| demand::is_billed(self.meter.id, *at, self.park);
        let needs_demand = times.iter().any(is_billed);
        inputs.retain(|it| it.kind == InputKind::Number && (it.name != "demand" || needs_demand));
        inputs
    }

    /// The readings, newest first, and whether each can still be corrected.
    pub fn history(&self) -> impl Iterator<Item = (Reading, bool)> {
        self.history
            .known
            .registers
            .iter()
            .rev()
            .map(|it| (*it, it.interval >= self.history.known.open_from))
    }

    /// The form. At the time of a recorded reading, it corrects that reading.
    pub fn check(&self, fields: &Fields, records: &mut dyn Records) -> CheckedForm {
        let time = fields
            .get("at")
            .and_then(|text| reading_time(text, self.park).ok())
            .unwrap_or(self.park.now);
        let at = time.minus(1);
        let previous = self.history.before(at);
        let was_removed = self.history.recorded(at).is_none()
            && reading::was_removed(self.meter.id, at, self.park, records);
        let old = self
            .history
            .recorded(at)
            .filter(|_| fields.get("at").is_some());
        let previous = self
            .history
            .recorded(at)
            .filter(|_| old.is_none())
            .or(previous);

        let mut form = Form {
            title: if old.is_some() {
                tr!("Correct a reading")
            } else {
                tr!("Enter a reading")
            },
            subject: self.meter.label(),
            inputs: self.inputs(time, previous, old),
            ..Form::default()
        };
        if let Some(previous) = previous {
            form.facts
                .push((tr!("Previous reading"), shown::energy(previous.register)));
            form.facts.push((
                tr!("Previously read"),
                self.park.time(previous.interval.next()),
            ));
        }
        form.facts
            .push((tr!("Transformer ratio"), ratio_text(self.history.ratio(at))));

        let is_correction = old.is_some() || was_removed;
        form.inputs
            .extend(is_correction.then(|| Input::reason().optional()));
        if old.is_some() && self.park.has_billing_at(at) {
            form.inputs.push(
                Input::new(
                    "remove",
                    InputKind::Check,
                    tr!("Remove this reading (wrong meter or date)"),
                )
                .optional(),
            );
        }

        form.submit(fields, (self.park, records), |form, records| {
            self.plan(form, is_correction, records)
        })
    }

    fn inputs(
        &self,
        time: DeliveryInterval,
        previous: Option<BillingRead>,
        old: Option<BillingRead>,
    ) -> Vec<Input> {
        let setup = self.park.setup(self.meter.id, time);
        let mut inputs = vec![
            Input::hidden("meter", self.meter.id),
            Input::new("at", InputKind::Time, tr!("Time of the reading"))
                .value(Some(self.park.time(time).replace(' ', "T"))),
            Input::new("register", InputKind::Number, tr!("Total register, kWh"))
                .value(old.map(|it| input_text(it.register.0, 3)))
                .hint(Some(tr!("As displayed, without the ratio."))),
        ];

        let has_band = |band: &u8| {
            setup
                .windows
                .iter()
                .any(|it| it.band == *band || *band == FLAT_BAND)
        };
        for band in (0..BANDS as u8).filter(has_band) {
            let of =
                |read: Option<BillingRead>| Some(input_text(read?.bands?[usize::from(band)].0, 3));
            inputs.push(
                Input::new(&format!("band{band}"), InputKind::Number, bands::name(band))
                    .optional()
                    .value(of(old))
                    .hint(of(previous).map(|it| tr!("Previous: {}", it))),
            );
        }

        if setup.periodic && directory::tenant(self.meter.id, time, self.park).is_some() {
            inputs.push(
                Input::new("demand", InputKind::Number, tr!("Maximum demand, kW"))
                    .optional()
                    .hint(Some(tr!("As displayed, if the meter has it."))),
            );
        }
        inputs
    }

    fn plan(
        &self,
        form: &Form,
        is_correction: bool,
        records: &mut dyn Records,
    ) -> Result<Plan, String> {
        let time = form.required("at", |text| reading_time(text, self.park))?;
        let is_removed = form
            .optional("remove", text)?
            .and(self.history.recorded(time.minus(1)))
            .is_some();
        let register = (!is_removed)
            .then(|| form.required("register", kwh))
            .transpose()?;
        let mut request = ReadingRequest::new(self.meter.id, time, register);
        request.bands = form.bands("band")?;
        request.set_demand(form.optional("demand", crate::values::demand_register)?);
        (request.is_correction, request.reason) = (is_correction, form.optional("reason", text)?);
        let plan = reading::enter(&request, self.park, records).map_err(|it| it.page_text())?;
        if plan.actions.is_empty() {
            return Err(already_recorded());
        }
        Ok(plan)
    }
}

/// Rounds down to the start of an interval.
pub(super) fn reading_time(text: &str, park: Park<'_>) -> Result<DeliveryInterval, String> {
    match park.interval(text)? {
        at if at > park.now => Err(tr!("{} is in the future", park.time(at))),
        at if at <= park.now.minus(HISTORY) => Err(rejected(Rejection::ReadingTooOld)),
        at => Ok(at),
    }
}

pub(super) fn already_recorded() -> String {
    tr!("This reading is already recorded.")
}
