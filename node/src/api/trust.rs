//! The node's TLS: what clients need to follow the registrar's keys, and a new certificate.

use super::access::{AuthenticatedReader, check_registrar, signer};
use super::failure::Failure;
use super::query::Parameters;
use super::{Api, body, clock};
use crate::clock::wall_ms;
use crate::tls::Tls;
use axum::Json;
use axum::extract::{RawQuery, Request, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use std::sync::Arc;
use wattle_client::api::TrustUpdate;
use wattle_market::interval::Timestamp;

const CERTIFICATE_BYTES_MAX: usize = 64 * 1024;

fn tls_of(api: &Api) -> Result<Arc<Tls>, Failure> {
    let missing = || Failure::not_found("this node does not use TLS");
    api.tls.clone().ok_or_else(missing)
}

/// `GET /v1/trust/network-key`, signed by a registrar. It is never sent in plain text.
pub(super) async fn network_key(
    State(api): State<Api>,
    AuthenticatedReader(key, _): AuthenticatedReader,
    request: Parts,
) -> Result<Vec<u8>, Failure> {
    check_registrar(&api, key).await?;
    signer(&request, &api).map_err(|_| Failure::forbidden("a session may not read this key"))?;
    tls_of(&api)?;

    // The park may have revoked the key since this node last heard from it.
    if api.handle.stale_since().is_some() {
        return Err(super::access::out_of_sync());
    }

    let missing = || Failure::not_found("this node has no network key");
    let network_key = api.network_key.ok_or_else(missing)?;
    tracing::warn!(%key, "network key sent to a registrar");
    Ok(network_key.into())
}

/// `POST /v1/tls-certificate?sha256=HASH`, signed by a registrar.
pub(super) async fn install(
    State(api): State<Api>,
    AuthenticatedReader(key, _): AuthenticatedReader,
    RawQuery(query): RawQuery,
    request: Request,
) -> Result<StatusCode, Failure> {
    check_registrar(&api, key).await?;
    let parameters = Parameters::parse(query.as_deref(), &["sha256", "ignore_clock"])?;
    let tls = tls_of(&api)?;
    let pem = body::signed(request, &parameters, CERTIFICATE_BYTES_MAX).await?;
    let pem = pem.ok_or_else(|| Failure::malformed("the certificate is too large"))?;

    // Certificates are judged by the clock that the node follows.
    let now = Timestamp(wall_ms().saturating_add_signed(-clock::step_ms(&api).unwrap_or(0)));
    let ignores_clock = parameters.optional("ignore_clock")? == Some(true);
    let now = (!ignores_clock).then_some(now);

    let installer = Arc::clone(&tls);
    let installed = tokio::task::spawn_blocking(move || installer.install(&pem, now)).await;
    let installed = installed.map_err(|_| Failure::stopping())?;
    installed.map_err(|error| Failure::malformed(format!("{error:#}")))?;
    tracing::info!(%key, "API certificate installed");
    if let Err(error) = tls.review_authority(&api.handle, &api.data_dir).await {
        tracing::warn!("{error:#}");
    }
    Ok(StatusCode::NO_CONTENT)
}

/// `GET /v1/trust`.
pub(super) async fn trust(State(api): State<Api>) -> Result<Json<TrustUpdate>, Failure> {
    let tls = tls_of(&api)?;
    let update = api.ask(move |view| tls.trust_update(view)).await?;
    update
        .map(Json)
        .map_err(|error| Failure::internal("read the history", &error))
}

/// `GET /v1/trust/certificate`.
pub(super) async fn certificate(State(api): State<Api>) -> Result<Vec<u8>, Failure> {
    Ok(tls_of(&api)?.der())
}
