//! `sudo wattle setup`. It normally continues as the user who typed it.
//!
//! It stays root's for a park that version 0.9.0 has moved to the packaged services, and for root's
//! own park. The office's directory then stays its user's, and those services run the node and the
//! ledger's backup.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use tr::tr;
use wattle_client::export::Backup;
use wattle_client::system;
use wattle_words::shown;

use super::answers::{NODE_FOLDER, Progress};
use super::args::SetupArgs;
use super::backup::Folder;
use super::{Setup, mirror, process, units};
use crate::operator::node::init::RECORD_FILE;
use crate::operator::node::join::directory;
use crate::operator::node::join::service::{self, SERVICE_DIR};
use crate::shared::client::trust::GENESIS_FILE;
use crate::shared::exports::backup::backups_in;
use crate::shared::files::folder::{self, SETUP_FILE};
use crate::shared::files::settings::Settings;
use crate::shared::machines::node_config::CONFIG_FILE;
use crate::shared::terminal::failure::{Exit, Failure};

/// Where the packaged backup writes by default.
pub(super) const SERVICE_BACKUP: &str = "/var/backups/wattle";
const ENVIRONMENT_FILE: &str = "/etc/wattle/wattled.env";
const BACKUP_VARIABLE: &str = "WATTLE_BACKUP_DIR=";
/// How long the packaged backup may take to catch up.
const ROUND_MAX: Duration = Duration::from_secs(60);

/// The office's directory. `sudo` changes the default one to root's, which counts only if an
/// earlier version has made a park there.
pub(super) fn office_directory(args: &SetupArgs, settings: &Settings) -> Result<PathBuf, Failure> {
    let given = settings.data_dir()?;
    let given = std::path::absolute(given).map_err(|it| Failure::file("read", given, &it))?;
    let default = system::data_home(|name| std::env::var_os(name)).map(|it| it.join("wattle"));
    let is_unused = default.as_ref() == Some(&given) && !given.join(SETUP_FILE).exists();
    let Some(home) = system::sudo_data_home().filter(|_| is_unused) else {
        return Ok(given);
    };

    let users = home.join("wattle");
    match Progress::read(&users)? {
        Some(progress) if args.service || progress.is_service || units::serve(&users) => Ok(users),
        Some(_) => Err(Failure::usage(
            tr!("the park in {} is not the service", shown::path(&users)),
            tr!("leave out sudo, add --service, or choose another --data-dir"),
        )),
        None => Ok(if args.service { users } else { given }),
    }
}

/// Repeats the command as the user who typed `sudo`, so that no file of the park becomes root's.
/// Returns only if that is not wanted, or fails.
pub(super) fn continue_as_user(args: &SetupArgs, office: &Path) -> Result<(), Failure> {
    let Some(user) = system::sudo_user() else {
        return Ok(());
    };
    let owner = |path: &Path| {
        let nearest = path.ancestors().find_map(|part| fs::metadata(part).ok());
        system::owner_of(&nearest?)
    };
    // The packaged service's backup is closed to the user.
    let restored = args
        .restore
        .as_deref()
        .map(std::path::absolute)
        .transpose()?;
    let is_users =
        owner(office) == Some(user) && restored.is_none_or(|from| owner(&from) == Some(user));
    let is_packaged = Progress::read(office)?.is_some_and(|saved| saved.is_service);
    if !is_users || is_packaged || !(args.service || units::serve(office)) {
        return Ok(());
    }

    let mut command = Command::new("sudo");
    command.args([
        "--preserve-env",
        "--set-home",
        "--user",
        &format!("#{user}"),
        "--",
    ]);
    command
        .arg(std::env::current_exe()?)
        .args(std::env::args_os().skip(1));
    let error = system::replace_process(&mut command);
    Err(Failure::of(Exit::Failure, &error, tr!("omit {}", "sudo")))
}

/// Whether `--service` moves the node to the packaged service, instead of running it in place.
pub(super) fn moves_node(office: &Path) -> bool {
    let packaged = Path::new(SERVICE_DIR);
    system::current_user() == Some(0)
        && service::is_packaged(packaged)
        && packaged.is_dir()
        && !units::serve(office)
}

/// Creates a directory and its parents for the owner of the nearest one that exists.
pub(super) fn create_directory(path: &Path) -> Result<(), Failure> {
    let Some(parent) = path.parent().filter(|_| !path.is_dir()) else {
        return Ok(());
    };
    create_directory(parent)?;
    folder::create(path)?;
    if system::sudo_data_home().is_none() {
        return Ok(());
    }
    system::copy_owner(parent, path).map_err(|it| Failure::file("change the owner of", path, &it))
}

/// Keeps a directory usable without `sudo`.
pub(super) fn return_files(path: &Path) -> Result<(), Failure> {
    let returned = system::return_root_files(path, &[NODE_FOLDER]);
    returned.map_err(|error| Failure::file("change the owner of", path, &error))
}

impl Setup<'_> {
    /// Hands the office's own node to the service, which is how a restored one gets there too.
    pub(super) fn move_node_to_service(&self) -> Result<(), Failure> {
        let own = self.office.join(NODE_FOLDER);
        if !self.progress.is_service || !own.join(RECORD_FILE).exists() {
            return Ok(());
        }
        let has_same =
            |name: &str| fs::read(own.join(name)).ok() == fs::read(self.node.join(name)).ok();
        if self.node.join(RECORD_FILE).exists() && !has_same(RECORD_FILE) {
            if self.progress.restored_until_ms.is_none() || !has_same(GENESIS_FILE) {
                let what = tr!("{} holds another node", shown::path(&self.node));
                return Err(Failure::usage(what, tr!("omit {}", "--service")));
            }
            service::stop(&self.node_settings())?;
            directory::retire(&self.node_settings())?;
        }

        self.stop_keeper()?;
        process::stop(&self.node_settings().in_directory(&own))?;
        self.save()?;

        // The service does not start without its configuration, so that comes last.
        if !self.node.join(CONFIG_FILE).exists() {
            let mut names = Vec::from_iter(mirror::names(&own)?);
            names.sort_by_key(|it| it == CONFIG_FILE);
            for name in &names {
                let to = self.node.join(name);
                copy(&own.join(name), &to).map_err(|error| Failure::file("write", &to, &error))?;
            }
        }
        self.node_settings().return_files_to_owner()?;
        folder::remove(&own)
    }

    /// Points the packaged backup at the folder, and waits until it has saved the present ledger.
    pub(super) fn back_up_by_service(&self, folder: &Folder) -> Result<(), Failure> {
        let unsaved = || {
            let what = tr!(
                "the service has not saved the ledger in {}",
                shown::path(&folder.path)
            );
            let next = tr!(
                "choose a new directory that the service's user can reach, outside any home \
                 directory: sudo wattle setup --backup DIR"
            );
            Failure::new(Exit::Failure, what, next)
        };
        // The service keeps its present directory, rather than get one that it cannot enter.
        if self.is_closed_to_service(&folder.path) {
            return Err(unsaved());
        }
        let status = process::status(&self.node_settings()).ok_or_else(unsaved)?;
        let earlier = set_service_backup(&folder.path)?;
        service::systemctl("restart", "wattle-backup")?;

        let is_current = |it: &Backup| it.origin == status.origin && it.entries >= status.tree_size;
        let began = Instant::now();
        while !backups_in(&folder.path).iter().any(is_current) {
            if began.elapsed() > ROUND_MAX {
                write_environment(&earlier)?;
                service::systemctl("restart", "wattle-backup")?;
                return Err(unsaved());
            }
            std::thread::sleep(process::POLL);
        }
        Ok(())
    }

    /// Whether a directory on the way is private to another user.
    fn is_closed_to_service(&self, path: &Path) -> bool {
        let user = fs::metadata(&self.node)
            .ok()
            .and_then(|it| system::owner_of(&it));
        let mut way = path.ancestors().filter_map(|it| fs::metadata(it).ok());
        way.any(|it| system::shared_mode(&it).is_none() && system::owner_of(&it) != user)
    }
}

/// Returns the file's earlier text.
fn set_service_backup(path: &Path) -> Result<String, Failure> {
    let escaped = path
        .display()
        .to_string()
        .replace('\\', "\\\\")
        .replace('"', "\\\"");
    let setting = format!("{BACKUP_VARIABLE}\"{escaped}\"");

    let file = Path::new(ENVIRONMENT_FILE);
    let earlier = if file.exists() {
        folder::read_text(file)?
    } else {
        String::new()
    };
    let others = earlier
        .lines()
        .filter(|it| !it.starts_with(BACKUP_VARIABLE));
    let text = String::from_iter(others.chain([&*setting]).flat_map(|it| [it, "\n"]));
    if text != earlier {
        write_environment(&text)?;
    }
    Ok(earlier)
}

fn write_environment(text: &str) -> Result<(), Failure> {
    let file = Path::new(ENVIRONMENT_FILE);
    fs::write(file, text).map_err(|error| Failure::file("write", file, &error))
}

/// Durably copies a file or a directory.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    if from.is_dir() {
        wattle_client::durable::create_folder(to)?;
        for entry in fs::read_dir(from)? {
            let name = entry?.file_name();
            copy(&from.join(&name), &to.join(&name))?;
        }
    } else {
        fs::copy(from, to)?;
        File::options().write(true).open(to)?.sync_all()?;
    }
    system::sync_parent(to)
}
