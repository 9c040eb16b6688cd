//! `wattle billing notice`: a closed month's totals for all tenants.

use tr::tr;
use wattle_client::api::Registry;
use wattle_market::interval::LocalMonth;
use wattle_office::documents::notice;

use crate::shared::client::accounts;
use crate::shared::client::park::Park;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::{Output, PageFormat};

pub(super) fn run(
    month: Option<LocalMonth>,
    format: PageFormat,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    output.check_format(format != PageFormat::Text)?;
    let client = park.private_client(park.reader_key()?);
    let mut closed = client.months()?.months.into_iter().map(|it| it.month);
    let month = closed.rfind(|it| month.is_none_or(|wanted| wanted == *it));
    let reconciled = month.map(|it| client.reconciliation(it)).transpose()?;
    let reconciled = reconciled.flatten().ok_or_else(|| {
        Failure::new(
            Exit::Failure,
            tr!("only a closed month has a notice"),
            "wattle months",
        )
    })?;
    let office = park.office(registry);
    let landlord = registry
        .month_terms
        .last()
        .map(|it| it.terms.residue_owner)
        .unwrap_or_default();
    let issuer = accounts::customer(&client, landlord, office)?
        .landlord
        .legal_name;
    let document = notice(&reconciled, &issuer, office);
    let figures = serde_json::json!({
        "month": reconciled.month,
        "utility_bill": reconciled.utility_bill,
        "energy": reconciled.energy,
        "shared_energy": reconciled.shared_energy,
        "utility_price": reconciled.prices.utility,
        "price_charged": reconciled.prices.charged,
    });
    output.document(&figures, &document, format)
}
