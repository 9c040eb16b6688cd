//! Describes verification failures in plain language: who, when, and the recorded and expected
//! values.

use serde::Serialize;
use serde_json::Value;
use wattle_analysis::named::{AttributedEntry, EntryParty, attribute_entry};
use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::event::SignedEvent;
use wattle_formats::export::Source;
use wattle_market::units::{Price, WattHours};
use wattle_verify::claim::{Claim, Difference, Finding, Report, Status};
use wattle_words::message;

use wattle_words::language::translated;
use wattle_words::moment;
use wattle_words::shown;
use wattle_words::text::printable;

/// The maximum number of differing fields shown per entry.
const FIELDS_SHOWN_MAX: usize = 4;

/// One verification failure, described for people.
#[derive(Debug, Serialize)]
pub struct FailureDescription {
    /// The offending entry, if there is one.
    pub entry: Option<u64>,
    /// What happened, for people.
    pub sentence: String,
    /// The reason as the verifier gives it.
    pub detail: String,
    /// A command that shows more detail.
    pub more: Option<String>,
}

/// Describes what a passed check guarantees, or returns `None` for a name that is not a `Claim`.
pub fn meaning(claim: &str) -> Option<String> {
    Some(match claim_named(claim)? {
        Claim::Form => message!("check.form"),
        Claim::BytesToRoot => message!("check.bytes-to-root"),
        Claim::Tiles => message!("check.tiles"),
        Claim::LogSignatures => message!("check.log-signatures"),
        Claim::Quorum => message!("check.quorum"),
        Claim::AuthorSignatures => message!("check.author-signatures"),
        Claim::Sequences => message!("check.sequences"),
        Claim::KeyValidity => message!("check.key-validity"),
        Claim::Replay => message!("check.replay"),
        Claim::Trades => message!("check.trades"),
        Claim::Settlement => message!("check.settlement"),
        Claim::Journal => message!("check.journal"),
        Claim::EnergyBalance => message!("check.energy-balance"),
        Claim::Certificates => message!("check.certificates"),
        Claim::History => message!("check.history"),
    })
}

/// Describes all failures of a report, the most informative first.
pub fn diagnostics(report: &Report, source: &dyn Source, folder: &str) -> Vec<FailureDescription> {
    let failed = report
        .claims
        .iter()
        .filter(|it| it.status == Status::Failed);
    let mut all: Vec<FailureDescription> = Vec::new();
    if let Some(difference) = &report.difference {
        all.push(of_difference(difference, source, folder, report));
    }
    for finding in failed {
        let is_told = |description: &FailureDescription| {
            description.entry.is_some() && description.entry == finding.entry
        };
        let rests = finding.entry.is_some() && report.difference.is_some() && is_figure(finding);
        if rests || all.iter().any(is_told) {
            continue;
        }
        let place = finding.entry;
        let place = place.and_then(|entry| attribute_entry(source, entry).ok().flatten());
        // Modifying an event also invalidates its batch header, which need not be reported again.
        let is_batch = place
            .as_ref()
            .is_some_and(|place| matches!(place.entry, Entry::Batch { .. }));
        if is_batch && all.iter().any(|description| description.entry.is_some()) {
            continue;
        }
        let description = of_finding(finding, place.as_ref(), folder, report);
        if all
            .iter()
            .all(|known| known.sentence != description.sentence)
        {
            all.push(description);
        }
    }
    all
}

fn claim_named(name: &str) -> Option<Claim> {
    let mut claims = Claim::ALL.into_iter().chain([Claim::History]);
    claims.find(|claim| claim.name() == name)
}

/// Whether a check concerns values that the replay derives.
fn is_figure(finding: &Finding) -> bool {
    let figures = [
        Claim::Replay,
        Claim::Trades,
        Claim::Settlement,
        Claim::Journal,
        Claim::EnergyBalance,
        Claim::Certificates,
    ];
    figures.iter().any(|claim| claim.name() == finding.claim)
}

fn of_finding(
    finding: &Finding,
    place: Option<&AttributedEntry>,
    folder: &str,
    report: &Report,
) -> FailureDescription {
    let at = place.map(|place| place_text(place, report));
    let sentence = match (claim_named(finding.claim), at) {
        (Some(Claim::AuthorSignatures), Some(at)) => {
            message!("finding.signature", at)
        }
        (Some(Claim::Sequences), Some(at)) => {
            message!("finding.sequence", at)
        }
        (Some(Claim::KeyValidity), Some(at)) => {
            message!("finding.key", at)
        }
        (Some(Claim::Form), _) => {
            message!("finding.form")
        }
        (Some(Claim::BytesToRoot | Claim::Tiles), _) => message!("finding.altered"),
        (Some(Claim::LogSignatures), _) => message!("finding.log-key"),
        (Some(Claim::Quorum), _) => {
            message!("finding.quorum")
        }
        (Some(Claim::History), _) => {
            message!("finding.history")
        }
        (_, Some(at)) => message!("finding.replay-at", at),
        (_, None) => message!("finding.replay"),
    };
    FailureDescription {
        entry: finding.entry,
        sentence,
        detail: printable(&finding.message.render(translated)),
        more: finding.entry.map(|_| other_copy(folder)),
    }
}

/// The command that compares the export with an independent copy.
fn other_copy(folder: &str) -> String {
    let folder = shown::argument(folder);
    format!("wattle log compare {folder} OTHER-COPY --policy FILE")
}

/// Whose entry it is, what it is and when it was recorded.
fn place_text(place: &AttributedEntry, report: &Report) -> String {
    let whom = match &place.whom {
        EntryParty::Participant(id, name) if name.is_empty() => message!("subject.participant", id),
        EntryParty::Participant(id, name) => message!("subject.named", printable(name), id),
        EntryParty::Meter(meter, id, name) => message!("subject.meter", meter, printable(name), id),
        EntryParty::Role(role) => message!("subject.role", translated(&role.to_string())),
        EntryParty::Node(node) => message!("subject.node", node),
        EntryParty::Unknown => message!("subject.unknown"),
        _ => message!("subject.park"),
    };
    let what = match &place.entry {
        Entry::Event { signed, .. } => match SignedEvent::parse(signed) {
            Ok(event) => translated(event.body().action.name()),
            Err(_) => message!("subject.event"),
        },
        Entry::Derived { fact, .. } => translated(fact.name()),
        entry => translated(entry.kind()),
    };
    let offset = report.summary.utc_offset_minutes;
    match place.time {
        Some(time) => message!(
            "finding.place-time",
            whom,
            what.replace('_', " "),
            moment::minute_text(time, offset),
            place.index
        ),
        None => message!("finding.place", whom, what.replace('_', " "), place.index),
    }
}

fn of_difference(
    difference: &Difference,
    source: &dyn Source,
    folder: &str,
    report: &Report,
) -> FailureDescription {
    let place = attribute_entry(source, difference.entry).ok().flatten();
    let at = place.map_or_else(
        || message!("finding.entry", difference.entry),
        |place| place_text(&place, report),
    );
    let mut fields = Vec::new();
    let mut more = other_copy(folder);
    let mut about = String::new();
    if let (Entry::Derived { fact: found, .. }, Entry::Derived { fact: ought, .. }) =
        (&difference.found, &difference.expected)
    {
        let [found_value, ought_value] =
            [found, ought].map(|fact| serde_json::to_value(fact).unwrap_or_default());
        differ("", &found_value, &ought_value, &mut fields);
        if let Fact::PointSettled {
            interval, point, ..
        } = found
        {
            let offset = report.summary.utc_offset_minutes;
            let start = moment::plain_text(*interval, offset);
            about = message!("finding.point", point.0, start);
            more = format!(
                "wattle statement explain --export {} --trust --point {} {}",
                shown::argument(folder),
                point.0,
                shown::option("interval", start)
            );
        }
    }
    // Show the amount paid or received first.
    fields.sort_by_key(|field: &Field| (!field.is_sum, field.name.len()));
    let shown = fields.iter().take(FIELDS_SHOWN_MAX);
    let shown: Vec<String> = shown.map(Field::text).collect();
    let sentence = if shown.is_empty() {
        message!("finding.other-entry", at)
    } else {
        message!("finding.fields", at, about, shown.join("; "))
    };
    // The difference is the cause of the first failed check of derived values.
    let mut failed = report.claims.iter();
    let failed = failed.find(|it| it.status == Status::Failed && is_figure(it));
    FailureDescription {
        entry: Some(difference.entry),
        sentence,
        detail: failed.map_or_else(String::new, |finding| {
            printable(&finding.message.render(translated))
        }),
        more: Some(more),
    }
}

/// A field whose recorded value differs from the expected one.
struct Field {
    name: String,
    found: String,
    ought: String,
    /// Whether it is the total that a participant pays or receives.
    is_sum: bool,
}

impl Field {
    fn text(&self) -> String {
        let name = translated(&self.name.replace('_', " "));
        message!("finding.field", name, self.found, self.ought)
    }
}

/// The names of fields that hold money. The next two lists name prices and energy.
const MONEY: [&str; 13] = [
    "credit",
    "postings",
    "wheeling",
    "amount",
    "grid_alone",
    "demand",
    "fee",
    "fees",
    "gross",
    "vat",
    "collected",
    "residue",
    "debt",
];
const PRICES: [&str; 8] = [
    "price",
    "pool_price",
    "retail",
    "feed_in",
    "export",
    "limit",
    "ask_limit",
    "bid_limit",
];

const ENERGIES: [&str; 24] = [
    "contracted",
    "delta",
    "deviation",
    "filled",
    "forward_intake",
    "green",
    "load",
    "long",
    "lost",
    "need",
    "net",
    "other",
    "physical",
    "pool_intake",
    "pool_volume",
    "quantity",
    "received",
    "register",
    "self_used",
    "sent",
    "short",
    "stored",
    "surplus",
    "volume",
];

fn differ(name: &str, found: &Value, ought: &Value, fields: &mut Vec<Field>) {
    match (found, ought) {
        (Value::Object(one), Value::Object(other)) => {
            for (key, value) in one {
                differ(key, value, other.get(key).unwrap_or(&Value::Null), fields);
            }
        }
        (Value::Array(one), Value::Array(other)) if one.len() == other.len() => {
            for (value, other) in one.iter().zip(other) {
                differ(name, value, other, fields);
            }
        }
        (one, other) if one == other => {}
        (one, other) => fields.push(Field {
            name: name.to_owned(),
            found: value_text(name, one),
            ought: value_text(name, other),
            is_sum: name == "credit",
        }),
    }
}

fn value_text(name: &str, value: &Value) -> String {
    let text = match value.as_i64() {
        Some(number) if MONEY.contains(&name) => shown::exact(number.into()),
        Some(number) if PRICES.contains(&name) => shown::unit_price(Price(number)),
        Some(number) if ENERGIES.contains(&name) => shown::energy(WattHours(number)),
        Some(number) => number.to_string(),
        None if value.is_null() => message!("finding.no-value"),
        None => value.to_string(),
    };
    printable(&text)
}
