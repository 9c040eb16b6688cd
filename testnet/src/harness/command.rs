//! Failures, directories and arguments that all commands share.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use anyhow::Context;

/// Why a command failed.
#[derive(Debug)]
pub(crate) enum Failure {
    /// The request is invalid, and nothing was started. Exit code 2.
    Usage(anyhow::Error),
    /// The command failed while running. Exit code 1.
    Failed(anyhow::Error),
    /// The command failed and has already reported why. Exit code 1.
    Told,
    /// The reader of the output closed the pipe.
    BrokenPipe,
}

impl From<io::Error> for Failure {
    /// An error of writing the output.
    fn from(error: io::Error) -> Self {
        if error.kind() == io::ErrorKind::BrokenPipe {
            Self::BrokenPipe
        } else {
            Self::Failed(anyhow::Error::new(error).context("cannot write the output"))
        }
    }
}

impl From<anyhow::Error> for Failure {
    fn from(error: anyhow::Error) -> Self {
        Self::Failed(error)
    }
}

/// An error in what was requested, found before anything was started.
pub(crate) fn usage(error: impl Into<anyhow::Error>) -> Failure {
    Failure::Usage(error.into())
}

/// This binary, which also serves as node, gateway and verifier.
pub(crate) fn this_program() -> anyhow::Result<PathBuf> {
    std::env::current_exe().context("cannot find the path of this binary")
}

/// The directory of `wattle`: next to this binary, or else on the search path.
pub(crate) fn client_directory(program: &Path) -> anyhow::Result<PathBuf> {
    let path = env::var_os("PATH").unwrap_or_default();
    let own = program.parent().map(Path::to_path_buf);
    let mut directories = own.into_iter().chain(env::split_paths(&path));
    directories
        .find(|directory| directory.join("wattle").is_file())
        .context("wattle was not found; install its package, or run `cargo build --bin wattle`")
}

/// A temporary directory that is unique to this process.
pub(crate) fn park_folder() -> Result<PathBuf, Failure> {
    let name = format!("wattle-park-{}", std::process::id());
    let folder = std::env::temp_dir().join(name);
    check_out(&folder).map_err(Failure::Usage)?;
    Ok(folder)
}

/// Runs `work` in [`park_folder`], which is kept for inspection only if `work` fails.
pub(crate) fn in_park_folder<T>(
    work: impl FnOnce(&Path) -> anyhow::Result<T>,
) -> Result<T, Failure> {
    let folder = park_folder()?;
    let result = work(&folder)?;
    // Anything left behind is in the system's temporary directory.
    let _ = fs::remove_dir_all(&folder);
    Ok(result)
}

/// Checks that an output directory is new or empty, so that nothing is overwritten.
pub(crate) fn check_out(out: &Path) -> anyhow::Result<()> {
    let entries = match fs::read_dir(out) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        Err(error) => {
            return Err(error).with_context(|| format!("{} cannot be used", out.display()));
        }
    };
    if entries.count() > 0 {
        anyhow::bail!(
            "{} is not empty; choose a new directory with --out",
            out.display()
        );
    }
    Ok(())
}

/// Parses the number of voters, which must be odd and at most 7.
pub(crate) fn nodes(text: &str) -> Result<u64, String> {
    match text.parse() {
        Ok(nodes @ (1 | 3 | 5 | 7)) => Ok(nodes),
        _ => Err("expected 1, 3, 5 or 7 nodes".to_owned()),
    }
}
