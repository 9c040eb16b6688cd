//! The office's records of shared energy, as the books keep them.

use super::Books;
use crate::event::Action;
use crate::record::{AveragePrice, LossBalance, SharedEnergy, SharingRule, UtilityLines};
use bincode::de::Decoder;
use bincode::enc::Encoder;
use bincode::error::{DecodeError, EncodeError};
use bincode::{Decode, Encode};
use std::collections::BTreeMap;
use wattle_market::interval::LocalMonth;

/// Books that were stored before version 2 have a calculation for this month, which no park
/// reaches, if their balances follow.
const LEGACY_MARKER: LocalMonth = LocalMonth(0);

/// Each month's latest records from before its close. The books store the balances at their end.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct SharingRecords {
    pub(super) calculations: BTreeMap<LocalMonth, SharedEnergy>,
    pub(super) balances: BTreeMap<LocalMonth, LossBalance>,
}

impl Encode for SharingRecords {
    fn encode<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError> {
        self.calculations.encode(encoder)
    }
}

impl<Context> Decode<Context> for SharingRecords {
    fn decode<D: Decoder<Context = Context>>(decoder: &mut D) -> Result<Self, DecodeError> {
        let mut records = SharingRecords {
            calculations: Decode::decode(decoder)?,
            balances: BTreeMap::new(),
        };
        if records.calculations.remove(&LEGACY_MARKER).is_some() {
            records.balances = Decode::decode(decoder)?;
        }
        Ok(records)
    }
}

bincode::impl_borrow_decode!(SharingRecords);

impl Books {
    /// The office's records from which an approval derives shared energy and average prices.
    pub fn approval_inputs(&self) -> Vec<Action> {
        let derivation = &self.history.derivation;
        let sharing = &self.history.sharing;

        let mut all = Vec::from_iter(derivation.sharing_rules.iter().map(SharingRule::action));
        all.extend(sharing.calculations.values().map(SharedEnergy::action));
        all.extend(sharing.balances.values().map(LossBalance::action));
        all.extend(self.utility.latest.values().map(UtilityLines::action));
        all.extend(derivation.formulas.values().map(AveragePrice::action));
        all
    }

    /// Reads calculations of shared energy, for a caller who does not pass the log's events. One
    /// that follows its month's close changed no bill, and is ignored.
    pub fn read_shared_energy(&mut self, all: impl IntoIterator<Item = SharedEnergy>) {
        let records = &mut self.history.sharing;
        for shared in all {
            if !self.closes.contains_key(&shared.month) {
                records.calculations.insert(shared.month, shared);
                records.balances.remove(&shared.month);
            }
        }
    }

    /// Reads the balances that follow those calculations.
    pub fn read_loss_balances(&mut self, all: impl IntoIterator<Item = LossBalance>) {
        for balance in all {
            if !self.closes.contains_key(&balance.month) {
                self.history.sharing.balances.insert(balance.month, balance);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec;
    use crate::record::LossBasis;
    use wattle_market::units::WattHours;

    #[test]
    fn stored_records_open_with_their_balances_in_every_version() {
        let month = LocalMonth::new(2027, 3).unwrap();
        let mut records = SharingRecords::default();
        records
            .calculations
            .insert(month, SharedEnergy::new(month, 300));

        let earlier = codec::encode(&(&records.calculations, 7_u8));
        assert_eq!(codec::decode(&earlier).ok(), Some((records.clone(), 7_u8)));

        let balance = LossBalance {
            month,
            basis: LossBasis::Provisional,
            brought_forward: WattHours(1),
            added: WattHours(2),
            shared: WattHours(3),
            last: None,
            overhang: WattHours(4),
            last_rate_bp: Some(5),
        };
        records.balances.insert(month, balance);
        let mut marked = records.calculations.clone();
        marked.insert(LocalMonth(0), SharedEnergy::new(LocalMonth(0), 0));
        let released = codec::encode(&(&marked, &records.balances, 7_u8));
        assert_eq!(codec::decode(&released).ok(), Some((records.clone(), 7_u8)));

        let mut books = Books::default();
        books.history.sharing = records.clone();
        let stored: Books = codec::decode(&codec::encode(&books)).unwrap();
        assert_eq!(stored.history.sharing, records);
    }
}
