//! A blocking client with failover between the nodes of one park.
//!
//! Every request is safe to retry: reads change nothing, and a resubmitted event returns its
//! original outcome. A request that fails at one node therefore goes to the next, in rounds over
//! all nodes, until the retry period ends. A response that is not Wattle's counts as a failure. A
//! stale one is used only if no node has a current one; see [`Client::stale_ms`].
//! A node of a version that this program cannot work with is skipped too, and the error then says
//! which side to upgrade.

mod billing;
mod connection;
mod efficiency;
mod error;
mod fence;
mod invitations;
mod machines;
mod proxy;
#[cfg(test)]
mod tests;
mod transport;
mod version_check;

pub use error::{ClientError, Refusal};
pub use proxy::Proxy;
pub(crate) use transport::{agent, base_url};

use crate::api::{
    AskedWitness, Balance, Book, BrowserKeys, Bundles, CertificateRecord, Certificates,
    ContractEstimates, Days, Entries, EventOutcome, EventPending, EventReceipts, EventState,
    EvidenceGiven, EvidenceList, FollowedLogs, GreenMonth, Invoices, KeyStatus, MeterNotice,
    MeterReading, MeterRegisters, Months, OpenOrders, OrderBooks, Outlook, PriceIndex, Prices,
    References, RegisteredIdentifiers, RegisteredKeys, Registry, SessionTicket, Statement, Status,
    Trade, Trades, UnconfirmedDeposits, reference_hash,
};
use crate::request::Credentials;
use crate::retry_after::Pause;
use crate::trust::Trust;
use serde::de::DeserializeOwned;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io;
use std::time::{Duration, Instant};
use transport::Response;
use wattle_formats::certificate::CertificateId;
use wattle_formats::event::SignedEvent;
use wattle_formats::evidence::Evidence;
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::Hash;
use wattle_formats::keys::PublicKey;
use wattle_formats::log::tiles::{TileKind, TilePath, parse_bundle, parse_hash_tile};
use wattle_formats::registration::{MeterId, ParticipantId};
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_market::point::PointId;

/// A node is asked to hold a submission at most this long before it answers "pending".
const WAIT_MAX: Duration = Duration::from_secs(10);
/// The delay between two rounds over all nodes.
const PAUSE: Duration = Duration::from_millis(100);
/// How long a fetched park time is reused for signing requests.
const PARK_TIME_CACHE_TTL: Duration = Duration::from_secs(60);

/// The result of a submission.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// The event is in the log. The rules may have rejected it or some of its items.
    Committed(EventOutcome),
    /// A node is forwarding it to the leader, but no commit was confirmed before the timeout.
    Pending(EventPending),
}

/// Reaches one park through the APIs of its nodes.
#[derive(Debug, Clone)]
pub struct Client {
    urls: Vec<String>,
    trust: Trust,
    /// The HTTP agent for each URL, with the time at which it was created.
    agents: RefCell<BTreeMap<String, (ureq::Agent, Instant)>>,
    credentials: Option<Credentials>,
    timeout: Duration,
    retry_for: Duration,
    proxy: Option<Proxy>,
    on_stale: fn(&str, u64),
    stale_ms: Cell<Option<u64>>,
    /// When a search of all nodes last found only stale ones.
    searched: Cell<Option<Instant>>,
    last_good: Cell<usize>,
    pause: std::sync::Arc<Pause>,
    fence: RefCell<Option<fence::Fence>>,
    park_time: RefCell<Option<(Instant, Timestamp)>>,
}

impl Client {
    /// A client of nodes at base URLs such as `https://10.0.0.1:8080`, tried in this order.
    ///
    /// # Errors
    /// [`ClientError::BadUrl`] if a URL is invalid or the list is empty.
    pub fn new(urls: &[String]) -> Result<Client, ClientError> {
        let urls: Vec<String> = urls
            .iter()
            .map(|url| base_url(url))
            .collect::<Result<_, _>>()?;
        if urls.is_empty() {
            return Err(ClientError::BadUrl { url: String::new() });
        }
        Ok(Client {
            urls,
            trust: Trust::default(),
            agents: RefCell::default(),
            credentials: None,
            timeout: Duration::from_secs(10),
            retry_for: Duration::ZERO,
            proxy: None,
            on_stale: |_, _| {},
            stale_ms: Cell::new(None),
            searched: Cell::new(None),
            pause: Pause::default().into(),
            last_good: Cell::new(0),
            fence: RefCell::new(None),
            park_time: RefCell::new(None),
        })
    }

    /// Sets the TLS roots for `https` URLs. The default is the operating system's CAs.
    #[must_use]
    pub fn with_trust(mut self, trust: Trust) -> Client {
        self.trust = trust;
        self.agents = RefCell::default();
        self
    }

    /// Signs requests for private data with this key.
    #[must_use]
    pub fn with_credentials(mut self, credentials: Credentials) -> Client {
        self.credentials = Some(credentials);
        self
    }

    /// Sets the response timeout per node. The default is 10 seconds.
    #[must_use]
    pub fn with_timeout(mut self, timeout: Duration) -> Client {
        self.timeout = timeout;
        self
    }

    /// Sets how long to retry when no node can serve a request. By default each is tried once.
    #[must_use]
    pub fn with_retries(mut self, retry_for: Duration) -> Client {
        self.retry_for = retry_for;
        self
    }

    /// Connects through a proxy. By default connections are direct, whatever the environment says.
    #[must_use]
    pub fn with_proxy(mut self, proxy: Option<Proxy>) -> Client {
        self.proxy = proxy;
        self.agents = RefCell::default();
        self
    }

    /// Calls `report` with [`Client::url`] and [`Client::stale_ms`] for each stale response used.
    #[must_use]
    pub fn on_stale(mut self, report: fn(&str, u64)) -> Client {
        self.on_stale = report;
        self
    }

    /// The age of the last response in milliseconds of park time, if its node was out of sync.
    pub fn stale_ms(&self) -> Option<u64> {
        self.stale_ms.get()
    }

    /// The base URL of the node whose response was used last.
    pub fn url(&self) -> &str {
        &self.urls[self.last_good.get()]
    }

    /// A client for each node, for data that is not replicated.
    pub fn each_node(&self) -> impl Iterator<Item = Client> {
        self.urls.iter().map(|url| Client {
            trust: self.trust.clone(),
            credentials: self.credentials.clone(),
            proxy: self.proxy.clone(),
            timeout: self.timeout,
            ..Client::new(std::slice::from_ref(url)).expect("the URL was accepted before")
        })
    }

    /// Hands a signed event to the park and waits for its outcome up to `wait`.
    ///
    /// # Errors
    /// [`ClientError::Refused`] if the event is rejected without being recorded. Rejected items of
    /// a recorded event are reported in the outcome.
    pub fn submit(&self, event: &SignedEvent, wait: Duration) -> Result<Outcome, ClientError> {
        self.submit_once(event, wait, true)
    }

    /// Like [`Client::submit`], with a receipt only if one is wanted.
    pub(crate) fn submit_once(
        &self,
        event: &SignedEvent,
        wait: Duration,
        wants_receipt: bool,
    ) -> Result<Outcome, ClientError> {
        let (name, value) = crate::api::NO_RECEIPT;
        let headers = Vec::from_iter((!wants_receipt).then(|| (name, value.to_owned())));
        let start = Instant::now();
        loop {
            let left = wait.saturating_sub(start.elapsed());
            let hold = left.min(WAIT_MAX);
            let target = format!("/v1/events?wait_ms={}", hold.as_millis());
            let parse = |response: &mut Response| match response.status {
                202 => response.json().map(Outcome::Pending),
                _ => response.json().map(Outcome::Committed),
            };
            let outcome = self.post_with(&target, &headers, event.bytes(), hold, parse)?;
            let over = start.elapsed() >= wait;
            if over || matches!(outcome, Outcome::Committed(_)) {
                return Ok(outcome);
            }
        }
    }

    /// The same, but it retries during an outage until `wait` has passed.
    pub(crate) fn submit_with_retry(
        &self,
        event: &SignedEvent,
        wait: Duration,
        wants_receipt: bool,
    ) -> Result<Outcome, ClientError> {
        let start = Instant::now();
        loop {
            let left = wait.saturating_sub(start.elapsed());
            match self.submit_once(event, left, wants_receipt) {
                Err(error) if error.is_outage() && left > PAUSE => std::thread::sleep(PAUSE),
                result => return result,
            }
        }
    }

    /// The responding node's status.
    pub fn status(&self) -> Result<Status, ClientError> {
        self.get(version_check::STATUS_PATH, false, |response| {
            let status: Status = response.json()?;
            // The header follows the loss of a leader only after two election timeouts.
            if status.leader.is_none() || status.catches_up_to.is_some() {
                let age_ms = status.park_time_ms.0.saturating_sub(status.log_time_ms.0);
                response.stale_ms = Some(age_ms);
            }
            Ok(status)
        })
    }

    /// The park's genesis, with its signature verified. The caller must check that it belongs to
    /// the intended park.
    pub fn genesis(&self) -> Result<Genesis, ClientError> {
        self.get("/v1/genesis", false, |response| {
            Ok(Genesis::parse(&response.body)?)
        })
    }

    /// Fetches an unknown park's genesis for the caller to pin (trust on first use). Over TLS, the
    /// node's certificate must chain to a trusted CA or to the park whose genesis it serves.
    ///
    /// # Errors
    /// As [`Client::genesis`].
    pub fn discover(&self) -> Result<Genesis, ClientError> {
        let of = |trust| {
            let client = Client::new(&self.urls)?.with_timeout(self.timeout);
            client
                .with_proxy(self.proxy.clone())
                .with_trust(trust)
                .genesis()
        };
        match self.genesis() {
            Err(ClientError::Tls { .. }) if self.trust.is_open() => {
                // A genesis is self-signed, and names the key that verifies the certificate.
                let unverified = of(Trust::unverified())?;
                of(Trust::of_park(&unverified))
            }
            result => result,
        }
    }

    /// What is registered, as far as this client's key may read it; needs credentials.
    pub fn registry(&self) -> Result<Registry, ClientError> {
        self.private("/v1/registry")
    }

    /// The park's nodes, rules and terms, without any participant, point or meter.
    pub fn park(&self) -> Result<Registry, ClientError> {
        match self.json("/v1/park") {
            // During a rolling upgrade, a node of 0.11.0 has this in its public registry.
            Err(ClientError::NodeTooOld { .. }) => self.json("/v1/registry"),
            answer => answer,
        }
    }

    /// The state of a submitted event.
    pub fn event(&self, event: &Hash) -> Result<EventState, ClientError> {
        self.json(&format!("/v1/events/{event}"))
    }

    /// The receipts for an event that the answering node carries.
    pub fn receipts(&self, event: &Hash) -> Result<EventReceipts, ClientError> {
        self.json(&format!("/v1/events/{event}/receipts"))
    }

    /// The evidence that the answering node keeps and the reader may see; needs credentials.
    pub fn evidence_list(&self) -> Result<EvidenceList, ClientError> {
        self.private("/v1/evidence")
    }

    /// One evidence file; needs credentials.
    pub fn evidence(&self, id: &Hash) -> Result<Vec<u8>, ClientError> {
        self.get(&format!("/v1/evidence/{id}"), true, |response| {
            Ok(Evidence::parse(&response.body)?.bytes().to_vec())
        })
    }

    /// Uploads an evidence file for a node to store; needs credentials.
    pub fn give_evidence(&self, file: &[u8]) -> Result<EvidenceGiven, ClientError> {
        self.post("/v1/evidence", true, file, Response::json)
    }

    /// Reports a meter fault to the first node that responds. An empty text clears the notice.
    /// Needs the meter's credentials.
    ///
    /// # Errors
    /// If no node accepts the notice.
    pub fn report_meter_fault(&self, meter: MeterId, text: &str) -> Result<(), ClientError> {
        self.post(
            &MeterNotice::target(meter, text),
            true,
            text.as_bytes(),
            Response::empty,
        )
    }

    /// The age of the last backup that reported to this node.
    pub fn backup(&self) -> Result<crate::api::BackupStatus, ClientError> {
        self.json("/v1/backup")
    }

    /// A ticket with which a browser reads what this client's key may read.
    pub fn session(&self) -> Result<SessionTicket, ClientError> {
        self.post("/v1/sessions", true, &[], Response::json)
    }

    /// Confirms the current time, which ends a hold after an outage; needs a registrar or treasurer
    /// key. With `hold_month_close`, months stay open for another day.
    pub fn confirm_time(&self, now: Timestamp, hold_month_close: bool) -> Result<(), ClientError> {
        let target = format!(
            "/v1/time?time_ms={}&hold_month_close={hold_month_close}",
            now.0
        );
        self.post(&target, true, &[], Response::empty)
    }

    /// The offices' and the nodes' keys, and those that this client's credentials may see.
    pub fn keys(&self) -> Result<RegisteredKeys, ClientError> {
        self.private("/v1/keys")
    }

    /// All deposits and withdrawals with this bank reference; needs credentials.
    pub fn references(&self, reference: &str) -> Result<References, ClientError> {
        self.private(&format!("/v1/references/{}", reference_hash(reference)))
    }

    /// The active browser keys: all for the office, and its own for a tenant.
    pub fn browser_keys(&self) -> Result<BrowserKeys, ClientError> {
        self.private("/v1/browser-keys")
    }

    /// The deposits that await confirmation: all for the office, and its own for a tenant.
    pub fn unconfirmed_deposits(&self) -> Result<UnconfirmedDeposits, ClientError> {
        self.private("/v1/unconfirmed-deposits")
    }

    /// The credit notes that a browser signed and that await confirmation.
    pub fn unconfirmed_notes(&self) -> Result<UnconfirmedDeposits, ClientError> {
        self.private("/v1/unconfirmed-notes")
    }

    /// The externally issued identifiers of meters and plants.
    pub fn identifiers(&self) -> Result<RegisteredIdentifiers, ClientError> {
        self.private("/v1/identifiers")
    }

    /// A key's role and next sequence.
    pub fn key(&self, key: &PublicKey) -> Result<KeyStatus, ClientError> {
        self.json(&format!("/v1/keys/{key}"))
    }

    /// Open orders of an interval; needs credentials, as all market data does.
    pub fn book(&self, interval: DeliveryInterval) -> Result<Book, ClientError> {
        self.private(&format!("/v1/book?interval={}", interval.0))
    }

    /// The open orders of `from` up to and including `to`.
    pub fn order_books(
        &self,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Result<OrderBooks, ClientError> {
        self.private(&format!("/v1/order-books?from={}&to={}", from.0, to.0))
    }

    /// Clearing results of `from` up to and including `to`.
    pub fn prices(
        &self,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Result<Prices, ClientError> {
        self.private(&format!("/v1/prices?from={}&to={}", from.0, to.0))
    }

    /// The price index of local days that begin from `from` up to and including `to`.
    pub fn price_index(
        &self,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Result<PriceIndex, ClientError> {
        self.private(&format!("/v1/price-index?from={}&to={}", from.0, to.0))
    }

    /// The pool's expected prices from `from` up to and including `to`, and those that a point's
    /// `battery` would get.
    pub fn outlook(
        &self,
        from: DeliveryInterval,
        to: DeliveryInterval,
        battery: Option<PointId>,
    ) -> Result<Outlook, ClientError> {
        let battery = battery.map_or_else(String::new, |point| format!("&battery={}", point.0));
        self.private(&format!("/v1/outlook?from={}&to={}{battery}", from.0, to.0))
    }

    /// What each contract that is offered to a participant would have changed; needs credentials.
    pub fn contract_estimates(
        &self,
        participant: ParticipantId,
    ) -> Result<ContractEstimates, ClientError> {
        self.private(&format!("/v1/outlook/contracts?participant={participant}"))
    }

    /// A participant's open orders; needs credentials.
    pub fn orders(&self, participant: ParticipantId) -> Result<OpenOrders, ClientError> {
        self.private(&format!("/v1/orders?participant={participant}"))
    }

    /// A participant's trades in delivery intervals `from` to `to`; needs credentials.
    pub fn trades(
        &self,
        participant: ParticipantId,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Result<Trades, ClientError> {
        self.private(&range_query("trades", participant, from, to))
    }

    /// A participant's orders for delivery in `from` to `to` that closed without any fill, as
    /// trades of zero energy.
    pub fn lapsed_orders(
        &self,
        participant: ParticipantId,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Result<Vec<Trade>, ClientError> {
        let target = range_query("trades", participant, from, to) + "&lapsed=true";
        Ok(self.private::<Trades>(&target)?.trades)
    }

    /// A participant's open bundles, and those of days that begin in `from` to `to`; needs
    /// credentials.
    pub fn bundles(
        &self,
        participant: ParticipantId,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Result<Bundles, ClientError> {
        self.private(&range_query("bundles", participant, from, to))
    }

    /// A participant's account; needs credentials.
    pub fn balance(&self, participant: ParticipantId) -> Result<Balance, ClientError> {
        self.private(&format!("/v1/balance?participant={participant}"))
    }

    /// The balance with which a statement up to `last` closes; needs credentials.
    pub fn closing_balance(
        &self,
        participant: ParticipantId,
        last: DeliveryInterval,
    ) -> Result<crate::api::ClosingBalance, ClientError> {
        let query = format!("participant={participant}&interval={}", last.0);
        self.private(&format!("/v1/closing-balance?{query}"))
    }

    /// Replaces the answering node's TLS certificate; needs a registrar's credentials.
    pub fn install_certificate(&self, pem: &[u8]) -> Result<(), ClientError> {
        let hash = wattle_formats::hash::sha256(&[pem]);
        let target = format!("/v1/tls-certificate?sha256={hash}");
        self.post(&target, true, pem, Response::empty)
    }

    /// What a meter has reported for the end of an interval; needs credentials.
    pub fn reading(
        &self,
        meter: MeterId,
        interval: DeliveryInterval,
    ) -> Result<MeterReading, ClientError> {
        let interval = interval.0;
        self.private(&format!("/v1/readings?meter={meter}&interval={interval}"))
    }

    /// What a meter has reported for the ends of the intervals `from` to `to`; needs credentials.
    pub fn registers(
        &self,
        meter: MeterId,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Result<MeterRegisters, ClientError> {
        let from = from.0;
        let to = to.0;
        self.private(&format!("/v1/readings?meter={meter}&from={from}&to={to}"))
    }

    /// A participant's settled intervals `from` to `to`; needs credentials.
    pub fn statement(
        &self,
        participant: ParticipantId,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Result<Statement, ClientError> {
        self.private(&range_query("statement", participant, from, to))
    }

    /// A participant's daily totals, `from` to `to`; needs credentials.
    pub fn days(
        &self,
        participant: ParticipantId,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Result<Days, ClientError> {
        self.private(&range_query("days", participant, from, to))
    }

    /// A tenant's declarations for a year or, for an office key without a participant, the park's.
    pub fn declarations(&self, year: u16) -> Result<crate::api::Declarations, ClientError> {
        self.private(&format!("/v1/declarations?year={year}"))
    }

    /// What a participant's points used of the park's green energy in the local month of an
    /// interval; needs credentials.
    pub fn green(
        &self,
        participant: ParticipantId,
        of: DeliveryInterval,
    ) -> Result<GreenMonth, ClientError> {
        self.private(&format!(
            "/v1/green?participant={participant}&interval={}",
            of.0
        ))
    }

    /// A participant's invoices; needs credentials.
    pub fn invoices(&self, participant: ParticipantId) -> Result<Invoices, ClientError> {
        self.private(&format!("/v1/invoices?participant={participant}"))
    }

    /// Closed months of the park; needs credentials of a node, registrar, treasurer or regulator.
    pub fn months(&self) -> Result<Months, ClientError> {
        self.private("/v1/months")
    }

    /// A participant's certificates for energy generated from `from` up to and including `to`.
    pub fn certificates(
        &self,
        participant: ParticipantId,
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Result<Certificates, ClientError> {
        self.private(&range_query("certificates", participant, from, to))
    }

    /// One certificate that a participant holds or produced.
    pub fn certificate(
        &self,
        participant: ParticipantId,
        certificate: CertificateId,
    ) -> Result<CertificateRecord, ClientError> {
        self.private(&format!(
            "/v1/certificates/{certificate}?participant={participant}"
        ))
    }

    /// Leaves as JSON; needs credentials of a node, registrar, treasurer or regulator.
    pub fn entries(&self, from: u64, count: u64) -> Result<Entries, ClientError> {
        self.private(&format!("/v1/entries?from={from}&count={count}"))
    }

    /// An older checkpoint, by its size, as a signed note.
    pub fn checkpoint_of(&self, size: u64) -> Result<String, ClientError> {
        self.get(&format!("/checkpoint/{size}"), false, Response::note)
    }

    /// The last checkpoint with its quorum of cosignatures, as a signed note.
    pub fn checkpoint(&self) -> Result<String, ClientError> {
        self.get("/checkpoint", false, Response::note)
    }

    /// The last checkpoint that a witness of the node has cosigned too, as a signed note.
    pub fn witnessed_checkpoint(&self) -> Result<String, ClientError> {
        self.get("/checkpoint/witnessed", false, Response::note)
    }

    /// The witnesses that the answering node asks.
    pub fn witnesses(&self) -> Result<Vec<AskedWitness>, ClientError> {
        self.json("/v1/witnesses")
    }

    /// The logs that the park follows.
    pub fn logs(&self) -> Result<FollowedLogs, ClientError> {
        self.json("/v1/logs")
    }

    /// A file of the log; a bundle needs credentials as for [`Client::entries`].
    pub fn tile(&self, path: &TilePath) -> Result<Vec<u8>, ClientError> {
        let is_bundle = path.kind() == TileKind::Entries;
        self.get(&format!("/{path}"), is_bundle, |response| {
            if is_bundle {
                drop(parse_bundle(&response.body, path.width())?);
            } else {
                drop(parse_hash_tile(&response.body, path.width())?);
            }
            Ok(std::mem::take(&mut response.body))
        })
    }

    /// Writes a participant's view of the sealed ledger as a ZIP file, and returns its length. The
    /// node reads the whole ledger for this, which can take minutes.
    pub fn view(
        &self,
        participant: ParticipantId,
        out: &mut dyn io::Write,
    ) -> Result<u64, ClientError> {
        self.download(&format!("/participants/{participant}/view.zip"), out)
    }

    fn json<T: DeserializeOwned>(&self, target: &str) -> Result<T, ClientError> {
        self.get(target, false, Response::json)
    }

    fn private<T: DeserializeOwned>(&self, target: &str) -> Result<T, ClientError> {
        // A follower runs for long enough that the park's clock may be set meanwhile.
        loop {
            let answer = self.get(target, true, Response::json);
            let is_refused = matches!(&answer, Err(ClientError::Problem(it)) if it.status == 401);
            let Some((_, signed_at)) = self.park_time.borrow_mut().take_if(|_| is_refused) else {
                return answer;
            };
            if self.park_time()?.0.abs_diff(signed_at.0) < crate::request::WINDOW_MS {
                return answer;
            }
        }
    }

    /// A node's park time, cached for up to a minute. It is only accurate enough to sign requests.
    fn park_time(&self) -> Result<Timestamp, ClientError> {
        if let Some((fetched, time)) = *self.park_time.borrow()
            && fetched.elapsed() < PARK_TIME_CACHE_TTL
        {
            return Ok(time);
        }
        let time = self.status()?.park_time_ms;
        *self.park_time.borrow_mut() = Some((Instant::now(), time));
        Ok(time)
    }
}

fn range_query(
    what: &str,
    participant: ParticipantId,
    from: DeliveryInterval,
    to: DeliveryInterval,
) -> String {
    format!(
        "/v1/{what}?participant={participant}&from={}&to={}",
        from.0, to.0
    )
}
