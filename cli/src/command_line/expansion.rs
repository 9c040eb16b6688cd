//! Does for paths what a Unix shell does, where the user's shell has not.

use std::ffi::OsString;
use std::path::{Path, PathBuf, is_separator};

use wattle_client::system::SHELL_EXPANDS_PATTERNS;

/// The arguments with `~` and patterns such as `*.csv` replaced.
pub(crate) fn expand(arguments: impl Iterator<Item = OsString>) -> Vec<OsString> {
    let home = std::env::home_dir();
    let home = home.as_deref().and_then(Path::to_str);

    let mut expanded = Vec::new();
    for argument in arguments {
        match argument.to_str() {
            None => expanded.push(argument),
            Some(text) if SHELL_EXPANDS_PATTERNS => expanded.push(with_home(text, home).into()),
            Some(text) => {
                let words = split_at_lost_quote(text).into_iter();
                expanded.extend(words.flat_map(|it| matching_files(&with_home(it, home))));
            }
        }
    }
    expanded
}

/// No shell expands the tilde in `--out=~/bill.html`. A tilde alone may be any text.
fn with_home(word: &str, home: Option<&str>) -> String {
    let equals = word.find('=').filter(|_| word.starts_with("--"));
    let (flag, value) = word.split_at(equals.map_or(0, |it| it + 1));
    match value.strip_prefix('~').zip(home) {
        Some((rest, home))
            if rest.starts_with(is_separator) || rest.is_empty() && !SHELL_EXPANDS_PATTERNS =>
        {
            format!("{flag}{home}{rest}")
        }
        _ => word.to_owned(),
    }
}

/// Windows reads the end of `"C:\My files\"` as an escaped quote, and adds the following words to
/// that argument. PowerShell completes the names of directories in this form.
fn split_at_lost_quote(argument: &str) -> Vec<&str> {
    let is_path = |text: &str| text.contains('\\') || Path::new(text).is_dir();
    match argument.split_once('"') {
        Some((path, rest)) if is_path(path) && (rest.is_empty() || rest.starts_with(' ')) => {
            [path].into_iter().chain(rest.split_whitespace()).collect()
        }
        _ => vec![argument],
    }
}

/// The files whose names match a pattern in the last component, or else the word itself. A lone `*`
/// is not taken for one, because the program cannot tell whether it was quoted.
fn matching_files(word: &str) -> Vec<OsString> {
    let (directory, pattern) = word.split_at(word.rfind(is_separator).map_or(0, |it| it + 1));
    if !pattern.contains(['*', '?']) || directory.is_empty() && !pattern.contains('.') {
        return vec![word.into()];
    }

    // Brackets are ordinary characters in a file name.
    let pattern = glob::Pattern::escape(directory) + &pattern.replace('[', "[[]");
    let options = glob::MatchOptions {
        case_sensitive: false,
        ..Default::default()
    };
    // Excel keeps a hidden file that starts with ~$ beside each open workbook.
    let is_visible = |name: &&str| !name.starts_with('.') && !name.starts_with("~$");
    let found = glob::glob_with(&pattern, options)
        .into_iter()
        .flatten()
        .flatten();
    let named = |path: PathBuf| {
        let name = path.file_name()?.to_str().filter(is_visible)?;
        Some(OsString::from(format!("{directory}{name}")))
    };
    let paths = Vec::from_iter(found.filter_map(named));

    if paths.is_empty() {
        vec![word.into()]
    } else {
        paths
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_name_visible_files_in_order_and_other_text_stays() {
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name).into_os_string();
        for name in ["2月.CSV", "1月.csv", "~$1月.csv", "1月.csv.bak"] {
            std::fs::write(path(name), "").unwrap();
        }

        let files = |pattern| matching_files(path(pattern).to_str().unwrap());
        for pattern in ["*.csv", "?月.c*v"] {
            assert_eq!(files(pattern), ["1月.csv", "2月.CSV"].map(path));
        }
        assert_eq!(files("*.xlsx"), [path("*.xlsx")]);
        assert_eq!(matching_files("*"), ["*"]);
    }

    #[test]
    fn tilde_and_lost_quote_are_repaired_only_in_paths() {
        assert_eq!(with_home("--out=~/a=b", Some("/li")), "--out=/li/a=b");
        assert_eq!(with_home("~5 kWh", Some("/li")), "~5 kWh");
        assert_eq!(
            split_at_lost_quote(r#".\a b" --policy p"#),
            [r".\a b", "--policy", "p"]
        );
        assert_eq!(split_at_lost_quote(r#"a 2" pipe"#), [r#"a 2" pipe"#]);
    }
}
