//! From real ledgers through the collector to published files.
#![allow(clippy::unwrap_used)]

mod it {
    mod claims;
    mod district;
    mod figures;
    mod output;
    mod park;
}
