use super::*;
use crate::bill::{BilledMeter, LineKind, Note, NoteLine};
use crate::books::Withheld;
use crate::derived::{BillingFact, IssuedNote};
use crate::hash::Hash;
use crate::registration::{MeterId, Ratio};
use wattle_market::point::PointId;
use wattle_market::units::Price;

const OFFSET: i16 = 480;
const SHOP: ParticipantId = ParticipantId(1);
const ALL_TIME: (DeliveryInterval, DeliveryInterval) =
    (DeliveryInterval(0), DeliveryInterval(u64::MAX));

fn month(number: u8) -> LocalMonth {
    LocalMonth::new(2027, number).unwrap()
}

fn day(number: u8, day: u64) -> DeliveryInterval {
    IntervalRange::of_month(month(number), OFFSET)
        .first
        .plus((day - 1) * 96)
}

fn meter(
    id: u32,
    kind: MeterKind,
    is_deducted: bool,
    (first, last): (DeliveryInterval, DeliveryInterval),
) -> Fact {
    BillingFact::MeterBilled(Box::new(BilledMeter {
        month: LocalMonth::of(first, OFFSET),
        point: PointId(1 + u32::from(is_deducted)),
        meter: MeterId(id),
        kind,
        is_deducted,
        asset: None,
        profile: None,
        first,
        last,
        opening: None,
        closing: None,
        ratio: Ratio {
            numerator: 1,
            denominator: 1,
        },
        energy: WattHours(1),
        estimated: 1,
    }))
    .into()
}

fn whole(number: u8) -> (DeliveryInterval, DeliveryInterval) {
    IntervalRange::of_month(month(number), OFFSET).into()
}

/// A true-up of meter 1 on March's bill, at one nano-yuan per watt-hour.
fn true_up(since: DeliveryInterval, energy: i64, amount: i64) -> Fact {
    Fact::EstimateRepaid {
        meter: MeterId(1),
        since,
        last: whole(3).1,
        energy: WattHours(energy),
        price: Price(1),
        amount: Money(amount),
    }
}

fn note(lines: &[(LineKind, i64)]) -> Fact {
    let line = |&(kind, energy)| NoteLine {
        kind,
        energy: WattHours(energy),
        amount: Money(energy),
        vat_bp: 0,
    };
    let note = Note {
        participant: SHOP,
        month: month(1),
        lines: lines.iter().map(line).collect(),
        reason: String::new(),
        evidence: Hash::ZERO,
    };
    BillingFact::NoteIssued(Box::new(IssuedNote {
        number: 1,
        event: None,
        time: Default::default(),
        note,
    }))
    .into()
}

/// The month number, consumption, generation and withheld figures of each restatement.
fn restated(facts: &[Fact]) -> Vec<(u32, i64, i64, Option<Withheld>)> {
    let mut books = Books::default();
    facts.iter().for_each(|fact| books.read(Some(SHOP), fact));
    let row = |billed: Restatement| {
        (
            LocalMonth::of(billed.first, OFFSET).0 % 12 + 1,
            billed.used.0,
            billed.generated.0,
            billed.withheld,
        )
    };
    books
        .restatements(ALL_TIME, OFFSET)
        .into_iter()
        .map(row)
        .collect()
}

#[test]
fn first_and_last_intervals_of_each_month_match_the_calendar() {
    for (month, offset) in (1971 * 12..2500 * 12)
        .map(LocalMonth)
        .zip([480, 345, -720].into_iter().cycle())
    {
        let (first, last) = IntervalRange::of_month(month, offset).into();
        let months =
            [first.minus(1), first, last, last.next()].map(|at| LocalMonth::of(at, offset).0);
        assert_eq!(months, [month.0 - 1, month.0, month.0, month.0 + 1]);
    }
}

#[test]
fn true_up_is_prorated_over_the_months_that_the_estimate_covered() {
    let [january, february] = [1, 2].map(|number| meter(1, MeterKind::Load, false, whole(number)));
    // The estimate covered 14 days of January and all 28 of February.
    let facts = [january, february, true_up(day(1, 18), -4_200, -4_200)];
    assert_eq!(restated(&facts), [(1, 1_400, 0, None), (2, 2_800, 0, None)]);
    // The old rules record no meters, but the sign of the amount shows the direction.
    assert_eq!(restated(&facts[2..]), restated(&facts));
    assert_eq!(
        restated(&[true_up(day(2, 1), 70, -70)]),
        [(2, 0, -70, None)]
    );
}

#[test]
fn a_true_up_ends_when_its_tenant_moved_out() {
    let january = meter(1, MeterKind::Load, false, (day(1, 1), day(1, 20)));
    assert_eq!(
        restated(&[january, true_up(day(1, 5), 900, 900)]),
        [(1, -900, 0, None)]
    );
}

#[test]
fn sub_meter_true_up_is_deducted_from_the_parent_meters_consumption() {
    let [own, deducted] =
        [false, true].map(|is_deducted| meter(1, MeterKind::Load, is_deducted, whole(2)));
    let [charged, credited] = [-500, 500].map(|amount| true_up(day(2, 9), -500, amount));
    assert_eq!(
        restated(&[deducted.clone(), credited.clone()]),
        [(2, -500, 0, None)]
    );
    assert_eq!(
        restated(&[own, deducted, charged, credited]),
        [(2, 500, 0, None), (2, -500, 0, None)]
    );
}

#[test]
fn correction_note_restates_consumption_or_generation_unless_the_tenant_has_both() {
    let [load, solar] = [(1, MeterKind::Load), (2, MeterKind::Generation)]
        .map(|(id, kind)| meter(id, kind, false, whole(1)));
    let more = note(&[
        (LineKind::GridEnergy, 700),
        (LineKind::PoolBought, 300),
        (LineKind::Wheeling, 300),
    ]);
    let less = note(&[(LineKind::FeedIn, -700), (LineKind::PoolSold, -300)]);
    assert_eq!(
        restated(&[load.clone(), more.clone()]),
        [(1, 1_000, 0, None)]
    );
    assert_eq!(restated(&[solar.clone(), less]), [(1, 0, -1_000, None)]);
    let both = |note| restated(&[load.clone(), solar.clone(), note]);
    assert_eq!(both(more), [(1, 0, 0, Some(Withheld::Consumption))]);
    assert_eq!(
        both(note(&[(LineKind::FeedIn, -40), (LineKind::PoolSold, 40)])),
        [(1, 0, 0, None)]
    );
    assert_eq!(both(note(&[(LineKind::Demand, 40)])), []);
}

#[test]
fn reversed_correction_note_restates_no_energy() {
    let [issued, reversed] = [700, -700].map(|energy| note(&[(LineKind::GridEnergy, energy)]));
    assert_eq!(restated(&[issued, reversed]), []);
}

#[test]
fn a_months_load_curve_stays_unknown_when_its_neighbors_is_supplied() {
    let mut books = Books::default();
    books.set_net_import(whole(6).0, &[WattHours(5); 30 * 96]);

    assert_eq!(
        books.net_import(whole(6)),
        Some(vec![WattHours(5); 30 * 96])
    );
    // A park's first month can lie within the UTC day that it shares with the next.
    let last_hours_of_may = (whole(5).1.minus(7), whole(5).1);
    for period in [whole(5), whole(7), last_hours_of_may] {
        assert_eq!(books.net_import(period), None);
    }
}
