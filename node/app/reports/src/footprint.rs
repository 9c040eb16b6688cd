//! A tenant's green energy and CO₂, as every screen and the bill show them.

use serde::Serialize;
use tr::tr;
use wattle_client::api::{Day, Registry};
use wattle_formats::books::{Withheld, narrow};
use wattle_market::units::WattHours;
use wattle_words::{shown, view};

use crate::usage::Totals;

/// The green energy and the emissions of a period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Footprint {
    /// The consumption that certificates match in the same interval. `None` if it is not measured,
    /// or if notes have made it unknown.
    pub green_wh: Option<i128>,
    /// Its share of the consumption, in basis points.
    pub green_share_bp: Option<i128>,
    /// False for hand-read meters, which do not show when the energy was used.
    pub is_green_measured: bool,
    /// The energy from neighbors and from the grid.
    pub purchased_wh: i128,
    /// The location-based CO₂ of that energy. `None` if the days do not state it.
    pub co2_ug: Option<i128>,
    /// The same without the purchases that came with the park's certificates. `None` if the green
    /// energy is unknown.
    pub co2_after_certificates_ug: Option<i128>,
}

impl Footprint {
    /// The footprint of a sum of days.
    pub fn of(total: &Day) -> Footprint {
        let is_green_measured = total.green.0 > 0 || total.unmeasured.0 <= total.used.0.max(0) / 2;
        let green = i128::from(total.green.min(total.used).0.max(0));
        let green_wh = (is_green_measured && withheld(total).is_none()).then_some(green);

        // Certificates for a point's own solar energy cover nothing that it purchased.
        let purchased = total.purchased();
        let own = (i128::from(total.used.0) - purchased).max(0);
        let after_certificates = green_wh.zip(total.co2_ug).map(|(green, co2)| {
            let uncovered = purchased - (green - own).max(0);
            (i128::from(co2) * uncovered)
                .checked_div(purchased)
                .unwrap_or(0)
        });

        Footprint {
            co2_after_certificates_ug: after_certificates,
            green_wh,
            green_share_bp: green_wh.and_then(|it| shown::share(it, total.used.0.into())),
            is_green_measured,
            purchased_wh: purchased,
            co2_ug: total.co2_ug.map(i128::from),
        }
    }

    /// The certificates' share of the consumption, with its label.
    pub fn green_share(&self) -> (String, String) {
        let share = if self.is_green_measured {
            shown::percent(self.green_share_bp)
        } else {
            tr!("not measured")
        };
        (tr!("Certificate-matched green share"), share)
    }

    /// The share, the green energy and the CO₂, as labeled values.
    pub fn figures(&self) -> Vec<(String, String)> {
        let kwh = |it| tr!("{} kWh", shown::short_kwh(it));
        let green = self.green_wh.map_or(view::WITHHELD.into(), kwh);
        let tonnes = |it| format!("{} t", shown::tonnes(it));

        let mut figures = vec![self.green_share()];
        figures.extend(self.is_green_measured.then(|| (tr!("Green energy"), green)));
        figures.extend(self.co2_ug.map(|it| (tr!("CO₂ emissions"), tonnes(it))));
        figures.extend(
            self.co2_after_certificates_ug
                .map(|it| (tr!("CO₂ after park certificates"), tonnes(it))),
        );
        figures
    }

    /// Says what each of the two CO₂ figures is for, if there are two.
    pub fn purposes(&self) -> Option<String> {
        self.co2_after_certificates_ug.map(|_| {
            tr!("Report the first CO₂ figure as location-based. The second credits the park's solar energy.")
        })
    }

    /// Explains the CO₂, and a green share that is not measured.
    pub fn remark(&self) -> Option<String> {
        let factor = self.co2_ug?.checked_div(self.purchased_wh)?;
        let mut text = tr!(
            "CO₂ = {0} kWh purchased × {1}.",
            shown::short_kwh(self.purchased_wh),
            shown::emission_factor(factor)
        );
        if let Some(purposes) = self.purposes() {
            text = format!("{text} {purposes}");
        }
        if !self.is_green_measured {
            text += &tr!(" A green share needs a reading for every 15 minutes.");
        }
        Some(text)
    }
}

/// The figures that notes have made unknown. Without any certificates, the green share stays zero.
pub(crate) fn withheld(total: &Day) -> Option<Withheld> {
    total
        .withheld
        .filter(|it| total.green.0 > 0 || *it == Withheld::Consumption)
}

/// Adds the CO₂ and the unmeasured consumption to the totals of a day or an interval.
pub(crate) fn assess(totals: &mut Totals, registry: &Registry) {
    let factor = registry.factor_over(totals.period());
    let unmeasured = i128::from(totals.day.used.0) * i128::from(totals.estimated);

    // Milligrams per kilowatt-hour times watt-hours are micrograms.
    totals.day.co2_ug = Some(narrow(totals.day.purchased() * factor));
    totals.day.unmeasured = WattHours(narrow(unmeasured / i128::from(totals.intervals.max(1))));
}
