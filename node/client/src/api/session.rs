//! Browser sign-in.

use serde::{Deserialize, Serialize};

/// `POST /v1/sessions`, signed.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionTicket {
    /// A single-use ticket, valid for one minute on the issuing node. Opening `/open?ticket=…`
    /// starts a one-hour, read-only session with the key's permissions.
    pub ticket: String,
}

impl SessionTicket {
    /// Wraps a browser sign-in ticket.
    pub fn new(ticket: String) -> SessionTicket {
        SessionTicket { ticket }
    }
}
