//! The office's planners and review, on a real ledger in one process.
#![allow(clippy::unwrap_used)]

/// Drafts allocate so much that glibc's allocator would take an eighth of these tests' time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

mod it {
    mod adoption;
    mod again;
    mod approval;
    mod billing_sheet;
    mod bills;
    mod browser_changes;
    mod comparison;
    mod curves;
    mod derived_entries;
    mod doubts;
    mod effect;
    mod first_day;
    mod gap_profile;
    mod hand_read;
    mod mistakes;
    mod office;
    mod oversight;
    mod own_files;
    mod payers;
    mod physical;
    mod price_basis;
    mod purchases;
    mod questions;
    mod remarks;
    mod sellers;
    mod shared_energy;
    mod solar;
    mod stated_energy;
    mod two_papers;
    mod typed;
    mod utility_bill;
    mod waiting;
}
