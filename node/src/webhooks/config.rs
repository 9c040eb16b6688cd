//! The webhook file. Its URLs are credentials, so errors never quote its values.

use std::fmt;
use std::net::IpAddr;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use serde::Deserialize;
use ureq::http::Uri;
use wattle_client::{Proxy, Trust, given};
use wattle_formats::registration::ParticipantId;
use wattle_formats::saved_text;
use wattle_reports::alerts::{Alert, Kind};
use wattle_words::language::Language;
use zeroize::Zeroizing;

use super::limits::{REQUEST_TIMEOUT, WEBHOOKS_MAX};
use crate::config::FILE_BYTES_MAX;

/// A destination for alerts.
pub struct Webhook {
    pub(super) name: String,
    pub(super) format: Format,
    pub(super) url: Zeroizing<String>,
    /// The HMAC key.
    pub(super) secret: Option<Zeroizing<Vec<u8>>>,
    pub(super) keyword: Option<String>,
    pub(super) language: Language,
    /// `None` selects the whole park.
    pub(super) tenants: Option<Vec<Tenant>>,
    kinds: Option<Vec<Kind>>,
    pub(super) agent: ureq::Agent,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Format {
    Json,
    WeCom,
    DingTalk,
}

#[derive(Debug, Deserialize)]
#[serde(untagged)]
pub(super) enum Tenant {
    Id(u32),
    Name(String),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    #[serde(default)]
    webhook: Vec<RawWebhook>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawWebhook {
    name: String,
    format: Format,
    url: String,
    tenants: toml::Value,
    kinds: Option<Vec<Kind>>,
    language: Option<String>,
    secret: Option<String>,
    keyword: Option<String>,
    ca: Option<PathBuf>,
    proxy: Option<String>,
    #[serde(default)]
    allow_http: bool,
}

/// Reads and validates the file.
pub(crate) fn load(path: &Path) -> Result<Vec<Arc<Webhook>>, String> {
    let unreadable =
        |error| format!("cannot be read ({error}); check the path and its permissions");
    if path.metadata().map_err(unreadable)?.permissions().mode() & 0o077 != 0 {
        return Err("contains credentials that other users can read; run chmod 600 on it".into());
    }
    let bytes = Zeroizing::new(given::read(path, FILE_BYTES_MAX).map_err(unreadable)?);
    let text = &saved_text::decode(&*bytes)
        .map(Zeroizing::new)
        .map_err(|_| "is not UTF-8; save it in that encoding")?;
    parse(text, path.parent().unwrap_or(Path::new(".")))
}

pub(super) fn parse(text: &str, folder: &Path) -> Result<Vec<Arc<Webhook>>, String> {
    let file: File = toml::from_str(text).map_err(|error| {
        let before = text.bytes().take(error.span().map_or(0, |span| span.start));
        let line = before.filter(|byte| *byte == b'\n').count() + 1;
        // Serde quotes the offending value before it says what it expected.
        let reason = error.message();
        let reason = &reason[reason.rfind(", expected ").map_or(0, |at| at + 2)..];
        format!("has an error in line {line}: {reason}")
    })?;
    if file.webhook.len() > WEBHOOKS_MAX {
        return Err(format!(
            "has more than {WEBHOOKS_MAX} webhooks; combine some of them"
        ));
    }
    let mut all: Vec<Arc<Webhook>> = Vec::new();
    for (raw, number) in file.webhook.into_iter().zip(1..) {
        let invalid = |reason: &str| format!("has an error in webhook {number}: {reason}");
        let new = raw.check(folder).map_err(invalid)?;
        if all.iter().any(|other| other.name == new.name) {
            return Err(invalid("the name is already in use; choose another"));
        }
        if new.format != Format::Json && all.iter().any(|other| other.url == new.url) {
            return Err(invalid(
                "the url is already in use; give each webhook its own group bot",
            ));
        }
        all.push(Arc::new(new));
    }
    Ok(all)
}

/// Whether a name is safe as a file name.
pub(super) fn is_name(name: &str) -> bool {
    let is_allowed = |it: char| it.is_alphanumeric() || "-_".contains(it);
    (1..=64).contains(&name.len()) && name.chars().all(is_allowed)
}

impl RawWebhook {
    fn check(self, folder: &Path) -> Result<Webhook, &'static str> {
        if !is_name(&self.name) {
            return Err("invalid name: expected 1 to 64 bytes of letters, digits, - and _");
        }
        if self.kinds.as_ref().is_some_and(Vec::is_empty) {
            return Err("kinds is empty; omit it to send all kinds");
        }
        if self
            .keyword
            .as_ref()
            .is_some_and(|it| it.len() > 64 || self.format == Format::Json)
        {
            return Err("invalid keyword: expected at most 64 bytes, and a chat format");
        }
        let language = match self.language.as_deref() {
            None if self.format == Format::Json => Language::English,
            Some("en") => Language::English,
            None | Some("zh" | "zh-CN") => Language::Chinese,
            Some(_) => return Err("invalid language: expected \"en\" or \"zh\""),
        };
        let tenants = self.tenants.clone().try_into::<Vec<Tenant>>().ok();
        if tenants.as_ref().is_none_or(Vec::is_empty) && self.tenants.as_str() != Some("all") {
            return Err("invalid tenants: expected \"all\", or a list of names or IDs");
        }
        Ok(Webhook {
            agent: self.agent(folder)?,
            secret: self.key()?.map(Zeroizing::new),
            name: self.name,
            format: self.format,
            url: Zeroizing::new(self.url),
            keyword: self.keyword,
            language,
            tenants,
            kinds: self.kinds,
        })
    }

    fn key(&self) -> Result<Option<Vec<u8>>, &'static str> {
        match (self.format, self.secret.as_deref()) {
            (Format::Json, secret) => {
                let key = BASE64_STANDARD.decode(secret.unwrap_or("").trim_start_matches("whsec_"));
                key.ok().filter(|key| key.len() >= 24).map(Some).ok_or(
                    "the secret must be at least 24 bytes in Base64; create one: \
                     openssl rand -base64 32",
                )
            }
            (Format::WeCom, Some(_)) => Err("WeCom does not use a secret; remove it"),
            (_, secret) => Ok(secret.map(Vec::from)),
        }
    }

    fn agent(&self, folder: &Path) -> Result<ureq::Agent, &'static str> {
        const INVALID: &str = "invalid url: expected https://HOST/PATH";
        let url: Uri = self.url.parse().map_err(|_| INVALID)?;
        let host = url
            .host()
            .filter(|_| !self.url.contains('#'))
            .ok_or(INVALID)?;
        let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
        let is_local = host == "localhost" || address.is_ok_and(|it| it.is_loopback());
        let parse = |url| Proxy::parse(url).ok_or("invalid proxy: expected http://HOST:PORT");
        let proxy = self.proxy.as_deref().map(parse).transpose()?;
        let config = ureq::Agent::config_builder()
            .http_status_as_error(false)
            .max_redirects(0)
            .max_idle_connections(0)
            .timeout_global(Some(REQUEST_TIMEOUT))
            .proxy(proxy.map(Into::into))
            .user_agent(concat!("wattled/", env!("CARGO_PKG_VERSION")));
        match url.scheme_str() {
            Some("https") => {}
            Some("http") if is_local || self.allow_http => {}
            Some("http") => {
                return Err("the url is unencrypted; use https, or set allow_http = true");
            }
            _ => return Err(INVALID),
        }
        let trust = self
            .ca
            .as_ref()
            .map(|ca| Trust::only(&folder.join(ca)))
            .transpose();
        let trust = trust.map_err(|_| "invalid ca: expected a readable PEM certificate file")?;
        Ok(config
            .tls_config(trust.unwrap_or_default().config(""))
            .build()
            .into())
    }
}

impl Tenant {
    pub(super) fn matches_participant(&self, id: ParticipantId, name: &str) -> bool {
        match self {
            Tenant::Id(own) => *own == id.0,
            Tenant::Name(own) => own == name,
        }
    }
}

impl Webhook {
    /// Whether the filters let an alert through.
    pub(super) fn selects(&self, alert: &Alert) -> bool {
        let is_visible = match (
            &self.tenants,
            alert.participant.zip(alert.tenant.as_deref()),
        ) {
            (None, _) => true,
            (Some(tenants), Some((id, name))) => {
                tenants.iter().any(|it| it.matches_participant(id, name))
            }
            (Some(_), None) => alert.is_for_everyone(),
        };
        is_visible
            && self
                .kinds
                .as_ref()
                .is_none_or(|kinds| kinds.contains(&alert.kind()))
    }
}

impl fmt::Debug for Webhook {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Webhook({})", self.name)
    }
}
