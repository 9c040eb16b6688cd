//! The encoding in which a resumed verification and a regional monitor keep the books.

use super::Books;
use super::estimated_load::EstimatedLoad;
use bincode::de::Decoder;
use bincode::enc::Encoder;
use bincode::error::{DecodeError, EncodeError};
use bincode::{Decode, Encode};

/// Books without a version start with their number of accounts, which is never this large.
const HAS_VERSION: u64 = u64::MAX;
/// Version 1 adds the supplement, version 2 the balances of shared losses, version 3 the lines of
/// utility bills, the estimated load and the bills' inputs, and version 4 the first statements.
const VERSION: u32 = 4;

impl Encode for Books {
    fn encode<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError> {
        (HAS_VERSION, VERSION).encode(encoder)?;
        self.encode_unversioned(encoder)?;
        self.supplement.encode(encoder)?;
        self.history.sharing.balances.encode(encoder)?;
        self.utility.encode(encoder)?;
        self.estimated_load.encode(encoder)?;
        self.bill_inputs.encode(encoder)?;
        self.papers.encode(encoder)
    }
}

impl Books {
    fn encode_unversioned<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError> {
        self.accounts.encode(encoder)?;
        self.true_ups.encode(encoder)?;
        self.closes.encode(encoder)?;
        self.itemized_from.encode(encoder)?;
        self.receivables.encode(encoder)?;
        self.overrides.encode(encoder)?;
        self.open_disputes.encode(encoder)?;
        self.changes.encode(encoder)?;
        self.history.encode(encoder)
    }
}

impl<Context> Decode<Context> for Books {
    fn decode<D: Decoder<Context = Context>>(decoder: &mut D) -> Result<Self, DecodeError> {
        let (version, accounts) = match u64::decode(decoder)? {
            HAS_VERSION => <(u32, u64)>::decode(decoder)?,
            accounts => (0, accounts),
        };
        if version > VERSION {
            return Err(DecodeError::Other("the books are those of a newer version"));
        }

        let accounts = (0..accounts).map(|_| <(_, _)>::decode(decoder));
        let mut books = Books {
            accounts: accounts.collect::<Result<_, _>>()?,
            true_ups: Decode::decode(decoder)?,
            closes: Decode::decode(decoder)?,
            itemized_from: Decode::decode(decoder)?,
            receivables: Decode::decode(decoder)?,
            overrides: Decode::decode(decoder)?,
            open_disputes: Decode::decode(decoder)?,
            changes: Decode::decode(decoder)?,
            history: Decode::decode(decoder)?,
            supplement: match version {
                0 => Default::default(),
                _ => Decode::decode(decoder)?,
            },
            ..Books::default()
        };
        if version >= 2 {
            books.history.sharing.balances = Decode::decode(decoder)?;
        }
        if version >= 3 {
            books.utility = Decode::decode(decoder)?;
            books.estimated_load = Decode::decode(decoder)?;
            books.bill_inputs = Decode::decode(decoder)?;
        } else {
            books.estimated_load = EstimatedLoad::since(books.history.curve_end());
        }
        if version >= 4 {
            books.papers = Decode::decode(decoder)?;
        }
        Ok(books)
    }
}

bincode::impl_borrow_decode!(Books);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec;
    use crate::registration::ParticipantId;
    use wattle_market::interval::{DeliveryInterval, LocalMonth};
    use wattle_market::units::Money;

    struct Unversioned<'a>(&'a Books);

    impl Encode for Unversioned<'_> {
        fn encode<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError> {
            self.0.encode_unversioned(encoder)
        }
    }

    #[test]
    fn stored_books_open_with_and_without_a_version() {
        let mut books = Books::default();
        books.charge(ParticipantId(3), LocalMonth(24_324), Money(7));
        let reopened =
            |bytes: Vec<u8>| format!("{:?}", codec::decode::<(Books, u8)>(&bytes).unwrap());

        let older = codec::encode(&(Unversioned(&books), 9_u8));
        assert_eq!(reopened(older), format!("{:?}", (&books, 9)));

        books.supplement.opening_date = Some(DeliveryInterval(5));
        assert_eq!(
            reopened(codec::encode(&(&books, 9_u8))),
            format!("{:?}", (&books, 9))
        );
    }
}
