//! Load profiles and efficiency analysis. All requests need credentials.

use serde::de::DeserializeOwned;
use wattle_formats::hash::sha256;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;

use super::{Client, ClientError, Response, range_query};
use crate::api::{Efficiency, LoadProfile};

impl Client {
    /// A point's measured intervals `from` to `to`. `None` if there is no such point.
    pub fn load_profile(
        &self,
        (participant, point): (ParticipantId, PointId),
        from: DeliveryInterval,
        to: DeliveryInterval,
    ) -> Result<Option<LoadProfile>, ClientError> {
        let target = range_query("load-profile", participant, from, to);
        none_if_not_found(self.private(&format!("{target}&point={}", point.0)))
    }

    /// A point's efficiency report, or `None` if there is no such point. With a date such as
    /// `2026-07-01`, it evaluates a measure on that date instead of the recorded ones.
    pub fn efficiency<Report: DeserializeOwned>(
        &self,
        (participant, point): (ParticipantId, PointId),
        since: Option<&str>,
    ) -> Result<Option<Efficiency<Report>>, ClientError> {
        let point = point.0;
        let since = since.map_or_else(String::new, |date| format!("&since={date}"));
        none_if_not_found(self.private(&format!(
            "/v1/efficiency?participant={participant}&point={point}{since}"
        )))
    }

    /// Sends a JSON update of a point's efficiency records, or of the park's temperatures, to every
    /// node, because they are not replicated. Returns each node's address and result.
    pub fn update_efficiency(
        &self,
        site: Option<(ParticipantId, PointId)>,
        json: &[u8],
    ) -> Vec<(String, Result<(), ClientError>)> {
        self.post_to_each_node(&Client::efficiency_target(site, json), json)
    }

    /// Sends the JSON request for a switch-off test in the same way.
    pub fn start_efficiency_test(
        &self,
        site: (ParticipantId, PointId),
        json: &[u8],
    ) -> Vec<(String, Result<(), ClientError>)> {
        self.post_to_each_node(&Client::efficiency_test_target(site, json), json)
    }

    /// The path and query of that request.
    pub fn efficiency_test_target(
        (owner, PointId(point)): (ParticipantId, PointId),
        json: &[u8],
    ) -> String {
        let hash = sha256(&[json]);
        format!("/v1/efficiency/tests?participant={owner}&point={point}&sha256={hash}")
    }

    fn post_to_each_node(
        &self,
        target: &str,
        json: &[u8],
    ) -> Vec<(String, Result<(), ClientError>)> {
        let send = |node: Client| {
            let result = node.post(target, true, json, Response::empty);
            (node.url().to_owned(), result)
        };
        self.each_node().map(send).collect()
    }

    /// The path and query of an update. It contains the body's hash, which is thereby signed.
    pub fn efficiency_target(site: Option<(ParticipantId, PointId)>, json: &[u8]) -> String {
        let hash = sha256(&[json]);
        match site {
            Some((owner, PointId(point))) => {
                format!("/v1/efficiency/inputs?participant={owner}&point={point}&sha256={hash}")
            }
            None => format!("/v1/efficiency/temperatures?sha256={hash}"),
        }
    }
}

pub(super) fn none_if_not_found<T>(
    response: Result<T, ClientError>,
) -> Result<Option<T>, ClientError> {
    match response {
        Err(error) if error.is_not_found() => Ok(None),
        response => response.map(Some),
    }
}
