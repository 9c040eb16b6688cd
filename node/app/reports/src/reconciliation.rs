//! A month's reconciliation as the office and the regulator read it.

mod balances;
mod notice;
mod picture;
mod sentences;

use std::collections::BTreeMap;

use tr::tr;
use wattle_formats::books::{
    BillCheck, Change, ChangeKind, Check, CheckOutcome, Overcharge, Reconciliation, TenantExcess,
};
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{Participant, ParticipantId};
use wattle_market::units::Money;
use wattle_words::document::{Block, Document};
use wattle_words::table::Table;
use wattle_words::{moment, shown};

use crate::overcharge::{self, PeriodExcess};
use crate::{bands, solar};
pub use notice::{NoticeDetails, issued_notice, notice};
pub use picture::{Picture, Share};
pub use sentences::{bill_remedy, remedy, remedy_in, title};

/// A reconciliation with the names of its participants.
#[derive(Debug, Clone)]
pub struct ReconciliationReport<'a> {
    /// The figures and checks.
    pub month: &'a Reconciliation,
    names: BTreeMap<ParticipantId, &'a str>,
}

impl<'a> ReconciliationReport<'a> {
    /// A participant without a name is shown by ID.
    pub fn new(
        month: &'a Reconciliation,
        names: impl IntoIterator<Item = (ParticipantId, &'a str)>,
    ) -> ReconciliationReport<'a> {
        ReconciliationReport {
            month,
            names: names.into_iter().collect(),
        }
    }

    /// Takes the names from a registry.
    pub fn among(month: &'a Reconciliation, all: &'a [Participant]) -> ReconciliationReport<'a> {
        ReconciliationReport::new(month, all.iter().map(|it| (it.id, it.name.as_str())))
    }

    fn name(&self, id: ParticipantId) -> String {
        self.names
            .get(&id)
            .map_or_else(|| id.to_string(), ToString::to_string)
    }

    /// Whether no check failed.
    pub fn reconciles(&self) -> bool {
        self.month.failures().next().is_none()
            && self.month.failed_bills().next().is_none()
            && self.excesses().is_empty()
    }

    /// Each tenant who is charged above the limit, with the excess and a sentence about it.
    pub fn excesses(&self) -> Vec<(ParticipantId, Money, String)> {
        let all = self.month.overcharge.iter().flat_map(|it| it.overcharged());
        let text = |it: &TenantExcess, excess| {
            self.prefix_with_name(Some(it.participant), overcharge::excess_text(it, excess))
        };
        all.map(|(it, excess)| (it.participant, excess, text(it, excess)))
            .collect()
    }

    /// Appends the month's excess with the office's remedy, and its listed changes.
    pub(crate) fn add_overcharge(&self, document: &mut Document) {
        let months = std::slice::from_ref(self.month);
        let names = |id| self.name(id);
        if let Some((period, own)) = PeriodExcess::of(months).zip(self.month.overcharge.as_ref()) {
            period.add_to(document, &names);
            if !period.tenants.is_empty() {
                document.text(overcharge::remedy(self.month.is_draft));
            }
            document.notes(overcharge::draft_caveat(self.month));
            let commands = if self.month.is_draft {
                let by_sheet = "wattle billing sheet FILE --replace REASON";
                let by_list = "wattle registrar import FILE --replace";
                let both = [by_sheet, by_list].map(str::to_owned).into_iter();
                both.filter(|_| !period.tenants.is_empty()).collect()
            } else {
                overcharge::refund_commands(self.month.month, own)
            };
            commands.into_iter().for_each(|it| {
                document.push(Block::Terminal(Box::new(Block::Command(format!("  {it}")))))
            });
        }
        self.add_changes(document);
    }

    /// Appends the month's notes and other changes, with their signers.
    pub fn add_changes(&self, document: &mut Document) {
        let months = std::slice::from_ref(self.month);
        if let Some(table) = overcharge::changes(months, &|id| self.name(id)) {
            document.table(table);
        }
    }

    /// The result in one or two sentences.
    pub fn verdict(&self) -> String {
        let outcomes = [
            CheckOutcome::Passed,
            CheckOutcome::Failed,
            CheckOutcome::NotChecked,
        ];
        // The bills and their excess each count as one more check once they fail.
        let bills = self.month.failed_bills().next().map(|it| it.outcome);
        let [passed, failed, unchecked] =
            outcomes.map(|it| self.month.count(it) + usize::from(bills == Some(it)));
        let failed = failed + usize::from(!self.excesses().is_empty());
        let month = self.month.month;
        let result = match (failed, unchecked) {
            (0, 0) => return tr!("{0} reconciles: all {1} checks passed.", month, passed),
            (0, _) => tr!("No check failed for {}.", month),
            _ => tr!("{} does not reconcile.", month),
        };
        let counts = tr!(
            "Checks passed: {0}, failed: {1}, not possible: {2}.",
            passed,
            failed,
            unchecked
        );
        format!("{result} {counts}")
    }

    /// The figures that show whether anyone was overcharged.
    pub fn key_figures(&self) -> Vec<(String, String)> {
        let month = self.month;
        let prices = &self.month.prices;
        let price = |price: Option<_>| price.map(shown::average);
        let percent = |share: Option<i64>| share.map(|it| shown::percent(i128::from(it)));
        let paid_out = month.payouts.iter().map(|it| i128::from(it.amount.0)).sum();
        let rows = [
            (tr!("Utility price, CNY/kWh"), price(prices.utility)),
            (tr!("Price charged, CNY/kWh"), price(prices.charged)),
            (tr!("Losses"), percent(month.energy.losses_bp)),
            (
                tr!("Landlord's margin"),
                month
                    .money
                    .kept()
                    .map(|it| margin_text(month.money.lacks_export_payment, shown::amount(it))),
            ),
            (tr!("Payouts"), Some(shown::money(paid_out))),
        ];
        rows.map(|(label, value)| (label, value.unwrap_or_else(|| tr!("unknown"))))
            .into()
    }

    /// A failed check in one sentence, with its subject.
    pub fn failure(&self, check: &Check) -> String {
        self.prefix_with_name(check.participant, sentences::failure(check, self.month))
    }

    /// An unusual difference from the grid's energy that unequal periods can explain, if any.
    pub fn shifted_difference(&self) -> Option<String> {
        let mut checks = self.month.checks.iter();
        checks
            .find(|it| it.is_unusual_for_shifted_periods())
            .map(sentences::shifted_difference)
    }

    /// A bill that does not follow from its registers and lease, in one sentence.
    pub fn bill_failure(&self, check: &BillCheck) -> String {
        self.prefix_with_name(Some(check.participant), sentences::bill_failure(check))
    }

    /// How many bills were recomputed from their registers and leases, if any were.
    pub(crate) fn bill_counts(&self) -> Option<String> {
        let count = |outcome| {
            self.month
                .bills
                .iter()
                .filter(|it| it.outcome == outcome)
                .count()
        };
        (!self.month.bills.is_empty()).then(|| {
            tr!(
                "Bills recomputed from registers and leases: {0} agree, {1} differ, {2} depend on \
                 more than these.",
                count(CheckOutcome::Passed),
                count(CheckOutcome::Failed),
                count(CheckOutcome::NotChecked)
            )
        })
    }

    /// The bill counts, and one sentence for each exception and each band that was billed as
    /// another.
    pub fn bill_remarks(&self) -> Vec<String> {
        let mut excepted = BTreeMap::<_, Vec<_>>::new();
        let mut moved = BTreeMap::<_, Vec<_>>::new();
        for check in &self.month.bills {
            let name = self.name(check.participant);
            if let Some(it) = check.moved_band {
                let own = format!("{name} {}", shown::energy(it.energy));
                moved.entry((it.from, it.to)).or_default().push(own);
            }
            let exception = check
                .exception
                .filter(|_| check.outcome == CheckOutcome::NotChecked);
            if let Some(exception) = exception {
                excepted.entry(exception).or_default().push(name);
            }
        }
        let excepted = excepted.into_iter().map(|(exception, names)| {
            let cause = sentences::bill_exception(exception);
            tr!(
                "Partly checked, because {0}: {1}.",
                cause,
                names.join(&tr!(", "))
            )
        });
        let moved = moved.into_iter().map(|((from, to), tenants)| {
            tr!(
                "The month has no hours of the {0}, so that register is billed at the price of \
                 the {1}: {2}.",
                bands::name(from),
                bands::name(to),
                tenants.join(&tr!(", "))
            )
        });
        self.bill_counts()
            .into_iter()
            .chain(excepted)
            .chain(moved)
            .collect()
    }

    /// The office's reason for a failure, or that it is unexplained.
    pub fn explanation(&self, check: &Check) -> String {
        match (&check.reason, &check.lapsed) {
            (Some(reason), _) => tr!("The office's reason: {}", reason),
            (None, Some(lapsed)) => tr!(
                "Unexplained. The office's reason was given for a different value: {}",
                lapsed.reason
            ),
            (None, None) if self.month.is_draft => tr!("No reason is recorded yet."),
            (None, None) => tr!("Unexplained."),
        }
    }

    /// One sentence for each cause that prevented checks.
    pub fn unchecked(&self) -> Vec<String> {
        let mut by_cause = BTreeMap::<_, Vec<String>>::new();
        for check in &self.month.checks {
            if check.missing.is_some() || check.has_unequal_periods() {
                by_cause
                    .entry(check.missing)
                    .or_default()
                    .push(title(check.code));
            }
        }
        let sentence = |(input, mut titles): (_, Vec<String>)| {
            titles.dedup();
            tr!(
                "Not checked: {0}. {1}",
                titles.join(&tr!("; ")),
                sentences::cause(input, self.month)
            )
        };
        by_cause.into_iter().map(sentence).collect()
    }

    /// One sentence for each open dispute.
    pub fn disputes(&self) -> Vec<String> {
        let all = self.month.open_disputes.iter();
        all.map(|dispute| {
            tr!(
                "{0} disputes {1}: {2}",
                self.name(dispute.participant),
                dispute.month,
                dispute.reason
            )
        })
        .collect()
    }

    fn prefix_with_name(&self, participant: Option<ParticipantId>, text: String) -> String {
        match participant {
            Some(id) => format!("[{}] {text}", self.name(id)),
            None => text,
        }
    }

    /// Appends the result, key figures, failures, payouts and disputes.
    pub(crate) fn add_overview(&self, document: &mut Document) {
        document.push(Block::Banner(self.verdict(), self.reconciles()));
        self.add_findings(document, false);
    }

    /// Appends the findings for an inspector, with most failed checks labeled as hints.
    pub fn add_details(&self, document: &mut Document) {
        self.add_findings(document, true);
    }

    fn add_findings(&self, document: &mut Document, has_hints: bool) {
        document.push(Block::Figures(self.key_figures()));
        document.push(Block::Fields(self.evidence()));
        let problems = self.problems(has_hints);
        if !problems.is_empty() {
            document.push(Block::Fields(problems));
        }
        if !self.month.payouts.is_empty() {
            document.table(self.payouts());
        }
        document.notes(self.bill_remarks().into_iter().chain(self.unchecked()));
    }

    /// The failed checks, overridden warnings and open disputes, each with its label. With
    /// `has_hints`, the failures that decide nothing for an inspector are labeled as hints.
    pub fn problems(&self, has_hints: bool) -> Vec<(String, String)> {
        let failures = self.month.failures().map(|check| {
            let title = title(check.code);
            let code = check.code.name();
            if has_hints && check.obstacle().is_none() && check.impossible_output.is_none() {
                let reason = check
                    .reason
                    .as_ref()
                    .map(|it| format!(" {}", tr!("The office's reason: {}", it)));
                return (
                    tr!("Hint: {0} ({1})", title, code),
                    self.failure(check) + &reason.unwrap_or_default(),
                );
            }
            let label = tr!("Failed: {0} ({1})", title, code);
            (
                label,
                format!("{} {}", self.failure(check), self.explanation(check)),
            )
        });
        let bills = self.month.failed_bills().map(|bill| {
            (
                tr!(
                    "Failed: {0} ({1})",
                    tr!("bill against its lease"),
                    BillCheck::CODE
                ),
                self.bill_failure(bill),
            )
        });
        let failures = bills.chain(failures);
        // No reason excuses an excess, and the report lists it anyway.
        let overridden = self.month.overridden_warnings.iter();
        let overridden =
            overridden.filter(|it| it.code != Overcharge::CODE || self.excesses().is_empty());
        let mut alike = BTreeMap::<_, Vec<_>>::new();
        for warning in overridden {
            alike
                .entry((&warning.code, &warning.reason))
                .or_default()
                .push(warning);
        }
        let overridden = alike.into_values().map(|all| {
            let it = all[0];
            let reason = if it.reason.is_empty() {
                tr!("Unexplained.")
            } else {
                tr!("The office's reason: {}", it.reason)
            };
            let what = self.prefix_with_name(it.participant, sentences::overridden(it));
            let more = (all.len() > 1).then(|| tr!("There are {} more like it.", all.len() - 1));
            let parts = [Some(what), more, Some(reason)];
            (
                tr!("Approved despite"),
                Vec::from_iter(parts.into_iter().flatten()).join(" "),
            )
        });
        let disputes = self
            .disputes()
            .into_iter()
            .map(|text| (tr!("Open dispute"), text));
        failures.chain(overridden).chain(disputes).collect()
    }

    /// The inputs that can be compared with paper.
    fn evidence(&self) -> Vec<(String, String)> {
        let bill = self.month.utility_bill.as_ref().map(|bill| {
            let imported = shown::energy(bill.imported);
            let amount = shown::amount(bill.amount);
            let Some(exported) = self.month.billed_export().map(shown::energy) else {
                return tr!(
                    "No. {0}: {1} for {2} imported",
                    bill.reference,
                    amount,
                    imported
                );
            };
            tr!(
                "No. {0}: {1} for {2} imported and {3} exported",
                bill.reference,
                amount,
                imported,
                exported
            )
        });
        let highest = self.month.prices.highest_markup_bp.map(|(id, markup)| {
            let markup = shown::percent(i128::from(markup));
            (
                tr!("Highest markup"),
                format!("{markup} ({})", self.name(id)),
            )
        });
        let rows = [
            (
                tr!("Utility bill"),
                bill.unwrap_or_else(|| tr!("not recorded")),
            ),
            (tr!("Main meter"), balances::main_meter(&self.month.energy)),
        ];
        rows.into_iter()
            .chain(self.reading_period())
            .chain(highest)
            .collect()
    }

    /// A changed reading day makes one period longer or shorter, which a regulator should see.
    fn reading_period(&self) -> Option<(String, String)> {
        let period = self.month.reading_period?;
        let (first, last) = period.tenants;
        let days = shown::decimal(last.next().0.saturating_sub(first.0).into(), 96, 1);
        let text = if period.day == period.previous_day {
            tr!("{0} days, read on day {1}", days, period.day)
        } else {
            tr!(
                "{0} days; the reading day changed from {1} to {2}",
                days,
                period.previous_day,
                period.day
            )
        };
        Some((tr!("Reading period"), text))
    }

    fn payouts(&self) -> Table {
        let mut table = Table::of([tr!("Payout to"), tr!("Bank reference"), tr!(">CNY")]);
        for payout in &self.month.payouts {
            let reference = if payout.is_after_close {
                tr!("{} (after the close)", payout.reference)
            } else {
                payout.reference.clone()
            };
            let amount = shown::yuan(payout.amount.0.into());
            table.row([self.name(payout.participant), reference, amount]);
        }
        table
    }

    /// Appends the three balances, the solar account and each tenant's use.
    pub fn add_balances(&self, document: &mut Document) {
        document.table(balances::energy(&self.month.energy));
        if let Some(shared) = &self.month.shared_energy {
            document.table(crate::shared_energy::table(shared));
        }
        solar::add_account(document, self.month, &|id| self.name(id));
        document.table(balances::money(self.month));
        document.table(balances::receivables(self));
        let tenants = balances::tenants(self);
        if !tenants.is_empty() {
            document.table(tenants);
        }
        document.notes([tr!(
            "The month is restated: its notes and later true-ups are included. The limits are \
             those of version {}.",
            self.month.limits
        )]);
    }

    /// Appends the whole report under its heading.
    pub fn add_to(&self, document: &mut Document) {
        document.heading(tr!("Reconciliation of {}", self.month.month));
        self.add_overview(document);
        self.add_overcharge(document);
        self.add_balances(document);
    }
}

/// Names a signer by its kind and the start of its key.
pub fn signer_name(key: &PublicKey, is_browser: bool) -> String {
    let key = &key.to_string()[..8];
    if is_browser {
        tr!("browser {}", key)
    } else {
        tr!("office key {}", key)
    }
}

pub(crate) fn change_text(change: &Change, offset: i16, names: overcharge::Names<'_>) -> String {
    let kind = match change.kind {
        ChangeKind::Tenant => tr!("New tenant"),
        ChangeKind::MoveIn => tr!("Move-in"),
        ChangeKind::MoveOut => tr!("Move-out"),
        ChangeKind::Meter => tr!("New meter"),
        ChangeKind::Handover => tr!("Meter handover"),
        ChangeKind::Replacement => tr!("Meter replacement"),
        ChangeKind::Amendment => tr!("Meter hours or details"),
        ChangeKind::Readings => tr!("Corrected readings"),
        ChangeKind::Lease => tr!("Lease"),
        ChangeKind::Prices => tr!("New prices"),
    };
    let parts = [
        Some(kind),
        change.participant.map(names),
        change.meter.map(|id| tr!("Meter {}", id)),
        change.from.map(|it| moment::plain_text(it, offset)),
    ];
    Vec::from_iter(parts.into_iter().flatten()).join(" · ")
}

/// A margin, which is only a minimum while the utility's payment for exports is unknown.
pub fn margin_text(lacks_export_payment: bool, amount: String) -> String {
    if lacks_export_payment {
        tr!("at least {}", amount)
    } else {
        amount
    }
}
