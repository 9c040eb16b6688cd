//! The words of tables in English, German and Chinese.

use unicode_normalization::UnicodeNormalization;

use crate::options::{Stamps, Unit};

mod kind;
mod measure;
mod quantity;
mod subject;

pub(crate) use kind::{is_kind, kind, split_kind};
pub(crate) use measure::{BANDS, Measure};
pub(crate) use quantity::{is_bill_total, stated_quantity};
pub use subject::meter_kind;
pub(crate) use subject::{
    Naming, Subject, is_medium_header, is_other_medium, names_meter, subject,
};

/// What a column is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    Participant,
    Building,
    /// A meter's name or number, or its kind.
    Meter,
    /// The utility's asset number of a meter.
    Asset,
    /// A customer account, which may have several meters.
    Account,
    Kind,
    Phase,
    /// Text that distinguishes series.
    Label,
    Multiplier,
    /// The ratio of a current or a voltage transformer alone.
    Transformer,
    /// When the previous reading was taken.
    PreviousTime,
    /// A date, a time of day or both.
    Time(Option<Stamps>),
    Energy,
    Register,
    Unit,
    /// Not meter data, such as prices, temperatures and remarks.
    Other,
}

const PARTICIPANT: &str = "participant|participants|tenant|customer|client|company|consumer|\
    prosumer|member|user|participant name|customer name|tenant name|teilnehmer|mieter|kunde|kundin|firma|mitglied|unternehmen|nutzer|参与者|用户|\
    用户名称|用户名|租户|租户名称|客户|客户名称|企业|企业名称|公司|公司名称|户名|\
    电力用户名称|单位名称|商户|商户名称|用电单位|承租单位|承租方|承租人|承租企业|承租户|\
    租赁单位|使用单位|入驻企业|入驻单位|lessee";
const BUILDING: &str = "building|buildings|site|hall|house|location|place|gebäude|gebaeude|halle|\
    standort|haus|objekt|ort|建筑|建筑物|楼宇|楼栋|厂房|楼|位置|地点|安装位置|站点";
const METER: &str = "meter|meters|meter id|meter no|meter number|meter name|meter point|mpan|mprn|nmi|meter serial number|\
    device|device id|serial|serial number|sensor|channel|zähler|zaehler|zählernummer|zählernr|\
    zähler nr|zählpunkt|zaehlpunkt|anlage|anlagennummer|zählpunktnummer|zählpunktbezeichnung|\
    zählernummer id|messstelle|messlokation|marktlokation|messpunkt|gerät|电表|电表号|电表编号|电表名称|表号|表计|\
    表计编号|仪表|仪表名称|计量点|计量点编号|\
    计量点名称|计量点id|电能表编号|电能表号|电表地址|逆变器sn|entity id|statistic id|device name|\
    设备|设备名称|设备编号";
const KIND: &str = "kind|type|obis|obis code|obiscode|obis kennzahl|meter type|meter kind|\
    direction|register type|read type|reading type|art|zählerart|typ|richtung|类型|电表类型|表计类型|方向|\
    表类型|仪表类型|表计类别|电表类别|表具类型|数据类型|数据项|示数类型|电量类型|曲线类型|计量方向|data type";
const TIME: &str = "datumuhrzeit|ablesezeitpunkt|time|timestamp|time stamp|datetime|date time|\
    date and time|moment|interval|period|date|day|measured at|read at|reading date|reading time|\
    hour|zeit|zeitstempel|zeitpunkt|uhrzeit|datum|tag|datum uhrzeit|datum zeit|datum und uhrzeit|\
    datum und zeit|messzeitpunkt|messzeit|ablesedatum|ablesezeit|zeitraum|intervall|时间|时刻|时间戳|日期|\
    日期时间|采集时间|数据时间|数据日期|抄表时间|抄表日期|统计时间|记录时间|时段|utc|time utc|timestamp utc|\
    读数日期|统计日期|本期抄表日期|本次抄表日期|本期抄表时间|本次抄表时间|更新时间|时间段|时点|小时|\
    时段序号|交易日期|交易时段|statistical period|last changed|update time|settlement period";
const START: &str = "interval start|start|start time|start date|start datetime|starttime|from|\
    begin|beginning|period start|start local|start utc|time from|date from|von|beginn|anfang|start zeit|startzeit|\
    startdatum|startuhrzeit|begindate|zeit von|datum von|uhrzeit von|beginn datum|beginn uhrzeit|\
    ab|zeitstempel von|zeitpunkt von|startzeitpunkt|intervallbeginn|intervall beginn|开始时间|起始时间|\
    开始|起始|开始日期|时段开始";
const END: &str = "interval end|end|end time|end date|end datetime|endtime|to|until|till|\
    period end|end local|end utc|time to|date to|bis|ende|endzeit|enddatum|enduhrzeit|zeit bis|datum bis|\
    uhrzeit bis|zeitstempel bis|zeitpunkt bis|endzeitpunkt|intervallende|intervall ende|\
    ende datum|ende uhrzeit|结束时间|截止时间|结束|截止|终止时间|结束日期|时段结束";
const ENERGY: &str = "watt hours|value|values|reading|readings|read value|energy|active energy|amount|\
    quantity|consumption|usage|kwh|wh|mwh|wert|werte|messwert|messwerte|energie|energiemenge|\
    menge|verbrauch|power|leistung|wirkleistung|average power|mean power|值|数值|电量|电能|能耗|用电量|有功电量|\
    正向有功电量|功率|有功功率|平均功率|数据值|读数值";
const REGISTER: &str = "register|meter reading|meter register|counter|counter reading|index|\
    total energy|cumulative|cumulative energy|zählerstand|zaehlerstand|stand|zählwerksstand|\
    zählerstände|读数|示数|电表读数|电表示数|表底|表码|累计电量|总电量|正向有功总|正向有功总示数|正向有功示数|止码";
const ASSET: &str = "asset|asset number|asset no|asset id|资产号|资产编号|表计资产编号|表计资产号|\
    电表资产号|电表资产编号|电能表资产编号|电表局编号|局编号|出厂编号";
const ACCOUNT: &str = "account|account number|account no|customer number|户号|总户号|\
    用户号|用户编号|客户编号|用电户号|房号|房间号";
const PHASE: &str = "phase|相序|功率相序|相别|相位";
const TRANSFORMER: &str = "ct|pt|vt|ct ratio|pt ratio|vt ratio|ct变比|pt变比|ct倍率|pt倍率|电流变比|\
    电压变比|电流互感器变比|电压互感器变比|电流互感器倍率|电压互感器倍率";
const MULTIPLIER: &str = "multiplier|meter multiplier|ratio|transformer ratio|wandlerfaktor|变比|\
    互感器变比|乘率|倍数";
const PREVIOUS_TIME: &str = "previous date|previous reading date|上期抄表日期|上次抄表日期|上期日期|\
    上期抄表时间|上次抄表时间|上月抄表日期";
const UNIT: &str = "unit|units|uom|einheit|einheiten|单位";
const OTHER: &str = "status|state|quality|flag|validity|comment|comments|remark|remarks|note|\
    notes|price|cost|costs|costs eur|tariff|temperature|temp|humidity|row|no|nr|id|currency|\
    source|version|kennzahl|qualität|qualitaet|ersatzwert|bemerkung|anmerkung|preis|kosten|tarif|\
    temperatur|zustand|messwertstatus|lfd nr|quelle|währung|状态|质量|备注|说明|价格|电价|电费|费用|金额|温度|湿度|序号|\
    编号|voltage|current|spannung|strom|电压|电流|功率因数|power factor|frequency|frequenz|频率|cos phi|\
    entry|item|point|year|month|week|weekday|phone|mobile|email|contact|address|area|\
    年|月|年份|月份|星期|行业|地址|联系人|楼层|所属行业|行业类别|行业类型|产业|主营业务|\
    industry|sector";

/// Words that begin a row of sums.
const TOTALS: [&str; 25] = [
    "total",
    "totals",
    "sum",
    "grand total",
    "subtotal",
    "average",
    "mean",
    "summe",
    "gesamt",
    "gesamtsumme",
    "insgesamt",
    "zwischensumme",
    "mittelwert",
    "合计",
    "总计",
    "小计",
    "汇总",
    "平均",
    "全年",
    "全年合计",
    "全年总计",
    "年合计",
    "年度合计",
    "本年合计",
    "full year",
];

/// Normalizes a header's case, punctuation and full-width letters: `Interval_Start (UTC)` becomes
/// `interval start utc`.
pub(crate) fn plain(text: &str) -> String {
    let narrow: String = text.nfkc().collect::<String>().to_lowercase();
    let is_sign = |sign: char| !sign.is_alphanumeric();
    let words = narrow.split(is_sign).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join(" ")
}

fn is_listed(list: &str, word: &str) -> bool {
    list.split('|').any(|listed| listed == word)
}

/// The role of a column whose whole header, apart from a trailing unit, is a known term.
pub(crate) fn role(header: &str) -> Option<Role> {
    if header.is_empty() {
        return None;
    }
    let (name, unit) = split_unit(crate::qualifier::without_applied_ratio(header));
    let word = plain(&name);
    if word.is_empty() {
        return unit.map(|_| Role::Energy);
    }
    let lists = [
        (TIME, Role::Time(None)),
        (START, Role::Time(Some(Stamps::Start))),
        (END, Role::Time(Some(Stamps::End))),
        (PARTICIPANT, Role::Participant),
        (BUILDING, Role::Building),
        (METER, Role::Meter),
        (ASSET, Role::Asset),
        (ACCOUNT, Role::Account),
        (PHASE, Role::Phase),
        (TRANSFORMER, Role::Transformer),
        (MULTIPLIER, Role::Multiplier),
        (PREVIOUS_TIME, Role::PreviousTime),
        (KIND, Role::Kind),
        (REGISTER, Role::Register),
        (ENERGY, Role::Energy),
        (UNIT, Role::Unit),
        (OTHER, Role::Other),
    ];
    // "Zeit (UTC)" is a time, and "unit" names one; neither has a unit itself.
    let compact = word.replace(' ', "");
    let found = |list: &str| is_listed(list, &word) || is_listed(list, &compact);
    let found = lists.iter().find(|(list, _)| found(list));
    let is_price = || unit.is_none() && word.split(' ').any(is_money);
    match found {
        Some((_, role)) => Some(*role),
        None if word.contains("倍率") && unit.is_none() && !word.contains('量') => {
            Some(Role::Multiplier)
        }
        None if is_price() || is_other_quantity(header) => Some(Role::Other),
        None => role_by_part(&word),
    }
}

/// What a longer header is for, by a word in it: `Zählerstand Einheitstarif`, `Datum Beginn`.
fn role_by_part(header: &str) -> Option<Role> {
    const REGISTERS: [&str; 5] = [
        "zählerstand",
        "zaehlerstand",
        "meter reading",
        "示数",
        "表底",
    ];
    /// Words for energy or power columns that are not meters: subtotals of a meter's energy, and
    /// limits.
    const OTHERS: [&str; 8] = [
        "eigendeckung",
        "eigenverbrauch",
        "selbstverbrauch",
        "self consumption",
        "überschuss",
        "ladezustand",
        "state of charge",
        "abregelung",
    ];
    let has = |words: &[&str]| words.iter().any(|word| header.contains(word));
    if has(&REGISTERS) {
        return Some(Role::Register);
    }
    // Self-consumption is part of a plant's yield, but 物业自用 is the landlord's own meter.
    let is_self_use = header.split_once("自用").is_some_and(|(before, _)| {
        let before = before.trim_end_matches("自发");
        before.is_empty() || header.contains("自发自用") || Measure::of(before).1.is_empty()
    });
    if has(&OTHERS) || is_self_use {
        return Some(Role::Other);
    }
    let words: Vec<&str> = header.split(' ').collect();
    let first = *words.first()?;
    let last = *words.last()?;
    if ["zeitstempel", "timestamp", "messzeitpunkt"].contains(&first) {
        return Some(Role::Time(None));
    }
    // "Verbrauchszeitraum Beginn", "Beginn der Messreihe"
    let is_period = has(&[
        "zeitraum",
        "messreihe",
        "period",
        "interval",
        "datum",
        "date",
        "time",
    ]);
    match [first, last] {
        _ if !is_period => None,
        _ if has(&["start time", "start date"]) => Some(Role::Time(Some(Stamps::Start))),
        _ if has(&["end time", "end date"]) => Some(Role::Time(Some(Stamps::End))),
        ["beginn" | "begin" | "start" | "von" | "from", _] => Some(Role::Time(Some(Stamps::Start))),
        [_, "beginn" | "begin" | "start" | "von" | "from"] => Some(Role::Time(Some(Stamps::Start))),
        ["ende" | "end" | "bis" | "to", _] => Some(Role::Time(Some(Stamps::End))),
        [_, "ende" | "end" | "bis" | "to"] => Some(Role::Time(Some(Stamps::End))),
        _ => None,
    }
}

/// A text without its last bracket, and the content of that bracket.
pub(crate) fn split_brackets(text: &str) -> (String, String) {
    let text: String = text.nfkc().collect();
    let (name, inner) = text.rsplit_once(['(', '[']).unwrap_or((&text, ""));
    (
        name.trim().to_owned(),
        inner.trim_end_matches([')', ']', ' ']).to_owned(),
    )
}

/// Whether a header or data type names something other than metered active energy or power.
pub(crate) fn is_other_quantity(text: &str) -> bool {
    const UNITS: &str = "%|°c|°f|°|v|kv|hz|hpa|var|kvar|varh|kvarh|kva|kvah|kwp|¥|€|$|元|m2|m3|m/s|\
        w/m2|wh/m2|kwh/m2|mj/m2|kwh/kwp|kg|min|吨|立方米|立方|gj";
    const PARTS: &str = "无功|视在|理论发电|辐照|损失电量|等效|reactive|apparent|theoretical|irradia|\
        loss due|revenue|blindarbeit|blindleistung|kvarh|峰值功率|peak power|减排量|标准煤|\
        avoided|coal saved|线损|变损";
    const ENDS: &str = "电压|电流|温度|气温|湿度|气压|风速|风向|辐射|容量|因数|收益|单价|面积|电话|手机|\
        手机号|发生时间|voltage|temperature|pressure|capacity";
    let (name, bracket) = split_brackets(&text.to_lowercase());
    is_other_medium(&name) && split_unit(text).1.is_none()
        || is_listed(UNITS, &bracket)
        || bracket.ends_with("/kwh")
        || bracket.starts_with("元/")
        || PARTS
            .split('|')
            .any(|part| name.contains(part) || bracket.contains(part))
        || ENDS.split('|').any(|end| name.ends_with(end))
}

/// Whether a cell is a word for a total and nothing else, unlike the name "Total Tools".
pub(crate) fn is_only_total(cell: &str) -> bool {
    let word = plain(cell);
    TOTALS.contains(&&word[..]) || TOTALS.contains(&&word.replace(' ', "")[..])
}

/// Whether a row's name is that of the park's own connection. 3号楼总表 can be a tenant's meter.
pub(crate) fn names_main_meter(name: &str) -> bool {
    const NAMES: &str =
        "总表|总电表|关口表|关口|进线|总进线|进线总表|高压总表|main|mainmeter|gridmeter";
    const OWNERS: [&str; 6] = ["园区", "厂区", "全园", "供电局", "供电", "park"];
    let word = plain(name).replace(' ', "");
    let rest = OWNERS.iter().find_map(|it| word.strip_prefix(it));
    is_listed(NAMES, rest.unwrap_or(&word))
}

/// Whether a row's name ends with a word for a sum, as 3号楼小计 does.
pub(crate) fn names_subtotal(name: &str) -> bool {
    let word = plain(name);
    let mut sums = ["小计", "合计", "总计", "subtotal"].iter();
    sums.any(|it| word.ends_with(it))
}

/// Whether a cell begins a footnote, a signature line or a summary below a table.
pub(crate) fn is_footer(cell: &str) -> bool {
    const WORDS: &str = "注|备注|说明|制表|制表人|审核|审核人|抄表人|抄表员|数据来源|导出时间|最大值|最小值|\
        平均值|note|notes|source|maximum|minimum";
    let start = cell.split([':', '：']).next().unwrap_or(cell);
    cell.starts_with("```") || is_only_total(start) || is_listed(WORDS, &plain(start))
}

/// The power of ten by which a unit in this text is scaled: 4 for 万kWh.
pub(crate) fn unit_shift(text: &str) -> i32 {
    let text = plain(text).replace(' ', "");
    let is_scaled = text.contains("万kw") || text.contains("万千瓦") || text.ends_with("万度");
    if is_scaled { 4 } else { 0 }
}

/// Whether a header is a common one for remarks, contacts or row numbers.
pub(crate) fn is_annotation(header: &str) -> bool {
    let word = plain(header);
    is_listed(OTHER, &word) && !word.split(' ').any(is_money)
}

/// Whether a word speaks of money: "Estimated Cost Inc. Tax", "Energiekosten".
fn is_money(word: &str) -> bool {
    const MONEY: [&str; 8] = ["cost", "costs", "price", "tax", "eur", "usd", "cny", "rmb"];
    const PARTS: [&str; 6] = ["kosten", "preis", "电费", "电价", "金额", "费用"];
    MONEY.contains(&word) || PARTS.iter().any(|part| word.ends_with(part))
}

/// Generic words that do not name a meter, even with a number beside them.
const GENERAL: &str = "gesamt|total|gemessener|gemessene|gemessen|measured|vorschub|\
    einheitstarif|hochtarif|niedertarif|tarif|wert|value|energy|energie|energiemenge|menge|power|\
    leistung|batterie|battery|speicher|storage|haus|hausverbrauch|house|home|grid|netz|\
    electricity|strom|wechselrichter|inverter|电池|储能|电网|逆变器|总|量|rest|\
    to|from|net|active|ac";

/// The name that is left of a header, or nothing if it has general words alone.
pub(crate) fn own_name(rest: &str) -> &str {
    let word = plain(rest);
    let is_number = |word: &str| word.bytes().all(|byte| byte.is_ascii_digit());
    let is_general = |word: &str| is_listed(GENERAL, word);
    let mut words = word.split(' ');
    let says_nothing =
        words.clone().any(is_general) && words.all(|w| is_general(w) || is_number(w));
    if says_nothing { "" } else { rest }
}

/// Whether a date column holds the days on which meters were read.
pub(crate) fn is_reading_day(header: &str) -> bool {
    let header = plain(header);
    ["抄表", "读数", "read", "ablese"]
        .iter()
        .any(|word| header.contains(word))
}

/// Whether a label such as 计费期间 names the period of the readings. 租赁期间 does not.
pub(crate) fn is_billing_period(label: &str) -> bool {
    const SUBJECTS: &str = "用电|计费|电费|结算|账期|账单|抄表|统计|本期|billing|reading";
    let label = plain(label);
    let has_subject = SUBJECTS.split('|').any(|word| label.contains(word));
    has_subject && !label.contains('上') || is_listed("期间|周期|起止日期|起止时间|period", &label)
}

/// Which end of the values' period a header such as 用电开始时间 names. 合同开始时间 names none.
pub(crate) fn period_bound(header: &str) -> Option<Stamps> {
    let header = plain(header);
    let mut periods = "用电|计费|电费|结算|账期|账单|抄表|统计|周期|本期".split('|');
    let rest = periods.find_map(|it| header.strip_prefix(it))?;
    let bounds = [(START, Stamps::Start), (END, Stamps::End)];
    bounds
        .iter()
        .find(|it| is_listed(it.0, rest))
        .map(|it| it.1)
}

/// Whether the header of a date column says that the dates end their periods.
pub(crate) fn is_period_end(header: &str) -> bool {
    let header = plain(header);
    let is_end = |word: &str| is_listed("end|ending|until|to|ende|bis", word);
    header.contains("结束")
        || header.contains('止') && !header.contains("起止")
        || header.split(' ').any(is_end)
}

/// Orders the headers that name a participant or a meter: the lower, the more usual.
pub(crate) fn rank(header: &str) -> usize {
    let word = plain(header);
    let mut all = [PARTICIPANT, ASSET, METER]
        .into_iter()
        .flat_map(|list| list.split('|'));
    all.position(|it| it == word).unwrap_or(usize::MAX)
}

/// Whether a column is an inverter's yield, which a battery behind it is part of.
pub(crate) fn is_inverter(header: &str) -> bool {
    let header = plain(header);
    ["wechselrichter", "inverter", "逆变器"]
        .iter()
        .any(|word| header.contains(word))
}

/// Whether a row that begins with this cell holds sums.
pub(crate) fn is_total(cell: &str) -> bool {
    let word = plain(cell);
    let first = word.split(' ').next().unwrap_or("");
    TOTALS.contains(&&word[..]) || TOTALS.contains(&first)
}

/// The unit that a word stands for.
pub(crate) fn unit(word: &str) -> Option<Unit> {
    let word: String = word.nfkc().collect::<String>().to_lowercase();
    let word: String = word.chars().filter(|sign| sign.is_alphanumeric()).collect();
    Some(match &word[..] {
        "万kwh" | "万千瓦时" | "万度" => Unit::KilowattHours,
        "万kw" | "万千瓦" => Unit::Kilowatts,
        "wh" | "watthour" | "watthours" | "wattstunden" | "瓦时" => Unit::WattHours,
        "kwh" | "kilowatthour" | "kilowatthours" | "kilowattstunden" | "千瓦时" | "度" => {
            Unit::KilowattHours
        }
        "mwh" | "megawatthours" | "megawattstunden" | "兆瓦时" => Unit::MegawattHours,
        "w" | "watt" | "watts" | "瓦" => Unit::Watts,
        "kw" | "kilowatt" | "kilowatts" | "千瓦" => Unit::Kilowatts,
        "mw" | "megawatt" | "megawatts" | "兆瓦" => Unit::Megawatts,
        _ => return None,
    })
}

/// The unit of `in kWh` and `real energy in kilowatt-hours`.
fn unit_after_in(text: &str) -> &str {
    let text = text.trim_start_matches("in ").trim_start_matches("单位:");
    text.rsplit_once(" in ").map_or(text, |(_, unit)| unit)
}

/// A header's name and unit: `Verbrauch [kWh]`, `load_kwh`, `energy in MWh`.
pub(crate) fn split_unit(header: &str) -> (String, Option<Unit>) {
    let header: String = header.nfkc().collect();
    let header = header.trim();
    for (open, close) in [('(', ')'), ('[', ']'), ('{', '}')] {
        if let Some(start) = header.rfind(open)
            && let Some(length) = header[start..].find(close)
            && let Some(unit) = unit(unit_after_in(&header[start + 1..start + length]))
        {
            let behind = &header[start + length + 1..];
            return (
                format!("{}{behind}", header[..start].trim_end()),
                Some(unit),
            );
        }
    }
    // "watt hours" is two words and one unit.
    if let Some(unit) = unit(header) {
        return (String::new(), Some(unit));
    }
    let is_sign = |sign: char| sign.is_whitespace() || "_-/,:;.".contains(sign);
    if let Some(at) = header.rfind(is_sign) {
        let sign = header[at..].chars().next().map_or(1, char::len_utf8);
        if let Some(unit) = unit(&header[at + sign..]) {
            let name = header[..at].trim_end_matches(is_sign);
            let name = name.strip_suffix(" in").unwrap_or(name);
            return (name.to_owned(), Some(unit));
        }
    }
    // "用电量kWh"
    let name = header.trim_end_matches(|sign: char| sign.is_ascii_alphabetic() || sign == '万');
    if name.ends_with(['量', '率', '数', '总', '荷'])
        && let Some(unit) = unit(&header[name.len()..])
    {
        return (name.to_owned(), Some(unit));
    }
    // "Active energy Wh (A)", "KWH 15 consumption". A single W may be the west.
    let mut words = header.split(|sign: char| !sign.is_alphanumeric());
    let is_energy = |word: &&str| ["wh", "kwh", "mwh"].contains(&&word.to_lowercase()[..]);
    if let Some(word) = words.find(is_energy) {
        let start = word.as_ptr() as usize - header.as_ptr() as usize;
        // A phase after the unit is not part of the name.
        let behind = &header[start + word.len()..];
        let behind = if behind.len() <= 4 { "" } else { behind };
        let name = format!("{}{behind}", &header[..start]);
        return (name.trim().to_owned(), unit(word));
    }
    (header.to_owned(), None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn english_german_and_chinese_headers_map_to_the_same_column_roles() {
        for (headers, expected) in [
            (["Participant", "TEILNEHMER", "租户"], Role::Participant),
            (["building", "Gebäude", "楼宇"], Role::Building),
            (
                ["Time stamp", "Datum/Uhrzeit", "采集时间"],
                Role::Time(None),
            ),
            (
                ["interval_start", "Zeit von", "开始时间"],
                Role::Time(Some(Stamps::Start)),
            ),
            (
                ["Interval End", "bis", "结束时间"],
                Role::Time(Some(Stamps::End)),
            ),
            (
                ["watt_hours", "Verbrauch (kWh)", "用电量（千瓦时）"],
                Role::Energy,
            ),
            (
                ["Meter reading", "Zählerstand [kWh]", "电表示数"],
                Role::Register,
            ),
            (["Status", "Temperatur", "备注"], Role::Other),
        ] {
            for header in headers {
                assert_eq!(role(header), Some(expected), "{header}");
            }
        }
        for (header, expected) in [
            ("Zaehlerstand Einheitstarif", Some(Role::Register)),
            (
                "Verbrauchszeitraum Beginn",
                Some(Role::Time(Some(Stamps::Start))),
            ),
            ("Ende der Messreihe", Some(Role::Time(Some(Stamps::End)))),
            ("Eigendeckung (kWh)", Some(Role::Other)),
            ("Estimated Cost Inc. Tax (p)", Some(Role::Other)),
            (
                "Read Date and End Time",
                Some(Role::Time(Some(Stamps::End))),
            ),
            ("bakery load", None),
            ("Anfang & Ende GmbH", None),
        ] {
            assert_eq!(role(header), expected, "{header}");
        }
        assert_eq!(own_name("Gesamt - 1.8.0"), "");
        assert_eq!(own_name("Energie Süd 2"), "Energie Süd 2");
        assert_eq!(own_name("2"), "2");
    }

    #[test]
    fn a_header_is_split_into_name_and_unit() {
        for (header, name, expected) in [
            ("Verbrauch [kWh]", "Verbrauch", Some(Unit::KilowattHours)),
            ("load_kwh", "load", Some(Unit::KilowattHours)),
            (
                "Usage(Real energy in kilowatt-hours)",
                "Usage",
                Some(Unit::KilowattHours),
            ),
            ("energy in MWh", "energy", Some(Unit::MegawattHours)),
            ("watt_hours", "", Some(Unit::WattHours)),
            ("有功功率（kW）", "有功功率", Some(Unit::Kilowatts)),
            ("一号厂房(度)", "一号厂房", Some(Unit::KilowattHours)),
            (
                "Active energy Wh(A)",
                "Active energy",
                Some(Unit::WattHours),
            ),
            ("KWH 15 use", "15 use", Some(Unit::KilowattHours)),
            ("Hall 3", "Hall 3", None),
            ("Hall W 3", "Hall W 3", None),
            ("Halle (EG)", "Halle (EG)", None),
        ] {
            assert_eq!(split_unit(header), (name.to_owned(), expected), "{header}");
        }
    }
}
