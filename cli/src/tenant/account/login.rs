//! `wattle login`: pins a park, saves its addresses, and accepts an invitation.

mod invitation;

use serde::Serialize;
use tr::tr;
use wattle_client::keyfile;
use wattle_client::roster::Roster;
use wattle_formats::hash::Hash;
use wattle_words::terminal::paragraph;
use wattle_words::text::one_line;

use super::status;
use crate::shared::client::addresses;
use crate::shared::client::park::{Park, TENANT_KEY};
use crate::shared::client::trust::GENESIS_FILE;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;
use invitation::Link;

#[derive(Debug, Serialize)]
struct LoginSummary<'a> {
    park: Hash,
    name: &'a str,
    display_name: Option<String>,
    urls: &'a [String],
}

#[derive(Debug, Default, clap::Args)]
pub(crate) struct LoginArgs {
    /// An invitation's link, or node addresses that are tried in order
    #[arg(value_name = "URL", required = true)]
    pub(crate) addresses: Vec<String>,
    /// Protect the new key with a passphrase [default: with --passphrase-file, or if the old key
    /// has one]
    #[arg(long)]
    pub(crate) encrypt: bool,
    /// Store the new key unencrypted in any case
    #[arg(long, conflicts_with = "encrypt")]
    pub(crate) no_passphrase: bool,
}

impl LoginArgs {
    /// An invited key has a phone's limits, and a phone keeps it without a passphrase too.
    fn is_encrypted(&self, settings: &Settings) -> Result<bool, Failure> {
        let was_encrypted = keyfile::is_encrypted(&settings.key_path(TENANT_KEY)?);
        let is_wanted = self.encrypt || settings.passphrase_file.is_some();
        Ok(!self.no_passphrase && (is_wanted || was_encrypted.unwrap_or(false)))
    }
}

pub(crate) fn run(
    args: &LoginArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let typed = &args.addresses;
    let link = typed
        .iter()
        .find_map(|text| Link::parse(text))
        .transpose()?;
    let urls = &Vec::from_iter(typed.iter().map(|text| invitation::node_of(text)))[..];
    let new = settings.with_urls(urls);
    // Only a pinned genesis shows that the saved addresses are those of the same park.
    let directory = settings.data_dir()?;
    let is_pinned = directory.join(GENESIS_FILE).exists();
    if let Some(link) = &link {
        link.check_park(&new)?;
    }

    let park = Park::open(&new)?;
    let summary = LoginSummary {
        park: park.genesis.park(),
        name: &park.genesis.body().name,
        display_name: park.client.park()?.display_name,
        urls,
    };
    new.save_login()?;
    if settings.urls()? != urls {
        let warning =
            tr!("warning: --url and WATTLE_URL override the saved address; unset them to use it");
        inform!("{warning}");
    }
    // A node that has just started may not know the others' addresses yet.
    let is_kept = is_pinned && park.client.url().starts_with("https:");
    let saved = if is_kept {
        Roster::read(directory)
    } else {
        Roster::default()
    };
    let roster = saved.updated(&park.client).unwrap_or(saved);
    if roster != Roster::default() {
        addresses::save(&roster, settings)?;
    }
    let name = one_line(summary.display_name.as_deref().unwrap_or(summary.name));
    let done = tr!(
        "Connected to {0}. Saved address: {1}",
        name,
        urls.join(", ")
    );
    let next = match (&link, status::key_file(settings)?) {
        (Some(link), _) => link.accept(!args.is_encrypted(settings)?, &park)?,
        (None, Some(_)) => tr!("next: wattle status"),
        (None, None) => {
            tr!("next: ask the park office for an invitation, and run: wattle login LINK")
        }
    };
    output.print(&summary, |writer| {
        writeln!(writer, "{done}")?;
        paragraph(writer, &next)
    })
}
