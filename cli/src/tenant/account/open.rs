//! `wattle open`: opens a node's pages in a browser, already signed in.

use std::io::IsTerminal as _;

use serde::Serialize;
use tr::tr;
use wattle_words::language::{Language, current_language};
use wattle_words::terminal::line;

use super::status;
use crate::shared::client::park::Park;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// The page.
#[derive(Debug, Serialize)]
struct OpenedPage {
    url: String,
}

pub(crate) fn run(
    only_print: bool,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let key = status::key(settings)?.ok_or_else(|| {
        Failure::new(
            Exit::Failure,
            tr!("the data directory has no key to sign in with"),
            tr!("specify one with --key, or ask the park office for an invitation, and run: wattle login LINK"),
        )
    })?;
    let client = park.private_client(key);
    let ticket = client.session()?.ticket;
    // Pass the language on, because the browser may prefer another.
    let to = match current_language() {
        Language::English => "",
        Language::Chinese => "&to=/mine?lang=zh-CN",
    };
    // A ticket is valid only at the node that issued it.
    let url = format!("{}/open?ticket={ticket}{to}", client.url());
    let opened = OpenedPage { url };
    output.print(&opened, |writer| line(writer, &opened.url))?;
    if !only_print && !output.is_json() && std::io::stdout().is_terminal() {
        // Ignore a missing browser, because the URL was printed and can be copied.
        let _ = wattle_client::system::open_browser(&opened.url);
    }
    Ok(())
}
