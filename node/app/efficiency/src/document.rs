//! The layout of a report, shared by the command and the web page.

mod evidence;

use tr::tr;
use wattle_words::document::{Block, Document};
use wattle_words::shown;

use crate::alerts::{WasteAlert, WasteKind};
use crate::chart::Chart;
use crate::demand::DemandBasis;
use crate::evidence::{Evidence, SiteReport};
use crate::findings::rise;
use crate::findings::{Finding, FindingKind};
use crate::hours::{HoursSource, Schedule};
use crate::report::{EfficiencyReport, MeasureResult};
use crate::savings::{SavingsEstimate, SavingsStatus};

type ChartRenderer = fn(&mut Document, &Chart);

impl SiteReport {
    /// Lays out the report in the current language. `offer` says how the reader starts a test.
    pub fn document(&self, command: &str) -> Document {
        let offer = Block::Command(command.to_owned());
        self.report.document(&self.evidence, Some(offer), draw)
    }
}

impl EfficiencyReport {
    /// Lays out the report in the current language. `offer` says how the reader starts a test.
    pub fn document(
        &self,
        evidence: &Evidence,
        offer: Option<Block>,
        renderer: ChartRenderer,
    ) -> Document {
        let mut document = Document::new(tr!("Energy efficiency"));
        for alert in self.alerts.iter().filter(|alert| alert.active) {
            document.push(Block::Banner(alert_text(alert), false));
        }
        if let Some(offer) = offer {
            evidence::add(&mut document, evidence, self.schedule.as_ref(), offer);
        }
        self.summary(&mut document);

        for (rank, finding) in self.findings.iter().enumerate() {
            let (title, action) =
                match rise::oldest_lasting_rise(&self.alerts).filter(|_| finding.is_rise()) {
                    Some(alert) => rise_advice(finding, alert),
                    None => advice(finding),
                };
            document.heading(format!("{}. {title}", rank + 1));
            if !matches!(finding.kind, FindingKind::IdleLoad { .. }) {
                document.text(tr!(
                    "Potential: {0} kWh and {1} CNY a year.",
                    format_rounded(finding.kwh_per_year),
                    format_rounded(finding.cny_per_year)
                ));
                renderer(&mut document, &finding.chart);
            }
            document.text(action);
        }
        if let Some(schedule) = &self.schedule {
            closed_hours(&mut document, schedule);
        }
        for result in &self.measures {
            let mut counted = evidence.tests.iter().filter(|it| it.counted_from.is_some());
            let is_proven = counted.any(|it| it.test.is_of(&result.measure.name));
            let is_significant = matches!(
                result.status,
                SavingsStatus::Verified | SavingsStatus::Increased
            );
            if is_significant || !is_proven {
                measure(&mut document, result, renderer);
            }
        }
        if self.alerts.iter().any(|alert| !alert.active) {
            document.heading(tr!("Earlier alerts"));
            document.notes(
                self.alerts
                    .iter()
                    .filter(|alert| !alert.active)
                    .map(alert_text),
            );
        }
        self.basis(&mut document, renderer);
        document
    }

    fn summary(&self, document: &mut Document) {
        let progress = &self.progress;
        document.heading(tr!("Progress toward a 10% reduction"));
        document.push(Block::Figures(vec![
            (
                tr!("Target per year"),
                format!("{} kWh", format_rounded(progress.target_kwh_per_year)),
            ),
            (
                tr!("Verified energy savings"),
                format!("{} kWh", format_rounded(progress.verified_kwh)),
            ),
            (
                tr!("Verified cost savings"),
                tr!("{} CNY", format_rounded(progress.verified_cny)),
            ),
        ]));
        if self.measured_days < 14 {
            document.text(tr!(
                "Consumption analysis needs at least 14 fully measured days. Available so \
                 far: {}.",
                self.measured_days
            ));
            return;
        }
        document.text(tr!(
            "Only what recorded measures have saved in the last year counts as verified."
        ));
        let is_counted = |all: &&SavingsEstimate| all.kwh > 0.0 && all.kwh == progress.verified_kwh;
        if let Some(all) = progress.combined.as_ref().filter(is_counted) {
            document.text(tr!("All measures together saved {}.", amount(all)));
        }
    }

    fn basis(&self, document: &mut Document, renderer: ChartRenderer) {
        document.heading(tr!("Baseline and data"));
        let mut notes = Vec::new();
        if let Some([first, last]) = self.period {
            notes.push(tr!(
                "Annual figures are scaled from {0} measured days between {1} and {2}.",
                self.measured_days,
                first,
                last
            ));
        }
        notes.push(tr!("Estimated readings are not used."));
        if let Some(fit) = &self.baseline {
            renderer(document, &fit.chart);
            notes.push(tr!(
                "The baseline follows the time of week, season and holidays. Its daily \
                 error on held-out weeks, CV(RMSE), is {}.",
                percent(fit.daily_cv_rmse)
            ));
            notes.push(if fit.temperature {
                tr!("It is adjusted for outdoor temperature.")
            } else {
                tr!(
                    "Outdoor temperatures are missing, so weather can cause findings and \
                     alerts."
                )
            });
            notes.extend(
                fit.production
                    .then(|| tr!("It is adjusted for production volume.")),
            );
        }
        if !self.hourly {
            notes.push(tr!(
                "Findings and alerts about consumption need hourly or 15-minute readings."
            ));
        }
        if self.solar_compared == Some(false) {
            notes.push(tr!(
                "The solar comparison needs more than two weeks of readings from at least \
                 three neighbors' plants."
            ));
        }
        document.notes([notes.join(" ")]);
    }
}

fn closed_hours(document: &mut Document, schedule: &Schedule) {
    document.heading(tr!("Hours treated as closed"));
    document.push(Block::Fields(schedule.closed_rows()));
    document.notes([match schedule.source {
        HoursSource::Stated => tr!("These hours follow the opening hours that you stated."),
        HoursSource::Inferred => tr!(
            "These hours are inferred from your readings, so regular evening and weekend load \
             may pass for work. State your opening hours to have it checked."
        ),
        HoursSource::Assumed => tr!(
            "Your load is too even to show when you are open, so these hours are assumed. State \
             your opening hours to correct them."
        ),
    }]);
}

fn draw(document: &mut Document, chart: &Chart) {
    chart
        .blocks()
        .into_iter()
        .for_each(|block| document.push(block));
}

fn format_rounded(value: f64) -> String {
    shown::decimal(value.round() as i128, 1, 0)
}

fn percent(share: f64) -> String {
    format!("{:.1}%", 100.0 * share)
}

fn amount(estimate: &SavingsEstimate) -> String {
    let SavingsEstimate {
        kwh,
        margin_kwh,
        baseline_kwh,
        days,
        ..
    } = *estimate;
    tr!(
        "{0} ± {1} kWh in {2} days ({3} ± {4}, 90% confidence)",
        format_rounded(kwh),
        format_rounded(margin_kwh),
        days,
        percent(kwh / baseline_kwh),
        percent(margin_kwh / baseline_kwh)
    )
}

fn alert_text(alert: &WasteAlert) -> String {
    let kwh = format_rounded(alert.kwh_per_day);
    match alert.kind {
        WasteKind::NightLoad => tr!(
            "Night consumption was {0} kWh a day above normal from {1} to {2}. Check for \
             equipment left running.",
            kwh,
            alert.from,
            alert.to
        ),
        WasteKind::SolarLoss => tr!(
            "Solar output was about {0} kWh a day below normal from {1} to {2}. Check the \
             plant.",
            kwh,
            alert.from,
            alert.to
        ),
    }
}

fn rise_advice(finding: &Finding, alert: &WasteAlert) -> (String, String) {
    let years = f64::from(alert.to.number() - alert.from.number() + 1) / 365.0;
    let action = tr!(
        "So far it has taken {0} kWh and cost {1} CNY. Find what has been left running. If you \
         need this load, record a measure named “acknowledged” with today's date.",
        format_rounded(years * finding.kwh_per_year),
        format_rounded(years * finding.cny_per_year)
    );
    (
        tr!("Higher load in closed hours since {}", alert.from),
        action,
    )
}

/// A finding's title and suggested action.
fn advice(finding: &Finding) -> (String, String) {
    let basis = |basis| match basis {
        DemandBasis::Actual => tr!("actual maximum demand"),
        DemandBasis::Contract { kw } => tr!("a contracted demand of {} kW", format_rounded(kw)),
        DemandBasis::Capacity => tr!("transformer capacity"),
    };
    match finding.kind {
        FindingKind::OutOfHours => (
            tr!("Out-of-hours load"),
            tr!("Check what is left running at closing time."),
        ),
        FindingKind::IdleLoad {
            kw,
            total_kwh_per_year,
            total_cny_per_year,
        } => (
            tr!("Idle load"),
            tr!(
                "About {0} kW stays on outside operating hours, which takes {1} kWh and \
                 {2} CNY a year. Readings cannot show how much of it you need, so it is not \
                 counted as potential. Look for compressed air leaks, idling pumps and \
                 equipment on standby.",
                format!("{kw:.1}"),
                format_rounded(total_kwh_per_year),
                format_rounded(total_cny_per_year)
            ),
        ),
        FindingKind::SolarLoss { since, share } => (
            tr!("Low solar output"),
            tr!(
                "Since {0}, your plant has fallen about {1}% behind its neighbors. Check \
                 the inverters and string fuses, and look for dirt or new shading.",
                since,
                format_rounded(100.0 * share)
            ),
        ),
        FindingKind::DemandBilling { current, best } => (
            tr!("Cheaper demand billing"),
            tr!(
                "Ask to be billed by {0} instead of {1}, unless you expect your peaks to \
                 change. This saves money but no energy.",
                basis(best),
                basis(current)
            ),
        ),
    }
}

fn measure(document: &mut Document, result: &MeasureResult, renderer: ChartRenderer) {
    document.heading(tr!(
        "Measure: {0} (from {1})",
        result.measure.name,
        result.measure.effective
    ));
    let unknown = |reason: String| tr!("Savings cannot be determined: {}.", reason);
    let verdict = match result.status {
        SavingsStatus::Verified => tr!("Savings are verified (IPMVP Option C)."),
        SavingsStatus::Increased => tr!("Consumption increased."),
        SavingsStatus::NotSignificant => unknown(tr!("the change is within normal variation")),
        SavingsStatus::ShortBaseline => unknown(tr!(
            "56 days of complete data without another measure are needed before it"
        )),
        SavingsStatus::ShortReporting => unknown(tr!(
            "21 days of readings and matching temperature or production data are needed \
             after it, before any other measure"
        )),
        SavingsStatus::NoTemperature => unknown(tr!("outdoor temperatures are missing")),
        SavingsStatus::PoorFit => unknown(tr!(
            "consumption is too irregular, which production volumes may explain"
        )),
        SavingsStatus::OutOfRange => unknown(tr!(
            "temperature or production differs too much from the baseline period"
        )),
    };
    document.push(Block::Banner(
        verdict,
        result.status == SavingsStatus::Verified,
    ));
    if let Some((estimate, chart)) = result.estimate.as_ref().zip(result.chart.as_ref()) {
        document.text(tr!(
            "Baseline minus actual consumption: {0}. The baseline uses {1} days from {2}.",
            amount(estimate),
            estimate.baseline_days,
            estimate.baseline_from
        ));
        renderer(document, chart);
    }
}
