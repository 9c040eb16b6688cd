//! The public view of a region: what is withheld, what counts, and the totals.
//!
//! A withheld month is also left out of every total, so no subtraction can recover it.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::{Range, RangeInclusive};

use serde::Serialize;
use strum::VariantArray;
use wattle_formats::books::Withheld;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_ordered::Set;
use wattle_words::moment;

use super::indicators::{DECLARED, Indicators, Outcome, Terms};
use super::totals::PublishedSums;
use super::{Options, privacy};
use crate::collect::checks::MonthChecks;
use crate::collect::figures::Month;
use crate::limits::{CURRENT_MS_MAX, PARK_PERIODS_MAX};
use crate::status::Status;
use crate::survey::{self, Survey};

/// The status of a park without a recent sync.
pub(super) const UNCHECKED: &str = "unchecked";

pub(super) struct Region<'a> {
    pub(super) survey: &'a Survey,
    pub(super) options: &'a Options,
    pub(super) offset: i16,
    pub(super) parks: Vec<Park<'a>>,
    /// Positions in `parks`.
    pub(super) districts: BTreeMap<&'a str, Vec<usize>>,
    /// Every year with data, then every month, in calendar order.
    pub(super) periods: Vec<Period>,
}

pub(super) struct Park<'a> {
    pub(super) stored: &'a survey::Park,
    options: &'a Options,
    pub(super) status: &'static str,
    /// Why none of its figures is published.
    pub(super) excluded: Option<Exclusion>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Period {
    Year(u32),
    Month(LocalMonth),
}

/// Why figures are left out of the totals.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, VariantArray)]
#[serde(rename_all = "snake_case")]
pub(super) enum Exclusion {
    Invalid,
    SplitView,
    DoubleClaim,
    FewParticipants,
    /// Notes have made the consumption and generation unknown.
    NotRestatable,
    /// The main meter or the utility bill contradicts the meters behind the green energy.
    Contradicted,
    Duplicate,
    /// The month awaits its final settlement.
    Open,
    NoData,
}

/// A park in a period.
#[derive(Debug, Serialize)]
pub(super) struct Figures {
    pub(super) settlement: &'static str,
    /// Whether any of its months is in the totals.
    pub(super) counted: bool,
    /// Why any of its months is not.
    pub(super) excluded: Option<Exclusion>,
    /// What notes have made unknown in any of its months.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) withheld: Option<Withheld>,
    /// Whether months are excluded or the verified data ends early.
    pub(super) partial: bool,
    pub(super) sums: Option<PublishedSums>,
    /// The results of a month's checks that concern no single tenant.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) checks: Option<MonthChecks>,
    #[serde(skip)]
    counted_sums: PublishedSums,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) zero_carbon: Option<Indicators>,
}

/// Several parks in a period.
#[derive(Debug, Default, Serialize)]
pub(super) struct Total {
    pub(super) parks: usize,
    pub(super) of: usize,
    pub(super) provisional: usize,
    pub(super) partial: usize,
    pub(super) excluded: BTreeMap<Exclusion, usize>,
    pub(super) sums: Option<PublishedSums>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) zero_carbon: Option<IndicatorTotal>,
}

/// The parks that have all inputs and no excluded month.
#[derive(Debug, Default, Serialize)]
pub(super) struct IndicatorTotal {
    pub(super) parks: usize,
    pub(super) terms: Terms,
    pub(super) lines: i128,
    pub(super) estimated_lines: i128,
}

pub(super) fn settlement(is_final: bool) -> &'static str {
    if is_final { "final" } else { "provisional" }
}

impl Period {
    fn months(self) -> RangeInclusive<LocalMonth> {
        match self {
            Period::Year(year) => LocalMonth(year * 12)..=LocalMonth(year * 12 + 11),
            Period::Month(month) => month..=month,
        }
    }

    fn intervals(self, offset: i16) -> Range<DeliveryInterval> {
        let bounds = |month: &LocalMonth| moment::of_month(*month, offset).unwrap_or_default();
        bounds(self.months().start()).0..bounds(self.months().end()).1.next()
    }

    pub(super) fn is_year(self) -> bool {
        matches!(self, Period::Year(_))
    }
}

impl fmt::Display for Period {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Period::Year(year) => year.fmt(formatter),
            Period::Month(month) => month.fmt(formatter),
        }
    }
}

impl Serialize for Period {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'a> Region<'a> {
    pub(super) fn new(survey: &'a Survey, options: &'a Options) -> Region<'a> {
        let mut districts: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (index, park) in survey.parks.iter().enumerate() {
            districts
                .entry(park.district.as_str())
                .or_default()
                .push(index);
        }
        let mut periods = Set::new();
        for month in survey.summaries().flat_map(|summary| &summary.months) {
            periods.extend([Period::Year(month.name.0 / 12), Period::Month(month.name)]);
        }
        let offset = survey
            .summaries()
            .next()
            .map_or(0, |summary| summary.offset);
        if periods.is_empty() {
            let month = LocalMonth::of(DeliveryInterval::containing(options.now), offset);
            periods.extend([Period::Year(month.0 / 12), Period::Month(month)]);
        }
        Region {
            survey,
            options,
            offset,
            parks: survey
                .parks
                .iter()
                .map(|park| Park::new(park, options))
                .collect(),
            districts,
            periods: periods.iter().copied().collect(),
        }
    }

    /// The periods that the page and the summary break down by park: years first, latest first.
    /// A park with a wrong clock cannot displace the current ones.
    pub(super) fn detailed_periods(&self) -> Vec<Period> {
        let now = LocalMonth::of(DeliveryInterval::containing(self.options.now), self.offset);
        let mut periods: Vec<Period> = self.periods.iter().rev().copied().collect();
        periods.sort_by_key(|period| (*period.months().start() > now, !period.is_year()));
        let room = (PARK_PERIODS_MAX / self.parks.len()).max(4);
        let (mut years, months): (Vec<_>, Vec<_>) =
            periods.into_iter().partition(|it| it.is_year());
        years.truncate((room / 4).max(2));
        years.into_iter().chain(months).take(room).collect()
    }

    pub(super) fn statuses(&self) -> BTreeMap<&'static str, usize> {
        let mut counts = BTreeMap::new();
        for park in &self.parks {
            *counts.entry(park.status).or_default() += 1;
        }
        counts
    }

    /// The numbers of double claims and of leads.
    pub(super) fn finding_counts(&self) -> (usize, usize) {
        let leads = self
            .survey
            .findings
            .iter()
            .filter(|it| it.kind.is_lead())
            .count();
        (self.survey.findings.len() - leads, leads)
    }

    /// The total of one district, or of all parks.
    pub(super) fn total(&self, district: Option<&str>, period: Period) -> Total {
        let mut total = Total::default();
        match district {
            Some(name) => self.districts[name]
                .iter()
                .for_each(|at| total.add(&self.parks[*at], period)),
            None => self.parks.iter().for_each(|park| total.add(park, period)),
        }
        total
    }
}

impl Total {
    fn add(&mut self, park: &Park<'_>, period: Period) {
        self.of += 1;
        let figures = match park.figures(period) {
            Some(figures) if figures.counted => figures,
            other => {
                let reason = other.and_then(|figures| figures.excluded).or(park.excluded);
                *self
                    .excluded
                    .entry(reason.unwrap_or(Exclusion::NoData))
                    .or_default() += 1;
                return;
            }
        };
        self.parks += 1;
        self.provisional += usize::from(figures.settlement == settlement(false));
        self.partial += usize::from(figures.partial);
        *self.sums.get_or_insert_default() += figures.counted_sums;
        if let Some(terms) = figures.counted_terms() {
            let total = self.zero_carbon.get_or_insert_default();
            total.parks += 1;
            total.terms += terms;
            total.lines += figures.counted_sums.all.lines;
            total.estimated_lines += figures.counted_sums.all.estimated_lines;
        }
    }
}

impl Figures {
    /// What the park adds to the regional indicators.
    pub(super) fn counted_terms(&self) -> Option<Terms> {
        self.zero_carbon?
            .terms
            .filter(|_| self.excluded.is_none() && self.withheld.is_none())
    }
}

impl<'a> Park<'a> {
    fn new(stored: &'a survey::Park, options: &'a Options) -> Park<'a> {
        let status = stored.checked.filter(|(status, time)| {
            status.is_finding() || time.plus_millis(CURRENT_MS_MAX) >= options.now
        });
        let status = status.map(|(status, _)| status);
        let excluded = match status {
            Some(Status::Invalid) => Some(Exclusion::Invalid),
            Some(Status::SplitView) => Some(Exclusion::SplitView),
            _ if stored.is_duplicate => Some(Exclusion::Duplicate),
            _ => stored.month_parts.is_empty().then_some(Exclusion::NoData),
        };
        Park {
            stored,
            options,
            status: status.map_or(UNCHECKED, Status::code),
            excluded,
        }
    }

    pub(super) fn months(&self) -> &'a [Month] {
        self.stored
            .summary
            .as_ref()
            .map_or(&[], |summary| &summary.months)
    }

    /// The end of the last verified settlement.
    pub(super) fn data_until(&self) -> Option<DeliveryInterval> {
        Some(self.stored.summary.as_ref()?.settled_until).filter(|until| until.0 > 0)
    }

    pub(super) fn first_exclusion(&self) -> Option<Exclusion> {
        let mut all = self
            .months()
            .iter()
            .filter_map(|month| self.exclusion(month));
        let closed = all.clone().filter(|it| *it != Exclusion::Open).min();
        let is_new = self.months().iter().all(|month| self.is_open(month));
        self.excluded.or(closed).or(all.next().filter(|_| is_new))
    }

    /// Without final settlement, a park's intervals are final at once.
    fn is_open(&self, month: &Month) -> bool {
        match &self.stored.checks {
            Some(checks) => checks.open_from.is_some_and(|first| first <= month.name),
            None => !month.is_final,
        }
    }

    fn checks(&self, month: LocalMonth) -> Option<&MonthChecks> {
        self.stored.checks.as_ref()?.months.get(&month)
    }

    /// Whether it has a double claim in a period, of generation or of anything.
    fn is_contested(&self, period: Period, only_generation: bool) -> bool {
        self.stored
            .contested
            .iter()
            .filter(|it| it.is_generation || !only_generation)
            .any(|asset| {
                let period = period.intervals(self.stored.offset());
                asset.period.start < period.end && period.start < asset.period.end
            })
    }

    fn exclusion(&self, month: &Month) -> Option<Exclusion> {
        if self.excluded.is_some() {
            self.excluded
        } else if self.is_open(month) {
            Some(Exclusion::Open)
        } else if !privacy::is_public(month.contributors, self.options.protects_producers) {
            Some(Exclusion::FewParticipants)
        } else if self.stored.withheld.get(&month.name) == Some(&Withheld::Consumption) {
            Some(Exclusion::NotRestatable)
        } else if self
            .checks(month.name)
            .is_some_and(|it| it.contradicts_green_energy)
        {
            Some(Exclusion::Contradicted)
        } else {
            self.is_contested(Period::Month(month.name), true)
                .then_some(Exclusion::DoubleClaim)
        }
    }

    /// `None` if it has no verified settlement in the period.
    pub(super) fn figures(&self, period: Period) -> Option<Figures> {
        let summary = self.stored.summary.as_ref()?;
        let range = period.months();
        let months = &summary.months[summary
            .months
            .partition_point(|it| it.name < *range.start())..];
        let months = &months[..months.partition_point(|it| it.name <= *range.end())];
        let is_final = months.last()?.name == *range.end() && months.iter().all(|it| it.is_final);
        let mut sums = None::<PublishedSums>;
        let mut counted_sums = None::<PublishedSums>;
        let mut excluded = None;
        let mut withheld = None;
        for month in months {
            let exclusion = self.exclusion(month);
            let unknown = self.stored.withheld.get(&month.name).copied();
            let own = PublishedSums {
                all: month.sums,
                green: unknown.is_none().then_some(month.sums),
                grid: self
                    .stored
                    .imports
                    .get(&month.name)
                    .copied()
                    .unwrap_or_default(),
            };
            withheld =
                withheld.max(unknown.filter(|_| exclusion != Some(Exclusion::FewParticipants)));
            excluded = excluded.into_iter().chain(exclusion).min();
            if matches!(exclusion, None | Some(Exclusion::DoubleClaim)) {
                *sums.get_or_insert_default() += own;
            }
            if exclusion.is_none() {
                *counted_sums.get_or_insert_default() += own;
            }
        }
        // The current year always has an open month, which must not exclude its closed ones.
        let is_partial = excluded.is_some();
        let excluded = excluded.filter(|it| *it != Exclusion::Open || counted_sums.is_none());
        let checks = self
            .checks(*range.start())
            .filter(|_| !period.is_year() && self.excluded.is_none());
        let span = period.intervals(summary.offset);
        let green = sums.and_then(|sums| sums.green);
        let zero_carbon = green.filter(|_| period.is_year()).map(|sums| {
            let year = u16::try_from(range.start().0 / 12).unwrap_or(0);
            let is_whole =
                is_final && sums.intervals == i128::from(span.end.0) - i128::from(span.start.0);
            let obstacle = if self.is_contested(period, false) {
                Some(Outcome::DoubleClaim)
            } else {
                (!is_whole).then_some(Outcome::Incomplete)
            };
            Indicators::new(
                &sums,
                self.stored.read_months.iter().any(|it| range.contains(it)),
                DECLARED.map(|input| summary.declared.get(&(year, input)).copied()),
                obstacle,
            )
        });
        let expected = DeliveryInterval::containing(self.options.now.minus_millis(CURRENT_MS_MAX));
        Some(Figures {
            settlement: settlement(is_final),
            counted: counted_sums.is_some(),
            excluded,
            withheld,
            checks: checks.cloned(),
            partial: is_partial || summary.settled_until < span.end.min(expected),
            sums,
            counted_sums: counted_sums.unwrap_or_default(),
            zero_carbon,
        })
    }
}
