//! `wattle login`: pins a park and saves its addresses.

use serde::Serialize;
use tr::tr;
use wattle_client::roster::Roster;
use wattle_formats::hash::Hash;
use wattle_words::text::one_line;

use super::status;
use crate::shared::client::addresses;
use crate::shared::client::park::Park;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// An invitation's link is a node's address, this path and the invitation's ID.
const INVITATION_PATH: &str = "/join/";

#[derive(Debug, Serialize)]
struct LoginSummary<'a> {
    park: Hash,
    name: &'a str,
    display_name: Option<String>,
    urls: &'a [String],
}

pub(crate) fn run(
    typed: &[String],
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let is_invited = typed.iter().any(|it| it.contains(INVITATION_PATH));
    let node_of = |link: &String| link.split(INVITATION_PATH).next().map(str::to_owned);
    let urls = &Vec::from_iter(typed.iter().filter_map(node_of))[..];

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
        key if is_invited => steps_after_invitation(key.is_some()),
        Some(_) => tr!("next: wattle status"),
        None => tr!("next: wattle key new"),
    };
    output.print(&summary, |writer| writeln!(writer, "{done}\n{next}"))
}

fn steps_after_invitation(has_key: bool) -> String {
    tr!(
        "The invitation itself is for a phone or a browser. This program has its own key:\n\
         1. Run this command, and send the key that it prints to the park office:\n     {0}\n\
         2. The office registers it under your tenant name:\n     \
         wattle registrar key add KEY --tenant NAME\n\
         3. Then see your account:\n     wattle status",
        if has_key {
            "wattle key show"
        } else {
            "wattle key new"
        }
    )
}
