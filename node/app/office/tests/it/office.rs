//! A default park and its office. Plans take the same path as on a node's pages.
//!
//! Energy costs 0.80 CNY/kWh. The mill uses 1,000 kWh a day behind a ratio of 10, and the shop
//! 100 kWh. All meters are read by hand.

mod founding;
mod month_end;
mod view;

use std::cell::OnceCell;
use std::sync::{LazyLock, Mutex};

use wattle_client::api::{ClosedMonth, Draft, Extent, RegisteredTariff, Registry, WaitingRequest};
use wattle_defaults::park::{TARIFF, UTC_OFFSET_MINUTES};
use wattle_formats::bill::Note;
use wattle_formats::books::{Books, Reconciliation};
use wattle_formats::browser::{BrowserGrant, PriceRange, browser_key_message};
use wattle_formats::derived::{BillingFact, Fact};
use wattle_formats::edition::EDITIONS;
use wattle_formats::entry::Entry;
use wattle_formats::event::Action;
use wattle_formats::export::IndexedEntry;
use wattle_formats::hash::Hash;
use wattle_formats::keys::SigningKey;
use wattle_formats::record::{Audience, Record, Request};
use wattle_formats::registration::{MeterId, ParticipantId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::tariff::Tariff;
use wattle_market::units::{Money, Price};
use wattle_office::checklist::Month;
use wattle_office::entry::{self, CheckedForm, task};
use wattle_office::plan::Doubt;
use wattle_office::plan::DoubtKind;
use wattle_office::plan::correction::{Archive, Correction, EarlierCorrections, Pricing, in_force};
use wattle_office::plan::prices::Prices;
use wattle_office::plan::{
    DoubtCode, Plan, Refusal, approval, derive, note, shared_energy, tenants,
};
use wattle_office::records::{
    ChangeLog, LedgerRecords, LogInputs, Notices, ParkBooks, Proposal, Rehearsed, reconcile_drafts,
    reconcile_unapproved, registry_of, status_of,
};
use wattle_office::review::Confirmed;
use wattle_office::review::{Reviewed, review};
use wattle_office::upload::{Kind, Parsed, readings};
use wattle_office::{Fields, Park, Records};
use wattle_reports::account::Customer;
use wattle_reports::checks::{draft, reconciliation};
use wattle_reports::closing::Closing;
use wattle_reports::invoice::Bill;
use wattle_reports::offline::LoggedAccounts;
use wattle_state::State;
use wattle_state::billing::{MonthDraft, Rehearsal};
use wattle_state::ledger::Ledger;
use wattle_testkit::Driver;
use wattle_words::document::Document;
use wattle_words::{amount, shown};

pub(crate) const MILL: ParticipantId = ParticipantId(1);
pub(crate) const SHOP: ParticipantId = ParticipantId(2);
pub(crate) const MILL_METER: MeterId = MeterId(2);
pub(crate) const SHOP_METER: MeterId = MeterId(3);

const BROWSER: u8 = 20;
pub(crate) const TENANTS: &str = "\
participant,building,connection,meter,asset,register,ratio,mode,profile,bank account
park-operator,,2MW,main-import,MAIN,0kWh,100,periodic,flat,
mill,1,600kW,load,MILL,1000kWh,10,periodic,flat,1001
shop,2,100kW,load,SHOP,0kWh,1,periodic,flat,2001
";

#[derive(Clone)]
pub(crate) struct Office {
    driver: Driver,
    /// What a node's index and cache would hold.
    records: Vec<Record>,
    waiting: Vec<Request>,
    locks: Vec<(LocalMonth, Ledger)>,
    /// The books, and the number of entries that they have read.
    books: (Books, usize),
    changes: ChangeLog,
    /// Whether an office browser signs all that it may.
    pub(crate) uses_browser: bool,
}

/// What the office sees at one moment.
pub(crate) struct OfficeView<'a> {
    office: &'a Office,
    registry: Registry,
    closed: Vec<ClosedMonth>,
    notes: Vec<(Option<u64>, Note)>,
    pub(crate) customers: Vec<Customer>,
    books: Books,
    draft: OnceCell<Draft>,
}

fn key(seed: u8) -> SigningKey {
    SigningKey::from_seed(&[seed; 32])
}

/// The interval that starts at a park time, such as `2026-11-01` or `2026-11-01T10:00`.
pub(crate) fn at(text: &str) -> DeliveryInterval {
    let time: jiff::civil::DateTime = text.parse().unwrap();
    let local = time.duration_since(jiff::civil::date(1970, 1, 1).into());
    let millis = local.as_millis() - i128::from(UTC_OFFSET_MINUTES) * 60_000;
    DeliveryInterval::containing(Timestamp(millis.try_into().unwrap()))
}

pub(crate) fn month(text: &str) -> LocalMonth {
    text.parse().unwrap()
}

pub(crate) fn yuan(text: &str) -> Money {
    amount::money(text).unwrap()
}

pub(crate) fn price(text: &str) -> Price {
    amount::price(text).unwrap()
}

pub(crate) fn uniform(text: &str) -> Prices {
    Prices::Tariff(TARIFF, Tariff::uniform(price(text)))
}

pub(crate) fn submitted(query: &str) -> Fields {
    Fields::decode(query.as_bytes()).with("step", "review")
}

impl Office {
    /// The park on December 2. October is closed with bills of 24,800 and 2,480 CNY, and nothing is
    /// entered for November yet.
    pub(crate) fn before_readings() -> Office {
        static PARK: LazyLock<Mutex<Office>> = LazyLock::new(|| {
            let mut office = Office::before_october(EDITIONS.newest());
            office.advance("2026-11-02");
            office.sign(&office.desk().sheet("2026-11-01", [341, 4_100, 3_100]));
            office.enter_utility_bill("2026-10", "imported=34100&amount=26000");
            office.close("2026-10");
            office.advance("2026-12-02");
            Mutex::new(office)
        });
        PARK.lock().unwrap().clone()
    }

    /// The same with November's readings, whose drafts are 24,000 and 2,400 CNY.
    pub(crate) fn new() -> Office {
        static PARK: LazyLock<Mutex<Office>> = LazyLock::new(|| {
            let mut office = Office::before_readings();
            office.sign(&office.desk().sheet("2026-12-01", [671, 7_100, 6_100]));
            Mutex::new(office)
        });
        PARK.lock().unwrap().clone()
    }

    /// The park just before October.
    pub(crate) fn before_october(edition: u32) -> Office {
        let mut office = Office::empty(at("2026-10-01"), edition);
        office.submit(uniform("0.80").action(at("2026-10-01")));

        let list = Parsed::of(
            Kind::Tenants,
            format!("\n{TENANTS}").as_bytes(),
            UTC_OFFSET_MINUTES,
            None,
        );
        let desk = office.desk();
        let fields = task::list_fields(&list.rows, desk.park()).with("from", "2026-10-01T00:00");
        let list = accepted(task::check(&fields, desk.park(), &mut desk.records()).unwrap());
        office.sign(&list);
        office
    }

    pub(crate) fn advance(&mut self, time: &str) {
        self.driver.skip_to(at(time).start());
    }

    /// The same without an outage, so that all of the time counts as running time.
    pub(crate) fn run_until(&mut self, time: &str) {
        while self.driver.now < at(time).start() {
            self.driver.jump_to(self.driver.now.plus_millis(3_600_000));
        }
    }

    /// Signs an action as its office, and returns its entry.
    pub(crate) fn submit(&mut self, action: Action) -> u64 {
        if self.uses_browser && self.permits(&action) {
            return self.submit_with(BROWSER, action);
        }
        self.submit_with(
            1 + u8::from(task::signer(&action) == Role::Treasurer),
            action,
        )
    }

    /// Grants or renews an office browser's key, and signs with it from now on.
    pub(crate) fn use_browser(&mut self) {
        let prices = PriceRange {
            lowest: price("0.30"),
            highest: price("1.50"),
        };
        let key = key(BROWSER);
        let message = browser_key_message(&self.registry().park, &key.public(), None);
        let registrar = wattle_defaults::browser::registrar(prices, self.driver.now);
        let treasurer = wattle_defaults::browser::treasurer(prices, self.driver.now);
        for (seed, terms) in [(1, registrar), (2, treasurer)] {
            let grant = BrowserGrant {
                key: key.public(),
                participant: None,
                label: "desk".to_owned(),
                terms,
                proof: key.sign(&message),
            };
            self.submit_with(seed, Action::GrantBrowserKey(Box::new(grant)));
        }
        self.uses_browser = true;
    }

    /// Signs an action as a tenant, who gets a key if it has none.
    pub(crate) fn submit_as(&mut self, tenant: ParticipantId, action: Action) -> u64 {
        let seed = 100 + tenant.0 as u8;
        let key = key(seed).public();
        let role = Role::Tenant(tenant);
        if !self.driver.ledger.state().registry.keys().contains(&key) {
            self.submit(Action::AddKey { key, role });
        }
        self.submit_with(seed, action)
    }

    /// What the ledger would say to an action of its office.
    pub(crate) fn rehearse(&self, action: &Action) -> Result<(), Rejection> {
        self.at_counter(|_, records| records.rehearse(task::signer(action), action))
    }

    pub(crate) fn submit_with(&mut self, seed: u8, action: Action) -> u64 {
        let outcome = self.driver.submit(&key(seed), action.clone()).unwrap();
        assert!(
            outcome.outcome.iter().all(|it| *it == 0),
            "{action:?}: {outcome:?}"
        );
        let entry = Entry::decode(&self.driver.leaves[outcome.leaf as usize]).unwrap();
        self.changes.read(outcome.leaf, &entry, &self.driver.ledger);
        match action {
            Action::Record(record) => {
                self.waiting.extend(record.request());
                self.records.push(record);
            }
            Action::ApproveMonth { month } => self.locks.push((month, self.driver.ledger.clone())),
            _ => {}
        }
        outcome.leaf
    }

    /// Signs a plan, and then whatever the ledger shows to be missing, as an approval does.
    pub(crate) fn sign(&mut self, reviewed: &Reviewed) {
        self.sign_alone(reviewed);
        self.derive();
    }

    /// Signs what follows from the signed inputs.
    pub(crate) fn derive(&mut self) {
        let reviewed = self.at_counter(|park, records| {
            review(derive::plan(&derive::due(park, records)), park, records).unwrap()
        });
        assert_eq!(reviewed.doubts(), []);
        self.sign_alone(&reviewed);
    }

    /// Works on the ledger's state alone, which is much quicker than [`Office::desk`].
    pub(crate) fn at_counter<T>(
        &self,
        work: impl FnOnce(Park<'_>, &mut LedgerRecords<'_>) -> T,
    ) -> T {
        let ledger = &self.driver.ledger;
        let registry = &self.registry();
        let now = DeliveryInterval::containing(self.driver.now);
        let park = Park {
            genesis: ledger.genesis(),
            registry,
            now,
        };
        work(
            park,
            &mut LedgerRecords::new(ledger, park, LogInputs::none()),
        )
    }

    fn registry(&self) -> Registry {
        let public = self
            .records
            .iter()
            .filter(|it| it.audience == Audience::Everyone);
        registry_of(&self.driver.ledger, public, Extent::default())
    }

    pub(crate) fn ledger(&self) -> &Ledger {
        &self.driver.ledger
    }

    /// The months on which a regulator gets a verdict from an export.
    pub(crate) fn verdict(&self) -> Vec<Reconciliation> {
        let Driver { node, leaves, .. } = &self.driver;
        let leaves = &leaves[..self.driver.seals.last().unwrap().size as usize];
        let genesis = self.ledger().genesis();
        let folder = tempfile::tempdir().unwrap();
        for (path, bytes) in node.export(genesis, leaves, self.driver.now.0 / 1_000) {
            let path = folder.path().join(path);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, bytes).unwrap();
        }

        let export = wattle_verify::directory::Directory::new(folder.path());
        let report = wattle_verify::verify(&export, &genesis.policy(), &mut |_| {});
        assert!(report.is_ok(), "{:?}", report.claims);
        let summary = report.summary;
        let mut months = summary.reconcile(&wattle_defaults::published::table_month);
        if let Some((ledger, overdue)) = summary.overdue() {
            months.extend(reconcile_unapproved(ledger, &summary.months.books, overdue));
        }
        months
    }

    pub(crate) fn state(&self) -> &State {
        self.driver.ledger.state()
    }

    pub(crate) fn entries(&self) -> impl Iterator<Item = Entry> {
        self.driver
            .leaves
            .iter()
            .map(|it| Entry::decode(it).unwrap())
    }

    fn update_books(&mut self) {
        let (books, read) = &mut self.books;
        for leaf in &self.driver.leaves[*read..] {
            books.read_entry(&Entry::decode(leaf).unwrap());
        }
        *read = self.driver.leaves.len();
    }

    /// The reconciliations of all closed months.
    pub(crate) fn closed_months(&mut self) -> Vec<Reconciliation> {
        self.update_books();
        reconciliation::closed(&self.books.0, self.state(), |_| true)
    }

    /// The oldest open month, and its reconciliation.
    pub(crate) fn oldest_draft(&mut self) -> (MonthDraft, Reconciliation) {
        self.update_books();
        let ledger = &self.driver.ledger;
        let month = ledger.state().oldest_open_month().unwrap();
        let mut drafts = Rehearsal::new(ledger.clone()).draft_through(month).months;
        let mut reconciled = self
            .at_counter(|park, _| reconcile_drafts(&self.books.0, (ledger.state(), park), &drafts));
        (drafts.remove(0), reconciled.remove(0))
    }

    /// Signs the shared energy of the oldest open month, as its approval does. Returns the remarks
    /// on what could not be measured.
    pub(crate) fn share(&mut self) -> Vec<String> {
        self.sign_share().1
    }

    /// The same, returning the number of actions that it took.
    pub(crate) fn share_again(&mut self) -> usize {
        self.sign_share().0
    }

    /// Signs what an approval signs first, after which the ledger must bill what was proposed.
    fn sign_share(&mut self) -> (usize, Vec<String>) {
        let desk = self.desk();
        let (proposed, reconciled) = desk.proposal();
        let park = desk.park();
        let records = desk.records();
        let due = approval::due(&proposed, reconciled.first(), park, &records);
        let reviewed =
            self.at_counter(|park, records| review(derive::plan(&due), park, records).unwrap());
        assert_eq!(reviewed.doubts(), []);
        let oldest = &proposed.months[0];
        let measured = shared_energy::measure(oldest, &reconciled[0], park);
        let own = |id| {
            month_end::drafts(
                &desk.customers,
                oldest.status.month,
                &proposed.of_participant(id),
                park,
            )
        };
        let tenants = Vec::from_iter(desk.customers.iter().flat_map(|it| own(it.id)));

        self.sign_alone(&reviewed);
        let signed = self.state().clone().into_draft_through(oldest.status.month);
        let billed = &signed.months.last().unwrap().bills;
        assert!(
            billed.values().eq(oldest.bills.iter().map(|it| &it.bill)),
            "{billed:?}"
        );
        for bill in tenants {
            assert_eq!(bill.total, i128::from(billed[&bill.participant].total.0));
        }
        (
            reviewed.actions().len(),
            measured.map(|it| it.1).unwrap_or_default(),
        )
    }

    /// The codes of the warnings that stop the approval of the oldest open month.
    pub(crate) fn approval_stops(&mut self) -> Vec<String> {
        let (month, _) = self.oldest_draft();
        let drafted = Rehearsal::new(self.driver.ledger.clone()).draft_through(month.month);
        let draft = &draft::review(self.state(), &drafted, Extent::default()).months[0];
        let review = approval::Review {
            reconciliation: None,
            edition: 8,
        };
        let unsigned = approval::Unsigned::default();
        let all = self.at_counter(|park, _| approval::problems(draft, review, unsigned, park));
        Vec::from_iter(
            all.into_iter()
                .filter(|it| it.kind != DoubtKind::Note)
                .map(|it| it.key),
        )
    }

    /// Signs a plan, and countersigns its notes.
    pub(crate) fn sign_alone(&mut self, reviewed: &Reviewed) {
        let mut notes = Vec::new();
        for action in reviewed.actions() {
            let entry = self.submit(action.clone());
            notes.extend(matches!(action, Action::IssueNote(_)).then_some(entry));
        }
        note::countersignatures(&notes).for_each(|it| _ = self.submit(it));
    }

    /// Whether the office browser may sign an action.
    pub(crate) fn permits(&self, action: &Action) -> bool {
        let browser = self.state().browsers.get(&key(BROWSER).public());
        browser.is_some_and(|it| self.state().permits(it, action))
    }

    /// Signs the requests among some signed actions, as `wattle sign` does.
    pub(crate) fn sign_requests(&mut self, actions: &[Action]) {
        for action in actions {
            if let Action::Record(record) = action
                && let Some(request) = record.request()
            {
                let desk = self.desk();
                let records = &mut desk.records_with_drafts();
                let reviewed = accepted(task::check_request(&request, desk.park(), records));
                self.sign(&reviewed);
                self.waiting.retain(|it| *it != request);
            }
        }
    }

    /// Submits a task's form, and signs it.
    pub(crate) fn enter(&mut self, query: &str) {
        self.sign(&self.desk().task(query));
    }

    pub(crate) fn enter_utility_bill(&mut self, month: &str, query: &str) {
        self.sign(&self.desk().utility_bill(month, query));
    }

    /// Records the inputs of a correction, and signs its review.
    pub(crate) fn correct(&mut self, correction: &Correction) -> Reviewed {
        let (records, reviewed) = self.desk().correction(correction);
        records.into_iter().for_each(|it| _ = self.submit(it));
        self.sign(&reviewed);
        reviewed
    }

    /// Imports a tenant list on the page, with further fields, and signs it.
    pub(crate) fn import_list(&mut self, file: &str, query: &str) -> Reviewed {
        let reviewed = accepted(self.desk().list(file, query));
        self.sign(&reviewed);
        reviewed
    }

    /// Uploads a reading sheet, replaces what differs, and signs whatever then waits.
    pub(crate) fn replace_readings(&mut self, file: &str) {
        let desk = self.desk();
        let reviewed = desk.review(plan_with_answers(
            file,
            &["checked", "reason"],
            desk.park(),
            &mut desk.records(),
        ));
        self.sign(&reviewed);
        self.sign_requests(reviewed.actions());
    }

    /// Approves a month, and waits until it is closed.
    pub(crate) fn close(&mut self, name: &str) {
        self.sign_share();
        self.sign(&self.desk().approval(name));
        self.driver
            .skip_to(self.driver.now.plus_millis(73 * 3_600_000));
    }

    pub(crate) fn desk(&self) -> OfficeView<'_> {
        let ledger = &self.driver.ledger;
        let leaves = &self.driver.leaves;
        let mut closed = Vec::new();
        let mut notes = Vec::new();
        let mut entries = Vec::new();
        let mut books = Books::default();
        for (index, leaf) in (0..).zip(leaves) {
            let entry = Entry::decode(leaf).unwrap();
            books.read_entry(&entry);
            if let Entry::Derived { fact, .. } = &entry {
                ClosedMonth::take(&mut closed, index, fact);
                if let Fact::Billing(BillingFact::NoteIssued(it)) = fact {
                    notes.push((it.event, it.note.clone()));
                }
            }
            entries.push(Ok(IndexedEntry { index, entry }));
        }
        let accounts = LoggedAccounts::read(entries.into_iter(), ledger.size(), None).unwrap();
        let registry = self.registry();
        OfficeView {
            office: self,
            customers: registry
                .participants
                .iter()
                .map(|it| accounts.customer(it.id))
                .collect(),
            books,
            draft: OnceCell::new(),
            registry,
            closed,
            notes,
        }
    }
}

/// The plan of a reading sheet whose doubts are confirmed.
pub(crate) fn uploaded(file: &str, park: Park<'_>, records: &mut dyn Records) -> Plan {
    plan_with_answers(file, &["checked"], park, records)
}

/// The same with an answer in each of these fields of each row.
pub(crate) fn plan_with_answers(
    file: &str,
    answers: &[&str],
    park: Park<'_>,
    records: &mut dyn Records,
) -> Plan {
    let mut parsed = Parsed::of(
        Kind::Readings,
        format!("\n{file}").as_bytes(),
        UTC_OFFSET_MINUTES,
        None,
    );
    assert!(parsed.stop.is_none(), "{:?}", parsed.stop);
    let mut fields = Fields::default();
    for (series, name) in parsed
        .series
        .iter()
        .flat_map(|it| answers.iter().map(move |name| (it, name)))
    {
        let answer = if *name == "checked" {
            Confirmed::ALL.to_string()
        } else {
            "on".to_owned()
        };
        fields = fields.with(&format!("{name}:{}", series.title()), answer);
    }
    let rows = readings::preview(&mut parsed, &fields, park, records);
    assert!(!rows.iter().any(readings::Row::needs_decision), "{rows:?}");
    let mut plan = Plan::of(readings::plan_of(&rows).actions);
    // The meters of these parks are new, so the clerk confirms that they start at zero.
    plan.answered.push(DoubtCode::OpeningAtZero);
    plan
}

/// The review of a form that the ledger would accept.
pub(crate) fn accepted(mut form: CheckedForm) -> Reviewed {
    form.take_reviewed()
        .unwrap_or_else(|| panic!("{:?}", form.form.review))
}
