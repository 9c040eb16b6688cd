//! `wattle treasurer deposit` and `withdraw`: gathers what their planners compare a transfer with.

use tr::tr;
use wattle_checks::participant::Whose;
use wattle_client::api::Registry;
use wattle_client::{Client, ClientError};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::ParticipantId;
use wattle_market::units::Money;
use wattle_office::plan::payment::{self, PaymentRequest};
use wattle_office::plan::{DoubtCode, Plan, payout};
use wattle_words::shown;

use super::args::TransferArgs;
use crate::client::failure::Failure;
use crate::client::output::Output;
use crate::client::park::Park;
use crate::client::records::if_available;
use crate::client::{accounts, participant, review};

/// The treasurer's view of the park.
pub(super) struct Treasury<'a> {
    pub(super) park: &'a Park<'a>,
    pub(super) registry: &'a Registry,
    pub(super) key: SigningKey,
    pub(super) client: Client,
}

impl Treasury<'_> {
    pub(super) fn deposit(
        &self,
        args: &TransferArgs,
        output: &mut Output<'_>,
    ) -> Result<Plan, Failure> {
        let (request, office) = (self.request(args, true)?, self.park.office(self.registry));
        let payer = if_available(accounts::customer(
            &self.client,
            request.participant,
            office,
        ))?;
        self.confirm(
            payment::deposit(&request, payer.as_ref(), office)?,
            args,
            output,
        )
    }

    pub(super) fn payout(
        &self,
        args: &TransferArgs,
        allow_unbilled: bool,
        output: &mut Output<'_>,
    ) -> Result<Plan, Failure> {
        let request = self.request(args, false)?;
        let plan = payout::plan(&request, self.park.office(self.registry))?;
        let plan = self.confirm(plan, args, output)?;
        if !allow_unbilled && !args.yes {
            self.check_unbilled(request.participant, request.amount)?;
        }
        self.warn_of_prepayments(request.participant, request.amount);
        Ok(plan)
    }

    /// `--yes` does not confirm a repeated reference, so that a script can be run again safely.
    fn confirm(
        &self,
        plan: Plan,
        args: &TransferArgs,
        output: &mut Output<'_>,
    ) -> Result<Plan, Failure> {
        let is_repeated = plan
            .doubts
            .iter()
            .any(|it| it.code == DoubtCode::RepeatedReference);
        review::plan(&plan, self.park, args.yes && !is_repeated, output)?;
        Ok(plan)
    }

    /// The node knows the references of the whole ledger, and the outbox those of pending events.
    fn request(&self, args: &TransferArgs, is_deposit: bool) -> Result<PaymentRequest, Failure> {
        let participant = participant::find(self.registry, &args.participant)?;
        let mut request = PaymentRequest::new(participant, args.amount, &args.reference);
        (request.date, request.is_separate) = (args.date, args.again);
        let (number, _) = wattle_reports::payment::split(&args.reference);
        let recorded = match self.client.references(number) {
            Err(ClientError::Problem(problem)) if problem.status == 404 => {
                eprintln!(
                    "{}",
                    tr!(
                        "the node runs an older version and cannot check for a duplicate reference"
                    )
                );
                None
            }
            other => if_available(other)?,
        };
        let recorded = recorded.into_iter().flat_map(|it| it.moved);
        for it in recorded.filter(|it| (it.amount >= Money::ZERO) == is_deposit) {
            let (amount, whose) = (
                shown::money(it.amount.0.unsigned_abs().into()),
                Whose::of(self.registry, it.participant),
            );
            request
                .earlier_uses
                .push(tr!("{0}, {1}, entry {2}", amount, whose, it.leaf));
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
                payout::check_unbilled(amount, position, accounts::withheld(&self.client, payee)?)?
            }
            Some(None) => eprintln!(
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

    /// An older node cannot report this, and the payout does not depend on it.
    pub(super) fn warn_of_prepayments(&self, payee: ParticipantId, amount: Money) {
        let office = self.park.office(self.registry);
        if let Ok(customers) = accounts::customers(&self.client, office)
            && let Ok(closed) = self.client.months()
            && let Some(warning) =
                payout::prepayment_warning((payee, amount), &customers, &closed.months, office)
        {
            eprintln!("{warning}");
        }
    }
}
