//! Which language the command speaks: what `--lang` says, or the locale.

use std::ffi::{OsStr, OsString};

use clap::ValueEnum;
use wattle_words::language::Language as Words;
pub(crate) use wattle_words::language::{Spoken, speak, translated};

/// What `--lang` takes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Language {
    /// English
    En,
    /// 简体中文
    Zh,
}

impl From<Language> for Words {
    fn from(language: Language) -> Words {
        match language {
            Language::En => Words::English,
            Language::Zh => Words::Chinese,
        }
    }
}

/// `--lang` before the locale. It is looked for before anything is parsed, because what the parser
/// says is translated too.
pub(crate) fn chosen(typed: &[OsString], env: impl Fn(&str) -> Option<OsString>) -> Language {
    let flag = typed.iter().enumerate().find_map(|(place, word)| {
        let word = word.to_str()?;
        match word.strip_prefix("--lang")? {
            "" => typed.get(place + 1)?.to_str(),
            value => value.strip_prefix('='),
        }
    });
    if let Some(language) = flag.and_then(|name| Language::from_str(name, true).ok()) {
        return language;
    }
    let locale = ["LC_ALL", "LC_MESSAGES", "LANG"]
        .into_iter()
        .find_map(|name| env(name).filter(|value| !value.is_empty()));
    match locale.as_deref().and_then(OsStr::to_str) {
        Some(locale) if locale.starts_with("zh") => Language::Zh,
        _ => Language::En,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_flag_goes_before_the_locale_and_english_is_the_default() {
        let of = |line: &str, locale: &[(&str, &str)]| {
            let typed: Vec<OsString> = line.split(' ').map(OsString::from).collect();
            chosen(&typed, |name| {
                let found = locale.iter().find(|(key, _)| *key == name);
                found.map(|(_, value)| OsString::from(value))
            })
        };
        assert_eq!(of("wattle balance", &[]), Language::En);
        assert_eq!(of("wattle", &[("LANG", "zh_CN.UTF-8")]), Language::Zh);
        let mixed = [("LC_ALL", "C"), ("LANG", "zh_CN.UTF-8")];
        assert_eq!(of("wattle", &mixed), Language::En);
        let empty = [("LC_ALL", ""), ("LANG", "zh_CN.UTF-8")];
        assert_eq!(of("wattle", &empty), Language::Zh);
        assert_eq!(of("wattle --lang zh balance", &[]), Language::Zh);
        assert_eq!(of("wattle balance --lang=en", &empty), Language::En);
    }
}
