//! `wattle login`: pins a park and saves its addresses.

use serde::Serialize;
use tr::tr;
use wattle_client::roster::Roster;
use wattle_formats::hash::Hash;
use wattle_words::text::one_line;

use super::status;
use crate::client::addresses;
use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::park::Park;
use crate::client::settings::Settings;

#[derive(Debug, Serialize)]
struct LoginSummary<'a> {
    park: Hash,
    name: &'a str,
    display_name: Option<String>,
    urls: &'a [String],
}

pub(crate) fn run(
    urls: &[String],
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let new = settings.with_urls(urls);
    let park = Park::open(&new)?;
    let summary = LoginSummary {
        park: park.genesis.park(),
        name: &park.genesis.body().name,
        display_name: park.client.registry()?.display_name,
        urls,
    };
    new.save_login()?;
    if settings.urls()? != urls {
        let warning =
            tr!("warning: --url and WATTLE_URL override the saved address; unset them to use it");
        inform!("{warning}");
    }
    if let Some(roster) = Roster::default().updated(&park.client) {
        addresses::save(&roster, settings)?;
    }
    let name = one_line(summary.display_name.as_deref().unwrap_or(summary.name));
    let done = tr!(
        "Connected to {0}. Saved address: {1}",
        name,
        urls.join(", ")
    );
    let next = match status::key_file(settings)? {
        Some(_) => tr!("next: wattle status"),
        None => tr!("next: wattle key new"),
    };
    output.print(&summary, |writer| writeln!(writer, "{done}\n{next}"))
}
