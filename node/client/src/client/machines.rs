//! Requests about the park's machines: addresses, faults, certificates and backups.

use serde::Serialize;
use wattle_formats::export::unsealed;
use wattle_formats::export::{FILE_BYTES_MAX, gzip};
use wattle_formats::hash::sha256;

use super::transport::Response;
use super::{Client, ClientError};
use crate::api::{Addresses, BackupReport, Faults, NodeAddress, SignedRestores};

impl Client {
    /// The members' addresses.
    pub fn addresses(&self) -> Result<Addresses, ClientError> {
        self.json("/v1/addresses")
    }

    /// Tells the node where a member is now; needs the registrar's credentials.
    pub fn announce_address(&self, address: &NodeAddress) -> Result<(), ClientError> {
        self.post_json("/v1/addresses/hint", address)
    }

    /// The signed plans of the restores in the node's ledger.
    pub fn restores(&self) -> Result<SignedRestores, ClientError> {
        self.json("/v1/restores")
    }

    /// The codes of the park's faults.
    pub fn faults(&self) -> Result<Faults, ClientError> {
        self.json("/v1/faults")
    }

    /// The faults with their destinations and errors; needs an office's credentials.
    pub fn fault_details(&self) -> Result<Faults, ClientError> {
        self.private("/v1/faults/details")
    }

    /// The key of the nodes' private network; needs the registrar's credentials and TLS.
    pub fn network_key(&self) -> Result<[u8; 32], ClientError> {
        self.get("/v1/trust/network-key", true, |response| {
            Ok(response.body.as_slice().try_into()?)
        })
    }

    /// The node's TLS certificate, in DER.
    pub fn served_certificate(&self) -> Result<Vec<u8>, ClientError> {
        self.get("/v1/trust/certificate", false, |it| {
            Ok(std::mem::take(&mut it.body))
        })
    }

    /// Like [`Client::install_certificate`], even if the certificate is not yet valid by the
    /// node's clock.
    pub fn install_certificate_ignoring_clock(&self, pem: &[u8]) -> Result<(), ClientError> {
        let hash = sha256(&[pem]);
        let target = format!("/v1/tls-certificate?sha256={hash}&ignore_clock=true");
        self.post(&target, true, pem, Response::empty)
    }

    /// Reports a round of a backup.
    pub fn report_backup_round(&self, report: &BackupReport) -> Result<(), ClientError> {
        self.post_json("/v1/backup/report", report)
    }

    /// At most `count` stored entries, which may be unsealed; needs an office's credentials.
    pub fn leaves(&self, from: u64, count: u64) -> Result<Vec<Vec<u8>>, ClientError> {
        self.get(
            &format!("/v1/leaves?from={from}&count={count}"),
            true,
            |it| Ok(unsealed::decode(&it.body, from).ok_or("truncated entries")?),
        )
    }

    /// The content of a gzip file on a file server.
    pub(crate) fn compressed_file(&self, name: &str) -> Result<Vec<u8>, ClientError> {
        self.get(&format!("/{name}"), false, |it| {
            Ok(gzip::decompress(&it.body, FILE_BYTES_MAX)?)
        })
    }

    /// Posts JSON with the body's hash in the query, so that the request signature covers the body.
    fn post_json(&self, path: &str, value: &impl Serialize) -> Result<(), ClientError> {
        let body = serde_json::to_vec(value).expect("a request is plain JSON");
        let target = format!("{path}?sha256={}", sha256(&[&body]));
        self.post(&target, true, &body, Response::empty)
    }
}
