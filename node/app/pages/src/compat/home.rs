//! The earlier ways to render Home, which [`with_details`] replaces.

use wattle_client::api::DisputeThread;

use crate::frame::Content;
use crate::tenant::home::{Details, Home, with_details};
use crate::tenant::measured::HandReadings;

/// Renders the page of a tenant with interval meters and no answered dispute.
pub fn home(page: &Home) -> Content {
    render(page, None, &[])
}

/// Renders the page with the office's recent answers. `readings` replace the estimated figures.
pub fn render(page: &Home, readings: Option<&HandReadings>, answered: &[DisputeThread]) -> Content {
    with_contracts(page, readings, answered, &[])
}

/// The same, with one sentence for each running solar contract.
pub fn with_contracts(
    page: &Home,
    readings: Option<&HandReadings>,
    answered: &[DisputeThread],
    contracts: &[String],
) -> Content {
    with_details(
        page,
        &Details {
            readings,
            answered,
            contracts,
            ..Details::default()
        },
    )
}
