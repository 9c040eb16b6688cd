//! The commit of the sources that are being compiled, read from git's own files.

use std::fs;
use std::path::{Path, PathBuf};

/// The file into which `git archive` writes the commit, relative to the workspace root.
const ARCHIVED: &str = "packaging/version/archived";

/// The commit, and the files that it was read from.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct CommitInfo {
    /// The commit in hexadecimal digits.
    pub(crate) commit: Option<String>,
    /// Files that change when the commit does.
    pub(crate) read: Vec<PathBuf>,
}

impl CommitInfo {
    fn read(&mut self, path: PathBuf) -> Option<String> {
        let text = fs::read_to_string(&path).ok()?;
        self.read.push(path);
        Some(text)
    }
}

/// The commit of the workspace that contains `package`. A repository above the workspace root is
/// ignored, because it belongs to a project that these sources were copied into.
pub(crate) fn of_sources(package: &Path) -> CommitInfo {
    let mut found = CommitInfo::default();
    let is_root = |folder: &&Path| folder.join("Cargo.lock").is_file();
    let Some(root) = package.ancestors().find(is_root) else {
        return found;
    };
    found.commit = match git_folder(&root.join(".git")) {
        Some(git) => head(&git, &mut found),
        None => found.read(root.join(ARCHIVED)).and_then(commit),
    };
    found
}

/// The git directory. In a linked worktree or a submodule, `.git` is a file that points to it.
fn git_folder(git: &Path) -> Option<PathBuf> {
    if git.is_dir() {
        return Some(git.to_owned());
    }
    let text = fs::read_to_string(git).ok()?;
    let folder = text.strip_prefix("gitdir:")?.trim();
    Some(git.parent()?.join(folder))
}

fn head(git: &Path, found: &mut CommitInfo) -> Option<String> {
    // Every commit and checkout appends to the reflog, even if the branch's ref is packed.
    let log = git.join("logs/HEAD");
    if log.is_file() {
        found.read.push(log);
    }
    let text = found.read(git.join("HEAD"))?;
    let Some(branch) = text.strip_prefix("ref:").map(str::trim) else {
        return commit(text);
    };
    // Working trees share their branches.
    let shared = match fs::read_to_string(git.join("commondir")) {
        Ok(folder) => git.join(folder.trim()),
        Err(_) => git.to_owned(),
    };
    if let Some(text) = found.read(shared.join(branch)) {
        return commit(text);
    }
    let packed = found.read(shared.join("packed-refs"))?;
    let mut lines = packed.lines().filter_map(|line| line.split_once(' '));
    let (text, _) = lines.find(|(_, name)| *name == branch)?;
    commit(text.to_owned())
}

fn commit(text: String) -> Option<String> {
    let text = text.trim();
    let is_commit = text.len() >= 40 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    is_commit.then(|| text.to_owned())
}

#[cfg(test)]
mod tests {
    use super::{ARCHIVED, of_sources};
    use std::fs;
    use std::path::Path;
    use tempfile::TempDir;

    const FIRST: &str = "1111111111111111111111111111111111111111";
    const SECOND: &str = "2222222222222222222222222222222222222222";

    /// A workspace with one package and these files.
    fn workspace(files: &[(&str, &str)]) -> TempDir {
        let folder = tempfile::tempdir().unwrap();
        write(folder.path(), &[("Cargo.lock", ""), ("cli/Cargo.toml", "")]);
        write(folder.path(), files);
        folder
    }

    fn write(folder: &Path, files: &[(&str, &str)]) {
        for (name, text) in files {
            let path = folder.join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
    }

    fn commit_of(folder: &Path) -> Option<String> {
        of_sources(&folder.join("cli")).commit
    }

    #[test]
    fn checkout_commit_is_read_from_the_branch_ref_or_a_detached_head() {
        let packed = format!("# pack-refs with: peeled\n{FIRST} refs/heads/main\n");
        let folder = workspace(&[
            (".git/HEAD", "ref: refs/heads/main\n"),
            (".git/packed-refs", &packed),
        ]);
        assert_eq!(commit_of(folder.path()).as_deref(), Some(FIRST));
        write(folder.path(), &[(".git/refs/heads/main", SECOND)]);
        assert_eq!(commit_of(folder.path()).as_deref(), Some(SECOND));
        write(folder.path(), &[(".git/HEAD", &format!("{FIRST}\n"))]);
        assert_eq!(commit_of(folder.path()).as_deref(), Some(FIRST));
    }

    #[test]
    fn linked_worktree_has_its_own_head_and_shared_branches() {
        let folder = workspace(&[
            (".git", "gitdir: main.git/worktrees/other\n"),
            ("main.git/worktrees/other/HEAD", "ref: refs/heads/other\n"),
            ("main.git/worktrees/other/commondir", "../..\n"),
            ("main.git/worktrees/other/logs/HEAD", "a line\n"),
            ("main.git/refs/heads/other", SECOND),
        ]);
        let found = of_sources(&folder.path().join("cli"));
        assert_eq!(found.commit.as_deref(), Some(SECOND));
        // A commit changes the first and the last.
        assert!(found.read[0].ends_with("logs/HEAD") && found.read.len() == 3);
    }

    #[test]
    fn source_archive_commit_is_read_only_if_git_substituted_it() {
        let folder = workspace(&[(ARCHIVED, &format!("{FIRST}\n"))]);
        assert_eq!(commit_of(folder.path()).as_deref(), Some(FIRST));
        write(folder.path(), &[(ARCHIVED, "$Format:%H$\n")]);
        assert_eq!(commit_of(folder.path()), None);
    }

    #[test]
    fn repository_above_the_workspace_is_ignored() {
        let folder = tempfile::tempdir().unwrap();
        let files = [
            (".git/HEAD", FIRST),
            ("wattle/Cargo.lock", ""),
            ("wattle/cli/Cargo.toml", ""),
        ];
        write(folder.path(), &files);
        assert_eq!(commit_of(&folder.path().join("wattle")), None);
    }
}
