//! The pages that people open in a browser.
//!
//! `asked` extracts the browser's language and session. `live` builds the public data once for all
//! viewers, `tenant` and `trade` are private, and `session` signs a browser in. The pages
//! themselves are rendered in `wattle-pages`.

mod asked;
mod efficiency;
mod export;
mod flow;
mod flows;
mod join;
mod live;
mod office;
mod session;
mod signing;
mod tenant;
mod today;
mod trade;

pub(super) use asked::PageContext;
pub use live::Live;
pub(super) use session::ticket;
pub(super) use trade::settled_lines;

use std::future::poll_fn;
use std::pin::pin;
use std::task::Context;

use super::Api;
use super::access::{AuthenticatedReader, Reader};
use super::failure::{Failure, contain_handler};
use super::query::PathParameter;
use crate::event_loop;
use axum::Router;
use axum::extract::{FromRequestParts as _, Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, get, post};
use maud::html;
use wattle_client::api::Problem;
use wattle_pages::frame::{Content, Frame, Part, Viewer, page, page_without_market};
use wattle_pages::{assets, devices, notice, regulator};
use wattle_words::language::within;

/// The content security policy: a page may load files from and connect to its own node only.
const POLICY: &str = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; \
                      img-src 'self' data:; frame-src 'self'; form-action 'self'; base-uri 'none'; \
                      frame-ancestors 'none'";
/// Before Chromium 97 and iOS 16, only `unsafe-eval` allows WebAssembly.
const SIGNER_POLICY: &str = "default-src 'none'; script-src 'self' 'unsafe-eval'; \
                             connect-src 'self'; base-uri 'none'; frame-ancestors 'self'";
/// The read limit for a problem document.
const PROBLEM_BYTES_MAX: usize = 64 * 1024;

/// Method, path and handler of every browser route. They are not part of the OpenAPI description.
pub(super) fn routes() -> Vec<(&'static str, String, MethodRouter<Api>)> {
    let page = |path: &str, handler| ("get", path.to_owned(), handler);
    let own = |path, handler| page(&format!("/participants/{{participant}}{path}"), handler);
    vec![
        page("/", get(live::page)),
        page("/verify", get(verify)),
        page("/mine", get(tenant::own_page)),
        own("", get(tenant::home::page)),
        own("/energy", get(tenant::energy::page)),
        own("/bills", get(tenant::bills::list)),
        own("/bills/{month}", get(tenant::bills::page)),
        own("/view.zip", get(export::view)),
        own("/days/{day}", get(tenant::energy::day)),
        own("/intervals/{interval}", get(tenant::energy::interval)),
        own("/efficiency", get(efficiency::page)),
        own("/order", get(trade::order)),
        own("/events/{event}", get(trade::outcome)),
        own("/devices", get(join::devices)),
        own("/trade", get(trade::page)),
        own("/trade/{form}", get(trade::review)),
        page("/office/invitations", get(join::office)),
        page("/join/{id}", get(join::invitation)),
        (
            "post",
            "/join/{id}/request".to_owned(),
            post(super::invitations::accept),
        ),
        page("/open", get(session::open)),
        ("post", "/close".to_owned(), post(session::close)),
        page("/signing", get(signing::context)),
        page("/signing/reason", get(signing::reason)),
        page("/live", get(live::stream)),
        page("/export.zip", get(export::download)),
        page("/pages/{name}", get(asset)),
    ]
    .into_iter()
    .chain(office::routes())
    .collect()
}

pub(super) fn router(api: Api) -> Router<Api> {
    let html = middleware::from_fn_with_state(api, html_errors);
    let routes = routes().into_iter();
    routes.fold(Router::new(), |router, (_, path, handler)| match &*path {
        _ if path.ends_with("/preview") => router.route(&path, handler),
        "/live" | "/pages/{name}" | "/signing" | "/signing/reason" | "/join/{id}/request" => {
            router.route(&path, handler)
        }
        _ => router.route(&path, handler.layer(html.clone())),
    })
}

/// Renders content in the page frame, in the user's language.
fn render_page(
    api: &Api,
    asked: &PageContext,
    part: Part,
    content: impl FnOnce() -> Content,
) -> Response {
    let frame = Frame {
        park: api
            .display_name
            .as_ref()
            .unwrap_or(&api.genesis.body().name),
        node: api.node.0,
        part,
        other_language: &asked.other_language,
        reader: asked.reader.as_deref(),
    };
    // The park page has its own warning, which the stream keeps up to date.
    let stale_since = api.handle.stale_since().filter(|_| part != Part::Park);
    let offset = api.genesis.body().utc_offset_minutes;
    let text = within(asked.language, || {
        let mut content = content();
        let now = event_loop::now(&api.clock);
        if let Some(expiry) = asked.key_expiry {
            let warning = devices::expiry_warning(expiry, now, offset);
            content.body = html! { (warning) (content.body) };
        }
        content.body = notice::dated(content.body, stale_since, now, offset);
        if asked.has_market {
            page(asked.viewer, &frame, &content)
        } else {
            page_without_market(asked.viewer, &frame, &content)
        }
    });
    let mut response = text.into_response();
    guard(response.headers_mut());
    response
}

/// Headers of every page.
fn guard(headers: &mut HeaderMap) {
    for (name, value) in [
        (header::CONTENT_TYPE, "text/html; charset=utf-8"),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "no-referrer"),
    ] {
        headers.insert(name, HeaderValue::from_static(value));
    }
}

/// Runs a handler in the user's language, converts problem documents into error pages, and stores
/// the chosen language in a cookie.
async fn html_errors(State(api): State<Api>, request: Request, next: Next) -> Response {
    let (mut parts, body) = request.into_parts();
    let Ok(asked) = PageContext::from_request_parts(&mut parts, &api).await;
    parts.extensions.insert(asked.clone());
    // The handler may build text at any point, and may resume on another thread.
    let mut handler = pin!(contain_handler(next.run(Request::from_parts(parts, body))));
    let in_language =
        |context: &mut Context<'_>| within(asked.language, || handler.as_mut().poll(context));
    let mut response = poll_fn(in_language).await;
    let is_problem = response
        .headers()
        .get(header::CONTENT_TYPE)
        .is_some_and(|kind| kind == "application/problem+json");
    if is_problem {
        response = failed(&api, &asked, response).await;
    }
    if let Some(cookie) = asked.chosen() {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
    response
}

/// Converts a problem document into an error page.
async fn failed(api: &Api, asked: &PageContext, response: Response) -> Response {
    let status = response.status();
    let retry = response.headers().contains_key(header::RETRY_AFTER);
    let body = axum::body::to_bytes(response.into_body(), PROBLEM_BYTES_MAX).await;
    let problem = body
        .ok()
        .and_then(|body| serde_json::from_slice::<Problem>(&body).ok());
    // A session whose key was revoked or has expired identifies nobody.
    let has_ended =
        asked.reader.is_none() && problem.as_ref().is_some_and(|it| it.name == "forbidden");
    let detail = problem.map_or_else(String::new, |problem| problem.detail);
    // A fault can stop the checklist itself, which would otherwise display it.
    let is_office = asked.viewer == Viewer::Office;
    let faults = if is_office && status == StatusCode::INTERNAL_SERVER_ERROR {
        super::faults::of_park(api).await.unwrap_or_default()
    } else {
        Vec::new()
    };
    let mut page = render_page(api, asked, Part::Mine, || {
        let mut content = if has_ended || status == StatusCode::UNAUTHORIZED {
            notice::signed_out(&asked.url)
        } else {
            notice::failed(status.as_u16(), &detail)
        };
        for fault in faults.iter().filter(|it| !it.code.is_precaution()) {
            let what = wattle_reports::checks::fault::describe(fault).what;
            let problem = wattle_pages::sign::problem(&what);
            content.body =
                html! { (content.body) div data-fault=(fault.code.name()) { (problem) } };
        }
        content
    });
    *page.status_mut() = status;
    (retry.then_some(super::failure::RETRY_LATER), page).into_response()
}

/// The 404 response: a page for browsers, and a problem document for other clients.
pub(super) async fn no_such_page(api: &Api, request: Request, failure: Failure) -> Response {
    let response = failure.into_response();
    if !asked::wants_page(request.headers()) {
        return response;
    }
    let (mut parts, _) = request.into_parts();
    let Ok(asked) = PageContext::from_request_parts(&mut parts, api).await;
    failed(api, &asked, response).await
}

/// The HTTPS address of a page that a browser requested over plain HTTP.
pub(super) fn over_tls(request: &Request) -> Option<String> {
    let host = request.headers().get(header::HOST)?.to_str().ok()?;
    let is_host = host
        .bytes()
        .all(|byte| byte.is_ascii_alphanumeric() || b"-.:[]".contains(&byte));
    let path = request.uri().path_and_query()?;
    let goes = asked::wants_page(request.headers()) && request.method() == Method::GET && is_host;
    goes.then(|| format!("https://{host}{path}"))
}

/// `GET /verify`: how to verify the log, without this node.
async fn verify(State(api): State<Api>, asked: PageContext) -> Result<Response, Failure> {
    let shown = api.live.get_or_refresh(&api).await?;
    let content = || regulator::regulator(&shown.park.status);
    Ok(render_page(&api, &asked, Part::Verify, content))
}

/// `GET /pages/{name}`: a file that pages load. Its address changes with its content.
async fn asset(PathParameter(name): PathParameter) -> Result<Response, Failure> {
    if name == "signer.html" {
        let mut frame = assets::signer_frame().into_response();
        guard(frame.headers_mut());
        let policy = HeaderValue::from_static(SIGNER_POLICY);
        frame
            .headers_mut()
            .insert(header::CONTENT_SECURITY_POLICY, policy);
        return Ok(frame);
    }
    let missing = || Failure::not_found(format!("{name:?} was not found"));
    let (media, content) = assets::find(&name).ok_or_else(missing)?;
    let headers = [
        (header::CONTENT_TYPE, media),
        (header::CACHE_CONTROL, "public, max-age=31536000, immutable"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    Ok((headers, content).into_response())
}

/// The name of the signed-in reader, for the head of a page.
async fn reader_name(
    api: &Api,
    language: wattle_words::language::Language,
    AuthenticatedReader(key, reader): AuthenticatedReader,
) -> Option<String> {
    let found = api.ask(move |view| {
        let registry = &view.ledger().state().registry;
        match reader {
            Reader::Tenant(id) => registry.participants().get(&id).map(|it| it.name.clone()),
            _ => registry
                .keys()
                .get(&key)
                .map(|record| within(language, || wattle_reports::labels::role_name(record.role))),
        }
    });
    found.await.ok().flatten()
}
