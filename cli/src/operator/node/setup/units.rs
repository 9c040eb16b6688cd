//! The systemd units that run the office's node and its backup in place, as the office's user.
//!
//! Only installing and starting them needs root, so setup calls `sudo` for those steps alone.

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use tr::tr;
use wattle_client::system;
use wattle_words::shown;

use super::Setup;
use crate::operator::node::join::service;
use crate::shared::files::folder;
use crate::shared::files::settings::{SETUP_FILE, Settings};
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::question;

const DIRECTORY: &str = "/etc/systemd/system";
pub(super) const NODE: &str = "wattle-park.service";
pub(super) const BACKUP: &str = "wattle-park-backup.service";
const TEMPLATES: [(&str, &str); 2] = [
    (NODE, include_str!("units/node.service")),
    (BACKUP, include_str!("units/backup.service")),
];
/// An older systemd would ignore the settings that hide the office's keys from the node.
const SYSTEMD_VERSION_MIN: u32 = 239;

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

impl Setup<'_> {
    /// Installs and enables the units, unless they are current, and then stops what ran before.
    pub(super) fn install_units(&self) -> Result<(), Failure> {
        let mut sources = Vec::new();
        for (name, template) in TEMPLATES {
            let text = self.unit(template)?;
            if fs::read_to_string(Path::new(DIRECTORY).join(name))
                .ok()
                .as_ref()
                != Some(&text)
            {
                let source = self.office.join(name);
                folder::replace(&source, text.as_bytes())?;
                sources.push(source);
            }
        }

        let wanted = Path::new(DIRECTORY)
            .join("multi-user.target.wants")
            .join(NODE);
        if sources.is_empty() && wanted.exists() {
            return Ok(());
        }
        let installed = self.install_as_root(&sources);
        sources
            .iter()
            .try_for_each(|source| folder::remove(source))?;
        installed?;

        // The park must also return from a power cut in the next seconds.
        for (name, _) in TEMPLATES {
            let path = Path::new(DIRECTORY).join(name);
            // Where systemd runs, this syncs a file just as well.
            system::sync_directory(&path).map_err(|error| Failure::file("write", &path, &error))?;
        }
        let _ = system::sync_parent(&wanted);
        self.halt()
    }

    fn install_as_root(&self, sources: &[PathBuf]) -> Result<(), Failure> {
        if !sources.is_empty() {
            let mut words =
                Vec::from_iter(["install", "-m", "644", "-t", DIRECTORY].map(OsStr::new));
            words.extend(sources.iter().map(|source| source.as_os_str()));
            as_root(&words, self.given)?;
        }
        as_root(&["systemctl", "daemon-reload"], self.given)?;
        as_root(&["systemctl", "enable", "--quiet", NODE], self.given)
    }

    fn unit(&self, template: &str) -> Result<String, Failure> {
        let wattle = std::env::current_exe()?;
        let wattled = locate(&service::program());
        let office = fs::metadata(&self.office)?;
        let user = system::owner_of(&office).unwrap_or_default();

        // The backup has the office's encrypted keys. Its disk may be absent, or hidden already.
        let backup = self.progress.backup.as_deref().map(escaped).transpose()?;
        let backup = backup.map_or_else(String::new, |path| format!("\"-{path}\""));

        let mut text = template.replace("@USER@", &user.to_string());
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

fn as_root(words: &[impl AsRef<OsStr>], settings: &Settings) -> Result<(), Failure> {
    let mut all = Vec::from_iter(words.iter().map(AsRef::as_ref));
    if system::current_user() != Some(0) {
        let can_ask = question::has_terminal(settings);
        let sudo = ["sudo", if can_ask { "--" } else { "--non-interactive" }];
        all.splice(..0, sudo.map(OsStr::new));
    }

    let status = Command::new(all[0]).args(&all[1..]).status();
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
    fn unit_takes_a_path_only_if_no_setting_would_misread_it() {
        let path = escaped(Path::new("/home/王伟/100% solar"));
        assert_eq!(path.ok().as_deref(), Some("/home/王伟/100%% solar"));

        for path in ["/a\"b", "/a:b", "/a\nUser=root", "/$HOME", "/a\\b"] {
            assert!(escaped(Path::new(path)).is_err(), "{path}");
        }
    }
}
