//! Deprecated translation of formatted text, kept for programs written against earlier releases.

use super::split_template;
use std::collections::BTreeMap;

/// The shortest literal text of a template that is matched. Shorter ones match unrelated messages.
const LETTERS_MIN: usize = 8;

/// Translates a formatted text into Chinese, by exact match or else by the template that it
/// matches.
#[deprecated(note = "translate the template before formatting it")]
pub fn translated(text: &str, texts: &BTreeMap<String, String>) -> String {
    if let Some(known) = texts.get(text) {
        return known.clone();
    }
    let cases = texts.iter().filter_map(|(english, chinese)| {
        let (names, literals) = split_template(english);
        let letters: usize = literals.iter().map(|literal| literal.len()).sum();
        let values = placeholder_values(text, &literals).filter(|_| letters >= LETTERS_MIN)?;
        Some((letters, names, values, chinese))
    });
    match cases.max_by_key(|(letters, ..)| *letters) {
        Some((_, names, values, chinese)) => fill_template(chinese, &names, &values),
        None => text.to_owned(),
    }
}

/// The placeholder values in `text`. `None` if it does not match, or the template has no
/// placeholder.
fn placeholder_values<'a>(text: &'a str, literals: &[&str]) -> Option<Vec<&'a str>> {
    let [first, middle @ .., last] = literals else {
        return None;
    };
    let mut rest = text.strip_prefix(first)?.strip_suffix(last)?;
    let mut values = Vec::new();
    for literal in middle {
        let (value, behind) = rest.split_once(literal)?;
        values.push(value);
        rest = behind;
    }
    values.push(rest);
    Some(values)
}

fn fill_template(chinese: &str, names: &[String], values: &[&str]) -> String {
    let (places, literals) = split_template(chinese);
    let mut text = literals[0].to_owned();
    for (place, literal) in places.iter().zip(&literals[1..]) {
        let found = names.iter().position(|name| name == place);
        text.push_str(found.and_then(|found| values.get(found)).unwrap_or(&""));
        text.push_str(literal);
    }
    text
}

#[cfg(test)]
#[allow(deprecated)]
mod tests {
    use super::*;

    #[test]
    fn formatted_text_is_translated_by_its_matching_template() {
        let texts = [
            ("cannot read {path}; check it", "无法读取 {path}；请检查"),
            ("cannot read {path}", "无法读取 {path}"),
            ("{} of {} are needed here", "需要 {1} 中的 {0}"),
            ("{}: {}", "{}：{}"),
            ("plain", "普通"),
        ];
        let texts = texts.map(|(english, chinese)| (english.to_owned(), chinese.to_owned()));
        let texts = BTreeMap::from(texts);
        for (text, expected) in [
            ("plain", "普通"),
            ("cannot read a {b}; check it", "无法读取 a {b}；请检查"),
            ("cannot read a", "无法读取 a"),
            ("2 of 3 are needed here", "需要 3 中的 2"),
            ("other: text", "other: text"),
        ] {
            assert_eq!(translated(text, &texts), expected);
        }
    }
}
