//! Message catalogs, in gettext format in `locales/`.
//!
//! `tr!` looks up a message by its English source text. Code that runs in the browser verifier uses
//! [`message!`](crate::message) with an ID instead, which keeps its wording out of the WebAssembly
//! file. A test in the CLI lists missing translations.
//!
//! A text with two meanings takes a context, as in `tr!("column" => "enrolled")`, and has an entry
//! with that `msgctxt` in the catalog.

use std::borrow::Cow;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::sync::OnceLock;

pub use tr::{set_translator, tr};

/// A language.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Language {
    /// English
    English,
    /// 简体中文
    Chinese,
}

impl Language {
    /// The language that `--lang` or `WATTLE_LANG` names, or else the locale's. The flag is found
    /// before the arguments are parsed, because the parser's messages are translated too.
    pub fn chosen(typed: &[OsString], env: impl Fn(&str) -> Option<OsString>) -> Language {
        let flag = typed.iter().enumerate().find_map(|(place, word)| {
            match word.to_str()?.strip_prefix("--lang")? {
                "" => typed.get(place + 1)?.to_str(),
                value => value.strip_prefix('='),
            }
        });
        let locale = ["LC_ALL", "LC_MESSAGES", "LANG"]
            .into_iter()
            .find_map(|name| env(name).filter(|value| !value.is_empty()));
        let locale = locale.as_deref().and_then(OsStr::to_str);
        let setting = env("WATTLE_LANG");
        let flag = flag.or(setting.as_deref().and_then(OsStr::to_str));
        match flag.map(str::to_ascii_lowercase).as_deref() {
            Some("zh") => Language::Chinese,
            Some("en") => Language::English,
            _ if locale.is_some_and(|locale| locale.starts_with("zh")) => Language::Chinese,
            _ => Language::English,
        }
    }

    /// The language tag for HTML's `lang` attribute.
    pub fn code(self) -> &'static str {
        match self {
            Language::English => "en",
            Language::Chinese => "zh-CN",
        }
    }
}

type Catalog = BTreeMap<String, String>;

static PROCESS_LANGUAGE: OnceLock<Language> = OnceLock::new();
static CATALOGS: [OnceLock<Catalog>; 2] = [const { OnceLock::new() }; 2];

thread_local! {
    /// The language that [`within`] has set on this thread.
    static THREAD_LANGUAGE: Cell<Option<Language>> = const { Cell::new(None) };
}

/// The current language, which is English unless [`set_language`] or [`within`] has set another.
pub fn current_language() -> Language {
    let here = THREAD_LANGUAGE
        .get()
        .or_else(|| PROCESS_LANGUAGE.get().copied());
    here.unwrap_or(Language::English)
}

/// The current language's tag for HTML's `lang` attribute.
pub fn code() -> &'static str {
    current_language().code()
}

/// Sets the language of the whole process. Only the first call has an effect.
pub fn set_language(language: Language) {
    let _ = PROCESS_LANGUAGE.set(language);
}

/// Runs `work` with this thread's language set to `language`, as a server does for each request.
pub fn within<T>(language: Language, work: impl FnOnce() -> T) -> T {
    /// The thread serves further requests after a panic too.
    struct Restore(Option<Language>);
    impl Drop for Restore {
        fn drop(&mut self) {
            THREAD_LANGUAGE.set(self.0);
        }
    }

    let _restore = Restore(THREAD_LANGUAGE.replace(Some(language)));
    work()
}

/// Translates a fixed message, or returns it unchanged if the catalog does not have it.
pub fn translated(text: &str) -> String {
    lookup(text).to_owned()
}

fn lookup(key: &str) -> &str {
    catalog().get(key).map_or(key, String::as_str)
}

/// The catalog's key for a text in a context, as in gettext's compiled catalogs.
pub fn key_in_context(context: &str, text: &str) -> String {
    format!("{context}\u{4}{text}")
}

/// Formats the message with this ID in the current language.
#[macro_export]
macro_rules! message {
    ($id:literal $(, $value:expr)* $(,)?) => {
        ::tr::runtime_format!($crate::language::translated($id) $(, $value)*)
    };
}

/// The messages of the current language.
pub fn catalog() -> &'static Catalog {
    CATALOGS[current_language() as usize].get_or_init(built_in)
}

/// Selects a language and supplies its catalog, before any message is formatted.
pub fn install(language: Language, catalog: Catalog) {
    set_language(language);
    let _ = CATALOGS[language as usize].set(catalog);
}

#[cfg(not(target_arch = "wasm32"))]
fn built_in() -> Catalog {
    let file = match current_language() {
        Language::English => include_str!("../locales/en.po"),
        #[cfg(not(live_catalog))]
        Language::Chinese => include_str!("../locales/zh-CN.po"),
        #[cfg(live_catalog)]
        Language::Chinese => {
            &std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/locales/zh-CN.po"))
                .expect("a build with WATTLE_LIVE_CATALOG runs beside its checkout")
        }
    };
    let parsed = polib::po_file::parse_from_reader(file.as_bytes()).expect("a test parses both");
    let messages = parsed.messages().filter(|message| message.is_translated());
    messages
        .filter_map(|message| {
            let key = match message.msgctxt() {
                Some(context) => key_in_context(context, message.msgid()),
                None => message.msgid().to_owned(),
            };
            Some((key, message.msgstr().ok()?.to_owned()))
        })
        .collect()
}

#[cfg(target_arch = "wasm32")]
fn built_in() -> Catalog {
    Catalog::new()
}

/// The translator for `tr!`, which uses the current language's catalog.
#[derive(Debug, Clone, Copy)]
pub struct CatalogTranslator;

impl tr::Translator for CatalogTranslator {
    fn translate<'a>(&'a self, text: &'a str, context: Option<&'a str>) -> Cow<'a, str> {
        Cow::Borrowed(match context {
            Some(context) => catalog()
                .get(&key_in_context(context, text))
                .map_or(text, String::as_str),
            None => lookup(text),
        })
    }

    /// Chinese has no plural forms, so its translation is looked up by the English plural.
    fn ntranslate<'a>(
        &'a self,
        count: u64,
        singular: &'a str,
        plural: &'a str,
        context: Option<&'a str>,
    ) -> Cow<'a, str> {
        match (current_language(), count) {
            (Language::English, 1) => Cow::Borrowed(singular),
            _ => self.translate(plural, context),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn message_context_selects_between_translations() {
        crate::enable_translation();
        let both = || [tr!("column" => "enrolled"), tr!("enrolled")];
        assert_eq!(both(), ["enrolled", "enrolled"]);
        assert_eq!(within(Language::Chinese, both), ["是否加入", "已加入"]);
    }

    #[test]
    fn lang_flag_overrides_the_locale_and_english_is_the_default() {
        let of = |line: &str, locale: &[(&str, &str)]| {
            let typed: Vec<OsString> = line.split(' ').map(OsString::from).collect();
            Language::chosen(&typed, |name| {
                let found = locale.iter().find(|(key, _)| *key == name);
                found.map(|(_, value)| OsString::from(value))
            })
        };
        assert_eq!(of("wattle balance", &[]), Language::English);
        assert_eq!(of("wattle", &[("LANG", "zh_CN.UTF-8")]), Language::Chinese);
        let mixed = [("LC_ALL", "C"), ("LANG", "zh_CN.UTF-8")];
        assert_eq!(of("wattle", &mixed), Language::English);
        let empty = [("LC_ALL", ""), ("LANG", "zh_CN.UTF-8")];
        assert_eq!(of("wattle", &empty), Language::Chinese);
        assert_eq!(of("wattle --lang zh balance", &[]), Language::Chinese);
        let setting = [("WATTLE_LANG", "zh"), ("LC_ALL", "C")];
        assert_eq!(of("wattle", &setting), Language::Chinese);
        assert_eq!(of("wattle --lang en", &setting), Language::English);
        assert_eq!(of("wattle balance --lang=en", &empty), Language::English);
    }
}
