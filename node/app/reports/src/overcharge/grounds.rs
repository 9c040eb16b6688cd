//! What a month's answer rests on, and what would settle it.

use tr::tr;
use wattle_formats::books::{
    BandComparison, ComparedFlows, EnergyComparison, Overcharge, OverchargeObstacle,
};
use wattle_formats::metering::BANDS;
use wattle_formats::record::BasicCharge;
use wattle_market::interval::LocalMonth;
use wattle_market::units::{Money, Price, WattHours};
use wattle_words::shown;

use super::months_text;
use crate::bands;

#[derive(Debug, Clone)]
pub(super) struct Grounds {
    pub(super) month: LocalMonth,
    pub(super) surcharge: Option<Price>,
    obstacles: Vec<OverchargeObstacle>,
    excused: Money,
    band_prices: Option<[Option<Price>; BANDS]>,
    oversold_band: Option<BandComparison>,
    basic_charge: Option<BasicCharge>,
    confirmed_bp: Option<u32>,
    comparison: Option<EnergyComparison>,
}

impl Grounds {
    pub(super) fn of(month: LocalMonth, verdict: &Overcharge) -> Grounds {
        // A tenant who is overcharged anyway can have a few fen excused.
        let is_noticeable = verdict.excused >= Money::YUAN;
        Grounds {
            month,
            surcharge: verdict.surcharge,
            obstacles: verdict.obstacles.clone(),
            excused: if is_noticeable {
                verdict.excused
            } else {
                Money::ZERO
            },
            band_prices: verdict.band_prices,
            oversold_band: verdict.oversold_band.filter(|_| verdict.limit.is_weighted),
            basic_charge: verdict.basic_charge,
            confirmed_bp: verdict.confirmed_bp,
            comparison: verdict.energy_comparison,
        }
    }

    /// One text for each obstacle.
    pub(super) fn doubts(&self) -> Vec<String> {
        let text = |obstacle: &OverchargeObstacle| match (obstacle, self.confirmed_bp) {
            (OverchargeObstacle::BilledEnergy, Some(share)) => self
                .oversold_band
                .map_or_else(|| self.unconfirmed_text(share), oversold_text),
            (OverchargeObstacle::DemandLine, _) => self.missing_lines_text(),
            _ => obstacle_text(*obstacle),
        };
        self.obstacles.iter().map(text).collect()
    }

    fn unconfirmed_text(&self, confirmed_bp: u32) -> String {
        let Some((comparison, flows)) = self.comparison.and_then(|it| Some((it, it.flows?))) else {
            return tr!(
                "A meter has only its opening register, so nothing confirms the billed kWh. The \
                 close of the month that has its next reading settles this."
            );
        };

        let share = tr!(
            "Nothing confirms {} of the billed kWh, and without those there is an excess.",
            shown::percent(10_000 - i128::from(confirmed_bp))
        );
        let figures = flows_text(months_text(comparison.first, comparison.last), flows);
        format!("{share} {figures} {}", unconfirmed_remedy(flows))
    }

    fn missing_lines_text(&self) -> String {
        match (self.band_prices, self.basic_charge) {
            (Some(_), Some(it)) if it.is_capacity => tr!(
                "The result depends on how the leases pass on the utility's capacity charge. The \
                 office can bill it by each tenant's kVA (wattle treasurer bill record --pass-on \
                 capacity)."
            ),
            (_, Some(_)) => tr!(
                "The result depends on the kWh and price of each band. The office can record them \
                 from the utility bill (wattle treasurer bill record)."
            ),
            (_, None) => tr!(
                "The result depends on the kWh and price of each band, and on the demand or \
                 capacity. The office can record them from the utility bill (wattle treasurer \
                 bill record)."
            ),
        }
    }

    /// The lines that the office typed.
    fn entries(&self) -> Vec<String> {
        let prices = (0..).zip(self.band_prices.unwrap_or_default());
        let prices = prices.filter_map(|(band, price)| {
            Some(tr!(
                "{0} {1} CNY/kWh",
                bands::name(band),
                shown::price(price?)
            ))
        });
        let basic = self.basic_charge.map(|charge| {
            let amount = shown::short_kwh(charge.watts.into());
            if charge.is_capacity {
                tr!("{0} kVA at {1} CNY/kVA", amount, shown::price(charge.price))
            } else {
                tr!("{0} kW at {1} CNY/kW", amount, shown::price(charge.price))
            }
        });
        prices.chain(basic).collect()
    }
}

fn oversold_text(band: BandComparison) -> String {
    let kwh = |energy: WattHours| shown::decimal(energy.0.into(), 1_000, 0);
    tr!(
        "The tenants were billed {0} kWh in the {1}, but the utility supplied only {2} kWh in it. \
         Ask for the meters' registers, and for the hours to which they are set.",
        kwh(band.metered),
        bands::name(band.band),
        kwh(band.bought)
    )
}

fn flows_text(months: String, flows: ComparedFlows) -> String {
    let kwh = |it: WattHours| shown::decimal(it.0.into(), 1_000, 0);
    let [imported, purchased, delivered] =
        [flows.imported, flows.purchased, flows.delivered].map(kwh);
    if flows.delivered == WattHours::ZERO {
        return tr!(
            "For the days of {0}, the points took {1} kWh, and the park imported {2} kWh.",
            months,
            purchased,
            imported
        );
    }

    tr!(
        "For the days of {0}, the points took {1} kWh, the park imported {2} kWh and its plants \
         delivered {3} kWh. Its export in kWh was {4}.",
        months,
        purchased,
        imported,
        delivered,
        flows.exported.map_or_else(|| tr!("unknown"), kwh)
    )
}

fn unconfirmed_remedy(flows: ComparedFlows) -> String {
    match flows.exported {
        None => tr!(
            "The office can record the utility bill again with its exports, or state that there \
             were none."
        ),
        Some(_) if flows.unknown > WattHours::ZERO => tr!(
            "A failed check contradicts the plants' output or the export. Ask for those meters' \
             readings and ratios."
        ),
        Some(_) if flows.uncertain > WattHours::ZERO => tr!(
            "The readings cover other days than the utility's. The next close may settle this, and \
             so would a round that includes the main meter."
        ),
        Some(_) => tr!("Ask for the paper bill, and for the meters' readings and ratios."),
    }
}

/// What the weighting excused, and on which of the office's entries.
pub(super) fn weighting_sentences(months: &[Grounds]) -> Vec<String> {
    let months = months.iter().filter(|it| it.excused > Money::ZERO);
    let mut all = Vec::new();
    for month in months.clone().filter(|it| !it.entries().is_empty()) {
        all.push(tr!(
            "{0}: The costs rest on these lines of the utility bill, as the office typed them: {1}.",
            month.month,
            month.entries().join(&tr!(", "))
        ));
    }

    let assumed = months.filter(|it| it.band_prices.is_none());
    let names = Vec::from_iter(assumed.clone().map(|it| it.month.to_string()));
    if !names.is_empty() {
        all.push(tr!(
            "{0}: The utility's band prices are missing, or its bill's lines do not explain its \
             total. If the park's prices do not follow the utility's, up to {1} more is an excess. \
             The kWh and price of each band, with the demand or capacity, would settle this.",
            names.join(", "),
            shown::money(assumed.map(|it| i128::from(it.excused.0)).sum())
        ));
    }
    all
}

/// What is missing or contradicted, and which input would settle it.
fn obstacle_text(obstacle: OverchargeObstacle) -> String {
    use OverchargeObstacle::*;
    match obstacle {
        UtilityBill => tr!(
            "No utility bill with imported energy is recorded. The office can record it (wattle \
             treasurer bill record)."
        ),
        ExportCredit => tr!(
            "The utility's payment for exports is not recorded. The office can record the utility \
             bill again with that payment."
        ),
        ItemizedBills => tr!(
            "The invoices predate the billing rules, and do not itemize grid energy. Only the \
             tenants' paper bills can settle this."
        ),
        WholeMonth => tr!(
            "Part of the month is not finally settled. The readings of the intervals on hold \
             would settle this."
        ),
        LoadCurve => tr!(
            "This node is still rebuilding the month's load curve. After 13 months, only an \
             export has it."
        ),
        Identity => tr!(
            "The meters, bills and balances do not add up. Ask for the readings of each sub-meter \
             and its parent."
        ),
        UtilityEnergy => tr!(
            "The utility bill's energy differs from the main meter. Ask for the paper bill, and \
             for the main meter's readings and ratio."
        ),
        NegativeLosses => tr!(
            "The tenants' meters show more than the grid supplied. Ask for the paper bill, and \
             for the meters' readings and ratios."
        ),
        UtilityPrice => tr!(
            "The utility bill's average price is implausible. Ask for the paper bill. If a charge \
             for demand or capacity explains it, the office can record that (wattle treasurer \
             bill record)."
        ),
        UnknownExport => tr!(
            "Nothing measured the park's export, so inflated bills could hide in it. The office \
             can record the utility bill again with its exports, \
             or read a main export meter."
        ),
        ImpossibleOutput => tr!(
            "A plant reports impossible output, so inflated bills could hide in it. Ask for its \
             meter's readings and ratio, and for the rating of its panels."
        ),
        UnreadMeter => tr!(
            "The meter of a plant, or of a tenant who pays a fee, was not read. The close of the \
             month that has its next reading settles this."
        ),
        ExportPrice => tr!(
            "The utility's payment for exports is too high for the exported energy. Ask for its \
             statement of exports."
        ),
        NextMonth => tr!(
            "The bills cover other days than the utility's, so their energy is not confirmed \
             yet. The next month's close, with its utility bill, settles this."
        ),
        BilledEnergy => tr!(
            "The bills have more energy than the utility's, also together with the neighboring \
             months. Ask for the paper bills, and for a reading of all meters on the day on which \
             the utility reads."
        ),
        LongPeriod => tr!(
            "A reading period is over a week too long, and reaches into a month whose price is \
             unknown. That month's close, with its utility bill, settles this."
        ),
        ReplacedUtilityBill => tr!(
            "The utility bill or its lines were changed after the approval, and the earlier \
             entries show a higher excess. Ask for the paper bill."
        ),
        Cut => tr!(
            "This export may lack later notes and refunds. Verify a full export that continues \
             beyond the month's close."
        ),
        _ => tr!("An input is missing."),
    }
}
