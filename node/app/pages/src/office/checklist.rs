//! The month-end checklist.

use std::collections::BTreeSet;

use maud::{Html, html};
use tr::tr;
use wattle_client::api::{BackupStatus, Fault};
use wattle_client::api::{DraftMonth, FlagKind, MonthState};
use wattle_formats::books::Reconciliation;
use wattle_market::interval::{LocalMonth, Timestamp};
use wattle_office::checklist::Month;
use wattle_office::entry::tariff::upcoming;
use wattle_office::first_day::FirstDay;
use wattle_office::plan::approval::{self, Review, Unsigned};
use wattle_office::plan::pass_on;
use wattle_office::{Fields, Park};
use wattle_reports::alerts::{Alert, Event, Kind};
use wattle_reports::checks::billing::{inactive, stage};
use wattle_reports::checks::fault::describe;
use wattle_words::date::Date;
use wattle_words::shown;

use super::draft::{Drafted, calculating};
use super::upload::sheet;
use super::{reconciliation, saved, sentence, settings, warnings};
use crate::frame::Content;
use crate::ui::{self, Icon, Tone};

/// The state of the office's work.
#[derive(Debug)]
pub struct Checklist<'a> {
    /// The month in hand.
    pub month: Month<'a>,
    /// Its draft.
    pub draft: &'a Drafted,
    /// Low balances and offline meters.
    pub alerts: &'a [Alert],
    /// The number of deposits that the treasurer has not confirmed. They are no task of the month,
    /// so the page does not show it.
    pub unconfirmed: usize,
    /// The number of prepared forms and notes that wait for a signature.
    pub waiting: usize,
    /// When the first grant of this browser's key expires, if it has a key.
    pub key_expires: Option<Timestamp>,
    /// The last backup.
    pub backup: BackupStatus,
    /// The park.
    pub park: Park<'a>,
}

struct Step {
    id: &'static str,
    title: String,
    text: String,
    is_done: bool,
    links: Vec<(String, String)>,
}

impl Checklist<'_> {
    /// Renders the page. The month's reconciliation adds to its warnings.
    /// `first_day` adds the steps that only a new park has.
    pub fn render(
        &self,
        first_day: Option<FirstDay>,
        reconciled: Option<&Reconciliation>,
        faults: &[Fault],
        fields: &Fields,
    ) -> Content {
        let month = self.month;
        let park = self.park;
        let title = tr!("Month end {}", month.month);
        let stage = match (month.unclosed, month.closed) {
            (Some(status), _) => stage(status, park.offset()),
            (_, Some(_)) => tr!("This month is closed."),
            _ if park.registry.month_close_from.is_none() => {
                tr!("This park does not issue monthly bills.")
            }
            _ if self.has_approval() => tr!("No interval has been settled yet."),
            _ => tr!("This month closes automatically on the 8th of the following month."),
        };
        let discarded = tr!(
            "The park was restored from a backup that lacks these entries from this browser. Enter \
             them again."
        );
        let mut steps = self.steps();
        if let Some(state) = first_day {
            let approval = steps.iter().position(|it| it.id == "approval");
            steps.insert(approval.unwrap_or(1), self.payee(state));
        }
        let review = Review {
            reconciliation: reconciled,
            edition: 0,
        };
        let current = steps
            .iter()
            .position(|it| !it.is_done && !it.links.is_empty());
        // A precaution that nobody has taken is only a reminder.
        let (reminders, faults): (Vec<_>, Vec<_>) =
            faults.iter().partition(|it| it.code.is_precaution());
        let body = html! {
            (ui::heading(&title, &stage, html! {}))
            (saved(fields))
            (fault_card("faults", &tr!("System faults"), &faults))
            @if let Some(index) = current { (steps[index].banner()) }
            section data-discarded hidden {
                h2 { (tr!("Entries lost in a restore")) }
                p { (discarded) }
                ul.rows {}
                button.secondary { (tr!("I have dealt with them")) }
            }
            @for alert in self.alerts.iter().filter(|it| matches!(it.event, Event::Unsigned(_))) {
                div data-unsigned { (super::message(Tone::Warn, &alert.text())) }
            }
            div.cards.uneven {
                section { ol.checklist.tasks { @for (index, step) in steps.iter().enumerate() {
                    (step.item(current == Some(index)))
                } } }
                div {
                    @if let Some(draft) = self.draft() {
                        @let unsigned = Unsigned::default();
                        @let all = approval::problems(draft, review, unsigned, park);
                        (warnings::card(draft, reconciled, &all, park))
                    }
                    (calculating(self.draft, fields))
                    (self.follow_up(reconciled))
                    (fault_card("reminders", &tr!("Reminders"), &reminders))
                    (self.backup())
                    (self.renewal())
                }
            }
            // An open month has its reconciliation beside its draft.
            @if let Some(closed) = reconciled.filter(|it| !it.is_draft) {
                (reconciliation::card(closed, park))
            }
            @if inactive(park.registry).is_some() {
                (ui::notice(Tone::Neutral, html! {
                    p { (tr!("Drafts and approval need the billing rules.")) }
                    p { (tr!("The operator finds each remedy with wattle doctor.")) }
                }))
            }
        };
        super::page(title, body)
    }

    /// Every page also warns shortly before this date.
    fn renewal(&self) -> Html {
        html! { @if let Some(expires) = self.key_expires { p.soft data-renewal {
            (tr!("This device's access expires on {}.", Date::of(expires, self.park.offset()))) " " (tr!("The registrar renews it with a new invitation."))
        } } }
    }

    fn backup(&self) -> Html {
        html! { p.soft data-backup { @if let Some(age) = self.backup.age_s {
            (tr!("Last backup: {} min ago", age / 60))
        } } }
    }

    fn draft(&self) -> Option<&DraftMonth> {
        self.draft.month(self.month.month)
    }

    fn has_approval(&self) -> bool {
        self.park
            .registry
            .billing
            .as_ref()
            .is_some_and(|it| LocalMonth::of(it.from, self.park.offset()) <= self.month.month)
    }

    fn link(&self, path: &str, label: String) -> (String, String) {
        (format!("/office/{path}?month={}", self.month.month), label)
    }

    fn steps(&self) -> Vec<Step> {
        let mut steps = vec![self.readings()];
        if self.park.registry.month_close_from.is_some() {
            steps.push(self.utility_bill());
            steps.extend(self.has_approval().then(|| self.approval()));
            let closed = self.month.closed;
            steps.push(Step {
                id: "bills",
                title: tr!("Send the bills"),
                text: match closed {
                    Some(_) => {
                        tr!("Tenants can see their bills. Print them and download the vouchers.")
                    }
                    None => tr!("Bills and vouchers are issued when the month closes."),
                },
                is_done: closed.is_some(),
                links: Vec::from_iter(closed.map(|_| self.link("bills", tr!("Open the bills")))),
            });
        }
        steps.push(Step {
            id: "payments",
            title: tr!("Record payments"),
            text: tr!("Upload the bank statement as often as you like."),
            is_done: false,
            links: vec![(
                "/office/payments".to_owned(),
                tr!("Upload a bank statement"),
            )],
        });
        steps.extend(self.next_prices());
        steps
    }

    fn payee(&self, state: FirstDay) -> Step {
        Step {
            id: "payee",
            title: tr!("Name the payee"),
            text: tr!("The bills need your company's legal name and bank account."),
            is_done: state.has_payee,
            links: vec![(settings::address("payee"), tr!("Enter the payee"))],
        }
    }

    /// Nobody needs prices in advance while each utility bill sets them and nobody trades.
    fn next_prices(&self) -> Option<Step> {
        let (from, tariffs) = upcoming(self.park);
        let month = LocalMonth::of(from, self.park.offset());
        let has_trades = self.draft().is_some_and(pass_on::has_trades);
        if self.park.registry.awaits_utility_prices(month) && !has_trades {
            return None;
        }

        let open = tariffs.values().find(|it| it.from < from);
        let query = open
            .map(|it| format!("?tariff={}", it.id))
            .unwrap_or_default();
        Some(Step {
            id: "tariffs",
            title: tr!("Set next month's prices"),
            text: match open {
                Some(_) => tr!("Otherwise the current tariff continues in {}.", month),
                None => tr!("The prices for {} are set.", month),
            },
            is_done: open.is_none(),
            links: vec![(format!("/office/tariffs{query}"), tr!("Edit prices"))],
        })
    }

    fn readings(&self) -> Step {
        let meter = |kind| match kind {
            FlagKind::Gap { meter, .. } | FlagKind::MissingRead { meter, .. } => Some(meter),
            _ => None,
        };
        let ended = self
            .draft()
            .filter(|it| it.status.state != MonthState::Running);
        let ended = ended.filter(|_| !self.park.registry.meters.is_empty());
        let missing = ended.map(|month| {
            month
                .flags
                .iter()
                .filter_map(|flag| meter(flag.kind))
                .collect::<BTreeSet<_>>()
                .len()
        });
        let is_frozen = self.month.is_frozen();
        let end = ended.map(|it| it.status.first.last_of_month(self.park.offset()).next());
        let end = end
            .map(|it| self.park.time(it).replace(' ', "T"))
            .unwrap_or_default();
        let has_meters = !self.park.registry.meters.is_empty();
        let mut links = vec![(sheet::HERE.to_owned(), sheet::upload_label())];
        if has_meters {
            let round = Fields::default().with("at", end).address("/office/meters");
            links.push((round, tr!("Enter the readings")));
            links.push(("/office/readings".to_owned(), tr!("Upload readings")));
        }
        Step {
            id: "readings",
            title: tr!("Collect the readings"),
            text: match missing {
                _ if is_frozen => tr!("The month's readings are locked."),
                Some(0) => tr!("Every meter has a reading from the month's last week or later."),
                Some(count) => {
                    tr!("{n} meter is missing readings."
                        | "{n} meters are missing readings." % count)
                }
                None if has_meters => tr!("Add the readings that no gateway submits."),
                None => tr!("Your own monthly sheet registers the tenants and their meters too."),
            },
            is_done: is_frozen || missing == Some(0),
            links: if is_frozen { Vec::new() } else { links },
        }
    }

    fn utility_bill(&self) -> Step {
        let bill = self.month.utility_bill();
        let is_open = self.month.takes_utility_bill(self.park);
        let label = if bill.is_some() {
            tr!("Correct")
        } else {
            tr!("Enter the bill")
        };
        Step {
            id: "utility-bill",
            title: tr!("Enter the utility bill"),
            text: match bill {
                Some(bill) => format!(
                    "{} · {}",
                    shown::energy(bill.imported),
                    shown::amount(bill.amount)
                ),
                None if is_open => tr!("It is compared with the park's meters."),
                None if self.month.is_frozen() => {
                    tr!("It is missing. The treasurer can add it after the close.")
                }
                None if self.has_approval() => tr!("Enter the bill once the month has ended."),
                None => tr!("Enter the bill once the month has closed."),
            },
            is_done: bill.is_some(),
            links: Vec::from_iter(is_open.then(|| self.link("utility-bill", label))),
        }
    }

    fn approval(&self) -> Step {
        let is_done = self.month.is_frozen();
        let label = if is_done {
            tr!("View or withdraw")
        } else {
            tr!("Review the draft")
        };
        Step {
            id: "approval",
            title: tr!("Review and approve"),
            text: tr!("The final bills equal the approved draft."),
            is_done,
            links: Vec::from_iter(self.month.unclosed.map(|_| self.link("draft", label))),
        }
    }

    fn follow_up(&self, reconciled: Option<&Reconciliation>) -> Html {
        let offline = self
            .alerts
            .iter()
            .filter(|it| it.kind() == Kind::MeterOffline)
            .count();
        let rows = [
            (
                super::disputes::HERE,
                Icon::Info,
                tr!("Open disputes"),
                reconciled.map_or(0, |it| it.open_disputes.len()),
            ),
            (
                "/office/waiting",
                Icon::Shield,
                tr!("Waiting for a signature"),
                self.waiting,
            ),
            (
                "/office/arrears",
                Icon::Wallet,
                tr!("Low or overdrawn balances"),
                self.alerts
                    .iter()
                    .filter(|it| matches!(it.kind(), Kind::Arrears | Kind::LowBalance))
                    .count(),
            ),
            (
                "/office/meters/offline",
                Icon::Meter,
                tr!("Offline meters"),
                offline,
            ),
        ];
        html! { section {
                    h2 { (tr!("Follow up")) }
                    ul.rows { @for row in &rows { (super::counter(row)) } }
            div.actions {
                a.button.secondary.small href="/office/corrections" { (tr!("Corrections")) }
            }
        } }
    }
}

impl Step {
    /// The step at the top of the page.
    fn banner(&self) -> Html {
        html! { section.next-step data-next=(self.id) {
            div {
                span.soft { (tr!("Next step")) }
                h2 { (self.title) }
                p { (sentence(&self.text)) }
            }
            div.actions { @for (index, (address, label)) in self.links.iter().enumerate() {
                a.button.secondary[index > 0] href=(address) { (label) }
            } }
        } }
    }

    fn item(&self, is_current: bool) -> Html {
        let details = html! {
            p.soft { (sentence(&self.text)) }
            @if !self.links.is_empty() { div.actions {
                @for (address, label) in &self.links {
                    a.button.small.secondary href=(address) { (label) }
                }
            } }
        };
        html! { li.done[self.is_done].current[is_current] id=(self.id) { div {
            @if self.is_done { details { summary { b { (self.title) } } (details) } }
            @else { b { (self.title) } (details) }
        } } }
    }
}

fn fault_card(id: &str, title: &str, faults: &[&Fault]) -> Html {
    html! { @if !faults.is_empty() { section id=(id) {
        h2 { (title) }
        ul.rows { @for fault in faults { li data-fault=(fault.code.name()) {
            div.text-bad[!fault.code.is_precaution()] { (describe(fault).what) }
        } } }
        p.soft { (tr!("The operator finds each remedy with wattle doctor.")) }
    } } }
}
