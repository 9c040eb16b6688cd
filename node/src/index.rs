//! Indexes the log by participant, interval, time and hash.
//!
//! The index holds leaf positions and clearing results; callers read the leaves from the history.
//! Rows for the latest leaves are in memory. The rest are in `DATA/index`, in immutable sorted
//! files (`run`) that are searched on disk, so that neither memory nor startup time grows with the
//! log. Missing parts are rebuilt from the history.
//!
//! The rows are not in sled. Five million of them took sled 0.34 190 s to insert, eight times their
//! bytes on disk, and 21 MB of memory for each further million, whatever its cache's bound.

mod cursor;
mod events;
mod offsets;
mod open;
mod result;
mod row;
mod run;
mod runs;
mod segment;
mod table;

pub(crate) use cursor::Seals;
pub use cursor::{Days, IntervalCursor, LeafCursor};
use events::{accepted_record, changes_bills, is_input, is_routine};
pub(crate) use events::{record_in, reference};
pub(crate) use offsets::Offsets;

use crate::history::HistoryError;
use offsets::{BUNDLE_LEAVES, StoredLeaf};
use result::Outcome;
use row::{Kind, Span, hash_key, key, seal_key};
use runs::{Runs, SEGMENT_LEAVES};
use segment::Segment;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use wattle_client::api::reference_hash;
use wattle_formats::batch::SignedHeader;
use wattle_formats::books::Change;
use wattle_formats::derived::{BillingFact, BundleState, Fact};
use wattle_formats::entry::Entry;
use wattle_formats::event::{Action, Reading, SignedEvent, event_hash};
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::receipt::orders;
use wattle_formats::record::{Audience, Record};
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::point::PointId;
use wattle_market::units::WattHours;
use wattle_ordered::Map;

/// Maps query keys to leaf positions.
#[derive(Debug)]
pub struct Index {
    runs: Runs,
    /// Rows for leaves that are not in a run yet.
    open: Segment,
    /// The last interval of each closed month.
    last_of: Map<LocalMonth, DeliveryInterval>,
    utc_offset_minutes: i16,
    time: Timestamp,
    state_root: Option<Hash>,
    last_seal: Option<u64>,
    /// The last event, which caused the facts that follow it.
    last_event: Vec<u8>,
    /// The records for everyone, by entry.
    public_records: Map<u64, (PublicKey, Record)>,
    leaves: u64,
    /// The leaves of the open bundle.
    stored: [StoredLeaf; BUNDLE_LEAVES],
    /// The number of entries up to the last event that was not routine.
    revised: u64,
    /// The number of entries up to the last readings that could change a period that had ended.
    past_read: u64,
    /// The interval that follows each key's last reading since the start.
    next_readings: Map<PublicKey, DeliveryInterval>,
    /// The number of entries up to the office's last change to an input of the bills.
    office_changed: u64,
    /// Whether a meter's reading or an order was indexed since the start.
    has_traffic: bool,
}

/// The kinds of rows under `Kind::Record`. A row stores its tag in place of a participant, so the
/// values must not change.
#[derive(Clone, Copy)]
#[repr(u32)]
enum RecordTag {
    Other = 0,
    Public = 1,
    Correction = 2,
    /// An answer has this row, by its tenant, in addition to its row as another record.
    Answer = 3,
    /// Requests and decisions have only this row.
    Request = 4,
    /// The contact details and guessed hours that bills show, by participant.
    BillDetail = 6,
    /// The reasons for backdated leases, by tenant.
    LeaseReason = 7,
    /// The events that a reconciliation may list as changes.
    Change = 8,
    /// The office's other inputs to a month, its notes, and all yearly declarations.
    Input = 9,
}

impl RecordTag {
    /// Its rows with one key, which is 0 if the tag has no keys.
    fn span(self, key: u64) -> Span {
        Span::new(Kind::Record, self as u32, key, key)
    }
}

/// An index error, which stops the node.
#[derive(Debug, thiserror::Error)]
pub enum IndexError {
    /// A file cannot be read or written.
    #[error(
        "cannot access index path {path}; check the directory, its permissions and free disk space"
    )]
    File {
        /// The file or folder.
        path: PathBuf,
        /// The underlying I/O error.
        #[source]
        source: io::Error,
    },
    /// The history cannot be read.
    #[error(transparent)]
    History(#[from] HistoryError),
    /// The thread that writes it could not be started, or has ended.
    #[error("the index writer thread is not running; restart the node")]
    Thread,
}

impl IndexError {
    fn file(path: &Path, source: io::Error) -> IndexError {
        IndexError::File {
            path: path.to_owned(),
            source,
        }
    }
}

/// The park's offset, if an entry is its genesis.
fn utc_offset(entry: &Entry) -> Option<i16> {
    match entry {
        Entry::Genesis(bytes) => Some(Genesis::parse(bytes).ok()?.body().utc_offset_minutes),
        _ => None,
    }
}

impl Index {
    /// Indexes leaves, starting at position `first`.
    ///
    /// # Errors
    /// Any [`IndexError`].
    ///
    /// # Panics
    /// If a leaf does not decode: the replica has just encoded it.
    pub fn append(&mut self, first: u64, leaves: &[Vec<u8>]) -> Result<(), IndexError> {
        self.append_and_show(first, leaves, |_| {})
    }

    /// Like `append`, and also passes each entry to `show`, so that it is decoded only once.
    ///
    /// # Errors
    /// As [`Self::append`].
    ///
    /// # Panics
    /// As [`Self::append`].
    pub(crate) fn append_and_show(
        &mut self,
        first: u64,
        leaves: &[Vec<u8>],
        show: impl FnMut(&Entry),
    ) -> Result<(), IndexError> {
        self.append_hashed(first, leaves, |_| None, show)
    }

    /// Like `append_and_show`, and hashes only the events whose leaves `known` has no hash for.
    pub(crate) fn append_hashed(
        &mut self,
        first: u64,
        leaves: &[Vec<u8>],
        known: impl Fn(u64) -> Option<Hash>,
        mut show: impl FnMut(&Entry),
    ) -> Result<(), IndexError> {
        assert_eq!(first, self.leaves, "leaves are indexed without a gap");
        self.runs.poll()?;
        for (leaf, place) in leaves.iter().zip(first..) {
            let entry = Entry::decode(leaf).expect("the ledger's own leaves decode");
            self.utc_offset_minutes = utc_offset(&entry).unwrap_or(self.utc_offset_minutes);
            show(&entry);
            self.take(entry, place, known(place));
            self.take_offset(leaf, place);
            self.leaves += 1;
            if self.leaves.is_multiple_of(SEGMENT_LEAVES) && self.leaves > self.open.first {
                let next = Segment::from(self.leaves);
                let full = std::mem::replace(&mut self.open, next);
                self.runs.push(full, self.leaves)?;
            }
        }
        Ok(())
    }

    /// A participant's filled orders, at their gate or before it, by interval.
    pub fn trades(
        &self,
        of: ParticipantId,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> LeafCursor {
        self.find(Span::new(Kind::Trade, of.0, from.0, to.0))
    }

    /// A participant's orders that closed without any fill.
    pub(crate) fn lapsed(
        &self,
        of: ParticipantId,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> LeafCursor {
        self.find(Span::new(Kind::Lapsed, of.0, from.0, to.0))
    }

    /// The events that placed a range of orders for a point.
    pub(crate) fn ranges(
        &self,
        of: PointId,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> LeafCursor {
        self.find(Span::new(Kind::Range, of.0, from.0, to.0))
    }

    /// A participant's bundles whose auction was held, by the first interval of their day.
    pub fn bundles(
        &self,
        of: ParticipantId,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> LeafCursor {
        self.find(Span::new(Kind::Bundle, of.0, from.0, to.0))
    }

    /// A participant's settled intervals: leaves of the initial and of the final run.
    pub fn settled(
        &self,
        of: ParticipantId,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> LeafCursor {
        self.find(Span::new(Kind::Settled, of.0, from.0, to.0))
    }

    /// A participant's deposits and withdrawals, by the time of their batch.
    pub(crate) fn funds(&self, of: ParticipantId, from: Timestamp, to: Timestamp) -> LeafCursor {
        self.find(Span::new(Kind::Funds, of.0, from.0, to.0))
    }

    /// A participant's facts for closed months, by the month's last interval. Residue is indexed by
    /// the time of its batch.
    pub(crate) fn months_of(
        &self,
        of: ParticipantId,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> LeafCursor {
        self.find(Span::new(Kind::Month, of.0, from.0, to.0))
    }

    /// Events whose hash has the same prefix. The caller must compare the full hash.
    pub fn event(&self, hash: &Hash) -> LeafCursor {
        self.find(Span::hash(Kind::Event, hash))
    }

    /// Deposits and withdrawals whose reference hash has the same prefix.
    pub fn reference(&self, hash: &Hash) -> LeafCursor {
        self.find(Span::hash(Kind::Reference, hash))
    }

    /// What cleared in a range of intervals, both ends included.
    pub fn cleared(&self, from: DeliveryInterval, to: DeliveryInterval) -> IntervalCursor {
        IntervalCursor(self.find_results(Span::new(Kind::Cleared, 0, from.0, to.0)))
    }

    /// Days of the price index that begin in a range of intervals, both ends included.
    pub fn days(&self, from: DeliveryInterval, to: DeliveryInterval) -> Days {
        Days(self.find_results(Span::new(Kind::Day, 0, from.0, to.0)))
    }

    /// The park's leaves on closed months.
    pub fn months(&self) -> LeafCursor {
        self.find(Span::all(Kind::ParkMonth))
    }

    /// The events with records for everyone.
    pub(crate) fn public_record_events(&self) -> LeafCursor {
        self.find(RecordTag::Public.span(0))
    }

    /// The reasons for a tenant's backdated leases.
    pub(crate) fn lease_reasons(&self, tenant: ParticipantId) -> LeafCursor {
        self.find(RecordTag::LeaseReason.span(tenant.0.into()))
    }

    /// The records of a participant's contact details and guessed hours.
    pub(crate) fn bill_details(&self, participant: ParticipantId) -> LeafCursor {
        let id = participant.0.into();
        self.find(RecordTag::BillDetail.span(id))
    }

    /// The events with records that no other lookup finds, and with answers.
    pub(crate) fn records(&self) -> LeafCursor {
        self.find(RecordTag::Other.span(0))
    }

    /// The records of requests and decisions.
    pub(crate) fn requests(&self) -> LeafCursor {
        self.find(RecordTag::Request.span(0))
    }

    /// The events that change tenancies, meters, prices and a month's other inputs.
    pub(crate) fn changes(&self) -> [LeafCursor; 2] {
        [RecordTag::Change, RecordTag::Input].map(|tag| self.find(tag.span(0)))
    }

    /// The records that may be parts of a correction.
    pub(crate) fn correction_records(&self, evidence: &Hash) -> LeafCursor {
        let prefix = hash_prefix(evidence);
        self.find(RecordTag::Correction.span(prefix))
    }

    /// The answers to the disputes of one participant or of all.
    pub(crate) fn answers(&self, only: Option<ParticipantId>) -> LeafCursor {
        let (from, to) = only.map_or((0, u32::MAX), |id| (id.0, id.0));
        self.find(Span::new(
            Kind::Record,
            RecordTag::Answer as u32,
            from.into(),
            to.into(),
        ))
    }

    /// The records for everyone, oldest first.
    pub(crate) fn public_records(&self) -> impl Iterator<Item = &Record> {
        self.signed_records().map(|(_, record)| record)
    }

    /// The same, each with its author.
    pub(crate) fn signed_records(&self) -> impl Iterator<Item = &(PublicKey, Record)> {
        self.public_records.values()
    }

    /// The entry from which the landlord publishes the park's totals, if it does.
    pub(crate) fn totals_published(&self) -> Option<u64> {
        let (entry, is_on) = self
            .public_records
            .iter()
            .rev()
            .find_map(|(entry, (_, record))| Some((*entry, record.publishes_totals()?)))?;
        is_on.then_some(entry)
    }

    /// The state root in the last seal leaf.
    pub(crate) fn state_root(&self) -> Option<Hash> {
        self.state_root
    }

    /// The log's size at its last seal.
    pub fn last_seal(&self) -> Option<u64> {
        self.last_seal
    }

    /// The time of the first seal beyond `size`. Files are searched only if nothing has been sealed
    /// for a long time. Damage there raises its fault, and leaves the time unknown.
    pub(crate) fn seal_after(&self, size: u64) -> Option<Timestamp> {
        self.last_seal.filter(|last| *last > size)?;
        self.seals(size).after(size).ok()?
    }

    /// The seals beyond a size.
    pub(crate) fn seals(&self, size: u64) -> Seals {
        Seals(self.find(Span::new(Kind::Seal, 0, size + 1, u64::MAX)))
    }

    /// Where the leaves of all full bundles are in their files.
    pub(crate) fn offsets(&self) -> Offsets {
        let segments = self.runs.writing().chain([&self.open]);
        Offsets {
            runs: self.runs.files(),
            recent: segments
                .flat_map(|segment| &segment.offsets)
                .cloned()
                .collect(),
        }
    }

    /// The number of entries up to the last event other than a few interval readings, orders
    /// and deposits. A draft of fewer entries may lack a change that someone is waiting to see.
    pub(crate) fn revised(&self) -> u64 {
        self.revised
    }

    /// The number of entries up to the last readings that were late, followed a gap or completed a
    /// month.
    pub(crate) fn past_read(&self) -> u64 {
        self.past_read
    }

    /// A draft of fewer entries is wrong, and not merely behind.
    pub(crate) fn office_changed(&self) -> u64 {
        self.office_changed
    }

    fn find(&self, span: Span) -> LeafCursor {
        let mut recent = Vec::new();
        for segment in self.runs.writing().chain([&self.open]) {
            segment.places(&span, self.leaves, &mut recent);
        }
        LeafCursor {
            span,
            limit: self.leaves,
            runs: self.runs.files(),
            recent,
        }
    }

    fn find_results(&self, span: Span) -> cursor::Results {
        let mut recent = Vec::new();
        for segment in self.runs.writing().chain([&self.open]) {
            segment.results(&span, self.leaves, &mut recent);
        }
        cursor::Results {
            span,
            limit: self.leaves,
            runs: self.runs.files(),
            recent,
        }
    }

    fn put(&mut self, kind: Kind, owner: u32, time: u64, place: u64) {
        self.put_key(key(kind, owner, time, place), place);
    }

    fn put_key(&mut self, key: row::Key, place: u64) {
        // After a start from an older snapshot, the runs already cover some replayed leaves.
        if place >= self.open.first {
            self.open.places.insert(key);
        }
    }

    fn put_result(&mut self, kind: Kind, time: DeliveryInterval, place: u64, outcome: &Outcome) {
        if place >= self.open.first {
            let key = key(kind, 0, time.0, place);
            self.open.results.insert(key, outcome.encode());
        }
    }

    fn take_offset(&mut self, leaf: &[u8], place: u64) {
        let within = (place % BUNDLE_LEAVES as u64) as usize;
        let before = within.checked_sub(1).map(|before| self.stored[before]);
        self.stored[within] = before.unwrap_or_default().followed_by(leaf);
        if within + 1 == BUNDLE_LEAVES && place >= self.open.first {
            self.open.offsets.push(Arc::new(self.stored));
        }
    }

    fn take(&mut self, entry: Entry, place: u64, hash: Option<Hash>) {
        match entry {
            Entry::Genesis(_) | Entry::Voters { .. } | Entry::Recovery(_) => {}
            Entry::Batch { header, .. } => {
                let header = SignedHeader::parse(&header).expect("a recorded header decodes");
                self.time = header.body().time;
            }
            Entry::Event { signed, outcome } => {
                let hash = hash.unwrap_or_else(|| event_hash(&signed));
                self.put_key(hash_key(Kind::Event, &hash, place), place);
                if let Ok(body) = SignedEvent::parse_body(&signed) {
                    if !is_routine(&body.action) {
                        self.revised = place + 1;
                    }
                    if let Action::SubmitReadings(readings) = &body.action
                        && !self.continues(body.author, readings, &outcome)
                    {
                        self.past_read = place + 1;
                    }
                    if let Some(second) = orders(&body.action).nth(1) {
                        self.put(Kind::Range, second.point.0, second.interval.0, place);
                    }
                    if outcome.contains(&0) && changes_bills(&body) {
                        self.office_changed = place + 1;
                    }
                    if let Some(record) = accepted_record(&body, &outcome) {
                        self.take_record(body.author, record, place);
                    }
                    if outcome == [0] && Change::of(body.author, &body.action).is_some() {
                        self.put(Kind::Record, RecordTag::Change as u32, 0, place);
                    } else if outcome.contains(&0)
                        && (is_input(&body.action) || self.is_first_traffic(&body.action, place))
                    {
                        self.put(Kind::Record, RecordTag::Input as u32, 0, place);
                    }
                }
                self.last_event = signed;
            }
            Entry::Derived {
                participant, fact, ..
            } => {
                for (interval, outcome) in Outcome::of(&fact) {
                    self.put_result(Kind::Cleared, interval, place, &outcome);
                }
                self.take_of_park(&fact, place);
                if let Some(participant) = participant {
                    self.take_own(participant.0, &fact, place);
                }
            }
            Entry::Seal { state_root } => {
                self.state_root = Some(state_root);
                self.last_seal = Some(place + 1);
                self.put_key(seal_key(place + 1, self.time.0, place), place);
            }
        }
    }

    /// Whether readings only extend their meter's series, on time and within a month.
    fn continues(&mut self, meter: PublicKey, readings: &[Reading], outcome: &[u16]) -> bool {
        let mut next = self.next_readings.remove(&meter);
        let mut continues = true;
        for (reading, _) in readings.iter().zip(outcome).filter(|(_, code)| **code == 0) {
            let interval = reading.interval;
            continues &= next == Some(interval)
                && self.time < interval.settlement_due()
                && interval != interval.last_of_month(self.utc_offset_minutes);
            next = next.max(Some(interval.next()));
        }
        self.next_readings.extend(next.map(|next| (meter, next)));
        continues
    }

    /// The books need one reading or order to know that the park's setup has ended.
    fn is_first_traffic(&mut self, action: &Action, place: u64) -> bool {
        let is_traffic = matches!(
            action,
            Action::SubmitReadings(_)
                | Action::SubmitEnergy(_)
                | Action::PlaceOrders(_)
                | Action::PlaceOrdersWith(_)
        );
        is_traffic && place >= self.open.first && !std::mem::replace(&mut self.has_traffic, true)
    }

    fn take_record(&mut self, author: PublicKey, record: Record, place: u64) {
        if let Some((tenant, _)) = record.answer() {
            self.put(
                Kind::Record,
                RecordTag::Answer as u32,
                tenant.0.into(),
                place,
            );
        }
        if let Some((tenant, _)) = record.lease_reason() {
            self.put(
                Kind::Record,
                RecordTag::LeaseReason as u32,
                tenant.0.into(),
                place,
            );
        }
        let guessed = record.guessed_hours().map(|(tenant, ..)| tenant);
        if let Some(tenant) = guessed.or(record.contact().map(|(tenant, _)| tenant)) {
            self.put(
                Kind::Record,
                RecordTag::BillDetail as u32,
                tenant.0.into(),
                place,
            );
        }
        if let Some(evidence) = record.correction_evidence() {
            self.put(
                Kind::Record,
                RecordTag::Correction as u32,
                hash_prefix(&evidence),
                place,
            );
        } else if [Record::REQUEST, Record::DECISION].contains(&record.kind) {
            self.put(Kind::Record, RecordTag::Request as u32, 0, place);
        } else if record.audience == Audience::Everyone {
            self.put(Kind::Record, RecordTag::Public as u32, 0, place);
            self.public_records.insert(place, (author, record));
        } else {
            self.put(Kind::Record, RecordTag::Other as u32, 0, place);
        }
    }

    fn take_of_park(&mut self, fact: &Fact, place: u64) {
        match fact {
            Fact::DayPriced {
                day,
                auction,
                pool,
                together,
            } => {
                let outcome = Outcome::Day {
                    auction: *auction,
                    pool: *pool,
                    together: *together,
                };
                self.put_result(Kind::Day, *day, place, &outcome);
            }
            Fact::MonthClosed {
                year, month, last, ..
            } => {
                let year = u32::try_from(*year).unwrap_or_default();
                if let Some(month) = LocalMonth::new(year, *month) {
                    self.last_of.insert(month, *last);
                    self.put(Kind::MonthEnd, month.0, last.0, place);
                }
            }
            Fact::Billing(BillingFact::Backdated(it)) if it.point.is_none() => {
                self.put(Kind::ParkMonth, 0, 0, place)
            }
            Fact::MonthBalanced { .. }
            | Fact::Billing(
                BillingFact::Locked { .. } | BillingFact::Reopened { .. } | BillingFact::Closed(_),
            )
            | Fact::UtilityBilled { .. }
            | Fact::ResaleCapped { .. }
            | Fact::UtilityBillReversed { .. } => self.put(Kind::ParkMonth, 0, 0, place),
            _ => {}
        }
    }

    fn take_own(&mut self, owner: u32, fact: &Fact, place: u64) {
        match fact {
            Fact::OrderClosed { item, filled, .. } if *filled > WattHours::ZERO => {
                self.put(Kind::Trade, owner, item.interval.0, place);
            }
            Fact::OrderClosed { item, .. } => self.put(Kind::Lapsed, owner, item.interval.0, place),
            Fact::OrderMatched { item, .. } | Fact::JointFilled { item, .. } => {
                self.put(Kind::Trade, owner, item.interval.0, place);
            }
            Fact::PointSettled { interval, .. }
            | Fact::PointAdjusted { interval, .. }
            | Fact::Billing(BillingFact::Supplied { interval, .. }) => {
                self.put(Kind::Settled, owner, interval.0, place);
            }
            Fact::FundsMoved { .. } => {
                self.put(Kind::Funds, owner, self.time.0, place);
                if let Some(reference) = reference(&self.last_event) {
                    let hash = reference_hash(&reference);
                    self.put_key(hash_key(Kind::Reference, &hash, place), place);
                    if let (undated, Some(_)) = wattle_reports::payment::split(&reference) {
                        let hash = reference_hash(undated);
                        self.put_key(hash_key(Kind::Reference, &hash, place), place);
                    }
                }
            }
            Fact::ResidueMoved { .. } | Fact::PartyRecorded(_) => {
                let interval = DeliveryInterval::containing(self.time);
                self.put(Kind::Month, owner, interval.0, place);
            }
            Fact::Billing(BillingFact::Backdated(it)) => {
                self.put(Kind::Month, owner, it.first.0, place)
            }
            Fact::Billing(BillingFact::MeterBilled(it)) => {
                let (_, last) = it.within_month(self.utc_offset_minutes);
                self.put(Kind::Month, owner, last.0, place)
            }
            Fact::Billing(fact) => {
                if let Some(month) = fact.month() {
                    let now = DeliveryInterval::containing(self.time);
                    self.put(
                        Kind::Month,
                        owner,
                        self.last_of.get(&month).unwrap_or(&now).0,
                        place,
                    );
                }
            }
            Fact::MeteringCorrected(it) => self.put(Kind::Month, owner, it.first.0, place),
            Fact::RegisterRestarted { interval, .. } => {
                self.put(Kind::Month, owner, interval.0, place)
            }
            Fact::EstimateRepaid { last, .. } => self.put(Kind::Month, owner, last.0, place),
            Fact::PointCharged { month, .. }
            | Fact::GridCharged { month, .. }
            | Fact::ResaleRepaid { month, .. }
            | Fact::MonthInvoiced { month, .. }
            | Fact::DefaultCovered { month, .. }
            | Fact::GainCut { month, .. } => {
                let last = self.last_of.get(month).copied().unwrap_or_default();
                self.put(Kind::Month, owner, last.0, place);
            }
            Fact::BundleClosed {
                day, legs, state, ..
            } => {
                self.put(Kind::Bundle, owner, day.0, place);
                if *state == BundleState::Accepted {
                    for leg in legs {
                        self.put(Kind::Trade, owner, leg.interval.0, place);
                    }
                }
            }
            _ => {}
        }
    }
}

fn hash_prefix(hash: &Hash) -> u64 {
    u64::from_be_bytes(*hash.0.first_chunk().expect("a hash has 32 bytes"))
}

#[cfg(test)]
mod tests;
