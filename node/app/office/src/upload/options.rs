//! The importer's options as form fields.

use tr::tr;
use wattle_files::ReadOptions;
use wattle_formats::registration::MeterKind;
use wattle_reports::bands;

use super::Kind;
use super::question::Question;
use crate::Fields;
use crate::directory::kind_name;
use crate::plan::tenants::{COLUMNS, heading};

/// The parts of an option that the user fills in, with the text on either side.
const PLACEHOLDERS: [(&str, &str, &str); 8] = [
    ("=", "POWER", ""),
    (":", "COLUMN=VALUE", ""),
    (":", "NAME", "="),
    ("=", "NAME", ""),
    ("=", "RATIO", ""),
    ("=", "LINE", ""),
    ("=", "YYYY-MM-DD", ""),
    ("=", "YYYY", ""),
];

impl Kind {
    /// The options that the user can add without being asked.
    pub fn options(self) -> impl Iterator<Item = &'static str> {
        let own = match self {
            Kind::Bank => "",
            Kind::Tenants => "kWh MWh kW MW multiplier=RATIO",
            Kind::Readings => {
                "start end energy register daily per-day per-month remaining Wh kWh MWh W kW MW \
                 load pv primary secondary signed signed-export first last spread spikes \
                 nights=zero gaps=interpolate date=YYYY-MM-DD since=YYYY-MM-DD multiplier=RATIO \
                 zone=NAME"
            }
        };
        let shared = "day-first month-first decimal-point decimal-comma header=LINE sheet=NAME \
             encoding=NAME only:COLUMN=VALUE";
        own.split_whitespace().chain(shared.split(' '))
    }

    /// The roles that a column can have.
    pub fn roles(self) -> impl Iterator<Item = &'static str> {
        let all = match self {
            Kind::Bank => {
                "ignore date credit debit amount direction balance payer account reference memo \
                 status"
            }
            Kind::Readings => {
                "ignore time meter participant label multiplier value energy register previous \
                 demand sharp peak flat valley deep-valley load pv import export"
            }
            Kind::Tenants => "ignore",
        };
        let listed = COLUMNS.iter().filter(move |_| self == Kind::Tenants);
        all.split(' ').chain(listed.map(|it| it.name))
    }
}

/// Fills in an option's placeholder, if it has one.
pub fn fill(option: &str, value: &str) -> Option<String> {
    PLACEHOLDERS.iter().find_map(|(before, name, after)| {
        let (head, tail) = option.split_once(&format!("{before}{name}{after}"))?;
        (after.is_empty() == tail.is_empty()).then(|| format!("{head}{before}{value}{after}{tail}"))
    })
}

/// The options that a form states. Earlier answers come first, so that new ones override them.
pub fn chosen(fields: &Fields) -> Vec<String> {
    let picked = fields
        .prefixed("kept:")
        .chain(fields.prefixed("as:"))
        .map(|(_, it)| it.to_owned());
    let filled = fields
        .prefixed("fill:")
        .filter_map(|(option, value)| fill(option, value));
    let mut all = Vec::new();
    for option in picked.chain(filled) {
        all.retain(|known| *known != option);
        all.push(option);
    }
    all
}

pub(super) fn parse(fields: &Fields) -> Result<ReadOptions, Question> {
    let mut options = ReadOptions::default();
    for option in chosen(fields) {
        if options.add(&option).is_err() {
            let name = label(&option).unwrap_or(option);
            return Err(Question::of(&tr!(
                "“{}” is not valid. Clear that answer and enter it again.",
                name
            )));
        }
    }
    Ok(options)
}

/// Describes an option. `None` if it is none.
pub fn label(option: &str) -> Option<String> {
    let is_open = fill(option, "").is_some();

    if let Some((name, role)) = option
        .strip_prefix("column:")
        .and_then(|it| it.rsplit_once('='))
    {
        return Some(if is_open {
            tr!("Heading of the column for: {}", role_name(role))
        } else {
            tr!("Column {0}: {1}", name, role_name(role))
        });
    }
    if let Some((cell, kind)) = option
        .strip_prefix("kind:")
        .and_then(|it| it.rsplit_once('='))
    {
        return Some(tr!("Rows with “{0}”: {1}", cell, role_name(kind)));
    }
    if let Some(name) = switch_name(option) {
        return Some(name);
    }

    let (name, value) = option.split_once([':', '='])?;
    let name = match name {
        "date" => tr!("Date of the readings"),
        "since" => tr!("Date of the previous readings"),
        "multiplier" => tr!("Transformer ratio"),
        "zone" => tr!("Time zone"),
        "header" => tr!("Row number of the headings"),
        "sheet" => tr!("Worksheet"),
        "encoding" => tr!("Text encoding"),
        "periods" => tr!("Periods per day"),
        "only" => tr!("Row filter (heading=value)"),
        "main" => tr!("Main meter"),
        "tenant" => tr!("Tenant"),
        "landlord" => tr!("Landlord"),
        "import" => kind_name(MeterKind::Import),
        "export" => kind_name(MeterKind::Export),
        "name" => tr!("Name of the file's meter"),
        "building" => tr!("Building"),
        "owner" => tr!("On the meter of this tenant"),
        "year" => tr!("Year"),
        "skip" => tr!("Do not import"),
        _ => return None,
    };
    Some(if is_open {
        name
    } else {
        format!("{name}: {value}")
    })
}

fn switch_name(option: &str) -> Option<String> {
    Some(match option {
        "start" => tr!("Times mark the start of each interval"),
        "end" => tr!("Times mark the end of each interval"),
        "energy" => tr!("The energy of each period"),
        "register" => tr!("Register readings"),
        "daily" => tr!("A counter that resets daily"),
        "per-day" => tr!("The energy of one day"),
        "per-month" => tr!("The energy of one month"),
        "month-start" => tr!("The registers were read at the start of each month"),
        "month-end" => tr!("The registers were read at the end of each month"),
        "day-start" => tr!("The registers were read at the start of that day"),
        "one-meter" => tr!("The files are parts of one meter's readings"),
        "separate-meters" => tr!("Each file is a meter of its own"),
        "remaining" => tr!("The credit that remains on a prepaid meter"),
        "Wh" | "kWh" | "MWh" => tr!("Energy in {}", option),
        "W" | "kW" | "MW" => tr!("Power in {}", option),
        "decimal-point" => tr!("Numbers are written as {}", "1,234.5"),
        "decimal-comma" => tr!("Numbers are written as {}", "1.234,5"),
        "day-first" => tr!("Dates are day/month/year"),
        "month-first" => tr!("Dates are month/day/year"),
        "first" => tr!("Keep the first of repeated values"),
        "last" => tr!("Keep the last of repeated values"),
        "spread" => tr!("Spread evenly over 15-minute intervals"),
        "spikes" => tr!("Keep outliers"),
        "primary" => tr!("Values already include the ratio"),
        "secondary" => tr!("Multiply the values by the ratio"),
        "ignore-bands" => tr!("Leave out the time-of-use values"),
        "ignore-ratio" => tr!("Import despite the different ratio"),
        "reading-day=1" => tr!("At the end of each month"),
        "reading-day=28" => tr!("On the 28th of each month"),
        "signed" => tr!("Negative values are export"),
        "signed-export" => tr!("Positive values are export"),
        "nights=zero" => tr!("Missing solar values at night are zero"),
        "gaps=interpolate" => tr!("Interpolate gaps of up to an hour"),
        "cached-formulas" => tr!("Use the saved results of formulas"),
        "load" => kind_name(MeterKind::Load),
        "pv" => kind_name(MeterKind::Generation),
        "charge" => kind_name(MeterKind::Charge),
        "discharge" => kind_name(MeterKind::Discharge),
        "import" => kind_name(MeterKind::Import),
        "export" => kind_name(MeterKind::Export),
        _ => return None,
    })
}

/// Describes the role of a column.
pub fn role_name(role: &str) -> String {
    if let Some((role, factor)) = role.rsplit_once('*') {
        return format!("{} × {factor}", role_name(role));
    }

    match role {
        "ignore" => tr!("Do not import"),
        "date" | "time" => tr!("Date or time"),
        "credit" => tr!("Money received"),
        "debit" => tr!("Money paid"),
        "amount" => tr!("Amount"),
        "direction" => tr!("Debit or credit mark"),
        "balance" => tr!("Balance"),
        "payer" => tr!("Payer"),
        "account" => tr!("Account number"),
        "reference" => tr!("Transaction or receipt number"),
        "memo" => tr!("Memo"),
        "status" => tr!("Status"),
        "meter" => tr!("Meter"),
        "participant" => tr!("Tenant"),
        "label" => tr!("Channel label"),
        "multiplier" => tr!("Transformer ratio"),
        "value" => tr!("Meter values"),
        "previous" => tr!("Previous reading"),
        "demand" => tr!("Maximum demand"),
        "sharp" => bands::name(0),
        "peak" => bands::name(1),
        "flat" => bands::name(2),
        "valley" => bands::name(3),
        "deep-valley" => bands::name(4),
        other => switch_name(other).unwrap_or_else(|| heading(other).to_owned()),
    }
}
