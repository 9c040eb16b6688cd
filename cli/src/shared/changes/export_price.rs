//! Checks the export price against the retail prices.
//!
//! When one battery discharges into another, the bills show an export and a purchase. If the export
//! price is at or above the retail price, the owner of both batteries earns the difference on every
//! cycle, at the park's expense. Fair intervals pin a lower export price automatically (rules.md,
//! section 23).

use clap::Args as ClapArgs;
use tr::tr;
use wattle_client::api::RegisteredTariff;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Price;

use crate::shared::terminal::failure::Failure;

/// What is allowed of an export price.
#[derive(Debug, Clone, Copy, Default, ClapArgs)]
pub(crate) struct ExportPriceArgs {
    /// Allow an export price at or above the lowest retail price. Without the fairness rules,
    /// tenants can then profit at the park's expense by cycling energy between two batteries
    #[arg(long)]
    pub(crate) export_above_retail: bool,
}

/// The lowest retail price from `gate` on, ignoring tariffs that are superseded by then.
pub(crate) fn lowest(tariffs: &[RegisteredTariff], gate: DeliveryInterval) -> Option<Price> {
    let in_force = crate::shared::files::published::current(tariffs, gate);
    in_force.filter_map(|tariff| tariff.lowest).min()
}

/// The price that an export price starting at `from` must stay below, or `None` if the fairness
/// rules apply by then.
pub(crate) fn bound(
    lowest: Option<Price>,
    from: DeliveryInterval,
    fair_from: Option<DeliveryInterval>,
) -> Option<Price> {
    let is_fair = fair_from.is_some_and(|fair| fair <= from);
    lowest.filter(|_| !is_fair)
}

/// Refuses an export price that is not below the lowest retail price, unless that is allowed.
pub(crate) fn check(
    export: Price,
    lowest: Option<Price>,
    allowed: ExportPriceArgs,
) -> Result<(), Failure> {
    match lowest {
        Some(lowest) if export >= lowest && !allowed.export_above_retail => Err(Failure::usage(
            tr!(
                "the export price ({export}) is not below the lowest retail price \
                     ({lowest}), so tenants could profit by cycling energy between two batteries",
                export,
                lowest
            ),
            tr!(
                "lower the export price, activate the fairness rules first, or override with \
                 --export-above-retail"
            ),
        )),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_formats::registration::TariffId;
    use wattle_office::plan::prices::export_below as below;

    #[test]
    fn an_export_price_must_be_below_the_lowest_retail_price() {
        let lowest = Some(Price(260_000));
        let refused = ExportPriceArgs::default();
        let allowed = ExportPriceArgs {
            export_above_retail: true,
        };
        assert!(check(Price(259_999), lowest, refused).is_ok());
        assert!(check(Price(260_000), lowest, refused).is_err());
        assert!(check(Price(260_000), lowest, allowed).is_ok());
        assert!(check(Price(260_000), None, refused).is_ok());
    }

    #[test]
    fn export_price_is_unbounded_under_the_fairness_rules() {
        let lowest = Some(Price(260_000));
        let fair = Some(DeliveryInterval(20));
        let bound = |from, fair| bound(lowest, DeliveryInterval(from), fair);
        assert_eq!((bound(19, fair), bound(20, fair)), (lowest, None));
        assert_eq!(bound(20, None), lowest);
    }

    #[test]
    fn lowest_retail_price_ignores_superseded_tariffs() {
        let tariff = |id, from, lowest| RegisteredTariff {
            id: TariffId(id),
            from: DeliveryInterval(from),
            price: Price(lowest),
            lowest: Some(Price(lowest)),
            prices: None,
            by_calendar: None,
        };
        let tariffs = [tariff(1, 10, 100), tariff(1, 20, 300), tariff(2, 10, 200)];
        let from = |gate| lowest(&tariffs, DeliveryInterval(gate));
        assert_eq!(from(19), Some(Price(100)));
        assert_eq!(from(20), Some(Price(200)));
    }

    #[test]
    fn default_export_price_stays_below_the_lowest_retail_price() {
        assert_eq!(below(Price(300_000), Price(260_000)), Price(250_000));
        assert_eq!(below(Price(300_000), Price(400_000)), Price(300_000));
        assert_eq!(below(Price(300_000), Price(4_000)), Price(0));
    }
}
