//! The first page of a study with an investment: whether it pays, and for whom.

use tr::tr;
use wattle_words::document::{Block, Document};
use wattle_words::shown;
use wattle_words::table::Table;

use super::figures::{self, header, kilo, money, payback, rate, signed, yuan};
use super::{assumptions, charts, connection, zero_carbon};
use crate::appraisal::{Appraisal, Division, Returns};
use crate::finance::Return;
use crate::investment::Backup;
use crate::park::LANDLORD;
use crate::results::Study;

pub(super) fn add(document: &mut Document, study: &Study, appraisal: &Appraisal) {
    add_answer(document, study, appraisal);
    document.heading(tr!("Supply in bad weather"));
    document.text(backup(appraisal.investment.backup));
    assumptions::add_basis(document, study);
}

pub(super) fn add_answer(document: &mut Document, study: &Study, appraisal: &Appraisal) {
    let investment = &appraisal.investment;
    let owner = match investment.owner {
        LANDLORD => tr!("the landlord"),
        tenant => study.parties[tenant].name.clone(),
    };
    document.heading(tr!(
        "Investment by {0}: {1} for {2}",
        owner,
        figures::equipment(investment),
        money(investment.cost.0.into())
    ));
    match appraisal.returns {
        Some(_) if study.is_too_short_for_battery() => {
            let text = tr!(
                "No verdict is given, because a battery needs 28 days of readings. The peak of a \
                 shorter period is easier to shave than a month's."
            );
            document.push(Block::Banner(text, false));
            document.notes(connection::sentences(appraisal));
        }
        Some(returns) => {
            document.push(verdict(returns, &rate(investment.terms.discount_bp)));
            document.table(table(returns));
            if let Some(without) = appraisal.returns_without_exports {
                document.text(without_exports(returns, without));
            }
            document.notes([tr!(
                "With resale, tenants pay the tariff, and the landlord keeps what the shared \
                 connection saves. With trading, the pool shares the gain with the buyers."
            )]);
            document.push(Block::Figures(effects(appraisal)));
            let limits = connection::sentences(appraisal);
            if !limits.is_empty() {
                document.text(limits.join(" "));
            }
            if let Some(text) = zero_carbon::unmetered_solar(study) {
                document.text(text);
            }
            document.push(charts::with_investment(appraisal));
            if let Some(division) = appraisal.division {
                add_division(document, division, investment.owner);
            }
        }
        None => document.push(Block::Banner(
            tr!(
                "No payback is given, because a battery's gain depends on the load curve of its \
                 meter. Ask the utility for the 15-minute curve, or study solar alone."
            ),
            false,
        )),
    }
}

fn add_division(document: &mut Document, division: Division, owner: usize) {
    document.heading(tr!("Who gets the saving"));
    let mut sentences = vec![tr!(
        "Per year and before upkeep, the landlord gains {0} and the tenants {1}, if leases follow \
         the tariff.",
        money(division.landlord),
        money(division.tenants)
    )];
    sentences.extend((owner == LANDLORD).then(|| {
        tr!("The landlord's battery has its own meters, and stays outside the surplus pool.")
    }));
    document.text(sentences.join(" "));
    if let Some(text) = passed_on(division) {
        document.text(text);
    }
}

pub(super) fn passed_on(division: Division) -> Option<String> {
    let prices = division.average_price_before.zip(division.average_price);
    let (before, after) = prices.filter(|(before, after)| after < before)?;
    Some(tr!(
        "The utility's average price falls from {0} to {1} CNY/kWh. That also lowers \
         average-price leases, the resale cap and the highest lawful fixed price. If all \
         tenants pay the average price, {2} a year pass from the landlord to them.",
        shown::average(before),
        shown::average(after),
        money(division.passed_on_at_average_price)
    ))
}

fn verdict(returns: Returns, rate: &str) -> Block {
    let pays = [
        returns.owner_with_resale,
        returns.owner_with_trading,
        returns.park,
    ]
    .map(|it| it.net_present_value > 0);
    let text = match pays {
        [true, true, true] => tr!("It pays for the owner, with resale or with trading."),
        [true, false, true] => tr!("It pays for the owner with resale, but not with trading."),
        [false, true, true] => tr!("It pays for the owner with trading, but not with resale."),
        [false, false, true] => tr!("It pays for the park, but not for the owner alone."),
        [false, false, false] => tr!("It does not pay for the park or the owner."),
        [.., false] => {
            tr!("It does not pay for the park. The owner can gain only at the others' expense.")
        }
    };
    Block::Banner(
        tr!(
            "{0} This is after upkeep, aging and {1} interest.",
            text,
            rate
        ),
        pays == [true; 3],
    )
}

fn without_exports(with: Returns, without: Returns) -> String {
    let values = tr!(
        "Without export revenue, the net present value in CNY is {0} with resale, {1} with \
         trading and {2} for the park.",
        signed(without.owner_with_resale.net_present_value),
        signed(without.owner_with_trading.net_present_value),
        signed(without.park.net_present_value)
    );
    if with.park.net_present_value > 0 && without.park.net_present_value <= 0 {
        values
            + " "
            + &tr!(
                "It pays only as long as exports are allowed and paid for, so ask the utility \
                     first."
            )
    } else {
        values
    }
}

fn table(returns: Returns) -> Table {
    let mut table = Table::of(header(
        tr!("Result"),
        [
            tr!("Owner, with resale"),
            tr!("Owner, with trading"),
            tr!("Whole park"),
        ],
    ));
    let mut row = |label, cell: fn(Return) -> String| {
        table.labeled(
            label,
            [
                returns.owner_with_resale,
                returns.owner_with_trading,
                returns.park,
            ]
            .map(cell),
        );
    };
    row(tr!("First year's gain, CNY"), |it| yuan(it.first_year_gain));
    row(tr!("Payback"), |it| payback(it.payback_months));
    row(tr!("Net present value, CNY"), |it| {
        signed(it.net_present_value)
    });
    row(tr!("Rate of return"), |appraisal| {
        appraisal
            .rate_of_return_bp
            .map_or("–".to_owned(), |bp| shown::decimal(bp, 100, 1) + "%")
    });
    table
}

/// The savings less the upkeep are the park's first gain.
fn effects(appraisal: &Appraisal) -> Vec<(String, String)> {
    let generated = appraisal.annual_generation;
    let demand = appraisal.annual_demand_gain;
    let upkeep = appraisal
        .returns
        .map_or(0, |it| appraisal.annual_gain - it.park.first_year_gain);
    let used = shown::share(
        (generated - appraisal.annual_export).min(generated),
        generated,
    );
    let figures = [
        Some((
            tr!("Annual energy savings and sales"),
            money(appraisal.annual_gain - demand),
        )),
        (demand != 0).then(|| (tr!("Annual demand savings"), money(demand))),
        Some((tr!("Annual upkeep"), money(upkeep))),
        used.map(|share| {
            (
                tr!(
                    "Annual output, {}% used in the park",
                    shown::decimal(share, 100, 0)
                ),
                tr!("{} kWh", kilo(generated)),
            )
        }),
        Some((
            tr!("CO₂ avoided per year"),
            tr!(
                "{} t",
                shown::decimal(appraisal.annual_co2_avoided_kg, 1_000, 1)
            ),
        )),
    ];
    figures.into_iter().flatten().collect()
}

pub(super) fn backup(backup: Option<Backup>) -> String {
    let Some(backup) = backup else {
        return tr!(
            "Solar without a battery backs up nothing, because it shuts down with the grid."
        );
    };
    let hours = |minutes: i64| shown::decimal(minutes.into(), 60, 1);
    let load = kilo(backup.critical_w);
    let sentences = match backup.minutes_when_full {
        0 => [
            Some(tr!(
                "The battery's power is too low for a critical load of {} kW.",
                load
            )),
            None,
        ],
        full => [
            Some(tr!(
                "Without sun, the full battery supplies a critical load of {0} kW for {1} hours.",
                load,
                hours(full)
            )),
            backup.minutes_at_mean_charge.map(|minutes| {
                tr!(
                    "It keeps no reserve here, and its average charge lasts {} hours.",
                    hours(minutes)
                )
            }),
        ],
    };
    let island = tr!("Backup needs an inverter and switchgear that can run as an island.");
    Vec::from_iter(sentences.into_iter().flatten().chain([island])).join(" ")
}
