//! Running the command.

use std::ffi::OsStr;
use std::path::Path;
use std::process::{Command, Output, Stdio};

use crate::wording;

/// The exit code and output of a run.
#[derive(Debug)]
pub(crate) struct CommandOutput {
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl CommandOutput {
    /// Asserts the exit code, that the error has a next step, and that it contains `name`: a flag,
    /// path or other identifier. For sentences, use [`CommandOutput::assert_error_snapshot`].
    #[track_caller]
    pub(crate) fn failed(self, code: i32, name: &str) -> CommandOutput {
        assert_eq!(self.code, code, "{self:?}");
        assert!(self.stderr.starts_with("error: "), "{self:?}");
        assert!(self.stderr.contains(name), "no {name:?} in {self:?}");
        // clap's own errors end with a hint about --help instead.
        if !self.stderr.contains("'--help'") {
            assert!(self.stderr.contains("\n  next: "), "{self:?}");
        }
        assert!(!self.stderr.contains("panicked"), "{self:?}");
        self
    }

    /// Asserts the failure, and compares the error with its snapshot.
    #[track_caller]
    pub(crate) fn assert_error_snapshot(self, code: i32) -> CommandOutput {
        self.reported_with(code, "")
    }

    /// Like [`CommandOutput::assert_error_snapshot`], for an error that must contain `values`.
    #[track_caller]
    pub(crate) fn reported_with(self, code: i32, values: &str) -> CommandOutput {
        let ended = self.failed(code, "");
        wording::check_with(&ended.stderr, values);
        ended
    }

    /// Asserts the status of a verification check, named as in `--json`, and returns its line.
    #[track_caller]
    pub(crate) fn claim(&self, claim: &str, status: &str) -> &str {
        let start = format!("{claim} {status}");
        let line = self
            .stdout
            .lines()
            .find(|line| wording::unwrapped(line).starts_with(&start));
        line.unwrap_or_else(|| panic!("no {start:?} in {self:?}"))
    }

    /// Asserts that both streams carry the warning about `--trust`.
    #[track_caller]
    pub(crate) fn warned_unverified(&self) {
        let warning = wattle_verdict::reports::not_verified();
        assert!(
            wording::unwrapped(&self.stderr).starts_with(&warning),
            "{self:?}"
        );
        assert!(
            wording::unwrapped(&self.stdout).contains(&warning),
            "{self:?}"
        );
    }

    /// Asserts success.
    pub(crate) fn succeeded(self) -> CommandOutput {
        assert_eq!(self.code, 0, "{self:?}");
        self
    }

    /// Standard output as JSON.
    pub(crate) fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.stdout).unwrap()
    }
}

/// Runs `wattle` with a data folder and no other settings from outside.
pub(crate) fn wattle<S: AsRef<OsStr>>(data_dir: &Path, words: &[S]) -> CommandOutput {
    command_output(command(data_dir).args(words).output().unwrap())
}

/// The command without arguments, in a clean environment.
pub(crate) fn command(data_dir: &Path) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_wattle"));
    command
        .env_clear()
        .env("WATTLE_DATA_DIR", data_dir)
        .stdin(Stdio::null());
    command
}

/// Converts a process's output.
pub(crate) fn command_output(output: Output) -> CommandOutput {
    CommandOutput {
        code: output.status.code().unwrap(),
        stdout: String::from_utf8(output.stdout).unwrap(),
        stderr: String::from_utf8(output.stderr).unwrap(),
    }
}

/// Writes a passphrase file that only its owner can read.
pub(crate) fn passphrase_file(folder: &Path, passphrase: &str) -> String {
    use std::os::unix::fs::PermissionsExt as _;
    let path = folder.join(format!("passphrase-{passphrase}"));
    std::fs::write(&path, format!("{passphrase}\n")).unwrap();
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o600)).unwrap();
    path.into_os_string().into_string().unwrap()
}
