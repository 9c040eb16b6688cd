//! Recognizes a meter's kind from its name or OBIS code.

use wattle_formats::registration::MeterKind;

use super::plain;

/// Substrings that indicate a meter's kind. A leading `=` requires a whole word. EV chargers are
/// loads, and discharging is listed before charging, which it contains.
const KINDS: [(&str, MeterKind); 52] = [
    ("charging station", MeterKind::Load),
    ("charging point", MeterKind::Load),
    ("ladesäule", MeterKind::Load),
    ("ladestation", MeterKind::Load),
    ("wallbox", MeterKind::Load),
    ("充电桩", MeterKind::Load),
    ("充电站", MeterKind::Load),
    ("discharg", MeterKind::Discharge),
    ("entlad", MeterKind::Discharge),
    ("放电", MeterKind::Discharge),
    ("=charge", MeterKind::Charge),
    ("charging", MeterKind::Charge),
    ("=ladung", MeterKind::Charge),
    ("beladung", MeterKind::Charge),
    ("=laden", MeterKind::Charge),
    ("充电", MeterKind::Charge),
    ("einspeis", MeterKind::Export),
    ("=export", MeterKind::Export),
    ("=exported", MeterKind::Export),
    ("=injectie", MeterKind::Export),
    ("feed in", MeterKind::Export),
    ("=returned", MeterKind::Export),
    ("上网", MeterKind::Export),
    ("=pv", MeterKind::Generation),
    ("solar", MeterKind::Generation),
    ("generation", MeterKind::Generation),
    ("photovolt", MeterKind::Generation),
    ("erzeug", MeterKind::Generation),
    ("production", MeterKind::Generation),
    ("=produced", MeterKind::Generation),
    ("=generated", MeterKind::Generation),
    ("=yield", MeterKind::Generation),
    ("=ertrag", MeterKind::Generation),
    ("发电", MeterKind::Generation),
    ("光伏", MeterKind::Generation),
    ("太阳能", MeterKind::Generation),
    ("=import", MeterKind::Import),
    ("=imported", MeterKind::Import),
    ("=afname", MeterKind::Import),
    ("netzbezug", MeterKind::Import),
    ("=bezug", MeterKind::Import),
    ("下网", MeterKind::Import),
    ("=load", MeterKind::Load),
    ("consum", MeterKind::Load),
    ("verbrauch", MeterKind::Load),
    ("=usage", MeterKind::Load),
    ("=demand", MeterKind::Load),
    ("=last", MeterKind::Load),
    ("用电", MeterKind::Load),
    ("负荷", MeterKind::Load),
    ("负载", MeterKind::Load),
    ("耗电", MeterKind::Load),
];

/// Endings of company names. The words before them describe a business, not a meter.
const COMPANY: &str = "公司|科技|集团|股份|设备|材料|制造|ltd|inc|llc|gmbh|co";

/// What a meter counts by its name, and which of [`KINDS`] says it.
fn named_kind(name: &str) -> Option<(MeterKind, &'static str)> {
    let name = plain(name);
    let says = |part: &str| match part.strip_prefix('=') {
        Some(word) => name.split(' ').any(|own| own == word),
        None => name.contains(part),
    };
    let last = name.rsplit(' ').next()?;
    if COMPANY
        .split('|')
        .any(|end| last == end || !end.is_ascii() && last.ends_with(end))
    {
        return None;
    }
    // In "Solar Tools consumption" the last word names the quantity.
    let is_last = |part: &str| part.is_ascii() && last.starts_with(part.trim_start_matches('='));
    let mut all = KINDS.iter().filter(|(part, _)| says(part));
    let load = all
        .clone()
        .find(|(part, kind)| *kind == MeterKind::Load && is_last(part));
    let found = load.or(all.next())?;
    Some((found.1, found.0))
}

/// What a meter counts, if the word says it.
pub(crate) fn kind(word: &str) -> Option<MeterKind> {
    obis(word).or_else(|| named_kind(word).map(|(kind, _)| kind))
}

/// Whether a word says what a meter counts and nothing else.
pub(crate) fn is_kind(word: &str) -> bool {
    let (kind, rest) = split_kind(word);
    obis(word).is_some() || kind.is_some() && rest.is_empty()
}

/// What a meter counts, and the rest of its name: `Bäckerei Verbrauch` is a load of `Bäckerei`.
pub(crate) fn split_kind(name: &str) -> (Option<MeterKind>, String) {
    let (kind, rest) = split_first_kind(name);
    // "光伏发电" has two words for the same kind.
    match split_first_kind(&rest) {
        (again, shorter) if again == kind && shorter.len() < rest.len() => (kind, shorter),
        _ => (kind, rest),
    }
}

fn split_first_kind(name: &str) -> (Option<MeterKind>, String) {
    let Some((kind, part)) = named_kind(name) else {
        return (None, name.trim().to_owned());
    };
    let is_sign = |sign: char| sign.is_whitespace() || "_-/,:;.|·".contains(sign);
    let word = part.trim_start_matches('=');
    // A charging point keeps its name: it says more than that it is a load.
    if kind == MeterKind::Load && KINDS[..7].iter().any(|(listed, _)| *listed == part) {
        return (Some(kind), name.trim().to_owned());
    }
    if !word.is_ascii()
        && word
            .chars()
            .all(|sign| !sign.is_ascii() && !"äöü".contains(sign))
    {
        let rest = name.replace(&format!("{word}量"), "").replace(word, "");
        return (Some(kind), rest.trim_matches(is_sign).to_owned());
    }
    let keeps = |own: &&str| !plain(own).contains(word);
    // Keep the punctuation between the remaining words.
    let mut rest = String::new();
    let mut place = 0;
    for own in name.split(is_sign).filter(|own| !own.is_empty()) {
        let start = own.as_ptr() as usize - name.as_ptr() as usize;
        if keeps(&own) {
            rest.push_str(&name[place..start + own.len()]);
        }
        place = start + own.len();
    }
    rest.push_str(&name[place..]);
    (Some(kind), rest.trim_matches(is_sign).to_owned())
}

/// The direction that an OBIS code names: 1 is energy from the grid, 2 energy to it.
fn obis(word: &str) -> Option<MeterKind> {
    let code = word.rsplit(':').next()?.trim();
    let mut parts = code.split('.');
    let direction = match parts.next()? {
        "1" => MeterKind::Import,
        "2" => MeterKind::Export,
        _ => return None,
    };
    let is_number = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
    // "1.0" is a meter number saved by a spreadsheet.
    is_number(parts.next().filter(|part| !part.starts_with('0'))?).then_some(direction)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_header_is_split_into_meter_name_and_kind() {
        for (name, kind, rest) in [
            ("Bäckerei Verbrauch", Some(MeterKind::Load), "Bäckerei"),
            (
                "joinery/Hall-1/pv",
                Some(MeterKind::Generation),
                "joinery/Hall-1",
            ),
            (
                "joinery/Hall-1/discharge",
                Some(MeterKind::Discharge),
                "joinery/Hall-1",
            ),
            ("一号厂房用电量", Some(MeterKind::Load), "一号厂房"),
            ("光伏发电", Some(MeterKind::Generation), ""),
            ("Ladesäule Nord", Some(MeterKind::Load), "Ladesäule Nord"),
            ("Netzbezug", Some(MeterKind::Import), ""),
            ("Bakery", None, "Bakery"),
            ("Lastwagen GmbH", None, "Lastwagen GmbH"),
        ] {
            assert_eq!(split_kind(name), (kind, rest.to_owned()), "{name}");
        }
        assert_eq!(kind("1-1:1.29.0"), Some(MeterKind::Import));
        assert_eq!(kind("2.8.0"), Some(MeterKind::Export));
    }
}
