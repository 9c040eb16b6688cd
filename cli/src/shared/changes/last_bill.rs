//! Asks the office for the hours and prices of its last utility bill, while the park has none.

use std::io;

use serde_json::Value;
use tr::tr;
use wattle_defaults::hours::SeasonHours;
use wattle_defaults::park::TARIFF;
use wattle_formats::record::UtilityLines;
use wattle_market::interval::LocalMonth;
use wattle_office::plan::pass_on::last_bill;
use wattle_office::plan::utility_lines;
use wattle_office::price_basis;
use wattle_reports::bands;
use wattle_words::amount;

use crate::shared::changes::review::{Consent, Gate};
use crate::shared::client::park::{Park, REGISTRAR_KEY};
use crate::shared::files::folder::{self, SETUP_FILE};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use crate::shared::terminal::question;

/// The bands that every bill with their hours has. A sharp peak or deep valley can be seasonal.
const USUAL_BANDS: [u8; 3] = [1, 2, 3];

/// Asks a terminal, and signs the answers. The command that calls this has done its own work, so a
/// failure is only reported.
pub(crate) fn offer(settings: &Settings) {
    if question::is_possible(settings)
        && let Err(failure) = ask_and_sign(settings)
    {
        failure.print();
    }
}

fn ask_and_sign(settings: &Settings) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let registry = park.registry()?;
    let office = park.office(&registry);
    let basis = price_basis::of_tariff(TARIFF, office.now, &registry, park.offset());
    // Like the demo, a park that setup did not make may have chosen its built-in table.
    if !last_bill::is_needed(office) || !has_real_bills(settings)?.unwrap_or(basis.is_unstated()) {
        return Ok(());
    }

    let key = park.key(REGISTRAR_KEY)?;
    let status = park.private_client(key.clone()).billing(None)?;
    let Some(month) = last_bill::first_month(&status, office) else {
        return Ok(());
    };

    let gate = Gate::with_key(&park, &registry, Consent::default(), key)
        .with_step(tr!("Sign these prices?"));
    let done = tr!("The prices are recorded.");
    while let Some(lines) = ask(month, office, settings) {
        let plan = last_bill::plan(&lines, &status, office);
        match gate.run_saying(plan, &done, &mut Output::new(false, io::stderr())) {
            // The user has declined, probably because the review showed a typing error.
            Err(failure) if failure.is_usage() => {}
            signed => return signed,
        }
    }
    Ok(())
}

/// Whether the park that setup made in this directory is no practice park. `None` without one.
fn has_real_bills(settings: &Settings) -> Result<Option<bool>, Failure> {
    let saved: Option<Value> = folder::read_json(&settings.data_dir()?.join(SETUP_FILE))?;
    Ok(saved.map(|progress| !progress["park"]["first_month"].is_null()))
}

/// `None` if the user leaves out an answer that is needed.
fn ask(
    month: LocalMonth,
    park: wattle_office::Park<'_>,
    settings: &Settings,
) -> Option<UtilityLines> {
    let prompt = tr!("Wattle lacks your prices. Copy them from the utility's last bill now?");
    question::ask_to_proceed(settings, &prompt).filter(|is_at_hand| *is_at_hand)?;

    let mut lines = UtilityLines::new(month);
    let hours = ask_hours(utility_lines::proposed_hours(month, park), settings)?;
    utility_lines::set_hours(&mut lines, &hours, park);

    inform!(
        "{}",
        tr!("If the bill has several prices for a band, type their sum, such as 0.4517+0.1263.")
    );
    for band in last_bill::bands(&lines) {
        let is_usual = USUAL_BANDS.contains(&band);
        let prompt = if is_usual {
            tr!("Price in the {}, in CNY/kWh:", bands::name(band))
        } else {
            tr!(
                "Price in the {}, in CNY/kWh (Enter if it has none):",
                bands::name(band)
            )
        };
        let price = optional(settings, &prompt, amount::printed_price)?;
        if price.is_none() && is_usual {
            return None;
        }
        lines.prices[usize::from(band)] = price;
    }
    lines.has_prices().then_some(lines)
}

fn ask_hours(proposed: Option<SeasonHours>, settings: &Settings) -> Option<SeasonHours> {
    let prompt = match &proposed {
        Some(hours) => {
            inform!(
                "{}",
                tr!("Your province's hours are probably these; all others are flat:")
            );
            inform!("  {}", utility_lines::hours_text(hours));
            tr!("The bill's hours (Enter if they are the same):")
        }
        None => {
            inform!(
                "{}",
                tr!(
                    "Type the hours as in “peak 8:00-11:00 17:00-22:00, valley 0:00-8:00”; all \
                     others are flat. For a single price, type “flat 0:00-24:00”."
                )
            );
            tr!("The bill's hours:")
        }
    };
    optional(settings, &prompt, str::parse)?.or(proposed)
}

/// An answer that may be empty. The outer `None` means that the input has ended.
fn optional<T>(
    settings: &Settings,
    prompt: &str,
    parse: impl Fn(&str) -> Result<T, String>,
) -> Option<Option<T>> {
    question::until_valid(settings, prompt, |typed| {
        (!typed.is_empty()).then(|| parse(typed)).transpose()
    })
}
