//! Tells a node of another version from a faulty request.
//!
//! A node that is too old is refused as soon as it sends its status, which every command and every
//! signed request asks for anyway. Any other answer costs a second request only if the two sides
//! have misunderstood each other.

use std::cmp::Ordering;

use serde::Deserialize;
use wattle_formats::hash::Hash;

use super::error::Failure;
use super::transport::Response;
use super::{Client, ClientError};
use crate::api::Problem;
use crate::version::Version;

pub(super) const STATUS_PATH: &str = "/v1/status";

/// The part of the status that every version sends.
#[derive(Deserialize)]
struct StatusHead {
    /// It tells a node from another server that has a version.
    #[serde(rename = "park")]
    _park: Hash,
    version: String,
}

impl Client {
    /// Replaces a node's result by an error that names the side to upgrade, if the versions explain
    /// the failure or the node is too old to be relied on. Another node may have been upgraded.
    pub(super) fn check_version<T>(
        &self,
        url: &str,
        target: &str,
        response: &Response,
        result: Result<T, Failure>,
    ) -> Result<T, Failure> {
        let is_misunderstood = is_misunderstanding(response, &result);
        let version = if target == STATUS_PATH {
            version_in(response)
        } else if is_misunderstood && target.starts_with("/v1/") {
            self.fetch_version(url)
        } else {
            None
        };

        let is_unusable = |node: &Version| is_misunderstood || *node < Version::OLDEST_NODE;
        let Some(version) = version.filter(is_unusable) else {
            return result;
        };
        let url = url.to_owned();
        Err(Failure::Elsewhere(match version.cmp(&Version::current()) {
            Ordering::Less => ClientError::NodeTooOld { url, version },
            Ordering::Equal => return result,
            Ordering::Greater => ClientError::ProgramTooOld { url, version },
        }))
    }

    fn fetch_version(&self, url: &str) -> Option<Version> {
        let sent = self.send(url, |agent| {
            let request = agent.get(format!("{url}{STATUS_PATH}")).config();
            request.timeout_global(Some(self.timeout)).build().call()
        });
        version_in(&Response::read(sent).ok()?)
    }
}

/// Whether the node lacks the route or a parameter, or its successful answer cannot be parsed.
fn is_misunderstanding<T>(response: &Response, result: &Result<T, Failure>) -> bool {
    match result {
        Ok(_) => false,
        Err(_) if (200..300).contains(&response.status) => true,
        Err(_) => serde_json::from_slice(&response.body)
            .is_ok_and(|problem: Problem| problem.is_unsupported_request()),
    }
}

fn version_in(status: &Response) -> Option<Version> {
    let head: StatusHead = serde_json::from_slice(&status.body).ok()?;
    head.version.parse().ok()
}
