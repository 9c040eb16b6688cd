//! What the options `row:KEY=ANSWER` say about a row.

use tr::tr;
use wattle_files::sheet::{RowKind, SheetRow};
use wattle_formats::hash::sha256;
use wattle_formats::registration::MeterId;
use wattle_market::interval::DeliveryInterval;

use crate::{Park, values};

/// The answer that a known meter has passed to the row's tenant.
pub(super) const SUCCESSOR: &str = "successor";
/// The answer that a row has a bill of its own, although its name is blank or somebody else's.
pub(super) const SEPARATE: &str = "separate";
/// Starts the answer that a row is on the bill of another row, whose key follows.
pub(super) const WITH: &str = "with:";

/// Who pays for a tenant's row, other than the tenant that it names.
#[derive(Debug, Clone)]
pub(super) enum Payer {
    Separate,
    With(String),
}

/// Later answers replace earlier ones of their kind.
#[derive(Debug, Clone, Default)]
pub(super) struct Answers {
    pub(super) kind: Option<RowKind>,
    pub(super) payer: Option<Payer>,
    /// The row's registered meter.
    pub(super) meter: Option<MeterId>,
    /// Whether the row's name stands for that meter's registered tenant.
    pub(super) is_same_tenant: bool,
    pub(super) is_successor: bool,
    pub(super) rating_w: Option<u32>,
    pub(super) from: Option<DeliveryInterval>,
    /// Why an answer was not understood.
    pub(super) problem: Option<String>,
}

impl Answers {
    pub(super) fn of(row: &SheetRow, park: Park<'_>) -> Answers {
        let mut all = Answers::default();
        for answer in &row.answers {
            let with = answer
                .strip_prefix(WITH)
                .map(|key| Payer::With(key.to_owned()));
            let payer = with.or((answer == SEPARATE).then_some(Payer::Separate));
            let kind = RowKind::ALL.iter().copied().find(|it| it.word() == answer);
            let kind = kind.or(payer.as_ref().map(|_| RowKind::Tenant));

            if kind.is_some() || answer == SUCCESSOR {
                (all.kind, all.payer, all.is_successor) = (kind, payer, kind.is_none());
                all.is_same_tenant = false;
                all.meter = all.meter.filter(|_| kind.is_none());
            } else if let Some((meter, name)) = meter_answer(answer) {
                (all.kind, all.payer, all.is_successor) = (None, None, false);
                all.meter = Some(meter);
                all.is_same_tenant = name.is_none_or(|it| it == name_key(row));
            } else if let Ok(from) = park.interval(answer) {
                all.from = Some(from);
            } else if let Ok(watts) = values::rating(answer).or(wattle_words::amount::kw(answer)) {
                all.rating_w = Some(watts);
            } else {
                let kinds = Vec::from_iter(RowKind::ALL.iter().map(|it| it.word()));
                all.problem = Some(tr!(
                    "the answer {0} is no date, rating or meter, and none of {1}",
                    format!("{answer:?}"),
                    format!("{}, {SEPARATE}, {WITH}ROW, {SUCCESSOR}", kinds.join(", "))
                ));
            }
        }
        all
    }

    /// Whether they say who pays.
    pub(super) fn name_payer(&self) -> bool {
        self.kind.is_some() || self.rating_w.is_some() || self.is_same_tenant || self.is_successor
    }
}

/// The import option that gives a row an answer.
pub(super) fn option(row: &SheetRow, answer: &str) -> String {
    format!("row:{}={answer}", row.key)
}

/// The answer that a row is a registered meter of the same tenant. It is remembered, so it holds
/// only while the row keeps its name.
pub(super) fn same_meter(row: &SheetRow, meter: MeterId) -> String {
    format!("#{meter}/{}", name_key(row))
}

fn name_key(row: &SheetRow) -> String {
    sha256(&[row.name().as_bytes()]).to_string()[..6].to_owned()
}

/// `#5`, or `#5/` and the key of the row's name.
fn meter_answer(answer: &str) -> Option<(MeterId, Option<&str>)> {
    let mut parts = answer.strip_prefix('#')?.splitn(2, '/');
    Some((MeterId(parts.next()?.parse().ok()?), parts.next()))
}

/// Whether an answer holds for later months. The registry remembers all others.
pub(crate) fn is_lasting_answer(answer: &str) -> bool {
    answer == RowKind::Omitted.word() || meter_answer(answer).is_some()
}
