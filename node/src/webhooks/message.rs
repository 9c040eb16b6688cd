//! The requests and responses of Standard Webhooks, WeCom group bots and DingTalk custom bots.

use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde_json::{Value, json};
use sha2::Sha256;
use ureq::http::Response;
use wattle_client::retry_after;
use wattle_formats::hash::{Hash, sha256};
use wattle_formats::registration::NodeId;
use wattle_reports::alerts::{Alert, test_message};
use wattle_words::language::within;
use wattle_words::text::one_line;

use super::Webhook;
use super::config::Format;
use super::limits::{DINGTALK_BYTES_MAX, RESPONSE_BYTES_MAX, WECOM_BYTES_MAX};
use crate::clock::wall_ms;
use crate::config::Config;

/// The park that a message comes from.
pub(super) struct Origin {
    pub(super) park: Hash,
    pub(super) name: String,
    pub(super) url: Option<String>,
}

/// A request body.
pub(super) struct Message(pub(super) String);

/// Why a message was not delivered. It quotes neither the URL nor the response, which may echo it.
#[derive(Debug)]
pub(super) struct Failure {
    pub(super) cause: Cause,
    pub(super) reason: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    /// The service accepts nothing for this long.
    RateLimit(Duration),
    /// The service may accept a shorter or different message.
    Content,
    Other,
}

impl Origin {
    pub(super) fn of(config: &Config) -> Origin {
        Origin {
            park: config.genesis.park(),
            name: config
                .display_name
                .as_ref()
                .unwrap_or(&config.genesis.body().name)
                .clone(),
            url: config.public_url.clone(),
        }
    }

    fn link(&self, path: &str) -> Option<String> {
        self.url.as_ref().map(|url| format!("{url}{path}"))
    }
}

impl Message {
    /// Builds a message, and removes the alerts that do not fit from the end of the list.
    pub(super) fn fill(webhook: &Webhook, origin: &Origin, alerts: &mut Vec<&Alert>) -> Message {
        within(webhook.language, || {
            let limit = match webhook.format {
                Format::Json => {
                    let alerts = alerts
                        .iter()
                        .map(|alert| alert_json(alert, origin))
                        .collect();
                    return Message::json(origin, "alerts", alerts);
                }
                Format::WeCom => WECOM_BYTES_MAX,
                Format::DingTalk => DINGTALK_BYTES_MAX,
            };
            let link = match alerts[..] {
                [only] => origin.link(&only.path()),
                _ => origin.link("/mine"),
            };
            let footer = link.map(|link| format!("\n\n{link}")).unwrap_or_default();
            let mut text = heading(webhook, origin);
            let room = limit.saturating_sub(footer.len());
            let mut count = 0;
            for paragraph in alerts.iter().map(|alert| paragraph(alert)) {
                if count > 0 && text.len() + paragraph.len() > room {
                    break;
                }
                text += &paragraph;
                count += 1;
            }
            alerts.truncate(count);
            while text.len() > room {
                text.pop();
            }
            Message::chat(&(text + &footer))
        })
    }

    pub(super) fn test(webhook: &Webhook, origin: &Origin, node: NodeId) -> Message {
        if webhook.format == Format::Json {
            return Message::json(origin, "test", Vec::new());
        }
        let text = within(webhook.language, || test_message(&webhook.name, node.0));
        let parts = [heading(webhook, origin), text]
            .into_iter()
            .chain(origin.link("/"));
        Message::chat(&parts.collect::<Vec<_>>().join("\n\n"))
    }

    fn json(origin: &Origin, kind: &str, alerts: Vec<Value>) -> Message {
        let Origin { park, name, .. } = origin;
        let body = json!({"type": kind, "park": park, "park_name": name, "alerts": alerts});
        Message(body.to_string())
    }

    /// Plain text, so that names and reasons cannot become markup.
    fn chat(text: &str) -> Message {
        Message(json!({"msgtype": "text", "text": {"content": text}}).to_string())
    }

    /// Signs and sends the message. This blocks.
    pub(super) fn post(&self, webhook: &Webhook) -> Result<(), Failure> {
        let body = self.0.as_str();
        let now_ms = wall_ms();
        let request = webhook.agent.post(webhook.url.as_str());
        let request = request.content_type("application/json; charset=utf-8");
        let request = match (webhook.format, &webhook.secret) {
            (Format::Json, Some(key)) => {
                let id = format!("msg_{:.32}", sha256(&[body.as_bytes()]).to_string());
                let time = now_ms / 1_000;
                request
                    .header(
                        "webhook-signature",
                        standard_signature(key, &id, time, body),
                    )
                    .header("webhook-id", id)
                    .header("webhook-timestamp", time)
            }
            (Format::DingTalk, Some(key)) => request
                .query("timestamp", now_ms.to_string())
                .query("sign", dingtalk_signature(key, now_ms)),
            _ => request,
        };
        check(
            webhook.format,
            request.send(body).map_err(Failure::of_transport)?,
        )
    }
}

impl Failure {
    pub(super) fn other(reason: impl Into<String>) -> Failure {
        Failure {
            cause: Cause::Other,
            reason: reason.into(),
        }
    }

    fn of_transport(error: ureq::Error) -> Failure {
        let what = match error {
            ureq::Error::Io(error) => error.to_string(),
            ureq::Error::Rustls(error) => error.to_string(),
            error @ ureq::Error::ConnectProxyFailed(_) => error.to_string(),
            ureq::Error::Timeout(_) => "the request timed out".to_owned(),
            ureq::Error::HostNotFound => "the host was not found".to_owned(),
            _ => "the request failed".to_owned(),
        };
        Failure::other(format!("{what}; check url, ca, proxy and the firewall"))
    }
}

fn alert_json(alert: &Alert, origin: &Origin) -> Value {
    let mut value = json!(alert);
    value["title"] = alert.title().into();
    value["text"] = alert.text().into();
    value["url"] = origin.link(&alert.path()).into();
    value
}

fn heading(webhook: &Webhook, origin: &Origin) -> String {
    let keyword = webhook
        .keyword
        .as_ref()
        .map(|it| format!(" {it}"))
        .unwrap_or_default();
    format!("[{}]{keyword}", neutralize_markup(&origin.name))
}

fn paragraph(alert: &Alert) -> String {
    let tenant = alert
        .tenant
        .as_ref()
        .map(|name| format!(" · {}", neutralize_markup(name)));
    format!(
        "\n\n{}{}\n{}",
        alert.title(),
        tenant.unwrap_or_default(),
        neutralize_markup(&alert.text())
    )
}

/// WeCom interprets mentions and anchors even in plain text.
fn neutralize_markup(text: &str) -> String {
    one_line(text).replace('<', "＜").replace('@', "＠")
}

pub(super) fn standard_signature(key: &[u8], id: &str, time_s: u64, body: &str) -> String {
    format!(
        "v1,{}",
        sign(key, format!("{id}.{time_s}.{body}").as_bytes())
    )
}

pub(super) fn dingtalk_signature(key: &[u8], time_ms: u64) -> String {
    sign(key, &[format!("{time_ms}\n").as_bytes(), key].concat())
}

fn sign(key: &[u8], message: &[u8]) -> String {
    let mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC accepts keys of any length");
    BASE64_STANDARD.encode(mac.chain_update(message).finalize().into_bytes())
}

/// Both chat services report errors in the body of an HTTP 200 response.
pub(super) fn check(format: Format, mut response: Response<ureq::Body>) -> Result<(), Failure> {
    let limited = |seconds| Cause::RateLimit(Duration::from_secs(seconds));
    let status = response.status().as_u16();
    if !response.status().is_success() {
        let (cause, advice) = match (
            status,
            retry_after::requested(response.headers()).map(|it| it.as_secs()),
        ) {
            (300..400, _) => (
                Cause::Other,
                "redirects are not followed, so set the final url",
            ),
            (429, seconds) | (503, seconds @ Some(_)) => {
                (limited(seconds.unwrap_or(60)), "wait for the receiver")
            }
            (413 | 422, _) => (Cause::Content, "check the receiver's limits"),
            _ => (Cause::Other, "check url, secret and the receiver's log"),
        };
        return Err(Failure {
            cause,
            reason: format!("HTTP {status}; {advice}"),
        });
    }
    if format == Format::Json {
        return Ok(());
    }
    let body = response
        .body_mut()
        .with_config()
        .limit(RESPONSE_BYTES_MAX)
        .read_json::<Value>();
    let code = body.ok().and_then(|body| match &body["errcode"] {
        Value::String(code) => code.parse().ok(),
        code => code.as_i64(),
    });
    let code =
        code.ok_or_else(|| Failure::other("the response has no errcode; check url and format"))?;
    let (cause, advice) = match (format, code) {
        (_, 0) => return Ok(()),
        (_, -1) => (Cause::Other, "the service is busy; try again later"),
        (Format::WeCom, 45_009) => (limited(60), "rate limit exceeded; wait a minute"),
        (Format::DingTalk, 130_101 | 410_100) => {
            (limited(600), "rate limit exceeded; wait ten minutes")
        }
        (Format::DingTalk, 90_030) => (
            limited(3_600),
            "quota exceeded; ask the DingTalk administrator",
        ),
        (Format::WeCom, 40_058 | 45_002) | (Format::DingTalk, 430_101..=430_104 | 460_101) => (
            Cause::Content,
            "the content was rejected; check names, reasons and public_url",
        ),
        (Format::DingTalk, 310_000) => (
            Cause::Other,
            "security check failed; check secret, keyword, the IP allowlist and this node's clock",
        ),
        (Format::WeCom, 93_000)
        | (Format::DingTalk, 300_005 | 400_013 | 400_101 | 400_102 | 400_106) => (
            Cause::Other,
            "the bot is unknown or disabled; copy its url again",
        ),
        _ => (
            Cause::Other,
            "the request was rejected; see the service's list of error codes",
        ),
    };
    Err(Failure {
        cause,
        reason: format!("errcode {code}, {advice}"),
    })
}
