//! The columns of a tenant list, and the parsing of its rows.

use std::collections::BTreeMap;

use tr::tr;
use unicode_normalization::UnicodeNormalization as _;
use wattle_files::{Field, ListRow, meter_kind};
use wattle_formats::billing::Party;
use wattle_formats::keys::PublicKey;
use wattle_formats::metering::{BANDS, BandWindow, LoadProfile};
use wattle_formats::registration::{MeterKind, Metering, Ratio, is_name, is_text};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::{Money, Price, WattHours};
use wattle_reports::labels::lettered_building;
use wattle_words::amount;
use wattle_words::language::{Language, current_language};

use crate::plan::Refusal;
use crate::plan::lease::{ClearedTerms, LeaseChange, LeasePricing};
use crate::values;

/// The first columns of a tenant list. [`COLUMNS`] has all of them. A column that reading sheets
/// have too lists only its Chinese heading, because the reader knows its other headers.
pub const FIELDS: [Field; 36] = [
    text("participant", "租户|参与方"),
    text("key", "公钥"),
    numeric("building", "楼号"),
    numeric("tariff", "电价编号|电价"),
    numeric("generation", "发电功率|装机容量|光伏容量"),
    numeric("connection", "接入功率|接入容量|合同容量|报装容量"),
    text("metering", "计量方式"),
    text("meter", "电表|电表类型"),
    text("meter key", "电表公钥"),
    numeric("rated", "额定功率"),
    numeric("register", "表底"),
    numeric("ratio", "倍率"),
    text("asset", "资产编号"),
    text("parent", "上级电表|上级表"),
    text("mode", "抄表方式|read mode|reading mode"),
    text("profile", "负荷曲线|负荷类型|班次"),
    text("windows", "分时时段"),
    text("from", "起租日期|入驻日期|起始日期|move in"),
    text("legal name", "单位全称|单位名称|公司全称|发票抬头"),
    text("tax id", "税号|纳税人识别号|统一社会信用代码"),
    text("address", "地址|单位地址|地址电话"),
    text("bank", "开户行|开户银行"),
    text("bank account", "银行账号|账号"),
    numeric("payment days", "账期|付款期限"),
    numeric("opening balance", "期初余额|期初预存|预存余额"),
    numeric("opening debt", "期初欠费|期初欠款|历史欠费"),
    numeric("fixed price", "固定电价|一口价|包干电价"),
    numeric("average uplift", "均价上浮|平均电价上浮"),
    numeric("demand price", "需量电价|基本电价"),
    numeric("fee", "固定费用|月服务费|服务费"),
    numeric("loss uplift", "线损上浮|线损率|损耗率"),
    numeric("sharp", "尖"),
    numeric("peak", "峰"),
    numeric("flat", "平"),
    numeric("valley", "谷"),
    numeric("deep valley", "深谷"),
];

/// The columns of a tenant list.
pub const COLUMNS: &[Field] = &{
    let later = [
        text("until", "退租日期|move out"),
        text("direction", "借贷方向"),
        numeric("wattle point", "wattle 计量点"),
        numeric(
            "feed-in price",
            "上网电价|余电上网电价|feed in price|feed in",
        ),
        numeric("energy price", "电度电价"),
        numeric("service charge", "度电服务费"),
        text("point group", "计量点分组"),
    ];
    let mut all = [later[0]; FIELDS.len() + 7];
    let (first, rest) = all.split_at_mut(FIELDS.len());
    first.copy_from_slice(&FIELDS);
    rest.copy_from_slice(&later);
    all
};

/// The keywords of cells, each with its Chinese forms. The file reader knows the kinds of meters.
const KEYWORDS: [(&str, &str); 12] = [
    ("connection", "关口|并网点"),
    ("main-import", "总表正向|总"),
    ("main-export", "总表反向"),
    ("interval", "自动|远程|自动抄|远程抄"),
    ("periodic", "人工|手抄|人工抄|每月|manual|monthly"),
    ("flat", "全天|全天均匀|三班"),
    ("day-shift", "白班"),
    ("night-shift", "夜班"),
    ("daylight", "日照"),
    ("tariff", "同电价"),
    ("new", "生成"),
    ("none", "取消"),
];

const fn text(name: &'static str, aliases: &'static str) -> Field {
    Field {
        name,
        aliases,
        is_numeric: false,
    }
}

const fn numeric(name: &'static str, aliases: &'static str) -> Field {
    Field {
        is_numeric: true,
        ..text(name, aliases)
    }
}

/// A public key, or a request to generate one.
#[derive(Debug, Clone, Copy)]
pub(super) enum Key {
    Given(PublicKey),
    New,
}

/// A meter's time-of-use program.
#[derive(Debug)]
pub(super) enum Windows {
    Listed(Vec<BandWindow>),
    OfTariff,
}

/// Parses a date or time.
type TimeParser<'a> = &'a dyn Fn(&str) -> Result<DeliveryInterval, String>;

/// A parsed row. It has a point if `building` is set, and a meter if `meter` is.
#[derive(Debug, Default)]
pub(super) struct Line {
    pub(super) line: u64,
    pub(super) participant: String,
    pub(super) key: Option<Key>,
    pub(super) building: Option<u16>,
    pub(super) tariff: Option<u16>,
    pub(super) generation: Option<u32>,
    pub(super) connection: Option<u32>,
    pub(super) metering: Option<Metering>,
    pub(super) meter: Option<MeterKind>,
    /// Whether the row describes a meter without giving its kind.
    pub(super) is_kind_assumed: bool,
    pub(super) meter_key: Option<Key>,
    pub(super) rated: Option<u32>,
    pub(super) register: Option<WattHours>,
    pub(super) ratio: Option<Ratio>,
    pub(super) asset: Option<String>,
    /// The asset number or ID of the parent meter.
    pub(super) parent: Option<String>,
    pub(super) is_main: bool,
    pub(super) is_periodic: Option<bool>,
    pub(super) profile: Option<LoadProfile>,
    pub(super) windows: Option<Windows>,
    /// The opening time-of-use registers.
    pub(super) bands: Option<[WattHours; BANDS]>,
    pub(super) from: Option<DeliveryInterval>,
    /// The first interval after the tenancy. The inner `None` cancels a move-out.
    pub(super) until: Option<Option<DeliveryInterval>>,
    /// The point, for a tenant who has several in one building.
    pub(super) point: Option<u32>,
    /// The rows of a tenant that have one such label form a point of their own.
    pub(super) group: Option<String>,
    /// The ID of a registered meter, which the asset column gives as `#ID`.
    pub(super) meter_id: Option<u32>,
    pub(super) clears_parent: bool,
    /// Whether the point returns from a fixed or average price to its tariff.
    pub(super) clears_price: bool,
    pub(super) party: Party,
    /// The balance at the park's first interval. A debt is negative.
    pub(super) opening_balance: Option<Money>,
    pub(super) lease: LeaseChange,
    /// One price for all hours, beside which the point still pays for capacity and shared energy.
    pub(super) energy_price: Option<Price>,
    /// The plant's own feed-in price. The inner `None` returns it to the park's.
    pub(super) feed_in: Option<Option<Price>>,
}

/// The loss uplift of a fixed or average price that bears a share.
const SHARED: [&str; 3] = ["shared", "公摊", "分摊"];

impl Line {
    /// Parses all rows. The first line of each point receives the values from its other lines.
    pub(super) fn all(rows: &[ListRow], time: TimeParser<'_>) -> Result<Vec<Line>, Refusal> {
        let mut lines: Vec<Line> = Vec::new();
        let mut firsts = BTreeMap::new();

        for row in rows {
            let line = Line::of(row, time)?;
            let unit = (line.building, line.point, line.group.clone());
            let first = *firsts
                .entry((line.participant.clone(), unit))
                .or_insert(lines.len());

            if let Some(first) = lines
                .get_mut(first)
                .filter(|first| !first.is_apart_from(&line))
            {
                first.check_single_fee(&line)?;
                first.lease.bears_share |= line.lease.bears_share;
                let merged = [
                    ("tariff", merge(&mut first.tariff, line.tariff)),
                    ("generation", merge(&mut first.generation, line.generation)),
                    ("connection", merge(&mut first.connection, line.connection)),
                    ("metering", merge(&mut first.metering, line.metering)),
                    ("feed-in price", merge(&mut first.feed_in, line.feed_in)),
                    ("until", merge(&mut first.until, line.until)),
                    ("price", merge(&mut first.lease.pricing, line.lease.pricing)),
                    (
                        "energy price",
                        merge(&mut first.energy_price, line.energy_price),
                    ),
                    (
                        "demand price",
                        merge(&mut first.lease.demand_price, line.lease.demand_price),
                    ),
                    ("fee", merge(&mut first.lease.fee, line.lease.fee)),
                    (
                        "loss uplift",
                        merge(&mut first.lease.loss_bp, line.lease.loss_bp)
                            && !(first.lease.bears_share && first.lease.loss_bp.is_some()),
                    ),
                ];
                if let Some((name, _)) = merged.iter().find(|(_, agrees)| !agrees) {
                    let what = tr!(
                        "{0} conflicts with an earlier row for the metering point of line {1}",
                        heading(name),
                        first.line
                    );
                    let remedy = tr!("use the same value, or leave one cell empty");
                    return Err(Refusal::new(what, remedy).on_line(line.line));
                }
            }

            lines.push(line);
        }
        Ok(lines)
    }

    /// A fee beside each of two rooms' meters may be each room's, or that of both.
    fn check_single_fee(&self, other: &Line) -> Result<(), Refusal> {
        let is_room = |line: &Line| {
            let is_new = line.group.is_none() && line.meter_id.is_none() && line.parent.is_none();
            let has_fee = line.lease.fee.is_some_and(|fee| fee > Money::ZERO);
            is_new && has_fee && line.meter == Some(MeterKind::Load)
        };
        if !is_room(self) || !is_room(other) {
            return Ok(());
        }
        let what = tr!(
            "line {} also has a fee for this tenant and building, which are billed as one point",
            self.line
        );
        let remedy = tr!("write their whole fee in one row, and leave the other cell empty");
        Err(Refusal::new(what, remedy).on_line(other.line))
    }

    /// Whether two of the landlord's rows are a plant and a common area with their own ratings.
    fn is_apart_from(&self, other: &Line) -> bool {
        let has_plant = |line: &Line| line.generation.is_some_and(|watts| watts > 0);
        let connections = self.connection.zip(other.connection);
        self.is_landlords()
            && has_plant(self) != has_plant(other)
            && connections.is_some_and(|(own, other)| own != other)
    }

    pub(super) fn is_landlords(&self) -> bool {
        wattle_defaults::park::OPERATOR_NAMES.contains(&&*self.participant)
    }

    fn of(row: &ListRow, time: TimeParser<'_>) -> Result<Line, Refusal> {
        let meter = read(row, "meter", meter)?;
        let mut bands: Option<[WattHours; BANDS]> = None;
        for (band, field) in FIELDS[FIELDS.len() - BANDS..].iter().enumerate() {
            if let Some(value) = read(row, field.name, register)? {
                bands.get_or_insert_default()[band] = value;
            }
        }

        // A single register often has zeros in the bands' columns.
        let total = read(row, "register", register)?;
        let stated_windows = read(row, "windows", windows)?;
        if stated_windows.is_none() && bands == Some([WattHours::ZERO; BANDS]) {
            bands.take_if(|_| total.is_some_and(|total| total != WattHours::ZERO));
        }
        let sum = |bands: [WattHours; BANDS]| {
            WattHours(bands.iter().fold(0, |sum, band| band.0.saturating_add(sum)))
        };

        let (pricing, energy_price) = prices(row)?;
        let bears_share = SHARED
            .iter()
            .any(|it| it.eq_ignore_ascii_case(cell(row, "loss uplift")));
        let lease = LeaseChange {
            bears_share,
            pricing,
            connection_w: None,
            demand_price: read(row, "demand price", values::demand)?.map(|it| it.0),
            fee: read(row, "fee", values::money_cell)?,
            loss_bp: if bears_share {
                None
            } else {
                read(row, "loss uplift", percent)?
            },
            cleared: ClearedTerms {
                demand_price: clears(row, "demand price"),
                fee: clears(row, "fee"),
                loss_bp: clears(row, "loss uplift"),
            },
        };

        let date = |text: &str| {
            time(text).or_else(|error| time(&wattle_files::local_time(text).ok_or(error)?))
        };
        let asset = read(row, "asset", identifier)?;
        let meter_id = asset
            .as_ref()
            .and_then(|it| it.strip_prefix('#')?.parse().ok());

        Ok(Line {
            opening_balance: opening_balance(row)?,
            until: read(row, "until", date)?
                .map(Some)
                .or(clears(row, "until").then_some(None)),
            point: read(row, "wattle point", |it| number(it).map(u32::from))?,
            group: read(row, "point group", sentence)?,
            energy_price,
            feed_in: read(row, "feed-in price", amount::printed_price)?
                .map(Some)
                .or(clears(row, "feed-in price").then_some(None)),
            meter_id,
            clears_parent: clears(row, "parent"),
            clears_price: clears(row, "fixed price") || clears(row, "average uplift"),
            lease,
            line: row.line,
            participant: row.cells[0].clone(),
            key: read(row, "key", key)?,
            building: read(row, "building", building)?,
            tariff: read(row, "tariff", number)?,
            generation: read(row, "generation", power)?,
            connection: read(row, "connection", power)?,
            metering: read(row, "metering", metering)?,
            meter: meter.map(|(kind, _)| kind),
            is_kind_assumed: false,
            is_main: meter.is_some_and(|(_, is_main)| is_main),
            meter_key: read(row, "meter key", key)?,
            rated: read(row, "rated", power)?,
            register: total.or(bands.map(sum)),
            ratio: read(row, "ratio", ratio)?,
            asset,
            parent: read(row, "parent", identifier)?,
            is_periodic: read(row, "mode", |text| {
                choice(text, &[("interval", false), ("periodic", true)])
            })?,
            profile: read(row, "profile", |text| values::profile(&english(text)))?,
            windows: stated_windows.or(bands.map(|_| Windows::OfTariff)),
            bands,
            from: read(row, "from", date)?,
            party: Party {
                legal_name: read(row, "legal name", sentence)?.unwrap_or_default(),
                tax_id: read(row, "tax id", identifier)?
                    .unwrap_or_default()
                    .to_uppercase(),
                address: read(row, "address", sentence)?.unwrap_or_default(),
                bank: read(row, "bank", sentence)?.unwrap_or_default(),
                bank_account: read(row, "bank account", identifier)?.unwrap_or_default(),
                payment_days: read(row, "payment days", payment_term)?,
            },
        })
    }
}

/// A row's all-inclusive or average price, or else its price for energy alone. A service charge is
/// part of the price.
fn prices(row: &ListRow) -> Result<(Option<LeasePricing>, Option<Price>), Refusal> {
    let service = read(row, "service charge", amount::price)?.unwrap_or(Price::ZERO);
    let price = |name| -> Result<_, Refusal> {
        Ok(read(row, name, amount::price)?.map(|it| Price(it.0.saturating_add(service.0))))
    };
    let refusal = |what, remedy| Err(Refusal::new(what, remedy).on_line(row.line));

    let average = read(row, "average uplift", percent)?;
    match (price("fixed price")?, price("energy price")?, average) {
        (Some(fixed), None, None) => Ok((Some(LeasePricing::Fixed(fixed)), None)),
        (None, Some(energy), None) => Ok((None, Some(energy))),
        (None, None, _) if service != Price::ZERO => refusal(
            tr!("a service charge per kWh needs a price to which it is added"),
            tr!(
                "enter the price, or clear the cell and add the charge to the utility bill's prices"
            ),
        ),
        (None, None, _) => Ok((average.map(LeasePricing::Average), None)),
        (_, None, _) => refusal(
            tr!("a lease cannot have both a fixed price and an average price"),
            tr!("correct the cell"),
        ),
        _ => refusal(
            tr!("a lease can have only one price"),
            tr!("correct the cell"),
        ),
    }
}

/// The credit less the debt. A debit or credit mark overrules the column's own sign.
fn opening_balance(row: &ListRow) -> Result<Option<Money>, Refusal> {
    let mark = |text: &str| {
        wattle_files::is_credit_mark(text)
            .or((text == "平").then_some(true))
            .ok_or_else(|| tr!("expected debit or credit"))
    };
    let is_credit = read(row, "direction", mark)?;
    let mut total = None;
    for (name, is_usually_credit) in [("opening balance", true), ("opening debt", false)] {
        let amount =
            read(row, name, values::money_cell)?.or(clears(row, name).then_some(Money::ZERO));
        let signed = amount.map(|value| {
            if is_credit.unwrap_or(is_usually_credit) {
                value.0
            } else {
                -value.0
            }
        });
        total = total.into_iter().chain(signed).reduce(i64::saturating_add);
    }
    Ok(total.map(Money))
}

/// A workbook stores 4% as 0.04. A number with neither that form nor a sign is ambiguous.
fn percent(text: &str) -> Result<u32, String> {
    let fraction = text
        .parse::<f64>()
        .ok()
        .filter(|it| (0.0..0.2).contains(it));
    fraction.map_or_else(
        || amount::percent(text),
        |it| Ok((it * 10_000.0).round() as u32),
    )
}

/// A number of days. Zero marks a prepaid account.
fn payment_term(text: &str) -> Result<u16, String> {
    match text.to_lowercase().trim_end_matches('费') {
        "prepaid" | "预付" => Ok(0),
        "postpaid" | "后付" => Ok(wattle_reports::account::PAYMENT_DAYS),
        days => number(days.trim_end_matches('天')),
    }
}

fn key(text: &str) -> Result<Key, String> {
    match &english(text)[..] {
        "new" => Ok(Key::New),
        _ => text
            .parse::<PublicKey>()
            .map(Key::Given)
            .map_err(|error| error.to_string()),
    }
}

/// A meter's kind, and whether it is a main meter.
fn meter(text: &str) -> Result<(MeterKind, bool), String> {
    match &english(text)[..] {
        "main" | "main-import" => Ok((MeterKind::Import, true)),
        "main-export" => Ok((MeterKind::Export, true)),
        _ => meter_kind(text).map(|it| (it, false)).ok_or_else(|| {
            let names = "generation, load, charge, discharge, import, export, main-import, \
                main-export";
            tr!("expected one of {}", names)
        }),
    }
}

fn metering(text: &str) -> Result<Metering, String> {
    if meter_kind(text) == Some(MeterKind::Load) {
        return Ok(Metering::LoadMeter);
    }
    let all = [
        ("load", Metering::LoadMeter),
        ("connection", Metering::ConnectionMeter),
    ];
    choice(text, &all)
}

fn register(text: &str) -> Result<WattHours, String> {
    amount::energy(if is_zero(text) { "0Wh" } else { text })
}

/// Zero needs no unit.
fn is_zero(text: &str) -> bool {
    text.parse::<f64>() == Ok(0.0)
}

fn ratio(text: &str) -> Result<Ratio, String> {
    let bare = text
        .trim_start_matches(['C', 'T', 'c', 't', ' ', ':', 'x', 'X', '×', '*'])
        .replace(['A', '倍'], "")
        .replace(':', "/");
    let whole = bare.strip_suffix(".0").or(bare.strip_suffix(".00"));
    values::ratio(whole.unwrap_or(&bare))
}

fn windows(text: &str) -> Result<Windows, String> {
    if english(text) == "tariff" {
        return Ok(Windows::OfTariff);
    }
    let text = text.nfkc().collect::<String>().replace(';', " ");
    text.split_whitespace()
        .map(values::window)
        .collect::<Result<_, _>>()
        .map(Windows::Listed)
}

fn sentence(text: &str) -> Result<String, String> {
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    Some(text)
        .filter(|text| is_text(text))
        .ok_or_else(|| tr!("the text is too long or has invisible characters"))
}

fn identifier(text: &str) -> Result<String, String> {
    let text = sentence(&text.trim_start_matches('\'').nfkc().collect::<String>())?;
    if text.contains(['.', '+']) && text.to_uppercase().contains("E+") {
        return Err(tr!(
            "a spreadsheet rounded it, so format the column as text"
        ));
    }
    Some(text)
        .filter(|text| is_name(text))
        .ok_or_else(|| tr!("the text is too long or has invisible characters"))
}

/// Fills in a missing value. Returns false if the two conflict.
fn merge<T: Copy + PartialEq>(first: &mut Option<T>, later: Option<T>) -> bool {
    later.is_none_or(|later| *first.get_or_insert(later) == later)
}

fn read<T>(
    row: &ListRow,
    name: &str,
    parse: impl Fn(&str) -> Result<T, String>,
) -> Result<Option<T>, Refusal> {
    let text = cell(row, name);
    (!values::is_blank(text) && !clears(row, name))
        .then(|| parse(text))
        .transpose()
        .map_err(|error| {
            let what = tr!(
                "invalid {0} {1}: {2}",
                heading(name),
                format!("{text:?}"),
                error
            );
            Refusal::new(what, tr!("correct the cell")).on_line(row.line)
        })
}

/// `3`, `3.0`, `3#` or `3号楼`.
fn number(text: &str) -> Result<u16, String> {
    let text = text.trim_matches(['#', '号', '楼', '栋', '幢', '厂', '房', ' ']);
    let number = text
        .replace(',', ".")
        .parse::<f64>()
        .ok()
        .filter(|_| !text.ends_with(",000"));
    number
        .and_then(|number| number.to_string().parse().ok())
        .ok_or_else(|| tr!("expected a whole number up to 65535"))
}

fn power(text: &str) -> Result<u32, String> {
    values::rating(if is_zero(text) { "0W" } else { text })
}

/// The English keyword for a cell.
fn english(text: &str) -> String {
    let text = text.trim_end_matches('表');
    let known = KEYWORDS
        .iter()
        .find(|it| it.1.split('|').any(|form| form == text));
    known.map_or(text, |it| it.0).to_lowercase()
}

/// A keyword in the user's language.
pub(super) fn keyword(name: &str) -> &str {
    let known = KEYWORDS
        .iter()
        .find(|it| it.0 == name && current_language() == Language::Chinese);
    known.and_then(|it| it.1.split('|').next()).unwrap_or(name)
}

fn cell<'a>(row: &'a ListRow, name: &str) -> &'a str {
    let column = COLUMNS
        .iter()
        .position(|it| it.name == name)
        .expect("a listed field");
    row.cells.get(column).map_or("", String::as_str)
}

/// Whether a cell removes the recorded value. A blank one keeps it.
fn clears(row: &ListRow, name: &str) -> bool {
    const CLEARABLE: [&str; 10] = [
        "feed-in price",
        "fixed price",
        "average uplift",
        "demand price",
        "fee",
        "loss uplift",
        "parent",
        "until",
        "opening balance",
        "opening debt",
    ];
    CLEARABLE.contains(&name) && english(cell(row, name)) == "none"
}

/// `3`, `3号楼`, the room `3-201`, `A栋` or `B2`.
pub(crate) fn building(text: &str) -> Result<u16, String> {
    let name = text
        .split(['-', '号', '楼', '栋', '幢', '座'])
        .next()
        .unwrap_or(text)
        .trim();
    let lettered = || {
        let mut signs = name.chars();
        let letter = signs.next()?;
        let rest = signs.as_str();
        lettered_building(
            letter,
            if rest.is_empty() {
                0
            } else {
                rest.parse().ok()?
            },
        )
    };
    let id = number(name).ok().or_else(|| Some(lettered()?.0));
    id.ok_or_else(|| tr!("expected a number or a letter, such as 3, 3-201 or A"))
}

fn choice<T: Copy>(text: &str, all: &[(&str, T)]) -> Result<T, String> {
    let name = english(text);
    let names = all.iter().map(|it| it.0);
    let chosen = all.iter().find(|it| it.0 == name).map(|it| it.1);
    chosen.ok_or_else(|| tr!("expected one of {}", Vec::from_iter(names).join(", ")))
}

/// A column's heading in the user's language.
pub(crate) fn heading(name: &str) -> &str {
    let aliases = COLUMNS
        .iter()
        .filter(|it| it.name == name)
        .flat_map(|it| it.aliases.split('|'));
    let mut own = aliases.filter(|it| !it.is_ascii() && current_language() == Language::Chinese);
    own.next().unwrap_or(name)
}
