//! `wattle billing draft --compare`: reads the office's own calculation of a month.

use std::collections::BTreeMap;
use std::path::Path;

use tr::tr;
use wattle_client::Client;
use wattle_client::api::{Draft, DraftMonth};
use wattle_defaults::park::OPERATOR_NAMES;
use wattle_files::{Field, ListRow};
use wattle_formats::registration::ParticipantId;
use wattle_office::Park;
use wattle_office::plan::documents::Detail;
use wattle_reports::account::Customer;
use wattle_reports::comparison::{ComparedFigures, Comparison};
use wattle_words::amount;

use crate::shared::arguments::{participant, values};
use crate::shared::client::accounts;
use crate::shared::files::layout;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

const FIELDS: [Field; 5] = [
    Field {
        name: "participant",
        aliases: "tenant|租户|租户名称|参与方|户名|用户名称|企业名称|单位名称",
        is_numeric: false,
    },
    numeric(
        "amount",
        "total|bill|金额|电费|应收金额|应收电费|合计金额|电费合计|总金额",
    ),
    numeric("energy", "kwh|电量|用电量|计费电量"),
    numeric("demand charge", "基本电费|需量电费"),
    numeric("fee", "固定费用|服务费"),
];

const fn numeric(name: &'static str, aliases: &'static str) -> Field {
    Field {
        name,
        aliases,
        is_numeric: true,
    }
}

pub(super) fn run(
    file: &Path,
    words: &[String],
    settings: &Settings,
    draft: &Draft,
    month: &DraftMonth,
    client: &Client,
    park: Park<'_>,
) -> Result<Comparison, Failure> {
    // A comparison signs nothing, so it need not ask about the sheet's other columns.
    let words = [&["column:*=ignore".to_owned()], words].concat();
    let table = layout::list(file, &words, "comparison", &FIELDS, settings)?;
    let customers = accounts::customers(client, park)?;
    let mut rows: BTreeMap<ParticipantId, ComparedFigures> = BTreeMap::new();
    let mut unregistered: BTreeMap<&str, ComparedFigures> = BTreeMap::new();
    for row in &table {
        let figures = figures(row).map_err(|failure| failure.on_line(row.line))?;
        match owner(&row.cells[0], &customers, park) {
            Some(id) => rows.entry(id).or_default().add_row(figures),
            // A row of a reading sheet need not be a tenant's.
            None if figures.amount.is_none() => {}
            None => unregistered
                .entry(&row.cells[0])
                .or_default()
                .add_row(figures),
        }
    }
    if unregistered.is_empty() && rows.values().all(|row| row.amount.is_none()) {
        return Err(Failure::usage(
            tr!("the file has no amounts"),
            tr!("name the column with each tenant's total amount or 金额"),
        ));
    }
    let month = month.status.month;
    let mut tenants = Vec::new();
    for customer in &customers {
        let row = rows.remove(&customer.id);
        let bill = accounts::bill(client, customer, month, Some(draft), Detail::Days, park)?;
        // A spreadsheet rarely bills the landlord for its own use.
        if row.is_some_and(|it| it.amount.is_some()) || !customer.is_landlord {
            tenants.push((customer.id, &customer.name[..], row, bill));
        }
    }
    let mut comparison = Comparison::new(month, tenants);
    for (name, figures) in unregistered {
        comparison.add_unregistered(name.to_owned(), figures);
    }
    Ok(comparison)
}

/// The tenant with this legal or registered name.
fn owner(name: &str, customers: &[Customer], park: Park<'_>) -> Option<ParticipantId> {
    let mut legal = customers
        .iter()
        .filter(|it| !name.is_empty() && it.party.legal_name == name);
    let only = legal.next().filter(|_| legal.next().is_none());
    let landlord = customers
        .iter()
        .find(|it| it.is_landlord && OPERATOR_NAMES.contains(&name));
    participant::find(park.registry, name)
        .ok()
        .or(only.or(landlord).map(|it| it.id))
}

fn figures(row: &ListRow) -> Result<ComparedFigures, Failure> {
    let cell = |index: usize, parse: fn(&str) -> Result<i64, String>| {
        let text = &row.cells[index];
        let value = (!values::is_blank(text)).then(|| parse(text)).transpose();
        value.map(|value| value.map(i128::from)).map_err(|error| {
            let what = tr!(
                "invalid {0} {1}: {2}",
                FIELDS[index].name,
                format!("{text:?}"),
                error
            );
            Failure::usage(what, tr!("correct the cell"))
        })
    };
    let money = |text: &str| values::money_cell(text).map(|it| it.0);
    let mut figures = ComparedFigures {
        amount: cell(1, money)?,
        energy: cell(2, |text| amount::kwh(text).map(|it| it.0))?,
        ..ComparedFigures::default()
    };
    (figures.demand, figures.fee) = (cell(3, money)?, cell(4, money)?);
    Ok(figures)
}
