//! What a header or a data type says about a measured value.

use wattle_formats::registration::MeterKind;

use super::{
    Role, is_listed, is_only_total, kind, own_name, plain, role, split_kind, split_unit, unit_shift,
};
use crate::options::Unit;
use crate::raw::{Part, Quantity};

/// The roles of the time-of-use registers: 尖, 峰, 平, 谷 and 深谷.
pub(crate) const BANDS: [&str; 5] = ["sharp", "peak", "flat", "valley", "deep-valley"];

/// The meaning of a value, as far as it is stated.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Measure {
    pub(crate) kind: Option<MeterKind>,
    pub(crate) quantity: Option<Quantity>,
    pub(crate) unit: Option<Unit>,
    /// The power of ten by which the unit is scaled.
    pub(crate) shift: i32,
    pub(crate) part: Option<Part>,
    pub(crate) is_previous: bool,
    pub(crate) is_total: bool,
    /// Whether it is 正向, which is consumption or generation depending on the meter.
    pub(crate) is_forward: bool,
    /// Whether both load and generation are named, as in `load_before_pv`.
    pub(crate) is_ambiguous: bool,
}

#[derive(Clone, Copy)]
enum Term {
    Kind(MeterKind),
    Quantity(Quantity),
    Part(Part),
    Previous,
    Total,
    Forward,
    Neutral,
}

/// The terms from which headers such as 上期正向有功峰示数 are composed.
const TERMS: [(&str, Term); 21] = [
    (
        "用电|用电量|耗电|耗电量|负荷|负载|consumption|usage",
        Term::Kind(MeterKind::Load),
    ),
    (
        "发电|发电量|光伏|pv|yield|generation|production",
        Term::Kind(MeterKind::Generation),
    ),
    (
        "反向|上网|馈电|馈网|reverse|export",
        Term::Kind(MeterKind::Export),
    ),
    ("下网|购电|购电量|import", Term::Kind(MeterKind::Import)),
    ("充电|充电量", Term::Kind(MeterKind::Charge)),
    ("放电|放电量", Term::Kind(MeterKind::Discharge)),
    (
        "示数|示值|读数|表底|表码|底数|止码|止度|止数|累计|累积|register|cumulative|lifetime",
        Term::Quantity(Quantity::Register),
    ),
    (
        "当日|今日|当天|日累计|当日累计|今日累计|日|daily|today|etoday",
        Term::Quantity(Quantity::Daily),
    ),
    ("功率|power", Term::Quantity(Quantity::Power)),
    // Meters number their rates in this order (DL/T 645).
    ("尖|尖峰|费率1|费率一|sharp", Term::Part(Part::Band(0))),
    ("峰|高峰|费率2|费率二|peak", Term::Part(Part::Band(1))),
    ("平|费率3|费率三|flat|shoulder", Term::Part(Part::Band(2))),
    (
        "谷|低谷|费率4|费率四|valley|offpeak",
        Term::Part(Part::Band(3)),
    ),
    ("深谷|费率5|费率五|deepvalley", Term::Part(Part::Band(4))),
    (
        "需量|最大需量|需量值|最大需量值|计费需量|结算需量|maximumdemand|maxdemand|peakdemand|\
         billeddemand|billingdemand",
        Term::Part(Part::Demand),
    ),
    ("a相|b相|c相|phasea|phaseb|phasec", Term::Part(Part::Phase)),
    (
        "上期|上月|上次|期初|起始|起码|起度|起数|previous|opening",
        Term::Previous,
    ),
    ("总|合计|总计|园区总|三相|合相|total", Term::Total),
    ("正向|forward", Term::Forward),
    (
        "有功|电量|电能|电能量|用量|度数|瞬时|实际|实用|平均|本期|本月|本次|期末|抄见|抄表|段|时段|曲线",
        Term::Neutral,
    ),
    (
        "active|energy|reading|current|present|closing",
        Term::Neutral,
    ),
];

impl Measure {
    /// Splits a header into its meaning and the name that remains, such as a tenant's.
    pub(crate) fn of(text: &str) -> (Measure, String) {
        let (name, unit) = split_unit(text);
        let role = role(&name);
        let base = Measure {
            unit,
            shift: unit_shift(text),
            quantity: (role == Some(Role::Register)).then_some(Quantity::Register),
            is_total: is_only_total(&name),
            ..Measure::default()
        };
        let compact = plain(&name).replace(' ', "");
        if let (mut whole, "") = base.strip(&compact, true) {
            if is_listed(
                "反向有功总|currentreading|presentreading|closingreading",
                &compact,
            ) {
                whole.quantity = Some(Quantity::Register);
            }
            return (whole, String::new());
        }
        // After a separator, even a single character is a term and not the end of a name.
        if let Some((own, terms)) = name.rsplit_once(['/', '-', '_', ' ', ':', '|'])
            && !terms.is_ascii()
            && let (measure @ Measure { kind: Some(_), .. }, "") = base.strip(terms, true)
        {
            return (measure, own_name(own.trim()).to_owned());
        }
        let (mut measure, rest) = base.strip(&name, false);
        let rest = rest.trim_end_matches([' ', '-', '_', '/', ':', '|']);
        if matches!(role, Some(Role::Energy | Role::Register)) && (rest == name || rest == "电表")
        {
            measure.kind = kind(&name);
            return (measure, String::new());
        }
        let (named, rest) = match measure.kind {
            Some(kind) => (Some(kind), rest.to_owned()),
            None => split_kind(rest),
        };
        measure.is_ambiguous = measure.kind.is_none()
            && named == Some(MeterKind::Generation)
            && kind(&rest) == Some(MeterKind::Load);
        measure.kind =
            named.or_else(|| kind(&name).filter(|_| name.is_ascii() && name.contains(':')));
        (measure, own_name(&rest).to_owned())
    }

    /// Removes terms from the end of a text. Those that could end a name, such as the 峰 of 华峰,
    /// count only with `all`.
    fn strip(mut self, mut text: &str, all: bool) -> (Measure, &str) {
        loop {
            let terms = TERMS
                .iter()
                .flat_map(|(words, term)| words.split('|').map(move |word| (word, *term)));
            let found = terms.filter(|(word, term)| {
                text.ends_with(word)
                    && (all
                        || !word.is_ascii()
                            && word.len() > 3
                            && !matches!(term, Term::Part(Part::Band(_))))
            });
            let Some((word, term)) = found.max_by_key(|(word, _)| word.len()) else {
                return (self, text);
            };
            match term {
                Term::Kind(kind) if word == "反向" => self.kind = Some(kind),
                Term::Kind(kind) if self.kind.is_some_and(|own| own != kind) => {
                    return (self, text);
                }
                Term::Kind(kind) => self.kind = Some(kind),
                Term::Quantity(quantity) => self.quantity = self.quantity.or(Some(quantity)),
                Term::Part(part) => self.part = self.part.or(Some(part)),
                Term::Previous => self.is_previous = true,
                Term::Total => self.is_total = true,
                Term::Forward => self.is_forward = true,
                Term::Neutral => {}
            }
            text = &text[..text.len() - word.len()];
        }
    }

    /// Completes this meaning with a less specific one.
    pub(crate) fn or(self, other: Measure) -> Measure {
        Measure {
            kind: self.kind.or(other.kind),
            quantity: self.quantity.or(other.quantity),
            unit: self.unit.or(other.unit),
            shift: if self.unit.is_some() {
                self.shift
            } else {
                other.shift
            },
            part: self.part.or(other.part),
            is_previous: self.is_previous || other.is_previous,
            is_total: self.is_total || other.is_total,
            is_forward: self.is_forward || other.is_forward,
            is_ambiguous: self.is_ambiguous || self.kind.is_none() && other.is_ambiguous,
        }
    }

    /// The quantity. The unit decides between energy and power.
    pub(crate) fn resolved(self) -> Quantity {
        match (self.quantity, self.unit.map(Unit::is_power)) {
            (Some(Quantity::Register), _) => Quantity::Register,
            (_, Some(true)) | (Some(Quantity::Power), None) => Quantity::Power,
            (Some(Quantity::Daily), _) => Quantity::Daily,
            _ => Quantity::Energy,
        }
    }
}
