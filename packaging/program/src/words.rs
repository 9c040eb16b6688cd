//! Translates help texts and usage errors.

use std::io::Write as _;

use clap::builder::{Resettable, StyledStr};
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, Command};

const USAGE: &str = "Usage:";
const COMMANDS: &str = "Commands";
const ARGUMENTS: &str = "Arguments";
const OPTIONS: &str = "Options";
const DEFAULT: &str = "[default: {}]";
const VALUES: &str = "[possible values: {}]";
const HELP: &str = "Print help";
const VERSION: &str = "Print version";
const HELP_OF: &str = "Print this message or the help of the given subcommand(s)";
const ERROR: &str = "error: {}";
const UNKNOWN: &str = "unknown argument {}";
const NO_COMMAND: &str = "unknown command {}";
const INVALID: &str = "invalid value {1} for {0}";
const BAD_VALUE: &str = "argument {1}: {0}";
const MISSING: &str = "missing required arguments: {}";
const CONFLICT: &str = "{0} cannot be used with {1}";
const SIMILAR: &str = "did you mean: {}";
const MORE: &str = "For more information, try '--help'.";

/// The translatable heading of the paths that `manual` wrote.
pub const INSTALLED: &str = "Installed man pages, and completions that work in a new shell:";

/// This crate's other translatable messages. Braces mark placeholders.
pub const WORDS: [&str; 18] = [
    USAGE, COMMANDS, ARGUMENTS, OPTIONS, DEFAULT, VALUES, HELP, VERSION, HELP_OF, ERROR, UNKNOWN,
    NO_COMMAND, INVALID, BAD_VALUE, MISSING, CONFLICT, SIMILAR, MORE,
];

/// Translates all of a command's help texts.
pub(crate) fn translated(mut command: Command, translate: &dyn Fn(&str) -> String) -> Command {
    // Building adds clap's own help and version arguments, so that they are translated too.
    command.build();
    all(command, translate)
}

fn all(command: Command, translate: &dyn Fn(&str) -> String) -> Command {
    let of = |text: Option<&StyledStr>| translated_or_none(text, "", translate);
    let template = format!(
        "{{before-help}}{{about-with-newline}}\n{} {{usage}}\n\n{{all-args}}{{after-help}}",
        translate(USAGE)
    );
    let about = of(command.get_about());
    let long = of(command.get_long_about());
    let after = of(command.get_after_help());
    let after_long = of(command.get_after_long_help());
    command
        .about(about)
        .long_about(long)
        .after_help(after)
        .after_long_help(after_long)
        .help_template(template)
        .subcommand_help_heading(translate(COMMANDS))
        .mut_args(|argument| one(argument, translate))
        .mut_subcommands(|child| all(child, translate))
}

fn translated_or_none(
    text: Option<&StyledStr>,
    behind: &str,
    translate: &dyn Fn(&str) -> String,
) -> Resettable<StyledStr> {
    let text = text.map(|text| format!("{}{behind}", paragraphs(&text.to_string(), translate)));
    Resettable::from(text.map(StyledStr::from))
}

/// Translates each paragraph of a text separately.
fn paragraphs(text: &str, translate: &dyn Fn(&str) -> String) -> String {
    let parts: Vec<String> = text.split("\n\n").map(translate).collect();
    parts.join("\n\n")
}

fn one(argument: Arg, translate: &dyn Fn(&str) -> String) -> Arg {
    let heading = match (argument.get_help_heading(), argument.is_positional()) {
        (Some(heading), _) => heading,
        (None, true) => ARGUMENTS,
        (None, false) => OPTIONS,
    };
    let heading = translate(heading);
    let mut marks = String::new();
    let join = |values: Vec<String>| values.join(", ");
    let takes_value = argument.get_action().takes_values();
    if takes_value && !argument.is_hide_default_value_set() {
        let values = argument.get_default_values().iter();
        let values: Vec<String> = values
            .map(|value| value.to_string_lossy().into_owned())
            .collect();
        if !values.is_empty() {
            marks.push(' ');
            marks.push_str(&filled(&translate(DEFAULT), &[&join(values)]));
        }
    }
    if takes_value && !argument.is_hide_possible_values_set() {
        let values = argument.get_possible_values();
        let values: Vec<String> = values
            .iter()
            .filter(|value| !value.is_hide_set())
            .map(|value| value.get_name().to_owned())
            .collect();
        if !values.is_empty() {
            marks.push(' ');
            marks.push_str(&filled(&translate(VALUES), &[&join(values)]));
        }
    }
    let of = |text: Option<&StyledStr>| translated_or_none(text, &marks, translate);
    let help = of(argument.get_help());
    let mut long = of(argument.get_long_help());
    let values = argument.get_possible_values();
    let meanings = values.iter().filter_map(|value| {
        let meaning = translate(
            &value
                .get_help()
                .filter(|_| !value.is_hide_set())?
                .to_string(),
        );
        Some(format!("\n- {}: {meaning}", value.get_name()))
    });
    let meanings: String = meanings.collect();
    if !meanings.is_empty() {
        let text = argument.get_long_help().or(argument.get_help());
        long = translated_or_none(text, &(marks + &meanings), translate);
    }
    argument
        .help(help)
        .long_help(long)
        .help_heading(heading)
        .hide_default_value(true)
        .hide_possible_values(true)
}

/// Fills a template's placeholders, which are either sequential (`{}`) or numbered (`{0}`).
fn filled(template: &str, values: &[&str]) -> String {
    let mut parts = template.split('{');
    let mut text = parts.next().unwrap_or_default().to_owned();
    for (place, part) in parts.enumerate() {
        let (name, behind) = part.split_once('}').unwrap_or(("", part));
        text.push_str(values.get(name.parse().unwrap_or(place)).unwrap_or(&""));
        text.push_str(behind);
    }
    text
}

/// Prints a translated usage error. Clap itself prints help and version, from the translated
/// command.
pub(crate) fn print(error: &clap::Error, translate: &dyn Fn(&str) -> String) {
    let Some(reason) = reason(error, translate) else {
        let _ = error.print();
        return;
    };
    let mut text = filled(&translate(ERROR), &[&reason]);
    for kind in [
        ContextKind::SuggestedArg,
        ContextKind::SuggestedSubcommand,
        ContextKind::SuggestedValue,
    ] {
        if let Some(similar) = context(error, kind) {
            text.push_str("\n  ");
            text.push_str(&filled(&translate(SIMILAR), &[&similar]));
        }
    }
    if let Some(ContextValue::StyledStr(usage)) = error.get(ContextKind::Usage) {
        let usage = usage.to_string();
        let usage = usage.trim_start_matches(USAGE).trim();
        text.push_str(&format!("\n\n{} {usage}", translate(USAGE)));
    }
    let _ = writeln!(std::io::stderr(), "{text}\n\n{}", translate(MORE));
}

/// The translated error message, or `None` for help, version and errors without a template here.
fn reason(error: &clap::Error, translate: &dyn Fn(&str) -> String) -> Option<String> {
    let typed = |kind| context(error, kind);
    let say = |template: &str, values: &[&str]| Some(filled(&translate(template), values));
    match error.kind() {
        ErrorKind::UnknownArgument => say(UNKNOWN, &[&typed(ContextKind::InvalidArg)?]),
        ErrorKind::InvalidSubcommand => say(NO_COMMAND, &[&typed(ContextKind::InvalidSubcommand)?]),
        ErrorKind::MissingRequiredArgument => say(MISSING, &[&typed(ContextKind::InvalidArg)?]),
        ErrorKind::ArgumentConflict => {
            let other = typed(ContextKind::PriorArg)?;
            say(CONFLICT, &[&typed(ContextKind::InvalidArg)?, &other])
        }
        ErrorKind::InvalidValue | ErrorKind::ValueValidation => {
            let argument = typed(ContextKind::InvalidArg)?;
            let value = typed(ContextKind::InvalidValue)?;
            match std::error::Error::source(error) {
                // The value parser's own message already includes the value.
                Some(source) => say(BAD_VALUE, &[&source.to_string(), &argument]),
                None => say(INVALID, &[&argument, &format!("{value:?}")]),
            }
        }
        _ => None,
    }
}

fn context(error: &clap::Error, kind: ContextKind) -> Option<String> {
    match error.get(kind)? {
        ContextValue::String(text) => Some(text.clone()),
        ContextValue::Strings(texts) if !texts.is_empty() => Some(texts.join(", ")),
        ContextValue::StyledStr(text) => Some(text.to_string()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shouted(text: &str) -> String {
        text.to_uppercase()
    }

    fn lamp() -> Command {
        let level = Arg::new("level")
            .long("level")
            .default_value("5")
            .help("How bright");
        let on = Command::new("on").about("Light it").arg(level);
        translated(
            Command::new("lamp").about("A lamp").subcommand(on),
            &shouted,
        )
    }

    #[test]
    fn every_help_text_is_translated() {
        let help = |line: &str| {
            let error = lamp().try_get_matches_from(line.split(' ')).unwrap_err();
            error.to_string()
        };
        let text = help("lamp --help");
        for part in [
            "A LAMP",
            "USAGE: lamp",
            "LIGHT IT",
            "COMMANDS:",
            "PRINT HELP",
        ] {
            assert!(text.contains(part), "{part}: {text}");
        }
        let text = help("lamp on --help");
        for part in ["HOW BRIGHT [DEFAULT: 5]", "--level", "OPTIONS:"] {
            assert!(text.contains(part), "{part}: {text}");
        }
    }

    #[test]
    fn usage_errors_are_translated() {
        let said = |line: &str| {
            let error = lamp().try_get_matches_from(line.split(' ')).unwrap_err();
            reason(&error, &shouted)
        };
        let unknown = said("lamp on --colour");
        assert_eq!(unknown.as_deref(), Some("UNKNOWN ARGUMENT --colour"));
        let unknown = said("lamp of");
        assert_eq!(unknown.as_deref(), Some("UNKNOWN COMMAND of"));
        assert_eq!(said("lamp --help"), None);
    }
}
