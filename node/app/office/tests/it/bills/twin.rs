//! A park's twin makes up to three mistakes in November, and then gets the true files, before or
//! after the close. Its bills and notes must come to what the model gives the faultless park.

use wattle_formats::bill::LineKind;
use wattle_office::Records as _;
use wattle_office::plan::utility_bill;

use super::super::office::{month, plan_with_answers};
use super::clerk::{Clerk, NAMES, ratio};
use super::model::Term::*;
use super::model::{Park, Random, Tenant};
use super::{TOLERANCE, USUAL_SEEDS, describe, total};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, strum::VariantArray)]
pub(super) enum EntryMistake {
    Ratio,
    OpeningRegister,
    Price,
    Fee,
    Rating,
    /// The meters of this tenant and the previous one are swapped.
    Swapped,
    Forgotten,
    /// The tenant is moved out in the middle of the month, but stays.
    MoveOut,
    Reading,
    Demand,
    UtilityBill,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Mistake {
    pub(super) tenant: usize,
    pub(super) kind: EntryMistake,
}

fn has_own_meter(tenant: &Tenant) -> bool {
    !tenant.has(SubMeter) && !tenant.has(Parent)
}

impl Mistake {
    fn tenants(self) -> std::ops::RangeInclusive<usize> {
        self.tenant - usize::from(self.kind == EntryMistake::Swapped)..=self.tenant
    }

    /// A demand register is taken from a sheet only for a meter without sub-meters.
    fn is_possible(self, park: &Park, others: &[Mistake]) -> bool {
        let tenant = &park.tenants[self.tenant];
        let is_exclusive =
            |it: &Mistake| matches!(it.kind, EntryMistake::Swapped | EntryMistake::Forgotten);
        let fits = match self.kind {
            EntryMistake::Swapped => {
                self.tenant > 0
                    && has_own_meter(tenant)
                    && has_own_meter(&park.tenants[self.tenant - 1])
            }
            EntryMistake::Forgotten | EntryMistake::Demand => has_own_meter(tenant),
            // The demand of a point with sub-meters is no register, so it would not follow.
            EntryMistake::Ratio => !tenant.has(Parent),
            EntryMistake::UtilityBill => self.tenant == 0,
            _ => true,
        };
        let collides = |other: &Mistake| {
            *other == self
                || (is_exclusive(other) || is_exclusive(&self))
                    && other.tenants().any(|own| self.tenants().contains(&own))
        };
        fits && !others.iter().any(collides)
    }
}

/// The mistakes, and whether they are found only after the close.
fn mistakes(park: &Park, seed: u64) -> (Vec<Mistake>, bool) {
    let random = &mut Random(!seed);
    let kinds = <EntryMistake as strum::VariantArray>::VARIANTS;
    let count = 3 - usize::from(seed % 5 == 4) * (1 + seed as usize % 2);
    let mut all = Vec::new();
    // The kinds take turns, so that few seeds cover them all.
    for turn in 3 * seed as usize.. {
        let kind = kinds[turn % kinds.len()];
        let first = random.between(0, 5) as usize;
        let size = park.tenants.len();
        let mut candidates = (first..first + size).map(|index| Mistake {
            tenant: index % size,
            kind,
        });
        all.extend(candidates.find(|it| it.is_possible(park, &all)));
        if all.len() == count {
            break;
        }
    }
    (all, !seed.is_multiple_of(3))
}

#[test]
fn default_seeds_cover_every_kind_of_data_entry_mistake() {
    let all = USUAL_SEEDS.flat_map(|seed| mistakes(&Park::random(seed), seed).0);
    let kinds = std::collections::BTreeSet::from_iter(all.map(|it| it.kind));
    assert_eq!(
        Vec::from_iter(kinds),
        <EntryMistake as strum::VariantArray>::VARIANTS
    );
}

pub(super) fn run(park: &Park, seed: u64) {
    let (mistakes, is_late) = mistakes(park, seed);
    println!("seed {seed}: {mistakes:?}, after the close: {is_late}");
    let mut clerk = Clerk::set_up_park(park, &mistakes);
    clerk.enter_month(0);
    let (closed, _) = clerk.office.oldest_draft();
    if is_late {
        clerk.office.approve(closed.month);
        clerk.office.advance("2026-12-06");
    }
    clerk.mistakes.clear();
    enter_again(&mut clerk, &mistakes);
    let november = if is_late {
        closed
    } else {
        clerk.office.oldest_draft().0
    };
    let desk = clerk.office.desk();
    desk.assert_unchanged_by(&clerk.list(), "since=2026-11-01");
    assert_eq!(desk.assert_unchanged_by(&desk.download(), ""), [""; 0]);
    assert_eq!(desk.unsettled(), []);
    let ids = Vec::from_iter((0..park.tenants.len()).map(|it| desk.id(&format!("t{it}"))));
    for (index, expected) in park.bills(0).into_iter().enumerate() {
        let bill = november.bills.get(&ids[index]);
        let has_refund = park.knows_refunds(0);
        let lines = desk
            .notes()
            .filter(|it| it.participant == ids[index])
            .flat_map(|it| &it.lines);
        let lines = Vec::from_iter(lines.filter(|it| has_refund || it.kind != LineKind::CapRefund));
        let paid = bill.map_or(0.0, |it| total(it, has_refund))
            + lines.iter().map(|it| it.amount.0 as f64 / 1e9).sum::<f64>();
        // A neighbor's mistake moves shared items, for which a closed bill is never debited.
        let is_liable = mistakes
            .iter()
            .any(|it| it.tenants().contains(&index) && it.kind != EntryMistake::UtilityBill);
        let may_pay_less = is_late && !is_liable && (park.has(Cap) || park.has(PowerFactor));
        assert!(
            paid <= expected.total() + TOLERANCE
                && (may_pay_less || paid >= expected.total() - TOLERANCE),
            "t{index} pays {paid:.2} for November, but the lease gives {:.2}\n{expected:?}\n\
             {}{lines:?}",
            expected.total(),
            bill.map(describe).unwrap_or_default()
        );
    }
    if !is_late {
        clerk.office.approve(november.month);
    }
    clerk.enter_month(1);
    let (december, _) = clerk.office.oldest_draft();
    assert_eq!(december.month, month(NAMES[1]));
    for (id, expected) in ids.iter().zip(park.bills(1)) {
        let bill = december.bills.get(id);
        let billed = bill.map_or(0.0, |it| total(it, park.knows_refunds(1)));
        assert!(
            (billed - expected.total()).abs() <= TOLERANCE,
            "{id:?} pays {billed:.2} for December, but the lease gives {:.2}\n{expected:?}\n{}",
            expected.total(),
            bill.map(describe).unwrap_or_default()
        );
    }
}

/// Enters the true tenant list, reading sheet and utility bill.
fn enter_again(clerk: &mut Clerk<'_>, mistakes: &[Mistake]) {
    let is_in_list = |mistake: &Mistake| {
        !matches!(
            mistake.kind,
            EntryMistake::Reading | EntryMistake::Demand | EntryMistake::UtilityBill
        )
    };
    if mistakes.iter().any(is_in_list) {
        let list = clerk.list();
        clerk
            .office
            .import_list(&list, "from=2026-11-01&since=2026-11-01&reason=typo");
    }
    let mut rows = Vec::from_iter(
        clerk
            .sheet(&clerk.reading_day(0), 2, false)
            .lines()
            .map(str::to_owned),
    );
    rows[0] += ",最大需量(kW)";
    for (row, tenant) in rows[1..]
        .iter_mut()
        .zip(&clerk.park.tenants)
        .filter(|it| !it.1.has(Parent))
    {
        *row += &format!(",{}", tenant.demand_kw[0] / ratio(tenant));
    }
    let sheet = rows.join("\n") + "\n";
    clerk.office.replace_readings(&sheet);
    let desk = clerk.office.desk();
    assert_eq!(
        plan_with_answers(&sheet, &["checked"], desk.park(), &mut desk.records()).actions,
        []
    );
    // A lease that turns out to average the charges for energy needs them from the bill.
    if mistakes
        .iter()
        .any(|it| matches!(it.kind, EntryMistake::UtilityBill | EntryMistake::Price))
    {
        let mut request = clerk.utility_bill(0);
        request.reason = Some("typo".to_owned());
        let records = desk.records();
        let correction = request.correction(&records);
        let reviewed = desk.review(utility_bill::record(
            &request,
            &records.billing().unwrap(),
            desk.park(),
            &records,
        ));
        clerk.office.sign(&reviewed);
        correction
            .iter()
            .for_each(|it| _ = clerk.office.correct(it));
    }
}
