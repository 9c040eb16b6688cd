//! Credit limits and payouts, which no browser can sign, and notes.

use tr::tr;
use wattle_formats::bill::LineKind;
use wattle_formats::event::Action;
use wattle_formats::hash::sha256;
use wattle_formats::registration::Role;
use wattle_formats::rejection::Rejection;
use wattle_words::date::Date;
use wattle_words::{moment, shown};

use super::{FormOrChooser, Task, in_terminal, refusal_message};
use crate::entry::checked::Submission;
use crate::entry::{Input, InputKind, TerminalWork, input_text, rejected, text, yuan};
use crate::plan::credit::cycle_limit;
use crate::plan::note::{self, NoteRequest};
use crate::plan::payment::PaymentRequest;
use crate::plan::{Plan, payout};

pub(super) fn credit(task: Task<'_>) -> FormOrChooser {
    let (form, participant) = task.about_tenant(tr!("Credit limit"))?;
    let hint = tr!("How far below zero the account may go for orders. 0 allows no overdraft.");
    let postpaid = task
        .records
        .customer(participant)
        .filter(|it| !it.is_prepaid);
    let proposed = postpaid.map(|it| input_text(cycle_limit(&it, task.park).0, 9));
    let inputs = [Input::new("limit", InputKind::Number, tr!("Amount, CNY"))
        .hint(Some(hint))
        .value(proposed)];
    task.finish(form, inputs, |form, task| {
        let limit = form.required("limit", yuan)?;
        let mut plan = Plan::default();
        plan.show(tr!("Credit limit"), shown::amount(limit));
        plan.actions
            .push(Action::SetCreditLimit { participant, limit });
        task.backdate_if_past(plan, form)
    })
}

pub(super) fn payout(task: Task<'_>) -> FormOrChooser {
    let (form, id) = task.about_tenant(tr!("Payout or refund"))?;
    let customer = task.records.customer(id);
    let proceeds = customer.and_then(|it| payout::proceeds(&it, task.park));
    let proceeds = proceeds.filter(|it| it.0 > 0);
    let hint = |it| tr!("Its issued bills owe this seller {}.", shown::amount(it));

    let inputs = [
        Input::new("amount", InputKind::Number, tr!("Amount, CNY"))
            .value(proceeds.map(|it| input_text(it.0, 9)))
            .hint(proceeds.map(hint)),
        Input::new("date", InputKind::Date, tr!("Date")).value(Some(task.park.today())),
        Input::new(
            "reference",
            InputKind::Text,
            tr!("Transaction or receipt number"),
        ),
    ];

    task.finish(form, inputs, |form, task| {
        let amount = form.required("amount", yuan)?;
        let date = form.required("date", str::parse::<Date>)?;
        let mut request = PaymentRequest::new(id, amount, &form.required("reference", text)?);
        request.date = Some(date);

        let mut plan = payout::pay(&request, task.park).map_err(refusal_message)?;
        for action in &plan.actions {
            match task.records.rehearse(Role::Treasurer, action) {
                // The treasurer confirms the deposits before signing the payout.
                Ok(()) | Err(Rejection::DepositUnconfirmed) => {}
                Err(rejection) => return Err(rejected(rejection)),
            }
        }

        let party = task
            .records
            .customer(id)
            .map(|it| it.party)
            .filter(|it| !it.bank_account.is_empty());
        plan.preview.extend(party.map(|details| {
            (
                tr!("Account number"),
                format!("{} {}", details.bank, details.bank_account),
            )
        }));

        Ok(in_terminal(plan, TerminalWork::Payout(request)))
    })
}

pub(super) fn note(task: Task<'_>) -> FormOrChooser {
    let (mut form, id) = task.about_tenant(tr!("Debit or credit note"))?;
    form.note = Some(tr!(
        "To correct a reading, ratio, lease or move-out, use its own form, which calculates the \
         notes."
    ));

    let closed = task.records.closed_months();
    let months = closed
        .iter()
        .rev()
        .map(|it| (it.month.to_string(), it.month.to_string()));
    let kinds = [
        (
            "credit",
            tr!("Credit to the tenant"),
            (LineKind::Other, true),
        ),
        ("debit", tr!("Additional charge"), (LineKind::Other, false)),
        ("late-fee", tr!("Late fee"), (LineKind::LateFee, false)),
        ("write-off", tr!("Write-off"), (LineKind::WriteOff, true)),
    ];
    let choices = kinds
        .iter()
        .map(|it| (it.0.to_owned(), it.1.clone()))
        .collect();

    let inputs = [
        Input::new(
            "month",
            InputKind::Choice(months.collect()),
            tr!("Closed month"),
        )
        .value(closed.last().map(|it| it.month)),
        Input::new("kind", InputKind::Choice(choices), tr!("Type")),
        Input::new(
            "amount",
            InputKind::Number,
            tr!("Amount including VAT, CNY"),
        ),
        Input::new("reason", InputKind::Text, tr!("Reason")),
    ];

    task.finish(form, inputs, |form, task| {
        let (_, label, (kind, is_credit)) = form.required("kind", |typed| {
            kinds
                .iter()
                .find(|it| it.0 == typed)
                .cloned()
                .ok_or_else(|| tr!("Choose…"))
        })?;
        let month = form.required("month", moment::month)?;
        let amount = form.required("amount", yuan)?;
        let reason = form.required("reason", text)?;

        let mut request =
            NoteRequest::new(id, (kind, amount), &reason, sha256(&[reason.as_bytes()]));
        request.is_credit = is_credit;
        let closed = closed
            .iter()
            .find(|it| it.month == month)
            .ok_or_else(|| rejected(Rejection::MonthNotClosed))?;
        let notes = [request.note(closed, task.park).map_err(refusal_message)?];

        let mut plan = note::submit(&notes).map_err(refusal_message)?;
        plan.show(label, shown::amount(amount));
        plan.show(tr!("Closed month"), month);
        plan.show(tr!("Reason"), &request.reason);

        Ok(Submission {
            is_whole: true,
            ..in_terminal(plan, TerminalWork::Note(month, request))
        })
    })
}
