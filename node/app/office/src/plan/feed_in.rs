//! Compares the plants' feed-in prices with what the utility paid for exports.

use tr::tr;
use wattle_client::api::DraftMonth;
use wattle_formats::bill::LineKind;
use wattle_formats::books::Reconciliation;
use wattle_market::units::Price;
use wattle_words::shown;

use crate::Park;

/// The two prices may differ by this fraction of the feed-in price.
const TOLERANCE_DIVISOR: u64 = 10;
/// Prices are set in steps of 0.0001 CNY/kWh.
const PRICE_STEP: i64 = 100;

/// Who loses how much by the difference, and the command that ends it. `None` if the prices agree,
/// or if no tenant is paid the feed-in price.
pub(super) fn mismatch(
    draft: &DraftMonth,
    reconciliation: &Reconciliation,
    park: Park<'_>,
) -> Option<String> {
    let registry = park.registry;
    let status = &draft.status;
    let paid = Price((reconciliation.prices.exports?.0 + PRICE_STEP / 2) / PRICE_STEP * PRICE_STEP);
    let versions = registry.fixed_terms.iter();
    let terms = versions
        .rev()
        .find(|it| it.from <= status.last)
        .map_or(registry.terms, |it| it.terms);
    let has_spot_prices = registry.spot.iter().any(|it| it.at(status.last).is_some());
    let weighted = reconciliation.solar.as_ref().and_then(|it| it.feed_in);
    let feed_in = weighted.unwrap_or(terms.feed_in);
    if has_spot_prices || paid.0.abs_diff(feed_in.0) <= feed_in.0.unsigned_abs() / TOLERANCE_DIVISOR
    {
        return None;
    }

    let landlord = registry.month_terms.last()?.terms.residue_owner;
    let bills = draft
        .bills
        .iter()
        .filter(|it| it.bill.participant != landlord);
    let lines = bills
        .flat_map(|it| &it.bill.lines)
        .filter(|it| it.kind == LineKind::FeedIn);
    let sold: i128 = lines.map(|it| i128::from(it.energy.0)).sum();
    // What stayed in the park was resold at retail prices.
    let energy = sold.min(reconciliation.utility_bill.as_ref()?.exported.0.into());
    let loss = Some(energy * i128::from(feed_in.0 - paid.0)).filter(|it| *it != 0)?;

    let loser = if loss > 0 {
        tr!("the landlord loses {}", shown::money(loss))
    } else {
        tr!("the tenants who sell lose {}", shown::money(-loss))
    };
    let plants = reconciliation.solar.iter().flat_map(|it| &it.plants);
    let from = wattle_reports::checks::billing::time_argument(status.first, park.offset());
    // One price for all would charge an old plant for a new one's lower price.
    if registry.shares_solar(status.first) && (plants.count() > 1 || feed_in != terms.feed_in) {
        return Some(tr!(
            "the utility paid {0} CNY/kWh for exports, but the plants' feed-in prices average {1}, \
             so {2}; to give a plant the price that the utility pays for it, run: {3}",
            shown::price(paid),
            shown::price(feed_in),
            loser,
            format!(
                "wattle registrar plant-set --point POINT --feed-in PRICE --from {from} --reason TEXT"
            )
        ));
    }

    let command = format!(
        "wattle registrar terms set --feed-in {} --export {} --wheeling {} --from {} --reason TEXT",
        shown::price(paid),
        shown::price(terms.export.min(paid)),
        shown::price(terms.wheeling),
        from
    );
    Some(tr!(
        "the utility paid {0} CNY/kWh for exports, but the feed-in price is {1}, so {2}; to pass \
         on the utility's price, run: {3}",
        shown::price(paid),
        shown::price(terms.feed_in),
        loser,
        command
    ))
}
