//! How far the park is from the limits of a direct green connection.

use maud::{Html, html};
use tr::tr;
use wattle_formats::books::Observed;
use wattle_reports::park::Ratio;
use wattle_reports::year::{Year, YearMonth};
use wattle_words::shown;

use crate::observed::text;
use crate::ui::{Tone, badge};

/// The ratios that a direct green connection must keep.
pub(super) fn targets(ratios: [Ratio; 3], year: Option<&Year>) -> Html {
    let is_measured = |of| year.is_none_or(|it| it.energy(of).is_measured());
    let is_use_measured = is_measured(YearMonth::solar_used);
    let is_export_measured = is_measured(YearMonth::exported) && is_measured(YearMonth::generated);
    let labels = [
        tr!("Self-consumption rate"),
        tr!("Self-sufficiency rate"),
        tr!("Exported share"),
    ];
    html! { section {
        h2 { (tr!("If the park has a direct green connection")) }
        div.targets { @for (label, ratio) in labels.iter().zip(ratios) {
            (target(label, ratio, if ratio.is_ceiling {
                is_export_measured
            } else {
                is_use_measured
            }))
        } }
        p.soft {
            (tr!(
                "These limits apply to a whole year of a direct green connection (notice 688, \
                 发改能源〔2026〕688号), and say nothing about zero carbon. The figures are \
                 provisional, and leave out curtailment."
            ))
        }
    } }
}

fn target(label: &str, ratio: Ratio, is_measured: bool) -> Html {
    let [width, mark] = [ratio.value, ratio.target].map(|it| format!("{}%", shown::fixed(it, 2)));
    let (color, verdict) = if !is_measured {
        ("grid", badge(Tone::Neutral, &tr!("Only estimated")))
    } else if ratio.is_met() {
        ("park", badge(Tone::Neutral, &tr!("Within it so far")))
    } else {
        ("sun", badge(Tone::Warn, &tr!("Outside it so far")))
    };
    let relation = if ratio.is_ceiling { "≤" } else { "≥" };
    html! { div {
        @let value = Observed::new(Some(ratio.value), is_measured);
        p { (label) " " b { (text(value, shown::percent)) } }
        svg aria-hidden="true" {
            rect y="3" width="100%" height="8" rx="4" {}
            rect.(color) y="3" width=(width) height="8" rx="4" {}
            line x1=(mark) x2=(mark) y2="14" {}
        }
        p.soft { (tr!("Limit {0} {1} %", relation, ratio.target / 100)) " " (verdict) }
    } }
}
