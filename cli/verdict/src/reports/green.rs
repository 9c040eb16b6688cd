//! Green energy allocated by consumption, and the compliance indicators that follow from it.

mod document;
pub mod indicator;

use serde::{Serialize, Serializer};
use tr::tr;
use wattle_analysis::green_trace::{Declared, GreenTrace, ParkUse, PointUse};
use wattle_formats::books::{AwaitedReadings, Observed, Restatement, View, Withheld};
use wattle_formats::genesis::GenesisBody;
use wattle_formats::registration::ParticipantId;
use wattle_formats::trace::TraceTerms;
use wattle_formats::yearly::{Purchases, YearlyInput};
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_ordered::Map;
use wattle_words::shown::{self, share};
use wattle_words::view;

use super::factors::FactorSet;
use super::{Basis, accounts, observed};
use indicator::Figure;
use wattle_analysis::opening::Opening;
use wattle_formats::export::EntriesError;
use wattle_reports::checks::reconciliation::Accounts;
use wattle_reports::footprint::Footprint;
use wattle_reports::reconciliation::ReconciliationReport;
use wattle_reports::solar::unknown_months_text;
use wattle_reports::zero_carbon::{COAL_EQUIVALENT, ZeroCarbonGap};
use wattle_state::ledger::Ledger;

/// The explanation of the figures, included in every output.
const FIGURES_EXPLANATION: &str = "\
Green energy is generated in the park and consumed directly or through a battery. It is \
allocated in proportion to consumption. Park certificates follow trades and are accounted for \
separately: report the same energy under only one of the two methods. Estimated readings are \
included in the allocation but do not count as evidence.";

/// The note used if curtailment was not declared.
const UNKNOWN: &str = "\
Curtailment is not metered, so shares of generation are upper bounds.";

/// The note used if curtailment was declared.
const DECLARED: &str = "\
Curtailment is taken from the registrar's annual declaration.";

/// The messages that stay in English in JSON, and are translated for display.
pub fn sentences() -> Vec<&'static str> {
    let rules = indicator::RULES.values();
    let texts = rules.flat_map(|rule| [rule.title.as_str(), &rule.formula]);
    texts
        .chain([FIGURES_EXPLANATION, UNKNOWN, DECLARED])
        .collect()
}

/// The use of one or more points, with true-ups and notes.
#[derive(Debug, Clone, Copy, Default)]
struct RestatedPoint {
    sums: PointUse,
    withheld: Option<Withheld>,
}

impl RestatedPoint {
    fn restate(&mut self, change: &Restatement) {
        let sums = &mut self.sums;
        sums.used += change.energy().used;
        sums.green = sums.green.min(sums.used).max(0);
        sums.green_not_measured = sums.green_not_measured.min(sums.green);
        self.withheld = self.withheld.max(change.withheld);
    }
}

/// Named energy totals in Wh. `None` is withheld.
#[derive(Debug)]
struct Totals(Vec<(&'static str, Option<i128>)>);

impl Totals {
    fn of_point(of: &RestatedPoint, is_known: bool) -> Totals {
        let is_metered = of.withheld < Some(Withheld::Consumption);
        let of = &of.sums;
        Totals(vec![
            ("used", is_metered.then_some(of.used)),
            ("green", is_known.then_some(of.green)),
            (
                "green_not_measured",
                is_known.then_some(of.green_not_measured),
            ),
            ("not_measured", Some(of.not_measured.into())),
        ])
    }

    fn of_park(of: &ParkUse, is_known: bool, withheld: Option<Withheld>) -> Totals {
        let is_metered = withheld < Some(Withheld::Consumption);
        Totals(vec![
            ("generated", is_metered.then_some(of.generated)),
            ("used", is_metered.then_some(of.used)),
            ("green", is_known.then_some(of.green)),
            ("stored", is_known.then_some(of.stored)),
            ("returned", is_known.then_some(of.returned)),
            ("exported", is_known.then_some(of.exported)),
            ("exchange_w", Some(of.exchange_w)),
        ])
    }

    /// All values but the last, which is a count or a power.
    fn energies(&self) -> &[(&'static str, Option<i128>)] {
        &self.0[..self.0.len() - 1]
    }
}

impl Serialize for Totals {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().copied())
    }
}

/// Where a report's data comes from.
#[derive(Debug, Serialize)]
#[serde(untagged)]
pub enum Origin {
    /// An export.
    Export(Box<Basis>),
    /// A node's unverified response for one participant.
    Node {
        /// Always false.
        verified: bool,
        /// How far the node's log went, as its API states it.
        log: serde_json::Value,
        /// The same in words.
        #[serde(skip)]
        extent: String,
    },
}

/// A participant, or one of their points.
#[derive(Debug, Serialize)]
struct Row {
    participant: ParticipantId,
    name: String,
    #[serde(flatten)]
    sums: Totals,
    physical_share: Figure,
    /// The share including declared figures, or `None` without declarations.
    #[serde(skip_serializing_if = "Option::is_none")]
    non_fossil_share: Option<Figure>,
    /// The carbon intensity, or `None` without declarations or emission factors.
    #[serde(skip_serializing_if = "Option::is_none")]
    carbon_per_energy: Option<Figure>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    declared: Vec<Declared>,
}

/// Settings and the first interval of their use.
#[derive(Debug, Serialize)]
struct SettingsSince {
    /// `None` for the default settings, which apply from the start.
    from: Option<DeliveryInterval>,
    #[serde(flatten)]
    terms: TraceTerms,
}

/// The report.
#[derive(Debug, Serialize)]
pub struct Green {
    #[serde(flatten)]
    origin: Origin,
    park_name: String,
    #[serde(skip)]
    offset: i16,
    /// First and last settled interval that is counted.
    first_interval: DeliveryInterval,
    pub(crate) last_interval: DeliveryInterval,
    settled_intervals: u64,
    /// The number of those that await final settlement.
    provisional_intervals: u64,
    meaning: &'static str,
    unknown: &'static str,
    settings: Vec<SettingsSince>,
    /// The grid connection's capacity in watts, if it was recorded.
    connected_w: Option<u32>,
    park: Totals,
    /// The green energy less outstanding over-issued certificates, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    green_after_notes: Option<Option<i128>>,
    /// The green share of the park's consumption, in basis points.
    green_share: Observed<i128>,
    #[serde(skip_serializing_if = "Option::is_none")]
    awaited: Option<AwaitedReadings>,
    view: View,
    figures: Vec<Figure>,
    /// What the registrar declared for the year.
    declared: Vec<Declared>,
    /// The year's own supply, declared purchases and remainder, if all three are known.
    #[serde(skip_serializing_if = "Option::is_none")]
    zero_carbon: Option<ZeroCarbonGap>,
    participants: Vec<Row>,
    points: Map<PointId, Totals>,
    /// Why some figures are missing.
    withheld: Vec<String>,
    /// Why the grid connection contradicts the meters in some months.
    contradictions: Vec<String>,
    #[serde(skip)]
    total: Row,
    /// The certificates and the CO₂ of the one participant that a node reports on.
    #[serde(skip_serializing_if = "Option::is_none")]
    footprint: Option<Footprint>,
    /// The exports that the grid connection measured, if they changed the green energy.
    #[serde(skip_serializing_if = "Option::is_none")]
    metered_export: Option<i128>,
    /// What it was built from, in order to build it again from the solar accounts.
    #[serde(skip)]
    inputs: Box<(GenesisBody, GreenTrace, Option<u32>, Option<FactorSet>)>,
}

impl Green {
    /// Builds the report. Declarations count only if `year` names a whole year. `None` if nothing
    /// is settled.
    pub fn new(
        origin: Origin,
        park: &GenesisBody,
        trace: &GreenTrace,
        (year, factors): (Option<u32>, Option<FactorSet>),
    ) -> Option<Green> {
        let (first, last) = trace.range?;
        let offset = park.utc_offset_minutes;
        let rule_year = LocalMonth::of(last, offset).0 / 12;
        let unknown = is_unread(trace)
            .then_some(Withheld::Consumption)
            .or(trace.withheld);
        let is_known = is_green_known(trace);
        // Yearly declarations apply only to a report on that whole year.
        let of_year = |declared: &&Declared| Some(u32::from(declared.year)) == year;
        let said = |whose: Option<ParticipantId>| -> Vec<Declared> {
            let of_year = trace.declared.iter().filter(of_year);
            let own = of_year.filter(|declared| declared.participant == whose);
            own.cloned().collect()
        };
        let declared = said(None);
        let curtailed = quantities(&declared).get(&YearlyInput::Curtailed).copied();
        let (points, sums) = restated(trace);
        let mut total = RestatedPoint {
            withheld: unknown,
            ..RestatedPoint::default()
        };
        sums.values().for_each(|own| total.sums += own.sums);
        let row = |(participant, restated): (ParticipantId, RestatedPoint)| {
            let sums = restated.sums;
            let declared = said(Some(participant));
            let physical = sums.green - sums.green_not_measured;
            let figure = |name, value: Option<i128>| {
                Figure::new(name, rule_year, value.filter(|_| is_known))
            };
            let inputs = quantities(&declared);
            let carbon = factors
                .as_ref()
                .and_then(|set| carbon_per_energy(&sums, &inputs, set));
            Row {
                participant,
                name: trace.names.get(&participant).cloned().unwrap_or_default(),
                physical_share: figure("physical_share", share(physical, sums.used)),
                non_fossil_share: non_fossil(&sums, &inputs)
                    .map(|value| figure("non_fossil_share", value)),
                carbon_per_energy: carbon.map(|value| figure("carbon_per_energy", value)),
                declared,
                sums: Totals::of_point(&restated, is_known),
            }
        };
        let mut withheld = Vec::new();
        withheld.extend(
            trace
                .withheld
                .filter(|_| !is_unread(trace) && trace.unknown_months.is_empty())
                .map(view::reason),
        );
        withheld.extend(unknown_months_text(&trace.unknown_months));
        withheld.extend(
            trace
                .missing_readings
                .as_ref()
                .map(|it| observed::awaited_text(it, offset)),
        );
        if trace.lacks_opening_stocks {
            withheld.push(tr!("Green energy figures are withheld because the opening battery stocks are unknown. Use the full export, or run this report on each finally settled month in order, with the same --resume file."));
        }
        if year.is_some() && trace.lacks_declarations {
            withheld.push(tr!("Yearly declarations are left out because some may precede this cut. Use the full export."));
        }
        let green_after_notes = (trace.over_issued_wh > 0)
            .then(|| is_known.then(|| (trace.park.green - trace.over_issued_wh).max(0)));
        if green_after_notes == Some(None) {
            withheld.push(tr!(
                "Notes reversed {} kWh of solar sales whose certificates have not been withdrawn.",
                shown::kwh(trace.over_issued_wh)
            ));
        } else if let Some(Some(green)) = green_after_notes {
            withheld.push(tr!(
                "Notes reversed {0} kWh of solar sales whose certificates have not been \
                 withdrawn. The park can claim {1} kWh of green energy after this deduction, \
                 which the indicators do not include.",
                shown::kwh(trace.over_issued_wh),
                shown::kwh(green)
            ));
        }
        let point = |(id, of): (&PointId, &RestatedPoint)| (*id, Totals::of_point(of, is_known));
        let is_measured = trace.restatements.is_empty()
            && trace.estimated_lines == 0
            && trace.points.values().all(|it| it.not_measured == 0);
        let green_share = share(trace.park.green, trace.park.used).filter(|_| is_known);
        Some(Green {
            origin,
            green_share: Observed::new(green_share, is_measured),
            awaited: trace.missing_readings.clone(),
            park_name: park.name.clone(),
            offset,
            first_interval: first,
            last_interval: last,
            settled_intervals: trace.intervals,
            provisional_intervals: trace.provisional,
            meaning: FIGURES_EXPLANATION,
            unknown: match curtailed {
                Some(_) => DECLARED,
                None => UNKNOWN,
            },
            settings: settings(trace, (first, last)),
            connected_w: trace.connected_w,
            park: Totals::of_park(&trace.park, is_known, unknown),
            figures: figures(trace, curtailed, rule_year),
            declared,
            zero_carbon: year.and_then(|year| zero_carbon_gap(trace, year)),
            participants: sums.into_iter().map(row).collect(),
            points: points.iter().map(point).collect(),
            withheld,
            green_after_notes,
            contradictions: Vec::new(),
            footprint: None,
            metered_export: None,
            inputs: Box::new((park.clone(), trace.clone(), year, factors.clone())),
            view: View::Restated,
            total: row((ParticipantId::default(), total)),
        })
    }

    /// Puts a participant's certificates and CO₂ before its physical share.
    #[must_use]
    pub fn with_footprint(mut self, footprint: Footprint) -> Green {
        self.footprint = Some(footprint);
        self
    }

    /// Leaves out the park's totals and indicators, which a node has not given to a tenant.
    pub fn withhold_park(&mut self) {
        self.park.0.iter_mut().for_each(|(_, value)| *value = None);
        self.green_share = Observed::new(None, false);
        self.figures.clear();
    }

    /// Takes each whole month's totals from its account, and reports what contradicts them.
    ///
    /// # Errors
    /// If the export cannot be read.
    pub fn add_accounts(
        &mut self,
        opening: &Opening<'_>,
        ledger: Option<&Ledger>,
    ) -> Result<(), EntriesError> {
        let accounts = accounts(opening, ledger, [self.first_interval, self.last_interval])?;
        self.follow_accounts(&accounts);

        let state = ledger.unwrap_or(&opening.ledger).state();
        let participants = state.registry.participants().iter();
        let names = Vec::from_iter(participants.map(|(id, it)| (*id, it.name.as_str())));
        for month in &accounts.months {
            if month.has_failure_against_green() {
                self.green_share = Observed::new(self.green_share.value(), false);
            }

            let report = ReconciliationReport::new(month, names.iter().copied());
            self.contradictions
                .extend(month.green_contradictions().map(|check| {
                    let failure = report.failure(check);
                    if check.impossible_output.is_some() {
                        tr!(
                            "The generation of {0} is impossible. {1}",
                            month.month,
                            failure
                        )
                    } else {
                        tr!(
                            "The grid connection contradicts the green energy of {0}. {1}",
                            month.month,
                            failure
                        )
                    }
                }));
        }
        if !self.contradictions.is_empty() {
            self.figures.iter_mut().for_each(Figure::withdraw_pass);
        }
        Ok(())
    }

    /// Builds the report again, with the months' figures.
    fn follow_accounts(&mut self, accounts: &Accounts) {
        let (park, mut trace, year, factors) = (*self.inputs).clone();
        let traced = trace.park;
        let sum = trace.divide_months(|month, traced| accounts.figures(month, traced, None));

        let unused = Origin::Node {
            verified: false,
            log: serde_json::Value::Null,
            extent: String::new(),
        };
        let origin = std::mem::replace(&mut self.origin, unused);
        *self = Green::new(origin, &park, &trace, (year, factors))
            .expect("the same intervals are settled");
        self.green_share = Observed::new(self.green_share.value(), sum.green.is_measured());
        let has_changed =
            trace.park.exported != traced.exported && trace.park.green != traced.green;
        self.metered_export = has_changed.then_some(trace.park.exported);
    }

    /// Why the park does not pass a compliance check: impossible generation, a contradicting main
    /// meter, indicators that are missed or have no data, or more than `max_estimated_bp` of the
    /// data being estimated.
    pub fn failures(&self, max_estimated_bp: u32) -> Vec<String> {
        let mut failures = self.contradictions.clone();
        if let Origin::Export(basis) = &self.origin {
            let data = &basis.coverage;
            let estimated =
                share(data.estimated_lines, data.lines).max(share(data.estimated_used, data.used));
            if estimated > Some(max_estimated_bp.into()) {
                failures.push(tr!(
                    "{} of the data is estimated, which exceeds --max-estimated",
                    shown::percent(estimated)
                ));
            }
        }
        for figure in &self.figures {
            if figure.value.is_none() {
                failures.push(tr!("no data for the {}", figure.title()));
            } else if figure.is_met == Some(false) {
                failures.push(figure.summary());
            }
        }
        failures
    }
}

fn is_green_known(trace: &GreenTrace) -> bool {
    !trace.lacks_opening_stocks && trace.withheld.is_none() && !is_unread(trace)
}

/// Whether the whole period awaits its readings.
fn is_unread(trace: &GreenTrace) -> bool {
    let awaited = trace.missing_readings.as_ref().zip(trace.range);
    awaited.is_some_and(|(awaited, (_, last))| awaited.from <= last)
}

/// The totals of each point and of each participant.
fn restated(
    trace: &GreenTrace,
) -> (
    Map<PointId, RestatedPoint>,
    Map<ParticipantId, RestatedPoint>,
) {
    let mut points = Map::<_, RestatedPoint>::new();
    let mut participants = Map::<_, RestatedPoint>::new();
    for (point, of) in &trace.points {
        let owner = trace.owners.get(point).copied().unwrap_or_default();
        points.entry(*point).or_default().sums = *of;
        participants.entry(owner).or_default().sums += *of;
    }
    for own in points.values_mut().chain(participants.values_mut()) {
        own.withheld = is_unread(trace).then_some(Withheld::Consumption);
    }
    for change in &trace.restatements {
        participants
            .entry(change.participant)
            .or_default()
            .restate(change);
        for (point, change) in change.at_points(&trace.owners) {
            if let Some(own) = points.get_mut(&point) {
                own.restate(&change);
            }
        }
    }
    (points, participants)
}

fn zero_carbon_gap(trace: &GreenTrace, year: u32) -> Option<ZeroCarbonGap> {
    if !is_green_known(trace) || trace.lacks_declarations {
        return None;
    }

    let mut purchases = Purchases::default();
    for it in trace
        .declared
        .iter()
        .filter(|it| u32::from(it.year) == year)
    {
        purchases.add(it.participant, it.input, it.quantity);
    }
    let own = trace.park.green - trace.over_issued_wh;
    ZeroCarbonGap::new(trace.park.used, own, purchases.counted())
}

/// The declared quantity of each input.
fn quantities(declared: &[Declared]) -> Map<YearlyInput, i128> {
    let said = declared.iter();
    said.map(|one| (one.input, one.quantity.into())).collect()
}

fn figures(trace: &GreenTrace, curtailed: Option<i128>, year: u32) -> Vec<Figure> {
    let park = &trace.park;
    let is_known = is_green_known(trace);
    let ratio =
        |name, part, whole| Figure::new(name, year, share(part, whole).filter(|_| is_known));
    let available = park.generated + curtailed.unwrap_or_default();
    let mut all = vec![
        ratio("self_use_of_generation", park.green, available).upper_bound(curtailed.is_none()),
        ratio("self_use_of_use", park.green, park.used),
        ratio("export_of_generation", park.exported, available).upper_bound(curtailed.is_none()),
        Figure::new(
            "greatest_exchange",
            year,
            (!is_unread(trace)).then_some(park.exchange_w),
        )
        .limited_to(trace.connected_w),
    ];

    // The hours of a hand-read point are estimates alone.
    let mut points = trace.points.values();
    if points.any(|it| 2 * it.not_measured > trace.intervals) {
        all.iter_mut().for_each(Figure::mark_as_estimate);
    }
    all
}

/// A company's non-fossil share of energy, or `None` if it declared nothing.
fn non_fossil(sums: &PointUse, declared: &Map<YearlyInput, i128>) -> Option<Option<i128>> {
    if declared.is_empty() {
        return None;
    }
    let said = |input| declared.get(&input).copied().unwrap_or_default();
    let rest = sums.used - sums.green;
    let bought = said(YearlyInput::GreenTrade).min(rest);
    let certificates = said(YearlyInput::Certificates).min(rest / 2);
    let physical = sums.green - sums.green_not_measured;
    let clean = physical + (bought + certificates).min(rest);
    // A kilowatt-hour is 122.9 grams of coal equivalent (GB/T 2589-2020).
    let other = said(YearlyInput::OtherEnergy) * 10_000 / 1_229;
    Some(share(clean, sums.used + other))
}

/// A company's carbon intensity, in hundredths of a ton of CO2 per ton of coal equivalent. `None`
/// unless it declared both its other energy and its other emissions.
fn carbon_per_energy(
    sums: &PointUse,
    declared: &Map<YearlyInput, i128>,
    factors: &FactorSet,
) -> Option<Option<i128>> {
    let said = |input| declared.get(&input).copied();
    let energy = said(YearlyInput::OtherEnergy)?;
    let emissions = said(YearlyInput::OtherEmissions)?;
    let outside = sums.used - (sums.green - sums.green_not_measured);
    // Multiplying Wh by mg/kWh gives micrograms.
    let emitted = outside * i128::from(factors.location_mg) / 1_000_000 + emissions;
    let used = sums.used * COAL_EQUIVALENT / 10_000 + energy;
    Some((used > 0).then(|| emitted * 100 / used))
}

/// The settings that applied during a period, earliest first.
fn settings(
    trace: &GreenTrace,
    (first, last): (DeliveryInterval, DeliveryInterval),
) -> Vec<SettingsSince> {
    let since = |(from, terms): (&DeliveryInterval, &TraceTerms)| SettingsSince {
        from: Some(*from),
        terms: terms.clone(),
    };
    let before = trace.settings.range(..=first).next_back().map(since);
    let before = before.unwrap_or_else(|| SettingsSince {
        from: None,
        terms: TraceTerms::default(),
    });
    let later = trace.settings.range(first.next()..=last.max(first.next()));
    let later = later.filter(|(from, _)| **from <= last).map(since);
    [before].into_iter().chain(later).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn carbon_intensity_needs_declared_unmetered_energy_and_emissions() {
        let factors = FactorSet::named("shanghai-2023").unwrap();
        let mut sums = PointUse::default();
        // A gigawatt-hour, of which a tenth is green.
        (sums.used, sums.green) = (1_000_000_000, 100_000_000);
        assert!(carbon_per_energy(&sums, &Map::new(), &factors).is_none());
        let declared = Map::from([
            (YearlyInput::OtherEnergy, 100_000_000),
            (YearlyInput::OtherEmissions, 200_000_000),
        ]);
        let value = carbon_per_energy(&sums, &declared, &factors).unwrap();
        let figure = Figure::new("carbon_per_energy", 2026, value);
        // 900,000 kWh × 0.5737 kg + 200 t over 285.6 + 100 tce: 716.33 ÷ 385.6.
        assert_eq!((figure.value, figure.is_met), (Some(185), Some(false)));
    }

    #[test]
    fn shares_of_generation_are_upper_bounds_and_undefined_without_energy() {
        let found = figures(&GreenTrace::default(), None, 2026);
        let values: Vec<_> = found.iter().map(|figure| figure.value).collect();
        assert_eq!(values, [None, None, None, Some(0)]);
        let bounds = found.iter().map(|figure| figure.is_upper_bound);
        assert_eq!(bounds.collect::<Vec<_>>(), [true, false, true, false]);
    }

    #[test]
    fn declared_curtailment_makes_upper_bounds_exact() {
        let mut trace = GreenTrace::default();
        trace.connected_w = Some(5);
        let park = &mut trace.park;
        (park.generated, park.used, park.green, park.exported) = (1_000, 3_000, 700, 250);
        let judged = |curtailed| {
            let found = figures(&trace, curtailed, 2026);
            found
                .iter()
                .map(|one| (one.value.unwrap(), one.is_met))
                .collect::<Vec<_>>()
        };
        // The 70% is only an upper bound, but 23.33% of consumption fails regardless of
        // curtailment.
        let unknown = [
            (7_000, None),
            (2_333, Some(false)),
            (2_500, None),
            (0, Some(true)),
        ];
        assert_eq!(judged(None), unknown);
        let known = [
            (5_600, Some(false)),
            (2_333, Some(false)),
            (2_000, Some(true)),
            (0, Some(true)),
        ];
        assert_eq!(judged(Some(250)), known);
        let text = figures(&trace, None, 2026)[1].summary();
        assert!(text.contains("23.33 %"), "{text}");
    }

    #[test]
    fn certificates_cover_at_most_half_of_grid_energy() {
        let mut sums = PointUse::default();
        (sums.used, sums.green, sums.green_not_measured) = (10_000, 2_000, 500);
        assert!(non_fossil(&sums, &Map::new()).is_none());
        let value = |rows: &[(YearlyInput, i128)]| {
            let declared = rows.iter().copied().collect();
            non_fossil(&sums, &declared).unwrap().unwrap()
        };
        // 1,500 Wh are measured, and certificates cover 4,000 of the 8,000 Wh from the grid.
        let certificates = (YearlyInput::Certificates, 9_000);
        assert_eq!(value(&[certificates]), 5_500);
        // 1,229 grams of coal equivalent are 10 kWh, which doubles the total energy.
        assert_eq!(
            value(&[certificates, (YearlyInput::OtherEnergy, 1_229)]),
            2_750
        );
    }

    #[test]
    fn green_report_lists_the_settings_in_force_during_the_period() {
        let at = DeliveryInterval;
        let mut trace = GreenTrace::default();
        let from = |trace: &GreenTrace, range| -> Vec<Option<DeliveryInterval>> {
            let held = settings(trace, range);
            held.iter().map(|row| row.from).collect()
        };
        assert_eq!(from(&trace, (at(5), at(9))), [None]);
        for first in [3, 5, 7, 10] {
            trace.settings.insert(at(first), TraceTerms::default());
        }
        assert_eq!(
            from(&trace, (at(4), at(9))),
            [Some(at(3)), Some(at(5)), Some(at(7))]
        );
        assert_eq!(from(&trace, (at(5), at(5))), [Some(at(5))]);
        assert_eq!(from(&trace, (at(1), at(2))), [None]);
    }
}
