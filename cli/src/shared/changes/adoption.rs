//! Lets a gateway report the office's meters, and asks what only the office knows about them.

use std::io::ErrorKind;
use std::path::Path;

use clap::Args;
use tr::tr;
use wattle_client::api::{GATEWAY_OFFER, GatewayMeter};
use wattle_files::ratio_text;
use wattle_formats::registration::{MeterId, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_office::plan::adoption::{
    self, Answers, LastRegister, Opening, OpeningSource, Question, Subject,
};
use wattle_office::values;
use wattle_words::amount;
use wattle_words::date::Date;

use crate::shared::changes::last_bill;
use crate::shared::changes::review::{Consent, Gate};
use crate::shared::client::park::{Park, REGISTRAR_KEY, meter_key};
use crate::shared::client::records::with_records;
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::question::{self, is_no};

/// The meters in a gateway's `adopt.json`.
pub(crate) fn read_offer(file: &Path) -> Result<Vec<GatewayMeter>, Failure> {
    match std::fs::metadata(file).map_err(|error| error.kind()) {
        Err(ErrorKind::NotFound) if file == Path::new(GATEWAY_OFFER) => {
            return Err(Failure::usage(
                tr!("this machine's gateway has no devices"),
                tr!("add each one first: sudo -u wattle-gateway wattle meter add"),
            ));
        }
        Err(ErrorKind::PermissionDenied) if Path::new(GATEWAY_OFFER).exists() => {
            return Err(Failure::usage(
                tr!("cannot read {}", file.display()),
                tr!("omit the file, which then is that of this machine's gateway"),
            ));
        }
        _ => {}
    }
    serde_json::from_str(&folder::read_text(file)?)
        .map_err(|error| Failure::file("read", file, &error.into()))
}

/// The answers that a script gives.
#[derive(Debug, Default, Args)]
pub(crate) struct AnswerArgs {
    /// A meter's register when its billing began, such as 3=41280.5kWh, or on another day, as in
    /// 3=40950kWh@2027-01-14; 3=unknown leaves the energy up to now unbilled (repeatable)
    #[arg(long, value_name = "ID=ENERGY", value_parser = opening)]
    opening: Vec<(MeterId, Option<DatedRegister>)>,
    /// A meter's last register before it was replaced or restarted; 3=unknown leaves the energy
    /// since its latest reading unbilled (repeatable)
    #[arg(long, value_name = "ID=ENERGY", value_parser = register_or_unknown)]
    last: Vec<(MeterId, Option<WattHours>)>,
    /// A new device's register when it was installed (repeatable) [default: the offered one]
    #[arg(long, value_name = "ID=ENERGY", value_parser = register)]
    start: Vec<(MeterId, WattHours)>,
    /// A meter's transformer ratio, such as 3=400/5 (repeatable)
    #[arg(long, value_name = "ID=RATIO", value_parser = ratio)]
    ratio: Vec<(MeterId, Ratio)>,
    /// Cut off a meter's earlier gateway, although it has reported within the last hour
    /// (repeatable)
    #[arg(long, value_name = "ID")]
    take_over: Vec<u32>,
}

/// A register, with the day of its reading if that was stated.
#[derive(Debug, Clone, Copy)]
struct DatedRegister {
    register: WattHours,
    date: Option<Date>,
}

impl DatedRegister {
    fn parse(text: &str, energy: fn(&str) -> Result<WattHours, String>) -> Result<Self, String> {
        let (register, date) = text
            .split_once('@')
            .map_or((text, None), |(register, date)| (register, Some(date)));
        Ok(DatedRegister {
            register: energy(register.trim())?,
            date: date.map(str::parse).transpose()?,
        })
    }

    /// `usual` is the time of a register without a date, unless that is its billing's start.
    fn opening(self, usual: Option<DeliveryInterval>, park: &Park<'_>) -> Opening {
        let at = self.date.map(|date| date.first(park.offset())).or(usual);
        at.map_or(Opening::Stated(self.register), |at| {
            Opening::Dated(self.register, at)
        })
    }
}

impl AnswerArgs {
    fn answers(&self, park: &Park<'_>) -> Answers {
        let mut answers = Answers::default();
        for (meter, register) in &self.opening {
            let opening = register.map_or(Opening::Unknown, |dated| dated.opening(None, park));
            answers.openings.insert(*meter, opening);
        }
        for (meter, register) in &self.last {
            let last = register.map_or(LastRegister::Unknown, LastRegister::Stated);
            answers.last.insert(*meter, last);
        }
        answers.start.extend(self.start.iter().copied());
        answers.ratios.extend(self.ratio.iter().copied());
        answers
            .takeovers
            .extend(self.take_over.iter().copied().map(MeterId));
        answers
    }
}

/// Reviews and signs the adoption. A terminal is asked what the flags leave open.
pub(crate) fn adopt(
    meters: &[GatewayMeter],
    stated: &AnswerArgs,
    consent: Consent,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let registry = park.registry()?;
    let office = park.office(&registry);
    let key = park.key(REGISTRAR_KEY)?;

    let mut answers = stated.answers(park);
    let directory = park.settings.data_dir()?;
    let ids = meters.iter().map(|offered| offered.meter);
    let without_key = ids.filter(|id| !directory.join(meter_key(*id)).exists());
    answers.without_office_key.extend(without_key);

    // A meter's last register can show that it was replaced, which raises further questions.
    let mut asked = Vec::new();
    let mut is_asking = !consent.yes.is_given() && question::is_possible(park.settings);
    while is_asking {
        let mut open = with_records(park, &registry, &key, |records| {
            adoption::questions(meters, &answers, office, records)
        })?;
        open.retain(|one| !asked.contains(&(one.meter, one.subject)));
        is_asking = open.iter().any(|one| one.subject == Subject::Last);
        for one in open {
            ask(&one, &mut answers, park);
            asked.push((one.meter, one.subject));
        }
    }

    let plan = with_records(park, &registry, &key, |records| {
        adoption::plan(meters, &answers, office, records)
    })??;
    Gate::with_key(park, &registry, consent, key)
        .with_step(tr!("Let the gateway report these meters?"))
        .run(plan, output)?;

    // Tenants can trade as soon as their meters report.
    if !consent.yes.is_given() && !consent.dry_run {
        last_bill::offer(park.settings);
    }
    Ok(())
}

/// Adds the answer, unless the input has ended.
fn ask(open: &Question, answers: &mut Answers, park: &Park<'_>) {
    let settings = park.settings;
    open.text.iter().for_each(|text| inform!("{text}"));
    let meter = open.meter;
    let known_or_not = |prompt: String| {
        question::until_valid(settings, &prompt, |typed| {
            (!is_no(typed)).then(|| amount::kwh(typed)).transpose()
        })
    };

    match open.subject {
        Subject::Opening => {
            let opening = ask_opening(open.source, park);
            answers.openings.extend(opening.map(|own| (meter, own)));
        }
        Subject::Last => {
            let typed = known_or_not(tr!("The last register before that, in kWh (n if unknown):"));
            let last = typed.map(|known| known.map_or(LastRegister::Unknown, LastRegister::Stated));
            answers.last.extend(last.map(|own| (meter, own)));
        }
        Subject::Start => {
            let prompt = tr!("The new device's register when it was installed (Enter if unknown):");
            let start = question::until_valid(settings, &prompt, |typed| {
                let is_known = !typed.is_empty() && !is_no(typed);
                is_known.then(|| amount::kwh(typed)).transpose()
            });
            answers
                .start
                .extend(start.flatten().map(|own| (meter, own)));
        }
        Subject::Ratio(proposed) => {
            answers
                .ratios
                .extend(ask_ratio(proposed, settings).map(|own| (meter, own)));
        }
        _ => {
            let prompt = tr!("Does this gateway replace that one?");
            let is_confirmed = question::ask_yes_no(settings, &prompt) == Some(true);
            answers.takeovers.extend(is_confirmed.then_some(meter));
        }
    }
}

fn ask_opening(source: Option<OpeningSource>, park: &Park<'_>) -> Option<Opening> {
    let (stored, sheet) = match source {
        Some(OpeningSource::Stored(register)) => (Some(register), None),
        Some(OpeningSource::Sheet(at)) => (None, Some(at)),
        None => (None, None),
    };
    let prompt = match (stored, sheet) {
        (Some(_), _) => tr!("Its register at that time, in kWh (Enter for the stored one):"),
        (_, Some(at)) => tr!(
            "Its register on {}, in kWh as displayed:",
            Date::of(at.start(), park.offset())
        ),
        _ => tr!("Its register at that time, in kWh as displayed:"),
    };
    if stored.is_none() {
        let advice = tr!(
            "For another day's register, add its date, as in 41280.5@2027-01-14. If nobody knows \
             one, type n. The energy up to now is then not billed."
        );
        inform!("{advice}");
    }

    question::until_valid(park.settings, &prompt, |typed| match stored {
        Some(register) if typed.is_empty() => Ok(Opening::Stated(register)),
        _ if is_no(typed) => Ok(Opening::Unknown),
        _ => Ok(DatedRegister::parse(typed, amount::kwh)?.opening(sheet, park)),
    })
}

fn ask_ratio(proposed: Option<Ratio>, settings: &Settings) -> Option<Ratio> {
    let prompt = match proposed {
        Some(ratio) => tr!("Its transformer ratio (Enter for {}):", ratio_text(ratio)),
        None => {
            tr!("Its transformer ratio, such as 400/5 (1 if the device applies it, n if unknown):")
        }
    };
    let typed = question::until_valid(settings, &prompt, |typed| match proposed {
        Some(ratio) if typed.is_empty() => Ok(Some(ratio)),
        _ => (!is_no(typed)).then(|| values::ratio(typed)).transpose(),
    });
    typed.flatten()
}

/// Splits `3=VALUE`.
fn of_meter(text: &str) -> Option<(MeterId, &str)> {
    let (meter, value) = text.split_once('=')?;
    Some((MeterId(meter.parse().ok()?), value))
}

/// Parses `3=41280.5kWh`.
fn register(text: &str) -> Result<(MeterId, WattHours), String> {
    let missing = || tr!("expected a meter and its register, such as 3=41280.5kWh");
    let (meter, value) = of_meter(text).ok_or_else(missing)?;
    Ok((meter, amount::energy(value)?))
}

/// Parses that or `3=unknown`.
fn register_or_unknown(text: &str) -> Result<(MeterId, Option<WattHours>), String> {
    match of_meter(text) {
        Some((meter, "unknown")) => Ok((meter, None)),
        _ => register(text).map(|(meter, register)| (meter, Some(register))),
    }
}

/// Parses `3=41280.5kWh`, `3=41280.5kWh@2027-01-14` or `3=unknown`.
fn opening(text: &str) -> Result<(MeterId, Option<DatedRegister>), String> {
    let missing = || tr!("expected a meter and its register, such as 3=41280.5kWh");
    let (meter, value) = of_meter(text).ok_or_else(missing)?;
    let dated = (value != "unknown").then(|| DatedRegister::parse(value, amount::energy));
    Ok((meter, dated.transpose()?))
}

/// Parses `3=400/5`.
fn ratio(text: &str) -> Result<(MeterId, Ratio), String> {
    let missing = || tr!("expected a meter and its ratio, such as 3=400/5");
    let (meter, value) = of_meter(text).ok_or_else(missing)?;
    Ok((meter, values::ratio(value)?))
}
