//! Lets a gateway report the office's meters, and asks for their missing opening registers.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;

use tr::tr;
use wattle_client::api::{GATEWAY_OFFER, GatewayMeter};
use wattle_formats::registration::MeterId;
use wattle_office::plan::adoption::{self, MissingOpening, Opening};
use wattle_words::amount;

use crate::shared::changes::last_bill;
use crate::shared::changes::review::{Consent, Gate};
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::client::records::with_records;
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::question;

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

/// Reviews and signs the adoption. `openings` has the registers that flags have stated.
pub(crate) fn adopt(
    meters: &[GatewayMeter],
    mut openings: BTreeMap<MeterId, Opening>,
    consent: Consent,
    park: &Park<'_>,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let registry = park.registry()?;
    let office = park.office(&registry);
    let key = park.key(REGISTRAR_KEY)?;

    let mut missing = with_records(park, &registry, &key, |records| {
        adoption::missing_openings(meters, office, records)
    })?;
    missing.retain(|one| !consent.yes && !openings.contains_key(&one.meter));
    let answers = missing.iter().filter_map(|one| ask(one, park.settings));
    openings.extend(answers);

    let plan = with_records(park, &registry, &key, |records| {
        adoption::plan_with_openings(meters, &openings, office, records)
    })??;
    Gate::with_key(park, &registry, consent, key)
        .with_question(tr!("Let the gateway report these meters?"))
        .run(plan, output)?;

    // Tenants can trade as soon as their meters report.
    if !consent.yes && !consent.dry_run && !output.is_json() {
        last_bill::offer(park.settings);
    }
    Ok(())
}

fn ask(missing: &MissingOpening, settings: &Settings) -> Option<(MeterId, Opening)> {
    if !question::is_possible(settings) {
        return None;
    }
    inform!("{}", missing.text);
    inform!(
        "{}",
        tr!("If nobody knows it, type n. The energy up to now is then not billed.")
    );

    let parse = |typed: &str| match typed {
        "n" | "N" | "no" | "否" => Ok(Opening::Unknown),
        _ => amount::kwh(typed).map(Opening::Stated),
    };
    let prompt = tr!("Its register at that time, in kWh as displayed:");
    question::until_valid(settings, &prompt, parse).map(|opening| (missing.meter, opening))
}

/// Parses `3=41280.5kWh` or `3=unknown`.
pub(crate) fn stated_opening(text: &str) -> Result<(MeterId, Opening), String> {
    let pair = text.split_once('=');
    let Some((Ok(meter), register)) = pair.map(|(meter, register)| (meter.parse(), register))
    else {
        return Err(tr!(
            "expected a meter and its register, such as 3=41280.5kWh"
        ));
    };
    let opening = match register {
        "unknown" => Opening::Unknown,
        _ => Opening::Stated(amount::energy(register)?),
    };
    Ok((MeterId(meter), opening))
}
