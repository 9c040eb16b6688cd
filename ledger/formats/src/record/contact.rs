//! A participant's legal details without its bank account, which an office browser may record.

use super::{Audience, Record};
use crate::billing::Party;
use crate::event::Action;
use crate::registration::{ParticipantId, is_text};
use bincode::{Decode, Encode};

/// The part of a [`Party`] that cannot redirect a payout.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
pub struct Contact {
    /// The registered company name.
    pub legal_name: String,
    /// The taxpayer identification number.
    pub tax_id: String,
    /// The postal address and the phone number.
    pub address: String,
    /// Days from a bill's date until it is due.
    pub payment_days: Option<u16>,
}

impl Contact {
    /// The contact details of `new`, unless it also changes the bank account of `old`.
    pub fn of_change(old: &Party, new: &Party) -> Option<Contact> {
        let contact = Contact {
            legal_name: new.legal_name.clone(),
            tax_id: new.tax_id.clone(),
            address: new.address.clone(),
            payment_days: new.payment_days,
        };
        (contact.is_valid() && contact.applied_to(old) == *new).then_some(contact)
    }

    /// These details with the bank account of the earlier ones.
    pub fn applied_to(&self, earlier: &Party) -> Party {
        Party {
            legal_name: self.legal_name.clone(),
            tax_id: self.tax_id.clone(),
            address: self.address.clone(),
            payment_days: self.payment_days,
            ..earlier.clone()
        }
    }

    /// The action that records them.
    pub fn action(&self, participant: ParticipantId) -> Action {
        Record::action(Audience::Participant(participant), Record::CONTACT, self)
    }

    fn is_valid(&self) -> bool {
        let texts = [&self.legal_name, &self.tax_id, &self.address];
        texts.iter().all(|text| text.is_empty() || is_text(text))
    }
}

impl Record {
    /// A [`Contact`].
    pub(crate) const CONTACT: u16 = 16;

    /// The details in this record, with the participant whom they describe.
    pub fn contact(&self) -> Option<(ParticipantId, Contact)> {
        let Audience::Participant(participant) = self.audience else {
            return None;
        };
        let contact = self.read(Record::CONTACT).filter(Contact::is_valid)?;
        Some((participant, contact))
    }
}
