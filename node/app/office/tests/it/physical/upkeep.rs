//! Meters are added, replaced, reset and silent, and tenants move, at the most awkward times. The
//! office's pages open after each step, and the bills still show what the devices measured.

use std::collections::BTreeSet;

use wattle_client::api::{BillDetails, Draft, Registry};
use wattle_formats::bill::{BilledMeter, LineKind, Section};
use wattle_formats::registration::{MeterKind, Metering};

use super::super::bills::seeds;
use super::super::office::{at, month};
use super::clerk::Clerk;
use super::life::{Change, Life};
use super::truth::{DAY, ENDS, MONTHS, Park};
use super::{EDITIONS, TOLERANCE, USUAL_SEEDS};

#[test]
fn bills_show_what_the_devices_measured_while_meters_and_tenants_change() {
    for seed in seeds(USUAL_SEEDS) {
        let mut park = Park::random(seed);
        let life = Life::random(&mut park, seed);
        println!("WATTLE_BILL_SEEDS={seed}..{}\n{park}", seed + 1);
        life.0.iter().for_each(|event| println!("{event:?}"));
        live(&park, &life);
    }
}

#[test]
fn usual_seeds_have_every_change_of_both_kinds_of_meters() {
    let mut covered = BTreeSet::new();
    for seed in USUAL_SEEDS {
        let mut park = Park::random(seed);
        for event in Life::random(&mut park, seed).0 {
            let change = match event.change {
                Change::Added { from, .. } if event.at < from => "added early",
                Change::Added { .. } => "added",
                Change::Replaced { .. } if event.at >= ENDS[1] => "replaced later",
                Change::Replaced { .. } => "replaced",
                Change::Reset => "reset",
                Change::Silent { .. } => "silent",
                Change::MovedOut => "moved out",
            };
            let (site, index) = event.place;
            covered.insert((change, park.sites[site].meters[index].is_hand_read));
        }
    }
    // Only a gateway's meter is reset.
    assert_eq!(covered.len(), 13, "{covered:?}");
}

fn live(park: &Park, life: &Life) {
    let mut clerk = Clerk::set_up_park(park, life, EDITIONS.newest());
    let mut events = life.0.iter().peekable();
    for index in 0..MONTHS {
        // The office enters a month on the day after its end.
        while let Some(event) = events.next_if(|event| event.at < ENDS[index + 1] + DAY) {
            clerk.enter(*event);
            drafted_bills(&clerk.office.open_month_end().0);
        }
        clerk.enter_month(index);
        clerk.office.share();
        if index + 1 < MONTHS {
            clerk.office.approve(month("2026-11"));
        }
    }

    let desk = clerk.office.desk();
    let closed = desk.customers.iter().flat_map(|own| &own.invoices.invoices);
    let mut bills = Vec::from_iter(closed.filter_map(|invoice| invoice.billing.clone()));
    assert!(!bills.is_empty(), "November has not closed");
    let mut december = drafted_bills(&clerk.office.open_month_end().0);
    december.retain(|details| details.bill.month == month("2026-12"));
    bills.extend(december);

    for details in &bills {
        check_rows(details);
        check_lines(details, desk.park().registry);
    }
    check_meters(&clerk, &bills);
}

/// A draft's bills, whose rows are checked.
fn drafted_bills(draft: &Draft) -> Vec<BillDetails> {
    let bills = draft.months.iter().flat_map(|month| &month.bills);
    let details = bills.filter_map(|bill| bill.invoice.as_ref()?.billing.clone());
    details.inspect(check_rows).collect()
}

fn kwh(row: &BilledMeter) -> f64 {
    row.energy.0 as f64 / 1e3
}

fn check_rows(details: &BillDetails) {
    for row in &details.meters {
        assert!(row.first <= row.last && row.energy.0 >= 0, "{row:?}");
    }
}

/// A bill's lines charge the sum of its rows, apart from the true-ups of an earlier month.
fn check_lines(details: &BillDetails, registry: &Registry) {
    let is_behind_connection = |row: &BilledMeter| {
        let mut points = registry.points.iter().map(|own| &own.point);
        let point = points.find(|point| point.id == row.point).unwrap();
        let is_connection = matches!(row.kind, MeterKind::Import | MeterKind::Export);
        point.metering != Metering::LoadMeter && !row.is_deducted && !is_connection
    };
    let counted = details
        .meters
        .iter()
        .filter(|row| !is_behind_connection(row));
    let signed = |row: &BilledMeter| {
        if row.kind.is_credit() == row.is_deducted {
            kwh(row)
        } else {
            -kwh(row)
        }
    };
    let metered: f64 = counted.map(signed).sum();

    let charged = details
        .bill
        .lines
        .iter()
        .map(|line| match line.kind.section() {
            _ if [LineKind::Wheeling, LineKind::TrueUp, LineKind::SalesTrueUp]
                .contains(&line.kind) =>
            {
                0
            }
            Section::Purchases => line.energy.0,
            Section::Sales => -line.energy.0,
            _ => 0,
        });
    let charged = charged.sum::<i64>() as f64 / 1e3;
    assert!(
        (charged - metered).abs() <= TOLERANCE,
        "{charged} kWh: {details:?}"
    );
}

/// Each meter's rows cover its whole life, and have the energy of its true curve.
fn check_meters(clerk: &Clerk<'_>, bills: &[BillDetails]) {
    let first = at("2026-11-01").0;
    let span =
        |row: &BilledMeter| (row.first.0 - first) as usize..(row.last.0 - first) as usize + 1;

    let sites = clerk.park.sites.len();
    for (place, meter) in clerk.meters().filter(|(place, _)| place.0 < sites) {
        let id = clerk.meter(place);
        let rows = bills.iter().flat_map(|details| &details.meters);
        let mut rows = Vec::from_iter(rows.filter(|row| row.meter == id && !row.is_deducted));
        rows.sort_by_key(|row| (row.first, row.last));
        let true_kwh = |range| <[i64]>::iter(&meter.curve[range]).sum::<i64>() as f64 / 1e3;

        // The ledger divides a gap by estimate, even if a replacement's register lies within it.
        let is_silent = !clerk.life.silences(place).is_empty();
        let mut end = clerk.life.start(place.0);
        for row in &rows {
            assert_eq!(span(row).start, end, "{place:?}: {rows:?}");
            end = span(row).end;
            let error = kwh(row) - true_kwh(span(row));
            let is_exact = is_silent || !row.is_read_at_ends() || error.abs() <= TOLERANCE;
            assert!(is_exact, "{place:?} is off by {error} kWh: {rows:?}");
        }
        let read = meter.period(clerk.park, MONTHS - 1).end;
        assert!(end >= read, "{place:?}: {rows:?}");

        // A meter behind a two-way meter is not charged, so nothing corrects its estimate.
        if is_silent && clerk.park.sites[place.0].layout.is_two_way() && place.1 >= 2 {
            continue;
        }
        // A move suspends the reading day, so the rest of that month can be an estimate.
        let unread = rows.last().unwrap().closing.unwrap().interval.0 + 1 - first;
        let allowance = TOLERANCE + true_kwh((unread as usize).min(end)..end) / 2.0;
        // A sub-meter's true-up is on its parent's bill too.
        let has_row = |details: &&BillDetails| details.meters.iter().any(|row| rows.contains(&row));
        let payers = Vec::from_iter(bills.iter().filter(has_row).map(|own| own.bill.participant));
        let own = bills
            .iter()
            .filter(|own| payers.contains(&own.bill.participant));
        let true_ups = own.flat_map(|details| &details.true_ups);
        let repaid = true_ups.filter(|true_up| true_up.meter == id);
        let repaid = repaid.map(|true_up| true_up.energy.0).sum::<i64>() as f64 / 1e3;
        let error = rows.iter().copied().map(kwh).sum::<f64>() - repaid - true_kwh(0..end);
        assert!(
            error.abs() <= allowance,
            "{place:?} is off by {error} kWh: {rows:?}"
        );
    }
}
