//! The way to zero carbon: one bar with the park's own supply, its purchases and the goal.

use maud::{Html, html};
use tr::tr;
use wattle_formats::books::Observed;
use wattle_reports::year::{Year, YearMonth, ZeroCarbonGap};
use wattle_reports::zero_carbon::{CLEAN_PERCENT_MIN, FOSSIL_FACTOR};
use wattle_words::shown;

use crate::observed::{text, whole_kwh};

/// The colors and the names in the markup of the gap's three parts.
const PARTS: [(&str, &str); 3] = [("sun", "own"), ("park", "bought"), ("grid", "remainder")];

/// The year's card. `actions` are the reader's next steps.
pub(crate) fn card(year: &Year, actions: Html) -> Html {
    let Some((gap, period)) = year.zero_carbon_gap().zip(year.read_period()) else {
        return html! {};
    };
    let is_measured = year.energy(YearMonth::solar_used).is_measured();
    let figure = |value, format| text(Observed::new(Some(value), is_measured), format);
    let clean = figure(gap.clean_bp / 10, |it| shown::decimal(it, 10, 1));

    html! { section #zero-carbon {
        h2 { (tr!("The way to zero carbon, {}", period)) }
        p.progress {
            b data-clean { (tr!("{}% clean", clean)) } " "
            @if gap.missing_wh > 0 {
                span data-missing=(gap.missing_wh) {
                    (tr!("{0} kWh more would reach {1}%.",
                        figure(gap.missing_wh + 499, whole_kwh), CLEAN_PERCENT_MIN))
                }
            } @else if is_measured {
                span data-missing="0" { (tr!("That meets the goal of {}%.", CLEAN_PERCENT_MIN)) }
            } @else {
                span data-missing="0" {
                    (tr!("Estimates cannot confirm the goal of {}%.", CLEAN_PERCENT_MIN))
                }
            }
        }
        (bar(&gap))
        ul.parts { @for ((color, name), (label, energy)) in PARTS.into_iter().zip(gap.parts()) {
            li.(color) data-part=(name) data-wh=(energy) {
                span { (label) } " "
                b {
                    @if name == "bought" { (whole_kwh(energy)) }
                    @else { (figure(energy, whole_kwh)) }
                    " kWh"
                }
            }
        } }
        @if gap.excess_wh > 0 {
            p.soft { (tr!(
                "Another {} kWh are declared, but exceed the use so far, and do not count.",
                whole_kwh(gap.excess_wh)
            )) }
        }
        @if year.purchases.is_by_tenants() {
            p.soft { (tr!("The tenants' purchases count, because they exceed the park's total.")) }
        }
        (actions)
        (rules(&gap, is_measured))
    } }
}

fn bar(gap: &ZeroCarbonGap) -> Html {
    let percent = |energy: i128| format!("{}%", shown::fixed(energy * 10_000 / gap.used_wh, 2));
    let starts = [0, gap.own_wh, gap.own_wh + gap.bought_wh];
    let goal = format!("{CLEAN_PERCENT_MIN}%");

    html! { svg.way aria-hidden="true" {
        @for (((color, _), (_, energy)), start) in PARTS.into_iter().zip(gap.parts()).zip(starts) {
            rect.(color) x=(percent(start)) y="20" width=(percent(energy)) height="24" {}
        }
        line x1=(goal) x2=(goal) y2="48" {}
        text x=(goal) dx="-6" y="13" { (tr!("Goal: {}%", CLEAN_PERCENT_MIN)) }
    } }
}

fn rules(gap: &ZeroCarbonGap, is_measured: bool) -> Html {
    let carbon = Observed::new(Some(gap.carbon_per_energy), is_measured);
    html! { details {
        summary { (tr!("What counts, and the national limits")) }
        p.soft {
            (ZeroCarbonGap::core_limit_text()) " "
            (tr!("This year's electricity has {} t/tce.",
                text(carbon, |it| shown::decimal(it, 10_000, 2))))
        }
        p.soft { (tr!(
            "Purchases are declared, not measured. The greater of the park's total and the \
             tenants' sum counts, up to the use that solar does not cover. They never lower the \
             CO₂ of grid electricity that Wattle shows."
        )) }
        p.soft {
            (tr!(
                "These figures count electricity alone. The targets apply to a whole year of a \
                 national zero-carbon park (notice 910, 发改环资〔2025〕910号). Its limit of 0.2 \
                 applies from 200,000 tce a year, and 0.3 from a million. It counts other grid \
                 power at {}, whereas the emissions use the park's own factor.",
                shown::emission_factor(FOSSIL_FACTOR)
            ))
            @if !is_measured {
                " " (tr!(
                    "≈ marks an estimate: without interval data, the hours of generation and \
                     consumption come from profiles."
                ))
            }
        }
    } }
}
