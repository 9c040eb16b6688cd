//! A manual meter read, or its correction.

use tr::tr;
use wattle_client::api::MeterRegisters;
use wattle_files::ratio_text;
use wattle_formats::event::{Action, Reading};
use wattle_formats::metering::{BANDS, BillingRead, FLAT_BAND};
use wattle_formats::registration::{Ratio, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_reports::bands;
use wattle_words::{moment, shown};

use super::{Form, Input, InputKind, Review, frozen, kw, kwh, rejected, text, typed};
use crate::directory::Listed;
use crate::readings::{Converted, check_bands, demand};
use crate::{Fields, Park, Records};

/// How far back earlier readings are shown and compared.
const HISTORY: u64 = 120 * DeliveryInterval::PER_DAY;
/// Daily use that changes by this factor suggests a mistyped digit.
const DOUBTFUL_FACTOR: i128 = 3;

/// A meter with its recent readings.
#[derive(Debug)]
pub struct MeterRead<'a> {
    meter: &'a Listed,
    known: MeterRegisters,
    park: Park<'a>,
}

impl<'a> MeterRead<'a> {
    /// Looks up the readings.
    pub fn new(meter: &'a Listed, park: Park<'a>, records: &dyn Records) -> Option<Self> {
        let mut known = records.registers(meter.id, (park.now.minus(HISTORY), park.now))?;
        if known.registers.is_empty() {
            known.registers.push(known.latest);
        }
        Some(MeterRead { meter, known, park })
    }

    /// The readings, newest first, and whether each can still be corrected.
    pub fn history(&self) -> impl Iterator<Item = (Reading, bool)> {
        self.known
            .registers
            .iter()
            .rev()
            .map(|it| (*it, it.interval >= self.known.open_from))
    }

    /// The form. At the time of a recorded reading, it corrects that reading.
    pub fn form(&self, fields: &Fields, records: &mut dyn Records) -> Form {
        let time = fields
            .get("at")
            .and_then(|text| self.time(text).ok())
            .unwrap_or(self.park.now);
        let at = time.minus(1);
        let previous = self.before(at);
        // The ledger takes a removed reading back only as a correction.
        let was_removed = self.recorded(at).is_none() && self.park.registry.billing.is_some() && {
            let impossible = Action::SubmitBillingReads(vec![BillingRead {
                interval: at,
                register: WattHours(1 << 52),
                bands: None,
            }]);
            records.rehearse(Role::Meter(self.meter.id), &impossible)
                == Err(Rejection::ReadingRevised)
        };
        let old = self.recorded(at).filter(|_| fields.get("at").is_some());
        let previous = self.recorded(at).filter(|_| old.is_none()).or(previous);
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
            .push((tr!("Transformer ratio"), ratio_text(self.ratio(at))));
        let is_correction = old.is_some() || was_removed;
        form.inputs
            .extend(is_correction.then(|| Input::reason().optional()));
        if old.is_some() && self.is_covered(at) {
            form.inputs.push(
                Input::new(
                    "remove",
                    InputKind::Check,
                    tr!("Remove this reading (wrong meter or date)"),
                )
                .optional(),
            );
        }
        form.submit(fields, |form| self.review(form, is_correction, records))
    }

    fn inputs(
        &self,
        time: DeliveryInterval,
        previous: Option<BillingRead>,
        old: Option<BillingRead>,
    ) -> Vec<Input> {
        let setup = self
            .park
            .installed(self.meter.id)
            .map(|it| it.setup(time))
            .unwrap_or_default();
        let mut inputs = vec![
            Input::hidden("meter", self.meter.id),
            Input::new("at", InputKind::Time, tr!("Time of the reading"))
                .value(Some(self.park.time(time).replace(' ', "T"))),
            Input::new("register", InputKind::Number, tr!("Total register, kWh"))
                .value(old.map(|it| typed(it.register.0, 3)))
                .hint(Some(tr!("As displayed, without the ratio."))),
        ];
        let has_band = |band: &u8| {
            setup
                .windows
                .iter()
                .any(|it| it.band == *band || *band == FLAT_BAND)
        };
        for band in (0..BANDS as u8).filter(has_band) {
            let of = |read: Option<BillingRead>| Some(typed(read?.bands?[usize::from(band)].0, 3));
            inputs.push(
                Input::new(&format!("band{band}"), InputKind::Number, bands::name(band))
                    .optional()
                    .value(of(old))
                    .hint(of(previous).map(|it| tr!("Previous: {}", it))),
            );
        }
        if setup.periodic {
            inputs.push(
                Input::new("demand", InputKind::Number, tr!("Maximum demand, kW"))
                    .optional()
                    .hint(Some(tr!("As displayed, if the meter has it."))),
            );
        }
        inputs
    }

    fn review(
        &self,
        form: &Form,
        is_correction: bool,
        records: &mut dyn Records,
    ) -> Result<Review, String> {
        let at = form.required("at", |text| self.time(text))?.minus(1);
        let mut review = Review {
            facts: vec![(tr!("Time of the reading"), self.park.time(at.next()))],
            ..Review::default()
        };
        let (old, reason) = (self.recorded(at), form.optional("reason", text)?);
        if let Some((old, _)) = old.zip(form.optional("remove", text)?) {
            review
                .facts
                .push((tr!("Reading to remove"), shown::energy(old.register)));
            review.add(
                Role::Registrar,
                self.correction(at, None, reason.as_deref(), records)?,
                records,
            )?;
            return Ok(review);
        }
        let mut read = BillingRead {
            interval: at,
            register: form.required("register", kwh)?,
            bands: None,
        };
        review
            .facts
            .push((tr!("New reading"), shown::energy(read.register)));
        for band in 0..BANDS {
            if let Some(register) = form.optional(&format!("band{band}"), kwh)? {
                read.bands.get_or_insert_default()[band] = register;
                review
                    .facts
                    .push((bands::name(band as u8), shown::energy(register)));
            }
        }
        self.compare(&read, &mut review)?;
        let adds_bands = old
            == Some(BillingRead {
                bands: None,
                ..read
            });
        if old != Some(read) {
            let action = match &self.park.registry.billing {
                _ if is_correction && !adds_bands => {
                    review
                        .facts
                        .extend(old.map(|it| (tr!("Replaces"), shown::energy(it.register))));
                    self.correction(at, Some(read), reason.as_deref(), records)?
                }
                Some(_) => Action::SubmitBillingReads(vec![read]),
                None => Action::SubmitReadings(vec![Reading {
                    interval: at,
                    register: read.register,
                }]),
            };
            review.add(Role::Registrar, action.entered_for(self.meter.id), records)?;
        }
        if at < self.known.open_from {
            review.notes.push(tr!(
                "The month is locked, so any difference appears on the next bill."
            ));
        }
        if let Some(watts) = form.optional("demand", kw)? {
            self.add_demand((at, watts.into()), reason, &mut review, records)?;
        }
        match review.actions.is_empty() {
            true => Err(tr!("This reading is already recorded.")),
            false => Ok(review),
        }
    }

    fn correction(
        &self,
        at: DeliveryInterval,
        read: Option<BillingRead>,
        reason: Option<&str>,
        records: &dyn Records,
    ) -> Result<Action, String> {
        let meter = self.meter.id;
        let old = records
            .registers(meter, (at, at))
            .filter(|it| at >= it.open_from)
            .ok_or_else(frozen)?;
        let reason = reason.ok_or_else(|| {
            tr!("A reading was already entered for this time. To change it, give a reason.")
        })?;
        if let Some(read) = read.filter(|_| !self.is_covered(at)) {
            return Ok(Action::CorrectReading {
                meter,
                interval: at,
                register: read.register,
                reason: reason.to_owned(),
            });
        }
        let energies = old.billing.clone().unwrap_or_default().energies;
        let (mut revision, _) = Converted {
            reads: Vec::from_iter(read),
            ..Converted::default()
        }
        .revision((at, at), old, reason);
        revision.energies = energies;
        Ok(Action::ReviseReadings(revision))
    }

    /// Shows the consumption, and doubts what does not fit the earlier readings.
    fn compare(&self, read: &BillingRead, review: &mut Review) -> Result<(), String> {
        let installed = self.park.installed(self.meter.id);
        review.doubts.extend(
            installed
                .and_then(|it| check_bands(it, read).err())
                .map(|it| it.what),
        );
        let Some(previous) = self.before(read.interval) else {
            return Ok(());
        };
        let Some((energy, daily)) = self.usage(&previous, read) else {
            return Ok(());
        };
        if energy < 0 {
            return Err(tr!(
                "This is below the previous reading of {}. Check both readings. If the meter \
                 was replaced, ask the registrar to record that first.",
                shown::energy(previous.register)
            ));
        }
        review.facts.extend([
            (tr!("Previous reading"), shown::energy(previous.register)),
            (
                tr!("Transformer ratio"),
                ratio_text(self.ratio(read.interval)),
            ),
            (tr!("Energy since then, kWh"), shown::kwh(energy)),
        ]);
        let earlier = self.before(previous.interval.minus(3 * DeliveryInterval::PER_DAY));
        if let Some((_, usual)) = earlier.and_then(|it| self.usage(&it, &previous))
            && daily.max(usual) > daily.min(usual) * DOUBTFUL_FACTOR
        {
            review.doubts.push(tr!(
                "That is {0} kWh a day, compared with {1} in the previous period.",
                shown::short_kwh(daily),
                shown::short_kwh(usual)
            ));
        }
        match (previous.bands, read.bands) {
            (Some(_), None) => review.doubts.push(tr!(
                "Without time-of-use registers, the split between prices is estimated."
            )),
            (Some(old), Some(new)) if old.iter().zip(new).any(|(old, new)| new < *old) => review
                .doubts
                .push(tr!("A time-of-use register is below its previous reading.")),
            _ => {}
        }
        Ok(())
    }

    fn add_demand(
        &self,
        register: (DeliveryInterval, i64),
        reason: Option<String>,
        review: &mut Review,
        records: &mut dyn Records,
    ) -> Result<(), String> {
        for mut demand in demand::by_month([register], self.meter.id, self.park) {
            let (month, watts) = (demand.month, demand.watts);
            let known = records.registers(self.meter.id, demand.period);
            let point = known
                .and_then(|known| demand.locate(&known, self.park))
                .map(|it| it.id);
            let action = point.and_then(|point| {
                demand
                    .enter(point, records.demand(month, point))
                    .or_else(|| {
                        let reason = reason
                            .clone()
                            .filter(|_| demand.status == demand::Status::Differs)?;
                        Some(Action::SetDemand {
                            point,
                            month,
                            watts,
                            reason,
                        })
                    })
            });
            match (action, demand.status.outcome()) {
                (Some(action), _) => {
                    review.facts.push((
                        tr!("Maximum demand in {}, kW", month),
                        shown::kwh(watts.into()),
                    ));
                    review.add(Role::Registrar, action, records)?;
                }
                (None, Ok(outcome)) => review.notes.push(demand.describe(&outcome)),
                (None, Err(cause)) => {
                    let doubt = demand.describe(&tr!("not entered: {}", cause));
                    if review.actions.is_empty() {
                        return Err(doubt);
                    }
                    review.doubts.push(doubt);
                }
            }
        }
        Ok(())
    }

    /// Primary watt-hours in total and per day, unless the register restarted in between.
    fn usage(&self, from: &BillingRead, to: &BillingRead) -> Option<(i128, i128)> {
        let mut breaks = self
            .known
            .segments
            .iter()
            .skip(1)
            .filter(|it| (from.interval.next()..=to.interval).contains(&it.from));
        let is_continuous = breaks.all(|it| (it.last, it.start) == (from.register, from.register));
        let ratio = self.ratio(to.interval);
        let energy = ratio.primary(to.register) - ratio.primary(from.register);
        is_continuous.then(|| {
            (
                energy,
                energy * i128::from(DeliveryInterval::PER_DAY)
                    / i128::from(to.interval.0 - from.interval.0),
            )
        })
    }

    fn ratio(&self, at: DeliveryInterval) -> Ratio {
        let segment = self.known.segments.iter().rfind(|it| it.from <= at);
        segment.map_or(Ratio::ONE, |it| Ratio {
            numerator: it.numerator,
            denominator: it.denominator,
        })
    }

    fn before(&self, at: DeliveryInterval) -> Option<BillingRead> {
        let Reading { interval, register } =
            *self.known.registers.iter().rfind(|it| it.interval < at)?;
        let mut reads = self.known.billing.iter().flat_map(|it| &it.reads);
        Some(BillingRead {
            interval,
            register,
            bands: reads
                .find(|it| it.interval == interval)
                .and_then(|it| it.bands),
        })
    }

    fn recorded(&self, at: DeliveryInterval) -> Option<BillingRead> {
        self.before(at.next()).filter(|it| it.interval == at)
    }

    fn is_covered(&self, at: DeliveryInterval) -> bool {
        self.park
            .registry
            .billing
            .as_ref()
            .is_some_and(|it| it.from <= at)
    }

    /// Rounds down to the start of an interval.
    fn time(&self, text: &str) -> Result<DeliveryInterval, String> {
        let at = moment::standardized(text)
            .parse::<jiff::civil::DateTime>()
            .ok()
            .and_then(|time| {
                let day = moment::first_of_day(&time.date().to_string(), self.park.offset())?;
                Some(day.plus((time.hour() * 4 + time.minute() / 15).unsigned_abs().into()))
            });
        match at.ok_or_else(|| tr!("expected a date such as 2027-01-05"))? {
            at if at > self.park.now => Err(tr!("{} is in the future", self.park.time(at))),
            at if at <= self.park.now.minus(HISTORY) => Err(rejected(Rejection::ReadingTooOld)),
            at => Ok(at),
        }
    }
}
