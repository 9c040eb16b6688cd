//! The one list of tenants, with what each owes.

use maud::{Html, html};
use tr::tr;
use wattle_client::api::RegisteredPoint;
use wattle_formats::registration::{Participant, ParticipantId};
use wattle_office::{Fields, Park, directory};
use wattle_reports::account::Customer;
use wattle_reports::alerts::Alert;
use wattle_reports::labels::building_name;
use wattle_reports::receivables::{Receivable, Receivables};
use wattle_words::date::Date;
use wattle_words::shown;

use super::tenant::points;
use super::{TASK, amount, bills, hidden, listing, name, saved, segments};
use crate::frame::Content;
use crate::ui::{self, Icon, Tone};

pub use super::corrections::corrections;

const HERE: &str = "/office/tenants";

/// A row of the list.
pub(super) struct TenantRow<'a> {
    id: ParticipantId,
    name: &'a str,
    /// The landlord has none.
    account: Option<&'a Receivable>,
    points: Vec<&'a RegisteredPoint>,
    /// The IDs and asset numbers of its meters.
    meters: Vec<String>,
    has_left: bool,
}

/// The day in the field `date`, or else today. Later days are not known yet.
///
/// # Errors
/// If the field is not a date.
pub fn reporting_date(fields: &Fields, park: Park<'_>) -> Result<Date, String> {
    let Some(text) = fields.get("date") else {
        return Ok(park.today());
    };
    let date = text.parse::<Date>();
    let date = date.map_err(|_| tr!("Enter the date as YYYY-MM-DD."))?;
    Ok(date.min(park.today()))
}

/// All tenants. The fields `show`, `sort` and `q` filter, order and search them, and `date` sets
/// the day of the balances. The `alerts` are about balances that include unbilled charges.
pub fn list(customers: &[Customer], alerts: &[Alert], fields: &Fields, park: Park<'_>) -> Content {
    let date = reporting_date(fields, park).unwrap_or(park.today());
    let all = Receivables::of(customers, date);
    let account = |id| all.accounts.iter().find(|it| it.participant == id);
    let rows = park
        .registry
        .participants
        .iter()
        .map(|it| TenantRow::registered(it, account(it.id), park));
    render(rows.collect(), &all, alerts, fields)
}

impl<'a> TenantRow<'a> {
    fn registered(
        tenant: &'a Participant,
        account: Option<&'a Receivable>,
        park: Park<'a>,
    ) -> Self {
        let points = Vec::from_iter(points(tenant.id, park));
        let has_ended = |it: &&RegisteredPoint| it.until.is_some_and(|end| end <= park.now);
        TenantRow {
            id: tenant.id,
            name: &tenant.name,
            account,
            meters: points
                .iter()
                .flat_map(|it| directory::meter_numbers(it.point.id, park))
                .collect(),
            has_left: !points.is_empty() && points.iter().all(has_ended),
            points,
        }
    }

    fn owes(&self) -> i128 {
        self.account.map_or(0, |it| it.outstanding)
    }

    fn credit(&self) -> i128 {
        self.account.map_or(0, |it| it.prepaid)
    }

    fn overdue(&self) -> i128 {
        self.account.map_or(0, |it| it.overdue)
    }

    fn legal_name(&self) -> &str {
        self.account.map_or(self.name, |it| &it.name)
    }

    fn buildings(&self) -> Vec<String> {
        let mut names = Vec::from_iter(
            self.points
                .iter()
                .map(|it| building_name(it.point.building)),
        );
        names.dedup();
        names
    }

    fn search_text(&self) -> String {
        let mut lines = vec![format!(
            "{} {}\n{id}\n#{id}",
            self.name,
            self.legal_name(),
            id = self.id
        )];
        lines.extend(
            self.buildings()
                .into_iter()
                .flat_map(|it| [tr!("Building {}", it), it]),
        );
        lines.extend(self.meters.iter().cloned());
        lines.join("\n")
    }
}

pub(super) fn render(
    mut rows: Vec<TenantRow<'_>>,
    all: &Receivables,
    alerts: &[Alert],
    fields: &Fields,
) -> Content {
    let show = fields.get("show").unwrap_or_default();
    let [outstanding, overdue, prepaid] = all.totals();
    let order = fields
        .get("sort")
        .unwrap_or(if show.is_empty() { "name" } else { "overdue" });
    rows.retain(|row| match show {
        "unpaid" => row.owes() > 0,
        "overdue" => row.overdue() > 0,
        _ => true,
    });
    rows.sort_by_cached_key(|it| it.name.to_lowercase());
    match order {
        "building" => rows.sort_by_key(|it| it.points.first().map(|row| row.point.building)),
        "unpaid" => rows.sort_by_key(|it| -it.owes()),
        "overdue" => rows.sort_by_key(|it| (-it.overdue(), -it.owes())),
        "credit" => rows.sort_by_key(|it| -it.credit()),
        _ => {}
    }
    let kept = fields.clone().with("saved", "").with("page", "");
    let filters = [
        ("", tr!("All tenants")),
        ("unpaid", tr!("Unpaid")),
        ("overdue", tr!("Overdue")),
    ];
    let filters = filters.map(|(value, label)| {
        (
            kept.clone().with("show", value).address(HERE),
            label,
            value == show,
        )
    });
    let actions = html! {
        a.button href={ (TASK) "?form=tenant" } { (tr!("Add a tenant")) }
        a.button.secondary href="/office/tenants/import" { (tr!("Import a tenant list")) }
        a.button.secondary href="/office/invitations" { (tr!("Invitations")) }
    };
    let subtitle = tr!(
        "As of {}, without charges that are not yet billed.",
        all.date
    );
    let body = html! {
        (ui::heading(&tr!("Tenants"), &subtitle, actions))
        (saved(fields))
        @if !all.accounts.is_empty() { div.stats {
            (amount(Icon::Bill, "grid", &tr!("Unpaid bills"), outstanding))
            (amount(Icon::Alert, "storage", &tr!("Overdue"), overdue))
            (amount(Icon::Wallet, "park", &tr!("Prepaid or owed to sellers"), prepaid))
        } }
        section #tenants {
            div.list-tools {
                (segments(&tr!("Arrears"), &filters))
                div.actions {
                    @if overdue > 0 { a.button.secondary.small href={ (HERE) "/reminders" } {
                        (ui::icon(Icon::Print)) (tr!("All reminders"))
                    } }
                    (receivables_form(all.date, &kept))
                }
            }
            (listing(&rows, fields, TenantRow::search_text, |rows| table(rows, order, &kept)))
        }
        (crate::alerts::office(alerts))
    };
    super::page(tr!("Tenants"), body)
}

/// Chooses the day of the balances, and downloads them for that day.
fn receivables_form(date: Date, fields: &Fields) -> Html {
    let file = |extension| {
        let address = bills::address(&format!("receivables.{extension}"), date.month());
        format!("{address}&date={date}")
    };

    html! {
        form.search {
            (hidden(&fields.clone().with("date", "")))
            input type="date" name="date" value=(date) aria-label=(tr!("Balances on"));
            button.secondary.small { (tr!("Show")) }
        }
        @for (extension, label) in [("xlsx", "Excel"), ("csv", "CSV")] {
            a.button.secondary.small href=(file(extension)) { (ui::icon(Icon::Download)) (label) }
        }
    }
}

fn table(rows: &[&TenantRow<'_>], order: &str, fields: &Fields) -> Html {
    let columns = [
        ("name", "", "ascending", tr!("Tenant")),
        ("building", "desktop", "ascending", tr!("Building")),
        ("unpaid", "number", "descending", tr!("Unpaid")),
        ("credit", "number desktop", "descending", tr!("In credit")),
        ("overdue", "number", "descending", tr!("Overdue")),
    ];
    let ages = [
        tr!(">1-30 days"),
        tr!(">31-60 days"),
        tr!(">61-90 days"),
        tr!(">Over 90"),
    ];
    let yuan = |nano| {
        if nano == 0 {
            "–".to_owned()
        } else {
            shown::yuan(nano)
        }
    };
    html! { div.wide tabindex="0" { table {
        thead { tr {
            @for (key, class, direction, label) in columns {
                th class=(class) aria-sort=[(key == order).then_some(direction)] {
                    a href=(fields.clone().with("sort", key).address(HERE)) { (label) }
                }
            }
            @for age in &ages { th.number.desktop { (age.trim_start_matches('>')) } }
        } }
        tbody { @for row in rows { tr data-participant=(row.id) {
            td {
                a href={ (HERE) "?participant=" (row.id) } { (name(row.name)) } " "
                @if row.has_left { (ui::badge(Tone::Neutral, &tr!("Moved out"))) }
                div.soft {
                    "#" (row.id)
                    @if row.legal_name() != row.name { " · " (name(row.legal_name())) }
                }
            }
            td.desktop { (row.buildings().join(", ")) }
            td.number {
                b { (yuan(row.owes())) }
                @if row.credit() > 0 {
                    div.soft.credit { (tr!("In credit")) br; (yuan(row.credit())) }
                }
            }
            td.number.desktop { (yuan(row.credit())) }
            @let ageing = row.account.map_or([0; 5], |it| it.ageing);
            td.number.text-bad[row.overdue() > 0] {
                (yuan(row.overdue()))
                @if let Some(oldest) = ageing[1..].iter().rposition(|it| *it > 0) {
                    div.soft.age { (ages[oldest].trim_start_matches('>')) }
                }
            }
            @for nano in &ageing[1..] {
                td.number.desktop { (yuan(*nano)) }
            }
        } } }
    } } }
}
