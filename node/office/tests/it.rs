//! The office's planners and review, on a real ledger in one process.
#![allow(clippy::unwrap_used)]

mod it {
    mod doubts;
    mod effect;
    mod mistakes;
    mod office;
    mod questions;
    mod waiting;
}
