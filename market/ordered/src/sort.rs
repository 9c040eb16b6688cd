//! A sort whose core is not generic, so that it is compiled only once.

use std::cmp::Ordering;

/// Sorts `items` and removes duplicates.
pub fn sort_once<T: Ord>(items: &mut Vec<T>) {
    if items.is_sorted_by(|one, next| one < next) {
        return;
    }
    let mut order = order(items.len(), &|one, other| items[one].cmp(&items[other]));
    // Apply the permutation in place, one cycle at a time.
    for start in 0..order.len() {
        let mut at = start;
        while order[at] != start {
            let next = std::mem::replace(&mut order[at], at);
            items.swap(at, next);
            at = next;
        }
        order[at] = at;
    }
    items.dedup();
}

/// The indices `0..count` in sorted order. The comparison is a trait object, so that the sort is
/// not instantiated for each item type.
fn order(count: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut order: Vec<usize> = (0..count).collect();
    order.sort_unstable_by(|one, other| compare(*one, *other));
    order
}
