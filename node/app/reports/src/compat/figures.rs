//! The derivations that a month's `ParkFigures` have superseded.

use wattle_client::api::GreenPark;
use wattle_formats::bill::{Bill, LineKind};
use wattle_formats::books::{Observed, ParkFigures, narrow};
use wattle_market::green::ParkUse;
use wattle_market::interval::LocalMonth;
use wattle_market::units::WattHours;

use crate::park::disclosure::publishable;
use crate::park::flows::{Flows, ParkTotals};
use crate::trading::TradedEnergy;
use crate::year::YearMonth;

#[doc(hidden)]
impl YearMonth {
    /// A month without its account or its money. The emission `factor` is in mg/kWh.
    pub fn new(
        month: LocalMonth,
        green: Observed<GreenPark>,
        import: Observed<WattHours>,
        factor: i128,
    ) -> YearMonth {
        let traced = green.map(ParkUse::from);
        let mut figures = ParkFigures::of_month(None, traced, None);
        if import.is_measured() {
            figures.imported = import.map(|it| it.0.into());
        }
        let traced = traced.value().unwrap_or_default();
        YearMonth::of(month, figures.at_factor(Some(factor)), traced)
    }
}

#[doc(hidden)]
impl Flows {
    /// The flows on a bill, which records only the energy that crossed the tenant's connection.
    /// Sales are reported as `solar`, and purchases as `used`.
    pub fn billed(bill: &Bill) -> Flows {
        let traded = TradedEnergy::of(
            bill.lines
                .iter()
                .map(|it| (it.kind, it.energy.0.into(), it.amount.0.into())),
        );
        let energy = |value| WattHours(narrow(value));
        Flows::measured(
            energy(traded.sold + traded.to_grid),
            WattHours::ZERO,
            energy(traded.bought + traded.from_grid),
        )
        .trading(energy(traded.bought), energy(traded.sold))
    }

    /// Lets billed flows show the solar energy that stayed in the park without a trade. The sellers
    /// and the buyers share it in proportion to what their bills assign to the grid.
    pub fn share_resold(bills: &mut [Flows], resold: WattHours) {
        let side = |of: fn(&Flows) -> i64| -> Vec<(usize, WattHours)> {
            bills
                .iter()
                .map(|it| WattHours(of(it).max(0)))
                .enumerate()
                .collect()
        };
        let needs = side(|it| it.used.0 - it.from_neighbors.0);
        let surpluses = side(|it| it.solar.0 - it.to_neighbors.0);
        Flows::exchange(bills, &needs, &surpluses, resold);
    }
}

#[doc(hidden)]
impl ParkTotals {
    /// The public totals of a month's bills, one for each tenant.
    pub fn of_bills(bills: &[Bill]) -> ParkTotals {
        let tenants = Vec::from_iter(bills.iter().map(Flows::billed));
        let all = ParkTotals::of(tenants.iter().sum());
        let rows = tenants.iter().map(|it| [it.used.0, it.solar.0]);
        let [used, solar] = publishable(&Vec::from_iter(rows));
        // The volumes of the pool and the auctions are public, but a contract's deliveries are not.
        let contracts = bills.iter().map(|bill| {
            let energy = |kind| bill.lines.iter().filter(move |it| it.kind == kind);
            [LineKind::SupplySold, LineKind::SupplyBought]
                .map(|kind| energy(kind).map(|it| it.energy.0).sum::<i64>())
        });
        let contracts = Vec::from_iter(contracts);
        let is_safe =
            |side: usize| publishable(&Vec::from_iter(contracts.iter().map(|it| [it[side]])))[0];
        ParkTotals {
            solar: all.solar.filter(|_| solar),
            battery: all.battery,
            grid: all.grid.filter(|_| used && solar),
            used: all.used.filter(|_| used),
            shared: all.shared.filter(|_| is_safe(0) && is_safe(1)),
            ..ParkTotals::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_formats::bill::BillLine;
    use wattle_formats::registration::ParticipantId;
    use wattle_market::interval::DeliveryInterval;

    fn bill(lines: &[(LineKind, i64)]) -> Bill {
        let line = |&(kind, energy): &(LineKind, i64)| BillLine {
            kind,
            price: None,
            energy: WattHours(energy),
            amount: Default::default(),
        };
        Bill {
            month: LocalMonth::of(DeliveryInterval(2_000_000), 480),
            participant: ParticipantId(1),
            lines: lines.iter().map(line).collect(),
            purchases: Default::default(),
            fees: Default::default(),
            sales: Default::default(),
            total: Default::default(),
            to_residue: Default::default(),
        }
    }

    #[test]
    fn public_monthly_totals_withhold_a_sole_producers_output_and_contracts() {
        use LineKind::*;
        let month = |sold, bought| {
            let buyer = bill(&[(GridEnergy, 100), (bought, 10), (Wheeling, 10)]);
            let roof = bill(&[(sold, 30), (FeedIn, 7)]);
            ParkTotals::of_bills(&[buyer.clone(), buyer.clone(), buyer, roof])
        };
        let pooled = month(PoolSold, PoolBought);
        assert_eq!(
            (pooled.used, pooled.shared),
            (Some(WattHours(330)), Some(WattHours(30)))
        );
        assert_eq!((pooled.solar, pooled.grid), (None, None));
        assert_eq!(month(SupplySold, SupplyBought).shared, None);
    }
}
