//! Serves the members' addresses, and works out this node's own.

use std::io;
use std::net::{IpAddr, SocketAddr};

use axum::Json;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use wattle_client::api::{Addresses, NodeAddress};
use wattle_client::is_host_and_port;
use wattle_client::roster::{self, host, host_and_port, is_own_address, source_toward};
use wattle_formats::nodes::{NodeRecord, NodeStanding};

use super::access::{AuthenticatedReader, check_registrar};
use super::failure::Failure;
use super::{Api, body};
use crate::event_loop::View;

/// The registered nodes that remain, and those that the registrar has removed.
pub(super) fn members(view: &View) -> (Vec<NodeRecord>, Vec<NodeRecord>) {
    let members = view.ledger().members();
    members
        .records()
        .cloned()
        .partition(|it| members.wanted(it.id) != Some(NodeStanding::Removed))
}

/// `GET /v1/addresses`.
pub(super) async fn list(State(api): State<Api>) -> Result<Json<Addresses>, Failure> {
    let (members, _) = api.ask(members).await?;
    let mut all = Addresses::default();
    all.nodes
        .extend(members.iter().map(|it| api.network.addresses.get(it.id)));
    let ids = members.into_iter().map(|it| it.id);
    all.unheard = api
        .ask(|view| ids.filter(|id| !view.replica.has_heard(*id)).collect())
        .await?;
    Ok(Json(all))
}

/// `POST /v1/addresses/hint`. It needs no quorum, so that it can reunite the nodes.
pub(super) async fn hint(
    State(api): State<Api>,
    AuthenticatedReader(key, _): AuthenticatedReader,
    request: Request,
) -> Result<StatusCode, Failure> {
    check_registrar(&api, key).await?;
    let address: NodeAddress = body::signed_json(request).await?;
    let (members, _) = api.ask(members).await?;
    let is_valid = address
        .api
        .iter()
        .chain(&address.p2p)
        .all(|it| is_host_and_port(it));
    if !is_valid || members.iter().all(|it| it.id != address.node) {
        return Err(Failure::malformed(
            "expected a member's ID, and addresses such as 10.0.0.2:8080",
        ));
    }

    let network = api.network.clone();
    let recorded = tokio::task::spawn_blocking(move || {
        let node = address.node;
        let hinted = api.network.addresses.hint(address);
        if node == api.node {
            roster::state_address(&api.data_dir, &hinted)?;
        }
        publish(&api, &members);
        io::Result::Ok(StatusCode::NO_CONTENT)
    });
    let recorded = recorded.await.map_err(|_| Failure::stopping())?;

    // The operator may restart the node as soon as it has answered.
    network.addresses.store().await;
    recorded.map_err(|error| Failure::internal("store the address", &error))
}

/// Signs this node's current addresses. Returns the API's, if it has moved to one that the
/// certificate does not cover. An address that the operator has stated takes precedence.
pub(super) fn publish(api: &Api, members: &[NodeRecord]) -> Option<String> {
    let book = &api.network.addresses;
    let [p2p_listen, api_listen] = *api.gossip.listen.get()?;
    let names = api.tls.as_ref().map(|it| it.names()).unwrap_or_default();
    let previous = book.get(api.node).api;
    let is_covered = |address: &str| names.iter().any(|it| it == host(address));

    if let Some(stated) = roster::stated_address(&api.data_dir)
        && let Some(p2p) = stated.p2p
    {
        book.publish(stated.api.filter(|it| is_covered(it)).or(previous), p2p);
        return None;
    }

    let is_usable = |name: &&str| match name.parse::<IpAddr>() {
        Ok(ip) => !ip.is_loopback() && is_own_address(ip),
        Err(_) => *name != "localhost" && !name.starts_with('*'),
    };
    let candidates = previous
        .as_deref()
        .map(host)
        .into_iter()
        .chain(names.iter().map(String::as_str));
    let certified = candidates
        .filter(is_usable)
        .find(|name| names.iter().any(|it| it == name));
    let address = |listen: SocketAddr| match (listen.ip().is_unspecified(), certified) {
        (false, _) => Some(listen.to_string()),
        (true, Some(name)) => Some(host_and_port(name, listen.port())),
        (true, None) => Some(SocketAddr::new(routed(api, members)?, listen.port()).to_string()),
    };

    let own = address(api_listen)?;
    let is_covered = is_covered(&own);
    // Plain HTTP on loopback needs no certificate, wherever the node was reached before.
    let is_closed = api.tls.is_none() && api_listen.ip().is_loopback();
    let has_moved = !is_covered && !is_closed && previous.is_some();
    book.publish(
        if is_covered {
            Some(own.clone())
        } else {
            previous.clone()
        },
        address(p2p_listen)?,
    );
    has_moved.then_some(own)
}

/// Where this machine itself listens for peers. Its published address may be a copy's too.
pub(super) fn of_machine(api: &Api, members: &[NodeRecord]) -> Option<String> {
    let [listen, _] = *api.gossip.listen.get()?;
    if !listen.ip().is_unspecified() {
        return Some(listen.to_string());
    }
    let routed = routed(api, members).map(|ip| SocketAddr::new(ip, listen.port()).to_string());
    routed.or_else(|| api.network.addresses.get(api.node).p2p)
}

/// This machine's address toward the other members.
fn routed(api: &Api, members: &[NodeRecord]) -> Option<IpAddr> {
    let others = members.iter().filter(|it| it.id != api.node);
    others
        .filter_map(|it| api.network.addresses.get(it.id).p2p?.parse().ok())
        .find_map(source_toward)
}
