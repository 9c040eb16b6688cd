//! The loss uplift and average-price resale.

use tr::tr;
use wattle_client::api::Registry;
use wattle_formats::event::Action;
use wattle_market::resale::{AveragePricing, BillingTerms};
use wattle_market::units::Price;
use wattle_office::plan::Plan;
use wattle_office::plan::prices::mean_retail;
use wattle_words::document::Document;
use wattle_words::shown;
use wattle_words::table::Table;

use super::args::TermsArgs;
use crate::shared::changes::billing_rules::rules;
use crate::shared::changes::review;
use crate::shared::client::park::Park;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::{Output, PageFormat};

pub(super) fn run(
    args: &TermsArgs,
    park: &Park<'_>,
    registry: &Registry,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let uplift = args.loss_uplift.or(args.average_uplift);
    if uplift.or(args.fee_vat).is_none() && !args.by_tariff {
        return list(park, registry, output);
    }
    let billing = rules(registry)?;
    let next = park.status.next_open();
    let from = match args.from {
        Some(from) => from.first(park.clock())?,
        None if billing.from >= next => billing.from,
        None => next.minus(1).last_of_month(park.offset()).next(),
    };
    let average = args
        .average_uplift
        .zip(args.ceiling)
        .map(|(uplift_bp, ceiling)| AveragePricing {
            provisional: args.provisional.unwrap_or_else(|| {
                mean_retail(from, park.office(registry)).clamp(Price::ZERO.min(ceiling), ceiling)
            }),
            uplift_bp,
            ceiling,
        });
    let old = billing.terms_at(from);
    let terms = BillingTerms {
        loss_bp: args.loss_uplift.unwrap_or(old.loss_bp),
        fee_vat_bp: args.fee_vat.or(old.fee_vat_bp),
        average: average.or(old.average).filter(|_| !args.by_tariff),
    };
    let mut plan = Plan::of([Action::SetBillingTerms { from, terms }]);
    plan.uplift_limit_bp = Some(args.limit);
    review::submit_plan(plan, &args.review, park, registry, output)
}

fn list(park: &Park<'_>, registry: &Registry, output: &mut Output<'_>) -> Result<(), Failure> {
    let all = &rules(registry)?.terms;
    let mut table = Table::new(&[
        &tr!("from"),
        &tr!(">loss uplift"),
        &tr!(">VAT on fees"),
        &tr!(">average-price uplift"),
        &tr!(">ceiling"),
    ]);
    for (from, terms) in all {
        let percent = |basis_points: u32| shown::percent(i128::from(basis_points));
        let cells = [
            Some(percent(terms.loss_bp)),
            terms.fee_vat_bp.map(percent),
            terms.average.map(|average| percent(average.uplift_bp)),
            terms.average.map(|average| shown::price(average.ceiling)),
        ];
        table.labeled(
            park.interval_text(*from),
            cells.map(Option::unwrap_or_default),
        );
    }
    let mut document = Document::new(tr!("Resale terms"));
    document.table(table);
    output.document(all, &document, PageFormat::Text)
}
