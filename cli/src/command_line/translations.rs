//! Checks that every translatable text has a Chinese translation with the same placeholders.

use std::collections::BTreeSet;
use std::path::Path;

use clap::CommandFactory as _;
use wattle_formats::rejection::Rejection;
use wattle_words::language::{Language, catalog, key_in_context, within};

/// The catalog key of each `tr!(…)` call: its text or plural form, with any context.
fn messages_in(source: &str) -> Vec<String> {
    literals_after("tr!(", source)
}

fn literals_after(call: &str, source: &str) -> Vec<String> {
    let mut found = Vec::new();
    let source = source.replace("include_str!(", "");
    for call in source.split(call).skip(1) {
        let mut rest = call.trim_start();
        let mut context = None;
        let mut last = None;
        while let Some((text, behind)) = rest.strip_prefix('"').map(literal) {
            rest = behind.trim_start();
            if let Some(message) = rest.strip_prefix("=>") {
                (context, rest) = (Some(text), message.trim_start());
                continue;
            }
            last = Some(match &context {
                Some(context) => key_in_context(context, &text),
                None => text,
            });
            match rest.strip_prefix('|') {
                Some(plural) => rest = plural.trim_start(),
                None => break,
            }
        }
        found.extend(last);
    }
    found
}

/// Parses a string literal that starts after its opening quote, and returns the remaining source.
pub(super) fn literal(source: &str) -> (String, &str) {
    let mut text = String::new();
    let mut rest = source;
    while let Some(character) = rest.chars().next() {
        rest = &rest[character.len_utf8()..];
        match character {
            '"' => break,
            '\\' => {
                let escaped = rest.chars().next().unwrap();
                rest = &rest[escaped.len_utf8()..];
                match escaped {
                    'n' => text.push('\n'),
                    'x' => {
                        let code = u8::from_str_radix(&rest[..2], 16).unwrap();
                        text.push(char::from(code));
                        rest = &rest[2..];
                    }
                    '\n' => rest = rest.trim_start(),
                    other => text.push(other),
                }
            }
            other => text.push(other),
        }
    }
    (text, rest)
}

fn sources(folder: &Path, found: &mut Vec<String>) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            sources(&path, found);
        } else if path.extension().is_some_and(|it| it == "rs")
            && !path.ends_with("translations.rs")
        {
            found.push(std::fs::read_to_string(&path).unwrap());
        }
    }
}

/// The placeholders in a text.
fn placeholders(text: &str) -> BTreeSet<String> {
    let name = |(index, part): (usize, &str)| {
        let (placeholder, _) = part.split_once('}').unwrap_or_default();
        match placeholder.split(':').next().unwrap_or_default() {
            "" => index.to_string(),
            name => name.to_owned(),
        }
    };
    text.split('{').skip(1).enumerate().map(name).collect()
}

/// Translatable texts outside macro calls: those of rejections, reports, help and failed checks.
fn written_elsewhere() -> Vec<String> {
    let sentences = super::dispatch::sentences();
    let sentences = sentences.into_iter().map(str::to_owned);
    let refusals = Rejection::ALL.iter().map(|rule| rule.sentence().to_owned());
    let words = wattle_program::WORDS.map(str::to_owned);
    let mut help = vec![wattle_program::INSTALLED.to_owned()];
    let mut command = super::Args::command();
    command.build();
    help_of(&command, &mut help);
    let all = refusals.chain(sentences).chain(words).chain(help);
    all.chain(reasons()).collect()
}

/// The reasons why a verification check fails or is not checked.
fn reasons() -> Vec<String> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../ledger/verify/src");
    let parts = [
        "lib",
        "start",
        "claim",
        "view",
        "walk",
        "replay",
        "authors",
        "authors/browsers",
        "witnessed",
    ];
    let mut reasons = Vec::new();
    for part in parts {
        let source = std::fs::read_to_string(folder.join(part).with_extension("rs")).unwrap();
        let source = source.split("#[cfg(test)]").next().unwrap();
        reasons.extend(literals_after("reason!(", source));
    }
    // A path is the same in every language.
    reasons.retain(|text| text.contains(' '));
    assert!(reasons.len() > 40);
    reasons
}

/// The paragraphs of the help of a command and all its subcommands.
fn help_of(command: &clap::Command, found: &mut Vec<String>) {
    let mut keep = |text: Option<&clap::builder::StyledStr>| {
        let text = text.map(ToString::to_string).unwrap_or_default();
        let paragraphs = text.split("\n\n").filter(|text| !text.is_empty());
        found.extend(paragraphs.map(str::to_owned));
    };
    keep(command.get_about());
    keep(command.get_long_about());
    for argument in command.get_arguments() {
        keep(argument.get_help());
        keep(argument.get_long_help());
    }
    for child in command.get_subcommands() {
        help_of(child, found);
    }
}

#[test]
fn every_text_has_a_chinese_translation_with_the_same_placeholders() {
    let mut files = Vec::new();
    for folder in [
        "src",
        "../node/archive/src",
        "../node/app/defaults/src",
        "../node/words/src",
        "agent/src",
        "../node/app/files/src",
        "../node/app/efficiency/src",
        "verdict/src",
        "verifier/src",
        "region/src",
        "../node/app/pages/src",
        "../node/app/reports/src",
        "../node/app/office/src",
        "../node/client/src",
        "../node/gateway/devices/src",
        "../node/gateway/src",
        "../testnet/src/demo/commands",
    ] {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
        sources(&folder, &mut files);
    }
    let chinese = within(Language::Chinese, catalog);
    let mut wrong = Vec::new();
    let spoken = files.iter().flat_map(|source| messages_in(source));
    let ids = files
        .iter()
        .flat_map(|source| literals_after("message!(", source));
    let ids: BTreeSet<String> = ids.collect();
    let english = catalog();
    let undefined = ids.iter().filter(|id| !english.contains_key(*id));
    wrong.extend(undefined.map(|id| format!("missing in en.po: {id}")));
    for text in spoken.chain(ids).chain(written_elsewhere()) {
        match chinese.get(&text) {
            None => wrong.push(format!("missing: {text:?} = \"\"")),
            Some(translated)
                if placeholders(translated)
                    != placeholders(english.get(&text).unwrap_or(&text)) =>
            {
                wrong.push(format!("other figures: {text:?} = {translated:?}"));
            }
            Some(_) => {}
        }
    }
    wrong.sort();
    wrong.dedup();
    assert!(
        wrong.is_empty(),
        "in node/words/locales/zh-CN.po:\n{}",
        wrong.join("\n")
    );
}

#[test]
fn message_extraction_handles_escapes_plurals_and_contexts() {
    let source =
        "a(tr!(\"one {}\\n\", 1), tr!(\n  \"{n} day\" | \"{n} \\\n   days\" % 3), tr!(text))";
    assert_eq!(messages_in(source), ["one {}\n", "{n} days"]);
    let in_context = messages_in("tr!(\"column\" => \"due\"), tr!(\"column\" => name)");
    assert_eq!(in_context, [key_in_context("column", "due")]);
    assert_eq!(placeholders("{} of {}"), placeholders("{1} 中的 {0}"));
}

#[test]
fn only_national_certificates_are_called_green_certificates_in_chinese() {
    for (english, chinese) in within(Language::Chinese, catalog)
        .iter()
        .filter(|(_, text)| text.contains("绿证"))
    {
        assert!(
            english.contains("GEC") || chinese.contains("国家绿证"),
            "{chinese}"
        );
    }
}

/// A tenant's bill is a 结算单. 账单 occurs only in the terms for a statement and the utility bill.
#[test]
fn chinese_texts_use_the_glossary_terms_for_bills() {
    let has_other_name = |text: &&String| {
        let rest = text.replace("对账单", "").replace("电网电费账单", "");
        rest.contains("账单")
    };
    let wrong: Vec<&String> = within(Language::Chinese, catalog)
        .values()
        .filter(has_other_name)
        .collect();
    assert!(wrong.is_empty(), "use 结算单 or 电网电费账单: {wrong:#?}");
}
