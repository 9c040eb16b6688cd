//! Ranks parks by what their tenants paid above the limit. It is private to the regulator.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::io::{self, Write};

use serde::Serialize;
use tr::tr;
use wattle_formats::books::{OverchargeAnswer, ResaleLimit};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::LocalMonth;
use wattle_reports::overcharge::{PeriodExcess, limit_text};
use wattle_reports::sheet::{Cell, Sheet};
use wattle_words::document::Document;

use crate::Error;
use crate::collect::checks::{EXCESS, ParkExcess};
use crate::manifest::Manifest;
use crate::roster::Park;
use crate::store::Store;
use crate::survey::{concurrently, read_json_part};

/// Without a first month, a park is ranked by this many of its latest closed months.
const USUAL_MONTHS: usize = 12;
const FEN: i64 = 10_000_000;

/// The parks, those that need the regulator most first.
#[derive(Debug, Serialize)]
pub struct Ranking {
    pub(crate) limit: ResaleLimit,
    parks: Vec<RankedPark>,
}

#[derive(Debug, Serialize)]
struct RankedPark {
    id: String,
    name: String,
    district: String,
    /// Null without a closed month in the period.
    overcharge: Option<PeriodExcess>,
    /// The names of the tenants concerned.
    names: BTreeMap<ParticipantId, String>,
    /// Whether the store has no figures until the next sync.
    needs_sync: bool,
}

impl RankedPark {
    fn read(
        park: &Park,
        store: &Store,
        (first, last): (Option<LocalMonth>, Option<LocalMonth>),
        limit: ResaleLimit,
    ) -> Result<Self, Error> {
        let manifest = Manifest::load(store, &park.id)
            .ok()
            .flatten()
            .unwrap_or_default();
        let read = |part| read_json_part::<ParkExcess>(part, store);
        // The park's status reports a damaged part, which must not hide the other parks.
        let stored = match manifest.parts.get(EXCESS).map(read).transpose() {
            Err(Error::Damaged(_)) => None,
            other => other?,
        };
        let needs_sync = stored.is_none();
        let ParkExcess {
            mut months,
            mut drafted,
            participants,
        } = stored.unwrap_or_default();
        months.retain(|it| first <= Some(it.0) && last.is_none_or(|last| it.0 <= last));
        months.drain(..first.map_or(months.len().saturating_sub(USUAL_MONTHS), |_| 0));
        months.iter_mut().for_each(|it| it.1.apply(limit));
        drafted.retain(|month| months.iter().any(|it| it.0 == *month));
        let overcharge = PeriodExcess::new(months.iter().map(|it| (it.0, &it.1)));
        let overcharge = overcharge.map(|mut period| {
            period.drafted_months = drafted;
            period
        });
        let is_concerned = |id| {
            overcharge
                .iter()
                .flat_map(|it| &it.tenants)
                .any(|it| it.participant == id)
        };
        Ok(RankedPark {
            id: park.id.clone(),
            name: park.name.clone(),
            district: park.district.clone(),
            names: participants
                .into_iter()
                .filter(|it| is_concerned(it.id))
                .map(|it| (it.id, it.name))
                .collect(),
            overcharge,
            needs_sync,
        })
    }

    /// A park that hides every month comes first, because it could otherwise hide any excess.
    fn rank(&self) -> impl Ord + use<> {
        let own = self.overcharge.as_ref();
        Reverse(own.map(|row| {
            (
                row.cannot_tell == row.months,
                row.excess.unwrap_or_default(),
                row.cannot_tell,
            )
        }))
    }

    fn cells(&self) -> Vec<Cell> {
        let text = |text: String| Cell::Text(text);
        let mut cells = vec![text(self.id.clone()), text(self.name.clone())];
        let Some(own) = &self.overcharge else {
            cells.extend(
                [
                    String::new(),
                    if self.needs_sync {
                        tr!("awaits a sync")
                    } else {
                        tr!("no closed month")
                    },
                ]
                .map(text),
            );
            cells.resize(9, text(String::new()));
            return cells;
        };
        let number = |value: Option<i64>, decimals| {
            value.map_or(text(String::new()), |it| Cell::Number(it.into(), decimals))
        };
        let answer = match own.excess.map(|it| it.0) {
            None => tr!("cannot tell"),
            Some(0) => tr!("none found"),
            Some(_) => tr!("excess"),
        };
        cells.extend([
            text(own.period()),
            text(answer),
            number(own.excess.map(|it| it.0 / FEN), 2),
            number(own.excess.map(|_| own.tenants.len() as i64), 0),
            number(Some(own.excused.0 / FEN), 2),
            number(own.utility_price.map(|it| (it.0 + 50) / 100), 4),
            number(Some(own.cannot_tell as i64), 0),
        ]);
        cells
    }
}

impl Ranking {
    /// Reads the figures of the last sync, for the months from the first to the last of `period`.
    ///
    /// # Errors
    /// If the store is inaccessible.
    pub fn read(
        parks: &[Park],
        store: &Store,
        period: (Option<LocalMonth>, Option<LocalMonth>),
        limit: ResaleLimit,
    ) -> Result<Ranking, Error> {
        let mut parks = concurrently(parks, |_, it| RankedPark::read(it, store, period, limit))?;
        parks.sort_by_cached_key(RankedPark::rank);
        Ok(Ranking { limit, parks })
    }

    /// One row for each park. It names no tenant.
    pub fn sheet(&self) -> Sheet {
        Sheet {
            title: tr!("Excess by park"),
            header: vec![
                tr!("park"),
                tr!("name"),
                tr!("Period"),
                tr!("Result"),
                tr!(">Excess, CNY"),
                tr!(">Tenants"),
                tr!(">Excused, CNY"),
                tr!(">Utility price"),
                tr!(">Unclear months"),
            ],
            rows: self.parks.iter().map(RankedPark::cells).collect(),
        }
    }

    /// The number of parks with an answer.
    pub(crate) fn count(&self, answer: OverchargeAnswer) -> usize {
        let periods = self.parks.iter().flat_map(|it| &it.overcharge);
        periods.filter(|it| it.answer == answer).count()
    }

    /// Writes the first `rows` of the table, and with `has_details` each park's tenants. It writes
    /// nothing as long as no park has closed a month.
    pub(crate) fn write(
        &self,
        writer: &mut dyn Write,
        rows: usize,
        has_details: bool,
    ) -> io::Result<()> {
        if self.parks.iter().all(|it| it.overcharge.is_none()) {
            return Ok(());
        }
        let mut document = Document::new(String::new());
        let mut sheet = self.sheet();
        document.heading(sheet.title.clone());
        sheet.rows.truncate(rows);
        // The names would not fit a terminal.
        sheet.header.remove(1);
        sheet.rows.iter_mut().for_each(|row| _ = row.remove(1));
        document.table(sheet.table());
        document.notes(self.parks.iter().take(rows).filter_map(|park| {
            let months = park.overcharge.as_ref()?.drafted_period()?;
            let text = tr!("judged from the draft for {}", months);
            Some(tr!("{0}: {1}", park.id, text))
        }));
        if !has_details && self.parks.len() <= rows {
            document.notes([
                limit_text(self.limit),
                tr!(
                    "This is a calculation from the ledger, and not a legal finding. Rent is not \
                     in the ledger."
                ),
            ]);
        }
        for park in self.parks.iter().filter(|_| has_details) {
            if let Some(own) = &park.overcharge {
                document.heading(park.id.clone());
                own.add_to(&mut document, &|id| {
                    park.names.get(&id).cloned().unwrap_or_default()
                });
            }
        }
        document.write_text(writer)
    }
}
