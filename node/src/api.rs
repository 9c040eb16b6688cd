//! The HTTP API: public queries, authorized queries and event submission.
//!
//! Handlers are stateless. They query the event loop or read through `history`, and return JSON or
//! a problem document (RFC 9457). The response types are in `wattle_client::api`. `paths` lists and
//! documents the routes ([`description`], docs/reference/http-api.md).

mod access;
mod addresses;
mod admission;
mod alerts;
mod backup;
mod bill_usage;
mod billing;
mod body;
mod books;
mod browser_keys;
mod bundles;
mod certificate;
mod changes;
mod clock;
mod closing_balance;
mod contributors;
mod corrections;
mod days;
mod declarations;
mod disk;
mod disputes;
mod draft;
mod efficiency;
mod encoding;
mod event;
mod evidence;
mod extent;
mod failure;
mod faults;
mod follow;
mod gossip;
mod green;
mod headers;
mod health;
mod history;
mod invitations;
mod log;
mod market;
mod surplus;

mod metrics;
mod months;
mod notice;
mod openapi;
mod operation;
mod outlook;
mod pages;
mod park;
mod paths;
mod pool;
mod private;
mod profile;
mod query;
mod readings;
mod reconciliation;
mod recovery;
mod references;
mod registry;
mod requests;
mod server;
mod sources;
mod statement;
mod traffic;
mod trust;
mod usage;
mod witness;
mod year;

pub(crate) use extent::extent;
pub use green::GreenCache;
pub(crate) use green::refresh_green;
pub use openapi::description;
pub use pages::Live;
pub use server::{Security, serve};
pub use traffic::Traffic;
pub(crate) use usage::cache_closed_months;

use crate::event_loop::{Handle, SharedClock, View};
use crate::history::HistoryReader;
use crate::network::Outbound;
use crate::notices::Notices;
use crate::panics::contain;
use crate::scrub::Scrub;
use crate::sessions::Sessions;
use crate::storage::Sums;
use crate::tls::Tls;
use crate::webhooks::Webhooks;
use crate::witnesses::Witnesses;
use axum::Router;
use axum::extract::{MatchedPath, Request, State};
use axum::middleware::{self, Next};
use axum::response::Response;
use failure::Failure;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};
use wattle_formats::genesis::Genesis;
use wattle_formats::registration::NodeId;
use wattle_words::language::{current_language, within};

/// A request is answered within this time, or with 408, unless it is the office's calculation.
/// Submissions may wait half of it.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);

/// What handlers share.
#[derive(Clone)]
pub struct Api {
    admission: Arc<admission::Admission>,
    /// The permits for reading the history.
    readers: Arc<tokio::sync::Semaphore>,
    followers: Arc<tokio::sync::Semaphore>,
    surplus: Arc<surplus::Cache>,
    alerts: Arc<alerts::Cache>,
    registry: Arc<registry::Cache>,
    shared: Arc<Shared>,
    drafts: Arc<draft::Drafts>,
    books: Arc<tokio::sync::Mutex<books::ParkHistory>>,
    gossip: Arc<gossip::Gossip>,
    faults: Arc<faults::FaultState>,
    invitations: invitations::Store,
    network_key: Option<[u8; 32]>,
}

/// The node's components and settings that the API uses.
pub struct Shared {
    /// The handle to the event loop.
    pub handle: Handle,
    /// The log's files.
    pub history: HistoryReader,
    /// The peers.
    pub network: Outbound,
    /// Park time.
    pub clock: SharedClock,
    /// Its speed.
    pub clock_speed: u32,
    /// The park.
    pub genesis: Genesis,
    /// The park's display name, if one is configured.
    pub display_name: Option<String>,
    /// The address for links that leave the node, without a trailing slash.
    pub public_url: Option<String>,
    /// Delivers alerts.
    pub webhooks: Arc<Webhooks>,
    /// This node.
    pub node: NodeId,
    /// The data folder, whose free space is watched.
    pub data_dir: PathBuf,
    /// Bound of the Raft window.
    pub window_bytes_max: u64,
    /// The witnesses and their latest results.
    pub witnesses: Witnesses,
    /// The scrub's findings.
    pub scrub: Arc<Scrub>,
    /// Meter fault notices from gateways.
    pub notices: Notices,
    /// The cache of participants' totals.
    pub sums: Sums,
    /// Browser sessions.
    pub sessions: Sessions,
    /// The cached data of the public park page.
    pub live: Live,
    /// Green energy totals of the open months.
    pub green: GreenCache,
    /// Connections and requests.
    pub traffic: Arc<Traffic>,
    /// The version that `--version` prints.
    pub version: &'static str,
    /// When the process started, in milliseconds since 1970.
    pub started_ms: u64,
    /// The certificate, where the API speaks TLS.
    pub tls: Option<Arc<Tls>>,
}

impl std::ops::Deref for Api {
    type Target = Shared;

    fn deref(&self) -> &Shared {
        &self.shared
    }
}

impl Api {
    /// The API of a node.
    pub fn new(shared: Shared) -> Api {
        Api {
            admission: Arc::default(),
            readers: history::permits(),
            followers: Arc::new(tokio::sync::Semaphore::new(follow::FOLLOWERS_MAX)),
            surplus: Arc::default(),
            alerts: Arc::default(),
            registry: Arc::default(),
            invitations: invitations::Store::open(&shared.data_dir),
            shared: Arc::new(shared),
            drafts: Arc::default(),
            books: Arc::default(),
            gossip: Arc::default(),
            faults: Arc::default(),
            network_key: None,
        }
    }

    /// Lets the registrar fetch the key of the nodes' private network.
    pub(crate) fn with_network_key(self, key: [u8; 32]) -> Api {
        Api {
            network_key: Some(key),
            ..self
        }
    }

    /// Runs a query on the event loop, in the request's language.
    async fn ask<T: Send + 'static>(
        &self,
        question: impl FnOnce(&View) -> T + Send + 'static,
    ) -> Result<T, Failure> {
        let language = current_language();
        let answer = self
            .handle
            .ask(move |view| contain(|| within(language, || question(view))));
        Ok(answer.await.map_err(|_| Failure::stopping())??)
    }
}

/// The lower-case method and path template of everything that `router` serves, pages included.
pub fn routes() -> Vec<(&'static str, String)> {
    let api = paths::groups().into_iter().flat_map(|group| group.routes);
    let api = api.flat_map(|route| route.operations);
    let api = api.map(|(path, operation)| (operation.method, path.to_owned()));
    let pages = pages::routes().into_iter();
    api.chain(pages.map(|(method, path, _)| (method, path)))
        .collect()
}

/// All paths: those of the API, and the pages.
pub(crate) fn router(api: Api) -> Router {
    let routes = paths::groups().into_iter().flat_map(|group| group.routes);
    routes
        .fold(Router::new(), |router, route| {
            router.route(route.at, route.handler)
        })
        .merge(pages::router(api.clone()))
        .fallback(failure::no_such_path)
        .method_not_allowed_fallback(failure::wrong_method)
        .layer(middleware::from_fn_with_state(
            Arc::new(api.clone()),
            around_handler,
        ))
        .with_state(api)
}

/// Limits, labels and counts a response. This is a single layer, because each layer copies all
/// those below it for every request.
async fn around_handler(
    State(api): State<Arc<Api>>,
    route: Option<MatchedPath>,
    request: Request,
    next: Next,
) -> Response {
    let began = Instant::now();
    let route = route.as_ref().map_or("none", MatchedPath::as_str);
    let handler = admission::limit(&api.admission, request, next);
    let mut response = failure::contain_handler(handler).await;

    headers::no_store(&mut response);
    headers::staleness(&api, route, &mut response);
    api.traffic
        .record(route, response.status().as_u16(), began.elapsed());
    response
}
