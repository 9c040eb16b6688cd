//! A tenant's bills, their lines, and notes.

use axum::extract::{Path, Query, State};
use axum::response::Response;
use wattle_market::interval::IntervalRange;
use wattle_pages::dispute::with_disputes;
use wattle_pages::frame::Part;
use wattle_pages::tenant::Links;
use wattle_pages::tenant::bills::{self, Bills};
use wattle_pages::tenant::line::line;
use wattle_reports::account::EntryKind;
use wattle_reports::invoice::note_document;
use wattle_reports::overview::{self, Dues};
use wattle_reports::usage::{Span, Usage};
use wattle_words::document::Report as _;

use super::account::Account;
use super::{Options, csv, loading_page, participant, period};
use crate::api::Api;
use crate::api::access::Reader;
use crate::api::disputes::threads;
use crate::api::failure::Failure;
use crate::api::pages::{PageContext, render_page};

/// `GET /participants/{participant}/bills`, or one note with `?note=N`.
pub(in crate::api::pages) async fn list(
    State(api): State<Api>,
    reader: Reader,
    asked: PageContext,
    Path(id): Path<String>,
    Query(options): Query<Options>,
) -> Result<Response, Failure> {
    let (id, _) = participant(&api, reader, &id).await?;
    let account = Account::load(&api, id, None).await?;
    let Some(number) = options.note else {
        let page = all(&account).await?;
        return Ok(render_page(&api, &asked, Part::Mine, || {
            bills::overview(&page)
        }));
    };
    let note = account
        .customer
        .entries
        .iter()
        .find_map(|entry| match &entry.kind {
            EntryKind::Note(note) if note.number.to_string() == number => Some((entry, note)),
            _ => None,
        });
    let (entry, note) = note.ok_or_else(|| Failure::not_found("this account has no such note"))?;
    let content = || bills::sheet(&note_document(&account.customer, entry, note), Links(id));
    Ok(render_page(&api, &asked, Part::Mine, content))
}

/// `GET /participants/{participant}/bills/2027-01`, with `format=print`, `format=csv`, or `line`
/// and an optional `day`.
pub(in crate::api::pages) async fn page(
    State(api): State<Api>,
    reader: Reader,
    asked: PageContext,
    Path((id, month)): Path<(String, String)>,
    Query(options): Query<Options>,
) -> Result<Response, Failure> {
    let (id, _) = participant(&api, reader, &id).await?;
    let month = period(&api, &month)?.within(Span::Month);
    let account = Account::load(&api, id, Some(month)).await?;
    if account.is_pending {
        return Ok(loading_page(&api, &asked));
    }
    let bill = account.bill(month).await?;
    Ok(match (&bill, options.format.as_deref(), options.line) {
        (Some(bill), Some("csv"), _) => csv(&asked, &format!("bill-{}", bill.number), |file| {
            bill.write_csv(file)
        })?,
        (Some(bill), Some("print"), _) => render_page(&api, &asked, Part::Mine, || {
            bills::sheet(&bill.document(), Links(id))
        }),
        (Some(bill), _, Some(key)) => {
            let item = bill.items.iter().find(|item| item.key() == key);
            let item = item.ok_or_else(|| Failure::not_found("this bill has no such line"))?;
            let day = options.day.map(|day| period(&api, &day)).transpose()?;
            let shown = day.map_or(month, |day| day.within(Span::Day));
            let (first, last) = bill.intervals(&account.registry);
            let range = IntervalRange::new(first.max(shown.first), last.min(shown.last));
            let Some(totals) = account.source.totals(shown.span, range).await? else {
                return Ok(loading_page(&api, &asked));
            };
            let usage = Usage::new(shown, &totals);
            render_page(&api, &asked, Part::Mine, || {
                line(bill, item, &usage, &account.registry)
            })
        }
        _ => {
            let page = all(&account).await?;
            let disputes = threads(&api, Some(id)).await?;
            let can_dispute = bill.is_some() && account.is_itemized(month.last);
            render_page(&api, &asked, Part::Mine, || {
                let content = bills::bill(&page, month, bill.as_ref());
                let place = (month.month(), &*Links(id).bill(month.month()));
                if can_dispute {
                    with_disputes(content, place, &disputes, options.dispute.as_deref())
                } else {
                    content
                }
            })
        }
    })
}

pub(in crate::api::pages) async fn all(account: &Account) -> Result<Bills<'_>, Failure> {
    let summary = account.summary().await?;
    let months = overview::months(&account.customer, account.draft.as_ref(), account.today);
    let (first, last) = account.tenancy().into();
    let start = (first <= last).then(|| account.source.period(Span::Month, first));
    let tenancy = std::iter::successors(start, |month| (month.last < last).then(|| month.next()));
    Ok(Bills {
        summary,
        customer: &account.customer,
        registry: &account.registry,
        dues: Dues::of(&account.customer, account.today),
        unbilled: tenancy
            .filter(|it| months.iter().all(|billed| billed.month != it.month()))
            .collect(),
        months,
        is_pending: account.is_pending,
    })
}
