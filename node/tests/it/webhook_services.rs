//! Local mocks of WeCom, DingTalk and a Standard Webhooks receiver, with their limits and errors.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use axum::extract::{Query, State};
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::response::{IntoResponse, Redirect, Response};
use axum::{Json, Router};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde_json::{Value, json};
use wattle_node::clock::wall_ms;

pub const TOKEN: &str = "token-5ecre7";
pub const SECRET: &str = "SEC5ecre75ecre75ecre75ecre75ecre";
pub const KEYWORD: &str = "物业通知";

/// One endpoint.
pub struct Service {
    format: &'static str,
    pub url: String,
    inbox: Arc<Mutex<Inbox>>,
    _runtime: tokio::runtime::Runtime,
}

#[derive(Default)]
pub struct Inbox {
    pub fault: Option<Fault>,
    /// The time of each request.
    pub requests: Vec<u64>,
    /// Accepted JSON alerts.
    pub alerts: Vec<Value>,
    /// Accepted chat messages.
    pub text: String,
    blocked_until_ms: u64,
}

#[derive(Clone)]
pub enum Fault {
    Busy,
    Hang,
    Redirect(String),
}

impl Service {
    pub fn start(format: &'static str) -> Service {
        let mut runtime = tokio::runtime::Builder::new_multi_thread();
        let runtime = runtime.worker_threads(1).enable_all().build().unwrap();
        let listener = runtime
            .block_on(tokio::net::TcpListener::bind("127.0.0.1:0"))
            .unwrap();
        let parameter = if format == "dingtalk" {
            "access_token"
        } else {
            "key"
        };
        let url = format!(
            "http://{}/{format}?{parameter}={TOKEN}",
            listener.local_addr().unwrap()
        );
        let inbox = Arc::default();
        let router = Router::new()
            .fallback(receive)
            .with_state(Arc::clone(&inbox));
        runtime.spawn(axum::serve(listener, router).into_future());
        Service {
            format,
            url,
            inbox,
            _runtime: runtime,
        }
    }

    /// Its entry in the webhook file.
    pub fn config(&self, name: &str, filters: &str) -> String {
        let Service { format, url, .. } = self;
        let security = match *format {
            "json" => format!("secret = '{SECRET}'"),
            "dingtalk" => format!("secret = '{SECRET}'\nkeyword = '{KEYWORD}'"),
            _ => String::new(),
        };
        format!(
            "[[webhook]]\nname='{name}'\nformat='{format}'\nurl='{url}'\n{security}\n{filters}\n"
        )
    }

    pub fn inbox(&self) -> MutexGuard<'_, Inbox> {
        self.inbox.lock().unwrap()
    }
}

async fn receive(
    State(inbox): State<Arc<Mutex<Inbox>>>,
    Query(query): Query<BTreeMap<String, String>>,
    uri: Uri,
    headers: HeaderMap,
    body: String,
) -> Response {
    let fault = inbox.lock().unwrap().fault.clone();
    inbox.lock().unwrap().requests.push(wall_ms());
    let code = match (fault, uri.path()) {
        (Some(Fault::Hang), _) => std::future::pending().await,
        (Some(Fault::Redirect(to)), _) => return Redirect::to(&to).into_response(),
        (Some(Fault::Busy), "/json") => return StatusCode::SERVICE_UNAVAILABLE.into_response(),
        (Some(Fault::Busy), _) => -1,
        (None, "/json") => {
            return inbox
                .lock()
                .unwrap()
                .standard(&headers, &body)
                .into_response();
        }
        _ if !headers["content-type"]
            .as_bytes()
            .starts_with(b"application/json") =>
        {
            43_004
        }
        (None, path) => inbox.lock().unwrap().chat(path, &query, &body),
    };
    Json(json!({"errcode": code, "errmsg": uri.to_string()})).into_response()
}

impl Inbox {
    fn standard(&mut self, headers: &HeaderMap, body: &str) -> StatusCode {
        let [id, time, signature] = ["id", "timestamp", "signature"]
            .map(|name| headers[format!("webhook-{name}")].to_str().unwrap());
        let expected = mac(
            &BASE64_STANDARD.decode(SECRET).unwrap(),
            &[id, time, body].join("."),
        );
        if signature != format!("v1,{expected}")
            || (wall_ms() / 1_000).abs_diff(time.parse().unwrap()) > 300
        {
            return StatusCode::UNAUTHORIZED;
        }
        let body: Value = serde_json::from_str(body).unwrap();
        self.alerts
            .extend_from_slice(body["alerts"].as_array().unwrap());
        StatusCode::NO_CONTENT
    }

    fn chat(&mut self, path: &str, query: &BTreeMap<String, String>, body: &str) -> i64 {
        let message: Value = serde_json::from_str(body).unwrap();
        let text = message[message["msgtype"].as_str().unwrap()]["content"]
            .as_str()
            .unwrap();
        let now = wall_ms();
        let get = |name| query.get(name).map_or("", String::as_str);
        let is_too_fast = self
            .requests
            .iter()
            .filter(|at| **at + 60_000 > now)
            .count()
            > 20;
        if is_too_fast {
            self.blocked_until_ms = now + 600_000;
        }
        let time = get("timestamp");
        let rules = match path {
            "/wecom" => vec![
                (get("key") != TOKEN, 93_000),
                (is_too_fast, 45_009),
                (text.len() > 2_048, 40_058),
            ],
            _ => vec![
                (get("access_token") != TOKEN, 400_101),
                (now < self.blocked_until_ms, 410_100),
                (now.abs_diff(time.parse().unwrap_or(0)) > 3_600_000, 310_000),
                (
                    get("sign") != mac(SECRET.as_bytes(), &[time, SECRET].join("\n")),
                    310_000,
                ),
                (!text.contains(KEYWORD), 310_000),
                (body.len() > 20_000, 460_101),
            ],
        };
        let code = rules
            .iter()
            .find(|(is_broken, _)| *is_broken)
            .map_or(0, |(_, code)| *code);
        if code == 0 {
            self.text += &format!("{text}\n");
        }
        code
    }
}

fn mac(key: &[u8], text: &str) -> String {
    let mut mac = Hmac::<sha2::Sha256>::new_from_slice(key).unwrap();
    mac.update(text.as_bytes());
    BASE64_STANDARD.encode(mac.finalize().into_bytes())
}
