//! The report as tables, for a spreadsheet, and as a page to sign.

use std::io::{self, Write};

use tr::tr;
use wattle_formats::books::Observed;
use wattle_reports::zero_carbon::{CLEAN_PERCENT_MIN, ZeroCarbonGap};
use wattle_words::document::{Block, Document, Report};
use wattle_words::language::translated;
use wattle_words::table::Table;
use wattle_words::{csv, moment, shown, view};

use super::indicator::{Figure, Unit};
use super::{Basis, Declared, Green, Origin, Row, SettingsSince, YearlyInput};
use crate::period::period_text;
use crate::reports::observed;

impl Row {
    fn figures(&self) -> impl Iterator<Item = &Figure> {
        let declared = self.non_fossil_share.iter().chain(&self.carbon_per_energy);
        [&self.physical_share].into_iter().chain(declared)
    }

    fn cells(&self) -> impl Iterator<Item = String> {
        let cell = |(_, energy): &(_, Option<i128>)| energy.map_or("–".into(), shown::short_kwh);
        self.sums
            .energies()
            .iter()
            .map(cell)
            .chain([self.physical_share.text()])
    }
}

impl Report for Green {
    fn document(&self) -> Document {
        let title = tr!("Green energy report for {}", self.park_name);
        let extent = match &self.origin {
            Origin::Export(basis) => return basis.document(title, |it| self.add_content(it)),
            Origin::Node { extent, .. } => extent,
        };
        let mut document = Document::new(title);
        let period = period_text((self.first_interval, self.last_interval), self.offset);
        document.notes([
            tr!(
                "A node calculated these figures, {}. To verify them, run: wattle carbon green \
                 --export EXPORT --policy FILE",
                extent
            ),
            tr!(
                "{0}: {1} settled intervals, of which {2} are provisional.",
                period,
                self.settled_intervals,
                self.provisional_intervals
            ),
        ]);
        self.add_content(&mut document);
        document.signature(extent);
        document
    }

    fn write_csv(&self, writer: &mut dyn Write) -> io::Result<()> {
        let mut csv = csv::Writer::crlf(writer);
        let basis = match &self.origin {
            Origin::Export(basis) => basis.fields(),
            Origin::Node { .. } => ["false", "unverified", "", ""].map(str::to_owned),
        };
        let header = "participant,name,figure,value,unit,bound,formula,source";
        csv.row(
            header
                .split(',')
                .chain(Basis::COLUMNS)
                .chain([view::COLUMNS[0]]),
        )?;
        let [view, _] = view::codes(self.view, None);
        let mut line = |row: Option<&Row>, name: &str, value: Option<i128>, more: [&str; 4]| {
            let id = csv::optional(row.map(|row| row.participant));
            let whose = csv::optional(row.map(|row| csv::text(&row.name)));
            let first = [id, whose, name.to_owned(), csv::optional(value)];
            csv.row(
                [first, more.map(csv::text), basis.clone()]
                    .into_iter()
                    .flatten()
                    .chain([view.clone()]),
            )
        };
        let rows = || self.participants.iter();
        let totals = rows().map(|row| (Some(row), &row.sums));
        for (row, totals) in [(None, &self.park)].into_iter().chain(totals) {
            for (name, value) in totals.energies() {
                line(row, name, *value, ["Wh", "", "", ""])?;
            }
        }
        if let Some((footprint, row)) = self.footprint.zip(rows().next()) {
            for (name, value, unit) in [
                ("certified_green", footprint.green_wh, "Wh"),
                ("certified_share", footprint.green_share_bp, "0.01 %"),
                ("co2", footprint.co2_ug, "ug"),
            ] {
                line(Some(row), name, value, [unit, "", "", ""])?;
            }
        }
        let figures = rows().flat_map(|row| row.figures().map(move |it| (Some(row), it)));
        for (row, figure) in self.figures.iter().map(|it| (None, it)).chain(figures) {
            let unit = match figure.rule.unit {
                Unit::BasisPoints => "0.01 %",
                Unit::Watts => "W",
                Unit::CarbonPerEnergy => "0.01 t/tce",
            };
            let bound = if figure.is_upper_bound { "upper" } else { "" };
            let more = [unit, bound, &figure.rule.formula, &figure.rule.source];
            line(row, figure.name, figure.value, more)?;
        }
        for (name, reasons) in [
            ("withheld", &self.withheld),
            ("contradicted", &self.contradictions),
        ] {
            for reason in reasons {
                line(None, name, None, ["", "", reason, ""])?;
            }
        }
        csv.finish().map(drop)
    }
}

impl Green {
    /// Both of a participant's green shares, and which of them to report.
    fn add_footprint(&self, document: &mut Document) {
        let Some(footprint) = self.footprint else {
            return;
        };
        let physical = if footprint.is_green_measured {
            self.total.physical_share.text()
        } else {
            tr!("not measured")
        };
        let mut rows = footprint.figures();
        rows.push((tr!("Physically allocated green share"), physical));

        document.heading(tr!("Your green energy and CO₂"));
        document.push(Block::Fields(rows));
        document.notes(footprint.remark());
        document.notes([tr!(
            "Give a customer the certificate-matched share and the CO₂, as your bill shows them. \
             The physical share spreads the park's solar power over all tenants, whoever bought \
             it. Use it only where a rule asks for it, and never add the two."
        )]);
    }

    fn add_gap(&self, document: &mut Document) {
        let Some(gap) = self.zero_carbon else {
            return;
        };
        let kwh = |energy| format!("{} kWh", shown::short_kwh(energy));
        let clean = Observed::new(Some(gap.clean_bp), self.green_share.is_measured());
        let mut rows = Vec::from(gap.parts().map(|(name, energy)| (name, kwh(energy))));
        rows.push((
            tr!("Clean energy share"),
            observed::text(clean, shown::percent),
        ));
        rows.push((
            tr!("Missing to reach {}%", CLEAN_PERCENT_MIN),
            kwh(gap.missing_wh),
        ));

        document.heading(tr!("The way to zero carbon"));
        document.push(Block::Fields(rows));
        document.notes([ZeroCarbonGap::core_limit_text()]);
    }

    fn add_indicators(&self, document: &mut Document) {
        document.heading(tr!("Park indicators"));
        if self.figures.is_empty() {
            document.text(tr!(
                "Tenants get the park's totals only for closed months, and only if they reveal no \
                 neighbor's meter."
            ));
            return;
        }

        let share = match self.green_share.value() {
            Some(share) if !self.contradictions.is_empty() => {
                tr!("{} (NOT credible)", shown::percent(share))
            }
            _ => observed::text(self.green_share, shown::percent),
        };
        document.push(Block::Fields(vec![(tr!("Green share"), share)]));
        let mut table = Table::of([
            tr!("indicator"),
            tr!(">value"),
            tr!("annual requirement"),
            tr!("result"),
        ]);
        for figure in &self.figures {
            let result = match figure.is_met {
                Some(true) => tr!("met"),
                Some(false) => tr!("missed"),
                None => tr!("undetermined"),
            };
            table.row([figure.title(), figure.text(), figure.requirement(), result]);
        }
        document.table(table);
        document.notes(self.metered_export.map(|export| {
            tr!(
                "The green energy is the generation less the exports of {} kWh that the grid \
                 connection gives, and not what the points' hours would give.",
                shown::kwh(export)
            )
        }));
    }

    fn add_content(&self, document: &mut Document) {
        for reason in self.contradictions.iter().chain(&self.withheld) {
            document.push(Block::Banner(reason.clone(), false));
        }
        self.add_footprint(document);
        self.add_gap(document);
        self.add_indicators(document);
        document.heading(tr!("Physically allocated green share"));
        let energies = [tr!("used, kWh"), tr!("green, kWh"), tr!("estimated, kWh")];
        let heads = energies.map(|head| format!(">{head}"));
        let mut table = Table::of(
            [tr!("participant")]
                .into_iter()
                .chain(heads)
                .chain([tr!(">measured share")]),
        );
        table.limit(0, 20);
        for row in &self.participants {
            table.labeled(row.name.clone(), row.cells());
        }
        if matches!(self.origin, Origin::Export(_)) {
            table.rule();
            // The park's one green share is among its indicators.
            table.labeled(
                tr!("park"),
                self.total.cells().take(3).chain([String::new()]),
            );
        }
        document.table(table);
        document.notes([view::meaning(self.view)]);
        document.notes(declarations(self));
        document.heading(tr!("Method"));
        let mut seen = wattle_ordered::Set::new();
        let figures = self
            .figures
            .iter()
            .chain(self.participants.iter().flat_map(Row::figures));
        document.notes(
            figures
                .filter(|figure| seen.insert(figure.name))
                .map(|figure| {
                    let formula = tr!(
                        "{0}; {1}",
                        translated(&figure.rule.formula),
                        figure.requirement()
                    );
                    tr!(
                        "{0}: {1} ({2})",
                        figure.title(),
                        formula,
                        figure.rule.source
                    )
                }),
        );
        document.notes(
            self.settings
                .iter()
                .map(|it| settings_text(it, self.offset)),
        );
        document.notes([self.meaning, self.unknown].map(translated));
    }
}

fn settings_text(settings: &SettingsSince, offset: i16) -> String {
    let terms = &settings.terms;
    let shared = if terms.is_hourly {
        tr!("allocated hourly")
    } else {
        tr!("allocated per 15-minute interval")
    };
    let given = shown::percent(i128::from(terms.yield_bp));
    let own: Vec<String> = terms.own.iter().map(|point| point.0.to_string()).collect();
    let own = if own.is_empty() {
        tr!("all generation is shared across the park")
    } else {
        tr!(
            "these points consume their own generation first: {}",
            own.join(", ")
        )
    };
    let since = match settings.from {
        Some(from) => tr!("Settings effective {}", moment::plain_text(from, offset)),
        None => tr!("Default settings"),
    };
    tr!(
        "{0}: {1}; battery round-trip efficiency {2}; {3}.",
        since,
        shared,
        given,
        own
    )
}

/// The display name of a declared input.
fn input_name(input: YearlyInput) -> String {
    match input {
        YearlyInput::Curtailed => tr!("curtailment"),
        YearlyInput::GreenTrade => tr!("contracted non-fossil electricity"),
        YearlyInput::Certificates => tr!("purchased national GECs"),
        YearlyInput::OtherEnergy => tr!("other energy"),
        YearlyInput::OtherEmissions => tr!("other emissions"),
    }
}

/// `other energy 12.500 t (bill 7)`.
fn declared_text(declared: &Declared) -> String {
    let quantity = i128::from(declared.quantity);
    let amount = match declared.input {
        YearlyInput::OtherEnergy => tr!("{} tce", shown::fixed(quantity / 1_000, 3)),
        YearlyInput::OtherEmissions => tr!("{} t CO2", shown::fixed(quantity / 1_000, 3)),
        _ => format!("{} kWh", shown::kwh(quantity)),
    };
    let source = &declared.source;
    tr!("{0} {1} ({2})", input_name(declared.input), amount, source)
}

/// Describes the declarations, in one paragraph per signer.
fn declarations(report: &Green) -> Vec<String> {
    let list = |declared: &[Declared]| {
        let texts: Vec<String> = declared.iter().map(declared_text).collect();
        texts.join("; ")
    };
    let mut texts = Vec::new();
    if !report.declared.is_empty() {
        texts.push(tr!("Declared for the park: {}.", list(&report.declared)));
    }
    for row in &report.participants {
        if let Some(share) = &row.non_fossil_share {
            texts.push(tr!(
                "Declared by {0}: {1}. {2}: {3}.",
                row.name,
                list(&row.declared),
                share.title(),
                share.text()
            ));
        }
        if let Some(carbon) = &row.carbon_per_energy {
            texts.push(tr!("{0}, {1}.", row.name, carbon.summary()));
        }
    }
    texts
}
