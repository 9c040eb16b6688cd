//! What the clerk sees and plans at one moment of the park.

use super::*;

impl OfficeView<'_> {
    pub(crate) fn park(&self) -> Park<'_> {
        Park {
            genesis: self.office.driver.ledger.genesis(),
            registry: &self.registry,
            now: DeliveryInterval::containing(self.office.driver.now),
        }
    }

    pub(crate) fn records(&self) -> LedgerRecords<'_> {
        let mut records =
            LedgerRecords::new(&self.office.driver.ledger, self.park(), LogInputs::none());
        (records.log.closed, records.log.customers) = (&self.closed, &self.customers);

        records.log.archive = Some(self);
        records
    }

    /// The same with the drafts, which a node calculates only for some pages.
    pub(crate) fn records_with_drafts(&self) -> LedgerRecords<'_> {
        let mut records = self.records();
        records.log.drafts = &self.draft.get_or_init(|| self.proposal().0).months;
        records
    }

    /// The draft that everybody sees, and its reconciliations.
    pub(crate) fn proposal(&self) -> (Draft, Vec<Reconciliation>) {
        let books = self.books();
        let mut copy = Rehearsed::new(self.office.ledger(), self.park(), books.as_ref());
        let proposal = Proposal::of(&mut copy, &mut |state| state.clone().into_draft());
        (proposal.draft, copy.reconcile(&proposal.months.drafts))
    }

    pub(crate) fn notices(&self) -> Result<Notices, Refusal> {
        Notices::of(
            self.office.ledger(),
            &self.books().unwrap(),
            &[],
            self.park(),
        )
    }

    /// A plan's doubts, or else the missing facts for which it is refused.
    pub(crate) fn doubts(&self, plan: Plan) -> Vec<Doubt> {
        let reviewed = review(plan, self.park(), &self.records());
        reviewed.map_or_else(|refusal| refusal.missing, |it| it.doubts().to_vec())
    }

    pub(crate) fn review(&self, plan: Plan) -> Reviewed {
        review(plan, self.park(), &self.records()).unwrap()
    }

    pub(crate) fn action(&self, action: Action) -> Reviewed {
        self.review(Plan::of([action]))
    }

    pub(crate) fn form(&self, query: &str) -> CheckedForm {
        task::check(&submitted(query), self.park(), &mut self.records()).unwrap()
    }

    pub(crate) fn list(&self, file: &str, query: &str) -> CheckedForm {
        let list = Parsed::of(
            Kind::Tenants,
            format!("\n{file}").as_bytes(),
            UTC_OFFSET_MINUTES,
            None,
        );
        assert!(list.stop.is_none(), "{:?}", list.stop);
        let more = Fields::decode(query.as_bytes());
        let fields = more.prefixed("").fold(
            task::list_fields(&list.rows, self.park()),
            |all, (name, it)| all.with(name, it),
        );
        task::check(&fields, self.park(), &mut self.records()).unwrap()
    }

    /// The current tenant list as a file.
    pub(crate) fn download(&self) -> String {
        let sheet = tenants::current(self.park(), &self.records(), &self.customers);
        let mut file = Vec::new();
        sheet.write_csv(&mut file).unwrap();
        String::from_utf8(file).unwrap()
    }

    /// Asserts that importing a list plans nothing, and returns its remarks.
    pub(crate) fn assert_unchanged_by(&self, file: &str, query: &str) -> Vec<String> {
        match self.list(file, query).form.review.unwrap() {
            Ok(review) => {
                assert!(review.actions.is_empty(), "{file}\n{:?}", review.facts);
                review.notes
            }
            Err(text) => {
                assert_eq!(text, "There is nothing new to record.", "{file}");
                Vec::new()
            }
        }
    }

    /// The notes that the recorded corrections would still need, as `wattle correct check` finds.
    pub(crate) fn unsettled(&self) -> Vec<Note> {
        let all = Vec::from_iter(self.notes.iter().map(|it| &it.1));
        let standing = note::standing(all.iter().copied());
        let hashes = in_force(&standing, &all, self.registry.uncited_corrections());
        let earlier = EarlierCorrections::of(hashes, &mut |hash| self.inputs(hash));
        let lines = self.records().billing().unwrap().bill_lines;
        let mut pricing = Pricing::new(earlier.corrections, self.closed.clone(), lines).of_all();
        let ledger = self.recalculate(&mut pricing).unwrap().unwrap();
        pricing.notes(ledger.state(), &standing, ("", Hash::ZERO))
    }

    /// A closed month's reconciliation.
    pub(crate) fn reconciled(&self, name: &str) -> Reconciliation {
        let state = self.office.driver.ledger.state();
        reconciliation::closed(&self.books, state, |it| it == month(name)).remove(0)
    }

    pub(crate) fn id(&self, name: &str) -> ParticipantId {
        self.customers.iter().find(|it| it.name == name).unwrap().id
    }

    pub(crate) fn notes(&self) -> impl Iterator<Item = &Note> {
        self.notes.iter().map(|it| &it.1)
    }

    pub(crate) fn task(&self, query: &str) -> Reviewed {
        accepted(self.form(query))
    }

    pub(crate) fn payment(&self, query: &str) -> Reviewed {
        accepted(self.payment_form(query))
    }

    pub(crate) fn payment_form(&self, query: &str) -> CheckedForm {
        entry::payment::check(
            &self.customers,
            &submitted(query),
            self.park(),
            &mut self.records(),
        )
    }

    pub(crate) fn utility_bill(&self, name: &str, query: &str) -> Reviewed {
        accepted(self.utility_bill_form(name, query))
    }

    pub(crate) fn utility_bill_form(&self, name: &str, query: &str) -> CheckedForm {
        self.utility_bill_page(name, &submitted(query).with("reference", name))
    }

    pub(crate) fn utility_bill_page(&self, name: &str, fields: &Fields) -> CheckedForm {
        let status = status_of(self.office.driver.ledger.state(), None, Extent::default());
        let month = Month::select(Some(month(name)), &status, &self.closed, self.park());
        let records = &mut self.records_with_drafts();
        entry::utility_bill::check(month, &status, fields, self.park(), records)
    }

    /// A reading sheet with the registers of the main meter, the mill and the shop, in kWh.
    pub(crate) fn sheet(&self, date: &str, registers: [u32; 3]) -> Reviewed {
        let rows = ["MAIN", "MILL", "SHOP"].into_iter().zip(registers);
        let rows = rows.map(|(asset, register)| format!("{asset},{date} 00:00,{register}\n"));
        let file = format!(
            "表号,抄表时间,本期示数(kWh)\n{}",
            Vec::from_iter(rows).concat()
        );
        self.review(uploaded(&file, self.park(), &mut self.records()))
    }

    /// The records of a correction, and its review.
    pub(crate) fn correction(&self, correction: &Correction) -> (Vec<Action>, Reviewed) {
        let calculated = self
            .records()
            .correction(correction, "typo")
            .unwrap()
            .unwrap();
        let records = Record::of_correction(&calculated.evidence)
            .into_iter()
            .chain(calculated.marker);
        (records.collect(), self.review(calculated.plan))
    }

    pub(crate) fn approval(&self, name: &str) -> Reviewed {
        self.review(self.plan_approval(name).0)
    }

    /// Everything that a month's approval would override.
    pub(crate) fn warnings(&self, name: &str) -> Vec<approval::Warning> {
        self.plan_approval(name).1
    }

    pub(crate) fn plan_approval(&self, name: &str) -> (Plan, Vec<approval::Warning>) {
        let (drafted, reconciled) = self.proposal();
        let considered = approval::Review {
            reconciliation: reconciled.iter().find(|it| it.month == month(name)),
            edition: EDITIONS.newest(),
        };
        let draft = drafted
            .months
            .iter()
            .find(|it| it.status.month == month(name))
            .unwrap();
        let derived = approval::due(&drafted, reconciled.first(), self.park(), &self.records());
        let requests = self.office.waiting.iter().cloned();
        let requests =
            Vec::from_iter(requests.map(|it| WaitingRequest::new(1, key(9).public(), it)));
        let unsigned = approval::Unsigned {
            requests: &requests,
            derived: &derived,
            is_signable: false,
        };
        let warnings = approval::problems(draft, considered, unsigned, self.park());
        let plan = approval::approve(draft, considered, &warnings, self.park());
        (plan.unwrap(), warnings)
    }

    /// A closed bill, as it is reproduced from the log.
    pub(crate) fn bill(&self, id: ParticipantId, name: &str) -> Bill {
        let customer = self.customers.iter().find(|it| it.id == id).unwrap();
        let invoice = customer
            .invoices
            .invoices
            .iter()
            .find(|it| it.month == month(name))
            .unwrap();
        let park = (self.park().genesis.body(), &self.registry);
        Bill::new(park, customer, (invoice.clone(), None), None).unwrap()
    }

    /// A tenant's closing statement, with its draft bills.
    pub(crate) fn closing_statement(&self, name: &str) -> (Document, Vec<Bill>) {
        let park = self.park();
        let customer = self.customers.iter().find(|it| it.name == name).unwrap();
        let draft = self.proposal().0.of_participant(customer.id);
        let months = draft.months.iter().map(|month| month.status.month);
        let own = std::slice::from_ref(customer);
        let bills =
            Vec::from_iter(months.flat_map(|month| month_end::drafts(own, month, &draft, park)));

        let closing = Closing::new(&draft, customer.id, park.registry, park.offset()).unwrap();
        (closing.document(&bills), bills)
    }

    /// A month's draft, or its closed bill with its notes.
    pub(crate) fn billed(&self, id: ParticipantId, name: &str) -> String {
        let total = match self.records_with_drafts().draft(month(name)) {
            Some(draft) => {
                let own = draft.bills.iter().filter(|it| it.bill.participant == id);
                own.map(|it| i128::from(it.bill.total.0)).sum()
            }
            None => {
                let entries = self.records().customer(id).unwrap().entries.into_iter();
                entries
                    .filter(|it| it.month == Some(month(name)))
                    .map(|it| it.amount)
                    .sum()
            }
        };
        shown::yuan(total)
    }
}

impl Archive for OfficeView<'_> {
    fn posted_notes(&self) -> Option<Vec<(Option<u64>, Note)>> {
        Some(self.notes.clone())
    }

    fn books(&self) -> Option<ParkBooks> {
        Some(ParkBooks {
            books: self.books.clone(),
            limit: Default::default(),
        })
    }

    fn own_tariffs(&self) -> Option<Vec<RegisteredTariff>> {
        Some(self.office.changes.own_tariffs())
    }

    fn inputs(&self, evidence: Hash) -> Option<Vec<u8>> {
        Record::correction(&self.office.records, evidence)
    }

    fn recalculate(&self, pricing: &mut Pricing) -> Option<Result<Ledger, Refusal>> {
        let added = pricing.months().into_iter().try_for_each(|month| {
            let (_, locked) = self.office.locks.iter().rfind(|it| it.0 == month).unwrap();
            pricing.add_month(month, locked.clone())
        });
        Some(added.map(|()| self.office.driver.ledger.clone()))
    }
}
