//! The published tables and their partitions (docs/reference/region-tables.md).

use std::fmt::Write as _;

use wattle_formats::hash::{RunningHash, sha256};
use wattle_market::interval::LocalMonth;
use wattle_ordered::Set;
use wattle_verdict::reports::factors::FactorSet;

use super::indicators::{INPUTS, Terms};
use super::model::{Figures, Park, Period, Region, settlement};
use super::output::File;
use super::privacy;
use super::totals::{GRID_NAMES, PublishedSums};
use crate::Error;
use crate::claims::days;
use crate::collect::figures::{Head, Interval};
use crate::limits::PARKS_PER_FILE_MAX;
use crate::store::Store;
use crate::survey::read_part;
use crate::tables::parquet::ParquetWriter;
use crate::tables::{
    Cell, Column, Value, code, flag, integer, label, number, text, utc, wide, words,
};

/// Change this with the columns or privacy rules of `intervals`, to rewrite closed months.
const INTERVALS_VERSION: u8 = 1;

/// A table whose rows start with the park and the log that they were computed from.
struct Writer(ParquetWriter<Vec<u8>>);

impl Writer {
    fn new(name: &str, columns: impl IntoIterator<Item = Column>) -> Writer {
        let columns: Vec<_> = [label("park"), integer("tree_size"), label("root")]
            .into_iter()
            .chain(columns)
            .collect();
        Writer(ParquetWriter::new(name, &columns, Vec::new()).expect("the schema is valid"))
    }

    fn row(&mut self, park: &Park<'_>, cells: impl IntoIterator<Item = Cell>) {
        self.row_after(&source(park, park.stored.head), cells);
    }

    fn row_after(&mut self, source: &[Cell], cells: impl IntoIterator<Item = Cell>) {
        self.0
            .row(source.iter().cloned().chain(cells).collect())
            .expect("rows match their columns");
    }

    fn finish(self) -> Vec<u8> {
        self.0.finish().expect("writing to memory cannot fail")
    }
}

fn source(park: &Park<'_>, head: Option<Head>) -> [Cell; 3] {
    [
        words(&park.stored.id),
        head.and_then(|it| number(it.tree_size)),
        head.and_then(|it| words(it.root.to_string())),
    ]
}

fn amounts<const N: usize>(values: Option<[i128; N]>) -> [Cell; N] {
    std::array::from_fn(|at| values.map(|values| Value::Wide(values[at])))
}

/// Percent-encodes a partition value as Hive does. A name that is too long for a directory is
/// shortened and made unique.
fn partition(value: &str) -> String {
    let mut escaped = String::new();
    for character in value.chars() {
        if escaped.len() >= 200 {
            return format!(
                "{escaped}-{}",
                &sha256(&[value.as_bytes()]).to_string()[..16]
            );
        } else if character.is_alphanumeric() || !character.is_ascii() || "-_".contains(character) {
            escaped.push(character);
        } else {
            write!(escaped, "%{:02X}", u32::from(character)).expect("strings grow");
        }
    }
    escaped
}

pub(super) fn files<'a>(region: &'a Region<'a>, store: &'a Store) -> Vec<File<'a>> {
    let key = |directory: String| format!("{directory}/part-0.parquet");
    let mut files = vec![File::new(key("findings".into()), || Ok(findings(region)))];
    for &period in &region.periods {
        files.push(match period {
            Period::Year(_) => File::new(key(format!("indicators/year={period}")), move || {
                Ok(indicators(region, period))
            }),
            Period::Month(_) => File::new(key(format!("months/month={period}")), move || {
                Ok(months(region, period))
            }),
        });
    }
    for (district, members) in &region.districts {
        let district = format!("district={}", partition(district));
        let members = || members.iter().map(|at| &region.parks[*at]);
        files.push(File::new(key(format!("parks/{district}")), move || {
            Ok(parks(members()))
        }));
        files.push(File::new(key(format!("assets/{district}")), move || {
            Ok(assets(members()))
        }));
        for period in &region.periods {
            if let Period::Month(month) = *period {
                let parts: Vec<_> = members().filter_map(|park| Part::of(park, month)).collect();
                for (index, parts) in parts.chunks(PARKS_PER_FILE_MAX).enumerate() {
                    let key = format!("intervals/month={month}/{district}/part-{index}.parquet");
                    files.extend(interval_file(key, parts, store, &region.survey.factors));
                }
            }
        }
    }
    files
}

fn parks<'a>(parks: impl Iterator<Item = &'a Park<'a>>) -> Vec<u8> {
    let columns = [
        text("name"),
        label("status"),
        label("excluded"),
        utc("data_until"),
        integer("claims"),
        integer("leads"),
    ];
    let mut table = Writer::new("parks", columns);
    for park in parks {
        let stored = park.stored;
        let until = park.data_until().and_then(|at| number(at.start().0));
        let [claims, leads] =
            [stored.claims, stored.leads].map(|count| stored.summary.as_ref().and(number(count)));
        table.row(
            park,
            [
                words(&stored.name),
                words(park.status),
                code(park.excluded),
                until,
                claims,
                leads,
            ],
        );
    }
    table.finish()
}

fn assets<'a>(parks: impl Iterator<Item = &'a Park<'a>>) -> Vec<u8> {
    let mut table = Writer::new(
        "assets",
        [
            label("kind"),
            integer("assets"),
            integer("unidentified"),
            integer("double_claimed"),
        ],
    );
    for park in parks {
        for (kind, count) in park
            .stored
            .summary
            .iter()
            .flat_map(|summary| summary.inventory.rows())
        {
            let contested = park
                .stored
                .contested
                .iter()
                .filter(|asset| asset.kind == kind);
            let contested: Set<_> = contested.map(|asset| &asset.identifier).collect();
            table.row(
                park,
                [
                    code(kind),
                    number(count.assets),
                    number(count.unidentified),
                    number(contested.len()),
                ],
            );
        }
    }
    table.finish()
}

fn findings(region: &Region<'_>) -> Vec<u8> {
    let labels = ["kind", "level", "first_day", "last_day"].map(label);
    let mut table = Writer::new(
        "findings",
        [text("district"), integer("finding")]
            .into_iter()
            .chain(labels),
    );
    for finding in &region.survey.findings {
        let level = if finding.kind.is_lead() {
            "lead"
        } else {
            "claim"
        };
        for parties in finding.parties.chunk_by(|a, b| a.park == b.park) {
            let park = &region.parks[parties[0].park];
            let [first, last] = days(parties, park.stored.offset()).map(words);
            table.row(
                park,
                [
                    words(&park.stored.district),
                    number(finding.number),
                    code(finding.kind),
                    words(level),
                    first,
                    last,
                ],
            );
        }
    }
    table.finish()
}

const STATUS_COLUMNS: [Column; 4] = [
    text("district"),
    label("settlement"),
    flag("counted"),
    label("excluded"),
];

fn status_cells(
    park: &Park<'_>,
    figures: &Figures,
    is_counted: bool,
) -> impl Iterator<Item = Cell> {
    [
        words(&park.stored.district),
        words(figures.settlement),
        Some(Value::Flag(is_counted)),
        code(figures.excluded),
    ]
    .into_iter()
}

fn months(region: &Region<'_>, month: Period) -> Vec<u8> {
    let mut table = Writer::new(
        "months",
        STATUS_COLUMNS
            .into_iter()
            .chain(PublishedSums::names().map(|name| wide(name, 0)))
            .chain(
                [
                    "withheld",
                    "checks_passed",
                    "checks_failed",
                    "checks_not_possible",
                ]
                .map(label),
            )
            .chain([
                wide(GRID_NAMES[0], 0),
                wide(GRID_NAMES[1], 0),
                label(GRID_NAMES[2]),
            ]),
    );
    for park in &region.parks {
        if let Some(figures) = park.figures(month) {
            let values = figures.sums.unwrap_or_default().values();
            let sums = values.map(|value| figures.sums.and(value).map(Value::Wide));
            let cells = status_cells(park, &figures, figures.counted).chain(sums);
            let checks = figures
                .checks
                .as_ref()
                .map(|it| [&it.passed, &it.failed, &it.not_checked]);
            let checks = [0, 1, 2].map(|at| checks.and_then(|it| words(it[at].join(" "))));
            let grid = figures.sums.map(|it| it.grid).unwrap_or_default();
            let [import, co2] = grid.map(|it| it.value().map(Value::Wide));
            let grid = [import, co2, words(grid[0].basis())];
            table.row(
                park,
                cells
                    .chain([code(figures.withheld)])
                    .chain(checks)
                    .chain(grid),
            );
        }
    }
    table.finish()
}

fn indicators(region: &Region<'_>, year: Period) -> Vec<u8> {
    let labels = INPUTS
        .into_iter()
        .chain(["carbon_per_energy", "clean_share"])
        .map(label);
    let terms = ["co2_g", "clean_gce", "energy_gce"].map(|name| wide(name, 0));
    let mut table = Writer::new(
        "indicators",
        STATUS_COLUMNS.into_iter().chain(labels).chain(terms),
    );
    for park in &region.parks {
        if let Some(figures) = park.figures(year)
            && let Some(found) = figures.zero_carbon
        {
            let cells = status_cells(park, &figures, figures.counted_terms().is_some())
                .chain(found.inputs.map(code))
                .chain([found.carbon_per_energy, found.clean_share].map(code))
                .chain(amounts(found.terms.map(Terms::values)));
            table.row(park, cells);
        }
    }
    table.finish()
}

/// A park's stored intervals of one month.
#[derive(Clone, Copy)]
struct Part<'a> {
    park: &'a Park<'a>,
    /// The position among the park's months.
    index: usize,
    is_public: bool,
    is_counted: bool,
}

impl<'a> Part<'a> {
    fn of(park: &'a Park<'a>, month: LocalMonth) -> Option<Part<'a>> {
        let figures = park.figures(Period::Month(month))?;
        let index = park.months().partition_point(|it| it.name < month);
        Some(Part {
            park,
            index,
            is_public: figures.sums.is_some(),
            is_counted: figures.counted,
        })
    }
}

/// Withheld parks keep their place in `parts`, so that a change of status rewrites one file.
fn interval_file<'a>(
    key: String,
    parts: &[Part<'a>],
    store: &'a Store,
    factors: &'a FactorSet,
) -> Option<File<'a>> {
    let parts: Vec<_> = parts
        .iter()
        .copied()
        .filter(|part| part.is_public)
        .collect();
    let mut inputs = RunningHash::default();
    for Part {
        park,
        index,
        is_counted,
        ..
    } in &parts
    {
        inputs.update(park.stored.id.as_bytes());
        inputs.update(&park.stored.factors(factors).location_mg.to_le_bytes());
        inputs.update(&park.months()[*index].sums.green_wh.to_le_bytes());
        inputs.update(&[b'/', INTERVALS_VERSION, u8::from(*is_counted)]);
        inputs.update(&park.months()[*index].head.root.0);
        inputs.update(&park.stored.month_parts[*index].sha256.0);
    }
    (!parts.is_empty()).then(|| {
        File::new(key, move || intervals(&parts, store, factors)).made_from(inputs.finish())
    })
}

fn intervals(parts: &[Part<'_>], store: &Store, factors: &FactorSet) -> Result<Vec<u8>, Error> {
    let amounts = [
        "consumed_wh",
        "generated_wh",
        "green_wh",
        "purchased_wh",
        "purchased_co2_ug",
    ];
    let columns = [
        utc("start"),
        label("settlement"),
        flag("counted"),
        integer("lines"),
        integer("estimated_lines"),
    ];
    let mut table = Writer::new(
        "intervals",
        columns.into_iter().chain(amounts.map(|name| wide(name, 0))),
    );
    for &Part {
        park,
        index,
        is_counted,
        ..
    } in parts
    {
        let mut rows: Vec<Interval> = read_part(&park.stored.month_parts[index], store)?;
        let factors = park.stored.factors(factors);
        let traced: i128 = rows.iter().map(|row| row.sums.green_wh).sum();
        for Interval { sums, .. } in &mut rows {
            sums.weigh(&factors);
            // The intervals only divide the month's green energy.
            let part = sums.green_wh * park.months()[index].sums.green_wh;
            sums.green_wh = part.checked_div(traced).unwrap_or(0);
        }
        // Version 0.2 counted estimates as participants, so its intervals may reveal a tenant.
        let is_current = park.stored.checks.is_some();
        let source = source(park, Some(park.months()[index].head));
        let [consumption, generation, purchases] = privacy::public_intervals(&rows);
        for (
            at,
            Interval {
                interval,
                is_final,
                sums,
                ..
            },
        ) in rows.into_iter().enumerate()
        {
            let amount = |public: &[bool], value| {
                (is_current && consumption[at] && public[at]).then_some(Value::Wide(value))
            };
            let cells = [
                number(interval.start().0),
                words(settlement(is_final)),
                Some(Value::Flag(is_counted)),
                number(sums.lines),
                number(sums.estimated_lines),
                amount(&consumption, sums.consumed_wh),
                amount(&generation, sums.generated_wh),
                amount(&generation, sums.green_wh),
                amount(&purchases, sums.purchased_wh),
                amount(&purchases, sums.purchased_co2_ug),
            ];
            table.row_after(&source, cells);
        }
    }
    Ok(table.finish())
}
