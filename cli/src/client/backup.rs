//! `wattle backup`: an incremental, verified export, plus the entries that are not sealed yet.

mod destination;
mod full;
mod position;
mod quick;
pub(crate) mod source;

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use clap::Args as ClapArgs;
use tr::tr;
use wattle_client::api::BackupReport;
use wattle_client::{Credentials, export, local};
use wattle_formats::keys::SigningKey;

use crate::client::failure::{Exit, Failure};
use crate::client::node_config::{CONFIG_FILE, NodeConfig};
use crate::client::output::Output;
use crate::client::park::{NODE_KEY, Park, REGISTRAR_KEY, REGULATOR_KEY, TREASURER_KEY};
use crate::client::settings::Settings;
use destination::Destination;
use quick::Follower;

const FOLLOW_PAUSE: Duration = Duration::from_secs(20);
/// How often a continuous backup replays what it has copied.
const FULL_ROUND_PERIOD: Duration = Duration::from_secs(24 * 3_600);
const REPORT_TIMEOUT: Duration = Duration::from_secs(3);

/// `wattle backup`.
#[derive(Debug, ClapArgs)]
pub(crate) struct BackupArgs {
    /// Backup directory, which is created or extended
    #[arg(long, value_name = "DIR")]
    pub(crate) out: PathBuf,
    /// Keep running, and save new entries every 20 seconds
    #[arg(long)]
    pub(crate) follow: bool,
    /// Store new entries uncompressed, so that any C2SP client can read the directory
    #[arg(long)]
    pub(crate) uncompressed: bool,
    /// Run one full round for a continuous backup, which starts this itself
    #[arg(long, hide = true, conflicts_with = "follow")]
    pub(crate) full_round: bool,
}

struct Round<'a> {
    args: &'a BackupArgs,
    park: Park<'a>,
    key: SigningKey,
    destination: Destination,
}

pub(crate) fn run(
    args: &BackupArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let settings = &for_own_node(settings)?;
    if !args.follow {
        let round = Round::open(args, settings)?;
        let saved = round.save()?;
        if !args.full_round {
            round.copy_records()?;
            round.report(None)?;
        }
        return saved.print(output);
    }
    let mut follower = None;
    let mut problem = None;
    loop {
        let result = Round::open(args, settings).and_then(|round| {
            let result = round.follow(&mut follower);
            round.report(result.as_ref().err())?;
            result
        });
        match result {
            Ok(()) => problem = None,
            // A conflicting ledger or a damaged copy needs a person.
            Err(Failure::Described(told)) if told.exit == Exit::Verification => {
                return Err(Failure::Described(told));
            }
            Err(failure) => {
                let text = failure.to_string();
                if problem.replace(text.clone()).as_ref() != Some(&text) {
                    eprint!("{text}");
                }
            }
        }
        std::thread::sleep(FOLLOW_PAUSE);
    }
}

/// In a node's directory, that node and its passphrase file are the defaults.
fn for_own_node(settings: &Settings) -> Result<Settings, Failure> {
    let data = settings.data_dir()?;
    if settings.urls().is_ok() || !data.join(CONFIG_FILE).exists() {
        return Ok(settings.clone());
    }
    let config = NodeConfig::read(data)?;
    let mut own = settings.with_urls(&[config.local_url(data)]);
    let passphrase_file = config.passphrase_file.map(|file| data.join(file));
    own.passphrase_file = own.passphrase_file.or(passphrase_file);
    Ok(own)
}

impl<'a> Round<'a> {
    fn open(args: &'a BackupArgs, settings: &'a Settings) -> Result<Round<'a>, Failure> {
        let park = Park::open(settings)?;
        let key = park.first_key(&[
            REGULATOR_KEY,
            REGISTRAR_KEY,
            TREASURER_KEY,
            NODE_KEY,
            REGULATOR_KEY,
        ])?;
        let destination = Destination::choose(&args.out, args.follow, &key.public(), &park)?;
        Ok(Round {
            args,
            park,
            key,
            destination,
        })
    }

    fn out(&self) -> &Path {
        &self.destination.directory
    }

    fn options(&self) -> export::Options {
        let mut options = export::Options::default();
        options.compresses = !self.args.uncompressed;
        options.replaces_checkpoint = true;
        options
    }

    fn save(&self) -> Result<full::BackupSummary<'_>, Failure> {
        full::save(
            self.out(),
            self.options(),
            &self.park.private_client(self.key.clone()),
            &self.park,
        )
    }

    /// Copies what is new. Anything unusual is left to a full round, which names the cause.
    fn follow(&self, follower: &mut Option<(Follower, Instant)>) -> Result<(), Failure> {
        // A new park has nothing to copy until its first checkpoint.
        if self.park.status.sealed.is_none() && !self.out().join("checkpoint").exists() {
            return Ok(());
        }
        self.destination.check_present()?;
        let client = self.park.private_client(self.key.clone());
        *follower = follower
            .take()
            .filter(|(_, since)| since.elapsed() < FULL_ROUND_PERIOD)
            .and_then(|(it, since)| {
                Some((it.advance(&client, self.options(), &self.park)?, since))
            });
        if follower.is_none() {
            if self.save_in_child().is_none() {
                self.save()?;
            }
            self.destination.remember()?;
            *follower =
                Follower::after_full_round(self.out(), &self.park)?.zip(Some(Instant::now()));
        }
        self.copy_records()
    }

    /// A replay holds the park's whole state, and only the end of a process returns that memory.
    fn save_in_child(&self) -> Option<()> {
        let settings = self.park.settings;
        let mut command = Command::new(std::env::current_exe().ok()?);
        command.args([
            "backup",
            "--full-round",
            "--no-input",
            "--url",
            self.park.client.url(),
        ]);
        command.args(self.args.uncompressed.then_some("--uncompressed"));
        let paths = [
            ("--out", Some(self.out())),
            ("--data-dir", settings.data_dir().ok()),
            ("--key", settings.key.as_deref()),
            ("--passphrase-file", settings.passphrase_file.as_deref()),
            ("--ca", settings.ca.as_deref()),
        ];
        for (flag, path) in paths {
            command.args(path.into_iter().flat_map(|path| [flag.as_ref(), path]));
        }
        let command = command.stdout(Stdio::null()).stderr(Stdio::null());
        (settings.proxy.is_none() && command.status().ok()?.success()).then_some(())
    }

    fn copy_records(&self) -> Result<(), Failure> {
        let records = self.out().join(local::BACKUP_FOLDER);
        local::copy_records(self.park.settings.data_dir()?, &records)
            .map_err(|error| Failure::file("write", &records, &error))
    }

    fn report(&self, failure: Option<&Failure>) -> Result<(), Failure> {
        let settings = self.park.settings;
        let mut report = BackupReport::default();
        if failure.is_none() && !self.out().join("checkpoint").exists() {
            return Ok(());
        }
        report.destination = std::path::absolute(self.out())?.display().to_string();
        report.is_continuous = self.args.follow;
        report.error = failure.map(|failure| match failure {
            Failure::Described(told) if told.exit == Exit::Verification => (
                told.chain.join(": "),
                tr!("keep that directory, and restart the backup with a new one"),
            ),
            Failure::Described(told) => (told.chain.join(": "), told.next.clone()),
            other => (other.to_string(), tr!("try again")),
        });
        for url in settings.urls()?.chunks(1) {
            let credentials = Credentials {
                park: self.park.genesis.park(),
                key: self.key.clone(),
            };
            let client = settings
                .client_of(url)?
                .with_credentials(credentials)
                .with_timeout(REPORT_TIMEOUT);
            // A node that is down does not make the backup any less complete.
            let Ok(status) = client.status() else {
                continue;
            };
            report.is_on_node = self.destination.node == Some(status.node.0);
            report.is_on_own_disk = report.is_on_node && self.destination.is_on_own_disk();
            let _ = client.report_backup_round(&report);
        }
        Ok(())
    }
}
