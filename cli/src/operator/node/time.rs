//! `wattle node confirm-time`: ends a hold on ledger time.

use jiff::civil::DateTime;
use jiff::tz::Offset;
use serde::Serialize;
use tr::tr;
use wattle_client::ClientError;
use wattle_market::interval::Timestamp;
use wattle_words::amount::plain;

use super::args::ConfirmTimeArgs;
use crate::shared::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

#[derive(Debug, Serialize)]
struct TimeConfirmation {
    time_ms: Timestamp,
    /// The nodes that accepted it. They inform the others.
    urls: Vec<String>,
}

pub(super) fn run(
    args: &ConfirmTimeArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let time_ms = parse(&plain(&args.time), park.offset()).ok_or_else(|| {
        Failure::usage(
            tr!("invalid date and time {}", format!("{:?}", args.time)),
            tr!("use a format such as 2027-01-15T16:05"),
        )
    })?;
    let is_treasurer =
        !settings.key_path(REGISTRAR_KEY)?.exists() && settings.key_path(TREASURER_KEY)?.exists();
    let key = park.key(if is_treasurer {
        TREASURER_KEY
    } else {
        REGISTRAR_KEY
    })?;
    let credentials = park.credentials(key);
    let mut urls = Vec::new();
    let mut errors = Vec::new();
    for url in settings.urls()? {
        let client = settings.client_of(std::slice::from_ref(url))?;
        let client = client.with_credentials(credentials.clone());
        match client.confirm_time(time_ms, args.hold_month_close) {
            Ok(()) => urls.push(url.clone()),
            Err(error) => errors.push(error),
        }
    }
    errors.sort_by_key(ClientError::is_outage);
    if urls.is_empty() {
        return Err(match errors.remove(0) {
            ClientError::Problem(problem) if problem.status == 409 => Failure::new(
                Exit::Failure,
                problem.detail,
                tr!("check the time that you entered, or correct the node's clock first"),
            ),
            error => error.into(),
        });
    }
    for error in errors {
        inform!("{error}");
    }
    let confirmation = TimeConfirmation { time_ms, urls };
    output.print(&confirmation, |writer| {
        writeln!(
            writer,
            "{}",
            tr!("Time confirmed at {}", confirmation.urls.join(", "))
        )
    })
}

/// The date is required, because the node's own date is what is being checked.
fn parse(text: &str, offset_minutes: i16) -> Option<Timestamp> {
    let text = wattle_words::moment::standardized(text);
    let local = || {
        let time: DateTime = text.parse().ok().filter(|_| text.contains(':'))?;
        Offset::from_seconds(i32::from(offset_minutes) * 60)
            .ok()?
            .to_timestamp(time)
            .ok()
    };
    let time = text.parse::<jiff::Timestamp>().ok().or_else(local)?;
    time.as_millisecond().try_into().ok().map(Timestamp)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_argument_needs_a_date_and_is_local_unless_it_has_an_offset() {
        for text in ["2027-01-15T16:01", "2027-01-15 16:01", "2027-01-15T08:01Z"] {
            assert_eq!(
                parse(text, 480),
                Some(Timestamp(1_800_000_060_000)),
                "{text}"
            );
        }
        for text in ["16:01", "2027-01-15", "now", "1900-01-01T00:00"] {
            assert_eq!(parse(text, 480), None, "{text}");
        }
    }
}
