//! The previews of tenants' details, move-outs and handovers.

use tr::tr;
use wattle_formats::billing::Party;
use wattle_formats::lease::NO_END;
use wattle_formats::record::Contact;
use wattle_formats::registration::{MeterId, ParticipantId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;

use super::{ABSENT, Examiner, Impact};
use crate::directory::{self, recorded_details};
use crate::plan::{Doubt, DoubtCode};

impl Examiner<'_> {
    pub(super) fn details(&mut self, id: ParticipantId, new: &Party) {
        let Some(name) = self.park.name(id) else {
            return;
        };
        let account = self.records.customer(id).and_then(|it| it.invoices.account);
        let versions = account.map(|it| it.details).unwrap_or_default();
        let Some(((_, old), earlier)) = versions.split_last() else {
            return;
        };
        for ((label, old), (_, new)) in fields(old).into_iter().zip(fields(new)) {
            self.change(format!("{name} · {label}"), old, new);
        }
        let was_used = earlier
            .iter()
            .any(|(_, it)| it.bank_account == new.bank_account);
        if was_used && new.bank_account != old.bank_account && !new.bank_account.is_empty() {
            let text = tr!(
                "This restores the earlier bank account {0} of {1}, which {2} has replaced.",
                new.bank_account,
                name,
                old.bank_account
            );
            self.raise([Doubt::mistake(DoubtCode::EarlierBankAccount, text)]);
        }
    }

    pub(super) fn contact(&mut self, id: ParticipantId, new: &Contact) {
        let old = recorded_details(id, self.records).unwrap_or_default();
        self.details(id, &new.applied_to(&old));
    }

    pub(super) fn move_out(&mut self, point: PointId, from: DeliveryInterval) {
        let Some(row) = self.park.point(point) else {
            return;
        };
        self.affects(
            row.until.map_or(from, |old| old.min(from)),
            Impact::Replacement,
        );
        let label = tr!(
            "End of the tenancy of {}",
            directory::point_label(&row.point, self.park)
        );
        let old = row.until.map_or(ABSENT.to_owned(), |it| self.park.time(it));
        let new = Some(from).filter(|it| *it < NO_END);
        self.change(
            label,
            old,
            new.map_or(ABSENT.to_owned(), |it| self.park.time(it)),
        );
    }

    pub(super) fn handover(&mut self, meter: MeterId, point: PointId, from: DeliveryInterval) {
        self.affects(from, Impact::Replacement);
        let new = self.park.point(point);
        if let Some((old, new)) = directory::point_at(meter, from, self.park).zip(new) {
            let [old, new] = [old, new].map(|it| directory::point_label(&it.point, self.park));
            self.change(
                tr!("Meter {0} from {1}", meter, self.park.time(from)),
                old,
                new,
            );
        }
    }
}

fn fields(party: &Party) -> [(String, String); 6] {
    let days = party
        .payment_days
        .map(|it| it.to_string())
        .unwrap_or_default();
    [
        (tr!("Legal name"), &party.legal_name),
        (tr!("Tax ID"), &party.tax_id),
        (tr!("Address"), &party.address),
        (tr!("Bank"), &party.bank),
        (tr!("Account number"), &party.bank_account),
        (tr!("Days to pay"), &days),
    ]
    .map(|(label, value)| {
        if value.is_empty() {
            (label, ABSENT.to_owned())
        } else {
            (label, value.clone())
        }
    })
}
