//! `wattle sign`: shows and signs what the office's pages have prepared.
//!
//! A request holds only a filled-in form. This program plans it again, so what it shows is what it
//! signs, whatever the page showed.

use std::collections::BTreeMap;
use std::io::{self, Write};

use clap::Args;
use serde::Serialize;
use tr::tr;
use wattle_client::Client;
use wattle_client::api::{ComparedMonth, PendingNote, Registry, WaitingRequest};
use wattle_formats::browser::UnconfirmedDeposit;
use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_formats::limits::ITEMS_MAX;
use wattle_formats::record::Record;
use wattle_formats::registration::Role;
use wattle_formats::rejection::Rejection;
use wattle_office::changes;
use wattle_office::entry::Form;
use wattle_office::entry::TerminalWork;
use wattle_office::entry::{Review, task};
use wattle_office::plan::derive::{self, Derived};
use wattle_office::plan::payout;
use wattle_office::plan::{Plan, note};
use wattle_office::review::{self, Effect, Impact, Reviewed};
use wattle_reports::checks::participant::ParticipantLabel;
use wattle_words::shown;
use wattle_words::text::printable;

use crate::shared::changes::replacement;
use crate::shared::changes::review::{Consent, Gate, derived, missing_key};
use crate::shared::client::accounts;
use crate::shared::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY};
use crate::shared::client::records::NodeRecords;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::doubts::Yes;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::{Output, short};
use crate::shared::terminal::question;

/// `wattle sign`.
#[derive(Debug, Default, Args)]
#[command(mut_arg("yes", |yes| yes.requires("items")))]
pub(crate) struct SignArgs {
    /// Numbers of the items to sign [default: ask about each, or list them without a terminal]
    #[arg(value_name = "ITEM")]
    items: Vec<u64>,
    /// Discard these items instead
    #[arg(long, requires = "items")]
    discard: bool,
    #[command(flatten)]
    yes: Yes,
    /// Of the item's deposits or credit notes, confirm only this entry from `wattle treasurer
    /// deposits list`; repeatable
    #[arg(
        long = "entry",
        value_name = "ENTRY",
        requires = "items",
        conflicts_with = "discard"
    )]
    entries: Vec<u64>,
    #[arg(skip)]
    only: Vec<u64>,
}

impl SignArgs {
    /// Asks only about these items.
    pub(crate) fn about(only: Vec<u64>) -> SignArgs {
        SignArgs {
            only,
            ..SignArgs::default()
        }
    }
}

/// Does an item's work with the command that is responsible for it.
type Runner = fn(TerminalWork, Consent, &Settings) -> Result<(), Failure>;

enum PendingApproval {
    Deposits(Vec<UnconfirmedDeposit>),
    /// The posted credit notes that only a browser vouches for.
    Credits(Vec<UnconfirmedDeposit>),
    Note(PendingNote),
    Request(WaitingRequest),
    /// Everything that follows from signed inputs.
    Derived(Vec<Derived>),
    /// A month whose bills or checks are unusual after changes in a browser.
    Changes(ComparedMonth),
}

/// An item as it is shown.
#[derive(Serialize)]
struct Item {
    item: u64,
    /// `deposits`, `credits`, `countersignature`, `derived`, `changes`, or the name of the form.
    kind: String,
    title: String,
    facts: Vec<(String, String)>,
    warnings: Vec<String>,
    /// The effect on the bills, if it was calculated.
    #[serde(skip_serializing_if = "Effect::is_empty")]
    effect: Effect,
    /// Why it cannot be signed.
    problem: Option<String>,
    /// `waiting`, `signed` or `discarded`.
    status: &'static str,
    #[serde(skip)]
    review: Review,
    #[serde(skip)]
    reviewed: Option<Reviewed>,
    /// The rule by which the ledger would reject it.
    #[serde(skip)]
    rejection: Option<Rejection>,
}

struct Signer<'a> {
    park: Park<'a>,
    key: SigningKey,
    client: Client,
    runner: Runner,
}

pub(crate) fn run(
    args: &SignArgs,
    settings: &Settings,
    runner: Runner,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let park = Park::open(settings)?;
    let key = park.first_key(&[TREASURER_KEY, REGISTRAR_KEY, TREASURER_KEY])?;
    let client = park.private_client(key.clone());
    let signer = Signer {
        park,
        key,
        client,
        runner,
    };
    let mut all = signer.waiting()?;
    if let Some(unknown) = args
        .items
        .iter()
        .find(|it| all.iter().all(|own| own.number() != **it))
    {
        return Err(Failure::usage(
            tr!("item {} is not waiting", unknown),
            "wattle sign",
        ));
    }
    all.retain(|it| args.items.is_empty() || args.items.contains(&it.number()));
    all.retain(|it| args.only.is_empty() || args.only.contains(&it.number()));
    if !args.entries.is_empty() {
        keep_entries(&mut all, &args.entries)?;
    }
    let is_listing = args.items.is_empty() && !question::is_possible(settings);
    let mut items = Vec::new();
    let mut failure = None;
    for waiting in all {
        // An item may build on the one that was just signed.
        let mut item = signer.review(&waiting, &signer.client.registry()?)?;
        if !is_listing {
            let mut text = Vec::new();
            item.write(&mut text)?;
            inform!("{}\n", String::from_utf8_lossy(&text).trim_end());
            // One item that cannot be signed must not hold up the others.
            if let Err(new) = signer.decide(&waiting, &mut item, args) {
                failure.replace(new).as_ref().map(Failure::report);
            }
        }
        items.push(item);
    }
    output.print(&items, |writer| {
        for item in &items {
            match item.status {
                _ if is_listing => item.write(writer)?,
                "signed" => writeln!(writer, "{}", tr!("Item {} is signed.", item.item))?,
                "discarded" => writeln!(writer, "{}", tr!("Item {} is discarded.", item.item))?,
                _ => writeln!(writer, "{}", tr!("Item {} is still waiting.", item.item))?,
            }
        }
        if items.is_empty() {
            writeln!(writer, "{}", tr!("Nothing is waiting for a signature."))
        } else if is_listing {
            writeln!(
                writer,
                "{}",
                tr!("To sign an item, run: {}", "wattle sign ITEM")
            )
        } else {
            Ok(())
        }
    })?;
    failure.map_or(Ok(()), Err)
}

/// Reduces the items to some of their deposits and credit notes.
fn keep_entries(all: &mut Vec<PendingApproval>, entries: &[u64]) -> Result<(), Failure> {
    let mut kept = Vec::new();
    all.retain_mut(|pending| match pending {
        PendingApproval::Deposits(credits) | PendingApproval::Credits(credits) => {
            credits.retain(|credit| entries.contains(&credit.entry));
            kept.extend_from_slice(credits);
            !credits.is_empty()
        }
        _ => true,
    });
    accounts::select_deposits(kept, entries).map(drop)
}

impl PendingApproval {
    /// Deposits have the number of the newest, so that a number never covers a later one.
    fn number(&self) -> u64 {
        match self {
            PendingApproval::Deposits(all) | PendingApproval::Credits(all) => {
                all.iter().map(|it| it.entry).max().unwrap_or(0)
            }
            PendingApproval::Note(note) => note.event,
            PendingApproval::Request(request) => request.entry,
            PendingApproval::Changes(month) => month.newest_entry(),
            // The genesis is entry 0, so no other item has this number.
            PendingApproval::Derived(_) => 0,
        }
    }
}

impl Signer<'_> {
    /// Deposits come first, because a payout may depend on them.
    fn waiting(&self) -> Result<Vec<PendingApproval>, Failure> {
        let deposits = Some(accounts::unconfirmed(&self.client)?).filter(|it| !it.is_empty());
        let notes = self.client.billing(None)?.pending_notes;
        let mut credits = accounts::unconfirmed_notes(&self.client)?;
        credits.retain(|it| notes.iter().all(|pending| pending.event != it.entry));
        let credits = Some(credits).filter(|it| !it.is_empty());
        let requests = self
            .client
            .requests()?
            .requests
            .into_iter()
            .map(PendingApproval::Request);
        let registry = self.client.registry()?;
        let derived = derived::before_approval(&self.park, &registry, &self.key)?;
        let derived = Some(derived)
            .filter(|it| !it.is_empty())
            .map(PendingApproval::Derived);
        let others = deposits.map(PendingApproval::Deposits).into_iter();
        let others = others
            .chain(credits.map(PendingApproval::Credits))
            .chain(derived);
        let changed = self.client.changes(None)?.months;
        Ok(others
            .chain(changed.into_iter().map(PendingApproval::Changes))
            .chain(notes.into_iter().map(PendingApproval::Note))
            .chain(requests)
            .collect())
    }

    fn review(&self, pending: &PendingApproval, registry: &Registry) -> Result<Item, Failure> {
        let whose = |id| ParticipantLabel::of(registry, id).to_string();
        let office = self.park.office(registry);
        let records = NodeRecords::of_keys(&self.park, registry, Some(&self.key), BTreeMap::new());
        let records = records.with_trial_from(Some(Impact::Routine));
        let mut reviewed = None;
        let mut rejection = None;
        let (kind, title, review) = match pending {
            PendingApproval::Deposits(all) | PendingApproval::Credits(all) => {
                let facts = all.iter().map(|entry| {
                    let mut text = format!("{} · {}", shown::amount(entry.amount), entry.reference);
                    if entry.traded {
                        text += &format!(" · {}", tr!("used for orders"));
                    }
                    (whose(entry.participant), text)
                });
                let review = Ok(Review {
                    facts: facts.collect(),
                    ..Review::default()
                });
                let (kind, title) = match pending {
                    PendingApproval::Credits(_) => {
                        ("credits", tr!("Credit notes that a browser signed"))
                    }
                    _ => (
                        "deposits",
                        tr!("Deposits to compare with the bank statement"),
                    ),
                };
                (kind, title, review)
            }
            PendingApproval::Changes(month) => {
                let facts = changes::dismiss(month, office).preview;
                let title = changes::item_title(month);
                (
                    "changes",
                    title,
                    Ok(Review {
                        facts,
                        ..Review::default()
                    }),
                )
            }
            PendingApproval::Derived(all) => {
                let own =
                    records.run(|records| review::review(derive::plan(all), office, records))??;
                let facts = all
                    .iter()
                    .map(|it| (tr!("To be recorded"), it.text.clone()))
                    .collect();
                rejection = own.obstacle().and_then(|it| it.rule);
                let review = match own.obstacle() {
                    Some(obstacle) => Err(obstacle.what.clone()),
                    None => Ok(Review {
                        facts,
                        ..Review::default()
                    }),
                };
                reviewed = Some(own);
                (
                    "derived",
                    tr!("Changes that follow from signed inputs"),
                    review,
                )
            }
            PendingApproval::Note(PendingNote { event, note, .. }) => {
                let text = format!(
                    "{} · {} · {}",
                    note.month,
                    shown::amount(note.total()),
                    note.reason
                );
                let plan = Plan::of(note::countersignatures(&[*event]));
                let own = records
                    .with_trial_from(None)
                    .run(|records| review::review(plan, office, records))??;
                let facts = [&[(whose(note.participant), text)], own.preview()].concat();
                let review = Ok(Review {
                    facts,
                    doubts: own.doubts().to_vec(),
                    ..Review::default()
                });
                reviewed = Some(own);
                ("countersignature", tr!("Note to countersign"), review)
            }
            PendingApproval::Request(WaitingRequest { request, key, .. }) => {
                let checked = records.run(|records| task::check_request(request, office, records));
                let form = match checked {
                    Ok(mut checked) => {
                        (reviewed, rejection) = (checked.take_reviewed(), checked.rejection());
                        checked.form
                    }
                    // A correction that cannot be calculated must not hide the other items.
                    Err(Failure::Described(told))
                        if matches!(told.exit, Exit::Usage | Exit::Refused) =>
                    {
                        Form {
                            title: request.form.clone(),
                            review: Some(Err(told.chain.join(": "))),
                            ..Form::default()
                        }
                    }
                    Err(failure) => return Err(failure),
                };
                let parts = [form.title, form.subject, tr!("prepared by {}", short(key))];
                let title =
                    Vec::from_iter(parts.into_iter().filter(|it| !it.is_empty())).join(" · ");
                (
                    &request.form[..],
                    title,
                    form.review.expect("a reopened form has a review"),
                )
            }
        };
        let problem = review.as_ref().err().cloned();
        let review = review.unwrap_or_default();
        Ok(Item {
            item: pending.number(),
            kind: kind.to_owned(),
            title,
            facts: review.facts.clone(),
            warnings: review
                .doubts
                .iter()
                .map(|doubt| &doubt.text)
                .chain(&review.notes)
                .cloned()
                .collect(),
            effect: reviewed
                .as_ref()
                .map(|it| it.effect().clone())
                .unwrap_or_default(),
            problem,
            status: "waiting",
            review,
            reviewed,
            rejection,
        })
    }

    fn decide(
        &self,
        pending: &PendingApproval,
        item: &mut Item,
        args: &SignArgs,
    ) -> Result<(), Failure> {
        let settings = self.park.settings;
        let signs = if args.items.is_empty() {
            match question::answer(settings, &tr!("Sign (y), discard (d) or leave it (Enter)?"))
                .as_deref()
            {
                Some("y" | "Y" | "yes" | "是") => true,
                Some("d" | "D") => false,
                _ => return Ok(()),
            }
        } else {
            !args.discard
        };
        if signs && !matches!(pending, PendingApproval::Changes(_)) {
            // Whoever answers the question has seen the item's doubts.
            if !args.items.is_empty() {
                args.yes.check(&item.review.doubts)?;
            }
            self.sign(pending, item, args.yes)?;
        }
        match pending {
            PendingApproval::Request(request) => {
                self.park
                    .submit_plain(&self.key, Record::of_decision(request.entry, signs))?
                    .check()?;
            }
            PendingApproval::Changes(month) => self.dismiss(month)?,
            _ if signs => {}
            PendingApproval::Note(note) => {
                self.park
                    .submit_plain(&self.key, note::cancel(note.event))?
                    .check()?;
            }
            PendingApproval::Derived(_) => {
                return Err(Failure::usage(
                    tr!("these changes follow from other inputs, and cannot be discarded"),
                    tr!("correct the tariff, utility bill or reading that they follow from"),
                ));
            }
            PendingApproval::Credits(_) => {
                return Err(Failure::usage(
                    tr!("these notes are posted; reverse a wrong one, and then confirm them all"),
                    "wattle billing note list",
                ));
            }
            PendingApproval::Deposits(_) => {
                let what = tr!("deposits are reversed one at a time");
                return Err(Failure::usage(
                    what,
                    "wattle treasurer deposits reverse ENTRY",
                ));
            }
        }
        item.status = if signs { "signed" } else { "discarded" };
        Ok(())
    }

    /// Confirms deposits or credit notes with the treasurer's key, so that they can be paid out.
    fn confirm_credits(&self, credits: &[UnconfirmedDeposit]) -> Result<(), Failure> {
        let key = self.park.key(TREASURER_KEY)?;
        for part in credits.chunks(ITEMS_MAX) {
            let action = Action::ConfirmDeposits(part.iter().map(UnconfirmedDeposit::id).collect());
            let recorded = self.park.submit_plain(&key, action)?;
            recorded.check()?;

            let done = tr!(
                "confirmed deposits of {}",
                shown::amount(payout::total(part))
            );
            inform!("{}: {done}", recorded.staged_text());
        }
        Ok(())
    }

    fn dismiss(&self, month: &ComparedMonth) -> Result<(), Failure> {
        if self.park.role_of(&self.key.public())? != Role::Treasurer {
            let what = tr!("only the treasurer can dismiss this item");
            return Err(missing_key(what, TREASURER_KEY));
        }

        let registry = self.client.registry()?;
        for action in changes::dismiss(month, self.park.office(&registry)).actions {
            self.park.submit_plain(&self.key, action)?.check()?;
        }
        Ok(())
    }

    fn sign(&self, pending: &PendingApproval, item: &Item, yes: Yes) -> Result<(), Failure> {
        if let Some(problem) = &item.problem {
            let remedy = tr!(
                "prepare it again on the page, and run: wattle sign {} --discard",
                item.item
            );
            let exit = item.rejection.map_or(Exit::Usage, |_| Exit::Refused);
            return Err(Failure::new(exit, problem, remedy));
        }
        if let Some(work) = item.review.terminal_work.clone() {
            return (self.runner)(work, Consent::new(yes, false), self.park.settings);
        }

        let registry = self.client.registry()?;
        match pending {
            PendingApproval::Deposits(credits) | PendingApproval::Credits(credits) => {
                return self.confirm_credits(credits);
            }
            PendingApproval::Note(note) => {
                let key = self.park.key(REGISTRAR_KEY)?;
                return replacement::countersign(&[note.event], &key, &self.park, &registry);
            }
            _ => {}
        }

        // The item was shown, and its doubts were answered.
        let mut output = Output::new(false, io::sink());
        let reviewed = item
            .reviewed
            .as_ref()
            .expect("an item without a problem is reviewed");
        output.doubts = reviewed.doubts().to_vec();
        let gate = Gate::follow_up(&self.park, &registry, None);
        let confirmed = gate
            .confirm_reviewed(reviewed, &mut output)?
            .unwrap_or_default();
        replacement::sign_as_offices(&confirmed, &self.park, &registry)
    }
}

impl Item {
    fn write(&self, writer: &mut dyn Write) -> io::Result<()> {
        writeln!(
            writer,
            "{}: {}",
            tr!("Item {}", self.item),
            printable(&self.title)
        )?;
        for (label, value) in &self.facts {
            writeln!(writer, "  {}: {}", printable(label), printable(value))?;
        }
        let effect = self.effect.rows();
        if !effect.is_empty() {
            writeln!(writer, "  {}", Effect::heading())?;
        }
        for (label, value) in &effect {
            writeln!(writer, "    {}: {}", printable(label), printable(value))?;
        }
        for text in self.warnings.iter().chain(&self.problem) {
            writeln!(writer, "  {}", tr!("warning: {}", printable(text)))?;
        }
        writeln!(writer)
    }
}
