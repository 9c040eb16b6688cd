//! The monthly reports of an export that passed verification.

use std::collections::BTreeSet;
use std::error::Error;
use std::rc::Rc;

use maud::{Html, html};
use wattle_analysis::green_trace::{GreenTrace, OpeningStocks};
use wattle_analysis::green_use::GreenUse;
use wattle_analysis::opening::Opening;
use wattle_analysis::surveillance::surveillance;
use wattle_analysis::what_if::Period;
use wattle_formats::hash::sha256;
use wattle_formats::log::policy::Policy;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_verdict::reports::Basis;
use wattle_verdict::reports::carbon::Carbon;
use wattle_verdict::reports::green::{Green, Origin};
use wattle_verdict::reports::surveillance::MarketReport;
use wattle_verify::{Options, verify_month};
use wattle_words::document::{Document, Report as _};
use wattle_words::message;
use wattle_words::moment::of_month;

use super::{Inspection, sheet};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Verification,
    Green,
    Carbon,
    Surveillance,
}

/// Each report with the first part of its address.
const KINDS: [(Kind, &str); 4] = [
    (Kind::Verification, "verification"),
    (Kind::Green, "green"),
    (Kind::Carbon, "carbon"),
    (Kind::Surveillance, "surveillance"),
];

impl Kind {
    fn label(self) -> String {
        match self {
            Kind::Verification => message!("viewer.verification"),
            Kind::Green => message!("viewer.green"),
            Kind::Carbon => message!("viewer.carbon"),
            Kind::Surveillance => message!("viewer.surveillance"),
        }
    }
}

/// One report on one month.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Request {
    kind: Kind,
    month: LocalMonth,
}

impl Request {
    /// Reads an address like `green/2027-01`.
    pub(super) fn parse(address: &str) -> Option<Request> {
        let (name, month) = address.split_once('/')?;
        let (kind, _) = KINDS.into_iter().find(|(_, known)| *known == name)?;
        Some(Request {
            kind,
            month: month.parse().ok()?,
        })
    }
}

impl Inspection {
    /// The months with settlements that the export covers from their start, and their intervals.
    fn months(&self) -> Vec<(LocalMonth, (DeliveryInterval, DeliveryInterval))> {
        let Some(report) = self.result().ok().filter(|report| report.is_ok()) else {
            return Vec::new();
        };
        let summary = &report.summary;
        let offset = self.offset();
        let months: BTreeSet<_> = summary
            .intervals
            .iter()
            .map(|at| LocalMonth::of(*at, offset))
            .collect();
        months
            .into_iter()
            .filter_map(|month| Some((month, of_month(month, offset)?)))
            .filter(|(_, (first, _))| *first >= summary.complete_from.settlements)
            .collect()
    }

    /// The choice of month and report. It starts at the last month that has ended.
    pub(super) fn selector(&self, current: Option<Request>) -> Html {
        let months = self.months();
        let end = self
            .result()
            .ok()
            .and_then(|report| report.summary.intervals.last());
        let ended = months.iter().rfind(|(_, (_, last))| Some(last) <= end);
        let Some((default, _)) = ended.or(months.last()) else {
            return html! {};
        };
        let chosen = current.map_or(*default, |request| request.month);
        html! { nav.card aria-labelledby="reports" {
            h2 id="reports" { (message!("viewer.reports")) }
            label { (message!("viewer.month")) " " select id="month" {
                @for (month, _) in months.iter().rev() {
                    option selected[*month == chosen] { (month) }
                }
            } }
            div.tabs { @for (kind, name) in KINDS {
                @let is_current = current.is_some_and(|request| request.kind == kind);
                a href={ "#" (name) "/" (chosen) } aria-current=[is_current.then_some("page")] {
                    (kind.label())
                }
            } }
        } }
    }

    pub(super) fn monthly_page(&self, request: Request) -> Html {
        html! {
            p.back { a href="#" { "← " (message!("viewer.whole")) } }
            (self.selector(Some(request)))
            @match self.document(request) {
                Ok(made) => { (sheet(&format!("{} · {}", made.title, request.month), &made)) }
                Err(reason) => { p.verdict role="alert" { (reason) } }
            }
        }
    }

    pub(super) fn document(&self, request: Request) -> Result<Rc<Document>, String> {
        let make = || {
            self.make(request)
                .map(Rc::new)
                .map_err(|error| error.to_string())
        };
        self.documents
            .borrow_mut()
            .entry(request)
            .or_insert_with(make)
            .clone()
    }

    fn make(&self, Request { kind, month }: Request) -> Result<Document, Box<dyn Error>> {
        let source = &*self.source;
        let verified = self.verified.as_ref().map_err(String::clone)?;
        let ledger = verified
            .ledger
            .as_ref()
            .ok_or_else(|| message!("viewer.unverified"))?;
        let missing = || message!("viewer.no-month");
        let found = self.months().into_iter().find(|(known, _)| *known == month);
        let (_, (from, to)) = found.ok_or_else(missing)?;
        let mut opening = Opening::read(source)?;
        let mut period = (from, to);
        if matches!(kind, Kind::Green | Kind::Carbon) {
            period = opening.add_draft(ledger.state(), period);
        }
        let basis = || Basis::of(&opening, period, Some((sha256(&[&self.policy]), verified)));
        Ok(match kind {
            Kind::Verification => {
                let policy = Policy::from_file(&self.policy)?;
                let again = verify_month(
                    source,
                    &policy,
                    Options::default(),
                    Some(month),
                    &mut |_| {},
                );
                self.signable(&again.report, Some(month))
            }
            Kind::Green => {
                let trace = GreenTrace::of(&opening, period, &OpeningStocks::new())?;
                let origin = Origin::Export(Box::new(basis()?));
                let report = Green::new(origin, ledger.genesis().body(), &trace, (None, None));
                let mut report = report.ok_or_else(missing)?;
                report.add_accounts(&opening, Some(ledger))?;
                report.document()
            }
            Kind::Carbon => {
                let uses = GreenUse::of(&opening, None, period.0, period.1)?;
                let report = Carbon::new(basis()?, &uses, Some(to.0 - from.0 + 1), None);
                let mut report = report.ok_or_else(missing)?;
                report.add_accounts(&opening, Some(ledger))?;
                report.document()
            }
            Kind::Surveillance => {
                if from < verified.report.summary.complete_from.orders {
                    return Err(missing().into());
                }
                let period = Period {
                    from: Some(from),
                    to: Some(to),
                };
                let report = surveillance(source, period, &mut |_| {})?;
                if !report.differences.is_empty() {
                    return Err(report.differences.join("; ").into());
                }
                MarketReport {
                    basis: basis()?,
                    report,
                }
                .document()
            }
        })
    }
}
