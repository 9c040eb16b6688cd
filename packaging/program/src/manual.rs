//! Installs man pages and completions under a `share` directory, where `man` and shells find them.

use clap::Command;
use clap_complete::Shell;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Writes a man page per command and a completion file per shell, replacing existing files. Returns
/// the directory of the pages, and then the completion files.
pub(crate) fn write(
    mut program: Command,
    share: &Path,
) -> Result<Vec<PathBuf>, (PathBuf, io::Error)> {
    program = program.disable_help_subcommand(true);
    program.build();
    let program = unabridged(program);
    let name = program.get_name().to_owned();
    let shells = [
        (Shell::Bash, "bash-completion/completions", name.to_string()),
        (
            Shell::Fish,
            "fish/vendor_completions.d",
            format!("{name}.fish"),
        ),
        (Shell::Zsh, "zsh/site-functions", format!("_{name}")),
    ];
    let pages = made(share.join("man/man1"))?;
    let mut written = vec![pages.clone()];
    for (shell, folder, file) in shells {
        let folder = made(share.join(folder))?;
        let mut text = Vec::new();
        clap_complete::generate(shell, &mut program.clone(), &name, &mut text);
        let path = folder.join(file);
        fs::write(&path, text).map_err(|error| (path.clone(), error))?;
        written.push(path);
    }

    clap_mangen::generate_to(program, &pages).map_err(|error| (pages, error))?;
    Ok(written)
}

/// Shows the global options and the subcommands that a program leaves out of its help.
fn unabridged(command: Command) -> Command {
    command
        .hide(false)
        .mut_args(|argument| {
            let is_hidden = argument.is_hide_set() && !argument.is_global_set();
            argument.hide(is_hidden)
        })
        .mut_subcommands(unabridged)
}

fn made(folder: PathBuf) -> Result<PathBuf, (PathBuf, io::Error)> {
    match fs::create_dir_all(&folder) {
        Ok(()) => Ok(folder),
        Err(error) => Err((folder, error)),
    }
}

#[cfg(test)]
mod tests {
    use super::write;
    use clap::{Arg, Command};
    use std::fs;

    fn lamp() -> Command {
        let level = Arg::new("level").long("level").help("How bright");
        let on = Command::new("on").about("Light it").arg(level);
        Command::new("lamp").version("1.0").subcommand(on)
    }

    #[test]
    fn man_pages_and_shell_completions_cover_commands_and_flags() {
        let share = tempfile::tempdir().unwrap();
        write(lamp(), share.path()).unwrap();
        let page = fs::read_to_string(share.path().join("man/man1/lamp-on.1")).unwrap();
        assert!(
            page.contains("Light it") && page.contains("How bright"),
            "{page}"
        );
        assert!(share.path().join("man/man1/lamp.1").is_file());
        for file in [
            "bash-completion/completions/lamp",
            "fish/vendor_completions.d/lamp.fish",
            "zsh/site-functions/_lamp",
        ] {
            let text = fs::read_to_string(share.path().join(file)).unwrap();
            assert!(text.contains("level"), "{file}: {text}");
        }
    }

    #[test]
    fn error_names_the_directory_that_cannot_be_created() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let (path, _) = write(lamp(), file.path()).unwrap_err();
        assert!(path.starts_with(file.path()));
    }
}
