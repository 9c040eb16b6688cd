//! The systemd units that run the office's node and its backup in place, as the office's user.
//!
//! Only installing and starting them needs root, so setup calls `sudo` for those steps alone.

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use tr::tr;
use wattle_client::clock::wall_ms;
use wattle_client::system;
use wattle_words::shown;

use super::Setup;
use super::process::FATAL_PREFIX;
use crate::operator::node::join::service;
use crate::shared::changes::review::warn;
use crate::shared::files::folder::{self, SETUP_FILE};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::question;

const DIRECTORY: &str = "/etc/systemd/system";
const NODE: &str = "wattle-park.service";
pub(super) const BACKUP: &str = "wattle-park-backup.service";
const TEMPLATES: [(&str, &str); 2] = [
    (NODE, include_str!("units/node.service")),
    (BACKUP, include_str!("units/backup.service")),
];
/// An older systemd would ignore the settings that hide the office's keys from the node.
const SYSTEMD_VERSION_MIN: u32 = 239;
/// UOS and deepin keep the home directories on this partition, and mount them again at `/home`.
const DATA_PARTITION: &str = "/data";
/// Where a desktop session mounts its user's disks.
const SESSION_MOUNTS: [&str; 2] = ["/media", "/run/media"];
/// The pause after asking systemd about a unit that does not answer yet.
const UNIT_POLL: Duration = Duration::from_millis(500);

/// The text of each unit before this command changed it, in the order of the templates.
pub(super) struct EarlierUnits {
    texts: [Option<String>; 2],
    was_enabled: bool,
}

/// The node's unit, which this command has started.
pub(super) struct StartedUnit {
    /// When that was, in seconds since 1970.
    since_s: u64,
}

/// Whether the units are installed for this data directory.
pub(super) fn serve(office: &Path) -> bool {
    let resolved = |path: &Path| path.canonicalize().ok();
    served_office().is_some_and(|served| resolved(&served) == resolved(office) && office.exists())
}

/// The data directory that the backup's unit names.
fn served_office() -> Option<PathBuf> {
    let text = fs::read_to_string(Path::new(DIRECTORY).join(BACKUP)).ok()?;
    let (_, rest) = text.split_once("--data-dir \"")?;
    Some(rest.split('"').next()?.replace("%%", "%").into())
}

/// Fails unless this computer can run the units for this data directory.
pub(super) fn check(office: &Path) -> Result<(), Failure> {
    let version = || {
        let output = Command::new("systemctl").arg("--version").output().ok()?;
        let text = String::from_utf8(output.stdout).ok()?;
        text.split_whitespace().nth(1)?.parse::<u32>().ok()
    };
    if !service::has_systemd() || version() < Some(SYSTEMD_VERSION_MIN) {
        return Err(Failure::new(
            Exit::Failure,
            tr!("the service needs systemd {} or newer", SYSTEMD_VERSION_MIN),
            tr!("omit {}", "--service"),
        ));
    }

    let other = served_office().filter(|other| !serve(office) && is_in_use(other));
    other.map_or(Ok(()), |other| {
        Err(Failure::new(
            Exit::Failure,
            tr!(
                "the service already runs the park in {}",
                shown::path(other)
            ),
            tr!("omit {}", "--service"),
        ))
    })
}

/// Another user's directory may be unreadable.
fn is_in_use(office: &Path) -> bool {
    office.join(SETUP_FILE).try_exists().unwrap_or(true)
}

/// Starts a unit, and those that it wants.
pub(super) fn start(unit: &str, settings: &Settings) -> Result<(), Failure> {
    as_root(&["systemctl", "start", unit], settings)
}

impl StartedUnit {
    pub(super) fn start(settings: &Settings) -> Result<StartedUnit, Failure> {
        let unit = StartedUnit {
            since_s: wall_ms() / 1_000,
        };
        let started = start(NODE, settings);
        started.map_err(|failure| unit.failure(settings).unwrap_or(failure))?;
        Ok(unit)
    }

    /// Fails with the journal's reason if the unit has ended, or waits for its restart.
    pub(super) fn check(&self, settings: &Settings) -> Result<(), Failure> {
        let mut command = Command::new("systemctl");
        let is_active = command.args(["is-active", "--quiet", NODE]).status();
        // The journal may lag behind the unit's state.
        std::thread::sleep(UNIT_POLL);
        if is_active.is_ok_and(|status| status.success()) {
            return Ok(());
        }

        let unexplained = || unit_failure(&tr!("the journal gives no reason"));
        Err(self.failure(settings).unwrap_or_else(unexplained))
    }

    fn failure(&self, settings: &Settings) -> Option<Failure> {
        let since = format!("--since=@{}", self.since_s);
        let words = ["journalctl", "--quiet", "--output=cat", &since, "-u", NODE];
        let mut command = root_command(&words, settings);
        let journal = command.stderr(Stdio::null()).output().ok()?.stdout;
        reason_in(&String::from_utf8_lossy(&journal)).map(unit_failure)
    }
}

/// The code with which the node's unit has last exited.
pub(super) fn exit_code() -> Option<i32> {
    let mut command = Command::new("systemctl");
    command.args(["show", "--value", "--property=ExecMainStatus", NODE]);
    let printed = command.stderr(Stdio::null()).output().ok()?.stdout;
    String::from_utf8_lossy(&printed).trim().parse().ok()
}

fn unit_failure(reason: &str) -> Failure {
    Failure::new(
        Exit::Failure,
        tr!("the service cannot start: {}", reason),
        tr!(
            "remove that cause, and run wattle setup --service again. To see more, run: sudo \
             journalctl -u wattle-park"
        ),
    )
}

/// The node's own error, or else systemd's. The lines after either only repeat that it has failed.
fn reason_in(journal: &str) -> Option<&str> {
    let last_with = |text| journal.lines().rfind(|line| line.contains(text));
    [FATAL_PREFIX, "Failed at step", "exited", "ailed"]
        .into_iter()
        .find_map(last_with)
}

fn installed_text(unit: &str) -> Option<String> {
    fs::read_to_string(Path::new(DIRECTORY).join(unit)).ok()
}

/// The link that starts the node's unit with the computer.
fn boot_link() -> PathBuf {
    let wanted = Path::new(DIRECTORY).join("multi-user.target.wants");
    wanted.join(NODE)
}

impl Setup<'_> {
    /// Installs and enables the units, and then stops what ran before. Returns what they have
    /// replaced, unless they were current.
    pub(super) fn install_units(&self) -> Result<Option<EarlierUnits>, Failure> {
        let [node, backup] = TEMPLATES.map(|(_, template)| self.unit(template));
        let texts = [Some(node?), Some(backup?)];
        let earlier = EarlierUnits {
            texts: TEMPLATES.map(|(name, _)| installed_text(name)),
            was_enabled: boot_link().exists(),
        };
        if earlier.texts == texts && earlier.was_enabled {
            return Ok(None);
        }

        let installed = self
            .write_units(&texts)
            .and_then(|()| as_root(&["systemctl", "enable", "--quiet", NODE], self.given));
        if let Err(failure) = installed {
            // Without root, nothing was written, and this changes nothing.
            let _ = self.write_units(&earlier.texts);
            return Err(failure);
        }

        // The park must also return from a power cut in the next seconds.
        let _ = system::sync_parent(&boot_link());
        self.halt().map(|()| Some(earlier))
    }

    /// Stops the units, and puts back what they have replaced.
    pub(super) fn undo_units(&self, earlier: &EarlierUnits) -> Result<(), Failure> {
        as_root(&["systemctl", "stop", NODE, BACKUP], self.given)?;
        if !earlier.was_enabled {
            as_root(&["systemctl", "disable", "--quiet", NODE], self.given)?;
        }
        self.write_units(&earlier.texts)
    }

    /// Gives each unit its text, and removes one that has none.
    fn write_units(&self, texts: &[Option<String>; 2]) -> Result<(), Failure> {
        let mut has_changed = false;
        for ((name, _), text) in TEMPLATES.into_iter().zip(texts) {
            if installed_text(name) != *text {
                self.write_unit(name, text.as_deref())?;
                has_changed = true;
            }
        }

        if has_changed {
            as_root(&["systemctl", "daemon-reload"], self.given)?;
        }
        Ok(())
    }

    fn write_unit(&self, name: &str, text: Option<&str>) -> Result<(), Failure> {
        let path = Path::new(DIRECTORY).join(name);
        let Some(text) = text else {
            return as_root(&[OsStr::new("rm"), path.as_os_str()], self.given);
        };

        let source = self.office.join(name);
        folder::replace(&source, text.as_bytes())?;
        let mut words = Vec::from_iter(["install", "-m", "644", "-t", DIRECTORY].map(OsStr::new));
        words.push(source.as_os_str());
        as_root(&words, self.given).and(folder::remove(&source))?;

        // Where systemd runs, this syncs a file just as well.
        system::sync_directory(&path).map_err(|error| Failure::file("write", &path, &error))
    }

    /// The service starts with the computer, but a desktop mounts a stick only at a login.
    pub(super) fn warn_of_unmounted_backup(&self) {
        let table = fs::read_to_string("/etc/fstab").unwrap_or_default();
        let backup = self.progress.backup.as_deref();
        if let Some(backup) = backup.filter(|backup| needs_login(backup, &table)) {
            warn(&tr!(
                "after a restart, the backup in {} waits until you log in and its disk is \
                 mounted. To avoid that, add the disk to /etc/fstab",
                shown::path(backup)
            ));
        }
    }

    fn unit(&self, template: &str) -> Result<String, Failure> {
        let wattle = std::env::current_exe()?;
        let wattled = locate(&service::program());
        let office = fs::metadata(&self.office)?;
        let user = system::owner_of(&office).unwrap_or_default();

        // The backup has the office's encrypted keys. Its disk may be absent, or hidden already.
        let backup = self.progress.backup.as_deref().map(escaped).transpose()?;
        let backup = backup.map_or_else(String::new, |path| format!("\"-{path}\""));

        // An empty file system hides it, because the park itself may be stored there.
        let has_data = fs::symlink_metadata(DATA_PARTITION).is_ok_and(|data| data.is_dir());
        let data = has_data.then(|| format!(" {DATA_PARTITION}:ro"));

        let mut text = template.replace("@USER@", &user.to_string());
        text = text.replace("@DATA@", &data.unwrap_or_default());
        for (name, path) in [
            ("@WATTLE@", &wattle),
            ("@WATTLED@", &wattled),
            ("@NODE@", &self.node),
            ("@OFFICE@", &self.office),
        ] {
            let resolved = path.canonicalize();
            let resolved = resolved.map_err(|error| Failure::file("read", path, &error))?;
            text = text.replace(name, &escaped(&resolved)?);
        }
        Ok(text.replace("@BACKUP@", &backup))
    }
}

/// Whether a path is on a disk that a desktop has mounted, and that `/etc/fstab` does not list.
fn needs_login(path: &Path, table: &str) -> bool {
    let is_of_session = |path: &Path| SESSION_MOUNTS.iter().any(|top| path.starts_with(top));
    let rows = table
        .lines()
        .filter(|row| !row.trim_start().starts_with('#'));
    let mut listed = rows
        .filter_map(|row| row.split_whitespace().nth(1))
        .map(|point| PathBuf::from(point.replace("\\040", " ")));
    is_of_session(path) && !listed.any(|point| is_of_session(&point) && path.starts_with(point))
}

/// A unit has its own `PATH`.
fn locate(program: &Path) -> PathBuf {
    let search = std::env::var_os("PATH").unwrap_or_default();
    let mut candidates = std::env::split_paths(&search).map(|folder| folder.join(program));
    let found = candidates.find(|candidate| candidate.is_file());
    found.unwrap_or_else(|| program.to_owned())
}

/// A path for a unit file. Its settings differ in how they escape these signs, so none may occur.
fn escaped(path: &Path) -> Result<String, Failure> {
    let is_special = |sign: char| sign.is_control() || "\"'\\:$".contains(sign);
    match path.to_str().filter(|text| !text.contains(is_special)) {
        Some(text) => Ok(text.replace('%', "%%")),
        None => Err(Failure::usage(
            tr!("a service cannot use the path {}", shown::path(path)),
            tr!("choose one without quotes, backslashes, colons or $"),
        )),
    }
}

fn root_command(words: &[impl AsRef<OsStr>], settings: &Settings) -> Command {
    let mut all = Vec::from_iter(words.iter().map(AsRef::as_ref));
    if system::current_user() != Some(0) {
        let can_ask = question::has_terminal(settings);
        let sudo = ["sudo", if can_ask { "--" } else { "--non-interactive" }];
        all.splice(..0, sudo.map(OsStr::new));
    }

    let mut command = Command::new(all[0]);
    command.args(&all[1..]);
    command
}

fn as_root(words: &[impl AsRef<OsStr>], settings: &Settings) -> Result<(), Failure> {
    let status = root_command(words, settings).status();
    if status.is_ok_and(|status| status.success()) {
        return Ok(());
    }
    let typed = Vec::from_iter(words.iter().map(|word| word.as_ref().to_string_lossy()));
    Err(Failure::new(
        Exit::Failure,
        tr!("`{}` failed as root", typed.join(" ")),
        tr!(
            "repeat this command in a terminal, as a user who may use sudo, and check: journalctl \
             -u wattle-park"
        ),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reason_is_the_line_that_names_the_cause() {
        let step = "wattle-park.service: Failed at step EXEC spawning /w: Permission denied";
        let end = "wattle-park.service: Main process exited, code=exited, status=203/EXEC\n\
                   wattle-park.service: Failed with result 'exit-code'.";
        assert_eq!(reason_in(&format!("Started.\n{step}\n{end}")), Some(step));

        let own = "wattled: cannot listen on 0.0.0.0:8080";
        assert_eq!(reason_in(&format!("{step}\n{own}\n{end}")), Some(own));
        assert_eq!(reason_in("Started."), None);
    }

    #[test]
    fn only_a_disk_that_the_desktop_mounts_needs_a_login() {
        let stick = Path::new("/media/wang/MY USB/wattle-backup");
        let root = "/dev/vda / ext4 defaults 0 1\n";
        let listed = "/dev/vdb /media/wang/MY\\040USB ext4 nofail 0 2";

        assert!(needs_login(stick, root));
        assert!(needs_login(stick, &format!("{root}#{listed}")));
        assert!(!needs_login(stick, &format!("{root}{listed}")));
        assert!(!needs_login(Path::new("/mnt/disk/wattle-backup"), root));
    }

    #[test]
    fn unit_takes_a_path_only_if_no_setting_would_misread_it() {
        let path = escaped(Path::new("/home/王伟/100% solar"));
        assert_eq!(path.ok().as_deref(), Some("/home/王伟/100%% solar"));

        for path in ["/a\"b", "/a:b", "/a\nUser=root", "/$HOME", "/a\\b"] {
            assert!(escaped(Path::new(path)).is_err(), "{path}");
        }
    }
}
