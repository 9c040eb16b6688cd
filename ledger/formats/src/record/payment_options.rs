//! The landlord's merchant code and the office's phone number, which bills show.

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

use super::{Audience, Record};
use crate::event::Action;
use crate::registration::Role;

/// How a tenant can pay and ask, besides a bank transfer. An empty text is not shown.
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
pub struct PaymentOptions {
    /// The text of the landlord's merchant QR code.
    pub code: String,
    /// The office's phone number.
    pub phone: String,
}

impl PaymentOptions {
    /// A longer code would be too dense to scan from a bill.
    pub const CODE_BYTES_MAX: usize = 400;
    /// The longest phone number.
    pub(crate) const PHONE_BYTES_MAX: usize = 32;

    /// Whether a text can be a code. Only ASCII is, so that a review shows every difference.
    pub fn is_code(text: &str) -> bool {
        text.len() <= Self::CODE_BYTES_MAX && text.bytes().all(|byte| (b' '..=b'~').contains(&byte))
    }

    /// Whether a text can be dialed. A comma precedes an extension.
    pub fn is_phone(text: &str) -> bool {
        text.len() <= Self::PHONE_BYTES_MAX
            && text
                .bytes()
                .all(|byte| byte.is_ascii_digit() || b" +-(),".contains(&byte))
    }

    /// The action that replaces the earlier options.
    pub fn action(&self) -> Action {
        Record::action(Audience::Everyone, Record::PAYMENT_OPTIONS, self)
    }
}

impl Record {
    /// [`PaymentOptions`].
    pub const PAYMENT_OPTIONS: u16 = 22;

    /// The options in this record. They direct money, so only the registrar's full key sets them.
    pub fn payment_options(&self, signer: Role) -> Option<PaymentOptions> {
        let options: PaymentOptions = self.read_public(Record::PAYMENT_OPTIONS)?;
        let is_valid =
            PaymentOptions::is_code(&options.code) && PaymentOptions::is_phone(&options.phone);
        (is_valid && signer == Role::Registrar).then_some(options)
    }
}
