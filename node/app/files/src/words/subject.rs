//! What a header or a cell says that a meter measures. Lists, readings and studies all ask here.

use wattle_formats::registration::MeterKind;

use super::{is_kind, is_listed, kind, plain};

/// What a meter measures.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Subject {
    /// Electricity in an unstated direction.
    Electricity,
    Kind(MeterKind),
    /// Generation, by a word that cannot mean a factory's production.
    Solar,
    Water,
    /// Gas, steam or district heat.
    Fuel,
    /// Another medium, or the electricity for it, as in "heat" and "Bakery water".
    PossibleMedium,
    /// The difference between the two directions.
    Net,
}

/// A subject that a text names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Naming {
    pub(crate) subject: Subject,
    /// Whether the text says nothing else, as 屋顶光伏 does and "Solar Tools" does not.
    pub(crate) is_whole: bool,
}

const ELECTRICITY: &str = "电|电能|电度|电力|electricity|electric|strom";
const SOLAR: &str = "光伏|太阳能|发电|pv|solar|photovoltaic|photovoltaik";
const WATER: &str = "水|冷水|热水|自来水|water|coldwater|hotwater|wasser|kaltwasser|warmwasser";
const FUEL: &str = "气|燃气|煤气|天然气|蒸汽|热力|热量|冷量|gas|naturalgas|erdgas|steam|fernwärme";
const HEAT: &str = "heat|wärme";
const NET: &str = "净|net|netto|saldo";
const METER: &str = "表|meter|zähler";
const USE: &str = "用|耗|负荷|consumption|usage|use|load|verbrauch";
/// Words that may accompany any subject.
const NEUTRAL: &str = "量|费|总|号|楼|栋|计量|有功|读数|示数|本月|本期|上月|上期|单相|三相|智能|\
    reading|total|energy|power";
/// Words that say where a plant is, or that it is one.
const PLANT: &str = "屋顶|屋面|楼顶|车棚|厂房|厂区|仓库|车间|园区|分布式|电站|站|系统|项目|并网|逆变器|期|区|一|二|三|\
    四|五|东|西|南|北|roof|rooftop|carport|plant|system|array|panel|panels|inverter|generation|\
    production|north|south|east|west|dach|anlage";

/// Parts of longer texts that name a meter for another medium.
const WATER_METERS: &str = "水表|用水量|water meter|wasserzähler";
const FUEL_METERS: &str = "燃气表|煤气表|天然气表|蒸汽表|热量表|冷量表|用气量|gas meter|heat meter|\
    gaszähler";

const MEDIUM_ENDINGS: &str = "用水|用气|自来水|燃气|天然气|蒸汽| water| gas| steam| wasser";

/// What a text says that its meter measures.
pub(crate) fn subject(text: &str) -> Option<Naming> {
    if !text.contains(char::is_alphabetic) {
        return None;
    }
    let text = plain(text);
    let whole = whole_subject(&text);
    Some(Naming {
        subject: whole.or_else(|| mentioned_subject(&text))?,
        is_whole: whole.is_some(),
    })
}

/// The kind of meter that a cell names, such as `load`, 光伏发电表 or 上网.
#[must_use]
pub fn meter_kind(cell: &str) -> Option<MeterKind> {
    match subject(cell).filter(|it| it.is_whole)?.subject {
        Subject::Kind(kind) => Some(kind),
        Subject::Solar => Some(MeterKind::Generation),
        _ => None,
    }
}

/// Whether a text has a word for a meter.
pub(crate) fn names_meter(text: &str) -> bool {
    let text = text.to_lowercase();
    METER.split('|').any(|it| text.contains(it))
}

/// Whether a header says that its cells are electricity, water or gas.
pub(crate) fn is_medium_header(header: &str) -> bool {
    const HEADERS: &str = "能源类型|能源种类|能源类别|能源品种|能耗类型|介质|能源介质|\
        medium|commodity|energy type";
    is_listed(HEADERS, &plain(header))
}

/// Whether a text names water, gas or district heat.
pub(crate) fn is_other_medium(text: &str) -> bool {
    subject(text).is_some_and(|it| matches!(it.subject, Subject::Water | Subject::Fuel))
}

fn whole_subject(text: &str) -> Option<Subject> {
    let terms = terms(text).unwrap_or_default();
    let has = |list: &str| terms.iter().any(|it| is_listed(list, it));
    let is_medium = !has(ELECTRICITY) && !has(PLANT) && !has(SOLAR);
    let bare = text.trim_end_matches('表').trim_end_matches(" meter");

    if has(WATER) || has(FUEL) || has(HEAT) {
        let medium = if has(WATER) {
            Subject::Water
        } else if has(FUEL) || has(METER) {
            Subject::Fuel
        } else {
            Subject::PossibleMedium
        };
        is_medium.then_some(medium)
    } else if has(SOLAR) {
        (!has(USE)).then_some(Subject::Solar)
    } else if has(NET) && !has(PLANT) {
        Some(Subject::Net)
    } else if is_kind(bare) {
        kind(bare).map(Subject::Kind)
    } else {
        (has(ELECTRICITY) && !has(PLANT)).then_some(Subject::Electricity)
    }
}

fn mentioned_subject(text: &str) -> Option<Subject> {
    let has = |list: &str| list.split('|').any(|it| text.contains(it));
    if has(WATER_METERS) && !text.contains('电') {
        Some(Subject::Water)
    } else if has(FUEL_METERS) && !text.contains('电') {
        Some(Subject::Fuel)
    } else if has(SOLAR) && kind(text) == Some(MeterKind::Generation) {
        Some(Subject::Solar)
    } else {
        let name = text.trim_end_matches(['用', '量']);
        let name = name
            .trim_end_matches(" consumption")
            .trim_end_matches(" usage");
        let mut endings = MEDIUM_ENDINGS.split('|');
        endings
            .any(|it| name.ends_with(it))
            .then_some(Subject::PossibleMedium)
    }
}

/// The known terms of which a text consists, apart from numbers and single letters.
fn terms(text: &str) -> Option<Vec<&'static str>> {
    let signs = Vec::from_iter(text.chars());
    let is_latin = |sign: &char| sign.is_ascii_alphabetic() || "äöü".contains(*sign);
    let runs = signs.chunk_by(|a, b| is_latin(a) == is_latin(b));
    let words = runs.filter(|run| run.len() > 1 || !is_latin(&run[0]));
    let letters = String::from_iter(words.flatten().filter(|it| it.is_alphabetic()));

    let lists = [
        ELECTRICITY,
        SOLAR,
        WATER,
        FUEL,
        HEAT,
        NET,
        METER,
        USE,
        NEUTRAL,
        PLANT,
    ];
    let mut terms = Vec::new();
    let mut rest = letters.as_str();
    while !rest.is_empty() {
        let known = lists.iter().flat_map(|list| list.split('|'));
        let term = known
            .filter(|it| rest.starts_with(it))
            .max_by_key(|it| it.len())?;
        terms.push(term);
        rest = &rest[term.len()..];
    }
    Some(terms)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_names_its_subject_wholly_in_passing_or_not_at_all() {
        let whole = [
            ("电表|三相电表|Electricity", Subject::Electricity),
            (
                "用电|负荷表|load|Load meter",
                Subject::Kind(MeterKind::Load),
            ),
            ("上网表|export", Subject::Kind(MeterKind::Export)),
            (
                "光伏发电表|A栋屋顶光伏|Roof PV 2|PV-01|太阳能",
                Subject::Solar,
            ),
            ("水|1号楼水表|用水量|Cold water", Subject::Water),
            ("燃气费|天然气|Gas consumption|heat meter", Subject::Fuel),
            ("Net|净用电量|Net consumption", Subject::Net),
        ];
        let in_passing = [
            ("Solar Tools|华阳光伏", Subject::Solar),
            ("宿舍水表", Subject::Water),
            ("食堂天然气用量|Bakery gas", Subject::PossibleMedium),
        ];
        for (cases, is_whole) in [(&whole[..], true), (&in_passing[..], false)] {
            for (texts, subject) in cases.iter().copied() {
                for text in texts.split('|') {
                    let expected = Naming { subject, is_whole };
                    assert_eq!(super::subject(text), Some(expected), "{text}");
                }
            }
        }

        let others = "水泵|Gas station|水电费|电气|华阳光伏有限公司|Production hall|Netz|2.8|D1";
        for text in others.split('|') {
            assert_eq!(subject(text), None, "{text}");
        }
    }
}
