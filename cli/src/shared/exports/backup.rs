//! `wattle backup`: an incremental, verified export, plus the entries that are not sealed yet.

mod destination;
mod full;
mod generations;
mod position;
mod quick;
pub(crate) mod source;

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use clap::Args as ClapArgs;
use tr::tr;
use wattle_client::api::{BackupReport, Status};
use wattle_client::{export, local};
use wattle_formats::keys::SigningKey;

use crate::shared::client::park::{NODE_KEY, Park, REGISTRAR_KEY, REGULATOR_KEY, TREASURER_KEY};
use crate::shared::files::settings::Settings;
use crate::shared::machines::node_config::{CONFIG_FILE, NodeConfig};
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;
use destination::Destination;
pub(crate) use destination::{backups_in, forget_destinations};
use quick::Follower;

pub(crate) const FOLLOW_PAUSE: Duration = Duration::from_secs(20);
/// How often a continuous backup replays what it has copied.
const FULL_ROUND_PERIOD: Duration = Duration::from_secs(24 * 3_600);
const REPORT_TIMEOUT: Duration = Duration::from_secs(3);

/// `wattle backup`.
#[derive(Debug, Clone, ClapArgs)]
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

/// A continuous backup between its rounds.
pub(crate) struct Continuous {
    args: BackupArgs,
    settings: Settings,
    follower: Option<(Follower, Instant)>,
    /// The failure of the last round, once it is logged.
    problem: Option<String>,
}

/// Saves the ledger's new entries.
pub(crate) type Save<'a> = &'a mut dyn FnMut() -> Result<(), Failure>;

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
    if !args.follow {
        let settings = &for_own_node(settings)?;
        let round = Round::open(args, settings)?;
        let saved = round.save()?;
        if !args.full_round {
            round.copy_records()?;
            round.report(None)?;
        }
        return saved.print(output);
    }

    let mut backup = Continuous::with(args.clone(), settings)?;
    loop {
        match backup.round(|_, save| save()) {
            // A conflicting ledger or a damaged copy needs a person.
            Err(Failure::Described(told)) if told.exit == Exit::Verification => {
                return Err(Failure::Described(told));
            }
            result => backup.log(&result),
        }
        std::thread::sleep(FOLLOW_PAUSE);
    }
}

impl Continuous {
    /// What `wattle backup --follow --out` does with this directory.
    pub(crate) fn new(out: &Path, settings: &Settings) -> Result<Continuous, Failure> {
        let args = BackupArgs {
            out: out.to_owned(),
            follow: true,
            uncompressed: false,
            full_round: false,
        };
        Continuous::with(args, settings)
    }

    fn with(args: BackupArgs, settings: &Settings) -> Result<Continuous, Failure> {
        Ok(Continuous {
            args,
            settings: for_own_node(settings)?,
            follower: None,
            problem: None,
        })
    }

    /// Runs one round, and reports its result to the nodes. `work` may do more than save.
    pub(crate) fn round(
        &mut self,
        work: impl FnOnce(&Status, Save<'_>) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let round = Round::open(&self.args, &self.settings)?;
        let result = work(&round.park.status, &mut || round.follow(&mut self.follower));
        round.report(result.as_ref().err())?;
        result
    }

    /// Prints a round's failure, unless the previous round had the same.
    pub(crate) fn log(&mut self, result: &Result<(), Failure>) {
        let problem = result.as_ref().err().map(Failure::to_string);
        if problem != self.problem {
            eprint!("{}", problem.as_deref().unwrap_or_default());
        }
        self.problem = problem;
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
        export::Options {
            compresses: !self.args.uncompressed,
            replaces_checkpoint: true,
            ..export::Options::default()
        }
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
        self.copy_records()?;

        let _lock = full::lock(self.out(), self.park.settings.data_dir()?)?;
        generations::keep(self.out())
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
            let credentials = self.park.credentials(self.key.clone());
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
