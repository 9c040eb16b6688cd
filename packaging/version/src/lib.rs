//! A program's version, with the commit that it was built from: `0.1.0 (3f2a9c81d0be)`.
//!
//! This is a macro rather than a build script, because cargo recompiles a whole package after its
//! build script runs, and the text changes with every commit. The macro is used in a program's
//! `main.rs` and declares the files that it read, so a commit only rebuilds one small crate and
//! relinks.
//!
//! ```text
//! const VERSION: &str = wattle_version::version!();
//! ```
//!
//! **What this crate does not do.** It does not detect uncommitted changes, and does not run `git`,
//! which may be absent because cargo can fetch sources without it.
#![cfg_attr(test, allow(clippy::unwrap_used))]

mod commit;

use proc_macro::TokenStream;
use std::fmt::Write as _;
use std::path::Path;

/// Digits of a commit that are shown.
const DIGITS: usize = 12;

/// The calling package's version and commit, as a `&'static str`. If the commit is unknown, the
/// text says so.
#[proc_macro]
pub fn version(_: TokenStream) -> TokenStream {
    let variable = |name| std::env::var(name).unwrap_or_default();
    let package = variable("CARGO_MANIFEST_DIR");
    let found = commit::of_sources(Path::new(&package));
    let mut code = String::from("{ ");
    for path in found.read.iter().filter_map(|path| path.to_str()) {
        // The compiler records included files as dependencies, so cargo rebuilds when they change.
        let _ = write!(code, "const _: &[u8] = include_bytes!({path:?}); ");
    }
    let text = text(&variable("CARGO_PKG_VERSION"), found.commit.as_deref());
    let _ = write!(code, "{text:?} }}");
    code.parse().unwrap_or_default()
}

fn text(version: &str, commit: Option<&str>) -> String {
    match commit {
        Some(commit) => format!("{version} ({})", commit.get(..DIGITS).unwrap_or(commit)),
        None => format!("{version} (commit unknown: built outside of a git checkout)"),
    }
}

#[cfg(test)]
mod tests {
    use super::text;

    #[test]
    fn version_shows_the_commit_or_that_it_is_unknown() {
        let commit = "0123456789abcdef0123456789abcdef01234567";
        assert_eq!(text("1.2.3", Some(commit)), "1.2.3 (0123456789ab)");
        let unknown = "1.2.3 (commit unknown: built outside of a git checkout)";
        assert_eq!(text("1.2.3", None), unknown);
    }
}
