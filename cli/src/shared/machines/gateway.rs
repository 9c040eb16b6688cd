//! The program `wattle-gateway`, which reads the devices.

use std::path::PathBuf;

use wattle_words::language::{self, Language};

pub(crate) const PROGRAM: &str = "wattle-gateway";

/// The gateway binary next to this one, or else the one on `PATH`.
pub(crate) fn program() -> PathBuf {
    let own = std::env::current_exe().ok();
    let beside = own.map(|own| own.with_file_name(PROGRAM));
    let is_there = beside.filter(|path| path.is_file());
    is_there.unwrap_or_else(|| PROGRAM.into())
}

/// A locale passes on `--lang` without changing the arguments.
pub(crate) fn locale() -> &'static str {
    match language::current_language() {
        Language::English => "C.UTF-8",
        Language::Chinese => "zh_CN.UTF-8",
    }
}
