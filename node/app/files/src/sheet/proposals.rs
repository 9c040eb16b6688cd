//! What a billing sheet's headings, values and names suggest. The user confirms all of it, so these
//! lists of words need not grow.

use wattle_formats::registration::MeterKind;

use super::header::Heading;
use super::{RowKind, SheetColumn, SheetRole, SheetRow};
use crate::frame::{Row, counts_from};
use crate::options::{ReadOptions, Stamps};
use crate::raw::{Part, Quantity};
use crate::records::amounts::{Basis, are_energy_prices};
use crate::records::has_ratio;
use crate::row_subject::{Description, RowSubject};
use crate::words::{self, Measure, Role, Subject};

/// The rows whose arithmetic is tried, which bounds that search.
const TRIED_ROWS_MAX: usize = 12;
/// The columns among which it is tried.
const TRIED_COLUMNS_MAX: usize = 24;

fn has(text: &str, words: &str) -> bool {
    words.split('|').any(|it| text.contains(it))
}

/// What a column seems to hold.
#[derive(Clone, Copy)]
pub(super) struct Proposal {
    /// A column of numbers that nothing explains has no role.
    pub(super) role: Option<SheetRole>,
    /// Whether the role leaves numbers unbilled, although their heading does not justify that.
    pub(super) is_guess: bool,
}

/// The proposal for each column.
pub(super) fn roles(headings: &[Heading], rows: &[&Row]) -> Vec<Proposal> {
    let cells = |at: usize| rows.iter().map(move |it| it.cell(at));
    let by_words = Vec::from_iter(headings.iter().enumerate().map(|(at, heading)| {
        by_groups(heading).and_then(|role| by_cells(role, &heading.whole, cells(at)))
    }));

    let mut roles = by_words.clone();
    choose_total(&mut roles, headings, rows);
    keep_first(&mut roles, headings);
    by_arithmetic(&mut roles, rows);
    beside_previous(&mut roles, rows);

    let has_ratio_column = roles.contains(&Some(SheetRole::Ratio));
    for (at, role) in roles.iter_mut().enumerate().filter(|it| it.1.is_none()) {
        let is_ratio = |cell: &str| has_ratio(&cell.replace([':', '：'], "/"));
        *role = if cells(at).any(is_ratio) {
            Some(if has_ratio_column {
                SheetRole::Ignore
            } else {
                SheetRole::Ratio
            })
        } else {
            let has_numbers = rows.iter().any(|it| is_quantity(it, at));
            (!has_numbers || counts_from(1, cells(at))).then_some(SheetRole::Ignore)
        };
    }
    find_names(&mut roles, headings, rows);

    let proposal = |(at, role): (usize, Option<SheetRole>)| {
        let text = &headings[at].whole;
        let is_dropped = role == Some(SheetRole::Ignore)
            && by_words[at].is_some_and(|own| !own.is_text() && own != SheetRole::Date);
        // A fee such as 电力管理费 has a word for rent, but is charged for electricity.
        let is_electric =
            role == Some(SheetRole::OtherCharge) && text.contains('电') && !text.contains('水');
        let is_guess = (is_dropped || is_electric) && size(rows, at) > 0.0;
        Proposal { role, is_guess }
    };
    roles.into_iter().enumerate().map(proposal).collect()
}

/// Without a heading that says so, the names are in the first column of words without
/// numbers.
fn find_names(roles: &mut [Option<SheetRole>], headings: &[Heading], rows: &[&Row]) {
    let is_named = |it: &Option<SheetRole>| matches!(it, Some(SheetRole::Name));
    let is_identified = roles
        .iter()
        .any(|it| matches!(it, Some(SheetRole::Room | SheetRole::Meter)));
    let has_words = |at: &usize| {
        roles[*at] == Some(SheetRole::Ignore)
            && (by_heading(&headings[*at].whole).is_none() || !is_identified)
            && rows
                .iter()
                .all(|it| it.cell(*at).contains(char::is_alphabetic))
    };
    // 单位 means both a unit of measurement and an organization.
    let has_organizations = |at: &usize| {
        let is_name = |cell: &str| {
            let letters = cell
                .chars()
                .filter(|char| char.is_alphabetic() && !char.is_ascii());
            letters.count() > 1 && !has(cell, "瓦时|立方|万度")
        };
        words::role(&headings[*at].whole) == Some(Role::Unit)
            && rows.iter().any(|row| is_name(row.cell(*at)))
    };

    // A room is usually numbered, as in 1号厂房, and a tenant is not.
    let is_numbered = |at: &usize| {
        rows.iter()
            .all(|row| row.cell(*at).contains(char::is_numeric))
    };

    let candidates = (0..roles.len()).filter(|at| has_words(at) || has_organizations(at));
    if let Some(at) = candidates.min_by_key(is_numbered)
        && !roles.iter().any(is_named)
    {
        roles[at] = Some(SheetRole::Name);
    }
}

/// A group such as 电费 or 水费 names the table that a column belongs to, and not its content.
fn by_groups(heading: &Heading) -> Option<SheetRole> {
    use SheetRole::{Amount, Capacity, Demand, Energy, Ignore, Meter, OtherCharge, Ratio};
    let own = by_heading(&heading.own);
    let whole = by_heading(&heading.whole);
    let is_money = money(&heading.groups, &words::plain(&heading.groups)).is_some();

    match own {
        Some(Amount | OtherCharge) if names_other_medium(&heading.groups) => Some(OtherCharge),
        _ if names_other_medium(&heading.groups) => Some(Ignore),
        Some(Ratio | Meter | Energy | Capacity | Demand) if is_money => own,
        _ => whole,
    }
}

/// The role that a heading alone suggests, if it is a known one.
pub(super) fn by_heading(heading: &str) -> Option<SheetRole> {
    let heading = crate::qualifier::without_applied_ratio(heading);
    let text = words::plain(heading).replace(' ', "");
    if text.is_empty() {
        return None;
    }
    if heading.split(' ').any(names_other_medium) && !has(&text, "费|金额|水电") {
        return Some(SheetRole::Ignore);
    }
    if let Some(role) =
        reading(heading, &text).filter(|_| has(&text, "读数|示数|表底|底数|reading"))
    {
        return Some(role);
    }
    if let Some(role) = money(heading, &text) {
        return Some(role);
    }

    match words::role(heading) {
        _ if has(&text, "容量|kva|capacity") => Some(SheetRole::Capacity),
        _ if has(&text, "上级|parent") => Some(SheetRole::Parent),
        Some(Role::Participant) => Some(SheetRole::Name),
        Some(Role::Building) => Some(SheetRole::Room),
        Some(Role::Account) if text.contains('房') => Some(SheetRole::Room),
        None if text.ends_with('号') && has(&text, "房|室|铺|楼|栋") && !text.contains('表') => {
            Some(SheetRole::Room)
        }
        Some(Role::Meter | Role::Asset) => Some(SheetRole::Meter),
        Some(Role::Multiplier | Role::Transformer) => Some(SheetRole::Ratio),
        Some(Role::Time(None | Some(Stamps::End))) => Some(SheetRole::Date),
        None | Some(Role::Energy | Role::Register) => reading(heading, &text),
        Some(_) => Some(SheetRole::Ignore),
    }
}

/// The role of a heading about money.
fn money(heading: &str, text: &str) -> Option<SheetRole> {
    use SheetRole::*;
    // This word is not about rent.
    let text = &text.replace("current", "");
    let is_price = has(text, "单价|电价|价格|一口价|price|rate");
    let is_amount = has(
        text,
        "费|金额|应收|应缴|租金|房租|amount|charge|fee|rent|bill|cny|元",
    );
    let is_of_band = has(text, "尖|峰|谷|平段|平电|平单|peak|valley");

    Some(match () {
        _ if has(text, "余额|剩余|欠|押金|预存|实收|已收|上月|上期|balance") && is_amount => {
            Ignore
        }
        _ if has(text, "服务|service") && Basis::stated(heading) == Some(Basis::Whole) => Fee,
        _ if has(text, "服务|service") => ServiceCharge,
        _ if is_price && (is_of_band || has(text, "基本|需量|水|demand")) => Ignore,
        _ if is_price && has(text, "包干|一口价|固定|fixed|inclusive") => FixedPrice,
        _ if is_price => Price,
        _ if !is_amount => return None,
        _ if has(text, "水费|气费|租|物业|管理费|rent|water") => OtherCharge,
        _ if has(text, "基本|容量|需量|capacity|demand") => CapacityAmount,
        _ if has(text, "公摊|分摊|损|shared") => SharedAmount,
        _ if has(text, "电度|电量电费|energy") || is_of_band => EnergyAmount,
        _ if has(text, "固定|fee") => Fee,
        _ => Amount,
    })
}

/// The role of a heading about registers or energy.
fn reading(heading: &str, text: &str) -> Option<SheetRole> {
    // The groups above a heading, such as 电费, only say which table it belongs to.
    let own = heading
        .split(' ')
        .filter(|it| !matches!(*it, "电" | "电费" | "电表"));
    let (measure, name) = Measure::of(&Vec::from_iter(own).join(" "));
    let is_register = measure.quantity == Some(Quantity::Register);
    let is_usage = !is_register && (text.contains('量') || measure.kind.is_some());

    match measure.part {
        Some(Part::Demand) => Some(SheetRole::Demand),
        Some(Part::Band(_)) if is_usage => Some(SheetRole::Ignore),
        Some(Part::Band(band)) if measure.is_previous => Some(SheetRole::PreviousBand(band as u8)),
        Some(Part::Band(band)) => Some(SheetRole::CurrentBand(band as u8)),
        _ if is_usage && (measure.is_previous || has(text, "公摊|分摊|损|剩余|购")) => {
            Some(SheetRole::Ignore)
        }
        _ if measure.is_previous => Some(SheetRole::Previous),
        _ if is_register => Some(SheetRole::Register),
        _ if is_usage && name.is_empty() => Some(SheetRole::Energy),
        _ => None,
    }
}

/// A heading's role, unless the cells speak against it.
fn by_cells<'a>(
    role: SheetRole,
    heading: &str,
    mut cells: impl Iterator<Item = &'a str> + Clone,
) -> Option<SheetRole> {
    match role {
        _ if cells.clone().all(str::is_empty) => Some(SheetRole::Ignore),
        // Larger numbers could be monthly fees, or each month's kWh times a service charge.
        SheetRole::ServiceCharge if Basis::stated(heading).is_none() => {
            are_energy_prices(cells).then_some(role)
        }
        SheetRole::Date if !cells.any(|it| crate::local_time(it).is_some()) => {
            Some(SheetRole::Ignore)
        }
        _ => Some(role),
    }
}

/// Of several amounts, the total is the last that is not far below the largest. The charge for
/// electricity is its part for energy, and nothing is known about the others.
fn choose_total(roles: &mut [Option<SheetRole>], headings: &[Heading], rows: &[&Row]) {
    let is_amount = |at: &usize| roles[*at] == Some(SheetRole::Amount);
    let amounts = Vec::from_iter((0..roles.len()).filter(is_amount));
    let largest = amounts.iter().map(|at| size(rows, *at)).fold(0.0, f64::max);
    let is_large = |at: usize| size(rows, at) * 2.0 >= largest;
    let Some(total) = amounts.iter().copied().rfind(|at| is_large(*at)) else {
        return;
    };

    for at in amounts.into_iter().filter(|at| *at != total) {
        let is_energy = at < total
            && (is_large(at) || headings[at].whole.starts_with("电费"))
            && !roles.contains(&Some(SheetRole::EnergyAmount));
        roles[at] = Some(if is_energy {
            SheetRole::EnergyAmount
        } else {
            SheetRole::Ignore
        });
    }
}

/// The sum of a column's numbers, without their signs.
fn size(rows: &[&Row], at: usize) -> f64 {
    let numbers = rows.iter().filter_map(|row| number(row, at));
    numbers.map(f64::abs).sum()
}

/// Gives each single role, and the fee, to its likeliest column. A second register is left open.
fn keep_first(roles: &mut [Option<SheetRole>], headings: &[Heading]) {
    let mut order = Vec::from_iter(0..roles.len());
    order.sort_by_key(|at| {
        let role = words::role(&headings[*at].whole);
        (role == Some(Role::Transformer), role != Some(Role::Asset))
    });

    let mut taken = Vec::new();
    for at in order {
        match roles[at].filter(|role| role.is_single() || *role == SheetRole::Fee) {
            Some(SheetRole::Previous | SheetRole::Register) if taken.contains(&roles[at]) => {
                roles[at] = None;
            }
            Some(_) if taken.contains(&roles[at]) => roles[at] = Some(SheetRole::Ignore),
            _ => taken.push(roles[at]),
        }
    }
}

/// Finds the two registers whose difference, times the ratio, is a third column in every row.
fn by_arithmetic(roles: &mut [Option<SheetRole>], rows: &[&Row]) {
    use SheetRole::{Energy, Previous, Ratio, Register};
    let rows = &rows[..rows.len().min(TRIED_ROWS_MAX)];
    let is_open = |at: &usize| {
        matches!(roles[*at], None | Some(Previous | Register | Energy))
            && rows.iter().any(|it| number(it, *at).is_some())
    };
    let open = Vec::from_iter((0..roles.len()).filter(is_open).take(TRIED_COLUMNS_MAX));
    let ratio = roles.iter().position(|it| *it == Some(Ratio));

    let fits = |[previous, current, energy]: [usize; 3]| {
        let results = rows.iter().filter_map(|row| {
            let ratio = ratio.and_then(|at| number(row, at)).unwrap_or(1.0);
            let used = (number(row, current)? - number(row, previous)?) * ratio;
            Some((used, number(row, energy)?))
        });
        let results = Vec::from_iter(results.filter(|it| it.1 > 0.0));
        results.len() > 1
            && results
                .iter()
                .all(|(used, stated)| (used - stated).abs() <= 1.0)
    };
    let pairs = open.iter().flat_map(|a| open.iter().map(move |b| (*a, *b)));
    let mut triples = pairs.flat_map(|(a, b)| open.iter().map(move |c| [a, b, *c]));
    let is_ordered = |it: &[usize; 3]| it[0] != it[1] && it[0].max(it[1]) < it[2];
    let has_all = [Previous, Register, Energy]
        .iter()
        .all(|it| roles.contains(&Some(*it)));

    if let Some(found) = triples.find(|it| !has_all && is_ordered(it) && fits(*it)) {
        for at in open {
            roles[at] = roles[at].map(|_| SheetRole::Ignore);
        }
        for (at, role) in found.into_iter().zip([Previous, Register, Energy]) {
            roles[at] = Some(role);
        }
    }
}

/// An unknown column that follows the previous readings, and is never below them, has the current
/// ones.
fn beside_previous(roles: &mut [Option<SheetRole>], rows: &[&Row]) {
    let previous = roles.iter().position(|it| *it == Some(SheetRole::Previous));
    let Some(at) = previous.filter(|_| !roles.contains(&Some(SheetRole::Register))) else {
        return;
    };
    let mut pairs = rows
        .iter()
        .filter_map(|it| number(it, at).zip(number(it, at + 1)));
    if roles.get(at + 1) == Some(&None) && pairs.all(|(then, now)| then <= now) {
        roles[at + 1] = Some(SheetRole::Register);
    }
}

fn number(row: &Row, at: usize) -> Option<f64> {
    row.cell(at)
        .replace([',', '¥', '￥', '元'], "")
        .parse()
        .ok()
}

/// Whether a cell is a number, and not a telephone or account number.
fn is_quantity(row: &Row, at: usize) -> bool {
    let cell = row.cell(at);
    !cell.is_empty() && row.is_number(at) && (cell.len() < 9 || cell.contains(['.', ',']))
}

/// The time-of-use band that is all that a cell names, as in the second row of a header.
pub(super) fn only_band(cell: &str) -> Option<u8> {
    let (measure, name) = Some(cell)
        .filter(|it| it.chars().count() <= 2)
        .map(Measure::of)?;
    match measure.part {
        Some(Part::Band(band)) if name.is_empty() => Some(band as u8),
        _ => None,
    }
}

/// Whether a title or a heading is about water, gas or heat.
pub(super) fn names_other_medium(text: &str) -> bool {
    let subject = words::subject(text).map(|it| it.subject);
    let is_other = matches!(subject, Some(Subject::Water | Subject::Fuel))
        || has(text, "水费|水表|用水|水量|燃气|气表|蒸汽")
        || text == "水";
    is_other && !text.contains('电')
}

/// What a row's names and remarks suggest.
pub(super) fn kind(own: &SheetRow, row: &Row, columns: &[SheetColumn]) -> RowKind {
    let describe = |(at, column): (usize, &SheetColumn)| {
        let description = match column.role? {
            SheetRole::Name => Description::Name,
            SheetRole::Meter => Description::Meter,
            SheetRole::Ignore => {
                let role = words::role(&column.header);
                Description::of(&column.header, role, [row.cell(at)].into_iter())
            }
            _ => return None,
        };
        Some((description, row.cell(at)))
    };
    let described = Vec::from_iter(columns.iter().enumerate().filter_map(describe));
    let subject = RowSubject::of(&described, &ReadOptions::default());

    let name = words::plain(own.name());
    let is_company = has(&name, "公司|厂|店|ltd");
    let is_export = has(&name, "反向|上网|export")
        || matches!(subject, Some(RowSubject::Kind(MeterKind::Export, _)));
    let is_main = words::names_main_meter(&name) || has(&name, "总表|关口") && is_export;

    match subject {
        Some(RowSubject::LeftOut(_)) => RowKind::Omitted,
        _ if own.is_unrelated => RowKind::Omitted,
        _ if is_export && (is_main || !is_company) => RowKind::MainExport,
        _ if is_main => RowKind::MainMeter,
        Some(RowSubject::Kind(MeterKind::Generation, _) | RowSubject::NamedPlant(_)) => {
            RowKind::Plant
        }
        _ if is_company => RowKind::Tenant,
        _ if has(&name, "光伏|solar") => RowKind::Plant,
        _ if has(&name, "公区|公共|公用|路灯|电梯|消防|水泵|物业|门卫|common") => {
            RowKind::CommonArea
        }
        _ => RowKind::Tenant,
    }
}
