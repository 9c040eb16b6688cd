//! The results of a study, as `--json` prints them. Money is in nano-yuan and energy in Wh.
//!
//! All parties' gains add up to the fall in what the utility is paid. Only that sum is a real
//! gain, and the rest is transfers between the parties.

use serde::Serialize;
use wattle_market::interval::{DeliveryInterval, LocalQuarter};
use wattle_market::units::Price;

use super::accounts::{Account, Accounts, Costs, Energy, MIN_VISIBLE_AMOUNT, Month};
use super::appraisal::{Appraisal, InvestmentScenario};
use super::coverage::Coverage;
use super::demand_billing::DemandBilling;
use super::locality::Locality;
use super::notes::{Note, NoteKind};
use super::park::LANDLORD;
use super::pathway::{Baseline, Pathway};
use super::plan::Plan;
use super::prices::Prices;
use super::utility::UtilityMonth;
use super::waste::Waste;
use crate::Request;

pub(super) const BATTERY_DAYS_MIN: u64 = 28;

/// A study's results.
#[derive(Debug, Serialize)]
pub struct Study {
    pub(super) file: String,
    /// The first interval, and the one after the last.
    pub(super) from: DeliveryInterval,
    pub(super) until: DeliveryInterval,
    pub(super) days: u64,
    pub(super) prices: Prices,
    pub(super) utility: Vec<UtilityMonth>,
    /// The landlord, and then the tenants by falling consumption.
    pub(super) parties: Vec<Party>,
    /// In this order of registration, a real park has the same bills to the nano-yuan.
    pub(super) points: Vec<PointName>,
    /// The sum of all parties' gains.
    pub(super) real_gain: Gain,
    pub(super) wheeling: Vec<WheelingCase>,
    pub(super) investment: Option<Appraisal>,
    pub(super) demand_billing: Option<DemandBilling>,
    pub(super) transformer_kva: Option<u32>,
    pub(super) zero_carbon: Pathway,
    /// The recommendation, if the study has a goal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) plan: Option<Plan>,
    pub(super) locality: Locality,
    pub(super) has_main_meter: bool,
    #[serde(skip)]
    pub(super) has_trades: bool,
    #[serde(flatten)]
    pub(super) coverage: Coverage,
    /// The parties' waste together, or the main meter's if that covers more of the park.
    pub(super) waste: Waste,
    /// Null unless the main meter's curve was examined.
    pub(super) main_meter_waste: Option<Waste>,
    #[serde(skip)]
    pub(super) is_waste_of_main_meter: bool,
    pub(super) notes: Vec<Note>,
    /// The reader's warnings, which are translated, with the participant that each concerns.
    #[serde(skip)]
    pub(super) warnings: Vec<(Option<String>, String)>,
}

#[derive(Debug, Serialize)]
pub(super) struct Party {
    pub(super) name: String,
    pub(super) energy: Energy,
    pub(super) costs: Costs,
    pub(super) gain: Gain,
    /// The annual gain from the investment against Wattle alone, before the investment's cost.
    pub(super) investment_gain: Option<i128>,
    pub(super) waste: Waste,
    pub(super) months: Vec<Month>,
    #[serde(skip)]
    pub(super) hours: [Energy; 24],
}

#[derive(Debug, Serialize)]
pub(super) struct PointName {
    participant: String,
    building: String,
}

/// How much less is paid with Wattle than with each baseline.
#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Gain {
    pub(super) against_resale: i128,
    /// Null without the tenants' curves.
    pub(super) against_separate_accounts: Option<i128>,
}

/// The outcomes at one wheeling charge.
#[derive(Debug, Serialize)]
pub(super) struct WheelingCase {
    pub(super) wheeling: Price,
    pub(super) against_resale: Outcome,
    pub(super) against_separate_accounts: Option<Outcome>,
    /// Wattle and the investment against resale without it, per year and after its annual cost.
    pub(super) with_investment: Option<Outcome>,
}

#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Outcome {
    pub(super) landlord_gain: i128,
    /// How many parties lose, including the landlord.
    pub(super) losers: usize,
    /// Whether there is a real gain and nobody loses.
    pub(super) benefits_all: bool,
}

impl Study {
    pub(super) fn new(
        request: &Request,
        measured: &Accounts,
        base: &Baseline<'_>,
        scenario: Option<&InvestmentScenario>,
        zero_carbon: Pathway,
    ) -> Study {
        let park = base.measured;
        let prices = base.prices;
        let coverage = base.coverage;
        let waste = Waste::of_parties(park, prices);
        let of_parties: Waste = waste.iter().copied().sum();
        let main_meter_waste = (coverage.has_main_curve && !coverage.has_unmetered_solar)
            .then(|| Waste::of_main_meter(park, prices))
            .filter(|it| it.examined_points > 0);
        // The tenants' own curves show more, if they make up nine tenths of the park.
        let wider = main_meter_waste
            .filter(|it| 10 * of_parties.goal_wh_per_year < 9 * it.goal_wh_per_year);
        let party = |(index, account): (usize, &Account)| Party {
            name: park.parties[index].clone(),
            energy: account.months.iter().map(|month| month.energy).sum(),
            costs: account.costs(),
            gain: Gain::of(account.costs(), coverage),
            investment_gain: scenario.map(|invested| {
                base.park.per_year(
                    base.accounts.parties[index].costs().wattle
                        - invested.accounts.parties[index].costs().wattle,
                )
            }),
            waste: waste[index],
            months: account.months.clone(),
            hours: account.hours,
        };
        let parties: Vec<Party> = measured.parties.iter().enumerate().map(party).collect();
        let point = |(party, building): &(usize, String)| PointName {
            participant: park.parties[*party].clone(),
            building: building.clone(),
        };
        let from = park.period.start;
        let until = park.period.end;
        let year = |at| LocalQuarter::of(at, prices.offset()).year;
        let is_unknown = |year: &i64| !prices.calendar_years.contains(&(*year as u16));
        let years = (year(from)..=year(until.minus(1))).filter(is_unknown);
        let calendars = years.map(|year| Note::general(NoteKind::NoCalendar { year }));
        Study {
            file: request.files.join(", "),
            zero_carbon,
            plan: None,
            demand_billing: DemandBilling::of(request.transformer, park, measured, prices),
            transformer_kva: request.transformer,
            locality: base.local.clone(),
            has_main_meter: park.has_main_meter,
            has_trades: parties
                .iter()
                .any(|it| it.energy.from_park > 0 || it.gain.against_resale != 0),
            from,
            until,
            days: (until.0 - from.0 + DeliveryInterval::PER_DAY / 2) / DeliveryInterval::PER_DAY,
            prices: prices.clone(),
            points: measured.points.iter().map(point).collect(),
            real_gain: Gain::of(parties.iter().map(|party| party.costs).sum(), coverage),
            wheeling: wheeling_cases(measured, base, scenario),
            investment: scenario.map(|scenario| Appraisal::new(scenario, base)),
            coverage,
            waste: wider.unwrap_or(of_parties),
            main_meter_waste,
            is_waste_of_main_meter: wider.is_some(),
            notes: calendars.chain(park.notes.iter().cloned()).collect(),
            warnings: park.warnings.clone(),
            utility: measured.utility.clone(),
            parties,
        }
    }

    /// Whether it studies a battery on less than a billing month, whose peak is harder to shave.
    pub(super) fn is_too_short_for_battery(&self) -> bool {
        self.days < BATTERY_DAYS_MIN
            && self
                .investment
                .iter()
                .any(|it| it.investment.battery.is_some())
    }

    pub(super) fn tenants(&self) -> &[Party] {
        &self.parties[LANDLORD + 1..]
    }
}

impl Gain {
    pub(super) fn of(costs: Costs, coverage: Coverage) -> Gain {
        Gain {
            against_resale: costs.resale - costs.wattle,
            against_separate_accounts: coverage
                .has_tenant_curves
                .then_some(costs.separate_accounts - costs.wattle),
        }
    }
}

impl Outcome {
    fn of(gains: impl Iterator<Item = i128>) -> Outcome {
        let gains: Vec<i128> = gains.collect();
        let losers = gains
            .iter()
            .filter(|gain| **gain <= -MIN_VISIBLE_AMOUNT)
            .count();
        Outcome {
            landlord_gain: gains[LANDLORD],
            losers,
            benefits_all: losers == 0 && gains.iter().sum::<i128>() >= MIN_VISIBLE_AMOUNT,
        }
    }
}

fn wheeling_cases(
    measured: &Accounts,
    base: &Baseline<'_>,
    scenario: Option<&InvestmentScenario>,
) -> Vec<WheelingCase> {
    let Baseline { park, prices, .. } = base;
    let case = |(index, wheeling): (usize, Price)| {
        let against = |baseline: fn(Costs) -> i128| {
            let accounts = measured.parties.iter();
            Outcome::of(accounts.map(|it| baseline(it.costs()) - it.by_wheeling[index]))
        };
        let with_investment = scenario.map(
            |InvestmentScenario {
                 investment,
                 accounts: with,
                 ..
             }| {
                Outcome::of((0..park.parties.len()).map(|party| {
                    let resale = base.accounts.parties[party].costs().resale;
                    let gain = park.per_year(resale - with.parties[party].by_wheeling[index]);
                    gain - investment.annual_cost() * i128::from(party == investment.owner)
                }))
            },
        );
        WheelingCase {
            wheeling,
            against_resale: against(|costs| costs.resale),
            against_separate_accounts: base
                .coverage
                .has_tenant_curves
                .then(|| against(|costs| costs.separate_accounts)),
            with_investment,
        }
    };
    let charges = prices.wheeling_charges().into_iter();
    charges.enumerate().map(case).collect()
}
