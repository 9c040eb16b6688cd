//! An export, its verdict, and every page about it.

mod bills;
mod monthly;
pub(crate) mod trust;

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use maud::{Html, html};
use wattle_archive::increment::first_entry;
use wattle_formats::books::ResaleLimit;
use wattle_formats::entry::Entry;
use wattle_formats::export::{Progress, Source, tile_bytes};
use wattle_formats::log::policy::Policy;
use wattle_formats::log::proof::{prove_inclusion, verify_inclusion};
use wattle_formats::log::tiles::TileHashes;
use wattle_formats::log::tree::leaf_hash;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::LocalMonth;
use wattle_verdict::dropped::DroppedEntry;
use wattle_verdict::earlier::EarlierCopy;
use wattle_verdict::verdict::BillAccess;
use wattle_verdict::verdict::Verdict;
use wattle_verdict::{page, told};
use wattle_verify::Verified;
use wattle_verify::claim::Report;
use wattle_verify::previous::VerifiedHistory;
use wattle_verify::view::{ViewReport, is_view, verify_view_after};
use wattle_words::document::Document;
use wattle_words::language::translated;
use wattle_words::message;
use wattle_words::text::one_line;
use wattle_words::{moment, shown};

use crate::index::{Index, SEALS};
use crate::leaves::{Leaves, content, name};
use crate::tree;
use monthly::Request;
use tr::tr;
use wattle_reports::offline::LoggedAccounts;

/// The maximum number of entries listed per page.
const LISTED_MAX: usize = 200;
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// An export that was verified.
pub struct Inspection {
    source: Box<dyn Source>,
    policy: Vec<u8>,
    now: String,
    /// The names of the export and the policy.
    names: [String; 2],
    /// The name of the earlier export, if one was chosen.
    earlier_name: Option<String>,
    /// What a restore discarded of it.
    dropped: Vec<DroppedEntry>,
    limit: ResaleLimit,
    /// Whether the browser has stored the record of a passing verification.
    is_saved: bool,
    /// The verification result, or why there is none.
    verified: Result<Verified, String>,
    /// The monthly reports made so far, or why one is unavailable.
    documents: RefCell<BTreeMap<Request, Result<Rc<Document>, String>>>,
    /// The result for a participant's view, which has bills but no verdict on the ledger.
    view: Option<ViewReport>,
    accounts: OnceCell<Result<LoggedAccounts, String>>,
    leaves: Leaves,
    index: OnceCell<Index>,
}

impl Inspection {
    /// Verifies an export against a policy. `now` is the time that the report has, as
    /// `2026-11-24 10:03 UTC`.
    pub fn of(
        source: Box<dyn Source>,
        policy: &[u8],
        now: &str,
        progress: &mut dyn FnMut(Progress),
    ) -> Inspection {
        let history = VerifiedHistory::default();
        Inspection::after(source, policy, None, history, now, progress)
    }

    /// Like [`Inspection::of`], but the export must also continue an `earlier` copy, and agree with
    /// the `history` that this browser has verified.
    pub fn after(
        source: Box<dyn Source>,
        policy: &[u8],
        earlier: Option<&EarlierCopy>,
        history: VerifiedHistory,
        now: &str,
        progress: &mut dyn FnMut(Progress),
    ) -> Inspection {
        let first = first_entry(&*source);
        let mut dropped = Vec::new();
        let mut view = None;
        let verified = match Policy::from_file(policy) {
            Err(_) if !String::from_utf8_lossy(policy).contains("quorum") => Err(tr!(
                "No verdict: this is not a policy. Choose the file named policy that the park's \
                 office gave you."
            )),
            Err(error) => Err(message!(
                "viewer.bad-policy",
                translated(&error.to_string())
            )),
            Ok(policy) if is_view(&*source) => {
                view = Some(verify_view_after(&history, &*source, &policy, progress));
                Err(message!("viewer.is-view"))
            }
            Ok(_) if first > 0 => Err(message!("viewer.increment", first)),
            Ok(policy) => {
                trust::verify_after(&*source, &policy, earlier, history, &mut dropped, progress)
            }
        };
        let size = verified.as_ref().map_or(0, |it| it.report.size);
        Inspection {
            source,
            policy: policy.to_vec(),
            now: now.to_owned(),
            names: ["EXPORT", "POLICY"].map(str::to_owned),
            earlier_name: earlier.map(|_| "EARLIER-EXPORT".to_owned()),
            dropped,
            limit: ResaleLimit::default(),
            is_saved: true,
            verified,
            documents: RefCell::default(),
            view,
            accounts: OnceCell::new(),
            leaves: Leaves::new(size),
            index: OnceCell::new(),
        }
    }

    /// Names the export and the policy that the verdict belongs to.
    #[must_use]
    pub fn named(self, names: [String; 2]) -> Inspection {
        Inspection { names, ..self }
    }

    /// Names the earlier export, for the command that repeats the verification.
    #[must_use]
    #[cfg(target_arch = "wasm32")]
    pub(crate) fn earlier_named(self, earlier_name: Option<String>) -> Inspection {
        Inspection {
            earlier_name,
            ..self
        }
    }

    /// Applies the regulator's own limit on resale prices.
    #[must_use]
    pub fn under(self, limit: ResaleLimit) -> Inspection {
        Inspection { limit, ..self }
    }

    /// Hands the records of a passing verification to `store`, which says whether it kept them.
    #[cfg(target_arch = "wasm32")]
    pub(crate) fn saved_by(
        self,
        store: impl FnMut(&wattle_verify::previous::RecordFile) -> bool,
    ) -> Inspection {
        let view = self.view.as_ref().map(|view| &view.report);
        let reports = self.result().into_iter().chain(view);
        let is_saved = reports.flat_map(|report| &report.records).all(store);
        Inspection { is_saved, ..self }
    }

    fn result(&self) -> Result<&Report, &String> {
        self.verified.as_ref().map(|verified| &verified.report)
    }

    /// The first entry that verification read.
    fn start(&self) -> u64 {
        self.result().map_or(0, |report| report.from)
    }

    fn index(&self) -> &Index {
        let make = || Index::of(&*self.source, &self.leaves, self.start());
        self.index.get_or_init(make)
    }

    fn offset(&self) -> i16 {
        let report = self.result();
        report.map_or(0, |report| report.summary.utc_offset_minutes)
    }

    fn verdict<'a>(&'a self, report: &'a Report) -> Verdict<'a> {
        let told = told::diagnostics(report, &*self.source, &self.names[0]);
        let mut verdict = Verdict::of(report, &self.policy, told, VERSION)
            .under(self.limit)
            .saved(self.is_saved);
        verdict.has_earlier = self.earlier_name.is_some();
        verdict.dropped.clone_from(&self.dropped);
        verdict
    }

    /// The page of an address like `entry/17`, `participant/3` or `green/2027-01`. The empty
    /// address is the verdict's.
    pub fn page(&self, address: &str) -> String {
        let (address, from) = address.split_once('?').unwrap_or((address, "0"));
        let back = html! {
            @if !self.result().is_ok_and(Report::is_ok) {
                p.verdict role="alert" { (message!("viewer.unverified")) }
            }
            p { a href="#" { "← " (message!("viewer.back")) } }
        };
        let request = Request::parse(address).filter(|_| self.result().is_ok_and(Report::is_ok));
        let page = request.map(|request| self.monthly_page(request));
        let page = page.or_else(|| self.bill_page(address));
        let page = page.unwrap_or_else(|| match (self.result(), address.split_once('/')) {
            (Err(reason), _) => html! { p.verdict { (reason) } },
            (Ok(report), _) if address.is_empty() => self.first(report),
            (Ok(_), Some(("entry", index))) => match index.parse() {
                Ok(index) => html! { (back) (self.entry(index)) },
                Err(_) => html! { (back) p { (message!("viewer.bad-number")) } },
            },
            (Ok(_), _) => html! { (back) (self.list(address, from.parse().unwrap_or(0))) },
        });
        let [export, policy] = self.names.each_ref().map(|name| one_line(name));
        html! { h2.selection { (message!("viewer.selection", export, policy)) } (page) }
            .into_string()
    }

    /// The standalone report that a regulator signs. Empty if there is no verdict.
    pub fn report(&self) -> String {
        self.printable("")
    }

    /// The report of an address as a standalone page; nothing if it is unavailable.
    pub fn printable(&self, address: &str) -> String {
        let document = match Request::parse(address) {
            Some(request) => self.document(request).ok(),
            None if address.starts_with("bill/") => self.bill(address).ok().map(Rc::new),
            None => self
                .result()
                .ok()
                .map(|report| Rc::new(self.signable(report, None))),
        };
        let mut bytes = Vec::new();
        // Writing to memory does not fail.
        let _ = document.map(|document| document.write_html(&mut bytes));
        String::from_utf8_lossy(&bytes).into_owned()
    }

    fn signable(&self, report: &Report, month: Option<LocalMonth>) -> Document {
        let [export, policy] = self.names.each_ref().map(shown::argument);
        let mut flag = month.map_or_else(String::new, |month| format!(" --month {month}"));
        if self.limit.markup_bp != ResaleLimit::default().markup_bp {
            flag += &format!(" --markup-limit {}%", shown::fixed(self.limit.markup_bp, 2));
        }
        if !self.limit.is_weighted {
            flag += " --unweighted";
        }
        if let Some(name) = &self.earlier_name {
            flag += &format!(" --earlier {}", shown::argument(name));
        }
        let made = page::VerificationRun {
            on: &self.now,
            command: &format!("wattle verify {export} --policy {policy}{flag}"),
        };
        page::document((report, &self.verdict(report).about(report, month)), made)
    }

    fn first(&self, report: &Report) -> Html {
        let verdict = self.verdict(report).with_bills(BillAccess::Links);
        let mut details = Document::new(String::new());
        page::add_details(&mut details, (report, &verdict), &self.now);
        html! {
            @for answer in verdict.opening_lines(report) { p.answer { b { (answer) } } }
            @let is_plain = verdict.has_excess();
            p.verdict.good[verdict.holds() && !is_plain].plain[is_plain] role="status" {
                (verdict.integrity_text(report))
            }
            @if !verdict.findings.is_empty() {
                h2 { (message!("report.findings")) }
                ol { @for found in &verdict.findings { li {
                    (found.sentence) " "
                    @if let Some(entry) = found.entry {
                        a href={ "#entry/" (entry) } { (message!("finding.entry", entry)) }
                    }
                    p.soft { (found.detail) }
                } } }
            }
            (self.policy_offer(report).unwrap_or_default())
            (self.selector(None))
            (sheet(&message!("viewer.whole"), &details))
            (self.contents(report))
        }
    }

    /// Links for browsing the entries, seals, participants and bills.
    fn contents(&self, report: &Report) -> Html {
        let participants = report.summary.participants.iter();
        html! {
            h2 { (message!("viewer.browse")) }
            p {
                a href={ "#entries?" (report.from) } { (message!("viewer.entries")) } " · "
                a href={ "#" (SEALS) } { (message!("viewer.seals")) }
            }
            ul.names { @for (id, sums) in participants {
                li { a href={ "#participant/" (id) } { bdi { (one_line(&sums.name)) } } }
            } }
            @if report.is_ok() && report.from == 0 && !report.summary.closed_months.is_empty() {
                h2 { (tr!("Bills")) }
                ul.names { @for (id, sums) in &report.summary.participants {
                    li { a href={ "#bills/" (id) } { bdi { (one_line(&sums.name)) } } }
                } }
            }
        }
    }

    fn time(&self, entry: u64) -> String {
        let time = self.index().time(entry);
        time.map_or_else(String::new, |time| moment::time_text(time, self.offset()))
    }

    fn entry(&self, index: u64) -> Html {
        if index < self.start() {
            return html! { p.verdict { (message!("viewer.before-cut", index)) } };
        }
        let entry = match self.leaves.entry(&*self.source, index) {
            Ok(entry) => entry,
            Err(reason) => {
                return html! { h1 { (message!("viewer.entry", index)) } p.verdict { (reason) } };
            }
        };
        let unproven = || html! { p.verdict { (message!("viewer.unproven")) } };
        let beside = |index: u64, text: &str| html! { a href={ "#entry/" (index) } { (text) } };
        html! {
            p {
                @if index > self.start() { (beside(index - 1, "←")) " " }
                @if index + 1 < self.leaves.size() { (beside(index + 1, "→")) }
            }
            h1 { (message!("viewer.entry", index)) ": " (name(&entry)) }
            p.soft { (self.time(index)) }
            @if let Entry::Event { outcome, .. } = &entry { (outcomes(outcome)) }
            (tree::read(&content(&entry)).show(self.offset()))
            (self.proof(index).unwrap_or_else(unproven))
        }
    }

    /// The entry's inclusion proof, if it leads to a verified root.
    fn proof(&self, index: u64) -> Option<Html> {
        let root = self.result().ok().filter(|report| report.is_ok())?.root?;
        let size = self.leaves.size();
        let source = &*self.source;
        let read = |path: &_| tile_bytes(source, *path).map(|(_, bytes)| bytes);
        let path = prove_inclusion(&mut TileHashes::new(size, read), index, size).ok()?;
        let leaf = leaf_hash(&self.leaves.leaf(source, index).ok()?);
        verify_inclusion(index, size, &leaf, &path, &root).ok()?;
        Some(html! { details.proof {
            summary { (message!("viewer.proof")) }
            p { (message!("viewer.proof-path", size)) }
            ol.hashes { @for hash in [leaf].iter().chain(&path) { li { code { (hash) } } } }
        } })
    }

    fn list(&self, address: &str, from: usize) -> Html {
        let size = self.leaves.size();
        let all: Vec<u64>;
        let (entries, begin) = match address {
            "entries" => {
                let first = (from as u64).max(self.start()).min(size);
                all = (first..size.min(first + LISTED_MAX as u64 + 1)).collect();
                (&all[..], 0)
            }
            address => (self.index().entries(address), from),
        };
        let shown = entries.iter().skip(begin).take(LISTED_MAX);
        let title = match address.split_once('/') {
            Some((kind, id)) => format!("{} {}", translated(kind), self.label(kind, id)),
            None if address == SEALS => message!("viewer.seals"),
            None => message!("viewer.entries"),
        };
        let more = entries.len().saturating_sub(begin) > LISTED_MAX;
        html! {
            h1 { (one_line(&title)) }
            @if entries.is_empty() { p { (message!("viewer.no-match")) } }
            div.wide tabindex="0" role="region" aria-label=(one_line(&title)) {
                table { tbody { @for index in shown {
                    @let entry = self.leaves.entry(&*self.source, *index);
                    tr {
                        td { a href={ "#entry/" (index) } { (index) } }
                        td { (self.time(*index)) }
                        td { @if let Ok(entry) = &entry { (name(entry)) } }
                    }
                } } }
            }
            @if more {
                p { a href={ "#" (address) "?" (from + LISTED_MAX) } { (message!("viewer.more")) } }
            }
        }
    }

    /// The display name for an ID.
    fn label(&self, kind: &str, id: &str) -> String {
        let report = self.result().ok();
        let participants = report.map(|report| report.summary.participants.iter());
        let mut participants = participants.into_iter().flatten();
        let name = participants.find(|(known, _)| kind == "participant" && known.to_string() == id);
        match (name, kind, id.parse()) {
            (Some((_, sums)), ..) => sums.name.clone(),
            (None, "interval", Ok(interval)) => moment::plain_text(
                wattle_market::interval::DeliveryInterval(interval),
                self.offset(),
            ),
            _ => id.to_owned(),
        }
    }
}

/// A report with its print button.
fn sheet(title: &str, document: &Document) -> Html {
    html! { article.card {
        div.title {
            h2 { bdi { (one_line(title)) } }
            button.plain id="report" { (message!("viewer.print")) }
        }
        div id="document" { (document.body()) }
    } }
}

fn outcomes(codes: &[u16]) -> Html {
    let refused = codes.iter().filter_map(|code| Rejection::from_code(*code));
    let sentences: Vec<String> = refused.map(|rule| translated(rule.sentence())).collect();
    html! {
        @if sentences.is_empty() { p { (message!("viewer.accepted")) } }
        @for sentence in &sentences { p.verdict { (message!("viewer.rejected", sentence)) } }
    }
}
