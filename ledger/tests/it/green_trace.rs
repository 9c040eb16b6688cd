//! The allocation of green energy, computed from an export (rules.md, section 26).

use crate::it::park::{Park, REGISTRAR};
use crate::it::runs::{LAST_HOUR, catch_up, due, refused};
use wattle_analysis::green_trace::GreenTrace;
use wattle_formats::event::Action;
use wattle_formats::rejection::Rejection;
use wattle_formats::trace::TraceTerms;
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::PointId;
use wattle_verify::directory::Directory;

fn set(park: &mut Park, from: DeliveryInterval, terms: TraceTerms) -> Vec<u16> {
    park.submit(REGISTRAR, Action::SetTrace { from, terms })
}

/// In each quarter of an hour Alice's roof gives 5 kWh, she uses 1 and Bob 6.
fn park(terms: &[(u64, TraceTerms)]) -> Park {
    let mut park = crate::it::runs::park();
    for (step, terms) in terms {
        assert_eq!(set(&mut park, LAST_HOUR.plus(*step), terms.clone()), [0]);
    }
    for done in 1..=4 {
        let interval = LAST_HOUR.plus(done as u64 - 1);
        park.read_all(interval, [1_000 * done, 5_000 * done, 6_000 * done, 0]);
    }
    park
}

fn traced(park: &Park, from: DeliveryInterval) -> GreenTrace {
    let folder = tempfile::tempdir().unwrap();
    park.export(folder.path());
    let export = Directory::new(folder.path());
    GreenTrace::read(&export, (from, LAST_HOUR.plus(3))).unwrap()
}

fn green(trace: &GreenTrace) -> [i128; 2] {
    [1, 2].map(|point| trace.points[&PointId(point)].green)
}

#[test]
fn green_energy_is_allocated_by_consumption_regardless_of_trades() {
    let mut park = park(&[]);
    catch_up(&mut park, due());
    let trace = traced(&park, LAST_HOUR);
    assert_eq!(green(&trace), [4 * 714, 4 * 4_286]);
    assert_eq!((trace.park.generated, trace.park.used), (20_000, 28_000));
    assert_eq!((trace.park.green, trace.park.exported), (20_000, 0));
    // 2 kWh in a quarter of an hour come from outside.
    assert_eq!(trace.park.exchange_w, 8_000);
    assert_eq!((trace.intervals, trace.provisional), (4, 0));
    assert_eq!(trace.points[&PointId(2)].not_measured, 0);
    assert_eq!(
        green(&traced(&park, LAST_HOUR.plus(2))),
        [2 * 714, 2 * 4_286]
    );
}

#[test]
fn allocation_settings_apply_only_to_open_intervals() {
    let own = TraceTerms {
        own: vec![PointId(1)],
        ..TraceTerms::default()
    };
    let hourly = TraceTerms {
        is_hourly: true,
        ..TraceTerms::default()
    };
    let mut park = park(&[(0, own.clone()), (2, hourly)]);
    let late = set(&mut park, LAST_HOUR, own);
    assert_eq!(late, refused(Rejection::GateClosed));
    catch_up(&mut park, LAST_HOUR.plus(4).settlement_due());
    let trace = traced(&park, LAST_HOUR);
    // For two intervals, Alice's own use comes first. The other two are allocated together: 10 kWh
    // between consumptions of 2 and 12.
    assert_eq!(green(&trace), [2 * 1_000 + 1_429, 2 * 4_000 + 8_571]);
    assert_eq!((trace.intervals, trace.provisional), (4, 4));
}

#[test]
fn allocation_settings_need_registered_points_and_a_valid_efficiency() {
    let mut park = crate::it::runs::park();
    let odd = [
        (0, vec![]),
        (10_001, vec![]),
        (1, vec![2, 1]),
        (1, vec![1, 1]),
        (1, vec![1, 77]),
    ];
    for (yield_bp, own) in odd {
        let terms = TraceTerms {
            is_hourly: false,
            yield_bp,
            own: own.into_iter().map(PointId).collect(),
        };
        assert_eq!(
            set(&mut park, LAST_HOUR, terms),
            refused(Rejection::TraceInvalid)
        );
    }
}
