//! The self-contained page. Its script shows one screenful of the embedded data at a time, and
//! parses a period only when it is selected. `assets/data.js` documents the rows.

use maud::{DOCTYPE, Html, html};
use serde::Serialize;
use serde_json::json;
use tr::tr;
use wattle_words::language::{self, Language};
use wattle_words::table::Table;
use wattle_words::{moment, shown};

use super::indicators::{Terms, electricity_terms};
use super::model::{Park, Period, Region, Total, settlement};
use super::text;
use super::totals::PublishedSums;
use crate::claims::{blind_spots, days};

const STYLE: &str = include_str!("../../assets/region.css");
const SCRIPTS: [&str; 3] = [
    include_str!("../../assets/data.js"),
    include_str!("../../assets/elements.js"),
    include_str!("../../assets/region.js"),
];
const POLICY: &str =
    "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; img-src data:";

pub(super) fn name(language: Language) -> &'static str {
    match language {
        Language::English => "index.html",
        Language::Chinese => "index.zh.html",
    }
}

/// Renders the page in the current language.
pub(super) fn render(region: &Region<'_>) -> String {
    let title = region
        .options
        .title
        .clone()
        .unwrap_or_else(|| tr!("Park energy and carbon monitor"));
    let (other, other_name) = match language::current_language() {
        Language::English => (Language::Chinese, "中文"),
        Language::Chinese => (Language::English, "English"),
    };
    let time = moment::time_text(region.options.now, region.offset);
    let time = format!(
        "{} UTC{}",
        moment::minute_text(region.options.now, region.offset),
        time.get(19..).unwrap_or("")
    );
    let published = tr!(
        "Verified from each park's signed ledger. Published {0}.",
        time
    );
    let page = html! {
        (DOCTYPE)
        html lang=(language::code()) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta http-equiv="Content-Security-Policy" content=(POLICY);
                link rel="icon" href="data:,";
                title { (title) }
                style { (Html::from_already_escaped_const(STYLE)) }
            }
            body {
                header { div {
                    div { h1 { (title) } p { (published) } }
                    a #language href=(name(other)) lang=(other.code()) { (other_name) }
                } }
                main {
                    noscript { (plain_totals(region)) }
                    div #dashboard hidden { (overview(region)) (lists()) }
                    (method(region))
                }
                dialog #detail aria-labelledby="detail-name" {
                    form method="dialog" {
                        h2 #detail-name {}
                        button aria-label=(tr!("Close details")) { "×" }
                    }
                    div #detail-body {}
                }
                (data(region))
                script type="module" { (Html::from_already_escaped(script())) }
            }
        }
    };
    page.into_string()
}

/// Joins the modules, because a page opened from a file cannot import any.
fn script() -> String {
    let lines = SCRIPTS
        .iter()
        .flat_map(|module| module.split_inclusive('\n'));
    lines.filter(|line| !line.starts_with("import ")).collect()
}

fn overview(region: &Region<'_>) -> Html {
    let (claims, leads) = region.finding_counts();
    let compared = tr!(
        "Compared {0} of {1} parks. Double claims: {2}. Leads: {3}.",
        region.survey.summaries().count(),
        region.parks.len(),
        claims,
        leads
    );
    // The page opens with the first, and a new year has no closed month until February.
    let mut periods = region.detailed_periods();
    periods.sort_by_cached_key(|period| region.total(None, *period).parks == 0);
    html! {
        div.filters {
            label { (tr!("Reporting period")) select #period {
                @for period in periods { option { (period) } }
            } }
            label { (tr!("District")) select #district {
                option value="" { (tr!("All districts")) }
                @for name in region.districts.keys() { option value=(name) { (name) } }
            } }
            button #find { (tr!("Find a park")) }
        }
        div #totals {}
        div.columns {
            section { h2 { (tr!("Verification status")) } div #statuses {} }
            section {
                h2 { (tr!("Consumption and green share by month")) }
                div #trend {}
            }
            section {
                h2 { (tr!("Zero-carbon park indicators")) " · " span #year {} }
                p.note { (tr!("National zero-carbon park notice No. 910 (2025)")) }
                div #indicators {}
            }
            section {
                h2 { (tr!("Double claims")) }
                p.note { (compared) }
                div #findings {}
                (region.survey.inventory().table().html())
                details {
                    summary { (tr!("What this check cannot detect")) }
                    ul { @for line in blind_spots() { li { (line) } } }
                }
            }
        }
    }
}

fn lists() -> Html {
    html! {
        section #by-district { h2 { (tr!("By district")) } div #districts {} }
        section #by-park tabindex="-1" {
            h2 { (tr!("By park")) }
            div.filters {
                label.wide { (tr!("Park name or ID")) input #search type="search"; }
                label { (tr!("Filter parks")) select #show {
                    option value="" { (tr!("All parks")) }
                    option value="counted" { (tr!("Counted in totals")) }
                    option value="excluded" { (tr!("Not fully counted")) }
                    option value="indicators" { (tr!("Counted in indicators")) }
                    option value="claims" { (tr!("Double claim")) }
                    @for status in text::statuses() {
                        option value=(status.code) { (status.label) }
                    }
                } }
                label { (tr!("Sort by")) select #sort {
                    option value="" { (tr!("Status")) }
                    option value="name" { (tr!("Park")) }
                } }
            }
            div #parks {}
        }
    }
}

fn method(region: &Region<'_>) -> Html {
    html! {
        section {
            h2 { (tr!("About these figures")) }
            div.method {
                @for (heading, text) in text::method() { div { h3 { (heading) } p { (text) } } }
            }
            p.note { (region.survey.factors.text()) }
            @if region.survey.parks.iter().any(|it| it.province.is_some()) {
                p.note { (tr!(
                    "Where the regulator has stated a park's province, that province's official \
                     average is the location-based factor."
                )) }
            }
            details {
                summary { (tr!("What each status means")) }
                dl { @for status in text::statuses() {
                    dt { span.badge.(status.tone) { (status.label) } }
                    dd { (status.meaning) }
                } }
            }
            p.downloads {
                b { (tr!("Download data")) }
                a href="summary.json" download { "summary.json" }
                a href="findings/part-0.parquet" { (tr!("Double claims")) " (Parquet)" }
                span #download {}
            }
        }
    }
}

/// The regional totals, for readers without JavaScript.
fn plain_totals(region: &Region<'_>) -> Html {
    let labels = text::labels();
    let heads = [
        "period",
        "coverage",
        "generation",
        "share",
        "emissions",
        "estimated",
    ];
    let mut table = Table::of(heads.map(|key| labels[key].clone()));
    for period in &region.periods {
        let total = region.total(None, *period);
        let cells = total.sums.map_or(["–"; 4].map(String::from), |published| {
            let sums = published.all;
            [
                published.green.map_or("–".to_owned(), |it| {
                    format!("{} MWh", shown::decimal(it.generated_wh, 1_000_000, 3))
                }),
                shown::percent(published.green_share()),
                published.grid[1].value().map_or("–".to_owned(), |co2| {
                    let tonnes = format!("{} t", shown::decimal(co2, 1_000_000_000_000, 3));
                    if published.grid[1].is_measured() {
                        tonnes
                    } else {
                        tr!("{} (estimated)", tonnes)
                    }
                }),
                shown::percent(shown::share(sums.estimated_lines, sums.lines)),
            ]
        });
        table.labeled(
            period.to_string(),
            [format!("{} / {}", total.parks, total.of)]
                .into_iter()
                .chain(cells),
        );
    }
    let hint =
        tr!("Enable JavaScript to browse parks and their ledger roots, or download summary.json.");
    html! { section { p { (hint) } (table.html()) } }
}

/// Escaping `<` keeps a park's name from ending the element.
fn embed(id: &str, value: &impl Serialize) -> Html {
    let json = serde_json::to_string(value).expect("all keys serialize as strings");
    html! {
        script type="application/json" id={ "data-" (id) } {
            (Html::from_already_escaped(json.replace('<', "\\u003c")))
        }
    }
}

fn data(region: &Region<'_>) -> Html {
    let detailed = region.detailed_periods();
    let parks = region.parks.iter().map(|park| {
        let it = park.stored;
        let until = park
            .data_until()
            .map(|at| moment::plain_text(at, it.offset()));
        let (size, root) = it.head.map(|head| (head.tree_size, head.root)).unzip();
        (
            &it.id,
            &it.name,
            &it.district,
            park.status,
            park.excluded,
            size,
            root,
            until,
            it.checkpoint.is_some(),
            it.claims,
        )
    });
    let findings = region.survey.findings.iter().map(|finding| {
        (
            finding.kind.label(),
            finding.kind.is_lead(),
            &finding.parks,
            days(&finding.parties, region.offset),
        )
    });
    let vocabulary = json!({
        "text": text::labels(),
        "statuses": text::statuses(),
        "reasons": text::exclusions(),
        "outcomes": text::outcomes(),
        "inputs": text::inputs(),
        "periods": region.periods,
        "detailed": detailed,
        "districts": Vec::from_iter(region.districts.keys()),
    });
    let totals = |period| {
        let scopes = [None]
            .into_iter()
            .chain(region.districts.keys().copied().map(Some));
        Vec::from_iter(scopes.map(|district| total_row(region.total(district, period))))
    };
    let rows = |period| Vec::from_iter(region.parks.iter().map(|park| park_row(park, period)));
    html! {
        (embed("region", &vocabulary))
        (embed("parks", &Vec::from_iter(parks)))
        (embed("findings", &Vec::from_iter(findings)))
        @for period in &region.periods { (embed(&format!("totals-{period}"), &totals(*period))) }
        @for period in detailed { (embed(&format!("parks-{period}"), &rows(period))) }
    }
}

/// Rounded up, so that only a period without estimates shows zero.
fn estimated_bp(estimated: i128, lines: i128) -> i128 {
    10_000 - shown::share(lines - estimated, lines).unwrap_or(0)
}

fn amounts(published: PublishedSums) -> [Option<i128>; 12] {
    let [import, co2] = published.grid;
    let sums = published.all;
    let green = published.green;
    [
        green.map(|sums| sums.generated_wh),
        published.green_share(),
        co2.value().map(|it| it / 1_000_000),
        Some(sums.corrections + sums.notes),
        Some(estimated_bp(sums.estimated_lines, sums.lines)),
        green.map(|sums| sums.exported_wh),
        Some(sums.consumed_wh),
        import.value(),
        Some(sums.notes),
        Some(sums.reversed_wh),
        Some(sums.consumed_wh - green.map_or(0, |sums| sums.consumed_wh)),
        Some(import.is_measured().into()),
    ]
}

fn total_row(total: Total) -> impl Serialize {
    let electricity = total
        .sums
        .and_then(|sums| sums.green)
        .as_ref()
        .map(|it| electricity_terms(it).ratios());
    let complete = total.zero_carbon.map(|progress| {
        (
            progress.terms.ratios(),
            progress.parks,
            estimated_bp(progress.estimated_lines, progress.lines),
        )
    });
    (
        total.sums.map(amounts),
        total.parks,
        total.of,
        total.provisional,
        total.partial,
        total.excluded,
        electricity,
        complete,
    )
}

fn park_row(park: &Park<'_>, period: Period) -> Option<impl Serialize + use<>> {
    let figures = park.figures(period)?;
    let indicators = figures
        .zero_carbon
        .zip(figures.sums.and_then(|sums| sums.green))
        .map(|(it, sums)| {
            (
                it.terms.map(Terms::ratios),
                electricity_terms(&sums).ratios(),
                [it.carbon_per_energy, it.clean_share],
                it.inputs.map(|source| source as u8),
                it.gap
                    .map(|gap| [gap.own_wh, gap.bought_wh, gap.remainder_wh]),
            )
        });
    let is_final = figures.settlement == settlement(true);
    Some((
        figures.sums.map(amounts),
        u8::from(figures.counted),
        u8::from(is_final),
        figures.excluded,
        indicators,
    ))
}
