//! What batteries saved in a month.

use maud::{Html, html};
use tr::tr;
use wattle_reports::savings::Saving;
use wattle_words::shown;

/// What was saved in a month.
#[derive(Debug, Clone, Default)]
pub struct Saved {
    /// The batteries' savings against the same load and generation without them. `None` if no
    /// battery operated.
    pub storage: Option<Saving>,
    /// The emission factor of the avoided purchases, in mg/kWh.
    pub milligrams_per_kwh: u32,
}

fn figure(value: &str, name: &str) -> Html {
    html! { div { b { (value) } span { (name) } } }
}

/// Formats a margin of error as a suffix.
fn margin(margin: Option<String>) -> String {
    margin.map_or_else(String::new, |margin| format!(" ± {margin}"))
}

/// The battery savings section of a month's page. It is empty without battery figures.
pub(crate) fn saved(saved: &Saved) -> Html {
    html! {
        @if let Some(storage) = &saved.storage {
            section {
                h2 { (tr!("Battery savings")) }
                div.figures { (by_storage(storage, saved.milligrams_per_kwh)) }
                p.soft {
                    (tr!("Battery savings are measured against the same load and generation \
                         without a battery, at grid prices. Degradation cost is excluded."))
                }
            }
        }
    }
}

fn by_storage(storage: &Saving, milligrams_per_kwh: u32) -> Html {
    let money = storage.money.0;
    let bought = storage.bought.0;
    let near = storage
        .money_margin
        .map(|money| shown::yuan(money.0.into()));
    let money_text = shown::money(i128::from(money).abs()) + &margin(near);
    let money_name = if money < 0 {
        tr!("net battery loss")
    } else {
        tr!("battery savings")
    };
    let energy = |energy: i64| shown::short_kwh(energy.into());
    let near = storage.bought_margin.map(|margin| energy(margin.0));
    let bought_text = tr!("{} kWh", energy(bought.abs())) + &margin(near);
    let kilograms = storage.avoided_ug(milligrams_per_kwh).abs() / 1_000_000_000;
    let bought_name = if bought < 0 {
        tr!(
            "more energy purchased, equivalent to {} kg of CO2",
            kilograms
        )
    } else {
        tr!(
            "less energy purchased, equivalent to {} kg of CO2",
            kilograms
        )
    };
    html! {
        (figure(&money_text, &money_name))
        (figure(&bought_text, &bought_name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wattle_market::units::{Money, WattHours};

    #[test]
    fn battery_savings_and_losses_are_shown_without_a_sign() {
        assert_eq!(super::saved(&Saved::default()).into_string(), "");
        let days = vec![(Money(2_500_000_000), WattHours(10_000)); 20];
        let page = Saved {
            storage: Some(Saving::of_days(&days)),
            milligrams_per_kwh: 420_000,
        };
        let page = super::saved(&page).into_string();
        for part in ["50.00 CNY", "200.00 kWh", "to 84 kg"] {
            assert!(page.contains(part), "{part}: {page}");
        }

        let loss = [(Money(-1_500_000_000), WattHours(-5_000))];
        let page = Saved {
            storage: Some(Saving::of_days(&loss)),
            milligrams_per_kwh: 420_000,
        };
        let page = super::saved(&page).into_string();
        for part in [
            "1.50 CNY",
            "net battery loss",
            "5.00 kWh",
            "more energy purchased, equivalent to 2 kg",
        ] {
            assert!(page.contains(part), "{part}: {page}");
        }
        assert!(!page.contains('-'), "{page}");
    }
}
