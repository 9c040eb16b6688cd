//! Enters the utility's bills, and passes on its capacity charge.

use wattle_formats::billing::UtilityBill;
use wattle_formats::event::Action;
use wattle_formats::metering::BandWindow;
use wattle_formats::record::{BasicCharge, DemandLine, UtilityLines};
use wattle_market::capacity::CapacityPrices;
use wattle_market::grid_bill::GridLines;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, Price, WattHours};
use wattle_office::values;

use super::super::{FEED_IN, KVA_PRICE, Paper, start_of};
use super::{Clerk, Entered, interval, watt_hours};

/// The places of the peak and the valley among the bands.
const BANDS: [usize; 2] = [1, 3];

fn money(yuan: f64) -> Money {
    Money((yuan * 100.0).round() as i64 * Money::FEN.0)
}

fn price(yuan: f64) -> Price {
    Price((yuan * 1e6).round() as i64)
}

fn watts(kw: f64) -> u32 {
    (kw * 1e3) as u32
}

impl Clerk<'_> {
    /// A point that only generates gets the smallest contract.
    pub(super) fn share_capacity(&mut self) {
        if self.terms.kva == 0.0 {
            return;
        }

        let from = interval(start_of(self.truth.months.start));
        let prices = Some(CapacityPrices {
            connected_w: watts(self.terms.kva),
            capacity: price(KVA_PRICE).0,
            ..CapacityPrices::default()
        });
        self.office.submit(Action::SetCapacity { from, prices });

        let capacities = self.truth.capacities(self.terms.kva);
        let points = self.office.at_counter(|park, _| {
            Vec::from_iter(park.registry.points.iter().map(|it| it.point.id))
        });
        for point in points {
            let own = capacities.get(point.0 as usize - 1);
            let watts = own.map_or(1, |it| watts(*it));
            self.office
                .submit(Action::SetContract { point, from, watts });
        }
    }

    pub(super) fn enter_utility_bill(&mut self, month: usize) {
        let mut paper = self.truth.paper(month);
        paper.exported *= f64::from(self.terms.enters_export);
        (self.terms.falsify)(&mut paper, &self.terms);

        let exports = money(paper.exported * FEED_IN);
        let bill = UtilityBill {
            imported: watt_hours(paper.imported()),
            exported: watt_hours(paper.exported),
            amount: Money(money(paper.charges()).0 - exports.0),
            reference: format!("U{month}"),
        };
        let month = Clerk::month(month);
        if exports.0 > 0 {
            let lines = GridLines {
                exports,
                ..GridLines::default()
            };
            let source = bill.reference.clone();
            self.office.submit(Action::SetGridLines {
                month,
                lines,
                source,
            });
        }
        self.office
            .submit(Action::RecordUtilityBill { month, bill });

        if self.terms.entered == Entered::Everything {
            self.office.submit(self.lines(month, &paper).action());
        }
        if self.terms.entered != Entered::Totals && paper.demand_price > 0.0 {
            let mut line = DemandLine::new(month, watts(paper.peak_kw), price(paper.demand_price));
            if self.terms.entered == Entered::Everything {
                line.bands = band_totals(&paper);
                line.windows = self.windows();
            }
            self.office.submit(line.action());
        }
    }

    fn lines(&self, month: LocalMonth, paper: &Paper) -> UtilityLines {
        let mut lines = UtilityLines::new(month);
        lines.energies = band_totals(paper);
        for (band, own) in BANDS.into_iter().zip(paper.prices) {
            lines.prices[band] = Some(price(own));
        }
        lines.windows = self.windows();

        let demand = BasicCharge::demand(watts(paper.peak_kw), price(paper.demand_price));
        let capacity = BasicCharge::capacity(watts(paper.kva), price(KVA_PRICE));
        lines.basic = [demand, capacity].into_iter().find(|it| it.amount() > 0);
        lines.adjustments = money(paper.adjustment());
        lines.added_losses = watt_hours(paper.added_losses);
        lines.has_no_export = self.terms.enters_export && paper.exported == 0.0;
        lines
    }

    fn windows(&self) -> Vec<BandWindow> {
        let windows = self.truth.hours.parts().map(|(quarters, is_peak)| {
            let band = if is_peak { "peak" } else { "valley" };
            let [from, until] = [quarters.start / 4, quarters.end / 4];
            values::window(&format!("{band}={from:02}:00-{until:02}:00")).unwrap()
        });
        windows.collect()
    }
}

fn band_totals(paper: &Paper) -> Option<[WattHours; 5]> {
    values::all_bands(&[0, 1].map(|it| (BANDS[it], watt_hours(paper.energies[it]))))
}
