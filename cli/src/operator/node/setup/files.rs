//! Creates the park with `wattle park init`, and gives its node the files that a joining one gets.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use tr::tr;
use wattle_client::api::NodeAddress;
use wattle_client::roster;
use wattle_defaults::province::Province;
use wattle_formats::hex;
use wattle_words::{display_name, shown};

use super::{Setup, Step};
use crate::operator::node::args::NodeInitArgs;
use crate::operator::node::init::RECORD_FILE;
use crate::operator::node::join::directory;
use crate::shared::client::trust::GENESIS_FILE;
use crate::shared::files::folder;
use crate::shared::machines::authority::{Authority, NODE_DAYS, certificate_file};
use crate::shared::machines::node_config::CONFIG_FILE;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::messages;

/// Holds a new park's files until all of them exist.
const STAGING: &str = "founding";

impl Setup<'_> {
    /// Creates the park, unless it exists. Returns whether its node's certificate is new.
    pub(super) fn found(&self) -> Result<bool, Failure> {
        let staging = self.office.join(STAGING);
        let is_staged = staging.join(GENESIS_FILE).exists();
        if self.office.join(GENESIS_FILE).exists() {
            folder::remove(&staging)?;
            return self.check_node().map(|()| false);
        }

        if !is_staged {
            // Keys that an interrupted run left there have signed nothing.
            folder::remove(&staging)?;
            folder::must_be_new(&self.node, &[CONFIG_FILE])?;
            directory::record(&self.node_args(), &self.node_settings())?;
            self.init_park(&staging)?;
        }
        move_files(&staging, &self.office)?;
        Ok(!is_staged)
    }

    fn node_args(&self) -> NodeInitArgs {
        self.address.node(self.progress.node)
    }

    fn init_park(&self, staging: &Path) -> Result<(), Failure> {
        let park = &self.progress.park;
        let step = Step::Found {
            node: self.node.join(RECORD_FILE),
            signed_name: signed_name(&park.name),
            display_name: park.name.clone(),
            province: Province::named(&park.province).ok(),
            first: park.first_interval(),
            feed_in: park.feed_in,
            is_practice: park.is_practice(),
        };
        let settings = self.settings().in_directory(staging);
        self.take_with(step, &settings).map(drop)
    }

    /// A node that has lost its keys must be restored, and not made again.
    fn check_node(&self) -> Result<(), Failure> {
        if self.progress.is_service && self.node.join(RECORD_FILE).try_exists().is_err() {
            let what = tr!("the packaged service runs this park, and only root can manage it");
            return Err(Failure::new(Exit::Failure, what, "sudo wattle setup"));
        }

        let own = folder::read(&self.office.join(GENESIS_FILE))?;
        let is_foreign = fs::read(self.node.join(GENESIS_FILE)).is_ok_and(|it| it != own);
        if self.node.join(RECORD_FILE).exists() && !is_foreign {
            return Ok(());
        }

        let backup = self.progress.backup.as_ref();
        let backup = backup.map_or_else(|| "DIR".to_owned(), shown::path);
        let next = if self.progress.is_service {
            tr!("restore the park: sudo wattle setup --restore {}", backup)
        } else {
            tr!("restore the park: wattle setup --restore {}", backup)
        };
        let what = tr!("this park's node is not in {}", shown::path(&self.node));
        Err(Failure::new(Exit::Failure, what, next))
    }

    /// Configures the stopped node for its address. It gets a certificate only if others reach it.
    pub(super) fn install(&mut self, has_new_certificate: bool) -> Result<(), Failure> {
        if self.address.host.is_some() && !has_new_certificate {
            self.certify()?;
        }
        self.progress.is_moving = true;
        self.save()?;

        let address = &self.address;
        let node_settings = self.node_settings();
        let certificate = certificate_file(self.progress.node);
        let mut names = vec!["network.key", display_name::FILE, GENESIS_FILE];

        if let Some([api, p2p]) = address.published() {
            names.push(&certificate);
            let stated = NodeAddress::new(self.progress.node, Some(api), Some(p2p));
            roster::state_address(&self.node, &stated)
                .map_err(|error| Failure::file("write", &self.node, &error))?;
        }

        let had_certificate = self.node.join(&certificate).exists();
        let files = read_files(&self.office, &names)?;
        directory::install(&files, self.node_args(), &node_settings)?;

        let config = self.node.join(CONFIG_FILE);
        let was_open = (self.progress.installed.as_ref()).is_some_and(|it| it.host.is_some());
        match address.host {
            Some(_) if !had_certificate => allow_http(&config, false),
            None if had_certificate || was_open => {
                allow_http(&config, true)?;
                folder::remove(&self.node.join(certificate))
            }
            _ => Ok(()),
        }
    }

    fn certify(&self) -> Result<(), Failure> {
        let record = directory::record(&self.node_args(), &self.node_settings())?;
        let request = record.request()?.expect("a new record has a request");
        messages::suppressed(|| {
            let authority = Authority::load_or_create(&self.settings())?;
            authority
                .certify(&request, NODE_DAYS, &self.office)
                .map(drop)
        })
    }
}

/// A node that has served TLS needs this setting to start on loopback without a certificate.
fn allow_http(config: &Path, is_allowed: bool) -> Result<(), Failure> {
    let text = folder::read_lossy(config)?;
    let is_setting = |line: &str| line.split('=').next().map(str::trim) == Some("allow_http");
    let mut lines = Vec::from_iter(text.lines().filter(|line| !is_setting(line)));
    if is_allowed {
        let header = lines.iter().take_while(|line| line.starts_with('#'));
        lines.insert(header.count(), "allow_http = true");
    }
    folder::replace(config, format!("{}\n", lines.join("\n")).as_bytes())
}

/// Files of the office, in the form in which a joining machine receives them.
pub(super) fn read_files(
    office: &Path,
    names: &[&str],
) -> Result<BTreeMap<String, String>, Failure> {
    let mut files = BTreeMap::new();
    for name in names {
        let bytes = folder::read(&office.join(name))?;
        files.insert((*name).to_owned(), hex::encode(&bytes));
    }
    Ok(files)
}

/// The name that verification reports show, if the park's name can be written in its alphabet.
fn signed_name(name: &str) -> Option<String> {
    let words = name.split(|it: char| !it.is_ascii_alphanumeric());
    let joined = Vec::from_iter(words.filter(|it| !it.is_empty())).join("-");
    (name.is_ascii() && (1..=40).contains(&joined.len())).then(|| joined.to_lowercase())
}

/// Moves the genesis last, so that its presence implies that of the other files.
fn move_files(staging: &Path, office: &Path) -> Result<(), Failure> {
    let unreadable = |error| Failure::file("read", staging, &error);
    let mut names = Vec::new();
    for entry in fs::read_dir(staging).map_err(unreadable)? {
        names.push(
            entry
                .map_err(unreadable)?
                .file_name()
                .to_string_lossy()
                .into_owned(),
        );
    }
    names.sort_by_key(|it| it == GENESIS_FILE);

    folder::must_be_new(office, &Vec::from_iter(names.iter().map(String::as_str)))?;
    for name in &names {
        folder::rename(&staging.join(name), &office.join(name))?;
    }
    let marker = office.join(GENESIS_FILE);
    wattle_client::system::sync_parent(&marker)
        .map_err(|error| Failure::file("write", &marker, &error))?;
    folder::remove(staging)
}
