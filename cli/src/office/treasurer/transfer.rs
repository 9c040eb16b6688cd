//! `wattle treasurer deposit` and `withdraw`: gathers what their planners compare a transfer with.

use tr::tr;
use wattle_client::Client;
use wattle_client::api::Registry;
use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{ParticipantId, Role};
use wattle_market::units::Money;
use wattle_office::entry::task::signer;
use wattle_office::plan::payment::{self, PaymentRequest};
use wattle_office::plan::payout;
use wattle_reports::checks::participant::ParticipantLabel;
use wattle_words::shown;

use super::args::TransferArgs;
use crate::shared::arguments::participant;
use crate::shared::changes::review::ConfirmedAction;
use crate::shared::client::accounts;
use crate::shared::client::park::{Park, REGISTRAR_KEY, RecordedEvent, TREASURER_KEY};
use crate::shared::client::records::if_available;
use crate::shared::terminal::failure::Failure;

/// The treasurer's view of the park.
pub(super) struct Treasury<'a> {
    pub(super) park: &'a Park<'a>,
    pub(super) registry: &'a Registry,
    pub(super) key: SigningKey,
    pub(super) client: Client,
}

impl<'a> Treasury<'a> {
    pub(super) fn open(park: &'a Park<'a>, registry: &'a Registry) -> Result<Self, Failure> {
        let key = park.key(TREASURER_KEY)?;
        Ok(Treasury {
            park,
            registry,
            client: park.private_client(key.clone()),
            key,
        })
    }

    /// Signs until the first rejection, and returns the last outcome. What a utility bill changes
    /// in the tenants' terms needs the registrar's key, without which nothing is signed.
    pub(super) fn sign_all(
        &self,
        actions: Vec<ConfirmedAction>,
    ) -> Result<Option<RecordedEvent>, Failure> {
        let is_registrars = |it: &ConfirmedAction| {
            !matches!(it.action(), Action::Record(_)) && signer(it.action()) == Role::Registrar
        };
        let needs_registrar = actions.iter().any(is_registrars);
        let registrar = needs_registrar
            .then(|| self.park.own_key(REGISTRAR_KEY))
            .transpose()?;

        let mut last = None;
        for action in actions {
            let key = registrar.as_ref().filter(|_| is_registrars(&action));
            let recorded = action.sign(key.unwrap_or(&self.key), self.park)?;
            if last.insert(recorded).check().is_err() {
                break;
            }
        }
        Ok(last)
    }

    /// Compares a payout with the charges that have accrued, unless the user has allowed for them.
    pub(super) fn check_payout(
        &self,
        payee: ParticipantId,
        amount: Money,
        allow_unbilled: bool,
    ) -> Result<(), Failure> {
        if !allow_unbilled {
            self.check_unbilled(payee, amount)?;
        }
        self.warn_of_prepayments(payee, amount);
        Ok(())
    }

    /// The node knows the references of the whole ledger, and the outbox those of pending events.
    pub(super) fn request(
        &self,
        args: &TransferArgs,
        is_deposit: bool,
    ) -> Result<PaymentRequest, Failure> {
        let participant = participant::find(self.registry, &args.participant)?;
        let mut request = PaymentRequest::new(participant, args.amount, &args.reference);
        (request.date, request.is_separate) = (args.date, args.again);
        let (number, _) = wattle_reports::payment::split(&args.reference);
        let recorded = if_available(self.client.references(number))?;
        let recorded = recorded.into_iter().flat_map(|it| it.moved);
        for it in recorded.filter(|it| (it.amount >= Money::ZERO) == is_deposit) {
            let amount = shown::money(it.amount.0.unsigned_abs().into());
            let label = ParticipantLabel::of(self.registry, it.participant);
            request
                .earlier_uses
                .push(tr!("{0}, {1}, entry {2}", amount, label, it.leaf));
        }
        for event in self.park.outbox()?.waiting()? {
            if payment::number_of(&event.body().action) == Some((number, is_deposit)) {
                request.earlier_uses.push(tr!(
                    "submission {sequence} is waiting to be sent (send it with `wattle outbox \
                     resend`)",
                    sequence = event.body().sequence
                ));
            }
        }
        Ok(request)
    }

    fn check_unbilled(&self, payee: ParticipantId, amount: Money) -> Result<(), Failure> {
        match if_available(self.client.position(payee))? {
            Some(Some(position)) => {
                let office = self.park.office(self.registry);
                let customer = accounts::customer(&self.client, payee, office)?;
                let withheld = accounts::withheld(&self.client, payee)?;
                match payout::proceeds(&customer, office).filter(|_| amount > Money::ZERO) {
                    Some(proceeds) => payout::check_seller(amount, proceeds, position, withheld)?,
                    None => payout::check_unbilled(amount, position, withheld)?,
                }
            }
            Some(None) => inform!(
                "{}",
                tr!(
                    "note: late readings and monthly charges reach the balance only when the \
                     month closes"
                )
            ),
            None => {}
        }
        Ok(())
    }

    /// The payout does not depend on this warning, so a failed request is ignored.
    pub(super) fn warn_of_prepayments(&self, payee: ParticipantId, amount: Money) {
        let office = self.park.office(self.registry);
        if let Ok(customers) = accounts::customers(&self.client, office)
            && let Ok(closed) = self.client.months()
            && let Some(warning) =
                payout::prepayment_warning((payee, amount), &customers, &closed.months, office)
        {
            inform!("{warning}");
        }
    }
}
