//! The process that keeps the backup folder current for as long as the node runs.
//!
//! It is detached from the terminal. If the park is to stop with the command, its input is a pipe
//! from that command, so that it can save a last round however the command ends. It then stops the
//! node too, if that answers that no other node has joined.

use std::fs::File;
use std::io::{self, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc;

use wattle_client::system;

use super::answers::Progress;
use super::backup::Rounds;
use super::process::{self, Node};
use super::{Setup, units};
use crate::shared::exports::backup::FOLLOW_PAUSE;
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;

/// Has the keeper's process ID, and is locked while it runs.
const LOCK_FILE: &str = "backup.lock";
/// The keeper's messages since its latest start.
const LOG_FILE: &str = "backup.log";

impl Setup<'_> {
    /// Starts a keeper, unless the node was running already and has one.
    pub(super) fn start_keeper(&mut self, node: &Node) -> Result<(), Failure> {
        let path = self.office.join(LOCK_FILE);
        if !node.is_own() && process::is_locked(&path) {
            return Ok(());
        }
        if units::serve(&self.office) {
            return units::start(units::BACKUP, self.given);
        }
        self.stop_keeper()?;

        let started = || {
            // The keeper inherits the lock as its output, so it holds it from its first moment.
            let mut lock = take_lock(&path)?;
            let mut command = self.keeper_command(node.is_attached)?;
            let keeper = command.stdout(lock.try_clone()?).spawn()?;
            writeln!(lock, "{}", keeper.id()).map(|()| keeper)
        };
        self.keeper = Some(started().map_err(|error| Failure::file("write", &path, &error))?);
        Ok(())
    }

    fn keeper_command(&self, is_attached: bool) -> io::Result<Command> {
        let mut command = Command::new(std::env::current_exe()?);
        command.args(["setup", "--keep-backup", "--no-input", "--data-dir"]);
        command.arg(&self.office);
        if is_attached {
            command.stdin(Stdio::piped());
        } else {
            command.arg("--background").stdin(Stdio::null());
        }

        for name in ["WATTLE_CA", "WATTLE_PASSPHRASE_FILE", "WATTLE_PROXY"] {
            command.env_remove(name);
        }
        system::detach(command.stderr(File::create(self.office.join(LOG_FILE))?));
        Ok(command)
    }

    pub(super) fn stop_keeper(&self) -> Result<(), Failure> {
        let path = self.office.join(LOCK_FILE);
        let id = || folder::read_text(&path).ok()?.trim().parse().ok();
        process::end(&|| process::is_locked(&path), &id)
    }

    /// The keeper's own work. The command that started it runs the first round.
    pub(super) fn keep_backup(&mut self, is_attached: bool) -> Result<(), Failure> {
        // No command has handed its lock to the keeper that systemd starts.
        let is_unit = units::serve(&self.office);
        let _lock = is_unit.then(|| self.lock_as_keeper()).transpose()?;

        let (sender, closed) = mpsc::channel();
        if is_attached {
            let sender = sender.clone();
            let office = self.office.clone();
            std::thread::spawn(move || {
                let _ = io::copy(&mut io::stdin(), &mut io::sink());
                // With this lock, the next `wattle setup` waits until the node has stopped.
                sender.send(system::lock_directory(&office))
            });
        }

        let mut rounds: Option<Rounds> = None;
        let mut is_awaited = is_attached || is_unit;
        loop {
            let closing = closed.recv_timeout(FOLLOW_PAUSE).ok();
            match Progress::read(&self.office) {
                Ok(Some(progress)) => self.progress = progress,
                Ok(None) => return Ok(()),
                // The round reports the damaged file.
                Err(_) => {}
            }

            if let Err(failure) = self.check_mark() {
                return process::stop(&self.node_settings()).and(Err(failure));
            }
            if let Some(_lock) = closing {
                if !process::is_running(&self.node) || process::is_alone(&self.node_settings()) {
                    return self.shut_down();
                }
                is_awaited = false;
            }

            // A service comes back by itself.
            let is_needed = self.progress.is_service || process::is_running(&self.node);
            let Some(folder) = self.backup_folder().filter(|_| is_needed) else {
                if is_awaited {
                    continue;
                }
                return Ok(());
            };

            let kept = rounds.take().filter(|it| it.folder == folder);
            let rounds = rounds.insert(kept.map_or_else(|| self.rounds(folder), Ok)?);
            if !rounds.has_conflict {
                let result = self.round(rounds);
                rounds.ledger.log(&result);
            }
        }
    }

    fn lock_as_keeper(&self) -> Result<File, Failure> {
        let path = self.office.join(LOCK_FILE);
        let locked = take_lock(&path)
            .and_then(|mut lock| writeln!(lock, "{}", std::process::id()).map(|()| lock));
        locked.map_err(|error| Failure::file("write", &path, &error))
    }
}

/// Waits for the keeper's lock, and only then removes the ID of its last holder.
fn take_lock(path: &Path) -> io::Result<File> {
    let lock = File::options().create(true).append(true).open(path)?;
    lock.lock()?;
    lock.set_len(0).map(|()| lock)
}
