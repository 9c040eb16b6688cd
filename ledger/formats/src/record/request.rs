//! Work that an office browser prepares and a full key signs.

use super::{Audience, Record};
use crate::event::Action;
use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

/// A filled-in form. It holds no actions, because the signer's own program plans them.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct Request {
    /// The form's name, such as `payout`.
    pub form: String,
    /// Its fields, as they were typed.
    pub fields: Vec<(String, String)>,
}

/// The outcome of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct Decision {
    /// The entry of the request's event.
    pub request: u64,
    /// Whether it was signed, rather than discarded.
    pub is_signed: bool,
}

impl Record {
    /// The action that puts a form on the waiting list.
    pub fn of_request(form: &str, fields: Vec<(String, String)>) -> Action {
        let form = form.to_owned();
        Record::action(Audience::Office, Record::REQUEST, &Request { form, fields })
    }

    /// The action that takes a request off the waiting list.
    pub fn of_decision(request: u64, is_signed: bool) -> Action {
        let decision = Decision { request, is_signed };
        Record::action(Audience::Office, Record::DECISION, &decision)
    }

    /// The request in this record.
    pub fn request(&self) -> Option<Request> {
        self.read(Record::REQUEST)
    }

    /// The decision in this record.
    pub fn decision(&self) -> Option<Decision> {
        self.read(Record::DECISION)
    }
}
