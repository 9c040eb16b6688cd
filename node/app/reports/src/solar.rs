//! The solar account and the emissions of some months, as the office and the regulator read them.

use std::collections::BTreeMap;

use serde::Serialize;
use tr::tr;
use wattle_formats::books::{
    Observed, ParkFigures, PlantAccount, Reconciliation, SolarAccount, SolarFlows,
};
use wattle_formats::registration::CarbonFactor;
use wattle_market::interval::LocalMonth;
use wattle_market::units::WattHours;
use wattle_words::document::Document;
use wattle_words::language::translated;
use wattle_words::shown;
use wattle_words::table::Table;

use crate::overcharge::{Names, months_text};

/// The green share and the CO₂ of some months, with what casts doubt on them.
#[derive(Debug, Clone, Serialize)]
pub struct PeriodGreen {
    /// The first month.
    pub first: LocalMonth,
    /// The last month.
    pub last: LocalMonth,
    /// The share of the consumption that the park's solar energy covered, in basis points.
    pub green_share_bp: Observed<i128>,
    /// The location-based CO₂ of the import, in grams.
    pub co2_g: Observed<i128>,
    /// The months whose generation is impossible, or contradicted by the grid connection.
    pub contradicted: Vec<LocalMonth>,
    /// The months whose import is contradicted.
    pub contradicted_imports: Vec<LocalMonth>,
    /// The emission factors that were applied, each once.
    pub factors: Vec<CarbonFactor>,
    /// The green energy that was also registered for sale, in Wh.
    pub registered_for_sale: i128,
    /// The emission factors that no grid in China has, in mg/kWh, by month.
    pub implausible_factors: BTreeMap<LocalMonth, u32>,
    /// How much less the sellers got than the utility's price for exports, in nano-yuan.
    pub underpaid: i128,
    /// The months that this leaves out, because that price is unknown.
    pub underpaid_unknown: Vec<LocalMonth>,
    /// Whether a plant has no rating, so that its output is not checked.
    pub has_unrated_plant: bool,
}

impl PeriodGreen {
    /// Sums some reconciliations, oldest first. `None` without any.
    pub fn of(months: &[Reconciliation]) -> Option<PeriodGreen> {
        let sum: ParkFigures = months.iter().map(Reconciliation::figures).sum();
        let accounts = || months.iter().filter_map(|it| it.solar.as_ref());
        let implausible = months.iter().filter_map(|month| {
            let emissions = month.emissions.as_ref().filter(|it| !it.is_plausible())?;
            Some((month.month, emissions.factor.milligrams_per_kwh))
        });
        let select = |is_wanted: fn(&Reconciliation) -> bool| {
            Vec::from_iter(months.iter().filter(|it| is_wanted(it)).map(|it| it.month))
        };
        let emissions = months.iter().filter_map(|it| it.emissions.as_ref());
        let mut factors = Vec::from_iter(emissions.map(|it| it.factor.clone()));
        factors.dedup();

        Some(PeriodGreen {
            first: months.first()?.month,
            last: months.last()?.month,
            green_share_bp: sum.green_share_bp(),
            co2_g: sum.co2_ug.map(|it| it / 1_000_000),
            contradicted: select(Reconciliation::contradicts_green_energy),
            contradicted_imports: select(Reconciliation::contradicts_import),
            factors,
            registered_for_sale: accounts()
                .map(|it| i128::from(it.registered_for_sale.0))
                .sum(),
            implausible_factors: implausible.collect(),
            underpaid: accounts()
                .filter_map(|it| it.underpaid)
                .map(|it| i128::from(it.0))
                .sum(),
            underpaid_unknown: select(|plant| {
                let has_export = plant.energy.exported != Some(WattHours::ZERO);
                has_export
                    && plant
                        .solar
                        .as_ref()
                        .is_some_and(|it| it.underpaid.is_none())
            }),
            has_unrated_plant: accounts()
                .flat_map(|it| &it.plants)
                .any(|it| it.rated_w.is_none()),
        })
    }

    /// Both figures, each with its basis or with the reason to doubt it.
    pub fn answer_text(&self) -> String {
        let share = match self.green_share_bp.value().map(shown::percent) {
            Some(share) if !self.contradicted.is_empty() => tr!("{} (NOT credible)", share),
            _ => with_basis(self.green_share_bp, shown::percent),
        };

        let tonnes = |grams: i128| format!("{} t", shown::tonnes(grams.saturating_mul(1_000_000)));
        let is_credible =
            self.implausible_factors.is_empty() && self.contradicted_imports.is_empty();
        let co2 = match self.co2_g.value().map(tonnes) {
            Some(co2) if !is_credible => tr!("{} (NOT credible)", co2),
            _ => with_basis(self.co2_g, tonnes),
        };
        tr!(
            "{0} and {1} in {2}",
            share,
            co2,
            months_text(self.first, self.last)
        )
    }

    /// One sentence for each emission factor, with its source.
    pub fn factor_texts(&self) -> impl Iterator<Item = String> {
        self.factors.iter().map(|factor| {
            tr!(
                "The emission factor is {0} ({1}, {2}).",
                shown::emission_factor(factor.milligrams_per_kwh.into()),
                translated(&factor.name),
                factor.source
            )
        })
    }

    /// One sentence for each finding that qualifies the answer.
    pub fn findings(&self) -> Vec<String> {
        let mut all = Vec::new();

        if !self.contradicted.is_empty() {
            all.push(tr!(
                "{}: The reported generation is impossible, or the grid connection contradicts it.",
                list(&self.contradicted)
            ));
        }
        if !self.contradicted_imports.is_empty() {
            all.push(tr!(
                "{}: The park's meters contradict the import on which the CO₂ rests.",
                list(&self.contradicted_imports)
            ));
        }
        if self.registered_for_sale > 0 {
            all.push(tr!(
                "{} kWh of the green energy were also registered as certificates for sale, so \
                 their buyers can claim them too.",
                shown::short_kwh(self.registered_for_sale)
            ));
        }
        if let Some(factor) = self.implausible_factors.values().next() {
            all.push(tr!(
                "{0}: No province has an emission factor like {1}.",
                list(&Vec::from_iter(self.implausible_factors.keys().copied())),
                shown::emission_factor((*factor).into())
            ));
        }
        if self.underpaid > 0 {
            all.push(tr!(
                "The sellers of solar energy together got {} less than the utility's price for \
                 exports, after their fees and before valley deductions.",
                shown::money(self.underpaid)
            ));
        }
        if !self.underpaid_unknown.is_empty() {
            all.push(tr!(
                "{}: It is unknown whether the sellers of solar energy got the utility's price, \
                 because its payment for exports is not recorded.",
                list(&self.underpaid_unknown)
            ));
        }
        if self.has_unrated_plant {
            all.push(tr!(
                "A plant has no rating, so the amount of its output is not checked."
            ));
        }
        all
    }
}

fn list(months: &[LocalMonth]) -> String {
    Vec::from_iter(months.iter().map(ToString::to_string)).join(", ")
}

/// Says why the green energy leaves out some months. `None` if there are none.
pub fn unknown_months_text(months: &[LocalMonth]) -> Option<String> {
    (!months.is_empty()).then(|| {
        tr!(
            "{}: The green energy is unknown, and left out. A plant has no generation meter or no \
             reading, or the month is being closed.",
            list(months)
        )
    })
}

/// A figure, and whether it is measured.
pub fn with_basis<T>(figure: Observed<T>, show: impl FnOnce(T) -> String) -> String {
    match figure.map(show) {
        Observed::Measured(value) => tr!("{} (measured)", value),
        Observed::Estimated(value) => tr!("{} (estimated)", value),
        _ => tr!("unknown"),
    }
}

fn whole_kwh(energy: Observed<WattHours>) -> String {
    match energy.map(|it| shown::decimal(it.0.into(), 1_000, 0)) {
        Observed::Measured(value) => value,
        Observed::Estimated(value) => format!("≈{value}"),
        _ => tr!("unknown"),
    }
}

fn cells(flows: &SolarFlows) -> [String; 4] {
    [
        flows.generated,
        flows.used_on_site,
        flows.used_elsewhere,
        flows.exported,
    ]
    .map(whole_kwh)
}

/// The owner's name, and the point if the owner has several plants.
fn plant_name(plant: &PlantAccount, account: &SolarAccount, names: Names<'_>) -> String {
    let of_owner = account
        .plants
        .iter()
        .filter(|it| it.participant == plant.participant);
    if of_owner.count() > 1 {
        tr!("{0}, point {1}", names(plant.participant), plant.point.0)
    } else {
        names(plant.participant)
    }
}

fn rating_text(plant: &PlantAccount) -> String {
    plant
        .rated_w
        .map_or_else(|| tr!("unknown"), |it| shown::short_kwh(it.into()))
}

/// Each plant's rating and daily yield in each month, because modest inflation passes every check.
/// `None` without a plant.
pub fn yields(months: &[Reconciliation], names: Names<'_>) -> Option<Table> {
    let mut table = Table::of([
        tr!("Plant"),
        tr!("Month"),
        tr!(">Rating, kW"),
        tr!(">Generation, kWh"),
        tr!(">kWh per kW and day"),
    ]);

    for (month, account) in months
        .iter()
        .filter_map(|it| Some((it.month, it.solar.as_ref()?)))
    {
        for plant in &account.plants {
            let daily = plant
                .daily_yield
                .map(|it| shown::decimal(it.0.into(), 1_000, 1));
            table.row([
                plant_name(plant, account, names),
                month.to_string(),
                rating_text(plant),
                whole_kwh(plant.energy.generated),
                daily.unwrap_or_else(|| tr!("unchecked")),
            ]);
        }
    }
    (!table.is_empty()).then_some(table)
}

/// One sentence for each plant whose rating the office has corrected.
pub fn corrected_ratings(months: &[Reconciliation], names: Names<'_>) -> Vec<String> {
    let mut by_point = BTreeMap::new();
    for account in months.iter().filter_map(|it| it.solar.as_ref()) {
        for plant in &account.plants {
            let text = plant.registered_w.map(|before| {
                tr!(
                    "The office corrected the rating of {0} from {1} to {2} kW.",
                    plant_name(plant, account, names),
                    shown::short_kwh(before.into()),
                    rating_text(plant)
                )
            });
            by_point.extend(text.map(|it| (plant.point, it)));
        }
    }
    by_point.into_values().collect()
}

/// Appends where a month's solar energy went, and its emissions.
pub(crate) fn add_account(document: &mut Document, month: &Reconciliation, names: Names<'_>) {
    let months = std::slice::from_ref(month);
    let mut notes = Vec::new();

    if let Some(account) = month.solar.as_ref().filter(|it| !it.plants.is_empty()) {
        let mut table = Table::of([
            tr!("Solar energy, kWh"),
            tr!(">Generated"),
            tr!(">Used on site"),
            tr!(">Used elsewhere"),
            tr!(">Exported"),
        ]);
        for plant in &account.plants {
            table.labeled(plant_name(plant, account, names), cells(&plant.energy));
        }
        if account.plants.len() > 1 {
            table.rule();
            table.labeled(tr!("total"), cells(&account.total));
        }
        document.table(table);
        yields(months, names)
            .into_iter()
            .for_each(|it| document.table(it));

        notes.push(tr!(
            "Energy used elsewhere in the park includes line losses. ≈ marks an estimate."
        ));
        notes.extend(account.plants.iter().filter_map(|plant| {
            let price = shown::price(plant.feed_in?);
            Some(tr!(
                "{0} has its own feed-in price of {1} CNY/kWh.",
                plant_name(plant, account, names),
                price
            ))
        }));
        notes.extend(corrected_ratings(months, names));
    }

    if let Some(green) = PeriodGreen::of(months).filter(|_| month.emissions.is_some()) {
        let answer = tr!("Green share and CO₂: {}.", green.answer_text());
        notes.push(
            green
                .factor_texts()
                .fold(answer, |all, it| format!("{all} {it}")),
        );
        notes.extend(green.findings());
    }
    document.notes(notes);
}
