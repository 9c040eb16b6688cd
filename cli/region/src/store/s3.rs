//! A store in an S3-compatible bucket. It contacts only the endpoint that the environment names.

use super::Version;
use crate::Error;
use crate::limits::ATTEMPTS_MAX;
use rusty_s3::{Bucket, Credentials, S3Action, UrlStyle};
use serde::Deserialize;
use std::hash::{BuildHasher as _, RandomState};
use std::time::Duration;
use tr::tr;
use wattle_client::Trust;
use wattle_client::retry_after::Pause;

/// How long one transfer may take, and its signature stays valid.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(900);
/// How Alibaba OSS, Huawei OBS and Tencent COS reject a bucket name in the path.
const HOST_STYLE_CODES: [&str; 3] = [
    "SecondLevelDomainForbidden",
    "VirtualHostDomainRequired",
    "PathStyleDomainForbidden",
];

#[derive(Debug)]
pub(super) struct S3 {
    bucket: Bucket,
    credentials: Credentials,
    /// Empty, or ends with `/`.
    prefix: String,
    agent: ureq::Agent,
}

struct Response {
    status: u16,
    version: Version,
    body: Vec<u8>,
}

impl Response {
    fn code(&self) -> String {
        quick_xml::de::from_reader::<_, ErrorBody>(self.body.as_slice())
            .map(|it| it.code)
            .unwrap_or_default()
    }

    fn is_missing_key(&self) -> bool {
        self.status == 404 && self.code() == "NoSuchKey"
    }
}

impl S3 {
    pub(super) fn new(path: &str, env: &dyn Fn(&str) -> Option<String>) -> Result<S3, Error> {
        let invalid = |name: &str| {
            Error::Input(tr!(
                "{0} is missing or invalid; set this environment variable to use S3 storage",
                name
            ))
        };
        let required = |name| env(name).ok_or_else(|| invalid(name));
        let endpoint =
            env("AWS_ENDPOINT_URL_S3").map_or_else(|| required("AWS_ENDPOINT_URL"), Ok)?;
        let region = env("AWS_REGION")
            .or_else(|| env("AWS_DEFAULT_REGION"))
            .unwrap_or("us-east-1".into());
        let path = format!("{}/", path.trim_end_matches('/'));
        let (name, prefix) = path.split_once('/').expect("a slash was appended");
        let bucket = endpoint
            .parse()
            .ok()
            .and_then(|url| Bucket::new(url, UrlStyle::Path, name.to_owned(), region).ok());
        let bucket = bucket.ok_or_else(|| invalid("AWS_ENDPOINT_URL"))?;
        let key = required("AWS_ACCESS_KEY_ID")?;
        let secret = required("AWS_SECRET_ACCESS_KEY")?;
        let credentials = match env("AWS_SESSION_TOKEN") {
            Some(token) => Credentials::new_with_token(key, secret, token),
            None => Credentials::new(key, secret),
        };
        let mut config = ureq::Agent::config_builder()
            .http_status_as_error(false)
            .max_redirects(0)
            .proxy(None)
            .timeout_connect(Some(Duration::from_secs(10)))
            .timeout_global(Some(TRANSFER_TIMEOUT));
        if bucket.base_url().scheme() == "https" {
            let trust = env("AWS_CA_BUNDLE")
                .map(|path| Trust::only(path.as_ref()))
                .transpose();
            let trust = trust
                .map_err(|_| invalid("AWS_CA_BUNDLE"))?
                .unwrap_or_default();
            config = config.tls_config(trust.config(&endpoint));
        }
        Ok(S3 {
            bucket,
            credentials,
            prefix: prefix.to_owned(),
            agent: config.build().new_agent(),
        })
    }

    /// Without conditional writes, two jobs could overwrite each other's manifests. The probe uses
    /// an existing object, because older MinIO servers ignore `If-Match` for a missing one.
    pub(super) fn check_conditions(&self) -> Result<(), Error> {
        let unique = RandomState::new().hash_one(std::process::id());
        let key = format!("conditional-write-test-{unique:016x}");
        let version = self.put(&key, b"test", None)?;
        let succeeds = |condition| match self.put(&key, b"test", Some(condition)) {
            Err(Error::Conflict) => Ok(false),
            other => other.map(|_| true),
        };
        let conditions = [
            ("if-match", "\"00000000000000000000000000000000\""),
            ("if-none-match", "*"),
            ("if-match", version.0.as_str()),
        ];
        let results: Result<Vec<bool>, Error> = conditions.into_iter().map(succeeds).collect();
        self.delete(&key)?;
        match results?[..] {
            [false, false, true] => Ok(()),
            [_, _, true] => Err(unsupported(&tr!("ignores conditional writes"))),
            _ => Err(unsupported(&tr!(
                "rejects a conditional write with the right ETag"
            ))),
        }
    }

    pub(super) fn get(&self, key: &str) -> Result<Option<(Vec<u8>, Version)>, Error> {
        let object = self.prefix.clone() + key;
        let url = self
            .bucket
            .get_object(Some(&self.credentials), &object)
            .sign(TRANSFER_TIMEOUT);
        let response = self.send(key, || self.agent.get(url.as_str()).call())?;
        if response.is_missing_key() {
            return Ok(None);
        }
        self.success(key, response)
            .map(|it| Some((it.body, it.version)))
    }

    pub(super) fn put(
        &self,
        key: &str,
        bytes: &[u8],
        condition: Option<(&str, &str)>,
    ) -> Result<Version, Error> {
        let object = self.prefix.clone() + key;
        let headers = || {
            condition
                .into_iter()
                .chain([("content-type", content_type(key))])
        };
        let mut action = self.bucket.put_object(Some(&self.credentials), &object);
        for (name, value) in headers() {
            action.headers_mut().insert(name, value);
        }
        let url = action.sign(TRANSFER_TIMEOUT);
        let response = self.send(key, || {
            let request = self.agent.put(url.as_str());
            headers()
                .fold(request, |request, (name, value)| {
                    request.header(name, value)
                })
                .send(bytes)
        })?;
        if condition.is_some()
            && (matches!(response.status, 409 | 412) || response.is_missing_key())
        {
            return Err(Error::Conflict);
        }
        if condition.is_some() && matches!(response.status, 400 | 501) {
            return Err(unsupported(&tr!("does not implement conditional writes")));
        }
        Ok(self.success(key, response)?.version)
    }

    pub(super) fn delete(&self, key: &str) -> Result<(), Error> {
        let object = self.prefix.clone() + key;
        let url = self
            .bucket
            .delete_object(Some(&self.credentials), &object)
            .sign(TRANSFER_TIMEOUT);
        let response = self.send(key, || self.agent.delete(url.as_str()).call())?;
        if response.is_missing_key() {
            Ok(())
        } else {
            self.success(key, response).map(drop)
        }
    }

    pub(super) fn list(&self, prefix: &str) -> Result<Vec<String>, Error> {
        let mut keys = Vec::new();
        let mut token = None::<String>;
        loop {
            // ListObjectsV2 is a GET of the bucket.
            let mut action = self.bucket.get_object(Some(&self.credentials), "");
            action.query_mut().insert("list-type", "2");
            action
                .query_mut()
                .insert("prefix", self.prefix.clone() + prefix);
            if let Some(token) = token {
                action.query_mut().insert("continuation-token", token);
            }
            let url = action.sign(TRANSFER_TIMEOUT);
            let response = self.send(prefix, || self.agent.get(url.as_str()).call())?;
            let body = self.success(prefix, response)?.body;
            let page: Listing = quick_xml::de::from_reader(body.as_slice())
                .map_err(|error| Error::access(self.place(prefix), error.to_string()))?;
            let objects = page
                .contents
                .iter()
                .map(|it| &it.key)
                .filter(|key| !key.ends_with('/'));
            keys.extend(
                objects
                    .filter_map(|key| key.strip_prefix(&self.prefix))
                    .map(str::to_owned),
            );
            token = page
                .next_continuation_token
                .filter(|token| !token.is_empty());
            if token.is_none() {
                return Ok(keys);
            }
        }
    }

    /// Retries transient failures. A conditional write whose response was lost becomes a conflict.
    fn send(
        &self,
        key: &str,
        request: impl Fn() -> Result<ureq::http::Response<ureq::Body>, ureq::Error>,
    ) -> Result<Response, Error> {
        let pause = Pause::default();
        let attempt = || -> Result<Response, ureq::Error> {
            let (head, body) = pause.send(&request)?.into_parts();
            let tag = head.headers.get("etag").and_then(|tag| tag.to_str().ok());
            Ok(Response {
                status: head.status.as_u16(),
                version: Version(tag.unwrap_or_default().to_owned()),
                body: body.into_with_config().limit(u64::MAX).read_to_vec()?,
            })
        };
        for number in 1..ATTEMPTS_MAX {
            match attempt() {
                Ok(response) if response.status < 500 && response.status != 429 => {
                    return Ok(response);
                }
                _ => std::thread::sleep(Duration::from_millis(500) * number),
            }
        }
        attempt().map_err(|error| Error::access(self.place(key), error))
    }

    fn success(&self, key: &str, response: Response) -> Result<Response, Error> {
        match response.status {
            200..300 => Ok(response),
            _ if HOST_STYLE_CODES.contains(&&*response.code()) => {
                Err(unsupported(&tr!("does not accept path-style addresses")))
            }
            status => Err(Error::access(
                self.place(key),
                format!("HTTP {status} {}", response.code()),
            )),
        }
    }

    fn place(&self, key: &str) -> String {
        format!("{}{}{key}", self.bucket.base_url(), self.prefix)
    }
}

fn unsupported(cause: &str) -> Error {
    Error::Input(tr!(
        "the S3 server {}; Alibaba OSS, Huawei OBS, Tencent COS and some Ceph versions lack the \
         conditional writes that the store needs, so use a directory or SeaweedFS there",
        cause
    ))
}

fn content_type(key: &str) -> &'static str {
    match key.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("json") => "application/json",
        Some("checkpoint") => "text/plain; charset=utf-8",
        _ => "application/octet-stream",
    }
}

/// The body of a failed request.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ErrorBody {
    code: String,
}

/// One page of a bucket's objects.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Listing {
    #[serde(default)]
    contents: Vec<ListedObject>,
    next_continuation_token: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ListedObject {
    key: String,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn s3_store_requires_an_explicit_endpoint_and_credentials() {
        let names = [
            "AWS_ENDPOINT_URL",
            "AWS_ACCESS_KEY_ID",
            "AWS_SECRET_ACCESS_KEY",
        ];
        let without = |missing: &str| {
            S3::new("bucket/a/", &|name| {
                (names.contains(&name) && name != missing).then(|| "http://127.0.0.1".to_owned())
            })
        };
        assert_eq!(
            without("").unwrap().place("b"),
            "http://127.0.0.1/bucket/a/b"
        );
        for name in names {
            assert!(without(name).unwrap_err().to_string().contains(name));
        }
    }
}
