//! Where a month's energy and money came from, and where they went.

use tr::tr;
use wattle_formats::books::Reconciliation;
use wattle_words::shown;

use super::ReconciliationReport;

/// A balance whose two sides have the same total.
#[derive(Debug, Clone)]
pub struct Picture {
    /// The heading, which says whether the balance is of energy or money.
    pub title: String,
    /// The total of either side, with its unit.
    pub total: String,
    /// Where it came from.
    pub sources: Vec<Share>,
    /// Where it went.
    pub uses: Vec<Share>,
}

/// A part of one side.
#[derive(Debug, Clone)]
pub struct Share {
    /// Its name.
    pub label: String,
    /// Its amount.
    pub value: String,
    /// Its share of the side.
    pub basis_points: i128,
    /// The name of its color.
    pub color: &'static str,
}

/// A color and an amount that flows in. The second label applies if it flows out instead.
type Term = (&'static str, i128, [String; 2]);

impl ReconciliationReport<'_> {
    /// The energy and the money balance, as far as their inputs are known.
    pub fn pictures(&self) -> Vec<Picture> {
        let energy = energy(self.month).map(|terms| {
            let total = |it| format!("{} kWh", shown::short_kwh(it));
            picture(tr!("Where the energy went"), terms, shown::short_kwh, total)
        });
        let money = money(self.month).map(|terms| {
            picture(
                tr!("Where the money went"),
                terms,
                shown::yuan,
                shown::money,
            )
        });
        energy
            .into_iter()
            .chain(money)
            .filter(|it| !it.sources.is_empty())
            .collect()
    }
}

fn energy(month: &Reconciliation) -> Option<Vec<Term>> {
    let energy = &month.energy;
    let both = |label: String| [label.clone(), label];
    let generated = i128::from(energy.generated?.0);
    Some(vec![
        (
            "grid",
            energy.imported?.0.into(),
            both(tr!("From the grid")),
        ),
        ("sun", generated, both(tr!("Generation"))),
        (
            "park",
            -(generated + i128::from(energy.net_use.0)),
            [tr!("Generation"), tr!("Consumption")],
        ),
        (
            "sold",
            -i128::from(energy.exported?.0),
            both(tr!("To the grid")),
        ),
        (
            "bad",
            -i128::from(energy.losses?.0),
            [tr!("Metered but never supplied"), tr!("Losses")],
        ),
    ])
}

fn money(month: &Reconciliation) -> Option<Vec<Term>> {
    let money = &month.money;
    let both = |label: String| [label.clone(), label];
    // The landlord's own bill is neither income nor cost.
    let margin = i128::from(money.kept().filter(|_| !money.lacks_export_payment)?.0);
    Some(vec![
        ("park", money.owed_by_tenants?.0.into(), both(tr!("Bills"))),
        (
            "grid",
            -i128::from(month.utility_bill.as_ref()?.amount.0),
            both(tr!("Utility bill")),
        ),
        (
            "sun",
            -i128::from(money.owed_to_sellers?.0),
            both(tr!("Credited to sellers")),
        ),
        (
            if margin < 0 { "bad" } else { "use" },
            -margin,
            [tr!("Landlord's deficit"), tr!("Landlord's margin")],
        ),
    ])
}

fn picture(
    title: String,
    terms: Vec<Term>,
    value: fn(i128) -> String,
    total: fn(i128) -> String,
) -> Picture {
    let whole: i128 = terms.iter().map(|it| it.1.max(0)).sum();
    let mut sources = Vec::new();
    let mut uses = Vec::new();
    for (color, amount, [inward, outward]) in terms.into_iter().filter(|it| it.1 != 0) {
        let (side, label) = if amount > 0 {
            (&mut sources, inward)
        } else {
            (&mut uses, outward)
        };
        let basis_points = shown::share(amount.abs(), whole).unwrap_or(0);
        side.push(Share {
            label,
            value: value(amount.abs()),
            basis_points,
            color,
        });
    }
    Picture {
        title,
        total: total(whole),
        sources,
        uses,
    }
}
