//! A copy of a park on which unsigned actions are performed.

use std::borrow::Cow;

use wattle_client::api::{Extent, Registry};
use wattle_formats::books::{Books, Reconciliation, ResaleLimit};
use wattle_formats::codec::{self, CodecError};
use wattle_formats::event::Action;
use wattle_formats::keys::PublicKey;
use wattle_formats::record::PlantRating;
use wattle_formats::registration::Role;
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, Timestamp};
use wattle_state::State;
use wattle_state::billing::{MonthDraft, Rehearsal};
use wattle_state::ledger::Ledger;

use super::{LedgerRecords, LogInputs, reconcile_drafts, registry_of};
use crate::Park;

/// The books have no use for the author of an action that nobody has signed.
const NOBODY: PublicKey = PublicKey([0; 32]);
const BOOKS_BYTES_MAX: usize = 1 << 30;

/// What a month's checks and its shared losses depend on, besides the ledger's state.
#[derive(Debug, Clone)]
pub struct ParkBooks {
    /// The books of the closed months.
    pub books: Books,
    /// The office's limit on resale prices.
    pub limit: ResaleLimit,
}

impl ParkBooks {
    /// Whether they can change a draft's amounts, which only shared losses let them do.
    pub fn are_needed(registry: &Registry) -> bool {
        let mut rules = registry.capacity.iter().flat_map(|it| &it.sharing_rules);
        rules.any(|rule| rule.shares_losses)
    }

    /// The form in which a node serves them.
    pub fn encode(&self) -> Vec<u8> {
        codec::encode(&(self.limit.markup_bp, &self.books))
    }

    /// Reads that form.
    ///
    /// # Errors
    /// If the bytes are not such books.
    pub fn decode(bytes: &[u8]) -> Result<ParkBooks, CodecError> {
        let (markup_bp, books) = codec::decode_within::<_, BOOKS_BYTES_MAX>(bytes)?;
        let limit = ResaleLimit::new(markup_bp, true);
        Ok(ParkBooks { books, limit })
    }
}

/// A ledger, its registry and its books, after the same unsigned actions.
#[derive(Clone)]
pub struct Rehearsed<'a> {
    rehearsal: Rehearsal,
    original: Park<'a>,
    registry: Cow<'a, Registry>,
    books: Cow<'a, Books>,
    limit: ResaleLimit,
    /// The actions that were performed.
    pub(super) actions: Vec<Action>,
}

impl<'a> Rehearsed<'a> {
    /// Without `books`, it knows nothing about closed months but their public records.
    pub fn new(ledger: &Ledger, park: Park<'a>, books: Option<&'a ParkBooks>) -> Self {
        let of_registry = || Cow::Owned(books_of(park.registry));
        let known = books.map_or_else(of_registry, |it| Cow::Borrowed(&it.books));
        let limit = books.map_or(ResaleLimit::default(), |it| it.limit);
        Rehearsed::on(ledger, park, known, limit)
    }

    pub(super) fn on(
        ledger: &Ledger,
        park: Park<'a>,
        books: Cow<'a, Books>,
        limit: ResaleLimit,
    ) -> Self {
        Rehearsed {
            rehearsal: Rehearsal::new(ledger.clone()),
            original: park,
            registry: Cow::Borrowed(park.registry),
            books,
            limit,
            actions: Vec::new(),
        }
    }

    /// The park as it then is.
    pub fn park(&self) -> Park<'_> {
        Park {
            registry: &self.registry,
            ..self.original
        }
    }

    /// Its state.
    pub fn state(&self) -> &State {
        self.rehearsal.state()
    }

    /// Its books.
    pub fn books(&self) -> &Books {
        &self.books
    }

    /// Reconciles drafts of its state, and checks their bills.
    pub fn reconcile(&self, drafts: &[MonthDraft]) -> Vec<Reconciliation> {
        let mut all = reconcile_drafts(&self.books, (self.state(), self.park()), drafts);
        all.iter_mut().for_each(|it| it.apply_limit(self.limit));
        all
    }

    pub(super) fn limit(&self) -> ResaleLimit {
        self.limit
    }

    pub(super) fn records(&self) -> LedgerRecords<'_> {
        LedgerRecords::new(self.rehearsal.ledger(), self.park(), LogInputs::none())
    }

    /// Lets a month end, as if nothing were signed until then.
    pub(super) fn run_past(&mut self, last: DeliveryInterval) {
        let end = last.plus(DeliveryInterval::PER_DAY);
        self.rehearsal.run_until(end.start());
    }

    /// Performs steps as the ledger would at `now`, up to the first that it rejects.
    pub(super) fn submit(
        &mut self,
        steps: &[(Role, &Action)],
        now: Timestamp,
    ) -> Option<(usize, Rejection)> {
        let known = self.actions.len();
        let rejection = steps
            .iter()
            .enumerate()
            .find_map(|(index, (role, action))| {
                let result = self.rehearsal.submit(*role, (*action).clone(), now);
                self.actions
                    .extend(result.is_ok().then(|| (*action).clone()));
                Some((index, result.err()?))
            });

        let new = &self.actions[known..];
        for record in new.iter().filter(|it| matches!(it, Action::Record(_))) {
            self.books.to_mut().read_action(NOBODY, record);
        }
        if !new.is_empty() {
            self.registry = Cow::Owned(Registry {
                log: self.registry.log,
                display_name: self.registry.display_name.clone(),
                ..registry_after(self.rehearsal.ledger(), new, &self.registry)
            });
        }
        rejection
    }

    /// Performs the registrar's actions, except those that the ledger rejects. Returns whether it
    /// has accepted any.
    pub(super) fn perform<'b>(&mut self, actions: impl IntoIterator<Item = &'b Action>) -> bool {
        let known = self.actions.len();
        let steps = Vec::from_iter(actions.into_iter().map(|action| (Role::Registrar, action)));
        let mut rest = &steps[..];
        while let Some((index, _)) = self.submit(rest, Timestamp(0)) {
            rest = &rest[index + 1..];
        }
        self.actions.len() > known
    }
}

/// The registry of a ledger on which some actions were rehearsed. A state keeps no records.
pub(crate) fn registry_after(ledger: &Ledger, actions: &[Action], before: &Registry) -> Registry {
    let mut registry = registry_of(ledger, [].into_iter(), Extent::default());
    registry.copy_records(before);
    for action in actions {
        if let Action::Record(record) = action {
            registry.add_record(record);
        }
    }
    registry
}

/// Books without any closed month, which know only the records in a registry.
pub(crate) fn books_of(registry: &Registry) -> Books {
    let mut books = Books::default();
    books.read_derived(registry.derived_entries());
    books.read_shared_energy(registry.shared_energy().iter().copied());
    books.read_loss_balances(registry.loss_balances().iter().copied());
    books.read_utility_lines(registry.utility_lines().iter().cloned());

    let ratings = registry.capacity.iter().flat_map(|it| &it.plant_ratings);
    for &(point, watts) in ratings {
        // The books keep neither the author nor the reason of a rating.
        let rating = PlantRating::new(point, watts, "corrected".to_owned());
        books.read_action(NOBODY, &rating.action());
    }
    books
}
